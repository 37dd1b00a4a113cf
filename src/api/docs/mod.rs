//! The OpenAPI specification and its browser, both served by this node from the binary.
//!
//! # Why
//! - In `/v1`, the access rule, body, query and response follow from the handler's signature (`contract`), so they cannot
//!   drift. The older APIs and AuthZEN name their types at the route (`untyped`). Texts, examples and further error
//!   statuses are declared at the route too (`operation`). A test parses the example of each request with its type.
//! - Only the files that the browser loads are served, and none comes from another host. Its page is part of this
//!   project, in `page/`: it fits a phone, and opens no group by default, because showing all operations takes seconds.

mod bounds;
mod contract;
mod document;
mod operation;
mod parameters;
mod problems;
#[cfg(test)]
mod tests;
mod untyped;

use std::borrow::Cow;
use std::sync::{Arc, LazyLock};

use bytes::Bytes;
use utoipa_swagger_ui::Config;
use warp::http::StatusCode;
use warp::http::header::{CACHE_CONTROL, CONTENT_TYPE, HeaderValue, LOCATION};
use warp::reply::Response;

pub(crate) use contract::{BodySchema, Contract, ResponseHeaders};
#[cfg(any(test, feature = "fuzzing"))]
pub use contract::{ReadsBody, ReadsQuery};
pub(super) use operation::{Operation, Section, routes_of};

use super::call::Call;
use super::{
    Answer, Api, LimitClass, Route, authzen, health, iam, in_class, keystone, native, rodmena, route,
};
use crate::http::problem::Problem;

/// The files that the browser loads.
const FILES: [&str; 8] = [
    "favicon-16x16.png",
    "favicon-32x32.png",
    "index.css",
    "index.html",
    "swagger-initializer.js",
    "swagger-ui-bundle.js",
    "swagger-ui-standalone-preset.js",
    "swagger-ui.css",
];

/// The files of the page in `page/`, with their types.
const PAGE: [(&str, &str, &str); 3] = [
    ("index.html", "text/html", include_str!("page/index.html")),
    ("index.css", "text/css", include_str!("page/index.css")),
    ("swagger-initializer.js", "text/javascript", include_str!("page/swagger-initializer.js")),
];

static DOCUMENT: LazyLock<Bytes> =
    LazyLock::new(|| document::document(&operations()).to_string().into_bytes().into());

/// The routes of the document and its browser. The document does not list them.
pub fn routes() -> Vec<Route> {
    let pages = vec![
        route!(GET "/openapi.json", open => openapi),
        route!(GET "/docs", open => entrance),
        route!(GET "/redoc", open => entrance),
        route!(GET "/docs/", open => page),
        route!(GET "/docs/{file}", open => file, file),
    ];
    in_class(LimitClass::Exempt, pages)
}

/// The document, as JSON.
pub fn document() -> &'static [u8] {
    &DOCUMENT
}

/// The parsers for the bodies and queries of all operations, for fuzzing.
#[cfg(any(test, feature = "fuzzing"))]
pub fn readers() -> (Vec<ReadsBody>, Vec<ReadsQuery>) {
    let sections = operations();
    let contracts = sections.iter().flat_map(|section| &section.operations).map(Operation::build_contract);
    let reads = contracts.map(|contract| (contract.reads_body, contract.reads_query));
    let (bodies, queries): (Vec<_>, Vec<_>) = reads.unzip();
    (bodies.into_iter().flatten().collect(), queries.into_iter().flatten().collect())
}

/// All operations, in a good reading order for new users.
fn operations() -> Vec<Section> {
    let probes = vec![iam::operations(), rodmena::operations(), health::operations()];
    [native::operations(), vec![authzen::operations()], keystone::operations(), probes].concat()
}

async fn openapi(_: &Api, _: &Call) -> Answer {
    let mut response = Response::new(DOCUMENT.clone().into());
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    Ok(response)
}

/// The page names its files relative to itself, so its path has to end in a slash. `/redoc` is where users of other
/// servers look for an API reference.
async fn entrance(_: &Api, _: &Call) -> Answer {
    let mut response = Response::default();
    *response.status_mut() = StatusCode::PERMANENT_REDIRECT;
    response.headers_mut().insert(LOCATION, HeaderValue::from_static("/docs/"));
    Ok(response)
}

async fn page(api: &Api, call: &Call) -> Answer {
    file(api, call, "index.html").await
}

async fn file(_: &Api, _: &Call, name: &str) -> Answer {
    let name = FILES.into_iter().find(|file| *file == name);
    let name = name.ok_or_else(|| Problem::not_found("There is no such file."))?;
    let (content, kind) = find(name).ok_or_else(|| {
        tracing::error!(name, "a file of the API reference is missing");
        Problem::internal()
    })?;
    let mut response = Response::new(content.into());
    if let Ok(kind) = HeaderValue::from_str(&kind) {
        response.headers_mut().insert(CONTENT_TYPE, kind);
    }
    // Browsers fetch a file again after an hour: not for each page, but soon after an update of the program.
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("max-age=3600"));
    Ok(response)
}

/// A file of the page, or of the browser itself, with its type.
fn find(name: &'static str) -> Option<(Bytes, String)> {
    if let Some((_, kind, text)) = PAGE.into_iter().find(|(own, ..)| *own == name) {
        return Some((Bytes::from_static(text.as_bytes()), kind.to_owned()));
    }
    let found = utoipa_swagger_ui::serve(name, Arc::new(Config::default())).ok().flatten()?;
    let content = match found.bytes {
        Cow::Borrowed(bytes) => Bytes::from_static(bytes),
        Cow::Owned(bytes) => bytes.into(),
    };
    Some((content, found.content_type))
}
