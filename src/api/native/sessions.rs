//! Sessions: lists the sessions of a principal, and ends one or all.

use serde::Serialize;
use utoipa::ToSchema;

use super::{Api, Operation, route};
use crate::app::permit::ReadSessions;
use crate::call::bad_id;
use crate::domain::session::{Method, Refresh, Session};
use crate::domain::{Action, SessionId};
use crate::fields::{Rfc3339, UuidText};
use crate::handler::{Listed, NoContent};
use crate::http::problem::Problem;
use crate::signed::{EndSessions, OrOwn, ReaderOf, Varied, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/sessions" => list)
            .read("listUserSessions", "Lists the active sessions of a user"),
        route!(GET "/v1/accounts/{account}/service-accounts/{service}/sessions" => list)
            .read("listServiceAccountSessions", "Lists the active sessions of a service account"),
        route!(DELETE "/v1/accounts/{account}/users/{user}/sessions" => end_all, "users", user)
            .write("endUserSessions", "Ends all sessions of a user")
            .about("After the response, every node rejects their tokens."),
        route!(DELETE "/v1/accounts/{account}/service-accounts/{service}/sessions" => end_all, "service-accounts", service)
            .write("endServiceAccountSessions", "Ends all sessions of a service account")
            .about("After the response, every node rejects their tokens."),
        route!(DELETE "/v1/accounts/{account}/sessions/{session}" => end, session)
            .write("endSession", "Ends a session; `me` signs out")
            .about("After the response, every node rejects its tokens."),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Session)]
pub(super) struct SessionView {
    /// The session's ID.
    id: UuidText,
    /// How it was authenticated: `password`, `passkey`, `mail_code`, `identity_provider`, `api_key`, `client_secret` or
    /// `federated_credential`.
    method: &'static str,
    /// The kind of its refresh token: `none`, `fixed` or `rotating`.
    refresh: &'static str,
    /// When the sign-in happened (RFC 3339).
    opened_at: Rfc3339,
    /// When the session was last refreshed or opened (RFC 3339).
    used_at: Rfc3339,
    /// When the session expires (RFC 3339).
    expires_at: Rfc3339,
    /// Whether it is the session of the caller.
    is_current: bool,
}

impl SessionView {
    pub(super) fn new(session: &Session, current: SessionId) -> Self {
        let method = match session.method {
            Method::Password => "password",
            Method::Passkey => "passkey",
            Method::MailCode => "mail_code",
            Method::Provider(_) => "identity_provider",
            Method::ApiKey(_) => "api_key",
            Method::ClientSecret => "client_secret",
            Method::Workload(_) => "federated_credential",
        };
        let refresh = match session.refresh {
            Refresh::None => "none",
            Refresh::Fixed => "fixed",
            Refresh::Rotating { .. } | Refresh::Family(_) => "rotating",
        };
        Self {
            id: UuidText::new(session.id),
            method,
            refresh,
            opened_at: Rfc3339::from(session.opened_at),
            used_at: Rfc3339::from(session.used_at),
            expires_at: Rfc3339::from(session.expires_at),
            is_current: session.id == current,
        }
    }
}

async fn list(by: ReaderOf<ReadSessions>, api: &Api) -> Result<Listed<SessionView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let sessions = api.app.list_sessions(permit.rows(), permit.account(), *about).await?;
    let current = signed.caller.session();
    let items = sessions.iter().map(|session| SessionView::new(session, current)).collect();
    Ok(Listed::whole(signed.rows.revision(), items))
}

/// `me` instead of an id means the caller's own session: signing out.
async fn end(by: Writer<Varied>, text: &str) -> Result<NoContent, Problem> {
    let session = match text {
        "me" => by.caller.session(),
        id => id.parse().map_err(|_| bad_id())?,
    };

    let done = by.execute(Action::EndSession { session }).await?;
    Ok(NoContent(done.revision))
}

async fn end_all(
    by: Writer<OrOwn<EndSessions>>,
    principals: &str,
    principal: &str,
) -> Result<NoContent, Problem> {
    let principal = by.resolve_principal(principals, principal).await?;
    let action = Action::EndSessions { principal, except: None };
    let done = by.execute(action).await?;
    Ok(NoContent(done.revision))
}
