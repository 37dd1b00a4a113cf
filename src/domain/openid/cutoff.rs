//! Keeps the tokens of a disabled client invalid after the client is enabled again.
//!
//! The time of enabling is stored, not that of disabling: no session opens in between, and this also covers clients that an
//! earlier release disabled.

use serde::{Deserialize, Serialize};

use super::client::ClientId;
use super::expiry::{self, Expires};
use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, Read, Rejection, Timestamp, level};

/// Sessions of the client that were opened up to this time are invalid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cutoff {
    pub at: Timestamp,
}

impl Expires for Cutoff {
    fn expires_at(&self) -> Timestamp {
        self.at.plus(KEPT)
    }
}

/// Invalidates all current sessions of a client.
pub(super) fn set(context: &mut Context<'_>, client: &ClientId) -> Result<(), Rejection> {
    if context.level < level::CLIENT_SESSIONS {
        return Ok(());
    }
    let cutoff = Cutoff { at: context.at };
    expiry::put(context, &tables::CLIENT_CUTOFF, client.as_str().as_bytes(), &cutoff)
}

/// Whether the client was disabled after a session was opened at this time.
pub(super) fn applies(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    opened_at: Timestamp,
) -> Result<bool, Rejection> {
    let cutoff = tables::CLIENT_CUTOFF.get(rows, account, client.as_str().as_bytes())?;
    Ok(cutoff.is_some_and(|row| opened_at <= row.value.at))
}

/// Longer than the longest session, which is 366 days.
const KEPT: Lifetime = Lifetime::from_secs(400 * 86_400);
