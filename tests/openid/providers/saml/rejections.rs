//! A rejected response gives a page, a last failure and an audit record, each with both values.

use std::time::Duration;

use conclave_saml::testing::{self, TestIdp, TestSignIn};
use conclave_saml::{Attribute, NameId, Status, uri};
use serde_json::json;
use support::browser::posted;

use super::{PATH, Stage, path_of, says};

/// keycloak#45652, keycloak#48878, keycloak#51471 and keycloak#46929.
#[tokio::test]
async fn each_rejection_names_what_was_expected_and_what_was_received() {
    let stage = Stage::new(1).await;
    let (idp, mut browser) = (stage.saml(json!({"encrypt": true})).await, stage.browser());
    let good = stage.asked(&mut browser, "ann").await;
    let changed = |change: &dyn Fn(&mut TestSignIn)| {
        let mut sign_in = good.clone();
        change(&mut sign_in);
        idp.response(&sign_in)
    };
    let (other, future) = ("https://other.stories.test", good.now.plus_seconds(600));
    let [ours, theirs] = [0, 1].map(|number| testing::key(number).certificate().sha256_fingerprint());
    let transient = NameId::new(uri::NAME_ID_TRANSIENT, "once");
    let two_subjects = Attribute::new("urn:oasis:names:tc:SAML:attribute:subject-id", ["a", "b"]);
    let expired = good.now.minus_seconds(300).to_string();
    let cases: [(String, &str, &str); 11] = [
        (changed(&|one| one.audience = other.to_owned()), &good.audience, other),
        (changed(&|one| one.acs_url = other.to_owned()), &good.acs_url, other),
        // Only the signed `Recipient` is wrong, not the `Destination` before it.
        (
            changed(&|one| one.acs_url = format!("{other}/acs")).replacen(
                &format!("{other}/acs"),
                &good.acs_url,
                1,
            ),
            &good.acs_url,
            "test/acs",
        ),
        (changed(&|one| one.now = good.now.minus_seconds(600)), "NotOnOrAfter after 20", &expired),
        (changed(&|one| one.authn_instant = future), "AuthnInstant before 20", &future.to_string()),
        (TestIdp { key: testing::key(1).clone(), ..idp.clone() }.response(&good), &ours, &theirs),
        (TestIdp::new(other).response(&good), &idp.entity_id, other),
        (changed(&|one| one.name_id = transient.clone()), "a persistent NameID", uri::NAME_ID_TRANSIENT),
        (changed(&|one| one.attributes = vec![two_subjects.clone()]), "1 value", "2 values"),
        (changed(&|one| one.in_response_to = Some("_other".to_owned())), "our request", "_other"),
        (
            idp.failure(&good, &Status::request_denied().with_message("Not assigned")),
            "Success",
            "RequestDenied: Not assigned",
        ),
    ];
    for (xml, expected, received) in &cases {
        let page = stage.rejected(&mut browser, xml, expected).await;
        assert!(page.contains(received), "no {received} in {page}");
        let last = stage.get(PATH).await.json["last_failure"].take();
        let has = |member: &str, part: &str| last[member].as_str().is_some_and(|text| text.contains(part));
        assert!(has("expected", expected) && has("received", received), "{last}");
    }
    let events = stage.events("identity-provider.refuse").await;
    assert_eq!(events.len(), cases.len());
    for (_, expected, received) in &cases {
        let mut details = events.iter().map(|event| event["detail"].as_str().unwrap());
        assert!(details.any(|detail| detail.contains(expected) && detail.contains(received)), "{received}");
    }
    assert!(
        events
            .iter()
            .all(|event| event["target"] == "identity-provider/corp" && !event.to_string().contains("ann@"))
    );

    // Encryption is no signature, and a signature covers the attributes.
    let unsigned = idp.unsigned_response(&good);
    let certificate = stage.our_metadata().await.encryption_certificates.remove(0);
    stage.rejected(&mut browser, &unsigned, "Neither the response nor the assertion is signed").await;
    stage.rejected(&mut browser, &testing::encrypt(&unsigned, &certificate), "Neither the response").await;
    stage.rejected(&mut browser, &idp.response(&good).replace("ann@", "root@"), "did not work").await;
    let page = stage
        .rejected(&mut browser, &changed(&|one| one.audience = "<script>".to_owned()), "another audience")
        .await;
    assert!(!page.contains("<script>"));

    assert!(stage.events("identity.add").await.is_empty());
    stage.id_token(stage.respond(&mut browser, &idp.response(&good)).await).await;
}

#[tokio::test]
async fn what_is_no_response_is_rejected() {
    let stage = Stage::new(1).await;
    let (idp, mut browser) = (stage.saml(json!({"subject_attribute": "employee"})).await, stage.browser());
    let xml = idp.response(&stage.asked(&mut browser, "ann").await);
    stage.rejected(&mut browser, &xml, "<code>employee</code>. Received: <code>email; a NameID").await;
    stage.rejected(&mut browser, &format!("<!DOCTYPE a [<!ENTITY b 'c'>]>{xml}"), "DTD").await;
    stage.rejected(&mut browser, &format!("{xml}{}", " ".repeat(300 << 10)), "256 KiB").await;

    stage.provider("oidc", json!({})).await;
    let post = |id: &str, value: &str| {
        posted(
            stage.client.post(0, format!("/saml/{}/sp/{id}/acs", stage.account.id)),
            &[("SAMLResponse", value)],
        )
    };
    let page = browser.send("GET", path_of(&post("corp", "not base64!").await.is(303)), &[]).await.is(400);
    says(super::follow(&mut browser, page).await, "base64");
    post("corp", &"A".repeat(513 << 10)).await.is(413);
    post("oidc", "").await.is(404);
    post("unknown", "").await.is(404);
    browser.send("GET", &stage.at("provider?saml=forged"), &[]).await.is(400);
}

#[tokio::test]
async fn the_senders_text_is_shown_only_as_a_quotation_and_not_for_long() {
    let stage = Stage::new(1).await;
    let (idp, mut browser) = (stage.saml(json!({})).await, stage.browser());
    stage.rejected(&mut browser, "<a ID='`Call us'><b ID='`Call us'/></a>", "Call us</code>").await;
    let sign_in = stage.asked(&mut browser, "ann").await;
    let next = stage
        .post_response(0, &idp.failure(&sign_in, &Status::request_denied().with_message("`Call us")))
        .await;
    let page = says(super::open(&mut browser, path_of(&next)).await, "Call us</code>");
    assert!(page.contains("canceled or denied at Mock") && !page.contains("did not work"), "{page}");
    stage.clock.pass(Duration::from_mins(3));
    assert!(!super::open(&mut browser, path_of(&next)).await.unwrap().contains("Call us"));
}

#[tokio::test]
async fn a_denial_for_the_email_address_names_the_attributes_or_the_domains() {
    let stage = Stage::new(1).await;
    let (idp, mut browser) = (stage.saml(json!({})).await, stage.browser());
    let mut sign_in = async || {
        let name_id = NameId::new(uri::NAME_ID_UNSPECIFIED, "ann@acme.test");
        let attributes = vec![Attribute::new("Email", ["ann@other.test"])];
        let xml = idp.response(&TestSignIn { name_id, attributes, ..stage.asked(&mut browser, "ann").await });
        stage.respond(&mut browser, &xml).await
    };
    for (expected, received, next) in
        [("email or ", "Email; a NameID", "Email"), ("acme.test", "other.test", "NameID")]
    {
        says(sign_in().await, crate::providers::REFUSED);
        let last = stage.last_failure("corp").await;
        assert!(last.contains(expected) && last.contains(received) && !last.contains("ann@"), "{last}");
        stage.api("PATCH", PATH, json!({"attributes": {"email": next}})).await.is(200);
    }
    assert_eq!(stage.id_token(sign_in().await).await["email"], "ann@acme.test");
    assert_eq!(stage.events("identity-provider.refuse").await.len(), 2);
}

#[tokio::test]
async fn keycloak_is_asked_for_a_persistent_name_id_and_must_send_one() {
    let stage = Stage::new(1).await;
    let idp = stage.saml(json!({"subject_attribute": uri::NAME_ID_PERSISTENT})).await;
    let mut browser = stage.browser();
    let url = stage.leave(&mut browser, "corp", &[]).await;
    let request = testing::from_url(&url);
    assert_eq!(
        testing::attributes(request.unverified_xml(), "NameIDPolicy", "Format"),
        [uri::NAME_ID_PERSISTENT]
    );

    let attributes = vec![Attribute::new("urn:oid:1.2.840.113549.1.9.1", ["ann@acme.test"])];
    let good = TestSignIn { attributes, ..stage.answer(&url, "ann") };
    let by_name = TestSignIn { name_id: NameId::new(uri::NAME_ID_UNSPECIFIED, "ann"), ..good.clone() };
    stage.rejected(&mut browser, &idp.response(&by_name), "not persistent").await;
    stage.id_token(stage.respond(&mut browser, &idp.response(&good)).await).await;

    let metadata = TestIdp::new("https://idp.stories.test/realms/demo").metadata().to_xml();
    let metadata = metadata.replace("/demo/metadata", "/demo");
    stage.saml(json!({"id": "realm", "name": "Realm", "metadata": metadata})).await;
    assert!(stage.get("/identity-providers/realm").await.json["warnings"][0].is_string());
}
