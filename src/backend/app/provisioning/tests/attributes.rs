//! Names that collide, and values that depend on other accounts.

use conclave_scim::outbound::mock::Quirk;
use serde_json::json;

use super::{World, change_email, email, emails, label, new_user, pass, user};
use crate::domain::openid::mapping::Source;
use crate::domain::provisioning::{AttributeMapping, Profile, ProvisioningChanges};
use crate::domain::user::NewUser;
use crate::domain::{Action, UserName};

pub(super) fn map(world: &World, mappings: Vec<(&str, Source)>) {
    let mappings = mappings.into_iter().map(|(name, source)| AttributeMapping { name: label(name), source });
    world.change_settings(ProvisioningChanges {
        attributes: Some(mappings.collect()),
        ..ProvisioningChanges::default()
    });
}

fn constant(text: &str) -> Source {
    Source::Value(json!(text).to_string())
}

fn create_named(world: &World, number: usize, name: &str) {
    let name = Some(UserName::parse(name).unwrap());
    world.must(Action::CreateUser(NewUser { name, ..new_user(number, &email(number)) }));
}

#[tokio::test(start_paused = true)]
async fn a_missing_name_holds_back_no_demotion() {
    let world = World::with_users(1).await;
    map(&world, vec![("title", constant("admin"))]);
    pass(5).await;

    map(&world, vec![("title", constant("guest")), ("userName", Source::Attribute(label("missing")))]);
    pass(5).await;
    assert_eq!(world.application.user(&email(0)).unwrap()["title"], "guest");
    let link = world.find_link(0).unwrap();
    assert!(link.error.is_some() && link.user_name == email(0), "{link:?}");
}

#[tokio::test(start_paused = true)]
async fn a_manager_who_is_sent_later_gets_the_id_of_the_application() {
    let world = World::with_users(1).await;
    map(&world, vec![("manager", constant(&user(1).to_string()))]);
    pass(5).await;

    world.create_user(1);
    pass(10).await;
    let remote_id = world.application.user_id(&email(1)).unwrap();
    assert_eq!(world.application.user(&email(0)).unwrap()["manager"], json!({"value": remote_id}));
}

#[tokio::test(start_paused = true)]
async fn shortened_names_are_unique() {
    let world = World::new(Profile::Slack);
    create_named(&world, 0, "user.alexandra.montgomery.1");
    create_named(&world, 1, "user.alexandra.montgomery.2");
    pass(10).await;
    assert_eq!(world.active_users().len(), 2);
}

#[tokio::test(start_paused = true)]
async fn an_account_whose_name_was_only_cut_keeps_it() {
    let world = World::new(Profile::Slack);
    let cut = "user.alexandra.montgo";
    create_named(&world, 0, cut);
    pass(10).await;

    world.must(change_email(0, &format!("{cut}mery@x.test")));
    map(&world, vec![("userName", Source::Email)]);
    pass(10).await;
    assert_eq!(world.application.is_active(cut), Some(true));
}

#[tokio::test(start_paused = true)]
async fn two_users_swap_their_addresses() {
    let world = World::with_users(2).await;
    world.application.set_quirks(&[Quirk::UniqueEmails]);
    for (number, address) in [(0, 9), (1, 0), (0, 1)] {
        world.must(change_email(number, &email(address)));
    }
    pass(15).await;

    assert_eq!(world.active_users(), emails(0..2));
    assert_eq!(world.application.user_id(&email(1)), world.find_link(0).unwrap().remote_id);
}

#[tokio::test(start_paused = true)]
async fn a_grant_that_the_application_keeps_fails_the_user() {
    for (name, demoted) in [("roles", constant("guest")), ("title", Source::Attribute(label("missing")))] {
        let world = World::with_users(1).await;
        world.application.set_quirks(&[Quirk::KeepsGrants, Quirk::NoContent]);
        map(&world, vec![(name, constant("admin"))]);
        pass(5).await;
        assert_eq!(world.find_link(0).unwrap().error, None);

        map(&world, vec![(name, demoted)]);
        pass(5).await;
        assert!(world.find_link(0).unwrap().error.unwrap().detail.as_str().contains(name));

        world.application.set_quirks(&[]);
        world.request_sync();
        pass(5).await;
        assert_eq!(world.find_link(0).unwrap().error, None);
    }
}
