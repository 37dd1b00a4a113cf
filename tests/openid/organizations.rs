//! Signing in to an organization. Its providers are tested in `providers/organizations.rs`, its emails in
//! `mails/organizations.rs`.

mod choice;
mod protocols;
mod sign_up;
mod tokens;

use serde_json::{Value, json};
use support::client::{Client, Reply};
use support::harness::{Account, PASSWORD, World};
use support::openid::{Application, code_in, set_address};
use support::tokens::claims;

use crate::mails::tab::Tab;

pub(super) const DENIED: &str = "You do not have access to this organization";
pub(super) const CHOOSE: &str = "Choose an organization";

/// A product with two customers. Ann is in Acme, Carla in Acme and Globex, and Sam in neither.
pub(super) struct Product {
    pub(super) client: Client,
    pub(super) account: Account,
    pub(super) application: Application,
    pub(super) acme: String,
    pub(super) globex: String,
}

impl Product {
    pub(super) async fn new(settings: Value) -> Self {
        let world = World::new();
        let account = world.account().await;
        set_address(&world, &account).await;
        Self::of(&world, account, settings).await
    }

    pub(super) async fn of(client: &Client, account: Account, settings: Value) -> Self {
        let application = Application::of(client, &account, settings).await;
        account.role(client, "editor", &["notes:read", "notes:write"]).await;
        account.role(client, "viewer", &["notes:read"]).await;
        let mut product =
            Self { client: client.clone(), account, application, acme: String::new(), globex: String::new() };
        product.send("PATCH", "/settings", json!({"organization_roles": ["editor", "viewer"]})).await.is(200);

        let create = async |slug: &str, name: &str| {
            product
                .send("POST", "/organizations", json!({"slug": slug, "name": name}))
                .await
                .is(201)
                .text("id")
        };
        (product.acme, product.globex) = (create("acme", "Acme").await, create("globex", "Globex").await);

        for (name, domain) in [("ann", "acme.test"), ("carla", "acme.test"), ("sam", "elsewhere.test")] {
            let user = json!({"name": name, "email": format!("{name}@{domain}"), "password": PASSWORD});
            product.send("POST", "/users", user).await.is(201);
        }
        product.set_member("acme", "ann", "viewer").await;
        product.set_member("acme", "carla", "editor").await;
        product.set_member("globex", "carla", "viewer").await;
        product
    }

    pub(super) async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.client, 0, method, path, body).await
    }

    pub(super) async fn get(&self, path: &str) -> Reply {
        self.account.ask(&self.client, 0, "GET", path).await
    }

    pub(super) async fn set_member(&self, organization: &str, user: &str, role: &str) {
        let path = format!("/organizations/{organization}/members/{user}");
        let reply = self.send("PUT", &path, json!({"roles": [role]})).await;
        assert!(reply.status < 300, "{reply:?}");
    }

    pub(super) async fn delete(&self, path: &str) {
        let reply = self.account.ask(&self.client, 0, "DELETE", path).await;
        assert!(reply.status < 300, "{reply:?}");
    }

    /// A new browser at the first page of an authorization request.
    pub(super) async fn begin(&self, parameters: &[(&str, &str)]) -> Tab {
        let mut tab = Tab::new(&self.client);
        tab.open(&self.application.request(parameters)).await;
        tab
    }

    /// The same after the user has entered the password.
    pub(super) async fn sign_in(&self, login: &str, parameters: &[(&str, &str)]) -> Tab {
        let mut tab = self.begin(parameters).await;
        tab.submit(&[("login", login), ("password", PASSWORD)]).await;
        tab
    }

    /// Redeems the code with which the browser has returned.
    pub(super) async fn redeem(&self, tab: &Tab) -> Reply {
        assert!(tab.page.is_empty(), "{}: {}", tab.url, tab.page);
        self.application.redeem(1, &code_in(&tab.url)).await.is(200)
    }

    /// The `org_name` in the ID token for that code.
    pub(super) async fn signed_in_to(&self, tab: &Tab) -> Value {
        claims(&self.redeem(tab).await.text("id_token"))["org_name"].clone()
    }
}

pub(super) fn required() -> Value {
    json!({"organizations": "required"})
}

fn organization_in(claims: &Value) -> Value {
    json!([claims["org_id"], claims["org_name"], claims["org_roles"]])
}
