//! Conditions against the document.

use serde_json::json;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let condition = json!({"permissions": ["order:refund"], "any": [[{"path": "action.amount", "op": "le", "value": 500}]]});
    for (route, body, status) in [
        ("PUT ../conditions/{condition}", Some(&condition), 201),
        ("PUT ../conditions/{condition}", Some(&condition), 200),
        ("GET ../conditions", None, 200),
        ("GET ../conditions/{condition}", None, 200),
        ("GET ../conditions/{condition}/report", None, 200),
        ("DELETE ../conditions/{condition}", None, 204),
    ] {
        asker.ask(&route.replace("..", IN), &[("condition", "limit")], body.cloned(), status).await;
    }
}
