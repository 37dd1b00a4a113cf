//! Shows how a table would be read, so that people can choose the field of each column.

use std::collections::BTreeSet;

use super::cells::Cells;
use super::delimited::Rows;
use super::fields::Field;
use super::header::{self, Assigned, Header, Origin};
use super::supabase::Related;
use super::unknown::{self, Ambiguous, Doubt};
use super::{HEADER_ROWS, Layout, Row, column_name, logins, person, samples};
use crate::limits::MAX_READ_COLUMNS;
use crate::output::Output;
use crate::source::Source;
use crate::xlsx::{self, Workbook};
use crate::{Error, File, Format, Item, Options, detect, json, text};

/// The beginning of a table.
#[derive(Debug)]
pub struct Preview {
    pub file_name: String,
    /// Those that have a heading or a value.
    pub columns: Vec<ColumnPreview>,
    /// Whether it is clear which column holds the logins. If not, there are no items.
    pub has_login: bool,
    /// Whether an import would reject the table, unless the selected choices or others are assigned.
    pub needs_choices: bool,
    /// The users and problems of the first rows.
    pub items: Vec<Item>,
}

#[derive(Debug)]
pub struct ColumnPreview {
    /// As in a spreadsheet.
    pub letter: String,
    pub heading: String,
    /// A few different values. `None` if the column may hold passwords or secrets.
    pub samples: Option<Vec<String>>,
    /// Only one if [`Options::columns`] cannot name the column, because its heading is empty or repeated.
    pub choices: Vec<FieldChoice>,
    pub doubt: Option<Doubt>,
}

/// A field that a column can be read as.
#[derive(Debug)]
pub struct FieldChoice {
    pub label: &'static str,
    /// What to assign in [`Options::columns`]. `None` if the heading gives this field anyway.
    pub field: Option<&'static str>,
    pub is_selected: bool,
}

pub(crate) fn preview(file: File<'_>, options: &Options) -> Option<Preview> {
    let assigned = Assigned::new(options).ok()?;
    let table = Table { name: file.name, options, assigned: &assigned };
    if xlsx::recognizes(file.bytes) {
        return table.preview_workbook(file);
    }

    let (source, _) = Source::decode(0, file).ok()?;
    let format = options.format.or_else(|| detect::format(std::slice::from_ref(&source)).ok())?;
    let is_table = format.is_plain_table()
        || matches!(
            format,
            Format::Okta | Format::Supabase | Format::Laravel | Format::Devise | Format::Cognito
        );
    if !is_table || json::is_json(&source) || Related::default().read(&source).ok()? {
        return None;
    }
    table.preview(Rows::new(&source, |row| assigned.score(row)), Format::Csv)
}

struct Table<'a> {
    name: &'a str,
    options: &'a Options,
    assigned: &'a Assigned<'a>,
}

impl Table<'_> {
    /// The sheet that an import would read, or else the first that has headings.
    fn preview_workbook(&self, file: File<'_>) -> Option<Preview> {
        let mut workbook = Workbook::open(0, file, &mut 0).ok()?;
        let mut undecided = None;

        for sheet in workbook.sheets().into_iter().take(MAX_SHEETS) {
            match self.preview(workbook.rows(&sheet).ok()?, Format::Xlsx) {
                Some(preview) if !preview.needs_choices => return Some(preview),
                other => undecided = undecided.or(other),
            }
        }
        undecided
    }

    fn preview<'r>(
        &self,
        mut rows: impl Iterator<Item = Result<Row<'r>, Error>>,
        plain: Format,
    ) -> Option<Preview> {
        let first = rows.by_ref().take(HEADER_ROWS).collect::<Result<Vec<_>, _>>().ok()?;
        let known = Header::find(&first, self.assigned);
        let index = known.or_else(|| self.find_unknown_header(&first))?;
        let (headings, below) = first.get(index..)?.split_first()?;

        let mut header = Header::new(headings, self.assigned, (self.options.format, plain), self.options);
        header.reads_any_id = logins::reads_any_id(&header, below, self.options);
        if header.columns.len() > MAX_READ_COLUMNS || header.width > MAX_SHOWN_COLUMNS {
            return None;
        }
        let ambiguous = unknown::find_addresses(&mut header, headings, below).err();
        let has_login = ambiguous.is_none() && header.has_login();

        let layout = Layout::new(header, plain, index + 1, below, rows.map_while(Result::ok));
        let columns = self.describe_columns(&layout, headings, below, ambiguous.as_ref());
        let items = if has_login { self.read_items(&layout, below).ok()? } else { Vec::new() };
        let needs_choices = !has_login || known.is_none();

        Some(Preview { file_name: self.name.to_owned(), columns, has_login, needs_choices, items })
    }

    /// A row that people would take for the header, although it names no login.
    fn find_unknown_header(&self, rows: &[Row<'_>]) -> Option<usize> {
        let mut pairs = rows.iter().zip(rows.iter().skip(1));
        let above_addresses = pairs.position(|(row, below)| header::is_above_addresses(row, below));

        above_addresses.or_else(|| {
            let is_header = |row: &Row<'_>| {
                self.assigned.fields(row).next().is_some() && row.texts().all(samples::is_words)
            };
            rows.iter().position(is_header)
        })
    }

    fn describe_columns(
        &self,
        layout: &Layout,
        headings: &Row<'_>,
        rows: &[Row<'_>],
        ambiguous: Option<&Ambiguous>,
    ) -> Vec<ColumnPreview> {
        let header = &layout.header;
        let mut by_heading =
            Header::new(headings, &Assigned::default(), (Some(header.format), header.format), self.options);
        by_heading.reads_any_id = header.reads_any_id;
        let aligned: Vec<_> =
            rows.iter().filter(|row| !layout.is_malformed(row) && !header.is_repeated_by(row)).collect();
        let (mut columns, mut keys) = (Vec::new(), BTreeSet::from([String::new()]));

        for (index, heading) in headings.texts().enumerate() {
            let values: Vec<_> =
                aligned.iter().map(|row| row.text(index)).filter(|value| !value.is_empty()).collect();
            if heading.is_empty() && values.is_empty() {
                continue;
            }

            let field = field_at(header, index, rows);
            let choices = if keys.insert(header::key(heading)) {
                let usual = field_at(&by_heading, index, rows);
                let mut choices = list_choices(field, usual);
                if usual == Field::Id
                    && rows.iter().map(|row| Cells::new(&by_heading, row)).any(|cells| {
                        logins::has_unproven_id(cells)
                            || (by_heading.reads_any_id && logins::may_be_row_number(cells))
                    })
                {
                    offer_assigned_id(&mut choices, header.column_at(index));
                }
                choices
            } else {
                vec![FieldChoice { label: field.names().1, field: None, is_selected: true }]
            };
            let doubt = if ambiguous.is_some_and(|ambiguous| ambiguous.0.contains(&index)) {
                Some(Doubt::Address)
            } else {
                unknown::find_doubt(headings, rows, index, self.options.now)
                    .filter(|_| header.unread.contains(&index))
            };
            columns.push(ColumnPreview {
                letter: column_name(index),
                heading: text::label(heading).unwrap_or_default(),
                samples: samples::choose(heading, field, &values),
                choices,
                doubt,
            });
        }
        columns
    }

    fn read_items(&self, layout: &Layout, rows: &[Row<'_>]) -> Result<Vec<Item>, Error> {
        let mut items = Vec::new();
        let mut collect = |item| {
            items.push(item);
            Ok(())
        };
        let mut out = Output::new(self.options, &mut collect);

        for row in rows.iter().filter(|row| !layout.header.is_repeated_by(row)).take(SHOWN_ROWS) {
            person::read(layout, row, &mut Related::default(), &mut out)?;
        }
        Ok(items)
    }
}

/// A column "ID" that only numbers the rows is not read.
fn field_at(header: &Header, index: usize, rows: &[Row<'_>]) -> Field {
    let Some(column) = header.column_at(index) else { return Field::Ignored };
    let has_ids = || rows.iter().any(|row| logins::read_id(Cells::new(header, row)).is_some());
    let is_numbering = column.field == Field::Id && column.origin != Origin::Assigned && !has_ids();

    if is_numbering { Field::Ignored } else { column.field }
}

fn list_choices(selected: Field, by_heading: Field) -> Vec<FieldChoice> {
    let mut fields = Field::OFFERED.to_vec();
    for field in [by_heading, selected] {
        if !fields.contains(&field) {
            fields.push(field);
        }
    }

    let choice = |field: Field| {
        let (name, label) = field.names();
        FieldChoice { label, field: (field != by_heading).then_some(name), is_selected: field == selected }
    };
    fields.into_iter().map(choice).collect()
}

/// The heading alone gives an ID that renames nobody.
fn offer_assigned_id(choices: &mut Vec<FieldChoice>, column: Option<&header::Column>) {
    let is_selected =
        column.is_some_and(|column| column.field == Field::Id && column.origin == Origin::Assigned);
    for choice in &mut *choices {
        choice.is_selected &= !is_selected;
    }
    choices.push(FieldChoice {
        label: "ID (can rename users)",
        field: Some(Field::Id.names().0),
        is_selected,
    });
}

const SHOWN_ROWS: usize = 5;
/// `Get-ADUser -Properties *` gives some hundred.
const MAX_SHOWN_COLUMNS: usize = 500;
const MAX_SHEETS: usize = 10;
