//! Providers that receive requests only by HTTP-POST.

use conclave::http::query::encode;
use conclave_saml::metadata::IdentityProvider;
use conclave_saml::testing::{self, TestIdp, TestSignIn};
use conclave_saml::{Attribute, Binding, Endpoint, Incoming};
use serde_json::json;
use support::browser::hidden;

use super::{PATH, Stage, click, open};

const POST_URL: &str = "https://idp.stories.test/post";

fn only_post(idp: &TestIdp) -> IdentityProvider {
    IdentityProvider {
        sso: vec![Endpoint { binding: Binding::Post, url: POST_URL.to_owned() }],
        ..idp.metadata()
    }
}

impl Stage {
    /// Signs Ann in by the page's form, and returns the request in it.
    async fn sign_in_by_form(&self, idp: &TestIdp) -> Incoming {
        let mut browser = self.browser();
        let page = open(&mut browser, &self.application.request(&[])).await.unwrap();
        let page = click(&mut browser, &page, "corp").await.unwrap();
        assert!(page.contains(&format!("action=\"{POST_URL}\"")) && page.contains("<button"), "{page}");

        let fields = hidden(&page);
        let fields: Vec<_> = fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        let request = Incoming::from_form(encode(&fields).as_bytes()).unwrap();
        let sign_in = TestSignIn {
            attributes: vec![Attribute::new("email", ["ann@acme.test"])],
            ..TestSignIn::new(request.unverified_xml(), "id-ann", self.time())
        };
        self.id_token(self.respond(&mut browser, &idp.response(&sign_in)).await).await;
        request
    }
}

#[tokio::test]
async fn a_form_posts_the_request_and_the_refresh_keeps_the_binding() {
    let stage = Stage::new(1).await;
    let idp = TestIdp::new("https://idp.stories.test");
    stage.publish(200, &only_post(&idp));
    stage.saml(json!({"metadata": null, "metadata_url": format!("{}/metadata", stage.mock.origin)})).await;
    assert_eq!(stage.get(PATH).await.json["sso_binding"], "post");
    assert!(!stage.sign_in_by_form(&idp).await.unverified_xml().contains("Signature"));

    let next = TestIdp { key: testing::key(1).clone(), ..idp };
    stage.publish(200, &only_post(&next));
    stage.refresh().await;
    stage.api("PATCH", PATH, json!({"sign_requests": true})).await.is(200);
    let request = stage.sign_in_by_form(&next).await;
    assert!(testing::is_signed_by(&request, &stage.our_metadata().await.signing_certificates[0]));

    let passes =
        async || stage.api("POST", &format!("{PATH}/test"), json!({})).await.is(200).json["ok"] == true;
    assert!(passes().await);
    let before = stage.get(PATH).await;
    let after = stage.api("PATCH", PATH, json!({"sso_binding": "redirect"})).await.is(200);
    assert_ne!(before.header("etag"), after.header("etag"));
    assert!(!passes().await);
}

#[tokio::test]
async fn redirect_is_preferred_and_a_configuration_keeps_the_choice() {
    let stage = Stage::new(1).await;
    let idp = stage.saml(json!({})).await;
    let binding = async || stage.get(PATH).await.text("sso_binding");
    let apply = async |config| stage.api("POST", "/config/apply", json!({"config": config})).await.is(200);
    let by_redirect = stage.get("/config").await.json;
    assert_eq!(by_redirect["identity_providers"]["corp"].get("sso_binding"), None);

    let mut both = only_post(&idp);
    both.sso.push(Endpoint { binding: Binding::Redirect, url: idp.sso_url.clone() });
    stage.api("PATCH", PATH, json!({"metadata": both.to_xml()})).await.is(200);
    assert_eq!(binding().await, "redirect");
    stage.api("PATCH", PATH, json!({"metadata": both.to_xml(), "sso_binding": "post"})).await.is(200);
    stage.sign_in_by_form(&idp).await;

    let by_post = stage.get("/config").await.json;
    apply(by_redirect).await;
    assert_eq!(binding().await, "redirect");
    stage.api("DELETE", PATH, json!(null)).await.is(204);
    apply(by_post.clone()).await;
    assert_eq!(stage.get("/config").await.json, by_post);

    // Neither file names the binding.
    for metadata in [Some(only_post(&idp).to_xml()), None] {
        let mut config = by_post.clone();
        config["identity_providers"]["corp"] = json!({"kind": "saml", "name": "Mock"});
        if let Some(xml) = metadata {
            config["identity_providers"]["corp"]["metadata"] = json!(xml);
        }
        apply(config).await;
        assert_eq!(binding().await, "post");
    }
}
