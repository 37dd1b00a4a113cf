//! Users whom an import brings from a Keycloak realm with the same directory.

use serde_json::{Value, json};
use support::harness::PASSWORD as OWN_PASSWORD;
use support::phone::Phone;

use super::Corp;

impl Corp {
    /// Adds an entry. Returns its user in Keycloak, who has an authenticator app.
    fn add_federated(&self, name: &str, digit: u8) -> Value {
        // The bytes of the `objectGUID` below, as Windows and Keycloak write them.
        let entry_id = format!("64636261-6665-6867-696a-6b6c6d6e6f3{digit}");
        self.server.add_user(name);
        self.server.set(name, "entryUUID", &[&entry_id]);
        self.server.set(name, "objectGUID", &[&format!("abcdefghijklmno{digit}")]);

        let app = json!({
            "type": "otp",
            "secretData": json!({"value": "12345678901234567890"}).to_string(),
            "credentialData": json!({"algorithm": "HmacSHA1", "digits": 6, "period": 30}).to_string(),
        });
        json!({
            "id": format!("b2c53ff2-6bc2-4884-9bcd-f820a09fda7{digit}"), "username": name, "enabled": true,
            "email": format!("{name}@corp.test"), "credentials": [app],
            "federationLink": "ldap", "attributes": {"LDAP_ID": [entry_id]},
        })
    }

    /// Imports the same users as Keycloak exports them if it has not copied them.
    async fn import_uncopied(&self, users: &[&Value]) -> Value {
        let shorten = |user: &&Value| json!({"id": format!("f:ldap:{}", user["username"].as_str().unwrap()), "credentials": user["credentials"]});
        let file = json!({"realm": "demo", "federatedUsers": users.iter().map(shorten).collect::<Vec<_>>()});
        let upload = self.account.import(&self.cluster, "");
        let upload = upload.file("demo-realm.json", json!({"realm": "demo", "enabled": true}).to_string());
        upload.file("demo-federated-users-0.json", file.to_string()).run().await
    }

    async fn import(&self, query: &str, users: &[&Value]) -> Value {
        self.account.import(&self.cluster, query).file("demo-realm.json", realm(users)).run().await
    }

    /// Returns the user.
    async fn sign_in_with_app(&self, login: &str) -> Value {
        let phone = Phone::shown(&json!({"id": "", "secret": "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"}));
        let flow = self.sign_in(login).await.says(401, "second_factor_required").text("flow");
        let body = json!({"flow": flow, "code": phone.code(1)});
        let signed = self.cluster.post(0, self.account.at("/sign-in/factor")).json(&body).await.is(200);
        self.me(&signed.text("access_token")).await.is(200).json
    }

    async fn assert_needs_factor(&self, login: &str) {
        self.sign_in(login).await.says(401, "second_factor_missing");
    }
}

fn realm(users: &[&Value]) -> String {
    json!({"realm": "demo", "users": users}).to_string()
}

#[tokio::test]
async fn a_sign_in_and_a_sync_keep_the_id_the_name_the_factor_and_the_status() {
    for corp in [Corp::open_ldap(3).await, Corp::active_directory(3).await] {
        corp.change(json!({"create": false})).await;
        let ann = corp.add_federated("ann", 1);
        let mut bob = corp.add_federated("bob", 2);
        let mut cy = corp.add_federated("cy", 3);
        cy["enabled"] = json!(false);
        corp.server.set("ann", "sAMAccountName", &["Ann"]);
        corp.import("", &[&ann, &bob, &cy]).await;

        assert_eq!(corp.sign_in_with_app("ann").await["id"], ann["id"]);
        for _ in 0..2 {
            assert_eq!(corp.sync(json!({})).await["skipped"], json!([]));
        }
        assert_eq!(corp.sign_in_with_app("bob").await["id"], bob["id"]);
        assert_eq!(corp.get("/users/ann").await["name"], "ann");
        assert_eq!(corp.status("cy").await, "disabled");

        bob["enabled"] = json!(false);
        corp.import("update=true", &[&ann, &bob, &cy]).await;
        corp.sync(json!({})).await;
        assert_eq!(corp.status("bob").await, "disabled");
    }
}

#[tokio::test]
async fn neither_an_attribute_nor_a_lesser_importer_links_a_user() {
    let corp = Corp::open_ldap(3).await;
    let (cluster, account) = (&corp.cluster, &corp.account);
    corp.change(json!({"create": false, "migrate_passwords": true})).await;
    let mut local = corp.add_federated("ann", 1);
    local["federationLink"] = Value::Null;
    corp.import("", &[&local]).await;

    account.role(cluster, "importer", &["iam:imports:write", "iam:users:write"]).await;
    let importer = account.user(cluster, "importer", &["importer"]).await;
    let bob = corp.add_federated("bob", 2);
    let mut planted = bob.clone();
    planted["credentials"] = json!([{"type": "password", "value": OWN_PASSWORD}]);
    let upload = account.import(cluster, "plain_passwords=true").by(&importer.token);
    let import = upload.file("demo-realm.json", realm(&[&planted])).run().await;
    assert_eq!(import["codes"]["identity_left_out"], 1, "{import}");
    corp.sync(json!({})).await;
    assert!(corp.records("directory.assign").await.is_empty());

    // An administrator's import links the user, and leaves the first importer no way in.
    let session = account.member(cluster, "bob").await;
    corp.import("", &[&bob]).await;
    corp.sync(json!({})).await;
    corp.me(&session.token).await.is(401);
    corp.try_password("bob", OWN_PASSWORD).await.is(401);
}

#[tokio::test]
async fn a_link_that_removes_a_factor_requires_a_new_one() {
    let corp = Corp::open_ldap(3).await;
    corp.change(json!({"create": false, "link": "verified-email", "domains": ["corp.test"]})).await;
    let mut local = corp.add_federated("ann", 1);
    let mut without_id = corp.add_federated("bob", 2);
    local["federationLink"] = Value::Null;
    without_id["attributes"] = json!({});
    corp.import("", &[&local, &without_id]).await;
    corp.sync(json!({})).await;

    corp.assert_needs_factor("ann").await;
    corp.sign_in_with_app("bob").await;
}

#[tokio::test]
async fn an_import_after_the_sync_protects_its_users_and_can_be_repeated() {
    let corp = Corp::open_ldap(3).await;
    let ann = corp.add_federated("ann", 1);
    let mut bob = corp.add_federated("bob", 2);
    bob["enabled"] = json!(false);
    corp.sync(json!({})).await;

    let import = corp.import("", &[&ann, &bob]).await;
    assert_eq!(import["codes"]["protection_lost"], 2, "{import}");
    corp.assert_needs_factor("ann").await;
    assert_eq!(corp.status("bob").await, "disabled");

    corp.change(json!({"enabled": false})).await;
    corp.call("DELETE", "/users/ann").await.is(204);
    corp.import("", &[&ann]).await;
    corp.change(json!({"enabled": true})).await;
    assert_eq!(corp.sign_in_with_app("ann").await["id"], ann["id"]);
}

#[tokio::test]
async fn an_update_brings_the_name_id_of_a_linked_user() {
    let key = "saml.persistent.name.id.for.*";
    let corp = Corp::open_ldap(3).await;
    let mut ann = corp.add_federated("ann", 1);
    corp.import("", &[&ann]).await;
    corp.sync(json!({})).await;

    ann["attributes"][key] = json!(["G-one"]);
    corp.import("update=true", &[&ann]).await;

    let export = corp.get("/export?format=keycloak").await;
    let exported = export["users"].as_array().unwrap().iter().find(|user| user["id"] == ann["id"]);
    assert_eq!(exported.unwrap()["attributes"][key], json!(["G-one"]));
}

#[tokio::test]
async fn a_user_whom_keycloak_has_not_copied_keeps_her_factor() {
    for corp in [Corp::open_ldap(3).await, Corp::active_directory(3).await] {
        let early = corp.add_federated("cy", 3);
        corp.sync(json!({})).await;
        let ann = corp.add_federated("ann", 1);
        let bob = corp.add_federated("bob", 2);
        corp.server.set("ann", "sAMAccountName", &["Ann"]);

        let import = corp.import_uncopied(&[&ann, &bob, &early]).await;
        assert_eq!(import["codes"]["protection_lost"], 1, "{import}");

        assert_eq!(corp.sign_in_with_app("ann").await["email"], "ann@corp.test");
        assert_eq!(corp.sync(json!({})).await["skipped"], json!([]));
        corp.sign_in_with_app("bob").await;
        corp.assert_needs_factor("cy").await;
    }
}
