//! What is exported can be imported again.

use serde_json::json;
use support::client::Client;
use support::harness::{Account, PASSWORD, World};

use super::{BCRYPT, exported, importable, records, user};
use crate::imports::counts;

/// The password in `devise.csv`.
const PEPPERED_PASSWORD: &str = "KettleOnShelf9";

/// An account with one of everything that an export has.
async fn furnished(world: &World) -> Account {
    let account = world.account().await;
    account.role(world, "editor", &["docs:write", "record:read"]).await;
    let mara = json!({"name": "mara", "email": "mara@example.com", "password": PASSWORD, "roles": ["editor"],
        "first_name": "=Mära", "last_name": "Lindqvist, \"M\"", "language": "de"});
    let all = json!({"name": "all", "description": "Everybody"});
    let all = account.send(world, 0, "POST", "/groups", all).await.is(201).text("id");
    let staff = account.send(world, 0, "POST", "/groups", json!({"name": "staff"})).await.is(201).text("id");
    let claims = json!([{"name": "team", "value": "staff", "if_group": "staff"}]);
    for (method, path, body) in [
        ("POST", "/users", mara),
        ("PUT", "/users/mara/attributes", json!({"floor": 3})),
        ("POST", "/users/mara/email/verify", json!({"email": "mara@example.com"})),
        ("POST", "/users", json!({"name": "olu", "email": "olu@example.com", "password": PASSWORD})),
        ("POST", "/users", json!({"name": "gone", "password": PASSWORD})),
        ("POST", "/roles", json!({"name": "lead", "manages": {"roles": ["editor"], "groups": [staff]}})),
        ("POST", "/bindings", json!({"principal": "groups/all", "role": "editor", "on": "*"})),
        ("POST", "/bindings", json!({"principal": "groups/staff", "role": "editor", "on": "record/7"})),
        (
            "POST",
            "/bindings",
            json!({"principal": "users/olu", "role": "editor", "on": "record/42", "expires_at": "2099-01-01T00:00:00Z"}),
        ),
        ("POST", "/service-accounts", json!({"name": "robot", "roles": ["editor"]})),
        ("POST", "/clients", json!({"id": "job", "name": "Job", "service_account": "robot"})),
        (
            "POST",
            "/clients",
            json!({"id": "wiki", "name": "Wiki", "redirect_uris": ["https://wiki.example.com/back"], "claims": claims,
                "access": {"groups": ["staff"], "users": ["olu"]}}),
        ),
    ] {
        let reply = account.send(world, 0, method, path, body).await;
        assert!(reply.status < 300, "{path}: {}", reply.json);
    }
    for (method, path) in [
        ("PUT", format!("/groups/{all}/members/groups/{staff}").as_str()),
        ("PUT", format!("/groups/{staff}/members/users/mara").as_str()),
        ("POST", "/users/olu/disable"),
        ("DELETE", "/users/gone"),
    ] {
        assert!(account.ask(world, 0, method, path).await.status < 300, "{path}");
    }
    let table = format!("id,username,email,password_hash\n17,tomas,tomas@example.com,{BCRYPT}\n");
    account.import(world, "").file("users.csv", table).run().await;
    account
}

async fn add_google(client: &Client, account: &Account) {
    let provider = json!({"id": "google", "name": "Google", "kind": "google", "client_id": "ours", "client_secret": "theirs"});
    account.send(client, 0, "POST", "/identity-providers", provider).await.is(201);
}

async fn signs_in(client: &Client, account: &Account, login: &str, password: &str) -> bool {
    account.sign_in(client, 2, login, password).await.status == 200
}

#[tokio::test]
async fn our_own_format_is_equal_after_an_import_into_an_empty_account() {
    let world = World::new();
    let first = furnished(&world).await;
    first.import(&world, "").sample("devise.csv").field("pepper", "pepper-of-the-app").run().await;
    add_google(&world, &first).await;
    first
        .send(&world, 0, "POST", "/users/mara/identities", json!({"provider": "google", "subject": "42"}))
        .await
        .is(201);
    let file = exported(&world, &first, "passwords=true").await;
    assert_eq!(user(&file, "mara")["identities"], json!([{"provider": "google", "subject": "42"}]));
    let sizes =
        ["role", "group", "client", "hash_key", "user", "binding"].map(|kind| records(&file, kind).len());
    assert_eq!(sizes, [2, 2, 2, 1, 4, 2], "{file}");
    assert_eq!(user(&file, "tomas")["legacy_id"], "17");

    let second = world.account().await;
    add_google(&world, &second).await;
    let import = second.import(&world, "").file("export.jsonl", &file).run().await;
    assert_eq!(counts(&import), [4, 0, 0, 0], "{:?}", second.report(&world, &import).await);
    assert_eq!(exported(&world, &second, "passwords=true").await, file);
    assert!(signs_in(&world, &second, "mara", PASSWORD).await);
    assert!(signs_in(&world, &second, "mara.lindqvist@example.com", PEPPERED_PASSWORD).await);
    assert!(!signs_in(&world, &second, "olu", PASSWORD).await);

    let without = exported(&world, &first, "").await;
    assert!(!without.contains('$') && records(&without, "hash_key").is_empty(), "{without}");
}

#[tokio::test]
async fn the_formats_of_other_systems_are_read_back() {
    let world = World::new();
    let source = furnished(&world).await;
    for format in ["keycloak", "auth0", "csv", "ldif"] {
        let file = importable(&world, &source, format).await;
        let target = world.account().await;
        let import = target.import(&world, "").file("export", file).run().await;
        let report = target.report(&world, &import).await;
        // These formats have the root user too. In LDIF, that user's unverified address is no login.
        let expected = if format == "ldif" { [3, 0, 0, 1] } else { [4, 0, 0, 0] };
        assert_eq!((import["format"].as_str(), counts(&import)), (Some(format), expected), "{report:?}");

        let copy = exported(&world, &target, "").await;
        let mara = user(&copy, "mara");
        assert!(mara["first_name"] == "=Mära" && mara["last_name"] == "Lindqvist, \"M\"", "{format}: {mara}");
        let is_in_staff = mara["groups"].as_array().is_some_and(|groups| groups.contains(&json!("staff")));
        assert!(is_in_staff, "{format}: {mara}");
        assert!(signs_in(&world, &target, "mara", PASSWORD).await, "{format}");
        assert!(!signs_in(&world, &target, "olu", PASSWORD).await, "{format}");
        // Keycloak cannot verify bcrypt.
        assert_eq!(signs_in(&world, &target, "tomas", PASSWORD).await, format != "keycloak", "{format}");
    }
}
