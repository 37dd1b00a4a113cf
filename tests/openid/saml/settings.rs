//! The member `saml` of a client: metadata, permissions, and configuration as code.

use std::sync::{Arc, Mutex};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::*;

/// Serves the current bytes of `document` on this machine, and returns their URL.
async fn publish(document: Arc<Mutex<Vec<u8>>>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/metadata", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let mut request = Vec::new();
            while !request.ends_with(b"\r\n\r\n") {
                request.push(stream.read_u8().await.unwrap());
            }
            let body = document.lock().unwrap().clone();
            let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", body.len());
            stream.write_all(&[head.as_bytes(), &body].concat()).await.unwrap();
        }
    });
    url
}

fn with_key(number: usize) -> TestSp {
    TestSp { key: Some(testing::key(number).clone()), ..TestSp::new("https://wiki.stories.test") }
}

#[tokio::test]
async fn metadata_and_certificates_work_as_vendors_export_them() {
    let company = Company::new().await;
    let wiki = company.signing_service("wiki", json!({})).await;
    let stored = company.ask("GET", "/clients/wiki").await.is(200).json;
    let (saml, pem) = (&stored["saml"], testing::key(0).certificate().pem());
    assert_eq!((&saml["certificates"], &stored["grant_types"]), (&json!([pem]), &json!([])));
    let xml = wiki.sp.metadata().to_xml();
    let large = format!("\u{feff}{}<!--{}-->", xml.replace('\n', "\r\n"), "x".repeat(200_000));
    for same in [
        saml.clone(),
        json!({"metadata": large}),
        json!({"certificates": [pem.replace('\n', "\r\n"), testing::key(0).certificate().base64()]}),
    ] {
        assert_eq!(company.change(&wiki, same).await.is(200).json, stored);
    }
    let stranger = company.client.patch(0, company.account.at("/clients/wiki")).by("none");
    // It may close the connection while the body is still being sent.
    assert!(
        stranger
            .json(&json!({"saml": {"metadata": large}}))
            .send()
            .await
            .ok()
            .is_none_or(|reply| reply.status == 413)
    );

    for (member, value, cause) in [
        ("metadata", json!(format!("{large}<!--{}-->", "x".repeat(100_000))), "256 KiB"),
        ("metadata", json!(wiki.idp.to_xml()), "SPSSODescriptor"),
        ("metadata", json!(xml.replace("https://wiki.stories.test/acs", "javascript:alert(1)")), "https"),
        ("metadata_url", json!("http://127.0.0.1:1/metadata"), "outbound_allow"),
        ("acs_urls", json!(["http://wiki.stories.test/acs"]), "https"),
        ("certificates", json!(["none"]), "X.509"),
        ("attributes", json!([{"name": "a", "from": "password"}]), "given_name"),
        ("session_seconds", json!(59), "60"),
    ] {
        let rejected = company.change(&wiki, json!({member: value})).await.is(400);
        assert_eq!(rejected.json["field"], format!("saml.{member}"));
        assert!(rejected.text("detail").contains(cause), "{rejected:?}");
    }
}

#[tokio::test]
async fn who_is_who_requires_more_than_the_right_to_change_clients() {
    let company = Company::new().await;
    company.service("wiki", json!({})).await;
    company.account.role(&company.client, "apps", &["iam:clients:read", "iam:clients:write"]).await;
    let token = company.account.user(&company.client, "bob", &["apps"]).await.token;
    for (saml, status) in [
        (json!({"session_seconds": 600, "name_id": "persistent"}), 200),
        (json!({"name_id": "email"}), 403),
        (json!({"attributes": [{"name": "email", "value": "ceo@stories.test"}]}), 403),
    ] {
        company
            .client
            .patch(1, company.account.at("/clients/wiki"))
            .by(&token)
            .json(&json!({"saml": saml}))
            .await
            .is(status);
    }
    company.client.get(2, company.account.at("/clients/wiki/saml/preview?user=ann")).by(&token).await.is(403);
}

#[tokio::test]
async fn the_leader_takes_only_certificates_from_a_metadata_url() {
    let (cluster, company) = Company::with_outbound().await;
    let app = cluster.nodes[0].app();
    let utf16 = format!("\u{feff}{}", with_key(0).metadata().to_xml().replace("UTF-8", "UTF-16"));
    let document = Arc::new(Mutex::new(utf16.encode_utf16().flat_map(u16::to_le_bytes).collect()));
    let url = publish(Arc::clone(&document)).await;
    let client =
        json!({"id": "wiki", "name": "Wiki", "access": {"everyone": true}, "saml": {"metadata_url": url}});
    let mut expected = company.send("POST", "/clients", client).await.is(201).json["saml"].clone();
    assert_eq!(expected["acs_urls"], json!([with_key(0).acs_url]));
    let config = company.ask("GET", "/config").await.is(200).json;

    let refreshed = async |sp: TestSp| {
        let latin1 = sp.metadata().to_xml().replace("UTF-8", "ISO-8859-1");
        *document.lock().unwrap() = [latin1.as_bytes(), b"<!-- M\xfcller -->"].concat();
        app.check_saml().await;
        company.ask("GET", "/clients/wiki").await.json["saml"].clone()
    };
    expected["certificates"] = json!([testing::key(1).certificate().pem()]);
    assert_eq!(
        refreshed(TestSp { acs_url: "https://other.stories.test/acs".to_owned(), ..with_key(1) }).await,
        expected
    );
    assert_eq!(refreshed(TestSp { key: None, ..with_key(1) }).await, expected);
    company.rejection(&["metadata URL", "no longer has a signing certificate"]).await;
    assert_eq!(refreshed(TestSp { entity_id: "urn:other".to_owned(), ..with_key(0) }).await, expected);

    // An export from before the rotation does not undo it, and gets the certificates of a new client from the URL.
    let apply = async || company.send("POST", "/config/apply", json!({"config": config})).await.is(200).json;
    assert_eq!(apply().await["changes"], json!([]));
    refreshed(with_key(1)).await;
    company.ask("DELETE", "/clients/wiki").await.is(204);
    apply().await;
    assert_eq!(company.ask("GET", "/clients/wiki").await.json["saml"], expected);
    assert_eq!(company.ask("GET", "/audit?action=saml-key.add").await.items().len(), 2);

    // A certificate that is listed all the same is a change.
    let (mut listed, certificates) = (config.clone(), json!([testing::key(0).certificate().pem()]));
    listed["clients"]["wiki"]["saml"]["certificates"] = certificates.clone();
    let applied = company.send("POST", "/config/apply", json!({"config": listed})).await.is(200).json;
    assert_eq!(applied["changes"][0]["fields"]["saml"]["new"]["certificates"], certificates);
}

#[tokio::test]
async fn a_configuration_changes_the_default_acs_url_by_its_order() {
    let company = Company::new().await;
    let (old, new) = ("https://wiki.stories.test/old", "https://wiki.stories.test/new");
    company.service("wiki", json!({"acs_urls": [old, new]})).await;
    let mut config = company.ask("GET", "/config").await.is(200).json;
    config["clients"]["wiki"]["saml"]["acs_urls"] = json!([new, old]);
    company.send("POST", "/config/apply", json!({"config": config})).await.is(200);
    assert_eq!(company.ask("GET", "/clients/wiki").await.json["saml"]["acs_urls"], json!([new, old]));
}
