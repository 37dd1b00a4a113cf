//! Audit records in a list: grouped by day, each a sentence with details.

use super::Sentence;
use super::names::{Name, Names};
use crate::api::console::calendar::Date;
use crate::api::events;
use crate::domain::audit::AuditRecord;
use crate::domain::{Rejection, Timestamp};

/// The events of one day, in UTC.
pub(in crate::api::console) struct Day {
    pub(in crate::api::console) heading: String,
    pub(in crate::api::console) events: Vec<Event>,
}

pub(in crate::api::console) struct Event {
    pub(in crate::api::console) sentence: Sentence,
    pub(in crate::api::console) at: Date,
    pub(in crate::api::console) count: u32,
    pub(in crate::api::console) action: Value,
    pub(in crate::api::console) actor: Value,
    pub(in crate::api::console) targets: Vec<Value>,
    pub(in crate::api::console) address: Option<Value>,
    /// What neither the sentence nor the changes say.
    pub(in crate::api::console) note: String,
    pub(in crate::api::console) changes: Vec<Change>,
    /// The page of the record.
    pub(in crate::api::console) page: Option<String>,
}

/// A detail. Its link adds a filter to the list.
pub(in crate::api::console) struct Value {
    pub(in crate::api::console) text: String,
    pub(in crate::api::console) to: Option<String>,
}

/// A line of the difference that a change made.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::api::console) struct Change {
    pub(in crate::api::console) is_added: bool,
    pub(in crate::api::console) text: String,
}

/// The most targets in the details. The page of the record has all.
const TARGETS: usize = 5;

/// Groups records, newest first, by day. `filtered` gives the URL of the list with a filter, `page` that of a record.
pub(in crate::api::console) fn days(
    names: &Names<'_>,
    records: &[AuditRecord],
    now: Timestamp,
    filtered: &dyn Fn(&str, &str) -> Option<String>,
    page: &dyn Fn(u64) -> Option<String>,
) -> Result<Vec<Day>, Rejection> {
    let value = |parameter: &str, text: &str| Value { text: text.to_owned(), to: filtered(parameter, text) };
    let named = |name: &Name| {
        let (parameter, id) = name.filter();
        Value { text: name.label(), to: filtered(parameter, &id) }
    };
    let mut days: Vec<Day> = Vec::new();
    for record in records {
        let (sentence, at, changes) = (Sentence::new(names, record)?, Date::new(record.at), changes(record));
        let heading = at.heading(now);
        let event = Event {
            at,
            count: record.count,
            action: value("action", &record.action),
            actor: named(&sentence.actor),
            targets: sentence.targets.iter().take(TARGETS).map(named).collect(),
            address: record.origin.address.as_deref().map(|address| value("address", address)),
            note: if changes.is_empty() { note(record) } else { String::new() },
            changes,
            page: page(record.sequence),
            sentence,
        };
        match days.last_mut().filter(|day| day.heading == heading) {
            Some(day) => day.events.push(event),
            None => days.push(Day { heading, events: vec![event] }),
        }
    }
    Ok(days)
}

fn note(record: &AuditRecord) -> String {
    let AuditRecord { action, target, detail, .. } = record;
    let rest = target.split_once(' ').map_or("", |(_, rest)| rest);
    match action.as_str() {
        "session.open" | "session.challenge" | "session.refuse" | "factor.refuse" => String::new(),
        "denied" => target.clone(),
        "consent.give" => format!("Scopes: {}", rest.replace(',', ", ")),
        "client.refuse-redirect" => format!("Requested: {rest} {detail}"),
        // The detail may name the action that caused this record.
        _ => events::label(detail).to_owned(),
    }
}

/// The old and new values in a detail such as `lockout.failures: 5 -> 10` or `+a:read, -b`. Empty for other details.
pub(super) fn changes(record: &AuditRecord) -> Vec<Change> {
    if record.action.starts_with("role.") || record.action.ends_with("settings.update") {
        parse_changes(&record.detail).unwrap_or_default()
    } else {
        Vec::new()
    }
}

fn parse_changes(detail: &str) -> Option<Vec<Change>> {
    let mut changes = Vec::new();
    for part in detail.split(", ") {
        if let Some((name, values)) = part.split_once(": ") {
            let (old, new) = values.split_once(" -> ")?;
            // A record stores a missing brand color as black, so that value says nothing.
            let is_set = |value: &str| {
                !matches!((name, value), (_, "none") | ("brand.color", "#000000") | ("brand.logo", "0 bytes"))
            };
            for (is_added, value) in [(false, old), (true, new)] {
                if is_set(value) {
                    changes.push(Change { is_added, text: format!("{name}: {value}") });
                }
            }
        } else {
            let text = part.strip_prefix(['+', '-'])?.to_owned();
            changes.push(Change { is_added: part.starts_with('+'), text });
        }
    }
    Some(changes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_detail_is_a_difference_only_if_all_of_it_can_be_read() {
        let changes = parse_changes("-a:read, +b, lockout.failures: 5 -> 10").unwrap();
        let lines: Vec<_> = changes.iter().map(|change| (change.is_added, change.text.as_str())).collect();
        assert_eq!(
            lines,
            [(false, "a:read"), (true, "b"), (false, "lockout.failures: 5"), (true, "lockout.failures: 10")]
        );
        let first_color = parse_changes("brand.color: #000000 -> #1f5f4a").unwrap();
        assert_eq!(first_color, [Change { is_added: true, text: "brand.color: #1f5f4a".to_owned() }]);
        for other in ["", "description: none -> Reads, and writes", "+a, description: no..."] {
            assert_eq!(parse_changes(other), None, "{other}");
        }
    }
}
