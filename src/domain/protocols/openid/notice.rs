//! Logout notices below [`crate::level::CLIENT_SESSIONS`], and their conversion to the targets of [`super::logout`].
//!
//! A notice is stored at sign-in, and no command that ends sessions deals with it. The leader reads all notices and finds the
//! browser sessions that have ended.

use serde::{Deserialize, Serialize};

use super::client::{self, ClientId};
use super::logout::{self, Scope, TargetKey};
use crate::rows::tables;
use crate::{
    AccountId, Context, Lifetime, Principal, Read, Rejection, Reply, SessionId, Timestamp, UserId, session,
};

/// A client that requested notices, and the browser session of its user.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct NoticeKey {
    pub browser: SessionId,
    pub client: ClientId,
}

/// The state of the browser session of a notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BrowserState {
    Live,
    /// It expired without a sign-out.
    Expired,
    Ended,
}

impl NoticeKey {
    /// The user and the state of the browser session; `None` if the session is no longer stored.
    pub fn browser_state(
        &self,
        rows: &dyn Read,
        account: AccountId,
        now: Timestamp,
    ) -> Result<Option<(UserId, BrowserState)>, Rejection> {
        let Some(row) = session::find(rows, account, self.browser)? else { return Ok(None) };
        let Principal::User(user) = row.value.principal else { return Ok(None) };
        let was_ended = session::has_ended(rows, account, &row.value)? || now < row.value.expires_at;
        let state = match session::find_live(rows, account, self.browser, now) {
            Ok(_) => BrowserState::Live,
            Err(Rejection::Unauthenticated) if was_ended => BrowserState::Ended,
            Err(Rejection::Unauthenticated) => BrowserState::Expired,
            Err(other) => return Err(other),
        };
        Ok(Some((user, state)))
    }

    fn bytes(&self) -> Vec<u8> {
        [self.browser.uuid().as_bytes(), self.client.as_str().as_bytes()].concat()
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (browser, client) = bytes.split_at_checked(16)?;
        let browser = SessionId::new(uuid::Uuid::from_slice(browser).ok()?);
        Some(Self { browser, client: ClientId::parse(std::str::from_utf8(client).ok()?).ok()? })
    }
}

/// All stored notices of the account.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<NoticeKey>, Rejection> {
    let found = tables::LOGOUT_NOTICE.scan(rows, account, &[], None, usize::MAX)?;
    found.iter().map(|(key, _)| NoticeKey::from_bytes(key).ok_or(Rejection::Damaged)).collect()
}

pub(super) fn has_any(rows: &dyn Read, account: AccountId) -> bool {
    tables::LOGOUT_NOTICE.count(rows, account, &[], 1) > 0
}

/// Replaces at most `limit` notices by targets. Returns whether there were any.
pub(super) fn convert(context: &mut Context<'_>, limit: usize) -> Result<bool, Rejection> {
    let page = tables::LOGOUT_NOTICE.scan(context.rows, context.account, &[], None, limit)?;
    for (bytes, _) in &page {
        tables::LOGOUT_NOTICE.delete(context.rows, context.account, bytes);
        let key = NoticeKey::from_bytes(bytes).ok_or(Rejection::Damaged)?;
        let Some((user, state)) = key.browser_state(context.rows, context.account, context.at)? else {
            continue;
        };
        let Some(row) = client::find(context.rows, context.account, &key.client)? else { continue };
        let target = TargetKey { user, browser: key.browser, client: key.client };
        // A notice does not say whether the application has `offline_access`.
        logout::track(context, &target, row.value.refresh.unwrap_or(DEFAULT_REFRESH), true, None)?;
        if state == BrowserState::Ended {
            logout::notify(context, Scope::Browser(user, key.browser))?;
        }
    }
    Ok(!page.is_empty())
}

/// The default of the node setting `refresh_token_lifetime`, which commands cannot read.
const DEFAULT_REFRESH: Lifetime = Lifetime::from_secs(7 * 86_400);

/// Stores that the client must be notified when the browser signs out.
pub(super) fn add(context: &mut Context<'_>, key: &NoticeKey) -> Result<(), Rejection> {
    tables::LOGOUT_NOTICE.put(context.rows, context.account, &key.bytes(), &())
}

pub(super) fn forget(context: &mut Context<'_>, notices: &[NoticeKey]) -> Reply {
    let mut is_changed = false;
    for notice in notices {
        is_changed |= tables::LOGOUT_NOTICE.has(context.rows, context.account, &notice.bytes());
        tables::LOGOUT_NOTICE.delete(context.rows, context.account, &notice.bytes());
    }
    Reply::Changed(is_changed)
}
