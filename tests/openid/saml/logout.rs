//! Single logout.

use conclave_saml::{Incoming, NameId, Status};
use support::openid::{Application, code_in};

use super::*;
use crate::factors::way_on;

impl Service {
    fn logout_xml(&self, assertion: &Assertion) -> String {
        let (name_id, index) =
            (assertion.name_id.as_ref().unwrap(), assertion.session_index.as_ref().unwrap());
        self.sp.logout_request("_logout", &self.endpoint("logout"), now(), name_id, index)
    }

    fn logout(&self, assertion: &Assertion) -> String {
        self.redirect(Kind::Request, &self.logout_xml(assertion), "logout", Some("back&forth"))
    }

    /// Checks that a request is for the session of the assertion, and returns the URL of the response.
    #[track_caller]
    fn respond(&self, request: &Incoming, assertion: &Assertion, status: &Status) -> String {
        assert!(testing::is_signed_by(request, &self.idp.signing_certificates[0]));
        let xml = request.unverified_xml();
        assert_eq!(testing::texts(xml, "SessionIndex").pop(), assertion.session_index);
        assert_eq!(testing::texts(xml, "NameID"), [assertion.name_id.clone().unwrap().value]);
        let id = &testing::attributes(xml, "LogoutRequest", "ID")[0];
        self.redirect(
            Kind::Response,
            &self.sp.logout_response(id, &self.endpoint("logout"), now(), status),
            "logout",
            None,
        )
    }

    /// The status codes of the response to [`Self::logout`].
    #[track_caller]
    fn logout_status(&self, reply: &Reply) -> Vec<String> {
        let url = reply.header("location").unwrap_or_else(|| panic!("{}", text(reply)));
        assert!(url.starts_with(&self.sp.logout_url), "{url}");
        let response = testing::from_url(url);
        assert!(testing::is_signed_by(&response, &self.idp.signing_certificates[0]));
        assert_eq!(response.relay_state.as_deref(), Some("back&forth"));
        assert_eq!(
            testing::attributes(response.unverified_xml(), "LogoutResponse", "InResponseTo"),
            ["_logout"]
        );
        let codes = testing::attributes(response.unverified_xml(), "StatusCode", "Value");
        codes.iter().map(|code| code.rsplit(':').next().unwrap().to_owned()).collect()
    }
}

/// The requests that a page sends by the Redirect binding.
fn frames(page: &str) -> Vec<Incoming> {
    all_between(page, "allow-same-origin\" src=\"", "\"")
        .into_iter()
        .map(|url| testing::from_url(&unescaped(url)))
        .collect()
}

fn next(page: &str) -> String {
    unescaped(all_between(page, "id=\"next\" href=\"", "\"")[0])
}

#[tokio::test]
async fn the_session_ends_first_and_the_status_says_whether_all_confirmed() {
    let company = Company::new().await;
    let wiki = company.signing_service("wiki", json!({})).await;
    let chat = company.service("chat", json!({"name_id": "transient"})).await;
    let mail = company.service("mail", json!({"logout_binding": "post"})).await;
    let orders = Application::of(&company.client, &company.account, json!({})).await;
    let (mut browser, at_wiki) = company.signed_in(&wiki).await;
    let at_chat = chat.assertion(&open(&mut browser, &chat.request("", "")).await);
    let at_mail = mail.assertion(&open(&mut browser, &mail.request("", "")).await);
    let code = code_in(&browser.go("GET", &orders.request(&[]), &[]).await.unwrap_err());
    let token = orders.redeem(0, &code).await.is(200).text("access_token");

    // It needs no cookie, and no later step.
    let first = company.client.get(1, path_of(&wiki.logout(&at_wiki))).await.is(303);
    for node in 0..3 {
        orders.userinfo(node, &token).await.is(401);
    }
    let reply = follow(&mut browser, "GET", first.header("location").unwrap(), &[]).await.is(200);
    let policy = reply.header("content-security-policy").unwrap();
    assert!(
        policy.ends_with("frame-src 'self' https://chat.stories.test https://mail.stories.test"),
        "{policy}"
    );
    let page = text(&reply);
    let [to_chat] = &frames(&page)[..] else { panic!("{page}") };
    let to_mail = testing::from_field(Kind::Request, &Posted::in_page(&page).message);

    let confirmed =
        company.client.get(2, path_of(&chat.respond(to_chat, &at_chat, &Status::success()))).await.is(200);
    assert!(confirmed.header("x-frame-options").is_none());
    company
        .client
        .get(0, path_of(&mail.respond(&to_mail, &at_mail, &Status::request_denied())))
        .await
        .is(400);
    let mut status = async || wiki.logout_status(&follow(&mut browser, "GET", &next(&page), &[]).await);
    assert_eq!(status().await, ["Success", "PartialLogout"]);
    company.client.get(1, path_of(&mail.respond(&to_mail, &at_mail, &Status::success()))).await.is(200);
    assert_eq!(status().await, ["Success"]);
}

#[tokio::test]
async fn any_other_request_gets_the_page_that_asks() {
    let company = Company::new().await;
    let (wiki, chat) =
        (company.signing_service("wiki", json!({})).await, company.service("chat", json!({})).await);
    let (mut browser, own) = company.signed_in(&wiki).await;
    let (mut other_user, mut other_session) = (own.clone(), own.clone());
    other_user.name_id = Some(NameId::new(&own.name_id.as_ref().unwrap().format, "bob"));
    other_session.session_index =
        Some(format!("{}{}", &own.session_index.as_ref().unwrap()[..33], "0".repeat(32)));
    let unsigned =
        testing::redirect(Kind::Request, &wiki.logout_xml(&own), &wiki.endpoint("logout"), None, None);
    let mut page = String::new();
    for url in [
        wiki.endpoint("logout"),
        unsigned,
        chat.logout(&own),
        wiki.logout(&other_user),
        wiki.logout(&other_session),
    ] {
        page = open(&mut browser, &url).await;
        assert!(page.contains("Sign out?"), "{url}: {page}");
    }
    let by_stranger = testing::redirect(
        Kind::Request,
        &wiki.logout_xml(&own),
        &wiki.endpoint("logout"),
        None,
        Some(testing::key(1)),
    );
    follow(&mut browser, "GET", &by_stranger, &[]).await.is(400);
    wiki.assertion(&open(&mut browser, &wiki.request("", "")).await);

    let fields = hidden(&page);
    let reply =
        follow(&mut browser, "POST", &company.page("logout"), &filled(&fields, &[("confirmed", "yes")]))
            .await;
    assert_eq!(wiki.logout_status(&reply), ["Success"]);
    assert!(is_sign_in(&open(&mut browser, &wiki.request("", "")).await));
    // There is nothing left to ask.
    assert_eq!(wiki.logout_status(&follow(&mut browser, "GET", &wiki.logout(&own), &[]).await), ["Success"]);
}

#[tokio::test]
async fn our_own_sign_out_and_that_of_an_openid_client_call_the_applications() {
    use aws_lc_rs::digest::{SHA256, digest};
    use base64::Engine;

    const BYE: &str = "https://orders.stories.test/bye";
    let company = Company::new().await;
    let wiki = company.service("wiki", json!({})).await;
    let (mut browser, assertion) = company.signed_in(&wiki).await;
    let reply = follow(&mut browser, "POST", &company.page("logout"), &[("confirmed", "yes")]).await.is(200);
    let page = text(&reply);
    let hash = digest(&SHA256, all_between(&page, "<script>", "</script>")[0].as_bytes());
    let hash = base64::engine::general_purpose::STANDARD.encode(hash);
    assert!(
        reply.header("content-security-policy").unwrap().contains(&hash),
        "the script has the hash {hash}"
    );
    wiki.respond(&frames(&page)[0], &assertion, &Status::success());
    let last = open(&mut browser, &next(&page)).await;
    assert!(
        last.contains("You are signed out") && is_sign_in(&open(&mut browser, &way_on(&last)).await),
        "{last}"
    );

    let orders = Application::of(&company.client, &company.account, json!({"logout_uris": [BYE]})).await;
    let (mut browser, assertion) = company.signed_in(&wiki).await;
    let code = code_in(&browser.go("GET", &orders.request(&[]), &[]).await.unwrap_err());
    let hint = orders.redeem(0, &code).await.is(200).text("id_token");
    let query = conclave::http::query::encode(&[("id_token_hint", &hint), ("post_logout_redirect_uri", BYE)]);
    let page = open(&mut browser, &format!("{}?{query}", company.page("logout"))).await;
    wiki.respond(&frames(&page)[0], &assertion, &Status::success());
    assert_eq!(follow(&mut browser, "GET", &next(&page), &[]).await.header("location"), Some(BYE));
}

#[tokio::test]
async fn a_double_click_reaches_the_other_applications_but_no_successor_of_a_deleted_one() {
    let company = Company::new().await;
    let (wiki, chat) = (company.service("wiki", json!({})).await, company.service("chat", json!({})).await);
    let (mut browser, at_wiki) = company.signed_in(&wiki).await;
    let at_chat = chat.assertion(&open(&mut browser, &chat.request("", "")).await);
    // The back button causes an assertion that the application rejects.
    open(&mut browser, &chat.request("", "")).await;

    company.client.get(1, path_of(&wiki.logout(&at_wiki))).await.is(303);
    let page = open(&mut browser, &wiki.logout(&at_wiki)).await;
    chat.respond(&frames(&page)[0], &at_chat, &Status::success());

    company.ask("DELETE", "/clients/chat").await.is(204);
    company.service("chat", json!({})).await;
    assert_eq!(
        wiki.logout_status(&follow(&mut browser, "GET", &wiki.logout(&at_wiki), &[]).await),
        ["Success"]
    );
}

#[tokio::test]
async fn an_openid_client_gets_its_back_channel_logout() {
    let (_cluster, company) = Company::with_outbound().await;
    let server = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let settings =
        json!({"backchannel_logout_uri": format!("https://{}/logout", server.local_addr().unwrap())});
    let orders = Application::of(&company.client, &company.account, settings).await;
    let wiki = company.service("wiki", json!({})).await;
    let (mut browser, assertion) = company.signed_in(&wiki).await;
    let code = code_in(&browser.go("GET", &orders.request(&[]), &[]).await.unwrap_err());
    orders.redeem(0, &code).await.is(200);

    company.client.get(0, path_of(&wiki.logout(&assertion))).await.is(303);
    tokio::time::timeout(TEST_TIMEOUT, server.accept()).await.unwrap().unwrap();
}

#[tokio::test]
async fn a_request_that_ends_nothing_succeeds_only_where_the_cookie_would_have_come_along() {
    let company = Company::new().await;
    let wiki = company.signing_service("wiki", json!({})).await;
    let xml = wiki.logout_xml(&company.signed_in(&wiki).await.1);
    let unsigned = testing::redirect(Kind::Request, &xml, &wiki.endpoint("logout"), Some("back&forth"), None);
    for (destination, status) in [("iframe", &["Responder", "RequestDenied"][..]), ("document", &["Success"])]
    {
        let mut reply = company.client.get(0, path_of(&unsigned)).await;
        while let Some(path) = reply.header("location").unwrap().strip_prefix(OPENID_BASE).map(str::to_owned)
        {
            reply = company.client.get(1, path).header("sec-fetch-dest", destination).await;
        }
        assert_eq!(wiki.logout_status(&reply), status);
    }
    company.rejection(&["logout request has no signature"]).await;
}
