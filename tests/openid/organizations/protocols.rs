//! Organizations in the device flow, in SAML and behind a reverse proxy.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;
use support::browser::posted;
use support::client::Reply;
use support::harness::PASSWORD;
use support::tokens::claims;

use super::{CHOOSE, DENIED, Product};
use crate::factors::all_between;
use crate::forward_auth::WIKI;
use crate::mails::tab::Tab;

const GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";

impl Product {
    /// The codes of a device, and a browser that has opened its link and signed in.
    async fn approach_device(&self, login: &str, more: &[(&str, &str)]) -> (Reply, Tab) {
        let application = &self.application;
        let form =
            [("client_id", &*application.id), ("client_secret", &application.secret), ("scope", "openid")];
        let request = self.client.post(0, format!("{}/device-authorization", application.issuer));
        let codes = posted(request, &[&form, more].concat()).await.is(200);

        let mut tab = Tab::new(&self.client);
        tab.open(&codes.text("verification_uri_complete")).await;
        tab.submit(&[("login", login), ("password", PASSWORD)]).await;
        (codes, tab)
    }

    async fn poll(&self, codes: &Reply) -> Reply {
        self.application.token(2, &[("grant_type", GRANT), ("device_code", &codes.text("device_code"))]).await
    }
}

#[tokio::test]
async fn a_device_gets_the_organization_that_it_requests_or_that_its_user_chooses() {
    let product = Product::new(json!({"organizations": "required", "grant_types": [GRANT]})).await;
    let acme = ("organization", product.acme.as_str());

    let (codes, mut tab) = product.approach_device("carla", &[("organization", "globex")]).await;
    tab.says("Globex").submit(&[("answer", "allow"), acme]).await.says("Your device is connected");
    assert_eq!(claims(&product.poll(&codes).await.is(200).text("access_token"))["org_name"], "globex");

    let (codes, mut tab) = product.approach_device("carla", &[]).await;
    tab.says(CHOOSE).submit(&[acme]).await.says("Acme");
    tab.submit(&[("answer", "allow")]).await.says("Your device is connected");
    assert_eq!(claims(&product.poll(&codes).await.is(200).text("access_token"))["org_name"], "acme");

    let (codes, mut tab) = product.approach_device("ann", &[("organization", "globex")]).await;
    tab.says(DENIED);
    assert_eq!(product.poll(&codes).await.is(400).json["error"], "authorization_pending");
}

#[tokio::test]
async fn each_saml_assertion_has_the_chosen_organization() {
    let product = Product::new(json!({})).await;
    let attributes = json!([{"name": "company", "from": "organization.slug"}]);
    let saml = json!({
        "entity_id": "urn:chat", "acs_urls": ["https://chat.test/acs"], "idp_initiated": true, "attributes": attributes,
    });
    let chat = json!({"id": "chat", "name": "Chat", "access": {"everyone": true}, "organizations": "required", "saml": saml});
    product.send("POST", "/clients", chat).await.is(201);

    let mut tab = product.sign_in("carla", &[]).await;
    for (id, slug) in [(&product.globex, "globex"), (&product.acme, "acme")] {
        tab.open(&format!("/saml/{}/idp/chat/start", product.account.id)).await.says(CHOOSE);
        tab.submit(&[("organization", id)]).await.says("SAMLResponse");
        let response = all_between(&tab.page, "name=\"SAMLResponse\" value=\"", "\"")[0];
        let xml = String::from_utf8(STANDARD.decode(response).unwrap()).unwrap();
        assert!(xml.contains(&format!(">{slug}</")), "{xml}");
    }
}

#[tokio::test]
async fn a_site_behind_a_proxy_cannot_use_organizations() {
    let product = Product::new(json!({})).await;
    let wiki = json!({"id": "wiki", "name": "Wiki", "access": {"everyone": true}, "organizations": "optional", "proxy": {"origins": [WIKI]}});

    assert_eq!(product.send("POST", "/clients", wiki).await.is(400).json["field"], "organizations");
}
