//! Gives every error the form of RFC 7644, section 3.12.

use conclave_scim::{Error, ErrorKind, MEDIA_TYPE, error_response};
use serde_json::Value;
use warp::http::StatusCode;
use warp::reply::Response;

use crate::Answer;
use crate::app::Failure;
use crate::app::scim::ScimFailure;
use crate::call::Call;
use crate::domain::Rejection;
use crate::http::problem::{Asked, Problem};

const SCIM_TYPE: &str = "scimType";

pub(super) fn render(problem: &Problem, _: &Asked<'_>) -> Response {
    let status = problem.status();
    // The other requests with this status are malformed as HTTP.
    let otherwise = (status == StatusCode::BAD_REQUEST).then_some("invalidSyntax");
    let scim_type = problem.extra().get(SCIM_TYPE).and_then(Value::as_str).or(otherwise);
    problem.reply_with(MEDIA_TYPE, &error_response(status.as_u16(), scim_type, problem.detail()))
}

pub(super) fn problem(failure: ScimFailure) -> Problem {
    match failure {
        ScimFailure::Protocol(error) => of_protocol(error),
        ScimFailure::Other(failure) => of_failure(failure),
        ScimFailure::OtherVersion => {
            Problem::precondition_failed("The resource no longer has the version in If-Match.")
        }
    }
}

pub(super) fn of_protocol(error: Error) -> Problem {
    let (status, scim_type) = error.kind.status_and_type();
    let problem =
        Problem::new(StatusCode::from_u16(status).unwrap_or(StatusCode::BAD_REQUEST), "scim", error.detail);
    problem.with(SCIM_TYPE, scim_type)
}

pub(super) fn of_failure(failure: Failure) -> Problem {
    if failure == Failure::Rejected(Rejection::Unauthenticated) {
        return bad_key("invalid_token");
    }
    // Directories repeat a request after 503, and give up after 409.
    if failure == Failure::Rejected(Rejection::RevocationPending) {
        return Problem::unavailable("busy", Problem::from(failure).detail(), 5);
    }
    let (kind, problem) = (kind_of(&failure), Problem::from(failure));
    match kind {
        Some(kind) => of_protocol(kind.because(problem.detail())),
        None => problem,
    }
}

pub(super) fn bad_key(code: &'static str) -> Problem {
    Problem::unauthenticated(code, "Send a valid API key of a directory in the header Authorization: Bearer.")
}

/// The error as the console shows it. Directories routinely ask for resources that may not exist.
pub(super) fn for_console(call: &Call, answer: &Answer) -> Option<String> {
    let problem = answer.as_ref().err()?;
    let (method, _) = call.route.split_once(' ')?;
    let is_routine = method == "GET" && problem.status() == StatusCode::NOT_FOUND;
    // Text in the place of an ID may be a person's name.
    let has_id = call.parameter("id").parse::<uuid::Uuid>().is_ok();
    let request = if has_id { format!("{method} {}", call.path()) } else { call.route.to_owned() };
    (!is_routine).then(|| format!("{request}: {} {}", problem.status().as_u16(), problem.detail()))
}

/// `None` if the standard has no `scimType` for the failure. It then has the status that it has in the native API.
const fn kind_of(failure: &Failure) -> Option<ErrorKind> {
    if matches!(failure, Failure::Rejected(Rejection::NameTaken | Rejection::EmailTaken)) {
        return Some(ErrorKind::Uniqueness);
    }
    if matches!(failure, Failure::Rejected(Rejection::Misplaced(_))) {
        return Some(ErrorKind::Mutability);
    }
    let is_about_value = matches!(
        failure,
        Failure::Password(_)
            | Failure::WeakPassword(_)
            | Failure::Rejected(Rejection::Invalid { .. } | Rejection::LimitReached { .. })
    );
    if is_about_value { Some(ErrorKind::InvalidValue) } else { None }
}
