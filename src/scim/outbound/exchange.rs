//! Sends single requests, and classifies their responses.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

use super::error::to_line;
use super::field::{assign, to_text};
use super::search::probe_request;
use super::{Client, Document, Error, Method, NoResponse, Request, Response, Transport};
use crate::{Object, ResourceType, resource, schema, value};

/// The longest ID of a remote user or group.
pub const MAX_ID_BYTES: usize = 255;

/// Keeps the futures of deeply nested fallbacks small, and within the compiler's recursion limit.
pub(super) type Boxed<'c, T> = Pin<Box<dyn Future<Output = Result<T, Error>> + Send + 'c>>;

/// The response of an application that is available.
pub(super) enum Outcome {
    Object(Document),
    /// Status 204.
    NoContent,
    /// Another 2xx status without a body, which any web server might send.
    Empty,
    /// The beginning of a JSON object.
    TooLong,
    Rejected(Rejection),
}

/// The result of a PATCH or PUT.
pub(super) enum Written {
    /// The resource afterwards.
    Shown(Document),
    NotShown,
    Rejected(Rejection),
}

/// An error response that concerns one request.
pub(super) struct Rejection {
    pub(super) status: u16,
    pub(super) scim_type: Option<String>,
    detail: String,
}

impl Rejection {
    /// Whether the application may accept the same change in another form. No status is prescribed for a form that it lacks, so
    /// only a timeout and a conflict rule that out. Rejected credentials and rate limits never come here.
    pub(super) const fn is_about_form(&self) -> bool {
        matches!(self.status, 400..=499 | 501) && !matches!(self.status, 408 | 409)
    }

    /// Whether the application may lack the method, provided that the resource exists.
    pub(super) const fn is_about_method(&self) -> bool {
        matches!(self.status, 404 | 405 | 501)
    }

    pub(super) fn into_error(self) -> Error {
        if self.status == 409 || self.scim_type.as_deref() == Some("uniqueness") {
            Error::Conflict { detail: self.detail }
        } else if matches!(self.status, 408 | 500 | 502..) {
            Error::Uncertain { detail: self.detail }
        } else {
            Error::Rejected { detail: self.detail }
        }
    }

    /// The error of a search or a POST, where 404 cannot mean that a resource is gone.
    pub(super) fn into_endpoint_error(self, of: ResourceType) -> Error {
        if self.status != 404 {
            return self.into_error();
        }
        Error::rejected(&format!("The application has no {}: check the URL. {}", of.endpoint(), self.detail))
    }
}

impl<T: Transport> Client<T> {
    /// Reads one resource.
    pub(super) fn read<'c>(&'c mut self, of: ResourceType, id: &'c str) -> Boxed<'c, Document> {
        Box::pin(async move {
            match self.exchange(get(of, resource_path(of, id)?)).await? {
                Outcome::Object(resource) => check_id(resource, id),
                Outcome::NoContent | Outcome::Empty => Err(not_scim()),
                Outcome::TooLong => Err(too_long()),
                Outcome::Rejected(rejection) => Err(self.explain(of, rejection).await),
            }
        })
    }

    /// Creates a resource. Returns `None` if the response does not show it.
    pub(super) async fn post(&mut self, of: ResourceType, resource: Object) -> Result<Option<Object>, Error> {
        let request = with_body(Method::Post, of.endpoint().to_owned(), with_schemas(of, resource));
        match self.exchange(request).await.map_err(Error::into_uncertain)? {
            Outcome::Object(created) if value::member(&created.object, "id").is_some() => {
                Ok(Some(created.object))
            }
            Outcome::Object(_) | Outcome::NoContent | Outcome::Empty | Outcome::TooLong => Ok(None),
            Outcome::Rejected(rejection) => Err(rejection.into_endpoint_error(of)),
        }
    }

    pub(super) async fn patch(
        &mut self,
        of: ResourceType,
        id: &str,
        operations: Vec<Value>,
    ) -> Result<Written, Error> {
        let body = json!({"schemas": [PATCH_OP], "Operations": Value::Array(operations)});
        self.write(of, id, with_body(Method::Patch, resource_path(of, id)?, body)).await
    }

    /// Sends back a resource that was read and changed.
    pub(super) async fn put(
        &mut self,
        of: ResourceType,
        id: &str,
        document: Document,
    ) -> Result<Written, Error> {
        let Document { object, members_json, members } = document;
        let request = put_request(of, resource_path(of, id)?, object, members_json);
        let written = self.write(of, id, request).await;

        // Its memory counts while the request waits for a rate limit.
        drop(members);
        written
    }

    /// The error of a request for one resource. A wrong base URL gives 404 too, so a search must confirm that it is gone.
    pub(super) async fn explain(&mut self, of: ResourceType, rejection: Rejection) -> Error {
        if rejection.status != 404 {
            return rejection.into_error();
        }
        self.probe(of).await.err().unwrap_or(Error::NotFound)
    }

    /// Sends a request. An error that a harmless search gets too concerns the whole application.
    pub(super) async fn exchange(&mut self, request: Request) -> Result<Outcome, Error> {
        let probe = probe_request(ResourceType::User);
        let is_probe = request == probe;
        let is_user_search = request.path.starts_with("/Users?");

        let outcome = self.send(request).await?;
        let Outcome::Rejected(rejection) = outcome else { return Ok(outcome) };
        if !is_user_search && !matches!(rejection.status, 402 | 403 | 410 | 423 | 500) {
            return Ok(Outcome::Rejected(rejection));
        }

        if is_probe
            || matches!(self.send(probe).await?, Outcome::Rejected(other) if other.status == rejection.status)
        {
            return Err(Error::unavailable(&rejection.into_endpoint_error(ResourceType::User).to_string()));
        }
        Ok(Outcome::Rejected(rejection))
    }

    async fn send(&mut self, request: Request) -> Result<Outcome, Error> {
        let response = match self.transport.send(request).await {
            Ok(response) => response,
            Err(NoResponse(why)) => {
                return Err(Error::unavailable(&format!("No response: {}", self.transport.redact(&why))));
            }
        };

        match response.status {
            204 => Ok(Outcome::NoContent),
            200..=299 => self.read_success(response).await,
            300..=399 => Err(Error::unavailable(&format!(
                "HTTP {}: redirects are not followed. Check the URL.",
                response.status
            ))),
            _ => self.read_failure(&response).map(Outcome::Rejected),
        }
    }

    fn write<'c>(&'c mut self, of: ResourceType, id: &'c str, request: Request) -> Boxed<'c, Written> {
        Box::pin(async move {
            match self.exchange(request).await? {
                Outcome::Object(resource) if value::member(&resource.object, "id").is_some() => {
                    check_id(resource, id).map(Written::Shown)
                }
                Outcome::NoContent => Ok(Written::NotShown),
                // Some applications list all members in the response to each change.
                Outcome::TooLong if of == ResourceType::Group => Ok(Written::NotShown),
                Outcome::Object(_) | Outcome::Empty | Outcome::TooLong => {
                    self.read(of, id).await.map(Written::Shown)
                }
                Outcome::Rejected(rejection) => Ok(Written::Rejected(rejection)),
            }
        })
    }

    async fn read_success(&mut self, response: Response) -> Result<Outcome, Error> {
        match response.body.trim_ascii().first().copied() {
            None => Ok(Outcome::Empty),
            Some(b'{') if response.is_too_long => Ok(Outcome::TooLong),
            Some(_) => self.transport.parse(response.body).await.map(Outcome::Object),
        }
    }

    fn read_failure(&self, response: &Response) -> Result<Rejection, Error> {
        let status = response.status;
        let body: &[u8] = if response.body.len() > MAX_ERROR_BYTES { &[] } else { &response.body };
        let error = resource::parse_object(body).unwrap_or_default();
        let scim_type = value::member(&error, "scimType").and_then(to_text);
        let detail = match find_message(&error, body) {
            Some(message) => to_line(&format!("HTTP {status}: {}", self.transport.redact(message))),
            None if status == 401 => "HTTP 401: the application rejects the token.".to_owned(),
            None => format!("HTTP {status}"),
        };

        if response.is_outage() {
            let retry_after = response.retry_after.map(|delay| delay.min(MAX_RETRY_AFTER));
            return Err(Error::Unavailable { detail, retry_after, is_rate_limit: response.is_rate_limit() });
        }
        Ok(Rejection { status, scim_type, detail })
    }
}

pub(super) fn get(of: ResourceType, path: String) -> Request {
    let max_bytes = match of {
        ResourceType::User => MAX_RESPONSE_BYTES,
        ResourceType::Group => MAX_GROUP_BYTES,
    };
    Request { method: Method::Get, path, body: None, members_json: None, max_bytes }
}

pub(super) fn read_id(resource: &Object) -> Result<String, Error> {
    value::member(resource, "id").and_then(to_text).filter(|id| is_valid_id(id)).ok_or_else(invalid_id)
}

/// Encodes a segment of a path, or a value in a query.
pub(super) fn encode(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

pub(super) fn not_scim() -> Error {
    Error::unavailable("The response is not SCIM. Check the URL.")
}

pub(super) fn too_long() -> Error {
    Error::rejected("The response is too long.")
}

fn with_body(method: Method, path: String, body: Value) -> Request {
    Request { method, path, body: Some(body), members_json: None, max_bytes: MAX_RESPONSE_BYTES }
}

fn put_request(of: ResourceType, path: String, mut object: Object, members_json: Option<String>) -> Request {
    for read_only in ["meta", "groups", "password"] {
        assign(&mut object, &[read_only], None);
    }
    Request {
        members_json: members_json.map(Arc::from),
        ..with_body(Method::Put, path, with_schemas(of, object))
    }
}

/// Lists the schemas that a resource uses, and keeps those of the application's own extensions.
fn with_schemas(of: ResourceType, mut resource: Object) -> Value {
    let listed = value::member(&resource, "schemas").map_or_default(value::items);
    let is_ours = |urn: &str| urn == of.schema() || urn == schema::ENTERPRISE_USER;
    let mut schemas = vec![of.schema()];
    schemas.extend(value::member(&resource, schema::ENTERPRISE_USER).map(|_| schema::ENTERPRISE_USER));
    schemas.extend(listed.iter().filter_map(Value::as_str).filter(|urn| !is_ours(urn)));
    for urn in resource.keys().filter(|key| key.starts_with("urn:")) {
        if !schemas.iter().any(|known| known.eq_ignore_ascii_case(urn)) {
            schemas.push(urn.as_str());
        }
    }

    let schemas = Value::from(schemas);
    assign(&mut resource, &["schemas"], Some(schemas));
    Value::Object(resource)
}

fn resource_path(of: ResourceType, id: &str) -> Result<String, Error> {
    if is_valid_id(id) { Ok(format!("{}/{}", of.endpoint(), encode(id))) } else { Err(invalid_id()) }
}

/// Some servers decode a path before they resolve it, so encoding alone does not keep an ID in its segment.
fn is_valid_id(id: &str) -> bool {
    let is_dots = |segment: &str| matches!(segment, "." | "..");
    !id.trim_matches(['/', ' ']).is_empty()
        && id.len() <= MAX_ID_BYTES
        && !id.contains(char::is_control)
        && !id.split(['/', '\\']).any(is_dots)
}

fn invalid_id() -> Error {
    Error::rejected("The application has sent a resource without a valid ID.")
}

fn check_id(resource: Document, expected: &str) -> Result<Document, Error> {
    if read_id(&resource.object)?.eq_ignore_ascii_case(expected) {
        Ok(resource)
    } else {
        Err(Error::rejected("The application has responded with another user or group."))
    }
}

/// The explanation in an error response: SCIM's `detail`, what other APIs use in its place, or plain text.
fn find_message<'r>(error: &'r Object, body: &'r [u8]) -> Option<&'r str> {
    // Slack nests its errors.
    let nested = value::member(error, "Errors").and_then(|errors| value::items(errors).first()?.as_object());
    let error = nested.unwrap_or(error);
    let names = ["detail", "message", "description", "error_description", "error", "scimType"];
    let mut messages = names.into_iter().filter_map(|name| value::member(error, name)?.as_str());

    let plain = str::from_utf8(body).ok().map(str::trim);
    let plain = plain.filter(|text| text.starts_with(char::is_alphanumeric));
    messages.find(|message| !message.is_empty()).or(plain)
}

const PATCH_OP: &str = "urn:ietf:params:scim:api:messages:2.0:PatchOp";
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

const MAX_RESPONSE_BYTES: usize = 1 << 20;
/// Enough for about 100,000 members.
const MAX_GROUP_BYTES: usize = 16 << 20;
/// A longer error response is not quoted.
const MAX_ERROR_BYTES: usize = 64 * 1024;
/// Deactivations wait too, so an application cannot ask for more.
const MAX_RETRY_AFTER: Duration = Duration::from_hours(1);
