//! What a second import does: it ends access, keeps what the file does not state, and brings nothing back.

use proptest::prelude::*;

use super::super::pools::{account, group, role, user};
use super::super::world::World;
use super::{IMPORTED, record, verified};
use crate::group::{self as groups, GroupCommand, NewGroup};
use crate::import::{
    self, DetailedRecord, Digests, EmailState, Entry, ImportCommand, ImportedUser, Mode, Plan, Source,
    Unstated, report,
};
use crate::role::NewRole;
use crate::user::attributes::{self, Attributes};
use crate::user::{self as users, User, UserStatus};
use crate::{Action, Actor, Email, ImportId, Label, Principal, RoleName, UserName, level, membership};

const MEMBER: Principal = Principal::User(IMPORTED);
const PLAIN: Mode =
    Mode { updates: false, matches_email: false, trusts_emails: false, is_lazy: false, invites: false };
const UPDATE: Mode = Mode { updates: true, ..PLAIN };

impl World {
    /// With Ann, who is in the group `Staff` and has the role `editor`.
    fn with_imported(ann: ImportedUser) -> Self {
        let mut world = Self::new();
        assert_eq!(world.import(PLAIN, with_definitions(ann)), [""; 0]);
        world
    }

    /// Imports in the name of the root user. Returns the codes of the report.
    fn import(&mut self, mode: Mode, records: Vec<DetailedRecord>) -> Vec<String> {
        let import = self.start_next(0, mode);
        self.send(import, records)
    }

    fn start_next(&mut self, author: u8, mode: Mode) -> ImportId {
        self.start_import_by((account(0), author), import::list(&self.rows, account(0)).unwrap().len(), mode)
    }

    fn send(&mut self, import: ImportId, records: Vec<DetailedRecord>) -> Vec<String> {
        let step = ImportCommand::step(level::LEVEL, import, 0, records);
        self.must(account(0), &Actor::System, Action::Import(step));

        let lines = report::page(&self.rows, account(0), import, None, usize::MAX).unwrap();
        lines.iter().map(|(_, line, _)| line.reason.code().to_owned()).collect()
    }

    fn ann(&self) -> User {
        users::find(&self.rows, account(0), IMPORTED).unwrap().unwrap().value
    }

    /// Whether Ann is in `Staff`, and whether she has the role `editor`.
    fn memberships(&self) -> (bool, bool) {
        let is_in_staff = groups::is_member(&self.rows, account(0), group(0), &MEMBER);
        (is_in_staff, membership::is_member(&self.rows, account(0), &MEMBER, &editor()))
    }
}

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}

fn editor() -> RoleName {
    RoleName::parse("editor").unwrap()
}

fn ann() -> ImportedUser {
    ImportedUser {
        source_id: Some("7".to_owned()),
        name: UserName::parse("ann").ok(),
        email_state: EmailState::Entered,
        first_name: Some(label("Ann")),
        last_name: Some(label("Berg")),
        attributes: Attributes::new(r#"{"tier":1}"#.to_owned()).ok(),
        groups: vec![label("Staff")],
        roles: vec![editor()],
        digests: Digests { name: 1, email: 1, first_name: 1, last_name: 1, password: 1, attributes: 1 },
        ..verified()
    }
}

/// Ann with her ID and logins, and nothing else.
fn bare() -> ImportedUser {
    let ImportedUser { source_id, name, email_state, .. } = ann();
    let digests = Digests { name: 1, email: 1, ..Digests::default() };
    ImportedUser { source_id, name, email_state, password: None, digests, ..verified() }
}

fn leaver() -> ImportedUser {
    ImportedUser { is_disabled: true, ..bare() }
}

/// With Ann's ID, and other logins.
fn renamed(user: ImportedUser) -> ImportedUser {
    let digests = Digests { name: 0, email: 2, ..user.digests };
    ImportedUser { name: None, email: Email::parse("other@example.com").ok(), digests, ..user }
}

fn detailed(user: ImportedUser) -> DetailedRecord {
    record(Entry::User(Box::new(user))).into()
}

fn with_definitions(user: ImportedUser) -> Vec<DetailedRecord> {
    let role = NewRole { name: editor(), description: None, permissions: [].into() };
    let staff = NewGroup { id: group(0), name: label("Staff"), description: None };
    let definitions = [Entry::Role { role, source_name: None }, Entry::Group(staff)];
    definitions.into_iter().map(|entry| record(entry).into()).chain([detailed(user)]).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn an_update_ends_access_whatever_else_is_wrong(faults in any::<[bool; 6]>()) {
        let [is_skipped, has_taken_name, has_taken_email, has_no_login, has_unknown_group, has_admin_role] = faults;
        let mut new = leaver();
        if has_taken_name {
            (new.name, new.digests.name) = (UserName::parse("user-1").ok(), 2);
        } else if has_taken_email {
            (new.email, new.digests.email) = (Email::parse("root0@x").ok(), 2);
        }
        if has_no_login && is_skipped {
            (new.name, new.email, new.digests) = (None, None, Digests::default());
        }
        new.groups.extend(has_unknown_group.then(|| label("Unknown")));
        new.roles.extend(has_admin_role.then(|| role(0)));

        let mut world = World::with_imported(ann());
        let import = world.start_next(0, UPDATE);
        let codes = world.send(import, vec![DetailedRecord { is_skipped, ..detailed(new) }]);

        prop_assert!(!world.ann().is_active(), "{codes:?}");
        prop_assert_eq!(world.memberships(), (false, false));
        prop_assert_eq!(report::count_disabled(&world.rows, account(0), import), Ok(1));
    }

    #[test]
    fn an_update_clears_exactly_what_the_file_states(parts in any::<[bool; 6]>()) {
        let [first_name, last_name, status, has_attributes, groups, roles] = parts;
        let unstated = Unstated { first_name, last_name, status, attributes: has_attributes, groups, roles };

        let mut world = World::with_imported(ImportedUser { is_disabled: true, ..ann() });
        world.import(UPDATE, vec![DetailedRecord { unstated, ..detailed(bare()) }]);

        let user = world.ann();
        let (groups, roles) = world.memberships();
        let attributes = !attributes::of(&world.rows, account(0), IMPORTED).unwrap().is_empty();
        let kept = [user.first_name.is_some(), user.last_name.is_some(), !user.is_active(), attributes, groups, roles];
        prop_assert_eq!(kept, parts);

        // The mark still has the kept values, so a file that states them removes them.
        world.import(UPDATE, vec![detailed(bare())]);
        prop_assert!(world.ann().is_active() && world.ann().first_name.is_none());
        prop_assert_eq!(world.memberships(), (false, false));
    }
}

#[test]
fn an_author_who_could_not_reset_the_password_still_disables() {
    let mut world = World::with_imported(ann());
    let permissions = [crate::Permission::parse("iam:imports:write").unwrap()].into();
    for action in [
        Action::CreateRole(NewRole { name: role(3), description: None, permissions }),
        Action::AssignRole { principal: Principal::User(user(2)), role: role(3) },
        Action::AssignRole { principal: MEMBER, role: role(0) },
    ] {
        world.must(account(0), &Actor::System, action);
    }

    let import = world.start_next(2, UPDATE);
    let codes = world.send(import, vec![detailed(leaver())]);

    assert!(!world.ann().is_active(), "{codes:?}");
    assert_eq!(world.ann().first_name, ann().first_name);
}

#[test]
fn a_skipped_record_neither_creates_nor_grants_nor_enables() {
    let skipped = |user| vec![DetailedRecord { is_skipped: true, ..detailed(user) }];
    let mut world = World::new();
    world.import(UPDATE, skipped(leaver()));
    assert_eq!(users::find(&world.rows, account(0), IMPORTED), Ok(None));

    world.import(PLAIN, with_definitions(leaver()));
    world.import(UPDATE, skipped(ann()));
    assert_eq!((world.ann().is_active(), world.memberships()), (false, (false, false)));
}

#[test]
fn the_report_names_a_leaver_who_stays_active() {
    let mut world = World::with_imported(ann());
    assert_eq!(world.import(PLAIN, vec![detailed(leaver())]), ["active_here"]);
    assert_eq!(
        world.import(PLAIN, vec![DetailedRecord { is_skipped: true, ..detailed(leaver()) }]),
        ["active_here"]
    );

    assert_eq!(world.import(UPDATE, vec![detailed(leaver())]), [""; 0]);
    world.must(
        account(0),
        &Actor::System,
        Action::SetUserStatus { user: IMPORTED, status: UserStatus::Active },
    );
    assert_eq!(world.import(UPDATE, vec![detailed(leaver())]), ["active_here"]);
}

#[test]
fn a_list_of_addresses_disables_only_the_users_of_its_source() {
    let by_address = ImportedUser { source_id: None, name: None, ..leaver() };
    let mut world = World::with_imported(ann());

    let others = [
        ImportedUser { name: UserName::parse("ann-admin").ok(), ..by_address.clone() },
        ImportedUser { source_id: Some("8".to_owned()), ..by_address.clone() },
        ImportedUser { email: Email::parse("root0@x").ok(), ..by_address.clone() },
    ];
    for other in others {
        assert_eq!(world.import(UPDATE, vec![detailed(other)]), ["active_here", "email_taken"]);
    }

    assert_eq!(world.import(UPDATE, vec![detailed(by_address)]), ["email_taken", "only_disabled"]);
    assert_eq!((world.ann().is_active(), world.memberships()), (false, (true, true)));
}

#[test]
fn a_user_is_recognized_although_more_columns_are_read() {
    let digests = Digests { name: 0, ..ann().digests };
    let mut world = World::with_imported(ImportedUser { source_id: None, name: None, digests, ..ann() });

    let digests = Digests { password: 2, ..ann().digests };
    let stranger = ImportedUser { email_state: EmailState::Claimed, digests, ..ann() };
    assert_eq!(world.import(UPDATE, vec![detailed(stranger)]), ["email_taken"]);

    assert_eq!(world.import(UPDATE, vec![detailed(ann())]), [""; 0]);
    assert_eq!(world.ann().name, ann().name);
}

#[test]
fn a_number_with_other_logins_is_reported() {
    for (id, mode, code) in [
        ("7", UPDATE, "id_reused"),
        ("1000000001", PLAIN, "login_differs"),
        ("1000000001", UPDATE, "login_differs"),
    ] {
        let known = ImportedUser { source_id: Some(id.to_owned()), ..ann() };
        let mut world = World::with_imported(known.clone());
        assert_eq!(world.import(mode, vec![detailed(renamed(known))]), [code]);
    }
}

#[test]
fn with_a_named_source_the_id_decides() {
    let mut world = World::new();
    for (number, new) in [(10, bare()), (11, renamed(bare()))] {
        let unnamed = world.start_next(0, UPDATE);
        let plan = import::find(&world.rows, account(0), unnamed).unwrap().unwrap().plan;
        let plan =
            Box::new(Plan { source: Source { name: Some(label("shop")), ..plan.source.clone() }, ..plan });

        let import = ImportId::new(uuid::Uuid::from_u128(number));
        let by = Actor::SignedIn { principal: Principal::User(user(0)), session: super::session(0) };
        world.must(account(0), &by, Action::Import(ImportCommand::Start { import, plan }));
        assert_eq!(world.send(import, vec![detailed(new)]), [""; 0]);
    }
    assert_eq!(world.imported_email(), "other@example.com");
}

#[test]
fn a_deleted_group_or_role_stays_deleted() {
    let mut world = World::with_imported(ann());
    world.must(account(0), &Actor::System, Action::Group(GroupCommand::Delete { group: group(0) }));
    world.must(account(0), &Actor::System, Action::DeleteRole { role: editor() });

    for mode in [PLAIN, UPDATE] {
        assert_eq!(world.import(mode, with_definitions(ann())), ["deleted_here", "deleted_here"]);
        assert_eq!(groups::find_named(&world.rows, account(0), "Staff"), Ok(None));
        assert_eq!(crate::role::find(&world.rows, account(0), &editor()), Ok(None));
    }

    let again = NewGroup { id: group(1), name: label("Staff"), description: None };
    world.must(account(0), &Actor::System, Action::Group(GroupCommand::Create(again)));
    world.import(UPDATE, with_definitions(ann()));
    assert!(groups::is_member(&world.rows, account(0), group(1), &MEMBER));
}

#[test]
fn a_renamed_group_keeps_its_members() {
    let mut world = World::with_imported(ann());
    let changes = groups::GroupChanges { name: Some(label("Employees")), description: None };
    world.must(account(0), &Actor::System, Action::Group(GroupCommand::Update { group: group(0), changes }));

    assert_eq!(world.import(UPDATE, with_definitions(ann())), [""; 0]);
    assert_eq!(groups::find_named(&world.rows, account(0), "Staff"), Ok(None));
    assert_eq!(world.memberships(), (true, true));
}

#[test]
fn an_older_cluster_gets_the_released_step_without_skipped_users() {
    let import = ImportId::new(uuid::Uuid::nil());
    let records = vec![detailed(ann()), DetailedRecord { is_skipped: true, ..detailed(leaver()) }];
    assert_eq!(
        ImportCommand::step(level::IMPORTS, import, 0, records),
        ImportCommand::Step { import, number: 0, records: vec![detailed(ann()).record] }
    );
}
