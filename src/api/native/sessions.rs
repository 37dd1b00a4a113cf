//! Sessions: lists the sessions of a principal, and ends one or all.

use serde::Serialize;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::{Answer, Api, Call, Operation, find_for_writing, route};
use crate::app::permit::ReadSessions;
use crate::call::bad_id;
use crate::domain::session::{Method, Refresh, Session};
use crate::domain::{Action, SessionId};
use crate::reply::{self, Page, time};
use crate::signed::{EndSessions, OrOwn, ReaderOf, Varied, Writer, signed_command};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/sessions", ReaderOf<ReadSessions> => list)
            .read("listUserSessions", "Lists the active sessions of a user")
            .lists::<SessionView>(),
        route!(GET "/v1/accounts/{account}/service-accounts/{service}/sessions", ReaderOf<ReadSessions> => list)
            .read("listServiceAccountSessions", "Lists the active sessions of a service account")
            .lists::<SessionView>(),
        route!(DELETE "/v1/accounts/{account}/users/{user}/sessions", Writer<OrOwn<EndSessions>> => end_all, "users", user)
            .write("endUserSessions", "Ends all sessions of a user")
            .about("After the response, every node rejects their tokens."),
        route!(DELETE "/v1/accounts/{account}/service-accounts/{service}/sessions", Writer<OrOwn<EndSessions>> => end_all, "service-accounts", service)
            .write("endServiceAccountSessions", "Ends all sessions of a service account")
            .about("After the response, every node rejects their tokens."),
        route!(DELETE "/v1/accounts/{account}/sessions/{session}", Writer<Varied> => end, session)
            .write("endSession", "Ends a session; `me` signs out")
            .about("After the response, every node rejects its tokens."),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Session)]
pub(super) struct SessionView {
    /// The session's ID.
    #[schema(format = Uuid)]
    id: String,
    /// How it was authenticated: `password`, `passkey`, `mail_code`, `identity_provider`, `api_key`, `client_secret` or
    /// `federated_credential`.
    method: &'static str,
    /// The kind of its refresh token: `none`, `fixed` or `rotating`.
    refresh: &'static str,
    /// When the sign-in happened (RFC 3339).
    #[schema(format = DateTime)]
    opened_at: String,
    /// When the session was last refreshed or opened (RFC 3339).
    #[schema(format = DateTime)]
    used_at: String,
    /// When the session expires (RFC 3339).
    #[schema(format = DateTime)]
    expires_at: String,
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
            id: session.id.to_string(),
            method,
            refresh,
            opened_at: time(session.opened_at),
            used_at: time(session.used_at),
            expires_at: time(session.expires_at),
            is_current: session.id == current,
        }
    }
}

async fn list(api: &Api, _: &Call, by: &ReaderOf<ReadSessions>) -> Answer {
    let ReaderOf { signed, about, permit } = by;
    let sessions = api.app.list_sessions(permit.rows(), permit.account(), *about).await?;
    let current = signed.caller.session();
    let items = sessions.iter().map(|session| SessionView::new(session, current)).collect();
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &Page { items, next: None }))
}

/// `me` instead of an id means the caller's own session: signing out.
async fn end(api: &Api, call: &Call, by: &Writer<Varied>, text: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let session = match text {
        "me" => caller.session(),
        id => id.parse().map_err(|_| bad_id())?,
    };
    let command = signed_command(call, caller, request, None, Action::EndSession { session })?;
    Ok(reply::empty(api.app.execute(&command, request).await?.revision))
}

async fn end_all(
    api: &Api,
    call: &Call,
    by: &Writer<OrOwn<EndSessions>>,
    principals: &str,
    principal: &str,
) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let principal = find_for_writing(api, call, caller, principals, principal).await?;
    let action = Action::EndSessions { principal, except: None };
    let command = signed_command(call, caller, request, None, action)?;
    Ok(reply::empty(api.app.execute(&command, request).await?.revision))
}
