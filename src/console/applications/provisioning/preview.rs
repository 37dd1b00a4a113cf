//! "Test and preview": whether the application accepts the token, and what it would be sent.

use askama::Template;
use tokio::time::{Instant, timeout_at};

use super::{Target, users};
use crate::api::Answer;
use crate::app::provisioning::preview::{ProvisioningPreview, Tally};
use crate::domain::openid::client::ClientId;
use crate::domain::provisioning::State;
use crate::frame::{Frame, Section};
use crate::numbers::grouped;
use crate::page::Page;

#[derive(Template)]
#[template(path = "provisioning_preview.html", config = "pages/askama.toml")]
struct PreviewPage {
    frame: Frame,
    client: ClientId,
    /// What the URLs of the forms begin with.
    forms: String,
    back: String,
    revision: u64,
    is_active: bool,
    host: String,
    connection_error: Option<String>,
    warnings: Vec<String>,
    lines: Vec<Line>,
    orphans: usize,
    /// Empty if there are none.
    unchanged: String,
}

/// Such as "12 users would be deactivated", with the first of them.
struct Line {
    tone: &'static str,
    icon: &'static str,
    text: String,
    names: Vec<String>,
    /// What follows the names, such as " and 7 more".
    more: String,
}

pub(super) async fn show(page: &Page<'_>) -> Answer {
    let target = Target::new(page)?;
    let settings = target.settings(page)?;
    let _reading = page.begin_long_read()?;
    let preview =
        Box::pin(page.app.preview_provisioning(page.caller, &target.rows, &target.client.id, page.deadline))
            .await;
    let preview = preview.map_err(|failure| page.problem(failure))?;

    page.show(&PreviewPage {
        frame: Frame::new(
            page,
            Section::Applications,
            format!("Provisioning preview for {}", target.name()),
        )?,
        forms: target.forms(page),
        client: target.client.id,
        back: target.tab,
        revision: settings.revision,
        is_active: settings.value.state == State::Active,
        host: settings.value.url.host().to_owned(),
        lines: list_lines(&preview),
        orphans: preview.orphans,
        unchanged: if preview.unchanged == 0 { String::new() } else { users(preview.unchanged) },
        connection_error: preview.connection_error,
        warnings: preview.warnings,
    })
}

/// What follows the message about a requested sync, which has succeeded whatever happens here.
pub(super) async fn describe_unknown_users(page: &Page<'_>, target: &Target) -> Option<String> {
    let _reading = page.begin_long_read().ok()?;
    let now = Instant::now();
    let deadline = now + page.deadline.saturating_duration_since(now) * 3 / 4;
    let reading =
        Box::pin(page.app.preview_provisioning(page.caller, &target.rows, &target.client.id, deadline));
    let preview = timeout_at(deadline, reading).await.ok().and_then(Result::ok).unwrap_or_default();

    match preview.unknown_users.count {
        0 if preview.is_whole => None,
        0 => Some(" To check for accounts with unknown user IDs, open Reconciliation.".to_owned()),
        count => Some(format!(
            " The application has {} with an unknown user ID: open Reconciliation.",
            users(count)
        )),
    }
}

/// What takes access away, or gives it back, comes first.
fn list_lines(preview: &ProvisioningPreview) -> Vec<Line> {
    let changes = [
        Line::new("bad", "ban", &preview.deactivated, "would be deactivated"),
        Line::new("warn", "signin", &preview.reactivated, "would be reactivated"),
        Line::new(
            "warn",
            "clock",
            &preview.held_reactivations,
            "would be reactivated after the restore, but only if you confirm",
        ),
        Line::new(
            "warn",
            "link",
            &preview.held_matches,
            "would be linked to an existing account only if you confirm",
        ),
        Line::new("bad", "alert", &preview.unlinked_leavers, "without access would stay active there"),
        Line::new("bad", "alert", &preview.unknown_users, "would stay active there with an unknown user ID"),
        Line::new("good", "plus", &preview.sent, "would be created, or linked to an existing account"),
        Line::new("info", "edit", &preview.updated, "would be updated"),
    ];
    let missing = preview.missing_values.iter().map(|(attribute, tally)| {
        Line::new("warn", "alert", tally, &format!("cannot be sent without a value for {attribute}"))
    });
    changes.into_iter().chain(missing).flatten().collect()
}

impl Line {
    /// `None` if it concerns nobody.
    fn new(tone: &'static str, icon: &'static str, tally: &Tally, predicate: &str) -> Option<Self> {
        let unnamed = tally.count.saturating_sub(tally.examples.len());
        (tally.count > 0).then(|| Self {
            tone,
            icon,
            text: format!("{} {predicate}", users(tally.count)),
            names: tally.examples.iter().map(|example| example.name.clone()).collect(),
            more: if unnamed > 0 { format!(" and {} more", grouped(unnamed as u64)) } else { String::new() },
        })
    }
}
