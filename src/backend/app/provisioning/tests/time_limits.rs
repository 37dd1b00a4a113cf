//! The time limits of the counts and lists that the console shows.

use std::time::Duration;

use super::{World, account, client};
use crate::app::provisioning::listing::{LinkState, Listing};
use crate::app::provisioning::worker::Host;

#[tokio::test(start_paused = true)]
async fn a_count_is_whole_or_missing() {
    let world = World::with_users(3).await;
    let listing = Listing::new(&world.node.view(), account(), &client()).unwrap();

    let counts = listing.count_users(Duration::MAX).unwrap().unwrap();
    assert_eq!((counts.active, counts.may_be_active), (3, 3));
    assert_eq!(listing.count_users(Duration::ZERO).unwrap(), None);
}

#[tokio::test(start_paused = true)]
async fn a_search_continues_where_it_ran_out_of_time() {
    let world = World::with_users(3).await;
    let listing = Listing::new(&world.node.view(), account(), &client()).unwrap();
    let active = Some(LinkState::Active);
    let whole = listing.list_users(active, None, 10, Duration::MAX).unwrap();
    assert_eq!((whole.users.len(), whole.stopped_at), (3, None));

    let search_briefly = |after| listing.list_users(active, after, 10, Duration::ZERO).unwrap();
    let parts: Vec<_> = std::iter::successors(Some(search_briefly(None)), |part| {
        part.stopped_at.map(|id| search_briefly(Some(id)))
    })
    .collect();

    assert!(parts.len() > 3);
    let ids = parts.iter().flat_map(|part| &part.users).map(|user| user.id);
    assert!(ids.eq(whole.users.iter().map(|user| user.id)));
}
