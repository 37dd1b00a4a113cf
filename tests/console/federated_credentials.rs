//! A machine application without a secret gets a federated credential, which is tested, used and deleted.

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave::clock::{Clock, SystemClock};
use serde_json::json;
use support::browser::posted;
use support::console::Visitor;
use support::harness::World;

/// Its keys are pasted, so it is never asked.
const ISSUER: &str = "https://kubernetes.stories.test";
const AUDIENCE: &str = "conclave";
const HERE: &str = "/applications/deploy";

fn sign_token(key: &Ed25519KeyPair, service_account: &str) -> String {
    let subject = format!("system:serviceaccount:ci:{service_account}");
    let claims =
        json!({"iss": ISSUER, "aud": AUDIENCE, "sub": subject, "exp": SystemClock.now().0 / 1_000 + 600});
    let header = json!({"alg": "EdDSA", "kid": "1"});
    let signed = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    format!("{signed}.{}", URL_SAFE_NO_PAD.encode(key.sign(signed.as_bytes())))
}

#[tokio::test]
async fn a_workload_signs_in_without_a_secret_until_its_credential_is_deleted() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let [key, stranger] = [1, 2].map(|seed| Ed25519KeyPair::from_seed_unchecked(&[seed; 32]).unwrap());

    let new = ada.get("/new-application?type=machine").await.form("machine");
    let new = new.with(&[("name", "Deploy"), ("id", "deploy"), ("authentication", "federated")]);
    let github = new.submit(&mut ada).await.says("without a secret").form("/github");
    ada.get(HERE).await.says("No secrets. It needs");
    ada.get("/applications").await.says("Setup incomplete");

    let github = github.with(&[("label", "Main"), ("repository_id", "fernway/site")]);
    github.submit(&mut ada).await.answers(422, "not the name");
    let other = ada.get(&format!("{HERE}/add-federated-credential?type=other")).await.form("/other");
    let other = other.with(&[("label", "All"), ("issuer", ISSUER), ("claims", "sub = system:*")]);
    other.submit(&mut ada).await.answers(422, "id=\"claims-error\"");

    let public =
        json!({"kty": "OKP", "crv": "Ed25519", "kid": "1", "x": URL_SAFE_NO_PAD.encode(key.public_key())});
    let jwks = json!({"keys": [public]}).to_string();
    let form = ada.get(&format!("{HERE}/add-federated-credential?type=kubernetes")).await.form("/kubernetes");
    let form = form.with(&[
        ("label", "Cluster"),
        ("issuer", ISSUER),
        ("namespace", "ci"),
        ("service_account", "job"),
        ("jwks", jwks.as_str()),
        ("audience", AUDIENCE),
    ]);
    let added = form.submit(&mut ada).await.says("was added").says("system:serviceaccount:ci:job");
    added.says("It authenticates with a key or a federated credential");
    form.with(&[("namespace", "other")]).submit(&mut ada).await.answers(422, "has this label");
    assert!(!ada.get("/applications").await.text.contains("Setup incomplete"));

    let token = sign_token(&key, "job");
    for (pasted, result) in [
        ("pasted-by-mistake".to_owned(), "Failed: Format"),
        (sign_token(&key, "intern"), "Failed: Claim"),
        (sign_token(&stranger, "job"), "Failed: Signature"),
        (token.clone(), "<b>Accepted.</b>"),
    ] {
        let page = ada.post(&format!("{HERE}/test-token"), &[("token", pasted.as_str())]).await.says(result);
        assert!(pasted.split('.').all(|part| !page.text.contains(part)), "{result}");
    }

    let request = [
        ("grant_type", "client_credentials"),
        ("client_id", "deploy"),
        ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
        ("client_assertion", token.as_str()),
    ];
    let endpoint = format!("/oidc/{}/token", account.id);
    posted(world.post(1, &endpoint), &request).await.is(200);

    let listed = account.ask(&world, 0, "GET", "/clients/deploy/federated-credentials").await.is(200);
    let id = listed.json["items"][0]["id"].as_str().unwrap();
    let question = ada.get(&format!("{HERE}/federated-credentials/{id}")).await.says("end at once");
    question.form(id).submit(&mut ada).await.says("was deleted").says("No secrets. It needs");
    assert_eq!(posted(world.post(2, &endpoint), &request).await.text("error"), "invalid_client");
}
