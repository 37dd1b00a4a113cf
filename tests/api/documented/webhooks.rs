//! Webhooks against the document. Nothing is sent: the address is not public.

use std::net::TcpListener;

use serde_json::json;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", &format!("{IN}/webhooks"));
    let receiver = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("https://{}/", receiver.local_addr().unwrap());
    let body = json!({"url": url, "types": ["user.*"]});
    let made = asker.ask(&at("POST .."), &[], Some(body), 201).await;
    assert!(made["secret"].as_str().unwrap().starts_with("whsec_"), "{made}");
    let bad = json!({"url": "http://shop.example/"});
    asker.ask(&at("POST .."), &[], Some(bad), 400).await;
    let names = &[("webhook", made["id"].as_str().unwrap())];
    for (route, status) in [
        ("GET ..", 200),
        ("GET ../{webhook}", 200),
        ("PATCH ../{webhook}", 200),
        ("POST ../{webhook}/secret", 201),
        ("POST ../{webhook}/test", 200),
        ("GET ../{webhook}/dead-letters", 200),
        ("POST ../{webhook}/replay", 202),
        ("DELETE ../{webhook}", 204),
        ("GET ../{webhook}", 404),
    ] {
        asker.example_of(&at(route), names, status).await;
    }
}
