//! Writes changes as the details of one or more records.

use super::{ARROW, CONTINUED, Change, Difference, NONE, SEPARATOR, is_plain_field};
use crate::audit::MAX_TEXT;

/// The bytes that the items of a record may take. The rest is for the cause and for [`CONTINUED`].
const ROOM: usize = MAX_TEXT - 50;
/// The longest field or value, in bytes. A field with two values fits into [`ROOM`].
const MAX_VALUE: usize = 900;

/// The detail of the record, and those of its continuations.
pub(in crate::governance::audit) fn write(changes: &[Change]) -> (String, Vec<String>) {
    let mut items: Vec<String> = changes.iter().flat_map(write_items).collect();
    // The first record then names as many fields as it can.
    if items.iter().map(|item| item.len() + SEPARATOR.len()).sum::<usize>() > ROOM {
        items.sort_by_key(String::len);
    }

    let mut details = pack(items, SEPARATOR, ROOM);
    for detail in details.iter_mut().rev().skip(1) {
        detail.push_str(SEPARATOR);
        detail.push_str(CONTINUED);
    }

    let mut details = details.into_iter();
    (details.next().unwrap_or_default(), details.collect())
}

/// Only a long list needs several.
fn write_items(change: &Change) -> Vec<String> {
    let field = quote_unless(is_plain_field(&change.field), &change.field);
    match &change.difference {
        Difference::Withheld => vec![field],
        Difference::Value { from, to } => {
            vec![format!("{field}: {}{ARROW}{}", write_value(from.as_deref()), write_value(to.as_deref()))]
        }
        Difference::List { added, removed } => {
            let added = added.iter().map(|entry| write_entry('+', entry));
            let removed = removed.iter().map(|entry| write_entry('-', entry));
            let entries = added.chain(removed).collect();
            if change.field.is_empty() {
                return entries;
            }

            let parts = pack(entries, " ", ROOM - field.len() - 2);
            parts.into_iter().map(|part| format!("{field}: {part}")).collect()
        }
    }
}

fn write_value(value: Option<&str>) -> String {
    value.map_or_else(|| NONE.to_owned(), |text| quote_unless(is_plain_value(text), text))
}

fn write_entry(sign: char, entry: &str) -> String {
    format!("{sign}{}", quote_unless(is_plain_value(entry) && !entry.contains(' '), entry))
}

fn is_plain_value(text: &str) -> bool {
    !matches!(text, "" | NONE)
        && !text.starts_with(['+', '-', ' '])
        && !text.ends_with(' ')
        && !text.contains(|one: char| matches!(one, ',' | '"' | '>') || one.is_control())
}

/// A text that is too long ends with its length.
fn quote_unless(is_plain: bool, text: &str) -> String {
    if is_plain && text.len() <= MAX_VALUE {
        return text.to_owned();
    }

    let mut escaped = String::new();
    for one in text.chars() {
        if escaped.len() >= MAX_VALUE {
            return format!("\"{escaped}... (cut, {} bytes)\"", text.len());
        }
        match one {
            '"' | '\\' => escaped.extend(['\\', one]),
            // Without an arrow, a value does not even fool a search for `trust_mfa: false -> true`.
            _ if one == '>' || one.is_control() => escaped.push_str(&escape(one)),
            _ => escaped.push(one),
        }
    }
    format!("\"{escaped}\"")
}

fn escape(one: char) -> String {
    format!("\\u{:04x}", u32::from(one))
}

/// Joins neighbors as long as they fit into `room` bytes.
fn pack(texts: Vec<String>, separator: &str, room: usize) -> Vec<String> {
    let mut packed: Vec<String> = Vec::new();
    for text in texts {
        match packed.last_mut().filter(|last| last.len() + separator.len() + text.len() <= room) {
            Some(last) => last.extend([separator, text.as_str()]),
            None => packed.push(text),
        }
    }
    packed
}
