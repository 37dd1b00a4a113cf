//! The list of users, and its filters.

use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

use super::UserView;
use crate::app::Permit;
use crate::app::permit::{ReadGroups, ReadUsers};
use crate::app::user_list::{AttributeFilter, Part, State, Wanted};
use crate::domain::search::Search;
use crate::domain::user::{User, attributes};
use crate::domain::{Rejection, Stored, Timestamp, UserId, user};
use crate::fields::{PageSizeText, RoleNameText};
use crate::handler::{Listed, Query};
use crate::http::problem::Problem;
use crate::native::user_attributes::UserAttributes;
use crate::native::{Api, references};
use crate::reply::{self, Page, PageQuery};
use crate::signed::Reader;

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(super) struct UserQuery {
    /// Only users who have all these words in their username, email address, first or last name, ignoring case and accents. A
    /// part of a name is enough. At most 200 characters.
    search: Option<String>,
    /// Only users to whom this role is assigned directly.
    role: Option<RoleNameText>,
    /// Only direct members of this group, by its ID or name. Requires `iam:groups:read`.
    group: Option<String>,
    /// `true`: `role` and `group` also match users who have them through a group, at any depth.
    effective: Option<bool>,
    /// `NAME=VALUE`: only users whose attribute is this value, or a list with it, ignoring case. `NAME` alone matches any value.
    attribute: Option<String>,
    /// `true`: each user has `attributes`.
    with_attributes: Option<bool>,
    /// `none`: only users without an authenticator app, passkey or security key.
    #[param(inline)]
    second_factor: Option<FactorFilter>,
    /// Only users with this status. `active` includes `locked`. `deleted` users can still be restored. `waiting` users are
    /// disabled and have never signed in, such as people who registered and wait for approval. Users from a directory or an
    /// import do not wait.
    #[param(inline)]
    status: Option<StatusFilter>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(in crate::native) enum FactorFilter {
    None,
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(in crate::native) enum StatusFilter {
    Active,
    Locked,
    Disabled,
    Waiting,
    Deleted,
}

const MAX_SEARCH: usize = 200;
/// How many users a page with a filter reads.
const LOOKED_AT: usize = 1_000;

/// The filters that all lists of users have.
pub(in crate::native) fn parse_filter(
    search: Option<&str>,
    second_factor: Option<FactorFilter>,
    status: Option<StatusFilter>,
) -> Result<Wanted, Rejection> {
    if search.is_some_and(|text| text.chars().count() > MAX_SEARCH) {
        return Err(Rejection::invalid("search", "must have at most 200 characters"));
    }

    let state = status.map(|status| match status {
        StatusFilter::Active => State::Active,
        StatusFilter::Locked => State::Locked,
        StatusFilter::Disabled => State::Disabled,
        StatusFilter::Waiting => State::Waiting,
        StatusFilter::Deleted => State::Leaving,
    });
    Ok(Wanted {
        search: search.map(Search::new),
        state,
        lacks_factor: second_factor.is_some(),
        ..Wanted::default()
    })
}

pub(super) async fn list(
    by: Reader<ReadUsers>,
    api: &Api,
    query: Query<'_, UserQuery>,
) -> Result<Listed<UserView>, Problem> {
    let Reader { signed, permit } = &by;
    let (rows, account) = (permit.rows(), permit.account());
    let UserQuery {
        search,
        role,
        group,
        effective,
        attribute,
        with_attributes,
        second_factor,
        status,
        limit,
        cursor,
    } = query.parse()?;
    let page = PageQuery { limit, cursor };
    let limit = page.limit()?;
    let filter = parse_filter(search.as_deref(), second_factor, status)?;
    let now = api.app.now(rows);
    let show = |user: &User| -> Result<UserView, Rejection> {
        let mut view = UserView::new(&api.app, rows, account, user)?;
        if with_attributes == Some(true) {
            view.attributes = Some(UserAttributes::new(&attributes::of(rows, account, user.id)?)?);
        }
        Ok(view)
    };

    if search.is_none() && role.is_none() && group.is_none() && attribute.is_none() {
        let page = list_by_id(permit, &filter, page.after()?, limit, now, &show)?;
        return Ok(Listed::new(signed.rows.revision(), &page));
    }

    if group.is_some() {
        signed.caller.authorize::<ReadGroups>(&signed.now, &signed.rows)?;
    }
    let filter = Wanted {
        role: role.map(|text| references::role(&text, "role")).transpose()?,
        group: group.map(|text| references::group(rows, account, &text, "group")).transpose()?,
        is_effective: effective == Some(true),
        attribute: attribute.as_deref().map(AttributeFilter::parse),
        ..filter
    };

    let Part { users, next } = api.app.list_users(permit, filter, page.after()?, limit).await?;
    let items = users.iter().map(|row| show(&row.value)).collect::<Result<_, _>>()?;
    Ok(Listed::new(signed.rows.revision(), &Page { items, next: next.map(reply::cursor) }))
}

/// The users after `after` that match the filters. With a filter, a page reads a limited number of users: otherwise one
/// request could read all users to find a few.
fn list_by_id(
    permit: &Permit<ReadUsers>,
    filter: &Wanted,
    after: Option<UserId>,
    limit: usize,
    now: Timestamp,
    show: &dyn Fn(&User) -> Result<UserView, Rejection>,
) -> Result<Page<UserView>, Rejection> {
    let (rows, account) = (permit.rows(), permit.account());
    let most = if filter.is_empty() { limit } else { LOOKED_AT };
    let mut found = user::list(rows, account, after, most + 1)?;
    let mut has_more = found.len() > most;
    found.truncate(most);

    let (mut items, mut last) = (Vec::new(), None);
    for Stored { value: user, .. } in found {
        let is_wanted = filter.has(rows, account, &user, now)?;
        if is_wanted && items.len() == limit {
            has_more = true;
            break;
        }
        last = Some(user.id);
        if is_wanted {
            items.push(show(&user)?);
        }
    }
    Ok(Page { items, next: last.filter(|_| has_more).map(reply::cursor) })
}
