//! Reads everything that a sync needs from the server.

use std::collections::{BTreeMap, BTreeSet};

use conclave_cluster::state::View;
use tokio::task::coop::consume_budget;

use super::check_count;
use super::groups::list_members;
use crate::app::Failure;
use crate::app::ldap_source::Error;
use crate::app::ldap_source::absence::{AbsenceCheck, Departures, Reading, describe_blind_spots};
use crate::app::ldap_source::entries::{Person, Unusable};
use crate::app::ldap_source::groups::{DnKey, Flattened, Group};
use crate::app::ldap_source::replication::ServerInfo;
use crate::app::ldap_source::server::Server;
use crate::app::scans::Scans;
use crate::domain::directory::ldap::sync::Mode;
use crate::domain::directory::{ExternalName, ldap};
use crate::domain::{AccountId, GroupId, ProviderUid, Rejection, UserId, group};

/// All that the server has listed, with the stored values in place of those that could not be read.
#[derive(Default)]
pub(super) struct Listing {
    pub(super) people: Vec<Person>,
    pub(super) unusable: Vec<Unusable>,
    pub(super) groups: Vec<Flattened>,
    /// The users who were moved or renamed during the reading, so that groups name them otherwise than `people` does.
    pub(super) moved: BTreeSet<UserId>,
    /// The groups that exist, although they were on no page.
    pub(super) overlooked: Vec<Group>,
    /// The members of groups that are neither listed people nor listed groups.
    unknown_members: BTreeSet<DnKey>,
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
    pub(super) groups: &'b [(String, GroupId)],
}

/// The most people whose lost memberships are looked up again. Each takes a few searches.
const MAX_CONFIRMED: usize = 2_000;

impl Listing {
    /// After an error, the listing has what was read until then.
    pub(super) async fn read(
        &mut self,
        server: &mut Server<'_>,
        info: &ServerInfo,
        mode: Mode,
        baseline: &Baseline<'_>,
    ) -> Result<(), Error> {
        let source = (baseline.account, baseline.provider);
        let mut check = AbsenceCheck::new(baseline.rows.clone(), source, Reading::Sync(mode));

        self.read_people(server, mode, baseline).await?;
        check.complete_people(server, &mut self.people).await?;
        self.read_groups(server, info, &mut check, baseline).await?;

        self.needs_confirmation = check.needs_confirmation;
        self.warnings = check.warnings;
        Ok(())
    }

    /// Call this last: its failure does not fail the sync, but may end the connection.
    pub(super) async fn diagnose(&mut self, server: &mut Server<'_>, info: &ServerInfo) {
        let blind_spots = describe_blind_spots(server, &self.people)
            .await
            .unwrap_or_else(|fault| Some(format!("The check for hidden attributes failed: {fault}")));
        self.warnings.extend(blind_spots);

        // The service account need not be allowed to search outside the bases.
        self.warnings.extend(server.describe_unsynced(info, &self.unknown_members).await.unwrap_or_default());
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
        info: &ServerInfo,
        check: &mut AbsenceCheck,
        baseline: &Baseline<'_>,
    ) -> Result<(), Error> {
        let (groups, mut tree) = server.read_groups(info, &self.people).await?;
        if groups.is_empty() {
            return Ok(());
        }
        self.overlooked = baseline.find_overlooked(server, &groups).await?;
        if !server.options.follows_all_nesting {
            self.unknown_members = tree.list_unknown(0);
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

        let members = tree.flatten(groups.len()).await?;
        self.groups = groups.into_iter().zip(members).collect();
        self.confirm_removals(server, info, &positions, baseline).await
    }

    /// Looks up those again who would lose a group. They may have been moved during the reading, or the list of members has shifted
    /// between two of its ranges.
    async fn confirm_removals(
        &mut self,
        server: &mut Server<'_>,
        info: &ServerInfo,
        positions: &BTreeMap<UserId, usize>,
        baseline: &Baseline<'_>,
    ) -> Result<(), Error> {
        // The groups that each person would lose, both by their positions.
        let mut losses = BTreeMap::<usize, Vec<usize>>::new();
        for (position, (group, members)) in self.groups.iter().enumerate() {
            let Ok(group) = group else { continue };
            let mut people = baseline.locate_members(group, positions).await?;
            for person in members {
                people.remove(person);
            }
            for person in people {
                losses.entry(person).or_default().push(position);
            }
            tokio::task::yield_now().await;
        }

        let leaving: Vec<&Person> = losses.keys().filter_map(|position| self.people.get(*position)).collect();
        for subject in server.find_moved(&leaving).await? {
            self.moved.extend(ldap::find_user(
                &baseline.rows,
                baseline.account,
                baseline.provider,
                &subject,
            )?);
        }

        for (person, (at, lost)) in leaving.into_iter().zip(losses).take(MAX_CONFIRMED) {
            let current = server.groups_of(info, person).await?;
            for position in lost {
                if let Some((Ok(group), members)) = self.groups.get_mut(position)
                    && current.iter().any(|one| one.entry.subject == group.entry.subject)
                {
                    members.push(at);
                }
            }
        }
        Ok(())
    }
}

impl Baseline<'_> {
    /// A group that is moved between two pages can be on neither.
    async fn find_overlooked(
        &self,
        server: &mut Server<'_>,
        listed: &[Result<Group, Unusable>],
    ) -> Result<Vec<Group>, Error> {
        let listed: BTreeSet<&str> =
            listed.iter().flatten().map(|group| group.entry.subject.as_str()).collect();
        let mut missing = Vec::new();
        for (subject, id) in self.groups.iter().filter(|(subject, _)| !listed.contains(subject.as_str())) {
            if !group::members_of(&self.rows, self.account, *id, None, 1)?.is_empty() {
                missing.extend(ExternalName::parse("id", subject).ok());
            }
            consume_budget().await;
        }
        Ok(server.find_groups(&Vec::from_iter(&missing)).await?)
    }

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
