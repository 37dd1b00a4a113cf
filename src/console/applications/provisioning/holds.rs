//! Accounts that wait for confirmation: why they do, and the form that confirms them.

use super::{Target, read_selection, users};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::app::provisioning::listing::ProvisionedUser;
use crate::domain::provisioning::{HoldReason, ProvisioningCommand};
use crate::domain::{Action, UserId};
use crate::page::Page;

pub(super) struct HeldAccount {
    /// That of its checkbox: the user's ID and the remote ID.
    pub(super) value: String,
    pub(super) name: String,
    pub(super) reason: &'static str,
    pub(super) effect: &'static str,
    pub(super) is_creation: bool,
}

impl HeldAccount {
    pub(super) fn find(user: &ProvisionedUser) -> Option<Self> {
        let hold = user.hold.as_ref()?;
        let reason = match hold.reason {
            HoldReason::Match => {
                "may be somebody else’s: whoever set the matching value may not change provisioning."
            }
            HoldReason::Reactivation => {
                "is inactive or gone, so the user may have left since the restored backup."
            }
            HoldReason::UncheckedCreation => {
                "may exist as somebody else’s: the user was restored, or named by somebody who may not change \
                 provisioning, and the application may hide accounts."
            }
            HoldReason::RestoredCreation => {
                "may be inactive and hidden, so the user may have left since the restored backup."
            }
        };
        let is_creation = matches!(hold.reason, HoldReason::UncheckedCreation | HoldReason::RestoredCreation);

        Some(Self {
            value: format!("{}:{}", user.id, hold.remote_id),
            name: user.user_name.clone().unwrap_or_default(),
            reason,
            is_creation,
            effect: if is_creation {
                "Confirming creates it, or may overwrite and activate it."
            } else if user.is_wanted {
                "Confirming updates and activates it."
            } else {
                "Confirming deactivates it."
            },
        })
    }
}

pub(super) async fn confirm(page: &Page<'_>) -> Answer {
    let target = Target::new(page)?;
    let selection = read_selection(page, "link")?;
    let request = page.request()?;

    for (step, value) in (0..).zip(&selection) {
        let (user, remote_id) = value.split_once(':').ok_or_else(bad_id)?;
        let user = user.parse::<UserId>().map_err(|_| bad_id())?;
        let command = ProvisioningCommand::ConfirmLink {
            client: target.client.id.clone(),
            user,
            remote_id: remote_id.to_owned(),
        };
        page.submit(&request.step(step), Action::Provisioning(command))
            .await
            .map_err(|failure| page.problem(failure))?;
    }
    page.done(&target.tab, &format!("The link was confirmed for {}.", users(selection.len())), None)
}
