//! The responses of typed handlers. Each type writes its response, and describes it.
//!
//! A constructor serializes the body at once, so a body may borrow from the handler.

use std::marker::PhantomData;

use serde::Serialize;
use utoipa::ToSchema;
use warp::http::{HeaderName, HeaderValue, StatusCode};
use warp::reply::Response;

use crate::docs::{BodySchema, Contract, ResponseHeaders};
use crate::http::json;
use crate::reply::{self, Page};

/// The response of a typed handler that succeeds.
pub(crate) trait Output {
    fn into_response(self) -> Response;

    fn describe(contract: &mut Contract);
}

/// Declares a response with the JSON body `T`.
macro_rules! json_output {
    ($(#[$doc:meta])* $name:ident: $status:ident, $headers:ident) => {
        $(#[$doc])*
        pub(crate) struct $name<T>(Response, PhantomData<fn(T)>);

        impl<T> $name<T> {
            const STATUS: StatusCode = StatusCode::$status;
        }

        impl<T: BodySchema> Output for $name<T> {
            fn into_response(self) -> Response {
                self.0
            }

            fn describe(contract: &mut Contract) {
                contract.set_json_response::<T>(Self::STATUS, ResponseHeaders::$headers);
            }
        }
    };
}

json_output! {
    /// The data at a revision.
    Shown: OK, Revision
}

impl<T: Serialize> Shown<T> {
    pub(crate) fn new(revision: u64, body: &T) -> Self {
        Self(reply::at(revision, Self::STATUS, body), PhantomData)
    }

    /// Adds a header that the specification does not list.
    pub(crate) fn with_header(mut self, name: HeaderName, value: HeaderValue) -> Self {
        self.0.headers_mut().insert(name, value);
        self
    }
}

json_output! {
    /// One resource, with the revision of its last change as its `ETag`.
    Tagged: OK, Tagged
}

impl<T: Serialize> Tagged<T> {
    pub(crate) fn new(revision: u64, tag: u64, body: &T) -> Self {
        Self(reply::tagged(revision, tag, Self::STATUS, body), PhantomData)
    }
}

json_output! {
    /// A new resource, with its `ETag` and `Location`.
    Created: CREATED, Located
}

impl<T: Serialize> Created<T> {
    pub(crate) fn new(revision: u64, tag: u64, location: &str, body: &T) -> Self {
        Self(reply::created(revision, tag, location, body), PhantomData)
    }
}

json_output! {
    /// A new resource with an `ETag`, but without a `Location`.
    Added: CREATED, Tagged
}

impl<T: Serialize> Added<T> {
    pub(crate) fn new(revision: u64, tag: u64, body: &T) -> Self {
        Self(reply::tagged(revision, tag, Self::STATUS, body), PhantomData)
    }
}

json_output! {
    /// Something new that has neither, such as a secret.
    Issued: CREATED, Revision
}

impl<T: Serialize> Issued<T> {
    pub(crate) fn new(revision: u64, body: &T) -> Self {
        Self(reply::at(revision, Self::STATUS, body), PhantomData)
    }
}

json_output! {
    /// The work continues after the response.
    Accepted: ACCEPTED, Revision
}

impl<T: Serialize> Accepted<T> {
    pub(crate) fn new(revision: u64, body: &T) -> Self {
        Self(reply::at(revision, Self::STATUS, body), PhantomData)
    }
}

/// A response without a revision: it shows no rows, or must not tell strangers whether something was written.
pub(crate) struct Unstamped<T, const STATUS: u16 = 200>(Response, PhantomData<fn(T)>);

impl<T: Serialize, const STATUS: u16> Unstamped<T, STATUS> {
    pub(crate) fn new(body: &T) -> Self {
        Self(json::reply(StatusCode::from_u16(STATUS).unwrap_or_default(), body), PhantomData)
    }
}

impl<T: BodySchema, const STATUS: u16> Output for Unstamped<T, STATUS> {
    fn into_response(self) -> Response {
        self.0
    }

    fn describe(contract: &mut Contract) {
        contract
            .set_json_response::<T>(StatusCode::from_u16(STATUS).unwrap_or_default(), ResponseHeaders::None);
    }
}

/// One page of a list.
pub(crate) struct Listed<T>(Response, PhantomData<fn(T)>);

impl<T: Serialize> Listed<T> {
    pub(crate) fn new(revision: u64, page: &Page<T>) -> Self {
        Self(reply::at(revision, StatusCode::OK, page), PhantomData)
    }

    /// A list that has no further pages.
    pub(crate) fn whole(revision: u64, items: Vec<T>) -> Self {
        Self::new(revision, &Page { items, next: None })
    }
}

impl<T: ToSchema> Output for Listed<T> {
    fn into_response(self) -> Response {
        self.0
    }

    fn describe(contract: &mut Contract) {
        contract.set_page_response::<T>();
    }
}

/// 204, with this revision.
pub(crate) struct NoContent(pub(crate) u64);

impl Output for NoContent {
    fn into_response(self) -> Response {
        reply::empty(self.0)
    }

    fn describe(contract: &mut Contract) {
        contract.set_response(StatusCode::NO_CONTENT, ResponseHeaders::Revision, Vec::new());
    }
}

/// The response `J`, or with `format=csv` a table.
pub(crate) enum JsonOrCsv<J> {
    Json(J),
    Csv(Response),
}

impl<J: Output> Output for JsonOrCsv<J> {
    fn into_response(self) -> Response {
        match self {
            Self::Json(json) => json.into_response(),
            Self::Csv(table) => table,
        }
    }

    fn describe(contract: &mut Contract) {
        J::describe(contract);
        contract.add_csv_response();
    }
}

/// The response `N` for a new resource, or `E` if it existed already. The operation says when, with `if_existing`.
pub(crate) enum NewOrExisting<N, E> {
    New(N),
    Existing(E),
}

impl<N: Output, E: Output> Output for NewOrExisting<N, E> {
    fn into_response(self) -> Response {
        match self {
            Self::New(new) => new.into_response(),
            Self::Existing(existing) => existing.into_response(),
        }
    }

    fn describe(contract: &mut Contract) {
        E::describe(contract);
        contract.keep_response_for_existing();
        N::describe(contract);
    }
}

/// A stream or a file. The operation names its media type, with `gives_text` or `gives_bytes`.
pub(crate) struct RawResponse(pub(crate) Response);

impl Output for RawResponse {
    fn into_response(self) -> Response {
        self.0
    }

    fn describe(_contract: &mut Contract) {}
}
