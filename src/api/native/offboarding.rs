//! The offboarding of a user: for each application, whether access has ended, and by what.

mod export;
mod views;

use std::collections::BTreeSet;

use conclave_cluster::state::View;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};
use warp::Reply;
use warp::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE, HeaderValue};

use super::audit::parse_period;
use super::factors::named;
use super::{Answer, Api, Call, Operation, csv_file, find_user, route};
use crate::app::permit::ReadUsers;
use crate::app::{App, Caller};
use crate::call::{REVISION, bad_id};
use crate::domain::audit::{Observation, Trail};
use crate::domain::offboarding::leavers::{self, LeaverPage};
use crate::domain::offboarding::record::{self, Report};
use crate::domain::offboarding::{OffboardingCommand, tokens};
use crate::domain::openid::client::{self, ClientId};
use crate::domain::user::{self, UserStatus, deleted_logins};
use crate::domain::{AccountId, Action, Principal, Read, Rejection, TimeRange, Timestamp, UserId, level};
use crate::fields::{PageSizeText, Rfc3339};
use crate::handler::{JsonOrCsv, Listed, Query, Shown};
use crate::http::problem::Problem;
use crate::reply::{self, Page, PageQuery};
use crate::sentence::OFFBOARDING_REPORT;
use crate::signed::{Reader, WriteUsers, Writer};
pub use export::download_list;
use views::OffboardingView;
pub use views::{OffboardingVisibility, describe_coverage, describe_error};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/offboarding" => show, user)
            .read("getOffboarding", "Shows whether a user's access has ended in each application")
            .about(
                "It lists each application that the user has used or was provisioned to, once for each channel, and \
                 those that were allowed but never opened. It works by ID for 90 days after the user was deleted.",
            ),
        route!(POST "/v1/accounts/{account}/users/{user}/offboarding/{client}/confirm" => confirm, user, client)
            .write("confirmOffboarding", "Records that a user's access to an application was ended by hand")
            .about(
                "It ends all open items of the application, and requires the right to disable the user. The user must be \
                 disabled or deleted. Pending requests to the application are still sent. The application's name can stand \
                 for its client ID.",
            ),
        route!(GET "/v1/accounts/{account}/offboardings" => list)
            .read("listOffboardings", "Lists the incomplete offboardings, or all of a period")
            .about(
                "They are ordered by user ID. A user who is active again is not listed, nor one who was deleted more than 90 \
                 days ago.",
            ),
    ]
}

// Unknown parameters are ignored, as they were when this route had none.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct OffboardingQuery {
    /// `true`: `complete` also waits for the applications that were never opened. With the setting `strict_offboarding`, it
    /// always does.
    strict: Option<bool>,
    /// `csv` gives a file with one row for each item, and is audited as `access.export`.
    #[param(inline)]
    format: Option<OffboardingFormat>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct OffboardingListQuery {
    /// The page size: 1 to 200, by default 50. With a period, a page can be short or empty and still have a `next`.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
    /// Lists all users who were disabled or deleted from this time on (RFC 3339), also if their offboarding is complete.
    since: Option<Rfc3339>,
    /// The same for those before this time (RFC 3339).
    until: Option<Rfc3339>,
    /// `csv` streams the whole list as a file with one row for each item, and is audited as `access.export`.
    #[param(inline)]
    format: Option<OffboardingFormat>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum OffboardingFormat {
    #[default]
    Json,
    Csv,
}

/// A report, with what takes further reads.
pub struct Details {
    pub report: Report,
    pub login: Option<String>,
    /// A time of the log.
    pub offline_until: Option<Timestamp>,
}

impl Details {
    /// `None` for an unknown user, and for one who was deleted long ago.
    pub async fn load(
        app: &App,
        view: &View,
        account: AccountId,
        user: UserId,
    ) -> Result<Option<Self>, Problem> {
        let rows = view.clone();
        let now = app.now(view);
        let read = move || -> Result<Option<Self>, Rejection> {
            let found = record::find(&rows, account, user, now)?;
            found.map(|report| Self::new(&rows, account, report, now)).transpose()
        };
        Ok(app.scans.run(account, read).await??)
    }

    /// As [`leavers::list`].
    pub async fn list(
        app: &App,
        view: &View,
        account: AccountId,
        period: TimeRange,
        paging: (Option<UserId>, usize),
    ) -> Result<LeaverPage<Self>, Problem> {
        let rows = view.clone();
        let now = app.now(view);
        Ok(app.scans.run(account, move || Self::read_page(&rows, account, period, paging, now)).await??)
    }

    fn read_page(
        rows: &dyn Read,
        account: AccountId,
        period: TimeRange,
        paging: (Option<UserId>, usize),
        now: Timestamp,
    ) -> Result<LeaverPage<Self>, Rejection> {
        let page = leavers::list(rows, account, period, paging, now)?;
        let details = page.leavers.into_iter().map(|report| Self::new(rows, account, report, now));
        Ok(LeaverPage { leavers: details.collect::<Result<_, _>>()?, next: page.next })
    }

    fn new(rows: &dyn Read, account: AccountId, report: Report, now: Timestamp) -> Result<Self, Rejection> {
        let login = if report.status == UserStatus::Deleted {
            deleted_logins::find(rows, account, report.user)?.map(|kept| kept.login().to_owned())
        } else {
            user::find(rows, account, report.user)?.map(|row| row.value.login())
        };
        let offline_until = tokens::find_last_expiry(rows, account, &report, now)?;
        Ok(Self { report, login, offline_until })
    }
}

/// Audits the export of an offboarding, and responds with its file. `now` decides about permissions, and `rows` are shown.
pub fn download(
    api: &Api,
    call: &Call,
    caller: &Caller,
    (now, rows): (&View, &View),
    details: Details,
    format: OffboardingFormat,
) -> Answer {
    let user = details.report.user;
    let view = OffboardingView::new(&api.app, rows, details, OffboardingVisibility::of(caller, now)?);
    let (file, media_type, extension) = match format {
        OffboardingFormat::Csv => (view.to_csv(), "text/csv; charset=utf-8", "csv"),
        OffboardingFormat::Json => (
            serde_json::to_string_pretty(&view).map_err(|_| Problem::internal())?,
            "application/json",
            "json",
        ),
    };
    let name = format!("attachment; filename=\"offboarding-{user}.{extension}\"");

    let seen = call.seen(caller.actor(), "access.export", Principal::User(user).to_string(), true);
    let record = Observation { trail: Trail::Acts, detail: OFFBOARDING_REPORT.to_owned(), ..seen };
    api.app.observe(caller.account(), record);

    let mut response = file.into_response();
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    headers.insert(
        CONTENT_DISPOSITION,
        HeaderValue::from_bytes(name.as_bytes()).map_err(|_| Problem::internal())?,
    );
    headers.insert(REVISION, HeaderValue::from(rows.revision()));
    Ok(response)
}

async fn show(
    by: Reader<ReadUsers>,
    api: &Api,
    call: &Call,
    text: &str,
    query: Query<'_, OffboardingQuery>,
) -> Result<JsonOrCsv<Shown<OffboardingView>>, Problem> {
    let Reader { signed, permit } = &by;
    // Before the upgrade, nothing is known, and every offboarding would look complete.
    api.app.needs_level(level::OFFBOARDING, call.context.deadline).await?;

    let user = find_user(permit.rows(), &signed.caller, text)?;
    let mut details =
        Details::load(&api.app, permit.rows(), permit.account(), user).await?.ok_or_else(bad_id)?;
    let OffboardingQuery { strict, format } = query.parse()?;
    details.report.is_strict |= strict == Some(true);

    let views = (&signed.now, permit.rows());
    if format == Some(OffboardingFormat::Csv) {
        return download(api, call, &signed.caller, views, details, OffboardingFormat::Csv)
            .map(JsonOrCsv::Csv);
    }
    respond(&api.app, &signed.caller, views, details).map(JsonOrCsv::Json)
}

async fn confirm(
    by: Writer<WriteUsers>,
    text: &str,
    client: &str,
) -> Result<Shown<OffboardingView>, Problem> {
    let user = named(&by, text).await?;
    let client = resolve_application(&by, user, client).await?;

    let action = Action::Offboarding(OffboardingCommand::Confirm { user, client });
    let done = by.execute(action).await?;

    let details = Details::load(&by.app, &done.view, by.account(), user).await?.ok_or_else(bad_id)?;
    respond(&by.app, &by.caller, (&done.view, &done.view), details)
}

/// A client ID, or else a name in the user's offboarding: the application may be deleted, and a help desk may not list clients.
async fn resolve_application(by: &Writer<WriteUsers>, user: UserId, text: &str) -> Result<ClientId, Problem> {
    let rows = by.read_rows().await?;
    let id = by.app.resolve_client_id(&rows, by.account(), text)?;
    if let Some(id) = &id
        && client::find(&rows, by.account(), id)?.is_some()
    {
        return Ok(id.clone());
    }

    let details = Details::load(&by.app, &rows, by.account(), user).await?;
    let name = text.to_lowercase();
    let mut matching = BTreeSet::new();
    for item in
        details.into_iter().flat_map(|Details { report, .. }| report.items.into_iter().chain(report.unopened))
    {
        if Some(&item.client) == id.as_ref() {
            return Ok(item.client);
        }
        if item.name.to_lowercase() == name {
            matching.insert(item.client);
        }
    }

    if matching.len() > 1 {
        return Err(
            Rejection::invalid("client", "several applications have this name: use the client ID").into()
        );
    }
    matching.pop_first().or(id).ok_or_else(bad_id)
}

async fn list(
    by: Reader<ReadUsers>,
    api: &Api,
    call: &Call,
    query: Query<'_, OffboardingListQuery>,
) -> Result<JsonOrCsv<Listed<OffboardingView>>, Problem> {
    let Reader { signed, permit } = &by;
    let OffboardingListQuery { limit, cursor, since, until, format } = query.parse()?;
    let query = PageQuery { limit, cursor };
    let limit = query.limit()?;
    let after = query.after()?;
    let period = parse_period(since.as_ref(), until.as_ref())?;
    api.app.needs_level(level::OFFBOARDING, call.context.deadline).await?;

    if format == Some(OffboardingFormat::Csv) {
        csv_file::reject_paging(query.limit.as_deref(), query.cursor.as_deref())?;
        return download_list(api, call, &signed.caller, (&signed.now, permit.rows()), period)
            .map(JsonOrCsv::Csv);
    }

    let visibility = OffboardingVisibility::of(&signed.caller, &signed.now)?;
    let found = Details::list(&api.app, permit.rows(), permit.account(), period, (after, limit)).await?;
    let show = |details| OffboardingView::new(&api.app, permit.rows(), details, visibility);
    let items: Vec<_> = found.leavers.into_iter().map(show).collect();
    let page = Page { items, next: found.next.map(reply::cursor) };
    Ok(JsonOrCsv::Json(Listed::new(signed.rows.revision(), &page)))
}

/// `now` decides about permissions, and `rows` are shown.
fn respond(
    app: &App,
    caller: &Caller,
    (now, rows): (&View, &View),
    details: Details,
) -> Result<Shown<OffboardingView>, Problem> {
    let body = OffboardingView::new(app, rows, details, OffboardingVisibility::of(caller, now)?);
    Ok(Shown::new(rows.revision(), &body))
}
