//! What ended long ago leaves accounts in which nothing happens any more.

use std::sync::Arc;

use conclave::clock::Clock;
use conclave::domain::{AccountId, upkeep};
use conclave::telemetry::Metrics;
use support::client::Client;
use support::clock::Forward;
use support::harness::{Account, Prepared, eventually, is_serving};
use support::nodes::start_node_by;
use tokio::time::Duration;

use crate::old_records::view;

#[tokio::test]
async fn the_leader_clears_up_silent_accounts() {
    let folder = tempfile::tempdir().unwrap();
    let prepared = Prepared::new(folder.path(), 1, "refresh_token_lifetime = '1h'\n");
    let clock = Arc::new(Forward::default());
    let by = Arc::clone(&clock) as Arc<dyn Clock>;
    let node = start_node_by(&prepared.config(0), Arc::new(Metrics::new()), by).await.unwrap();
    let client = Client::new(prepared.http.clone());
    eventually("a node that serves", async || is_serving(&node).then_some(())).await;
    let accounts = [Account::open(&client).await, Account::open(&client).await];
    let accounts = accounts.map(|account| AccountId::parse(&account.id).unwrap());
    let untidy = async || {
        let rows = view(&node).await;
        let now = node.app().now(&rows);
        accounts.iter().filter(|account| upkeep::find(&rows, **account, now).unwrap().is_some()).count()
    };
    assert_eq!(untidy().await, 0);
    // Their sessions ended more than a day ago.
    clock.pass(Duration::from_hours(48));
    assert_eq!(untidy().await, 2);
    node.app().clear_up(Duration::ZERO).await.unwrap();
    assert_eq!(untidy().await, 0);
    node.stop().await;
}
