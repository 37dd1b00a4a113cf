//! The last failed sign-in at each provider. It is a row, so that the console of every node shows it.

use serde::{Deserialize, Serialize};

use super::provider::{self, ProviderRef};
use crate::rows::tables;
use crate::{AccountId, Context, ProviderUid, Read, Rejection, Reply, Timestamp};

/// A failure, as a hint for administrators. It contains no secret and no personal data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastFailure {
    pub at: Timestamp,
    pub detail: String,
}

const MAX_DETAIL_CHARS: usize = 500;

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
    provider::existing(context.rows, context.account, provider)?;
    let failure = LastFailure { at: context.at, detail: detail.chars().take(MAX_DETAIL_CHARS).collect() };
    tables::PROVIDER_FAILURE.put(context.rows, context.account, provider.uid.uuid().as_bytes(), &failure)?;
    Ok(Reply::Done)
}
