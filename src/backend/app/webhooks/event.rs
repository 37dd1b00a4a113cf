//! Formats events as JSON, as Standard Webhooks 1.0 recommends.

use conclave_cluster::state::View;
use serde_json::{Value, json};

use crate::app::feed::Position;
use crate::app::outbound::Message;
use crate::app::record::{LogName, to_json};
use crate::app::{App, Failure};
use crate::clock::{LogTime, rfc3339};
use crate::domain::audit::AuditRecord;
use crate::domain::webhook::{self, Options, Webhook};
use crate::domain::{AccountId, Rejection, Timestamp};

/// An event for a receiver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The same at every attempt, so that receivers can ignore duplicates.
    pub id: String,
    pub log: LogName,
    pub content: Content,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    Record(Box<AuditRecord>),
    /// `gap` or `reset`.
    Notice {
        kind: &'static str,
        at: Timestamp,
        data: Value,
    },
}

/// Writes the body of an event with names. The API supplies it, because sentences belong to that layer.
pub type Formatter = fn(&View, AccountId, Options, &Event) -> Result<Value, Rejection>;

impl Event {
    pub(super) fn of_record(account: AccountId, log: LogName, record: AuditRecord) -> Self {
        let id = Position::of(&record).to_string();
        Self::new(account, log, &id, Content::Record(Box::new(record)))
    }

    /// The receiver does not get the records between these two numbers.
    pub fn gap(account: AccountId, log: LogName, after: u64, oldest: u64, at: Timestamp) -> Self {
        let content = Content::Notice { kind: "gap", at, data: json!({"after": after, "oldest": oldest}) };
        Self::new(account, log, &format!("gap-{after}-{oldest}"), content)
    }

    /// The cluster was restored or recovered. Events after the record `after` may describe changes that are lost.
    pub fn reset(account: AccountId, log: LogName, after: u64, at: Timestamp) -> Self {
        let content = Content::Notice { kind: "reset", at, data: json!({"after": after}) };
        Self::new(account, log, &format!("reset-{}", at.0), content)
    }

    /// The body in the default format.
    pub fn plain_body(&self) -> Value {
        match &self.content {
            Content::Record(record) => self.wrap(&to_json(AuditRecord::clone(record))),
            Content::Notice { data, .. } => self.wrap(data),
        }
    }

    /// The same with other `data`.
    pub fn wrap(&self, data: &Value) -> Value {
        let (kind, at) = match &self.content {
            Content::Record(record) => (record.action.as_str(), record.at),
            Content::Notice { kind, at, .. } => (*kind, *at),
        };

        let timestamp = rfc3339(LogTime(at.0));
        if self.log == LogName::Acts {
            json!({"type": kind, "timestamp": timestamp, "data": data})
        } else {
            json!({"type": kind, "timestamp": timestamp, "trail": self.log.text(), "data": data})
        }
    }

    fn new(account: AccountId, log: LogName, id: &str, content: Content) -> Self {
        let id = if log == LogName::Acts {
            format!("evt_{account}_{id}")
        } else {
            format!("evt_{account}_{}-{id}", log.text())
        };
        Self { id, log, content }
    }
}

impl App {
    /// Until this is called, the events of webhooks with names wait.
    pub fn format_webhooks_with(&self, formatter: Formatter) {
        self.webhooks.formatter.get_or_init(|| formatter);
    }

    /// The signed request for an event, with the current time.
    pub(super) fn webhook_message(
        &self,
        rows: &View,
        account: AccountId,
        webhook: &Webhook,
        event: &Event,
    ) -> Result<Message, Failure> {
        let options = webhook::options(rows, account, webhook.id)?;
        let body = if options.has_names() {
            let format = self.webhooks.formatter.get().ok_or(Failure::NotReady)?;
            format(rows, account, options, event)?.to_string()
        } else {
            event.plain_body().to_string()
        };

        let record = webhook.id.to_string();
        let data = super::associated_data(&account, &record);
        let headers = self.sign_message(&data, webhook.secrets(self.now(rows)), &event.id, &body)?;
        let credential = self.open_webhook_header(rows, account, webhook.id)?;
        Ok(Message { account, url: webhook.url.to_string(), headers, credential, json: body.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_says_what_happened_when() {
        let account = AccountId::parse("123456789012").unwrap();
        let gap = Event::gap(account, LogName::Acts, 7, 9, Timestamp(1_795_617_180_123));
        let body = gap.plain_body();
        assert_eq!(gap.id, "evt_123456789012_gap-7-9");
        let data = json!({"after": 7, "oldest": 9});
        assert_eq!(body, json!({"type": "gap", "timestamp": "2026-11-25T14:33:00.123Z", "data": data}));
        let (first, second) = (Timestamp(1), Timestamp(2));
        assert_ne!(
            Event::reset(account, LogName::Acts, 7, first).id,
            Event::reset(account, LogName::Acts, 7, second).id
        );
    }
}
