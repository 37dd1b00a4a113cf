//! The progress of each webhook, and the events that its receiver refused.

use serde::{Deserialize, Serialize};

use super::find;
use crate::audit::{self, Observation, Trail};
use crate::authority::permission;
use crate::leader_work::{self, Work};
use crate::mail::administrators;
use crate::mail::outbox::Notice;
use crate::rows::tables;
use crate::{
    AccountId, Actor, Context, Label, Lifetime, Noun, Origin, Read, Rejection, Reply, Resource, Rows, Stored,
    Timestamp, WebhookId,
};

/// The progress of a webhook.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookState {
    pub status: WebhookStatus,
    /// The last record that the receiver has accepted, or that is not an event for it.
    pub position: u64,
    /// The records that are sent again, the next ones first.
    pub replays: Vec<Replay>,
    pub last_success: Option<Timestamp>,
    pub last_error: Option<SendingError>,
    /// The time since which the receiver has accepted no events.
    pub failing_since: Option<Timestamp>,
    /// Whether the administrators were notified of that.
    pub is_told: bool,
    /// When the cluster was restored or recovered, if the receiver has not been told yet.
    pub renewed_at: Option<Timestamp>,
    /// The revision of the last command after which the leader sends at once, such as [`Resume`](super::WebhookCommand::Resume).
    pub ordered: u64,
}

/// Whether the events of a webhook are sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WebhookStatus {
    Active,
    /// A user has paused the webhook.
    Paused,
    /// The cluster has disabled the webhook: the receiver is gone, or has accepted nothing for 30 days.
    Disabled,
}

/// Records that are sent again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replay {
    /// The revision of the command.
    pub ordered: u64,
    pub next: u64,
    pub to: u64,
}

/// Why the receiver did not accept an event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendingError {
    pub at: Timestamp,
    pub what: Label,
}

/// An event that the leader gave up. The audit log still has the record itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeadLetter {
    /// The hash of the record; zeros for an event without a record.
    pub hash: [u8; 32],
    pub action: Label,
    pub at: Timestamp,
    /// The HTTP status of the last response, and the beginning of its body.
    pub status: u16,
    pub answer: Label,
}

/// What the leader has done for a webhook since it last stored the progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    pub webhook: WebhookId,
    pub position: u64,
    /// For each replay: the revision of its command, and the next record.
    pub replayed: Vec<(u64, u64)>,
    pub last_success: Option<Timestamp>,
    pub last_error: Option<SendingError>,
    pub failing_since: Option<Timestamp>,
    /// The events that were given up, each with the number of its record.
    pub dead: Vec<(u64, DeadLetter)>,
    /// The [`WebhookState::renewed_at`] of which the receiver has been told.
    pub renewed_at: Option<Timestamp>,
    /// Whether the receiver says that it is gone for good (HTTP 410).
    pub is_gone: bool,
    /// The last [`WebhookState::ordered`] that the leader knows.
    pub ordered: u64,
}

/// The maximum number of dead letters that are kept for one webhook.
pub const MAX_DEAD_LETTERS: usize = 1_000;
const MAX_REPLAYS: usize = 10;
/// After this time, administrators are notified that a receiver accepts nothing.
const TOLD_AFTER: Lifetime = Lifetime::from_secs(86_400);
/// After this time, the webhook is disabled.
const DISABLED_AFTER: Lifetime = Lifetime::from_secs(30 * 86_400);

impl WebhookState {
    pub(super) fn new(position: u64, ordered: u64) -> Self {
        Self {
            status: WebhookStatus::Active,
            position,
            replays: Vec::new(),
            last_success: None,
            last_error: None,
            failing_since: None,
            is_told: false,
            renewed_at: None,
            ordered,
        }
    }
}

impl WebhookStatus {
    /// The name in the API.
    pub const fn text(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Paused => "paused",
            Self::Disabled => "disabled",
        }
    }
}

/// The progress of the webhook.
pub fn state(
    rows: &dyn Read,
    account: AccountId,
    webhook: WebhookId,
) -> Result<Option<WebhookState>, Rejection> {
    Ok(tables::WEBHOOK_STATE.get(rows, account, webhook.uuid().as_bytes())?.map(|row| row.value))
}

/// The progress of each webhook of the account, with its id.
pub fn states(rows: &dyn Read, account: AccountId) -> Result<Vec<(WebhookId, WebhookState)>, Rejection> {
    let id = |key: &[u8]| uuid::Uuid::from_slice(key).map(WebhookId::new).map_err(|_| Rejection::Damaged);
    let found = tables::WEBHOOK_STATE.scan(rows, account, &[], None, usize::MAX)?.into_iter();
    found.map(|(key, row)| Ok((id(&key)?, row.value))).collect()
}

/// At most `limit` events that the receiver refused, each with the number of its record. Starts after the record `after`.
pub fn dead_letters(
    rows: &dyn Read,
    account: AccountId,
    webhook: WebhookId,
    after: Option<u64>,
    limit: usize,
) -> Result<Vec<(u64, DeadLetter)>, Rejection> {
    let prefix = webhook.uuid().as_bytes();
    let after = after.map(|sequence| key(webhook, sequence));
    let found = tables::DEAD_LETTER.scan(rows, account, prefix, after.as_deref(), limit)?;
    let sequence = |key: &[u8]| Some(u64::from_be_bytes(key.get(prefix.len()..)?.try_into().ok()?));
    let letters = found.into_iter();
    letters.map(|(key, row)| Ok((sequence(&key).ok_or(Rejection::Damaged)?, row.value))).collect()
}

fn key(webhook: WebhookId, sequence: u64) -> Vec<u8> {
    [webhook.uuid().as_bytes().as_slice(), &sequence.to_be_bytes()].concat()
}

pub(super) fn save(
    context: &mut Context<'_>,
    webhook: WebhookId,
    state: &WebhookState,
) -> Result<(), Rejection> {
    tables::WEBHOOK_STATE.put(context.rows, context.account, webhook.uuid().as_bytes(), state)
}

fn existing(context: &Context<'_>, webhook: WebhookId) -> Result<WebhookState, Rejection> {
    state(context.rows, context.account, webhook)?.ok_or(Rejection::NotFound(Noun::Webhook))
}

pub(super) fn pause(context: &mut Context<'_>, webhook: WebhookId) -> Result<Reply, Rejection> {
    let mut state = existing(context, webhook)?;
    if state.status != WebhookStatus::Active {
        return Ok(Reply::Changed(false));
    }
    state.status = WebhookStatus::Paused;
    save(context, webhook, &state)?;
    Ok(Reply::Changed(true))
}

pub(super) fn resume(context: &mut Context<'_>, webhook: WebhookId) -> Result<Reply, Rejection> {
    let mut state = existing(context, webhook)?;
    state.status = WebhookStatus::Active;
    // The 24 hours and the 30 days start again.
    (state.failing_since, state.is_told) = (None, false);
    state.ordered = context.revision;
    save(context, webhook, &state)?;
    Ok(Reply::Changed(true))
}

/// A new address is a new receiver: the leader sends at once, and the 24 hours and the 30 days start again.
pub(super) fn try_at_once(context: &mut Context<'_>, webhook: WebhookId) -> Result<(), Rejection> {
    let mut state = existing(context, webhook)?;
    // A disabled webhook keeps the time, which explains why it is disabled.
    if state.status != WebhookStatus::Disabled {
        (state.failing_since, state.is_told) = (None, false);
    }
    state.ordered = context.revision;
    save(context, webhook, &state)
}

pub(super) fn replay(
    context: &mut Context<'_>,
    webhook: WebhookId,
    from: u64,
    to: u64,
) -> Result<Reply, Rejection> {
    let mut state = existing(context, webhook)?;
    let head = audit::head(context.rows, context.account, Trail::Acts)?;
    let (next, to) = (from.max(head.first), to.min(head.sequence));
    if from > to || next > to {
        let rule = format!("the audit log has the records {} to {}", head.first, head.sequence);
        return Err(Rejection::invalid("from", &rule));
    }
    if state.replays.len() >= MAX_REPLAYS {
        let what = "parts that wait to be sent again".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_REPLAYS as u64 });
    }
    if state.replays.iter().any(|replay| replay.ordered == context.revision) {
        return Err(Rejection::Misplaced("a transaction sends one part again".to_owned()));
    }
    state.replays.push(Replay { ordered: context.revision, next, to });
    state.ordered = context.revision;
    save(context, webhook, &state)?;
    Ok(Reply::Done)
}

/// Deletes the progress and the dead letters of a deleted webhook.
pub(super) fn forget(context: &mut Context<'_>, webhook: WebhookId) -> Result<(), Rejection> {
    for (sequence, _) in dead_letters(context.rows, context.account, webhook, None, usize::MAX)? {
        tables::DEAD_LETTER.delete(context.rows, context.account, &key(webhook, sequence));
    }
    tables::WEBHOOK_STATE.delete(context.rows, context.account, webhook.uuid().as_bytes());
    Ok(())
}

/// After a restore or a recovery, receivers are told, because the last events may describe changes that are lost. After a
/// restore, the webhooks are also paused: a test of a backup must not send events to real receivers.
pub(crate) fn renew(
    rows: &mut dyn Rows,
    account: AccountId,
    at: Timestamp,
    is_copy: bool,
) -> Result<(), Rejection> {
    for (id, Stored { value: mut state, .. }) in
        tables::WEBHOOK_STATE.scan(rows, account, &[], None, usize::MAX)?
    {
        state.renewed_at = Some(at);
        if is_copy {
            // The other cluster may have had more revisions, and each new command needs a higher one.
            state.ordered = 0;
            if state.status == WebhookStatus::Active {
                state.status = WebhookStatus::Paused;
            }
        }
        tables::WEBHOOK_STATE.put(rows, account, &id, &state)?;
    }
    let has_any = tables::WEBHOOK.count(rows, account, &[], 1) > 0;
    leader_work::set(rows, account, Work::Webhooks, has_any)
}

/// Stores what the leader has done. The progress of a former leader may come late, so no position moves back.
pub(super) fn settle(context: &mut Context<'_>, progress: &[Progress]) -> Result<Reply, Rejection> {
    let mut is_changed = false;
    for one in progress {
        // The webhook may have been deleted in the meantime.
        if find(context.rows, context.account, one.webhook)?.is_some() {
            is_changed |= settle_one(context, one)?;
        }
    }
    Ok(Reply::Changed(is_changed))
}

fn settle_one(context: &mut Context<'_>, progress: &Progress) -> Result<bool, Rejection> {
    let id = progress.webhook;
    let before = existing(context, id)?;
    let mut state = before.clone();
    // After the leader measured this, a user may have resumed the webhook, or another leader may have reached the receiver.
    let is_news = progress.ordered >= state.ordered && progress.last_success >= state.last_success;
    state.position = state.position.max(progress.position);
    for (ordered, next) in &progress.replayed {
        if let Some(replay) = state.replays.iter_mut().find(|replay| replay.ordered == *ordered) {
            delivered(context, id, replay.next, *next)?;
            replay.next = replay.next.max(*next);
        }
    }
    state.replays.retain(|replay| replay.next <= replay.to);
    state.last_success = state.last_success.max(progress.last_success);
    state.last_error = progress.last_error.clone().or(state.last_error);
    if is_news {
        state.failing_since = progress.failing_since;
        state.is_told &= state.failing_since.is_some();
    }
    if progress.renewed_at == state.renewed_at {
        state.renewed_at = None;
    }
    for (sequence, letter) in &progress.dead {
        let path = key(id, *sequence);
        // A `reset` event has the number of the record before it, which may have been given up too.
        let has_record = letter.hash.iter().any(|byte| *byte > 0);
        if has_record || !tables::DEAD_LETTER.has(context.rows, context.account, &path) {
            tables::DEAD_LETTER.put(context.rows, context.account, &path, letter)?;
        }
    }
    if !progress.dead.is_empty() {
        drop_oldest(context, id)?;
    }
    if is_news {
        give_up(context, progress, &mut state)?;
    }
    let is_changed = state != before || !progress.dead.is_empty();
    if is_changed {
        save(context, id, &state)?;
    }
    Ok(is_changed)
}

/// Deletes the dead letters from the record `from` up to `end`, without `end`: their events were sent again.
fn delivered(context: &mut Context<'_>, id: WebhookId, from: u64, end: u64) -> Result<(), Rejection> {
    let after = from.checked_sub(1);
    for (sequence, _) in dead_letters(context.rows, context.account, id, after, usize::MAX)? {
        if sequence < end {
            tables::DEAD_LETTER.delete(context.rows, context.account, &key(id, sequence));
        }
    }
    Ok(())
}

fn drop_oldest(context: &mut Context<'_>, id: WebhookId) -> Result<(), Rejection> {
    let prefix = id.uuid().as_bytes();
    let count = tables::DEAD_LETTER.count(context.rows, context.account, prefix, usize::MAX);
    let too_many = count.saturating_sub(MAX_DEAD_LETTERS);
    for (sequence, _) in dead_letters(context.rows, context.account, id, None, too_many)? {
        tables::DEAD_LETTER.delete(context.rows, context.account, &key(id, sequence));
    }
    Ok(())
}

/// Disables a webhook whose receiver is gone or has accepted nothing for 30 days. Notifies administrators after 24 hours.
fn give_up(
    context: &mut Context<'_>,
    progress: &Progress,
    state: &mut WebhookState,
) -> Result<(), Rejection> {
    let fails_for = |time: Lifetime| state.failing_since.is_some_and(|since| since.plus(time) <= context.at);
    let detail = match state.status {
        WebhookStatus::Active if progress.is_gone => "its receiver answers 410: it is gone",
        WebhookStatus::Active if fails_for(DISABLED_AFTER) => "its receiver has taken nothing for 30 days",
        WebhookStatus::Active | WebhookStatus::Paused | WebhookStatus::Disabled => "",
    };
    if detail.is_empty() {
        if !state.is_told && fails_for(TOLD_AFTER) {
            state.is_told = true;
            administrators::notify(context, permission::WRITE_WEBHOOKS, &Notice::WebhookFails)?;
        }
        return Ok(());
    }
    state.status = WebhookStatus::Disabled;
    let seen = Observation {
        trail: Trail::Acts,
        by: Actor::System,
        origin: Origin::default(),
        action: "webhook.disable".to_owned(),
        target: Resource::Webhook(progress.webhook).to_string(),
        success: true,
        detail: detail.to_owned(),
        count: 1,
        used: None,
    };
    audit::observe(context, &[seen]).map(drop)
}
