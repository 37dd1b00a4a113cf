//! Configuration as code: exports the configuration of an account, and plans and applies a changed one.
//!
//! A configuration is JSON here. YAML, files and environment variables are the CLI's business.
//!
//! If the account changes before the command is in the log, the node plans again. It continues if the result still matches
//! the request's `digest`.
//!
//! # Why a plan compares rows with rows
//! A `kind::Kind` turns a listed object into the actions that the API would send, and the `planner` runs them on a draft. The
//! plan is the difference between the export of the account and that of the draft. So validation, defaults and normalization are
//! the API's own, and a plan cannot promise what the command does not do.
//!
//! A plan's digest covers which secrets change, but not their values. If nothing is left to change, as in a job that
//! runs again, any digest passes.

mod access_warnings;
mod adoption;
mod blame;
mod body;
mod change;
mod comparison;
mod document;
mod entry;
mod guesses;
mod kind;
mod kinds;
mod planner;
mod schema;

use std::sync::Arc;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::{IntoParams, ToSchema};

use super::export::begin_long_read;
use super::{Api, Operation, route};
use crate::access::Anonymous;
use crate::app::permit::ReadSettings;
use crate::app::read_budget::{BudgetClass, charge_memory};
use crate::app::{App, Caller, Failure, Request};
use crate::body::UploadMode;
use crate::docs::{BodySchema, Contract};
use crate::domain::openid::OpenIdCommand;
use crate::domain::{Action, Rejection, level};
use crate::handler::{Query, Shown, Unstamped};
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::signed::{Reader, Signed};
use body::{Uploaded, UploadedJson};
use change::Change;
pub use document::{OwnedObject, export, list_owned};
use planner::Planned;
pub use schema::document as config_schema;

/// How often an apply is planned again, if the account changes before its command is in the log.
const RETRIES: u32 = 3;

pub(super) fn operations() -> Vec<Operation> {
    let example =
        json!({"config": {"version": 1, "roles": {"engineer": {"permissions": ["deploy:staging"]}}}});
    vec![
        route!(GET "/v1/accounts/{account}/config" => show).budget(BudgetClass::LargeRead)
            .read("exportConfig", "Exports the account's configuration")
            .about(
                "It is sorted, and has no users, IDs, times, defaults or secrets. It also requires the permissions to \
                 read roles, groups, service accounts, clients and webhooks.",
            )
            .refuses(&[429]),
        route!(POST "/v1/accounts/{account}/config/plan" => plan)
            .upload(UploadMode::Stream)
            .budget(BudgetClass::LargeRead)
            .read("planConfig", "Shows what applying a configuration would change")
            .about(
                "It requires only the permissions to read the listed sections. The body may have 2 MiB. An invalid \
                 configuration gets 422 `invalid_config`, with the `path` and `detail` of each mistake in `errors`. \
                 A caller who lists secrets that it may not write gets 429 `too_many_guesses` after 10 different \
                 wrong values in an hour.",
            )
            .example(example.clone())
            .refuses(&[403, 409, 422, 429]),
        route!(POST "/v1/accounts/{account}/config/apply" => apply)
            .upload(UploadMode::Stream)
            .budget(BudgetClass::LargeWrite)
            .write("applyConfig", "Applies a configuration atomically")
            .about(
                "Each change requires the same permissions and MFA as its own route. The status is 409 with \
                 `plan_changed` if `digest` does not match, and with `would_lock_out` if the caller would lose its \
                 session or an administrative permission.",
            )
            .example(example)
            .refuses(&[403, 409, 422, 429]),
        route!(GET "/v1/config-schema.json" => show_schema)
            .local("getConfigSchema", "Shows the JSON Schema of a configuration")
            .about("Editors use it to complete and validate configuration files. It requires no authentication."),
    ]
}

#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub struct ExportQuery {
    /// The `name` to give the configuration. Default: `default`.
    name: Option<String>,
    /// Also lists the keys of `settings` and `openid` that have their default, as `null`. A plan then reports a change of them.
    all_settings: Option<bool>,
}

/// A configuration to plan or apply.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ConfigRequest {
    /// The configuration, as in `/v1/config-schema.json`, with values in place of `$env` and `$file`.
    #[schema(value_type = Object)]
    config: serde_json::Map<String, Value>,
    /// Also deletes the objects that this configuration applied last and no longer lists. Default: `false`.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    prune: bool,
    /// The `digest` of an earlier plan. The request is rejected if there are other changes now.
    digest: Option<String>,
}

/// What applying a configuration changes.
#[derive(Serialize, ToSchema)]
#[schema(as = ConfigPlan)]
struct PlanView {
    /// The changed objects. Empty if the account matches the configuration.
    changes: Vec<Change>,
    /// Who gains or loses rights, what is left to do, and why the caller could not apply the plan.
    warnings: Vec<String>,
    /// Identifies these changes. It does not depend on the values of secrets.
    digest: String,
}

/// A plan that was applied.
#[derive(Serialize, ToSchema)]
#[schema(as = AppliedConfig)]
struct AppliedView {
    #[serde(flatten)]
    plan: PlanView,
    /// The revision at which all changes took effect.
    revision: u64,
}

#[derive(Serialize)]
#[serde(transparent)]
struct ConfigView(serde_json::Map<String, Value>);

impl BodySchema for ConfigView {
    fn describe_body(_: &mut Contract) -> Value {
        json!({"type": "object", "description": "A configuration, as in `/v1/config-schema.json`."})
    }
}

#[derive(Serialize)]
#[serde(transparent)]
struct ConfigSchemaView(&'static Value);

impl BodySchema for ConfigSchemaView {
    fn describe_body(_: &mut Contract) -> Value {
        json!({"type": "object", "description": "A JSON Schema (draft 2020-12)."})
    }
}

async fn show(
    by: Reader<ReadSettings>,
    api: &Api,
    query: Query<'_, ExportQuery>,
) -> Result<Shown<ConfigView>, Problem> {
    let query = query.parse()?;

    let now = by.signed.now.clone();
    let rows = by.permit.rows().clone();
    let work = move |app: &App, caller: &Caller| export(app, caller, (&now, &rows), &query);
    let config = in_background(api, &by.signed.caller, work).await?;
    Ok(Shown::new(by.signed.rows.revision(), &ConfigView(config)))
}

async fn show_schema(_: Anonymous) -> Result<Unstamped<ConfigSchemaView>, Problem> {
    Ok(Unstamped::new(&ConfigSchemaView(schema::document())))
}

async fn plan(
    by: Uploaded,
    api: &Api,
    body: UploadedJson<ConfigRequest>,
) -> Result<Shown<PlanView>, Problem> {
    let body = Arc::new(body.parse(&by)?);
    let rows = &by.signed.now;
    let planned = prepare(api, &by.signed, rows, &by.call.request_once(), &body, Planned::rehearsed).await?;
    Ok(Shown::new(rows.revision(), &planned.view))
}

async fn apply(
    by: Uploaded,
    api: &Api,
    body: UploadedJson<ConfigRequest>,
) -> Result<Shown<AppliedView>, Problem> {
    let body = Arc::new(body.parse(&by)?);
    let caller = &by.signed.caller;
    let first = by.call.request(caller.account().as_str(), &caller.principal().to_string())?;

    for attempt in 0..=RETRIES {
        let request = first.step(attempt);
        let rows = api.app.rows_for(&request).await?;
        let Planned { view, command, denials, .. } =
            prepare(api, &by.signed, &rows, &request, &body, |planned, _, _| planned).await?;
        if denials.is_empty() && command.action.each().iter().any(needs_openid_keys) {
            api.app.make_openid_keys(caller.account(), &request).await?;
        }
        let revision = match api.app.execute(&command, &request).await {
            Err(Failure::Rejected(Rejection::PlanChanged)) => continue,
            done => done?.revision,
        };
        api.app.complete_saml(caller.account(), &command.action, &request).await;
        return Ok(Shown::new(revision, &AppliedView { plan: view, revision }));
    }
    Err(Rejection::PlanChanged.into())
}

async fn prepare(
    api: &Api,
    signed: &Signed,
    rows: &View,
    request: &Request,
    body: &Arc<ConfigRequest>,
    finish: fn(Planned, &App, &View) -> Planned,
) -> Result<Planned, Problem> {
    api.app.needs_level(level::CONFIGURATION, request.deadline).await?;
    count_guesses(api, signed, rows, body).await?;

    let (now, rows, request, body) = (signed.now.clone(), rows.clone(), request.clone(), Arc::clone(body));
    in_background(api, &signed.caller, move |app, caller| {
        let planned = planner::plan(app, caller, (&now, &rows), &request, &body)?;
        // A job that runs again finds nothing left to do.
        let PlanView { changes, digest, .. } = &planned.view;
        if !changes.is_empty() && body.digest.as_ref().is_some_and(|approved| approved != digest) {
            return Err(Rejection::PlanChanged.into());
        }
        Ok(finish(planned, app, &rows))
    })
    .await
}

async fn count_guesses(
    api: &Api,
    signed: &Signed,
    rows: &View,
    body: &Arc<ConfigRequest>,
) -> Result<(), Problem> {
    let now = signed.now.clone();
    let rows = rows.clone();
    let body = Arc::clone(body);
    let find =
        move |app: &App, caller: &Caller| guesses::find_wrong(app, caller, (&now, &rows), &body.config);

    match in_background(api, &signed.caller, find).await? {
        Some(wrong) => guesses::admit(&api.app, &signed.caller, wrong).await,
        None => Ok(()),
    }
}

/// Thousands of objects take too long for a thread of the runtime.
pub async fn in_background<T: Send + 'static>(
    api: &Api,
    caller: &Caller,
    work: impl FnOnce(&App, &Caller) -> Result<T, Problem> + Send + 'static,
) -> Result<T, Problem> {
    // A request that reads few rows would not be counted, nor would its response.
    charge_memory(caller.account());

    let (reading, app, caller) = (begin_long_read(&api.app, caller)?, Arc::clone(&api.app), caller.clone());
    let scan = api.app.scans.run(caller.account(), move || {
        let _reading = reading;
        work(&app, &caller)
    });
    scan.await?
}

const fn needs_openid_keys(action: &Action) -> bool {
    matches!(action, Action::OpenId(OpenIdCommand::CreateClient(_) | OpenIdCommand::ChangeSettings(_)))
}
