//! Records some of the sign-ins that the rate limit rejects. Of a fast attack, alerts would otherwise see only five attempts a minute.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Mutex, PoisonError};

use crate::app::sign_in::Who;
use crate::app::{App, Failure, Request};
use crate::domain::alert::attempt::RATE_LIMITED;
use crate::domain::audit::{self, Observation, Trail};
use crate::domain::lockout::{RefusedSignIn, Why};
use crate::domain::{Actor, Rejection, account, level, user};
use crate::leader::Gate;
use crate::rate::source_of;

/// How many records each source has caused on this node in the current minute.
#[derive(Debug, Default)]
pub(in crate::app) struct LimitedSignIns(Mutex<(u64, BTreeMap<IpAddr, u8>)>);

/// A rejection must stay far cheaper than an attempt.
const MAX_SOURCES: usize = 10;
const MAX_PER_SOURCE: u8 = 50;

impl LimitedSignIns {
    fn take_allowance(&self, source: IpAddr, minute: u64) -> bool {
        let mut guard = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (current, sources) = &mut *guard;
        if *current != minute {
            *current = minute;
            sources.clear();
        }
        if sources.len() >= MAX_SOURCES && !sources.contains_key(&source) {
            return false;
        }

        let count = sources.entry(source).or_default();
        *count = count.saturating_add(1);
        *count <= MAX_PER_SOURCE
    }
}

impl App {
    /// Like [`App::admit`], for a sign-in with a password.
    pub(in crate::app) async fn admit_sign_in(
        &self,
        gate: Gate,
        who: &Who,
        request: &Request,
    ) -> Result<(), Failure> {
        let admitted = self.admit(gate, Some(who.tried()), request).await;

        // The hosted pages allow enough attempts for an alert, and an office can reach their limit.
        if gate == Gate::SignIn && matches!(admitted, Err(Failure::Limited(_))) {
            // The response stays 429, also while the account is being restored.
            self.record_limited(who, request).unwrap_or_default();
        }
        admitted
    }

    fn record_limited(&self, who: &Who, request: &Request) -> Result<(), Rejection> {
        let tried = who.tried();
        let Some((id, source)) = tried.account.zip(request.source()) else { return Ok(()) };
        let view = self.cluster.view();
        if !self.limited_sign_ins.take_allowance(source_of(source), self.now(&view).seconds() / 60)
            || level::of(&view)? < level::ALERTS
            || account::find(&view, id)?.is_none()
        {
            return Ok(());
        }

        let user = user::find_by_login(&view, id, tried.login)?;
        let refused = self.conceal_login(id, RefusedSignIn::new(user, tried.login, Why::Unknown));
        let observation = Observation {
            trail: Trail::Checks,
            by: Actor::Anonymous,
            origin: request.origin.clone(),
            action: RATE_LIMITED.to_owned(),
            target: audit::tried(&refused),
            success: false,
            detail: String::new(),
            count: 1,
            used: None,
        };
        self.observe(id, observation);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_causes_few_records_in_each_minute() {
        let limited = LimitedSignIns::default();
        for minute in 1..3 {
            let sources = (0..30_000_u32).map(|number| IpAddr::from((number % 100).to_be_bytes()));
            assert_eq!(sources.filter(|source| limited.take_allowance(*source, minute)).count(), 500);
        }
    }
}
