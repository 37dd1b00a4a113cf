//! Users who may see and change the cluster in the console.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Call, Operation, not_named, route};
use crate::access::Operator;
use crate::domain::operator::{self, OperatorCommand, Rights};
use crate::domain::{AccountId, UserId, named, user};
use crate::fields::UuidText;
use crate::handler::{Json, NoContent, Shown};
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/operators" => list)
            .read("listOperators", "Lists the operators: users who may view the cluster in the console")
            .about("Each has the rights `read` or `operate`."),
        route!(PUT "/v1/cluster/operators/{user}" => set, user)
            .write(
                "setOperator",
                "Grants a user operator rights, to view or manage the cluster in the console",
            )
            .about("Only users of the account `default` can be operators. No role grants these rights.")
            .example(json!({"rights": "operate"}))
            .refuses(&[404, 409]),
        route!(DELETE "/v1/cluster/operators/{user}" => remove, user)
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
    id: UuidText,
    /// The user's username or email address.
    login: String,
    /// `read` views the cluster; `operate` also manages its nodes and operators.
    rights: RightsName,
    /// Whether granting these rights revoked the user's credentials, because somebody without them may have set one.
    credentials_revoked: bool,
    /// Whether the user has an email address, with which to reset the password.
    has_email: bool,
    /// Whether a credential may have an author who was not recorded, as in an account from before 0.6.0. A grant does not revoke it.
    has_unknown_authors: bool,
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

async fn list(_: Operator, api: &Api, call: &Call) -> Result<Shown<Operators>, Problem> {
    let rows = api.app.view(call.consistency()?, call.context.deadline).await?;
    let mut operators = Vec::new();
    for (id, rights) in operator::list(&rows)? {
        let found = user::find(&rows, AccountId::DEFAULT, id)?;
        let has_email = found.as_ref().is_some_and(|row| row.value.email.is_some());
        let credentials_revoked = operator::has_lost_credentials(&rows, id)?;
        let login = found.map_or_default(|row| row.value.login());
        operators.push(OperatorView {
            id: UuidText::new(id),
            login,
            rights: rights.into(),
            credentials_revoked,
            has_email,
            has_unknown_authors: operator::has_unknown_authors(&rows, id)?,
        });
    }
    Ok(Shown::new(rows.revision(), &Operators { operators }))
}

async fn set(
    _: Operator,
    api: &Api,
    call: &Call,
    text: &str,
    body: Json<'_, NewOperator>,
) -> Result<NoContent, Problem> {
    let NewOperator { rights } = body.parse()?;
    order(api, call, text, |user| OperatorCommand::Set { user, rights: rights.into() }).await
}

async fn remove(_: Operator, api: &Api, call: &Call, text: &str) -> Result<NoContent, Problem> {
    order(api, call, text, |user| OperatorCommand::Remove { user }).await
}

async fn order(
    api: &Api,
    call: &Call,
    text: &str,
    command: impl Fn(UserId) -> OperatorCommand,
) -> Result<NoContent, Problem> {
    let account = AccountId::DEFAULT;
    let request = call.request(account.as_str(), "operator")?;
    let rows = api.app.rows_for(&request).await?;
    let user = named::user(&rows, account, None, text).map_err(not_named)?;
    let done = api.app.order_operators(command(user), &request).await?;
    Ok(NoContent(done.revision))
}
