//! Webhooks: addresses that receive the events of an account. An event is a record of the account's audit log.
//!
//! # Why the audit log is the queue
//! Every node has the log, its records are numbered without gaps, and it keeps them for as long as the account wants. So no event
//! can be lost on the way to a second queue, and only the position of each webhook needs to be stored.
//!
//! # Why the position has a row of its own
//! Sending changes the position all the time. In the same row, each change would conflict with a user who edits the webhook.

mod header;
mod options;
mod sent;
mod url;

use serde::{Deserialize, Serialize};

use crate::authority::{Me, permission, system_only};
use crate::configuration::{self, Object};
use crate::leader_work::{self, Work};
use crate::rows::tables;
use crate::rule::{Audited, Callers, Effect, NamedObject, Rule, Spec, UNAUDITED};
use crate::{
    AccountId, Actor, Context, Label, Lifetime, Noun, Principal, Read, Rejection, Reply, Resource, Sealed,
    Stored, Timestamp, WebhookId, audit, level,
};
pub use header::{Header, HeaderName, header};
pub(crate) use options::skip_denials;
pub use options::{NAME_PERMISSIONS, OptionChanges, Options, OptionsRow, denial_position, options};
pub(crate) use sent::renew;
pub use sent::{
    DeadLetter, MAX_DEAD_LETTERS, Progress, Replay, SendingError, WebhookState, WebhookStatus, dead_letters,
    state, states,
};
pub use url::WebhookUrl;

/// An address that receives events.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Webhook {
    pub id: WebhookId,
    pub url: WebhookUrl,
    /// The actions whose records the webhook receives; a final `*` matches every ending. If the list is empty, it receives all.
    pub types: Vec<Label>,
    /// The secret that signs the events.
    pub secret: Sealed,
    /// The replaced secrets, newest first.
    pub old_secrets: Vec<OldSecret>,
    /// The principal who created the webhook.
    pub by: Option<Principal>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// A replaced secret. For a while, the receiver may know only this one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OldSecret {
    pub secret: Sealed,
    /// Until this time, events are also signed with this secret.
    pub until: Timestamp,
}

/// The values of a new webhook.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewWebhook {
    pub id: WebhookId,
    pub url: WebhookUrl,
    pub types: Vec<Label>,
    pub secret: Sealed,
}

/// The values to change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookChanges {
    pub url: Option<WebhookUrl>,
    pub types: Option<Vec<Label>>,
}

/// Add new variants only at the end: the log stores variants by index.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WebhookCommand {
    Create(NewWebhook),
    Update {
        webhook: WebhookId,
        changes: WebhookChanges,
    },
    Delete {
        webhook: WebhookId,
    },
    /// Holds the events of the webhook back.
    Pause {
        webhook: WebhookId,
    },
    /// Sends the events, from the last position. If the webhook waits before its next attempt, the leader sends at once.
    Resume {
        webhook: WebhookId,
    },
    ReplaceSecret {
        webhook: WebhookId,
        secret: Sealed,
    },
    /// Sends the records from `from` to `to` again, both included.
    Replay {
        webhook: WebhookId,
        from: u64,
        to: u64,
    },
    /// Records that a caller tests the webhook. This record is the test event.
    Test {
        webhook: WebhookId,
    },
    /// Stores the progress of the leader.
    Settle(Vec<Progress>),
    /// Sets or removes the custom header.
    SetHeader {
        webhook: WebhookId,
        header: Option<Header>,
    },
    SetOptions {
        webhook: WebhookId,
        changes: OptionChanges,
    },
    /// Stores the last denial that each receiver has accepted.
    SettleDenials(Vec<(WebhookId, u64)>),
}

/// The maximum number of webhooks in an account.
pub const MAX_WEBHOOKS: usize = 50;
/// The maximum number of actions in the list of a webhook.
pub const MAX_TYPES: usize = 50;
/// How long a replaced secret still signs events.
pub const SECRET_KEPT: Lifetime = Lifetime::from_secs(86_400);
/// The maximum number of replaced secrets that are kept.
const MAX_OLD_SECRETS: usize = 5;
/// The action of [`WebhookCommand::Test`]. The node that runs the test sends its record, and only to the tested webhook.
pub const TEST: &str = "webhook.test";

impl Webhook {
    /// Whether the webhook receives the records of this action.
    pub fn takes(&self, action: &str) -> bool {
        let fits = |wanted: &Label| match wanted.as_str().strip_suffix('*') {
            Some(beginning) => action.starts_with(beginning),
            None => action == wanted.as_str(),
        };
        action != TEST && (self.types.is_empty() || self.types.iter().any(fits))
    }

    /// The secrets that sign events at the time `now`, newest first.
    pub fn secrets(&self, now: Timestamp) -> impl Iterator<Item = &Sealed> {
        list_secrets(&self.secret, &self.old_secrets, now)
    }
}

impl Rule for WebhookCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Create(_)
            | Self::Update { .. }
            | Self::Delete { .. }
            | Self::Pause { .. }
            | Self::Resume { .. }
            | Self::ReplaceSecret { .. }
            | Self::Replay { .. }
            | Self::Test { .. } => Spec::new(level::CONSOLE, Callers::SignedIn),
            Self::SetHeader { .. } => Spec::new(level::WEBHOOK_HEADERS, Callers::SignedIn),
            Self::SetOptions { .. } => Spec::new(level::SIEM_EVENTS, Callers::SignedIn),
            // An audit record of delivered events would be the next event.
            Self::Settle(_) => Spec::new(level::CONSOLE, Callers::System).standalone(UNAUDITED).unaudited(),
            Self::SettleDenials(_) => {
                Spec::new(level::SIEM_EVENTS, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    /// A caller who makes the cluster send more records must also be allowed to read them. A header counts: at a shared
    /// service, the credential decides whose data the events become.
    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Create(NewWebhook { id: webhook, .. })
            | Self::Update { webhook, .. }
            | Self::Replay { webhook, .. }
            | Self::SetHeader { webhook, .. } => options::authorize(me, *webhook, OptionChanges::default()),
            Self::SetOptions { webhook, changes } => options::authorize(me, *webhook, *changes),
            Self::Delete { .. }
            | Self::Pause { .. }
            | Self::Resume { .. }
            | Self::ReplaceSecret { .. }
            | Self::Test { .. } => me.need(permission::WRITE_WEBHOOKS),
            Self::Settle(_) | Self::SettleDenials(_) => Err(system_only()),
        }
    }

    /// With a stolen session, an attacker could otherwise receive all later events, or forge events.
    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::Create(_) | Self::ReplaceSecret { .. } => true,
            Self::Update { changes, .. } => changes.url.is_some(),
            Self::SetHeader { header, .. } => header.is_some(),
            Self::Delete { .. }
            | Self::Pause { .. }
            | Self::Resume { .. }
            | Self::Replay { .. }
            | Self::Test { .. }
            | Self::SetOptions { .. }
            | Self::Settle(_)
            | Self::SettleDenials(_) => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Create(new) => vec![Effect::creates_or_deletes(NamedObject::Webhook(new.id))],
            Self::Delete { webhook } => vec![Effect::creates_or_deletes(NamedObject::Webhook(*webhook))],
            Self::Update { webhook, .. }
            | Self::SetHeader { webhook, .. }
            | Self::SetOptions { webhook, .. } => {
                vec![Effect::Changes(Audited::Webhook(*webhook))]
            }
            Self::Pause { .. }
            | Self::Resume { .. }
            | Self::ReplaceSecret { .. }
            | Self::Replay { .. }
            | Self::Test { .. }
            | Self::Settle(_)
            | Self::SettleDenials(_) => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Create(new) => create(context, new),
            Self::Update { webhook, changes } => update(context, *webhook, changes),
            Self::Delete { webhook } => delete(context, *webhook),
            Self::Pause { webhook } => sent::pause(context, *webhook),
            Self::Resume { webhook } => sent::resume(context, *webhook),
            Self::ReplaceSecret { webhook, secret } => replace_secret(context, *webhook, secret),
            Self::Replay { webhook, from, to } => sent::replay(context, *webhook, *from, *to),
            Self::Test { webhook } => existing(context, *webhook).map(|_| Reply::Done),
            Self::Settle(progress) => sent::settle(context, progress),
            Self::SetHeader { webhook, header } => header::set(context, *webhook, header.as_ref()),
            Self::SetOptions { webhook, changes } => options::set(context, *webhook, *changes),
            Self::SettleDenials(positions) => options::settle(context, positions),
        }
    }

    /// The target has only the host of the URL: the rest may contain a secret.
    fn audit(&self, _: &Reply) -> (&'static str, String) {
        let of = |webhook: &WebhookId| Resource::Webhook(*webhook).to_string();
        match self {
            Self::Create(new) => ("webhook.create", format!("{} at {}", of(&new.id), new.url.host())),
            Self::Update { webhook, changes: WebhookChanges { url: Some(url), .. } } => {
                ("webhook.update", format!("{} at {}", of(webhook), url.host()))
            }
            Self::Update { webhook, .. } | Self::SetOptions { webhook, .. } => {
                ("webhook.update", of(webhook))
            }
            Self::SetHeader { webhook, header: Some(header) } => {
                ("webhook.update", format!("{} with header {}", of(webhook), header.name))
            }
            Self::SetHeader { webhook, header: None } => {
                ("webhook.update", format!("{} without header", of(webhook)))
            }
            Self::Delete { webhook } => ("webhook.delete", of(webhook)),
            Self::Pause { webhook } => ("webhook.pause", of(webhook)),
            Self::Resume { webhook } => ("webhook.resume", of(webhook)),
            Self::ReplaceSecret { webhook, .. } => ("webhook.replace-secret", of(webhook)),
            Self::Replay { webhook, from, to: u64::MAX } => {
                ("webhook.replay", format!("{} records from {from} on", of(webhook)))
            }
            Self::Replay { webhook, from, to } => {
                ("webhook.replay", format!("{} records {from} to {to}", of(webhook)))
            }
            Self::Test { webhook } => (TEST, of(webhook)),
            Self::Settle(_) | Self::SettleDenials(_) => ("settle", String::new()),
        }
    }
}

/// The webhook with this id.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    webhook: WebhookId,
) -> Result<Option<Stored<Webhook>>, Rejection> {
    tables::WEBHOOK.get(rows, account, webhook.uuid().as_bytes())
}

/// All webhooks of the account, by id. There are at most [`MAX_WEBHOOKS`].
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<Stored<Webhook>>, Rejection> {
    let page = tables::WEBHOOK.scan(rows, account, &[], None, usize::MAX)?;
    Ok(page.into_iter().map(|(_, row)| row).collect())
}

fn existing(context: &Context<'_>, webhook: WebhookId) -> Result<Webhook, Rejection> {
    let found = find(context.rows, context.account, webhook)?;
    found.map(|row| row.value).ok_or(Rejection::NotFound(Noun::Webhook))
}

fn save(context: &mut Context<'_>, webhook: &Webhook) -> Result<(), Rejection> {
    tables::WEBHOOK.put(context.rows, context.account, webhook.id.uuid().as_bytes(), webhook)
}

fn create(context: &mut Context<'_>, new: &NewWebhook) -> Result<Reply, Rejection> {
    if find(context.rows, context.account, new.id)?.is_some() {
        return Err(Rejection::IdTaken);
    }
    if tables::WEBHOOK.count(context.rows, context.account, &[], MAX_WEBHOOKS) >= MAX_WEBHOOKS {
        return Err(Rejection::LimitReached { what: "webhooks".to_owned(), limit: MAX_WEBHOOKS as u64 });
    }
    check_types(&new.types, context.level)?;
    let by = match context.caller.actor() {
        Actor::SignedIn { principal, .. } => Some(principal),
        Actor::Anonymous | Actor::System | Actor::KeyHolder(_) => None,
    };
    let webhook = Webhook {
        id: new.id,
        url: new.url.clone(),
        types: new.types.clone(),
        secret: new.secret.clone(),
        old_secrets: Vec::new(),
        by,
        created_at: context.at,
        updated_at: context.at,
    };
    save(context, &webhook)?;
    // The next audit record is that of this command. It is the first event of the webhook.
    let position = audit::head(context.rows, context.account, audit::Trail::Acts)?.sequence;
    sent::save(context, new.id, &WebhookState::new(position, context.revision))?;
    leader_work::set(context.rows, context.account, Work::Webhooks, true)?;
    Ok(Reply::Done)
}

fn update(context: &mut Context<'_>, id: WebhookId, changes: &WebhookChanges) -> Result<Reply, Rejection> {
    let before = existing(context, id)?;
    let mut webhook = before.clone();
    if let Some(url) = &changes.url {
        webhook.url = url.clone();
    }
    if let Some(types) = &changes.types {
        check_types(types, context.level)?;
        webhook.types.clone_from(types);
    }
    if webhook == before {
        return Ok(Reply::Changed(false));
    }
    if webhook.url != before.url {
        header::forget(context, id);
        sent::try_at_once(context, id)?;
    }
    webhook.updated_at = context.at;
    save(context, &webhook)?;
    Ok(Reply::Changed(true))
}

fn delete(context: &mut Context<'_>, id: WebhookId) -> Result<Reply, Rejection> {
    existing(context, id)?;
    sent::forget(context, id)?;
    header::forget(context, id);
    options::forget(context, id);
    configuration::forget(context, &Object::Webhook(id))?;
    tables::WEBHOOK.delete(context.rows, context.account, id.uuid().as_bytes());
    let is_there = tables::WEBHOOK.count(context.rows, context.account, &[], 1) > 0;
    leader_work::set(context.rows, context.account, Work::Webhooks, is_there)?;
    Ok(Reply::Done)
}

fn replace_secret(context: &mut Context<'_>, id: WebhookId, secret: &Sealed) -> Result<Reply, Rejection> {
    let mut webhook = existing(context, id)?;
    let old = std::mem::replace(&mut webhook.secret, secret.clone());
    keep_old_secret(&mut webhook.old_secrets, old, context.at);
    webhook.updated_at = context.at;
    save(context, &webhook)?;
    Ok(Reply::Done)
}

/// A user who loses the new secret creates another one, and the receiver still has the first: so several are kept.
pub(crate) fn keep_old_secret(kept: &mut Vec<OldSecret>, secret: Sealed, now: Timestamp) {
    kept.retain(|old| now < old.until);
    kept.insert(0, OldSecret { secret, until: now.plus(SECRET_KEPT) });
    kept.truncate(MAX_OLD_SECRETS);
}

pub(crate) fn list_secrets<'s>(
    current: &'s Sealed,
    kept: &'s [OldSecret],
    now: Timestamp,
) -> impl Iterator<Item = &'s Sealed> {
    let old = kept.iter().filter(move |old| now < old.until);
    std::iter::once(current).chain(old.map(|old| &old.secret))
}

/// Checks names of actions, such as `user.create` or `user.*`.
fn check_types(types: &[Label], level: u32) -> Result<(), Rejection> {
    if types.len() > MAX_TYPES {
        let what = "types of a webhook".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_TYPES as u64 });
    }
    let signs: &[u8] = if level < level::SIEM_EVENTS { b".-" } else { b".-_" };
    let is_name =
        |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_lowercase() || signs.contains(&b));
    let is_good = |wanted: &Label| {
        let text = wanted.as_str();
        text == "*" || is_name(text.strip_suffix('*').unwrap_or(text))
    };
    match types.iter().find(|wanted| !is_good(wanted)) {
        Some(wanted) => {
            let rule = format!("`{wanted}` is no action such as user.create or user.*");
            Err(Rejection::invalid("types", &rule))
        }
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::console::ConsoleCommand;
    use crate::testing::MemoryRows;
    use crate::{Action, Command, Origin, SecretHash};

    const ACCOUNT: AccountId = AccountId::DEFAULT;
    const ID: WebhookId = WebhookId::new(uuid::Uuid::nil());

    fn apply(rows: &mut MemoryRows, at: u64, action: Action) {
        let (by, origin, expect) = (Actor::System, Origin::default(), Vec::new());
        rows.apply(Timestamp(at), &Command { account: ACCOUNT, by, origin, expect, action }).unwrap();
    }

    fn order(rows: &mut MemoryRows, at: u64, command: WebhookCommand) {
        apply(rows, at, Action::Console(ConsoleCommand::Webhooks(command)));
    }

    fn sealed(byte: u8) -> Sealed {
        Sealed::new(vec![byte])
    }

    /// An account with one webhook.
    fn begin() -> MemoryRows {
        let mut rows = MemoryRows::default();
        apply(&mut rows, 1, Action::OpenKeyAccount { key: SecretHash::new([1; 32]) });
        let url = WebhookUrl::parse("https://shop.example/").unwrap();
        let new = NewWebhook { id: ID, url, types: Vec::new(), secret: sealed(1) };
        order(&mut rows, 1, WebhookCommand::Create(new));
        rows
    }

    #[test]
    fn each_old_secret_signs_for_another_day() {
        let mut rows = begin();
        let mut replace = |at: u64, byte: u8| {
            let command = WebhookCommand::ReplaceSecret { webhook: ID, secret: sealed(byte) };
            order(&mut rows, at, command);
            find(&rows, ACCOUNT, ID).unwrap().unwrap().value
        };
        replace(10, 2);
        let webhook = replace(20, 3);
        for (at, signing) in [
            (Timestamp(20), &[3, 2, 1][..]),
            (Timestamp(10).plus(SECRET_KEPT), &[3, 2]),
            (Timestamp(20).plus(SECRET_KEPT), &[3]),
        ] {
            let expected: Vec<Sealed> = signing.iter().copied().map(sealed).collect();
            assert_eq!(webhook.secrets(at).cloned().collect::<Vec<_>>(), expected, "{at:?}");
        }
        for byte in 4..20 {
            assert!(replace(30, byte).secrets(Timestamp(30)).count() <= 1 + MAX_OLD_SECRETS);
        }
    }

    #[test]
    fn the_newest_dead_letters_are_kept() {
        let (mut rows, label) = (begin(), Label::parse("x").unwrap());
        let letter =
            DeadLetter { hash: [1; 32], action: label.clone(), at: Timestamp(1), status: 500, answer: label };
        let progress = Progress {
            webhook: ID,
            position: 0,
            replayed: Vec::new(),
            last_success: None,
            last_error: None,
            failing_since: None,
            dead: (1..=1_003).map(|sequence| (sequence, letter.clone())).collect(),
            renewed_at: None,
            is_gone: false,
            ordered: 0,
        };
        order(&mut rows, 2, WebhookCommand::Settle(vec![progress.clone()]));
        let kept = dead_letters(&rows, ACCOUNT, ID, None, usize::MAX).unwrap();
        assert_eq!((kept.len(), kept[0].0), (MAX_DEAD_LETTERS, 4));

        // A dead letter without a record does not replace one with a record.
        let reset = DeadLetter { hash: [0; 32], ..letter };
        let late = Progress { dead: vec![(1_003, reset)], ..progress };
        order(&mut rows, 3, WebhookCommand::Settle(vec![late]));
        assert_eq!(dead_letters(&rows, ACCOUNT, ID, None, usize::MAX), Ok(kept));
    }
}
