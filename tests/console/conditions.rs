//! Conditions: their form, its trial, and Check access.

use serde_json::json;
use support::console::Visitor;
use support::harness::World;

#[tokio::test]
async fn a_condition_is_tried_saved_enforced_and_explained() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "clerk", &["order:refund"]).await;
    account.user(&world, "annika", &["clerk"]).await;
    account.send(&world, 0, "POST", "/groups", json!({"name": "<Finance>"})).await.is(201);
    let api = json!({"name": "Orders", "grant_types": [], "resources": ["https://orders.test"], "open_scopes": ["order:refund"]});
    account.send(&world, 0, "POST", "/clients", api).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let stored = async || account.ask(&world, 0, "GET", "/conditions/limit").await;

    let form = ada.get("/new-condition").await.form("/new-condition").with(&[
        ("name", "limit"),
        ("permissions", "order:refund"),
        ("any-0.1.path", "action.amount"),
        ("any-0.1.op", "le"),
        ("any-0.1.value", "500"),
        ("any-1.1.op", "group"),
        ("any-1.1.value", "<finance>"),
        ("who", "annika"),
        ("values", r#"{"action": {"amount": 700}}"#),
        ("step", "try"),
    ]);
    form.clone().with(&[("any-0.1.value", "much")]).submit(&mut ada).await.answers(422, "takes a number");
    form.submit(&mut ada).await.says("Denied.").says("action.amount is 700").says("as a scope");
    stored().await.is(404);

    form.with(&[("step", "save")]).submit(&mut ada).await;
    let page = ada
        .get("/conditions/limit")
        .await
        .says("order:refund is allowed only if action.amount is at most 500, or if");
    assert!(!page.text.contains("<Finance>"));
    let saved = stored().await.is(200).json;
    ada.get("/conditions/limit/edit").await.form("/edit").with(&[("step", "save")]).submit(&mut ada).await;
    assert_eq!(stored().await.json, saved);

    let question = "/check?who=annika&permission=order:refund";
    ada.get(question).await.says("Allowed.").says("but report-only");
    page.form("/state").with(&[("state", "enforced")]).submit(&mut ada).await;
    ada.get(question).await.says("Denied.").says("action.amount is missing");
    ada.get(&format!("{question}&values=%7B%22action%22:%7B%22amount%22:5%7D%7D")).await.says("Allowed.");
    ada.get(&format!("{question}&values=5")).await.answers(422, "Enter JSON");
    ada.get("/check?who=annika").await.says("Under a condition");
    for path in ["/check?permission=order:refund", "/check.csv?permission=order:refund"] {
        assert!(!ada.get(path).await.text.contains("annika"), "{path}");
    }
}
