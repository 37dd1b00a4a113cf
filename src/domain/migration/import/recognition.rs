//! Decides whether a record is about a user whom an earlier import has brought.

use super::marks::{self, Key, UserMark};
use super::step::Step;
use super::{EmailState, ImportedUser, Mode, Plan, Source};
use crate::openid::{email, legacy_id};
use crate::user::{self, User};
use crate::{AccountId, Email, Read, Rejection, UserId, UserName, level};

/// Why a record with a known ID may be about somebody else.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Doubt {
    /// Every database counts from 1. So a small number with other logins belongs to another system, and must not overwrite
    /// this user.
    AnotherPerson,
    /// The ID decides, but the report names the person.
    OtherLogins,
}

/// Whether the import would store the password of this user. If not, the node need not hash it.
pub fn needs_password(
    rows: &dyn Read,
    account: AccountId,
    plan: &Plan,
    user: &ImportedUser,
) -> Result<bool, Rejection> {
    let mark = find_mark(rows, account, plan, user)?;
    Ok(mark.is_none_or(|(_, mark)| plan.mode.updates && mark.digests.password != user.digests.password))
}

/// Whether an import that did not read the ID has brought this user, who with the ID would seem new.
pub fn is_known_only_without_id(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    mode: Mode,
    user: &ImportedUser,
) -> Result<bool, Rejection> {
    Ok(find_mark_in(rows, account, source, mode, user)?.is_none()
        && find_mark_by_login(rows, account, source, mode, user)?.is_some())
}

/// Whether an earlier import had this person under another ID, or another person under this one.
pub fn is_renumbered(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    mode: Mode,
    user: &ImportedUser,
) -> Result<bool, Rejection> {
    if is_known_only_by_id(rows, account, source, user)? && find_main_holder(rows, account, user)?.is_some() {
        return Ok(true);
    }

    let Some(by_login) = find_mark_by_login(rows, account, source, mode, user)? else { return Ok(false) };
    if let Some((_, by_id)) = find_mark_in(rows, account, source, mode, user)? {
        return Ok(by_id.user != by_login.user);
    }
    Ok(!by_login.is_matched && legacy_id::of(rows, account, by_login.user)?.is_some())
}

/// Whether the ID names a user with another login. The record is then a rename, or about another person.
pub fn is_known_only_by_id(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    user: &ImportedUser,
) -> Result<bool, Rejection> {
    let has_login = user.name.is_some() || user.email.is_some();
    let Some(id) = user.source_id.as_ref().filter(|_| has_login) else { return Ok(false) };
    let Some((_, mark)) = marks::resolve_user(rows, account, marks::id_key(source, id))? else {
        return Ok(false);
    };

    // Two people may share a mailbox, so usernames decide first.
    let has_same_login = if mark.digests.name != 0 && user.digests.name != 0 {
        mark.digests.name == user.digests.name
    } else {
        is_kept(mark.digests.email, user.digests.email)
    };
    Ok(!has_same_login && find_main_holder(rows, account, user)? != Some(mark.user))
}

/// For a record that [`is_known_only_by_id`]: whether its email address shows that it is about the ID's user. The same hash
/// shows nothing, because that of an initial password is often copied.
pub fn is_same_person(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    new: &ImportedUser,
) -> Result<bool, Rejection> {
    let Some(id) = &new.source_id else { return Ok(false) };
    let Some((_, mark)) = marks::resolve_user(rows, account, marks::id_key(source, id))? else {
        return Ok(false);
    };
    if is_kept(mark.digests.email, new.digests.email) {
        return Ok(true);
    }

    let holder = find_main_holder(rows, account, new)?.or(user::find_as_written(rows, account, new.login())?);
    Ok(holder == Some(mark.user))
}

/// Who has the record's username, or without one its email address.
fn find_main_holder(
    rows: &dyn Read,
    account: AccountId,
    new: &ImportedUser,
) -> Result<Option<UserId>, Rejection> {
    let login = new.name.as_ref().map_or_else(|| new.login(), UserName::as_str);
    user::find_as_written(rows, account, login)
}

fn find_mark_by_login(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    mode: Mode,
    user: &ImportedUser,
) -> Result<Option<UserMark>, Rejection> {
    let without_id = ImportedUser { source_id: None, ..user.clone() };
    let found = find_mark_in(rows, account, source, mode, &without_id)?;
    // A login that its user has given up may be another person's by now.
    Ok(found.map(|(_, mark)| mark).filter(|mark| {
        is_kept(mark.digests.name, user.digests.name)
            || is_kept(mark.digests.email, user.digests.email)
            || (user.name.is_none() && user.source_login.is_some())
    }))
}

/// The mark under the record's ID, or else under a login: the earlier import may have read fewer columns.
pub(super) fn find_mark(
    rows: &dyn Read,
    account: AccountId,
    plan: &Plan,
    new: &ImportedUser,
) -> Result<Option<(Key, UserMark)>, Rejection> {
    find_mark_in(rows, account, &plan.source, plan.mode, new)
}

fn find_mark_in(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    mode: Mode,
    new: &ImportedUser,
) -> Result<Option<(Key, UserMark)>, Rejection> {
    let own_key = marks::user_key(source, new);
    if let Some(found) = marks::resolve_user(rows, account, own_key)? {
        return Ok(Some(found));
    }
    if let Some(found) = find_numbered_mark(rows, account, source, new)? {
        return Ok(Some(found));
    }
    if mode.matches_email || level::of(rows)? < level::IMPORT_DETAILS {
        return Ok(None);
    }

    if let Some(key) = lasting_key(source, new).filter(|key| *key != own_key)
        && let Some(found) = marks::resolve_user(rows, account, key)?
    {
        return Ok(Some(found));
    }

    let logins = [new.name.as_ref().map(UserName::folded), new.email.as_ref().map(Email::folded)];
    let keys = logins.iter().flatten().map(|login| marks::login_key(source, login));
    for key in keys.filter(|key| *key != own_key) {
        if let Some(mark) = marks::find_user(rows, account, &key)?.filter(|mark| is_corroborated(mark, new)) {
            return Ok(Some((key, mark)));
        }
    }
    Ok(None)
}

/// For a record without an ID: the mark of its login's user, whom the same named source has brought with an ID.
fn find_numbered_mark(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    new: &ImportedUser,
) -> Result<Option<(Key, UserMark)>, Rejection> {
    let is_from_list =
        source.name.is_some() && new.source_id.is_none() && new.email_state != EmailState::Claimed;
    if !is_from_list || level::of(rows)? < level::LIST_IDS {
        return Ok(None);
    }

    let Some(holder) = find_main_holder(rows, account, new)? else { return Ok(None) };
    let Some(id) = legacy_id::of(rows, account, holder)? else { return Ok(None) };
    let Some(row) = user::find(rows, account, holder)? else { return Ok(None) };
    // A stranger may have registered the address at the source.
    if email::is_claimed(rows, account, &row.value)? {
        return Ok(None);
    }

    let found = marks::resolve_user(rows, account, marks::id_key(source, &id))?;
    Ok(found.filter(|(_, mark)| {
        mark.user == holder
            && (is_kept(mark.digests.name, new.digests.name)
                || is_kept(mark.digests.email, new.digests.email))
    }))
}

/// What still names the user when the source changes or removes the email address: the ID, or else the login there, such as a
/// user principal name.
fn lasting_key(source: &Source, new: &ImportedUser) -> Option<Key> {
    let by_id = new.source_id.as_ref().map(|id| marks::id_key(source, id));
    by_id.or_else(|| Some(marks::login_key(source, &new.source_login.as_ref()?.to_ascii_lowercase())))
}

impl Step<'_> {
    /// Call this after the record is imported.
    pub(super) fn remember_alias(&mut self, new: &ImportedUser) -> Result<(), Rejection> {
        let Some(alias) = lasting_key(&self.plan.source, new) else { return Ok(()) };
        let found = find_mark(self.context.rows, self.context.account, self.plan, new)?;
        found.map_or(Ok(()), |(key, _)| marks::save_alias(&mut self.context, &alias, &key))
    }

    pub(super) fn doubt_identity(
        &self,
        mark: &UserMark,
        new: &ImportedUser,
    ) -> Result<Option<Doubt>, Rejection> {
        let Some(id) = &new.source_id else { return Ok(None) };
        if is_kept(mark.digests.name, new.digests.name) || is_kept(mark.digests.email, new.digests.email) {
            return Ok(None);
        }

        let is_number = id.bytes().all(|byte| byte.is_ascii_digit());
        let is_counter = is_number && id.len() < 10;
        if !self.has_details() {
            return Ok(is_counter.then_some(Doubt::AnotherPerson));
        }

        let logins = [new.name.as_ref().map(UserName::as_str), new.email.as_ref().map(Email::as_str)];
        if self.plan.source.name.is_some() || logins == [None, None] {
            return Ok(None);
        }
        for login in logins {
            if self.find_holder(login)? == Some(mark.user) {
                return Ok(None);
            }
        }

        if is_counter {
            return Ok(Some(Doubt::AnotherPerson));
        }
        Ok((is_number || !self.plan.mode.updates).then_some(Doubt::OtherLogins))
    }

    /// The mark with which an import from this source has created the user.
    pub(super) fn find_mark_of(&self, user: &User) -> Result<Option<(Key, UserMark)>, Rejection> {
        find_creating_mark(self.context.rows, self.context.account, &self.plan.source, user)
    }
}

pub(super) fn find_creating_mark(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    user: &User,
) -> Result<Option<(Key, UserMark)>, Rejection> {
    let ids = [Some(user.id.to_string()), legacy_id::of(rows, account, user.id)?];
    let logins = [user.name.as_ref().map(UserName::folded), user.email.as_ref().map(Email::folded)];

    let by_id = ids.iter().flatten().map(|id| marks::id_key(source, id));
    let by_login = logins.iter().flatten().map(|login| marks::login_key(source, login));
    for key in by_id.chain(by_login) {
        let mark = marks::find_user(rows, account, &key)?;
        if let Some(mark) = mark.filter(|mark| mark.user == user.id && !mark.is_matched) {
            return Ok(Some((key, mark)));
        }
    }
    Ok(None)
}

/// One login in common is not enough: two people may have the same username, and a stranger may have registered an address at
/// the source. So no login may contradict the mark, and an address counts only if the source vouches for it.
fn is_corroborated(mark: &UserMark, new: &ImportedUser) -> bool {
    let (was, is) = (mark.digests, new.digests);
    let agrees = |was: u32, is: u32| was == 0 || is == 0 || was == is;
    let is_vouched_for = new.email_state != EmailState::Claimed || is_kept(was.password, is.password);
    agrees(was.name, is.name) && agrees(was.email, is.email) && is_vouched_for
}

/// Compares two digests.
const fn is_kept(was: u32, is: u32) -> bool {
    was != 0 && was == is
}
