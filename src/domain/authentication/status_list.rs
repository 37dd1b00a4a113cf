//! Token status lists (IETF Token Status List): one bit for each session, from which services that validate tokens offline
//! learn of revocations.
//!
//! A session gets the next index of a list when it opens.
//!
//! # Why no bit is stored
//! A session ends in many ways that do not touch its row: by an epoch, a parent, a consent, a disabled client. So only the
//! indexes are stored, and the bits are computed by [`session::live`], like the result of an online check.
//!
//! # Why lists are not numbered
//! A restore would set a counter back, and a revoked token would then share its bit with a new session. Instead, a restore
//! deletes all lists, and the ID of a list is derived from its first session and the time.

use flate2::{Compress, Compression, FlushCompress, Status};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use uuid::Uuid;

use crate::authority::{Me, permission};
use crate::rows::tables;
use crate::rule::{Audited, Callers, Effect, Rule, Spec, UNAUDITED};
use crate::session::{self, Refresh, Session, TokenProfile};
use crate::{
    AccountId, Context, Read, Rejection, Reply, Resource, Rows, SessionId, StatusListId, Timestamp, level,
};

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StatusListCommand {
    /// Changes the account setting `status_lists`. Sessions keep their indexes, because their tokens depend on them.
    SetEnabled(bool),
    /// Gives an index to a session that is older than the setting, or has outlived a restore.
    Assign { session: SessionId },
}

/// A list. It exists as long as one of its indexes belongs to a stored session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatusList {
    pub series: Series,
    /// The indexes below this number were given out.
    pub assigned: u16,
}

/// The sessions that share lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Series {
    pub issuer: Issuer,
    /// Otherwise the many short sessions of machines would spread those of users over many lists, all of which are polled.
    pub is_refreshable: bool,
}

/// Whose keys sign a list and its tokens. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Issuer {
    Native,
    OpenId,
}

/// The position of a session's bit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatusEntry {
    pub list: StatusListId,
    pub index: u16,
}

/// The bits of a list, from the least significant one of the first byte. 1 means revoked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statuses([u8; CAPACITY as usize / 8]);

/// The number of indexes in a list.
pub const CAPACITY: u16 = 4_096;

impl Rule for StatusListCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::SetEnabled(_) => Spec::new(level::STATUS_LISTS, Callers::SignedIn),
            Self::Assign { .. } => {
                Spec::new(level::STATUS_LISTS, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        me.need(permission::WRITE_SETTINGS)
    }

    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        Ok(*self == Self::SetEnabled(false) && is_enabled(context.rows, context.account)?)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::SetEnabled(_) => vec![Effect::Changes(Audited::StatusLists)],
            Self::Assign { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::SetEnabled(is_on) => {
                let is_changed = *is_on != is_enabled(context.rows, context.account)?;
                if is_changed {
                    tables::STATUS_ENABLED.put(context.rows, context.account, &[], is_on)?;
                }
                Ok(Reply::Changed(is_changed))
            }
            Self::Assign { session } => match session::find(context.rows, context.account, *session)? {
                Some(session) => assign(context, &session.value).map(Reply::Changed),
                None => Ok(Reply::Changed(false)),
            },
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::SetEnabled(_) => ("settings.update", Resource::Settings.to_string()),
            Self::Assign { .. } => ("", String::new()),
        }
    }
}

impl Series {
    /// `None` for browsers, which have no tokens, and for Keystone, whose claims are fixed.
    fn of(session: &Session) -> Option<Self> {
        let issuer = match session.grant.profile {
            TokenProfile::Native => Issuer::Native,
            TokenProfile::OpenId => Issuer::OpenId,
            TokenProfile::Keystone | TokenProfile::Browser => return None,
        };
        Some(Self { issuer, is_refreshable: session.refresh != Refresh::None })
    }

    pub(crate) fn key(self) -> [u8; 2] {
        [self.issuer as u8, u8::from(self.is_refreshable)]
    }
}

impl StatusEntry {
    pub(crate) fn key(self) -> Vec<u8> {
        [self.list.uuid().as_bytes().as_slice(), &self.index.to_be_bytes()].concat()
    }
}

impl Statuses {
    /// Computes the bits of a list at `now`. Indexes that were not given out yet are 0, so that a cached list does not reject a
    /// newer token.
    pub fn of(
        rows: &dyn Read,
        account: AccountId,
        id: StatusListId,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let mut statuses = Self([0; _]);
        for index in 0..find(rows, account, id)?.map_or(CAPACITY, |list| list.assigned) {
            statuses.flip(index);
        }
        for (key, session) in
            tables::STATUS_INDEX.scan(rows, account, id.uuid().as_bytes(), None, usize::MAX)?
        {
            match session::find_live(rows, account, session.value, now) {
                Ok(_) => statuses.flip(u16::from_be_bytes(*key.last_chunk().ok_or(Rejection::Damaged)?)),
                Err(Rejection::Unauthenticated) => {}
                Err(other) => return Err(other),
            }
        }
        Ok(statuses)
    }

    /// The bits in the ZLIB format (RFC 1950), as they are published.
    pub fn compressed(&self) -> Option<Vec<u8>> {
        // Random bits grow a little.
        let mut bytes = Vec::with_capacity(2 * self.0.len());
        let mut zlib = Compress::new(Compression::best(), true);
        let status = zlib.compress_vec(&self.0, &mut bytes, FlushCompress::Finish).ok()?;
        (status == Status::StreamEnd).then_some(bytes)
    }

    #[cfg(test)]
    pub(crate) fn is_revoked(&self, index: u16) -> bool {
        self.0[usize::from(index / 8)] & (1 << (index % 8)) != 0
    }

    fn flip(&mut self, index: u16) {
        if let Some(byte) = self.0.get_mut(usize::from(index / 8)) {
            *byte ^= 1 << (index % 8);
        }
    }
}

/// The account setting `status_lists`.
pub fn is_enabled(rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    Ok(tables::STATUS_ENABLED.get(rows, account, &[])?.is_some_and(|row| row.value))
}

pub fn find(rows: &dyn Read, account: AccountId, id: StatusListId) -> Result<Option<StatusList>, Rejection> {
    Ok(tables::STATUS_LIST.get(rows, account, id.uuid().as_bytes())?.map(|row| row.value))
}

/// The entry that new tokens of the session refer to.
pub fn entry_of(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
) -> Result<Option<StatusEntry>, Rejection> {
    Ok(tables::SESSION_STATUS.get(rows, account, session.uuid().as_bytes())?.map(|row| row.value))
}

/// Whether the session should have an entry, and has none.
pub fn lacks_entry(rows: &dyn Read, account: AccountId, session: &Session) -> Result<bool, Rejection> {
    Ok(Series::of(session).is_some()
        && is_enabled(rows, account)?
        && entry_of(rows, account, session.id)?.is_none())
}

/// Gives the next index of its series to a session that lacks one. Returns whether it did.
pub(crate) fn assign(context: &mut Context<'_>, session: &Session) -> Result<bool, Rejection> {
    let account = context.account;
    let is_lacking = lacks_entry(context.rows, account, session)?;
    let Some(series) = Series::of(session).filter(|_| is_lacking) else { return Ok(false) };
    let entry = if let Some(next) = next_entry(context.rows, account, series)? {
        next
    } else {
        let list = new_id(context, session.id);
        tables::STATUS_NEWEST.put(context.rows, account, &series.key(), &list)?;
        StatusEntry { list, index: 0 }
    };
    let list = StatusList { series, assigned: entry.index + 1 };
    tables::STATUS_LIST.put(context.rows, account, entry.list.uuid().as_bytes(), &list)?;
    tables::STATUS_INDEX.put(context.rows, account, &entry.key(), &session.id)?;
    tables::SESSION_STATUS.put(context.rows, account, session.id.uuid().as_bytes(), &entry)?;
    Ok(true)
}

/// Revokes the tokens that a session has so far, but not the session: its later tokens get a new index.
pub(crate) fn reassign(context: &mut Context<'_>, id: SessionId) -> Result<(), Rejection> {
    let Some(old) = entry_of(context.rows, context.account, id)? else { return Ok(()) };
    tables::SESSION_STATUS.delete(context.rows, context.account, id.uuid().as_bytes());
    if let Some(session) = session::find(context.rows, context.account, id)? {
        assign(context, &session.value)?;
    }
    release(context.rows, context.account, old)
}

/// Deletes the entry of a session that is being deleted.
pub(crate) fn forget(rows: &mut dyn Rows, account: AccountId, session: SessionId) -> Result<(), Rejection> {
    let Some(entry) = entry_of(rows, account, session)? else { return Ok(()) };
    tables::SESSION_STATUS.forget(rows, account, session.uuid().as_bytes());
    release(rows, account, entry)
}

/// Leaves an index revoked for good, and deletes its list if no session remains.
fn release(rows: &mut dyn Rows, account: AccountId, entry: StatusEntry) -> Result<(), Rejection> {
    let id = entry.list.uuid().as_bytes();
    tables::STATUS_INDEX.forget(rows, account, &entry.key());
    if tables::STATUS_INDEX.scan(rows, account, id, None, 1)?.is_empty() {
        tables::STATUS_LIST.forget(rows, account, id);
    }
    Ok(())
}

/// `None` if the newest list of the series is full or deleted.
fn next_entry(rows: &dyn Read, account: AccountId, series: Series) -> Result<Option<StatusEntry>, Rejection> {
    let Some(newest) = tables::STATUS_NEWEST.get(rows, account, &series.key())? else { return Ok(None) };
    let list = find(rows, account, newest.value)?.filter(|list| list.assigned < CAPACITY);
    Ok(list.map(|list| StatusEntry { list: newest.value, index: list.assigned }))
}

fn new_id(context: &Context<'_>, first: SessionId) -> StatusListId {
    let hash = Sha256::new_with_prefix(first.uuid().as_bytes())
        .chain_update(context.at.0.to_be_bytes())
        .chain_update(context.revision.to_be_bytes());
    let hash: [u8; 32] = hash.finalize().into();
    StatusListId::new(Uuid::from_bytes(hash.first_chunk().copied().unwrap_or_default()))
}
