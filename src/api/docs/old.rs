//! Words of the routes that have no typed handler yet.
#![allow(dead_code, reason = "deleted with the last of them")]

use serde_json::{Value, json};
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::contract::JSON;
use super::{Operation, ResponseHeaders};
use crate::handler::{Accepted, Added, Created, Issued, Listed, Shown, Tagged};

impl Operation {
    pub(crate) fn gives<T: ToSchema>(self) -> Self {
        self.returns::<Shown<T>>()
    }
    pub(crate) fn gives_tagged<T: ToSchema>(self) -> Self {
        self.returns::<Tagged<T>>()
    }
    pub(crate) fn lists<T: ToSchema>(self) -> Self {
        self.returns::<Listed<T>>()
    }
    pub(crate) fn accepts<T: ToSchema>(self) -> Self {
        self.returns::<Accepted<T>>()
    }
    pub(crate) fn creates<T: ToSchema>(self) -> Self {
        self.returns::<Created<T>>()
    }
    pub(crate) fn gives_new<T: ToSchema>(self) -> Self {
        self.returns::<Added<T>>()
    }
    pub(crate) fn hands_out<T: ToSchema>(self) -> Self {
        self.returns::<Issued<T>>()
    }
    pub(crate) fn or_gives<T: ToSchema>(self, about: &'static str) -> Self {
        self.refuses_with::<T>(200, about)
    }
    pub(crate) fn stamped(self) -> Self {
        self
    }
    pub(crate) fn takes_bytes(self) -> Self {
        self
    }
    pub(crate) fn unstamped(self) -> Self {
        self.documents_headers(ResponseHeaders::None)
    }
    pub(crate) fn or_gives_csv(mut self) -> Self {
        self.declared.add_csv_response();
        self
    }
    pub(crate) fn makes(mut self, schema: Value) -> Self {
        self.declared.set_response(StatusCode::CREATED, ResponseHeaders::Revision, vec![(JSON, schema)]);
        self
    }
    pub(crate) fn lists_names(self) -> Self {
        let items = json!({"type": "array", "description": "All names; this list has no pages.", "items": {"type": "string"}});
        self.gives_schema(json!({"type": "object", "required": ["items"], "properties": {"items": items}}))
    }
}
