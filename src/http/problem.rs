//! Errors of requests: one value, written in the format of each surface.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;
use warp::http::header::{CONTENT_TYPE, HeaderName, HeaderValue, RETRY_AFTER, WWW_AUTHENTICATE};
use warp::http::{HeaderMap, StatusCode};
use warp::reject::Reject;
use warp::reply::{Reply, Response};

use crate::clock::LogTime;

/// An error as the caller gets it.
///
/// Handlers return it as their reply. The router writes it with the [`Render`] of the requested surface and adds the
/// request id. So a handler never writes an error body.
///
/// It must not contain secrets or anything that the caller may not know.
#[derive(Clone, Debug)]
pub struct Problem(Box<Parts>);

#[derive(Clone, Debug)]
struct Parts {
    status: StatusCode,
    code: &'static str,
    title: &'static str,
    detail: String,
    retry_after_s: Option<u64>,
    extra: BTreeMap<&'static str, Value>,
    headers: HeaderMap,
}

/// The member that says whether the action may have been carried out. It is at the top level of the body on every surface.
pub const OUTCOME_UNKNOWN: &str = "outcome_unknown";

/// Writes a problem in the format of one surface.
pub type Render = fn(&Problem, &Asked<'_>) -> Response;

/// The data of a request that an error body may contain.
#[derive(Clone, Copy, Debug, Default)]
pub struct Asked<'r> {
    /// Identifies the request in the log.
    pub request_id: &'r str,
    /// The path as received, without the query, which may contain private data.
    pub path: &'r str,
    /// The languages that the caller accepts, as in `Accept-Language`.
    pub languages: &'r str,
    /// The date.
    pub now: LogTime,
}

impl Problem {
    /// A problem with a stable `code` in `snake_case` (clients match on it) and one sentence of detail.
    pub fn new(status: StatusCode, code: &'static str, detail: impl Into<String>) -> Self {
        Self(Box::new(Parts {
            status,
            code,
            title: status.canonical_reason().unwrap_or("Error"),
            detail: detail.into(),
            retry_after_s: None,
            extra: BTreeMap::new(),
            headers: HeaderMap::new(),
        }))
    }

    /// 400: the request itself is wrong and stays wrong when repeated.
    pub fn bad_request(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, code, detail)
    }

    /// 401: no valid credentials, or none any more.
    pub fn unauthenticated(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::UNAUTHORIZED, code, detail)
    }

    /// 403: the caller is known and may not do this.
    pub fn forbidden(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::FORBIDDEN, code, detail)
    }

    /// 404: the resource does not exist, or this caller may not know of it.
    pub fn not_found(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, "not_found", detail)
    }

    /// 409: the current state does not allow the request.
    pub fn conflict(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::CONFLICT, code, detail)
    }

    /// 412: the revision in the request is not the current one.
    pub fn precondition_failed(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::PRECONDITION_FAILED, "precondition_failed", detail)
    }

    /// 413: the body is over the limit.
    pub fn too_large(limit_bytes: usize) -> Self {
        let detail = format!("The body is longer than {limit_bytes} bytes.");
        Self::new(StatusCode::PAYLOAD_TOO_LARGE, "body_too_large", detail)
    }

    /// 415: the body is not declared as JSON.
    pub fn unsupported_media_type() -> Self {
        let detail = "The body must be JSON, with Content-Type: application/json.";
        Self::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "unsupported_media_type", detail)
    }

    /// 503 with `Retry-After`: a temporary failure; the request itself is correct.
    pub fn unavailable(code: &'static str, detail: impl Into<String>, retry_after_s: u64) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, code, detail).retry_after(retry_after_s)
    }

    /// 500 with only the request id. The cause belongs in the log.
    pub fn internal() -> Self {
        let detail = "Something went wrong on this node. The log has the details under the request ID.";
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", detail)
    }

    /// Sets the seconds after which the caller should try again.
    #[must_use]
    pub fn retry_after(mut self, seconds: u64) -> Self {
        self.0.retry_after_s = Some(seconds);
        self
    }

    /// Adds a member to the body. The standard members cannot be replaced.
    #[must_use]
    pub fn with(mut self, member: &'static str, value: impl Into<Value>) -> Self {
        self.0.extra.insert(member, value.into());
        self
    }

    /// Adds a sentence to the detail.
    #[must_use]
    pub(crate) fn with_sentence(mut self, sentence: &str) -> Self {
        self.0.detail.extend([" ", sentence]);
        self
    }

    /// Adds a header to the reply.
    #[must_use]
    pub fn with_header(mut self, name: HeaderName, value: HeaderValue) -> Self {
        self.0.headers.insert(name, value);
        self
    }

    /// The HTTP status.
    pub fn status(&self) -> StatusCode {
        self.0.status
    }

    /// The stable code.
    pub fn code(&self) -> &'static str {
        self.0.code
    }

    /// The detail, a sentence for people.
    pub fn detail(&self) -> &str {
        &self.0.detail
    }

    /// The seconds after which the caller should try again, if known.
    pub fn seconds_to_wait(&self) -> Option<u64> {
        self.0.retry_after_s
    }

    /// The members beyond the standard ones.
    pub fn extra(&self) -> &BTreeMap<&'static str, Value> {
        &self.0.extra
    }

    /// The challenge of a 401 and of a missing permission (RFC 6750 section 3). It contains an error only if the
    /// request had a token, so that the client knows whether to get a new one.
    fn challenge(&self) -> Option<HeaderValue> {
        let Parts { status, code, detail, extra, .. } = &*self.0;
        let error = match (*status, *code) {
            (StatusCode::UNAUTHORIZED, code) if BAD_TOKEN.contains(&code) => "invalid_token",
            (StatusCode::UNAUTHORIZED, _) => return Some(HeaderValue::from_static("Bearer")),
            (StatusCode::FORBIDDEN, "forbidden" | "insufficient_scope") => "insufficient_scope",
            _ => return None,
        };
        let plain =
            |text: &str| text.replace(|c: char| !matches!(c, ' '..='~') || matches!(c, '"' | '\\'), "");
        let scope = extra.get("scope").and_then(Value::as_str);
        let scope = scope.map_or_else(String::new, |scope| format!(r#", scope="{}""#, plain(scope)));
        let detail = plain(detail);
        HeaderValue::try_from(format!(r#"Bearer error="{error}", error_description="{detail}"{scope}"#)).ok()
    }

    /// A reply with this problem's status and headers and the given body, for a [`Render`].
    pub fn reply_with(&self, content_type: &'static str, body: &impl Serialize) -> Response {
        let mut response = Response::new(serde_json::to_vec(body).unwrap_or_default().into());
        *response.status_mut() = self.0.status;
        let headers = response.headers_mut();
        headers.extend(self.0.headers.clone());
        if !headers.contains_key(WWW_AUTHENTICATE)
            && let Some(challenge) = self.challenge()
        {
            headers.insert(WWW_AUTHENTICATE, challenge);
        }
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
        if let Some(seconds) = self.0.retry_after_s {
            headers.insert(RETRY_AFTER, HeaderValue::from(seconds));
        }
        response
    }
}

/// The codes of 401 that concern a token in the request.
const BAD_TOKEN: [&str; 5] =
    ["invalid_token", "token_expired", "token_revoked", "not_operator", "key_replaced"];

impl Reply for Problem {
    /// An empty reply that carries the problem to the router, which gives it its body.
    fn into_response(self) -> Response {
        let mut response = Response::default();
        *response.status_mut() = self.0.status;
        response.extensions_mut().insert(self);
        response
    }
}

/// For filters that must reject. Handlers reply instead, because after a rejection warp tries the next route.
impl Reject for Problem {}

/// RFC 9457: `application/problem+json` with `code` and `request_id`. The format of the native API.
pub fn native(problem: &Problem, asked: &Asked<'_>) -> Response {
    #[derive(Serialize)]
    struct Body<'a> {
        #[serde(rename = "type")]
        kind: String,
        title: &'a str,
        status: u16,
        detail: &'a str,
        code: &'a str,
        request_id: &'a str,
        #[serde(flatten)]
        extra: BTreeMap<&'static str, &'a Value>,
    }
    const STANDARD: [&str; 7] = ["type", "title", "status", "detail", "instance", "code", "request_id"];
    let parts = &problem.0;
    let body = Body {
        kind: format!("urn:conclave:problem:{}", parts.code),
        title: parts.title,
        status: parts.status.as_u16(),
        detail: &parts.detail,
        code: parts.code,
        request_id: asked.request_id,
        extra: parts.extra.iter().filter(|(k, _)| !STANDARD.contains(k)).map(|(k, v)| (*k, v)).collect(),
    };
    problem.reply_with("application/problem+json", &body)
}

/// `{"detail": …}`, the format that clients of `/iam/v1` expect, with `code` and `request_id`, and with
/// `outcome_unknown` if the action may have been carried out.
pub fn detail(problem: &Problem, asked: &Asked<'_>) -> Response {
    #[derive(Serialize)]
    struct Body<'a> {
        detail: &'a str,
        code: &'a str,
        request_id: &'a str,
        #[serde(skip_serializing_if = "Option::is_none")]
        outcome_unknown: Option<&'a Value>,
    }
    let parts = &problem.0;
    let outcome_unknown = parts.extra.get(OUTCOME_UNKNOWN);
    let body =
        Body { detail: &parts.detail, code: parts.code, request_id: asked.request_id, outcome_unknown };
    problem.reply_with("application/json", &body)
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt;

    use super::*;

    const fn asked(request_id: &str) -> Asked<'_> {
        Asked { request_id, path: "/here", languages: "", now: LogTime(0) }
    }

    async fn json(response: Response) -> Value {
        let body = response.into_body().collect().await.unwrap().to_bytes();
        serde_json::from_slice(&body).unwrap()
    }

    #[tokio::test]
    async fn native_is_a_problem_document_whose_standard_members_cannot_be_replaced() {
        let problem = Problem::conflict("user_name_taken", "Taken.").with("code", "x").with("field", "name");
        let response = native(&problem.retry_after(3), &asked("r1"));
        assert_eq!(response.status(), 409);
        assert_eq!(response.headers()["content-type"], "application/problem+json");
        assert_eq!(response.headers()["retry-after"], "3");
        assert_eq!(
            json(response).await,
            serde_json::json!({
                "type": "urn:conclave:problem:user_name_taken", "title": "Conflict", "status": 409,
                "detail": "Taken.", "code": "user_name_taken", "request_id": "r1", "field": "name",
            })
        );
    }

    #[tokio::test]
    async fn detail_keeps_status_and_challenge() {
        let response = detail(&Problem::unauthenticated("no_token", "No."), &asked("r2"));
        assert_eq!(response.status(), 401);
        assert_eq!(response.headers()["www-authenticate"], "Bearer");
        assert_eq!(
            json(response).await,
            serde_json::json!({"detail": "No.", "code": "no_token", "request_id": "r2"})
        );
        let problem = Problem::unavailable("timeout", "No.", 1).with(OUTCOME_UNKNOWN, false);
        assert_eq!(json(detail(&problem, &asked("r3"))).await["outcome_unknown"], false);
    }

    #[test]
    fn a_challenge_tells_a_bad_token_from_missing_rights() {
        let challenge = |problem: Problem| {
            let response = native(&problem, &asked("r"));
            response.headers().get("www-authenticate").map(|value| value.to_str().unwrap().to_owned())
        };
        let expired = Problem::unauthenticated("token_expired", "It \"has\" exp\u{ef}red.\n");
        let missing = Problem::forbidden("insufficient_scope", "No.").with("scope", "admin:users");
        let basic = HeaderValue::from_static("Basic");
        for (problem, expected) in [
            (expired, Some(r#"Bearer error="invalid_token", error_description="It has expred.""#)),
            (
                missing,
                Some(r#"Bearer error="insufficient_scope", error_description="No.", scope="admin:users""#),
            ),
            (Problem::unauthenticated("no_token", "No."), Some("Bearer")),
            (Problem::unauthenticated("no_token", "No.").with_header(WWW_AUTHENTICATE, basic), Some("Basic")),
            (Problem::forbidden("account_disabled", "No."), None),
        ] {
            assert_eq!(challenge(problem).as_deref(), expected);
        }
    }
}
