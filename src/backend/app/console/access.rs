//! Explains why a user cannot sign in now, or could not a moment ago.
//!
//! The rows contain the reason. Only the newest audit records tell who disabled the user, or from which addresses the wrong
//! passwords came. Callers who may not read the audit log get the reason without these details.

use std::time::Duration;

use conclave_cluster::state::View;
use tokio::time::Instant;

use crate::app::permit::{ReadAudit, ReadUsers};
use crate::app::{App, Failure, Permit};
use crate::domain::account::{self, AccountState};
use crate::domain::audit::search::{Order, Pattern, Wanted, page};
use crate::domain::audit::{self, AuditRecord, Trail};
use crate::domain::factor::{self, Factor, FailedAttempts};
use crate::domain::federation;
use crate::domain::lockout::{self, Attempts, Count, Why};
use crate::domain::mail::approval;
use crate::domain::user::{self, User, UserStatus};
use crate::domain::{AccountId, Actor, Lifetime, Principal, Rejection, Timestamp, settings, sign_in};

/// The reason why a user cannot sign in. If there are several, the one that must be removed first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// The root user has closed the account.
    AccountClosed {
        at: Timestamp,
    },
    /// The user has registered, and no administrator has approved that yet.
    AwaitsApproval {
        since: Timestamp,
    },
    /// The principal who disabled the user, and the time, if they are known.
    Disabled {
        by: Option<(Actor, Timestamp)>,
    },
    /// Too many wrong passwords in a row.
    Locked {
        until: Timestamp,
        failures: u32,
        /// The addresses from which they came, newest first.
        from: Vec<String>,
        /// The password still works from an address where the user has signed in before: only unknown addresses are locked out.
        is_open_to_known: bool,
    },
    /// Wrong codes of an authenticator app after the correct password. Without a time in `until`, an administrator must unlock
    /// the user.
    CodesLocked {
        until: Option<Timestamp>,
        from: Vec<String>,
    },
    /// The user has no password, and no other way to sign in.
    NoPassword,
    PasswordExpired {
        set_at: Timestamp,
    },
    /// Since this time, a second factor is required, and the user has none.
    FactorMissing {
        since: Timestamp,
    },
    /// The user can sign in, but has typed wrong passwords.
    WrongPasswords {
        failures: u32,
        from: Vec<String>,
    },
    /// The user can sign in, but has typed wrong codes.
    WrongCodes {
        failures: u32,
        from: Vec<String>,
    },
}

impl Obstacle {
    /// A stable code and a sentence for the API. `None` if the user can sign in.
    pub const fn summary(&self) -> Option<(&'static str, &'static str)> {
        Some(match self {
            Self::AccountClosed { .. } => ("account_closed", "The account is closed."),
            Self::AwaitsApproval { .. } => ("pending_approval", "The registration awaits approval."),
            Self::Disabled { .. } => ("disabled", "The user is disabled."),
            Self::Locked { .. } => ("locked", "The user is locked out after too many wrong passwords."),
            Self::CodesLocked { .. } => {
                ("mfa_locked", "The user is locked out after too many wrong MFA codes.")
            }
            Self::NoPassword => ("no_password", "The user has no password, and no other way to sign in."),
            Self::PasswordExpired { .. } => ("password_expired", "The password has expired."),
            Self::FactorMissing { .. } => {
                ("mfa_not_set_up", "MFA is required, and the user has not set it up.")
            }
            Self::WrongPasswords { .. } | Self::WrongCodes { .. } => return None,
        })
    }
}

/// What the rows contain about the sign-in of a user.
#[derive(Clone, Debug)]
struct Facts {
    account: AccountState,
    user: User,
    attempts: Attempts,
    awaits_approval: bool,
    tries: FailedAttempts,
    password: PasswordState,
    /// The time since which a second factor is required, for a user who has none.
    lacks_factor_since: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PasswordState {
    Good,
    Expired {
        set_at: Timestamp,
    },
    /// The user has no password, and no other way to sign in.
    Missing,
}

/// Older sign-in attempts do not explain a problem of today.
const A_DAY: Lifetime = Lifetime::from_secs(86_400);
/// The maximum number of records that are searched for addresses.
const TRIES: usize = 20;
/// How long to wait for the records. The answer is useful without them.
const READ_TIMEOUT: Duration = Duration::from_secs(1);

impl App {
    /// The reason why a user cannot sign in. With `log`, it includes the principal or the addresses.
    pub async fn obstacle(
        &self,
        permit: &Permit<ReadUsers>,
        log: Option<&Permit<ReadAudit>>,
        user: &User,
        deadline: Instant,
    ) -> Result<Option<Obstacle>, Failure> {
        let now = self.now(permit.rows());
        let facts = Facts::of(permit.rows(), permit.account(), user, now)?;
        let mut records = Vec::new();
        if let (Some(log), Some(wanted)) = (log, facts.evidence(now)) {
            let deadline = deadline.min(Instant::now() + READ_TIMEOUT);
            match self.newest_acts(log, wanted, deadline).await {
                Ok(found) => records = found,
                Err(error) => tracing::info!(%error, "the user's audit records are omitted"),
            }
        }
        Ok(facts.obstacle(&records, now))
    }

    /// The newest audit records that match.
    async fn newest_acts(
        &self,
        log: &Permit<ReadAudit>,
        wanted: Wanted,
        deadline: Instant,
    ) -> Result<Vec<AuditRecord>, Failure> {
        let (rows, account) = (log.rows(), log.account());
        let head = audit::head(rows, account, Trail::Acts)?;
        let reading = self.read_trail(rows, account, Trail::Acts, deadline, move |records| {
            page(records, &head, &wanted, (Order::NewestFirst, None), TRIES)
        });
        Ok(reading.await?.records)
    }
}

impl Facts {
    fn of(rows: &View, account: AccountId, user: &User, now: Timestamp) -> Result<Self, Rejection> {
        let factors = factor::usable(rows, account, user.id)?;
        let has_passkey = factors.iter().any(Factor::is_passkey);
        let providers = federation::identity::providers_for(rows, account, user.id)?;
        let has_other_way = has_passkey
            || !providers.is_empty()
            || (user.email.is_some() && sign_in::of(rows, account)?.by_mail);
        let passwords = settings::of(rows, account)?.passwords;
        let password = match user::find_password(rows, account, user.id)?.map(|row| row.value.set_at) {
            None if has_other_way => PasswordState::Good,
            None => PasswordState::Missing,
            Some(set_at) if passwords.has_expired(set_at, now) => PasswordState::Expired { set_at },
            Some(_) => PasswordState::Good,
        };
        let demanded_from = if factors.is_empty() && !providers.iter().any(|at| at.trusts_mfa) {
            sign_in::demanded_from(rows, account, user)?
        } else {
            None
        };
        Ok(Self {
            account: account::find(rows, account)?.map_or(AccountState::Open, |row| row.value.state),
            user: user.clone(),
            awaits_approval: approval::is_held(rows, account, user)?,
            attempts: lockout::find(rows, account, user.id)?,
            tries: factor::failed_attempts(rows, account, user.id)?,
            password,
            lacks_factor_since: demanded_from.filter(|from| *from <= now),
        })
    }

    /// Selects the audit records that name the principal or the addresses.
    fn evidence(&self, now: Timestamp) -> Option<Wanted> {
        let about = |action: &str| Wanted {
            action: Some(Pattern::Exact(action.to_owned())),
            target: Some(Pattern::Exact(Principal::User(self.user.id).to_string())),
            ..Wanted::default()
        };
        if !self.user.is_active() {
            // Disabling a user sets `updated_at`, so the record is not newer than that.
            let until = Some(self.user.updated_at.plus(Lifetime(1)));
            return Some(Wanted { since: Some(self.user.created_at), until, ..about("user.disable") });
        }
        let action = if self.attempts.locked_until(now).is_some() {
            "session.refuse"
        } else if self.tries.locked_until(now).is_some() || self.tries.failures > 0 {
            "factor.refuse"
        } else if self.failures() > 0 {
            "session.refuse"
        } else {
            return None;
        };
        Some(Wanted { since: Some(Timestamp(now.0.saturating_sub(A_DAY.0))), ..about(action) })
    }

    fn obstacle(&self, records: &[AuditRecord], now: Timestamp) -> Option<Obstacle> {
        if let AccountState::Closed { at } = self.account {
            return Some(Obstacle::AccountClosed { at });
        }
        match self.user.status {
            UserStatus::Active => {}
            UserStatus::Disabled | UserStatus::Deleted => return Some(self.disabled(records)),
        }
        if let Some(until) = self.attempts.locked_until(now) {
            let locked = self.counts().filter(|count| count.locked_until == Some(until));
            let is_locked = |count: &Count| count.locked_until.is_some_and(|until| now < until);
            return Some(Obstacle::Locked {
                until,
                failures: locked.map(|count| count.failures).max().unwrap_or_default(),
                from: addresses(records, Why::WrongPassword.text()),
                is_open_to_known: self.attempts.known.iter().any(|known| !is_locked(&known.count)),
            });
        }
        if let Some(until) = self.tries.locked_until(now) {
            let until = Some(until).filter(|until| *until < Timestamp(u64::MAX));
            return Some(Obstacle::CodesLocked { until, from: addresses(records, "") });
        }
        match self.password {
            PasswordState::Good => {}
            PasswordState::Expired { set_at } => return Some(Obstacle::PasswordExpired { set_at }),
            PasswordState::Missing => return Some(Obstacle::NoPassword),
        }
        if let Some(since) = self.lacks_factor_since {
            return Some(Obstacle::FactorMissing { since });
        }
        if self.tries.failures > 0 {
            let (failures, from) = (self.tries.failures, addresses(records, ""));
            return Some(Obstacle::WrongCodes { failures, from });
        }
        let (failures, from) = (self.failures(), addresses(records, Why::WrongPassword.text()));
        (failures > 0).then_some(Obstacle::WrongPasswords { failures, from })
    }

    /// Only the record shows that an earlier release has disabled a user who never signed in.
    fn disabled(&self, records: &[AuditRecord]) -> Obstacle {
        let by = records.first().map(|record| (record.by.clone(), record.at));
        if by.is_none() && self.awaits_approval {
            return Obstacle::AwaitsApproval { since: self.user.created_at };
        }
        Obstacle::Disabled { by }
    }

    fn counts(&self) -> impl Iterator<Item = &Count> {
        self.attempts.known.iter().map(|known| &known.count).chain([&self.attempts.strangers])
    }

    /// Wrong passwords since the last correct one. Failures before a lock that has ended do not count.
    fn failures(&self) -> u32 {
        let counts = self.counts().filter(|count| count.locked_until.is_none());
        counts.fold(0, |sum, count| sum.saturating_add(count.failures))
    }
}

/// The addresses in the records whose detail begins with `detail`, newest first.
fn addresses(records: &[AuditRecord], detail: &str) -> Vec<String> {
    let mut addresses = Vec::new();
    for record in records.iter().filter(|record| record.detail.starts_with(detail)) {
        if let Some(address) = &record.origin.address
            && !addresses.contains(address)
        {
            addresses.push(address.clone());
        }
    }
    addresses
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::domain::lockout::Known;
    use crate::domain::{Origin, SessionId, UserId, UserName};

    const NOW: Timestamp = Timestamp(1_800_000_000_000);
    const EARLIER: Timestamp = Timestamp(1_799_999_000_000);
    const LATER: Timestamp = Timestamp(1_800_000_600_000);

    /// A user who signs in every day.
    fn facts() -> Facts {
        let user = User {
            id: UserId::new(Uuid::from_u128(7)),
            is_root: false,
            name: Some(UserName::parse("olu").unwrap()),
            email: None,
            first_name: None,
            last_name: None,
            status: UserStatus::Active,
            epoch: 0,
            created_at: Timestamp(1),
            updated_at: EARLIER,
        };
        let attempts = Attempts {
            known: vec![Known { source: [1; 8], count: Count::default() }],
            last_success: Some(EARLIER),
            ..Attempts::default()
        };
        Facts {
            account: AccountState::Open,
            user,
            attempts,
            awaits_approval: false,
            tries: FailedAttempts::default(),
            password: PasswordState::Good,
            lacks_factor_since: None,
        }
    }

    fn record(by: Actor, address: &str, detail: &str) -> AuditRecord {
        AuditRecord {
            sequence: 1,
            at: EARLIER,
            revision: 1,
            by,
            origin: Origin { address: Some(address.to_owned()), agent: None },
            action: String::new(),
            target: String::new(),
            success: true,
            detail: detail.to_owned(),
            count: 1,
            previous: [0; 32],
            hash: [0; 32],
        }
    }

    fn obstacle(change: impl FnOnce(&mut Facts), records: &[AuditRecord]) -> Option<Obstacle> {
        let mut facts = facts();
        change(&mut facts);
        facts.obstacle(records, NOW)
    }

    #[test]
    fn nothing_keeps_out_who_signs_in_every_day() {
        assert_eq!(obstacle(|_| {}, &[]), None);
        assert_eq!(facts().evidence(NOW), None);
    }

    #[test]
    fn what_has_to_end_first_is_named_first() {
        type End = fn(&mut Facts);
        let mut facts = facts();
        facts.account = AccountState::Closed { at: EARLIER };
        facts.user.status = UserStatus::Disabled;
        facts.attempts.strangers = Count { failures: 5, locked_until: Some(LATER), judged: 0 };
        facts.tries =
            FailedAttempts { failures: 1, locks: 1, locked_at: Some(EARLIER), locked_until: Some(LATER) };
        facts.password = PasswordState::Expired { set_at: Timestamp(1) };
        facts.lacks_factor_since = Some(EARLIER);
        let ends: [(End, Obstacle); 7] = [
            (|_| {}, Obstacle::AccountClosed { at: EARLIER }),
            (|facts| facts.account = AccountState::Reopened { at: EARLIER }, Obstacle::Disabled { by: None }),
            (
                |facts| facts.user.status = UserStatus::Active,
                Obstacle::Locked { until: LATER, failures: 5, from: Vec::new(), is_open_to_known: true },
            ),
            (
                |facts| facts.attempts.strangers = Count { failures: 2, ..Count::default() },
                Obstacle::CodesLocked { until: Some(LATER), from: Vec::new() },
            ),
            (
                |facts| facts.tries = FailedAttempts { failures: 1, ..FailedAttempts::default() },
                Obstacle::PasswordExpired { set_at: Timestamp(1) },
            ),
            (|facts| facts.password = PasswordState::Good, Obstacle::FactorMissing { since: EARLIER }),
            (|facts| facts.lacks_factor_since = None, Obstacle::WrongCodes { failures: 1, from: Vec::new() }),
        ];
        for (end, next) in ends {
            end(&mut facts);
            assert_eq!(facts.obstacle(&[], NOW), Some(next));
        }
        facts.tries = FailedAttempts::default();
        let wrong = Obstacle::WrongPasswords { failures: 2, from: Vec::new() };
        assert_eq!(facts.obstacle(&[], NOW), Some(wrong));
    }

    #[test]
    fn whoever_was_disabled_is_told_from_who_was_never_let_in() {
        let principal = Principal::User(UserId::new(Uuid::from_u128(8)));
        let ben = Actor::SignedIn { principal, session: SessionId::new(Uuid::from_u128(9)) };
        let disabled = |is_decided: bool, records: &[AuditRecord]| {
            let change = |facts: &mut Facts| {
                facts.user.status = UserStatus::Disabled;
                facts.awaits_approval = !is_decided;
            };
            obstacle(change, records)
        };
        let by_ben = Obstacle::Disabled { by: Some((ben.clone(), EARLIER)) };
        let record = [record(ben, "10.0.0.4", "")];
        assert_eq!(disabled(true, &record), Some(by_ben.clone()));
        assert_eq!(disabled(false, &record), Some(by_ben));
        assert_eq!(disabled(true, &[]), Some(Obstacle::Disabled { by: None }));
        assert_eq!(disabled(false, &[]), Some(Obstacle::AwaitsApproval { since: Timestamp(1) }));
    }

    #[test]
    fn a_lock_names_each_address_once_and_says_whom_it_spares() {
        let tries = [
            record(Actor::Anonymous, "198.51.100.7", "wrong password; locked"),
            record(Actor::Anonymous, "203.0.113.9", "password expired"),
            record(Actor::Anonymous, "198.51.100.7", "wrong password"),
            record(Actor::Anonymous, "192.0.2.1", "wrong password"),
        ];
        let lock = Count { failures: 5, locked_until: Some(LATER), judged: 0 };
        let locked = |is_open_to_known| Obstacle::Locked {
            until: LATER,
            failures: 5,
            from: vec!["198.51.100.7".to_owned(), "192.0.2.1".to_owned()],
            is_open_to_known,
        };
        assert_eq!(obstacle(|facts| facts.attempts.strangers = lock, &tries), Some(locked(true)));
        let known = |facts: &mut Facts| facts.attempts.known = vec![Known { source: [1; 8], count: lock }];
        assert_eq!(obstacle(known, &tries), Some(locked(false)));
    }

    #[test]
    fn a_lock_that_is_over_keeps_nobody_out() {
        let over = Count { failures: 5, locked_until: Some(EARLIER), judged: 0 };
        assert_eq!(obstacle(|facts| facts.attempts.strangers = over, &[]), None);
        let for_good =
            FailedAttempts { locked_until: Some(Timestamp(u64::MAX)), ..FailedAttempts::default() };
        let codes = Obstacle::CodesLocked { until: None, from: Vec::new() };
        assert_eq!(obstacle(|facts| facts.tries = for_good, &[]), Some(codes));
    }
}
