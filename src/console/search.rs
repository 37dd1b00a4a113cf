//! `/console/{account}/search`: finds names, email addresses and IDs, also those from log lines. `disable ann` finds `ann` with a
//! button to disable the user.

use std::net::IpAddr;

use askama::Template;
use serde::Deserialize;
use uuid::Uuid;

use super::access_policies::{PolicyLine, network_url};
use super::frame::{Frame, Section};
use super::listed::find_matches;
use super::members::{Names, page_of};
use super::page::{Page, page};
use super::users::{Row, with};
use crate::api::{Answer, Route};
use crate::app::Permit;
use crate::app::permit::ReadUsers;
use crate::app::user_list::{Listing, Order, SearchScope, State, Wanted, is_long};
use crate::domain::access_policy::{self, network};
use crate::domain::authority::permission;
use crate::domain::group::{self, Group};
use crate::domain::openid::client::{self, Client, ClientId};
use crate::domain::search::Search;
use crate::domain::user::{User, UserStatus};
use crate::domain::{
    AccountId, Action, ApiKeyId, GroupId, Principal, Rejection, ServiceId, SessionId, Stored, Timestamp,
    UserId, role, service, session,
};
use crate::http::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    vec![page!(GET "/console/{account}/search", by_handler => search)]
}

#[derive(Template)]
#[template(path = "search.html", config = "pages/askama.toml")]
struct Results {
    frame: Frame,
    q: String,
    may_change: bool,
    /// Each user, with the command of the search if it is possible.
    users: Vec<(Row, Option<&'static Verb>)>,
    /// The list of all matching users, if there are more.
    more: Option<String>,
    others: Vec<Hit>,
}

/// A result that is not a user.
struct Hit {
    kind: &'static str,
    name: String,
    about: String,
    to: String,
}

/// A command that a search can offer for users.
struct Verb {
    /// The first word of the search, and the last part of the form's URL.
    word: &'static str,
    button: &'static str,
    /// The users for whom the command is possible.
    state: State,
    action: fn(UserId) -> Action,
}

#[derive(Deserialize)]
struct SearchQuery {
    q: Option<String>,
}

static VERBS: [Verb; 3] = [
    Verb {
        word: "disable",
        button: "Disable",
        state: State::Active,
        action: |user| Action::SetUserStatus { user, status: UserStatus::Disabled },
    },
    Verb {
        word: "enable",
        button: "Enable",
        state: State::Disabled,
        action: |user| Action::SetUserStatus { user, status: UserStatus::Active },
    },
    Verb { word: "unlock", button: "Unlock", state: State::Locked, action: |user| Action::Unlock { user } },
];
/// The maximum number of users that are shown, and of results of each other kind.
const SHOWN: usize = 20;

impl Hit {
    fn icon(&self) -> &'static str {
        match self.kind {
            "User" => "user",
            "Group" => "group",
            "Role" => "role",
            "Application" => "apps",
            "Service account" => "bot",
            "Access policy" => "lock",
            "Governance" => "check",
            "Network" => "globe",
            "API key" => "key",
            "Session" => "browser",
            _ => "log",
        }
    }
}

impl Verb {
    /// The command at the start of a search, and the name after it.
    fn split(text: &str) -> (Option<&'static Self>, &str) {
        let found = text.split_once(' ').and_then(|(word, name)| {
            let verb = VERBS.iter().find(|verb| verb.word.eq_ignore_ascii_case(word))?;
            Some((Some(verb), name.trim_start()))
        });
        found.unwrap_or((None, text))
    }

    /// Whether the command would change the user, and the signed-in user may run it.
    fn is_offered(&self, page: &Page<'_>, user: &User, now: Timestamp) -> Result<bool, Problem> {
        let is_own = page.caller.principal() == Principal::User(user.id);
        // A wrong click must not lock out the signed-in user or the root user.
        if self.state == State::Active && (is_own || user.is_root) {
            return Ok(false);
        }
        let is_needed = self.state.is_of(page.view, page.account, user, now)?;
        Ok(is_needed && page.may(page.view, &(self.action)(user.id))?)
    }
}

async fn search(page: &Page<'_>) -> Answer {
    let frame = Frame::new(page, Section::Users, "Search")?;
    if !frame.navigation.has_search() {
        page.require(permission::READ_USERS)?;
    }
    let SearchQuery { q } = page.call.query()?;
    let q = q.unwrap_or_default().trim().to_owned();
    let (view, account, now) = (page.view, page.account, page.now());
    let mut others = Vec::new();
    if !q.is_empty() {
        others.extend(address(page, &q)?);
        others.extend(by_id(page, &q, now).await?);
        others.extend(by_name(page, &q)?);
        others.extend(find_policies_and_networks(page, &q)?);
        others.extend(find_governance_pages(page, &q)?);
    }
    let (mut users, mut more) = (Vec::new(), None);
    if !q.is_empty() && page.holds(permission::READ_USERS)? {
        let permit = page.permit()?;
        let (verb, name) = Verb::split(&q);
        let search = Search::new(name);
        let (mut found, mut has_more) = users_named(page, &permit, name).await?;
        // `disable ann` must not offer those whose manager is Ann.
        if verb.is_none() && !has_more && !is_long(view, account) {
            has_more = add_by_attributes(page, &permit, &search, &mut found).await?;
        }

        for Stored { value: user, .. } in found {
            let is_offered = verb.map(|verb| verb.is_offered(page, &user, now)).transpose()?;
            let verb = verb.filter(|_| is_offered == Some(true));
            let mut row = Row::new(view, account, &user, now)?;
            row.explain(view, account, &user, &search)?;
            users.push((row, verb));
        }
        more = has_more.then(|| with(&format!("/console/{account}/users"), &[("q", name.to_owned())]));
    }
    let may_change = page.holds(permission::WRITE_USERS)?;
    page.show(&Results { frame, q, may_change, users, more, others })
}

/// The first users whose names contain the text, and whether there are more.
pub(super) async fn users_named(
    page: &Page<'_>,
    permit: &Permit<ReadUsers>,
    text: &str,
) -> Result<(Vec<Stored<User>>, bool), Problem> {
    let filter = Wanted { search: Some(Search::new(text)), ..Wanted::default() };
    let found = page.app.list_users(permit, filter, None, SHOWN).await?;
    Ok((found.users, found.next.is_some()))
}

/// Fills up the users who were found by name with those whose attributes match. Returns whether there are more.
async fn add_by_attributes(
    page: &Page<'_>,
    permit: &Permit<ReadUsers>,
    search: &Search,
    found: &mut Vec<Stored<User>>,
) -> Result<bool, Problem> {
    let wanted =
        Wanted { search: Some(search.clone()), scope: SearchScope::NamesAndAttributes, ..Wanted::default() };
    let listing = Listing { wanted, order: Order::FullName, is_descending: false, skipped: 0, size: SHOWN };
    let (users, total) = page.app.list_users_by_number(permit, listing).await?;

    found.extend(users.into_iter().filter(|user| !search.matches_user(&user.value)));
    found.truncate(SHOWN);
    Ok(total > found.len())
}

/// The link to all audit records from an IP address.
fn address(page: &Page<'_>, text: &str) -> Result<Option<Hit>, Problem> {
    let Ok(address) = text.parse::<IpAddr>() else { return Ok(None) };
    if !page.holds(permission::READ_AUDIT)? {
        return Ok(None);
    }
    let address = address.to_string();
    let to = with(&format!("/console/{}/audit", page.account), &[("address", address.clone())]);
    let name = format!("Events from {address}");
    Ok(Some(Hit { kind: "Audit log", name, about: String::new(), to }))
}

/// The results for an id of any kind.
async fn by_id(page: &Page<'_>, text: &str, now: Timestamp) -> Result<Vec<Hit>, Problem> {
    // Log lines contain the id as `user/…` or `session/…`.
    let text = text.rsplit('/').next().unwrap_or(text);
    let Ok(id) = text.parse::<Uuid>() else { return Ok(Vec::new()) };
    let (view, account) = (page.view, page.account);
    let rows = view.clone();
    let key_owner =
        page.app.scans.run(account, move || service::owner_of(&rows, account, ApiKeyId::new(id))).await?;

    let mut hits = Vec::new();
    hits.extend(of_principal(page, "User", &Principal::User(UserId::new(id)), "")?);
    hits.extend(of_principal(page, "Service account", &Principal::Service(ServiceId::new(id)), "")?);
    if let Some(owner) = key_owner {
        hits.extend(of_principal(page, "API key", &Principal::Service(owner), "")?);
    }
    if page.holds(permission::READ_SESSIONS)?
        && let Some(Stored { value, .. }) = session::find(view, account, SessionId::new(id))?
    {
        let is_live = session::find_live(view, account, value.id, now).is_ok();
        let about = if is_live { "Active session" } else { "The session has ended" };
        hits.extend(of_principal(page, "Session", &value.principal, about)?);
    }
    if page.holds(permission::READ_GROUPS)? {
        let found = group::find(view, account, GroupId::new(id))?;
        hits.extend(found.map(|row| of_group(account, &row.value)));
    }
    if page.holds(permission::READ_CLIENTS)?
        && let Ok(id) = ClientId::parse(text)
    {
        let found = client::find(view, account, &id)?;
        hits.extend(found.map(|row| of_application(account, &row.value)));
    }
    if page.holds(permission::READ_AUDIT)? {
        // Only applications have ids without hyphens.
        let id = if text.contains('-') { id.to_string() } else { format!("client/{}", id.simple()) };
        let to = with(&format!("/console/{account}/audit"), &[("about", id.clone())]);
        let name = format!("Events about {id}");
        hits.push(Hit { kind: "Audit log", name, about: String::new(), to });
    }
    Ok(hits)
}

/// The page of the principal to whom the result belongs, if the user may see it.
fn of_principal(
    page: &Page<'_>,
    kind: &'static str,
    principal: &Principal,
    about: &str,
) -> Result<Option<Hit>, Problem> {
    let owner = Names::new(page)?.of(principal)?;
    let about = if about.is_empty() { owner.about } else { about.to_owned() };
    Ok(owner.page.map(|to| Hit { kind, name: owner.name, about, to }))
}

fn of_group(account: AccountId, group: &Group) -> Hit {
    Hit {
        kind: "Group",
        name: group.name.to_string(),
        about: group.description.as_ref().map_or_default(ToString::to_string),
        to: format!("/console/{account}/groups/{}", group.id),
    }
}

fn of_application(account: AccountId, client: &Client) -> Hit {
    Hit {
        kind: "Application",
        name: client.name.to_string(),
        about: if client.is_enabled { String::new() } else { "disabled".to_owned() },
        to: format!("/console/{account}/applications/{}", client.id),
    }
}

/// All other results whose name contains the text.
fn by_name(page: &Page<'_>, text: &str) -> Result<Vec<Hit>, Problem> {
    let (view, account, text) = (page.view, page.account, Search::new(text));
    let mut hits = Vec::new();
    if page.holds(permission::READ_GROUPS)? {
        let found = first::<Group>(
            |last, size| group::list(view, account, last.map(|row| row.value.id), size),
            &text,
            |group| group.name.as_str(),
        )?;
        hits.extend(found.into_iter().map(|group| of_group(account, &group)));
    }
    if page.holds(permission::READ_ROLES)? {
        let found = first::<role::Role>(
            |last, size| role::list(view, account, last.map(|row| &row.value.name), size),
            &text,
            |role| role.name.as_str(),
        )?;
        hits.extend(found.into_iter().map(|role| Hit {
            kind: "Role",
            name: role.name.to_string(),
            about: role.description.map_or_default(String::from),
            to: format!("/console/{account}/roles/{}", role.name),
        }));
    }
    if page.holds(permission::READ_CLIENTS)? {
        let found = first::<Client>(
            |last, size| client::list(view, account, last.map(|row| &row.value.id), size),
            &text,
            |client| client.name.as_str(),
        )?;
        hits.extend(found.into_iter().map(|client| of_application(account, &client)));
    }
    if page.holds(permission::READ_SERVICES)? {
        let found = first::<service::ServiceAccount>(
            |last, size| service::list(view, account, last.map(|row| row.value.id), size),
            &text,
            |service| service.name.as_str(),
        )?;
        hits.extend(found.into_iter().map(|service| Hit {
            kind: "Service account",
            name: service.name.to_string(),
            about: if service.is_active { String::new() } else { "disabled".to_owned() },
            to: page_of(&service, account),
        }));
    }
    Ok(hits)
}

/// A network is also found by an IP address in it.
fn find_policies_and_networks(page: &Page<'_>, text: &str) -> Result<Vec<Hit>, Problem> {
    let mut hits = Vec::new();
    if !page.holds(permission::READ_SETTINGS)? {
        return Ok(hits);
    }
    let search = Search::new(text);
    let address = text.parse::<IpAddr>().ok();

    let policies = access_policy::list(page.view, page.account)?;
    for row in policies.iter().filter(|row| search.matches(row.value.name.as_str())).take(SHOWN) {
        let line = PolicyLine::new(page, &row.value)?;
        hits.push(Hit { kind: "Access policy", name: line.name, about: line.sentence, to: line.url });
    }

    let mut networks = network::list(page.view, page.account)?;
    networks.retain(|row| {
        search.matches(row.value.name.as_str()) || address.is_some_and(|one| row.value.contains(one))
    });
    hits.extend(networks.iter().take(SHOWN).map(|row| Hit {
        kind: "Network",
        name: row.value.name.to_string(),
        about: String::new(),
        to: network_url(page, &row.value.name),
    }));
    Ok(hits)
}

/// The sidebar names neither of these pages.
fn find_governance_pages(page: &Page<'_>, text: &str) -> Result<Vec<Hit>, Problem> {
    if !page.holds(permission::READ_AUDIT)? {
        return Ok(Vec::new());
    }
    let search = Search::new(text);
    let pages = [
        ("access-requests", "Access requests", "Approvals and just-in-time access"),
        ("access-reviews", "Access reviews", "Certifications and their evidence"),
    ];

    let found =
        pages.into_iter().filter(|(_, name, about)| search.matches(&format!("Governance {name} {about}")));
    let hits = found.map(|(path, name, about)| Hit {
        kind: "Governance",
        name: name.to_owned(),
        about: about.to_owned(),
        to: format!("/console/{}/{path}", page.account),
    });
    Ok(hits.collect())
}

/// The first rows of a kind whose name contains the text.
fn first<T: Clone>(
    read_after: impl Fn(Option<&Stored<T>>, usize) -> Result<Vec<Stored<T>>, Rejection>,
    search: &Search,
    name: fn(&T) -> &str,
) -> Result<Vec<T>, Rejection> {
    let found = find_matches::<Stored<T>>(SHOWN, read_after, |row| Ok(search.matches(name(&row.value))))?;
    Ok(found.into_iter().map(|row| row.value).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_begins_with_what_is_to_be_done_or_is_a_name() {
        for (text, word, name) in [
            ("disable ann", Some("disable"), "ann"),
            ("Unlock  Ann Lee", Some("unlock"), "Ann Lee"),
            ("enable", None, "enable"),
            ("disabled ann", None, "disabled ann"),
            ("Ann Lee", None, "Ann Lee"),
        ] {
            let (verb, found) = Verb::split(text);
            assert_eq!((verb.map(|verb| verb.word), found), (word, name));
        }
    }
}
