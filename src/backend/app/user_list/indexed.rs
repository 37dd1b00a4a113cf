//! Counts and sorts the users of a large account in the node's indexes, and reads only the users of the page.
//!
//! The index of names, the members of a role and the last sign-ins are all in the order of IDs, so one pass joins them.

use super::selection::{Key, Selection};
use super::{LOOKED_AT, Listing, NumberedPage, Order, Wanted};
use crate::app::indexes::Indexes;
use crate::domain::search::Search;
use crate::domain::user::{self, UserStatus};
use crate::domain::{AccountId, Read, Rejection, Timestamp, UserId, membership};

/// The index of ages is small, but leads to a whole block for each user up to the end of the page. So only this many use it.
const MAX_USERS_BY_AGE: usize = if cfg!(test) { 4 } else { 1_000 };

impl Listing {
    /// The same as [`Self::read_all`]. It reads all users only for other filters than a search of names and a direct role.
    pub(super) fn read_indexed(
        &self,
        (rows, account): (&dyn Read, AccountId),
        indexes: &Indexes,
        now: Timestamp,
    ) -> Result<NumberedPage, Rejection> {
        if !self.wanted.is_indexed() {
            return self.read_all((rows, account), now);
        }

        let end = self.skipped.saturating_add(self.size);
        if self.wanted.is_empty() && self.order == Order::CreatedAt && end <= MAX_USERS_BY_AGE {
            let ages = indexes.ages(rows, account)?;
            let blocks = ages.first_blocks(end, self.is_descending);
            let chunks = blocks.iter().map(|block| user::list(rows, account, block.after, block.count));
            let (users, _) = self.select((rows, account), chunks, now)?;
            return Ok((users, ages.total()));
        }

        let role = self.wanted.role.as_ref();
        let members = role.map(|role| membership::list_user_ids(rows, account, role)).transpose()?;
        if let Some(few) = members.as_ref().filter(|members| members.len() <= LOOKED_AT) {
            let chunks = few.iter().map(|id| {
                let user = user::find(rows, account, *id)?;
                let user = user.filter(|user| user.value.status != UserStatus::Deleted);
                Ok(user.into_iter().collect::<Vec<_>>())
            });
            return self.select((rows, account), chunks, now);
        }
        self.select_in_names((rows, account), indexes, members.as_deref())
    }

    /// The page among the users who match the search. With `members`, only among those.
    fn select_in_names(
        &self,
        (rows, account): (&dyn Read, AccountId),
        indexes: &Indexes,
        members: Option<&[UserId]>,
    ) -> Result<NumberedPage, Rejection> {
        let names = indexes.names(rows, account)?;
        let search = self.wanted.search.clone().unwrap_or_else(|| Search::new(""));
        let mut members = members.map(|members| join(members.iter().map(|id| (*id, ()))));

        let sign_ins =
            (self.order == Order::LastSignIn).then(|| indexes.sign_ins(rows, account)).transpose()?;
        let blocks = sign_ins.iter().flat_map(|sign_ins| sign_ins.blocks());
        let mut find_sign_in = join(blocks.flat_map(|(_, block)| block.iter().copied()));

        let mut selection = Selection::new(self);
        for hit in names.search(&search, None) {
            if members.as_mut().is_some_and(|find| find(hit.id).is_none()) {
                continue;
            }
            let key = match self.order {
                Order::CreatedAt => Some(Key::Time(hit.created_at())),
                Order::LastSignIn => Some(Key::Time(find_sign_in(hit.id).unwrap_or_default())),
                Order::Name => hit.login().map(|login| Key::Text(login.into())),
                Order::Email => hit.email().map(|email| Key::Text(email.into())),
                Order::FullName => None,
            };
            selection.add(key.map_or_else(|| self.read_key(rows, account, hit.id), Ok)?, hit.id);
        }
        selection.read_page(rows, account)
    }

    fn read_key<'k>(&self, rows: &dyn Read, account: AccountId, id: UserId) -> Result<Key<'k>, Rejection> {
        let user = user::find(rows, account, id)?.ok_or(Rejection::Damaged)?;
        self.key(rows, account, &user.value)
    }
}

impl Wanted {
    /// Whether the only filters are a search of names and a direct role.
    fn is_indexed(&self) -> bool {
        let mut others = self.clone();
        others.search.take_if(|_| self.indexed_search().is_some());
        others.role.take_if(|_| !self.is_effective);
        others.is_empty()
    }
}

/// Finds the value of a user in a list that is sorted by ID. The calls must come in that order too.
fn join<T>(values: impl Iterator<Item = (UserId, T)>) -> impl FnMut(UserId) -> Option<T> {
    let mut values = values.peekable();
    move |user| {
        // Unlike bytes, numbers are compared without a call.
        let user = user.uuid().as_u128();
        while let Some((id, value)) = values.next_if(|(id, _)| id.uuid().as_u128() <= user) {
            if id.uuid().as_u128() == user {
                return Some(value);
            }
        }
        None
    }
}
