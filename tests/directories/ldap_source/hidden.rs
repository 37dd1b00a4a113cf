//! Attributes that the service account may not read. Absent is not empty.

use conclave_ldap::{Request, ResultCode, Scope};
use serde_json::{Value, json};
use support::console::Visitor;

use super::server::{Fault, dn};
use super::{Corp, PROVIDER, add_users, counts};

const LOCKED: &str = "000001010000Z";

/// Eight synced users with names. Each is alone in the group with its number.
async fn synced(corp: Corp) -> Corp {
    for (number, name) in add_users(&corp, 8).iter().enumerate() {
        corp.server.set(name, "givenName", &["Given"]);
        corp.server.set(name, "sn", &["Family"]);
        corp.server.add_group(&format!("group{number}"), &[name]);
    }
    assert_eq!(corp.sync(json!({})).await["warning"], Value::Null);
    corp
}

#[track_caller]
fn assert_warns(run: &Value, state: &str, text: &str) {
    assert!(run["state"] == state && run["warning"].as_str().is_some_and(|all| all.contains(text)), "{run}");
    assert_eq!(run["error"], Value::Null);
}

#[tokio::test]
async fn what_all_entries_lose_stays_until_it_is_confirmed() {
    for corp in [Corp::open_ldap(1).await, Corp::active_directory(1).await] {
        let corp = synced(corp).await;
        let before = corp.get("/users/user0").await;
        for attribute in ["member", "mail", "givenName", "sn"] {
            corp.server.hide(attribute, "");
        }

        // The first sign-in comes before any sync has seen it.
        corp.sign_in("user0").await.is(200);
        assert!(corp.last_failure().await.contains("`member`"));
        let run = corp.sync(json!({})).await;
        for attribute in ["`member`", "`mail`", "`givenName`", "`sn` could be read for 8 entries"] {
            assert_warns(&run, "held", attribute);
        }
        assert_eq!(counts(&run), json!({"users": 8, "groups": 8}));
        assert!(
            corp.records("identity-provider.sync")
                .await
                .iter()
                .any(|one| one.starts_with("held: No valid `mail`"))
        );
        corp.sign_in("user0").await.is(200);
        let after = corp.get("/users/user0").await;
        for field in ["email", "first_name", "last_name"] {
            assert!(after[field].is_string() && after[field] == before[field], "{after}");
        }
        assert_eq!(corp.groups_of("user0").await, ["group0"]);

        let run = corp.sync(json!({"confirm": true})).await;
        assert_eq!(counts(&run), json!({"users": 8, "users_updated": 8, "groups": 8, "members_removed": 8}));
        assert_eq!(corp.sync(json!({})).await["state"], "done");
    }
}

#[tokio::test]
async fn what_one_entry_has_deleted_goes() {
    for corp in [Corp::open_ldap(1).await, Corp::active_directory(1).await] {
        let corp = synced(corp).await;
        for number in 0..2 {
            corp.server.set(&format!("user{number}"), "mail", &[]);
            corp.server.set_members(&format!("group{number}"), &[]);
        }

        corp.sign_in("user0").await.is(200);
        assert_eq!(corp.groups_of("user0").await, [""; 0]);
        assert_eq!(corp.get("/users/user0").await["email"], Value::Null);
        let run = corp.sync(json!({})).await;
        assert_eq!(run["state"], "done");
        assert_eq!(counts(&run), json!({"users": 8, "users_updated": 1, "groups": 8, "members_removed": 1}));
        assert_eq!(corp.last_failure().await, "");
    }
}

#[tokio::test]
async fn one_hidden_group_keeps_its_members_also_in_the_groups_around_it() {
    let corp = synced(Corp::open_ldap(1).await).await;
    corp.server.add_group("outer", &["group0", "user1", "user2"]);
    corp.sync(json!({})).await;
    corp.server.hide("member", "group0");
    corp.server.set_members("outer", &["group0", "user2"]);
    corp.server.remove("group3");

    corp.sign_in("user0").await.is(200);
    let run = corp.sync(json!({})).await;
    assert_warns(&run, "held", &dn("group0"));
    assert_eq!(corp.groups_of("user0").await, ["group0", "outer"]);
    assert_eq!(corp.groups_of("user1").await, ["group1"]);
    assert_eq!(corp.groups_of("user3").await, [""; 0]);

    let mut ada = Visitor::enter(&corp.cluster, &corp.account, &corp.account.email).await;
    ada.get(PROVIDER).await.says("the stored memberships stay").says("confirm-sync");
    corp.server.show_all();
    assert_eq!(corp.sync(json!({})).await["state"], "done");
}

#[tokio::test]
async fn a_sign_in_keeps_groups_whose_names_are_hidden() {
    let corp = synced(Corp::open_ldap(1).await).await;
    corp.server.hide("cn", "");
    corp.sign_in("user0").await.is(200);
    assert_eq!(corp.groups_of("user0").await, ["group0"]);
    assert_warns(&corp.sync(json!({})).await, "held", "8 groups are missing");
}

#[tokio::test]
async fn an_invalid_address_replaces_no_valid_one() {
    let corp = synced(Corp::active_directory(1).await).await;
    corp.server.set("user0", "mail", &["at home"]);
    assert_warns(&corp.sync(json!({})).await, "done", &dn("user0"));
    assert_eq!(corp.get("/users/user0").await["email"], "user0@corp.test");
}

#[tokio::test]
async fn a_hidden_lock_enables_nobody() {
    let (open_ldap, windows) = (Corp::open_ldap(1).await, Corp::active_directory(1).await);
    for (corp, attribute, closed, open) in [
        (&open_ldap, "pwdAccountLockedTime", LOCKED, &[][..]),
        (&open_ldap, "pwdEndTime", "20200101000000Z", &[]),
        (&open_ldap, "pwdStartTime", "99990101000000Z", &[]),
        (&windows, "accountExpires", "130000000000000000", &["0"]),
    ] {
        corp.server.add_user(attribute);
        corp.sign_in(attribute).await.is(200);
        corp.server.set(attribute, attribute, &[closed]);
        corp.sync(json!({})).await;

        corp.server.hide(attribute, "");
        corp.sign_in(attribute).await.is(401);
        assert!(corp.last_failure().await.contains(attribute));
        assert_warns(&corp.sync(json!({"confirm": true})).await, "done", "disabled users stay disabled");
        assert_eq!(corp.status(attribute).await, "disabled");

        corp.server.show_all();
        corp.server.set(attribute, attribute, open);
        corp.sign_in(attribute).await.is(200);
    }
}

#[tokio::test]
async fn a_server_without_ppolicy_hides_no_lock() {
    let corp = Corp::open_ldap(1).await;
    corp.server.state().lacks_ppolicy = true;
    corp.server.add_user("ann");
    corp.sync(json!({})).await;
    for (class, status) in [("device", "disabled"), ("inetOrgPerson", "active")] {
        corp.server.set("ann", "objectClass", &[class]);
        assert_eq!(corp.sync(json!({})).await["warning"], Value::Null);
        assert_eq!(corp.status("ann").await, status);
    }
}

#[tokio::test]
async fn a_hidden_primary_group_stays_while_other_groups_go() {
    for (attribute, prefix) in [("primaryGroupID", ""), ("objectSid", "user"), ("objectSid", "Domain")] {
        let corp = Corp::active_directory(1).await;
        add_users(&corp, 3);
        corp.server.add_group("Domain Users", &[]);
        corp.server.add_group("all", &["Domain Users"]);
        corp.server.add_group("team", &["user0", "user1", "user2"]);
        corp.sync(json!({})).await;
        corp.server.hide(attribute, prefix);
        corp.server.set_members("team", &["user2"]);

        corp.sign_in("user0").await.is(200);
        assert_eq!(corp.groups_of("user0").await, ["Domain Users", "all"]);
        assert_warns(&corp.sync(json!({})).await, "held", attribute);
        assert_eq!(corp.groups_of("user1").await, ["Domain Users", "all"]);
    }
}

#[tokio::test]
async fn a_hidden_time_of_the_password_is_named_and_revokes_nothing() {
    for (corp, attribute) in
        [(Corp::open_ldap(1).await, "pwdChangedTime"), (Corp::active_directory(1).await, "pwdLastSet")]
    {
        corp.server.add_user("ann");
        corp.server.set("ann", "pwdChangedTime", &["20200101000000Z"]);
        let token = corp.token("ann").await;

        corp.server.hide(attribute, "");
        let tested = corp.call("POST", &format!("{PROVIDER}/test")).await.is(200);
        assert!(tested.json["ok"] == false && tested.text("detail").contains(attribute), "{tested:?}");
        assert_warns(&corp.sync(json!({})).await, "done", attribute);
        let mut ada = Visitor::enter(&corp.cluster, &corp.account, &corp.account.email).await;
        ada.get("").await.says("cannot read an attribute");

        corp.server.show_all();
        assert_eq!(corp.sync(json!({})).await["warning"], Value::Null);
        corp.me(&token).await.is(200);
    }
}

#[tokio::test]
async fn an_unknown_time_of_the_password_is_compared_with_none() {
    let corp = Corp::active_directory(1).await;
    corp.server.add_user("ann");
    corp.server.hide("pwdLastSet", "");
    let token = corp.token("ann").await;
    corp.server.show_all();
    corp.sync(json!({})).await;
    corp.me(&token).await.is(200);

    corp.server.set("ann", "pwdLastSet", &["0"]);
    corp.sync(json!({})).await;
    corp.me(&token).await.is(401);
    corp.server.hide("pwdLastSet", "");
    assert_eq!(counts(&corp.sync(json!({})).await), json!({"users": 1}));
}

#[tokio::test]
async fn a_held_sync_disables_leavers_whatever_else_their_entries_lack() {
    let corp = Corp::active_directory(1).await;
    let names = add_users(&corp, 12);
    corp.sync(json!({})).await;
    for name in &names[..9] {
        corp.server.set(name, "sAMAccountName", &[]);
    }
    for name in ["user0", "user1", "user9"] {
        corp.server.set(name, "userAccountControl", &["514"]);
    }
    corp.server.set("user9", "mail", &["no address"]);
    corp.server.set("user9", "sn", &["\u{7}"]);
    corp.server.set("user10", "userAccountControl", &[]);
    corp.server.set("user10", "accountExpires", &["130000000000000000"]);

    let run = corp.sync(json!({})).await;
    assert_warns(&run, "held", "7 users are missing");
    for name in ["user0", "user1", "user9", "user10"] {
        assert_eq!(corp.status(name).await, "disabled", "{name}");
    }

    corp.server.set("user2", "userAccountControl", &["514"]);
    corp.sign_in("user2@corp.test").await.is(401);
    assert_eq!([corp.status("user2").await, corp.status("user3").await], ["disabled", "active"]);
}

#[tokio::test]
async fn a_failed_sync_disables_the_leavers_that_it_has_read() {
    let corp = synced(Corp::open_ldap(1).await).await;
    corp.server.set("user0", "pwdAccountLockedTime", &[LOCKED]);
    corp.server.state().fault = Some(Fault::Cut(ResultCode::SIZE_LIMIT_EXCEEDED));
    let run = corp.sync(json!({})).await;
    assert_eq!(run["state"], "failed");
    assert_eq!(counts(&run), json!({"users_disabled": 1}));
}

#[tokio::test]
async fn a_user_who_is_moved_during_the_reading_keeps_all_groups() {
    let corp = Corp::open_ldap(1).await;
    corp.server.add_user("ann");
    corp.server.add_group("team", &["ann"]);
    corp.sync(json!({})).await;
    let move_ann = |from: &str, to: &str| {
        corp.server.rename(from, to);
        corp.server.set_members("team", &[to]);
    };

    let listing = corp
        .server
        .delay(|request| matches!(request, Request::Search(search) if search.scope == Scope::Subtree));
    corp.call("POST", &format!("{PROVIDER}/sync")).await.is(202);
    let response = listing.await.unwrap();
    move_ann("ann", "moved");
    drop(response);
    assert_eq!(counts(&corp.finished().await), json!({"users": 1, "groups": 1}));

    let bind = corp.server.delay(|request| matches!(request, Request::Bind(bind) if bind.dn == dn("moved")));
    let (signed_in, ()) = tokio::join!(corp.sign_in("ann"), async {
        let _response = bind.await.unwrap();
        move_ann("moved", "ann");
    });
    signed_in.is(200);
    assert_eq!(corp.groups_of("ann").await, ["team"]);
}

#[tokio::test]
async fn a_user_who_is_on_no_page_is_not_missing() {
    let corp = synced(Corp::open_ldap(1).await).await;
    let first_page = corp
        .server
        .delay(|request| matches!(request, Request::Search(search) if search.scope == Scope::Subtree));
    corp.call("POST", &format!("{PROVIDER}/sync")).await.is(202);
    let response = first_page.await.unwrap();
    // All later entries move up, one of them onto the page that has been sent.
    corp.server.remove("user0");
    drop(response);
    assert_eq!(counts(&corp.finished().await), json!({"users": 8, "groups": 8}));
}
