//! Decides which changes of a client require step-up authentication.

use super::client::{self, Client, ClientId, ClientSetting};
use super::{options, resource};
use crate::{Context, Rejection, level};

/// Whether any of the settings changes the client so that it can get more than before.
pub(super) fn is_needed(
    context: &Context<'_>,
    client: &ClientId,
    settings: &[ClientSetting],
) -> Result<bool, Rejection> {
    let before = options::of(context.rows, context.account, client)?;
    if before.with(settings).is_wider_than(&before) {
        return Ok(true);
    }
    let found = client::find(context.rows, context.account, client)?;
    if context.level >= level::OFFERED_SCOPES
        && found.as_ref().is_some_and(|row| resource::starts_offer(&row.value, &before, settings))
    {
        return Ok(true);
    }

    let counts = |client: &Client, setting: &ClientSetting| {
        widens(client, setting)
            || (context.level >= level::STEP_UP && loosens(client, setting))
            || (before.access.is_some() && releases_resource(client, setting))
    };
    Ok(found.is_some_and(|row| settings.iter().any(|setting| counts(&row.value, setting))))
}

/// The access rule of a client no longer protects a resource that the client gives up.
fn releases_resource(client: &Client, setting: &ClientSetting) -> bool {
    matches!(setting, ClientSetting::Resources(kept) if has_new(&client.resources, kept))
}

fn widens(client: &Client, setting: &ClientSetting) -> bool {
    match setting {
        ClientSetting::RedirectUris(uris) => has_new(uris, &client.redirect_uris),
        ClientSetting::Scopes(scopes) => has_new(scopes, &client.scopes),
        ClientSetting::OpenScopes(scopes) => has_new(scopes, &client.open_scopes),
        ClientSetting::GroupsClaim(claim) => *claim != client.groups_claim,
        ClientSetting::Keys(keys) => *keys != client.keys,
        ClientSetting::ActsAs(service) => service.is_some() && *service != client.acts_as,
        ClientSetting::IsEnabled(is_enabled) => *is_enabled && !client.is_enabled,
        ClientSetting::Name(_)
        | ClientSetting::LogoutUris(_)
        | ClientSetting::NoticeUri(_)
        | ClientSetting::HomePage(_)
        | ClientSetting::Grants(_)
        | ClientSetting::AsksConsent(_)
        | ClientSetting::IsWithoutPkce(_)
        | ClientSetting::Resources(_)
        | ClientSetting::ExchangesFor(_)
        | ClientSetting::NamesEndpoint(_)
        | ClientSetting::IsPushedOnly(_)
        | ClientSetting::IsKeyBound(_)
        | ClientSetting::Algorithm(_)
        | ClientSetting::Access(_)
        | ClientSetting::DefaultResource(_)
        | ClientSetting::DefaultScopes(_)
        | ClientSetting::Refresh(_)
        | ClientSetting::RepeatsAssertions(_)
        | ClientSetting::HasSmallIdTokens(_)
        | ClientSetting::Option(_) => false,
    }
}

/// Whether the setting removes a protection of the client, or lets it get tokens in another way or for another API.
fn loosens(client: &Client, setting: &ClientSetting) -> bool {
    match setting {
        ClientSetting::Grants(grants) => has_new(grants, &client.grants),
        ClientSetting::Resources(resources) => has_new(resources, &client.resources),
        ClientSetting::ExchangesFor(resources) => has_new(resources, &client.exchanges_for),
        ClientSetting::AsksConsent(asks) => !asks && client.asks_consent,
        ClientSetting::IsPushedOnly(is_so) => !is_so && client.is_pushed_only,
        ClientSetting::IsKeyBound(is_so) => !is_so && client.is_key_bound,
        ClientSetting::IsWithoutPkce(is_so) => *is_so && !client.is_without_pkce,
        ClientSetting::NamesEndpoint(may) => *may && !client.names_endpoint,
        ClientSetting::RepeatsAssertions(may) => *may && !client.repeats_assertions,
        ClientSetting::Name(_)
        | ClientSetting::RedirectUris(_)
        | ClientSetting::LogoutUris(_)
        | ClientSetting::NoticeUri(_)
        | ClientSetting::HomePage(_)
        | ClientSetting::Scopes(_)
        | ClientSetting::OpenScopes(_)
        | ClientSetting::Keys(_)
        | ClientSetting::GroupsClaim(_)
        | ClientSetting::ActsAs(_)
        | ClientSetting::Algorithm(_)
        | ClientSetting::Access(_)
        | ClientSetting::IsEnabled(_)
        | ClientSetting::DefaultResource(_)
        | ClientSetting::DefaultScopes(_)
        | ClientSetting::Refresh(_)
        | ClientSetting::HasSmallIdTokens(_)
        | ClientSetting::Option(_) => false,
    }
}

fn has_new<T: PartialEq>(wanted: &[T], present: &[T]) -> bool {
    wanted.iter().any(|one| !present.contains(one))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::openid::client::{ClientKeys, ClientType};
    use crate::openid::redirect::RedirectUri;
    use crate::{Label, Permission, ServiceId, Timestamp};

    #[test]
    fn a_client_is_loosened_only_by_a_real_change() {
        let (id, name) = (ClientId::parse("orders").unwrap(), Label::parse("Orders").unwrap());
        let apis = || vec![Label::parse("https://api.example.com").unwrap()];
        let strict = Client {
            grants: Vec::new(),
            asks_consent: true,
            is_pushed_only: true,
            is_key_bound: true,
            ..Client::new(id, name, ClientType::Confidential, Timestamp(1))
        };
        let grants =
            Client::new(strict.id.clone(), strict.name.clone(), strict.client_type, Timestamp(1)).grants;
        let loose = Client {
            grants: grants.clone(),
            resources: apis(),
            exchanges_for: apis(),
            asks_consent: false,
            is_pushed_only: false,
            is_key_bound: false,
            is_without_pkce: true,
            names_endpoint: true,
            repeats_assertions: true,
            ..strict.clone()
        };
        for setting in [
            ClientSetting::Grants(grants),
            ClientSetting::Resources(apis()),
            ClientSetting::ExchangesFor(apis()),
            ClientSetting::AsksConsent(false),
            ClientSetting::IsPushedOnly(false),
            ClientSetting::IsKeyBound(false),
            ClientSetting::IsWithoutPkce(true),
            ClientSetting::NamesEndpoint(true),
            ClientSetting::RepeatsAssertions(true),
        ] {
            assert!(loosens(&strict, &setting) && !loosens(&loose, &setting), "{setting:?}");
        }
        assert!(!loosens(&loose, &ClientSetting::AsksConsent(true)));
    }

    #[test]
    fn a_client_that_becomes_only_an_api_starts_to_offer_its_scopes() {
        let id = ClientId::parse("orders").unwrap();
        let api = Client {
            resources: vec![Label::parse("https://api.example.com").unwrap()],
            scopes: vec![Permission::parse("orders:read").unwrap()],
            ..Client::new(id, Label::parse("Orders").unwrap(), ClientType::Confidential, Timestamp(1))
        };
        let uri = RedirectUri::parse("https://app.example.com/").unwrap();
        let service = ServiceId::new(uuid::Uuid::from_u128(1));
        let usual = options::Options::default();

        for (addition, removal) in [
            (ClientSetting::RedirectUris(vec![uri]), ClientSetting::RedirectUris(Vec::new())),
            (ClientSetting::ActsAs(Some(service)), ClientSetting::ActsAs(None)),
            (ClientSetting::ExchangesFor(api.resources.clone()), ClientSetting::ExchangesFor(Vec::new())),
            (ClientSetting::Grants(vec![client::GrantType::DeviceCode]), ClientSetting::Grants(Vec::new())),
        ] {
            let mut client = api.clone();
            client.set(&addition);
            let mut settings = vec![removal];
            assert!(resource::starts_offer(&client, &usual, &settings), "{addition:?}");
            assert!(!resource::starts_offer(&api, &usual, &settings), "{addition:?}");

            settings.push(ClientSetting::Scopes(Vec::new()));
            assert!(!resource::starts_offer(&client, &usual, &settings), "{addition:?}");
        }
    }

    #[test]
    fn an_api_that_withholds_its_scopes_starts_no_offer_until_it_stops_that() {
        let id = ClientId::parse("orders").unwrap();
        let api = Client {
            resources: vec![Label::parse("https://api.example.com").unwrap()],
            ..Client::new(id, Label::parse("Orders").unwrap(), ClientType::Confidential, Timestamp(1))
        };
        let withholding = options::Options { withholds_scopes: true, ..options::Options::default() };

        let mut settings = vec![ClientSetting::Scopes(vec![Permission::parse("orders:read").unwrap()])];
        assert!(!resource::starts_offer(&api, &withholding, &settings));
        settings.push(ClientSetting::Option(options::ClientOption::WithholdsScopes(false)));
        assert!(resource::starts_offer(&api, &withholding, &settings));
    }

    #[test]
    fn an_application_may_lose_something_or_get_what_it_has() {
        let uri = |path: &str| RedirectUri::parse(&format!("https://app.example.com/{path}")).unwrap();
        let scope = |text: &str| Permission::parse(text).unwrap();
        let id = ClientId::parse("orders").unwrap();
        let (name, at) = (Label::parse("Orders").unwrap(), Timestamp(1));
        let client = Client {
            redirect_uris: vec![uri("a"), uri("b")],
            scopes: vec![scope("orders:read")],
            is_enabled: false,
            ..Client::new(id, name, ClientType::Confidential, at)
        };
        let service = ServiceId::new(uuid::Uuid::from_u128(1));
        for (setting, does) in [
            (ClientSetting::RedirectUris(vec![uri("b")]), false),
            (ClientSetting::RedirectUris(vec![uri("b"), uri("c")]), true),
            (ClientSetting::Scopes(vec![scope("orders:read")]), false),
            (ClientSetting::Scopes(vec![scope("orders:write")]), true),
            (ClientSetting::OpenScopes(vec![scope("orders:read")]), true),
            (ClientSetting::Keys(ClientKeys::None), false),
            (ClientSetting::Keys(ClientKeys::Inline("{}".to_owned())), true),
            (ClientSetting::ActsAs(None), false),
            (ClientSetting::ActsAs(Some(service)), true),
            (ClientSetting::IsEnabled(false), false),
            (ClientSetting::IsEnabled(true), true),
            (ClientSetting::AsksConsent(true), false),
        ] {
            assert_eq!(widens(&client, &setting), does, "{setting:?}");
        }
    }
}
