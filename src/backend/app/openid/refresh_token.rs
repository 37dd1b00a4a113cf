//! Finds the session of an application's refresh token, and detects its reuse.

use conclave_cluster::state::View;

use super::clients::KnownClient;
use crate::app::refresh::successor;
use crate::app::tokens::opened;
use crate::app::{App, Failure, Request};
use crate::auth::token;
use crate::domain::openid::claimed;
use crate::domain::openid::session::{self as client_session, ClientSession};
use crate::domain::openid::{OpenIdCommand, idle};
use crate::domain::session::{self, Refresh, Session};
use crate::domain::{AccountId, Action, Rejection, Timestamp};
use crate::secret::Secret;

/// Limits the work for one late request. Beyond it, the request is rejected, and the session stays.
const MAX_MISSED_ROTATIONS: usize = 1_000;

/// The client session of a refresh token, live or not.
pub(super) fn session_of_refresh(
    view: &View,
    account: AccountId,
    token: &str,
) -> Result<Option<(ClientSession, Session)>, Failure> {
    let Some(pointer) = session::pointer(view, account, &token::refresh_hash(token))? else {
        return Ok(None);
    };
    let own = client_session::find(view, account, pointer.session)?;
    let session = session::find(view, account, pointer.session)?.map(|row| row.value);
    Ok(own.zip(session))
}

impl App {
    /// Restarts the idle timeout of a session whose refresh token does not rotate, and records new claims. Without either, nothing is
    /// written. Returns the session, and the rows and the time of the refresh.
    pub(super) async fn keep_alive(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        (session, now): (Session, Timestamp),
        request: &Request,
    ) -> Result<(Session, View, Timestamp), Failure> {
        if idle::deadline(view, account, &client.row.id, &session)?.is_none()
            && claimed::is_recorded(view, account, &session, now)?
        {
            return Ok((session, view.clone(), now));
        }
        let action = Action::OpenId(OpenIdCommand::KeepAlive { session: session.id });
        let done = self.execute_as_system_for(account, action, request).await?;
        Ok((opened(&done, account)?, done.view, done.at))
    }

    /// The valid refresh token of a session: `token`, or one of its successors if parallel requests have rotated further.
    /// Only for a request that the log has accepted. A client that stored a replaced token would later count as a thief.
    pub(super) fn derive_current_refresh(
        &self,
        account: AccountId,
        session: &Session,
        mut token: Secret<String>,
    ) -> Result<Secret<String>, Failure> {
        let Refresh::Family(family) = session.refresh else { return Ok(token) };
        for _ in 0..MAX_MISSED_ROTATIONS {
            if token::is_same(&token::hash(token.expose()), &family.good) {
                return Ok(token);
            }
            token = self.repeatable(account, token.expose())?.successor(token.expose())?;
        }
        Err(Rejection::BadRefreshToken.into())
    }

    /// Whether the refresh token is valid now. An error says nothing about the token.
    pub(super) fn is_current_refresh(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
    ) -> Result<bool, Rejection> {
        match session::find_by_refresh(view, account, &token::refresh_hash(token), self.now(view)) {
            Ok(_) => Ok(true),
            Err(Rejection::BadRefreshToken) => Ok(false),
            Err(other) => Err(other),
        }
    }

    /// Presents a used refresh token to the log, which ends its session after the grace period. Otherwise a thief who has bound
    /// a stolen token to a key would keep the session when its owner returns without that key.
    pub(super) async fn report_if_used(
        &self,
        view: &View,
        account: AccountId,
        session: &Session,
        token: &str,
        request: &Request,
    ) -> Result<(), Failure> {
        if self.is_current_refresh(view, account, token)? || session.refresh == Refresh::Fixed {
            return Ok(());
        }
        let (_, action) = successor(session, token, &mut self.repeatable(account, token)?)?;
        match self.execute_as_system_for(account, action, request).await {
            Ok(_) | Err(Failure::Rejected(Rejection::BadRefreshToken)) => Ok(()),
            Err(failure) => Err(failure),
        }
    }
}
