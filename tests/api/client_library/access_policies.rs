//! The methods for networks and access policies.

use conclave_client::native::{Account, PolicyApplications, PolicySettings, TestedSignIn};

pub(super) async fn call_all(account: &Account) {
    let policies = account.access_policies();
    let office = policies.set_network("office", &["203.0.113.7"]).await.unwrap().value;
    assert_eq!(policies.network("office").await.unwrap().value.ranges, ["203.0.113.7/32"]);
    assert_eq!(policies.networks().await.unwrap().value.items, [office]);

    let mut settings = PolicySettings::default();
    settings.require = Some("aal2".to_owned());
    for applications in [PolicyApplications::All, PolicyApplications::Only(Vec::new())] {
        settings.applications = Some(applications);
        let saved = policies.set("mfa", &settings).await.unwrap().value;
        assert_eq!(saved.settings.applications, settings.applications);
    }
    let stored = policies.get("mfa").await.unwrap().value;
    assert_eq!(policies.list().await.unwrap().value.items, [stored]);
    assert_eq!(policies.report("mfa").await.unwrap().value.would_end.sessions, 0);

    let decision = policies.test_administration(&TestedSignIn::default()).await.unwrap().value;
    assert_eq!((decision.allowed, decision.policies[0].result.as_str()), (true, "not_applicable"));

    policies.delete("mfa").await.unwrap();
    policies.delete_network("office").await.unwrap();
}
