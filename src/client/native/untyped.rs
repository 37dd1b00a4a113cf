//! Requests to any route, for tools that pass JSON through. They fail over like all other calls.

use std::fmt::{self, Display};
use std::time::Duration;

use bytes::Bytes;
use reqwest::Method;
use serde_json::Value;

use super::{Account, Call, Export};
use crate::call::{success, tag_of};
use crate::path::Target;
use crate::transport::Raw;
use crate::{Error, LONGEST, wire};

/// A request for [`Account::send`].
#[derive(Clone)]
#[must_use]
pub struct Request {
    method: Method,
    is_write: bool,
    is_below_account: bool,
    target: Target,
    body: Option<Value>,
    tag: Option<u64>,
    time_limit: Option<Duration>,
}

/// A successful response.
#[derive(Clone)]
pub struct Response(Raw);

impl Request {
    /// A request below the account. Each segment is encoded, so it may be any name.
    pub fn new(method: Method, segments: &[&str]) -> Self {
        let target = segments.iter().fold(Target::new(""), Target::name);
        Self {
            is_write: !method.is_safe(),
            method,
            is_below_account: true,
            target,
            body: None,
            tag: None,
            time_limit: None,
        }
    }

    /// A request for an encoded path with an optional query. It is below the account unless it begins with `/`.
    pub fn with_path(method: Method, path: &str) -> Self {
        let is_below_account = !path.starts_with('/');
        Self {
            is_write: !method.is_safe(),
            method,
            is_below_account,
            target: Target::encoded(path),
            body: None,
            tag: None,
            time_limit: None,
        }
    }

    /// Adds a query parameter, if there is a value.
    pub fn query(self, name: &'static str, value: Option<impl Display>) -> Self {
        Self { target: self.target.query(name, value), ..self }
    }

    /// Sets the body.
    pub fn json(self, body: impl Into<Value>) -> Self {
        Self { body: Some(body.into()), ..self }
    }

    /// Makes a change only if the resource still has the [`Response::tag`] of an earlier read.
    pub fn if_match(self, tag: Option<u64>) -> Self {
        Self { tag, ..self }
    }

    /// Lets each attempt of [`Account::send`] take this long, for a request that waits for another system.
    pub fn time_limit(self, time_limit: Duration) -> Self {
        Self { time_limit: Some(time_limit.min(LONGEST)), ..self }
    }

    /// Declares that a `POST` changes nothing, so that it fails over like a `GET`.
    pub fn read_only(self) -> Self {
        Self { is_write: false, ..self }
    }

    /// Whether the request may change something.
    #[must_use]
    pub fn is_write(&self) -> bool {
        self.is_write
    }
}

impl Response {
    /// The body as it was received.
    #[must_use]
    pub fn body(&self) -> &Bytes {
        &self.0.body
    }

    /// The body as JSON; `null` if there is none.
    ///
    /// # Errors
    /// [`Error::BadAnswer`] if it is not JSON.
    pub fn json(&self) -> Result<Value, Error> {
        if self.0.body.is_empty() { Ok(Value::Null) } else { wire::parse(&self.0) }
    }

    /// Whether the status is 201.
    #[must_use]
    pub fn is_created(&self) -> bool {
        self.0.status == 201
    }

    /// The revision of the last change of the resource.
    #[must_use]
    pub fn tag(&self) -> Option<u64> {
        tag_of(&self.0)
    }
}

// Bodies may contain secrets.
impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Request").field("method", &self.method).finish_non_exhaustive()
    }
}

impl fmt::Debug for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Response").field("status", &self.0.status).finish_non_exhaustive()
    }
}

impl Account {
    /// Starts to download the file that a `GET` of the request's path and query streams, such as a list with `format=csv`.
    ///
    /// # Errors
    /// If no node responds, or the request is rejected.
    pub async fn download(self, request: Request) -> Result<Export, Error> {
        let target = if request.is_below_account { self.at().join(request.target) } else { request.target };
        self.start_export(target).await
    }

    /// Sends a request with the account's credentials. A write gets an idempotency key.
    ///
    /// # Errors
    /// As any other call: a response that is not a success is an error.
    pub async fn send(self, request: Request) -> Result<Response, Error> {
        let Request { method, is_write, is_below_account, target, body, tag, time_limit } = request;
        let target = if is_below_account { self.at().join(target) } else { target };
        let read = |raw| success(raw).map(Response);
        if !is_write {
            let body = body.filter(|_| !method.is_safe());
            let mut call = Call::reading(&self.client, &self.proof, method, target, read);
            if let Some(body) = &body {
                call = call.json(body);
            }
            if let Some(time_limit) = time_limit {
                call = call.slow(time_limit);
            }
            return call.await;
        }
        let honors_key = target.starts_with("/v1/");
        let mut call = Call::writing(&self.client, &self.proof, method, target, read);
        if let Some(body) = &body {
            call = call.json(body);
        }
        if let Some(time_limit) = time_limit {
            call = call.slow(time_limit);
        }
        if let Some(tag) = tag {
            call = call.if_match(tag);
        }
        if honors_key { call.await } else { call.only_if_not_done().await }
    }
}
