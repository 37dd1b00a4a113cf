//! Tests the webhooks in a new cluster.

use super::*;
use crate::WebhookId;
use crate::leader_work::{Work, accounts_with};
use crate::webhook::{WebhookState, WebhookStatus, WebhookUrl, state};

fn put_webhook(rows: &mut MemoryRows, account: AccountId, id: WebhookId, status: WebhookStatus) {
    let webhook = Webhook {
        id,
        url: WebhookUrl::parse("https://shop.example/hooks").unwrap(),
        types: Vec::new(),
        secret: Sealed::new(vec![9]),
        old_secrets: Vec::new(),
        by: None,
        created_at: AT,
        updated_at: AT,
    };
    let state = WebhookState {
        status,
        position: 7,
        replays: Vec::new(),
        last_success: None,
        last_error: None,
        failing_since: None,
        is_told: false,
        renewed_at: None,
        ordered: 1,
    };
    tables::WEBHOOK.put(rows, account, id.uuid().as_bytes(), &webhook).unwrap();
    tables::WEBHOOK_STATE.put(rows, account, id.uuid().as_bytes(), &state).unwrap();
}

#[test]
fn a_restored_cluster_sends_nothing_until_somebody_wants_it() {
    let (id, webhook) = (account(1), WebhookId::new(uuid::Uuid::nil()));
    for (why, before, after) in [
        (Renewal::Restored { keep_api_keys: true }, WebhookStatus::Active, WebhookStatus::Paused),
        (Renewal::Restored { keep_api_keys: true }, WebhookStatus::Disabled, WebhookStatus::Disabled),
        // A recovered cluster is the same cluster, and its receivers expect further events.
        (Renewal::Recovered, WebhookStatus::Active, WebhookStatus::Active),
    ] {
        let mut rows = rows_of(id, Owner::KeyHolder);
        put_webhook(&mut rows, id, webhook, before);
        let ordered = u64::from(matches!(why, Renewal::Recovered));
        renew(&mut rows, Timestamp(9), 1, why, "").unwrap();
        let state = state(&rows, id, webhook).unwrap().unwrap();
        assert_eq!((state.status, state.position, state.renewed_at), (after, 7, Some(Timestamp(9))));
        assert_eq!(state.ordered, ordered);
        assert_eq!(accounts_with(&rows, Work::Webhooks), Ok(vec![id]));
    }
}
