//! A user in a list: name, status, groups, roles, MFA and last sign-in.

use crate::app::user_list::{AttributeTexts, locked_until};
use crate::domain::factor::{self, Factor};
use crate::domain::search::Search;
use crate::domain::user::{User, deletion};
use crate::domain::{AccountId, Principal, Read, Timestamp, UserId, effective, group, lockout, membership};
use crate::http::problem::Problem;
use crate::members::{called, email_or_login};
use crate::time::Moment;

pub(crate) struct Row {
    pub(crate) id: UserId,
    pub(crate) name: String,
    /// The email address or the username, unless it is the display name.
    pub(crate) login: String,
    pub(crate) status: Status,
    /// The user's direct groups, sorted by name.
    pub(super) groups: Vec<String>,
    /// Direct roles come first.
    pub(super) roles: Vec<RoleTag>,
    /// The icon and the name of the strongest factor.
    pub(super) factor: Option<(&'static str, &'static str)>,
    pub(super) last: Option<Moment>,
    /// The end date, unless it has passed. Only the list of users fills it in.
    pub(super) end: Option<Moment>,
    /// The attributes by which a search has found the user.
    pub(crate) found_by: Vec<String>,
    /// One for each attribute column.
    pub(super) cells: Vec<String>,
}

/// Whether a user can sign in.
#[derive(Clone, Copy)]
pub(crate) struct Status {
    /// The CSS class.
    pub(crate) tone: &'static str,
    pub(crate) label: &'static str,
}

pub(super) struct RoleTag {
    pub(super) name: String,
    /// Whether the user has the role only through a group.
    pub(super) is_inherited: bool,
}

impl Row {
    pub(crate) fn new(
        rows: &dyn Read,
        account: AccountId,
        user: &User,
        now: Timestamp,
    ) -> Result<Self, Problem> {
        let principal = Principal::User(user.id);
        let mut groups = Vec::new();
        for id in group::groups_of(rows, account, &principal)? {
            groups.extend(group::find(rows, account, id)?.map(|row| row.value.name.to_string()));
        }
        groups.sort_by_cached_key(|name| name.to_lowercase());

        let mut roles = Vec::new();
        for role in effective::roles_of(rows, account, &principal)? {
            let is_inherited = !membership::is_member(rows, account, &principal, &role);
            roles.push(RoleTag { name: role.to_string(), is_inherited });
        }
        roles.sort_by_key(|role| role.is_inherited);

        let factors = factor::usable(rows, account, user.id)?;
        let name = called(user);
        let login = email_or_login(user);
        Ok(Self {
            id: user.id,
            login: if login == name { String::new() } else { login },
            name,
            status: Status::of(rows, account, user, now)?,
            groups,
            roles,
            factor: match factors.len() {
                0 => None,
                _ if factors.iter().any(Factor::is_passkey) => Some(("passkey", "Passkey")),
                _ if factors.iter().any(Factor::is_active_totp) => Some(("phone", "Authenticator")),
                _ if factors.iter().any(|factor| factor.active_phone().is_some()) => Some(("chat", "SMS")),
                _ => Some(("key", "Security key")),
            },
            last: lockout::find(rows, account, user.id)?.last_success.map(|at| Moment::new(at, now)),
            end: None,
            found_by: Vec::new(),
            cells: Vec::new(),
        })
    }

    /// Says why a search has found the user, unless the names show that.
    pub(crate) fn explain(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        user: &User,
        search: &Search,
    ) -> Result<(), Problem> {
        if !search.matches_user(user) {
            self.found_by = AttributeTexts::read(rows, account, user.id)?.explain(search);
            self.found_by.truncate(3);
        }
        Ok(())
    }

    /// A list names only the first role, so that should be the one that it is filtered by.
    pub(super) fn put_role_first(&mut self, name: Option<&str>) {
        self.roles.sort_by_key(|role| Some(role.name.as_str()) != name);
    }
}

impl Status {
    pub(crate) fn of(
        rows: &dyn Read,
        account: AccountId,
        user: &User,
        now: Timestamp,
    ) -> Result<Self, Problem> {
        let (tone, label) = if deletion::find(rows, account, user.id)?.is_some() {
            ("off", "Deleted")
        } else if !user.is_active() {
            ("off", "Disabled")
        } else if locked_until(rows, account, user.id, now)?.is_some() {
            ("bad", "Locked")
        } else {
            ("good", "Active")
        };
        Ok(Self { tone, label })
    }
}
