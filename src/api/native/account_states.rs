//! Operators suspend, resume and close accounts: one, or all that a tenant creation token has created.

use serde::Serialize;
use utoipa::ToSchema;

use super::cluster_accounts::ListedAccount;
use super::tenant_tokens::token_id;
use super::{Api, Call, Operation, bad_id, route};
use crate::access::Operator;
use crate::app::account_states::{ChangedStates, StateChange};
use crate::app::read_budget::BudgetClass;
use crate::domain::{AccountId, account};
use crate::handler::Shown;
use crate::http::problem::Problem;
use crate::signed::account_id;

const IN_PARTS: &str =
    "Also for a revoked token. One request changes at most 200 accounts: repeat it until `remaining` is 0.";

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/v1/cluster/accounts/{account}/suspend" => suspend, account)
            .write("suspendAccount", "Suspends an account")
            .about("Nobody can sign in, no token or key is valid, and no email is sent. It keeps its data until you resume or \
                close it. Only for accounts with a root user.")
            .refuses(&[404]),
        route!(POST "/v1/cluster/accounts/{account}/resume" => resume, account)
            .write("resumeAccount", "Resumes a suspended account")
            .about("API keys work again. Users must sign in again.")
            .refuses(&[404]),
        route!(POST "/v1/cluster/accounts/{account}/close" => close, account)
            .write("closeAccount", "Closes an account")
            .about("As if its root user had closed it, but also while it provisions users. It can be reopened for 30 days.")
            .refuses(&[404]),
        route!(POST "/v1/cluster/tenant-tokens/{token}/accounts/suspend" => suspend_all, token)
            .budget(BudgetClass::LargeWrite)
            .write("suspendTokenAccounts", "Suspends the accounts that a tenant creation token has created")
            .about(IN_PARTS)
            .refuses(&[404]),
        route!(POST "/v1/cluster/tenant-tokens/{token}/accounts/resume" => resume_all, token)
            .budget(BudgetClass::LargeWrite)
            .write("resumeTokenAccounts", "Resumes the accounts that a tenant creation token has created")
            .about(IN_PARTS)
            .refuses(&[404]),
        route!(POST "/v1/cluster/tenant-tokens/{token}/accounts/close" => close_all, token)
            .budget(BudgetClass::LargeWrite)
            .write("closeTokenAccounts", "Closes the accounts that a tenant creation token has created")
            .about(IN_PARTS)
            .refuses(&[404]),
    ]
}

/// What a request has done to the accounts of a tenant creation token.
#[derive(Serialize, ToSchema)]
struct ChangedAccounts {
    /// How many accounts it has changed.
    changed: usize,
    /// How many are left for a further request, including those that are being restored.
    remaining: usize,
}

async fn suspend(
    _: Operator,
    api: &Api,
    call: &Call,
    account: &str,
) -> Result<Shown<ListedAccount>, Problem> {
    change_one(api, call, account, StateChange::Suspend).await
}

async fn resume(_: Operator, api: &Api, call: &Call, account: &str) -> Result<Shown<ListedAccount>, Problem> {
    change_one(api, call, account, StateChange::Resume).await
}

async fn close(_: Operator, api: &Api, call: &Call, account: &str) -> Result<Shown<ListedAccount>, Problem> {
    change_one(api, call, account, StateChange::Close).await
}

async fn suspend_all(
    _: Operator,
    api: &Api,
    call: &Call,
    token: &str,
) -> Result<Shown<ChangedAccounts>, Problem> {
    change_all(api, call, token, StateChange::Suspend).await
}

async fn resume_all(
    _: Operator,
    api: &Api,
    call: &Call,
    token: &str,
) -> Result<Shown<ChangedAccounts>, Problem> {
    change_all(api, call, token, StateChange::Resume).await
}

async fn close_all(
    _: Operator,
    api: &Api,
    call: &Call,
    token: &str,
) -> Result<Shown<ChangedAccounts>, Problem> {
    change_all(api, call, token, StateChange::Close).await
}

async fn change_one(
    api: &Api,
    call: &Call,
    account: &str,
    change: StateChange,
) -> Result<Shown<ListedAccount>, Problem> {
    let id = account_id(account)?;
    let request = call.request(id.as_str(), "operator")?;

    let done = api.app.change_account_state(id, change, &request).await?;
    let stored = account::find(&done.view, id)?.ok_or_else(bad_id)?;
    Ok(Shown::new(done.revision, &ListedAccount::new(&done.view, &stored.value)?))
}

async fn change_all(
    api: &Api,
    call: &Call,
    token: &str,
    change: StateChange,
) -> Result<Shown<ChangedAccounts>, Problem> {
    let token = token_id(token)?;
    let request = call.request(AccountId::CLUSTER.as_str(), "operator")?;

    let ChangedStates { changed, remaining, revision } =
        api.app.change_token_accounts(token, change, &request).await?;
    Ok(Shown::new(revision, &ChangedAccounts { changed, remaining }))
}
