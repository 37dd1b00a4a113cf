//! Links that a signed-in user makes: from the user's own page, or by confirming a sign-in that found no link.

use super::assertion::Assertion;
use super::link::{self, Denial};
use super::provider::{LinkPolicy, Provider};
use super::{exclusive, identity, sign_in};
use crate::openid::assurance::Assurance;
use crate::openid::session::authenticated_at;
use crate::session::{self, Grant, Method, NewRefresh, Opening, Session};
use crate::{
    AccountId, Context, Lifetime, Principal, Read, Rejection, Reply, SessionId, Timestamp, UserId, factor,
    user,
};
use crate::{level, mail};

/// Shows that the caller's session may give its user another way to sign in.
#[derive(Clone, Copy)]
pub(crate) struct MayConnect(());

/// Rejects a session that may not connect a provider. An identity signs its user in, so it requires what a new factor does.
///
/// # Errors
/// [`Rejection::ProofTooOld`] if the user must sign in again; otherwise as [`factor::check_own_change`].
pub fn check_connect(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    session: SessionId,
    now: Timestamp,
) -> Result<(), Rejection> {
    check_sign_in(rows, account, user, session, now)?;
    factor::check_own_change(rows, account, user, session, now)
}

fn check_sign_in(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    session: SessionId,
    now: Timestamp,
) -> Result<(), Rejection> {
    let is_recent = factor::is_new_sign_in(rows, account, session, now)?
        && factor::has_recent_factor(rows, account, user, session, now)?;
    if is_recent { Ok(()) } else { Err(Rejection::ProofTooOld) }
}

/// Like [`check_connect`]. A provider that has verified the user's trusted address replaces the code in an email to it.
fn check_confirm(
    context: &Context<'_>,
    id: UserId,
    session: SessionId,
    (provider, assertion): (&Provider, &Assertion),
) -> Result<MayConnect, Rejection> {
    let (rows, account, now) = (&*context.rows, context.account, context.at);
    if context.level < level::GUARDS {
        return Ok(MayConnect(()));
    }

    let user = user::existing(rows, account, id)?;
    let replaces_code = assertion.verifies_address_of(provider, &user)
        && (factor::is_address_trusted(rows, account, &user)?
            || !factor::is_address_guarded(rows, account, id)?)
        && mail::check_former(rows, account, id, now).is_ok();
    if replaces_code {
        check_sign_in(rows, account, id, session, now)?;
    } else {
        check_connect(rows, account, id, session, now)?;
    }
    Ok(MayConnect(()))
}

pub(super) fn connect(
    context: &mut Context<'_>,
    user: UserId,
    attempt: SessionId,
    assertion: &Assertion,
) -> Result<Reply, Rejection> {
    check_connect(context.rows, context.account, user, own_session(context)?.id, context.at)?;
    let provider = assertion.accepted_by(context.rows, context.account)?;
    add(context, user, attempt, (&provider, assertion), MayConnect(()))
}

pub(super) fn confirm(
    context: &mut Context<'_>,
    user: UserId,
    attempt: SessionId,
    assertion: &Assertion,
) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let provider = assertion.accepted_by(rows, account)?;
    let email = assertion.email.as_ref().ok_or(Denial::NoEmail)?;
    let is_holder = link::holder_of(rows, account, email)?.is_some_and(|holder| holder.id == user);
    if !is_holder || provider.link == LinkPolicy::Never {
        return Err(Denial::NotLinked.into());
    }
    // A session from before the callback shows only that somebody left the browser open.
    let own = own_session(context)?;
    if own.opened_at.max(authenticated_at(rows, account, &own)?) < assertion.verified_at {
        return Err(Denial::ConfirmationNeeded.into());
    }
    let checked = check_confirm(context, user, own.id, (&provider, assertion))?;

    let reply = add(context, user, attempt, (&provider, assertion), checked)?;
    link::confirm_email(context, user, &provider, assertion)?;
    Ok(reply)
}

fn own_session(context: &Context<'_>) -> Result<Session, Rejection> {
    let id = context.caller.session().ok_or(Rejection::Unauthenticated)?;
    Ok(session::live(context.rows, context.account, id, context.at)?.session)
}

fn add(
    context: &mut Context<'_>,
    id: UserId,
    attempt: SessionId,
    (provider, assertion): (&Provider, &Assertion),
    checked: MayConnect,
) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    sign_in::check_fresh(context, assertion)?;
    if !assertion.is_allowed_by(provider) {
        return Err(Denial::DomainNotAllowed.into());
    }
    let user = user::existing(rows, account, id)?;
    if user.is_root || !exclusive::allows(rows, account, id, provider)? {
        return Err(Denial::NotLinked.into());
    }
    // Otherwise a stolen session could lock the owner out.
    if provider.is_exclusive
        && context.level >= level::GUARDS
        && !assertion.verifies_address_of(provider, &user)
    {
        return Err(Denial::DomainNotAllowed.into());
    }

    // The provider's MFA would satisfy a policy, as a new factor does.
    let replaces_code =
        assertion.verifies_address_of(provider, &user) && factor::is_address_trusted(rows, account, &user)?;
    if let Some(own) = context.caller.session().filter(|_| provider.trusts_mfa && !replaces_code) {
        factor::check_policies(rows, account, (id, own), context.address, Assurance::TwoFactors, context.at)?;
    }

    if let Some(organization) = provider.id.organization() {
        crate::organization::sso::admit(context, (organization, provider), id, assertion)?;
    }
    let (rows, account) = (&*context.rows, context.account);
    let is_used = session::find(rows, account, attempt)?.is_some();
    if provider.trusts_mfa && !replaces_code {
        factor::unconfirmed::note(context, id)?;
    }
    let is_new = identity::add_with_notice(
        context,
        id,
        provider,
        &assertion.subject,
        identity::AddedBy::User(checked),
    )?;
    if is_used {
        return if is_new { Err(Denial::Expired.into()) } else { Ok(Reply::Changed(false)) };
    }
    // An expired session marks the attempt as used. It is kept for an hour, which outlasts the assertion.
    let mark = Opening {
        id: attempt,
        principal: Principal::User(id),
        method: Method::Password,
        epoch: user.epoch,
        expires_at: context.at,
        grant: Grant::native(Lifetime(0)),
    };
    session::open_as(context, mark, &NewRefresh::None)?;
    Ok(Reply::Changed(is_new))
}
