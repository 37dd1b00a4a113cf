//! What an assertion says, and who gets one.

use conclave_saml::{NameId, uri};

use super::*;
use crate::factors::{enrol, way_on};

fn context(classes: &[&str]) -> String {
    let references =
        classes.iter().map(|class| format!("<saml:AuthnContextClassRef>{class}</saml:AuthnContextClassRef>"));
    format!(
        "<samlp:RequestedAuthnContext>{}</samlp:RequestedAuthnContext>",
        references.collect::<Vec<_>>().concat()
    )
}

#[tokio::test]
async fn a_user_signs_in_through_three_nodes_and_only_at_one_application() {
    let company = Company::new().await;
    company.group_of_ann("Hidden").await;
    let (wiki, chat) = (company.service("wiki", json!({})).await, company.service("chat", json!({})).await);
    let (mut browser, first) = company.signed_in(&wiki).await;
    assert_eq!(first.in_response_to, "_request");
    assert_eq!(first.name_id, Some(NameId::new(uri::NAME_ID_PERSISTENT, &company.ann)));
    assert_eq!(first.authn_context.as_deref(), Some(uri::CONTEXT_PASSWORD_OVER_TLS));
    let attributes: Vec<_> =
        first.attributes.iter().map(|one| format!("{}={}", one.name, one.values.join("|"))).collect();
    assert_eq!(
        attributes,
        [
            "email=ann@stories.test",
            "given_name=Änne",
            "family_name=<Berg> & Co",
            "groups=Staff",
            &format!("id={}", company.ann)
        ]
    );
    let hours_left = (first.session_not_on_or_after.unwrap().0 - now().0).div_ceil(3_600_000);
    assert_eq!(hours_left, 8);

    // The back button repeats a request, and any node responds to it at once.
    for _ in 0..3 {
        let page = text(&browser.send("GET", path_of(&wiki.request("", "")), &[]).await.is(200));
        let again = wiki.assertion(&page);
        assert_eq!((&again.name_id, again.authn_instant), (&first.name_id, first.authn_instant));
        assert_eq!(again.session_index, first.session_index);
        let with_other_key = IdentityProvider { entity_id: wiki.idp.entity_id.clone(), ..chat.idp.clone() };
        assert!(wiki.sp.read_response(&Posted::in_page(&page).message, &with_other_key, now()).is_err());
    }
    let records = company.ask("GET", "/audit?action=client.sign-in").await.is(200);
    assert_eq!(records.items().len(), 4);
    assert_eq!(records.items()[0]["detail"], "SAML to https://wiki.stories.test/acs");
}

#[tokio::test]
async fn each_revocation_stops_the_next_assertion_on_all_nodes() {
    let company = Company::new().await;
    let wiki = company.service("wiki", json!({})).await;
    let (mut browser, _) = company.signed_in(&wiki).await;
    let (member, request) =
        (format!("/groups/{}/members/users/{}", company.staff, company.ann), wiki.request("", ""));
    let mut is_on_all_nodes = async |status: u16, says: &str| {
        for _ in 0..3 {
            let page = text(&follow(&mut browser, "GET", &request, &[]).await.is(status));
            assert!(page.contains(says), "{page}");
        }
    };
    company.ask("DELETE", &member).await.is(200);
    is_on_all_nodes(403, "You do not have access to wiki").await;
    assert_eq!(company.account.failure(&company.client, "ann", "not_allowed").await["client_id"], "wiki");
    company.ask("PUT", &member).await.is(200);
    is_on_all_nodes(200, "SAMLResponse").await;
    company.send("PATCH", "/clients/wiki", json!({"enabled": false})).await.is(200);
    is_on_all_nodes(400, "not registered here").await;
    company.send("PATCH", "/clients/wiki", json!({"enabled": true})).await.is(200);
    company.ask("POST", &format!("/users/{}/disable", company.ann)).await.is(200);
    is_on_all_nodes(200, "name=\"password\"").await;
}

#[tokio::test]
async fn an_acs_url_that_is_removed_during_the_sign_in_gets_nothing() {
    let company = Company::new().await;
    let wiki = company.service("wiki", json!({})).await;
    let mut browser = Browser::new(&company.client);
    let form = open(&mut browser, &wiki.request("", "")).await;
    company.change(&wiki, json!({"acs_urls": ["https://wiki.stories.test/new"]})).await.is(200);
    let page = text(&company.enter_password(&mut browser, &form).await.is(400));
    assert!(page.contains(&wiki.sp.acs_url) && !page.contains("SAMLResponse"), "{page}");
}

#[tokio::test]
async fn force_authn_asks_again_and_a_passive_request_never_shows_a_page() {
    let company = Company::new().await;
    let wiki = company.service("wiki", json!({})).await;
    let passive = wiki.request("IsPassive=\"true\"", "");
    assert_eq!(wiki.failure(&open(&mut Browser::new(&company.client), &passive).await), "NoPassive");
    let (mut browser, _) = company.signed_in(&wiki).await;
    wiki.assertion(&open(&mut browser, &passive).await);

    let form = open(&mut browser, &wiki.request("ForceAuthn=\"true\"", "")).await;
    wiki.assertion(&text(&company.enter_password(&mut browser, &form).await));
    for request in [
        wiki.request("ForceAuthn=\"1\" IsPassive=\"1\"", ""),
        wiki.request("IsPassive=\"true\"", &context(&[uri::CONTEXT_REFEDS_MFA])),
    ] {
        assert_eq!(wiki.failure(&open(&mut browser, &request).await), "NoPassive");
    }
}

#[tokio::test]
async fn mfa_is_required_by_the_request_or_by_the_access_rule() {
    let company = Company::new().await;
    let wiki = company.service("wiki", json!({})).await;
    let (mut browser, _) = company.signed_in(&wiki).await;
    let (mut laptop, _) = company.signed_in(&wiki).await;
    let class = |page: String| wiki.assertion(&page).authn_context.unwrap();
    let either =
        wiki.request("", &context(&[uri::CONTEXT_MICROSOFT_MFA, "urn:unknown", uri::CONTEXT_PASSWORD]));
    assert_eq!(class(open(&mut browser, &either).await), uri::CONTEXT_PASSWORD);
    let unknown = wiki.request("", &context(&["urn:unknown"]));
    assert_eq!(wiki.failure(&open(&mut browser, &unknown).await), "NoAuthnContext");
    company.rejection(&[uri::CONTEXT_REFEDS_MFA, "urn:unknown"]).await;

    let only_mfa = wiki.request("", &context(&[uri::CONTEXT_MICROSOFT_MFA]));
    follow(&mut laptop, "GET", &only_mfa, &[]).await.is(403);
    company.send("PATCH", "/clients/wiki", json!({"access": {"assurance": "aal2"}})).await.is(200);
    let denied = text(&follow(&mut browser, "GET", &wiki.request("", ""), &[]).await.is(403));
    let factors = open(&mut browser, &way_on(&denied)).await;
    assert!(factors.contains("href=\"https://wiki.stories.test/\""), "the way back: {factors}");
    let (_, codes) = enrol(&mut browser, &company.page("factors")).await;
    company.send("PATCH", "/clients/wiki", json!({"access": {"assurance": "aal1"}})).await.is(200);

    let form = open(&mut laptop, &only_mfa).await;
    let fields = hidden(&text(&company.enter_password(&mut laptop, &form).await));
    let form = filled(&fields, &[("recovery_code", &codes[0])]);
    let codes_left = text(&follow(&mut laptop, "POST", &company.page("factor"), &form).await.is(200));
    assert_eq!(class(open(&mut laptop, &way_on(&codes_left)).await), uri::CONTEXT_MICROSOFT_MFA);
    assert_eq!(class(open(&mut laptop, &wiki.request("", "")).await), uri::CONTEXT_REFEDS_MFA);
}

#[tokio::test]
async fn an_address_that_the_user_entered_is_never_passed_on() {
    let company = Company::new().await;
    let wiki = company.service("wiki", json!({"name_id": "email"})).await;
    let (mut browser, assertion) = company.signed_in(&wiki).await;
    assert_eq!(assertion.name_id, Some(NameId::new(uri::NAME_ID_EMAIL, "ann@stories.test")));

    let ann = company.account.member(&company.client, "ann").await;
    let as_ann = async |body: Value| {
        company.client.patch(1, company.account.at("/users/me")).by(&ann.token).json(&body).await
    };
    assert!(as_ann(json!({"name": "admin"})).await.is(403).text("detail").contains("SAML"));
    as_ann(json!({"email": "ceo@stories.test"})).await.is(200);
    let page = text(&follow(&mut browser, "GET", &wiki.request("", ""), &[]).await.is(403));
    assert!(page.contains("Confirm your email address"), "{page}");
    assert_eq!(wiki.failure(&open(&mut browser, &wiki.request("IsPassive=\"true\"", "")).await), "NoPassive");

    company.change(&wiki, json!({"name_id": "unspecified"})).await.is(200);
    let assertion = wiki.assertion(&open(&mut browser, &wiki.request("", "")).await);
    assert_eq!((assertion.values("email").count(), assertion.name_id.unwrap().value.as_str()), (0, "ann"));
    company.change(&wiki, json!({"name_id": "transient"})).await.is(200);
    let name = async || company.signed_in(&wiki).await.1.name_id.unwrap().value;
    assert_ne!(name().await, name().await);
}

#[tokio::test]
async fn entries_of_one_name_are_one_attribute_and_the_preview_shows_the_same() {
    const ROLE: &str = "https://aws.amazon.com/SAML/Attributes/Role";
    let company = Company::new().await;
    let admins = company.group_of_ann("Admins").await;
    company.send("POST", "/groups", json!({"name": "Auditors"})).await.is(201);
    company
        .send("PUT", &format!("/users/{}/attributes", company.ann), json!({"desks": [4, "5a"]}))
        .await
        .is(200);
    let attributes = json!([
        {"name": ROLE, "value": "staff", "if_group": "Staff"},
        {"name": "amr", "from": "amr"},
        {"name": ROLE, "value": "auditor", "if_group": "Auditors"},
        {"name": ROLE, "value": "admin", "if_group": admins},
        {"name": "roles", "from": "roles"},
        {"name": "desk", "from": "attributes.desks"},
    ]);
    let aws = company.service("aws", json!({"attributes": attributes})).await;
    let (mut browser, assertion) = company.signed_in(&aws).await;
    let sent: Value =
        assertion.attributes.iter().map(|one| json!({"name": one.name, "values": one.values})).collect();
    let expected = [(ROLE, &["staff", "admin"][..]), ("amr", &["pwd"]), ("desk", &["4", "5a"])];
    assert_eq!(sent, json!(expected.map(|(name, values)| json!({"name": name, "values": values}))));
    let preview = company.ask("GET", "/clients/aws/saml/preview?user=ann").await.is(200);
    assert_eq!((&preview.json["attributes"], preview.text("name_id")), (&sent, company.ann.clone()));
    assert!(!preview.text("xml").contains("Signature"));

    company.ask("DELETE", &format!("/groups/{admins}")).await.is(204);
    let assertion = aws.assertion(&open(&mut browser, &aws.request("", "")).await);
    assert_eq!(assertion.values(ROLE).collect::<Vec<_>>(), ["staff"]);
}

#[tokio::test]
async fn the_settings_choose_what_is_signed_and_encrypted() {
    let company = Company::new().await;
    let wiki = company.signing_service("wiki", json!({})).await;
    let (mut browser, _) = company.signed_in(&wiki).await;
    for (sign, signed) in [("both", [true, true]), ("assertion", [false, true]), ("response", [true, false])]
    {
        for encrypt in [false, true] {
            company.change(&wiki, json!({"sign": sign, "encrypt": encrypt})).await.is(200);
            let page = open(&mut browser, &wiki.request("", "")).await;
            assert_eq!(wiki.assertion(&page).values("given_name").collect::<Vec<_>>(), ["Änne"]);
            let xml = Posted::in_page(&page).xml();
            let verified = ["Response", "Assertion"]
                .map(|name| testing::verify(&xml, name, &wiki.idp.signing_certificates).is_ok());
            assert_eq!(verified, [signed[0], signed[1] && !encrypt], "{sign} {encrypt}");
            assert_eq!(xml.contains("ann@stories.test"), !encrypt);
        }
    }
}

#[tokio::test]
async fn an_idp_initiated_sign_in_must_be_enabled_and_then_has_a_tile() {
    let company = Company::new().await;
    let aws = company.service("aws", json!({"relay_state": "https://console.stories.test/?a=1&b=2"})).await;
    let (start, tiles) = (aws.endpoint("start"), format!("/users/{}/applications", company.ann));
    let mut browser = Browser::new(&company.client);
    assert!(text(&follow(&mut browser, "GET", &start, &[]).await.is(400)).contains("IdP-initiated"));
    assert!(company.ask("GET", &tiles).await.items().is_empty());

    company.change(&aws, json!({"idp_initiated": true})).await.is(200);
    assert_eq!(company.ask("GET", &tiles).await.items()[0]["url"], start);
    let form = open(&mut browser, &start).await;
    let page = text(&company.enter_password(&mut browser, &form).await);
    assert_eq!(aws.outcome(&page), Outcome::Unsolicited);
    assert_eq!(Posted::in_page(&page).relay_state.unwrap(), "https://console.stories.test/?a=1&b=2");
}

#[tokio::test]
async fn consent_is_asked_and_a_denial_reaches_the_application() {
    let company = Company::new().await;
    let wiki = company.service("wiki", json!({})).await;
    let (mut browser, _) = company.signed_in(&wiki).await;
    company.send("PATCH", "/clients/wiki", json!({"consent": "ask"})).await.is(200);
    let fields = hidden(&open(&mut browser, &wiki.request("", "")).await);
    let mut decide = async |answer: &str| {
        text(
            &follow(&mut browser, "POST", &company.page("consent"), &filled(&fields, &[("answer", answer)]))
                .await,
        )
    };
    assert_eq!(wiki.failure(&decide("deny").await), "RequestDenied");
    wiki.assertion(&decide("allow").await);
}
