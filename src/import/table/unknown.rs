//! Columns whose heading is not known: which of them holds the email addresses, and which the report must warn of.

use super::cells::Cells;
use super::fields::Field;
use super::header::{Header, Origin, is_address};
use super::{Row, column_name, logins, state};
use crate::output::Output;
use crate::{Error, date, text};

/// The columns that may hold the users' email addresses, of which the caller must choose one.
pub(super) struct Ambiguous(pub(super) Vec<usize>);

impl Ambiguous {
    pub(super) fn describe(&self, headings: &Row<'_>) -> String {
        let names: Vec<_> = self.0.iter().take(MAX_CANDIDATES).map(|index| quote(headings, *index)).collect();
        format!(
            "the users' email addresses may be in the column {}; assign the right one with --column \"HEADING=email\"",
            names.join(" or ")
        )
    }
}

/// For a header without a heading of email addresses or usernames: takes the only column that can hold the users' own.
pub(super) fn find_addresses(
    header: &mut Header,
    headings: &Row<'_>,
    rows: &[Row<'_>],
) -> Result<(), Ambiguous> {
    let principal = header.column(Field::PrincipalName);
    let is_decided = principal.is_some_and(|column| column.origin == Origin::Assigned);
    if is_decided || header.has(Field::Email) || header.has(Field::Username) {
        return Ok(());
    }

    let is_free = |index: &usize| match header.column_at(*index) {
        Some(column) => column.origin != Origin::Assigned && column.field != Field::Password,
        None => header.unread.binary_search(index).is_ok() && !headings.text(*index).is_empty(),
    };
    let is_own = |index: &usize| !mentions(headings.text(*index), OTHER_ADDRESSES);
    let mut candidates: Vec<_> =
        (0..header.width).filter(is_free).filter(|index| has_addresses(rows, *index)).collect();

    if let Some(principal) = principal {
        // A column before the principal name is likely the main address, and earlier releases read it as that.
        candidates.retain(|index| *index <= principal.index && is_own(index));
        let has_rival = candidates.iter().any(|index| *index != principal.index);
        return if has_rival { Err(Ambiguous(candidates)) } else { Ok(()) };
    }
    match candidates.as_slice() {
        [] => {}
        [only] if is_own(only) => header.read_addresses_from(*only, headings.text(*only)),
        _ => return Err(Ambiguous(candidates)),
    }
    Ok(())
}

/// What a column that is not read seems to say about a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// It may hold the email addresses.
    Address,
    /// It may say who is disabled.
    State,
    /// It may say who has MFA.
    Factor,
    /// It may say when access ends.
    EndDate,
}

pub(super) fn find_doubt(headings: &Row<'_>, rows: &[Row<'_>], index: usize, now: u64) -> Option<Doubt> {
    let heading = headings.text(index);
    if heading.is_empty() || mentions(heading, OTHER_SUBJECTS) {
        return None;
    }
    if mentions(heading, FACTORS) {
        return Some(Doubt::Factor);
    }

    // Alone, "State" is usually a part of a postal address.
    let names_state = mentions(heading, STATES) && text::fold(heading) != "state";
    let names_end = names_state || mentions(heading, ENDS);
    let is_end = |cell: &str| {
        // A bare number is more often an ID or a postal code than a date.
        let is_written_out = cell.parse::<f64>().is_err();
        date::range(cell).is_some_and(|(_, latest)| names_end || (is_written_out && now < latest / 1000))
    };
    if rows.iter().any(|row| is_end(row.text(index))) {
        return Some(Doubt::EndDate);
    }

    let has_states = rows.iter().any(|row| state::is_status_word(row.text(index)));
    (names_state || has_states).then_some(Doubt::State)
}

/// Lists the columns that are not read, and warns of each that may decide about access.
pub(super) fn report(
    header: &Header,
    headings: &Row<'_>,
    rows: &[Row<'_>],
    out: &mut Output<'_>,
) -> Result<(), Error> {
    let named: Vec<_> =
        header.unread.iter().copied().filter(|index| !headings.text(*index).is_empty()).collect();
    if named.is_empty() || rows.is_empty() {
        return Ok(());
    }
    out.note(format!(
        "These columns were not read: {}. To read one, assign it with --column.",
        list(headings, &named)
    ));

    for index in named {
        if header.has(Field::Password) && mentions(headings.text(index), RESETS) {
            let detail = format!(
                "The column {} may say who needs a new password, but was not read. Remove those passwords from the file.",
                quote(headings, index)
            );
            out.warn(headings.position, "column_not_read", "", detail)?;
        }

        let (subject, fields) = match find_doubt(headings, rows, index, out.options.now) {
            Some(Doubt::EndDate) => ("when access ends", "expires_at"),
            Some(Doubt::State) => ("who is disabled", "status, active, disabled or (for dates) expires_at"),
            Some(Doubt::Factor) => ("who has MFA", "mfa"),
            Some(Doubt::Address) | None => continue,
        };
        let detail = format!(
            "The column {} may say {subject}, but was not read. Assign it to {fields} with --column, or to ignore.",
            quote(headings, index)
        );
        out.warn(headings.position, "column_not_read", "", detail)?;
    }
    Ok(())
}

pub(super) fn report_unread_ids(header: &Header, rows: &[Row<'_>], out: &mut Output<'_>) {
    if let Some(column) = header.column(Field::Id)
        && !header.reads_any_id
        && rows
            .iter()
            .any(|row| !header.is_repeated_by(row) && logins::may_be_row_number(Cells::new(header, row)))
    {
        let heading = &column.heading;
        out.note(format!(
            "The column \"{heading}\" was not read, because it may only number the rows. If it identifies the users, \
             assign it with --column \"{heading}=id\"."
        ));
    }
}

/// As many headings as fit into a note, and the number of the others.
fn list(headings: &Row<'_>, indexes: &[usize]) -> String {
    let mut length = 0;
    let quoted = indexes.iter().map(|index| quote(headings, *index));
    let listed: Vec<_> = quoted
        .take_while(|name| {
            length += name.chars().count() + 2;
            length <= MAX_LIST_CHARS
        })
        .collect();

    match indexes.len() - listed.len() {
        0 => listed.join(", "),
        more => format!("{} and {more} more", listed.join(", ")),
    }
}

/// A column is named by its letter if its heading may be a hash, in a row that was mistaken for the header.
fn quote(headings: &Row<'_>, index: usize) -> String {
    let heading = headings.text(index);
    let has_hash = heading.split(' ').any(may_be_hash);
    if has_hash { column_name(index) } else { format!("\"{}\"", text::shorten(heading)) }
}

/// A long name, such as `onPremisesExtensionAttributes.extensionAttribute15`, has no symbols, and digits only at its end.
fn may_be_hash(word: &str) -> bool {
    let mut others =
        word.chars().enumerate().filter(|(_, one)| !one.is_alphabetic() && !"_-.".contains(*one));
    let last_two = word.chars().count().saturating_sub(2);
    word.len() > MAX_QUOTED_BYTES && others.any(|(at, one)| at < last_two || !one.is_ascii_digit())
}

/// Whether the first cell is an email address, or most of those that are filled in.
fn has_addresses(rows: &[Row<'_>], index: usize) -> bool {
    let cells = || rows.iter().map(|row| row.text(index));
    let filled = cells().filter(|cell| !cell.is_empty()).count();
    cells().next().is_some_and(is_address) || 2 * cells().filter(|cell| is_address(cell)).count() > filled
}

/// Whether the folded heading contains one of the `words`, which are separated by spaces.
pub(super) fn mentions(heading: &str, words: &str) -> bool {
    let heading = text::fold(heading);
    words.split(' ').any(|word| heading.contains(word))
}

/// The addresses of other people, and those that are not the user's main one.
const OTHER_ADDRESSES: &str = "manager supervisor reportsto boss owner sponsor assistant approver mentor parent guardian \
                               emergency createdby invitedby vorgesetzt responsable recovery alternat secondary proxy forward";
const STATES: &str = "status state activ enabled disabl suspend block locked banned archiv terminat deleted deprovision \
                      expir leaver leaving leavedate enddate exitdate offboard aktiv sperr austritt bloqu actif";
const RESETS: &str = "changepassword mustchange mustreset forcepassword forcereset resetrequired changerequired \
                      passwordexpir temporarypassword";
const ENDS: &str = "until ends ending endof departure lastday validto befrist";
const FACTORS: &str = "mfa 2fa 2sv otp twofactor 2factor twostep 2step multifactor secondfactor authenticator strongauth \
                       passkey webauthn zweifaktor";
/// Headings with these are about something else than the account, such as "Password expired" and `DirSyncEnabled`.
const OTHER_SUBJECTS: &str = "password pwd sync province marital activity activation lastactive emailchange limit \
                              invitation statuschange recoverycodes";

const MAX_CANDIDATES: usize = 5;
const MAX_LIST_CHARS: usize = 400;
const MAX_QUOTED_BYTES: usize = 31;
