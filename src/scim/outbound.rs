//! A SCIM client, which provisions users and groups in an application.
//!
//! [`Client`] has single operations, and hides the fallbacks and the vendors' rules ([`Dialect`]). Its caller decides what to
//! send when, and a [`Transport`] does the HTTP. No operation deletes a resource, and each can be repeated.
//!
//! # Why responses are checked
//! A deactivation that wrongly counts as done leaves a leaver with access, and a wrong match gives one person's account to
//! another. So a status code alone proves little: results are compared with the search, and resources with the request.

mod dialect;
mod document;
mod error;
mod exchange;
mod field;
mod groups;
mod listing;
mod member_set;
mod members;
#[cfg(any(test, feature = "testing"))]
pub mod mock;
mod replacement;
mod search;
mod stream;
#[cfg(test)]
mod tests;
mod user;
mod users;

use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;

pub use dialect::Dialect;
pub use document::{Document, Reserve};
pub use error::{Error, MAX_DETAIL_BYTES};
pub use exchange::MAX_ID_BYTES;
pub use field::{Field, UnknownAttribute, attribute_name};
pub use groups::RemoteGroup;
pub use listing::{Bookmark, EmailSearch, UserCursor};
pub use member_set::MemberSet;
pub use members::MAX_MEMBER_CHANGES;
pub use user::{MissingValue, RemoteUser, User};
pub use users::Deactivation;

/// The operations on one application.
pub struct Client<T> {
    transport: T,
    dialect: Dialect,
}

impl<T: Transport> Client<T> {
    pub const fn new(transport: T, dialect: Dialect) -> Self {
        Self { transport, dialect }
    }

    pub const fn dialect(&self) -> Dialect {
        self.dialect
    }

    /// The same client with a layer around its transport.
    pub fn map_transport<U>(self, wrap: impl FnOnce(T) -> U) -> Client<U> {
        Client { transport: wrap(self.transport), dialect: self.dialect }
    }
}

/// Sends requests to one application. It knows the base URL and the credential, and follows no redirects.
pub trait Transport: Send {
    fn send(&mut self, request: Request) -> impl Future<Output = Result<Response, NoResponse>> + Send;

    /// Runs [`Document::parse`] on the body of the last response. The transport knows the memory and the thread for that.
    fn parse(&mut self, body: Vec<u8>) -> impl Future<Output = Result<Document, Error>> + Send;

    /// Removes the credential from a text of the application. The client calls this before it shortens the text.
    fn redact(&self, text: &str) -> String;
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    pub method: Method,
    /// The path below the base URL and the query, percent-encoded: `/Users/7`.
    pub path: String,
    pub body: Option<Value>,
    /// The attribute `members` of the body, if it comes from a response.
    members_json: Option<Arc<str>>,
    /// How much to read of the response.
    pub max_bytes: usize,
}

impl Request {
    /// The whole body as JSON.
    pub fn encode_body(&self) -> Option<String> {
        let mut json = self.body.as_ref()?.to_string();
        if let Some(members) = &self.members_json {
            // The body is an object, and has at least `schemas`.
            json.pop();
            json = [json.as_str(), r#","members":"#, &**members, "}"].concat();
        }
        Some(json)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    Get,
    Post,
    Put,
    Patch,
}

impl Method {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Patch => "PATCH",
        }
    }
}

/// It has no `Debug`, because an application may echo the credential.
#[derive(Clone)]
pub struct Response {
    pub status: u16,
    pub retry_after: Option<Duration>,
    pub body: Vec<u8>,
    /// The body exceeds [`Request::max_bytes`], and this is its beginning.
    pub is_too_long: bool,
}

impl Response {
    pub fn new(status: u16, body: impl Into<Vec<u8>>) -> Self {
        Self { status, retry_after: None, body: body.into(), is_too_long: false }
    }

    /// Whether the request was turned away unprocessed, and can be sent again later.
    pub const fn is_rate_limit(&self) -> bool {
        self.status == 429 || (matches!(self.status, 403 | 503) && self.retry_after.is_some())
    }

    /// Whether an error response concerns the whole application, and not one request.
    pub const fn is_outage(&self) -> bool {
        matches!(self.status, 401 | 429 | 502..=504) || self.retry_after.is_some()
    }
}

/// Why no whole response has arrived. The application may have processed the request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoResponse(pub String);
