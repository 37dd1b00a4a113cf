//! The POSIX values in the attributes of users, for applications that opt in.
//!
//! # Why a bad value is skipped, and not rejected
//! Attributes are free-form, so these keys may mean something else in an account. The generated value is served in its place.

use serde::{Deserialize, Serialize};

use super::claims::{self, NumberKind};
use super::{LAST, owner_of};
use crate::credential::ssh_key;
use crate::group::nested;
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::user::attributes::{self, Attributes};
use crate::{AccountId, Context, Principal, Read, Rejection, UserId};

pub const UID_NUMBER: &str = "uidNumber";
pub const GID_NUMBER: &str = "gidNumber";
pub const HOME_DIRECTORY: &str = "homeDirectory";
pub const LOGIN_SHELL: &str = "loginShell";
/// An import sets this if the user may have written the other values. None of them counts until an administrator sets it to
/// `false`, or removes it.
pub const UNVERIFIED: &str = "posixUnverified";
/// All attributes that decide who a user is on a host.
pub const KEYS: [&str; 6] = [UID_NUMBER, GID_NUMBER, HOME_DIRECTORY, LOGIN_SHELL, ssh_key::KEY, UNVERIFIED];

/// The highest number that a range can have.
pub const MAX_NUMBER: u32 = LAST;
const MAX_PATH_BYTES: usize = 255;

/// The numbers that an application accepts from attributes. The bounds are inclusive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IdRanges {
    pub min_uid: u32,
    pub max_uid: u32,
    pub min_gid: u32,
    pub max_gid: u32,
}

/// The attributes of users, as one application gets them.
#[derive(Clone, Copy)]
pub struct PosixValues<'r> {
    pub rows: &'r dyn Read,
    pub account: AccountId,
    pub ranges: IdRanges,
}

/// `None` unless the client serves the attributes of users.
pub fn ranges_of(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<Option<IdRanges>, Rejection> {
    Ok(tables::CLIENT_ID_RANGES.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

pub(crate) fn store_ranges(
    context: &mut Context<'_>,
    client: &ClientId,
    ranges: Option<IdRanges>,
) -> Result<(), Rejection> {
    if ranges == ranges_of(context.rows, context.account, client)? {
        return Ok(());
    }
    tables::CLIENT_ID_RANGES.set(context.rows, context.account, client.as_str().as_bytes(), ranges.as_ref())
}

pub(super) fn is_verified(attributes: &Attributes) -> bool {
    matches!(attributes.member(UNVERIFIED), None | Some("false"))
}

/// The attributes for an export. They say whether their POSIX values count, because an import doubts those of earlier releases.
pub fn read_for_export(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Attributes, Rejection> {
    let stored = attributes::of(rows, account, user)?;
    if !claims::has_row(rows, account, user) {
        return Ok(stored);
    }
    // Without room for the key, the values wait for an administrator.
    Ok(stored.with_member(UNVERIFIED, Some("false")).unwrap_or(stored))
}

/// A JSON number or a string of digits, as a directory stores it. Never 0, which is the superuser.
pub(super) fn read_number(attributes: &Attributes, key: &str) -> Option<u32> {
    let value = attributes.member(key)?;
    let digits = attributes::unquote(value).unwrap_or(value);
    let number = digits.parse().ok().filter(|_| digits.bytes().all(|byte| byte.is_ascii_digit()))?;
    (1..=MAX_NUMBER).contains(&number).then_some(number)
}

/// An absolute path that fits one field of `passwd`. A backslash starts a JSON escape.
fn read_path<'a>(attributes: &'a Attributes, key: &str) -> Option<&'a str> {
    let path = attributes::unquote(attributes.member(key)?)?;
    let is_valid = path.starts_with('/')
        && path.len() <= MAX_PATH_BYTES
        && !path.contains(|c: char| c.is_control() || c.is_whitespace() || matches!(c, ':' | '\\'))
        && !path.split('/').any(|segment| segment == "..");
    is_valid.then_some(path)
}

impl IdRanges {
    pub fn check(&self) -> Result<(), Rejection> {
        let is_valid = |min, max| 1 <= min && min <= max && max <= MAX_NUMBER;
        if is_valid(self.min_uid, self.max_uid) && is_valid(self.min_gid, self.max_gid) {
            return Ok(());
        }

        let rule =
            format!("each range must lie between 1 and {MAX_NUMBER}, with its minimum at most its maximum");
        Err(Rejection::invalid("ldap.user_attributes", &rule))
    }

    const fn has_uid(&self, number: u32) -> bool {
        self.min_uid <= number && number <= self.max_uid
    }

    const fn has_gid(&self, number: u32) -> bool {
        self.min_gid <= number && number <= self.max_gid
    }
}

impl PosixValues<'_> {
    /// The user's `uidNumber`, if it is in the range and the user is its first holder.
    pub fn uid(&self, user: UserId) -> Result<Option<u32>, Rejection> {
        let own = claims::of(self.rows, self.account, user)?.uid.map(|claim| claim.number);
        let Some(number) = own.filter(|number| self.ranges.has_uid(*number)) else { return Ok(None) };

        // The counter skips the numbers of attributes, so one that it has assigned was there first.
        let is_free = owner_of(self.rows, self.account, number)?.is_none_or(|owner| owner == *user.uuid());
        let first = claims::first_holder(self.rows, self.account, (NumberKind::Uid, number))?;
        Ok((is_free && first.is_some_and(|holder| holder.user == user)).then_some(number))
    }

    /// The user's `gidNumber`, or without one the UID, as the number of a private group. Users may share a primary group, but
    /// nobody gets into a private group or a group of the account this way.
    pub fn gid(&self, user: UserId) -> Result<Option<u32>, Rejection> {
        let Some(claim) = claims::of(self.rows, self.account, user)?.gid else {
            let uid = self.uid(user)?.filter(|uid| self.ranges.has_gid(*uid));
            let Some(uid) = uid else { return Ok(None) };
            return Ok(self.is_private_group(uid)?.then_some(uid));
        };

        let is_served = self.ranges.has_gid(claim.number)
            && !self.is_private_group(claim.number)?
            && self.may_share_generated(user, claim.number)?;
        Ok(is_served.then_some(claim.number))
    }

    /// The value of [`HOME_DIRECTORY`] or [`LOGIN_SHELL`], if it is valid.
    pub fn path(&self, user: UserId, key: &str) -> Result<Option<String>, Rejection> {
        Ok(read_path(&self.verified_attributes(user)?, key).map(str::to_owned))
    }

    pub fn ssh_keys(&self, user: UserId) -> Result<Vec<String>, Rejection> {
        let stored = self.verified_attributes(user)?;
        Ok(ssh_key::list(&stored).iter().map(|key| key.line.to_owned()).collect())
    }

    fn verified_attributes(&self, user: UserId) -> Result<Attributes, Rejection> {
        if !claims::has_row(self.rows, self.account, user) {
            return Ok(Attributes::default());
        }
        attributes::of(self.rows, self.account, user)
    }

    /// Whether a user without a `gidNumber` had this UID before anybody had it as a GID.
    fn is_private_group(&self, number: u32) -> Result<bool, Rejection> {
        let owner = claims::first_holder(self.rows, self.account, (NumberKind::Uid, number))?;
        let Some(owner) = owner else { return Ok(false) };
        if claims::of(self.rows, self.account, owner.user)?.gid.is_some()
            || self.uid(owner.user)? != Some(number)
        {
            return Ok(false);
        }

        let member = claims::first_holder(self.rows, self.account, (NumberKind::Gid, number))?;
        Ok(member.is_none_or(|member| owner.position < member.position))
    }

    /// A generated number must be the user's own, or that of one of the user's groups.
    fn may_share_generated(&self, user: UserId, number: u32) -> Result<bool, Rejection> {
        let owner = owner_of(self.rows, self.account, number)?;
        let Some(owner) = owner.filter(|owner| owner != user.uuid()) else { return Ok(true) };

        let groups = nested::all_groups_of(self.rows, self.account, &Principal::User(user))?;
        Ok(groups.ids().any(|group| *group.uuid() == owner))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(value: &str) -> Attributes {
        Attributes::new(format!(r#"{{"a":{{"key":7}},"key":{value}}}"#)).unwrap()
    }

    #[test]
    fn a_number_is_a_positive_integer_or_its_digits() {
        for value in ["20001", r#""20001""#] {
            assert_eq!(read_number(&with(value), "key"), Some(20_001), "{value}");
        }
        for value in
            ["0", r#""0""#, "-1", "1.5", r#""+1""#, r#""""#, "2147483648", "4294967296", "[1]", "null"]
        {
            assert_eq!(read_number(&with(value), "key"), None, "{value}");
        }
    }

    #[test]
    fn a_path_is_absolute_and_fits_one_field() {
        assert_eq!(read_path(&with(r#""/srv/home/änne""#), "key"), Some("/srv/home/änne"));
        for value in [
            r#""zsh""#,
            r#""/a:b""#,
            r#""/a\nb""#,
            r#""/a b""#,
            r#""/home/../root""#,
            r#""\\\\nas\\ann""#,
            "7",
        ] {
            assert_eq!(read_path(&with(value), "key"), None, "{value}");
        }
    }

    #[test]
    fn a_range_is_not_empty_and_never_has_the_superuser() {
        let valid = IdRanges { min_uid: 1, max_uid: 1, min_gid: 500, max_gid: MAX_NUMBER };
        assert_eq!(valid.check(), Ok(()));
        for ranges in [
            IdRanges { min_uid: 0, ..valid },
            IdRanges { min_gid: 0, ..valid },
            IdRanges { min_uid: 2, ..valid },
            IdRanges { max_gid: u32::MAX, ..valid },
        ] {
            assert!(ranges.check().is_err(), "{ranges:?}");
        }
    }
}
