//! A dry run of changes to groups, roles and access rules: who would gain and lose what.

mod step;
mod view;

use std::net::IpAddr;

use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;

use super::config::in_background;
use super::{Api, Operation, route};
use crate::app::access_preview::compare_access;
use crate::app::permit::{ReadGroups, ReadRoles, ReadUsers};
use crate::app::{App, Caller};
use crate::call::Call;
use crate::domain::{MAX_TRANSACTION, Rejection};
use crate::handler::{Json, Shown};
use crate::http::problem::Problem;
use crate::signed::{Reader, Signed};
use step::PreviewStep;
use view::PreviewView;

pub(super) fn operations() -> Vec<Operation> {
    let example = json!({"actions": [{"action": "create_role", "name": "reviewer", "permissions": ["orders:read"]},
        {"action": "assign_role", "principal": "users/me", "role": "reviewer"}]});
    vec![
        route!(POST "/v1/accounts/{account}/access/preview" => preview)
            .read("previewAccess", "Shows who would gain and lose what by a change")
            .about(
                "Nothing is changed, and no permission to make the change is required. It also requires \
                 `iam:groups:read` and `iam:roles:read`. Applications are listed, and can be named in an action, only \
                 with `iam:clients:read`; to name a service account requires `iam:service-accounts:read`. An action \
                 that the rules reject gets the error of its own route. Disabled users are counted. A higher \
                 `access.assurance` is no loss here, although weaker sessions of the application end, and users without \
                 that factor must add it at their next sign-in. Nor are the groups compared that an application gets, \
                 which follow `access.groups` unless `shared_groups` is set.",
            )
            .example(example)
            .refuses(&[409, 429]),
    ]
}

/// A change to preview.
#[derive(Deserialize, ToSchema)]
#[schema(as = AccessPreviewRequest)]
#[serde(deny_unknown_fields)]
struct PreviewRequest {
    /// 1 to 100 actions, in order. The preview compares the state after the last one with the current state.
    #[schema(min_items = 1, max_items = 100)]
    actions: Vec<PreviewStep>,
}

async fn preview(
    by: Reader<ReadUsers>,
    api: &Api,
    call: &Call,
    body: Json<'_, PreviewRequest>,
) -> Result<Shown<PreviewView>, Problem> {
    let Signed { caller, now: rows, .. } = &by.signed;
    // The result of a chosen change tells who is in a group or has a role.
    caller.authorize::<ReadGroups>(rows, rows)?;
    caller.authorize::<ReadRoles>(rows, rows)?;

    let PreviewRequest { actions: steps } = body.parse()?;
    if steps.is_empty() || steps.len() > MAX_TRANSACTION {
        return Err(Rejection::invalid("actions", "must have 1 to 100 actions").into());
    }

    let shared = api.clone();
    let copy = rows.clone();
    let address = call.address();
    let work = move |_: &App, caller: &Caller| preview_steps(&shared, &copy, caller, address, steps);
    let view = in_background(api, caller, work).await?;
    Ok(Shown::new(rows.revision(), &view))
}

/// Blocks: the steps alone can name 100,000 members.
fn preview_steps(
    api: &Api,
    rows: &View,
    caller: &Caller,
    address: Option<IpAddr>,
    steps: Vec<PreviewStep>,
) -> Result<PreviewView, Problem> {
    let mut actions = Vec::new();
    for step in steps {
        step.authorize(caller, rows)?;
        let parsed = step.parse(api, rows, caller, &actions)?;
        actions.extend(parsed);
    }

    let preview = compare_access(caller, address, rows, api.app.now(rows), &actions)?;
    PreviewView::new(rows, caller, &preview)
}
