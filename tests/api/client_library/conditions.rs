//! The methods for conditions.

use conclave_client::native::{Account, ConditionSettings, Evaluation, ResourceId, Subject};
use serde_json::json;

pub(super) async fn call_all(account: &Account) {
    let conditions = account.conditions();
    let is_small = json!({"path": "action.amount", "op": "le", "value": 500});
    let settings = ConditionSettings::new(&["order:refund"], vec![vec![is_small]]).enforced();
    let created = conditions.set("limit", &settings).await.unwrap().value;
    assert_eq!(created.settings, settings);
    assert_eq!(conditions.get("limit").await.unwrap().value, created);
    assert_eq!(conditions.list().await.unwrap().value.items, [created]);
    assert_eq!(conditions.report("limit").await.unwrap().value.count, 0);

    let order = || ResourceId::new("order", 7);
    let root = account.users().get("me").await.unwrap().value.id;
    for (amount, expected) in [(500, true), (501, false)] {
        let evaluation =
            Evaluation::new(Subject::user(root), "refund", order()).with("action", "amount", amount);
        assert_eq!(account.decisions().evaluate(&evaluation).await.unwrap().value.decision, expected);
    }

    let of_token = Evaluation::of_token("hunter2", "conclave", "refund", order());
    let denied = account.decisions().evaluate(&of_token).await.unwrap().value;
    assert_eq!(denied.context.unwrap()["reason"], "invalid_token");
    assert!(!format!("{of_token:?}").contains("hunter2"));
    conditions.delete("limit").await.unwrap();
}
