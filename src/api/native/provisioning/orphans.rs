//! Reconciliation: the accounts of an application that belong to no allowed user, and their deactivation.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};
use warp::http::header::{CONTENT_DISPOSITION, HeaderValue};

use super::{existing, readable_rows};
use crate::Answer;
use crate::app::Caller;
use crate::app::permit::ReadClients;
use crate::app::provisioning::reconciliation::{self, OrphanDeactivation, OrphanPage, OrphanedAccount};
use crate::call::{Call, REVISION};
use crate::domain::audit::{Observation, Trail};
use crate::domain::openid::client::ClientId;
use crate::domain::provisioning::{ProvisioningCommand, orphans};
use crate::domain::{Action, ProvisioningId, Rejection};
use crate::fields::{Rfc3339, UuidText};
use crate::handler::{Accepted, Json, JsonOrCsv, Listed, Query, Shown};
use crate::http::problem::Problem;
use crate::http::stream;
use crate::native::clients::client_id;
use crate::native::export::begin_long_read;
use crate::native::{Api, Operation, route};
use crate::reply::{Page, PageQuery};
use crate::signed::{Reader, WriteClients, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/clients/{client}/provisioning/orphans" => list, client)
            .read("getOrphanedAccounts", "Lists the active accounts of an application that belong to no allowed user")
            .about(
                "It reads the application, also while provisioning is paused, and requires the rights to change provisioning. \
                 Follow `next`, and check `complete` in the last part.",
            )
            .refuses(&[429]),
        route!(POST "/v1/accounts/{account}/clients/{client}/provisioning/deactivations" => deactivate, client)
            .write("deactivateOrphanedAccounts", "Queues the deactivation of orphaned accounts")
            .about("Take care: the application's own owner is usually among the orphaned accounts.")
            .example(json!({"remote_ids": ["U024BE7LH"]}))
            .refuses(&[422]),
        route!(GET "/v1/accounts/{account}/clients/{client}/provisioning/deactivations" => list_deactivations, client)
            .read("listOrphanDeactivations", "Lists the requested deactivations of orphaned accounts, with their results")
            .about("The caller also needs `iam:users:read`."),
    ]
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct OrphanQuery {
    /// `json` (the default), or `csv` for all parts in one file, which is audited as `access.export`.
    #[param(pattern = "^(json|csv)$")]
    format: Option<String>,
    /// `next` from the previous part.
    cursor: Option<String>,
}

/// The accounts to deactivate.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OrphanSelection {
    /// Their IDs in the application: 1 to 100.
    #[schema(min_items = 1, max_items = 100)]
    remote_ids: Vec<String>,
    /// From the list. With it, the request is rejected if the SCIM URL has changed since.
    #[schema(value_type = Option<UuidText>)]
    connection_id: Option<ProvisioningId>,
}

/// One part of the list of orphaned accounts.
#[derive(Serialize, ToSchema)]
#[schema(as = OrphanPage)]
struct OrphanPageView {
    /// The accounts. A part may have none, and still a `next`.
    accounts: Vec<OrphanView>,
    /// Identifies the SCIM URL that was read.
    connection_id: UuidText,
    /// How many accounts this part and earlier ones have read.
    checked: usize,
    /// Whether this is the last part, and the application has listed all its accounts.
    complete: bool,
    /// The cursor of the next part.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    next: Option<String>,
    /// The seconds to wait before the next part.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    retry_after_s: Option<u64>,
    /// Why the list ends early. You can repeat the request later.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error: Option<String>,
}

/// An account in an application that belongs to no allowed user.
#[derive(Serialize, ToSchema)]
#[schema(as = OrphanedAccount)]
struct OrphanView {
    /// Its ID in the application.
    remote_id: String,
    /// Its `userName`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    user_name: Option<String>,
    /// Its name for display.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    display_name: Option<String>,
    /// Its first email address.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    email: Option<String>,
    /// Missing if the application does not show it. Then the account may be active.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    active: Option<bool>,
    /// `leaver`, `no_access`, `unknown_user`, `not_linked` or `no_match`.
    reason: &'static str,
    /// The user whom it matches, or the unknown ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    user_id: Option<UuidText>,
    /// That user's username or email address.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    login: Option<String>,
    /// The last request to deactivate it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    deactivation: Option<DeactivationView>,
}

/// The requested deactivation of an orphaned account.
#[derive(Serialize, ToSchema)]
#[schema(as = OrphanDeactivation)]
struct DeactivationView {
    /// The account's ID in the application.
    remote_id: String,
    /// `queued`, `verified`, `told`, `unverified`, `failed` or `skipped`.
    state: &'static str,
    /// When it was sent, or else requested.
    at: Rfc3339,
    /// Why it has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error: Option<String>,
}

/// The deactivations that have not been sent yet.
#[derive(Serialize, ToSchema)]
#[schema(as = OrphanQueue)]
struct QueueView {
    /// Their number.
    queued: usize,
    /// Whether they wait, because provisioning is paused or the application is disabled.
    paused: bool,
}

impl From<OrphanPage> for OrphanPageView {
    fn from(page: OrphanPage) -> Self {
        Self {
            accounts: page.accounts.into_iter().map(OrphanView::from).collect(),
            connection_id: UuidText::new(page.connection),
            checked: page.checked,
            complete: page.is_whole,
            next: page.next,
            retry_after_s: page
                .retry_after
                .map(|delay| delay.as_secs() + u64::from(delay.subsec_nanos() > 0)),
            error: page.error,
        }
    }
}

impl From<OrphanedAccount> for OrphanView {
    fn from(account: OrphanedAccount) -> Self {
        Self {
            remote_id: account.remote_id,
            user_name: account.user_name,
            display_name: account.display_name,
            email: account.email,
            active: account.is_shown_active.then_some(true),
            reason: account.reason.name(),
            user_id: account.user.map(UuidText::new),
            login: account.login,
            deactivation: account.deactivation.map(DeactivationView::from),
        }
    }
}

impl From<OrphanDeactivation> for DeactivationView {
    fn from(requested: OrphanDeactivation) -> Self {
        let OrphanDeactivation { remote_id, state, at, error } = requested;
        Self { remote_id, state: state.name(), at: Rfc3339::from(at), error }
    }
}

/// Whether a request to the API or the console may wait for a provisioned application, and so gets more time.
pub fn reads_application(path: &str) -> bool {
    matches!(path.rsplit_once("/provisioning/"), Some((_, "preview" | "orphans")))
}

/// Authorizes and audits the export of the list, and responds with its CSV file.
pub fn export_orphans(api: &Api, call: &Call, caller: &Caller, rows: &View, client: &ClientId) -> Answer {
    let reading = begin_long_read(&api.app, caller)?;
    let parts = api.app.export_orphans(caller, rows, client, reading)?;

    let seen = call.seen(caller.actor(), "access.export", format!("client/{client}"), true);
    let record = Observation { trail: Trail::Acts, detail: "orphaned accounts".to_owned(), ..seen };
    api.app.observe(caller.account(), record);

    let mut response = stream::reply("text/csv; charset=utf-8", parts);
    let headers = response.headers_mut();
    headers.insert(REVISION, HeaderValue::from(rows.revision()));
    headers.insert(
        CONTENT_DISPOSITION,
        HeaderValue::from_static("attachment; filename=\"orphaned-accounts.csv\""),
    );
    Ok(response)
}

async fn list(
    by: Reader<ReadClients>,
    api: &Api,
    call: &Call,
    client: &str,
    query: Query<'_, OrphanQuery>,
) -> Result<JsonOrCsv<Shown<OrphanPageView>>, Problem> {
    let OrphanQuery { format, cursor } = query.parse()?;
    let client = client_id(client)?;
    let caller = &by.signed.caller;
    // An earlier revision would have earlier rights, and an earlier token.
    let rows = &by.signed.now;
    match format.as_deref() {
        None | Some("json") => {}
        Some("csv") => return export_orphans(api, call, caller, rows, &client).map(JsonOrCsv::Csv),
        Some(_) => return Err(Rejection::invalid("format", "must be `json` or `csv`").into()),
    }

    let _reading = begin_long_read(&api.app, caller)?;
    let page =
        Box::pin(api.app.list_orphans(caller, rows, &client, cursor.as_deref(), call.context.deadline))
            .await?;
    Ok(JsonOrCsv::Json(Shown::new(rows.revision(), &OrphanPageView::from(page))))
}

async fn deactivate(
    by: Writer<WriteClients>,
    client: &str,
    body: Json<'_, OrphanSelection>,
) -> Result<Accepted<QueueView>, Problem> {
    let OrphanSelection { remote_ids, connection_id } = body.parse()?;
    let client = client_id(client)?;
    let rows = by.read_rows().await?;
    let current = existing(&rows, by.account(), &client)?.value.id;
    let id = connection_id.unwrap_or(current);

    let command = ProvisioningCommand::DeactivateOrphans { client: client.clone(), id, remote_ids };
    let done = by.execute(Action::Provisioning(command)).await?;

    let queued = orphans::count_queued(&done.view, by.account(), id);
    let paused = reconciliation::is_stopped(&done.view, by.account(), &client)?;
    Ok(Accepted::new(done.revision, &QueueView { queued, paused }))
}

async fn list_deactivations(
    by: Reader<ReadClients>,
    client: &str,
    query: Query<'_, PageQuery>,
) -> Result<Listed<DeactivationView>, Problem> {
    let rows = readable_rows(&by)?;
    let query = query.parse()?;
    let limit = query.limit()?;
    let after: Option<String> = query.after()?;
    let account = by.permit.account();
    let id = existing(rows, account, &client_id(client)?)?.value.id;

    let found = reconciliation::list_deactivations(rows, account, id, after.as_deref(), limit + 1)?;
    let page = Page::new(found, limit, |one| one.remote_id.clone(), DeactivationView::from);
    Ok(Listed::new(rows.revision(), &page))
}
