//! The form of a role. Before it saves, it shows who gains or loses which permission, and which permission may be misspelt.

use std::collections::BTreeSet;

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::forms::{Change, Errors, again, execute, fields_of, undo_of};
use super::frame::{Frame, Section, done, show};
use super::members::quoted;
use super::roles::{Told, effect_of, existing, page_of};
use super::signed_in::SignedIn;
use super::time::Moment;
use super::undo::{must_hold, offered, rows_for};
use crate::api::call::Call;
use crate::api::permissions::{misspelt, nearest};
use crate::api::{Answer, Api, Route, route};
use crate::app::permit::ReadRoles;
use crate::app::{Failure, Permit};
use crate::domain::authority::permission;
use crate::domain::role::{self, NewRole, Role, RoleChanges};
use crate::domain::{Action, Expectation, Label, Permission, Rejection, Resource, RoleName, Stored};
use crate::http::problem::Problem;
use crate::replica::Consistency;

pub(super) fn routes() -> Vec<Route> {
    vec![
        // `new` is a valid name of a role, so this path must not be below `roles/`.
        route!(GET "/console/{account}/new-role", SignedIn => new_form),
        route!(POST "/console/{account}/new-role", SignedIn => create),
        route!(GET "/console/{account}/roles/{role}/edit", SignedIn => edit_form, role),
        route!(POST "/console/{account}/roles/{role}/edit", SignedIn => change, role),
        route!(POST "/console/{account}/roles/{role}/restore", SignedIn => restore, role),
    ]
}

#[derive(Template)]
#[template(path = "role_form.html", config = "src/api/console/pages/askama.toml")]
struct RoleForm {
    frame: Frame,
    /// The address of this page.
    here: String,
    back: String,
    back_words: String,
    is_new: bool,
    typed: Fields,
    errors: Errors,
    theirs: Option<Theirs>,
    told: Option<Told>,
    /// Permissions that no role contains yet, each with a similar known one.
    doubts: Vec<(Permission, String)>,
    /// The known permissions, to copy from.
    known: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    name: String,
    description: String,
    permissions: String,
    /// The revision of the edited role.
    revision: u64,
    /// The permissions whose effect the form has already shown.
    told: String,
}

/// The values that another user has saved in the meantime.
struct Theirs {
    at: Moment,
    description: String,
    /// Each permission, and whether the form contains it too.
    permissions: Vec<(Permission, bool)>,
}

/// The values of the fields.
struct Wanted {
    description: Label,
    permissions: BTreeSet<Permission>,
}

/// The maximum number of known permissions in the form.
const MAX_KNOWN: usize = 200;
/// The maximum number of roles that are searched for them, and of permissions.
const MAX_ROLES: usize = 1_000;
const LOOKED_AT: usize = 10_000;
/// The maximum number of new permissions that are compared with the known ones.
const COMPARED: usize = 100;

impl RoleForm {
    /// `role` is the edited role.
    fn new(
        api: &Api,
        call: &Call,
        signed: &SignedIn,
        role: Option<&RoleName>,
        typed: Fields,
    ) -> Result<Self, Problem> {
        let console = format!("/console/{}", signed.account);
        let (title, here, back, back_words) = if let Some(role) = role {
            let page = page_of(signed, role);
            (format!("Edit {role}"), format!("{page}/edit"), page, role.to_string())
        } else {
            let back = format!("{console}/roles");
            ("New role".to_owned(), format!("{console}/new-role"), back, "Roles".to_owned())
        };
        let permit = signed.caller.authorize::<ReadRoles>(&signed.view, &signed.view)?;
        Ok(Self {
            frame: Frame::new(api, call, signed, Section::Roles, title)?,
            here,
            back,
            back_words,
            is_new: role.is_none(),
            typed,
            errors: Errors::default(),
            theirs: None,
            told: None,
            doubts: Vec::new(),
            known: known(&permit)?.into_iter().take(MAX_KNOWN).collect(),
        })
    }

    /// The new values of the role, if all fields are valid. Permissions that the role already has are always valid.
    fn read(&mut self, had: &BTreeSet<Permission>) -> Option<Wanted> {
        let rule = "At most 200 characters, in one line.";
        let description = Label::parse(self.typed.description.trim()).map_err(|_| rule);
        let description = self.errors.check("description", description);
        let permissions = self.errors.check("permissions", permissions(&self.typed.permissions, had));
        Some(Wanted { description: description?, permissions: permissions? })
    }

    /// Shows the form next to the version of another user. Saving the form now replaces that version.
    fn beside(
        mut self,
        api: &Api,
        call: &Call,
        signed: &SignedIn,
        stored: &Stored<Role>,
        wanted: &Wanted,
    ) -> Answer {
        let role = &stored.value;
        let mine = &wanted.permissions;
        self.theirs = Some(Theirs {
            at: Moment::new(role.updated_at, signed.now(api)),
            description: role.description.as_ref().map(ToString::to_string).unwrap_or_default(),
            permissions: role.permissions.iter().map(|one| (one.clone(), mine.contains(one))).collect(),
        });
        self.typed.revision = stored.revision;
        self.typed.told = String::new();
        show(signed, call, StatusCode::PRECONDITION_FAILED, &self)
    }
}

impl Fields {
    fn of(stored: &Stored<Role>) -> Self {
        let role = &stored.value;
        Self {
            name: role.name.to_string(),
            description: role.description.as_ref().map(ToString::to_string).unwrap_or_default(),
            permissions: joined(&role.permissions, "\n"),
            revision: stored.revision,
            told: String::new(),
        }
    }
}

impl Wanted {
    fn of(role: &Role) -> Result<Self, Rejection> {
        let description = role.description.clone().map_or_else(|| Label::parse(""), Ok)?;
        Ok(Self { description, permissions: role.permissions.clone() })
    }

    /// The changes that give `role` these values.
    fn changes(&self, role: &Role) -> RoleChanges {
        let description = role.description.as_ref().map_or("", Label::as_str);
        RoleChanges {
            description: Some(self.description.clone()).filter(|wanted| wanted.as_str() != description),
            add: self.permissions.difference(&role.permissions).cloned().collect(),
            remove: role.permissions.difference(&self.permissions).cloned().collect(),
        }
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
                "{} is no permission. One has ASCII letters, digits and _ - . : / only; at the end, :* stands for all \
                 that begin so.",
                quoted(word)
            )
        });
        given.insert(parsed?);
    }
    if let Some((unknown, nearest)) = misspelt(given.difference(had)) {
        let (unknown, nearest) = (quoted(unknown.as_str()), quoted(&nearest));
        return Err(format!("{unknown} is no permission of Conclave. Is {nearest} meant?"));
    }
    Ok(given)
}

/// The permissions in the roles, and those of Conclave itself.
pub(super) fn known(permit: &Permit<ReadRoles>) -> Result<BTreeSet<String>, Rejection> {
    let roles = role::list(permit.rows(), permit.account(), None, MAX_ROLES)?;
    let given = roles.into_iter().flat_map(|row| row.value.permissions).take(LOOKED_AT).map(String::from);
    Ok(given.chain(permission::ALL.map(str::to_owned)).collect())
}

/// New permissions that no role contains, and that differ from a known one by a single typing error.
fn doubts(
    permit: &Permit<ReadRoles>,
    wanted: &BTreeSet<Permission>,
    had: &BTreeSet<Permission>,
) -> Result<Vec<(Permission, String)>, Rejection> {
    let known = known(permit)?;
    let new = wanted.difference(had).filter(|permission| !known.contains(permission.as_str()));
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
        return Some(Errors::one("name", "There is a role of that name."));
    }
    let text = if let Rejection::Forbidden(lacking) = rejection
        && given.iter().any(|permission| permission.as_str() == lacking)
    {
        format!("You can only give what you may do yourself, and {} is not among that.", quoted(lacking))
    } else if let Rejection::LimitReached { limit, .. } = rejection {
        format!("A role has at most {limit} permissions. Make two of it.")
    } else {
        return None;
    };
    Some(Errors::one("permissions", text))
}

async fn new_form(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_ROLES)?;
    let page = RoleForm::new(api, call, signed, None, Fields::default())?;
    show(signed, call, StatusCode::OK, &page)
}

async fn create(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_ROLES)?;
    let request = signed.request(call)?;
    let none = BTreeSet::new();
    let mut page = RoleForm::new(api, call, signed, None, fields_of(call)?)?;
    let rule = "A name has 1 to 64 ASCII letters, digits or _ - . :";
    let name = page.errors.check("name", RoleName::parse(page.typed.name.trim()).map_err(|_| rule));
    let Some((wanted, name)) = page.read(&none).zip(name) else { return again(signed, call, &page) };
    let all = joined(&wanted.permissions, " ");
    if page.typed.told != all {
        let permit = signed.caller.authorize::<ReadRoles>(&signed.view, &signed.view)?;
        page.doubts = doubts(&permit, &wanted.permissions, &none)?;
        if !page.doubts.is_empty() {
            page.typed.told = all;
            return show(signed, call, StatusCode::OK, &page);
        }
    }
    let Wanted { description, permissions } = wanted;
    let new =
        NewRole { name: name.clone(), description: Some(description), permissions: permissions.clone() };
    let made = match signed.execute(api, &request, Vec::new(), Action::CreateRole(new)).await {
        Ok(made) => made,
        Err(failure) => {
            return match errors_of(&failure, &permissions) {
                Some(errors) => again(signed, call, &RoleForm { errors, ..page }),
                None => Err(signed.refused(call, failure)),
            };
        }
    };
    let page = page_of(signed, &name);
    let undo = undo_of(&made, format!("{page}/delete"));
    done(signed, &page, &format!("The role {name} is there. Add those who are to have it."), Some(undo))
}

async fn edit_form(api: &Api, call: &Call, signed: &SignedIn, name: &str) -> Answer {
    must_hold(signed, permission::WRITE_ROLES)?;
    let permit = signed.caller.authorize::<ReadRoles>(&signed.view, &signed.view)?;
    let stored = existing(&permit, name)?;
    let page = RoleForm::new(api, call, signed, Some(&stored.value.name), Fields::of(&stored))?;
    show(signed, call, StatusCode::OK, &page)
}

async fn change(api: &Api, call: &Call, signed: &SignedIn, name: &str) -> Answer {
    must_hold(signed, permission::WRITE_ROLES)?;
    let request = signed.request(call)?;
    let permit = signed.caller.authorize::<ReadRoles>(&signed.view, &rows_for(api, signed, &request))?;
    let stored = existing(&permit, name)?;
    let role = stored.value.name.clone();
    let mut page = RoleForm::new(api, call, signed, Some(&role), fields_of(call)?)?;
    let Some(wanted) = page.read(&stored.value.permissions) else { return again(signed, call, &page) };
    if page.typed.revision != stored.revision {
        return page.beside(api, call, signed, &stored, &wanted);
    }
    let changes = wanted.changes(&stored.value);
    if changes == RoleChanges::default() {
        return done(signed, &page_of(signed, &role), "Nothing was changed.", None);
    }
    let (add, remove) = (changes.remove.clone(), changes.add.clone());
    let opposite = RoleChanges { description: None, add, remove };
    let all = joined(&wanted.permissions, " ");
    let is_told = page.typed.told == all || (changes.add.is_empty() && changes.remove.is_empty());
    let action = Action::UpdateRole { role: role.clone(), changes };
    if !is_told {
        page.doubts = doubts(&permit, &wanted.permissions, &stored.value.permissions)?;
        let effect = match effect_of(api, call, signed, permit, &role, action.clone()).await? {
            Ok(effect) => effect,
            Err(rejection) => {
                let failure = Failure::from(rejection);
                let errors = errors_of(&failure, &wanted.permissions).ok_or(failure)?;
                return again(signed, call, &RoleForm { errors, ..page });
            }
        };
        if effect.members > 0 || !page.doubts.is_empty() {
            page.told = Some(Told::new(signed, &effect)?);
            page.typed.told = all;
            return show(signed, call, StatusCode::OK, &page);
        }
    }
    let expect = vec![Expectation { resource: Resource::Role(role.clone()), revision: stored.revision }];
    let saved = match signed.execute(api, &request, expect, action).await {
        Ok(saved) => saved,
        Err(Failure::Rejected(Rejection::PreconditionFailed { .. })) => {
            let newest = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
            let stored = existing(&signed.caller.authorize(&newest, &newest)?, name)?;
            return page.beside(api, call, signed, &stored, &wanted);
        }
        Err(failure) => return Err(signed.refused(call, failure)),
    };
    let back = Action::UpdateRole { role: role.clone(), changes: opposite };
    let page = page_of(signed, &role);
    let undo = undo_of(&saved, format!("{page}/restore"));
    let undo = offered(api, signed, &saved.view, &back, undo, None);
    done(signed, &page, &format!("The role {role} is saved."), undo)
}

/// Undoes the change of this revision.
async fn restore(api: &Api, call: &Call, signed: &SignedIn, name: &str) -> Answer {
    let change: Change = fields_of(call)?;
    let rows = rows_for(api, signed, &signed.request(call)?);
    let now = signed.caller.authorize::<ReadRoles>(&signed.view, &rows)?;
    let before = existing(&signed.caller.authorize(&signed.view, &change.before(signed)?)?, name)?;
    let changes = Wanted::of(&before.value)?.changes(&existing(&now, name)?.value);
    let role = before.value.name;
    let expect = vec![Expectation { resource: Resource::Role(role.clone()), revision: change.revision }];
    execute(api, call, signed, expect, Action::UpdateRole { role: role.clone(), changes }).await?;
    done(signed, &page_of(signed, &role), &format!("The role {role} is as it was before."), None)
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
        for (text, says) in [("orders!", "no permission"), ("iam:user:read", "iam:users:read")] {
            assert!(permissions(text, &none).unwrap_err().contains(says), "{text}");
        }
        // Permissions that the role already has stay valid.
        assert!(permissions("iam:user:read", &set(&["iam:user:read"])).is_ok());
    }
}
