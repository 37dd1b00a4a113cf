//! Sign-in through identity providers: Google, Microsoft Entra, GitHub, Apple, any OpenID Provider, and SAML 2.0.
//!
//! The node that receives a callback talks to the provider and verifies its token. The result is an [`Assertion`]. Which user
//! it signs in is decided here, in log order, so nodes that race create one user and one identity.
//!
//! This module must not know tokens, discovery or cookies.

mod assertion;
mod changes;
mod command;
mod connect;
pub mod enforcement;
pub mod exclusive;
pub mod failure;
pub mod former_owner;
pub(crate) mod groups;
pub mod identity;
pub mod link;
pub mod oauth;
mod of_organization;
pub mod options;
mod protocol;
pub mod provider;
pub(crate) mod restore;
pub mod routing;
mod saml;
pub mod sessions;
pub(crate) mod sign_in;

pub use assertion::{AssertedEmail, Assertion};
pub use changes::{MAX_DOMAINS, MAX_MAPPED_GROUPS, NewProvider, ProviderChanges};
pub use command::FederationCommand;
pub use connect::check_connect;
pub use enforcement::Enforcement;
pub use groups::{count_mapped_members, is_any_mapped};
pub use identity::Identity;
pub use link::{Decision, Denial};
pub use oauth::{GITHUB_API, MAX_SCOPES, OAuth, OAuthChanges, OAuthKind};
pub use options::ProviderOptions;
pub use protocol::{Protocol, ProtocolChanges, ProviderKind};
pub use provider::{GroupMapping, LinkPolicy, Provider, ProviderId, ProviderRef, ProviderUrl};
pub use routing::ProviderFlag;
pub use saml::{AttributeNames, Saml, SamlChanges};
pub use sessions::Via;
pub use sign_in::{ProviderProof, Step, Wanted, parse_detail};
