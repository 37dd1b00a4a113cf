//! Reads the password policy of an Active Directory domain, and the wrong passwords that a controller has counted.

use conclave_ldap::{Dn, Entry, Filter, Scope, Search};

use super::Fault;
use super::entries::Person;
use super::server::Server;
use crate::app::ldap::parse_time;
use crate::domain::Timestamp;
use crate::domain::directory::ldap::Preset;

/// The password of an entry, as one controller sees it.
#[derive(Default)]
pub(super) struct PasswordState {
    /// `None` if it is hidden, or the controller has never counted any.
    pub(super) failures: Option<u64>,
    pub(super) last_failure: Option<Timestamp>,
    pub(super) is_locked: bool,
    pub(super) version: Option<u64>,
    /// The DN of the fine-grained password policy that replaces the domain's.
    pso: Option<String>,
}

/// The policy for one entry. What the service account may not read is `None`.
#[derive(Default)]
pub(super) struct Policy {
    lockout: Option<Lockout>,
    /// The domain's, even if another policy replaces it.
    domain_lockout: Option<Lockout>,
    pub(super) min_length: Option<u64>,
    pub(super) history: Option<u64>,
    pub(super) is_complex: Option<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Lockout {
    /// So many wrong passwords lock an entry. 0 for never.
    pub(super) threshold: u64,
    /// The count begins again this long after the last one.
    pub(super) window_ms: u64,
}

const FAILURES: &str = "badPwdCount";
const LAST_FAILURE: &str = "badPasswordTime";
const COMPUTED_FLAGS: &str = "msDS-User-Account-Control-Computed";
const VERSION: &str = "pwdLastSet";
const PSO: &str = "msDS-ResultantPSO";
const CURRENT_TIME: &str = "currentTime";
/// The threshold, the window, the minimum length, the history and the complexity.
const OF_DOMAIN: [&str; 5] =
    ["lockoutThreshold", "lockOutObservationWindow", "minPwdLength", "pwdHistoryLength", "pwdProperties"];
const OF_PSO: [&str; 5] = [
    "msDS-LockoutThreshold",
    "msDS-LockoutObservationWindow",
    "msDS-MinimumPasswordLength",
    "msDS-PasswordHistoryLength",
    "msDS-PasswordComplexityEnabled",
];
/// In `msDS-User-Account-Control-Computed`.
const LOCKED_OUT: u64 = 0x10;
/// In `pwdProperties`.
const COMPLEX: u64 = 0x1;
/// For a policy that cannot be read: the lowest threshold in common use, and the default window.
const ASSUMED: Lockout = Lockout { threshold: 3, window_ms: 30 * 60 * 1_000 };
/// Active Directory counts 100 ns since 1601.
const TICKS_PER_MS: u64 = 10_000;
const MS_FROM_1601_TO_1970: u64 = 11_644_473_600_000;
/// The most entries that a test reads.
const SAMPLE: usize = 10;

impl Policy {
    /// If it cannot be read, the domain's, or a strict guess.
    pub(super) fn lockout(&self, assumes_strict: bool) -> Lockout {
        if !assumes_strict {
            return self.lockout.or(self.domain_lockout).unwrap_or(Lockout { threshold: 0, window_ms: 0 });
        }

        let domain = self.domain_lockout.filter(|domain| domain.threshold > 0).unwrap_or(ASSUMED);
        self.lockout.unwrap_or(Lockout {
            threshold: domain.threshold.min(ASSUMED.threshold),
            window_ms: domain.window_ms.max(ASSUMED.window_ms),
        })
    }

    fn read(entry: &Entry, [threshold, window, min_length, history, complexity]: [&str; 5]) -> Self {
        let lockout = number(entry, threshold).zip(number(entry, window));
        let lockout =
            lockout.map(|(threshold, ticks)| Lockout { threshold, window_ms: ticks / TICKS_PER_MS });
        let is_complex = number(entry, complexity).map(|flags| flags & COMPLEX != 0);
        Self {
            lockout,
            domain_lockout: None,
            min_length: number(entry, min_length),
            history: number(entry, history),
            is_complex: is_complex.or_else(|| entry.text(complexity).map(|flag| flag == "TRUE")),
        }
    }
}

impl Server<'_> {
    pub(super) async fn read_password_state(&mut self, dn: &str) -> Result<PasswordState, Fault> {
        let found = self.read_entry(dn, &[FAILURES, LAST_FAILURE, COMPUTED_FLAGS, VERSION, PSO]).await?;
        let Some(entry) = found else { return Ok(PasswordState::default()) };

        let time = |ticks: u64| Timestamp((ticks / TICKS_PER_MS).saturating_sub(MS_FROM_1601_TO_1970));
        Ok(PasswordState {
            failures: number(&entry, FAILURES),
            last_failure: number(&entry, LAST_FAILURE).map(time),
            is_locked: number(&entry, COMPUTED_FLAGS).is_some_and(|flags| flags & LOCKED_OUT != 0),
            version: number(&entry, VERSION),
            pso: entry.text(PSO).map(str::to_owned),
        })
    }

    pub(super) async fn read_policy(&mut self, dn: &str, state: &PasswordState) -> Result<Policy, Fault> {
        let Some(domain) = domain_of(dn) else { return Ok(Policy::default()) };
        let found = self.read_entry(&domain, &OF_DOMAIN).await?;
        let of_domain = found.map_or_default(|entry| Policy::read(&entry, OF_DOMAIN));
        let Some(pso) = &state.pso else { return Ok(of_domain) };

        // Ordinary accounts may not see it. As a base it would be an error then, and in a filter it is just no match.
        let filter = Filter::equal("distinguishedName", pso.as_str());
        let found = self.read_one(Search::new(&domain, Scope::Subtree, filter, &OF_PSO)).await?;
        let own = found.map_or_default(|entry| Policy::read(&entry, OF_PSO));
        Ok(Policy { domain_lockout: of_domain.lockout, ..own })
    }

    /// The controller's clock, which may be minutes behind ours.
    pub(super) async fn read_clock(&mut self) -> Result<Timestamp, Fault> {
        let root = self.read_entry("", &[CURRENT_TIME]).await?;
        Ok(root.and_then(|root| parse_time(root.text(CURRENT_TIME)?)).unwrap_or_else(|| self.now()))
    }
}

/// A warning for the test of a provider, if wrong passwords here could lock these people's entries, or pause their sign-ins early.
pub(super) async fn describe_lockout(
    server: &mut Server<'_>,
    people: &[Person],
) -> Result<Option<String>, Fault> {
    if server.ldap.preset != Preset::ActiveDirectory {
        return Ok(None);
    }

    let (mut can_lock, mut shows_failures) = (false, false);
    for person in people.iter().take(SAMPLE) {
        let state = server.read_password_state(&person.dn).await?;
        let Some(lockout) = server.read_policy(&person.dn, &state).await?.lockout else {
            let policy = state.pso.as_deref().map_or_else(|| "of the domain".to_owned(), super::shorten);
            let effect = if server.options.assumes_strict_lockout {
                format!("sign-ins pause after {} wrong passwords", ASSUMED.threshold - 1)
            } else {
                "wrong passwords can lock Windows accounts. `assume_strict_lockout` prevents that".to_owned()
            };
            return Ok(Some(format!("`bind_dn` may not read the lockout policy {policy}, so {effect}.")));
        };
        if lockout.threshold == 1 {
            return Ok(Some(
                "The lockout threshold is 1, so one wrong password locks a Windows account.".to_owned(),
            ));
        }
        can_lock |= lockout.threshold > 0;
        shows_failures |= state.failures.is_some() && state.last_failure.is_some();
    }

    Ok((can_lock && !shows_failures).then(|| {
        format!("`bind_dn` may not read `{FAILURES}` or `{LAST_FAILURE}`, so wrong passwords can lock Windows accounts.")
    }))
}

/// The `DC=` components at the end of a DN.
fn domain_of(dn: &str) -> Option<String> {
    let Dn(mut parts) = dn.parse().ok()?;
    let start = parts.iter().rposition(|part| part.value_of("dc").is_none()).map_or(0, |last| last + 1);
    let domain = parts.split_off(start);
    (!domain.is_empty()).then(|| Dn(domain).to_string())
}

/// Durations are negative.
fn number(entry: &Entry, attribute: &str) -> Option<u64> {
    entry.text(attribute)?.parse().ok().map(i64::unsigned_abs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_domain_is_the_end_of_the_dn() {
        let domain = domain_of("CN=Lee\\,DC=x,OU=Staff,DC=corp,DC=example").unwrap();

        assert!(domain.eq_ignore_ascii_case("dc=corp,dc=example"), "{domain}");
        assert_eq!(domain_of("cn=ann,o=corp"), None);
    }

    #[test]
    fn an_unreadable_policy_is_at_least_as_strict_as_the_domains() {
        let guess = |threshold, window_ms| {
            Policy { domain_lockout: Some(Lockout { threshold, window_ms }), ..Policy::default() }
                .lockout(true)
        };

        assert_eq!([guess(0, 1), guess(10, 1), Policy::default().lockout(true)], [ASSUMED; 3]);
        assert_eq!(guess(2, u64::MAX), Lockout { threshold: 2, window_ms: u64::MAX });
    }
}
