//! The list of users who have an application, a group or a role, or who are administrators.

use askama::Template;
use askama::filters::HtmlSafe;
use serde::Deserialize;

use super::filters::{AudienceFilters, list_chips};
use super::{Count, Paths, open_reader};
use crate::api::reply;
use crate::app::effective_access::{ListedUser, Mfa, Status};
use crate::domain::effective::{Audience, Entitlement};
use crate::domain::{AccountId, UserId};
use crate::http::problem::Problem;
use crate::members::{called, email_or_login};
use crate::numbers::grouped;
use crate::page::Page;
use crate::time::Moment;
use crate::users::{Chip, with};

/// A page has one of these at most, as its part `list`.
#[derive(Template)]
#[template(path = "access_users.html", config = "pages/askama.toml")]
pub(crate) struct UserList {
    account: AccountId,
    /// The number of users without filters.
    pub(crate) total: Count,
    /// The URL of the page, without a query.
    path: String,
    /// The query that the search keeps.
    hidden: Vec<(&'static str, String)>,
    q: String,
    chips: Vec<Chip>,
    /// The URL without filters, if there are any.
    unfiltered: Option<String>,
    /// The number of users that match the filters; unknown in long lists.
    matching: Option<usize>,
    rows: Vec<Row>,
    /// The names of the attribute columns.
    columns: Vec<String>,
    /// Whether the last column is about this application, and not about any sign-in.
    is_application: bool,
    /// The position, such as `1–50 of 112`.
    range: String,
    previous: Option<String>,
    next: Option<String>,
    export: String,
    /// What to do if the list is empty without filters.
    advice: &'static str,
}

impl HtmlSafe for UserList {}

struct Row {
    id: UserId,
    name: String,
    /// The email address or the username, unless it is the display name.
    login: String,
    paths: Paths,
    /// One for each attribute column.
    cells: Vec<String>,
    /// The CSS class and the label.
    status: (&'static str, &'static str),
    mfa: (&'static str, &'static str),
    last_sign_in: Option<Moment>,
    /// A day, because the time is not exact.
    last_used: Option<String>,
}

/// Where the list of an audience is shown.
struct Location {
    path: String,
    /// The tab of that page.
    tab: Option<&'static str>,
    export: String,
    advice: &'static str,
}

#[derive(Deserialize)]
struct Paging {
    /// The user after whom the batch starts.
    after: Option<String>,
    /// The page within the batch; starts at 1.
    page: Option<usize>,
}

const PAGE: usize = 50;
/// Users are stored by ID. Up to this many are read as one batch and sorted by name; in longer lists, each page is a batch.
const SORTED: usize = 500;
/// The most paths in a row.
const PATHS: usize = 3;

impl UserList {
    /// Rejects a user who may not list the audience.
    pub(crate) async fn new(page: &Page<'_>, audience: &Audience) -> Result<Self, Problem> {
        let filters = AudienceFilters::parse(page, audience)?;
        let paging: Paging = page.call.query()?;
        let after = paging.after.as_deref().and_then(|id| id.parse::<UserId>().ok());

        let total = Count::of(page, audience).await?;
        let batch = if total.exact().is_some_and(|count| count <= SORTED) { SORTED } else { PAGE };
        let mut found = open_reader(page)?.list_users(audience, &filters.filter, after, batch).await?;
        found.users.sort_by_cached_key(|one| called(&one.profile.user).to_lowercase());

        let number = paging.page.unwrap_or(1).clamp(1, found.users.len().div_ceil(PAGE).max(1));
        let before = (number - 1) * PAGE;
        let mut rows: Vec<Row> =
            found.users.iter().skip(before).take(PAGE).map(|one| Row::new(page, audience, one)).collect();
        for row in &mut rows {
            row.cells = filters.columns.read_cells(page.view, page.account, row.id)?;
        }
        let end = before + rows.len();

        let Location { path, tab, export, advice } = Location::of(page.account, audience);
        let fixed: Vec<_> = tab.map(|tab| ("tab", tab.to_owned())).into_iter().collect();
        let query = [fixed.clone(), filters.pairs.clone()].concat();
        let link = |after: Option<UserId>, number: usize| {
            let mut pairs = query.clone();
            pairs.extend(after.map(|id| ("after", id.to_string())));
            pairs.extend((number > 1).then(|| ("page", number.to_string())));
            with(&path, &pairs)
        };

        let is_filtered = !filters.filter.is_empty();
        let is_whole = after.is_none() && found.next.is_none();
        let range = if is_whole {
            let [first, last, all] = [before + 1, end, found.users.len()].map(|count| grouped(count as u64));
            format!("{first}–{last} of {all}")
        } else if is_filtered {
            format!("{} on this page", rows.len())
        } else {
            format!("{} of {total}", rows.len())
        };

        Ok(Self {
            account: page.account,
            total,
            hidden: query.iter().filter(|(name, _)| *name != "q").cloned().collect(),
            q: filters.search,
            chips: list_chips(page, audience, &path, &query)?,
            unfiltered: is_filtered.then(|| with(&path, &fixed)),
            matching: is_whole.then_some(found.users.len()),
            rows,
            columns: filters.columns.names().to_vec(),
            is_application: matches!(audience, Audience::Of(Entitlement::Application(_))),
            range,
            previous: (number > 1).then(|| link(after, number - 1)),
            next: if end < found.users.len() {
                Some(link(after, number + 1))
            } else {
                found.next.map(|next| link(Some(next), 1))
            },
            export: with(&export, &filters.pairs),
            advice,
            path,
        })
    }

    fn has_eligible_user(&self) -> bool {
        self.rows.iter().any(|row| row.paths.are_all_eligible)
    }
}

impl Row {
    fn new(page: &Page<'_>, audience: &Audience, listed: &ListedUser) -> Self {
        let profile = &listed.profile;
        let name = called(&profile.user);
        let login = email_or_login(&profile.user);
        let mut paths = match audience {
            Audience::Of(_) => Paths::to_one(page, &listed.paths, PATHS),
            Audience::Administrators => Paths::to_several(page, &listed.paths, PATHS),
        };
        paths.is_cut = listed.are_paths_cut;

        Self {
            id: profile.user.id,
            login: if login == name { String::new() } else { login },
            name,
            paths,
            cells: Vec::new(),
            status: match profile.status {
                Status::Active => ("good", "Active"),
                Status::Locked => ("bad", "Locked"),
                Status::Disabled => ("off", "Disabled"),
                Status::Deleted => ("off", "Deleted"),
            },
            mfa: match profile.mfa {
                Mfa::On => ("good", "MFA"),
                Mfa::Optional => ("warn", "MFA optional"),
                Mfa::None => ("warn", "No MFA"),
            },
            last_sign_in: profile.last_sign_in.map(|at| Moment::new(at, page.now())),
            last_used: listed.last_used.map(|at| reply::time(at).chars().take(10).collect()),
        }
    }
}

impl Location {
    fn of(account: AccountId, audience: &Audience) -> Self {
        let own_page = |path: String, advice| Self { export: format!("{path}.csv"), path, tab: None, advice };
        match audience {
            Audience::Of(Entitlement::Application(client)) => Self {
                path: format!("/console/{account}/applications/{client}"),
                tab: Some("access"),
                export: format!("/console/{account}/applications/{client}/users.csv"),
                advice: "Assign a group, a role or a user to this application.",
            },
            Audience::Of(Entitlement::Group(id)) => own_page(
                format!("/console/{account}/groups/{id}/users"),
                "No user is a member of this group, or of a group in it.",
            ),
            Audience::Of(Entitlement::Role(name)) => own_page(
                format!("/console/{account}/roles/{name}/users"),
                "No user has this role on all resources, directly or through a group.",
            ),
            Audience::Administrators | Audience::Of(Entitlement::Root | Entitlement::Operator) => own_page(
                format!("/console/{account}/administrators"),
                "No user has administrative permissions.",
            ),
        }
    }
}
