//! Mails to users, and what the links in them do, each step at another node.

mod addresses;
mod app_passwords;
mod details;
mod dev;
mod factors;
mod first_passkeys;
mod invitations;
mod languages;
mod organizations;
mod passwords;
mod self_service;
mod sign_in;
mod smtp;
mod support;
pub(super) mod tab;
mod texts;
mod trouble;
mod way_back;

use std::ops::Deref;

use ::support::client::{Ask, Client, Reply};
use ::support::harness::sending::SENDING;
use ::support::harness::{Account, Member, OPENID_BASE, PASSWORD, eventually, unique};
use ::support::mailbox::Mailbox;
use conclave::dev::ParsedMail;
use conclave::http::query::encode;
use conclave::node::Node;
use serde_json::json;

/// A cluster that sends mails, as one story sees it.
struct Post {
    client: Client,
    mailbox: Mailbox,
}

impl Deref for Post {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.client
    }
}

impl Post {
    fn new() -> Self {
        let nodes = SENDING.nodes.iter().map(Node::http_address).collect();
        Self { client: Client::new(nodes), mailbox: SENDING.mailbox.clone() }
    }

    /// A user with an address, signed in.
    async fn user(&self, account: &Account, name: &str) -> (Member, String) {
        let email = address(name);
        let body = json!({"name": name, "email": email, "password": PASSWORD});
        account.send(self, 0, "POST", "/users", body).await.is(201);
        (account.member(self, name).await, email)
    }

    /// The mails that somebody got, the oldest first.
    fn letters(&self, to: &str) -> Vec<ParsedMail> {
        let all = self.mailbox.mails().into_iter().map(|(_, mail)| ParsedMail::read(mail.as_bytes()));
        all.filter(|letter| letter.to == to).collect()
    }

    /// Waits for a mail to somebody with this in its subject.
    async fn letter(&self, to: &str, subject: &str) -> ParsedMail {
        let is_it = |letter: &ParsedMail| letter.subject.contains(subject);
        eventually(&format!("{subject} to {to}"), async || self.letters(to).into_iter().find(is_it)).await
    }

    /// Sends a form of our pages.
    fn form(&self, node: usize, path: &str, fields: &[(&str, &str)]) -> Ask {
        let ask = self.post(node, path).header("content-type", "application/x-www-form-urlencoded");
        ask.header("origin", OPENID_BASE).body(encode(fields))
    }

    /// Sends the form of the page that a link leads to.
    fn use_link(&self, node: usize, link: &str, step: &str, typed: &[(&str, &str)]) -> Ask {
        let (path, token) = link.split_once("?t=").unwrap();
        self.form(node, path, &[&[("t", token), ("step", step)][..], typed].concat())
    }

    /// Opens a link as programs do that look for viruses, and gives its page.
    async fn open_often(&self, link: &str) -> String {
        for node in 0..5 {
            self.ask(node, "HEAD", link).await.is(200);
            self.get(node, link).await.is(200);
        }
        text(&self.get(0, link).await)
    }
}

/// An address that nobody else has.
fn address(name: &str) -> String {
    format!("{name}-{}@stories.test", unique())
}

/// The link in a mail, as a path: it leads to the address that the cluster was told, or there is none.
fn link_in(letter: &ParsedMail) -> String {
    let mut links = letter.text.lines().filter_map(|line| line.strip_prefix(OPENID_BASE));
    links.find(|path| path.contains("/link?t=")).unwrap_or_else(|| panic!("{}", letter.text)).to_owned()
}

fn text(reply: &Reply) -> String {
    String::from_utf8_lossy(&reply.body).into_owned()
}
