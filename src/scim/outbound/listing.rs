//! Finds accounts whose `userName` is not known: by email address, or by listing all. Each result says how much it proves.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::exchange::{encode, get};
use super::search::{Page, filter_query};
use super::users::USERS;
use super::{Client, Dialect, Error, RemoteUser, Request, Transport};

/// The result of a search by email address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EmailSearch {
    /// At least one account shows the address.
    Found(Vec<RemoteUser>),
    /// Some applications also respond like this to a filter that they do not know.
    NoMatch,
    /// The application rejects or ignores the filter.
    Unsupported,
}

/// A position in the list of all users. The default is its start.
#[derive(Debug, Default)]
pub struct UserCursor {
    /// The users before a bookmark who are not in `seen`.
    forgotten: usize,
    /// The hashes of the last IDs of the last page.
    tail: Vec<u64>,
    /// A hash of each ID.
    seen: BTreeSet<u64>,
    offset: usize,
    next_cursor: Option<String>,
    highest_total: usize,
    is_finished: bool,
    may_have_gaps: bool,
}

/// A small form of an unfinished [`UserCursor`], with which any node can go on. It remembers only the last few users.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bookmark {
    count: usize,
    tail: Vec<u64>,
    offset: usize,
    next_cursor: Option<String>,
    highest_total: usize,
    may_have_gaps: bool,
}

const TAIL_USERS: usize = 16;
/// An application that ignores `count` sends all its users at once.
const MAX_PAGE_BYTES: usize = 16 << 20;
/// Ends a list that never ends.
const MAX_LISTED_USERS: usize = 200_000;

impl<T: Transport> Client<T> {
    pub async fn find_users_by_email(&mut self, email: &str) -> Result<EmailSearch, Error> {
        let attribute = match self.dialect {
            Dialect::Aws | Dialect::Atlassian => return Ok(EmailSearch::Unsupported),
            Dialect::Slack => "email",
            Dialect::Generic | Dialect::GitHub => "emails.value",
        };
        let page = match self.list(USERS, &filter_query(attribute, email)).await {
            // Some respond with 500 to a filter that they do not know. That must not hold up a creation for ever.
            Err(Error::Rejected { .. } | Error::Uncertain { .. }) => return Ok(EmailSearch::Unsupported),
            other => other?,
        };
        if page.resources.is_empty() && page.is_complete() {
            return Ok(EmailSearch::NoMatch);
        }

        let mut users = page.resources.into_iter().map(RemoteUser::parse).collect::<Result<Vec<_>, _>>()?;
        users.retain(|user| user.has_email(email));
        Ok(if users.is_empty() { EmailSearch::Unsupported } else { EmailSearch::Found(users) })
    }

    /// The next users, each only once, and perhaps more or fewer than `count`. Call it until [`UserCursor::is_finished`].
    /// An error leaves `start` where it was.
    pub async fn list_users(
        &mut self,
        start: &mut UserCursor,
        count: usize,
    ) -> Result<Vec<RemoteUser>, Error> {
        let count = count.clamp(1, 100);
        let has_cursors = self.dialect == Dialect::Aws || start.next_cursor.is_some();
        let position = if has_cursors {
            format!("cursor={}", encode(start.next_cursor.as_deref().unwrap_or_default()))
        } else {
            format!("startIndex={}", start.offset + 1)
        };

        let request =
            Request { max_bytes: MAX_PAGE_BYTES, ..get(USERS, format!("/Users?{position}&count={count}")) };
        match self.fetch_page(USERS, request).await {
            // Some applications reject an index past the end, and others any but the first.
            Err(Error::Rejected { .. }) if start.offset > 0 => {
                start.is_finished = true;
                start.may_have_gaps = true;
                Ok(Vec::new())
            }
            page => start.advance(page?, has_cursors),
        }
    }
}

impl UserCursor {
    /// The bookmark may come from a client, so its numbers are limited.
    pub fn resume(bookmark: Bookmark) -> Self {
        let seen: BTreeSet<u64> = bookmark.tail.iter().copied().collect();
        Self {
            forgotten: bookmark.count.min(MAX_LISTED_USERS).saturating_sub(seen.len()),
            seen,
            tail: bookmark.tail,
            offset: bookmark.offset.min(usize::MAX / 2),
            next_cursor: bookmark.next_cursor,
            highest_total: bookmark.highest_total,
            is_finished: false,
            may_have_gaps: bookmark.may_have_gaps,
        }
    }

    pub fn bookmark(&self) -> Bookmark {
        Bookmark {
            count: self.count(),
            tail: self.tail.clone(),
            offset: self.offset,
            next_cursor: self.next_cursor.clone(),
            highest_total: self.highest_total,
            may_have_gaps: self.may_have_gaps,
        }
    }

    /// The number of users so far.
    pub fn count(&self) -> usize {
        self.forgotten + self.seen.len()
    }

    pub const fn is_finished(&self) -> bool {
        self.is_finished
    }

    /// Whether the list has ended, no user came twice, and no total has promised more.
    pub fn is_whole(&self) -> bool {
        self.is_finished && !self.may_have_gaps && self.highest_total <= self.count()
    }

    /// Neither a total nor a short page ends the list: applications cap pages, and report their length as the total.
    fn advance(&mut self, page: Page, has_cursors: bool) -> Result<Vec<RemoteUser>, Error> {
        let listed = page.resources.len();
        let mut users = page.resources.into_iter().map(RemoteUser::parse).collect::<Result<Vec<_>, _>>()?;
        let tail: Vec<u64> = users.iter().rev().take(TAIL_USERS).map(digest_id).collect();
        let is_repeated = tail == self.tail;
        users.retain(|user| !is_repeated && self.seen.insert(digest_id(user)));
        self.tail = tail;

        let is_last = page.next_cursor.is_none() && (has_cursors || listed == 0);
        let is_cut = !is_last && (users.is_empty() || self.count() >= MAX_LISTED_USERS);
        self.is_finished = is_last || is_cut;
        self.may_have_gaps |= is_cut || users.len() < listed;
        self.highest_total = self.highest_total.max(page.total.unwrap_or(0));
        self.offset += listed;
        self.next_cursor = page.next_cursor;
        Ok(users)
    }
}

/// The same on all nodes, whatever their release.
fn digest_id(user: &RemoteUser) -> u64 {
    let digest: [u8; 32] = Sha256::digest(&user.id).into();
    u64::from_be_bytes(digest.first_chunk().copied().unwrap_or_default())
}
