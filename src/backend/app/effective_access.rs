//! Who has access, why, and who granted it, as one caller may see it. The API, the console and the CSV files all read it here.
//!
//! [`crate::domain::effective`] knows the IDs. This module adds names, status and MFA, filters and pages, and the permissions:
//!
//! | to see | a caller needs `iam:users:read`, and |
//! |---|---|
//! | the users of an application | `iam:clients:read` |
//! | the users of a group or role, or its name in a path | `iam:groups:read` or `iam:roles:read`, or to manage it by name |
//! | the administrators | `iam:roles:read` |
//! | the service accounts and SCIM clients among them | also `iam:service-accounts:read` and `iam:settings:read` |
//! | the name of a service account, directory or provider that granted a step | the permission to read it |
//! | the names of a user's applications | nothing else |
//!
//! # Why the names of applications need no permission of their own
//! A help desk must answer "why can't she open the wiki?", and has no business with the settings of clients. The names are those
//! that the user sees at each sign-in.

mod export;
mod machines;
mod names;
mod path;
mod profile;
mod user_access;
mod visibility;

use std::sync::Arc;

use conclave_cluster::state::View;

use super::dates::Ahead;
use super::indexes::Indexes;
use super::permit::ReadUsers;
use super::read_budget::{has_room, run_optional};
use super::scans::Scans;
use super::user_list::Wanted;
use super::{App, Caller, Failure, Permit};
use crate::domain::effective::{self, Audience, Entitlement, MAX_LISTED_STEPS, PathGoal, Roster, Tracer};
use crate::domain::offboarding::last_use;
use crate::domain::openid::client::{self, ClientId};
use crate::domain::user::{self, User};
use crate::domain::{AccountId, Noun, Rejection, Timestamp, UserId, group, role};
pub use export::Report;
pub use machines::{ListedMachine, MachineKind};
pub use path::{GrantedBy, GrantorKind, Item, Kind, Path, Step, Via};
pub use profile::{Mfa, Profile, Status};
pub use user_access::{ApplicationDetails, Holding, UserAccess};
use visibility::Visibility;

/// Reads effective access for one caller, from the rows of one revision.
#[derive(Clone, Debug)]
pub struct AccessReader {
    caller: Caller,
    permit: Permit<ReadUsers>,
    visibility: Visibility,
    now: Timestamp,
    /// Converts stored deadlines to dates.
    ahead: Ahead,
    scans: Scans,
    indexes: Arc<Indexes>,
}

/// Users in the order of their IDs.
#[derive(Clone, Debug, Default)]
pub struct UserPage {
    pub users: Vec<ListedUser>,
    /// The next page starts after this ID. A page can be short or empty and still have one.
    pub next: Option<UserId>,
}

/// A user of an audience.
#[derive(Clone, Debug)]
pub struct ListedUser {
    pub profile: Profile,
    /// Never empty. The shortest comes first.
    pub paths: Vec<Path>,
    /// The user has too many paths for a page, so only one is listed.
    pub are_paths_cut: bool,
    /// In the list of an application: the last known sign-in to it. Only the day is exact.
    pub last_used: Option<Timestamp>,
}

/// The most users that a page with a filter examines.
const MAX_EXAMINED: usize = 2_000;
/// The steps of a second attempt, after the first has exceeded the read budget.
const FEW_STEPS: usize = 1_000;

/// The value of [`Wanted::unused_in`] for the parameter `unused_days` of a list.
pub fn parse_unused_days(audience: &Audience, days: &str) -> Result<(ClientId, u64), Rejection> {
    let Audience::Of(Entitlement::Application(client)) = audience else {
        return Err(Rejection::invalid("unused_days", "applies only to the users of an application"));
    };
    let days = days.parse().map_err(|_| Rejection::invalid("unused_days", "must be a number of days"))?;
    Ok((client.clone(), days))
}

impl AccessReader {
    /// The permissions are those in `newest`, even if `rows` are older.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`] without `iam:users:read`.
    pub fn new(app: &App, caller: &Caller, newest: &View, rows: &View) -> Result<Self, Failure> {
        Ok(Self {
            caller: caller.clone(),
            permit: caller.authorize(newest, rows)?,
            visibility: Visibility::of(caller, newest)?,
            now: app.now(rows),
            ahead: app.ahead(rows).in_minutes(),
            scans: app.scans.clone(),
            indexes: Arc::clone(&app.indexes),
        })
    }

    pub const fn caller(&self) -> &Caller {
        &self.caller
    }

    pub fn may_list(&self, audience: &Audience) -> bool {
        self.visibility.authorize(audience).is_ok()
    }

    /// At most `limit` users of the audience who follow `after` and match the filter.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`]; [`Rejection::NotFound`] if there is no such application, group or role.
    pub async fn list_users(
        &self,
        audience: &Audience,
        filter: &Wanted,
        after: Option<UserId>,
        limit: usize,
    ) -> Result<UserPage, Failure> {
        let (audience, filter) = (audience.clone(), filter.clone());
        self.read_in_background(move |reader, max_steps| match reader.open_roster(&audience)? {
            Some(roster) => {
                reader.read_page(&roster, (&audience, &filter), after, limit, max_steps, &has_room)
            }
            None => Ok(UserPage::default()),
        })
        .await
    }

    /// The user's applications, and those groups and roles that the caller may read.
    ///
    /// # Errors
    /// [`Rejection::NotFound`] if there is no such user.
    pub async fn access_of(&self, user: UserId) -> Result<UserAccess, Failure> {
        self.read_in_background(move |reader, max_steps| reader.read_user_access(user, max_steps)).await
    }

    const fn rows(&self) -> &View {
        self.permit.rows()
    }

    const fn account(&self) -> AccountId {
        self.permit.account()
    }

    /// Thousands of groups can take too long for a thread that also serves other requests. `read` gets the most steps.
    async fn read_in_background<T: Send + 'static>(
        &self,
        read: impl Fn(&Self, usize) -> Result<T, Rejection> + Send + 'static,
    ) -> Result<T, Failure> {
        let reader = self.clone();
        let scan = move || {
            run_optional(|| read(&reader, MAX_LISTED_STEPS)).unwrap_or_else(|| read(&reader, FEW_STEPS))
        };
        Ok(self.scans.run(self.account(), scan).await??)
    }

    /// Authorizes the caller, and returns whether the audience can have users. A machine-to-machine client has none, although no
    /// rule keeps anybody out.
    fn check_audience(&self, audience: &Audience) -> Result<bool, Rejection> {
        self.visibility.authorize(audience)?;

        let (rows, account) = (self.rows(), self.account());
        match audience {
            Audience::Of(Entitlement::Application(id)) => {
                let client = client::find(rows, account, id)?.ok_or(Rejection::NotFound(Noun::Client))?;
                effective::is_application(rows, account, &client.value)
            }
            Audience::Of(Entitlement::Group(id)) => {
                group::find(rows, account, *id)?.map(|_| true).ok_or(Rejection::NotFound(Noun::Group))
            }
            Audience::Of(Entitlement::Role(name)) => {
                role::find(rows, account, name)?.map(|_| true).ok_or(Rejection::NotFound(Noun::Role))
            }
            Audience::Of(Entitlement::Root | Entitlement::Operator) | Audience::Administrators => Ok(true),
        }
    }

    fn open_roster(&self, audience: &Audience) -> Result<Option<Roster<'_>>, Rejection> {
        let has_users = self.check_audience(audience)?;
        has_users.then(|| Roster::with_eligible(self.rows(), self.account(), audience)).transpose()
    }

    fn read_page(
        &self,
        roster: &Roster<'_>,
        (audience, filter): (&Audience, &Wanted),
        after: Option<UserId>,
        limit: usize,
        mut steps_left: usize,
        may_continue: &dyn Fn() -> bool,
    ) -> Result<UserPage, Rejection> {
        // One user more than the page holds shows whether another page follows.
        let most = if filter.is_empty() { limit + 1 } else { MAX_EXAMINED.max(limit + 1) };
        // A search of all names finds one person among a million at once. Walking the audience would take hundreds of pages.
        let candidates: Vec<UserId> = match filter.indexed_search() {
            Some(text) => {
                let names = self.indexes.names(self.rows(), self.account())?;
                names.search(text, after).take(most).map(|hit| hit.id).collect()
            }
            None => roster.page(after, most)?,
        };
        let has_more = candidates.len() == most;

        let goal = PathGoal::Audience(audience.clone());
        let mut page = UserPage::default();
        for id in candidates {
            if page.next.is_some() && !may_continue() {
                return Ok(page);
            }
            if let Some(user) = self.describe_match(id, &goal, filter, &mut steps_left)? {
                // A page of its own may have room for all paths.
                if page.users.len() == limit || (user.are_paths_cut && !page.users.is_empty()) {
                    return Ok(page);
                }
                page.users.push(user);
            }
            page.next = Some(id);
        }
        Ok(UserPage { next: page.next.filter(|_| has_more), ..page })
    }

    /// `None` unless the user matches the filter and is in the audience.
    fn describe_match(
        &self,
        id: UserId,
        goal: &PathGoal,
        filter: &Wanted,
        steps_left: &mut usize,
    ) -> Result<Option<ListedUser>, Rejection> {
        let (rows, account) = (self.rows(), self.account());
        let Some(user) = self.find_user(id)? else { return Ok(None) };
        if !filter.has(rows, account, &user, self.now)? {
            return Ok(None);
        }

        let tracer = Tracer::with_eligible(rows, account, id)?;
        let all = tracer.list_paths(goal, steps_left)?;
        let are_paths_cut = all.is_none();
        let paths = self.name_paths(match all {
            Some(all) => all,
            None => Vec::from_iter(tracer.find_path(goal)?),
        })?;
        if paths.is_empty() {
            return Ok(None);
        }

        let profile = Profile::read(rows, account, user, self.now)?;
        Ok(Some(ListedUser { profile, paths, are_paths_cut, last_used: self.find_last_use(id, goal)? }))
    }

    /// `None` also if the goal is no application.
    fn find_last_use(&self, user: UserId, goal: &PathGoal) -> Result<Option<Timestamp>, Rejection> {
        let PathGoal::Audience(Audience::Of(Entitlement::Application(client))) = goal else {
            return Ok(None);
        };
        last_use::find(self.rows(), self.account(), user, client)
    }

    /// `None` for a user who is deleted for good.
    fn find_user(&self, id: UserId) -> Result<Option<User>, Rejection> {
        let found = user::find(self.rows(), self.account(), id)?.map(|row| row.value);
        Ok(found.filter(|user| user.status != user::UserStatus::Deleted))
    }
}
