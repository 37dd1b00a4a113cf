//! The forms that register, change and delete a resource.

use std::collections::BTreeSet;

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::json;

use super::{Selected, trim_unless_known, url_of, url_with};
use crate::api::Answer;
use crate::app::Failure;
use crate::app::permit::ReadResources;
use crate::attribute_rows::{AttributeRows, list_of};
use crate::domain::binding::Target;
use crate::domain::resource::{self, Registered, ResourceCommand};
use crate::domain::{Action, Rejection, Reply, Resource, Stored};
use crate::forms::{Errors, by_api, rule};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::{Page, Saved};
use crate::settings::rule_of;

#[derive(Template)]
#[template(path = "resource_form.html", config = "pages/askama.toml")]
struct ResourceForm {
    frame: Frame,
    here: String,
    back: String,
    is_new: bool,
    selected: Selected,
    input: ResourceInput,
    attributes: AttributeRows,
    errors: Errors,
    /// What another user has saved in the meantime, by label.
    theirs: Option<Vec<(String, String)>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ResourceInput {
    /// One `TYPE/ID` on each line.
    parents: String,
    /// The revision that the form showed; 0 for a new resource.
    revision: u64,
}

#[derive(Template)]
#[template(path = "resource_delete.html", config = "pages/askama.toml")]
struct DeletionForm {
    frame: Frame,
    selected: Selected,
    may_delete_bindings: bool,
    back: String,
    /// The equivalent shell command.
    same: String,
}

#[derive(Deserialize)]
struct DeletionInput {
    /// A checkbox.
    delete_bindings: Option<String>,
}

impl ResourceForm {
    fn new(
        page: &Page<'_>,
        edited: Option<&Target>,
        (selected, input): (Selected, ResourceInput),
        attributes: AttributeRows,
    ) -> Result<Self, Problem> {
        let title = if edited.is_some() { "Edit resource" } else { "Register resource" };
        Ok(Self {
            frame: Frame::new(page, Section::Resources, title)?,
            here: page.call.path(),
            back: match edited {
                Some(target) => url_of(page, "resource", target),
                None => format!("/console/{}/resources", page.account),
            },
            is_new: edited.is_none(),
            selected,
            input,
            attributes: attributes.for_resource(),
            errors: Errors::default(),
            theirs: None,
        })
    }

    /// The resource and the action that sets it, if all fields are valid.
    fn validate(&mut self, page: &Page<'_>) -> Option<(Target, Action)> {
        let kind = self.errors.check("type", Target::resource(self.selected.kind.trim(), "*").map_err(rule));
        let target = if self.is_new { self.selected.parse_typed(page) } else { self.selected.parse() };
        let target = kind.and_then(|_| self.errors.check("id", target.map_err(rule)));
        let parents = self.errors.check("parents", parse_parents(page, &self.input.parents));
        let attributes = self.attributes.resolve();

        let target = target?;
        let command =
            ResourceCommand::Set { resource: target.clone(), parents: parents?, attributes: attributes? };
        Some((target, Action::Resource(command)))
    }

    /// Shows the form next to the version of another user. Saving the form now replaces that version.
    fn show_conflict(mut self, page: &Page<'_>, rows: &View, target: &Target) -> Answer {
        if self.is_new {
            return page.invalid(&Self {
                errors: Errors::one("id", "This resource is already registered."),
                ..self
            });
        }

        let stored = existing(page, rows, target)?;
        let mut theirs = vec![("Parents".to_owned(), join_parents(&stored.value, ", "))];
        theirs.extend(list_of(&resource::attributes_of(rows, page.account, target)?));
        self.theirs = Some(theirs);
        self.input.revision = stored.revision;
        page.conflict(&self)
    }

    fn show_failure(self, page: &Page<'_>, failure: Failure) -> Answer {
        let errors =
            if let Failure::Rejected(rejection @ (Rejection::ResourceCycle | Rejection::TooManyAncestors)) =
                &failure
            {
                Some(Errors::one("parents", rule(rejection.clone())))
            } else {
                Errors::of(&failure, &["id", "parents"]).or_else(|| Some(Errors::one("", rule_of(&failure)?)))
            };
        match errors {
            Some(errors) => page.invalid(&Self { errors, ..self }),
            None => Err(page.problem(failure)),
        }
    }
}

fn parse_parents(page: &Page<'_>, text: &str) -> Result<BTreeSet<Target>, String> {
    let lines = text.lines().map(|line| trim_unless_known(page, line)).filter(|line| !line.is_empty());
    let parse = |line: &str| match line.split_once('/') {
        Some((kind, id)) => {
            Target::resource(kind, id).map_err(|error| format!("{}: {}", quoted(line), rule(error)))
        }
        None => Err(format!("{}: Enter a type and an ID, such as folder/7.", quoted(line))),
    };
    lines.map(parse).collect()
}

fn join_parents(registered: &Registered, separator: &str) -> String {
    registered.parents.iter().map(Target::as_str).collect::<Vec<_>>().join(separator)
}

fn existing(page: &Page<'_>, rows: &View, target: &Target) -> Result<Stored<Registered>, Problem> {
    let permit = page.permit_at::<ReadResources>(rows)?;
    let found = resource::find(permit.rows(), permit.account(), target)?;
    found.ok_or_else(|| Problem::not_found("This resource is not registered. It may have been deleted."))
}

/// The query may fill in the type, the ID and the parents.
pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    let fields = (page.call.query()?, page.call.query()?);
    page.show(&ResourceForm::new(page, None, fields, AttributeRows::default())?)
}

pub(super) async fn edit_form(page: &Page<'_>) -> Answer {
    let selected: Selected = page.call.query()?;
    let target = selected.parse()?;
    let stored = existing(page, page.view, &target)?;

    let input = ResourceInput { parents: join_parents(&stored.value, "\n"), revision: stored.revision };
    let attributes = AttributeRows::stored(&resource::attributes_of(page.view, page.account, &target)?);
    page.show(&ResourceForm::new(page, Some(&target), (selected, input), attributes)?)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    save(page, None).await
}

pub(super) async fn update(page: &Page<'_>) -> Answer {
    let target = page.form::<Selected>()?.parse()?;
    save(page, Some(&target)).await
}

async fn save(page: &Page<'_>, edited: Option<&Target>) -> Answer {
    let attributes = AttributeRows::typed(page.call.form_text()?);
    let mut form = ResourceForm::new(page, edited, (page.form()?, page.form()?), attributes)?;
    let Some((target, action)) = form.validate(page) else { return page.invalid(&form) };

    let done = match page.save(Resource::Registered(target.clone()), form.input.revision, action).await? {
        Saved::Done(done) => done,
        Saved::Conflict(rows) => return form.show_conflict(page, &rows, &target),
        Saved::Failed(failure) => return form.show_failure(page, failure),
    };
    let message = if form.is_new {
        "The resource was registered."
    } else if done.reply == Reply::Changed(false) {
        "Nothing was changed."
    } else {
        "The resource was saved."
    };
    page.done(&url_of(page, "resource", &target), message, None)
}

pub(super) async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let target = page.call.query::<Selected>()?.parse()?;
    existing(page, page.view, &target)?;
    if resource::has_children(page.view, page.account, &target) {
        return Err(Rejection::ResourceHasChildren.into());
    }

    let kind = target.kind().unwrap_or_default();
    let id = target.id().unwrap_or_default();
    let frame =
        Frame::new(page, Section::Resources, format!("Delete the resource {}?", quoted(target.as_str())))?;
    let body = json!({"actions": [{"action": "delete_resource", "type": kind, "id": id}]});
    let body = body.to_string().replace('\'', "\\u0027");
    let with_bindings = Action::Resource(ResourceCommand::DeleteWithBindings { resource: target.clone() });

    page.show(&DeletionForm {
        same: format!("{} --json '{body}'", by_api(&frame, "POST", "transactions")),
        frame,
        selected: Selected { kind: kind.to_owned(), id: id.to_owned() },
        may_delete_bindings: page.may(page.view, &with_bindings)?,
        back: url_of(page, "resource", &target),
    })
}

pub(super) async fn delete(page: &Page<'_>) -> Answer {
    let target = page.form::<Selected>()?.parse()?;
    let with_bindings = page.form::<DeletionInput>()?.delete_bindings.is_some();
    page.execute(Action::Resource(ResourceCommand::delete(target.clone(), with_bindings))).await?;

    let list = url_with(page, "resources", &[("type", target.kind().unwrap_or_default())]);
    page.done(&list, &format!("The resource {} was deleted.", quoted(target.as_str())), None)
}
