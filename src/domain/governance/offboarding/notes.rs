//! What an offboarding must know of the past, apart from the uses: what the user was allowed.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::allowed::LostGrant;
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, UserId, level};

/// It has no row while it is the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OffboardingNotes {
    /// What an active user has lost recently, the oldest first.
    pub lost: Vec<LostGrant>,
    /// The applications that admitted the leaver. `None` if an earlier release or a restore has disabled the user.
    pub allowed: Option<BTreeSet<ClientId>>,
}

pub(super) fn of(rows: &dyn Read, account: AccountId, user: UserId) -> Result<OffboardingNotes, Rejection> {
    let row = tables::OFFBOARDING_NOTES.get(rows, account, user.uuid().as_bytes())?;
    Ok(row.map_or_default(|row| row.value))
}

pub(super) fn edit(
    context: &mut Context<'_>,
    user: UserId,
    change: impl FnOnce(&mut OffboardingNotes),
) -> Result<(), Rejection> {
    let before = of(context.rows, context.account, user)?;
    let mut after = before.clone();
    change(&mut after);
    if context.level < level::EVIDENCE || after == before {
        return Ok(());
    }

    let row = (after != OffboardingNotes::default()).then_some(&after);
    tables::OFFBOARDING_NOTES.set(context.rows, context.account, user.uuid().as_bytes(), row)
}

pub(super) fn clear(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    tables::OFFBOARDING_NOTES.set(context.rows, context.account, user.uuid().as_bytes(), None)
}

pub(super) fn erase(context: &mut Context<'_>, user: UserId) {
    let key = user.uuid().as_bytes();
    if tables::OFFBOARDING_NOTES.has(context.rows, context.account, key) {
        tables::OFFBOARDING_NOTES.forget(context.rows, context.account, key);
    }
}
