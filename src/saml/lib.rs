//! SAML 2.0 Web Browser SSO for both roles: messages, bindings, metadata, XML signatures and XML encryption.
//!
//! This crate does no I/O and has no clock: times and IDs are arguments. [`idp`] has the messages of an identity provider,
//! [`sp`] those of a service provider. `docs/internals/architecture.md` lists the eight rules that comments here refer to.
//!
//! # Why not an existing crate
//!
//! `samael` needs OpenSSL and xmlsec1. `gamlastan` and `xml-sec` are young, large, and bring the `rsa` crate, which this
//! project bans. `bergshamra` runs on `aws-lc-rs`, but its API changes every month, and it has its own XML parser with
//! `unsafe` code. All of them implement the whole of XML Signature, whose flexibility causes most SAML vulnerabilities.
//! SAML needs one profile of it, which is a few hundred lines on top of `roxmltree`. All cryptography is by `aws-lc-rs`.

mod binding;
mod certificate;
mod encoding;
mod error;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzzing;
pub mod idp;
mod key;
mod message;
pub mod metadata;
pub mod sp;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;
mod time;
pub mod uri;
mod xml;

pub use binding::{Binding, Endpoint, Form, Incoming, Kind, MAX_RELAY_STATE_BYTES, Outgoing};
pub use certificate::Certificate;
pub use error::{Error, Rule};
pub use key::{GeneratedKey, PrivateKey};
pub use message::{Attribute, Header, NameId, Status, id_from};
pub use time::Time;

/// The largest XML document, after decoding and inflating.
pub const MAX_XML_BYTES: usize = 256 << 10;

/// The largest form body or query that carries a message.
pub const MAX_ENCODED_BYTES: usize = 512 << 10;
