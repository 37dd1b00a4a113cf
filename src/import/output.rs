//! Passes the items of a parser to the caller, and enforces the limits on their number and size.

use std::collections::BTreeSet;

use crate::limits::{MAX_MEMBERSHIPS, MAX_OTHER_ITEMS, MAX_TEXT_BYTES, MAX_USERS};
use crate::unread::Unread;
use crate::{Error, HashKey, Item, Options, Position, Problem, Sink, User, text};

pub(crate) struct Output<'a> {
    pub(crate) options: &'a Options,
    /// Lower in tests.
    pub(crate) max_users: usize,
    pub(crate) unread: Unread,
    sink: &'a mut Sink<'a>,
    notes: Vec<String>,
    key_ids: BTreeSet<String>,
    users: usize,
    others: usize,
    memberships: usize,
    text_bytes: usize,
}

impl<'a> Output<'a> {
    pub(crate) fn new(options: &'a Options, sink: &'a mut Sink<'a>) -> Self {
        Self {
            options,
            max_users: MAX_USERS,
            unread: Unread::default(),
            sink,
            notes: Vec::new(),
            key_ids: BTreeSet::new(),
            users: 0,
            others: 0,
            memberships: 0,
            text_bytes: 0,
        }
    }

    pub(crate) fn item(&mut self, mut item: Item) -> Result<(), Error> {
        if let Item::User(user) | Item::Skipped(user) = &mut item
            && user.end_dates.has_passed(self.options.now)
        {
            user.is_disabled = true;
            user.unstated.status = false;
        }

        if matches!(item, Item::User(_) | Item::Problem(Problem { is_skipped: true, .. })) {
            self.users += 1;
        } else {
            self.others += 1;
        }
        self.check_users(self.users)?;
        if self.others > MAX_OTHER_ITEMS {
            let message = "The files hold more than 10,000,000 groups, roles and problems; split them into several imports.";
            return Err(Error(message.to_owned()));
        }
        let (memberships, text_bytes) = size(&item);
        self.memberships += memberships;
        self.text_bytes += text_bytes;
        if self.memberships > MAX_MEMBERSHIPS {
            return Err(Error::too_many_groups());
        }
        if self.text_bytes > MAX_TEXT_BYTES {
            let message = "The users and their problems amount to more than 1 GiB of text; split the files into several imports.";
            return Err(Error(message.to_owned()));
        }
        (self.sink)(item)
    }

    pub(crate) fn check_users(&self, count: usize) -> Result<(), Error> {
        if count > self.max_users { Err(Error::too_many_users()) } else { Ok(()) }
    }

    pub(crate) fn user(&mut self, user: User) -> Result<(), Error> {
        self.item(Item::User(Box::new(user)))
    }

    /// Passes on each key once.
    pub(crate) fn hash_key(&mut self, key: HashKey) -> Result<(), Error> {
        if self.key_ids.insert(key.id.clone()) { self.item(Item::HashKey(key)) } else { Ok(()) }
    }

    /// Reports that a part of a user, group, role or client is left out.
    pub(crate) fn warn(
        &mut self,
        position: Position,
        code: &'static str,
        login: &str,
        detail: impl Into<String>,
    ) -> Result<(), Error> {
        let login = text::shorten(login);
        self.item(Item::Problem(Problem { position, code, login, detail: detail.into(), is_skipped: false }))
    }

    /// Reports that a whole user or client is left out.
    pub(crate) fn skip(
        &mut self,
        position: Position,
        code: &'static str,
        login: &str,
        detail: impl Into<String>,
    ) -> Result<(), Error> {
        let login = text::shorten(login);
        self.item(Item::Problem(Problem { position, code, login, detail: detail.into(), is_skipped: true }))
    }

    /// The same for a user whose ID, status or memberships are known.
    pub(crate) fn skip_user(
        &mut self,
        user: User,
        code: &'static str,
        detail: impl Into<String>,
    ) -> Result<(), Error> {
        self.skip(user.position, code, user.login(), detail)?;
        self.item(Item::Skipped(Box::new(user)))
    }

    /// Adds a sentence to the summary, once.
    pub(crate) fn note(&mut self, note: impl Into<String>) {
        let note = note.into();
        if self.notes.len() < MAX_NOTES && !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }

    pub(crate) fn has_note(&self, beginning: &str) -> bool {
        self.notes.iter().any(|note| note.starts_with(beginning))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.users + self.others == self.key_ids.len()
    }

    pub(crate) fn into_notes(self) -> Vec<String> {
        self.notes
    }
}

/// The memberships of an item, and the bytes of its text.
fn size(item: &Item) -> (usize, usize) {
    let names = |one: &[String], other: &[String]| {
        (one.len() + other.len(), one.iter().chain(other).map(String::len).sum::<usize>())
    };
    match item {
        Item::User(user) | Item::Skipped(user) => {
            let (count, bytes) = names(&user.groups, &user.roles);
            let texts =
                [&user.id, &user.name, &user.email, &user.first_name, &user.last_name, &user.attributes];
            (
                count + user.identities.len() + user.end_dates.groups.len(),
                bytes + texts.into_iter().flatten().map(String::len).sum::<usize>(),
            )
        }
        Item::Group(group) => names(&group.parents, &group.roles),
        Item::Problem(problem) => (0, problem.login.len() + problem.detail.len()),
        Item::Membership(membership) => (1, membership.login.len()),
        Item::Role(_)
        | Item::Organization(_)
        | Item::Binding(_)
        | Item::Condition(_)
        | Item::Client(_)
        | Item::HashKey(_) => (0, 0),
    }
}

const MAX_NOTES: usize = 20;
