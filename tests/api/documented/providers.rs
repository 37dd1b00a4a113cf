//! Identity providers and identities against the document.

use serde_json::json;
use support::providers::{saml_settings, unreachable_provider};
use support::receiver::receiver;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    asker.example_of(&at("POST ../identity-providers"), &[], 201).await;
    let new = json!({"name": "linked", "passwordless": true});
    let user = asker.ask(&at("POST ../users"), &[], Some(new), 201).await;
    let user = user["id"].as_str().unwrap();
    let identity = asker.example_of(&at("POST ../users/{user}/identities"), &[("user", user)], 201).await;
    let names = &[("provider", "google"), ("user", user), ("identity", identity["id"].as_str().unwrap())];
    for (route, status) in [
        ("POST ../identity-providers", 409),
        ("GET ../identity-providers", 200),
        ("GET ../identity-providers/{provider}", 200),
        ("PATCH ../identity-providers/{provider}", 200),
        ("POST ../users/{user}/identities", 200),
        ("GET ../users/{user}/identities", 200),
        ("DELETE ../users/{user}/identities/{identity}", 204),
        ("DELETE ../identity-providers/{provider}", 204),
        ("GET ../identity-providers/{provider}", 404),
    ] {
        asker.example_of(&at(route), names, status).await;
    }

    asker.ask(&at("POST ../identity-providers"), &[], Some(unreachable_provider("ldap")), 201).await;
    for (route, status) in [
        ("GET ../identity-providers/{provider}/sync", 404),
        ("POST ../identity-providers/{provider}/sync", 202),
        ("GET ../identity-providers/{provider}/sync", 200),
        ("DELETE ../identity-providers/{provider}", 204),
    ] {
        asker.example_of(&at(route), &[("provider", "ldap")], status).await;
    }

    asker.ask(&at("POST ../identity-providers"), &[], Some(saml_settings("okta")), 201).await;
    let (keys, okta) = (at("../identity-providers/{provider}/saml/keys"), ("provider", "okta"));
    let first = asker.ask(&format!("GET {keys}"), &[okta], None, 200).await;
    let second = asker.ask(&format!("POST {keys}"), &[okta], None, 201).await;
    let [first, second] =
        [&first["items"][0], &second].map(|key| [okta, ("key", key["id"].as_str().unwrap())]);
    asker.ask(&format!("POST {keys}/{{key}}/activate"), &second, None, 200).await;
    asker.ask(&format!("DELETE {keys}/{{key}}"), &first, None, 204).await;
    asker.ask(&at("DELETE ../identity-providers/{provider}"), &[okta], None, 204).await;

    // The test sends a request, so it gets a provider on this machine.
    let own = json!({"id": "own", "kind": "oidc", "name": "Own", "issuer": receiver(), "client_id": "c", "client_secret": "s"});
    asker.ask(&at("POST ../identity-providers"), &[], Some(own), 201).await;
    asker.ask(&at("POST ../identity-providers/{provider}/test"), &[("provider", "own")], None, 200).await;
    asker.ask(&at("DELETE ../identity-providers/{provider}"), &[("provider", "own")], None, 204).await;
}
