//! The methods for offboarding.

use std::time::Duration;

use conclave_client::Session;
use conclave_client::native::{
    AccessRule, Account, ApplicationOptions, LdapTree, NewApplication, NewUser, UserStatus,
};
use support::harness::PASSWORD;

pub(super) async fn call_all(account: &Account) {
    let (mut options, mut access) = (ApplicationOptions::default(), AccessRule::default());
    access.everyone = Some(true);
    (options.access, options.ldap) = (Some(access), Some(LdapTree::default()));
    let new = NewApplication { name: "Calendar".to_owned(), ..NewApplication::default() };
    let app = account.applications().create_with(&new, &options).await.unwrap().value.application.id;

    let users = account.users();
    let user = users.create(&NewUser::named("leaver", PASSWORD)).await.unwrap().value.id;
    let tokens = account.sign_in("leaver", PASSWORD).await.unwrap().value;
    Session::new(account.client(), tokens).account().app_passwords().create(&app, "Phone").await.unwrap();
    assert_eq!(users.offboarding(user).await.unwrap().items[0].state, "active");

    users.disable(user).await.unwrap();
    let offboarding = users.confirm_offboarding(user, &app).await.unwrap().value;
    assert!(
        offboarding.complete && offboarding.status == UserStatus::Disabled && offboarding.ended_at.is_some()
    );
    let item = &offboarding.items[0];
    assert_eq!((&item.client, item.by.as_str(), item.state.as_str()), (&app, "conclave", "ended"));
    assert!(users.incomplete_offboardings().all().await.unwrap().iter().all(|open| open.user != user));
    let ended_at = offboarding.ended_at.unwrap();
    let leavers =
        users.offboardings_between(ended_at, ended_at + Duration::from_secs(1)).all().await.unwrap();
    assert!(leavers.iter().any(|leaver| leaver.user == user));

    assert_eq!(item.evidence.as_deref(), Some("verified"));
    assert!(users.strict_offboarding(user).await.unwrap().strict);
    assert!(users.export_offboarding("leaver").await.unwrap().next_part().await.unwrap().is_some());
    for is_on in [true, false] {
        account.set_strict_offboarding(is_on).await.unwrap();
        assert_eq!(account.offboarding_settings().await.unwrap().value.strict_offboarding, is_on);
    }

    users.delete(user).await.unwrap();
    account.applications().delete(&app).await.unwrap();
}
