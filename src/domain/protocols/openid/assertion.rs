//! Remembers used client assertions (`private_key_jwt`), so that each is accepted once, at any endpoint of any node.

use serde::{Deserialize, Serialize};

use super::expiry::{self, Expires};
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Reply, Timestamp};

/// A digest of the account, the client and the `jti` of an assertion.
pub type AssertionId = [u8; 16];

/// An assertion that was accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UsedAssertion {
    pub expires_at: Timestamp,
}

impl Expires for UsedAssertion {
    fn expires_at(&self) -> Timestamp {
        self.expires_at
    }
}

/// Whether an assertion with this id was accepted and has not expired.
pub fn is_used(
    rows: &dyn Read,
    account: AccountId,
    id: &AssertionId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    Ok(tables::USED_ASSERTION.get(rows, account, id)?.is_some_and(|row| now < row.value.expires_at))
}

pub(super) fn consume(
    context: &mut Context<'_>,
    id: &AssertionId,
    expires_at: Timestamp,
) -> Result<Reply, Rejection> {
    // The row of an expired assertion may be gone, and the clock of the proposing node may be behind.
    if expires_at <= context.at || is_used(context.rows, context.account, id, context.at)? {
        return Err(Rejection::BadCredentials);
    }
    expiry::put(context, &tables::USED_ASSERTION, id, &UsedAssertion { expires_at })?;
    Ok(Reply::Done)
}
