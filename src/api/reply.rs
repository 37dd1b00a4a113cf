//! Builds replies: JSON with its revision, entity tags, pages.

use askama::Template;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use warp::http::StatusCode;
use warp::http::header::{CONTENT_SECURITY_POLICY, ETAG, HeaderName, HeaderValue, LOCATION, REFERRER_POLICY};
use warp::reply::Response;

use super::call::{Call, REVISION};
use super::ui::encoding::Encoding;
use super::ui::icons;
use crate::clock::LogTime;
use crate::domain::Timestamp;
use crate::fields::PageSizeText;
use crate::http::json;
use crate::http::problem::Problem;

/// An HTML page with its `Content-Security-Policy`.
///
/// # Errors
/// When its template fails; the log says why.
pub fn page(status: StatusCode, page: &impl Template, policy: &'static str) -> Result<Response, Problem> {
    page_of(status, page.render(), policy, Encoding::Identity)
}

/// Like [`page`], and compressed if that is safe for this request.
pub fn compressed_page(
    call: &Call,
    status: StatusCode,
    page: &impl Template,
    policy: &'static str,
) -> Result<Response, Problem> {
    page_of(status, page.render(), policy, Encoding::for_page(&call.headers))
}

/// Not generic, so that it is compiled once.
pub(crate) fn page_of(
    status: StatusCode,
    text: askama::Result<String>,
    policy: &'static str,
    encoding: Encoding,
) -> Result<Response, Problem> {
    let text = text.map_err(|error| {
        tracing::error!(%error, "cannot render a page");
        Problem::internal()
    })?;
    let mut response = encoding.response(status, "text/html; charset=utf-8", icons::embed(text).into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(policy));
    headers.insert(HeaderName::from_static("x-frame-options"), HeaderValue::from_static("DENY"));
    // With `no-referrer` browsers send forms with `Origin: null`.
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("strict-origin"));
    Ok(response)
}

/// A reply that shows the data at `revision`.
pub fn at(revision: u64, status: StatusCode, body: &impl Serialize) -> Response {
    stamped(revision, json::reply(status, body))
}

/// A reply about one resource, last changed at the revision `tag`.
pub(crate) fn tagged(revision: u64, tag: u64, status: StatusCode, body: &impl Serialize) -> Response {
    let mut response = at(revision, status, body);
    if let Ok(tag) = HeaderValue::from_str(&format!("\"{tag}\"")) {
        response.headers_mut().insert(ETAG, tag);
    }
    response
}

/// A reply about a new resource, with its location.
pub fn created(revision: u64, tag: u64, location: &str, body: &impl Serialize) -> Response {
    let mut response = tagged(revision, tag, StatusCode::CREATED, body);
    if let Ok(location) = HeaderValue::from_bytes(location.as_bytes()) {
        response.headers_mut().insert(LOCATION, location);
    }
    response
}

/// A reply without a body (204).
pub fn empty(revision: u64) -> Response {
    let mut response = Response::new("".into());
    *response.status_mut() = StatusCode::NO_CONTENT;
    stamped(revision, response)
}

fn stamped(revision: u64, mut response: Response) -> Response {
    response.headers_mut().insert(REVISION, HeaderValue::from(revision));
    response
}

/// A moment as RFC 3339 with milliseconds and `Z`.
pub fn time(at: Timestamp) -> String {
    crate::clock::rfc3339(LogTime(at.0))
}

/// Encodes a key of this API as a cursor.
pub fn cursor(key: impl std::fmt::Display) -> String {
    URL_SAFE_NO_PAD.encode(key.to_string())
}

/// Which part of a list a client wants.
#[derive(Clone, Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub struct PageQuery {
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    pub limit: Option<String>,
    /// `next` from the previous page.
    pub cursor: Option<String>,
}

/// The number of items that a query asks for; 50 by default. The parameter is a text, so that every invalid value gets
/// an error that names the range.
///
/// # Errors
/// When it is not a number from 1 to `most`.
pub fn limit(text: Option<&str>, most: usize) -> Result<usize, Problem> {
    let Some(text) = text else { return Ok(50) };
    text.parse::<usize>().ok().filter(|limit| (1..=most).contains(limit)).ok_or_else(|| {
        let detail = format!("`limit` must be an integer between 1 and {most}.");
        Problem::bad_request("invalid_limit", detail).with("field", "limit")
    })
}

/// A page of a list.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Page<T> {
    /// The items on this page.
    pub items: Vec<T>,
    /// The cursor of the next page; missing on the last.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub next: Option<String>,
}

impl PageQuery {
    /// How many items.
    pub fn limit(&self) -> Result<usize, Problem> {
        limit(self.limit.as_deref(), 200)
    }

    /// The key of the item after which the page begins. Cursors are opaque to clients, not secret.
    ///
    /// # Errors
    /// When the cursor is not one of this API.
    pub fn after<T: std::str::FromStr>(&self) -> Result<Option<T>, Problem> {
        let Some(cursor) = &self.cursor else { return Ok(None) };
        let text = URL_SAFE_NO_PAD.decode(cursor).ok().and_then(|bytes| String::from_utf8(bytes).ok());
        let key = text.and_then(|text| text.parse().ok());
        key.map(Some)
            .ok_or_else(|| Problem::bad_request("invalid_cursor", "The cursor does not belong to this list."))
    }
}

impl<T> Page<T> {
    /// A page of rows that were read with a limit one above the client's: the extra row shows whether another page
    /// follows. `key` gives the cursor of an item.
    pub fn new<R>(mut rows: Vec<R>, limit: usize, key: impl Fn(&R) -> String, view: impl Fn(R) -> T) -> Self {
        let has_more = rows.len() > limit;
        rows.truncate(limit);
        let next = rows.last().filter(|_| has_more).map(|row| cursor(key(row)));
        Self { items: rows.into_iter().map(view).collect(), next }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whatever_is_wrong_with_a_limit_is_answered_with_its_range() {
        for (text, expected) in [(None, 50), (Some("1"), 1), (Some("+200"), 200), (Some("007"), 7)] {
            assert_eq!(limit(text, 200).unwrap(), expected, "{text:?}");
        }
        for bad in ["0", "201", "-1", "many", "1.5", "99999999999999999999"] {
            let problem = limit(Some(bad), 200).unwrap_err();
            assert_eq!((problem.status().as_u16(), problem.code()), (400, "invalid_limit"), "{bad}");
            assert!(problem.detail().contains("between 1 and 200"), "{}", problem.detail());
        }
    }
}
