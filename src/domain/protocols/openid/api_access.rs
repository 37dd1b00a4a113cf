//! Lets the tokens of an application call `/v1`.
//!
//! # Why a row marks the session
//! Audience and scopes cannot decide: any client could already register the API's URL as a resource, and get `iam:` scopes.

use serde::{Deserialize, Serialize};

use super::client::ClientId;
use super::session::ClientSession;
use crate::rows::tables;
use crate::{AccountId, Context, Label, Permission, Read, Rejection, SessionId};

/// The scope that requests tokens for the API.
pub const SCOPE: &str = "conclave";
/// The only audience of these tokens.
pub const AUDIENCE: &str = "urn:conclave:api";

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
pub struct Limit {
    session: SessionId,
    lists: [Vec<Permission>; 2],
}

impl ApiAccess {
    /// Whether the API accepts tokens of users, or else those from client credentials.
    pub const fn allows(&self, is_of_user: bool) -> bool {
        if is_of_user { self.user.is_some() } else { self.service }
    }
}

impl ApiSession {
    pub const fn is_of_user(&self) -> bool {
        self.permissions.is_some()
    }

    /// The limit of the session with this mark; `None` for a service account.
    pub fn limit(
        &self,
        rows: &dyn Read,
        account: AccountId,
        session: SessionId,
    ) -> Result<Option<Limit>, Rejection> {
        let Some(then) = &self.permissions else { return Ok(None) };
        let now = of(rows, account, &self.client)?.and_then(|access| access.user).unwrap_or_default();
        Ok(Some(Limit { session, lists: [then.clone(), now] }))
    }
}

impl Limit {
    pub fn covers(&self, permission: &str) -> bool {
        self.lists.iter().all(|list| list.iter().any(|one| one.covers(permission)))
    }

    /// Whether this is the session of the token.
    pub(crate) fn is_of(&self, session: SessionId) -> bool {
        self.session == session
    }
}

/// The rejection of an application that tries what only its user may do.
pub fn not_in_person() -> Rejection {
    Rejection::Forbidden("the user's own session, not the token of an application,".to_owned())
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
    let Some(mark) = mark_of(rows, account, session)? else { return Ok(None) };
    mark.limit(rows, account, session)
}

/// Whether these scopes ask for tokens for the API.
pub fn has_scope(scopes: &[Label]) -> bool {
    scopes.iter().any(|scope| scope.as_str() == SCOPE)
}

/// Stores the mark of a new session, if it gets one.
pub(super) fn mark(context: &mut Context<'_>, id: SessionId, own: &ClientSession) -> Result<(), Rejection> {
    let Some(mark) = choose_mark(context.rows, context.account, own)? else { return Ok(()) };
    tables::API_SESSION.put(context.rows, context.account, id.uuid().as_bytes(), &mark)
}

/// A new session gets a mark if it has the scope and its client has that access. An exchanged token is never for the API.
pub(super) fn choose_mark(
    rows: &dyn Read,
    account: AccountId,
    own: &ClientSession,
) -> Result<Option<ApiSession>, Rejection> {
    if !has_scope(&own.scopes) || own.is_delegated || own.key.is_some() || !own.resources.is_empty() {
        return Ok(None);
    }

    let access = of(rows, account, &own.client)?.unwrap_or_default();
    let is_of_user = own.parent.is_some();
    let is_allowed = access.allows(is_of_user);
    let permissions = access.user.filter(|_| is_of_user);
    Ok(is_allowed.then(|| ApiSession { client: own.client.clone(), permissions }))
}

/// Whether the session is marked, but its client no longer has that access.
pub(super) fn is_withdrawn(
    rows: &dyn Read,
    account: AccountId,
    id: SessionId,
    own: &ClientSession,
) -> Result<bool, Rejection> {
    if !has_scope(&own.scopes) {
        return Ok(false);
    }
    let Some(mark) = mark_of(rows, account, id)? else { return Ok(false) };
    Ok(!of(rows, account, &mark.client)?.is_some_and(|access| access.allows(mark.is_of_user())))
}
