//! One HTTP request as handlers see it: strict access to its headers, query and body.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use std::net::IpAddr;
use std::time::Duration;
use warp::http::header::{AUTHORIZATION, HeaderName, IF_MATCH, USER_AGENT};
use warp::http::{HeaderMap, HeaderValue, StatusCode};

use super::seen::Asker;
use crate::app::Request;
use crate::app::admit::Left;
use crate::domain::Origin;
use crate::http::context::Context;
use crate::http::problem::Problem;
use crate::http::{form, json, query};
use crate::replica::{Consistency, MAX_STALENESS};

/// How fresh the answer must be: `linearizable`, `acknowledged`, `bounded` or `bounded=<ms>`,
/// `at-least=<revision>` or `as-of=<revision>`.
pub const CONSISTENCY: HeaderName = HeaderName::from_static("conclave-consistency");
/// The revision of the data that a reply shows.
pub const REVISION: HeaderName = HeaderName::from_static("conclave-revision");
/// Identifies a request, so that a retry is executed only once and gets the first reply.
pub const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// A request.
#[derive(Clone, Debug)]
pub struct Call {
    pub context: Context,
    /// Method and path pattern, as in `POST /v1/accounts`.
    pub route: &'static str,
    /// The remaining allowance of the rate limit, once it is known.
    left: Left,
    parameters: Vec<(&'static str, String)>,
    pub headers: HeaderMap,
    query: Option<String>,
    body: Bytes,
    pub(super) max_body_bytes: usize,
    asker: Asker,
}

impl Call {
    pub fn new(
        context: Context,
        route: &'static str,
        left: Left,
        parameters: Vec<(&'static str, String)>,
        headers: HeaderMap,
        query: Option<String>,
        body: Bytes,
    ) -> Self {
        Self {
            context,
            route,
            left,
            parameters,
            headers,
            query,
            body,
            max_body_bytes: json::MAX_BODY_BYTES,
            asker: Asker::default(),
        }
    }

    /// The path of the request in normalized form: the pattern with its parameters encoded.
    pub fn path(&self) -> String {
        let pattern = self.route.split_once(' ').map_or(self.route, |(_, pattern)| pattern);
        self.parameters.iter().fold(pattern.to_owned(), |path, (name, value)| {
            // `encode` writes `name=value`; the name is empty here.
            let value = query::encode(&[("", value)]);
            path.replace(&format!("{{{name}}}"), value.trim_start_matches('='))
        })
    }

    /// A parameter of the path, decoded; empty if the pattern does not have it.
    pub fn parameter(&self, name: &str) -> &str {
        self.parameters.iter().find(|(has, _)| *has == name).map_or("", |(_, text)| text.as_str())
    }

    /// Replaces or adds a parameter of the path.
    pub(super) fn set_parameter(&mut self, name: &'static str, value: &str) {
        match self.parameters.iter_mut().find(|(has, _)| *has == name) {
            Some((_, text)) => value.clone_into(text),
            None => self.parameters.push((name, value.to_owned())),
        }
    }

    /// Sets the body, once a handler has read an upload.
    pub(super) fn set_body(&mut self, body: Bytes) {
        self.body = body;
    }

    /// The headers.
    pub const fn headers(&self) -> &HeaderMap {
        &self.headers
    }

    /// The body.
    ///
    /// # Errors
    /// When it is not JSON of that shape.
    pub fn json<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        json::check_content_type(&self.headers)?;
        json::parse_up_to(&self.body, self.max_body_bytes)
    }

    /// The body as it was sent, for a surface with a parser of its own.
    pub(super) fn raw_body(&self) -> &[u8] {
        &self.body
    }

    /// The body of a `PUT` that changes only the members that it has. Typed clients send `null` for members that they
    /// leave alone, so `null` removes a value only in a merge patch, and in the members that `nullable` names.
    pub(crate) fn json_changes<T: DeserializeOwned>(&self, nullable: &[&str]) -> Result<T, Problem> {
        json::check_content_type(&self.headers)?;
        if json::is_merge_patch(&self.headers) {
            return json::parse(&self.body);
        }
        json::parse_without_nulls(&self.body, nullable)
    }

    /// The body, or the default where it is empty.
    pub(crate) fn json_or_default<T: DeserializeOwned + Default>(&self) -> Result<T, Problem> {
        if self.body.is_empty() { Ok(T::default()) } else { self.json() }
    }

    /// The body, as JSON or as a form, depending on its content type.
    ///
    /// # Errors
    /// When the body is neither, or not of that shape.
    pub(crate) fn json_or_form<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        if form::is_form(&self.headers) {
            return form::parse(&self.body);
        }
        json::check_content_type(&self.headers)?;
        json::parse_like_form(&self.body)
    }

    /// Checks what no handler checks itself: the syntax of the query and the encoding of the body.
    ///
    /// # Errors
    /// When the query is not well-formed, or the body is compressed.
    pub fn check(&self) -> Result<(), Problem> {
        query::check(self.query.as_deref())?;
        let has_body = !self.body.is_empty() || self.context.upload.is_some();
        if has_body { json::check_encoding(&self.headers) } else { Ok(()) }
    }

    /// The query.
    ///
    /// # Errors
    /// When a parameter is unknown, given twice or of another type.
    pub fn query<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        query::parse(self.query.as_deref())
    }

    /// The query, and the values of `resource`, which may be repeated (RFC 8707).
    pub(crate) fn query_with_resources<T: DeserializeOwned>(&self) -> Result<(T, Vec<String>), Problem> {
        let (resources, rest) = query::split_off(self.query.as_deref().unwrap_or_default(), query::REPEATED);
        Ok((query::parse(Some(&rest))?, resources))
    }

    /// The same for a form. `audience` may be repeated too; it is dropped here, and the token endpoint reads it itself.
    ///
    /// # Errors
    /// When the body is not a form, or not of that shape.
    pub(crate) fn form_with_resources<T: DeserializeOwned>(&self) -> Result<(T, Vec<String>), Problem> {
        let (resources, rest) = query::split_off(self.form_text()?, query::REPEATED);
        let (_, rest) = query::split_off(&rest, query::AUDIENCE);
        Ok((form::parse(rest.as_bytes())?, resources))
    }

    /// The text of a form, unparsed.
    ///
    /// # Errors
    /// When the body is not a form.
    pub fn form_text(&self) -> Result<&str, Problem> {
        if !self.body.is_empty() && !form::is_form(&self.headers) {
            let how = "Send the parameters as application/x-www-form-urlencoded.";
            return Err(Problem::bad_request("invalid_form", how));
        }
        let broken = || Problem::bad_request("invalid_form", "The form is not UTF-8.");
        std::str::from_utf8(&self.body).map_err(|_| broken())
    }

    /// The text of the query, unparsed.
    pub fn query_text(&self) -> &str {
        self.query.as_deref().unwrap_or_default()
    }

    /// Whether the query has this parameter with an empty value.
    pub(crate) fn leaves_empty(&self, name: &str) -> bool {
        query::leaves_empty(self.query.as_deref(), name)
    }

    /// The bearer token (RFC 6750 section 2.1), if there is an `Authorization` header.
    ///
    /// # Errors
    /// When the header is given twice or has another scheme.
    pub fn bearer_if_any(&self) -> Result<Option<&str>, Problem> {
        let Some(value) = self.one(&AUTHORIZATION)? else { return Ok(None) };
        let token = value.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
        match token.map(|(_, token)| token.trim_matches(' ')).filter(|token| !token.is_empty()) {
            Some(token) => Ok(Some(token)),
            None => Err(no_token()),
        }
    }

    /// The bearer token.
    ///
    /// # Errors
    /// As [`Call::bearer_if_any`], and when there is none.
    pub fn bearer(&self) -> Result<&str, Problem> {
        self.bearer_if_any()?.ok_or_else(no_token)
    }

    /// The consistency that the request asks for.
    ///
    /// # Errors
    /// When the header has an unknown value.
    pub fn consistency(&self) -> Result<Consistency, Problem> {
        self.consistency_or(Consistency::Linearizable)
    }

    /// The consistency of OAuth endpoints and forward auth, which a request can only raise: a proxy passes on the headers of
    /// its visitors.
    pub(crate) fn protocol_consistency(&self) -> Consistency {
        let is_raised = self.headers.get_all(CONSISTENCY).iter().any(|value| value == "linearizable");
        if is_raised { Consistency::Linearizable } else { Consistency::Acknowledged }
    }

    /// The consistency that decides about permissions: as requested, and the newest if the request asks for the past.
    /// An invalid header is ignored here, because only authorized callers are told of it.
    pub(crate) fn authorization_consistency(&self, default: Consistency) -> Consistency {
        match self.consistency_or(default) {
            Ok(Consistency::AsOf(_)) | Err(_) => Consistency::Linearizable,
            Ok(requested) => requested,
        }
    }

    /// Like [`Call::consistency`], for a route with another default.
    pub(crate) fn consistency_or(&self, default: Consistency) -> Result<Consistency, Problem> {
        let Some(text) = self.one(&CONSISTENCY)? else { return Ok(default) };
        let (mode, number) = match text.split_once('=') {
            Some((mode, number)) => (mode, number.parse::<u64>().ok().map(Some)),
            None => (text, Some(None)),
        };
        match (mode, number) {
            ("linearizable", Some(None)) => Ok(Consistency::Linearizable),
            ("acknowledged", Some(None)) => Ok(Consistency::Acknowledged),
            ("bounded", Some(None)) => Ok(Consistency::Bounded(MAX_STALENESS)),
            ("bounded", Some(Some(ms))) if u128::from(ms) <= MAX_STALENESS.as_millis() => {
                Ok(Consistency::Bounded(Duration::from_millis(ms)))
            }
            ("at-least", Some(Some(revision))) => Ok(Consistency::AtLeast(revision)),
            ("as-of", Some(Some(revision))) => Ok(Consistency::AsOf(revision)),
            _ => Err(Problem::bad_request(
                "invalid_consistency",
                "Conclave-Consistency must be linearizable, acknowledged, bounded, bounded=<ms up to 1000>, \
                 at-least=<revision> or as-of=<revision>.",
            )),
        }
    }

    /// The revision that the resource must still have (`If-Match`, RFC 9110 section 13.1.1), if the client sends one.
    /// `*` sets no condition: a resource that does not exist gives 404 anyway.
    ///
    /// # Errors
    /// When the header is not an entity tag of this API.
    pub fn if_match(&self) -> Result<Option<u64>, Problem> {
        let Some(tag) = self.one(&IF_MATCH)?.filter(|tag| *tag != "*") else { return Ok(None) };
        // A proxy that compresses replies makes entity tags weak (RFC 9110 section 8.8.1); they still name the same revision.
        let strong = tag.strip_prefix("W/").unwrap_or(tag);
        let number =
            strong.strip_prefix('"').and_then(|tag| tag.strip_suffix('"')).and_then(|tag| tag.parse().ok());
        let wrong = "If-Match must be one entity tag, exactly as in the ETag header.";
        number.map(Some).ok_or_else(|| Problem::bad_request("invalid_if_match", wrong))
    }

    /// The request as the log records it. `account` and `principal` name the caller; both are empty for an anonymous caller.
    ///
    /// # Errors
    /// When the idempotency key is malformed.
    pub fn request(&self, account: &str, principal: &str) -> Result<Request, Problem> {
        let request = self.request_once();
        let Some(key) = self.one(&IDEMPOTENCY_KEY)? else { return Ok(request) };
        if !(1..=255).contains(&key.len()) || !key.bytes().all(|b| b.is_ascii_graphic()) {
            let rule = "An idempotency key must have 1 to 255 visible ASCII characters.";
            return Err(Problem::bad_request("invalid_idempotency_key", rule));
        }
        Ok(request.keyed(account, principal, key, self.route, &self.said()))
    }

    /// The same without an idempotency key, for APIs whose standards do not define one.
    pub fn request_once(&self) -> Request {
        Request::once(self.context.deadline, self.origin())
            .counted(self.context.source, self.left.clone())
            .sent_from(self.address())
    }

    /// The content of a request beside its route: path parameters, `If-Match`, query and body. It tells a retry from
    /// another request with the same key.
    fn said(&self) -> Vec<u8> {
        let mut said = Vec::with_capacity(self.body.len() + 64);
        let condition = self.headers.get(IF_MATCH).map_or_default(HeaderValue::as_bytes);
        let named = self.parameters.iter().map(|(_, text)| text.as_bytes());
        // An empty query adds nothing, as in earlier releases: a retry may reach a node that runs another release.
        let query = self.query.as_deref().filter(|query| !query.is_empty()).map(str::as_bytes);
        for part in named.chain([condition]).chain(query) {
            said.extend_from_slice(&(part.len() as u64).to_be_bytes());
            said.extend_from_slice(part);
        }
        said.extend_from_slice(&self.body);
        said
    }

    pub(super) const fn asker(&self) -> &Asker {
        &self.asker
    }

    /// The address of the client as access policies see it; `None` if it is unknown.
    pub const fn address(&self) -> Option<IpAddr> {
        self.context.address
    }

    /// The address and the program of the client, for the audit trail.
    pub fn origin(&self) -> Origin {
        origin(self.context.source, self.headers.get(USER_AGENT))
    }

    /// A header that may be given once.
    ///
    /// # Errors
    /// When it is given twice or is not ASCII text.
    pub fn one(&self, name: &HeaderName) -> Result<Option<&str>, Problem> {
        let mut values = self.headers.get_all(name).iter();
        let first = values.next();
        if values.next().is_some() {
            return Err(Problem::bad_request(
                "duplicate_header",
                format!("The header {name} appears twice."),
            ));
        }
        let text = first.map(|value| value.to_str()).transpose();
        text.map_err(|_| {
            Problem::bad_request("invalid_header", format!("The header {name} is not ASCII text."))
        })
    }
}

/// The origin of a request: its source address and its `User-Agent`.
pub(super) fn origin(source: IpAddr, agent: Option<&HeaderValue>) -> Origin {
    let agent = agent.and_then(|agent| agent.to_str().ok());
    let agent = agent.map(|agent| agent.chars().filter(|c| !c.is_control()).take(200).collect());
    Origin { address: Some(source.to_string()), agent }
}

/// The error for a missing access token.
pub(super) fn no_token() -> Problem {
    Problem::unauthenticated("no_token", "Send an access token in the header Authorization: Bearer.")
}

/// The error for an id that does not exist or that the caller may not see. The two must look the same.
pub fn bad_id() -> Problem {
    Problem::new(StatusCode::NOT_FOUND, "not_found", "There is no such resource in this account.")
}
