//! An operator lets a program create accounts.

use serde_json::json;
use support::console::Visitor;
use support::harness::{Own, PASSWORD};
use support::phone::Phone;

use crate::cluster::{admin, enter, token};

const NEW: &str = "/console/cluster/new-tenant-token";
const ACCOUNTS: &str = "/v1/cluster/accounts";
const TOKENS: &str = "/v1/cluster/tenant-tokens";

async fn create_token(visitor: &mut Visitor, name: &str) -> String {
    let page = visitor.send("POST", NEW, &[("name", name)]).await.says("not shown again");
    page.text.split(['<', '>']).find(|text| text.starts_with("ctt_")).unwrap().to_owned()
}

#[tokio::test]
async fn a_token_only_creates_accounts_and_ends_with_the_rights_of_its_creator() {
    let own = Own::start(1, "").await;
    let operator = token(&own.data(0).with_file_name("conclave.kek"));
    let account = admin(&own, &operator).await;
    let body = json!({"email": "it@acme.example", "password": PASSWORD, "slug": "acme"});
    let create = |bearer: &str| own.post(0, ACCOUNTS).by(bearer).key("same").json(&body);
    assert!(create(&account.token).await.is(401).text("detail").contains("tenant creation token"));

    let (mut visitor, _) = enter(&own, &account, None).await;
    visitor.send("POST", NEW, &[("name", "early")]).await.answers(403, "MFA");
    let phone = Phone::enrol(&own, &account, &account.token).await;
    let (mut visitor, _) = enter(&own, &account, Some(&phone)).await;

    let first = create_token(&mut visitor, "first").await;
    let id = own.get(0, TOKENS).by(&operator).await.is(200).json["tokens"][0]["id"].clone();
    let created = create(&first).await.is(201).json;
    assert_eq!(create(&first).await.is(201).json, created);
    visitor.send("GET", "/console/cluster/audit", &[]).await.says("with the token first");
    for path in [ACCOUNTS, TOKENS, "/v1/accounts/acme/users"] {
        own.get(0, path).by(&first).await.is(401);
    }

    let revoke = format!("/console/cluster/tenant-tokens/{}/revoke", id.as_str().unwrap());
    visitor.send("POST", &revoke, &[]).await.says("Its accounts stay");
    visitor.send("GET", "/console/cluster/accounts", &[]).await.says("No tokens yet");
    create(&first).await.is(401);

    let rights = format!("/v1/cluster/operators/{}", account.email);
    for loss in ["demoted", "removed", "disabled"] {
        let bearer = create_token(&mut visitor, loss).await;
        // Another token does not get the response to the same idempotency key.
        create(&bearer).await.is(409);

        match loss {
            "demoted" => own.put(0, &rights).by(&operator).json(&json!({"rights": "read"})).await.is(204),
            "removed" => own.delete(0, &rights).by(&operator).await.is(204),
            _ => {
                let other = admin(&own, &operator).await;
                other.ask(&own, 0, "POST", &format!("/users/{}/disable", account.root)).await.is(200)
            }
        };
        own.put(0, &rights).by(&operator).json(&json!({"rights": "operate"})).await.is(204);
        create(&bearer).await.is(401);
    }
}

#[tokio::test]
async fn an_operator_limits_a_token_and_stops_its_accounts() {
    let own = Own::start(1, "").await;
    let operator = token(&own.data(0).with_file_name("conclave.kek"));
    let account = admin(&own, &operator).await;
    let phone = Phone::enrol(&own, &account, &account.token).await;
    let (mut visitor, _) = enter(&own, &account, Some(&phone)).await;
    let credentials = |slug: &str| json!({"login": format!("it@{slug}.example"), "password": PASSWORD});
    let sign_in = |slug: &str| own.post(0, format!("/v1/accounts/{slug}/sign-in")).json(&credentials(slug));

    visitor.send("GET", NEW, &[]).await.says("value=\"100\"");
    let issued =
        own.post(0, TOKENS).by(&operator).json(&json!({"name": "shop", "max_accounts": 1})).await.is(201);
    let bearer = issued.text("token");
    let page = format!("/console/cluster/tenant-tokens/{}", issued.text("id"));
    let create = |slug: &str| {
        let body = json!({"email": format!("it@{slug}.example"), "password": PASSWORD, "slug": slug});
        own.post(0, ACCOUNTS).by(&bearer).json(&body)
    };
    let created = create("acme").await.is(201).json;
    let acme = format!("/console/cluster/accounts/{}", created["account"]["id"].as_str().unwrap());
    assert_eq!(create("globex").await.text("code"), "limit_reached");
    visitor.send("POST", &page, &[("max_accounts", "many")]).await.answers(422, "whole number");
    visitor.send("POST", &page, &[("max_accounts", "")]).await.says("has no quota");
    create("globex").await.is(201);
    let session = sign_in("acme").await.is(200).text("access_token");

    visitor.send("POST", &format!("{page}/revoke"), &[]).await.says("Suspend all");
    visitor.send("GET", &format!("{page}/suspend"), &[]).await.says("no email is sent");
    visitor.send("POST", &format!("{page}/suspend"), &[]).await.says("2 accounts were suspended");
    own.get(0, "/v1/accounts/acme/users").by(&session).await.is(401);
    sign_in("globex").await.is(401);

    visitor.send("GET", &acme, &[]).await.says("It was suspended").says("shop");
    visitor.send("POST", &format!("{acme}/resume"), &[]).await.says("was resumed");
    own.get(0, "/v1/accounts/acme/users").by(&session).await.is(401);
    sign_in("acme").await.is(200);

    let close_all = format!("{TOKENS}/{}/accounts/close", issued.text("id"));
    own.post(0, &close_all).by(&bearer).await.is(401);
    assert_eq!(own.post(0, &close_all).by(&operator).await.is(200).json["changed"], 2);
    assert_eq!(own.post(0, &close_all).by(&operator).await.is(200).json["changed"], 0);
    sign_in("acme").await.is(401);
    own.post(0, format!("{ACCOUNTS}/globex/reopen")).by(&operator).json(&json!({})).await.is(200);
    sign_in("globex").await.is(200);
    own.post(0, format!("{ACCOUNTS}/default/suspend")).by(&operator).await.is(400);
}
