//! Workflows: finds the principals that may do every step, and the step that stops a principal.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::checks::about;
use super::memberships::PrincipalView;
use super::{Api, Call, Operation, route};
use crate::app::permit::Check;
use crate::app::read_budget::has_room;
use crate::checked::Checked;
use crate::domain::Permission;
use crate::domain::decision::Facts;
use crate::domain::workflow::{self, Steps};
use crate::fields::PermissionText;
use crate::handler::{Json, Shown};
use crate::http::problem::Problem;
use crate::signed::{Asker, Reader};

pub(super) fn operations() -> Vec<Operation> {
    let steps = json!(["orders:read", "orders:approve"]);
    vec![
        route!(POST "/v1/accounts/{account}/workflows/who" => who)
            .read("whoCanRun", "Lists who may do every step of a workflow")
            .about(
                "At most 1000 users and service accounts. The root user, who may do everything, is not listed.",
            )
            .example(json!({"steps": steps})),
        route!(POST "/v1/accounts/{account}/workflows/check" => check)
            .read("checkWorkflow", "Checks whether a user or service account may do every step")
            .about("By default, the check is about the caller.")
            .example(json!({"user": "dev@example.com", "steps": steps})),
    ]
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Workflow {
    /// 1 to 50 permissions, in order.
    #[schema(min_items = 1, max_items = 50)]
    steps: Vec<PermissionText>,
}

/// A permission check. If the principal is missing or `null`, it is the caller, who needs no permission for this. An
/// empty name matches no user, so the check fails.
#[derive(Deserialize, ToSchema)]
#[schema(as = WorkflowCheck)]
#[serde(deny_unknown_fields)]
struct Question {
    /// A user's ID, name or email address.
    user: Option<String>,
    /// A service account's ID or name.
    service_account: Option<String>,
    /// 1 to 50 permissions, in order.
    #[schema(min_items = 1, max_items = 50)]
    steps: Vec<PermissionText>,
}

#[derive(Serialize, ToSchema)]
struct Runners {
    /// The users and service accounts that have all these permissions: at most 1000.
    items: Vec<PrincipalView>,
    /// Whether there may be more than are listed.
    truncated: bool,
}

#[derive(Serialize, ToSchema)]
#[schema(as = WorkflowRun)]
struct Run {
    /// Whether the principal has the permission of every step.
    can_run: bool,
    /// The first step that the principal may not do.
    stopped_by: Option<String>,
}

async fn who(
    by: Reader<Check>,
    api: &Api,
    call: &Call,
    body: Json<'_, Workflow>,
) -> Result<Shown<Runners>, Problem> {
    let Reader { signed, permit } = &by;
    let body = body.parse()?;
    let steps = parse(&body.steps)?;
    let shown = steps.shown();
    let inputs = api.app.base_inputs(&signed.now);
    let found = api
        .app
        .scan_facts((permit, &signed.rows), move |facts| steps.runners(facts, &inputs, has_room))
        .await?;
    let items: Vec<_> = found.principals.iter().map(PrincipalView::new).collect();
    api.saw(call, signed.caller.asks(), "check.workflow-who", shown, !items.is_empty());
    let runners = Runners { items, truncated: found.is_cut };
    Ok(Shown::new(signed.rows.revision(), &runners))
}

async fn check(
    by: Asker<Check>,
    api: &Api,
    call: &Call,
    body: Json<'_, Question>,
) -> Result<Shown<Run>, Problem> {
    let signed = &by.signed;
    let body = body.parse()?;
    let about = about(api, signed, body.user.as_deref(), body.service_account.as_deref())?;
    let steps = parse(&body.steps)?;
    let facts =
        Facts { rows: &signed.rows, account: signed.caller.account(), now: api.app.now(&signed.rows) };
    let workflow::Run { stopped_by, verdict } = match about {
        Some(principal) => steps.run(facts, &principal, &api.app.base_inputs(&signed.now))?,
        None => steps.run_of_nobody(),
    };

    let run = Run { can_run: stopped_by.is_none(), stopped_by: stopped_by.map(ToString::to_string) };
    Checked::workflow(about, &steps).with_verdict(&verdict).record(api, call, &signed.caller, run.can_run);
    Ok(Shown::new(signed.rows.revision(), &run))
}

fn parse(texts: &[PermissionText]) -> Result<Steps, Problem> {
    Steps::may_be(texts.len())?;
    let permissions = texts.iter().map(|text| Permission::parse(text)).collect::<Result<_, _>>()?;
    Ok(Steps::new(permissions)?)
}
