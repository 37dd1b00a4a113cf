//! A response that would take too much memory fails only its own group.

use conclave_scim::outbound::Response;
use conclave_scim::outbound::mock::Fault;
use serde_json::json;
use support::harness::{Account, Own, eventually};

use super::{ALLOWED, SETTINGS, Wiki};

#[tokio::test]
async fn many_members_are_read_but_as_many_other_values_are_not() {
    let cluster = Own::start(1, ALLOWED).await;
    let values = vec![r#"{"value":"1"}"#; 80_000].join(",");

    for (attribute, state) in [("other", "failed"), ("members", "active")] {
        let account = Account::open(&cluster).await;
        let wiki = Wiki::provision(&cluster, &account).await;
        wiki.send("POST", "/groups", json!({"name": "staff"})).await;

        // It serves as the result of the search, and as the group.
        let group = r#""id": "g", "displayName": "staff""#;
        let body = format!(
            r#"{{{group}, "totalResults": 1, "Resources": [{{{group}}}], "{attribute}": [{values}]}}"#
        );
        wiki.application.set_fault(Some(Fault::Respond(Response::new(200, body))));
        wiki.send("PATCH", SETTINGS, json!({"groups": ["staff"]})).await;

        eventually(state, async || {
            let groups = wiki.ask("GET", &format!("{SETTINGS}/groups")).await;
            (groups.items().first()?["state"] == state).then_some(())
        })
        .await;
    }
}
