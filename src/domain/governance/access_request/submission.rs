//! Creates a request: it waits for the approvers, or activates the membership.

use std::collections::BTreeSet;

use super::approver::RequestMatter;
use super::store::{self, OpenIndex};
use super::{
    AccessRequest, DAY, MAX_PENDING, MAX_REQUESTS_A_DAY, RequestRef, RequestState, activation, decision,
    parse_text, settings, upkeep,
};
use crate::authority::permission;
use crate::governance::independence::{Decider, Matter};
use crate::mail::administrators;
use crate::mail::outbox::{self, Notice};
use crate::{Context, Lifetime, Principal, Rejection, Reply, UserId, delegation, group, mail};

pub(super) fn create(
    context: &mut Context<'_>,
    of: &RequestRef,
    reason: &str,
    duration: Lifetime,
) -> Result<Reply, Rejection> {
    let reason = parse_text("reason", reason)?;
    if reason.is_empty() {
        return Err(Rejection::invalid("reason", "must not be empty"));
    }
    let terms = decision::check_eligible(context, of)?;
    settings::check_duration("duration_s", duration, terms.max_duration)?;
    check_new(context, of, terms.needs_approval)?;

    let request = AccessRequest {
        reference: *of,
        number: store::newest_number(context.rows, context.account)?.saturating_add(1),
        group_name: group::existing(context, of.group)?.name,
        reason,
        comment: String::new(),
        duration,
        is_activation: !terms.needs_approval,
        state: RequestState::Pending,
        created_at: context.at,
        decided_by: None,
        decided_at: None,
        canceled_at: None,
        grant: None,
    };
    store::insert(context, &request)?;
    if request.is_activation { activation::activate(context, request) } else { submit(context, &request) }
}

fn check_new(context: &Context<'_>, of: &RequestRef, may_extend: bool) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    if store::find(rows, account, of.id)?.is_some() {
        return Err(Rejection::IdTaken);
    }

    let is_extension = may_extend && of.find_end_date(rows, account)?.is_some();
    if !is_extension && group::is_member(rows, account, of.group, &of.member()) {
        return Err(Rejection::AlreadyMember);
    }

    let newest = store::list_newest(rows, account, Some(of.user), None, MAX_REQUESTS_A_DAY)?;
    let today = newest.iter().filter(|one| context.at < one.created_at.plus(DAY)).count();
    check_room("access requests of a user in a day", today, MAX_REQUESTS_A_DAY)
}

fn submit(context: &mut Context<'_>, request: &AccessRequest) -> Result<Reply, Rejection> {
    let of = &request.reference;
    if let Some(earlier) = OpenIndex::Pending.find(context.rows, context.account, of.user, of.group)? {
        if !earlier.is_overdue(context.at) {
            return Err(Rejection::AlreadyRequested);
        }
        upkeep::expire(context, earlier)?;
    }
    let pending = OpenIndex::Pending.count(context.rows, context.account, MAX_PENDING);
    check_room("pending access requests", pending, MAX_PENDING)?;

    OpenIndex::Pending.add(context, request)?;
    for approver in list_recipients(context, of)? {
        outbox::notify(context, approver, Notice::AccessRequested(request.group_name.clone(), of.id))?;
    }
    Ok(Reply::Done)
}

pub(super) fn check_room(what: &str, count: usize, limit: usize) -> Result<(), Rejection> {
    if count < limit {
        Ok(())
    } else {
        Err(Rejection::LimitReached { what: what.to_owned(), limit: limit as u64 })
    }
}

/// The managers who could approve, or else such administrators.
fn list_recipients(context: &Context<'_>, of: &RequestRef) -> Result<Vec<UserId>, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    if !mail::is_configured(rows)? {
        return Ok(Vec::new());
    }

    let mut found = select_approvers(context, of, delegation::list_managers(rows, account, of.group)?)?;
    for held in [permission::WRITE_GROUPS, permission::EVERYTHING] {
        if found.is_empty() {
            found = select_approvers(context, of, administrators::list(rows, account, held)?)?;
        }
    }
    Ok(found)
}

fn select_approvers(
    context: &Context<'_>,
    of: &RequestRef,
    users: BTreeSet<UserId>,
) -> Result<Vec<UserId>, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let matter = RequestMatter { rows, account, of };

    let mut approvers = Vec::new();
    for user in users {
        let decider = Decider::new(rows, account, (Principal::User(user), None), context.at)?;
        if !decider.judge(&matter)?.is_barred() && matter.is_within_rights_of(user)? {
            approvers.push(user);
        }
    }
    Ok(approvers)
}
