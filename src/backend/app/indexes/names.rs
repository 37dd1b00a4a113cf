//! Searches the folded names of an account's users.
//!
//! # Why plain text
//! Decoding and folding a user takes far longer than searching the result. The text of a million users is searched in
//! milliseconds, for words of any length and script, and needs less memory than lists of trigrams.

use std::sync::Arc;

use memchr::memmem::Finder;

use crate::domain::UserId;
use crate::domain::search::{Search, fold_user};
use crate::domain::summaries::Summaries;
use crate::domain::user::UserStatus;
use crate::domain::user::list::{Place, UserRef};

/// The names of all users of an account, at one revision.
pub(in crate::app) struct NameIndex(pub(super) Arc<Summaries<Arc<Names>>>);

/// A user who has all words of a search.
pub(in crate::app) struct Hit<'i> {
    pub(in crate::app) id: UserId,
    /// `None` for a login outside ASCII, whose folded form sorts differently.
    pub(in crate::app) key: Option<SortKey<'i>>,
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
    /// Where the user's part of the text ends.
    end: u32,
    has_name: bool,
    /// The length of the login, with which that part begins; 0 if it is not ASCII.
    login_bytes: u8,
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

            let login = user.name.or(user.email).filter(|login| login.is_ascii());
            entries.push(Entry {
                id: user.id,
                end: u32::try_from(text.len()).unwrap_or(u32::MAX),
                has_name: user.name.is_some(),
                login_bytes: login.and_then(|login| u8::try_from(login.len()).ok()).unwrap_or(0),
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

        let mut start = 0;
        let mut next_match = None;
        for user in &self.users {
            let end = usize::try_from(user.end).unwrap_or(usize::MAX);
            let at = *next_match.get_or_insert_with(|| self.find_from(start, words.first()));
            if at < end {
                let text = self.text.get(start..end).unwrap_or_default();
                hits.extend(has_all(text, words).then(|| user.hit(text)));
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

impl Entry {
    fn hit<'i>(&self, text: &'i [u8]) -> Hit<'i> {
        let login = text.get(..usize::from(self.login_bytes)).filter(|login| !login.is_empty());
        let key = login.map(|login| if self.has_name { SortKey::Name(login) } else { SortKey::Email(login) });
        Hit { id: self.id, key }
    }
}

fn has_all(text: &[u8], words: &[Finder<'_>]) -> bool {
    words.iter().all(|word| word.find(text).is_some())
}
