//! `/console/{account}/check`: the form, and which answer its filled fields ask for.
//!
//! No answer decides anything itself: see [`crate::domain::decision`].

mod conditions;
mod export;
mod holders;
mod input;
mod permissions;
mod reachable;
mod verdict;

use askama::Template;
use serde::Deserialize;
use serde_json::{Value, json};
use warp::http::StatusCode;

use super::bindings::{Assignments, Grantees};
use super::frame::{Frame, Section};
use super::groups::GroupLink;
use super::members::{FieldInput, Somebody, find, quoted};
use super::page::{Page, page};
use super::picker::{self, Picker, PickerField};
use crate::api::{Answer, Route};
use crate::app::Permit;
use crate::app::permit::Check;
use crate::domain::authority::permission;
use crate::domain::binding::Target;
use crate::domain::condition;
use crate::domain::decision::{Inputs, Question};
use crate::domain::{GroupId, Permission, Principal, RoleName};
use crate::http::problem::Problem;
use crate::http::query::encode;
use conditions::{ConditionOutcome, read_values};
pub(super) use conditions::{Trial, TrialResult};
use input::{known_to, read, read_resource, unheard_of};
use reachable::Reachable;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/check", permission::CHECK => check),
        page!(GET "/console/{account}/check.csv", permission::CHECK => export::export),
    ]
}

#[derive(Template)]
#[template(path = "check.html", config = "pages/askama.toml")]
struct CheckPage {
    frame: Frame,
    picker: Picker,
    who: FieldInput,
    permission: FieldInput,
    resource: FieldInput,
    /// `None` if no condition could read them.
    values: Option<FieldInput>,
    /// Similar names that the user may have meant, each with the URL of the corrected question.
    resolved: Vec<(String, String)>,
    answer: Option<CheckResult>,
    /// Permissions to choose from.
    known: Vec<String>,
    /// The same question as an API path below the account.
    api: String,
    /// The URL and the body of the same question, if it is about a resource.
    api_body: Option<(String, String)>,
}

/// An answer.
#[derive(Default)]
struct CheckResult {
    /// The CSS class: `bad` if denied, `off` if nothing was found, or empty.
    state: &'static str,
    sentence: String,
    /// A title, and the bindings that grant the permission or nearly do.
    explanation: Option<(&'static str, Assignments)>,
    /// Roles that have the permission, but not the principal.
    other_roles: Vec<RoleName>,
    conditions: Vec<ConditionOutcome>,
    reachable: Option<Reachable>,
    rows: Vec<Row>,
    /// Who has the permission on the resource, on an ancestor, or on one of their types.
    bound: Grantees,
    note: String,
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
    /// Only for a permission: whether an enforced condition restricts it.
    is_conditional: bool,
}

#[derive(Clone)]
struct Source {
    role: RoleName,
    /// The name of the group that has the role; `None` if the role is assigned directly.
    group: Option<String>,
    /// What the role is bound on; `None` for all resources.
    on: Option<Target>,
}

#[derive(Deserialize)]
struct CheckQuery {
    who: Option<String>,
    permission: Option<String>,
    resource: Option<String>,
    /// The properties and the context, as JSON.
    values: Option<String>,
    /// Where the previous page of resources ended.
    after: Option<String>,
}

/// The maximum number of rows in an answer, and of permissions to choose from.
const MOST: usize = 200;
const WHO: PickerField = PickerField::new("who", "User or service account", picker::Source::Members, "");

impl CheckResult {
    const fn is_allowed(&self) -> bool {
        self.state.is_empty()
    }
}

impl Source {
    fn new(page: &Page<'_>, role: RoleName, group: Option<GroupId>) -> Result<Self, Problem> {
        let group = group.map(|id| GroupLink::new(page, id)).transpose()?;
        Ok(Self { role, group: group.map(|link| link.name), on: None })
    }
}

async fn check(page: &Page<'_>) -> Answer {
    let permit = page.permit::<Check>()?;
    let CheckQuery { who, permission, resource, values, after } = picker::read_query(page)?;
    let all = known_to(page)?;
    let resolved = who.as_deref().map(|who| find(page, who)).transpose()?.transpose();
    let resource = resource.filter(|text| !text.trim().is_empty());
    let target = resource.as_deref().map(|text| read_resource(page, text)).transpose();
    let on = target.as_ref().ok().and_then(Option::as_ref);
    let requested = permission.as_deref().map(|text| read(text, on, &all)).transpose();
    let inputs = read_values(page, values.as_deref().unwrap_or_default());
    let is_wrong = resolved.is_err() || requested.is_err() || target.is_err() || inputs.is_err();
    let status = if is_wrong { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let input = |text: Option<String>| FieldInput { text: text.unwrap_or_default(), ..FieldInput::default() };
    let asked = (resolved.as_ref().ok().copied().flatten(), requested.as_ref().ok().and_then(Option::as_ref));
    let frame = Frame::new(page, Section::Check, "Check access")?;
    let api_body = on.and_then(|on| describe_request(asked, on)).map(|(endpoint, body)| {
        let url = endpoint.map_or_else(|| format!("{}/check", frame.api), |path| frame.authzen_url(path));
        // The page shows it in single quotes for a shell.
        (url, body.to_string().replace('\'', "\\u0027"))
    });
    let mut template = CheckPage {
        frame,
        picker: Picker::in_query(page, WHO, who.as_deref().unwrap_or_default())?,
        who: input(who),
        permission: input(permission),
        resource: input(resource),
        values: (values.is_some() || condition::has_any(page.view, page.account)).then(|| input(values)),
        resolved: Vec::new(),
        answer: None,
        api: same_by_api(asked.0, asked.1),
        api_body,
        known: Vec::new(),
    };
    match (resolved, requested, target, inputs) {
        (Ok(who), Ok(requested), Ok(on), Ok(inputs)) => {
            template.permission.nearest =
                requested.as_ref().and_then(|requested| unheard_of(requested, &all));
            template.answer = answer(page, &permit, (who, requested, on), &inputs, after).await?;
        }
        (who, requested, on, inputs) => {
            template.who = who.err().unwrap_or(template.who);
            template.permission = requested.err().unwrap_or(template.permission);
            template.resource = on.err().unwrap_or(template.resource);
            template.values = inputs.err().or(template.values);
        }
    }
    let on = template.resource.text.clone();
    let values = template.values.as_ref().map(|input| input.text.clone()).filter(|text| !text.is_empty());
    let ask = |who: &str, requested: &str| {
        let mut pairs = vec![("who", who), ("permission", requested), ("resource", &on)];
        pairs.extend(values.as_deref().map(|json| ("values", json)));
        format!("?{}", encode(&pairs))
    };
    if let Some(who) = template.who.nearest.take() {
        template.resolved.push((who.clone(), ask(&who, &template.permission.text)));
    }
    if let Some(known) = template.permission.nearest.take() {
        template.resolved.push((known.clone(), ask(&template.who.text, &known)));
    }
    template.picker.set_error(template.who.error.take());
    template.known = all.into_iter().take(MOST).collect();
    page.render(status, &template)
}

/// The fields that are filled choose the answer.
async fn answer(
    page: &Page<'_>,
    permit: &Permit<Check>,
    (who, requested, on): (Option<Principal>, Option<Permission>, Option<Target>),
    inputs: &Inputs,
    after: Option<String>,
) -> Result<Option<CheckResult>, Problem> {
    let resource = on.as_ref();
    Ok(Some(match (&who, &requested) {
        (Some(principal), Some(permission)) => {
            let question = Question { principal, permission, resource, inputs };
            match resource.filter(|on| !on.is_single()) {
                Some(all) => reachable::list(page, permit, question, all, after).await?,
                None => verdict::check(page, permit, question).await?,
            }
        }
        (None, Some(requested)) => holders::list(page, permit, (requested, resource), inputs).await?,
        (Some(who), None) => permissions::list(page, permit, who, resource).await?,
        (None, None) => return Ok(None),
    }))
}

/// The AuthZEN endpoint (`None` for `check`) and the body of the same question about a resource, if it asks anything.
fn describe_request(
    asked: (Option<Principal>, Option<&Permission>),
    on: &Target,
) -> Option<(Option<&'static str>, Value)> {
    let field = if matches!(asked.0, Some(Principal::Service(_))) { "service_account" } else { "user" };
    let resource = json!({"type": on.kind(), "id": on.id()});

    Some(match (asked.0.map(|who| who.id()), asked.1.map(Permission::as_str)) {
        (Some(id), Some(name)) if on.is_single() => {
            (None, json!({field: id, "permission": name, "resource": resource}))
        }
        (Some(id), Some(name)) => {
            let subject = json!({"type": field, "id": id});
            let body = json!({"subject": subject, "action": {"name": name}, "resource": {"type": on.kind()}});
            (Some("search/resource"), body)
        }
        (None, Some(name)) => {
            let body = json!({"subject": {"type": field}, "action": {"name": name}, "resource": resource});
            (Some("search/subject"), body)
        }
        (Some(id), None) => {
            (Some("search/action"), json!({"subject": {"type": field, "id": id}, "resource": resource}))
        }
        (None, None) => return None,
    })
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

/// The end of a sentence that names the resource, if there is one.
fn on_resource(on: Option<&Target>) -> String {
    on.map_or_default(|on| format!(" on {}", quoted(on.as_str())))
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
