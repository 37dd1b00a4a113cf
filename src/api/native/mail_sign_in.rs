//! Sign-in with a code from a mail, without a password.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::openid::language_of;
use super::sign_in::{Level, Refresh, TokensView, given, terms_of};
use super::{Answer, Api, Call, Operation, route};
use crate::api::names;
use crate::api::signed::account_id;
use crate::app::Failure;
use crate::domain::{Label, Rejection};
use crate::http::json::{self, or_default};
use crate::http::problem::Problem;
use crate::leader::Gate;
use crate::secret::Secret;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/v1/accounts/{account}/sign-in/email", open => ask, account)
            .write("requestSignInCode", "Emails a code to a user, to sign in without a password")
            .about(
                "Only if the account has enabled `sign_in_by_mail`. The response is the same whether or not the \
                 user exists. The code is valid for 10 minutes, and only with this `flow`. A user gets at most 3 \
                 unused codes in 15 minutes, and 10 in a day; after that, a new one is sent only when the last \
                 has expired. An email address that users entered themselves gets codes only once it is verified.",
            )
            .takes::<MailCodeRequest>(json!({"login": "dev@example.com"}))
            .accepts::<MailCodeFlow>()
            .unstamped()
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/sign-in/email/code", open => sign_in, account)
            .write("signInWithMailCode", "Signs a user in with the emailed code")
            .about(
                "After a wrong code (`bad_credentials`), send another with the same `flow`. After 5 wrong codes, \
                 or the error `sign_in_expired`, request a new email. A user with MFA must also complete it, as \
                 after a password.",
            )
            .takes::<MailCode>(json!({"flow": "the flow of the request", "code": "12345678"}))
            .gives::<TokensView<'_>>()
            .refuses(&[401]),
    ]
}

/// A request for a sign-in code by email.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MailCodeRequest {
    /// The username or email address.
    login: String,
    /// The language of the email, as a tag such as `de`: one of those of the hosted pages.
    language: Option<String>,
}

/// A sign-in that waits for the emailed code.
#[derive(Serialize, ToSchema)]
struct MailCodeFlow {
    /// Identifies this sign-in. Send it back with the code.
    flow: String,
}

async fn ask(api: &Api, call: &Call, account: &str) -> Answer {
    let body: MailCodeRequest = call.json()?;
    let language = names::given(body.language.as_deref(), language_of)?;
    let account = account_id(account)?;
    let (request, language) = (call.request(account.as_str(), "")?, language.as_ref().map(Label::as_str));
    let flow = api.app.ask_mail_code(account, &body.login, language, Gate::SignIn, &request).await?;
    Ok(json::reply(StatusCode::ACCEPTED, &MailCodeFlow { flow }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MailCode {
    /// `flow` from the response that requested the code.
    #[schema(value_type = String)]
    flow: Secret<String>,
    /// The code in the email.
    #[schema(value_type = String, format = Password)]
    code: Secret<String>,
    /// The kind of refresh token: `rotating` (the default) or `fixed`.
    #[serde(default, deserialize_with = "or_default")]
    refresh: Refresh,
    /// `aal2` requires MFA from every user who has a factor, as after a password.
    acr: Option<Level>,
}

async fn sign_in(api: &Api, call: &Call, account: &str) -> Answer {
    let MailCode { flow, code, refresh, acr } = call.json()?;
    let request = call.request(account, "")?;
    let (account, terms) = (account_id(account)?, terms_of(api, refresh, acr));
    let (flow, code) = (flow.expose(), code.expose());
    match api.app.sign_in_with_mail_code(account, flow, code, &terms, &request).await {
        Err(Failure::Rejected(Rejection::Unauthenticated)) => Err(Problem::unauthenticated(
            "sign_in_expired",
            "This code was asked for more than 10 minutes ago. Ask for a new one.",
        )),
        Err(Failure::Rejected(Rejection::BadCredentials)) => Err(Problem::unauthenticated(
            "bad_credentials",
            "The code is wrong, or was used already. After 5 wrong ones, ask for a new one.",
        )),
        other => given(other),
    }
}
