//! Whether anonymous callers can create accounts, for operators.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::domain::sign_up::{self, SignUp};
use crate::handler::{Json, Shown};
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/sign-up" => show)
            .read("getSignUp", "Shows whether anybody can create accounts")
            .about("Tenant creation is open until the setup for an organization, or an operator, closes it."),
        route!(PUT "/v1/cluster/sign-up" => set)
            .write("setSignUp", "Opens or closes tenant creation")
            .about(
                "The settings `sign_up` and `key_accounts` of a node must allow it too. Closing both kinds also closes \
                 registration in the account `default`; only that account's administrators can reopen it.",
            )
            .example(json!({"accounts": false, "key_accounts": false})),
    ]
}

/// What anonymous callers may create.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = SignUp)]
#[serde(deny_unknown_fields)]
struct SignUpBody {
    /// Accounts with a root user, through `/v1` and `/iam/v1`.
    accounts: bool,
    /// Accounts that the first write with a new client key creates, through `/api`.
    key_accounts: bool,
    /// What anybody can do on the responding node, given its settings: `accounts`, `key_accounts`, and `registration` in the
    /// account `default`. Absent if there is nothing; ignored in requests.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    open_to_anybody: Vec<String>,
}

async fn show(_: Operator, api: &Api, call: &Call) -> Result<Shown<SignUpBody>, Problem> {
    let rows = api.app.view(call.consistency()?, call.context.deadline).await?;
    shown(api, &rows, rows.revision())
}

async fn set(
    _: Operator,
    api: &Api,
    call: &Call,
    body: Json<'_, SignUpBody>,
) -> Result<Shown<SignUpBody>, Problem> {
    let SignUpBody { accounts, key_accounts, .. } = body.parse()?;
    let done = api.app.set_sign_up(SignUp { accounts, key_accounts }, &call.request("", "operator")?).await?;
    shown(api, &done.view, done.revision)
}

fn shown(api: &Api, rows: &View, revision: u64) -> Result<Shown<SignUpBody>, Problem> {
    let SignUp { accounts, key_accounts } = sign_up::of(rows)?;
    let open_to_anybody = api.app.exposures(rows)?.iter().map(|way| way.name().to_owned()).collect();
    Ok(Shown::new(revision, &SignUpBody { accounts, key_accounts, open_to_anybody }))
}
