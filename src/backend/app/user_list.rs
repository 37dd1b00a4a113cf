//! Lists of users: searched, filtered, sorted.
//!
//! # Why a listing reads all users
//! Administrators request any page in any order, and the number of all users, so a [`Listing`] reads all users of the account.
//! Run it as a scan ([`super::scans`]). It keeps only a sort key of each user, and reads the users of the page
//! again.
//!
//! For accounts with more than [`MANY`] users, this takes too long. [`App::list_users_by_number`] then counts and sorts in
//! the node's indexes. Other lists are in the order of logins, begin at a place in that order, and read a limited number of
//! users for each page: [`App::list_users`].
//!
//! # When a search uses the index
//! A text in many names is soon found on the way through the list. Only a text in few names is looked up in the index of names
//! ([`super::indexes`]).

mod attributes;
mod indexed;
mod selection;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::iter::from_fn;
use std::sync::Arc;

use super::indexes::{Indexes, SortKey};
use super::permit::ReadUsers;
use super::read_budget::has_room;
use super::{App, Failure, Permit};
use crate::domain::group::nested;
use crate::domain::mail::approval;
use crate::domain::offboarding::last_use;
use crate::domain::openid::client::ClientId;
use crate::domain::search::Search;
use crate::domain::user::list::{Place, are_more_than, by_login};
use crate::domain::user::{self, User, deletion};
use crate::domain::{
    AccountId, Email, GroupId, Label, Principal, Read, Rejection, RoleName, Stored, Timestamp, UserId,
    effective, factor, group, lockout, membership,
};
pub use attributes::{AttributeCatalog, AttributeColumns, AttributeFilter, AttributeTexts};
use selection::{Key, Selection};

/// The maximum number of users that are searched and sorted as a whole.
pub const MANY: usize = 20_000;

/// The number of users that are read for one part of a longer list.
const LOOKED_AT: usize = if cfg!(test) { 2 } else { 5_000 };
const CHUNK: usize = if cfg!(test) { 2 } else { 512 };
/// The number of users with a searched text that the other filters may refuse for one part.
const MAX_REFUSED: usize = if cfg!(test) { 2 } else { MANY };

/// The filters of a list: a user must match all of them.
#[derive(Clone, Debug, Default)]
pub struct Wanted {
    /// Words in the name, the email address, or the first and last name.
    pub search: Option<Search>,
    pub scope: SearchScope,
    pub attribute: Option<AttributeFilter>,
    pub role: Option<RoleName>,
    pub group: Option<GroupId>,
    /// Whether `role` and `group` also match users who have them through a group.
    pub is_effective: bool,
    pub state: Option<State>,
    /// Users without any second factor.
    pub lacks_factor: bool,
    /// Users who can sign in without a second factor, even if they have a passkey.
    pub lacks_mfa: bool,
    /// Users who have not signed in since then. For users who never did, the time of their creation counts.
    pub unused_since: Option<Timestamp>,
    /// Users without a known sign-in to this application in so many days.
    pub unused_in: Option<(ClientId, u64)>,
}

/// Where the words of a search may be.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SearchScope {
    #[default]
    Names,
    /// Also in the values of attributes. No index has those: see [`Wanted::fit_to`].
    NamesAndAttributes,
}

/// Whether a user may sign in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Active,
    Disabled,
    /// Disabled, and never signed in, like a user who has registered and waits for approval.
    Waiting,
    /// For a time, after too many wrong passwords or codes.
    Locked,
    /// Marked for deletion. Until then the user can be restored.
    Leaving,
}

impl State {
    /// Whether a user is in this state.
    pub fn is_of(
        self,
        rows: &dyn Read,
        account: AccountId,
        user: &User,
        now: Timestamp,
    ) -> Result<bool, Rejection> {
        Ok(match self {
            Self::Active => user.is_active(),
            Self::Disabled => !user.is_active() && deletion::find(rows, account, user.id)?.is_none(),
            Self::Waiting => approval::is_held(rows, account, user)?,
            Self::Locked => user.is_active() && locked_until(rows, account, user.id, now)?.is_some(),
            Self::Leaving => deletion::find(rows, account, user.id)?.is_some(),
        })
    }
}

/// A page of a list.
#[derive(Clone, Debug)]
pub struct Listing {
    pub wanted: Wanted,
    pub order: Order,
    pub is_descending: bool,
    /// Number of users before the page.
    pub skipped: usize,
    pub size: usize,
}

/// The users of a page, and the number of users on all pages.
pub type NumberedPage = (Vec<Stored<User>>, usize);

/// The order of users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    CreatedAt,
    LastSignIn,
    /// The login of the user.
    Name,
    /// The first and the last name, or the login if there is neither.
    FullName,
    Email,
}

/// A part of a long list.
#[derive(Debug)]
pub struct Part {
    pub users: Vec<Stored<User>>,
    /// Where the next part begins. If this part is not full, the users from there on were not read yet.
    pub next: Option<Place>,
}

impl App {
    /// The first matching users after a place in the order of logins, at most `size`.
    pub async fn list_users(
        &self,
        permit: &Permit<ReadUsers>,
        wanted: Wanted,
        after: Option<Place>,
        size: usize,
    ) -> Result<Part, Failure> {
        let (rows, account) = (permit.rows().clone(), permit.account());
        let now = self.now(&rows);
        let indexes = Arc::clone(&self.indexes);

        let list = move || wanted.part_in((&rows, account), &indexes, after, size, now);
        Ok(self.scans.run(account, list).await??)
    }

    /// As [`Listing::run`], for an account of any size.
    pub async fn list_users_by_number(
        &self,
        permit: &Permit<ReadUsers>,
        listing: Listing,
    ) -> Result<NumberedPage, Failure> {
        let (rows, account) = (permit.rows().clone(), permit.account());
        let now = self.now(&rows);
        let indexes = Arc::clone(&self.indexes);

        let list = move || {
            if is_long(&rows, account) {
                listing.read_indexed((&rows, account), &indexes, now)
            } else {
                listing.read_all((&rows, account), now)
            }
        };
        Ok(self.scans.run(account, list).await??)
    }
}

impl Listing {
    /// The users of the page, and the number of users on all pages. Blocks until every user of the account was read.
    pub fn run(&self, permit: &Permit<ReadUsers>, now: Timestamp) -> Result<NumberedPage, Rejection> {
        self.read_all((permit.rows(), permit.account()), now)
    }

    fn read_all(
        &self,
        (rows, account): (&dyn Read, AccountId),
        now: Timestamp,
    ) -> Result<NumberedPage, Rejection> {
        let mut after = None;
        let chunks = from_fn(|| {
            let chunk = user::list(rows, account, after, CHUNK);
            if let Ok(users) = &chunk {
                after = Some(users.last()?.value.id);
            }
            Some(chunk)
        });
        self.select((rows, account), chunks, now)
    }

    /// The page among these users.
    fn select(
        &self,
        (rows, account): (&dyn Read, AccountId),
        chunks: impl Iterator<Item = Result<Vec<Stored<User>>, Rejection>>,
        now: Timestamp,
    ) -> Result<NumberedPage, Rejection> {
        let mut selection = Selection::new(self);
        for chunk in chunks {
            for Stored { value: user, .. } in chunk? {
                if self.wanted.has(rows, account, &user, now)? {
                    selection.add(self.key(rows, account, &user)?, user.id);
                }
            }
        }
        selection.read_page(rows, account)
    }

    fn key(&self, rows: &dyn Read, account: AccountId, user: &User) -> Result<Key<'static>, Rejection> {
        Ok(match self.order {
            Order::CreatedAt => Key::Time(user.created_at),
            Order::LastSignIn => {
                Key::Time(lockout::find(rows, account, user.id)?.last_success.unwrap_or_default())
            }
            Order::Name => Key::from(user.login().to_lowercase()),
            Order::FullName => {
                let name = full_name(user);
                let name = if name.trim().is_empty() { user.login() } else { name };
                Key::from(name.to_lowercase())
            }
            Order::Email => Key::from(user.email.as_ref().map_or_default(Email::folded)),
        })
    }
}

impl Wanted {
    /// Whether every user matches.
    pub const fn is_empty(&self) -> bool {
        let Self {
            search,
            scope: _,
            attribute,
            role,
            group,
            is_effective: _,
            state,
            lacks_factor,
            lacks_mfa,
            unused_since,
            unused_in,
        } = self;
        search.is_none()
            && attribute.is_none()
            && role.is_none()
            && group.is_none()
            && state.is_none()
            && !*lacks_factor
            && !*lacks_mfa
            && unused_since.is_none()
            && unused_in.is_none()
    }

    /// Limits the search to names in an account that is too large to search without the index.
    #[must_use]
    pub fn fit_to(mut self, rows: &dyn Read, account: AccountId) -> Self {
        if self.search.is_some() && is_long(rows, account) {
            self.scope = SearchScope::Names;
        }
        self
    }

    /// The search, if the index of names has all its matches.
    pub(super) fn indexed_search(&self) -> Option<&Search> {
        self.search.as_ref().filter(|_| self.scope == SearchScope::Names)
    }

    fn part_in(
        &self,
        (rows, account): (&dyn Read, AccountId),
        indexes: &Indexes,
        after: Option<Place>,
        size: usize,
        now: Timestamp,
    ) -> Result<Part, Rejection> {
        let (mut users, mut last, mut looked_at) = (Vec::new(), after, 0);
        let mut unsearched = self.indexed_search();
        loop {
            // Without filters, these are the page and one more user, if there is one.
            let most = if looked_at == 0 { size + 1 } else { CHUNK };
            let chunk = by_login(rows, account, last.as_ref(), most)?;
            let is_last = chunk.len() < most;
            looked_at += chunk.len();
            for (place, user) in chunk {
                if let Some(user) = user
                    && self.has(rows, account, &user.value, now)?
                {
                    if users.len() == size {
                        return Ok(Part { users, next: last });
                    }
                    users.push(user);
                }
                last = Some(place);
                if !has_room() {
                    return Ok(Part { users, next: last });
                }
            }
            if is_last {
                return Ok(Part { users, next: None });
            }
            let is_enough = looked_at >= LOOKED_AT;
            // At this rate, the part would not be full in time.
            let is_rare = looked_at > CHUNK && users.len() * LOOKED_AT <= size * looked_at;
            if let Some(text) = unsearched.take_if(|_| is_enough || is_rare)
                && let Some(rest) =
                    self.searched((rows, account), indexes, text, last.as_ref(), size - users.len(), now)?
            {
                users.extend(rest.users);
                return Ok(Part { users, next: rest.next });
            }
            if is_enough {
                return Ok(Part { users, next: last });
            }
        }
    }

    /// As [`Self::part_in`], by the index of names. `None` if the other filters refuse too many of the users
    /// that it finds: each costs some more reads.
    fn searched(
        &self,
        (rows, account): (&dyn Read, AccountId),
        indexes: &Indexes,
        text: &Search,
        after: Option<&Place>,
        size: usize,
        now: Timestamp,
    ) -> Result<Option<Part>, Rejection> {
        let names = indexes.names(rows, account)?;
        let mut first: BTreeMap<Place, Stored<User>> = BTreeMap::new();
        let mut refused = 0;
        for hit in names.search(text, None) {
            let last =
                first.last_key_value().filter(|_| first.len() > size).map(|(last, _)| SortKey::from(last));
            let is_in_part = |key: SortKey<'_>| {
                after.is_none_or(|after| key > SortKey::from(after)) && last.is_none_or(|last| key < last)
            };
            if !hit.key().is_none_or(is_in_part) {
                continue;
            }

            let Some(user) = user::find(rows, account, hit.id)? else { continue };
            let place = Place::of(&user.value);
            if !is_in_part(SortKey::from(&place)) {
                continue;
            }

            if self.has(rows, account, &user.value, now)? {
                first.insert(place, user);
                if first.len() > size + 1 {
                    first.pop_last();
                }
            } else if refused == MAX_REFUSED || !has_room() {
                return Ok(None);
            } else {
                refused += 1;
            }
        }

        let has_more = first.len() > size && first.pop_last().is_some();
        let last = first.last_key_value().map(|(place, _)| place).or(after).cloned();
        Ok(Some(Part { users: first.into_values().collect(), next: last.filter(|_| has_more) }))
    }

    /// The first matching users after `after`, by id, at most `most`; and the id to continue from, unless this is the end. A
    /// caller that continues from there gets each user once, even if names change in the meantime.
    pub fn by_id(
        &self,
        permit: &Permit<ReadUsers>,
        after: Option<UserId>,
        most: usize,
        now: Timestamp,
    ) -> Result<(Vec<User>, Option<UserId>), Rejection> {
        self.by_id_in((permit.rows(), permit.account()), after, most, now)
    }

    fn by_id_in(
        &self,
        (rows, account): (&dyn Read, AccountId),
        mut after: Option<UserId>,
        most: usize,
        now: Timestamp,
    ) -> Result<(Vec<User>, Option<UserId>), Rejection> {
        let (mut users, mut looked_at) = (Vec::new(), 0);
        while users.len() < most && looked_at < LOOKED_AT {
            let chunk = user::list(rows, account, after, most)?;
            let is_last = chunk.len() < most;
            looked_at += chunk.len();
            for Stored { value: user, .. } in chunk {
                if users.len() == most {
                    return Ok((users, after));
                }
                after = Some(user.id);
                if self.has(rows, account, &user, now)? {
                    users.push(user);
                }
            }
            if is_last {
                return Ok((users, None));
            }
        }
        Ok((users, after))
    }

    /// Whether the user matches all filters.
    pub fn has(
        &self,
        rows: &dyn Read,
        account: AccountId,
        user: &User,
        now: Timestamp,
    ) -> Result<bool, Rejection> {
        if let Some((client, days)) = &self.unused_in
            && last_use::find(rows, account, user.id, client)?
                >= Some(last_use::start_of_day_before(now, *days))
        {
            return Ok(false);
        }
        let principal = Principal::User(user.id);
        if !self.matches_search(rows, account, user)?
            || !self.matches_attribute(rows, account, user.id)?
            || !self.matches_role(rows, account, &principal)?
            || !self.matches_group(rows, account, &principal)?
        {
            return Ok(false);
        }
        let is_in_state = match self.state {
            Some(state) => state.is_of(rows, account, user, now)?,
            None => true,
        };
        if !is_in_state
            || (self.lacks_factor && factor::has_any(rows, account, user.id)?)
            || (self.lacks_mfa && factor::is_on(rows, account, user.id, now)?)
        {
            return Ok(false);
        }
        let Some(since) = self.unused_since else { return Ok(true) };
        let last = lockout::find(rows, account, user.id)?.last_success;
        Ok(last.unwrap_or(user.created_at) < since)
    }

    fn matches_search(&self, rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
        let Some(search) = &self.search else { return Ok(true) };
        let values = match self.scope {
            SearchScope::Names => String::new(),
            SearchScope::NamesAndAttributes => {
                AttributeTexts::read(rows, account, user.id)?.into_search_text()
            }
        };
        Ok(search.matches_user_or(user, &values))
    }

    fn matches_attribute(
        &self,
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
    ) -> Result<bool, Rejection> {
        let Some(filter) = &self.attribute else { return Ok(true) };
        Ok(filter.matches(&AttributeTexts::read(rows, account, user)?))
    }

    fn matches_role(&self, rows: &dyn Read, account: AccountId, user: &Principal) -> Result<bool, Rejection> {
        match &self.role {
            None => Ok(true),
            Some(role) if self.is_effective => {
                effective::has_role(rows, account, user, role, effective::RoleScope::Everywhere)
            }
            Some(role) => Ok(membership::is_member(rows, account, user, role)),
        }
    }

    fn matches_group(
        &self,
        rows: &dyn Read,
        account: AccountId,
        user: &Principal,
    ) -> Result<bool, Rejection> {
        match self.group {
            None => Ok(true),
            Some(id) if self.is_effective => Ok(nested::all_groups_of(rows, account, user)?.contains(id)),
            Some(id) => Ok(group::is_member(rows, account, id, user)),
        }
    }
}

pub(super) fn full_name(user: &User) -> String {
    let names = [&user.first_name, &user.last_name].into_iter().flatten().map(Label::as_str);
    names.collect::<Vec<_>>().join(" ")
}

/// Until when a user is locked out, because of wrong passwords or wrong codes.
pub fn locked_until(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<Option<Timestamp>, Rejection> {
    let by_passwords = lockout::find(rows, account, user)?.locked_until(now);
    Ok(by_passwords.max(factor::failed_attempts(rows, account, user)?.locked_until(now)))
}

/// Whether the account has too many users for a [`Listing`].
pub fn is_long(rows: &dyn Read, account: AccountId) -> bool {
    are_more_than(rows, account, MANY)
}
