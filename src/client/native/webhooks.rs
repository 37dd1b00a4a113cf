//! Webhooks: send the events of an account to an address.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Account, Answer, Call, Page, Pages, Read, Write};
use crate::path::Target;
use crate::secret::Secret;
use crate::wire;

/// The webhooks of an account.
#[derive(Clone, Debug)]
pub struct Webhooks(pub(super) Account);

/// A webhook as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Webhook {
    /// Its id.
    pub id: Uuid,
    /// The address that receives the events.
    pub url: String,
    /// The actions whose records are sent, such as `user.create` or `user.*`; an empty list means all.
    pub types: Vec<String>,
    /// Whether events are sent.
    pub state: WebhookState,
    /// When it was made.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it was changed last.
    #[serde(deserialize_with = "wire::time")]
    pub updated_at: SystemTime,
    /// When its receiver last accepted an event.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub last_success_at: Option<SystemTime>,
    /// When its receiver last failed to accept one.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub last_error_at: Option<SystemTime>,
    /// The receiver's answer to that event.
    pub last_error: Option<String>,
    /// Since when the receiver has accepted no event.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub failing_since: Option<SystemTime>,
}

/// Whether the events of a webhook are sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WebhookState {
    /// Events are sent.
    Active,
    /// Events wait until the webhook is resumed.
    Paused,
    /// Events wait, because the receiver is gone or has not answered for 30 days.
    Disabled,
    /// A state of a later version.
    #[serde(other, skip_serializing)]
    Unknown,
}

/// A webhook that was just made.
#[derive(Clone, Debug, Deserialize)]
pub struct CreatedWebhook {
    /// The webhook.
    #[serde(flatten)]
    pub webhook: Webhook,
    /// The secret that signs its events. Only this answer contains it.
    pub secret: Secret<String>,
}

/// A new secret of a webhook.
#[derive(Clone, Debug, Deserialize)]
pub struct WebhookSecret {
    /// The secret. Only this answer contains it.
    pub secret: Secret<String>,
}

/// A webhook to be made.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NewWebhook {
    /// The address that receives the events.
    pub url: String,
    /// The actions to send; an empty list means all.
    pub types: Vec<String>,
}

/// Changes to a webhook.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct WebhookChanges {
    /// The new address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// The new actions; an empty list means all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub types: Option<Vec<String>>,
    /// Whether events are sent from now on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<WebhookState>,
}

/// A custom header for every delivery, such as `Authorization`.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct WebhookHeader {
    /// Its name.
    pub name: String,
    /// Its value, which no response contains.
    #[serde(serialize_with = "wire::exposed")]
    pub value: Secret<String>,
}

/// What can be read of a webhook's custom header.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct WebhookHeaderName {
    /// `None` if the webhook has no custom header.
    #[serde(default, rename = "header_name")]
    pub name: Option<String>,
}

#[derive(Serialize)]
struct WithHeader<'b, T> {
    #[serde(flatten)]
    body: &'b T,
    header: Option<&'b WebhookHeader>,
}

/// What a webhook sends. In a change, `None` keeps the value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct WebhookOptions {
    /// `conclave` or `ocsf`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format: Option<String>,
    /// Whether records in the format `conclave` have a sentence and names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub describe: Option<bool>,
    /// Whether it also receives denied sign-ins.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub denials: Option<bool>,
}

#[derive(Serialize)]
struct WithOptions<'b> {
    #[serde(flatten)]
    new: &'b NewWebhook,
    #[serde(flatten)]
    options: &'b WebhookOptions,
}

/// The result of a test.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct TestedWebhook {
    /// Whether the receiver accepted the event.
    pub delivered: bool,
    /// The receiver's answer, or why there is none.
    pub answer: String,
}

/// An event that the receiver has refused four times.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct DeadLetter {
    /// The number of its record in the audit log.
    pub sequence: u64,
    /// The action.
    #[serde(rename = "type")]
    pub kind: String,
    /// When the event was given up.
    #[serde(deserialize_with = "wire::time")]
    pub at: SystemTime,
    /// The last HTTP status.
    pub status: u16,
    /// The receiver's answer.
    pub answer: String,
}

impl NewWebhook {
    /// A webhook for all events.
    pub fn at(url: impl Into<String>) -> Self {
        Self { url: url.into(), types: Vec::new() }
    }
}

impl WebhookHeader {
    /// A header with this name and value.
    pub fn new(name: impl Into<String>, value: impl Into<String>) -> Self {
        Self { name: name.into(), value: Secret::new(value.into()) }
    }
}

impl WebhookOptions {
    /// OCSF events, with denials.
    #[must_use]
    pub fn for_siem() -> Self {
        Self { format: Some("ocsf".to_owned()), describe: None, denials: Some(true) }
    }
}

impl Webhooks {
    /// Makes a webhook.
    pub fn create(&self, new: &NewWebhook) -> Call<Answer<CreatedWebhook>, Write> {
        self.0.write(Method::POST, self.0.below("webhooks")).json(new)
    }

    /// Creates a webhook whose deliveries carry a custom header.
    pub fn create_with_header(
        &self,
        new: &NewWebhook,
        header: &WebhookHeader,
    ) -> Call<Answer<CreatedWebhook>, Write> {
        self.0
            .write(Method::POST, self.0.below("webhooks"))
            .json(&WithHeader { body: new, header: Some(header) })
    }

    /// Creates a webhook with options, and perhaps with a custom header.
    pub fn create_with_options(
        &self,
        new: &NewWebhook,
        options: &WebhookOptions,
        header: Option<&WebhookHeader>,
    ) -> Call<Answer<CreatedWebhook>, Write> {
        let body = WithOptions { new, options };
        self.0.write(Method::POST, self.0.below("webhooks")).json(&WithHeader { body: &body, header })
    }

    /// Reads the options of a webhook.
    pub fn options(&self, webhook: impl Display) -> Call<Answer<WebhookOptions>, Read> {
        self.0.get(self.one(webhook))
    }

    /// Changes the options of a webhook.
    pub fn set_options(
        &self,
        webhook: impl Display,
        options: &WebhookOptions,
    ) -> Call<Answer<WebhookOptions>, Write> {
        self.0.write(Method::PATCH, self.one(webhook)).json(options)
    }

    /// Reads the name of a webhook's custom header.
    pub fn header(&self, webhook: impl Display) -> Call<Answer<WebhookHeaderName>, Read> {
        self.0.get(self.one(webhook))
    }

    /// Shows a webhook.
    pub fn get(&self, webhook: impl Display) -> Call<Answer<Webhook>, Read> {
        self.0.get(self.one(webhook))
    }

    /// Lists all webhooks.
    pub fn list(&self) -> Call<Answer<Page<Webhook>>, Read> {
        self.0.get(self.0.below("webhooks"))
    }

    /// Changes, pauses or resumes a webhook.
    pub fn update(&self, webhook: impl Display, changes: &WebhookChanges) -> Call<Answer<Webhook>, Write> {
        self.0.write(Method::PATCH, self.one(webhook)).json(changes)
    }

    /// Changes a webhook and replaces its custom header; `None` removes it. A webhook with a header gets a new URL only this way.
    pub fn update_with_header(
        &self,
        webhook: impl Display,
        changes: &WebhookChanges,
        header: Option<&WebhookHeader>,
    ) -> Call<Answer<Webhook>, Write> {
        self.0.write(Method::PATCH, self.one(webhook)).json(&WithHeader { body: changes, header })
    }

    /// Deletes a webhook.
    pub fn delete(&self, webhook: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(webhook))
    }

    /// Creates a new secret for a webhook. The old one remains valid for a day.
    pub fn replace_secret(&self, webhook: impl Display) -> Call<Answer<WebhookSecret>, Write> {
        self.0.write(Method::POST, self.one(webhook).word("secret"))
    }

    /// Sends a test event to the receiver at once.
    pub fn test(&self, webhook: impl Display) -> Call<Answer<TestedWebhook>, Write> {
        self.0.write(Method::POST, self.one(webhook).word("test"))
    }

    /// Lists the events that the receiver has refused, oldest first.
    pub fn dead_letters(&self, webhook: impl Display) -> Pages<DeadLetter> {
        Pages::new(&self.0, self.one(webhook).word("dead-letters"))
    }

    /// Sends records of the audit log again: from one number to another, or to the last record.
    pub fn replay(&self, webhook: impl Display, from: u64, to: Option<u64>) -> Call<Answer<Webhook>, Write> {
        let body = serde_json::json!({"from": from, "to": to});
        self.0.write(Method::POST, self.one(webhook).word("replay")).json(&body)
    }

    fn one(&self, webhook: impl Display) -> Target {
        self.0.below("webhooks").name(webhook)
    }
}
