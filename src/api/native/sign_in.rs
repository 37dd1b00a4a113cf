//! Sign-in of root users by e-mail address, of users of an account, and of service accounts.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Call, Operation, route};
use crate::access::Anonymous;
use crate::app::factors::DeviceCookie;
use crate::app::sign_in::{RefreshStyle, Who};
use crate::app::terms::Terms;
use crate::app::tokens::Tokens;
use crate::app::{Failure, Request};
use crate::auth::password::Password;
use crate::domain::{AccountId, Email, FactorId, Label, Rejection, Timestamp};
use crate::fields::{PasswordText, Rfc3339, UuidText};
use crate::handler::{Json, Shown};
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::openid::suggested_name;
use crate::replica::Consistency;
use crate::reply::time;
use crate::secret::Secret;

pub(super) fn operations() -> Vec<Operation> {
    let root_credentials = json!({"email": "admin@example.com", "password": "SecurePass123"});
    let key_credentials = json!({"name": "payment-service", "api_key": "the key as it was shown"});
    vec![
        route!(POST "/v1/sign-in" => root)
            .write("signInAsRoot", "Signs a root user in by email address")
            .about(REFUSAL)
            .example(root_credentials)
            .refuses(&[401, 403]),
        route!(POST "/v1/accounts/{account}/sign-in" => user, account)
            .write("signIn", "Signs a user in by name or email address")
            .about(REFUSAL)
            .example(
                json!({"login": "dev@example.com", "password": "KettleOnShelf9", "refresh": "rotating"}),
            )
            .refuses(&[401, 403, 410]),
        route!(POST "/v1/accounts/{account}/sign-in/factor" => with_factor, account)
            .write("signInWithFactor", "Finishes a sign-in with an MFA code")
            .about(
                "`code` is a code from an authenticator app or an SMS, or a recovery code. After a wrong one \
                 (`bad_credentials`), send another with the same `flow`. If the error code is `sign_in_expired`, \
                 start again with the password. With `remember`, the response has a `device`: later sign-ins that \
                 send it skip MFA.",
            )
            .example(json!({"flow": "the flow of the sign-in", "code": "123456"}))
            .refuses(&[401, 403]),
        route!(POST "/v1/accounts/{account}/service-accounts/sign-in" => service_account, account)
            .write("signInWithApiKey", "Signs a service account in with an API key")
            .about("There is no refresh token: sign in with the key again.")
            .example(key_credentials)
            .refuses(&[401]),
    ]
}

const REFUSAL: &str = "The error does not say whether the name or the password is wrong. If the password is \
    correct but expired, the code is `password_expired`: change the password first. If the user has MFA, the code \
    is `second_factor_required`: send `flow` from the error with a code to \
    `/v1/accounts/{account}/sign-in/factor`. If the account requires MFA and the user has no factor yet, the code \
    is `second_factor_missing`, and the error names the enrollment page.";

/// The tokens of a sign-in or a refresh.
#[derive(Serialize, ToSchema)]
#[schema(as = Tokens)]
pub(super) struct TokensView<'t> {
    /// The access token, a JWT. Send it as `Authorization: Bearer`.
    access_token: &'t str,
    /// The refresh token, if the session has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    refresh_token: Option<&'t str>,
    /// Always `Bearer`.
    token_type: &'static str,
    /// Seconds until the access token expires.
    expires_in: u64,
    /// The account ID: 12 digits, or `default`.
    account: String,
    /// The session's ID.
    session: UuidText,
    /// When the session expires (RFC 3339).
    session_expires_at: Rfc3339,
    /// The secret of a remembered device, after a sign-in with `remember`. Store it on the device.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    device: Option<&'t str>,
}

pub(super) fn given(tokens: Result<Tokens, Failure>) -> Result<Shown<TokensView<'static>>, Problem> {
    Ok(shown(&tokens?, None))
}

fn shown(tokens: &Tokens, device: Option<&DeviceCookie>) -> Shown<TokensView<'static>> {
    let body = TokensView {
        access_token: tokens.access.expose(),
        refresh_token: tokens.refresh.as_ref().map(|token| token.expose().as_str()),
        token_type: "Bearer",
        expires_in: tokens.expires_in,
        account: tokens.account.to_string(),
        session: UuidText::new(tokens.session.id),
        session_expires_at: Rfc3339::from(tokens.session.expires_at),
        device: device.map(|device| device.text.expose().as_str()),
    };
    Shown::new(tokens.revision, &body)
}

/// Also remembers the device after a sign-in with a second factor. `before` is the secret that the device already has. The
/// sign-in succeeds even if this fails.
pub(super) async fn remembered(
    api: &Api,
    call: &Call,
    tokens: &Tokens,
    before: Option<&Secret<String>>,
    request: &Request,
) -> Result<Shown<TokensView<'static>>, Problem> {
    let device = remember(api, call, tokens, before, request).await.ok();
    Ok(shown(tokens, device.as_ref()))
}

async fn remember(
    api: &Api,
    call: &Call,
    tokens: &Tokens,
    before: Option<&Secret<String>>,
    request: &Request,
) -> Result<DeviceCookie, Problem> {
    let newest = Consistency::AtLeast(tokens.revision);
    let view = api.app.view(newest, call.context.deadline).await?;
    let caller = api.app.authenticate(&view, tokens.access.expose())?;
    let label = Label::parse(&suggested_name(call.headers()))?;
    let before = before.map(|secret| secret.expose().as_str());
    Ok(api.app.remember_device(&caller, label, before, request).await?)
}

/// `rotating` (the default): a refresh token works once, and the response has the next one. `fixed`: the same one
/// works until the session ends.
#[derive(Clone, Copy, Default, Deserialize, ToSchema)]
#[schema(as = RefreshStyle)]
#[serde(rename_all = "snake_case")]
pub(super) enum Refresh {
    #[default]
    Rotating,
    Fixed,
}

impl From<Refresh> for RefreshStyle {
    fn from(refresh: Refresh) -> Self {
        match refresh {
            Refresh::Rotating => Self::Rotating,
            Refresh::Fixed => Self::Fixed,
        }
    }
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RootCredentials {
    /// The root user's email address.
    email: String,
    /// The user's password.
    password: PasswordText,
    /// The kind of refresh token: `rotating` (the default) or `fixed`.
    #[serde(default, deserialize_with = "or_default")]
    refresh: Refresh,
}

async fn root(
    _: Anonymous,
    api: &Api,
    call: &Call,
    body: Json<'_, RootCredentials>,
) -> Result<Shown<TokensView<'static>>, Problem> {
    let body = body.parse()?;
    let password = Password::parse(body.password).map_err(Failure::from)?;
    let request = call.request("", "")?;
    let Ok(email) = Email::stored(&body.email) else {
        return given(api.app.sign_in_nobody(password, &request).await);
    };
    let terms = api.app.native_terms(body.refresh.into());
    given(api.app.sign_in(&Who::Root(email), password, &terms, &request).await)
}

/// A sign-in with a password.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Credentials {
    /// The username or email address.
    login: String,
    /// The user's password.
    password: PasswordText,
    /// The kind of refresh token: `rotating` (the default) or `fixed`.
    #[serde(default, deserialize_with = "or_default")]
    refresh: Refresh,
    /// `device` from the response to a sign-in with `remember`. It skips MFA, unless `acr` or `max_age` requires it.
    #[schema(value_type = Option<String>)]
    device: Option<Secret<String>>,
    /// `aal2` requires MFA from every user who has a factor, even where the password is enough. Others sign in
    /// without it: check `acr` in the access token.
    acr: Option<Level>,
    /// The maximum authentication age, in seconds. A sign-in is always fresh, so this only prevents a remembered
    /// device from skipping MFA.
    max_age: Option<u64>,
    /// On an application's own sign-in page: the handle of its request. The session then lasts 10 minutes, and can complete
    /// that request.
    request: Option<String>,
}

/// An authenticator assurance level.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[schema(as = AssuranceLevel)]
#[serde(rename_all = "snake_case")]
pub(super) enum Level {
    Aal1,
    Aal2,
}

/// The terms of a sign-in with this assurance level.
pub(super) fn terms_of(api: &Api, refresh: Refresh, acr: Option<Level>) -> Terms {
    Terms { wants_more: acr == Some(Level::Aal2), ..api.app.native_terms(refresh.into()) }
}

async fn user(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, Credentials>,
) -> Result<Shown<TokensView<'static>>, Problem> {
    let Credentials { login, password, refresh, device, acr, max_age, request: handle } = body.parse()?;
    let password = Password::parse(password).map_err(Failure::from)?;
    let request = call.request(account, "")?;
    let Ok(account) = AccountId::parse(account) else {
        return given(api.app.sign_in_nobody(password, &request).await);
    };
    let waiting = super::sign_in_requests::find(api, call, account, handle.as_deref()).await?;
    let takes_device = max_age.is_none() && waiting.as_ref().is_none_or(|waiting| waiting.takes_device);
    let terms = terms_of(api, refresh, acr);
    let terms = if let Some(waiting) = &waiting { waiting.bind(terms)? } else { terms };

    let tokens = api.app.sign_in(&Who::Anyone(account, login), password, &terms, &request).await;
    match (tokens, device) {
        (Err(Failure::FactorNeeded(challenge)), Some(device)) if !terms.wants_more && takes_device => {
            given(api.app.sign_in_on_device(challenge, device.expose(), &request).await)
        }
        (tokens, _) => given(tokens),
    }
}

/// Finishes a sign-in with an MFA code.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SecondFactor {
    /// `flow` from the error `second_factor_required`.
    #[schema(value_type = String)]
    flow: Secret<String>,
    /// The ID of one of the `factors` in that error. Without it, the code may be from any of them.
    factor: Option<UuidText>,
    /// A code from an authenticator app or an SMS, or a recovery code.
    code: PasswordText,
    /// Whether to remember this device, so that later sign-ins on it skip MFA. Default: `false`.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    remember: bool,
    /// With `remember`: the device's secret from an earlier response, which is then replaced.
    #[schema(value_type = Option<String>)]
    device: Option<Secret<String>>,
}

async fn with_factor(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, SecondFactor>,
) -> Result<Shown<TokensView<'static>>, Problem> {
    let SecondFactor { flow, factor, code, remember, device } = body.parse()?;
    let request = call.request(account, "")?;
    let account = AccountId::parse(account).map_err(|_| expired())?;
    let factor = factor.as_deref().map(str::parse::<FactorId>).transpose().map_err(|_| wrong_code())?;
    let flow = flow.expose();

    match api.app.sign_in_with_factor(account, flow, factor, code.expose(), &request).await {
        Err(Failure::Rejected(Rejection::Unauthenticated)) => Err(expired()),
        Err(Failure::Rejected(Rejection::BadCredentials)) => {
            let until = api.app.codes_locked_until(account, flow, call.context.deadline).await?;
            Err(until.map_or_else(wrong_code, locked))
        }
        Ok(tokens) if remember => remembered(api, call, &tokens, device.as_ref(), &request).await,
        other => given(other),
    }
}

pub(super) fn expired() -> Problem {
    Problem::unauthenticated(
        "sign_in_expired",
        "This sign-in cannot continue: it took longer than 10 minutes, is finished, or had too many wrong codes. \
         Start again with the password.",
    )
}

fn wrong_code() -> Problem {
    let detail = "The code is wrong, has expired, or was already used. Try a new code, or a recovery code.";
    Problem::unauthenticated("bad_credentials", detail)
}

/// The caller has already sent the right password, so it may learn of the lock. The pages show the same.
pub(super) fn locked(until: Timestamp) -> Problem {
    let detail = "Too many wrong codes. Until `locked_until`, only recovery codes are accepted.";
    Problem::unauthenticated("bad_credentials", detail).with("locked_until", time(until))
}

/// A sign-in with an API key.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct KeyCredentials {
    /// The service account's name. Optional, because the key identifies it.
    name: Option<String>,
    /// The service account's API key.
    api_key: PasswordText,
}

async fn service_account(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, KeyCredentials>,
) -> Result<Shown<TokensView<'static>>, Problem> {
    let body = body.parse()?;
    let request = call.request(account, "")?;
    let account = AccountId::parse(account).map_err(|_| Problem::from(Rejection::BadCredentials))?;
    let terms = api.app.native_key_terms();
    let name = body.name.as_deref();
    let key = body.api_key.expose();
    given(api.app.sign_in_with_key(account, name, key, &terms, &request).await)
}
