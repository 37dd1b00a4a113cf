//! Creates and tests webhooks for the API and the console. The module `sending` sends the events.

mod denials;
mod endpoint;
mod event;
pub(in crate::app) mod header;
mod lead;
mod sending;
mod signing;

use conclave_cluster::state::View;
use tokio::time::{Duration, Instant};

use crate::app::outbound::{Line, Message};
use crate::app::record::LogName;
use crate::app::{App, Caller, Done, Failure, Request};
use crate::auth::mint::Mint;
use crate::auth::seal::AssociatedData;
use crate::domain::audit::search::{Order, Wanted, page};
use crate::domain::audit::{self, Trail};
use crate::domain::console::ConsoleCommand;
use crate::domain::webhook::{self, NewWebhook, Options, Webhook, WebhookCommand, WebhookUrl};
use crate::domain::{AccountId, Action, Label, Noun, Rejection, Sealed, WebhookId};
use crate::secret::Secret;
use endpoint::Answer;
pub use event::{Content, Event, Formatter};
pub use header::NewHeader;
pub(in crate::app) use lead::Sending;
pub(in crate::app) use signing::show_secret;

/// The result of a webhook test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tried {
    pub is_taken: bool,
    /// The receiver's response, or why there is none.
    pub answer: Label,
}

/// How many events the receiver has not accepted yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Behind {
    pub events: usize,
    /// Whether there may be more events.
    pub may_be_more: bool,
}

/// How long a receiver may take to respond.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(15);
/// The part of the request's time that is kept for the response to the caller of a test.
const REST: Duration = Duration::from_millis(500);
/// The maximum number of records that are searched for events.
const MAX_COUNTED: usize = 1_000;

impl App {
    /// Creates a webhook. Its secret is shown only once.
    pub async fn create_webhook(
        &self,
        caller: &Caller,
        url: WebhookUrl,
        types: Vec<Label>,
        header: Option<NewHeader>,
        options: Options,
        request: &Request,
    ) -> Result<(WebhookId, Secret<String>, Done), Failure> {
        let mut mint = self.mint(request)?;
        let id = WebhookId::new(mint.uuid()?);
        let (shown, secret) = self.new_webhook_secret(&mut mint, caller.account(), id)?;
        let mut commands = vec![WebhookCommand::Create(NewWebhook { id, url, types, secret })];
        if header.is_some() {
            commands.push(self.set_webhook_header(caller.account(), id, header)?);
        }
        if options != Options::default() {
            commands.push(WebhookCommand::SetOptions { webhook: id, changes: options.into() });
        }
        let done = self.execute(&caller.command(request, Vec::new(), as_action(commands)), request).await?;
        Ok((id, shown, done))
    }

    /// Replaces the secret of a webhook. The old secret stays valid for a day.
    pub async fn replace_webhook_secret(
        &self,
        caller: &Caller,
        webhook: WebhookId,
        request: &Request,
    ) -> Result<(Secret<String>, Done), Failure> {
        let (shown, secret) = self.new_webhook_secret(&mut self.mint(request)?, caller.account(), webhook)?;
        let command = WebhookCommand::ReplaceSecret { webhook, secret };
        Ok((shown, self.order_webhook(caller, command, request).await?))
    }

    /// Sends a test event from this node at once, and returns the receiver's response.
    pub async fn try_webhook(
        &self,
        caller: &Caller,
        webhook: WebhookId,
        request: &Request,
    ) -> Result<(Tried, Done), Failure> {
        let done = self.order_webhook(caller, WebhookCommand::Test { webhook }, request).await?;
        let (rows, account) = (&done.view, caller.account());
        let found = webhook::find(rows, account, webhook)?.ok_or(Rejection::NotFound(Noun::Webhook))?;
        let last = audit::head(rows, account, Trail::Acts)?.sequence;
        let record = audit::get(rows, account, Trail::Acts, last)?;
        let record = record.filter(|record| record.revision == done.revision);
        let record = record.ok_or(Failure::Internal("a command wrote no audit record"))?;
        let event = Event::of_record(account, LogName::Acts, record);
        let message = self.webhook_message(rows, account, &found.value, &event)?;
        let within = request.deadline.saturating_duration_since(Instant::now() + REST).min(ANSWER_TIMEOUT);
        let options = webhook::options(rows, account, webhook)?;
        let answer = self.post_event(&mut Line::default(), message, options, within).await?;
        let (is_taken, answer) = match answer {
            Answer::Taken(answer) => (true, answer),
            Answer::Gone(answer) | Answer::Away { answer, .. } | Answer::Refused { answer, .. } => {
                (false, answer)
            }
        };
        Ok((Tried { is_taken, answer }, done))
    }

    /// How many events the receiver has not accepted yet, by the stored position.
    ///
    /// # Errors
    /// When the audit log cannot be read now.
    pub async fn webhook_is_behind(
        &self,
        rows: &View,
        account: AccountId,
        webhook: &Webhook,
        deadline: Instant,
    ) -> Result<Behind, Failure> {
        let Some(state) = webhook::state(rows, account, webhook.id)? else {
            return Ok(Behind { events: 0, may_be_more: false });
        };
        let last_denial = LogName::Denials.head(rows, account)?.sequence;
        let denials = webhook::denial_position(rows, account, webhook.id)?
            .map_or(0, |position| last_denial.saturating_sub(position));
        let denials = usize::try_from(denials).unwrap_or_default();

        let (head, webhook) = (audit::head(rows, account, Trail::Acts)?, webhook.clone());
        let behind = (Order::OldestFirst, Some(state.position));
        let counting = self.read_trail(rows, account, Trail::Acts, deadline, move |records| {
            let found = page(records, &head, &Wanted::default(), behind, MAX_COUNTED)?;
            let events = found.records.iter().filter(|record| webhook.takes(&record.action)).count();
            Ok(Behind { events: events + denials, may_be_more: found.next.is_some() })
        });
        match counting.await {
            Err(Failure::RecordsLost { .. }) => Ok(Behind { events: 0, may_be_more: true }),
            counted => counted,
        }
    }

    /// How many events receivers have accepted from this node since its start, and how many attempts failed.
    pub fn webhook_counts(&self) -> (u64, u64) {
        self.webhooks.counts()
    }

    async fn post_event(
        &self,
        line: &mut Line,
        message: Message,
        options: Options,
        within: Duration,
    ) -> Result<Answer, Rejection> {
        let mut response = self.outbound.post_json(line, message, within).await;
        // It could quote the event, and readers of the webhook's errors need not have the right to its names.
        if options.has_names()
            && let Ok(fetched) = &mut response
        {
            fetched.body.clear();
        }
        Answer::of(response)
    }

    async fn order_webhook(
        &self,
        caller: &Caller,
        command: WebhookCommand,
        request: &Request,
    ) -> Result<Done, Failure> {
        let action = Action::Console(ConsoleCommand::Webhooks(command));
        self.execute(&caller.command(request, Vec::new(), action), request).await
    }

    /// A new secret, as the user sees it and as it is stored.
    pub fn new_webhook_secret(
        &self,
        mint: &mut Mint,
        account: AccountId,
        webhook: WebhookId,
    ) -> Result<(Secret<String>, Sealed), Failure> {
        let secret = mint.webhook_secret()?;
        let sealed = self.seal_for(&associated_data(&account, &webhook.to_string()), secret.expose())?;
        Ok((show_secret(&secret), sealed))
    }

    /// A secret that an administrator has chosen, as it is stored; `None` if it is the `current` one.
    pub fn chosen_webhook_secret(
        &self,
        account: AccountId,
        webhook: WebhookId,
        chosen: &Secret<String>,
        current: Option<&Sealed>,
    ) -> Result<Option<Sealed>, Failure> {
        self.choose_signing_secret(&associated_data(&account, &webhook.to_string()), chosen, current)
    }
}

/// One action that runs all of these commands, or none.
pub fn as_action(commands: Vec<WebhookCommand>) -> Action {
    let actions: Vec<_> = commands.into_iter().map(ConsoleCommand::Webhooks).map(Action::Console).collect();
    match <[Action; 1]>::try_from(actions) {
        Ok([only]) => only,
        Err(several) => Action::Transaction(several),
    }
}

/// The associated data of a webhook's secrets. It is the same for new and old secrets, because each old one was once the new one.
pub(in crate::app) fn associated_data<'p>(account: &'p AccountId, webhook: &'p str) -> AssociatedData<'p> {
    AssociatedData { account: account.as_str(), record: webhook, purpose: "webhook secret" }
}
