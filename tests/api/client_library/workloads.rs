//! Federated credentials, and the sign-in with a platform's token.

use std::convert::Infallible;
use std::fs;
use std::future::ready;

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave::clock::{Clock, SystemClock};
use conclave_client::native::{
    Account, ApplicationOptions, ClientAssertion, NewApplication, NewFederatedCredential, NewServiceAccount,
};
use conclave_client::{Client, Error, Session};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde_json::{Value, json};
use support::harness::{TEST_TIMEOUT, World, unique};
use support::openid::set_address;

use super::relay::Relay;
use super::{account_of, urls};

const ISSUER: &str = "https://ci.stories.test";
const AUDIENCE: &str = "conclave-stories";

/// An issuer whose key is inline in its credentials, so that the cluster sends it no request.
#[derive(Clone)]
struct Platform {
    key: EncodingKey,
    jwks: Value,
}

impl Platform {
    fn new() -> Self {
        let pair = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
        let (x, y) = pair.public_key().as_ref()[1..].split_at(32);
        let [x, y] = [x, y].map(|part| URL_SAFE_NO_PAD.encode(part));

        let jwks = json!({"keys": [{"kty": "EC", "crv": "P-256", "kid": "one", "x": x, "y": y}]});
        Self { key: EncodingKey::from_ec_der(pair.to_pkcs8v1().unwrap().as_ref()), jwks }
    }

    fn trust(&self, job: &str) -> NewFederatedCredential {
        let mut credential = NewFederatedCredential::new(job, ISSUER).claim("sub", job);
        credential.audience = Some(AUDIENCE.to_owned());
        credential.jwks = Some(self.jwks.clone());
        credential.single_use = true;
        credential
    }

    fn issue(&self, job: &str) -> String {
        let now = SystemClock.now().0 / 1_000;
        let id = format!("token-{}", unique());
        let claims =
            json!({"iss": ISSUER, "aud": AUDIENCE, "sub": job, "iat": now, "exp": now + 3_600, "jti": id});

        let mut header = Header::new(Algorithm::ES256);
        header.kid = Some("one".to_owned());
        jsonwebtoken::encode(&header, &claims, &self.key).unwrap()
    }
}

/// Creates the application `pipeline`, which trusts the job `deploy`.
async fn create_pipeline(account: &Account, platform: &Platform) {
    let applications = account.applications();
    account.service_accounts().create(&NewServiceAccount::named("pipeline")).await.unwrap();

    let mut new = NewApplication {
        id: Some("pipeline".to_owned()),
        name: "Pipeline".to_owned(),
        ..NewApplication::default()
    };
    new.settings.service_account = Some("pipeline".to_owned());
    new.settings.grant_types = Some(vec!["client_credentials".to_owned()]);
    let created =
        applications.create_with_federated_credentials(&new, &[platform.trust("deploy")]).await.unwrap();
    assert!(created.client_secret.is_none());

    let options: ApplicationOptions =
        serde_json::from_value(json!({"api_access": {"service": true}})).unwrap();
    applications.change_options("pipeline", &options).await.unwrap();
}

pub(super) async fn call_all(account: &Account) {
    let applications = account.applications();
    let platform = Platform::new();
    create_pipeline(account, &platform).await;

    let new = platform.trust("release").claim("ref", "main").claim("ref", "v*");
    let added = applications.add_federated_credential("pipeline", &new).await.unwrap().value;
    assert!(added.single_use && added.claims["sub"] == ["release"] && added.claims["ref"].len() == 2);
    assert!(applications.federated_credentials("pipeline").await.unwrap().items.contains(&added));

    let test =
        applications.test_federated_credentials("pipeline", platform.issue("deploy")).await.unwrap().value;
    let rejecting = test.results.iter().find(|result| result.credential == added.id).unwrap();
    assert_eq!((test.accepted, rejecting.failed_rule.as_deref()), (true, Some("claim")));

    applications.delete_federated_credential("pipeline", &added.id).await.unwrap();
    applications.delete("pipeline").await.unwrap();
}

#[tokio::test]
async fn each_sign_in_reads_a_new_single_use_token() {
    let (stored, root) = account_of(&Client::new(urls()).unwrap()).await;
    set_address(&World::new(), &stored).await;
    let platform = Platform::new();
    create_pipeline(&root, &platform).await;

    let relay = Relay::to(World::node(0).http_address()).await;
    let client =
        Client::builder([relay.url()]).deadline(TEST_TIMEOUT).attempt_timeout(TEST_TIMEOUT).build().unwrap();
    let account = client.account(root.id());
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("token");
    let file = ClientAssertion::from_file(&path);
    assert!(matches!(account.sign_in_with_assertion("pipeline", &file).await, Err(Error::Invalid(_))));

    // The session is revoked, and the platform has replaced the file meanwhile.
    fs::write(&path, platform.issue("deploy")).unwrap();
    let session = Session::with_client_assertion(&client, root.id(), "pipeline", file.clone()).await.unwrap();
    let applications = root.applications();
    let first = applications.federated_credentials("pipeline").await.unwrap().value.items.remove(0);
    applications.add_federated_credential("pipeline", &platform.trust("release")).await.unwrap();
    applications.delete_federated_credential("pipeline", &first.id).await.unwrap();
    assert_eq!(session.account().show().await.unwrap_err().code(), Some("invalid_token"));
    fs::write(&path, platform.issue("release")).unwrap();
    session.account().show().await.unwrap();

    // A lost response uses the token up. A file has no other, but a function has.
    fs::write(&path, platform.issue("release")).unwrap();
    relay.lose_answers(1);
    let spent = account.sign_in_with_assertion("pipeline", &file).await.unwrap_err();
    assert!(spent.code() == Some("invalid_client") && spent.to_string().contains("used up"), "{spent}");

    let function = ClientAssertion::from_fn(move || ready(Ok::<_, Infallible>(platform.issue("release"))));
    relay.lose_answers(1);
    account.sign_in_with_assertion("pipeline", &function).await.unwrap();
    assert_eq!(relay.lost(), 2);
}
