//! Approves, denies and cancels requests.
//!
//! An approval never shortens a membership: if the user is a member for longer already, it grants nothing. If the
//! maximum duration was lowered since the request, the approval is for at most the new one.

use super::approver::{self, RequestMatter};
use super::store::{self, OpenIndex};
use super::{
    AccessRequest, RequestGrant, RequestRef, RequestSettings, RequestState, activation, is_eligible,
    parse_text, settings,
};
use crate::apply::perform_authorized;
use crate::authority::Caller;
use crate::effective::grantor::{self, Edge};
use crate::effective::{Grantor, Source};
use crate::end_date::{self, EndDateCommand};
use crate::governance::independence::{Decider, Independence, Tie};
use crate::mail::outbox::{self, Notice};
use crate::{Action, Context, Lifetime, Noun, Rejection, Reply, Timestamp, group, guard};

pub(super) fn approve(
    context: &mut Context<'_>,
    of: &RequestRef,
    duration: Option<Lifetime>,
    comment: &str,
) -> Result<Reply, Rejection> {
    let request = take_pending(context, of, comment)?;
    // The group's maximum may have been lowered since.
    let longest = request.duration.min(check_eligible(context, of)?.max_duration);
    let duration = duration.unwrap_or(longest);
    settings::check_duration("duration_s", duration, longest)?;

    let grant = grant(context, of, duration)?;
    outbox::notify(context, of.user, Notice::AccessApproved(request.group_name.clone()))?;
    record(context, AccessRequest { state: RequestState::Approved, grant, ..request })?;
    Ok(Reply::Done)
}

pub(super) fn deny(context: &mut Context<'_>, of: &RequestRef, comment: &str) -> Result<Reply, Rejection> {
    let request = take_pending(context, of, comment)?;

    outbox::notify(context, of.user, Notice::AccessNotApproved(request.group_name.clone()))?;
    record(context, AccessRequest { state: RequestState::Denied, ..request })?;
    Ok(Reply::Done)
}

pub(super) fn cancel(context: &mut Context<'_>, of: &RequestRef) -> Result<Reply, Rejection> {
    let request = existing(context, of)?;
    if request.state_at(context.at) != RequestState::Pending
        && !request.is_active(context.rows, context.account)?
    {
        return Err(Rejection::AlreadyDecided);
    }

    cancel_open(context, request)?;
    Ok(Reply::Done)
}

/// Cancels a request that is pending or active.
pub(super) fn cancel_open(context: &mut Context<'_>, request: AccessRequest) -> Result<(), Rejection> {
    let of = &request.reference;
    match &request.grant {
        None => OpenIndex::Pending.remove(context, of)?,
        Some(RequestGrant { earlier_end: Some(end), earlier_grantor, .. }) if context.at < *end => {
            let by = earlier_grantor.clone().unwrap_or_else(|| Grantor::of(Source::System));
            set_member(context, of, *end, &by)?;
        }
        Some(_) => {
            activation::close(context, of)?;
            group::remove(context, of.group, &of.member())?;
            end_date::keep_out(context, of.group, of.member())?;
            // A restore runs outside the guards.
            grantor::forget(context, &Edge::Member(of.group, of.member()))?;
        }
    }

    let canceled_at = Some(context.at);
    store::update(context, AccessRequest { state: RequestState::Canceled, canceled_at, ..request })
}

/// Deliberately does not tell an ineligible user that the group exists.
pub(super) fn check_eligible(context: &Context<'_>, of: &RequestRef) -> Result<RequestSettings, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    // The membership that makes the user eligible may be over.
    end_date::check(rows, account, &of.member(), context.at)?;

    let is_eligible = is_eligible(rows, account, of.user, of.group)?;
    settings::of(rows, account, of.group)?.filter(|_| is_eligible).ok_or(Rejection::NotFound(Noun::Group))
}

/// Gives the membership from now on. `None` if the user has it for at least as long.
pub(super) fn grant(
    context: &mut Context<'_>,
    of: &RequestRef,
    duration: Lifetime,
) -> Result<Option<RequestGrant>, Rejection> {
    let expires_at = context.at.plus(duration);
    let since = of.find_member_since(context.rows, context.account)?;
    let earlier_end = of.find_end_date(context.rows, context.account)?;
    if since.is_some() && expires_at <= end_date::or_never(earlier_end) {
        return Ok(None);
    }

    // An extension takes over the grant of an earlier request, so that canceling it ends both.
    let (earlier_end, earlier_grantor) = match find_active_grant(context, of)? {
        Some(extended) => (extended.earlier_end, extended.earlier_grantor),
        None => {
            (earlier_end, Edge::Member(of.group, of.member()).find_origin(context.rows, context.account)?.1)
        }
    };
    let by = Grantor { source: Source::Request, ..Grantor::of_caller(context) };
    set_member(context, of, expires_at, &by)?;
    Ok(Some(RequestGrant {
        expires_at,
        member_since: since.unwrap_or(context.at),
        earlier_end,
        earlier_grantor,
        removed_at: None,
    }))
}

/// Stores the request as decided by the caller.
pub(super) fn record(context: &mut Context<'_>, request: AccessRequest) -> Result<(), Rejection> {
    let decided_by = Grantor::of_caller(context).principal;
    let decided_at = Some(context.at);
    store::update(context, AccessRequest { decided_by, decided_at, ..request })
}

pub(super) fn own_request() -> Rejection {
    Rejection::Forbidden("another approver, because the request is your own".to_owned())
}

pub(super) fn dependent_approver() -> Rejection {
    Rejection::Forbidden("another approver, whose credentials the requester has not set".to_owned())
}

fn find_active_grant(context: &Context<'_>, of: &RequestRef) -> Result<Option<RequestGrant>, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    for request in store::list_for_membership(rows, account, of.user, of.group)? {
        if request.is_active(rows, account)? {
            return Ok(request.grant);
        }
    }
    Ok(None)
}

fn take_pending(
    context: &mut Context<'_>,
    of: &RequestRef,
    comment: &str,
) -> Result<AccessRequest, Rejection> {
    let comment = parse_text("comment", comment)?;
    let request = existing(context, of)?;
    check_independence(context, of)?;
    if request.state_at(context.at) != RequestState::Pending {
        return Err(Rejection::AlreadyDecided);
    }

    OpenIndex::Pending.remove(context, of)?;
    Ok(AccessRequest { comment, ..request })
}

fn check_independence(context: &mut Context<'_>, of: &RequestRef) -> Result<(), Rejection> {
    let Caller::SignedIn { principal, session, .. } = *context.caller else { return Ok(()) };
    let (rows, account) = (&*context.rows, context.account);
    let decider = Decider::new(rows, account, (principal, Some(session)), context.at)?;

    match decider.judge(&RequestMatter { rows, account, of })? {
        Independence::Independent => Ok(()),
        Independence::SelfDecided => approver::mark_self_decided(context, of.id),
        Independence::Barred(Tie::SubjectBehindDecider) => Err(dependent_approver()),
        Independence::Barred(Tie::DeciderBehindSubject) => {
            let needed = "another approver, who has neither invited the requester nor set their credentials";
            Err(Rejection::Forbidden(needed.to_owned()))
        }
    }
}

/// The command was authorized by the user and the group that it names.
fn existing(context: &Context<'_>, of: &RequestRef) -> Result<AccessRequest, Rejection> {
    let found = store::find(context.rows, context.account, of.id)?;
    found.filter(|request| request.reference == *of).ok_or(Rejection::NotFound(Noun::AccessRequest))
}

fn set_member(
    context: &mut Context<'_>,
    of: &RequestRef,
    end: Timestamp,
    by: &Grantor,
) -> Result<(), Rejection> {
    let command = EndDateCommand::AddMember { group: of.group, member: of.member(), expires_at: Some(end) };
    guard::attribute(context, by, |context| perform_authorized(context, &Action::EndDate(command))).map(drop)
}
