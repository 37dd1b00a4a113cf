//! Remembers which applications a user has used. Nothing else can tell at the end: sessions expire, and groups may go first.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::logouts::LastLogout;
use super::{last_use, record, remote_accounts};
use crate::openid::client::{self, Client, ClientId};
use crate::openid::logout::KEPT;
use crate::openid::{cli_client, consent};
use crate::rows::tables;
use crate::{AccountId, Context, Label, Principal, Read, Rejection, Timestamp, UserId, level};

/// What a user has in one application.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Use {
    /// A client that was created later only has the same ID.
    pub first_at: Timestamp,
    /// Only for a client that registered itself, which has no row with its name.
    pub name: Option<Label>,
    pub ways: BTreeSet<Way>,
    pub logout: Option<LastLogout>,
    pub remote: Option<RemoteUser>,
    /// When the application got a session that no logout token ends. It lags by up to [`KEPT`], so that few sign-ins write.
    pub untracked_at: Option<Timestamp>,
}

/// How a user gets into an application. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Way {
    /// OIDC or SAML: the application opens a session of its own.
    OwnSession,
    /// Forward auth or LDAP: Conclave decides each request or bind.
    Checked,
}

/// The last known state of a user whom outbound SCIM has sent. It outlives the link. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RemoteUser {
    MayBeActive,
    Deactivated { at: Timestamp },
}

/// A user can register any number of clients, so only the newest of them are remembered.
pub const MAX_SELF_REGISTERED: usize = 100;

/// Stores that a principal has signed in to an application. Most sign-ins change nothing, and so write nothing.
pub(crate) fn note_sign_in(
    context: &mut Context<'_>,
    principal: &Principal,
    client: &ClientId,
    way: Way,
) -> Result<(), Rejection> {
    let Principal::User(user) = *principal else { return Ok(()) };
    if context.level < level::OFFBOARDING {
        return Ok(());
    }

    // A restore enables users without the guards.
    record::reset(context, user)?;

    let now = context.at;
    let found = client::find(context.rows, context.account, client)?;
    let is_tracked = found.is_some_and(|row| row.value.notice_uri.is_some());

    change(context, user, client, |used| {
        used.ways.insert(way);
        if way == Way::Checked {
            return;
        }

        used.forget_acknowledgement();
        // Many applications create or reactivate an account at sign-in.
        used.remote = used.remote.filter(|remote| *remote == RemoteUser::MayBeActive);
        if !is_tracked && used.untracked_at.is_none_or(|at| at.plus(KEPT) <= now) {
            used.untracked_at = Some(now);
        }
    })?;

    if way == Way::OwnSession {
        remote_accounts::note_sign_in(context, user, client)?;
    }
    last_use::note(context, user, client)
}

impl Use {
    /// The application may have a session again that no logout has ended.
    pub(super) fn forget_acknowledgement(&mut self) {
        self.logout = self.logout.filter(|last| !matches!(last, LastLogout::Acknowledged { .. }));
    }

    /// A restore has lost the sign-ins until then, and what their logout tokens need.
    pub(super) fn assume_lost_session(&mut self, until: Timestamp) {
        self.untracked_at = self.untracked_at.max(Some(until));
        if matches!(self.logout, Some(LastLogout::Acknowledged { at }) if at < until) {
            self.forget_acknowledgement();
        }
    }

    /// Whether a session that no logout token ends may have lasted until then.
    pub(super) fn has_untracked_session(&self, at: Timestamp) -> bool {
        self.untracked_at.is_some_and(|since| at < since.plus(KEPT).plus(KEPT))
    }
}

/// Whether `client`, the current row of this ID, is the application that had the ID at that time.
pub(super) fn is_same_client(id: &ClientId, client: Option<&Client>, at: Timestamp) -> bool {
    id.is_self_made() || client.is_some_and(|client| client.created_at <= at)
}

/// Conclave's own client is no application.
pub(super) fn is_application(client: &ClientId) -> bool {
    client.as_str() != cli_client::ID
}

/// The user's use of the current client with this ID.
pub(super) fn find(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    id: &ClientId,
) -> Result<Option<Use>, Rejection> {
    let Some(row) = tables::APPLICATION_USE.get(rows, account, &key(user, id))? else { return Ok(None) };
    let client = client::find(rows, account, id)?.map(|row| row.value);
    Ok(is_same_client(id, client.as_ref(), row.value.first_at).then_some(row.value))
}

/// All uses of a user, including those of deleted clients.
pub fn list(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<(ClientId, Use)>, Rejection> {
    let prefix = user.uuid().as_bytes();
    let mut uses = Vec::new();
    for (key, row) in tables::APPLICATION_USE.scan(rows, account, prefix, None, usize::MAX)? {
        uses.push((parse_client(key.get(prefix.len()..))?, row.value));
    }
    Ok(uses)
}

/// The clients that a user has used, and that still exist.
pub(super) fn list_current_clients(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<BTreeSet<ClientId>, Rejection> {
    let mut clients = BTreeSet::new();
    for (id, used) in list(rows, account, user)? {
        let client = client::find(rows, account, &id)?.map(|row| row.value);
        if is_same_client(&id, client.as_ref(), used.first_at) {
            clients.insert(id);
        }
    }
    Ok(clients)
}

/// All users with a use, including those whom a restore has removed.
pub(super) fn list_users(rows: &dyn Read, account: AccountId) -> Result<BTreeSet<UserId>, Rejection> {
    let keys = tables::APPLICATION_USE.revisions(rows, account);
    keys.into_iter().map(|(key, _)| record::parse_user(key.get(..16).ok_or(Rejection::Damaged)?)).collect()
}

pub(crate) fn has_any(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    tables::APPLICATION_USE.count(rows, account, user.uuid().as_bytes(), 1) > 0
}

/// Edits a use, or creates it. It writes only if that changes anything.
pub(super) fn change(
    context: &mut Context<'_>,
    user: UserId,
    client: &ClientId,
    edit: impl FnOnce(&mut Use),
) -> Result<(), Rejection> {
    if !is_application(client) {
        return Ok(());
    }

    let before = find(context.rows, context.account, user, client)?;
    let mut after = match &before {
        Some(used) => used.clone(),
        None => prepare_first(context, user, client)?,
    };
    edit(&mut after);

    if before.as_ref() == Some(&after) { Ok(()) } else { save(context, user, client, &after) }
}

pub(super) fn save(
    context: &mut Context<'_>,
    user: UserId,
    client: &ClientId,
    used: &Use,
) -> Result<(), Rejection> {
    tables::APPLICATION_USE.put(context.rows, context.account, &key(user, client), used)
}

pub(super) fn erase_all(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    for (client, _) in list(context.rows, context.account, user)? {
        tables::APPLICATION_USE.forget(context.rows, context.account, &key(user, &client));
        remote_accounts::erase(context, user, &client);
        last_use::erase(context, user, &client);
    }
    Ok(())
}

/// The client ID in a part of a key.
pub(super) fn parse_client(bytes: Option<&[u8]>) -> Result<ClientId, Rejection> {
    let text = bytes.and_then(|bytes| std::str::from_utf8(bytes).ok());
    text.and_then(|text| ClientId::parse(text).ok()).ok_or(Rejection::Damaged)
}

fn prepare_first(context: &mut Context<'_>, user: UserId, client: &ClientId) -> Result<Use, Rejection> {
    let first = Use { first_at: context.at, ..Use::default() };
    if !client.is_self_made() {
        remote_accounts::note_first_use(context, user, client)?;
        return Ok(first);
    }

    let mut others = list(context.rows, context.account, user)?;
    others.retain(|(id, _)| id.is_self_made());
    if others.len() >= MAX_SELF_REGISTERED
        && let Some((oldest, _)) = others.iter().min_by_key(|(_, used)| used.first_at)
    {
        tables::APPLICATION_USE.delete(context.rows, context.account, &key(user, oldest));
    }

    let consent = consent::find(context.rows, context.account, user, client)?;
    Ok(Use { name: consent.map(|consent| consent.client_name), ..first })
}

pub(super) fn key(user: UserId, client: &ClientId) -> Vec<u8> {
    [user.uuid().as_bytes().as_slice(), client.as_str().as_bytes()].concat()
}
