//! The tab Members: the members with their roles, the pending invitations, and the first steps of a new organization.

use askama::Template;
use serde::Deserialize;

use super::context::{Context, Frame};
use super::invitations::InvitationRow;
use super::view::Tab;
use crate::api::Answer;
use crate::domain::authority::permission;
use crate::domain::organization::{domains, invitations, members, scim, sso};
use crate::domain::search::Search;
use crate::domain::user::{self, User};
use crate::domain::{Principal, Rejection, RoleName, UserId, end_date};
use crate::end_field;
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::listed::{PAGE, find_matches};
use crate::members::{called, email_or_login};
use crate::time::Moment;

#[derive(Template)]
#[template(path = "member_list.html", config = "organizations/pages/askama.toml")]
struct MembersPage<'p> {
    frame: &'p Frame,
    /// Empty once the organization has grown.
    steps: Vec<Step>,
    q: String,
    may_add: bool,
    members: Vec<MemberRow>,
    next: Option<String>,
    invitations: Vec<InvitationRow>,
    more_invitations: Option<String>,
}

struct MemberRow {
    id: UserId,
    name: String,
    email: String,
    /// The user's page in the console.
    page: Option<String>,
    is_viewer: bool,
    is_administrator: bool,
    roles: Vec<RoleName>,
    ends: Option<Moment>,
}

struct Step {
    path: &'static str,
    title: &'static str,
    hint: &'static str,
    is_done: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct MemberQuery {
    q: String,
    after: Option<UserId>,
    /// The number of invitations on earlier pages.
    invitations: usize,
}

/// Members are stored by ID. Up to this many are all read, and sorted by name.
const MAX_SORTED: usize = 1_000;
/// The first steps are shown while an organization has at most this many members.
const MAX_MEMBERS_OF_NEW: usize = 3;

impl MemberRow {
    fn new(context: &Context<'_>, user: &User) -> Result<Self, Problem> {
        let Context { page, rows, account, .. } = context;
        let has_page = context.is_console() && page.holds(permission::READ_USERS)?;
        let end = end_date::of_member(rows, *account, context.id(), &Principal::User(user.id))?;

        Ok(Self {
            id: user.id,
            ends: end.map(|at| end_field::show(page, at)),
            name: called(user),
            email: email_or_login(user),
            page: has_page.then(|| format!("/console/{account}/users/{}", user.id)),
            is_viewer: page.caller.principal() == Principal::User(user.id),
            is_administrator: members::is_administrator(rows, *account, context.id(), user.id),
            roles: members::roles_of(rows, *account, context.id(), user.id, page.now())?
                .into_iter()
                .collect(),
        })
    }
}

pub(super) async fn list(context: &Context<'_>) -> Answer {
    let Context { page, rows, account, frame, .. } = context;
    let MemberQuery { q, after, invitations: skipped } = page.call.query()?;

    let found = find_page(context, &Search::new(&q), after)?;
    let last = found.get(PAGE).and(found.get(PAGE - 1));
    let next =
        last.map(|last| format!("{}?{}", frame.base, encode(&[("q", &q), ("after", &last.id.to_string())])));

    let pending = invitations::list(rows, *account, context.id(), page.now())?;
    let end = skipped.saturating_add(PAGE);
    let shown = pending.iter().rev().skip(skipped).take(PAGE);

    let template = MembersPage {
        frame,
        steps: list_steps(context, !pending.is_empty())?,
        q,
        may_add: context.is_console() && page.holds(permission::READ_USERS)?,
        members: found
            .iter()
            .take(PAGE)
            .map(|user| MemberRow::new(context, user))
            .collect::<Result<_, _>>()?,
        next,
        invitations: shown.map(|one| InvitationRow::new(one, page.now())).collect(),
        more_invitations: (pending.len() > end)
            .then(|| format!("{}?invitations={end}#invitations", frame.base)),
    };
    context.show_tab(Tab::Members, false, &template)
}

/// The matching members that follow `after`. More than [`PAGE`] mean that another page follows.
fn find_page(context: &Context<'_>, search: &Search, after: Option<UserId>) -> Result<Vec<User>, Rejection> {
    let (rows, account, id) = (&context.rows, context.account, context.id());
    let find_user = |user| Ok::<_, Rejection>(user::find(rows, account, user)?.map(|row| row.value));
    let find = |start: Option<UserId>, limit| -> Result<Vec<User>, Rejection> {
        let read_after =
            |last: Option<&UserId>, most| members::list_ids(rows, account, id, last.copied().or(start), most);
        let is_match = |user: &UserId| Ok(find_user(*user)?.is_some_and(|user| search.matches_user(&user)));
        find_matches(limit, read_after, is_match)?
            .into_iter()
            .filter_map(|user| find_user(user).transpose())
            .collect()
    };
    if members::count(rows, account, id, MAX_SORTED + 1) > MAX_SORTED {
        return find(after, PAGE + 1);
    }

    let mut all = find(None, MAX_SORTED)?;
    all.sort_by_cached_key(|user| (called(user).to_lowercase(), user.id));
    let start = all.iter().position(|user| Some(user.id) == after).map_or(0, |last| last + 1);
    Ok(all.into_iter().skip(start).take(PAGE + 1).collect())
}

fn list_steps(context: &Context<'_>, has_invited: bool) -> Result<Vec<Step>, Rejection> {
    let (rows, account, id, t) = (&context.rows, context.account, context.id(), context.t);
    let count = members::count(rows, account, id, MAX_MEMBERS_OF_NEW + 1);
    if context.is_console() || !context.frame.may_write || count > MAX_MEMBERS_OF_NEW {
        return Ok(Vec::new());
    }

    let step = |path, title, hint, is_done| Step { path, title, hint, is_done };
    let steps = vec![
        step("/invite", t.step_invite, t.step_invite_hint, has_invited || count > 1),
        step(
            "/domains",
            t.step_domain,
            t.step_domain_hint,
            !domains::list_verified(rows, account, id)?.is_empty(),
        ),
        step("/sso", t.step_sso, t.step_sso_hint, !sso::list_enabled(rows, account, id)?.is_empty()),
        step("/scim", t.step_scim, t.step_scim_hint, !scim::list(rows, account, id)?.is_empty()),
    ];
    Ok(if steps.iter().all(|step| step.is_done) { Vec::new() } else { steps })
}
