//! Reads who a row is about. Later imports recognize the user by these values, so a row must always give the same ones.

use super::Row;
use super::cells::Cells;
use super::fields::Field;
use super::header::{Column, Header, Origin, is_address};
use crate::{Format, Options, User, text};

/// A user with only the ID and the logins.
pub(super) fn identify(cells: Cells<'_>) -> User {
    let header = cells.header;
    let email = cells.text(Field::Email);
    let mut user = User {
        position: cells.row.position,
        id: read_id(cells),
        has_list_id: header.reads_any_id && may_be_row_number(cells),
        has_unproven_id: has_unproven_id(cells),
        name: text::some(&cells.name(Field::Username)),
        email: text::some(if header.is_own { email } else { address(email) }),
        ..User::default()
    };
    if header.format == Format::Okta && user.name.as_deref().is_some_and(|login| user.has_email(login)) {
        user.name = None;
    }

    if let Some(column) = find_login_address(cells) {
        user.email = text::some(cells.value(column));
    }
    if let Some(principal) = text::some(cells.text(Field::PrincipalName)) {
        let has_usable_name = user.name.as_deref().is_some_and(text::is_username);
        if user.email.is_none() && !has_usable_name {
            user.name = Some(principal);
        } else if user.name.is_none() && !user.has_email(&principal) {
            user.source_login = Some(principal);
        }
    }

    let is_cut_off = header.column(Field::Email).is_some_and(|column| cells.is_missing(column));
    user.carried.omits_email = user.email.is_none() && (is_cut_off || !cells.has(Field::Email));
    user
}

/// In a table without a column of email addresses: the column whose login is also the user's address.
pub(super) fn find_login_address(cells: Cells<'_>) -> Option<&Column> {
    if cells.header.has(Field::Email) {
        return None;
    }

    let username = cells.header.column(Field::Username).filter(|column| column.origin != Origin::Assigned);
    let mut logins = username.into_iter().chain(cells.header.column(Field::PrincipalName));
    logins.find(|column| is_address(cells.value(column)))
}

/// Entra ID names a guest `olu_example.org#EXT#@corp.onmicrosoft.com`, which is no mailbox.
pub(super) fn is_guest_name(login: &str) -> bool {
    login.as_bytes().windows(5).any(|part| part.eq_ignore_ascii_case(b"#EXT#"))
}

pub(super) fn read_id(cells: Cells<'_>) -> Option<String> {
    let id = text::some(text::whole_number(cells.text(Field::Id)));
    id.filter(|_| cells.header.reads_any_id || !may_be_row_number(cells))
}

/// In a list of staff, "ID" often numbers the rows. The next list would then seem to hold the same people.
pub(super) fn may_be_row_number(cells: Cells<'_>) -> bool {
    let header = cells.header;
    let has = |field, origin| header.column(field).is_some_and(|column| column.origin <= origin);
    let is_list = header.format.is_plain_table() && !has(Field::Password, Origin::UsualHeading);
    let id = text::whole_number(cells.text(Field::Id));

    is_list && !id.is_empty() && !has(Field::Id, Origin::Assigned) && !text::is_uuid(id)
}

/// A table with passwords usually comes from a database. But `7` or `R-0007` may still only number its rows.
pub(super) fn has_unproven_id(cells: Cells<'_>) -> bool {
    let header = cells.header;
    let id = text::whole_number(cells.text(Field::Id));
    let digits = id.bytes().filter(u8::is_ascii_digit).count();
    let is_short = if digits == id.len() { id.trim_start_matches('0').len() < 10 } else { id.len() < 20 };

    digits > 0
        && is_short
        && header.format.is_plain_table()
        && header.column(Field::Id).is_some_and(|column| column.origin != Origin::Assigned)
        && !may_be_row_number(cells)
}

/// Whether even an ID that [may be a row number](may_be_row_number) identifies its user.
pub(super) fn reads_any_id(header: &Header, rows: &[Row<'_>], options: &Options) -> bool {
    options.is_source_named && !options.has_earlier_defaults && !counts_rows(header, rows)
}

/// Whether the IDs of these rows count up from 0 or 1, in any order.
fn counts_rows(header: &Header, rows: &[Row<'_>]) -> bool {
    let ids = rows.iter().map(|row| text::whole_number(Cells::new(header, row).text(Field::Id)));
    let mut numbers: Vec<usize> = ids.filter_map(|id| id.trim_end_matches('.').parse().ok()).collect();
    numbers.sort_unstable();
    numbers.dedup();

    numbers.last().is_some_and(|last| *last <= numbers.len())
}

/// The address in `Mara <mara@example.com>` or `mailto:mara@example.com`.
fn address(value: &str) -> &str {
    let inside = value.strip_suffix('>').and_then(|value| value.split_once('<'));
    let address = inside.map_or(value, |(_, address)| address);
    address.strip_prefix("mailto:").unwrap_or(address)
}
