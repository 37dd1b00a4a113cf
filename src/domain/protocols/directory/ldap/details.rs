//! The attributes and the end date that a user gets from her entry.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::CAUSE;
use crate::directory::{leavers, users};
use crate::end_date::{self, Expiring};
use crate::rows::tables;
use crate::user::attributes::Attributes;
use crate::{AccountId, Context, Principal, Read, Rejection, Timestamp, UserId, audit, user};

/// What a node has read about a person besides the [`UserEntry`](super::UserEntry).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserDetails {
    /// When the entry was last changed, in milliseconds by the directory's clock. 0 if the server does not tell.
    pub changed_at: u64,
    pub expiry: Expiry,
    /// The values of the mapped attributes that the entry has.
    pub attributes: Attributes,
    /// The keys of those that it does not have. Keys that are in neither keep their stored values.
    pub deleted_keys: Vec<String>,
}

/// When the directory will close an account. New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Expiry {
    #[default]
    Unknown,
    Never,
    At(Timestamp),
}

/// The row of a user whose end date comes from her entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DirectoryEndDate {
    pub(crate) date: Timestamp,
    /// The later date that an administrator had set. It applies again when this one goes.
    pub(crate) displaced: Option<Timestamp>,
}

impl UserDetails {
    /// The stored attributes with these values, and whether all fit. Old values never stay in place of new ones that are too
    /// large, because they may have been revoked.
    pub(super) fn merge_into(&self, stored: &Attributes) -> Result<(Attributes, bool), Rejection> {
        let mut mapped = self.attributes.members();
        if mapped.is_empty() && self.deleted_keys.is_empty() {
            return Ok((stored.clone(), true));
        }

        let mut members = BTreeMap::from_iter(stored.members());
        members.retain(|key, _| !self.deleted_keys.iter().any(|deleted| deleted == key));
        members.extend(mapped.iter().copied());

        let count = mapped.len();
        mapped.sort_by_key(|(_, value)| value.len());
        loop {
            let texts: Vec<String> =
                members.iter().map(|(key, value)| format!("\"{key}\":{value}")).collect();
            match Attributes::new(format!("{{{}}}", texts.join(","))) {
                Ok(merged) => return Ok((merged, mapped.len() == count)),
                Err(too_large) => members.remove(mapped.pop().ok_or(too_large)?.0),
            };
        }
    }
}

/// Makes the earlier of the entry's and an administrator's date the user's end date. Returns whether anything changed.
pub(super) fn follow_expiry(
    context: &mut Context<'_>,
    id: UserId,
    expiry: Expiry,
) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let date = match expiry {
        Expiry::Unknown => return Ok(false),
        Expiry::Never => None,
        Expiry::At(date) => Some(date),
    };
    // A new date would erase the record that an administrator's date has disabled the user.
    if Expiring::User(id).has_expired(rows, account) {
        return Ok(false);
    }

    let stored = Expiring::User(id).stored_date(rows, account)?;
    let own = find_own_date(rows, account, id)?;
    let row = date
        .filter(|date| own.is_none_or(|own| *date < own))
        .map(|date| DirectoryEndDate { date, displaced: own });
    let wanted = row.map(|row| row.date).or(own);
    if wanted == stored {
        return Ok(false);
    }

    tables::LDAP_END_DATE.set(context.rows, account, id.uuid().as_bytes(), row.as_ref())?;
    end_date::assign(context, id, wanted, CAUSE)?;
    Ok(true)
}

/// Applies an end date that has passed, if it is the directory's. The user is then disabled as by the directory, which can
/// therefore enable her again. Returns whether that is the case.
pub(crate) fn expire(context: &mut Context<'_>, id: UserId, date: Timestamp) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let found = find_in_force(rows, account, id, Some(date))?.zip(users::manager_of(rows, account, id)?);
    let Some((row, directory)) = found else { return Ok(false) };

    forget(context, id)?;
    let user = user::existing(context.rows, account, id)?;
    leavers::set_active(context, directory, &user, false)?;
    if user.is_active() {
        audit::append_beside(context, "user.disable", Principal::User(id).to_string(), end_date::EXPIRED)?;
    }
    if row.displaced.is_some() {
        end_date::assign(context, id, row.displaced, CAUSE)?;
    }
    Ok(true)
}

/// Call this before a managed user is deleted. A date that outlived her would keep out an entry that has been extended since.
pub(crate) fn user_deleted(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    if tables::LDAP_END_DATE.has(context.rows, context.account, id.uuid().as_bytes()) {
        follow_expiry(context, id, Expiry::Never)?;
    }
    Ok(())
}

/// From now on, the user's end date counts as an administrator's.
pub(crate) fn forget(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    tables::LDAP_END_DATE.set(context.rows, context.account, id.uuid().as_bytes(), None)
}

/// The end date that the user would have without her entry.
pub(crate) fn find_own_date(
    rows: &dyn Read,
    account: AccountId,
    id: UserId,
) -> Result<Option<Timestamp>, Rejection> {
    let stored = Expiring::User(id).stored_date(rows, account)?;
    Ok(find_in_force(rows, account, id, stored)?.map_or(stored, |row| row.displaced))
}

/// Whether the user's end date comes from her entry.
pub fn has_expiry(rows: &dyn Read, account: AccountId, id: UserId) -> bool {
    tables::LDAP_END_DATE.has(rows, account, id.uuid().as_bytes())
}

/// The row, unless an administrator or a restore has replaced its date.
fn find_in_force(
    rows: &dyn Read,
    account: AccountId,
    id: UserId,
    stored: Option<Timestamp>,
) -> Result<Option<DirectoryEndDate>, Rejection> {
    let row = tables::LDAP_END_DATE.get(rows, account, id.uuid().as_bytes())?;
    Ok(row.map(|row| row.value).filter(|row| Some(row.date) == stored))
}
