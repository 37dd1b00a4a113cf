//! The methods for outbound SCIM. Nothing is sent: the address is not public.

use std::net::TcpListener;

use conclave_client::native::{
    Account, NewApplication, NewGroup, ProvisioningAttribute, ProvisioningChanges, ProvisioningState,
};

pub(super) async fn call_all(account: &Account) {
    let application = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("https://{}/scim/v2", application.local_addr().unwrap());
    let new = NewApplication::named("Chat", &["https://chat.stories.test/callback"]);
    let app = account.applications().create(&new).await.unwrap().value.application.id;
    let group = account.groups().create(&NewGroup::named("Chatting")).await.unwrap().value.id;
    let provisioning = account.applications().provisioning(&app);

    let mut settings = ProvisioningChanges::to(&url, "s3cret");
    settings.groups = Some(vec!["Chatting".to_owned()]);
    assert!(!format!("{settings:?}").contains("s3cret"));
    let stored = provisioning.set(&settings).await.unwrap().value;
    assert_eq!((stored.url, stored.state, stored.groups), (url, ProvisioningState::Paused, vec![group]));

    let title = ProvisioningAttribute::new("title", "attributes.title");
    let mut changes = ProvisioningChanges::default();
    changes.attributes = Some(vec![title.clone()]);
    provisioning.update(&changes).await.unwrap();
    assert_eq!(provisioning.get().await.unwrap().value.attributes, [title]);

    let preview = provisioning.preview().await.unwrap().value;
    assert!(!preview.connected && preview.error.is_some() && !preview.sent.first.is_empty(), "{preview:?}");
    assert!(provisioning.sync().await.unwrap().sync_pending);
    assert!(provisioning.users(Some("pending")).all().await.unwrap()[0].has_access);
    assert_eq!(provisioning.groups().all().await.unwrap()[0].id, group);
    assert_eq!(provisioning.forget_user("me").await.unwrap_err().code(), Some("not_found"));

    assert_eq!(provisioning.confirm_user("me", "7").await.unwrap_err().code(), Some("not_found"));
    let orphans = provisioning.orphans(None).await.unwrap().value;
    assert!(!orphans.complete && orphans.error.is_some() && orphans.next.is_none(), "{orphans:?}");
    assert!(provisioning.export_orphans().await.unwrap().next_part().await.unwrap().is_some());
    assert!(provisioning.deactivate_orphans(orphans.connection_id, &["7"]).await.unwrap().paused);
    assert_eq!(provisioning.deactivations().all().await.unwrap()[0].state, "queued");

    provisioning.delete().await.unwrap();
    account.groups().delete(group).await.unwrap();
    account.applications().delete(&app).await.unwrap();
}
