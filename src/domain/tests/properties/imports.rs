//! The life of an import: its steps, its end and its expiry. Also the IDs that it gives, and its updates.

mod chosen_ids;
mod cost;
mod end_dates;
mod guards;
mod revocations;
mod supplements;
mod updates;

use uuid::Uuid;

use super::pools::{account, session, user};
use super::world::World;
use crate::import::report::{self, MAX_LINES, Position, Reason, Tally};
use crate::import::{
    self, Digests, EmailState, Entry, Import, ImportCommand, ImportedUser, KEPT_FOR, MAX_KEPT, MAX_RECORDS,
    Mode, Plan, Record, Rehearsal, STALLED_AFTER, Source, State, Stop,
};
use crate::leader_work::{self, Work};
use crate::mail::ConfirmedEmail;
use crate::openid::legacy_id;
use crate::operator::Rights;
use crate::role::NewRole;
use crate::rows::tables;
use crate::session::First;
use crate::{
    AccountId, Action, Actor, Email, ImportId, Label, Lifetime, PasswordHash, Permission, Principal,
    RoleName, UserId, factor, user as users,
};

pub(super) const IMPORTED: UserId = UserId::new(Uuid::from_u128(0x1_0000));

pub(super) fn plan(mode: Mode) -> Plan {
    Plan {
        source: Source { format: Label::parse("csv").unwrap(), name: None },
        is_dry_run: false,
        mode,
        files: Vec::new(),
        total: 0,
        hashes: Vec::new(),
        notes: Vec::new(),
        expected: Lifetime(0),
    }
}

impl World {
    fn start_import(&mut self, number: usize) -> ImportId {
        self.start_import_by((account(0), 0), number, Mode::default())
    }

    fn start_import_by(&mut self, (account, author): (AccountId, u8), number: usize, mode: Mode) -> ImportId {
        let import = ImportId::new(Uuid::from_u128(number as u128));
        let plan = plan(mode);
        let by = Actor::SignedIn { principal: Principal::User(user(author)), session: session(author) };
        self.at = self.at.plus(Lifetime(1));
        self.must(account, &by, Action::Import(ImportCommand::Start { import, plan: Box::new(plan) }));
        import
    }

    fn import_step(&mut self, import: ImportId, number: u32, entries: Vec<Entry>) -> Import {
        self.import_step_in(account(0), import, number, entries)
    }

    fn import_step_in(
        &mut self,
        account: AccountId,
        import: ImportId,
        number: u32,
        entries: Vec<Entry>,
    ) -> Import {
        let records = entries.into_iter().map(record).collect();
        self.must(account, &Actor::System, Action::Import(ImportCommand::Step { import, number, records }));
        import::find(&self.rows, account, import).unwrap().unwrap()
    }

    /// Starts an import with `update` and `lazy`.
    pub(super) fn start_update(&mut self) -> ImportId {
        let mode = Mode { updates: true, is_lazy: true, ..Mode::default() };
        self.start_import_by((account(0), 0), import::list(&self.rows, account(0)).unwrap().len(), mode)
    }

    fn update_with(&mut self, new: ImportedUser) -> Tally {
        let id = self.start_update();
        self.import_step(id, 0, vec![Entry::User(Box::new(new))]).tally
    }

    fn imported_email(&self) -> String {
        users::find(&self.rows, account(0), IMPORTED).unwrap().unwrap().value.email.unwrap().to_string()
    }
}

pub(super) fn record(entry: Entry) -> Record {
    Record { position: Position::default(), entry }
}

/// A user who has registered at the source as `uN@example.com`, and has no hash.
fn registered(number: u32) -> ImportedUser {
    ImportedUser {
        source_id: Some("a".to_owned()),
        email: Some(Email::parse(&format!("u{number}@example.com")).unwrap()),
        email_state: EmailState::Claimed,
        password: None,
        digests: Digests { email: number, ..Digests::default() },
        ..verified()
    }
}

fn problem(reason: Reason) -> Entry {
    Entry::Problem { login: String::new(), reason }
}

fn verified_user() -> Entry {
    Entry::User(Box::new(verified()))
}

pub(super) fn verified() -> ImportedUser {
    ImportedUser {
        fresh_id: IMPORTED,
        source_id: None,
        legacy_id: None,
        source_login: None,
        name: None,
        email: Some(Email::parse("imported@example.com").unwrap()),
        email_state: EmailState::Verified,
        first_name: None,
        last_name: None,
        password: Some(PasswordHash::new("$2b$".to_owned())),
        is_disabled: false,
        created_at: None,
        language: None,
        attributes: None,
        groups: Vec::new(),
        roles: Vec::new(),
        identities: Vec::new(),
        apps: Vec::new(),
        loses_factor: false,
        digests: Digests::default(),
    }
}

#[test]
fn a_step_counts_once_and_not_after_a_stall() {
    let mut world = World::new();
    let id = world.start_import(1);
    for number in [0, 0, 2] {
        assert_eq!(world.import_step(id, number, vec![problem(Reason::NameTaken)]).tally.skipped, 1);
    }
    world.at = world.at.plus(STALLED_AFTER).plus(Lifetime(1));
    let import = world.import_step(id, 1, vec![verified_user()]);
    assert_eq!(import.state_at(&world.rows, account(0), world.at), State::Stopped(Stop::NoProgress));
    assert_eq!(users::find(&world.rows, account(0), IMPORTED), Ok(None));
}

#[test]
fn an_imported_password_does_not_prove_the_address_for_a_first_factor() {
    let mut world = World::new();
    let id = world.start_import(1);
    world.import_step(id, 0, vec![verified_user()]);
    let imported = users::find(&world.rows, account(0), IMPORTED).unwrap().unwrap().value;
    let proof = (First::Password, world.at);
    assert_eq!(factor::takes_mail_code(&world.rows, account(0), &imported, proof, None, world.at), Ok(true));
}

#[test]
fn warnings_leave_room_for_skipped_users_and_protections_in_the_report() {
    let mut world = World::new();
    let (id, steps) = (world.start_import(1), u32::try_from(MAX_LINES / MAX_RECORDS as u64).unwrap() + 1);
    for number in 0..steps {
        world.import_step(id, number, vec![problem(Reason::DeletedHere); MAX_RECORDS]);
    }
    assert!(world.import_step(id, steps, vec![problem(Reason::NameTaken)]).tally.warnings > MAX_LINES);
    let lines = report::page(&world.rows, account(0), id, None, usize::MAX).unwrap();
    assert_eq!((lines.len() as u64, &lines.last().unwrap().1.reason), (MAX_LINES + 1, &Reason::NameTaken));

    let tally = world.import_step(id, steps + 1, vec![problem(Reason::ActiveHere)]).tally;
    let first = report::page(&world.rows, account(0), id, None, 1).unwrap();
    assert_eq!((tally.count_lost_protections(), &first[0].1.reason), (1, &Reason::ActiveHere));
}

#[test]
fn old_imports_are_deleted_with_their_reports() {
    let mut world = World::new();
    let mut ids = Vec::new();
    for number in 0..=MAX_KEPT {
        let import = world.start_import(number);
        world.import_step(import, 0, vec![problem(Reason::NameTaken)]);
        world.must(
            account(0),
            &Actor::System,
            Action::Import(ImportCommand::Finish { import, failure: None }),
        );
        ids.insert(0, import);
    }
    let kept: Vec<_> =
        import::list(&world.rows, account(0)).unwrap().iter().map(|import| import.id).collect();
    assert_eq!(kept, ids[..MAX_KEPT]);
    assert!(!import::needs_upkeep(&world.rows, account(0), world.at).unwrap());
    world.at = world.at.plus(KEPT_FOR).plus(Lifetime(1));
    for _ in kept {
        assert!(import::needs_upkeep(&world.rows, account(0), world.at).unwrap());
        world.must(account(0), &Actor::System, Action::Import(ImportCommand::Upkeep));
    }
    assert!(!leader_work::has(&world.rows, account(0), Work::Imports));
    assert!(ids.iter().all(|id| report::page(&world.rows, account(0), *id, None, 1).unwrap().is_empty()));
}

#[test]
fn a_file_cannot_choose_the_id_of_an_operator_or_a_reserved_one() {
    let (mut world, default) = (World::new(), AccountId::DEFAULT);
    let role = RoleName::parse("importer").unwrap();
    let new = NewRole {
        name: role.clone(),
        description: None,
        permissions: [Permission::parse("*").unwrap()].into(),
    };
    world.must(default, &Actor::System, Action::CreateRole(new));
    world.must(default, &Actor::System, Action::AssignRole { principal: Principal::User(user(2)), role });
    world.open(default, 2);
    // A restore has removed this user.
    tables::OPERATOR.put(&mut world.rows, user(9).uuid().as_bytes(), &Rights::Operate).unwrap();
    let import = world.start_import_by((default, 2), 1, Mode::default());
    let (nil, custom) = (UserId::new(Uuid::nil()), UserId::new(Uuid::from_u128(8 << 76)));
    let cases = [(user(9), false, false), (nil, false, true), (custom, false, true), (user(8), true, false)];
    for (number, (wanted, is_id, is_legacy_id)) in (0_u32..).zip(cases) {
        let (fresh_id, text) = (UserId::new(Uuid::from_u128(u128::from(number) + 1)), wanted.to_string());
        let new = ImportedUser {
            fresh_id,
            source_id: Some(text.clone()),
            legacy_id: Some(text.clone()),
            ..registered(number)
        };
        let tally = world.import_step_in(default, import, number, vec![Entry::User(Box::new(new))]).tally;
        assert_eq!(tally.created, u64::from(number) + 1);
        assert_eq!(users::find(&world.rows, default, wanted).unwrap().is_some(), is_id, "{text}");
        assert_eq!(
            legacy_id::user_of(&world.rows, default, &text).unwrap().is_some(),
            is_legacy_id,
            "{text}"
        );
    }
}

#[test]
fn an_update_moves_an_unverified_address_only_until_its_owner_confirms_it() {
    let mut world = World::new();
    world.update_with(registered(1));
    assert_eq!(world.update_with(registered(2)).updated, 1);
    let key = *IMPORTED.uuid().as_bytes();
    let awaited = tables::AWAITED_PASSWORD.get(&world.rows, account(0), &key).unwrap().unwrap().value;
    assert_eq!(awaited.login, "u2@example.com");

    let confirmed = ConfirmedEmail { email: registered(2).email.unwrap(), at: world.at, session: None };
    tables::CONFIRMED_EMAIL.put(&mut world.rows, account(0), &key, &confirmed).unwrap();
    for email_state in [EmailState::Claimed, EmailState::Verified] {
        assert_eq!(world.update_with(ImportedUser { email_state, ..registered(3) }).codes["not_updated"], 1);
        assert_eq!(world.imported_email(), "u2@example.com");
    }
    world.update_with(ImportedUser { email_state: EmailState::Entered, ..registered(3) });
    assert_eq!(world.imported_email(), "u3@example.com");
}

#[test]
fn an_update_requires_the_mfa_that_a_user_has_turned_on_at_the_source() {
    let mut world = World::new();
    world.update_with(registered(1));
    for updated in [1, 0] {
        assert_eq!(world.update_with(ImportedUser { loses_factor: true, ..registered(1) }).updated, updated);
        assert!(factor::demand::applies_to(&world.rows, account(0), IMPORTED));
    }
}

#[test]
fn a_change_of_status_does_not_hide_that_a_user_may_have_been_cleared() {
    let mut world = World::new();
    world.update_with(registered(1));
    world.must(
        account(0),
        &Actor::System,
        Action::EndSessions { principal: Principal::User(IMPORTED), except: None },
    );
    world.update_with(ImportedUser { is_disabled: true, ..registered(1) });
    let digests = Digests { password: 1, ..registered(1).digests };
    let tally = world.update_with(ImportedUser { password: verified().password, digests, ..registered(1) });
    assert_eq!((tally.updated, tally.codes["password_changed_here"]), (1, 1));
}

#[test]
fn a_dry_run_sees_the_login_that_an_earlier_step_has_freed() {
    let mut world = World::new();
    world.update_with(registered(1));
    let (ids, mut rehearsal) = ((account(0), world.start_update()), Rehearsal::default());
    let successor = ImportedUser { fresh_id: user(8), source_id: Some("b".to_owned()), ..registered(1) };
    for (new, counts) in [(registered(2), (0, 1)), (successor, (1, 0))] {
        let records = [record(Entry::User(Box::new(new))).into()];
        let tally = rehearsal.step(&world.rows, ids, world.at, &records, false).unwrap().tally;
        assert_eq!((tally.created, tally.updated), counts);
    }
}
