//! Searches the folded names of an account's users.
//!
//! # Why plain text
//! Decoding and folding a user takes far longer than searching the result. The text of a million users is searched in
//! milliseconds, for words of any length and script, and needs less memory than lists of trigrams.

use std::sync::Arc;

use memchr::memmem::Finder;

use crate::domain::search::{Search, fold_user};
use crate::domain::summaries::Summaries;
use crate::domain::user::UserStatus;
use crate::domain::user::list::{Place, UserRef};
use crate::domain::{Timestamp, UserId};

/// The names of all users of an account, at one revision.
pub(in crate::app) struct NameIndex(pub(super) Arc<Summaries<Arc<Names>>>);

/// A user who has all words of a search.
pub(in crate::app) struct Hit<'i> {
    pub(in crate::app) id: UserId,
    entry: &'i Entry,
    text: &'i [u8],
}

/// A borrowed [`Place`], with the same order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::app) enum SortKey<'k> {
    Name(&'k [u8]),
    Email(&'k [u8]),
}

/// The users of one block, without deleted ones.
pub(super) struct Names {
    /// The result of [`fold_user`] for each user.
    text: Box<[u8]>,
    users: Box<[Entry]>,
}

struct Entry {
    id: UserId,
    created_at: Timestamp,
    /// Where the user's part of the text ends.
    end: u32,
    has_name: bool,
    /// The length of the login, with which that part begins; 0 if it is not ASCII.
    login_bytes: u8,
    /// The length of the email address; 0 without one. `None` if it or the login is not ASCII.
    email_bytes: Option<u8>,
}

impl NameIndex {
    /// The matching users whose IDs follow `after`, by ID.
    pub(in crate::app) fn search<'i>(
        &'i self,
        search: &'i Search,
        after: Option<UserId>,
    ) -> impl Iterator<Item = Hit<'i>> {
        let finders: Vec<Finder<'i>> = search.words().iter().map(Finder::new).collect();
        let blocks = self.0.blocks().skip_while(move |(last, _)| Some(UserId::new(*last)) <= after);
        let hits = blocks.flat_map(move |(_, names)| names.search(&finders));
        hits.filter(move |hit| Some(hit.id) > after)
    }
}

impl<'i> Hit<'i> {
    pub(in crate::app) const fn created_at(&self) -> Timestamp {
        self.entry.created_at
    }

    /// The login in lower case. `None` for one outside ASCII, whose folded form sorts differently.
    pub(in crate::app) fn login(&self) -> Option<&'i [u8]> {
        self.text.get(..usize::from(self.entry.login_bytes)).filter(|login| !login.is_empty())
    }

    /// The same for the email address, which is empty if the user has none.
    pub(in crate::app) fn email(&self) -> Option<&'i [u8]> {
        let start = if self.entry.has_name { usize::from(self.entry.login_bytes) + 1 } else { 0 };
        self.text.get(start..start + usize::from(self.entry.email_bytes?))
    }

    /// The user's [`Place`], if [`Self::login`] is known.
    pub(in crate::app) fn key(&self) -> Option<SortKey<'i>> {
        let login = self.login()?;
        Some(if self.entry.has_name { SortKey::Name(login) } else { SortKey::Email(login) })
    }
}

impl<'k> From<&'k Place> for SortKey<'k> {
    fn from(place: &'k Place) -> Self {
        match place {
            Place::Name(name) => Self::Name(name.as_bytes()),
            Place::Email(email) => Self::Email(email.as_bytes()),
        }
    }
}

impl Names {
    pub(super) fn of(users: &[UserRef<'_>]) -> Self {
        let mut text = String::with_capacity(users.len() * 128);
        let mut entries = Vec::with_capacity(users.len());
        for user in users.iter().filter(|user| user.status != UserStatus::Deleted) {
            fold_user(user, &mut text);

            let login_bytes = user.name.or(user.email).and_then(measure_ascii);
            entries.push(Entry {
                id: user.id,
                created_at: user.created_at,
                end: u32::try_from(text.len()).unwrap_or(u32::MAX),
                has_name: user.name.is_some(),
                login_bytes: login_bytes.unwrap_or(0),
                email_bytes: login_bytes.and_then(|_| measure_ascii(user.email.unwrap_or_default())),
            });
        }
        Self { text: text.as_bytes().into(), users: entries.into() }
    }

    fn search(&self, words: &[Finder<'_>]) -> Vec<Hit<'_>> {
        // One pass over the whole text rules out most blocks.
        let mut hits = Vec::new();
        if !has_all(&self.text, words) {
            return hits;
        }

        hits.reserve(self.users.len());
        let first_bytes = words.first().map_or(0, |word| word.needle().len());
        let others = words.get(1..).unwrap_or_default();
        let mut start = 0;
        let mut next_match = None;
        for user in &self.users {
            let end = usize::try_from(user.end).unwrap_or(usize::MAX);
            let at = *next_match.get_or_insert_with(|| self.find_from(start, words.first()));
            if at < end {
                let text = self.text.get(start..end).unwrap_or_default();
                if at + first_bytes <= end && has_all(text, others) {
                    hits.push(Hit { id: user.id, entry: user, text });
                }
                next_match = None;
            }
            start = end;
        }
        hits
    }

    /// The first position from `start` on at which the word begins, or `usize::MAX`.
    fn find_from(&self, start: usize, word: Option<&Finder<'_>>) -> usize {
        let Some(word) = word else { return start };
        let rest = self.text.get(start..).unwrap_or_default();
        word.find(rest).map_or(usize::MAX, |offset| start + offset)
    }
}

fn measure_ascii(text: &str) -> Option<u8> {
    u8::try_from(text.len()).ok().filter(|_| text.is_ascii())
}

fn has_all(text: &[u8], words: &[Finder<'_>]) -> bool {
    words.iter().all(|word| word.find(text).is_some())
}
