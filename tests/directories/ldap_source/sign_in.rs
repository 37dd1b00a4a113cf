//! Sign-ins with the password of the directory.

use conclave_ldap::Request;
use futures_util::future::join_all;
use serde_json::json;
use support::browser::Browser;
use support::harness::{self, NEW_PASSWORD};
use support::passkeys;
use support::phone::Phone;

use super::server::{Fault, PASSWORD, dn};
use super::{Corp, PROVIDER, text};

#[tokio::test]
async fn first_sign_ins_on_all_nodes_create_one_user_with_its_groups() {
    let corp = Corp::open_ldap(3).await;
    corp.server.add_user("ann");
    corp.server.add_group("team", &["ann", "all"]);
    corp.server.add_group("all", &["team"]);
    let tokens = join_all(["ann", "ANN", "ann@corp.test"].map(|login| corp.token(login))).await;
    let ann = corp.get("/users/ann").await;
    for token in &tokens {
        assert_eq!(corp.me(token).await.is(200).json["id"], ann["id"]);
    }
    assert_eq!(corp.groups_of("ann").await, ["all", "team"]);
    assert_eq!(
        corp.records("session.open").await.iter().filter(|how| *how == "identity provider corp").count(),
        3
    );

    // What the directory manages is read only, and follows at the next sign-in.
    corp.send("PATCH", "/users/ann", json!({"first_name": "A"})).await.says(409, "managed_elsewhere");
    corp.server.set("ann", "uid", &["anna"]);
    corp.server.set_members("team", &[]);
    assert_eq!(corp.me(&corp.token("anna").await).await.json["id"], ann["id"]);
    assert_eq!(corp.groups_of("anna").await, [""; 0]);

    // The hosted form and the other APIs take the password too. There is no button and no redirect.
    let (id, mut browser) = (&corp.account.id, Browser::new(&corp.cluster));
    assert!(
        !text(&browser.send("GET", &format!("/oidc/{id}/sign-in"), &[]).await.is(200)).contains("providers/")
    );
    let start = browser.send("GET", &format!("/oidc/{id}/providers/corp/start"), &[]).await;
    assert!(!start.header("location").unwrap_or_default().contains("ldap"), "{start:?}");
    browser
        .send("POST", &format!("/oidc/{id}/sign-in"), &[("login", "anna"), ("password", PASSWORD)])
        .await
        .is(303);
    let security = browser.send("GET", &format!("/me/{id}/security"), &[]).await.is(200);
    assert!(text(&security).contains("your organization manages your password"));
    let body = json!({"grant_type": "password", "username": "anna", "password": PASSWORD});
    corp.cluster.post(0, "/api/v1/auth/token").header("x-account-id", id).json(&body).await.is(200);
    let body = json!({"accountId": id, "email": "ann@corp.test", "password": PASSWORD});
    corp.cluster.post(0, "/iam/v1/SignInAsIAMUser").json(&body).await.is(200);

    corp.change(json!({"enabled": false})).await;
    for token in &tokens {
        corp.me(token).await.is(401);
    }
    corp.sign_in("anna").await.is(401);
}

#[tokio::test]
async fn only_the_one_entry_with_this_login_and_password_signs_in() {
    let corp = Corp::open_ldap(1).await;
    for name in ["ann", "twin", "other twin"] {
        corp.server.add_user(name);
    }
    corp.server.set("other twin", "uid", &["twin"]);
    for login in ["*", "a*", "ann)(uid=*", "*)(|(uid=*", "\\61nn", "twin", &"a".repeat(600)] {
        corp.sign_in(login).await.is(401);
    }
    for password in ["", "\0"] {
        assert!(corp.try_password("ann", password).await.status >= 400);
    }
    assert_eq!(corp.server.state().binds, [""; 0]);
    assert!(corp.get(PROVIDER).await["last_failure"]["detail"].as_str().unwrap().contains("several entries"));

    corp.change(json!({"create": false})).await;
    corp.sign_in("ann").await.is(401);
    assert_eq!(corp.server.state().binds, [""; 0]);
    corp.change(json!({"create": true})).await;
    corp.sign_in("ann").await.is(200);

    // Guesses beyond the lockout do not reach the directory, whichever name they use.
    corp.server.state().binds.clear();
    for login in ["ann", "ann@corp.test", " ann"].iter().cycle().take(12) {
        corp.try_password(login, "wrong").await.is(401);
    }
    corp.sign_in("ann").await.is(401);
    assert_eq!(corp.server.state().binds, vec![dn("ann"); 5]);
    corp.call("DELETE", "/users/ann/lockout").await;
    corp.sign_in("ann").await.is(200);
}

#[tokio::test]
async fn an_outage_stops_no_local_user_and_counts_against_nobody() {
    let corp = Corp::open_ldap(1).await;
    corp.server.add_user("ann");
    corp.server.add_user("local");
    let (token, local) = (corp.token("ann").await, corp.account.user(&corp.cluster, "local", &[]).await);
    for fault in [Fault::Down, Fault::Huge] {
        corp.server.state().fault = Some(fault);
        for _ in 0..3 {
            corp.sign_in("ann").await.says(503, "password_source_unavailable");
        }
    }
    assert_eq!(corp.sync(json!({})).await["state"], "failed");
    let before = corp.server.state().connections;
    corp.try_password(&local.name, harness::PASSWORD).await.is(200);
    corp.sign_in(&local.name).await.is(401);
    assert_eq!(corp.server.state().connections, before);
    corp.me(&token).await.is(200);
    assert!(
        corp.get(PROVIDER).await["last_failure"]["detail"].as_str().unwrap().starts_with("The bind failed")
    );
    corp.server.state().fault = None;
    corp.sign_in("ann").await.is(200);
}

#[tokio::test]
async fn the_successor_of_a_deleted_user_inherits_nothing() {
    let corp = Corp::open_ldap(1).await;
    corp.server.add_user("ann");
    let token = corp.token("ann").await;
    let old = corp.me(&token).await.text("id");
    corp.server.remove("ann");
    corp.sign_in("ann").await.is(401);
    corp.server.add_user("ann");
    let new = corp.me(&corp.token("ann").await).await.json;
    assert!(new["id"] != old && new["name"] == "ann" && new["email"] == "ann@corp.test", "{new}");
    corp.me(&token).await.is(401);
    assert_eq!(corp.status(&old).await, "disabled");
    corp.call("POST", &format!("/users/{old}/enable")).await.says(409, "managed_elsewhere");
}

#[tokio::test]
async fn mfa_follows_the_password_and_a_passkey_needs_the_entry() {
    let corp = Corp::open_ldap(3).await;
    let (cluster, account) = (&corp.cluster, &corp.account);
    corp.server.add_user("ann");
    corp.server.add_user("bob");
    let phone = Phone::enrol(cluster, account, &corp.token("ann").await).await;
    let finish = async |flow: String, code: String| {
        cluster.post(1, account.at("/sign-in/factor")).json(&json!({"flow": flow, "code": code})).await
    };
    let flow = corp.sign_in("ann").await.says(401, "second_factor_required").text("flow");
    finish(flow.clone(), phone.wrong_code()).await.is(401);
    let token = finish(flow, phone.code(1)).await.is(200).text("access_token");
    assert!(
        corp.records("session.open")
            .await
            .contains(&"identity provider corp and authenticator app".to_owned())
    );

    let mut device = passkeys::enrol(cluster, account, &corp.token("bob").await).await;
    let mut by_passkey = async || {
        device.counter += 1;
        let asked = cluster.post(0, account.at("/sign-in/passkey/options")).await.is(200).json;
        let body = json!({"flow": asked["flow"], "credential": device.sign(&asked["publicKey"]).unwrap()});
        cluster.post(2, account.at("/sign-in/passkey")).json(&body).await
    };
    by_passkey().await.is(200);
    corp.server.state().fault = Some(Fault::Down);
    by_passkey().await.is(503);
    corp.server.state().fault = None;
    corp.change(json!({"exclusive": true})).await;
    by_passkey().await.is(401);
    corp.sign_in("ann").await.says(401, "second_factor_required");
    corp.change(json!({"exclusive": false})).await;
    corp.server.remove("bob");
    assert!((401..500).contains(&by_passkey().await.status));
    assert_eq!(corp.status("bob").await, "disabled");

    // A group that the first sign-in brings already counts.
    corp.server.add_user("cat");
    corp.server.add_group("admins", &["ann"]);
    corp.sign_in("ann").await.is(401);
    account.role(cluster, "admin", &["notes:write"]).await;
    let group = corp.get("/users/ann/groups").await["items"][0]["id"].as_str().unwrap().to_owned();
    corp.send(
        "POST",
        "/bindings",
        json!({"principal": format!("groups/{group}"), "role": "admin", "on": "*"}),
    )
    .await
    .is(201);
    let demand =
        json!({"second_factor": {"required": true, "roles": ["admin"], "grace_days": 0}, "confirm": true});
    corp.send("PATCH", "/settings", demand).await.is(200);
    corp.server.set_members("admins", &["ann", "cat"]);
    corp.sign_in("cat").await.says(401, "second_factor_missing");

    // The session after the second factor belongs to the provider too.
    corp.me(&token).await.is(200);
    corp.call("DELETE", PROVIDER).await.is(204);
    corp.me(&token).await.is(401);
}

#[tokio::test]
async fn the_password_stays_in_the_directory_until_it_is_migrated() {
    let corp = Corp::active_directory(1).await;
    corp.server.add_user("ann");
    corp.server.set("ann", "userPrincipalName", &["ann@ad.corp.test"]);
    corp.server.set("ann", "pwdLastSet", &["133000000000000000"]);
    let token = corp.token("CORP\\ann").await;
    let change = json!({"login": "ann", "current_password": PASSWORD, "new_password": NEW_PASSWORD});
    corp.cluster.post(0, corp.account.at("/password")).json(&change).await.says(409, "managed_elsewhere");
    corp.send("PUT", "/users/ann/password", json!({"new_password": NEW_PASSWORD}))
        .await
        .says(409, "managed_elsewhere");
    corp.call("POST", "/users/ann/password-link").await.says(409, "managed_elsewhere");

    corp.server.set("ann", "pwdLastSet", &["0"]);
    corp.sign_in("ann").await.says(403, "directory_password_expired");
    let (page, form) =
        (format!("/oidc/{}/sign-in", corp.account.id), [("login", "ann"), ("password", PASSWORD)]);
    assert!(
        text(&Browser::new(&corp.cluster).send("POST", &page, &form).await.is(422))
            .contains("with your organization")
    );
    corp.me(&token).await.is(401);
    assert!(corp.get("/audit?limit=200").await.to_string().contains("password expired"));
    corp.server.set("ann", "pwdLastSet", &["133000000000000001"]);
    let token = corp.token("ann").await;
    corp.server.set("ann", "pwdLastSet", &["133000000000000002"]);
    corp.me(&corp.token("ann@ad.corp.test").await).await.is(200);
    corp.me(&token).await.is(401);

    corp.change(json!({"migrate_passwords": true})).await;
    corp.sign_in("CORP\\ann").await.is(200);
    corp.cluster.post(0, corp.account.at("/password")).json(&change).await.is(204);
    corp.sign_in("CORP\\ann").await.is(401);
    corp.server.state().fault = Some(Fault::Down);
    corp.try_password("ann", NEW_PASSWORD).await.is(200);

    corp.server.state().fault = None;
    corp.change(json!({"migrate_passwords": false})).await;
    corp.try_password("ann", NEW_PASSWORD).await.is(401);
    corp.sign_in("ann").await.is(200);
}

#[tokio::test]
async fn a_password_that_is_replaced_during_its_bind_opens_no_session() {
    let corp = Corp::open_ldap(1).await;
    corp.server.add_user("ann");
    corp.sign_in("ann").await.is(200);
    let bind = corp.server.delay(|request| matches!(request, Request::Bind(bind) if bind.dn == dn("ann")));
    let (late, ()) = tokio::join!(corp.sign_in("ann"), async {
        let _response = bind.await.unwrap();
        corp.server.set("ann", "userPassword", &[NEW_PASSWORD]);
        corp.server.set("ann", "pwdChangedTime", &["20260101000000Z"]);
        corp.try_password("ann", NEW_PASSWORD).await.is(200);
    });
    late.is(401);
}

#[tokio::test]
async fn a_reset_in_the_directory_replaces_a_migrated_password() {
    let corp = Corp::open_ldap(1).await;
    corp.change(json!({"migrate_passwords": true})).await;
    corp.server.add_user("ann");
    corp.sign_in("ann").await.is(200);
    corp.server.set("ann", "userPassword", &[NEW_PASSWORD]);
    corp.server.set("ann", "pwdChangedTime", &["20260101000000Z"]);
    corp.sync(json!({})).await;
    corp.sign_in("ann").await.is(401);
    corp.try_password("ann", NEW_PASSWORD).await.is(200);
}

#[tokio::test]
async fn a_migrated_password_that_was_turned_off_does_not_return_without_its_provider() {
    let corp = Corp::open_ldap(1).await;
    corp.change(json!({"migrate_passwords": true})).await;
    corp.server.add_user("ann");
    corp.sign_in("ann").await.is(200);

    corp.change(json!({"migrate_passwords": false})).await;
    corp.call("DELETE", super::PROVIDER).await.is(204);

    corp.sign_in("ann").await.is(401);
}

#[tokio::test]
async fn of_several_logins_the_one_in_the_dn_is_the_username() {
    let corp = Corp::open_ldap(1).await;
    corp.change(json!({"attributes": {"login": "cn"}})).await;
    corp.server.add_user("ann");
    corp.server.set("ann", "cn", &["alias", "ann"]);
    assert_eq!(corp.me(&corp.token("alias").await).await.json["name"], "ann");
}
