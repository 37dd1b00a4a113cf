//! The console, as a browser without JavaScript sees it, each request at another node.

mod application_access;
mod application_groups;
mod applications;
mod audit;
mod bindings;
mod branding;
mod bulk;
mod check;
mod claims;
mod cluster;
mod coverage;
mod delegation;
mod deletion;
mod directories;
mod effective_access;
mod end_dates;
mod federated_credentials;
mod form;
mod forward_auth;
mod groups;
mod idle;
mod imports;
mod input;
mod invitations;
mod mail;
mod me;
mod offboarding;
mod overview;
mod pickers;
mod preview;
mod providers;
mod provisioning;
mod recipes;
mod resources;
mod roles;
mod saml;
mod saml_providers;
mod services;
mod settings;
mod setup;
mod start;
mod statistics;
mod user;
mod users;
mod webhooks;

use conclave::auth::kek::Kek;
use serde_json::json;

use crate::client::Client;
use crate::harness::{Account, OPENID_BASE, PASSWORD, World};
use crate::openid::{Browser, hidden};

/// Somebody who is signed in to the pages of an account.
pub(crate) struct Visitor {
    pub(crate) browser: Browser,
    pub(crate) account: String,
}

/// A page as it came.
pub(crate) struct Page {
    pub(crate) status: u16,
    /// Where it was found, after redirects.
    pub(crate) path: String,
    pub(crate) text: String,
}

impl Visitor {
    pub(crate) async fn sign_in(world: &World, account: &Account, login: &str) -> Self {
        let operator = Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
        world.put(0, "/v1/cluster/openid").by(&operator).json(&json!({"base": OPENID_BASE})).await.is(200);
        Self::enter(world, account, login).await
    }

    /// The same in a cluster that has an address.
    pub(crate) async fn enter(client: &Client, account: &Account, login: &str) -> Self {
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
    pub(crate) async fn get(&mut self, path: &str) -> Page {
        let path = self.full(path);
        self.send("GET", &path, &[]).await
    }

    /// Sends a form, and follows the redirect to the page that says what was done.
    pub(crate) async fn post(&mut self, path: &str, form: &[(&str, &str)]) -> Page {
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

    async fn send(&mut self, method: &str, path: &str, form: &[(&str, &str)]) -> Page {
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
    pub(crate) fn says(self, text: &str) -> Self {
        self.answers(200, text)
    }

    /// The same with another status.
    #[track_caller]
    pub(crate) fn answers(self, status: u16, text: &str) -> Self {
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
    pub(crate) fn field(&self, name: &str) -> String {
        let rest = self.text.split(&format!("type=\"hidden\" name=\"{name}\" value=\"")).nth(1);
        let value = rest.and_then(|rest| rest.split('"').next());
        value.unwrap_or_else(|| panic!("no {name}: {}", self.text)).to_owned()
    }
}
