//! The filters of a list of effective access: those of all users, and those that depend on the audience.

use serde::Deserialize;

use crate::app::effective_access::parse_unused_days;
use crate::app::user_list::{AttributeColumns, Wanted};
use crate::domain::authority::permission;
use crate::domain::effective::{Audience, Entitlement};
use crate::domain::role;
use crate::http::problem::Problem;
use crate::page::Page;
use crate::picker::Pick;
use crate::users::{Chip, Filters};

pub(super) struct AudienceFilters {
    pub(super) filter: Wanted,
    /// The same as a query.
    pub(super) pairs: Vec<(&'static str, String)>,
    pub(super) search: String,
    pub(super) columns: AttributeColumns,
}

#[derive(Deserialize)]
struct UseQuery {
    unused_days: Option<String>,
}

/// The number of roles among which the filter finds the administrative ones.
const MAX_ROLES: usize = 200;
const UNUSED: [(&str, &str); 3] =
    [("30", "Not in 30 days"), ("90", "Not in 90 days"), ("365", "Not in a year")];

impl AudienceFilters {
    pub(super) fn parse(page: &Page<'_>, audience: &Audience) -> Result<Self, Problem> {
        let common = Filters::of_list(page)?;
        let UseQuery { unused_days } = page.call.query()?;
        let unused_in = unused_days.as_deref().map(|days| parse_unused_days(audience, days)).transpose()?;
        let filter = Wanted { unused_in, ..common.filter_for_access(page.now())? };

        let mut pairs = common.pairs();
        pairs.extend(unused_days.map(|days| ("unused_days", days)));
        Ok(Self { filter, pairs, columns: common.columns()?, search: common.q.unwrap_or_default() })
    }
}

pub(super) fn list_chips(
    page: &Page<'_>,
    audience: &Audience,
    path: &str,
    query: &[(&'static str, String)],
) -> Result<Vec<Chip>, Problem> {
    let roles =
        if *audience == Audience::Administrators { list_administrative_roles(page)? } else { Vec::new() };

    let mut chips = Chip::all(path, query, &[], &roles);
    if matches!(audience, Audience::Of(Entitlement::Application(_))) {
        chips.push(Chip::new("unused_days", "Last used here", path, query, &UNUSED));
    }
    chips.extend(Chip::of_attributes(page, path, query)?);
    Ok(chips)
}

fn list_administrative_roles(page: &Page<'_>) -> Result<Vec<Pick>, Problem> {
    let mut roles = Vec::new();
    if !page.holds(permission::READ_ROLES)? {
        return Ok(roles);
    }

    for row in role::list(page.view, page.account, None, MAX_ROLES)? {
        if role::is_administrative(page.view, page.account, &row.value.name)? {
            roles.push(Pick::of_role(&row.value.name));
        }
    }
    Ok(roles)
}
