//! Limits exports and other long reads: only a few run at the same time on a node, and fewer for one user.
//!
//! # Why a user has a lower limit than an account
//! Every user may export their own data, and must not keep the administrators from the audit log.

use crate::app::slots::{Budget, Slot, Slots};
use crate::domain::{AccountId, Principal};

/// The long reads that run on this node.
#[derive(Debug, Default)]
pub struct LongReads {
    of_users: Slots<MAX_OF_ONE, (AccountId, Principal)>,
    of_node: Budget,
}

/// A running long read. It counts until this value is dropped.
#[derive(Debug)]
pub struct LongRead {
    _of_user: Slot<(AccountId, Principal)>,
    _of_node: Slot,
}

/// Why a long read cannot begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TooManyReads {
    #[error("You have {} exports or checks running on this node, which is the limit", MAX_OF_ONE)]
    OfUser,
    #[error("This node has {} exports and checks running, which is the limit", MAX_READS)]
    OfNode,
}

const MAX_READS: usize = 16;
const MAX_OF_ONE: usize = 2;

impl LongReads {
    /// Counts a new long read.
    ///
    /// # Errors
    /// If too many long reads are running.
    pub fn begin(&self, account: AccountId, by: Principal) -> Result<LongRead, TooManyReads> {
        Ok(LongRead {
            _of_user: self.of_users.take((account, by)).ok_or(TooManyReads::OfUser)?,
            _of_node: self.of_node.take(account, MAX_READS).ok_or(TooManyReads::OfNode)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::UserId;

    #[test]
    fn one_user_or_account_leaves_room_for_others() {
        let reads = LongReads::default();
        let begin = |account, n| reads.begin(account, Principal::User(UserId::new(uuid::Uuid::from_u128(n))));
        let own = [begin(AccountId::DEFAULT, 1).unwrap(), begin(AccountId::DEFAULT, 1).unwrap()];
        assert_eq!(begin(AccountId::DEFAULT, 1).unwrap_err(), TooManyReads::OfUser);

        let others: Vec<LongRead> = (2..).map_while(|n| begin(AccountId::DEFAULT, n).ok()).collect();
        assert_eq!(own.len() + others.len(), MAX_READS);
        assert_eq!(begin(AccountId::DEFAULT, 0).unwrap_err(), TooManyReads::OfNode);

        begin(AccountId::parse("100000000001").unwrap(), 1).unwrap();
    }
}
