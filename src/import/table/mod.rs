//! Reads tables with a header, from text or from a workbook: lists of staff, the downloads of directories, and the user
//! tables of applications.

mod cells;
pub(crate) mod delimited;
mod end_dates;
mod fields;
mod header;
mod layout;
mod lists;
mod logins;
mod malformed;
mod objects;
mod person;
mod preview;
mod products;
mod samples;
mod state;
mod supabase;
mod unknown;

use std::borrow::Cow;

use delimited::Rows;
use fields::Field;
use header::{Assigned, Header, Origin};
use layout::Layout;
pub(crate) use preview::preview;
pub use preview::{ColumnPreview, FieldChoice, Preview};
use supabase::Related;
pub use unknown::Doubt;

use crate::export::spreadsheet;
use crate::limits::{MAX_READ_COLUMNS, MAX_UNPACKED_BYTES};
use crate::output::Output;
use crate::person::is_damaged_hash;
use crate::source::Source;
use crate::xlsx::Workbook;
use crate::{Error, File, Format, Options, Position, count, json, text};

pub(crate) struct Row<'a> {
    pub(crate) position: Position,
    pub(crate) cells: Vec<Cow<'a, str>>,
    /// False for a last line without a line break, which may be cut off.
    pub(crate) is_complete: bool,
}

impl Row<'_> {
    /// A trimmed cell; empty if the row is shorter.
    pub(crate) fn text(&self, index: usize) -> &str {
        self.cells.get(index).map_or("", |cell| text::trim(cell))
    }

    pub(crate) fn texts(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().map(|cell| text::trim(cell))
    }

    /// A row of our own export, without the apostrophes against formulas.
    fn unguarded(&self) -> Row<'_> {
        Row { cells: self.cells.iter().map(|cell| spreadsheet::unguard(cell)).collect(), ..*self }
    }

    /// Also true for the lines that database clients draw, and the end of a Markdown block.
    pub(crate) fn is_empty(&self) -> bool {
        self.texts().all(|cell| cell.bytes().all(|byte| b"-+=`".contains(&byte)))
    }
}

/// Reads all tables, and returns the format that their headers show.
pub(crate) fn read(
    sources: &[Source<'_>],
    workbooks: &[(u16, File<'_>)],
    out: &mut Output<'_>,
) -> Result<Format, Error> {
    let assigned = Assigned::new(out.options)?;
    let mut tables = Tables { assigned, related: Related::default(), format: None };
    let mut of_users = Vec::new();
    for source in sources {
        if !tables.related.read(source)? {
            of_users.push(source);
        }
    }

    let options = out.options;
    count::check_users(of_users.iter().copied(), out, |source| {
        tables.count_users(source, options).unwrap_or_default()
    })?;

    for source in of_users {
        let layout = tables.layout(source.name, rows_of(source, &tables.assigned)?, Format::Csv, out)?;
        let rows = rows_of(source, &tables.assigned)?;
        tables.read(source.name, &layout.ok_or_else(|| no_header(source))?, rows, out)?;
    }
    let (mut unpacked, mut searched) = (0, 0);
    for (index, file) in workbooks {
        let mut workbook = Workbook::open(*index, *file, &mut unpacked)?;
        let mut sheets = workbook.sheets().into_iter();
        loop {
            // All sheets may name the same large part.
            searched += workbook.largest_part;
            let sheet = sheets.next().filter(|_| searched <= 2 * MAX_UNPACKED_BYTES);
            let sheet = sheet.ok_or_else(|| Error::in_file(file.name, "", NO_HEADER))?;
            let layout = tables.layout(file.name, workbook.rows(&sheet)?, Format::Xlsx, out)?;
            if let Some(layout) = layout {
                tables.read(file.name, &layout, workbook.rows(&sheet)?, out)?;
                if workbook.sheets().len() > 1 {
                    out.note(format!("Only the sheet \"{}\" was read.", text::shorten(&sheet)));
                }
                break;
            }
        }
    }
    tables.format.ok_or_else(|| {
        Error("The table auth.users is missing; import it together with this file.".to_owned())
    })
}

type AnyRows<'a> = Box<dyn Iterator<Item = Result<Row<'a>, Error>> + 'a>;

fn rows_of<'a>(source: &'a Source<'a>, assigned: &Assigned<'_>) -> Result<AnyRows<'a>, Error> {
    if json::is_json(source) {
        return Ok(Box::new(objects::rows(source)?.map(Ok)));
    }
    Ok(Box::new(Rows::new(source, |row| assigned.score(row))))
}

struct Tables<'a> {
    assigned: Assigned<'a>,
    related: Related,
    /// Of the tables so far.
    format: Option<Format>,
}

impl Tables<'_> {
    /// `None`, without any item, if the table has no header.
    fn layout<'r>(
        &mut self,
        name: &str,
        mut rows: impl Iterator<Item = Result<Row<'r>, Error>>,
        plain: Format,
        out: &mut Output<'_>,
    ) -> Result<Option<Layout>, Error> {
        let mut first = rows.by_ref().take(HEADER_ROWS).collect::<Result<Vec<_>, _>>()?;
        let count = first.len();
        let Some(header) = self.take_header(name, &mut first, plain, out)? else { return Ok(None) };

        let earlier = *self.format.get_or_insert(header.format);
        if earlier != header.format && !(earlier.is_plain_table() && header.format.is_plain_table()) {
            return Err(Error::mixed(name, header.format, earlier));
        }
        Ok(Some(Layout::new(header, plain, count - first.len(), &first, rows.map_while(Result::ok))))
    }

    /// The rows that [`Self::read`] would read.
    fn count_users(&mut self, source: &Source<'_>, options: &Options) -> Option<usize> {
        let mut discard = |_| Ok(());
        let rows = rows_of(source, &self.assigned).ok()?;
        let layout =
            self.layout(source.name, rows, Format::Csv, &mut Output::new(options, &mut discard)).ok()??;

        let rows = rows_of(source, &self.assigned).ok()?.skip(layout.head_rows).flatten();
        Some(rows.filter(|row| !layout.header.is_repeated_by(row)).count())
    }

    fn read<'r>(
        &mut self,
        name: &str,
        layout: &Layout,
        rows: impl Iterator<Item = Result<Row<'r>, Error>>,
        out: &mut Output<'_>,
    ) -> Result<(), Error> {
        let header = &layout.header;
        // Some programs leave out empty cells at the end, so only a table without short rows shows a cut.
        let mut has_short_rows = false;
        for row in rows.skip(layout.head_rows) {
            let row = row?;
            let is_short = row.cells.len() < header.width;
            if is_short && !row.is_complete && !has_short_rows {
                let message = "the last row has fewer cells than the header, so the file seems cut off; export it again, \
                               or end the row with a line break";
                return Err(Error::in_file(name, &format!("line {}", row.position.line), message));
            }
            if !row.is_complete && row.texts().last().is_some_and(is_damaged_hash) {
                let message = "the file ends within a password hash, so it is cut off; export it again";
                return Err(Error::in_file(name, &format!("line {}", row.position.line), message));
            }
            has_short_rows |= is_short;
            if !header.is_repeated_by(&row) {
                person::read(layout, &row, &mut self.related, out)?;
            }
        }
        Ok(())
    }

    /// Removes the header and the rows above it from `first`.
    fn take_header(
        &self,
        name: &str,
        first: &mut Vec<Row<'_>>,
        plain: Format,
        out: &mut Output<'_>,
    ) -> Result<Option<Header>, Error> {
        let index = Header::find(first, &self.assigned);
        let Some((index, (row, below))) =
            index.and_then(|index| Some((index, first.get(index..)?.split_first()?)))
        else {
            let is_list = first.first().is_some_and(|row| header::is_address(row.text(0)))
                && first.iter().all(|row| row.texts().skip(1).all(str::is_empty));
            return Ok((is_list && out.options.columns.is_empty()).then(|| Header::of_list(plain)));
        };
        let error = |message: &str| Error::in_file(name, &format!("line {}", row.position.line), message);
        if let Some(heading) = self.assigned.missing(row) {
            return Err(error(&format!(
                "the header has no column \"{}\"; correct --column",
                text::shorten(heading)
            )));
        }

        let mut header = Header::new(row, &self.assigned, (out.options.format, plain), out.options);
        header.reads_any_id = logins::reads_any_id(&header, below, out.options);
        if header.columns.len() > MAX_READ_COLUMNS {
            return Err(error(
                "more than 200 columns would be read; list a user's groups in one cell, separated by semicolons",
            ));
        }
        unknown::find_addresses(&mut header, row, below)
            .map_err(|ambiguous| error(&ambiguous.describe(row)))?;
        if !header.has_login() {
            return Ok(None);
        }

        if let Some(column) = header.columns.iter().find(|column| column.origin == Origin::Cells) {
            out.note(format!("The email addresses were read from the column \"{}\".", column.heading));
        }
        if let Some(column) = header.column(Field::StatusCode) {
            out.note(format!(
                "The column \"{}\" was read as in WordPress, where 0 means active.",
                column.heading
            ));
        }
        unknown::report(&header, row, below, out)?;
        unknown::report_unread_ids(&header, below, out);
        if header.format == Format::Devise && out.options.pepper.is_none() {
            out.note("No pepper was given. If the application sets config.pepper, its passwords work only with --pepper-file.");
        }
        for above in first.drain(..=index).take(index) {
            if let Some(address) = above.texts().find(|cell| header::is_address(cell)) {
                let detail = "This row is above the header and was not read. If it is a user, move it below the header.";
                out.warn(above.position, "row_above_header", address, detail)?;
            }
        }
        Ok(Some(header))
    }
}

/// A comment or a log line above JSON makes the file look like a table.
fn no_header(source: &Source<'_>) -> Error {
    let is_json =
        |line: &str| ["{", "["].contains(&line) || line.starts_with("{\"") || line.starts_with("[{");
    match source.text().lines().take(HEADER_ROWS).position(|line| is_json(line.trim())) {
        Some(above @ 1..) => source
            .error(format_args!("the JSON begins only in line {}; remove the text around it", above + 1)),
        Some(0) | None => source.error(NO_HEADER),
    }
}

/// The name of a column in a spreadsheet: A, B, …, AA.
pub(crate) fn column_name(index: usize) -> String {
    let letter = (b'A'..=b'Z').nth(index % 26).map_or_default(char::from);
    if index < 26 { letter.to_string() } else { format!("{}{letter}", column_name(index / 26 - 1)) }
}

const HEADER_ROWS: usize = 50;
const NO_HEADER: &str = "no header with a column of email addresses or usernames was found; add a first row such as \
                         \"email,first name,last name\", assign a heading with --column, or name the format with --format";
