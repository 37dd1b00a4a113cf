//! Access policies for administration, in all APIs.

use conclave::api::Api;
use conclave::api::access::{Access, Need};
use conclave::auth::kek::Kek;
use serde_json::json;
use support::administration::{outside, restrict};
use support::harness::{PASSWORD, World, eventually};

use crate::keystone::Desk;
use crate::matrix::SPENDING;
use crate::requests::{Things, of_keystone};

#[tokio::test]
async fn from_outside_the_root_user_can_do_on_each_route_what_a_user_without_roles_can() {
    let world = World::new();
    let account = world.account().await;
    let mut things = Things::make(&world, &account).await;
    let native = [account.token.clone(), account.user(&world, "plain", &[]).await.token];
    let keystone = [
        Desk::login(&world, &account, &["admin"]).await.access,
        Desk::login(&world, &account, &["user"]).await.access,
    ];
    restrict(&world, &account, &json!({})).await;

    let mut routes = Api::routes();
    routes.retain(|route| {
        matches!(route.access, Access::Bearer(_) | Access::BearerOrBody) && !SPENDING.contains(&route.name)
    });
    // The sample is the administrator's own request.
    routes.retain(|route| !route.pattern.ends_with("{request}/cancel"));
    routes.sort_by_key(|route| (route.pattern, route.method));
    assert!(routes.len() > 150);

    for route in &routes {
        let [administrator, plain] = if of_keystone(route) { &keystone } else { &native };
        things.renew(&world, route).await;
        let withheld = outside(things.sample(route).ask(&world, 0)).by(administrator).await;
        if withheld.status < 400 {
            things.renew(&world, route).await;
        }
        let usual = outside(things.sample(route).ask(&world, 0)).by(plain).await;

        let both = format!("{}: {} and {}", route.name, withheld.json, usual.json);
        assert_eq!(withheld.status / 100, usual.status / 100, "{both}");
        assert!(!usual.json.to_string().contains("denied_by_policy"), "{both}");
        if matches!(route.access, Access::Bearer(Need::Permission(_))) {
            assert_eq!(withheld.json["code"], "denied_by_policy", "{both}");
        }
    }
}

#[tokio::test]
async fn an_administrator_outside_signs_in_and_waits_for_the_operator() {
    let world = World::new();
    let account = world.account().await;
    restrict(&world, &account, &json!({})).await;
    let ask = |method: &str, path: &str| outside(account.ask(&world, 1, method, path));

    let credentials = json!({"login": account.email, "password": PASSWORD});
    outside(world.post(1, account.at("/sign-in"))).json(&credentials).await.is(200);
    ask("PATCH", "/users/me").json(&json!({"first_name": "Ada"})).await.is(200);
    ask("GET", "/users").await.says(403, "denied_by_policy");
    ask("GET", "/access-requests?format=csv").await.says(403, "denied_by_policy");
    outside(world.delete(1, format!("/iam/v1/users/{}", account.root)))
        .by(&account.token)
        .await
        .says(403, "denied_by_policy");

    let operator = Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
    let path = format!("/v1/cluster/accounts/{}/suspend-policies", account.id);
    assert_eq!(outside(world.post(0, path)).by(&operator).await.is(200).json["changed"], true);
    ask("GET", "/users").await.is(200);

    for action in ["access-policy.deny", "access-policy.report"] {
        let path = format!("/audit?trail=checks&action={action}");
        eventually(action, async || {
            account.ask(&world, 0, "GET", &path).await.is(200).items().first().cloned()
        })
        .await;
    }
}

#[tokio::test]
async fn a_retry_from_outside_gets_no_secret_and_no_earlier_revision() {
    let world = World::new();
    let account = world.account().await;
    let create =
        || account.ask(&world, 0, "POST", "/service-accounts").key("once").json(&json!({"name": "robot"}));
    let first = create().await.is(201);
    restrict(&world, &account, &json!({})).await;

    outside(create()).await.says(403, "denied_by_policy");
    assert_eq!(create().await.is(201).json, first.json);

    let past = format!("as-of={}", first.revision());
    outside(account.ask(&world, 0, "GET", "/users"))
        .header("conclave-consistency", &past)
        .await
        .says(403, "denied_by_policy");
}

#[tokio::test]
async fn a_user_gets_a_challenge_and_a_service_account_only_a_denial() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "gateway", &["iam:checks:read"]).await;
    let gateway = account.service(&world, "gateway", &["gateway"]).await;
    let key = format!("{}.{}", account.id, gateway.key.as_ref().unwrap().1);
    let question = json!({
        "subject": {"type": "user", "id": account.root},
        "action": {"name": "read"},
        "resource": {"type": "record", "id": "1"},
    });
    let evaluate = |token: &str| world.post(0, "/access/v1/evaluation").by(token).json(&question);

    restrict(&world, &account, &json!({"require": "phr", "max_age_s": 900})).await;
    let weak =
        outside(account.ask(&world, 0, "GET", "/users")).await.says(401, "insufficient_user_authentication");
    assert!(weak.header("www-authenticate").unwrap().ends_with(r#"acr_values="phr", max_age="900""#));
    outside(evaluate(&key)).await.is(200);

    restrict(&world, &account, &json!({})).await;
    for token in [&key, &gateway.token] {
        outside(evaluate(token)).await.is(403);
        assert_eq!(evaluate(token).await.is(200).json["decision"], true);
    }
}
