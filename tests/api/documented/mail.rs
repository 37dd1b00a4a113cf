//! Mails against the document, with a server on this machine that takes them.

use std::time::Duration;

use serde_json::{Value, json};
use support::harness::free_address;
use support::mailbox::Mailbox;
use tokio::time::{interval, timeout};

use super::{Asker, IN, as_operator};

/// A mail that is refused, and taken when it is tried again.
pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", &format!("{IN}/mail"));
    let (mailbox, token) = (Mailbox::open().await, asker.token.clone());
    asker.ask(&at("POST ../test"), &[], None, 409).await;
    as_operator(asker);
    // Whoever sets a server that is not there hears of it at once.
    let nobody = free_address().to_string();
    let server = json!({"url": format!("smtp+plain://{nobody}"), "from": "login@example.com"});
    let set = asker.ask("PUT /v1/cluster/mail", &[], Some(server), 200).await;
    assert!(set["answer"].as_str().is_some_and(|answer| answer.starts_with(&nobody)), "{set}");
    let server = json!({"url": mailbox.url(), "from": "Example <login@example.com>"});
    let set = asker.ask("PUT /v1/cluster/mail", &[], Some(server), 200).await;
    assert_eq!((&set["server"]["url"], &set["is_sending"]), (&json!(mailbox.url()), &json!(true)));
    assert_eq!(set.get("answer"), None, "{set}");
    asker.token.clone_from(&token);
    mailbox.answer_next("550 5.7.1 not today");
    let mail = asker.example_of(&at("POST ../test"), &[], 200).await;
    let failed = ended(asker, "failed").await;
    assert_eq!((&failed["id"], &failed["answer"]), (&mail["id"], &json!("550 5.7.1 not today")));
    let names = &[("mail", mail["id"].as_str().unwrap())];
    asker.ask(&at("POST ../{mail}/retry"), names, None, 200).await;
    let sent = ended(asker, "sent").await;
    assert!(sent["answer"].as_str().unwrap().starts_with("250 "), "{sent}");
    let mails = mailbox.mails();
    assert_eq!(mails.len(), 1, "{mails:?}");
    texts(asker).await;
    let pending = asker.example_of(&at("PUT ../support"), &[], 200).await;
    assert_eq!(asker.ask(&at("GET ../support"), &[], None, 200).await, pending);
    ended(asker, "sent").await;
    assert_eq!(asker.ask(&at("DELETE ../support"), &[], None, 200).await, json!({}));
    let (_, text) = &mails[0];
    for part in ["From: Example <login@example.com>\r\n", "Auto-Submitted: auto-generated\r\n", "a test"] {
        assert!(text.contains(part), "{part} in {text}");
    }
    as_operator(asker);
    let status = asker.ask("GET /v1/cluster/mail", &[], None, 200).await;
    assert_eq!((&status["sent"], &status["queued"]), (&json!(2), &json!(0)), "{status}");
    asker.ask("DELETE /v1/cluster/mail", &[], None, 200).await;
    asker.token = token;
}

async fn texts(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", &format!("{IN}/mail/texts/{{kind}}/{{language}}"));
    let names = &[("kind", "invitation"), ("language", "en")];
    let changed = asker.example_of(&at("PUT .."), names, 200).await;
    assert_eq!(asker.ask(&at("GET .."), names, None, 200).await, changed);
    asker.example_of(&at("POST ../preview"), names, 200).await;
    assert_eq!(asker.ask(&at("DELETE .."), names, None, 200).await["is_built_in"], true);
}

/// The newest mail, once that has become of it.
async fn ended(asker: &mut Asker<'_>, state: &str) -> Value {
    let waiting = async {
        let mut ticks = interval(Duration::from_millis(50));
        loop {
            ticks.tick().await;
            let mails = asker.ask(&format!("GET {IN}/mail"), &[], None, 200).await;
            if mails["items"][0]["state"] == state {
                return mails["items"][0].clone();
            }
        }
    };
    timeout(Duration::from_secs(20), waiting).await.expect("the mail stays on its way")
}
