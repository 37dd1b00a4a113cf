//! The members of a client that take one of a few words.

use serde::Deserialize;
use utoipa::ToSchema;

use crate::domain::openid::client::{ClientType, GrantType, GroupsClaim};
use crate::domain::openid::key::Algorithm;
use crate::domain::openid::profile::SecurityProfile;
use crate::domain::organization::access::Mode;

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(in crate::native) enum TypeRequest {
    Confidential,
    Public,
}

impl From<TypeRequest> for ClientType {
    fn from(requested: TypeRequest) -> Self {
        match requested {
            TypeRequest::Confidential => Self::Confidential,
            TypeRequest::Public => Self::Public,
        }
    }
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum PkceRequest {
    Required,
    Optional,
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
pub(super) enum AlgorithmRequest {
    #[serde(rename = "RS256")]
    Rs256,
    #[serde(rename = "ES256")]
    Es256,
}

impl From<AlgorithmRequest> for Algorithm {
    fn from(asked: AlgorithmRequest) -> Self {
        match asked {
            AlgorithmRequest::Rs256 => Self::Rs256,
            AlgorithmRequest::Es256 => Self::Es256,
        }
    }
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum AudienceRequest {
    Issuer,
    TokenEndpoint,
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum ReuseRequest {
    Never,
    UntilExpiry,
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum ClaimsRequest {
    All,
    Minimal,
}

/// A security profile: `fapi2` is that of FAPI 2.0.
#[derive(Clone, Copy, Deserialize, ToSchema)]
pub(super) enum SecurityProfileRequest {
    #[serde(rename = "fapi2")]
    Fapi2,
}

impl From<SecurityProfileRequest> for SecurityProfile {
    fn from(requested: SecurityProfileRequest) -> Self {
        match requested {
            SecurityProfileRequest::Fapi2 => Self::Fapi2,
        }
    }
}

/// The names in the claim `groups`: those of the user's roles, or of the user's groups.
#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum GroupsClaimRequest {
    Roles,
    Groups,
}

impl From<GroupsClaimRequest> for GroupsClaim {
    fn from(requested: GroupsClaimRequest) -> Self {
        match requested {
            GroupsClaimRequest::Roles => Self::Roles,
            GroupsClaimRequest::Groups => Self::Groups,
        }
    }
}

/// An OAuth grant type. Token exchange is enabled by `exchange_to` instead.
#[derive(Clone, Copy, Deserialize, ToSchema)]
pub(super) enum GrantRequest {
    #[serde(rename = "authorization_code")]
    AuthorizationCode,
    #[serde(rename = "refresh_token")]
    RefreshToken,
    #[serde(rename = "urn:ietf:params:oauth:grant-type:device_code", alias = "device_code")]
    DeviceCode,
    #[serde(rename = "client_credentials")]
    ClientCredentials,
}

impl GrantRequest {
    /// The grant type to store, if any.
    pub(super) const fn stored(self) -> Option<GrantType> {
        match self {
            Self::AuthorizationCode => Some(GrantType::AuthorizationCode),
            Self::RefreshToken => Some(GrantType::RefreshToken),
            Self::DeviceCode => Some(GrantType::DeviceCode),
            Self::ClientCredentials => None,
        }
    }
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum ConsentRequest {
    Never,
    Ask,
}

/// Whether users sign in to an organization: never, if they have one, or always.
#[derive(Clone, Copy, Deserialize, ToSchema)]
#[schema(as = OrganizationsMode)]
#[serde(rename_all = "snake_case")]
pub(super) enum OrganizationsRequest {
    Off,
    Optional,
    Required,
}

impl From<OrganizationsRequest> for Mode {
    fn from(requested: OrganizationsRequest) -> Self {
        match requested {
            OrganizationsRequest::Off => Self::Off,
            OrganizationsRequest::Optional => Self::Optional,
            OrganizationsRequest::Required => Self::Required,
        }
    }
}
