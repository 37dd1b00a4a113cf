//! Merges end dates: the earlier one of cluster and backup counts, also if the cluster has applied it already.
//!
//! What has expired does not come back for a moment, to expire again: applications would get the user in between.

use super::merge::{Value, Versions, decode};
use super::revoked::{group_in, member_in, user_in};
use crate::end_date::{Expiring, Pending};
use crate::rows::{encode, tables};
use crate::user::{User, UserStatus};
use crate::{AccountId, Principal, Read, Rejection, Timestamp};

macro_rules! tags {
    ($($table:ident),*) => { $(const $table: u8 = tables::$table.tag();)* };
}

tags! { USER, MAPPED_MEMBER, GROUP_MEMBER, MEMBER_GROUP, EXPIRY, END_DATE, END_DATE_DUE, PRINCIPAL_END_DATE }

/// The account in the cluster and in the backup. Users and memberships are merged first, then expiries, then dates, and then
/// their indexes.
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
        (table, rest): (u8, &[u8]),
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
            EXPIRY => earlier(row),
            END_DATE if self.can_expire(Expiring::from_key(rest)?)? => earlier(row),
            END_DATE => Ok(None),
            END_DATE_DUE => self.index_entry(Pending::from_due_key(rest)?),
            PRINCIPAL_END_DATE => self.index_entry(Pending::from_principal_key(rest)?),
            _ => Ok(merged),
        }
    }

    /// The index rows of a merged date that neither side has: a restore that this one replaces may have brought the date.
    pub(super) fn index(
        &self,
        (table, rest): (u8, &[u8]),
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

fn earlier(row: &Versions) -> Result<Value, Rejection> {
    let current = decode::<Timestamp>(row.current.as_deref())?;
    let saved = decode::<Timestamp>(row.saved.as_deref())?;
    current.into_iter().chain(saved).min().map(|date| encode(&date)).transpose()
}

fn keep_disabled(merged: Value) -> Result<Value, Rejection> {
    match decode::<User>(merged.as_deref())? {
        Some(user) if user.is_active() => encode(&User { status: UserStatus::Disabled, ..user }).map(Some),
        Some(_) | None => Ok(merged),
    }
}
