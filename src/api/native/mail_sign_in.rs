//! Sign-in with an emailed code, without a password.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::openid::language_of;
use super::sign_in::{Level, Refresh, TokensView, given, terms_of};
use super::{Api, Call, Operation, route};
use crate::access::Anonymous;
use crate::app::Failure;
use crate::domain::{Label, Rejection};
use crate::fields::{LanguageTag, PasswordText};
use crate::handler::{Json, Shown, Unstamped};
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::leader::Gate;
use crate::names;
use crate::secret::Secret;
use crate::signed::account_id;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/v1/accounts/{account}/sign-in/email" => ask, account)
            .write("requestSignInCode", "Emails a code for passwordless sign-in")
            .about(
                "Requires the account setting `sign_in_by_mail`. The response is the same whether or not the user exists. The \
                 code is valid for 10 minutes, and only with this `flow`. A user gets at most 3 unused codes in 15 minutes and 10 \
                 a day; after that, the next one when the last has expired. An address that users entered themselves gets codes \
                 only after it is confirmed.",
            )
            .example(json!({"login": "dev@example.com"}))
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/sign-in/email/code" => sign_in, account)
            .write("signInWithMailCode", "Signs a user in with the emailed code")
            .about(
                "After a wrong code (`bad_credentials`), you can try another with the same `flow`. After 5 wrong codes, or with \
                 the error `sign_in_expired`, request a new email. Users with MFA must then verify a factor, as after a password.",
            )
            .example(json!({"flow": "the flow of the request", "code": "12345678"}))
            .refuses(&[401]),
    ]
}

/// A request for a sign-in code.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MailCodeRequest {
    /// The username or email address.
    login: String,
    /// The language of the email. Default: the user's, or else the account's.
    language: Option<LanguageTag>,
}

/// A sign-in that waits for its code.
#[derive(Serialize, ToSchema)]
struct MailCodeFlow {
    /// Send this back with the code. It is valid for 10 minutes.
    flow: String,
}

async fn ask(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, MailCodeRequest>,
) -> Result<Unstamped<MailCodeFlow, 202>, Problem> {
    let body = body.parse()?;
    let language = names::given(body.language.as_deref(), language_of)?;
    let account = account_id(account)?;
    let request = call.request(account.as_str(), "")?;
    let language = language.as_ref().map(Label::as_str);

    let flow = api.app.ask_mail_code(account, &body.login, language, Gate::SignIn, &request).await?;
    Ok(Unstamped::new(&MailCodeFlow { flow }))
}

/// An emailed sign-in code.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MailCode {
    /// The `flow` from the request for the code.
    #[schema(value_type = String)]
    flow: Secret<String>,
    /// The 8 digits from the email.
    code: PasswordText,
    /// Whether and how the response includes a refresh token.
    #[serde(default, deserialize_with = "or_default")]
    refresh: Refresh,
    /// `aal2` requires MFA from every user who has a factor, as after a password.
    acr: Option<Level>,
}

async fn sign_in(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, MailCode>,
) -> Result<Shown<TokensView<'static>>, Problem> {
    let MailCode { flow, code, refresh, acr } = body.parse()?;
    let request = call.request(account, "")?;
    let account = account_id(account)?;
    let terms = terms_of(api, refresh, acr);

    match api.app.sign_in_with_mail_code(account, flow.expose(), code.expose(), &terms, &request).await {
        Err(Failure::Rejected(Rejection::Unauthenticated)) => Err(Problem::unauthenticated(
            "sign_in_expired",
            "This code was requested more than 10 minutes ago. Request a new one.",
        )),
        Err(Failure::Rejected(Rejection::BadCredentials)) => Err(Problem::unauthenticated(
            "bad_credentials",
            "The code is wrong, or was used already. After 5 wrong codes, request a new one.",
        )),
        other => given(other),
    }
}
