//! Sends SMS through the gateway of an account.
//!
//! # Why a retry never sends a second message
//! Each attempt puts a random message ID into its command. The log decides a request once, so only one attempt finds its own
//! ID in the rows, and only that one calls the gateway. It records the outcome as another step of the request, and the other
//! attempts wait for that step. If it never comes, they fail: the node may have stopped before it called the gateway.

mod protocol;
mod settings;

use std::sync::Arc;
use std::time::Duration;

use hyper::Method;
use tokio::time::Instant;
use uuid::Uuid;

use super::outbound::{NotFetched, OutboundRequest};
use super::{App, Caller, Done, Failure, Request};
use crate::auth::mint::Mint;
use crate::domain::sms::{self, Gateway, PhoneNumber, SmsCommand, quota};
use crate::domain::{AccountId, Action, Command, Lifetime, Rejection, UserId};
use crate::replica::Consistency;
use crate::secret::Secret;

pub(super) use settings::associated_data;
pub use settings::{GatewaySettings, TWILIO_URL};

/// The requests that wait for the gateway of each account.
pub(super) type Slots = super::slots::Slots<64>;

pub(super) struct Message {
    pub(super) id: Uuid,
    /// `None` for a test message.
    pub(super) user: Option<UserId>,
    pub(super) to: PhoneNumber,
    pub(super) text: Secret<String>,
}

const TIMEOUT: Duration = Duration::from_secs(3);
const MAX_RESPONSE_BYTES: usize = 64 * 1024;
/// How long after the permission for a message its outcome is awaited: [`TIMEOUT`], and time to record it.
const OUTCOME_WITHIN: Lifetime = Lifetime::from_secs(5);
/// The steps of a request that record the outcome.
const FAILED: u32 = 1;
const SENT: u32 = 2;

impl App {
    /// Sends a message without a code. It counts against the daily limit.
    pub async fn send_test_sms(
        self: &Arc<Self>,
        caller: &Caller,
        to: PhoneNumber,
        request: &Request,
    ) -> Result<Done, Failure> {
        let id = Mint::random().uuid()?;
        let action = Action::Sms(SmsCommand::SendTest { message: id, to: to.clone() });
        let text = Secret::new("This is a test message from Conclave. Your SMS gateway works.".to_owned());
        self.send_sms(
            caller.command(request, Vec::new(), action),
            Message { id, user: None, to, text },
            request,
        )
        .await
    }

    /// Runs the command that permits the message, and sends it.
    pub(super) async fn send_sms(
        self: &Arc<Self>,
        command: Command,
        message: Message,
        request: &Request,
    ) -> Result<Done, Failure> {
        // The log remembers rejections too. A client that waits as told must not get the same one again.
        let view = self.rows_for(request).await?;
        quota::check(&view, command.account, message.user, &message.to, self.now(&view))?;
        // A double click cancels the first request, which is the one that must send.
        let (app, request) = (Arc::clone(self), request.clone());
        let sending = tokio::spawn(async move { app.permit_and_send(&command, &message, &request).await });
        sending.await.map_err(|_| Failure::Internal("the task that sends an SMS stopped"))?
    }

    async fn permit_and_send(
        &self,
        command: &Command,
        message: &Message,
        request: &Request,
    ) -> Result<Done, Failure> {
        let account = command.account;
        let _slot = self.sms_slots.take(account).ok_or(Failure::Busy { retry_after: TIMEOUT })?;
        let done = self.execute(command, request).await?;
        if quota::last_message(&done.view, account)? != Some(message.id) {
            return self.await_outcome(done, request).await;
        }
        let gateway = sms::find_gateway(&done.view, account)?.ok_or(Rejection::NoSmsGateway)?;
        let secret = self.open_sms_secret(account, &gateway)?;
        let sent = self.call_gateway(account, &gateway, secret.as_ref(), message).await;
        let (outcome, mut recording) = match &sent {
            Ok(()) => (SmsCommand::RecordSent, request.step(SENT)),
            Err(reason) => {
                tracing::warn!(%account, %reason, "the SMS gateway failed");
                (SmsCommand::RecordError { reason: reason.clone() }, request.step(FAILED))
            }
        };
        // A slow gateway may have used up the time of the request, and then a retry is likely.
        recording.deadline = Instant::now() + TIMEOUT;
        if let Err(failure) = self.execute_as_system_for(account, Action::Sms(outcome), &recording).await {
            tracing::debug!(%failure, "the outcome of an SMS was not recorded");
        }
        sent.map(|()| done).map_err(Failure::SmsNotSent)
    }

    /// Responds to a retry like the attempt that was `permitted` to send.
    async fn await_outcome(&self, permitted: Done, request: &Request) -> Result<Done, Failure> {
        let not_sent =
            |reason: &str| Failure::SmsNotSent(format!("the first attempt of this request {reason}"));
        let mut view = self.view(Consistency::Linearizable, request.deadline).await?;
        let left_ms = permitted.at.plus(OUTCOME_WITHIN).0.saturating_sub(self.now(&view).0);
        let deadline = request.deadline.min(Instant::now() + Duration::from_millis(left_ms));
        while !self.was_decided(&view, &request.step(SENT)) {
            if self.was_decided(&view, &request.step(FAILED)) {
                return Err(not_sent("failed"));
            }
            let next = self.cluster.wait_revision(view.revision() + 1, deadline).await;
            view = next.map_err(|_| not_sent("was interrupted"))?;
        }
        Ok(permitted)
    }

    async fn call_gateway(
        &self,
        account: AccountId,
        gateway: &Gateway,
        secret: Option<&Secret<String>>,
        message: &Message,
    ) -> Result<(), String> {
        let url = protocol::url(gateway);
        let (headers, body) = protocol::request(&gateway.protocol, secret, message);
        let outgoing = OutboundRequest {
            method: Method::POST,
            headers,
            body: body.into(),
            max_bytes: MAX_RESPONSE_BYTES,
            timeout: TIMEOUT,
            ..OutboundRequest::get(account, &url)
        };
        let response = self.outbound.request(outgoing).await.map_err(|error| match error {
            // The reason is logged and audited, and a URL may contain a key.
            NotFetched::BadUrl(_) => "the gateway's URL is not a valid https URL".to_owned(),
            NotFetched::NotPublic { .. } | NotFetched::Failed(_) | NotFetched::TooSlow(_) => {
                error.to_string()
            }
        })?;
        protocol::check_response(&gateway.protocol, response.status, &response.body)
    }
}
