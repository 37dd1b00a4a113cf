//! The methods for SCIM directories.

use conclave_client::native::{Account, DirectorySettings, NewApiKey, NewGroup};

pub(super) async fn manage(account: &Account) {
    let directories = account.directories();
    let made = directories.create(&DirectorySettings::named("entra")).await.unwrap().value;
    let id = made.directory.id;
    let mut changes = DirectorySettings::default();
    changes.trusted_domains = Some(vec!["Example.com".to_owned()]);
    assert_eq!(directories.update("entra", &changes).await.unwrap().trusted_domains, ["example.com"]);
    assert_eq!(directories.get(id).await.unwrap().last_request_at, None);
    assert_eq!(directories.list().await.unwrap().items.len(), 1);

    directories.add_key(id, &NewApiKey::default()).await.unwrap();
    directories.revoke_key(id, made.key.key_id).await.unwrap();
    assert_eq!(directories.keys(id).await.unwrap().items.len(), 2);

    let group = account.groups().create(&NewGroup::named("Provisioned")).await.unwrap().id;
    assert!(directories.assign_group(group, Some(id)).await.unwrap().changed);
    assert_eq!(directories.of_group(group).await.unwrap().managed_by, Some(id));
    assert!(!directories.assign_user("me", None).await.unwrap().changed);
    assert_eq!(directories.of_user("me").await.unwrap().managed_by, None);
    directories.delete(id).await.unwrap();
    account.groups().delete(group).await.unwrap();
}
