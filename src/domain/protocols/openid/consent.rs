//! Consents: the access that users have granted to clients.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::client::{self, ClientId};
use super::logout::{self, Scope};
use super::{session, signed_in};
use crate::credential::Lapse;
use crate::credential::Revocation;
use crate::level;
use crate::rows::{self, tables};
use crate::session::Selection;
use crate::{
    AccountId, Context, Label, Noun, Principal, Read, Rejection, Reply, Timestamp, UserId,
    session as sessions, user,
};

/// The access that a user granted to one client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Consent {
    /// The name that the user saw. A client that registered itself has no row with its name.
    pub client_name: Label,
    pub scopes: Vec<Label>,
    pub resources: Vec<Label>,
    pub given_at: Timestamp,
    /// The combinations that were granted together: each of these scopes at each of these resources.
    #[serde(deserialize_with = "rows::added")]
    pub together: Vec<(Vec<Label>, Vec<Label>)>,
}

impl Consent {
    /// Whether all scopes were granted for all resources. A scope that was granted for one API does not apply to another.
    pub fn covers(&self, scopes: &[Label], resources: &[Label]) -> bool {
        let is_allowed = |scope: &Label, resource: &Label| {
            self.together.iter().any(|(what, at)| what.contains(scope) && at.contains(resource))
        };
        scopes.iter().all(|scope| {
            self.scopes.contains(scope) && resources.iter().all(|resource| is_allowed(scope, resource))
        })
    }
}

/// The user's consent for the current client with this id. A new client does not inherit the consent for an earlier one
/// with the same id.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    id: &ClientId,
) -> Result<Option<Consent>, Rejection> {
    let found = tables::CONSENT.get(rows, account, &key(user, id))?.map(|row| row.value);
    let client = client::find(rows, account, id)?;
    let since = client.map_or(Timestamp(0), |client| client.value.created_at);
    Ok(found.filter(|consent| since <= consent.given_at))
}

/// The clients to which the user granted access.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<(ClientId, Consent)>, Rejection> {
    let found = tables::CONSENT.scan(rows, account, user.uuid().as_bytes(), None, usize::MAX)?;
    let client = |key: &[u8]| ClientId::parse(std::str::from_utf8(key.get(16..)?).ok()?).ok();
    found.into_iter().map(|(key, row)| Ok((client(&key).ok_or(Rejection::Damaged)?, row.value))).collect()
}

/// The applications that use the account of a user: clients to which the user granted access, and clients without consent
/// to which the user is signed in.
pub fn connected(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<BTreeMap<ClientId, Consent>, Rejection> {
    let mut found = BTreeMap::new();
    for (id, _) in list(rows, account, user)? {
        found.extend(find(rows, account, user, &id)?.map(|consent| (id, consent)));
    }

    for one in sessions::list(rows, account, &Principal::User(user), now)? {
        let Some(own) = session::find(rows, account, one.id)? else { continue };
        // A client without a row always needs a consent, so the list already contains it.
        let Some(client) = client::find(rows, account, &own.client)? else { continue };
        found.entry(own.client).or_insert(Consent {
            client_name: client.value.name,
            scopes: own.scopes,
            resources: own.resources,
            given_at: one.opened_at,
            together: Vec::new(),
        });
    }
    Ok(found)
}

/// Adds scopes and resources to the consent.
pub(super) fn give(
    context: &mut Context<'_>,
    id: &ClientId,
    client_name: &Label,
    scopes: &[Label],
    resources: &[Label],
) -> Result<Reply, Rejection> {
    let Principal::User(user) = signed_in(context)?.0 else { return Err(Rejection::Unauthenticated) };
    client::enabled(context.rows, context.account, id)?;
    let before = find(context.rows, context.account, user, id)?;
    if before.as_ref().is_some_and(|before| before.covers(scopes, resources)) {
        return Ok(Reply::Changed(false));
    }
    let (mut all, mut everywhere, mut together) =
        before.map_or_default(|before| (before.scopes, before.resources, before.together));
    together.push((scopes.to_vec(), resources.to_vec()));
    all.extend(scopes.iter().filter(|scope| !all.contains(scope)).cloned().collect::<Vec<_>>());
    everywhere.extend(resources.iter().filter(|one| !everywhere.contains(one)).cloned().collect::<Vec<_>>());
    if all.len() > MAX_ALLOWED || everywhere.len() > MAX_ALLOWED || together.len() > MAX_ALLOWED {
        return Err(Rejection::LimitReached {
            what: "scopes or resources of one client".to_owned(),
            limit: MAX_ALLOWED as u64,
        });
    }
    make_room(context, user)?;
    let consent = Consent {
        client_name: client_name.clone(),
        scopes: all,
        resources: everywhere,
        given_at: context.at,
        together,
    };
    tables::CONSENT.put(context.rows, context.account, &key(user, id), &consent)?;
    Ok(Reply::Changed(true))
}

/// Deletes the oldest consent for a self-registered client if the list is full. Such programs may register again at each
/// start and fill the list.
fn make_room(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let given = list(context.rows, context.account, user)?;
    let self_made = given.iter().filter(|(client, _)| client.is_self_made());
    if let Some((client, _)) =
        self_made.min_by_key(|(_, consent)| consent.given_at).filter(|_| given.len() >= MAX_CONSENTS)
    {
        tables::CONSENT.delete(context.rows, context.account, &key(user, client));
    }
    Ok(())
}

const MAX_CONSENTS: usize = 200;

/// Ends the sessions and the consent of the signed-in user at a client.
pub(super) fn disconnect(context: &mut Context<'_>, id: &ClientId) -> Result<Reply, Rejection> {
    let Principal::User(user) = signed_in(context)?.0 else { return Err(Rejection::Unauthenticated) };
    withdraw(context, user, id)
}

/// Ends the sessions and the consent of a user at a client.
pub(super) fn withdraw(context: &mut Context<'_>, user: UserId, id: &ClientId) -> Result<Reply, Rejection> {
    if user::find(context.rows, context.account, user)?.is_none() {
        return Err(Rejection::NotFound(Noun::User));
    }
    let mut is_changed = tables::CONSENT.has(context.rows, context.account, &key(user, id));
    tables::CONSENT.delete(context.rows, context.account, &key(user, id));
    is_changed |= logout::notify(context, Scope::Consent(user, id.clone()))?;

    if sessions::end_if_many(context, user, Selection::Client(id.clone()))? {
        return Ok(Reply::Changed(true));
    }

    // Also sessions that only a setting rejects: they could come back.
    let mut meant = Vec::new();
    for one in sessions::stored(context.rows, context.account, &Principal::User(user))? {
        let lapse = sessions::judge(context.rows, context.account, &one, context.at)?.err();
        if lapse.is_none_or(|lapse| lapse != Lapse::Ended && context.level >= level::GUARDS) {
            meant.push(one);
        }
    }
    for one in meant {
        let own = session::find(context.rows, context.account, one.id)?;
        if own.is_some_and(|own| own.client == *id) {
            sessions::end(context, one.id)?;
            is_changed = true;
        }
    }
    Ok(Reply::Changed(is_changed))
}

pub(crate) fn revoke_all(context: &mut Context<'_>, revocation: &Revocation) -> Result<(), Rejection> {
    let user = revocation.user();
    for (key, _) in
        tables::CONSENT.scan(context.rows, context.account, user.uuid().as_bytes(), None, usize::MAX)?
    {
        tables::CONSENT.delete(context.rows, context.account, &key);
    }
    Ok(())
}

const MAX_ALLOWED: usize = 100;

fn key(user: UserId, client: &ClientId) -> Vec<u8> {
    [user.uuid().as_bytes(), client.as_str().as_bytes()].concat()
}
