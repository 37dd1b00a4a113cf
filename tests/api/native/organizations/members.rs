//! Members and their roles, with end dates, access reviews and AuthZEN.

use std::sync::Arc;
use std::time::Duration;

use conclave::clock::{Clock, LogTime, SystemClock, rfc3339};
use conclave::telemetry::Metrics;
use serde_json::json;
use support::client::Client;
use support::clock::Forward;
use support::harness::{Member, Prepared, eventually, is_serving};
use support::nodes::start_node_by;

use super::{Product, column, is_invalid};

async fn may(product: &Product, who: &Member, action: &str, document: &str) -> bool {
    let question = json!({
        "subject": {"type": "user", "id": who.id},
        "action": {"name": action},
        "resource": {"type": "document", "id": document},
    });
    let ask = product.client.post(2, "/access/v1/evaluation").by(&product.account.token);
    ask.json(&question).await.is(200).json["decision"] == true
}

#[tokio::test]
async fn an_administrator_assigns_the_roles_on_offer_to_members_only() {
    let product = Product::new().await;
    let ada = product.administrator("acme", "ada").await;
    let max = product.member("acme", "max", json!({})).await;
    let outsider = product.user("olga").await;
    product.account.role(&product.client, "internal", &["billing:write"]).await;
    let put = |user: &str, body| {
        product.ask_as(&ada, "PUT", &format!("/organizations/acme/members/{user}")).json(&body)
    };

    let changed = put("max@people.test", json!({"roles": ["editor"]})).await.is(200);
    assert_eq!((changed.text("id"), &changed.json["effective_roles"]), (max.id.clone(), &json!(["editor"])));
    is_invalid(put(&max.id, json!({"roles": ["internal"]})).await, "roles");

    // She must not learn who has a user in the account.
    let unknown = put("nobody@people.test", json!({})).await.is(404).body_but_request_id();
    for known in ["olga@people.test", outsider.id.as_str()] {
        assert_eq!(put(known, json!({})).await.is(404).body_but_request_id(), unknown);
        let shown = product.ask_as(&ada, "GET", &format!("/organizations/acme/members/{known}")).await;
        assert_eq!(shown.is(404).body_but_request_id(), unknown);
    }

    let first = product.ask_as(&ada, "GET", "/organizations/acme/members?limit=1").await.is(200);
    let rest = product
        .ask("GET", &format!("/organizations/acme/members?cursor={}", first.text("next")))
        .await
        .is(200);
    let mut emails = [column(&first, "email"), column(&rest, "email")].concat();
    emails.sort();
    assert_eq!(emails, ["ada@people.test", "max@people.test"]);

    let own = product.ask_as(&max, "GET", "/users/me/organizations").await.is(200);
    assert_eq!(own.items()[0]["roles"], json!(["editor"]));
    product.ask_as(&ada, "GET", "/users/max/organizations").await.is(403);
    assert!(product.ask("GET", "/users/max/roles").await.is(200).items().is_empty());
}

#[tokio::test]
async fn the_last_administrator_cannot_leave() {
    let product = Product::new().await;
    let ada = product.administrator("acme", "ada").await;
    let me = "/organizations/acme/members/me";

    product.ask_as(&ada, "DELETE", me).await.says(409, "would_lock_out");
    product.ask_as(&ada, "PUT", me).json(&json!({"administrator": false})).await.says(409, "would_lock_out");

    product.administrator("acme", "bea").await;
    product.ask_as(&ada, "DELETE", me).await.is(204);
    product.ask_as(&ada, "GET", "/organizations/acme").await.is(404);
}

#[tokio::test]
async fn leaving_ends_the_roles_on_resources_below_the_organization_for_good() {
    let product = Product::new().await;
    let max = product.member("acme", "max", json!({"roles": ["viewer"]})).await;
    let globex = product.ask("GET", "/organizations/globex").await.is(200).text("id");
    for (document, organization) in [("plan", &product.acme), ("secret", &globex)] {
        let parents = json!({"parents": [{"type": "organization", "id": organization}]});
        product.send("PUT", &format!("/resources/document/{document}"), parents).await.is(200);
    }
    let binding = json!({"principal": "users/max", "role": "editor", "on": "document/plan"});
    product.send("POST", "/bindings", binding).await.is(201);
    assert!(may(&product, &max, "read", "plan").await && may(&product, &max, "write", "plan").await);
    assert!(!may(&product, &max, "read", "secret").await);

    product.ask("DELETE", "/organizations/acme/members/max").await.is(204);
    assert!(!may(&product, &max, "read", "plan").await && !may(&product, &max, "write", "plan").await);

    product.send("PUT", "/organizations/acme/members/max", json!({"roles": ["viewer"]})).await.is(200);
    assert!(may(&product, &max, "read", "plan").await && !may(&product, &max, "write", "plan").await);
}

#[tokio::test]
async fn a_binding_gives_a_role_to_all_members_but_never_on_everything() {
    let product = Product::new().await;
    let max = product.member("acme", "max", json!({})).await;
    let principal = format!("groups/{}", product.acme);
    let binding = |on: &str| json!({"principal": principal, "role": "viewer", "on": on});

    product.send("POST", "/bindings", binding("*")).await.is(400);
    product.send("POST", "/bindings", binding("document/handbook")).await.is(201);
    let listed = product.ask("GET", &format!("/bindings?principal={principal}")).await.is(200);
    assert_eq!(column(&listed, "on"), ["document/handbook"]);
    assert!(may(&product, &max, "read", "handbook").await);

    product.ask("DELETE", "/organizations/acme/members/max").await.is(204);
    assert!(!may(&product, &max, "read", "handbook").await);
}

#[tokio::test]
async fn an_access_review_of_an_organization_removes_a_member() {
    let product = Product::new().await;
    let max = product.member("acme", "max", json!({"roles": ["editor"]})).await;
    product.member("globex", "gil", json!({})).await;

    let new = json!({"name": "Q1", "groups": [product.acme], "due_at": "2099-03-31"});
    product.send("POST", "/access-reviews", new).await.is(201);
    eventually("an open review", async || {
        (product.ask("GET", "/access-reviews/1").await.is(200).json["state"] == "open").then_some(())
    })
    .await;

    let listed = product.ask("GET", "/access-reviews/1/items").await.is(200);
    let [item] = listed.items() else { panic!("{}", listed.json) };
    assert!(item["holder"]["login"] == "max" && item.to_string().contains("Acme"), "{item}");
    let decision = json!({"items": [{"id": item["id"], "decision": "remove"}]});
    product.send("POST", "/access-reviews/1/decisions", decision).await.is(200);
    assert!(product.slugs_of(&max).await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_membership_ends_at_its_end_date() {
    let folder = tempfile::tempdir().unwrap();
    let prepared = Prepared::new(folder.path(), 1, "");
    let clock = Arc::new(Forward::default());
    let start = async || {
        let clock = Arc::clone(&clock) as Arc<dyn Clock>;
        let node = start_node_by(&prepared.config(0), Arc::new(Metrics::new()), clock).await.unwrap();
        eventually("a node that serves", async || is_serving(&node).then_some(())).await;
        node
    };
    let node = start().await;
    let product = Product::on(&Client::new(vec![prepared.http[0]])).await;
    let ada = product.administrator("acme", "ada").await;
    let max = product.member("acme", "max", json!({})).await;
    let path = "/organizations/acme/members/max";
    let put = |body| product.ask_as(&ada, "PUT", path).json(&body);

    is_invalid(product.send("PUT", path, json!({"expires_at": "2020-01-01"})).await, "expires_at");
    let end = rfc3339(LogTime(SystemClock.now().0 + 60_000));
    product.send("PUT", path, json!({"expires_at": end})).await.is(200);
    put(json!({"expires_at": null})).await.is(403);
    put(json!({"expires_at": end})).await.is(200);
    assert_eq!(put(json!({"roles": ["editor"]})).await.is(200).text("expires_at"), end);
    assert_eq!(product.slugs_of(&max).await, ["acme"]);

    node.stop().await;
    clock.pass(Duration::from_mins(2));
    let node = start().await;

    // The member is held back until the leader has applied the date.
    let own = eventually("the expiry", async || {
        Some(product.ask_as(&max, "GET", "/users/me/organizations").await).filter(|reply| reply.status != 503)
    })
    .await;
    assert!(own.is(200).items().is_empty());
    product.ask_as(&ada, "GET", "/organizations/acme/members/max").await.is(404);
    node.stop().await;
}
