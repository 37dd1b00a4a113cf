//! Samples of access requests.

use super::samples::{at, group, label, user, uuid};
use super::variants_of;
use crate::access_request::store::RequestRow;
use crate::access_request::{
    AccessRequest, AccessRequestCommand, Eligible, RequestGrant, RequestRef, RequestSettings, RequestState,
};
use crate::audit::retention::RetentionChange;
use crate::effective::{Grantor, Source};
use crate::settings::Retention;
use crate::{AccessRequestId, Lifetime, Principal, Timestamp};

pub(super) fn reference() -> RequestRef {
    RequestRef { id: AccessRequestId::new(uuid(9)), user: user(), group: group() }
}

pub(super) fn settings() -> RequestSettings {
    RequestSettings {
        eligible: Eligible::Groups([group()].into()),
        needs_approval: true,
        max_duration: Lifetime(300),
    }
}

pub(super) fn commands() -> Vec<AccessRequestCommand> {
    let request = reference();
    vec![
        AccessRequestCommand::Configure { group: group(), settings: Some(settings()) },
        AccessRequestCommand::Create { request, reason: "reason".to_owned(), duration: Lifetime(300) },
        AccessRequestCommand::Approve {
            request,
            duration: Some(Lifetime(300)),
            comment: "comment".to_owned(),
        },
        AccessRequestCommand::Deny { request, comment: "comment".to_owned() },
        AccessRequestCommand::Cancel { request },
        AccessRequestCommand::ClearUp { requests: vec![request.id] },
        AccessRequestCommand::SetStrictMfa { group: group(), is_on: true },
    ]
}

pub(super) fn row() -> RequestRow {
    let grant = RequestGrant {
        expires_at: at(),
        member_since: Timestamp(6),
        earlier_end: Some(Timestamp(7)),
        earlier_grantor: Some(Grantor::of(Source::Request)),
        removed_at: Some(Timestamp(10)),
    };
    RequestRow::Request(Box::new(AccessRequest {
        reference: reference(),
        number: 301,
        group_name: label(),
        reason: "reason".to_owned(),
        comment: "comment".to_owned(),
        duration: Lifetime(300),
        is_activation: true,
        state: RequestState::Canceled,
        created_at: at(),
        decided_by: Some(Principal::User(user())),
        decided_at: Some(Timestamp(8)),
        canceled_at: Some(Timestamp(9)),
        grant: Some(grant),
    }))
}

pub(super) fn retention_change() -> RetentionChange {
    let requested = Retention { acts: Lifetime(300), checks: 301 };
    RetentionChange { in_force: Retention::default(), requested, announced_at: at(), is_confirmed: true }
}

pub(super) fn enum_lines(text: &mut String) {
    variants_of("AccessRequestCommand", &commands(), text);
    variants_of("Eligible", &[Eligible::Everyone, settings().eligible], text);
    variants_of("RequestState", &RequestState::ALL, text);
    variants_of("RequestRow", &[row(), RequestRow::Number(300)], text);
}
