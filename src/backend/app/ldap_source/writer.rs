//! Stores changes in batches. Each is rehearsed on this node first, so the log gets only those with an effect. A dry run is the
//! rehearsal alone.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::View;
use tokio::task::coop::consume_budget;
use tokio::time::sleep;

use super::Fault;
use super::entries::Person;
use super::groups::Group;
use super::mapped::MappedValue;
use super::replication::ServerInfo;
use super::server::Server;
use crate::app::system::by_system;
use crate::app::{App, Failure, Request};
use crate::auth::mint::Mint;
use crate::domain::directory::ldap::replica::Replica;
use crate::domain::directory::ldap::{
    self, Change, Counts, GroupEntry, LdapOptions, LdapSourceCommand, MAX_CHANGES, MAX_MEMBERS, Outcome,
    Rehearsal, Skip, UserEntry,
};
use crate::domain::directory::{self, ExternalName};
use crate::domain::federation::Provider;
use crate::domain::{
    AccountId, Action, Command, Expectation, GroupId, Read, Rejection, Resource, Stored, Timestamp, UserId,
    group, level, user,
};

pub(super) struct Writer<'w> {
    app: &'w App,
    account: AccountId,
    provider: &'w Stored<Provider>,
    target: Target<'w>,
    read_at: Timestamp,
    /// The rows at `read_at`.
    pub(super) start: View,
    view: View,
    options: Arc<LdapOptions>,
    /// The server that is read. `None` until it is known, and while older nodes would not understand it.
    replica: Option<Replica>,
    /// What is not in `view` yet.
    rehearsal: Rehearsal,
    batch: Vec<Change>,
    /// The members that `batch` adds or removes. Each is an audit record.
    batch_members: u64,
    /// The size of the attributes in `batch`.
    batch_bytes: usize,
    rehearsed: usize,
    pub(super) counts: Counts,
}

/// On whose behalf changes are stored.
#[derive(Clone, Copy)]
pub(super) enum Target<'t> {
    SignIn(&'t Request),
    /// Also a poll.
    Sync,
    DryRun,
}

const MAX_BATCH_MEMBERS: u64 = 500;
/// With the longest names and the most counters, a batch still fits a log entry.
const MAX_BATCH_BYTES: usize = 32 * 1024;
/// A sync lets other tasks run after so many changes.
const YIELD_AFTER: usize = 128;
const TIMEOUT: Duration = Duration::from_secs(10);
const RETRIES: u32 = 3;
const RETRY_AFTER: Duration = Duration::from_secs(1);

impl<'w> Writer<'w> {
    /// Call this before the server is read.
    pub(super) fn new(
        app: &'w App,
        (account, provider): (AccountId, &'w Stored<Provider>),
        target: Target<'w>,
    ) -> Self {
        let view = app.cluster.view();
        Self {
            app,
            account,
            provider,
            target,
            read_at: app.now(&view),
            start: view.clone(),
            view,
            options: Arc::default(),
            replica: None,
            rehearsal: Rehearsal::default(),
            batch: Vec::new(),
            batch_members: 0,
            batch_bytes: 0,
            rehearsed: 0,
            counts: Counts::default(),
        }
    }

    /// Call this before anything from this server is stored.
    pub(super) fn follow(
        &mut self,
        server: &Server<'_>,
        info: &ServerInfo,
        is_confirmed: bool,
    ) -> Result<(), Rejection> {
        let is_known = level::of(&self.start)? >= level::DOMAIN_CONTROLLERS;
        self.options = Arc::clone(&server.options);
        self.replica = is_known.then(|| Replica {
            id: info.id,
            received: info.received.clone(),
            position: info.position.clone(),
            revision: self.start.revision(),
            is_confirmed,
        });
        Ok(())
    }

    /// Call this between the reading and the storing of entries.
    pub(super) async fn update_position(
        &mut self,
        server: &mut Server<'_>,
        info: &ServerInfo,
    ) -> Result<(), Fault> {
        if let Some(replica) = &mut self.replica {
            replica.position = server.read_position(info).await?;
        }
        Ok(())
    }

    pub(super) fn replica(&self) -> Option<Box<Replica>> {
        self.replica.clone().map(Box::new)
    }

    pub(super) const fn has_changes(&self) -> bool {
        !self.batch.is_empty()
    }

    /// Whether the server is known to have all that is stored about this entry.
    pub(super) fn is_current(&self, subject: &ExternalName) -> Result<bool, Rejection> {
        let source = (self.account, &self.provider.value);
        self.replica.as_ref().map_or(Ok(true), |replica| replica.is_current(&self.view, source, subject))
    }

    /// Stores that the server shows these entries as they were stored when the reading began.
    pub(super) async fn agree(&mut self, subjects: Vec<&ExternalName>) -> Result<(), Failure> {
        let Some(replica) = self.replica.as_ref().filter(|_| !matches!(self.target, Target::DryRun)) else {
            return Ok(());
        };

        let mut lacking = Vec::new();
        for subject in subjects {
            if replica.lacks_evidence(&self.view, (self.account, &self.provider.value), subject)? {
                lacking.push(subject.clone());
            }
            consume_budget().await;
        }
        for subjects in lacking.chunks(MAX_MEMBERS) {
            self.push(Change::Agreement(subjects.to_vec())).await?;
            self.flush().await?;
        }
        Ok(())
    }

    /// Reads the rows as they are after all changes so far.
    pub(super) fn read<T>(
        &mut self,
        read: impl FnOnce(&dyn Read) -> Result<T, Rejection>,
    ) -> Result<T, Rejection> {
        read(&self.rehearsal.rows(&self.view))
    }

    /// What the entry would have done when the reading began.
    pub(super) fn preview(&self, person: &Person) -> Result<Outcome, Failure> {
        let source = (self.account, &self.provider.value);
        let change = self.user_change(person, person.entry.clone())?;
        Ok(Rehearsal::default().apply(&self.start, source, (self.read_at, self.replica.as_ref()), &change)?)
    }

    /// An entry whose email address belongs to another entry gets a user without one, and is still reported.
    pub(super) async fn store_user(&mut self, person: &Person) -> Result<Option<Skip>, Failure> {
        let entry = &person.entry;
        let skip = self.push(self.user_change(person, entry.clone())?).await?;
        if skip != Some(Skip::EmailTaken) || !self.is_new_with_shared_email(entry)? {
            return Ok(
                skip.or(person.mapped.contains(&MappedValue::TooLarge).then_some(Skip::AttributesTooLarge))
            );
        }

        let without_email = UserEntry { email: None, ..entry.clone() };
        Ok(self.push(self.user_change(person, without_email)?).await?.or(skip))
    }

    /// For an entry that is disabled, and of which nothing else is stored. `changed_at` is 0 if it is unknown.
    pub(super) async fn disable_user(
        &mut self,
        user: UserId,
        changed_at: u64,
    ) -> Result<Option<Skip>, Failure> {
        let change = if self.replica.is_some() {
            Change::DisabledUser { user, changed_at }
        } else {
            Change::MissingUser(user)
        };
        self.push(change).await
    }

    fn user_change(&self, person: &Person, entry: UserEntry) -> Result<Change, Failure> {
        let new_id = UserId::new(Mint::random().uuid()?);
        Ok(match self.replica {
            Some(_) => Change::UserWithDetails { new_id, entry, details: person.details(&self.options) },
            None => Change::User { new_id, entry },
        })
    }

    /// Whether the entry has no user yet, and the user of another entry has its email address, as `ada` has that of `ada-admin`.
    /// A local user with the address may be the same person instead, who waits to be handed over.
    fn is_new_with_shared_email(&mut self, entry: &UserEntry) -> Result<bool, Rejection> {
        let (account, uid) = (self.account, self.provider.value.uid);
        let Some(email) = &entry.email else { return Ok(false) };
        self.read(|rows| {
            let holder = user::find_by_login(rows, account, email.as_str())?;
            let Some(holder) = holder else { return Ok(false) };
            Ok(ldap::subject_of(rows, account, uid, holder)?.is_some()
                && ldap::find_user(rows, account, uid, &entry.subject)?.is_none())
        })
    }

    pub(super) async fn store_group(&mut self, entry: &GroupEntry) -> Result<Option<Skip>, Failure> {
        self.push(Change::Group { new_id: GroupId::new(Mint::random().uuid()?), entry: entry.clone() }).await
    }

    /// Stores a group under another of its names, if its own belongs to a group of another LDAP provider or to one of `listed`.
    /// Any other holder may be handed over, or be its predecessor.
    pub(super) async fn store_namesake(
        &mut self,
        group: &Group,
        listed: &BTreeSet<&str>,
    ) -> Result<Option<Skip>, Failure> {
        let needs_other =
            |skip: &Option<Skip>| matches!(skip, Some(Skip::GroupNameTaken | Skip::MayBeOutdated));
        let mut skip = self.store_group(&group.entry).await?;
        if !needs_other(&skip) || !self.is_held_by_namesake(&group.entry, listed)? {
            return Ok(skip);
        }

        for name in &group.other_names {
            if needs_other(&skip) {
                skip = self.store_group(&GroupEntry { name: name.clone(), ..group.entry.clone() }).await?;
            }
        }
        Ok(skip)
    }

    fn is_held_by_namesake(
        &mut self,
        entry: &GroupEntry,
        listed: &BTreeSet<&str>,
    ) -> Result<bool, Rejection> {
        let (account, uid) = (self.account, self.provider.value.uid);
        self.read(|rows| {
            let Some(holder) = group::find_named(rows, account, entry.name.as_str())? else {
                return Ok(false);
            };
            let manager = directory::of_group(rows, account, holder.value.id)?;
            if manager.and_then(|manager| manager.ldap_provider()).is_some_and(|other| other != uid) {
                return Ok(true);
            }

            let subject =
                directory::groups::view(rows, account, ldap::directory_id(uid), holder)?.external_id;
            Ok(subject.is_some_and(|subject| listed.contains(subject.as_str())))
        })
    }

    pub(super) async fn add_members(
        &mut self,
        group: GroupId,
        users: &[UserId],
    ) -> Result<Option<Skip>, Failure> {
        // A dry run keeps all that it rehearses in memory, and memberships can be millions.
        if matches!(self.target, Target::DryRun) {
            self.counts.members_added += users.len() as u64;
            return Ok(None);
        }
        let mut skip = None;
        for users in users.chunks(MAX_MEMBERS) {
            skip = self.push(Change::AddMembers { group, users: users.to_vec() }).await?.or(skip);
        }
        Ok(skip)
    }

    pub(super) async fn remove_members(
        &mut self,
        group: GroupId,
        users: &[UserId],
    ) -> Result<Option<Skip>, Failure> {
        let mut skip = None;
        for users in users.chunks(MAX_MEMBERS) {
            skip = self.push(Change::RemoveMembers { group, users: users.to_vec() }).await?.or(skip);
        }
        Ok(skip)
    }

    pub(super) async fn push(&mut self, change: Change) -> Result<Option<Skip>, Failure> {
        let source = (self.account, &self.provider.value);
        let outcome =
            self.rehearsal.apply(&self.view, source, (self.read_at, self.replica.as_ref()), &change)?;
        self.counts += outcome.counts;
        if outcome.has_effect() {
            if let Change::UserWithDetails { details, .. } = &change {
                self.batch_bytes += details.attributes.as_str().len()
                    + details.deleted_keys.iter().map(String::len).sum::<usize>();
            }
            self.batch_members += outcome.counts.members_added + outcome.counts.members_removed;
            self.batch.push(change);
        }
        self.rehearsed += 1;
        let is_due = self.rehearsed.is_multiple_of(YIELD_AFTER);
        let is_full = self.batch.len() >= MAX_CHANGES
            || self.batch_members >= MAX_BATCH_MEMBERS
            || self.batch_bytes >= MAX_BATCH_BYTES;
        if is_full || is_due {
            self.flush().await?;
            tokio::task::yield_now().await;
        }
        Ok(outcome.skip)
    }

    /// Afterwards [`Writer::read`] shows the IDs that the log has decided on.
    pub(super) async fn flush(&mut self) -> Result<(), Failure> {
        let changes = std::mem::take(&mut self.batch);
        self.batch_members = 0;
        self.batch_bytes = 0;
        if matches!(self.target, Target::DryRun) {
            return Ok(());
        }
        if !changes.is_empty() {
            let (provider, read_at) = (self.provider.value.reference(), self.read_at);
            let action = Action::LdapSource(match self.replica() {
                Some(replica) => LdapSourceCommand::StoreFrom { provider, read_at, replica, changes },
                None => LdapSourceCommand::Store { provider, read_at, changes },
            });
            // What was read with other settings must not be stored.
            let resource = Resource::Provider(self.provider.value.id.clone());
            let expect = vec![Expectation { resource, revision: self.provider.revision }];
            let request = self.request();
            let command = Command { expect, ..by_system(self.account, action, &request) };
            let mut result = self.app.execute(&command, &request).await.map(drop);
            // Nobody waits for a sync, and starting it again would read the whole server.
            for _ in (0..RETRIES).filter(|_| matches!(self.target, Target::Sync)) {
                match result {
                    Err(Failure::Busy { retry_after }) => sleep(retry_after).await,
                    Err(Failure::Unavailable(_)) => sleep(RETRY_AFTER).await,
                    Ok(()) | Err(_) => break,
                }
                result = self.app.execute(&command, &App::own_request(TIMEOUT)).await.map(drop);
            }
            result?;
        }
        (self.view, self.rehearsal) = (self.app.cluster.view(), Rehearsal::default());
        Ok(())
    }

    fn request(&self) -> Request {
        match self.target {
            Target::SignIn(request) => Request::once(request.deadline, request.origin.clone()),
            Target::Sync | Target::DryRun => App::own_request(TIMEOUT),
        }
    }
}
