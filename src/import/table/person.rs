//! Makes a user of one row.

use super::cells::Cells;
use super::fields::Field;
use super::header::{Column, Origin};
use super::logins::{find_login_address, identify, is_guest_name};
use super::state::State;
use super::supabase::{self, Related};
use super::{Layout, Row, end_dates, malformed};
use crate::output::Output;
use crate::record::is_unreadable_object;
use crate::{EmailState, Error, Format, NoPassword, Unstated, User, cognito, text};

pub(super) fn read(
    layout: &Layout,
    row: &Row<'_>,
    related: &mut Related,
    out: &mut Output<'_>,
) -> Result<(), Error> {
    let (header, now) = (&layout.header, out.options.now);
    let unguarded = header.is_own.then(|| row.unguarded());
    let cells = Cells::new(header, unguarded.as_ref().unwrap_or(row));
    if layout.is_malformed(row) {
        return malformed::read(cells, out);
    }

    let mut user = identify(cells);
    user.is_disabled =
        cells.states(now).any(|(column, state)| state.ends_access() || is_doubtful(layout, column, state));
    user.groups = cells.list(Field::Groups);
    user.roles = cells.list(Field::Roles);
    user.unstated = find_unstated(cells, now);
    user.unstated.status &= !user.is_disabled;

    // A contact may have the address of a user.
    if let Some((code, detail)) = find_other_kind(cells) {
        return out.skip(user.position, code, user.login(), detail);
    }
    end_dates::read(cells, &mut user, out)?;
    if let Some((code, detail)) = find_reason_to_skip(cells, now) {
        if states_password(cells) {
            out.peek_password(&mut user, cells.text(Field::Password));
        }
        return out.skip_user(user, code, detail);
    }
    if user.email.as_deref().or(user.name.as_deref()).is_some_and(is_guest_name) {
        // A skipped guest keeps the text, by which an update finds a leaver of an earlier import.
        if !user.name.as_deref().is_some_and(text::is_username) {
            return out.skip_user(user, "guest_without_email", GUEST);
        }
        user.email = None;
        out.warn(user.position, "guest_without_email", user.login(), GUEST)?;
    }

    read_profile(layout, cells, &mut user, out);
    report_state(layout, cells, &user, out)?;
    if header.format == Format::Supabase {
        supabase::read_metadata(&mut user, cells.text(Field::Profile), cells.text(Field::Metadata));
        related.add_to(&mut user, out)?;
    }
    if header.format == Format::Cognito {
        cognito::read_username(&mut user, false);
    }
    if cells.is_set(Field::Administrator) {
        out.administrator_not_copied(&user)?;
    }
    if cells.is_set(Field::Factor) {
        out.factor_left_out(&mut user)?;
    }

    if header.format.is_plain_table() && cells.text(Field::HashFunction).is_empty() {
        out.set_any_password(&mut user, cells.text(Field::Password))?;
    } else {
        out.set_password(&mut user, cells.text(Field::Password))?;
    }
    if !states_password(cells) {
        user.carried.password = NoPassword::Unstated;
    }
    report_restrictions(cells, &user, out)?;
    out.user(user)
}

fn report_restrictions(cells: Cells<'_>, user: &User, out: &mut Output<'_>) -> Result<(), Error> {
    let status = text::fold(cells.text(Field::Status));
    if status == "lockedout" {
        return out.report_restriction(user, "The user is locked out at the source");
    }
    if user.password.is_none() {
        return Ok(());
    }

    if ["recovery", "passwordexpired", "passwordreset"].contains(&status.as_str()) {
        out.report_restriction(user, "The source requires a new password")?;
    }
    let confirms =
        matches!(cells.header.format, Format::Devise | Format::Supabase) && cells.has(Field::EmailVerified);
    if confirms && user.email.is_some() && user.email_state != EmailState::Verified {
        out.report_restriction(user, "The source may require a confirmed email address to sign in")?;
    }
    Ok(())
}

fn states_password(cells: Cells<'_>) -> bool {
    let mut columns = cells.header.columns.iter().filter(|column| column.field == Field::Password);
    cells.has(Field::Password) && !columns.any(|column| cells.is_missing(column))
}

fn find_unstated(cells: Cells<'_>, now: u64) -> Unstated {
    let has_name = cells.has(Field::Name) || !cells.text(Field::Profile).is_empty();
    let has_attributes =
        cells.has(Field::Metadata) && !is_unreadable_object(&cells.text(Field::Metadata).into());
    // That a user is neither deleted nor expired does not fill in an empty status.
    let is_main = |field: Field| {
        if has_status_column(cells) { STATUS_FIELDS.contains(&field) } else { field != Field::Deleted }
    };
    let states_status = |(column, state): (&Column, State)| match state {
        State::Disabled | State::Deleted => true,
        // That a contract has not ended must not enable somebody whom a list of leavers has disabled.
        State::Active | State::Expiring | State::Empty
            if column.field == Field::ExpiresAt && column.origin != Origin::Assigned =>
        {
            false
        }
        State::Active | State::Expiring => is_main(column.field),
        State::Empty => {
            is_main(column.field) && !STATUS_FIELDS.contains(&column.field) && !cells.is_missing(column)
        }
        State::Unknown | State::Unreadable => false,
    };

    Unstated {
        first_name: !has_name && !cells.has(Field::FirstName),
        last_name: !has_name && !cells.has(Field::LastName),
        status: !cells.states(now).any(states_status),
        attributes: !has_attributes,
        groups: !cells.has(Field::Groups),
        roles: !cells.has(Field::Roles),
    }
}

/// For a row that is about no user.
fn find_other_kind(cells: Cells<'_>) -> Option<(&'static str, &'static str)> {
    let classes: Vec<_> = cells.list(Field::ObjectClass).iter().map(|class| text::fold(class)).collect();
    let is_a = |name: &str| classes.iter().any(|class| class == name);
    let is_of_user =
        |class: &String| ["user", "person", "posixaccount"].iter().any(|end| class.ends_with(end));

    if is_a("computer") || cells.is_set(Field::BuiltIn) {
        Some(("system_account", "The row is a computer or a built-in account."))
    } else if is_a("contact") || !(classes.is_empty() || classes.iter().any(is_of_user)) {
        Some(("not_a_user", "The row is a group, a contact or another object of the directory."))
    } else if cells.text(Field::Name).starts_with("Example: ") {
        Some(("not_a_user", "The row is the example of a template."))
    } else {
        None
    }
}

fn find_reason_to_skip(cells: Cells<'_>, now: u64) -> Option<(&'static str, String)> {
    let is_deleted = |(column, state): (&Column, State)| {
        state == State::Deleted && matches!(column.field, Field::Deleted | Field::Status)
    };

    if cells.states(now).any(is_deleted) {
        return Some(("deleted", "The user is deleted or deprovisioned at the source.".to_owned()));
    }
    if let Some(column) = cells.find_unreadable(now) {
        return Some(("value_invalid", describe_unreadable(cells, column)));
    }
    cells
        .is_set(Field::Anonymous)
        .then(|| ("anonymous", "An anonymous user has nothing to sign in with.".to_owned()))
}

fn describe_unreadable(cells: Cells<'_>, column: &Column) -> String {
    let (count, width) = (cells.row.cells.len(), cells.header.width);
    let shifted =
        format!("The row has {count} cells, but the header has {width}, so check that none is missing.");

    let advice = if count < width {
        &shifted
    } else if cells.value(column).starts_with('#') {
        "Correct its formula."
    } else if column.field == Field::ExpiresAt && column.origin != Origin::Assigned {
        "Write a date such as 2030-12-31, or ignore the column if it is not about access."
    } else if [Field::BannedUntil, Field::ExpiresAt, Field::AccountExpires].contains(&column.field) {
        "Write a date such as 2030-12-31."
    } else if column.field == Field::GroupsExpireAt {
        r#"Write a JSON object such as {"Sales": "2030-12-31T12:00:00Z"}."#
    } else if column.field == Field::AccountControl {
        "Write a number such as 512."
    } else {
        "Write yes or no."
    };
    format!("The cell in {} cannot be read. {advice}", column.describe())
}

fn read_profile(layout: &Layout, cells: Cells<'_>, user: &mut User, out: &mut Output<'_>) {
    if let Some(column) = find_login_address(cells) {
        out.note(format!(
            "The table has no column of email addresses, so the logins in the column \"{}\" are also the email addresses.",
            column.heading
        ));
    }

    let created = cells.header.column(Field::CreatedAt);
    user.created_at =
        created.and_then(|column| out.creation_time(cells.value(column), user.position, column.index));
    user.email_state = read_email_state(layout, cells, user);
    (user.first_name, user.last_name) = read_names(cells);
    user.language = text::language(cells.text(Field::Language));
}

/// "Name", "Nom" and "Nombre" are the whole name, or the part that has no column of its own.
fn read_names(cells: Cells<'_>) -> (Option<String>, Option<String>) {
    let [name, first, last] = [Field::Name, Field::FirstName, Field::LastName].map(|field| cells.name(field));

    match (cells.header.has(Field::FirstName), cells.header.has(Field::LastName)) {
        (true, false) => {
            let rest = name.strip_prefix(&*first).filter(|rest| rest.starts_with(' '));
            (text::label(&first), text::label(rest.unwrap_or(&name)))
        }
        (false, true) => {
            let rest = name.strip_suffix(&*last).filter(|rest| rest.ends_with(' '));
            (text::label(rest.unwrap_or(&name)), text::label(&last))
        }
        (true, true) | (false, false) => text::names(&first, &last, &name),
    }
}

fn read_email_state(layout: &Layout, cells: Cells<'_>, user: &User) -> EmailState {
    let header = cells.header;
    let is_listed = cells.list(Field::VerifiedEmails).iter().any(|address| user.has_email(address));
    let says_no =
        text::flag(cells.text(Field::EmailVerified)) == Some(false) || header.has(Field::VerifiedEmails);
    let is_database = matches!(header.format, Format::Supabase | Format::Laravel | Format::Devise);

    if is_listed || cells.is_set(Field::EmailVerified) {
        EmailState::Verified
    } else if says_no || is_database || layout.has_own_passwords {
        EmailState::Claimed
    } else {
        EmailState::Entered
    }
}

/// Whether a cell disables its user because it does not say that the user is active.
fn is_doubtful(layout: &Layout, column: &Column, state: State) -> bool {
    state == State::Unknown || (state == State::Empty && layout.marks_active_users(column))
}

fn has_status_column(cells: Cells<'_>) -> bool {
    STATUS_FIELDS.into_iter().any(|field| cells.header.has(field))
}

fn report_state(layout: &Layout, cells: Cells<'_>, user: &User, out: &mut Output<'_>) -> Result<(), Error> {
    for (column, state) in cells.states(out.options.now) {
        if is_doubtful(layout, column, state) {
            let detail = format!(
                "The cell in {} does not say that the user is active, so the user is disabled. Correct it, or ignore the \
                 column with --column \"{}=ignore\".",
                column.describe(),
                column.heading
            );
            out.warn(user.position, "status_unknown", user.login(), detail)?;
        }
        if layout.is_delimited && cells.ends_before(column) && !user.is_disabled {
            let detail = format!(
                "The row ends before {}, so it does not say whether the user is disabled. Check that no cell is missing.",
                column.describe()
            );
            return out.warn(user.position, "row_short", user.login(), detail);
        }
    }

    if has_status_column(cells)
        && !user.is_disabled
        && cells.states(out.options.now).all(|(_, state)| state == State::Empty)
    {
        out.note("Some rows have no status. New users among them are imported as active.");
    }
    Ok(())
}

const GUEST: &str =
    "The principal name of a guest is no email address. Add a column with the addresses, such as `mail`.";
/// In these columns, an empty cell says nothing. In one such as "Disabled", it says no.
const STATUS_FIELDS: [Field; 3] = [Field::Active, Field::Status, Field::AccountControl];
