//! `/console/{account}/users`: all users. The query contains the search, the filters and the order.

mod attribute_chips;
mod fields;
mod filters;
mod group_fields;
mod new_user;
mod row;

use askama::Template;
use serde::Deserialize;

use super::bulk::{self, Offer};
use super::frame::{Frame, Section};
use super::numbers::grouped;
use super::page::{Page, page};
use super::roles::{COUNTED, counted};
use super::{effective_access, end_field};
use crate::api::{Answer, Route};
use crate::app::Permit;
use crate::app::permit::ReadUsers;
use crate::app::user_list::{Listing, MANY, Order, Part, Wanted, is_long};
use crate::domain::authority::permission;
use crate::domain::mail::invitation;
use crate::domain::search::Search;
use crate::domain::user::User;
use crate::domain::user::list::Place;
use crate::domain::{AccountId, Read, Stored, Timestamp, end_date};
use crate::http::problem::Problem;
use crate::http::query::encode;
pub(super) use fields::{LanguageField, RoleFields};
use filters::Members;
pub(super) use filters::{Chip, Filters};
pub(super) use group_fields::GroupFields;
pub(super) use row::{Row, Status};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/users", permission::READ_USERS => users),
        page!(GET "/console/{account}/new-user", permission::WRITE_USERS => new_user::new_form),
        page!(POST "/console/{account}/new-user", permission::WRITE_USERS => new_user::create),
    ]
}

#[derive(Template)]
#[template(path = "users.html", config = "pages/askama.toml")]
struct Users {
    frame: Frame,
    may_write: bool,
    /// The URL of their list, if the user may open it.
    administrators: Option<String>,
    /// The number of all users, such as `512 in total`.
    total: String,
    /// Such as `12 of 512`, if the filters leave out some.
    matching: Option<String>,
    /// The number of open invitations, if there are any.
    invited: Option<String>,
    has_offboardings: bool,
    q: String,
    chips: Vec<Chip>,
    /// With a filter by group or role: all members, or only direct ones.
    segments: Vec<Segment>,
    /// The order, unless the list is too long to sort.
    order: Option<Chip>,
    sort: Option<String>,
    shows_groups: bool,
    /// The filters as hidden fields, for changes of all matching users.
    hidden: Vec<(&'static str, String)>,
    /// The changes for the selected users.
    offers: Vec<&'static Offer>,
    list: List,
    export: String,
}

/// A link that chooses which members a filter finds.
struct Segment {
    label: &'static str,
    to: String,
    /// Unknown in long lists.
    count: Option<String>,
    is_current: bool,
}

/// A page of the list.
struct List {
    rows: Vec<Row>,
    /// The names of the attribute columns.
    columns: Vec<String>,
    /// The position, such as `51–100 of 1,284`.
    range: String,
    /// The number of matching users, if there are more than on this page.
    all: Option<String>,
    /// Whether there are too many to count them.
    is_long: bool,
    /// Whether the other users were not checked yet.
    is_cut: bool,
    previous: Option<String>,
    next: Option<String>,
    /// If no user matches: the filters without which some do, each with the URL of the list without it.
    filters: Vec<(String, String)>,
}

/// The page of the list, and the order.
#[derive(Deserialize)]
struct Paging {
    sort: Option<String>,
    /// Starts at 1.
    page: Option<usize>,
    /// The position in a long list after which the page starts.
    after: Option<String>,
}

/// The result of a search.
struct UserPage {
    users: Vec<Stored<User>>,
    /// Unknown in long lists.
    total: Option<usize>,
    /// The number of users without filters; unknown in long lists.
    unfiltered: Option<usize>,
    /// The number of users if the filters found the other kind of [`Members`]; unknown in long lists.
    other_members: Option<usize>,
    next: Option<Place>,
    /// If no user matches: the filters that can be left out, each with the remaining ones.
    without: Vec<(String, Filters)>,
}

const PAGE: usize = 50;

/// The possible orders.
const ORDERS: [(&str, &str, Order, bool); 5] = [
    ("name", "Name", Order::FullName, false),
    ("email", "Email", Order::Email, false),
    ("newest", "Newest", Order::CreatedAt, true),
    ("recent", "Last sign-in", Order::LastSignIn, true),
    ("unused", "Longest inactive", Order::LastSignIn, false),
];

async fn users(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadUsers>()?;
    let filters = Filters::of_list(page)?;
    let paging: Paging = page.call.query()?;
    let (now, is_long) = (page.now(), is_long(permit.rows(), permit.account()));
    let found = find(page, &permit, &filters, &paging, is_long, now).await?;
    let path = format!("/console/{}/users", page.account);
    let mut query = filters.pairs();
    query.extend(paging.sort.clone().map(|sort| ("sort", sort)));
    let orders = ORDERS.map(|(value, label, ..)| (value, label));
    let invited = invitation::list(permit.rows(), permit.account(), None, COUNTED + 1, now)?.len();
    let template = Users {
        frame: Frame::new(page, Section::Users, "Users")?,
        may_write: page.holds(permission::WRITE_USERS)?,
        administrators: effective_access::link_to_administrators(page)?,
        total: match found.unfiltered {
            Some(total) => format!("{} in total", grouped(total as u64)),
            None => format!("More than {} in total", grouped(MANY as u64)),
        },
        matching: found
            .total
            .zip(found.unfiltered)
            .filter(|(count, all)| (1..*all).contains(count))
            .map(|(count, all)| format!("{} of {}", grouped(count as u64), grouped(all as u64))),
        invited: (invited > 0).then(|| counted(invited)),
        has_offboardings: super::offboarding::is_available(page)?,
        q: filters.q.clone().unwrap_or_default(),
        chips: Chip::of_users(page, &filters, &query)?,
        segments: Segment::all(&filters, &paging, &found),
        order: (!is_long).then(|| Chip::new("sort", "Sort", "users", &query, &orders)),
        sort: paging.sort.clone(),
        shows_groups: page.holds(permission::READ_GROUPS)?,
        hidden: filters.pairs(),
        offers: bulk::offers(page)?,
        export: with(&format!("{path}.csv"), &filters.pairs()),
        list: List::new((permit.rows(), permit.account()), &path, &filters, &paging, found, now)?
            .with_ends(page)?,
    };
    page.show(&template)
}

async fn find(
    page: &Page<'_>,
    permit: &Permit<ReadUsers>,
    filters: &Filters,
    paging: &Paging,
    is_long: bool,
    now: Timestamp,
) -> Result<UserPage, Problem> {
    let (permit, filters, wanted) = (permit.clone(), filters.clone(), filters.filter(now)?);
    let (order, is_descending) = order_of(paging.sort.as_deref());
    let skipped = paging.number().saturating_sub(1).saturating_mul(PAGE);
    if is_long {
        let after = paging.after.as_deref().and_then(|after| after.parse().ok());
        let wanted = wanted.fit_to(permit.rows(), permit.account());
        let Part { users, next } = page.app.list_users(&permit, wanted, after, PAGE).await?;
        // In long lists, the matches of the remaining filters are not counted.
        let without = if users.is_empty() { filters.each() } else { Vec::new() };
        return Ok(UserPage { users, total: None, unfiltered: None, other_members: None, next, without });
    }

    let looking = page.app.scans.run(page.account, move || -> Result<UserPage, Problem> {
        let listing = Listing { wanted, order, is_descending, skipped, size: PAGE };
        let (users, total) = listing.run(&permit, now)?;
        let mut without = Vec::new();
        if total == 0 {
            for (label, others) in filters.each() {
                let wanted = others.filter(now)?;
                let (_, count) = Listing { wanted, skipped: 0, size: 0, ..listing }.run(&permit, now)?;
                if count > 0 {
                    without.push((format!("{label}: {}", grouped(count as u64)), others));
                }
            }
        }
        let unfiltered = if filters.pairs().is_empty() {
            total
        } else {
            let all = Listing { wanted: Wanted::default(), order: Order::CreatedAt, size: 0, ..listing };
            all.run(&permit, now)?.1
        };
        let other_members = match filters.members() {
            Some(members) => {
                let wanted = filters.with_members(members.other()).filter(now)?;
                Some(Listing { wanted, order: Order::CreatedAt, size: 0, ..listing }.run(&permit, now)?.1)
            }
            None => None,
        };
        Ok(UserPage {
            users,
            total: Some(total),
            unfiltered: Some(unfiltered),
            other_members,
            next: None,
            without,
        })
    });
    looking.await?
}

fn order_of(sort: Option<&str>) -> (Order, bool) {
    let found = ORDERS.iter().find(|(value, ..)| Some(*value) == sort);
    found.map_or((Order::FullName, false), |(.., order, is_descending)| (*order, *is_descending))
}

/// A URL with a query.
pub(super) fn with(path: &str, pairs: &[(&'static str, String)]) -> String {
    let pairs: Vec<(&str, &str)> = pairs.iter().map(|(name, value)| (*name, value.as_str())).collect();
    if pairs.is_empty() { path.to_owned() } else { format!("{path}?{}", encode(&pairs)) }
}

impl Paging {
    fn number(&self) -> usize {
        self.page.unwrap_or(1).max(1)
    }
}

impl Segment {
    fn all(filters: &Filters, paging: &Paging, found: &UserPage) -> Vec<Self> {
        let Some(current) = filters.members() else { return Vec::new() };
        let segment = |members: Members, label| {
            let mut pairs = filters.with_members(members).pairs();
            pairs.extend(paging.sort.clone().map(|sort| ("sort", sort)));

            let is_current = members == current;
            let count = if is_current { found.total } else { found.other_members };
            Self {
                label,
                to: with("users", &pairs),
                count: count.map(|count| grouped(count as u64)),
                is_current,
            }
        };
        vec![segment(Members::All, "Direct and inherited"), segment(Members::Direct, "Direct only")]
    }
}

impl List {
    fn with_ends(mut self, page: &Page<'_>) -> Result<Self, Problem> {
        for row in &mut self.rows {
            let end = end_date::of_user(page.view, page.account, row.id)?.filter(|time| page.now() < *time);
            row.end = end.map(|time| end_field::show(page, time));
        }
        Ok(self)
    }

    fn new(
        (rows, account): (&dyn Read, AccountId),
        path: &str,
        filters: &Filters,
        paging: &Paging,
        found: UserPage,
        now: Timestamp,
    ) -> Result<Self, Problem> {
        let here = |name: &'static str, value: String| {
            let mut pairs = filters.pairs();
            pairs.extend(paging.sort.clone().map(|sort| ("sort", sort)));
            pairs.push((name, value));
            with(path, &pairs)
        };
        let shown = found.users.len();
        let users = found.users.iter().map(|row| Row::new(rows, account, &row.value, now));
        let without = found.without.into_iter();
        let columns = filters.columns()?;
        let mut list = Self {
            columns: columns.names().to_vec(),
            rows: users.collect::<Result<_, _>>()?,
            // In long lists, matches are not counted.
            range: if filters.pairs().is_empty() {
                format!("More than {} users", grouped(MANY as u64))
            } else {
                String::new()
            },
            all: None,
            is_long: found.total.is_none(),
            is_cut: shown < PAGE && found.next.is_some(),
            previous: None,
            next: found.next.map(|next| here("after", next.to_string())),
            filters: without.map(|(label, others)| (label, with(path, &others.pairs()))).collect(),
        };
        let search = filters.q.as_deref().map(Search::new);
        for (row, user) in list.rows.iter_mut().zip(&found.users) {
            row.put_role_first(filters.role.as_deref());
            row.cells = columns.read_cells(rows, account, row.id)?;
            if let Some(search) = &search {
                row.explain(rows, account, &user.value, search)?;
            }
        }
        if let Some(total) = found.total {
            let before = (paging.number() - 1).saturating_mul(PAGE);
            let last = before.saturating_add(shown);
            let first = grouped(before.saturating_add(1) as u64);
            let page = |number: usize| here("page", number.to_string());
            list.range = format!("{first}–{} of {}", grouped(last as u64), grouped(total as u64));
            list.all = (total > shown).then(|| grouped(total as u64));
            list.previous = (before > 0).then(|| page(paging.number() - 1));
            list.next = (last < total && shown > 0).then(|| page(paging.number() + 1));
        }
        Ok(list)
    }

    /// Whether the icon of inherited roles needs its legend.
    fn has_inherited_role(&self) -> bool {
        self.rows.iter().any(|row| row.roles.first().is_some_and(|role| role.is_inherited))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::UserId;
    use crate::domain::testing::MemoryRows;
    use crate::domain::user::UserStatus;
    use crate::http::query::parse;

    /// A page of a long list with `users` users, and more after them.
    fn part(query: &str, users: usize) -> List {
        let user = User {
            id: UserId::new(uuid::Uuid::from_u128(1)),
            is_root: false,
            name: None,
            email: None,
            first_name: None,
            last_name: None,
            status: UserStatus::Active,
            epoch: 0,
            created_at: Timestamp(1),
            updated_at: Timestamp(1),
        };
        let users = vec![Stored { revision: 1, value: user }; users];
        let next = Some(Place::Name("ben".to_owned()));
        let found =
            UserPage { users, total: None, unfiltered: None, other_members: None, next, without: Vec::new() };
        let (filters, paging) = (parse::<Filters>(Some(query)).unwrap(), parse(Some(query)).unwrap());
        let rows = MemoryRows::default();
        List::new((&rows, AccountId::DEFAULT), "/users", &filters, &paging, found, Timestamp(1)).unwrap()
    }

    #[test]
    fn a_long_list_goes_on_behind_the_last_one_who_was_looked_at() {
        let all = part("", PAGE);
        assert_eq!((all.range.as_str(), all.is_cut), ("More than 20,000 users", false));
        assert_eq!(all.next.as_deref(), Some("/users?after=name%3Aben"));
        // The matching users are not counted, and not all users were checked.
        let some = part("q=an", 3);
        assert_eq!((some.range.as_str(), some.is_cut, some.rows.len()), ("", true, 3));
        assert_eq!(some.next.as_deref(), Some("/users?q=an&after=name%3Aben"));
    }
}
