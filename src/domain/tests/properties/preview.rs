//! A preview equals the difference that the change really makes, for every principal. What a user can activate counts too, and
//! the report of a restore is held against the same oracle.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use proptest::collection::vec;
use proptest::prelude::*;

use super::pools::{account, any_group, any_role, any_user, group, role, user};
use super::restores::{backup, execute, restore};
use super::world::World;
use crate::access_policy::{
    AccessPolicy, AccessPolicyCommand, Applications, Case, Circumstances, Outcome, PolicyName, PolicyState,
    Requirement,
};
use crate::access_request::{self, AccessRequestCommand, Eligible, RequestSettings, settings};
use crate::authority::{self, Caller, permission};
use crate::binding::{BindingKey, Grantee, Target};
use crate::decision::{self, Facts, Question};
use crate::effective::Audience;
use crate::effective::preview::{self, Difference, Preview, Privilege, Tally, Way};
use crate::group::GroupCommand;
use crate::openid::OpenIdCommand;
use crate::openid::access::{self, AccessChanges};
use crate::openid::assurance::Assurance;
use crate::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::options::ClientOption;
use crate::restore::RestoreOptions;
use crate::role::{NewRole, RoleChanges};
use crate::testing::MemoryRows;
use crate::tests::no_inputs;
use crate::{
    Action, Actor, Command, GroupId, Label, Lifetime, Origin, Permission, Principal, Read, Timestamp, UserId,
    effective, user as users,
};

const CLIENTS: [&str; 2] = ["wiki", "vault"];
/// None of them covers another, so that the oracle can ask for each by itself.
const PERMISSIONS: [&str; 3] = ["doc:read", "doc:write", "iam:roles:write"];
const RESOURCES: [&str; 2] = ["record/*", "record/1"];

fn client(n: usize) -> ClientId {
    ClientId::parse(CLIENTS[n]).unwrap()
}

fn change_client(n: usize, setting: ClientSetting) -> Action {
    Action::OpenId(OpenIdCommand::UpdateClient { client: client(n), settings: vec![setting] })
}

fn set_rule(n: usize, rule: Option<AccessChanges>) -> Action {
    change_client(n, ClientSetting::Option(ClientOption::Access(rule)))
}

fn set_eligible(group: GroupId, eligible: BTreeSet<GroupId>, needs_approval: bool) -> Action {
    let max_duration = Lifetime::from_secs(3_600);
    let settings = (!eligible.is_empty()).then_some(RequestSettings {
        eligible: Eligible::Groups(eligible),
        needs_approval,
        max_duration,
    });
    Action::AccessRequest(AccessRequestCommand::Configure { group, settings })
}

fn set_exempt(except_groups: BTreeSet<GroupId>) -> Action {
    Action::AccessPolicy(AccessPolicyCommand::SetPolicy(AccessPolicy {
        name: PolicyName::parse("mfa").unwrap(),
        applications: Applications::All,
        administration: false,
        except_groups,
        outside: None,
        require: Some(Requirement::TwoFactors),
        max_age: None,
        state: PolicyState::ReportOnly,
    }))
}

fn new_world() -> World {
    let mut world = World::new();
    let clients = (0..CLIENTS.len()).map(|n| {
        let settings = vec![ClientSetting::Name(Label::parse(CLIENTS[n]).unwrap())];
        let new = NewClient { id: client(n), client_type: ClientType::Confidential, settings, secret: None };
        Action::OpenId(OpenIdCommand::CreateClient(new))
    });
    // A preview lists a wildcard as itself, and not as the permissions that it covers.
    let remove = [Permission::parse("*").unwrap()].into();
    let narrow =
        Action::UpdateRole { role: role(0), changes: RoleChanges { remove, ..RoleChanges::default() } };

    for action in clients.chain(super::access::new_groups()).chain([narrow]) {
        world.must(account(0), &Actor::System, action);
    }
    world
}

fn any_action() -> BoxedStrategy<Action> {
    let lists = (vec(any_group(), 0..3), vec(any_role(), 0..2), vec(any_user(), 0..2));
    let rule = lists.prop_map(|(groups, roles, users)| AccessChanges {
        groups: Some(groups),
        roles: Some(roles),
        users: Some(users),
        ..AccessChanges::default()
    });
    let permissions = || {
        let one =
            prop::sample::select(PERMISSIONS.to_vec()).prop_map(|text| Permission::parse(text).unwrap());
        prop::collection::btree_set(one, 0..3)
    };
    let members = vec(any_user().prop_map(Principal::User), 0..4);
    let groups = || prop::collection::btree_set(any_group(), 0..2);

    prop_oneof![
        30 => super::access::action(),
        6 => (any_group(), groups(), prop::bool::weighted(0.2))
            .prop_map(|(group, eligible, needs_approval)| set_eligible(group, eligible, needs_approval))
            .boxed(),
        2 => groups().prop_map(set_exempt).boxed(),
        6 => (0..CLIENTS.len(), prop::option::weighted(0.85, rule)).prop_map(|(n, rule)| set_rule(n, rule)).boxed(),
        1 => (0..CLIENTS.len(), prop::bool::weighted(0.7))
            .prop_map(|(n, is_enabled)| change_client(n, ClientSetting::IsEnabled(is_enabled)))
            .boxed(),
        4 => (any_role(), permissions(), permissions())
            .prop_map(|(role, add, remove)| Action::UpdateRole { role, changes: RoleChanges { description: None, add, remove } })
            .boxed(),
        2 => (any_role(), permissions())
            .prop_map(|(name, permissions)| Action::CreateRole(NewRole { name, description: None, permissions }))
            .boxed(),
        1 => any_role().prop_map(|role| Action::DeleteRole { role }).boxed(),
        4 => (any_group(), members)
            .prop_map(|(group, members)| Action::Group(GroupCommand::SetMembers { group, members }))
            .boxed(),
        1 => any_group().prop_map(|group| Action::Group(GroupCommand::Delete { group })).boxed(),
    ]
    .boxed()
}

fn preview_of(world: &World, actions: &[Action]) -> Result<Preview, crate::Rejection> {
    preview::of_actions(&world.rows, (account(0), &Caller::System, None), world.at, actions, &|| true)
}

/// Everything that a user has, except permissions on resources, from the functions that decide.
fn privileges_of(rows: &dyn Read, id: UserId, now: Timestamp) -> BTreeSet<Privilege> {
    let (account, who) = (account(0), Principal::User(id));
    let mut held = BTreeSet::new();

    if effective::users_of(rows, account, &Audience::Administrators, None, 100).unwrap().contains(&id) {
        held.insert(Privilege::Administration);
    }
    let wiki = client(0);
    let target = crate::access_policy::Target::Application(&wiki);
    let case = Case { who, target, circumstances: Circumstances::of_bind(Assurance::Password, now) };
    for result in case.explain(rows, account).unwrap() {
        held.extend((result.outcome == Outcome::ExemptGroup).then_some(Privilege::Exemption(result.policy)));
    }
    for client in access::clients_admitting(rows, account, id).unwrap().into_iter().map(|row| row.value) {
        held.insert(Privilege::Application { name: client.name, id: client.id });
    }
    for grant in effective::grants_of(rows, account, &who, usize::MAX).unwrap() {
        if !grant.binding.validity.has_expired(now) {
            held.insert(Privilege::Role { on: grant.binding.key.on, name: grant.binding.key.role });
        }
    }
    for text in PERMISSIONS.into_iter().filter(|text| authority::holds(rows, account, &who, text).unwrap()) {
        held.insert(Privilege::Permission(Permission::parse(text).unwrap()));
    }
    held
}

fn list_users(rows: &dyn Read) -> Vec<UserId> {
    users::list(rows, account(0), None, usize::MAX).unwrap().iter().map(|row| row.value.id).collect()
}

/// For each user: what she has, and what she would have as a member of all groups that she may activate.
fn list_holdings(rows: &MemoryRows, now: Timestamp) -> BTreeMap<UserId, [BTreeSet<Privilege>; 2]> {
    let mut activated = rows.clone();
    for (group, _) in
        settings::list(rows, account(0)).unwrap().into_iter().filter(|(_, one)| !one.needs_approval)
    {
        for id in list_users(rows) {
            if access_request::is_eligible(rows, account(0), id, group).unwrap() {
                let add = GroupCommand::AddMember { group, member: Principal::User(id) };
                activated.apply(now, &execute(account(0), Action::Group(add))).unwrap();
            }
        }
    }

    let holdings_of = |id| (id, [rows, &activated].map(|rows| privileges_of(rows, id, now)));
    list_users(rows).into_iter().map(holdings_of).collect()
}

/// Who gains and who loses the right to activate each privilege.
fn real_eligibilities(before: &MemoryRows, after: &MemoryRows, now: Timestamp) -> Sides {
    let mut sides = Sides::new();
    let earlier = list_holdings(before, now);
    for (id, [has, can]) in list_holdings(after, now) {
        let [had, could] = &earlier[&id];
        let was_eligible = could - had;
        for (side, privileges) in
            [&(&can - &has) - &was_eligible, &was_eligible - &can].into_iter().enumerate()
        {
            for privilege in privileges {
                sides.entry(privilege).or_default()[side].push(Principal::User(id));
            }
        }
    }
    sides
}

/// Who gains and who loses each privilege.
type Sides = BTreeMap<Privilege, [Vec<Principal>; 2]>;

fn real_difference(before: &dyn Read, after: &dyn Read, now: Timestamp) -> Sides {
    let mut sides = Sides::new();
    for id in list_users(before) {
        let who = Principal::User(id);
        let [had, has] = [before, after].map(|rows| privileges_of(rows, id, now));
        for (side, privileges) in [&has - &had, &had - &has].into_iter().enumerate() {
            for privilege in privileges {
                sides.entry(privilege).or_default()[side].push(who);
            }
        }

        for text in PERMISSIONS.into_iter().filter(|text| !permission::is_administrative(text)) {
            let permission = Permission::parse(text).unwrap();
            if (&had | &has).contains(&Privilege::Permission(permission.clone())) {
                continue;
            }
            let holds = |rows: &dyn Read, on: &str| {
                let resource = Target::parse(on).unwrap();
                let question = Question {
                    principal: &who,
                    permission: &permission,
                    resource: Some(&resource),
                    inputs: &no_inputs(),
                };
                decision::decide(Facts { rows, account: account(0), now }, question).unwrap().is_allowed()
            };
            for (side, [with, without]) in [[after, before], [before, after]].into_iter().enumerate() {
                if RESOURCES.iter().any(|on| holds(with, on) && !holds(without, on)) {
                    sides.entry(Privilege::ResourcePermission(permission.clone())).or_default()[side]
                        .push(who);
                }
            }
        }
    }
    sides
}

fn check(preview: &Preview, before: &MemoryRows, after: &MemoryRows, now: Timestamp) {
    assert!(preview.is_complete);
    let mut real = real_difference(before, after, now);
    let mut eligibilities = real_eligibilities(before, after, now);

    for (privilege, difference) in &preview.differences {
        let is_unknown = matches!(privilege, Privilege::Permission(one) | Privilege::ResourcePermission(one)
            if !PERMISSIONS.contains(&one.as_str()));
        // Credentials are no access. `script/reviews.rs` compares them.
        if is_unknown || *privilege == Privilege::Credentials {
            continue;
        }

        let told = [&difference.gained, &difference.lost].map(|tally| tally.first.clone());
        assert_eq!(told, real.remove(privilege).unwrap_or_default(), "{privilege:?}");
        assert_eq!([difference.gained.users, difference.lost.users], told.map(|first| first.len()));

        if !matches!(privilege, Privilege::ResourcePermission(_)) {
            let told = [&difference.gained_eligibility, &difference.lost_eligibility]
                .map(|tally| tally.first.clone());
            assert_eq!(
                told,
                eligibilities.remove(privilege).unwrap_or_default(),
                "to activate {privilege:?}"
            );
        }

        for keeper in difference.kept.values().flat_map(|tally| &tally.first) {
            let Principal::User(id) = keeper else { panic!("{keeper} is no user") };
            assert!([before, after].iter().all(|rows| privileges_of(*rows, *id, now).contains(privilege)));
        }
    }

    assert_eq!(real, Sides::new(), "missing from the preview");
    assert_eq!(eligibilities, Sides::new(), "activations that are missing from the preview");
}

proptest! {
    #![proptest_config(super::config())]

    #[test]
    fn a_preview_equals_the_real_difference(changes in vec(vec(any_action(), 1..3), 40..120)) {
        let mut world = new_world();
        for actions in changes {
            let before = world.rows.clone();
            let preview = preview_of(&world, &actions);

            let action = Action::Transaction(actions);
            let command =
                Command { account: account(0), by: Actor::System, origin: Origin::default(), expect: Vec::new(), action };
            let result = world.rows.apply(world.at, &command);

            prop_assert_eq!(preview.as_ref().err(), result.as_ref().err(), "{:?}", command.action);
            if let Ok(preview) = preview {
                check(&preview, &before, &world.rows, world.at);
            }
        }
    }

    /// Each restore undoes so little that one entry in its report cannot hide the lack of another.
    #[test]
    fn a_restore_reports_whatever_somebody_can_get_again(changes in vec(vec(any_action(), 1..3), 20..60)) {
        let mut world = new_world();
        for actions in changes {
            let saved = backup(&world.rows, account(0));
            for action in actions {
                drop(world.rows.apply(world.at, &execute(account(0), action)));
            }

            let options = RestoreOptions::default();
            let report = crate::restore::preview(&world.rows, account(0), world.at, saved.clone(), &options).unwrap();
            let mut restored = world.rows.clone();
            restore(&mut restored, world.at, account(0), &saved).unwrap();

            let before = list_holdings(&world.rows, world.at);
            for (id, [has, can]) in list_holdings(&restored, world.at) {
                let [had, could] = &before[&id];
                for gained in has.difference(had).chain(can.difference(could)) {
                    prop_assert!(report.regained.total > 0, "{} regains {:?} unreported", id, gained);
                    prop_assert!(!matches!(gained, Privilege::Exemption(_)), "{} becomes exempt", id);
                }
            }
        }
    }
}

#[test]
fn a_restore_names_the_activations_and_applications_that_come_back() {
    let mut world = new_world();
    let only = |n| Some(AccessChanges { groups: Some(vec![group(n)]), ..AccessChanges::default() });
    for action in [set_eligible(group(0), [group(1)].into(), false), set_rule(0, only(0))] {
        world.must(account(0), &Actor::System, action);
    }
    let saved = backup(&world.rows, account(0));
    let report = |world: &World| {
        let options = RestoreOptions::default();
        crate::restore::preview(&world.rows, account(0), world.at, saved.clone(), &options).unwrap()
    };
    let lines = |list: crate::restore::Items| -> Vec<String> {
        list.items.iter().map(|item| format!("{}: {}", item.name, item.detail)).collect()
    };

    for action in [set_eligible(group(0), BTreeSet::new(), false), set_rule(0, only(2))] {
        world.must(account(0), &Actor::System, action);
    }
    assert_eq!(
        lines(report(&world).regained),
        ["group-1: may activate the group group-0", "group-0: application wiki"]
    );

    world.must(account(0), &Actor::System, set_exempt([group(0)].into()));
    assert_eq!(lines(report(&world).regained), ["group-0: application wiki"]);
    assert_eq!(
        lines(report(&world).left_out),
        ["group-1: cannot activate the group group-0, which an access policy exempts"]
    );
}

/// User 3 is in the groups 1 and 2, which are both inside group 0. That has role 1, and is allowed to use the wiki.
fn world_with_two_ways() -> World {
    let mut world = new_world();
    let member = Principal::User(user(3));
    let binding = BindingKey { grantee: Grantee::Group(group(0)), on: Target::all(), role: role(1) };
    let rule = AccessChanges { groups: Some(vec![group(0)]), ..AccessChanges::default() };

    let mut actions = vec![binding.create(None).unwrap(), set_rule(0, Some(rule))];
    for inner in [group(1), group(2)] {
        actions.push(Action::Group(GroupCommand::AddGroup { group: group(0), member: inner }));
        actions.push(Action::Group(GroupCommand::AddMember { group: inner, member }));
    }
    world.must(account(0), &Actor::System, Action::Transaction(actions));
    world
}

#[test]
fn whoever_loses_one_of_two_ways_keeps_the_access_through_the_other() {
    let world = world_with_two_ways();
    let member = Principal::User(user(3));
    let tally = Tally { users: 1, services: 0, first: vec![member] };
    let kept = Difference { kept: [(Way::Group(group(2)), tally)].into(), ..Difference::default() };
    let wiki = Privilege::Application { name: Label::parse("wiki").unwrap(), id: client(0) };
    let expected =
        BTreeMap::from([(wiki, kept.clone()), (Privilege::Role { on: Target::all(), name: role(1) }, kept)]);

    for command in [
        GroupCommand::RemoveMember { group: group(1), member },
        GroupCommand::RemoveGroup { group: group(0), member: group(1) },
        GroupCommand::Delete { group: group(1) },
    ] {
        let preview = preview_of(&world, &[Action::Group(command)]).unwrap();
        assert_eq!(preview.differences, expected);
        assert!(!preview.changes_access());
    }
}

#[test]
fn a_preview_that_runs_out_of_time_is_never_complete() {
    let world = world_with_two_ways();
    let actions = [set_rule(0, None), Action::Group(GroupCommand::Delete { group: group(0) })];
    let whole = preview_of(&world, &actions).unwrap();

    let mut cut = 0;
    for steps in 0..100_u32 {
        let left = Cell::new(steps);
        let has_time = || left.replace(left.get().saturating_sub(1)) > 0;
        let preview = preview::of_actions(
            &world.rows,
            (account(0), &Caller::System, None),
            world.at,
            &actions,
            &has_time,
        );

        let preview = preview.unwrap();
        assert!(preview == whole || (!preview.is_complete && preview.changes_access()));
        cut += usize::from(!preview.is_complete);
    }
    assert!((1..100).contains(&cut));
}

#[test]
fn a_preview_without_time_runs_no_further_action() {
    let world = world_with_two_ways();
    let delete = Action::Group(GroupCommand::Delete { group: group(0) });
    let twice = [delete.clone(), delete];
    assert!(preview_of(&world, &twice).is_err());

    let cut =
        preview::of_actions(&world.rows, (account(0), &Caller::System, None), world.at, &twice, &|| false);
    assert!(cut.is_ok_and(|cut| !cut.is_complete && cut.differences.is_empty()));
}
