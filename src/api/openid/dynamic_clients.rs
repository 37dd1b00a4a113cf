//! Endpoints for applications that register themselves (RFC 7591; OpenID Connect Dynamic Client Registration).

use serde::Deserialize;
use serde_json::{Value, json};
use warp::http::StatusCode;

use super::protocol::challenged;
use super::token::{refused, refused_with, unkept};
use super::{issuer_urls, with_query};
use crate::app::Failure;
use crate::app::openid::IssuerUrls;
use crate::app::openid::registration::{Registration, RegistrationDetails, compact_keys};
use crate::app::openid::request::OAuthError;
use crate::call::Call;
use crate::domain::Rejection;
use crate::domain::openid::client::{ClientKeys, GrantType, parse_name};
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::{pattern, settings};
use crate::http::json::{or_default, set};
use crate::replica::Consistency;
use crate::{Answer, Api};

/// The metadata that an application registers (RFC 7591). Unknown members are ignored.
#[derive(Deserialize)]
struct ClientMetadata {
    client_name: Option<String>,
    #[serde(default, deserialize_with = "or_default")]
    redirect_uris: Vec<String>,
    token_endpoint_auth_method: Option<String>,
    #[serde(default, deserialize_with = "or_default")]
    grant_types: Vec<String>,
    #[serde(default, deserialize_with = "or_default")]
    response_types: Vec<String>,
    application_type: Option<String>,
    scope: Option<String>,
    /// Of any type, like `jwks_uri`: both are ignored unless the method is `private_key_jwt`.
    jwks: Option<Value>,
    jwks_uri: Option<Value>,
    initiate_login_uri: Option<Value>,
}

impl ClientMetadata {
    /// The error is a description for the developer.
    fn parse_details(&self, method: &str) -> Result<RegistrationDetails, &'static str> {
        let keys = match method {
            "none" | "client_secret_basic" | "client_secret_post" => ClientKeys::None,
            "private_key_jwt" => self.parse_keys()?,
            _ => return Err(UNKNOWN_METHOD),
        };

        let login_uri =
            self.initiate_login_uri.as_ref().and_then(Value::as_str).filter(|uri| !uri.is_empty());
        if login_uri.is_some_and(|uri| !uri.starts_with("https://")) {
            return Err("`initiate_login_uri` must begin with https://.");
        }
        Ok(RegistrationDetails {
            keys,
            posts_secret: method == "client_secret_post",
            initiate_login_uri: login_uri.map(str::to_owned),
        })
    }

    fn parse_keys(&self) -> Result<ClientKeys, &'static str> {
        match (&self.jwks, &self.jwks_uri) {
            (Some(jwks), None) => compact_keys(jwks).ok_or("`jwks` must have a public signing key."),
            (None, Some(uri)) => {
                let text = uri.as_str().filter(|text| text.starts_with("https://"));
                let parsed = text.and_then(|text| RedirectUri::parse(text).ok());
                parsed.map(ClientKeys::At).ok_or("`jwks_uri` must be a URL that begins with https://.")
            }
            (Some(_), Some(_)) | (None, None) => {
                Err("`private_key_jwt` requires either `jwks` or `jwks_uri`.")
            }
        }
    }
}

const UNKNOWN_METHOD: &str = "`token_endpoint_auth_method` must be `none`, `client_secret_basic`, \
    `client_secret_post` or `private_key_jwt`.";

/// The grant types that an application may register for itself.
const GRANTS: [GrantType; 3] = [GrantType::AuthorizationCode, GrantType::RefreshToken, GrantType::DeviceCode];

pub(super) async fn register(api: &Api, call: &Call, account: &str) -> Answer {
    let (view, account, urls) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let metadata: ClientMetadata = call.json()?;
    let wrong = |description| Ok(refused(OAuthError("invalid_client_metadata", description)));
    let schemes = settings::of(&view, account)?.redirect_schemes;
    let parse = |uri: &String| {
        pattern::check("redirect_uris", uri).and_then(|()| RedirectUri::parse_with(uri, &schemes))
    };
    let asks_for = |grant: GrantType| metadata.grant_types.iter().any(|one| one == grant.name());
    // Only flows with a redirect need redirect URIs (RFC 7591, section 2).
    let is_device_only = asks_for(GrantType::DeviceCode) && !asks_for(GrantType::AuthorizationCode);
    let uris = match metadata.redirect_uris.iter().map(parse).collect::<Result<Vec<_>, _>>() {
        Ok(uris) if !uris.is_empty() || is_device_only => uris,
        Ok(_) => return Ok(refused(OAuthError("invalid_redirect_uri", "`redirect_uris` is missing."))),
        Err(rejection) => {
            let why = format!("{}.", rejection.reworded());
            return Ok(refused_with(StatusCode::BAD_REQUEST, "invalid_redirect_uri", &why));
        }
    };
    let method = metadata.token_endpoint_auth_method.as_deref().unwrap_or("client_secret_basic");
    let details = match metadata.parse_details(method) {
        Ok(details) => Some(details).filter(|details| *details != RegistrationDetails::default()),
        Err(description) => return wrong(description),
    };
    if metadata.response_types.iter().any(|one| one != "code") {
        return wrong("`response_types` must be only `code`.");
    }
    let name = metadata.client_name.as_deref().map(str::trim).filter(|name| !name.is_empty());
    let host = || uris.first().map_or("Device", RedirectUri::as_str).chars().take(100).collect::<String>();
    let Ok(name) = parse_name(&name.map_or_else(host, str::to_owned)) else {
        return wrong("`client_name` must have at most 200 characters, none of them invisible.");
    };
    // A client gets refresh tokens, and codes if it has a redirect URI, even if it did not ask for them.
    let is_asked = |grant: &GrantType| match grant {
        GrantType::AuthorizationCode => !uris.is_empty(),
        GrantType::RefreshToken => true,
        GrantType::DeviceCode => asks_for(*grant),
    };
    let grants: Vec<_> = GRANTS.into_iter().filter(is_asked).collect();
    let registration =
        Registration { name, redirect_uris: uris, grants, is_public: method == "none", details };
    let request = call.request_once();
    let registered = match api.app.register_client(&view, account, &registration, &request).await {
        Ok(registered) => registered,
        Err(Failure::Rejected(Rejection::Forbidden(_))) => {
            let why = "Dynamic client registration is disabled in this account. An administrator can create the \
                client, or set registration to open with PATCH /v1/accounts/{account}/openid.";
            return Ok(refused_with(StatusCode::FORBIDDEN, "access_denied", why));
        }
        Err(Failure::Rejected(rejection @ Rejection::Invalid { .. })) => {
            let why = format!("{}.", rejection.reworded());
            return Ok(refused_with(StatusCode::BAD_REQUEST, "invalid_client_metadata", &why));
        }
        Err(failure) => return Err(failure.into()),
    };

    let mut body = describe(&urls, &registered.id, &registration);
    set(&mut body, "client_id_issued_at", registered.at.seconds());
    set(&mut body, "registration_access_token", registered.access_token.expose().as_str());
    set(&mut body, "application_type", metadata.application_type.as_deref().unwrap_or("web"));
    if let Some(scope) = &metadata.scope {
        set(&mut body, "scope", scope.as_str());
    }
    if let Some(secret) = &registered.secret {
        set(&mut body, "client_secret", secret.expose().as_str());
        // 0 means that the secret never expires.
        set(&mut body, "client_secret_expires_at", 0);
    }
    Ok(unkept(StatusCode::CREATED, &body))
}

#[derive(Deserialize)]
struct NamedClient {
    client_id: Option<String>,
}

/// Returns a registration to its client. An unknown client gets the same error as a wrong token.
pub(super) async fn show(api: &Api, call: &Call, account: &str) -> Answer {
    let (view, account, urls) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let id = call.query::<NamedClient>()?.client_id.unwrap_or_default();
    let token = call.bearer_if_any()?.unwrap_or_default();

    let Some(registration) = api.app.read_registration(&view, account, &id, token)? else {
        let why = "Send the client's `registration_access_token` in the header Authorization: Bearer.";
        return Ok(challenged(
            StatusCode::UNAUTHORIZED,
            "invalid_token",
            why,
            r#"Bearer error="invalid_token""#,
        ));
    };
    Ok(unkept(StatusCode::OK, &describe(&urls, &id, &registration)))
}

/// The registered metadata, without credentials.
fn describe(urls: &IssuerUrls, id: &str, registration: &Registration) -> Value {
    let details = registration.details.clone().unwrap_or_default();
    let method = match details.keys {
        ClientKeys::Inline(_) | ClientKeys::At(_) => "private_key_jwt",
        ClientKeys::None if registration.is_public => "none",
        ClientKeys::None if details.posts_secret => "client_secret_post",
        ClientKeys::None => "client_secret_basic",
    };
    let grants = &registration.grants;
    let own_uri = with_query(&format!("{}/register", urls.endpoints), &[("client_id", id)]);

    let mut body = json!({
        "client_id": id,
        "client_name": registration.name.as_str(),
        "redirect_uris": registration.redirect_uris.iter().map(RedirectUri::as_str).collect::<Vec<_>>(),
        "token_endpoint_auth_method": method,
        "grant_types": grants.iter().map(|grant| grant.name()).collect::<Vec<_>>(),
        "response_types": Vec::from_iter(grants.contains(&GrantType::AuthorizationCode).then_some("code")),
        "registration_client_uri": own_uri,
    });
    match &details.keys {
        ClientKeys::None => {}
        ClientKeys::Inline(keys) => {
            set(&mut body, "jwks", serde_json::from_str::<Value>(keys).unwrap_or_default());
        }
        ClientKeys::At(uri) => set(&mut body, "jwks_uri", uri.as_str()),
    }
    if let Some(uri) = &details.initiate_login_uri {
        set(&mut body, "initiate_login_uri", uri.as_str());
    }
    body
}
