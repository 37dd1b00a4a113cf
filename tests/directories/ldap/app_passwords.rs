//! App passwords: who gets one, where it works, and what ends it.

use std::time::Duration;

use conclave_ldap::ResultCode;
use serde_json::{Value, json};
use support::harness::{NEW_PASSWORD, PASSWORD, World};
use support::phone::Phone;

use super::Company;

#[tokio::test]
async fn a_user_with_mfa_binds_with_one_password_for_each_application() {
    let it = Company::new().await;
    let mail =
        json!({"id": "mail", "name": "Mail", "ldap": {}, "access": {"everyone": true, "assurance": "aal2"}});
    it.send("POST", "/clients", mail).await.is(201);
    let at_mail = it.dn("ann").replace("dc=wiki", "dc=mail");
    let ann = it.account.member(&it.client, "ann").await;
    it.ask_app_password(&ann.token, "mail").await.is(403);
    let weak = it.ask_app_password(&ann.token, "wiki").await.is(201).text("password");
    assert!(it.binds(&it.dn("ann"), &weak).await && !it.binds(&at_mail, &weak).await);
    assert!(!it.binds(&it.dn("ben"), &weak).await);
    it.change_wiki(json!({"access": {"assurance": "aal2"}})).await;
    assert!(!it.binds(&it.dn("ann"), &weak).await);
    it.change_wiki(json!({"access": {"assurance": "aal1"}})).await;

    // Turning on MFA revokes what the password alone has created.
    Phone::enrol(&it.client, &it.account, &ann.token).await;
    assert!(!it.binds(&it.dn("ann"), &weak).await);
    let strong = it.ask_app_password(&ann.token, "mail").await.is(201);
    let (id, strong) = (strong.text("id"), strong.text("password"));
    assert!(!it.binds(&it.dn("ann"), &strong).await);
    it.account.sign_in(&it.client, 0, "ann", &strong).await.is(401);

    let mut bound = it.bound(&at_mail, &strong).await;
    let listed = it.call("GET", "/users/ann/app-passwords").await.is(200);
    assert!(listed.items().len() == 1 && !listed.json.to_string().contains("cap_"));
    it.call("DELETE", &format!("/users/ann/app-passwords/{id}")).await.is(204);
    assert_eq!(bound.reads(&at_mail).await, ResultCode::INSUFFICIENT_ACCESS_RIGHTS);
    it.call("DELETE", &format!("/users/ann/app-passwords/{id}")).await.is(404);
}

#[tokio::test]
async fn only_an_admitted_user_creates_one_and_at_most_twenty() {
    let it = Company::new().await;
    it.send("POST", "/users/ann/app-passwords", json!({"client": "wiki", "label": "Not mine"})).await.is(403);
    let (ann, cleo) =
        (it.account.member(&it.client, "ann").await, it.account.member(&it.client, "cleo").await);
    let hidden = it.ask_app_password(&cleo.token, "wiki").await.is(400).body_but_request_id();
    assert_eq!(hidden, it.ask_app_password(&cleo.token, "unknown").await.body_but_request_id());
    let mut id = String::new();
    for _ in 0..20 {
        id = it.ask_app_password(&ann.token, "wiki").await.is(201).text("id");
    }
    it.ask_app_password(&ann.token, "wiki").await.says(422, "limit_reached");
    let path = it.account.at(&format!("/users/{}/app-passwords/{id}", ann.id));
    it.client.delete(0, &path).by(&cleo.token).await.is(403);
    it.client.delete(0, &path).by(&ann.token).await.is(204);
}

#[tokio::test]
async fn a_session_from_before_mfa_was_required_creates_none() {
    let it = Company::new().await;
    let ann = it.account.member(&it.client, "ann").await;
    it.send(
        "PATCH",
        "/settings",
        json!({"second_factor": {"required": true, "grace_days": 0}, "confirm": true}),
    )
    .await
    .is(200);
    it.ask_app_password(&ann.token, "wiki").await.is(403);
}

#[tokio::test]
async fn what_ends_them_for_good() {
    let again = json!({"id": "wiki", "name": "Wiki", "ldap": {}, "access": {"everyone": true}});
    for steps in [
        vec![("PUT", "/users/ann/password", json!({"new_password": NEW_PASSWORD}))],
        vec![("POST", "/users/ann/factors/reset", Value::Null)],
        vec![("POST", "/users/ann/disable", Value::Null), ("POST", "/users/ann/enable", Value::Null)],
        vec![
            ("PATCH", "/clients/wiki", json!({"ldap": null})),
            ("PATCH", "/clients/wiki", json!({"ldap": {}})),
        ],
        vec![("DELETE", "/clients/wiki", Value::Null), ("POST", "/clients", again)],
    ] {
        let it = Company::new().await;
        let ann = it.account.member(&it.client, "ann").await;
        Phone::enrol(&it.client, &it.account, &ann.token).await;
        let password = it.ask_app_password(&ann.token, "wiki").await.is(201).text("password");
        let mut bound = it.bound(&it.dn("ann"), &password).await;
        for (method, path, body) in steps.clone() {
            let done =
                if body.is_null() { it.call(method, path).await } else { it.send(method, path, body).await };
            assert!(done.status < 300, "{path}: {done:?}");
        }
        assert_eq!(bound.reads(&it.base).await, ResultCode::INSUFFICIENT_ACCESS_RIGHTS, "{steps:?}");
        assert!(!it.binds(&it.dn("ann"), &password).await, "{steps:?}");
        assert!(it.call("GET", "/users/ann/app-passwords").await.is(200).items().is_empty(), "{steps:?}");
    }
}

#[tokio::test]
async fn they_outlive_a_sign_out_and_follow_the_access_rule() {
    let it = Company::new().await;
    let password = it.app_password("ann").await;
    let mut bound = it.bound(&it.dn("ann"), &password).await;
    assert!(it.call("DELETE", "/users/ann/sessions").await.status < 300);
    assert_eq!(bound.reads(&it.base).await, ResultCode::SUCCESS);
    it.change_wiki(json!({"access": {"groups": ["Team"]}})).await;
    assert_eq!(bound.reads(&it.base).await, ResultCode::INSUFFICIENT_ACCESS_RIGHTS);
    assert!(!it.binds(&it.dn("ann"), &password).await);
}

#[tokio::test]
async fn for_an_exclusive_provider_they_expire_and_the_password_never_binds() {
    let it = Company::new().await;
    let password = it.app_password("ann").await;
    let provider = support::providers::settings("sso", &json!({"exclusive": true}));
    it.send("POST", "/identity-providers", provider).await.is(201);
    it.send("POST", "/users/ann/identities", json!({"provider": "sso", "subject": "1"})).await.is(201);
    assert!(it.binds(&it.dn("ann"), &password).await && !it.binds(&it.dn("ann"), PASSWORD).await);
    let listed = it.call("GET", "/users/ann/app-passwords").await;
    let [created, expires] = ["created_at", "expires_at"]
        .map(|name| humantime::parse_rfc3339(listed.items()[0][name].as_str().unwrap()).unwrap());
    let days = expires.duration_since(created).unwrap() + Duration::from_hours(1);
    assert_eq!(days.as_secs() / 86_400, 30);
}

#[tokio::test]
async fn a_restore_revives_none() {
    let it = Company::new().await;
    let (revoked, kept) = (it.app_password("ann").await, it.app_password("ben").await);
    let backup = it.account.backup(World::node(0)).await;
    let id = it.call("GET", "/users/ann/app-passwords").await.items()[0]["id"].as_str().unwrap().to_owned();
    it.call("DELETE", &format!("/users/ann/app-passwords/{id}")).await.is(204);
    let later = it.app_password("ben").await;
    backup.await;
    assert!(it.binds(&it.dn("ben"), &kept).await);
    assert!(!it.binds(&it.dn("ann"), &revoked).await && !it.binds(&it.dn("ben"), &later).await);
}
