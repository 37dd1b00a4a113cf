//! Sign-in through identity providers: Google, Microsoft Entra, GitHub, Apple and any OpenID Provider.
//!
//! The node that receives a callback talks to the provider and verifies its token. The result is an [`Assertion`]. Which user
//! it signs in is decided here, in log order, so nodes that race create one user and one identity.
//!
//! This module must not know tokens, discovery or cookies.

mod assertion;
mod changes;
mod command;
mod connect;
pub mod exclusive;
pub mod failure;
mod groups;
pub mod identity;
pub mod link;
pub mod provider;
pub(crate) mod restore;
pub mod sessions;
pub(crate) mod sign_in;

pub use assertion::{AssertedEmail, Assertion};
pub use changes::{GITHUB_API, MAX_DOMAINS, MAX_MAPPED_GROUPS, MAX_SCOPES, NewProvider, ProviderChanges};
pub use command::FederationCommand;
pub use connect::check_connect;
pub use groups::is_any_mapped;
pub use identity::Identity;
pub(crate) use link::clear;
pub use link::{Decision, Denial};
pub use provider::{GroupMapping, LinkPolicy, Provider, ProviderId, ProviderKind, ProviderRef, ProviderUrl};
pub use sessions::Via;
pub use sign_in::{ProviderProof, Step, Wanted, parse_detail};
