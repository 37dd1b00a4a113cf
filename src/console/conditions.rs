//! `/console/{account}/conditions`: the conditions on permissions, each as one sentence, and what they have denied.

mod form;
mod rows;

use std::collections::BTreeSet;

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use crate::api::native::conditions::condition_name;
use crate::api::{Answer, Route};
use crate::app::checks::ConditionNarrator;
use crate::app::permit::ReadRoles;
use crate::domain::access_policy::PolicyState;
use crate::domain::authority::permission;
use crate::domain::condition::report::{self, ReportedCheck};
use crate::domain::condition::{self, Condition, ConditionCommand, ConditionName, Test};
use crate::domain::openid::client;
use crate::domain::{Action, Principal, Resource, Stored};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::{Names, quoted};
use crate::numbers::grouped;
use crate::page::{Page, Saved, page};
use crate::time::Moment;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/conditions", permission::READ_ROLES => list),
        page!(GET "/console/{account}/conditions/{condition}", permission::READ_ROLES => show),
        page!(POST "/console/{account}/conditions/{condition}/state", permission::WRITE_ROLES => set_state),
        page!(GET "/console/{account}/conditions/{condition}/delete", permission::WRITE_ROLES => ask_to_delete),
        page!(POST "/console/{account}/conditions/{condition}/delete", by_apply => delete),
        page!(GET "/console/{account}/new-condition", permission::WRITE_ROLES => form::show_new),
        page!(POST "/console/{account}/new-condition", permission::WRITE_ROLES => form::create),
        page!(GET "/console/{account}/conditions/{condition}/edit", permission::WRITE_ROLES => form::show_stored),
        page!(POST "/console/{account}/conditions/{condition}/edit", permission::WRITE_ROLES => form::update),
    ]
}

#[derive(Template)]
#[template(path = "conditions.html", config = "pages/askama.toml")]
struct ConditionList {
    frame: Frame,
    lines: Vec<ConditionLine>,
    may_change: bool,
}

struct ConditionLine {
    name: ConditionName,
    sentence: String,
    is_enforced: bool,
    /// The number of checks that it has failed.
    failed: String,
}

#[derive(Template)]
#[template(path = "condition.html", config = "pages/askama.toml")]
struct ConditionPage {
    frame: Frame,
    here: String,
    line: ConditionLine,
    revision: u64,
    /// The permissions that tokens carry as scopes.
    scopes: String,
    has_deleted_test: bool,
    /// `None` without the permission to read the audit log.
    checks: Option<Vec<CheckLine>>,
    may_change: bool,
}

struct CheckLine {
    who: String,
    what: String,
    at: Moment,
}

#[derive(Deserialize)]
struct StateChoice {
    state: String,
    revision: u64,
}

/// The most characters of a sentence in the list. One sentence can have 64 KiB.
const MAX_LISTED_CHARACTERS: usize = 300;
/// The most applications that are searched for scopes.
const MAX_CLIENTS: usize = 2_000;

impl ConditionLine {
    fn new(page: &Page<'_>, condition: &Condition) -> Result<Self, Problem> {
        Ok(Self {
            name: condition.name.clone(),
            sentence: ConditionNarrator::new(page.caller, page.view).describe(condition)?,
            is_enforced: condition.is_enforced(),
            failed: grouped(report::of(page.view, page.account, &condition.name, page.now())?.count()),
        })
    }

    fn shortened(mut self) -> Self {
        if let Some((end, _)) = self.sentence.char_indices().nth(MAX_LISTED_CHARACTERS) {
            self.sentence.replace_range(end.., "…");
        }
        self
    }
}

impl CheckLine {
    fn new(page: &Page<'_>, names: &Names<'_>, check: &ReportedCheck) -> Result<Self, Problem> {
        let (what, who) = check.target.rsplit_once(" for ").unwrap_or((&check.target, ""));
        let principal = match who.split_once('/') {
            Some(("user", id)) => id.parse().ok().map(Principal::User),
            Some(("service-account", id)) => id.parse().ok().map(Principal::Service),
            Some(_) | None => None,
        };

        Ok(Self {
            who: principal.map_or(Ok(who.to_owned()), |one| names.of(&one).map(|named| named.name))?,
            what: what
                .split_once(' ')
                .map_or_else(|| what.to_owned(), |(on, permission)| format!("{permission} on {on}")),
            at: Moment::new(check.at, page.now()),
        })
    }
}

/// The condition in the path.
fn existing(page: &Page<'_>, rows: &View) -> Result<Stored<Condition>, Problem> {
    let permit = page.permit_at::<ReadRoles>(rows)?;
    let name = condition_name(page.call.parameter("condition"))?;
    let missing = || Problem::not_found("This condition does not exist, or was deleted.");
    condition::find(permit.rows(), permit.account(), &name)?.ok_or_else(missing)
}

fn url_of(page: &Page<'_>, name: &ConditionName) -> String {
    format!("/console/{}/conditions/{name}", page.account)
}

fn may_change(page: &Page<'_>) -> Result<bool, Problem> {
    Ok(page.may(page.view, &Action::Condition(ConditionCommand::Delete(ConditionName::parse("any")?)))?)
}

/// An API that reads only the scopes of a token never asks the condition.
fn list_covered_scopes(page: &Page<'_>, condition: &Condition) -> Result<String, Problem> {
    if !page.holds(permission::READ_CLIENTS)? {
        return Ok(String::new());
    }

    let clients = client::list(page.view, page.account, None, MAX_CLIENTS)?.into_iter().map(|row| row.value);
    let scopes = clients.flat_map(|one| one.scopes.into_iter().chain(one.open_scopes));
    let covered: BTreeSet<_> = scopes.filter(|scope| condition.covers(scope)).map(String::from).collect();
    Ok(Vec::from_iter(covered).join(", "))
}

async fn list(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadRoles>()?;
    let all = condition::list(permit.rows(), permit.account())?;
    let lines = all.iter().map(|row| ConditionLine::new(page, &row.value).map(ConditionLine::shortened));

    page.show(&ConditionList {
        frame: Frame::new(page, Section::Conditions, "Conditions")?,
        lines: lines.collect::<Result<_, _>>()?,
        may_change: may_change(page)?,
    })
}

async fn show(page: &Page<'_>) -> Answer {
    let Stored { value: condition, revision } = existing(page, page.view)?;
    let names = Names::new(page)?;
    let recent = report::of(page.view, page.account, &condition.name, page.now())?.recent;
    let describe_checks =
        || recent.iter().map(|check| CheckLine::new(page, &names, check)).collect::<Result<_, _>>();
    let has_deleted_test = condition.tests().any(|test| matches!(test, Test::Deleted(_)));

    page.show(&ConditionPage {
        frame: Frame::new(page, Section::Conditions, condition.name.as_str())?,
        here: url_of(page, &condition.name),
        line: ConditionLine::new(page, &condition)?,
        scopes: list_covered_scopes(page, &condition)?,
        checks: page.holds(permission::READ_AUDIT)?.then(describe_checks).transpose()?,
        may_change: may_change(page)?,
        has_deleted_test,
        revision,
    })
}

async fn set_state(page: &Page<'_>) -> Answer {
    let StateChoice { state, revision } = page.form()?;
    let changed = Condition { state: PolicyState::parse(&state)?, ..existing(page, &page.rows()?)?.value };
    let name = changed.name.clone();
    let message =
        if changed.is_enforced() { "The condition is enforced." } else { "The condition is report-only." };

    match page
        .save(Resource::Condition(name.clone()), revision, Action::Condition(ConditionCommand::Set(changed)))
        .await?
    {
        Saved::Done(_) => page.done(&url_of(page, &name), message, None),
        Saved::Conflict(_) => Err(Problem::precondition_failed(
            "Someone else has changed this condition. Look at it again first.",
        )),
        Saved::Failed(failure) => Err(page.problem(failure)),
    }
}

async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let name = existing(page, page.view)?.value.name;
    let frame =
        Frame::new(page, Section::Conditions, format!("Delete the condition {}?", quoted(name.as_str())))?;
    let same = by_api(&frame, "DELETE", &format!("conditions/{name}"));

    let effect = "Roles then grant its permissions without it.";
    ask_first(page, frame, effect, "Delete condition", url_of(page, &name), same)
}

async fn delete(page: &Page<'_>) -> Answer {
    let name = condition_name(page.call.parameter("condition"))?;
    let message = format!("The condition {} was deleted.", quoted(name.as_str()));

    page.execute(Action::Condition(ConditionCommand::Delete(name))).await?;
    page.done(&format!("/console/{}/conditions", page.account), &message, None)
}
