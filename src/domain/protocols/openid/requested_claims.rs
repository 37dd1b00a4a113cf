//! The claims that a client has requested by name, beyond those of its scopes (OpenID Connect Core, section 5.5).

use serde::{Deserialize, Serialize};

use super::expiry::{self, Expires};
use super::session::CODE_LIFETIME;
use crate::rows::tables;
use crate::{AccountId, Context, Label, Lifetime, Read, Rejection, Reply, SessionId, Timestamp};

/// The names, by where the client wants them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestedClaims {
    pub id_token: Vec<Label>,
    pub userinfo: Vec<Label>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionClaims {
    pub claims: RequestedClaims,
    pub expires_at: Timestamp,
}

impl Expires for SessionClaims {
    fn expires_at(&self) -> Timestamp {
        self.expires_at
    }
}

pub fn of(rows: &dyn Read, account: AccountId, session: SessionId) -> Result<RequestedClaims, Rejection> {
    let found = tables::SESSION_CLAIMS.get(rows, account, session.uuid().as_bytes())?;
    Ok(found.map_or_default(|row| row.value.claims))
}

/// Stores them for a session with this lifetime, which a code is about to open.
pub(super) fn note(
    context: &mut Context<'_>,
    session: SessionId,
    claims: &RequestedClaims,
    lifetime: Lifetime,
) -> Result<Reply, Rejection> {
    let key = session.uuid().as_bytes();
    if tables::SESSION_CLAIMS.has(context.rows, context.account, key) {
        return Ok(Reply::Changed(false));
    }

    let expires_at = context.at.plus(CODE_LIFETIME).plus(lifetime);
    expiry::put(
        context,
        &tables::SESSION_CLAIMS,
        key,
        &SessionClaims { claims: claims.clone(), expires_at },
    )?;
    Ok(Reply::Changed(true))
}
