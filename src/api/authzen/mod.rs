//! The AuthZEN Authorization API 1.0.
//!
//! Its operations are in the OpenAPI specification, under the tag `AuthZEN` and the paths `/access/v1/…`, with the IDs
//! `evaluate`, `evaluateMany`, `searchSubjects`, `searchResources` and `searchActions`. Errors are `text/plain`. They are
//! not in `Api::routes`.

pub(super) mod question;
