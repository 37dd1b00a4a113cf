//! Updates from a realm that has revoked and removed things, and the way back to it.

use serde_json::{Value, json};
use support::harness::{Account, NEW_PASSWORD, PASSWORD, World};

use super::{HASH, names};

fn realm() -> Value {
    let password = json!({
        "type": "password",
        "secretData": json!({"value": HASH}).to_string(),
        "credentialData": json!({"algorithm": "bcrypt"}).to_string(),
    });
    let user = |name: &str, role: &str| json!({"id": format!("id-{name}"), "username": name, "enabled": true, "credentials": [password], "realmRoles": [role]});
    let client = |id: &str| json!({"clientId": id, "secret": "the first secret of the client", "standardFlowEnabled": false});

    json!({
        "realm": "demo",
        "groups": [{"name": "staff", "realmRoles": ["reader"]}],
        "users": [user("ann", "Release Manager"), user("bob", "Release-Manager"), user("cy", "reader")],
        "clients": [client("shop"), client("wiki")],
    })
}

async fn import(world: &World, account: &Account, query: &str, realm: &Value) -> Value {
    account.import(world, query).file("demo-realm.json", realm.to_string()).run().await
}

#[tokio::test]
async fn an_update_follows_revocations_and_matches_roles_by_their_old_names() {
    let world = World::new();
    let account = world.account().await;
    let mut realm = realm();
    import(&world, &account, "", &realm).await;
    let ann = account.member(&world, "ann").await;
    account
        .send(&world, 0, "PUT", "/users/bob/password", json!({"new_password": NEW_PASSWORD}))
        .await
        .is(204);

    for user in [0, 1] {
        realm["users"][user]["requiredActions"] = json!(["UPDATE_PASSWORD"]);
    }
    realm["users"][0]["realmRoles"] = json!([]);
    realm["clients"][0]["secret"] = json!("the second secret of the client");
    realm["clients"][1]["secret"] = json!("**********");
    for revoked in [json!(2), Value::Null] {
        let update = import(&world, &account, "update=true", &realm).await;
        assert_eq!(update["codes"]["credential_revoked"], revoked, "{update}");
    }

    world.get(2, account.at("/users/me")).by(&ann.token).await.is(401);
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(401);
    account.sign_in(&world, 1, "bob", NEW_PASSWORD).await.is(200);
    assert_eq!(names(&world, &account, "/users/bob/roles").await, [""; 0]);
}

#[tokio::test]
async fn only_a_whole_export_with_prune_applies_removals() {
    let world = World::new();
    let account = world.account().await;
    let mut realm = realm();
    import(&world, &account, "", &realm).await;

    let mut partial = realm.clone();
    partial["users"].as_array_mut().unwrap().truncate(1);
    realm["users"].as_array_mut().unwrap().pop();
    for (query, file) in [
        ("update=true", &realm),
        ("update=true&prune=true", &partial),
        ("update=true&prune=true&only=clients", &realm),
        ("update=true&prune=true&source=other", &realm),
    ] {
        assert_eq!(import(&world, &account, query, file).await["codes"]["pruned"], Value::Null, "{query}");
    }

    realm["groups"][0]["realmRoles"] = json!([]);
    realm["clients"][0]["enabled"] = json!(false);
    realm["clients"].as_array_mut().unwrap().pop();
    for (query, status) in [("update=true&prune=true&dry_run=true", 200), ("update=true&prune=true", 401)] {
        let update = import(&world, &account, query, &realm).await;
        assert_eq!(update["codes"]["pruned"], 4, "{update}");
        assert_eq!(update["read"], update["total"]);
        account.sign_in(&world, 1, "cy", PASSWORD).await.is(status);
    }
}

#[tokio::test]
async fn the_way_back_lists_what_the_source_would_revive() {
    let world = World::new();
    let account = world.account().await;
    import(&world, &account, "", &realm()).await;
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(200);
    account
        .send(&world, 0, "PUT", "/users/bob/password", json!({"new_password": NEW_PASSWORD}))
        .await
        .is(204);
    account.ask(&world, 0, "POST", "/users/cy/disable").await.is(200);
    account.ask(&world, 0, "DELETE", "/clients/wiki").await.is(204);

    let list = account.ask(&world, 0, "GET", "/export?changes_since_import=true").await.is(200).json;

    let lines = list.as_array().unwrap().iter();
    let mut found: Vec<_> =
        lines.map(|line| ["change", "source_id"].map(|key| line[key].as_str().unwrap())).collect();
    found.sort_unstable();
    assert_eq!(
        found,
        [["client_deleted", "wiki"], ["password_changed", "id-bob"], ["user_disabled", "id-cy"]]
    );
}

#[tokio::test]
async fn an_update_notices_a_changed_password_without_a_salt() {
    let world = World::new();
    let account = world.account().await;
    let file = |plain: &str, digest: &str| {
        format!("username,password\nann,\"{plain}\"\nbob,{digest}\ncy,{PASSWORD}\n")
    };
    let first = file(PASSWORD, "{SHA}IkVYCujsRRt7I5tuI7Af0IcEqAs=");
    let second = file(NEW_PASSWORD, "{SHA}sjEC0HFB3SAdTajjIaxjEIaCQmI=");
    let query = "plain_passwords=true&update=true";

    for (text, updated) in [(&first, 0), (&second, 2), (&second, 0)] {
        let update = account.import(&world, query).file("users.csv", text).run().await;
        assert_eq!(update["updated"], updated, "{update}");
    }

    account.sign_in(&world, 1, "ann", PASSWORD).await.is(401);
    account.sign_in(&world, 1, "ann", NEW_PASSWORD).await.is(200);
    account.sign_in(&world, 1, "bob", "the second of bob").await.is(200);

    // Each sign-in replaces the digest with a hash that cannot be compared.
    for (text, status) in [(&second, 200), (&first, 401)] {
        let update = account.import(&world, query).file("users.csv", text).run().await;
        assert_eq!(update["codes"]["protection_lost"], Value::Null, "{update}");
        account.sign_in(&world, 1, "bob", "the second of bob").await.is(status);
    }
}

#[tokio::test]
async fn an_address_that_the_source_no_longer_has_is_no_login() {
    let world = World::new();
    let header = "id,username,email,password_hash";
    let id = "5d0c1f2e-6a1b-4c3d-8e4f-0123456789a";

    for (name, logins, is_revoked) in [
        ("ann", "ann,", true),
        ("ann", "ann,not-an-address", true),
        ("ann", "ann,bob@example.com", true),
        ("ann", "ann,ROOT", true),
        ("", ",", true),
        ("ann", "ann,****", false),
        ("ann", "bob,ANN@example.com", false),
    ] {
        let account = world.account().await;
        let file =
            |logins: &str| format!("{header}\n{id}1,bob,bob@example.com,{HASH}\n{id}2,{logins},{HASH}\n");
        account.import(&world, "").file("users.csv", file(&format!("{name},ann@example.com"))).run().await;

        let second = file(&logins.replace("ROOT", &account.email));
        for (query, is_reported) in
            [("update=true&dry_run=true", is_revoked), ("update=true", is_revoked), ("update=true", false)]
        {
            let update = account.import(&world, query).file("users.csv", &second).run().await;
            assert_eq!(update["codes"]["credential_revoked"] == 1, is_reported, "{logins}: {update}");
        }
        account.sign_in(&world, 1, "ann@example.com", PASSWORD).await.is(if is_revoked { 401 } else { 200 });
    }
}

#[tokio::test]
async fn an_address_stays_if_the_file_has_none_or_it_was_changed_here() {
    let world = World::new();
    let account = world.account().await;
    let others = "username,email\ncy,cy@example.com\ndee,dee@example.com\n";
    let first = format!("{others}ann,ann@example.com\nbob,bob@example.com\n");
    account.import(&world, "").file("users.csv", first).run().await;
    account.send(&world, 0, "PATCH", "/users/bob", json!({"email": "bob@example.org"})).await.is(200);

    for (file, status) in [
        ("username,first_name\nann,Ann\n".to_owned(), 200),
        ("username,email\nann,\ncy,\ndee,dee@example.com\n".to_owned(), 200),
        (format!("{others}ann,\nbob,\n"), 404),
    ] {
        account.import(&world, "update=true").file("users.csv", file).run().await;
        account.ask(&world, 1, "GET", "/users/ann@example.com").await.is(status);
        account.ask(&world, 1, "GET", "/users/bob@example.org").await.is(200);
    }
}

#[tokio::test]
async fn an_unverified_address_does_not_succeed_one_that_was_verified_here() {
    let world = World::new();
    let account = world.account().await;
    let mut realm = realm();
    realm["users"][0]["email"] = json!("ann@example.com");
    import(&world, &account, "", &realm).await;
    account
        .send(&world, 0, "POST", "/users/ann/email/verify", json!({"email": "ann@example.com"}))
        .await
        .is(204);

    realm["users"][0]["email"] = json!("stranger@example.com");
    for _ in 0..2 {
        import(&world, &account, "update=true", &realm).await;
        assert_eq!(account.ask(&world, 1, "GET", "/users/ann").await.is(200).json["email"], Value::Null);
    }
}

async fn add_google(world: &World, account: &Account) {
    let provider = json!({"id": "google", "name": "Google", "kind": "google", "client_id": "conclave", "client_secret": "a secret"});
    account.send(world, 0, "POST", "/identity-providers", provider).await.is(201);
}

#[tokio::test]
async fn an_update_removes_an_identity_that_the_source_has_unlinked() {
    let world = World::new();
    let account = world.account().await;
    add_google(&world, &account).await;

    let partial = realm();
    let mut unlinked = realm();
    unlinked["users"][0]["groups"] = json!([]);
    unlinked["users"][0]["notBefore"] = json!(0);
    let mut linked = unlinked.clone();
    linked["users"][0]["federatedIdentities"] = json!([{"identityProvider": "google", "userId": "42"}]);

    for (query, file, count) in [
        ("", &linked, 1),
        ("update=true", &linked, 1),
        ("update=true", &partial, 1),
        ("update=true&source=other", &unlinked, 1),
        ("update=true&dry_run=true", &unlinked, 1),
        ("update=true", &unlinked, 0),
    ] {
        let update = import(&world, &account, query, file).await;
        let found = account.ask(&world, 1, "GET", "/users/ann/identities").await.is(200);
        assert_eq!(found.items().len(), count, "{query}: {update}");
    }
}

#[tokio::test]
async fn a_partial_or_garbled_table_of_identities_removes_none() {
    let world = World::new();
    let account = world.account().await;
    add_google(&world, &account).await;
    let users = format!("id,email,encrypted_password\nann,ann@example.com,{HASH}\n");

    for (row, count) in [
        ("ann,google,100000000000000000001", 1),
        ("bob,google,7", 1),
        ("ann,google,", 1),
        ("ann,google,****", 1),
        ("ann,google,1E+20", 1),
        ("ann,email,ann", 0),
    ] {
        let identities = format!("user_id,provider,provider_id,identity_data\n{row},{{}}\n");
        let update = account
            .import(&world, "format=supabase&update=true")
            .file("users.csv", &users)
            .file("identities.csv", identities)
            .run()
            .await;
        let found = account.ask(&world, 1, "GET", "/users/ann@example.com/identities").await.is(200);
        assert_eq!(found.items().len(), count, "{row}: {update}");
    }
}

#[tokio::test]
async fn a_client_loses_removed_credentials_and_stays_confidential() {
    let world = World::new();
    let account = world.account().await;
    let mut realm = realm();
    realm["clients"][1]["clientAuthenticatorType"] = json!("client-jwt");
    realm["clients"][1]["attributes"] =
        json!({"use.jwks.url": "true", "jwks.url": "https://wiki.example.com/keys"});
    import(&world, &account, "", &realm).await;

    realm["clients"][0]["secret"] = Value::Null;
    realm["clients"][1]["attributes"] = json!({});
    for revoked in [json!(2), Value::Null] {
        let update = import(&world, &account, "update=true", &realm).await;
        assert_eq!(update["codes"]["credential_revoked"], revoked, "{update}");
    }

    for path in ["/clients/shop", "/clients/wiki"] {
        let client = account.ask(&world, 1, "GET", path).await.is(200).json;
        assert!(client["type"] == "confidential" && client["jwks_uri"].is_null(), "{client}");
    }
}

#[tokio::test]
async fn nobody_inherits_the_id_of_a_deleted_service_account() {
    let world = World::new();
    let account = world.account().await;
    let id = account
        .send(&world, 0, "POST", "/service-accounts", json!({"name": "robot"}))
        .await
        .is(201)
        .text("id");
    account.ask(&world, 0, "DELETE", &format!("/service-accounts/{id}")).await.is(204);

    let mut realm = realm();
    realm["clients"][0]["serviceAccountsEnabled"] = json!(true);
    realm["users"][0] = json!({"id": id, "username": "service-account-shop", "enabled": true, "serviceAccountClientId": "shop"});
    assert_eq!(import(&world, &account, "", &realm).await["clients_created"], 2);
    account.ask(&world, 0, "GET", &format!("/service-accounts/{id}")).await.is(404);

    realm["users"][0] = json!({"id": id, "username": "heir", "enabled": true});
    assert_eq!(import(&world, &account, "", &realm).await["codes"]["legacy_id_taken"], 1);
}

#[tokio::test]
async fn only_a_client_with_complete_claims_keeps_the_id_of_its_service_account() {
    let world = World::new();
    let first = world.account().await;
    let id = "7c9e6679-7425-40de-944b-e07fc1f90ae1";
    let mut realm = realm();
    realm["clients"][0]["serviceAccountsEnabled"] = json!(true);
    realm["users"][0] = json!({"id": id, "username": "service-account-shop", "enabled": true, "serviceAccountClientId": "shop"});
    import(&world, &first, "", &realm).await;
    let export = first.ask(&world, 0, "GET", "/export?format=conclave").await.is(200);

    for (setting, status) in [("\"complete_claims\":true", 200), ("\"complete_claims\":false", 404)] {
        let file = String::from_utf8_lossy(&export.body).replace("\"complete_claims\":true", setting);
        let second = world.account().await;
        assert_eq!(second.import(&world, "").file("export.ndjson", file).run().await["clients_created"], 2);
        second.ask(&world, 0, "GET", &format!("/service-accounts/{id}")).await.is(status);
    }
}

#[tokio::test]
async fn a_list_with_addresses_reports_one_that_stays() {
    let world = World::new();
    let account = world.account().await;
    let list = "username,email\nann,ann@example.com\nbob,\n";
    account.import(&world, "").file("users.csv", list).run().await;
    account.send(&world, 0, "PATCH", "/users/bob", json!({"email": "bob@example.org"})).await.is(200);

    for (file, count) in [(list, json!(1)), ("username,first_name\nann,Ann\nbob,Bob\n", Value::Null)] {
        let update = account.import(&world, "update=true").file("users.csv", file).run().await;
        assert_eq!(update["codes"]["protection_lost"], count, "{update}");
    }
}

#[tokio::test]
async fn a_switch_from_an_upgrade_is_no_difference_from_the_source() {
    let world = World::new();
    let account = world.account().await;
    let mut realm = realm();
    import(&world, &account, "", &realm).await;
    realm["clients"][0]["name"] = json!("Store");
    assert_eq!(import(&world, &account, "update=true", &realm).await["codes"]["client_changed"], 1);

    let patch = json!({"name": "Store", "withhold_scopes": true});
    account.send(&world, 0, "PATCH", "/clients/shop", patch).await.is(200);

    let update = import(&world, &account, "update=true", &realm).await;
    assert_eq!(update["codes"]["client_changed"], Value::Null, "{update}");
}
