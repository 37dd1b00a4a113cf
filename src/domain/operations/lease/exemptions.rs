//! The writes that a holder of a read lease may lack.
//!
//! Without such a write, a holder accepts nothing that it would reject with it. It may reject more, so a rejected credential is
//! decided again behind the barrier. Whatever works only once, such as a refresh token, is never judged under a lease.
//!
//! The mark of a waiting command is a row, so a change of these rules needs a new feature level.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use serde::de::DeserializeOwned;

use crate::factor::{Factor, FactorKind, FailedAttempts, RememberedDevice};
use crate::hook::values::SessionValues;
use crate::lockout::Attempts;
use crate::openid::expiry::Expires;
use crate::openid::requested_claims::SessionClaims;
use crate::rows::{from_bytes, split_key, tables};
use crate::session::{KEPT_AFTER_EXPIRY, RefreshPointer, Session, TokenProfile};
use crate::subject_key::SubjectKey;
use crate::{Read, Rejection, Timestamp};

/// Which writes to a table do not wait.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Exemption {
    None,
    /// No decision under a lease depends on the table.
    Always,
    If(fn(&RowChange<'_>) -> Result<bool, Rejection>),
}

/// The values from before a command, for its writes to tables with [`Exemption::If`].
pub(super) type Originals = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// What a whole command has done to one row.
pub(crate) struct RowChange<'c> {
    /// The rows after the command.
    pub(super) rows: &'c dyn Read,
    pub(super) originals: &'c Originals,
    pub(super) key: &'c [u8],
    pub(super) at: Timestamp,
}

impl RowChange<'_> {
    fn find_current(&self, key: &[u8]) -> Option<&[u8]> {
        self.rows.get(key).map(|row| row.value)
    }

    fn find_original(&self, key: &[u8]) -> Option<&[u8]> {
        self.originals.get(key).map_or_else(|| self.find_current(key), Option::as_deref)
    }

    /// The row before and after the command.
    fn decode<V: DeserializeOwned>(&self) -> Result<(Option<V>, Option<V>), Rejection> {
        let before = self.find_original(self.key).map(from_bytes::<V>).transpose()?;
        let after = self.find_current(self.key).map(from_bytes::<V>).transpose()?;
        Ok((before, after))
    }

    /// Whether no node accepted the session before the command: it did not exist, or expired long ago.
    fn was_unusable(&self, session: &[u8; 16]) -> Result<bool, Rejection> {
        let (account, ..) = split_key(self.key).ok_or(Rejection::Damaged)?;
        let key = [account, &tables::SESSION.tag().path(&[session])].concat();

        let before = self.find_original(&key).map(from_bytes::<Session>).transpose()?;
        Ok(before.is_none_or(|before| before.expires_at.plus(KEPT_AFTER_EXPIRY) < self.at))
    }
}

/// For keys that end with the id of a session. A row that is added to a live session can restrict it, and so waits.
pub(crate) fn opens_or_prunes(change: &RowChange<'_>) -> Result<bool, Rejection> {
    change.was_unusable(change.key.last_chunk().ok_or(Rejection::Damaged)?)
}

/// A later `used_at` only postpones the idle timeout. For a browser, it can also shorten the session.
pub(crate) fn keeps_session(change: &RowChange<'_>) -> Result<bool, Rejection> {
    if opens_or_prunes(change)? {
        return Ok(true);
    }

    let (Some(before), Some(after)) = change.decode::<Session>()? else { return Ok(false) };
    Ok(before.grant.profile != TokenProfile::Browser
        && before.used_at <= after.used_at
        && discriminant(&before.refresh) == discriminant(&after.refresh)
        && after == Session { used_at: after.used_at, refresh: after.refresh, ..before })
}

/// Each refresh with a key writes the same value again.
pub(crate) fn keeps_client_session(change: &RowChange<'_>) -> Result<bool, Rejection> {
    Ok(change.find_original(change.key) == change.find_current(change.key) || opens_or_prunes(change)?)
}

/// The cookie of a browser is such a token too, and ends with its row.
pub(crate) fn keeps_tokens(change: &RowChange<'_>) -> Result<bool, Rejection> {
    let (before, _) = change.decode::<RefreshPointer>()?;
    before.map_or(Ok(true), |pointer| change.was_unusable(pointer.session.uuid().as_bytes()))
}

pub(crate) fn keeps_claims(change: &RowChange<'_>) -> Result<bool, Rejection> {
    outlasts_session::<SessionClaims>(change)
}

pub(crate) fn keeps_hook_values(change: &RowChange<'_>) -> Result<bool, Rejection> {
    Ok(opens_or_prunes(change)? || outlasts_session::<SessionValues>(change)?)
}

/// For a row that is written before its session opens, and expires after it.
fn outlasts_session<V: Expires>(change: &RowChange<'_>) -> Result<bool, Rejection> {
    if let (Some(before), None) = change.decode::<V>()? {
        return Ok(before.expires_at() <= change.at);
    }

    opens_or_prunes(change)
}

/// Only the early end of a lockout waits. Its start must not, or the delay would reveal that the user exists. `apply` enforces it.
pub(crate) fn keeps_lockouts(change: &RowChange<'_>) -> Result<bool, Rejection> {
    let list_lockouts = |attempts: Option<Attempts>| -> BTreeSet<_> {
        let Attempts { strangers, known, .. } = attempts.unwrap_or_default();
        let counts = known.into_iter().map(|one| (Some(one.source), one.count)).chain([(None, strangers)]);
        let ends = counts.map(|(source, count)| (source, count.locked_until));
        ends.filter(|(_, until)| *until > Some(change.at)).collect()
    };

    let (before, after) = change.decode::<Attempts>()?;
    Ok(list_lockouts(before).is_subset(&list_lockouts(after)))
}

pub(crate) fn keeps_code_lockout(change: &RowChange<'_>) -> Result<bool, Rejection> {
    let (before, after) = change.decode::<FailedAttempts>()?;
    Ok(before.unwrap_or_default().locked_until(change.at)
        == after.unwrap_or_default().locked_until(change.at))
}

pub(crate) fn uses_factor(change: &RowChange<'_>) -> Result<bool, Rejection> {
    let (Some(mut expected), Some(after)) = change.decode::<Factor>()? else { return Ok(false) };

    expected.used_at = after.used_at;
    if let (FactorKind::Totp(old), FactorKind::Totp(new)) = (&mut expected.kind, &after.kind) {
        old.last_step = new.last_step;
    }
    if let (FactorKind::Passkey(old), FactorKind::Passkey(new)) = (&mut expected.kind, &after.kind) {
        old.counter = new.counter;
        old.is_backed_up = new.is_backed_up;
    }
    Ok(after == expected)
}

pub(crate) fn uses_device(change: &RowChange<'_>) -> Result<bool, Rejection> {
    let (Some(before), Some(after)) = change.decode::<RememberedDevice>()? else { return Ok(false) };
    Ok(after == RememberedDevice { used_at: after.used_at, ..before })
}

pub(crate) fn uses_key(change: &RowChange<'_>) -> Result<bool, Rejection> {
    let (Some(before), Some(after)) = change.decode::<SubjectKey>()? else { return Ok(false) };
    Ok(after == SubjectKey { last_used_at: after.last_used_at, ..before })
}
