//! Mappers, optional scopes and a mapped `sub`.

use serde_json::{Value, json};
use support::tokens::claims;

use super::{Company, MARA, MARA_ID, SHOP_CALLBACK, SHOP_SECRET, assert_has, merge, realm, tokens_of};

fn mapper(kind: &str, mut config: Value) -> Value {
    merge(&mut config, &json!({"id.token.claim": "true", "access.token.claim": "true"}));
    json!({"protocolMapper": format!("oidc-{kind}-mapper"), "config": config})
}

fn realm_with_mappers() -> Value {
    let number = json!({"claim.name": "a\\.b.number", "user.attribute": "number", "jsonType.label": "long"});
    let roles = json!({"claim.name": "roles", "usermodel.realmRoleMapping.rolePrefix": "ROLE_"});
    let mappers = [
        mapper("usermodel-attribute", number),
        mapper("usermodel-realm-role", roles),
        mapper("hardcoded-role", json!({"role": "guest"})),
    ];
    let of_scope = [
        mapper("audience", json!({"included.client.audience": "billing"})),
        mapper("group-membership", json!({"claim.name": "groups"})),
    ];

    let mut realm = realm();
    realm["clients"][0]["protocolMappers"] = json!(mappers);
    realm["clients"][0]["optionalClientScopes"] = json!(["release"]);
    realm["clientScopes"] = json!([{"name": "release", "protocolMappers": of_scope}]);
    realm["scopeMappings"] = json!([{"clientScope": "release", "roles": ["Release Manager"]}]);
    realm["roles"]["client"]["urn:wiki"] = json!([{"name": "author"}]);
    realm["users"][0]["clientRoles"] = json!({"urn:wiki": ["author"]});
    realm["users"][0]["attributes"] = json!({"number": ["1042"]});
    realm
}

#[tokio::test]
async fn imported_mappers_follow_scopes_roles_and_access_rules() {
    let company = Company::new("").await;
    company.import(&realm_with_mappers()).await;
    let shop = company.application("shop", SHOP_SECRET);
    let (mut browser, tokens) = company.sign_in().await;
    let access = tokens.text("access_token");
    let expected =
        json!({"a.b": {"number": 1042}, "roles": ["ROLE_Release Manager", "ROLE_guest"], "groups": null});
    for told in [
        claims(&access),
        claims(&tokens.text("id_token")),
        shop.userinfo(0, &access).await.json,
        shop.introspect(0, &access).await.json,
    ] {
        assert_has(&told, &expected);
        assert_eq!(told["resource_access"]["urn:wiki"]["roles"], json!(["author"]));
    }

    let request = [("redirect_uri", SHOP_CALLBACK), ("scope", "openid release")];
    let wider = tokens_of(&shop, &mut browser, &request).await.text("access_token");
    assert_has(
        &claims(&wider),
        &json!({"groups": ["engineering"], "aud": ["account", "billing", "urn:wiki"]}),
    );

    company.change("billing", json!({"access": {"everyone": false}})).await;
    let billing = company.application("billing", "billing-2019");
    assert_eq!(billing.introspect(0, &wider).await.json["active"], false);
    let denied = tokens_of(&shop, &mut browser, &request).await.text("access_token");
    assert_eq!(claims(&denied)["aud"], json!(["account", "urn:wiki"]));

    let path = format!("/users/{MARA}/roles/Release-Manager");
    company.account.ask(&company.node, 0, "DELETE", &path).await.is(200);
    let told = shop.introspect(0, &wider).await.is(200);
    assert_has(&told.json, &json!({"roles": ["ROLE_guest"], "groups": null}));
    assert!(!told.text("scope").contains("release"));
}

#[tokio::test]
async fn a_mapped_subject_never_identifies_another_user() {
    let company = Company::new("").await;
    let mut realm = realm();
    let other = realm["users"][1].clone();
    realm["users"][0]["attributes"] = json!({"badge": ["b7"], "a": [other["id"]], "b": [other["username"]]});
    company.import(&realm).await;
    let shop = company.application("shop", SHOP_SECRET);
    let (mut browser, mut tokens) = company.sign_in().await;

    for (from, sub) in [
        ("login", MARA),
        ("attributes.badge", "b7"),
        ("attributes.a", MARA_ID),
        ("attributes.b", MARA_ID),
        ("attributes.missing", MARA_ID),
    ] {
        company.change("shop", json!({"keycloak": {"subject_from": from}})).await;
        // The hint has the previous `sub`.
        let hint = tokens.text("id_token");
        let request = [("redirect_uri", SHOP_CALLBACK), ("prompt", "none"), ("id_token_hint", hint.as_str())];
        tokens = tokens_of(&shop, &mut browser, &request).await;

        let access = tokens.text("access_token");
        for told in [claims(&access), claims(&tokens.text("id_token")), shop.userinfo(0, &access).await.json]
        {
            assert_eq!(told["sub"], sub, "{from}");
        }
    }
}

#[tokio::test]
async fn a_service_account_never_gets_the_id_of_a_user_of_the_same_file() {
    let company = Company::new("").await;
    let mut realm = realm();
    let users = realm["users"].as_array_mut().unwrap();
    let service = users.iter_mut().find(|user| user["serviceAccountClientId"].is_string()).unwrap();
    service["id"] = json!(MARA_ID);
    company.import(&realm).await;

    company.account.ask(&company.node, 0, "GET", &format!("/users/{MARA_ID}")).await.is(200);
    company.account.ask(&company.node, 0, "GET", &format!("/service-accounts/{MARA_ID}")).await.is(404);
}

#[tokio::test]
async fn mappers_keep_the_reserved_claims_and_the_size_of_tokens() {
    let company = Company::new("").await;
    company.import(&realm()).await;
    let reserved = ["sub", "JTI", "cnf.jkt", "roles", "realm_access.roles", "${client_id}", "a..b"]
        .map(|name| json!({"mappers": [{"claim": name, "value": 1}]}));
    let others = [
        json!({"mappers": [{"audience": "urn:conclave:api"}]}),
        json!({"optional_scopes": ["conclave"]}),
        json!({"subject_from": "given_name"}),
    ];
    for settings in reserved.into_iter().chain(others) {
        company.send("PATCH", "/clients/shop", json!({"keycloak": settings})).await.is(400);
    }

    let large = ["a", "b", "c", "d"].map(|name| json!({"claim": name, "value": "x".repeat(2_000)}));
    company.change("shop", json!({"keycloak": {"mappers": large}})).await;
    let access = company.sign_in().await.1.text("access_token");
    assert!(access.len() < 8 * 1_024);
    assert_has(&claims(&access), &json!({"claims_omitted": true, "d": null}));
    assert!(company.application("shop", SHOP_SECRET).introspect(0, &access).await.json["d"].is_string());
}
