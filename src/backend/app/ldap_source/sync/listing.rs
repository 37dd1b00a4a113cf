//! Reads everything that a sync needs from the server.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use conclave_cluster::state::View;
use tokio::task::coop::consume_budget;
use tokio::time::Instant;

use super::{check_count, list_members};
use crate::app::ldap_source::Error;
use crate::app::ldap_source::absence::{AbsenceCheck, Departures, Reading, describe_blind_spots};
use crate::app::ldap_source::connection::Limits;
use crate::app::ldap_source::entries::{Person, Unusable};
use crate::app::ldap_source::groups::{Flattened, Group};
use crate::app::ldap_source::server::Server;
use crate::app::outbound::Reservation;
use crate::app::scans::Scans;
use crate::app::{App, Failure};
use crate::domain::directory::ldap::sync::Mode;
use crate::domain::directory::{ExternalName, ldap};
use crate::domain::federation::Provider;
use crate::domain::{AccountId, ProviderUid, Rejection, UserId};

/// All that the server has listed, with the stored values in place of those that could not be read.
#[derive(Default)]
pub(super) struct Listing {
    pub(super) people: Vec<Person>,
    pub(super) unusable: Vec<Unusable>,
    pub(super) groups: Vec<Flattened>,
    /// The users who were moved or renamed during the reading, so that groups name them otherwise than `people` does.
    pub(super) moved: BTreeSet<UserId>,
    /// What could not be read, in sentences.
    pub(super) warnings: Vec<String>,
    pub(super) needs_confirmation: bool,
}

/// What was stored when the reading began.
pub(super) struct Baseline<'b> {
    pub(super) rows: View,
    pub(super) account: AccountId,
    pub(super) provider: ProviderUid,
    pub(super) scans: &'b Scans,
    /// Each with the ID of its entry.
    pub(super) active_users: &'b [(String, UserId)],
}

const MAX_BYTES: usize = 1 << 30;
const MAX_READING_TIME: Duration = Duration::from_mins(30);

impl Listing {
    /// After an error, the listing has what was read until then. Keep the result for as long as the listing.
    pub(super) async fn read(
        &mut self,
        app: &App,
        provider: &Provider,
        mode: Mode,
        baseline: &Baseline<'_>,
    ) -> Result<Reservation, Error> {
        let limits = Limits { deadline: Instant::now() + MAX_READING_TIME, bytes: MAX_BYTES };
        let mut server = Server::connect(app, (baseline.account, provider), limits).await?;
        server.count_as_sync();

        let source = (baseline.account, baseline.provider);
        let mut check = AbsenceCheck::new(baseline.rows.clone(), source, Reading::Sync(mode));

        self.read_people(&mut server, mode, baseline).await?;
        check.complete_people(&mut server, &mut self.people).await?;
        self.read_groups(&mut server, &mut check, baseline).await?;
        // Only a diagnosis, so it comes last, and its failure does not fail the sync.
        let blind_spots = describe_blind_spots(&mut server, &self.people)
            .await
            .unwrap_or_else(|fault| Some(format!("The check for hidden attributes failed: {fault}")));

        self.needs_confirmation = check.needs_confirmation;
        self.warnings = check.warnings.into_iter().chain(blind_spots).collect();
        Ok(server.close().await)
    }

    /// The active users who have no usable entry.
    pub(super) async fn missing_users<'u>(
        &self,
        active: &'u [(String, UserId)],
    ) -> Vec<&'u (String, UserId)> {
        let mut listed = BTreeSet::new();
        for person in &self.people {
            listed.insert(person.entry.subject.as_str());
            consume_budget().await;
        }

        let mut missing = Vec::new();
        for user in active {
            if !listed.contains(user.0.as_str()) {
                missing.push(user);
            }
            consume_budget().await;
        }
        missing
    }

    /// The IDs of the entries that are disabled, usable or not.
    pub(super) fn disabled_subjects(&self) -> BTreeSet<&str> {
        let usable =
            self.people.iter().filter(|person| person.entry.is_disabled).map(|person| &person.entry.subject);
        let unusable = self.unusable.iter().filter_map(|entry| entry.leaver.as_ref());
        usable.chain(unusable).map(ExternalName::as_str).collect()
    }

    async fn read_people(
        &mut self,
        server: &mut Server<'_>,
        mode: Mode,
        baseline: &Baseline<'_>,
    ) -> Result<(), Error> {
        let mut add = |person: Result<Person, Unusable>| {
            check_count(self.people.len() + self.unusable.len())?;
            match person {
                Ok(person) => self.people.push(person),
                Err(entry) => self.unusable.push(entry),
            }
            Ok(())
        };
        server.each_person(None, 0, &mut add).await?;

        // An entry that is moved between two pages can be on neither.
        let missing = self.missing_users(baseline.active_users).await;
        if !mode.holds(missing.len(), baseline.active_users.len()) {
            let subjects: Vec<_> =
                missing.iter().filter_map(|(subject, _)| ExternalName::parse("id", subject).ok()).collect();
            let subjects: Vec<_> = subjects.iter().collect();
            self.people.extend(server.find_people_by_ids(&subjects).await?);
        }
        Ok(())
    }

    async fn read_groups(
        &mut self,
        server: &mut Server<'_>,
        check: &mut AbsenceCheck,
        baseline: &Baseline<'_>,
    ) -> Result<(), Error> {
        let (groups, mut tree) = server.read_groups(&self.people).await?;
        if groups.is_empty() {
            return Ok(());
        }
        let positions = baseline.locate_users(&self.people).await?;

        // Members who stay go into the tree, because the groups around theirs must keep them too.
        let (mut departures, mut losing, mut filled) = (Vec::new(), Vec::new(), 0);
        for (position, group) in groups.iter().enumerate() {
            let Ok(group) = group else { continue };
            let mut people = baseline.locate_members(group, &positions).await?;
            filled += usize::from(!people.is_empty());
            for person in tree.people_in(position) {
                people.remove(person);
            }
            if !people.is_empty() && group.may_omit_members() {
                departures.push(Departures { group, people: Vec::from_iter(people) });
                losing.push(position);
            }
            tokio::task::yield_now().await;
        }
        check.retain_unread_members(server, &self.people, &mut departures, filled).await?;
        for (position, staying) in losing.into_iter().zip(departures) {
            tree.add_people(position, staying.people);
        }

        self.groups = groups.into_iter().zip(tree.flatten().await?).collect();
        self.find_moved(server, &positions, baseline).await
    }

    /// Reads the entries of those who would lose a group again.
    async fn find_moved(
        &mut self,
        server: &mut Server<'_>,
        positions: &BTreeMap<UserId, usize>,
        baseline: &Baseline<'_>,
    ) -> Result<(), Error> {
        let mut leaving = BTreeSet::new();
        for (group, members) in &self.groups {
            let Ok(group) = group else { continue };
            let mut people = baseline.locate_members(group, positions).await?;
            for person in members {
                people.remove(person);
            }
            leaving.extend(people);
            tokio::task::yield_now().await;
        }

        let leaving: Vec<&Person> =
            leaving.iter().filter_map(|position| self.people.get(*position)).collect();
        for subject in server.find_moved(&leaving).await? {
            self.moved.extend(ldap::find_user(
                &baseline.rows,
                baseline.account,
                baseline.provider,
                &subject,
            )?);
        }
        Ok(())
    }
}

impl Baseline<'_> {
    /// The position of each linked user's entry.
    async fn locate_users(&self, people: &[Person]) -> Result<BTreeMap<UserId, usize>, Rejection> {
        let mut positions = BTreeMap::new();
        for (position, person) in people.iter().enumerate() {
            let user = ldap::find_user(&self.rows, self.account, self.provider, &person.entry.subject)?;
            positions.extend(user.map(|id| (id, position)));
            consume_budget().await;
        }
        Ok(positions)
    }

    /// The positions of a group's stored members, as far as the server has listed them.
    async fn locate_members(
        &self,
        group: &Group,
        positions: &BTreeMap<UserId, usize>,
    ) -> Result<BTreeSet<usize>, Failure> {
        let Some(id) = ldap::find_group(&self.rows, self.account, self.provider, &group.entry.subject)?
        else {
            return Ok(BTreeSet::new());
        };

        let mut located = BTreeSet::new();
        for user in list_members(self.scans, &self.rows, self.account, id).await? {
            located.extend(positions.get(&user).copied());
            consume_budget().await;
        }
        Ok(located)
    }
}
