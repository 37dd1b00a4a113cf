//! The tab Approvals: the access requests that wait for the user's decision.

use askama::Template;
use serde::Deserialize;

use super::decision::{self, DecisionInput, RequestPanel, Verdict, is_outdated};
use super::frame::Frame;
use super::request_entry::{RequestEntry, open_reader};
use super::{Me, Tab};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::domain::access_request::{self, RequestFilter, RequestRef};
use crate::domain::credential::origin;
use crate::domain::{AccessRequestId, Rejection};
use crate::http::problem::Problem;
use crate::http::{form, query};
use crate::listed::PAGE;

#[derive(Template)]
#[template(path = "approvals.html", config = "me/pages/askama.toml")]
struct ApprovalsPage {
    frame: Frame,
    /// Each request with its warning.
    rows: Vec<(RequestEntry, Option<&'static str>)>,
    are_all_selected: bool,
    before: Option<u64>,
    next: Option<u64>,
}

#[derive(Template)]
#[template(path = "approval.html", config = "me/pages/askama.toml")]
struct ApprovalPage {
    frame: Frame,
    panel: RequestPanel,
}

#[derive(Deserialize)]
struct ApprovalsQuery {
    select: Option<String>,
    before: Option<u64>,
}

pub(super) async fn list(me: &Me<'_>) -> Answer {
    check_policies(me)?;
    let ApprovalsQuery { select, before } = me.page.call.query()?;
    let filter = RequestFilter { is_decidable: true, ..RequestFilter::default() };
    let found = open_reader(me.page).list(filter, before, PAGE).await?;

    let mut rows = Vec::new();
    for named in found.requests {
        let warning = find_warning(me, &named.request.reference)?;
        rows.push((RequestEntry::new(me.t, named, me.now), warning));
    }

    let frame = Frame::new(me, Tab::Approvals)?;
    me.page.show(&ApprovalsPage { frame, rows, are_all_selected: select.is_some(), before, next: found.next })
}

pub(super) async fn show(me: &Me<'_>) -> Answer {
    check_policies(me)?;
    let panel = RequestPanel::new(me.page, me.t).await?;
    me.page.show(&ApprovalPage { frame: Frame::new(me, Tab::Approvals)?, panel })
}

pub(super) async fn decide_one(me: &Me<'_>) -> Answer {
    check_policies(me)?;
    let show_again = |panel: RequestPanel| -> Answer {
        me.page.invalid(&ApprovalPage { frame: Frame::new(me, Tab::Approvals)?, panel })
    };
    decision::decide(me.page, me.t, &me.url(Tab::Approvals), show_again).await
}

pub(super) async fn decide_selected(me: &Me<'_>) -> Answer {
    check_policies(me)?;
    let page = me.page;
    let (ids, rest) = query::split_off(page.call.form_text()?, "request");
    let input: DecisionInput = form::parse(rest.as_bytes())?;
    let parsed: Result<Vec<AccessRequestId>, _> = ids.iter().take(PAGE).map(|id| id.parse()).collect();
    let parsed = parsed.map_err(|_| bad_id())?;
    let request = page.request()?;

    let mut decided = 0;
    for (step, id) in (1..).zip(parsed) {
        let Some(stored) = access_request::find(page.view, page.account, id)? else { continue };
        if input.verdict == Verdict::Approve && find_warning(me, &stored.reference)?.is_some() {
            continue;
        }
        let action = input.build_action(stored.reference)?;
        match page.submit(&request.step(step), action).await {
            Ok(_) => decided += 1,
            Err(failure) if is_outdated(&failure) => {}
            Err(failure) => return Err(page.problem(failure)),
        }
    }

    let mut parts = vec![format!("{}: {decided}", input.verdict.describe(me.t))];
    if decided < ids.len() {
        parts.push(format!("{}: {}", me.t.requests.skipped, ids.len() - decided));
    }
    page.done(&me.url(Tab::Approvals), &parts.join(" · "), None)
}

/// While an access policy withholds an approver's rights, the requests would seem not to exist.
fn check_policies(me: &Me<'_>) -> Result<(), Problem> {
    let passed = me.page.caller.must_pass_policies_if_administrator(me.page.view);
    passed.map_err(|rejection| me.page.problem(rejection.into()))
}

/// Why a request must be opened, and cannot be approved together with others.
fn find_warning(me: &Me<'_>, request: &RequestRef) -> Result<Option<&'static str>, Rejection> {
    let page = me.page;
    if !access_request::is_eligible(page.view, page.account, request.user, request.group)? {
        return Ok(Some(me.t.requests.not_eligible));
    }

    let authors = origin::authors_of(page.view, page.account, request.user)?;
    let has_authors = authors.is_some_and(|authors| authors.has_unknown || !authors.principals.is_empty());
    Ok(has_authors.then_some(me.t.requests.credential_warning))
}
