//! Configuration as code: exports, plans and applies the configuration of an account.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Account, Answer, Call, Client, Proof, Read, Target, Write};
use crate::call::unstamped;

/// A configuration to plan or apply.
#[derive(Clone, Serialize)]
pub struct ConfigRequest {
    config: Value,
    prune: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    digest: Option<String>,
}

/// What applying a configuration changes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct ConfigPlan {
    /// The changed objects. Empty if the account matches the configuration.
    pub changes: Vec<ConfigChange>,
    /// Who gains or loses rights, what is left to do, and why the caller could not apply the plan.
    pub warnings: Vec<String>,
    /// Identifies these changes.
    pub digest: String,
}

/// A change of one object.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct ConfigChange {
    /// `create`, `update` or `delete`.
    pub action: String,
    /// Its section, such as `roles`.
    pub kind: String,
    /// Its name. Empty in a section that is one object, such as `settings`.
    pub name: String,
    /// The changed fields by name.
    pub fields: BTreeMap<String, ConfigFieldChange>,
}

/// The values of a changed field. A secret is shown as `(secret)`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct ConfigFieldChange {
    /// The value before the change; `null` if there is none.
    pub old: Value,
    /// The value after the change; `null` if there is none.
    pub new: Value,
}

/// A node has 15 seconds each for the upload and for the work.
const TIME_LIMIT: Duration = Duration::from_secs(30);

impl ConfigRequest {
    /// `config` has values in place of `$env` and `$file`.
    #[must_use]
    pub const fn new(config: Value) -> Self {
        Self { config, prune: false, digest: None }
    }

    /// Whether to delete the objects that this configuration applied last and no longer lists.
    #[must_use]
    pub const fn prune(mut self, prune: bool) -> Self {
        self.prune = prune;
        self
    }

    /// Requires the changes of an earlier plan. Otherwise the call is rejected with `plan_changed`.
    #[must_use]
    pub fn digest(mut self, digest: impl Into<String>) -> Self {
        self.digest = Some(digest.into());
        self
    }
}

/// Leaves out the configuration, which may contain secrets.
impl fmt::Debug for ConfigRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ConfigRequest")
            .field("prune", &self.prune)
            .field("digest", &self.digest)
            .finish_non_exhaustive()
    }
}

impl Account {
    /// Exports the configuration under this name, without users and secrets. With `all_settings`, it also lists the settings
    /// that have their default.
    pub fn export_config(&self, name: Option<&str>, all_settings: bool) -> Call<Answer<Value>, Read> {
        self.get(self.below("config").query("name", name).query("all_settings", all_settings.then_some(true)))
            .slow(TIME_LIMIT)
    }

    /// Shows what applying a configuration would change. An invalid one is rejected with `invalid_config` and `errors`.
    pub fn plan_config(&self, request: &ConfigRequest) -> Call<Answer<ConfigPlan>, Read> {
        self.query(self.below("config").word("plan")).json(request).slow(TIME_LIMIT)
    }

    /// Applies a configuration: all changes take effect at one revision, or none.
    pub fn apply_config(&self, request: &ConfigRequest) -> Call<Answer<ConfigPlan>, Write> {
        self.write(Method::POST, self.below("config").word("apply")).json(request).slow(TIME_LIMIT)
    }
}

impl Client {
    /// The JSON Schema of a configuration.
    pub fn config_schema(&self) -> Call<Value, Read> {
        Call::reading(self, &Proof::Nobody, Method::GET, Target::new("/v1/config-schema.json"), unstamped)
    }
}
