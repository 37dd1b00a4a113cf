//! Audit records for requests that change nothing: denied requests and audited reads.
//!
//! `DenialRecorder` records denials for all surfaces: a surface only names the caller, with [`Call::comes_from`]. Each
//! handler records its audited reads itself, with [`Api::saw`].

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use warp::http::header::USER_AGENT;
use warp::http::{HeaderValue, StatusCode};
use warp::reply::Response;

use super::Api;
use super::call::{Call, origin};
use crate::app::administration::AdministrationGate;
use crate::app::{App, Caller};
use crate::domain::audit::{Observation, Trail};
use crate::domain::{AccountId, Actor};
use crate::http::failures::is_by_policy;
use crate::http::problem::Problem;

/// The caller, once it is known.
pub(super) type Asker = Arc<OnceLock<(AccountId, Actor, Option<Arc<AdministrationGate>>)>>;

impl Call {
    /// Sets the caller. If the reply is 403, the audit trail of the caller's account records the denial.
    pub fn comes_from(&self, account: AccountId, by: Actor) {
        // A call has one caller; setting it again changes nothing.
        let _ = self.asker().set((account, by, None));
    }

    /// The same for a caller to whom access policies apply. Their results are recorded too.
    pub fn comes_from_caller(&self, caller: &Caller) {
        let _ = self.asker().set((caller.account(), caller.actor(), Some(Arc::clone(caller.gate()))));
    }

    /// The audit record of a question, and whether the answer was yes. `target` is short and contains no secret.
    pub fn seen(&self, by: Actor, action: &str, target: String, success: bool) -> Observation {
        Observation {
            trail: Trail::Checks,
            by,
            origin: self.origin(),
            action: action.to_owned(),
            target,
            success,
            detail: String::new(),
            count: 1,
            used: None,
        }
    }
}

impl Api {
    /// Records a question in the audit trail, see [`Call::seen`].
    pub fn saw(&self, call: &Call, asks: (AccountId, Actor), action: &str, target: String, success: bool) {
        let (account, by) = asks;
        self.app.observe(account, call.seen(by, action, target, success));
    }
}

/// Records the denial of a call in the audit trail. It copies the data that it needs, because the handler consumes the call.
pub(super) struct DenialRecorder {
    asker: Asker,
    source: IpAddr,
    agent: Option<HeaderValue>,
    route: &'static str,
}

impl DenialRecorder {
    pub(super) fn of(call: &Call) -> Self {
        let agent = call.headers().get(USER_AGENT).cloned();
        Self { asker: Arc::clone(call.asker()), source: call.context.source, agent, route: call.route }
    }

    /// Records a 403 to a known caller. A 403 to an unknown caller belongs to no account.
    pub(super) fn record(self, app: &App, response: &Response) {
        let Some((account, by, gate)) = self.asker.get() else { return };
        let problem = response.extensions().get::<Problem>();

        if let Some(gate) = gate {
            let is_denied = problem.is_some_and(is_by_policy);
            if is_denied || gate.has_report() {
                app.record_administration(gate, &origin(self.source, self.agent.as_ref()), is_denied);
            }
            if is_denied {
                return;
            }
        }
        if response.status() != StatusCode::FORBIDDEN {
            return;
        }

        let lacking = problem.map(|problem| {
            // Surfaces use different names for the missing permission.
            let named = ["permission", "scope"].into_iter().find_map(|word| problem.extra().get(word));
            named.and_then(|lacking| lacking.as_str()).unwrap_or(problem.code()).to_owned()
        });
        let target = match lacking {
            Some(lacking) => format!("{} {lacking}", self.route),
            None => self.route.to_owned(),
        };
        let observation = Observation {
            trail: Trail::Acts,
            by: by.clone(),
            origin: origin(self.source, self.agent.as_ref()),
            action: "denied".to_owned(),
            target,
            success: false,
            detail: String::new(),
            count: 1,
            used: None,
        };
        app.observe(*account, observation);
    }
}
