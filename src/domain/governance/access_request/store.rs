//! Stores requests and their indexes in one table. Numbers in keys are inverted, so that a scan finds the newest first.
//!
//! | key | row |
//! |---|---|
//! | `r`, number | the request |
//! | `i`, ID | its number |
//! | `u`, user, number | its number |
//! | `g`, user, group, number | its number |
//! | `p` or `a`, user, group | the number of a pending request, or of an open activation |
//! | `s`, user, group | the same for an open activation with `strict_mfa` |

use serde::{Deserialize, Serialize};

use super::{AccessRequest, MAX_REQUESTS_A_DAY, RequestRef};
use crate::rows::tables;
use crate::{AccessRequestId, AccountId, Context, GroupId, Read, Rejection, Timestamp, UserId};

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum RequestRow {
    Request(Box<AccessRequest>),
    Number(u64),
}

/// The requests that other commands may have to end.
#[derive(Clone, Copy)]
pub(super) enum OpenIndex {
    Pending,
    Activations,
    /// Those of the activations that require MFA of all sessions.
    StrictActivations,
}

impl OpenIndex {
    pub(super) fn has(self, rows: &dyn Read, account: AccountId, user: UserId, group: GroupId) -> bool {
        tables::ACCESS_REQUEST.has(rows, account, &self.key(user, group))
    }

    pub(super) fn has_any(self, rows: &dyn Read, account: AccountId, user: UserId) -> bool {
        tables::ACCESS_REQUEST.count(rows, account, &prefix(self.tag(), Some(user)), 1) > 0
    }

    pub(super) fn find(
        self,
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
        group: GroupId,
    ) -> Result<Option<AccessRequest>, Rejection> {
        read(rows, account, &self.key(user, group))
    }

    /// Those of one user, or all.
    pub(super) fn list(
        self,
        rows: &dyn Read,
        account: AccountId,
        user: Option<UserId>,
    ) -> Result<Vec<AccessRequest>, Rejection> {
        scan(rows, account, &prefix(self.tag(), user), None, usize::MAX)
    }

    pub(super) fn count(self, rows: &dyn Read, account: AccountId, most: usize) -> usize {
        tables::ACCESS_REQUEST.count(rows, account, &[self.tag()], most)
    }

    pub(super) fn add(self, context: &mut Context<'_>, request: &AccessRequest) -> Result<(), Rejection> {
        let key = self.key(request.reference.user, request.reference.group);
        tables::ACCESS_REQUEST.put(context.rows, context.account, &key, &RequestRow::Number(request.number))
    }

    pub(super) fn remove(self, context: &mut Context<'_>, of: &RequestRef) -> Result<(), Rejection> {
        tables::ACCESS_REQUEST.set(context.rows, context.account, &self.key(of.user, of.group), None)
    }

    pub(super) const fn tag(self) -> u8 {
        match self {
            Self::Pending => b'p',
            Self::Activations => b'a',
            Self::StrictActivations => b's',
        }
    }

    fn key(self, user: UserId, group: GroupId) -> Vec<u8> {
        [prefix(self.tag(), Some(user)).as_slice(), group.uuid().as_bytes()].concat()
    }
}

/// The request as it is stored. To show one, use [`super::RequestViewer::find`].
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    id: AccessRequestId,
) -> Result<Option<AccessRequest>, Rejection> {
    read(rows, account, &id_key(id))
}

/// At most `limit` requests, of one user or of all, with a number below `before`.
pub(super) fn list_newest(
    rows: &dyn Read,
    account: AccountId,
    user: Option<UserId>,
    before: Option<u64>,
    limit: usize,
) -> Result<Vec<AccessRequest>, Rejection> {
    let after = before.map(|number| number_key(user, number));
    scan(rows, account, &numbers_prefix(user), after.as_deref(), limit)
}

/// The newest requests of a user for one group.
pub(super) fn list_for_membership(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    group: GroupId,
) -> Result<Vec<AccessRequest>, Rejection> {
    scan(rows, account, &membership_prefix(user, group), None, MAX_REQUESTS_A_DAY)
}

/// The newest of them that was approved until that time.
pub(super) fn find_latest_until(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    group: GroupId,
    at: Timestamp,
) -> Result<Option<AccessRequest>, Rejection> {
    let prefix = membership_prefix(user, group);
    let mut after = None;
    while let Some((key, row)) =
        tables::ACCESS_REQUEST.scan(rows, account, &prefix, after.as_deref(), 1)?.pop()
    {
        let request = resolve(rows, account, row.value)?;
        if request.grant.is_some() && request.decided_at.unwrap_or(request.created_at) <= at {
            return Ok(Some(request));
        }
        after = Some(key);
    }
    Ok(None)
}

/// 0 if there is no request.
pub(super) fn newest_number(rows: &dyn Read, account: AccountId) -> Result<u64, Rejection> {
    Ok(list_newest(rows, account, None, None, 1)?.first().map_or(0, |request| request.number))
}

pub(super) fn insert(context: &mut Context<'_>, request: &AccessRequest) -> Result<(), Rejection> {
    for key in index_keys(request) {
        tables::ACCESS_REQUEST.put(
            context.rows,
            context.account,
            &key,
            &RequestRow::Number(request.number),
        )?;
    }
    update(context, request.clone())
}

pub(super) fn update(context: &mut Context<'_>, request: AccessRequest) -> Result<(), Rejection> {
    let key = number_key(None, request.number);
    tables::ACCESS_REQUEST.put(context.rows, context.account, &key, &RequestRow::Request(Box::new(request)))
}

/// The request must be in no [`OpenIndex`].
pub(super) fn delete(context: &mut Context<'_>, request: &AccessRequest) {
    super::approver::forget(context, request.reference.id);
    for key in index_keys(request).into_iter().chain([number_key(None, request.number)]) {
        tables::ACCESS_REQUEST.delete(context.rows, context.account, &key);
    }
}

fn read(rows: &dyn Read, account: AccountId, key: &[u8]) -> Result<Option<AccessRequest>, Rejection> {
    tables::ACCESS_REQUEST.get(rows, account, key)?.map(|row| resolve(rows, account, row.value)).transpose()
}

fn scan(
    rows: &dyn Read,
    account: AccountId,
    prefix: &[u8],
    after: Option<&[u8]>,
    limit: usize,
) -> Result<Vec<AccessRequest>, Rejection> {
    let page = tables::ACCESS_REQUEST.scan(rows, account, prefix, after, limit)?;
    page.into_iter().map(|(_, row)| resolve(rows, account, row.value)).collect()
}

fn resolve(rows: &dyn Read, account: AccountId, row: RequestRow) -> Result<AccessRequest, Rejection> {
    let found = match row {
        RequestRow::Request(_) => Some(row),
        RequestRow::Number(number) => {
            tables::ACCESS_REQUEST.get(rows, account, &number_key(None, number))?.map(|row| row.value)
        }
    };
    let Some(RequestRow::Request(request)) = found else { return Err(Rejection::Damaged) };
    Ok(*request)
}

fn index_keys(request: &AccessRequest) -> [Vec<u8>; 3] {
    let RequestRef { id, user, group } = request.reference;
    let by_membership =
        [membership_prefix(user, group).as_slice(), &(!request.number).to_be_bytes()].concat();
    [id_key(id), number_key(Some(user), request.number), by_membership]
}

fn membership_prefix(user: UserId, group: GroupId) -> Vec<u8> {
    [prefix(b'g', Some(user)).as_slice(), group.uuid().as_bytes()].concat()
}

fn id_key(id: AccessRequestId) -> Vec<u8> {
    [b"i".as_slice(), id.uuid().as_bytes()].concat()
}

fn number_key(user: Option<UserId>, number: u64) -> Vec<u8> {
    [numbers_prefix(user).as_slice(), &(!number).to_be_bytes()].concat()
}

fn numbers_prefix(user: Option<UserId>) -> Vec<u8> {
    prefix(if user.is_some() { b'u' } else { b'r' }, user)
}

fn prefix(tag: u8, user: Option<UserId>) -> Vec<u8> {
    std::iter::once(tag).chain(user.into_iter().flat_map(|user| *user.uuid().as_bytes())).collect()
}
