//! Federated credentials as objects of the API. `openid` tests the sign-in.

use serde_json::{Value, json};
use support::harness::World;

fn credential(label: &str) -> Value {
    let claims = json!({"repository_id": "456789", "ref": ["refs/heads/main", "refs/tags/*"]});
    json!({"label": label, "issuer": "https://token.actions.githubusercontent.com", "claims": claims})
}

#[tokio::test]
async fn a_client_is_created_with_all_its_credentials_and_no_secret_or_not_at_all() {
    let world = World::new();
    let account = world.account().await;
    let client = |credentials: Value| json!({"id": "ci", "name": "CI", "federated_credentials": credentials});
    let with = |field: &str, value: Value| {
        let mut body = client(json!([credential("Deploy")]));
        body[field] = value;
        body
    };
    let mut any_repository = credential("Any");
    any_repository["claims"] = json!({"ref": "refs/heads/main"});
    let mut unquoted = credential("Unquoted");
    unquoted["claims"] = json!({"repository_id": 456_789});

    for (body, field) in [
        (client(json!([credential("Deploy"), any_repository])), "federated_credentials.1.claims"),
        (client(json!([credential("Deploy"), credential("Deploy")])), "federated_credentials.1.label"),
        (client(json!([unquoted])), "federated_credentials.0.claims.repository_id"),
        (with("client_secret", json!("x".repeat(40))), "client_secret"),
        (with("type", json!("public")), "federated_credentials"),
    ] {
        assert_eq!(account.send(&world, 0, "POST", "/clients", body).await.is(400).text("field"), field);
    }
    account.ask(&world, 1, "GET", "/clients/ci").await.is(404);

    let created =
        account.send(&world, 1, "POST", "/clients", client(json!([credential("Deploy")]))).await.is(201);
    assert!(created.json.get("client_secret").is_none(), "{}", created.json);
    assert!(account.ask(&world, 2, "GET", "/clients/ci/secrets").await.is(200).items().is_empty());
    let listed = account.ask(&world, 2, "GET", "/clients/ci/federated-credentials").await.is(200);
    assert_eq!(listed.items()[0]["claims"], credential("Deploy")["claims"]);
}

#[tokio::test]
async fn a_retry_creates_one_credential_and_a_second_deletion_finds_none() {
    const PATH: &str = "/clients/ci/federated-credentials";
    let world = World::new();
    let account = world.account().await;
    account.send(&world, 0, "POST", "/clients", json!({"id": "ci", "name": "CI"})).await.is(201);
    let create = |node: usize| account.ask(&world, node, "POST", PATH).json(&credential("Deploy"));

    let first = create(0).key("once").await.is(201);
    assert_eq!(create(1).key("once").await.is(201).json, first.json);
    create(2).await.is(409);
    assert_eq!(account.ask(&world, 2, "GET", PATH).await.is(200).json["items"], json!([first.json]));

    for status in [204, 404] {
        account.ask(&world, 1, "DELETE", &format!("{PATH}/{}", first.text("id"))).await.is(status);
    }
    account.ask(&world, 0, "GET", "/clients/other/federated-credentials").await.says(404, "not_found");
}
