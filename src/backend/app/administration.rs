//! Applies the access policies for administration to one request, records their results, and suspends them.

use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use conclave_cluster::state::View;
use tokio::time::Instant;

use super::{App, Done, Failure, Request};
use crate::domain::access_policy::{AccessPolicyCommand, Case, administration};
use crate::domain::organization::confinement;
use crate::domain::{
    AccountId, Action, Actor, Command, Lifetime, Origin, Principal, Rejection, SessionId, Timestamp,
    authority,
};

/// Says whether a request may use administrative rights. It decides again for newer rows and as time passes, so feeds and
/// downloads end. Older rows, such as those that a retry reads, get the newest decision.
#[derive(Debug)]
pub struct AdministrationGate {
    account: AccountId,
    principal: Principal,
    session: SessionId,
    /// A session from an organization's provider never has administrative rights.
    is_confined: bool,
    address: Option<IpAddr>,
    /// The cluster's time at the instant `opened`.
    opened_at: Timestamp,
    opened: Instant,
    newest: Mutex<Option<GateDecision>>,
    has_report: AtomicBool,
}

#[derive(Clone, Debug)]
pub(super) struct GateDecision {
    revision: u64,
    at: Timestamp,
    pub(super) denial: Option<Rejection>,
    /// Whether a report-only policy would withhold the rights.
    pub(super) is_reported: bool,
}

/// A page asks for dozens of permissions, and a decision may walk all groups of its user.
const DECISION_LIFETIME: Lifetime = Lifetime::from_secs(1);

impl AdministrationGate {
    pub(super) fn new(
        account: AccountId,
        (principal, session): (Principal, SessionId),
        is_confined: bool,
        address: Option<IpAddr>,
        now: Timestamp,
    ) -> Arc<Self> {
        Arc::new(Self {
            account,
            principal,
            session,
            is_confined,
            address,
            opened_at: now,
            opened: Instant::now(),
            newest: Mutex::default(),
            has_report: AtomicBool::new(false),
        })
    }

    /// Whether the request has used a right that a report-only policy would withhold.
    pub fn has_report(&self) -> bool {
        self.has_report.load(Ordering::Relaxed)
    }

    pub(super) const fn address(&self) -> Option<IpAddr> {
        self.address
    }

    /// Rejects the use of an administrative right, or notes it for report-only policies.
    pub(super) fn pass(&self, rows: &View) -> Result<(), Rejection> {
        let decision = self.decide(rows)?;
        self.has_report.fetch_or(decision.is_reported, Ordering::Relaxed);
        decision.denial.map_or(Ok(()), Err)
    }

    pub(super) fn decide(&self, rows: &View) -> Result<GateDecision, Rejection> {
        let revision = rows.revision();
        let at = self.now(rows);
        let mut newest = self.newest.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = newest.as_ref()
            && (revision < known.revision
                || (revision == known.revision && at < known.at.plus(DECISION_LIFETIME)))
        {
            return Ok(known.clone());
        }

        let mut decision = GateDecision { revision, at, denial: None, is_reported: false };
        if self.is_confined {
            decision.denial = Some(confinement::denial());
        } else if let Some(case) = self.find_case(rows, at)? {
            decision.denial = administration::find_denial(rows, self.account, &case)?;
            decision.is_reported = !case.list_reported(rows, self.account)?.is_empty();
        }
        *newest = Some(decision.clone());
        Ok(decision)
    }

    fn find_case(&self, rows: &View, now: Timestamp) -> Result<Option<Case<'static>>, Rejection> {
        administration::find_case(rows, self.account, (self.principal, self.session), self.address, now)
    }

    fn now(&self, rows: &View) -> Timestamp {
        let elapsed_ms = u64::try_from(self.opened.elapsed().as_millis()).unwrap_or(u64::MAX);
        Timestamp(self.opened_at.0.saturating_add(elapsed_ms).max(rows.at().0))
    }
}

impl App {
    /// Sets the policies for administration to report-only, on behalf of the operator of this machine.
    pub async fn suspend_policies(&self, account: AccountId, request: &Request) -> Result<Done, Failure> {
        self.execute_as_system_for(account, Action::AccessPolicy(AccessPolicyCommand::Suspend), request).await
    }

    /// Records what the policies say about a request that has used administrative rights, or was denied them.
    pub fn record_administration(&self, gate: &AdministrationGate, origin: &Origin, is_denied: bool) {
        let rows = self.cluster.view();
        let Ok(Some(case)) = gate.find_case(&rows, self.now(&rows)) else { return };

        if is_denied && let Ok(Some(violation)) = case.find_violation(&rows, gate.account) {
            self.record_policy_denial(gate.account, &case, gate.session, origin, &violation);
        }
        self.report_policies(&rows, gate.account, &case, gate.session, origin);
    }

    /// Records the report-only policies that would reject a command.
    pub(super) fn report_command(&self, command: &Command, address: Option<IpAddr>) {
        let Actor::SignedIn { principal, session } = command.by else { return };
        let account = command.account;
        let rows = self.cluster.view();
        let now = self.now(&rows);

        if let Ok(Some(case)) = administration::find_case(&rows, account, (principal, session), address, now)
            && case.list_reported(&rows, account).is_ok_and(|reported| !reported.is_empty())
            && let Ok(by) = authority::caller(&rows, account, &command.by, address, now)
            && authority::needs_administration(&rows, account, &by, &command.action)
            && authority::refused(&rows, account, &by, &command.action).is_ok()
        {
            self.report_policies(&rows, account, &case, session, &command.origin);
        }
    }
}
