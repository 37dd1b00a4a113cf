//! The domains, identity providers and SCIM clients of organizations.

use serde_json::json;
use support::organizations::{Customer, verify_domain};
use support::providers::{SECRET, saml_settings, settings, unreachable_provider};

use super::{Product, column, is_invalid};

#[tokio::test]
async fn a_claim_reserves_nothing_and_a_verified_domain_has_one_owner() {
    let product = Product::new().await;
    let ada = product.administrator("acme", "ada").await;
    let claim = async |organization: &str, domain: &str| {
        product
            .send("POST", &format!("/organizations/{organization}/domains"), json!({"domain": domain}))
            .await
    };
    let skip = json!({"skip_dns": true});

    let of_globex = claim("globex", "acme.test").await.is(201);
    let of_acme = claim("acme", "ACME.test").await.is(201);
    assert_eq!((of_acme.text("domain").as_str(), of_acme.text("status").as_str()), ("acme.test", "pending"));
    assert_ne!(of_acme.json["txt_record"]["value"], of_globex.json["txt_record"]["value"]);
    for bad in ["", "*.acme.test", "ada@acme.test"] {
        is_invalid(claim("acme", bad).await, "domain");
    }

    let verify = "/organizations/acme/domains/acme.test/verify";
    product.ask_as(&ada, "POST", verify).json(&skip).await.is(403);
    assert_eq!(product.send("POST", verify, skip.clone()).await.is(200).text("status"), "verified");
    product.send("POST", &verify.replace("/acme/", "/globex/"), skip.clone()).await.says(409, "domain_taken");
    product.send("POST", "/organizations/acme/domains/other.test/verify", skip.clone()).await.is(404);

    product
        .send("POST", "/identity-providers", settings("staff", &json!({"domains": ["staff.test"]})))
        .await
        .is(201);
    claim("acme", "staff.test").await.is(201);
    product
        .send("POST", "/organizations/acme/domains/staff.test/verify", skip.clone())
        .await
        .says(409, "domain_taken");

    product.ask_as(&ada, "DELETE", "/organizations/acme/domains/acme.test").await.is(204);
    product.send("POST", &verify.replace("/acme/", "/globex/"), skip).await.is(200);
}

#[tokio::test]
async fn a_provider_has_the_verified_domains_and_maps_groups_to_roles() {
    let product = Product::new().await;
    let ada = product.administrator("acme", "ada").await;
    let path = "/organizations/acme/identity-providers";
    let create = |body| product.ask_as(&ada, "POST", path).json(&body);

    is_invalid(create(settings("corp", &json!({}))).await, "domains");
    verify_domain(&product.client, &product.account, "acme", "acme.test").await;
    is_invalid(create(unreachable_provider("corp")).await, "kind");
    for (field, value) in [
        ("exclusive", json!(true)),
        ("domains", json!(["globex.test"])),
        ("hidden", json!(false)),
        ("link", json!("verified-email")),
        ("groups", json!({"map": {"admins": "missing"}})),
    ] {
        is_invalid(create(settings("corp", &json!({field: value}))).await, field);
    }

    let groups = json!({"claim": "teams", "map": {"writers": "editor"}});
    let created = create(settings("corp", &json!({"groups": groups}))).await.is(201);
    assert_eq!((&created.json["domains"], &created.json["groups"]), (&json!(["acme.test"]), &groups));
    assert!(created.text("id") == "corp" && !created.json.to_string().contains(SECRET));
    assert_eq!(create(settings("corp", &json!({}))).await.status, 409);

    let one = format!("{path}/corp");
    let renamed = product.ask_as(&ada, "PATCH", &one).json(&json!({"name": "Acme SSO"})).await.is(200);
    assert_eq!(renamed.json["groups"], groups);
    let unmapped = product.ask_as(&ada, "PATCH", &one).json(&json!({"groups": null})).await.is(200);
    assert_eq!(unmapped.json.get("groups"), None);

    assert!(create(saml_settings("adfs")).await.is(201).json["service_provider"]["acs_url"].is_string());
    create(settings("third", &json!({}))).await.says(422, "limit_reached");
    product.ask_as(&ada, "DELETE", &one).await.is(204);
    assert_eq!(column(&product.ask("GET", path).await.is(200), "id"), ["adfs"]);
}

#[tokio::test]
async fn nothing_of_another_organization_or_of_the_account_is_found_below_ones_own() {
    let product = Product::new().await;
    let ada = product.administrator("acme", "ada").await;
    let other = Customer::create(&product.client, &product.account).await;
    product.send("POST", "/identity-providers", settings("staff", &json!({}))).await.is(201);
    let of_account = product.send("POST", "/directories", json!({"name": "hr"})).await.is(201).text("id");

    for below in [
        "identity-providers/staff".to_owned(),
        "identity-providers/corp".to_owned(),
        format!("identity-providers/~{}.corp", other.id),
        format!("directories/{of_account}"),
        format!("directories/{}", other.directory),
        format!("directories/{}/keys/{}", other.directory, other.key_id),
        format!("domains/{}", other.domain),
        format!("members/{}", other.member),
    ] {
        product.ask_as(&ada, "DELETE", &format!("/organizations/acme/{below}")).await.says(404, "not_found");
    }

    // The account's own routes and lists do not have them either.
    product.ask("GET", &format!("/identity-providers/~{}.corp", other.id)).await.is(404);
    assert_eq!(column(&product.ask("GET", "/identity-providers").await.is(200), "id"), ["staff"]);
    assert_eq!(column(&product.ask("GET", "/directories").await.is(200), "id"), [of_account]);
}

#[tokio::test]
async fn the_groups_of_a_scim_client_get_roles_in_their_own_organization() {
    let product = Product::new().await;
    let customer = Customer::create(&product.client, &product.account).await;
    let group = customer.create_group(&product.client).await;
    let path = format!("/organizations/{}", customer.id);
    let roles = json!({"roles": ["editor"]});

    product.send("PUT", &format!("{path}/groups/{group}/roles"), roles.clone()).await.is(200);
    assert_eq!(
        product.ask("GET", &format!("{path}/groups")).await.is(200).items()[0]["roles"],
        roles["roles"]
    );
    product.send("PUT", &format!("/organizations/acme/groups/{group}/roles"), roles).await.is(404);
    is_invalid(
        product.send("PUT", &format!("{path}/groups/{group}/roles"), json!({"roles": ["root"]})).await,
        "roles",
    );

    for (field, value) in [("passwords", json!(true)), ("trusted_domains", json!(["globex.test"]))] {
        is_invalid(
            product.send("POST", &format!("{path}/directories"), json!({"name": "okta", field: value})).await,
            field,
        );
    }
    let key = format!("{path}/directories/entra/keys/{}", customer.key_id);
    product.ask("DELETE", &key).await.is(204);
    product.client.get(2, "/scim/v2/Groups").by(&customer.key).await.is(401);
}
