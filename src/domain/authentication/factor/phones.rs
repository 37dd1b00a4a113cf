//! Phones that receive codes by SMS. They follow the rules of authenticator apps, and share their lockout.
//!
//! # Why a phone stays a factor when no SMS can be sent
//! Otherwise deleting the gateway, or using up its daily limit, would let the password alone sign in.
//!
//! # Why operators have no phones
//! Whoever holds `*` in the account `default` chooses the gateway, before or after a phone is added, and so reads its codes.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{
    Factor, FactorKind, apps, check_new, existing, failed_attempts, first, is_first_step_expired, list,
    put_new, step_up, usable,
};
use crate::openid::assurance::Assurance;
use crate::openid::session as proofs;
use crate::sign_in::{Kind, allows, check_allowed};
use crate::sms::code::{self, NewCode};
use crate::sms::{self, PhoneNumber};
use crate::{
    AccountId, Context, FactorId, Label, Noun, Principal, Read, Rejection, Reply, Timestamp, UserId,
    operator, user,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Phone {
    pub number: PhoneNumber,
    /// The deadline for the first code; `None` once the phone is confirmed.
    pub confirm_until: Option<Timestamp>,
}

/// A second phone lets a user change the number without turning MFA off.
const MAX_PHONES: usize = 2;

/// Whether to offer a new phone to this user.
pub fn may_add_phone(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(allows(rows, account, Kind::Sms)?
        && sms::find_gateway(rows, account)?.is_some()
        && !is_operator(rows, account, user)?
        && has_room(&list(rows, account, user)?))
}

/// Rejects a new phone if the account allows none, or the user is an operator.
pub(super) fn check_may_enrol(rows: &dyn Read, account: AccountId, user: UserId) -> Result<(), Rejection> {
    check_allowed(rows, account, Kind::Sms)?;
    if is_operator(rows, account, user)? {
        let rule = "operators cannot use SMS: add an authenticator app or a passkey";
        return Err(Rejection::Misplaced(rule.to_owned()));
    }
    Ok(())
}

/// Rejects a user with a phone as an operator.
pub(crate) fn check_may_operate(rows: &dyn Read, account: AccountId, user: UserId) -> Result<(), Rejection> {
    if list(rows, account, user)?.iter().any(|factor| factor.active_phone().is_some()) {
        let rule = "operators cannot use SMS: remove the user's phone numbers first";
        return Err(Rejection::Misplaced(rule.to_owned()));
    }
    Ok(())
}

fn is_operator(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(operator::rights(rows, account, &Principal::User(user))?.is_some())
}

fn has_room(factors: &[Factor]) -> bool {
    factors.iter().filter_map(Factor::active_phone).count() < MAX_PHONES
}

pub(super) fn add(
    context: &mut Context<'_>,
    user: UserId,
    label: &Label,
    code: &NewCode,
) -> Result<Reply, Rejection> {
    check_new(context, user, code.factor)?;
    check_may_enrol(context.rows, context.account, user)?;
    let factors = list(context.rows, context.account, user)?;
    if factors.iter().any(|factor| factor.active_phone() == Some(&code.to)) {
        return Err(Rejection::invalid("phone", "the user has this number already"));
    }
    if !has_room(&factors) {
        return Err(Rejection::LimitReached {
            what: "phone numbers for each user".to_owned(),
            limit: MAX_PHONES as u64,
        });
    }
    first::check_caller(context, user, Assurance::TwoFactors)?;
    apps::forget_waiting(context, user)?;
    step_up::record_added(context, code.factor)?;
    code::issue(context, user, code)?;
    let phone = Phone { number: code.to.clone(), confirm_until: Some(context.at.plus(code::LIFETIME)) };
    put_new(context, user, code.factor, label.clone(), FactorKind::Sms(phone))
}

pub(super) fn confirm(
    context: &mut Context<'_>,
    user: UserId,
    id: FactorId,
    message: Uuid,
) -> Result<Reply, Rejection> {
    let mut factor = existing(context, user, id)?;
    let FactorKind::Sms(phone) = &mut factor.kind else { return Err(Rejection::NotFound(Noun::Factor)) };
    if phone.confirm_until.take().is_none() {
        return Ok(Reply::Changed(false));
    }
    check_may_enrol(context.rows, context.account, user)?;
    code::take(context, user, id, message)?;
    apps::activate(context, user, factor, proofs::Factor::Sms)
}

/// Permits a code in a sign-in whose first step passed at `proven_at`. Only a user without factors may name a new number.
pub(crate) fn send_code(
    context: &mut Context<'_>,
    id: UserId,
    epoch: u64,
    proven_at: Timestamp,
    code: &NewCode,
) -> Result<Reply, Rejection> {
    let (rows, account, at) = (&*context.rows, context.account, context.at);
    let is_same_user =
        user::find(rows, account, id)?.is_some_and(|row| row.value.is_active() && row.value.epoch == epoch);
    if !is_same_user || is_first_step_expired(rows, account, id, proven_at, at)? {
        return Err(Rejection::Unauthenticated);
    }
    let factors = usable(rows, account, id)?;
    if factors.is_empty() {
        check_may_enrol(rows, account, id)?;
    } else if !factors
        .iter()
        .any(|factor| factor.id == code.factor && factor.active_phone() == Some(&code.to))
    {
        return Err(Rejection::NotFound(Noun::Factor));
    } else if failed_attempts(rows, account, id)?.locked_until(at).is_some() {
        return Err(Rejection::BadCredentials);
    }
    code::issue(context, id, code).map(|()| Reply::Done)
}
