//! Tests the connection to a provisioned application, and shows what it would be sent.

use serde::Serialize;
use utoipa::ToSchema;

use crate::app::provisioning::preview::{ProvisioningPreview, Tally};
use crate::fields::UuidText;
use crate::handler::Shown;
use crate::http::problem::Problem;
use crate::native::clients::client_id;
use crate::native::{Operation, route};
use crate::signed::{WriteClients, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/v1/accounts/{account}/clients/{client}/provisioning/preview" => preview, client)
            .write("previewProvisioning", "Tests the token, and counts what active provisioning would send")
            .about("It works while provisioning is paused, and changes nothing, neither here nor in the application."),
    ]
}

/// What an application would be sent if its provisioning were active.
#[derive(Serialize, ToSchema)]
#[schema(as = ProvisioningPreview)]
struct PreviewView {
    /// Whether the application has accepted the token and answered a search.
    connected: bool,
    /// Why it has not.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error: Option<String>,
    /// Users who would be created there, or linked to an account with their name.
    sent: TallyView,
    /// Linked users whose attributes would be sent again.
    updated: TallyView,
    /// Deactivated users who have access again.
    reactivated: TallyView,
    /// Linked users who have lost access.
    deactivated: TallyView,
    /// The number of linked users for whom nothing would be sent.
    unchanged: usize,
    /// Users whose link to an existing account would wait for confirmation.
    held_matches: TallyView,
    /// Users whom a restore may have brought back. Their accounts stay inactive until you confirm them.
    held_reactivations: TallyView,
    /// Users without access whose accounts are not linked, and so stay active.
    unlinked_leavers: TallyView,
    /// Accounts that stay active, and whose `externalId` is the ID of no user.
    unknown_users: TallyView,
    /// The number of active accounts that belong to no allowed user.
    orphans: usize,
    /// Whether all accounts of the application were read.
    complete: bool,
    /// Users who cannot be sent, by the attribute for which they have no value.
    missing_values: Vec<MissingValueView>,
    /// Sentences for people, such as that `userName` is not the SAML `NameID`.
    warnings: Vec<String>,
}

/// The users who lack a required attribute.
#[derive(Serialize, ToSchema)]
#[schema(as = MissingProvisioningValue)]
struct MissingValueView {
    /// The SCIM attribute, such as `name.familyName`.
    attribute: String,
    /// Who they are.
    users: TallyView,
}

/// A number of users.
#[derive(Serialize, ToSchema)]
#[schema(as = ProvisioningTally)]
struct TallyView {
    /// Their number.
    count: usize,
    /// At most 5 of them.
    first: Vec<NamedView>,
}

/// A user in a preview of provisioning.
#[derive(Serialize, ToSchema)]
#[schema(as = PreviewedUser)]
struct NamedView {
    /// The user's ID.
    id: UuidText,
    /// The username or email address. For a deactivation, the `userName` in the application.
    name: String,
}

impl From<ProvisioningPreview> for PreviewView {
    fn from(preview: ProvisioningPreview) -> Self {
        let missing = preview.missing_values.into_iter();
        Self {
            connected: preview.connection_error.is_none(),
            error: preview.connection_error,
            sent: preview.sent.into(),
            updated: preview.updated.into(),
            reactivated: preview.reactivated.into(),
            deactivated: preview.deactivated.into(),
            unchanged: preview.unchanged,
            held_matches: preview.held_matches.into(),
            held_reactivations: preview.held_reactivations.into(),
            unlinked_leavers: preview.unlinked_leavers.into(),
            unknown_users: preview.unknown_users.into(),
            orphans: preview.orphans,
            complete: preview.is_whole,
            missing_values: missing
                .map(|(attribute, users)| MissingValueView { attribute, users: users.into() })
                .collect(),
            warnings: preview.warnings,
        }
    }
}

impl From<Tally> for TallyView {
    fn from(tally: Tally) -> Self {
        let first =
            tally.examples.into_iter().map(|user| NamedView { id: UuidText::new(user.id), name: user.name });
        Self { count: tally.count, first: first.collect() }
    }
}

async fn preview(by: Writer<WriteClients>, client: &str) -> Result<Shown<PreviewView>, Problem> {
    let client = client_id(client)?;
    let rows = by.read_rows().await?;

    let found =
        Box::pin(by.app.preview_provisioning(&by.caller, &rows, &client, by.request.deadline)).await?;
    Ok(Shown::new(rows.revision(), &PreviewView::from(found)))
}
