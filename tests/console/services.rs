//! Service accounts: a key is shown once, works, and is revoked.

use serde_json::json;
use support::console::{Page, Visitor};
use support::harness::{Account, World};

fn key_in(page: &Page) -> String {
    page.text.split("<code id=\"key\">").nth(1).unwrap().split('<').next().unwrap().to_owned()
}

async fn sign_in(world: &World, account: &Account, key: &str) -> u16 {
    let body = json!({"name": "till", "api_key": key});
    world.post(1, account.at("/service-accounts/sign-in")).json(&body).await.status
}

#[tokio::test]
async fn a_program_gets_a_key_and_loses_it() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "clerk", &["orders:read"]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let misspelt = [("name", "till"), ("roles", "clrek")];
    ada.post("/new-service-account", &misspelt).await.answers(422, "There is no role");
    // Sent twice it makes one, and shows the same key.
    let form = [("once", "a-form"), ("name", "till"), ("roles", "clerk")];
    let page = ada.post("/new-service-account", &form).await.says("Copy it now");
    let key = key_in(&page);
    assert_eq!(key_in(&ada.post("/new-service-account", &form).await.says("Copy it now")), key);
    assert_eq!(sign_in(&world, &account, &key).await, 200);

    let list = ada.get("/service-accounts").await.says("1 key");
    let page = list.text.split("/service-accounts/").nth(1).unwrap().split('"').next().unwrap();
    let page = format!("/service-accounts/{page}");
    let at = |verb: &str| format!("{page}/{verb}");
    assert!(!ada.get(&page).await.says("roles/clerk").text.contains(&key));
    let undo = ada.post(&at("disable"), &[]).await.says("was disabled").field("revision");
    assert_eq!(sign_in(&world, &account, &key).await, 401);
    ada.post(&at("enable"), &[("revision", &undo)]).await.says("can sign in again");
    // An old page does not take back what was decided since.
    ada.post(&at("disable"), &[]).await.says("was disabled");
    ada.post(&at("enable"), &[("revision", &undo)]).await.answers(412, "Someone else has changed this");
    ada.post(&at("enable"), &[]).await.says("can sign in again");

    let second = key_in(&ada.post(&at("add-key"), &[("label", "second"), ("expires_in", "604800")]).await);
    let shown = ada.get(&page).await.says("<bdi>second</bdi>");
    assert!(["in 6 days", "in 7 days"].iter().any(|expiry| shown.text.contains(expiry)), "{}", shown.text);
    let keys = shown.text.split("/keys/").skip(1).map(|rest| rest.split('/').next().unwrap());
    let keys: Vec<&str> = keys.filter(|id| id.len() == 36).collect();
    assert_eq!(keys.len(), 2);
    for id in keys {
        let revoke = at(&format!("keys/{id}/revoke"));
        let page = ada.get(&revoke).await.says("can no longer sign in");
        page.says(&format!("{} -H", at(&format!("keys/{id}"))));
        ada.post(&revoke, &[]).await.says("The API key was revoked");
    }
    for key in [key, second] {
        assert_eq!(sign_in(&world, &account, &key).await, 401);
    }
    ada.post_and_confirm(&at("remove-role"), &[("role", "clerk")]).await.says("clerk was removed from");
    ada.post(&at("delete"), &[]).await.says("was deleted");
    ada.get(&page).await.answers(404, "This service account does not exist");
}

#[tokio::test]
async fn service_accounts_are_for_those_who_may_see_them() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ben", &[]).await;
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!ben.get("/me").await.text.contains("/service-accounts\""));
    ben.get("/service-accounts").await.answers(403, "Access denied");
    ben.post("/new-service-account", &[("name", "mine")]).await.answers(403, "iam:service-accounts:write");
}

#[tokio::test]
async fn a_key_may_be_a_uuid_and_outlives_revoked_sessions() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let page = ada.post("/new-service-account", &[("name", "till"), ("key_form", "uuid")]).await;
    let key = key_in(&page);
    assert_eq!((key.len(), key.matches('-').count()), (36, 4));
    for _ in 0..3 {
        assert_eq!(sign_in(&world, &account, &key).await, 200);
    }
    let id = account.ask(&world, 0, "GET", "/service-accounts/till").await.is(200).text("id");
    let page = ada.get(&format!("/service-accounts/{id}")).await.says("3 active");
    let session = page.text.split("name=\"session\" value=\"").nth(1).unwrap().split('"').next().unwrap();
    let form = format!("/service-accounts/{id}/end-sessions");
    ada.post(&form, &[("session", session)]).await.says("2 active");
    ada.post(&form, &[]).await.says("No active sessions");
    assert_eq!(sign_in(&world, &account, &key).await, 200);
}
