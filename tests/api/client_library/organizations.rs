//! The methods for organizations.

use std::time::{Duration, SystemTime};

use conclave_client::native::{
    Account, NewApiKey, NewRole, NewUser, OrganizationGrant, OrganizationProviderSettings,
    OrganizationSettings, Organizations, ProviderRoles, ProviderSettings,
};
use support::harness::PASSWORD;
use support::receiver::receiver;

pub(super) async fn call_all(account: &Account) {
    account.roles().create(&NewRole::named("org-editor").permission("docs:write")).await.unwrap();
    account.set_organization_roles(&["org-editor"]).await.unwrap();
    assert_eq!(account.organization_roles().await.unwrap().organization_roles, ["org-editor"]);

    let organizations = account.organizations();
    let id = organizations.create(&OrganizationSettings::new("acme", "Acme")).await.unwrap().id;
    let mut changes = OrganizationSettings::default();
    changes.max_members = Some(Some(5));
    assert_eq!(organizations.update(id, &changes).await.unwrap().max_members, Some(5));
    assert_eq!(organizations.list().all().await.unwrap(), [organizations.get("acme").await.unwrap().value]);
    assert!(organizations.list_with_prefix("b").all().await.unwrap().is_empty());
    assert_eq!(organizations.roles(id).await.unwrap().items[0].name, "org-editor");

    members(account).await;
    assert_eq!(organizations.add_domain(id, "Acme.test").await.unwrap().status, "pending");
    assert_eq!(organizations.verify_domain_without_dns(id, "acme.test").await.unwrap().status, "verified");
    providers(&organizations).await;
    directories(&organizations).await;
    organizations.remove_domain(id, "acme.test").await.unwrap();
    assert!(organizations.domains(id).await.unwrap().items.is_empty());

    let log = organizations.audit(id).all().await.unwrap();
    assert_eq!(log.last().unwrap().action, "organization.create");
    organizations.delete(id).await.unwrap();
    account.set_organization_roles(&[]).await.unwrap();
}

async fn members(account: &Account) {
    let organizations = account.organizations();
    let grant = OrganizationGrant::of_roles(&["org-editor"]);
    let user = account.users().create(&NewUser::named("org-member", PASSWORD)).await.unwrap().id;

    assert_eq!(organizations.set_member("acme", user, &grant).await.unwrap().roles, grant.roles);
    let end = Some(SystemTime::UNIX_EPOCH + Duration::from_hours(1_000_000));
    let member = organizations.set_member_until("acme", user, &grant, end).await.unwrap().value;
    assert!(member.expires_at.is_some());
    assert_eq!(organizations.member("acme", user).await.unwrap().value, member);
    assert_eq!(organizations.members("acme").all().await.unwrap(), [member]);
    assert_eq!(organizations.of_user(user).all().await.unwrap()[0].slug, "acme");
    organizations.remove_member("acme", user).await.unwrap();

    // The cluster is shared, and sends no emails.
    let rejected =
        organizations.invite("acme", &["maya@acme.test"], &grant.as_administrator()).await.unwrap_err();
    assert_eq!(rejected.code(), Some("mail_not_configured"));
    assert!(organizations.invitations("acme").all().await.unwrap().is_empty());
    assert_eq!(organizations.revoke_invitation("acme", "1-0").await.unwrap_err().status(), Some(404));
    assert_eq!(organizations.accept_invitation("none".to_owned()).await.unwrap_err().status(), Some(410));
}

async fn providers(organizations: &Organizations) {
    let mut new = ProviderSettings::new("corp", "oidc", "Corp", "conclave");
    new.issuer = Some(receiver());
    new.client_secret = Some("hunter2".to_owned().into());
    let created = organizations.create_provider("acme", &new.into()).await.unwrap().value;
    assert_eq!(
        (created.provider.id.as_str(), created.provider.domains),
        ("corp", vec!["acme.test".to_owned()])
    );

    let roles = ProviderRoles::new("teams", [("dev".to_owned(), "org-editor".to_owned())].into());
    let mut changes = OrganizationProviderSettings::default();
    changes.groups = Some(Some(roles.clone()));
    organizations.update_provider("acme", "corp", &changes).await.unwrap();
    assert_eq!(organizations.provider("acme", "corp").await.unwrap().groups, Some(roles));
    assert_eq!(organizations.providers("acme").await.unwrap().items.len(), 1);
    assert!(!organizations.test_provider("acme", "corp").await.unwrap().ok);
    organizations.delete_provider("acme", "corp").await.unwrap();
}

async fn directories(organizations: &Organizations) {
    let created = organizations.create_directory("acme", "entra").await.unwrap().value;
    let id = created.directory.id;
    assert_eq!(organizations.directory("acme", "entra").await.unwrap().id, id);
    assert_eq!(organizations.directories("acme").await.unwrap().items.len(), 1);

    let second = organizations.add_directory_key("acme", id, &NewApiKey::default()).await.unwrap().key_id;
    organizations.revoke_directory_key("acme", id, created.key.key_id).await.unwrap();
    assert!(organizations.directory_keys("acme", id).await.unwrap().items.iter().any(|key| key.id == second));

    assert!(organizations.groups("acme").all().await.unwrap().is_empty());
    assert_eq!(organizations.set_group_roles("acme", id, &[]).await.unwrap_err().status(), Some(404));
    organizations.delete_directory("acme", id).await.unwrap();
}
