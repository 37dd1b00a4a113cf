//! The checkboxes for the roles of a member, an invitation or a group.

use askama::Template;

use super::context::Context;
use super::texts::Texts;
use super::view::Html;
use crate::controls::ON;
use crate::domain::organization::members::Grant;
use crate::domain::organization::offered_roles;
use crate::domain::{RoleName, role};
use crate::http::problem::Problem;
use crate::http::query;

#[derive(Template)]
#[template(path = "role_choice.html", config = "organizations/pages/askama.toml")]
struct RoleChoice {
    t: &'static Texts,
    /// `None` for a group, which cannot make its members administrators.
    is_administrator: Option<bool>,
    roles: Vec<RoleOption>,
}

struct RoleOption {
    name: RoleName,
    description: String,
    is_chosen: bool,
}

/// The roles on offer, and those that are chosen although they no longer are.
pub(super) fn render(
    context: &Context<'_>,
    chosen: &[RoleName],
    is_administrator: Option<bool>,
) -> Result<Html, Problem> {
    let offered = offered_roles(&context.rows, context.account)?;

    let mut roles = Vec::new();
    for name in offered.iter().chain(chosen.iter().filter(|name| !offered.contains(name))) {
        // Any other name may have been typed, and must reveal nothing about the account's roles.
        let stored = role::find(&context.rows, context.account, name)?.filter(|_| offered.contains(name));
        let description = stored.and_then(|row| row.value.description).map_or_default(String::from);
        roles.push(RoleOption { name: name.clone(), description, is_chosen: chosen.contains(name) });
    }
    Html::of(&RoleChoice { t: context.t, is_administrator, roles })
}

/// What the submitted form has chosen.
pub(super) fn read(context: &Context<'_>) -> Result<Grant, Problem> {
    let form = context.page.call.form_text()?;
    let (roles, _) = query::split_off(form, "roles");
    let (administrator, _) = query::split_off(form, "administrator");

    Ok(Grant {
        roles: roles.iter().map(|name| RoleName::parse(name)).collect::<Result<_, _>>()?,
        is_administrator: administrator.iter().any(|value| value == ON),
    })
}
