//! Alerts against the document.

use serde_json::json;
use support::harness::PASSWORD;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    let rule = json!({"spraying_users": 0, "user_failures": 1, "email": false});
    asker.ask(&at("PATCH ../settings"), &[], Some(json!({"alerts": rule})), 200).await;
    asker.ask(&at("POST ../users"), &[], Some(json!({"name": "guessed", "password": PASSWORD})), 201).await;
    asker
        .ask(&at("POST ../sign-in"), &[], Some(json!({"login": "guessed", "password": "a guess"})), 401)
        .await;

    let listed = asker.ask(&at("GET ../alerts"), &[], None, 200).await;
    let id = listed["items"][0]["id"].as_str().unwrap();
    asker.ask(&at("DELETE ../alerts/{alert}"), &[("alert", id)], None, 204).await;

    let attacker = [("address", "203.0.113.7")];
    asker.ask(&at("PUT ../blocked-addresses/{address}"), &attacker, None, 204).await;
    asker.ask(&at("GET ../blocked-addresses"), &[], None, 200).await;
    asker.ask(&at("DELETE ../blocked-addresses/{address}"), &attacker, None, 204).await;

    asker.ask(&at("DELETE ../users/{user}"), &[("user", "guessed")], None, 204).await;
    asker.ask(&at("PATCH ../settings"), &[], Some(json!({"alerts": null})), 200).await;
}
