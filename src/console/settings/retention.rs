//! A shorter retention that does not apply yet: the note about it, and the buttons that confirm or cancel it.

use serde::Deserialize;

use super::Part;
use crate::api::Answer;
use crate::domain::audit::{TrailCommand, retention};
use crate::domain::authority::permission;
use crate::domain::settings::{Retention, SettingsChanges};
use crate::domain::{Action, Lifetime};
use crate::http::problem::Problem;
use crate::numbers::grouped;
use crate::page::Page;
use crate::time::Moment;

pub(super) struct PendingRetention {
    pub(super) requested: RetentionInput,
    /// What applies meanwhile, in words.
    pub(super) in_force: String,
    /// `None` once it has passed.
    pub(super) due: Option<Moment>,
    pub(super) is_confirmed: bool,
    pub(super) may_confirm: bool,
}

/// The retention that the page has shown.
#[derive(Deserialize)]
pub(super) struct RetentionInput {
    pub(super) acts_for_s: u64,
    pub(super) checks: u64,
}

const DAY_S: u64 = 86_400;

impl PendingRetention {
    pub(super) fn read(page: &Page<'_>) -> Result<Option<Self>, Problem> {
        let now = page.now();
        let Some(change) = retention::find_pending(page.view, page.account, now)? else { return Ok(None) };

        let days = grouped(change.in_force.acts.seconds() / DAY_S);
        Ok(Some(Self {
            requested: RetentionInput {
                acts_for_s: change.requested.acts.seconds(),
                checks: change.requested.checks,
            },
            in_force: format!("{days} days and {} access decisions", grouped(change.in_force.checks)),
            due: (now < change.due_at()).then(|| Moment::new(change.due_at(), now)),
            is_confirmed: change.is_confirmed,
            may_confirm: !change.is_confirmed && page.holds(permission::EVERYTHING)?,
        }))
    }
}

pub(super) async fn confirm(page: &Page<'_>) -> Answer {
    let RetentionInput { acts_for_s, checks } = page.form()?;
    let seen = Retention { acts: Lifetime::from_secs(acts_for_s), checks };

    page.execute(Action::Trail(TrailCommand::ConfirmRetention(seen))).await?;
    page.done(&Part::Retention.page(page.account), "The shorter retention was confirmed.", None)
}

pub(super) async fn cancel(page: &Page<'_>) -> Answer {
    let retention = Some(retention::in_force(&page.rows()?, page.account, page.now())?);

    page.execute(Action::ChangeSettings(SettingsChanges { retention, ..SettingsChanges::default() })).await?;
    page.done(&Part::Retention.page(page.account), "The retention stays as it was.", None)
}
