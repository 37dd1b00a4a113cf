//! Federated credentials of clients: the tokens of platforms that a client may send in place of a secret.

pub(crate) mod body;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::clients::client_id;
use super::{Api, Call, Operation, route};
use crate::app::openid::workload::Verdict;
use crate::app::permit::ReadClients;
use crate::call::bad_id;
use crate::domain::openid::federated::{self, FederatedCredential, FederatedCredentialId};
use crate::domain::openid::{OpenIdCommand, client};
use crate::domain::{Action, Reply};
use crate::fields::{PasswordText, Rfc3339, UuidText};
use crate::handler::{Issued, Json, Listed, NoContent, Shown};
use crate::http::problem::Problem;
use crate::signed::{Reader, WriteClients, Writer};
use body::{ClaimValues, CredentialBody};

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({
        "label": "Deploy",
        "issuer": "https://token.actions.githubusercontent.com",
        "claims": {"repository_id": "456789", "ref": ["refs/heads/main", "refs/tags/*"], "event_name": "push"},
    });
    vec![
        route!(GET "/v1/accounts/{account}/clients/{client}/federated-credentials" => list, client)
            .read("listFederatedCredentials", "Lists the federated credentials of a client")
            .about("The oldest comes first."),
        route!(POST "/v1/accounts/{account}/clients/{client}/federated-credentials" => create, client)
            .write("createFederatedCredential", "Lets a client authenticate with the tokens of a platform")
            .about(
                "A CI job or a pod then sends its platform's token as `client_assertion`, in place of a secret. It \
                 requires the same as creating a secret. A confidential client has at most 20.",
            )
            .example(new)
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/clients/{client}/federated-credentials/{credential}" => remove, client, credential)
            .write("deleteFederatedCredential", "Deletes a federated credential")
            .about("The client-credentials sessions that it has opened end on every node before the response."),
        route!(POST "/v1/accounts/{account}/clients/{client}/federated-credentials/test" => test, client)
            .read("testFederatedCredentials", "Shows which federated credentials accept a token, or which rule fails")
            .about("It opens no session, and does not use up a single-use token.")
            .example(json!({"token": "HEADER.PAYLOAD.SIGNATURE"})),
    ]
}

/// A federated credential. It cannot be changed: create another one, and delete this one.
#[derive(Serialize, ToSchema)]
#[schema(as = FederatedCredential)]
struct CredentialView {
    /// The credential's ID.
    id: UuidText,
    /// A name for people, unique in the client.
    label: String,
    /// The exact `iss` of the tokens.
    issuer: String,
    /// The claims that a token must have, each with its value or its alternatives.
    claims: BTreeMap<String, ClaimValues>,
    /// What `aud` must contain. If missing, it is the account's issuer.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    audience: Option<String>,
    /// The URL of the issuer's keys. Without it and `jwks`, they are found by OIDC discovery.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    jwks_uri: Option<String>,
    /// The issuer's public keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, value_type = Object)]
    jwks: Option<Value>,
    /// Whether each token is accepted only once.
    single_use: bool,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// Only if it names no tenant of a shared issuer: what it lacks. Such a credential accepts no token, so replace it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    warning: Option<String>,
}

/// A token to test.
#[derive(Deserialize, ToSchema)]
#[schema(as = FederatedTokenTestRequest)]
#[serde(deny_unknown_fields)]
struct TestRequest {
    /// The platform's token, as a job would send it in `client_assertion`. It is neither stored nor logged.
    token: PasswordText,
}

/// What the federated credentials of a client say about a token.
#[derive(Serialize, ToSchema)]
#[schema(as = FederatedTokenTest)]
struct TestView {
    /// Whether one of them accepts the token.
    accepted: bool,
    /// One result for each credential, the oldest first.
    results: Vec<VerdictView>,
}

/// What one federated credential says about a token.
#[derive(Serialize, ToSchema)]
#[schema(as = FederatedTokenResult)]
struct VerdictView {
    /// The credential's ID.
    credential: UuidText,
    /// The credential's label.
    label: String,
    /// Whether it accepts the token.
    accepted: bool,
    /// The first rule that the token fails: `format`, `issuer`, `audience`, `expiry`, `claim`, `tenant`, `keys`, `signature` or
    /// `single_use`. `null` if it is accepted.
    #[schema(required = true)]
    failed_rule: Option<&'static str>,
    /// A sentence for people. Its wording may change between releases.
    reason: String,
}

impl CredentialView {
    fn new(credential: &FederatedCredential) -> Self {
        let CredentialBody { label, issuer, claims, audience, jwks_uri, jwks, single_use } =
            CredentialBody::new(&credential.trust);
        let id = UuidText::new(credential.id);
        let created_at = Rfc3339::from(credential.created_at);
        let warning = credential.trust.find_tenancy_fault();
        Self {
            id,
            label: label.into(),
            issuer,
            claims,
            audience,
            jwks_uri,
            jwks,
            single_use,
            created_at,
            warning,
        }
    }
}

impl VerdictView {
    fn new(verdict: &Verdict) -> Self {
        Self {
            credential: UuidText::new(verdict.credential),
            label: verdict.label.to_string(),
            accepted: verdict.mismatch.is_none(),
            failed_rule: verdict.mismatch.as_ref().map(|mismatch| mismatch.rule.name()),
            reason: verdict.reason().to_owned(),
        }
    }
}

async fn list(by: Reader<ReadClients>, client: &str) -> Result<Listed<CredentialView>, Problem> {
    let rows = by.permit.rows();
    let account = by.permit.account();
    let id = client_id(client)?;
    client::find(rows, account, &id)?.ok_or_else(bad_id)?;

    let items: Vec<_> = federated::list(rows, account, &id)?.iter().map(CredentialView::new).collect();
    Ok(Listed::whole(rows.revision(), items))
}

async fn create(
    by: Writer<WriteClients>,
    client: &str,
    body: Json<'_, CredentialBody>,
) -> Result<Issued<CredentialView>, Problem> {
    let trust = body.parse()?.parse()?;
    let client = client_id(client)?;

    let (id, done) = by.app.add_federated_credential(&by.caller, client.clone(), trust, &by.request).await?;
    let stored = federated::find(&done.view, by.account(), &client, id)?.ok_or_else(bad_id)?;
    Ok(Issued::new(done.revision, &CredentialView::new(&stored)))
}

async fn remove(by: Writer<WriteClients>, client: &str, credential: &str) -> Result<NoContent, Problem> {
    let credential = FederatedCredentialId(credential.parse().map_err(|_| bad_id())?);
    let action = OpenIdCommand::DeleteFederatedCredential { client: client_id(client)?, credential };

    let done = by.execute(Action::OpenId(action)).await?;
    // A mistyped ID must not look like a revocation.
    if done.reply == Reply::Changed(false) {
        return Err(bad_id());
    }
    Ok(NoContent(done.revision))
}

async fn test(
    by: Reader<ReadClients>,
    api: &Api,
    call: &Call,
    client: &str,
    body: Json<'_, TestRequest>,
) -> Result<Shown<TestView>, Problem> {
    let rows = by.permit.rows();
    let account = by.permit.account();
    let TestRequest { token } = body.parse()?;
    let client = client_id(client)?;

    let request = call.request_once();
    let verdicts =
        api.app.test_federated_credentials(rows, account, &client, token.expose(), &request).await?;
    let results: Vec<_> = verdicts.iter().map(VerdictView::new).collect();
    let accepted = results.iter().any(|result| result.accepted);
    Ok(Shown::new(rows.revision(), &TestView { accepted, results }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Timestamp;

    #[test]
    fn a_stored_credential_that_trusts_strangers_has_a_warning() {
        for (claim, is_warned) in [("pipeline_slug", true), ("organization_slug", false)] {
            let body =
                json!({"label": "Build", "issuer": "https://agent.buildkite.com", "claims": {claim: "shop"}});
            let trust = serde_json::from_value::<CredentialBody>(body).unwrap().parse().unwrap();
            let id = FederatedCredentialId(uuid::Uuid::nil());

            let view = CredentialView::new(&FederatedCredential { id, trust, created_at: Timestamp(0) });
            assert_eq!(
                view.warning.is_some_and(|text| text.contains("`organization_id`")),
                is_warned,
                "{claim}"
            );
        }
    }
}
