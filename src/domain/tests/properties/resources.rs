//! Random commands about resources. Their indexes stay whole, and a new parent gives nobody what the caller could not grant.

use std::collections::{BTreeMap, BTreeSet};

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::test_runner::Config;

use super::config;
use super::indexes::all;
use super::pools::{account, role, session, user};
use super::restores::execute;
use super::world::{World, new_user};
use crate::authority::permission;
use crate::binding::{BindingKey, Grantee, Target};
use crate::decision::{Facts, Question, decide};
use crate::resource::{self, ResourceCommand};
use crate::role::NewRole;
use crate::rows::{joined, tables};
use crate::tests::no_inputs;
use crate::user::attributes::Attributes;
use crate::{AccountId, Action, Actor, Command, Permission, Principal, Rejection, level};

pub(super) const RESOURCES: [&str; 6] =
    ["drive/1", "folder/1", "folder/2", "folder/3", "record/1", "record/2"];
const TYPES: [&str; 3] = ["drive/*", "folder/*", "record/*"];
/// What the caller may hold.
const POWERS: [&str; 4] = [permission::WRITE_RESOURCES, "drive:*", "folder:*", "record:*"];

pub(in crate::tests) fn set(resource: &str, parents: &[&str]) -> Action {
    set_with(resource, parents, "{}")
}

fn set_with(resource: &str, parents: &[&str], attributes: &str) -> Action {
    Action::Resource(ResourceCommand::Set {
        resource: Target::parse(resource).unwrap(),
        parents: parents.iter().map(|parent| Target::parse(parent).unwrap()).collect(),
        attributes: Attributes::new(attributes.to_owned()).unwrap(),
    })
}

pub(in crate::tests) fn delete(resource: &str) -> Action {
    Action::Resource(ResourceCommand::Delete { resource: Target::parse(resource).unwrap() })
}

pub(in crate::tests) fn delete_with_bindings(resource: &str) -> Action {
    Action::Resource(ResourceCommand::DeleteWithBindings { resource: Target::parse(resource).unwrap() })
}

pub(super) fn action() -> BoxedStrategy<Action> {
    let any_resource = || select(RESOURCES.to_vec());
    let attributes = select(vec!["{}", r#"{"status":"archived"}"#]);
    prop_oneof![
        3 => (any_resource(), vec(any_resource(), 0..3), attributes)
            .prop_map(|(resource, parents, attributes)| set_with(resource, &parents, attributes)),
        1 => any_resource().prop_map(delete),
    ]
    .boxed()
}

pub(super) fn check_indexes(world: &World, account: AccountId) {
    let registered = all(world, account, &tables::REGISTERED);
    let mut children = BTreeSet::new();
    let mut nestings = BTreeMap::<Vec<u8>, u64>::new();
    for (key, row) in &registered {
        let child = resource::target_in(key).unwrap();
        let ancestors = resource::ancestors_of(&world.rows, account, &child).unwrap().unwrap();
        assert!(!ancestors.contains(&child), "a cycle of resources");

        for parent in &row.parents {
            children.insert(joined(parent.as_str().as_bytes(), key));
            let kinds = joined(parent.kind().unwrap().as_bytes(), child.kind().unwrap().as_bytes());
            *nestings.entry(kinds).or_default() += 1;
        }
    }

    assert!(all(world, account, &tables::RESOURCE_CHILD).keys().eq(&children), "RESOURCE_CHILD");
    assert_eq!(all(world, account, &tables::RESOURCE_NESTING), nestings, "RESOURCE_NESTING");
    for (key, attributes) in all(world, account, &tables::REGISTERED_ATTRIBUTES) {
        assert!(registered.contains_key(&key) && !attributes.is_empty(), "REGISTERED_ATTRIBUTES");
    }
}

/// In the second account, user 1 has these permissions and a session. User 2 may do everything on the `shared` targets.
fn prepare(powers: &[&str], shared: &[&str]) -> World {
    let mut world = World::new();
    let mut actions = Vec::new();
    for (n, held) in [powers, ["*"].as_slice()].into_iter().enumerate() {
        let permissions = held.iter().map(|text| Permission::parse(text).unwrap()).collect();
        actions.push(Action::CreateRole(NewRole { name: role(n), description: None, permissions }));
    }
    actions.push(Action::CreateUser(new_user(1, "caller", None, vec![role(0)])));
    actions.push(Action::CreateUser(new_user(2, "friend", None, Vec::new())));
    for on in shared {
        let grantee = Grantee::Principal(Principal::User(user(2)));
        let key = BindingKey { grantee, on: Target::parse(on).unwrap(), role: role(1) };
        actions.push(key.create(None).unwrap());
    }

    for action in actions {
        world.must(account(1), &Actor::System, action);
    }
    world.open(account(1), 1);
    world
}

/// The resources that user 2 may read.
fn list_readable(world: &World) -> BTreeSet<Target> {
    let facts = Facts { rows: &world.rows, account: account(1), now: world.at };
    let principal = Principal::User(user(2));
    let is_readable = |resource: &Target| {
        let permission = resource.permission(Permission::parse("read").unwrap()).unwrap();
        let question = Question {
            principal: &principal,
            permission: &permission,
            resource: Some(resource),
            inputs: &no_inputs(),
        };
        decide(facts, question).unwrap().is_allowed()
    };
    RESOURCES.iter().map(|text| Target::parse(text).unwrap()).filter(is_readable).collect()
}

proptest! {
    #![proptest_config(Config { cases: config().cases * 4, ..config() })]

    #[test]
    fn a_new_parent_opens_only_types_that_the_caller_controls(
        powers in subsequence(POWERS.to_vec(), 2..=3),
        shared in subsequence([RESOURCES.as_slice(), TYPES.as_slice()].concat(), 1..=2),
        steps in vec((prop::bool::weighted(0.7), action()), 20..60),
    ) {
        let mut world = prepare(&powers, &shared);
        let caller = Actor::SignedIn { principal: Principal::User(user(1)), session: session(1) };
        for (is_by_caller, action) in steps {
            let before = list_readable(&world);
            let by = if is_by_caller { caller.clone() } else { Actor::System };
            let command = Command { by, ..execute(account(1), action) };
            let result = world.rows.apply(world.at, &command);
            check_indexes(&world, account(1));
            if !is_by_caller || result.is_err() {
                continue;
            }

            prop_assert!(powers.contains(&permission::WRITE_RESOURCES), "{:?}", command);
            for opened in list_readable(&world).difference(&before) {
                let wildcard = format!("{}:*", opened.kind().unwrap());
                prop_assert!(powers.contains(&wildcard.as_str()), "{} by {:?}", opened, command);
            }
        }
    }
}

/// A node of the last release would ignore the parents.
#[test]
fn resources_wait_for_their_feature_level() {
    let mut world = World::new();
    tables::LEVEL.put(&mut world.rows, &[], &(level::RESOURCES - 1)).unwrap();

    for action in [set("record/1", &[]), delete("record/1"), Action::Transaction(vec![set("record/1", &[])])]
    {
        assert_eq!(world.rows.apply(world.at, &execute(account(0), action)), Err(Rejection::UnknownCommand));
    }
}
