//! Endpoints for tokens and device codes, which applications call with their own credentials.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use warp::http::header::{AUTHORIZATION, HeaderValue, PRAGMA, WWW_AUTHENTICATE};
use warp::http::{HeaderName, StatusCode};
use warp::reply::Response;

use super::{account_id, decide_at_issuer, issuer_urls, origins, realm, with_query};
use crate::app::Failure;
use crate::app::openid::clients::ClientProof;
use crate::app::openid::grants::{Grant, Wanted};
use crate::app::openid::jwt_refresh::unwrap_token;
use crate::app::openid::pushed::PUSHED_SECS;
use crate::app::openid::request::{OAuthError, Parameters};
use crate::app::openid::token::OpenIdTokens;
use crate::call::Call;
use crate::domain::audit::Observation;
use crate::domain::{AccountId, Actor, Rejection};
use crate::http::failures::denied_by_hook;
use crate::http::json::{self as body, set};
use crate::http::problem::Problem;
use crate::http::query::{AUDIENCE, decode, split_off};
use crate::replica::Consistency;
use crate::secret::Secret;
use crate::{Answer, Api};

/// The header with the proof of the key that tokens are bound to.
pub(super) const DPOP: HeaderName = HeaderName::from_static("dpop");
/// The header with the nonce for the next proof.
const DPOP_NONCE: HeaderName = HeaderName::from_static("dpop-nonce");

/// A form from a client, with the client's credentials.
pub(super) struct FromClient<T> {
    pub(super) proof: ClientProof,
    pub(super) parameters: T,
    pub(super) resources: Vec<String>,
    /// Whether the client used the header for its credentials: an error then includes a challenge.
    is_basic: bool,
    /// Whether the form has `client_id`.
    has_id: bool,
}

#[derive(Deserialize)]
struct Credentials {
    #[serde(rename = "client_id")]
    id: Option<String>,
    #[serde(rename = "client_secret")]
    secret: Option<Secret<String>>,
    #[serde(rename = "client_assertion")]
    assertion: Option<Secret<String>>,
    #[serde(rename = "client_assertion_type")]
    assertion_type: Option<String>,
}

const ASSERTION: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
const ACCESS_TOKEN: &str = "urn:ietf:params:oauth:token-type:access_token";
const JWT: &str = "urn:ietf:params:oauth:token-type:jwt";

impl<T: DeserializeOwned> FromClient<T> {
    /// Reads the form, and the client's id and secret from the header or from the form.
    pub(super) fn read(call: &Call) -> Result<Result<Self, Response>, Problem> {
        let (parameters, resources) = call.form_with_resources()?;
        let (shown, _) = call.form_with_resources::<Credentials>()?;
        let is_basic = call.headers().contains_key(AUTHORIZATION);
        let Credentials { id: client_id, secret, assertion, assertion_type } = shown;
        let by_header = basic(call);
        let ways = [by_header.is_some(), secret.is_some(), assertion.is_some()];
        if ways.into_iter().filter(|way| *way).count() > 1 {
            let description = "Use only one client authentication method: the Authorization header, `client_secret` or \
                 `client_assertion`.";
            return Ok(Err(refused(OAuthError("invalid_request", description))));
        }
        if assertion.is_some() && assertion_type.as_deref() != Some(ASSERTION) {
            let description =
                "`client_assertion_type` must be urn:ietf:params:oauth:client-assertion-type:jwt-bearer.";
            return Ok(Err(refused(OAuthError("invalid_request", description))));
        }
        let has_id = client_id.is_some();
        // An assertion names its client, and is verified with that client's keys.
        let client_id = client_id.or_else(|| read_claim(assertion.as_ref()?.expose(), "sub"));
        let proof = match (by_header, client_id) {
            (Some(proof), Some(id)) if proof.id != id => {
                let two =
                    OAuthError("invalid_request", "`client_id` does not match the Authorization header.");
                return Ok(Err(refused(two)));
            }
            (Some(proof), _) => proof,
            (None, Some(id)) if !is_basic => ClientProof { id, secret, undecoded_secret: None, assertion },
            (None, _) => return Ok(Err(no_client(is_basic, NO_ID))),
        };
        Ok(Ok(Self { proof, parameters, resources, is_basic, has_id }))
    }
}

impl<T> FromClient<T> {
    /// The reply to the client. Wrong secrets, codes and refresh tokens are recorded in the audit trail.
    pub(super) fn answer(
        &self,
        api: &Api,
        call: &Call,
        account: AccountId,
        outcome: Result<Result<Response, OAuthError>, Failure>,
    ) -> Answer {
        match outcome {
            Ok(Ok(response)) => Ok(response),
            Ok(Err(error)) => {
                if error.0 == "invalid_grant" {
                    let seen =
                        call.seen(Actor::Anonymous, "client.refuse-grant", self.target(api, account), false);
                    api.app.observe(account, Observation { detail: error.1.to_owned(), ..seen });
                }
                Ok(refused(error))
            }
            Err(Failure::Rejected(Rejection::BadCredentials)) => {
                api.saw(call, (account, Actor::Anonymous), "client.refuse", self.target(api, account), false);
                Ok(no_client(self.is_basic, explain_rejection(&self.proof, self.has_id)))
            }
            // `error_description` may have only ASCII.
            Err(Failure::DeniedByHook(message)) => {
                let denial = denied_by_hook(&message);
                let plain = denied_by_hook(if message.is_ascii() { &message } else { "" });
                let body = json!({"error": "invalid_grant", "error_description": allowed(plain.detail()), "message": denial.detail()});
                Ok(unkept(StatusCode::BAD_REQUEST, &body))
            }
            Err(Failure::WorkloadRejected(detail)) => {
                self.record_rejection(api, call, account, detail);
                Ok(no_client(self.is_basic, explain_rejection(&self.proof, self.has_id)))
            }
            Err(failure) => {
                if let Failure::IssuerUnavailable(detail) = &failure {
                    self.record_rejection(api, call, account, detail.clone());
                }
                Err(failure.into())
            }
        }
    }

    fn record_rejection(&self, api: &Api, call: &Call, account: AccountId, detail: String) {
        let seen = call.seen(Actor::Anonymous, "client.refuse", self.target(api, account), false);
        api.app.observe(account, Observation { detail, ..seen });
    }

    /// The client, as audit records name it.
    fn target(&self, api: &Api, account: AccountId) -> String {
        let short = api.app.find_dynamic_id(&api.app.cluster.view(), account, &self.proof.id).ok().flatten();
        let id = short.map_or_else(|| self.proof.id.clone(), String::from);
        format!("client/{}", id.chars().take(100).collect::<String>())
    }
}

/// The id and the secret from the header. Some libraries encode them as in a form first (RFC 6749 section 2.3.1), others do
/// not. IDs contain no `%` or `+`, but a secret that an administrator has chosen may, so both of its spellings are tried.
fn basic(call: &Call) -> Option<ClientProof> {
    let value = call.headers().get(AUTHORIZATION)?.to_str().ok()?;
    let (scheme, encoded) = value.split_once(' ')?;
    let text = STANDARD.decode(encoded.trim()).ok().filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
    let text = String::from_utf8(text).ok()?;
    let (id, secret) = text.split_once(':')?;
    let plain = |text: &str| decode(text, true).unwrap_or_else(|| text.to_owned());
    let undecoded_secret = secret.contains(['%', '+']).then(|| Secret::new(secret.to_owned()));
    // A public client has an empty secret.
    let secret = Some(plain(secret)).filter(|secret| !secret.is_empty()).map(Secret::new);
    Some(ClientProof { id: plain(id), secret, undecoded_secret, assertion: None })
}

/// The text depends only on the request, so it reveals neither whether the client exists nor which rule has failed.
fn explain_rejection(proof: &ClientProof, has_id: bool) -> &'static str {
    let Some(assertion) = &proof.assertion else { return BAD_SECRET };
    if read_claim(assertion.expose(), "iss").is_some_and(|issuer| issuer == proof.id) {
        BAD_ASSERTION
    } else if has_id {
        BAD_WORKLOAD_TOKEN
    } else {
        NO_WORKLOAD_ID
    }
}

/// A text claim of an assertion. Nothing in the assertion is verified yet.
fn read_claim(assertion: &str, name: &str) -> Option<String> {
    let claims = URL_SAFE_NO_PAD.decode(assertion.split('.').nth(1)?).ok()?;
    serde_json::from_slice::<Value>(&claims).ok()?.get(name)?.as_str().map(str::to_owned)
}

#[derive(Deserialize)]
struct TokenRequest {
    grant_type: Option<String>,
    code: Option<String>,
    code_verifier: Option<String>,
    redirect_uri: Option<String>,
    #[serde(default, deserialize_with = "unwrap_token")]
    refresh_token: Option<Secret<String>>,
    device_code: Option<String>,
    subject_token: Option<Secret<String>>,
    subject_token_type: Option<String>,
    actor_token: Option<Secret<String>>,
    actor_token_type: Option<String>,
    scope: Option<String>,
}

impl FromClient<TokenRequest> {
    fn wanted<'r>(&'r self, call: &Call, proof: Option<&'r str>) -> Wanted<'r> {
        Wanted {
            scope: self.parameters.scope.as_deref(),
            resources: &self.resources,
            proof,
            is_at_realm: realm::is_called(call),
        }
    }
}

pub(super) async fn token(api: &Api, call: &Call, account: &str) -> Answer {
    let response = issue_tokens(api, call, account).await?;
    origins::allow_registered(api, call, account, response)
}

async fn issue_tokens(api: &Api, call: &Call, account: &str) -> Answer {
    let parsed = read_token_request(call);
    let well_formed = parsed.as_ref().ok().and_then(|parsed| parsed.as_ref().ok());
    if let Some(client) = well_formed
        && let Some(response) = grant_optimistically(api, call, account, client).await?
    {
        return Ok(response);
    }

    let (view, account, _) = decide_at_issuer(api, call, account, |view, account| {
        let Some(client) = well_formed else { return Ok(None) };
        let is_lease_enough = match grant(&client.parameters) {
            // Only `apply` judges a code, so leased rows need to show only the client.
            Ok(Grant::Code { .. }) => api.app.find_leased_redeemer(view, account, &client.proof)?.is_some(),
            Ok(Grant::Client) => api.app.can_share_under_lease(view, account, &client.proof)?,
            // These read sessions that any node may have opened.
            Ok(Grant::Refresh { .. } | Grant::Device { .. } | Grant::Exchange { .. }) | Err(_) => false,
        };
        Ok(is_lease_enough.then_some(()))
    })
    .await?;

    let client = match parsed? {
        Ok(client) => client,
        Err(refusal) => return Ok(refusal),
    };
    let grant = match grant(&client.parameters) {
        Ok(grant) => grant,
        Err(error) => return Ok(refused(error)),
    };
    let request = call.request_once();
    let wanted = client.wanted(call, call.one(&DPOP)?);
    let tokens = api.app.grant_tokens(&view, account, &client.proof, &grant, wanted, &request).await;
    let response = client.answer(
        api,
        call,
        account,
        tokens.map(|tokens| tokens.map(|tokens| granted(&tokens, matches!(grant, Grant::Exchange { .. })))),
    )?;
    with_nonce(api, call, account, response)
}

fn read_token_request(call: &Call) -> Result<Result<FromClient<TokenRequest>, Response>, Problem> {
    let mut parsed = FromClient::<TokenRequest>::read(call)?;
    if let Ok(client) = &mut parsed {
        client.resources.extend(split_off(call.form_text()?, AUDIENCE).0);
    }
    Ok(parsed)
}

/// The response to client credentials, if they need no linearizable read.
async fn grant_optimistically(
    api: &Api,
    call: &Call,
    account: &str,
    client: &FromClient<TokenRequest>,
) -> Result<Option<Response>, Problem> {
    let (Ok(Grant::Client), Ok(account), Ok(proof)) =
        (grant(&client.parameters), account_id(account), call.one(&DPOP))
    else {
        return Ok(None);
    };

    let local = api.app.cluster.view();
    let request = call.request_once();
    let tokens = api
        .app
        .grant_optimistically(&local, account, &client.proof, client.wanted(call, proof), &request)
        .await?;
    tokens.map(|tokens| with_nonce(api, call, account, granted(&tokens, false))).transpose()
}

/// Sends the nonce for the next proof to a client that has sent one, if the account requires it (RFC 9449, section 8).
pub(super) fn with_nonce(api: &Api, call: &Call, account: AccountId, mut response: Response) -> Answer {
    if call.headers().contains_key(DPOP)
        && let Some(nonce) = api.app.proof_nonce(account)?
    {
        let nonce = HeaderValue::from_str(&nonce)
            .map_err(|_| Failure::Internal("a nonce is not a valid header value"))?;
        response.headers_mut().insert(DPOP_NONCE, nonce);
    }
    Ok(response)
}

fn grant(parameters: &TokenRequest) -> Result<Grant<'_>, OAuthError> {
    let missing = |description| OAuthError("invalid_request", description);
    match parameters.grant_type.as_deref() {
        Some("authorization_code") => Ok(Grant::Code {
            code: parameters.code.as_deref().ok_or(missing("`code` is missing."))?,
            verifier: parameters.code_verifier.as_deref(),
            redirect_uri: parameters.redirect_uri.as_deref(),
        }),
        Some("refresh_token") => {
            let token = parameters.refresh_token.as_ref().ok_or(missing("`refresh_token` is missing."))?;
            Ok(Grant::Refresh { token: token.expose() })
        }
        Some("urn:ietf:params:oauth:grant-type:device_code") => Ok(Grant::Device {
            code: parameters.device_code.as_deref().ok_or(missing("`device_code` is missing."))?,
        }),
        Some("client_credentials") => Ok(Grant::Client),
        Some("urn:ietf:params:oauth:grant-type:token-exchange") => {
            let token = parameters.subject_token.as_ref().ok_or(missing("`subject_token` is missing."))?;
            // Both types describe an access token (RFC 8693, section 3). No other JWT is accepted under either.
            if !matches!(parameters.subject_token_type.as_deref(), Some(ACCESS_TOKEN | JWT)) {
                return Err(missing(
                    "`subject_token_type` must be urn:ietf:params:oauth:token-type:access_token or \
                     urn:ietf:params:oauth:token-type:jwt.",
                ));
            }
            let actor = parameters.actor_token.as_ref().map(|actor| actor.expose().as_str());
            let actor_type = parameters.actor_token_type.as_deref();
            if !matches!((actor, actor_type), (None, None) | (Some(_), Some(ACCESS_TOKEN | JWT))) {
                return Err(missing(
                    "Send `actor_token` together with the `actor_token_type` urn:ietf:params:oauth:token-type:access_token \
                     or urn:ietf:params:oauth:token-type:jwt, or omit both.",
                ));
            }
            Ok(Grant::Exchange { token: token.expose(), actor })
        }
        Some(_) => Err(OAuthError(
            "unsupported_grant_type",
            "`grant_type` must be one of `grant_types_supported` in the metadata.",
        )),
        None => Err(missing("`grant_type` is missing.")),
    }
}

fn granted(tokens: &OpenIdTokens, is_exchanged: bool) -> Response {
    let mut value = json!({
        "access_token": tokens.access.expose(),
        "token_type": if tokens.is_key_bound { "DPoP" } else { "Bearer" },
        "expires_in": tokens.expires_in,
        "scope": tokens.scope,
    });
    if is_exchanged {
        set(&mut value, "issued_token_type", ACCESS_TOKEN);
    }
    if let Some(keycloak) = &tokens.keycloak {
        set(&mut value, "refresh_expires_in", keycloak.refresh_expires_in);
        set(&mut value, "not-before-policy", 0);
        if let Some(session) = keycloak.session_state {
            set(&mut value, "session_state", session.to_string());
        }
    }
    if let Some(id) = &tokens.id {
        set(&mut value, "id_token", id.expose().as_str());
    }
    if let Some(refresh) = &tokens.refresh {
        set(&mut value, "refresh_token", refresh.expose().as_str());
    }
    unkept(StatusCode::OK, &value)
}

#[derive(Deserialize)]
struct DeviceRequest {
    scope: Option<String>,
    organization: Option<String>,
}

pub(super) async fn device_authorization(api: &Api, call: &Call, account: &str) -> Answer {
    let (view, account, urls) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let client = match FromClient::<DeviceRequest>::read(call)? {
        Ok(client) => client,
        Err(refusal) => return Ok(refusal),
    };
    let request = call.request_once();
    let wanted = Wanted {
        scope: client.parameters.scope.as_deref(),
        resources: &client.resources,
        proof: None,
        is_at_realm: false,
    };
    let organization = client.parameters.organization.as_deref();
    let codes = api.app.request_device(&view, account, &client.proof, (wanted, organization), &request).await;
    client.answer(
        api,
        call,
        account,
        codes.map(|codes| {
            codes.map(|codes| {
                // The address that users type: the short one of the root account, if this is that account.
                let page = format!("{}/device", urls.issuer);
                let with_code = with_query(&page, &[("user_code", &codes.user)]);
                let mut value = json!({
                    "device_code": codes.device, "user_code": codes.user, "verification_uri": page,
                    "expires_in": codes.expires_in, "interval": 5,
                });
                if let Some(members) = value.as_object_mut().filter(|_| !codes.is_for_api) {
                    members.insert("verification_uri_complete".to_owned(), with_code.into());
                }
                unkept(StatusCode::OK, &value)
            })
        }),
    )
}

/// Accepts a pushed authorization request (RFC 9126).
pub(super) async fn push(api: &Api, call: &Call, account: &str) -> Answer {
    let (view, account, _) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let client = match FromClient::<Parameters>::read(call)? {
        Ok(client) => client,
        Err(refusal) => return Ok(refusal),
    };
    let mut parameters = client.parameters.clone();
    if let Some(proof) = call.one(&DPOP)? {
        // The code is bound to this key (RFC 9449, section 10.1).
        match api.app.proven_key(&view, account, proof, ("POST", "par"))? {
            Ok(key) if parameters.dpop_jkt.as_deref().is_none_or(|asked| asked == key.as_str()) => {
                parameters.dpop_jkt = Some(key.to_string());
            }
            Ok(_) => {
                let two =
                    OAuthError("invalid_dpop_proof", "`dpop_jkt` does not match the key of the DPoP proof.");
                return Ok(refused(two));
            }
            Err(error) => return with_nonce(api, call, account, refused(error)),
        }
    }
    let request = call.request_once();
    let pushed =
        api.app.push_request(&view, account, &client.proof, parameters, &client.resources, &request).await;
    let response = client.answer(
        api,
        call,
        account,
        pushed.map(|pushed| {
            pushed.map(|uri| {
                unkept(StatusCode::CREATED, &json!({"request_uri": uri, "expires_in": PUSHED_SECS}))
            })
        }),
    )?;
    with_nonce(api, call, account, response)
}

pub(super) fn refused(OAuthError(error, description): OAuthError) -> Response {
    refused_with(StatusCode::BAD_REQUEST, error, description)
}

/// An error of OAuth. Its description has only the characters that RFC 6749 section 5.2 allows.
pub(super) fn refused_with(status: StatusCode, error: &str, description: &str) -> Response {
    unkept(status, &json!({"error": error, "error_description": allowed(description)}))
}

pub(super) fn allowed(description: &str) -> String {
    let is_allowed = |c: &char| matches!(c, ' '..='~') && !matches!(c, '"' | '\\');
    description.chars().filter(is_allowed).collect()
}

const NO_ID: &str =
    "Send `client_id` in the form, or the client ID and secret in the header Authorization: Basic.";
const BAD_SECRET: &str = "The client is unknown or disabled, or its secret is wrong or has expired.";
const BAD_ASSERTION: &str = "The client is unknown or disabled, or `client_assertion` is not valid: `iss` and \
    `sub` are the client ID, `aud` is the issuer, a key of the client has signed it, it has not expired (at `exp`, \
    or 10 minutes after `iat`; without `iat`, `exp` is at most 10 minutes ahead), `nbf` is not in the future, the \
    header has no `crit`, and `jti` is new. With the profile `fapi2`, `alg` is ES256, PS256 or EdDSA (Ed25519), \
    `aud` is no list, and `iat` is at most 60 seconds ahead. Only without it, `assertion_audience` can allow the \
    token endpoint as `aud`, and `assertion_reuse` a used `jti`.";
const BAD_WORKLOAD_TOKEN: &str = "The client is unknown or disabled, or none of its federated credentials accepts \
    `client_assertion`: an administrator can test the token. An assertion that the client signs itself must be a JWT \
    with the client ID in `iss` and `sub`.";
const NO_WORKLOAD_ID: &str = "`client_id` is required with the token of a workload. An assertion that the client \
    signs itself must have the client ID in `iss` and `sub`.";

fn no_client(is_basic: bool, description: &str) -> Response {
    let mut response = refused_with(StatusCode::UNAUTHORIZED, "invalid_client", description);
    if is_basic {
        response.headers_mut().insert(WWW_AUTHENTICATE, HeaderValue::from_static("Basic realm=\"conclave\""));
    }
    response
}

/// A reply for this client only. Every reply has `Cache-Control: no-store`, unless it sets another value.
pub(super) fn unkept(status: StatusCode, value: &Value) -> Response {
    let mut response = body::reply(status, value);
    response.headers_mut().insert(PRAGMA, HeaderValue::from_static("no-cache"));
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_issuer_of_an_assertion_chooses_the_error() {
        for (issuer, has_id, expected) in [
            ("deploy", true, BAD_ASSERTION),
            ("deploy", false, BAD_ASSERTION),
            ("https://ci.example", true, BAD_WORKLOAD_TOKEN),
            ("https://ci.example", false, NO_WORKLOAD_ID),
        ] {
            let claims = URL_SAFE_NO_PAD.encode(json!({"iss": issuer}).to_string());
            let assertion = Some(Secret::new(format!("e30.{claims}.c2ln")));
            let proof =
                ClientProof { id: "deploy".to_owned(), secret: None, undecoded_secret: None, assertion };

            assert_eq!(explain_rejection(&proof, has_id), expected);
        }
    }
}
