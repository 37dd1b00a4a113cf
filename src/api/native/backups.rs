//! Backups of the cluster or of one account, for operators.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use warp::http::header::HeaderValue;

use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::app::backups::{NotRestored, RestoreLimits, Restored};
use crate::app::read_budget::BudgetClass;
use crate::body::UploadMode;
use crate::call::REVISION;
use crate::domain::federation::ProviderId;
use crate::domain::restore::{Item, Items, Report, RestoreOptions};
use crate::fields::Rfc3339;
use crate::handler::{Query, RawResponse, Shown};
use crate::http::problem::Problem;
use crate::http::stream;
use crate::signed::account_id;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/backup" => save).budget(BudgetClass::Unlimited)
            .local("saveBackup", "Saves a backup of everything, or of one account")
            .about(
                "All data at the revision in the header `Conclave-Revision`, encrypted with the cluster's key. A \
                 truncated response looks complete: check the backup with `conclave backup verify`. A node that \
                 is still copying archived audit records from other nodes responds with status 409.",
            )
            .refuses(&[400, 404, 409, 429, 503])
            .gives_bytes("application/octet-stream"),
        route!(POST "/v1/cluster/accounts/{account}/restore" => restore, account)
            .upload(UploadMode::Stream)
            .local("restoreAccount", "Restores an account from a backup")
            .about(
                "The body is a backup of the account or of the whole cluster. It is verified first; then all data of the \
                 account is replaced at once. Keys and sessions that were revoked after the backup stay revoked. Signing keys \
                 and the audit log do not change. Users and service accounts that were disabled since are enabled again: \
                 `changes` lists them, and `dry_run` shows that beforehand.",
            )
            .refuses(&[400, 409, 422, 429, 503]),
    ]
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct BackupQuery {
    /// Saves only the account with this ID. Default: the whole cluster.
    account: Option<String>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct RestoreQuery {
    /// Only reports what the restore would do.
    dry_run: Option<bool>,
    /// Users and service accounts that are disabled or deleted now are disabled afterwards.
    keep_disabled: Option<bool>,
    /// If the account is new to the cluster, keeps its API keys, client secrets, federated credentials and app passwords, including
    /// those that were revoked after the backup.
    keep_api_keys: Option<bool>,
    /// The IDs of deleted identity providers to restore with their identities, separated by commas.
    providers: Option<String>,
}

/// A restored account.
#[derive(Serialize, ToSchema)]
#[schema(as = RestoredAccount)]
struct RestoredView {
    /// The account ID: 12 digits, or `default`.
    account: String,
    /// The revision at which the backup was saved.
    backup_revision: u64,
    /// When the backup was saved (RFC 3339).
    backup_created_at: Rfc3339,
    /// The number of the account's rows in the backup.
    rows: u64,
    /// The revision at which the account changed; in a dry run, the one that was compared with the backup.
    revision: u64,
    /// Whether this was a dry run, which has changed nothing.
    dry_run: bool,
    /// What the restore does to access. `null` if the node could not compare the account with what it was.
    changes: Option<ChangesView>,
}

/// What a restore does to access.
#[derive(Serialize, ToSchema)]
#[schema(as = RestoreChanges)]
struct ChangesView {
    /// Whether the account is new to the cluster, or is the `default` of an unrelated cluster. Then only `left_out` has items.
    new_account: bool,
    /// Users, service accounts and applications that were disabled or deleted, and are enabled again.
    enabled: ListView,
    /// Who gets a group or a role back, which role a permission, and which resource a parent.
    regained: ListView,
    /// Those that are enabled in the backup, but disabled after the restore.
    disabled: ListView,
    /// Users whose password is not taken from the backup, because somebody else may know it.
    protected: ListView,
    /// What is not taken from the backup.
    left_out: ListView,
}

/// A list in the result of a restore.
#[derive(Serialize, ToSchema)]
#[schema(as = RestoreList)]
struct ListView {
    /// The length of the whole list.
    total: u64,
    /// Its first 1,000 items.
    items: Vec<ItemView>,
}

/// An object that a restore affects.
#[derive(Serialize, ToSchema)]
#[schema(as = RestoreItem)]
struct ItemView {
    /// Such as `user`, `service_account`, `application`, `group`, `role`, `resource`, `identity_provider`, `directory`,
    /// `webhook`, `provisioning` or `saml_key`.
    kind: String,
    /// Its ID, or that of the account if it has none.
    id: String,
    /// Its name, for people.
    name: String,
    /// What it regains, or why it is listed, for people. May be empty.
    detail: String,
}

impl From<Report> for ChangesView {
    fn from(report: Report) -> Self {
        Self {
            new_account: report.is_new,
            enabled: report.enabled.into(),
            regained: report.regained.into(),
            disabled: report.disabled.into(),
            protected: report.protected.into(),
            left_out: report.left_out.into(),
        }
    }
}

impl From<Items> for ListView {
    fn from(list: Items) -> Self {
        let view_of = |Item { kind, id, name, detail }| ItemView { kind: kind.to_owned(), id, name, detail };
        Self { total: list.total, items: list.items.into_iter().map(view_of).collect() }
    }
}

async fn save(
    _: Operator,
    api: &Api,
    call: &Call,
    query: Query<'_, BackupQuery>,
) -> Result<RawResponse, Problem> {
    let query = query.parse()?;
    let account = query.account.as_deref().map(account_id).transpose()?;
    let backup = api.app.backup(account, call.context.deadline).await?;

    let mut response = stream::reply("application/octet-stream", backup.parts);
    response.headers_mut().insert(REVISION, HeaderValue::from(backup.revision));
    Ok(RawResponse(response))
}

async fn restore(
    _: Operator,
    api: &Api,
    call: &Call,
    account: &str,
    query: Query<'_, RestoreQuery>,
) -> Result<Shown<RestoredView>, Problem> {
    let account = account_id(account)?;
    let Some(upload) = &call.context.upload else {
        return Err(Problem::bad_request("no_backup", "The body must be a backup."));
    };
    let query = query.parse()?;
    let dry_run = query.dry_run.unwrap_or_default();
    let providers = query.providers.iter().flat_map(|list| list.split(',')).map(ProviderId::parse);
    let options = RestoreOptions {
        keeps_disabled: query.keep_disabled.unwrap_or_default(),
        keeps_api_keys: query.keep_api_keys.unwrap_or_default(),
        providers: providers.collect::<Result<_, _>>()?,
    };

    let upload = upload.into_parts();
    let result = if dry_run {
        api.app.preview_restore(account, upload, options).await
    } else {
        api.app.restore_account_with(account, upload, call.origin(), options, RestoreLimits::default()).await
    };

    let Restored { backup_revision, backup_created, rows, revision, report } =
        result.map_err(not_restored)?;
    let body = RestoredView {
        account: account.to_string(),
        backup_revision,
        backup_created_at: Rfc3339::from(backup_created),
        rows,
        revision,
        dry_run,
        changes: report.map(ChangesView::from),
    };
    Ok(Shown::new(revision, &body))
}

fn not_restored(error: NotRestored) -> Problem {
    let detail = format!("{error}. The account is unchanged.");
    match error {
        NotRestored::Unusable(_) => Problem::bad_request("backup_unusable", detail),
        NotRestored::OtherAccount(_) => Problem::bad_request("backup_of_another_account", detail),
        NotRestored::Absent => Problem::bad_request("account_not_in_backup", detail),
        NotRestored::TooLarge => Problem::bad_request("account_too_large", detail),
        NotRestored::SealedOtherwise { .. } => Problem::conflict("backup_sealed_with_another_key", detail),
        NotRestored::NotStored | NotRestored::VotersChanged => {
            Problem::unavailable("records_not_stored", detail, 5)
        }
        NotRestored::Failed(failure) => failure.into(),
    }
}
