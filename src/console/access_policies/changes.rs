//! Enforces a policy after showing what that does, stops enforcing it, and deletes it.

use askama::Template;

use super::report::ReportPanel;
use super::{PolicyLine, Warning, existing, list_warnings, policy_url};
use crate::api::Answer;
use crate::domain::access_policy::forecast::{self, Forecast};
use crate::domain::access_policy::{
    AccessPolicy, AccessPolicyCommand, Case, Circumstances, PolicyName, PolicyState, Target, Unmet,
};
use crate::domain::{Action, Resource, Stored, session};
use crate::forms::{Change, Errors, ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::overview::counted;
use crate::page::Page;

#[derive(Template)]
#[template(path = "policy_enforce.html", config = "pages/askama.toml")]
struct EnforcePage {
    frame: Frame,
    line: PolicyLine,
    revision: u64,
    warnings: Vec<Warning>,
    report: ReportPanel,
    /// How many sessions end, as a sentence.
    ending: String,
    /// What to do first, if the policy would lock the signed-in user out.
    lockout: Option<String>,
}

pub(super) async fn ask_to_enforce(page: &Page<'_>) -> Answer {
    let Stored { revision, value: policy } = existing(page, page.view)?;
    let report = ReportPanel::new(page, &policy).await?;
    let enforced = AccessPolicy { state: PolicyState::Enforced, ..policy.clone() };
    let ending = describe_ending(count_ending(page, AccessPolicyCommand::SetPolicy(enforced)).await?);

    let question = format!("Enforce the policy {}?", quoted(policy.name.as_str()));
    page.show(&EnforcePage {
        frame: Frame::new(page, Section::Policies, question)?,
        line: PolicyLine::new(page, &policy)?,
        revision,
        warnings: list_warnings(page, &policy)?,
        report,
        ending,
        lockout: find_lockout(page, &policy.name)?,
    })
}

/// It changes only the version of the policy that the page has shown.
pub(super) async fn set_state(page: &Page<'_>, is_enforced: bool) -> Answer {
    let Change { revision } = page.form()?;
    let mut policy = existing(page, &page.rows()?)?.value;
    policy.state = if is_enforced { PolicyState::Enforced } else { PolicyState::ReportOnly };
    let url = policy_url(page, &policy.name);

    let resource = Resource::AccessPolicy(policy.name.clone());
    page.execute_if(resource, revision, Action::AccessPolicy(AccessPolicyCommand::SetPolicy(policy))).await?;

    let message = if is_enforced { "The policy is now enforced." } else { "The policy now only reports." };
    page.done(&url, message, None)
}

pub(super) async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let line = PolicyLine::new(page, &existing(page, page.view)?.value)?;
    let frame = Frame::new(page, Section::Policies, format!("Delete the policy {}?", quoted(&line.name)))?;

    let text = if line.is_enforced {
        "Its restriction ends at once, and its report is deleted."
    } else {
        "It is not enforced, so nobody’s access changes. Its report is deleted."
    };
    let same = by_api(&frame, "DELETE", &format!("access-policies/{}", line.name));
    ask_first(page, frame, text, "Delete policy", line.url, same)
}

pub(super) async fn delete(page: &Page<'_>) -> Answer {
    let name = existing(page, &page.rows()?)?.value.name;
    let message = format!("The policy {} was deleted.", quoted(name.as_str()));

    page.execute(Action::AccessPolicy(AccessPolicyCommand::DeletePolicy(name))).await?;
    page.done(&format!("/console/{}/access-policies", page.account), &message, None)
}

/// The question that a form must ask first, if its change would end sessions.
pub(super) async fn ask_about_sessions(
    page: &Page<'_>,
    command: &AccessPolicyCommand,
) -> Result<Option<Errors>, Problem> {
    let ending = count_ending(page, command.clone()).await?;
    let is_harmless = ending.is_complete && ending.sessions == 0;
    Ok((!is_harmless).then(|| Errors::one("ends_sessions", describe_ending(ending))))
}

async fn count_ending(page: &Page<'_>, command: AccessPolicyCommand) -> Result<Forecast, Problem> {
    let rows = page.view.clone();
    let account = page.account;
    let now = page.now();
    Ok(page.app.scans.run(account, move || forecast::of_change(&rows, account, &command, now)).await??)
}

fn describe_ending(ending: Forecast) -> String {
    let sessions = counted(ending.sessions, "application session", "application sessions");
    let users = counted(ending.principals, "user", "users");
    match (ending.is_complete, ending.sessions) {
        (true, 0) => "No application session will end.".to_owned(),
        (true, _) => format!("{sessions} of {users} will end at once."),
        (false, _) => {
            format!("At least {sessions} of {users} will end at once: there are too many to check them all.")
        }
    }
}

/// Only advice: the command decides.
fn find_lockout(page: &Page<'_>, name: &PolicyName) -> Result<Option<String>, Problem> {
    let Some(own) = session::find(page.view, page.account, page.caller.session())? else { return Ok(None) };
    let address = page.call.address();
    let circumstances = Circumstances::of_session(page.view, page.account, &own.value, address, page.now())?;
    let case = Case { who: page.caller.principal(), target: Target::Administration, circumstances };

    let violation = case.list_reported(page.view, page.account)?.into_iter().find(|one| one.policy == *name);
    Ok(violation.map(|violation| match violation.unmet {
        Unmet::Deny => {
            let shown = address.map_or_else(|| "unknown".to_owned(), |known| known.to_string());
            format!("Your IP address is {shown}. Enforce it from one of its networks, or exempt one of your groups.")
        }
        Unmet::Assurance(_) => "First sign in with the authentication that it requires.".to_owned(),
        Unmet::MaxAge(_) => "Your sign-in is too old for it. First sign in again.".to_owned(),
    }))
}
