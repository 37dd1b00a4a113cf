//! Zones and leader priorities, from the settings to what operators see.

use serde_json::json;
use support::harness::eventually;

use super::{Crew, said};

#[tokio::test]
async fn zones_are_shown_a_change_that_gives_one_up_warns_and_priority_0_does_not_lead() {
    let mut crew = Crew::new(0, "");
    for settings in ["zone = ' EU  West '\nleader_priority = 0\n", "zone = 'us'\n", "zone = 'asia'\n"] {
        crew.add(settings);
    }
    crew.grow().await;

    let all = eventually("another node leads, and knows all zones and round trips", async || {
        let all = crew.members(0)?;
        let has_round_trips = all["members"][0]["round_trips"].as_array()?.len() == 2;
        (all["leader"] != 1 && all["survives_zone_loss"] == true && has_round_trips).then_some(all)
    })
    .await;
    let first = &all["members"][0];
    assert_eq!((&first["zone"], &first["leader_priority"]), (&json!("eu west"), &json!(0)));

    let leader = crew.leader(0).await;
    assert!(crew.must(1, &["members"]).ends_with("3 voters, can lose 1\ncan lose any one zone: yes\n"));
    assert!(said(&crew.run(1, &["doctor"])).contains("between voters"));
    let metrics = crew.client().get(leader, "/metrics").await.is(200).body;
    let metrics = String::from_utf8_lossy(&metrics);
    assert!(metrics.contains("conclave_raft_zone_tolerance 1\n"), "{metrics}");
    assert!(metrics.contains("conclave_member_round_trip_seconds{node=\"1\"}"), "{metrics}");

    let token = crew.run(0, &["token", "create"]);
    assert!(said(&token).contains("warning: if the new voter joins zone asia or"), "{}", said(&token));
    assert!(!String::from_utf8_lossy(&token.stdout).contains("warning"));
    assert!(!said(&crew.run(0, &["token", "create", "--learner"])).contains("warning"));

    let demoted = crew.run(1, &["demote", "1"]);
    let warning = "no longer survives the loss of zone asia or zone us";
    assert!(said(&demoted).contains(warning), "{}", said(&demoted));
    crew.insist(1, &["demote", "1"]).await;
    assert!(crew.must(1, &["members"]).ends_with("can lose any one zone: no, not zone asia or zone us\n"));
}

#[test]
fn an_invalid_zone_or_priority_is_rejected() {
    for (settings, words) in [("zone = '<b>'\n", "zone"), ("leader_priority = 101\n", "leader_priority")] {
        Crew::new(1, settings).refuses(0, &["start"], 2, words);
    }
}
