//! The sync: reads all users and groups, and then stores what differs.
//!
//! It runs on the leader, and sends the entries in batches that are safe to repeat.
//!
//! # Why nothing is stored before everything is read
//! Only a complete listing shows that somebody is missing. So an outage, a size limit or a referral changes nothing, except
//! that the entries which were read as disabled still disable their users.
//!
//! # Why the listing is compared with the rows from its start
//! A sign-in may store a newer reading meanwhile. Compared with that, the listing would bring back a lost group or an old address.

mod groups;
mod job;
mod listing;

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::task::coop::consume_budget;
use tokio::time::{Instant, sleep};

use self::listing::{Baseline, Listing};
use super::connection::Limits;
use super::failover::{Failover, Purpose};
use super::mapped::MappedValue;
use super::writer::{Target, Writer};
use super::{Error, Fault, Step, shorten};
use crate::app::outbound::Reservation;
use crate::app::scans::Scans;
use crate::app::{App, Failure};
use crate::domain::directory::ldap::sync::{Losses, MAX_NAMED, MAX_SKIPPED, Mode, Report, State, SyncRun};
use crate::domain::directory::ldap::{self, Change, LdapSourceCommand, Outcome, Skip};
use crate::domain::federation::Provider;
use crate::domain::{AccountId, Action, ProviderUid, Rejection, Stored, UserId, level, user};

/// One sync while it runs.
struct Run<'r> {
    account: AccountId,
    provider: ProviderUid,
    mode: Mode,
    scans: &'r Scans,
    writer: Writer<'r>,
    report: Report,
    losses: Losses,
    /// Why it is held, apart from missing users and groups. In sentences.
    holds: Vec<String>,
    /// Whether something was not stored because the server may lag.
    may_lag: bool,
    /// The IDs of the entries that the server shows otherwise than they were stored.
    disputed: BTreeSet<String>,
}

/// Users and groups together.
const MAX_ENTRIES: usize = 1_000_000;
const MAX_BYTES: usize = 1 << 30;
pub(super) const MAX_READING_TIME: Duration = Duration::from_mins(30);
const MAY_LAG: &str = "This server may lag behind the one that was read before, so the skipped entries stay as they are. \
    If that one is lost, make them the same here as in Conclave, and sync again.";
/// The pause before a sync that the cluster has interrupted starts again.
const PAUSE: Duration = Duration::from_secs(5);

impl App {
    async fn run_sync(&self, account: AccountId, provider: &Stored<Provider>, run: &SyncRun) {
        let finishing = async {
            let (report, losses) = match self.sync(account, provider, run.mode).await {
                Ok(result) => result,
                Err(Error::Server(fault)) => failed(fault.to_string()),
                Err(Error::Cluster(Failure::Internal(what))) => failed(format!("Internal error: {what}.")),
                Err(Error::Cluster(Failure::Rejected(rejection))) if !is_temporary(&rejection) => {
                    failed(format!("A change was rejected: {rejection}."))
                }
                Err(Error::Cluster(failure)) => return Err(failure),
            };
            let (id, state, error) = (&provider.value.id, report.state.name(), report.error.as_deref());
            if report.state != State::Done || error.is_some() {
                tracing::warn!(%account, provider = %id, state, error, "an LDAP sync needs attention");
            }

            let (provider, run, report) = (provider.value.reference(), run.id, Box::new(report));
            let command = if self.level()? >= level::DOMAIN_CONTROLLERS {
                LdapSourceCommand::FinishSyncWithLosses { provider, run, report, losses: Box::new(losses) }
            } else {
                LdapSourceCommand::FinishSync { provider, run, report }
            };
            self.execute_as_system(account, Action::LdapSource(command)).await.map(drop)
        };
        if let Err(failure) = finishing.await {
            tracing::info!(%account, provider = %provider.value.id, %failure, "an LDAP sync starts again");
            sleep(PAUSE).await;
        }
    }

    async fn sync(
        &self,
        account: AccountId,
        provider: &Stored<Provider>,
        mode: Mode,
    ) -> Result<(Report, Losses), Error> {
        if !provider.value.is_enabled && !mode.is_dry_run() {
            return Ok(failed("The provider was disabled.".to_owned()));
        }
        let (uid, target) =
            (provider.value.uid, if mode.is_dry_run() { Target::DryRun } else { Target::Sync });
        let writer = Writer::new(self, (account, provider), target);
        let scans = &self.scans;
        let rows = writer.start.clone();
        let scanning = scans.run(account, move || -> Result<_, Rejection> {
            Ok((ldap::active_users(&rows, account, uid)?, ldap::linked_groups(&rows, account, uid)?))
        });
        let (users, groups) = scanning.await??;
        let baseline = Baseline {
            rows: writer.start.clone(),
            account,
            provider: uid,
            scans,
            active_users: &users,
            groups: &groups,
        };
        let mut run = Run {
            account,
            provider: uid,
            mode,
            scans,
            writer,
            report: Report::default(),
            losses: Losses::default(),
            holds: Vec::new(),
            may_lag: false,
            disputed: BTreeSet::new(),
        };

        let purpose = if mode == Mode::Scheduled { Purpose::Schedule } else { Purpose::Request };
        let limits = Limits::new(Instant::now() + MAX_READING_TIME, MAX_BYTES);
        let mut servers = Failover::new(self, (account, &provider.value), purpose, limits)?;
        let (listing, _memory) = match run.read(&mut servers, &baseline).await {
            Ok(read) => read,
            Err(Error::Server(fault)) => {
                return Ok((Report { counts: run.writer.counts, ..failed(fault.to_string()).0 }, run.losses));
            }
            Err(other @ Error::Cluster(_)) => return Err(other),
        };

        let mut kept = run.disable_missing(&listing, &users).await?;
        kept.extend(&listing.moved);
        run.store_users(&listing).await?;
        let gone = run.store_groups(&listing, &groups).await?;
        run.store_members(&listing, &gone, &kept).await?;
        run.store_agreement(&listing).await?;
        Ok(run.finish(listing))
    }
}

impl Run<'_> {
    /// The listing of the first server that has a complete one. Keep the reservation for as long as the listing.
    async fn read(
        &mut self,
        servers: &mut Failover<'_>,
        baseline: &Baseline<'_>,
    ) -> Result<(Listing, Reservation), Error> {
        loop {
            let (mut server, info) = servers.connect().await?;
            server.count_as_sync();
            self.writer.follow(&server, &info, self.mode.is_confirmed())?;

            let mut listing = Listing::default();
            let reading = async {
                listing.read(&mut server, &info, self.mode, baseline).await?;
                Ok(self.writer.update_position(&mut server, &info).await?)
            };
            let result = reading.await;
            self.writer.flush().await?;

            if servers.settle(result)?.is_some() {
                listing.diagnose(&mut server, &info).await;
                return Ok((listing, server.close().await));
            }
            self.disable_leavers(&listing, baseline.active_users).await?;
        }
    }

    /// Does what even an incomplete listing justifies.
    async fn disable_leavers(
        &mut self,
        listing: &Listing,
        active: &[(String, UserId)],
    ) -> Result<(), Failure> {
        let disabled = listing.disabled_subjects();
        for (subject, id) in active {
            if disabled.contains(subject.as_str()) {
                self.disable_leaver(*id).await?;
            }
        }
        self.writer.flush().await
    }

    /// Returns the users who are missing, but stay as they are because the sync is held. That spares nobody whose entry is unusable
    /// but says that it is disabled.
    async fn disable_missing(
        &mut self,
        listing: &Listing,
        active: &[(String, UserId)],
    ) -> Result<BTreeSet<UserId>, Failure> {
        let disabled = listing.disabled_subjects();
        let mut missing = BTreeSet::new();
        for (subject, id) in listing.missing_users(active).await {
            if disabled.contains(subject.as_str()) {
                self.disable_leaver(*id).await?;
            } else {
                missing.insert(*id);
            }
        }

        self.report.missing = missing.len() as u64;
        self.losses.missing = missing.iter().copied().take(MAX_NAMED).collect();
        if self.mode.holds(missing.len(), active.len()) {
            self.report.state = State::Held;
            return Ok(missing);
        }
        for id in missing {
            let skip = self.writer.push(Change::MissingUser(id)).await?;
            self.report_user(id, skip)?;
        }
        Ok(BTreeSet::new())
    }

    async fn disable_leaver(&mut self, id: UserId) -> Result<(), Failure> {
        let skip = self.writer.disable_user(id, 0).await?;
        if skip.is_none() {
            self.name_leaver(id);
        }
        self.report_user(id, skip)
    }

    fn report_user(&mut self, id: UserId, skip: Option<Skip>) -> Result<(), Failure> {
        if let Some(skip) = skip {
            let account = self.account;
            let found = self.writer.read(|rows| user::find(rows, account, id))?;
            self.report_skip(&found.map_or_default(|row| row.value.login()), &skip);
        }
        Ok(())
    }

    fn name_leaver(&mut self, id: UserId) {
        if self.losses.disabled.len() < MAX_NAMED && !self.losses.disabled.contains(&id) {
            self.losses.disabled.push(id);
        }
    }

    async fn store_users(&mut self, listing: &Listing) -> Result<(), Failure> {
        self.report.users = (listing.people.len() + listing.unusable.len()) as u64;
        for entry in &listing.unusable {
            self.skip(&entry.dn, &entry.reason);
        }
        // Leavers come first: they lose access sooner, and give up their names.
        let (disabled, enabled): (Vec<_>, Vec<_>) =
            listing.people.iter().partition(|person| person.entry.is_disabled);
        let mut skipped = Vec::new();
        for people in [disabled, enabled] {
            for person in people {
                let preview = self.writer.preview(person)?;
                if preview.counts.users_disabled > 0 {
                    let found = ldap::find_user(
                        &self.writer.start,
                        self.account,
                        self.provider,
                        &person.entry.subject,
                    )?;
                    if let Some(id) = found {
                        self.name_leaver(id);
                    }
                }
                if preview != Outcome::default() || person.mapped.contains(&MappedValue::TooLarge) {
                    skipped.extend(self.writer.store_user(person).await?.map(|_| person));
                }
                consume_budget().await;
            }
            // A nearly full disk accepts leavers only in a batch of their own.
            self.writer.flush().await?;
        }
        // A later entry may have freed the name.
        for person in skipped {
            if let Some(skip) = self.writer.store_user(person).await? {
                if matches!(skip, Skip::MayBeOutdated | Skip::StaysDisabled) {
                    self.disputed.insert(person.entry.subject.to_string());
                }
                self.report_skip(&person.dn, &skip);
            }
        }
        self.writer.flush().await
    }

    /// From now on, this server may change what it agrees with.
    async fn store_agreement(&mut self, listing: &Listing) -> Result<(), Failure> {
        let people = listing.people.iter().map(|person| &person.entry.subject);
        let groups = listing.groups.iter().flat_map(|(group, _)| group).map(|group| &group.entry.subject);
        let agreed =
            people.chain(groups).filter(|subject| !self.disputed.contains(subject.as_str())).collect();
        self.writer.agree(agreed).await
    }

    fn report_skip(&mut self, dn: &str, skip: &Skip) {
        self.may_lag |= *skip == Skip::MayBeOutdated;
        self.skip(dn, &skip.to_string());
    }

    fn skip(&mut self, dn: &str, reason: &str) {
        self.report.skipped += 1;
        if self.report.reasons.len() < MAX_SKIPPED {
            self.report.reasons.push((shorten(dn), shorten(reason)));
        }
    }

    /// Values that could not be read hold the sync only now, so that they keep no missing user or group from losing access.
    fn finish(self, listing: Listing) -> (Report, Losses) {
        let mut report = Report { counts: self.writer.counts, ..self.report };
        let mut sentences =
            Vec::from_iter((report.state == State::Held).then(|| format!("{}.", report.missing_text())));
        sentences.extend(self.holds);
        sentences.extend(self.may_lag.then(|| MAY_LAG.to_owned()));
        if !sentences.is_empty() || listing.needs_confirmation {
            report.state = State::Held;
        }

        sentences.extend(listing.warnings);
        (Report { error: (!sentences.is_empty()).then(|| sentences.join(" ")), ..report }, self.losses)
    }
}

/// Call this before an entry is added to `count` others.
pub(super) fn check_count(count: usize) -> Result<(), Fault> {
    if count < MAX_ENTRIES {
        Ok(())
    } else {
        Err(Step::Search.fault("more than 1,000,000 entries match; narrow the bases or the filters"))
    }
}

const fn is_temporary(rejection: &Rejection) -> bool {
    matches!(rejection, Rejection::PreconditionFailed { .. } | Rejection::RevocationPending)
}

fn failed(error: String) -> (Report, Losses) {
    (Report { state: State::Failed, error: Some(error), ..Report::default() }, Losses::default())
}
