//! The Rust client verifies tokens in Keycloak's format.

use conclave_client::Client;
use conclave_client::verify::{TokenError, Verifier};
use serde_json::json;
use support::harness::{OPENID_BASE, eventually};

use super::{Company, MARA, MARA_ID, realm};

#[tokio::test]
async fn an_access_token_passes_until_it_is_revoked_and_an_id_token_never() {
    let company = Company::new("").await;
    company.import(&realm()).await;
    company.send("PATCH", "/settings", json!({"status_lists": true})).await.is(200);
    let (_, tokens) = company.sign_in().await;
    let (access, id) = (tokens.text("access_token"), tokens.text("id_token"));

    let account = Client::new([company.node.url(0)]).unwrap().account(&company.account.id);
    let issuer = format!("{OPENID_BASE}/oidc/{}", company.account.id);
    let create =
        |issuer: &str, audience: &str| Verifier::new(&account, issuer).audience(audience).require_status();
    assert!(matches!(create(&issuer, "billing").verify(&access).await, Err(TokenError::WrongKind)));

    let verifier = create(&issuer, "billing").keycloak_format();
    let claims = verifier.verify(&access).await.unwrap();
    assert_eq!((claims.sub.as_str(), claims.azp.as_str()), (MARA_ID, "shop"));
    assert_eq!(claims.realm_access.roles, ["Release Manager"]);
    assert_eq!(claims.resource_access["shop"].roles, ["orders-read"]);
    assert_eq!(claims.other["preferred_username"], MARA);

    // The ID token has this audience, and the access token has not.
    let of_shop = create(&issuer, "shop").keycloak_format();
    assert!(matches!(of_shop.verify(&id).await, Err(TokenError::WrongKind)));
    assert!(matches!(of_shop.verify(&access).await, Err(TokenError::NotForUs)));
    let of_other_issuer = create(OPENID_BASE, "billing").keycloak_format();
    assert!(matches!(of_other_issuer.verify(&access).await, Err(TokenError::NotForUs)));
    let forged = format!("{}.{}", access.rsplit_once('.').unwrap().0, id.rsplit_once('.').unwrap().1);
    assert!(matches!(verifier.verify(&forged).await, Err(TokenError::BadSignature)));

    company.change("shop", json!({"enabled": false})).await;
    eventually("the revocation", async || {
        matches!(verifier.verify(&access).await, Err(TokenError::Expired)).then_some(())
    })
    .await;
}
