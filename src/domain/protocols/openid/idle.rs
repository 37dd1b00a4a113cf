//! The idle timeout of applications' sessions.
//!
//! The exchange of a rotating refresh token is a command, which records its time. A confidential client keeps its refresh token and
//! needs no command, so its refreshes are recorded only if it has an idle timeout, or gets [new claims](claimed).

use super::client::ClientId;
use super::{claimed, options};
use crate::rows::tables;
use crate::session::{self, Refresh, Session};
use crate::{AccountId, Context, Read, Rejection, Reply, SessionId, Timestamp};

/// When the session expires unless it is refreshed before. `None` if it has no idle timeout.
pub fn deadline(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    session: &Session,
) -> Result<Option<Timestamp>, Rejection> {
    if session.refresh == Refresh::None {
        return Ok(None);
    }
    Ok(options::integration(rows, account, client)?.refresh_idle.map(|idle| session.used_at.plus(idle)))
}

pub(super) fn keep_alive(context: &mut Context<'_>, id: SessionId) -> Result<Reply, Rejection> {
    let live = session::live(context.rows, context.account, id, context.at).map_err(|rejection| {
        if rejection == Rejection::Unauthenticated { Rejection::BadRefreshToken } else { rejection }
    })?;
    let session = Session { used_at: context.at, ..live.session };
    tables::SESSION.put(context.rows, context.account, id.uuid().as_bytes(), &session)?;
    claimed::record(context, id, session.principal, session.expires_at)?;
    Ok(session::opened(&session))
}
