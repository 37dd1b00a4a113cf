//! Who has a permission: everywhere, and on a resource.

use std::collections::BTreeMap;

use super::conditions::note_conditions;
use super::{CheckQuery, CheckResult, MOST, Row, Source, on_resource};
use crate::api::checked::Checked;
use crate::app::Permit;
use crate::app::permit::Check;
use crate::bindings::{Grantees, list_on};
use crate::domain::binding::{Binding, Grantee, Target};
use crate::domain::decision::{self, Facts, Inputs, Question, Reach};
use crate::domain::{Permission, Principal, Rejection, condition, role};
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::members::Names;
use crate::page::Page;
use crate::picker;
use crate::resources::NO_INHERITANCE;

/// The most bindings on a resource and its ancestors that the page searches. The export has no such limit.
const MAX_SEARCHED: usize = 20_000;

pub(super) async fn list(
    page: &Page<'_>,
    permit: &Permit<Check>,
    (requested, on): (&Permission, Option<&Target>),
    inputs: &Inputs,
) -> Result<CheckResult, Problem> {
    let found = page
        .app
        .list_holders((permit, page.view), (requested.clone(), on.cloned()), inputs.clone(), MOST)
        .await?;
    let mut holders: BTreeMap<Principal, Vec<Source>> = BTreeMap::new();
    for holder in found.holders {
        let group = holder.through.last().copied();
        holders.entry(holder.principal).or_default().push(Source::new(page, holder.role, group)?);
    }
    let rows = list_rows(page, holders)?;

    let reach = Reach::of(page.facts(), on)?;
    let wanted = requested.clone();
    let within = reach.clone();
    let given = inputs.clone();
    let scan =
        page.app.scan_facts((permit, page.view), move |facts| list_granting(facts, &wanted, &within, &given));
    let (bindings, is_cut) = scan.await?;

    let mut bound = Grantees::new(page, &bindings)?;
    if let Some(on) = on {
        bound.mark_inherited(on);
    }
    let is_yes = !rows.is_empty() || !bindings.is_empty();
    page.audit_check(Checked::holders(requested, on), is_yes);

    let is_restricted = condition::is_restricted(page.view, page.account, requested.as_str());
    let place = if is_restricted && on.is_some() {
        " here, by a role on all resources"
    } else if on.is_some() {
        " on all resources"
    } else {
        ""
    };
    let everywhere = match rows.len() {
        count if found.is_cut => {
            format!(
                "At least {count} users and service accounts have {requested}{place}. The export lists all."
            )
        }
        0 if is_restricted => format!("Nobody has {requested} by a role on all resources."),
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
    let conditions = note_conditions(page, requested)?;
    let note = note + &conditions;

    let state = if is_yes || is_cut || found.is_cut { "" } else { "off" };
    let values = picker::read_query::<CheckQuery>(page)?.values;
    let mut pairs = vec![("permission", requested.as_str()), ("resource", on.map_or("", Target::as_str))];
    pairs.extend(values.as_deref().map(|json| ("values", json)));
    let query = encode(&pairs);
    let export = state.is_empty().then(|| format!("/console/{}/check.csv?{query}", page.account));
    Ok(CheckResult { state, sentence, rows, bound, note, export, ..CheckResult::default() })
}

fn list_rows(page: &Page<'_>, holders: BTreeMap<Principal, Vec<Source>>) -> Result<Vec<Row>, Problem> {
    let names = Names::new(page)?;
    let mut rows = Vec::new();
    for (principal, roles) in holders {
        let holder = names.of(&principal)?;
        rows.push(Row { name: holder.name.clone(), holder: Some(holder), roles, is_conditional: false });
    }
    rows.sort_by_cached_key(|row| row.name.to_lowercase());
    Ok(rows)
}

/// The first bindings within reach that grant the permission, and whether there may be more.
fn list_granting(
    facts: Facts<'_>,
    requested: &Permission,
    reach: &Reach,
    inputs: &Inputs,
) -> Result<(Vec<Binding>, bool), Rejection> {
    let Facts { rows, account, now } = facts;
    let mut found = list_on(facts, reach.targets_for(requested), MAX_SEARCHED)?;
    let is_cut = found.len() == MAX_SEARCHED;

    let roles = role::which_hold(rows, account, requested.as_str())?;
    found.retain(|binding| roles.contains(&binding.key.role) && reach.applies(binding, requested, now));

    let mut granting = Vec::new();
    for binding in found {
        let is_granting = match &binding.key.grantee {
            Grantee::Principal(principal) => {
                let question =
                    Question { principal, permission: requested, resource: reach.targets.first(), inputs };
                decision::decide(facts, question)?.is_allowed()
            }
            Grantee::Group(_) => true,
        };
        granting.extend(is_granting.then_some(binding));
    }
    Ok((granting, is_cut))
}
