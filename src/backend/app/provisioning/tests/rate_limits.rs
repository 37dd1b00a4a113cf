//! Every rate limit lets work progress, and what ends access goes first.

use conclave_scim::outbound::Method;
use conclave_scim::outbound::mock::{Quirk, RateLimit};
use tokio::time::{Duration, Instant, sleep};

use super::{MINUTE, World, email, emails, pass, set_member};

pub(super) fn limit(requests: usize, seconds: u64) -> RateLimit {
    RateLimit {
        requests,
        window: Duration::from_secs(seconds),
        status: 429,
        has_retry_after: true,
        clock: || Instant::now().into_std(),
    }
}

#[tokio::test(start_paused = true)]
async fn a_first_sync_learns_the_pace() {
    let world = World::with_users(0).await;
    world.application.set_rate_limit(Some(limit(5, 1)));
    for number in 0..1_000 {
        world.create_user(number);
    }
    world.send_group(0, "Platform", 0..1_000);
    pass(15).await;
    assert!(!world.active_users().is_empty());

    pass(12 * MINUTE).await;
    assert_eq!(world.application.members("Platform"), emails(0..1_000));
    // Without a limit, each user needs at least a search and a creation.
    let requests = world.take_sent().len();
    assert!(requests <= 2_400, "{requests}");
}

#[tokio::test(start_paused = true)]
async fn a_deactivation_takes_under_two_seconds_during_a_limited_sync() {
    let world = World::with_users(30).await;
    world.application.set_rate_limit(Some(limit(5, 1)));
    for number in 30..200 {
        world.create_user(number);
    }

    for number in 0..30 {
        world.disable(number);
        // A real node searches after each entry.
        world.node.wake.notify_one();
        sleep(Duration::from_millis(1_970)).await;
        assert_eq!(world.application.is_active(&email(number)), Some(false), "{number}");
    }
}

#[tokio::test(start_paused = true)]
async fn one_request_in_each_window_ends_access_first_and_finishes_all() {
    let strict = limit(1, 10);
    for rate_limit in
        [strict, RateLimit { status: 403, ..strict }, RateLimit { has_retry_after: false, ..strict }]
    {
        let world = World::with_users(3).await;
        world.send_group(0, "Platform", [1, 2]);
        pass(5).await;
        world.application.set_quirks(&[Quirk::PatchNotAllowed, Quirk::NoContent]);
        world.application.set_rate_limit(Some(rate_limit));
        for number in 3..6 {
            world.create_user(number);
        }
        pass(3).await;

        world.must(set_member(0, 1, false));
        world.disable(0);
        pass(3).await;
        world.take_sent();
        pass(10 * MINUTE).await;
        assert_eq!(world.active_users(), emails(1..6));
        assert_eq!(world.application.members("Platform"), emails([2]));

        let writes = world.take_writes();
        let ranks = writes
            .iter()
            .map(|request| (request.method == Method::Post, request.path.starts_with("/Groups")));
        assert!(ranks.is_sorted(), "{writes:?}");
    }
}
