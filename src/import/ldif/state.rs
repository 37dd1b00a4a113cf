//! The ways in which directory servers say that somebody may not sign in.

use std::collections::BTreeSet;

use super::dn;
use super::entry::Entry;
use crate::end_date::End;
use crate::export::END_DATE_NOT_ENFORCED;
use crate::{date, text};

/// The roles by which 389 Directory Server locks their members. It computes `nsAccountLock` from them, so an export lacks it.
#[derive(Default)]
pub(super) struct LockedRoles(BTreeSet<String>);

impl LockedRoles {
    /// Returns whether the entry is one of the server's own roles for locking.
    pub(super) fn add(&mut self, role: &Entry<'_>) -> bool {
        let is_lock = is_lock_role(role.first(&["dn"]));
        if is_lock {
            self.0.extend(role.all("nsRoleDN").map(dn::normalize));
        }
        is_lock
    }

    fn include(&self, person: &Entry<'_>) -> bool {
        person.all("nsRoleDN").any(|role| is_lock_role(role) || self.0.contains(&dn::normalize(role)))
    }
}

pub(super) fn is_lock_role(role: &str) -> bool {
    let name = dn::components(role).next().map_or("", |(_, name)| name);
    ["nsManagedDisabledRole", "nsDisabledRole"].iter().any(|known| known.eq_ignore_ascii_case(name))
}

/// The error is the name of an attribute whose value cannot be read.
pub(super) fn is_disabled(entry: &Entry<'_>, roles: &LockedRoles, now: u64) -> Result<bool, &'static str> {
    // FreeIPA keeps preserved and staged users there, and locks them by their place.
    let place = dn::normalize(entry.first(&["dn"]));
    let is_parked = place.contains(" users,cn=accounts,cn=provisioning,");

    if is_parked
        || roles.include(entry)
        || entry.has(&["pwdAccountLockedTime"])
        || entry.first(&["sambaAcctFlags"]).contains('D')
        || entry.all("employeeType").any(|kind| kind.eq_ignore_ascii_case("disabled"))
    {
        return Ok(true);
    }

    for (name, disables) in RULES {
        if entry.has(&[name]) && disables(entry.first(&[name]), now).ok_or(name)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Each attribute that has an end date, with `None` if that cannot be read.
pub(super) fn list_end_dates(entry: &Entry<'_>) -> Vec<(&'static str, Option<End>)> {
    let mut ends = Vec::new();
    for (name, parse) in END_DATES {
        ends.extend(entry.all(name).map(|value| (name, parse(value))));
    }

    let exported = entry.all("employeeType").filter_map(|kind| kind.strip_prefix(END_DATE_NOT_ENFORCED));
    ends.extend(exported.map(|value| ("employeeType", End::parse(value.trim()))));
    ends
}

type ParseEnd = fn(&str) -> Option<End>;

const END_DATES: [(&str, ParseEnd); 4] = [
    ("accountExpires", End::parse_ticks),
    ("shadowExpire", End::parse_days),
    ("krbPrincipalExpiration", End::parse),
    ("pwdEndTime", End::parse),
];

/// Whether a value disables at this time. `None` if it cannot be read.
type Rule = fn(&str, u64) -> Option<bool>;

const RULES: [(&str, Rule); 6] = [
    ("userAccountControl", |flags, _| Some(flags.parse::<i64>().ok()? & ACCOUNT_DISABLED != 0)),
    ("nsAccountLock", is_set),
    ("loginDisabled", is_set),
    ("ds-pwp-account-disabled", is_set),
    ("msDS-UserAccountDisabled", is_set),
    ("pwdStartTime", |time, now| has_passed(time, now).map(|has_begun| !has_begun)),
];

fn is_set(value: &str, _now: u64) -> Option<bool> {
    text::flag(value)
}

fn has_passed(time: &str, now: u64) -> Option<bool> {
    Some(date::parse(time)? / 1000 <= now)
}

const ACCOUNT_DISABLED: i64 = 0x2;
