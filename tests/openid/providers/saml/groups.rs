//! Groups in an assertion: many, and unreadable ones.

use conclave_saml::Attribute;
use conclave_saml::testing::{self, TestIdp};
use serde_json::{Map, Value, json};
use support::browser::Browser;

use super::{PATH, Stage, follow, path_of};

const LINK: &str = "http://schemas.microsoft.com/claims/groups.link";
const ROLE: &str = "http://schemas.microsoft.com/ws/2008/06/identity/claims/role";

impl Stage {
    /// Ann's response with one more attribute. The value `XML` becomes an element.
    async fn response_with(&self, idp: &TestIdp, browser: &mut Browser, attribute: Attribute) -> String {
        let mut sign_in = self.asked(browser, "ann").await;
        sign_in.attributes.push(attribute);
        let xml = without_signatures(idp.response(&sign_in)).replace(">XML<", "><group>staff</group><");
        testing::sign(&xml, "Assertion", &idp.key)
    }

    async fn sign_in_with(&self, idp: &TestIdp, name: &str, value: &str) {
        let mut browser = self.browser();
        let xml = self.response_with(idp, &mut browser, Attribute::new(name, [value])).await;
        self.id_token(self.respond(&mut browser, &xml).await).await;
    }
}

fn without_signatures(mut xml: String) -> String {
    const END: &str = "</ds:Signature>";
    while let Some((start, end)) = xml.find("<ds:Signature").zip(xml.find(END)) {
        xml.replace_range(start..end + END.len(), "");
    }
    xml
}

#[tokio::test]
async fn groups_that_cannot_be_read_stay_and_absent_ones_end() {
    let stage = Stage::new(1).await;
    let staff = stage.group("Staff").await;
    let admins = stage.group("Admins").await;
    let idp = stage.saml(json!({"groups": {"map": {"staff": staff, "admins": admins}}})).await;

    for (name, value, cause) in
        [(LINK, "https://graph.test", "too many groups"), ("groups", "XML", "XML in place")]
    {
        stage.sign_in_with(&idp, "groups", "staff").await;
        stage.sign_in_with(&idp, name, value).await;
        assert_eq!([stage.count_members(&staff).await, stage.count_members(&admins).await], [1, 0], "{name}");
        assert!(stage.last_failure("corp").await.contains(cause), "{name}");

        stage.sign_in_with(&idp, "other", "XML").await;
        assert_eq!(stage.count_members(&staff).await, 0);
    }

    stage.api("PATCH", PATH, json!({"attributes": {"groups": ROLE}})).await.is(200);
    stage.sign_in_with(&idp, ROLE, "staff").await;
    stage.sign_in_with(&idp, LINK, "https://graph.test").await;
    assert_eq!(stage.count_members(&staff).await, 0, "the link does not replace app roles");
}

#[tokio::test]
async fn a_hundred_long_names_fit_into_a_url_that_grants_nothing_under_another_mapping() {
    let stage = Stage::new(1).await;
    let staff = stage.group("Staff").await;
    let admins = stage.group("Admins").await;
    let names: Vec<String> = (0..100).map(|number| format!("CN={number:0>190}")).collect();
    let mut map: Map<String, Value> = names.iter().map(|name| (name.clone(), json!(staff))).collect();
    map[&names[99]] = json!(admins);
    let idp = stage.saml(json!({"groups": {"map": map}})).await;
    let posted = async |browser: &mut Browser| {
        let xml = stage.response_with(&idp, browser, Attribute::new("groups", &names[..99])).await;
        stage.post_response(0, &xml).await
    };

    let mut browser = stage.browser();
    let next = posted(&mut browser).await;
    assert!(path_of(&next).len() < 1_000, "{}", path_of(&next).len());
    stage.id_token(follow(&mut browser, next).await).await;
    assert_eq!([stage.count_members(&staff).await, stage.count_members(&admins).await], [1, 0]);

    let mut browser = stage.browser();
    let next = posted(&mut browser).await;
    stage.api("PATCH", PATH, json!({"groups": {"map": {"admins": admins}}})).await.is(200);
    assert!(follow(&mut browser, next).await.unwrap_err().starts_with(&idp.sso_url));
    assert_eq!(stage.count_members(&admins).await, 0);
}
