//! "Test and preview": whether the application accepts the token, and what it would be sent.

use askama::Template;

use super::{Target, users};
use crate::api::Answer;
use crate::app::provisioning::preview::{ProvisioningPreview, Tally};
use crate::applications::page_of;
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
    let preview = page.app.preview_provisioning(page.caller, &target.rows, &target.client.id).await;
    let preview = preview.map_err(|failure| page.problem(failure))?;

    page.show(&PreviewPage {
        frame: Frame::new(
            page,
            Section::Applications,
            format!("Provisioning preview for {}", target.name()),
        )?,
        forms: format!("{}/provisioning", page_of(page.account, &target.client.id)),
        client: target.client.id,
        back: target.tab,
        revision: settings.revision,
        is_active: settings.value.state == State::Active,
        host: settings.value.url.host().to_owned(),
        lines: list_lines(&preview),
        unchanged: if preview.unchanged == 0 { String::new() } else { users(preview.unchanged) },
        connection_error: preview.connection_error,
        warnings: preview.warnings,
    })
}

/// What takes access away, or gives it back, comes first.
fn list_lines(preview: &ProvisioningPreview) -> Vec<Line> {
    let changes = [
        Line::new("bad", "ban", &preview.deactivated, "would be deactivated"),
        Line::new("warn", "signin", &preview.reactivated, "would be reactivated"),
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
