//! MFA by SMS: enrolls a phone, and sends the code of a sign-in.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::factors::{FactorView, myself};
use super::sign_in::{expired, locked};
use super::{Api, Call, Operation, route};
use crate::access::Anonymous;
use crate::app::factors::Recipient;
use crate::app::{Done, Failure};
use crate::call::bad_id;
use crate::docs::ResponseHeaders;
use crate::domain::sms::PhoneNumber;
use crate::domain::{AccountId, FactorId, Label, Rejection, factor};
use crate::fields::UuidText;
use crate::handler::{Accepted, Issued, Json};
use crate::http::problem::Problem;
use crate::names::given;
use crate::secret::Secret;
use crate::signed::{Varied, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/v1/accounts/{account}/users/{user}/factors/sms" => add, user)
            .write("addPhone", "Enrolls a phone for MFA by SMS")
            .about(
                "Only for yourself, with the same requirements as an authenticator app. Sends a code: confirm the \
                 factor with it within 5 minutes. For another code, enroll again.",
            )
            .example(json!({"phone": "+44 7700 900123"}))
            // As published, although the response has no `ETag`.
            .documents_headers(ResponseHeaders::Tagged)
            .refuses(&[409, 424]),
        route!(POST "/v1/accounts/{account}/sign-in/sms" => send_code, account)
            .write("sendSignInSms", "Sends the MFA code of a sign-in by SMS")
            .about(
                "Send the code to `/v1/accounts/{account}/sign-in/factor`. It works once, for 5 minutes. A user gets \
                 one SMS in 30 seconds, and 10 a day (`sms_limit_reached`).",
            )
            .example(json!({"flow": "the flow of the sign-in"}))
            .refuses(&[401, 409, 424]),
    ]
}

/// An SMS that was handed to the gateway.
#[derive(Serialize, ToSchema)]
#[schema(as = SentSms)]
pub(super) struct SentView {
    /// The masked phone number.
    phone: String,
}

impl SentView {
    pub(super) fn response(to: &PhoneNumber, done: &Done) -> Accepted<Self> {
        Accepted::new(done.revision, &Self { phone: to.masked() })
    }
}

/// A new phone.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PhoneRequest {
    /// The number, with `+` or `00` and its country code. Spaces, dashes and brackets are ignored.
    phone: String,
    /// A name that tells it apart from the user's other factors: at most 200 characters.
    label: Option<String>,
}

/// Requests the code of a sign-in.
#[derive(Deserialize, ToSchema)]
#[schema(as = SmsCodeRequest)]
#[serde(deny_unknown_fields)]
struct CodeRequest {
    /// `flow` from the error `second_factor_required`.
    #[schema(value_type = String)]
    flow: Secret<String>,
    /// The ID of one of the `factors` in that error. Default: the user's newest phone.
    factor: Option<UuidText>,
}

async fn add(
    by: Writer<Varied>,
    text: &str,
    body: Json<'_, PhoneRequest>,
) -> Result<Issued<FactorView>, Problem> {
    let user = myself(&by.caller, text)?;
    let PhoneRequest { phone, label } = body.parse()?;
    let label = given(label.as_deref(), Label::parse)?.map_or_else(|| Label::parse("Phone number"), Ok)?;

    let (id, done) =
        by.app.add_phone(&by.caller, PhoneNumber::parse(&phone)?, label, None, &by.request).await?;
    let added = factor::find(&done.view, by.account(), user, id)?.ok_or_else(bad_id)?;
    Ok(Issued::new(done.revision, &FactorView::new(&done.view, &added)?))
}

async fn send_code(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, CodeRequest>,
) -> Result<Accepted<SentView>, Problem> {
    let CodeRequest { flow, factor } = body.parse()?;
    let request = call.request(account, "")?;
    let account = AccountId::parse(account).map_err(|_| expired())?;
    let factor = factor.as_deref().map(str::parse::<FactorId>).transpose();
    let recipient =
        Recipient::Factor(factor.map_err(|_| Rejection::invalid("factor", "must be the ID of a factor"))?);

    match api.app.send_sign_in_sms(account, flow.expose(), recipient, None, &request).await {
        Ok((to, done)) => Ok(SentView::response(&to, &done)),
        Err(Failure::Rejected(Rejection::Unauthenticated)) => Err(expired()),
        Err(Failure::Locked { until }) => Err(locked(until)),
        Err(Failure::Rejected(Rejection::NoSmsGateway)) => Err(no_sms("The account has no SMS gateway")),
        // The number is the stored one, so no field of this request is at fault.
        Err(Failure::Rejected(Rejection::Invalid { field, .. })) if field == "phone" => {
            Err(no_sms("The account's SMS gateway no longer allows the prefix of this phone"))
        }
        Err(failure) => Err(failure.into()),
    }
}

fn no_sms(cause: &str) -> Problem {
    let detail =
        format!("{cause}. Use another factor or a recovery code, or ask an administrator to reset MFA.");
    Problem::new(StatusCode::CONFLICT, Rejection::NoSmsGateway.code(), detail)
}
