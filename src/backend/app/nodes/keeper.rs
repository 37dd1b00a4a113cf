//! Maintains the members automatically. Every node fences removed members and renews its certificate; the leader promotes nodes
//! that have caught up, and removes nodes that were given up.
//!
//! # Why a loop, and not a chain of steps
//! Each round compares the rows with Raft's membership, and does the first step that is missing. So if a leader dies between
//! two steps, the next leader finishes them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::Progress;
use conclave_cluster::{LogTime, MemberStatus, NodeId, Status};
use futures_util::future;
use tokio::sync::watch;
use tokio::time::Instant;

use super::{App, Failure};
use crate::domain::level;
use crate::domain::node::{self, MemberRole, Node, NodeCommand, NodeNumber};

/// The state of the keeper between two rounds. Another leader does not need it.
#[derive(Default)]
struct Memory {
    /// Since when each member has been caught up.
    fit: BTreeMap<NodeId, Instant>,
    /// Since when each member has been silent.
    silent: BTreeMap<NodeId, Instant>,
    /// When to check a refused promotion again.
    retry_at: BTreeMap<NodeId, Instant>,
    /// When this node last tried to renew its certificate.
    renewal: Option<Instant>,
    /// When it last succeeded.
    renewed: Option<LogTime>,
}

impl App {
    /// Maintains the members until the future is dropped.
    pub async fn keep_nodes(self: Arc<Self>) {
        // At the same time, because the second may need a leader, and there may be none while the nodes do not know each
        // other's new certificates.
        let ((), ()) = future::join(self.follow_roster(), self.keep_members()).await;
    }

    async fn follow_roster(&self) {
        let mut progress = self.cluster.progress();
        loop {
            self.cluster.follow_roster();
            if !has_next_round(&mut progress).await {
                return;
            }
        }
    }

    async fn keep_members(&self) {
        let mut memory = Memory::default();
        let mut progress = self.cluster.progress();
        loop {
            if let Err(failure) = self.keep_node(&mut memory).await {
                tracing::debug!(%failure, "membership maintenance failed");
            }
            if !has_next_round(&mut progress).await {
                return;
            }
        }
    }

    /// Maintains this node and, on the leader, all members. Neither part waits for the other to succeed.
    async fn keep_node(&self, memory: &mut Memory) -> Result<(), Failure> {
        // All steps below write rows that the first release does not know.
        if !self.is_open() || self.level()? < level::OPERATIONS {
            return Ok(());
        }
        let own = self.keep_own(memory).await;
        if !self.cluster.is_leader() {
            let Memory { renewal, renewed, .. } = *memory;
            *memory = Memory { renewal, renewed, ..Memory::default() };
            return own;
        }
        self.lead(memory).await.and(own)
    }

    async fn keep_own(&self, memory: &mut Memory) -> Result<(), Failure> {
        self.keep_certificate(memory).await?;
        self.install_authority(&Self::own_request(STEP_TIMEOUT)).await?;
        self.record_certificate().await
    }

    /// Checks the certificate in each round, because it may be valid for only a minute. Tries to renew it only from time to
    /// time.
    async fn keep_certificate(&self, memory: &mut Memory) -> Result<(), Failure> {
        let now = Instant::now();
        let has_just_tried = memory.renewal.is_some_and(|last| now.duration_since(last) < RENEWAL_PAUSE);
        if has_just_tried || !self.has_compared_clocks() || !self.wants_certificate(memory.renewed) {
            return Ok(());
        }
        memory.renewal = Some(now);
        self.rotate_certificate(now + STEP_TIMEOUT).await?;
        memory.renewed = Some(self.cluster.wall_time());
        Ok(())
    }

    /// One round of the leader, with at most one change of the membership.
    async fn lead(&self, memory: &mut Memory) -> Result<(), Failure> {
        let status = self.cluster.status();
        memory.look(&status, |node| self.cluster.caught_up(node).unwrap_or(false));
        let rows: BTreeMap<u64, Node> = node::list(&self.cluster.view())?
            .into_iter()
            .map(|(NodeNumber(number), node)| (number, node))
            .collect();
        let mut hindrance = Ok(());
        for member in &status.members {
            match self.see_to(member, &status, &rows, memory).await {
                Ok(false) => {}
                Ok(true) => return Ok(()),
                // The next member may make this change possible, for example by becoming a voter.
                Err(failure) => hindrance = Err(failure),
            }
        }
        self.remove_the_dead(&status, memory).await.and(hindrance)
    }

    /// Does the first step that is missing for a member, and returns whether there was one.
    async fn see_to(
        &self,
        member: &MemberStatus,
        status: &Status,
        rows: &BTreeMap<u64, Node>,
        memory: &mut Memory,
    ) -> Result<bool, Failure> {
        let request = Self::own_request(STEP_TIMEOUT);
        let Some(row) = rows.get(&member.node.0) else {
            // A member without a row has joined without an admission, as all did in older releases, and is a voter.
            let command = NodeCommand::Register { node: NodeNumber(member.node.0), role: MemberRole::Voter };
            self.execute_node_command(command, &request).await?;
            return Ok(true);
        };
        if row.is_removed() {
            tracing::info!(node = member.node.0, "a removed node is still a member: removing it");
            return self.remove_by_itself(member.node.0, false, &request).await.map(|()| true);
        }
        if self.set_vote(member, row, memory).await? {
            return Ok(true);
        }
        let replaced = row.replaces.filter(|_| member.is_voter);
        let is_there = |old: &NodeNumber| {
            rows.get(&old.0).is_none_or(|row| !row.is_removed())
                && status.members.iter().any(|other| other.node.0 == old.0)
        };
        let Some(old) = replaced.filter(is_there) else { return Ok(false) };
        let silent = memory.silent.get(&NodeId(old.0));
        let may_return = silent.is_none_or(|since| since.elapsed() < GONE_AFTER);
        self.remove_by_itself(old.0, may_return, &request).await?;
        tracing::info!(
            node = member.node.0,
            old = old.0,
            "the new node is a voter, and the node that it replaces is removed"
        );
        Ok(true)
    }

    /// Promotes or demotes a member if the rows and the membership differ, and returns whether it did.
    async fn set_vote(
        &self,
        member: &MemberStatus,
        row: &Node,
        memory: &mut Memory,
    ) -> Result<bool, Failure> {
        match (row.role, member.is_voter) {
            (MemberRole::Voter, false) => {
                let Some(fit_since) = memory.fit.get(&member.node).copied() else { return Ok(false) };
                let is_paused = memory.retry_at.get(&member.node).is_some_and(|at| Instant::now() < *at);
                if is_paused || fit_since.elapsed() < self.settings.nodes.promote_after {
                    return Ok(false);
                }

                let _only_one = self.changing.lock().await;
                if let Err(failure) = self.check_promotion(member.node.0, Instant::now() + STEP_TIMEOUT).await
                {
                    // The check asks every member, and no audit records are archived meanwhile. So a long wait has few checks.
                    let pause = (fit_since.elapsed() / 4).min(MAX_PROMOTION_PAUSE);
                    memory.retry_at.insert(member.node, Instant::now() + pause);
                    return Err(failure);
                }

                let after = self.cluster.promote(member.node).await?;
                let (voters, tolerance) = (after.voters.len(), after.tolerance);
                tracing::info!(
                    node = member.node.0,
                    voters,
                    tolerance,
                    "the node has caught up and is now a voter"
                );
                Ok(true)
            }
            (MemberRole::Learner, true) => {
                let _only_one = self.changing.lock().await;
                self.cluster.demote(member.node).await?;
                tracing::info!(node = member.node.0, "the node is no longer a voter");
                Ok(true)
            }
            (MemberRole::Voter, true) | (MemberRole::Learner, false) => Ok(false),
        }
    }

    /// Removes members that have been silent for too long, if the settings allow it.
    async fn remove_the_dead(&self, status: &Status, memory: &Memory) -> Result<(), Failure> {
        let Some(remove_dead_after) = self.settings.nodes.remove_dead_after else { return Ok(()) };
        let voters = status.members.iter().filter(|member| member.is_voter).count();
        for member in &status.members {
            let is_dead =
                memory.silent.get(&member.node).is_some_and(|since| since.elapsed() >= remove_dead_after);
            if !is_dead || (member.is_voter && voters <= self.settings.nodes.min_voters) {
                continue;
            }
            tracing::warn!(
                node = member.node.0,
                ?remove_dead_after,
                "the node was unreachable for too long: removing it"
            );
            return self.remove_by_itself(member.node.0, false, &Self::own_request(STEP_TIMEOUT)).await;
        }
        Ok(())
    }
}

/// Waits for the next round; `false` when the cluster has stopped.
async fn has_next_round(progress: &mut watch::Receiver<Progress>) -> bool {
    // A command admits or removes a node, but the health of a node changes only with time.
    let changed = tokio::time::timeout(ROUND, progress.changed()).await;
    if changed.is_ok_and(|changed| changed.is_err()) {
        return false;
    }
    tokio::time::sleep(PAUSE).await;
    true
}

impl Memory {
    /// Records the current state of the members. A new leader begins without records, so all members have time to answer it.
    fn look(&mut self, status: &Status, is_fit: impl Fn(NodeId) -> bool) {
        let now = Instant::now();
        let members: BTreeSet<NodeId> = status.members.iter().map(|member| member.node).collect();
        self.fit.retain(|node, _| members.contains(node));
        self.silent.retain(|node, _| members.contains(node));
        self.retry_at.retain(|node, _| members.contains(node));
        for member in &status.members {
            if is_fit(member.node) {
                self.fit.entry(member.node).or_insert(now);
            } else {
                self.fit.remove(&member.node);
            }
            if member.is_healthy == Some(false) {
                self.silent.entry(member.node).or_insert(now);
            } else {
                self.silent.remove(&member.node);
            }
        }
    }
}

/// The pause between two rounds while nothing happens.
const ROUND: Duration = Duration::from_millis(500);
/// The minimum pause between two rounds.
const PAUSE: Duration = Duration::from_millis(100);
/// The timeout of one step.
const STEP_TIMEOUT: Duration = Duration::from_secs(5);
/// The longest pause after a refused promotion.
const MAX_PROMOTION_PAUSE: Duration = Duration::from_secs(5);
/// A replaced node that has been silent for this time will not return with its files.
const GONE_AFTER: Duration = Duration::from_hours(1);
/// The pause between two tries to renew a certificate: short enough for one that is valid for a minute.
const RENEWAL_PAUSE: Duration = Duration::from_secs(5);
