//! Metadata, certificates and keys of a SAML provider.

use conclave_saml::metadata::{IdentityProvider, ServiceProvider};
use conclave_saml::testing::{self, TestIdp};
use conclave_saml::{Binding, Certificate};
use serde_json::json;
use support::harness::OPENID_BASE;

use super::{PATH, Stage, with};

impl Stage {
    pub(super) async fn our_metadata(&self) -> ServiceProvider {
        let reply = self.client.get(0, format!("/saml/{}/sp/corp/metadata", self.account.id)).await.is(200);
        ServiceProvider::read(&reply.body).unwrap()
    }

    /// What the leader does once a day.
    pub(super) async fn refresh(&self) {
        self.nodes[0].app().check_saml().await;
    }

    pub(super) fn publish(&self, status: u16, metadata: &IdentityProvider) {
        self.mock.state().broken = Some(("/metadata", status, metadata.to_xml()));
    }
}

#[tokio::test]
async fn settings_are_validated_and_certificates_are_read_as_people_bring_them() {
    let stage = Stage::new(1).await;
    let idp = TestIdp::new("https://idp.stories.test");
    let edited = |change: &dyn Fn(&mut IdentityProvider)| {
        let mut metadata = idp.metadata();
        change(&mut metadata);
        json!({"metadata": metadata.to_xml()})
    };
    let new = json!({"id": "corp", "kind": "saml", "name": "Corp"});
    for (field, cause, more) in [
        ("metadata", "provide the provider's metadata", json!({})),
        ("metadata", "not SAML 2.0 metadata", json!({"metadata": "<html/>"})),
        (
            "metadata",
            "another role",
            json!({"metadata": testing::TestSp::new("https://a.test").metadata().to_xml()}),
        ),
        ("metadata", "no signing certificate", edited(&|one| one.signing_certificates.clear())),
        (
            "sso_binding",
            "no SingleSignOnService",
            with(
                edited(&|one| one.sso.retain(|sso| sso.binding == Binding::Post)),
                json!({"sso_binding": "redirect"}),
            ),
        ),
        ("sso_binding", "`redirect` or `post`", json!({"sso_binding": "soap"})),
        ("metadata", "https", edited(&|one| one.sso[0].url = "javascript:alert(1)".to_owned())),
        ("metadata", "256 KiB", json!({"metadata": " ".repeat(300 << 10)})),
        ("metadata_url", "404", json!({"metadata_url": format!("{}/metadata", stage.mock.origin)})),
        ("certificates", "X.509", with(edited(&|_| ()), json!({"certificates": ["AAAA"]}))),
        ("certificates", "1 to 10", with(edited(&|_| ()), json!({"certificates": []}))),
        ("attributes", "the keys are", with(edited(&|_| ()), json!({"attributes": {"mail": "a"}}))),
        ("client_id", "does not apply", with(edited(&|_| ()), json!({"client_id": "a"}))),
        ("sso_url", "does not apply", json!({"kind": "google", "sso_url": idp.sso_url})),
    ] {
        stage.publish(404, &idp.metadata());
        let problem = stage.api("POST", "/identity-providers", with(new.clone(), more)).await.is(400);
        assert!(problem.json["field"] == field && problem.text("detail").contains(cause), "{}", problem.json);
    }

    let [first, second] = [0, 1].map(|number| testing::key(number).certificate());
    let bundle = format!("\u{feff}{}{}", first.pem(), second.pem()).replace('\n', "\r\n");
    let by_hand = json!({"entity_id": "urn:idp", "sso_url": "https://idp.stories.test/sso?id=1", "certificates": [bundle, first.base64()]});
    let made = stage.api("POST", "/identity-providers", with(new, by_hand)).await.is(201).json;
    assert_eq!(made["certificates"], json!([first.pem(), second.pem()]));
    let ours = format!("{OPENID_BASE}/saml/{}/sp/corp", stage.account.id);
    let urls = json!({"entity_id": ours, "acs_url": format!("{ours}/acs"), "metadata_url": format!("{ours}/metadata")});
    assert_eq!((&made["service_provider"], made.get("redirect_uri")), (&urls, None));
    assert!(stage.leave(&mut stage.browser(), "corp", &[]).await.contains("/sso?id=1&SAMLRequest="));
    for (field, change) in
        [("entity_id", edited(&|_| ())), ("subject_attribute", json!({"subject_attribute": "a"}))]
    {
        assert_eq!(stage.api("PATCH", PATH, change).await.is(400).json["field"], field);
    }
}

#[tokio::test]
async fn the_refresh_takes_over_only_certificates_and_keeps_them_if_it_fails() {
    let stage = Stage::new(1).await;
    let old = TestIdp::new("https://idp.stories.test");
    stage.publish(200, &old.metadata());
    stage
        .saml(json!({"metadata": null, "metadata_url": format!("{}/metadata?appid=1", stage.mock.origin)}))
        .await;
    let test = async || stage.api("POST", &format!("{PATH}/test"), json!({})).await.is(200).json["ok"].take();
    assert_eq!(test().await, true);
    let exported = stage.get("/config").await.json;

    let new = TestIdp {
        key: testing::key(1).clone(),
        sso_url: "https://moved.stories.test/".to_owned(),
        ..old.clone()
    };
    for (status, metadata, cause) in [
        (503, new.metadata(), "503"),
        (
            200,
            IdentityProvider { signing_certificates: Vec::new(), ..new.metadata() },
            "no signing certificate",
        ),
        (200, IdentityProvider { entity_id: "urn:other".to_owned(), ..new.metadata() }, "urn:other"),
    ] {
        stage.publish(status, &metadata);
        stage.refresh().await;
        assert!(stage.last_failure("corp").await.contains(cause) && test().await == false, "{cause}");
        assert_eq!(stage.get(PATH).await.json["certificates"], json!([old.key.certificate().pem()]));
    }

    stage.publish(200, &new.metadata());
    stage.refresh().await;
    stage.refresh().await;
    assert_eq!(stage.events("identity-provider.refresh-certificates").await.len(), 1);
    assert_eq!(stage.get(PATH).await.json["sso_url"], old.sso_url);

    // An older export does not bring the old certificate back.
    stage.api("POST", "/config/apply", json!({"config": exported})).await.is(200);
    let mut browser = stage.browser();
    let sign_in = stage.asked(&mut browser, "ann").await;
    stage.rejected(&mut browser, &old.response(&sign_in), "signature").await;
    stage.id_token(stage.respond(&mut browser, &new.response(&sign_in)).await).await;
}

#[tokio::test]
async fn our_key_signs_requests_and_decrypts_and_is_rotated_without_a_gap() {
    let stage = Stage::new(1).await;
    let idp = stage.saml(json!({})).await;
    let plain = stage.our_metadata().await;
    assert!(plain.encryption_certificates.is_empty() && !plain.signs_requests);
    stage.api("PATCH", PATH, json!({"sign_requests": true, "encrypt": true})).await.is(200);
    let sign_in = async |signer: &Certificate, recipient: &Certificate| {
        let mut browser = stage.browser();
        let url = stage.leave(&mut browser, "corp", &[]).await;
        assert!(testing::is_signed_by(&testing::from_url(&url), signer));
        stage
            .respond(&mut browser, &testing::encrypt(&idp.response(&stage.answer(&url, "ann")), recipient))
            .await
    };
    let (keys, old) = (format!("{PATH}/saml/keys"), &plain.signing_certificates[0]);
    let old_id = stage.get(&keys).await.items()[0]["id"].as_str().unwrap().to_owned();
    let added = stage.api("POST", &keys, json!({})).await.is(201);
    let new = Certificate::parse(added.text("certificate").as_bytes()).unwrap();
    let published = stage.our_metadata().await;
    assert_eq!(published.signing_certificates, [old.clone(), new.clone()]);
    assert_eq!(published.encryption_certificates, std::slice::from_ref(old));
    stage.id_token(sign_in(old, &new).await).await;

    stage.api("POST", &format!("{keys}/{}/activate", added.text("id")), json!({})).await.is(200);
    stage.id_token(sign_in(&new, old).await).await;
    stage.account.ask(&stage.client, 0, "DELETE", &format!("{keys}/{old_id}")).await.is(204);
    super::says(sign_in(&new, old).await, "decrypt");

    stage.provider("oidc", json!({})).await;
    stage.api("POST", "/identity-providers/oidc/saml/keys", json!({})).await.is(404);
}

#[tokio::test]
async fn a_configuration_signs_requests_if_the_metadata_asks_for_it() {
    let stage = Stage::new(1).await;
    let (idp, mut config) = (TestIdp::new("https://idp.stories.test"), stage.get("/config").await.json);
    for (wants_signed_requests, more, signs) in
        [(true, json!({}), true), (false, json!({}), false), (true, json!({"sign_requests": false}), false)]
    {
        let metadata = IdentityProvider { wants_signed_requests, ..idp.metadata() }.to_xml();
        config["identity_providers"] =
            json!({"corp": with(json!({"kind": "saml", "name": "Corp", "metadata": metadata}), more)});
        stage.api("POST", "/config/apply", json!({"config": config})).await.is(200);
        assert_eq!(stage.get(PATH).await.json["sign_requests"], signs);
    }
}
