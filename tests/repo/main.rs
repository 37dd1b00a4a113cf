//! Checks of the sources, the manual and the dependencies. They read files, and depend on no crate of Conclave.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "clippy lets tests do this, but not the functions that tests share"
)]

mod leases;
mod lints;
mod listed;
mod pages;
mod sources;
mod supply;
mod terms;
mod tidy;
mod vocabulary;

use std::path::Path;

/// The root of the repository.
fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap()
}
