//! Holds: accounts that are left alone until somebody who may change the provisioning confirms them.
//!
//! # Why a held match has no remote ID in its link
//! No request can then reach the account, and its real owner can still be linked to it.

use serde::{Deserialize, Serialize};

use super::evidence::{self, Evidence, LinkOrigin, evidence_of};
use super::link::set_user_link;
use super::record::{LINK_USER, describe_link};
use super::{Progress, UserLink, find_user_link, restore, settings, user_of_remote_id};
use crate::openid::client::ClientId;
use crate::{Context, Noun, Rejection, Reply, Timestamp, UserId, audit};

/// An account that waits for [`ConfirmLink`](super::ProvisioningCommand::ConfirmLink).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hold {
    pub reason: HoldReason,
    /// For a creation, a text that stands for the identifiers to send.
    pub remote_id: String,
    pub since: Timestamp,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HoldReason {
    /// The account may be somebody else's: see [`is_match_trusted`](super::is_match_trusted). The link is [`Progress::Unsent`].
    Match,
    /// The account is inactive or gone, and a restore may have brought a leaver back. The link is [`Progress::Deactivated`].
    Reactivation,
    /// No account was found, but one may have the user's untrusted identifiers, and a creation may overwrite it.
    UncheckedCreation,
    /// No account was found after a restore, but a creation may reactivate a hidden one.
    RestoredCreation,
}

impl Evidence {
    /// Whether the hold may end once the user's values are trusted.
    pub fn is_held_for_trust(&self) -> bool {
        self.hold
            .as_ref()
            .is_some_and(|hold| matches!(hold.reason, HoldReason::Match | HoldReason::UncheckedCreation))
    }

    pub fn is_match_held(&self) -> bool {
        self.hold.as_ref().is_some_and(|hold| hold.reason == HoldReason::Match)
    }
}

/// Links the held account, or allows its creation. The leader then activates or deactivates it, as the user's access requires.
pub(super) fn confirm(
    context: &mut Context<'_>,
    client: &ClientId,
    user: UserId,
    remote_id: &str,
) -> Result<Reply, Rejection> {
    let settings = settings::existing(context, client)?;
    let (rows, account) = (&*context.rows, context.account);
    let link = find_user_link(rows, account, settings.id, user)?;
    let link = link.ok_or(Rejection::NotFound(Noun::ProvisionedUser))?.value;
    let before = evidence_of(rows, account, settings.id, user)?;

    let is_linked = link.remote_id.as_deref() == Some(remote_id);
    if is_linked && before.hold.is_none() {
        return Ok(Reply::Changed(false));
    }
    if before.hold.as_ref().is_none_or(|hold| hold.remote_id != remote_id) {
        return Err(Rejection::invalid("remote_id", "is not the account that waits for confirmation"));
    }

    let released = Evidence { hold: None, ..before.clone() };
    let creatable = match before.hold.as_ref().map(|hold| hold.reason) {
        Some(HoldReason::UncheckedCreation) => {
            Some(Evidence { confirmed_creation: Some(remote_id.to_owned()), ..released })
        }
        Some(HoldReason::RestoredCreation) => {
            Some(Evidence { checked_restore: restore::find_last(rows, account)?, ..released })
        }
        Some(HoldReason::Match | HoldReason::Reactivation) | None => None,
    };
    if let Some(after) = creatable {
        return evidence::set(context, settings.id, user, &after).map(Reply::Changed);
    }

    if user_of_remote_id(rows, account, settings.id, remote_id)?.is_some_and(|owner| owner != user) {
        return Err(Rejection::invalid("remote_id", "is linked to another user"));
    }

    let after = Evidence {
        origin: if is_linked { before.origin } else { Some(LinkOrigin::Matched) },
        has_shown_active: before.has_shown_active,
        deactivation: None,
        hold: None,
        checked_restore: restore::find_last(rows, account)?,
        confirmed_creation: None,
    };
    let progress = Progress::Sending { since: context.at };
    let link = UserLink { remote_id: Some(remote_id.to_owned()), progress, error: None, ..link };
    set_user_link(context, settings.id, user, Some(link))?;
    evidence::set(context, settings.id, user, &after)?;

    if !is_linked {
        audit::append_beside(context, LINK_USER, describe_link(client, user), "")?;
    }
    Ok(Reply::Changed(true))
}
