//! Samples of the commands and rows of imports.

use uuid::Uuid;

use super::samples::{at, email, label, name, new_user, user};
use super::{credentials, migration, variants_of};
use crate::binding::Target;
use crate::factor::TotpSecret;
use crate::federation::provider::ProviderId;
use crate::group::NewGroup;
use crate::import::report::{Created, DetailedOutcome, Line, Outcome, Part, Position, Reason, Tally};
use crate::import::{
    Author, Carried, CarriedEmail, ClientBaseline, DetailedRecord, Digests, EmailState, Entry, Import,
    ImportCommand, ImportedApps, ImportedEndDates, ImportedGrantee, ImportedIdentities, ImportedUser, Lost,
    Mode, NoPassword, Plan, Record, Removal, Source, State, Stop, Supplement, Unstated, UserMark,
};
use crate::password_source::AwaitedPassword;
use crate::role::NewRole;
use crate::user::attributes::Attributes;
use crate::{
    FactorId, GroupId, IdentityId, ImportId, Lifetime, Principal, Rejection, RoleName, ServiceId, SessionId,
};

const POSITION: Position = Position { file: 1, line: 300 };
const DIGESTS: Digests =
    Digests { name: 1, email: 2, first_name: 3, last_name: 4, password: 5, attributes: 6 };

pub(super) fn lines(text: &mut String) {
    variants_of("ImportCommand", &commands(), text);
    variants_of("ImportEntry", &entries(), text);
    variants_of("ImportSupplement", &supplements(), text);
    variants_of(
        "ImportedGrantee",
        &[
            ImportedGrantee::User(word()),
            ImportedGrantee::Group(label()),
            ImportedGrantee::Organization(super::samples::group()),
        ],
        text,
    );
    variants_of("EmailState", &[EmailState::Entered, EmailState::Claimed, EmailState::Verified], text);
    let stopped = State::Stopped(Stop::Requested);
    variants_of("ImportState", &[State::Running, State::Finished, stopped, State::Failed(word())], text);
    variants_of("ImportStop", &[Stop::Requested, Stop::NoProgress, Stop::Restored], text);
    variants_of("ImportReason", &reasons(), text);
    let parts = [
        Part::Role,
        Part::Group,
        Part::Attributes,
        Part::Identity,
        Part::Factor,
        Part::Update,
        Part::Client,
        Part::Organization,
        Part::Domain,
    ];
    variants_of("ImportPart", &parts, text);
    revocation_lines(text);
}

fn revocation_lines(text: &mut String) {
    let group = GroupId::new(Uuid::from_u128(3));
    let removals = [
        Removal::User(user()),
        Removal::Client(migration::imported_client().client.id),
        Removal::GroupRole { group, role: role() },
        Removal::Nesting { group, parent: GroupId::new(Uuid::from_u128(4)) },
    ];
    let lost = [
        Lost::Password,
        Lost::App,
        Lost::ClientSecret,
        Lost::ClientKeys,
        Lost::User,
        Lost::Client,
        Lost::ServiceAccount,
        Lost::Settings,
        Lost::Identity(word()),
        Lost::Role(word()),
        Lost::Nesting(word()),
        Lost::UnsaltedPassword,
        Lost::Email,
        Lost::OnlyLogin(user()),
        Lost::ClientCredential,
    ];
    let passwords = [
        NoPassword::Unstated,
        NoPassword::Absent,
        NoPassword::Unreadable,
        NoPassword::Revoked,
        NoPassword::Replaced,
        NoPassword::Incomparable,
    ];
    let emails = [CarriedEmail::Unstated, CarriedEmail::Stated(7), CarriedEmail::Outdated(7)];

    variants_of("ImportCarriedEmail", &emails, text);
    variants_of("ImportRemoval", &removals, text);
    variants_of("ImportLost", &lost, text);
    variants_of("ImportNoPassword", &passwords, text);
}

pub(super) fn apps() -> ImportedApps {
    vec![(FactorId::new(Uuid::from_u128(4)), 300)]
}

pub(super) fn identities() -> ImportedIdentities {
    vec![(ProviderId::parse("google").unwrap(), IdentityId::new(Uuid::from_u128(5)))]
}

pub(super) fn client_baseline() -> ClientBaseline {
    ClientBaseline {
        source: [7; 16],
        created_at: at(),
        secret: migration::imported_client().client.secret,
        keys: Some(1),
        settings: Some(2),
        is_enabled: true,
        service: Some(ServiceId::new(Uuid::from_u128(6))),
        roles: vec![role()],
        certificates: [Some(3), None],
        source_id: Some("urn:wiki".to_owned()),
    }
}

pub(super) fn commands() -> Vec<ImportCommand> {
    let (import, number) = (id(), 300);
    let records =
        vec![Record { position: POSITION, entry: Entry::Nesting { group: label(), parent: label() } }];
    let unstated = Unstated {
        first_name: true,
        last_name: false,
        status: true,
        attributes: false,
        groups: false,
        roles: true,
    };
    let detailed = DetailedRecord { record: records[0].clone(), row: Some(7), unstated, is_skipped: false };
    let outcome = DetailedOutcome { tally: tally(), disabled: 12, lines: vec![(line(), Some(7))] };
    vec![
        ImportCommand::Start { import, plan: Box::new(plan()) },
        ImportCommand::Step { import, number, records },
        ImportCommand::Report {
            import,
            number,
            outcome: Box::new(Outcome { tally: tally(), lines: vec![line()] }),
        },
        ImportCommand::Finish { import, failure: Some(word()) },
        ImportCommand::Stop { import },
        ImportCommand::Upkeep,
        ImportCommand::DetailedStep { import, number, records: vec![detailed] },
        ImportCommand::DetailedReport { import, number, outcome: Box::new(outcome) },
    ]
}

pub(super) fn stored() -> Import {
    let (by, state) = (Principal::User(user()), State::Finished);
    Import {
        id: id(),
        plan: plan(),
        by,
        state,
        steps: 300,
        tally: tally(),
        started_at: at(),
        updated_at: at(),
    }
}

pub(super) fn line() -> Line {
    Line { position: POSITION, login: word(), reason: Reason::EmailTaken }
}

pub(super) fn author() -> Author {
    Author {
        principal: Principal::User(user()),
        epoch: 300,
        session: SessionId::new(Uuid::from_u128(2)),
        limit: None,
    }
}

pub(super) fn mark() -> UserMark {
    UserMark {
        user: user(),
        is_matched: true,
        epoch: 300,
        password_set_at: Some(at()),
        is_disabled: false,
        is_verified: true,
        digests: DIGESTS,
        groups: vec![GroupId::new(Uuid::from_u128(3))],
        roles: vec![role()],
    }
}

fn id() -> ImportId {
    ImportId::new(Uuid::from_u128(1))
}

fn word() -> String {
    "word".to_owned()
}

fn role() -> RoleName {
    RoleName::parse("editor").unwrap()
}

fn plan() -> Plan {
    Plan {
        source: Source { format: label(), name: Some(label()) },
        is_dry_run: false,
        mode: Mode {
            updates: true,
            matches_email: false,
            trusts_emails: true,
            is_lazy: false,
            invites: true,
        },
        files: vec![label()],
        total: 300,
        hashes: vec![(word(), 7)],
        notes: vec![word()],
        expected: Lifetime::from_secs(15),
    }
}

fn tally() -> Tally {
    Tally {
        read: 1,
        created: 2,
        updated: 3,
        unchanged: 4,
        without_password: 5,
        clients_created: 6,
        groups: Created { count: 7, names: vec![word()] },
        roles: Created { count: 8, names: Vec::new() },
        skipped: 9,
        warnings: 10,
        codes: [(word(), 11)].into(),
    }
}

fn entries() -> Vec<Entry> {
    let new_role = NewRole { name: role(), description: Some(label()), permissions: [].into() };
    let grantee = ImportedGrantee::Group(label());
    vec![
        Entry::Problem { login: word(), reason: Reason::NameTaken },
        Entry::HashKey { id: word(), key: credentials::key() },
        Entry::Role { role: new_role, source_name: Some(label()) },
        Entry::Group(NewGroup { id: GroupId::new(Uuid::from_u128(3)), name: label(), description: None }),
        Entry::Nesting { group: label(), parent: label() },
        Entry::Binding { grantee, role: role(), on: Target::all(), expires_at: Some(at()) },
        Entry::User(Box::new(imported_user())),
        Entry::Client { id: word(), client: Box::new(migration::imported_client()) },
        Entry::Manages { role: role(), named: Some((vec![role()], vec![label()])) },
        Entry::Supplement(Supplement::HighestPosixNumber(300)),
        Entry::DatedUser(
            Box::new(imported_user()),
            ImportedEndDates {
                user: Some(at()),
                groups: vec![(label(), at())],
                states_user: true,
                states_groups: false,
            },
        ),
        Entry::UpdatedUser(
            Box::new(imported_user()),
            None,
            Carried {
                password: NoPassword::Revoked,
                apps: true,
                identities: false,
                email: CarriedEmail::Outdated(7),
            },
        ),
        Entry::UpdatedClient {
            client: Box::new(migration::imported_client()),
            states_roles: true,
            states_secret: true,
            prunes: false,
        },
        Entry::Removal { removal: Removal::User(user()), prunes: true },
    ]
}

fn supplements() -> Vec<Supplement> {
    let group = NewGroup { id: GroupId::new(Uuid::from_u128(3)), name: label(), description: None };
    let awaited = AwaitedPassword { login: word(), source_id: Some("7".to_owned()) };
    vec![
        Supplement::HighestPosixNumber(300),
        Supplement::PosixGroup { group, number: 300 },
        Supplement::PosixUser { user: user(), login: word(), number: 300 },
        Supplement::AwaitedPassword { user: "1".to_owned(), awaited },
        Supplement::ClientWithDisabledService { id: word(), client: Box::new(migration::imported_client()) },
        Supplement::AwaitedEntry { user: word(), entry: Some(Uuid::from_u128(3)) },
        Supplement::EntryProtection(crate::import::EntryProtection {
            user: word(),
            subject: crate::directory::ExternalName::parse("id", "7").unwrap(),
            has_mfa: true,
            is_disabled: false,
        }),
        Supplement::Organization(Box::new(super::organizations::imported())),
        Supplement::Member(super::organizations::imported_member()),
        Supplement::Condition(super::conditions::fields()),
    ]
}

fn imported_user() -> ImportedUser {
    ImportedUser {
        fresh_id: user(),
        source_id: Some("1".to_owned()),
        legacy_id: Some("2".to_owned()),
        source_login: Some("3".to_owned()),
        name: Some(name()),
        email: Some(email()),
        email_state: EmailState::Verified,
        first_name: Some(label()),
        last_name: None,
        password: Some(new_user().password),
        is_disabled: true,
        created_at: Some(at()),
        language: Some(label()),
        attributes: Some(Attributes::default()),
        groups: vec![label()],
        roles: vec![role()],
        identities: vec![(ProviderId::parse("google").unwrap(), word())],
        apps: vec![(FactorId::new(Uuid::from_u128(4)), TotpSecret::new([7; 20]))],
        loses_factor: true,
        digests: DIGESTS,
    }
}

fn reasons() -> Vec<Reason> {
    vec![
        Reason::Stated { code: word(), detail: "detail".to_owned(), is_skipped: true },
        Reason::EmailTaken,
        Reason::NameTaken,
        Reason::NotMatched,
        Reason::IdReused,
        Reason::DeletedHere,
        Reason::LegacyIdTaken,
        Reason::Administrative(word()),
        Reason::NotUpdated,
        Reason::PasswordChangedHere,
        Reason::DisabledHere,
        Reason::Rejected { part: Part::Group, name: word(), rejection: Rejection::NameTaken },
        Reason::ActiveHere,
        Reason::OnlyDisabled,
        Reason::LoginDiffers,
        Reason::DefinitionDeletedHere,
        Reason::PosixNumberLeftOut,
        Reason::EndsLaterHere,
        Reason::Followed(Lost::App),
        Reason::Unfollowed(Lost::User),
        Reason::ClientChanged,
        Reason::SyncedFirst { is_weaker: true },
    ]
}
