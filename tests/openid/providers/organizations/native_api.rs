//! What the tokens of an organization may do in Conclave's own APIs.

use conclave::api::Api;
use conclave::api::access::Access;
use serde_json::json;
use support::client::Ask;

use super::Customer;
use crate::providers::person;
use crate::token_subjects::{API, question};

/// Carla administers Acme and Globex, and the application may use the API for her.
async fn start() -> Customer {
    let customer = Customer::new(json!({"organizations": "required", "api_access": {"user": ["*"]}})).await;
    for organization in ["acme", "globex"] {
        let path = format!("/organizations/{organization}/members/carla");
        customer.product.send("PUT", &path, json!({"administrator": true})).await.is(200);
    }
    customer
}

const FOR_ACME: [(&str, &str); 2] = [("organization", "acme"), ("scope", "openid conclave")];

fn ask(customer: &Customer, token: &str, method: &str, path: &str) -> Ask {
    customer.product.client.ask(0, method, customer.product.account.at(path)).by(token)
}

#[tokio::test]
async fn a_token_for_one_organization_does_not_administer_the_users_others() {
    let customer = start().await;
    let product = &customer.product;
    let token = product.redeem(&product.sign_in("carla", &FOR_ACME).await).await.text("access_token");

    ask(&customer, &token, "GET", "/organizations/acme/members").await.is(200);
    ask(&customer, &token, "GET", "/organizations/globex/members").await.is(404);
    ask(&customer, &token, "PATCH", "/organizations/globex").json(&json!({"name": "Taken"})).await.is(404);
    ask(&customer, &token, "DELETE", "/organizations/globex/members/me").await.is(404);
}

#[tokio::test]
async fn a_token_from_its_provider_opens_no_route_outside_the_organization_even_for_staff() {
    let customer = start().await;
    let product = &customer.product;
    customer.link_and_visit("carla").await;
    product.account.role(&product.client, "support", &["iam:*"]).await;
    product.account.ask(&product.client, 0, "PUT", "/users/carla/roles/support").await.is(200);

    let mut tab = product.begin(&FOR_ACME).await;
    customer.answer(tab.follow_button(super::BUTTON).await, person("carla")).await;
    let token = product.redeem(&tab).await.text("access_token");

    for route in Api::routes().iter().filter(|route| matches!(route.access, Access::Bearer(_))) {
        let segments = route.pattern.split('/').map(|segment| match segment {
            "{account}" => product.account.id.as_str(),
            "{organization}" => "globex",
            _ if segment.starts_with('{') => "me",
            _ => segment,
        });
        let reply =
            product.client.ask(0, route.method, segments.collect::<Vec<_>>().join("/")).by(&token).await;
        let expected: &[u16] = if route.pattern.contains("{organization}") { &[404] } else { &[401, 403] };
        assert!(expected.contains(&reply.status), "{}: {}", route.name, reply.json);
    }
    let question = json!({
        "subject": {"type": "user", "id": "carla"},
        "action": {"name": "read"},
        "resource": {"type": "notes", "id": "1"},
    });
    product.client.post(0, "/access/v1/evaluation").by(&token).json(&question).await.is(403);

    // In Acme she is its administrator, and not staff.
    let patch = |body| ask(&customer, &token, "PATCH", "/organizations/acme").json(&body);
    patch(json!({"name": "Acme Inc."})).await.is(200);
    patch(json!({"attributes": {"plan": "free"}})).await.is(403);
    ask(&customer, &token, "GET", "/organizations/acme/members/sam").await.is(404);
    ask(&customer, &token, "PUT", "/organizations/acme/members/sam").json(&json!({})).await.is(404);
}

#[tokio::test]
async fn a_check_of_a_token_from_its_provider_counts_no_role_or_group_of_the_account() {
    let customer = start().await;
    let product = &customer.product;
    product.add_notes(json!({"organizations": "optional"})).await;
    let as_viewer = json!({"roles": ["viewer"], "administrator": true});
    product.send("PUT", "/organizations/acme/members/carla", as_viewer).await.is(200);
    customer.link_and_visit("carla").await;
    product.send("PUT", "/users/carla/roles/editor", json!({})).await.is(200);
    let on_all_notes = json!({"principal": "users/carla", "role": "editor", "on": "notes/*"});
    product.send("POST", "/bindings", on_all_notes).await.is(201);
    product.send("POST", "/groups", json!({"name": "Staff"})).await.is(201);
    product.send("PUT", "/groups/Staff/members/users/carla", json!({})).await.is(200);

    let parameters = [("organization", "acme"), ("resource", API)];
    let by_password = product.redeem(&product.sign_in("carla", &parameters).await).await.text("access_token");
    let mut tab = product.begin(&parameters).await;
    customer.answer(tab.follow_button(super::BUTTON).await, person("carla")).await;
    let by_provider = product.redeem(&tab).await.text("access_token");
    let judge_both = async |action: &str| {
        let judge = async |token: &str| product.judge(&question(token, action, "notes/acme")).await;
        [judge(&by_password).await, judge(&by_provider).await]
    };

    assert_eq!(judge_both("read").await, ["granted", "granted"]);
    assert_eq!(judge_both("write").await, ["granted", "no_role"]);
    let staff_only = json!({"permissions": ["notes:read"], "any": [[{"role": "editor"}], [{"group": "Staff"}]], "state": "enforced"});
    product.send("PUT", "/conditions/staff", staff_only).await.is(201);
    assert_eq!(judge_both("read").await, ["granted", "condition_failed"]);
}
