//! Provisioning in a configuration, and who may change a provisioned client. The rule admits nobody, so nothing is sent.

use serde_json::{Value, json};
use support::receiver::receiver;

use super::{Pipeline, has_errors, warns};

fn config(settings: &Value) -> Value {
    json!({"clients": {"crm": {"access": {"everyone": false}}}, "provisioning": {"crm": settings}})
}

#[tokio::test]
async fn a_plan_keeps_removals_only_and_requires_a_token_for_a_new_url() {
    let root = Pipeline::new().await;
    let url = format!("{}scim", receiver());
    warns(root.apply(&config(&json!({"url": url}))).await, "has no `token`");
    root.apply(&config(&json!({"url": url, "token": "hunter2", "state": "removals_only"}))).await.is(200);

    let active = config(&json!({"url": format!("{url}/"), "token": "Bearer hunter2", "state": "active"}));
    warns(root.plan(&active).await, "stays `removals_only`");
    root.must_match(&active).await;

    let moved = config(&json!({"url": format!("{url}/other")}));
    has_errors(root.apply(&moved).await, &[("provisioning.crm", "required with a new URL")]);
}

#[tokio::test]
async fn widening_or_deleting_a_provisioned_client_requires_what_its_provisioning_does() {
    let root = Pipeline::new().await;
    root.apply(&config(&json!({"url": receiver(), "token": "hunter2"}))).await.is(200);
    let admin = root.with("applications", &["iam:clients:*"]).await;

    admin.ask("GET", "/clients/crm/provisioning").await.says(403, "forbidden");
    admin
        .ask("PATCH", "/clients/crm")
        .json(&json!({"access": {"everyone": true}}))
        .await
        .says(403, "forbidden");
    admin.ask("DELETE", "/clients/crm").await.says(403, "forbidden");
    admin.ask("PATCH", "/clients/crm").json(&json!({"name": "CRM"})).await.is(200);
    root.ask("DELETE", "/clients/crm").await.is(204);
}
