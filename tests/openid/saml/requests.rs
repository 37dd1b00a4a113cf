//! Requests as applications send them, right and wrong.

use conclave_saml::metadata::Acs;
use conclave_saml::{Form, uri};

use super::*;

/// Posts a form from the application's site, so without our cookies, and returns the response.
async fn post_cross_site(company: &Company, form: &Form) -> Reply {
    let ask = company.client.post(2, path_of(&form.action)).header("sec-fetch-site", "cross-site");
    ask.header("content-type", "application/x-www-form-urlencoded").body(form.body()).await
}

#[tokio::test]
async fn the_relay_state_returns_unchanged_and_a_post_needs_no_second_sign_in() {
    let company = Company::new().await;
    let wiki = company.service("wiki", json!({})).await;
    let (xml, mut browser) = (wiki.request_xml("", ""), Browser::new(&company.client));
    let json = format!(" {{\"next\": \"/a?b=1&c=%2f+<ü>\", \"pad\": \"{}\"}} ", "x".repeat(1_990));
    let form = open(&mut browser, &wiki.redirect(Kind::Request, &xml, "sso", Some(&json))).await;
    let page = text(&company.enter_password(&mut browser, &form).await);
    assert_eq!(Posted::in_page(&page).relay_state.as_ref(), Some(&json));

    let posted =
        post_cross_site(&company, &Form::new(Kind::Request, &xml, &wiki.endpoint("sso"), Some(&json))).await;
    let page = open(&mut browser, posted.is(303).header("location").unwrap()).await;
    wiki.assertion(&page);
    assert_eq!(Posted::in_page(&page).relay_state, Some(json));
    assert!(page.contains("<button class=\"primary\">"), "it works without scripts");
}

#[tokio::test]
async fn a_wrong_request_gets_a_page_and_a_record_with_both_values() {
    let company = Company::new().await;
    let wiki = company.service("wiki", json!({})).await;
    company.send("PATCH", "/openid", json!({"brand": {"name": "Acme", "color": "#ffee00"}})).await.is(200);
    let (mut browser, _) = company.signed_in(&wiki).await;
    let (xml, sso) = (wiki.request_xml("", ""), wiki.endpoint("sso"));
    for (right, wrong) in [
        (wiki.sp.entity_id.as_str(), "urn:another-application"),
        (&wiki.sp.acs_url, "https://wiki.stories.test/acs/"),
        (&sso, "https://other.stories.test/sso"),
    ] {
        let url = wiki.redirect(Kind::Request, &xml.replace(right, wrong), "sso", None);
        let page = text(&follow(&mut browser, "GET", &url, &[]).await.is(400));
        assert!(page.contains(right) && page.contains(wrong) && !page.contains("<form"), "{page}");
        company.rejection(&[right, wrong]).await;
        let style = all_between(&page, "rel=\"stylesheet\" href=\"", "\"")[0];
        company.client.get(0, style).await.is(200);
    }
    let artifact = "ProtocolBinding=\"urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Artifact\"";
    let bomb = wiki.request_xml("", &" ".repeat(300_000));
    for (url, cause) in [
        (sso.clone(), "SAMLRequest"),
        (format!("{sso}?SAMLart=AAQAAA"), "Artifact"),
        (wiki.request(artifact, ""), "Artifact"),
        (wiki.redirect(Kind::Request, &format!("<!DOCTYPE a>{xml}"), "sso", None), "DTD"),
        (wiki.redirect(Kind::Request, &bomb, "sso", None), "256 KiB"),
        (wiki.redirect(Kind::Request, &xml, "sso", Some(&"x".repeat(2_049))), "RelayState"),
        (sso.replace("/wiki/", "/nobody/"), "not registered"),
    ] {
        let page = text(&follow(&mut browser, "GET", &url, &[]).await.is(400));
        assert!(page.contains(cause), "{cause}: {page}");
    }
    let markup = xml.replace(&wiki.sp.entity_id, "&lt;script&gt;");
    let page = text(&post_cross_site(&company, &Form::new(Kind::Request, &markup, &sso, None)).await.is(400));
    assert!(page.contains("&#60;script") && !page.contains("role=\"alert\""), "{page}");

    let policy = format!("<samlp:NameIDPolicy Format=\"{}\"/>", uri::NAME_ID_EMAIL);
    assert_eq!(wiki.failure(&open(&mut browser, &wiki.request("", &policy)).await), "InvalidNameIDPolicy");
    company.rejection(&[uri::NAME_ID_PERSISTENT, uri::NAME_ID_EMAIL]).await;

    company.change(&wiki, json!({"entity_id": null})).await.is(200);
    follow(&mut browser, "GET", &wiki.request("", ""), &[]).await.is(400);
    company.rejection(&["not set yet", &wiki.sp.entity_id]).await;
}

#[tokio::test]
async fn signatures_are_checked_and_a_replaced_certificate_is_rejected_at_once() {
    let company = Company::new().await;
    let wiki = company.signing_service("wiki", json!({})).await;
    let (mut browser, _) = company.signed_in(&wiki).await;
    let (xml, sso) = (wiki.request_xml("", ""), wiki.endpoint("sso"));
    let signed_by =
        |key: Option<usize>| testing::redirect(Kind::Request, &xml, &sso, Some("/a"), key.map(testing::key));
    let mut statuses = async || {
        let mut statuses = Vec::new();
        for key in [None, Some(0), Some(1)] {
            let signed =
                key.map_or(xml.clone(), |key| testing::sign(&xml, "AuthnRequest", testing::key(key)));
            let posted = post_cross_site(&company, &Form::new(Kind::Request, &signed, &sso, None)).await;
            let status = follow(&mut browser, "GET", &signed_by(key), &[]).await.status;
            assert_eq!(posted.status, if status == 200 { 303 } else { status });
            statuses.push(status);
        }
        statuses
    };
    assert_eq!(statuses().await, [200, 200, 400]);
    company.change(&wiki, json!({"require_signed_requests": true})).await.is(200);
    assert_eq!(statuses().await, [400, 200, 400]);
    company.change(&wiki, json!({"certificates": [testing::key(1).certificate().base64()]})).await.is(200);
    assert_eq!(statuses().await, [400, 400, 200]);
    // The signature covers the query as it was sent.
    follow(&mut browser, "GET", &signed_by(Some(1)).replace("%2Fa", "%2fa"), &[]).await.is(400);
}

#[tokio::test]
async fn a_query_is_verified_in_the_spelling_of_its_sender() {
    use aws_lc_rs::rand::SystemRandom;
    use aws_lc_rs::signature::{RSA_PKCS1_SHA256, RsaKeyPair};
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;

    let company = Company::new().await;
    let key = conclave_saml::GeneratedKey::new("wiki", now()).unwrap();
    let wiki = company
        .service("wiki", json!({"certificates": [key.certificate.pem()], "require_signed_requests": true}))
        .await;
    let url = wiki.redirect(Kind::Request, &wiki.request_xml("", ""), "sso", None);
    let algorithm = "http%3a%2f%2fwww.w3.org%2f2001%2f04%2fxmldsig-more%23rsa-sha256";
    let query = format!("{}&RelayState=%2fa+b&SigAlg={algorithm}", url.split_once('?').unwrap().1);
    let mut signature = [0; 256];
    let pair = RsaKeyPair::from_pkcs8(&key.pkcs8).unwrap();
    pair.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), query.as_bytes(), &mut signature).unwrap();
    let signature = conclave::http::query::encode(&[("Signature", &STANDARD.encode(signature))]);
    let url = format!("{}?{query}&{signature}", wiki.endpoint("sso"));
    assert!(is_sign_in(&open(&mut Browser::new(&company.client), &url).await));
}

#[tokio::test]
async fn a_request_may_name_its_acs_url_by_the_index_in_the_metadata() {
    let company = Company::new().await;
    let wiki = company.service("wiki", json!({})).await;
    let mut metadata = wiki.sp.metadata();
    let (default, second) = ("https://wiki.stories.test/default", wiki.sp.acs_url.clone());
    metadata.acs = vec![Acs { url: default.to_owned(), index: 3 }, Acs { url: second.clone(), index: 7 }];
    company.change(&wiki, json!({"metadata": metadata.to_xml()})).await.is(200);
    let (mut browser, _) = company.signed_in(&wiki).await;
    let by_url = format!("AssertionConsumerServiceURL=\"{second}\"");
    let request = |attribute: &str| {
        wiki.redirect(Kind::Request, &wiki.request_xml("", "").replace(&by_url, attribute), "sso", None)
    };
    assert_eq!(Posted::in_page(&open(&mut browser, &request("")).await).to, default);
    wiki.assertion(&open(&mut browser, &request("AssertionConsumerServiceIndex=\"7\"")).await);
    follow(&mut browser, "GET", &request("AssertionConsumerServiceIndex=\"1\""), &[]).await.is(400);
}

#[tokio::test]
async fn a_forced_name_id_format_overrides_the_request() {
    let company = Company::new().await;
    let wiki = company.service("wiki", json!({})).await;
    let forced = json!({"token_format": "keycloak", "keycloak": {"force_name_id_format": true}});
    company.send("PATCH", "/clients/wiki", forced).await.is(200);
    let (mut browser, first) = company.signed_in(&wiki).await;

    let policy = format!("<samlp:NameIDPolicy Format=\"{}\"/>", uri::NAME_ID_EMAIL);
    let page = open(&mut browser, &wiki.request("", &policy)).await;
    assert_eq!(wiki.assertion(&page).name_id, first.name_id);
}
