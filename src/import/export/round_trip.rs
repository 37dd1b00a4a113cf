//! Exports random accounts with hostile names in every format, and imports them again.
//!
//! [`carried_user`] and [`carried_group`] list all that a format cannot carry. Whatever they allow, nobody may gain access.
//! `FUZZ_SEED=<number>` runs other accounts, and `FUZZ_TIMES=<number>` so many times as many.

mod account;

use std::collections::BTreeSet;

use super::ExportFormat::{self, Auth0, Conclave, Csv, Keycloak, Ldif};
use super::tests::{BCRYPT, SHA_CRYPT, read, unpack};
use crate::{EmailState, EndDates, Group, Item, Position, Unstated, User, text};
use account::{Account, ENDS, Random, SCRYPT};

#[test]
fn each_format_is_imported_unchanged_and_gives_nobody_more_access() {
    let number = |name| std::env::var(name).map_or(1, |text| text.parse::<u64>().unwrap());
    for seed in (number("FUZZ_SEED")..).take(usize::try_from(150 * number("FUZZ_TIMES")).unwrap()) {
        let account = Random(seed).account();
        for format in ExportFormat::ALL {
            let file = account.export(format);
            let context = format!("FUZZ_SEED={seed}, {}", format.name());
            let copy = import(format, &file).unwrap_or_else(|error| panic!("{context}: {error}"));

            assert_no_gain(&account, &copy, &context);
            assert_unchanged(format, &account, &copy, &context);
        }
    }
}

/// The user as the format gives it back, if at all.
fn carried_user(format: ExportFormat, account: &Account, mut user: User) -> Option<User> {
    // The file only warns of these.
    user.lost_restrictions = None;
    if format == Conclave {
        return Some(user);
    }

    // What only our own format has a place for.
    (user.legacy_id, user.posix_number, user.awaited_password) = (None, None, None);
    if format != Csv {
        // These systems would make a temporary membership permanent.
        user = user_at(&user, u64::MAX);
        user.end_dates.groups.clear();
    }
    if format != Keycloak {
        user.identities.clear();
    }
    if matches!(format, Csv | Ldif) {
        user.attributes = None;
    }
    // "Not verified" does not say who has entered an address, so it counts as the user's own claim.
    if format != Ldif && user.email_state == EmailState::Entered {
        user.email_state = EmailState::Claimed;
    }

    let unknown_hashes: &[&str] = match format {
        Conclave | Csv => &[],
        Keycloak => &[BCRYPT, SCRYPT, SHA_CRYPT],
        Auth0 => &[SHA_CRYPT],
        Ldif => &[SCRYPT],
    };
    user.password.take_if(|password| unknown_hashes.iter().any(|text| *password == account::hash(text)));

    match format {
        Conclave | Csv => {}
        Keycloak => {
            // Keycloak has one parent for each group, so users become direct members of the others.
            let outer = account
                .groups_above(&user.groups)
                .into_iter()
                .flat_map(|group| group.parents.iter().filter(|parent| !is_subgroup(group, parent)).cloned());
            user.groups.extend(outer.collect::<Vec<_>>());
        }
        Auth0 => {
            // Auth0 requires an email address, and signs in with it. It puts a prefix before IDs.
            user.email.as_ref()?;
            user.source_login = user.email.clone().filter(|_| user.name.is_some());
            user.id = user.id.map(|id| format!("auth0|{id}"));
            (user.language, user.created_at) = (None, None);
        }
        Ldif => {
            // `mail` has no state: a claimed address is left out, and the others count as entered by an administrator.
            user.email.take_if(|_| user.email_state == EmailState::Claimed);
            user.email_state = EmailState::Entered;
            // The `uid` is then the ID, which an import rejects as a username.
            if user.email.is_none() && user.name.is_none() {
                user.name.clone_from(&user.id);
            }
            // The schema requires `sn`, so one that repeats the login stands for none.
            let login = user.name.as_ref().or(user.email.as_ref());
            let is_login = |name: &mut String| Some(text::trim(name)) == login.map(String::as_str);
            user.last_name.take_if(is_login);
            // Only the missing password keeps a disabled user out of OpenLDAP.
            user.password.take_if(|_| user.is_disabled);
            user.roles.clear();
            user.created_at = None;
        }
    }
    Some(user)
}

/// The same for a group. Tables and Auth0 have only the names of each user's groups.
fn carried_group(format: ExportFormat, group: &Group) -> Option<Group> {
    let other = Group { posix_number: None, ..group.clone() };
    match format {
        Conclave => Some(group.clone()),
        Keycloak => {
            let parents = group.parents.iter().filter(|parent| is_subgroup(group, parent)).cloned().collect();
            Some(Group { parents, description: None, ..other })
        }
        Ldif => Some(Group { roles: Vec::new(), ..other }),
        Csv | Auth0 => None,
    }
}

/// Whether the group is named like `staff/engineering` in `staff`.
fn is_subgroup(group: &Group, parent: &str) -> bool {
    group.name.rsplit_once('/').is_some_and(|(before, after)| before == parent && !after.is_empty())
}

fn assert_unchanged(format: ExportFormat, account: &Account, copy: &Account, context: &str) {
    let users = account.users.iter().filter_map(|user| carried_user(format, account, user.clone()));
    let users: Vec<User> = users.map(comparable_user).collect();
    assert_eq!(copy.users.len(), users.len(), "{context}");
    for (found, expected) in copy.users.iter().zip(users) {
        assert_eq!(comparable_user(found.clone()), expected, "{context}");
    }

    let sorted = |mut groups: Vec<Group>| {
        groups.sort_by(|one, other| one.name.cmp(&other.name));
        groups.into_iter().map(comparable_group).collect::<Vec<_>>()
    };
    let groups = account.groups.iter().filter_map(|group| carried_group(format, group)).collect();
    assert_eq!(sorted(copy.groups.clone()), sorted(groups), "{context}");

    let roles = if matches!(format, Conclave | Keycloak) { set(&account.roles) } else { Vec::new() };
    assert_eq!(set(&copy.roles), roles, "{context}");
}

/// Knows no exceptions.
fn assert_no_gain(account: &Account, copy: &Account, context: &str) {
    let trust = |user: &User| match (&user.email, user.email_state) {
        (None, _) | (_, EmailState::Claimed) => 0,
        (_, EmailState::Entered) => 1,
        (_, EmailState::Verified) => 2,
    };

    for after in &copy.users {
        let id = after.id.as_deref().map(|id| id.trim_start_matches("auth0|"));
        let before = account.users.iter().find(|user| user.id.as_deref() == id);
        let before = before.unwrap_or_else(|| panic!("{context}: nobody had the ID of {after:?}"));
        let context = format!("{context}: {before:?} became {after:?}");

        assert!((after.is_disabled && !after.unstated.status) || !before.is_disabled, "{context}");
        assert!(after.loses_factor || !before.loses_factor, "{context}");
        assert!(after.password.is_none() || after.password == before.password, "{context}");
        assert!(after.email.is_none() || after.email == before.email, "{context}");
        assert!(after.name.is_none() || after.name == before.name || after.name == before.id, "{context}");
        assert!(trust(after) <= trust(before), "{context}");
        assert!(
            after.end_dates.user.unwrap_or(u64::MAX) <= before.end_dates.user.unwrap_or(u64::MAX),
            "{context}"
        );

        // A format without groups is imported into an account that may have them.
        let target = if copy.groups.is_empty() { account } else { copy };
        for time in ENDS.into_iter().chain([0]) {
            let granted = target.grants(&user_at(after, time));
            assert!(granted.is_subset(&account.grants(&user_at(before, time))), "{context} at {time}");
        }
    }
}

/// Without the memberships that have ended by then.
fn user_at(user: &User, time: u64) -> User {
    let mut later = user.clone();
    later.groups.retain(|name| user.end_dates.groups.get(name).is_none_or(|end| time < *end));
    later
}

fn import(format: ExportFormat, file: &[u8]) -> Result<Account, String> {
    let unpacked = || unpack(file).into_iter().find(|(name, _)| name.starts_with("users-")).unwrap().1;
    let mut copy = Account::default();
    for item in read(if format == Auth0 { unpacked() } else { file })? {
        match item {
            Item::User(user) => copy.users.push(*user),
            Item::Group(group) => copy.groups.push(group),
            Item::Role(role) => copy.roles.push(role.name),
            Item::Problem(problem) if !problem.is_skipped => {}
            Item::Problem(_)
            | Item::Skipped(_)
            | Item::Organization(_)
            | Item::Membership(_)
            | Item::Binding(_)
            | Item::Condition(_)
            | Item::Client(_)
            | Item::HashKey(_) => {
                return Err(format!("{item:?}"));
            }
        }
    }
    Ok(copy)
}

/// An import puts names and descriptions on one line, and trims them. The state of an absent address means nothing.
fn comparable_user(user: User) -> User {
    User {
        position: Position::default(),
        unstated: Unstated::default(),
        carried: crate::Carried::default(),
        end_dates: EndDates { states_user: false, states_groups: false, ..user.end_dates.clone() },
        email_state: if user.email.is_some() { user.email_state } else { EmailState::Entered },
        first_name: user.first_name.as_deref().and_then(text::label),
        last_name: user.last_name.as_deref().and_then(text::label),
        groups: set(&user.groups),
        roles: set(&user.roles),
        ..user
    }
}

fn comparable_group(group: Group) -> Group {
    Group {
        position: Position::default(),
        description: group.description.as_deref().and_then(text::label),
        parents: set(&group.parents),
        roles: set(&group.roles),
        ..group
    }
}

fn set(names: &[String]) -> Vec<String> {
    names.iter().cloned().collect::<BTreeSet<_>>().into_iter().collect()
}
