//! Groups against the document.

use serde_json::json;

use super::{Asker, IN};

/// One group, with the root user and a program in it.
pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    asker.ask(&at("POST ../service-accounts"), &[], Some(json!({"name": "builder"})), 201).await;
    let made = asker.example_of(&at("POST ../groups"), &[], 201).await;
    asker.example_of(&at("POST ../groups"), &[], 409).await;
    let inner = asker.ask(&at("POST ../groups"), &[], Some(json!({"name": "Backend"})), 201).await;
    asker.ask(&at("POST ../roles"), &[], Some(json!({"name": "editor"})), 201).await;
    let binding = asker.example_of(&at("POST ../bindings"), &[], 201).await;
    let names = &[
        ("group", made["id"].as_str().unwrap()),
        ("member", inner["id"].as_str().unwrap()),
        ("binding", binding["id"].as_str().unwrap()),
        ("user", "me"),
        ("service", "builder"),
        ("role", "editor"),
    ];
    for (route, status) in [
        ("POST ../bindings", 200),
        ("GET ../bindings", 200),
        ("DELETE ../bindings/{binding}", 204),
        ("PUT ../groups/{group}/members/groups/{member}", 200),
        ("GET ../groups/{group}/members/groups", 200),
        ("DELETE ../groups/{group}/members/groups/{member}", 200),
        ("GET ../groups", 200),
        ("GET ../groups/{group}", 200),
        ("PATCH ../groups/{group}", 200),
        ("PUT ../groups/{group}/members", 200),
        ("POST ../groups/{group}/members", 200),
        ("PUT ../groups/{group}/members/users/{user}", 200),
        ("PUT ../groups/{group}/members/service-accounts/{service}", 200),
        ("GET ../groups/{group}/members", 200),
        ("GET ../groups/{group}/users", 200),
        ("GET ../roles/{role}/users", 200),
        ("GET ../administrators", 200),
        ("GET ../users/{user}/access", 200),
        ("GET ../users/{user}/groups", 200),
        ("GET ../service-accounts/{service}/groups", 200),
        ("DELETE ../groups/{group}/members/users/{user}", 200),
        ("DELETE ../groups/{group}/members/service-accounts/{service}", 200),
        ("DELETE ../groups/{group}", 204),
        ("GET ../groups/{group}", 404),
    ] {
        asker.example_of(&at(route), names, status).await;
    }
}
