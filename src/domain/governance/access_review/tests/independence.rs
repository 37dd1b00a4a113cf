//! Tests who may decide about a principal whose credentials they have set, or who has set theirs.

use proptest::prelude::*;

use super::*;
use crate::credential::CredentialCommand;

const SECOND_ADMIN: u8 = 5;

impl World {
    fn is_self_decided(&self, reviewed: &Reviewed, holder: Principal) -> bool {
        read_notes(&self.rows, ACCOUNT, REVIEW, self.item_id(reviewed, holder)).unwrap().is_self_decided
    }
}

fn administrators() -> ReviewSettings {
    ReviewSettings { administrators: true, ..of_teams(&[]) }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(32) })]

    /// The administrator holds the key, which a chain of service accounts may have created.
    #[test]
    fn no_decision_between_a_key_and_its_holder_passes_for_independent(
        hops in 0..3_u8,
        has_colleague in any::<bool>(),
        is_key_deciding in any::<bool>(),
    ) {
        let mut world = World::new();
        if has_colleague {
            world.add_user(SECOND_ADMIN, &["admin"]);
        }
        let mut key = signed_in(ADMIN);
        for number in 0..=hops {
            key = world.add_numbered_service(number, key, &["admin"]);
        }
        let Actor::SignedIn { principal: robot, .. } = key else { unreachable!() };
        world.start(administrators());

        let reviewed = Reviewed::Role(role("admin"));
        let (by, decider, holder) =
            if is_key_deciding { (key, robot, person(ADMIN)) } else { (signed_in(ADMIN), person(ADMIN), robot) };
        let reviewer = Reviewer::of_principal(&world.rows, ACCOUNT, decider, world.now).unwrap();
        let is_listed = reviewer.list_items(REVIEW, None, None, 99).unwrap().contains(&world.item_id(&reviewed, holder));
        drop(reviewer);

        let decided = world.decide_by(by, &reviewed, holder, Keep);
        prop_assert_eq!(matches!(decided, Err(Rejection::Forbidden(_))), has_colleague);
        prop_assert_eq!((is_listed, world.is_self_decided(&reviewed, holder)), (!has_colleague, !has_colleague));
    }
}

#[test]
fn an_administrator_does_not_keep_the_role_of_her_own_service_account() {
    let mut world = World::new();
    let held = ["iam:service-accounts:write", "iam:roles:assign"];
    let permissions = held.map(|one| Permission::parse(one).unwrap()).into();
    world.run(Action::CreateRole(NewRole { name: role("ops"), description: None, permissions }));
    world.run(Action::AssignRole { principal: person(ANN), role: role("ops") });
    let robot = world.add_service(signed_in(ANN), &["ops"]);
    world.start(administrators());

    let reviewed = Reviewed::Role(role("ops"));
    assert!(matches!(world.decide_by(signed_in(ANN), &reviewed, robot, Keep), Err(Rejection::Forbidden(_))));
    world.decide_by(signed_in(ADMIN), &reviewed, robot, Keep).unwrap();
    assert!(!world.is_self_decided(&reviewed, robot));
}

#[test]
fn a_password_from_a_holder_of_everything_is_recorded_until_somebody_else_confirms_it() {
    const HIRE: u8 = 6;
    for (confirmer, is_self) in [(None, true), (Some(ADMIN), true), (Some(SECOND_ADMIN), false)] {
        let mut world = World::new();
        world.add_user(SECOND_ADMIN, &["admin"]);
        world.add_user_by(signed_in(ADMIN), HIRE, &["admin"]);
        if let Some(who) = confirmer {
            let confirmation = CredentialCommand::Confirm(person(HIRE));
            world.execute(signed_in(who), Action::Credential(confirmation)).unwrap();
        }
        world.start(administrators());

        let reviewed = Reviewed::Role(role("admin"));
        for (who, holder) in [(HIRE, ADMIN), (ADMIN, HIRE)] {
            world.decide_by(signed_in(who), &reviewed, person(holder), Keep).unwrap();
            assert_eq!(world.is_self_decided(&reviewed, person(holder)), is_self, "{confirmer:?} {who}");
        }
    }
}

#[test]
fn a_user_whom_a_holder_of_everything_has_created_does_not_make_her_key_independent() {
    const HIRE: u8 = 6;
    for is_created_by_hire in [true, false] {
        let mut world = World::new();
        world.add_user_by(signed_in(ADMIN), HIRE, &["admin"]);
        let key = world.add_numbered_service(
            0,
            signed_in(if is_created_by_hire { HIRE } else { ADMIN }),
            &["admin"],
        );
        let Actor::SignedIn { principal: robot, .. } = key else { unreachable!() };
        world.execute(signed_in(HIRE), Action::Credential(CredentialCommand::Confirm(robot))).unwrap();
        world.start(administrators());

        let reviewed = Reviewed::Role(role("admin"));
        let is_barred = world.decide_by(key, &reviewed, person(ADMIN), Keep).is_err();
        assert_eq!(is_barred, !is_created_by_hire);
        assert_eq!(world.is_self_decided(&reviewed, person(ADMIN)), is_created_by_hire);
    }
}

#[test]
fn a_key_that_somebody_else_confirms_is_independent_of_its_creator() {
    for (confirmer, is_independent) in [(ADMIN, false), (SECOND_ADMIN, true)] {
        let mut world = World::new();
        world.add_user(SECOND_ADMIN, &["admin"]);
        let key = world.add_numbered_service(0, signed_in(ADMIN), &["admin"]);
        let Actor::SignedIn { principal: robot, .. } = key else { unreachable!() };
        world.execute(signed_in(confirmer), Action::Credential(CredentialCommand::Confirm(robot))).unwrap();
        world.start(administrators());

        let decided = world.decide_by(key, &Reviewed::Role(role("admin")), person(ADMIN), Keep);
        assert_eq!(decided.is_ok(), is_independent);
    }
}

#[test]
fn a_deleted_user_leaves_no_authors_of_her_password() {
    const HIRE: u8 = 6;
    let mut world = World::new();
    world.add_user_by(signed_in(ADMIN), HIRE, &[]);
    let Principal::User(user) = person(HIRE) else { unreachable!() };
    let has_authors =
        |world: &World| tables::TRUSTED_AUTHORS.has(&world.rows, ACCOUNT, user.uuid().as_bytes());
    assert!(has_authors(&world));

    world.run(Action::DeleteUser { user });
    assert!(!has_authors(&world));
}

#[test]
fn having_created_a_user_casts_no_doubt_on_a_decision_about_an_ordinary_group() {
    const HIRE: u8 = 6;
    let mut world = World::new();
    world.add_user_by(signed_in(ADMIN), HIRE, &[]);
    world.join(HIRE, 1);
    world.start(of_teams(&[1]));

    let reviewed = Reviewed::Group(team(1));
    world.decide_by(signed_in(ADMIN), &reviewed, person(HIRE), Keep).unwrap();
    assert!(!world.is_self_decided(&reviewed, person(HIRE)));
}

#[test]
fn a_colleague_without_the_rights_for_a_decision_is_no_alternative() {
    let mut world = World::new();
    let permissions = [Permission::parse("iam:groups:write").unwrap()].into();
    world.run(Action::CreateRole(NewRole { name: role("groups"), description: None, permissions }));
    world.add_user(SECOND_ADMIN, &["groups"]);
    let robot = world.add_service(signed_in(ADMIN), &["admin"]);
    world.start(administrators());

    let reviewed = Reviewed::Role(role("admin"));
    world.decide_by(signed_in(ADMIN), &reviewed, robot, Keep).unwrap();
    assert!(world.is_self_decided(&reviewed, robot));
}

#[test]
fn only_a_secret_from_a_holder_of_everything_is_recorded_apart() {
    let mut world = World::new();
    let permissions = [Permission::parse("iam:users:write").unwrap()].into();
    world.run(Action::CreateRole(NewRole { name: role("helper"), description: None, permissions }));
    world.add_user(SECOND_ADMIN, &["helper"]);

    let email = Some(Email::parse("new@example.com").unwrap());
    let changes = crate::user::UserChanges { email, ..Default::default() };
    let set_password =
        Action::SetPassword { user: user(ANN), password: PasswordHash::new("new".to_owned()), history: 0 };
    for (by, action, is_recorded) in [
        (ADMIN, Action::UpdateUser { user: user(ANN), changes }, false),
        (SECOND_ADMIN, set_password.clone(), false),
        (ADMIN, set_password, true),
    ] {
        world.execute(signed_in(by), action).unwrap();
        assert_eq!(
            tables::TRUSTED_AUTHORS.has(&world.rows, ACCOUNT, user(ANN).uuid().as_bytes()),
            is_recorded
        );
    }
}
