//! Makes a user of one entry.

use super::dn;
use super::entry::Entry;
use super::groups::Groups;
use super::restrictions;
use super::state::{self, LockedRoles};
use crate::export::MFA_REQUIRED;
use crate::output::Output;
use crate::{Carried, Error, Password, Unstated, User, date, hash, text, unix};

pub(super) fn read(
    entry: &Entry<'_>,
    groups: &Groups,
    locked_roles: &LockedRoles,
    out: &mut Output<'_>,
) -> Result<(), Error> {
    let (first_name, last_name) = names(entry);
    let mut user = User {
        position: entry.position,
        id: Some(id(entry)),
        name: text::some(username(entry)),
        email: text::some(entry.first(&["mail"])),
        first_name,
        last_name,
        created_at: date::parse(entry.first(&["createTimestamp", "whenCreated"])),
        language: text::language(entry.first(&["preferredLanguage"])),
        groups: groups.of_person(entry, out),
        ..User::default()
    };

    read_state(&mut user, entry, locked_roles, out)?;
    if restrictions::needs_factor(entry) || entry.all("employeeType").any(|kind| kind == MFA_REQUIRED) {
        out.factor_left_out(&mut user)?;
    }
    read_password(&mut user, entry, out)?;
    restrictions::read(&mut user, entry, out)?;

    user.unstated = Unstated {
        first_name: user.first_name.is_none(),
        last_name: user.last_name.is_none(),
        status: !user.is_disabled && !entry.has(SIGNS_OF_STATUS),
        groups: !groups.states_all_of(entry),
        ..Unstated::default()
    };
    out.user(user)
}

/// An update disables the user of a tombstone.
pub(super) fn skip_deleted(entry: &Entry<'_>, out: &mut Output<'_>) -> Result<(), Error> {
    let user = User {
        position: entry.position,
        id: Some(id(entry)),
        name: text::some(entry.first(&["uid", "sAMAccountName"])),
        is_disabled: true,
        unstated: Unstated { groups: true, roles: true, ..Unstated::default() },
        carried: Carried { omits_email: true, ..Carried::default() },
        ..User::default()
    };
    out.skip_user(user, "deleted", "The entry is deleted at the source.")
}

fn id(entry: &Entry<'_>) -> String {
    let id = text::some(entry.first(&["entryUUID", "nsUniqueId", "objectGUID"]));
    id.unwrap_or_else(|| dn::normalize(entry.first(&["dn"])))
}

/// Empty if the email address is the login.
fn username<'e>(entry: &'e Entry<'_>) -> &'e str {
    let login = entry.first(&["uid", "sAMAccountName"]);
    let email = entry.first(&["mail"]);
    if !email.is_empty() {
        return if login.eq_ignore_ascii_case(email) { "" } else { login };
    }

    let principal = entry.first(&["userPrincipalName"]);
    if text::is_username(login) || principal.is_empty() { login } else { principal }
}

fn names(entry: &Entry<'_>) -> (Option<String>, Option<String>) {
    let logins = [entry.first(&["uid", "sAMAccountName"]), entry.first(&["mail"])];
    // The schema requires `cn` and `sn`, so they repeat the login if there is no name.
    let name = |names| Some(entry.first(names)).filter(|name| !logins.contains(name)).unwrap_or_default();
    let first = entry.first(&["givenName"]);
    let last = name(&["sn"]);
    let full = name(&["displayName", "cn"]);

    if !first.is_empty() || last.is_empty() {
        return text::names(first, last, full);
    }
    if let Some(rest) = full.strip_suffix(last) {
        return (text::label(rest), text::label(last));
    }
    let parts: [_; 2] = text::split_name(full).into();
    (parts.into_iter().flatten().find(|part| !part.eq_ignore_ascii_case(last)), text::label(last))
}

fn read_state(
    user: &mut User,
    entry: &Entry<'_>,
    locked_roles: &LockedRoles,
    out: &mut Output<'_>,
) -> Result<(), Error> {
    let state = state::is_disabled(entry, locked_roles, out.options.now);
    user.is_disabled = state != Ok(false);
    for (attribute, end) in state::list_end_dates(entry) {
        out.set_end_date(user, attribute, end)?;
    }

    if let Err(attribute) = state {
        let detail = format!(
            "The value of {attribute} cannot be read, so the user is disabled. Correct or remove it."
        );
        return out.warn(user.position, "status_unknown", user.login(), detail);
    }
    if entry.has(&["sAMAccountName"]) && !entry.has(&["userAccountControl"]) {
        out.note("Some users have no userAccountControl, so the file does not say whether they are disabled. Export it too.");
    }
    Ok(())
}

/// Of several passwords, the strongest.
fn read_password(user: &mut User, entry: &Entry<'_>, out: &mut Output<'_>) -> Result<(), Error> {
    let strength = |value: &&str| match hash::parse(value, out.options) {
        Ok(Password::Hash(hash)) => 3 + u8::from(hash.text().starts_with("$argon2")),
        Ok(Password::Digest { .. }) => 2,
        Ok(Password::Plain(_)) => 1,
        Err(_) => 0,
    };
    let passwords: Vec<_> = entry.all("userPassword").take(MAX_PASSWORDS).collect();
    let password = match passwords.as_slice() {
        [only] => *only,
        _ => passwords.into_iter().rev().max_by_key(strength).unwrap_or_default(),
    };

    match password.split_at_checked(CRYPT.len()) {
        Some((scheme, rest)) if scheme.eq_ignore_ascii_case(CRYPT) && rest.starts_with(['!', '*']) => {
            unix::set_crypt(user, rest, out)
        }
        Some(_) | None => out.set_any_password(user, password),
    }
}

/// A search shows a lock only if it asks for it. The time of creation shows that it has asked for operational attributes.
const SIGNS_OF_STATUS: &[&str] = &["userAccountControl", "nsAccountLock", "shadowExpire", "createTimestamp"];
const CRYPT: &str = "{CRYPT}";
const MAX_PASSWORDS: usize = 16;
