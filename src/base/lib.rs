//! The types that the server and the Rust client share.
//!
//! Every application that uses the client compiles this crate, so it depends on no other crate of the workspace.

pub mod clock;
pub mod date;
pub mod json;
pub mod secret;

/// Whether this is the development build. Ask here: it has no debug assertions in the other crates of the workspace.
pub const IS_DEV_BUILD: bool = cfg!(debug_assertions);
