//! Upgrades node by node: tracks the program of each member, and raises the cluster's feature level when all support the next
//! one.
//!
//! # Why the leader asks twice before the level rises
//! Every member may run a program that supports a level, but a node may be stopped right after its response and start again
//! with its old program, which would misread the entries in its log. So each member is asked to promise, on its disk, that no
//! program without support for the level starts there again (`Cluster::require_level`), and the level rises when all have
//! promised. The leader asks for the promise only when all run such a program, because it ends the time in which a node can go
//! back.
//!
//! # Why the leader asks again and again
//! Only the leader knows all members, and no node has to report that it came back with another program. A member that has
//! promised may be down: the promise stays valid. A member that has not promised delays the level until it responds, or an
//! operator removes it. If the level cannot rise any further, the leader asks nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use conclave_cluster::{NodeId, Unavailable};
use futures_util::future::join_all;
use tokio::time::Instant;

use super::nodes::messages::{NodeRequest, NodeResponse};
use super::{App, Failure, Request};
use crate::domain::level::{self, FIRST, LEVEL, RELEASE};
use crate::domain::{AccountId, Action, Actor, Command, Origin};
use crate::replica::Consistency;

/// The program of a member, as far as this node knows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Program {
    pub node: u64,
    /// Its release; `None` if the program is too old to report it, or if it is not known.
    pub release: Option<String>,
    /// The newest level that it supports: 1 if the program is too old to report it; `None` if it is not known.
    pub level: Option<u32>,
    /// How long ago the member reported this.
    pub age: Option<Duration>,
}

impl Program {
    fn knows(&self, level: u32) -> bool {
        self.level.is_some_and(|known| known >= level)
    }
}

impl std::fmt::Display for Program {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { node, release, level, .. } = self;
        match (release, level) {
            (Some(release), _) => write!(f, "node {node} runs {release}"),
            (None, Some(_)) => write!(f, "node {node} runs an earlier release"),
            (None, None) => write!(f, "node {node} does not report its version"),
        }
    }
}

/// What the members have reported.
#[derive(Debug, Default)]
pub(super) struct Programs {
    said: Mutex<BTreeMap<NodeId, MemberVersion>>,
}

#[derive(Clone, Debug)]
struct MemberVersion {
    at: Instant,
    release: Option<String>,
    level: u32,
    promised: u32,
}

impl Programs {
    fn said(&self) -> MutexGuard<'_, BTreeMap<NodeId, MemberVersion>> {
        self.said.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn forget_others(&self, members: &BTreeSet<NodeId>) {
        self.said().retain(|node, _| members.contains(node));
    }

    fn described(&self, node: NodeId, release: Option<String>, level: u32) {
        let mut said = self.said();
        let promised = said.get(&node).map_or(FIRST, |said| said.promised);
        said.insert(node, MemberVersion { at: Instant::now(), release, level, promised });
    }

    fn promised(&self, node: NodeId, level: u32) {
        if let Some(said) = self.said().get_mut(&node) {
            said.promised = said.promised.max(level);
        }
    }

    fn have_all_promised(&self, members: &BTreeSet<NodeId>, level: u32) -> bool {
        let said = self.said();
        members.iter().all(|node| said.get(node).is_some_and(|said| said.promised >= level))
    }

    fn are_younger_than(&self, age: Duration, members: &BTreeSet<NodeId>) -> bool {
        let said = self.said();
        members.iter().all(|node| said.get(node).is_some_and(|said| said.at.elapsed() < age))
    }

    fn of(&self, node: NodeId) -> Program {
        let said = self.said().get(&node).cloned();
        Program {
            node: node.0,
            level: said.as_ref().map(|said| said.level),
            age: said.as_ref().map(|said| said.at.elapsed()),
            release: said.and_then(|said| said.release),
        }
    }
}

impl App {
    /// The cluster's feature level, as this node knows it: the actual level may be higher, but never lower.
    ///
    /// # Errors
    /// If the row is damaged.
    pub fn level(&self) -> Result<u32, Failure> {
        Ok(level::of(&self.cluster.view())?)
    }

    /// The program of each member, in the order of their ids. All members are asked, for at most a second; if one does not
    /// respond, its last response to this node counts.
    pub async fn descriptions(&self, deadline: Instant) -> Vec<Program> {
        let members = self.member_ids();
        self.programs.forget_others(&members);
        let until = deadline.min(Instant::now() + ANSWER);
        join_all(members.iter().map(|node| self.describe(*node, until))).await;
        members.iter().map(|node| self.programs.of(*node)).collect()
    }

    /// Raises the level whenever possible, on the leader, until the future is dropped.
    pub async fn keep_level(self: Arc<Self>) {
        let mut waits_for = String::new();
        loop {
            if self.cluster.is_leader() && self.is_open() {
                match self.raise_level(Instant::now() + ROUND_TIMEOUT).await {
                    Ok(None) => {}
                    Ok(Some(behind)) if behind == waits_for => {}
                    Ok(Some(behind)) => {
                        tracing::info!(
                            known = LEVEL,
                            "the cluster's feature level cannot rise yet: {behind}"
                        );
                        waits_for = behind;
                    }
                    Err(failure) => tracing::debug!(%failure, "the cluster's feature level cannot rise yet"),
                }
            }
            tokio::time::sleep(ROUND).await;
        }
    }

    /// Raises the level as far as all members support it, and names the members that do not support that of this program.
    pub(super) async fn raise_level(&self, deadline: Instant) -> Result<Option<String>, Failure> {
        if self.level()? >= LEVEL {
            return Ok(None);
        }
        let now = level::of(&self.view(Consistency::Linearizable, deadline).await?)?;
        let programs = self.descriptions(deadline).await;
        let to = programs.iter().map(|program| program.level.unwrap_or(FIRST)).fold(LEVEL, u32::min);
        if to <= now {
            return Ok(in_the_way(&programs, LEVEL));
        }
        let members = self.member_ids();
        let until = deadline.min(Instant::now() + ANSWER);
        join_all(members.iter().map(|node| self.ask_promise(*node, to, until))).await;
        // A node that joined in the meantime has not promised either.
        if !self.programs.have_all_promised(&self.member_ids(), to) {
            return Ok(Some("not every node has confirmed the new feature level".to_owned()));
        }
        let request = Request::once(deadline, Origin::default());
        self.execute_as_system_for(AccountId::CLUSTER, Action::RaiseLevel { to }, &request).await?;
        tracing::info!(level = to, "the cluster's feature level has risen: all members support it");
        Ok(in_the_way(&programs, LEVEL))
    }

    /// Refuses a step that needs a higher level than the cluster has, and names the members that are behind. For a step that
    /// can only end in a command of that level, so that it fails before any other work is done.
    pub async fn needs_level(&self, needed: u32, deadline: Instant) -> Result<(), Failure> {
        if needed <= self.level()? {
            return Ok(());
        }
        // This node may be behind.
        if needed <= level::of(&self.view(Consistency::Linearizable, deadline).await?)? {
            return Ok(());
        }
        let members = self.member_ids();
        let programs = if self.programs.are_younger_than(FRESH, &members) {
            members.iter().map(|node| self.programs.of(*node)).collect()
        } else {
            self.descriptions(deadline.min(Instant::now() + ANSWER)).await
        };
        Err(Failure::Upgrading(match in_the_way(&programs, needed) {
            Some(behind) => {
                format!("{behind}, which does not know this; retry when all nodes are upgraded")
            }
            None => "all nodes run the new release by now; retry in a few seconds".to_owned(),
        }))
    }

    /// The address that goes with the command. Nodes of a release without access policies cannot decode one.
    pub(super) async fn address_to_send(
        &self,
        command: &Command,
        request: &Request,
    ) -> Result<Option<IpAddr>, Failure> {
        if request.address.is_none() || self.level()? >= level::ACCESS_POLICIES {
            return Ok(request.address);
        }
        if !matches!(command.by, Actor::SignedIn { .. }) {
            return Ok(None);
        }

        // Such a write follows no read, so this node may be behind. A policy would then deny it for its unknown address.
        let current = level::of(&self.view(Consistency::Linearizable, request.deadline).await?)?;
        Ok(request.address.filter(|_| current >= level::ACCESS_POLICIES))
    }

    /// The response to a node that asks for this node's program.
    pub(super) fn described() -> NodeResponse {
        NodeResponse::Described { release: RELEASE.to_owned(), level: LEVEL }
    }

    /// Promises that no program without support for `level` starts on this node's data again.
    pub(super) async fn promise(&self, level: u32) -> Result<NodeResponse, Failure> {
        if level > LEVEL {
            return Err(Failure::Endangers(format!("{RELEASE} does not support feature level {level}")));
        }
        let cluster = self.cluster.clone();
        let written = tokio::task::spawn_blocking(move || cluster.require_level(level)).await;
        match written {
            Ok(Ok(())) => Ok(NodeResponse::Promised { level }),
            Ok(Err(error)) => {
                tracing::error!(%error, "cannot store the promised feature level");
                Err(Failure::Internal("cannot store the promised feature level"))
            }
            Err(_) => Err(Failure::Internal("confirming the feature level panicked")),
        }
    }

    async fn describe(&self, node: NodeId, deadline: Instant) {
        match self.ask_node(Some(node), &NodeRequest::Describe, deadline).await {
            Ok(NodeResponse::Described { release, level }) => {
                self.programs.described(node, Some(release), level);
            }
            // A program that cannot read the request responds like this. If it is a new one that is overloaded, the level rises
            // a little later.
            Ok(NodeResponse::Refused { .. }) | Err(Failure::Unavailable(Unavailable::Overloaded)) => {
                self.programs.described(node, None, FIRST);
            }
            Ok(other) => tracing::debug!(%node, ?other, "a node did not report its version"),
            Err(failure) => tracing::debug!(%node, %failure, "a node did not report its version"),
        }
    }

    async fn ask_promise(&self, node: NodeId, level: u32, deadline: Instant) {
        match self.ask_node(Some(node), &NodeRequest::Promise { level }, deadline).await {
            Ok(NodeResponse::Promised { level }) => self.programs.promised(node, level),
            Ok(other) => tracing::warn!(%node, ?other, "a node did not confirm the feature level"),
            Err(failure) => tracing::debug!(%node, %failure, "a node did not confirm the feature level"),
        }
    }

    fn member_ids(&self) -> BTreeSet<NodeId> {
        self.cluster.status().members.iter().map(|member| member.node).collect()
    }
}

/// The first few members that do not support `level`.
fn in_the_way(programs: &[Program], level: u32) -> Option<String> {
    let behind: Vec<String> = programs
        .iter()
        .filter(|program| !program.knows(level))
        .map(ToString::to_string)
        .take(NAMED)
        .collect();
    (!behind.is_empty()).then(|| behind.join(", "))
}

/// The time between two checks of the members' programs.
const ROUND: Duration = Duration::from_secs(3);
/// The timeout of one check.
const ROUND_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout for the response of a member.
const ANSWER: Duration = Duration::from_secs(1);
/// Reports that are younger than this are not requested again for a refusal.
const FRESH: Duration = Duration::from_secs(2);
/// The maximum number of nodes that a refusal names.
const NAMED: usize = 3;

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(nodes: &[u64]) -> BTreeSet<NodeId> {
        nodes.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn a_promise_outlasts_later_answers_but_not_the_member() {
        let programs = Programs::default();
        for node in [1, 2] {
            programs.described(NodeId(node), Some("0.2.0".to_owned()), 2);
        }
        programs.promised(NodeId(1), 2);
        assert!(!programs.have_all_promised(&ids(&[1, 2]), 2));
        programs.promised(NodeId(2), 2);
        programs.described(NodeId(2), None, 1);
        assert!(programs.have_all_promised(&ids(&[1, 2]), 2));
        assert!(!programs.have_all_promised(&ids(&[1, 2, 3]), 2), "one that joined meanwhile");
        assert!(!programs.have_all_promised(&ids(&[1, 2]), 3));
        programs.forget_others(&ids(&[1]));
        assert!(!programs.have_all_promised(&ids(&[1, 2]), 2));
    }

    #[test]
    fn who_is_in_the_way_is_named() {
        let programs = Programs::default();
        programs.described(NodeId(1), Some("0.2.0".to_owned()), 2);
        programs.described(NodeId(2), None, 1);
        let all: Vec<Program> = ids(&[1, 2, 3]).into_iter().map(|node| programs.of(node)).collect();
        assert_eq!(in_the_way(&all[..1], 2), None);
        let behind = "node 2 runs an earlier release, node 3 does not report its version";
        assert_eq!(in_the_way(&all, 2).as_deref(), Some(behind));
        assert_eq!(in_the_way(&all[..1], 3).as_deref(), Some("node 1 runs 0.2.0"));
        // An unknown program counts like an old one.
        assert_eq!(in_the_way(&all[2..], 1).as_deref(), Some("node 3 does not report its version"));
    }
}
