//! Random commands about nested groups, bindings, delegation, attributes, end dates and resources.

use std::collections::BTreeSet;

use proptest::option::weighted;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::pools::{GROUPS, any_group, any_principal, any_role, any_user, group, session};
use super::steps::{By, Step};
use super::world::World;
use super::{core_history, end_dates, resources};
use crate::binding::{BindingKey, Grantee, Target};
use crate::delegation::{DelegationCommand, Manages};
use crate::group::{GroupCommand, NewGroup};
use crate::user::UserCommand;
use crate::user::attributes::Attributes;
use crate::{Action, Label, Rejection, Reply, Timestamp};

const TARGETS: [&str; 4] = ["*", "*", "record/*", "record/1"];
const ATTRIBUTES: [&str; 3] = ["{}", r#"{"team":"a"}"#, r#"{"team":"b"}"#];
/// Five seconds after a history begins.
const SOON: Timestamp = Timestamp(1_000_005_000);

/// The actions that create all groups of the pool.
pub(super) fn new_groups() -> impl Iterator<Item = Action> {
    (0..GROUPS).map(|n| {
        let name = Label::parse(&format!("group-{n}")).unwrap();
        Action::Group(GroupCommand::Create(NewGroup { id: group(n), name, description: None }))
    })
}

/// The steps that create these groups in the first account.
pub(super) fn first_steps() -> Vec<Step> {
    new_groups().map(|action| in_first_account(By::System, action)).collect()
}

pub(super) fn step() -> BoxedStrategy<Step> {
    let by = prop_oneof![3 => Just(By::System), 2 => (0..4_u8).prop_map(|n| By::Session(session(n)))];
    let action = prop_oneof![12 => action(), 1 => end_dates::expiry(), 2 => resources::action()];
    (by, action).prop_map(|(by, action)| in_first_account(by, action)).boxed()
}

fn in_first_account(by: By, action: Action) -> Step {
    Step { account: 0, by, wait_ms: 0, action, expect: None }
}

pub(super) fn action() -> BoxedStrategy<Action> {
    let bind = (binding(), any::<bool>()).prop_map(|(key, expires)| {
        let end = (expires && !key.on.is_all()).then_some(SOON);
        key.create(end).unwrap()
    });
    let set_manages = (any_role(), weighted(0.8, manages()))
        .prop_map(|(role, manages)| Action::Delegation(DelegationCommand::SetManages { role, manages }));
    let set_attributes = (any_user(), 0..ATTRIBUTES.len()).prop_map(|(user, n)| {
        let attributes = Attributes::new(ATTRIBUTES[n].to_owned()).unwrap();
        Action::User(UserCommand::SetAttributes { user, attributes })
    });
    prop_oneof![
        6 => bind.boxed(),
        2 => binding().prop_map(BindingKey::delete).boxed(),
        8 => membership(),
        3 => end_dates::action(),
        3 => set_manages.boxed(),
        1 => any::<bool>().prop_map(|is_on| Action::Delegation(DelegationCommand::SetStrict(is_on))).boxed(),
        1 => set_attributes.boxed(),
    ]
    .boxed()
}

pub(super) fn manages() -> BoxedStrategy<Manages> {
    let roles = prop::collection::btree_set(any_role(), 0..3);
    let groups = prop::collection::btree_set(any_group(), 0..2);
    let named = (roles, groups).prop_map(|(roles, groups)| Manages::Named { roles, groups });
    prop_oneof![1 => Just(Manages::All), 3 => named].boxed()
}

fn binding() -> BoxedStrategy<BindingKey> {
    let grantee = prop_oneof![2 => any_group().prop_map(Grantee::Group), 1 => any_principal().prop_map(Grantee::Principal)];
    let parts = (grantee, 0..TARGETS.len(), any_role());
    parts
        .prop_map(|(grantee, n, role)| BindingKey { grantee, on: Target::parse(TARGETS[n]).unwrap(), role })
        .boxed()
}

fn membership() -> BoxedStrategy<Action> {
    let command = prop_oneof![
        4 => (any_group(), any_principal()).prop_map(|(group, member)| GroupCommand::AddMember { group, member }),
        1 => (any_group(), prop::collection::vec(any_principal(), 0..3))
            .prop_map(|(group, members)| GroupCommand::SetMembers { group, members }),
        3 => (any_group(), any_group()).prop_map(|(group, member)| GroupCommand::AddGroup { group, member }),
        1 => (any_group(), any_group()).prop_map(|(group, member)| GroupCommand::RemoveGroup { group, member }),
    ];
    command.prop_map(Action::Group).boxed()
}

#[test]
fn histories_reach_these_actions() {
    let mut missing = BTreeSet::from([
        "Binding(Create",
        "Binding(Delete",
        "Delegation(SetManages",
        "Delegation(SetStrict",
        "EndDate(AddMember",
        "EndDate(Expire",
        "EndDate(SetUser",
        "Group(AddGroup",
        "Group(RemoveGroup",
        "Resource(Delete",
        "Resource(Set",
        "User(SetAttributes",
    ]);
    let (mut runner, mut has_cycle) = (TestRunner::deterministic(), false);
    for _ in 0..500 {
        let mut world = World::new();
        for step in &core_history().new_tree(&mut runner).unwrap().current() {
            let result = world.take(step).result;
            has_cycle |= result == Err(Rejection::GroupCycle);
            if result.is_ok_and(|reply| reply != Reply::Changed(false)) {
                let action = format!("{:?}", step.action);
                missing.retain(|name| !action.starts_with(*name));
            }
        }
        if missing.is_empty() && has_cycle {
            return;
        }
    }
    panic!("no history has {missing:?}, or a cycle");
}
