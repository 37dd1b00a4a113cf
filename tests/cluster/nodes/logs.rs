//! What a healthy node logs at the default level.

use serde_json::json;
use support::harness::Account;

use super::Crew;

#[tokio::test]
async fn a_busy_node_logs_nothing_for_each_request_or_entry() {
    let mut crew = Crew::new(1, "snapshot_every = 100\n");
    crew.start(0);
    crew.ready(0).await;
    let client = crew.client();
    let account = Account::open(&client).await;
    let first_file = crew.data(0).join("log/r-00_000_000_000_000_000_000.wal");
    assert!(first_file.exists());
    // The role exists after the first request, but each one is an entry. The long ones fill a file of the log, and the
    // first file is removed after a snapshot and a compaction.
    let long: Vec<String> = (0..480).map(|number| format!("{number:0120}")).collect();
    let mut requests = 0;
    while first_file.exists() {
        let permissions = if requests < 300 { &long[..] } else { &[] };
        let role = json!({"name": "clerk", "permissions": permissions});
        account.send(&client, 0, "POST", "/roles", role).await.is(if requests == 0 { 201 } else { 409 });
        requests += 1;
        assert!(requests < 5_000, "the log is not compacted");
    }
    let log = crew.log(0);
    assert!(log.lines().count() < requests / 10, "{requests} requests:\n{log}");
}
