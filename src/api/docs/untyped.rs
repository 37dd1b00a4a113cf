//! Describes the operations of the older APIs and of AuthZEN, whose handlers return an untyped `Answer` in a format of their own.

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use utoipa::{IntoParams, ToSchema};
use warp::http::StatusCode;

use super::contract::JSON;
use super::{Operation, ResponseHeaders};
use crate::handler::Output;

impl Operation {
    /// Takes this query.
    pub(crate) fn query<T: IntoParams + DeserializeOwned>(mut self) -> Self {
        self.declared.set_query::<T>();
        self
    }

    /// Takes this body.
    pub(crate) fn takes<T: ToSchema + DeserializeOwned>(mut self, example: Value) -> Self {
        self.declared.set_body::<T>();
        self.example(example)
    }

    /// Takes this body or none.
    pub(crate) fn may_take<T: ToSchema + DeserializeOwned>(mut self, example: Value) -> Self {
        self.declared.set_optional_body::<T>();
        self.example(example)
    }

    /// Responds like a typed handler that returns `R`.
    pub(crate) fn returns<R: Output>(mut self) -> Self {
        R::describe(&mut self.declared);
        self
    }

    /// 200 with one of two bodies. If the second is a part of the first, a body can match both.
    pub(crate) fn gives_either<T: ToSchema, U: ToSchema>(mut self) -> Self {
        let schema = json!({"anyOf": [self.declared.add_schema::<T>(), self.declared.add_schema::<U>()]});
        self.gives_schema(schema)
    }

    /// 200 with a body that contains this one: `wrap` makes its schema from the reference.
    pub(crate) fn gives_within<T: ToSchema>(mut self, wrap: fn(Value) -> Value) -> Self {
        let schema = self.declared.add_schema::<T>();
        self.gives_schema(wrap(schema))
    }

    /// 200 with a body of this schema, written inline.
    pub(crate) fn gives_schema(mut self, schema: Value) -> Self {
        self.declared.set_response(StatusCode::OK, ResponseHeaders::Revision, vec![(JSON, schema)]);
        self
    }

    /// Adds an error response with a body of its own.
    pub(crate) fn refuses_with<T: ToSchema>(mut self, status: u16, about: &'static str) -> Self {
        let schema = self.declared.add_schema::<T>();
        self.own_refusals.push((status, about, schema));
        self
    }
}
