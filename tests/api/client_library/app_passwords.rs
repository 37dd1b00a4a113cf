//! The methods for LDAP applications and app passwords.

use conclave_client::native::{AccessRule, Account, ApplicationOptions, LdapTree, NewApplication};

pub(super) async fn manage(account: &Account) {
    let (mut options, mut access) = (ApplicationOptions::default(), AccessRule::default());
    access.everyone = Some(true);
    (options.access, options.ldap) = (Some(access), Some(LdapTree::default()));
    let new = NewApplication { name: "Mail".to_owned(), ..NewApplication::default() };
    let id = account.applications().create_with(&new, &options).await.unwrap().value.application.id;
    let tree = account.applications().options(&id).await.unwrap().value.ldap.unwrap();
    assert!(tree.base_dn.unwrap().starts_with(&format!("dc={id},")));

    let passwords = account.app_passwords();
    let created = passwords.create(&id, "Phone").await.unwrap().value;
    assert!(!format!("{created:?}").contains(created.password.expose()));
    assert_eq!(passwords.list("me").await.unwrap().items, std::slice::from_ref(&created.app_password));
    passwords.revoke("me", created.app_password.id).await.unwrap();
    account.applications().delete(&id).await.unwrap();
}
