//! Limits the wrong codes that a user may enter after the correct password.
//!
//! As with passwords, a wrong code is counted here before the client gets the reply, see [`crate::lockout`].
//! Strangers do not know the password, so there is one count for all sources. Each lockout is longer than the one before,
//! because an authenticator app has only a million codes.
//!
//! # Why a lockout does not apply to recovery codes
//! They cannot be guessed. They let the owner sign in while an attacker with the password keeps causing lockouts. A recovery
//! code does not end the lockout, or the attacker could go on guessing. A new password ends it, and stops the attacker.
//!
//! # Why the start of a lockout is stored after its end
//! A client that proved the password before the lockout has had enough attempts, and must prove the password again.

use serde::{Deserialize, Serialize};

use super::{PROVE_WITHIN, usable};
use crate::mail::outbox::{Notice, notify};
use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, Read, Rejection, Reply, Timestamp, UserId, lockout};

/// The recorded wrong codes of one user.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedAttempts {
    /// Consecutive wrong codes since the last lockout.
    pub failures: u32,
    /// Consecutive lockouts.
    pub locks: u32,
    /// When the last lockout began.
    pub locked_at: Option<Timestamp>,
    pub locked_until: Option<Timestamp>,
}

/// The number of wrong codes that causes a lockout.
const FAILURES: u32 = 5;
const FIRST_LOCK: Lifetime = Lifetime::from_secs(900);
const LONGEST_LOCK: Lifetime = Lifetime::from_secs(86_400);
/// After a hundred consecutive wrong codes, only a new password or an administrator ends the lockout.
const LOCKS: u32 = 100 / FAILURES;

impl FailedAttempts {
    /// The end of the current lockout, in which no code of an app is accepted.
    pub fn locked_until(&self, now: Timestamp) -> Option<Timestamp> {
        self.locked_until.filter(|until| now < *until)
    }

    fn fail(&mut self, now: Timestamp) {
        self.failures = self.failures.saturating_add(1);
        if self.failures < FAILURES {
            return;
        }
        self.locks = self.locks.saturating_add(1);
        self.failures = 0;
        self.locked_at = Some(now);
        self.locked_until = Some(now.plus(lock_for(self.locks)));
    }
}

/// Each consecutive lockout is four times as long as the one before.
fn lock_for(locks: u32) -> Lifetime {
    if locks >= LOCKS {
        return Lifetime(u64::MAX);
    }
    let times = 4_u64.saturating_pow(locks.saturating_sub(1));
    Lifetime(FIRST_LOCK.0.saturating_mul(times)).min(LONGEST_LOCK)
}

/// The recorded wrong codes of this user.
pub fn failed_attempts(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<FailedAttempts, Rejection> {
    let found = tables::FAILED_CODES.get(rows, account, user.uuid().as_bytes())?;
    Ok(found.map_or_default(|row| row.value))
}

/// Whether a password that matched at `proven_at` no longer counts as first step: it is too old, or a lockout began since
/// then.
pub fn is_first_step_expired(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    proven_at: Timestamp,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let locked_at = failed_attempts(rows, account, user)?.locked_at;
    Ok(proven_at.plus(PROVE_WITHIN) < now || locked_at.is_some_and(|at| proven_at < at))
}

/// Counts a wrong code. Does not count it during a lockout, or when a correct code would not open a session either: then the
/// reply reveals nothing.
pub(super) fn refuse(
    context: &mut Context<'_>,
    user: UserId,
    proven_at: Timestamp,
) -> Result<Reply, Rejection> {
    let (account, at) = (context.account, context.at);
    let mut attempts = failed_attempts(context.rows, account, user)?;
    let opens_nothing = attempts.locked_until(at).is_some()
        || is_first_step_expired(context.rows, account, user, proven_at, at)?
        || usable(context.rows, account, user)?.is_empty();
    if !opens_nothing {
        let locks = attempts.locks;
        attempts.fail(at);
        save(context, user, &attempts)?;
        if attempts.locked_until(at).is_some() {
            lockout::record_start(context, user, "wrong MFA codes")?;
        }
        // An attacker has the password, or reads the mails. Only the first lockout sends a notice, because later ones tell
        // the owner nothing new.
        if (locks, attempts.locks) == (0, 1) {
            notify(context, user, Notice::CodesLocked)?;
        }
    }
    Ok(Reply::SignInRefused { locked_until: attempts.locked_until(at) })
}

/// Resets the count after a sign-in, but does not end a lockout.
pub(super) fn succeeded(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if failed_attempts(context.rows, context.account, user)?.locked_until(context.at).is_none() {
        reset_attempts(context, user)?;
    }
    Ok(())
}

/// Ends a lockout and resets the count. Returns whether that changed anything.
pub(crate) fn reset_attempts(context: &mut Context<'_>, user: UserId) -> Result<bool, Rejection> {
    let before = failed_attempts(context.rows, context.account, user)?;
    let attempts = FailedAttempts { locked_at: before.locked_at, ..FailedAttempts::default() };
    if attempts == before {
        return Ok(false);
    }
    save(context, user, &attempts)?;
    Ok(true)
}

fn save(context: &mut Context<'_>, user: UserId, attempts: &FailedAttempts) -> Result<(), Rejection> {
    tables::FAILED_CODES.put(context.rows, context.account, user.uuid().as_bytes(), attempts)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn locks_grow_up_to_a_day_and_the_last_one_stays() {
        let (mut attempts, mut now, mut quarters) = (FailedAttempts::default(), Timestamp(1), Vec::new());
        for _ in 0..LOCKS {
            for _ in 0..FAILURES {
                assert_eq!(attempts.locked_until(now), None);
                attempts.fail(now);
            }
            let until = attempts.locked_until(now).unwrap();
            quarters.push((until.0 - now.0) / 900_000);
            now = until;
        }
        assert_eq!(quarters[..6], [1, 4, 16, 64, 96, 96]);
        assert_eq!((quarters[18], now), (96, Timestamp(u64::MAX)));
    }
}
