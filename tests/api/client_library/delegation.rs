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
    roles.delete("support").await.unwrap();
}
