//! Federated credentials in a configuration. Their keys are inline, so nothing is fetched.

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave::clock::{Clock, SystemClock};
use serde_json::{Value, json};
use support::browser::posted;

use super::{Pipeline, changes, has_errors, warns};

const ISSUER: &str = "https://ci.stories.test";

fn key() -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[7; 32]).unwrap()
}

fn credential(label: &str, subjects: &[&str]) -> Value {
    let public =
        json!({"kty": "OKP", "crv": "Ed25519", "kid": "1", "x": URL_SAFE_NO_PAD.encode(key().public_key())});
    json!({"label": label, "issuer": ISSUER, "audience": "conclave", "claims": {"sub": subjects}, "jwks": {"keys": [public]}})
}

/// The client `ci`, which may do everything.
fn config(credentials: &[Value]) -> Value {
    json!({
        "roles": {"pipeline": {"permissions": ["*"]}},
        "service_accounts": {"ci": {"roles": ["pipeline"]}},
        "clients": {"ci": {"service_account": "ci", "api_access": {"service": true}, "federated_credentials": credentials}},
    })
}

/// A job with this `sub`.
async fn sign_in(root: &Pipeline, subject: &str) -> Pipeline {
    let now = SystemClock.now().0 / 1_000;
    let header = json!({"alg": "EdDSA", "kid": "1"});
    let claims = json!({"iss": ISSUER, "aud": "conclave", "sub": subject, "iat": now, "exp": now + 600});
    let message = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let assertion = format!("{message}.{}", URL_SAFE_NO_PAD.encode(key().sign(message.as_bytes())));

    let form = [
        ("grant_type", "client_credentials"),
        ("scope", "conclave"),
        ("client_id", "ci"),
        ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
        ("client_assertion", assertion.as_str()),
    ];
    let granted = posted(root.client.post(1, format!("/oidc/{}/token", root.account.id)), &form).await;
    root.by(&granted.is(200).text("access_token"))
}

#[tokio::test]
async fn a_client_has_exactly_the_listed_credentials_and_only_a_changed_one_loses_its_sessions() {
    let root = Pipeline::new().await;
    let first = config(&[credential("Main", &["main", "tag"]), credential("Nightly", &["nightly"])]);
    let applied = root.apply(&first).await.is(200);
    assert!(!applied.json["warnings"].to_string().contains("has no secret"), "{}", applied.json);
    let main = sign_in(&root, "main").await;
    let nightly = sign_in(&root, "nightly").await;

    root.must_match(&config(&[credential("Nightly", &["nightly"]), credential("Main", &["tag", "main"])]))
        .await;
    root.must_match(&root.export().await).await;

    let second = config(&[credential("Main", &["main", "tag"]), credential("Nightly", &["weekly"])]);
    warns(root.apply(&second).await, "`Nightly` will be replaced");
    main.ask("GET", "/clients").await.is(200);
    nightly.ask("GET", "/clients").await.is(401);

    root.ask("POST", "/clients/ci/federated-credentials").json(&credential("By hand", &["x"])).await.is(201);
    assert_eq!(changes(warns(root.plan(&second).await, "`By hand` will be deleted")), ["update clients.ci"]);

    root.apply(&json!({"clients": {"ci": {"service_account": "ci", "api_access": {"service": true}}}}))
        .await
        .is(200);
    assert!(root.ask("GET", "/clients/ci/federated-credentials").await.is(200).items().is_empty());
    main.ask("GET", "/clients").await.is(401);
}

#[tokio::test]
async fn a_pipeline_changes_its_own_credential_in_two_runs() {
    let root = Pipeline::new().await;
    let old = credential("Old", &["old"]);
    root.apply(&config(std::slice::from_ref(&old))).await.is(200);
    let job = sign_in(&root, "old").await;

    let replaced = config(&[credential("Old", &["new"])]);
    warns(job.plan(&replaced).await, "first apply a credential with another label");
    job.apply(&replaced).await.says(409, "would_lock_out");

    let new = credential("New", &["new"]);
    job.apply(&config(&[old, new.clone()])).await.is(200);
    sign_in(&root, "new").await.apply(&config(&[new])).await.is(200);
    job.ask("GET", "/clients").await.is(401);
}

#[tokio::test]
async fn a_credential_that_somebody_else_has_created_gets_no_service_account_unasked() {
    let root = Pipeline::new().await;
    let planted = [credential("Main", &["main"])];
    let client = json!({"id": "ci", "name": "ci", "federated_credentials": planted});
    root.ask("POST", "/clients").json(&client).await.is(201);

    let mut adopting = config(&planted);
    has_errors(root.apply(&adopting).await, &[("clients.ci.federated_credentials.0", "`adopt: true`")]);
    adopting["clients"]["ci"]["adopt"] = json!(true);
    root.apply(&adopting).await.is(200);
}

#[tokio::test]
async fn an_invalid_credential_is_reported_at_its_path() {
    let root = Pipeline::new().await;
    let listed = config(&[credential("Main", &["main"]), credential("Any", &["*"])]);
    has_errors(
        root.plan(&listed).await,
        &[("clients.ci.federated_credentials.1.claims", "without a wildcard")],
    );
}
