//! `/console/{account}/check`: what a user may do, who has a permission, and which roles grant it.

use std::collections::BTreeMap;

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::frame::{Frame, Section, show};
use super::members::{Names, Somebody, Typed, find, quoted};
use super::role_form::known;
use super::signed_in::SignedIn;
use crate::api::call::Call;
use crate::api::permissions::nearest;
use crate::api::{Answer, Api, Route, route};
use crate::app::checks::{Verdict, verdict, who_can};
use crate::app::permit::{Check, ReadRoles};
use crate::app::{Failure, Permit};
use crate::domain::authority::permission;
use crate::domain::{Permission, Principal, Rejection, RoleName, membership, role};
use crate::http::problem::Problem;
use crate::http::query::encode;

pub(super) fn routes() -> Vec<Route> {
    vec![route!(GET "/console/{account}/check", SignedIn => check)]
}

#[derive(Template)]
#[template(path = "check.html", config = "src/api/console/pages/askama.toml")]
struct CheckPage {
    frame: Frame,
    who: Typed,
    permission: Typed,
    /// Similar names that the user may have meant, each with the address of the corrected question.
    meant: Vec<(String, String)>,
    answer: Option<Told>,
    /// Permissions to choose from.
    known: Vec<String>,
    /// The same question as an API path below the account.
    api: String,
}

/// An answer.
struct Told {
    /// The CSS class: `bad` for a no, `off` if there is nothing to judge, or empty.
    state: &'static str,
    sentence: String,
    /// The roles that grant the permission.
    roles: Vec<RoleName>,
    rows: Vec<Row>,
    note: &'static str,
}

/// A principal who has a permission, or a permission that a principal has.
struct Row {
    name: String,
    about: String,
    page: Option<String>,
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

async fn check(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let permit = signed.caller.authorize::<Check>(&signed.view, &signed.view)?;
    let Question { who, permission } = call.query()?;
    let all = known_to(signed)?;
    let meant = who.as_deref().map(|who| find(signed, who)).transpose()?.transpose();
    let wanted = permission.as_deref().map(|text| read(text, &all)).transpose();
    let is_wrong = meant.is_err() || wanted.is_err();
    let status = if is_wrong { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let typed = |text: Option<String>| Typed { text: text.unwrap_or_default(), ..Typed::default() };
    let mut page = CheckPage {
        frame: Frame::new(api, call, signed, Section::Check, "Check")?,
        who: typed(who),
        permission: typed(permission),
        meant: Vec::new(),
        answer: None,
        api: same_by_api(
            meant.as_ref().ok().copied().flatten(),
            wanted.as_ref().ok().and_then(Option::as_ref),
        ),
        known: Vec::new(),
    };
    match (meant, wanted) {
        (Ok(who), Ok(wanted)) => {
            page.permission.nearest = wanted.as_ref().and_then(|wanted| unheard_of(wanted, &all));
            page.answer = match (who, wanted) {
                (Some(who), Some(wanted)) => Some(may_do(api, call, signed, &permit, &who, &wanted)?),
                (None, Some(wanted)) => Some(who_may(api, call, signed, &permit, &wanted)?),
                (Some(who), None) => Some(what_may(signed, &who)?),
                (None, None) => None,
            };
        }
        (who, wanted) => {
            page.who = who.err().unwrap_or(page.who);
            page.permission = wanted.err().unwrap_or(page.permission);
        }
    }
    let ask = |who: &str, wanted: &str| format!("?{}", encode(&[("who", who), ("permission", wanted)]));
    if let Some(who) = page.who.nearest.take() {
        page.meant.push((who.clone(), ask(&who, &page.permission.text)));
    }
    if let Some(known) = page.permission.nearest.take() {
        page.meant.push((known.clone(), ask(&page.who.text, &known)));
    }
    page.known = all.into_iter().take(MOST).collect();
    show(signed, call, status, &page)
}

fn same_by_api(who: Option<Principal>, wanted: Option<&Permission>) -> String {
    let wanted = wanted.map(Permission::as_str);
    let (kind, field) = match who {
        Some(Principal::Service(_)) => ("service-accounts", "service_account"),
        Some(Principal::User(_) | Principal::Subject(_)) | None => ("users", "user"),
    };
    match (who, wanted) {
        (Some(who), Some(wanted)) => {
            format!("check?{}", encode(&[(field, who.id().as_str()), ("permission", wanted)]))
        }
        (Some(who), None) => format!("{kind}/{}/permissions", who.id()),
        (None, wanted) => format!("who-can?{}", encode(&[("permission", wanted.unwrap_or("orders:read"))])),
    }
}

/// The permissions in the account, as far as the user may see them.
fn known_to(signed: &SignedIn) -> Result<Vec<String>, Problem> {
    match signed.caller.authorize::<ReadRoles>(&signed.view, &signed.view) {
        Ok(permit) => Ok(known(&permit)?.into_iter().collect()),
        Err(Failure::Rejected(Rejection::Forbidden(_))) => {
            Ok(permission::ALL.into_iter().map(str::to_owned).collect())
        }
        Err(failure) => Err(failure.into()),
    }
}

fn read(text: &str, known: &[String]) -> Result<Permission, Typed> {
    Permission::parse(text.trim()).map_err(|_| Typed {
        text: text.to_owned(),
        error: Some("A permission has ASCII letters, digits and _ - . : / only, as orders:read.".to_owned()),
        nearest: nearest(text, 2, known.iter().map(String::as_str)).map(str::to_owned),
    })
}

/// The most similar known permission, if no role contains the wanted one.
fn unheard_of(wanted: &Permission, known: &[String]) -> Option<String> {
    let is_known = known.iter().any(|known| known == wanted.as_str());
    let nearest = nearest(wanted.as_str(), 2, known.iter().map(String::as_str)).filter(|_| !is_known);
    nearest.map(str::to_owned)
}

fn may_do(
    api: &Api,
    call: &Call,
    signed: &SignedIn,
    permit: &Permit<Check>,
    who: &Principal,
    wanted: &Permission,
) -> Result<Told, Problem> {
    let found = verdict(permit, who, wanted)?;
    let is_allowed = found.is_allowed();
    api.saw(call, signed.caller.asks(), "check.permission", format!("{wanted} for {who}"), is_allowed);
    let name = quoted(&Names::new(signed)?.of(who)?.name);
    let (sentence, roles) = match found {
        Verdict::Root => (format!("Yes. {name} is the root user, who may do everything."), Vec::new()),
        Verdict::Disabled => (format!("No. {name} is disabled, and may do nothing."), Vec::new()),
        Verdict::Roles(roles) if roles.is_empty() => {
            (format!("No. {name} has no role that allows {wanted}."), roles)
        }
        Verdict::Roles(roles) => (format!("Yes. {name} may do {wanted}, by"), roles),
    };
    Ok(Told { state: if is_allowed { "" } else { "bad" }, sentence, roles, rows: Vec::new(), note: "" })
}

fn who_may(
    api: &Api,
    call: &Call,
    signed: &SignedIn,
    permit: &Permit<Check>,
    wanted: &Permission,
) -> Result<Told, Problem> {
    let found = who_can(permit, wanted, MOST)?;
    let is_yes = !found.holders.is_empty();
    api.saw(call, signed.caller.asks(), "check.who-can", wanted.to_string(), is_yes);
    let mut holders: BTreeMap<Principal, Vec<RoleName>> = BTreeMap::new();
    for (principal, role) in found.holders {
        holders.entry(principal).or_default().push(role);
    }
    let names = Names::new(signed)?;
    let mut rows = Vec::new();
    for (principal, roles) in holders {
        let Somebody { name, about, page, .. } = names.of(&principal)?;
        rows.push(Row { name, about, page, roles });
    }
    rows.sort_by_cached_key(|row| row.name.to_lowercase());
    let sentence = match rows.len() {
        0 => format!("Nobody has a role that allows {wanted}."),
        1 => format!("1 user or service account may do {wanted}."),
        count if found.is_cut => format!("More than {count} may do {wanted}. These are the first."),
        count => format!("{count} users and service accounts may do {wanted}."),
    };
    let state = if is_yes { "" } else { "off" };
    let note = "The root user of the account may do everything, and is not listed.";
    Ok(Told { state, sentence, roles: Vec::new(), rows, note })
}

/// The permissions of a principal.
fn what_may(signed: &SignedIn, who: &Principal) -> Result<Told, Problem> {
    let name = quoted(&Names::new(signed)?.of(who)?.name);
    let told = |state, sentence, rows| Told { state, sentence, roles: Vec::new(), rows, note: "" };
    // To see all permissions of a principal requires more than to check a single one.
    if !signed.holds(permission::READ_USERS)? {
        return Ok(told("off", "Enter a permission too.".to_owned(), Vec::new()));
    }
    let (view, account) = (&signed.view, signed.account);
    match who.standing(view, account) {
        Ok(standing) if standing.is_root => {
            return Ok(told("", format!("{name} is the root user, who may do everything."), Vec::new()));
        }
        Ok(_) => {}
        Err(Rejection::NotFound(_)) => {
            return Ok(told("bad", format!("{name} is disabled, and may do nothing."), Vec::new()));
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
        return Ok(told("off", format!("{name} has no role that allows anything."), Vec::new()));
    }
    let row = |(permission, roles): (Permission, _)| Row {
        name: permission.to_string(),
        about: String::new(),
        page: None,
        roles,
    };
    Ok(told("", format!("{name} may do this:"), held.into_iter().map(row).collect()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{ServiceId, UserId};

    #[test]
    fn the_api_is_asked_the_same() {
        let id = uuid::Uuid::from_u128(7);
        let (user, service) = (Principal::User(UserId::new(id)), Principal::Service(ServiceId::new(id)));
        let wanted = Permission::parse("a:*").unwrap();
        for (who, wanted, path) in [
            (Some(user), Some(&wanted), format!("check?user={id}&permission=a%3A%2A")),
            (Some(service), Some(&wanted), format!("check?service_account={id}&permission=a%3A%2A")),
            (Some(service), None, format!("service-accounts/{id}/permissions")),
            (None, Some(&wanted), "who-can?permission=a%3A%2A".to_owned()),
        ] {
            assert_eq!(same_by_api(who, wanted), path);
        }
    }
}
