//! Second factors: what a sign-in asks for after the password, on three nodes.

use std::sync::Arc;
use std::time::Duration;

use conclave::clock::Clock;
use conclave::telemetry::Metrics;
use futures_util::future::join_all;
use serde_json::{Value, json};
use support::client::{Client, Reply};
use support::clock::Forward;
use support::harness::{
    Account, NEW_PASSWORD, OPENID_BASE, PASSWORD, Prepared, World, eventually, is_serving, unique,
};
use support::nodes::start_node_by;
use support::openid::set_address;
use support::phone::{Phone, STEP_MS, code};
use support::tokens::claims;

/// Gives the right password of `ann`, who has a second factor.
async fn asked(client: &Client, account: &Account, node: usize) -> Reply {
    account.sign_in(client, node, "ann", PASSWORD).await.says(401, "second_factor_required")
}

/// The same, for what goes on with it.
async fn flow(client: &Client, account: &Account, node: usize) -> String {
    asked(client, account, node).await.text("flow")
}

async fn finish(client: &Client, account: &Account, node: usize, flow: &str, code: &str) -> Reply {
    let body = json!({"flow": flow, "code": code});
    client.post(node, account.at("/sign-in/factor")).json(&body).await
}

async fn recovery_codes(client: &Client, account: &Account, token: &str) -> Vec<String> {
    let made = client.post(2, account.at("/users/me/factors/recovery-codes")).by(token).await.is(201);
    serde_json::from_value(made.json["codes"].clone()).unwrap()
}

#[tokio::test]
async fn a_sign_in_goes_on_with_a_code_on_any_node_and_each_code_is_good_once() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let phone = Phone::enrol(&world, &account, &ann.token).await;
    let asked = asked(&world, &account, 0).await;
    assert_eq!(asked.json["account"], account.id);
    assert_eq!(asked.json["factors"], json!([{"id": phone.id, "kind": "totp", "label": "Phone"}]));
    assert_eq!(asked.header("www-authenticate"), Some("Bearer"));
    let open = account.ask(&world, 1, "GET", "/users/ann/sessions").await.is(200);
    assert_eq!(open.items().len(), 1, "the password alone opens nothing");

    let (flow_of, code) = (asked.text("flow"), phone.code(1));
    let body = json!({"flow": flow_of, "factor": phone.id, "code": code});
    let finish_again = |node| world.post(node, account.at("/sign-in/factor")).key("again").json(&body);
    let signed = finish_again(1).await.is(200);
    for node in 0..3 {
        world.get(node, account.at("/users/me")).by(&signed.text("access_token")).await.is(200);
        assert_eq!(finish_again(node).await.is(200).text("session"), signed.text("session"), "a retry");
    }
    finish(&world, &account, 2, &flow_of, &code).await.says(401, "sign_in_expired");
    let next = flow(&world, &account, 1).await;
    finish(&world, &account, 2, &next, &code).await.says(401, "bad_credentials");
    finish(&world, &account, 0, "none", &code).await.says(401, "sign_in_expired");
    // Nobody else notices anything, and who was signed in still is.
    account.sign_in(&world, 0, &account.email, PASSWORD).await.is(200);
    world.get(1, account.at("/users/me")).by(&ann.token).await.is(200);
}

#[tokio::test]
async fn of_many_uses_of_one_code_one_opens_a_session() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let phone = Phone::enrol(&world, &account, &ann.token).await;
    let codes = recovery_codes(&world, &account, &ann.token).await;
    assert!(codes.len() == 10 && codes.iter().all(|code| code.len() == 14), "{codes:?}");
    let mut flows = Vec::new();
    for node in 0..20 {
        flows.push(flow(&world, &account, node).await);
    }
    let opened = async |flows: &[String], code: &str| {
        let uses = flows.iter().enumerate().map(|(node, flow)| finish(&world, &account, node, flow, code));
        let (opened, refused): (Vec<_>, Vec<_>) =
            join_all(uses).await.into_iter().partition(|reply| reply.status == 200);
        assert!(refused.iter().all(|reply| reply.status == 401), "{refused:?}");
        opened.len()
    };
    assert_eq!(opened(&flows, &phone.code(1)).await, 1);
    assert_eq!(opened(&flows, &codes[3]).await, 1);
    // One sign-in ends once, too.
    let same = vec![flow(&world, &account, 0).await; 9];
    assert_eq!(opened(&same, &codes[7].to_lowercase().replace('-', " ")).await, 1);
    for node in 0..3 {
        let factors = account.ask(&world, node, "GET", "/users/ann/factors").await.is(200);
        assert_eq!((factors.items().len(), &factors.items()[1]["codes_left"]), (2, &json!(8)));
    }
    let new = recovery_codes(&world, &account, &ann.token).await;
    let next = flow(&world, &account, 1).await;
    finish(&world, &account, 2, &next, &codes[0]).await.says(401, "bad_credentials");
    finish(&world, &account, 0, &next, &new[0]).await.is(200);
}

#[tokio::test]
async fn a_remembered_device_needs_no_code_unless_more_is_asked_for() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let phone = Phone::enrol(&world, &account, &ann.token).await;
    let how = |signed: &Reply| {
        let claims = claims(&signed.text("access_token"));
        (claims["acr"].clone(), claims["amr"].clone())
    };
    let flow = flow(&world, &account, 0).await;
    let body = json!({"flow": flow, "code": phone.code(1), "remember": true});
    let finish = |node| {
        let ask = world.post(node, account.at("/sign-in/factor")).key("finish").json(&body);
        ask.header("user-agent", "Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:140.0) Firefox/140.0")
    };
    let signed = finish(1).await.is(200);
    assert_eq!(how(&signed), (json!("aal2"), json!(["pwd", "otp", "mfa"])));
    let device = signed.text("device");
    assert_eq!(finish(2).await.is(200).text("device"), device, "a retry");
    let devices = account.ask(&world, 0, "GET", "/users/ann/devices").await.is(200);
    assert_eq!((devices.items().len(), &devices.items()[0]["label"]), (1, &json!("Firefox, Windows")));

    let sign_in = |node, device: &str, more: Value| {
        let mut body = json!({"login": "ann", "password": PASSWORD, "device": device});
        body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        world.post(node, account.at("/sign-in")).json(&body)
    };
    let known = sign_in(0, &device, json!({"acr": "aal1"})).key("known").await.is(200);
    assert_eq!(how(&known), (json!("aal1"), json!(["pwd"])));
    let again = sign_in(1, &device, json!({"acr": "aal1"})).key("known").await.is(200);
    assert_eq!(again.text("session"), known.text("session"), "a retry");
    for (node, device, more) in [
        (0, device.as_str(), json!({"acr": "aal2"})),
        (1, device.as_str(), json!({"max_age": 3600})),
        (2, "another", json!({})),
    ] {
        sign_in(node, device, more).await.says(401, "second_factor_required");
    }
    sign_in(0, &device, json!({"acr": "phr"})).await.is(400);
}

#[tokio::test]
async fn five_wrong_codes_lock_the_app_and_end_every_sign_in_from_before() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let phone = Phone::enrol(&world, &account, &ann.token).await;
    let codes = recovery_codes(&world, &account, &ann.token).await;
    let before = [flow(&world, &account, 0).await, flow(&world, &account, 1).await];
    for node in 0..5 {
        finish(&world, &account, node, &before[1], &phone.wrong_code()).await.says(401, "bad_credentials");
    }
    for (node, flow) in before.iter().enumerate() {
        finish(&world, &account, node, flow, &phone.code(1)).await.says(401, "sign_in_expired");
    }
    let locked = flow(&world, &account, 2).await;
    finish(&world, &account, 0, &locked, &phone.code(1)).await.says(401, "bad_credentials");
    let shown = account.ask(&world, 1, "GET", "/users/ann/lockout").await.is(200).json;
    assert!(shown["second_factor"]["locked_until"].is_string() && shown["locked"] == false, "{shown}");
    // Nobody guesses these, so the owner gets in.
    finish(&world, &account, 1, &locked, &codes[0]).await.is(200);
    account.ask(&world, 2, "DELETE", "/users/ann/lockout").await.is(204);
    let next = flow(&world, &account, 0).await;
    finish(&world, &account, 1, &next, &phone.code(1)).await.is(200);
}

#[tokio::test]
async fn of_codes_that_are_tried_at_once_no_more_are_judged_than_before_a_lock() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let phone = Phone::enrol(&world, &account, &ann.token).await;
    let (flow, right, wrong) = (flow(&world, &account, 0).await, phone.code(1), phone.wrong_code());
    let tries = (0..30).map(|n| finish(&world, &account, n, &flow, if n == 15 { &right } else { &wrong }));
    let replies = join_all(tries).await;
    assert!(replies.iter().all(|reply| matches!(reply.status, 200 | 401)), "{replies:?}");

    let log = account.ask(&world, 1, "GET", "/audit?limit=200").await.is(200);
    let tried = log.items().iter().skip_while(|record| record["action"] != "session.challenge");
    let opens = |record: &Value| record["action"] == "session.open" && record["success"] == true;
    let before = tried.take_while(|record| !opens(record));
    let refused = before.filter(|record| record["action"] == "factor.refuse").count();
    let is_open = replies.iter().any(|reply| reply.status == 200);
    assert_eq!(is_open, refused < 5, "{refused} wrong codes before the right one, or the lock");
}

/// Sign-ins of the root user and of `ann`, who is created here, by the APIs of older systems, which have no second step: the
/// path, the body, and the code of a refusal.
async fn older_sign_ins(client: &Client, account: &Account) -> [(&'static str, Value, &'static str); 3] {
    set_address(client, account).await;
    let email = format!("ann-{}@stories.test", unique());
    let ann = json!({"name": "ann", "email": email, "password": PASSWORD});
    account.send(client, 0, "POST", "/users", ann).await.is(201);
    let root = json!({"email": account.email, "password": PASSWORD});
    let by_email = json!({"accountId": account.id, "email": email, "password": PASSWORD});
    let by_name = json!({"grant_type": "password", "username": "ann", "password": PASSWORD});
    [
        ("/iam/v1/SignInAsRootUser", root, "bad_credentials"),
        ("/iam/v1/SignInAsIAMUser", by_email, "bad_credentials"),
        ("/api/v1/auth/token", by_name, "invalid_grant"),
    ]
}

/// The code and the text of a refusal, as the API with that path has them.
fn refusal(path: &str, reply: &Reply) -> (String, String) {
    let (code, text) =
        if path.starts_with("/api/") { ("error", "error_description") } else { ("code", "detail") };
    (reply.text(code), reply.text(text))
}

#[tokio::test]
async fn older_apis_say_where_to_add_a_second_factor_that_is_demanded() {
    let world = World::new();
    let account = world.account().await;
    let older = older_sign_ins(&world, &account).await;
    let demand = json!({"second_factor": {"required": true}, "confirm": true});
    account.send(&world, 0, "PATCH", "/settings", demand).await.is(200);
    let page = format!("{OPENID_BASE}/oidc/{}/sign-in", account.id);
    for (node, (path, body, code)) in older.into_iter().enumerate() {
        let refused = world.post(node, path).header("x-account-id", &account.id).json(&body).await.is(401);
        let (said_code, text) = refusal(path, &refused);
        assert_eq!(said_code, code, "{path}");
        assert!(text.contains("this user has no factor") && text.ends_with(&page), "{path}: {text}");
        assert!(refused.json.get("flow").is_none(), "{path}: {}", refused.json);
    }
}

#[tokio::test]
async fn surfaces_without_a_second_step_say_where_there_is_one() {
    let world = World::new();
    let account = world.account().await;
    let older = older_sign_ins(&world, &account).await;
    let ann = account.member(&world, "ann").await;
    for token in [&ann.token, &account.token] {
        Phone::enrol(&world, &account, token).await;
    }
    let (id, own) = (&account.id, account.at("/password"));
    let body = json!({"login": "ann", "current_password": PASSWORD, "new_password": NEW_PASSWORD});
    let change = (own.as_str(), body, "second_factor_required");
    for (node, (path, mut body, code)) in older.into_iter().chain([change]).enumerate() {
        let page = if path == own { "password" } else { "sign-in" };
        let ask = |body: &Value| world.post(node, path).header("x-account-id", id).json(body);
        let refused = ask(&body).await.is(401);
        let (said_code, text) = refusal(path, &refused);
        assert_eq!(said_code, code, "{path}");
        assert!(text.ends_with(&format!(" {OPENID_BASE}/oidc/{id}/{page}")), "{path}: {text}");
        assert!(refused.json.get("flow").is_none(), "{path}: {}", refused.json);
        // Only who knows the password learns that.
        let password = if body.get("password").is_some() { "password" } else { "current_password" };
        body[password] = json!("wrong");
        let (_, text) = refusal(path, &ask(&body).await.is(401));
        assert!(!text.contains("factor"), "{path}: {text}");
    }
    let records = account.ask(&world, 1, "GET", "/audit?action=session.challenge").await.is(200);
    let details: Vec<&Value> = records.items().iter().map(|record| &record["detail"]).collect();
    assert_eq!(details, ["second factor needed"; 4]);
    asked(&world, &account, 0).await;
}

#[tokio::test]
async fn whoever_has_lost_all_factors_is_helped_by_an_administrator() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "helpdesk", &["iam:users:*"]).await;
    let ann = account.user(&world, "ann", &[]).await;
    let help = account.user(&world, "help", &["helpdesk"]).await;
    let phone = Phone::enrol(&world, &account, &ann.token).await;
    // Nobody else sees a secret.
    for end in ["totp", "recovery-codes", &format!("{}/confirm", phone.id)] {
        let path = account.at(&format!("/users/ann/factors/{end}"));
        for token in [&help.token, &account.token] {
            world.post(0, &path).by(token).await.says(403, "not_yourself");
        }
    }
    let reset = |whose: &str, token: &str| {
        world.post(1, account.at(&format!("/users/{whose}/factors/reset"))).by(token)
    };
    reset("ann", &ann.token).await.says(403, "forbidden");
    reset("me", &help.token).await.says(403, "forbidden");
    reset("ann", &help.token).await.is(204);
    for node in 0..3 {
        world.get(node, account.at("/users/me")).by(&ann.token).await.is(401);
        account.sign_in(&world, node, "ann", PASSWORD).await.is(200);
    }
    assert!(account.ask(&world, 2, "GET", "/users/ann/factors").await.is(200).items().is_empty());
    let records = account.ask(&world, 0, "GET", "/audit?action=factor.reset").await.is(200);
    assert_eq!(records.items()[0]["by"], format!("user/{}", help.id));
}

#[tokio::test]
async fn a_new_password_changes_nothing_about_the_second_factor() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let phone = Phone::enrol(&world, &account, &ann.token).await;
    let before = flow(&world, &account, 0).await;
    let change = json!({"current_password": PASSWORD, "new_password": NEW_PASSWORD});
    world.put(1, account.at("/users/me/password")).by(&ann.token).json(&change).await.is(204);
    finish(&world, &account, 2, &before, &phone.code(1)).await.is(401);
    account.sign_in(&world, 0, "ann", NEW_PASSWORD).await.says(401, "second_factor_required");
    let reset = json!({"new_password": PASSWORD});
    account.send(&world, 1, "PUT", "/users/ann/password", reset).await.is(204);
    let asked = asked(&world, &account, 2).await;
    assert_eq!(asked.json["factors"][0]["id"], phone.id);
    finish(&world, &account, 0, &asked.text("flow"), &phone.code(1)).await.is(200);
}

#[tokio::test]
async fn an_app_counts_from_its_first_code_until_it_is_removed() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let phone = Phone::add(&world, &account, &ann.token).await;
    let listed = async |node| {
        let all = world.get(node, account.at("/users/me/factors")).by(&ann.token).await.is(200);
        all.items().iter().map(|one| (one["label"].clone(), one["is_active"].clone())).collect::<Vec<_>>()
    };
    assert_eq!(listed(1).await, [(json!("Phone"), json!(false))]);
    account.sign_in(&world, 2, "ann", PASSWORD).await.is(200);
    let early = world.post(0, account.at("/users/me/factors/recovery-codes")).by(&ann.token);
    early.await.says(400, "invalid_value");
    let wrong = phone.wrong_code();
    phone.confirm(&world, &account, &ann.token, &wrong).await.says(400, "wrong_code");
    phone.confirm(&world, &account, &ann.token, &phone.code(0)).await.is(200);
    recovery_codes(&world, &account, &ann.token).await;
    asked(&world, &account, 2).await;

    let path = account.at(&format!("/users/me/factors/{}", phone.id));
    let rename = |label: &str| world.patch(0, &path).by(&ann.token).json(&json!({"label": label}));
    rename("").await.says(400, "invalid_value");
    rename("Tablet").await.is(200);
    assert_eq!(listed(2).await, [(json!("Tablet"), json!(true)), (json!(""), json!(true))]);
    world.delete(1, &path).by(&ann.token).await.is(204);
    world.delete(2, &path).by(&ann.token).await.is(404);
    assert!(listed(0).await.is_empty(), "the recovery codes go with the last app");
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(200);
    let records = account.ask(&world, 0, "GET", "/audit?action=factor.*").await.is(200);
    let actions: Vec<&Value> = records.items().iter().map(|record| &record["action"]).collect();
    assert_eq!(actions, ["factor.add", "factor.confirm", "factor.rename", "factor.remove"]);
}

#[tokio::test]
async fn a_first_app_takes_a_young_session_and_a_sign_in_does_not_wait_for_ever() {
    let folder = tempfile::tempdir().unwrap();
    let prepared = Prepared::new(folder.path(), 1, "");
    let clock = Arc::new(Forward::default());
    let by = Arc::clone(&clock) as Arc<dyn Clock>;
    let node = start_node_by(&prepared.config(0), Arc::new(Metrics::new()), by).await.unwrap();
    let client = Client::new(prepared.http.clone());
    eventually("a node that serves", async || is_serving(&node).then_some(())).await;
    let account = Account::open(&client).await;
    let ann = account.user(&client, "ann", &[]).await;
    clock.pass(Duration::from_mins(11));
    let late = client.post(0, account.at("/users/me/factors/totp")).by(&ann.token).await;
    let late = late.says(401, "insufficient_user_authentication");
    assert!(late.header("www-authenticate").unwrap().contains("max_age=\"600\""));
    let ann = account.member(&client, "ann").await;
    let phone = Phone::add(&client, &account, &ann.token).await;
    let code = |ahead| code(&phone.secret, clock.now().0 / STEP_MS + ahead);
    phone.confirm(&client, &account, &ann.token, &code(0)).await.is(200);
    let flow = flow(&client, &account, 0).await;
    clock.pass(Duration::from_mins(11));
    finish(&client, &account, 0, &flow, &code(0)).await.says(401, "sign_in_expired");
    // Another one takes the first, shown a few minutes ago.
    let late = client.post(0, account.at("/users/me/factors/totp")).by(&ann.token).await;
    let late = late.says(401, "insufficient_user_authentication");
    assert!(late.header("www-authenticate").unwrap().contains("acr_values=\"aal2\""));
    node.stop().await;
}
