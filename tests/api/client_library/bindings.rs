//! The methods for nested groups, role bindings and checks on resources.

use std::time::{Duration, UNIX_EPOCH};

use conclave_client::native::{
    AccessChange, Account, BindingFilter, Grantee, NewBinding, NewGroup, NewRole, NewServiceAccount,
    Principal, Question,
};

pub(super) async fn through_groups(account: &Account) {
    let (groups, bindings, checks) = (account.groups(), account.bindings(), account.checks());
    account.service_accounts().create(&NewServiceAccount::named("indexer")).await.unwrap();
    account.roles().create(&NewRole::named("archivist").permission("record:read")).await.unwrap();
    let indexer = Principal::service("indexer");
    let outer = groups.create(&NewGroup::named("Staff")).await.unwrap().id;
    let inner = groups.create(&NewGroup::named("Archive")).await.unwrap().id;
    groups.add(inner, &indexer).await.unwrap();
    assert!(groups.add_group(outer, inner).await.unwrap().changed);
    assert_eq!(groups.nested(outer).all().await.unwrap()[0].id, inner);
    assert_eq!(groups.transitive_members(outer).all().await.unwrap().len(), 1);
    assert_eq!(groups.transitive_of(&indexer).await.unwrap().items.len(), 2);

    let end = UNIX_EPOCH + Duration::from_hours(1_000_000);
    let new = NewBinding::new(Grantee::group(outer), "archivist", "record/1").expires_at(end);
    let created = bindings.create(&new).await.unwrap().value;
    assert_eq!((created.expires_at, created.expired), (Some(end), false));
    let filter = BindingFilter::default().principal(Grantee::group("staff")).role("archivist").on("record/1");
    assert_eq!(bindings.list(&filter).all().await.unwrap(), std::slice::from_ref(&created));
    let questions = [1, 2].map(|id| Question::of_service("indexer", "record:read").on("record", id));
    let verdicts = checks.on_resources(&questions).await.unwrap().value;
    assert!(verdicts[0].allowed && !verdicts[1].allowed);
    bindings.delete(&created.id).await.unwrap();
    assert!(!checks.on_resource(&questions[0]).await.unwrap().allowed);

    bindings.create_many(&[NewBinding::new(Grantee::group(outer), "archivist", "*")]).await.unwrap();
    assert_eq!(account.memberships().transitive_roles(&indexer).await.unwrap().items, ["archivist"]);
    let preview = account.preview_access(&[AccessChange::delete_group(inner)]).await.unwrap().value;
    let role = preview.differences.iter().find(|one| one.kind == "role").unwrap();
    assert!(preview.complete && role.lost.service_accounts == 1);
    assert_eq!(role.lost.first[0].name.as_deref(), Some("indexer"));
    assert!(groups.remove_group(outer, inner).await.unwrap().changed);
    account.roles().delete("archivist").await.unwrap();
    for group in [outer, inner] {
        groups.delete(group).await.unwrap();
    }
}
