//! The last failed sign-in at each provider. It is a row, so that the console of every node shows it.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::provider::{self, ProviderRef};
use crate::rows::tables;
use crate::{AccountId, Context, ProviderUid, Read, Rejection, Reply, Resource, Timestamp, audit};

/// A failure, as a hint for administrators. It contains no secret and no personal data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastFailure {
    pub at: Timestamp,
    pub detail: String,
    pub mismatch: Option<Mismatch>,
}

/// Why a SAML response signs nobody in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RejectedResponse {
    /// The rule that it breaks, as a sentence.
    pub rule: String,
    pub mismatch: Option<Mismatch>,
}

/// The two values that a rule has compared.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mismatch {
    pub expected: String,
    pub received: String,
}

pub const REJECTION_EVENT: &str = "identity-provider.refuse";

const MAX_DETAIL_CHARS: usize = 500;

impl RejectedResponse {
    pub fn new(rule: &str) -> Self {
        Self { rule: shortened(rule), mismatch: None }
    }

    #[must_use]
    pub fn with(self, expected: &str, received: &str) -> Self {
        Self {
            mismatch: Some(Mismatch { expected: shortened(expected), received: shortened(received) }),
            ..self
        }
    }
}

impl fmt::Display for RejectedResponse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.rule)?;
        let Some(Mismatch { expected, received }) = &self.mismatch else { return Ok(()) };
        // Pages show what is between backticks as a quotation, which a value must not be able to end.
        let [expected, received] = [expected, received].map(|value| value.replace('`', "'"));
        write!(f, " Expected: `{expected}`. Received: `{received}`.")
    }
}

pub fn of(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
) -> Result<Option<LastFailure>, Rejection> {
    Ok(tables::PROVIDER_FAILURE.get(rows, account, provider.uuid().as_bytes())?.map(|row| row.value))
}

pub(super) fn record(
    context: &mut Context<'_>,
    provider: &ProviderRef,
    detail: &str,
) -> Result<Reply, Rejection> {
    store(context, provider, detail, None)
}

pub(super) fn record_rejection(
    context: &mut Context<'_>,
    provider: &ProviderRef,
    rejected: &RejectedResponse,
) -> Result<Reply, Rejection> {
    let reply = store(context, provider, &rejected.rule, rejected.mismatch.clone())?;
    let target = Resource::Provider(provider.id.clone()).to_string();
    audit::append_outcome(context, REJECTION_EVENT, target, &rejected.to_string(), false)?;
    Ok(reply)
}

fn store(
    context: &mut Context<'_>,
    provider: &ProviderRef,
    detail: &str,
    mismatch: Option<Mismatch>,
) -> Result<Reply, Rejection> {
    provider::existing(context.rows, context.account, provider)?;
    let failure = LastFailure { at: context.at, detail: shortened(detail), mismatch };
    tables::PROVIDER_FAILURE.put(context.rows, context.account, provider.uid.uuid().as_bytes(), &failure)?;
    Ok(Reply::Done)
}

/// One line of bounded length. Anybody can post a response, and so choose these texts.
fn shortened(text: &str) -> String {
    text.chars().take(MAX_DETAIL_CHARS).map(|c| if c.is_control() { ' ' } else { c }).collect()
}
