//! The LDAP protocol, for servers and clients: messages (RFC 4511), distinguished names (RFC 4514) and filters (RFC 4515).
//!
//! This crate turns bytes into values and back. It knows nothing of sockets, or of how users are stored. To read a stream,
//! collect bytes until [`message_length`] reports a whole message, and pass that many to [`Message::decode`].
//!
//! The codec is our own, because LDAP needs only a small part of BER, and no library fits. `ldap3_proto` 0.9 logs the bytes of a
//! malformed message, which may be a bind with its password, and its filters hold only text, whereas Active Directory's
//! `objectGUID` and `objectSid` are binary. The parser of `ldap3` has no depth limit. Here only filters nest, up to
//! [`MAX_FILTER_DEPTH`], and errors never quote a message.

mod ber;
mod control;
mod dn;
mod filter;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzzing;
mod matching;
mod message;

pub use ber::{DecodeError, estimate_decoded_bytes, message_length};
pub use control::{Control, Page};
pub use dn::{Dn, DnError, Rdn, push_escaped};
pub use filter::{Assertion, Filter, FilterError, MAX_FILTER_DEPTH, MAX_FILTER_PARTS, Substrings, Test};
pub use matching::{TextTest, fold};
pub use message::{
    Attribute, Bind, Compare, Credentials, Entry, EntryWriter, LdapResult, Message, Modification, Modify,
    Operation, Request, Response, ResultCode, Scope, Search, SecretBytes, Write,
};

/// The object identifiers of extensions.
pub mod oid {
    /// An extended request that starts TLS on the connection (RFC 4511).
    pub const START_TLS: &str = "1.3.6.1.4.1.1466.20037";
    /// An extended response with the message ID 0, after which the server closes the connection (RFC 4511).
    pub const NOTICE_OF_DISCONNECTION: &str = "1.3.6.1.4.1.1466.20036";
    /// An extended request for the bound identity (RFC 4532).
    pub const WHO_AM_I: &str = "1.3.6.1.4.1.4203.1.11.3";
    /// An extended request that changes a password (RFC 3062).
    pub const PASSWORD_MODIFY: &str = "1.3.6.1.4.1.4203.1.11.1";
    /// The control for paged results (RFC 2696).
    pub const PAGED_RESULTS: &str = "1.2.840.113556.1.4.319";
    /// The control that treats referrals as ordinary entries (RFC 3296). Java's JNDI sends it with every request.
    pub const MANAGE_DSA_IT: &str = "2.16.840.1.113730.3.4.2";
}
