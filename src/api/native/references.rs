//! Resolves the groups, roles and users that a field of a request names. An unknown one is a 400 with that field.

use conclave_cluster::state::View;

use crate::app::Caller;
use crate::domain::mail::invitation::MAX_GROUPS;
use crate::domain::{
    AccountId, GroupId, Principal, Read, Rejection, RoleName, ServiceId, UserId, group, named,
};
use crate::http::problem::Problem;

/// Where names are looked up. An import has no caller.
#[derive(Clone, Copy)]
pub(super) struct Names<'r> {
    pub(super) rows: &'r dyn Read,
    pub(super) account: AccountId,
    /// The principal that `me` stands for.
    pub(super) me: Option<Principal>,
}

impl<'r> Names<'r> {
    pub(super) fn of(rows: &'r View, caller: &Caller) -> Self {
        Self { rows, account: caller.account(), me: Some(caller.principal()) }
    }

    pub(super) fn group(self, text: &str, field: &str) -> Result<GroupId, Problem> {
        let Self { rows, account, .. } = self;
        let by_id = text.parse().ok().map(|id| group::find(rows, account, id)).transpose()?.flatten();
        let found = match (by_id, group::parse_name(text.trim())) {
            (None, Ok(name)) => group::find_named(rows, account, name.as_str())?,
            (found, _) => found,
        };
        found.map(|row| row.value.id).ok_or_else(|| unknown("group", text, field))
    }

    pub(super) fn user(self, text: &str, field: &str) -> Result<UserId, Problem> {
        match named::user(self.rows, self.account, self.me, text).map_err(super::not_named) {
            Ok(id) if Principal::User(id).exists(self.rows, self.account)? => Ok(id),
            Err(problem) if problem.code() != "not_found" => Err(problem),
            Ok(_) | Err(_) => Err(unknown("user", text, field)),
        }
    }

    pub(super) fn service(self, text: &str) -> Result<ServiceId, Problem> {
        named::service(self.rows, self.account, self.me, text).map_err(super::not_named)
    }
}

/// A group by its ID or name.
pub fn group(rows: &View, account: AccountId, text: &str, field: &str) -> Result<GroupId, Problem> {
    Names { rows, account, me: None }.group(text, field)
}

/// The same, or by its ID an organization or one of its groups. A slug could be the name of a group too.
pub fn any_group(rows: &View, account: AccountId, text: &str, field: &str) -> Result<GroupId, Problem> {
    match text.parse() {
        Ok(id) if group::find_any(rows, account, id)?.is_some() => Ok(id),
        Ok(_) | Err(_) => group(rows, account, text, field),
    }
}

/// The field `groups` of a new user or an invitation, without duplicates.
pub fn initial_groups(rows: &View, account: AccountId, texts: &[String]) -> Result<Vec<GroupId>, Problem> {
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
pub(crate) fn role(text: &str, field: &str) -> Result<RoleName, Problem> {
    RoleName::parse(text).map_err(|_| unknown("role", text, field))
}

/// A user by ID, username or email address.
pub fn user(rows: &View, caller: &Caller, text: &str, field: &str) -> Result<UserId, Problem> {
    Names::of(rows, caller).user(text, field)
}

pub(super) fn unknown(noun: &str, text: &str, field: &str) -> Problem {
    let shown: String = text.chars().take(200).collect();
    Rejection::invalid(field, &format!("there is no {noun} `{}`", shown.escape_debug())).into()
}
