//! The identities of a user: the accounts at identity providers with which the user signs in.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::{Operation, find_user, providers, route};
use crate::app::permit::ReadUsers;
use crate::call::bad_id;
use crate::domain::federation::{FederationCommand, Identity, Provider, identity};
use crate::domain::{AccountId, Action, IdentityId, Principal, Read, Rejection, Reply, UserId};
use crate::fields::{ClientIdText, Rfc3339, UuidText};
use crate::handler::{Issued, Json, Listed, NewOrExisting, NoContent, Shown};
use crate::http::problem::Problem;
use crate::signed::{OrOwn, ReaderOf, WriteProviders, WriteUsers, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/identities" => list)
            .read("listIdentities", "Lists the identities of a user"),
        route!(POST "/v1/accounts/{account}/users/{user}/identities" => add, user)
            .write("addIdentity", "Links an identity to a user")
            .about("Whoever signs in at the provider with this subject is then that user. The user gets an email about it.")
            .example(json!({"provider": "google", "subject": "110169484474386276334"}))
            .if_existing("The user already has this identity.")
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/users/{user}/identities/{identity}" => remove, user, identity)
            .write("removeIdentity", "Removes an identity")
            .about(
                "The sessions that it opened end. Users cannot remove their own last way to sign in, or their identity at a \
                 provider that enforces SSO (`last_credential`).",
            )
            .refuses(&[409]),
    ]
}

/// A user's account at an identity provider.
#[derive(Serialize, ToSchema)]
#[schema(as = Identity)]
pub(crate) struct IdentityView {
    /// The identity's ID.
    id: UuidText,
    /// The ID of the identity provider.
    provider: String,
    /// The user's ID at the provider.
    subject: String,
    /// When it was linked (RFC 3339).
    created_at: Rfc3339,
}

/// An identity to link.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewIdentity {
    /// The ID of the identity provider.
    provider: ClientIdText,
    /// The user's ID at the provider: the claim `sub`; for Entra `TENANT_ID/OBJECT_ID`; for GitHub the numeric user ID.
    #[schema(min_length = 1, max_length = 255)]
    subject: String,
}

impl From<(Identity, Provider)> for IdentityView {
    fn from((identity, provider): (Identity, Provider)) -> Self {
        Self {
            id: UuidText::new(identity.id),
            provider: provider.id.to_string(),
            subject: identity.subject,
            created_at: Rfc3339::from(identity.created_at),
        }
    }
}

async fn list(by: ReaderOf<ReadUsers>) -> Result<Listed<IdentityView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::User(user) = about else { return Err(bad_id()) };
    let items = identity::of_user(permit.rows(), permit.account(), *user)?
        .into_iter()
        .map(IdentityView::from)
        .collect();
    Ok(Listed::whole(signed.rows.revision(), items))
}

async fn add(
    by: Writer<WriteProviders>,
    user: &str,
    body: Json<'_, NewIdentity>,
) -> Result<NewOrExisting<Issued<IdentityView>, Shown<IdentityView>>, Problem> {
    let NewIdentity { provider, subject } = body.parse()?;
    let account = by.account();
    let rows = by.read_rows().await?;
    let user = find_user(&rows, &by.caller, user)?;
    let provider = providers::existing(&rows, account, &provider).map_err(|problem| {
        let unknown = Rejection::invalid("provider", "there is no identity provider with this ID");
        if problem.status() == StatusCode::NOT_FOUND { unknown.into() } else { problem }
    })?;
    let id = identity::id_of(provider.value.uid, &subject);
    let provider = provider.value.reference();

    let action = Action::Federation(FederationCommand::AddIdentity { user, provider, subject });
    let done = by.execute(action).await?;

    let view = IdentityView::from(existing(&done.view, account, user, id)?);
    if done.reply == Reply::Changed(false) {
        return Ok(NewOrExisting::Existing(Shown::new(done.revision, &view)));
    }
    Ok(NewOrExisting::New(Issued::new(done.revision, &view)))
}

async fn remove(by: Writer<OrOwn<WriteUsers>>, user: &str, id: &str) -> Result<NoContent, Problem> {
    let rows = by.read_rows().await?;
    let user = find_user(&rows, &by.caller, user)?;
    let identity = id.parse::<IdentityId>().map_err(|_| bad_id())?;
    let provider = existing(&rows, by.account(), user, identity)?.1.id;

    let action = Action::Federation(FederationCommand::RemoveIdentity { user, provider, identity });
    Ok(NoContent(by.execute(action).await?.revision))
}

/// An identity of the user, with its provider.
pub fn existing(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    id: IdentityId,
) -> Result<(Identity, Provider), Problem> {
    identity::of_user(rows, account, user)?.into_iter().find(|(one, _)| one.id == id).ok_or_else(bad_id)
}
