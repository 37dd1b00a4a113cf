//! Turns the members of a request into the settings that the log records. Most declare their own in `fields.rs`; here are those
//! that are nested, or that depend on each other.

use serde_json::Value;

use super::ClientPatch;
use super::choices::GrantRequest;
use super::declare::Context;
use super::values::https;
use crate::auth::jwks;
use crate::domain::Rejection;
use crate::domain::openid::client::{ClientKeys, ClientSetting, parse_name};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::native::client_options::{CompatibilityPatch, OptionsPatch};
use crate::native::references::Names;

pub(in crate::native) fn parse_settings(
    mut patch: ClientPatch,
    allows_http: bool,
    names: Names<'_>,
) -> Result<Vec<ClientSetting>, Problem> {
    let allows_http = allows_http || matches!(patch.allow_http, Patch::Set(true));
    let has_service = matches!(patch.service_account, Patch::Set(_));
    let mut settings = patch.take_settings(Context { allows_http, names })?;

    let options = OptionsPatch {
        access: patch.access,
        shared_groups: patch.shared_groups,
        launcher: patch.launcher,
        saml: patch.saml,
        proxy: patch.proxy,
        ldap: patch.ldap,
        claims: patch.claims,
        api_access: patch.api_access,
        compatibility: CompatibilityPatch { token_format: patch.token_format, keycloak: patch.keycloak },
    };
    settings.extend(options.settings(names)?);

    if let Some(name) = patch.name.kept("name")? {
        settings.push(ClientSetting::Name(parse_name(&name)?));
    }
    if let Some(grants) = patch.grant_types {
        settings.push(parse_grants(grants, has_service)?);
    }
    settings.extend(parse_keys(patch.jwks, patch.jwks_uri)?.map(ClientSetting::Keys));
    settings.extend(patch.enabled.kept("enabled")?.map(ClientSetting::IsEnabled));
    Ok(settings)
}

fn parse_grants(grants: Vec<GrantRequest>, has_service: bool) -> Result<ClientSetting, Rejection> {
    if !has_service && grants.iter().any(|grant| matches!(grant, GrantRequest::ClientCredentials)) {
        let how =
            "`client_credentials` requires `service_account`: the service account that the client acts as";
        return Err(Rejection::invalid("grant_types", how));
    }
    Ok(ClientSetting::Grants(grants.into_iter().filter_map(GrantRequest::stored).collect()))
}

fn parse_keys(inline: Patch<Value>, uri: Patch<String>) -> Result<Option<ClientKeys>, Rejection> {
    Ok(match (inline, uri) {
        (Patch::Keep, Patch::Keep) => None,
        (Patch::Set(keys), _) => {
            let keys = jwks::keep_public(&keys)
                .ok_or_else(|| Rejection::invalid("jwks", "a JWKS must have the form {\"keys\": [...]}"))?;
            Some(ClientKeys::Inline(keys.to_string()))
        }
        (_, Patch::Set(uri)) => Some(ClientKeys::At(https(&uri, "jwks_uri")?)),
        (Patch::Remove, _) | (_, Patch::Remove) => Some(ClientKeys::None),
    })
}
