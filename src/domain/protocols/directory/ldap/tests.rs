//! The rules that decide races, and those about operators. The stories are in `tests/directories/ldap_source`.

mod replicas;
mod staleness;

use uuid::Uuid;

use super::sync::{self, Mode, Report};
use super::*;
use crate::account::DefaultAccount;
use crate::console::ConsoleCommand;
use crate::credential::origin::AuthorSet;
use crate::directory::{DirectoryCommand, ExternalName};
use crate::end_date::{self, EndDateCommand};
use crate::federation::{
    Denial, FederationCommand, NewProvider, ProtocolChanges, ProviderChanges, ProviderId, ProviderKind,
    ProviderRef,
};
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::operator::{OperatorCommand, Rights};
use crate::purge::{self, PurgeCommand};
use crate::session::{First, Grant, NewFactor, NewKind, NewRefresh, NewSession, Proof};
use crate::testing::MemoryRows;
use crate::user::{self, User};
use crate::{Action, Actor, Command, Label, Lifetime, Origin, PasswordHash, Reply, SessionId, Timestamp};

const ACCOUNT: AccountId = AccountId::DEFAULT;
const ANN: UserId = UserId::new(Uuid::from_u128(1));
const BOB: UserId = UserId::new(Uuid::from_u128(2));
const SESSION: SessionId = SessionId::new(Uuid::from_u128(3));

/// The account `default` with one provider. Each command takes a second.
struct World {
    rows: MemoryRows,
    now: Timestamp,
    provider: ProviderRef,
}

impl World {
    fn new(migrates_passwords: bool) -> Self {
        let provider =
            ProviderRef { id: ProviderId::parse("corp").unwrap(), uid: ProviderUid::new(Uuid::max()) };
        let mut world = Self { rows: MemoryRows::default(), now: Timestamp(1_000_000), provider };
        let (public, private) = (Vec::new(), crate::Sealed::new(Vec::new()));
        let key = NewSigningKey { id: "kid".to_owned(), algorithm: KeyAlgorithm::EdDsa, public, private };
        world
            .run(Action::OpenDefaultAccount(DefaultAccount {
                key,
                roles: Vec::new(),
                registered: Vec::new(),
            }))
            .unwrap();
        let ldap = LdapChanges {
            urls: Some(vec![LdapUrl::parse("ldaps://dc").unwrap()]),
            users_base: Some("dc=corp".to_owned()),
            migrates_passwords: Some(migrates_passwords),
            ..LdapChanges::default()
        };
        let settings = ProviderChanges {
            name: Label::parse("Corp").ok(),
            protocol: Some(ProtocolChanges::Ldap(ldap)),
            creates_users: Some(true),
            ..ProviderChanges::default()
        };
        let ProviderRef { id, uid } = world.provider.clone();
        let new = NewProvider { id, uid, kind: ProviderKind::Ldap, settings };
        world.run(Action::Federation(FederationCommand::CreateProvider(Box::new(new)))).unwrap();
        world.store(world.now, ANN, entry("1", "ann"));
        world
    }

    fn run(&mut self, action: Action) -> Result<Reply, Rejection> {
        self.now = self.now.plus(Lifetime::from_secs(1));
        let command = Command {
            account: ACCOUNT,
            by: Actor::System,
            origin: Origin::default(),
            expect: Vec::new(),
            action,
        };
        self.rows.apply(self.now, &command)
    }

    fn store(&mut self, read_at: Timestamp, new_id: UserId, entry: UserEntry) -> Reply {
        let (provider, changes) = (self.provider.clone(), vec![Change::User { new_id, entry }]);
        self.run(Action::LdapSource(LdapSourceCommand::Store { provider, read_at, changes })).unwrap()
    }

    fn user(&self, id: UserId) -> User {
        user::existing(&self.rows, ACCOUNT, id).unwrap()
    }

    fn proof(&self) -> LdapProof {
        LdapProof { provider: self.provider.uid, user: ANN, epoch: self.user(ANN).epoch, wants_more: false }
    }

    fn sign_in(&mut self, proof: LdapProof) -> Result<Reply, Rejection> {
        self.open(Proof::Ldap(proof))
    }

    fn open(&mut self, proof: Proof) -> Result<Reply, Rejection> {
        let lifetime = Lifetime::from_secs(900);
        let new = NewSession {
            id: SESSION,
            proof,
            refresh: NewRefresh::None,
            lifetime,
            grant: Grant::native(lifetime),
        };
        self.run(Action::OpenSession(new))
    }

    fn set_managed(&mut self, is_managed: bool) {
        let directory = is_managed.then_some(directory_id(self.provider.uid));
        self.run(Action::Directory(DirectoryCommand::SetUserManager { user: ANN, directory })).unwrap();
    }

    fn make_administrator(&mut self, user: UserId) {
        let role = crate::RoleName::parse(&self.user(user).login()).unwrap();
        let permissions = [crate::Permission::parse("*").unwrap()].into();
        self.run(Action::CreateRole(crate::role::NewRole {
            name: role.clone(),
            description: None,
            permissions,
        }))
        .unwrap();
        self.run(Action::AssignRole { principal: Principal::User(user), role }).unwrap();
    }

    fn set_migration(&mut self, is_on: bool) -> Result<Reply, Rejection> {
        let ldap = LdapChanges { migrates_passwords: Some(is_on), ..LdapChanges::default() };
        let changes =
            ProviderChanges { protocol: Some(ProtocolChanges::Ldap(ldap)), ..ProviderChanges::default() };
        self.run(Action::Federation(FederationCommand::update_provider(self.provider.clone(), changes, None)))
    }

    fn set_password(&mut self, user: UserId) {
        self.run(Action::SetPassword { user, password: PasswordHash::new("hash".to_owned()), history: 0 })
            .unwrap();
    }

    fn has_password(&self, id: UserId) -> bool {
        user::find_password(&self.rows, ACCOUNT, id).unwrap().is_some()
    }

    fn make_operator(&mut self) {
        let command = OperatorCommand::Set { user: ANN, rights: Rights::Operate };
        self.run(Action::Console(ConsoleCommand::Operators(command))).unwrap();
    }
}

fn entry(subject: &str, login: &str) -> UserEntry {
    let [subject, login] = [subject, login].map(|text| ExternalName::parse("text", text).unwrap());
    UserEntry {
        subject,
        login,
        email: None,
        first_name: None,
        last_name: None,
        is_disabled: false,
        password_version: 5,
    }
}

fn with_email(subject: &str, login: &str, email: &str) -> UserEntry {
    UserEntry { email: crate::Email::parse(email).ok(), ..entry(subject, login) }
}

#[test]
fn a_repeated_entry_changes_nothing_whatever_its_new_id() {
    let mut world = World::new(false);
    assert_eq!(world.store(world.now, BOB, entry("1", "ann")), Reply::Changed(false));
    assert_eq!(user::find(&world.rows, ACCOUNT, BOB), Ok(None));
}

#[test]
fn an_older_reading_neither_enables_a_user_nor_ends_sessions() {
    let mut world = World::new(false);
    let listed_at = world.now;
    world.store(world.now, BOB, UserEntry { is_disabled: true, password_version: 6, ..entry("1", "ann") });
    assert_eq!(world.store(listed_at, BOB, entry("1", "ann")), Reply::Changed(false));
    world.store(world.now, BOB, entry("1", "ann"));
    assert!(world.user(ANN).is_active());
}

#[test]
fn a_user_is_disabled_even_if_the_new_name_is_taken() {
    let mut world = World::new(false);
    world.store(world.now, BOB, entry("2", "bob"));
    world.store(world.now, BOB, UserEntry { is_disabled: true, ..entry("1", "bob") });
    assert!(
        !world.user(ANN).is_active() && world.user(ANN).login() == "ann" && world.user(BOB).login() == "bob"
    );
}

#[test]
fn a_bind_before_a_new_password_opens_no_session() {
    let mut world = World::new(false);
    let proof = world.proof();
    world.store(world.now, BOB, UserEntry { password_version: 6, ..entry("1", "ann") });
    assert_eq!(world.sign_in(proof), Err(Rejection::BadCredentials));
    let foreign = LdapProof { provider: ProviderUid::new(Uuid::nil()), ..world.proof() };
    assert_eq!(world.sign_in(foreign), Err(Rejection::BadCredentials));
    assert!(matches!(world.sign_in(world.proof()), Ok(Reply::SessionOpened { .. })));
}

#[test]
fn the_directory_never_gets_the_rights_of_an_operator() {
    let mut world = World::new(true);
    world.make_operator();
    let (provider, password) = (world.provider.clone(), PasswordHash::new("hash".to_owned()));
    let migrate = LdapSourceCommand::MigratePassword { provider, proof: world.proof(), password };
    assert_eq!(world.run(Action::LdapSource(migrate)), Ok(Reply::Changed(false)));
    world.sign_in(world.proof()).unwrap();
    assert_eq!(operator::rights_in(&world.rows, ACCOUNT, &Principal::User(ANN), SESSION), Ok(None));

    // With a passkey it could sign in without the provider.
    let new = NewFactor {
        user: ANN,
        epoch: world.user(ANN).epoch,
        proven_at: world.now,
        factor: crate::FactorId::new(Uuid::max()),
        label: Label::parse("Any kind").unwrap(),
        kind: NewKind::Sms { message: Uuid::max() },
        first: First::Ldap,
        mail: None,
    };
    assert_eq!(world.open(Proof::NewFactor(new.into())), Err(Denial::OperatorNeedsFactor.into()));

    // With a new email address it could reset the password.
    world.store(world.now, BOB, with_email("1", "ann", "a@corp.test"));
    assert_eq!(operator::rights(&world.rows, ACCOUNT, &Principal::User(ANN)), Ok(None));
}

#[test]
fn a_later_operator_loses_what_came_from_a_directory_that_a_non_operator_controls() {
    for is_kept in [true, false] {
        let mut world = World::new(true);
        if !is_kept {
            let authors = AuthorSet { principals: [Principal::User(BOB)].into(), has_unknown: false };
            crate::rows::tables::SOURCE_AUTHORS.put(&mut world.rows, ACCOUNT, &[], &authors).unwrap();
        }
        let provider = world.provider.clone();
        let password = PasswordHash::new("hash".to_owned());
        let migrate = LdapSourceCommand::MigratePassword { provider, proof: world.proof(), password };
        assert_eq!(world.run(Action::LdapSource(migrate)), Ok(Reply::Changed(true)));
        world.store(world.now, BOB, with_email("1", "ann", "a@corp.test"));

        world.make_operator();
        assert_eq!((world.has_password(ANN), world.user(ANN).email.is_some()), (is_kept, is_kept));
        assert_eq!(operator::has_lost_credentials(&world.rows, ANN), Ok(!is_kept));
    }
}

#[test]
fn only_an_operator_has_a_password_here() {
    let mut world = World::new(false);
    let set =
        || Action::SetPassword { user: ANN, password: PasswordHash::new("hash".to_owned()), history: 0 };
    assert_eq!(world.run(set()), Err(Rejection::ManagedElsewhere));
    world.make_operator();
    world.run(set()).unwrap();
    assert_eq!(world.store(world.now, BOB, entry("1", "ann")), Reply::Changed(false));
}

#[test]
fn a_replaced_sync_cannot_report() {
    let mut world = World::new(false);
    let provider = world.provider.clone();
    let schedule = || Action::LdapSource(LdapSourceCommand::ScheduleSync { provider: provider.clone() });
    assert_eq!(world.run(schedule()), Ok(Reply::Changed(false)));
    world.now = world.now.plus(Lifetime::from_secs(900));
    assert_eq!((world.run(schedule()), world.run(schedule())), (Ok(Reply::Done), Ok(Reply::Changed(false))));
    let run = sync::find(&world.rows, ACCOUNT, provider.uid).unwrap().unwrap().id;
    let request =
        LdapSourceCommand::RequestSync { provider: provider.clone(), is_dry_run: true, is_confirmed: false };
    world.run(Action::LdapSource(request)).unwrap();
    let finish = LdapSourceCommand::FinishSync { provider, run, report: Box::<Report>::default() };
    assert_eq!(world.run(Action::LdapSource(finish)), Ok(Reply::Changed(false)));
}

#[test]
fn more_than_five_and_more_than_a_tenth_are_held() {
    for (missing, active, is_held) in [(5, 5, false), (6, 59, true), (6, 60, false), (101, 1_000, true)] {
        assert_eq!(Mode::Scheduled.holds(missing, active), is_held, "{missing} of {active}");
        assert!(!Mode::Confirmed.holds(missing, active));
    }
}

#[test]
fn a_taken_address_keeps_neither_the_old_one_nor_the_user_disabled() {
    let mut world = World::new(false);
    world.store(world.now, BOB, with_email("2", "bob", "bob@corp.test"));
    world.store(world.now, BOB, UserEntry { is_disabled: true, ..with_email("1", "ann", "ann@corp.test") });
    for is_changed in [true, false] {
        assert_eq!(
            world.store(world.now, BOB, with_email("1", "anna", "bob@corp.test")),
            Reply::Changed(is_changed)
        );
    }
    let ann = world.user(ANN);
    assert!(ann.is_active() && ann.login() == "anna" && ann.email.is_none());
}

#[test]
fn a_released_user_stays_local_and_forgets_the_old_entry() {
    let mut world = World::new(false);
    world.sign_in(world.proof()).unwrap();
    world.set_managed(false);
    assert!(crate::session::live(&world.rows, ACCOUNT, SESSION, world.now).is_err());
    assert_eq!(world.store(world.now, BOB, entry("1", "ann")), Reply::Changed(false));

    world.set_managed(true);
    world.store(world.now, BOB, UserEntry { password_version: 1, ..entry("2", "ann") });
    let epoch = world.user(ANN).epoch;
    world.store(world.now, BOB, UserEntry { password_version: 2, ..entry("2", "ann") });
    assert!(world.user(ANN).epoch > epoch);
}

#[test]
fn an_email_address_links_no_administrator_who_was_handed_over() {
    let mut world = World::new(false);
    world.store(world.now, BOB, with_email("1", "ann", "ann@corp.test"));
    world.set_managed(false);
    world.make_administrator(ANN);
    world.set_managed(true);
    assert_eq!(world.store(world.now, BOB, with_email("2", "eve", "ann@corp.test")), Reply::Changed(false));
    assert_eq!(world.store(world.now, BOB, with_email("1", "ann", "ann@corp.test")), Reply::Changed(true));
}

#[test]
fn the_last_administrator_stays_enabled() {
    let mut world = World::new(false);
    world.store(world.now, BOB, entry("2", "bob"));
    world.make_administrator(ANN);
    world.make_administrator(BOB);
    let (provider, changes) = (world.provider.clone(), [BOB, ANN].map(Change::MissingUser).into());
    world
        .run(Action::LdapSource(LdapSourceCommand::Store { provider, read_at: world.now, changes }))
        .unwrap();
    world.store(world.now, BOB, UserEntry { is_disabled: true, ..entry("1", "ann") });
    assert!(world.user(ANN).is_active() && !world.user(BOB).is_active());
}

#[test]
fn the_end_of_a_migration_revokes_all_passwords_but_those_of_operators() {
    let mut world = World::new(true);
    world.store(world.now, BOB, entry("2", "bob"));
    world.set_password(ANN);
    world.set_password(BOB);
    world.make_operator();

    world.set_migration(false).unwrap();

    assert!(world.has_password(ANN) && !world.has_password(BOB));
    assert!(crate::credential::last_lasting(&world.rows, ACCOUNT, BOB).unwrap().is_some());
}

#[test]
fn nothing_revives_a_migrated_password_that_waits_for_its_purge() {
    let mut world = World::new(true);
    let last = UserId::new(Uuid::from_u128(4));
    world.store(world.now, BOB, entry("0", "bob"));
    world.store(world.now, last, entry("2", "cy"));
    world.set_password(ANN);
    world.set_password(last);
    let delete = Action::Federation(FederationCommand::DeleteProvider { provider: world.provider.clone() });

    purge::lower_limits(1);
    world.set_migration(false).unwrap();
    purge::lower_limits(usize::MAX);
    assert_eq!(world.set_migration(true), Err(Rejection::RevocationPending));
    assert_eq!(world.run(delete.clone()), Err(Rejection::RevocationPending));

    world.set_managed(false);
    assert!(!world.has_password(ANN) && world.has_password(last));

    world.run(Action::Purge(PurgeCommand::Continue)).unwrap();
    world.run(delete).unwrap();
    assert!(!world.has_password(last));
}

#[test]
fn an_entry_keeps_the_end_date_of_its_deleted_user() {
    let mut world = World::new(false);
    let end = world.now.plus(Lifetime::from_secs(60));
    world.run(Action::EndDate(EndDateCommand::SetUser { user: ANN, expires_at: Some(end) })).unwrap();
    world.run(Action::DeleteUser { user: ANN }).unwrap();

    world.store(world.now, BOB, entry("1", "ann"));
    assert_eq!(end_date::of_user(&world.rows, ACCOUNT, BOB), Ok(Some(end)));

    world.run(Action::DeleteUser { user: BOB }).unwrap();
    let provider = provider::find_by_uid(&world.rows, ACCOUNT, world.provider.uid).unwrap().unwrap();
    let change = Change::User { new_id: UserId::new(Uuid::from_u128(4)), entry: entry("1", "ann") };
    let outcome =
        Rehearsal::default().apply(&world.rows, (ACCOUNT, &provider), (end, None), &change).unwrap();
    assert!(matches!(outcome.skip, Some(Skip::Ended(_))) && outcome.counts.is_empty(), "{outcome:?}");
}

#[test]
fn an_entry_has_one_lease_until_it_is_released_or_expires() {
    let mut world = World::new(false);
    let provider = world.provider.clone();
    let subject = |id: &str| ExternalName::parse("id", id).unwrap();
    let acquire = |world: &mut World, id: &str| {
        let command =
            LdapSourceCommand::AcquireBindLease { provider: provider.clone(), subject: subject(id) };
        world.run(Action::LdapSource(command)) == Ok(Reply::Changed(true))
    };

    assert!(acquire(&mut world, "1") && acquire(&mut world, "2"));
    assert!(!acquire(&mut world, "1"));

    let release = LdapSourceCommand::ReleaseBindLease { provider: provider.clone(), subject: subject("1") };
    world.run(Action::LdapSource(release)).unwrap();
    assert!(acquire(&mut world, "1") && !acquire(&mut world, "2"));

    world.now = world.now.plus(Lifetime::from_secs(15));
    assert!(acquire(&mut world, "2"));
}
