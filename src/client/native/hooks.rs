//! Hooks: an account's own logic at registration, sign-in and token issuance.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Account, Answer, Call, Page, Read, Target, WebhookHeader, WebhookSecret, Write};
use crate::secret::Secret;
use crate::wire;

/// The hooks of an account.
#[derive(Clone, Debug)]
pub struct Hooks(Account);

/// A signed request to your service, whose response a registration, a sign-in or a token waits for.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Hook {
    /// Its name.
    pub name: String,
    /// Its settings.
    #[serde(flatten)]
    pub settings: HookSettings,
    /// The name of its custom header.
    pub header_name: Option<String>,
}

/// The settings of a hook. `None` is the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct HookSettings {
    /// `registration`, `sign_in` or `token`.
    pub point: String,
    /// The URL that receives the requests.
    pub url: String,
    /// Required, except for `registration`.
    pub applications: Option<HookApplications>,
    /// 100 to 2000.
    pub timeout_ms: Option<u16>,
    /// `deny` or `allow`.
    pub on_failure: Option<String>,
    /// `report_only`, `enforced` or `paused`.
    pub state: Option<String>,
    /// The origins to which a `sign_in` hook may send the browser.
    pub redirect_origins: Vec<String>,
}

/// The applications that a hook applies to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum HookApplications {
    /// All but `conclave-cli`.
    All,
    /// Their client IDs.
    #[serde(untagged)]
    Listed(Vec<String>),
}

/// A hook that was created or changed.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct CreatedHook {
    /// The hook.
    #[serde(flatten)]
    pub hook: Hook,
    /// The signing secret, if the hook is new. It is shown only once.
    pub secret: Option<Secret<String>>,
}

/// The result of a test.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[non_exhaustive]
pub struct TestedHook {
    /// `continued`, `denied`, `redirected` or `failed`.
    pub outcome: String,
    /// Why the call has failed.
    pub error: Option<String>,
    /// How long it took.
    pub duration_ms: f64,
    /// The body of the request.
    pub request: Value,
    /// The status of the response, if there was one.
    pub status: Option<u16>,
    /// The body of the response.
    pub body: Option<String>,
}

/// The calls of a hook. The numbers are those of the last 24 hours.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[non_exhaustive]
pub struct HookCalls {
    /// How many responded with 204, or with values.
    pub continued: u64,
    /// How many denied.
    pub denied: u64,
    /// How many redirected.
    pub redirected: u64,
    /// How many failed.
    pub failed: u64,
    /// The mean latency.
    pub mean_ms: Option<f64>,
    /// The highest latency.
    pub max_ms: Option<f64>,
    /// Since when a node calls it only once a second.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub failing_since: Option<SystemTime>,
    /// The last five calls of each outcome, the newest first.
    pub recent: Vec<HookCall>,
}

/// One call of a hook.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[non_exhaustive]
pub struct HookCall {
    /// When it began.
    #[serde(deserialize_with = "wire::time")]
    pub at: SystemTime,
    /// `continued`, `denied`, `redirected` or `failed`.
    pub outcome: String,
    /// How long it took, if a request was sent.
    pub duration_ms: Option<f64>,
    /// The client ID.
    pub application: Option<String>,
    /// Why it has failed.
    pub error: Option<String>,
}

#[derive(Serialize)]
struct WithHeader<'b> {
    #[serde(flatten)]
    settings: &'b HookSettings,
    header: Option<&'b WebhookHeader>,
}

impl HookSettings {
    /// A report-only hook.
    pub fn new(
        point: impl Into<String>,
        url: impl Into<String>,
        applications: Option<HookApplications>,
    ) -> Self {
        Self { point: point.into(), url: url.into(), applications, ..Self::default() }
    }
}

impl Account {
    /// Your own logic at registration, sign-in and token issuance.
    #[must_use]
    pub fn hooks(&self) -> Hooks {
        Hooks(self.clone())
    }
}

impl Hooks {
    /// Lists all hooks, ordered by name.
    pub fn list(&self) -> Call<Answer<Page<Hook>>, Read> {
        self.0.get(self.0.below("hooks"))
    }

    /// Shows a hook.
    pub fn get(&self, name: impl Display) -> Call<Answer<Hook>, Read> {
        self.0.get(self.one(name))
    }

    /// Creates a hook, or replaces its settings. Its custom header stays.
    pub fn set(&self, name: impl Display, settings: &HookSettings) -> Call<Answer<CreatedHook>, Write> {
        self.0.write(Method::PUT, self.one(name)).json(settings)
    }

    /// The same, and replaces its custom header. `None` removes it.
    pub fn set_with_header(
        &self,
        name: impl Display,
        settings: &HookSettings,
        header: Option<&WebhookHeader>,
    ) -> Call<Answer<CreatedHook>, Write> {
        self.0.write(Method::PUT, self.one(name)).json(&WithHeader { settings, header })
    }

    /// Deletes a hook.
    pub fn delete(&self, name: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(name))
    }

    /// Rotates the signing secret. For 24 hours, requests are also signed with the old one.
    pub fn replace_secret(&self, name: impl Display) -> Call<Answer<WebhookSecret>, Write> {
        self.0.write(Method::POST, self.one(name).word("secret"))
    }

    /// Calls a hook for a user, or for any email address if it is a `registration` hook. Nobody is signed in.
    pub fn test(
        &self,
        name: impl Display,
        user: impl Display,
        application: Option<&str>,
    ) -> Call<Answer<TestedHook>, Write> {
        self.0
            .write(Method::POST, self.one(name).word("test"))
            .json(&json!({"user": user.to_string(), "application": application}))
    }

    /// Shows its recent outcomes and its latency.
    pub fn calls(&self, name: impl Display) -> Call<Answer<HookCalls>, Read> {
        self.0.get(self.one(name).word("calls"))
    }

    fn one(&self, name: impl Display) -> Target {
        self.0.below("hooks").name(name)
    }
}
