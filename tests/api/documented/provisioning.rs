//! Provisioning against the document. Nothing is sent: it stays paused, and the address is not public.

use std::net::TcpListener;

use serde_json::json;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", &format!("{IN}/clients/{{client}}/provisioning"));
    let application = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("https://{}/scim/", application.local_addr().unwrap());
    let names = &[("client", "crm"), ("user", "me")];
    asker.ask(&format!("POST {IN}/clients"), &[], Some(json!({"id": "crm", "name": "CRM"})), 201).await;
    let group = asker.ask(&format!("POST {IN}/groups"), &[], Some(json!({"name": "Sellers"})), 201).await;

    asker.ask(&at("PUT .."), names, Some(json!({"url": url})), 400).await;
    let attributes = json!([{"name": "title", "from": "attributes.title"}]);
    let settings =
        json!({"url": url, "token": "Bearer s3cret", "groups": ["sellers"], "attributes": attributes});
    let stored = asker.ask(&at("PUT .."), names, Some(settings), 200).await;
    assert_eq!((&stored["state"], &stored["groups"]), (&json!("paused"), &json!([group["id"]])));
    assert!(!stored.to_string().contains("s3cret"), "{stored}");
    asker.ask(&at("PATCH .."), names, Some(json!({"profile": "aws"})), 200).await;
    asker.ask(&at("PATCH .."), names, Some(json!({"url": format!("{url}other")})), 400).await;

    let preview = asker.ask(&at("POST ../preview"), names, None, 200).await;
    assert_eq!(preview["connected"], false);
    let pending = asker.ask(&at("GET ../users?state=pending&limit=1"), names, None, 200).await;
    assert_eq!(pending["items"][0]["has_access"], true);
    let groups = asker.ask(&at("GET ../groups"), names, None, 200).await;
    assert_eq!(groups["items"][0]["name"], "Sellers");

    asker.ask(&at("POST ../users/{user}/confirm"), names, Some(json!({"remote_id": "7"})), 404).await;
    asker.ask(&at("POST ../deactivations"), names, Some(json!({"remote_ids": ["7"]})), 202).await;

    for (route, status) in [
        ("GET ../orphans", 200),
        ("GET ../deactivations", 200),
        ("GET ..", 200),
        ("POST ../sync", 202),
        ("DELETE ../users/{user}", 404),
        ("DELETE ..", 204),
        ("GET ..", 404),
    ] {
        asker.ask(&at(route), names, None, status).await;
    }
    asker.ask(&format!("DELETE {IN}/clients/{{client}}"), names, None, 204).await;
}
