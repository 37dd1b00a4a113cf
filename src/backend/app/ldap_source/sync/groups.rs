//! Stores the groups of a listing, and their members.

use std::collections::BTreeSet;

use conclave_cluster::state::View;
use tokio::task::coop::consume_budget;

use super::Run;
use super::listing::Listing;
use crate::app::Failure;
use crate::app::scans::Scans;
use crate::domain::directory::ldap::sync::{MAX_NAMED, MAX_UNHELD, State};
use crate::domain::directory::ldap::{self, Change};
use crate::domain::{AccountId, GroupId, Principal, UserId, group};

/// The members that one group would lose.
struct Removal {
    group: GroupId,
    users: Vec<UserId>,
    /// Whether its entry is gone.
    is_gone: bool,
}

/// Fewer members are read at once: a thread for each small group would slow the sync down.
const MANY_MEMBERS: usize = if cfg!(test) { 2 } else { 1_000 };

impl Run<'_> {
    /// Returns the linked groups whose entries are gone.
    pub(super) async fn store_groups(
        &mut self,
        listing: &Listing,
        linked: &[(String, GroupId)],
    ) -> Result<BTreeSet<GroupId>, Failure> {
        self.report.groups = listing.groups.len() as u64;
        let usable = listing.groups.iter().flat_map(|(group, _)| group).chain(&listing.overlooked);
        let listed: BTreeSet<&str> = usable.map(|group| group.entry.subject.as_str()).collect();

        let (mut gone, mut filled, mut missing) = (BTreeSet::new(), 0, 0);
        for (subject, id) in linked {
            let has_members = !group::members_of(&self.writer.start, self.account, *id, None, 1)?.is_empty();
            filled += usize::from(has_members);
            if !listed.contains(subject.as_str()) {
                missing += usize::from(has_members);
                gone.insert(*id);
            }
            consume_budget().await;
        }
        self.report.missing_groups = missing as u64;
        if self.mode.holds(missing, filled) {
            self.report.state = State::Held;
        }

        let mut skipped = Vec::new();
        for (group, _) in &listing.groups {
            match group {
                Ok(group) => skipped.extend(self.writer.store_group(&group.entry).await?.map(|_| group)),
                Err(unusable) => self.skip(&unusable.dn, &unusable.reason),
            }
        }
        for group in skipped {
            let account = self.account;
            let holder =
                self.writer.read(|rows| group::find_named(rows, account, group.entry.name.as_str()))?;
            if let Some(id) = holder
                .map(|row| row.value.id)
                .filter(|id| gone.contains(id) && self.report.state != State::Held)
            {
                self.writer.push(Change::RetireGroup(id)).await?;
            }
            if let Some(skip) = self.writer.store_namesake(group, &listed).await? {
                self.disputed.insert(group.entry.subject.to_string());
                self.report_skip(&group.dn, &skip);
            }
        }
        self.writer.flush().await?;
        Ok(gone)
    }

    /// All additions come first: a user who moves between two groups keeps the sessions that both admit.
    pub(super) async fn store_members(
        &mut self,
        listing: &Listing,
        gone: &BTreeSet<GroupId>,
        kept: &BTreeSet<UserId>,
    ) -> Result<(), Failure> {
        let (account, uid) = (self.account, self.provider);
        let (mut users, mut enabled) = (Vec::new(), BTreeSet::new());
        for person in &listing.people {
            let user = self.writer.read(|rows| ldap::find_user(rows, account, uid, &person.entry.subject))?;
            enabled.extend(user.filter(|_| !person.entry.is_disabled));
            users.push(user);
            consume_budget().await;
        }

        let (mut removals, mut differing, mut memberships) = (Vec::new(), kept.clone(), 0);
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

            let leaving = current.difference(&wanted).filter(|user| !kept.contains(user));
            removals.push(Removal { group: id, users: leaving.copied().collect(), is_gone: false });
            memberships += current.intersection(&enabled).count();
            differing.extend(joining);
            tokio::task::yield_now().await;
        }
        for id in gone {
            let members = list_members(self.scans, &self.writer.start, account, *id).await?;
            memberships += members.intersection(&enabled).count();
            removals.push(Removal { group: *id, users: Vec::from_iter(members), is_gone: true });
        }

        differing.extend(removals.iter().flat_map(|removal| &removal.users));
        for (person, user) in listing.people.iter().zip(users) {
            if user.is_none_or(|id| differing.contains(&id)) {
                self.disputed.insert(person.entry.subject.to_string());
            }
            consume_budget().await;
        }
        self.remove_members(removals, &enabled, memberships).await
    }

    /// One group that leaves the filter can take most access with it, so the hold counts memberships too. Those of people who are
    /// not `enabled` give no access, and are not among the `memberships`.
    async fn remove_members(
        &mut self,
        mut removals: Vec<Removal>,
        enabled: &BTreeSet<UserId>,
        memberships: usize,
    ) -> Result<(), Failure> {
        removals.retain(|removal| !removal.users.is_empty());
        removals.sort_by_key(|removal| std::cmp::Reverse(removal.users.len()));
        self.losses.groups = removals
            .iter()
            .take(MAX_NAMED)
            .map(|removal| (removal.group, removal.users.len() as u64))
            .collect();

        removals.retain(|removal| !removal.is_gone || self.report.state != State::Held);
        let count = |removal: &Removal| removal.users.iter().filter(|user| enabled.contains(user)).count();
        let lost = removals.iter().map(count).sum();
        let is_held = self.mode.holds(lost, memberships);
        if is_held {
            self.holds.push(format!("{lost} of {memberships} memberships would be removed."));
        }
        // One person's removal from a small group does not wait for the mistake in a large one.
        let scattered = removals.iter().map(count).filter(|count| *count <= MAX_UNHELD).sum();
        let holds_all = self.mode.holds(scattered, memberships);

        for removal in removals {
            let waits = holds_all || (is_held && count(&removal) > MAX_UNHELD);
            let Removal { group, mut users, .. } = removal;
            users.retain(|user| !waits || !enabled.contains(user));
            if let Some(skip) = self.writer.remove_members(group, &users).await? {
                let account = self.account;
                let found = self.writer.read(|rows| group::find(rows, account, group))?;
                self.report_skip(&found.map_or_default(|row| row.value.name.to_string()), &skip);
            }
        }
        self.writer.flush().await
    }
}

pub(super) async fn list_members(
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

#[cfg(test)]
mod tests {
    use conclave_cluster::state::State;
    use futures_util::FutureExt;
    use uuid::Uuid;

    use super::*;
    use crate::domain::Action;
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
