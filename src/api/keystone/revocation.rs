//! Revokes tokens: ends one session (RFC 7009), or all sessions of the caller.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::caller::{Asker, Person, named};
use super::tokens::account_of_refresh;
use super::{Answer, Api, Call, Operation, route};
use crate::access::{Access, Authorized, Need};
use crate::domain::{AccountId, Action};
use crate::fields::PasswordText;
use crate::handler::Shown;
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::reply;
use crate::secret::Secret;
use conclave_cluster::state::View;

pub(super) fn operations() -> Vec<Operation> {
    let token = json!({"token": "an access or refresh token", "token_type_hint": "refresh_token"});
    vec![
        route!(POST "/api/v1/auth/revoke", Revoker => revoke)
            .write("keystoneRevoke", "Revokes a token, and ends its session")
            .about(
                "All tokens of the session become invalid. For an invalid token, the status is 200 too (RFC \
                 7009). Instead of an access token, a client can send its ID and secret, by HTTP Basic or in the \
                 body. To revoke a refresh token, the token itself is enough. The body is JSON or a form.",
            )
            .takes::<TokenForm>(token)
            .returns::<Shown<Message>>(),
        route!(POST "/api/v1/auth/logout", Leaver => logout)
            .write("keystoneLogout", "Ends all sessions of the user")
            .about("With a refresh token in the body instead of an access token, this ends only its session.")
            .may_take::<LogoutRequest>(json!({"refresh_token": "a refresh token"}))
            .returns::<Shown<LoggedOut>>(),
    ]
}

/// A token. The type that the client gives is ignored.
#[derive(Deserialize, ToSchema)]
#[schema(as = KeystoneToken)]
pub(super) struct TokenForm {
    /// The token that the request is about.
    pub(super) token: PasswordText,
    /// The kind of token, such as `refresh_token`. It is ignored.
    #[serde(alias = "tokenTypeHint")]
    #[expect(dead_code, reason = "typed all the same; RFC 7009 section 2.1 lets a server look at all kinds")]
    token_type_hint: Option<String>,
    /// The client ID, for a client that authenticates with its secret instead of an access token.
    #[serde(alias = "clientId")]
    #[expect(dead_code, reason = "read where the caller is found")]
    client_id: Option<String>,
    /// The client secret, unless it is sent by HTTP Basic.
    #[serde(alias = "clientSecret")]
    #[expect(dead_code, reason = "read where the caller is found")]
    client_secret: Option<PasswordText>,
}

/// For a logout after the access token has expired.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = KeystoneLogoutRequest)]
struct LogoutRequest {
    /// The refresh token whose session ends.
    #[serde(alias = "refreshToken", alias = "token")]
    refresh_token: Option<PasswordText>,
}

/// A caller whose only proof is a valid refresh token. Its holder could use the token, and so may also end its session.
#[derive(Debug)]
struct Holder {
    account: AccountId,
    token: Secret<String>,
    now: View,
}

impl Holder {
    /// The holder of the refresh token in the body, if the caller is not authenticated otherwise. Without such a token,
    /// returns `unknown`.
    async fn find(api: &Api, call: &Call, unknown: Problem) -> Result<Self, Problem> {
        if unknown.status() != StatusCode::UNAUTHORIZED {
            return Err(unknown);
        }
        // A body of another shape is ignored here.
        let LogoutRequest { refresh_token } = call.json_or_form().unwrap_or_default();
        let Some(token) = refresh_token else { return Err(unknown) };
        let Some(account) = account_of_refresh(call, &token)? else { return Err(unknown) };
        let now = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
        match api.app.session_of_token(&now, account, token.expose())? {
            Some(_) => Ok(Self { account, token: token.into(), now }),
            None => Err(unknown),
        }
    }

    /// Ends the session, and returns a revision at which it is ended.
    async fn leave(&self, api: &Api, call: &Call) -> Result<u64, Problem> {
        let request = call.request(self.account.as_str(), "")?;
        let ended =
            api.app.revoke_token(&self.now, self.account, self.token.expose(), None, &request).await?;
        Ok(ended.map_or(self.now.revision(), |ended| ended.revision))
    }
}

/// A caller that revokes a token.
#[derive(Debug)]
enum Revoker {
    Known(Asker),
    Holder(Holder),
}

impl Authorized for Revoker {
    const ACCESS: Access = Access::Bearer(Need::Nothing);

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        match Asker::authorize(api, call).await {
            Ok(asker) => Ok(Self::Known(asker)),
            Err(unknown) => Holder::find(api, call, unknown).await.map(Self::Holder),
        }
    }
}

/// A caller that logs out.
#[derive(Debug)]
enum Leaver {
    Person(Person),
    Holder(Holder),
}

impl Authorized for Leaver {
    const ACCESS: Access = Access::Bearer(Need::Nothing);

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        match Person::authorize(api, call).await {
            Ok(person) => Ok(Self::Person(person)),
            Err(unknown) => Holder::find(api, call, unknown).await.map(Self::Holder),
        }
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneMessage)]
pub(super) struct Message {
    /// A human-readable confirmation.
    pub(super) message: &'static str,
}

#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneLoggedOut)]
struct LoggedOut {
    /// A human-readable confirmation.
    message: &'static str,
    /// The number of sessions that were ended.
    sessions_terminated: usize,
}

async fn revoke(api: &Api, call: &Call, by: &Revoker) -> Answer {
    let revision = match by {
        Revoker::Holder(holder) => holder.leave(api, call).await?,
        Revoker::Known(asker) => {
            let body: TokenForm = call.json_or_form()?;
            let (account, actor) = (asker.account, &asker.actor);
            let request = call.request(account.as_str(), &asker.principal.to_string())?;
            let token = body.token.expose();
            let ended = api.app.revoke_token(&asker.now, account, token, Some(actor), &request).await?;
            if let Some(ended) = ended.filter(|ended| !ended.in_asker_name) {
                let owner = ended.owner.to_string();
                api.saw(call, (account, actor.clone()), "token.revoke", owner, true);
            }
            ended.map_or(asker.now.revision(), |ended| ended.revision)
        }
    };
    Ok(reply::at(revision, StatusCode::OK, &Message { message: "Token revoked successfully" }))
}

/// With an access token, this ends all sessions of the user, including those of the native API: the user may have lost
/// a device. With only a refresh token, because the access token has expired, it ends only that session.
async fn logout(api: &Api, call: &Call, by: &Leaver) -> Answer {
    let message = "Logged out successfully";
    let signed = match by {
        Leaver::Person(Person(signed)) => signed,
        Leaver::Holder(holder) => {
            let revision = holder.leave(api, call).await?;
            return Ok(reply::at(revision, StatusCode::OK, &LoggedOut { message, sessions_terminated: 1 }));
        }
    };
    let caller = &signed.caller;
    let request = named(call, caller)?;
    let principal = caller.principal();
    let open = api.app.list_sessions(&signed.now, caller.account(), principal).await?;
    let command = caller.command(&request, Vec::new(), Action::EndSessions { principal, except: None });
    let done = api.app.execute(&command, &request).await?;
    let body = LoggedOut { message, sessions_terminated: open.len() };
    Ok(reply::at(done.revision, StatusCode::OK, &body))
}
