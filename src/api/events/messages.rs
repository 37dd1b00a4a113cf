//! The events of emails and webhooks.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "Emails and webhooks", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("mail.retry", "Email retried", "mail")
        .target("mail/ID")
        .done("{actor} retried an email to {recipient} | {actor} retried an email"),
    Event::new("mail.settle", "Email delivery recorded", "mail")
        .target("mail/ID sent")
        .done("{actor} tried to deliver {emails}, with different results"),
    Event::new("mail-text.preview", "Email template tested", "mail")
        .target("mail-text/invitation/en")
        .done("{actor} sent a test of the email template {template}"),
    Event::new("mail-text.reset", "Email template reset", "mail")
        .target("mail-text/invitation/en")
        .done("{actor} reset the email template {template}"),
    Event::new("mail-text.set", "Email template changed", "mail")
        .target("mail-text/invitation/en")
        .done("{actor} changed the email template {template}")
        .changes(),
    Event::new("support-address.confirm", "Support address confirmed", "mail")
        .done("The support address was confirmed"),
    Event::new("support-address.remove", "Support address removed", "mail")
        .done("{actor} removed the support address"),
    Event::new("support-address.request", "Support address requested", "mail")
        .done("{actor} requested a new support address"),
    Event::new("test-mail.send", "Test email sent", "mail")
        .done("{actor} sent a test email"),
    Event::new("hook.create", "Hook created", "branch")
        .target("hook/billing").changes()
        .done("{actor} created the hook {hook}"),
    Event::new("hook.delete", "Hook deleted", "branch")
        .target("hook/billing").changes()
        .done("{actor} deleted the hook {hook}"),
    Event::new("hook.replace-secret", "Hook secret rotated", "branch")
        .target("hook/billing")
        .done("{actor} rotated the secret of the hook {hook}"),
    Event::new("hook.reseal", "Hook secret re-encrypted", "branch")
        .target("hook/billing")
        .done("{actor} re-encrypted the secret of the hook {hook}"),
    Event::new("hook.test", "Hook tested", "branch")
        .target("hook/billing")
        .done("{actor} tested the hook {hook}"),
    Event::new("hook.update", "Hook changed", "branch")
        .target("hook/billing").changes()
        .done("{actor} changed the hook {hook}: {changes} | {actor} changed the hook {hook}"),
    Event::new("webhook.create", "Webhook created", "bolt")
        .target("webhook/ID at HOST")
        .done("{actor} created {the webhook}")
        .changes(),
    Event::new("webhook.delete", "Webhook deleted", "bolt")
        .target("webhook/ID")
        .done("{actor} deleted {the webhook}")
        .changes(),
    Event::new("webhook.disable", "Webhook disabled", "bolt")
        .target("webhook/ID")
        .failed("{actor} disabled {the webhook} because its deliveries fail"),
    Event::new("webhook.pause", "Webhook paused", "bolt")
        .target("webhook/ID")
        .done("{actor} paused {the webhook}"),
    Event::new("webhook.replace-secret", "Webhook secret rotated", "bolt")
        .target("webhook/ID")
        .done("{actor} rotated the secret of {the webhook}"),
    Event::new("webhook.replay", "Events replayed", "bolt")
        .target("webhook/ID records 1 to 9")
        .done("{actor} replayed events to {the webhook}"),
    Event::new("webhook.resume", "Webhook resumed", "bolt")
        .target("webhook/ID")
        .done("{actor} resumed {the webhook}"),
    Event::new("webhook.test", "Webhook tested", "bolt")
        .target("webhook/ID")
        .done("{actor} sent a test event to {the webhook}"),
    Event::new("webhook.update", "Webhook changed", "bolt")
        .target("webhook/ID")
        .done("{actor} changed {the webhook}: {changes} | {actor} changed {the webhook}")
        .changes(),
    Event::new("webhook-secret.reseal", "Webhook secret re-encrypted", "bolt")
        .target("webhook/ID")
        .done("{actor} re-encrypted the secret of {the webhook}"),
];
