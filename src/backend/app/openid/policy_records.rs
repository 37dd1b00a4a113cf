//! Records what access policies have denied, and what report-only policies would have.
//!
//! Forward auth and administration ask at each request, so a node records an equal result only once in a while.

use conclave_cluster::state::View;

use super::admission::DENIAL_EVENT;
use crate::app::App;
use crate::domain::access_policy::report::{DENIED, REPORTED};
use crate::domain::access_policy::{self, Case, Target, Violation};
use crate::domain::audit::{Observation, Trail};
use crate::domain::openid::access::Denial;
use crate::domain::openid::client_case::ClientCase;
use crate::domain::openid::session as client_session;
use crate::domain::session::Session;
use crate::domain::{AccountId, Actor, Lifetime, Origin, Read, Rejection, SessionId};

const REPEATED_AFTER: Lifetime = Lifetime::from_secs(300);

impl App {
    pub fn record_policy_denial(
        &self,
        account: AccountId,
        case: &Case<'_>,
        session: SessionId,
        origin: &Origin,
        violation: &Violation,
    ) {
        let event = if case.target == Target::Administration { DENIED } else { DENIAL_EVENT };
        self.record_violations(account, event, case, session, origin, std::slice::from_ref(violation));
    }

    /// Records the report-only policies that would deny the case. It never fails, because they must change no response.
    pub fn report_policies(
        &self,
        rows: &dyn Read,
        account: AccountId,
        case: &Case<'_>,
        session: SessionId,
        origin: &Origin,
    ) {
        let violations = case.list_reported(rows, account).unwrap_or_default();
        if !violations.is_empty() {
            self.record_violations(account, REPORTED, case, session, origin, &violations);
        }
    }

    /// Records the denial of an application by a rule or a policy. Without one, it asks the report-only policies.
    pub fn record_decision(
        &self,
        view: &View,
        account: AccountId,
        usage: &ClientCase<'_>,
        session: SessionId,
        origin: &Origin,
        denial: Option<&Denial>,
    ) {
        match denial {
            None => {
                let targets = usage.list_targets(view, account).unwrap_or_default();
                for case in usage.list_cases(&targets) {
                    self.report_policies(view, account, &case, session, origin);
                }
            }
            Some(Denial::Policy(client, _)) => {
                // Only one of a device's two addresses may be the cause.
                for case in usage.list_cases(std::slice::from_ref(client)) {
                    if let Ok(Some(violation)) = case.find_violation(view, account) {
                        self.record_policy_denial(account, &case, session, origin, &violation);
                    }
                }
            }
            Some(by_rule) => {
                let by = Actor::SignedIn { principal: usage.who, session };
                self.record_denial(account, by, origin.clone(), usage.client, by_rule);
            }
        }
    }

    /// Asks the report-only policies about a session that has just opened.
    pub(super) fn report_session(
        &self,
        view: &View,
        account: AccountId,
        session: &Session,
        origin: &Origin,
    ) -> Result<(), Rejection> {
        if access_policy::has_any(view, account)
            && let Some(own) = client_session::find(view, account, session.id)?
        {
            let usage = ClientCase::of_session(view, account, session, &own, session.opened_at)?;
            self.record_decision(view, account, &usage, session.id, origin, None);
        }
        Ok(())
    }

    fn record_violations(
        &self,
        account: AccountId,
        event: &str,
        case: &Case<'_>,
        session: SessionId,
        origin: &Origin,
        violations: &[Violation],
    ) {
        let target = match case.target {
            Target::Application(client) => format!("client/{client}"),
            Target::Administration => "administration".to_owned(),
        };
        let address = case.circumstances.address;
        let now = case.circumstances.now;

        let result = format!("{event} {target} {} {address:?} {violations:?}", case.who);
        if !self.openid.policy_results.is_new(account, &[result.as_str()], now.plus(REPEATED_AFTER), now) {
            return;
        }

        for violation in violations {
            let observation = Observation {
                trail: Trail::Checks,
                by: Actor::SignedIn { principal: case.who, session },
                origin: origin.clone(),
                action: event.to_owned(),
                target: target.clone(),
                success: event == REPORTED,
                detail: violation.detail_at(address, origin),
                count: 1,
                used: None,
            };
            self.observe(account, observation);
        }
    }
}
