//! Audit records as JSON, for the API, for webhooks and for the lines of an exported audit log.

use std::fmt::Write as _;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::clock::{LogTime, rfc3339};
use crate::domain::audit::changes::{Change, Difference};
use crate::domain::audit::{self, AuditHead, AuditRecord, Chain, Trail, denials};
use crate::domain::{AccountId, Actor, Read, Rejection};

/// A record of an audit log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = AuditRecord)]
#[serde(deny_unknown_fields)]
pub struct RecordView {
    /// The sequence number of the record in its audit log, from 1.
    pub sequence: u64,
    /// When it happened (RFC 3339).
    #[schema(format = DateTime)]
    pub at: String,
    /// The revision at which it was recorded.
    pub revision: u64,
    /// The actor: `anonymous`, `system`, `key-holder`, or a signed-in principal, such as `user/<id>`.
    pub by: String,
    /// The ID of the actor's session.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub session: Option<String>,
    /// The IP address that the request came from.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub address: Option<String>,
    /// The `User-Agent` header of the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub agent: Option<String>,
    /// The event type, such as `user.create`.
    pub action: String,
    /// The target, such as `user/<id>`.
    pub target: String,
    /// Whether it succeeded, or for a permission check, whether it is allowed.
    pub success: bool,
    /// Details of the event, such as the reason for a failure. May be empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(required = false)]
    pub detail: String,
    /// The number of identical checks that this record stands for.
    pub count: u32,
    /// The hash of the previous record, in hex. The hash of this one covers it.
    pub previous: String,
    /// The SHA-256 hash of this record, in hex.
    pub hash: String,
    /// The bytes whose SHA-256 is the hash, in base64; only with `raw=true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub hashed: Option<String>,
    /// The record as a sentence, with the current names that you may read; only with `describe=true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub description: Option<String>,
    /// The changes that `detail` lists; only with `describe=true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub changes: Option<Vec<ChangeView>>,
    /// Who did it, also for a sign-in; only with `describe=true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub actor: Option<NameView>,
    /// The objects in `target`; only with `describe=true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub targets: Option<Vec<NameView>>,
}

/// The actor or a target of a record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = AuditName)]
pub struct NameView {
    /// Such as `user`, `service_account`, `application`, `group`, `role`, `system` or `anonymous`.
    pub r#type: String,
    /// Its ID.
    pub id: String,
    /// Its current name, if it has one that you may read.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub name: Option<String>,
    /// The username or email address of a user, if you may read it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub login: Option<String>,
}

/// The change of one field. It has no values if they are secret or personal data, or if only the order of a list has changed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = AuditChange)]
pub struct ChangeView {
    /// The field, such as `access.groups`.
    pub field: String,
    /// The old value, if there was one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub from: Option<String>,
    /// The new value, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub to: Option<String>,
    /// The entries that a list has gained, such as `group/<id>`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub added: Vec<String>,
    /// The entries that a list has lost.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub removed: Vec<String>,
    /// The change for people, with names in place of IDs.
    pub text: String,
}

impl ChangeView {
    pub fn new(Change { field, difference }: Change, text: String) -> Self {
        let named = Self { field, text, ..Self::default() };
        match difference {
            Difference::Withheld => named,
            Difference::Value { from, to } => Self { from, to, ..named },
            Difference::List { added, removed } => Self { added, removed, ..named },
        }
    }
}

/// The first and the last record of an audit log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = AuditHead)]
#[serde(deny_unknown_fields)]
pub struct HeadView {
    /// The account that the audit log belongs to.
    pub account: String,
    /// Which audit log: `acts` or `checks`.
    pub trail: TrailName,
    /// The sequence number of the newest record; 0 if there is none.
    pub sequence: u64,
    /// Its hash, in hex. If you keep it elsewhere, it can prove later that nothing before it was changed.
    pub hash: String,
    /// The sequence number of the oldest record; 0 if there is none.
    pub first: u64,
    /// The hash of the record before the oldest one, in hex; zeros if there never was one.
    pub anchor: String,
}

/// The first line of an exported audit log. The other lines are records with their hashed bytes.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FirstLine {
    pub format: String,
    pub head: HeadView,
}

/// The format name in the first line.
pub const FORMAT: &str = "conclave audit 1";

/// A line that replaces records that no node has any more.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LostLine {
    pub lost: Lost,
}

/// The sequence numbers of the first and the last lost record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lost {
    pub first: u64,
    pub last: u64,
}

/// Which audit log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum TrailName {
    /// Changes and sign-ins.
    #[default]
    Acts,
    /// Permission checks, and who read tokens and audit logs.
    Checks,
}

/// Which log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum LogName {
    /// Changes and sign-ins.
    #[default]
    Acts,
    /// Permission checks, and who read tokens and audit logs.
    Checks,
    /// The denied sign-ins among the checks.
    Denials,
}

impl RecordView {
    /// As the API shows it.
    pub fn new(record: AuditRecord) -> Self {
        let (by, session) = match &record.by {
            Actor::Anonymous => ("anonymous".to_owned(), None),
            Actor::System => ("system".to_owned(), None),
            Actor::SignedIn { principal, session } => (principal.to_string(), Some(session.to_string())),
            Actor::KeyHolder(_) => ("key-holder".to_owned(), None),
        };
        Self {
            sequence: record.sequence,
            at: rfc3339(LogTime(record.at.0)),
            revision: record.revision,
            by,
            session,
            address: record.origin.address,
            agent: record.origin.agent,
            action: record.action,
            target: record.target,
            success: record.success,
            detail: record.detail,
            count: record.count,
            previous: hex(&record.previous),
            hash: hex(&record.hash),
            hashed: None,
            description: None,
            changes: None,
            actor: None,
            targets: None,
        }
    }

    /// The same with the bytes that are hashed.
    pub fn whole(chain: Chain, record: AuditRecord) -> Self {
        let hashed = Some(STANDARD.encode(chain.hashed(&record)));
        Self { hashed, ..Self::new(record) }
    }

    /// Decodes the hashed bytes into the record that they contain, with its hash; `None` if there are none or they are
    /// not a record of that chain.
    pub fn as_hashed(&self, chain: Chain) -> Option<Self> {
        let bytes = STANDARD.decode(self.hashed.as_deref()?).ok()?;
        chain.record_of(&bytes).map(|record| Self::whole(chain, record))
    }
}

/// A record as the API shows it, for webhooks.
pub fn to_json(record: AuditRecord) -> Value {
    // Encoding a record cannot fail.
    serde_json::to_value(RecordView::new(record)).unwrap_or_default()
}

impl HeadView {
    /// As the API shows it.
    pub fn new(account: AccountId, trail: TrailName, head: &AuditHead) -> Self {
        Self {
            account: account.to_string(),
            trail,
            sequence: head.sequence,
            hash: hex(&head.hash),
            first: head.first,
            anchor: hex(&head.anchor),
        }
    }
}

impl TrailName {
    /// The name in queries and exported lines.
    pub const fn text(self) -> &'static str {
        match self {
            Self::Acts => "acts",
            Self::Checks => "checks",
        }
    }
}

impl LogName {
    /// The name in queries and events.
    pub const fn text(self) -> &'static str {
        match self {
            Self::Acts => "acts",
            Self::Checks => "checks",
            Self::Denials => "denials",
        }
    }

    /// `None` for denials, which are copies without a hash chain.
    pub const fn trail(self) -> Option<Trail> {
        match self {
            Self::Acts => Some(Trail::Acts),
            Self::Checks => Some(Trail::Checks),
            Self::Denials => None,
        }
    }

    pub fn head(self, rows: &dyn Read, account: AccountId) -> Result<AuditHead, Rejection> {
        match self.trail() {
            Some(trail) => audit::head(rows, account, trail),
            None => denials::head(rows, account),
        }
    }
}

impl From<TrailName> for LogName {
    fn from(name: TrailName) -> Self {
        match name {
            TrailName::Acts => Self::Acts,
            TrailName::Checks => Self::Checks,
        }
    }
}

impl From<TrailName> for Trail {
    fn from(name: TrailName) -> Self {
        match name {
            TrailName::Acts => Self::Acts,
            TrailName::Checks => Self::Checks,
        }
    }
}

pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::with_capacity(64), |mut text, byte| {
        // Writing into a string does not fail.
        let _ = write!(text, "{byte:02x}");
        text
    })
}
