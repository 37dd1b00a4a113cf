//! What each setting of a Keycloak client becomes.

use serde_json::json;
use support::harness::Account;
use support::tokens::claims;

use super::{Company, assert_has, import, realm};

#[tokio::test]
async fn each_setting_is_kept_or_reported() {
    const UUID: &str = "7c9e6679-7425-40de-944b-e07fc1f90ae7";
    let company = Company::new("rate_limit_service = '3/minute'\n").await;
    company.send("POST", "/clients", json!({"id": "taken", "name": "Here before"})).await.is(201);
    let mut realm = realm();
    realm["users"][4]["clientRoles"] = json!({"shop": ["orders-read"]});
    let more = json!([
        {"clientId": "taken"},
        {"clientId": UUID},
        {"clientId": "two words"},
        {"clientId": "masked", "secret": "**********", "enabled": false, "consentRequired": true, "implicitFlowEnabled": true},
        {"clientId": "tv", "publicClient": true, "standardFlowEnabled": false,
            "attributes": {"oauth2.device.authorization.grant.enabled": "true", "client.session.idle.timeout": "1800"}},
        {"clientId": "signed", "clientAuthenticatorType": "client-jwt", "rootUrl": "https://signed.stories.test", "attributes": {
            "use.jwks.url": "true", "jwks.url": "/keys", "backchannel.logout.url": "/logout", "pkce.code.challenge.method": "S256",
            "client.session.max.lifespan": "7200"}},
    ]);
    realm["clients"].as_array_mut().unwrap().extend(more.as_array().unwrap().clone());
    let (counts, report) = company.import(&realm).await;
    assert_eq!(counts["clients_created"], 7, "{report:?}");
    for line in [
        "redirect_left_out shop",
        "redirect_prefix shop",
        "grant_not_supported shop",
        "claims_differ demo",
        "weak_secret billing",
        "needs_pkce dashboard",
        "secret_missing masked",
        "grant_not_supported masked",
        "protection_changed https://wiki.example.com/saml",
        "client_id_not_allowed taken",
        "client_id_not_allowed two words",
        &format!("client_id_not_allowed {UUID}"),
    ] {
        assert!(report.iter().any(|known| known == line), "no {line} in {report:?}");
    }
    let signed = "https://signed.stories.test";
    let expected = json!({
        "shop": {
            "name": "Shop", "type": "confidential", "enabled": true, "consent": "never", "pkce": "optional",
            "home_page": "https://shop.example.com/", "redirect_prefixes": ["https://shop.example.com/app/"],
            "subject": "legacy_id", "token_format": "keycloak",
        },
        "dashboard": {"type": "public", "pkce": "required", "access_token_seconds": 120},
        "masked": {"enabled": false, "consent": "ask"},
        "tv": {"grant_types": ["refresh_token", "urn:ietf:params:oauth:grant-type:device_code"], "refresh_idle_seconds": 1_800},
        "signed": {
            "jwks_uri": format!("{signed}/keys"), "backchannel_logout_uri": format!("{signed}/logout"), "pkce": "required",
            "refresh_token_seconds": 7_200,
        },
        "taken": {"name": "Here before", "token_format": null},
    });
    for (id, members) in expected.as_object().unwrap() {
        assert_has(&company.get(&format!("/clients/{id}")).await.is(200).json, members);
    }
    company.get("/clients/account").await.is(404);
    assert!(company.get("/clients/masked/secrets").await.is(200).items().is_empty());

    // The application is not throttled, but a source that guesses is, also when it guesses right.
    let form = [("grant_type", "client_credentials"), ("scope", "openid")];
    let billing = company.application("billing", "billing-2019");
    let token = billing.token(0, &form).await.is(200).text("access_token");
    let roles = json!({"shop": {"roles": ["orders-read"]}});
    assert_has(
        &claims(&token),
        &json!({"sub": realm["users"][4]["id"], "aud": ["account", "shop"], "resource_access": roles}),
    );
    for _ in 0..5 {
        assert_eq!(billing.introspect(0, &token).await.is(200).json["active"], true);
    }
    let mut statuses = Vec::new();
    for year in 2015..2020 {
        statuses.push(
            company.application("billing", &format!("billing-{year}")).introspect(0, &token).await.status,
        );
    }
    assert_eq!((statuses[0], statuses[4]), (401, 429), "{statuses:?}");

    // Prefixes come by an import or from a holder of `*`, and the format requires what a claim mapping does.
    let Company { node, account } = &company;
    account.role(node, "integrator", &["iam:clients:*", "iam:users:*", "iam:imports:write"]).await;
    let token = account.user(node, "gus", &["integrator"]).await.token;
    let gus = Account { token, ..account.clone() };
    for (changes, status) in [
        (json!({"redirect_prefixes": ["https://shop.example.com/"]}), 403),
        (json!({"logout_prefixes": ["https://shop.example.com/"]}), 403),
        (json!({"subject": "id"}), 403),
        (json!({"token_format": "standard"}), 403),
        (json!({"keycloak": {"scopes": ["refunds"]}}), 403),
        (json!({"keycloak": {"mappers": [{"role": "manager"}]}}), 403),
        (json!({"name": "Store", "redirect_prefixes": []}), 200),
    ] {
        gus.send(node, 0, "PATCH", "/clients/shop", changes).await.is(status);
    }
    let other = json!({"realm": "other", "users": [{"username": "ann"}], "clients": [{"clientId": "other"}]});
    assert_eq!(import(node, &gus, &other).await.0["clients_created"], 0);
    for changes in [
        json!({"redirect_prefixes": ["https://shop.example.com"]}),
        json!({"keycloak": {"scopes": ["iam:users:write"]}}),
        json!({"keycloak": {"audiences": ["urn:conclave:api"]}}),
        json!({"keycloak": {"groups_claim": "realm_access"}}),
    ] {
        company.send("PATCH", "/clients/shop", changes).await.is(400);
    }
}
