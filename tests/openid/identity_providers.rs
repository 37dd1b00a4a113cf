//! The API for identity providers and identities. The sign-in through one is in `providers`.

use serde_json::json;
use support::harness::{PASSWORD, World};
use support::providers::{SECRET, settings};

#[tokio::test]
async fn a_provider_is_validated_and_never_shows_its_secret() {
    let world = World::new();
    let account = world.account().await;
    let send = async |method, path, body| account.send(&world, 0, method, path, body).await;
    for (field, more) in [
        ("id", json!({"id": "a/b"})),
        ("id", json!({"id": null})),
        ("kind", json!({"kind": "kerberos"})),
        ("name", json!({"name": "a\nb"})),
        ("issuer", json!({"issuer": null})),
        ("issuer", json!({"issuer": "http://sso.stories.test"})),
        ("issuer", json!({"issuer": "https://sso.stories.test/?tenant=1"})),
        ("client_secret", json!({"client_secret": null})),
        ("client_secret", json!({"client_secret": ""})),
        ("client_secret", json!({"kind": "apple"})),
        ("private_key", json!({"private_key": SECRET})),
        ("private_key", json!({"kind": "apple", "client_secret": null, "private_key": SECRET})),
        ("tenants", json!({"kind": "entra"})),
        ("domains", json!({"domains": ["@stories.test"]})),
        ("link", json!({"link": "always"})),
        ("groups", json!({"groups": {"map": {"dev": "Engineering"}}})),
    ] {
        let refused = send("POST", "/identity-providers", settings("corp", &more)).await.is(400);
        assert_eq!(refused.json["field"], field, "{more}: {}", refused.json);
        assert!(!refused.json.to_string().contains(SECRET));
    }

    let new = settings("corp", &json!({"domains": ["Stories.test"], "scopes": ["openid"]}));
    let made = send("POST", "/identity-providers", new.clone()).await.is(201);
    assert!(made.header("location").unwrap().ends_with("/identity-providers/corp"));
    let shown = account.ask(&world, 1, "GET", "/identity-providers/corp").await.is(200).json;
    assert_eq!((&shown["domains"], &shown["link"]), (&json!(["stories.test"]), &json!("confirm")));
    assert_eq!([&shown["enabled"], &shown["create"], &shown["update_profile"]], [true, false, true]);

    // What never changes may be sent back, so that a configuration can be applied again.
    let path = "/identity-providers/corp";
    send("PATCH", path, new).await.is(200);
    for field in ["id", "kind", "issuer", "api_url"] {
        let value = if field == "id" || field == "kind" { "google" } else { "https://other.stories.test" };
        assert_eq!(send("PATCH", path, json!({field: value})).await.is(400).json["field"], field);
    }
    let reset = send("PATCH", path, json!({"domains": null, "scopes": null})).await.is(200).json;
    assert_eq!((&reset["domains"], &reset["scopes"]), (&json!([]), &json!(["openid", "email", "profile"])));
    let stale = world.patch(0, format!("/v1/accounts/{}{path}", account.id)).by(&account.token);
    stale.header("if-match", made.header("etag").unwrap()).json(&json!({"create": true})).await.is(412);

    for path in ["/identity-providers", "/audit"] {
        assert!(!account.ask(&world, 2, "GET", path).await.is(200).json.to_string().contains(SECRET));
    }
}

#[tokio::test]
async fn users_see_and_remove_their_own_identities_but_add_none() {
    let world = World::new();
    let account = world.account().await;
    let send = async |method, path, body| account.send(&world, 0, method, path, body).await;
    send("POST", "/identity-providers", settings("corp", &json!({}))).await.is(201);
    for name in ["ann", "ben"] {
        send("POST", "/users", json!({"name": name, "password": PASSWORD})).await.is(201);
    }
    let identity = json!({"provider": "corp", "subject": "42"});
    let id = send("POST", "/users/ann/identities", identity.clone()).await.is(201).text("id");
    assert_eq!(
        send("POST", "/users/ben/identities", identity.clone()).await.is(409).text("code"),
        "identity_taken"
    );
    let unknown = json!({"provider": "other", "subject": "42"});
    assert_eq!(send("POST", "/users/ben/identities", unknown).await.is(400).json["field"], "provider");

    let (ann, ben) = (account.member(&world, "ann").await, account.member(&world, "ben").await);
    let at = |user: &str| format!("/v1/accounts/{}/users/{user}/identities", account.id);
    assert_eq!(world.get(1, at("me")).by(&ann.token).await.is(200).items()[0]["subject"], "42");
    world.post(1, at("me")).by(&ben.token).json(&identity).await.is(403);
    world.get(1, at("ann")).by(&ben.token).await.is(403);
    world.delete(1, format!("{}/{id}", at("ann"))).by(&ben.token).await.is(403);
    world.delete(1, format!("{}/{id}", at("me"))).by(&ben.token).await.is(404);
    world.delete(2, format!("{}/{id}", at("me"))).by(&ann.token).await.is(204);
    assert!(world.get(0, at("me")).by(&ann.token).await.is(200).items().is_empty());
}
