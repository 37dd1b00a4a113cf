//! Changes of the membership that an operator requests. The leader executes them, one after the other.

use std::time::Duration;

use conclave_cluster::{MembershipChange, NodeId, Refused, Status, Unavailable, Zones};
use tokio::time::Instant;

use super::messages::{Change, Changed, NodeRequest, NodeResponse, Seen};
use super::{App, Failure, Request};
use crate::auth::join_token::JoinToken;
use crate::domain::level::OPERATIONS;
use crate::domain::node::{self, JoinTokenId, MemberRole, NodeCommand, NodeNumber};
use crate::domain::{Lifetime, Noun, Rejection};
use crate::replica::Consistency;

/// A stored join token.
#[derive(Clone, Debug)]
pub struct KeptToken {
    pub id: JoinTokenId,
    pub token: node::JoinToken,
}

/// Why a transfer of the leadership to a certain node has failed, if another node leads now.
fn another_leads(change: Change, changed: Changed) -> Option<String> {
    let Change::StepDown { to: Some(to) } = change else { return None };
    (changed.leader != to)
        .then(|| format!("node {} is the leader now, not node {to}: try again", changed.leader))
}

/// The failure of a change that an earlier try may have begun: it must not say that nothing was done.
fn after_a_try(failure: Failure) -> Failure {
    if let Failure::Endangers(reason) = failure {
        return Failure::Endangers(format!(
            "{reason}. An earlier attempt may have changed something: check the members"
        ));
    }
    failure.after_the_fact()
}

/// The node that a change removes permanently.
fn gives_up(change: Change) -> Option<u64> {
    match change {
        Change::Remove { node } | Change::Replace { old: node, .. } => Some(node),
        Change::Promote { .. } | Change::Demote { .. } | Change::StepDown { .. } => None,
    }
}

fn count(count: usize) -> u64 {
    u64::try_from(count).unwrap_or(u64::MAX)
}

/// The maximum number of addresses in a join token.
const MAX_ADDRESSES: usize = 9;
const PAUSE: Duration = Duration::from_millis(100);
/// The time for the leader to store the progress of webhooks before it hands over.
const HAND_OVER: Duration = Duration::from_secs(1);

impl App {
    /// Creates a join token. `replaces` is the node to remove when the new one votes.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the token, or if the cluster is not available.
    pub async fn create_join_token(
        &self,
        good_for: Lifetime,
        role: MemberRole,
        replaces: Option<u64>,
        request: &Request,
    ) -> Result<(JoinToken, u64), Failure> {
        self.needs_level(OPERATIONS, request.deadline).await?;
        self.view(Consistency::Linearizable, request.deadline).await?;
        let authority = self.node_authority()?;
        let status = self.cluster.status();
        let members = status.members.iter().filter(|member| Some(member.node.0) != replaces);
        let addresses: Vec<String> =
            members.map(|member| member.member.peer_addr.clone()).take(MAX_ADDRESSES).collect();
        if let Some(old) = replaces {
            self.must_be_member(old)?;
        }
        let mut mint = self.mint(request)?;
        let drawn = (mint.uuid()?, [mint.uuid()?, mint.uuid()?]);
        let cluster = self.cluster_id().0;
        let mut token = JoinToken::new(cluster, authority.fingerprint(), drawn, 0, addresses);
        let command = NodeCommand::CreateToken {
            token: JoinTokenId(token.id),
            secret: token.hash(),
            good_for,
            role,
            replaces: replaces.map(NodeNumber),
        };
        let done = self.execute_node_command(command, request).await?;
        // The date, and not the time of the log: a new node compares certificates with it, and people compare it with their
        // clocks. In whole minutes, so that a repeated request gets the same response.
        token.expires_ms = self.ahead(&done.view).in_minutes().date(done.at.plus(good_for)).0;
        Ok((token, done.revision))
    }

    /// The stored join tokens, including used and expired ones.
    pub async fn join_tokens(
        &self,
        consistency: Consistency,
        deadline: Instant,
    ) -> Result<(u64, Vec<KeptToken>), Failure> {
        let view = self.view(consistency, deadline).await?;
        let kept = node::tokens(&view)?.into_iter().map(|(id, token)| KeptToken { id, token }).collect();
        Ok((view.revision(), kept))
    }

    /// Revokes a join token.
    ///
    /// # Errors
    /// [`Rejection::NotFound`] if there is no such token.
    pub async fn revoke_join_token(&self, id: JoinTokenId, request: &Request) -> Result<u64, Failure> {
        Ok(self.execute_node_command(NodeCommand::RevokeToken { token: id }, request).await?.revision)
    }

    /// Makes the leader change the membership.
    ///
    /// # Errors
    /// [`Failure::Endangers`] with the reason and the remedy; or if the change is not possible now.
    pub async fn change_members(&self, change: Change, deadline: Instant) -> Result<Changed, Failure> {
        match change {
            Change::Promote { .. }
            | Change::Demote { .. }
            | Change::Remove { .. }
            | Change::Replace { .. } => {
                self.needs_level(OPERATIONS, deadline).await?;
            }
            Change::StepDown { to: None } => return self.replace_leader(deadline).await,
            Change::StepDown { to: Some(_) } => {}
        }
        let mut may_have_begun = false;
        let changed = self.try_to_change(change, deadline, &mut may_have_begun).await;
        let changed =
            changed.map_err(|failure| if may_have_begun { after_a_try(failure) } else { failure })?;

        if let Some(removed) = gives_up(change) {
            let unconfirmed = self.enforce_roster(Some(removed), deadline).await;
            // The members reject a removed node before they can respond to it.
            if !unconfirmed.is_empty() && removed != self.own_number() {
                tracing::warn!(
                    removed,
                    ?unconfirmed,
                    "members accept a removed node until they have caught up"
                );
            }
        }
        Ok(changed)
    }

    /// Makes the present leader step down. Unlike other changes, this is not sent to the next one, which would step down too.
    async fn replace_leader(&self, deadline: Instant) -> Result<Changed, Failure> {
        let find_leader = || self.cluster.status().leader.map(|leader| leader.node);
        self.view(Consistency::Linearizable, deadline).await?;
        let leader = find_leader().ok_or(Unavailable::NoLeader)?;

        let request = NodeRequest::Change(Change::StepDown { to: None });
        match self.ask_node(Some(leader), &request, deadline).await {
            Ok(NodeResponse::Changed(changed)) => Ok(changed),
            _ if find_leader().is_some_and(|now| now != leader) => Ok(self.standing(true)),
            Ok(other) => Err(super::requests::refusal(other)),
            Err(failure) => Err(failure),
        }
    }

    /// Sends the change until a leader has executed it. `may_have_begun` becomes true if a leader may have begun it without
    /// saying so.
    async fn try_to_change(
        &self,
        change: Change,
        deadline: Instant,
        may_have_begun: &mut bool,
    ) -> Result<Changed, Failure> {
        loop {
            let answer = self.ask_node_once(None, &NodeRequest::Change(change), deadline).await;
            if let Some(changed) = self.own_end(change) {
                return Ok(changed);
            }
            let is_time = Instant::now() + PAUSE < deadline;
            *may_have_begun |= matches!(answer, Ok((_, true)));
            let changed = match answer {
                Ok((NodeResponse::Changed(changed), _)) => changed,
                // The leader may have just handed over, which it does when it is the node to remove. Each change can be sent
                // again.
                Ok((NodeResponse::NotNow { .. }, _)) if is_time => {
                    *may_have_begun = true;
                    tokio::time::sleep(PAUSE).await;
                    continue;
                }
                // The other nodes close the connections of a node that they removed, also the one with the response. They give
                // the reason when the node connects again.
                Err(Failure::Unavailable(no)) if is_time && gives_up(change) == Some(self.own_number()) => {
                    *may_have_begun |= no.is_outcome_unknown();
                    tokio::time::sleep(PAUSE).await;
                    continue;
                }
                Ok((other, _)) => return Err(super::requests::refusal(other)),
                Err(failure) => return Err(failure),
            };
            match another_leads(change, changed) {
                // The last leader finds nothing left to do if an earlier one has done it.
                None => return Ok(Changed { is_changed: changed.is_changed || *may_have_begun, ..changed }),
                // Another node became the leader first. The next try asks it to hand over.
                Some(_) if is_time => {
                    *may_have_begun = true;
                    tokio::time::sleep(PAUSE).await;
                }
                Some(reason) => return Err(Failure::Endangers(reason)),
            }
        }
    }

    /// The state of the cluster after this change has removed this node, once the others refuse it. This node may never receive
    /// the entry that removed it.
    fn own_end(&self, change: Change) -> Option<Changed> {
        let own = self.own_number();
        let status = self.cluster.status();
        // A refusal because of a revoked certificate does not count.
        let is_removed = status.refused == Some(Refused::removal(NodeId(own)));
        if gives_up(change) != Some(own) || !is_removed {
            return None;
        }
        let left = status.members.iter().filter(|member| member.is_voter && member.node.0 != own).count();
        let leader = status.leader.map(|leader| leader.node.0).filter(|leader| *leader != own);
        Some(Changed {
            is_changed: true,
            voters: count(left),
            tolerance: count(left.saturating_sub(1) / 2),
            leader: leader.unwrap_or(0),
        })
    }

    fn own_number(&self) -> u64 {
        self.cluster.identity().node.0
    }

    /// The members as the leader sees them, or `None` if the leader does not answer.
    pub async fn seen_members(&self, deadline: Instant) -> Option<Vec<Seen>> {
        match self.ask_node(None, &NodeRequest::Members, deadline).await {
            Ok(NodeResponse::Members(seen)) => Some(seen),
            Ok(_) | Err(_) => None,
        }
    }

    /// The state of the cluster without a node. Changes nothing.
    ///
    /// # Errors
    /// [`Failure::Endangers`] with the reason why the node cannot be removed; or if the leader cannot answer now.
    pub async fn preview_removal(&self, node: u64, deadline: Instant) -> Result<Changed, Failure> {
        let response = self.ask_node(None, &NodeRequest::PreviewRemoval { node }, deadline).await?;
        if let NodeResponse::Changed(changed) = response {
            Ok(changed)
        } else {
            Err(super::requests::refusal(response))
        }
    }

    /// Like [`App::preview_removal`], on the leader.
    pub(super) async fn foresee_removal(&self, node: u64, deadline: Instant) -> Result<Changed, Failure> {
        self.must_be_member(node)?;
        let resulting = self.cluster.preview(MembershipChange::Remove(NodeId(node))).await?;
        self.must_not_take_files(node, None, false, deadline).await?;
        let (voters, tolerance) = (count(resulting.voters.len()), count(resulting.tolerance));
        Ok(Changed { voters, tolerance, ..self.standing(true) })
    }

    /// Executes a change, on the leader.
    pub(super) async fn execute_change(&self, change: Change, request: &Request) -> Result<Changed, Failure> {
        // One change at a time, so that the result of a check is still true when the change is made.
        let _only_one = self.changing.lock().await;
        let is_changed = match change {
            Change::Promote { node } => {
                let number = NodeNumber(node);
                self.check_promotion(node, request.deadline).await?;
                let done = self
                    .execute_node_command(
                        NodeCommand::SetRole { node: number, role: MemberRole::Voter },
                        request,
                    )
                    .await?;
                let was_voter = self.is_voter(node);
                self.cluster.promote(NodeId(node)).await?;
                !was_voter || done.reply == crate::domain::Reply::Changed(true)
            }
            Change::Demote { node } => {
                let number = NodeNumber(node);
                self.cluster.preview(MembershipChange::Demote(NodeId(node))).await?;
                let was_voter = self.is_voter(node);
                if was_voter {
                    self.must_not_take_files(node, None, false, request.deadline).await?;
                }
                let command = NodeCommand::SetRole { node: number, role: MemberRole::Learner };
                let done = self.execute_node_command(command, request).await?;
                self.cluster.demote(NodeId(node)).await?;
                was_voter || done.reply == crate::domain::Reply::Changed(true)
            }
            Change::Remove { node } => self.give_up(node, false, request).await?,
            Change::Replace { old, new } => {
                self.must_be_member(old)?;
                self.must_be_member(new)?;
                if old == new {
                    return Err(Failure::Endangers("a node cannot replace itself".to_owned()));
                }
                self.must_not_take_files(old, Some(new), false, request.deadline).await?;
                if !self.is_voter(new) {
                    let promote = NodeCommand::SetRole { node: NodeNumber(new), role: MemberRole::Voter };
                    self.check_promotion(new, request.deadline).await?;
                    self.execute_node_command(promote, &request.step(1)).await?;
                    self.cluster.promote(NodeId(new)).await?;
                }
                self.give_up(old, false, &request.step(2)).await?
            }
            // A transfer to this node itself would start an election, which another node may win.
            Change::StepDown { to: Some(to) }
                if to == self.cluster.identity().node.0 && self.cluster.is_leader() =>
            {
                // A new leader knows the fault tolerance only after this.
                self.cluster.preview(MembershipChange::Promote(NodeId(to))).await?;
                false
            }
            Change::StepDown { to } => {
                self.hand_over_sending(request.deadline.min(Instant::now() + HAND_OVER)).await;
                self.cluster.transfer_leader(to.map(NodeId), request.deadline).await?;
                true
            }
        };
        Ok(self.standing(is_changed))
    }

    /// Raft knows only which entries a learner has stored. After a snapshot, applying them can take minutes, in which the node
    /// accepts new entries slowly, and could not serve as the leader. Raft does not know the archived audit records either.
    ///
    /// The caller holds `changing` until the promotion, so that no more records are archived meanwhile.
    pub(super) async fn check_promotion(&self, node: u64, deadline: Instant) -> Result<(), Failure> {
        self.cluster.preview(MembershipChange::Promote(NodeId(node))).await?;
        if self.is_voter(node) {
            return Ok(());
        }

        let applied_here = self.cluster.status().applied.map_or(0, |position| position.index);
        let response = self.ask_node(Some(NodeId(node)), &NodeRequest::Report, deadline).await?;
        let NodeResponse::Report(report) = response else { return Err(super::requests::refusal(response)) };
        check_backlog(node, applied_here.saturating_sub(report.applied))?;

        self.check_copies_for_promotion(node, deadline).await
    }

    /// Removes a node permanently: records the removal, and then changes the membership. Each node then fences the removed one.
    /// A silent node that `may_return` stays a member while others could need its files.
    async fn give_up(&self, node: u64, may_return: bool, request: &Request) -> Result<bool, Failure> {
        let id = NodeId(node);
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let known = node::find(&view, NodeNumber(node))?;
        let is_member = self.cluster.status().members.iter().any(|member| member.node == id);
        if known.is_none() && !is_member {
            return Err(Rejection::NotFound(Noun::Node).into());
        }
        self.cluster.preview(MembershipChange::Remove(id)).await?;
        // A node that is recorded as removed needs no check: only the change of the membership is missing.
        if known.as_ref().is_none_or(|row| !row.value.is_removed()) {
            self.must_not_take_files(node, None, may_return, request.deadline).await?;
        }
        if id == self.cluster.identity().node {
            // The next leader removes this node: the caller tries again, and if not, the keeper does it.
            self.hand_over_sending(request.deadline.min(Instant::now() + HAND_OVER)).await;
            self.cluster.transfer_leader(None, request.deadline).await?;
            return Err(Unavailable::NotLeader { leader: None }.into());
        }
        if known.is_none() {
            let role = MemberRole::Voter;
            self.execute_node_command(
                NodeCommand::Register { node: NodeNumber(node), role },
                &request.step(3),
            )
            .await?;
        }
        let done = self
            .execute_node_command(NodeCommand::Remove { node: NodeNumber(node) }, &request.step(4))
            .await?;
        self.cluster.remove(id).await?;
        Ok(is_member || done.reply == crate::domain::Reply::Changed(true))
    }

    /// Removes a node that is recorded as removed, or that a new node replaces; on the leader.
    pub(super) async fn remove_by_itself(
        &self,
        node: u64,
        may_return: bool,
        request: &Request,
    ) -> Result<(), Failure> {
        let _only_one = self.changing.lock().await;
        self.give_up(node, may_return, request).await.map(drop)
    }

    fn must_be_member(&self, node: u64) -> Result<(), Failure> {
        let status = self.cluster.status();
        if status.members.iter().any(|member| member.node.0 == node) {
            return Ok(());
        }
        let ids: Vec<String> = status.members.iter().map(|member| member.node.to_string()).collect();
        Err(Failure::Endangers(format!("node {node} is not a member; the members are {}", ids.join(", "))))
    }

    pub(super) fn is_voter(&self, node: u64) -> bool {
        self.cluster.status().members.iter().any(|member| member.node.0 == node && member.is_voter)
    }

    fn standing(&self, is_changed: bool) -> Changed {
        let status = self.cluster.status();
        let voters = status.members.iter().filter(|member| member.is_voter).count();
        Changed {
            is_changed,
            voters: count(voters),
            tolerance: count(status.tolerance.unwrap_or(status.can_lose)),
            leader: status.leader.map_or(0, |leader| leader.node.0),
        }
    }

    /// The members as this node sees them, which is the leader.
    pub(super) fn members_seen_here(&self) -> Vec<Seen> {
        let millis = |span: std::time::Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        let members = self.cluster.status().members.into_iter();
        members
            .map(|member| Seen {
                node: member.node.0,
                is_voter: member.is_voter,
                lag: member.lag,
                contact_ms: member.last_contact.map(millis),
                is_healthy: member.is_healthy,
            })
            .collect()
    }
}

impl Seen {
    /// The zones of the members, with their health as the leader sees it.
    pub fn zones(seen: &[Self], status: &Status) -> Zones {
        status.zones(|member| {
            seen.iter().any(|seen| seen.node == member.node.0 && seen.is_healthy == Some(true))
        })
    }
}

/// Rejects the promotion of a node that has so many entries to apply.
fn check_backlog(node: u64, entries: u64) -> Result<(), Failure> {
    // About as many as arrive during a promotion.
    const MOST_ENTRIES: u64 = 100;
    if entries > MOST_ENTRIES {
        return Err(Failure::Endangers(format!(
            "node {node} has yet to apply {entries} log entries: as a voter it would delay commits. Try again when it \
             has caught up"
        )));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_a_try_that_may_have_begun_nothing_reads_as_if_nothing_was_done() {
        let unknown = Failure::Unavailable(Unavailable::Timeout { outcome_unknown: true });
        for refusal in [Unavailable::NoLeader, Unavailable::Stopping, Unavailable::Overloaded] {
            assert_eq!(after_a_try(refusal.into()), unknown);
        }
        assert_eq!(after_a_try(Failure::Busy { retry_after: PAUSE }), unknown);
        let refused = after_a_try(Failure::Endangers("node 3 is not a member".to_owned())).to_string();
        assert!(refused.starts_with("node 3 is not a member. An earlier attempt may have"), "{refused}");
    }
}
