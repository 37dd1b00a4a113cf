//! First factors. An attacker with a stolen password could lock the owner out by adding one. So if the cluster sends mails and
//! the user's address is confirmed, the user must enter a code from a mail, in the same session or the same sign-in.
//!
//! # Why the link in that mail is not enough
//! The owner might open it without knowing who requested it.
//!
//! # Why a first factor cannot be added soon after a change of the address
//! An attacker with an open session could change the user's address and receive the code there. So the user needs a passkey, or
//! must wait a few days, in which the owner can restore the former address.
//!
//! # Why access policies and activations ask for more
//! Behind an [`MfaGate`], the code is required of every user, and only at an address that the password alone cannot have chosen.

use core::net::IpAddr;

use super::gate::MfaGate;
use super::provider_mfa;
use super::recent::{RECENT_FOR, has_verified_factor, is_recent};
use super::required::turn_on_mfa;
use super::{
    Factor, FactorKind, Phone, Totp, apps, attempts, check_new, has_any, is_first_step_expired, is_on,
    passkeys, phones, save, step_up, usable,
};
use crate::credential::origin::non_operators;
use crate::credential::{self, Bounds, Cause};
use crate::federation::Denial;
use crate::mail::outbox::{Notice, notify};
use crate::openid::assurance::Assurance;
use crate::openid::session as proofs;
use crate::rows::tables;
use crate::session::{self, First, NewFactor, NewKind};
use crate::sign_in::{Kind, check_allowed};
use crate::user::{self, User};
use crate::{
    AccountId, Context, Principal, Read, Rejection, SessionId, Timestamp, UserId, audit, level, mail, sms,
};

/// Whether the user of a session has signed in within 10 minutes. A browser that was left open must not add a way to sign in.
pub fn is_new_sign_in(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let found = session::find(rows, account, session)?.ok_or(Rejection::Unauthenticated)?;
    Ok(now < proofs::authenticated_at(rows, account, &found.value)?.plus(RECENT_FOR))
}

/// Refuses to add a factor if sign-ins do not need one yet and the user has not recently entered such a code.
pub fn check_address(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    session: SessionId,
    now: Timestamp,
) -> Result<(), Rejection> {
    if is_on(rows, account, user, now)?
        || !mail::is_configured(rows)?
        || has_verified_factor(rows, account, session, now)?
    {
        return Ok(());
    }
    mail::check_former(rows, account, user, now)?;
    // A user who has just signed in with a code from a mail needs no other code.
    if is_recent(rows, account, session, now, |shown| {
        !proofs::is_usual(shown) && shown.first() != Some(&proofs::Factor::Provider)
    })? && !step_up::predates_address(rows, account, user, session)?
    {
        return Ok(());
    }
    let found = user::existing(rows, account, user)?;
    let Some(confirmed) = mail::confirmed_email(rows, account, &found)? else { return Ok(()) };
    check_mailbox_proof(rows, account, (user, session), &confirmed, now)
}

/// Refuses a new factor that `gives` an assurance, where a policy or an activation requires more than this session has proved.
///
/// # Errors
/// [`Rejection::AddressUnproven`] if a code from a mail would do, otherwise [`Rejection::DeniedByPolicy`] or [`Rejection::Forbidden`].
pub fn check_policies(
    rows: &dyn Read,
    account: AccountId,
    (user, session): (UserId, SessionId),
    address: Option<IpAddr>,
    gives: Assurance,
    now: Timestamp,
) -> Result<(), Rejection> {
    let Some(gate) = MfaGate::find(rows, account, user, address)? else {
        return Ok(());
    };
    if has_reached(rows, account, session, gate.required().min(gives))? {
        return Ok(());
    }

    let found = user::existing(rows, account, user)?;
    check_mailbox(rows, account, &found, gate, now)?;
    let confirmed = mail::confirmed_email(rows, account, &found)?.ok_or(Rejection::AddressUnproven)?;
    check_mailbox_proof(rows, account, (user, session), &confirmed, now)
}

/// Rejects a session in which the user has not just entered a code from an email, whatever else it has proved.
pub fn check_email_code(
    rows: &dyn Read,
    account: AccountId,
    (user, session): (UserId, SessionId),
    now: Timestamp,
) -> Result<(), Rejection> {
    let found = user::existing(rows, account, user)?;
    let confirmed = mail::confirmed_email(rows, account, &found)?.ok_or(Rejection::AddressUnproven)?;
    check_mailbox_proof(rows, account, (user, session), &confirmed, now)
}

/// Both checks for the caller of a command.
pub(super) fn check_caller(context: &Context<'_>, user: UserId, gives: Assurance) -> Result<(), Rejection> {
    let Some(own) = context.caller.session() else { return Ok(()) };
    check_policies(context.rows, context.account, (user, own), context.address, gives, context.at)?;
    check_address(context.rows, context.account, user, own, context.at)
}

pub(super) fn has_reached(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
    level: Assurance,
) -> Result<bool, Rejection> {
    Ok(Assurance::of(&proofs::factors(rows, account, session)?) >= level)
}

/// Passes a session in which the user has just entered a code, or the password with which she has just accepted her invitation.
fn check_mailbox_proof(
    rows: &dyn Read,
    account: AccountId,
    (user, session): (UserId, SessionId),
    confirmed: &mail::ConfirmedEmail,
    now: Timestamp,
) -> Result<(), Rejection> {
    let key = user.uuid().as_bytes();
    let follows_link = level::of(rows)? >= level::FIRST_PASSKEYS
        && user::existing(rows, account, user)?.created_at == confirmed.at
        && tables::PASSWORD.revision(rows, account, key)
            == tables::CONFIRMED_EMAIL.revision(rows, account, key)
        && !may_have_another_address(rows, account, user)
        && proofs::factors(rows, account, session)? == [proofs::Factor::Password];

    let is_proved =
        now <= confirmed.at.plus(RECENT_FOR) && (confirmed.session == Some(session) || follows_link);
    if is_proved { Ok(()) } else { Err(Rejection::AddressUnproven) }
}

/// After a change of the address, an earlier step may have proved another mailbox.
fn may_have_another_address(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    tables::TRUSTED_EMAIL.has(rows, account, user.uuid().as_bytes())
}

/// Refuses a user who cannot get a code that proves anything.
fn check_mailbox(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
    gate: MfaGate,
    now: Timestamp,
) -> Result<(), Rejection> {
    if user.email.is_none()
        || !mail::is_configured(rows)?
        || !step_up::is_address_trusted(rows, account, user)?
    {
        return Err(gate.into_rejection());
    }
    mail::check_former(rows, account, user.id, now)
}

/// Whether this sign-in needs a code from a mail before its user adds a first factor.
pub fn takes_mail_code(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
    (first, proven_at): (First, Timestamp),
    address: Option<IpAddr>,
    now: Timestamp,
) -> Result<bool, Rejection> {
    if provider_mfa::protects(rows, account, user.id)?
        && !step_up::accepts_email_code(rows, account, user.id, now)?
    {
        return Err(Denial::ProviderMfaNeeded.into());
    }
    if let Some(gate) = MfaGate::find(rows, account, user.id, address)? {
        check_mailbox(rows, account, user, gate, now)?;
        if may_have_another_address(rows, account, user.id) || !mail::is_confirmed(rows, account, user)? {
            return Ok(true);
        }
    }
    if !mail::is_configured(rows)? {
        return Ok(false);
    }
    mail::check_former(rows, account, user.id, now)?;
    let Some(confirmed) = mail::confirmed_email(rows, account, user)? else { return Ok(false) };
    // A user who has just set the password through a link in a mail needs no other proof.
    let password = user::find_password(rows, account, user.id)?;
    let is_by_link = password.is_some_and(|row| row.value.set_at == confirmed.at);
    Ok(match first {
        First::Password => !(is_by_link && proven_at <= confirmed.at.plus(RECENT_FOR)),
        First::MailCode => false,
        First::Ldap => true,
        // Neither does one whose address the provider has confirmed in this sign-in.
        First::Provider => confirmed.at != proven_at,
    })
}

/// Call this before a factor is stored that makes sign-ins need a second factor. If it is the first such factor, the password
/// alone was enough until now, and an attacker may have known it. So other sessions end, and earlier recovery codes are deleted.
pub(super) fn switch_on(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if turn_on_mfa(context.rows, context.account, &usable(context.rows, context.account, user)?) {
        return Ok(());
    }

    let own_session = context.caller.session();
    let bounds = Bounds { own_session, keeps_sessions: own_session.is_none(), ..Bounds::default() };
    credential::revoke_within(context, user, Cause::MfaTurnedOn, bounds)
}

/// Adds the first factor of a user who cannot sign in without one and has verified it after the password. From then on the
/// password alone is not enough. So all other sessions of the user end, except `own`, and earlier recovery codes are deleted.
pub(crate) fn enrol(
    context: &mut Context<'_>,
    new: &NewFactor,
    user: &User,
    own: Option<SessionId>,
    is_confined: bool,
) -> Result<(), Rejection> {
    let (account, at, whose) = (context.account, context.at, user.id);
    let is_over =
        new.epoch != user.epoch || is_first_step_expired(context.rows, account, whose, new.proven_at, at)?;
    // A user who has a factor must use that one.
    if is_over || has_any(context.rows, account, whose)? {
        return Err(Rejection::BadCredentials);
    }
    check_new(context, whose, new.factor)?;
    // Whoever runs an organization's provider can sign in as its users.
    if takes_mail_code(context.rows, account, user, (new.first, new.proven_at), context.address, at)?
        || is_confined
    {
        mail::sign_in::use_any_code(context, whose, new.mail.ok_or(Rejection::AddressUnproven)?)?;
    }
    if matches!(new.first, First::Provider | First::Ldap) {
        non_operators::record_source(context, whose)?;
    }

    let kind = match &new.kind {
        NewKind::Totp { secret, step } => {
            check_allowed(context.rows, account, Kind::Totp)?;
            FactorKind::Totp(Totp { secret: secret.clone(), last_step: *step, confirm_until: None })
        }
        NewKind::Sms { message } => {
            phones::check_may_enrol(context.rows, account, whose)?;
            let number = sms::code::take(context, whose, new.factor, *message)?;
            FactorKind::Sms(Phone { number, confirm_until: None })
        }
        NewKind::Passkey(passkey) => {
            passkeys::must_be_new(context, whose, passkey)?;
            FactorKind::Passkey(passkey.clone())
        }
    };
    super::unconfirmed::note(context, whose)?;
    step_up::protect(context, whose)?;
    apps::forget_waiting(context, whose)?;
    credential::revoke_within(
        context,
        whose,
        Cause::MfaTurnedOn,
        Bounds { own_session: own, ..Bounds::default() },
    )?;

    let (id, label) = (new.factor, new.label.clone());
    save(context, whose, &Factor { id, label, created_at: at, used_at: Some(at), kind })?;
    attempts::succeeded(context, whose)?;

    // The command's own record is only that of a sign-in.
    if context.level >= level::SIEM_EVENTS {
        let target = format!("{} factor/{id}", Principal::User(whose));
        audit::append_beside(context, "factor.confirm", target, "")?;
    }
    notify(context, whose, Notice::FactorAdded(new.label.clone()))
}
