//! Passkeys, as a web application at the address of the cluster uses them, on three nodes.

use std::sync::Arc;
use std::time::Duration;

use conclave::app::Request;
use conclave::auth::authenticator::Authenticator;
use conclave::clock::Clock;
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use conclave::telemetry::Metrics;
use serde_json::{Value, json};
use support::client::{Client, Reply};
use support::clock::Forward;
use support::harness::{
    Account, OPENID_BASE, PASSWORD, Prepared, TEST_TIMEOUT, World, eventually, is_serving,
};
use support::nodes::start_node_by;
use support::openid::set_address;
use support::passkeys::enrol;
use support::phone::Phone;
use support::tokens::claims;
use tokio::time::Instant;

/// What a browser is asked; with the flow of a password, for the second step.
async fn options(client: &Client, account: &Account, node: usize, flow: Option<&str>) -> Value {
    let ask = client.post(node, account.at("/sign-in/passkey/options"));
    let ask = match flow {
        Some(flow) => ask.json(&json!({"flow": flow})),
        None => ask,
    };
    ask.await.is(200).json
}

async fn finish(client: &Client, account: &Account, node: usize, asked: &Value, credential: &Value) -> Reply {
    let body = json!({"flow": asked["flow"], "credential": credential});
    client.post(node, account.at("/sign-in/passkey")).json(&body).await
}

#[tokio::test]
async fn a_passkey_signs_in_on_any_node_and_each_answer_is_good_once() {
    let world = World::new();
    let account = world.account().await;
    set_address(&world, &account).await;
    let ann = account.user(&world, "ann", &[]).await;
    let mut device = enrol(&world, &account, &ann.token).await;
    for node in 0..3 {
        device.counter += 1;
        let asked = options(&world, &account, node, None).await;
        assert_eq!(asked["publicKey"]["allowCredentials"], json!([]), "nobody learns who has a passkey");
        let answer = device.sign(&asked["publicKey"]).unwrap();
        let signed = finish(&world, &account, node + 1, &asked, &answer).await.is(200);
        let own = world.get(node + 2, account.at("/users/me")).by(&signed.text("access_token")).await.is(200);
        assert_eq!(own.text("id"), ann.id);
        finish(&world, &account, node, &asked, &answer).await.says(401, "sign_in_expired");
    }
    // The password goes on to open sessions by itself.
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(200);

    // The key may have been copied, and most are by their makers: it counts, and the trail tells.
    device.counter = 2;
    let asked = options(&world, &account, 1, None).await;
    finish(&world, &account, 2, &asked, &device.sign(&asked["publicKey"]).unwrap()).await.is(200);
    let path = "/audit?action=factor.maybe-copied";
    let found = eventually("a record of the counter", async || {
        account.ask(&world, 0, "GET", path).await.is(200).items().first().cloned()
    });
    let detail = found.await["detail"].as_str().unwrap().to_owned();
    assert_eq!(detail, "the counter of the passkey was 3, and is 2 now");
}

#[tokio::test]
async fn what_is_wrong_with_a_passkey_is_said_and_opens_nothing() {
    let world = World::new();
    let (account, other) = (world.account().await, world.account().await);
    set_address(&world, &account).await;
    let ann = account.user(&world, "ann", &[]).await;
    let mut device = enrol(&world, &account, &ann.token).await;
    let before = world.digest(&account.id).await;
    let asked = options(&world, &account, 0, None).await;
    let answer = device.sign(&asked["publicKey"]).unwrap();
    let elsewhere = options(&world, &other, 1, None).await;
    finish(&world, &other, 1, &elsewhere, &device.sign(&elsewhere["publicKey"]).unwrap())
        .await
        .says(401, "bad_credentials");
    finish(&world, &account, 1, &elsewhere, &answer).await.says(401, "sign_in_expired");
    let mut forged = answer.clone();
    forged["response"]["signature"] =
        device.sign(&elsewhere["publicKey"]).unwrap()["response"]["signature"].clone();
    finish(&world, &account, 2, &asked, &forged).await.says(401, "bad_credentials");
    let next = options(&world, &account, 2, None).await;
    let refused = finish(&world, &account, 0, &next, &answer).await.says(400, "invalid_value");
    assert!(refused.text("detail").contains("challenge does not match"), "{}", refused.json);
    device.flags = Authenticator::PRESENT;
    let unverified = device.sign(&asked["publicKey"]).unwrap();
    let refused = finish(&world, &account, 1, &asked, &unverified).await.says(400, "invalid_value");
    assert!(refused.text("detail").contains("did not verify"), "{}", refused.json);
    assert_eq!(world.digest(&account.id).await, before, "a refused passkey left something behind");
    finish(&world, &account, 2, &asked, &answer).await.is(200);
}

#[tokio::test]
async fn an_administrator_with_an_optional_passkey_lacks_mfa() {
    let world = World::new();
    let account = world.account().await;
    set_address(&world, &account).await;
    account.role(&world, "reader", &["iam:users:read"]).await;
    let ann = account.user(&world, "ann", &["reader"]).await;
    enrol(&world, &account, &ann.token).await;

    let find = async |path: &str| account.ask(&world, 0, "GET", path).await.is(200).json["items"].clone();
    assert_eq!(find("/administrators?without_mfa=true&search=ann").await[0]["user"]["mfa"], "optional");
    assert_eq!(find("/users?second_factor=none&search=ann").await, json!([]));
}

#[tokio::test]
async fn a_passkey_is_a_second_step_and_a_fresh_proof() {
    let world = World::new();
    let account = world.account().await;
    set_address(&world, &account).await;
    let ann = account.user(&world, "ann", &[]).await;
    let device = enrol(&world, &account, &ann.token).await;
    let by_password = account.sign_in(&world, 1, "ann", PASSWORD).await.is(200).text("access_token");
    let ask = |path: &str| world.post(2, account.at(path)).by(&by_password);
    // The password opens sessions by itself, unless an application wants more. But it changes no factors.
    ask("/users/me/factors/passkeys/options").await.says(401, "insufficient_user_authentication");
    let body = json!({"login": "ann", "password": PASSWORD, "acr": "aal2"});
    world.post(0, account.at("/sign-in")).json(&body).await.says(401, "second_factor_required");
    let demand = json!({"second_factor": {"required": true, "grace_days": 0}, "confirm": true});
    account.send(&world, 0, "PATCH", "/settings", demand).await.is(200);
    // From then on nobody gets by the password alone at what would let them stay.
    for path in ["/users/me/factors/totp", "/users/me/factors/passkeys/options"] {
        let refused = ask(path).await.says(401, "insufficient_user_authentication");
        assert!(refused.header("www-authenticate").unwrap().contains("acr_values=\"aal2\""), "{path}");
    }
    Phone::enrol(&world, &account, &ann.token).await;
    let needed = account.sign_in(&world, 0, "ann", PASSWORD).await.says(401, "second_factor_required");
    let kinds: Vec<&Value> =
        needed.json["factors"].as_array().unwrap().iter().map(|one| &one["kind"]).collect();
    assert_eq!(kinds, ["passkey", "totp"]);
    let asked = options(&world, &account, 1, Some(&needed.text("flow"))).await;
    assert_eq!(asked["publicKey"]["allowCredentials"].as_array().unwrap().len(), 1);
    let answer = device.sign(&asked["publicKey"]).unwrap();
    let signed = finish(&world, &account, 2, &asked, &answer).await.is(200).text("access_token");
    world.post(0, account.at("/users/me/factors/recovery-codes")).by(&signed).await.is(201);
    finish(&world, &account, 0, &asked, &answer).await.says(401, "sign_in_expired");
}

#[tokio::test]
async fn a_security_key_follows_the_password_and_never_replaces_it() {
    let world = World::new();
    let account = world.account().await;
    set_address(&world, &account).await;
    let ann = account.user(&world, "ann", &[]).await;
    let own = account.at("/users/me/factors/passkeys");
    let wanted = json!({"security_key": true});
    let asked = world.post(0, format!("{own}/options")).by(&ann.token).json(&wanted).await.is(200).json;
    let (mut key, made) = Authenticator::create(OPENID_BASE, &asked["publicKey"]).unwrap();
    let body = json!({"flow": asked["flow"], "credential": made});
    let added = world.post(1, &own).by(&ann.token).json(&body).await.is(201).json;
    assert_eq!((&added["kind"], &added["label"]), (&json!("security_key"), &json!("Security key")));

    let needed = account.sign_in(&world, 2, "ann", PASSWORD).await.says(401, "second_factor_required");
    assert_eq!(needed.json["factors"][0]["kind"], "security_key");
    let asked = options(&world, &account, 0, Some(&needed.text("flow"))).await;
    let answer = key.sign(&asked["publicKey"]).unwrap();
    let signed = finish(&world, &account, 1, &asked, &answer).await.is(200);
    let claims = claims(&signed.text("access_token"));
    assert_eq!((&claims["acr"], &claims["amr"]), (&json!("aal2"), &json!(["pwd", "pop", "mfa"])));

    // Whoever finds it gets no further, even if it has a PIN by now that they know.
    for (flags, status, code) in
        [(Authenticator::PRESENT, 400, "invalid_value"), (Authenticator::VERIFIED, 401, "bad_credentials")]
    {
        key.flags = flags;
        let asked = options(&world, &account, 2, None).await;
        let answer = key.sign(&asked["publicKey"]).unwrap();
        finish(&world, &account, 0, &asked, &answer).await.says(status, code);
    }
}

#[tokio::test]
async fn an_account_may_demand_a_second_factor() {
    let world = World::new();
    let account = world.account().await;
    set_address(&world, &account).await;
    account.role(&world, "staff", &["docs:read"]).await;
    let ann = account.user(&world, "ann", &["staff"]).await;
    let device = enrol(&world, &account, &ann.token).await;
    let bob = account.user(&world, "bob", &["staff"]).await;
    account.user(&world, "eve", &[]).await;
    let demand = async |node, body: Value| account.send(&world, node, "PATCH", "/settings", body).await;
    demand(0, json!({"second_factor": {"required": true}})).await.says(409, "confirmation_needed");
    let unknown = json!({"second_factor": {"required": true, "roles": ["stuff"]}});
    demand(1, unknown).await.says(400, "invalid_value");
    let rule = json!({"required": true, "roles": ["staff"], "grace_days": 0});
    assert_eq!(demand(2, json!({"second_factor": rule})).await.is(200).json["second_factor"], rule);
    account.sign_in(&world, 0, "eve", PASSWORD).await.is(200);
    let missing = account.sign_in(&world, 1, "bob", PASSWORD).await.says(401, "second_factor_missing");
    // Whoever is signed in stays so.
    let refresh = json!({"refresh_token": bob.refresh});
    world.post(0, account.at("/tokens/refresh")).json(&refresh).await.is(200);
    let page = format!("/oidc/{}/sign-in", account.id);
    assert!(
        missing.text("detail").ends_with(&page) && missing.json.get("flow").is_none(),
        "{}",
        missing.json
    );
    let needed = account.sign_in(&world, 2, "ann", PASSWORD).await.says(401, "second_factor_required");
    let asked = options(&world, &account, 0, Some(&needed.text("flow"))).await;
    finish(&world, &account, 1, &asked, &device.sign(&asked["publicKey"]).unwrap()).await.is(200);
    let everybody = json!({"second_factor": {"required": true, "grace_days": 1}, "confirm": true});
    demand(0, everybody).await.is(200);
    account.sign_in(&world, 1, "bob", PASSWORD).await.is(200);
    let none = demand(2, json!({"second_factor": null})).await.is(200);
    assert_eq!(none.json["second_factor"]["required"], false);
}

#[tokio::test]
async fn what_a_browser_answers_too_late_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let prepared = Prepared::new(folder.path(), 1, "");
    let clock = Arc::new(Forward::default());
    let by = Arc::clone(&clock) as Arc<dyn Clock>;
    let node = start_node_by(&prepared.config(0), Arc::new(Metrics::new()), by).await.unwrap();
    eventually("a node that serves", async || is_serving(&node).then_some(())).await;
    let base = Base::new(Label::parse(OPENID_BASE).unwrap());
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    node.app().set_openid_base(Some(base), &request).await.unwrap();
    let client = Client::new(prepared.http.clone());
    let account = Account::open(&client).await;
    let ann = account.user(&client, "ann", &[]).await;

    let own = account.at("/users/me/factors/passkeys");
    let asked = client.post(0, format!("{own}/options")).by(&ann.token).await.is(200).json;
    let (_, made) = Authenticator::create(OPENID_BASE, &asked["publicKey"]).unwrap();
    // Some seconds more than 5 and 10 minutes: after the machine has stood still for a moment, the cluster's time may go on
    // 1 % slower than clocks.
    clock.pass(Duration::from_secs(310));
    let body = json!({"flow": asked["flow"], "credential": made, "label": "Laptop"});
    client.post(0, &own).by(&ann.token).json(&body).await.says(400, "invalid_value");
    let device = enrol(&client, &account, &ann.token).await;

    let asked = options(&client, &account, 0, None).await;
    let answer = device.sign(&asked["publicKey"]).unwrap();
    clock.pass(Duration::from_secs(620));
    finish(&client, &account, 0, &asked, &answer).await.says(401, "sign_in_expired");
    let asked = options(&client, &account, 0, None).await;
    finish(&client, &account, 0, &asked, &device.sign(&asked["publicKey"]).unwrap()).await.is(200);
    node.stop().await;
}

#[tokio::test]
async fn a_user_with_only_a_passkey_steps_up_with_it_to_change_factors() {
    let world = World::new();
    let account = world.account().await;
    set_address(&world, &account).await;
    let ann = account.user(&world, "ann", &[]).await;
    let device = enrol(&world, &account, &ann.token).await;
    let weak = account.sign_in(&world, 0, "ann", PASSWORD).await.is(200).text("access_token");
    for path in ["recovery-codes", "totp", "passkeys/options"] {
        let adding = world.post(1, account.at(&format!("/users/me/factors/{path}"))).by(&weak);
        let rejected = adding.await.says(401, "insufficient_user_authentication");
        assert!(rejected.header("www-authenticate").unwrap().contains("aal2"), "{path}");
    }
    let body = json!({"login": "ann", "password": PASSWORD, "acr": "aal2"});
    let challenge =
        world.post(2, account.at("/sign-in")).json(&body).await.says(401, "second_factor_required");
    let asked = options(&world, &account, 0, Some(&challenge.text("flow"))).await;
    let mut answer = device.sign(&asked["publicKey"]).unwrap();
    // The user handle is not signed. It may be missing after a password, but must not be another one.
    answer["response"]["userHandle"] = json!("c29tZWJvZHkgZWxzZQ");
    finish(&world, &account, 1, &asked, &answer).await.says(401, "bad_credentials");
    answer["response"]["userHandle"] = Value::Null;
    let strong = finish(&world, &account, 2, &asked, &answer).await.is(200).text("access_token");
    world.post(0, account.at("/users/me/factors/recovery-codes")).by(&strong).await.is(201);
}
