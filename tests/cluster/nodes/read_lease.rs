//! Read leases, from the setting to what operators see.

use support::harness::eventually;

use super::{Crew, said};

#[tokio::test]
async fn the_setting_turns_leases_on_and_a_restart_does_not_undo_an_operators_change() {
    let mut crew = Crew::grown(3, "read_lease = '2s'\n").await;
    eventually("all nodes hold a lease", async || {
        said(&crew.run(1, &["read-lease", "show"]))
            .contains("2000 ms; nodes with a lease: 1, 2, 3")
            .then_some(())
    })
    .await;
    eventually("the metrics show a valid lease", async || {
        let metrics = crew.client().get(2, "/metrics").await.is(200).body;
        String::from_utf8_lossy(&metrics).contains("conclave_read_lease_valid 1\n").then_some(())
    })
    .await;

    crew.insist(1, &["read-lease", "off"]).await;
    crew.kill(2);
    crew.start(2);
    crew.says(2, "a later change has set the cluster to off").await;
    crew.ready(2).await;
    assert!(said(&crew.run(2, &["doctor"])).contains("off; but read_lease is 2000 ms here"));

    assert!(crew.must(0, &["read-lease", "on", "--length", "500ms"]).starts_with("read leases: 500 ms"));
}

#[test]
fn an_invalid_length_is_rejected() {
    for value in ["99ms", "3s", "on"] {
        Crew::new(1, &format!("read_lease = '{value}'\n")).refuses(0, &["start"], 2, "between 100ms and 2s");
    }
}
