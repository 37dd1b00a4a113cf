//! What links in mails open, against the document.

use std::time::Duration;

use serde_json::{Value, json};
use support::mailbox::Mailbox;
use tokio::time::{interval, timeout};

use super::{Asker, IN, as_operator};

/// Somebody is invited, changes address, takes that back, signs in by mail and forgets the password.
pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    let (mailbox, token) = (Mailbox::open().await, asker.token.clone());
    asker.example_of(&at("POST ../password-reset"), &[], 409).await;
    asker.example_of("POST /v1/password-reset", &[], 409).await;
    as_operator(asker);
    asker.ask("POST /v1/cluster/accounts/{account}/password-link", &[], None, 201).await;
    let server = json!({"url": mailbox.url(), "from": "login@example.com"});
    asker.ask("PUT /v1/cluster/mail", &[], Some(server), 200).await;
    asker.token.clone_from(&token);

    let mut post = Post { mailbox, read: 0 };
    let sent = asker.example_of(&at("POST ../invitations"), &[], 201).await;
    let listed = asker.ask(&at("GET ../invitations"), &[], None, 200).await;
    assert_eq!(listed["items"], sent["items"]);
    let names = &[("invitation", sent["items"][1]["id"].as_str().unwrap()), ("user", "ann")];
    asker.ask(&at("DELETE ../invitations/{invitation}"), names, None, 204).await;
    let accepted = post.use_link(asker, "ann@example.com", "POST ../invitations/accept", 201).await;
    asker.example_of(&at("POST ../invitations"), &[], 409).await;

    asker.ask(&at("POST ../users/{user}/password-link"), names, None, 201).await;
    // Only a user's own change can be undone.
    let login = json!({"login": "ann@example.com", "password": accepted["password"]});
    let own = asker.ask(&at("POST ../sign-in"), &[], Some(login), 200).await;
    own["access_token"].as_str().unwrap().clone_into(&mut asker.token);
    asker.example_of(&at("PUT ../users/{user}/email"), names, 202).await;
    asker.token.clone_from(&token);
    post.use_link(asker, "grace@example.com", "POST ../email/confirm", 204).await;
    let user = asker.ask(&at("GET ../users/{user}"), names, None, 200).await;
    assert_eq!((&user["email"], &user["email_verified"]), (&json!("grace@example.com"), &json!(true)));
    asker.example_of(&at("POST ../users/{user}/email/verify"), names, 204).await;
    post.use_link(asker, "ann@example.com", "POST ../email/undo", 204).await;
    asker.example_of(&at("POST ../users/{user}/email/verify"), names, 400).await;

    asker.ask(&at("PATCH ../settings"), &[], Some(json!({"sign_in_by_mail": true})), 200).await;
    let begun = asker.ask(&at("POST ../sign-in/email"), &[], Some(json!({"login": "ann"})), 202).await;
    let body = json!({"flow": begun["flow"], "code": post.next("ann@example.com", code_in).await});
    asker.ask(&at("POST ../sign-in/email/code"), &[], Some(body), 200).await;

    asker.ask(&at("POST ../password-reset"), &[], Some(json!({"login": "ann"})), 202).await;
    let used = post.use_link(asker, "ann@example.com", "POST ../password-reset/complete", 204).await;
    asker.ask(&at("POST ../password-reset/complete"), &[], Some(used), 410).await;
    asker.ask(&at("GET ../users/{user}/credential-authors"), names, None, 200).await;
    asker.ask(&at("POST ../users/{user}/confirm-credentials"), names, None, 204).await;
    let owner = json!({"email": "ann@example.com"});
    let recovered = asker.ask(&at("POST ../users/{user}/recover"), names, Some(owner), 200).await;
    assert_eq!(recovered["password_state"], "link_sent");
    as_operator(asker);
    asker.ask("DELETE /v1/cluster/mail", &[], None, 200).await;
    asker.token = token;
}

/// Mails that came, and how many of them were read.
struct Post {
    mailbox: Mailbox,
    read: usize,
}

impl Post {
    /// Sends the example of a route with what stands in the next link to that address, and gives what was sent.
    async fn use_link(&mut self, asker: &mut Asker<'_>, to: &str, route: &str, status: u16) -> Value {
        let route = route.replace("..", IN);
        let mut body = asker.example(&route).unwrap();
        body["token"] = json!(self.next(to, link_in).await);
        asker.ask(&route, &[], Some(body.clone()), status).await;
        body
    }

    /// What is found in the next mail to that address that has it.
    async fn next(&mut self, to: &str, find: fn(&str, &str) -> Option<String>) -> String {
        let waiting = async {
            let mut ticks = interval(Duration::from_millis(50));
            loop {
                ticks.tick().await;
                let mails = self.mailbox.mails();
                let new = mails.iter().enumerate().skip(self.read);
                let mut found = new.filter_map(|(place, (_, mail))| Some((place, find(mail, to)?)));
                if let Some(found) = found.next() {
                    return found;
                }
            }
        };
        let (place, found) = timeout(Duration::from_secs(20), waiting).await.expect("no mail comes");
        self.read = place + 1;
        found
    }
}

/// The code in a mail to that address by which somebody signs in.
fn code_in(mail: &str, to: &str) -> Option<String> {
    mail.lines().find(|line| *line == format!("To: {to}"))?;
    let is_code = |line: &&str| line.len() == 8 && line.bytes().all(|byte| byte.is_ascii_digit());
    mail.lines().find(is_code).map(str::to_owned)
}

/// What stands in the link of a mail to that address.
fn link_in(mail: &str, to: &str) -> Option<String> {
    mail.lines().find(|line| *line == format!("To: {to}"))?;
    // Long lines are broken in mails.
    let text = mail.replace("=\r\n", "").replace("=3D", "=");
    let (_, token) = text.split_once("/link?t=")?;
    Some(token.chars().take_while(|c| c.is_ascii_alphanumeric() || "-_".contains(*c)).collect())
}
