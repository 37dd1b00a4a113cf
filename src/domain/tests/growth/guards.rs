//! A command can change many groups that are inside the same others. Its guards must not walk over those for each of them.

use super::ballast::{self, Kind, WORLD, everybody, id, label};
use super::trial::{Trial, command};
use crate::access_request::settings::MAX_ACTIVATION;
use crate::access_request::{AccessRequestCommand, Eligible, RequestSettings};
use crate::apply::dispatch;
use crate::binding::{BindingCommand, BindingKey, Grantee, Target};
use crate::credential::origin::{Address, Authors};
use crate::group::{GroupCommand, NewGroup};
use crate::role::{self, NewRole};
use crate::rows::overlay::Changes;
use crate::rows::tables;
use crate::sign_in::{self, SignInSetting};
use crate::{Action, Context, GroupId, Permission, Principal, UserId};

const TEAMS: usize = 30;
const DEPTH: usize = 20;

fn team(number: usize) -> GroupId {
    GroupId::new(id(Kind::Team, number))
}

/// The group 0 of the chain contains all teams.
fn chained(number: usize) -> GroupId {
    team(TEAMS + number)
}

fn user(number: usize) -> Principal {
    Principal::User(UserId::new(id(Kind::User, number)))
}

/// The top of the chain has an administrative role, and can be activated.
fn add_groups(context: &mut Context<'_>, depth: usize) {
    for number in 0..TEAMS + depth {
        let new = NewGroup { id: team(number), name: label(&format!("nested-{number}")), description: None };
        dispatch(context, &Action::Group(GroupCommand::Create(new))).unwrap();
    }
    for number in 0..TEAMS + depth - 1 {
        let nest = GroupCommand::AddGroup { group: team(TEAMS.max(number + 1)), member: team(number) };
        dispatch(context, &Action::Group(nest)).unwrap();
    }

    let permissions = [Permission::parse("iam:*").unwrap()].into();
    role::create(context, &NewRole { name: everybody(), description: None, permissions }).unwrap();

    let key =
        BindingKey { grantee: Grantee::Group(chained(depth - 1)), on: Target::all(), role: everybody() };
    dispatch(context, &Action::Binding(BindingCommand::Create { key, expires_at: None })).unwrap();

    let eligible = Eligible::Groups([chained(0)].into());
    let settings = Some(RequestSettings { eligible, needs_approval: false, max_duration: MAX_ACTIVATION });
    let configure = AccessRequestCommand::Configure { group: chained(depth - 1), settings };
    dispatch(context, &Action::AccessRequest(configure)).unwrap();
}

/// The last user is in all teams, and has set the passwords of the others.
fn add_users(context: &mut Context<'_>) {
    for number in 0..=TEAMS {
        let new = ballast::new_user(id(Kind::User, number), &format!("peer-{number}"));
        dispatch(context, &Action::CreateUser(new)).unwrap();
    }

    let authors = Authors {
        principals: [user(TEAMS)].into(),
        has_unknown: false,
        since: context.at,
        address: Address::Trusted,
        has_secret: true,
        verified_by: None,
        spared: None,
        is_newer_than_backup: false,
    };
    for number in 0..TEAMS {
        let key = id(Kind::User, number);
        tables::CREDENTIAL_AUTHORS.put(context.rows, context.account, key.as_bytes(), &authors).unwrap();

        let join = GroupCommand::AddMember { group: team(number), member: user(TEAMS) };
        dispatch(context, &Action::Group(join)).unwrap();
    }
}

/// A longer chain must cost a transaction of many actions no more than it costs one of a few.
fn assert_shares_walks(action: impl Fn(usize) -> GroupCommand) {
    let [short, long] = [DEPTH, 2 * DEPTH].map(|depth| {
        let mut changes = Changes::default();
        ballast::write(&WORLD.stage, &mut changes, |context| {
            add_groups(context, depth);
            add_users(context);
            sign_in::change(context, &[SignInSetting::ReviewManualGrants(true)]).unwrap();
        });
        changes
    });

    let [few, many] = [3, TEAMS - 1].map(|actions| {
        let transaction = Action::Transaction((0..actions).map(&action).map(Action::Group).collect());
        let command = command(&WORLD.stage.administrator, transaction);
        let count_rows = |changes: &Changes| {
            let (result, count) = Trial::on_stage(changes).count(&command);
            result.unwrap();
            count
        };
        count_rows(&long) - count_rows(&short)
    });
    assert!(many < few + TEAMS * DEPTH / 2, "the longer chain costs {few} and {many} rows");
}

#[test]
fn a_user_who_joins_many_teams_costs_no_walk_for_each() {
    assert_shares_walks(|number| GroupCommand::AddMember { group: team(number), member: user(0) });
}

#[test]
fn the_author_of_many_promoted_users_costs_no_walk_for_each() {
    assert_shares_walks(|number| GroupCommand::AddMember { group: team(number), member: user(number) });
}

#[test]
fn a_user_who_leaves_many_teams_costs_no_walk_for_each() {
    assert_shares_walks(|number| GroupCommand::RemoveMember { group: team(number), member: user(TEAMS) });
}

#[test]
fn many_removed_nestings_cost_no_walk_for_each() {
    assert_shares_walks(|number| GroupCommand::RemoveGroup { group: chained(0), member: team(number) });
}
