//! The methods for identity providers and identities.

use conclave_client::native::{Account, NewGroup, NewUser, ProviderGroups, ProviderSettings};

use crate::harness::PASSWORD;
use crate::requests::receiver;

pub(super) async fn manage(account: &Account) {
    let providers = account.identity_providers();
    let mut new = ProviderSettings::new("corp", "oidc", "Corp", "conclave");
    (new.issuer, new.client_secret) = (Some(receiver()), Some("hunter2".to_owned().into()));
    assert!(!format!("{new:?}").contains("hunter2"));
    assert_eq!(providers.create(&new).await.unwrap().scopes, ["openid", "email", "profile"]);

    let group = account.groups().create(&NewGroup::named("Mapped")).await.unwrap().id;
    let mut changes = ProviderSettings::default();
    changes.groups = Some(ProviderGroups::new("teams", [("dev".to_owned(), group)]));
    assert_eq!(providers.update("corp", &changes).await.unwrap().groups, changes.groups);
    account.groups().delete(group).await.unwrap();
    assert_eq!(providers.get("corp").await.unwrap().groups, None);
    assert_eq!(providers.list().await.unwrap().items.len(), 1);
    assert!(!providers.test("corp").await.unwrap().ok);

    let user = account.users().create(&NewUser::named("linked", PASSWORD)).await.unwrap().id;
    let identity = providers.add_identity(user, "corp", "42").await.unwrap().value;
    assert_eq!(providers.identities(user).await.unwrap().items, std::slice::from_ref(&identity));
    providers.remove_identity(user, identity.id).await.unwrap();
    providers.delete("corp").await.unwrap();
    account.users().delete(user).await.unwrap();
}
