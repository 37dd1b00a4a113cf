//! The settings of a provider, its connection and its pages in the console.

use serde_json::{Value, json};
use support::console::Visitor;
use support::harness::{Account, Own, World};
use support::providers::unreachable_provider;

use super::server::{BASE, Fault, READER, READER_PASSWORD, Server};
use super::{Corp, PROVIDER};

#[tokio::test]
async fn bad_settings_are_rejected_with_their_field() {
    let world = World::new();
    let account = world.account().await;
    let with = |more: &Value| {
        let mut settings = unreachable_provider("corp");
        settings.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        settings
    };
    for (field, more) in [
        ("urls", json!({"urls": []})),
        ("urls", json!({"urls": ["https://dc.stories.test"]})),
        ("preset", json!({"preset": "novell"})),
        (
            "ca_certificates",
            json!({"ca_certificates": ["-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"]}),
        ),
        ("bind_password", json!({"bind_dn": READER})),
        ("bind_password", json!({"bind_dn": READER, "bind_password": ""})),
        ("users_base", json!({"users_base": "people"})),
        ("users_base", json!({"users_base": null})),
        ("users_filter", json!({"users_filter": "(uid=a"})),
        ("groups_filter", json!({"groups_filter": "(!".repeat(10_000)})),
        ("attributes", json!({"attributes": {"photo": "jpegPhoto"}})),
        ("attributes", json!({"attributes": {"login": "uid)(a"}})),
        ("sync_minutes", json!({"sync_minutes": 4})),
        ("poll_seconds", json!({"poll_seconds": 3_601})),
        ("max_sync_age_minutes", json!({"max_sync_age_minutes": 29})),
        ("user_attributes", json!({"user_attributes": {"a b": "cn"}})),
        ("user_attributes", json!({"user_attributes": {"hash": "userPassword[]"}})),
        ("change_passwords", json!({"change_passwords": true})),
        ("password_url", json!({"password_url": "javascript:alert(1)"})),
        ("migrate_passwords", json!({"migrate_passwords": true, "exclusive": true})),
        ("client_id", json!({"client_id": "conclave"})),
        ("trust_mfa", json!({"trust_mfa": true})),
    ] {
        let rejected = account.send(&world, 0, "POST", "/identity-providers", with(&more)).await.is(400);
        assert_eq!(rejected.json["field"], field, "{}", rejected.json);
    }
    let new = with(&json!({"bind_dn": READER, "bind_password": READER_PASSWORD}));
    let shown = account.send(&world, 0, "POST", "/identity-providers", new).await.is(201).json;
    assert!(!shown.to_string().contains("hunter2") && shown.get("redirect_uri").is_none(), "{shown}");
    for (field, changes) in [
        ("bind_password", json!({"urls": ["ldaps://other.stories.test"]})),
        ("preset", json!({"preset": "active_directory"})),
        ("attributes.id", json!({"attributes": {"id": "uid"}})),
    ] {
        assert_eq!(account.send(&world, 1, "PATCH", PROVIDER, changes).await.is(400).json["field"], field);
    }
    account
        .send(&world, 2, "POST", "/directories", json!({"name": "scim", "provider": "corp"}))
        .await
        .is(400);
}

#[tokio::test]
async fn a_private_address_needs_the_operators_consent() {
    let (cluster, server) = (Own::start(1, "").await, Server::start(false).await);
    let (account, mut settings) = (Account::open(&cluster).await, unreachable_provider("corp"));
    settings["urls"] = json!([format!("ldap://{}", server.plain)]);
    account.send(&cluster, 0, "POST", "/identity-providers", settings).await.is(201);
    let tested = account.ask(&cluster, 0, "POST", &format!("{PROVIDER}/test")).await.is(200);
    assert!(tested.text("detail").contains("outbound_allow"), "{tested:?}");
    assert_eq!(server.state().connections, 0);
}

#[tokio::test]
async fn the_test_names_the_step_that_fails_and_sign_ins_fail_over() {
    let (corp, other) = (Corp::open_ldap(1).await, Server::start(false).await);
    corp.server.add_user("ann");
    let (plain, secure) =
        (format!("ldap://{}", corp.server.plain), format!("ldaps://{}", corp.server.secure));
    // As Windows exports it, after another certificate.
    let bundle = format!("\u{feff}{}{}", other.authority, corp.server.authority).replace('\n', "\r\n");
    for (changes, says) in [
        (json!({"urls": [plain, secure], "ca_certificates": bundle}), "Found 1 user and 0 groups"),
        (json!({"ca_certificates": [other.authority]}), "TLS failed"),
        (json!({"urls": [secure], "ca_certificates": [other.authority]}), "TLS failed"),
        (json!({"ca_certificates": corp.server.certificate}), "Found 1 user"),
        (json!({"ca_certificates": other.certificate}), "TLS failed"),
        (json!({"attributes": {"email": "mial"}}), "The search failed"),
        (json!({"attributes": {"email": "cn "}, "ca_certificates": ""}), "Found 1 user"),
        (json!({"bind_password": "wrong"}), "The bind failed"),
        (json!({"users_base": "dc=other"}), "The search failed"),
        (json!({"users_filter": "(uid=nobody)"}), "The search failed"),
    ] {
        let mut settings = corp.settings();
        settings["ca_certificates"] = json!([]);
        settings.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        corp.change(settings).await;
        let tested = corp.call("POST", &format!("{PROVIDER}/test")).await.is(200);
        assert!(
            tested.text("detail").starts_with(says) && tested.json["ok"] == says.starts_with("Found"),
            "{tested:?}"
        );
    }

    // The first server hangs, and the second is down. Only one sign-in waits for them.
    let down = Server::start(false).await;
    let _pause = other.pause.write().await;
    down.state().fault = Some(Fault::Down);
    let urls = [format!("ldap://{}", other.plain), format!("ldap://{}", down.plain), secure];
    let authorities = [&corp.server.authority];
    corp.change(json!({"urls": urls, "ca_certificates": authorities, "bind_password": READER_PASSWORD, "users_filter": null})).await;
    for _ in 0..2 {
        corp.sign_in("ann").await.is(200);
    }
    assert_eq!((other.state().connections, down.state().connections), (1, 1));
}

#[tokio::test]
async fn a_replica_that_binds_but_cannot_search_is_passed_over() {
    let (corp, busy) = (Corp::open_ldap(1).await, Server::start(false).await);
    corp.server.add_user("ann");
    busy.state().fault = Some(Fault::Busy);
    let urls = [busy.plain, corp.server.plain].map(|address| format!("ldap://{address}"));
    corp.change(json!({"urls": urls, "bind_password": READER_PASSWORD})).await;
    corp.sign_in("ann").await.is(200);
}

#[tokio::test]
async fn a_configuration_moves_a_provider_only_with_its_password() {
    let corp = Corp::open_ldap(1).await;
    corp.server.add_user("ann");
    let mut provider = corp.settings();
    provider.as_object_mut().unwrap().remove("id");
    provider["urls"] = json!([format!("ldaps://{}", corp.server.secure)]);
    provider["ca_certificates"] = json!([corp.server.authority]);
    let apply = async |provider: &Value| {
        let body = json!({"config": {"version": 1, "identity_providers": {"corp": provider}}});
        corp.send("POST", "/config/apply", body).await
    };
    let mut without = provider.clone();
    without.as_object_mut().unwrap().remove("bind_password");
    apply(&without).await.says(422, "invalid_config");
    apply(&provider).await.is(200);
    corp.sign_in("ann").await.is(200);
    for same in [&provider, &without] {
        assert_eq!(apply(same).await.is(200).json["changes"], json!([]));
    }
}

#[tokio::test]
async fn the_console_adds_a_provider_and_confirms_a_held_sync() {
    let corp = Corp::active_directory(1).await;
    corp.call("DELETE", PROVIDER).await.is(204);
    let names = ["a", "b", "c", "d", "e", "f", "g"];
    for name in names {
        corp.server.add_user(name);
    }
    let mut ada = Visitor::enter(&corp.cluster, &corp.account, &corp.account.email).await;
    let form = ada.get("/new-identity-provider?type=ldap").await.form("/ldap").with(&[
        ("id", "corp"),
        ("urls", &format!("ldaps://{}", corp.server.secure)),
        ("ca_certificates", &corp.server.authority),
        ("bind_dn", READER),
        ("bind_password", READER_PASSWORD),
        ("users_base", BASE),
    ]);
    form.clone().with(&[("users_filter", "(a")]).submit(&mut ada).await.answers(422, "is not a filter");
    let page = form.submit(&mut ada).await.says("Not synced yet");
    assert!(!page.text.contains("Redirect URI") && !page.text.contains("hunter2"));
    ada.post(&format!("{PROVIDER}/test"), &[]).await.says("Found 7 users");
    let edit = ada.get(&format!("{PROVIDER}/edit")).await.form("/edit");
    edit.with(&[("sync_minutes", "0")]).submit(&mut ada).await.says("Only on request");
    let edit = ada.get(&format!("{PROVIDER}/edit")).await.form("/edit");
    edit.with(&[("given_name_attribute", "cn")]).submit(&mut ada).await.says("was saved");
    assert_eq!(corp.get(PROVIDER).await["attributes"], json!({"given_name": "cn"}));
    for (button, result) in [("dry-run", "Nothing was changed"), ("sync", "7 found, 7 created")] {
        ada.post(&format!("{PROVIDER}/{button}"), &[]).await.says("has started");
        corp.finished().await;
        ada.get(PROVIDER).await.says(result);
    }
    let user = corp.get("/users/a").await["id"].as_str().unwrap().to_owned();
    ada.get(&format!("/users/{user}")).await.says("/identity-providers/corp");

    for name in &names[1..] {
        corp.server.remove(name);
    }
    corp.sync(json!({})).await;
    ada.get("").await.says("The sync of Company directory is held");
    ada.get(PROVIDER).await.says("6 users are missing");
    ada.get(&format!("{PROVIDER}/confirm-sync")).await.form("/confirm-sync").submit(&mut ada).await;
    assert_eq!(corp.finished().await["counts"]["users_disabled"], 6);
}

#[tokio::test]
async fn options_are_patched_configured_and_restored_to_their_defaults() {
    let corp = Corp::active_directory(1).await;
    let mut defaults = corp.get(PROVIDER).await;
    defaults["poll_seconds"] = json!(30);
    let options = json!({
        "poll_seconds": 0, "max_sync_age_minutes": 30, "follow_all_nesting": true, "change_passwords": true,
        "user_attributes": {"department": "department", "sshPublicKey": "altSecurityIdentities[]"},
        "password_url": "https://passwords.stories.test/reset?from=sso", "assume_strict_lockout": true,
    });
    let options = options.as_object().unwrap();
    let mut provider = corp.settings();
    provider.as_object_mut().unwrap().remove("id");
    let apply = async |provider: &Value| {
        let body = json!({"config": {"version": 1, "identity_providers": {"corp": provider}}});
        corp.send("POST", "/config/apply", body).await.is(200).json["changes"].clone()
    };
    apply(&provider).await;
    assert_eq!(apply(&provider).await, json!([]));

    provider.as_object_mut().unwrap().extend(options.clone());
    provider["user_attributes"]["sshPublicKey"] = json!("altSecurityIdentities");
    assert_ne!(apply(&provider).await, json!([]));
    assert_eq!(apply(&provider).await, json!([]));
    let shown = corp.get(PROVIDER).await;
    assert!(options.iter().all(|(name, value)| shown[name] == *value), "{shown}");

    for minutes in [0, 16] {
        let rejected = corp.send("PATCH", PROVIDER, json!({"sync_minutes": minutes})).await.is(400);
        assert_eq!(rejected.json["field"], "max_sync_age_minutes");
    }
    corp.change(json!({"sync_minutes": 60, "max_sync_age_minutes": 120})).await;
    assert_eq!(corp.get(PROVIDER).await["poll_seconds"], 0);

    corp.change(options.keys().map(|name| (name.clone(), Value::Null)).collect()).await;
    let shown = corp.get(PROVIDER).await;
    assert!(options.keys().all(|name| shown[name] == defaults[name]), "{shown}");
    assert_eq!((&shown["poll_seconds"], &shown["follow_all_nesting"]), (&json!(30), &json!(false)));
}

#[tokio::test]
async fn the_console_suggests_the_defaults_that_fit_the_server() {
    let corp = Corp::open_ldap(1).await;
    let mut ada = Visitor::enter(&corp.cluster, &corp.account, &corp.account.email).await;
    let url = format!("ldap://{}", corp.server.plain);
    for (preset, is_windows) in [("active_directory", true), ("openldap", false)] {
        let form = ada.get("/new-identity-provider?type=ldap").await.form("/ldap").with(&[
            ("id", preset),
            ("preset", preset),
            ("urls", &url),
            ("users_base", BASE),
            ("user_attributes", "team = ou[]\r\ntitle=title"),
        ]);
        form.clone().with(&[("user_attributes", "team")]).submit(&mut ada).await.answers(422, "each line");
        form.submit(&mut ada).await.says("team, title");

        let path = format!("/identity-providers/{preset}");
        ada.get(&format!("{path}/edit")).await.form("/edit").submit(&mut ada).await.says("was saved");
        let shown = corp.get(&path).await;
        assert_eq!(shown["user_attributes"], json!({"team": "ou[]", "title": "title"}));
        assert_eq!(shown["groups_filter"].as_str().unwrap().contains("groupType"), is_windows);
        assert!(shown["change_passwords"] == is_windows && shown["follow_all_nesting"] == true, "{shown}");
        assert_eq!(shown["assume_strict_lockout"], is_windows);
    }
}

#[tokio::test]
async fn the_console_edits_the_attributes_that_the_provider_does_not_map() {
    let corp = Corp::open_ldap(1).await;
    corp.change(json!({"user_attributes": {"department": "ou"}})).await;
    corp.server.add_user("ann");
    corp.sync(json!({})).await;
    let user = format!("/users/{}", corp.get("/users/ann").await["id"].as_str().unwrap());
    let mut ada = Visitor::enter(&corp.cluster, &corp.account, &corp.account.email).await;
    ada.get(&user).await.says("From the directory").says("Edit attributes");

    for (name, status, text) in [("department", 422, "Nothing was saved"), ("desk", 200, "were saved")] {
        let page = ada.get(&format!("{user}/attributes")).await.says("come from the directory");
        let form = page.form("/attributes").with(&[("attributes.1.name", name), ("attributes.1.value", "7")]);
        form.submit(&mut ada).await.answers(status, text);
    }
}
