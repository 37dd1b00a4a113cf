//! Which entry a login means, and whether its account and its password count.

use serde_json::{Value, json};
use support::harness::NEW_PASSWORD;

use super::server::{Fault, dn};
use super::{Corp, PROVIDER, add_users};

/// A time as Active Directory writes it.
fn minutes_ago(corp: &Corp, minutes: u64) -> String {
    let now = corp.cluster.nodes[0].cluster().wall_time().0 / 1_000;
    ((now + 11_644_473_600 - minutes * 60) * 10_000_000).to_string()
}

#[tokio::test]
async fn the_password_from_before_a_reset_is_not_migrated() {
    let corp = Corp::active_directory(1).await;
    corp.change(json!({"migrate_passwords": true})).await;
    corp.server.add_user("ann");
    corp.server.add_user("bob");
    corp.sign_in("ann").await.is(200);

    // The server still accepts the old password.
    corp.server.set("ann", "pwdLastSet", &[&minutes_ago(&corp, 61)]);
    corp.sync(json!({})).await;
    corp.sign_in("ann").await.is(200);
    corp.server.set("ann", "userPassword", &[NEW_PASSWORD]);
    corp.sign_in("ann").await.is(401);
    corp.try_password("ann", NEW_PASSWORD).await.is(200);

    // Its age is unknown, and then known.
    corp.server.set("bob", "pwdLastSet", &[]);
    for status in [503, 200] {
        corp.sign_in("bob").await.is(200);
        corp.server.state().fault = Some(Fault::Down);
        corp.sign_in("bob").await.is(status);
        corp.server.state().fault = None;
        corp.server.set("bob", "pwdLastSet", &[&minutes_ago(&corp, 121)]);
    }
}

#[tokio::test]
async fn whatever_ppolicy_takes_for_a_closed_account_disables_the_user() {
    let cases = [
        ("pwdAccountLockedTime", "000001010000Z", "disabled"),
        ("pwdAccountLockedTime", "00000101000000Z", "disabled"),
        ("pwdAccountLockedTime", "19700101000000Z", "disabled"),
        ("pwdAccountLockedTime", "20200101000000Z", "active"),
        ("pwdEndTime", "20200101000000Z", "disabled"),
        ("pwdEndTime", "000001010000Z", "disabled"),
        ("pwdEndTime", "soon", "disabled"),
        ("pwdEndTime", "2999010100+01", "active"),
        ("pwdEndTime", "99991231235959.9Z", "active"),
        ("pwdStartTime", "29990101000000Z", "disabled"),
        ("pwdStartTime", "202001010000-0530", "active"),
    ];
    let corp = Corp::open_ldap(1).await;
    let names = add_users(&corp, cases.len());
    corp.sync(json!({})).await;
    for (name, (attribute, value, _)) in names.iter().zip(cases) {
        corp.server.set(name, attribute, &[value]);
    }
    corp.sync(json!({})).await;
    for (name, (attribute, value, status)) in names.iter().zip(cases) {
        assert_eq!(corp.status(name).await, status, "{attribute}: {value}");
    }
}

#[tokio::test]
async fn a_successor_signs_in_with_the_address_of_disabled_entries() {
    let corp = Corp::active_directory(1).await;
    for name in ["first", "second", "third"] {
        corp.server.add_user(name);
        corp.server.set(name, "mail", &["desk@corp.test"]);
        assert_eq!(corp.me(&corp.token("desk@corp.test").await).await.json["name"], name);
        assert_eq!(corp.get(&format!("/users/{name}")).await["email"], "desk@corp.test");
        corp.server.set(name, "userAccountControl", &["514"]);
    }
    corp.sign_in("desk@corp.test").await.is(401);
    assert_eq!(corp.status("third").await, "disabled");
}

#[tokio::test]
async fn the_second_entry_with_an_address_gets_a_user_without_one() {
    let corp = Corp::active_directory(1).await;
    for name in ["ada", "ada-admin", "ada-test"] {
        corp.server.add_user(name);
        corp.server.set(name, "mail", &["ada@corp.test"]);
    }
    corp.sign_in("ada").await.is(200);
    assert_eq!(corp.me(&corp.token("ada-admin").await).await.json["email"], Value::Null);

    let reason = "another user has its email address";
    let skipped =
        json!([{"dn": dn("ada-admin"), "reason": reason}, {"dn": dn("ada-test"), "reason": reason}]);
    for options in [json!({"dry_run": true}), json!({})] {
        let run = corp.sync(options).await;
        assert_eq!((&run["counts"]["users_created"], &run["skipped"]), (&json!(1), &skipped));
    }

    // The address says whom it means only if it is somebody's login too.
    corp.sign_in("ada@corp.test").await.is(401);
    corp.server.set("ada", "userPrincipalName", &["ada@corp.test"]);
    assert_eq!(corp.me(&corp.token("ada@corp.test").await).await.json["name"], "ada");
}

#[tokio::test]
async fn the_form_with_a_domain_works_with_any_login_attribute() {
    let corp = Corp::active_directory(1).await;
    corp.change(json!({"attributes": {"login": "userPrincipalName"}})).await;
    corp.server.add_user("ann");
    corp.server.set("ann", "userPrincipalName", &["ann.lee@ad.corp.test"]);
    corp.sign_in("CORP\\ann").await.is(200);
}

#[tokio::test]
async fn a_binary_id_links_users_and_groups() {
    let corp = Corp::active_directory(1).await;
    corp.call("DELETE", PROVIDER).await.is(204);
    let mut settings = corp.settings();
    settings["attributes"] = json!({"id": "objectSid"});
    corp.send("POST", "/identity-providers", settings).await.is(201);
    corp.server.add_user("ann");
    corp.server.add_group("team", &["ann"]);
    assert_eq!(corp.sync(json!({})).await["counts"]["members_added"], 1);

    // The old user is found by that ID, and so is renamed and not disabled.
    corp.server.set("ann", "sAMAccountName", &["anna"]);
    corp.server.add_user("successor");
    corp.server.set("successor", "sAMAccountName", &["ann"]);
    corp.sign_in("ann").await.is(200);
    assert_eq!(corp.status("anna").await, "active");
}
