//! Samples of the commands and rows of LDAP providers.

use super::federation::reference;
use super::samples::{at, email, group, label, password, sealed, user};
use crate::directory::ExternalName;
use crate::directory::ldap::bind_failure::BindFailure;
use crate::directory::ldap::details::{DirectoryEndDate, Expiry, UserDetails};
use crate::directory::ldap::freshness::{FreshnessRow, StaleCause};
use crate::directory::ldap::replica::{Counter, Evidence, Replica, ReplicaId};
use crate::directory::ldap::sync::{Losses, Mode, Report, State, SyncRun};
use crate::directory::ldap::{
    Attribute, Change, Counts, GroupEntry, Ldap, LdapChanges, LdapOptions, LdapProof, LdapSourceCommand,
    LdapUrl, MappedAttribute, Preset, UserEntry,
};
use crate::federation::ProviderUrl;
use crate::mail::outbox::Notice;
use crate::user::attributes::Attributes;

pub(super) const MODES: [Mode; 5] =
    [Mode::Scheduled, Mode::Requested, Mode::Confirmed, Mode::DryRun, Mode::ConfirmedDryRun];
pub(super) const STATES: [State; 3] = [State::Done, State::Held, State::Failed];
pub(super) const CAUSES: [StaleCause; 3] = [StaleCause::Failed, StaleCause::Held, StaleCause::Unfinished];

pub(super) fn commands() -> Vec<LdapSourceCommand> {
    vec![
        LdapSourceCommand::RequestSync { provider: reference(), is_dry_run: true, is_confirmed: false },
        LdapSourceCommand::ScheduleSync { provider: reference() },
        LdapSourceCommand::Store {
            provider: reference(),
            read_at: at(),
            changes: vec![Change::MissingUser(user())],
        },
        LdapSourceCommand::FinishSync { provider: reference(), run: 300, report: Box::new(report()) },
        LdapSourceCommand::MigratePassword { provider: reference(), proof: proof(), password: password() },
        LdapSourceCommand::StoreFrom {
            provider: reference(),
            read_at: at(),
            replica: Box::new(replica()),
            changes: vec![Change::MissingUser(user())],
        },
        LdapSourceCommand::FinishSyncWithLosses {
            provider: reference(),
            run: 300,
            report: Box::new(report()),
            losses: Box::new(Losses {
                disabled: vec![user()],
                missing: Vec::new(),
                groups: vec![(group(), 300)],
            }),
        },
        LdapSourceCommand::RecordBind {
            provider: reference(),
            settings_at: at(),
            url: url(),
            rejection: Some("text".to_owned()),
        },
        LdapSourceCommand::ReportStale { provider: reference() },
        LdapSourceCommand::AcquireBindLease {
            provider: reference(),
            subject: ExternalName::parse("id", "7").unwrap(),
        },
        LdapSourceCommand::ReleaseBindLease {
            provider: reference(),
            subject: ExternalName::parse("id", "7").unwrap(),
        },
        LdapSourceCommand::RecordPasswordChange {
            provider: reference(),
            user: user(),
            version: 300,
            replica: Some(Box::new(replica())),
        },
    ]
}

pub(super) fn changes() -> Vec<Change> {
    let text = |text| ExternalName::parse("text", text).unwrap();
    let entry = UserEntry {
        subject: text("7"),
        login: text("ann"),
        email: Some(email()),
        first_name: Some(label()),
        last_name: None,
        is_disabled: true,
        password_version: 300,
    };
    let attributes = Attributes::new(r#"{"a":"b"}"#.to_owned()).unwrap();
    let details = UserDetails {
        changed_at: 300,
        expiry: Expiry::At(at()),
        attributes,
        deleted_keys: vec!["c".to_owned()],
    };
    vec![
        Change::User { new_id: user(), entry: entry.clone() },
        Change::MissingUser(user()),
        Change::Group { new_id: group(), entry: GroupEntry { subject: text("7"), name: label() } },
        Change::RetireGroup(group()),
        Change::AddMembers { group: group(), users: vec![user()] },
        Change::RemoveMembers { group: group(), users: vec![user()] },
        Change::UserWithDetails { new_id: user(), entry, details },
        Change::Agreement(vec![text("7")]),
        Change::DisabledUser { user: user(), changed_at: 300 },
    ]
}

pub(super) fn expiries() -> [Expiry; 3] {
    [Expiry::Unknown, Expiry::Never, Expiry::At(at())]
}

pub(super) fn evidence() -> Evidence {
    Evidence { shown_by: vec![replica().id], position: replica().position, enabled_at: 300 }
}

pub(super) fn bind_failure() -> BindFailure {
    BindFailure {
        settings_at: at(),
        urls: vec![url()],
        attempts: 300,
        last_at: at(),
        detail: "text".to_owned(),
    }
}

pub(super) fn end_date() -> DirectoryEndDate {
    DirectoryEndDate { date: at(), displaced: Some(at()) }
}

fn url() -> LdapUrl {
    LdapUrl::parse("ldaps://dc").unwrap()
}

fn replica() -> Replica {
    let [received, position] = [1, 2].map(|origin| vec![Counter { origin, number: 300 }]);
    Replica { id: ReplicaId::new(&url(), 2), received, position, revision: 3, is_confirmed: true }
}

pub(super) fn settings_changes() -> LdapChanges {
    LdapChanges {
        preset: Some(Preset::ActiveDirectory),
        urls: Some(vec![LdapUrl::parse("ldaps://dc").unwrap()]),
        ca_certificates: Some(vec![vec![1, 2]]),
        bind_dn: Some("cn=a".to_owned()),
        bind_password: Some(sealed()),
        users_base: Some("ou=b".to_owned()),
        users_filter: Some("(c=*)".to_owned()),
        groups_base: None,
        groups_filter: Some("(d=*)".to_owned()),
        attributes: Some([(Attribute::Email, "e".to_owned())].into()),
        sync_minutes: Some(300),
        migrates_passwords: Some(true),
    }
}

pub(super) fn settings() -> Ldap {
    Ldap::new(&settings_changes()).unwrap()
}

pub(super) fn options() -> LdapOptions {
    LdapOptions {
        poll_seconds: 300,
        max_sync_age_minutes: 600,
        user_attributes: [("a".to_owned(), MappedAttribute::parse("b[]"))].into(),
        follows_all_nesting: true,
        changes_passwords: false,
        assumes_strict_lockout: true,
        password_url: Some(ProviderUrl::parse("password_url", "https://example.com/reset").unwrap()),
    }
}

pub(super) fn losses() -> Losses {
    Losses { disabled: vec![user()], missing: vec![user(), user()], groups: vec![(group(), 300)] }
}

pub(super) fn freshness() -> FreshnessRow {
    FreshnessRow { since: at(), is_complete: true, is_reported: false }
}

pub(super) fn notice() -> Notice {
    Notice::DirectoryStale { provider: reference().id, name: label(), cause: StaleCause::Held }
}

pub(super) fn bind_leases() -> crate::directory::ldap::password::BindLeases {
    [("7".to_owned(), at())].into()
}

pub(super) fn proof() -> LdapProof {
    LdapProof { provider: reference().uid, user: user(), epoch: 300, wants_more: true }
}

pub(super) fn run() -> SyncRun {
    let (result, last_real) = (Some((at(), report())), Some((at(), State::Held)));
    SyncRun { id: 300, mode: Mode::DryRun, started_at: at(), result, last_real }
}

fn report() -> Report {
    let counts = Counts {
        users_created: 1,
        users_updated: 2,
        users_disabled: 3,
        groups_created: 4,
        groups_updated: 5,
        members_added: 6,
        members_removed: 7,
    };
    let (reasons, error) = (vec![("cn=a".to_owned(), "text".to_owned())], Some("text".to_owned()));
    Report {
        state: State::Failed,
        users: 8,
        groups: 9,
        missing: 10,
        missing_groups: 12,
        counts,
        skipped: 11,
        reasons,
        error,
    }
}
