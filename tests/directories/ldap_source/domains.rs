//! Several domains, and groups all over one.

use std::sync::Arc;

use serde_json::json;

use super::server::{Fault, Server, dn};
use super::{Corp, counts};

/// Adds the provider `emea`. Both domains have a `jsmith`, and that of `corp` has a user.
async fn add_domain(corp: &Corp) -> Arc<Server> {
    let emea = Server::start(true).await;
    for (server, name) in [(&corp.server, "HQ"), (&emea, "EMEA")] {
        server.state().netbios_name = Some(name);
        server.add_user("jsmith");
        server.add_group("Domain Users", &[]);
    }
    emea.set("jsmith", "mail", &[]);
    emea.set("jsmith", "userPrincipalName", &["jane@emea.test"]);
    corp.sync(json!({})).await;

    let mut settings = corp.settings();
    settings["id"] = json!("emea");
    settings["urls"] = json!([format!("ldap://{}", emea.plain)]);
    corp.send("POST", "/identity-providers", settings).await.is(201);
    emea
}

#[tokio::test]
async fn a_namesake_signs_in_and_her_password_goes_only_to_her_domain() {
    let corp = Corp::active_directory(1).await;
    let emea = add_domain(&corp).await;

    let id = corp.me(&corp.token("emea\\JSmith").await).await.text("id");
    for login in ["jane@emea.test", &format!("user-{id}")] {
        assert_eq!(corp.me(&corp.token(login).await).await.text("id"), id);
    }
    corp.sign_in("OTHER\\jsmith").await.is(401);
    assert_eq!(corp.server.state().binds, [""; 0]);
    assert_eq!(corp.groups_of(&id).await, ["Domain Users@corp"]);

    emea.state().binds.clear();
    for login in ["jsmith", "HQ\\jsmith"] {
        assert_eq!(corp.me(&corp.token(login).await).await.text("name"), "jsmith");
    }
    corp.server.state().fault = Some(Fault::Down);
    corp.sign_in("HQ\\jsmith").await.is(503);
    assert_eq!(emea.state().binds, [""; 0]);
    corp.sign_in("EMEA\\jsmith").await.is(200);
}

#[tokio::test]
async fn the_implicit_upn_signs_in_unless_it_is_somebodys_explicit_one() {
    let corp = Corp::active_directory(1).await;
    for name in ["ann", "bob"] {
        corp.server.add_user(name);
    }
    corp.server.set("ann", "userPrincipalName", &["bob@corp"]);

    corp.sign_in("ann@CORP").await.is(200);
    corp.sign_in("bob@corp").await.is(200);
    corp.sign_in("bob@elsewhere").await.is(401);
    assert_eq!(corp.server.state().binds, [dn("ann"), dn("ann")]);
}

#[tokio::test]
async fn nesting_can_pass_through_security_groups_that_are_not_synced() {
    let corp = Corp::active_directory(1).await;
    for name in ["ann", "bob"] {
        corp.server.add_user(name);
    }
    corp.server.add_group("wiki", &["sales", "newsletter"]);
    for (group, members, kind) in
        [("sales", "desk", "2147483650"), ("desk", "ann", "2147483650"), ("newsletter", "bob", "8")]
    {
        corp.server.add_group(group, &[members]);
        corp.server.set(group, "groupType", &[kind]);
    }

    corp.change(json!({"groups_filter": "(cn=wiki)"})).await;
    let run = corp.sync(json!({})).await;
    assert!(run["state"] == "done" && run["warning"].as_str().unwrap().contains("cn=sales"), "{run}");
    assert_eq!(corp.groups_of("ann").await, [""; 0]);

    corp.change(json!({"follow_all_nesting": true})).await;
    assert_eq!(counts(&corp.sync(json!({})).await), json!({"users": 2, "groups": 1, "members_added": 1}));
    for (name, groups) in [("ann", vec!["wiki"]), ("bob", Vec::new())] {
        corp.sign_in(name).await.is(200);
        assert_eq!(corp.groups_of(name).await, groups);
    }
}

#[tokio::test]
async fn the_second_group_with_a_name_gets_its_account_name() {
    let corp = Corp::active_directory(1).await;
    corp.server.add_user("ann");
    for name in ["admins-berlin", "admins-lisbon"] {
        corp.server.add_group(name, &["ann"]);
        corp.server.set(name, "cn", &["Admins"]);
    }

    assert_eq!(corp.sync(json!({})).await["skipped"], json!([]));
    corp.sign_in("ann").await.is(200);
    assert_eq!(counts(&corp.sync(json!({})).await), json!({"users": 1, "groups": 2}));
    assert_eq!(corp.groups_of("ann").await, ["Admins", "admins-lisbon"]);
}
