//! The requests that wait on an application's own sign-in page.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Operation, route};
use crate::Api;
use crate::access::Anonymous;
use crate::app::openid::own_page::SignInRequest;
use crate::call::Call;
use crate::domain::federation::routing;
use crate::domain::openid::client;
use crate::domain::{AccountId, Rejection};
use crate::handler::{OptionalJson, Shown};
use crate::http::problem::Problem;
use crate::openid::own_sign_in::PAGE;
use crate::openid::with_query;
use crate::replica::Consistency;
use crate::signed::Signed;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/sign-in-requests/{handle}" => show, account, handle)
            .read("getSignInRequest", "Shows the request that waits on an application's own sign-in page")
            .about("It requires no token. The status is 410 `link_expired` if the handle is used, or older than an hour.")
            .refuses(&[410]),
        route!(POST "/v1/accounts/{account}/sign-in-requests/{handle}/complete" => complete, handle)
            .read("completeSignInRequest", "Completes the request of an own sign-in page")
            .about(
                "Send the token of a sign-in that had this handle as `request`: any other gets 401. Then open `continue_url` in \
                 the browser that began the request. It works once, for 60 seconds, and ends the token's session.",
            )
            .example(json!({"keep_signed_in": false}))
            .refuses(&[410]),
    ]
}

/// An authorization request that waits for a sign-in.
#[derive(Serialize, ToSchema)]
#[schema(as = SignInRequest)]
struct RequestView {
    /// The application that waits.
    application: ApplicationView,
    /// The login that the application suggests. Anybody can choose it, so show it only as text.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    login_hint: Option<String>,
    /// The language that the hosted pages would use, such as `pt-BR`.
    language: String,
    /// Whether the application has asked for a registration with `prompt=create`, and that is open.
    sign_up: bool,
    /// The identity providers that have a button on the hosted page.
    providers: Vec<ProviderView>,
    /// The hosted sign-in page for this request: for passkeys, SSO, expired passwords and the setup of MFA.
    hosted_url: String,
    /// The hosted page for a forgotten password.
    reset_url: String,
    /// The hosted page for a registration, if that is open.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    registration_url: Option<String>,
}

/// The application of a sign-in request.
#[derive(Serialize, ToSchema)]
#[schema(as = SignInRequestApplication)]
struct ApplicationView {
    /// Its client ID.
    id: String,
    /// Its name.
    name: String,
}

/// An identity provider for a sign-in request.
#[derive(Serialize, ToSchema)]
#[schema(as = SignInRequestProvider)]
struct ProviderView {
    /// Its ID.
    id: String,
    /// Its name.
    name: String,
    /// The link that continues the request there.
    url: String,
}

/// How to complete a sign-in request.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = SignInRequestCompletion)]
#[serde(deny_unknown_fields)]
struct Completion {
    /// Whether the browser stays signed in after it is closed, if the account allows that. Default: `false`.
    keep_signed_in: Option<bool>,
}

/// A completed sign-in request.
#[derive(Serialize, ToSchema)]
#[schema(as = CompletedSignInRequest)]
struct CompletedView {
    /// Where the browser continues.
    continue_url: String,
}

/// The request of a handle in the body of a sign-in or a registration.
pub(super) async fn find(
    api: &Api,
    call: &Call,
    account: AccountId,
    handle: Option<&str>,
) -> Result<Option<SignInRequest>, Problem> {
    let Some(handle) = handle else { return Ok(None) };
    let view = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
    Ok(Some(api.app.find_sign_in_request(&view, account, handle)?))
}

async fn show(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    handle: &str,
) -> Result<Shown<RequestView>, Problem> {
    let account = AccountId::parse(account).map_err(|_| Rejection::LinkExpired)?;
    let view = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
    let request = api.app.find_sign_in_request(&view, account, handle)?;
    let urls = api.app.openid_place(&view, account)?.ok_or(Rejection::LinkExpired)?;
    let client = client::enabled(&view, account, &request.client)?.ok_or(Rejection::LinkExpired)?;
    let hosted_url = with_query(&format!("{}/{PAGE}", urls.endpoints), &[("request", handle)]);

    let mut visible = routing::list_reachable(&view, account)?;
    visible.retain(|provider| !routing::is_hidden(&view, account, provider.uid));
    let providers = visible.iter().map(|provider| ProviderView {
        id: provider.id.to_string(),
        name: provider.name.to_string(),
        url: with_query(&hosted_url, &[("provider", provider.id.as_str())]),
    });

    let may_register = crate::openid::registration::is_open_in(api, &view, account)?;
    let body = RequestView {
        application: ApplicationView { id: client.id.to_string(), name: client.name.to_string() },
        login_hint: request.login_hint,
        language: request.language,
        sign_up: request.is_sign_up && may_register,
        registration_url: may_register.then(|| with_query(&hosted_url, &[("page", "registration")])),
        providers: providers.collect(),
        reset_url: with_query(&hosted_url, &[("page", "reset")]),
        hosted_url,
    };
    Ok(Shown::new(view.revision(), &body))
}

async fn complete(
    by: Signed,
    api: &Api,
    handle: &str,
    body: OptionalJson<'_, Completion>,
) -> Result<Shown<CompletedView>, Problem> {
    let keeps_signed_in = body.parse()?.keep_signed_in == Some(true);
    let account = by.caller.account();
    let request = api.app.find_sign_in_request(&by.now, account, handle)?;
    let urls = api.app.openid_place(&by.now, account)?.ok_or(Rejection::LinkExpired)?;

    let code = api.app.complete_sign_in_request(&by.now, &by.caller, request, keeps_signed_in)?;
    let continue_url = with_query(&format!("{}/{PAGE}", urls.endpoints), &[("code", &code)]);
    Ok(Shown::new(by.now.revision(), &CompletedView { continue_url }))
}
