//! A user who is signed in to the console, and the pages that they get.

use conclave::auth::kek::Kek;
use serde_json::json;

use crate::browser::{Browser, hidden};
use crate::client::Client;
use crate::harness::{Account, OPENID_BASE, PASSWORD, World};

/// Somebody who is signed in to the pages of an account.
pub struct Visitor {
    pub browser: Browser,
    pub account: String,
}

/// A page as it came.
pub struct Page {
    pub status: u16,
    /// Where it was found, after redirects.
    pub path: String,
    pub text: String,
}

impl Visitor {
    pub async fn sign_in(world: &World, account: &Account, login: &str) -> Self {
        let operator = Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
        world.put(0, "/v1/cluster/openid").by(&operator).json(&json!({"base": OPENID_BASE})).await.is(200);
        Self::enter(world, account, login).await
    }

    /// The same in a cluster that has an address.
    pub async fn enter(client: &Client, account: &Account, login: &str) -> Self {
        let mut visitor = Self { browser: Browser::new(client), account: account.id.clone() };
        let page = visitor.get("/me").await;
        let fields = hidden(&page.text);
        let mut form: Vec<(&str, &str)> =
            fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        form.extend([("login", login), ("password", PASSWORD)]);
        let page = visitor.send("POST", &format!("/oidc/{}/sign-in", account.id), &form).await;
        assert_eq!((page.status, page.path), (200, format!("/me/{}", account.id)), "{}", page.text);
        visitor
    }

    /// A page, by its path with or without the account: `/users` is `/console/{account}/users`, `/me` is `/me/{account}`.
    pub async fn get(&mut self, path: &str) -> Page {
        let path = self.full(path);
        self.send("GET", &path, &[]).await
    }

    /// Sends a form, and follows the redirect to the page that says what was done.
    pub async fn post(&mut self, path: &str, form: &[(&str, &str)]) -> Page {
        let path = self.full(path);
        self.send("POST", &path, form).await
    }

    fn full(&self, path: &str) -> String {
        let account = &self.account;
        if path.contains(account.as_str()) {
            return path.to_owned();
        }
        match path.strip_prefix("/me") {
            Some(rest) => format!("/me/{account}{rest}"),
            None => format!("/console/{account}{path}"),
        }
    }

    pub async fn send(&mut self, method: &str, path: &str, form: &[(&str, &str)]) -> Page {
        let mut path = path.to_owned();
        let mut reply = self.browser.send(method, &path, form).await;
        while let Some(location) = reply.header("location").map(str::to_owned) {
            path = location.strip_prefix(OPENID_BASE).unwrap_or(&location).to_owned();
            reply = self.browser.send("GET", &path, &[]).await;
        }
        let text = String::from_utf8(reply.body.to_vec()).unwrap();
        Page { status: reply.status, path, text }
    }
}

impl Page {
    /// The page, if it came well and has that text in it.
    #[track_caller]
    pub fn says(self, text: &str) -> Self {
        self.answers(200, text)
    }

    /// The same with another status.
    #[track_caller]
    pub fn answers(self, status: u16, text: &str) -> Self {
        assert!(
            self.status == status && self.text.contains(text),
            "{} without {text:?}: {}",
            self.status,
            self.text
        );
        self
    }

    /// The value of the first hidden field of that name.
    #[track_caller]
    pub fn field(&self, name: &str) -> String {
        let rest = self.text.split(&format!("type=\"hidden\" name=\"{name}\" value=\"")).nth(1);
        let value = rest.and_then(|rest| rest.split('"').next());
        value.unwrap_or_else(|| panic!("no {name}: {}", self.text)).to_owned()
    }
}
