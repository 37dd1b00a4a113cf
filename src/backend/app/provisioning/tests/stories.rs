//! What an application that works is sent, and what it is not.

use conclave_scim::outbound::Method;
use serde_json::json;
use tokio::time::Duration;

use super::{
    Fate, HOUR, MINUTE, QUICK, World, account, change_client, client, email, emails, group, label, mentions,
    new_user, ours, pass, provisioning_id, set_member, user,
};
use crate::app::provisioning::worker::Host;
use crate::domain::group::GroupCommand;
use crate::domain::openid::access::AccessChanges;
use crate::domain::openid::client::ClientSetting;
use crate::domain::openid::mapping::Source;
use crate::domain::openid::options::ClientOption;
use crate::domain::provisioning::{
    self, AttributeMapping, Entry, Profile, Progress, ProvisioningChanges, ProvisioningCommand, Record,
    State, UserLink,
};
use crate::domain::user::{NewUser, UserStatus};
use crate::domain::{Action, Timestamp, UserName};

#[tokio::test(start_paused = true)]
async fn aws_gets_250_members_and_loses_120() {
    let world = World::new(Profile::Aws);
    for number in 0..250 {
        world.create_user(number);
    }
    world.send_group(0, "Platform", 0..250);
    pass(MINUTE).await;
    assert_eq!(world.application.members("Platform"), emails(0..250));
    assert!(world.take_commits() < 60, "progress is stored in batches");

    world.take_sent();
    for number in 0..120 {
        world.must(set_member(0, number, false));
    }
    pass(10).await;
    assert_eq!(world.application.members("Platform"), emails(120..250));
    assert!(world.take_writes().len() <= 3);
}

#[tokio::test(start_paused = true)]
async fn without_differences_nothing_is_written() {
    let mut world = World::with_users(3).await;
    world.send_group(0, "Platform", 0..3);
    world.disable(2);
    pass(2 * MINUTE).await;
    world.take_sent();
    world.take_commits();

    world.replace_leader();
    pass(10 * MINUTE).await;
    assert_eq!((world.take_sent().len(), world.take_commits()), (0, 0));

    world.request_sync();
    pass(10).await;
    assert!(!world.status().is_sync_pending());
    assert_eq!((world.take_writes().len(), world.take_commits()), (0, 1));
}

#[tokio::test(start_paused = true)]
async fn the_daily_sync_corrects_linked_users_and_leaves_the_others() {
    let world = World::with_users(5).await;
    let application = &world.application;
    let own = application.insert_user("own@x.test");
    let remote_group = application.insert_group("Platform");
    application.set_member(&remote_group, &own, true);
    world.send_group(0, "Platform", 0..3);
    world.disable(4);
    pass(2 * MINUTE).await;
    assert_eq!(ours(application.members("Platform")), emails(0..3));

    let remote_id = |number| application.user_id(&email(number)).unwrap();
    let deleted = format!("\"{}\"", remote_id(0));
    world.take_writes();
    application.delete_user(&remote_id(0));
    application.set_member(&remote_group, &remote_id(1), false);
    application.set_member(&remote_group, &remote_id(3), true);
    application.set_attribute(&remote_id(4), "active", json!(true));
    tokio::time::advance(Duration::from_secs(24 * HOUR)).await;
    pass(2 * MINUTE).await;

    let mut members = emails(0..3);
    members.insert("own@x.test".to_owned());
    assert_eq!(world.active_users(), emails(0..4));
    assert_eq!(application.members("Platform"), members);
    assert_eq!(application.is_active("own@x.test"), Some(true));
    assert!(!world.take_writes().iter().any(|request| mentions(request, &deleted)));
}

#[tokio::test(start_paused = true)]
async fn a_deactivation_waits_neither_for_a_first_sync_nor_for_a_slow_request() {
    let world = World::with_users(2).await;
    world.set_fate(|_| Fate::Takes(Duration::from_secs(10)));
    for number in 2..150 {
        world.create_user(number);
    }
    let is_deactivation_sent = |number| {
        let path = format!("/Users/{}", world.application.user_id(&email(number)).unwrap());
        world.take_writes().iter().any(|request| request.path == path && mentions(request, "false"))
    };

    pass(3).await;
    world.disable(0);
    pass(2).await;
    assert!(is_deactivation_sent(0));

    pass(10).await;
    let nobody = AccessChanges { everyone: Some(false), ..AccessChanges::default() };
    world.must(change_client(ClientSetting::Option(ClientOption::Access(Some(nobody)))));
    pass(2).await;
    assert!(is_deactivation_sent(1));

    pass(10 * MINUTE).await;
    assert_eq!(world.active_users(), emails([]));
}

#[tokio::test(start_paused = true)]
async fn a_match_is_linked_unless_it_belongs_to_another_link() {
    let world = World::with_users(0).await;
    let remote_id = world.application.insert_user(&email(0));
    world.create_user(0);
    pass(5).await;
    assert_eq!(world.find_link(0).unwrap().remote_id, Some(remote_id));

    world.must(Action::DeleteUser { user: user(0) });
    world.must(Action::CreateUser(new_user(1, &email(0))));
    pass(2 * MINUTE).await;
    let link = world.find_link(1).unwrap();
    assert!(link.progress == Progress::Unsent && link.error.is_some(), "{link:?}");
    assert_eq!(world.active_users(), emails([]));

    world.must(Action::Provisioning(ProvisioningCommand::ForgetUser { client: client(), user: user(0) }));
    pass(5).await;
    assert_eq!(world.active_users(), emails([0]));
}

#[tokio::test(start_paused = true)]
async fn a_username_alone_links_no_account() {
    let world = World::with_users(0).await;
    let application = &world.application;
    let attributes = Some(vec![AttributeMapping { name: label("userName"), source: Source::Login }]);
    world.change_settings(ProvisioningChanges { attributes, ..ProvisioningChanges::default() });
    pass(5).await;

    let remote_ids = ["admin", "amara", "ben", email(3).as_str()].map(|name| application.insert_user(name));
    application.set_attribute(&remote_ids[1], "emails", json!([{"value": email(1).to_uppercase()}]));
    application.set_attribute(&remote_ids[2], "externalId", json!(user(2).to_string()));
    application.set_attribute(&remote_ids[3], "emails", json!([]));
    let admin = application.user("admin");
    for (number, name) in [Some("admin"), Some("amara"), Some("ben"), None].into_iter().enumerate() {
        let name = name.map(|name| UserName::parse(name).unwrap());
        world.must(Action::CreateUser(NewUser { name, ..new_user(number, &email(number)) }));
    }
    pass(5).await;

    for (number, remote_id) in remote_ids.iter().enumerate().skip(1) {
        assert_eq!(world.find_link(number).unwrap().remote_id.as_ref(), Some(remote_id));
    }
    let link = world.find_link(0).unwrap();
    assert!(link.progress == Progress::Unsent && link.error.is_some(), "{link:?}");

    world.disable(0);
    pass(2 * MINUTE).await;
    assert_eq!(application.user("admin"), admin);
}

#[tokio::test(start_paused = true)]
async fn the_link_of_a_deleted_user_loses_the_name_and_then_rests() {
    let world = World::with_users(2).await;
    world.disable(0);
    pass(2 * MINUTE).await;
    for number in 0..2 {
        world.must(Action::DeleteUser { user: user(number) });
    }
    pass(2 * MINUTE).await;
    assert!((0..2).all(|number| world.find_link(number).unwrap().user_name.is_empty()));

    world.take_commits();
    pass(2 * MINUTE).await;
    assert_eq!(world.take_commits(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_leaver_who_was_never_sent_is_not_touched() {
    let world = World::with_users(0).await;
    world.application.insert_user(&email(0));
    world.set_fate(|_| Fate::Hangs);
    world.create_user(0);
    pass(5).await;

    world.disable(0);
    world.set_fate(|_| QUICK);
    pass(10 * MINUTE).await;
    assert_eq!((world.find_link(0), world.active_users()), (None, emails([0])));
}

#[tokio::test(start_paused = true)]
async fn a_group_that_is_created_again_gets_the_same_remote_group() {
    let world = World::with_users(3).await;
    world.send_group(0, "Platform", [0, 1]);
    pass(5).await;

    world.must(Action::Group(GroupCommand::Delete { group: group(0) }));
    world.send_group(1, "Platform", [1, 2]);
    pass(30).await;
    assert_eq!(world.application.groups().len(), 1);
    assert_eq!(world.application.members("Platform"), emails([1, 2]));
    let old = provisioning::find_group_link(&world.node.view(), account(), provisioning_id(), group(0));
    assert_eq!(old, Ok(None));
}

#[tokio::test(start_paused = true)]
async fn a_pause_and_a_disabled_client_send_nothing_but_note_leavers() {
    let world = World::with_users(2).await;
    world.set_state(State::Paused);
    world.disable(0);
    pass(5).await;
    world.must(change_client(ClientSetting::IsEnabled(false)));
    world.set_state(State::Active);
    world.create_user(2);
    pass(59 * MINUTE).await;
    assert!(world.find_link(0).unwrap().waiting_since().is_some());
    assert!(!world.status().is_notified);

    pass(3 * MINUTE).await;
    assert!(world.status().is_notified);
    assert!(world.take_sent().is_empty());

    world.must(change_client(ClientSetting::IsEnabled(true)));
    pass(5).await;
    assert_eq!(world.active_users(), emails([1, 2]));
}

#[tokio::test(start_paused = true)]
async fn after_a_restore_only_removals_are_sent() {
    let world = World::with_users(4).await;
    world.send_group(0, "Platform", 0..3);
    pass(5).await;
    world.set_state(State::Paused);
    world.disable(3);
    pass(5).await;

    // The backup lacks one user, and enables one whose deactivation was waiting.
    let remote_id = Some(world.application.insert_user(&email(9)));
    let progress = Progress::Active { digest: [0; 16], at: Timestamp(1) };
    let link = Some(UserLink { remote_id, progress, ..UserLink::new(email(9)) });
    let users = vec![Entry { id: user(9), revision: None, link }];
    let record = Record { client: client(), id: provisioning_id(), users, groups: Vec::new(), status: None };
    world.must(Action::Provisioning(ProvisioningCommand::Record(record)));
    world.must(Action::SetUserStatus { user: user(3), status: UserStatus::Active });
    pass(5).await;
    world.set_state(State::RemovalsOnly);

    world.take_sent();
    world.create_user(4);
    world.disable(0);
    world.must(set_member(0, 1, false));
    pass(2 * MINUTE).await;
    assert_eq!(world.active_users(), emails([1, 2, 9]));
    assert_eq!(world.application.members("Platform"), emails([2]));
    assert!(world.take_writes().iter().all(|request| request.method != Method::Post));

    world.set_state(State::Active);
    pass(5).await;
    assert_eq!(world.active_users(), emails(1..5));
}
