//! Holds the records of an import until they are sent: encoded, because a million decoded users take five times the memory.

use std::collections::VecDeque;

use conclave_import::Password;
use uuid::Uuid;

use super::Failure;
use crate::domain::UserId;
use crate::domain::import::{DetailedRecord, Entry, MAX_RECORDS};

/// The records of one step.
#[derive(Default)]
pub(super) struct Batch {
    bytes: Vec<u8>,
    count: usize,
    memberships: usize,
    /// Passwords that must still be hashed, each with the index of its record.
    pub(super) unhashed: Vec<(usize, Password)>,
}

#[derive(Default)]
pub(super) struct Batches(VecDeque<Batch>);

impl Batch {
    pub(super) fn records(&self) -> Result<Vec<DetailedRecord>, Failure> {
        let (mut rest, mut records) = (self.bytes.as_slice(), Vec::with_capacity(self.count));
        while !rest.is_empty() {
            let (record, after) = postcard::take_from_bytes(rest).map_err(|_| DAMAGED)?;
            records.push(record);
            rest = after;
        }

        share_id_prefix(&mut records);
        Ok(records)
    }
}

/// Lets the IDs of new users begin with the same two random bytes. Most of their rows are keyed by ID, so a step then writes a few
/// neighbouring leaves of the state instead of thousands, however many users there are. 106 bits of each ID remain its own.
fn share_id_prefix(records: &mut [DetailedRecord]) {
    let mut prefix = None;
    for detailed in records {
        if let Entry::User(user) | Entry::DatedUser(user, _) | Entry::UpdatedUser(user, ..) =
            &mut detailed.record.entry
        {
            let id = user.fresh_id.uuid().as_u128();
            let prefix = *prefix.get_or_insert(id & ID_PREFIX);
            user.fresh_id = UserId::new(Uuid::from_u128(prefix | (id & !ID_PREFIX)));
        }
    }
}

impl Batches {
    /// Returns `false` for a record that no command has room for.
    pub(super) fn push(&mut self, record: &DetailedRecord, unhashed: Option<Password>) -> bool {
        let Some(bytes) = postcard::to_vec(record).ok().filter(|bytes| bytes.len() <= MAX_BYTES) else {
            return false;
        };
        let memberships = if let Entry::User(user) | Entry::UpdatedUser(user, None, _) = &record.record.entry
        {
            user.groups.len() + user.roles.len()
        } else if let Entry::DatedUser(user, dates) | Entry::UpdatedUser(user, Some(dates), _) =
            &record.record.entry
        {
            // A date writes about twice the rows of a membership.
            user.groups.len() + user.roles.len() + 2 * (dates.groups.len() + 1)
        } else {
            0
        };
        let has_room = |batch: &Batch| {
            batch.count < MAX_RECORDS
                && batch.memberships + memberships <= MAX_MEMBERSHIPS
                && batch.bytes.len() + bytes.len() <= MAX_BYTES
                && batch.unhashed.len() < MAX_UNHASHED
        };
        let mut batch = self.0.pop_back_if(|batch| has_room(batch)).unwrap_or_else(|| {
            if let Some(full) = self.0.back_mut() {
                full.bytes.shrink_to_fit();
            }
            Batch::default()
        });
        batch.bytes.extend(bytes);
        batch.unhashed.extend(unhashed.map(|password| (batch.count, password)));
        batch.count += 1;
        batch.memberships += memberships;
        self.0.push_back(batch);
        true
    }

    pub(super) fn append(&mut self, mut later: Self) {
        self.0.append(&mut later.0);
    }

    pub(super) fn pop(&mut self) -> Option<Batch> {
        self.0.pop_front()
    }

    pub(super) fn bytes(&self) -> usize {
        let of_batch = |batch: &Batch| batch.bytes.len() + size_of_val(batch.unhashed.as_slice());
        self.0.iter().map(of_batch).sum()
    }

    pub(super) fn record_count(&self) -> usize {
        self.0.iter().map(|batch| batch.count).sum()
    }
}

const DAMAGED: Failure = Failure::Internal("a record of an import does not decode");
const ID_PREFIX: u128 = 0xffff << 112;
const MAX_BYTES: usize = 128 * 1024;
/// Each writes three rows, and other writes wait for the whole step.
const MAX_MEMBERSHIPS: usize = 3 * MAX_RECORDS;
/// So that the progress moves every second.
const MAX_UNHASHED: usize = 50;

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use conclave_import::Position;

    use super::super::screen::record;
    use super::*;
    use crate::auth::mint::Mint;
    use crate::domain::Label;
    use crate::domain::import::{Digests, EmailState, ImportedUser};

    fn batches_of(users: usize, groups: usize) -> Vec<Vec<DetailedRecord>> {
        let mut batches = Batches::default();
        for _ in 0..users {
            let user = ImportedUser {
                fresh_id: UserId::new(Mint::random().uuid().unwrap()),
                source_id: None,
                legacy_id: None,
                source_login: None,
                name: None,
                email: None,
                email_state: EmailState::Entered,
                first_name: None,
                last_name: None,
                password: None,
                is_disabled: false,
                created_at: None,
                language: None,
                attributes: None,
                groups: vec![Label::parse("g").unwrap(); groups],
                roles: Vec::new(),
                identities: Vec::new(),
                apps: Vec::new(),
                loses_factor: false,
                digests: Digests::default(),
            };
            assert!(batches.push(&record(Position::default(), Entry::User(Box::new(user))), None));
        }
        std::iter::from_fn(|| batches.pop()).map(|batch| batch.records().unwrap()).collect()
    }

    #[test]
    fn users_with_many_groups_come_in_smaller_steps() {
        let sizes = |users, groups| batches_of(users, groups).iter().map(Vec::len).collect::<Vec<_>>();
        assert_eq!([sizes(201, 3), sizes(7, 100), sizes(2, 1_000)], [[200, 1], [6, 1], [1, 1]]);
    }

    #[test]
    fn the_users_of_a_step_have_neighbouring_ids() {
        let id_of = |detailed: &DetailedRecord| {
            let Entry::User(user) = &detailed.record.entry else { panic!("not a user") };
            *user.fresh_id.uuid()
        };
        let ids: BTreeSet<Uuid> = batches_of(MAX_RECORDS, 0)[0].iter().map(id_of).collect();
        let prefixes: BTreeSet<_> = ids.iter().map(|id| id.to_string()[..4].to_owned()).collect();

        assert_eq!((ids.len(), prefixes.len()), (MAX_RECORDS, 1));
        assert!(ids.iter().all(|id| id.get_version_num() == 4));
    }
}
