//! One operation of the OpenAPI specification.
//!
//! The [`Contract`] has what the handler reads and returns. This module adds the texts, and what follows from the kind of
//! the operation (headers, error responses) and from its access rule.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};
use warp::http::StatusCode;

use super::contract::{Contract, ResponseHeaders, SuccessResponse};
use crate::access::{Access, Need};
use crate::app::read_budget::BudgetClass;
use crate::body::UploadMode;
use crate::routes::Route;

/// What an operation does to the state. The headers that it takes depend on this.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    /// Reads rows: a request header says how fresh they must be.
    Read,
    /// Changes rows: a request may have an idempotency key.
    Write,
    /// Reports what this node knows without the rows.
    Local,
}

/// A route with its description in the document.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    pub(crate) route: Route,
    id: &'static str,
    summary: &'static str,
    about: &'static str,
    kind: Kind,
    is_guarded: bool,
    /// The part of the contract that the handler's signature does not state.
    pub(super) declared: Contract,
    pub(super) example: Value,
    about_existing: &'static str,
    documented_headers: Option<ResponseHeaders>,
    refusals: BTreeSet<u16>,
    /// Error responses with a body of their own: status, description, schema.
    pub(super) own_refusals: Vec<(u16, &'static str, Value)>,
}

/// Operations on one topic.
#[derive(Clone, Debug)]
pub(crate) struct Section {
    pub(crate) tag: &'static str,
    pub(crate) about: &'static str,
    pub(crate) operations: Vec<Operation>,
}

impl Route {
    /// An operation that reads. Generated clients use `id` as its name.
    pub(crate) fn read(self, id: &'static str, summary: &'static str) -> Operation {
        let route = if self.budget == BudgetClass::Write { self.budget(BudgetClass::Read) } else { self };
        Operation::new(Kind::Read, route, id, summary)
    }

    /// An operation that changes something.
    pub(crate) fn write(self, id: &'static str, summary: &'static str) -> Operation {
        Operation::new(Kind::Write, self, id, summary)
    }

    /// An operation that reports on this node.
    pub(crate) fn local(self, id: &'static str, summary: &'static str) -> Operation {
        Operation::new(Kind::Local, self, id, summary)
    }
}

/// The routes of these operations.
pub(crate) fn routes_of(sections: &[Section]) -> Vec<Route> {
    sections.iter().flat_map(|section| &section.operations).map(|operation| operation.route).collect()
}

impl Operation {
    fn new(kind: Kind, route: Route, id: &'static str, summary: &'static str) -> Self {
        Self {
            route,
            id,
            summary,
            about: "",
            kind,
            is_guarded: false,
            declared: Contract::default(),
            example: Value::Null,
            about_existing: "",
            documented_headers: None,
            refusals: BTreeSet::new(),
            own_refusals: Vec::new(),
        }
    }

    /// Adds a description to the summary.
    pub(crate) fn about(mut self, text: &'static str) -> Self {
        self.about = text;
        self
    }

    /// The operation supports `If-Match`.
    pub(crate) fn guarded(mut self) -> Self {
        self.is_guarded = true;
        self
    }

    /// An example of the body. A test requires one, and parses it as the handler does.
    pub(crate) fn example(mut self, body: Value) -> Self {
        self.example = body;
        self
    }

    /// Describes the second response of a handler that returns `NewOrExisting`.
    pub(crate) fn if_existing(mut self, about: &'static str) -> Self {
        self.about_existing = about;
        self
    }

    /// Lists these response headers, where the published specification differs from the response type.
    pub(crate) fn documents_headers(mut self, headers: ResponseHeaders) -> Self {
        self.documented_headers = Some(headers);
        self
    }

    /// 200 with a body in another format than JSON.
    pub(crate) fn gives_text(self, media_type: &'static str) -> Self {
        self.gives_raw(media_type, json!({"type": "string"}))
    }

    /// 200 with a streamed file. `media_type` is `*/*` if the request chooses the format.
    pub(crate) fn gives_bytes(self, media_type: &'static str) -> Self {
        self.gives_raw(media_type, json!({"type": "string", "format": "binary"}))
    }

    /// After `gives_bytes`: the file can be JSON, which validators would otherwise expect to be a string.
    pub(crate) fn or_json_file(mut self) -> Self {
        self.declared.add_json_file_response();
        self
    }

    fn gives_raw(mut self, media_type: &'static str, schema: Value) -> Self {
        self.declared.set_response(StatusCode::OK, ResponseHeaders::Revision, vec![(media_type, schema)]);
        self
    }

    /// Adds error statuses to those that all operations of this kind have.
    pub(crate) fn refuses(mut self, statuses: &[u16]) -> Self {
        self.refusals.extend(statuses);
        self
    }

    /// The method, in capitals, and the path.
    pub(super) const fn method_and_path(&self) -> (&'static str, &'static str) {
        (self.route.method, self.route.pattern)
    }

    /// Built on demand, because a node needs no schemas to serve its routes.
    pub(super) fn build_contract(&self) -> Contract {
        let mut contract = self.declared.clone();
        if let Some(describe) = self.route.describe {
            describe(&mut contract);
        }
        contract
    }

    /// The error statuses that a client must expect.
    fn refusals(&self, contract: &Contract) -> BTreeSet<u16> {
        let mut all = self.refusals.clone();
        let path = self.route.pattern;
        match self.kind {
            Kind::Local => {}
            Kind::Read => all.extend([400, 410, 429, 503]),
            Kind::Write => all.extend([400, 422, 429, 503]),
        }
        match self.route.access {
            Access::Open => {}
            Access::Operator => all.extend([401]),
            Access::ClientKey => all.extend([400, 401]),
            Access::Bearer(_) | Access::BearerOrBody => all.extend([401, 403]),
        }
        if contract.body.is_some() {
            all.extend([400, 413, 415]);
        }
        if self.is_guarded {
            all.insert(412);
        }
        // With a client key, an unknown name in the path is no error: 404 is for a name that cannot be a path segment.
        if path.contains('{') {
            all.insert(404);
        }
        all
    }

    /// The operation as a member of a path item; `problem` gives the reference to an error response.
    pub(super) fn to_value(&self, contract: &Contract, tag: &str, problem: impl Fn(u16) -> Value) -> Value {
        let mut responses = Map::new();
        responses.insert(contract.response.status.as_str().to_owned(), self.success(&contract.response));
        if let Some(existing) = &contract.response_for_existing {
            let response =
                json!({"description": self.about_existing, "headers": {}, "content": list_content(existing)});
            responses.insert(existing.status.as_str().to_owned(), response);
        }
        for status in self.refusals(contract) {
            responses.insert(status.to_string(), problem(status));
        }
        for (status, about, schema) in &self.own_refusals {
            let content = json!({"application/json": {"schema": schema}});
            let response = json!({"description": about, "headers": {}, "content": content});
            responses.insert(status.to_string(), response);
        }
        let mut members = json!({
            "tags": [tag],
            "operationId": self.id,
            "summary": self.summary,
            "parameters": self.parameters(contract),
            "responses": responses,
            "security": security(self.route.access),
        });
        if let Some(members) = members.as_object_mut() {
            let about = [self.about, &needed(self.route.access)].join(" ");
            if !about.trim().is_empty() {
                members.insert("description".to_owned(), about.trim().into());
            }
            if let Some(body) = &contract.body {
                let content = json!({"schema": body.schema, "example": self.example});
                let body = json!({"required": body.is_required, "content": {"application/json": content}});
                members.insert("requestBody".to_owned(), body);
            } else if matches!(self.route.upload, UploadMode::Stream) {
                let content = json!({"schema": {"type": "string", "format": "binary"}});
                let body = json!({"required": true, "content": {"application/octet-stream": content}});
                members.insert("requestBody".to_owned(), body);
            }
        }
        members
    }

    fn success(&self, success: &SuccessResponse) -> Value {
        let names = self.documented_headers.unwrap_or(success.headers).names();
        let headers: Map<String, Value> = names
            .iter()
            .map(|name| ((*name).to_owned(), json!({"$ref": format!("#/components/headers/{name}")})))
            .collect();
        let description = match success.status.as_u16() {
            201 => "Created.",
            202 => "Accepted.",
            204 => "Done.",
            _ => "Success.",
        };
        if success.content.is_empty() {
            return json!({"description": description, "headers": headers});
        }
        json!({"description": description, "headers": headers, "content": list_content(success)})
    }

    fn parameters(&self, contract: &Contract) -> Vec<Value> {
        let path = self.route.pattern;
        let in_path = path.split('/').filter_map(|segment| segment.strip_prefix('{')?.strip_suffix('}'));
        let mut all: Vec<Value> = in_path.map(|name| super::parameters::in_path(path, name)).collect();
        all.extend(contract.query.iter().cloned());
        let mut header = |name: &str| {
            all.push(json!({"$ref": format!("#/components/parameters/{name}")}));
        };
        match self.kind {
            Kind::Read => header("Conclave-Consistency"),
            Kind::Write => header("Idempotency-Key"),
            Kind::Local => {}
        }
        if self.is_guarded {
            header("If-Match");
        }
        all
    }
}

fn list_content(response: &SuccessResponse) -> Map<String, Value> {
    let content = response.content.iter();
    content.map(|(media_type, schema)| ((*media_type).to_owned(), json!({"schema": schema}))).collect()
}

/// The security requirement of a route. The names are permissions, or scopes of the token.
fn security(access: Access) -> Value {
    match access {
        Access::Open => json!([]),
        Access::Operator => json!([{"operator": []}]),
        Access::ClientKey => json!([{"clientKey": []}]),
        Access::BearerOrBody => json!([{"bearer": []}, {}]),
        Access::Bearer(Need::Nothing | Need::PermissionForOthers(_) | Need::InOrganization(_)) => {
            json!([{"bearer": []}])
        }
        Access::Bearer(Need::Permission(name) | Need::Scope(name)) => json!([{"bearer": [name]}]),
    }
}

/// The same as text, if a token alone is not enough.
fn needed(access: Access) -> String {
    match access {
        Access::Bearer(Need::Permission(name)) => format!("Permission: `{name}`."),
        Access::Bearer(Need::PermissionForOthers(name)) => {
            format!("Permission: `{name}`, except for requests about yourself.")
        }
        Access::Bearer(Need::InOrganization(name)) => {
            format!("Permission: `{name}`, except for the organization's administrators.")
        }
        Access::Bearer(Need::Scope(name)) => format!("Scope: `{name}`."),
        Access::Bearer(Need::Nothing)
        | Access::Open
        | Access::Operator
        | Access::ClientKey
        | Access::BearerOrBody => String::new(),
    }
}
