//! `/console/{account}/check`: what a user may do, who has a permission, and which roles grant it.

use std::collections::BTreeMap;

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::frame::{Frame, Section};
use super::members::{FieldInput, Names, Somebody, find, quoted};
use super::page::{Page, page};
use super::roles::form::known;
use crate::api::permissions::nearest;
use crate::api::{Answer, Route};
use crate::app::checks::{Verdict, verdict, who_can};
use crate::app::permit::{Check, ReadRoles};
use crate::app::{Failure, Permit};
use crate::domain::authority::permission;
use crate::domain::{Permission, Principal, Rejection, RoleName, membership, role};
use crate::http::problem::Problem;
use crate::http::query::encode;

pub(super) fn routes() -> Vec<Route> {
    vec![page!(GET "/console/{account}/check", permission::CHECK => check)]
}

#[derive(Template)]
#[template(path = "check.html", config = "src/api/console/pages/askama.toml")]
struct CheckPage {
    frame: Frame,
    who: FieldInput,
    permission: FieldInput,
    /// Similar names that the user may have meant, each with the URL of the corrected question.
    resolved: Vec<(String, String)>,
    answer: Option<CheckResult>,
    /// Permissions to choose from.
    known: Vec<String>,
    /// The same question as an API path below the account.
    api: String,
}

/// An answer.
struct CheckResult {
    /// The CSS class: `bad` if denied, `off` if nothing was found, or empty.
    state: &'static str,
    sentence: String,
    /// The roles that grant the permission.
    roles: Vec<RoleName>,
    rows: Vec<Row>,
    note: &'static str,
}

/// A principal who has a permission, or a permission that a principal has.
struct Row {
    /// `None` for a permission.
    holder: Option<Somebody>,
    name: String,
    /// The roles that grant the permission.
    roles: Vec<RoleName>,
}

#[derive(Deserialize)]
struct Question {
    who: Option<String>,
    permission: Option<String>,
}

/// The maximum number of rows in an answer, and of permissions to choose from.
const MOST: usize = 200;

async fn check(page: &Page<'_>) -> Answer {
    let permit = page.permit::<Check>()?;
    let Question { who, permission } = page.call.query()?;
    let all = known_to(page)?;
    let resolved = who.as_deref().map(|who| find(page, who)).transpose()?.transpose();
    let requested = permission.as_deref().map(|text| read(text, &all)).transpose();
    let is_wrong = resolved.is_err() || requested.is_err();
    let status = if is_wrong { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let input = |text: Option<String>| FieldInput { text: text.unwrap_or_default(), ..FieldInput::default() };
    let mut template = CheckPage {
        frame: Frame::new(page, Section::Check, "Check access")?,
        who: input(who),
        permission: input(permission),
        resolved: Vec::new(),
        answer: None,
        api: same_by_api(
            resolved.as_ref().ok().copied().flatten(),
            requested.as_ref().ok().and_then(Option::as_ref),
        ),
        known: Vec::new(),
    };
    match (resolved, requested) {
        (Ok(who), Ok(requested)) => {
            template.permission.nearest =
                requested.as_ref().and_then(|requested| unheard_of(requested, &all));
            template.answer = match (who, requested) {
                (Some(who), Some(requested)) => Some(may_do(page, &permit, &who, &requested)?),
                (None, Some(requested)) => Some(who_may(page, &permit, &requested)?),
                (Some(who), None) => Some(what_may(page, &who)?),
                (None, None) => None,
            };
        }
        (who, requested) => {
            template.who = who.err().unwrap_or(template.who);
            template.permission = requested.err().unwrap_or(template.permission);
        }
    }
    let ask = |who: &str, requested: &str| format!("?{}", encode(&[("who", who), ("permission", requested)]));
    if let Some(who) = template.who.nearest.take() {
        template.resolved.push((who.clone(), ask(&who, &template.permission.text)));
    }
    if let Some(known) = template.permission.nearest.take() {
        template.resolved.push((known.clone(), ask(&template.who.text, &known)));
    }
    template.known = all.into_iter().take(MOST).collect();
    page.render(status, &template)
}

fn same_by_api(who: Option<Principal>, requested: Option<&Permission>) -> String {
    let requested = requested.map(Permission::as_str);
    let (kind, field) = match who {
        Some(Principal::Service(_)) => ("service-accounts", "service_account"),
        Some(Principal::User(_) | Principal::Subject(_)) | None => ("users", "user"),
    };
    match (who, requested) {
        (Some(who), Some(requested)) => {
            format!("check?{}", encode(&[(field, who.id().as_str()), ("permission", requested)]))
        }
        (Some(who), None) => format!("{kind}/{}/permissions", who.id()),
        (None, requested) => {
            format!("who-can?{}", encode(&[("permission", requested.unwrap_or("orders:read"))]))
        }
    }
}

/// The permissions in the account, as far as the user may see them.
fn known_to(page: &Page<'_>) -> Result<Vec<String>, Problem> {
    match page.caller.authorize::<ReadRoles>(page.view, page.view) {
        Ok(permit) => Ok(known(&permit)?.into_iter().collect()),
        Err(Failure::Rejected(Rejection::Forbidden(_))) => {
            Ok(permission::ALL.into_iter().map(str::to_owned).collect())
        }
        Err(failure) => Err(failure.into()),
    }
}

fn read(text: &str, known: &[String]) -> Result<Permission, FieldInput> {
    Permission::parse(text.trim()).map_err(|_| FieldInput {
        text: text.to_owned(),
        error: Some(
            "A permission has ASCII letters, digits and _ - . : / only, such as orders:read.".to_owned(),
        ),
        nearest: nearest(text, 2, known.iter().map(String::as_str)).map(str::to_owned),
    })
}

/// The most similar known permission, if no role contains the wanted one.
fn unheard_of(requested: &Permission, known: &[String]) -> Option<String> {
    let is_known = known.iter().any(|known| known == requested.as_str());
    let nearest = nearest(requested.as_str(), 2, known.iter().map(String::as_str)).filter(|_| !is_known);
    nearest.map(str::to_owned)
}

fn may_do(
    page: &Page<'_>,
    permit: &Permit<Check>,
    who: &Principal,
    requested: &Permission,
) -> Result<CheckResult, Problem> {
    let found = verdict(permit, who, requested)?;
    let is_allowed = found.is_allowed();
    page.audit("check.permission", format!("{requested} for {who}"), is_allowed);
    let name = quoted(&Names::new(page)?.of(who)?.name);
    let (sentence, roles) = match found {
        Verdict::Root => (format!("Allowed. {name} is the root user, who has all permissions."), Vec::new()),
        Verdict::Disabled => (format!("Denied. {name} is disabled."), Vec::new()),
        Verdict::Roles(roles) if roles.is_empty() => {
            (format!("Denied. {name} has no role that grants {requested}."), roles)
        }
        Verdict::Roles(roles) => (format!("Allowed. {name} has {requested} through"), roles),
    };
    Ok(CheckResult {
        state: if is_allowed { "" } else { "bad" },
        sentence,
        roles,
        rows: Vec::new(),
        note: "",
    })
}

fn who_may(page: &Page<'_>, permit: &Permit<Check>, requested: &Permission) -> Result<CheckResult, Problem> {
    let found = who_can(permit, requested, MOST)?;
    let is_yes = !found.holders.is_empty();
    page.audit("check.who-can", requested.to_string(), is_yes);
    let mut holders: BTreeMap<Principal, Vec<RoleName>> = BTreeMap::new();
    for holder in found.holders {
        holders.entry(holder.principal).or_default().push(holder.role);
    }
    let names = Names::new(page)?;
    let mut rows = Vec::new();
    for (principal, roles) in holders {
        let holder = names.of(&principal)?;
        rows.push(Row { name: holder.name.clone(), holder: Some(holder), roles });
    }
    rows.sort_by_cached_key(|row| row.name.to_lowercase());
    let sentence = match rows.len() {
        0 => format!("Nobody has a role that grants {requested}."),
        1 => format!("1 user or service account has {requested}."),
        count if found.is_cut => {
            format!("More than {count} users and service accounts have {requested}. These are the first.")
        }
        count => format!("{count} users and service accounts have {requested}."),
    };
    let state = if is_yes { "" } else { "off" };
    let note = "A root user has all permissions, and is not listed.";
    Ok(CheckResult { state, sentence, roles: Vec::new(), rows, note })
}

/// The permissions of a principal.
fn what_may(page: &Page<'_>, who: &Principal) -> Result<CheckResult, Problem> {
    let name = quoted(&Names::new(page)?.of(who)?.name);
    let result = |state, sentence, rows| CheckResult { state, sentence, roles: Vec::new(), rows, note: "" };
    // To see all permissions of a principal requires more than to check a single one.
    if !page.holds(permission::READ_USERS)? {
        return Ok(result("off", "Enter a permission too.".to_owned(), Vec::new()));
    }
    let (view, account) = (page.view, page.account);
    match who.standing(view, account) {
        Ok(standing) if standing.is_root => {
            return Ok(result("", format!("{name} is the root user, who has all permissions."), Vec::new()));
        }
        Ok(_) => {}
        Err(Rejection::NotFound(_)) => {
            return Ok(result("bad", format!("{name} is disabled, and has no permissions."), Vec::new()));
        }
        Err(rejection) => return Err(rejection.into()),
    }
    let mut held: BTreeMap<Permission, Vec<RoleName>> = BTreeMap::new();
    for name in membership::roles_of(view, account, who)? {
        let found = role::find(view, account, &name)?.map(|row| row.value.permissions);
        for permission in found.unwrap_or_default() {
            held.entry(permission).or_default().push(name.clone());
        }
    }
    if held.is_empty() {
        return Ok(result("off", format!("{name} has no permissions."), Vec::new()));
    }
    let row =
        |(permission, roles): (Permission, _)| Row { name: permission.to_string(), holder: None, roles };
    Ok(result("", format!("{name} has these permissions."), held.into_iter().map(row).collect()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{ServiceId, UserId};

    #[test]
    fn the_api_is_asked_the_same() {
        let id = uuid::Uuid::from_u128(7);
        let (user, service) = (Principal::User(UserId::new(id)), Principal::Service(ServiceId::new(id)));
        let requested = Permission::parse("a:*").unwrap();
        for (who, requested, path) in [
            (Some(user), Some(&requested), format!("check?user={id}&permission=a%3A%2A")),
            (Some(service), Some(&requested), format!("check?service_account={id}&permission=a%3A%2A")),
            (Some(service), None, format!("service-accounts/{id}/permissions")),
            (None, Some(&requested), "who-can?permission=a%3A%2A".to_owned()),
        ] {
            assert_eq!(same_by_api(who, requested), path);
        }
    }
}
