//! Reads the people and groups of an LDAP directory, as `slapcat`, `ldapsearch` and `ldifde` export them.

mod dn;
mod entry;
mod groups;
mod kind;
mod person;
mod restrictions;
mod state;

use entry::Entry;
use groups::Groups;
use kind::Kind;
use state::LockedRoles;

use crate::Error;
use crate::output::Output;
use crate::source::Source;

/// Whether the file begins as LDIF does, or has its lines after some stray ones. `htpasswd` has a colon in each line too, and
/// would make a user of each attribute.
pub(crate) fn recognizes(source: &Source<'_>) -> bool {
    let lines = source.text().lines().filter(|line| !line.trim().is_empty() && !line.starts_with(['#', ' ']));

    lines.take(SAMPLE_LINES).enumerate().any(|(index, line)| {
        let (name, value) = line.split_once(':').unwrap_or_default();
        let is_word = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric());
        match name.to_ascii_lowercase().as_str() {
            "version" => index == 0 && value.trim() == "1",
            "dn" => {
                value.starts_with(':') || value.split_once('=').is_some_and(|(name, _)| is_word(name.trim()))
            }
            "objectclass" => is_word(value.trim()),
            _ => false,
        }
    })
}

pub(crate) fn read(sources: &[Source<'_>], out: &mut Output<'_>) -> Result<(), Error> {
    let (groups, locked_roles) = read_groups(sources, out)?;
    groups.write(out)?;

    for source in sources {
        if !source.text().trim_end_matches([' ', '\t']).ends_with('\n') {
            out.note("The file does not end with a line break. Check that it is not cut off.");
        }
        entry::for_each(source, |entry| {
            let kind = Kind::of(entry);
            if kind == Kind::Person {
                person::read(entry, &groups, &locked_roles, out)
            } else {
                report_left_out(entry, &kind, out)
            }
        })?;
    }
    Ok(())
}

/// Roles come after all groups, so that none takes the name of a group.
fn read_groups(sources: &[Source<'_>], out: &mut Output<'_>) -> Result<(Groups, LockedRoles), Error> {
    let mut groups = Groups::default();
    let mut has_roles = false;
    let mut people = 0;
    for source in sources {
        entry::for_each(source, |entry| {
            let kind = Kind::of(entry);
            has_roles |= kind == Kind::Role;
            people += usize::from(kind == Kind::Person);
            out.check_users(people)?;
            if kind == Kind::Group { groups.add(entry, out) } else { Ok(()) }
        })?;
    }

    let mut locked_roles = LockedRoles::default();
    for source in sources.iter().filter(|_| has_roles) {
        entry::for_each(source, |entry| {
            let is_imported = Kind::of(entry) == Kind::Role && !locked_roles.add(entry);
            if is_imported { groups.add(entry, out) } else { Ok(()) }
        })?;
    }
    Ok((groups, locked_roles))
}

fn report_left_out(entry: &Entry<'_>, kind: &Kind, out: &mut Output<'_>) -> Result<(), Error> {
    let name = entry.first(&["uid", "sAMAccountName", "mail", "cn", "dn"]);
    let is_group = matches!(kind, Kind::Group | Kind::Role);

    if *kind == Kind::ComputedGroup || (is_group && entry.has(&["memberURL"])) {
        let detail = "The file does not list the members of this dynamic group, filtered role or netgroup. Add them by hand.";
        return out.warn(entry.position, "members_left_out", name, detail);
    }
    let (code, detail) = match kind {
        Kind::System => {
            ("system_account", "The entry is a computer, a service or another account that is not a person.")
        }
        Kind::Contact => (
            "not_a_user",
            "The entry is a contact. A user is an inetOrgPerson, or has uid, sn and userPassword.",
        ),
        Kind::Tombstone if entry.has(&["uid", "sAMAccountName"]) => return person::skip_deleted(entry, out),
        Kind::Tombstone | Kind::Person | Kind::Group | Kind::Role | Kind::ComputedGroup | Kind::Other => {
            return Ok(());
        }
    };
    out.skip(entry.position, code, name, detail)
}

const SAMPLE_LINES: usize = 200;
