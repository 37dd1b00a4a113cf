//! The recent failed sign-ins and denials of each user, as copies of their audit records.
//!
//! # Why they are not searched in the audit trails
//! Denials are in the trail of checks, which keeps a number of records. In a busy account, that is a few seconds.
//!
//! # What is not recorded
//! Passkeys and provider responses that fail verification, failed refreshes of tokens from `/v1` and the compatible
//! APIs, and LDAP searches that do not find the user.

use serde::{Deserialize, Serialize};

use crate::access_policy::report::{DENIED, REPORTED};
use crate::audit::AuditRecord;
use crate::audit::retention;
use crate::hook;
use crate::openid::expiry::{self, Expires};
use crate::rows::tables;
use crate::{
    AccountId, Actor, Context, Lifetime, Principal, Read, Rejection, Timestamp, UserId, ldap, level, user,
};

/// Audit records that differ only in their time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedSignIn {
    pub first_at: Timestamp,
    pub last_at: Timestamp,
    pub count: u32,
    pub event: String,
    pub target: String,
    pub detail: String,
    pub address: Option<String>,
}

/// The row of a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedSignIns {
    /// The newest first.
    pub list: Vec<FailedSignIn>,
    pub expires_at: Timestamp,
}

/// An access rule has denied the actor. The target is the client that has the rule.
pub const ACCESS_DENIED: &str = "client.refuse-access";
pub const LDAP_BIND: &str = "ldap.bind";
pub const WRONG_CODE: &str = "factor.refuse";
/// The user and the cause of a failure whose own record names neither.
pub const SIGN_IN_DENIED: &str = "session.deny";
const EVENTS: [&str; 11] = [
    ACCESS_DENIED,
    LDAP_BIND,
    WRONG_CODE,
    SIGN_IN_DENIED,
    "session.open",
    "session.refuse",
    DENIED,
    REPORTED,
    hook::DENIED,
    hook::FAILED,
    hook::REPORTED,
];

/// Each event has its own limit, so that a stranger's wrong passwords do not push out the denials.
pub const MAX_PER_EVENT: usize = 10;
const MAX_AGE: Lifetime = Lifetime::from_secs(30 * 86_400);

impl Expires for FailedSignIns {
    fn expires_at(&self) -> Timestamp {
        self.expires_at
    }
}

impl FailedSignIn {
    /// The ID of the object of this kind in the target, such as `client`.
    pub fn named(&self, kind: &str) -> Option<&str> {
        named_in(&self.target, kind)
    }

    fn repeats(&self, other: &Self) -> bool {
        (&self.event, &self.target, &self.detail, &self.address)
            == (&other.event, &other.target, &other.detail, &other.address)
    }
}

/// How long a failure is kept: never longer than the audit log keeps sign-ins.
pub fn kept_for(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Lifetime, Rejection> {
    Ok(retention::in_force(rows, account, now)?.acts.min(MAX_AGE))
}

/// The failures of a user, the newest first.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<Vec<FailedSignIn>, Rejection> {
    let Some(row) = tables::FAILED_SIGN_INS.get(rows, account, user.uuid().as_bytes())? else {
        return Ok(Vec::new());
    };
    let kept_for = kept_for(rows, account, now)?;
    Ok(row.value.list.into_iter().filter(|failure| now < failure.last_at.plus(kept_for)).collect())
}

/// Copies a new audit record, if it is a failure of a user.
pub(crate) fn note(context: &mut Context<'_>, record: &AuditRecord) -> Result<(), Rejection> {
    let Some(id) = user_of(record).filter(|_| context.level >= level::SIGN_IN_DETAILS) else { return Ok(()) };
    // Nodes report with a delay, in which the user may have been deleted.
    if user::find(context.rows, context.account, id)?
        .is_none_or(|row| row.value.status == user::UserStatus::Deleted)
    {
        return Ok(());
    }

    let mut new = FailedSignIn {
        first_at: record.at,
        last_at: record.at,
        count: record.count,
        event: record.action.clone(),
        target: record.target.clone(),
        detail: record.detail.clone(),
        address: record.origin.address.clone(),
    };
    let mut list = list(context.rows, context.account, id, context.at)?;

    if let Some(same) = list.iter().position(|earlier| new.repeats(earlier)).map(|at| list.remove(at)) {
        new.first_at = same.first_at;
        new.count = new.count.saturating_add(same.count);
    }
    let of_event = list.iter().enumerate().filter(|(_, earlier)| earlier.event == new.event);
    if let Some(oldest) = of_event.map(|(at, _)| at).nth(MAX_PER_EVENT - 1) {
        list.remove(oldest);
    }
    list.insert(0, new);

    let expires_at = context.at.plus(kept_for(context.rows, context.account, context.at)?);
    expiry::put(context, &tables::FAILED_SIGN_INS, id.uuid().as_bytes(), &FailedSignIns { list, expires_at })
}

pub(crate) fn forget(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    expiry::delete(context, &tables::FAILED_SIGN_INS, user.uuid().as_bytes())
}

/// The user whose sign-in has failed. A bind has a record of its own, which also names the application.
fn user_of(record: &AuditRecord) -> Option<UserId> {
    let has_passed = record.success && !matches!(record.action.as_str(), REPORTED | hook::REPORTED);
    if has_passed || !EVENTS.contains(&record.action.as_str()) || ldap::bind::is_bind(&record.origin) {
        return None;
    }
    if !matches!(record.action.as_str(), ACCESS_DENIED | DENIED | REPORTED) {
        return named_in(&record.target, "user")?.parse().ok();
    }
    if let Actor::SignedIn { principal: Principal::User(user), .. } = record.by { Some(user) } else { None }
}

pub(crate) fn named_in<'t>(target: &'t str, kind: &str) -> Option<&'t str> {
    target.split(' ').find_map(|word| word.strip_prefix(kind)?.strip_prefix('/'))
}
