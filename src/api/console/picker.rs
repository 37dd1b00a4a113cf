//! Pickers: dialogs in which a role, a group or a member is chosen from a list, or typed by its name.

use conclave_cluster::state::View;

use super::members::{FieldInput, quoted};
use super::page::Page;
use crate::app::Failure;
use crate::app::permit::{ReadGroups, ReadRoles};
use crate::domain::authority::permission;
use crate::domain::group::{self, Group};
use crate::domain::role::{self, Role};
use crate::domain::search::Search;
use crate::domain::{GroupId, Rejection, Stored, directory};
use crate::http::problem::Problem;

/// A form with one field. After an error, the page shows it in place, because only a script could open the dialog.
pub(super) struct Picker {
    /// The URL of the form.
    pub(super) to: String,
    pub(super) texts: &'static Texts,
    pub(super) input: FieldInput,
    pub(super) picks: Vec<Pick>,
    /// For lists that are too long to send: the URL that has the picks for a typed text, which is appended.
    pub(super) search: Option<String>,
}

/// The name of a picker's field, and its labels.
pub(super) struct Texts {
    pub(super) field: &'static str,
    pub(super) label: &'static str,
    /// The title of the dialog, and the label of its button.
    pub(super) action: &'static str,
    pub(super) hint: &'static str,
}

/// An entry of a picker's list.
pub(super) struct Pick {
    pub(super) value: String,
    pub(super) name: String,
    pub(super) about: String,
}

pub(super) const ROLE: Texts = Texts {
    field: "role",
    label: "Role",
    action: "Assign role",
    hint: "Choose a role or type its name. Its permissions apply at once.",
};
pub(super) const GROUP: Texts = Texts {
    field: "group",
    label: "Group",
    action: "Add to group",
    hint: "Choose a group or type its name.",
};

/// The maximum number of roles or groups in a list. Others can be typed.
pub(super) const MAX_PICKS: usize = 200;

/// The first roles; none if the user may not see them.
pub(super) fn roles(page: &Page<'_>) -> Result<Vec<Pick>, Problem> {
    if !page.holds(permission::READ_ROLES)? {
        return Ok(Vec::new());
    }
    Ok(role::list(page.view, page.account, None, MAX_PICKS)?.into_iter().map(role_pick).collect())
}

/// Those of the first roles that the user may see and give to others.
pub(super) fn assignable_roles(page: &Page<'_>) -> Result<Vec<Pick>, Problem> {
    assignable_at(page, page.view)
}

/// The same in the rows of another revision.
pub(super) fn assignable_at(page: &Page<'_>, view: &View) -> Result<Vec<Pick>, Problem> {
    let Ok(listing) = page.caller.authorize_listing::<ReadRoles>(page.view, view) else {
        return Ok(Vec::new());
    };
    let found = listing.roles(None, MAX_PICKS)?;
    let assignable = page.caller.assignable(view, &found)?;
    Ok(found.into_iter().filter(|row| assignable.contains(&row.value.name)).map(role_pick).collect())
}

fn role_pick(row: Stored<Role>) -> Pick {
    Pick {
        value: row.value.name.to_string(),
        name: row.value.name.to_string(),
        about: row.value.description.map(String::from).unwrap_or_default(),
    }
}

/// The first groups, sorted by name; none if the user may not see them.
pub(super) fn groups(page: &Page<'_>) -> Result<Vec<Pick>, Problem> {
    if !page.holds(permission::READ_GROUPS)? {
        return Ok(Vec::new());
    }
    listed_groups(page)
}

/// The same, but a manager gets the groups that they manage.
pub(super) fn listed_groups(page: &Page<'_>) -> Result<Vec<Pick>, Problem> {
    let Ok(listing) = page.caller.authorize_listing::<ReadGroups>(page.view, page.view) else {
        return Ok(Vec::new());
    };
    let found = listing.groups(None, MAX_PICKS)?;
    Ok(sorted_group_picks(found))
}

fn sorted_group_picks(groups: Vec<Stored<Group>>) -> Vec<Pick> {
    let picks = groups.into_iter().map(|row| Pick {
        value: row.value.id.to_string(),
        name: row.value.name.to_string(),
        about: row.value.description.map(String::from).unwrap_or_default(),
    });
    let mut picks: Vec<Pick> = picks.collect();
    picks.sort_by_cached_key(|pick| pick.name.to_lowercase());
    picks
}

/// The same without the groups whose members a directory sets.
pub(super) fn joinable_groups(page: &Page<'_>) -> Result<Vec<Pick>, Problem> {
    let mut joinable = Vec::new();
    for pick in groups(page)? {
        if let Ok(id) = pick.value.parse()
            && directory::groups::manager_of(page.view, page.account, id)?.is_none()
        {
            joinable.push(pick);
        }
    }
    Ok(joinable)
}

/// The first groups and the first roles whose names match a text, as far as the user may see them.
pub(super) async fn search_groups_and_roles(
    page: &Page<'_>,
    text: &str,
) -> Result<(Vec<Pick>, Vec<Pick>), Problem> {
    let reads_groups = page.holds(permission::READ_GROUPS)?;
    let reads_roles = page.holds(permission::READ_ROLES)?;
    let (rows, account, search) = (page.view.clone(), page.account, Search::new(text));

    let searching = tokio::task::spawn_blocking(move || -> Result<_, Rejection> {
        let (mut groups, mut roles) = (Vec::new(), Vec::new());
        if reads_groups {
            groups = first_matches::<Stored<Group>>(
                |last| group::list(&rows, account, last.map(|row| row.value.id), MAX_PICKS),
                |row| search.matches(row.value.name.as_str()),
            )?;
        }
        if reads_roles {
            roles = first_matches::<Stored<Role>>(
                |last| role::list(&rows, account, last.map(|row| &row.value.name), MAX_PICKS),
                |row| search.matches(row.value.name.as_str()),
            )?;
        }
        Ok((sorted_group_picks(groups), roles.into_iter().map(role_pick).collect::<Vec<_>>()))
    });
    Ok(searching.await.map_err(|_| Failure::Internal("a search panicked"))??)
}

/// Reads a list page by page until it has [`MAX_PICKS`] matches.
fn first_matches<T: Clone>(
    read_after: impl Fn(Option<&T>) -> Result<Vec<T>, Rejection>,
    is_match: impl Fn(&T) -> bool,
) -> Result<Vec<T>, Rejection> {
    let (mut found, mut last) = (Vec::new(), None);
    while found.len() < MAX_PICKS {
        let rows = read_after(last.as_ref())?;
        let Some(end) = rows.last() else { break };
        last = Some(end.clone());
        found.extend(rows.into_iter().filter(&is_match));
    }

    found.truncate(MAX_PICKS);
    Ok(found)
}

/// The group that a text names, by its name or its ID. A name may look like the ID of another group.
pub(super) fn find_group(page: &Page<'_>, text: &str) -> Result<Result<Group, FieldInput>, Problem> {
    page.require(permission::READ_GROUPS)?;
    let text = text.trim();
    let with_id = match text.parse::<GroupId>() {
        Ok(id) => group::find(page.view, page.account, id)?,
        Err(_) => None,
    };
    let error = match (with_id, group::find_named(page.view, page.account, text)?) {
        (Some(one), Some(other)) if one.value.id != other.value.id => {
            format!("{} matches two groups. Rename one of them.", quoted(text))
        }
        (Some(found), _) | (None, Some(found)) => return Ok(Ok(found.value)),
        (None, None) => format!("There is no group {}.", quoted(text)),
    };
    Ok(Err(FieldInput { text: text.to_owned(), error: Some(error), nearest: None }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_applies_to_matches() {
        let read_after = |last: Option<&usize>| Ok((last.map_or(0, |n| n + 1)..1_000).take(150).collect());
        assert_eq!(first_matches(read_after, |n| *n == 999).unwrap(), [999]);
        assert_eq!(first_matches(read_after, |_| true).unwrap(), Vec::from_iter(0..MAX_PICKS));
    }
}
