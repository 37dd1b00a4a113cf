//! Configuration as code.

use conclave_client::native::{Account, ConfigRequest};
use serde_json::json;

pub(super) async fn plan_and_apply(account: &Account) {
    let mut config = account.export_config(Some("platform"), true).await.unwrap().value;
    config["roles"]["configured"] = json!({"description": "hunter2"});
    let request = ConfigRequest::new(config).prune(true);
    assert!(!format!("{request:?}").contains("hunter2"));
    let plan = account.plan_config(&request).await.unwrap().value;
    assert_eq!(plan.changes.iter().map(|change| change.name.as_str()).collect::<Vec<_>>(), ["configured"]);
    assert_eq!(account.apply_config(&request.digest(&plan.digest)).await.unwrap().value, plan);
    assert!(account.client().config_schema().await.unwrap()["properties"]["roles"].is_object());
}
