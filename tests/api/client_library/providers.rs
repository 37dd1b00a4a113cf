//! The methods for identity providers and identities.

use conclave_client::native::{
    Account, LdapSyncOptions, NewGroup, NewUser, ProviderGroups, ProviderSettings,
};
use conclave_saml::testing::TestIdp;
use support::harness::PASSWORD;
use support::receiver::receiver;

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

    let new = ProviderSettings::ldap("ldap", "Corp", &receiver().replace("https", "ldaps"), "dc=corp");
    assert_eq!(providers.create(&new).await.unwrap().sync_minutes, Some(15));
    let mut changes = ProviderSettings::default();
    changes.poll_seconds = Some(0);
    changes.user_attributes = Some([("team".to_owned(), "ou[]".to_owned())].into());
    let changed = providers.update("ldap", &changes).await.unwrap();
    assert_eq!((changed.poll_seconds, changed.user_attributes["team"].as_str()), (Some(0), "ou[]"));
    let mut options = LdapSyncOptions::default();
    options.dry_run = true;
    assert_eq!(providers.start_sync("ldap", options).await.unwrap().state, "running");
    assert!(providers.get_sync("ldap").await.unwrap().dry_run);
    providers.delete("ldap").await.unwrap();
    manage_saml(account).await;
}

async fn manage_saml(account: &Account) {
    let (providers, idp) = (account.identity_providers(), TestIdp::new("https://idp.stories.test"));
    let mut new = ProviderSettings::saml("okta", "Okta");
    new.metadata = Some(idp.metadata().to_xml());
    assert_eq!(providers.create(&new).await.unwrap().certificates, [idp.key.certificate().pem()]);
    let first = providers.saml_keys("okta").await.unwrap().items[0].id.clone();
    let second = providers.create_saml_key("okta").await.unwrap().id.clone();
    assert!(providers.activate_saml_key("okta", second).await.unwrap().active);
    providers.delete_saml_key("okta", first).await.unwrap();
    providers.delete("okta").await.unwrap();
}
