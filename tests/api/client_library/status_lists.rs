//! The verifier sees revocations in the status lists of real nodes.

use conclave_client::native::{Account, NewUser};
use conclave_client::verify::{TokenError, Verifier};
use support::harness::{PASSWORD, eventually};

pub(super) async fn revoke_and_verify(account: &Account) {
    let verifier = Verifier::new(account, account.show().await.unwrap().value.issuer).require_status();
    account.users().create(&NewUser::with_email("vera@example.com", PASSWORD)).await.unwrap();
    let sign_in = async || account.sign_in("vera@example.com", PASSWORD).await.unwrap().value;
    assert!(matches!(
        verifier.verify(sign_in().await.access_token.expose()).await,
        Err(TokenError::BadClaims)
    ));

    assert!(account.set_status_lists(true).await.unwrap().value.status_lists);
    let (revoked, kept) = (sign_in().await, sign_in().await);
    eventually("a list", async || verifier.verify(revoked.access_token.expose()).await.ok()).await;
    account.sessions().end(revoked.session).await.unwrap();
    let error =
        eventually("a rejection", async || verifier.verify(revoked.access_token.expose()).await.err());
    assert!(matches!(error.await, TokenError::Expired));
    verifier.verify(kept.access_token.expose()).await.unwrap();

    account.set_status_lists(false).await.unwrap();
    assert!(!account.status_list_settings().await.unwrap().value.status_lists);
}
