//! The forms that create, change and delete a group.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::{existing, page_of};
use crate::access_policies::name_policies;
use crate::api::Answer;
use crate::app::permit::ReadGroups;
use crate::app::{Done, Failure};
use crate::domain::authority::permission;
use crate::domain::group::{self, Group, GroupChanges, GroupCommand, NewGroup};
use crate::domain::openid::options;
use crate::domain::{Action, GroupId, Label, Rejection, Reply, Resource, Stored, directory};
use crate::forms::{Change, Errors, by_api, undo_of};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::{Page, Saved};
use crate::preview::AccessPreview;
use crate::undo::Irreversible;

#[derive(Template)]
#[template(path = "group_form.html", config = "pages/askama.toml")]
struct GroupForm {
    frame: Frame,
    here: String,
    back: String,
    /// The group, if the form changes one.
    edited: Option<GroupId>,
    /// Whether a directory sets the name.
    is_managed: bool,
    input: GroupInput,
    errors: Errors,
    /// The values that another user has saved in the meantime.
    theirs: Option<GroupInput>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct GroupInput {
    name: String,
    description: String,
    /// The revision of the changed group.
    revision: u64,
}

const BAD_NAME: &str = "A name has 1 to 200 characters, none of them invisible.";
const TAKEN: &str = "A group with this name already exists.";
const BAD_DESCRIPTION: &str = "Use at most 200 characters, on one line.";

impl GroupForm {
    fn new(page: &Page<'_>, group: Option<GroupId>, input: GroupInput) -> Result<Self, Problem> {
        let title = if group.is_some() { "Edit group" } else { "Create group" };
        Ok(Self {
            frame: Frame::new(page, Section::Groups, title)?,
            here: page.call.path(),
            back: match group {
                Some(group) => page_of(page, group),
                None => format!("/console/{}/groups", page.account),
            },
            edited: group,
            is_managed: match group {
                Some(group) => directory::groups::manager_of(page.view, page.account, group)?.is_some(),
                None => false,
            },
            input,
            errors: Errors::default(),
            theirs: None,
        })
    }

    /// The values of the fields, if all are valid.
    fn validate(&mut self) -> Option<(Label, Label)> {
        let name = group::parse_name(self.input.name.trim()).map_err(|_| BAD_NAME);
        let description = Label::parse(self.input.description.trim()).map_err(|_| BAD_DESCRIPTION);
        self.errors.check("name", name).zip(self.errors.check("description", description))
    }

    /// Shows the form next to the version of another user. Saving the form now replaces that version.
    fn show_conflict(mut self, page: &Page<'_>, rows: &View) -> Answer {
        let stored = existing(&page.permit_at(rows)?, page.call)?;
        self.theirs = Some(GroupInput::of(&stored));
        self.input.revision = stored.revision;
        page.conflict(&self)
    }

    fn show_failure(self, page: &Page<'_>, failure: Failure) -> Answer {
        if failure != Failure::Rejected(Rejection::NameTaken) {
            return Err(page.problem(failure));
        }
        page.invalid(&Self { errors: Errors::one("name", TAKEN), ..self })
    }
}

impl GroupInput {
    fn of(stored: &Stored<Group>) -> Self {
        let group = &stored.value;
        Self {
            name: group.name.to_string(),
            description: group.description.as_ref().map_or_default(ToString::to_string),
            revision: stored.revision,
        }
    }
}

pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    page.show(&GroupForm::new(page, None, GroupInput::default())?)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    let mut form = GroupForm::new(page, None, page.form()?)?;
    let Some((name, description)) = form.validate() else { return page.invalid(&form) };
    let id = GroupId::new(page.app.draw_id(&request)?);
    let message = format!("The group {} was created.", quoted(name.as_str()));
    let new = NewGroup { id, name, description: Some(description) };
    let action = Action::Group(GroupCommand::Create(new));
    match page.submit(&request, action).await {
        Ok(_) => page.done(&page_of(page, id), &message, None),
        Err(failure) => form.show_failure(page, failure),
    }
}

pub(super) async fn edit_form(page: &Page<'_>) -> Answer {
    let stored = existing(&page.permit()?, page.call)?;
    let form = GroupForm::new(page, Some(stored.value.id), GroupInput::of(&stored))?;
    page.show(&form)
}

pub(super) async fn update(page: &Page<'_>) -> Answer {
    let group = existing(&page.permit()?, page.call)?.value.id;
    let mut form = GroupForm::new(page, Some(group), page.form()?)?;
    let Some((name, description)) = form.validate() else { return page.invalid(&form) };
    let changes = GroupChanges { name: Some(name), description: Some(description) };
    let action = Action::Group(GroupCommand::Update { group, changes });
    match page.save(Resource::Group(group), form.input.revision, action).await? {
        Saved::Done(done) => saved(page, group, &done),
        Saved::Conflict(rows) => form.show_conflict(page, &rows),
        Saved::Failed(failure) => form.show_failure(page, failure),
    }
}

fn saved(page: &Page<'_>, group: GroupId, saved: &Done) -> Answer {
    let path = page_of(page, group);
    let is_changed = saved.reply != Reply::Changed(false);
    let undo = is_changed.then(|| undo_of(saved, format!("{path}/restore")));
    page.done(&path, if is_changed { "The group was saved." } else { "Nothing was changed." }, undo)
}

/// Undoes the change of this revision.
pub(super) async fn restore(page: &Page<'_>) -> Answer {
    let change: Change = page.form()?;
    let permit = page.permit_at::<ReadGroups>(&change.before(page)?)?;
    let Stored { value: Group { id: group, name, description, .. }, .. } = existing(&permit, page.call)?;
    let description = description.map_or_else(|| Label::parse(""), Ok)?;
    let changes = GroupChanges { name: Some(name), description: Some(description) };
    let action = Action::Group(GroupCommand::Update { group, changes });
    page.execute_if(Resource::Group(group), change.revision, action).await?;
    page.done(&page_of(page, group), "The change was undone.", None)
}

pub(super) async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let stored = existing(&page.permit()?, page.call)?;
    let question = format!("Delete the group {}?", quoted(stored.value.name.as_str()));
    let frame = Frame::new(page, Section::Groups, question)?;
    let group = stored.value.id;
    let preview = AccessPreview::of(page, &Action::Group(GroupCommand::Delete { group })).await?;
    let mut notes = describe_references(page, group)?;
    let exempting = name_policies(page, |policy| policy.except_groups.contains(&group))?;
    notes.extend(exempting.map(|policies| format!("Its members lose their exemption from {policies}.")));

    page.show(&Irreversible {
        same: by_api(&frame, "DELETE", &format!("groups/{group}")),
        frame,
        text: "Its members are not deleted. Applications that look up the group will no longer find it."
            .to_owned(),
        preview: preview.map(|preview| preview.with_notes(notes)),
        fields: Vec::new(),
        button: "Delete group",
        back: page_of(page, group),
    })
}

/// An application can depend on a group through a claim, which gives nobody access.
fn describe_references(page: &Page<'_>, group: GroupId) -> Result<Vec<String>, Problem> {
    if !page.holds(permission::READ_CLIENTS)? {
        return Ok(Vec::new());
    }

    let effect = "in an access rule or a claim. The group is removed there.";
    Ok(match options::clients_naming(page.view, page.account, |one| one == group)?.len() {
        0 => Vec::new(),
        1 => vec![format!("1 application names it {effect}")],
        count => vec![format!("{count} applications name it {effect}")],
    })
}

pub(super) async fn delete(page: &Page<'_>) -> Answer {
    let Stored { value: Group { id: group, name, .. }, .. } = existing(&page.permit()?, page.call)?;
    let done = page.execute(Action::Group(GroupCommand::Delete { group })).await?;
    super::managers::delete_role(page, &done.view, group).await?;

    let message = format!("The group {} was deleted.", quoted(name.as_str()));
    page.done(&format!("/console/{}/groups", page.account), &message, None)
}
