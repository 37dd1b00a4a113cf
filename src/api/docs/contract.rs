//! What an operation reads and returns, as schemas.

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use utoipa::openapi::{RefOr, Schema};
use utoipa::{IntoParams, PartialSchema, ToSchema};
use warp::http::StatusCode;

use crate::fields::{encode_components, encode_schema};
#[cfg(any(test, feature = "fuzzing"))]
use crate::http::{Problem, json, query};
use crate::reply::Page;

/// The query, the body and the successful response of an operation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Contract {
    pub(super) query: Vec<Value>,
    pub(super) body: Option<RequestBody>,
    pub(super) response: SuccessResponse,
    /// The response if the resource to create exists already.
    pub(super) response_for_existing: Option<SuccessResponse>,
    /// The schemas that the others refer to, including indirect references.
    pub(super) schemas: Vec<(String, Value)>,
    #[cfg(any(test, feature = "fuzzing"))]
    pub(super) reads_body: Option<ReadsBody>,
    #[cfg(any(test, feature = "fuzzing"))]
    pub(super) reads_query: Option<ReadsQuery>,
}

#[derive(Clone, Debug)]
pub(super) struct RequestBody {
    pub(super) schema: Value,
    pub(super) is_required: bool,
}

#[derive(Clone, Debug)]
pub(super) struct SuccessResponse {
    pub(super) status: StatusCode,
    pub(super) headers: ResponseHeaders,
    /// Each media type with its schema.
    pub(super) content: Vec<(&'static str, Value)>,
}

/// The headers of a successful response. Each variant has those of the one before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ResponseHeaders {
    None,
    Revision,
    Tagged,
    Located,
}

/// The type of a JSON response. One that derives `ToSchema` is shown by its name; others can write their schema inline.
pub(crate) trait BodySchema {
    fn describe_body(contract: &mut Contract) -> Value;
}

/// Parses a body as the type that the handler reads, with the same parser.
#[cfg(any(test, feature = "fuzzing"))]
pub type ReadsBody = fn(&[u8]) -> Result<(), Problem>;

/// The same for a query.
#[cfg(any(test, feature = "fuzzing"))]
pub type ReadsQuery = fn(Option<&str>) -> Result<(), Problem>;

pub(super) const JSON: &str = "application/json";

impl Contract {
    pub(crate) fn set_query<T: IntoParams + DeserializeOwned>(&mut self) {
        self.query = T::into_params(|| None).iter().map(encode_schema).collect();
        #[cfg(any(test, feature = "fuzzing"))]
        {
            self.reads_query = Some(|text| query::parse::<T>(text).map(drop));
        }
    }

    pub(crate) fn set_body<T: ToSchema + DeserializeOwned>(&mut self) {
        self.body = Some(RequestBody { schema: self.add_schema::<T>(), is_required: true });
        #[cfg(any(test, feature = "fuzzing"))]
        {
            self.reads_body = Some(|body| json::parse::<T>(body).map(drop));
        }
    }

    pub(crate) fn set_optional_body<T: ToSchema + DeserializeOwned>(&mut self) {
        self.set_body::<T>();
        if let Some(body) = &mut self.body {
            body.is_required = false;
        }
    }

    pub(crate) fn set_response(
        &mut self,
        status: StatusCode,
        headers: ResponseHeaders,
        content: Vec<(&'static str, Value)>,
    ) {
        self.response = SuccessResponse { status, headers, content };
    }

    pub(crate) fn set_json_response<T: BodySchema>(&mut self, status: StatusCode, headers: ResponseHeaders) {
        let schema = T::describe_body(self);
        self.set_response(status, headers, vec![(JSON, schema)]);
    }

    pub(crate) fn set_page_response<T: ToSchema>(&mut self) {
        self.set_page_response_with::<T>(Page::<T>::schema());
    }

    /// The same for a page with further fields.
    pub(crate) fn set_page_response_with<T: ToSchema>(&mut self, page: RefOr<Schema>) {
        self.add_schema::<T>();
        let page = self.add_named_schema(&format!("{}Page", T::name()), page, Vec::new());
        self.set_response(StatusCode::OK, ResponseHeaders::Revision, vec![(JSON, page)]);
    }

    pub(crate) fn add_json_file_response(&mut self) {
        self.response.content.push((JSON, json!({})));
    }

    pub(crate) fn add_csv_response(&mut self) {
        self.response.content.push(("text/csv", json!({"type": "string"})));
    }

    pub(crate) fn keep_response_for_existing(&mut self) {
        self.response_for_existing = Some(self.response.clone());
    }

    /// Adds the schema of `T` and those that it uses, and returns the reference to it.
    pub(crate) fn add_schema<T: ToSchema>(&mut self) -> Value {
        let mut used = Vec::new();
        T::schemas(&mut used);
        self.add_named_schema(&T::name(), T::schema(), used)
    }

    /// Not generic, so that it is compiled once.
    fn add_named_schema(
        &mut self,
        name: &str,
        schema: RefOr<Schema>,
        mut used: Vec<(String, RefOr<Schema>)>,
    ) -> Value {
        used.push((name.to_owned(), schema));
        self.schemas.extend(encode_components(used));
        json!({"$ref": format!("#/components/schemas/{name}")})
    }
}

impl Default for SuccessResponse {
    fn default() -> Self {
        Self { status: StatusCode::NO_CONTENT, headers: ResponseHeaders::Revision, content: Vec::new() }
    }
}

impl ResponseHeaders {
    pub(super) const fn names(self) -> &'static [&'static str] {
        match self {
            Self::None => &[],
            Self::Revision => &["Conclave-Revision"],
            Self::Tagged => &["Conclave-Revision", "ETag"],
            Self::Located => &["Conclave-Revision", "ETag", "Location"],
        }
    }
}

impl<T: ToSchema> BodySchema for T {
    fn describe_body(contract: &mut Contract) -> Value {
        contract.add_schema::<T>()
    }
}
