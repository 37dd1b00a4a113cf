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

mod job;
mod listing;

use std::collections::BTreeSet;
use std::time::Duration;

use conclave_cluster::state::View;
use tokio::task::coop::consume_budget;
use tokio::time::sleep;

use self::listing::{Baseline, Listing};
use super::groups::Flattened;
use super::writer::{Target, Writer};
use super::{Error, Fault, Step, shorten};
use crate::app::scans::Scans;
use crate::app::{App, Failure};
use crate::domain::directory::ldap::sync::{MAX_SKIPPED, Mode, Report, State, SyncRun};
use crate::domain::directory::ldap::{self, Change, LdapSourceCommand, Outcome};
use crate::domain::federation::Provider;
use crate::domain::{AccountId, Action, GroupId, Principal, ProviderUid, Rejection, Stored, UserId, group};

/// One sync while it runs.
struct Run<'r> {
    account: AccountId,
    provider: ProviderUid,
    mode: Mode,
    scans: &'r Scans,
    writer: Writer<'r>,
    report: Report,
}

/// Users and groups together.
const MAX_ENTRIES: usize = 1_000_000;
/// Fewer members are read at once: a thread for each small group would slow the sync down.
const MANY_MEMBERS: usize = if cfg!(test) { 2 } else { 1_000 };
/// The pause before a sync that the cluster has interrupted starts again.
const PAUSE: Duration = Duration::from_secs(5);

impl App {
    async fn run_sync(&self, account: AccountId, provider: &Stored<Provider>, run: &SyncRun) {
        let finishing = async {
            let report = Box::new(match self.sync(account, provider, run.mode).await {
                Ok(report) => report,
                Err(Error::Server(fault)) => failed(fault.to_string()),
                Err(Error::Cluster(Failure::Internal(what))) => failed(format!("Internal error: {what}.")),
                Err(Error::Cluster(Failure::Rejected(rejection))) if !is_temporary(&rejection) => {
                    failed(format!("A change was rejected: {rejection}."))
                }
                Err(Error::Cluster(failure)) => return Err(failure),
            });
            let (id, state, error) = (&provider.value.id, report.state.name(), report.error.as_deref());
            if report.state != State::Done || error.is_some() {
                tracing::warn!(%account, provider = %id, state, error, "an LDAP sync needs attention");
            }
            let command =
                LdapSourceCommand::FinishSync { provider: provider.value.reference(), run: run.id, report };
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
    ) -> Result<Report, Error> {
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
        let baseline =
            Baseline { rows: writer.start.clone(), account, provider: uid, scans, active_users: &users };
        let mut run = Run { account, provider: uid, mode, scans, writer, report: Report::default() };

        let mut listing = Listing::default();
        let reading = listing.read(self, &provider.value, mode, &baseline).await;
        run.writer.flush().await?;
        if let Err(Error::Server(fault)) = reading {
            run.disable_leavers(&listing, &users).await?;
            return Ok(Report { counts: run.writer.counts, ..failed(fault.to_string()) });
        }
        let _memory = reading?;

        let mut kept = run.disable_missing(&listing, &users).await?;
        kept.extend(&listing.moved);
        run.store_users(&listing).await?;
        let gone = run.store_groups(&listing.groups, groups).await?;
        run.store_members(&listing, &gone, &kept).await?;
        Ok(run.finish(listing))
    }
}

impl Run<'_> {
    /// Does what even an incomplete listing justifies.
    async fn disable_leavers(
        &mut self,
        listing: &Listing,
        active: &[(String, UserId)],
    ) -> Result<(), Failure> {
        let disabled = listing.disabled_subjects();
        for (subject, id) in active {
            if disabled.contains(subject.as_str()) {
                self.disable(*id).await?;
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
                self.disable(*id).await?;
            } else {
                missing.insert(*id);
            }
        }

        self.report.missing = missing.len() as u64;
        if self.mode.holds(missing.len(), active.len()) {
            self.report.state = State::Held;
            return Ok(missing);
        }
        for id in missing {
            self.disable(id).await?;
        }
        Ok(BTreeSet::new())
    }

    async fn disable(&mut self, id: UserId) -> Result<(), Failure> {
        if let Some(skip) = self.writer.push(Change::MissingUser(id)).await? {
            self.skip(&Principal::User(id).to_string(), &skip.to_string());
        }
        Ok(())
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
                if self.writer.preview(&person.entry)? != Outcome::default() {
                    skipped.extend(self.writer.store_user(&person.entry).await?.map(|_| person));
                }
                consume_budget().await;
            }
            // A nearly full disk accepts leavers only in a batch of their own.
            self.writer.flush().await?;
        }
        // A later entry may have freed the name.
        for person in skipped {
            if let Some(skip) = self.writer.store_user(&person.entry).await? {
                self.skip(&person.dn, &skip.to_string());
            }
        }
        self.writer.flush().await
    }

    /// Returns the linked groups whose entries are gone. A held sync leaves them alone.
    async fn store_groups(
        &mut self,
        groups: &[Flattened],
        linked: Vec<(String, GroupId)>,
    ) -> Result<BTreeSet<GroupId>, Failure> {
        self.report.groups = groups.len() as u64;
        let listed: BTreeSet<&str> =
            groups.iter().flat_map(|(group, _)| group).map(|group| group.entry.subject.as_str()).collect();
        let (mut gone, mut filled, mut missing) = (BTreeSet::new(), 0, 0);
        for (subject, id) in linked {
            let has_members = !group::members_of(&self.writer.start, self.account, id, None, 1)?.is_empty();
            filled += usize::from(has_members);
            if !listed.contains(subject.as_str()) {
                missing += usize::from(has_members);
                gone.insert(id);
            }
            consume_budget().await;
        }
        self.report.missing_groups = missing as u64;
        if self.report.state == State::Held || self.mode.holds(missing, filled) {
            self.report.state = State::Held;
            gone.clear();
        }
        let mut skipped = Vec::new();
        for (group, _) in groups {
            match group {
                Ok(group) => skipped.extend(self.writer.store_group(&group.entry).await?.map(|_| group)),
                Err(unusable) => self.skip(&unusable.dn, &unusable.reason),
            }
        }
        for group in skipped {
            let account = self.account;
            let holder =
                self.writer.read(|rows| group::find_named(rows, account, group.entry.name.as_str()))?;
            if let Some(id) = holder.map(|row| row.value.id).filter(|id| gone.contains(id)) {
                self.writer.push(Change::RetireGroup(id)).await?;
            }
            if let Some(skip) = self.writer.store_group(&group.entry).await? {
                self.skip(&group.dn, &skip.to_string());
            }
        }
        self.writer.flush().await?;
        Ok(gone)
    }

    /// All additions come first: a user who moves between two groups keeps the sessions that both admit.
    async fn store_members(
        &mut self,
        listing: &Listing,
        gone: &BTreeSet<GroupId>,
        kept: &BTreeSet<UserId>,
    ) -> Result<(), Failure> {
        let (account, uid) = (self.account, self.provider);
        let mut users = Vec::new();
        for person in &listing.people {
            users.push(self.writer.read(|rows| ldap::find_user(rows, account, uid, &person.entry.subject))?);
            consume_budget().await;
        }
        let mut leaving = Vec::new();
        for (group, people) in &listing.groups {
            let Ok(group) = group else { continue };
            let found =
                self.writer.read(|rows| ldap::find_group(rows, account, uid, &group.entry.subject))?;
            let Some(id) = found else { continue };
            let wanted: BTreeSet<UserId> = people.iter().filter_map(|person| *users.get(*person)?).collect();
            let current = list_members(self.scans, &self.writer.start, account, id).await?;
            let joining: Vec<UserId> = wanted.difference(&current).copied().collect();
            if let Some(skip) = self.writer.add_members(id, &joining).await? {
                self.skip(&group.dn, &format!("a member was left out: {skip}"));
            }
            leaving.push((
                id,
                current.difference(&wanted).filter(|user| !kept.contains(user)).copied().collect(),
            ));
            tokio::task::yield_now().await;
        }
        for id in gone {
            let members = list_members(self.scans, &self.writer.start, account, *id).await?;
            leaving.push((*id, Vec::from_iter(members)));
        }
        for (id, users) in leaving {
            self.writer.remove_members(id, &users).await?;
        }
        self.writer.flush().await
    }

    fn skip(&mut self, dn: &str, reason: &str) {
        self.report.skipped += 1;
        if self.report.reasons.len() < MAX_SKIPPED {
            self.report.reasons.push((shorten(dn), shorten(reason)));
        }
    }

    /// Values that could not be read hold the sync only now, so that they keep no missing user or group from losing access.
    fn finish(self, listing: Listing) -> Report {
        let mut report = Report { counts: self.writer.counts, ..self.report };
        let mut sentences = listing.warnings;
        if report.state == State::Held {
            sentences.insert(0, format!("{}.", report.missing_text()));
        } else if listing.needs_confirmation {
            report.state = State::Held;
        }
        Report { error: (!sentences.is_empty()).then(|| sentences.join(" ")), ..report }
    }
}

async fn list_members(
    scans: &Scans,
    rows: &View,
    account: AccountId,
    id: GroupId,
) -> Result<BTreeSet<UserId>, Failure> {
    let first = group::members_of(rows, account, id, None, MANY_MEMBERS)?;
    if first.len() < MANY_MEMBERS {
        return Ok(select_users(first));
    }

    let rows = rows.clone();
    let read_all = move || group::members_of(&rows, account, id, None, usize::MAX).map(select_users);
    Ok(scans.run(account, read_all).await??)
}

fn select_users(members: Vec<Principal>) -> BTreeSet<UserId> {
    members
        .into_iter()
        .filter_map(|one| if let Principal::User(user) = one { Some(user) } else { None })
        .collect()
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

fn failed(error: String) -> Report {
    Report { state: State::Failed, error: Some(error), ..Report::default() }
}

#[cfg(test)]
mod tests {
    use conclave_cluster::state::State;
    use futures_util::FutureExt;
    use uuid::Uuid;

    use super::*;
    use crate::domain::account::NewAccount;
    use crate::domain::group::{GroupCommand, NewGroup};
    use crate::domain::key::{KeyAlgorithm, NewSigningKey};
    use crate::domain::level::LEVEL;
    use crate::domain::user::NewUser;
    use crate::domain::{Email, Label, PasswordHash, Sealed};
    use crate::replica::testing::apply;

    fn new_user(number: u128) -> NewUser {
        NewUser {
            id: UserId::new(Uuid::from_u128(number)),
            name: None,
            email: Email::parse(&format!("u{number}@x.example")).ok(),
            first_name: None,
            last_name: None,
            password: PasswordHash::new("hash".to_owned()),
            roles: Vec::new(),
        }
    }

    #[tokio::test]
    async fn only_a_large_group_is_read_as_a_scan() {
        let account = AccountId::parse("100000000001").unwrap();
        let group = GroupId::new(Uuid::from_u128(100));
        let private = Sealed::new(Vec::new());
        let key =
            NewSigningKey { id: "k".to_owned(), algorithm: KeyAlgorithm::EdDsa, public: Vec::new(), private };
        let new = NewGroup { id: group, name: Label::parse("staff").unwrap(), description: None };
        let mut state = State::default();
        apply(&mut state, AccountId::CLUSTER, Action::RaiseLevel { to: LEVEL });
        apply(&mut state, account, Action::CreateAccount(NewAccount { root: new_user(1), key }));
        apply(&mut state, account, Action::Group(GroupCommand::Create(new)));

        let busy = Scans::new(0, 0);
        let mut members = BTreeSet::new();
        for user in (2..5).map(new_user) {
            let member = Principal::User(user.id);
            members.insert(user.id);
            apply(&mut state, account, Action::CreateUser(user));
            apply(&mut state, account, Action::Group(GroupCommand::AddMember { group, member }));

            let rows = state.view();
            let waits = list_members(&busy, &rows, account, group).now_or_never().is_none();
            assert_eq!(waits, members.len() >= MANY_MEMBERS);
            assert_eq!(list_members(&Scans::new(1, 1), &rows, account, group).await.unwrap(), members);
        }
    }
}
