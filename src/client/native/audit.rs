//! The audit log.

use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{Account, Answer, Call, Page, Read, Write};
use crate::path::Target;
use crate::wire;

/// The audit log of an account.
#[derive(Clone, Debug)]
pub struct Audit(pub(super) Account);

/// A record of an action or a permission check.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct AuditRecord {
    /// The number of the record in the account's audit log, without gaps.
    pub sequence: u64,
    /// The time.
    #[serde(deserialize_with = "wire::time")]
    pub at: SystemTime,
    /// The revision of the change.
    pub revision: u64,
    /// The actor: `user/<id>`, `service-account/<id>`, `anonymous` or `system`.
    pub by: String,
    /// The session.
    pub session: Option<String>,
    /// The IP address.
    pub address: Option<String>,
    /// The user agent that the program sent.
    pub agent: Option<String>,
    /// The action.
    pub action: String,
    /// The target of the action.
    pub target: String,
    /// Whether the action succeeded, or the check allowed it.
    pub success: bool,
    /// Further details.
    #[serde(default)]
    pub detail: String,
    /// The number of equal checks that this record stands for.
    pub count: u32,
    /// The hash of the previous record, in hex.
    pub previous: String,
    /// The hash of this record, which covers that of the previous one.
    pub hash: String,
}

/// A record with what the console shows of it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct DescribedRecord {
    #[serde(flatten)]
    pub record: AuditRecord,
    /// A sentence, with the current names that the caller may read.
    #[serde(default)]
    pub description: String,
    #[serde(default)]
    pub changes: Vec<AuditChange>,
    /// Who did it, also for a sign-in.
    #[serde(default)]
    pub actor: AuditName,
    /// The objects in the target.
    #[serde(default)]
    pub targets: Vec<AuditName>,
}

/// The actor or a target of a record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct AuditName {
    /// Such as `user` or `application`.
    #[serde(rename = "type")]
    pub kind: String,
    pub id: String,
    /// The current name, if the caller may read it.
    pub name: Option<String>,
    /// The username or email address of a user.
    pub login: Option<String>,
}

/// The change of one field. It has no values if they are secret or personal data.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct AuditChange {
    /// The field, such as `access.groups`.
    pub field: String,
    pub from: Option<String>,
    pub to: Option<String>,
    /// The entries that a list has gained, such as `group/<id>`.
    pub added: Vec<String>,
    pub removed: Vec<String>,
    /// The change for people, with names in place of IDs.
    pub text: String,
}

/// The settings of an account that are about deleted users.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct DeletedLoginSettings {
    /// Whether the audit log shows and finds deleted users by their logins.
    pub keep_deleted_logins: bool,
}

/// The two audit logs of an account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Trail {
    /// Actions and attempted actions.
    #[default]
    Acts,
    /// Permission checks.
    Checks,
}

/// The ends of an audit log.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct AuditHead {
    /// The number of the newest record; 0 if there is none.
    pub sequence: u64,
    /// Its hash, in hex. A copy that is kept elsewhere proves later that no earlier record was changed.
    pub hash: String,
    /// The number of the oldest record that is kept; 0 if there is none.
    pub first: u64,
    /// The hash of the record before that one, in hex.
    pub anchor: String,
}

/// Selects records; `None` does not filter.
#[derive(Clone, Debug, Default)]
pub struct AuditQuery {
    pub trail: Trail,
    /// An action, such as `user.create`; a final `*` matches any ending.
    pub action: Option<String>,
    /// The target of the action; a final `*` matches any ending.
    pub target: Option<String>,
    /// The actor.
    pub by: Option<String>,
    /// Whether the action succeeded, or the check allowed it.
    pub success: Option<bool>,
    /// The earliest time.
    pub since: Option<SystemTime>,
    /// The time before which the records were made.
    pub until: Option<SystemTime>,
    /// An id that occurs anywhere in the target.
    pub about: Option<String>,
    /// The IP address.
    pub address: Option<String>,
    /// Whether the newest records come first.
    pub newest_first: bool,
    /// The number of records, 1 to 200.
    pub limit: Option<u16>,
    /// The `next` of the previous page.
    pub cursor: Option<String>,
}

impl Trail {
    const fn name(self) -> &'static str {
        match self {
            Self::Acts => "acts",
            Self::Checks => "checks",
        }
    }
}

impl AuditQuery {
    pub(super) fn ask(&self, target: Target) -> Target {
        self.ask_log(target, self.trail.name())
    }

    fn ask_log(&self, target: Target, log: &str) -> Target {
        let order = self.newest_first.then_some("desc");
        target
            .query("trail", Some(log))
            .query("action", self.action.as_ref())
            .query("target", self.target.as_ref())
            .query("by", self.by.as_ref())
            .query("success", self.success)
            .query("since", self.since.map(wire::moment))
            .query("until", self.until.map(wire::moment))
            .query("about", self.about.as_ref())
            .query("address", self.address.as_ref())
            .query("order", order)
            .query("limit", self.limit)
            .query("cursor", self.cursor.as_ref())
    }
}

impl Audit {
    /// Returns the matching records. A page may be incomplete and still have a `next`, because the cluster reads a
    /// limited number of records for each.
    pub fn search(&self, query: &AuditQuery) -> Call<Answer<Page<AuditRecord>>, Read> {
        self.0.get(query.ask(self.0.below("audit")))
    }

    /// The same with a sentence and the changes of each record. `user` selects the records by or about one user: an ID, a
    /// username or an email address.
    pub fn describe(
        &self,
        query: &AuditQuery,
        user: Option<&str>,
    ) -> Call<Answer<Page<DescribedRecord>>, Read> {
        self.0.get(query.ask(self.0.below("audit")).query("user", user).query("describe", Some(true)))
    }

    /// Returns the matching records as OCSF events.
    pub fn ocsf(&self, query: &AuditQuery) -> Call<Answer<Page<serde_json::Value>>, Read> {
        self.0.get(query.ask(self.0.below("audit").word("ocsf")))
    }

    /// Returns denied sign-ins, whatever the `trail` of the query is.
    pub fn denials(&self, query: &AuditQuery) -> Call<Answer<Page<DescribedRecord>>, Read> {
        self.0.get(query.ask_log(self.0.below("audit"), "denials").query("describe", Some(true)))
    }

    /// The same as OCSF events.
    pub fn ocsf_denials(&self, query: &AuditQuery) -> Call<Answer<Page<serde_json::Value>>, Read> {
        self.0.get(query.ask_log(self.0.below("audit").word("ocsf"), "denials"))
    }

    /// Returns the ends of an audit log.
    pub fn head(&self, trail: Trail) -> Call<Answer<AuditHead>, Read> {
        self.0.get(self.0.below("audit").word("head").query("trail", Some(trail.name())))
    }

    /// Returns up to `limit` (1 to 200, 50 by default) records after the one with this number, oldest first; 0 begins
    /// with the first. For the next page, pass the number of the last record.
    pub fn list(&self, after: u64, limit: Option<u16>) -> Call<Answer<Page<AuditRecord>>, Read> {
        self.0.get(self.0.below("audit").query("after", Some(after)).query("limit", limit))
    }
}

impl Account {
    /// Shows whether the logins of deleted users are kept.
    pub fn deleted_login_settings(&self) -> Call<Answer<DeletedLoginSettings>, Read> {
        self.get(self.below("settings"))
    }

    /// Enables or disables `keep_deleted_logins`. Disabling it erases the logins that were kept.
    pub fn set_keep_deleted_logins(
        &self,
        keep_deleted_logins: bool,
    ) -> Call<Answer<DeletedLoginSettings>, Write> {
        self.write(Method::PATCH, self.below("settings")).json(&DeletedLoginSettings { keep_deleted_logins })
    }
}
