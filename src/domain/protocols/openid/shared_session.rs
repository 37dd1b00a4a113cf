//! Shared sessions: a client that acts for itself gets many tokens from one session, so most grants write nothing.
//!
//! Such a session lasts for two token lifetimes, and gets tokens while a whole one remains. No token has a row, so none can be
//! revoked alone: that ends the session.
//!
//! # Why the rows do not say which request has opened a session
//! Each node remembers its own sessions. That memory only proposes one, and [`find_reusable`] compares it with the request.

use core::net::IpAddr;

use super::client::ClientId;
use super::secret::{self, ClientSecretId};
use super::session::{self as client_session, ClientSession, Program};
use super::{api_access, claimed};
use crate::access_policy::sessions as policy_sessions;
use crate::rows::tables;
use crate::session::{self, Method, Session};
use crate::{AccountId, Context, Lifetime, Read, Rejection, Reply, SessionId, Timestamp, status_list};

/// The setting `shared_sessions` of a client.
pub fn is_enabled(rows: &dyn Read, account: AccountId, client: &ClientId) -> bool {
    tables::CLIENT_SHARES_SESSIONS.has(rows, account, client.as_str().as_bytes())
}

/// How long a shared session lasts, if each token lasts `access`. It must be longer, because only that marks it as shared.
pub const fn lifetime_of(access: Lifetime) -> Lifetime {
    Lifetime(access.0.saturating_mul(2))
}

/// Opens the session, unless the secret has become invalid since the node checked it.
pub(super) fn open(
    context: &mut Context<'_>,
    program: &Program,
    presented: ClientSecretId,
) -> Result<Reply, Rejection> {
    let secrets = secret::list(context.rows, context.account, &program.client)?;
    if program.subject.is_some() || !secrets.iter().any(|one| one.id == presented && one.is_good(context.at))
    {
        return Err(Rejection::BadCredentials);
    }
    client_session::open_program_as(context, program, Method::ClientSecret, lifetime_of(program.access))
}

/// Any other session that a client opens for itself ends with its only token.
pub(super) fn is_shared(session: &Session, own: &ClientSession) -> bool {
    own.parent.is_none() && session.expires_at > session.opened_at.plus(session.grant.access)
}

/// The session `id`, if a token from it is as good as one from the session that `program` would open at `address`.
///
/// # Errors
/// [`Rejection::ExpiryPending`] if the service account cannot get a token for a moment.
pub fn find_reusable(
    rows: &dyn Read,
    account: AccountId,
    id: SessionId,
    (program, address): (&Program, Option<IpAddr>),
    now: Timestamp,
) -> Result<Option<Session>, Rejection> {
    let session = match session::live(rows, account, id, now) {
        Ok(live) => live.session,
        Err(Rejection::Unauthenticated) => return Ok(None),
        Err(other) => return Err(other),
    };
    let Some(own) = client_session::find(rows, account, id)? else { return Ok(None) };

    let is_same_grant = is_shared(&session, &own)
        && own.client == program.client
        && own.scopes == program.scopes
        && own.resources == program.resources
        && own.key == program.key
        && session.grant.access == program.access;
    let outlasts_token = now.plus(program.access) <= session.expires_at;
    if !is_same_grant || !outlasts_token {
        return Ok(None);
    }

    // The settings may have changed, so that a new session would store more.
    let addresses = policy_sessions::terms_of(rows, account, id)?.addresses;
    let is_complete = addresses == policy_sessions::addresses_of_service(rows, account, address)
        && api_access::mark_of(rows, account, id)? == api_access::choose_mark(rows, account, &own)?
        && claimed::is_recorded(rows, account, &session, now)?
        && !status_list::lacks_entry(rows, account, &session)?;
    Ok(is_complete.then_some(session))
}
