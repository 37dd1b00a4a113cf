//! What a restore of an account keeps of its directories.
//!
//! A directory sends only changes, so it would never repeat one that a restore has undone. Therefore:
//!
//! - the directories of the cluster stay, with their keys;
//! - a managed user who is disabled or deleted in the cluster stays so;
//! - a member of a managed group must be a member in the cluster and in the backup.
//!
//! # Why a deleted user comes back for a moment
//! The rows of a user are in many tables. So the merge restores them all, but disabled and due for deletion. Its last step
//! deletes such users as usual, and the leader does that for those beyond [`DELETED_AT_ONCE`].

use serde::de::DeserializeOwned;
use uuid::Uuid;

use super::index::{self, last_id};
use super::{exists, leavers, users};
use crate::effective::{Grantor, Source};
use crate::rows::{TableTag, encode, from_bytes, tables};
use crate::user::deletion::{self, Deletion};
use crate::user::{self, User, UserStatus};
use crate::{AccountId, Context, Read, Rejection, ServiceId, Timestamp, UserId, guard, level};

/// The encoded value of a row, if it exists.
type Value = Option<Vec<u8>>;

/// The account in the cluster and in the backup. [`tables::MANAGED_USER`] must be merged after the users, and
/// [`tables::MANAGED_GROUP`] after the memberships.
pub(crate) struct Sides<'s> {
    pub(crate) now: &'s dyn Read,
    pub(crate) backup: &'s dyn Read,
    pub(crate) account: AccountId,
}

const DELETED_AT_ONCE: usize = 1_000;

const USER: TableTag = tables::USER.tag();
const SERVICE: TableTag = tables::SERVICE.tag();
const SERVICE_NAME: TableTag = tables::SERVICE_NAME.tag();
const API_KEY: TableTag = tables::API_KEY.tag();
const GROUP_MEMBER: TableTag = tables::GROUP_MEMBER.tag();
const MEMBER_GROUP: TableTag = tables::MEMBER_GROUP.tag();

impl Sides<'_> {
    /// Whether either side has a directory.
    pub(crate) fn have_any(&self) -> bool {
        [self.now, self.backup].iter().any(|rows| tables::DIRECTORY.count(*rows, self.account, &[], 1) > 0)
    }

    /// Corrects the value that the other rules have `merged` for the row under `rest`.
    pub(crate) fn value(
        &self,
        (table, rest): (TableTag, &[u8]),
        current: Option<&[u8]>,
        merged: Value,
    ) -> Result<Value, Rejection> {
        let is_now = |id| exists(self.now, self.account, id);
        let was_saved = |id| exists(self.backup, self.account, id);
        let kept = || current.map(<[u8]>::to_vec);
        Ok(match table {
            SERVICE | API_KEY if is_now(ServiceId::new(first_id(rest)?)) => kept(),
            SERVICE if was_saved(ServiceId::new(first_id(rest)?)) => None,
            // If an ordinary service account of the backup has the name of a directory, the name finds that one.
            SERVICE_NAME => match (decode::<ServiceId>(merged.as_deref())?, decode::<ServiceId>(current)?) {
                (Some(id), _) if !was_saved(id) => merged,
                (_, Some(id)) if is_now(id) => kept(),
                _ => None,
            },
            USER => match decode::<User>(merged.as_deref())? {
                Some(user) => {
                    Some(encode(&User { status: self.status(&user, decode(current)?.as_ref())?, ..user })?)
                }
                None => None,
            },
            GROUP_MEMBER if current.is_none() && self.is_managed_group(first_id(rest)?)? => None,
            MEMBER_GROUP if current.is_none() && self.is_managed_group(last_id(rest)?)? => None,
            _ => merged,
        })
    }

    /// The row that schedules the deletion of a user, if the merge has brought back one that must stay deleted.
    pub(crate) fn deletion(
        &self,
        table: TableTag,
        merged: Option<&[u8]>,
        due: Timestamp,
    ) -> Result<Option<(Vec<u8>, Value)>, Rejection> {
        let Some(user) = decode::<User>(merged.filter(|_| table == USER))? else { return Ok(None) };
        if user.status == UserStatus::Deleted || !leavers::was_deleted(self.now, self.account, user.id)? {
            return Ok(None);
        }
        let key = tables::DELETION.key(self.account, user.id.uuid().as_bytes());
        Ok(Some((key, Some(encode(&Deletion { due, by: None })?))))
    }

    fn status(&self, saved: &User, current: Option<&User>) -> Result<UserStatus, Rejection> {
        let (now, account, key) = (self.now, self.account, saved.id.uuid().as_bytes());
        if saved.status == UserStatus::Deleted {
            return Ok(UserStatus::Deleted);
        }
        if leavers::was_deleted(now, account, saved.id)? || leavers::find(now, account, saved.id)?.is_some() {
            return Ok(UserStatus::Disabled);
        }
        let is_managed = users::managed(now, account, saved.id)?.is_some();
        let leaver = tables::LEAVER.get(self.backup, account, key)?;
        Ok(match current.filter(|_| is_managed).map(|user| user.status) {
            Some(UserStatus::Disabled) => UserStatus::Disabled,
            // The directory has enabled the user since, and will not say so again.
            Some(UserStatus::Active) if leaver.is_some_and(|row| !row.value.is_suspended) => {
                UserStatus::Active
            }
            Some(UserStatus::Active | UserStatus::Deleted) | None => saved.status,
        })
    }

    /// Whether a directory of the cluster manages the group on either side.
    fn is_managed_group(&self, id: Uuid) -> Result<bool, Rejection> {
        for rows in [self.now, self.backup] {
            let row = tables::MANAGED_GROUP.get(rows, self.account, id.as_bytes())?;
            if row.is_some_and(|row| exists(self.now, self.account, row.value.directory)) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// The last step of a restore.
pub(crate) fn conclude(context: &mut Context<'_>) -> Result<(), Rejection> {
    let limit = if context.level >= level::PURGES { DELETED_AT_ONCE } else { usize::MAX };
    let mut deleted = Vec::<UserId>::new();
    for id in deletion::due_among_first(context.rows, context.account, context.at, limit)? {
        if deleted.len() < DELETED_AT_ONCE && leavers::was_deleted(context.rows, context.account, id)? {
            deleted.push(id);
        }
    }
    // A restore runs outside the guards, which would remove the grantors of these users.
    guard::attribute(context, &Grantor::of(Source::System), |context| {
        deleted.into_iter().try_for_each(|id| user::delete(context, id).map(drop))
    })?;
    super::ldap::note_work(context)?;
    index::note_work(context)
}

fn decode<V: DeserializeOwned>(value: Option<&[u8]>) -> Result<Option<V>, Rejection> {
    value.map(from_bytes).transpose()
}

fn first_id(key: &[u8]) -> Result<Uuid, Rejection> {
    key.first_chunk::<16>().map(|id| Uuid::from_bytes(*id)).ok_or(Rejection::Damaged)
}
