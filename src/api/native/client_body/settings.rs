//! Turns the members of a request into the settings that the log records.

use std::mem::take;

use super::ClientPatch;
use super::choices::{
    AudienceRequest, ClaimsRequest, ConsentRequest, GrantRequest, GroupsClaimRequest, PkceRequest,
    ReuseRequest,
};
use super::values::{
    MAX_REFRESH_SECS, backchannel, checked_lifetime, https, lifetime, permissions, uris, web_page,
};
use crate::api::native::client_options::{CompatibilityPatch, OptionsPatch};
use crate::api::native::references::Names;
use crate::app::openid::keys::MAX_ACCESS_SECS;
use crate::auth::jwks;
use crate::domain::openid::client::{ClientKeys, ClientSetting, GroupsClaim, parse_name};
use crate::domain::{Label, Rejection};
use crate::http::Patch;
use crate::http::problem::Problem;

pub(in crate::api::native) fn parse_settings(
    mut patch: ClientPatch,
    allows_http: bool,
    names: Names<'_>,
) -> Result<Vec<ClientSetting>, Problem> {
    let allows_http = allows_http || matches!(patch.allow_http, Patch::Set(true));
    let mut settings = settings_of_tokens(&mut patch)?;
    settings.extend(options_of(&mut patch)?.settings(names)?);
    if let Some(name) = patch.name.kept("name")? {
        settings.push(ClientSetting::Name(parse_name(&name)?));
    }
    if let Some(texts) = patch.redirect_uris {
        settings.push(ClientSetting::RedirectUris(uris(&texts, "redirect_uris", allows_http)?));
    }
    if let Some(texts) = patch.logout_uris {
        settings.push(ClientSetting::LogoutUris(uris(&texts, "logout_uris", allows_http)?));
    }
    match patch.backchannel_logout_uri {
        Patch::Keep => {}
        Patch::Remove => settings.push(ClientSetting::NoticeUri(None)),
        Patch::Set(uri) => {
            settings.push(ClientSetting::NoticeUri(Some(backchannel(&uri, allows_http)?)));
        }
    }
    match patch.home_page {
        Patch::Keep => {}
        Patch::Remove => settings.push(ClientSetting::HomePage(None)),
        Patch::Set(page) => settings.push(ClientSetting::HomePage(Some(web_page(&page, "home_page")?))),
    }
    if let Some(grants) = patch.grant_types {
        let is_program = grants.iter().any(|grant| matches!(grant, GrantRequest::ClientCredentials));
        if is_program && !matches!(patch.service_account, Patch::Set(_)) {
            let how = "`client_credentials` requires `service_account`: the service account that the client acts as";
            return Err(Rejection::invalid("grant_types", how).into());
        }
        settings.push(ClientSetting::Grants(grants.into_iter().filter_map(GrantRequest::stored).collect()));
    }
    if let Some(consent) = patch.consent.kept("consent")? {
        settings.push(ClientSetting::AsksConsent(matches!(consent, ConsentRequest::Ask)));
    }
    if let Some(pkce) = patch.pkce.kept("pkce")? {
        settings.push(ClientSetting::IsWithoutPkce(matches!(pkce, PkceRequest::Optional)));
    }
    if let Some(scopes) = patch.scopes {
        settings.push(ClientSetting::Scopes(permissions(&scopes, "scopes")?));
    }
    if let Some(resources) = patch.resources {
        let resources = resources.iter().map(|resource| Label::parse(resource)).collect::<Result<_, _>>()?;
        settings.push(ClientSetting::Resources(resources));
    }
    if let Some(resources) = patch.exchange_to {
        let resources = resources.iter().map(|resource| Label::parse(resource)).collect::<Result<_, _>>()?;
        settings.push(ClientSetting::ExchangesFor(resources));
    }
    match (patch.jwks, patch.jwks_uri) {
        (Patch::Keep, Patch::Keep) => {}
        (Patch::Set(keys), _) => {
            let keys = jwks::keep_public(&keys)
                .ok_or_else(|| Rejection::invalid("jwks", "a JWKS must have the form {\"keys\": [...]}"))?;
            settings.push(ClientSetting::Keys(ClientKeys::Inline(keys.to_string())));
        }
        (_, Patch::Set(uri)) => settings.push(ClientSetting::Keys(ClientKeys::At(https(&uri, "jwks_uri")?))),
        (Patch::Remove, _) | (_, Patch::Remove) => settings.push(ClientSetting::Keys(ClientKeys::None)),
    }
    if let Some(audience) = patch.assertion_audience.kept("assertion_audience")? {
        settings.push(ClientSetting::NamesEndpoint(matches!(audience, AudienceRequest::TokenEndpoint)));
    }
    let is_only = patch.require_pushed_authorization_requests;
    if let Some(is_only) = is_only.kept("require_pushed_authorization_requests")? {
        settings.push(ClientSetting::IsPushedOnly(is_only));
    }
    if let Some(is_bound) = patch.dpop_bound_access_tokens.kept("dpop_bound_access_tokens")? {
        settings.push(ClientSetting::IsKeyBound(is_bound));
    }
    match patch.service_account {
        Patch::Keep => {}
        Patch::Remove => settings.push(ClientSetting::ActsAs(None)),
        Patch::Set(name) => {
            let service = names.service(&name)?;
            settings.push(ClientSetting::ActsAs(Some(service)));
        }
    }
    if let Some(is_enabled) = patch.enabled.kept("enabled")? {
        settings.push(ClientSetting::IsEnabled(is_enabled));
    }
    Ok(settings)
}

fn options_of(patch: &mut ClientPatch) -> Result<OptionsPatch, Problem> {
    let idle = |seconds| Ok(checked_lifetime(seconds, "refresh_idle_seconds", MAX_REFRESH_SECS)?);
    Ok(OptionsPatch {
        access: take(&mut patch.access),
        shared_groups: take(&mut patch.shared_groups),
        launcher: take(&mut patch.launcher),
        saml: take(&mut patch.saml),
        proxy: take(&mut patch.proxy),
        ldap: take(&mut patch.ldap),
        claims: take(&mut patch.claims),
        api_access: take(&mut patch.api_access),
        always_scopes: take(&mut patch.always_scopes)
            .try_map(|scopes| permissions(&scopes, "always_scopes"))?,
        refresh_idle: take(&mut patch.refresh_idle_seconds).try_map(idle)?,
        allow_http: take(&mut patch.allow_http),
        recipe: take(&mut patch.recipe),
        compatibility: CompatibilityPatch {
            redirect_prefixes: take(&mut patch.redirect_prefixes),
            logout_prefixes: take(&mut patch.logout_prefixes),
            subject: take(&mut patch.subject),
            token_format: take(&mut patch.token_format),
            keycloak: take(&mut patch.keycloak),
        },
    })
}

/// The token settings that a request changes.
fn settings_of_tokens(patch: &mut ClientPatch) -> Result<Vec<ClientSetting>, Problem> {
    let mut settings = Vec::new();
    if let Some(algorithm) = take(&mut patch.algorithm).kept("algorithm")? {
        settings.push(ClientSetting::Algorithm(algorithm.into()));
    }
    let access = take(&mut patch.access_token_seconds);
    settings.extend(lifetime(access, "access_token_seconds", MAX_ACCESS_SECS, ClientSetting::Access)?);
    let refresh = take(&mut patch.refresh_token_seconds);
    settings.extend(lifetime(refresh, "refresh_token_seconds", MAX_REFRESH_SECS, ClientSetting::Refresh)?);
    if let Some(scopes) = take(&mut patch.default_scopes) {
        settings.push(ClientSetting::DefaultScopes(permissions(&scopes, "default_scopes")?));
    }
    if let Some(scopes) = take(&mut patch.open_scopes) {
        settings.push(ClientSetting::OpenScopes(permissions(&scopes, "open_scopes")?));
    }
    match take(&mut patch.default_resource) {
        Patch::Keep => {}
        Patch::Remove => settings.push(ClientSetting::DefaultResource(None)),
        Patch::Set(text) => settings.push(ClientSetting::DefaultResource(Some(Label::parse(&text)?))),
    }
    if let Some(reuse) = take(&mut patch.assertion_reuse).kept("assertion_reuse")? {
        settings.push(ClientSetting::RepeatsAssertions(matches!(reuse, ReuseRequest::UntilExpiry)));
    }
    if let Some(claims) = take(&mut patch.id_token_claims).kept("id_token_claims")? {
        settings.push(ClientSetting::HasSmallIdTokens(matches!(claims, ClaimsRequest::Minimal)));
    }
    if let Some(claim) = take(&mut patch.groups_claim).kept("groups_claim")? {
        settings.push(ClientSetting::GroupsClaim(match claim {
            GroupsClaimRequest::Roles => GroupsClaim::Roles,
            GroupsClaimRequest::Groups => GroupsClaim::Groups,
        }));
    }
    Ok(settings)
}
