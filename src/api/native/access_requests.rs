//! Requests for groups: users ask or activate, and approvers decide.

pub(super) mod settings;
mod views;

use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::{IntoParams, ToSchema};

use super::audit::parse_period;
use super::export::begin_long_read;
use super::{Answer, Api, Call, Operation, csv_file, end_dates, find_user, resolve_group, route};
use crate::app::Caller;
use crate::app::access_requests::RequestReader;
use crate::call::bad_id;
use crate::domain::access_request::{
    self, AccessRequestCommand, RequestFilter, RequestRef, RequestState, parse_text,
};
use crate::domain::openid::client::ClientId;
use crate::domain::{AccessRequestId, Action, GroupId, Lifetime, Noun, Principal, Rejection, UserId};
use crate::fields::{PageSizeText, Rfc3339};
use crate::handler::{Issued, Json, JsonOrCsv, Listed, OptionalJson, Query, Shown};
use crate::http::problem::Problem;
use crate::reply::{self, Page, PageQuery};
use crate::signed::{Signed, Varied, Writer};
use views::{RequestView, RequestableView};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/me/requestable-groups" => list_requestable)
            .read("listRequestableGroups", "Lists the groups that you can request")
            .about("They are ordered by name. Groups that you are in without an end date are left out."),
        route!(POST "/v1/accounts/{account}/access-requests" => create)
            .write("createAccessRequest", "Requests or activates a group for yourself")
            .about(
                "If the group requires no approval, you are a member at once. That requires MFA within the last 10 minutes. A \
                 group for which you are not eligible is 404. The status 409 is `already_requested` or `already_member`; a \
                 member with an end date may ask an approver to extend it. A user can send 20 requests a day.",
            )
            .example(json!({"group": "On-call", "reason": "Incident 4711", "duration_s": 3600}))
            .refuses(&[403, 404, 409]),
        route!(GET "/v1/accounts/{account}/access-requests" => list)
            .read("listAccessRequests", "Lists access requests, the newest first")
            .about("You get your own, and those for groups to which you may add members. With `iam:audit:read`, you get all."),
        route!(GET "/v1/accounts/{account}/access-requests/{request}" => show, request)
            .read("getAccessRequest", "Shows an access request")
            .about("If you may decide it, `briefing` shows what the user would gain, and who has set the user's credentials."),
        route!(POST "/v1/accounts/{account}/access-requests/{request}/approve" => approve, request)
            .write("approveAccessRequest", "Approves an access request")
            .about(
                "It requires step-up and the right to add members to the group. Nobody decides their own request, or one of \
                 somebody who has set their credentials. The duration starts now, and shortens no membership. The status is 404 \
                 if the user is no longer eligible, and 409 `already_decided` if the request is not pending.",
            )
            .example(json!({"duration_s": 1800, "comment": "For this incident only"}))
            .refuses(&[403, 409]),
        route!(POST "/v1/accounts/{account}/access-requests/{request}/deny" => deny, request)
            .write("denyAccessRequest", "Denies an access request")
            .about("It requires the same as an approval, except step-up.")
            .example(json!({"comment": "Use the staging account"}))
            .refuses(&[403, 409]),
        route!(POST "/v1/accounts/{account}/access-requests/{request}/cancel" => cancel, request)
            .write("cancelAccessRequest", "Cancels your access request")
            .about(
                "After an approval, the membership ends, or gets its earlier end date back. The status is 409 \
                 `already_decided` if the request is neither pending nor `active`.",
            )
            .refuses(&[403, 409]),
    ]
}

/// A request for a group.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewAccessRequest {
    /// The group's ID or name.
    group: String,
    /// Why you need it. Approvers and auditors can read it, but it is not in the audit log.
    #[schema(min_length = 1, max_length = 500)]
    reason: String,
    /// For how many seconds: from 300 to the group's `max_duration_s`.
    #[schema(minimum = 300, maximum = 31_536_000)]
    duration_s: u64,
}

/// The approval of a request.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AccessRequestApproval {
    /// Fewer seconds than were requested.
    #[schema(minimum = 300, maximum = 31_536_000)]
    duration_s: Option<u64>,
    /// A note to the requester.
    #[schema(max_length = 500)]
    comment: Option<String>,
}

/// The denial of a request.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AccessRequestDenial {
    /// A note to the requester.
    #[schema(max_length = 500)]
    comment: Option<String>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct RequestableQuery {
    /// Only groups whose members may use the application with this client ID.
    application: Option<String>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct RequestQuery {
    /// Only requests in this state: `pending`, `approved`, `denied`, `canceled` or `expired`.
    state: Option<String>,
    /// Only requests for the group with this ID or name.
    group: Option<String>,
    /// Only requests of this user: an ID, a username, an email address, or `me`.
    user: Option<String>,
    /// Only requests that were sent from this time on (RFC 3339).
    since: Option<Rfc3339>,
    /// Only requests that were sent before this time (RFC 3339).
    until: Option<Rfc3339>,
    /// `true`: only requests that you may decide now.
    decidable: Option<bool>,
    /// `csv` streams the whole list as a file, and is audited as `access-request.export`.
    #[param(inline)]
    format: Option<Format>,
    /// The page size: 1 to 200, by default 50. A page scans a limited number of requests: it can be short or empty and still have
    /// a `next`.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum Format {
    Json,
    Csv,
}

/// These stand for unknown names, so that a caller cannot tell those from hidden ones.
const NO_GROUP: GroupId = GroupId::new(uuid::Uuid::nil());
const NO_USER: UserId = UserId::new(uuid::Uuid::nil());

/// Audits the export of the requests that the caller may see, and responds with their CSV file.
pub fn download(
    api: &Api,
    call: &Call,
    caller: &Caller,
    reader: RequestReader,
    filter: RequestFilter,
) -> Answer {
    let file = reader.export(filter, begin_long_read(&api.app, caller)?, call.origin())?;
    csv_file::reply("access-requests.csv", file)
}

/// All requests of a user that the reader may see, for the export of that user's data.
pub async fn list_of_user(reader: RequestReader, user: UserId) -> Result<Vec<Value>, Problem> {
    let filter = RequestFilter { user: Some(user), ..RequestFilter::default() };
    let mut views = Vec::new();
    let mut before = None;
    loop {
        let page = reader.list(filter, before, usize::MAX).await?;
        views.extend(page.requests.into_iter().map(|one| json!(RequestView::new(one, None))));

        before = page.next;
        if before.is_none() {
            return Ok(views);
        }
    }
}

async fn list_requestable(
    by: Signed,
    api: &Api,
    query: Query<'_, RequestableQuery>,
) -> Result<Listed<RequestableView>, Problem> {
    let application = query.parse()?.application.as_deref().map(ClientId::parse).transpose();
    let application = application.map_err(|_| Rejection::invalid("application", "must be a client ID"))?;

    let groups = open_reader(api, &by).list_requestable(application).await?;
    let views = groups
        .iter()
        .map(|one| RequestableView::new(one, end_dates::show(&api.app, &by.rows, one.member_until)));
    Ok(Listed::whole(by.rows.revision(), views.collect()))
}

async fn list(
    by: Signed,
    api: &Api,
    call: &Call,
    query: Query<'_, RequestQuery>,
) -> Result<JsonOrCsv<Listed<RequestView>>, Problem> {
    let RequestQuery { state, group, user, since, until, decidable, format, limit, cursor } =
        query.parse()?;
    let group = group.map(|text| resolve_group(&by.rows, by.caller.account(), &text)).transpose()?;
    let filter = RequestFilter {
        state: state.as_deref().map(RequestState::parse).transpose()?,
        group: group.map(|found| found.unwrap_or(NO_GROUP)),
        user: user
            .map(|text| find_user(&by.rows, &by.caller, &text).or_else(|_| text.parse()).unwrap_or(NO_USER)),
        period: parse_period(since.as_ref(), until.as_ref())?,
        is_decidable: decidable == Some(true),
    };
    let reader = open_reader(api, &by);

    if format == Some(Format::Csv) {
        csv_file::reject_paging(limit.as_deref(), cursor.as_deref())?;
        return download(api, call, &by.caller, reader, filter).map(JsonOrCsv::Csv);
    }

    let query = PageQuery { limit, cursor };
    let page = reader.list(filter, query.after()?, query.limit()?).await?;
    let items: Vec<_> = page.requests.into_iter().map(|one| RequestView::new(one, None)).collect();
    Ok(JsonOrCsv::Json(Listed::new(by.rows.revision(), &Page { items, next: page.next.map(reply::cursor) })))
}

async fn show(by: Signed, api: &Api, request: &str) -> Result<Shown<RequestView>, Problem> {
    let id: AccessRequestId = request.parse().map_err(|_| bad_id())?;
    let (named, briefing) = open_reader(api, &by).show(id).await?;
    Ok(Shown::new(by.rows.revision(), &RequestView::new(named, briefing)))
}

async fn create(
    by: Writer<Varied>,
    body: Json<'_, NewAccessRequest>,
) -> Result<Issued<RequestView>, Problem> {
    let Principal::User(user) = by.caller.principal() else {
        return Err(Rejection::Forbidden("a user who is signed in".to_owned()).into());
    };
    let body = body.parse()?;
    let reason = parse_text("reason", &body.reason)?;
    let rows = by.read_rows().await?;
    let group = resolve_group(&rows, by.account(), &body.group)?.unwrap_or(NO_GROUP);
    let request = RequestRef { id: AccessRequestId::new(by.app.draw_id(&by.request)?), user, group };

    let command =
        AccessRequestCommand::Create { request, reason, duration: Lifetime::from_secs(body.duration_s) };
    let (revision, view) = execute(&by, request.id, command).await?;
    Ok(Issued::new(revision, &view))
}

async fn approve(
    by: Writer<Varied>,
    request: &str,
    body: OptionalJson<'_, AccessRequestApproval>,
) -> Result<Shown<RequestView>, Problem> {
    let body = body.parse()?;
    let comment = parse_text("comment", body.comment.as_deref().unwrap_or_default())?;
    let duration = body.duration_s.map(Lifetime::from_secs);
    let request = resolve_request(&by, request).await?;

    let (revision, view) =
        execute(&by, request.id, AccessRequestCommand::Approve { request, duration, comment }).await?;
    Ok(Shown::new(revision, &view))
}

async fn deny(
    by: Writer<Varied>,
    request: &str,
    body: OptionalJson<'_, AccessRequestDenial>,
) -> Result<Shown<RequestView>, Problem> {
    let comment = parse_text("comment", body.parse()?.comment.as_deref().unwrap_or_default())?;
    let request = resolve_request(&by, request).await?;

    let (revision, view) = execute(&by, request.id, AccessRequestCommand::Deny { request, comment }).await?;
    Ok(Shown::new(revision, &view))
}

async fn cancel(by: Writer<Varied>, request: &str) -> Result<Shown<RequestView>, Problem> {
    let request = resolve_request(&by, request).await?;
    let (revision, view) = execute(&by, request.id, AccessRequestCommand::Cancel { request }).await?;
    Ok(Shown::new(revision, &view))
}

fn open_reader(api: &Api, by: &Signed) -> RequestReader {
    RequestReader::new(&api.app, &by.caller, &by.now, &by.rows)
}

async fn resolve_request(by: &Writer<Varied>, text: &str) -> Result<RequestRef, Problem> {
    let id: AccessRequestId = text.parse().map_err(|_| bad_id())?;
    let rows = by.read_rows().await?;
    let found = access_request::find(&rows, by.account(), id)?;
    Ok(found.ok_or(Rejection::NotFound(Noun::AccessRequest))?.reference)
}

async fn execute(
    by: &Writer<Varied>,
    id: AccessRequestId,
    command: AccessRequestCommand,
) -> Result<(u64, RequestView), Problem> {
    let done = by.execute(Action::AccessRequest(command)).await?;

    let stored = access_request::find(&done.view, by.account(), id)?.ok_or_else(bad_id)?;
    let named = RequestReader::new(&by.app, &by.caller, &done.view, &done.view).name_request(stored)?;
    Ok((done.revision, RequestView::new(named, None)))
}
