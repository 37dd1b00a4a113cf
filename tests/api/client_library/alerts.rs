//! The methods for alerts.

use conclave_client::native::{Account, NewUser};
use support::harness::PASSWORD;

pub(super) async fn call_all(account: &Account) {
    let usual = account.alert_settings().await.unwrap().value.alerts;
    let mut strict = usual;
    strict.user_failures = 1;
    account.set_alerts(strict).await.unwrap();
    let user = account.users().create(&NewUser::named("guessed", PASSWORD)).await.unwrap().value.id;
    assert!(account.sign_in("guessed", "a guess").await.is_err());

    let alert = account.alerts().await.unwrap().value.items.remove(0);
    assert_eq!((alert.kind.as_str(), alert.user), ("repeated_failures", Some(user)));
    account.dismiss_alert(&alert.id).await.unwrap();

    account.block_address("2001:db8::1").await.unwrap();
    let blocked = account.blocked_addresses().await.unwrap().value.items.remove(0);
    assert_eq!(blocked.address, "2001:db8::/64");
    account.unblock_address(&blocked.address).await.unwrap();

    account.users().delete(user).await.unwrap();
    account.set_alerts(usual).await.unwrap();
}
