//! The methods for delegated administration.

use conclave_client::native::{Account, Manages, RoleTemplate};

pub(super) async fn managers(account: &Account) {
    let roles = account.roles();
    roles.create_from_template("support", RoleTemplate::HelpDesk).await.unwrap();
    assert_eq!(roles.delegation("support").await.unwrap().value.manages, Some(Manages::All));
    let named = Manages::Named { roles: vec!["support".to_owned()], groups: Vec::new() };
    for manages in [Some(named), Some(Manages::All), None] {
        assert_eq!(roles.set_manages("support", manages.clone()).await.unwrap().value.manages, manages);
    }
    assert!(roles.assignable().all().await.unwrap().iter().any(|role| role.name == "support"));
    assert!(account.set_strict_delegation(true).await.unwrap().value.strict_delegation);
    account.set_strict_delegation(false).await.unwrap();
    assert!(!account.delegation_settings().await.unwrap().value.strict_delegation);
    for is_on in [true, false] {
        account.set_review_manual_grants(is_on).await.unwrap();
        assert_eq!(account.credential_review_settings().await.unwrap().value.review_manual_grants, is_on);
        account.set_mfa_for_resource_roles(is_on).await.unwrap();
        assert_eq!(account.mfa_role_settings().await.unwrap().value.mfa_for_resource_roles, is_on);
    }
    roles.delete("support").await.unwrap();
}
