//! Registering, signing out and signing in against the document.

use serde_json::json;

use super::{Asker, IN};

/// By the root user, who opens the account to a person who registers.
pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    asker.example_of(&at("POST ../register"), &[], 403).await;
    let open = json!({"registration": {"open": true}});
    asker.ask(&at("PATCH ../settings"), &[], Some(open), 200).await;
    asker.example_of(&at("POST ../register"), &[], 201).await;
    asker.example_of(&at("POST ../register"), &[], 409).await;
    let body = json!({"token": asker.token});
    asker.ask(&at("POST ../tokens/revoke"), &[], Some(body), 200).await;
    asker.ask(&at("GET .."), &[], None, 401).await;
    asker.token.clear();
    let tokens = asker.example_of("POST /v1/sign-in", &[], 200).await;
    tokens["access_token"].as_str().unwrap().clone_into(&mut asker.token);
    asker.ask(&at("DELETE ../sessions/{session}"), &[("session", "me")], None, 204).await;
    asker.ask(&at("GET .."), &[], None, 401).await;
}
