//! Which key-encryption keys an operator has confirmed to be copied to a place away from the nodes.
//!
//! # Why a restored cluster keeps the rows
//! It has the same keys, and the loss of the nodes has not touched their copy.

use crate::rows::tables;
use crate::{Context, Read, Rejection, Reply};

/// Whether a copy of the key with this ID is confirmed.
pub fn is_confirmed(rows: &dyn Read, key: u64) -> bool {
    tables::KEY_COPY.revision(rows, &key.to_be_bytes()).is_some()
}

/// The nodes need not have the keys yet: a key is best confirmed before they load it.
pub(crate) fn confirm(context: &mut Context<'_>, keys: &[u64]) -> Result<Reply, Rejection> {
    let mut is_changed = false;
    for key in keys {
        if !is_confirmed(context.rows, *key) {
            tables::KEY_COPY.put(context.rows, &key.to_be_bytes(), &())?;
            is_changed = true;
        }
    }
    Ok(Reply::Changed(is_changed))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::restore::{Renewal, renew};
    use crate::setup::SetupCommand;
    use crate::testing::MemoryRows;
    use crate::{AccountId, Action, Actor, Command, Origin, Timestamp};

    fn run(rows: &mut MemoryRows, keys: &[u64]) -> Result<Reply, Rejection> {
        let command = Command {
            account: AccountId::CLUSTER,
            by: Actor::System,
            origin: Origin::default(),
            expect: Vec::new(),
            action: Action::Setup(SetupCommand::ConfirmKeyCopy { keys: keys.to_vec() }),
        };
        rows.apply(Timestamp(1), &command)
    }

    #[test]
    fn a_confirmation_holds_for_its_keys_also_after_a_restore() {
        let mut rows = MemoryRows::default();
        assert_eq!(run(&mut rows, &[1]), Ok(Reply::Changed(true)));
        assert_eq!(run(&mut rows, &[1, 2]), Ok(Reply::Changed(true)));
        assert_eq!(run(&mut rows, &[2]), Ok(Reply::Changed(false)));

        renew(&mut rows, Timestamp(1), 9, Renewal::Restored { keep_api_keys: false }, "").unwrap();
        assert_eq!([1, 2, 3].map(|key| is_confirmed(&rows, key)), [true, true, false]);
    }

    #[test]
    fn an_older_cluster_cannot_confirm() {
        assert_eq!(run(&mut MemoryRows::of_the_first_release(), &[1]), Err(Rejection::UnknownCommand));
    }
}
