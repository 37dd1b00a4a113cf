//! Finds the header among the first rows of a table, and the field of each column.

use std::collections::BTreeSet;

use super::fields::Field;
use super::{Row, column_name, products};
use crate::export::csv;
use crate::{Error, Format, Options, text};

/// The headings that the caller has assigned to fields.
#[derive(Default)]
pub(super) struct Assigned<'a>(Vec<(&'a str, String, Field)>);

impl<'a> Assigned<'a> {
    pub(super) fn new(options: &'a Options) -> Result<Self, Error> {
        let assign = |(heading, name): &'a (String, String)| {
            let field = Field::parse(name).ok_or_else(|| {
                let names = Field::OFFERED.map(|field| field.names().0).join(", ");
                Error(format!("A column cannot be read as \"{}\"; use one of {names}.", text::shorten(name)))
            })?;
            Ok((heading.as_str(), key(heading), field))
        };
        options.columns.iter().map(assign).collect::<Result<_, _>>().map(Self)
    }

    /// The number of known headings in a row that names a login; otherwise 0.
    pub(super) fn score(&self, row: &Row<'_>) -> usize {
        let fields: Vec<_> = self.fields(row).collect();
        if fields.iter().any(|field| field.is_login()) { fields.len() } else { 0 }
    }

    /// A heading that is not in `row`.
    pub(super) fn missing(&self, row: &Row<'_>) -> Option<&'a str> {
        let keys: Vec<_> = row.texts().map(key).collect();
        self.0.iter().find(|(_, key, _)| !keys.contains(key)).map(|(heading, ..)| *heading)
    }

    /// The fields of the headings that are known or assigned.
    pub(super) fn fields(&self, row: &Row<'_>) -> impl Iterator<Item = Field> {
        row.texts().filter_map(|heading| {
            self.get(&key(heading)).or_else(|| recognize(heading).map(|(field, _)| field))
        })
    }

    fn get(&self, key: &str) -> Option<Field> {
        self.0.iter().find(|(_, known, _)| known == key).map(|(.., field)| *field)
    }
}

pub(super) struct Column {
    pub(super) index: usize,
    pub(super) field: Field,
    pub(super) heading: String,
    pub(super) origin: Origin,
}

/// Why a column has its field. Of two columns with one field, the one with the earlier origin is read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Origin {
    Assigned,
    UsualHeading,
    ProductHeading,
    /// The column holds email addresses.
    Cells,
}

impl Column {
    /// Such as `column B ("Status")`.
    pub(super) fn describe(&self) -> String {
        format!("column {} (\"{}\")", column_name(self.index), self.heading)
    }
}

pub(super) struct Header {
    pub(super) format: Format,
    /// From left to right.
    pub(super) columns: Vec<Column>,
    pub(super) width: usize,
    /// Whether this product has exported the table. Its cells are then taken as they are.
    pub(super) is_own: bool,
    /// See `logins::reads_any_id`.
    pub(super) reads_any_id: bool,
    /// The indexes of the other columns, except those that are ignored on purpose.
    pub(super) unread: Vec<usize>,
}

impl Header {
    /// The index of the header: the row with a login and the most known headings, or else one above email addresses.
    pub(super) fn find(rows: &[Row<'_>], assigned: &Assigned<'_>) -> Option<usize> {
        // A title such as "Email: hr@example.com" has fewer known headings than the header.
        let scores = rows.iter().enumerate().rev().map(|(index, row)| (index, assigned.score(row)));
        let best = scores.filter(|(_, score)| *score > 0).max_by_key(|(_, score)| *score);

        best.map(|(index, _)| index).or_else(|| {
            let mut pairs = rows.iter().zip(rows.iter().skip(1));
            pairs.position(|(row, below)| {
                assigned.fields(row).next().is_some() && is_above_addresses(row, below)
            })
        })
    }

    /// `format` is the one that the caller has named; `plain` is used for a table of no known product.
    pub(super) fn new(
        row: &Row<'_>,
        assigned: &Assigned<'_>,
        (format, plain): (Option<Format>, Format),
        options: &Options,
    ) -> Self {
        let keys: Vec<_> = row.texts().map(key).collect();
        let format = format.or_else(|| products::format(&keys)).unwrap_or(plain);
        let is_own = csv::is_own_header(row.texts());
        let mut header = Self {
            format,
            columns: Vec::new(),
            width: keys.len(),
            is_own,
            reads_any_id: false,
            unread: Vec::new(),
        };

        let all_keys: BTreeSet<_> = keys.iter().map(String::as_str).collect();
        let mut known = Vec::new();
        for (index, (heading, key)) in row.texts().zip(&keys).enumerate() {
            let chosen = assigned.get(key).map(|field| (field, Origin::Assigned));
            let in_context = || {
                products::field_in_context(heading, &all_keys, format)
                    .map(|field| (field, Origin::ProductHeading))
            };
            let by_heading = || {
                recognize(heading).filter(|(field, _)| {
                    is_own || !options.has_earlier_defaults || !END_DATES.contains(field)
                })
            };
            match chosen.or_else(in_context).or_else(by_heading) {
                Some((Field::Ignored, _)) => {}
                Some((field, origin)) => {
                    known.push(Column { index, field, heading: text::shorten(heading), origin });
                }
                None => header.unread.push(index),
            }
        }

        known.sort_by_key(|column| column.origin);
        for column in known {
            header.add(column);
        }
        header.columns.sort_by_key(|column| column.index);
        header.unread.sort_unstable();
        header
    }

    /// For a list of email addresses without a header.
    pub(super) fn of_list(format: Format) -> Self {
        let column =
            Column { index: 0, field: Field::Email, heading: "email".to_owned(), origin: Origin::Cells };
        Self {
            format,
            columns: vec![column],
            width: 1,
            is_own: false,
            reads_any_id: false,
            unread: Vec::new(),
        }
    }

    /// Reads the email addresses from a column whose heading does not say so.
    pub(super) fn read_addresses_from(&mut self, index: usize, heading: &str) {
        self.unread.retain(|unread| *unread != index);
        self.columns.retain(|column| column.index != index);
        self.columns.push(Column {
            index,
            field: Field::Email,
            heading: text::shorten(heading),
            origin: Origin::Cells,
        });
        self.columns.sort_by_key(|column| column.index);
    }

    pub(super) fn column(&self, field: Field) -> Option<&Column> {
        self.columns.iter().find(|column| column.field == field)
    }

    pub(super) fn column_at(&self, index: usize) -> Option<&Column> {
        self.columns.get(self.columns.binary_search_by_key(&index, |column| column.index).ok()?)
    }

    pub(super) fn has(&self, field: Field) -> bool {
        self.column(field).is_some()
    }

    pub(super) fn has_login(&self) -> bool {
        self.columns.iter().any(|column| column.field.is_login())
    }

    /// Whether a row repeats the header, as in files that were joined.
    pub(super) fn is_repeated_by(&self, row: &Row<'_>) -> bool {
        self.columns.iter().all(|column| row.text(column.index).eq_ignore_ascii_case(&column.heading))
    }

    fn add(&mut self, column: Column) {
        // Google has "Status" and "New Status", and either can suspend the user.
        let is_further_state =
            matches!(column.field, Field::Status | Field::Active) && column.origin != Origin::UsualHeading;

        if column.field.adds_up() || is_further_state || !self.has(column.field) {
            self.columns.push(column);
        } else {
            self.unread.push(column.index);
        }
    }
}

pub(super) fn is_address(text: &str) -> bool {
    text.split_once('@').is_some_and(|(name, host)| !name.is_empty() && host.contains('.'))
        && !text.contains(|c: char| c.is_whitespace() || ",;:|".contains(c))
}

/// Whether `row` has no email address, but a heading for the first one in the row `below`.
pub(super) fn is_above_addresses(row: &Row<'_>, below: &Row<'_>) -> bool {
    let column = below.texts().position(is_address);
    column.is_some_and(|column| !row.text(column).is_empty()) && !row.texts().any(is_address)
}

/// What a heading means in any table.
pub(super) fn recognize(heading: &str) -> Option<(Field, Origin)> {
    if heading.len() > MAX_HEADING_BYTES {
        return None;
    }

    let usual = Field::of_heading(&key(heading)).map(|field| (field, Origin::UsualHeading));
    usual.or_else(|| products::field_of(without_remark(heading)).map(|field| (field, Origin::ProductHeading)))
}

/// A heading as it is compared.
pub(super) fn key(heading: &str) -> String {
    if heading.len() > MAX_HEADING_BYTES { String::new() } else { text::fold(without_remark(heading)) }
}

/// Without a remark such as "(required)".
fn without_remark(heading: &str) -> &str {
    const REMARKS: [&str; 7] = ["required", "optional", "yesno", "yn", "janein", "ouinon", "s"];

    let parts = heading.split_once(['(', '[']);
    parts
        .filter(|(_, remark)| REMARKS.contains(&text::fold(remark).as_str()))
        .map_or(heading, |(before, _)| before)
}

const MAX_HEADING_BYTES: usize = 200;
/// Release 0.5.0 knew no heading for these, so a column `End date` may be about something else than access.
const END_DATES: [Field; 2] = [Field::ExpiresAt, Field::GroupsExpireAt];
