//! Finds the oldest or newest users of an account, by the oldest and the newest of each block.

use std::sync::Arc;

use crate::domain::summaries::Summaries;
use crate::domain::user::UserStatus;
use crate::domain::user::list::UserRef;
use crate::domain::{Timestamp, UserId};

/// The ages of all users of an account, at one revision.
pub(in crate::app) struct AgeIndex(pub(super) Arc<Summaries<Ages>>);

/// The first `count` users after an ID.
pub(in crate::app) struct Span {
    pub(in crate::app) after: Option<UserId>,
    pub(in crate::app) count: usize,
}

/// The users of one block, without deleted ones.
#[derive(Clone, Copy)]
pub(super) struct Ages {
    count: usize,
    oldest: Option<(Timestamp, UserId)>,
    newest: Option<(Timestamp, UserId)>,
}

impl AgeIndex {
    pub(in crate::app) fn total(&self) -> usize {
        self.0.blocks().map(|(_, ages)| ages.count).sum()
    }

    /// Blocks that contain the first `most` users by the time of their creation. No further block can have one of them: each of
    /// these has a user who comes before all of its users.
    pub(in crate::app) fn first_blocks(&self, most: usize, is_descending: bool) -> Vec<Span> {
        let mut blocks = Vec::new();
        let mut after = None;
        for (last, ages) in self.0.blocks() {
            let first = if is_descending { ages.newest } else { ages.oldest };
            blocks.extend(first.map(|first| (first, Span { after, count: ages.count })));
            after = Some(UserId::new(last));
        }

        if most < blocks.len() {
            blocks.select_nth_unstable_by(
                most,
                |(one, _), (other, _)| {
                    if is_descending { other.cmp(one) } else { one.cmp(other) }
                },
            );
        }
        blocks.into_iter().take(most).map(|(_, span)| span).collect()
    }
}

impl Ages {
    pub(super) fn of(users: &[UserRef<'_>]) -> Self {
        let present = users.iter().filter(|user| user.status != UserStatus::Deleted);
        let keys = present.map(|user| (user.created_at, user.id));
        Self { count: keys.clone().count(), oldest: keys.clone().min(), newest: keys.max() }
    }
}
