//! An access policy for administration, and requests from outside its network.

use serde_json::{Value, json};

use crate::client::{Ask, Client};
use crate::harness::Account;

/// Enforces a policy that denies administration outside the loopback address. `changes` replace its fields.
pub async fn restrict(client: &Client, account: &Account, changes: &Value) {
    let mut policy = json!({"applications": [], "administration": true, "outside": ["lab"], "require": "deny", "state": "enforced"});
    let fields = policy.as_object_mut().unwrap();
    fields.extend(changes.as_object().unwrap().clone());
    fields.retain(|_, value| !value.is_null());

    let network = json!({"ranges": ["127.0.0.1/32"]});
    for (path, body) in [("/networks/lab", network), ("/access-policies/lab-only", policy)] {
        let reply = account.send(client, 0, "PUT", path, body).await;
        assert!(reply.status < 300, "{path}: {}", reply.json);
    }
}

/// The header of an untrusted proxy makes the address unknown, whatever it claims.
pub fn outside(ask: Ask) -> Ask {
    ask.header("x-forwarded-for", "127.0.0.1")
}
