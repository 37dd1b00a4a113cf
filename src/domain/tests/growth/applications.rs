//! Access rules have no index by the users, groups and roles that they name, so some commands read all of them. These tests count
//! how often.

use super::ballast::{self, Kind, WORLD, everybody, id, label};
use super::trial::{Trial, command};
use crate::apply::dispatch;
use crate::binding::{BindingCommand, BindingKey, Grantee, Target};
use crate::group::{GroupCommand, NewGroup};
use crate::openid::access::Access;
use crate::role::{self, NewRole};
use crate::rows::overlay::Changes;
use crate::rows::tables;
use crate::{Action, Context, GroupId, Principal, UserId};

const RULES: usize = 100;
const TEAMS: usize = 20;

fn user() -> UserId {
    UserId::new(id(Kind::User, 0))
}

fn add_user_with_teams(context: &mut Context<'_>) {
    dispatch(context, &Action::CreateUser(ballast::new_user(id(Kind::User, 0), "joiner"))).unwrap();
    for n in 0..TEAMS {
        let group = GroupId::new(id(Kind::Team, n));
        let new = NewGroup { id: group, name: label(&format!("joined-{n}")), description: None };
        dispatch(context, &Action::Group(GroupCommand::Create(new))).unwrap();

        let join = GroupCommand::AddMember { group, member: Principal::User(user()) };
        dispatch(context, &Action::Group(join)).unwrap();
    }
}

/// How often the action reads each access rule.
fn count_passes(action: Action) -> usize {
    let command = command(&WORLD.stage.administrator, action);
    let [few, many] = [RULES, 2 * RULES].map(|rules| {
        let mut changes = Changes::default();
        ballast::write(&WORLD.stage, &mut changes, |context| {
            let role = NewRole { name: everybody(), description: None, permissions: [].into() };
            role::create(context, &role).unwrap();
            add_user_with_teams(context);

            for n in 0..rules {
                let key = format!("ballast-{n}");
                tables::CLIENT_ACCESS
                    .put(context.rows, context.account, key.as_bytes(), &Access::default())
                    .unwrap();
            }
        });

        let (result, count) = Trial::on_stage(&changes).count(&command);
        result.unwrap();
        count
    });
    (many - few) / RULES
}

#[test]
fn deleting_a_user_does_not_read_the_rules_for_each_group() {
    let passes = count_passes(Action::DeleteUser { user: user() });
    assert!(passes < TEAMS / 2, "{passes} passes");
}

#[test]
fn a_role_on_a_resource_reads_no_rules() {
    let grantee = Grantee::Principal(Principal::User(user()));
    let key = BindingKey { grantee, on: Target::resource("record", "1").unwrap(), role: everybody() };
    assert_eq!(count_passes(Action::Binding(BindingCommand::Create { key, expires_at: None })), 0);
}
