//! The SMS gateway. The shared cluster may not call it: `tests/openid/sms.rs` has a whole sign-in.

use conclave_client::native::{Account, NewSmsGateway};
use support::sms_gateway::{Gateway, KEY_SID, SECRET, SID};
use uuid::Uuid;

pub(super) async fn set_and_delete(account: &Account) {
    let url = Gateway::open().url;
    for new in [NewSmsGateway::http(&url, &["+44"]), NewSmsGateway::twilio(SID, "Acme", &["+44"]).url(&url)] {
        let new = new.secret(SECRET.to_owned()).daily_limit(5);
        assert!(!format!("{new:?}").contains(SECRET));
        let set = account.set_sms_gateway(&new).await.unwrap();
        assert_eq!((set.has_secret, set.daily_limit), (true, Some(5)));
    }
    let with_key = NewSmsGateway::twilio_with_api_key(SID, KEY_SID, "Acme", &["+44"]).url(&url);
    let set = account.set_sms_gateway(&with_key.secret(SECRET.to_owned())).await.unwrap();
    assert_eq!(set.api_key_sid.as_deref(), Some(KEY_SID));

    assert_eq!(account.send_test_sms("+447700900123").await.unwrap_err().code(), Some("sms_not_sent"));
    assert!(account.sms_gateway().await.unwrap().value.last_error.unwrap().contains("outbound_allow"));
    account.delete_sms_gateway().await.unwrap();
    assert_eq!(
        account.factors().add_phone("+447700900123").await.unwrap_err().code(),
        Some("sms_not_configured")
    );
    assert_eq!(
        account.send_sign_in_sms("none".to_owned(), Uuid::nil()).await.unwrap_err().code(),
        Some("sign_in_expired")
    );
}
