//! Lets the tokens of an application call `/v1`.
//!
//! # Why a row marks the session
//! Audience and scopes cannot decide: any client could already register the API's URL as a resource, and get `iam:` scopes.

use serde::{Deserialize, Serialize};

use super::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, Permission, Read, Rejection, SessionId};

/// Which tokens of a client the API accepts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiAccess {
    /// Tokens from client credentials may do all that an API key of the service account may.
    pub service: bool,
    /// The most that the token of a user may do. Even an empty list allows `check` and reads about the user.
    pub user: Option<Vec<Permission>>,
}

/// Marks a session whose tokens are for the API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiSession {
    pub client: ClientId,
    /// [`ApiAccess::user`] at the sign-in; `None` for a service account.
    pub permissions: Option<Vec<Permission>>,
}

/// What the token of a user may do at most: what both lists cover, the one at the sign-in and the current one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Limit([Vec<Permission>; 2]);

impl Limit {
    pub fn covers(&self, permission: &str) -> bool {
        self.0.iter().all(|list| list.iter().any(|one| one.covers(permission)))
    }
}

pub fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Option<ApiAccess>, Rejection> {
    Ok(tables::CLIENT_API_ACCESS.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

/// The mark of a session.
pub fn mark_of(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
) -> Result<Option<ApiSession>, Rejection> {
    Ok(tables::API_SESSION.get(rows, account, session.uuid().as_bytes())?.map(|row| row.value))
}

/// The limit of a session, if an application uses it on behalf of a user.
pub fn limit_of(rows: &dyn Read, account: AccountId, session: SessionId) -> Result<Option<Limit>, Rejection> {
    let Some(ApiSession { client, permissions: Some(then) }) = mark_of(rows, account, session)? else {
        return Ok(None);
    };
    let now = of(rows, account, &client)?.and_then(|access| access.user).unwrap_or_default();
    Ok(Some(Limit([then, now])))
}
