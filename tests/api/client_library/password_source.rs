//! The password source of a lazy migration.

use std::time::{Duration, SystemTime};

use conclave::clock::{Clock, SystemClock};
use conclave_client::native::{Account, NewPasswordSource, PasswordSourceState};

pub(super) async fn set_and_delete(account: &Account) {
    let new = NewPasswordSource::new("oauth", "https://login.stories.test/token")
        .client_id("migration")
        .client_secret("hunter2".to_owned())
        .until(SystemTime::UNIX_EPOCH + Duration::from_millis(SystemClock.now().0) + Duration::from_hours(1));
    assert!(!format!("{new:?}").contains("hunter2"));
    let source = account.set_password_source(&new).await.unwrap().value;
    assert_eq!(
        (source.state, source.has_client_secret, source.waiting),
        (PasswordSourceState::Active, true, 0)
    );
    account.delete_password_source().await.unwrap();
    assert_eq!(account.password_source().await.unwrap().state, PasswordSourceState::None);
}
