//! The attributes of a user, and the form that replaces them.

use askama::Template;
use serde::Deserialize;

use super::About;
use crate::api::Answer;
use crate::app::Failure;
use crate::attribute_rows::{AttributeRows, list_of};
use crate::domain::directory::ldap;
use crate::domain::user::UserCommand;
use crate::domain::user::attributes::{self, Attributes};
use crate::domain::{Action, Rejection, Reply, Resource, UserId, directory};
use crate::forms::{Change, undo_of};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::called;
use crate::page::{Page, Saved};

pub(super) struct AttributeList {
    /// Names and values. A value that is not a string is shown as JSON.
    pub(super) list: Vec<(String, String)>,
    pub(super) may_edit: bool,
    /// The keys that the user's LDAP provider maps.
    pub(super) mapped: Vec<String>,
}

#[derive(Template)]
#[template(path = "user_attributes.html", config = "pages/askama.toml")]
struct AttributesForm {
    frame: Frame,
    id: UserId,
    name: String,
    rows: AttributeRows,
    mapped: Vec<String>,
    revision: u64,
    /// Whether the form was rejected because it changes one of the `mapped` keys.
    changes_mapped: bool,
    /// The attributes that another user has saved in the meantime.
    theirs: Option<Vec<(String, String)>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Shown {
    /// The revision of the attributes that the form showed; 0 if they were never set.
    revision: u64,
}

impl AttributeList {
    pub(super) fn new(about: &About<'_>) -> Result<Self, Problem> {
        let stored = attributes::of(about.permit.rows(), about.permit.account(), about.user.id)?;
        let manager = directory::of_user(about.permit.rows(), about.permit.account(), about.user.id)?;
        // A SCIM directory owns all attributes, an LDAP provider only those that it maps.
        let is_editable = manager.is_none_or(|manager| manager.ldap_provider().is_some());
        Ok(Self {
            list: list_of(&stored),
            may_edit: is_editable && about.may(&set(about, stored))?,
            mapped: list_mapped(about)?,
        })
    }

    /// The job title and the department, as far as the user has attributes with their usual names.
    pub(super) fn position(&self) -> Vec<&str> {
        let find = |wanted: &str| self.list.iter().find(|(name, _)| name.eq_ignore_ascii_case(wanted));
        ["title", "job_title", "department"]
            .into_iter()
            .filter_map(find)
            .map(|(_, value)| value.as_str())
            .collect()
    }
}

impl AttributesForm {
    fn new(about: &About<'_>, rows: AttributeRows, revision: u64) -> Result<Self, Problem> {
        Ok(Self {
            frame: Frame::new(about.page, Section::Users, "Edit attributes")?,
            id: about.user.id,
            name: called(&about.user),
            rows,
            mapped: list_mapped(about)?,
            revision,
            changes_mapped: false,
            theirs: None,
        })
    }
}

fn list_mapped(about: &About<'_>) -> Result<Vec<String>, Problem> {
    let rows = about.permit.rows();
    let account = about.permit.account();
    let Some(provider) = ldap::provider_of(rows, account, about.user.id)? else { return Ok(Vec::new()) };
    Ok(ldap::options::of(rows, account, provider.uid)?.user_attributes.into_keys().collect())
}

fn set(about: &About<'_>, attributes: Attributes) -> Action {
    Action::User(UserCommand::SetAttributes { user: about.user.id, attributes })
}

pub(super) async fn show_form(page: &Page<'_>) -> Answer {
    let about = About::new(page)?;
    let stored = attributes::find(page.view, page.account, about.user.id)?;
    let (attributes, revision) = stored.map_or_default(|row| (row.value, row.revision));
    page.show(&AttributesForm::new(&about, AttributeRows::stored(&attributes), revision)?)
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let about = About::new(page)?;
    let Shown { revision } = page.form()?;
    let mut form = AttributesForm::new(&about, AttributeRows::typed(page.call.form_text()?), revision)?;
    let Some(attributes) = form.rows.resolve() else { return page.invalid(&form) };

    let resource = Resource::Attributes(about.user.id);
    let done = match page.save(resource, revision, set(&about, attributes)).await? {
        Saved::Done(done) => done,
        Saved::Conflict(rows) => {
            let stored = attributes::find(&rows, page.account, about.user.id)?;
            let (theirs, newest) = stored.map_or_default(|row| (row.value, row.revision));
            (form.revision, form.theirs) = (newest, Some(list_of(&theirs)));
            return page.conflict(&form);
        }
        Saved::Failed(Failure::Rejected(Rejection::ManagedElsewhere)) if !form.mapped.is_empty() => {
            form.changes_mapped = true;
            return page.invalid(&form);
        }
        Saved::Failed(failure) => return Err(page.problem(failure)),
    };
    if done.reply == Reply::Changed(false) {
        return page.done(&about.path, "Nothing was changed.", None);
    }
    let undo = undo_of(&done, format!("{}/restore-attributes", about.path));
    page.done(&about.path, "The attributes were saved.", Some(undo))
}

/// Undoes the change of this revision, unless another one has followed it.
pub(super) async fn restore(page: &Page<'_>) -> Answer {
    let about = About::new(page)?;
    let change: Change = page.form()?;
    let before = attributes::of(&change.before(page)?, page.account, about.user.id)?;
    match page.save(Resource::Attributes(about.user.id), change.revision, set(&about, before)).await? {
        Saved::Done(_) => page.done(&about.path, "The change was undone.", None),
        Saved::Conflict(_) => {
            Err(Problem::precondition_failed("The attributes were changed again in the meantime."))
        }
        Saved::Failed(failure) => Err(page.problem(failure)),
    }
}
