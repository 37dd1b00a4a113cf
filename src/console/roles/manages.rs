//! What the holders of a role manage: the fields in the role's form, and the panel on its page.

use std::collections::BTreeSet;

use crate::api::native::references;
use crate::controls::words;
use crate::domain::authority::permission;
use crate::domain::delegation::{self, MAX_MANAGED, Manages};
use crate::domain::{GroupId, RoleName, group};
use crate::forms::Errors;
use crate::http::problem::Problem;
use crate::members::{find_role, quoted};
use crate::page::Page;

/// The values of the field `manages`, other than the empty one.
const ALL: &str = "all";
const NAMED: &str = "named";

pub(super) struct ManagesPanel {
    pub(super) is_all: bool,
    pub(super) roles: Vec<RoleName>,
    /// Each group with its name, or with its ID for a user who may not read groups.
    pub(super) groups: Vec<(GroupId, String)>,
}

impl ManagesPanel {
    /// `None` if the role manages nothing.
    pub(super) fn new(page: &Page<'_>, role: &RoleName) -> Result<Option<Self>, Problem> {
        Ok(match delegation::of_role(page.view, page.account, role)? {
            None => None,
            Some(Manages::All) => Some(Self { is_all: true, roles: Vec::new(), groups: Vec::new() }),
            Some(Manages::Named { roles, groups }) => Some(Self {
                is_all: false,
                roles: roles.into_iter().collect(),
                groups: named(page, &groups)?,
            }),
        })
    }
}

fn named(page: &Page<'_>, ids: &BTreeSet<GroupId>) -> Result<Vec<(GroupId, String)>, Problem> {
    let (may_read, mut groups) = (page.holds(permission::READ_GROUPS)?, Vec::new());
    for id in ids {
        let name = group::find(page.view, page.account, *id)?.map(|row| row.value.name.to_string());
        let name = name.filter(|_| may_read);
        groups.push((*id, name.unwrap_or_else(|| id.to_string())));
    }
    groups.sort_by_cached_key(|(_, name)| name.to_lowercase());
    Ok(groups)
}

/// The texts of the fields `manages`, `manages_roles` and `manages_groups`.
pub(super) fn texts(page: &Page<'_>, manages: Option<&Manages>) -> Result<[String; 3], Problem> {
    Ok(match manages {
        None => Default::default(),
        Some(Manages::All) => [ALL.to_owned(), String::new(), String::new()],
        Some(Manages::Named { roles, groups }) => {
            let roles: Vec<&str> = roles.iter().map(RoleName::as_str).collect();
            let groups: Vec<String> = named(page, groups)?.iter().map(|(id, _)| id.to_string()).collect();
            [NAMED.to_owned(), roles.join("\n"), groups.join("\n")]
        }
    })
}

/// The value of these three fields. The inner error is that of the first invalid one.
pub(super) fn parse(
    page: &Page<'_>,
    [kind, role_names, group_names]: [&str; 3],
) -> Result<Result<Option<Manages>, Errors>, Problem> {
    if kind.is_empty() && !(role_names.trim().is_empty() && group_names.trim().is_empty()) {
        return Ok(Err(Errors::one("manages", "Choose “Named roles and groups”, or clear the lists below.")));
    }
    if kind != NAMED {
        return Ok(Ok((kind == ALL).then_some(Manages::All)));
    }
    let lines = || group_names.lines().map(str::trim).filter(|line| !line.is_empty());
    for (field, count) in [("manages_roles", words(role_names).count()), ("manages_groups", lines().count())]
    {
        if count > MAX_MANAGED {
            return Ok(Err(Errors::one(field, format!("Enter at most {MAX_MANAGED}."))));
        }
    }
    let (rows, mut roles, mut groups) = (page.rows()?, BTreeSet::new(), BTreeSet::new());
    for name in words(role_names) {
        match find_role(page, &rows, name)? {
            Ok(found) => roles.insert(found.value.name),
            Err(input) => return Ok(Err(Errors::one("manages_roles", input.sentence()))),
        };
    }
    for name in lines() {
        let Ok(id) = references::group(&rows, page.account, name, "manages.groups") else {
            return Ok(Err(Errors::one("manages_groups", format!("There is no group {}.", quoted(name)))));
        };
        groups.insert(id);
    }
    Ok(Ok(Some(Manages::Named { roles, groups })))
}
