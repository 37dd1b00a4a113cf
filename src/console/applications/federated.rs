//! Federated credentials of an application: a workload signs in with its platform's token, and stores no secret.

mod form;
mod platform;
mod token_test;

use askama::Template;
use askama::filters::HtmlSafe;

use super::detail::Context;
use super::kind::Kind;
use super::{existing, page_of};
use crate::api::call::bad_id;
use crate::api::{Answer, Route};
use crate::domain::authority::permission;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::ClientType;
use crate::domain::openid::federated::{self, FederatedCredential, FederatedCredentialId, IssuerKeys};
use crate::domain::{Action, Timestamp, level};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::{Page, page};
use crate::time::Moment;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/applications/{client}/add-federated-credential", permission::WRITE_CLIENTS => form::open),
        page!(POST "/console/{account}/applications/{client}/add-federated-credential/{kind}", permission::WRITE_CLIENTS => form::add, kind),
        page!(GET "/console/{account}/applications/{client}/federated-credentials/{credential}", permission::WRITE_CLIENTS => ask_to_delete),
        page!(POST "/console/{account}/applications/{client}/federated-credentials/{credential}", by_apply => delete),
        page!(GET "/console/{account}/applications/{client}/test-token", permission::READ_CLIENTS => token_test::open),
        page!(POST "/console/{account}/applications/{client}/test-token", permission::READ_CLIENTS => token_test::run),
    ]
}

/// The list on the tab Settings.
#[derive(Template)]
#[template(path = "federated_credentials.html", config = "pages/askama.toml")]
pub(super) struct FederatedPanel {
    here: String,
    rows: Vec<CredentialRow>,
    may_write: bool,
    may_edit: bool,
}

impl HtmlSafe for FederatedPanel {}

struct CredentialRow {
    id: FederatedCredentialId,
    label: String,
    issuer: String,
    /// What a token must have: each claim, with its alternatives.
    claims: Vec<(String, Vec<String>)>,
    /// Where the keys come from, and whether a token works only once.
    terms: String,
    created: Moment,
    /// What it lacks, if it accepts the tokens of strangers.
    warning: Option<String>,
}

impl FederatedPanel {
    /// `None` for an application that cannot use federated credentials.
    pub(super) fn new(context: &Context<'_>) -> Result<Option<Self>, Problem> {
        let Context { page, rows, client, kind, may_edit, .. } = *context;
        let credentials = federated::list(rows, page.account, &client.id)?;
        let is_offered = client.client_type == ClientType::Confidential
            && kind != Kind::Ldap
            && !context.is_fapi()
            && level::of(rows)? >= level::WORKLOADS;
        if credentials.is_empty() && !is_offered {
            return Ok(None);
        }

        Ok(Some(Self {
            here: context.here(),
            rows: credentials.into_iter().map(|one| CredentialRow::new(one, page.now())).collect(),
            may_write: page.holds(permission::WRITE_CLIENTS)?,
            may_edit,
        }))
    }
}

impl CredentialRow {
    fn new(credential: FederatedCredential, now: Timestamp) -> Self {
        let FederatedCredential { id, trust, created_at } = credential;
        let keys = match &trust.keys {
            IssuerKeys::Discovery => "Keys by discovery".to_owned(),
            IssuerKeys::At(url) => format!("Keys from {}", url.as_str()),
            IssuerKeys::Inline(_) => "Pasted keys".to_owned(),
        };
        let warning = trust.find_tenancy_fault().map(|fault| fault.replace('`', ""));
        let audience = trust.audience.map(|audience| ("aud".to_owned(), vec![audience.to_string()]));
        Self {
            id,
            label: trust.label.to_string(),
            issuer: trust.issuer.as_str().to_owned(),
            claims: trust.claims.into_iter().chain(audience).collect(),
            terms: if trust.is_single_use { format!("{keys} · Single use") } else { keys },
            created: Moment::new(created_at, now),
            warning,
        }
    }
}

fn id_in_path(page: &Page<'_>) -> Result<FederatedCredentialId, Problem> {
    Ok(FederatedCredentialId(page.call.parameter("credential").parse().map_err(|_| bad_id())?))
}

async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let id = id_in_path(page)?;
    let missing =
        || Problem::not_found("This federated credential does not exist. It may have been deleted.");
    let credential = federated::find(page.view, page.account, &client.id, id)?.ok_or_else(missing)?;

    let question = format!("Delete the federated credential {}?", quoted(credential.trust.label.as_str()));
    let frame = Frame::new(page, Section::Applications, question)?;
    let text = format!(
        "Its workloads can no longer sign in as {}, and the sessions that they opened with it end at once. An API that \
         checks only the signature accepts their access tokens until these expire. Other credentials stay valid.",
        quoted(client.name.as_str())
    );
    let same = by_api(&frame, "DELETE", &format!("clients/{}/federated-credentials/{id}", client.id));
    ask_first(page, frame, text, "Delete credential", page_of(page.account, &client.id), same)
}

async fn delete(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value.id;
    let path = page_of(page.account, &client);
    let command = OpenIdCommand::DeleteFederatedCredential { client, credential: id_in_path(page)? };
    page.execute(Action::OpenId(command)).await?;
    page.done(&path, "The federated credential was deleted, and its sessions have ended.", None)
}
