//! The index of what each directory manages. It finds resources by `externalId`, and the rows of a deleted directory.

use uuid::Uuid;

use super::{ExternalName, exists, groups, users};
use crate::leader_work::{self, Work};
use crate::rows::tables;
use crate::{AccountId, Context, GroupId, Read, Rejection, Reply, ServiceId, UserId};

/// The byte in a key that tells users from groups.
pub(super) const USER: u8 = b'u';
pub(super) const GROUP: u8 = b'g';

/// The most resources that one command of a sweep releases.
const PAGE: usize = 500;

/// The key of a resource. An `externalId` need not be unique, so the resource's own ID follows it.
pub(super) fn key(directory: ServiceId, kind: u8, external_id: Option<&ExternalName>, id: &Uuid) -> Vec<u8> {
    let mut key = prefix(directory, kind, external_id.map_or("", ExternalName::as_str));
    key.extend_from_slice(id.as_bytes());
    key
}

fn prefix(directory: ServiceId, kind: u8, external_id: &str) -> Vec<u8> {
    [directory.uuid().as_bytes().as_slice(), &[kind], external_id.as_bytes(), &[0]].concat()
}

/// The IDs of the resources with this `externalId`, in order.
pub(super) fn find(
    rows: &dyn Read,
    account: AccountId,
    (directory, kind): (ServiceId, u8),
    external_id: &str,
) -> Result<Vec<Uuid>, Rejection> {
    if ExternalName::parse("externalId", external_id).is_err() {
        return Ok(Vec::new());
    }
    let prefix = prefix(directory, kind, external_id);
    let found = tables::DIRECTORY_INDEX.scan(rows, account, &prefix, None, usize::MAX)?;
    found.iter().map(|(key, _)| last_id(key)).collect()
}

/// All resources of one kind that have an `externalId`, with it.
pub(super) fn linked(
    rows: &dyn Read,
    account: AccountId,
    directory: ServiceId,
    kind: u8,
) -> Result<Vec<(String, Uuid)>, Rejection> {
    let (prefix, mut linked) = ([directory.uuid().as_bytes().as_slice(), &[kind]].concat(), Vec::new());
    for (key, _) in tables::DIRECTORY_INDEX.scan(rows, account, &prefix, None, usize::MAX)? {
        let rest = key.get(prefix.len()..).unwrap_or_default();
        let external_id = rest.split(|byte| *byte == 0).next().unwrap_or_default();
        if !external_id.is_empty() {
            linked.push((String::from_utf8_lossy(external_id).into_owned(), last_id(&key)?));
        }
    }
    Ok(linked)
}

/// The number of resources of one kind that the directory manages.
pub(super) fn count(
    rows: &dyn Read,
    account: AccountId,
    directory: ServiceId,
    kind: u8,
    most: usize,
) -> usize {
    let prefix = [directory.uuid().as_bytes().as_slice(), &[kind]].concat();
    tables::DIRECTORY_INDEX.count(rows, account, &prefix, most)
}

pub(super) fn has_any(rows: &dyn Read, account: AccountId, directory: ServiceId) -> bool {
    tables::DIRECTORY_INDEX.count(rows, account, directory.uuid().as_bytes(), 1) > 0
}

/// Releases a page of the resources of a deleted directory, and records whether more are left.
pub(super) fn sweep(context: &mut Context<'_>) -> Result<Reply, Rejection> {
    let deleted = first_deleted(context.rows, context.account)?;
    if let Some(directory) = deleted {
        let prefix = directory.uuid().as_bytes();
        for (key, _) in tables::DIRECTORY_INDEX.scan(context.rows, context.account, prefix, None, PAGE)? {
            if key.get(prefix.len()) == Some(&USER) {
                users::set_managed(context, UserId::new(last_id(&key)?), None)?;
            } else {
                groups::set_managed(context, GroupId::new(last_id(&key)?), None)?;
            }
            tables::DIRECTORY_INDEX.set(context.rows, context.account, &key, None)?;
        }
    }
    note_work(context)?;
    Ok(Reply::Changed(deleted.is_some()))
}

pub(super) fn note_work(context: &mut Context<'_>) -> Result<(), Rejection> {
    let is_left = first_deleted(context.rows, context.account)?.is_some();
    leader_work::set(context.rows, context.account, Work::Directories, is_left)
}

/// The first deleted directory that the index still names. This takes one step for each directory.
fn first_deleted(rows: &dyn Read, account: AccountId) -> Result<Option<ServiceId>, Rejection> {
    let mut after = None::<Vec<u8>>;
    while let Some((key, _)) = tables::DIRECTORY_INDEX.scan(rows, account, &[], after.as_deref(), 1)?.pop() {
        let id = key.first_chunk::<16>().ok_or(Rejection::Damaged)?;
        let directory = ServiceId::new(Uuid::from_bytes(*id));
        if !exists(rows, account, directory) {
            return Ok(Some(directory));
        }
        after = Some([id.as_slice(), &[u8::MAX]].concat());
    }
    Ok(None)
}

pub(super) fn last_id(key: &[u8]) -> Result<Uuid, Rejection> {
    key.last_chunk::<16>().map(|id| Uuid::from_bytes(*id)).ok_or(Rejection::Damaged)
}
