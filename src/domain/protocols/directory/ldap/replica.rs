//! Keeps a server that lags from undoing what another has shown.
//!
//! Each user and group has [`Evidence`]: which servers have shown its stored state, memberships included. The first rule that
//! fits decides whether a server is current for it:
//!
//! | case | result |
//! |---|---|
//! | there is no evidence | current |
//! | its replication metadata says that it has received all that the first of them had | current |
//! | it has such metadata, but no ID of its own, so that a URL may lead to several servers | it may lag |
//! | it is one of those servers | current |
//! | it has the database of one of them, whose URL the provider no longer lists | current |
//! | otherwise | it may lag |
//!
//! A server that may lag can still disable a user and report a newer password. It becomes current only when a sync finds that it
//! agrees with all that is stored, also about a disabled user: it could enable her with what it has. A confirmed sync also removes the users, groups and memberships that it lacks, and never
//! takes anything else from it: an older membership, address or SSH key could give access to the wrong person.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::change::Source;
use super::{Ldap, LdapUrl, find_user};
use crate::directory::ExternalName;
use crate::federation::{Provider, identity};
use crate::rows::tables;
use crate::{AccountId, Context, ProviderUid, Read, Rejection, ServiceId, Stored};

/// The server from which a node has read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replica {
    pub id: ReplicaId,
    /// What it had received from other servers when the reading began.
    pub received: Vec<Counter>,
    /// What another server must have received in order to know all that this one had when the reading ended.
    pub position: Vec<Counter>,
    /// The revision of the rows when the reading began.
    pub revision: u64,
    /// Whether an administrator has confirmed the sync.
    pub is_confirmed: bool,
}

/// One URL can lead to several servers, and a server gets a new database when it is restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaId {
    url: u64,
    /// 0 if the server does not tell.
    database: u64,
}

/// All changes that have originated at one server, up to a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counter {
    pub origin: u64,
    pub number: u64,
}

/// The row of an entry. It outlives a deleted user, whom a server that lags would otherwise create again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Evidence {
    pub(crate) shown_by: Vec<ReplicaId>,
    /// What a server must have received in order to know that state.
    pub(crate) position: Vec<Counter>,
    /// The [`UserDetails::changed_at`](super::UserDetails) of the entry that has last enabled the user again.
    pub(crate) enabled_at: u64,
}

/// The most counters in a list.
pub const MAX_COUNTERS: usize = 1_000;
const MAX_SHOWN_BY: usize = 16;

impl ReplicaId {
    pub fn new(url: &LdapUrl, database: u64) -> Self {
        Self { url: hash_url(url), database }
    }

    fn is_listed(self, ldap: &Ldap) -> bool {
        ldap.urls.iter().any(|url| hash_url(url) == self.url)
    }
}

impl Replica {
    /// Whether it is known to have all that is stored about this entry.
    pub fn is_current(
        &self,
        rows: &dyn Read,
        (account, provider): (AccountId, &Provider),
        subject: &ExternalName,
    ) -> Result<bool, Rejection> {
        Ok(find(rows, account, provider.uid, subject)?.is_none_or(|row| self.knows(provider, &row)))
    }

    /// Whether [`Change::Agreement`](super::Change) would store anything for this entry.
    pub fn lacks_evidence(
        &self,
        rows: &dyn Read,
        (account, provider): (AccountId, &Provider),
        subject: &ExternalName,
    ) -> Result<bool, Rejection> {
        // What was stored during the reading is not what the server agrees with.
        let is_lacking = |row: Stored<Evidence>| row.revision <= self.revision && !self.knows(provider, &row);
        Ok(find(rows, account, provider.uid, subject)?.is_none_or(is_lacking))
    }

    fn knows(&self, provider: &Provider, row: &Stored<Evidence>) -> bool {
        let Evidence { shown_by, position, .. } = &row.value;
        let has_received = |wanted: &Counter| {
            self.received.iter().any(|own| own.origin == wanted.origin && own.number >= wanted.number)
        };
        if !position.is_empty() && position.iter().all(has_received) {
            return true;
        }
        // The position of this very reading can be ahead of what the server had received when it began.
        if self.is_anonymous() && !position.is_empty() {
            return self.revision < row.revision && shown_by.contains(&self.id);
        }

        let is_former_url = |id: &ReplicaId| {
            id.database == self.id.database && provider.ldap().is_some_and(|ldap| !id.is_listed(ldap))
        };
        shown_by.contains(&self.id) || shown_by.iter().any(is_former_url)
    }

    /// Whether only its metadata tells it from other servers.
    const fn is_anonymous(&self) -> bool {
        self.id.database == 0 && !self.received.is_empty()
    }
}

impl Source<'_> {
    /// Whether what the server shows about this entry replaces what is stored.
    pub(super) fn is_trusted(
        &self,
        context: &Context<'_>,
        subject: &ExternalName,
    ) -> Result<bool, Rejection> {
        let Some(replica) = self.replica else { return Ok(true) };
        replica.is_current(context.rows, (context.account, self.provider), subject)
    }

    /// Whether what the server lacks is removed. Whoever confirms that people have left does not mean to bring anything back.
    pub(super) fn may_remove(
        &self,
        context: &Context<'_>,
        subject: &ExternalName,
    ) -> Result<bool, Rejection> {
        Ok(self.replica.is_some_and(|replica| replica.is_confirmed) || self.is_trusted(context, subject)?)
    }

    /// Whether an entry was last changed before the one that has enabled its user again.
    pub(super) fn predates_enabling(
        &self,
        context: &Context<'_>,
        subject: &ExternalName,
        changed_at: u64,
    ) -> Result<bool, Rejection> {
        let row = find(context.rows, context.account, self.provider.uid, subject)?;
        Ok(changed_at != 0 && row.is_some_and(|row| changed_at < row.value.enabled_at))
    }

    /// Call this after each change of the entry's user or group. A server that was current for it is the only one from then on.
    pub(super) fn record_change(
        &self,
        context: &mut Context<'_>,
        subject: &ExternalName,
        enabled_at: Option<u64>,
    ) -> Result<(), Rejection> {
        let Some(replica) = self.replica else { return Ok(()) };
        if !self.is_trusted(context, subject)? {
            return self.record_conflict(context, subject);
        }

        let before =
            find(context.rows, context.account, self.provider.uid, subject)?.map_or_default(|row| row.value);

        // A sync stores its older reading after a sign-in has stored a newer one.
        let mut position = replica.position.clone();
        for own in position.iter_mut().filter(|_| before.shown_by.first() == Some(&replica.id)) {
            let earlier = before.position.iter().find(|earlier| earlier.origin == own.origin);
            own.number = own.number.max(earlier.map_or(0, |earlier| earlier.number));
        }

        let enabled_at = enabled_at.unwrap_or(before.enabled_at);
        let after = Evidence { shown_by: vec![replica.id], position, enabled_at };
        tables::LDAP_EVIDENCE.put(context.rows, context.account, &key(self.provider.uid, subject), &after)
    }

    /// A server that may lag has ended some access. No server has shown the resulting state, so none is current until it agrees,
    /// or has received what both had.
    fn record_conflict(&self, context: &mut Context<'_>, subject: &ExternalName) -> Result<(), Rejection> {
        let before = find(context.rows, context.account, self.provider.uid, subject)?;
        let (Some(replica), Some(before)) = (self.replica, before) else { return Ok(()) };

        let mut position = replica.position.clone();
        position.extend(before.value.position.iter().filter(|earlier| !replica.position.contains(earlier)));
        if replica.position.is_empty() || before.value.position.is_empty() || position.len() > MAX_COUNTERS {
            position.clear();
        }

        let after = Evidence { shown_by: Vec::new(), position, ..before.value };
        tables::LDAP_EVIDENCE.put(context.rows, context.account, &key(self.provider.uid, subject), &after)
    }

    /// Returns whether anything was stored.
    pub(super) fn record_agreement(
        &self,
        context: &mut Context<'_>,
        subject: &ExternalName,
    ) -> Result<bool, Rejection> {
        let (rows, account, uid) = (&*context.rows, context.account, self.provider.uid);
        let Some(replica) = self.replica else { return Ok(false) };
        let is_linked = find_user(rows, account, uid, subject)?.is_some()
            || super::find_group(rows, account, uid, subject)?.is_some();
        if !is_linked || !replica.lacks_evidence(rows, (account, self.provider), subject)? {
            return Ok(false);
        }

        let first = || Evidence { position: replica.position.clone(), ..Evidence::default() };
        let mut evidence = find(rows, account, uid, subject)?.map_or_else(first, |row| row.value);
        if replica.is_anonymous() {
            evidence.position.clone_from(&replica.position);
        }
        evidence.shown_by.truncate(MAX_SHOWN_BY - 1);
        evidence.shown_by.push(replica.id);
        tables::LDAP_EVIDENCE.put(context.rows, account, &key(uid, subject), &evidence)?;
        Ok(true)
    }
}

/// A number that stands for these bytes, such as the ID of a database.
pub fn hash_id(bytes: &[u8]) -> u64 {
    u64::from_be_bytes(Sha256::digest(bytes).first_chunk().copied().unwrap_or_default())
}

/// Call this when a user or a group of any directory loses this external ID.
pub(crate) fn forget(
    context: &mut Context<'_>,
    directory: ServiceId,
    subject: Option<&ExternalName>,
) -> Result<(), Rejection> {
    let Some(subject) = subject else { return Ok(()) };
    let key = key(ProviderUid::new(*directory.uuid()), subject);
    tables::LDAP_EVIDENCE.set(context.rows, context.account, &key, None)
}

fn find(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
    subject: &ExternalName,
) -> Result<Option<Stored<Evidence>>, Rejection> {
    tables::LDAP_EVIDENCE.get(rows, account, &key(provider, subject))
}

fn key(provider: ProviderUid, subject: &ExternalName) -> [u8; 16] {
    *identity::id_of(provider, subject.as_str()).uuid().as_bytes()
}

fn hash_url(url: &LdapUrl) -> u64 {
    hash_id(url.to_string().as_bytes())
}
