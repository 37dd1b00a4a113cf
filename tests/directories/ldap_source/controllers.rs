//! Several servers of one directory, of which one lags or fails.

use std::sync::Arc;

use conclave_ldap::Request;
use futures_util::future::join_all;
use serde_json::json;

use super::server::{Fault, PASSWORD, READER_PASSWORD, Server, dn};
use super::{Corp, PROVIDER, add_users, counts};

/// Lists a copy of the server as the second URL.
async fn add_replica(corp: &Corp) -> Arc<Server> {
    let replica = Server::start(corp.server.is_active_directory).await;
    replica.replicate_from(&corp.server);
    let urls = [&corp.server, &replica].map(|server| format!("ldap://{}", server.plain));
    corp.change(json!({"urls": urls, "bind_password": READER_PASSWORD})).await;
    replica
}

#[tokio::test]
async fn a_controller_that_lags_undoes_nothing_until_it_has_replicated() {
    let corp = Corp::active_directory(1).await;
    for name in ["leaver", "deleted", "ann"] {
        corp.server.add_user(name);
    }
    corp.server.add_group("admins", &["ann"]);
    corp.server.add_group("guests", &[]);
    corp.sync(json!({})).await;
    let replica = add_replica(&corp).await;

    corp.server.set("leaver", "userAccountControl", &["514"]);
    corp.server.remove("deleted");
    corp.server.add_user("newcomer");
    corp.server.set("ann", "mail", &["new@corp.test"]);
    corp.server.set_members("admins", &[]);
    corp.server.set_members("guests", &["ann"]);
    corp.server.set("guests", "cn", &["visitors"]);
    corp.sync(json!({})).await;
    let newcomer = corp.token("newcomer").await;

    corp.server.state().fault = Some(Fault::Down);
    for name in ["leaver", "deleted"] {
        assert_ne!(corp.sign_in(name).await.status, 200);
    }
    corp.sign_in("ann").await.is(200);
    let run = corp.sync(json!({})).await;
    assert!(run["state"] == "held" && run["warning"].as_str().unwrap().contains("may lag"), "{run}");
    assert_eq!([corp.status("leaver").await, corp.status("deleted").await], ["disabled", "disabled"]);
    corp.me(&newcomer).await.is(200);
    assert_eq!(corp.groups_of("ann").await, ["visitors"]);
    assert_eq!(corp.get("/users/ann").await["email"], "new@corp.test");

    replica.replicate_from(&corp.server);
    replica.set("leaver", "userAccountControl", &["512"]);
    replica.remove("newcomer");
    assert_eq!(corp.sync(json!({})).await["state"], "done");
    assert_eq!([corp.status("leaver").await, corp.status("newcomer").await], ["active", "disabled"]);

    // Now it is the first one that lags.
    corp.server.state().fault = None;
    corp.sync(json!({})).await;
    assert_eq!([corp.status("leaver").await, corp.status("newcomer").await], ["active", "disabled"]);
}

#[tokio::test]
async fn a_replica_without_metadata_may_change_what_it_has_agreed_with() {
    let corp = Corp::open_ldap(1).await;
    add_users(&corp, 3);
    corp.server.add_group("team", &["user0", "user1"]);
    let replica = add_replica(&corp).await;
    corp.server.set_members("team", &["user0"]);
    corp.sync(json!({})).await;
    corp.server.set("user2", "pwdAccountLockedTime", &["000001010000Z"]);
    corp.sync(json!({})).await;

    corp.server.state().fault = Some(Fault::Down);
    assert_eq!(corp.sync(json!({})).await["state"], "done");
    replica.set_members("team", &["user1"]);
    assert_eq!(counts(&corp.sync(json!({})).await)["members_removed"], 1);
    assert_eq!(corp.groups_of("user1").await, [""; 0]);

    assert_eq!(corp.sync(json!({"confirm": true})).await["state"], "done");
    assert_eq!(corp.groups_of("user1").await, [""; 0]);
    assert_eq!(corp.sync(json!({})).await["skipped"][0]["dn"], dn("user2"));
    assert_eq!(corp.status("user2").await, "disabled");

    replica.set_members("team", &[]);
    corp.sync(json!({})).await;
    replica.set_members("team", &["user1"]);
    corp.sync(json!({})).await;
    assert_eq!(corp.groups_of("user1").await, ["team"]);
}

#[tokio::test]
async fn a_confirmation_at_a_server_that_may_lag_only_removes_access() {
    let corp = Corp::open_ldap(1).await;
    add_users(&corp, 2);
    corp.server.add_group("old", &["user0", "user1"]);
    corp.server.add_group("new", &["user1"]);
    let _replica = add_replica(&corp).await;
    corp.server.set_members("old", &["user1"]);
    corp.server.set_members("new", &["user0", "user1"]);
    corp.server.set("user0", "sn", &["Married"]);
    corp.sync(json!({})).await;

    corp.server.state().fault = Some(Fault::Down);
    for request in [json!({"confirm": true}), json!({})] {
        assert_eq!(corp.sync(request).await["state"], "held");
        assert_eq!(corp.groups_of("user0").await, [""; 0]);
        assert_eq!(corp.get("/users/user0").await["last_name"], "Married");
    }

    // The first server may just as well be the one that lags.
    corp.server.state().fault = None;
    corp.sync(json!({})).await;
    assert_eq!(corp.groups_of("user0").await, [""; 0]);
}

#[tokio::test]
async fn a_controller_that_lags_still_disables_and_gets_no_replaced_password() {
    let corp = Corp::active_directory(1).await;
    add_users(&corp, 2);
    let replica = add_replica(&corp).await;
    corp.server.set("user0", "userPassword", &["a new one"]);
    corp.server.set("user0", "pwdLastSet", &["133000000000000000"]);
    corp.sync(json!({})).await;

    corp.server.state().fault = Some(Fault::Down);
    corp.sign_in("user0").await.is(503);
    assert_eq!(replica.state().binds, [""; 0]);

    replica.set("user1", "userAccountControl", &["514"]);
    corp.sync(json!({})).await;
    corp.server.state().fault = None;
    corp.sync(json!({})).await;
    assert_eq!(corp.status("user1").await, "disabled");
}

#[tokio::test]
async fn a_whole_sign_in_and_a_whole_sync_fail_over() {
    let corp = Corp::active_directory(1).await;
    corp.server.add_user("ann");
    let _replica = add_replica(&corp).await;

    corp.server.state().fault = Some(Fault::BusyForUsers);
    corp.sign_in("ann").await.is(200);
    assert_eq!(corp.sync(json!({})).await["state"], "done");
}

#[tokio::test]
async fn a_sign_in_leaves_a_server_that_hangs_after_the_bind() {
    let corp = Corp::open_ldap(1).await;
    corp.server.add_user("ann");
    let _replica = add_replica(&corp).await;

    let search = corp.server.delay(|request| matches!(request, Request::Search(_)));
    let (held, response) = tokio::join!(search, corp.sign_in("ann"));
    response.is(200);
    drop(held);
}

#[tokio::test]
async fn visitors_cannot_lock_the_service_account() {
    let corp = Corp::active_directory(3).await;
    corp.server.add_user("ann");
    corp.change(json!({"bind_password": "mistyped"})).await;

    for response in
        join_all((0..12).map(|number| corp.sign_in(["ann", "nobody", "other", "more"][number % 4]))).await
    {
        response.is(503);
    }
    assert!(corp.server.state().reader_binds <= 3, "at most one for each node");
    for _ in 0..5 {
        assert_eq!(corp.call("POST", &format!("{PROVIDER}/test")).await.is(200).json["ok"], false);
    }
    assert!(corp.sync(json!({})).await["error"].as_str().unwrap().contains("enter `bind_password` again"));
    assert_eq!(corp.server.state().reader_binds, 3);

    corp.change(json!({"bind_password": READER_PASSWORD})).await;
    corp.sign_in("ann").await.is(200);
}

#[tokio::test]
async fn the_test_reads_only_a_sample_from_a_server_that_ignores_size_limits() {
    let corp = Corp::active_directory(1).await;
    add_users(&corp, 150);
    corp.server.state().fault = Some(Fault::NoSizeLimit);

    assert_eq!(corp.call("POST", &format!("{PROVIDER}/test")).await.is(200).json["ok"], true);
    assert!(corp.server.state().sent_entries <= 105);
}

#[tokio::test]
async fn no_member_is_lost_when_the_list_shifts_between_two_ranges() {
    let corp = Corp::active_directory(1).await;
    let names = add_users(&corp, 10);
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    corp.server.add_group("vpn", &names);
    corp.sync(json!({})).await;

    let first_range = corp.server.delay(|request| matches!(request, Request::Search(search) if search.attributes.iter().any(|name| name == "member")));
    corp.call("POST", &format!("{PROVIDER}/sync")).await.is(202);
    let response = first_range.await.unwrap();
    corp.server.set_members("vpn", &names[1..]);
    drop(response);

    assert_eq!(corp.finished().await["counts"]["members_removed"], 0);
    assert_eq!(corp.groups_of("user4").await, ["vpn"]);
}

#[tokio::test]
async fn the_loss_of_many_memberships_is_held_and_named() {
    let corp = Corp::active_directory(1).await;
    let names = add_users(&corp, 8);
    corp.server.add_group("staff", &names.iter().map(String::as_str).collect::<Vec<_>>());
    corp.server.add_group("wiki", &["staff", "user7"]);
    corp.server.add_group("admins", &["user0"]);
    corp.sync(json!({})).await;

    corp.server.set_members("admins", &[]);
    corp.change(json!({"groups_filter": "(|(cn=wiki)(cn=admins))"})).await;
    let run = corp.sync(json!({})).await;
    assert_eq!(run["state"], "held");
    assert_eq!(run["warning"], "16 of 17 memberships would be removed.");
    assert_eq!(run["counts"]["members_removed"], 1);
    assert_eq!(run["shrinking_groups"][1]["name"], "wiki");
    corp.sign_in("user0").await.is(200);
    assert_eq!(corp.groups_of("user0").await, ["staff", "wiki"]);

    assert_eq!(corp.sync(json!({"confirm": true})).await["counts"]["members_removed"], 15);
}

#[tokio::test]
async fn a_dry_run_names_whom_it_would_disable() {
    let corp = Corp::active_directory(1).await;
    add_users(&corp, 3);
    corp.sync(json!({})).await;
    corp.server.set("user0", "userAccountControl", &["514"]);
    corp.server.remove("user1");

    let run = corp.sync(json!({"dry_run": true})).await;
    assert_eq!([&run["disabled_users"][0]["login"], &run["missing_users"][0]["login"]], ["user0", "user1"]);
    assert_eq!(corp.status("user1").await, "active");
}

#[tokio::test]
async fn a_leaver_whom_a_lost_controller_has_shown_holds_no_sync() {
    let corp = Corp::active_directory(1).await;
    add_users(&corp, 1);
    corp.server.add_group("team", &["user0"]);
    corp.sync(json!({})).await;
    let replica = add_replica(&corp).await;
    corp.server.set("user0", "userAccountControl", &["514"]);
    corp.server.set_members("team", &[]);
    corp.sync(json!({})).await;

    corp.server.state().fault = Some(Fault::Down);
    let former: &[&str] = &["user0"];
    for (flags, team, status) in [
        ("512", former, "disabled"),
        ("514", former, "disabled"),
        // She would get her former group back.
        ("512", former, "disabled"),
        ("514", &[], "disabled"),
        ("512", &[], "active"),
    ] {
        replica.set_members("team", team);
        replica.set("user0", "userAccountControl", &[flags]);
        assert_eq!(corp.sync(json!({})).await["state"], "done");
        assert_eq!(corp.status("user0").await, status);
    }
}

#[tokio::test]
async fn a_bind_that_hangs_at_one_server_does_not_keep_sign_ins_from_the_other() {
    let corp = Corp::open_ldap(1).await;
    corp.server.add_user("ann");
    let _replica = add_replica(&corp).await;
    let _pause = corp.server.pause.write().await;

    let path = format!("{PROVIDER}/test");
    let (_, response) = tokio::join!(corp.call("POST", &path), corp.sign_in("ann"));
    response.is(200);
}

#[tokio::test]
async fn a_changed_first_password_does_not_come_back_from_a_controller_that_lags() {
    let corp = Corp::active_directory(1).await;
    corp.server.add_user("ann");
    corp.server.set("ann", "pwdLastSet", &["0"]);
    let replica = Server::start(true).await;
    replica.replicate_from(&corp.server);
    corp.change(json!({
        "urls": [format!("ldaps://{}", corp.server.secure), format!("ldaps://{}", replica.secure)],
        "ca_certificates": [&corp.server.certificate, &replica.certificate],
        "bind_password": READER_PASSWORD, "change_passwords": true,
    }))
    .await;
    corp.sync(json!({})).await;
    replica.replicate_from(&corp.server);

    let change = json!({"login": "ann", "current_password": PASSWORD, "new_password": "Another kettle 7"});
    corp.cluster.post(0, corp.account.at("/password")).json(&change).await.is(204);
    let token = corp.try_password("ann", "Another kettle 7").await.is(200).text("access_token");

    corp.server.state().fault = Some(Fault::Down);
    corp.sign_in("ann").await.is(503);
    corp.sync(json!({})).await;
    corp.me(&token).await.is(200);
}
