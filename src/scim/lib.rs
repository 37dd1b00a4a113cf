//! The SCIM 2.0 protocol (RFC 7643, RFC 7644): schemas, resources, filters, patches and queries, and a client ([`outbound`]).
//!
//! This crate knows JSON, and nothing of connections or of how users are stored. A resource is an [`Object`] in *canonical form*:
//! it has only attributes of the [`schema`], under their official names and with values of their types, and no `null`, empty
//! text or empty list. The attributes of the enterprise extension are at the top level; [`Selection::render`] nests them.
//!
//! Input is read as tolerantly as Microsoft Entra and Okta require. Errors name attributes and never quote their values,
//! which may be passwords.

pub mod discovery;
mod error;
mod filter;
mod members;
pub mod offboarding;
pub mod outbound;
mod patch;
mod path;
pub mod posix;
mod query;
pub mod resource;
pub mod schema;
mod selection;
mod value;

pub use error::{Error, ErrorKind, error_response};
pub use filter::{Filter, Index};
pub use members::{MAX_MEMBERS, MemberChange};
pub use patch::Patch;
pub use query::{Query, list_response};
pub use schema::ResourceType;
pub use selection::Selection;

/// A JSON object.
pub type Object = serde_json::Map<String, serde_json::Value>;

/// Lists the other spellings of an email address, in lower case. The server decides which they are.
pub type Spellings = fn(&str) -> Vec<String>;

/// The media type of all responses.
pub const MEDIA_TYPE: &str = "application/scim+json";

/// The longest request body, in bytes.
pub const MAX_BODY_BYTES: usize = 1 << 20;
