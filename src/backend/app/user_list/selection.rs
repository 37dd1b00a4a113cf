//! Finds one page of a sorted list without sorting, or keeping, the users of the later pages.

use std::borrow::Cow;
use std::cmp::Ordering;

use super::{Listing, NumberedPage};
use crate::domain::{AccountId, Read, Rejection, Timestamp, UserId, user};

/// Counts the users of a list, and keeps those who may be on the page or before it.
pub(super) struct Selection<'k> {
    /// Once a user was dropped, the one at `end` is the first who is certainly after the page.
    kept: Vec<Ranked<'k>>,
    total: usize,
    skipped: usize,
    end: usize,
    is_descending: bool,
}

/// The value by which a user is sorted.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Key<'k> {
    Time(Timestamp),
    Text(Cow<'k, [u8]>),
}

type Ranked<'k> = (Key<'k>, UserId);

impl<'k> Selection<'k> {
    pub(super) const fn new(listing: &Listing) -> Self {
        let (skipped, is_descending) = (listing.skipped, listing.is_descending);
        Self { kept: Vec::new(), total: 0, skipped, end: skipped.saturating_add(listing.size), is_descending }
    }

    pub(super) fn add(&mut self, key: Key<'k>, id: UserId) {
        let (user, order) = ((key, id), compare(self.is_descending));
        let limit = self.kept.get(self.end).filter(|_| self.total > self.kept.len());
        self.total += 1;
        if limit.is_some_and(|limit| order(&user, limit).is_gt()) {
            return;
        }

        self.kept.push(user);
        if self.kept.len() / 2 > self.end {
            self.kept.select_nth_unstable_by(self.end, order);
            self.kept.truncate(self.end + 1);
        }
    }

    pub(super) fn read_page(
        mut self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<NumberedPage, Rejection> {
        let order = compare(self.is_descending);
        if self.end < self.kept.len() {
            self.kept.select_nth_unstable_by(self.end, order);
            self.kept.truncate(self.end);
        }
        if self.skipped < self.kept.len() {
            self.kept.select_nth_unstable_by(self.skipped, order);
        }
        let page = self.kept.get_mut(self.skipped..).unwrap_or_default();
        page.sort_unstable_by(order);

        let mut users = Vec::new();
        for (_, id) in page {
            users.extend(user::find(rows, account, *id)?);
        }
        Ok((users, self.total))
    }
}

impl From<String> for Key<'_> {
    fn from(text: String) -> Self {
        Self::Text(text.into_bytes().into())
    }
}

fn compare(is_descending: bool) -> impl Fn(&Ranked<'_>, &Ranked<'_>) -> Ordering + Copy {
    move |one, other| if is_descending { other.cmp(one) } else { one.cmp(other) }
}
