//! Email: deliveries, templates, the support address, and the SMTP server.

use conclave::node::Node;
use serde_json::json;
use support::client::Client;
use support::console::Visitor;
use support::harness::sending::{SENDING, send_mails_to};
use support::harness::{Account, Own, World, eventually, free_address};
use support::mailbox::Mailbox;
use support::phone::Phone;

use crate::cluster::{admin, enter, token};

const INVITATION: &str = "/mail/texts/invitation/en";

fn sending() -> Client {
    Client::new(SENDING.nodes.iter().map(Node::http_address).collect())
}

#[tokio::test]
async fn a_mail_that_nobody_takes_is_seen_and_sent_again() {
    let own = Own::start(1, "").await;
    send_mails_to(&own.nodes[0], &format!("smtp+plain://{}", free_address())).await;
    let account = Account::open(&own).await;
    let mut ada = Visitor::enter(&own, &account, &account.email).await;
    ada.get("/mail").await.says("No recent emails");
    ada.post("/mail/test", &[("language", "de")]).await.says("The test email");
    let waiting = eventually("a mail that waits", async || {
        let page = ada.get("/mail?missing=true").await;
        page.text.contains("Retrying").then_some(page)
    });
    let page = waiting.await.says("r...@stories.test");
    let mail = page.text.split("name=\"mail\" value=\"").nth(1).unwrap().split('"').next().unwrap();

    let mailbox = Mailbox::open().await;
    send_mails_to(&own.nodes[0], &mailbox.url()).await;
    ada.post("/mail/retry", &[("mail", mail)]).await.says("queued again");
    let sent = eventually("a mail that is sent", async || {
        let page = ada.get("/mail").await;
        page.text.contains(">Sent</span>").then_some(page)
    });
    sent.await.says("2.0.0 taken");
    ada.get("/mail?missing=true").await.says("All emails were delivered");
    assert_eq!(mailbox.mails().len(), 1);
    assert!(mailbox.mails()[0].1.contains("Das ist ein Test"));
}

#[tokio::test]
async fn a_text_is_looked_at_saved_and_taken_back() {
    let client = sending();
    let account = Account::open(&client).await;
    let mut ada = Visitor::enter(&client, &account, &account.email).await;
    let mut eve = Visitor::enter(&client, &account, &account.email).await;
    ada.get("/mail?tab=templates").await.says("somebody is invited").says(INVITATION);
    let page = ada.get(INVITATION).await.says("<code>{{link}}</code>");
    let seen = page.field("revision");
    let typed = |body, revision| [("subject", "Come to {{site}}"), ("text", body), ("revision", revision)];
    let wrong = ada.post(INVITATION, &typed("Join {{team}}!", &seen)).await;
    wrong.answers(422, "unknown: {{team}}; missing: {{link}}").answers(422, "Join {{team}}!</textarea>");

    let good = typed("<b>Hi</b>\r\n{{link}}\r\nSee you", &seen);
    let path = format!("/console/{}{INVITATION}/preview", account.id);
    let preview = ada.browser.send("POST", &path, &good).await.is(200);
    let policy = preview.header("content-security-policy").unwrap();
    assert!(policy.starts_with("sandbox; default-src 'none'"), "{policy}");
    let html = String::from_utf8_lossy(&preview.body);
    assert!(html.contains("See you") && !html.contains("<b>"), "{html}");
    let wrong = ada.browser.send("POST", &path, &typed("<i>{{team}}", &seen)).await.is(422);
    assert!(String::from_utf8_lossy(&wrong.body).contains("missing: {{link}}"));
    let stored = ada.browser.send("GET", &path, &[]).await.is(200);
    assert!(String::from_utf8_lossy(&stored.body).contains("You are invited"));
    // A text goes to a confirmed address only.
    let refused = ada.post(&format!("{INVITATION}/try"), &good).await;
    refused.answers(422, "verify yours first").answers(422, "See you</textarea>");

    let saved = ada.post(INVITATION, &good).await.says("The template was saved");
    ada.get("/mail/texts/invitation/fr").await.says("get your custom template in English");
    let own = account.ask(&client, 1, "GET", INVITATION).await.is(200).json;
    assert_eq!(own["text"], json!("<b>Hi</b>\n{{link}}\nSee you"));
    let both = eve.post(INVITATION, &typed("Ho!\n{{link}}", &seen)).await.answers(412, "Save mine");
    both.answers(412, "Saved meanwhile").answers(412, "Ho!\n{{link}}</textarea>");
    let undo = [("revision", saved.field("revision"))];
    let undo = undo.each_ref().map(|(name, value)| (*name, value.as_str()));
    let restore = format!("{INVITATION}/restore");
    ada.post(&restore, &undo).await.says("The previous template was restored");
    let own = account.ask(&client, 2, "GET", INVITATION).await.is(200).json;
    assert_eq!(own["is_built_in"], true);

    ada.post(INVITATION, &typed("Hi\n{{link}}", "0")).await.says("Reset to built-in");
    ada.post(&restore, &undo).await.answers(412, "Somebody else has changed this template since");
    let reset =
        ada.post(&format!("{INVITATION}/reset"), &[]).await.says("The built-in template was restored");
    ada.post(&restore, &[("revision", &reset.field("revision"))]).await.says("Hi\n{{link}}</textarea>");
}

#[tokio::test]
async fn a_support_address_is_requested_and_removed() {
    let client = sending();
    let account = Account::open(&client).await;
    let mut ada = Visitor::enter(&client, &account, &account.email).await;
    let wrong = ada.post("/mail/support", &[("email", "a/b@stories.test"), ("language", "fr")]).await;
    assert!(wrong.text.contains("lang=\"fr\" selected"), "{}", wrong.text);
    wrong.answers(422, "only letters, digits").answers(422, "value=\"a/b@stories.test\"");
    ada.post("/mail/support", &[("email", " help@stories.test ")])
        .await
        .says("was sent to help@stories.test")
        .says("Pending");
    ada.get("/mail/support/remove").await.says("Remove the support address?");
    assert!(!ada.post("/mail/support/remove", &[]).await.says("was removed").text.contains("Pending"));
}

#[tokio::test]
async fn an_operator_sets_the_mail_server() {
    const SERVER: &str = "/console/cluster/mail";
    let own = Own::start(1, "").await;
    let operator = token(&own.data(0).with_file_name("conclave.kek"));
    // The first administrator of a new cluster operates it.
    let account = admin(&own, &operator).await;
    let (mut visitor, _) = enter(&own, &account, None).await;
    visitor.send("GET", SERVER, &[]).await.says("No emails are sent yet").says("Set up MFA first");
    let phone = Phone::enrol(&own, &account, &account.token).await;
    let (mut visitor, _) = enter(&own, &account, Some(&phone)).await;
    visitor.get("/mail").await.says("Set up SMTP");

    let mailbox = Mailbox::open().await;
    let url = mailbox.url();
    let form = |from| [("url", url.as_str()), ("from", from)];
    let wrong = visitor.send("POST", SERVER, &form("nobody")).await;
    wrong.answers(422, "a sender looks like").answers(422, "value=\"nobody\"");
    let saved = visitor.send("POST", SERVER, &form("Example <login@stories.test>")).await;
    saved.says("The connection to the SMTP server works").says("Sent in 24 hours");
    visitor
        .send("GET", &format!("{SERVER}?provider=microsoft"), &[])
        .await
        .says("smtp.office365.com")
        .says("login@stories.test");
    let oauth =
        [("user", "id@stories.test"), ("oauth_token_url", "login"), ("oauth_client_secret", "s3cret")];
    let wrong = visitor.send("POST", SERVER, &[&form("id@stories.test")[..], &oauth].concat()).await;
    assert!(!wrong.answers(422, "a token URL looks like").text.contains("s3cret"));
    account.send(&own, 0, "PATCH", "/users/me", json!({"email": "ops@stories.test"})).await.is(200);
    visitor.send("POST", &format!("{SERVER}/test"), &[]).await.says("test email");
    let is_test = |(_, mail): &(usize, String)| mail.contains("This is a test");
    eventually("the test email", async || mailbox.mails().into_iter().find(is_test)).await;
    let log = visitor.send("GET", "/console/cluster/audit?action=operator.order", &[]).await;
    log.says("set the SMTP server");
    let remove = format!("{SERVER}/remove");
    visitor.send("GET", &remove, &[]).await.says("Remove the SMTP server?");
    visitor
        .send("POST", &remove, &[])
        .await
        .says("The SMTP server was removed")
        .says("No emails are sent yet");
}

#[tokio::test]
async fn mails_are_for_those_who_may_see_users() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ben", &[]).await;
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!ben.get("/me").await.text.contains("/mail\""));
    ben.get("/mail").await.answers(403, "iam:users:read");
    ben.post("/mail/support", &[("email", "a@b")]).await.answers(403, "iam:settings:write");
    ben.get(&format!("{INVITATION}/preview")).await.answers(403, "iam:settings:read");
    ben.get(INVITATION).await.answers(403, "iam:settings:read");
    ben.post(INVITATION, &[("subject", "Hi"), ("body", "Hi")]).await.answers(403, "iam:settings:write");
    ben.post("/mail/retry", &[("mail", "1-0")]).await.answers(403, "iam:users:write");
}

#[tokio::test]
async fn the_page_of_a_new_user_names_the_pending_link_and_the_end_date() {
    let own = Own::start(1, "").await;
    send_mails_to(&own.nodes[0], &format!("smtp+plain://{}", free_address())).await;
    let account = Account::open(&own).await;
    let mut ada = Visitor::enter(&own, &account, &account.email).await;

    let ida = [("email", "ida@x.example"), ("sign_in", "link"), ("expires_at", "2099-03-31")];
    let page = ada.post("/new-user", &ida).await.says("The link for ida@x.example expires");
    assert!(!page.says("user’s end date is").says("Send a new link").text.contains("Reset password"));
}
