//! The members that let an application keep what it had at a previous provider.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::claims::{destination_names, destinations, source, source_name};
use super::mappers::MapperBody;
use super::{changed, label, texts, unless_empty};
use crate::domain::Label;
use crate::domain::openid::keycloak::{ExtraSetting, KeycloakFormat, KeycloakSetting};
use crate::domain::openid::options::{ClientOption, Options};
use crate::fields::RoleNameText;
use crate::http::Patch;
use crate::http::problem::Problem;

/// What `sub` is: the user's ID, or the ID at a previous provider for users who have one.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(in crate::native) enum SubjectClaim {
    Id,
    LegacyId,
}

/// The claims of a client's tokens: the standard ones, or those of Keycloak.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(in crate::native) enum TokenFormat {
    Standard,
    Keycloak,
}

/// The settings of `token_format: "keycloak"`. `null` restores the default of a member.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(in crate::native) struct KeycloakPatch {
    /// Scopes that are always granted, without a permission: at most 50. Default: `profile`, `email` and `roles`.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    scopes: Patch<Vec<String>>,
    /// The `aud` of access tokens: at most 50 client IDs or other texts. The access rules of these clients must admit the user.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    audiences: Patch<Vec<String>>,
    /// Whether `aud` also names each other client of which the token lists a role, if it admits the user. Default: `true`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    resolve_audiences: Patch<bool>,
    /// The roles that tokens may list besides the client's own: at most 500 names as in Keycloak, or `CLIENT:NAME`. Default: all.
    #[serde(default)]
    #[schema(value_type = Option<Vec<RoleNameText>>)]
    roles: Patch<Vec<String>>,
    /// The name of the claim with the groups of which the user is a direct member. Default: no such claim.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    groups_claim: Patch<String>,
    /// Whether that claim has paths such as `/staff/engineering`, and not `engineering`. Default: `true`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    group_paths: Patch<bool>,
    /// Where that claim goes: `id_token`, `userinfo` and `access_token`. Default: all three.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    groups_in: Patch<Vec<String>>,
    /// Scopes that are granted on request, without a permission.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    optional_scopes: Patch<Vec<String>>,
    /// Default scopes that the claim `scope` does not name.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    hidden_scopes: Patch<Vec<String>>,
    /// Scopes that require one of these roles, by their names in Keycloak.
    #[serde(default)]
    #[schema(value_type = Option<BTreeMap<String, Vec<String>>>)]
    scope_roles: Patch<BTreeMap<String, Vec<String>>>,
    /// Further claims, audiences and roles in its tokens: at most 100.
    #[serde(default)]
    #[schema(value_type = Option<Vec<MapperBody>>)]
    mappers: Patch<Vec<MapperBody>>,
    /// The owners of roles named `OWNER:NAME`, even if the account has no such client.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    role_clients: Patch<Vec<String>>,
    /// What `sub` is instead of the ID: `login`, `email` or `attributes.KEY`.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    subject_from: Patch<String>,
    /// Origins that may read token responses, besides those of the redirect URIs, or `*`.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    web_origins: Patch<Vec<String>>,
    /// Tokens from client credentials have the ID and name of the service account, and ID tokens have `jti`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    complete_claims: Patch<bool>,
    /// Refresh tokens have the shape of a JWT, as keycloak-js requires.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    jwt_refresh_tokens: Patch<bool>,
    /// A prefix on a loopback host accepts any port.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    any_loopback_port: Patch<bool>,
    /// For SAML: a request for another `NameID` format gets the configured one instead of an error.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    force_name_id_format: Patch<bool>,
}

impl KeycloakPatch {
    fn settings(self) -> Result<Vec<ClientOption>, Problem> {
        let labels = |list: Vec<String>, field: &str| {
            list.iter().map(|text| label(text, field)).collect::<Result<Vec<Label>, Problem>>()
        };
        let default = KeycloakFormat::default();
        let scopes = self.scopes.try_map(|list| labels(list, "keycloak.scopes"))?;
        let audiences = self.audiences.try_map(|list| labels(list, "keycloak.audiences"))?;
        let roles = self.roles.try_map(|list| labels(list, "keycloak.roles"))?;
        let groups_claim = self.groups_claim.try_map(|name| label(&name, "keycloak.groups_claim"))?;
        let groups_in = self.groups_in.try_map(|names| destinations(&names, "keycloak.groups_in"))?;
        let settings = [
            scopes.or(default.scopes).map(KeycloakSetting::Scopes),
            audiences.or(default.audiences).map(KeycloakSetting::Audiences),
            self.resolve_audiences.or(default.resolves_audiences).map(KeycloakSetting::ResolvesAudiences),
            changed(roles).map(KeycloakSetting::Roles),
            changed(groups_claim).map(KeycloakSetting::GroupsClaim),
            self.group_paths.or(default.has_group_paths).map(KeycloakSetting::HasGroupPaths),
            groups_in.or(default.groups_in).map(KeycloakSetting::GroupsIn),
        ];

        let optional_scopes =
            self.optional_scopes.try_map(|list| labels(list, "keycloak.optional_scopes"))?;
        let hidden_scopes = self.hidden_scopes.try_map(|list| labels(list, "keycloak.hidden_scopes"))?;
        let role_clients = self.role_clients.try_map(|list| labels(list, "keycloak.role_clients"))?;
        let web_origins = self.web_origins.try_map(|list| labels(list, "keycloak.web_origins"))?;
        let scope_roles = self.scope_roles.try_map(|all| {
            let mut parsed = BTreeMap::new();
            for (scope, names) in all {
                parsed.insert(label(&scope, "keycloak.scope_roles")?, labels(names, "keycloak.scope_roles")?);
            }
            Ok(parsed)
        })?;
        let subject = self.subject_from.try_map(|from| source(&from, "keycloak.subject_from"))?;
        let mappers = self
            .mappers
            .try_map(|list| list.into_iter().map(MapperBody::parse).collect::<Result<Vec<_>, _>>())?;
        let extras = [
            optional_scopes.or(Vec::new()).map(ExtraSetting::OptionalScopes),
            hidden_scopes.or(Vec::new()).map(ExtraSetting::HiddenScopes),
            role_clients.or(Vec::new()).map(ExtraSetting::RoleClients),
            web_origins.or(Vec::new()).map(ExtraSetting::WebOrigins),
            mappers.or(Vec::new()).map(ExtraSetting::Mappers),
            scope_roles.or(BTreeMap::new()).map(ExtraSetting::ScopeRoles),
            changed(subject).map(ExtraSetting::Subject),
            self.complete_claims.or(false).map(ExtraSetting::HasCompleteClaims),
            self.jwt_refresh_tokens.or(false).map(ExtraSetting::HasJwtRefreshTokens),
            self.any_loopback_port.or(false).map(ExtraSetting::AllowsAnyLoopbackPort),
            self.force_name_id_format.or(false).map(ExtraSetting::ForcesNameIdFormat),
        ];

        let extras = extras.into_iter().flatten().map(ClientOption::KeycloakExtra);
        Ok(settings.into_iter().flatten().map(ClientOption::Keycloak).chain(extras).collect())
    }
}

/// These members of a request.
pub(in crate::native) struct CompatibilityPatch {
    pub(in crate::native) token_format: Patch<TokenFormat>,
    pub(in crate::native) keycloak: Patch<KeycloakPatch>,
}

impl CompatibilityPatch {
    /// `token_format` comes last, so that `standard` wins over the settings of the other format.
    pub(super) fn options(self) -> Result<Vec<ClientOption>, Problem> {
        let keycloak = match self.keycloak {
            Patch::Keep => Vec::new(),
            Patch::Remove => vec![ClientOption::KeycloakFormat(false)],
            Patch::Set(patch) => patch.settings()?,
        };
        let is_keycloak = |format| ClientOption::KeycloakFormat(format == TokenFormat::Keycloak);
        Ok(keycloak.into_iter().chain(self.token_format.or(TokenFormat::Standard).map(is_keycloak)).collect())
    }
}

/// What an application has kept from a previous provider. Defaults are left out.
#[derive(Serialize, ToSchema)]
#[schema(as = ClientCompatibility)]
pub(super) struct CompatibilityView {
    /// Any redirect URI that begins with one of these is accepted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    redirect_prefixes: Option<Vec<String>>,
    /// Any post-logout redirect URI that begins with one of these is accepted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    logout_prefixes: Option<Vec<String>>,
    /// `legacy_id` if `sub` is the ID that an imported user had at the previous provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    subject: Option<SubjectClaim>,
    /// `keycloak` if tokens have the claims of Keycloak.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    token_format: Option<TokenFormat>,
    /// The settings of that format.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    keycloak: Option<KeycloakView>,
}

/// The settings of `token_format: "keycloak"`.
#[derive(Serialize, ToSchema)]
#[schema(as = KeycloakFormat)]
struct KeycloakView {
    /// Scopes that are always granted, without a permission.
    scopes: Vec<String>,
    /// The `aud` of access tokens.
    audiences: Vec<String>,
    /// Whether `aud` also names each other client of which the token lists a role.
    resolve_audiences: bool,
    /// The roles that tokens may list besides the client's own; `null` for all.
    roles: Option<Vec<RoleNameText>>,
    /// The name of the claim with the user's groups; `null` for none.
    groups_claim: Option<String>,
    /// Whether that claim has paths such as `/staff/engineering`.
    group_paths: bool,
    /// Where that claim goes.
    groups_in: Vec<String>,
    /// Scopes that are granted on request, without a permission.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    optional_scopes: Option<Vec<String>>,
    /// Default scopes that the claim `scope` does not name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    hidden_scopes: Option<Vec<String>>,
    /// Scopes that require one of these roles, by their names in Keycloak.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    scope_roles: Option<BTreeMap<String, Vec<String>>>,
    /// Further claims, audiences and roles in its tokens: at most 100.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    mappers: Option<Vec<MapperBody>>,
    /// The owners of roles named `OWNER:NAME`, even if the account has no such client.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    role_clients: Option<Vec<String>>,
    /// What `sub` is instead of the ID: `login`, `email` or `attributes.KEY`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    subject_from: Option<String>,
    /// Origins that may read token responses, besides those of the redirect URIs, or `*`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    web_origins: Option<Vec<String>>,
    /// Tokens from client credentials have the ID and name of the service account, and ID tokens have `jti`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    complete_claims: Option<bool>,
    /// Refresh tokens have the shape of a JWT, as keycloak-js requires.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    jwt_refresh_tokens: Option<bool>,
    /// A prefix on a loopback host accepts any port.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    any_loopback_port: Option<bool>,
    /// For SAML: a request for another `NameID` format gets the configured one instead of an error.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    force_name_id_format: Option<bool>,
}

impl CompatibilityView {
    pub(super) fn new(options: &Options) -> Self {
        let extras = &options.keycloak_extras;
        let scope_roles: BTreeMap<String, Vec<String>> =
            extras.scope_roles.iter().map(|(scope, roles)| (scope.to_string(), texts(roles))).collect();
        let keycloak = options.keycloak.as_ref().map(|format| KeycloakView {
            scopes: texts(&format.scopes),
            audiences: texts(&format.audiences),
            resolve_audiences: format.resolves_audiences,
            roles: format.roles.as_ref().map(|roles| roles.iter().map(RoleNameText::new).collect()),
            groups_claim: format.groups_claim.as_ref().map(ToString::to_string),
            group_paths: format.has_group_paths,
            groups_in: destination_names(&format.groups_in),
            optional_scopes: unless_empty(texts(&extras.optional_scopes)),
            hidden_scopes: unless_empty(texts(&extras.hidden_scopes)),
            role_clients: unless_empty(texts(&extras.role_clients)),
            web_origins: unless_empty(texts(&extras.web_origins)),
            scope_roles: (!scope_roles.is_empty()).then_some(scope_roles),
            mappers: unless_empty(extras.mappers.iter().map(MapperBody::new).collect()),
            subject_from: extras.subject.as_ref().and_then(source_name),
            complete_claims: extras.has_complete_claims.then_some(true),
            jwt_refresh_tokens: extras.has_jwt_refresh_tokens.then_some(true),
            any_loopback_port: extras.allows_any_loopback_port.then_some(true),
            force_name_id_format: extras.forces_name_id_format.then_some(true),
        });
        Self {
            redirect_prefixes: unless_empty(texts(&options.prefixes.redirect)),
            logout_prefixes: unless_empty(texts(&options.prefixes.logout)),
            subject: options.has_legacy_subject.then_some(SubjectClaim::LegacyId),
            token_format: keycloak.is_some().then_some(TokenFormat::Keycloak),
            keycloak,
        }
    }
}
