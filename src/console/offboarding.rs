//! `/console/{account}/offboardings`: the leavers who may still have access somewhere, or all of a period, and the panel that shows one of them.
//!
//! The panel is a tab of the user's page. A deleted user has no such page, and so gets one with only the panel.

mod item;

use askama::Template;
use serde::Deserialize;

use super::frame::{Frame, Section};
use super::page::{Page, page};
use super::period::{Period, PeriodDialog};
use super::time::Moment;
use super::users::with;
use crate::api::call::bad_id;
use crate::api::native::offboarding::{Details, OffboardingFormat, download, download_list};
use crate::api::openid::redirect;
use crate::api::{Answer, Route};
use crate::app::permit::ReadUsers;
use crate::domain::authority::permission;
use crate::domain::offboarding::OffboardingCommand;
use crate::domain::offboarding::items::{Channel, Proof, State};
use crate::domain::openid::client::ClientId;
use crate::domain::user::{self, UserStatus};
use crate::domain::{Action, Reply, UserId, level, readable};
use crate::http::problem::Problem;
use crate::http::query::split_off;
use item::ItemRow;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/offboardings", permission::READ_USERS => list),
        page!(GET "/console/{account}/offboardings.csv", permission::READ_USERS => export_list),
        page!(GET "/console/{account}/users/{user}/offboarding", permission::READ_USERS => show, user),
        page!(GET "/console/{account}/users/{user}/offboarding/export", permission::READ_USERS => export, user),
        page!(POST "/console/{account}/users/{user}/confirm-offboarding", by_apply => confirm, user),
    ]
}

/// For `offboarding_panel.html`.
pub(super) struct OffboardingPanel {
    pub(super) user: UserId,
    pub(super) is_active: bool,
    /// The number of items that keep the offboarding open.
    pub(super) open: usize,
    /// What "Complete" does not prove: the items that were only told, and the unopened applications that nobody has confirmed.
    pub(super) told: usize,
    pub(super) unchecked: usize,
    pub(super) has_logout: bool,
    pub(super) offline_until: Option<Moment>,
    pub(super) items: Vec<ItemRow>,
}

#[derive(Template)]
#[template(path = "offboarding.html", config = "pages/askama.toml")]
struct DeletedUserPage {
    frame: Frame,
    offboarding: OffboardingPanel,
}

#[derive(Template)]
#[template(path = "offboardings.html", config = "pages/askama.toml")]
struct ListPage {
    frame: Frame,
    leavers: Vec<Leaver>,
    path: String,
    period: PeriodDialog,
    next: Option<String>,
    export: String,
}

struct Leaver {
    id: UserId,
    name: String,
    is_deleted: bool,
    /// The first application that is open, and the number of others.
    application: String,
    others: usize,
    has_failed: bool,
    is_complete: bool,
    ended: Option<Moment>,
}

#[derive(Deserialize)]
struct ListQuery {
    after: Option<String>,
}

#[derive(Deserialize)]
struct ExportQuery {
    format: Option<OffboardingFormat>,
}

const PAGE: usize = 50;

/// Whether the cluster tracks offboardings yet.
pub(super) fn is_available(page: &Page<'_>) -> Result<bool, Problem> {
    Ok(level::of(page.view)? >= level::OFFBOARDING)
}

/// Where to go after a user was disabled or deleted: to the offboarding, or during an upgrade to `fallback`.
pub(super) fn landing_page(page: &Page<'_>, user: UserId, fallback: String) -> Result<String, Problem> {
    Ok(if is_available(page)? { path_of(page, user) } else { fallback })
}

impl OffboardingPanel {
    /// Whether several items can be confirmed at once.
    pub(super) fn has_selection(&self) -> bool {
        self.items.iter().filter(|item| item.may_confirm).count() > 1
    }

    pub(super) async fn load(page: &Page<'_>, user: UserId) -> Result<Self, Problem> {
        Self::new(page, &load_details(page, user).await?)
    }

    fn new(page: &Page<'_>, details: &Details) -> Result<Self, Problem> {
        let Details { report, offline_until, .. } = details;
        let date = |time| page.app.date_of(page.view, time);
        Ok(Self {
            user: report.user,
            is_active: report.status == UserStatus::Active,
            open: report.list_open().count(),
            told: report.items.iter().filter(|item| matches!(item.proof, Some(Proof::Told))).count(),
            unchecked: report.unopened.iter().filter(|item| !item.has_ended()).count(),
            has_logout: report.items.iter().any(|item| item.channel == Channel::BackchannelLogout),
            offline_until: offline_until.map(|until| Moment::new(date(until), date(page.now()))),
            items: ItemRow::list(page, report)?,
        })
    }
}

impl Leaver {
    fn new(page: &Page<'_>, details: &Details) -> Self {
        let report = &details.report;
        let mut open: Vec<_> = report.list_open().collect();
        let has_failed = open.iter().any(|item| matches!(item.state, State::Failed { .. }));
        open.dedup_by(|one, other| one.client == other.client);

        Self {
            id: report.user,
            name: name_of(details),
            is_deleted: report.status == UserStatus::Deleted,
            application: open.first().map_or_default(|item| item.name.clone()),
            others: open.len().saturating_sub(1),
            has_failed,
            is_complete: report.is_complete(),
            ended: report.ended_at.map(|at| Moment::new(at, page.now())),
        }
    }
}

async fn list(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadUsers>()?;
    let query: ListQuery = page.call.query()?;
    let after = query.after.map(|id| id.parse::<UserId>().map_err(|_| bad_id())).transpose()?;
    page.app.needs_level(level::OFFBOARDING, page.deadline).await?;

    let period = Period::of(page)?;
    let range = period.parse()?;
    let found = Details::list(page.app, permit.rows(), permit.account(), range, (after, PAGE)).await?;

    let path = format!("/console/{}/offboardings", page.account);
    let pairs = period.list_pairs();
    let title = if range.is_limited() { "Offboardings" } else { "Incomplete offboardings" };
    page.show(&ListPage {
        frame: Frame::new(page, Section::Users, title)?,
        leavers: found.leavers.iter().map(|details| Leaver::new(page, details)).collect(),
        period: period.into_dialog(&path, Vec::new()),
        next: found
            .next
            .map(|last| with(&path, &[pairs.clone(), vec![("after", last.to_string())]].concat())),
        export: with(&format!("{path}.csv"), &pairs),
        path,
    })
}

async fn export_list(page: &Page<'_>) -> Answer {
    let period = Period::of(page)?.parse()?;
    page.app.needs_level(level::OFFBOARDING, page.deadline).await?;

    download_list(page.api, page.call, page.caller, (page.view, page.view), period)
}

async fn show(page: &Page<'_>, user: &str) -> Answer {
    let user = user.parse().map_err(|_| bad_id())?;
    if has_page(page, user)? {
        return redirect(&tab_of(page, user));
    }

    let details = load_details(page, user).await?;
    let frame = Frame::new(page, Section::Users, name_of(&details))?;
    page.show(&DeletedUserPage { frame, offboarding: OffboardingPanel::new(page, &details)? })
}

async fn export(page: &Page<'_>, user: &str) -> Answer {
    let user = user.parse().map_err(|_| bad_id())?;
    let format = page.call.query::<ExportQuery>()?.format.unwrap_or_default();

    let details = load_details(page, user).await?;
    download(page.api, page.call, page.caller, (page.view, page.view), details, format)
}

async fn confirm(page: &Page<'_>, user: &str) -> Answer {
    let user = user.parse().map_err(|_| bad_id())?;
    let (selected, _) = split_off(page.call.form_text()?, "client");
    let clients: Result<Vec<_>, _> = selected.iter().map(|id| ClientId::parse(id)).collect();
    let clients = clients.map_err(|_| bad_id())?;
    if clients.is_empty() {
        return Err(Problem::bad_request("invalid_request", "Select the applications that are done."));
    }

    let request = page.request()?;
    let mut is_changed = false;
    for (step, client) in (0..).zip(clients) {
        let action = Action::Offboarding(OffboardingCommand::Confirm { user, client });
        let done = page.submit(&request.step(step), action).await.map_err(|failure| page.problem(failure))?;
        is_changed |= done.reply != Reply::Changed(false);
    }

    let message = if is_changed {
        "Marked as done. The audit log says who confirmed it."
    } else {
        "No changes were needed."
    };
    page.done(&path_of(page, user), message, None)
}

async fn load_details(page: &Page<'_>, user: UserId) -> Result<Details, Problem> {
    let permit = page.current_permit::<ReadUsers>()?;
    page.app.needs_level(level::OFFBOARDING, page.deadline).await?;

    let found = Details::load(page.app, permit.rows(), permit.account(), user).await?;
    found.ok_or_else(|| Problem::not_found("This user does not exist, or was deleted more than 90 days ago."))
}

fn has_page(page: &Page<'_>, user: UserId) -> Result<bool, Problem> {
    let found = user::find(page.view, page.account, user)?;
    Ok(found.is_some_and(|row| row.value.status != UserStatus::Deleted))
}

fn name_of(details: &Details) -> String {
    details.login.as_deref().map_or_else(|| "Deleted user".to_owned(), readable)
}

/// It leads to the tab as long as the user has a page. The redirect leaves the notice for that.
fn path_of(page: &Page<'_>, user: UserId) -> String {
    format!("/console/{}/users/{user}/offboarding", page.account)
}

fn tab_of(page: &Page<'_>, user: UserId) -> String {
    format!("/console/{}/users/{user}?tab=offboarding", page.account)
}
