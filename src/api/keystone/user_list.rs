//! The list of users: searched, sorted, in pages by number.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::user_view::ManagedView;
use crate::app::permit::ReadUsers;
use crate::app::user_list::{Listing, Order, Wanted};
use crate::app::{App, Permit};
use crate::domain::search::Search;
use crate::domain::{Rejection, RoleName};
use crate::fields::RoleNameText;
use crate::http::problem::Problem;

/// Which users, in which order.
#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct UserQuery {
    /// The page number, from 0 (the default).
    page: Option<usize>,
    /// The page size: 20 by default, at most 200.
    #[param(value_type = Option<usize>, minimum = 1)]
    size: Option<String>,
    /// `createdAt`, `username`, `email` or `lastLogin`, then `,asc` or `,desc`; `createdAt,desc` by default.
    sort: Option<String>,
    /// A substring of the username, email address, first or last name, ignoring case.
    search: Option<String>,
    /// Only users who have this role.
    role: Option<RoleNameText>,
}

/// A page of users.
#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneUserPage)]
pub(super) struct UserPage {
    /// The users on this page.
    content: Vec<ManagedView>,
    /// The position of this page, and the totals.
    pageable: Pageable,
}

/// The position of a page, and the totals.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[schema(as = KeystonePageable)]
#[serde(rename_all = "camelCase")]
pub(super) struct Pageable {
    /// The page number, from 0.
    page: usize,
    /// The page size.
    size: usize,
    /// The number of items on all pages.
    total_elements: usize,
    /// The number of pages.
    total_pages: usize,
}

/// A valid query.
#[derive(Clone, Debug)]
pub(super) struct GoodQuery {
    place: PageRange,
    listing: Listing,
}

/// The number and the size of a page.
#[derive(Clone, Copy, Debug)]
pub(super) struct PageRange {
    page: usize,
    size: usize,
}

impl PageRange {
    /// Reads a page number and a size, and limits the size to `most`. The size is a text, so that every invalid value
    /// gets an error that names the range.
    ///
    /// # Errors
    /// 400 for a size that is not a number, or 0.
    pub(super) fn new(
        page: Option<usize>,
        size: Option<&str>,
        usual: usize,
        most: usize,
    ) -> Result<Self, Problem> {
        let size = size.map_or(Some(usual), |text| text.parse::<usize>().ok().filter(|size| *size > 0));
        let size = size.ok_or_else(|| Rejection::invalid("size", "a whole number, 1 or more"))?;
        Ok(Self { page: page.unwrap_or_default(), size: size.min(most) })
    }

    /// The number of items before the page.
    pub(super) const fn skipped(self) -> usize {
        self.page.saturating_mul(self.size)
    }

    pub(super) const fn size(self) -> usize {
        self.size
    }

    /// The position of the page in a list of `total` items.
    pub(super) const fn of(self, total: usize) -> Pageable {
        let total_pages = total.div_ceil(self.size);
        Pageable { page: self.page, size: self.size, total_elements: total, total_pages }
    }
}

impl UserQuery {
    /// Checks the query.
    ///
    /// # Errors
    /// 400 for an unknown order, and for an invalid role name.
    pub(super) fn parse(&self) -> Result<GoodQuery, Problem> {
        let sort = self.sort.as_deref().unwrap_or("createdAt,desc");
        let (field, direction) = sort.split_once(',').unwrap_or((sort, "asc"));
        let order = match field {
            "createdAt" | "created_at" => Some(Order::CreatedAt),
            "lastLogin" | "last_login" => Some(Order::LastSignIn),
            "username" => Some(Order::Name),
            "email" => Some(Order::Email),
            _ => None,
        };
        let is_descending = match direction.to_ascii_lowercase().as_str() {
            "asc" => Some(false),
            "desc" => Some(true),
            _ => None,
        };
        let (Some(order), Some(is_descending)) = (order, is_descending) else {
            let rule = "createdAt, username, email or lastLogin, then ,asc or ,desc";
            return Err(Rejection::invalid("sort", rule).into());
        };
        let place = PageRange::new(self.page, self.size.as_deref(), 20, 200)?;
        let search = self.search.as_deref().map(Search::new);
        let wanted = Wanted {
            search,
            role: self.role.as_deref().map(RoleName::parse).transpose()?,
            ..Wanted::default()
        };
        let (skipped, size) = (place.skipped(), place.size());
        Ok(GoodQuery { place, listing: Listing { wanted, order, is_descending, skipped, size } })
    }
}

impl GoodQuery {
    /// Reads the page.
    pub(super) async fn run(self, app: &App, permit: &Permit<ReadUsers>) -> Result<UserPage, Problem> {
        let now = app.now(permit.rows());
        let (users, total) = app.list_users_by_number(permit, self.listing).await?;
        let view = |row| ManagedView::new(permit.rows(), permit.account(), row, now);
        let content = users.iter().map(|row| view(&row.value)).collect::<Result<_, _>>()?;
        Ok(UserPage { content, pageable: self.place.of(total) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn query(sort: Option<&str>, size: Option<&str>) -> UserQuery {
        let (sort, size) = (sort.map(str::to_owned), size.map(str::to_owned));
        UserQuery { page: None, size, sort, search: None, role: None }
    }

    #[test]
    fn only_orders_that_there_are_and_pages_that_hold_something() {
        for good in ["createdAt,desc", "username", "email,ASC", "lastLogin,asc", "created_at,desc"] {
            assert!(query(Some(good), None).parse().is_ok(), "{good}");
        }
        for bad in ["", "password", "passwordHash,asc", "username,up", "username,asc,email", ",desc"] {
            let problem = query(Some(bad), None).parse().unwrap_err();
            assert_eq!(problem.code(), "invalid_value", "{bad}");
        }
        for bad in ["0", "-1", "many", "1.5"] {
            let problem = query(None, Some(bad)).parse().unwrap_err();
            assert_eq!(problem.detail(), "size: a whole number, 1 or more.", "{bad}");
        }
        assert_eq!(query(None, Some("100000")).parse().unwrap().place.size(), 200);
    }

    #[test]
    fn pages_are_counted() {
        let place = PageRange::new(Some(usize::MAX), None, 20, 200).unwrap();
        assert_eq!(place.skipped(), usize::MAX, "beyond the end of any list");
        for (total, pages) in [(0, 0), (1, 1), (20, 1), (21, 2)] {
            assert_eq!(place.of(total).total_pages, pages, "{total}");
        }
    }
}
