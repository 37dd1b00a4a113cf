//! Samples of outbound SCIM.

use super::openid::client_id;
use super::samples::{at, group, label, sealed, user, uuid};
use super::variants_of;
use crate::openid::mapping::Source;
use crate::provisioning::orphans::{Orphan, OrphanResult};
use crate::provisioning::{
    AttributeMapping, Entry, Evidence, Fault, Finding, FinishedSync, GroupLink, Hold, HoldReason, LinkOrigin,
    Member, Outcome, Profile, Progress, Provisioning, ProvisioningChanges, ProvisioningCommand,
    ProvisioningUrl, Record, Report, State, Status, Token, UserLink, UserValues,
};
use crate::{Principal, ProvisioningId};

pub(super) fn id() -> ProvisioningId {
    ProvisioningId::new(uuid(0xaa))
}

pub(super) fn url() -> ProvisioningUrl {
    ProvisioningUrl::parse("https://a.example/scim").unwrap()
}

pub(super) fn commands() -> Vec<ProvisioningCommand> {
    let changes = ProvisioningChanges {
        url: Some(url()),
        token: Some(Token { url: url(), sealed: sealed() }),
        profile: Some(Profile::Aws),
        state: Some(State::Active),
        groups: Some(vec![group()]),
        attributes: Some(settings().attributes),
    };
    let record = Record {
        client: client_id(),
        id: id(),
        users: vec![Entry { id: user(), revision: Some(300), link: Some(user_link()) }],
        groups: vec![Entry { id: group(), revision: Some(300), link: Some(group_link()) }],
        status: Some(Report { error: Some(fault()), sync: status().last_sync }),
    };

    vec![
        ProvisioningCommand::Set { client: client_id(), id: id(), changes: changes.clone() },
        ProvisioningCommand::Delete { client: client_id() },
        ProvisioningCommand::Sync { client: client_id() },
        ProvisioningCommand::ForgetUser { client: client_id(), user: user() },
        ProvisioningCommand::Record(record.clone()),
        ProvisioningCommand::Notify { client: client_id() },
        ProvisioningCommand::RecordWithEvidence { record, evidence: [(user(), evidence())].into() },
        ProvisioningCommand::ConfirmLink { client: client_id(), user: user(), remote_id: "42".to_owned() },
        ProvisioningCommand::DeactivateOrphans {
            client: client_id(),
            id: id(),
            remote_ids: vec!["42".to_owned()],
        },
        ProvisioningCommand::RecordOrphans {
            client: client_id(),
            id: id(),
            results: vec![("42".to_owned(), OrphanResult::Sent(finding()))],
        },
        ProvisioningCommand::SetAndVouch { client: client_id(), id: id(), changes, rejects_duplicates: true },
    ]
}

pub(super) fn settings() -> Provisioning {
    Provisioning {
        id: id(),
        url: url(),
        token: sealed(),
        profile: Profile::Aws,
        state: State::Active,
        groups: vec![group()],
        attributes: vec![AttributeMapping { name: label(), source: Source::Login }],
        created_at: at(),
        updated_at: at(),
    }
}

pub(super) fn status() -> Status {
    let last_sync = Some(FinishedSync { at: at(), request: 300 });
    Status { error: Some(fault()), requested_sync: 301, last_sync, is_notified: true }
}

pub(super) fn user_link() -> UserLink {
    UserLink {
        user_name: "alice".to_owned(),
        match_email: Some("alice@a.example".to_owned()),
        remote_id: Some("42".to_owned()),
        progress: Progress::Deactivating { since: at() },
        groups: vec![Member { group: group(), is_confirmed: true }],
        error: Some(fault()),
        was_active: true,
    }
}

pub(super) fn group_link() -> GroupLink {
    GroupLink { name: label(), remote_id: Some("43".to_owned()), is_confirmed: true, error: Some(fault()) }
}

pub(super) fn evidence() -> Evidence {
    Evidence {
        origin: Some(LinkOrigin::Matched),
        has_shown_active: true,
        deactivation: Some(finding()),
        hold: Some(Hold { reason: HoldReason::Reactivation, remote_id: "42".to_owned(), since: at() }),
        checked_restore: Some(at()),
        confirmed_creation: Some("new".to_owned()),
    }
}

pub(super) fn orphan() -> Orphan {
    Orphan {
        remote_id: "42".to_owned(),
        requested_by: Some(Principal::User(user())),
        requested_at: at(),
        result: Some(OrphanResult::Sent(finding())),
    }
}

pub(super) fn user_values() -> UserValues {
    UserValues {
        has_id: false,
        has_email: true,
        has_confirmation: false,
        attributes: ["upn".to_owned()].into(),
        has_name: true,
    }
}

pub(super) fn lines(text: &mut String) {
    let progress = [
        Progress::Unsent,
        Progress::Sending { since: at() },
        Progress::Active { digest: [0xab; 16], at: at() },
        Progress::Deactivating { since: at() },
        Progress::Deactivated { at: at(), is_read_back: true },
    ];
    variants_of("ProvisioningCommand", &commands(), text);
    variants_of("ProvisioningProfile", &Profile::ALL, text);
    variants_of("ProvisioningState", &State::ALL, text);
    variants_of("LinkProgress", &progress, text);

    let outcomes = [
        Outcome::Inactive,
        Outcome::Gone,
        Outcome::Accepted,
        Outcome::NoMatch,
        Outcome::ActiveNotShown,
        Outcome::SecondAccount,
    ];
    let results = [OrphanResult::Sent(finding()), OrphanResult::Failed(fault()), OrphanResult::Skipped];
    variants_of("LinkOrigin", &[LinkOrigin::Created, LinkOrigin::Matched], text);
    variants_of("DeactivationOutcome", &outcomes, text);
    variants_of(
        "HoldReason",
        &[
            HoldReason::Match,
            HoldReason::Reactivation,
            HoldReason::UncheckedCreation,
            HoldReason::RestoredCreation,
        ],
        text,
    );
    variants_of("OrphanResult", &results, text);
}

fn fault() -> Fault {
    Fault { detail: label(), at: at() }
}

fn finding() -> Finding {
    Finding { outcome: Outcome::Gone, at: at() }
}
