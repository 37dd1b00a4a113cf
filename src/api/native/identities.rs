//! The identities of a user: the accounts at identity providers with which the user signs in.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::{Answer, Api, Call, Operation, find_user, providers, route};
use crate::app::permit::ReadUsers;
use crate::call::bad_id;
use crate::domain::federation::{FederationCommand, Identity, Provider, identity};
use crate::domain::{AccountId, Action, IdentityId, Principal, Read, Rejection, Reply, UserId};
use crate::http::problem::Problem;
use crate::reply::{self, Page, time};
use crate::signed::{OrOwn, ReaderOf, WriteProviders, WriteUsers, Writer, signed_command};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/identities", ReaderOf<ReadUsers> => list)
            .read("listIdentities", "Lists the identities of a user")
            .lists::<IdentityView>(),
        route!(POST "/v1/accounts/{account}/users/{user}/identities", Writer<WriteProviders> => add, user)
            .write("addIdentity", "Links an identity to a user")
            .about("Whoever signs in at the provider with this subject is then that user. The user gets an email about it.")
            .takes::<NewIdentity>(json!({"provider": "google", "subject": "110169484474386276334"}))
            .hands_out::<IdentityView>()
            .or_gives::<IdentityView>("The user already has this identity.")
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/users/{user}/identities/{identity}", Writer<OrOwn<WriteUsers>> => remove, user, identity)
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
    #[schema(format = Uuid)]
    id: String,
    /// The ID of the identity provider.
    provider: String,
    /// The user's ID at the provider.
    subject: String,
    /// When it was linked (RFC 3339).
    #[schema(format = DateTime)]
    created_at: String,
}

/// An identity to link.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewIdentity {
    /// The ID of the identity provider.
    provider: String,
    /// The user's ID at the provider: the claim `sub`; for Entra `TENANT_ID/OBJECT_ID`; for GitHub the numeric user ID.
    subject: String,
}

impl From<(Identity, Provider)> for IdentityView {
    fn from((identity, provider): (Identity, Provider)) -> Self {
        Self {
            id: identity.id.to_string(),
            provider: provider.id.to_string(),
            subject: identity.subject,
            created_at: time(identity.created_at),
        }
    }
}

async fn list(_: &Api, _: &Call, by: &ReaderOf<ReadUsers>) -> Answer {
    let ReaderOf { signed, about, permit } = by;
    let Principal::User(user) = about else { return Err(bad_id()) };
    let items = identity::of_user(permit.rows(), permit.account(), *user)?
        .into_iter()
        .map(IdentityView::from)
        .collect();
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &Page { items, next: None }))
}

async fn add(api: &Api, call: &Call, by: &Writer<WriteProviders>, user: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let (NewIdentity { provider, subject }, account) = (call.json()?, caller.account());
    let rows = api.app.rows_for(request).await?;
    let user = find_user(&rows, caller, user)?;
    let provider = providers::existing(&rows, account, &provider).map_err(|problem| {
        let unknown = Rejection::invalid("provider", "there is no identity provider with this ID");
        if problem.status() == StatusCode::NOT_FOUND { unknown.into() } else { problem }
    })?;
    let (id, provider) = (identity::id_of(provider.value.uid, &subject), provider.value.reference());
    let action = Action::Federation(FederationCommand::AddIdentity { user, provider, subject });
    let done = api.app.execute(&signed_command(call, caller, request, None, action)?, request).await?;
    let status = if done.reply == Reply::Changed(false) { StatusCode::OK } else { StatusCode::CREATED };
    Ok(reply::at(done.revision, status, &IdentityView::from(existing(&done.view, account, user, id)?)))
}

async fn remove(api: &Api, call: &Call, by: &Writer<OrOwn<WriteUsers>>, user: &str, id: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let rows = api.app.rows_for(request).await?;
    let (user, identity) = (find_user(&rows, caller, user)?, id.parse::<IdentityId>().map_err(|_| bad_id())?);
    let provider = existing(&rows, caller.account(), user, identity)?.1.id;
    let action = Action::Federation(FederationCommand::RemoveIdentity { user, provider, identity });
    let command = signed_command(call, caller, request, None, action)?;
    Ok(reply::empty(api.app.execute(&command, request).await?.revision))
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
