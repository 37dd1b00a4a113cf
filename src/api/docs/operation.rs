//! One operation of the OpenAPI specification.
//!
//! A module lists its routes, each with the types that its handler reads and writes. This module adds what follows from
//! the kind of the operation (headers, error responses) and from its access rule.

use std::collections::BTreeSet;

use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use utoipa::{IntoParams, PartialSchema, ToSchema};

use crate::access::{Access, Need};
use crate::reply::Page;
use crate::routes::Route;
#[cfg(any(test, feature = "fuzzing"))]
use crate::http::{Problem, json, query};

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

/// The body of a request.
#[derive(Clone, Debug)]
struct Body {
    schema: Value,
    is_required: bool,
    example: Value,
}

/// The response to a successful request.
#[derive(Clone, Debug)]
struct Success {
    status: u16,
    content: Option<(&'static str, Value)>,
    headers: &'static [&'static str],
    /// With `format=csv`, the body is a table instead of `content`.
    has_csv: bool,
}

/// Parses a body as the type that the handler reads, with the same parser.
#[cfg(any(test, feature = "fuzzing"))]
pub type ReadsBody = fn(&[u8]) -> Result<(), Problem>;

/// The same for a query.
#[cfg(any(test, feature = "fuzzing"))]
pub type ReadsQuery = fn(Option<&str>) -> Result<(), Problem>;

/// A route with its description in the document.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    pub route: Route,
    id: &'static str,
    summary: &'static str,
    about: &'static str,
    kind: Kind,
    is_guarded: bool,
    is_stamped: bool,
    query: Vec<Value>,
    body: Option<Body>,
    takes_bytes: bool,
    success: Success,
    refusals: BTreeSet<u16>,
    /// Error responses with a body of their own: status, description, schema.
    own_refusals: Vec<(u16, &'static str, Value)>,
    schemas: Vec<(String, Value)>,
    #[cfg(any(test, feature = "fuzzing"))]
    reads_body: Option<ReadsBody>,
    #[cfg(any(test, feature = "fuzzing"))]
    reads_query: Option<ReadsQuery>,
}

/// Operations on one topic.
#[derive(Clone, Debug)]
pub(crate) struct Section {
    pub tag: &'static str,
    pub about: &'static str,
    pub(crate) operations: Vec<Operation>,
}

const REVISION: &[&str] = &["Conclave-Revision"];
const TAGGED: &[&str] = &["Conclave-Revision", "ETag"];
const CREATED: &[&str] = &["Conclave-Revision", "ETag", "Location"];

impl Route {
    /// An operation that reads. Generated clients use `id` as its name.
    pub fn read(self, id: &'static str, summary: &'static str) -> Operation {
        Operation::new(Kind::Read, self, id, summary)
    }

    /// An operation that changes something.
    pub fn write(self, id: &'static str, summary: &'static str) -> Operation {
        Operation::new(Kind::Write, self, id, summary)
    }

    /// An operation that reports on this node.
    pub fn local(self, id: &'static str, summary: &'static str) -> Operation {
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
            is_stamped: kind != Kind::Local,
            query: Vec::new(),
            body: None,
            takes_bytes: false,
            success: Success { status: 204, content: None, headers: REVISION, has_csv: false },
            refusals: BTreeSet::new(),
            own_refusals: Vec::new(),
            schemas: Vec::new(),
            #[cfg(any(test, feature = "fuzzing"))]
            reads_body: None,
            #[cfg(any(test, feature = "fuzzing"))]
            reads_query: None,
        }
    }

    /// Adds a description to the summary.
    pub fn about(mut self, text: &'static str) -> Self {
        self.about = text;
        self
    }

    /// The operation supports `If-Match`.
    pub(crate) fn guarded(mut self) -> Self {
        self.is_guarded = true;
        self
    }

    /// The reply has a revision. This is the default for operations that read or change rows.
    pub(crate) fn stamped(mut self) -> Self {
        self.is_stamped = true;
        self
    }

    /// The reply has no revision: it would tell unauthenticated callers whether something was written.
    pub(crate) fn unstamped(mut self) -> Self {
        self.is_stamped = false;
        self
    }

    /// Takes this query.
    pub fn query<T: IntoParams + DeserializeOwned>(mut self) -> Self {
        self.query = T::into_params(|| None).iter().map(value).collect();
        #[cfg(any(test, feature = "fuzzing"))]
        {
            self.reads_query = Some(|text| query::parse::<T>(text).map(drop));
        }
        self
    }

    /// Takes this body.
    pub(crate) fn takes<T: ToSchema + DeserializeOwned>(mut self, example: Value) -> Self {
        let schema = self.name::<T>();
        self.body = Some(Body { schema, is_required: true, example });
        #[cfg(any(test, feature = "fuzzing"))]
        {
            self.reads_body = Some(|body| json::parse::<T>(body).map(drop));
        }
        self
    }

    /// Takes this body or none.
    pub(crate) fn may_take<T: ToSchema + DeserializeOwned>(self, example: Value) -> Self {
        let mut operation = self.takes::<T>(example);
        if let Some(body) = &mut operation.body {
            body.is_required = false;
        }
        operation
    }

    /// 200 with this body.
    pub(crate) fn gives<T: ToSchema>(mut self) -> Self {
        let schema = self.name::<T>();
        self.gives_schema(schema)
    }

    /// 200 with one of two bodies. If the second is a part of the first, a body can match both.
    pub(crate) fn gives_either<T: ToSchema, U: ToSchema>(mut self) -> Self {
        let schema = json!({"anyOf": [self.name::<T>(), self.name::<U>()]});
        self.gives_schema(schema)
    }

    /// 200 with a body that contains this one: `wrap` makes its schema from the reference.
    pub(crate) fn gives_within<T: ToSchema>(mut self, wrap: fn(Value) -> Value) -> Self {
        let schema = self.name::<T>();
        self.gives_schema(wrap(schema))
    }

    /// 200 with a body of this schema, written inline.
    pub(crate) fn gives_schema(self, schema: Value) -> Self {
        self.succeeds(200, Some(("application/json", schema)), REVISION)
    }

    /// 200 with a body in another format than JSON.
    pub(crate) fn gives_text(self, format: &'static str) -> Self {
        self.succeeds(200, Some((format, json!({"type": "string"}))), REVISION)
    }

    /// 200 with a streamed file. `media_type` is `*/*` if the request chooses the format.
    pub(crate) fn gives_bytes(self, media_type: &'static str) -> Self {
        let schema = json!({"type": "string", "format": "binary"});
        self.succeeds(200, Some((media_type, schema)), REVISION)
    }

    /// Takes bytes, in parts.
    pub(crate) fn takes_bytes(mut self) -> Self {
        self.takes_bytes = true;
        self
    }

    /// 200 with this body, and the entity tag of the resource.
    pub(crate) fn gives_tagged<T: ToSchema>(mut self) -> Self {
        let schema = self.name::<T>();
        self.succeeds(200, Some(("application/json", schema)), TAGGED)
    }

    /// 200 with one page of a list of these.
    pub fn lists<T: ToSchema>(mut self) -> Self {
        self.include::<T>();
        let name = format!("{}Page", T::name());
        let reference = reference(&name);
        self.schemas.push((name, value(&Page::<T>::schema())));
        self.gives_schema(reference)
    }

    /// With `format=csv`, a table instead of the body that was named before.
    pub(crate) fn or_gives_csv(mut self) -> Self {
        self.success.has_csv = true;
        self
    }

    /// 200 with a complete list of texts.
    pub(crate) fn lists_names(self) -> Self {
        let items = json!({"type": "array", "description": "All names; this list has no pages.", "items": {"type": "string"}});
        self.gives_schema(json!({"type": "object", "required": ["items"], "properties": {"items": items}}))
    }

    /// 202 with this body: the work continues after the reply.
    pub(crate) fn accepts<T: ToSchema>(mut self) -> Self {
        let schema = self.name::<T>();
        self.succeeds(202, Some(("application/json", schema)), REVISION)
    }

    /// 201 with this body, its entity tag and its location.
    pub(crate) fn creates<T: ToSchema>(mut self) -> Self {
        let schema = self.name::<T>();
        self.succeeds(201, Some(("application/json", schema)), CREATED)
    }

    /// 201 with this body and its entity tag, without a location.
    pub(crate) fn gives_new<T: ToSchema>(mut self) -> Self {
        let schema = self.name::<T>();
        self.succeeds(201, Some(("application/json", schema)), TAGGED)
    }

    /// 201 with a body of this schema, without a location.
    pub(crate) fn makes(self, schema: Value) -> Self {
        self.succeeds(201, Some(("application/json", schema)), REVISION)
    }

    /// 201 with this body, without a location.
    pub(crate) fn hands_out<T: ToSchema>(mut self) -> Self {
        let schema = self.name::<T>();
        self.makes(schema)
    }

    /// 200 with this body, where an operation that creates something finds it in place.
    pub(crate) fn or_gives<T: ToSchema>(self, about: &'static str) -> Self {
        self.refuses_with::<T>(200, about)
    }

    /// Adds error statuses to those that all operations of this kind have.
    pub(crate) fn refuses(mut self, statuses: &[u16]) -> Self {
        self.refusals.extend(statuses);
        self
    }

    /// Adds an error response with a body of its own.
    pub(crate) fn refuses_with<T: ToSchema>(mut self, status: u16, about: &'static str) -> Self {
        let schema = self.name::<T>();
        self.own_refusals.push((status, about, schema));
        self
    }

    fn succeeds(
        mut self,
        status: u16,
        content: Option<(&'static str, Value)>,
        headers: &'static [&'static str],
    ) -> Self {
        self.success = Success { status, content, headers, has_csv: false };
        self
    }

    fn name<T: ToSchema>(&mut self) -> Value {
        self.include::<T>();
        reference(&T::name())
    }

    fn include<T: ToSchema>(&mut self) {
        let mut found = Vec::new();
        T::schemas(&mut found);
        found.push((T::name().into_owned(), T::schema()));
        self.schemas.extend(found.into_iter().map(|(name, schema)| (name, value(&schema))));
    }

    /// The method, in capitals, and the path.
    pub(super) const fn method_and_path(&self) -> (&'static str, &'static str) {
        (self.route.method, self.route.pattern)
    }

    /// The schemas that it refers to, including indirect references.
    pub(super) fn schemas(&self) -> &[(String, Value)] {
        &self.schemas
    }

    /// The error statuses that a client must expect.
    fn refusals(&self) -> BTreeSet<u16> {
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
        if self.body.is_some() {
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
    pub(super) fn to_value(&self, tag: &str, problem: impl Fn(u16) -> Value) -> Value {
        let mut responses = Map::new();
        responses.insert(self.success.status.to_string(), self.success());
        for status in self.refusals() {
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
            "parameters": self.parameters(),
            "responses": responses,
            "security": security(self.route.access),
        });
        if let Some(members) = members.as_object_mut() {
            let about = [self.about, &needed(self.route.access)].join(" ");
            if !about.trim().is_empty() {
                members.insert("description".to_owned(), about.trim().into());
            }
            if let Some(body) = &self.body {
                let content = json!({"schema": body.schema, "example": body.example});
                let body = json!({"required": body.is_required, "content": {"application/json": content}});
                members.insert("requestBody".to_owned(), body);
            }
            if self.takes_bytes {
                let content = json!({"schema": {"type": "string", "format": "binary"}});
                let body = json!({"required": true, "content": {"application/octet-stream": content}});
                members.insert("requestBody".to_owned(), body);
            }
        }
        members
    }

    fn success(&self) -> Value {
        let headers: Map<String, Value> = self
            .success
            .headers
            .iter()
            .filter(|_| self.is_stamped)
            .map(|name| ((*name).to_owned(), json!({"$ref": format!("#/components/headers/{name}")})))
            .collect();
        let description = match self.success.status {
            201 => "Created.",
            202 => "Accepted.",
            204 => "Done.",
            _ => "Success.",
        };
        let mut response = json!({"description": description, "headers": headers});
        if let (Some(response), Some((format, schema))) = (response.as_object_mut(), &self.success.content) {
            let mut content = Map::from_iter([((*format).to_owned(), json!({"schema": schema}))]);
            if self.success.has_csv {
                content.insert("text/csv".to_owned(), json!({"schema": {"type": "string"}}));
            }
            response.insert("content".to_owned(), content.into());
        }
        response
    }

    fn parameters(&self) -> Vec<Value> {
        let path = self.route.pattern;
        let in_path = path.split('/').filter_map(|segment| segment.strip_prefix('{')?.strip_suffix('}'));
        let mut all: Vec<Value> = in_path.map(|name| super::parameters::in_path(path, name)).collect();
        all.extend(self.query.iter().cloned().map(|mut parameter| {
            super::bounds::apply_to_parameter(path, &mut parameter);
            parameter
        }));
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

    /// The example of its body, if it has one, and whether the handler's type can parse it.
    #[cfg(test)]
    pub(super) fn try_example(&self) -> Option<(Value, Result<(), Problem>)> {
        let (body, reads) = (self.body.as_ref()?, self.reads_body?);
        Some((body.example.clone(), reads(body.example.to_string().as_bytes())))
    }

    /// The parsers for its body and its query.
    #[cfg(any(test, feature = "fuzzing"))]
    pub(super) fn reads(&self) -> (Option<ReadsBody>, Option<ReadsQuery>) {
        (self.reads_body, self.reads_query)
    }
}

/// The security requirement of a route. The names are permissions, or scopes of the token.
fn security(access: Access) -> Value {
    match access {
        Access::Open => json!([]),
        Access::Operator => json!([{"operator": []}]),
        Access::ClientKey => json!([{"clientKey": []}]),
        Access::BearerOrBody => json!([{"bearer": []}, {}]),
        Access::Bearer(Need::Nothing | Need::PermissionForOthers(_)) => json!([{"bearer": []}]),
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
        Access::Bearer(Need::Scope(name)) => format!("Scope: `{name}`."),
        Access::Bearer(Need::Nothing)
        | Access::Open
        | Access::Operator
        | Access::ClientKey
        | Access::BearerOrBody => String::new(),
    }
}

fn reference(schema: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{schema}")})
}

/// The derived schemas always encode.
fn value(schema: &impl serde::Serialize) -> Value {
    serde_json::to_value(schema).unwrap_or_default()
}
