//! Binds with a client secret or a user's own password, and what ends them.

use conclave_ldap::{Request, Response, ResultCode, oid};
use serde_json::{Value, json};
use support::harness::{NEW_PASSWORD, Own, PASSWORD, World, eventually};
use support::ldap::{Connection, LISTEN};
use support::phone::Phone;

use super::Company;

const REVOKED: ResultCode = ResultCode::INSUFFICIENT_ACCESS_RIGHTS;

#[tokio::test]
async fn a_user_sees_only_the_own_entry_and_gets_no_session() {
    let it = Company::new().await;
    let mut ben = it.bound(&it.dn("BEN"), PASSWORD).await;
    assert_eq!(ben.search(&it.base, "|(uid=*)(member=*)", &[]).await.names(), "Staff Team ben");
    assert_eq!(ben.search(&it.base, "cn=Staff", &[]).await.values("member"), [it.dn("ben")]);
    assert_eq!(ben.search(&it.base, &format!("member={}", it.dn("ann")), &[]).await.names(), "");
    assert_eq!(ben.reads(&it.dn("ann")).await, ResultCode::NO_SUCH_OBJECT);
    let who = ben.ask(Request::Extended { oid: oid::WHO_AM_I.to_owned(), value: None }).await;
    let Response::Extended { value: Some(who), .. } = who else { panic!("{who:?}") };
    assert_eq!(who, format!("dn:{}", it.dn("ben")).as_bytes());
    assert_eq!(it.call("GET", "/users/ben/sessions").await.is(200).items(), [] as [Value; 0]);
}

#[tokio::test]
async fn all_failures_look_alike_and_leave_the_connection_anonymous() {
    let (it, other) = (Company::new().await, Company::new().await);
    let mut connection = it.reader().await;
    for (dn, password) in [
        (it.dn("ann"), "wrong".as_bytes()),
        (it.dn("ann"), b""),
        (it.dn("ann"), b"\xff"),
        (it.dn("ann"), it.secret.as_bytes()),
        (it.dn("cleo"), PASSWORD.as_bytes()),
        (it.dn("nobody"), PASSWORD.as_bytes()),
        (it.reader_dn(), b""),
        (it.reader_dn(), other.secret.as_bytes()),
        ("uid=ann,ou=people,dc=wiki,dc=000000000001".to_owned(), PASSWORD.as_bytes()),
        ("ann".to_owned(), PASSWORD.as_bytes()),
        (String::new(), PASSWORD.as_bytes()),
    ] {
        let result = connection.result(Request::simple_bind(&dn, password)).await;
        assert_eq!((result.code, result.message.as_str()), (ResultCode::INVALID_CREDENTIALS, ""), "{dn}");
        assert_eq!(connection.reads(&it.base).await, REVOKED);
    }
    let records = eventually("the audit records", async || {
        let records = it.call("GET", "/audit?trail=checks&action=ldap.bind").await.is(200).json.to_string();
        records.contains("wrong client secret").then_some(records)
    });
    let records = records.await;
    assert!(
        ["\"client secret", "wrong password", "not admitted", "127.0.0.1"]
            .iter()
            .all(|text| records.contains(text))
    );
    assert!(!records.contains("nobody"), "{records}");

    for (user, cause) in [("cleo", "not_allowed"), ("ann", "wrong_password")] {
        assert_eq!(it.account.failure(&it.client, user, cause).await["event"], "ldap.bind");
    }
}

#[tokio::test]
async fn a_revocation_stops_the_next_operation_on_another_node() {
    for (method, path, body) in [
        ("PUT", "/users/ann/password", json!({"new_password": NEW_PASSWORD})),
        ("POST", "/users/ann/disable", Value::Null),
        ("DELETE", "/users/ann", Value::Null),
        ("DELETE", "/users/ann/sessions", Value::Null),
        ("DELETE", "/groups/STAFF/members/users/ann", Value::Null),
        ("PATCH", "/clients/wiki", json!({"access": {"assurance": "aal2"}})),
        ("PATCH", "/clients/wiki", json!({"enabled": false})),
        ("PATCH", "/clients/wiki", json!({"ldap": null})),
        (
            "PATCH",
            "/settings",
            json!({"second_factor": {"required": true, "grace_days": 0}, "confirm": true}),
        ),
    ] {
        let it = Company::new().await;
        let path = &path.replace("STAFF", &it.staff);
        let mut ann = it.bound(&it.dn("ann"), PASSWORD).await;
        assert_eq!(ann.reads(&it.base).await, ResultCode::SUCCESS);
        let done =
            if body.is_null() { it.call(method, path).await } else { it.send(method, path, body).await };
        assert!(done.status < 300, "{path}: {done:?}");
        assert_eq!(ann.reads(&it.base).await, REVOKED, "{method} {path}");
        assert_eq!(it.binds(&it.dn("ann"), PASSWORD).await, path.ends_with("/sessions"), "{method} {path}");
    }
}

#[tokio::test]
async fn a_revoked_secret_ends_only_its_own_connections() {
    let it = Company::new().await;
    let first =
        it.call("GET", "/clients/wiki/secrets").await.items()[0]["secret_id"].as_str().unwrap().to_owned();
    let second = it.send("POST", "/clients/wiki/secrets", json!({})).await.is(201).text("client_secret");
    let (mut old, mut new) = (it.reader().await, it.bound(&it.reader_dn(), &second).await);
    it.call("DELETE", &format!("/clients/wiki/secrets/{first}")).await.is(200);
    assert_eq!([old.reads(&it.base).await, new.reads(&it.base).await], [REVOKED, ResultCode::SUCCESS]);
}

#[tokio::test]
async fn a_password_alone_does_not_pass_mfa() {
    let it = Company::new().await;
    let (mut bound, ann) =
        (it.bound(&it.dn("ann"), PASSWORD).await, it.account.member(&it.client, "ann").await);
    Phone::enrol(&it.client, &it.account, &ann.token).await;
    assert_eq!(bound.reads(&it.base).await, REVOKED);
    assert!(!it.binds(&it.dn("ann"), PASSWORD).await);
}

#[tokio::test]
async fn wrong_passwords_lock_out_only_strangers() {
    let it = Company::new().await;
    // The user signs in from the application's IP address, and has bound from there.
    let app_password = it.app_password("ann").await;
    assert!(it.binds(&it.dn("ann"), PASSWORD).await);
    let stale = format!("cap_{}", "x".repeat(38));
    for _ in 0..6 {
        assert!(!it.binds(&it.dn("ann"), &stale).await);
    }
    assert_eq!(it.call("GET", "/users/ann/lockout").await.json["strangers"]["failures"], 0);
    for _ in 0..5 {
        assert!(!it.binds(&it.dn("ann"), "wrong").await);
    }
    assert!(!it.binds(&it.dn("ann"), PASSWORD).await);
    assert!(it.binds(&it.dn("ann"), &app_password).await);
    it.account.sign_in(&it.client, 0, "ann", PASSWORD).await.is(200);
}

#[tokio::test]
async fn a_client_that_keeps_binding_gives_no_further_guesses() {
    let it = Company::new().await;
    assert!(it.binds(&it.dn("ann"), PASSWORD).await);
    // Three rounds, because a new period may begin in one.
    for password in ["wrong", "wrong", "wrong", PASSWORD].repeat(3) {
        it.binds(&it.dn("ann"), password).await;
    }
    assert!(!it.binds(&it.dn("ann"), PASSWORD).await);
}

#[tokio::test]
async fn failures_are_limited_and_a_lost_quorum_fails_closed() {
    let mut cluster =
        Own::start(3, &format!("{LISTEN}rate_limit_ldap = '3/hour'\nrequest_timeout = '2s'\n")).await;
    let it = Company::in_cluster(&cluster).await;
    let app_password = it.app_password("ann").await;
    let mut connection = Connection::to(&cluster.nodes[0]).await;
    for _ in 0..5 {
        assert_eq!(connection.bind(&it.dn("ben"), PASSWORD).await, ResultCode::SUCCESS);
    }
    for node in [1, 2, 0] {
        let code = Connection::to(&cluster.nodes[node]).await.bind("cn=stranger", "guess").await;
        assert_eq!(code, ResultCode::INVALID_CREDENTIALS);
    }
    assert_eq!(connection.bind(&it.dn("ben"), PASSWORD).await, ResultCode::BUSY);
    assert_eq!(connection.bind(&it.dn("ann"), &app_password).await, ResultCode::SUCCESS);
    assert_eq!(connection.bind(&it.reader_dn(), &it.secret).await, ResultCode::SUCCESS);

    for node in cluster.nodes.split_off(1) {
        node.stop().await;
    }
    assert_eq!(connection.reads(&it.base).await, ResultCode::UNAVAILABLE);
}

#[tokio::test]
async fn ldap_requires_a_rule_a_lower_case_id_and_the_right_to_read_users() {
    let it = Company::new().await;
    let new = |id: &str, access: Value| json!({"id": id, "name": "New", "ldap": {}, "access": access});
    assert_eq!(it.send("POST", "/clients", new("mail", Value::Null)).await.is(400).json["field"], "access");
    assert_eq!(
        it.send("POST", "/clients", new("Mail", json!({"everyone": true}))).await.is(400).json["field"],
        "ldap"
    );
    let shown = it.call("GET", "/clients/wiki").await.json;
    assert_eq!(shown["grant_types"], json!([]));
    it.change_wiki(json!({"ldap": shown["ldap"]})).await;

    it.account.role(&World::new(), "apps", &["iam:clients:read", "iam:clients:write"]).await;
    let dev = it.account.user(&it.client, "dev", &["apps"]).await;
    let ask = |method, path, body| it.client.ask(1, method, it.account.at(path)).by(&dev.token).json(&body);
    ask("POST", "/clients", new("mail", json!({"everyone": true}))).await.is(403);
    ask("POST", "/clients/wiki/secrets", json!({})).await.is(403);
    ask("PATCH", "/clients/wiki", json!({"access": {"everyone": true}})).await.is(403);
    ask("PATCH", "/clients/wiki", json!({"enabled": false})).await.is(200);
}
