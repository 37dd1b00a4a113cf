//! Finds values that several users of the files have. It keeps only their hashes, since there may be millions.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, Hash, RandomState};

use conclave_import::{Password, Position};

use crate::domain::import::{DetailedRecord, Entry, ImportedUser};
use crate::domain::{Email, UserName};

#[derive(Clone, Copy, Hash)]
pub(super) enum Kind {
    /// A folded username or email address.
    Login,
    Id,
    LegacyId,
    Identity,
}

#[derive(Default)]
pub(super) struct Repetitions {
    first_positions: BTreeMap<u64, Position>,
    /// The number of users with each password in plain text.
    plain_passwords: BTreeMap<u64, u64>,
    repeated: Repeated,
}

/// What later records mean for earlier ones, which are encoded by then.
#[derive(Default)]
pub(super) struct Repeated {
    hasher: RandomState,
    /// The ID, or else the login, of each skipped record that disables its user.
    leavers: BTreeSet<u64>,
    /// The file and line of each user whose identity or legacy ID a later user has too.
    contested: BTreeSet<(u16, u32)>,
}

impl Repetitions {
    pub(super) fn first_seen(&self, kind: Kind, value: &str) -> Option<Position> {
        self.first_positions.get(&self.repeated.hash(kind, value)).copied()
    }

    pub(super) fn remember(&mut self, kind: Kind, value: &str, position: Position) {
        self.first_positions.entry(self.repeated.hash(kind, value)).or_insert(position);
    }

    pub(super) fn note_leaver(&mut self, kind: Kind, value: &str) {
        self.repeated.leavers.insert(self.repeated.hash(kind, value));
    }

    pub(super) fn is_leaver(&self, user: &ImportedUser) -> bool {
        self.repeated.is_leaver(user)
    }

    /// For a user who has passed.
    pub(super) fn note_user(&mut self, position: Position, user: &ImportedUser, password: Option<&Password>) {
        if let Some(Password::Plain(text)) = password {
            *self.plain_passwords.entry(self.repeated.hasher.hash_one(&text.0)).or_default() += 1;
        }

        for (provider, subject) in &user.identities {
            let identity = format!("{}/{subject}", provider.as_str());
            self.note_rival(Kind::Identity, &identity);
            self.remember(Kind::Identity, &identity, position);
        }

        if let Some(id) = &user.source_id {
            self.note_rival(Kind::LegacyId, id);
        }
        if let Some(id) = &user.legacy_id {
            self.note_rival(Kind::Id, id);
            self.note_rival(Kind::LegacyId, id);
            self.remember(Kind::LegacyId, id, position);
        }
    }

    /// How many users have the most frequent password in plain text.
    pub(super) fn count_same_password(&self) -> u64 {
        self.plain_passwords.values().copied().max().unwrap_or_default()
    }

    pub(super) fn finish(self) -> Repeated {
        self.repeated
    }

    fn note_rival(&mut self, kind: Kind, value: &str) {
        if let Some(Position { file, line, .. }) = self.first_seen(kind, value) {
            self.repeated.contested.insert((file, line));
        }
    }
}

impl Repeated {
    /// A user is disabled if any record says so. Otherwise the order of the records would decide.
    pub(super) fn disable_leaver(&self, detailed: &mut DetailedRecord) {
        if let Entry::User(user) | Entry::DatedUser(user, _) | Entry::UpdatedUser(user, ..) =
            &mut detailed.record.entry
            && self.is_leaver(user)
        {
            user.is_disabled = true;
            detailed.unstated.status = false;
        }
    }

    /// Whether a dry run must remember this record, to decide about a later one as the import would.
    pub(super) fn is_contested(&self, detailed: &DetailedRecord) -> bool {
        let position = detailed.record.position;
        self.contested.contains(&(position.file, position.line))
    }

    fn is_leaver(&self, user: &ImportedUser) -> bool {
        let has = |kind, value: Option<String>| {
            value.is_some_and(|value| self.leavers.contains(&self.hash(kind, &value)))
        };
        !self.leavers.is_empty()
            && (has(Kind::Id, user.source_id.clone())
                || has(Kind::Login, user.name.as_ref().map(UserName::folded))
                || has(Kind::Login, user.email.as_ref().map(Email::folded)))
    }

    fn hash(&self, kind: Kind, value: &str) -> u64 {
        self.hasher.hash_one((kind, value))
    }
}
