//! A SAML application is created, configured and removed, and its key is rotated.

use conclave::auth::kek::Kek;
use conclave_saml::testing::{self, TestSp};
use conclave_saml::{Certificate, MAX_XML_BYTES, Time};
use serde_json::{Value, json};
use support::client::Client;
use support::console::{Page, Visitor};
use support::harness::{Account, OPENID_BASE, Own, World, eventually};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;

use crate::recipes::code;

const CRM: &str = "https://crm.stories.test";
const TAB: &str = "/applications/crm?tab=saml";
const SECURITY: &str = "/applications/crm?tab=saml-security";

/// An account with the application `crm`, and its signed-in root user.
async fn with_application(world: &World) -> (Account, Visitor) {
    let account = world.account().await;
    let ada = Visitor::sign_in(world, &account, &account.email).await;
    let saml = json!({"metadata": TestSp::new(CRM).metadata().to_xml()});
    let client =
        json!({"id": "crm", "name": "CRM", "type": "public", "saml": saml, "access": {"everyone": true}});
    account.send(world, 0, "POST", "/clients", client).await.is(201);
    (account, ada)
}

async fn stored(cluster: &Client, account: &Account) -> Value {
    account.ask(cluster, 0, "GET", "/clients/crm").await.is(200).json
}

/// Sends a form with a metadata file, and returns the status.
async fn upload(
    world: &World,
    cookies: &str,
    path: &str,
    fields: &[(&str, &str)],
    file: &[u8],
) -> (u16, String) {
    let part = |name: &str| format!("--b0undary\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n");
    let texts: Vec<_> = fields.iter().map(|(name, value)| format!("{}{value}\r\n", part(name))).collect();
    let head = texts.concat() + &part("metadata_file");
    let request = world.post(1, path).header("cookie", cookies).header("origin", OPENID_BASE);
    let request = request.header("content-type", "multipart/form-data; boundary=b0undary");
    let response = request.body([head.as_bytes(), file, b"\r\n--b0undary--\r\n"].concat()).await;
    (response.status, String::from_utf8(response.body.to_vec()).unwrap())
}

/// The URL of the first link that ends with this.
fn link(page: &Page, end: &str) -> String {
    let mut links = page.text.split(" href=\"").map(|rest| rest.split('"').next().unwrap());
    links.find(|link| link.ends_with(end)).unwrap().to_owned()
}

#[tokio::test]
async fn a_new_application_shows_what_to_enter_on_its_side() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let form =
        ada.get("/new-application?type=saml").await.form("saml").with(&[("name", "CRM"), ("id", "crm")]);
    form.submit(&mut ada).await.answers(422, "id=\"metadata_file-error\"");
    let form = form.with(&[("metadata", "<html/>")]);
    form.submit(&mut ada).await.answers(422, "is not SAML 2.0 metadata");
    let form =
        form.with(&[("source", "manual"), ("entity_id", "crm"), ("acs_urls", "http://crm.stories.test")]);
    form.submit(&mut ada).await.answers(422, "id=\"acs_urls-error\"");

    // What was typed for the other choices does not count.
    let form = form.with(&[("source", "later")]);
    let page = form.submit(&mut ada).await.says("Nobody can sign in with SAML yet");
    let entity_id = format!("{OPENID_BASE}/saml/{}/idp/crm", account.id);
    assert_eq!(code(&page, "idp-entity-id"), Some(entity_id));
    let pem = ada.get(&link(&page, "certificate.pem")).await.text;
    let certificate = Certificate::parse(pem.as_bytes()).unwrap();
    assert_eq!(code(&page, "idp-sha256"), Some(certificate.sha256_fingerprint()));
    assert_eq!(code(&page, "idp-sha1"), Some(certificate.sha1_fingerprint()));
    let metadata = ada.get(link(&page, "/metadata").strip_prefix(OPENID_BASE).unwrap()).await;
    metadata.says(&certificate.base64()).says(&code(&page, "idp-sso-url").unwrap());
    ada.get("/applications?type=saml").await.says("Setup incomplete").says(">SAML application</td>");
    ada.get("/applications?type=proxy").await.says("No applications match");
    assert_eq!(stored(&world, &account).await["access"]["users"], json!([account.root]));

    let xml = TestSp::new(CRM).metadata().to_xml();
    let page =
        page.form("/saml-metadata").with(&[("metadata", &xml)]).submit(&mut ada).await.says("was saved");
    assert!(!page.text.contains("Nobody can sign in"));
    assert_eq!(stored(&world, &account).await["saml"]["acs_urls"], json!([format!("{CRM}/acs")]));
    ada.get("/applications/crm?tab=access").await.says("gets all groups");
    form.with(&[("name", "Again")]).submit(&mut ada).await.answers(422, "has this client ID");
}

#[tokio::test]
async fn a_metadata_file_may_be_large_and_in_any_encoding() {
    let world = World::new();
    let (account, ada) = with_application(&world).await;
    let (cookies, path) =
        (ada.browser.cookies(), format!("/console/{}/applications/crm/saml-metadata", account.id));
    let padded = |name: &str, bytes: usize| {
        let xml = TestSp::new(&format!("https://{name}.stories.test")).metadata().to_xml();
        format!("{xml}<!-- {} -->", "x".repeat(bytes)).replace('\n', "\r\n")
    };
    let utf16 =
        format!("\u{feff}{}", padded("wide", 200_000)).encode_utf16().flat_map(u16::to_le_bytes).collect();
    let latin1 = [padded("latin", 0).as_bytes(), b"<!-- M\xfcller -->"].concat();
    for (name, file) in [
        ("marked", format!("\u{feff}{}", padded("marked", 200_000)).into_bytes()),
        ("wide", utf16),
        ("latin", latin1),
    ] {
        assert_eq!(upload(&world, &cookies, &path, &[("once", name)], &file).await.0, 303, "{name}");
        let entity_id = format!("https://{name}.stories.test/metadata");
        assert_eq!(stored(&world, &account).await["saml"]["entity_id"], entity_id);
    }
    let (status, text) =
        upload(&world, &cookies, &path, &[], padded("large", MAX_XML_BYTES).as_bytes()).await;
    assert!(status == 422 && text.contains("256 KiB"), "{status}");
    assert_eq!(upload(&world, "", &path, &[], padded("stranger", 70_000).as_bytes()).await.0, 413);

    // After an error, the file need not be chosen again.
    let (path, file) = (format!("/console/{}/new-application/saml", account.id), padded("kept", 0));
    let (status, text) = upload(&world, &cookies, &path, &[("source", "xml")], file.as_bytes()).await;
    assert!(status == 422 && text.contains("https://kept.stories.test/acs"), "{text}");
    assert_eq!(
        upload(&world, &cookies, &path, &[("source", "xml"), ("name", "Kept")], file.as_bytes()).await.0,
        303
    );
}

#[tokio::test]
async fn metadata_is_read_at_its_url() {
    let cluster = Own::start(1, "outbound_allow = ['127.0.0.1']\n").await;
    let key = Kek::read_file(&cluster.data(0).with_file_name("conclave.kek")).unwrap();
    let base = json!({"base": OPENID_BASE});
    cluster.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    let account = Account::open(&cluster).await;
    let mut ada = Visitor::enter(&cluster, &account, &account.email).await;
    let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/metadata", server.local_addr().unwrap());
    let serve = async |status: &str, base: &str| {
        let (mut stream, _) = server.accept().await.unwrap();
        let mut lines = BufReader::new(&mut stream).lines();
        while lines.next_line().await.unwrap().is_some_and(|line| !line.is_empty()) {}
        let xml = TestSp { key: Some(testing::key(0).clone()), ..TestSp::new(base) }.metadata().to_xml();
        let head = format!("HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n", xml.len());
        stream.write_all((head + &xml).as_bytes()).await.unwrap();
    };

    let typed = [("name", "CRM"), ("id", "crm"), ("source", "url"), ("metadata_url", &url)];
    let form = ada.get("/new-application?type=saml").await.form("saml").with(&typed);
    let (page, ()) = tokio::join!(form.submit(&mut ada), serve("404 Not Found", CRM));
    page.answers(422, "id=\"metadata_url-error\"").answers(422, "status 404");
    let (page, ()) = tokio::join!(form.submit(&mut ada), serve("200 OK", CRM));
    let form = page.says(&format!("{CRM}/acs")).form("/saml-metadata");
    let (page, ()) = tokio::join!(form.submit(&mut ada), serve("200 OK", "https://moved.stories.test"));
    page.says("https://moved.stories.test/acs");
    assert_eq!(stored(&cluster, &account).await["saml"]["metadata_url"], url);
}

#[tokio::test]
async fn settings_are_saved_and_undone() {
    let world = World::new();
    let (account, mut ada) = with_application(&world).await;
    let proxy = json!({"proxy": {"origins": [CRM]}});
    account.send(&world, 0, "PATCH", "/clients/crm", proxy).await.is(200);
    let before = stored(&world, &account).await;
    let form = ada.get(SECURITY).await.form("/saml");
    let logout = ada.get("/applications/crm?tab=saml-logout").await.form("/saml");
    let connection = ada.get(TAB).await.form("/saml");
    for (form, name, typed) in [
        (&form, "encrypt", "true"),
        (&form, "certificates", "none"),
        (&logout, "session_seconds", "1 second"),
    ] {
        form.clone()
            .with(&[(name, typed)])
            .submit(&mut ada)
            .await
            .answers(422, &format!("id=\"{name}-error\""));
    }

    // A change on another tab is no conflict.
    logout.with(&[("session_seconds", "1 hour")]).submit(&mut ada).await.says("was saved");
    connection.with(&[("relay_state", "a=1&b")]).submit(&mut ada).await.says("was saved");
    let between = stored(&world, &account).await;
    let pems = [0, 1].map(|number| testing::key(number).certificate().pem());
    let both = pems.concat().replace('\n', "\r\n");
    let typed = [("certificates", both.as_str()), ("encrypt", "true")];
    let page = form.clone().with(&typed).submit(&mut ada).await.says("was saved");
    let after = stored(&world, &account).await;
    assert_eq!(
        (&after["saml"]["certificates"], &after["saml"]["relay_state"]),
        (&json!(pems), &json!("a=1&b"))
    );
    assert_eq!((&after["saml"]["session_seconds"], &after["proxy"]), (&json!(3_600), &before["proxy"]));
    page.form("/saml").submit(&mut ada).await.says("no changes");
    form.with(&[("sign", "response")]).submit(&mut ada).await.answers(412, "Someone else has changed");

    page.form("/restore").submit(&mut ada).await.says("was undone");
    assert_eq!(stored(&world, &account).await["saml"], between["saml"]);

    // The form of earlier releases names no tab, and has the fields of all.
    let mut released = ada.get(TAB).await.form("/saml");
    for tab in ["saml-security", "saml-logout"] {
        let other = ada.get(&format!("/applications/crm?tab={tab}")).await.form("/saml");
        released.values.extend(other.values.into_iter().filter(|(name, _)| other.controls.contains(name)));
        released.controls.extend(other.controls);
    }
    released.values.retain(|(name, _)| name != "tab");
    released.with(&[("sign", "response"), ("name_id", "email")]).submit(&mut ada).await.says("was saved");
    let saml = stored(&world, &account).await["saml"].take();
    assert_eq!([&saml["sign"], &saml["name_id"]], ["response", "email"]);
}

#[tokio::test]
async fn attributes_are_edited_and_previewed() {
    const TAB: &str = "/applications/crm?tab=attributes";
    let world = World::new();
    let (account, mut ada) = with_application(&world).await;
    account.send(&world, 0, "POST", "/groups", json!({"name": "Sales"})).await.is(201);
    let form = ada.get("/applications/crm/attributes").await.form("/attributes");
    let form = form.with(&[("name", "level"), ("from", "text"), ("value", "10"), ("if_group", "Nobody")]);
    form.submit(&mut ada).await.answers(422, "There is no group");
    form.clone().with(&[("if_group", "Sales")]).submit(&mut ada).await.says("for the group Sales");
    form.with(&[("value", "<b>"), ("if_group", "")]).submit(&mut ada).await.says("was saved");
    assert_eq!(stored(&world, &account).await["saml"]["attributes"][5]["value"], "10");
    ada.get(&format!("{TAB}&edit=5")).await.form("edit=5").submit(&mut ada).await.says("no changes");

    let preview = ada
        .get(&format!("{TAB}&user=me"))
        .await
        .says(&format!("<i>{}</i>", account.root))
        .says("<i>&#60;b&#62;</i>");
    assert!(!preview.text.contains("<i>10</i>"));
    assert!(
        !ada.get(&format!("{TAB}&view=xml")).await.says("AttributeValue").text.contains("SignatureValue")
    );
    let revision = ada.get(&format!("{TAB}&user=nobody")).await.says("There is no user").field("revision");
    let remove = [("revision", revision.as_str()), ("remove", "0")];
    ada.post("/applications/crm/attributes/remove", &remove).await.says("was saved");
    ada.post("/applications/crm/attributes/remove", &remove).await.answers(422, "Someone else has changed");
    assert_eq!(stored(&world, &account).await["saml"]["attributes"][0]["name"], "given_name");
}

#[tokio::test]
async fn a_key_is_rotated_in_steps() {
    let world = World::new();
    let (_, mut ada) = with_application(&world).await;
    let active = async |ada: &mut Visitor| code(&ada.get("/applications/crm").await, "idp-sha256").unwrap();
    let old = active(&mut ada).await;
    let form = ada.get("/applications/crm?tab=saml-keys").await.form("/saml-keys");
    form.submit(&mut ada).await.says("was created");
    let page = form.submit(&mut ada).await;
    assert_eq!((page.text.matches(">Published<").count(), active(&mut ada).await), (1, old.clone()));

    let page = page.form("/activate").submit(&mut ada).await.says("was activated").says("Undo");
    assert_ne!(active(&mut ada).await, old);
    let delete = page.text.split(" href=\"").filter_map(|rest| rest.split('"').next());
    let delete =
        delete.filter(|link| link.contains("/saml-keys/")).find(|link| link.ends_with("/delete")).unwrap();
    let page =
        ada.get(delete).await.says(&old[..11]).form("/delete").submit(&mut ada).await.says("was deleted");
    assert!(!page.text.contains(&old));
}

#[tokio::test]
async fn a_rejected_request_is_shown_with_both_values() {
    let world = World::new();
    let (account, mut ada) = with_application(&world).await;
    let path = format!("/saml/{}/idp/crm/sso", account.id);
    let application = TestSp { acs_url: format!("{CRM}/other"), ..TestSp::new(CRM) };
    let request = application.authn_request("_1", &format!("{OPENID_BASE}{path}"), Time(0), "", "");
    let encoded = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, request);
    assert_eq!(ada.post(&path, &[("SAMLRequest", &encoded)]).await.status, 400);
    let both = format!("Expected: {CRM}/acs. Received: {CRM}/other.");
    eventually("the rejection", async || ada.get(TAB).await.text.contains(&both).then_some(())).await;
}

#[tokio::test]
async fn saml_is_added_to_an_application_and_removed_again() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let web = json!({"id": "crm", "name": "CRM", "redirect_uris": [format!("{CRM}/callback")]});
    let grants = account.send(&world, 0, "POST", "/clients", web).await.is(201).json["grant_types"].take();
    let offer = link(&ada.get("/applications/crm").await, "?tab=saml");
    let form = ada.get(&offer).await.says("all users can sign in with SAML too").form("/add-saml");
    let form = form.with(&[("source", "manual"), ("entity_id", "crm"), ("acs_urls", &format!("{CRM}/acs"))]);
    let page = form.submit(&mut ada).await.says("OIDC · SAML 2.0").says("Identity provider details");
    let client = stored(&world, &account).await;
    assert_eq!((&client["access"]["everyone"], &client["grant_types"]), (&json!(true), &grants));

    let form = ada.get(&link(&page, "/remove-saml")).await.says("keys are deleted").form("/remove-saml");
    form.submit(&mut ada).await.says("SAML was removed");
    assert!(stored(&world, &account).await["saml"].is_null());

    // SAML would remove its only grant.
    let device = json!({"id": "tv", "name": "TV", "type": "public", "grant_types": ["device_code"]});
    account.send(&world, 0, "POST", "/clients", device).await.is(201);
    assert!(!ada.get("/applications/tv?tab=saml").await.says("Main settings").text.contains("Add SAML"));
}

#[tokio::test]
async fn a_reader_changes_nothing_and_sees_no_user() {
    let world = World::new();
    let (account, _) = with_application(&world).await;
    account.role(&world, "reader", &["iam:clients:read"]).await;
    account.user(&world, "bob", &["reader"]).await;
    let mut bob = Visitor::enter(&world, &account, "bob").await;
    for tab in ["saml", "saml-security", "attributes&user=me", "saml-keys"] {
        let page = bob.get(&format!("/applications/crm?tab={tab}")).await.says("SAML application");
        let hidden =
            ["Save changes", "Import", "Add attribute", "Assertion preview", "New key", "Recent rejections"];
        assert_eq!(hidden.into_iter().find(|text| page.text.contains(text)), None, "{tab}");
    }
    for action in ["saml", "add-saml", "saml-metadata", "remove-saml", "attributes", "saml-keys"] {
        assert_eq!(bob.post(&format!("/applications/crm/{action}"), &[]).await.status, 403, "{action}");
    }
}

#[tokio::test]
async fn encryption_for_an_ecdsa_key_is_rejected_at_the_field_that_causes_it() {
    let world = World::new();
    let (account, mut ada) = with_application(&world).await;
    let ecdsa = rcgen::generate_simple_self_signed(["crm".to_owned()]).unwrap();
    let ecdsa = Certificate::from_der(ecdsa.cert.der()).unwrap().pem();
    let rsa = testing::key(0).certificate().pem();

    for (saml, field) in [
        (json!({"certificates": [ecdsa]}), None),
        (json!({"encrypt": true}), Some("saml.encrypt")),
        (json!({"encrypt": true, "certificates": [rsa]}), None),
        (json!({"certificates": [ecdsa, rsa]}), Some("saml.certificates")),
        (json!({"certificates": [ecdsa], "encryption_certificate": rsa}), None),
        (json!({"encryption_certificate": null}), Some("saml.encryption_certificate")),
    ] {
        let reply = account.send(&world, 0, "PATCH", "/clients/crm", json!({"saml": saml})).await;
        assert_eq!(reply.is(if field.is_some() { 400 } else { 200 }).json["field"].as_str(), field, "{saml}");
    }
    let form = ada.get(SECURITY).await.form("/saml").with(&[("encryption_certificate", "")]);
    form.submit(&mut ada).await.answers(422, "id=\"encryption_certificate-error\"");

    let saml = json!({"certificates": [ecdsa], "encrypt": true});
    let mut client = json!({"name": "New", "type": "public", "saml": saml, "access": {"everyone": true}});
    let config = json!({"config": {"version": 1, "clients": {"new": client}}});
    let rejected = account.send(&world, 0, "POST", "/config/apply", config).await.is(422);
    assert!(rejected.json.to_string().contains("RSA key"), "{}", rejected.json);
    client["id"] = json!("new");
    assert_eq!(
        account.send(&world, 0, "POST", "/clients", client).await.is(400).json["field"],
        "saml.encrypt"
    );
}

#[tokio::test]
async fn a_binary_certificate_is_added_to_a_list_and_replaces_a_single_one() {
    let world = World::new();
    let (account, mut ada) = with_application(&world).await;
    let [old, new] = [0, 1].map(|number| testing::key(number).certificate());
    let saml = json!({"certificates": [old.pem()], "encryption_certificate": old.pem()});
    account.send(&world, 0, "PATCH", "/clients/crm", json!({"saml": saml})).await.is(200);

    let files = [("certificates.add", new.der()), ("encryption_certificate.replace", new.der())];
    let form = ada.get(SECURITY).await.form("/saml");
    assert_eq!(form.upload(&world, &ada, &files).await, 303);
    let saml = stored(&world, &account).await["saml"].take();
    assert_eq!(saml["certificates"], json!([old.pem(), new.pem()]));
    assert_eq!(saml["encryption_certificate"], new.pem());

    // Browsers send an empty part for a field without a file.
    let form = ada.get(SECURITY).await.form("/saml");
    assert_eq!(form.upload(&world, &ada, &files.map(|(name, _)| (name, &[][..]))).await, 303);
    assert_eq!(stored(&world, &account).await["saml"], saml);
}
