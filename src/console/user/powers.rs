//! The permissions of a user, and the roles that grant them.

use std::collections::{BTreeMap, BTreeSet};

use super::{About, permit_for};
use crate::api::checked::Checked;
use crate::app::Permit;
use crate::app::permit::Check;
use crate::domain::decision::{Decision, Question};
use crate::domain::{Permission, RoleName, condition, effective, role};
use crate::http::problem::Problem;

pub(super) struct Powers {
    /// Each permission as the roles contain it, and the names of these roles.
    pub(super) list: Vec<(Permission, String)>,
    /// The number of permissions that are not shown.
    pub(super) more: usize,
    pub(super) may_ask: bool,
    pub(super) answer: Option<CheckResult>,
}

/// The result of a permission check.
pub(super) struct CheckResult {
    pub(super) input: String,
    pub(super) is_yes: bool,
    pub(super) why: String,
}

/// The maximum number of permissions on the page. Others can be checked one by one.
const SHOWN: usize = 100;

impl Powers {
    pub(super) async fn new(about: &About<'_>, input: Option<String>) -> Result<Self, Problem> {
        let (rows, account) = (about.permit.rows(), about.permit.account());
        let mut all: BTreeMap<Permission, Vec<RoleName>> = BTreeMap::new();
        for name in effective::roles_of(rows, account, &about.principal())? {
            let found = role::find(rows, account, &name)?;
            for permission in found.into_iter().flat_map(|row| row.value.permissions) {
                all.entry(permission).or_default().push(name.clone());
            }
        }
        let more = all.len().saturating_sub(SHOWN);
        let describe = |(permission, roles): (Permission, Vec<RoleName>)| {
            let is_restricted = condition::is_restricted(rows, account, permission.as_str());
            (permission, joined(&roles) + if is_restricted { " (under a condition)" } else { "" })
        };
        let list = all.into_iter().take(SHOWN).map(describe).collect();

        let permit = permit_for::<Check>(about.page)?;
        let answer = match permit.as_ref().zip(input) {
            Some((permit, input)) => Some(answer(about, permit, input).await?),
            None => None,
        };
        Ok(Self { list, more, may_ask: permit.is_some(), answer })
    }
}

async fn answer(about: &About<'_>, permit: &Permit<Check>, input: String) -> Result<CheckResult, Problem> {
    let permission = match Permission::parse(input.trim()) {
        Ok(permission) => permission,
        Err(rejection) => return Ok(CheckResult { input, is_yes: false, why: format!("{rejection}.") }),
    };
    let principal = about.principal();
    let page = about.page;
    let inputs = &page.app.base_inputs(page.view);
    let question = Question { principal: &principal, permission: &permission, resource: None, inputs };
    let explanation = page.app.explain(page.caller, (permit, page.view), question).await?.explanation;
    let is_yes = explanation.decision.is_allowed();
    page.audit_check(Checked::decision(Some(principal), &permission, None), is_yes);

    let why = match explanation.decision {
        Decision::Root => "The root user has all permissions".to_owned(),
        Decision::Granted => {
            let roles: BTreeSet<_> =
                explanation.allowed_by.into_iter().map(|grant| grant.binding.key.role).collect();
            let others = if explanation.is_truncated { " and others" } else { "" };
            format!("Granted by {}{others}", joined(&roles.into_iter().collect::<Vec<_>>()))
        }
        Decision::ConditionFailed => "It holds only under a condition".to_owned(),
        Decision::NoRole
        | Decision::TooManyAncestors
        | Decision::WrongOrganization
        | Decision::InsufficientScope => "No role grants it on all resources".to_owned(),
        Decision::Inactive => "The user is disabled".to_owned(),
    };
    Ok(CheckResult { input, is_yes, why })
}

fn joined(roles: &[RoleName]) -> String {
    roles.iter().map(RoleName::as_str).collect::<Vec<_>>().join(", ")
}
