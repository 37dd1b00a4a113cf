//! The SMS gateway: its settings, its usage, and a test message.

use askama::Template;
use serde::Deserialize;

use super::forms::{Errors, ask_first, by_api};
use super::frame::{Frame, Section};
use super::numbers::grouped;
use super::page::{Page, page};
use super::time::Moment;
use crate::api::{Answer, Route};
use crate::app::Failure;
use crate::app::permit::ReadSettings;
use crate::app::sms::{GatewaySettings, TWILIO_URL};
use crate::domain::authority::permission;
use crate::domain::sign_in::{Kind, allows};
use crate::domain::sms::{
    self, DEFAULT_DAILY_LIMIT, Gateway, PhoneNumber, Prefix, Protocol, SmsCommand, Twilio, quota,
};
use crate::domain::{Action, Rejection};
use crate::http::failures::sms_not_sent;
use crate::http::problem::Problem;
use crate::secret::Secret;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/sms", permission::READ_SETTINGS => show),
        page!(POST "/console/{account}/sms", permission::EVERYTHING => save),
        page!(POST "/console/{account}/sms/test", permission::EVERYTHING => send_test),
        page!(GET "/console/{account}/sms/delete", permission::EVERYTHING => ask_to_delete),
        page!(POST "/console/{account}/sms/delete", permission::EVERYTHING => delete),
    ]
}

#[derive(Template)]
#[template(path = "sms.html", config = "pages/askama.toml")]
struct SmsPage {
    frame: Frame,
    input: Input,
    errors: Errors,
    gateway: Option<Gateway>,
    may_change: bool,
    /// Whether the MFA settings allow phones.
    is_allowed: bool,
    sent_today: u32,
    last_error: Option<(Moment, String)>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Input {
    kind: String,
    url: String,
    authorization: Option<Secret<String>>,
    remove_secret: Option<String>,
    account_sid: String,
    api_key_sid: String,
    auth_token: Option<Secret<String>>,
    from: String,
    prefixes: String,
    daily_limit: String,
    /// The recipient of a test message.
    phone: String,
}

const FIELDS: [&str; 8] =
    ["url", "authorization", "account_sid", "api_key_sid", "auth_token", "from", "prefixes", "daily_limit"];

impl Input {
    fn of(gateway: Option<&Gateway>) -> Self {
        let Some(gateway) = gateway else {
            return Self { daily_limit: DEFAULT_DAILY_LIMIT.to_string(), ..Self::default() };
        };
        let input = Self {
            kind: gateway.protocol.name().to_owned(),
            url: if gateway.url.as_str() == TWILIO_URL { String::new() } else { gateway.url.to_string() },
            prefixes: gateway.prefixes.iter().map(Prefix::as_str).collect::<Vec<_>>().join(", "),
            daily_limit: gateway.daily_limit.to_string(),
            ..Self::default()
        };
        let Some(twilio) = gateway.protocol.twilio() else { return input };
        Self {
            account_sid: twilio.account_sid.to_owned(),
            api_key_sid: twilio.key_sid.unwrap_or_default().to_owned(),
            from: twilio.from.to_owned(),
            ..input
        }
    }

    /// The form also sends the hidden fields of the other kind.
    fn settings(&mut self) -> GatewaySettings {
        let typed = |secret: Option<Secret<String>>| secret.filter(|secret| !secret.expose().is_empty());
        let (protocol, secret) = if self.kind == "http" {
            let removed = self.remove_secret.is_some().then(|| Secret::new(String::new()));
            (Protocol::Http, typed(self.authorization.take()).or(removed))
        } else {
            let twilio =
                Twilio { account_sid: &self.account_sid, from: &self.from, key_sid: Some(&self.api_key_sid) };
            (twilio.into(), typed(self.auth_token.take()))
        };
        // A space may be inside a prefix, or between two.
        let prefixes = self.prefixes.replace(" +", ",+").replace(" 00", ",00");
        GatewaySettings {
            protocol,
            url: Some(self.url.clone()).filter(|url| !url.trim().is_empty()),
            secret,
            prefixes: prefixes
                .split([',', ';'])
                .filter(|one| !one.trim().is_empty())
                .map(str::to_owned)
                .collect(),
            // The error for 0 names the valid range.
            daily_limit: Some(self.daily_limit.trim().parse().unwrap_or(0)),
        }
    }
}

impl SmsPage {
    fn new(page: &Page<'_>) -> Result<Self, Problem> {
        let permit = page.current_permit::<ReadSettings>()?;
        let (rows, account, now) = (permit.rows(), permit.account(), page.now());
        let gateway = sms::find_gateway(rows, account)?;
        Ok(Self {
            frame: Frame::new(page, Section::Settings, "SMS")?,
            input: Input::of(gateway.as_ref()),
            errors: Errors::default(),
            gateway,
            may_change: page.holds(permission::EVERYTHING)?,
            is_allowed: allows(rows, account, Kind::Sms)?,
            sent_today: quota::sent_today(rows, account, now)?,
            last_error: sms::last_error(rows, account)?
                .map(|error| (Moment::new(error.at, now), error.reason)),
        })
    }

    fn has_secret(&self, kind: &str) -> bool {
        self.gateway
            .as_ref()
            .is_some_and(|gateway| gateway.secret.is_some() && gateway.protocol.name() == kind)
    }

    fn usage(&self, gateway: &Gateway) -> String {
        format!("{} of {}", grouped(u64::from(self.sent_today)), grouped(u64::from(gateway.daily_limit)))
    }
}

async fn show(page: &Page<'_>) -> Answer {
    page.show(&SmsPage::new(page)?)
}

async fn save(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    let mut form = SmsPage { input: page.form()?, ..SmsPage::new(page)? };
    let saved = match page.app.set_sms_gateway(page.account, form.input.settings(), form.gateway.as_ref()) {
        Ok(action) => page.submit(&request, action).await,
        Err(failure) => Err(failure),
    };
    let Err(failure) = saved else { return page.done(&path(page), "The SMS gateway was saved.", None) };
    match Errors::of(&failure, &FIELDS) {
        Some(errors) => page.invalid(&SmsPage { errors, ..form }),
        None => Err(page.problem(failure)),
    }
}

async fn send_test(page: &Page<'_>) -> Answer {
    let (request, mut form) = (page.request()?, SmsPage::new(page)?);
    form.input.phone = page.form::<Input>()?.phone;
    let sent = match PhoneNumber::parse(&form.input.phone) {
        Ok(to) => page.app.send_test_sms(page.caller, to, &request).await,
        Err(rejection) => Err(rejection.into()),
    };
    form.errors = match sent {
        Ok(_) => return page.done(&path(page), "The gateway accepted the test message.", None),
        Err(Failure::SmsNotSent(reason)) => Errors::one("phone", sms_not_sent(&reason).detail()),
        Err(Failure::Rejected(Rejection::SmsLimit { .. })) => {
            Errors::one("phone", "The daily limit is reached.")
        }
        Err(failure) => Errors::of(&failure, &["phone"]).ok_or_else(|| page.problem(failure))?,
    };
    page.invalid(&form)
}

async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let frame = Frame::new(page, Section::Settings, "Delete the SMS gateway?")?;
    let text = "Users whose only factor is a phone then need a recovery code, or a reset of their MFA.";
    let same = by_api(&frame, "DELETE", "sms");
    ask_first(page, frame, text, "Delete gateway", path(page), same)
}

async fn delete(page: &Page<'_>) -> Answer {
    page.execute(Action::Sms(SmsCommand::DeleteGateway)).await?;
    page.done(&path(page), "The SMS gateway was deleted.", None)
}

fn path(page: &Page<'_>) -> String {
    format!("/console/{}/sms", page.account)
}
