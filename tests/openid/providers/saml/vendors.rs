//! Metadata and responses in the shapes that the documentation of four products shows. None comes from a real tenant.

use conclave_saml::testing::{self, TestSignIn};
use serde_json::json;

use super::{Stage, with};

struct Vendor {
    metadata: &'static str,
    response: &'static str,
    /// The elements that it signs by default.
    signs: &'static [&'static str],
    subject: &'static str,
    /// The value for the group.
    group: &'static str,
    acr: &'static str,
}

macro_rules! vendor {
    ($name:literal, $signs:expr, $subject:literal, $group:literal, $acr:literal) => {
        Vendor {
            metadata: include_str!(concat!("../../../data/saml-providers/", $name, "-metadata.xml")),
            response: include_str!(concat!("../../../data/saml-providers/", $name, "-response.xml")),
            signs: &$signs,
            subject: $subject,
            group: $group,
            acr: $acr,
        }
    };
}

/// Shibboleth signs only the response (authentik#12035).
const VENDORS: [Vendor; 4] = [
    vendor!(
        "entra",
        ["Assertion"],
        "9b1deb4d-3b7d-4bad-9bdd-2b0d7b3dcb6d",
        "b2d84c17-0e5a-49f3-b6c8-71a9e4f0d325",
        "aal2"
    ),
    vendor!("adfs", ["Assertion"], "S-1-5-21-1004336348-1177238915-682003330-1104", "Domain Users", "aal2"),
    vendor!("okta", ["Assertion", "Response"], "00u1a2b3c4d5e6f7g8h9", "Engineering", "aal1"),
    vendor!("shibboleth", ["Response"], "a7f3k2@acme.test", "urn:mace:acme.test:staff", "aal2"),
];

#[tokio::test]
async fn the_defaults_read_what_entra_adfs_okta_and_shibboleth_send() {
    let stage = Stage::new(1).await;
    let group = stage.api("POST", "/groups", json!({"name": "Staff"})).await.is(201).text("id");
    let [signing, other] = [0, 1].map(testing::key);
    for vendor in VENDORS {
        let metadata = vendor.metadata.replace("{signing}", &signing.certificate().base64());
        let metadata = format!("\u{feff}{}", metadata.replace("{other}", &other.certificate().base64()))
            .replace('\n', "\r\n");
        let rules = json!({"trust_mfa": true, "groups": {"map": {vendor.group: group}}});
        stage.saml(with(json!({"metadata": metadata}), rules)).await;

        let mut browser = stage.browser();
        let unsigned = fill(vendor.response, &stage.asked(&mut browser, "ann").await);
        let signed_by =
            |key| vendor.signs.iter().fold(unsigned.clone(), |xml, name| testing::sign(&xml, name, key));
        // The other key is for encryption or for WS-Federation.
        stage.rejected(&mut browser, &signed_by(other), "signature").await;
        let token = stage.id_token(stage.respond(&mut browser, &signed_by(signing)).await).await;
        assert_eq!(
            (&token["acr"], &token["email_verified"]),
            (&json!(vendor.acr), &json!(true)),
            "{}",
            vendor.subject
        );
        let id = token["sub"].as_str().unwrap();
        let user = stage.get(&format!("/users/{id}")).await.json;
        assert_eq!(
            [&user["email"], &user["first_name"], &user["last_name"]],
            ["ann@acme.test", "Ann", "Müller"]
        );
        assert_eq!(stage.subjects(id).await, [vendor.subject]);
        assert_eq!(stage.get(&format!("/groups/{group}/members")).await.items().len(), 1);

        for path in [super::PATH, &format!("/users/{id}")] {
            stage.account.ask(&stage.client, 0, "DELETE", path).await.is(204);
        }
    }
}

#[tokio::test]
async fn chosen_attributes_replace_the_usual_ones() {
    let (stage, [entra, ..]) = (Stage::new(1).await, VENDORS);
    let group = stage.api("POST", "/groups", json!({"name": "Staff"})).await.is(201).text("id");
    let certificate = testing::key(0).certificate().base64();
    stage
        .saml(json!({
            "metadata": entra.metadata.replace("{signing}", &certificate).replace("{other}", &certificate),
            "subject_attribute": "NameID", "groups": {"map": {entra.group: group}},
            "attributes": {"email": "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/name"},
        }))
        .await;
    let mut browser = stage.browser();
    let xml = fill(entra.response, &stage.asked(&mut browser, "ann").await);
    let xml = xml.replace("ws/2008/06/identity/claims/groups", "claims/groups.link");
    let token = stage
        .id_token(stage.respond(&mut browser, &testing::sign(&xml, "Assertion", testing::key(0))).await)
        .await;
    assert_eq!(token["email"], "amueller@acme.test");
    assert_eq!(stage.subjects(token["sub"].as_str().unwrap()).await, ["amueller@acme.test"]);
    assert!(stage.last_failure("corp").await.contains("too many groups"));
}

fn fill(template: &str, sign_in: &TestSignIn) -> String {
    let time = |seconds| sign_in.now.plus_seconds(seconds).to_string().replace('Z', ".123Z");
    template
        .replace("{audience}", &sign_in.audience)
        .replace("{acs}", &sign_in.acs_url)
        .replace("{request}", sign_in.in_response_to.as_deref().unwrap())
        .replace("{now}", &time(0))
        .replace("{end}", &time(300))
}
