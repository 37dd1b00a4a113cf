//! The audit log says what has changed, and who a deleted user was.

use serde_json::{Value, json};
use support::console::Visitor;
use support::harness::{Account, World};

/// The newest record of this event, with its description.
async fn newest(world: &World, account: &Account, action: &str) -> Value {
    let path = format!("/audit?order=desc&describe=true&action={action}");
    account.ask(world, 0, "GET", &path).await.is(200).items()[0].clone()
}

#[tokio::test]
async fn a_changed_access_rule_names_its_groups() {
    let world = World::new();
    let account = world.account().await;
    let platform = account.send(&world, 0, "POST", "/groups", json!({"name": "Platform"})).await.text("id");
    let finance = account.send(&world, 0, "POST", "/groups", json!({"name": "Finance"})).await.text("id");
    let vault = json!({"name": "Vault", "redirect_uris": ["https://vault.example.com/cb"], "access": {"groups": [platform]}});
    let vault = account.send(&world, 0, "POST", "/clients", vault).await.is(201).text("id");

    let rule = json!({"access": {"groups": [finance]}});
    account.send(&world, 0, "PATCH", &format!("/clients/{vault}"), rule).await.is(200);

    let record = newest(&world, &account, "client.update").await;
    assert_eq!(record["detail"], format!("access.groups: +group/{finance} -group/{platform}"));
    assert_eq!(record["description"], "Ada changed who may use Vault: added Finance, removed Platform");
    let text = "access.groups: added Finance, removed Platform";
    let change = json!({
        "field": "access.groups", "added": [format!("group/{finance}")], "removed": [format!("group/{platform}")], "text": text,
    });
    assert_eq!(record["changes"], json!([change]));

    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let page = ada.get("/audit").await.says("changed who may use");
    page.says("<bdi>Platform</bdi></del>").says("<bdi>Finance</bdi></ins>");
    ada.get("/audit/export").await.says(text);

    // Programs that do not ask for descriptions get the fields that the hash covers.
    let plain = account.ask(&world, 0, "GET", "/audit?action=client.update").await.is(200);
    assert!(plain.items()[0].get("changes").is_none() && plain.items()[0].get("description").is_none());

    account.role(&world, "log-reader", &["iam:audit:read"]).await;
    let reader = account.user(&world, "ann", &["log-reader"]).await;
    let hidden =
        world.ask(0, "GET", account.at("/audit?action=client.update&describe=true")).by(&reader.token);
    let hidden = hidden.await.is(200).json.to_string();
    assert!(!hidden.contains("Finance") && !hidden.contains("Vault"), "{hidden}");
}

#[tokio::test]
async fn a_deletion_names_what_was_deleted() {
    let world = World::new();
    let account = world.account().await;
    let client = json!({"name": "Doomed", "redirect_uris": ["https://wiki.example.com/cb"]});
    let objects = [
        ("/groups", json!({"name": "Doomed"}), "group.delete", "Ada deleted the group Doomed"),
        ("/clients", client, "client.delete", "Ada deleted the application Doomed"),
    ];

    for (path, body, action, description) in objects {
        let id = account.send(&world, 0, "POST", path, body).await.is(201).text("id");
        assert!(account.ask(&world, 0, "DELETE", &format!("{path}/{id}")).await.status < 300);

        let record = newest(&world, &account, action).await;
        assert_eq!(record["detail"], "name: Doomed -> none");
        assert_eq!(record["description"], description);
    }
}

#[tokio::test]
async fn secrets_and_personal_data_stay_out_of_the_log() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let group = account.send(&world, 0, "POST", "/groups", json!({"name": "Ops"})).await.text("id");
    let client = json!({"name": "Wiki", "redirect_uris": ["https://wiki.example.com/cb"]});
    let client = account.send(&world, 0, "POST", "/clients", client).await.is(201).text("id");
    let hook = json!({"url": "https://hooks.stories.test/a", "types": ["import.*"]});
    let hook = account.send(&world, 0, "POST", "/webhooks", hook).await.is(201).text("id");
    let provider = json!({
        "id": "corp", "kind": "oidc", "name": "Corp", "issuer": "https://idp.stories.test", "client_id": "c", "client_secret": "old",
    });
    account.send(&world, 0, "POST", "/identity-providers", provider).await.is(201);

    let updates = [
        (
            "PATCH",
            format!("/groups/{group}"),
            json!({"description": "Ask hunter2@example.com"}),
            "group.update",
            "description",
        ),
        (
            "PUT",
            format!("/users/{}/attributes", ann.id),
            json!({"badge": "hunter2"}),
            "user.set-attributes",
            "attributes.badge",
        ),
        (
            "PATCH",
            format!("/clients/{client}"),
            json!({"redirect_uris": ["https://wiki.example.com/cb?key=hunter2"]}),
            "client.update",
            "redirect_uris: +https://wiki.example.com/cb?... -https://wiki.example.com/cb",
        ),
        (
            "PATCH",
            format!("/clients/{client}"),
            json!({"claims": [{"name": "key", "value": "hunter2", "in": ["userinfo"]}]}),
            "client.update",
            "claims: +key, claims.key.in: +userinfo, claims.key.value",
        ),
        (
            "PATCH",
            format!("/webhooks/{hook}"),
            json!({"url": "https://other.stories.test/hunter2"}),
            "webhook.update",
            "url: https://hooks.stories.test/... -> https://other.stories.test/...",
        ),
        (
            "PATCH",
            "/identity-providers/corp".to_owned(),
            json!({"client_secret": "hunter2", "trust_mfa": true}),
            "identity-provider.update",
            "client_secret, trust_mfa: false -> true",
        ),
    ];
    for (method, path, body, action, detail) in updates {
        account.send(&world, 0, method, &path, body).await.is(200);
        assert_eq!(newest(&world, &account, action).await["detail"], detail);
    }

    let log = account.ask(&world, 0, "GET", "/audit?limit=200").await.is(200).json.to_string();
    assert!(!log.contains("hunter2"), "{log}");
}

#[tokio::test]
async fn a_deleted_user_is_found_while_the_account_keeps_logins() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    account.role(&world, "log-reader", &["iam:audit:read"]).await;
    let reader = account.user(&world, "ben", &["log-reader"]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let confirmation = format!("/users/{}/delete-now", ann.id);
    ada.get(&confirmation).await.says("The audit log will lose the name");

    account.send(&world, 0, "PATCH", "/settings", json!({"keep_deleted_logins": true})).await.is(200);
    ada.get(&confirmation).await.says("shows and finds this user");
    assert!(account.ask(&world, 0, "DELETE", &format!("/users/{}", ann.id)).await.status < 300);

    let of_ann = "/audit?user=ann&order=desc&describe=true";
    let found = account.ask(&world, 0, "GET", of_ann).await.is(200);
    assert_eq!(found.items()[0]["description"], "Ada permanently deleted the user ann");
    ada.get("/audit?q=ann").await.says("ann (deleted)").says("Show this user’s denials");
    world.ask(0, "GET", account.at(of_ann)).by(&reader.token).await.is(404);

    account.user(&world, "ann", &[]).await;
    account.ask(&world, 0, "GET", of_ann).await.is(409);
    ada.get("/audit?q=ann").await.says("Several users match");

    account.send(&world, 0, "PATCH", "/settings", json!({"keep_deleted_logins": false})).await.is(200);
    let record = newest(&world, &account, "user.delete").await;
    assert_eq!(record["description"], "Ada permanently deleted a user");
}
