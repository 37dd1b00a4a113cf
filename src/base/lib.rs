//! The types that the server and the Rust client share.
//!
//! Every application that uses the client compiles this crate, so it depends on no other crate of the workspace.

pub mod clock;
pub mod date;
pub mod secret;
