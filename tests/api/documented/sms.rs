//! SMS against the document.

use serde_json::json;
use support::sms_gateway::Gateway;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    asker.ask(&format!("GET {IN}/sms"), &[], None, 200).await;
    asker.example_of(&format!("POST {IN}/users/{{user}}/factors/sms"), &[("user", "me")], 409).await;
    asker.example_of(&format!("POST {IN}/sign-in/sms"), &[], 401).await;
    asker.ask(&format!("PUT {IN}/sms"), &[], Some(Gateway::open().settings("twilio")), 200).await;
    // This node has no `outbound_allow`.
    asker.example_of(&format!("POST {IN}/sms/test"), &[], 424).await;
    assert_eq!(asker.ask(&format!("GET {IN}/sms"), &[], None, 200).await["sent_today"], json!(1));
    asker.ask(&format!("DELETE {IN}/sms"), &[], None, 204).await;
}
