//! `/console/{account}/access-policies`: the list of policies, and the page of each. Networks and the test are its other tabs.

mod changes;
mod form;
mod network_form;
mod networks;
mod panel;
mod presets;
mod report;
mod sentence;
mod trial;

use askama::Template;
use conclave_cluster::state::View;

use super::controls::field_error;
use super::forms::Errors;
use super::frame::{Frame, Section};
use super::page::{Page, page};
use super::settings::rule_of;
use super::upload::METADATA_LIMIT;
use crate::api::native::access_policies::{find_stopped_binds, policy_name, stops_enrollment};
use crate::api::{Answer, Route};
use crate::app::Failure;
use crate::app::permit::ReadSettings;
use crate::domain::access_policy::{
    self, AccessPolicy, AccessPolicyCommand, NetworkName, PolicyName, PolicyState, Requirement, network,
};
use crate::domain::authority::permission;
use crate::domain::{Action, Rejection, Stored};
use crate::http::problem::Problem;
pub(super) use panel::{PolicyPanel, name_policies};
use presets::{PRESETS, Preset};
use report::ReportPanel;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/access-policies", permission::READ_SETTINGS => list),
        page!(GET "/console/{account}/access-policies/{policy}", permission::READ_SETTINGS => show),
        page!(GET "/console/{account}/new-access-policy", permission::WRITE_SETTINGS => form::new_form),
        page!(POST "/console/{account}/new-access-policy", permission::WRITE_SETTINGS => form::create),
        page!(GET "/console/{account}/access-policies/{policy}/edit", permission::WRITE_SETTINGS => form::edit_form),
        page!(POST "/console/{account}/access-policies/{policy}/edit", permission::WRITE_SETTINGS => form::update),
        page!(GET "/console/{account}/access-policies/{policy}/enforce", permission::WRITE_SETTINGS => changes::ask_to_enforce),
        page!(POST "/console/{account}/access-policies/{policy}/enforce", permission::WRITE_SETTINGS => changes::set_state, true),
        page!(POST "/console/{account}/access-policies/{policy}/report-only", permission::WRITE_SETTINGS => changes::set_state, false),
        page!(GET "/console/{account}/access-policies/{policy}/delete", permission::WRITE_SETTINGS => changes::ask_to_delete),
        page!(POST "/console/{account}/access-policies/{policy}/delete", by_apply => changes::delete),
        page!(GET "/console/{account}/policy-test", permission::READ_SETTINGS => trial::show),
        page!(GET "/console/{account}/networks", permission::READ_SETTINGS => networks::list),
        page!(GET "/console/{account}/networks/{network}", permission::READ_SETTINGS => networks::show),
        page!(GET "/console/{account}/new-network", permission::WRITE_SETTINGS => network_form::new_form),
        page!(POST "/console/{account}/new-network", permission::WRITE_SETTINGS => network_form::save, true).body_limit(METADATA_LIMIT),
        page!(GET "/console/{account}/networks/{network}/edit", permission::WRITE_SETTINGS => network_form::edit_form),
        page!(POST "/console/{account}/networks/{network}/edit", permission::WRITE_SETTINGS => network_form::save, false).body_limit(METADATA_LIMIT),
        page!(GET "/console/{account}/networks/{network}/delete", permission::WRITE_SETTINGS => networks::ask_to_delete),
        page!(POST "/console/{account}/networks/{network}/delete", by_apply => networks::delete),
    ]
}

/// A policy in a list.
pub(super) struct PolicyLine {
    pub(super) name: String,
    pub(super) sentence: String,
    pub(super) url: String,
    is_enforced: bool,
}

#[derive(Template)]
#[template(path = "policies.html", config = "pages/askama.toml")]
struct PolicyList {
    frame: Frame,
    lines: Vec<PolicyLine>,
    presets: &'static [Preset],
    has_networks: bool,
    may_create: bool,
}

#[derive(Template)]
#[template(path = "policy.html", config = "pages/askama.toml")]
struct PolicyPage {
    frame: Frame,
    line: PolicyLine,
    revision: u64,
    warnings: Vec<Warning>,
    report: ReportPanel,
    /// All that it names, by heading: the sentence has only the first few.
    lists: Vec<(&'static str, Vec<Named>)>,
    may_change: bool,
}

/// A name, with its page if the user may open that.
struct Named {
    name: String,
    page: Option<String>,
}

struct Warning {
    heading: String,
    text: &'static str,
}

impl PolicyLine {
    pub(super) fn new(page: &Page<'_>, policy: &AccessPolicy) -> Result<Self, Problem> {
        Ok(Self {
            name: policy.name.to_string(),
            sentence: sentence::describe(page, policy)?,
            url: policy_url(page, &policy.name),
            is_enforced: policy.state == PolicyState::Enforced,
        })
    }
}

impl Named {
    fn plain(name: &str) -> Self {
        Self { name: name.to_owned(), page: None }
    }
}

pub(super) fn network_url(page: &Page<'_>, name: &NetworkName) -> String {
    format!("/console/{}/networks/{name}", page.account)
}

fn policy_url(page: &Page<'_>, name: &PolicyName) -> String {
    format!("/console/{}/access-policies/{name}", page.account)
}

/// The policy in the path.
fn existing(page: &Page<'_>, rows: &View) -> Result<Stored<AccessPolicy>, Problem> {
    let permit = page.permit_at::<ReadSettings>(rows)?;
    let name = policy_name(page.call.parameter("policy"))?;
    let missing = || Problem::not_found("This access policy does not exist, or was deleted.");
    access_policy::find(permit.rows(), permit.account(), &name)?.ok_or_else(missing)
}

/// The error that a form with these fields shows. Other failures, such as a missing step-up, have a page of their own.
pub(super) fn explain_failure(
    page: &Page<'_>,
    failure: Failure,
    fields: &[&'static str],
) -> Result<Errors, Problem> {
    if let Failure::Rejected(Rejection::WouldLockOut(lost)) = &failure {
        return Ok(Errors::one("", format!("Nothing was saved, because you would lose {lost}.")));
    }
    if let Failure::Rejected(rejection @ Rejection::Invalid { field, .. }) = &failure
        && let Some(known) = fields.iter().copied().find(|known| known == field)
    {
        return Ok(Errors::one(known, describe_error(rejection.clone())));
    }
    rule_of(&failure).map(|rule| Errors::one("", rule)).ok_or_else(|| page.problem(failure))
}

/// The error of a field is plain text, so backticks would show.
pub(super) fn describe_error(error: impl Into<Problem>) -> String {
    field_error(&error.into()).replacen('`', "“", 1).replacen('`', "”", 1)
}

fn list_warnings(page: &Page<'_>, policy: &AccessPolicy) -> Result<Vec<Warning>, Problem> {
    let mut warnings = Vec::new();
    if policy.covers_nothing() {
        warnings.push(Warning {
            heading: "This policy has no effect.".to_owned(),
            text: "It covers neither an application nor administration.",
        });
    }
    if policy.administration && policy.require == Some(Requirement::Deny) {
        warnings.push(Warning {
            heading: "This policy also applies to service accounts.".to_owned(),
            text: "Pipelines, and services that check permissions, must be in one of its networks or exempt groups.",
        });
    }
    if stops_enrollment(page.view, policy)? {
        let place = if policy.outside.is_some() { "outside its networks" } else { "anywhere" };
        warnings.push(Warning {
            heading: format!("While this policy is enforced, users cannot add the required factor {place}."),
            text: "That requires an email code, and this cluster sends no email. Configure email, or let all users add the factor first.",
        });
    }
    if let Some(binds) = find_stopped_binds(page.view, page.account, policy)? {
        warnings.push(Warning {
            heading: format!("While it is enforced, this policy stops {binds}."),
            text: "A bind does not carry the user’s IP address, so it is outside every network.",
        });
    }

    let mut without_ipv6 = Vec::new();
    for name in policy.networks() {
        if network::find(page.view, page.account, name)?.is_some_and(|row| !row.value.has_ipv6()) {
            without_ipv6.push(name.to_string());
        }
    }
    if !without_ipv6.is_empty() {
        warnings.push(Warning {
            heading: format!("There is no IPv6 range in {}.", sentence::name_networks(&without_ipv6)),
            text: "Whoever connects from there over IPv6 counts as outside.",
        });
    }
    Ok(warnings)
}

async fn list(page: &Page<'_>) -> Answer {
    let all = access_policy::list(page.view, page.account)?;
    page.show(&PolicyList {
        frame: Frame::new(page, Section::Policies, "Access policies")?,
        lines: all.iter().map(|row| PolicyLine::new(page, &row.value)).collect::<Result<_, _>>()?,
        presets: &PRESETS,
        has_networks: !network::list(page.view, page.account)?.is_empty(),
        may_create: page.holds(permission::WRITE_SETTINGS)?,
    })
}

async fn show(page: &Page<'_>) -> Answer {
    let Stored { revision, value: policy } = existing(page, page.view)?;
    let report = ReportPanel::new(page, &policy).await?;

    let applications = policy.applications.listed().map(|id| sentence::name_application(page, id));
    let networks =
        policy.networks().map(|name| Named { name: name.to_string(), page: Some(network_url(page, name)) });
    let groups = policy.except_groups.iter().map(|id| sentence::name_group(page, *id));
    let mut lists: Vec<(&'static str, Vec<Named>)> = vec![
        ("Applications", applications.collect::<Result<_, _>>()?),
        ("Applies outside", networks.collect()),
        ("Exempt groups", groups.collect::<Result<_, _>>()?),
    ];
    lists.retain(|(_, names)| !names.is_empty());

    let deletion = Action::AccessPolicy(AccessPolicyCommand::DeletePolicy(policy.name.clone()));
    page.show(&PolicyPage {
        frame: Frame::new(page, Section::Policies, policy.name.as_str())?,
        line: PolicyLine::new(page, &policy)?,
        revision,
        warnings: list_warnings(page, &policy)?,
        report,
        lists,
        may_change: page.may(page.view, &deletion)?,
    })
}
