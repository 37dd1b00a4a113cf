//! The applications that use a user's account, with the scopes of each.

use serde::Serialize;
use utoipa::ToSchema;

use super::clients::resolve_client;
use super::memberships::Changed;
use super::{Api, Operation, route};
use crate::app::permit::ReadClients;
use crate::call::bad_id;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::consent::{self, Consent};
use crate::domain::{Action, Principal, Reply};
use crate::fields::Rfc3339;
use crate::handler::{Listed, Shown};
use crate::http::problem::Problem;
use crate::signed::{OrOwn, ReaderOf, WriteClients, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/consents" => list)
            .read("listUserConsents", "Lists a user's consents")
            .about(
                "The clients that the user has consented to, and those that need no consent and that the user is \
                 signed in to.",
            ),
        route!(DELETE "/v1/accounts/{account}/users/{user}/consents/{client}" => withdraw, user, client)
            .write("withdrawUserConsent", "Revokes a user's consent for a client, and ends the user's sessions with it")
            .about("If the client requires consent, the user is asked again at the next sign-in."),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Consent)]
pub(super) struct ConsentView {
    /// The client ID (`client_id` in OIDC). For a dynamic client, a short form of it. Both revoke the consent.
    client: String,
    /// The name that users see.
    name: String,
    /// The scopes that the user has granted.
    scopes: Vec<String>,
    /// The APIs that the client gets tokens for.
    resources: Vec<String>,
    /// When the user gave consent or, if the client needs none, signed in (RFC 3339).
    given_at: Rfc3339,
}

impl ConsentView {
    pub(super) fn new(client: &ClientId, consent: &Consent) -> Self {
        Self {
            client: client.to_string(),
            name: consent.client_name.to_string(),
            scopes: consent.scopes.iter().map(ToString::to_string).collect(),
            resources: consent.resources.iter().map(ToString::to_string).collect(),
            given_at: Rfc3339::from(consent.given_at),
        }
    }
}

async fn list(by: ReaderOf<ReadClients>, api: &Api) -> Result<Listed<ConsentView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::User(user) = about else { return Err(bad_id()) };
    let connected = consent::connected(permit.rows(), permit.account(), *user, api.app.now(&signed.rows))?;
    let items = connected.iter().map(|(client, consent)| ConsentView::new(client, consent)).collect();
    Ok(Listed::whole(signed.rows.revision(), items))
}

async fn withdraw(
    by: Writer<OrOwn<WriteClients>>,
    user: &str,
    client: &str,
) -> Result<Shown<Changed>, Problem> {
    let found = by.resolve_principal("users", user).await?;
    let Principal::User(user) = found else { return Err(bad_id()) };
    let rows = by.read_rows().await?;
    let client = resolve_client(&by.app, &rows, by.account(), client)?;

    let command = if by.caller.principal() == found {
        OpenIdCommand::Disconnect { client }
    } else {
        OpenIdCommand::Withdraw { user, client }
    };
    let done = by.execute(Action::OpenId(command)).await?;
    Ok(Shown::new(done.revision, &Changed { changed: done.reply != Reply::Changed(false) }))
}
