//! What tokens say about an organization, and when they end.

use serde_json::{Value, json};
use support::harness::{Account, OPENID_BASE, Own, TEST_TIMEOUT};
use support::openid::Application;
use support::tokens::claims;
use tokio::net::TcpListener;
use tokio::time::timeout;

use super::{DENIED, Product, organization_in, required};
use crate::providers::set_base;
use crate::realm_issuers::receive_logout;

const NOTES: &str = "https://notes.stories.test";
const FILES: &str = "https://files.stories.test";

/// keycloak#42836.
#[tokio::test]
async fn two_tabs_keep_two_organizations() {
    let product = Product::new(required()).await;
    let application = &product.application;
    let mut tab = product.sign_in("carla", &[("organization", "acme"), ("scope", "openid roles")]).await;
    let of_acme = product.redeem(&tab).await;
    tab.open(&application.request(&[("organization", &product.globex), ("scope", "openid roles")])).await;
    let of_globex = product.redeem(&tab).await;

    for (first, expected) in [
        (of_acme, json!([product.acme, "acme", ["editor"]])),
        (of_globex, json!([product.globex, "globex", ["viewer"]])),
    ] {
        let refreshed = application.refresh(2, &first.text("refresh_token")).await.is(200);
        for tokens in [first, refreshed] {
            let access = tokens.text("access_token");
            for told in [
                claims(&tokens.text("id_token")),
                claims(&access),
                application.userinfo(0, &access).await.is(200).json,
                application.introspect(1, &access).await.is(200).json,
            ] {
                assert_eq!(organization_in(&told), expected, "{told}");
                assert_eq!(told["roles"], json!([]), "{told}");
            }
        }
    }
}

#[tokio::test]
async fn roles_give_scopes_only_at_an_api_that_opts_in_also_after_an_exchange() {
    let scopes = ["notes:read", "notes:write"];
    let product = Product::new(json!({"organizations": "required", "scopes": scopes})).await;
    let Product { client, account, application, .. } = &product;
    let notes =
        json!({"resources": [NOTES], "exchange_to": [FILES], "scopes": scopes, "organizations": "optional"});
    let notes = Application::of(client, account, notes).await;
    let files = Application::of(client, account, json!({"resources": [FILES]})).await;

    let mut tab = product.sign_in("carla", &[("organization", "acme")]).await;
    let mut access = async |organization: &str, resource: &str| {
        let scope = ("scope", "openid notes:read notes:write");
        tab.open(&application.request(&[("organization", organization), ("resource", resource), scope]))
            .await;
        product.redeem(&tab).await.text("access_token")
    };
    let of_acme = access("acme", NOTES).await;
    assert_eq!(claims(&of_acme)["scope"], "openid notes:read notes:write");
    assert_eq!(claims(&access("globex", NOTES).await)["scope"], "openid notes:read");
    assert_eq!(claims(&access("acme", FILES).await)["scope"], "openid");

    let form = [
        ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
        ("subject_token", &of_acme),
        ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token"),
        ("resource", FILES),
    ];
    let exchanged = notes.token(2, &form).await.is(200).text("access_token");
    assert_eq!(organization_in(&claims(&exchanged)), json!([product.acme, "acme", ["editor"]]));
    assert_eq!(claims(&exchanged)["scope"], "openid");

    product.set_member("acme", "carla", "viewer").await;
    let current = notes.introspect(0, &of_acme).await.json;
    assert_eq!((&current["scope"], &current["org_roles"]), (&json!("openid notes:read"), &json!(["viewer"])));

    product.delete("/organizations/acme/members/carla").await;
    assert_eq!(files.introspect(1, &exchanged).await.json, json!({"active": false}));
}

#[tokio::test]
async fn a_removal_ends_only_the_sessions_of_that_organization_with_a_logout_token() {
    let cluster = Own::start(3, "outbound_allow = ['127.0.0.1']\n").await;
    set_base(&cluster.nodes[0], OPENID_BASE).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let uri = format!("http://{}/logout", listener.local_addr().unwrap());
    let settings = json!({"organizations": "required", "backchannel_logout_uri": uri, "allow_http": true});
    let product = Product::of(&cluster, Account::open(&cluster).await, settings).await;
    let application = &product.application;

    let mut laptop = product.sign_in("carla", &[("organization", "acme")]).await;
    let phone = product.sign_in("carla", &[("organization", "globex")]).await;
    let of_acme = product.redeem(&laptop).await;
    let of_globex = product.redeem(&phone).await;
    laptop.open(&application.request(&[("organization", "globex")])).await;
    let in_same_browser = product.redeem(&laptop).await;

    product.delete("/organizations/acme/members/carla").await;
    for node in (0..3).rev() {
        application.userinfo(node, &of_acme.text("access_token")).await.is(401);
        application.refresh(node, &of_acme.text("refresh_token")).await.is(400);
        for kept in [&of_globex, &in_same_browser] {
            application.userinfo(node, &kept.text("access_token")).await.is(200);
        }
    }
    let logout = timeout(TEST_TIMEOUT, receive_logout(&listener)).await.unwrap();
    assert_eq!(logout["sid"], claims(&of_acme.text("id_token"))["sid"]);
    laptop.open(&application.request(&[("organization", "acme")])).await.says(DENIED);

    product.set_member("acme", "carla", "editor").await;
    application.refresh(0, &of_acme.text("refresh_token")).await.is(400);
}

#[tokio::test]
async fn a_code_is_worthless_after_a_removal() {
    let product = Product::new(required()).await;
    let tab = product.sign_in("ann", &[]).await;
    product.delete("/organizations/acme/members/ann").await;
    let reply = product.application.redeem(1, &support::openid::code_in(&tab.url)).await.is(400);
    assert_eq!(reply.json["error"], "invalid_grant");
}

#[tokio::test]
async fn mappings_read_the_organization() {
    let sources = ["id", "slug", "name", "roles", "attributes.plan", "attributes.missing"];
    let names = sources.map(|source| format!("organization.{source}"));
    let mappings = names.each_ref().map(|name| json!({"name": name, "from": name}));
    let product = Product::new(json!({"organizations": "optional", "claims": mappings})).await;
    product.send("PATCH", "/organizations/acme", json!({"attributes": {"plan": "pro"}})).await.is(200);

    let token = claims(&product.redeem(&product.sign_in("ann", &[]).await).await.text("id_token"));
    let values: Value = names.iter().map(|name| token[name].clone()).collect();
    assert_eq!(values, json!([product.acme, "acme", "Acme", ["viewer"], "pro", null]));

    let token = claims(&product.redeem(&product.sign_in("sam", &[]).await).await.text("id_token"));
    assert!(names.iter().all(|name| token.get(name).is_none()), "{token}");
}

#[tokio::test]
async fn the_claims_are_reserved_only_for_clients_that_use_organizations() {
    let product = Product::new(required()).await;
    let own = json!([{"name": "org_id", "value": 7, "in": ["access_token"]}]);
    let path = format!("/clients/{}", product.application.id);
    assert_eq!(product.send("PATCH", &path, json!({"claims": own})).await.is(400).json["field"], "claims");

    let settings = json!({"resources": [FILES], "claims": own});
    let files = Application::of(&product.client, &product.account, settings).await;
    product.send("PATCH", &format!("/clients/{}", files.id), required()).await.is(400);

    let tokens = product.redeem(&product.sign_in("ann", &[("resource", FILES)]).await).await;
    let access = tokens.text("access_token");
    for told in [claims(&access), files.introspect(0, &access).await.json] {
        assert_eq!(organization_in(&told), json!([7, null, null]), "the API keeps its own meaning");
    }
    assert_eq!(claims(&tokens.text("id_token"))["org_id"], product.acme);
}

#[tokio::test]
async fn a_lost_role_signs_out_for_good_where_the_application_asks_for_that() {
    let cluster = Own::start(1, "outbound_allow = ['127.0.0.1']\n").await;
    set_base(&cluster.nodes[0], OPENID_BASE).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let uri = format!("http://{}/logout", listener.local_addr().unwrap());
    let settings = json!({
        "organizations": "required", "revoke_on_lost_claims": true, "backchannel_logout_uri": uri, "allow_http": true,
    });
    let product = Product::of(&cluster, Account::open(&cluster).await, settings).await;
    let sign_in = async |organization: &str| {
        let tab = product.sign_in("carla", &[("organization", organization)]).await;
        product.redeem(&tab).await.text("access_token")
    };
    let of_globex = sign_in("globex").await;

    let of_acme = sign_in("acme").await;
    product.set_member("acme", "carla", "viewer").await;
    product.set_member("acme", "carla", "editor").await;
    product.application.userinfo(0, &of_acme).await.is(401);
    timeout(TEST_TIMEOUT, receive_logout(&listener)).await.unwrap();

    let to_all = json!({
        "principal": format!("groups/{}", product.acme), "role": "viewer", "on": format!("organization/{}", product.acme),
    });
    let binding = product.send("POST", "/bindings", to_all.clone()).await.is(201).text("id");
    let of_acme = sign_in("acme").await;
    product.delete(&format!("/bindings/{binding}")).await;
    product.send("POST", "/bindings", to_all).await.is(201);
    product.application.userinfo(0, &of_acme).await.is(401);
    timeout(TEST_TIMEOUT, receive_logout(&listener)).await.unwrap();

    product.application.userinfo(0, &of_globex).await.is(200);
}
