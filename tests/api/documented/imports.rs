//! Imports and exports against the document.

use serde_json::json;
use support::harness::eventually;

use super::{Asker, IN};

/// A dry run of a file from Cognito, whose user has a line in the report.
pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    asker.ask(&at("GET ../export?format=keycloak"), &[], None, 200).await;

    asker.ask(&at("POST ../imports"), &[], None, 400).await;
    let file = json!({"Users": [{"Username": "no name", "Attributes": [], "Enabled": true, "UserStatus": "CONFIRMED"}]});
    let started = asker.ask(&at("POST ../imports?dry_run=true"), &[], Some(file), 202).await;
    let names = &[("import", started["id"].as_str().unwrap())];
    eventually("the end of the dry run", async || {
        (asker.ask(&at("GET ../imports/{import}"), names, None, 200).await["state"] == "finished")
            .then_some(())
    })
    .await;
    let report = asker.ask(&at("GET ../imports/{import}/report"), names, None, 200).await;
    assert_eq!(report["items"][0]["code"], "protection_lost");
    assert_eq!(report["items"][1]["code"], "name_not_allowed");
    asker.ask(&at("POST ../imports/{import}/stop"), names, None, 200).await;
    asker.ask(&at("GET ../imports"), &[], None, 200).await;
}
