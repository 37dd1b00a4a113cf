//! Access requests against the document.

use serde_json::json;
use support::harness::PASSWORD;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    let group = &[("group", "On-call")];
    let settings = json!({"requests": {"eligible": "everyone", "max_duration_s": 3600}});
    asker.ask(&at("POST ../groups"), &[], Some(json!({"name": "On-call"})), 201).await;
    asker.ask(&at("PATCH ../groups/{group}"), group, Some(settings), 200).await;
    asker.ask(&at("GET ../users/me/requestable-groups"), &[], None, 200).await;

    let own = asker.example_of(&at("POST ../access-requests"), &[], 201).await;
    let names = &[("request", own["id"].as_str().unwrap())];
    asker.ask(&at("POST ../access-requests/{request}/cancel"), names, None, 200).await;

    asker.ask(&at("POST ../users"), &[], Some(json!({"name": "requester", "password": PASSWORD})), 201).await;
    let credentials = json!({"login": "requester", "password": PASSWORD});
    let session = asker.ask(&at("POST ../sign-in"), &[], Some(credentials), 200).await;
    for decision in ["deny", "approve"] {
        let root = std::mem::replace(&mut asker.token, session["access_token"].as_str().unwrap().to_owned());
        let created = asker.example_of(&at("POST ../access-requests"), &[], 201).await;
        asker.token = root;

        let names = &[("request", created["id"].as_str().unwrap())];
        let route = at(&format!("POST ../access-requests/{{request}}/{decision}"));
        asker.ask(&at("GET ../access-requests/{request}"), names, None, 200).await;
        asker.example_of(&route, names, 200).await;
        asker.example_of(&route, names, 409).await;
    }

    asker.ask(&at("DELETE ../users/{user}"), &[("user", "requester")], None, 204).await;
    asker.ask(&at("DELETE ../groups/{group}"), group, None, 204).await;
    asker.ask(&at("GET ../access-requests"), &[], None, 200).await;
}
