//! Limits how many values a caller can compare with secrets that it may not write. A plan shows whether a listed secret is the
//! stored one, and reading is enough to plan.
//!
//! # Why correct values go through the log too
//! Otherwise a caller could send many plans at once, and the correct one would be answered before the others are counted.

use serde::{Deserialize, Serialize};

use crate::rows::tables;
use crate::{Context, Lifetime, Principal, Rejection, Reply, Timestamp};

/// A keyed hash of a value, and of the secret that it was compared with.
pub type GuessId = [u8; 16];

/// A listed value that was not the stored secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrongGuess {
    pub id: GuessId,
    pub at: Timestamp,
}

/// The most different wrong values of a caller in an hour.
pub const MAX_GUESSES: usize = 10;
const COUNTED_FOR: Lifetime = Lifetime::from_secs(3_600);

/// Counts the wrong values of a plan, and decides whether the caller may see that plan.
pub(super) fn count(
    context: &mut Context<'_>,
    principal: &Principal,
    wrong: &[GuessId],
) -> Result<Reply, Rejection> {
    let (account, at) = (context.account, context.at);
    if !principal.exists(context.rows, account)? {
        return Err(Rejection::Unauthenticated);
    }

    let key = principal.key();
    let stored = tables::WRONG_GUESSES.get(context.rows, account, &key)?;
    let mut guesses = stored.map_or_default(|row| row.value);
    guesses.retain(|guess| at < guess.at.plus(COUNTED_FOR));

    // At the limit nothing is stored any more, so not even the time to wait tells a correct value from a wrong one.
    let mut is_over_limit = guesses.len() >= MAX_GUESSES;
    for id in wrong.iter().copied() {
        if guesses.iter().any(|guess| guess.id == id) {
            continue;
        }
        if guesses.len() >= MAX_GUESSES {
            is_over_limit = true;
            break;
        }
        guesses.push(WrongGuess { id, at });
    }
    tables::WRONG_GUESSES.set(context.rows, account, &key, (!guesses.is_empty()).then_some(&guesses))?;

    Ok(match guesses.first() {
        Some(oldest) if is_over_limit => Reply::TooManyGuesses { until: oldest.at.plus(COUNTED_FOR) },
        Some(_) | None => Reply::Done,
    })
}

/// For a deleted principal.
pub(crate) fn forget_guesses(context: &mut Context<'_>, principal: &Principal) -> Result<(), Rejection> {
    tables::WRONG_GUESSES.set(context.rows, context.account, &principal.key(), None)
}
