//! `/console/{account}/check`: what a user may do, who has a permission, and through which roles and groups.

mod export;

use std::collections::BTreeMap;

use askama::Template;
use serde::Deserialize;
use serde_json::json;
use warp::http::StatusCode;

use super::bindings::{Assignments, Grantees};
use super::forms::rule;
use super::frame::{Frame, Section};
use super::groups::GroupLink;
use super::members::{FieldInput, Names, Somebody, find, quoted};
use super::page::{Page, page};
use super::roles::form::known;
use crate::api::permissions::nearest;
use crate::api::{Answer, Route};
use crate::app::checks::{Verdict, verdict};
use crate::app::permit::{Check, ReadRoles};
use crate::app::{Failure, Permit};
use crate::domain::authority::{self, permission};
use crate::domain::binding::{self, Binding, Filter, Target};
use crate::domain::effective::{self, Grant};
use crate::domain::{GroupId, Permission, Principal, Rejection, RoleName, role};
use crate::http::problem::Problem;
use crate::http::query::encode;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/check", permission::CHECK => check),
        page!(GET "/console/{account}/check.csv", permission::CHECK => export::export),
    ]
}

#[derive(Template)]
#[template(path = "check.html", config = "src/api/console/pages/askama.toml")]
struct CheckPage {
    frame: Frame,
    who: FieldInput,
    permission: FieldInput,
    resource: FieldInput,
    /// Similar names that the user may have meant, each with the URL of the corrected question.
    resolved: Vec<(String, String)>,
    answer: Option<CheckResult>,
    /// Permissions to choose from.
    known: Vec<String>,
    /// The same question as an API path below the account.
    api: String,
    /// The body of the same question, if it is about a resource.
    api_body: Option<String>,
}

/// An answer.
#[derive(Default)]
struct CheckResult {
    /// The CSS class: `bad` if denied, `off` if nothing was found, or empty.
    state: &'static str,
    sentence: String,
    /// A title, and the bindings that grant the permission or nearly do.
    explanation: Option<(&'static str, Assignments)>,
    rows: Vec<Row>,
    /// Who has the permission only on the resource or on its type.
    bound: Grantees,
    note: &'static str,
    /// The URL of the list of all who have the permission, as CSV.
    export: Option<String>,
}

/// A principal who has a permission, or a permission that a principal has.
struct Row {
    /// `None` for a permission.
    holder: Option<Somebody>,
    name: String,
    /// The roles that grant the permission.
    roles: Vec<Source>,
}

#[derive(Clone)]
struct Source {
    role: RoleName,
    /// The name of the group that has the role; `None` if the role is assigned directly.
    group: Option<String>,
}

#[derive(Deserialize)]
struct Question {
    who: Option<String>,
    permission: Option<String>,
    resource: Option<String>,
}

/// The maximum number of rows in an answer, and of permissions to choose from.
const MOST: usize = 200;
/// The most bindings that are searched for an explanation. The decision itself has no such limit.
const MAX_EXPLAINED: usize = 20_000;

impl Source {
    fn new(page: &Page<'_>, role: RoleName, through: &[GroupId]) -> Result<Self, Problem> {
        let group = through.last().map(|id| GroupLink::new(page, *id)).transpose()?;
        Ok(Self { role, group: group.map(|link| link.name) })
    }
}

async fn check(page: &Page<'_>) -> Answer {
    let permit = page.permit::<Check>()?;
    let Question { who, permission, resource } = page.call.query()?;
    let all = known_to(page)?;
    let resolved = who.as_deref().map(|who| find(page, who)).transpose()?.transpose();
    let target = resource.as_deref().map(read_resource).transpose();
    let on = target.as_ref().ok().and_then(Option::as_ref);
    let requested = permission.as_deref().map(|text| read(text, on, &all)).transpose();
    let is_wrong = resolved.is_err() || requested.is_err() || target.is_err();
    let status = if is_wrong { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let input = |text: Option<String>| FieldInput { text: text.unwrap_or_default(), ..FieldInput::default() };
    let asked = (resolved.as_ref().ok().copied().flatten(), requested.as_ref().ok().and_then(Option::as_ref));
    let mut template = CheckPage {
        frame: Frame::new(page, Section::Check, "Check access")?,
        who: input(who),
        permission: input(permission),
        resource: input(resource),
        resolved: Vec::new(),
        answer: None,
        api: same_by_api(asked.0, asked.1),
        api_body: asked.0.zip(asked.1).zip(on).map(|((who, requested), on)| body_of(who, requested, on)),
        known: Vec::new(),
    };
    match (resolved, requested, target) {
        (Ok(who), Ok(requested), Ok(on)) => {
            template.permission.nearest =
                requested.as_ref().and_then(|requested| unheard_of(requested, &all));
            template.answer = match (who, requested) {
                (Some(who), Some(requested)) => Some(may_do(page, &permit, &who, &requested, on.as_ref())?),
                (None, Some(requested)) => Some(who_may(page, &permit, &requested, on.as_ref()).await?),
                (Some(who), None) => Some(what_may(page, &who, on.as_ref())?),
                (None, None) => None,
            };
        }
        (who, requested, on) => {
            template.who = who.err().unwrap_or(template.who);
            template.permission = requested.err().unwrap_or(template.permission);
            template.resource = on.err().unwrap_or(template.resource);
        }
    }
    let on = template.resource.text.clone();
    let ask = |who: &str, requested: &str| {
        format!("?{}", encode(&[("who", who), ("permission", requested), ("resource", &on)]))
    };
    if let Some(who) = template.who.nearest.take() {
        template.resolved.push((who.clone(), ask(&who, &template.permission.text)));
    }
    if let Some(known) = template.permission.nearest.take() {
        template.resolved.push((known.clone(), ask(&template.who.text, &known)));
    }
    template.known = all.into_iter().take(MOST).collect();
    page.render(status, &template)
}

/// The body of `POST check`, for single quotes in a shell.
fn body_of(who: Principal, requested: &Permission, on: &Target) -> String {
    let field = if matches!(who, Principal::Service(_)) { "service_account" } else { "user" };
    let (kind, id) = on.as_str().split_once('/').unwrap_or_default();
    let body =
        json!({field: who.id(), "permission": requested.as_str(), "resource": {"type": kind, "id": id}});
    body.to_string().replace('\'', "\\u0027")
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

/// With a resource, a single word is an action on its type.
fn read(text: &str, on: Option<&Target>, known: &[String]) -> Result<Permission, FieldInput> {
    let parsed = Permission::parse(text.trim()).and_then(|typed| match on {
        Some(on) => on.permission(typed),
        None => Ok(typed),
    });
    parsed.map_err(|_| FieldInput {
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

fn read_resource(text: &str) -> Result<Target, FieldInput> {
    let parts =
        text.trim().split_once('/').ok_or_else(|| "Enter a type and an ID, such as record/42.".to_owned());
    let target = parts.and_then(|(kind, id)| Target::resource(kind, id).map_err(rule));
    target.map_err(|error| FieldInput { text: text.to_owned(), error: Some(error), nearest: None })
}

/// Whether a binding gives a permission of its role on a resource, or without one.
fn applies(page: &Page<'_>, binding: &Binding, requested: &Permission, on: Option<&Target>) -> bool {
    let on = on.filter(|_| !permission::is_administrative(requested.as_str()));
    let is_covered = binding.key.on.is_all() || on.is_some_and(|on| binding.key.on.covers(on));
    is_covered && !binding.validity.has_expired(page.now())
}

fn is_granting(page: &Page<'_>, binding: &Binding, requested: &Permission) -> bool {
    role::grants(page.view, page.account, &binding.key.role, requested.as_str())
}

/// The end of a sentence that names the resource, if there is one.
fn on_resource(on: Option<&Target>) -> String {
    on.map(|on| format!(" on {}", quoted(on.as_str()))).unwrap_or_default()
}

fn may_do(
    page: &Page<'_>,
    permit: &Permit<Check>,
    who: &Principal,
    requested: &Permission,
    on: Option<&Target>,
) -> Result<CheckResult, Problem> {
    let (rows, account) = (permit.rows(), permit.account());
    page.app.check_end_date(page.view, account, who)?;

    let found = verdict(permit, who, requested)?;
    let is_allowed = match on {
        Some(on) if found != Verdict::Disabled => {
            authority::holds_on(rows, account, who, (requested.as_str(), on), page.now())?
        }
        Some(_) | None => found.is_allowed(),
    };
    match on {
        Some(on) => {
            page.audit("check.resource", format!("{} {requested} for {who}", on.escaped()), is_allowed);
        }
        None => page.audit("check.permission", format!("{requested} for {who}"), is_allowed),
    }
    let (name, place) = (quoted(&Names::new(page)?.of(who)?.name), on_resource(on));
    let sentence = match found {
        Verdict::Root => format!("Allowed. {name} is the root user, who has all permissions."),
        Verdict::Disabled => format!("Denied. {name} is disabled."),
        Verdict::Roles(_) if is_allowed => format!("Allowed. {name} has {requested}{place}."),
        Verdict::Roles(_) => format!("Denied. {name} has no role that grants {requested}{place}."),
    };
    let mut result =
        CheckResult { state: if is_allowed { "" } else { "bad" }, sentence, ..CheckResult::default() };
    if matches!(found, Verdict::Roles(_)) {
        let mut grants = effective::grants_of(rows, account, who, MAX_EXPLAINED)?;
        grants.retain(|grant| is_granting(page, &grant.binding, requested));
        let (reasons, misses): (Vec<_>, Vec<_>) =
            grants.into_iter().partition(|grant| applies(page, &grant.binding, requested, on));
        if !reasons.is_empty() {
            result.explanation = Some(("Granted by", Assignments::new(page, reasons, None)?));
        } else if !is_allowed && !misses.is_empty() && page.holds(permission::READ_USERS)? {
            let title = "These roles have the permission, but do not apply";
            result.explanation = Some((title, Assignments::new(page, misses, None)?));
        }
        if on.is_some() && !is_allowed && permission::is_administrative(requested.as_str()) {
            result.note = "A role on a resource never grants an administrative permission.";
        }
    }
    Ok(result)
}

/// Select the bindings on a resource, and those on its type.
fn filters_on(resource: &Target) -> Vec<Filter> {
    let targets =
        std::iter::once(resource.clone()).chain(resource.whole_type().filter(|all| all != resource));
    targets.map(|on| Filter { on: Some(on), ..Filter::default() }).collect()
}

/// The first bindings on a resource or on its type that grant the permission, and whether there may be more.
fn bindings_on(
    page: &Page<'_>,
    requested: &Permission,
    resource: &Target,
) -> Result<(Vec<Binding>, bool), Problem> {
    let (mut found, mut is_cut) = (Vec::new(), false);
    for filter in filters_on(resource) {
        let first = binding::list(page.view, page.account, &filter, None, MAX_EXPLAINED)?;
        is_cut |= first.len() == MAX_EXPLAINED;
        found.extend(first);
    }
    found.retain(|one| is_granting(page, one, requested) && applies(page, one, requested, Some(resource)));
    Ok((found, is_cut))
}

async fn who_may(
    page: &Page<'_>,
    permit: &Permit<Check>,
    requested: &Permission,
    on: Option<&Target>,
) -> Result<CheckResult, Problem> {
    let found = page.app.list_holders(permit, requested, MOST).await?;
    let is_yes = !found.holders.is_empty();
    page.audit("check.who-can", requested.to_string(), is_yes);
    let mut holders: BTreeMap<Principal, Vec<Source>> = BTreeMap::new();
    for holder in found.holders {
        holders.entry(holder.principal).or_default().push(Source::new(page, holder.role, &holder.through)?);
    }
    let names = Names::new(page)?;
    let mut rows = Vec::new();
    for (principal, roles) in holders {
        let holder = names.of(&principal)?;
        rows.push(Row { name: holder.name.clone(), holder: Some(holder), roles });
    }
    rows.sort_by_cached_key(|row| row.name.to_lowercase());
    let place = if on.is_some() { " on all resources" } else { "" };
    let sentence = match rows.len() {
        0 => format!("Nobody has a role that grants {requested}{place}."),
        1 => format!("1 user or service account has {requested}{place}."),
        count if found.is_cut => {
            format!(
                "More than {count} users and service accounts have {requested}{place}. These are the first."
            )
        }
        count => format!("{count} users and service accounts have {requested}{place}."),
    };
    let (bindings, is_cut) = on.map(|on| bindings_on(page, requested, on)).transpose()?.unwrap_or_default();
    let bound = Grantees::new(page, &bindings)?;
    let state = if is_yes || is_cut || !bound.list.is_empty() { "" } else { "off" };
    let note = if is_cut {
        "This resource has too many role bindings to search here. The export lists everybody except the root user."
    } else {
        "A root user has all permissions, and is not listed."
    };

    let query = encode(&[("permission", requested.as_str()), ("resource", on.map_or("", Target::as_str))]);
    let export = state.is_empty().then(|| format!("/console/{}/check.csv?{query}", page.account));
    Ok(CheckResult { state, sentence, explanation: None, rows, bound, note, export })
}

/// The permissions of a principal.
fn what_may(page: &Page<'_>, who: &Principal, on: Option<&Target>) -> Result<CheckResult, Problem> {
    let name = quoted(&Names::new(page)?.of(who)?.name);
    let result = |state, sentence, rows| CheckResult { state, sentence, rows, ..CheckResult::default() };
    // To see all permissions of a principal requires more than to check a single one.
    if !page.holds(permission::READ_USERS)? {
        return Ok(result("off", "Enter a permission too.".to_owned(), Vec::new()));
    }
    let (view, account) = (page.view, page.account);
    page.app.check_end_date(view, account, who)?;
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
    let mut held: BTreeMap<Permission, Vec<Source>> = BTreeMap::new();
    for Grant { binding, through } in effective::grants_of(view, account, who, MAX_EXPLAINED)? {
        let found = role::find(view, account, &binding.key.role)?.map(|row| row.value.permissions);
        let source = Source::new(page, binding.key.role.clone(), &through)?;
        for permission in found.into_iter().flatten().filter(|one| applies(page, &binding, one, on)) {
            held.entry(permission).or_default().push(source.clone());
        }
    }
    let place = on_resource(on);
    if held.is_empty() {
        return Ok(result("off", format!("{name} has no permissions{place}."), Vec::new()));
    }
    let row =
        |(permission, roles): (Permission, _)| Row { name: permission.to_string(), holder: None, roles };
    Ok(result("", format!("{name} has these permissions{place}."), held.into_iter().map(row).collect()))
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
