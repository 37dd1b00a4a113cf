//! The point `sign_in`.

use conclave::http::query::all_pairs;
use conclave_ldap::ResultCode;
use serde_json::json;
use support::browser::posted;
use support::harness::PASSWORD;
use support::hooks::PASS;
use support::ldap::Connection;
use support::openid::code_in;

use super::Hooked;
use crate::mails::tab::Tab;

const TERMS: &str = "https://portal.stories.test/terms?v=2";
const DEVICE: &str = "urn:ietf:params:oauth:grant-type:device_code";

impl Hooked {
    async fn with_terms(nodes: u16) -> Self {
        let hooked = Self::new(nodes).await;
        hooked.add("terms", "sign_in", json!({"redirect_origins": ["https://portal.stories.test"]})).await;
        hooked.receiver.respond("terms", &json!({"redirect": format!("{TERMS}#top")}));
        hooked
    }
}

/// The parameter `continue` of the hook's page, at which the tab is.
#[track_caller]
fn way_back(tab: &Tab) -> String {
    let query = tab.url.strip_prefix(&format!("{TERMS}&")).and_then(|rest| rest.strip_suffix("#top"));
    all_pairs(query.unwrap_or_else(|| panic!("{}: {}", tab.url, tab.page))).remove(0).1
}

/// supabase/auth#2235.
#[tokio::test]
async fn a_user_reads_the_denial_as_text_and_tries_again_after_a_failure() {
    let hooked = Hooked::with_terms(1).await;
    let (portal, receiver) = (&hooked.stage.application, &hooked.receiver);
    receiver.deny("terms", "<b>Pay</b> {app}");

    let mut tab = hooked.sign_in(portal).await;
    assert_eq!(tab.says("&#60;b&#62;Pay&#60;/b&#62; {app}").status, 403);
    assert!(tab.open(&portal.request(&[("prompt", "none")])).await.url.contains("error=access_denied"));

    receiver.fail("terms");
    assert!(
        tab.open(&portal.request(&[("prompt", "none")])).await.url.contains("error=temporarily_unavailable")
    );
    assert_eq!(tab.open(&portal.request(&[])).await.says("Try again").status, 503);
    receiver.respond_raw("terms", PASS);
    portal.redeem(0, &code_in(&tab.go_on().await.url)).await.is(200);
}

#[tokio::test]
async fn continue_asks_the_hook_again_in_the_same_browser_and_a_fourth_redirect_denies() {
    let hooked = Hooked::with_terms(3).await;
    let (portal, receiver) = (&hooked.stage.application, &hooked.receiver);
    let mut tab = hooked.sign_in(portal).await;
    let first = way_back(&tab);

    let second = way_back(tab.open(&first).await);
    let third = way_back(tab.open(&second).await);
    assert_eq!(tab.open(&third).await.says("You do not have access").status, 403);
    assert!(
        tab.open(&portal.request(&[("prompt", "none")])).await.url.contains("error=interaction_required")
    );

    receiver.respond_raw("terms", PASS);
    for mut other in [Tab::new(&hooked.stage.client), hooked.sign_in(portal).await] {
        assert_eq!(other.open(&first).await.status, 400);
    }
    portal.redeem(0, &code_in(&tab.open(&first).await.url)).await.is(200);
}

#[tokio::test]
async fn continue_skips_no_demand_of_the_request_and_no_revocation() {
    let hooked = Hooked::with_terms(1).await;
    let (portal, receiver) = (&hooked.stage.application, &hooked.receiver);
    receiver.respond_raw("terms", PASS);
    let mut tab = hooked.sign_in(portal).await;

    let form = tab.open(&portal.request(&[("prompt", "login")])).await.url.clone();
    assert_eq!(tab.open(&form.replace("/sign-in?", "/continue?")).await.status, 400);

    hooked
        .meanwhile(tab.open(&portal.request(&[])), hooked.set_ann("disable"))
        .await
        .says("Email or username");
}

#[tokio::test]
async fn saml_resumes_after_a_redirect_and_its_attributes_read_values() {
    let hooked = Hooked::with_terms(1).await;
    let attributes = json!([{"name": "plan", "from": "hook.plan"}]);
    let saml = json!({"entity_id": "urn:chat", "acs_urls": ["https://chat.test/acs"], "idp_initiated": true, "attributes": attributes});
    hooked
        .stage
        .api(
            "POST",
            "/clients",
            json!({"id": "chat", "name": "Chat", "access": {"everyone": true}, "saml": saml}),
        )
        .await
        .is(201);
    hooked.add("billing", "token", json!({})).await;
    hooked.receiver.respond("billing", &json!({"values": {"plan": ["pro", "<eu>"]}}));

    let mut tab = hooked.sign_in(&hooked.stage.application).await;
    let back = way_back(tab.open(&format!("/saml/{}/idp/chat/start", hooked.stage.account.id)).await);
    hooked.receiver.respond_raw("terms", PASS);

    let fields = support::browser::hidden(&tab.open(&back).await.page);
    let encoded = &fields.iter().find(|(name, _)| name == "SAMLResponse").unwrap().1;
    let xml = String::from_utf8(
        base64::Engine::decode(&base64::engine::general_purpose::STANDARD, encoded).unwrap(),
    )
    .unwrap();
    assert!(xml.contains(">pro<") && xml.contains(">&lt;eu&gt;<"), "{xml}");
}

#[tokio::test]
async fn a_device_waits_through_redirects_and_then_for_the_token_hook() {
    let hooked = Hooked::with_terms(1).await;
    let television = hooked.add_application(json!({"grant_types": ["authorization_code", DEVICE]})).await;
    let form = [("client_id", &*television.id), ("client_secret", &television.secret), ("scope", "openid")];
    let begun =
        posted(television.client.post(0, format!("{}/device-authorization", television.issuer)), &form)
            .await
            .is(200);
    let poll = async || {
        television.token(0, &[("grant_type", DEVICE), ("device_code", &begun.text("device_code"))]).await
    };

    let mut tab = hooked.sign_in(&television).await;
    let mut url = begun.text("verification_uri_complete");
    for _ in 0..3 {
        url = way_back(tab.open(&url).await.submit(&[("answer", "allow")]).await);
    }
    assert_eq!(tab.open(&url).await.submit(&[("answer", "allow")]).await.status, 403);
    assert_eq!(poll().await.json["error"], "authorization_pending");

    hooked.receiver.respond_raw("terms", PASS);
    assert_eq!(tab.open(&url).await.submit(&[("answer", "allow")]).await.status, 200);
    hooked.add("billing", "token", json!({})).await;
    hooked.receiver.deny("billing", "No.");
    assert_eq!(poll().await.json["error"], "invalid_grant");
    hooked.receiver.respond_raw("billing", PASS);
    poll().await.is(200);
    assert_eq!(hooked.receiver.take().pop().unwrap().data["flow"], "device");
}

#[tokio::test]
async fn a_bind_cannot_be_redirected_and_is_decided_again() {
    let hooked = Hooked::with_terms(1).await;
    let mail = json!({"id": "mail", "name": "Mail", "access": {"everyone": true}, "ldap": {}});
    let base = hooked.stage.api("POST", "/clients", mail).await.is(201).json["ldap"]["base_dn"].clone();
    let dn = format!("uid=ann,ou=people,{}", base.as_str().unwrap());
    let bind = async |password| Connection::to(&hooked.stage.nodes[0]).await.bind(&dn, password).await;
    let receiver = &hooked.receiver;

    assert_eq!(bind("wrong password").await, ResultCode::INVALID_CREDENTIALS);
    assert!(receiver.take().is_empty());
    assert_eq!(bind(PASSWORD).await, ResultCode::INVALID_CREDENTIALS);
    receiver.fail("terms");
    assert_eq!(bind(PASSWORD).await, ResultCode::UNAVAILABLE);
    assert!(receiver.take().iter().all(|sent| !sent.text.contains(PASSWORD)));

    receiver.respond_raw("terms", PASS);
    assert_eq!(
        hooked.meanwhile(bind(PASSWORD), hooked.set_ann("disable")).await,
        ResultCode::INVALID_CREDENTIALS
    );
}

#[tokio::test]
async fn a_report_only_hook_changes_nothing_and_none_guards_the_console() {
    let hooked = Hooked::with_terms(1).await;
    let (stage, receiver) = (&hooked.stage, &hooked.receiver);
    receiver.deny("terms", "No.");

    support::console::Visitor::enter(&stage.client, &stage.account, &stage.account.email)
        .await
        .get("/hooks")
        .await
        .says("terms");
    stage.account.sign_in(&stage.client, 0, "ann", PASSWORD).await.is(200);
    assert!(receiver.take().is_empty());

    hooked.change("terms", "sign_in", json!({"state": "report_only"})).await;
    hooked.get_code(&stage.application).await;
    let report = stage.account.failure(&stage.client, "ann", "hook_report").await;
    assert_eq!(report["message"], "Allowed for now. The report-only hook terms has denied: No.");

    hooked.change("terms", "sign_in", json!({"state": "paused"})).await;
    receiver.take();
    hooked.get_code(&stage.application).await;
    assert!(receiver.take().is_empty());
}
