//! Audit records in a list: grouped by day, each a sentence with details.

use super::Sentence;
use super::changes::ChangeTable;
use crate::api::events;
use crate::api::sentence::names::{Name, Names};
use crate::calendar::Date;
use crate::domain::audit::AuditRecord;
use crate::domain::{Rejection, Timestamp};

/// The events of one day, in UTC.
pub(crate) struct Day {
    pub(crate) heading: String,
    pub(crate) events: Vec<Event>,
}

pub(crate) struct Event {
    pub(crate) sentence: Sentence,
    pub(crate) at: Date,
    pub(crate) count: u32,
    pub(crate) action: Value,
    pub(crate) actor: Value,
    pub(crate) targets: Vec<Value>,
    pub(crate) address: Option<Value>,
    /// What neither the sentence nor the changes say.
    pub(crate) note: String,
    pub(crate) changes: Option<ChangeTable>,
    /// The page of the record.
    pub(crate) page: Option<String>,
}

/// A detail. Its link adds a filter to the list.
pub(crate) struct Value {
    pub(crate) text: String,
    pub(crate) to: Option<String>,
}

/// The most targets in the details. The page of the record has all.
const TARGETS: usize = 5;

/// Groups records, newest first, by day. `filtered` gives the URL of the list with a filter, `page` that of a record.
pub(crate) fn days(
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
        let sentence = Sentence::new(names, record)?;
        let changes = ChangeTable::of(&sentence);
        let at = Date::new(record.at);
        let heading = at.heading(now);
        let event = Event {
            at,
            count: record.count,
            action: value("action", &record.action),
            actor: named(&sentence.actor),
            targets: sentence.targets.iter().take(TARGETS).map(named).collect(),
            address: record.origin.address.as_deref().map(|address| value("address", address)),
            note: if changes.is_none() { note(record) } else { String::new() },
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
