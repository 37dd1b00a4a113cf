//! Brings the groups of one user up to date at a sign-in.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;

use super::SignIn;
use crate::app::ldap_source::Error;
use crate::app::ldap_source::absence::Departures;
use crate::app::ldap_source::entries::Person;
use crate::domain::directory::{self, ExternalName, ldap};
use crate::domain::{GroupId, Principal, Rejection, UserId, group};

impl SignIn<'_> {
    /// Groups may require MFA or give access, so the sign-in waits for them. Joining comes first: a user who moves between two
    /// groups keeps the sessions that both admit.
    pub(super) async fn store_groups(&mut self, id: UserId, person: &Person) -> Result<(), Error> {
        let (account, uid) = (self.account, self.provider.uid);
        let listed = self.server.groups_of(&self.info, person).await?;
        let subjects = listed.iter().map(|group| group.entry.subject.as_str()).collect();
        for group in &listed {
            self.writer.store_namesake(group, &subjects).await?;
        }
        self.flush().await?;

        let mut wanted = BTreeSet::new();
        for group in &listed {
            wanted
                .extend(self.writer.read(|rows| ldap::find_group(rows, account, uid, &group.entry.subject))?);
        }
        let mut unlisted = self.linked_groups_of(id)?;
        for group in wanted {
            if unlisted.remove(&group).is_none() {
                self.writer.add_members(group, &[id]).await?;
            }
        }

        let subjects: Vec<&ExternalName> = unlisted.values().collect();
        let kept = self.find_unread_groups(person, &subjects).await?;
        let held = ldap::sync::held_groups(&self.writer.start, account, uid)?;
        for (group, subject) in &unlisted {
            if !kept.contains(subject) && !held.contains(group) {
                self.writer.remove_members(*group, &[id]).await?;
            }
        }
        self.flush().await
    }

    /// The user's groups of this provider, each with the ID of its entry.
    fn linked_groups_of(&mut self, id: UserId) -> Result<BTreeMap<GroupId, ExternalName>, Rejection> {
        let (account, directory) = (self.account, ldap::directory_id(self.provider.uid));
        self.writer.read(|rows| {
            let mut linked = BTreeMap::new();
            for group in group::groups_of(rows, account, &Principal::User(id))? {
                let view = directory::groups::find(rows, account, directory, group)?;
                linked.extend(view.and_then(|view| view.external_id).map(|subject| (group, subject)));
            }
            Ok(linked)
        })
    }

    /// Given the IDs of the groups that no longer list the person, returns those in which the membership could not be read.
    async fn find_unread_groups(
        &mut self,
        person: &Person,
        unlisted: &[&ExternalName],
    ) -> Result<Vec<ExternalName>, Error> {
        if unlisted.is_empty() || !self.server.find_moved(&[person]).await?.is_empty() {
            return Ok(unlisted.iter().copied().cloned().collect());
        }

        let found = self.server.find_groups(unlisted).await?;
        let mut departures: Vec<_> =
            found.iter().map(|group| Departures { group, people: vec![0] }).collect();
        self.absence
            .retain_unread_members(&mut self.server, slice::from_ref(person), &mut departures, 0)
            .await?;
        let unread: Vec<_> =
            departures.iter().filter(|one| !one.people.is_empty()).map(|one| one.group).collect();
        let around = self.server.groups_around(&self.info, &unread).await?;
        let mut kept: Vec<_> = around.into_iter().map(|group| group.entry.subject).collect();

        let mut missing = unlisted.to_vec();
        missing.retain(|subject| found.iter().all(|group| group.entry.subject != **subject));
        if self.absence.keeps_missing_groups(&mut self.server, &missing).await? {
            kept.extend(missing.into_iter().cloned());
        }
        Ok(kept)
    }
}
