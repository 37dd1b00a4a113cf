//! Tests that a loss of access ends sessions for good, and notifies the applications.

use super::logouts::{signed_in, target};
use super::*;
use crate::binding::{BindingKey, Grantee, Target};
use crate::group::{GroupCommand, NewGroup};
use crate::leader_work::{Work, accounts_with};
use crate::openid::access::AccessChanges;
use crate::openid::assurance::Assurance;
use crate::openid::options::ClientOption;
use crate::restore::{NewPart, RestoredRow, WholeRestore};
use crate::role::NewRole;
use crate::rows::prefix_of;
use crate::{GroupId, RestoreId, RoleName};

const DAY: u64 = 86_400 * SECOND;
const OFFLINE: &[&str] = &["openid", session::OFFLINE_ACCESS];

fn group(number: u128) -> GroupId {
    GroupId::new(Uuid::from_u128(number))
}

fn role() -> RoleName {
    RoleName::parse("clerk").unwrap()
}

fn ann() -> Principal {
    Principal::User(user(2))
}

fn join(number: u128) -> Action {
    Action::Group(GroupCommand::AddMember { group: group(number), member: ann() })
}

fn leave(number: u128) -> Action {
    Action::Group(GroupCommand::RemoveMember { group: group(number), member: ann() })
}

fn nest() -> Action {
    Action::Group(GroupCommand::AddGroup { group: group(1), member: group(2) })
}

fn unnest() -> Action {
    Action::Group(GroupCommand::RemoveGroup { group: group(1), member: group(2) })
}

fn binding() -> BindingKey {
    BindingKey { grantee: Grantee::Group(group(2)), on: Target::all(), role: role() }
}

fn rule(changes: Option<AccessChanges>) -> Action {
    let settings = vec![ClientSetting::Option(ClientOption::Access(changes))];
    Action::OpenId(OpenIdCommand::UpdateClient { client: orders(), settings })
}

/// User 2 has session 10, and is admitted because of `grants`: the rule names group 1 and the role. Group 2 is not named.
fn admitted(scopes: &[&str], grants: &[Action]) -> World {
    let mut world = signed_in(scopes);
    for number in [1, 2] {
        let name = Label::parse(&format!("group {number}")).unwrap();
        world.act(Action::Group(GroupCommand::Create(NewGroup {
            id: group(number),
            name,
            description: None,
        })));
    }
    world.act(Action::CreateRole(NewRole { name: role(), description: None, permissions: [].into() }));
    for grant in grants {
        world.act(grant.clone());
    }
    let (groups, roles) = (Some(vec![group(1)]), Some(vec![role()]));
    world.act(rule(Some(AccessChanges { groups, roles, ..AccessChanges::default() })));
    assert!(world.is_live(10));
    world
}

/// Each way to be admitted, with a command that takes it away.
fn losses() -> Vec<(Vec<Action>, Action)> {
    let assign = Action::AssignRole { principal: ann(), role: role() };
    let bind = binding().create(None).unwrap();
    vec![
        (vec![join(1)], leave(1)),
        (vec![join(1)], Action::Group(GroupCommand::SetMembers { group: group(1), members: Vec::new() })),
        (vec![join(1)], Action::Group(GroupCommand::Delete { group: group(1) })),
        (vec![join(1)], rule(Some(AccessChanges { groups: Some(Vec::new()), ..AccessChanges::default() }))),
        (vec![join(2), nest()], unnest()),
        (vec![join(2), nest()], Action::Group(GroupCommand::Delete { group: group(2) })),
        (vec![join(2), bind.clone()], binding().delete()),
        (vec![join(2), bind], leave(2)),
        (vec![assign.clone()], Action::UnassignRole { principal: ann(), role: role() }),
        (vec![assign.clone()], Action::SetRoles { principal: ann(), roles: Vec::new() }),
        (vec![assign], Action::DeleteRole { role: role() }),
    ]
}

#[test]
fn every_loss_ends_the_session_for_good_and_is_notified_once_even_weeks_later() {
    for (grants, loss) in losses() {
        for (scopes, later) in [(OFFLINE, 0), (&["openid"], 0), (&["openid"], 29 * DAY)] {
            let mut world = admitted(scopes, &grants);
            world.now += later;
            // Any command deletes the expired sessions.
            world.act(Action::CreateUser(new_user(3)));
            assert_eq!(world.deliver(), []);
            world.act(loss.clone());
            world.act(rule(None));
            assert!(!world.is_live(10), "{loss:?}");
            assert_eq!(world.deliver(), [target(1)], "{loss:?} {scopes:?} {later}");
        }
    }
}

#[test]
fn a_loss_that_only_hides_its_rows_ends_the_session_too() {
    crate::purge::lower_limits(0);

    for (grants, loss) in losses() {
        let mut world = admitted(OFFLINE, &grants);
        world.act(loss.clone());
        world.act(rule(None));

        assert!(!world.is_live(10), "{loss:?}");
        assert_eq!(world.deliver(), [target(1)], "{loss:?}");
    }
}

#[test]
fn a_higher_assurance_ends_weaker_sessions() {
    let mut world = admitted(&["openid"], &[join(1)]);
    world.act(rule(Some(AccessChanges {
        assurance: Some(Assurance::TwoFactors),
        ..AccessChanges::default()
    })));
    assert_eq!(world.redeem(&world.code(11, 1, &["openid"])), Err(Rejection::BadCredentials));
    world.act(rule(None));
    assert_eq!((world.is_live(10), world.is_live(1)), (false, true));
    assert_eq!(world.deliver(), [target(1)]);
}

#[test]
fn a_user_who_moves_in_one_transaction_keeps_the_session() {
    let mut world = admitted(&["openid"], &[join(1), nest()]);
    world.act(Action::Transaction(vec![leave(1), join(2)]));
    assert!(world.is_live(10));
    assert_eq!(world.deliver(), []);
}

#[test]
fn nothing_revives_a_session_that_a_sweep_has_not_reached() {
    let mut world = admitted(&["openid"], &[join(2), nest()]);
    // The sessions of user 1 come first, and fill a page.
    for number in 1_000..1_600 {
        let new = NewSession { refresh: NewRefresh::None, ..world.new_browser(1, number, 0) };
        world.execute(Actor::Anonymous, Action::OpenSession(new)).unwrap();
    }
    world.act(unnest());
    let sweeping = |world: &World| accounts_with(&world.rows, Work::Revocations).unwrap();
    assert_eq!((world.is_live(10), sweeping(&world)), (false, vec![account()]));
    for gain in [nest(), binding().create(None).unwrap(), rule(None)] {
        assert_eq!(world.execute(Actor::System, gain), Err(Rejection::RevocationPending));
    }
    let mut joined = World { rows: world.rows.clone(), now: world.now };
    joined.act(join(1));
    assert!(!joined.is_live(10));

    world.system(OpenIdCommand::ContinueRevocation).unwrap();
    assert_eq!(sweeping(&world), []);
    world.act(nest());
    assert!(!world.is_live(10));
    assert_eq!(world.deliver(), [target(1)]);
}

#[test]
fn a_restore_brings_back_the_rule_and_the_membership_but_no_session() {
    let mut world = admitted(OFFLINE, &[join(1)]);
    let prefix = prefix_of(account());
    let rows = world.rows.rows.iter().filter_map(|(key, row)| {
        Some(RestoredRow { key: key.strip_prefix(prefix.as_slice())?.to_vec(), value: row.value.clone() })
    });
    let rows: Vec<_> = rows.collect();
    world.act(leave(1));
    world.act(rule(None));
    let (id, count) = (RestoreId::new(Uuid::nil()), rows.len() as u64);
    world.act(Action::BeginRestore { id });
    world.act(Action::RestoreRows(NewPart { id, number: 0, rows }));
    world.act(Action::FinishRestore(WholeRestore { id, parts: 1, rows: count, backup: 1 }));
    assert!(!world.is_live(10));
    for (who, browser, is_admitted) in [(2, 2, true), (1, 3, false)] {
        world.sign_in(who, browser);
        let reply = world.redeem(&world.code(10 + browser, browser.into(), &["openid"]));
        assert_eq!(is_opened(&reply), is_admitted, "{reply:?}");
    }
}
