//! Access reviews against the document.

use serde_json::json;
use support::harness::{PASSWORD, eventually};

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    let group = [("group", "reviewed")];
    asker.ask(&at("POST ../users"), &[], Some(json!({"name": "reviewed", "password": PASSWORD})), 201).await;
    asker.ask(&at("POST ../groups"), &[], Some(json!({"name": "reviewed"})), 201).await;
    asker
        .ask(&at("POST ../groups/{group}/members"), &group, Some(json!({"member": "users/reviewed"})), 200)
        .await;

    let new = json!({"name": "Q1", "groups": ["reviewed"], "due_at": "2099-03-31"});
    let started = asker.ask(&at("POST ../access-reviews"), &[], Some(new), 201).await;
    let review = [("review", started["id"].as_str().unwrap())];
    eventually("an open review", async || {
        let shown = asker.ask(&at("GET ../access-reviews/{review}"), &review, None, 200).await;
        (shown["state"] == "open").then_some(())
    })
    .await;
    asker.ask(&at("POST ../access-reviews/{review}/repeat"), &review, Some(json!({"name": "Q2"})), 201).await;

    let listed = asker.ask(&at("GET ../access-reviews/{review}/items"), &review, None, 200).await;
    for (is_dry_run, status) in [(true, 200), (false, 200), (false, 409)] {
        let items = json!([{"id": listed["items"][0]["id"], "decision": "remove", "comment": "Left"}]);
        let body = json!({"items": items, "dry_run": is_dry_run});
        asker.ask(&at("POST ../access-reviews/{review}/decisions"), &review, Some(body), status).await;
    }
    asker.ask(&at("POST ../access-reviews/{review}/close"), &review, None, 200).await;
    asker.ask(&at("GET ../access-reviews/{review}/items"), &review, None, 200).await;
    asker.ask(&at("GET ../access-reviews"), &[], None, 200).await;

    asker.ask(&at("DELETE ../groups/{group}"), &group, None, 204).await;
    asker.ask(&at("DELETE ../users/{user}"), &[("user", "reviewed")], None, 204).await;
}
