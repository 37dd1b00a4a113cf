//! Prints results: aligned with a header on a terminal, tab-separated without one in a pipe, or as JSON.

use std::fmt::Write as _;
use std::io::{self, IsTerminal, Write};

use serde_json::Value;

use crate::Failure;
use crate::terminal::{is_unsafe, note, printable};

/// The title of each column, and how to get its cell from an item.
pub(super) type Columns = &'static [(&'static str, fn(&Value) -> String)];

/// A list that arrives in pages. Only a terminal must wait for the last one, to align the columns.
pub(super) enum Listing {
    Json { is_empty: bool },
    Tabs(Columns),
    Aligned(Columns, Vec<Vec<String>>),
}

/// The reader has seen enough, as in `conclave user list | head`. This ends a command without an error.
#[derive(Debug, thiserror::Error)]
#[error("standard output is closed")]
pub(crate) struct ClosedPipe;

impl Listing {
    pub(super) fn new(columns: Columns, as_json: bool) -> Self {
        if as_json {
            Self::Json { is_empty: true }
        } else if io::stdout().is_terminal() {
            Self::Aligned(columns, Vec::new())
        } else {
            Self::Tabs(columns)
        }
    }

    pub(super) fn add(&mut self, items: &[Value]) -> Result<(), Failure> {
        let cells = |columns: Columns, item: &Value| -> Vec<String> {
            columns.iter().map(|(_, cell)| printable(&cell(item))).collect()
        };
        let mut output = String::new();
        for item in items {
            match self {
                Self::Json { is_empty } => {
                    let before = if std::mem::take(is_empty) { '[' } else { ',' };
                    write!(output, "{before}\n  {}", pretty(item).replace('\n', "\n  "))?;
                }
                Self::Tabs(columns) => writeln!(output, "{}", cells(columns, item).join("\t"))?,
                Self::Aligned(columns, rows) => rows.push(cells(columns, item)),
            }
        }
        bytes(output.as_bytes())
    }

    pub(super) fn finish(self) -> Result<(), Failure> {
        match self {
            Self::Json { is_empty } => bytes(if is_empty { b"[]\n" } else { b"\n]\n" })?,
            Self::Tabs(_) => {}
            Self::Aligned(_, rows) if rows.is_empty() => note("No results"),
            Self::Aligned(columns, mut rows) => {
                rows.insert(0, columns.iter().map(|(title, _)| (*title).to_owned()).collect());
                bytes(aligned(&rows).as_bytes())?;
            }
        }
        Ok(())
    }
}

/// Prints the fields of a resource under the names that `--set` takes, and then `more`.
pub(super) fn details(resource: &Value, more: &[(&str, String)]) -> Result<(), Failure> {
    let mut fields = Vec::new();
    flatten("", resource, &mut fields);
    let rank = |name: &str| LEADING.iter().position(|leading| *leading == name).unwrap_or(LEADING.len());
    fields.sort_by_key(|(name, _)| (rank(name), name.ends_with("_at")));
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.clone()));
    pairs(&fields.chain(more.iter().cloned()).collect::<Vec<_>>())
}

pub(super) fn pairs(pairs: &[(&str, String)]) -> Result<(), Failure> {
    let rows: Vec<_> = pairs.iter().map(|(name, value)| vec![printable(name), printable(value)]).collect();
    let output = if io::stdout().is_terminal() {
        aligned(&rows)
    } else {
        rows.iter().map(|row| row.join("\t") + "\n").collect()
    };
    bytes(output.as_bytes())
}

pub(super) fn json(value: &Value) -> Result<(), Failure> {
    bytes((pretty(value) + "\n").as_bytes())
}

pub(super) fn json_line(value: &Value) -> Result<(), Failure> {
    bytes((escape_controls(&value.to_string()) + "\n").as_bytes())
}

pub(super) fn line(text: &str) -> Result<(), Failure> {
    bytes((printable(text) + "\n").as_bytes())
}

pub(super) fn bytes(bytes: &[u8]) -> Result<(), Failure> {
    let mut stdout = io::stdout().lock();
    match stdout.write_all(bytes).and_then(|()| stdout.flush()) {
        Ok(()) => Ok(()),
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Err(ClosedPipe.into()),
        Err(error) => Err(format!("cannot write to standard output: {error}").into()),
    }
}

/// A field of a resource as text; empty if it is missing.
pub(super) fn text(resource: &Value, field: &str) -> String {
    resource.get(field).map_or_default(plain)
}

/// A field of a resource; `null` if it is missing.
pub(super) fn member<'v>(object: &'v Value, field: &str) -> &'v Value {
    object.get(field).unwrap_or(&Value::Null)
}

/// A field of a resource as a list; empty if it is missing.
pub(super) fn list<'v>(object: &'v Value, field: &str) -> &'v [Value] {
    object.get(field).and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

pub(super) fn plain(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(plain).collect::<Vec<_>>().join(", "),
        Value::Bool(_) | Value::Number(_) | Value::Object(_) => value.to_string(),
    }
}

fn flatten(name: &str, value: &Value, fields: &mut Vec<(String, String)>) {
    let Value::Object(object) = value else { return fields.push((name.to_owned(), plain(value))) };
    for (key, value) in object {
        flatten(format!("{name}.{key}").trim_start_matches('.'), value, fields);
    }
}

fn pretty(value: &Value) -> String {
    escape_controls(&format!("{value:#}"))
}

/// JSON escapes only the ASCII controls by itself, and a terminal obeys others too.
fn escape_controls(json: &str) -> String {
    let mut safe = String::new();
    for letter in json.chars() {
        if letter != '\n' && is_unsafe(letter) {
            let _ = write!(safe, "\\u{:04x}", u32::from(letter));
        } else {
            safe.push(letter);
        }
    }
    safe
}

fn aligned(rows: &[Vec<String>]) -> String {
    let widest = |column: usize| {
        rows.iter().filter_map(|row| row.get(column)).map(|cell| width(cell)).fold(1, usize::max)
    };
    let widths: Vec<usize> = (0..rows.first().map_or(0, Vec::len)).map(widest).collect();
    let mut output = String::new();
    for row in rows {
        for (cell, widest) in row.iter().zip(&widths) {
            let cell = if cell.is_empty() { "-" } else { cell };
            output.extend([cell, &" ".repeat(widest - width(cell) + 2)]);
        }
        output.truncate(output.trim_end_matches(' ').len());
        output.push('\n');
    }
    output
}

/// The columns that a text takes on a terminal: none for common combining marks, two for East Asian scripts and emoji.
fn width(text: &str) -> usize {
    let of = |letter: char| match u32::from(letter) {
        0x300..=0x36f | 0x200b..=0x200f | 0xfe00..=0xfe0f => 0,
        0x2e80..=0xa4cf | 0xac00..=0xd7a3 | 0xf900..=0xfaff | 0xff00..=0xff60 | 0x1_f300..=0x3_fffd => 2,
        _ => 1,
    };
    text.chars().map(of).sum()
}

/// The fields that come first. The others follow alphabetically, with times at the end.
const LEADING: [&str; 8] =
    ["id", "name", "email", "first_name", "last_name", "description", "type", "status"];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_align_in_any_script() {
        let rows =
            [["NAME", "ID"], ["開発部", "1"], ["Zoe\u{308}", ""]].map(|row| row.map(str::to_owned).to_vec());
        assert_eq!(aligned(&rows), "NAME    ID\n開発部  1\nZoe\u{308}     -\n");
    }

    #[test]
    fn json_keeps_its_value_and_cannot_control_the_terminal() {
        let value = Value::from("a\x1b\u{9b}\u{202e}\n");
        assert_eq!(pretty(&value), r#""a\u001b\u009b\u202e\n""#);
        assert_eq!(serde_json::from_str::<Value>(&pretty(&value)).unwrap(), value);
    }
}
