//! Links, renames and checks groups, and forgets those that are no longer sent. Their members are changed with the users.
//!
//! A link stays unconfirmed until the members there have been compared too: a group that was matched or created anew has other
//! members than the links of the users say.

use std::collections::BTreeMap;
use std::sync::Arc;

use conclave_scim::outbound::{Error, MemberSet};

use super::plan::set_error;
use super::schedule::{Fingerprint, Priority, Retry};
use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::provisioning::{self, Entry, GroupLink, Member, Record, UserLink};
use crate::domain::{GroupId, Label, Stored, UserId};

/// Selects the links of users.
#[derive(Clone)]
struct Filter(Arc<dyn Fn(&UserLink) -> bool + Send + Sync>);

impl Filter {
    fn new(is_match: impl Fn(&UserLink) -> bool + Send + Sync + 'static) -> Self {
        Self(Arc::new(is_match))
    }
}

/// The selected links of one page.
struct Matches {
    links: Vec<(UserId, Stored<UserLink>)>,
    /// The end of the page, if another one may follow.
    last: Option<UserId>,
}

const LINKS_PER_PAGE: usize = 5_000;
const TAKEN: &str = "The matching group in the application is linked to another group.";

impl<H: Host> Worker<H> {
    /// Takes the next step for one group.
    pub(super) async fn send_group(&self, scim: &mut Scim<H>) -> Result<(), Halt> {
        let Some(group) = self.agenda.with(|agenda| agenda.groups.pop()) else { return Ok(()) };
        let result = self.advance_group(scim, group).await;
        if result.is_err() {
            self.agenda.with(|agenda| agenda.groups.push(group, Priority::Recent));
        }
        result
    }

    async fn advance_group(&self, scim: &mut Scim<H>, group: GroupId) -> Result<(), Halt> {
        let target = &self.target;
        let (name, stored, is_spared) = {
            let rows = self.current_rows()?;
            let stored = provisioning::find_group_link(&rows, target.account, target.settings.id, group)?;
            let is_spared = target.settings.spares_group(&rows, target.account, group);
            (target.find_group_name(&rows, group)?, stored, is_spared)
        };
        let fingerprint = Fingerprint::of(&name.as_ref().map(Label::as_str));
        if self.agenda.with(|agenda| agenda.groups.is_waiting(group, fingerprint)) {
            return Ok(());
        }

        let retry = match (name, stored) {
            (Some(name), stored) if target.is_active() => {
                self.update_group(scim, group, name, stored).await?
            }
            (None, Some(stored)) if !is_spared => self.forget_group(group, stored.revision).await?,
            _ => None,
        };
        if let Some(retry) = retry {
            self.agenda.with(|agenda| agenda.groups.defer(group, retry, fingerprint));
        }
        Ok(())
    }

    /// Returns how to retry if the step has failed.
    async fn update_group(
        &self,
        scim: &mut Scim<H>,
        group: GroupId,
        name: Label,
        stored: Option<Stored<GroupLink>>,
    ) -> Result<Option<Retry>, Halt> {
        let Some(Stored { revision, value: before }) = stored else {
            let link = GroupLink { name, remote_id: None, is_confirmed: false, error: None };
            return self.store_group(group, None, Some(link)).await.map(|()| None);
        };
        if before.name != name {
            let link = GroupLink { name, is_confirmed: false, ..before };
            return self.store_group(group, Some(revision), Some(link)).await.map(|()| None);
        }

        let is_unchecked = self.agenda.with(|agenda| agenda.unchecked_groups.contains(&group));
        let mut link = before.clone();
        let result = match &before.remote_id {
            None => self.link_group(scim, group, &mut link).await,
            Some(remote_id) if is_unchecked || !link.is_confirmed || link.error.is_some() => {
                self.check_group(scim, group, remote_id, &mut link).await
            }
            Some(_) => {
                self.agenda.with(|agenda| agenda.groups.settle(group));
                return Ok(None);
            }
        };

        let retry = match result {
            Ok(()) => {
                link.error = None;
                None
            }
            Err(Halt::Remote(error)) => Some(self.fail_group(&mut link, &error)?),
            Err(halt) => return Err(halt),
        };
        let is_relinked = link.remote_id != before.remote_id;
        if link != before {
            self.store_group(group, Some(revision), Some(link)).await?;
        }
        if is_relinked {
            // A comparison on earlier rows would miss the members of this group.
            let revision = self.host.view().revision();
            self.agenda.with(|agenda| agenda.compare_from = Some(revision));
        }
        Ok(retry)
    }

    fn fail_group(&self, link: &mut GroupLink, error: &Error) -> Result<Retry, Halt> {
        let retry = Retry::after(error);
        if *error == Error::NotFound {
            link.remote_id = None;
            link.is_confirmed = false;
        }
        if !retry.is_outage() {
            set_error(&mut link.error, &error.to_string(), self.host.now())?;
        }
        Ok(retry)
    }

    async fn link_group(&self, scim: &mut Scim<H>, group: GroupId, link: &mut GroupLink) -> Result<(), Halt> {
        let name = link.name.as_str();
        let found = self.observe(group.uuid(), scim.find_group(name).await)?;
        let remote = if let Some(found) = found {
            found
        } else {
            self.check_turn()?;
            self.observe(group.uuid(), scim.create_group(name, &group.to_string()).await)?
        };

        let target = &self.target;
        let owner = provisioning::group_of_remote_id(
            &self.host.view(),
            target.account,
            target.settings.id,
            &remote.id,
        )?;
        if owner.is_some_and(|owner| owner != group) {
            return Err(Halt::rejected(TAKEN));
        }
        link.remote_id = Some(remote.id);
        Ok(())
    }

    /// The members come first, so that a name which is taken there does not keep them wrong.
    async fn check_group(
        &self,
        scim: &mut Scim<H>,
        group: GroupId,
        remote_id: &str,
        link: &mut GroupLink,
    ) -> Result<(), Halt> {
        let members = self.observe(group.uuid(), scim.list_members(remote_id).await)?;
        self.mark_drifted_members(group, members).await?;

        self.check_turn()?;
        let remote = self.observe(group.uuid(), scim.get_group(remote_id).await)?;
        let name = link.name.as_str();
        // The application may change the letter case, but a change of ours is sent.
        let has_name = if link.is_confirmed { remote.has_name(name) } else { remote.name == name };
        if !has_name {
            self.check_turn()?;
            self.observe(group.uuid(), scim.rename_group(remote_id, name).await)?;
            // Another group may wait for the old name.
            self.agenda.with(|agenda| agenda.groups.retry_all());
        }

        link.is_confirmed = true;
        self.agenda.with(|agenda| agenda.unchecked_groups.remove(&group));
        Ok(())
    }

    /// Stores each membership of a linked user that differs there as unconfirmed. Other members are the application's own.
    async fn mark_drifted_members(&self, group: GroupId, members: MemberSet) -> Result<(), Halt> {
        let has_drifted = Filter::new(move |link: &UserLink| {
            let is_member = link.remote_id.as_ref().is_some_and(|remote_id| members.contains(remote_id));
            let known = link.groups.iter().find(|member| member.group == group);
            known.map_or(is_member, |member| member.is_confirmed && !is_member)
        });

        let mut after = None;
        loop {
            let Matches { links, last } = self.select_links(after, &has_drifted).await?;
            let users: Vec<UserId> = links.iter().map(|(user, _)| *user).collect();
            let entries = links.into_iter().map(|(user, row)| unconfirm(user, row, group)).collect();
            self.store_links(entries, BTreeMap::new()).await?;
            self.agenda.with(|agenda| {
                for user in users {
                    // A member may be missing because the user was deleted there. Their old ID must not be added.
                    agenda.unchecked_users.insert(user);
                    agenda.users.push(user, Priority::Backlog);
                }
            });

            after = last;
            if after.is_none() {
                return Ok(());
            }
        }
    }

    /// Deletes the link, once no user is a member any more. The group itself stays there.
    async fn forget_group(&self, group: GroupId, revision: u64) -> Result<Option<Retry>, Halt> {
        let is_member =
            Filter::new(move |link: &UserLink| link.groups.iter().any(|member| member.group == group));
        let mut after = None;
        loop {
            let Matches { links, last } = self.select_links(after, &is_member).await?;
            if !links.is_empty() {
                return Ok(Some(Retry::Removal));
            }
            after = last;
            if after.is_none() {
                break;
            }
        }

        self.store_group(group, Some(revision), None).await?;
        self.agenda.with(|agenda| {
            agenda.unchecked_groups.remove(&group);
            // A new group of the same name can be linked now.
            agenda.groups.retry_all();
        });
        Ok(None)
    }

    async fn select_links(&self, after: Option<UserId>, filter: &Filter) -> Result<Matches, Halt> {
        let rows = self.current_rows()?;
        let target = Arc::clone(&self.target);
        let filter = filter.clone();
        let scanning = self.host.scan(move || {
            target.list_links(&rows, after, LINKS_PER_PAGE).map(|mut links| {
                let last = links.get(LINKS_PER_PAGE - 1).map(|(user, _)| *user);
                links.retain(|(_, row)| filter.0(&row.value));
                Matches { links, last }
            })
        });
        Ok(scanning.await??)
    }

    /// The stored link decides the next step, so it does not matter here whether the entry was skipped.
    async fn store_group(
        &self,
        group: GroupId,
        revision: Option<u64>,
        link: Option<GroupLink>,
    ) -> Result<(), Halt> {
        let groups = vec![Entry { id: group, revision, link }];
        self.commit(Record { groups, ..self.target.begin_record() }).await?;
        self.agenda.with(|agenda| agenda.groups.push(group, Priority::Recent));
        Ok(())
    }
}

fn unconfirm(user: UserId, row: Stored<UserLink>, group: GroupId) -> Entry<UserId, UserLink> {
    let mut link = row.value;
    link.groups.retain(|member| member.group != group);
    link.groups.push(Member { group, is_confirmed: false });
    Entry { id: user, revision: Some(row.revision), link: Some(link) }
}
