//! Organizations: their settings, and who may see and change them.

mod audit;
mod connections;
mod invitations;
mod members;

use serde_json::{Value, json};
use support::client::{Ask, Client, Reply};
use support::harness::{Account, Member, PASSWORD, World};

/// An account that offers the roles `editor` and `viewer`, with Acme and Globex.
struct Product {
    client: Client,
    account: Account,
    acme: String,
}

impl Product {
    async fn new() -> Self {
        Self::on(&World::new()).await
    }

    async fn on(client: &Client) -> Self {
        let account = Account::open(client).await;
        account.role(client, "editor", &["document:read", "document:write"]).await;
        account.role(client, "viewer", &["document:read"]).await;
        let settings = json!({"organization_roles": ["editor", "viewer"]});
        account.send(client, 0, "PATCH", "/settings", settings).await.is(200);

        let create = async |slug: &str, name: &str| {
            let body = json!({"slug": slug, "name": name});
            account.send(client, 0, "POST", "/organizations", body).await.is(201).text("id")
        };
        let acme = create("acme", "Acme").await;
        create("globex", "Globex").await;
        Self { client: client.clone(), account, acme }
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.client, 0, method, path, body).await
    }

    async fn ask(&self, method: &str, path: &str) -> Reply {
        self.account.ask(&self.client, 1, method, path).await
    }

    fn ask_as(&self, who: &Member, method: &str, path: &str) -> Ask {
        self.client.ask(2, method, self.account.at(path)).by(&who.token)
    }

    /// A signed-in user with the address `NAME@people.test`.
    async fn user(&self, name: &str) -> Member {
        let body = json!({"name": name, "email": format!("{name}@people.test"), "password": PASSWORD});
        self.send("POST", "/users", body).await.is(201);
        self.account.member(&self.client, name).await
    }

    async fn member(&self, organization: &str, name: &str, grant: Value) -> Member {
        let user = self.user(name).await;
        self.send("PUT", &format!("/organizations/{organization}/members/{name}"), grant).await.is(200);
        user
    }

    async fn administrator(&self, organization: &str, name: &str) -> Member {
        self.member(organization, name, json!({"administrator": true})).await
    }

    async fn slugs_of(&self, who: &Member) -> Vec<String> {
        let mut slugs = column(&self.ask_as(who, "GET", "/users/me/organizations").await.is(200), "slug");
        slugs.sort();
        slugs
    }
}

fn column(page: &Reply, field: &str) -> Vec<String> {
    page.items().iter().map(|item| item[field].as_str().unwrap().to_owned()).collect()
}

#[track_caller]
fn is_invalid(reply: Reply, field: &str) {
    assert_eq!(reply.is(400).json["field"], field);
}

#[tokio::test]
async fn an_organization_is_found_by_id_and_slug_and_its_slug_is_never_reused() {
    let product = Product::new().await;
    let new = json!({"slug": "initech", "name": "Initech", "require": "aal2", "attributes": {"plan": "pro"}});
    let created = product.send("POST", "/organizations", new.clone()).await.is(201);
    let path = format!("/organizations/{}", created.text("id"));
    assert_eq!(created.header("location"), Some(product.account.at(&path).as_str()));
    assert_eq!(
        (&created.json["require"], &created.json["attributes"]),
        (&new["require"], &new["attributes"])
    );
    assert_eq!(product.ask("GET", "/organizations/initech").await.is(200).json, created.json);
    product.send("POST", "/organizations", new.clone()).await.says(409, "slug_taken");

    let patch = |body: Value| {
        product.account.ask(&product.client, 1, "PATCH", &path).header("if-match", &created.tag()).json(&body)
    };
    let changed = patch(json!({"name": "Initrode", "require": null, "attributes": null})).await.is(200);
    assert_eq!((changed.text("require").as_str(), &changed.json["attributes"]), ("aal1", &json!({})));
    patch(json!({"name": "Lost update"})).await.says(412, "precondition_failed");
    is_invalid(product.send("PATCH", &path, json!({"slug": "other"})).await, "slug");

    product.ask("DELETE", &path).await.is(204);
    product.ask("GET", &path).await.says(404, "not_found");
    product.send("POST", "/organizations", new).await.says(409, "slug_taken");
}

#[tokio::test]
async fn invalid_settings_name_their_field() {
    let product = Product::new().await;
    for slug in ["", "Acme", "a b", "a/b", product.acme.as_str()] {
        is_invalid(product.send("POST", "/organizations", json!({"slug": slug, "name": "A"})).await, "slug");
    }
    is_invalid(product.send("POST", "/organizations", json!({"slug": "new", "name": ""})).await, "name");
    is_invalid(product.send("PATCH", "/organizations/acme", json!({"require": "aal9"})).await, "require");

    product.account.role(&product.client, "support", &["iam:users:read"]).await;
    for role in ["support", "missing"] {
        is_invalid(
            product.send("PATCH", "/settings", json!({"organization_roles": [role]})).await,
            "organization_roles",
        );
    }
    let widened = product.send("PATCH", "/roles/editor", json!({"permissions": ["iam:users:read"]})).await;
    assert!((400..500).contains(&widened.status), "{}", widened.json);
}

#[tokio::test]
async fn the_list_is_ordered_by_slug_and_has_pages_and_a_prefix() {
    let product = Product::new().await;
    for slug in ["acme-eu", "acme-us"] {
        product.send("POST", "/organizations", json!({"slug": slug, "name": "Acme"})).await.is(201);
    }

    let all = product.ask("GET", "/organizations").await.is(200);
    assert_eq!(column(&all, "slug"), ["acme", "acme-eu", "acme-us", "globex"]);
    let first = product.ask("GET", "/organizations?prefix=Acme&limit=2").await.is(200);
    assert_eq!(column(&first, "slug"), ["acme", "acme-eu"]);
    let rest = product
        .ask("GET", &format!("/organizations?prefix=acme&cursor={}", first.text("next")))
        .await
        .is(200);
    assert_eq!((column(&rest, "slug"), rest.json.get("next")), (vec!["acme-us".to_owned()], None));
    assert!(product.ask("GET", "/groups").await.is(200).items().is_empty());
}

#[tokio::test]
async fn only_staff_and_its_own_administrators_find_an_organization() {
    let product = Product::new().await;
    let own = product.administrator("acme", "ada").await;
    let other = product.administrator("globex", "gil").await;
    let member = product.member("acme", "max", json!({"roles": ["editor"]})).await;
    product.account.role(&product.client, "auditor", &["iam:organizations:read"]).await;
    let auditor = product.account.user(&product.client, "auditor", &["auditor"]).await;

    let missing = product.ask_as(&other, "GET", "/organizations/nothing").await.is(404).body_but_request_id();
    for below in [
        "",
        "/roles",
        "/members",
        "/groups",
        "/invitations",
        "/domains",
        "/identity-providers",
        "/directories",
        "/audit",
    ] {
        let path = format!("/organizations/acme{below}");
        for allowed in [&own, &auditor] {
            product.ask_as(allowed, "GET", &path).await.is(200);
        }
        for denied in [&other, &member] {
            assert_eq!(product.ask_as(denied, "GET", &path).await.is(404).body_but_request_id(), missing);
        }
    }

    let rename =
        |who| product.ask_as(who, "PATCH", "/organizations/acme").json(&json!({"name": "Acme Inc."}));
    rename(&own).await.is(200);
    rename(&auditor).await.is(403);
    assert_eq!(rename(&other).await.is(404).body_but_request_id(), missing);
}

#[tokio::test]
async fn an_administrator_of_an_organization_administers_nothing_of_the_account() {
    let product = Product::new().await;
    let ada = product.administrator("acme", "ada").await;

    for path in ["/organizations", "/users", "/groups", "/roles", "/settings", "/audit"] {
        product.ask_as(&ada, "GET", path).await.is(403);
    }
    product.ask_as(&ada, "POST", "/organizations").json(&json!({"slug": "own", "name": "Own"})).await.is(403);
    for change in [json!({"attributes": {"plan": "enterprise"}}), json!({"max_members": 5000})] {
        product.ask_as(&ada, "PATCH", "/organizations/acme").json(&change).await.is(403);
    }
}
