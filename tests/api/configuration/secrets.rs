//! An absent secret stays, a listed one is the only valid one, and a plan shows only that it changes.

use serde_json::{Value, json};
use support::browser::posted;
use support::client::Ask;

use super::{Pipeline, everything, has_errors, warns};

pub(super) fn secret(number: u8) -> String {
    format!("hunter2-{number:032}")
}

/// Requests a token for the API by client credentials.
pub(super) fn token(root: &Pipeline, client: &str, number: u8) -> Ask {
    let form = [
        ("grant_type", "client_credentials"),
        ("scope", "conclave"),
        ("client_id", client),
        ("client_secret", &secret(number)),
    ];
    posted(root.client.post(1, format!("/oidc/{}/token", root.account.id)), &form)
}

#[tokio::test]
async fn a_client_secret_is_rotated_without_a_gap() {
    let root = Pipeline::new().await;
    let config = |secrets: Value| json!({"service_accounts": {"ci": {}}, "clients": {"ci": {"service_account": "ci", "api_access": {"service": true}, "client_secret": secrets}}});
    warns(root.apply(&config(Value::Null)).await, "clients.ci: has no secret");
    assert!(root.ask("GET", "/clients/ci/secrets").await.items().is_empty());
    for (secrets, statuses) in [
        (json!(secret(1)), [200, 401]),
        (json!([secret(2), secret(1)]), [200, 200]),
        (Value::Null, [200, 200]),
        (json!(secret(2)), [401, 200]),
    ] {
        root.apply(&config(secrets)).await.is(200);
        assert_eq!([token(&root, "ci", 1).await.status, token(&root, "ci", 2).await.status], statuses);
    }
}

#[tokio::test]
async fn every_changed_secret_is_drift_and_is_masked() {
    let (root, text) = (Pipeline::new().await, everything().to_string());
    root.apply(&everything()).await.is(200);
    let mut rotated: Value = serde_json::from_str(&text.replace("hunter2", "hunter3")).unwrap();
    let applied = root.apply(&rotated).await.is(200).json;
    let fields = applied["changes"]
        .as_array()
        .unwrap()
        .iter()
        .flat_map(|change| change["fields"].as_object().unwrap().values());
    let secrets = text.split('"').filter(|part| part.contains("hunter2")).count();
    assert_eq!(fields.collect::<Vec<_>>(), vec![&json!({"old": "(secret)", "new": "(secret)"}); secrets]);

    rotated["identity_providers"]["apple"]["private_key"] =
        rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap().serialize_pem().into();
    rotated["password_source"]["until"] = root.ask("GET", "/password-source").await.json["until"].take();
    let applied = root.apply(&rotated).await.is(200).json;
    assert_eq!(applied["changes"][0]["fields"], json!({"private_key": {"old": null, "new": "(secret)"}}));
    root.must_match(&rotated).await;
}

#[tokio::test]
async fn a_twilio_gateway_requires_its_token_once_and_again_for_another_url() {
    let root = Pipeline::new().await;
    let export = json!({"version": 1, "sms": {"kind": "twilio", "account_sid": "AC1", "from": "Fernway", "prefixes": ["+44"]}});
    let with = |field: &str, value: Value| {
        let mut config = export.clone();
        config["sms"][field] = value;
        config
    };
    warns(root.apply(&export).await, "sms: has no `auth_token`");
    root.apply(&with("auth_token", json!("hunter2"))).await.is(200);
    assert_eq!(root.export().await, export);
    root.must_match(&with("auth_token", json!("hunter2"))).await;
    let limited = root.apply(&with("daily_limit", json!(5))).await.is(200);
    assert_eq!(limited.json["changes"][0]["fields"], json!({"daily_limit": {"old": 1000, "new": 5}}));
    let moved = with("url", json!("https://sms.stories.test"));
    has_errors(root.apply(&moved).await, &[("sms.url", "must be entered again")]);
    let mut with_key = with("api_key_sid", json!("SK1"));
    has_errors(root.apply(&with_key).await, &[("sms.api_key_sid", "must be entered again")]);
    with_key["sms"]["auth_token"] = json!("of-the-key");
    root.apply(&with_key).await.is(200);
    assert_eq!(root.export().await, with("api_key_sid", json!("SK1")));
    root.with("admin", &["iam:*"]).await.apply(&json!({"sms": null})).await.says(403, "forbidden");
    warns(root.apply(&json!({"sms": null})).await, "will need a recovery code");
}

#[tokio::test]
async fn no_secret_is_dropped_unannounced_or_exported() {
    let root = Pipeline::new().await;
    let source = |url: &str| json!({"password_source": {"kind": "http", "url": url}});
    let mut config = source("https://a.stories.test");
    config["password_source"]["client_secret"] = "hunter2".into();
    root.apply(&config).await.is(200);
    has_errors(root.apply(&source("https://b.stories.test")).await, &[("password_source", "entered again")]);

    let client = json!({"id": "app", "name": "App", "jwks": {"keys": [{"kty": "oct", "k": "hunter2"}]}});
    root.ask("POST", "/clients").json(&client).await.is(201);
    assert_eq!(root.export().await["clients"]["app"]["jwks"], json!({"keys": []}));
    root.apply(&json!({"clients": {"app": {"client_secret": secret(1)}}})).await.is(200);
    warns(
        root.plan(&json!({"clients": {"app": {"client_secret": secret(2)}}})).await,
        "1 secret will be revoked",
    );
}

#[tokio::test]
async fn private_members_of_a_jwks_are_dropped_and_cause_no_drift() {
    let root = Pipeline::new().await;
    let public = json!({"keys": [{"kty": "EC", "crv": "P-256", "x": "eA", "y": "eQ"}]});
    let mut pair = public.clone();
    pair["keys"][0]["d"] = "hunter2".into();

    let created = root.ask("POST", "/clients").json(&json!({"id": "api", "name": "API", "jwks": pair})).await;
    assert_eq!(created.is(201).json["jwks"], public);
    let config = json!({"clients": {"app": {"jwks": pair}}});
    let applied = warns(root.apply(&config).await, "clients.app: only the public keys in `jwks` are stored");
    assert!(!applied.json.to_string().contains("hunter2"));

    root.must_match(&config).await;
    assert_eq!(root.ask("GET", "/clients/app").await.is(200).json["jwks"], public);
    assert_eq!(root.export().await["clients"]["api"]["jwks"], public);
}

/// Every kind of secret that a reader can compare, and the JSON pointer of each.
fn with_all_secrets() -> (Value, [&'static str; 5]) {
    let webhook = json!({
        "secret": format!("whsec_{}", "A".repeat(32)),
        "header": {"name": "X-Api-Key", "value": "hunter2"},
    });
    let config = json!({
        "clients": {"app": {"client_secret": secret(1)}},
        "identity_providers": {"google": {"kind": "google", "name": "Google", "client_id": "id", "client_secret": "hunter2"}},
        "sms": {"kind": "twilio", "account_sid": "AC1", "from": "Fernway", "prefixes": ["+44"], "auth_token": "hunter2"},
        "webhooks": {"https://hooks.stories.test/a": webhook},
    });
    let pointers = [
        "/clients/app/client_secret",
        "/identity_providers/google/client_secret",
        "/sms/auth_token",
        "/webhooks/https:~1~1hooks.stories.test~1a/secret",
        "/webhooks/https:~1~1hooks.stories.test~1a/header/value",
    ];
    (config, pointers)
}

const READS: [&str; 3] = ["iam:settings:read", "iam:clients:read", "iam:webhooks:read"];

#[tokio::test]
async fn a_reader_gets_ten_wrong_guesses_at_all_secrets_on_all_nodes() {
    let root = Pipeline::new().await;
    let (config, pointers) = with_all_secrets();
    root.apply(&config).await.is(200);
    let guess = |number: usize| {
        let mut guessed = config.clone();
        *guessed.pointer_mut(pointers[number % pointers.len()]).unwrap() =
            format!("whsec_{number:032}").into();
        guessed
    };

    // Neither correct values nor repeated ones count. Plans and applies go to different nodes.
    let auditor = root.with("auditor", &READS).await;
    for number in 0..10 {
        assert_eq!(auditor.plan(&config).await.is(200).json["changes"], json!([]));
        auditor.apply(&guess(number)).await.says(403, "forbidden");
        auditor.plan(&guess(number)).await.is(if number < 9 { 200 } else { 429 });
    }
    for config in [&guess(10), &config] {
        assert!(auditor.plan(config).await.says(429, "too_many_guesses").header("retry-after").is_some());
        auditor.apply(config).await.says(429, "too_many_guesses");
    }

    auditor.plan(&json!({"clients": {"app": {}}})).await.is(200);
    root.with("colleague", &READS).await.plan(&config).await.is(200);
    for number in 0..12 {
        root.plan(&guess(number)).await.is(200);
    }
}

#[tokio::test]
async fn all_guesses_of_one_plan_count() {
    let root = Pipeline::new().await;
    let clients = |secrets: Value| {
        let all = (0..6).map(|number| (format!("app-{number}"), json!({"client_secret": secrets})));
        json!({"clients": all.collect::<serde_json::Map<_, _>>()})
    };
    root.apply(&clients(json!(secret(1)))).await.is(200);

    let auditor = root.with("auditor", &READS).await;
    auditor.plan(&clients(json!([secret(2), secret(3)]))).await.says(429, "too_many_guesses");
    auditor.plan(&clients(json!(secret(1)))).await.says(429, "too_many_guesses");
}
