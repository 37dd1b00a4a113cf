//! Access policies: conditional access to applications and to administration.

mod body;
mod report;
pub mod trial;

use serde_json::json;

use super::references::Names;
use super::{Operation, location, route};
use crate::app::permit::ReadSettings;
use crate::call::bad_id;
use crate::domain::access_policy::{
    self, AccessPolicy, AccessPolicyCommand, Applications, PolicyName, Requirement,
};
use crate::domain::{AccountId, Action, Read, Rejection, Reply, Resource, ldap, mail};
use crate::handler::{Created, Json, Listed, NewOrExisting, NoContent, Tagged};
use crate::http::problem::Problem;
use crate::signed::{Reader, WriteSettings, Writer};
pub(super) use body::{AccessPolicySettings, PolicyView};

pub(super) fn operations() -> Vec<Operation> {
    let own = vec![
        route!(GET "/v1/accounts/{account}/access-policies" => list)
            .read("listAccessPolicies", "Lists the access policies")
            .about("They are ordered by name. There are at most 100, in one page."),
        route!(GET "/v1/accounts/{account}/access-policies/{policy}" => show, policy)
            .read("getAccessPolicy", "Shows an access policy"),
        route!(PUT "/v1/accounts/{account}/access-policies/{policy}" => set, policy)
            .write("setAccessPolicy", "Creates or replaces an access policy")
            .about(
                "An omitted field gets its default, also `state`. You must manage all roles and groups, and have recent \
                 MFA. With `administration`, you also need `*`, and the status is 409 `would_lock_out` if this request \
                 would lose its rights. Application sessions that violate an enforced policy end at once.",
            )
            .guarded()
            .example(json!({"applications": "all", "outside": ["office"], "require": "aal2"}))
            .if_existing("The policy existed already.")
            .refuses(&[409, 422]),
        route!(DELETE "/v1/accounts/{account}/access-policies/{policy}" => remove, policy)
            .write("deleteAccessPolicy", "Deletes an access policy and its report")
            .about("It requires the same as a change.")
            .guarded()
            .refuses(&[409]),
    ];
    [own, report::operations(), trial::operations()].concat()
}

/// The policy in a path; an invalid name counts as one that does not exist.
pub fn policy_name(text: &str) -> Result<PolicyName, Problem> {
    PolicyName::parse(text).map_err(|_| bad_id())
}

/// Whether users cannot add the factor that the policy requires where it applies, because no email code can reach them.
pub fn stops_enrollment(rows: &dyn Read, policy: &AccessPolicy) -> Result<bool, Rejection> {
    Ok(matches!(policy.require, Some(Requirement::TwoFactors | Requirement::Passkey))
        && !mail::is_configured(rows)?)
}

/// Which LDAP binds fail while the policy is enforced, if any do. A bind is outside every network.
pub fn find_stopped_binds(
    rows: &dyn Read,
    account: AccountId,
    policy: &AccessPolicy,
) -> Result<Option<&'static str>, Rejection> {
    let Some(requirement) = policy.require.filter(|_| ldap::is_used(rows, account)) else { return Ok(None) };

    let mut covers_ldap = policy.applications == Applications::All;
    for id in policy.applications.listed() {
        covers_ldap |= ldap::of(rows, account, id)?.is_some();
    }
    Ok(covers_ldap.then_some(match requirement {
        Requirement::Deny => "the LDAP binds of users",
        Requirement::TwoFactors => "LDAP binds without an app password that was created with MFA",
        Requirement::Passkey => "LDAP binds without an app password that was created with a passkey",
    }))
}

async fn list(by: Reader<ReadSettings>) -> Result<Listed<PolicyView>, Problem> {
    let Reader { signed, permit } = &by;
    let all = access_policy::list(permit.rows(), permit.account())?;
    Ok(Listed::whole(signed.rows.revision(), all.iter().map(|row| PolicyView::new(&row.value)).collect()))
}

async fn show(by: Reader<ReadSettings>, name: &str) -> Result<Tagged<PolicyView>, Problem> {
    let Reader { signed, permit } = &by;
    let stored =
        access_policy::find(permit.rows(), permit.account(), &policy_name(name)?)?.ok_or_else(bad_id)?;
    Ok(Tagged::new(signed.rows.revision(), stored.revision, &PolicyView::new(&stored.value)))
}

async fn set(
    by: Writer<WriteSettings>,
    name: &str,
    body: Json<'_, AccessPolicySettings>,
) -> Result<NewOrExisting<Created<PolicyView>, Tagged<PolicyView>>, Problem> {
    let settings = body.parse()?;
    let rows = by.read_rows().await?;
    let policy = settings.parse(name, |text, field| Names::of(&rows, &by.caller).group(text, field))?;
    let name = policy.name.clone();

    let action = Action::AccessPolicy(AccessPolicyCommand::SetPolicy(policy));
    let done = by.execute_on(Resource::AccessPolicy(name.clone()), action).await?;

    let stored = access_policy::find(&done.view, by.account(), &name)?.ok_or_else(bad_id)?;
    let view = PolicyView::new(&stored.value);
    Ok(if done.reply == Reply::Done {
        let path = location(by.account(), "access-policies", &name);
        NewOrExisting::New(Created::new(done.revision, stored.revision, &path, &view))
    } else {
        NewOrExisting::Existing(Tagged::new(done.revision, stored.revision, &view))
    })
}

async fn remove(by: Writer<WriteSettings>, name: &str) -> Result<NoContent, Problem> {
    let name = policy_name(name)?;
    let action = Action::AccessPolicy(AccessPolicyCommand::DeletePolicy(name.clone()));
    let done = by.execute_on(Resource::AccessPolicy(name), action).await?;
    Ok(NoContent(done.revision))
}
