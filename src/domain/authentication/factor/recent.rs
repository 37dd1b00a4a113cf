//! Requires a recently verified second factor for [sensitive](super::sensitive) actions. So an attacker with a stolen session
//! cannot run them.
//!
//! # Why only users who need a second factor to sign in
//! With the password alone, an attacker could open a new session at any time. And programs with older sessions continue to work.
//! Changes of factors are the exception: see [`step_up`].

use super::provider_mfa;
use super::required::{self, Way};
use super::sensitive::is_sensitive;
use super::{has_any, is_on, step_up};
use crate::authority::Caller;
use crate::federation::sessions;
use crate::group::GroupCommand;
use crate::openid::session as proofs;
use crate::openid::session::Factor;
use crate::{
    AccountId, Action, Context, Lifetime, Principal, Read, Rejection, SessionId, Timestamp, UserId, level,
};

/// How long a verified second factor counts as recent.
pub(super) const RECENT_FOR: Lifetime = Lifetime::from_secs(600);

/// Refuses a sensitive action if sign-ins of the caller need a second factor and none was verified recently in this session.
pub(crate) fn check_proof(context: &Context<'_>, action: &Action) -> Result<(), Rejection> {
    let Caller::SignedIn { principal: Principal::User(user), session, .. } = context.caller else {
        return Ok(());
    };
    let (account, at) = (context.account, context.at);

    // Whether a new member is sensitive costs a walk of the groups, for each action of a transaction. Most callers pass either way.
    let adds_member =
        matches!(action, Action::Group(GroupCommand::AddMember { .. } | GroupCommand::AddGroup { .. }));
    let passes_anyway =
        adds_member && has_recent_factor(context.rows, account, *user, *session, at) == Ok(true);
    if passes_anyway || !is_sensitive(context, action)? {
        return Ok(());
    }

    let changed = if let Action::Factor(command) = action { Some(command.user()) } else { None };
    let is_own_change = changed == Some(*user);
    let has_factor =
        changed.is_some() && context.level >= level::STEP_UP && has_any(context.rows, account, *user)?;

    if is_own_change && (has_factor || provider_mfa::protects(context.rows, account, *user)?) {
        return step_up::check_own_change(context.rows, account, *user, *session, at);
    }
    let may = if has_factor {
        has_verified_factor(context.rows, account, *session, at)?
    } else if is_own_change && cannot_step_up(context, *user, *session)? {
        true
    } else {
        has_recent_factor(context.rows, account, *user, *session, at)?
    };
    if may { Ok(()) } else { Err(Rejection::ProofTooOld) }
}

/// Whether nothing but a first factor would allow a step-up in this session.
fn cannot_step_up(context: &Context<'_>, user: UserId, session: SessionId) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    Ok(has_undated_provider_mfa(rows, account, session, context.at)?
        || (sessions::via(rows, account, session)?.is_none() && !has_any(rows, account, user)?))
}

/// Whether the user has just signed in with MFA at a provider that does not say when it has verified that.
pub(super) fn has_undated_provider_mfa(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    is_recent(rows, account, session, now, |shown| shown.last() == Some(&Factor::UndatedProviderMfa))
}

/// Whether a sensitive action is allowed in the session: a second factor was verified in it recently, or sign-ins of the user do
/// not need one.
pub fn has_recent_factor(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    session: SessionId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let user = crate::user::existing(rows, account, user)?;
    let is_needed = required::lacks_mfa(rows, account, &user, Way::StepUp(session), now)?;
    Ok(!is_needed || has_verified_factor(rows, account, session, now)?)
}

/// Whether a factor was verified in the session within the last 10 minutes: an app, a passkey, a security key, a recovery
/// code, or MFA at a trusted provider. Every rule that asks for a recent factor uses this function.
pub fn has_verified_factor(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    is_recent(rows, account, session, now, proofs::is_strong_and_dated)
}

/// Whether one of the user's own factors was verified recently in the caller's session. A provider's MFA does not count.
pub(super) fn caller_has_recent_factor(context: &Context<'_>) -> Result<bool, Rejection> {
    let Some(own) = context.caller.session() else { return Ok(false) };
    is_recent(context.rows, context.account, own, context.at, |shown| {
        proofs::is_strong_and_dated(shown) && shown.last() != Some(&Factor::ProviderMfa)
    })
}

/// Whether the factors that were verified recently in a session pass `is_enough`.
pub(super) fn is_recent(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
    now: Timestamp,
    is_enough: fn(&[Factor]) -> bool,
) -> Result<bool, Rejection> {
    let proof = proofs::proof(rows, account, session)?;
    Ok(proof.is_some_and(|proof| is_enough(&proof.factors) && now <= proof.at.plus(RECENT_FOR)))
}

/// Records a new factor as verified in the caller's session, if the password was enough until now.
pub(super) fn record_new(context: &mut Context<'_>, user: UserId, factor: Factor) -> Result<(), Rejection> {
    let Some(own) = context.caller.session() else { return Ok(()) };
    let shown = proofs::factors(context.rows, context.account, own)?;
    if proofs::is_strong_and_dated(&shown) || is_on(context.rows, context.account, user, context.at)? {
        return Ok(());
    }
    proofs::show_more(context, own, factor)
}
