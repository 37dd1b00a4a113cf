//! Reads requests for one caller: their own, those for groups to which they may add members, and all for an auditor.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::rc::Rc;

use super::approver::RequestMatter;
use super::store::{self, OpenIndex};
use super::{AccessRequest, RequestRef, RequestState};
use crate::authority::{self, Caller, KnownRights};
use crate::governance::independence::Decider;
use crate::group::GroupCommand;
use crate::{
    AccessRequestId, AccountId, Action, GroupId, Noun, Principal, Read, Rejection, TimeRange, Timestamp,
    UserId,
};

pub struct RequestViewer<'r> {
    /// These decide about permissions. Requests may be read from older rows.
    newest: &'r dyn Read,
    account: AccountId,
    caller: Caller,
    principal: Principal,
    is_auditor: bool,
    now: Timestamp,
    decider: Decider<'r>,
    known: Rc<KnownRights>,
    approves: BTreeMap<GroupId, bool>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestFilter {
    pub state: Option<RequestState>,
    pub group: Option<GroupId>,
    pub user: Option<UserId>,
    /// When they were sent.
    pub period: TimeRange,
    /// Only those that the caller may decide now.
    pub is_decidable: bool,
}

/// Requests, the newest first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestPage<R> {
    pub requests: Vec<R>,
    /// The next page has the numbers below this one. A page can be short or empty and still have one.
    pub next: Option<u64>,
}

/// The most requests that one page examines.
const MAX_EXAMINED: usize = 5_000;
const READ_AT_ONCE: usize = 250;

impl<'r> RequestViewer<'r> {
    /// `is_auditor` is whether the caller may use `iam:audit:read`.
    pub fn new(
        newest: &'r dyn Read,
        account: AccountId,
        caller: Caller,
        is_auditor: bool,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let Caller::SignedIn { principal, session, .. } = caller else {
            return Err(Rejection::Unauthenticated);
        };
        let decider = Decider::new(newest, account, (principal, Some(session)), now)?;
        Ok(Self {
            newest,
            account,
            caller,
            principal,
            is_auditor,
            now,
            decider,
            known: Rc::default(),
            approves: BTreeMap::new(),
        })
    }

    /// Rejects a request that the caller may not see like an unknown one.
    pub fn find(&mut self, rows: &dyn Read, id: AccessRequestId) -> Result<AccessRequest, Rejection> {
        let found = store::find(rows, self.account, id)?.filter(|one| self.may_see(&one.reference));
        self.redact(found.ok_or(Rejection::NotFound(Noun::AccessRequest))?)
    }

    /// At most `limit` requests with a number below `before`.
    pub fn list(
        &mut self,
        rows: &dyn Read,
        filter: &RequestFilter,
        mut before: Option<u64>,
        limit: usize,
    ) -> Result<RequestPage<AccessRequest>, Rejection> {
        let mut requests = Vec::new();
        for _ in 0..MAX_EXAMINED / READ_AT_ONCE {
            let (candidates, has_more) = self.read_candidates(rows, filter, before)?;
            for request in candidates {
                // All others are older still.
                if filter.period.since.is_some_and(|since| request.created_at < since) {
                    return Ok(RequestPage { requests, next: None });
                }

                let number = request.number;
                if self.is_match(filter, &request) {
                    if requests.len() == limit {
                        return Ok(RequestPage { requests, next: before });
                    }
                    requests.push(self.redact(request)?);
                }
                before = Some(number);
            }
            if !has_more {
                return Ok(RequestPage { requests, next: None });
            }
        }
        Ok(RequestPage { requests, next: before })
    }

    /// It reads only the pending requests.
    pub fn count_decidable(&mut self) -> Result<usize, Rejection> {
        let pending = OpenIndex::Pending.list(self.newest, self.account, None)?;
        Ok(pending.iter().filter(|request| self.may_decide(request)).count())
    }

    pub fn may_decide(&mut self, request: &AccessRequest) -> bool {
        let matter = RequestMatter { rows: self.newest, account: self.account, of: &request.reference };
        request.state_at(self.now) == RequestState::Pending
            && self.is_approver(&request.reference)
            && self.decider.judge(&matter).is_ok_and(|independence| !independence.is_barred())
    }

    fn may_see(&mut self, of: &RequestRef) -> bool {
        self.is_auditor || self.principal == of.member() || self.is_approver(of)
    }

    fn is_approver(&mut self, of: &RequestRef) -> bool {
        *self.approves.entry(of.group).or_insert_with(|| {
            // A deleted group gives nothing, so more callers would pass than ever could approve.
            let exists =
                crate::group::find(self.newest, self.account, of.group).is_ok_and(|row| row.is_some());
            let action = Action::Group(GroupCommand::AddMember { group: of.group, member: of.member() });
            exists
                && authority::authorize(self.newest, self.account, &self.caller, &action, &self.known).is_ok()
        })
    }

    fn is_match(&mut self, filter: &RequestFilter, request: &AccessRequest) -> bool {
        filter.state.is_none_or(|state| state == request.state_at(self.now))
            && filter.period.contains(request.created_at)
            && filter.group.is_none_or(|group| group == request.reference.group)
            && if filter.is_decidable { self.may_decide(request) } else { self.may_see(&request.reference) }
    }

    /// Also returns whether more may follow.
    fn read_candidates(
        &self,
        rows: &dyn Read,
        filter: &RequestFilter,
        before: Option<u64>,
    ) -> Result<(Vec<AccessRequest>, bool), Rejection> {
        if filter.is_decidable || filter.state == Some(RequestState::Pending) {
            let mut pending = OpenIndex::Pending.list(rows, self.account, filter.user)?;
            pending.retain(|request| before.is_none_or(|before| request.number < before));
            pending.sort_by_key(|request| Reverse(request.number));
            return Ok((pending, false));
        }

        let page = store::list_newest(rows, self.account, filter.user, before, READ_AT_ONCE)?;
        let has_more = page.len() == READ_AT_ONCE;
        Ok((page, has_more))
    }

    fn redact(&self, request: AccessRequest) -> Result<AccessRequest, Rejection> {
        let is_shown = if self.is_auditor {
            super::keeps_texts(self.newest, self.account, request.reference.user)?
        } else {
            request.reference.member().exists(self.newest, self.account)?
        };
        Ok(if is_shown { request } else { request.without_texts() })
    }
}
