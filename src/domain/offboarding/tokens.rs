//! How long the access tokens of a leaver outlive their sessions, at an API that verifies them offline.

use super::record::Report;
use crate::openid::{client, session as client_session};
use crate::session::{self, Refresh, Session, TokenProfile};
use crate::{AccountId, Principal, Read, Rejection, Timestamp};

/// When the last access token of the user expires; `None` if all have, or the user is active. Reads all sessions of the user.
pub fn find_last_expiry(
    rows: &dyn Read,
    account: AccountId,
    report: &Report,
    now: Timestamp,
) -> Result<Option<Timestamp>, Rejection> {
    let Some(ended_at) = report.ended_at else { return Ok(None) };

    let mut last = now;
    for session in session::stored(rows, account, &Principal::User(report.user))? {
        // A refresh token that does not rotate is used without a write.
        let issued_at = if session.refresh == Refresh::Fixed {
            session.ended_at.unwrap_or(ended_at).min(ended_at)
        } else {
            session.used_at
        };

        let expires_at = issued_at.plus(session.grant.access).min(session.expires_at);
        if last < expires_at && has_access_tokens(rows, account, &session)? {
            last = expires_at;
        }
    }
    Ok((now < last).then_some(last))
}

fn has_access_tokens(rows: &dyn Read, account: AccountId, session: &Session) -> Result<bool, Rejection> {
    match session.grant.profile {
        TokenProfile::Native | TokenProfile::Keystone => Ok(true),
        TokenProfile::Browser => Ok(false),
        TokenProfile::OpenId => {
            let Some(own) = client_session::find(rows, account, session.id)? else { return Ok(true) };
            // A client for SAML or forward auth alone has no grants.
            let client = client::find(rows, account, &own.client)?;
            Ok(own.is_delegated || client.is_none_or(|row| !row.value.grants.is_empty()))
        }
    }
}
