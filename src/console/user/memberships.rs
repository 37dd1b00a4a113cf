//! The roles and groups of a user, and the forms that change them.

use super::{About, InvalidInput, page_of, show_user, user_in};
use crate::api::Answer;
use crate::api::call::{Call, bad_id};
use crate::domain::authority::permission;
use crate::domain::named::{self, NotNamed};
use crate::domain::{
    Action, GroupId, Principal, Resource, RoleName, UserId, directory, end_date, membership,
};
use crate::frame::{Section, Undo};
use crate::groups::groups_of;
use crate::groups::member::{self, Membership, StartPage};
use crate::http::problem::Problem;
use crate::http::query;
use crate::members::{FieldInput, Names, find_role, quoted};
use crate::page::Page;
use crate::picker::{self, DialogTexts, Picker, PickerDialog, PickerField, Source, find_group};
use crate::preview::Question;
use crate::undo::Reversible;

pub(super) struct Groups {
    /// The user's groups whose members a directory sets.
    managed: Vec<GroupId>,
    /// Those in which the membership can have an end date.
    datable: Vec<GroupId>,
    /// `None` if the signed-in user may not change them.
    pub(super) picker: Option<PickerDialog>,
}

const TEXTS: DialogTexts = DialogTexts {
    field: picker::GROUP,
    action: "Add to group",
    hint: "The user gets its roles and applications.",
};
const COLLEAGUE: PickerField = PickerField::new("colleague", "User", Source::Users, "");

impl Groups {
    /// `None` if the signed-in user may not see groups.
    pub(super) fn new(
        about: &About<'_>,
        invalid: &mut Option<InvalidInput>,
    ) -> Result<Option<Self>, Problem> {
        if !about.page.holds(permission::READ_GROUPS)? {
            return Ok(None);
        }
        let list = groups_of(about.page, &about.principal())?;
        let end = member::picker_field(about.page)?;
        let (mut managed, mut datable) = (Vec::new(), Vec::new());
        for (id, _) in &list {
            if end.is_some() && end_date::is_allowed_in(about.page.view, about.page.account, *id)? {
                datable.push(*id);
            }
            managed.extend(
                directory::groups::manager_of(about.page.view, about.page.account, *id)?.map(|_| *id),
            );
        }
        if !about.page.holds(permission::WRITE_GROUPS)? {
            return Ok(Some(Self { managed, datable, picker: None }));
        }

        let taken: Vec<String> = list.iter().map(|(id, _)| id.to_string()).collect();
        let urls = (about.path.as_str(), format!("{}/add-group", about.path));
        let dialog = PickerDialog::new(about.page, &TEXTS, urls, InvalidInput::at("group", invalid), &taken)?;
        Ok(Some(Self { managed, datable, picker: Some(PickerDialog { end, ..dialog }) }))
    }

    pub(super) fn is_managed(&self, id: &str) -> bool {
        id.parse::<GroupId>().is_ok_and(|id| self.managed.contains(&id))
    }

    pub(super) fn may_set_end(&self, id: &str) -> bool {
        self.picker.is_some() && id.parse::<GroupId>().is_ok_and(|id| self.datable.contains(&id))
    }
}

/// The field for another user whose roles are copied.
pub(super) fn pick_colleague(page: &Page<'_>, input: FieldInput) -> Result<Picker, Problem> {
    let mut picker = Picker::one(page, COLLEAGUE, &input.text)?.with_focus();
    picker.set_error(input.error);
    Ok(picker)
}

/// The value of a form's only field.
fn field(call: &Call, name: &str) -> Result<String, Problem> {
    let (given, _) = query::split_off(&picker::keep_last(call.form_text()?), name);
    Ok(given.into_iter().next().unwrap_or_default().trim().to_owned())
}

/// The user's name, for a question.
fn name_of(page: &Page<'_>, user: UserId) -> Result<String, Problem> {
    Ok(quoted(&Names::new(page)?.of(&Principal::User(user))?.name))
}

pub(super) async fn add_role(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    match find_role(page, page.view, &field(page.call, "role")?)? {
        Ok(role) => set_role(page, user, (role.value.name, true)).await,
        Err(input) => show_user(page, Some(InvalidInput { field: "role", input })).await,
    }
}

/// If the role was deleted in the meantime, the user does not have it any more either.
pub(super) async fn remove_role(page: &Page<'_>) -> Answer {
    let role = RoleName::parse(&field(page.call, "role")?)?;
    set_role(page, user_in(page.call)?, (role, false)).await
}

async fn set_role(page: &Page<'_>, user: UserId, (role, is_given): (RoleName, bool)) -> Answer {
    let principal = Principal::User(user);
    let give = Action::AssignRole { principal, role: role.clone() };
    let take = Action::UnassignRole { principal, role: role.clone() };
    let (action, opposite, verb, message) = if is_given {
        (give, take, "remove-role", format!("The role {role} was assigned."))
    } else {
        (take, give, "add-role", format!("The role {role} was removed."))
    };
    let path = page_of(page, user);
    let undo = Undo { action: format!("{path}/{verb}"), fields: vec![("role".to_owned(), role.to_string())] };
    let resource = Some(Resource::shown_with_roles(page.view, principal)?);
    let question = Question::about_role(Section::Users, path, (&role, &name_of(page, user)?), is_given);
    Reversible { action, message, opposite, undo, resource }.confirm_and_execute(page, question).await
}

pub(super) async fn same_roles(page: &Page<'_>) -> Answer {
    let rows = page.rows()?;
    let (account, text) = (page.account, field(page.call, "colleague")?);
    let error = match named::user(&rows, account, Some(page.caller.principal()), &text) {
        Ok(colleague) if Principal::User(colleague).exists(&rows, account)? => {
            let roles = membership::roles_of(&rows, account, &Principal::User(colleague))?;
            let name = Source::Users.find(page, &text)?.map_or(text, |pick| pick.name);
            let message = format!("The user now has the same roles as {}.", quoted(&name));
            return replace_roles(page, roles, message).await;
        }
        Ok(_) | Err(NotNamed::Missing) => {
            format!("There is no user with the username or email address {}.", quoted(&text))
        }
        Err(NotNamed::Ambiguous(_)) => {
            format!("{} has more than one match. Enter the ID instead.", quoted(&text))
        }
        Err(NotNamed::Rejected(rejection)) => return Err(rejection.into()),
    };
    let input = FieldInput { text, error: Some(error), nearest: None };
    show_user(page, Some(InvalidInput { field: "colleague", input })).await
}

/// Restores the earlier roles of a user.
pub(super) async fn set_roles(page: &Page<'_>) -> Answer {
    let (given, _) = query::split_off(page.call.form_text()?, "role");
    let roles = given.iter().map(|role| RoleName::parse(role)).collect::<Result<_, _>>()?;
    replace_roles(page, roles, "The previous roles were restored.".to_owned()).await
}

async fn replace_roles(page: &Page<'_>, roles: Vec<RoleName>, message: String) -> Answer {
    let user = user_in(page.call)?;
    let principal = Principal::User(user);
    let rows = page.rows()?;
    let before = membership::roles_of(&rows, page.account, &principal)?;
    let path = page_of(page, user);
    let fields = before.iter().map(|role| ("role".to_owned(), role.to_string())).collect();
    let undo = Undo { action: format!("{path}/set-roles"), fields };
    let action = Action::SetRoles { principal, roles };
    let opposite = Action::SetRoles { principal, roles: before };
    let resource = Some(Resource::shown_with_roles(page.view, principal)?);
    let title = format!("Replace the roles of {}?", name_of(page, user)?);
    let question = Question { section: Section::Users, title, button: "Replace roles", back: path };
    Reversible { action, message, opposite, undo, resource }.confirm_and_execute(page, question).await
}

pub(super) async fn add_group(page: &Page<'_>) -> Answer {
    match find_group(page, &picker::chosen(page, &["group"])?)? {
        Ok(group) => membership_in(page, group.id)?.add().await,
        Err(input) => show_user(page, Some(InvalidInput { field: "group", input })).await,
    }
}

pub(super) async fn remove_group(page: &Page<'_>) -> Answer {
    let group = field(page.call, "group")?.parse().map_err(|_| bad_id())?;
    membership_in(page, group)?.remove().await
}

fn membership_in<'p>(page: &'p Page<'p>, group: GroupId) -> Result<Membership<'p>, Problem> {
    Membership::new(page, StartPage::User, group, Principal::User(user_in(page.call)?))
}
