//! What the audit log of an organization shows, and what it hides.

use serde_json::json;

use super::{Product, column};

#[tokio::test]
async fn the_log_has_only_its_own_events_and_hides_the_staff() {
    let product = Product::new().await;
    let ada = product.administrator("acme", "ada").await;
    let max = product.member("acme", "max", json!({})).await;
    let gil = product.administrator("globex", "gil").await;
    product.send("PUT", "/organizations/globex/members/max", json!({"roles": ["editor"]})).await.is(200);
    let names = json!({"first_name": "Max", "last_name": "Roth", "email": "max@next-employer.test"});
    product.send("PATCH", "/users/max", names).await.is(200);
    product.ask_as(&ada, "DELETE", &format!("/organizations/acme/members/{}", max.id)).await.is(204);

    let log = product.ask_as(&ada, "GET", "/organizations/acme/audit").await.is(200);
    let text = log.json.to_string();
    for hidden in
        [&product.account.root, &product.account.email, &gil.id, "Globex", "next-employer", "sequence"]
    {
        assert!(!text.contains(hidden), "{hidden} in {text}");
    }

    let (newest, earlier) = log.items().split_first().unwrap();
    assert_eq!(newest["description"], "ada removed Max Roth from the organization Acme");
    assert_eq!((&newest["actor"]["id"], &newest["address"]), (&json!(ada.id), &json!("127.0.0.1")));
    assert_eq!(earlier.last().unwrap()["action"], "organization.create");
    for record in earlier {
        assert_eq!((&record["actor"]["type"], record.get("address")), (&json!("staff"), None), "{record}");
    }
}

#[tokio::test]
async fn the_log_has_pages_and_a_filter() {
    let product = Product::new().await;
    product.member("acme", "max", json!({})).await;
    let path = "/organizations/acme/audit";
    let all = column(&product.ask("GET", path).await.is(200), "action");

    let first = product.ask("GET", &format!("{path}?limit=1")).await.is(200);
    let rest = product.ask("GET", &format!("{path}?cursor={}", first.text("next"))).await.is(200);
    assert_eq!([column(&first, "action"), column(&rest, "action")].concat(), all);

    let created = product.ask("GET", &format!("{path}?action=organization.create")).await.is(200);
    assert_eq!(column(&created, "action"), ["organization.create"]);
    assert!(product.ask("GET", &format!("{path}?action=user.*")).await.is(200).items().is_empty());
}

#[tokio::test]
async fn the_accounts_log_names_the_organization_and_webhooks_can_subscribe() {
    let product = Product::new().await;
    product.member("acme", "max", json!({})).await;

    let query = format!("describe=true&about={}&action=organization.*", product.acme);
    let log = product.ask("GET", &format!("/audit?{query}")).await.is(200);
    assert!(
        column(&log, "description").iter().all(|text| text.contains("the organization Acme")),
        "{}",
        log.json
    );
    let events = product.ask("GET", &format!("/audit/ocsf?{query}")).await.is(200);
    let types = column(&events, "type_name");
    assert!(
        types[0] == "Group Management: Create" && types.contains(&"Group Management: Add User".to_owned()),
        "{types:?}"
    );

    let webhook = json!({"url": support::receiver::receiver(), "types": ["organization.delete"]});
    product.send("POST", "/webhooks", webhook).await.is(201);
}
