//! The numbers of users that the console shows.

use std::time::Duration;

use super::{World, account, client};
use crate::app::provisioning::listing::Listing;
use crate::app::provisioning::worker::Host;

#[tokio::test(start_paused = true)]
async fn a_count_is_whole_or_missing() {
    let world = World::with_users(3).await;
    let listing = Listing::new(&world.node.view(), account(), &client()).unwrap();

    let counts = listing.count_users(Duration::MAX).unwrap().unwrap();
    assert_eq!((counts.active, counts.may_be_active), (3, 3));
    assert_eq!(listing.count_users(Duration::ZERO).unwrap(), None);
}
