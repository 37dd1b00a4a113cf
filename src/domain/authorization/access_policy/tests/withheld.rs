//! Tests the commands of administrators from whom a policy withholds their rights.

use super::*;
use crate::UserName;
use crate::sign_in::SignInSetting;
use crate::user::UserChanges;

#[test]
fn outside_the_root_user_is_a_user_without_roles() {
    let mut world = World::new();
    let root = world.sign_in(ROOT);
    let ann = world.sign_in(ANN);
    world.run(Action::ChangeSignIn(vec![SignInSetting::UsersChangeNames(false)]));
    world.change(SetPolicy(AccessPolicy { administration: true, ..office_only() })).unwrap();

    let user = new_user(ROOT).id;
    let changes = UserChanges { name: UserName::parse("boss").ok(), ..UserChanges::default() };
    world.address = HOME.parse().ok();
    for action in [
        Action::UpdateUser { user, changes },
        Action::DeleteUser { user },
        Action::Group(GroupCommand::AddMember { group: team(1), member: person(ROOT) }),
        Action::Transaction(vec![Action::AccessPolicy(DeletePolicy(office_only().name))]),
    ] {
        assert_eq!(world.execute(&root, action.clone()), Err(Rejection::DeniedByPolicy(office_only().name)));
        assert!(matches!(world.execute(&ann, action), Err(Rejection::Forbidden(_))));
    }
    world.execute(&root, Action::SetLanguage { user, language: None }).unwrap();

    world.join(ROOT, 1);
    world.execute(&root, delete_client("wiki")).unwrap();
}

#[test]
fn the_rights_end_with_the_maximum_age_and_the_session_goes_on() {
    let mut world = World::new();
    let root = world.sign_in(ROOT);
    let max_age = Some(SHORTEST_MAX_AGE);
    world
        .change(SetPolicy(AccessPolicy { administration: true, require: None, max_age, ..office_only() }))
        .unwrap();
    world.execute(&root, Action::CreateUser(new_user(3))).unwrap();

    world.now = world.now.plus(SHORTEST_MAX_AGE);
    let step_up = Rejection::StepUpByPolicy { assurance: Assurance::Password, max_age };
    assert_eq!(world.execute(&root, delete_client("wiki")), Err(step_up));

    world.address = OFFICE.parse().ok();
    world.execute(&root, delete_client("wiki")).unwrap();
}
