//! Registers a passkey for a user.

use conclave::auth::authenticator::Authenticator;
use serde_json::json;

use crate::client::Client;
use crate::harness::{Account, OPENID_BASE};

/// A device that makes a passkey for whoever has the token.
pub async fn enrol(client: &Client, account: &Account, token: &str) -> Authenticator {
    let own = account.at("/users/me/factors/passkeys");
    let asked = client.post(0, format!("{own}/options")).by(token).await.is(200).json;
    let (device, made) = Authenticator::create(OPENID_BASE, &asked["publicKey"]).unwrap();
    let body = json!({"flow": asked["flow"], "credential": made, "label": "Laptop"});
    let added = client.post(1, &own).by(token).json(&body).await.is(201).json;
    assert_eq!((&added["kind"], &added["synced"]), (&json!("passkey"), &json!(false)));
    client.post(2, &own).by(token).json(&body).await.says(400, "invalid_value");
    device
}
