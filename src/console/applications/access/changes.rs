//! Changes an access rule. Each form first shows who gains and who loses access.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use warp::http::StatusCode;

use super::entries::{self, Assignee, Entry};
use super::side_effects;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::applications::edit::done;
use crate::applications::tab::Tab;
use crate::applications::{existing, page_of, shared_groups};
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::access::{self, Access, AccessChanges};
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::{Client, ClientSetting};
use crate::domain::openid::options::ClientOption;
use crate::domain::{Action, Rejection, Resource, Stored};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::{FieldInput, quoted};
use crate::page::Page;
use crate::picker::{self, PickerDialog};
use crate::preview::{Question, Review, ask_if_access_changes};

/// The picker on a page of its own: after an error, and as the source of the picks for a typed text.
#[derive(Template)]
#[template(path = "application_assign.html", config = "pages/askama.toml")]
struct AssignPage {
    frame: Frame,
    back: String,
    picker: PickerDialog,
}

/// An application and its rule, as a form finds them.
struct Current {
    rows: View,
    client: Client,
    revision: u64,
    rule: Access,
}

#[derive(Deserialize)]
struct RuleInput {
    everyone: bool,
    assurance: String,
    revision: u64,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct AssigneeInput {
    #[serde(alias = "find")]
    assignee: String,
}

/// The levels that a rule can require, with their labels.
pub(super) const ASSURANCES: [(Assurance, &str); 3] = [
    (Assurance::Password, "Any sign-in method"),
    (Assurance::TwoFactors, "MFA"),
    (Assurance::Passkey, "Phishing-resistant MFA (passkey)"),
];

impl Current {
    fn read(page: &Page<'_>) -> Result<Self, Problem> {
        let rows = page.rows()?;
        let Stored { revision, value: client } = existing(&page.permit_at(&rows)?, page.call)?;
        let rule = access::of(&rows, page.account, &client.id)?.unwrap_or_else(Access::open);
        Ok(Self { rows, client, revision, rule })
    }

    fn name(&self) -> String {
        quoted(self.client.name.as_str())
    }

    fn tab(&self, page: &Page<'_>) -> String {
        format!("{}?tab=access", page_of(page.account, &self.client.id))
    }

    /// Whether somebody has changed the rule since a form showed it. Changes of other settings do not matter.
    fn has_changed_since(&self, page: &Page<'_>, revision: u64) -> Result<bool, Problem> {
        if revision == self.revision {
            return Ok(false);
        }
        let Ok(then) = self.rows.as_of(revision) else { return Ok(true) };
        Ok(access::of(&then, page.account, &self.client.id)?.unwrap_or_else(Access::open) != self.rule)
    }

    fn list_side_effects(&self, page: &Page<'_>, changes: &AccessChanges) -> Result<Vec<String>, Problem> {
        let after = changes.applied_to(Some(self.rule.clone()));
        let mut notes = Vec::from_iter(side_effects::describe_assurance(&self.rule, &after));
        if shared_groups::follow_rule(page, &self.rows, &self.client)? {
            notes.extend(side_effects::describe_groups(page, &self.rule, &after)?);
        }
        Ok(notes)
    }

    async fn change(
        &self,
        page: &Page<'_>,
        changes: AccessChanges,
        title: String,
        button: &'static str,
    ) -> Answer {
        let client = &self.client.id;
        let notes = self.list_side_effects(page, &changes)?;
        let settings = vec![ClientSetting::Option(ClientOption::Access(Some(changes)))];
        let action = Action::OpenId(OpenIdCommand::UpdateClient { client: client.clone(), settings });

        // The same action has another effect on another rule.
        let review = Review::of(&(&action, self.revision))?.with_notes(notes);
        let question = Question { section: Section::Applications, title, button, back: self.tab(page) };
        if let Some(confirmation) = ask_if_access_changes(page, &action, review, question).await? {
            return Ok(confirmation);
        }

        let saved = page.execute_if(Resource::Client(client.clone()), self.revision, action).await?;
        done(page, client, Tab::Access, &saved, &self.rows)
    }

    async fn show_picker(&self, page: &Page<'_>, input: FieldInput) -> Answer {
        let status = if input.error.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
        let picker =
            entries::picker(page, &page_of(page.account, &self.client.id), &self.rule, input).await?;
        let frame = Frame::new(page, Section::Applications, self.client.name.to_string())?;
        page.render(status, &AssignPage { frame, back: self.tab(page), picker })
    }
}

pub(super) async fn save_rule(page: &Page<'_>) -> Answer {
    let current = Current::read(page)?;
    let RuleInput { everyone, assurance, revision } = page.form()?;
    let assurance = ASSURANCES.into_iter().map(|(level, _)| level).find(|level| level.name() == assurance);
    let assurance = assurance.ok_or_else(|| Rejection::invalid("assurance", "aal1, aal2 or phr"))?;

    if (everyone, assurance) == (current.rule.everyone, current.rule.assurance) {
        return page.done(&current.tab(page), "There were no changes to save.", None);
    }
    if current.has_changed_since(page, revision)? {
        return Err(stale());
    }

    let changes =
        AccessChanges { everyone: Some(everyone), assurance: Some(assurance), ..AccessChanges::default() };
    current
        .change(page, changes, format!("Change who can sign in to {}?", current.name()), "Save changes")
        .await
}

pub(super) async fn find_assignees(page: &Page<'_>) -> Answer {
    let AssigneeInput { assignee: text } = page.call.query()?;
    Current::read(page)?.show_picker(page, FieldInput { text, ..FieldInput::default() }).await
}

pub(super) async fn assign(page: &Page<'_>) -> Answer {
    let current = Current::read(page)?;
    let assignee = match Assignee::find(page, &picker::chosen(page, &["assignee"])?)? {
        Ok(assignee) => assignee,
        Err(input) => return current.show_picker(page, input).await,
    };

    let title = format!("Assign {} to {}?", quoted(&Entry::new(page, &assignee)?.name), current.name());
    current.change(page, assignee.change(&current.rule, true), title, "Assign").await
}

pub(super) async fn unassign(page: &Page<'_>) -> Answer {
    let current = Current::read(page)?;
    let assignee = Assignee::from_key(&page.form::<AssigneeInput>()?.assignee).ok_or_else(bad_id)?;

    let title = format!("Remove {} from {}?", quoted(&Entry::new(page, &assignee)?.name), current.name());
    current.change(page, assignee.change(&current.rule, false), title, "Remove").await
}

pub(super) fn stale() -> Problem {
    Problem::precondition_failed("The access rule changed after you opened the page, so nothing was saved.")
}
