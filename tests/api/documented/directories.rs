//! Directories against the document.

use serde_json::json;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    let made = asker.example_of(&at("POST ../directories"), &[], 201).await;
    let group = asker.ask(&at("POST ../groups"), &[], Some(json!({"name": "Provisioned"})), 201).await;
    let names = &[
        ("directory", made["id"].as_str().unwrap()),
        ("key", made["key_id"].as_str().unwrap()),
        ("group", group["id"].as_str().unwrap()),
        ("user", "me"),
    ];
    for (route, status) in [
        ("POST ../directories", 409),
        ("GET ../directories", 200),
        ("GET ../directories/{directory}", 200),
        ("PATCH ../directories/{directory}", 200),
        ("POST ../directories/{directory}/keys", 201),
        ("GET ../directories/{directory}/keys", 200),
        ("DELETE ../directories/{directory}/keys/{key}", 204),
        ("PUT ../users/{user}/managed-by", 200),
        ("PUT ../groups/{group}/managed-by", 200),
        ("DELETE ../directories/{directory}", 204),
        ("GET ../directories/{directory}", 404),
    ] {
        asker.example_of(&at(route), names, status).await;
    }
}
