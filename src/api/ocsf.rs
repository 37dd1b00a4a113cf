//! Writes audit records as events of the Open Cybersecurity Schema Framework (OCSF). `docs/reference/ocsf.md` has the mapping.
//!
//! The severity is `Informational`, `Low` for a failure, `Medium` for a `gap` or `reset`, and `High` for a finding, a
//! restore or a recovery.

mod classes;
mod objects;
#[cfg(test)]
mod tests;

use serde::Serialize;
use serde_json::{Map, Value, json};
use utoipa::ToSchema;

use crate::app::audit_polls::Interruption;
use crate::app::record::{LogName, hex};
use crate::app::webhooks::{Content, Event};
use crate::domain::access_policy::report::{PolicyDetail, REPORTED};
use crate::domain::audit::AuditRecord;
use crate::domain::{AccountId, Rejection, Timestamp};
use crate::event_format::view_name;
use crate::sentence::names::Names;
use crate::sentence::{Sentence, changes, phrases};
use classes::{Activity, Class};
use objects::Objects;

/// An event of OCSF 1.3.0. `class_uid` says which attributes it has.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(value_type = Object)]
pub struct OcsfEvent(Map<String, Value>);

const VERSION: &str = "1.3.0";
const PRODUCT: &str = "Conclave";

impl OcsfEvent {
    pub fn new(
        names: &Names<'_>,
        account: AccountId,
        log: LogName,
        record: &AuditRecord,
    ) -> Result<Self, Rejection> {
        let sentence = Sentence::new(names, record)?;
        // A denial has the same hash in both of its logs.
        let uid = hex(&record.hash);
        let objects = Objects { record, sentence: &sentence, uid: &uid };
        let (activity, attributes) = objects.classify();

        let mut event = Self::default();
        event.add(activity.attributes());
        event.add(write_outcome(activity.class, record, &sentence));
        event.add(json!({
            "time": record.at.0,
            "message": sentence.text(),
            "count": (record.count > 1).then_some(record.count),
            "metadata": write_metadata(account, log, &uid, &record.action, Some(record.sequence)),
            "unmapped": {
                "target": record.target,
                "detail": record.detail,
                "policy": PolicyDetail::of(record).map(|detail| detail.policy),
                "targets": sentence.targets.iter().map(view_name).collect::<Vec<_>>(),
                "changes": sentence.changes.changes.iter().map(changes::to_text).collect::<Vec<_>>(),
            },
        }));
        if activity.class != Class::DetectionFinding {
            event.add(objects.request());
        }
        event.add(attributes);
        Ok(event)
    }

    /// The same for what a webhook sends, which may be a `gap` or a `reset`.
    pub fn of_delivery(names: &Names<'_>, account: AccountId, delivery: &Event) -> Result<Self, Rejection> {
        match &delivery.content {
            Content::Record(record) => Self::new(names, account, delivery.log, record),
            Content::Notice { .. } => Ok(Self::of_notice(account, delivery, None)),
        }
    }

    /// The same `gap` or `reset` for a page. Its sequence number takes a client that polls with `after` to the right record.
    pub fn of_poll(account: AccountId, log: LogName, by: Interruption, now: Timestamp) -> Self {
        let notice = match by {
            Interruption::Reset { after, at } => Event::reset(account, log, after, at),
            Interruption::Gap { after, oldest } => Event::gap(account, log, after, oldest, now),
        };
        Self::of_notice(account, &notice, Some(by.continues_after()))
    }

    fn of_notice(account: AccountId, delivery: &Event, sequence: Option<u64>) -> Self {
        let Content::Notice { kind, at, data } = &delivery.content else { return Self::default() };
        let message =
            if *kind == "gap" { "Events are missing" } else { "The cluster was restored or recovered" };

        let mut event = Self::default();
        event.add(Activity::other(Class::EntityManagement, kind).attributes());
        event.add(json!({
            "time": at.0,
            "message": message,
            "severity_id": 3,
            "severity": "Medium",
            "entity": {"type": "audit", "name": delivery.log.text()},
            "metadata": write_metadata(account, delivery.log, &delivery.id, kind, sequence),
            "unmapped": data,
        }));
        event
    }

    fn add(&mut self, mut attributes: Value) {
        remove_nulls(&mut attributes);
        if let Value::Object(attributes) = attributes {
            self.0.extend(attributes);
        }
    }
}

fn write_metadata(account: AccountId, log: LogName, uid: &str, code: &str, sequence: Option<u64>) -> Value {
    json!({
        "version": VERSION,
        "product": {"name": PRODUCT, "vendor_name": PRODUCT},
        // Some classes have an `actor` only with this profile.
        "profiles": ["host"],
        "uid": uid,
        "tenant_uid": account.to_string(),
        "event_code": code,
        "log_name": log.text(),
        "sequence": sequence,
    })
}

fn write_outcome(class: Class, record: &AuditRecord, sentence: &Sentence) -> Value {
    if class == Class::DetectionFinding {
        return json!({"status_id": 1, "status": "New", "severity_id": 4, "severity": "High"});
    }
    // A SIEM must count it neither as a successful authentication nor as a failed one.
    if matches!(record.action.as_str(), REPORTED | crate::domain::hook::REPORTED) {
        return json!({"status_id": 99, "status": "Report-only", "status_detail": record.detail, "severity_id": 1, "severity": "Informational"});
    }
    // A restore can bring back any access, and not all of it has an event.
    if matches!(record.action.as_str(), "account.restore" | "cluster.restore" | "cluster.recover") {
        return json!({"status_id": 1, "status": "Success", "severity_id": 4, "severity": "High"});
    }
    if !sentence.is_failure {
        return json!({"status_id": 1, "status": "Success", "severity_id": 1, "severity": "Informational"});
    }

    let reason = match record.detail.split_once(';') {
        _ if record.detail.is_empty() => sentence.text(),
        Some((first, rest)) => format!("{};{rest}", phrases::reason(first)),
        None => phrases::reason(&record.detail).to_owned(),
    };
    json!({"status_id": 2, "status": "Failure", "status_detail": reason, "severity_id": 2, "severity": "Low"})
}

/// OCSF omits what is unknown.
fn remove_nulls(value: &mut Value) {
    if let Value::Object(object) = value {
        object.retain(|_, member| !member.is_null());
        object.values_mut().for_each(remove_nulls);
    } else if let Value::Array(items) = value {
        items.iter_mut().for_each(remove_nulls);
    }
}
