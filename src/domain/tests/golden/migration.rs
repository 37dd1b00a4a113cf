//! Samples of what applications keep from a previous provider.

use super::samples::{label, name};
use crate::openid::client::{ClientId, ClientType, NewClient};
use crate::openid::imported::{ImportMark, ImportedClient, ImportedService};
use crate::openid::keycloak::mapper::{
    ClaimPlace, JsonType, MappedClaim, Mapper, MapperEffect, MapperSource,
};
use crate::openid::keycloak::{ExtraSetting, KeycloakExtras, KeycloakFormat, KeycloakSetting};
use crate::openid::mapping::{Destination, Source};
use crate::openid::options::ClientOption;
use crate::openid::prefix::Prefixes;
use crate::openid::profile::SecurityProfile;
use crate::openid::redirect::RedirectUri;
use crate::openid::secret::ClientSecretId;
use crate::{RoleName, ServiceId};

pub(super) fn prefixes() -> Prefixes {
    let list = |text| vec![RedirectUri::parse(text).unwrap()];
    Prefixes { redirect: list("https://a.example/"), logout: list("https://a.example/bye/") }
}

pub(super) fn keycloak_settings() -> Vec<KeycloakSetting> {
    vec![
        KeycloakSetting::Scopes(vec![label()]),
        KeycloakSetting::Audiences(vec![label()]),
        KeycloakSetting::ResolvesAudiences(true),
        KeycloakSetting::Roles(Some(vec![label()])),
        KeycloakSetting::GroupsClaim(Some(label())),
        KeycloakSetting::HasGroupPaths(true),
        KeycloakSetting::GroupsIn(vec![Destination::UserInfo]),
    ]
}

pub(super) fn keycloak() -> KeycloakFormat {
    KeycloakFormat {
        audiences: vec![label()],
        roles: Some(vec![label()]),
        groups_claim: Some(label()),
        has_group_paths: false,
        ..KeycloakFormat::default()
    }
}

pub(super) fn mapper_sources() -> Vec<MapperSource> {
    vec![
        MapperSource::Common(Source::Login),
        MapperSource::Locale,
        MapperSource::RealmRoles,
        MapperSource::ClientRoles(Some(label())),
        MapperSource::GroupNames,
        MapperSource::GroupPaths,
    ]
}

pub(super) fn mapper_effects() -> Vec<MapperEffect> {
    let claim = MappedClaim {
        name: label(),
        source: MapperSource::RealmRoles,
        prefix: Some(label()),
        json_type: Some(JsonType::String),
        is_list: true,
        places: vec![ClaimPlace::Introspection],
    };
    vec![MapperEffect::Claim(claim), MapperEffect::Audience(label()), MapperEffect::Role(label())]
}

pub(super) fn keycloak_extras() -> KeycloakExtras {
    KeycloakExtras {
        web_origins: vec![label()],
        has_jwt_refresh_tokens: true,
        allows_any_loopback_port: false,
        has_complete_claims: true,
        forces_name_id_format: true,
        optional_scopes: vec![label()],
        hidden_scopes: Vec::new(),
        scope_roles: [(label(), vec![label()])].into(),
        role_clients: vec![label()],
        subject: Some(Source::Login),
        mappers: mapper_effects().into_iter().map(|effect| Mapper { scope: Some(label()), effect }).collect(),
    }
}

pub(super) fn extra_settings() -> Vec<ExtraSetting> {
    let extras = keycloak_extras();
    vec![
        ExtraSetting::WebOrigins(extras.web_origins),
        ExtraSetting::HasJwtRefreshTokens(true),
        ExtraSetting::AllowsAnyLoopbackPort(true),
        ExtraSetting::HasCompleteClaims(true),
        ExtraSetting::OptionalScopes(extras.optional_scopes),
        ExtraSetting::HiddenScopes(vec![label()]),
        ExtraSetting::ScopeRoles(extras.scope_roles),
        ExtraSetting::RoleClients(extras.role_clients),
        ExtraSetting::Subject(extras.subject),
        ExtraSetting::Mappers(extras.mappers),
        ExtraSetting::ForcesNameIdFormat(true),
    ]
}

pub(super) fn options() -> Vec<ClientOption> {
    vec![
        ClientOption::RedirectPrefixes(prefixes().redirect),
        ClientOption::LogoutPrefixes(prefixes().logout),
        ClientOption::LegacySubject(true),
        ClientOption::KeycloakFormat(true),
        ClientOption::Keycloak(KeycloakSetting::ResolvesAudiences(true)),
        ClientOption::AllowsPreflights(true),
        ClientOption::KeycloakExtra(ExtraSetting::HasCompleteClaims(true)),
        ClientOption::Profile(Some(SecurityProfile::Fapi2)),
        ClientOption::SendsAddress(true),
        ClientOption::ContactUrl(Some(label())),
        ClientOption::WithholdsScopes(true),
        ClientOption::RevokesOnLostClaims(true),
        ClientOption::IdRanges(Some(super::ldap::id_ranges())),
        ClientOption::KeepsNoAccounts(true),
        ClientOption::Organizations(crate::organization::access::Mode::Required),
        ClientOption::OrganizationSignUp(true),
        ClientOption::Theme(Some(super::themes::name())),
        ClientOption::SignInUrl(Some(label())),
        ClientOption::SharesSessions(true),
    ]
}

pub(super) fn mark() -> ImportMark {
    ImportMark { weak_secret: Some(ClientSecretId(uuid::Uuid::from_u128(7))) }
}

pub(super) fn imported_client() -> ImportedClient {
    let id = ClientId::parse("shop").unwrap();
    let client = NewClient { id, client_type: ClientType::Confidential, settings: Vec::new(), secret: None };
    let roles = vec![RoleName::parse("editor").unwrap()];
    let service = ImportedService { id: ServiceId::new(uuid::Uuid::from_u128(8)), name: name(), roles };
    ImportedClient { client, has_weak_secret: true, service: Some(service) }
}
