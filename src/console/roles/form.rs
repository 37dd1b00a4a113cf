//! The form of a role. Before it saves, it shows who gains or loses what, and which permission may be misspelled.

use std::collections::BTreeSet;

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::{existing, manages, page_of};
use crate::api::Answer;
use crate::api::permissions::{misspelt, nearest};
use crate::api::signed::atomically;
use crate::app::permit::ReadRoles;
use crate::app::{Failure, Permit};
use crate::controls::{entries, words};
use crate::domain::authority::permission;
use crate::domain::delegation::{self, DelegationCommand, Manages};
use crate::domain::role::{self, NewRole, Role, RoleChanges};
use crate::domain::{AccountId, Action, Label, Permission, Rejection, Resource, RoleName, Stored};
use crate::forms::{Change, Errors, undo_of};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::{Page, Saved};
use crate::picker::{self, Picker, PickerField, Source};
use crate::preview::{AccessPreview, ask_if_revoking};
use crate::time::Moment;
use crate::undo::offered;

#[derive(Template)]
#[template(path = "role_form.html", config = "pages/askama.toml")]
struct RoleForm {
    frame: Frame,
    /// The URL of this page.
    here: String,
    back: String,
    back_label: String,
    is_new: bool,
    managed_roles: Picker,
    managed_groups: Picker,
    input: RoleInput,
    errors: Errors,
    theirs: Option<Theirs>,
    preview: Option<AccessPreview>,
    /// Permissions that no role contains yet, each with a similar known one.
    doubts: Vec<(Permission, String)>,
    /// The known permissions, to copy from.
    known: Vec<String>,
    templates: [delegation::Template; 3],
}

/// The query of the form for a new role.
#[derive(Deserialize)]
struct Start {
    /// The template that fills in the form.
    template: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RoleInput {
    name: String,
    description: String,
    permissions: String,
    manages: String,
    manages_roles: String,
    manages_groups: String,
    /// The revision of the edited role.
    revision: u64,
    /// The values whose effect the form has already shown.
    #[serde(rename = "told")]
    confirmed: String,
}

/// The values that another user has saved in the meantime.
struct Theirs {
    at: Moment,
    description: String,
    /// Each permission, and whether the form contains it too.
    permissions: Vec<(Permission, bool)>,
    manages_other: bool,
}

/// The values of the fields.
struct RoleContent {
    description: Label,
    permissions: BTreeSet<Permission>,
    manages: Option<Manages>,
}

/// The maximum number of known permissions in the form.
const MAX_KNOWN: usize = 200;
/// The maximum number of roles that are searched for them, and of permissions.
const MAX_ROLES: usize = 1_000;
const LOOKED_AT: usize = 10_000;
/// The maximum number of new permissions that are compared with the known ones.
const COMPARED: usize = 100;
const MANAGED_ROLES: PickerField = PickerField::new("manages_roles", "Managed roles", Source::Roles, "");
const MANAGED_GROUPS: PickerField = PickerField::new("manages_groups", "Managed groups", Source::Groups, "");

impl RoleForm {
    /// `role` is the edited role.
    fn new(page: &Page<'_>, role: Option<&RoleName>, input: RoleInput) -> Result<Self, Problem> {
        let console = format!("/console/{}", page.account);
        let (title, here, back, back_label) = if let Some(role) = role {
            let path = page_of(page, role);
            (format!("Edit {role}"), format!("{path}/edit"), path, role.to_string())
        } else {
            let back = format!("{console}/roles");
            ("Create role".to_owned(), format!("{console}/new-role"), back, "Roles".to_owned())
        };
        let permit = page.current_permit::<ReadRoles>()?;
        Ok(Self {
            frame: Frame::new(page, Section::Roles, title)?,
            here,
            back,
            back_label,
            is_new: role.is_none(),
            managed_roles: Picker::many(page, MANAGED_ROLES, words(&input.manages_roles))?,
            managed_groups: Picker::many(page, MANAGED_GROUPS, entries(&input.manages_groups))?,
            input,
            errors: Errors::default(),
            theirs: None,
            preview: None,
            doubts: Vec::new(),
            known: known(&permit)?.into_iter().take(MAX_KNOWN).collect(),
            templates: delegation::Template::ALL,
        })
    }

    /// The new values of the role, if all fields are valid. Permissions that the role already has are always valid.
    fn validate(
        &mut self,
        page: &Page<'_>,
        had: &BTreeSet<Permission>,
    ) -> Result<Option<RoleContent>, Problem> {
        let rule = "Use at most 200 characters, on one line.";
        let description = Label::parse(self.input.description.trim()).map_err(|_| rule);
        let description = self.errors.check("description", description);
        let permissions = self.errors.check("permissions", permissions(&self.input.permissions, had));
        let Some((description, permissions)) = description.zip(permissions) else { return Ok(None) };
        let RoleInput { manages: kind, manages_roles, manages_groups, .. } = &self.input;
        match manages::parse(page, [kind, manages_roles, manages_groups].map(String::as_str))? {
            Ok(manages) => Ok(Some(RoleContent { description, permissions, manages })),
            Err(errors) => {
                self.errors = errors;
                Ok(None)
            }
        }
    }

    /// Shows the form next to the version of another user. Saving the form now replaces that version.
    fn show_conflict(
        mut self,
        page: &Page<'_>,
        permit: &Permit<ReadRoles>,
        name: &str,
        content: &RoleContent,
    ) -> Answer {
        let stored = existing(permit, name)?;
        let role = &stored.value;
        let mine = &content.permissions;
        self.theirs = Some(Theirs {
            at: Moment::new(role.updated_at, page.now()),
            description: role.description.as_ref().map_or_default(ToString::to_string),
            permissions: role.permissions.iter().map(|one| (one.clone(), mine.contains(one))).collect(),
            manages_other: delegation::of_role(permit.rows(), page.account, &role.name)? != content.manages,
        });
        self.input.revision = stored.revision;
        self.input.confirmed = String::new();
        page.conflict(&self)
    }
}

impl RoleInput {
    fn read(page: &Page<'_>) -> Result<Self, Problem> {
        Ok(Self {
            manages_roles: picker::read_lines(page, "manages_roles")?,
            manages_groups: picker::read_lines(page, "manages_groups")?,
            ..picker::read_form(page)?
        })
    }

    /// The values that a preview depends on. It is never empty, as the field of a form without a preview is.
    fn summarize(&self, content: &RoleContent, before: &RoleContent) -> String {
        let permissions = joined(&content.permissions, " ");
        if content.manages == before.manages && !permissions.is_empty() {
            permissions
        } else {
            format!("{permissions};{}", self.manages)
        }
    }

    fn of_template(page: &Page<'_>, template: delegation::Template) -> Result<Self, Problem> {
        let [manages, ..] = manages::texts(page, template.manages().as_ref())?;
        Ok(Self {
            name: template.name().to_owned(),
            description: template.description().to_owned(),
            permissions: template.permissions().join("\n"),
            manages,
            ..Self::default()
        })
    }

    fn of(page: &Page<'_>, stored: &Stored<Role>) -> Result<Self, Problem> {
        let role = &stored.value;
        let managed = delegation::of_role(page.view, page.account, &role.name)?;
        let [manages, manages_roles, manages_groups] = manages::texts(page, managed.as_ref())?;
        Ok(Self {
            name: role.name.to_string(),
            description: role.description.as_ref().map_or_default(ToString::to_string),
            permissions: joined(&role.permissions, "\n"),
            manages,
            manages_roles,
            manages_groups,
            revision: stored.revision,
            confirmed: String::new(),
        })
    }
}

impl RoleContent {
    fn of(rows: &View, account: AccountId, role: &Role) -> Result<Self, Rejection> {
        let description = role.description.clone().map_or_else(|| Label::parse(""), Ok)?;
        let manages = delegation::of_role(rows, account, &role.name)?;
        Ok(Self { description, permissions: role.permissions.clone(), manages })
    }

    /// The changes that give a role this description and these permissions.
    fn changes(&self, before: &Self) -> RoleChanges {
        RoleChanges {
            description: Some(self.description.clone())
                .filter(|text| text.as_str() != before.description.as_str()),
            add: self.permissions.difference(&before.permissions).cloned().collect(),
            remove: before.permissions.difference(&self.permissions).cloned().collect(),
        }
    }

    /// The action that gives a role all these values.
    fn action(&self, role: &RoleName, before: &Self) -> Action {
        let mut actions = vec![Action::UpdateRole { role: role.clone(), changes: self.changes(before) }];
        if self.manages != before.manages {
            actions.push(self.set_manages(role));
        }
        atomically(actions)
    }

    fn set_manages(&self, role: &RoleName) -> Action {
        Action::Delegation(DelegationCommand::SetManages {
            role: role.clone(),
            manages: self.manages.clone(),
        })
    }

    /// The error of the field `manages`, if the user may not give it this value.
    fn manages_error(&self, page: &Page<'_>, role: &RoleName) -> Result<Option<Errors>, Problem> {
        let is_allowed = self.manages.is_none() || page.may(&page.rows()?, &self.set_manages(role))?;
        Ok((!is_allowed).then(|| Errors::one("manages", "You can only delegate what you manage yourself.")))
    }
}

fn joined(permissions: &BTreeSet<Permission>, separator: &str) -> String {
    permissions.iter().map(Permission::as_str).collect::<Vec<_>>().join(separator)
}

/// Reads permissions as users type them: one in each line, or separated by commas.
fn permissions(text: &str, had: &BTreeSet<Permission>) -> Result<BTreeSet<Permission>, String> {
    let mut given = BTreeSet::new();
    for word in text.split([',', ';']).flat_map(str::split_whitespace) {
        let parsed = Permission::parse(word).map_err(|_| {
            format!(
                "{} is not a valid permission. Use ASCII letters, digits and _ - . : / only, and :* at the end as a wildcard.",
                quoted(word)
            )
        });
        given.insert(parsed?);
    }
    if let Some((unknown, nearest)) = misspelt(given.difference(had)) {
        let (unknown, nearest) = (quoted(unknown.as_str()), quoted(&nearest));
        return Err(format!("{unknown} is not a built-in permission. Did you mean {nearest}?"));
    }
    Ok(given)
}

/// The permissions in the roles, and those of Conclave itself.
pub(crate) fn known(permit: &Permit<ReadRoles>) -> Result<BTreeSet<String>, Rejection> {
    let roles = role::list(permit.rows(), permit.account(), None, MAX_ROLES)?;
    let given = roles.into_iter().flat_map(|row| row.value.permissions).take(LOOKED_AT).map(String::from);
    Ok(given.chain(permission::ALL.map(str::to_owned)).collect())
}

/// New permissions that no role contains, and that differ from a known one by a single typing error.
fn doubts(
    permit: &Permit<ReadRoles>,
    content: &BTreeSet<Permission>,
    had: &BTreeSet<Permission>,
) -> Result<Vec<(Permission, String)>, Rejection> {
    let known = known(permit)?;
    let new = content.difference(had).filter(|permission| !known.contains(permission.as_str()));
    let doubt = |permission: &Permission| {
        let meant = nearest(permission.as_str(), 1, known.iter().map(String::as_str))?;
        Some((permission.clone(), meant.to_owned()))
    };
    Ok(new.take(COMPARED).filter_map(doubt).collect())
}

/// The errors of the form, if a rule rejected one of its fields.
fn errors_of(failure: &Failure, given: &BTreeSet<Permission>) -> Option<Errors> {
    let Failure::Rejected(rejection) = failure else { return None };
    if *rejection == Rejection::RoleExists {
        return Some(Errors::one("name", "A role with this name already exists."));
    }
    let text = if let Rejection::Forbidden(lacking) = rejection
        && given.iter().any(|permission| permission.as_str() == lacking)
    {
        format!("You can only grant permissions that you have yourself, and you lack {}.", quoted(lacking))
    } else if let Rejection::LimitReached { limit, .. } = rejection {
        format!("A role has at most {limit} permissions. Split it into two roles.")
    } else {
        return None;
    };
    Some(Errors::one("permissions", text))
}

pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    let Start { template } = page.call.query()?;
    let template = template.as_deref().and_then(delegation::Template::named);
    let input = template.map(|template| RoleInput::of_template(page, template)).transpose()?;
    let form = RoleForm::new(page, None, input.unwrap_or_default())?;
    page.show(&form)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    let none = BTreeSet::new();
    let mut form = RoleForm::new(page, None, RoleInput::read(page)?)?;
    let rule = "A name has 1 to 64 ASCII letters, digits or _ - . :";
    let name = form.errors.check("name", RoleName::parse(form.input.name.trim()).map_err(|_| rule));
    let Some((content, name)) = form.validate(page, &none)?.zip(name) else { return page.invalid(&form) };
    if let Some(errors) = content.manages_error(page, &name)? {
        return page.invalid(&RoleForm { errors, ..form });
    }
    let all = joined(&content.permissions, " ");
    if form.input.confirmed != all {
        let permit = page.current_permit::<ReadRoles>()?;
        form.doubts = doubts(&permit, &content.permissions, &none)?;
        if !form.doubts.is_empty() {
            form.input.confirmed = all;
            return page.show(&form);
        }
    }
    let RoleContent { description, permissions, manages } = content;
    let new =
        NewRole { name: name.clone(), description: Some(description), permissions: permissions.clone() };
    let made = match page.submit(&request, atomically(delegation::create_role(new, manages))).await {
        Ok(made) => made,
        Err(failure) => {
            return match errors_of(&failure, &permissions) {
                Some(errors) => page.invalid(&RoleForm { errors, ..form }),
                None => Err(page.problem(failure)),
            };
        }
    };
    let path = page_of(page, &name);
    let undo = undo_of(&made, format!("{path}/delete"));
    page.done(&path, &format!("The role {name} was created."), Some(undo))
}

pub(super) async fn edit_form(page: &Page<'_>, name: &str) -> Answer {
    let stored = existing(&page.permit()?, name)?;
    let form = RoleForm::new(page, Some(&stored.value.name), RoleInput::of(page, &stored)?)?;
    page.show(&form)
}

pub(super) async fn update(page: &Page<'_>, name: &str) -> Answer {
    let permit = page.permit::<ReadRoles>()?;
    let stored = existing(&permit, name)?;
    let role = stored.value.name.clone();
    let mut form = RoleForm::new(page, Some(&role), RoleInput::read(page)?)?;
    let Some(content) = form.validate(page, &stored.value.permissions)? else { return page.invalid(&form) };
    // Before the preview, which would compare the input with a version that the user has not seen.
    if form.input.revision != stored.revision {
        return form.show_conflict(page, &permit, name, &content);
    }
    if let Some(errors) = content.manages_error(page, &role)? {
        return page.invalid(&RoleForm { errors, ..form });
    }
    let before = RoleContent::of(permit.rows(), page.account, &stored.value)?;
    if content.changes(&before) == RoleChanges::default() && content.manages == before.manages {
        return page.done(&page_of(page, &role), "Nothing was changed.", None);
    }

    let action = content.action(&role, &before);
    let shown = form.input.summarize(&content, &before);
    if form.input.confirmed != shown {
        form.doubts = doubts(&permit, &content.permissions, &stored.value.permissions)?;
        let preview = match AccessPreview::attempt(page, &action).await? {
            Ok(preview) => preview,
            Err(rejection) => {
                let failure = Failure::from(rejection);
                let errors = errors_of(&failure, &content.permissions).ok_or(failure)?;
                return page.invalid(&RoleForm { errors, ..form });
            }
        };
        if !preview.is_empty() || !form.doubts.is_empty() {
            form.preview = Some(preview);
            form.input.confirmed = shown;
            return page.show(&form);
        }
    }

    let saved = match page.save(Resource::Role(role.clone()), stored.revision, action).await? {
        Saved::Done(saved) => saved,
        Saved::Conflict(rows) => return form.show_conflict(page, &page.permit_at(&rows)?, name, &content),
        Saved::Failed(failure) => return Err(page.problem(failure)),
    };
    let back = before.action(&role, &content);
    let path = page_of(page, &role);
    let undo = undo_of(&saved, format!("{path}/restore"));
    let undo = offered(page, &saved.view, &back, undo, None);
    page.done(&path, &format!("The role {role} was saved."), undo)
}

/// Undoes the change of this revision.
pub(super) async fn restore(page: &Page<'_>, name: &str) -> Answer {
    let change: Change = page.form()?;
    let now = page.permit::<ReadRoles>()?;
    let then = page.permit_at::<ReadRoles>(&change.before(page)?)?;
    let before = existing(&then, name)?.value;
    let current = RoleContent::of(now.rows(), page.account, &existing(&now, name)?.value)?;
    let action = RoleContent::of(then.rows(), page.account, &before)?.action(&before.name, &current);
    let role = before.name;

    let preview = Box::pin(AccessPreview::of(page, &action));
    if let Some(confirmation) = ask_if_revoking(page, preview, Section::Roles, page_of(page, &role)).await? {
        return Ok(confirmation);
    }

    page.execute_if(Resource::Role(role.clone()), change.revision, action).await?;
    page.done(&page_of(page, &role), &format!("The change to the role {role} was undone."), None)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(texts: &[&str]) -> BTreeSet<Permission> {
        texts.iter().map(|text| Permission::parse(text).unwrap()).collect()
    }

    #[test]
    fn permissions_are_read_as_people_write_them() {
        let none = BTreeSet::new();
        assert_eq!(permissions(" a:b\r\na:b, c:*;d\n", &none), Ok(set(&["a:b", "c:*", "d"])));
        for (text, says) in [("orders!", "not a valid permission"), ("iam:user:read", "iam:users:read")] {
            assert!(permissions(text, &none).unwrap_err().contains(says), "{text}");
        }
        // Permissions that the role already has stay valid.
        assert!(permissions("iam:user:read", &set(&["iam:user:read"])).is_ok());
    }
}
