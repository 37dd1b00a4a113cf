//! Why a user's recent sign-ins have failed, and what keeps the user out now.

use conclave_import::export::spreadsheet;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use warp::Reply;
use warp::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE, HeaderValue};
use warp::reply::Response;

use super::{Api, Call, Operation, route};
use crate::app::Caller;
use crate::app::console::access::Obstacle;
use crate::app::permit::ReadUsers;
use crate::app::sign_in_failures::SignInFailure;
use crate::call::{REVISION, bad_id};
use crate::domain::audit::{Observation, Trail};
use crate::domain::{Noun, Principal, Rejection, Timestamp, UserId, user};
use crate::fields::Rfc3339;
use crate::handler::{JsonOrCsv, Query, Shown};
use crate::http::problem::Problem;
use crate::sentence::FAILURES_REPORT;
use crate::signed::ReaderOf;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/sign-in-failures" => show)
            .read("getSignInFailures", "Shows why a user's recent sign-ins have failed")
            .about(
                "Failed sign-ins, and denials at applications of every protocol: the newest 10 of each audit event, \
                 from the last 30 days. Requires `iam:audit:read` too, unless you may set the user's password.",
            ),
    ]
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct FailuresQuery {
    /// `json` (the default), or `csv` for the failures as a spreadsheet, which is audited as `access.export`.
    #[param(pattern = "^(json|csv)$")]
    format: Option<String>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = SignInFailures)]
struct FailuresView {
    /// What keeps the user from signing in now, if anything does.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    obstacle: Option<ObstacleView>,
    /// Older failures are not listed (RFC 3339).
    since: Rfc3339,
    /// The failures, the newest first.
    failures: Vec<FailureView>,
}

/// What keeps a user from signing in.
#[derive(Serialize, ToSchema)]
#[schema(as = SignInObstacle)]
struct ObstacleView {
    /// `account_closed`, `pending_approval`, `disabled`, `locked`, `mfa_locked`, `no_password`, `password_expired` or
    /// `mfa_not_set_up`. Later releases may add others.
    cause: &'static str,
    /// The cause as a sentence.
    message: &'static str,
    /// When a lockout ends (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    until: Option<Rfc3339>,
}

/// Attempts that have failed in the same way, from the same IP address.
#[derive(Serialize, ToSchema)]
#[schema(as = SignInFailure)]
struct FailureView {
    /// The time of the last attempt (RFC 3339).
    at: Rfc3339,
    /// The time of the first attempt (RFC 3339).
    first_at: Rfc3339,
    /// The number of attempts.
    count: u32,
    /// The name of the application. Absent if the sign-in itself has failed, which all applications share.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    application: Option<String>,
    /// Its client ID. Requires `iam:clients:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    client_id: Option<String>,
    /// The IP address of the request. For a token refresh or an LDAP bind, it is the application's.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    ip_address: Option<String>,
    /// `not_allowed`, `mfa_required`, `passkey_required`, `wrong_password`, `wrong_mfa_code`, `wrong_email_code`, `locked`,
    /// `disabled`, `password_expired`, `no_password`, `not_in_directory`, `provider_required`, `provider_denied`,
    /// `directory_locked`, `directory_lockout_prevented`, `directory_restricted`,
    /// `wrong_app_password`, `app_password_required`, `session_expired`, `session_ended`, `denied_by_policy`, `policy_report`
    /// (allowed, but a report-only policy would deny it) or `other`. Later releases may add others.
    cause: &'static str,
    /// The cause as a sentence.
    message: String,
    /// The event of its records in the audit log.
    event: String,
}

impl ObstacleView {
    fn new(obstacle: &Obstacle) -> Option<Self> {
        let (cause, message) = obstacle.summary()?;
        let until = if let Obstacle::Locked { until, .. } | Obstacle::CodesLocked { until: Some(until), .. } =
            obstacle
        {
            Some(Rfc3339::from(*until))
        } else {
            None
        };
        Some(Self { cause, message, until })
    }
}

impl From<SignInFailure> for FailureView {
    fn from(failure: SignInFailure) -> Self {
        Self {
            at: Rfc3339::from(failure.last_at),
            first_at: Rfc3339::from(failure.first_at),
            count: failure.count,
            application: failure.application,
            client_id: failure.client.as_ref().map(ToString::to_string),
            ip_address: failure.address,
            cause: failure.cause,
            message: failure.message,
            event: failure.event,
        }
    }
}

async fn show(
    by: ReaderOf<ReadUsers>,
    api: &Api,
    call: &Call,
    query: Query<'_, FailuresQuery>,
) -> Result<JsonOrCsv<Shown<FailuresView>>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::User(id) = *about else { return Err(bad_id()) };
    let FailuresQuery { format } = query.parse()?;
    let failures = api.app.sign_in_failures(&signed.caller, &signed.now, permit, id)?;
    let revision = signed.rows.revision();

    match format.as_deref() {
        None | Some("json") => {}
        Some("csv") => {
            let mut response = export_failures(api, call, &signed.caller, id, failures.list);
            response.headers_mut().insert(REVISION, HeaderValue::from(revision));
            return Ok(JsonOrCsv::Csv(response));
        }
        Some(_) => return Err(Rejection::invalid("format", "must be `json` or `csv`").into()),
    }

    let user = user::find(permit.rows(), permit.account(), id)?.ok_or(Rejection::NotFound(Noun::User))?.value;
    let obstacle = api.app.obstacle(permit, None, &user, call.context.deadline).await?;
    let body = FailuresView {
        obstacle: obstacle.as_ref().and_then(ObstacleView::new),
        since: Rfc3339::from(Timestamp(api.app.now(&signed.now).0.saturating_sub(failures.period.0))),
        failures: failures.list.into_iter().map(FailureView::from).collect(),
    };
    Ok(JsonOrCsv::Json(Shown::new(revision, &body)))
}

/// Audits the export of a user's failures, and responds with their CSV file.
pub fn export_failures(
    api: &Api,
    call: &Call,
    caller: &Caller,
    user: UserId,
    failures: Vec<SignInFailure>,
) -> Response {
    let seen = call.seen(caller.actor(), "access.export", Principal::User(user).to_string(), true);
    let record = Observation { trail: Trail::Acts, detail: FAILURES_REPORT.to_owned(), ..seen };
    api.app.observe(caller.account(), record);

    failures_csv(failures)
}

fn failures_csv(failures: Vec<SignInFailure>) -> Response {
    let mut text = spreadsheet::BEGINNING.to_owned();
    text += &spreadsheet::line([
        "at",
        "first_at",
        "count",
        "application",
        "client_id",
        "ip_address",
        "cause",
        "message",
        "event",
    ]);

    for failure in failures.into_iter().map(FailureView::from) {
        text += &spreadsheet::line([
            failure.at.as_str(),
            &failure.first_at,
            &failure.count.to_string(),
            &failure.application.unwrap_or_default(),
            &failure.client_id.unwrap_or_default(),
            &failure.ip_address.unwrap_or_default(),
            failure.cause,
            &failure.message,
            &failure.event,
        ]);
    }

    let mut response = text.into_response();
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/csv; charset=utf-8"));
    headers.insert(
        CONTENT_DISPOSITION,
        HeaderValue::from_static("attachment; filename=\"sign-in-failures.csv\""),
    );
    response
}
