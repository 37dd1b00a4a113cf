//! Users who may see and change the cluster in the console.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::{Answer, Api, Call, Operation, not_named, route};
use crate::domain::operator::{self, OperatorCommand, Rights};
use crate::domain::{AccountId, UserId, named, user};
use crate::reply;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/operators", operator => list)
            .read("listOperators", "Lists the operators: users who may view the cluster in the console")
            .about("Each has the rights `read` or `operate`.")
            .gives::<Operators>(),
        route!(PUT "/v1/cluster/operators/{user}", operator => set)
            .write(
                "setOperator",
                "Grants a user operator rights, to view or manage the cluster in the console",
            )
            .about("Only users of the account `default` can be operators. No role grants these rights.")
            .takes::<NewOperator>(json!({"rights": "operate"}))
            .refuses(&[404, 409]),
        route!(DELETE "/v1/cluster/operators/{user}", operator => remove)
            .write("removeOperator", "Revokes a user's operator rights")
            .about("The user is not deleted, and keeps their roles.")
            .refuses(&[404, 409]),
    ]
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewOperator {
    /// `read` views the cluster; `operate` also manages its nodes and operators.
    rights: RightsName,
}

/// `read` views the cluster; `operate` also manages its nodes and operators.
#[derive(Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum RightsName {
    Read,
    Operate,
}

#[derive(Serialize, ToSchema)]
struct Operators {
    /// All operators.
    operators: Vec<OperatorView>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Operator)]
struct OperatorView {
    /// The user's ID.
    #[schema(format = Uuid)]
    id: String,
    /// The user's username or email address.
    login: String,
    /// `read` views the cluster; `operate` also manages its nodes and operators.
    rights: RightsName,
}

impl From<Rights> for RightsName {
    fn from(rights: Rights) -> Self {
        match rights {
            Rights::Read => Self::Read,
            Rights::Operate => Self::Operate,
        }
    }
}

impl From<RightsName> for Rights {
    fn from(name: RightsName) -> Self {
        match name {
            RightsName::Read => Self::Read,
            RightsName::Operate => Self::Operate,
        }
    }
}

async fn list(api: &Api, call: &Call) -> Answer {
    let rows = api.app.view(call.consistency()?, call.context.deadline).await?;
    let mut operators = Vec::new();
    for (id, rights) in operator::list(&rows)? {
        let found = user::find(&rows, AccountId::DEFAULT, id)?;
        let login = found.map(|row| row.value.login()).unwrap_or_default();
        operators.push(OperatorView { id: id.to_string(), login, rights: rights.into() });
    }
    Ok(reply::at(rows.revision(), StatusCode::OK, &Operators { operators }))
}

async fn set(api: &Api, call: &Call) -> Answer {
    let NewOperator { rights } = call.json()?;
    order(api, call, |user| OperatorCommand::Set { user, rights: rights.into() }).await
}

async fn remove(api: &Api, call: &Call) -> Answer {
    order(api, call, |user| OperatorCommand::Remove { user }).await
}

async fn order(api: &Api, call: &Call, command: impl Fn(UserId) -> OperatorCommand) -> Answer {
    let account = AccountId::DEFAULT;
    let request = call.request(account.as_str(), "operator")?;
    let rows = api.app.rows_for(&request).await?;
    let user = named::user(&rows, account, None, call.parameter("user")).map_err(not_named)?;
    let done = api.app.order_operators(command(user), &request).await?;
    Ok(reply::empty(done.revision))
}
