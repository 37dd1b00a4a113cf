//! Asks each provider for the users who have changed, so that a leaver loses access long before the next sync.
//!
//! A poll updates and disables linked users. New users, deleted entries and memberships are left to syncs and sign-ins.
//!
//! # Why the search ignores `users_base` and `users_filter`
//! Many companies move a leaver out of the base, or have a filter that excludes disabled entries.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::View;
use conclave_ldap::{Entry, Filter, Test};
use tokio::task::JoinSet;
use tokio::task::coop::consume_budget;
use tokio::time::{Instant, sleep};

use super::Error;
use super::absence::{AbsenceCheck, Reading};
use super::connection::Limits;
use super::entries::{Person, changed_attribute, subject_of};
use super::failover::{Failover, Purpose};
use super::replication::ServerInfo;
use super::server::Server;
use super::sync::{MAX_READING_TIME, check_count};
use super::writer::{Target, Writer};
use crate::app::App;
use crate::app::ldap::generalized_time;
use crate::domain::directory::ExternalName;
use crate::domain::directory::ldap::replica::ReplicaId;
use crate::domain::directory::ldap::sync::{self, MAX_UNHELD};
use crate::domain::directory::ldap::{self, Change, Preset, options};
use crate::domain::federation::{Provider, provider};
use crate::domain::leader_work::{self, Work};
use crate::domain::{AccountId, ProviderUid, Rejection, Stored, Timestamp, UserId, account, directory};

/// Where the next poll of a provider begins. Only the leader has it: a new one goes back to the last sync.
#[derive(Clone, Debug, Default)]
struct Cursor {
    /// When the last successful poll began.
    polled_at: Option<Timestamp>,
    /// Each controller of Active Directory numbers the changes that it receives in its own way.
    usns: Vec<(ReplicaId, u64)>,
}

/// A provider between two polls.
struct Waiting {
    since: Instant,
    cursor: Cursor,
}

/// One poll at one server.
struct Poll<'p> {
    account: AccountId,
    provider: ProviderUid,
    server: Server<'p>,
    info: ServerInfo,
    writer: Writer<'p>,
}

/// An entry of an active or disabled user that has changed.
struct ChangedEntry {
    user: UserId,
    subject: ExternalName,
    /// If it is disabled: the time of its last change.
    disabled_at: Option<u64>,
}

pub(super) const USN_CHANGED: &str = "uSNChanged";
const TICK: Duration = Duration::from_millis(500);
const AT_ONCE: usize = 64;
const AT_ONCE_PER_ACCOUNT: usize = 4;
const MAX_TIME: Duration = Duration::from_mins(2);
const MAX_BYTES: usize = 256 << 20;
/// A search by time looks back so much further, for clocks that differ and for replication.
const OVERLAP_MS: u64 = 2 * 60 * 1_000;
const MAX_CONTROLLERS: usize = 32;

impl App {
    /// Polls on the leader, until the future is dropped.
    pub async fn poll_ldap_sources(self: Arc<Self>) {
        let mut tasks = JoinSet::new();
        let mut running = BTreeMap::new();
        let mut waiting = BTreeMap::<(AccountId, ProviderUid), Waiting>::new();
        loop {
            sleep(TICK).await;
            while let Some(ended) = tasks.try_join_next_with_id() {
                let (task, cursor) = ended.unwrap_or_else(|error| (error.id(), Cursor::default()));
                waiting.extend(
                    running.remove(&task).map(|key| (key, Waiting { since: Instant::now(), cursor })),
                );
            }

            let polled =
                if self.cluster.is_leader() { list_polled(&self.cluster.view()) } else { Vec::new() };
            let mut earlier = std::mem::take(&mut waiting);
            for (account, provider, interval) in polled {
                let key = (account, provider.value.uid);
                if running.values().any(|other| *other == key) {
                    continue;
                }

                let next = earlier
                    .remove(&key)
                    .unwrap_or_else(|| Waiting { since: Instant::now(), cursor: Cursor::default() });
                let of_account = running.values().filter(|(other, _)| *other == account).count();
                if next.since.elapsed() < interval
                    || of_account >= AT_ONCE_PER_ACCOUNT
                    || running.len() >= AT_ONCE
                {
                    waiting.insert(key, next);
                    continue;
                }

                let app = Arc::clone(&self);
                let task =
                    tasks.spawn(async move { app.poll_provider(account, &provider, next.cursor).await });
                running.insert(task.id(), key);
            }
        }
    }

    /// Returns the next cursor. After a failure it is the same, so no change is lost.
    async fn poll_provider(&self, account: AccountId, provider: &Stored<Provider>, cursor: Cursor) -> Cursor {
        match self.poll_first_server(account, provider, &cursor).await {
            Ok(next) => return next,
            Err(Error::Server(fault)) => {
                let detail = format!("A poll for changes failed. {fault}");
                self.record_provider_failure(account, &provider.value, &detail, &Self::own_request(MAX_TIME))
                    .await;
            }
            Err(Error::Cluster(failure)) => {
                tracing::debug!(%account, provider = %provider.value.id, %failure, "an LDAP poll is repeated later");
            }
        }
        cursor
    }

    async fn poll_first_server(
        &self,
        account: AccountId,
        provider: &Stored<Provider>,
        cursor: &Cursor,
    ) -> Result<Cursor, Error> {
        let limits = Limits::new(Instant::now() + MAX_TIME, MAX_BYTES);
        let mut servers = Failover::new(self, (account, &provider.value), Purpose::Poll, limits)?;
        loop {
            let mut writer = Writer::new(self, (account, provider), Target::Sync);
            let (mut server, info) = servers.connect().await?;
            server.count_as_sync();
            writer.follow(&server, &info, false)?;

            let mut poll = Poll { account, provider: provider.value.uid, server, info, writer };
            let result = poll.run(&provider.value, cursor).await;
            poll.server.close().await;
            if let Some(next) = servers.settle(result)? {
                return Ok(next);
            }
        }
    }
}

impl Poll<'_> {
    async fn run(&mut self, provider: &Provider, cursor: &Cursor) -> Result<Cursor, Error> {
        let polled_at = Some(self.server.now());
        let known = cursor.usns.iter().find(|(id, _)| *id == self.info.id).map(|(_, usn)| *usn);

        let at_least = |name, value: String| Filter::item(name, Test::GreaterOrEqual(value.into_bytes()));
        match known.zip(self.info.usn) {
            Some((known, current)) if known == current => {}
            Some((known, current)) if known < current => {
                self.store_changes(at_least(USN_CHANGED, (known + 1).to_string())).await?;
            }
            Some(_) | None => {
                let since = cursor.polled_at.map_or_else(|| self.estimate_sync_start(provider), Ok)?;
                let time = generalized_time(Timestamp(since.0.saturating_sub(OVERLAP_MS)));
                // Active Directory requires the fraction.
                self.store_changes(at_least(changed_attribute(self.server.ldap), time.replace('Z', ".0Z")))
                    .await?;
            }
        }

        let others = cursor.usns.iter().copied().filter(|(id, _)| *id != self.info.id);
        let usns = self
            .info
            .usn
            .map(|usn| (self.info.id, usn))
            .into_iter()
            .chain(others)
            .take(MAX_CONTROLLERS)
            .collect();
        Ok(Cursor { polled_at, usns })
    }

    /// The earliest time at which the last sync can have read an entry.
    fn estimate_sync_start(&self, provider: &Provider) -> Result<Timestamp, Rejection> {
        let last = sync::find(&self.writer.start, self.account, self.provider)?.and_then(|run| run.last_real);
        let reading_ms = MAX_READING_TIME.as_secs() * 1_000;
        Ok(last.map_or(provider.created_at, |(end, _)| Timestamp(end.0.saturating_sub(reading_ms))))
    }

    async fn store_changes(&mut self, has_changed: Filter) -> Result<(), Error> {
        let changed = self.list_changed(has_changed).await?;
        if changed.is_empty() {
            return Ok(());
        }

        let subjects: Vec<_> = changed.iter().map(|entry| &entry.subject).collect();
        let mut people = self.server.find_people_by_ids(&subjects).await?;
        let mut absence =
            AbsenceCheck::new(self.writer.start.clone(), (self.account, self.provider), Reading::Poll);
        absence.complete_people(&mut self.server, &mut people).await?;
        self.writer.update_position(&mut self.server, &self.info).await?;

        self.disable_excluded(&changed, &people).await?;
        // A nearly full disk accepts leavers only in a batch of their own.
        for is_disabled in [true, false] {
            for person in people.iter().filter(|person| person.entry.is_disabled == is_disabled) {
                if self.writer.preview(person)?.has_effect() {
                    self.writer.store_user(person).await?;
                }
                consume_budget().await;
            }
            self.writer.flush().await?;
        }
        Ok(())
    }

    async fn list_changed(&mut self, has_changed: Filter) -> Result<Vec<ChangedEntry>, Error> {
        let (ldap, options, now) = (self.server.ldap, Arc::clone(&self.server.options), self.server.now());
        // Computers change all the time.
        let people =
            (ldap.preset == Preset::ActiveDirectory).then(|| Filter::equal("objectCategory", "person"));
        let mut search = self.server.user_search(None)?;
        search.base.clone_from(&self.info.users_root);
        search.filter = Filter::And(std::iter::once(has_changed).chain(people).collect());
        if self.server.read_entry(&search.base, &["objectClass"]).await?.is_none() {
            search.base.clone_from(&ldap.users_base);
        }

        let mut found = Vec::new();
        let mut keep = |entry: Entry| {
            check_count(found.len())?;
            let subject = subject_of(ldap, &entry);
            let disabled_at = match Person::read(ldap, &options, entry, now) {
                Ok(person) => person.entry.is_disabled.then_some(person.changed_at),
                Err(unusable) => unusable.leaver.map(|_| 0),
            };
            found.extend(subject.map(|subject| (subject, disabled_at)));
            Ok(())
        };
        self.server.search(search, &mut keep).await?;

        let mut changed = Vec::new();
        for (subject, disabled_at) in found {
            let user = ldap::find_user(&self.writer.start, self.account, self.provider, &subject)?;
            changed.extend(user.map(|user| ChangedEntry { user, subject, disabled_at }));
            consume_budget().await;
        }
        Ok(changed)
    }

    /// Disables the users whose entries no longer match the settings. If they are many, only a sync can tell whether that is a
    /// mistake, unless the entries are disabled too.
    async fn disable_excluded(&mut self, changed: &[ChangedEntry], people: &[Person]) -> Result<(), Error> {
        let rows = self.writer.start.clone();
        let matching: BTreeSet<&str> = people.iter().map(|person| person.entry.subject.as_str()).collect();
        let mut excluded = Vec::new();
        for entry in changed.iter().filter(|entry| !matching.contains(entry.subject.as_str())) {
            excluded.extend(
                directory::users::disabled_by(&rows, self.account, entry.user)?.is_none().then_some(entry),
            );
        }

        let doubtful = excluded.iter().filter(|entry| entry.disabled_at.is_none()).count();
        let waits = doubtful > MAX_UNHELD || sync::is_held(&rows, self.account, self.provider)?;
        for entry in excluded {
            if let Some(changed_at) = entry.disabled_at {
                self.writer.disable_user(entry.user, changed_at).await?;
            } else if !waits {
                self.writer.push(Change::MissingUser(entry.user)).await?;
            }
        }
        Ok(())
    }
}

/// The providers that are polled, each with its interval. Without scheduled syncs, a provider reads only on request.
fn list_polled(view: &View) -> Vec<(AccountId, Stored<Provider>, Duration)> {
    let mut polled = Vec::new();
    for account in leader_work::accounts_with(view, Work::LdapSources).unwrap_or_default() {
        let all = account::open_account(view, account).and_then(|_| provider::list(view, account));
        for row in all.unwrap_or_default() {
            let is_scheduled =
                row.value.is_enabled && row.value.ldap().is_some_and(|ldap| ldap.sync_minutes > 0);
            let seconds = options::of(view, account, row.value.uid).map_or(0, |options| options.poll_seconds);
            if is_scheduled && seconds > 0 {
                polled.push((account, row, Duration::from_secs(seconds.into())));
            }
        }
    }
    polled
}
