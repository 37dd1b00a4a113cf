//! The forms that create, change and delete a group.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::forms::{Change, Errors, again, ask_first, by_api, execute, fields_of, undo_of};
use super::frame::{Frame, Section, done, show};
use super::groups::{existing, page_of};
use super::members::quoted;
use super::signed_in::SignedIn;
use super::undo::{must_hold, rows_for};
use crate::api::call::Call;
use crate::api::{Answer, Api, Route, route};
use crate::app::Failure;
use crate::app::permit::ReadGroups;
use crate::domain::authority::permission;
use crate::domain::group::{self, Group, GroupChanges, GroupCommand, NewGroup};
use crate::domain::{Action, Expectation, GroupId, Label, Rejection, Reply, Resource, Stored};
use crate::http::problem::Problem;
use crate::replica::Consistency;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/console/{account}/new-group", SignedIn => new_form),
        route!(POST "/console/{account}/new-group", SignedIn => create),
        route!(GET "/console/{account}/groups/{group}/edit", SignedIn => edit_form),
        route!(POST "/console/{account}/groups/{group}/edit", SignedIn => change),
        route!(POST "/console/{account}/groups/{group}/restore", SignedIn => restore),
        route!(GET "/console/{account}/groups/{group}/delete", SignedIn => ask_to_delete),
        route!(POST "/console/{account}/groups/{group}/delete", SignedIn => delete),
    ]
}

#[derive(Template)]
#[template(path = "group_form.html", config = "src/api/console/pages/askama.toml")]
struct GroupForm {
    frame: Frame,
    here: String,
    back: String,
    /// The group, if the form changes one.
    edited: Option<GroupId>,
    typed: Fields,
    errors: Errors,
    /// The values that another user has saved in the meantime.
    theirs: Option<Fields>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    name: String,
    description: String,
    /// The revision of the changed group.
    revision: u64,
}

const BAD_NAME: &str = "A name has 1 to 200 characters, none of them invisible.";
const TAKEN: &str = "There is a group of that name.";
const BAD_DESCRIPTION: &str = "At most 200 characters, in one line.";

impl GroupForm {
    fn new(
        api: &Api,
        call: &Call,
        signed: &SignedIn,
        group: Option<GroupId>,
        typed: Fields,
    ) -> Result<Self, Problem> {
        let title = if group.is_some() { "Edit group" } else { "New group" };
        Ok(Self {
            frame: Frame::new(api, call, signed, Section::Groups, title)?,
            here: call.path(),
            back: match group {
                Some(group) => page_of(signed, group),
                None => format!("/console/{}/groups", signed.account),
            },
            edited: group,
            typed,
            errors: Errors::default(),
            theirs: None,
        })
    }

    /// The values of the fields, if all are valid.
    fn read(&mut self) -> Option<(Label, Label)> {
        let name = group::parse_name(self.typed.name.trim()).map_err(|_| BAD_NAME);
        let description = Label::parse(self.typed.description.trim()).map_err(|_| BAD_DESCRIPTION);
        self.errors.check("name", name).zip(self.errors.check("description", description))
    }

    /// Shows the form next to the version of another user. Saving the form now replaces that version.
    fn beside(mut self, signed: &SignedIn, call: &Call, stored: &Stored<Group>) -> Answer {
        self.theirs = Some(Fields::of(stored));
        self.typed.revision = stored.revision;
        show(signed, call, StatusCode::PRECONDITION_FAILED, &self)
    }
}

impl Fields {
    fn of(stored: &Stored<Group>) -> Self {
        let group = &stored.value;
        Self {
            name: group.name.to_string(),
            description: group.description.as_ref().map(ToString::to_string).unwrap_or_default(),
            revision: stored.revision,
        }
    }
}

async fn new_form(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_GROUPS)?;
    show(signed, call, StatusCode::OK, &GroupForm::new(api, call, signed, None, Fields::default())?)
}

async fn create(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_GROUPS)?;
    let request = signed.request(call)?;
    let mut page = GroupForm::new(api, call, signed, None, fields_of(call)?)?;
    let Some((name, description)) = page.read() else { return again(signed, call, &page) };
    let id = GroupId::new(api.app.draw_id(&request)?);
    let said = format!("The group {} is there. Add its members.", quoted(name.as_str()));
    let new = NewGroup { id, name, description: Some(description) };
    let action = Action::Group(GroupCommand::Create(new));
    match signed.execute(api, &request, Vec::new(), action).await {
        Ok(_) => done(signed, &page_of(signed, id), &said, None),
        Err(Failure::Rejected(Rejection::NameTaken)) => {
            again(signed, call, &GroupForm { errors: Errors::one("name", TAKEN), ..page })
        }
        Err(failure) => Err(signed.refused(call, failure)),
    }
}

async fn edit_form(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_GROUPS)?;
    let stored = existing(&signed.caller.authorize::<ReadGroups>(&signed.view, &signed.view)?, call)?;
    let page = GroupForm::new(api, call, signed, Some(stored.value.id), Fields::of(&stored))?;
    show(signed, call, StatusCode::OK, &page)
}

async fn change(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_GROUPS)?;
    let request = signed.request(call)?;
    let permit = signed.caller.authorize::<ReadGroups>(&signed.view, &rows_for(api, signed, &request))?;
    let stored = existing(&permit, call)?;
    let group = stored.value.id;
    let mut page = GroupForm::new(api, call, signed, Some(group), fields_of(call)?)?;
    let Some((name, description)) = page.read() else { return again(signed, call, &page) };
    if page.typed.revision != stored.revision {
        return page.beside(signed, call, &stored);
    }
    let changes = GroupChanges { name: Some(name), description: Some(description) };
    let action = Action::Group(GroupCommand::Update { group, changes });
    let expect = vec![Expectation { resource: Resource::Group(group), revision: stored.revision }];
    let saved = match signed.execute(api, &request, expect, action).await {
        Ok(saved) => saved,
        Err(Failure::Rejected(Rejection::NameTaken)) => {
            return again(signed, call, &GroupForm { errors: Errors::one("name", TAKEN), ..page });
        }
        Err(Failure::Rejected(Rejection::PreconditionFailed { .. })) => {
            let newest = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
            return page.beside(signed, call, &existing(&signed.caller.authorize(&newest, &newest)?, call)?);
        }
        Err(failure) => return Err(signed.refused(call, failure)),
    };
    let page = page_of(signed, group);
    let is_changed = saved.reply != Reply::Changed(false);
    let undo = is_changed.then(|| undo_of(&saved, format!("{page}/restore")));
    done(signed, &page, if is_changed { "The group is saved." } else { "Nothing was changed." }, undo)
}

/// Undoes the change of this revision.
async fn restore(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let change: Change = fields_of(call)?;
    let permit = signed.caller.authorize::<ReadGroups>(&signed.view, &change.before(signed)?)?;
    let Stored { value: Group { id: group, name, description, .. }, .. } = existing(&permit, call)?;
    let description = description.map_or_else(|| Label::parse(""), Ok)?;
    let changes = GroupChanges { name: Some(name), description: Some(description) };
    let expect = vec![Expectation { resource: Resource::Group(group), revision: change.revision }];
    execute(api, call, signed, expect, Action::Group(GroupCommand::Update { group, changes })).await?;
    done(signed, &page_of(signed, group), "The group is as it was before.", None)
}

async fn ask_to_delete(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_GROUPS)?;
    let stored = existing(&signed.caller.authorize::<ReadGroups>(&signed.view, &signed.view)?, call)?;
    let question = format!("Delete the group {}?", quoted(stored.value.name.as_str()));
    let frame = Frame::new(api, call, signed, Section::Groups, question)?;
    let text = "Its members stay, and keep their roles. Applications no longer find the group.";
    let group = stored.value.id;
    let same = by_api(&frame, "DELETE", &format!("groups/{group}"));
    ask_first(signed, call, frame, text, "Delete group", page_of(signed, group), same)
}

async fn delete(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let rows = rows_for(api, signed, &signed.request(call)?);
    let permit = signed.caller.authorize::<ReadGroups>(&signed.view, &rows)?;
    let Stored { value: Group { id: group, name, .. }, .. } = existing(&permit, call)?;
    execute(api, call, signed, Vec::new(), Action::Group(GroupCommand::Delete { group })).await?;
    let said = format!("The group {} was deleted.", quoted(name.as_str()));
    done(signed, &format!("/console/{}/groups", signed.account), &said, None)
}
