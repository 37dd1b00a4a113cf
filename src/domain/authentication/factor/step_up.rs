//! Step-up authentication for changes of factors: a user who has any factor must have verified one recently, even if the
//! password alone still signs in. Otherwise an attacker with the password could create recovery codes, or add a factor.
//!
//! # Why an email code can replace a passkey
//! A user who has only passkeys signs in with the password too, and may have lost the only device that has one.
//!
//! # Why only one email address is trusted with such codes
//! The password is enough to change the address of these users. So codes count only at the address that the user had with
//! the first factor, or at one that an administrator or a session with a recent factor has chosen since.

use serde::{Deserialize, Serialize};

use super::gate::MfaGate;
use super::recent::has_verified_factor;
use super::{apps, first, has_any, is_on};
use super::{provider_mfa, recent};
use crate::address::is_same;
use crate::authority::Caller;
use crate::mail::ItemId;
use crate::mail::link::{self, Purpose};
use crate::rows::tables;
use crate::rule::{Effect, Logins};
use crate::{
    AccountId, Action, Context, Email, FactorId, Principal, Read, Rejection, SessionId, Timestamp, UserId,
    level, mail, user,
};

/// The only address at which an email code can replace a factor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrustedEmail {
    pub email: Option<Email>,
    /// The address that replaces it once its link is used. A mistyped one never is.
    pub next: Option<Email>,
    /// An address that was trusted before. Its undo link restores the trust: an attacker may have added the factor.
    pub former: Option<Email>,
}

impl TrustedEmail {
    pub(crate) const fn only(email: Option<Email>) -> Self {
        Self { email, next: None, former: None }
    }

    /// The oldest former address is kept: later ones may be an attacker's.
    fn move_to(&mut self, email: Email) {
        let before = self.email.replace(email);
        self.former = self.former.take().or(before);
        self.next = None;
    }
}

/// Rejects a change of the user's own factors, unless this session has proved enough.
///
/// # Errors
/// [`Rejection::ProofTooOld`] if only a factor will do; otherwise as [`first::check_address`].
pub fn check_own_change(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    session: SessionId,
    now: Timestamp,
) -> Result<(), Rejection> {
    if has_verified_factor(rows, account, session, now)? {
        return Ok(());
    }
    if is_on(rows, account, user, now)? {
        return Err(Rejection::ProofTooOld);
    }
    let by_email = first::check_address(rows, account, user, session, now);
    let is_waiting = matches!(by_email, Err(Rejection::AddressChanged { .. }));
    let is_protected = has_any(rows, account, user)?
        || (provider_mfa::protects(rows, account, user)?
            && !recent::has_undated_provider_mfa(rows, account, session, now)?);
    if is_waiting || level::of(rows)? < level::STEP_UP || !is_protected {
        return by_email;
    }
    if accepts_email_code(rows, account, user, now)? { by_email } else { Err(Rejection::ProofTooOld) }
}

/// Whether a code in an email can replace a factor of this user now.
pub fn accepts_email_code(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let found = user::existing(rows, account, user)?;
    Ok(is_address_trusted(rows, account, &found)?
        && mail::is_configured(rows)?
        && mail::is_confirmed(rows, account, &found)?
        && mail::check_former(rows, account, user, now).is_ok()
        && !is_on(rows, account, user, now)?)
}

/// Whether the password alone cannot have chosen the user's address, since the user has had a factor.
pub(crate) fn is_address_trusted(
    rows: &dyn Read,
    account: AccountId,
    user: &user::User,
) -> Result<bool, Rejection> {
    // A user without this row has not requested another address since the upgrade that introduced it.
    let trusted = tables::TRUSTED_EMAIL.get(rows, account, user.id.uuid().as_bytes())?;
    Ok(trusted.is_none_or(|row| is_same(level::STEP_UP, row.value.email.as_ref(), user.email.as_ref())))
}

/// Whether the user has more than the password: a factor, or MFA at a provider.
fn has_more_than_password(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(has_any(rows, account, user)? || provider_mfa::was_used(rows, account, user))
}

/// Whether it matters who chooses the user's address: the user has more than the password, or needs that somewhere.
pub(crate) fn is_address_guarded(rows: &dyn Read, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    Ok(has_more_than_password(rows, account, id)?
        || (MfaGate::find(rows, account, id, None)?.is_some() && user::existing(rows, account, id).is_ok()))
}

/// Whether an address that the user chooses in this session is trusted.
fn may_choose_address(context: &Context<'_>, id: UserId, session: SessionId) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let is_verified = has_verified_factor(rows, account, session, context.at)?;

    Ok(match MfaGate::find(rows, account, id, context.address)? {
        Some(gate) => is_verified && first::has_reached(rows, account, session, gate.required())?,
        None => is_verified || !has_more_than_password(rows, account, id)?,
    })
}

/// Whether another address was requested for a user with a factor after the sign-in of this session. If that sign-in used an
/// email code, the code may have gone to an untrusted address.
pub(super) fn predates_address(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    session: SessionId,
) -> Result<bool, Rejection> {
    let requested = tables::TRUSTED_EMAIL.revision(rows, account, user.uuid().as_bytes());
    let signed_in = tables::SESSION_PROOF.revision(rows, account, session.uuid().as_bytes());
    Ok(requested > signed_in && has_more_than_password(rows, account, user)?)
}

/// Decides which address is trusted after this action. Call it before the action is applied.
pub(crate) fn track_address(context: &mut Context<'_>, action: &Action) -> Result<(), Rejection> {
    if context.level < level::STEP_UP {
        return Ok(());
    }

    for effect in action.effects() {
        if let Effect::SetsLogin(Logins { user, email: Some(email), .. }) = effect {
            requested(context, user, email, false)?;
        } else if let Effect::RequestsEmail(user, email) = effect {
            requested(context, user, email, true)?;
        } else if let Effect::UsesEmailLink(user, Purpose::Address, link) = effect {
            confirmed(context, user, link)?;
        } else if let Effect::UsesEmailLink(user, Purpose::Undo, link) = effect {
            undone(context, user, link)?;
        }
    }
    Ok(())
}

/// The same for an address that a directory sets. Call it before the change.
pub(crate) fn trust_address(
    context: &mut Context<'_>,
    id: UserId,
    email: Option<&Email>,
) -> Result<(), Rejection> {
    email.map_or(Ok(()), |email| requested(context, id, email, false))
}

fn requested(context: &mut Context<'_>, id: UserId, email: &Email, is_link: bool) -> Result<(), Rejection> {
    let (account, key) = (context.account, id.uuid().as_bytes());
    if !is_address_guarded(context.rows, account, id)? {
        return note_unguarded(context, id, email, is_link);
    }
    let present = user::existing(context.rows, account, id)?.email;
    let is_trusted =
        is_caller_trusted(context, id, is_link, |session| may_choose_address(context, id, session))?;
    let is_present = is_same(context.level, present.as_ref(), Some(email));
    // Some clients send all fields of a user to change one.
    if is_present && !(is_link && is_trusted) {
        return Ok(());
    }
    let mut trusted = stored(context, id)?.unwrap_or_else(|| TrustedEmail::only(present));
    if is_trusted && (is_present || !is_link) {
        trusted.move_to(email.clone());
    } else {
        trusted.next = is_trusted.then(|| email.clone());
    }
    tables::TRUSTED_EMAIL.put(context.rows, account, key, &trusted)
}

/// Whether the caller may choose where the user's codes go. `decide_own` decides for a session of that user.
fn is_caller_trusted(
    context: &Context<'_>,
    id: UserId,
    is_link: bool,
    decide_own: impl FnOnce(SessionId) -> Result<bool, Rejection>,
) -> Result<bool, Rejection> {
    match context.caller {
        Caller::SignedIn { principal, session, .. } if *principal == Principal::User(id) => {
            decide_own(*session)
        }
        // An application requests links for its users, who may have given it only the password.
        Caller::SignedIn { principal: Principal::Service(_), .. } => Ok(!is_link),
        Caller::SignedIn { .. } | Caller::System | Caller::KeyHolder(_) => Ok(true),
        Caller::Anonymous => Ok(false),
    }
}

/// A code at an address that the password alone has chosen proves no more than that password.
fn note_unguarded(
    context: &mut Context<'_>,
    id: UserId,
    email: &Email,
    is_link: bool,
) -> Result<(), Rejection> {
    let Some(row) = user::find(context.rows, context.account, id)? else { return Ok(()) };
    if is_same(context.level, row.value.email.as_ref(), Some(email))
        || is_caller_trusted(context, id, is_link, |_| Ok(false))?
    {
        return Ok(());
    }
    super::unconfirmed::note(context, id)
}

/// Moves the trust to the address of a link that a trusted caller requested.
fn confirmed(context: &mut Context<'_>, id: UserId, link: ItemId) -> Result<(), Rejection> {
    if let Some(mut trusted) = stored(context, id)?
        && let Some(issued) =
            link::find_valid(context.rows, context.account, id, Purpose::Address, link, context.at)?
        && is_same(context.level, trusted.next.as_ref(), Some(&issued.email))
    {
        trusted.move_to(issued.email);
        tables::TRUSTED_EMAIL.put(context.rows, context.account, id.uuid().as_bytes(), &trusted)?;
    }
    Ok(())
}

fn undone(context: &mut Context<'_>, id: UserId, link: ItemId) -> Result<(), Rejection> {
    if let Some(trusted) = stored(context, id)?
        && let Some(issued) =
            link::find_valid(context.rows, context.account, id, Purpose::Undo, link, context.at)?
        && is_same(context.level, trusted.former.as_ref(), Some(&issued.email))
    {
        let restored = TrustedEmail::only(trusted.former);
        tables::TRUSTED_EMAIL.put(context.rows, context.account, id.uuid().as_bytes(), &restored)?;
    }
    Ok(())
}

/// The row of the user, without a former address that can no longer be restored.
fn stored(context: &Context<'_>, id: UserId) -> Result<Option<TrustedEmail>, Rejection> {
    let Some(row) = tables::TRUSTED_EMAIL.get(context.rows, context.account, id.uuid().as_bytes())? else {
        return Ok(None);
    };
    let mut trusted = row.value;
    if let Some(former) = &trusted.former
        && !mail::can_undo_to(context, id, former)?
    {
        trusted.former = None;
    }
    Ok(Some(trusted))
}

/// Call this before a usable factor is stored. If it is the first, the password alone can no longer change the trusted address,
/// or confirm an app that it has added.
pub(super) fn protect(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if context.level < level::STEP_UP || has_any(context.rows, context.account, user)? {
        return Ok(());
    }
    apps::forget_waiting(context, user)?;
    let found = user::existing(context.rows, context.account, user)?;
    // A factor that the owner adds in the office must not vouch for an address that was chosen outside.
    if MfaGate::find(context.rows, context.account, user, None)?.is_some()
        && !is_address_trusted(context.rows, context.account, &found)?
    {
        return Ok(());
    }
    tables::TRUSTED_EMAIL.put(
        context.rows,
        context.account,
        user.uuid().as_bytes(),
        &TrustedEmail::only(found.email),
    )
}

/// Records that the caller's session adds this factor.
pub(super) fn record_added(context: &mut Context<'_>, factor: FactorId) -> Result<(), Rejection> {
    let Some(own) = context.caller.session().filter(|_| context.level >= level::STEP_UP) else {
        return Ok(());
    };
    tables::ADDED_FACTOR.put(context.rows, context.account, own.uuid().as_bytes(), &factor)
}

/// The factor that was last added in this session, if the user still has it. It may be an unconfirmed app.
pub fn added_in(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    session: SessionId,
) -> Result<Option<super::Factor>, Rejection> {
    match tables::ADDED_FACTOR.get(rows, account, session.uuid().as_bytes())? {
        Some(row) => super::find(rows, account, user, row.value),
        None => Ok(None),
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::Rows;
    use crate::testing::MemoryRows;

    #[test]
    fn a_session_predates_only_an_address_of_a_later_command() {
        let (account, id) = (AccountId::DEFAULT, Uuid::nil());
        for (requested, predates) in [(1, false), (2, false), (3, true)] {
            let mut rows = MemoryRows::default();
            rows.put(&tables::PROVIDER_MFA.key(account, id.as_bytes()), b"");
            rows.revision = 2;
            rows.put(&tables::SESSION_PROOF.key(account, id.as_bytes()), b"");
            rows.revision = requested;
            rows.put(&tables::TRUSTED_EMAIL.key(account, id.as_bytes()), b"");

            assert_eq!(predates_address(&rows, account, UserId::new(id), SessionId::new(id)), Ok(predates));
        }
    }
}
