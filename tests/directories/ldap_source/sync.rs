//! The sync.

use std::sync::Arc;
use std::time::Duration;

use conclave_ldap::{Request, ResultCode};
use serde_json::json;
use support::clock::Forward;
use support::harness::{self, Own, TEST_TIMEOUT, eventually};
use tokio::time::Instant;

use super::server::{Fault, dn};
use super::{Corp, PROVIDER, SETTINGS, add_users, counts};
use crate::provisioning::Wiki;

#[tokio::test]
async fn groups_are_flattened_across_cycles_ranges_and_batches() {
    let corp = Corp::active_directory(1).await;
    let names = add_users(&corp, 130);
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    corp.server.add_group("Domain Users", &[]);
    corp.server.add_group("large", &[&names[..110], &["loop", "nobody"]].concat());
    corp.server.add_group("loop", &["large", "user120"]);
    corp.server.add_group("left", &["shared"]);
    corp.server.add_group("right", &["shared", "right"]);
    corp.server.add_group("shared", &["user129"]);
    let all =
        json!({"users": 130, "users_created": 130, "groups": 6, "groups_created": 6, "members_added": 355});
    assert_eq!(counts(&corp.sync(json!({"dry_run": true})).await), all);
    corp.call("GET", "/users/user0").await.is(404);
    assert_eq!(counts(&corp.sync(json!({})).await), all);
    assert_eq!(corp.groups_of("user109").await, ["Domain Users", "large", "loop"]);
    assert_eq!(corp.groups_of("user129").await, ["Domain Users", "left", "right", "shared"]);

    // A sign-in asks in the other direction, and agrees.
    for name in ["user109", "user120", "user129"] {
        corp.sign_in(name).await.is(200);
    }
    assert_eq!(counts(&corp.sync(json!({})).await), json!({"users": 130, "groups": 6}));

    // The successor of a group gets its name, and nothing else.
    let old = corp.get("/groups?name=shared").await["items"][0]["id"].as_str().unwrap().to_owned();
    corp.server.remove("shared");
    corp.server.add_group("shared", &["user128"]);
    corp.server.set("user1", "userAccountControl", &["514"]);
    corp.server.set("user2", "accountExpires", &["130000000000000000"]);
    assert_eq!(corp.sync(json!({})).await["counts"]["users_disabled"], 2);
    assert_eq!(corp.get(&format!("/groups/{old}")).await["name"], format!("former-{old}"));
    assert_eq!(corp.groups_of("user129").await, ["Domain Users"]);
    assert_eq!(corp.groups_of("user128").await, ["Domain Users", "left", "right", "shared"]);
}

#[tokio::test]
async fn nobody_is_missing_from_a_partial_listing_and_many_are_held() {
    let corp = Corp::open_ldap(1).await;
    let names = add_users(&corp, 12);
    corp.server.add_group("team", &["user0", "user11"]);
    corp.sync(json!({})).await;
    let token = corp.token("user0").await;
    for code in [ResultCode::SIZE_LIMIT_EXCEEDED, ResultCode::REFERRAL] {
        corp.server.state().fault = Some(Fault::Cut(code));
        let run = corp.sync(json!({"confirm": true})).await;
        assert!(run["state"] == "failed" && run["error"].as_str().unwrap().contains(code.name()), "{run}");
    }
    corp.server.state().fault = None;

    for name in &names[..6] {
        corp.server.set(name, "objectClass", &["device"]);
    }
    corp.server.set("user6", "pwdAccountLockedTime", &["000001010000Z"]);
    corp.server.set("user7", "pwdAccountLockedTime", &["20260101000000Z"]);
    let run = corp.sync(json!({})).await;
    assert_eq!(run["state"], "held");
    assert_eq!(counts(&run), json!({"users": 6, "users_missing": 6, "users_disabled": 1, "groups": 1}));
    assert_eq!([corp.status("user6").await, corp.status("user7").await], ["disabled", "active"]);
    assert!(corp.records("identity-provider.sync").await.contains(&"held: 6 users are missing".to_owned()));
    // The sign-in of a successor confirms nothing.
    corp.server.add_user("successor");
    corp.server.set("successor", "uid", &["user0"]);
    corp.sign_in("user0").await.is(401);
    corp.server.remove("successor");
    corp.me(&token).await.is(200);

    assert_eq!(corp.sync(json!({"confirm": true})).await["counts"]["users_disabled"], 6);
    corp.me(&token).await.is(401);

    // Each side lifts only its own disabling.
    corp.call("POST", "/users/user1/disable").await.is(200);
    for name in &names[..6] {
        corp.server.set(name, "objectClass", &["inetOrgPerson"]);
    }
    corp.sync(json!({})).await;
    assert_eq!([corp.status("user0").await, corp.status("user1").await], ["active", "disabled"]);
    assert_eq!(corp.groups_of("user0").await, ["team"]);
}

#[tokio::test]
async fn local_users_and_groups_are_never_taken_over_by_name() {
    let corp = Corp::open_ldap(1).await;
    corp.account.role(&corp.cluster, "iam", &["iam:*"]).await;
    for (name, email, roles) in [
        ("ann", "a@other.test", json!([])),
        ("robert", "bob@corp.test", json!([])),
        ("boss", "cat@corp.test", json!(["iam"])),
    ] {
        let user = json!({"name": name, "email": email, "password": harness::PASSWORD, "roles": roles});
        corp.send("POST", "/users", user).await.is(201);
    }
    let team = corp.send("POST", "/groups", json!({"name": "team"})).await.is(201).text("id");
    for name in ["ann", "bob", "cat", "nameless"] {
        corp.server.add_user(name);
    }
    corp.server.set("nameless", "uid", &[]);
    corp.server.add_group("team", &["ann", "bob"]);
    let skipped = json!([
        {"dn": dn("nameless"), "reason": "it has no valid `uid`, or `bind_dn` may not read it"},
        {"dn": dn("ann"), "reason": "another user has its username"},
        {"dn": dn("bob"), "reason": "another user has its email address"},
        {"dn": dn("cat"), "reason": "another user has its email address"},
        {"dn": dn("team"), "reason": "another group has its name"},
    ]);
    assert_eq!(corp.sync(json!({})).await["skipped"], skipped);
    corp.sign_in("bob").await.is(401);

    corp.change(json!({"link": "verified-email", "domains": ["corp.test"]})).await;
    for path in ["/users/ann".to_owned(), format!("/groups/{team}")] {
        corp.send("PUT", &format!("{path}/managed-by"), json!({"directory": "corp"})).await.is(200);
    }
    let run = corp.sync(json!({})).await;
    assert!(run["skipped"][1]["reason"].as_str().unwrap().contains("administrator"), "{run}");
    for name in ["ann", "bob"] {
        corp.try_password(name, harness::PASSWORD).await.is(401);
        assert_eq!(corp.me(&corp.token(name).await).await.json["email_verified"], true);
        assert_eq!(corp.get(&format!("/users/{name}/groups")).await["items"][0]["id"], team);
    }
    corp.try_password("boss", harness::PASSWORD).await.is(200);
    assert_eq!(corp.get("/directories").await["items"], json!([]));
}

#[tokio::test]
async fn a_new_leader_finishes_the_sync_and_a_restore_revives_no_leaver() {
    let corp = Corp::open_ldap(3).await;
    add_users(&corp, 4);
    let pause = corp.server.pause.write().await;
    corp.call("POST", &format!("{PROVIDER}/sync")).await.is(202);
    eventually("a connection", async || (corp.server.state().connections == 1).then_some(())).await;
    let leader = corp.cluster.nodes[corp.cluster.leader().await].cluster();
    leader.transfer_leader(None, Instant::now() + TEST_TIMEOUT).await.unwrap();
    eventually("the next leader's", async || (corp.server.state().connections > 1).then_some(())).await;
    drop(pause);
    assert_eq!(corp.finished().await["state"], "done");
    assert_eq!(corp.records("user.create").await.iter().filter(|cause| *cause == "ldap").count(), 4);

    let path = format!("/v1/cluster/backup?account={}", corp.account.id);
    let backup = corp.cluster.get(0, path).by(&corp.operator).await.is(200).body;
    corp.server.remove("user0");
    corp.server.add_user("late");
    corp.sync(json!({})).await;
    let path = format!("/v1/cluster/accounts/{}/restore", corp.account.id);
    corp.cluster.post(1, path).by(&corp.operator).body(backup).await.is(200);
    assert_eq!(corp.status("user0").await, "disabled");
    corp.sign_in("user1").await.is(200);
    assert_eq!(counts(&corp.sync(json!({})).await), json!({"users": 4, "users_created": 1}));
}

#[tokio::test]
async fn the_schedule_syncs_and_a_lost_group_revokes_access() {
    let clock = Arc::new(Forward::default());
    let corp = Corp::on(Own::start_by_with(1, &clock, SETTINGS).await, false).await;
    corp.change(json!({"sync_minutes": 5})).await;
    corp.server.add_user("ann");
    corp.server.add_group("team", &["ann"]);
    corp.call("GET", &format!("{PROVIDER}/sync")).await.is(404);
    corp.cluster.pass(&clock, Duration::from_secs(301)).await;
    assert_eq!(corp.finished().await["counts"]["members_added"], 1);

    let team = corp.get("/users/ann/groups").await["items"][0]["id"].clone();
    corp.send("POST", "/clients", json!({"id": "wiki", "name": "Wiki", "access": {"groups": [team]}}))
        .await
        .is(201);
    assert_eq!(corp.get("/clients/wiki/access?user=ann").await["allowed"], true);
    corp.server.remove("team");
    corp.cluster.pass(&clock, Duration::from_secs(301)).await;
    let is_denied =
        async || (corp.get("/clients/wiki/access?user=ann").await["allowed"] == false).then_some(());
    eventually("the next sync", is_denied).await;
}

#[tokio::test]
async fn a_slow_sync_does_not_undo_what_a_sign_in_has_read_since() {
    let corp = Corp::open_ldap(1).await;
    corp.server.add_user("ann");
    corp.server.add_group("admins", &["ann"]);
    corp.server.add_group("guests", &[]);
    corp.sync(json!({})).await;
    let listing = corp.server.delay(|request| matches!(request, Request::Search(search) if search.attributes.iter().any(|name| name == "member")));
    corp.call("POST", &format!("{PROVIDER}/sync")).await.is(202);
    let response = listing.await.unwrap();
    corp.server.set_members("admins", &[]);
    corp.server.set_members("guests", &["ann"]);
    corp.server.set("ann", "mail", &["new@corp.test"]);
    corp.sign_in("ann").await.is(200);
    drop(response);
    assert_eq!(counts(&corp.finished().await), json!({"users": 1, "groups": 2}));
    assert_eq!(corp.groups_of("ann").await, ["guests"]);
}

#[tokio::test]
async fn two_users_swap_their_logins_and_addresses() {
    let corp = Corp::open_ldap(1).await;
    add_users(&corp, 2);
    corp.sync(json!({})).await;
    let first = corp.get("/users/user0").await["id"].clone();
    for (entry, name) in [("user0", "user1"), ("user1", "user0")] {
        corp.server.set(entry, "uid", &[name]);
        corp.server.set(entry, "mail", &[&format!("{name}@corp.test")]);
    }
    assert_eq!(corp.sync(json!({})).await["skipped"], json!([]));
    let user = corp.get("/users/user1").await;
    assert!(user["id"] == first && user["email"] == "user1@corp.test", "{user}");
}

#[tokio::test]
async fn an_entry_that_becomes_unusable_keeps_no_access() {
    let corp = Corp::active_directory(1).await;
    add_users(&corp, 3);
    corp.server.add_group("team", &["user2"]);
    corp.sync(json!({})).await;
    for (entry, attribute) in [("user0", "sAMAccountName"), ("user1", "userAccountControl"), ("team", "cn")] {
        corp.server.set(entry, attribute, &[]);
    }
    assert_eq!(
        counts(&corp.sync(json!({})).await),
        json!({"users": 3, "users_missing": 2, "users_disabled": 2, "groups": 1, "groups_missing": 1, "members_removed": 1, "skipped": 3})
    );
}

#[tokio::test]
async fn many_missing_groups_are_held_while_leavers_are_disabled() {
    let corp = Corp::open_ldap(1).await;
    add_users(&corp, 2);
    for number in 0..6 {
        corp.server.add_group(&format!("group{number}"), &["user0"]);
    }
    corp.sync(json!({})).await;
    corp.change(json!({"groups_filter": "(objectClass=grop)"})).await;
    corp.server.remove("user1");
    let run = corp.sync(json!({})).await;
    assert_eq!(run["state"], "held");
    assert_eq!(
        counts(&run),
        json!({"users": 1, "users_missing": 1, "users_disabled": 1, "groups_missing": 6})
    );
    assert_eq!(corp.sync(json!({"confirm": true})).await["counts"]["members_removed"], 6);
    assert_eq!(corp.sync(json!({})).await["state"], "done");
}

#[tokio::test]
async fn a_leaver_of_the_directory_is_deactivated_in_provisioned_applications() {
    let corp = Corp::open_ldap(1).await;
    let wiki = Wiki::provision(&corp.cluster, &corp.account).await;
    add_users(&corp, 2);
    corp.sync(json!({})).await;
    wiki.await_user("user0", true).await;
    wiki.await_user("user1", true).await;

    corp.server.set("user0", "pwdAccountLockedTime", &["000001010000Z"]);
    corp.sync(json!({})).await;
    wiki.await_user("user0", false).await;
    assert_eq!(wiki.application.is_active("user1"), Some(true));
}
