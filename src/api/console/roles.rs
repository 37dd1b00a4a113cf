//! `/console/{account}/roles`: named sets of permissions, and their members.

use askama::Template;
use warp::http::StatusCode;

use super::cluster_words::grouped;
use super::forms::{Change, by_api, execute, fields_of};
use super::frame::{Frame, Section, Undo, done, show};
use super::listed::{Asked, Listed, MAX_ROWS};
use super::members::{Behind, Members, Names, PAGE, Somebody, Typed, Who, find, find_role, quoted};
use super::signed_in::SignedIn;
use super::undo::{Irreversible, Reversible, must_hold};
use crate::api::call::Call;
use crate::api::{Answer, Api, Route, route};
use crate::app::Permit;
use crate::app::console::effect::{Difference, Effect, of_role};
use crate::app::permit::ReadRoles;
use crate::domain::authority::permission;
use crate::domain::mail::invitation;
use crate::domain::role::{self, Role};
use crate::domain::{
    Action, Expectation, Permission, Principal, Rejection, Resource, RoleName, Stored, level, membership,
    settings, sign_in,
};
use crate::http::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/console/{account}/roles", SignedIn => list),
        route!(GET "/console/{account}/roles/{role}", SignedIn => role_page, role),
        route!(POST "/console/{account}/roles/{role}/add", SignedIn => add, role),
        route!(POST "/console/{account}/roles/{role}/remove", SignedIn => remove, role),
        route!(GET "/console/{account}/roles/{role}/delete", SignedIn => ask_to_delete, role),
        route!(POST "/console/{account}/roles/{role}/delete", SignedIn => delete, role),
    ]
}

#[derive(Template)]
#[template(path = "roles.html", config = "src/api/console/pages/askama.toml")]
struct Roles {
    frame: Frame,
    list: Listed<RoleRow>,
    may_write: bool,
}

struct RoleRow {
    name: RoleName,
    description: String,
    permissions: Vec<Permission>,
    /// The number of permissions that are not shown.
    more: usize,
    members: String,
}

#[derive(Template)]
#[template(path = "role.html", config = "src/api/console/pages/askama.toml")]
struct RolePage {
    frame: Frame,
    role: Role,
    members: Members,
    may_write: bool,
    /// Whether a permission links to the list of users who have it.
    may_check: bool,
}

/// The effect of a change on the members of a role, as text.
pub(super) struct Told {
    pub(super) members: String,
    pub(super) lines: Vec<Line>,
    /// What happens to the settings and invitations that refer to a role that is deleted.
    pub(super) references: Vec<String>,
}

/// A line such as "3 lose `orders:read` altogether: Ann, Ben, Olu".
pub(super) struct Line {
    pub(super) count: String,
    pub(super) permission: Permission,
    pub(super) altogether: &'static str,
    pub(super) names: Vec<Somebody>,
    /// The number of members who are not named.
    pub(super) more: usize,
}

/// The maximum number of permissions in a row of the list.
const SHOWN: usize = 3;
/// The maximum number of members that are counted for the list.
pub(super) const COUNTED: usize = 100;
/// The maximum number of names of members who lose or gain a permission.
const NAMED: usize = 5;

impl RoleRow {
    fn new(permit: &Permit<ReadRoles>, role: &Role) -> Result<Self, Problem> {
        let members = membership::members_of(permit.rows(), permit.account(), &role.name, None, COUNTED + 1)?;
        Ok(Self {
            name: role.name.clone(),
            description: role.description.as_ref().map(ToString::to_string).unwrap_or_default(),
            permissions: role.permissions.iter().take(SHOWN).cloned().collect(),
            more: role.permissions.len().saturating_sub(SHOWN),
            members: counted(members.len()),
        })
    }
}

/// The number of rows as text, from at most [`COUNTED`] + 1 rows that were read.
pub(super) fn counted(found: usize) -> String {
    if found > COUNTED { format!("{COUNTED}+") } else { found.to_string() }
}

impl Told {
    pub(super) fn new(signed: &SignedIn, effect: &Effect) -> Result<Self, Problem> {
        let names = Names::new(signed)?;
        let line =
            |difference: &Difference, [one, several]: [&str; 2], altogether| -> Result<Line, Problem> {
                let count = difference.who.len();
                let named =
                    difference.who.iter().take(NAMED).map(|who| names.of(who)).collect::<Result<_, _>>()?;
                Ok(Line {
                    count: format!("{} {}", separated(count), if count == 1 { one } else { several }),
                    permission: difference.permission.clone(),
                    altogether,
                    names: named,
                    more: count.saturating_sub(NAMED),
                })
            };
        let lost = effect.lost.iter().map(|lost| line(lost, ["loses", "lose"], " altogether"));
        let gained = effect.gained.iter().map(|gained| line(gained, ["gains", "gain"], ""));
        Ok(Self {
            members: have_it(effect),
            lines: lost.chain(gained).collect::<Result<_, _>>()?,
            references: Vec::new(),
        })
    }
}

/// The places that refer to a role, each with the effect of deleting it.
fn references(signed: &SignedIn, role: &RoleName) -> Result<Vec<String>, Problem> {
    let (rows, account) = (&signed.view, signed.account);
    let effect = if level::of(rows)? >= level::INVITATIONS {
        "The role is removed there."
    } else {
        "Until all nodes are upgraded, you have to remove it there yourself."
    };
    let mut references = Vec::new();
    if settings::of(rows, account)?.registration.roles().contains(role) {
        references.push(format!("Registration assigns it to new users. {effect}"));
    }
    match invitation::count_with_role(rows, account, role)? {
        0 => {}
        1 => references.push(format!("1 invitation assigns it. {effect}")),
        count => references.push(format!("{} invitations assign it. {effect}", separated(count))),
    }
    if sign_in::of(rows, account)?.demand.is_some_and(|demand| demand.roles.contains(role)) {
        let text = "MFA is required of its members, and will no longer be required of them for this role. The name stays in that \
                    setting, and applies to a new role with the same name.";
        references.push(text.to_owned());
    }
    Ok(references)
}

fn have_it(effect: &Effect) -> String {
    let members = separated(effect.members);
    let said = match (effect.members, effect.services) {
        _ if effect.is_cut => format!("More than {members} have it."),
        (0, _) => "Nobody has it.".to_owned(),
        (1, 0) => "1 person has it.".to_owned(),
        (1, _) => "1 service account has it.".to_owned(),
        (_, 0) => format!("{members} people have it."),
        _ => format!("{members} people and service accounts have it."),
    };
    if effect.asked == effect.members {
        return said;
    }
    format!("{said} What follows is about {} of them.", separated(effect.asked))
}

/// A number with separators.
fn separated(number: usize) -> String {
    grouped(number as u64)
}

/// The role in the path. For an unknown name, the error contains the most similar one.
pub(super) fn existing(permit: &Permit<ReadRoles>, name: &str) -> Result<Stored<Role>, Problem> {
    find_role(permit.rows(), permit.account(), name)?.map_err(|typed| Problem::not_found(typed.sentence()))
}

/// The effect of a change on the members of a role. The inner error is the rule that will reject the change.
pub(super) async fn effect_of(
    api: &Api,
    call: &Call,
    signed: &SignedIn,
    permit: Permit<ReadRoles>,
    role: &RoleName,
    action: Action,
) -> Result<Result<Effect, Rejection>, Problem> {
    let command = signed.caller.command(&call.request_once(), Vec::new(), action);
    let (now, role) = (signed.now(api), role.clone());
    // The role may have many members.
    let found = tokio::task::spawn_blocking(move || of_role(&permit, &role, &command, now)).await;
    found.map_err(|error| {
        tracing::error!(%error, "the effect of a change was not found out");
        Problem::internal()
    })
}

async fn list(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let permit = signed.caller.authorize::<ReadRoles>(&signed.view, &signed.view)?;
    let asked: Asked = call.query()?;
    let after = asked.after.as_deref().and_then(|name| RoleName::parse(name).ok());
    let rows = role::list(permit.rows(), permit.account(), after.as_ref(), MAX_ROWS)?;
    let goes_on = rows.len() == MAX_ROWS;
    let list = Listed::new(&call.path(), &asked, rows, goes_on, |row| row.value.name.as_str());
    let page = Roles {
        frame: Frame::new(api, call, signed, Section::Roles, "Roles")?,
        list: list.show(|row| RoleRow::new(&permit, &row.value))?,
        may_write: signed.holds(permission::WRITE_ROLES)?,
    };
    show(signed, call, StatusCode::OK, &page)
}

async fn role_page(api: &Api, call: &Call, signed: &SignedIn, name: &str) -> Answer {
    show_role(api, call, signed, name, None)
}

/// The page, with the rejected value for a new member.
fn show_role(api: &Api, call: &Call, signed: &SignedIn, name: &str, wrong: Option<Typed>) -> Answer {
    let permit = signed.caller.authorize::<ReadRoles>(&signed.view, &signed.view)?;
    let (rows, account) = (permit.rows(), permit.account());
    let role = existing(&permit, name)?.value;
    let after = call.query::<Behind>()?.principal();
    let found = membership::members_of(rows, account, &role.name, after.as_ref(), PAGE + 1)?;
    let status = if wrong.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let typed = signed.holds(permission::ASSIGN_ROLES)?.then(|| wrong.unwrap_or_default());
    let page = RolePage {
        frame: Frame::new(api, call, signed, Section::Roles, role.name.to_string())?,
        members: Members::new(signed, page_of(signed, &role.name), found, typed)?,
        may_write: signed.holds(permission::WRITE_ROLES)?,
        may_check: signed.holds(permission::CHECK)?,
        role,
    };
    show(signed, call, status, &page)
}

pub(super) fn page_of(signed: &SignedIn, role: &RoleName) -> String {
    format!("/console/{}/roles/{role}", signed.account)
}

async fn add(api: &Api, call: &Call, signed: &SignedIn, name: &str) -> Answer {
    must_hold(signed, permission::ASSIGN_ROLES)?;
    let Who { who } = fields_of(call)?;
    match find(signed, &who)? {
        Ok(member) => change_member(api, call, signed, name, member, true).await,
        Err(typed) => show_role(api, call, signed, name, Some(typed)),
    }
}

async fn remove(api: &Api, call: &Call, signed: &SignedIn, name: &str) -> Answer {
    must_hold(signed, permission::ASSIGN_ROLES)?;
    let Who { who } = fields_of(call)?;
    match find(signed, &who)? {
        Ok(member) => change_member(api, call, signed, name, member, false).await,
        Err(typed) => Err(Problem::not_found(typed.sentence())),
    }
}

async fn change_member(
    api: &Api,
    call: &Call,
    signed: &SignedIn,
    name: &str,
    principal: Principal,
    is_added: bool,
) -> Answer {
    let role = RoleName::parse(name)?;
    let page = page_of(signed, &role);
    let who = quoted(&Names::new(signed)?.of(&principal)?.name);
    let give = Action::AssignRole { principal, role: role.clone() };
    let take = Action::UnassignRole { principal, role: role.clone() };
    let (action, opposite, said, verb) = if is_added {
        (give, take, format!("{who} has the role {role} now."), "remove")
    } else {
        (take, give, format!("{who} no longer has the role {role}."), "add")
    };
    let fields = vec![("who".to_owned(), principal.to_string())];
    let undo = Undo { action: format!("{page}/{verb}"), fields };
    let resource = Some(Resource::shown_with_roles(&signed.view, principal)?);
    Reversible { action, said, opposite, undo, resource }.make(api, call, signed, &page).await
}

async fn ask_to_delete(api: &Api, call: &Call, signed: &SignedIn, name: &str) -> Answer {
    must_hold(signed, permission::WRITE_ROLES)?;
    let permit = signed.caller.authorize::<ReadRoles>(&signed.view, &signed.view)?;
    let Stored { revision, value: Role { name: role, .. } } = existing(&permit, name)?;
    let action = Action::DeleteRole { role: role.clone() };
    let effect = effect_of(api, call, signed, permit, &role, action).await??;
    let frame = Frame::new(api, call, signed, Section::Roles, format!("Delete the role {role}?"))?;
    let same = by_api(&frame, "DELETE", &format!("roles/{role}"));
    let page = Irreversible {
        frame,
        text: "It is taken from everybody who has it, at once and on all nodes.".to_owned(),
        told: Some(Told { references: references(signed, &role)?, ..Told::new(signed, &effect)? }),
        fields: vec![("revision", revision.to_string())],
        button: "Delete role",
        back: page_of(signed, &role),
        same,
    };
    show(signed, call, StatusCode::OK, &page)
}

async fn delete(api: &Api, call: &Call, signed: &SignedIn, name: &str) -> Answer {
    let Change { revision } = fields_of(call)?;
    let role = RoleName::parse(name)?;
    // Another user may have changed the permissions since the page showed the effect of the deletion.
    let expect = vec![Expectation { resource: Resource::Role(role.clone()), revision }];
    execute(api, call, signed, expect, Action::DeleteRole { role: role.clone() }).await?;
    let roles = format!("/console/{}/roles", signed.account);
    done(signed, &roles, &format!("The role {role} was deleted, and nobody has it any more."), None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_said_as_people_read_them() {
        let effect = |members, services| Effect {
            members,
            services,
            is_cut: false,
            asked: members,
            lost: Vec::new(),
            gained: Vec::new(),
        };
        assert_eq!(have_it(&effect(37, 0)), "37 people have it.");
        assert_eq!(have_it(&effect(37, 2)), "37 people and service accounts have it.");
        let many = Effect { asked: 100, ..effect(2_000, 0) };
        assert!(have_it(&many).ends_with("about 100 of them."));
    }
}
