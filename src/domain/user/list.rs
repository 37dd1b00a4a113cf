//! Lists users in the order of their logins, from any position: for accounts with too many users to read them all.

use std::fmt;
use std::ops::ControlFlow;
use std::str::FromStr;

use super::{User, UserStatus, find};
use crate::rows::tables;
use crate::user::deletion::KEPT_FOR;
use crate::{AccountId, Email, Principal, Read, Rejection, Stored, UserId, membership};

/// A position in the order: directly after this name or address, in lower case.
///
/// Users with a name come first, ordered by name; then users with only an address. In one common order, a page could first
/// have to skip the addresses of many users who are listed under their names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Place {
    Name(String),
    Email(String),
}

/// Positions, each with the user at that position, if there is one.
pub type Passed = Vec<(Place, Option<Stored<User>>)>;

/// The text is not a valid position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("neither `name:` nor `email:` and a text")]
pub struct NoPlace;

impl Place {
    /// The position of a user.
    pub fn of(user: &User) -> Self {
        let email = || Self::Email(user.email.as_ref().map(Email::folded).unwrap_or_default());
        user.name.as_ref().map_or_else(email, |name| Self::Name(name.folded()))
    }
}

/// `name:ann`
impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Name(key) => write!(f, "name:{key}"),
            Self::Email(key) => write!(f, "email:{key}"),
        }
    }
}

impl FromStr for Place {
    type Err = NoPlace;

    fn from_str(text: &str) -> Result<Self, NoPlace> {
        match text.split_once(':') {
            Some(("name", key)) => Ok(Self::Name(key.to_owned())),
            Some(("email", key)) => Ok(Self::Email(key.to_owned())),
            Some(_) | None => Err(NoPlace),
        }
    }
}

/// The next `most` positions after `after`. The address of a user who is listed under a name has a position without a user.
pub fn by_login(
    rows: &dyn Read,
    account: AccountId,
    after: Option<&Place>,
    most: usize,
) -> Result<Passed, Rejection> {
    let (after_name, after_email) = match after {
        None => (Some(None), None),
        Some(Place::Name(key)) => (Some(Some(key.as_bytes())), None),
        Some(Place::Email(key)) => (None, Some(key.as_bytes())),
    };
    let mut found = Vec::new();
    if let Some(after) = after_name {
        for (key, row) in tables::USER_NAME.scan(rows, account, &[], after, most)? {
            found.push((Place::Name(text(key)?), find(rows, account, row.value)?));
        }
    }
    let left = most.saturating_sub(found.len());
    for (key, row) in tables::USER_EMAIL.scan(rows, account, &[], after_email, left)? {
        let user = find(rows, account, row.value)?;
        let user = user.filter(|user| user.value.name.is_none());
        found.push((Place::Email(text(key)?), user));
    }
    Ok(found)
}

/// Calls `visit` for all users whose stored bytes pass `may_fit`. Other rows are not decoded.
///
/// # Errors
/// As [`by_login`], and those of `visit`.
pub fn search(
    rows: &dyn Read,
    account: AccountId,
    may_fit: &dyn Fn(&[u8]) -> bool,
    visit: &mut dyn FnMut(Stored<User>) -> Result<(), Rejection>,
) -> Result<(), Rejection> {
    let mut failure = None;
    tables::USER.search(rows, account, may_fit, &mut |user| {
        let is_there = |user: &Stored<User>| user.value.status != UserStatus::Deleted;
        failure = user.and_then(|user| if is_there(&user) { visit(user) } else { Ok(()) }).err();
        if failure.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    failure.map_or(Ok(()), Err)
}

/// The first `most` users after `after`, by ID, whose stored bytes pass `may_fit` and who then pass `fits`. It reads no row
/// before `after`, and none after the last user that it returns.
pub fn search_ids(
    rows: &dyn Read,
    account: AccountId,
    may_fit: &dyn Fn(&[u8]) -> bool,
    fits: &dyn Fn(&User) -> bool,
    after: Option<UserId>,
    most: usize,
) -> Result<Vec<UserId>, Rejection> {
    let mut found = Vec::new();
    let mut visit = |row: Result<Stored<User>, Rejection>| {
        let is_wanted = |user: &User| user.status != UserStatus::Deleted && fits(user);
        found.extend(row.map(|row| is_wanted(&row.value).then_some(row.value.id)).transpose());
        if found.len() < most { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    };

    match after {
        Some(id) => tables::USER.search_after(rows, account, id.uuid().as_bytes(), may_fit, &mut visit),
        None => tables::USER.search(rows, account, may_fit, &mut visit),
    }
    found.into_iter().take(most).collect()
}

/// The part of a stored user with the name, the email address, and the first and last name, between ASCII bytes that encode their
/// lengths. `None` if one of them has more than 127 bytes.
pub fn names_in(row: &[u8]) -> Option<&[u8]> {
    // The version of the row, the id with its length, and `is_root`.
    let names = row.get(19..)?;
    let mut end = 0;
    for _ in 0..4 {
        end += match names.get(end..)? {
            [0, ..] => 1,
            [1, length @ 0..0x80, ..] => 2 + usize::from(*length),
            _ => return None,
        };
    }
    names.get(..end)
}

/// Whether a stored user is the root user or deleted. `None` where [`names_in`] cannot read the row.
pub(crate) fn is_root_or_deleted(row: &[u8]) -> Option<bool> {
    let status = *row.get(19 + names_in(row)?.len())?;
    Some(*row.get(18)? == 1 || status == UserStatus::Deleted as u8)
}

fn text(key: Vec<u8>) -> Result<String, Rejection> {
    String::from_utf8(key).map_err(|_| Rejection::Damaged)
}

/// Whether there are certainly more users than `most`. Users with a name and users with an address are counted separately.
pub fn are_more_than(rows: &dyn Read, account: AccountId, most: usize) -> bool {
    let indexes = [&tables::USER_EMAIL, &tables::USER_NAME];
    indexes.into_iter().any(|index| index.count(rows, account, &[], most + 1) > most)
}

/// The revision at which the user was last changed or marked for deletion, or got the newest role.
pub fn changed_at(rows: &dyn Read, account: AccountId, id: UserId) -> Result<u64, Rejection> {
    let key = id.uuid().as_bytes();
    let own = tables::USER.revision(rows, account, key);
    // If the user is already disabled, marking it for deletion changes no other row.
    let deletion = tables::DELETION.revision(rows, account, key);
    let roles = membership::revisions_of(rows, account, &Principal::User(id))?;
    let all = roles.into_iter().map(|(_, revision)| revision).chain(own).chain(deletion);
    Ok(all.max().unwrap_or_default())
}

/// Whether a user who is marked for deletion was disabled before. If not, one command wrote both rows. A user who was changed
/// since counts as disabled, so that cancelling the deletion does not enable a user by mistake.
pub fn was_disabled(rows: &dyn Read, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    let deletion = tables::DELETION.get(rows, account, id.uuid().as_bytes())?;
    // A restore of the account writes all rows together, but keeps the times in them.
    let has_disabled = |user: &Stored<User>| {
        deletion.as_ref().is_some_and(|deletion| {
            deletion.revision == user.revision && deletion.value.due == user.value.updated_at.plus(KEPT_FOR)
        })
    };
    Ok(find(rows, account, id)?.is_some_and(|user| !user.value.is_active() && !has_disabled(&user)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::authority::Caller;
    use crate::testing::MemoryRows;
    use crate::user::deletion::Deletion;
    use crate::user::{claim, save};
    use crate::{Context, Email, Origin, Timestamp, UserName};

    /// Users with a name, an address, or both.
    fn filled(users: &[(Option<&str>, Option<&str>)]) -> MemoryRows {
        let mut rows = MemoryRows::default();
        for ((name, email), number) in users.iter().zip(1..) {
            let user = User {
                id: UserId::new(uuid::Uuid::from_u128(number)),
                is_root: false,
                name: name.map(|name| UserName::parse(name).unwrap()),
                email: email.map(|email| Email::parse(email).unwrap()),
                first_name: None,
                last_name: None,
                status: UserStatus::Active,
                epoch: 0,
                created_at: Timestamp(1),
                updated_at: Timestamp(1),
            };
            save(&mut rows, AccountId::DEFAULT, &user).unwrap();
            let (caller, origin) = (Caller::System, Origin::default());
            let (account, at) = (AccountId::DEFAULT, Timestamp(1));
            let mut context = Context {
                rows: &mut rows,
                level: crate::level::LEVEL,
                account,
                at,
                revision: 1,
                caller: &caller,
                origin: &origin,
            };
            claim(&mut context, &user, None).unwrap();
        }
        rows
    }

    #[test]
    fn each_user_comes_once_whatever_is_looked_at_together() {
        let rows = filled(&[
            (Some("Zoe"), Some("anna@x.example")),
            (None, Some("ben@x.example")),
            (Some("ben"), Some("ben.novak@x.example")),
            (Some("carl"), None),
            (Some("x1"), Some("ben2@x.example")),
        ]);
        for most in 1..8 {
            let (mut logins, mut after) = (Vec::new(), None);
            loop {
                let found = by_login(&rows, AccountId::DEFAULT, after.as_ref(), most).unwrap();
                let Some((last, _)) = found.last() else { break };
                after = Some(last.to_string().parse().unwrap());
                for (place, user) in found {
                    let Some(user) = user else { continue };
                    assert_eq!(Place::of(&user.value), place);
                    logins.push(user.value.login());
                }
            }
            assert_eq!(logins, ["ben", "carl", "x1", "Zoe", "ben@x.example"], "{most}");
        }
    }

    /// This is the state after a restore of the account: all rows have the same revision.
    #[test]
    fn rows_that_were_written_together_do_not_hide_who_was_disabled() {
        let (account, id) = (AccountId::DEFAULT, UserId::new(uuid::Uuid::from_u128(1)));
        for (updated_at, was) in [(Timestamp(5), false), (Timestamp(4), true)] {
            let mut rows = filled(&[(Some("ben"), None)]);
            let found = find(&rows, account, id).unwrap().unwrap().value;
            let user = User { status: UserStatus::Disabled, updated_at, ..found };
            save(&mut rows, account, &user).unwrap();
            let deletion = Deletion { due: Timestamp(5).plus(KEPT_FOR), by: None };
            tables::DELETION.put(&mut rows, account, id.uuid().as_bytes(), &deletion).unwrap();
            assert_eq!(was_disabled(&rows, account, id), Ok(was));
        }
    }

    #[test]
    fn a_search_by_id_reads_only_the_rows_of_its_page() {
        let rows = filled(&["a", "b", "c", "d", "e", "f"].map(|name| (Some(name), None)));
        let id = |number: u128| UserId::new(uuid::Uuid::from_u128(number));

        for (after, expected, expected_reads) in [(None, [1, 2], 2), (Some(id(2)), [4, 5], 3)] {
            let reads = std::cell::Cell::new(0);
            let may_fit = |_: &[u8]| {
                reads.set(reads.get() + 1);
                true
            };
            let found = search_ids(&rows, AccountId::DEFAULT, &may_fit, &|user| user.id != id(3), after, 2);
            assert_eq!((found, reads.get()), (Ok(expected.map(id).to_vec()), expected_reads));
        }
    }

    #[test]
    fn many_users_are_told_from_few() {
        let rows = filled(&[(Some("a"), Some("a@x")), (Some("b"), None), (None, Some("c@x"))]);
        assert!(are_more_than(&rows, AccountId::DEFAULT, 1));
        assert!(!are_more_than(&rows, AccountId::DEFAULT, 2));
    }
}
