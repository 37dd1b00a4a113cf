//! All permissions of a principal: everywhere, or on a resource.

use std::collections::BTreeMap;

use super::{CheckResult, Row, Source, on_resource};
use crate::app::Permit;
use crate::app::permit::Check;
use crate::domain::authority::permission;
use crate::domain::binding::Target;
use crate::domain::decision::{self, Decision, Facts, Question, Reach};
use crate::domain::effective::Grant;
use crate::domain::{Permission, Principal, Rejection, condition, role};
use crate::http::problem::Problem;
use crate::members::{Names, quoted};
use crate::page::Page;
use crate::resources::NO_INHERITANCE;

type GrantedPermissions = (Grant, Vec<Permission>);

/// Each permission of each binding is a tag on the page.
const MAX_SOURCES: usize = 200_000;

pub(super) async fn list(
    page: &Page<'_>,
    permit: &Permit<Check>,
    who: &Principal,
    on: Option<&Target>,
) -> Result<CheckResult, Problem> {
    let result = |state, sentence| CheckResult { state, sentence, ..CheckResult::default() };
    // To see all permissions of a principal requires more than to check a single one.
    if !page.holds(permission::READ_USERS)? {
        return Ok(result("off", "Enter a permission too.".to_owned()));
    }

    let name = quoted(&Names::new(page)?.of(who)?.name);
    let everything = Permission::parse(permission::EVERYTHING)?;
    let inputs = &page.app.base_inputs(page.view);
    let question = Question { principal: who, permission: &everything, resource: None, inputs };
    let decision = page.app.decide(permit, page.view, question)?.decision;
    let has_conditions = condition::has_enforced(page.view, page.account);

    if decision == Decision::Root {
        let limit = if has_conditions { " Some hold only under a condition." } else { "" };
        return Ok(result("", format!("{name} is the root user, who has all permissions.{limit}")));
    }
    if decision == Decision::Inactive {
        return Ok(result("bad", format!("{name} is disabled, and has no permissions.")));
    }

    let reach = Reach::of(page.facts(), on)?;
    let principal = *who;
    let within = reach.clone();
    let scan =
        page.app.scan_facts((permit, page.view), move |facts| list_granted(facts, &principal, &within));
    let (granted, is_cut) = scan.await?;

    let mut held: BTreeMap<Permission, Vec<Source>> = BTreeMap::new();
    for (grant, permissions) in granted {
        let group = grant.group();
        let key = grant.binding.key;
        let bound_on = (!key.on.is_all()).then_some(key.on);
        let source = Source { on: bound_on, ..Source::new(page, key.role, group)? };
        for one in permissions {
            held.entry(one).or_default().push(source.clone());
        }
    }

    let is_partial = held.get(&everything).is_some_and(|all| all.iter().all(|source| source.on.is_some()));
    let notes = [
        is_cut.then_some("There are more than this page can show. Enter a permission to check it."),
        reach.has_too_many_ancestors.then_some(NO_INHERITANCE),
        is_partial.then_some("On a resource, * never grants an administrative permission."),
    ];
    let note = notes.into_iter().flatten().collect::<Vec<_>>().join(" ");

    let place = on_resource(on);
    if held.is_empty() {
        return Ok(CheckResult { note, ..result("off", format!("{name} has no permissions{place}.")) });
    }
    let row = |(one, roles): (Permission, _)| Row {
        is_conditional: has_conditions && condition::is_restricted(page.view, page.account, one.as_str()),
        name: one.to_string(),
        holder: None,
        roles,
    };
    let rows = held.into_iter().map(row).collect();
    Ok(CheckResult { rows, note, ..result("", format!("{name} has these permissions{place}.")) })
}

/// Each binding that reaches the principal here, with the permissions that it grants, and whether there are more.
fn list_granted(
    facts: Facts<'_>,
    who: &Principal,
    reach: &Reach,
) -> Result<(Vec<GrantedPermissions>, bool), Rejection> {
    let mut grants = decision::list_reaching(facts, who, reach)?;
    grants.retain(|grant| !grant.binding.validity.has_expired(facts.now));

    let mut granted = Vec::new();
    let mut sources = 0;
    for grant in grants {
        if sources >= MAX_SOURCES {
            return Ok((granted, true));
        }

        let found = role::find(facts.rows, facts.account, &grant.binding.key.role)?;
        let all = found.into_iter().flat_map(|row| row.value.permissions);
        let permissions: Vec<_> = all.filter_map(|one| reach.narrow(&grant.binding.key.on, one)).collect();
        sources += permissions.len();
        granted.push((grant, permissions));
    }
    Ok((granted, false))
}
