//! Detects password spraying: a network tries many logins, and more of them fail than succeed.
//!
//! Each login counts once, with its last outcome. So a corrected typo is no failure, an office of any size stays quiet, and a valid
//! login offsets one failure however often it is used.
//!
//! # Why a ring
//! Each failure moves its network to the next slot of a ring, and evicts the network that is still there. So the rows are bounded, and
//! only [`SLOTS`] failures between two attempts of an attacker hide them. A flood could fill a table that keeps the highest counts.
//!
//! # What it misses
//! Only the last 64 logins of a network are compared, so an attack from inside a busy office raises an alert after 33
//! users. An attacker with as many valid logins as victims raises none.

use core::net::IpAddr;

use serde::{Deserialize, Serialize};

use super::attempt::{LoginMark, network_of};
use super::raising::{self, Evidence};
use super::state::{self, AlertState};
use super::{AlertSubject, WINDOW};
use crate::{Context, Rejection, Timestamp};

/// The latest logins of a network that has had a failure.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct NetworkTally {
    pub(crate) slot: u16,
    /// When the slot expires.
    pub(crate) expires_at: Timestamp,
    /// The oldest first.
    pub(crate) logins: Vec<TriedLogin>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TriedLogin {
    pub(crate) mark: LoginMark,
    pub(crate) outcome: AttemptOutcome,
    /// The first attempt with this outcome.
    pub(crate) since: Timestamp,
    pub(crate) attempts: u16,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum AttemptOutcome {
    Failed,
    Succeeded,
    /// A rate limit has rejected it, so the password may have been right.
    Limited,
}

pub(crate) const SLOTS: u16 = 10_000;
const MAX_LOGINS: usize = 64;
/// Limited attempts count only beside this many logins that have really failed.
const MIN_FAILED: usize = 3;

impl NetworkTally {
    /// Returns whether the attempt tells anything new.
    fn add(&mut self, mark: LoginMark, outcome: AttemptOutcome, now: Timestamp) -> bool {
        self.logins.retain(|login| now < login.since.plus(WINDOW));

        if let Some(known) = self.logins.iter_mut().find(|login| login.mark == mark) {
            match (known.outcome, outcome) {
                (_, AttemptOutcome::Limited) | (AttemptOutcome::Succeeded, AttemptOutcome::Succeeded) => {
                    return false;
                }
                (AttemptOutcome::Failed, AttemptOutcome::Failed) => {
                    known.attempts = known.attempts.saturating_add(1);
                    return true;
                }
                _ => {}
            }
        }

        self.logins.retain(|login| login.mark != mark);
        self.logins.push(TriedLogin { mark, outcome, since: now, attempts: 1 });
        if self.logins.len() > MAX_LOGINS {
            // Limited attempts cost an attacker nothing, so they must not push out the failures.
            let limited = self.logins.iter().position(|login| login.outcome == AttemptOutcome::Limited);
            self.logins.remove(limited.unwrap_or(0));
        }
        true
    }

    fn find_evidence(&self, address: IpAddr, threshold: usize) -> Option<Evidence> {
        let count_with =
            |outcome: AttemptOutcome| self.logins.iter().filter(|login| login.outcome == outcome).count();
        let failed = count_with(AttemptOutcome::Failed);
        if failed + count_with(AttemptOutcome::Limited) < threshold
            || failed < MIN_FAILED.min(threshold)
            || failed <= count_with(AttemptOutcome::Succeeded)
        {
            return None;
        }

        let tried = || self.logins.iter().filter(|login| login.outcome != AttemptOutcome::Succeeded);
        Some(Evidence {
            address,
            logins: tried().map(|login| login.mark).collect(),
            attempts: tried().map(|login| u32::from(login.attempts)).sum(),
            first_at: tried().next()?.since,
        })
    }
}

pub(super) fn count(
    context: &mut Context<'_>,
    address: IpAddr,
    login: LoginMark,
    outcome: AttemptOutcome,
) -> Result<(), Rejection> {
    let network = network_of(address);
    let key = state::network_key(&network);
    let stored =
        if let Some(AlertState::Network(tally)) = state::find(context, &key)? { Some(tally) } else { None };
    let old_slot = stored.as_ref().map(|tally| tally.slot);
    let is_success = outcome == AttemptOutcome::Succeeded;
    // Most sign-ins end here.
    if is_success && stored.is_none() {
        return Ok(());
    }

    let threshold = super::settings(context.rows, context.account)?.spraying_users;
    let mut tally = stored.unwrap_or_default();
    if threshold == 0 || !tally.add(login, outcome, context.at) {
        return Ok(());
    }

    // Limited attempts cost an attacker nothing, so they must not turn the ring and evict other networks.
    if outcome == AttemptOutcome::Failed || old_slot.is_none() {
        tally.slot = take_next_slot(context, &network, old_slot)?;
        tally.expires_at = context.at.plus(WINDOW);
    }
    let evidence = tally.find_evidence(address, threshold.into()).filter(|_| !is_success);
    state::put(context, &key, tally.expires_at, AlertState::Network(tally))?;

    evidence.map_or(Ok(()), |evidence| raising::report(context, AlertSubject::Network(network), evidence))
}

fn take_next_slot(context: &mut Context<'_>, network: &str, old: Option<u16>) -> Result<u16, Rejection> {
    if let Some(old) = old {
        state::delete(context, &state::slot_key(old))?;
    }

    let slot = if let Some(AlertState::NextSlot(next)) = state::find(context, state::NEXT_SLOT_KEY)? {
        next
    } else {
        0
    };
    let key = state::slot_key(slot);
    if let Some(AlertState::Slot(evicted)) = state::find(context, &key)? {
        state::delete(context, &state::network_key(&evicted))?;
    }

    state::put_recent(context, &key, AlertState::Slot(network.to_owned()))?;
    state::put_recent(context, state::NEXT_SLOT_KEY, AlertState::NextSlot((slot + 1) % SLOTS))?;
    Ok(slot)
}
