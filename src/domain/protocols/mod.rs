//! The stored side of OIDC, SAML, LDAP and SCIM, in both directions. Their messages are parsed in other crates.

pub mod directory;
pub mod federation;
pub mod ldap;
pub mod openid;
pub mod provisioning;
pub mod saml;
