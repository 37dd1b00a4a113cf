//! Lists users in the order of their logins, from any position: for accounts with too many users to read them all.

use std::fmt;
use std::str::FromStr;

use serde::Deserialize;

use super::{User, UserStatus, find};
use crate::rows::{from_bytes, tables};
use crate::user::deletion::KEPT_FOR;
use crate::{
    AccountId, Email, Label, Principal, Read, Rejection, Stored, Timestamp, UserId, UserName, membership,
};

/// A [`User`] that borrows its texts, to read many rows without allocations. It has the same encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct UserRef<'r> {
    pub id: UserId,
    pub is_root: bool,
    #[serde(borrow)]
    pub name: Option<&'r str>,
    #[serde(borrow)]
    pub email: Option<&'r str>,
    #[serde(borrow)]
    pub first_name: Option<&'r str>,
    #[serde(borrow)]
    pub last_name: Option<&'r str>,
    pub status: UserStatus,
    pub epoch: u64,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

impl<'r> UserRef<'r> {
    pub(crate) fn decode(row: &'r [u8]) -> Result<Self, Rejection> {
        from_bytes(row)
    }
}

impl<'r> From<&'r User> for UserRef<'r> {
    fn from(user: &'r User) -> Self {
        Self {
            id: user.id,
            is_root: user.is_root,
            name: user.name.as_ref().map(UserName::as_str),
            email: user.email.as_ref().map(Email::as_str),
            first_name: user.first_name.as_ref().map(Label::as_str),
            last_name: user.last_name.as_ref().map(Label::as_str),
            status: user.status,
            epoch: user.epoch,
            created_at: user.created_at,
            updated_at: user.updated_at,
        }
    }
}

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
        let email = || Self::Email(user.email.as_ref().map_or_default(Email::folded));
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
    use crate::{Context, Origin};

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
                address: None,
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
    fn many_users_are_told_from_few() {
        let rows = filled(&[(Some("a"), Some("a@x")), (Some("b"), None), (None, Some("c@x"))]);
        assert!(are_more_than(&rows, AccountId::DEFAULT, 1));
        assert!(!are_more_than(&rows, AccountId::DEFAULT, 2));
    }
}
