//! Rejects wildcards in the URIs of a client. URIs are compared exactly, so a pattern would silently match nothing.
//!
//! This is checked where input is parsed, and not by commands: stored URIs from earlier releases stay valid.

use super::client::{Client, ClientKeys, ClientSetting};
use super::redirect::RedirectUri;
use crate::{Label, Rejection};

/// Checks the URIs in these settings, except those that `stored` already has in the same field.
///
/// # Errors
/// [`Rejection::Invalid`] with the field and the first URI that has a wildcard.
pub fn check_settings(settings: &[ClientSetting], stored: Option<&Client>) -> Result<(), Rejection> {
    let stored = stored.map_or_default(settings_with_uris);
    let known: Vec<_> = stored.iter().flat_map(uris_of).collect();
    let mut new = settings.iter().flat_map(uris_of).filter(|entry| !known.contains(entry));
    new.try_for_each(|(field, uri)| check(field, uri))
}

/// Checks one URI.
///
/// # Errors
/// [`Rejection::Invalid`] if it has a wildcard.
pub fn check(field: &str, uri: &str) -> Result<(), Rejection> {
    if uri.contains('*') {
        let rule =
            format!("URIs are compared exactly, so `*` in {uri} is not a wildcard: list each URI in full");
        return Err(Rejection::invalid(field, &rule));
    }
    Ok(())
}

fn settings_with_uris(client: &Client) -> Vec<ClientSetting> {
    vec![
        ClientSetting::RedirectUris(client.redirect_uris.clone()),
        ClientSetting::LogoutUris(client.logout_uris.clone()),
        ClientSetting::NoticeUri(client.notice_uri.clone()),
        ClientSetting::Keys(client.keys.clone()),
        ClientSetting::HomePage(client.home_page.clone()),
        ClientSetting::Resources(client.resources.clone()),
        ClientSetting::ExchangesFor(client.exchanges_for.clone()),
        ClientSetting::DefaultResource(client.default_resource.clone()),
    ]
}

/// The URIs in a setting, each with the name of its field in the API.
fn uris_of(setting: &ClientSetting) -> Vec<(&'static str, &str)> {
    let (field, uris): (_, Vec<&str>) = match setting {
        ClientSetting::RedirectUris(uris) => {
            ("redirect_uris", uris.iter().map(RedirectUri::as_str).collect())
        }
        ClientSetting::LogoutUris(uris) => ("logout_uris", uris.iter().map(RedirectUri::as_str).collect()),
        ClientSetting::NoticeUri(Some(uri)) => ("backchannel_logout_uri", vec![uri.as_str()]),
        ClientSetting::Keys(ClientKeys::At(uri)) => ("jwks_uri", vec![uri.as_str()]),
        ClientSetting::HomePage(Some(uri)) => ("home_page", vec![uri.as_str()]),
        ClientSetting::Resources(uris) => ("resources", uris.iter().map(Label::as_str).collect()),
        ClientSetting::ExchangesFor(uris) => ("exchange_to", uris.iter().map(Label::as_str).collect()),
        ClientSetting::DefaultResource(Some(uri)) => ("default_resource", vec![uri.as_str()]),
        ClientSetting::NoticeUri(None)
        | ClientSetting::Keys(ClientKeys::None | ClientKeys::Inline(_))
        | ClientSetting::HomePage(None)
        | ClientSetting::DefaultResource(None)
        | ClientSetting::Name(_)
        | ClientSetting::Grants(_)
        | ClientSetting::AsksConsent(_)
        | ClientSetting::IsWithoutPkce(_)
        | ClientSetting::Scopes(_)
        | ClientSetting::NamesEndpoint(_)
        | ClientSetting::IsPushedOnly(_)
        | ClientSetting::IsKeyBound(_)
        | ClientSetting::ActsAs(_)
        | ClientSetting::Algorithm(_)
        | ClientSetting::Access(_)
        | ClientSetting::IsEnabled(_)
        | ClientSetting::OpenScopes(_)
        | ClientSetting::DefaultScopes(_)
        | ClientSetting::Refresh(_)
        | ClientSetting::RepeatsAssertions(_)
        | ClientSetting::HasSmallIdTokens(_)
        | ClientSetting::GroupsClaim(_)
        | ClientSetting::Option(_) => return Vec::new(),
    };
    uris.into_iter().map(|uri| (field, uri)).collect()
}
