//! Who has a permission: everywhere, and on a resource.

use std::collections::BTreeMap;

use super::{CheckResult, MOST, Row, Source, on_resource};
use crate::api::checked::Checked;
use crate::app::Permit;
use crate::app::permit::Check;
use crate::bindings::{Grantees, list_on};
use crate::domain::binding::{Binding, Grantee, Target};
use crate::domain::decision::{Facts, Reach};
use crate::domain::{Permission, Principal, Rejection, role};
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::members::Names;
use crate::page::Page;
use crate::resources::NO_INHERITANCE;

/// The most bindings on a resource and its ancestors that the page searches. The export has no such limit.
const MAX_SEARCHED: usize = 20_000;

pub(super) async fn list(
    page: &Page<'_>,
    permit: &Permit<Check>,
    requested: &Permission,
    on: Option<&Target>,
) -> Result<CheckResult, Problem> {
    let found = page.app.list_holders(permit, requested, MOST).await?;
    let mut holders: BTreeMap<Principal, Vec<Source>> = BTreeMap::new();
    for holder in found.holders {
        let group = holder.through.last().copied();
        holders.entry(holder.principal).or_default().push(Source::new(page, holder.role, group)?);
    }
    let rows = list_rows(page, holders)?;

    let reach = Reach::of(page.facts(), on)?;
    let wanted = requested.clone();
    let within = reach.clone();
    let scan = page.app.scan_facts((permit, page.view), move |facts| list_granting(facts, &wanted, &within));
    let (bindings, is_cut) = scan.await?;

    let mut bound = Grantees::new(page, &bindings)?;
    if let Some(on) = on {
        bound.mark_inherited(on);
    }
    let is_yes = !rows.is_empty() || !bindings.is_empty();
    page.audit_check(Checked::holders(requested, on), is_yes);

    let place = if on.is_some() { " on all resources" } else { "" };
    let everywhere = match rows.len() {
        count if found.is_cut => {
            format!(
                "At least {count} users and service accounts have {requested}{place}. The export lists all."
            )
        }
        0 => format!("Nobody has a role that grants {requested}{place}."),
        1 => format!("1 user or service account has {requested}{place}."),
        count => format!("{count} users and service accounts have {requested}{place}."),
    };
    let sentence = match bindings.len() {
        0 => everywhere,
        1 => format!("1 role binding grants {requested}{}. {everywhere}", on_resource(on)),
        count => format!("{count} role bindings grant {requested}{}. {everywhere}", on_resource(on)),
    };

    let note = if is_cut {
        "This resource has too many role bindings to search here. The export lists everybody except the root user."
    } else {
        "A root user has all permissions, and is not listed."
    };
    let note =
        if reach.has_too_many_ancestors { format!("{NO_INHERITANCE} {note}") } else { note.to_owned() };

    let state = if is_yes || is_cut || found.is_cut { "" } else { "off" };
    let query = encode(&[("permission", requested.as_str()), ("resource", on.map_or("", Target::as_str))]);
    let export = state.is_empty().then(|| format!("/console/{}/check.csv?{query}", page.account));
    Ok(CheckResult { state, sentence, rows, bound, note, export, ..CheckResult::default() })
}

fn list_rows(page: &Page<'_>, holders: BTreeMap<Principal, Vec<Source>>) -> Result<Vec<Row>, Problem> {
    let names = Names::new(page)?;
    let mut rows = Vec::new();
    for (principal, roles) in holders {
        let holder = names.of(&principal)?;
        rows.push(Row { name: holder.name.clone(), holder: Some(holder), roles });
    }
    rows.sort_by_cached_key(|row| row.name.to_lowercase());
    Ok(rows)
}

/// The first bindings within reach that grant the permission, and whether there may be more.
fn list_granting(
    facts: Facts<'_>,
    requested: &Permission,
    reach: &Reach,
) -> Result<(Vec<Binding>, bool), Rejection> {
    let Facts { rows, account, now } = facts;
    let mut found = list_on(facts, reach.targets_for(requested), MAX_SEARCHED)?;
    let is_cut = found.len() == MAX_SEARCHED;

    let roles = role::which_hold(rows, account, requested.as_str())?;
    found.retain(|binding| roles.contains(&binding.key.role) && reach.applies(binding, requested, now));
    found.retain(|binding| match binding.key.grantee {
        Grantee::Principal(principal) => principal.standing(rows, account).is_ok(),
        Grantee::Group(_) => true,
    });
    Ok((found, is_cut))
}
