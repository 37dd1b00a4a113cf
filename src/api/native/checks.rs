//! Permission checks: whether a principal has a permission, one or many at once, and which principals have it.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};
use warp::http::StatusCode;

use super::bindings::path_of;
use super::memberships::PrincipalView;
use super::{Api, Call, Operation, find_service, find_user, route};
use crate::app::permit::Check;
use crate::app::{Permit, checks};
use crate::checked::Checked;
use crate::domain::binding::{Grantee, Target};
use crate::domain::decision::{Decision, Inputs};
use crate::domain::{Permission, Principal, decision};
use crate::fields::{PermissionText, ResourceTypeText};
use crate::handler::{Json, Query, Shown};
use crate::http::problem::Problem;
use crate::properties::JsonProperties;
use crate::signed::{Asker, Reader, Signed};

pub(super) fn operations() -> Vec<Operation> {
    let question = json!({"user": "dev@example.com", "permission": "orders:read"});
    let batch = json!({
        "checks": [
            {"user": "dev@example.com", "permission": "orders:read"},
            {"service_account": "payment-service", "permission": "orders:write"},
        ],
    });
    vec![
        route!(GET "/v1/accounts/{account}/check" => check_one)
            .read("check", "Checks whether a user or service account has a permission")
            .about("By default, the check is about the caller."),
        route!(POST "/v1/accounts/{account}/check" => check_body)
            .read("checkInBody", "Checks a permission, optionally on a resource")
            .about("Also for names that should not appear in the logs of proxies.")
            .example(question),
        route!(POST "/v1/accounts/{account}/check/batch" => check_many)
            .read("checkMany", "Runs up to 200 permission checks at once")
            .example(batch),
        route!(GET "/v1/accounts/{account}/who-can" => who_can)
            .read("whoCan", "Lists who has a permission, and by which role")
            .about("At most 1000 entries. Roles on resources, and the root user, who needs no role, are not listed. Conditions count as in a check without a resource."),
    ]
}

/// A permission check. If the principal is missing or `null`, it is the caller, who needs no permission for this. An
/// empty name matches no user, so the check fails.
#[derive(Debug, Deserialize, ToSchema)]
#[schema(as = Check)]
#[serde(deny_unknown_fields)]
struct Question {
    /// A user's ID, name or email address.
    user: Option<String>,
    /// A service account's ID or name.
    service_account: Option<String>,
    /// The permission, such as `orders:read`. With a `resource`, a single word is an action on its type: `read` on a
    /// `record` means `record:read`.
    permission: PermissionText,
    /// The resource. Roles on it, on its ancestors and on their types count. Without it, only roles on `*` count.
    resource: Option<CheckedResource>,
    /// Values for conditions. They are not logged.
    properties: Option<CheckedProperties>,
    /// The circumstances of the request, which conditions read as `context.KEY`. They are not logged.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    context: JsonProperties,
}

/// The properties of the subject and the action. Those of the resource are in `resource`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CheckedProperties {
    /// What conditions read as `subject.KEY`, unless the user has that attribute.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    subject: JsonProperties,
    /// What conditions read as `action.KEY`.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    action: JsonProperties,
}

/// A resource of an application. It needs no registration.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CheckedResource {
    /// Its type, such as `record`.
    #[serde(rename = "type")]
    kind: ResourceTypeText,
    /// Its ID: 1 to 256 bytes.
    #[schema(pattern = r"^[^\u0000-\u001f\u007f-\u009f]{1,256}$")]
    id: String,
    /// What conditions read as `resource.KEY`, unless the resource is registered with that attribute. They are not logged.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    properties: JsonProperties,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct CheckQuery {
    /// A user's ID, name or email address.
    user: Option<String>,
    /// A service account's ID or name.
    service_account: Option<String>,
    /// The permission, such as `orders:read`.
    permission: PermissionText,
}

#[derive(Serialize, ToSchema)]
struct Verdict {
    /// Whether the principal has the permission.
    allowed: bool,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = CheckBatch)]
#[serde(deny_unknown_fields)]
struct Batch {
    /// The checks: at most 200.
    #[schema(min_items = 0, max_items = 200)]
    checks: Vec<Question>,
}

#[derive(Serialize, ToSchema)]
struct Verdicts {
    /// One result for each check, in the same order.
    results: Vec<Verdict>,
}

/// The most questions in a batch.
const MAX_BATCH: usize = 200;

async fn check_one(
    by: Asker<Check>,
    api: &Api,
    call: &Call,
    query: Query<'_, CheckQuery>,
) -> Result<Shown<Verdict>, Problem> {
    let CheckQuery { user, service_account, permission } = query.parse()?;
    let mut question = Question {
        user,
        service_account,
        permission,
        resource: None,
        properties: None,
        context: JsonProperties::default(),
    };
    let is_unnamed = question.user.is_none() && question.service_account.is_none();
    if is_unnamed && (query.leaves_empty("user") || query.leaves_empty("service_account")) {
        question.user = Some(String::new());
    }
    check(api, call, &by.signed, &question)
}

async fn check_body(
    by: Asker<Check>,
    api: &Api,
    call: &Call,
    body: Json<'_, Question>,
) -> Result<Shown<Verdict>, Problem> {
    check(api, call, &by.signed, &body.parse()?)
}

fn check(api: &Api, call: &Call, signed: &Signed, question: &Question) -> Result<Shown<Verdict>, Problem> {
    let answered = answer(api, signed, question)?;
    let verdict = Verdict { allowed: answered.allowed };
    answered.checked.record(api, call, &signed.caller, answered.allowed);
    Ok(Shown::new(signed.rows.revision(), &verdict))
}

async fn check_many(
    by: Asker<Check>,
    api: &Api,
    call: &Call,
    body: Json<'_, Batch>,
) -> Result<Shown<Verdicts>, Problem> {
    let batch = body.parse()?;
    if batch.checks.len() > MAX_BATCH {
        return Err(Problem::bad_request("invalid_value", "checks: at most 200 at once."));
    }

    let answered = batch.checks.iter().map(|question| answer(api, &by.signed, question));
    let answered = answered.collect::<Result<Vec<Answered>, Problem>>()?;
    let results = Verdicts { results: answered.iter().map(|one| Verdict { allowed: one.allowed }).collect() };

    for one in answered {
        one.checked.record(api, call, &by.signed.caller, one.allowed);
    }
    Ok(Shown::new(by.signed.rows.revision(), &results))
}

/// The answer to a check, and its record for the audit trail.
struct Answered {
    allowed: bool,
    checked: Checked,
}

/// A principal that does not exist, or is disabled, has no permissions: the answer is no, not an error.
fn answer(api: &Api, signed: &Signed, question: &Question) -> Result<Answered, Problem> {
    let (about, permit) =
        find_subject(signed, question.user.as_deref(), question.service_account.as_deref())?;
    let resource = question.resource.as_ref().map(|one| Target::resource(&one.kind, &one.id)).transpose()?;
    let permission = Permission::parse(&question.permission)?;
    let permission = match &resource {
        Some(resource) => resource.permission(permission)?,
        None => permission,
    };

    let verdict = match &about {
        Some(principal) => {
            let inputs = &question.to_inputs(api.app.base_inputs(&signed.now));
            let asked = decision::Question {
                principal,
                permission: &permission,
                resource: resource.as_ref(),
                inputs,
            };
            api.app.decide(&permit, &signed.now, asked)?
        }
        None => Decision::Inactive.into(),
    };
    let checked = Checked::decision(about, &permission, resource.as_ref()).with_verdict(&verdict);
    Ok(Answered { allowed: verdict.decision.is_allowed(), checked })
}

impl Question {
    fn to_inputs(&self, base: Inputs) -> Inputs {
        let properties = self.properties.as_ref();
        Inputs {
            subject: properties.map_or_default(|given| given.subject.0.clone()),
            action: properties.map_or_default(|given| given.action.0.clone()),
            resource: self.resource.as_ref().map_or_default(|given| given.properties.0.clone()),
            context: self.context.0.clone(),
            ..base
        }
    }
}

/// Like [`find_subject`], for questions that `App::decide` does not answer.
pub(super) fn about(
    api: &Api,
    signed: &Signed,
    user: Option<&str>,
    service_account: Option<&str>,
) -> Result<Option<Principal>, Problem> {
    let (about, permit) = find_subject(signed, user, service_account)?;
    if let Some(principal) = &about {
        api.app.check_end_date(&signed.now, permit.account(), principal)?;
    }
    Ok(about)
}

/// The principal that a question is about: the caller if it names none, `None` if the named principal does not exist. The
/// permit allows questions about it.
fn find_subject(
    signed: &Signed,
    user: Option<&str>,
    service_account: Option<&str>,
) -> Result<(Option<Principal>, Permit<Check>), Problem> {
    let caller = &signed.caller;
    let about = match (user, service_account) {
        // Many programs send `null` for a missing value.
        (None, None) => Ok(Some(caller.principal())),
        // An empty name matches no principal. If it counted as missing, the answer would show the permissions of the
        // calling program.
        (Some(""), None | Some("")) | (None, Some("")) => Ok(None),
        (Some(user), None | Some("")) => found(find_user(&signed.rows, caller, user).map(Principal::User)),
        (None | Some(""), Some(service)) => {
            found(find_service(&signed.rows, caller, service).map(Principal::Service))
        }
        (Some(_), Some(_)) => {
            let rule = "A check is about a user or a service account, not both.";
            return Err(Problem::bad_request("invalid_value", rule));
        }
    };
    // Checked before the reply shows whether the principal exists, or is ambiguous: unauthorized callers must not learn it.
    let permit = match &about {
        Ok(Some(principal)) => caller.authorize_about::<Check>(principal, &signed.now, &signed.rows)?,
        Ok(None) | Err(_) => caller.authorize::<Check>(&signed.now, &signed.rows)?,
    };
    Ok((about?, permit))
}

fn found(principal: Result<Principal, Problem>) -> Result<Option<Principal>, Problem> {
    match principal {
        Ok(principal) => Ok(Some(principal)),
        Err(problem) if problem.status() == StatusCode::NOT_FOUND => Ok(None),
        Err(problem) => Err(problem),
    }
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct WhoCan {
    /// The permission, such as `orders:read`.
    permission: PermissionText,
}

#[derive(Serialize, ToSchema)]
struct Holder {
    #[serde(flatten)]
    principal: PrincipalView,
    /// The role that grants the permission.
    role: String,
    /// The groups through which the principal has the role, each as `groups/{id}`: from its own group up to the one that
    /// has the binding. Missing if the role is assigned directly.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    through: Option<Vec<String>>,
}

#[derive(Serialize, ToSchema)]
struct Holders {
    /// Each principal with each role that grants it the permission. The root user, who has every permission without a
    /// role, is not listed.
    items: Vec<Holder>,
    /// Whether there are more than are listed.
    truncated: bool,
}

/// The most rows of a `who-can` answer.
const MAX_HOLDERS: usize = 1_000;

async fn who_can(
    by: Reader<Check>,
    api: &Api,
    call: &Call,
    query: Query<'_, WhoCan>,
) -> Result<Shown<Holders>, Problem> {
    let Reader { signed, permit } = &by;
    let permission = Permission::parse(&query.parse()?.permission)?;

    let inputs = api.app.base_inputs(&signed.now);
    let found =
        api.app.list_holders((permit, &signed.now), (permission.clone(), None), inputs, MAX_HOLDERS).await?;
    let holder = |checks::Holder { principal, role, through }: &checks::Holder| Holder {
        principal: PrincipalView::new(principal),
        role: role.to_string(),
        through: (!through.is_empty())
            .then(|| through.iter().map(|group| path_of(Grantee::Group(*group))).collect()),
    };
    let items: Vec<Holder> = found.holders.iter().map(holder).collect();

    Checked::holders(&permission, None).record(api, call, &signed.caller, !items.is_empty());
    Ok(Shown::new(signed.rows.revision(), &Holders { items, truncated: found.is_cut }))
}
