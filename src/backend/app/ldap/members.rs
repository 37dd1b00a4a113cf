//! Reads the members of a group in batches, so that a test can stop at the first match, and a response can pause.

use super::tree::Tree;
use crate::domain::{GroupId, Rejection, UserId};

/// The members of a group that are in the tree, as far as they have been read.
pub(super) struct Members {
    group: GroupId,
    after: Option<UserId>,
    batch: usize,
    pub(super) logins: Vec<String>,
}

/// A test mostly ends in the first batch. Later ones grow, because each seeks in all nested groups.
pub(super) const FIRST_BATCH: usize = 128;
const MAX_BATCH: usize = 4_096;

impl Members {
    pub(super) const fn of(group: GroupId) -> Self {
        Self { group, after: None, batch: FIRST_BATCH, logins: Vec::new() }
    }

    /// Appends the next logins. Returns whether more may follow.
    pub(super) fn read_batch(&mut self, tree: &Tree) -> Result<bool, Rejection> {
        let users = tree.members_of(self.group, self.after, self.batch)?;
        for user in &users {
            self.logins.extend(tree.person(*user)?.map(|person| person.login));
        }

        let has_more = users.len() == self.batch;
        self.after = users.last().copied().or(self.after);
        self.batch = MAX_BATCH.min(self.batch * 2);
        Ok(has_more)
    }

    /// Whether the login of a member passes the test.
    pub(super) fn has_login(mut self, tree: &Tree, test: &dyn Fn(&str) -> bool) -> Result<bool, Rejection> {
        loop {
            let has_more = self.read_batch(tree)?;
            let is_found = self.logins.iter().any(|login| test(login));
            if is_found || !has_more {
                return Ok(is_found);
            }
            self.logins.clear();
        }
    }
}
