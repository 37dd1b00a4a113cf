//! `/console/cluster`: the nodes, accounts and settings of the cluster, for operators. Operators are users of the account `default`, but these pages belong to no
//! account.

mod account_states;
mod accounts;
mod commands;
mod data_loss;
mod labels;
mod lists;
mod nodes;
mod operators;
mod settings;
mod tenant_tokens;

use std::time::Duration;

use conclave_cluster::Unavailable;
use tokio::time::Instant;

use super::frame::Section;
use super::page::{Page, page};
use super::signed_in::{SignedIn, keep_own_form};
use crate::api::access::{Access, Authorized};
use crate::api::call::Call;
use crate::api::openid::not_configured;
use crate::api::{Api, Route};
use crate::app::openid::assurance::Assurance;
use crate::app::read_budget::BudgetClass;
use crate::app::sign_up::Exposure;
use crate::app::{Failure, Request};
use crate::config::VolatilePath;
use crate::domain::authority::permission;
use crate::domain::operator::{self, Rights};
use crate::domain::{AccountId, Label, Rejection};
use crate::http::problem::Problem;
use crate::replica::Consistency;

/// A user who may see the cluster.
#[derive(Debug)]
pub(super) struct Operator {
    pub(super) signed: SignedIn,
    rights: Rights,
    /// Without a leader, pages show the last state that this node knows, and nothing can be changed.
    has_leader: bool,
}

/// The tabs of the cluster pages: path, label, and whether it is the current one.
pub(super) type Tabs = [(&'static str, &'static str, bool); 7];

/// How long a page waits for the leader, beyond the round trips, before it shows the state that this node knows.
const LEADER_TIMEOUT: Duration = Duration::from_secs(1);
/// How long the overview waits for the state of the nodes.
const POLL_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/cluster", operator => nodes::show),
        page!(GET "/console/cluster/accounts", operator => accounts::list),
        page!(GET "/console/cluster/new-account", operator => accounts::new),
        page!(POST "/console/cluster/new-account", operator => accounts::create),
        page!(GET "/console/cluster/accounts/{id}", operator => accounts::edit, id),
        page!(POST "/console/cluster/accounts/{id}", operator => accounts::update, id),
        page!(POST "/console/cluster/accounts/{id}/reopen", operator => accounts::reopen, id),
        page!(GET "/console/cluster/accounts/{id}/suspend", operator => account_states::ask_about_one, id, "suspend"),
        page!(POST "/console/cluster/accounts/{id}/suspend", operator => account_states::change_one, id, "suspend"),
        page!(POST "/console/cluster/accounts/{id}/resume", operator => account_states::change_one, id, "resume"),
        page!(GET "/console/cluster/accounts/{id}/close", operator => account_states::ask_about_one, id, "close"),
        page!(POST "/console/cluster/accounts/{id}/close", operator => account_states::change_one, id, "close"),
        page!(GET "/console/cluster/new-tenant-token", operator => tenant_tokens::show_form),
        page!(POST "/console/cluster/new-tenant-token", operator => tenant_tokens::create),
        page!(POST "/console/cluster/tenant-tokens/{id}/revoke", operator => tenant_tokens::revoke, id),
        page!(GET "/console/cluster/tenant-tokens/{id}", operator => tenant_tokens::show, id).budget(BudgetClass::LargeRead),
        page!(POST "/console/cluster/tenant-tokens/{id}", operator => tenant_tokens::set_quota, id),
        page!(GET "/console/cluster/tenant-tokens/{id}/suspend", operator => account_states::ask_about_all, id, "suspend"),
        page!(POST "/console/cluster/tenant-tokens/{id}/suspend", operator => account_states::change_all, id, "suspend")
            .budget(BudgetClass::LargeWrite),
        page!(GET "/console/cluster/tenant-tokens/{id}/resume", operator => account_states::ask_about_all, id, "resume"),
        page!(POST "/console/cluster/tenant-tokens/{id}/resume", operator => account_states::change_all, id, "resume")
            .budget(BudgetClass::LargeWrite),
        page!(GET "/console/cluster/tenant-tokens/{id}/close", operator => account_states::ask_about_all, id, "close"),
        page!(POST "/console/cluster/tenant-tokens/{id}/close", operator => account_states::change_all, id, "close")
            .budget(BudgetClass::LargeWrite),
        page!(GET "/console/cluster/settings", operator => settings::show),
        page!(POST "/console/cluster/settings/sign-up", operator => settings::set_sign_up),
        page!(POST "/console/cluster/settings/url", operator => settings::set_url),
        page!(POST "/console/cluster/settings/read-lease", operator => settings::set_read_lease),
        page!(POST "/console/cluster/settings/add-realm", operator => settings::add_realm),
        page!(POST "/console/cluster/settings/remove-realm", operator => settings::remove_realm),
        page!(GET "/console/cluster/backups", operator => lists::backups),
        page!(GET "/console/cluster/audit", operator => lists::audit_log),
        page!(GET "/console/cluster/operators", operator => operators::list),
        page!(POST "/console/cluster/operators/set", operator => operators::set),
        page!(POST "/console/cluster/operators/remove", operator => operators::remove),
        page!(GET "/console/cluster/add", operator => commands::ask, "add"),
        page!(POST "/console/cluster/add", operator => commands::execute, "add"),
        page!(GET "/console/cluster/step-down", operator => commands::ask, "step-down"),
        page!(POST "/console/cluster/step-down", operator => commands::execute, "step-down"),
        page!(GET "/console/cluster/members/{node}/replace", operator => commands::ask, "replace"),
        page!(POST "/console/cluster/members/{node}/replace", operator => commands::execute, "replace"),
        page!(GET "/console/cluster/members/{node}/remove", operator => commands::ask, "remove"),
        page!(POST "/console/cluster/members/{node}/remove", operator => commands::execute, "remove"),
        page!(GET "/console/cluster/members/{node}/renew", operator => commands::ask, "renew"),
        page!(POST "/console/cluster/members/{node}/renew", operator => commands::execute, "renew"),
        page!(GET "/console/cluster/members/{node}/promote", operator => commands::ask, "promote"),
        page!(POST "/console/cluster/members/{node}/promote", operator => commands::execute, "promote"),
        page!(GET "/console/cluster/members/{node}/demote", operator => commands::ask, "demote"),
        page!(POST "/console/cluster/members/{node}/demote", operator => commands::execute, "demote"),
        page!(GET "/console/cluster/members/{node}/revoke", operator => commands::ask, "revoke"),
        page!(POST "/console/cluster/members/{node}/revoke", operator => commands::execute, "revoke"),
        page!(GET "/console/cluster/joining/{id}", operator => commands::joining, id),
        page!(POST "/console/cluster/joining/{id}/revoke", operator => commands::revoke_token, id),
    ]
}

impl Authorized for Operator {
    const ACCESS: Access = Access::Open;

    /// As [`SignedIn::authorize`], and 403 for a user who is not an operator.
    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let is_read = call.route.starts_with("GET ");
        let deadline = call.context.deadline;
        let timeout = LEADER_TIMEOUT + api.app.cluster.network_delay() + api.app.longest_lease_wait();
        let soon = if is_read { deadline.min(Instant::now() + timeout) } else { deadline };
        let (view, has_leader) = match api.app.view(Consistency::Linearizable, soon).await {
            Ok(view) => (view, true),
            // Operators need these pages most when there is no leader.
            Err(Failure::Unavailable(_)) if is_read => (api.app.cluster.view(), false),
            Err(failure) => return Err(keep_own_form(api, call, failure.into())),
        };
        let account = AccountId::DEFAULT;
        let issuer = api.app.openid_place(&view, account)?.ok_or_else(not_configured)?;
        let signed = SignedIn::by_rows(api, call, view, account, issuer)?;
        let rights =
            operator::rights_in(&signed.view, account, &signed.caller.principal(), signed.caller.session())?;
        let rights = rights.ok_or_else(|| Rejection::Forbidden("an operator".to_owned()))?;
        Ok(Self { signed, rights, has_leader })
    }
}

impl Operator {
    /// Whether the page offers changes.
    pub(super) fn may_order(&self) -> bool {
        self.must_order().is_ok()
    }

    /// Rejects users who may only read, and all users while there is no leader.
    pub(super) fn must_order(&self) -> Result<(), Problem> {
        if self.rights != Rights::Operate {
            return Err(Rejection::Forbidden("an operator who may change the cluster".to_owned()).into());
        }
        if self.has_leader { Ok(()) } else { Err(Failure::from(Unavailable::NoLeader).into()) }
    }
}

/// The tabs of the cluster pages. `here` is the current one.
pub(super) fn tabs(here: &str) -> Tabs {
    [
        ("/console/cluster", "Nodes"),
        ("/console/cluster/accounts", "Accounts"),
        ("/console/cluster/backups", "Backups"),
        ("/console/cluster/audit", "Audit log"),
        ("/console/cluster/mail", "Email"),
        ("/console/cluster/operators", "Operators"),
        ("/console/cluster/settings", "Settings"),
    ]
    .map(|(to, label)| (to, label, label == here))
}

/// What anybody can do, if the page warns of that: the pages of the cluster, and the overview of the account `default` for
/// those who can act on it.
pub(super) fn exposure(page: &Page<'_>, section: Section) -> Result<Option<String>, Problem> {
    let warns = section == Section::Cluster
        || (section == Section::Overview
            && page.account == AccountId::DEFAULT
            && (page.holds(permission::WRITE_SETTINGS)?
                || operator::rights_in(
                    page.view,
                    page.account,
                    &page.caller.principal(),
                    page.caller.session(),
                )?
                .is_some()));
    Ok(if warns { Exposure::describe(&page.app.exposures(page.view)?) } else { None })
}

/// What this node would lose with its container, if the page warns of that: only operators see paths.
pub(super) fn volatile_paths(page: &Page<'_>, section: Section) -> Result<Vec<VolatilePath>, Problem> {
    let paths = &page.app.settings().volatile_paths;
    if paths.is_empty() || !matches!(section, Section::Cluster | Section::Overview) {
        return Ok(Vec::new());
    }

    let rights =
        operator::rights_in(page.view, page.account, &page.caller.principal(), page.caller.session())?;
    Ok(if rights.is_some() { paths.clone() } else { Vec::new() })
}

/// For operators, the title and text of a warning if the cluster is degraded. It polls the nodes, so only the overview uses it.
pub(super) async fn degradation(page: &Page<'_>) -> Result<Option<(&'static str, String)>, Problem> {
    let is_operator =
        operator::rights_in(page.view, page.account, &page.caller.principal(), page.caller.session())?
            .is_some();
    if !is_operator || page.app.cluster.status().members.len() < 2 {
        return Ok(None);
    }
    let soon = page.deadline.min(Instant::now() + POLL_TIMEOUT);
    let Ok(overview) = page.app.cluster_overview(soon).await else {
        return Ok(Some((
            "The state of the cluster is unknown",
            "The nodes did not respond in time.".to_owned(),
        )));
    };
    let summary = labels::summary(&overview);
    Ok(labels::is_degraded(&overview).then_some((summary.title, summary.text)))
}

/// The class and the text of the badge in the sidebar. It never waits for the other nodes.
pub(super) fn badge(page: &Page<'_>) -> Option<(&'static str, &'static str)> {
    let cluster = &page.app.cluster;
    if !cluster.is_ready() {
        let is_sick = cluster.unreadiness().is_some() && !cluster.has_lost_quorum();
        return Some(if is_sick { ("warn", "Degraded") } else { ("bad", "No leader") });
    }
    let overview = page.app.last_cluster_overview()?;
    labels::is_degraded(&overview).then_some(("warn", "Degraded"))
}

/// The page to add a factor, for an operator who could change the cluster with one.
fn add_factor(page: &Page<'_>, operator: &Operator) -> Option<String> {
    let lacks_factor = operator.may_order() && page.browser.within_reach == Assurance::Password;
    lacks_factor.then(|| format!("{}/factors", page.issuer.endpoints))
}

/// Requires recent MFA, and records in the cluster's audit log who makes a change. Returns the request for the change itself.
async fn sign(page: &Page<'_>, what: String) -> Result<Request, Problem> {
    let (request, reason) = (page.request()?, Label::parse(IN_THE_CONSOLE)?);
    let signing = page.app.sign_order(page.caller, page.browser, what, &reason, &request);
    signing.await.map_err(|failure| page.problem(failure))?;
    Ok(request.step(2))
}

/// The same without MFA, for a change that only takes access away.
async fn record(page: &Page<'_>, what: String) -> Result<Request, Problem> {
    let (request, reason) = (page.request()?, Label::parse(IN_THE_CONSOLE)?);
    let recording = page.app.record_order(page.caller, what, &reason, &request);
    recording.await.map_err(|failure| page.problem(failure))?;
    Ok(request.step(2))
}

/// The reason in the audit log for changes that ask for none.
const IN_THE_CONSOLE: &str = "in the console";
