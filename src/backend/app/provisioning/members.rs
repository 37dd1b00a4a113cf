//! Adds the users of a round to groups, and removes them: one request for each group, unless it is rejected.

use std::collections::BTreeMap;

use conclave_scim::outbound::Error;
use tokio::time::{Duration, Instant};

use super::draft::{Draft, Next};
use super::plan::MemberChange;
use super::schedule::Retry;
use super::target::RemoteGroups;
use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::{GroupId, UserId};

/// The members of one request, with their remote IDs.
struct Batch {
    group: GroupId,
    change: MemberChange,
    members: Vec<(UserId, String)>,
}

/// After this time, the other groups wait for the next round.
const ROUND: Duration = Duration::from_secs(1);

impl<H: Host> Worker<H> {
    pub(super) async fn send_members(
        &self,
        scim: &mut Scim<H>,
        groups: &RemoteGroups,
        drafts: &mut [Draft],
    ) -> Result<(), Halt> {
        let deadline = Instant::now() + ROUND;
        for batch in self.list_batches(drafts) {
            // A user who has failed comes again only much later, so their other groups cannot wait.
            if Instant::now() >= deadline && !drafts.iter().any(Draft::has_failed) {
                for draft in select(drafts, &batch) {
                    draft.next = Next::AtOnce;
                }
            } else if let Some(remote_group) = groups.get(&batch.group) {
                self.send_batch(scim, remote_group, batch, drafts).await?;
            }
        }
        Ok(())
    }

    fn list_batches(&self, drafts: &[Draft]) -> Vec<Batch> {
        let stalled_group = self.agenda.with(|agenda| agenda.stalled_group);
        let mut batches: BTreeMap<_, Batch> = BTreeMap::new();
        for draft in drafts.iter().filter(|draft| !matches!(draft.next, Next::Retry(Retry::Outage(_)))) {
            let Some(remote_id) = &draft.link.remote_id else { continue };
            // A member or a group that always times out must not hold up the others: one goes alone, the other last.
            let alone = self.agenda.with(|agenda| agenda.users.is_suspect(draft.user)).then_some(draft.user);
            for (group, change) in draft.member_changes.iter().copied() {
                // The update that was to activate the user has failed.
                if change == MemberChange::Add && !draft.link.was_active {
                    continue;
                }
                let is_last = Some((change, group)) <= stalled_group;
                let batch = batches.entry((is_last, change, group, alone));
                let batch = batch.or_insert_with(|| Batch { group, change, members: Vec::new() });
                batch.members.push((draft.user, remote_id.clone()));
            }
        }
        batches.into_values().collect()
    }

    /// A rejected batch is halved until the members who cause it are alone.
    async fn send_batch(
        &self,
        scim: &mut Scim<H>,
        remote_group: &str,
        whole: Batch,
        drafts: &mut [Draft],
    ) -> Result<(), Halt> {
        let mut parts = vec![whole];
        while let Some(mut batch) = parts.pop() {
            self.drop_stale_members(&mut batch, drafts)?;
            let Some(first) = batch.members.first().map(|(user, _)| *user) else { continue };

            let remote_ids: Vec<String> =
                batch.members.iter().map(|(_, remote_id)| remote_id.clone()).collect();
            let result = match batch.change {
                MemberChange::Add => scim.add_members(remote_group, &remote_ids).await,
                MemberChange::Remove => scim.remove_members(remote_group, &remote_ids).await,
            };

            match self.observe(first.uuid(), result) {
                Ok(()) => confirm(drafts, &batch),
                Err(Halt::Remote(
                    Error::Rejected { .. } | Error::Conflict { .. } | Error::Uncertain { .. },
                )) if remote_ids.len() > 1 => {
                    let second = batch.members.split_off(remote_ids.len() / 2);
                    parts.push(Batch { members: second, ..batch });
                    parts.push(batch);
                }
                Err(Halt::Remote(error)) => self.fail_batch(&batch, &error, drafts)?,
                Err(halt) => return Err(halt),
            }
        }
        Ok(())
    }

    /// Drops those who have lost the membership since the round began.
    fn drop_stale_members(&self, batch: &mut Batch, drafts: &mut [Draft]) -> Result<(), Halt> {
        let rows = self.current_rows()?;
        if batch.change == MemberChange::Remove {
            return Ok(());
        }

        for draft in drafts.iter_mut() {
            if batch.has(draft.user) && !self.target.wants_member(&rows, batch.group, draft.user)? {
                batch.members.retain(|(user, _)| *user != draft.user);
                draft.next = Next::AtOnce;
            }
        }
        Ok(())
    }

    /// An outage ends the round.
    fn fail_batch(&self, batch: &Batch, error: &Error, drafts: &mut [Draft]) -> Result<(), Halt> {
        let kind = if batch.change == MemberChange::Add { Retry::Stale } else { Retry::Removal };
        let retry = Retry::after_any(error, kind);
        self.agenda.with(|agenda| {
            if retry.is_outage() {
                agenda.stalled_group = Some((batch.change, batch.group));
            } else if *error == Error::NotFound {
                agenda.check_group(batch.group);
            } else if retry == Retry::Stale {
                // The application may have lost the user.
                agenda.unchecked_users.extend(batch.members.iter().map(|(user, _)| *user));
            }
        });

        for draft in select(drafts, batch) {
            // An error about the user themselves says more.
            if draft.has_failed() || draft.link.waiting_since().is_some() {
                draft.next = Next::Retry(retry);
            } else {
                draft.fail(error, retry, self.host.now())?;
            }
        }
        if retry.is_outage() { Err(Halt::Interrupted) } else { Ok(()) }
    }
}

impl Batch {
    fn has(&self, user: UserId) -> bool {
        self.members.iter().any(|(member, _)| *member == user)
    }
}

fn confirm(drafts: &mut [Draft], batch: &Batch) {
    for draft in select(drafts, batch) {
        draft.link.groups.retain_mut(|member| {
            member.is_confirmed |= member.group == batch.group;
            member.group != batch.group || batch.change == MemberChange::Add
        });
    }
}

fn select<'d>(drafts: &'d mut [Draft], batch: &Batch) -> Vec<&'d mut Draft> {
    drafts.iter_mut().filter(|draft| batch.has(draft.user)).collect()
}
