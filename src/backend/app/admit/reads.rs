//! Limits exports and other long reads: only a few run at the same time on a node, and fewer for one user.
//!
//! # Why a user has a limit, and an account has none
//! Every user may export their own data. With a limit for the account, users could keep its administrators from the audit log.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::domain::Principal;

/// The long reads that run on this node, counted by user. Clones share the counts.
#[derive(Clone, Debug, Default)]
pub struct LongReads(Arc<Mutex<BTreeMap<Principal, usize>>>);

/// A running long read. It counts until this value is dropped.
#[derive(Debug)]
pub struct LongRead {
    by: Principal,
    all: LongReads,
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
    pub fn begin(&self, by: Principal) -> Result<LongRead, TooManyReads> {
        let mut running = self.running();
        if running.get(&by).is_some_and(|own| *own >= MAX_OF_ONE) {
            return Err(TooManyReads::OfUser);
        }
        if running.values().sum::<usize>() >= MAX_READS {
            return Err(TooManyReads::OfNode);
        }
        *running.entry(by).or_default() += 1;
        Ok(LongRead { by, all: self.clone() })
    }

    fn running(&self) -> MutexGuard<'_, BTreeMap<Principal, usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for LongRead {
    fn drop(&mut self) {
        let mut running = self.all.running();
        if let Some(own) = running.get_mut(&self.by) {
            *own -= 1;
            if *own == 0 {
                running.remove(&self.by);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::UserId;

    #[test]
    fn one_user_leaves_room_for_others() {
        let user = |n| Principal::User(UserId::new(uuid::Uuid::from_u128(n)));
        let reads = LongReads::default();
        let own = [reads.begin(user(1)).unwrap(), reads.begin(user(1)).unwrap()];
        assert_eq!(reads.begin(user(1)).unwrap_err(), TooManyReads::OfUser);
        let others: Vec<LongRead> = (2..).map_while(|n| reads.begin(user(n)).ok()).collect();
        assert_eq!(own.len() + others.len(), MAX_READS);
        assert_eq!(reads.begin(user(0)).unwrap_err(), TooManyReads::OfNode);
        drop((own, others));
        assert!(reads.running().is_empty());
    }
}
