//! Hooks against the document.

use serde_json::json;
use support::receiver::receiver;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let hook =
        json!({"point": "registration", "url": receiver(), "header": {"name": "X-Key", "value": "key"}});
    let test = json!({"user": "new@example.com"});
    for (route, body, status) in [
        ("PUT ../hooks/{hook}", Some(&hook), 201),
        ("PUT ../hooks/{hook}", Some(&hook), 200),
        ("GET ../hooks", None, 200),
        ("GET ../hooks/{hook}", None, 200),
        ("POST ../hooks/{hook}/test", Some(&test), 200),
        ("GET ../hooks/{hook}/calls", None, 200),
        ("POST ../hooks/{hook}/secret", None, 201),
        ("DELETE ../hooks/{hook}", None, 204),
    ] {
        asker.ask(&route.replace("..", IN), &[("hook", "signup")], body.cloned(), status).await;
    }
}
