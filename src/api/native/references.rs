//! Resolves the groups, roles and users that a field of a request names. An unknown one is a 400 with that field.

use conclave_cluster::state::View;

use crate::app::Caller;
use crate::domain::mail::invitation::MAX_GROUPS;
use crate::domain::{AccountId, GroupId, Principal, Rejection, RoleName, UserId, group};
use crate::http::problem::Problem;

/// A group by its ID or name.
pub(in crate::api) fn group(
    rows: &View,
    account: AccountId,
    text: &str,
    field: &str,
) -> Result<GroupId, Problem> {
    let by_id = text.parse().ok().map(|id| group::find(rows, account, id)).transpose()?.flatten();
    let found = match (by_id, group::parse_name(text.trim())) {
        (None, Ok(name)) => group::find_named(rows, account, name.as_str())?,
        (found, _) => found,
    };
    found.map(|row| row.value.id).ok_or_else(|| unknown("group", text, field))
}

/// The field `groups` of a new user or an invitation, without duplicates.
pub(in crate::api) fn initial_groups(
    rows: &View,
    account: AccountId,
    texts: &[String],
) -> Result<Vec<GroupId>, Problem> {
    if texts.len() > MAX_GROUPS {
        return Err(Rejection::invalid("groups", &format!("must have at most {MAX_GROUPS} entries")).into());
    }
    let mut groups =
        texts.iter().map(|text| group(rows, account, text, "groups")).collect::<Result<Vec<_>, _>>()?;
    groups.sort_unstable();
    groups.dedup();
    Ok(groups)
}

/// The name of a role. The command checks that it exists.
pub(in crate::api) fn role(text: &str, field: &str) -> Result<RoleName, Problem> {
    RoleName::parse(text).map_err(|_| unknown("role", text, field))
}

/// A user by ID, username or email address.
pub(in crate::api) fn user(rows: &View, caller: &Caller, text: &str, field: &str) -> Result<UserId, Problem> {
    match super::find_user(rows, caller, text) {
        Ok(id) if Principal::User(id).exists(rows, caller.account())? => Ok(id),
        Err(problem) if problem.code() != "not_found" => Err(problem),
        Ok(_) | Err(_) => Err(unknown("user", text, field)),
    }
}

fn unknown(noun: &str, text: &str, field: &str) -> Problem {
    let shown: String = text.chars().take(200).collect();
    Rejection::invalid(field, &format!("there is no {noun} `{}`", shown.escape_debug())).into()
}
