//! Nobody can tell whether rows were deleted at once, or hidden and deleted later.
//!
//! Two worlds get the same commands. In one, two rows already count as too many for a command, and the purge advances only now and
//! then.

use proptest::collection::vec;
use proptest::prelude::*;

use super::directories::{self, FIRST};
use super::effective::{self, new_world, set_rule};
use super::pools::{GROUPS, account, any_group, any_role, group, permission, role, service, session, user};
use super::resources;
use super::restores::{backup, execute, restore};
use super::world::World;
use crate::binding::{self, BindingKey, Filter, Grantee, Target};
use crate::directory::{self, DirectoryCommand, GroupChanges, Provision};
use crate::effective::preview;
use crate::group::{self as groups, GroupCommand, NewGroup};
use crate::leader_work::{self, Work};
use crate::openid::access::AccessChanges;
use crate::purge::{self, PurgeCommand};
use crate::restore::RestoredRow;
use crate::role::NewRole;
use crate::rows::{TableTag, split_key_of, tables};
use crate::{
    Action, Actor, Command, GroupId, Label, Lifetime, Principal, Rejection, Reply, UserId, UserName,
    membership,
};

#[derive(Clone, Debug)]
enum Step {
    /// By the user with this number, or else by the cluster.
    Run(Option<u8>, Box<Action>),
    /// The directory adds these users to its group, or replaces the members by them.
    Sync(bool, Vec<UserId>),
    Continue,
    Wait,
    Save,
    Restore,
}

/// A world, and what it takes for too many rows.
struct Side {
    world: World,
    limit: usize,
    saved: Option<Vec<RestoredRow>>,
}

const USERS: u8 = 4;
const ROLES: usize = 3;

fn any_member() -> impl Strategy<Value = Principal> {
    (0..USERS).prop_map(|n| Principal::User(user(n)))
}

fn create_group(n: u8) -> Action {
    let name = Label::parse(&format!("group-{n}")).unwrap();
    Action::Group(GroupCommand::Create(NewGroup { id: group(n), name, description: None }))
}

fn fill_group(group: GroupId) -> Action {
    let members = (0..USERS - 1).map(|n| Principal::User(user(n))).collect();
    Action::Group(GroupCommand::SetMembers { group, members })
}

fn create_role(n: usize) -> Action {
    Action::CreateRole(NewRole { name: role(n), description: None, permissions: [permission(n * 5)].into() })
}

fn any_binding() -> impl Strategy<Value = BindingKey> {
    let grantee =
        prop_oneof![any_group().prop_map(Grantee::Group), any_member().prop_map(Grantee::Principal)];
    let on = prop::sample::select(&["*", "record/*", "record/1"][..]);
    (grantee, on, 0..ROLES).prop_map(|(grantee, on, n)| BindingKey {
        grantee,
        on: Target::parse(on).unwrap(),
        role: role(n),
    })
}

fn any_grant() -> BoxedStrategy<Action> {
    let subject = (0..3_u8).prop_map(|n| UserName::parse(&format!("subject-{n}")).unwrap());
    prop_oneof![
        3 => (any_group(), any_member())
            .prop_map(|(group, member)| Action::Group(GroupCommand::AddMember { group, member })),
        2 => (any_member(), 0..ROLES).prop_map(|(principal, n)| Action::AssignRole { principal, role: role(n) }),
        1 => (subject, 0..ROLES).prop_map(|(user, n)| Action::AddMember { user, role: role(n) }),
        4 => any_binding().prop_map(|key| key.create(None).unwrap()),
    ]
    .boxed()
}

fn any_removal() -> BoxedStrategy<Action> {
    let set_members = (any_group(), vec(any_member(), 0..2))
        .prop_map(|(group, members)| Action::Group(GroupCommand::SetMembers { group, members }));
    prop_oneof![
        3 => (any_group(), any_member())
            .prop_map(|(group, member)| Action::Group(GroupCommand::RemoveMember { group, member })),
        3 => any_binding().prop_map(BindingKey::delete),
        4 => set_members,
        1 => any_group().prop_map(|group| Action::Group(GroupCommand::Delete { group })),
        1 => any_role().prop_map(|role| Action::DeleteRole { role }),
        1 => Just(Action::DeleteUser { user: user(3) }),
    ]
    .boxed()
}

/// Deletes a group or a role and creates it again, or deletes a resource, with grants before and after, in one command.
fn any_replacement() -> BoxedStrategy<Action> {
    let of_group = (0..GROUPS)
        .prop_map(|n| vec![Action::Group(GroupCommand::Delete { group: group(n) }), create_group(n)]);
    let of_role = (0..ROLES).prop_map(|n| vec![Action::DeleteRole { role: role(n) }, create_role(n)]);
    let of_resource =
        Just(vec![resources::set("record/1", &[]), resources::delete_with_bindings("record/1")]);
    (vec(any_grant(), 0..2), prop_oneof![of_group, of_role, of_resource], vec(any_grant(), 0..4))
        .prop_map(|(before, replacement, after)| Action::Transaction([before, replacement, after].concat()))
        .boxed()
}

fn history() -> impl Strategy<Value = Vec<Step>> {
    let rule = (any_group(), 0..ROLES).prop_map(|(group, n)| {
        set_rule(AccessChanges {
            groups: Some(vec![group]),
            roles: Some(vec![role(n)]),
            ..AccessChanges::default()
        })
    });
    let action = prop_oneof![
        8 => vec(any_grant(), 1..5).prop_map(Action::Transaction),
        3 => any_group().prop_map(fill_group),
        5 => any_removal(),
        3 => any_replacement(),
        1 => (0..GROUPS).prop_map(create_group),
        1 => (0..ROLES).prop_map(create_role),
        1 => rule,
    ];
    let step = prop_oneof![
        24 => (prop::option::weighted(0.2, 0..USERS), action).prop_map(|(by, action)| Step::Run(by, Box::new(action))),
        6 => (any::<bool>(), 0..USERS).prop_map(|(clear, n)| Step::Sync(clear, (1..=n).map(user).collect())),
        6 => Just(Step::Continue),
        2 => Just(Step::Wait),
        1 => Just(Step::Save),
        1 => Just(Step::Restore),
    ];
    vec(step, 30..60)
}

impl Side {
    fn new(limit: usize) -> Self {
        let mut world = new_world();
        let hand_over =
            DirectoryCommand::SetGroupManager { group: group(0), directory: Some(service(FIRST)) };
        let root = Actor::SignedIn { principal: Principal::User(user(0)), session: session(0) };

        world.must(account(0), &root, directories::create(FIRST));
        world.must(account(0), &root, Action::Directory(hand_over));
        Self { world, limit, saved: None }
    }

    fn take(&mut self, step: &Step) -> Result<Reply, Rejection> {
        purge::lower_limits(self.limit);
        let World { rows, at } = &mut self.world;
        match step {
            Step::Run(by, action) => {
                let signed_in =
                    |n| Actor::SignedIn { principal: Principal::User(user(n)), session: session(n) };
                let by = by.map_or(Actor::System, signed_in);
                return rows.apply(*at, &Command { by, ..execute(account(0), (**action).clone()) });
            }
            Step::Continue => {
                rows.apply(*at, &execute(account(0), Action::Purge(PurgeCommand::Continue)))?;
            }
            Step::Sync(clear, add) => {
                let key = directories::key(FIRST).hash;
                let (_, by) = directory::authenticate(rows, account(0), &key, *at)?.unwrap();

                let changes = GroupChanges { clear: *clear, add: add.clone(), ..GroupChanges::default() };
                let update = DirectoryCommand::Provision(Provision::UpdateGroup { group: group(0), changes });
                return rows.apply(*at, &Command { by, ..execute(account(0), Action::Directory(update)) });
            }
            Step::Wait => *at = at.plus(Lifetime(1)),
            Step::Save => self.saved = Some(backup(rows, account(0))),
            Step::Restore => {
                if let Some(saved) = &self.saved {
                    return restore(rows, *at, account(0), saved);
                }
            }
        }
        Ok(Reply::Done)
    }

    fn preview(&self, step: &Step) -> Option<Result<preview::Preview, Rejection>> {
        let Step::Run(_, action) = step else { return None };
        purge::lower_limits(self.limit);

        let by = (account(0), &crate::authority::Caller::System, None);
        Some(preview::of_actions(
            &self.world.rows,
            by,
            self.world.at,
            std::slice::from_ref(&**action),
            &|| true,
        ))
    }

    fn has_work(&self) -> bool {
        leader_work::has(&self.world.rows, account(0), Work::Purges)
    }

    /// What each index shows. Lists of members are read one entry at a time.
    fn describe(&self) -> Vec<String> {
        let rows = &self.world.rows;
        let of = account(0);
        let mut filters = vec![
            Filter::default(),
            Filter::of_target(Target::all()),
            Filter::of_target(Target::parse("record/1").unwrap()),
        ];
        let mut lines = Vec::new();

        for id in (0..GROUPS).map(group) {
            let next = |last: Option<&Principal>| groups::members_of(rows, of, id, last, 1).unwrap().pop();
            let members: Vec<_> = std::iter::successors(next(None), |last| next(Some(last))).collect();
            lines.push(format!("{id} {members:?} {:?}", groups::gives_rights(rows, of, id)));
            filters.push(Filter::of_grantee(Grantee::Group(id)));
        }
        for name in (0..ROLES).map(role) {
            let next =
                |last: Option<&Principal>| membership::members_of(rows, of, &name, last, 1).unwrap().pop();
            let members: Vec<_> = std::iter::successors(next(None), |last| next(Some(last))).collect();
            lines.push(format!("{name} {members:?}"));
            filters.push(Filter::of_role(name));
        }
        for member in (0..USERS).map(|n| Principal::User(user(n))) {
            lines.push(format!("{member} {:?}", groups::groups_of(rows, of, &member)));
            filters.push(Filter::of_grantee(Grantee::Principal(member)));
        }

        lines
            .extend(filters.iter().map(|filter| format!("{:?}", binding::list(rows, of, filter, None, 999))));
        lines
    }

    /// The stored rows of all tables that a purge writes.
    fn list_stored(&self) -> Vec<(&[u8], &[u8])> {
        let tags = [
            tables::GROUP_MEMBER.tag(),
            tables::MEMBER_GROUP.tag(),
            tables::MEMBERSHIP.tag(),
            tables::ROLE_MEMBER.tag(),
            tables::BINDING.tag(),
            tables::ROLE_BINDING.tag(),
            tables::TARGET_BINDING.tag(),
            tables::GRANTED.tag(),
            tables::VOID.tag(),
            tables::VOID_KEPT.tag(),
        ];
        let stored = self.world.rows.rows.iter().map(|(key, row)| (key.as_slice(), row.value.as_slice()));
        let subjects = tables::SUBJECT.key(account(0), &[]);

        // A subject that got a new role before the purge keeps the time of its creation.
        let stored =
            stored.map(|(key, value)| (key, if key.starts_with(&subjects) { &[][..] } else { value }));
        let is_listed = |tag: TableTag| tags.contains(&tag) || tag == tables::SUBJECT.tag();
        stored
            .filter(|(key, _)| split_key_of(account(0), key).is_some_and(|(tag, _)| is_listed(tag)))
            .collect()
    }
}

proptest! {
    #![proptest_config(super::config())]

    #[test]
    fn hidden_rows_are_as_good_as_deleted(steps in history(), limit in 1..3_usize) {
        let mut at_once = Side::new(usize::MAX);
        let mut later = Side::new(limit);

        for step in &steps {
            prop_assert_eq!(at_once.preview(step), later.preview(step), "{:?}", step);
            prop_assert_eq!(at_once.take(step), later.take(step), "{:?}", step);
            prop_assert_eq!(at_once.describe(), later.describe(), "{:?}", step);

            if later.has_work() {
                effective::check(&later.world.rows, account(0), later.world.at);
            }
            prop_assert_eq!(later.has_work(), purge::is_pending(&later.world.rows, account(0)));
            prop_assert!(!at_once.has_work());
        }

        while later.has_work() {
            later.take(&Step::Continue).unwrap();
        }
        prop_assert_eq!(at_once.list_stored(), later.list_stored());
    }
}

/// Otherwise the test above would compare two equal worlds.
#[test]
fn histories_write_into_hidden_ranges_and_hide_them_again() {
    use proptest::strategy::ValueTree;

    let mut runner = proptest::test_runner::TestRunner::deterministic();
    let mut tables_with_voids = std::collections::BTreeSet::new();
    let mut has_marks = false;
    let mut is_hidden_again = false;

    for _ in 0..100 {
        let mut side = Side::new(1);
        for step in history().new_tree(&mut runner).unwrap().current() {
            drop(side.take(&step));
            let rows = &side.world.rows;

            has_marks |= tables::VOID_KEPT.count(rows, account(0), &[], 1) > 0;
            for (path, row) in tables::VOID.scan(rows, account(0), &[], None, usize::MAX).unwrap() {
                tables_with_voids.insert(TableTag::split(&path).unwrap().0);
                is_hidden_again |= row.value.generation > 0;
            }
        }
        if has_marks && is_hidden_again && tables_with_voids.len() == 5 {
            return;
        }
    }
    panic!("marks: {has_marks}, hidden again: {is_hidden_again}, tables: {tables_with_voids:?}");
}
