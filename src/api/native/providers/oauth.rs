//! The fields of providers that speak OpenID Connect or OAuth.

use std::mem::take;

use super::request::{ProviderRequest, labels, optional_label};
use super::{ProviderView, texts};
use crate::app::federation::is_apple_key;
use crate::domain::federation::{OAuth, OAuthChanges, OAuthKind, ProviderUrl};
use crate::domain::{Rejection, Sealed};
use crate::fields::PasswordText;
use crate::http::problem::Problem;
use crate::secret::Secret;

/// Entra's secrets have 40 characters, and Apple's keys about 260.
const MAX_SECRET_BYTES: usize = 4_096;

/// A view with only these fields.
pub(super) fn describe(oauth: &OAuth) -> ProviderView {
    ProviderView {
        issuer: Some(oauth.issuer.as_str().to_owned()),
        api_url: oauth.api_url.as_ref().map(|url| url.as_str().to_owned()),
        client_id: Some(oauth.client_id.to_string()),
        team_id: oauth.team_id.as_ref().map(ToString::to_string),
        key_id: oauth.key_id.as_ref().map(ToString::to_string),
        scopes: Some(texts(&oauth.scopes)),
        tenants: Some(texts(&oauth.tenants)),
        ..ProviderView::default()
    }
}

/// Takes these fields out of the request.
pub(super) fn changes(
    request: &mut ProviderRequest,
    kind: OAuthKind,
    seal: impl FnOnce(&Secret<String>) -> Result<Sealed, Problem>,
) -> Result<OAuthChanges, Problem> {
    let url =
        |field: &str, text: Option<String>| text.map(|text| ProviderUrl::parse(field, &text)).transpose();
    let default_scopes = kind.default_scopes().iter().map(|scope| (*scope).to_owned()).collect();
    Ok(OAuthChanges {
        secret: secret(request, kind)?.map(seal).transpose()?,
        issuer: url("issuer", request.issuer.take())?,
        api_url: url("api_url", request.api_url.take())?,
        client_id: optional_label("client_id", request.client_id.take().as_deref())?,
        team_id: optional_label("team_id", request.team_id.take().as_deref())?,
        key_id: optional_label("key_id", request.key_id.take().as_deref())?,
        scopes: labels("scopes", take(&mut request.scopes).or(default_scopes))?,
        tenants: labels("tenants", take(&mut request.tenants).or(Vec::new()))?,
    })
}

fn secret(request: &ProviderRequest, kind: OAuthKind) -> Result<Option<&Secret<String>>, Rejection> {
    let is_short = |secret: &PasswordText| (1..=MAX_SECRET_BYTES).contains(&secret.expose().len());
    let (field, rule) = match (kind == OAuthKind::Apple, &request.client_secret, &request.private_key) {
        (true, Some(_), _) => {
            ("client_secret", "Apple requires `team_id`, `key_id` and `private_key` instead")
        }
        (false, _, Some(_)) => ("private_key", "this applies only to providers of the kind `apple`"),
        (true, None, Some(key)) if !is_short(key) || !is_apple_key(key.expose()) => {
            ("private_key", "this must be the whole content of the .p8 file from Apple")
        }
        (false, Some(secret), None) if !is_short(secret) || secret.expose().contains(char::is_control) => {
            ("client_secret", "a client secret must have 1 to 4096 bytes and no control characters")
        }
        (_, secret, key) => return Ok(secret.as_deref().or(key.as_deref())),
    };
    Err(Rejection::invalid(field, rule))
}
