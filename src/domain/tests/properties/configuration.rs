//! A plan is applied only to the rows from which it was derived, and gives its caller no new way in.

use super::pools::{account, group, permission, role, session, user};
use super::world::World;
use crate::binding::{BindingKey, Grantee, Target};
use crate::configuration::{ConfigurationCommand, Object, Plan, fingerprint};
use crate::group::{GroupCommand, NewGroup};
use crate::role::RoleChanges;
use crate::sign_in::SignInSetting;
use crate::{Action, Actor, Command, Label, Origin, Principal, Rejection, Reply};

/// A command of the root user.
fn plan(world: &World, listed: Vec<Object>, actions: Vec<Action>) -> Command {
    let fingerprint = fingerprint(&world.rows, account(0), &listed, &[]).unwrap();
    let plan =
        Plan { name: Label::parse("default").unwrap(), listed, pruned: Vec::new(), fingerprint, actions };
    Command {
        account: account(0),
        by: Actor::SignedIn { principal: Principal::User(user(0)), session: session(0) },
        origin: Origin::default(),
        expect: Vec::new(),
        action: Action::Configuration(ConfigurationCommand::Apply(plan)),
    }
}

#[test]
fn a_change_between_plan_and_apply_counts_if_the_plan_depends_on_it() {
    let mut world = World::new();
    let create = |n| {
        GroupCommand::Create(NewGroup {
            id: group(n),
            name: Label::parse(&format!("g{n}")).unwrap(),
            description: None,
        })
    };
    let join =
        |n| Action::Group(GroupCommand::AddMember { group: group(0), member: Principal::User(user(n)) });
    let describe = |n| {
        let changes = RoleChanges {
            description: Label::parse("new").ok(),
            add: [permission(1)].into(),
            ..RoleChanges::default()
        };
        Action::UpdateRole { role: role(n), changes }
    };
    let binding = BindingKey { grantee: Grantee::Group(group(0)), on: Target::all(), role: role(2) };
    let share = BindingKey { on: Target::parse("record/1").unwrap(), ..binding.clone() };
    for (meanwhile, counts) in [
        (Action::Group(create(0)), true),
        (Action::Group(create(1)), false),
        (join(1), true),
        (join(2), false),
        (Action::Group(GroupCommand::AddGroup { group: group(0), member: group(1) }), true),
        (binding.create(None).unwrap(), true),
        (share.create(None).unwrap(), false),
        (describe(2), true),
        (describe(1), false),
        (Action::ChangeSignIn(vec![SignInSetting::RememberDays(3)]), true),
    ] {
        let command = plan(&world, vec![Object::Group(group(0)), Object::Role(role(2))], Vec::new());
        world.must(account(0), &Actor::System, meanwhile.clone());
        assert_eq!(
            world.rows.apply(world.at, &command).err(),
            counts.then_some(Rejection::PlanChanged),
            "{meanwhile:?}"
        );
    }
}

#[test]
fn a_plan_holds_no_standalone_command_and_none_of_the_cluster() {
    let mut world = World::new();
    let empty = plan(&world, Vec::new(), Vec::new());
    assert_eq!(world.rows.apply(world.at, &empty), Ok(Reply::Changed(false)));
    for inner in [
        empty.action,
        Action::RaiseLevel { to: 7 },
        Action::OpenId(crate::openid::OpenIdCommand::SetBase { base: None }),
    ] {
        let command = plan(&world, Vec::new(), vec![inner]);
        assert!(matches!(
            world.rows.apply(world.at, &command),
            Err(Rejection::Misplaced(_) | Rejection::Forbidden(_))
        ));
    }
}
