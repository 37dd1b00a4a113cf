//! Users without a password, their groups and attributes, and the search for them.

use conclave_client::native::{
    Account, Attributes, InvitationExtras, NewGroup, NewInvitations, NewUser, PasswordlessUser, UserExtras,
    UserFilter,
};
use support::harness::PASSWORD;

pub(super) async fn users(account: &Account) {
    let users = account.users();
    account.groups().create(&NewGroup::named("Newcomers")).await.unwrap();
    let mut extras = UserExtras::default();
    extras.groups.push("Newcomers".to_owned());
    extras.attributes.insert("level".to_owned(), 3.into());
    let mut new = PasswordlessUser::default();
    new.name = Some("nia".to_owned());
    let nia = users.create_passwordless(&new, &extras).await.unwrap().id;
    let noa = users.create_with(&NewUser::named("noa", PASSWORD), &extras).await.unwrap().id;
    assert_eq!(users.attributes(nia).await.unwrap().value, extras.attributes);
    assert!(users.set_attributes(noa, &Attributes::new()).await.unwrap().value.is_empty());

    let mut filter = UserFilter::default();
    filter.group = Some("Newcomers".to_owned());
    let found = users.search(&filter).limit(1).all().await.unwrap();
    assert_eq!(found.iter().map(|user| user.id).collect::<Vec<_>>(), [nia, noa]);
    let people = NewInvitations { emails: vec!["ned@example.com".to_owned()], ..NewInvitations::default() };
    let sent = account.invitations().send_to_groups(&people, &["Newcomers"]).await.unwrap().value;
    assert_eq!(sent.items.len(), 1);

    let mut given = InvitationExtras::default();
    (given.name, given.attributes) = (Some("ned".to_owned()), extras.attributes);
    account.invitations().send_with(&people, &given).await.unwrap();
    let pending = account.invitations().list_details().all().await.unwrap();
    assert_eq!(pending.last().unwrap().extras, given);

    assert!(users.schedule_deletion(noa).await.unwrap().deletion_due_at.is_some());
    assert_eq!(users.restore(noa).await.unwrap().deletion_due_at, None);
}
