//! The methods for end dates.

use std::time::{Duration, UNIX_EPOCH};

use conclave_client::native::{Account, NewGroup, NewUser, PasswordlessUser, Principal, UserExtras};
use support::harness::PASSWORD;

pub(super) async fn set_and_remove(account: &Account) {
    let (users, groups) = (account.users(), account.groups());
    let end = UNIX_EPOCH + Duration::from_secs(4_102_444_799);
    let mut new = PasswordlessUser::default();
    new.name = Some("contractor".to_owned());
    let extras = UserExtras::default();

    let intern = users.create_until(&NewUser::named("intern", PASSWORD), &extras, end).await.unwrap().value;
    assert_eq!(intern.expires_at, Some(end));
    users.delete(intern.item.id).await.unwrap();

    let user = users.create_passwordless_until(&new, &extras, end).await.unwrap().item.id;
    let shown = users.get_with_end_date(user).await.unwrap().value;
    assert_eq!((shown.item.id, shown.expires_at), (user, Some(end)));
    assert!(users.list_with_end_dates().all().await.unwrap().contains(&shown));
    assert_eq!(users.set_end_date(user, None).await.unwrap().expires_at, None);

    let group = groups.create(&NewGroup::named("Temporary")).await.unwrap().value.id;
    let member = Principal::user(user);
    for end in [Some(end), None] {
        assert!(groups.add_until(group, &member, end).await.unwrap().changed);
        assert_eq!(groups.members_with_end_dates(group).all().await.unwrap()[0].expires_at, end);
        assert_eq!(groups.of_with_end_dates(&member).await.unwrap().items[0].expires_at, end);
        let access = account.effective_access().of_user(user).await.unwrap().value;
        assert_eq!(access.groups[0].paths[0].steps[0].expires_at, end);
    }

    groups.delete(group).await.unwrap();
    users.delete(user).await.unwrap();
}
