//! App passwords: how a user with MFA binds to an LDAP application, which cannot ask for a second factor.
//!
//! The user creates one in a session that satisfies the application's access rule, and it works for that application only.
//!
//! # Why a new password revokes them
//! People change their password when they suspect that somebody else knows it. That person may have created an app password.
//! The same holds when they turn on MFA, and when an administrator disables the identity provider by which they signed in.

use serde::{Deserialize, Serialize};

use crate::access_policy::{Circumstances, Unmet, Violation};
use crate::credential::Revocation;
use crate::factor::required::{self, Way};
use crate::federation::{Via, exclusive, sessions};
use crate::level;
use crate::mail::outbox::{Notice, notify};
use crate::offboarding::uses;
use crate::openid::access::{self, Denial};
use crate::openid::assurance::Assurance;
use crate::openid::client::{self, Client, ClientId};
use crate::openid::session::factors;
use crate::purge::{Position, Purge, Step};
use crate::rows::tables;
use crate::session::Method;
use crate::{
    AccountId, AppPasswordId, Context, Label, Lifetime, Principal, Read, Rejection, Reply, SecretHash,
    Timestamp, UserId, audit, factor, lockout, user,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppPassword {
    pub id: AppPasswordId,
    pub client: ClientId,
    pub label: Label,
    pub hash: SecretHash,
    /// That of the session in which it was created. It stops working if the client comes to require more.
    pub assurance: Assurance,
    pub created_at: Timestamp,
    /// The identity provider that opened that session.
    pub via: Option<Via>,
    /// Whether its assurance rests on that provider's MFA. Unknown below [`level::GUARDS`]; that is not stored, so that earlier
    /// releases can read the row.
    #[serde(deserialize_with = "crate::rows::added", skip_serializing_if = "Option::is_none")]
    pub is_by_provider_mfa: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewAppPassword {
    pub user: UserId,
    pub id: AppPasswordId,
    pub client: ClientId,
    pub label: Label,
    pub hash: SecretHash,
}

/// The app passwords of an account that were created without MFA.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WithoutMfa {
    /// Those whose users need MFA by now.
    pub paused: usize,
    /// Those that would pause if their users needed it.
    pub working: usize,
    /// Whether the account has more app passwords than were read.
    pub is_partial: bool,
}

/// The most app passwords of a user.
pub const MAX_APP_PASSWORDS: usize = 20;
/// An exclusive provider does not report that a user has left. So the app passwords of its users work only this long after
/// each sign-in there.
const AFTER_EXCLUSIVE_SIGN_IN: Lifetime = Lifetime::from_secs(30 * 86_400);

pub(super) const REVOKED: &str = "app-password.revoke";

impl AppPassword {
    /// Its assurance, without the MFA of a provider that is no longer trusted with it.
    ///
    /// # Errors
    /// [`Rejection::Damaged`] if a row cannot be read.
    pub fn current_assurance(
        &self,
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
    ) -> Result<Assurance, Rejection> {
        let Some(via) = self.via.filter(|_| self.assurance == Assurance::TwoFactors) else {
            return Ok(self.assurance);
        };
        let is_by_provider_mfa = match self.is_by_provider_mfa {
            Some(known) => known,
            None => !factor::has_any(rows, account, user)?,
        };

        let is_lost = is_by_provider_mfa && !sessions::trusts_mfa(rows, account, via)?;
        Ok(if is_lost { Assurance::Password } else { self.assurance })
    }

    /// The loss of its client or its provider invalidates it at once, before the leader deletes it.
    fn is_obsolete(&self, rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
        if is_being_purged(rows, account, &self.client)? {
            return Ok(true);
        }

        let Some(via) = self.via else { return Ok(false) };
        Ok(!sessions::is_valid(rows, account, Method::Provider(via))?)
    }
}

/// The app passwords of a user, the oldest first.
pub fn list(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<AppPassword>, Rejection> {
    let mut passwords = Vec::new();
    for password in stored(rows, account, user)? {
        if !password.is_obsolete(rows, account)? {
            passwords.push(password);
        }
    }
    passwords.sort_by_key(|password| password.created_at);
    Ok(passwords)
}

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    id: AppPasswordId,
) -> Result<Option<AppPassword>, Rejection> {
    let Some(row) = tables::APP_PASSWORD.get(rows, account, &key(user, id))? else { return Ok(None) };
    Ok((!row.value.is_obsolete(rows, account)?).then_some(row.value))
}

/// The enabled LDAP applications that admit the user, ordered by name.
pub fn clients_of(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<Client>, Rejection> {
    if !super::is_used(rows, account) {
        return Ok(Vec::new());
    }
    let admitting = access::clients_admitting(rows, account, user)?.into_iter().map(|row| row.value);
    Ok(admitting
        .filter(|client| tables::CLIENT_LDAP.has(rows, account, client.id.as_str().as_bytes()))
        .collect())
}

/// When the user's app passwords stop working, unless the user signs in again. `None` if they do not expire.
pub fn expiry(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Timestamp>, Rejection> {
    if !exclusive::applies_to(rows, account, user)? {
        return Ok(None);
    }
    let signed_in_at = lockout::find(rows, account, user)?.last_success;
    Ok(Some(signed_in_at.map_or(Timestamp(0), |at| at.plus(AFTER_EXCLUSIVE_SIGN_IN))))
}

/// Reads at most `limit` app passwords.
///
/// # Errors
/// [`Rejection::Damaged`] if a row cannot be read.
pub fn count_without_mfa(
    rows: &dyn Read,
    account: AccountId,
    now: Timestamp,
    limit: usize,
) -> Result<WithoutMfa, Rejection> {
    let found = tables::APP_PASSWORD.scan(rows, account, &[], None, limit.saturating_add(1))?;
    let mut count = WithoutMfa { is_partial: found.len() > limit, ..WithoutMfa::default() };

    for (key, row) in found.into_iter().take(limit) {
        let id = UserId::new(uuid::Uuid::from_bytes(*key.first_chunk().ok_or(Rejection::Damaged)?));
        let Some(owner) = user::find(rows, account, id)? else { continue };
        let assurance = row.value.current_assurance(rows, account, id)?;
        if assurance != Assurance::Password || row.value.is_obsolete(rows, account)? {
            continue;
        }

        if required::lacks_mfa(rows, account, &owner.value, Way::Standing(assurance), now)? {
            count.paused += 1;
        } else {
            count.working += 1;
        }
    }
    Ok(count)
}

pub(super) fn create(context: &mut Context<'_>, new: &NewAppPassword) -> Result<Reply, Rejection> {
    let NewAppPassword { user, id, client, label, hash } = new.clone();
    let (rows, account) = (&*context.rows, context.account);
    let is_enabled = client::find(rows, account, &client)?.is_some_and(|row| row.value.is_enabled);
    let unknown = || Rejection::invalid("client", "must be an LDAP application that you may use");
    if !is_enabled || super::of(rows, account, &client)?.is_none() {
        return Err(unknown());
    }
    // The purge would delete the new one too.
    if is_being_purged(rows, account, &client)? {
        return Err(Rejection::RevocationPending);
    }
    let session = context.caller.session().ok_or(Rejection::Unauthenticated)?;
    let shown = factors(rows, account, session)?;
    let assurance = Assurance::of(&shown);
    let circumstances = Circumstances::of_bind(assurance, context.at);
    match access::denial(rows, account, &Principal::User(user), (&client, &[]), circumstances)? {
        Some(Denial::NotAdmitted(_) | Denial::Organization(..)) => return Err(unknown()),
        Some(
            Denial::Assurance(_, required)
            | Denial::Policy(_, Violation { unmet: Unmet::Assurance(required), .. }),
        ) => {
            return Err(Rejection::Forbidden(format!("a sign-in with the assurance `{}`", required.name())));
        }
        Some(Denial::Policy(..)) => {
            return Err(Rejection::invalid(
                "client",
                "an access policy denies LDAP binds to this application",
            ));
        }
        None => {}
    }
    // Otherwise a session from before MFA was required would let its user avoid MFA for good.
    let owner = user::existing(rows, account, user)?;
    if required::lacks_mfa(rows, account, &owner, Way::Standing(assurance), context.at)? {
        return Err(Rejection::Forbidden("a sign-in with MFA".to_owned()));
    }
    if label.as_str().trim().is_empty() {
        return Err(Rejection::invalid("label", "must not be empty"));
    }
    if tables::APP_PASSWORD.has(rows, account, &key(user, id)) {
        return Err(Rejection::IdTaken);
    }
    if list(rows, account, user)?.len() >= MAX_APP_PASSWORDS {
        let what = "app passwords of a user".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_APP_PASSWORDS as u64 });
    }
    let via = sessions::via(rows, account, session)?;
    let is_by_provider_mfa = (via.is_some() && context.level >= level::GUARDS)
        .then(|| shown.last().is_some_and(|last| last.is_of_provider_mfa()));
    let password =
        AppPassword { id, client, label, hash, assurance, created_at: context.at, via, is_by_provider_mfa };
    save(context, user, &password)?;
    // A bind with it needs no command.
    uses::note_sign_in(context, &Principal::User(user), &password.client, uses::Way::Checked)?;
    notify(context, user, Notice::AppPasswordCreated(password.label))?;
    Ok(Reply::Done)
}

pub(crate) fn save(context: &mut Context<'_>, user: UserId, password: &AppPassword) -> Result<(), Rejection> {
    tables::APP_PASSWORD.put(context.rows, context.account, &key(user, password.id), password)
}

pub(super) fn revoke(
    context: &mut Context<'_>,
    user: UserId,
    client: &ClientId,
    id: AppPasswordId,
) -> Result<Reply, Rejection> {
    let exists = find(context.rows, context.account, user, id)?.is_some_and(|found| found.client == *client);
    if exists {
        tables::APP_PASSWORD.delete(context.rows, context.account, &key(user, id));
    }
    Ok(Reply::Changed(exists))
}

/// Revokes some app passwords of a user, each with an audit record.
pub(crate) fn revoke_those(
    context: &mut Context<'_>,
    revocation: &Revocation,
    is_meant: &dyn Fn(&AppPassword) -> bool,
) -> Result<(), Rejection> {
    let user = revocation.user();
    for password in stored(context.rows, context.account, user)?.into_iter().filter(is_meant) {
        tables::APP_PASSWORD.delete(context.rows, context.account, &key(user, password.id));
        let target = target(user, &password.client, password.id);
        audit::append_beside(context, REVOKED, target, revocation.cause().detail())?;
    }
    Ok(())
}

pub(crate) fn purge_client(
    context: &mut Context<'_>,
    client: &ClientId,
    step: Step<'_>,
) -> Result<Position, Rejection> {
    let (page, position) = step.read(context, &tables::APP_PASSWORD, &[])?;
    for (key, row) in page {
        if row.value.client == *client {
            tables::APP_PASSWORD.delete(context.rows, context.account, &key);
        }
    }
    Ok(position)
}

fn is_being_purged(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<bool, Rejection> {
    Ok(Purge::AppPasswords(client.clone()).pending_since(rows, account)?.is_some())
}

pub(super) fn target(user: UserId, client: &ClientId, id: AppPasswordId) -> String {
    format!("user/{user} client/{client} app-password/{id}")
}

fn stored(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<AppPassword>, Rejection> {
    let found = tables::APP_PASSWORD.scan(rows, account, user.uuid().as_bytes(), None, usize::MAX)?;
    Ok(found.into_iter().map(|(_, row)| row.value).collect())
}

fn key(user: UserId, id: AppPasswordId) -> Vec<u8> {
    [*user.uuid().as_bytes(), *id.uuid().as_bytes()].concat()
}
