//! Access requests: a user asks for a group for a limited time, and somebody who may add members decides. Without approval, the
//! request is an activation, and takes effect at once.
//!
//! Access changes only through memberships with an [end date](crate::end_date), so the row guards revoke what depends on it.

pub mod activation;
mod approver;
mod command;
mod decision;
pub(crate) mod eligibility;
pub(crate) mod guard;
mod ineligible;
mod requestable;
pub mod settings;
pub(crate) mod store;
mod submission;
#[cfg(test)]
mod tests;
pub(crate) mod upkeep;
mod viewer;

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::effective::Grantor;
use crate::rows::tables;
use crate::user::deleted_logins;
use crate::{
    AccessRequestId, AccountId, GroupId, Label, Lifetime, Principal, Read, Rejection, Resource, Timestamp,
    UserId, end_date, group, is_invisible, level,
};
pub use approver::is_self_decided;
pub use command::AccessRequestCommand;
pub use eligibility::is_eligible;
pub use requestable::{RequestableGroup, count_own_pending, is_eligible_for_any, list_requestable};
pub use settings::{Eligible, RequestSettings};
pub use store::find;
pub use viewer::{RequestFilter, RequestPage, RequestViewer};

/// Which request it is, whose, and for what.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestRef {
    pub id: AccessRequestId,
    pub user: UserId,
    pub group: GroupId,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessRequest {
    pub reference: RequestRef,
    /// Later requests of the account have higher numbers.
    pub number: u64,
    /// At the time of the request, which outlives its group.
    pub group_name: Label,
    /// Empty once the user is deleted, unless the account keeps that login.
    pub reason: String,
    /// The approver's. Likewise.
    pub comment: String,
    /// As requested.
    pub duration: Lifetime,
    pub is_activation: bool,
    /// Readers use [`AccessRequest::state_at`].
    pub(crate) state: RequestState,
    pub created_at: Timestamp,
    /// Who approved, denied or activated it.
    pub decided_by: Option<Principal>,
    pub decided_at: Option<Timestamp>,
    pub canceled_at: Option<Timestamp>,
    /// `None` also after an approval that found a longer membership.
    pub grant: Option<RequestGrant>,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequestState {
    Pending,
    /// Also after the membership has ended.
    Approved,
    Denied,
    Canceled,
    /// Nobody has decided in time.
    Expired,
}

/// What a request has given.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestGrant {
    pub expires_at: Timestamp,
    /// Tells the membership from a later one.
    pub(crate) member_since: Timestamp,
    /// The end date that it has extended, apart from those of earlier requests.
    pub(crate) earlier_end: Option<Timestamp>,
    pub(crate) earlier_grantor: Option<Grantor>,
    /// When a command took it away before `expires_at`. Readers ask [`AccessRequest::is_removed`] first.
    pub removed_at: Option<Timestamp>,
}

/// The most characters of a reason or a comment.
pub const MAX_TEXT: usize = 500;
/// How long a request waits for a decision.
pub const PENDING_FOR: Lifetime = Lifetime::from_secs(7 * DAY.seconds());
/// For each user, including activations.
pub const MAX_REQUESTS_A_DAY: usize = 20;
/// In an account. One command may have to cancel them all.
pub const MAX_PENDING: usize = 2_000;
/// Likewise.
pub const MAX_ACTIVATIONS: usize = 1_000;

const DAY: Lifetime = Lifetime::from_secs(86_400);
/// They make a text read differently from what is stored.
const DIRECTION_OVERRIDES: [char; 2] = ['\u{202d}', '\u{202e}'];

impl RequestRef {
    pub const fn member(&self) -> Principal {
        Principal::User(self.user)
    }

    fn find_member_since(&self, rows: &dyn Read, account: AccountId) -> Result<Option<Timestamp>, Rejection> {
        let key = group::member_key(self.group, &self.member());
        Ok(tables::GROUP_MEMBER.get(rows, account, &key)?.map(|row| row.value.since))
    }

    fn find_end_date(&self, rows: &dyn Read, account: AccountId) -> Result<Option<Timestamp>, Rejection> {
        end_date::of_member(rows, account, self.group, &self.member())
    }
}

/// The target of audit records.
impl fmt::Display for RequestRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "access-request/{} {} {}", self.id, Resource::Group(self.group), self.member())
    }
}

impl AccessRequest {
    /// A request expires on time, although the leader records that later. One that has given access stays approved.
    pub fn state_at(&self, now: Timestamp) -> RequestState {
        if self.grant.is_some() {
            RequestState::Approved
        } else if self.is_overdue(now) {
            RequestState::Expired
        } else {
            self.state
        }
    }

    /// When the user has lost what it gave, if that is known. Only for a request that [is removed](Self::is_removed).
    pub fn removed_at(&self) -> Option<Timestamp> {
        self.canceled_at.or(self.grant.as_ref().and_then(|grant| grant.removed_at))
    }

    /// Whether the user still has the membership from this request. One that somebody has extended or granted anew is theirs.
    pub fn is_active(&self, rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
        let (RequestState::Approved, Some(grant)) = (self.state, &self.grant) else { return Ok(false) };
        let Some(end) = self.reference.find_end_date(rows, account)? else { return Ok(false) };

        Ok(grant.earlier_end < Some(end)
            && end <= grant.expires_at
            && self.reference.find_member_since(rows, account)? == Some(grant.member_since))
    }

    /// Whether the user has lost what it gave before the time was over.
    pub fn is_removed(&self, rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<bool, Rejection> {
        let Some(grant) = &self.grant else { return Ok(false) };
        if let Some(at) = self.canceled_at {
            return Ok(at < grant.expires_at);
        }
        if grant.expires_at <= now {
            return Ok(grant.removed_at.is_some());
        }

        // The rows decide, because restores and deletions of groups record no removal.
        let end = self.reference.find_end_date(rows, account)?;
        Ok((end.is_some() && end <= grant.earlier_end)
            || self.reference.find_member_since(rows, account)? != Some(grant.member_since))
    }

    /// Whether canceling it would leave a membership that somebody has granted without a request.
    pub fn extends_other_grant(&self, now: Timestamp) -> bool {
        self.grant.as_ref().is_some_and(|grant| Some(now) < grant.earlier_end)
    }

    fn is_overdue(&self, now: Timestamp) -> bool {
        self.state == RequestState::Pending && self.created_at.plus(PENDING_FOR) <= now
    }

    fn without_texts(self) -> Self {
        Self { reason: String::new(), comment: String::new(), ..self }
    }
}

impl RequestState {
    pub const ALL: [Self; 5] = [Self::Pending, Self::Approved, Self::Denied, Self::Canceled, Self::Expired];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Approved => "approved",
            Self::Denied => "denied",
            Self::Canceled => "canceled",
            Self::Expired => "expired",
        }
    }

    pub fn parse(name: &str) -> Result<Self, Rejection> {
        let found = Self::ALL.into_iter().find(|state| state.name() == name);
        found.ok_or_else(|| {
            Rejection::invalid("state", "must be pending, approved, denied, canceled or expired")
        })
    }
}

/// Whether the reasons and comments of a user's requests stay: as long as the account knows who the user was.
fn keeps_texts(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(Principal::User(user).exists(rows, account)?
        || (level::of(rows)? >= level::RETENTION_DELAY
            && deleted_logins::find(rows, account, user)?.is_some()))
}

/// Trims and checks a reason or a comment. One that shows nothing is empty.
pub fn parse_text(field: &str, text: &str) -> Result<String, Rejection> {
    let text = text.trim().replace("\r\n", "\n");
    if text.chars().count() > MAX_TEXT
        || text.chars().any(|one| one.is_control() && !matches!(one, '\n' | '\t'))
        || text.contains(DIRECTION_OVERRIDES)
    {
        return Err(Rejection::invalid(field, "must have at most 500 characters, and no control characters"));
    }

    let is_blank = text.chars().all(|one| one.is_whitespace() || is_invisible(one));
    Ok(if is_blank { String::new() } else { text })
}
