//! Conditions on permissions.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Account, Answer, Call, Page, Read, Target, Write};
use crate::wire;

/// The conditions of an account.
#[derive(Clone, Debug)]
pub struct Conditions(Account);

/// When some permissions hold. It only restricts what roles grant.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Condition {
    /// Its name.
    pub name: String,
    /// Its permissions and tests.
    #[serde(flatten)]
    pub settings: ConditionSettings,
}

/// The permissions and tests of a condition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ConditionSettings {
    /// The permissions that it restricts.
    pub permissions: Vec<String>,
    /// One alternative must hold, with all its tests, such as `{"path": "resource.owner", "op": "eq", "other": "subject.id"}`.
    pub any: Vec<Vec<Value>>,
    /// `report_only` or `enforced`.
    pub state: String,
}

/// The checks that a condition has denied in the last 7 days, or would have.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ConditionReport {
    /// Their number.
    pub count: u64,
    /// The last different ones. Empty without `iam:audit:read`.
    pub recent: Vec<ReportedCheck>,
}

/// A check that has failed a condition.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReportedCheck {
    /// When it was last made.
    #[serde(deserialize_with = "wire::time")]
    pub at: SystemTime,
    /// As in the audit log, such as `record/42 record:write for user/ID`.
    pub check: String,
}

impl ConditionSettings {
    /// A report-only condition.
    #[must_use]
    pub fn new(permissions: &[&str], any: Vec<Vec<Value>>) -> Self {
        let permissions = permissions.iter().map(ToString::to_string).collect();
        Self { permissions, any, state: "report_only".to_owned() }
    }

    /// The same, but enforced.
    #[must_use]
    pub fn enforced(self) -> Self {
        Self { state: "enforced".to_owned(), ..self }
    }
}

impl Account {
    /// The conditions on permissions.
    #[must_use]
    pub fn conditions(&self) -> Conditions {
        Conditions(self.clone())
    }
}

impl Conditions {
    /// Lists all conditions, ordered by name.
    pub fn list(&self) -> Call<Answer<Page<Condition>>, Read> {
        self.0.get(self.0.below("conditions"))
    }

    /// Shows a condition.
    pub fn get(&self, name: impl Display) -> Call<Answer<Condition>, Read> {
        self.0.get(self.one(name))
    }

    /// Creates or replaces a condition.
    pub fn set(&self, name: impl Display, settings: &ConditionSettings) -> Call<Answer<Condition>, Write> {
        self.0.write(Method::PUT, self.one(name)).json(settings)
    }

    /// Deletes a condition.
    pub fn delete(&self, name: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(name))
    }

    /// Shows the checks that it has denied, or would have.
    pub fn report(&self, name: impl Display) -> Call<Answer<ConditionReport>, Read> {
        self.0.get(self.one(name).word("report"))
    }

    fn one(&self, name: impl Display) -> Target {
        self.0.below("conditions").name(name)
    }
}
