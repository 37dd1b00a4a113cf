//! The users and groups of a provisioned application, and the form that forgets the link of a user.

use std::time::Duration;

use askama::Template;
use askama::filters::HtmlSafe;
use serde::Deserialize;

use super::Target;
use super::holds::HeldAccount;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::app::provisioning::listing::{
    FoundUsers, LinkState, ProvisionedGroup, ProvisionedUser, UserCounts, list_provisioned_groups,
};
use crate::applications::detail::Context;
use crate::domain::provisioning::{self, Fault, ProvisioningCommand};
use crate::domain::{Action, Principal, UserId};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::groups::GroupLink;
use crate::http::problem::Problem;
use crate::members::{Names, Somebody, quoted};
use crate::numbers::grouped;
use crate::page::Page;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "provisioning_links.html", config = "pages/askama.toml")]
pub(super) struct Links {
    /// The URL of the application's page.
    here: String,
    states: Vec<Filter>,
    is_filtered: bool,
    users: Vec<(Somebody, Link)>,
    /// The URL of the first page, unless this is it.
    first: Option<String>,
    next: Option<String>,
    groups: Vec<(GroupLink, Link)>,
    may_forget: bool,
    once: String,
    pub(super) has_pending: bool,
}

impl HtmlSafe for Links {}

struct Filter {
    label: String,
    to: String,
    is_current: bool,
}

/// How a user or a group stands in the application.
struct Link {
    tone: &'static str,
    label: &'static str,
    remote_id: Option<String>,
    error: Option<(String, Moment)>,
    /// Since when a deactivation has been waiting.
    waiting: Option<Moment>,
    hold: Option<HeldAccount>,
    /// Whether a link is stored. A user who was never sent has none.
    is_stored: bool,
}

#[derive(Deserialize)]
struct ListQuery {
    state: Option<String>,
    after: Option<String>,
}

const PAGE: usize = 50;
/// In a large account, few users may match.
const SEARCH_TIME_LIMIT: Duration = Duration::from_secs(1);

impl Links {
    pub(super) async fn new(context: &Context<'_>, may_forget: bool) -> Result<Self, Problem> {
        let Context { page, rows, client, .. } = *context;
        let query: ListQuery = page.call.query()?;
        let state = query.state.as_deref().map(LinkState::parse).transpose()?;
        let after = query.after.as_deref().and_then(|id| id.parse::<UserId>().ok());

        let counts = page.app.count_provisioned_users(rows, page.account, &client.id).await?;
        let range = (after, PAGE + 1);
        let FoundUsers { mut users, stopped_at } = page
            .app
            .list_provisioned_users(rows, page.account, &client.id, state, range, SEARCH_TIME_LIMIT)
            .await?;
        let has_more = users.len() > PAGE;
        users.truncate(PAGE);
        let last = if has_more { users.last().map(|user| user.id) } else { stopped_at };

        let here = context.here();
        let list = url_of(&here, state);
        Ok(Self {
            states: match counts {
                Some(counts) => Filter::all(&here, counts, state),
                None => Filter::all_without_counts(&here, state),
            },
            is_filtered: state.is_some(),
            once: context.once()?,
            users: user_rows(page, users)?,
            next: last.map(|id| format!("{list}&after={id}")),
            first: after.is_some().then_some(list),
            groups: group_rows(page, list_provisioned_groups(rows, page.account, &client.id)?)?,
            may_forget,
            has_pending: counts.is_some_and(|counts| counts.pending > 0),
            here,
        })
    }

    /// It requires the same rights as forgetting.
    fn may_confirm(&self) -> bool {
        self.may_forget && self.users.iter().any(|(_, link)| link.hold.is_some())
    }

    fn may_vouch(&self) -> bool {
        self.may_forget
            && self.users.iter().any(|(_, link)| link.hold.as_ref().is_some_and(|hold| hold.is_creation))
    }
}

impl Filter {
    fn new(here: &str, state: Option<LinkState>, current: Option<LinkState>) -> Self {
        let label = state.map_or("All", |state| texts_of(state).1).to_owned();
        Self { label, to: url_of(here, state), is_current: state == current }
    }

    fn all_without_counts(here: &str, current: Option<LinkState>) -> Vec<Self> {
        let states = std::iter::once(None).chain(LinkState::ALL.map(Some));
        states.map(|state| Self::new(here, state, current)).collect()
    }

    fn all(here: &str, counts: UserCounts, current: Option<LinkState>) -> Vec<Self> {
        let filter = |state: Option<LinkState>, count: usize| {
            let plain = Self::new(here, state, current);
            Self { label: format!("{} ({})", plain.label, grouped(count as u64)), ..plain }
        };
        let mut filters = vec![
            filter(
                None,
                counts.active
                    + counts.pending
                    + counts.failed
                    + counts.deactivated
                    + counts.held
                    + counts.unverified,
            ),
            filter(Some(LinkState::Active), counts.active),
            filter(Some(LinkState::Pending), counts.pending),
            filter(Some(LinkState::Failed), counts.failed),
            filter(Some(LinkState::Deactivated), counts.deactivated),
        ];
        for (state, count) in [(LinkState::Held, counts.held), (LinkState::Unverified, counts.unverified)] {
            if count > 0 || current == Some(state) {
                filters.push(filter(Some(state), count));
            }
        }
        filters
    }
}

impl Link {
    fn new(page: &Page<'_>, state: LinkState, remote_id: Option<String>, error: Option<Fault>) -> Self {
        let (tone, label) = texts_of(state);
        Self {
            tone,
            label,
            is_stored: remote_id.is_some() || error.is_some(),
            remote_id,
            error: error.map(|fault| (fault.detail.to_string(), Moment::new(fault.at, page.now()))),
            waiting: None,
            hold: None,
        }
    }
}

/// Pages follow the order of IDs, so each is sorted by itself.
fn user_rows(page: &Page<'_>, found: Vec<ProvisionedUser>) -> Result<Vec<(Somebody, Link)>, Problem> {
    let names = Names::new(page)?;
    let mut rows = Vec::new();
    for user in found {
        let mut who = names.of(&Principal::User(user.id))?;
        let hold = HeldAccount::find(&user);
        let remote_id = user.remote_id.or_else(|| user.hold.map(|hold| hold.remote_id));
        let mut link = Link::new(page, user.state, remote_id, user.error);
        link.hold = hold;
        link.waiting = user.waiting_since.map(|since| Moment::new(since, page.now()));
        link.is_stored |= user.user_name.is_some();

        // Of a deleted user, only the name in the application is left.
        if let (None, Some(name)) = (user.login, user.user_name) {
            who.name = name;
        }
        rows.push((who, link));
    }

    rows.sort_by_cached_key(|(who, _)| who.name.to_lowercase());
    Ok(rows)
}

fn group_rows(page: &Page<'_>, found: Vec<ProvisionedGroup>) -> Result<Vec<(GroupLink, Link)>, Problem> {
    let mut rows = Vec::new();
    for group in found {
        let mut named = GroupLink::new(page, group.id)?;
        if let Some(name) = group.name {
            named.name = name.to_string();
        }
        rows.push((named, Link::new(page, group.state, group.remote_id, group.error)));
    }

    rows.sort_by_cached_key(|(group, _)| group.name.to_lowercase());
    Ok(rows)
}

/// The CSS class and the label.
const fn texts_of(state: LinkState) -> (&'static str, &'static str) {
    match state {
        LinkState::Active => ("good", "Active"),
        LinkState::Pending => ("info", "Pending"),
        LinkState::Failed => ("bad", "Failed"),
        LinkState::Deactivated => ("off", "Deactivated"),
        LinkState::Held => ("warn", "Held"),
        LinkState::Unverified => ("warn", "Unverified"),
    }
}

fn url_of(here: &str, state: Option<LinkState>) -> String {
    let filter = state.map_or_default(|state| format!("&state={}", state.name()));
    format!("{here}?tab=provisioning{filter}")
}

fn user_in(page: &Page<'_>) -> Result<UserId, Problem> {
    page.call.parameter("user").parse().map_err(|_| bad_id())
}

pub(super) async fn ask_to_forget(page: &Page<'_>) -> Answer {
    let (target, user) = (Target::new(page)?, user_in(page)?);
    let client = &target.client.id;
    let text = if provisioning::is_wanted(&target.rows, page.account, client, user)? {
        "The user has access, and so is searched in the application and linked again. Use this if the link leads to the wrong account."
    } else {
        "The account in the application stays as it is, even if it is active, and is never deactivated from here. Another user can then be linked to it."
    };

    let name = quoted(&Names::new(page)?.of(&Principal::User(user))?.name);
    let frame =
        Frame::new(page, Section::Applications, format!("Forget the link of {name} in {}?", target.name()))?;
    let same = by_api(&frame, "DELETE", &format!("clients/{client}/provisioning/users/{user}"));
    ask_first(page, frame, text, "Forget link", target.tab, same)
}

pub(super) async fn forget(page: &Page<'_>) -> Answer {
    let (target, user) = (Target::new(page)?, user_in(page)?);
    page.execute(Action::Provisioning(ProvisioningCommand::ForgetUser { client: target.client.id, user }))
        .await?;
    page.done(&target.tab, "The link was forgotten.", None)
}
