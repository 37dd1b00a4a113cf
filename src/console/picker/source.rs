//! What pickers offer, as far as the signed-in user may see it.

use serde::Deserialize;

use crate::app::first::ADMIN;
use crate::app::permit::{Listing, ReadGroups, ReadRoles};
use crate::domain::authority::permission;
use crate::domain::group::Group;
use crate::domain::openid::client::{self, Client, ClientId};
use crate::domain::role::Role;
use crate::domain::search::Search;
use crate::domain::service::{self, ServiceAccount};
use crate::domain::{GroupId, Principal, Rejection, RoleName, Stored, directory};
use crate::http::problem::Problem;
use crate::listed::find_matches;
use crate::members::{Names, Somebody, by_key};
use crate::page::Page;
use crate::search::users_named;

/// The value of a user or group is its ID, and that of a role its name. A source with several kinds adds a prefix: `group/ID`.
#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Source {
    #[default]
    Users,
    Groups,
    /// Groups whose members a directory sets are disabled.
    JoinableGroups,
    Roles,
    /// Roles that the user may not give to others are disabled.
    AssignableRoles,
    /// Users and service accounts.
    Members,
    /// Groups, users and service accounts.
    Grantees,
    /// Groups, roles and users.
    Assignees,
    /// By client ID.
    Applications,
}

/// An entry of a picker.
#[derive(Clone)]
pub(crate) struct Pick {
    pub(crate) value: String,
    pub(crate) name: String,
    /// The description, or why it is disabled.
    pub(super) about: String,
    pub(super) is_disabled: bool,
}

#[derive(Clone, Default)]
pub(super) struct Matches {
    /// What was searched.
    pub(super) text: String,
    pub(super) picks: Vec<Pick>,
    pub(super) has_more: bool,
    /// Whether all kinds of the source were searched.
    pub(super) is_searched: bool,
}

/// The maximum number of matching groups, of roles, and of service accounts.
const SHOWN: usize = 25;
const ABOUT_ADMIN: &str = "Built in. Has every permission, also in all applications.";

impl Source {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Users => "users",
            Self::Groups => "groups",
            Self::JoinableGroups => "joinable-groups",
            Self::Roles => "roles",
            Self::AssignableRoles => "assignable-roles",
            Self::Members => "members",
            Self::Grantees => "grantees",
            Self::Assignees => "assignees",
            Self::Applications => "applications",
        }
    }

    /// A permission that makes it visible.
    pub(super) const fn permission(self) -> &'static str {
        match self {
            Self::Groups | Self::JoinableGroups => permission::READ_GROUPS,
            Self::Roles | Self::AssignableRoles => permission::READ_ROLES,
            Self::Applications => permission::READ_CLIENTS,
            Self::Users | Self::Members | Self::Grantees | Self::Assignees => permission::READ_USERS,
        }
    }

    pub(super) fn is_visible(self, page: &Page<'_>) -> Result<bool, Problem> {
        Ok(page.holds(self.permission())?
            || (self.has_services() && page.holds(permission::READ_SERVICES)?)
            || self.groups(page).is_some()
            || self.roles(page).is_some())
    }

    /// The entry with this value. A source of groups alone also finds one by its name.
    pub(crate) fn find(self, page: &Page<'_>, value: &str) -> Result<Option<Pick>, Problem> {
        if value.is_empty() {
            return Ok(None);
        }
        if self == Self::Applications {
            return Ok(find_application(page, value)?.map(|row| Pick::of_application(&row.value)));
        }
        let after = |prefix: &str| if self.has_users() { value.strip_prefix(prefix) } else { Some(value) };

        if let Some((listing, text)) = self.groups(page).zip(after("group/")) {
            let found = match text.parse::<GroupId>() {
                Ok(id) => listing.find_group(id)?,
                Err(_) => listing.group_named(text)?,
            };
            return found.map(|row| self.pick_group(page, &row.value)).transpose();
        }
        if let Some((listing, text)) = self.roles(page).zip(after("role/")) {
            return Ok(listing.role_named(text)?.map(|row| self.pick_role(&row.value)));
        }

        let principal =
            if self == Self::Users { value.parse().ok().map(Principal::User) } else { by_key(value) };
        let Some(principal) = principal.filter(|_| self.has_users()) else { return Ok(None) };
        let person = Names::new(page)?.of(&principal)?;
        Ok(person.page.is_some().then(|| self.pick_person(person)))
    }

    /// The first groups and roles whose names or descriptions match, without the values in `taken`.
    pub(super) fn search(self, page: &Page<'_>, text: &str, taken: &[String]) -> Result<Matches, Problem> {
        let search = Search::new(text);
        let is_match = |pick: &Pick| {
            search.matches(&format!("{} {}", pick.name, pick.about)) && !taken.contains(&pick.value)
        };
        let mut matches =
            Matches { text: text.to_owned(), is_searched: !self.has_users(), ..Matches::default() };

        if self == Self::Applications && page.holds(permission::READ_CLIENTS)? {
            let found = matches.read_first::<Stored<Client>>(
                find_application(page, text)?.as_ref(),
                |last, size| client::list(page.view, page.account, last.map(|row| &row.value.id), size),
                |row| is_match(&Pick::of_application(&row.value)),
            )?;
            matches.picks.extend(found.iter().map(|row| Pick::of_application(&row.value)));
        }

        if let Some(listing) = self.groups(page) {
            let found = matches.read_first::<Stored<Group>>(
                listing.group_named(text)?.as_ref(),
                |last, size| listing.groups_by_name(last.map(|row| row.value.name.as_str()), size),
                |row| is_match(&self.describe_group(&row.value)),
            )?;
            for row in found {
                matches.picks.push(self.pick_group(page, &row.value)?);
            }
        }

        if let Some(listing) = self.roles(page) {
            let mut found = matches.read_first::<Stored<Role>>(
                listing.role_named(text)?.as_ref(),
                |last, size| listing.roles(last.map(|row| &row.value.name), size),
                |row| is_match(&self.pick_role(&row.value)),
            )?;
            // It comes first by name, and is rarely the right choice.
            found.sort_by_key(|row| is_built_in_admin(&row.value));

            let assignable = (self == Self::AssignableRoles)
                .then(|| page.caller.assignable(page.view, &found))
                .transpose()?;
            for row in found {
                let pick = self.pick_role(&row.value);
                let is_allowed = assignable.as_ref().is_none_or(|names| names.contains(&row.value.name));
                matches.picks.push(if is_allowed {
                    pick
                } else {
                    pick.disable("It grants more than you may assign.")
                });
            }
        }
        Ok(matches)
    }

    /// Completes [`Self::search`] with users and service accounts.
    pub(super) async fn add_people(
        self,
        page: &Page<'_>,
        matches: &mut Matches,
        taken: &[String],
    ) -> Result<(), Problem> {
        let mut found = Vec::new();
        if self.has_users() && page.holds(permission::READ_USERS)? {
            let permit = page.current_permit()?;
            let (users, has_more) = users_named(page, &permit, &matches.text).await?;
            found.extend(users.iter().map(|row| Principal::User(row.value.id)));
            matches.has_more |= has_more;
        }
        if self.has_services() && page.holds(permission::READ_SERVICES)? {
            let search = Search::new(&matches.text);
            let services = matches.read_first::<Stored<ServiceAccount>>(
                None,
                |last, size| service::list(page.view, page.account, last.map(|row| row.value.id), size),
                |row| search.matches(row.value.name.as_str()),
            )?;
            found.extend(services.iter().map(|row| Principal::Service(row.value.id)));
        }

        let names = Names::new(page)?;
        for principal in found {
            let pick = self.pick_person(names.of(&principal)?);
            if !taken.contains(&pick.value) {
                matches.picks.push(pick);
            }
        }
        matches.is_searched = true;
        Ok(())
    }

    const fn has_users(self) -> bool {
        matches!(self, Self::Users | Self::Members | Self::Grantees | Self::Assignees)
    }

    const fn has_services(self) -> bool {
        matches!(self, Self::Members | Self::Grantees)
    }

    fn groups(self, page: &Page<'_>) -> Option<Listing<ReadGroups>> {
        if !matches!(self, Self::Groups | Self::JoinableGroups | Self::Grantees | Self::Assignees) {
            return None;
        }
        page.caller.authorize_listing(page.view, page.view).ok()
    }

    fn roles(self, page: &Page<'_>) -> Option<Listing<ReadRoles>> {
        if !matches!(self, Self::Roles | Self::AssignableRoles | Self::Assignees) {
            return None;
        }
        page.caller.authorize_listing(page.view, page.view).ok()
    }

    fn describe_group(self, group: &Group) -> Pick {
        let about = group.description.as_ref().map_or_default(ToString::to_string);
        self.mark_kind("Group", Pick::new(group.id.to_string(), group.name.to_string(), about))
    }

    fn pick_group(self, page: &Page<'_>, group: &Group) -> Result<Pick, Problem> {
        let pick = self.describe_group(group);
        if self == Self::JoinableGroups
            && let Some(id) = directory::groups::manager_of(page.view, page.account, group.id)?
            && let Some(row) = directory::find(page.view, page.account, id)?
        {
            let protocol = if row.value.ldap_provider().is_some() { "LDAP" } else { "SCIM" };
            return Ok(pick
                .disable(&format!("Managed by {} ({protocol}). Change its members there.", row.value.name)));
        }
        Ok(pick)
    }

    fn pick_role(self, role: &Role) -> Pick {
        let about = if is_built_in_admin(role) {
            ABOUT_ADMIN.to_owned()
        } else {
            role.description.as_ref().map_or_default(ToString::to_string)
        };
        self.mark_kind("Role", Pick { about, ..Pick::of_role(&role.name) })
    }

    fn pick_person(self, person: Somebody) -> Pick {
        Pick::new(if self == Self::Users { person.id } else { person.key }, person.name, person.about)
    }

    /// Tells a group or role from the other kinds of this source, if it has any.
    fn mark_kind(self, kind: &str, pick: Pick) -> Pick {
        if !self.has_users() {
            return pick;
        }
        let about = if pick.about.is_empty() { kind.to_owned() } else { format!("{kind} · {}", pick.about) };
        Pick { value: format!("{}/{}", kind.to_lowercase(), pick.value), about, ..pick }
    }
}

impl Pick {
    const fn new(value: String, name: String, about: String) -> Self {
        Self { value, name, about, is_disabled: false }
    }

    pub(crate) fn of_role(name: &RoleName) -> Self {
        Self::new(name.to_string(), name.to_string(), String::new())
    }

    fn of_application(client: &Client) -> Self {
        Self::new(client.id.to_string(), client.name.to_string(), client.id.to_string())
    }

    /// A value that does not exist, or that the user may not see.
    pub(super) fn unknown(value: &str) -> Self {
        let name =
            if value.parse::<GroupId>().is_ok() { format!("group {value:.8}") } else { value.to_owned() };
        Self::new(value.to_owned(), name, String::new())
    }

    fn disable(self, reason: &str) -> Self {
        Self { about: reason.to_owned(), is_disabled: true, ..self }
    }
}

impl Matches {
    /// Reads a list until it has [`SHOWN`] matches. The row with the `exact` name comes first: no longer text could find it.
    fn read_first<T: Clone + PartialEq>(
        &mut self,
        exact: Option<&T>,
        read_after: impl Fn(Option<&T>, usize) -> Result<Vec<T>, Rejection>,
        is_match: impl Fn(&T) -> bool,
    ) -> Result<Vec<T>, Rejection> {
        let mut found: Vec<T> = exact.into_iter().filter(|row| is_match(row)).cloned().collect();
        found.extend(find_matches::<T>(
            SHOWN + 1,
            read_after,
            |row| Ok(exact != Some(row) && is_match(row)),
        )?);

        self.has_more |= found.len() > SHOWN;
        found.truncate(SHOWN);
        Ok(found)
    }
}

/// By its client ID, or by a name that no other has.
fn find_application(page: &Page<'_>, text: &str) -> Result<Option<Stored<Client>>, Problem> {
    if text.is_empty() || !page.holds(permission::READ_CLIENTS)? {
        return Ok(None);
    }
    if let Ok(id) = ClientId::parse(text)
        && let Some(row) = client::find(page.view, page.account, &id)?
    {
        return Ok(Some(row));
    }

    let mut named = find_matches::<Stored<Client>>(
        2,
        |last, size| client::list(page.view, page.account, last.map(|row| &row.value.id), size),
        |row| Ok(row.value.name.as_str().eq_ignore_ascii_case(text)),
    )?;
    Ok(if named.len() == 1 { named.pop() } else { None })
}

fn is_built_in_admin(role: &Role) -> bool {
    role.name.as_str() == ADMIN && role.permissions.iter().any(|one| one.as_str() == permission::EVERYTHING)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_of_10_000_rows_is_found() {
        let read_after =
            |last: Option<&usize>, size: usize| Ok((last.map_or(0, |n| n + 1)..10_000).take(size).collect());
        let mut matches = Matches::default();
        assert_eq!(matches.read_first::<usize>(None, read_after, |n| *n == 9_999).unwrap(), [9_999]);
        assert!(!matches.has_more);

        let found = matches.read_first::<usize>(Some(&9_999), read_after, |_| true).unwrap();
        assert_eq!((found.first(), found.len(), matches.has_more), (Some(&9_999), SHOWN, true));
    }
}
