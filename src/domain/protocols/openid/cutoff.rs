//! Keeps what a client has rejected invalid after the client is enabled again, or its settings allow more.
//!
//! The time of enabling is stored, not that of disabling: no session opens in between, and this also covers clients that an
//! earlier release disabled. Likewise, a lifetime that grows stores what had expired by then. That takes one row, whatever the
//! number of sessions.

use serde::{Deserialize, Serialize};

use super::client::ClientId;
use super::expiry::{self, Expires};
use super::options::Options;
use crate::rows::{self, tables};
use crate::session::{Refresh, Session};
use crate::{AccountId, Context, Label, Lifetime, Read, Rejection, Timestamp, level};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cutoff {
    /// Sessions of the client that were opened up to this time are invalid.
    pub at: Timestamp,
    /// `None` is not stored, so that earlier releases can read the row.
    #[serde(deserialize_with = "rows::added", skip_serializing_if = "Option::is_none")]
    pub expired: Option<Expired>,
}

/// What earlier settings of the client have ended.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Expired {
    /// When the settings last changed.
    pub changed_at: Timestamp,
    /// Sessions with refresh tokens that were last used up to this time.
    pub idle_until: Timestamp,
    /// Cookies of forward auth that were issued up to this time.
    pub cookies_until: Timestamp,
    /// When an origin was added. Its older cookies are from before it was removed.
    pub origins: Vec<(Label, Timestamp)>,
}

/// Longer than the longest session, which is 366 days.
const KEPT: Lifetime = Lifetime::from_secs(400 * 86_400);

impl Expires for Cutoff {
    fn expires_at(&self) -> Timestamp {
        self.expired.as_ref().map_or(self.at, |expired| expired.changed_at.max(self.at)).plus(KEPT)
    }
}

impl Cutoff {
    pub(super) fn has_ended(&self, session: &Session) -> bool {
        let was_idle =
            |expired: &Expired| session.refresh != Refresh::None && session.used_at <= expired.idle_until;
        session.opened_at <= self.at || self.expired.as_ref().is_some_and(was_idle)
    }

    pub(super) fn has_ended_cookie(&self, origin: &str, issued_at: Timestamp) -> bool {
        let Some(expired) = &self.expired else { return false };
        let is_of_removed =
            expired.origins.iter().any(|(own, added_at)| own.as_str() == origin && issued_at < *added_at);
        is_of_removed || issued_at <= expired.cookies_until
    }
}

pub(super) fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Cutoff, Rejection> {
    let found = tables::CLIENT_CUTOFF.get(rows, account, client.as_str().as_bytes())?;
    Ok(found.map_or_default(|row| row.value))
}

/// Invalidates all current sessions of a client.
pub(super) fn set(context: &mut Context<'_>, client: &ClientId) -> Result<(), Rejection> {
    if context.level < level::CLIENT_SESSIONS {
        return Ok(());
    }
    let cutoff = Cutoff { at: context.at, expired: None };
    expiry::put(context, &tables::CLIENT_CUTOFF, client.as_str().as_bytes(), &cutoff)
}

/// Stores what the options `before` have ended, if those `after` would accept it.
pub(super) fn keep_expired(
    context: &mut Context<'_>,
    client: &ClientId,
    before: &Options,
    after: &Options,
) -> Result<(), Rejection> {
    if context.level < level::GUARDS {
        return Ok(());
    }

    let now = context.at;
    let ago = |lifetime: Lifetime| Timestamp(now.0.saturating_sub(lifetime.0));
    let cutoff = of(context.rows, context.account, client)?;
    let stored = cutoff.expired.clone().unwrap_or_default();
    let mut expired = stored.clone();

    if let Some(idle) = before.integration.refresh_idle
        && after.integration.refresh_idle.is_none_or(|new| new > idle)
    {
        expired.idle_until = expired.idle_until.max(ago(idle));
    }

    if let Some(proxy) = &after.proxy {
        let former = before.proxy.as_ref();
        if let Some(former) = former.filter(|former| former.session < proxy.session) {
            expired.cookies_until = expired.cookies_until.max(ago(former.session));
        }
        let is_kept = |origin: &Label| former.is_some_and(|former| former.origins.contains(origin));
        expired.origins.retain(|(origin, _)| is_kept(origin) && proxy.origins.contains(origin));
        expired
            .origins
            .extend(proxy.origins.iter().filter(|one| !is_kept(one)).map(|one| (one.clone(), now)));
    }

    if expired == stored {
        return Ok(());
    }
    let cutoff = Cutoff { expired: Some(Expired { changed_at: now, ..expired }), ..cutoff };
    expiry::put(context, &tables::CLIENT_CUTOFF, client.as_str().as_bytes(), &cutoff)
}
