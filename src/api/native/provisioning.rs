//! Outbound SCIM: the provisioning settings of a client, and its users and groups in the application.

pub(crate) mod body;
mod links;
pub(super) mod orphans;
mod preview;

use conclave_cluster::state::View;
use serde::Serialize;
use serde_json::json;
use utoipa::ToSchema;

use super::clients::client_id;
use super::{Operation, route};
use crate::app::permit::{ReadClients, ReadUsers};
use crate::app::provisioning::settings::SettingsUpdate;
use crate::domain::openid::client::ClientId;
use crate::domain::provisioning::{self, Provisioning, ProvisioningCommand};
use crate::domain::{AccountId, Action, Noun, ProvisioningId, Rejection, Resource, Stored};
use crate::fields::Rfc3339;
use crate::handler::{Accepted, Json, NoContent, Tagged};
use crate::http::problem::Problem;
use crate::signed::{Reader, WriteClients, Writer};
use body::{AttributeBody, ProvisioningPatch, ProvisioningRequest};

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({
        "url": "https://scim.example.com/v2",
        "token": "xoxp-2f6c1d0e8b7a",
        "profile": "aws",
        "groups": ["Platform"],
        "attributes": [{"name": "title", "from": "attributes.title"}],
    });
    let settings = vec![
        route!(GET "/v1/accounts/{account}/clients/{client}/provisioning" => show, client)
            .read("getProvisioning", "Shows the provisioning settings of an application, and their status")
            .about("The caller also needs `iam:users:read`."),
        route!(PUT "/v1/accounts/{account}/clients/{client}/provisioning" => replace, client)
            .write("setProvisioning", "Sets up or replaces SCIM provisioning to an application")
            .about(
                "The application gets the active users whom its access rule admits; linked users who lose access are \
                 deactivated there. New settings are `paused` unless `state` says otherwise. A new `url` forgets all \
                 links and requires `token`. For all changes of provisioning, the caller also needs `iam:users:read`, \
                 and `*` or a role that manages all roles and groups.",
            )
            .guarded()
            .example(new),
        route!(PATCH "/v1/accounts/{account}/clients/{client}/provisioning" => change, client)
            .write("updateProvisioning", "Changes, pauses or resumes the provisioning of an application")
            .guarded()
            .example(json!({"state": "active"})),
        route!(DELETE "/v1/accounts/{account}/clients/{client}/provisioning" => remove, client)
            .write("deleteProvisioning", "Ends the provisioning of an application, and forgets its links")
            .about("Nothing is sent: users who are active in the application stay active there.")
            .guarded(),
        route!(POST "/v1/accounts/{account}/clients/{client}/provisioning/sync" => sync, client)
            .write("syncProvisioning", "Retries failures, and compares all links with the application")
            .about("It has finished when `sync_pending` is `false`. A sync also runs daily, but never while paused."),
    ];
    [settings, preview::operations(), links::operations(), orphans::operations()].concat()
}

/// The provisioning settings of an application, and their status. The token is never shown.
#[derive(Serialize, ToSchema)]
#[schema(as = Provisioning)]
struct ProvisioningView {
    /// The base URL of the application's SCIM API.
    url: String,
    /// `generic`, `aws`, `slack`, `github` or `atlassian`.
    profile: &'static str,
    /// `active`, `paused`, or `removals_only`, which a restore sets.
    state: &'static str,
    /// The IDs of the groups that are sent.
    groups: Vec<String>,
    /// The attributes that override or add to the default ones.
    attributes: Vec<AttributeBody>,
    /// Whether an administrator vouches that the application rejects a duplicate instead of overwriting it.
    rejects_duplicates: bool,
    /// Whether users are created without evidence that no hidden account is overwritten. Only settings from before an upgrade
    /// have this, until you set `rejects_duplicates` to either value.
    unchecked_creations: bool,
    /// When provisioning was set up (RFC 3339).
    created_at: Rfc3339,
    /// When the settings were last changed (RFC 3339).
    updated_at: Rfc3339,
    /// Why the application cannot be used at present. This and the following fields do not count in the `ETag`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error: Option<String>,
    /// When that error occurred (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error_at: Option<Rfc3339>,
    /// When all links were last compared with the application (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_sync_at: Option<Rfc3339>,
    /// Whether a requested sync has not finished yet.
    sync_pending: bool,
    /// Since when the oldest deactivation has been waiting (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    deactivation_waiting_since: Option<Rfc3339>,
}

impl ProvisioningView {
    fn new(
        rows: &View,
        account: AccountId,
        client: &ClientId,
        settings: &Provisioning,
    ) -> Result<Self, Rejection> {
        let status = provisioning::status(rows, account, client)?;
        Ok(Self {
            url: settings.url.to_string(),
            profile: settings.profile.name(),
            state: settings.state.name(),
            groups: settings.groups.iter().map(ToString::to_string).collect(),
            attributes: settings.attributes.iter().map(AttributeBody::new).collect(),
            rejects_duplicates: provisioning::rejects_duplicates(rows, account, settings.id),
            unchecked_creations: provisioning::allows_unchecked_creations(rows, account, settings)?,
            created_at: Rfc3339::from(settings.created_at),
            updated_at: Rfc3339::from(settings.updated_at),
            error: status.error.as_ref().map(|error| error.detail.to_string()),
            error_at: status.error.as_ref().map(|error| Rfc3339::from(error.at)),
            last_sync_at: status.last_sync.map(|last| Rfc3339::from(last.at)),
            sync_pending: status.is_sync_pending(),
            deactivation_waiting_since: provisioning::oldest_waiting(rows, account, settings.id)?
                .map(Rfc3339::from),
        })
    }
}

async fn show(by: Reader<ReadClients>, client: &str) -> Result<Tagged<ProvisioningView>, Problem> {
    let rows = readable_rows(&by)?;
    reply_with_settings(rows, by.permit.account(), &client_id(client)?, rows.revision())
}

async fn replace(
    by: Writer<WriteClients>,
    client: &str,
    body: Json<'_, ProvisioningRequest>,
) -> Result<Tagged<ProvisioningView>, Problem> {
    let body = body.parse()?;
    let client = client_id(client)?;
    let rows = by.read_rows().await?;
    let update = ProvisioningPatch::from(body).parse(&rows, by.account(), &client)?;

    save(&by, &rows, &client, update).await
}

async fn change(
    by: Writer<WriteClients>,
    client: &str,
    body: Json<'_, ProvisioningPatch>,
) -> Result<Tagged<ProvisioningView>, Problem> {
    let body = body.parse()?;
    let client = client_id(client)?;
    let rows = by.read_rows().await?;
    let update = body.parse(&rows, by.account(), &client)?;

    existing(&rows, by.account(), &client)?;
    save(&by, &rows, &client, update).await
}

async fn save(
    by: &Writer<WriteClients>,
    rows: &View,
    client: &ClientId,
    update: SettingsUpdate,
) -> Result<Tagged<ProvisioningView>, Problem> {
    let account = by.account();
    let id = ProvisioningId::new(by.app.draw_id(&by.request)?);
    let action = by.app.set_provisioning(rows, account, client, id, update)?;

    let done = by.execute_on(Resource::Provisioning(client.clone()), action).await?;
    reply_with_settings(&done.view, account, client, done.revision)
}

async fn remove(by: Writer<WriteClients>, client: &str) -> Result<NoContent, Problem> {
    let client = client_id(client)?;
    let action = Action::Provisioning(ProvisioningCommand::Delete { client: client.clone() });

    let done = by.execute_on(Resource::Provisioning(client), action).await?;
    Ok(NoContent(done.revision))
}

async fn sync(by: Writer<WriteClients>, client: &str) -> Result<Accepted<ProvisioningView>, Problem> {
    let client = client_id(client)?;
    let action = Action::Provisioning(ProvisioningCommand::Sync { client: client.clone() });
    let done = by.execute(action).await?;

    let stored = existing(&done.view, by.account(), &client)?;
    let body = ProvisioningView::new(&done.view, by.account(), &client, &stored.value)?;
    Ok(Accepted::new(done.revision, &body))
}

fn reply_with_settings(
    rows: &View,
    account: AccountId,
    client: &ClientId,
    revision: u64,
) -> Result<Tagged<ProvisioningView>, Problem> {
    let stored = existing(rows, account, client)?;
    let body = ProvisioningView::new(rows, account, client, &stored.value)?;
    Ok(Tagged::new(revision, stored.revision, &body))
}

/// Links and errors describe users, so reading requires the permission for those too.
fn readable_rows(by: &Reader<ReadClients>) -> Result<&View, Problem> {
    let Reader { signed, permit } = by;
    signed.caller.authorize::<ReadUsers>(&signed.now, &signed.rows)?;
    Ok(permit.rows())
}

fn existing(rows: &View, account: AccountId, client: &ClientId) -> Result<Stored<Provisioning>, Rejection> {
    provisioning::find(rows, account, client)?.ok_or(Rejection::NotFound(Noun::Provisioning))
}
