//! Passkeys (WebAuthn), for web applications at the address of the cluster: browsers use them nowhere else.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::factors::{FactorView, myself};
use super::sign_in::{Refresh, TokensView, expired, given, remembered};
use super::{Api, Call, Operation, route};
use crate::access::Anonymous;
use crate::app::Failure;
use crate::app::passkeys::PasskeyRequest;
use crate::domain::{Label, Noun, Rejection, factor};
use crate::fields::LabelText;
use crate::handler::{Issued, Json, OptionalJson, Shown, Unstamped};
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::names;
use crate::secret::Secret;
use crate::signed::{Varied, Writer, account_id};

pub(super) fn sign_in_operations() -> Vec<Operation> {
    let used = json!({"flow": "the flow of the options", "credential": {"id": "as `toJSON()` gives it"}});
    vec![
        route!(POST "/v1/accounts/{account}/sign-in/passkey/options" => authentication_options, account)
            .local("getPasskeySignInOptions", "Begins a sign-in with a passkey")
            .about(HERE_ONLY)
            .example(json!({"flow": "the flow of a sign-in"}))
            .refuses(&[401, 429, 503]),
        route!(POST "/v1/accounts/{account}/sign-in/passkey" => sign_in, account)
            .write("signInWithPasskey", "Signs a user in with a passkey")
            .about(
                "If the error code is `sign_in_expired`, request new options. A passkey also satisfies MFA, so no \
                 other factor is asked for. A security key works only after a password.",
            )
            .example(used)
            .refuses(&[401, 403]),
    ]
}

pub(super) fn operations() -> Vec<Operation> {
    let made = json!({
        "flow": "the flow of the options",
        "credential": {"id": "as `toJSON()` gives it"},
        "label": "Laptop",
    });
    vec![
        route!(POST "/v1/accounts/{account}/users/{user}/factors/passkeys/options" => registration_options, user)
            .local("getNewPasskeyOptions", "Begins the WebAuthn registration of a passkey or a security key")
            .about(
                "Only for yourself, and only in web applications at the cluster's URL. This requires a sign-in \
                 within the last 10 minutes; if the user's sign-ins require MFA, it requires MFA within the last \
                 5 minutes. The error `email_code_needed` asks for a code from an email first; \
                 `email_changed_recently` lasts until the time in `until`. Pass `publicKey` to the browser, and \
                 submit the resulting credential within 5 minutes.",
            )
            .example(json!({"security_key": true}))
            .refuses(&[400, 429, 503]),
        route!(POST "/v1/accounts/{account}/users/{user}/factors/passkeys" => add, user)
            .write("addPasskey", "Adds a passkey or a security key")
            .about(
                "Only for yourself. A passkey signs you in without a password, and is an MFA factor after one. A \
                 security key is only an MFA factor, and sign-ins ask for it from now on. Adding the first one \
                 ends your other sessions and invalidates old recovery codes.",
            )
            .example(made),
    ]
}

const HERE_ONLY: &str = "Browsers use passkeys only at the cluster's URL, so this is for web applications served \
    there. Other applications sign their users in with OpenID Connect. With the `flow` of a sign-in whose \
    password was correct, the browser offers that user's passkeys and security keys.";

/// Begins a sign-in with a passkey.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = PasskeySignInRequest)]
#[serde(deny_unknown_fields)]
struct Begun {
    /// `flow` from the error `second_factor_required`. Without it, the sign-in is passwordless.
    #[schema(value_type = Option<String>)]
    flow: Option<Secret<String>>,
}

/// WebAuthn options.
#[derive(Serialize, ToSchema)]
#[schema(as = PasskeyOptions)]
struct OptionsView {
    /// Identifies this ceremony. Send it back with the credential.
    flow: String,
    /// For `PublicKeyCredential.parseRequestOptionsFromJSON`, or `parseCreationOptionsFromJSON` for a new passkey.
    #[serde(rename = "publicKey")]
    #[schema(value_type = Object)]
    public_key: Value,
}

/// Finishes a sign-in with a passkey. After a password, `refresh` is that of its sign-in.
#[derive(Deserialize, ToSchema)]
#[schema(as = PasskeySignIn)]
#[serde(deny_unknown_fields)]
struct Used {
    /// `flow` from the response with the options.
    #[schema(value_type = String)]
    flow: Secret<String>,
    /// The browser's `PublicKeyCredential`, as `toJSON()` returns it.
    #[schema(value_type = Object)]
    credential: Value,
    /// The kind of refresh token: `rotating` (the default) or `fixed`.
    #[serde(default, deserialize_with = "or_default")]
    refresh: Refresh,
    /// Whether to remember this device, so that later sign-ins on it skip MFA. Default: `false`.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    remember: bool,
    /// With `remember`: the device's secret from an earlier response, which is then replaced.
    #[schema(value_type = Option<String>)]
    device: Option<Secret<String>>,
}

#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewPasskeyRequest {
    /// Whether it is a security key, which works only after a password and needs no PIN. Default: `false`.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    security_key: bool,
}

/// Finishes the registration of a passkey or a security key.
#[derive(Deserialize, ToSchema)]
#[schema(as = NewPasskey)]
#[serde(deny_unknown_fields)]
struct Made {
    /// `flow` from the response with the options.
    flow: String,
    /// The browser's `PublicKeyCredential`, as `toJSON()` returns it.
    #[schema(value_type = Object)]
    credential: Value,
    /// A name that tells it apart from the user's other factors: at most 200 characters.
    label: Option<LabelText>,
}

async fn authentication_options(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: OptionalJson<'_, Begun>,
) -> Result<Unstamped<OptionsView>, Problem> {
    let body = body.parse()?;
    let flow = body.flow.as_ref().map(|flow| flow.expose().as_str());
    let asked = api.app.passkey_request(account_id(account)?, flow, call.context.deadline).await;
    if asked.as_ref().is_err_and(is_over) { Err(expired()) } else { Ok(options(asked?)) }
}

async fn sign_in(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, Used>,
) -> Result<Shown<TokensView<'static>>, Problem> {
    let Used { flow, credential, refresh, remember, device } = body.parse()?;
    let request = call.request(account, "")?;
    let account = account_id(account)?;
    let terms = api.app.native_terms(refresh.into());

    let tokens = api.app.sign_in_with_passkey(account, flow.expose(), &credential, &terms, &request).await;
    match tokens {
        Err(failure) if is_over(&failure) => {
            let detail = "This sign-in took longer than 10 minutes, or is finished. Request new options.";
            Err(Problem::unauthenticated("sign_in_expired", detail))
        }
        Ok(tokens) if remember => remembered(api, call, &tokens, device.as_ref(), &request).await,
        tokens => given(tokens),
    }
}

async fn registration_options(
    by: Writer<Varied>,
    call: &Call,
    text: &str,
    body: OptionalJson<'_, NewPasskeyRequest>,
) -> Result<Unstamped<OptionsView>, Problem> {
    myself(&by.caller, text)?;
    let NewPasskeyRequest { security_key } = body.parse()?;
    Ok(options(by.app.new_passkey(&by.caller, security_key, &call.request_once()).await?))
}

async fn add(by: Writer<Varied>, text: &str, body: Json<'_, Made>) -> Result<Issued<FactorView>, Problem> {
    let user = myself(&by.caller, text)?;
    let Made { flow, credential, label } = body.parse()?;
    let label = names::given(label.as_deref(), Label::parse)?;

    let (id, done) = by.app.add_passkey(&by.caller, &flow, &credential, label, &by.request).await?;
    let found = factor::find(&done.view, by.account(), user, id)?;
    let found = found.ok_or(Rejection::NotFound(Noun::Factor))?;
    Ok(Issued::new(done.revision, &FactorView::new(&done.view, &found)?))
}

fn options(PasskeyRequest { flow, public_key }: PasskeyRequest) -> Unstamped<OptionsView> {
    Unstamped::new(&OptionsView { flow, public_key })
}

/// Whether a sign-in has to start again.
fn is_over(failure: &Failure) -> bool {
    *failure == Failure::Rejected(Rejection::Unauthenticated)
}
