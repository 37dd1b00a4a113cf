//! Metrics of tried credentials, issued tokens, alerts and rate-limited requests.
//!
//! All label values are constants: the data of a caller never names a series.

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::registry::Registry;

use super::Failure;
use super::hooks::HookMetrics;
use super::tokens::Tokens;
use crate::domain::alert::{self, AlertKind};
use crate::domain::{Command, Principal, Read, Rejection, session};

/// The counts of one node since its start. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Counts {
    attempts: Family<Attempt, Counter>,
    tokens: Family<Generated, Counter>,
    limited: Family<Limited, Counter>,
    optimistic: Family<Attempt, Counter>,
    reused_sessions: Counter,
    alerts: Family<RaisedAlert, Counter>,
    pub(super) hooks: HookMetrics,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Attempt {
    result: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Generated {
    r#type: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Limited {
    limit: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RaisedAlert {
    kind: &'static str,
}

const SUCCESS: &str = "success";
/// The password was correct, and the client was asked for a second factor, which is counted separately.
const FACTOR_NEEDED: &str = "factor_needed";
/// The credentials are wrong, unknown, disabled, expired or already used.
const REFUSED: &str = "refused";
/// The credentials were not checked, because of the load or a rate limit.
const BUSY: &str = "busy";
/// The credentials were not checked, or the outcome is unknown.
const UNAVAILABLE: &str = "unavailable";
const ERROR: &str = "error";
const ACCESS: &str = "access";
const REFRESH: &str = "refresh";
/// An access token for an OAuth client itself.
const SERVICE: &str = "service";

impl Counts {
    /// Creates every series with the value zero: a rate over a series that appears with its first count misses that count.
    pub fn new() -> Self {
        let counts = Self::default();
        for result in [SUCCESS, FACTOR_NEEDED, REFUSED, BUSY, UNAVAILABLE, ERROR] {
            drop(counts.attempts.get_or_create(&Attempt { result }));
        }
        for r#type in [ACCESS, REFRESH, SERVICE] {
            drop(counts.tokens.get_or_create(&Generated { r#type }));
        }
        for result in [SUCCESS, REFUSED] {
            drop(counts.optimistic.get_or_create(&Attempt { result }));
        }
        for kind in AlertKind::ALL {
            drop(counts.alerts.get_or_create(&RaisedAlert { kind: kind.name() }));
        }
        counts
    }

    /// Registers the metrics in `registry`.
    pub fn register(&self, registry: &mut Registry) {
        let (attempts, tokens) = (self.attempts.clone(), self.tokens.clone());
        registry.register(
            "auth_attempts",
            "Authentication attempts with passwords, MFA factors, API keys and refresh tokens",
            attempts,
        );
        registry.register("tokens_generated", "Tokens issued to clients", tokens);
        let limited = self.limited.clone();
        registry.register("conclave_rate_limited", "Requests rejected by a rate limit", limited);
        registry.register(
            "conclave_alerts",
            "Alerts about password spraying and repeated failed sign-ins",
            self.alerts.clone(),
        );
        registry.register(
            "conclave_optimistic_grants",
            "Client credentials proposed without a linearizable read; refused ones start over with one",
            self.optimistic.clone(),
        );
        registry.register(
            "conclave_shared_session_reuses",
            "Tokens for client credentials from a shared session that was already open; they have no audit record",
            self.reused_sessions.clone(),
        );
        self.hooks.register(registry);
    }

    /// Counts the alerts that a command of this node has raised, so that the sum over all nodes has each once.
    pub(super) fn count_alerts(&self, rows: &dyn Read, command: &Command, revision: u64) {
        for kind in alert::list_raised_by(rows, command, revision).unwrap_or_default() {
            self.alerts.get_or_create(&RaisedAlert { kind: kind.name() }).inc();
        }
    }

    /// Counts whether `apply` has confirmed an optimistic grant.
    pub(super) fn count_optimistic_grant(&self, is_confirmed: bool) {
        let result = if is_confirmed { SUCCESS } else { REFUSED };
        self.optimistic.get_or_create(&Attempt { result }).inc();
    }

    /// Counts a token from a shared session that was already open.
    pub(super) fn count_reused_session(&self) {
        self.reused_sessions.inc();
    }

    /// Counts a request that the limit of that name refused.
    pub fn limited(&self, limit: &'static str) {
        self.limited.get_or_create(&Limited { limit }).inc();
    }

    /// Counts the outcome of an attempt to sign in or to refresh, and the tokens that were issued.
    pub(super) fn tried(&self, tokens: &Result<Tokens, Failure>) {
        self.guessed(tokens);
        if let Ok(tokens) = tokens {
            let is_client = tokens.session.grant.profile == session::TokenProfile::Keystone
                && matches!(tokens.session.principal, Principal::Service(_));
            self.generated(if is_client { SERVICE } else { ACCESS });
            if tokens.refresh.is_some() {
                self.generated(REFRESH);
            }
        }
    }

    /// Counts the outcome of an attempt that issues no token to the client.
    pub(super) fn guessed<T>(&self, tried: &Result<T, Failure>) {
        let result = tried.as_ref().err().map_or(SUCCESS, outcome);
        self.attempts.get_or_create(&Attempt { result }).inc();
    }

    fn generated(&self, kind: &'static str) {
        self.tokens.get_or_create(&Generated { r#type: kind }).inc();
    }
}

fn outcome(failure: &Failure) -> &'static str {
    match failure {
        Failure::Rejected(Rejection::Damaged | Rejection::UnknownCommand) | Failure::Internal(_) => ERROR,
        Failure::FactorNeeded(_) => FACTOR_NEEDED,
        // A stale directory must not look like password guessing.
        Failure::Rejected(Rejection::DirectoryStale)
        | Failure::Busy { .. }
        | Failure::Limited(_)
        | Failure::ExpiryPending => BUSY,
        Failure::Rejected(_)
        | Failure::Password(_)
        | Failure::WeakPassword(_)
        | Failure::PasswordExpired { .. }
        | Failure::DirectoryPasswordExpired(_)
        | Failure::Locked { .. }
        | Failure::Disabled
        | Failure::WrongCode
        | Failure::SignInAgain
        | Failure::NothingGranted
        | Failure::SwitchedOff { .. }
        | Failure::Endangers(_)
        | Failure::RecordsLost { .. }
        | Failure::WorkloadRejected(_)
        | Failure::DeniedByHook(_)
        | Failure::KeyReused => REFUSED,
        Failure::Unavailable(_)
        | Failure::Revision(_)
        | Failure::NotReady
        | Failure::SourceUnavailable
        | Failure::DnsUnavailable
        | Failure::HookFailed
        | Failure::IssuerUnavailable(_)
        | Failure::SmsNotSent(_)
        | Failure::Upgrading(_)
        | Failure::Restoring => UNAVAILABLE,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::telemetry::Metrics;

    #[test]
    fn all_series_are_there_before_they_count() {
        let (counts, metrics) = (Counts::new(), Metrics::new());
        metrics.register(|registry| counts.register(registry));
        counts.tried(&Err(Rejection::BadCredentials.into()));
        counts.tried(&Err(Failure::NotReady));
        let text = metrics.render();
        for line in [
            "auth_attempts_total{result=\"success\"} 0",
            "auth_attempts_total{result=\"factor_needed\"} 0",
            "auth_attempts_total{result=\"refused\"} 1",
            "auth_attempts_total{result=\"busy\"} 0",
            "auth_attempts_total{result=\"unavailable\"} 1",
            "auth_attempts_total{result=\"error\"} 0",
            "tokens_generated_total{type=\"access\"} 0",
            "tokens_generated_total{type=\"refresh\"} 0",
        ] {
            assert!(text.contains(line), "{line} in {text}");
        }
    }
}
