//! The last values that `token` hooks have supplied for a session. Claim mappings read them, so `userinfo` calls no hook.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Hook, HookName, Point, State, list_called};
use crate::openid::client::ClientId;
use crate::openid::expiry::{self, Expires};
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Reply, SessionId, Timestamp};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionValues {
    pub by_hook: BTreeMap<HookName, HookValues>,
    /// Not before the session does.
    pub expires_at: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HookValues {
    /// A JSON object.
    pub json: String,
    /// That of the hook.
    pub state_since: Timestamp,
}

impl HookValues {
    /// Not after the hook was paused, or replaced by another one with its name.
    pub fn are_of(&self, hook: &Hook) -> bool {
        hook.settings.state == State::Enforced && self.state_since == hook.state_since
    }
}

impl Expires for SessionValues {
    fn expires_at(&self) -> Timestamp {
        self.expires_at
    }
}

pub fn of(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
) -> Result<BTreeMap<HookName, HookValues>, Rejection> {
    let found = tables::SESSION_HOOK_VALUES.get(rows, account, session.uuid().as_bytes())?;
    Ok(found.map_or_default(|row| row.value.by_hook))
}

/// Those that the mappings of an application may read, in the order in which they count.
pub fn list_for(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
    application: &ClientId,
) -> Result<Vec<String>, Rejection> {
    let mut stored = of(rows, account, session)?;
    let hooks = list_called(rows, account, Point::Token, std::slice::from_ref(application))?;

    let current = hooks
        .iter()
        .filter_map(|row| stored.remove(&row.value.name).filter(|values| values.are_of(&row.value)));
    Ok(current.map(|values| values.json).collect())
}

pub(super) fn store(
    context: &mut Context<'_>,
    session: SessionId,
    values: &SessionValues,
) -> Result<Reply, Rejection> {
    expiry::put(context, &tables::SESSION_HOOK_VALUES, session.uuid().as_bytes(), values)?;
    Ok(Reply::Done)
}
