//! Exports users as a table for spreadsheets. The file is sent in parts, so there is no limit.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use conclave_cluster::Unavailable;
use tokio::sync::mpsc;
use tokio::time::{Duration, Instant, timeout};
use warp::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE, HeaderValue};
use warp::reply::Response;

use crate::api::Answer;
use crate::api::reply::time;
use crate::app::feed::SLOWEST;
use crate::app::permit::{ReadGroups, ReadUsers};
use crate::app::read_budget::spawn_stream;
use crate::app::user_list::{AttributeColumns, Wanted, locked_until};
use crate::app::{App, Caller, Failure, Permit};
use crate::csv;
use crate::domain::authority::permission;
use crate::domain::group::{self, nested};
use crate::domain::user::{self, User, UserStatus, deletion};
use crate::domain::{Principal, Rejection, RoleName, Timestamp, effective, factor, lockout, membership};
use crate::http::stream;
use crate::page::Page;
use crate::replica::Consistency;
use crate::users::Filters;

const CSV: &str = "text/csv; charset=utf-8";
const COLUMNS: [&str; 11] = [
    "id",
    "email",
    "name",
    "first_name",
    "last_name",
    "state",
    "roles",
    "second_factor",
    "created_at",
    "last_sign_in",
    "inherited_roles",
];
/// These follow for a caller who may read groups. For others, empty cells would say that the user has no groups.
const GROUP_COLUMNS: [&str; 2] = ["groups", "inherited_groups"];
/// The number of users in one part. Each part reads a new view, so that old rows are not kept for long.
const PART: usize = 500;
/// A part ends early at this size: one line can name 11,000 groups.
const PART_BYTES: usize = 1024 * 1024;
/// How long a part may wait for the leader.
const LEADER_TIMEOUT: Duration = Duration::from_secs(5);

/// Exports all users that match the filters.
pub(super) async fn all(page: &Page<'_>) -> Answer {
    let filters: Filters = page.call.query()?;
    filters.authorize(page)?;
    let filter = filters.filter(page.now())?.fit_to(page.view, page.account);
    let attributes = filters.columns()?;
    let has_groups = page.holds(permission::READ_GROUPS)?;
    let reading = page.begin_long_read()?;
    let (to, parts) = mpsc::channel(4);
    let (app, caller) = (Arc::clone(page.app), page.caller.clone());
    spawn_stream(async move {
        let sent = send(&app, &caller, &filter, has_groups, &attributes, &to).await;
        // A stalled download must not block another one.
        drop(reading);
        if let Err(failure) = sent {
            tracing::warn!(%failure, "an export of users was interrupted");
            // Otherwise the incomplete file would look complete.
            drop(to.send(Err(io::Error::other("the export was interrupted"))).await);
        }
    });
    Ok(as_file(stream::reply(CSV, parts)))
}

/// Exports the users with these ids.
pub(super) fn these(
    page: &Page<'_>,
    permit: &Permit<ReadUsers>,
    ids: &[String],
    attributes: &AttributeColumns,
) -> Answer {
    let has_groups = page.holds(permission::READ_GROUPS)?;
    let mut text = head(has_groups, attributes);
    for id in ids.iter().filter_map(|id| id.parse().ok()) {
        if let Some(row) = user::find(permit.rows(), permit.account(), id)? {
            text.push_str(&line(permit, &row.value, has_groups, attributes, page.now())?);
        }
    }
    let mut response = Response::new(text.into());
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(CSV));
    Ok(as_file(response))
}

fn as_file(mut response: Response) -> Response {
    let name = HeaderValue::from_static("attachment; filename=\"users.csv\"");
    response.headers_mut().insert(CONTENT_DISPOSITION, name);
    response
}

async fn send(
    app: &App,
    caller: &Caller,
    filter: &Wanted,
    has_groups: bool,
    attributes: &AttributeColumns,
    to: &mpsc::Sender<io::Result<Bytes>>,
) -> Result<(), Failure> {
    let (mut after, mut text) = (None, head(has_groups, attributes));
    loop {
        let view = app.view(Consistency::Linearizable, Instant::now() + LEADER_TIMEOUT).await?;
        // The export ends with the session.
        let caller = app.browser_caller(&view, caller.account(), caller.session(), caller.address())?;
        let (permit, now) = (caller.authorize::<ReadUsers>(&view, &view)?, app.now(&view));
        if has_groups {
            caller.authorize::<ReadGroups>(&view, &view)?;
        }
        drop(view);
        let filter = filter.clone();
        let attributes = attributes.clone();
        let reading = app.scans.run(caller.account(), move || -> Result<_, Rejection> {
            let (users, reached) = filter.by_id(&permit, after, PART, now)?;
            let mut lines = String::new();
            for user in &users {
                lines.push_str(&line(&permit, user, has_groups, &attributes, now)?);
                if lines.len() > PART_BYTES {
                    return Ok((lines, Some(user.id)));
                }
            }
            Ok((lines, reached))
        });
        let (lines, reached) = reading.await??;
        text.push_str(&lines);
        let sent = timeout(SLOWEST, to.send(Ok(Bytes::from(std::mem::take(&mut text))))).await;
        let sent = sent.map_err(|_| Unavailable::Timeout { outcome_unknown: false })?;
        if sent.is_err() || reached.is_none() {
            return Ok(());
        }
        after = reached;
    }
}

fn head(has_groups: bool, attributes: &AttributeColumns) -> String {
    let titles = attributes.titles();
    let columns = COLUMNS.into_iter().chain(GROUP_COLUMNS.into_iter().filter(|_| has_groups));
    format!("{}{}", csv::BEGINNING, csv::line(columns.chain(titles.iter().map(String::as_str))))
}

fn line(
    permit: &Permit<ReadUsers>,
    user: &User,
    has_groups: bool,
    attributes: &AttributeColumns,
    now: Timestamp,
) -> Result<String, Rejection> {
    let (rows, account) = (permit.rows(), permit.account());
    let principal = Principal::User(user.id);
    let roles = membership::roles_of(rows, account, &principal)?;
    let inherited_roles = effective::through_groups(rows, account, &principal)?;
    let text = |text: Option<String>| text.unwrap_or_default();
    let state = match user.status {
        _ if deletion::find(rows, account, user.id)?.is_some() => "deleted",
        UserStatus::Active if locked_until(rows, account, user.id, now)?.is_some() => "locked",
        UserStatus::Active => "active",
        UserStatus::Disabled => "disabled",
        UserStatus::Deleted => "deleted",
    };
    let has_factor = factor::has_any(rows, account, user.id)?;
    let mut cells = vec![
        user.id.to_string(),
        text(user.email.as_ref().map(ToString::to_string)),
        text(user.name.as_ref().map(ToString::to_string)),
        text(user.first_name.as_ref().map(ToString::to_string)),
        text(user.last_name.as_ref().map(ToString::to_string)),
        state.to_owned(),
        roles.iter().map(RoleName::as_str).collect::<Vec<_>>().join(" "),
        (if has_factor { "yes" } else { "no" }).to_owned(),
        time(user.created_at),
        text(lockout::find(rows, account, user.id)?.last_success.map(time)),
        inherited_roles.iter().map(RoleName::as_str).collect::<Vec<_>>().join(" "),
    ];
    if has_groups {
        cells.extend(group_cells(permit, &principal)?);
    }
    cells.extend(attributes.read_cells(rows, account, user.id)?);
    Ok(csv::line(cells.iter().map(String::as_str)))
}

/// The cells of [`GROUP_COLUMNS`].
fn group_cells(permit: &Permit<ReadUsers>, principal: &Principal) -> Result<[String; 2], Rejection> {
    let (rows, account) = (permit.rows(), permit.account());
    let mut direct = Vec::new();
    let mut inherited = Vec::new();
    for id in nested::all_groups_of(rows, account, principal)?.ids() {
        let names = if group::is_member(rows, account, id, principal) { &mut direct } else { &mut inherited };
        names.extend(group::find(rows, account, id)?.map(|row| row.value.name.to_string()));
    }

    Ok([direct, inherited].map(|mut names| {
        names.sort_by_cached_key(|name: &String| name.to_lowercase());
        csv::list(&names)
    }))
}
