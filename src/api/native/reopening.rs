//! Help for root users by operators of this machine: reopens a closed account, and restores access after a lost password,
//! lost second factors, or a lockout by an access policy.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::links::{self, PasswordLink};
use super::memberships::Changed;
use super::{Api, Call, Operation, PASSWORDS, route};
use crate::access::Operator;
use crate::app::passwords::WantedPassword;
use crate::domain::{Email, Reply};
use crate::fields::{EmailText, PasswordText, StoredEmailText};
use crate::handler::{Issued, LenientJson, NoContent, Shown};
use crate::http::problem::Problem;
use crate::names::given;
use crate::signed::account_id;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/v1/cluster/accounts/{account}/reopen" => reopen, account)
            .write("reopenAccount", "Reopens a closed account")
            .about(
                "Possible for 30 days. Users, roles, API keys and settings are as before; all users must sign in \
                 again. The root user has the old password and email address, unless the body has new ones. If \
                 another root user has the address now, a new one is needed.",
            )
            .example(json!({}))
            .refuses(&[404, 409]),
        route!(POST "/v1/cluster/accounts/{account}/reset-factors" => reset_factors, account)
            .write("resetRootFactors", "Resets the MFA of an account's root user")
            .about("For a root user who has lost all factors and recovery codes. All their sessions end.")
            .refuses(&[404]),
        route!(POST "/v1/cluster/accounts/{account}/suspend-policies" => suspend_policies, account)
            .write("suspendAccessPolicies", "Suspends an account's access policies for administration")
            .about("For administrators who are locked out. It sets each policy with `administration` to `report_only`, \
                also for the policy's applications, and emails the administrators.")
            .refuses(&[404, 409]),
        route!(POST "/v1/cluster/accounts/{account}/password-link" => create_password_link, account)
            .write("createRootPasswordLink", "Creates a password reset link for an account's root user")
            .about("For a root user who cannot receive email. Pass the link to nobody else: it works once, for 30 \
                minutes.")
            .refuses(&[404, 409]),
    ]
}

#[derive(Default, Deserialize, ToSchema)]
#[schema(as = Reopening)]
#[serde(deny_unknown_fields)]
struct Reopening {
    /// A new email address for the root user.
    email: Option<EmailText>,
    /// A new password for the root user.
    password: Option<PasswordText>,
}

/// The reopened account.
#[derive(Serialize, ToSchema)]
struct Reopened {
    /// The account ID: 12 digits, or `default`.
    account: String,
    /// The root user's email address.
    email: Option<StoredEmailText>,
}

async fn reopen(
    _: Operator,
    api: &Api,
    call: &Call,
    account: &str,
    body: LenientJson<'_, Reopening>,
) -> Result<Shown<Reopened>, Problem> {
    let body = body.parse()?;
    let email = given(body.email.as_deref(), Email::parse)?;
    let password = body.password.map(|text| WantedPassword::parse(text.into(), PASSWORDS)).transpose()?;
    let account = account_id(account)?;
    let request = call.request(account.as_str(), "operator")?;

    let (root, done) = api.app.reopen_account(account, email, password, &request).await?;

    let body = Reopened { account: account.to_string(), email: root.email.map(StoredEmailText::new) };
    Ok(Shown::new(done.revision, &body))
}

async fn create_password_link(
    _: Operator,
    api: &Api,
    call: &Call,
    account: &str,
) -> Result<Issued<PasswordLink<'static>>, Problem> {
    let account = account_id(account)?;
    let done = api.app.create_root_link(account, &call.request(account.as_str(), "operator")?).await?;
    links::made(api, account, &done)
}

async fn reset_factors(_: Operator, api: &Api, call: &Call, account: &str) -> Result<NoContent, Problem> {
    let account = account_id(account)?;
    let request = call.request(account.as_str(), "operator")?;
    Ok(NoContent(api.app.reset_root_factors(account, &request).await?.revision))
}

async fn suspend_policies(
    _: Operator,
    api: &Api,
    call: &Call,
    account: &str,
) -> Result<Shown<Changed>, Problem> {
    let account = account_id(account)?;
    let request = call.request(account.as_str(), "operator")?;

    let done = api.app.suspend_policies(account, &request).await?;
    Ok(Shown::new(done.revision, &Changed { changed: done.reply != Reply::Changed(false) }))
}
