//! Networks and access policies against the document.

use serde_json::json;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let network = json!({"ranges": ["203.0.113.0/24"]});
    let policy = json!({"applications": "all", "outside": ["office"], "require": "aal2", "max_age_s": 3_600});
    for (route, body, status) in [
        ("PUT ../networks/{network}", Some(&network), 201),
        ("PUT ../networks/{network}", Some(&network), 200),
        ("PUT ../access-policies/{policy}", Some(&policy), 201),
        ("PUT ../access-policies/{policy}", Some(&policy), 200),
        ("GET ../networks", None, 200),
        ("GET ../networks/{network}", None, 200),
        ("GET ../access-policies", None, 200),
        ("GET ../access-policies/{policy}", None, 200),
        ("GET ../access-policies/{policy}/report", None, 200),
        ("GET ../administration/access", None, 200),
        ("DELETE ../networks/{network}", None, 409),
        ("DELETE ../access-policies/{policy}", None, 204),
        ("DELETE ../networks/{network}", None, 204),
    ] {
        asker
            .ask(&route.replace("..", IN), &[("network", "office"), ("policy", "mfa")], body.cloned(), status)
            .await;
    }
}
