//! Reconciliation: the accounts that belong to no allowed user, the preview of their deactivation, and its results.

use askama::Template;
use serde::Deserialize;
use serde_json::json;

use super::{Target, read_selection};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::native::export_orphans;
use crate::api::reply::{self, PageQuery};
use crate::app::provisioning::reconciliation::{
    self, DeactivationState, OrphanDeactivation, OrphanReason, OrphanedAccount,
};
use crate::domain::provisioning::{MAX_ENTRIES, ProvisioningCommand};
use crate::domain::{Action, ProvisioningId};
use crate::frame::{Frame, Section};
use crate::http::query;
use crate::numbers::grouped;
use crate::page::Page;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "provisioning_orphans.html", config = "pages/askama.toml")]
struct OrphansPage {
    frame: Frame,
    target: Target,
    forms: String,
    is_stopped: bool,
    connection: ProvisioningId,
    rows: Vec<OrphanRow>,
    checked: String,
    is_first: bool,
    is_whole: bool,
    next: Option<String>,
    wait_seconds: Option<u64>,
    error: Option<String>,
}

struct OrphanRow {
    /// That of its checkbox: the remote ID, and the name and the reason for the preview, as JSON.
    value: String,
    reason: &'static str,
    result: Option<ResultRow>,
    account: OrphanedAccount,
}

#[derive(Template)]
#[template(path = "provisioning_deactivate.html", config = "pages/askama.toml")]
struct DeactivatePage {
    frame: Frame,
    forms: String,
    is_stopped: bool,
    connection: ProvisioningId,
    values: Vec<String>,
    accounts: Vec<(String, String, String)>,
}

#[derive(Template)]
#[template(path = "provisioning_deactivations.html", config = "pages/askama.toml")]
struct ResultsPage {
    frame: Frame,
    target: Target,
    is_stopped: bool,
    is_working: bool,
    rows: Vec<ResultRow>,
    next: Option<String>,
}

struct ResultRow {
    remote_id: String,
    tone: &'static str,
    label: &'static str,
    detail: String,
    at: Moment,
}

#[derive(Deserialize)]
struct CursorQuery {
    cursor: Option<String>,
}

const PAGE: usize = 100;

pub(super) async fn show(page: &Page<'_>) -> Answer {
    let target = Target::new(page)?;
    let CursorQuery { cursor } = page.call.query()?;
    let _reading = page.begin_long_read()?;
    let listing =
        page.app.list_orphans(page.caller, &target.rows, &target.client.id, cursor.as_deref(), page.deadline);
    let found = Box::pin(listing).await.map_err(|failure| page.problem(failure))?;

    page.show(&OrphansPage {
        frame: Frame::new(page, Section::Applications, format!("Orphaned accounts in {}", target.name()))?,
        forms: target.forms(page),
        is_stopped: reconciliation::is_stopped(&target.rows, page.account, &target.client.id)?,
        connection: found.connection,
        rows: found.accounts.into_iter().map(|account| OrphanRow::new(page, account)).collect(),
        checked: grouped(found.checked as u64),
        is_first: cursor.is_none(),
        is_whole: found.is_whole,
        next: found.next,
        wait_seconds: found.retry_after.map(|delay| delay.as_secs() + 1),
        error: found.error,
        target,
    })
}

pub(super) async fn download(page: &Page<'_>) -> Answer {
    let target = Target::new(page)?;
    export_orphans(page.api, page.call, page.caller, &target.rows, &target.client.id)
}

/// Shows the selected accounts first, and queues them once that is confirmed.
pub(super) async fn deactivate(page: &Page<'_>) -> Answer {
    let target = Target::new(page)?;
    let forms = target.forms(page);
    let fields = query::all_pairs(page.call.form_text()?);
    let field = |name: &str| fields.iter().find(|(other, _)| other == name).map(|(_, value)| value);
    let connection: ProvisioningId =
        field("connection_id").and_then(|id| id.parse().ok()).ok_or_else(bad_id)?;
    let values = read_selection(page, "account")?;
    let accounts: Vec<(String, String, String)> = values
        .iter()
        .map(|value| serde_json::from_str(value).ok())
        .collect::<Option<_>>()
        .ok_or_else(bad_id)?;

    if field("confirmed").is_none() {
        let frame = Frame::new(
            page,
            Section::Applications,
            format!("Deactivate these accounts in {}?", target.name()),
        )?;
        let is_stopped = reconciliation::is_stopped(&target.rows, page.account, &target.client.id)?;
        return page.show(&DeactivatePage { frame, forms, is_stopped, connection, values, accounts });
    }

    let request = page.request()?;
    for (step, batch) in (0..).zip(accounts.chunks(MAX_ENTRIES)) {
        let remote_ids = batch.iter().map(|(id, ..)| id.clone()).collect();
        let command = ProvisioningCommand::DeactivateOrphans {
            client: target.client.id.clone(),
            id: connection,
            remote_ids,
        };
        page.submit(&request.step(step), Action::Provisioning(command))
            .await
            .map_err(|failure| page.problem(failure))?;
    }
    page.done(&format!("{forms}/deactivations"), "The deactivations were queued.", None)
}

pub(super) async fn show_results(page: &Page<'_>) -> Answer {
    let target = Target::new(page)?;
    let id = target.settings(page)?.value.id;
    let CursorQuery { cursor } = page.call.query()?;
    let after: Option<String> = PageQuery { limit: None, cursor }.after()?;

    let found =
        reconciliation::list_deactivations(&target.rows, page.account, id, after.as_deref(), PAGE + 1)?;
    let is_stopped = reconciliation::is_stopped(&target.rows, page.account, &target.client.id)?;
    let is_working = !is_stopped && found.iter().any(|one| one.state == DeactivationState::Queued);
    let list = reply::Page::new(found, PAGE, |one| one.remote_id.clone(), |one| ResultRow::new(page, one));

    let frame = Frame::new(page, Section::Applications, format!("Deactivations in {}", target.name()))?;
    page.show(&ResultsPage { frame, target, is_stopped, is_working, rows: list.items, next: list.next })
}

impl OrphanRow {
    fn new(page: &Page<'_>, mut account: OrphanedAccount) -> Self {
        let reason = match account.reason {
            OrphanReason::Leaver => "Disabled or deleted user",
            OrphanReason::NoAccess => "User without access",
            OrphanReason::UnknownUser => "Unknown user ID",
            OrphanReason::NotLinked => {
                "Resembles an allowed user, but is not linked. It may be a held account"
            }
            OrphanReason::NoMatch => "No matching user",
        };
        let value = json!([account.remote_id, account.name(), reason]).to_string();
        let result = account.deactivation.take().map(|requested| ResultRow::new(page, requested));
        Self { value, reason, result, account }
    }
}

impl ResultRow {
    fn new(page: &Page<'_>, requested: OrphanDeactivation) -> Self {
        let (tone, label, detail) = match requested.state {
            DeactivationState::Queued => ("info", "Queued", "Not sent yet"),
            DeactivationState::Verified => ("good", "Verified", "The account was inactive or gone"),
            DeactivationState::Told => ("info", "Told", "Accepted, but not verified"),
            DeactivationState::Unverified => {
                ("warn", "Unverified", "The application does not show the account, or whether it is active")
            }
            DeactivationState::Failed => ("bad", "Failed", ""),
            DeactivationState::Skipped => ("off", "Skipped", "An allowed user was linked to it first"),
        };
        let detail = requested.error.unwrap_or_else(|| detail.to_owned());
        Self {
            remote_id: requested.remote_id,
            tone,
            label,
            detail,
            at: Moment::new(requested.at, page.now()),
        }
    }
}
