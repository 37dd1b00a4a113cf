//! Pickers: dialogs in which a role, a group or a member is chosen from a list, or typed by its name.

use conclave_cluster::state::View;
use serde::Deserialize;

use super::end_field::EndField;
use super::members::{FieldInput, quoted};
use super::page::Page;
use crate::app::permit::{ReadGroups, ReadRoles};
use crate::domain::authority::permission;
use crate::domain::group::{self, Group};
use crate::domain::role::{self, Role};
use crate::domain::search::Search;
use crate::domain::{GroupId, Rejection, Stored, directory};
use crate::http::problem::Problem;
use crate::http::query::all_pairs;

/// A form with one field. After an error, the page shows it in place, because only a script could open the dialog.
pub(super) struct Picker {
    /// The URL of the form.
    pub(super) to: String,
    pub(super) texts: &'static Texts,
    pub(super) input: FieldInput,
    pub(super) picks: Vec<Pick>,
    /// For lists that are too long to send: the URL that has the picks for a typed text, which is appended.
    pub(super) search: Option<String>,
    /// The notice that the list lacks some groups or roles.
    pub(super) cut: Option<&'static str>,
    /// The end date of a new membership. The picks then belong to the form of the fields.
    pub(super) end: Option<EndField>,
}

/// The query with which a picker of groups or roles asks its page for other picks.
#[derive(Deserialize)]
struct Typed {
    pick: Option<String>,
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
/// The number of roles or groups that a page searches for a typed text.
const SEARCHED: usize = 5_000;

pub(super) const GROUPS_CUT: &str = "Only the first 200 groups by name are listed.";
const ROLES_CUT: &str = "Only the first 200 roles by name are listed.";

/// The notice for a list of groups, if the user may see more than it has. The length of the list does not tell, because most
/// lists leave out groups that cannot be chosen.
pub(super) fn groups_cut(page: &Page<'_>) -> Result<Option<&'static str>, Problem> {
    let Ok(listing) = page.caller.authorize_listing::<ReadGroups>(page.view, page.view) else {
        return Ok(None);
    };
    Ok((listing.groups(None, MAX_PICKS + 1)?.len() > MAX_PICKS).then_some(GROUPS_CUT))
}

/// The same for roles.
pub(super) fn roles_cut(page: &Page<'_>) -> Result<Option<&'static str>, Problem> {
    let Ok(listing) = page.caller.authorize_listing::<ReadRoles>(page.view, page.view) else {
        return Ok(None);
    };
    Ok((listing.roles(None, MAX_PICKS + 1)?.len() > MAX_PICKS).then_some(ROLES_CUT))
}

/// The text for which a picker asks for picks; empty if it does not.
pub(super) fn typed_text(page: &Page<'_>) -> Result<String, Problem> {
    Ok(page.call.query::<Typed>()?.pick.unwrap_or_default())
}

/// What was chosen in a picker whose field has one of these names. A pick follows the text that was typed to find it.
pub(super) fn chosen(page: &Page<'_>, names: &[&str]) -> Result<String, Problem> {
    let mut pairs = all_pairs(page.call.form_text()?).into_iter();
    Ok(pairs.rfind(|(name, _)| names.contains(&name.as_str())).map(|(_, text)| text).unwrap_or_default())
}

/// The first rows whose names match a text. `read` gets the number of rows to read.
fn read_matching<T>(
    text: &str,
    read: impl Fn(usize) -> Result<Vec<Stored<T>>, Rejection>,
    name_of: impl Fn(&T) -> &str,
) -> Result<Vec<Stored<T>>, Rejection> {
    let search = Search::new(text);
    let rows = read(if text.is_empty() { MAX_PICKS } else { SEARCHED })?;
    Ok(rows.into_iter().filter(|row| search.matches(name_of(&row.value))).take(MAX_PICKS).collect())
}

/// The first roles; none if the user may not see them.
pub(super) fn roles(page: &Page<'_>) -> Result<Vec<Pick>, Problem> {
    if !page.holds(permission::READ_ROLES)? {
        return Ok(Vec::new());
    }
    Ok(role::list(page.view, page.account, None, MAX_PICKS)?.into_iter().map(role_pick).collect())
}

/// Those of the first roles that the user may see and give to others.
pub(super) fn assignable_roles(page: &Page<'_>) -> Result<Vec<Pick>, Problem> {
    assignable_matching(page, page.view, "")
}

/// The same for the roles that match a text, in the rows of any revision.
pub(super) fn assignable_matching(page: &Page<'_>, view: &View, text: &str) -> Result<Vec<Pick>, Problem> {
    let Ok(listing) = page.caller.authorize_listing::<ReadRoles>(page.view, view) else {
        return Ok(Vec::new());
    };
    let found = read_matching::<Role>(text, |limit| listing.roles(None, limit), |role| role.name.as_str())?;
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

/// The first groups by name; none if the user may not see them.
pub(super) fn groups(page: &Page<'_>) -> Result<Vec<Pick>, Problem> {
    if !page.holds(permission::READ_GROUPS)? {
        return Ok(Vec::new());
    }
    listed_groups(page)
}

/// The same, but a manager gets the groups that they manage.
pub(super) fn listed_groups(page: &Page<'_>) -> Result<Vec<Pick>, Problem> {
    listed_matching(page, "")
}

/// The same for the groups that match a text.
pub(super) fn listed_matching(page: &Page<'_>, text: &str) -> Result<Vec<Pick>, Problem> {
    let Ok(listing) = page.caller.authorize_listing::<ReadGroups>(page.view, page.view) else {
        return Ok(Vec::new());
    };
    let found =
        read_matching::<Group>(text, |limit| listing.groups_by_name(limit), |group| group.name.as_str())?;
    Ok(found.into_iter().map(group_pick).collect())
}

pub(super) fn group_pick(row: Stored<Group>) -> Pick {
    Pick {
        value: row.value.id.to_string(),
        name: row.value.name.to_string(),
        about: row.value.description.map(String::from).unwrap_or_default(),
    }
}

/// The first groups, without those whose members a directory sets.
pub(super) fn joinable_groups(page: &Page<'_>) -> Result<Vec<Pick>, Problem> {
    joinable_matching(page, "")
}

/// The same for the groups that match a text.
pub(super) fn joinable_matching(page: &Page<'_>, text: &str) -> Result<Vec<Pick>, Problem> {
    if !page.holds(permission::READ_GROUPS)? {
        return Ok(Vec::new());
    }

    let mut joinable = Vec::new();
    for pick in listed_matching(page, text)? {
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

    let searching = page.app.scans.run(account, move || -> Result<_, Rejection> {
        let (mut groups, mut roles) = (Vec::new(), Vec::new());
        if reads_groups {
            groups = first_matches::<Stored<Group>>(
                |last| {
                    group::list_by_name(&rows, account, last.map(|row| row.value.name.as_str()), MAX_PICKS)
                },
                |row| search.matches(row.value.name.as_str()),
            )?;
        }
        if reads_roles {
            roles = first_matches::<Stored<Role>>(
                |last| role::list(&rows, account, last.map(|row| &row.value.name), MAX_PICKS),
                |row| search.matches(row.value.name.as_str()),
            )?;
        }
        let groups: Vec<Pick> = groups.into_iter().map(group_pick).collect();
        Ok((groups, roles.into_iter().map(role_pick).collect::<Vec<_>>()))
    });
    Ok(searching.await??)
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
    fn the_notices_state_the_limit() {
        assert!([GROUPS_CUT, ROLES_CUT].iter().all(|text| text.contains(&format!(" {MAX_PICKS} "))));
    }

    #[test]
    fn the_limit_applies_to_matches() {
        let read_after = |last: Option<&usize>| Ok((last.map_or(0, |n| n + 1)..1_000).take(150).collect());
        assert_eq!(first_matches(read_after, |n| *n == 999).unwrap(), [999]);
        assert_eq!(first_matches(read_after, |_| true).unwrap(), (0..MAX_PICKS).collect::<Vec<_>>());
    }
}
