//! Users who signed in to Keycloak through a provider go on doing so.

use serde_json::json;

use super::{REFUSED, Stage, says};
use crate::keycloak::{import, realm};

#[tokio::test]
async fn an_identity_from_keycloak_signs_its_user_in() {
    const TENANT: &str = "11111111-1111-4111-8111-111111111111";
    let stage = Stage::new(1).await;
    stage.provider("google", json!({})).await;
    stage.provider("entra", json!({"id": "microsoft", "tenants": [TENANT]})).await;
    let mut realm = realm();
    realm["users"][0]["federatedIdentities"] = json!([
        {"identityProvider": "microsoft", "userId": "object-id"},
        {"identityProvider": "gitlab", "userId": "42"},
    ]);
    let (_, report) = import(&stage.client, &stage.account, &realm).await;
    assert_eq!(report.iter().filter(|line| line.starts_with("identity_left_out")).count(), 1, "{report:?}");
    assert_eq!(stage.subjects("mara.lindqvist").await, [format!("{TENANT}/object-id")]);

    let token = stage.sign_in("google", json!({"sub": "100000000000000000001"})).await;
    assert_eq!(token["sub"], realm["users"][3]["id"]);
    says(stage.visit(&mut stage.browser(), "google", json!({"sub": "100000000000000000002"})).await, REFUSED);
}
