//! Limits how deeply transactions can be nested when a command is decoded.
//!
//! # Why
//! A transaction contains actions, and is itself an action; so is the action of a hosted page. Each level
//! takes two bytes, so a command of the allowed length could overflow the stack of the decoder, which ends the
//! process. Once such a command is in the log, it would end every node, again at each start. [`crate::apply`] refuses
//! nested transactions, but only after decoding.

use std::cell::Cell;

use serde::de::Error;
use serde::{Deserialize, Deserializer};

use crate::Action;

/// Far more than any stored command has: no command with nested transactions was ever applied.
const MAX_LEVELS: u8 = 16;

thread_local! {
    // The nesting level that this thread is decoding. A decoder cannot carry it. After each command it is 0 again, so
    // the result depends on the bytes alone.
    static LEVELS: Cell<u8> = const { Cell::new(0) };
}

/// Decodes the actions of a transaction.
///
/// # Errors
/// The errors of the decoder, and an error if the nesting is too deep.
pub(crate) fn actions<'de, D: Deserializer<'de>>(decoder: D) -> Result<Vec<Action>, D::Error> {
    nested_value(decoder)
}

/// The same for the action of a hosted page.
pub(crate) fn action<'de, D: Deserializer<'de>>(decoder: D) -> Result<Box<Action>, D::Error> {
    nested_value(decoder)
}

fn nested_value<'de, T: Deserialize<'de>, D: Deserializer<'de>>(decoder: D) -> Result<T, D::Error> {
    match Level::enter() {
        Some(_level) => T::deserialize(decoder),
        None => Err(D::Error::custom("a transaction lies too deep in others")),
    }
}

/// One nesting level, while it is being decoded.
struct Level;

impl Level {
    fn enter() -> Option<Self> {
        let levels = LEVELS.get();
        (levels < MAX_LEVELS).then(|| {
            LEVELS.set(levels + 1);
            Self
        })
    }
}

impl Drop for Level {
    fn drop(&mut self) {
        LEVELS.set(LEVELS.get().saturating_sub(1));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The encoded form of `levels` nested transactions.
    fn nested(levels: usize) -> Vec<u8> {
        let one = postcard::to_vec(&Action::Transaction(vec![Action::Transaction(Vec::new())])).unwrap();
        let (level, innermost) = one.split_at(one.len() / 2);
        [level.repeat(levels - 1).as_slice(), innermost].concat()
    }

    #[test]
    fn what_lies_too_deep_is_refused_before_the_stack_is_used_up() {
        let read = |levels: usize| postcard::from_bytes::<Action>(&nested(levels));
        assert_eq!(read(2), Ok(Action::Transaction(vec![Action::Transaction(Vec::new())])));
        assert!(read(usize::from(MAX_LEVELS)).is_ok());
        for levels in [usize::from(MAX_LEVELS) + 1, 128 * 1024] {
            assert!(read(levels).is_err(), "{levels}");
        }
        let wrap =
            |action| Action::Hosted { page: crate::hosted::HostedPage::default(), action: Box::new(action) };
        let hosted = (0..MAX_LEVELS).fold(Action::Transaction(Vec::new()), |action, _| wrap(action));
        assert!(postcard::from_bytes::<Action>(&postcard::to_vec(&hosted).unwrap()).is_err());
        // The next command is decoded as usual.
        assert!(read(usize::from(MAX_LEVELS)).is_ok());
    }
}
