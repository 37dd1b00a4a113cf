//! Resources, explanations and AuthZEN against the document.

use serde_json::json;

use super::{Asker, IN};

/// One record in a folder, on which `dev` has a role.
pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    let record = &[("type", "record"), ("id", "42")];
    let role = json!({"name": "record-reader", "permissions": ["record:read"]});
    asker.ask(&at("POST ../roles"), &[], Some(role), 201).await;
    let binding = json!({"principal": "users/dev", "role": "record-reader", "on": "folder/7"});
    asker.ask(&at("POST ../bindings"), &[], Some(binding), 201).await;

    let denied = asker.example_of(&at("POST ../explain"), &[], 200).await;
    assert_eq!(denied["closest"][0]["kind"], "elsewhere", "{denied}");
    for route in ["PUT ../resources/{type}/{id}", "GET ../resources/{type}/{id}", "GET ../resources/{type}"] {
        asker.example_of(&at(route), record, 200).await;
    }
    let allowed = asker.example_of(&at("POST ../explain"), &[], 200).await;
    assert_eq!(allowed["allowed_by"][0]["on"], "folder/7", "{allowed}");

    for path in ["evaluation", "evaluations"] {
        asker.example_of(&format!("POST /access/v1/{path}"), &[], 200).await;
    }
    for searched in ["subject", "resource", "action"] {
        let found = asker.example_of(&format!("POST /access/v1/search/{searched}"), &[], 200).await;
        assert!(found["results"][0].is_object(), "{searched}: {found}");
    }

    let folder = &[("type", "folder"), ("id", "7")];
    asker.example_of(&at("PUT ../resources/{type}/{id}"), folder, 409).await;
    for status in [204, 404] {
        asker.example_of(&at("DELETE ../resources/{type}/{id}"), record, status).await;
    }
}
