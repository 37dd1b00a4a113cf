//! An access request as its requester, its approvers and auditors read it.

use super::{When, durations};
use crate::api::openid::texts::Texts;
use crate::app::access_requests::{NamedRequest, RequestReader};
use crate::app::named_principal::NamedPrincipal;
use crate::domain::access_request::RequestState;
use crate::domain::{AccessRequestId, Timestamp, UserId};
use crate::page::Page;
use crate::time::Moment;

pub(crate) struct RequestEntry {
    pub(crate) id: AccessRequestId,
    pub(crate) user: UserId,
    pub(crate) name: String,
    /// Users choose their names, but this is unique. `None` if it is the name.
    pub(crate) login: Option<String>,
    pub(crate) group: String,
    pub(crate) reason: String,
    pub(super) comment: String,
    pub(crate) duration: String,
    pub(crate) tone: &'static str,
    pub(crate) state: &'static str,
    pub(super) created: When,
    /// The end of the membership that it has given.
    pub(crate) until: Option<Moment>,
    pub(crate) decided_by: Option<String>,
    pub(crate) is_self_decided: bool,
    pub(crate) may_decide: bool,
    /// The label of the requester's button.
    pub(super) cancel: Option<&'static str>,
}

impl RequestEntry {
    pub(crate) fn new(t: &Texts, named: NamedRequest, now: Timestamp) -> Self {
        let (tone, state, cancel) = match named.state {
            RequestState::Pending => ("info", t.requests.pending, Some(t.cancel)),
            RequestState::Approved if named.is_active => {
                let label =
                    if named.request.extends_other_grant(now) { t.cancel } else { t.requests.end_access };
                ("good", t.requests.active, Some(label))
            }
            RequestState::Approved if named.is_removed => ("warn", t.review_removed, None),
            RequestState::Approved => ("off", t.requests.approved, None),
            RequestState::Denied => ("bad", t.requests.denied, None),
            RequestState::Canceled => ("off", t.requests.canceled, None),
            RequestState::Expired => ("warn", t.requests.expired, None),
        };
        let is_approved = named.state == RequestState::Approved;
        let end = if named.is_removed { named.removed_at } else { named.expires_at };
        let has_approver = !named.request.is_activation;
        let request = named.request;

        Self {
            id: request.reference.id,
            user: request.reference.user,
            login: named.user.display_login(),
            name: named.user.display_name(),
            group: named.group_name,
            reason: request.reason,
            comment: request.comment,
            duration: durations::describe(t, request.duration.seconds()),
            tone,
            state,
            created: When::new(t, request.created_at, now),
            until: end.filter(|_| is_approved).map(Moment::with_zone),
            decided_by: named.decided_by.as_ref().filter(|_| has_approver).map(NamedPrincipal::display_name),
            is_self_decided: named.independence.is_some(),
            may_decide: named.may_decide,
            cancel,
        }
    }
}

pub(crate) fn open_reader(page: &Page<'_>) -> RequestReader {
    RequestReader::new(page.app, page.caller, page.view, page.view)
}
