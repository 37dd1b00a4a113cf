//! Formats events as signed JSON, as Standard Webhooks 1.0 specifies.

use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave_cluster::state::View;
use serde_json::{Value, json};

use crate::app::feed::Position;
use crate::app::outbound::Message;
use crate::app::{App, Failure};
use crate::clock::{LogTime, rfc3339};
use crate::domain::audit::AuditRecord;
use crate::domain::webhook::Webhook;
use crate::domain::{AccountId, Rejection, Sealed, Timestamp};
use crate::secret::Secret;

/// An event for a receiver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Event {
    /// The same at every attempt, so that receivers can ignore duplicates.
    id: String,
    body: String,
}

impl Event {
    pub(super) fn of_record(account: AccountId, record: AuditRecord) -> Self {
        let (id, kind, at) = (Position::of(&record).to_string(), record.action.clone(), record.at);
        Self::new(account, &id, &kind, at, &crate::app::record::to_json(record))
    }

    /// The log no longer has the records between these two numbers.
    pub(super) fn gap(account: AccountId, after: u64, oldest: u64, at: Timestamp) -> Self {
        let data = json!({"after": after, "oldest": oldest});
        Self::new(account, &format!("gap-{after}-{oldest}"), "gap", at, &data)
    }

    /// The cluster was restored or recovered. Events after the record `after` may describe changes that are lost.
    pub(super) fn reset(account: AccountId, after: u64, at: Timestamp) -> Self {
        Self::new(account, &format!("reset-{}", at.0), "reset", at, &json!({"after": after}))
    }

    fn new(account: AccountId, id: &str, kind: &str, at: Timestamp, data: &Value) -> Self {
        let body = json!({"type": kind, "timestamp": rfc3339(LogTime(at.0)), "data": data});
        Self { id: format!("evt_{account}_{id}"), body: body.to_string() }
    }
}

impl App {
    /// The signed request for an event, with the current time.
    pub(super) fn webhook_message(
        &self,
        rows: &View,
        account: AccountId,
        webhook: &Webhook,
        event: &Event,
    ) -> Result<Message, Failure> {
        let open = |sealed: &Sealed| self.open_webhook_secret(account, webhook.id, sealed);
        let secrets = webhook.secrets(self.now(rows)).map(open).collect::<Result<Vec<_>, _>>()?;
        // Receivers compare this time with their clocks.
        let seconds = self.cluster.wall_time().0 / 1_000;
        let signed = signature(&secrets, &event.id, seconds, &event.body);
        let headers = vec![
            ("webhook-id", event.id.clone()),
            ("webhook-timestamp", seconds.to_string()),
            ("webhook-signature", signed),
        ];
        let credential = self.open_webhook_header(rows, account, webhook.id)?;
        Ok(Message {
            account,
            url: webhook.url.to_string(),
            headers,
            credential,
            json: event.body.clone().into(),
        })
    }
}

/// A new secret in the format for receivers.
pub(super) fn shown(secret: &Secret<[u8; 32]>) -> Secret<String> {
    Secret::new(format!("whsec_{}", STANDARD.encode(secret.expose())))
}

/// Reads that format, with the lengths that Standard Webhooks allows.
pub(super) fn parse_secret(text: &Secret<String>) -> Result<Secret<Vec<u8>>, Rejection> {
    let bytes = text
        .expose()
        .trim()
        .strip_prefix("whsec_")
        .and_then(|rest| STANDARD.decode(rest).ok())
        .map(Secret::new);
    let rule = "must be `whsec_` followed by 24 to 64 random bytes in base64";
    bytes
        .filter(|bytes| (24..=64).contains(&bytes.expose().len()))
        .ok_or_else(|| Rejection::invalid("secret", rule))
}

/// The signatures of an event, one for each secret.
fn signature(secrets: &[Secret<Vec<u8>>], id: &str, seconds: u64, body: &str) -> String {
    let signed = format!("{id}.{seconds}.{body}");
    let by = |secret: &Secret<Vec<u8>>| {
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret.expose()), signed.as_bytes());
        format!("v1,{}", STANDARD.encode(tag.as_ref()))
    };
    secrets.iter().map(by).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The test vector that libraries for receivers use.
    #[test]
    fn a_signature_is_that_of_the_specification() {
        const EXPECTED: &str = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=";
        let known = Secret::new(STANDARD.decode("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").unwrap());
        let signed = |secrets: &[Secret<Vec<u8>>]| {
            signature(secrets, "msg_p5jXN8AQM9LWM0D4loKWxJek", 1_614_265_330, "{\"test\": 2432232314}")
        };
        assert_eq!(signed(std::slice::from_ref(&known)), EXPECTED);
        let both = signed(&[Secret::new(vec![7; 32]), known]);
        assert!(both.starts_with("v1,") && both.ends_with(&format!(" {EXPECTED}")), "{both}");
    }

    #[test]
    fn an_event_says_what_happened_when() {
        let account = AccountId::parse("123456789012").unwrap();
        let gap = Event::gap(account, 7, 9, Timestamp(1_795_617_180_123));
        let body: Value = serde_json::from_str(&gap.body).unwrap();
        assert_eq!(gap.id, "evt_123456789012_gap-7-9");
        let data = json!({"after": 7, "oldest": 9});
        assert_eq!(body, json!({"type": "gap", "timestamp": "2026-11-25T14:33:00.123Z", "data": data}));
        let (first, second) = (Timestamp(1), Timestamp(2));
        assert_ne!(Event::reset(account, 7, first).id, Event::reset(account, 7, second).id);
    }
}
