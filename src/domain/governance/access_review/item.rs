//! Items and sections, as they were when the review listed them. Their times are evidence, so no restore moves them.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::{ReviewDecision, Reviewed};
use crate::effective::{Grantor, Mfa};
use crate::openid::client::ClientId;
use crate::{Label, Noun, Principal, Rejection, Timestamp};

/// As text: the section, `u` or `s`, and the holder's ID, joined by hyphens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ReviewItemId {
    pub section: u32,
    pub holder: Principal,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReviewItem {
    pub holder: Principal,
    pub is_active: bool,
    /// `None` for a service account.
    pub mfa: Option<Mfa>,
    pub last_sign_in: Option<Timestamp>,
    /// Of the applications in the section's paths. Only the day is exact.
    pub last_uses: Vec<(ClientId, Timestamp)>,
    pub granted_at: Option<Timestamp>,
    pub granted_by: Option<Grantor>,
    pub expires_at: Option<Timestamp>,
    pub state: ItemState,
    /// `None` also if the grant has ended in another way. If a removed grant is back, this stays until the next decision.
    pub verdict: Option<ItemVerdict>,
    /// When the review removed the grant, or found it gone.
    pub removed_at: Option<Timestamp>,
}

/// New variants go at the end: keys have their number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ItemState {
    Open,
    Kept,
    Removed,
    /// The [owner](super::GrantOwner) of the grant must remove it, or an application must deactivate the account.
    RemovalPending,
    NotReviewed,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemVerdict {
    pub decision: ReviewDecision,
    /// `None` for a removal at the due date.
    pub by: Option<Principal>,
    pub at: Timestamp,
    pub comment: Option<String>,
}

/// What some items grant, and where that leads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReviewSection {
    pub reviewed: Reviewed,
    pub name: String,
    /// A shortest one to each application or group of the review that it leads to, and one to administrative rights.
    pub paths: Vec<ReviewPath>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReviewPath {
    /// Such as `Platform > Engineering > Vault`.
    pub text: String,
    /// The application at its end, with its name.
    pub application: Option<(ClientId, Label)>,
    /// The holder must first activate a group on the way.
    pub is_eligible: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemCounts {
    pub open: u32,
    pub kept: u32,
    pub removed: u32,
    pub removal_pending: u32,
    pub not_reviewed: u32,
}

impl ReviewItemId {
    pub(super) fn key(&self) -> Vec<u8> {
        [self.section.to_be_bytes().as_slice(), &self.holder.key()].concat()
    }

    pub(super) fn from_key(key: &[u8]) -> Option<Self> {
        let (section, holder) = key.split_first_chunk::<4>()?;
        Some(Self { section: u32::from_be_bytes(*section), holder: Principal::from_key(holder)? })
    }
}

impl fmt::Display for ReviewItemId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if matches!(self.holder, Principal::User(_)) { 'u' } else { 's' };
        write!(f, "{}-{kind}-{}", self.section, self.holder.id())
    }
}

impl FromStr for ReviewItemId {
    type Err = Rejection;

    fn from_str(text: &str) -> Result<Self, Rejection> {
        let (section, rest) = text.split_once('-').unwrap_or_default();
        let holder = match rest.split_once('-') {
            Some(("u", id)) => id.parse().ok().map(Principal::User),
            Some(("s", id)) => id.parse().ok().map(Principal::Service),
            Some(_) | None => None,
        };

        let parts = section.parse::<u32>().ok().zip(holder);
        parts.map(|(section, holder)| Self { section, holder }).ok_or(Rejection::NotFound(Noun::ReviewItem))
    }
}

impl ReviewItem {
    pub fn find_last_use(&self, application: &ClientId) -> Option<Timestamp> {
        self.last_uses.iter().find(|(id, _)| id == application).map(|(_, at)| *at)
    }
}

impl ItemState {
    pub const ALL: [Self; 5] =
        [Self::Open, Self::Kept, Self::Removed, Self::RemovalPending, Self::NotReviewed];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Kept => "kept",
            Self::Removed => "removed",
            Self::RemovalPending => "removal_pending",
            Self::NotReviewed => "not_reviewed",
        }
    }

    pub fn parse(name: &str) -> Result<Self, Rejection> {
        let rule = "must be `open`, `kept`, `removed`, `removal_pending` or `not_reviewed`";
        Self::ALL
            .into_iter()
            .find(|state| state.name() == name)
            .ok_or_else(|| Rejection::invalid("state", rule))
    }
}

impl ItemCounts {
    pub const fn total(self) -> u32 {
        self.open + self.kept + self.removed + self.removal_pending + self.not_reviewed
    }

    pub fn get(mut self, state: ItemState) -> u32 {
        *self.counter(state)
    }

    pub(super) fn increase(&mut self, state: ItemState, by: u32) {
        *self.counter(state) += by;
    }

    pub(super) fn decrease(&mut self, state: ItemState) {
        let counter = self.counter(state);
        *counter = counter.saturating_sub(1);
    }

    fn counter(&mut self, state: ItemState) -> &mut u32 {
        match state {
            ItemState::Open => &mut self.open,
            ItemState::Kept => &mut self.kept,
            ItemState::Removed => &mut self.removed,
            ItemState::RemovalPending => &mut self.removal_pending,
            ItemState::NotReviewed => &mut self.not_reviewed,
        }
    }
}
