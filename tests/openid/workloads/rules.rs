//! Which tokens a credential accepts, and which credentials can be saved.

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P521_SHA512_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{EncodingKey, Header};
use serde_json::{Value, json};
use support::proofs::Key;

use super::mock::{GITHUB, Issuer, now_s, sign};
use super::{Tenant, describe_client, with};

const ELSEWHERE: &str = "https://elsewhere.stories.test";
const HOUR_S: u64 = 3_600;

/// Tokens with one fault each, and the rule that it breaks.
fn list_bad_tokens(github: &Issuer, audience: &str) -> Vec<(&'static str, String)> {
    let now = now_s();
    let changed = |changes: Value| github.issue_with(audience, &changes);
    let claims = github.claims(audience);
    let encode = |part: &Value| URL_SAFE_NO_PAD.encode(part.to_string());
    let public_key = EncodingKey::from_secret(github.jwks().to_string().as_bytes()).unwrap();

    let of_branch = changed(json!({"ref": "refs/heads/feature"}));
    let parts: Vec<&str> = of_branch.split('.').collect();

    vec![
        ("format", "no.token.here".to_owned()),
        ("format", format!("{}.{}.", encode(&json!({"alg": "none"})), encode(&claims))),
        ("format", jsonwebtoken::encode(&Header::default(), &claims, &public_key).unwrap()),
        ("signature", sign(&Key::of("RS256"), Some(&github.key_id()), &claims)),
        ("signature", format!("{}.{}.{}", parts[0], encode(&claims), parts[2])),
        ("issuer", changed(json!({"iss": format!("{}/", github.url)}))),
        ("issuer", changed(json!({"iss": format!("{}/enterprise", github.url)}))),
        ("audience", changed(json!({"aud": "https://github.com/fernway"}))),
        ("audience", changed(json!({"aud": format!("{audience}/token")}))),
        ("audience", changed(json!({"aud": null}))),
        ("expiry", changed(json!({"iat": now - HOUR_S, "nbf": now - HOUR_S, "exp": now - 600}))),
        ("expiry", changed(json!({"exp": now + 25 * HOUR_S}))),
        ("expiry", changed(json!({"exp": null}))),
        ("expiry", changed(json!({"nbf": now + HOUR_S, "exp": now + 2 * HOUR_S}))),
        ("claim", changed(json!({"ref": "refs/heads/main-2"}))),
        ("claim", changed(json!({"ref": "refs/heads/refs/tags/v1"}))),
        ("claim", changed(json!({"ref": null}))),
        ("claim", changed(json!({"repository_id": "4567890"}))),
        // Somebody has registered the name of a deleted repository.
        ("claim", changed(json!({"repository_id": "999999", "repository_owner_id": "888888"}))),
    ]
}

#[tokio::test]
async fn a_caller_learns_only_invalid_client_and_an_administrator_the_rule() {
    let tenant = Tenant::new().await;
    let github = Issuer::start(&GITHUB).await;
    tenant.create_client("deploy", &[github.inline_credential()]).await;

    let accepted = [
        json!({}),
        // configure-aws-credentials#1888.
        json!({"sub": "repo:fernway@123456/iam@456789:ref:refs/heads/main"}),
        json!({"ref": "refs/tags/v1.2"}),
        json!({"aud": [ELSEWHERE, tenant.audience]}),
        json!({"exp": now_s() + 23 * HOUR_S}),
    ];
    for (node, changes) in accepted.iter().enumerate() {
        let token = github.issue_with(&tenant.audience, changes);
        let result = tenant.test_token("deploy", &token).await;
        assert_eq!((&result["accepted"], &result["failed_rule"]), (&json!(true), &Value::Null), "{changes}");
        tenant.sign_in(node, "deploy", &token).await.is(200);
    }

    let for_unknown_client = tenant.sign_in(0, "unknown", &github.issue(&tenant.audience)).await.is(401);
    assert_eq!(for_unknown_client.json["error"], "invalid_client");
    for (case, (rule, token)) in list_bad_tokens(&github, &tenant.audience).into_iter().enumerate() {
        let response = tenant.sign_in(case, "deploy", &token).await;
        assert_eq!(response.status, 401, "case {case}");
        assert_eq!(response.body_but_request_id(), for_unknown_client.body_but_request_id(), "case {case}");

        let result = tenant.test_token("deploy", &token).await;
        assert_eq!(
            (&result["accepted"], &result["failed_rule"]),
            (&json!(false), &json!(rule)),
            "case {case}"
        );
        assert!(!result["reason"].as_str().unwrap().contains(&token), "case {case}");
    }

    // An audience of the credential replaces the default.
    tenant
        .create_client("custom", &[with(github.inline_credential(), &json!({"audience": ELSEWHERE}))])
        .await;
    tenant.sign_in(1, "custom", &github.issue(ELSEWHERE)).await.is(200);
    tenant.sign_in(2, "custom", &github.issue(&tenant.audience)).await.is(401);
}

/// No token is sent here, and the keys are inline: no node has a reason to call the real issuers.
#[tokio::test]
async fn a_credential_that_trusts_strangers_is_not_saved() {
    const GITHUB_COM: &str = "https://token.actions.githubusercontent.com";
    const GITLAB_COM: &str = "https://gitlab.com";

    let tenant = Tenant::new().await;
    let own = Issuer::start(&GITHUB).await;
    let build = |issuer: &str, claims: Value| {
        with(own.inline_credential(), &json!({"issuer": issuer, "claims": claims}))
    };
    tenant.create_client("deploy", &[own.inline_credential()]).await;

    for credential in [
        build(GITHUB_COM, json!({"ref": "refs/heads/main"})),
        build(GITHUB_COM, json!({"sub": "repo:fernway/iam:ref:refs/heads/main"})),
        build(GITHUB_COM, json!({"repository": "fernway/iam", "repository_id": "4*"})),
        build(GITHUB_COM, json!({"ref": "refs/heads/main", "repository_owner_id": ["123456", "*"]})),
        build(GITHUB_COM, json!({"project_id": "20"})),
        build(GITLAB_COM, json!({"project_path": "fernway/iam"})),
        build(GITLAB_COM, json!({"ref_protected": "true", "namespace_id": "*"})),
        build("https://agent.buildkite.com", json!({"pipeline_slug": "iam", "build_branch": "main"})),
        build("https://accounts.google.com", json!({"email_verified": "true"})),
        build(&own.url, json!({})),
        build(&own.url, json!({"sub": "system:serviceaccount:*"})),
        build(&own.url, json!({"iss": own.url, "aud": tenant.audience})),
        build(&own.url, json!({"/iss": own.url})),
        build(&tenant.audience, json!({"sub": "deployer"})),
    ] {
        let credential = with(credential, &json!({"label": "Too wide"}));
        let added = tenant.add_credential("deploy", credential.clone()).await;
        assert_eq!(added.status, 400, "{credential}");

        let client = with(describe_client(&[credential]), &json!({"id": "wide"}));
        tenant.post("/clients", client).await.is(400);
    }
    assert_eq!(tenant.list_credentials("deploy").await.len(), 1);
    tenant.account.ask(&tenant.client, 2, "GET", "/clients/wide").await.is(404);

    for (issuer, claim) in [
        (GITHUB_COM, "repository_id"),
        (GITHUB_COM, "repository_owner_id"),
        (GITLAB_COM, "project_id"),
        (GITLAB_COM, "namespace_id"),
        ("https://agent.buildkite.com", "organization_id"),
    ] {
        let credential = with(build(issuer, json!({claim: "72", "ref": "*"})), &json!({"label": claim}));
        tenant.add_credential("deploy", credential).await.is(201);
    }
}

#[tokio::test]
async fn a_cluster_whose_issuer_is_no_url_signs_in_with_es512() {
    const ISSUER: &str = "kubernetes.default.svc";
    const SUBJECT: &str = "system:serviceaccount:iam:deploy";

    let tenant = Tenant::new().await;
    let [own, other] = [(); 2].map(|()| EcdsaKeyPair::generate(&ECDSA_P521_SHA512_FIXED_SIGNING).unwrap());
    let (x, y) = own.public_key().as_ref()[1..].split_at(66);
    let key = json!({"kty": "EC", "crv": "P-521", "alg": "ES512", "kid": "a", "x": URL_SAFE_NO_PAD.encode(x), "y": URL_SAFE_NO_PAD.encode(y)});
    let credential =
        json!({"label": "Pod", "issuer": ISSUER, "claims": {"sub": SUBJECT}, "jwks": {"keys": [key]}});
    tenant.create_client("deploy", &[credential]).await;

    let claims = json!({"iss": ISSUER, "sub": SUBJECT, "aud": [tenant.audience], "exp": now_s() + HOUR_S});
    for (pair, header, status) in [
        (&own, json!({"alg": "ES512", "kid": "a"}), 200),
        (&other, json!({"alg": "ES512", "kid": "a"}), 401),
        (&own, json!({"alg": "ES512", "kid": "b"}), 401),
        (&own, json!({"alg": "ES512", "crit": ["x"]}), 401),
        (&own, json!({"alg": "ES384"}), 401),
    ] {
        let signed = [&header, &claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature = URL_SAFE_NO_PAD.encode(pair.sign(&SystemRandom::new(), signed.as_bytes()).unwrap());
        tenant.sign_in(0, "deploy", &format!("{signed}.{signature}")).await.is(status);
    }
}
