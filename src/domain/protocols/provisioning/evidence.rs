//! What an application has shown about the account of a link. A link from before [`level::EVIDENCE`](crate::level::EVIDENCE) has
//! the default, which claims nothing.

use serde::{Deserialize, Serialize};

use super::link::link_key;
use super::{Hold, Progress, UserLink};
use crate::rows::tables;
use crate::{AccountId, Context, ProvisioningId, Read, Rejection, Timestamp, UserId};

/// It is stored with its [`UserLink`], whose revision covers both.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evidence {
    pub origin: Option<LinkOrigin>,
    /// Whether a response about this account has had `active: true`.
    pub has_shown_active: bool,
    /// Only while the link is [`Progress::Deactivated`].
    pub deactivation: Option<Finding>,
    pub hold: Option<Hold>,
    /// The restore that cannot reactivate this account by mistake: see [`find_unchecked_restore`](super::find_unchecked_restore).
    pub checked_restore: Option<Timestamp>,
    /// The [`Hold::remote_id`] of a creation that may be sent unchecked. Only until an account is linked.
    pub confirmed_creation: Option<String>,
}

/// Where a linked account comes from. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkOrigin {
    Created,
    /// It existed before.
    Matched,
}

/// What a deactivation has shown, and when.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    pub outcome: Outcome,
    pub at: Timestamp,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The application shows the account as inactive.
    Inactive,
    /// It has accepted the request, and then no longer knew the account's ID.
    Gone,
    /// It has accepted the request, and has not shown the account since.
    Accepted,
    /// No account was found, not even by a linked ID.
    NoMatch,
    /// It has never shown `active` for this account, so it may ignore the attribute.
    ActiveNotShown,
    /// The linked account is deactivated, but another one with the user's email address is active.
    SecondAccount,
}

impl Outcome {
    /// Judges the attribute `active` of an account. `None` if the account is active. Some applications omit `false`.
    pub const fn of_active(active: Option<bool>, has_shown_active: bool) -> Option<Self> {
        match (active, has_shown_active) {
            (Some(true), _) => None,
            (Some(false), _) | (None, true) => Some(Self::Inactive),
            (None, false) => Some(Self::ActiveNotShown),
        }
    }

    pub const fn is_verified(self) -> bool {
        matches!(self, Self::Inactive | Self::Gone)
    }

    /// Whether access counts as ended: that is verified, or the application was told.
    pub const fn ends_access(self) -> bool {
        self.is_verified() || matches!(self, Self::Accepted)
    }
}

impl Evidence {
    /// What the deactivation of the link has shown; `None` unless it is deactivated. Only a linked account can show anything.
    pub fn judge(&self, link: &UserLink) -> Option<Finding> {
        let Progress::Deactivated { at, .. } = link.progress else { return None };
        if link.remote_id.is_none() {
            return Some(Finding { outcome: Outcome::NoMatch, at });
        }
        Some(self.deactivation.unwrap_or(Finding { outcome: Outcome::Accepted, at }))
    }

    /// Like [`UserLink::may_be_active`], but also after a deactivation that has shown nothing.
    pub fn may_be_active(&self, link: &UserLink) -> bool {
        link.may_be_active() || self.judge(link).is_some_and(|finding| !finding.outcome.ends_access())
    }

    /// Without what cannot be true of this link.
    #[must_use]
    pub fn fitted_to(mut self, link: &UserLink) -> Self {
        if !matches!(link.progress, Progress::Deactivated { .. }) {
            self.deactivation = None;
        }
        if link.remote_id.is_none() {
            self.origin = None;
            self.has_shown_active = false;
        } else {
            self.confirmed_creation = None;
        }
        self
    }
}

pub fn evidence_of(
    rows: &dyn Read,
    account: AccountId,
    id: ProvisioningId,
    user: UserId,
) -> Result<Evidence, Rejection> {
    let row = tables::LINK_EVIDENCE.get(rows, account, &link_key(id, user.uuid()))?;
    Ok(row.map_or_default(|row| row.value))
}

/// Call this after the link is stored. Returns whether the evidence has changed.
pub(super) fn set(
    context: &mut Context<'_>,
    id: ProvisioningId,
    user: UserId,
    evidence: &Evidence,
) -> Result<bool, Rejection> {
    if evidence_of(context.rows, context.account, id, user)? == *evidence {
        return Ok(false);
    }

    let key = link_key(id, user.uuid());
    let row = (*evidence != Evidence::default()).then_some(evidence);
    tables::LINK_EVIDENCE.set(context.rows, context.account, &key, row)?;

    // The new revision makes entries stale that were based on the old evidence.
    if let Some(link) = tables::USER_LINK.get(context.rows, context.account, &key)? {
        tables::USER_LINK.put(context.rows, context.account, &key, &link.value)?;
    }
    Ok(true)
}
