//! The SMS gateway of an account.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::phones::SentView;
use super::{Api, Operation, route};
use crate::app::permit::ReadSettings;
use crate::app::sms::GatewaySettings;
use crate::app::{App, Failure};
use crate::domain::sms::{self, Gateway, PhoneNumber, Protocol, SmsCommand, Twilio, quota};
use crate::domain::{AccountId, Action, Rejection};
use crate::fields::{HttpUrlText, OutboundSecretText, Rfc3339, SmsGatewayKindText};
use crate::handler::{Accepted, Json, NoContent, Shown};
use crate::http::failures::sms_not_sent;
use crate::http::problem::Problem;
use crate::secret::Secret;
use crate::signed::{Reader, WriteSmsGateway, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/sms" => show)
            .read("getSmsGateway", "Shows the SMS gateway, its usage and its last error"),
        route!(PUT "/v1/accounts/{account}/sms" => set)
            .write("setSmsGateway", "Creates or replaces the SMS gateway")
            .about("The gateway sees all codes. Users can enroll once `second_factor_kinds` in the settings has `sms`.")
            .example(json!({"kind": "http", "url": "https://sms.example.com/send", "prefixes": ["+44"]})),
        route!(DELETE "/v1/accounts/{account}/sms" => remove)
            .write("deleteSmsGateway", "Deletes the SMS gateway")
            .about("Users whose only factor is a phone then need a recovery code, or a reset of their MFA."),
        route!(POST "/v1/accounts/{account}/sms/test" => send_test)
            .write("sendTestSms", "Sends a test message through the SMS gateway")
            .example(json!({"phone": "+44 7700 900123"}))
            .refuses(&[409, 424]),
    ]
}

/// The SMS gateway of an account. Without one, its settings are `null`.
#[derive(Default, Serialize, ToSchema)]
#[schema(as = SmsGateway)]
pub(super) struct GatewayView {
    /// `http` or `twilio`.
    pub(super) kind: Option<&'static str>,
    /// The URL that receives the requests.
    pub(super) url: Option<String>,
    /// The Twilio account.
    pub(super) account_sid: Option<String>,
    /// The Twilio API key, if the gateway uses one.
    pub(super) api_key_sid: Option<String>,
    /// The sender at Twilio.
    pub(super) from: Option<String>,
    /// Whether `authorization` or `auth_token` is stored. They are never shown.
    pub(super) has_secret: bool,
    /// The prefixes of the numbers that get messages.
    pub(super) prefixes: Vec<String>,
    /// The most messages in a day.
    pub(super) daily_limit: Option<u32>,
    /// The messages that count against `daily_limit` now.
    sent_today: u32,
    /// Why a message last failed.
    last_error: Option<String>,
    /// When that was (RFC 3339).
    last_error_at: Option<Rfc3339>,
}

/// An SMS gateway.
#[derive(Deserialize, ToSchema)]
#[schema(as = NewSmsGateway)]
#[serde(deny_unknown_fields)]
pub(super) struct GatewayRequest {
    /// `http` posts the JSON `{"to", "text"}` to `url`. `twilio` uses Twilio's Messages API.
    pub(super) kind: SmsGatewayKindText,
    /// An `https` URL. Required for `http`. Default for `twilio`: `https://api.twilio.com`.
    pub(super) url: Option<HttpUrlText>,
    /// For `http`: the `Authorization` header. If it is missing and `url` is unchanged, the stored one is kept. An empty
    /// string removes it.
    pub(super) authorization: Option<OutboundSecretText>,
    /// For `twilio`: the account SID.
    pub(super) account_sid: Option<String>,
    /// For `twilio`, optional: the SID of an API key, to use instead of the account's auth token.
    pub(super) api_key_sid: Option<String>,
    /// For `twilio`: the secret of the API key, or else the account's auth token. If it is missing, and `url` and `api_key_sid`
    /// are unchanged, the stored one is kept.
    pub(super) auth_token: Option<OutboundSecretText>,
    /// For `twilio`: a phone number, a sender ID, or the SID of a Messaging Service.
    pub(super) from: Option<String>,
    /// Only numbers with one of these prefixes get messages, such as `+49`.
    pub(super) prefixes: Vec<String>,
    /// The most messages in a day: 1 to 1000000. Default: 1000.
    #[schema(minimum = 1, maximum = 1_000_000)]
    pub(super) daily_limit: Option<u32>,
}

/// A test message.
#[derive(Deserialize, ToSchema)]
#[schema(as = TestSms)]
#[serde(deny_unknown_fields)]
struct TestRequest {
    /// The phone number, with its country code.
    phone: String,
}

/// The action that replaces the `current` gateway. [`App::open_sms_secret`] opens the secrets of both.
pub(super) fn action_of(
    app: &App,
    account: AccountId,
    body: GatewayRequest,
    current: Option<&Gateway>,
) -> Result<Action, Failure> {
    let GatewayRequest {
        kind,
        url,
        authorization,
        account_sid,
        api_key_sid,
        auth_token,
        from,
        prefixes,
        daily_limit,
    } = body;
    let (protocol, secret) = match kind.as_str() {
        "http" => {
            let foreign = [
                ("account_sid", account_sid.is_some()),
                ("api_key_sid", api_key_sid.is_some()),
                ("auth_token", auth_token.is_some()),
                ("from", from.is_some()),
            ];
            if let Some((field, _)) = foreign.into_iter().find(|(_, is_present)| *is_present) {
                return Err(Rejection::invalid(field, "is only for `twilio`").into());
            }
            (Protocol::Http, authorization)
        }
        "twilio" if authorization.is_some() => {
            return Err(Rejection::invalid("authorization", "is only for `http`").into());
        }
        "twilio" => {
            let twilio = Twilio {
                account_sid: account_sid.as_deref().unwrap_or_default(),
                from: from.as_deref().unwrap_or_default(),
                key_sid: api_key_sid.as_deref(),
            };
            (twilio.into(), auth_token)
        }
        _ => return Err(Rejection::invalid("kind", "must be `http` or `twilio`").into()),
    };

    let url = url.map(String::from);
    let secret = secret.map(Secret::from);
    app.set_sms_gateway(account, GatewaySettings { protocol, url, secret, prefixes, daily_limit }, current)
}

/// The settings of a gateway, without its usage and its last error.
pub(super) fn view_of(gateway: &Gateway) -> GatewayView {
    let twilio = gateway.protocol.twilio();
    GatewayView {
        kind: Some(gateway.protocol.name()),
        url: Some(gateway.url.to_string()),
        account_sid: twilio.map(|twilio| twilio.account_sid.to_owned()),
        api_key_sid: twilio.and_then(|twilio| twilio.key_sid).map(str::to_owned),
        from: twilio.map(|twilio| twilio.from.to_owned()),
        has_secret: gateway.secret.is_some(),
        prefixes: gateway.prefixes.iter().map(|prefix| prefix.as_str().to_owned()).collect(),
        daily_limit: Some(gateway.daily_limit),
        ..GatewayView::default()
    }
}

async fn show(by: Reader<ReadSettings>, api: &Api) -> Result<Shown<GatewayView>, Problem> {
    shown(&api.app, by.permit.rows(), by.signed.rows.revision(), by.permit.account())
}

async fn set(
    by: Writer<WriteSmsGateway>,
    body: Json<'_, GatewayRequest>,
) -> Result<Shown<GatewayView>, Problem> {
    let body = body.parse()?;
    let current = sms::find_gateway(&by.read_rows().await?, by.account())?;

    let action = action_of(&by.app, by.account(), body, current.as_ref())?;
    let done = by.execute(action).await?;

    shown(&by.app, &done.view, done.revision, by.account())
}

async fn remove(by: Writer<WriteSmsGateway>) -> Result<NoContent, Problem> {
    let done = by.execute(Action::Sms(SmsCommand::DeleteGateway)).await?;
    Ok(NoContent(done.revision))
}

async fn send_test(
    by: Writer<WriteSmsGateway>,
    body: Json<'_, TestRequest>,
) -> Result<Accepted<SentView>, Problem> {
    let to = PhoneNumber::parse(&body.parse()?.phone)?;
    match by.app.send_test_sms(&by.caller, to.clone(), &by.request).await {
        Ok(done) => Ok(SentView::response(&to, &done)),
        Err(Failure::SmsNotSent(reason)) => Err(sms_not_sent(&reason)),
        Err(failure) => Err(failure.into()),
    }
}

fn shown(app: &App, rows: &View, revision: u64, account: AccountId) -> Result<Shown<GatewayView>, Problem> {
    let error = sms::last_error(rows, account)?;
    let view = GatewayView {
        sent_today: quota::sent_today(rows, account, app.now(rows))?,
        last_error_at: error.as_ref().map(|error| Rfc3339::from(error.at)),
        last_error: error.map(|error| error.reason),
        ..sms::find_gateway(rows, account)?.as_ref().map_or_default(view_of)
    };
    Ok(Shown::new(revision, &view))
}
