//! The cells of one row by their fields, without what programs have added to them.

use std::borrow::Cow;

use super::fields::Field;
use super::header::{Column, Header};
use super::state::{self, State};
use super::{Row, end_dates, lists};
use crate::hash::encoding::hex;
use crate::text;

#[derive(Clone, Copy)]
pub(super) struct Cells<'a> {
    pub(super) header: &'a Header,
    pub(super) row: &'a Row<'a>,
    /// Auth0 and some database clients put an apostrophe before each text. Elsewhere it may begin a name: 't Hart.
    has_apostrophes: bool,
    /// In a row with too many cells: the column that is assumed to hold separators without quotes.
    split_column: Option<usize>,
}

impl<'a> Cells<'a> {
    pub(super) fn new(header: &'a Header, row: &'a Row<'a>) -> Self {
        let cells = Self { header, row, has_apostrophes: false, split_column: None };
        Self { has_apostrophes: cells.text(Field::Email).starts_with('\''), ..cells }
    }

    pub(super) fn with_split_column(self, index: usize) -> Self {
        Self { split_column: Some(index), ..self }
    }

    /// The first cell of a field; empty if it holds the error of a formula.
    pub(super) fn text(&self, field: Field) -> &'a str {
        self.values(field).next().unwrap_or_default()
    }

    /// The same for a name, which `csvde` writes in hexadecimal unless it is ASCII: `X'4ac3b67267'`.
    pub(super) fn name(&self, field: Field) -> Cow<'a, str> {
        let value = self.text(field);
        let digits = value.strip_prefix("X'").and_then(|rest| rest.strip_suffix('\''));
        let bytes = digits.filter(|_| !self.header.is_own).and_then(|digits| hex(&digits.replace(' ', "")));

        bytes.and_then(|bytes| String::from_utf8(bytes).ok()).map_or(Cow::Borrowed(value), Cow::Owned)
    }

    /// Whether the table has a column of this field, and no formula has failed in it. The cell may be empty.
    pub(super) fn has(&self, field: Field) -> bool {
        let mut columns = self.header.columns.iter().filter(|column| column.field == field).peekable();
        columns.peek().is_some() && columns.all(|column| !self.is_formula_error(self.value(column)))
    }

    /// Whether a cell says yes, or has any other value than no.
    pub(super) fn is_set(&self, field: Field) -> bool {
        let says_none = |value: &str| NONE.contains(&text::fold(value).as_str());
        self.values(field)
            .any(|value| text::flag(value).unwrap_or_else(|| !value.is_empty() && !says_none(value)))
    }

    pub(super) fn list(&self, field: Field) -> Vec<String> {
        self.values(field).flat_map(|value| lists::names_in(value, self.header.is_own)).collect()
    }

    /// What each column of a state says.
    pub(super) fn states(self, now: u64) -> impl Iterator<Item = (&'a Column, State)> {
        let columns = self.header.columns.iter().filter(|column| column.field.is_state());
        columns.map(move |column| (column, State::read(column.field, self.value(column), now)))
    }

    /// Whether the row ends before this column. Some programs leave out empty cells there, but a cell may also be missing.
    pub(super) fn ends_before(&self, column: &Column) -> bool {
        self.row.cells.len() <= column.index
    }

    /// Whether a cell that counts as empty says nothing, rather than "none".
    pub(super) fn is_missing(&self, column: &Column) -> bool {
        self.ends_before(column) || self.row.text(column.index).eq_ignore_ascii_case("n/a")
    }

    pub(super) fn find_unreadable(&self, now: u64) -> Option<&'a Column> {
        self.header.columns.iter().find(|column| !self.is_readable(column, now))
    }

    pub(super) fn value(&self, column: &Column) -> &'a str {
        let is_moved = self.split_column.is_some_and(|split| column.index > split);
        let surplus = if is_moved { self.row.cells.len().saturating_sub(self.header.width) } else { 0 };
        let value = self.row.text(column.index + surplus);
        if self.header.is_own {
            return value;
        }

        let inside = value.strip_prefix('\'').filter(|_| self.has_apostrophes);
        let value = inside.map_or(value, |inside| inside.strip_suffix('\'').unwrap_or(inside));
        let is_null = ["NULL", "null", "\\N", "-", "–", "N/A", "n/a"].contains(&value)
            || value.starts_with("0000-00-00");
        if is_null { "" } else { unguard(value) }
    }

    fn values(self, field: Field) -> impl Iterator<Item = &'a str> {
        let columns = self.header.columns.iter().filter(move |column| column.field == field);
        columns.map(move |column| self.value(column)).filter(move |value| !self.is_formula_error(value))
    }

    fn is_readable(&self, column: &Column, now: u64) -> bool {
        let value = self.value(column);
        if column.field.is_state() {
            return State::read(column.field, value, now) != State::Unreadable;
        }
        if column.field == Field::GroupsExpireAt {
            return end_dates::parse_groups(value).is_some();
        }
        if [Field::Anonymous, Field::EmailVerified].contains(&column.field) {
            return value.is_empty() || text::flag(value).is_some() || state::is_time(value);
        }
        !self.is_formula_error(value)
    }

    fn is_formula_error(&self, value: &str) -> bool {
        !self.header.is_own && text::is_formula_error(value)
    }
}

/// Removes what programs add so that a spreadsheet shows a value as text: `'=a` and `="007"`.
pub(super) fn unguard(value: &str) -> &str {
    let guarded = value.strip_prefix('\'').filter(|rest| rest.starts_with(['=', '+', '-', '@']));
    guarded.or_else(|| value.strip_prefix("=\"")?.strip_suffix('"')).unwrap_or(value)
}

/// How reports of MFA say no.
const NONE: [&str; 5] = ["none", "disabled", "notenrolled", "notregistered", "notenabled"];
