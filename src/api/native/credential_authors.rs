//! Shows who has set the credentials of a user or a service account, and confirms them.

use serde::Serialize;
use utoipa::ToSchema;

use super::{Api, Operation, route};
use crate::app::permit::{ReadServices, ReadUsers};
use crate::domain::credential::CredentialCommand;
use crate::domain::credential::authorship::{self, Authorship};
use crate::domain::credential::machine::MachineCredential;
use crate::domain::{Action, Principal};
use crate::fields::UuidText;
use crate::handler::{Listed, NoContent};
use crate::http::problem::Problem;
use crate::signed::{ReaderOf, WriteServices, WriteUsers, Writer};

const LIST: &str = "New administrative rights revoke a credential if one of its authors could not have granted them. What a holder \
                    of `*` has set or confirmed is not listed.";
const CONFIRM: &str = "You vouch that only their owner has them. You and any authors of your own credentials replace their \
                       authors. So they stay when anybody grants rights that each of you could grant. \
                       Only a user can confirm, with the rights to set them, and never their own.";

pub(super) fn of_users() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/credential-authors" => list_of_user)
            .read("listUserCredentialAuthors", "Lists who has set the credentials of a user")
            .about(LIST),
        route!(POST "/v1/accounts/{account}/users/{user}/confirm-credentials" => confirm_user, user)
            .write("confirmUserCredentials", "Confirms the credentials that somebody else has set for a user")
            .about(CONFIRM),
    ]
}

pub(super) fn of_services() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/service-accounts/{service}/credential-authors" => list_of_service)
            .read("listServiceAccountCredentialAuthors", "Lists who has set the credentials of a service account and its clients")
            .about(LIST),
        route!(POST "/v1/accounts/{account}/service-accounts/{service}/confirm-credentials" => confirm_service, service)
            .write("confirmServiceAccountCredentials", "Confirms the credentials of a service account and its clients")
            .about(CONFIRM),
    ]
}

/// A credential that somebody without `*` may know.
#[derive(Serialize, ToSchema)]
#[schema(as = CredentialAuthors)]
struct AuthorsView {
    /// `api_key`, `client_secret`, `public_keys` (`jwks` or `jwks_uri`), `federated_credential`, or `user` for all credentials of
    /// a user.
    kind: &'static str,
    /// The ID of the API key, the secret or the federated credential.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id: Option<UuidText>,
    /// The ID of the client that has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    client: Option<String>,
    /// Who has set it, and who may have signed in as them: `user/ID` or `service-account/ID`.
    authors: Vec<String>,
    /// Whether it is from an earlier release, or an application has set it for a user.
    has_unknown_author: bool,
    /// Whether its owner has administrative rights, and an author is unknown or could not set it today. Replace or confirm it.
    at_risk: bool,
}

impl AuthorsView {
    fn new(found: &Authorship) -> Self {
        Self {
            kind: found.credential.map_or("user", MachineCredential::kind),
            id: found.credential.and_then(MachineCredential::id).map(UuidText::new),
            client: found.client.as_ref().map(ToString::to_string),
            authors: found.authors.principals.iter().map(Principal::to_string).collect(),
            has_unknown_author: found.authors.has_unknown,
            at_risk: found.is_at_risk,
        }
    }
}

async fn list_of_user(by: ReaderOf<ReadUsers>, api: &Api) -> Result<Listed<AuthorsView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let found = authorship::list(permit.rows(), permit.account(), *about, api.app.now(&signed.rows))?;
    Ok(Listed::whole(signed.rows.revision(), found.iter().map(AuthorsView::new).collect()))
}

async fn confirm_user(by: Writer<WriteUsers>, text: &str) -> Result<NoContent, Problem> {
    let user = by.resolve_principal("users", text).await?;
    Ok(NoContent(by.execute(Action::Credential(CredentialCommand::Confirm(user))).await?.revision))
}

async fn list_of_service(by: ReaderOf<ReadServices>, api: &Api) -> Result<Listed<AuthorsView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let found = authorship::list(permit.rows(), permit.account(), *about, api.app.now(&signed.rows))?;
    Ok(Listed::whole(signed.rows.revision(), found.iter().map(AuthorsView::new).collect()))
}

async fn confirm_service(by: Writer<WriteServices>, text: &str) -> Result<NoContent, Problem> {
    let service = by.resolve_principal("service-accounts", text).await?;
    Ok(NoContent(by.execute(Action::Credential(CredentialCommand::Confirm(service))).await?.revision))
}
