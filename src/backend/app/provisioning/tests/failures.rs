//! Applications that are down, slow, or reject something.

use conclave_scim::outbound::mock::{Fault, Quirk};
use conclave_scim::outbound::{Method, Request, Response};
use serde_json::json;
use tokio::time::Duration;

use super::{Fate, HOUR, MINUTE, QUICK, World, change_email, email, emails, mentions, pass, set_member};
use crate::domain::provisioning::Progress;

/// The whole seconds between the requests that were sent.
fn take_delays(world: &World) -> Vec<u64> {
    let sent = world.take_sent();
    sent.iter()
        .zip(sent.iter().skip(1))
        .map(|((first, _), (second, _))| (*second - *first).as_secs())
        .collect()
}

fn assert_about(delays: &[u64], expected: &[u64]) {
    let is_near = |(delay, expected): (&u64, &u64)| (*expected..=expected + 2).contains(delay);
    assert!(delays.len() == expected.len() && delays.iter().zip(expected).all(is_near), "{delays:?}");
}

#[tokio::test(start_paused = true)]
async fn an_outage_delays_the_application_until_a_sync_is_requested() {
    let world = World::with_users(0).await;
    world.application.set_fault(Some(Fault::status(503)));
    world.take_commits();
    for number in 0..10 {
        world.create_user(number);
    }
    pass(12 * MINUTE).await;
    assert!(world.take_sent().len() <= 10);
    assert!(world.status().error.is_some());
    assert_eq!(world.take_commits(), 1, "an error that repeats is stored once");

    world.application.set_fault(None);
    world.request_sync();
    pass(5).await;
    assert_eq!(world.active_users(), emails(0..10));
    assert_eq!(world.status().error, None);
}

#[tokio::test(start_paused = true)]
async fn delays_grow_or_follow_retry_after() {
    let world = World::with_users(2).await;
    world.application.queue_faults(vec![Some(Fault::Down); 4]);
    world.disable(0);
    pass(11 * MINUTE + 30).await;
    assert_about(&take_delays(&world), &[5, 60, 300, 300]);
    pass(2 * MINUTE).await;
    world.take_sent();

    let limited = Response { retry_after: Some(Duration::from_secs(20)), ..Response::new(429, "") };
    world.application.queue_faults([Some(Fault::Respond(limited))]);
    world.disable(1);
    pass(30).await;
    assert_about(&take_delays(&world), &[20]);
    assert_eq!(world.active_users(), emails([]));
}

#[tokio::test(start_paused = true)]
async fn a_rejected_user_is_retried_hourly_or_when_changed() {
    let world = World::with_users(0).await;
    world.application.reject_user(&email(0), Some(400));
    world.create_user(0);
    world.create_user(1);
    pass(10).await;
    assert_eq!(world.active_users(), emails([1]));
    assert!(world.find_link(0).unwrap().error.is_some());

    world.take_sent();
    world.take_commits();
    pass(HOUR + MINUTE).await;
    assert_eq!((world.take_writes().len(), world.take_commits()), (1, 2), "it is announced, and taken back");

    world.must(change_email(0, &email(2)));
    pass(5).await;
    assert_eq!(world.active_users(), emails([1, 2]));
    assert_eq!(world.find_link(0).unwrap().error, None);
}

#[tokio::test(start_paused = true)]
async fn a_rejected_deactivation_is_retried_soon_and_the_user_leaves_the_groups() {
    let world = World::with_users(1).await;
    world.send_group(0, "Platform", [0]);
    pass(5).await;
    world.application.reject_user(&email(0), Some(500));
    world.disable(0);
    pass(4).await;
    assert_eq!((world.active_users(), world.application.members("Platform")), (emails([0]), emails([])));

    world.application.reject_user(&email(0), None);
    pass(2 * MINUTE).await;
    assert_eq!(world.active_users(), emails([]));
}

#[tokio::test(start_paused = true)]
async fn users_who_always_time_out_do_not_block_the_others() {
    let world = World::with_users(0).await;
    let hangs = |request: &Request| mentions(request, "user0") || mentions(request, "user1");
    world.set_fate(move |request| if hangs(request) { Fate::Hangs } else { QUICK });
    for number in 0..6 {
        world.create_user(number);
    }
    pass(30 * MINUTE).await;
    assert_eq!(world.active_users(), emails(2..6));
}

#[tokio::test(start_paused = true)]
async fn one_bad_member_does_not_block_the_others() {
    let world = World::with_users(8).await;
    world.application.delete_user(&world.application.user_id(&email(5)).unwrap());
    world.application.reject_user(&email(5), Some(400));
    world.send_group(0, "Platform", 0..8);
    pass(10).await;
    assert_eq!(world.application.members("Platform"), emails([0, 1, 2, 3, 4, 6, 7]));
}

#[tokio::test(start_paused = true)]
async fn a_creation_without_a_response_is_found_under_its_old_name() {
    let mut world = World::with_users(0).await;
    world.set_fate(|request| if request.method == Method::Post { Fate::LosesResponse } else { QUICK });
    world.create_user(0);
    pass(5).await;

    world.must(change_email(0, &email(1)));
    world.replace_leader();
    pass(5).await;
    assert_eq!(world.active_users(), emails([1]));
}

#[tokio::test(start_paused = true)]
async fn late_requests_of_a_former_leader_are_undone() {
    for method in [Method::Post, Method::Patch] {
        let mut world = World::with_users(usize::from(method == Method::Patch)).await;
        world.set_fate(move |request| if request.method == method { Fate::Late } else { QUICK });
        if method == Method::Post {
            world.create_user(0);
        } else {
            world.must(change_email(0, &email(1)));
        }
        pass(5).await;

        world.set_fate(|_| QUICK);
        world.disable(0);
        world.replace_leader();
        pass(40).await;
        assert_eq!(world.active_users().len(), 1, "the late request has arrived");

        pass(2 * MINUTE).await;
        assert_eq!(world.active_users(), emails([]));
        let progress = world.find_link(0).unwrap().progress;
        assert!(matches!(progress, Progress::Deactivated { is_read_back: true, .. }), "{progress:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_creation_that_activates_a_leaver_is_undone_and_not_repeated() {
    let world = World::with_users(1).await;
    world.disable(0);
    pass(2 * MINUTE).await;

    let remote_id = world.application.user_id(&email(0)).unwrap();
    let created = Response::new(201, json!({"id": remote_id, "active": true}).to_string());
    world.application.queue_faults([None, Some(Fault::Respond(created))]);
    world.application.set_attribute(&remote_id, "active", json!(true));
    world.create_user(1);
    pass(5).await;
    assert_eq!(world.active_users(), emails([]));
    assert!(world.find_link(1).unwrap().error.is_some());

    world.take_sent();
    pass(HOUR + MINUTE).await;
    assert_eq!(world.take_writes(), []);
}

#[tokio::test(start_paused = true)]
async fn a_sync_retries_a_request_that_fails_after_it_began() {
    let world = World::with_users(0).await;
    world.set_fate(|_| Fate::Takes(Duration::from_secs(10)));
    world.application.reject_user(&email(0), Some(500));
    world.create_user(0);

    // The creation has been rejected, and the response is on its way.
    pass(17).await;
    world.application.reject_user(&email(0), None);
    world.request_sync();
    pass(2 * MINUTE).await;
    assert_eq!(world.active_users(), emails([0]));
}

#[tokio::test(start_paused = true)]
async fn an_error_of_all_requests_fails_the_application_and_no_user() {
    for status in [403, 500] {
        let world = World::with_users(0).await;
        world.application.set_fault(Some(Fault::status(status)));
        world.create_user(0);
        pass(4).await;
        assert!(world.status().error.is_some() && world.find_link(0).is_none());

        world.application.set_fault(None);
        pass(10).await;
        assert_eq!(world.active_users(), emails([0]));
    }
}

#[tokio::test(start_paused = true)]
async fn an_internal_error_is_retried_within_seconds() {
    let world = World::with_users(0).await;
    world.application.queue_faults([None, Some(Fault::status(500))]);
    world.create_user(0);
    pass(10).await;
    assert_eq!(world.active_users(), emails([0]));
}

#[tokio::test(start_paused = true)]
async fn a_member_whose_removal_is_ignored_has_failed() {
    let world = World::with_users(1).await;
    world.send_group(0, "Platform", [0]);
    pass(5).await;

    world.application.set_quirks(&[Quirk::SkipsRemovalsByFilter, Quirk::SkipsRemovalsByList]);
    world.must(set_member(0, 0, false));
    pass(MINUTE).await;
    assert!(world.find_link(0).unwrap().error.is_some());
}

#[tokio::test(start_paused = true)]
async fn a_user_whose_own_requests_always_time_out_leaves_the_groups() {
    let world = World::with_users(2).await;
    world.send_group(0, "Platform", 0..2);
    pass(5).await;

    world.set_fate(|request| if request.path.starts_with("/Users/") { Fate::Hangs } else { QUICK });
    world.must(change_email(0, &email(2)));
    world.must(set_member(0, 0, false));
    pass(MINUTE).await;
    assert_eq!(world.application.members("Platform"), emails([1]));

    world.disable(1);
    pass(MINUTE).await;
    assert_eq!(world.application.members("Platform"), emails([]));
}
