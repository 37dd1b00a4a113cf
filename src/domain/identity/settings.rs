//! Settings that each account chooses for itself. They are replicated, because every node must decide alike.

use serde::{Deserialize, Serialize};

use crate::audit::retention;
use crate::lockout::Lockout;
use crate::policy::PasswordPolicy;
use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, Read, Rejection, Reply, RoleName, Stored, Timestamp};

/// The settings of an account. An account that never changed them has the defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    pub passwords: PasswordRule,
    pub lockout: Lockout,
    /// Whether a subject can get roles only while it has a valid key of its own, as in RODMENA `auth`.
    pub strict_users: bool,
    pub registration: Registration,
    /// As requested. [`retention::in_force`] may be longer.
    pub retention: Retention,
}

/// The policy for new passwords.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum PasswordRule {
    /// The policy of the API that receives the password: each older system has its own.
    #[default]
    OfSurface,
    /// The account's own policy, for all APIs.
    Own(PasswordPolicy),
}

impl PasswordRule {
    /// The policy that applies to a password, if `of_surface` is the policy of the API that received it.
    pub const fn policy(self, of_surface: PasswordPolicy) -> PasswordPolicy {
        match self {
            Self::OfSurface => of_surface,
            Self::Own(policy) => policy,
        }
    }

    /// Whether a password that was set at `set_at` is too old at `at` to sign in with. Under the policies of
    /// the APIs, passwords never expire.
    pub fn has_expired(self, set_at: Timestamp, at: Timestamp) -> bool {
        match self {
            Self::OfSurface => false,
            Self::Own(policy) => policy.has_expired(set_at, at),
        }
    }
}

/// Whether people can register themselves.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Registration {
    #[default]
    Closed,
    Open {
        /// The roles of new users who register.
        roles: Vec<RoleName>,
    },
}

impl Registration {
    /// The roles of users who register; none if registration is closed.
    pub fn roles(&self) -> &[RoleName] {
        match self {
            Self::Open { roles } => roles,
            Self::Closed => &[],
        }
    }
}

/// How long the audit trails are kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Retention {
    /// Changes and attempts, by age. At least one day.
    pub acts: Lifetime,
    /// Queries (permission checks and similar), by number of records. At most [`Retention::MAX_CHECKS`],
    /// because every node holds them in memory.
    pub checks: u64,
}

impl Retention {
    /// The most records of queries for one account.
    pub const MAX_CHECKS: u64 = 1_000_000;
    const MIN_ACTS: Lifetime = Lifetime::from_secs(86_400);
}

impl Default for Retention {
    fn default() -> Self {
        Self { acts: Lifetime::from_secs(400 * 86_400), checks: 10_000 }
    }
}

/// The settings to change; `None` keeps a setting.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsChanges {
    pub passwords: Option<PasswordRule>,
    pub lockout: Option<Lockout>,
    pub strict_users: Option<bool>,
    pub registration: Option<Registration>,
    pub retention: Option<Retention>,
}

/// The account's settings; `None` if they were never changed.
pub fn find(rows: &dyn Read, account: AccountId) -> Result<Option<Stored<Settings>>, Rejection> {
    tables::SETTINGS.get(rows, account, &[])
}

/// The account's settings, or the defaults.
pub fn of(rows: &dyn Read, account: AccountId) -> Result<Settings, Rejection> {
    Ok(find(rows, account)?.map_or_default(|row| row.value))
}

pub(crate) fn change(context: &mut Context<'_>, changes: &SettingsChanges) -> Result<Reply, Rejection> {
    let before = of(context.rows, context.account)?;
    let after = Settings {
        passwords: changes.passwords.unwrap_or(before.passwords),
        lockout: changes.lockout.unwrap_or(before.lockout),
        strict_users: changes.strict_users.unwrap_or(before.strict_users),
        registration: changes.registration.clone().unwrap_or_else(|| before.registration.clone()),
        retention: changes.retention.unwrap_or(before.retention),
    };
    if after == before {
        return Ok(Reply::Changed(false));
    }
    after.check()?;

    retention::pin(context)?;
    tables::SETTINGS.put(context.rows, context.account, &[], &after)?;
    retention::review(context)?;
    Ok(Reply::Changed(true))
}

/// Removes a deleted role from the roles of users who register.
pub(crate) fn remove_role(context: &mut Context<'_>, role: &RoleName) -> Result<(), Rejection> {
    let mut settings = of(context.rows, context.account)?;
    if let Registration::Open { roles } = &mut settings.registration
        && roles.contains(role)
    {
        roles.retain(|other| other != role);
        tables::SETTINGS.put(context.rows, context.account, &[], &settings)?;
    }
    Ok(())
}

impl Settings {
    fn check(&self) -> Result<(), Rejection> {
        if let PasswordRule::Own(policy) = self.passwords {
            policy.validated()?;
        }
        self.lockout.check()?;
        if self.retention.acts < Retention::MIN_ACTS {
            return Err(Rejection::invalid("retention", "what was done is kept for a day at least"));
        }
        if self.retention.checks > Retention::MAX_CHECKS {
            return Err(Rejection::invalid("retention", "at most 1000000 checks are kept"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_grow_too_old_where_the_account_says_so_and_by_no_surface() {
        let day = Lifetime::from_secs(86_400);
        let own = PasswordRule::Own(PasswordPolicy { max_age: Some(day), ..PasswordPolicy::MODERN });
        for (at, is_over) in [(day.0 - 1, false), (day.0 + 1, true)] {
            assert_eq!(own.has_expired(Timestamp(0), Timestamp(at)), is_over);
            assert!(!PasswordRule::OfSurface.has_expired(Timestamp(0), Timestamp(at)));
        }
    }

    #[test]
    fn trails_have_bounds() {
        let kept = |acts: Lifetime, checks: u64| Retention { acts, checks };
        let check = |retention| Settings { retention, ..Settings::default() }.check();
        assert_eq!(check(kept(Retention::MIN_ACTS, 1_000_000)), Ok(()));
        assert!(check(kept(Retention::MIN_ACTS, 1_000_001)).is_err());
        assert!(check(kept(Lifetime(Retention::MIN_ACTS.0 - 1), 0)).is_err());
    }
}
