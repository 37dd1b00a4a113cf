//! Merges end dates: the earlier one of cluster and backup counts, also if the cluster has applied it already.
//!
//! What has expired does not come back for a moment, to expire again: applications would get the user in between.
//!
//! The date of a user or membership that is gone stays in `KEPT_END_DATE`. It moves there with one that the restore removes, and
//! back with one that it brings back.

use super::merge::{Value, Versions, decode};
use super::revoked::{group_in, member_in, user_in};
use crate::directory::ldap;
use crate::end_date::{self, Expiring, Pending};
use crate::federation::{Identity, identity};
use crate::rows::{TableTag, encode, from_bytes, tables};
use crate::user::{User, UserStatus};
use crate::{AccountId, Principal, Read, Rejection, Timestamp, level};

macro_rules! tags {
    ($($table:ident),*) => { $(const $table: TableTag = tables::$table.tag();)* };
}

tags! {
    USER, IDENTITY, MAPPED_MEMBER, GROUP_MEMBER, MEMBER_GROUP, KEPT_END_DATE, EXPIRY, END_DATE, END_DATE_DUE, PRINCIPAL_END_DATE
}

/// A complete key with its value.
type Successor = (Vec<u8>, Value);

/// The account in the cluster and in the backup. Identities are merged first, then users and memberships, kept dates,
/// expiries, dates, and then their indexes.
pub(super) struct EndDates<'d> {
    pub(super) now: &'d dyn Read,
    pub(super) backup: &'d dyn Read,
    pub(super) account: AccountId,
    /// Whether the current rows belong to the account of the backup.
    pub(super) is_known: bool,
}

impl EndDates<'_> {
    /// Corrects the value that the other rules have `merged` for the row under `rest`.
    pub(super) fn correct(
        &self,
        (table, rest): (TableTag, &[u8]),
        row: &Versions,
        merged: Value,
    ) -> Result<Value, Rejection> {
        match table {
            USER if self.has_expired(Expiring::User(user_in(rest)?)) => keep_disabled(merged),
            GROUP_MEMBER | MEMBER_GROUP if row.current.is_none() => {
                let (group, member) = member_in(table, rest)?;
                Ok(merged.filter(|_| !self.has_expired(Expiring::Member(group, member))))
            }
            MAPPED_MEMBER if row.current.is_none() => {
                let of = Expiring::Member(group_in(rest)?, Principal::User(user_in(rest)?));
                Ok(merged.filter(|_| !self.has_expired(of)))
            }
            KEPT_END_DATE if Expiring::from_key(rest)?.exists(self.now, self.account)? => Ok(None),
            EXPIRY | KEPT_END_DATE => earlier(row, decode(row.saved.as_deref())?),
            END_DATE if self.can_expire(Expiring::from_key(rest)?)? => {
                earlier(row, self.read_saved(Expiring::from_key(rest)?)?)
            }
            END_DATE => Ok(None),
            END_DATE_DUE => self.index_entry(Pending::from_due_key(rest)?),
            PRINCIPAL_END_DATE => self.index_entry(Pending::from_principal_key(rest)?),
            _ => Ok(merged),
        }
    }

    /// The index rows of a merged date that neither side has: a restore that this one replaces may have brought the date.
    pub(super) fn index(
        &self,
        (table, rest): (TableTag, &[u8]),
        merged: Option<&[u8]>,
    ) -> Result<Vec<(Vec<u8>, Value)>, Rejection> {
        let Some(at) = decode(merged.filter(|_| table == END_DATE))? else { return Ok(Vec::new()) };
        let pending = Pending { of: Expiring::from_key(rest)?, at };

        let keys = [
            tables::END_DATE_DUE.key(self.account, &pending.due_key()),
            tables::PRINCIPAL_END_DATE.key(self.account, &pending.principal_key()),
        ];
        let empty = encode(&())?;
        let missing =
            keys.into_iter().filter(|key| self.now.get(key).or_else(|| self.backup.get(key)).is_none());
        Ok(missing.map(|key| (key, Some(empty.clone()))).collect())
    }

    /// The row that keeps a date in force, if the merge deletes the current row under `rest`.
    pub(super) fn find_successor(
        &self,
        (table, rest): (TableTag, &[u8]),
        row: &Versions,
        merged: Option<&[u8]>,
    ) -> Result<Option<Successor>, Rejection> {
        let Some(current) = row.current.as_deref().filter(|_| merged.is_none()) else { return Ok(None) };

        let successor = match table {
            IDENTITY => self.keep_owner(rest, &from_bytes(current)?)?,
            END_DATE => self.keep_date(Expiring::from_key(rest)?, current)?,
            KEPT_END_DATE => Some(self.resume_date(Expiring::from_key(rest)?, from_bytes(current)?)?),
            _ => return Ok(None),
        };
        Ok(if level::of(self.now)? >= level::KEPT_END_DATES { successor } else { None })
    }

    fn keep_owner(&self, rest: &[u8], lost: &Identity) -> Result<Option<Successor>, Rejection> {
        let user = user_in(rest)?;
        if end_date::last_of_user(self.now, self.account, user)?.is_none() {
            return Ok(None);
        }

        let key = tables::FORMER_OWNER.key(self.account, &identity::owner_key(lost.provider, lost.id));
        Ok(Some((key, Some(encode(&user)?))))
    }

    fn keep_date(&self, of: Expiring, date: &[u8]) -> Result<Option<Successor>, Rejection> {
        let is_gone = of.is_date_kept_at(level::of(self.now)?) && !of.exists(self.now, self.account)?;
        Ok(is_gone.then(|| (tables::KEPT_END_DATE.key(self.account, &of.key()), Some(date.to_vec()))))
    }

    /// The merge of the dates then compares it with that of the backup, and indexes it.
    fn resume_date(&self, of: Expiring, kept: Timestamp) -> Result<Successor, Rejection> {
        let date = of.stored_date(self.now, self.account)?.map_or(kept, |own| own.min(kept));
        Ok((tables::END_DATE.key(self.account, &of.key()), Some(encode(&date)?)))
    }

    /// The date of the backup. One from an LDAP entry does not count: the cluster has the entry's present date.
    fn read_saved(&self, of: Expiring) -> Result<Option<Timestamp>, Rejection> {
        match of {
            Expiring::User(user) if self.is_known => {
                ldap::details::find_own_date(self.backup, self.account, user)
            }
            Expiring::User(_) | Expiring::Member(..) => of.stored_date(self.backup, self.account),
        }
    }

    fn has_expired(&self, of: Expiring) -> bool {
        self.is_known && of.has_expired(self.now, self.account)
    }

    fn can_expire(&self, of: Expiring) -> Result<bool, Rejection> {
        let is_over = matches!(of, Expiring::User(_)) && of.has_expired(self.now, self.account);
        Ok(!is_over && of.exists(self.now, self.account)?)
    }

    fn index_entry(&self, Pending { of, at }: Pending) -> Result<Value, Rejection> {
        let is_kept = of.stored_date(self.now, self.account)? == Some(at);
        is_kept.then(|| encode(&())).transpose()
    }
}

fn earlier(row: &Versions, saved: Option<Timestamp>) -> Result<Value, Rejection> {
    let current = decode::<Timestamp>(row.current.as_deref())?;
    current.into_iter().chain(saved).min().map(|date| encode(&date)).transpose()
}

fn keep_disabled(merged: Value) -> Result<Value, Rejection> {
    match decode::<User>(merged.as_deref())? {
        Some(user) if user.is_active() => encode(&User { status: UserStatus::Disabled, ..user }).map(Some),
        Some(_) | None => Ok(merged),
    }
}
