//! Endpoints for issued tokens.

use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::{Value, json};
use warp::http::StatusCode;
use warp::http::header::{AUTHORIZATION, HeaderValue, WWW_AUTHENTICATE};
use warp::reply::Response;

use super::token::{DPOP, FromClient, refused, refused_with, unkept, with_nonce};
use super::{decide_at_issuer, issuer_urls, realm};
use crate::app::Failure;
use crate::app::openid::access::GoodToken;
use crate::app::openid::clients::KnownClient;
use crate::app::openid::jwt_refresh::unwrap_token;
use crate::app::openid::proof::NEEDS_NONCE;
use crate::app::openid::request::OAuthError;
use crate::call::Call;
use crate::domain::openid::client::ClientType;
use crate::domain::{AccountId, Rejection};
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::secret::Secret;
use crate::{Answer, Api};

#[derive(Default, Deserialize)]
struct TokenInForm {
    access_token: Option<Secret<String>>,
}

pub(super) async fn userinfo(api: &Api, call: &Call, account: &str) -> Answer {
    let form = call.form_with_resources::<TokenInForm>().map(|(form, _)| form);
    // An unknown issuer is reported before a malformed request.
    let presented = form.as_ref().ok().and_then(|form| shown(call, form).ok());
    let (view, account, token) = decide_at_issuer(api, call, account, |view, account| match presented {
        Some((token, _)) => api.app.openid_access(view, account, token),
        None => Ok(None),
    })
    .await?;

    let form = form?;
    let response = claims(api, call, &view, account, &form, token).await?;
    with_nonce(api, call, account, response)
}

/// The claims of a user. The token is in the header or in a form, never in the query, because queries are written to logs.
async fn claims(
    api: &Api,
    call: &Call,
    view: &View,
    account: AccountId,
    form: &TokenInForm,
    token: Option<GoodToken>,
) -> Answer {
    let (shown, is_bound) = shown(call, form)?;
    if call.headers().contains_key(AUTHORIZATION) && form.access_token.is_some() {
        return Ok(refused(OAuthError(
            "invalid_request",
            "Send the access token once: in the header or in the form.",
        )));
    }
    if shown.is_empty() {
        let why = "Send the access token in the header Authorization: Bearer.";
        return Ok(challenged(StatusCode::UNAUTHORIZED, "invalid_request", why, "Bearer"));
    }
    let Some(token) = token else {
        let why = "The access token is expired or revoked, or it is not from this issuer. Tokens from `/v1` are not valid \
                   here.";
        let challenge = r#"Bearer error="invalid_token""#;
        return Ok(challenged(StatusCode::UNAUTHORIZED, "invalid_token", why, challenge));
    };
    if token.claims.cnf.is_some() {
        let proof = call.one(&DPOP)?.filter(|_| is_bound).unwrap_or_default();
        let asked = (method(call), "userinfo");
        let request = call.request_once();
        let proven =
            api.app.accept_token_proof(view, account, proof, asked, (shown, &token), &request).await?;
        if proven == Err(NEEDS_NONCE) {
            let OAuthError(error, why) = NEEDS_NONCE;
            let challenge = r#"DPoP error="use_dpop_nonce", algs="ES256 EdDSA Ed25519 PS256""#;
            return Ok(challenged(StatusCode::UNAUTHORIZED, error, why, challenge));
        }
        if proven.is_err() {
            let why = "The access token is DPoP-bound: send it as Authorization: DPoP, with a proof.";
            let challenge = r#"DPoP error="invalid_dpop_proof", algs="ES256 EdDSA Ed25519 PS256""#;
            return Ok(challenged(StatusCode::UNAUTHORIZED, "invalid_dpop_proof", why, challenge));
        }
    }
    if !token.claims.scope.split(' ').any(|scope| scope == "openid") {
        let why = "The access token lacks the scope `openid`.";
        let challenge = r#"Bearer error="insufficient_scope", scope="openid""#;
        return Ok(challenged(StatusCode::FORBIDDEN, "insufficient_scope", why, challenge));
    }
    Ok(unkept(StatusCode::OK, &api.app.userinfo(view, account, &token)?))
}

/// The token in the header or the form, and whether it has the scheme `DPoP`. Empty if there is none.
fn shown<'c>(call: &'c Call, form: &'c TokenInForm) -> Result<(&'c str, bool), Problem> {
    if let Some((scheme, token)) = call.one(&AUTHORIZATION)?.and_then(|value| value.split_once(' '))
        && scheme.eq_ignore_ascii_case("dpop")
    {
        return Ok((token.trim(), true));
    }
    let in_form = form.access_token.as_ref().map_or("", |token| token.expose().as_str());
    Ok((call.bearer_if_any()?.unwrap_or(in_form), false))
}

fn method(call: &Call) -> &'static str {
    call.route.split(' ').next().unwrap_or_default()
}

pub(super) fn challenged(
    status: StatusCode,
    error: &str,
    description: &str,
    challenge: &'static str,
) -> Response {
    let mut response = refused_with(status, error, description);
    response.headers_mut().insert(WWW_AUTHENTICATE, HeaderValue::from_static(challenge));
    response
}

#[derive(Deserialize)]
struct TokenQuestion {
    #[serde(default, deserialize_with = "unwrap_token")]
    token: Option<Secret<String>>,
}

const NO_TOKEN: OAuthError = OAuthError("invalid_request", "`token` is missing.");

pub(super) async fn introspect(api: &Api, call: &Call, account: &str) -> Answer {
    let parsed = FromClient::<TokenQuestion>::read(call);
    let well_formed = parsed.as_ref().ok().and_then(|parsed| parsed.as_ref().ok());
    let (view, account, active) = decide_at_issuer(api, call, account, |view, account| match well_formed {
        Some(from) => describe_active_access(api, call, view, account, from),
        None => Ok(None),
    })
    .await?;
    if let Some(description) = active {
        return Ok(unkept(StatusCode::OK, &description));
    }

    let from = match parsed? {
        Ok(from) => from,
        Err(refusal) => return Ok(refusal),
    };
    let shown = from.parameters.token.as_ref().map_or("", |token| token.expose().as_str());
    if let Err(error) = api.app.read_document_of(&view, account, &from.proof.id, shown).await? {
        return Ok(refused(error));
    }
    let request = call.request_once();
    let told = api.app.prove_client(&view, account, &from.proof, &request).await.and_then(|client| {
        // A client without a secret must not learn about tokens.
        if client.row.client_type == ClientType::Public {
            return Err(Rejection::BadCredentials.into());
        }
        match &from.parameters.token {
            Some(token) => {
                let told = describe_token(api, call, &view, account, &client, token.expose())?;
                Ok(Ok(unkept(StatusCode::OK, &told)))
            }
            None => Ok(Err(NO_TOKEN)),
        }
    });
    from.answer(api, call, account, told)
}

/// The introspection of an active access token, for a client with a valid secret: all that leased rows can decide. They may
/// lack the rotation of a refresh token.
fn describe_active_access(
    api: &Api,
    call: &Call,
    view: &View,
    account: AccountId,
    from: &FromClient<TokenQuestion>,
) -> Result<Option<Value>, Failure> {
    let Some(token) = &from.parameters.token else { return Ok(None) };
    let client = api.app.find_proven_client(view, account, &from.proof)?;
    let Some(client) = client.filter(|client| client.row.client_type == ClientType::Confidential) else {
        return Ok(None);
    };

    let description = describe_token(api, call, view, account, &client, token.expose())?;
    let is_access = matches!(description.get("token_type").and_then(Value::as_str), Some("Bearer" | "DPoP"));
    Ok(is_access.then_some(description))
}

fn describe_token(
    api: &Api,
    call: &Call,
    view: &View,
    account: AccountId,
    client: &KnownClient,
    token: &str,
) -> Result<Value, Failure> {
    let mut description = api.app.introspect_openid(view, account, client, token)?;
    if let Some(issuer) = description.get_mut("iss") {
        *issuer = api.app.choose_issuer(view, account, realm::is_called(call))?.into();
    }
    Ok(description)
}

pub(super) async fn revoke(api: &Api, call: &Call, account: &str) -> Answer {
    let (view, account, _) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let from = match FromClient::<TokenQuestion>::read(call)? {
        Ok(from) => from,
        Err(refusal) => return Ok(refusal),
    };
    let shown = from.parameters.token.as_ref().map_or("", |token| token.expose().as_str());
    if let Err(error) = api.app.read_document_of(&view, account, &from.proof.id, shown).await? {
        return Ok(refused(error));
    }
    let request = call.request_once();
    let client = match api.app.prove_client(&view, account, &from.proof, &request).await {
        Ok(client) => client,
        Err(failure) => return from.answer(api, call, account, Err(failure)),
    };
    let Some(token) = &from.parameters.token else { return Ok(refused(NO_TOKEN)) };
    let done = api.app.revoke_openid(&view, account, &client, token.expose(), &request).await;
    from.answer(api, call, account, done.map(|()| Ok(unkept(StatusCode::OK, &json!({})))))
}
