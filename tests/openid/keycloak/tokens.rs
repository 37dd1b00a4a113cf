//! Tokens in Keycloak's format keep the rules of all tokens.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave::http::query::encode;
use serde_json::{Value, json};
use support::tokens::claims;

use super::{Company, MARA, SHOP_SECRET, assert_has, realm, request_of_shop, tokens_of};

fn header(token: &str) -> Value {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(token.split('.').next().unwrap()).unwrap()).unwrap()
}

#[tokio::test]
async fn no_token_passes_for_another_and_the_rules_of_audiences_apply() {
    let company = Company::new("").await;
    company.import(&realm()).await;
    let (shop, billing) =
        (company.application("shop", SHOP_SECRET), company.application("billing", "billing-2019"));
    let (mut browser, tokens) = company.sign_in().await;
    let (access, id) = (tokens.text("access_token"), tokens.text("id_token"));

    // The headers are the same, so the claims must tell the two apart, and nobody may write those.
    assert_eq!([&header(&access)["typ"], &header(&id)["typ"]], ["JWT"; 2]);
    shop.userinfo(0, &id).await.is(401);
    assert_eq!(shop.introspect(0, &id).await.is(200).json["active"], false);
    for token in [&access, &id] {
        company.node.get(0, company.account.at("/users/me")).by(token).await.is(401);
    }
    let logout = format!("{}/logout?{}", shop.issuer, encode(&[("id_token_hint", &access)]));
    company.node.get(0, logout).await.is(400);
    for name in ["typ", "TYP", "client_id", "jti", "scope"] {
        company
            .send("PATCH", "/clients/shop", json!({"claims": [{"name": name, "value": "Bearer"}]}))
            .await
            .is(400);
        company.send("PATCH", "/clients/shop", json!({"keycloak": {"groups_claim": name}})).await.is(400);
    }

    // The dashboard may list one role, whose client becomes the audience while it admits the user.
    let dashboard = company.application("dashboard", "");
    let request = [("redirect_uri", "http://localhost:3000/silent")];
    let limited = tokens_of(&dashboard, &mut browser, &request).await;
    let roles = json!({"shop": {"roles": ["orders-read"]}});
    let expected = json!({"aud": "shop", "realm_access": null, "resource_access": roles, "groups": null});
    let of_dashboard = limited.text("access_token");
    assert_has(&claims(&of_dashboard), &expected);
    assert_eq!(shop.introspect(0, &of_dashboard).await.json["active"], true);
    assert_eq!(billing.introspect(0, &of_dashboard).await.json["active"], false);

    // Introspection shows a removed role at once.
    let path = format!("/users/{MARA}/roles/Release-Manager");
    company.account.ask(&company.node, 0, "DELETE", &path).await.is(200);
    assert_has(&billing.introspect(0, &access).await.json, &json!({"active": true, "realm_access": null}));

    // `billing` is a fixed audience of the shop, so its rule ends the shop's sessions and denies new ones.
    company.change("billing", json!({"access": {"everyone": false}})).await;
    shop.userinfo(0, &access).await.is(401);
    shop.refresh(0, &tokens.text("refresh_token")).await.is(400);
    browser.send("GET", &request_of_shop(&shop, super::SHOP_CALLBACK), &[]).await.is(403);
    company.change("shop", json!({"access": {"everyone": false}})).await;
    assert_eq!(shop.introspect(0, &of_dashboard).await.json["active"], false);
    let refreshed = dashboard.refresh(0, &limited.text("refresh_token")).await.is(200).text("access_token");
    assert_ne!(claims(&refreshed)["aud"], "shop");

    company.change("dashboard", json!({"token_format": "standard"})).await;
    let standard = tokens_of(&dashboard, &mut browser, &request).await.text("access_token");
    assert_eq!(header(&standard)["typ"], "at+jwt");
    assert_has(&claims(&standard), &json!({"typ": null, "resource_access": null}));
}

#[tokio::test]
async fn the_access_policies_of_fixed_and_added_audiences_apply() {
    let company = Company::new("").await;
    company.import(&realm()).await;
    let shop = company.application("shop", SHOP_SECRET);
    let dashboard = company.application("dashboard", "");
    let (mut browser, tokens) = company.sign_in().await;
    let limited =
        tokens_of(&dashboard, &mut browser, &[("redirect_uri", "http://localhost:3000/silent")]).await;
    let deny = |id: &str| json!({"applications": [id], "require": "deny", "state": "enforced"});

    company.send("PUT", "/access-policies/billing", deny("billing")).await.is(201);
    shop.userinfo(0, &tokens.text("access_token")).await.is(401);
    assert_eq!(shop.introspect(0, &limited.text("access_token")).await.json["active"], true);

    company.send("PUT", "/access-policies/shop", deny("shop")).await.is(201);
    assert_eq!(shop.introspect(0, &limited.text("access_token")).await.json["active"], false);
    let refreshed = dashboard.refresh(0, &limited.text("refresh_token")).await.is(200).text("access_token");
    assert_ne!(claims(&refreshed)["aud"], "shop");
}
