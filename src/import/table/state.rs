//! Reads whether a user may sign in. A value that decides about access is never guessed.

use super::end_dates;
use super::fields::Field;
use crate::end_date::End;
use crate::{date, text};

/// What one cell says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    Active,
    /// Active until a later time.
    Expiring,
    Disabled,
    Deleted,
    Empty,
    /// A status of the source that is not known here. It disables the user.
    Unknown,
    /// Not a value of this field at all.
    Unreadable,
}

impl State {
    /// `field` is a state, and `now` is in seconds since 1970.
    pub(super) fn read(field: Field, value: &str, now: u64) -> Self {
        if value.is_empty() {
            return Self::Empty;
        }
        if text::is_formula_error(value) {
            return Self::Unreadable;
        }

        #[expect(clippy::wildcard_enum_match_arm, reason = "the other fields are no states")]
        match field {
            Field::Status => status(value).unwrap_or(Self::Unknown),
            // Some plugins of WordPress use the field for their own codes.
            Field::StatusCode => unless_set(value, Self::Disabled).unwrap_or(Self::Unknown),
            Field::Active => status(value).unwrap_or(Self::Unreadable),
            Field::Disabled => unless_set(value, Self::Disabled).unwrap_or(Self::Unreadable),
            Field::Deleted => unless_set(value, Self::Deleted).unwrap_or(Self::Unreadable),
            Field::AccountControl => account_control(value).unwrap_or(Self::Unreadable),
            Field::ExpiresAt | Field::AccountExpires => {
                end_dates::parse(field, value).map_or(Self::Unreadable, |end| expiry(end, now))
            }
            Field::BannedUntil => ban(value, now).unwrap_or(Self::Unreadable),
            _ => Self::Empty,
        }
    }

    pub(super) fn ends_access(self) -> bool {
        matches!(self, Self::Disabled | Self::Deleted)
    }
}

pub(super) fn says_active(value: &str) -> bool {
    status(value) == Some(State::Active)
}

/// Whether a cell has a word such as "suspended", rather than yes or no.
pub(super) fn is_status_word(value: &str) -> bool {
    status_word(value).is_some()
}

/// Also in forms that [`date::range`] does not read: it matters only that there is one.
pub(super) fn is_time(value: &str) -> bool {
    value.bytes().filter(u8::is_ascii_digit).count() >= 4
}

fn status(value: &str) -> Option<State> {
    let of_flag = text::flag(value).map(|is_active| if is_active { State::Active } else { State::Disabled });
    of_flag.or_else(|| status_word(value))
}

fn status_word(value: &str) -> Option<State> {
    match text::fold(value).as_str() {
        "active" | "enabled" | "allowed" | "aktiv" | "actif" | "activo" | "ativo" | "attivo" | "actief"
        | "confirmed" | "provisioned" | "recovery" | "passwordexpired" | "passwordreset" | "lockedout"
        | "pendinguseraction" => Some(State::Active),
        "inactive" | "disabled" | "suspended" | "archived" | "blocked" | "banned" | "locked" | "staged"
        | "terminated" | "inaktiv" | "gesperrt" | "inactif" | "inactivo" | "inativo" | "inattivo"
        | "inactief" => Some(State::Disabled),
        "deprovisioned" | "deactivated" | "deleted" => Some(State::Deleted),
        _ => None,
    }
}

/// For a column in which yes or a time means `state`, and no means active.
fn unless_set(value: &str, state: State) -> Option<State> {
    match text::flag(value) {
        Some(false) => Some(State::Active),
        Some(true) => Some(state),
        None if is_time(value) => Some(state),
        None => status_word(value).filter(|said| said.ends_access()),
    }
}

fn account_control(value: &str) -> Option<State> {
    let flags = match value.strip_prefix("0x") {
        Some(digits) => u32::from_str_radix(digits, 16),
        None => text::whole_number(value).parse(),
    };
    Some(if flags.ok()? & ACCOUNT_DISABLED == 0 { State::Active } else { State::Disabled })
}

fn ban(value: &str, now: u64) -> Option<State> {
    let end = if value == "infinity" { u64::MAX } else { date::range(value)?.1 };
    Some(if end / 1000 > now { State::Disabled } else { State::Active })
}

fn expiry(end: End, now: u64) -> State {
    match end {
        End::Never => State::Active,
        End::At(earliest) | End::Either(earliest, _) if now < earliest / 1000 => State::Expiring,
        // Such as 01/12/2026, in the summer of that year.
        End::Either(_, latest) if now < latest / 1000 => State::Unknown,
        End::At(_) | End::Either(..) => State::Disabled,
    }
}

const ACCOUNT_DISABLED: u32 = 0x2;
