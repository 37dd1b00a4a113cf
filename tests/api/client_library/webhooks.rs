//! Webhooks by the library. Nothing is sent: the address is not public.

use std::net::TcpListener;

use conclave_client::Session;
use conclave_client::native::{NewWebhook, WebhookChanges, WebhookHeader, WebhookOptions, WebhookState};

pub(super) async fn all(root: &Session) {
    let receiver = TcpListener::bind("127.0.0.1:0").unwrap();
    receiver.set_nonblocking(true).unwrap();
    let address = format!("https://{}/", receiver.local_addr().unwrap());
    let webhooks = root.account().webhooks();
    let made = webhooks.create(&NewWebhook::at(&address)).await.unwrap().value;
    let id = made.webhook.id;
    assert!(made.secret.expose().starts_with("whsec_") && made.webhook.state == WebhookState::Active);
    let changes = WebhookChanges {
        types: Some(vec!["user.*".to_owned()]),
        state: Some(WebhookState::Paused),
        ..WebhookChanges::default()
    };
    let changed = webhooks.update(id, &changes).await.unwrap().value;
    assert_eq!((changed.types, changed.state), (vec!["user.*".to_owned()], WebhookState::Paused));
    let tried = webhooks.test(id).await.unwrap().value;
    assert!(!tried.delivered && tried.answer.contains("outbound_allow"), "{tried:?}");
    let other = webhooks.replace_secret(id).await.unwrap().value;
    assert_ne!(other.secret.expose(), made.secret.expose());
    assert!(webhooks.dead_letters(id).all().await.unwrap().is_empty());
    webhooks.replay(id, 1, None).await.unwrap();
    assert_eq!(webhooks.list().await.unwrap().value.items, [webhooks.get(id).await.unwrap().value]);
    webhooks.delete(id).await.unwrap();

    let header = WebhookHeader::new("Authorization", "Bearer s3cret");
    let id = webhooks.create_with_header(&NewWebhook::at(&address), &header).await.unwrap().value.webhook.id;
    assert_eq!(webhooks.header(id).await.unwrap().value.name.as_deref(), Some("Authorization"));
    webhooks.update_with_header(id, &WebhookChanges::default(), None).await.unwrap();
    assert_eq!(webhooks.header(id).await.unwrap().value.name, None);
    webhooks.delete(id).await.unwrap();

    let options = WebhookOptions::for_siem();
    let created = webhooks.create_with_options(&NewWebhook::at(&address), &options, None).await.unwrap();
    let id = created.value.webhook.id;
    let mut without = WebhookOptions::for_siem();
    without.format = None;
    without.denials = Some(false);
    let stored = webhooks.set_options(id, &without).await.unwrap().value;
    assert_eq!((stored.format, stored.denials), (options.format, without.denials));
    webhooks.delete(id).await.unwrap();
    assert!(receiver.accept().is_err(), "a node has connected to it");
}
