//! The settings of Keycloak's format that have a row of their own, because earlier releases must be able to read the others.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::mapper::{MappedClaim, Mapper, MapperSource};
use super::{KeycloakFormat, MAX_ROLES, check_audiences, check_scopes, check_words, is_word};
use crate::openid::client::{ClientId, MAX_ENTRIES};
use crate::openid::mapping::Source;
use crate::rows::tables;
use crate::{AccountId, Label, Read, Rejection};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct KeycloakExtras {
    /// Origins or `*`, besides those of the redirect URIs.
    pub web_origins: Vec<Label>,
    pub has_jwt_refresh_tokens: bool,
    /// Applies to prefixes.
    pub allows_any_loopback_port: bool,
    /// Whether a service account looks like a user, ID tokens have `jti`, and `email_verified` needs no address.
    pub has_complete_claims: bool,
    /// Granted on request, without a permission.
    pub optional_scopes: Vec<Label>,
    /// Default scopes that the claim `scope` does not name.
    pub hidden_scopes: Vec<Label>,
    /// Scopes that require one of these roles, by their old names.
    pub scope_roles: BTreeMap<Label, Vec<Label>>,
    /// The owners of roles `OWNER:NAME`, even if the account has no such client.
    pub role_clients: Vec<Label>,
    /// What a user's `sub` is instead of the ID.
    pub subject: Option<Source>,
    pub mappers: Vec<Mapper>,
    /// For SAML: a request for another `NameID` format gets the configured one instead of an error.
    pub forces_name_id_format: bool,
}

/// A change of one setting. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExtraSetting {
    WebOrigins(Vec<Label>),
    HasJwtRefreshTokens(bool),
    AllowsAnyLoopbackPort(bool),
    HasCompleteClaims(bool),
    OptionalScopes(Vec<Label>),
    HiddenScopes(Vec<Label>),
    ScopeRoles(BTreeMap<Label, Vec<Label>>),
    RoleClients(Vec<Label>),
    Subject(Option<Source>),
    Mappers(Vec<Mapper>),
    ForcesNameIdFormat(bool),
}

const MAX_MAPPERS: usize = 100;
const MAX_ROLE_CLIENTS: usize = 200;

impl KeycloakExtras {
    pub fn claims(&self) -> impl Iterator<Item = &MappedClaim> {
        self.mappers.iter().filter_map(Mapper::claim)
    }

    /// What the mappers and `sub` read of a user.
    pub(in crate::protocols::openid) fn list_sources(&self) -> Vec<Source> {
        let mut sources: Vec<Source> = self.subject.iter().cloned().collect();
        for claim in self.claims() {
            if let MapperSource::Common(source) = &claim.source {
                sources.push(source.clone());
            }
        }
        sources
    }

    pub(in crate::protocols::openid) fn set(&mut self, setting: ExtraSetting) {
        match setting {
            ExtraSetting::WebOrigins(origins) => self.web_origins = origins,
            ExtraSetting::HasJwtRefreshTokens(has) => self.has_jwt_refresh_tokens = has,
            ExtraSetting::AllowsAnyLoopbackPort(does) => self.allows_any_loopback_port = does,
            ExtraSetting::HasCompleteClaims(has) => self.has_complete_claims = has,
            ExtraSetting::OptionalScopes(scopes) => self.optional_scopes = scopes,
            ExtraSetting::HiddenScopes(scopes) => self.hidden_scopes = scopes,
            ExtraSetting::ScopeRoles(roles) => self.scope_roles = roles,
            ExtraSetting::RoleClients(clients) => self.role_clients = clients,
            ExtraSetting::Subject(source) => self.subject = source,
            ExtraSetting::Mappers(mappers) => self.mappers = mappers,
            ExtraSetting::ForcesNameIdFormat(does) => self.forces_name_id_format = does,
        }
    }

    pub(in crate::protocols::openid) fn check(&self, format: &KeycloakFormat) -> Result<(), Rejection> {
        let scope_roles: usize = self.scope_roles.values().map(|roles| roles.len().max(1)).sum();
        for (field, length, most) in [
            ("keycloak.web_origins", self.web_origins.len(), MAX_ENTRIES),
            ("keycloak.scope_roles", scope_roles, MAX_ROLES),
            ("keycloak.role_clients", self.role_clients.len(), MAX_ROLE_CLIENTS),
            ("keycloak.mappers", self.mappers.len(), MAX_MAPPERS),
        ] {
            if length > most {
                return Err(Rejection::invalid(field, &format!("must have at most {most} entries")));
            }
        }
        if !self.web_origins.iter().all(is_origin) {
            let rule = "must have `*`, or origins such as `https://app.example.com`, without a path";
            return Err(Rejection::invalid("keycloak.web_origins", rule));
        }
        if !matches!(self.subject, None | Some(Source::Login | Source::Email | Source::Attribute(_))) {
            return Err(Rejection::invalid(
                "keycloak.subject_from",
                "must be login, email or attributes.KEY",
            ));
        }

        check_words("keycloak.optional_scopes", &self.optional_scopes)?;
        check_scopes("keycloak.optional_scopes", &self.optional_scopes)?;
        check_words("keycloak.hidden_scopes", &self.hidden_scopes)?;
        check_not_standard("keycloak.hidden_scopes", self.hidden_scopes.iter())?;
        check_not_standard("keycloak.scope_roles", self.scope_roles.keys())?;

        let mapped = self.mappers.iter().filter_map(Mapper::audience);
        let audiences: Vec<Label> = format.audiences.iter().chain(mapped).cloned().collect();
        check_words("keycloak.mappers", &audiences)?;
        check_audiences("keycloak.mappers", &audiences)?;
        // The owner of a role becomes an audience.
        check_audiences("keycloak.role_clients", &self.role_clients)?;
        self.claims().try_for_each(MappedClaim::check)
    }
}

/// The defaults for a client without any.
pub fn extras_of(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<KeycloakExtras, Rejection> {
    let found = tables::CLIENT_KEYCLOAK_EXTRAS.get(rows, account, client.as_str().as_bytes())?;
    Ok(found.map_or_default(|row| row.value))
}

/// Every client may request these scopes, and Conclave reads them from its tokens.
fn check_not_standard<'s>(field: &str, mut scopes: impl Iterator<Item = &'s Label>) -> Result<(), Rejection> {
    if scopes.any(|scope| matches!(scope.as_str(), "openid" | "profile" | "email" | "offline_access")) {
        return Err(Rejection::invalid(
            field,
            "must not have `openid`, `profile`, `email` or `offline_access`",
        ));
    }
    Ok(())
}

fn is_origin(text: &Label) -> bool {
    let (_, host) = text.as_str().split_once("://").unwrap_or_default();
    text.as_str() == "*" || (is_word(text) && !host.is_empty() && !host.contains(['/', '*']))
}
