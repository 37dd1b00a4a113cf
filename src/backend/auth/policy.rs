//! Checks a new password against a policy, before it is hashed.

use std::fmt;

use zeroize::Zeroizing;

use super::guesses;
use super::password::Password;
use crate::domain::policy::{FORBIDDEN_BEGINNINGS, KEYBOARD_ROWS, PasswordPolicy, SPECIAL_CHARACTERS};

/// A rule that a password violates. Its text says what to do; it never quotes the password or the text that it was
/// compared with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Breach {
    /// The password has fewer characters than this.
    TooShort(u8),
    /// The password has more characters than this.
    TooLong(u8),
    NoUpper,
    NoLower,
    NoDigit,
    NoSpecial,
    /// The password contains a name of its user, or of this product.
    ContainsName,
    /// The password is among the first guesses of an attacker.
    Common,
    ForbiddenBeginning,
    KeyboardRow,
    /// The password is known from a breach. This check needs a [file](super::breached) of such passwords, so
    /// [`breaches`] never returns it.
    Known,
    /// The password is one of the user's last passwords; the value is the number of passwords that are compared. This
    /// check needs their hashes, so [`breaches`] never returns it.
    Reused(u8),
    /// The complexity rule of Active Directory.
    NotComplex,
    /// An LDAP directory has rejected the password, and does not say why.
    DirectoryRule,
}

/// Returns every rule of `policy` that `password` violates, in the order of [`Breach`].
///
/// `about` contains the names of the user, as for [`guesses::strength`]. They are ignored if the policy has no rule
/// about names.
///
/// Takes up to about 5 ms if the policy refuses common passwords, see [`guesses`]; otherwise some microseconds.
pub fn breaches(policy: &PasswordPolicy, password: &Password, about: &[&str]) -> Vec<Breach> {
    let text = password.expose();
    let folded = Zeroizing::new(text.to_lowercase());
    let names = if policy.no_names { guesses::names(about) } else { Vec::new() };
    let has = |is_wanted: fn(char) -> bool| text.chars().any(is_wanted);
    let is_special = |c| SPECIAL_CHARACTERS.contains(c);
    let rules = [
        (password.chars() < policy.min_chars.into(), Breach::TooShort(policy.min_chars)),
        (password.chars() > policy.max_chars.into(), Breach::TooLong(policy.max_chars)),
        (policy.required.upper && !has(char::is_uppercase), Breach::NoUpper),
        (policy.required.lower && !has(char::is_lowercase), Breach::NoLower),
        (policy.required.digit && !has(char::is_numeric), Breach::NoDigit),
        (policy.required.special && !has(is_special), Breach::NoSpecial),
        (names.iter().any(|name| has_name(text, &folded, name, &names)), Breach::ContainsName),
        (policy.no_common && guesses::is_common(password, &names), Breach::Common),
        (policy.no_beginnings && begins_badly(&folded), Breach::ForbiddenBeginning),
        (policy.no_keyboard_rows && has_row(&folded), Breach::KeyboardRow),
    ];
    rules.into_iter().filter_map(|(is_broken, breach)| is_broken.then_some(breach)).collect()
}

impl Breach {
    /// The stable code of the rule for clients.
    pub const fn code(self) -> &'static str {
        match self {
            Self::TooShort(_) => "too_short",
            Self::TooLong(_) => "too_long",
            Self::NoUpper => "no_upper_case",
            Self::NoLower => "no_lower_case",
            Self::NoDigit => "no_digit",
            Self::NoSpecial => "no_special_character",
            Self::ContainsName => "contains_name",
            Self::Common => "common",
            Self::ForbiddenBeginning => "forbidden_beginning",
            Self::KeyboardRow => "keyboard_row",
            Self::Known => "breached",
            Self::Reused(_) => "reused",
            Self::NotComplex => "not_complex",
            Self::DirectoryRule => "directory_rule",
        }
    }
}

impl fmt::Display for Breach {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooShort(least) => write!(f, "The password must have at least {least} characters."),
            Self::TooLong(most) => write!(f, "The password must have at most {most} characters."),
            Self::NoUpper => f.write_str("The password must contain an uppercase letter."),
            Self::NoLower => f.write_str("The password must contain a lowercase letter."),
            Self::NoDigit => f.write_str("The password must contain a digit."),
            Self::NoSpecial => write!(f, "The password must contain one of: {SPECIAL_CHARACTERS}"),
            Self::ContainsName => {
                f.write_str("The password must not contain the name of the user or of this service.")
            }
            Self::Common => f.write_str("This password is too easy to guess."),
            Self::ForbiddenBeginning => {
                write!(f, "The password must not start with: {}", FORBIDDEN_BEGINNINGS.join(", "))
            }
            Self::KeyboardRow => {
                f.write_str("The password must not contain a keyboard row, in either direction.")
            }
            Self::Known => f.write_str("This password is known from a data breach."),
            Self::NotComplex => f.write_str(
                "The password must contain three of these: uppercase letters, lowercase letters, digits, symbols.",
            ),
            Self::DirectoryRule => {
                f.write_str("The directory does not allow this password. It may have been used before.")
            }
            Self::Reused(1) => f.write_str("The new password must differ from the current one."),
            Self::Reused(last) => write!(f, "The new password must differ from the last {last}."),
        }
    }
}

/// Names of up to this many characters are part of many ordinary words: "Ann" of "planning", "Mark" of "market".
const SHORT_NAME: usize = 4;

/// Whether the password contains the name. A short name does not count inside another word. A word ends where letters end, at a
/// capital letter, and next to one of the `names`.
fn has_name(text: &str, folded: &str, name: &str, names: &[String]) -> bool {
    let length = name.chars().count();
    if length > SHORT_NAME {
        return folded.contains(name);
    }
    // Scripts without case may have no spaces between words.
    let is_letter = |c: char| c.is_lowercase() || c.is_uppercase();
    let is_boundary = |at: usize| {
        let (before, after) = text.split_at(at);
        let (Some(last), Some(next)) = (before.chars().next_back(), after.chars().next()) else {
            return true;
        };
        !is_letter(last) || !is_letter(next) || (last.is_lowercase() && next.is_uppercase())
    };
    let lower = |part: &str| Zeroizing::new(part.to_lowercase());
    let places: Vec<usize> = text.char_indices().map(|(at, _)| at).chain([text.len()]).collect();
    places.iter().zip(places.iter().skip(length)).any(|(start, end)| {
        let (head, after) = text.split_at(*end);
        let (before, part) = head.split_at(*start);
        *lower(part) == name
            && (is_boundary(*start) || names.iter().any(|other| lower(before).ends_with(other)))
            && (is_boundary(*end) || names.iter().any(|other| lower(after).starts_with(other)))
    })
}

fn begins_badly(folded: &str) -> bool {
    FORBIDDEN_BEGINNINGS.iter().any(|beginning| folded.starts_with(beginning))
}

fn has_row(folded: &str) -> bool {
    let backwards = Zeroizing::new(folded.chars().rev().collect::<String>());
    KEYBOARD_ROWS.iter().any(|row| folded.contains(row) || backwards.contains(row))
}

/// A [`Password`] can have every length that a policy allows.
const _: () = assert!(PasswordPolicy::MAX_CHARS as usize == Password::MAX_CHARS);

#[cfg(test)]
#[path = "policy_tests.rs"]
mod tests;
