//! The methods for hooks. The cluster may not call their URL, so a test fails.

use conclave_client::native::{Account, HookApplications, HookSettings};
use support::receiver::receiver;

pub(super) async fn call_all(account: &Account) {
    let hooks = account.hooks();
    let for_all = HookSettings::new("token", receiver(), Some(HookApplications::All));
    let created = hooks.set("billing", &for_all).await.unwrap().value;
    assert_eq!(
        (created.secret.is_some(), &created.hook.settings.applications),
        (true, &for_all.applications)
    );

    let changed = hooks
        .set_with_header("billing", &HookSettings::new("registration", receiver(), None), None)
        .await
        .unwrap()
        .value;
    assert_eq!(hooks.get("billing").await.unwrap().value, changed.hook);
    assert_eq!(hooks.list().await.unwrap().value.items, [changed.hook]);

    assert_eq!(hooks.test("billing", "new@example.com", None).await.unwrap().value.outcome, "failed");
    assert_eq!(hooks.calls("billing").await.unwrap().value.failed, 0);
    assert!(hooks.replace_secret("billing").await.unwrap().value.secret.expose().starts_with("whsec_"));
    hooks.delete("billing").await.unwrap();
}
