//! All permissions of a principal: everywhere, or on a resource.

use std::collections::BTreeMap;

use super::{CheckResult, Row, Source, on_resource};
use crate::api::console::members::{Names, quoted};
use crate::api::console::page::Page;
use crate::api::console::resources::NO_INHERITANCE;
use crate::app::Permit;
use crate::app::permit::Check;
use crate::domain::authority::permission;
use crate::domain::binding::{self, Filter, Grantee, Target};
use crate::domain::decision::{Decision, Question, Reach};
use crate::domain::effective::Grant;
use crate::domain::group::nested;
use crate::domain::{Permission, Principal, role};
use crate::http::problem::Problem;

pub(super) fn list(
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
    let question = Question { principal: who, permission: &everything, resource: None };
    match page.app.decide(permit, page.view, question)? {
        Decision::Root => {
            return Ok(result("", format!("{name} is the root user, who has all permissions.")));
        }
        Decision::Inactive => {
            return Ok(result("bad", format!("{name} is disabled, and has no permissions.")));
        }
        Decision::Granted | Decision::NoRole | Decision::TooManyAncestors => {}
    }

    let reach = Reach::of(page.facts(), on)?;
    let now = page.now();
    let mut held: BTreeMap<Permission, Vec<Source>> = BTreeMap::new();
    for Grant { binding, through } in list_grants(page, who, &reach)? {
        let key = &binding.key;
        let bound_on = (!key.on.is_all()).then(|| key.on.clone());
        let source = Source { on: bound_on, ..Source::new(page, key.role.clone(), &through)? };
        let found = role::find(page.view, page.account, &key.role)?.map(|row| row.value.permissions);
        for one in found.into_iter().flatten() {
            // On a resource, `*` still stands for all permissions of applications.
            let is_wildcard = one == everything && !binding.validity.has_expired(now);
            if is_wildcard || reach.applies(&binding, &one, now) {
                held.entry(one).or_default().push(source.clone());
            }
        }
    }

    let is_partial = held.get(&everything).is_some_and(|all| all.iter().all(|source| source.on.is_some()));
    let notes = [
        reach.has_too_many_ancestors.then_some(NO_INHERITANCE),
        is_partial.then_some("On a resource, * never grants an administrative permission."),
    ];
    let note = notes.into_iter().flatten().collect::<Vec<_>>().join(" ");

    let place = on_resource(on);
    if held.is_empty() {
        return Ok(CheckResult { note, ..result("off", format!("{name} has no permissions{place}.")) });
    }
    let row = |(one, roles): (Permission, _)| Row { name: one.to_string(), holder: None, roles };
    let rows = held.into_iter().map(row).collect();
    Ok(CheckResult { rows, note, ..result("", format!("{name} has these permissions{place}.")) })
}

/// All bindings of the principal and its groups on `*` and within reach. Those on other resources may be any number, and are not read.
fn list_grants(page: &Page<'_>, who: &Principal, reach: &Reach) -> Result<Vec<Grant>, Problem> {
    let groups = nested::all_groups_of(page.view, page.account, who)?;
    let own = (Grantee::Principal(*who), Vec::new());
    let of_groups = groups.ids().map(|group| (Grantee::Group(group), groups.path(group)));

    let mut grants = Vec::new();
    for (grantee, through) in std::iter::once(own).chain(of_groups) {
        for on in std::iter::once(Target::all()).chain(reach.targets.iter().cloned()) {
            let filter = Filter { grantee: Some(grantee), role: None, on: Some(on) };
            let found = binding::list(page.view, page.account, &filter, None, usize::MAX)?;
            grants.extend(found.into_iter().map(|binding| Grant { binding, through: through.clone() }));
        }
    }
    Ok(grants)
}
