//! Workflows: finds the users who may run one, and the step that stops a user.
//!
//! A workflow with one step is the permission of the same name, as in the original. A workflow with several steps is
//! the list of these steps, each a permission.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::caller::{Checker, Reader};
use super::checks::{Verdict, who_can};
use super::envelope::{envelope, wraps};
use super::memberships::{MembershipView, NOT_KEY_BACKED, name_of};
use super::seen::Seen;
use super::{Answer, Api, Call, Operation, names, route};
use crate::app::read_budget::has_room;
use crate::domain::decision::Facts;
use crate::domain::workflow::Steps;
use crate::domain::{Principal, subject};
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    let steps = json!({"steps": ["draft", "approve", "publish"]});
    vec![
        wraps::<WorkflowUsers>(
            route!(GET "/api/workflow/users/{workflow}", Reader => users_of_one, workflow)
                .read("authzWorkflowUsers", "Lists who may run a workflow, and by which role")
                .about("A workflow is a permission of the same name."),
        )
        .refuses(&[422]),
        wraps::<Verdict>(
            route!(GET "/api/workflow/user/{user}/can_run/{workflow}", Checker => can_run_one, user, workflow)
                .read("authzUserCanRun", "Checks whether a user may run a workflow")
                .about("A workflow is a permission of the same name."),
        ),
        wraps::<Runners>(
            route!(POST "/api/workflows/users", Reader => users_of_all)
                .read("authzStepsUsers", "Lists who may do every step of a workflow"),
        )
        .about(
            "1 to 50 steps, each a permission. At most 1000 users; `truncated` says that there may be more.",
        )
        .takes::<WorkflowSteps>(steps.clone()),
        wraps::<StepsVerdict>(
            route!(POST "/api/workflows/user/{user}", Checker => can_run_all, user)
                .read("authzUserCanRunSteps", "Checks whether a user may do every step of a workflow")
                .about(
                    "1 to 50 steps, each a permission. `stopped_by` is the first one that the user lacks.",
                ),
        )
        .takes::<WorkflowSteps>(steps),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzWorkflowUsers)]
struct WorkflowUsers {
    /// The number of items in the list.
    count: usize,
    /// Each user with each role that grants the workflow.
    members: Vec<MembershipView>,
}

async fn users_of_one(api: &Api, call: &Call, reader: &Reader, workflow: &str) -> Answer {
    let workflow = names::permission(workflow)?;
    let members = who_can(api, reader, &workflow).await?;
    let users = WorkflowUsers { count: members.len(), members };
    api.seen(call, reader, Seen::new("list.memberships", format!("workflow:{workflow}")));
    Ok(envelope(api, &reader.rows, &format!("Who may run workflow {workflow}"), users))
}

async fn can_run_one(
    api: &Api,
    call: &Call,
    Checker(reader): &Checker,
    user: &str,
    workflow: &str,
) -> Answer {
    let (user, workflow) = (names::user(user)?, names::workflow(workflow)?);
    let verdict = Verdict::on_permission(reader, &user, &workflow)?;
    let seen = Seen::new("check.permission", format!("subject/{user} workflow:{workflow}"));
    api.seen(call, reader, seen.answered(verdict.has_permission).detailed(&verdict.failed_conditions));
    Ok(envelope(api, &reader.rows, &format!("Whether {user} may run workflow {workflow}"), verdict))
}

#[derive(Deserialize, ToSchema)]
#[schema(as = AuthzSteps)]
#[serde(deny_unknown_fields)]
struct WorkflowSteps {
    /// 1 to 50 permissions, in order.
    #[schema(pattern = "^[A-Za-z0-9_-]{1,128}$", min_items = 1, max_items = 50)]
    steps: Vec<String>,
}

impl WorkflowSteps {
    fn parse(&self) -> Result<Steps, Problem> {
        Steps::may_be(self.steps.len())?;
        let steps = self.steps.iter().map(|step| names::permission(step)).collect::<Result<_, _>>()?;
        Ok(Steps::new(steps)?)
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzRunner)]
struct Runner {
    /// The user's name.
    user: String,
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzRunners)]
struct Runners {
    /// The number of items in the list.
    count: usize,
    /// The users who have all these permissions: at most 1000.
    members: Vec<Runner>,
    /// Whether there may be more than are listed.
    truncated: bool,
}

async fn users_of_all(api: &Api, call: &Call, reader: &Reader) -> Answer {
    let body: WorkflowSteps = call.json()?;
    let steps = body.parse()?;
    let seen = Seen::new("list.memberships", format!("workflow:{}", steps.shown()));
    let now = reader.now;
    let inputs = reader.inputs.clone();
    let scanning = reader.scan(api, move |rows, account| {
        let found = steps.runners(Facts { rows, account, now }, &inputs, has_room)?;
        let mut names = Vec::with_capacity(found.principals.len());
        for principal in &found.principals {
            names.push(name_of(rows, account, principal)?);
        }
        names.sort();
        Ok((names, found.is_cut))
    });
    let (members, truncated) = scanning.await?;
    let members: Vec<Runner> = members.into_iter().map(|name| Runner { user: name.into() }).collect();
    api.seen(call, reader, seen);
    let runners = Runners { count: members.len(), members, truncated };
    Ok(envelope(api, &reader.rows, "Who may do every step", runners))
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzRun)]
struct StepsVerdict {
    /// Whether the principal has the permission of every step.
    can_run: bool,
    /// The first step that the user may not do.
    stopped_by: Option<String>,
    /// `user_not_key_backed`, if the account has `strict_users` on and the user has no active API key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    reason: Option<&'static str>,
}

async fn can_run_all(api: &Api, call: &Call, Checker(reader): &Checker, user: &str) -> Answer {
    let user = names::user(user)?;
    let body: WorkflowSteps = call.json()?;
    let steps = body.parse()?;
    let id = subject::id_of(&user);
    let (run, is_barred) = match reader.account {
        None => (steps.run_of_nobody(), false),
        Some(account) => {
            let facts = Facts { rows: &reader.rows, account, now: reader.now };
            let is_barred = subject::is_barred(&reader.rows, account, id, reader.now)?;
            (steps.run(facts, &Principal::Subject(id), &reader.inputs)?, is_barred)
        }
    };

    let seen = Seen::new("check.permission", format!("subject/{user} workflow:{}", steps.shown()));
    api.seen(call, reader, seen.judged(&run.verdict));
    let run = StepsVerdict {
        can_run: run.stopped_by.is_none(),
        stopped_by: run.stopped_by.map(ToString::to_string),
        reason: is_barred.then_some(NOT_KEY_BACKED),
    };
    Ok(envelope(api, &reader.rows, &format!("Whether {user} may do every step"), run))
}
