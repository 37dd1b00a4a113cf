//! The forms that add and remove a member, and set the roles of a member or a group.

use super::context::{Context, named};
use super::form::{Form, Question};
use super::role_choice;
use super::view::{Html, Tab};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::controls::{Controls, Field, Input, Rejected, Values};
use crate::domain::authority::permission;
use crate::domain::end_date::{self, EndDateCommand};
use crate::domain::organization::Change;
use crate::domain::organization::groups::{self, OrganizationGroup};
use crate::domain::organization::members::{self, Grant};
use crate::domain::user::{self, User};
use crate::domain::{Action, Principal, RoleName};
use crate::end_field::{self, EndField, EndTexts};
use crate::http::problem::Problem;
use crate::members::called;

const LOGIN: &str = "user";
/// Only the console has this field.
const END: EndTexts =
    EndTexts { id: end_field::FIELD, label: "End date", hint: "The membership ends then by itself." };

pub(super) async fn show(context: &Context<'_>) -> Answer {
    let (user, grant) = existing(context)?;
    show_member(context, &user, &grant, EndField::read(context.page, &END)?, None)
}

pub(super) async fn save(context: &Context<'_>) -> Answer {
    let page = context.page;
    let (user, _) = existing(context)?;
    let grant = role_choice::read(context)?;
    let end = EndField::read(page, &END)?;

    let mut action = Change::SetMember { user: user.id, grant: grant.clone() }.to(context.id());
    if context.is_console() && end.is_changed() {
        let expires_at = match end.parse(page) {
            Ok(date) => date.map(|date| date.time),
            Err(error) => {
                return show_member(context, &user, &grant, end.with_error(Some(error)), Some(String::new()));
            }
        };
        let ending =
            EndDateCommand::AddMember { group: context.id(), member: Principal::User(user.id), expires_at };
        action = Action::Transaction(vec![action, Action::EndDate(ending)]);
    }

    match page.submit(&page.request()?, action).await {
        Ok(_) if grant.is_administrator => context.done(Tab::Members, context.t.saved),
        Ok(_) => leave(context, &user, context.t.saved),
        Err(failure) => show_member(context, &user, &grant, end, Some(context.explain(failure)?)),
    }
}

/// An empty `error` means that a field has it.
fn show_member(
    context: &Context<'_>,
    user: &User,
    grant: &Grant,
    end: EndField,
    error: Option<String>,
) -> Answer {
    let Context { page, rows, account, t, .. } = context;
    let is_invalid = error.is_some();
    let is_in_group = !groups::of_member(rows, *account, context.id(), user.id)?.is_empty();

    let mut form = Form::new(context, Tab::Members, t.save);
    form.error = error.filter(|text| !text.is_empty());
    form.text = if is_in_group { t.roles_from_groups } else { "" };
    form.more.push(role_choice::render(context, &grant.roles, Some(grant.is_administrator))?);
    form.removal = Some((format!("{}/members/{}/remove", context.frame.base, user.id), t.remove_member));
    if context.is_console() {
        let stored = end_date::of_member(rows, *account, context.id(), &Principal::User(user.id))?;
        form.more.push(Html::of(&end.replacing(page, stored))?);
    }
    context.show_below(Tab::Members, &called(user), is_invalid, &form)
}

pub(super) async fn ask_to_remove(context: &Context<'_>) -> Answer {
    question(context, &existing(context)?.0).show(context, None)
}

pub(super) async fn remove(context: &Context<'_>) -> Answer {
    let (user, _) = existing(context)?;
    match context.change(Change::RemoveMember { user: user.id }).await? {
        Ok(_) => leave(context, &user, &named(context.t.was_removed, &called(&user))),
        Err(error) => question(context, &user).show(context, Some(error)),
    }
}

fn question(context: &Context<'_>, user: &User) -> Question {
    let t = context.t;
    let title = named(t.remove_title, &called(user));
    Question { tab: Tab::Members, title, text: t.remove_member_hint, button: t.remove_member }
}

/// Responds to a change after which the user is no administrator. If she has made it herself, these pages are closed to her.
fn leave(context: &Context<'_>, user: &User, message: &str) -> Answer {
    if context.is_console() || context.page.caller.principal() != Principal::User(user.id) {
        return context.done(Tab::Members, message);
    }
    context.page.done(&context.surface.list_url(context.account), message, None)
}

/// The member in the path, with her own roles.
fn existing(context: &Context<'_>) -> Result<(User, Grant), Problem> {
    let Context { page, rows, account, .. } = context;
    let id = page.call.parameter("user").parse().map_err(|_| bad_id())?;

    let member = members::find(rows, *account, context.id(), id, page.now())?.ok_or_else(bad_id)?;
    let user = user::find(rows, *account, id)?.ok_or_else(bad_id)?.value;
    Ok((user, Grant { roles: member.roles.into_iter().collect(), is_administrator: member.is_administrator }))
}

pub(super) async fn show_add(context: &Context<'_>) -> Answer {
    context.page.require(permission::READ_USERS)?;
    show_new_member(context, &Grant::default(), None)
}

pub(super) async fn add(context: &Context<'_>) -> Answer {
    let Context { page, rows, account, t, .. } = context;
    page.require(permission::READ_USERS)?;
    let typed = Values::typed(&[login_field(context)], page.call.form_text()?);
    let grant = role_choice::read(context)?;
    let reject = |field, error: &str| show_new_member(context, &grant, Some(&typed.invalid(field, error)));

    let login = typed.text(LOGIN).trim();
    let Some(user) = user::find_by_login(rows, *account, login)? else {
        return reject(LOGIN, t.no_such_user);
    };
    if members::is_member(rows, *account, context.id(), user) {
        return reject(LOGIN, t.already_member);
    }

    match context.change(Change::SetMember { user, grant: grant.clone() }).await? {
        Ok(_) => context.done(Tab::Members, &named(t.member_added, login)),
        Err(error) => reject("", &error),
    }
}

fn show_new_member(context: &Context<'_>, grant: &Grant, rejected: Option<&Rejected>) -> Answer {
    let mut form = Form::new(context, Tab::Members, context.t.add_member);
    form.controls = Some(Controls::new(&[login_field(context)], &Values::default(), rejected));
    form.more.push(role_choice::render(context, &grant.roles, Some(grant.is_administrator))?);
    context.show_below(Tab::Members, context.t.add_member, rejected.is_some(), &form)
}

const fn login_field(context: &Context<'_>) -> Field {
    Field::new(LOGIN, context.t.member_login, Input::Code(""), context.t.add_member_hint).required()
}

pub(super) async fn show_group(context: &Context<'_>) -> Answer {
    let group = existing_group(context)?;
    let roles = groups::roles_of(&context.rows, context.account, context.id(), group.id, context.page.now())?;
    show_group_roles(context, &group, &Vec::from_iter(roles), None)
}

pub(super) async fn save_group(context: &Context<'_>) -> Answer {
    let group = existing_group(context)?;
    let roles = role_choice::read(context)?.roles;

    match context.change(Change::SetGroupRoles { group: group.id, roles: roles.clone() }).await? {
        Ok(_) => context.done(Tab::Scim, context.t.saved),
        Err(error) => show_group_roles(context, &group, &roles, Some(error)),
    }
}

fn show_group_roles(
    context: &Context<'_>,
    group: &OrganizationGroup,
    roles: &[RoleName],
    error: Option<String>,
) -> Answer {
    let mut form = Form::new(context, Tab::Scim, context.t.save);
    form.error = error;
    form.more.push(role_choice::render(context, roles, None)?);
    context.show_below(Tab::Scim, group.name.as_str(), form.error.is_some(), &form)
}

fn existing_group(context: &Context<'_>) -> Result<OrganizationGroup, Problem> {
    let id = context.page.call.parameter("group").parse().map_err(|_| bad_id())?;
    Ok(groups::find(&context.rows, context.account, context.id(), id)?.ok_or_else(bad_id)?.value)
}
