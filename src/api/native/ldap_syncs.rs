//! The sync of an LDAP provider.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::providers::existing;
use super::{Api, Operation, route};
use crate::app::permit::ReadSettings;
use crate::domain::authority::permission;
use crate::domain::directory::ldap::sync::{self, Report};
use crate::domain::directory::ldap::{LdapSourceCommand, freshness, losses};
use crate::domain::federation::Provider;
use crate::domain::{AccountId, Action, Read, Timestamp, UserId};
use crate::fields::Rfc3339;
use crate::handler::{Accepted, OptionalJson, Shown};
use crate::http::problem::Problem;
use crate::signed::{Reader, WriteProviders, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/v1/accounts/{account}/identity-providers/{provider}/sync" => start, provider)
            .write("startLdapSync", "Starts a sync of an LDAP provider")
            .about("It runs in the background, and replaces a sync that is still running. Poll `GET` for its result.")
            .example(json!({"dry_run": true}))
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/identity-providers/{provider}/sync" => show, provider)
            .read("getLdapSync", "Shows the running or the last sync of an LDAP provider")
            .about("The status is 404 before the first sync."),
    ]
}

/// How to sync.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = NewLdapSync)]
#[serde(deny_unknown_fields)]
struct SyncRequest {
    /// Only reports what would change. This also works while the provider is disabled. Default: `false`.
    dry_run: Option<bool>,
    /// Disables missing users and empties missing groups, however many they are, after a sync was `held`. Members, email
    /// addresses and names that cannot be read count as deleted. At a server that may lag behind, it only removes users, groups
    /// and memberships. Default: `false`.
    confirm: Option<bool>,
}

/// A sync of an LDAP provider. The numbers are 0 while it runs. Those of a dry run say what a sync would do.
#[derive(Serialize, ToSchema)]
#[schema(as = LdapSync)]
struct SyncView {
    /// `running`, `done`, `held` or `failed`. `held`: more than five and more than 10% of the users, or of the groups, are missing;
    /// more than five and more than 10% of all memberships would be removed; values could not be read; or the server may lag behind
    /// the one that showed the stored state. What is affected stays as it is until a sync with `confirm`. Everything else was done.
    state: &'static str,
    /// Whether it changes nothing.
    dry_run: bool,
    /// When it was started (RFC 3339).
    started_at: Rfc3339,
    /// When it ended (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    finished_at: Option<Rfc3339>,
    /// When the last sync ended that was `done` and no dry run (RFC 3339). Missing if none is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_complete_at: Option<Rfc3339>,
    /// Whether no sync has completed for three times `sync_minutes`, or for `max_sync_age_minutes`.
    stale: bool,
    /// The first 1,000 active users whom it disables, or would, because their entries are disabled. Requires `iam:users:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    disabled_users: Option<Vec<AffectedUserView>>,
    /// The same for users whose entries were not found. If the sync is `held`, `confirm` disables them.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    missing_users: Option<Vec<AffectedUserView>>,
    /// The first 1,000 groups that lose members, or would, the greatest loss first. Requires `iam:groups:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    shrinking_groups: Option<Vec<ShrinkingGroupView>>,
    /// What it found and did.
    counts: CountsView,
    /// The first 100 of the entries that were skipped.
    skipped: Vec<SkippedView>,
    /// Why it failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error: Option<String>,
    /// Why it is held, and which attributes it could not read. A sync that is `done` can have this too.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    warning: Option<String>,
}

/// What a sync found and did.
#[derive(Serialize, ToSchema)]
#[schema(as = LdapSyncCounts)]
struct CountsView {
    /// The entries below `users_base` that match `users_filter`.
    users: u64,
    /// The users that were created.
    users_created: u64,
    /// The users that were changed, enabled, or given this provider as their source.
    users_updated: u64,
    /// The users that were disabled, because they are disabled or missing in the directory.
    users_disabled: u64,
    /// The active users whose entries were not found.
    users_missing: u64,
    /// The entries below `groups_base` that match `groups_filter`.
    groups: u64,
    /// The groups that were created.
    groups_created: u64,
    /// The groups that were renamed, or given this provider as their source.
    groups_updated: u64,
    /// The groups with members whose entries were not found.
    groups_missing: u64,
    /// The memberships that were added.
    members_added: u64,
    /// The memberships that were removed.
    members_removed: u64,
    /// The entries that were skipped.
    skipped: u64,
}

/// An entry that a sync did not store.
#[derive(Serialize, ToSchema)]
#[schema(as = SkippedLdapEntry)]
struct SkippedView {
    /// Its distinguished name.
    dn: String,
    /// Why it was skipped.
    reason: String,
}

/// A user whom a sync disables.
#[derive(Serialize, ToSchema)]
#[schema(as = LdapSyncUser)]
struct AffectedUserView {
    /// The user's ID.
    #[schema(format = Uuid)]
    id: String,
    /// The username, or else the email address.
    login: String,
}

/// A group that loses members by a sync.
#[derive(Serialize, ToSchema)]
#[schema(as = LdapSyncGroup)]
struct ShrinkingGroupView {
    /// The group's ID.
    #[schema(format = Uuid)]
    id: String,
    /// Its name.
    name: String,
    /// How many members it loses.
    members_removed: u64,
}

impl AffectedUserView {
    fn list(users: Vec<(UserId, String)>) -> Vec<Self> {
        users.into_iter().map(|(id, login)| Self { id: id.to_string(), login }).collect()
    }
}

impl SyncView {
    /// It names no users and groups.
    fn new(
        rows: &dyn Read,
        account: AccountId,
        provider: &Provider,
        now: Timestamp,
    ) -> Result<Self, Problem> {
        let freshness = freshness::of(rows, account, provider)?;
        let run = sync::find(rows, account, provider.uid)?;
        let run = run.ok_or_else(|| Problem::not_found("This identity provider has not been synced."))?;
        let (finished_at, report) = run.result.unzip();
        let state = report.as_ref().map_or("running", |report| report.state.name());
        let report = report.unwrap_or_default();
        let (error, warning) = (report.failure().map(str::to_owned), report.warning());
        let Report { users, groups, missing, missing_groups, counts, skipped, reasons, .. } = report;
        Ok(Self {
            state,
            dry_run: run.mode.is_dry_run(),
            started_at: Rfc3339::from(run.started_at),
            finished_at: finished_at.map(Rfc3339::from),
            last_complete_at: freshness.last_complete_at.map(Rfc3339::from),
            stale: freshness.is_stale(now),
            disabled_users: None,
            missing_users: None,
            shrinking_groups: None,
            counts: CountsView {
                users,
                users_created: counts.users_created,
                users_updated: counts.users_updated,
                users_disabled: counts.users_disabled,
                users_missing: missing,
                groups,
                groups_created: counts.groups_created,
                groups_updated: counts.groups_updated,
                groups_missing: missing_groups,
                members_added: counts.members_added,
                members_removed: counts.members_removed,
                skipped,
            },
            skipped: reasons.into_iter().map(|(dn, reason)| SkippedView { dn, reason }).collect(),
            error,
            warning,
        })
    }
}

async fn start(
    by: Writer<WriteProviders>,
    id: &str,
    body: OptionalJson<'_, SyncRequest>,
) -> Result<Accepted<SyncView>, Problem> {
    let SyncRequest { dry_run, confirm } = body.parse()?;
    let account = by.account();
    let provider = existing(&by.read_rows().await?, account, id)?.value;

    let action = Action::LdapSource(LdapSourceCommand::RequestSync {
        provider: provider.reference(),
        is_dry_run: dry_run.unwrap_or(false),
        is_confirmed: confirm.unwrap_or(false),
    });
    let done = by.execute(action).await?;
    Ok(Accepted::new(done.revision, &SyncView::new(&done.view, account, &provider, done.at)?))
}

async fn show(by: Reader<ReadSettings>, api: &Api, id: &str) -> Result<Shown<SyncView>, Problem> {
    let rows = by.permit.rows();
    let account = by.permit.account();
    let provider = existing(rows, account, id)?.value;
    let mut body = SyncView::new(rows, account, &provider, api.app.now(rows))?;

    let named = losses::name(rows, account, provider.uid)?;
    let holds = |wanted| by.signed.caller.holds(&by.signed.now, wanted);
    if holds(permission::READ_USERS)? {
        body.disabled_users = Some(AffectedUserView::list(named.disabled));
        body.missing_users = Some(AffectedUserView::list(named.missing));
    }
    if holds(permission::READ_GROUPS)? {
        let groups = named.groups.into_iter().map(|(id, name, members_removed)| ShrinkingGroupView {
            id: id.to_string(),
            name,
            members_removed,
        });
        body.shrinking_groups = Some(groups.collect());
    }
    Ok(Shown::new(by.signed.rows.revision(), &body))
}
