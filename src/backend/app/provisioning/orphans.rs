//! Deactivates the orphaned accounts that an administrator has selected.
//!
//! # Why in the update lane
//! No leaver waits for them there, and no account is linked to an allowed user while it is being deactivated.

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use conclave_scim::outbound::Error;
use sha2::{Digest, Sha256};
use tokio::time::{Duration, Instant};
use uuid::Uuid;

use super::agenda::Agenda;
use super::deactivate::{STILL_ACTIVE, judge_deactivation};
use super::schedule::{Fingerprint, Priority, Retry};
use super::target::Target;
use super::worker::{Halt, Host, Scim, Worker};
use crate::app::mail::one_line;
use crate::domain::Rejection;
use crate::domain::provisioning::orphans::{self, OrphanResult};
use crate::domain::provisioning::{Fault, Finding, MAX_ENTRIES, Outcome, ProvisioningCommand};

/// After this time, the results are stored, and removals from groups get their turn.
const ROUND: Duration = Duration::from_millis(500);

impl Agenda {
    pub(super) fn schedule_orphans(&mut self, rows: &View) -> Result<(), Rejection> {
        for key in list_queued(&self.target, rows)?.into_keys() {
            self.orphans.push(key, Priority::Recent);
        }
        Ok(())
    }
}

impl<H: Host> Worker<H> {
    pub(super) async fn deactivate_orphans(&self, scim: &mut Scim<H>) -> Result<(), Halt> {
        let mut results = Vec::new();
        let mut sent = Box::pin(self.send_orphans(scim, &mut results)).await;

        if !results.is_empty() {
            let client = self.target.client.clone();
            let command = ProvisioningCommand::RecordOrphans { client, id: self.target.settings.id, results };
            sent = self.host.commit(self.target.account, command).await.map_err(Halt::from).and(sent);
        }
        if sent.is_err() {
            let rows = self.host.view();
            self.agenda.with(|agenda| agenda.schedule_orphans(&rows))?;
        }
        sent
    }

    async fn send_orphans(
        &self,
        scim: &mut Scim<H>,
        results: &mut Vec<(String, OrphanResult)>,
    ) -> Result<(), Halt> {
        let deadline = Instant::now() + ROUND;
        let fingerprint = Fingerprint::of(&self.target.revision);
        let mut queued: BTreeMap<Uuid, String> = BTreeMap::new();

        while results.len() < MAX_ENTRIES && Instant::now() < deadline {
            let Some(key) = self.agenda.with(|agenda| agenda.orphans.pop()) else { break };
            if self.agenda.with(|agenda| agenda.orphans.is_waiting(key, fingerprint)) {
                continue;
            }

            // More may have been queued during the round.
            if !queued.contains_key(&key) {
                queued = list_queued(&self.target, &self.current_rows()?)?;
            }
            let is_open = |remote_id: &String| results.iter().all(|(done, _)| done != remote_id);
            let Some(remote_id) = queued.get(&key).cloned().filter(is_open) else { continue };

            let sent = self.deactivate_orphan(scim, &key, &remote_id).await;
            let at = self.host.now();
            let result = match sent {
                Ok(Some(outcome)) => OrphanResult::Sent(Finding { outcome, at }),
                Ok(None) => OrphanResult::Skipped,
                Err(Halt::Remote(Error::NotFound)) => {
                    OrphanResult::Sent(Finding { outcome: Outcome::NoMatch, at })
                }
                Err(Halt::Remote(error)) if error.is_definite() => {
                    OrphanResult::Failed(Fault { detail: one_line(&error.to_string())?, at })
                }
                Err(Halt::Remote(error)) => {
                    self.agenda.with(|agenda| agenda.orphans.defer(key, Retry::after(&error), fingerprint));
                    continue;
                }
                Err(halt) => return Err(halt),
            };
            self.agenda.with(|agenda| agenda.orphans.settle(key));
            results.push((remote_id, result));
        }
        Ok(())
    }

    /// `None` if the account is an allowed user's by now.
    async fn deactivate_orphan(
        &self,
        scim: &mut Scim<H>,
        key: &Uuid,
        remote_id: &str,
    ) -> Result<Option<Outcome>, Halt> {
        let target = &self.target;
        let was_active = match self.is_shown_active(scim, key, remote_id).await {
            Err(Halt::Remote(Error::Uncertain { .. })) => false,
            other => other?,
        };
        let is_orphan = orphans::is_orphan(
            &self.current_rows()?,
            target.account,
            (&target.client, target.settings.id),
            remote_id,
        )?;
        if !is_orphan {
            return Ok(None);
        }

        // A linked user may be back before the request arrives.
        if let Some(owner) = target.find_owner(&self.host.view(), remote_id)? {
            self.agenda.with(|agenda| agenda.check_user(owner));
        }
        let seen = self.observe(key, scim.deactivate_user(remote_id).await)?;

        // Nothing reads an orphaned account back later.
        match self.is_shown_active(scim, key, remote_id).await {
            Ok(true) => Err(Halt::rejected(STILL_ACTIVE)),
            Ok(false) => Ok(Some(judge_deactivation(seen, was_active))),
            Err(Halt::Remote(Error::Uncertain { .. })) => Ok(Some(Outcome::Accepted)),
            Err(halt) => Err(halt),
        }
    }

    async fn is_shown_active(&self, scim: &mut Scim<H>, key: &Uuid, remote_id: &str) -> Result<bool, Halt> {
        self.check_turn()?;
        match self.observe(key, scim.get_user(remote_id).await) {
            Err(Halt::Remote(Error::Rejected { .. } | Error::NotFound)) => Ok(false),
            other => Ok(other?.is_active()),
        }
    }
}

/// The remote IDs, by their keys in the schedule.
fn list_queued(target: &Target, rows: &View) -> Result<BTreeMap<Uuid, String>, Rejection> {
    let queued = orphans::list_queued(rows, target.account, target.settings.id)?;
    Ok(queued.into_iter().map(|orphan| (key_of(&orphan.remote_id), orphan.remote_id)).collect())
}

fn key_of(remote_id: &str) -> Uuid {
    let hash: [u8; 32] = Sha256::digest(remote_id.as_bytes()).into();
    Uuid::from_bytes(hash.first_chunk().copied().unwrap_or_default())
}
