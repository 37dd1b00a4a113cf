//! Counts attempts to sign in, to refresh and to register, on the leader: fixed windows, one for each budget.
//!
//! The leader counts the attempts of all nodes, in memory only, because a refusal must cost less than an attempt. So a
//! change of leader resets the counters: each change allows at most N more attempts for a limit of N. The lockout of a
//! user is in the log and remains.
//!
//! A window begins with its first attempt, ends after the rate's span, and allows as many attempts as the rate's count.
//! So a caller gets at most twice the count in any one span (the end of one window and the beginning of the next), and
//! never more than the count from the beginning of a window.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::num::NonZeroU32;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::wire::{Attempt, Login};
use crate::domain::AccountId;
use crate::rate::{Allowance, Exceeded, Rate, source_of};

/// Number of sources that may each use up their own allowance on one login before the login itself is limited.
///
/// # Why not one
/// With one, anyone who knows a login name could lock its owner out from any address, without a password. With ten, one
/// source cannot do that, and the guesses of many sources together are still limited.
const SOURCES_PER_LOGIN: NonZeroU32 = NonZeroU32::MIN.saturating_add(9);

/// The counters of all accounts.
#[derive(Default)]
pub(crate) struct AttemptLimits(Mutex<Counted>);

#[derive(Default)]
struct Counted {
    accounts: BTreeMap<AccountId, Windows>,
    /// When accounts without a running window were last removed.
    tidied: Option<Instant>,
}

impl AttemptLimits {
    /// Counts an attempt, first against its source, then, if the source may try, against its login. Returns whether it
    /// is allowed.
    pub(crate) fn count(&self, attempt: &Attempt, now: Instant) -> Result<Allowance, Exceeded> {
        let Attempt { gate, rate, source, login } = *attempt;
        let mut counted = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        counted.tidy(now);
        // A source is counted once for all accounts; otherwise each account would give it another allowance.
        let budget = Budget { gate, whose: Whose::Source(source_of(source)) };
        let left = counted.take(AccountId::CLUSTER, budget, rate, now)?;
        let Some(Login { account, digest }) = login else { return Ok(left) };
        let budget = Budget { gate, whose: Whose::Login(digest) };
        // The caller learns only its own allowance, not how many others try the same login name.
        let own = |exceeded: Exceeded| Exceeded {
            allowance: Allowance { limit: left.limit, remaining: 0, ..exceeded.allowance },
            ..exceeded
        };
        counted.take(account, budget, rate.times(SOURCES_PER_LOGIN), now).map(|_| left).map_err(own)
    }
}

impl Counted {
    fn take(
        &mut self,
        account: AccountId,
        budget: Budget,
        rate: Rate,
        now: Instant,
    ) -> Result<Allowance, Exceeded> {
        self.accounts.entry(account).or_default().take(budget, rate, now)
    }

    fn tidy(&mut self, now: Instant) {
        if self.tidied.is_none_or(|last| now.duration_since(last) >= BETWEEN_TIDYING) {
            self.tidied = Some(now);
            self.accounts.retain(|_, windows| windows.is_live(now));
        }
    }
}

const BETWEEN_TIDYING: Duration = Duration::from_mins(1);

/// The kinds of attempts that are limited for the whole cluster. Nodes exchange this type: only append variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Gate {
    /// Signing in with a password.
    SignIn,
    /// Using a refresh token.
    Refresh,
    /// Signing in with an API key or a client secret.
    Service,
    /// Signing up and registering.
    Register,
    /// Signing in on a page.
    Page,
    /// A failed LDAP bind.
    Bind,
    /// Creating an organization on a hosted page.
    Organization,
}

impl Gate {
    /// The name of the gate in metrics.
    pub const fn name(self) -> &'static str {
        match self {
            Self::SignIn => "login",
            Self::Refresh => "refresh",
            Self::Service => "service",
            Self::Register => "register",
            Self::Page => "page",
            Self::Bind => "ldap",
            Self::Organization => "organization",
        }
    }
}

/// What a budget belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Whose {
    /// All attempts from one source.
    Source(IpAddr),
    /// All attempts with one login name, identified by its digest.
    Login([u8; 16]),
}

/// Identifies one counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Budget {
    gate: Gate,
    whose: Whose,
}

#[derive(Clone, Copy, Debug)]
struct Window {
    ends: Instant,
    used: u32,
}

/// The windows of one account, at most [`MAX_WINDOWS`]. Beyond that, those that end first are removed: an attacker with
/// that many sources gains attempts, but no other caller loses any.
#[derive(Debug, Default)]
struct Windows(BTreeMap<Budget, Window>);

/// About 6 MB for an account that is attacked from very many sources.
const MAX_WINDOWS: usize = 65_536;

impl Windows {
    /// Counts one attempt against a budget.
    fn take(&mut self, budget: Budget, rate: Rate, now: Instant) -> Result<Allowance, Exceeded> {
        self.make_room(now);
        let fresh = Window { ends: now + rate.per(), used: 0 };
        let window = self.0.entry(budget).or_insert(fresh);
        if window.ends <= now {
            *window = fresh;
        }
        let limit = rate.count().get();
        let reset_after = window.ends.saturating_duration_since(now);
        if window.used >= limit {
            let allowance = Allowance { limit, remaining: 0, reset_after };
            return Err(Exceeded { allowance, retry_after: reset_after });
        }
        window.used += 1;
        Ok(Allowance { limit, remaining: limit - window.used, reset_after })
    }

    /// Removes the windows that have ended. Returns whether any window is left.
    fn is_live(&mut self, now: Instant) -> bool {
        self.0.retain(|_, window| window.ends > now);
        !self.0.is_empty()
    }

    fn make_room(&mut self, now: Instant) {
        if self.0.len() < MAX_WINDOWS || self.is_live(now) && self.0.len() < MAX_WINDOWS {
            return;
        }
        let mut ends: Vec<Instant> = self.0.values().map(|window| window.ends).collect();
        // Remove half of the windows at once, so that the next attempts find room without this work.
        let (_, median, _) = ends.select_nth_unstable(MAX_WINDOWS / 2);
        let median = *median;
        self.0.retain(|_, window| window.ends > median);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_source(n: u32) -> Budget {
        Budget { gate: Gate::SignIn, whose: Whose::Source(IpAddr::from(n.to_be_bytes())) }
    }

    fn rate(text: &str) -> Rate {
        text.parse().unwrap()
    }

    fn attempt(source: u8, login: Option<(AccountId, u8)>, rate: &str) -> Attempt {
        let login = login.map(|(account, name)| Login { account, digest: [name; 16] });
        Attempt {
            gate: Gate::SignIn,
            rate: rate.parse().unwrap(),
            source: IpAddr::from([10, 0, 0, source]),
            login,
        }
    }

    /// Attempts arrive at the same time, as from three nodes: no two of them pass on the same count.
    #[test]
    fn a_race_is_let_through_as_often_as_the_limit_says() {
        let (limits, now) = (AttemptLimits::default(), Instant::now());
        let race = || (0..50).filter_map(|_| limits.count(&attempt(1, None, "5/day"), now).ok());
        let mut left: Vec<u32> = std::thread::scope(|scope| {
            let callers: Vec<_> = (0..4).map(|_| scope.spawn(|| race().collect::<Vec<_>>())).collect();
            callers.into_iter().flat_map(|caller| caller.join().unwrap()).map(|left| left.remaining).collect()
        });
        left.sort_unstable();
        assert_eq!(left, [0, 1, 2, 3, 4]);
    }

    #[test]
    fn one_source_cannot_close_a_login_and_ten_can() {
        let (limits, now) = (AttemptLimits::default(), Instant::now());
        let login = Some((AccountId::DEFAULT, 1));
        for source in 1..=10 {
            assert_eq!(limits.count(&attempt(source, login, "1/hour"), now).unwrap().remaining, 0);
            assert!(
                limits.count(&attempt(source, login, "1/hour"), now).is_err(),
                "its own allowance is used up"
            );
        }
        let refused = limits.count(&attempt(11, login, "1/hour"), now).unwrap_err();
        assert_eq!(
            (refused.allowance.limit, refused.allowance.remaining),
            (1, 0),
            "others stay unknown to it"
        );
        assert!(limits.count(&attempt(12, Some((AccountId::DEFAULT, 2)), "1/hour"), now).is_ok());
    }

    #[test]
    fn accounts_of_which_nothing_is_counted_are_forgotten() {
        let (limits, now) = (AttemptLimits::default(), Instant::now());
        limits.count(&attempt(1, Some((AccountId::DEFAULT, 1)), "1/minute"), now).unwrap();
        assert_eq!(limits.0.lock().unwrap().accounts.len(), 2);
        limits.count(&attempt(1, None, "1/minute"), now + Duration::from_mins(2)).unwrap();
        assert_eq!(limits.0.lock().unwrap().accounts.len(), 1);
    }

    #[test]
    fn a_budget_is_used_up_and_comes_back_whole() {
        let (mut windows, start) = (Windows::default(), Instant::now());
        let at = |seconds| start + Duration::from_secs(seconds);
        for (second, remaining) in [(0, 2), (10, 1), (59, 0)] {
            let left = windows.take(of_source(1), rate("3/minute"), at(second)).unwrap();
            assert_eq!((left.limit, left.remaining), (3, remaining));
            assert_eq!(left.reset_after, Duration::from_secs(60 - second));
        }
        let exceeded = windows.take(of_source(1), rate("3/minute"), at(59)).unwrap_err();
        assert_eq!((exceeded.allowance.remaining, exceeded.retry_after), (0, Duration::from_secs(1)));
        assert_eq!(windows.take(of_source(1), rate("3/minute"), at(60)).unwrap().remaining, 2);
    }

    #[test]
    fn budgets_are_apart() {
        let (mut windows, now) = (Windows::default(), Instant::now());
        let others = [
            of_source(2),
            Budget { gate: Gate::Refresh, ..of_source(1) },
            Budget { gate: Gate::SignIn, whose: Whose::Login([1; 16]) },
            Budget { gate: Gate::SignIn, whose: Whose::Login([2; 16]) },
        ];
        assert!(windows.take(of_source(1), rate("1/hour"), now).is_ok());
        assert!(windows.take(of_source(1), rate("1/hour"), now).is_err());
        for budget in others {
            assert!(windows.take(budget, rate("1/hour"), now).is_ok(), "{budget:?}");
        }
    }

    #[test]
    fn what_is_over_is_forgotten() {
        let (mut windows, now) = (Windows::default(), Instant::now());
        windows.take(of_source(1), rate("1/minute"), now).unwrap();
        windows.take(of_source(2), rate("1/hour"), now).unwrap();
        assert!(windows.is_live(now + Duration::from_mins(59)));
        assert_eq!(windows.0.len(), 1);
        assert!(!windows.is_live(now + Duration::from_hours(1)));
    }

    /// Attempts from very many sources: memory stays bounded, and the newest windows remain.
    #[test]
    fn memory_is_bounded_and_the_newest_stay() {
        let (mut windows, now) = (Windows::default(), Instant::now());
        let sources = u32::try_from(MAX_WINDOWS).unwrap() * 2;
        for n in 0..sources {
            let at = now + Duration::from_millis(n.into());
            windows.take(of_source(n), rate("1/day"), at).unwrap();
            assert!(windows.0.len() <= MAX_WINDOWS);
        }
        let end = now + Duration::from_millis(sources.into());
        assert!(windows.take(of_source(sources - 1), rate("1/day"), end).is_err());
        assert!(windows.take(of_source(0), rate("1/day"), end).is_ok(), "the oldest has gained a window");
        // All windows have ended, so all of them are removed.
        let later = end + Duration::from_hours(25);
        windows.take(of_source(1), rate("1/day"), later).unwrap();
        assert!(windows.is_live(later) && windows.0.len() == 1);
    }
}
