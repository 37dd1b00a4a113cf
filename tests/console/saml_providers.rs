//! Identity providers that speak SAML.

use conclave_saml::testing::{self, TestIdp};
use conclave_saml::{Form, Kind};
use serde_json::json;
use support::console::Visitor;
use support::harness::{OPENID_BASE, World};

const PATH: &str = "/identity-providers/saml";

#[tokio::test]
async fn a_provider_is_created_from_metadata_and_changed() {
    let world = World::new();
    let account = world.account().await;
    let (mut ada, idp) =
        (Visitor::sign_in(&world, &account, &account.email).await, TestIdp::new("https://idp.stories.test"));
    let page = ada.get("/new-identity-provider?type=saml").await.says("/sp/saml/acs").says("AD FS");
    let form = page.form("/saml").with(&[("name", "Corp")]);
    for (typed, error) in [
        (&[("source", "url")][..], "This field is required"),
        (&[("metadata_url", "ftp://idp.stories.test")], "https://"),
        (&[("source", "xml")], "Choose a metadata file"),
        (&[("source", "xml"), ("metadata", "<html/>")], "not SAML 2.0 metadata"),
        (
            &[("source", "manual"), ("entity_id", "a"), ("sso_url", &idp.sso_url), ("certificates", "?")],
            "X.509",
        ),
    ] {
        form.clone().with(typed).submit(&mut ada).await.answers(422, error);
    }
    // What was typed for another source is hidden, and does not count. AD FS's metadata is longer than other forms may be.
    let long = format!("{}{}", idp.metadata().to_xml(), "<!-- -->".repeat(10_000));
    let form = form.with(&[
        ("source", "xml"),
        ("metadata", &long),
        ("entity_id", "hidden"),
        ("metadata_url", "hidden"),
    ]);
    let page = form
        .submit(&mut ada)
        .await
        .says("was created")
        .says(&idp.entity_id)
        .says("No email address counts as verified");
    page.says(&idp.key.certificate().sha256_fingerprint())
        .says("whoever gets that name next")
        .says("SAML keys");

    let edit = ada.get(&format!("{PATH}/edit")).await.form("/edit");
    edit.with(&[("email_attribute", "upn"), ("encrypt", "true")])
        .submit(&mut ada)
        .await
        .says("SamlResponseSignature");
    let edit = ada.get(&format!("{PATH}/edit")).await.form("/edit");
    edit.with(&[("groups_attribute", "teams")]).submit(&mut ada).await.says("was saved");
    let shown = account.ask(&world, 1, "GET", PATH).await.is(200).json;
    assert_eq!(shown["attributes"], json!({"email": "upn", "groups": "teams"}));

    let import = ada.get(&format!("{PATH}/saml-metadata")).await.form("/saml-metadata");
    let other = TestIdp::new("https://other.stories.test").metadata().to_xml();
    import.with(&[("metadata", &other)]).submit(&mut ada).await.answers(422, "create another provider");
    let next = TestIdp { key: testing::key(1).clone(), ..idp };
    let file = format!("\u{feff}{}", next.metadata().to_xml())
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect::<Vec<_>>();
    let head = "--b\r\nContent-Disposition: form-data; name=\"source\"\r\n\r\nxml\r\n\
        --b\r\nContent-Disposition: form-data; name=\"metadata_file\"; filename=\"a.xml\"\r\n\r\n";
    let upload = world.post(1, format!("/console/{}{PATH}/saml-metadata", account.id));
    let upload = upload.header("cookie", &ada.browser.cookies()).header("origin", OPENID_BASE);
    let body = [head.as_bytes(), &file, b"\r\n--b--\r\n"].concat();
    upload.header("content-type", "multipart/form-data; boundary=b").body(body).await.is(303);
    ada.get(PATH).await.says(&next.key.certificate().sha256_fingerprint());

    let wrong = r#"<Response xmlns="urn:oasis:names:tc:SAML:2.0:protocol" ID="_1" Version="2.0">
        <Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion">&lt;b&gt;urn:other</Issuer></Response>"#;
    let post = world
        .post(2, format!("/saml/{}/sp/saml/acs", account.id))
        .header("content-type", "application/x-www-form-urlencoded");
    post.body(Form::new(Kind::Response, wrong, "", None).body()).await.is(303);
    let page = ada.get(PATH).await.says("Recent failure").says("Received").says("urn:other");
    assert!(!page.text.contains("<b>urn"));

    let page = page.form("/saml-keys").submit(&mut ada).await.says("The key was created");
    page.form("/activate").submit(&mut ada).await.says("The key was activated");
}

#[tokio::test]
async fn a_provider_is_entered_with_a_binary_certificate_and_the_post_binding() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let idp = TestIdp::new("https://idp.stories.test");
    let [old, new] = [0, 1].map(|number| testing::key(number).certificate());
    let stored = async || account.ask(&world, 1, "GET", PATH).await.is(200).json;

    let form = ada.get("/new-identity-provider?type=saml").await.form("/saml").with(&[
        ("name", "Corp"),
        ("source", "manual"),
        ("entity_id", &idp.entity_id),
        ("sso_url", &idp.sso_url),
        ("sso_binding", "post"),
    ]);
    assert_eq!(form.upload(&world, &ada, &[("certificates.add", old.der())]).await, 303);
    ada.get(PATH).await.says("HTTP-POST");

    let edit = ada.get(&format!("{PATH}/edit")).await.form("/edit");
    assert_eq!(edit.upload(&world, &ada, &[("certificates.add", new.pem().as_bytes())]).await, 303);
    assert_eq!(stored().await["certificates"], json!([old.pem(), new.pem()]));
    assert_eq!(stored().await["sso_binding"], "post");

    let import = ada.get(&format!("{PATH}/saml-metadata")).await.form("/saml-metadata");
    import.with(&[("metadata", &idp.metadata().to_xml())]).submit(&mut ada).await.says("was imported");
    assert_eq!(stored().await["sso_binding"], "redirect");
}
