//! Tests that a mapped `sub` stays with its first holder.

use super::*;
use crate::openid::keycloak::{ExtraSetting, subject};
use crate::openid::mapping::Source;
use crate::openid::options::ClientOption;
use crate::rows::tables;
use crate::settings::{Registration, Settings};
use crate::user::UserCommand;
use crate::user::attributes::Attributes;

fn root() -> Actor {
    Actor::SignedIn { principal: Principal::User(user(1)), session: session(1) }
}

fn map_subject(world: &mut World, source: Option<Source>) {
    let settings = vec![ClientSetting::Option(ClientOption::KeycloakExtra(ExtraSetting::Subject(source)))];
    world.system(OpenIdCommand::UpdateClient { client: orders(), settings }).unwrap();
}

fn list_owners(world: &World, source: &Source, text: &str) -> Vec<u128> {
    (1..=3).filter(|who| subject::is_own(&world.rows, account(), user(*who), source, text).unwrap()).collect()
}

fn set_badge(world: &mut World, who: u128, badge: &str) {
    let attributes = Attributes::new(format!(r#"{{"badge":"{badge}"}}"#)).unwrap();
    world.execute(root(), Action::User(UserCommand::SetAttributes { user: user(who), attributes })).unwrap();
}

#[test]
fn a_released_login_is_the_subject_of_nobody_else() {
    let mut world = World::new(Vec::new());
    world.sign_in(1, 1);
    map_subject(&mut world, Some(Source::Login));

    let changes = UserChanges { name: UserName::parse("ann").ok(), ..UserChanges::default() };
    world.execute(root(), Action::UpdateUser { user: user(2), changes }).unwrap();
    world.execute(root(), Action::DeleteUser { user: user(2) }).unwrap();

    for login in ["user-2", "ANN", "user-2@example.com"] {
        assert_eq!(list_owners(&world, &Source::Login, login), [2], "{login}");
    }
    for id in ["ann", "user-1"] {
        let client = NewClient { id: ClientId::parse(id).unwrap(), ..new_client(Vec::new()) };
        let refusal = Rejection::invalid("id", "a client ID must not be the `sub` of a user");
        assert_eq!(world.system(OpenIdCommand::CreateClient(client)), Err(refusal));
    }
}

#[test]
fn an_attribute_is_the_subject_of_its_first_holder() {
    let badge = Source::Attribute(Label::parse("badge").unwrap());
    let mut world = World::new(Vec::new());
    world.execute(Actor::System, Action::CreateUser(new_user(3))).unwrap();
    world.sign_in(1, 1);
    for (who, text) in [(1, "shared"), (2, "b7"), (3, "shared")] {
        set_badge(&mut world, who, text);
    }

    map_subject(&mut world, Some(badge.clone()));
    set_badge(&mut world, 2, "b8");
    set_badge(&mut world, 3, "B7");
    assert!(list_owners(&world, &badge, "shared").is_empty());
    assert_eq!(list_owners(&world, &badge, "B7"), [2]);
    assert_eq!(list_owners(&world, &badge, "b8"), [2]);

    map_subject(&mut world, None);
    map_subject(&mut world, Some(badge.clone()));
    assert_eq!(list_owners(&world, &badge, "B7"), [3]);
}

#[test]
fn a_chosen_username_is_no_subject() {
    let mut world = World::new(Vec::new());
    let open = Settings { registration: Registration::Open { roles: Vec::new() }, ..Settings::default() };
    tables::SETTINGS.put(&mut world.rows, account(), &[], &open).unwrap();
    map_subject(&mut world, Some(Source::Login));

    world.execute(Actor::Anonymous, Action::Register(new_user(3))).unwrap();
    world.execute(Actor::System, Action::CreateUser(new_user(4))).unwrap();

    assert!(list_owners(&world, &Source::Login, "user-3").is_empty());
    assert!(subject::is_own(&world.rows, account(), user(4), &Source::Login, "user-4").unwrap());
}

#[test]
fn a_name_id_is_a_subject_only_of_its_own_user() {
    let mut world = World::new(Vec::new());
    for (owner, expected) in [(2, vec![2]), (1, Vec::new())] {
        let id = Principal::User(user(owner)).id();
        tables::IMPORTED_NAME_ID.put(&mut world.rows, account(), b"vuser-2", &id).unwrap();
        assert_eq!(list_owners(&world, &Source::Login, "user-2"), expected);
    }
}
