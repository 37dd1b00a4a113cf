//! The settings of an account, and the lockouts of its users.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{Account, Answer, Call, FactorKind, Read, Users, Write};
use crate::wire;

/// The settings of an account.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each is a setting of its own")]
pub struct Settings {
    /// The rules for passwords.
    pub passwords: PasswordsRule,
    /// The lockout after wrong passwords.
    pub lockout: LockoutRule,
    /// Whether only subjects with an active API key can become members.
    pub strict_users: bool,
    /// The rules for self-registration.
    pub registration: RegistrationRule,
    /// The allowed domains of e-mail addresses for self-registration; an empty list allows all.
    #[serde(default)]
    pub registration_domains: Vec<String>,
    /// Whether self-registered users are disabled until an administrator enables them.
    #[serde(default)]
    pub registration_needs_approval: bool,
    /// Whether users can sign in with a code from a mail, without a password.
    #[serde(default)]
    pub sign_in_by_mail: bool,
    /// Who must have a second factor to sign in.
    #[serde(default)]
    pub second_factor: SecondFactorRule,
    /// The second factors that users may add: apps, passkeys with security keys, or none. Existing factors remain.
    #[serde(default)]
    pub second_factor_kinds: Vec<FactorKind>,
    /// How many days a device can be remembered, so that sign-ins on it do not require the second factor.
    #[serde(default)]
    pub remember_days: u8,
    /// Whether users can delete themselves in the browser.
    #[serde(default)]
    pub users_delete_themselves: bool,
    /// The retention of the audit logs.
    pub retention: RetentionRule,
}

/// Changes to the settings; `None` leaves a setting unchanged.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct SettingsChanges {
    /// The rules for passwords.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passwords: Option<PasswordsRule>,
    /// The lockout after wrong passwords.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lockout: Option<LockoutRule>,
    /// Whether only subjects with an active API key can become members.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub strict_users: Option<bool>,
    /// The rules for self-registration.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub registration: Option<RegistrationRule>,
    /// The allowed domains of e-mail addresses for self-registration; an empty list allows all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub registration_domains: Option<Vec<String>>,
    /// Whether self-registered users are disabled until an administrator enables them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub registration_needs_approval: Option<bool>,
    /// Whether users can sign in with a code from a mail, without a password.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sign_in_by_mail: Option<bool>,
    /// Who must have a second factor to sign in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub second_factor: Option<SecondFactorRule>,
    /// The second factors that users may add: apps, passkeys with security keys, or none. Existing factors remain.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub second_factor_kinds: Option<Vec<FactorKind>>,
    /// How many days a device can be remembered: at most 90, and 0 disables it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remember_days: Option<u8>,
    /// Whether users can delete themselves in the browser.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub users_delete_themselves: Option<bool>,
    /// Must be `true` to require a second factor of all users, because clients of older APIs cannot ask for one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub confirm: bool,
    /// The retention of the audit logs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retention: Option<RetentionRule>,
}

/// The settings of an account that limit what users change about themselves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct SelfService {
    /// Whether users choose their own username. If not, their new email address needs its link or code.
    pub users_change_names: bool,
    /// Whether users change their own email address.
    pub users_change_email: bool,
}

impl Default for SelfService {
    fn default() -> Self {
        Self { users_change_names: true, users_change_email: true }
    }
}

/// Where the roles that require MFA count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct MfaRoleSettings {
    /// Whether they also count on a type or a resource, and not only on `*`.
    pub mfa_for_resource_roles: bool,
}

/// When an offboarding is complete.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct OffboardingSettings {
    /// Whether each application must be confirmed that the user was allowed but never opened.
    pub strict_offboarding: bool,
}

/// The settings of an account for passkeys.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct PasskeySettings {
    /// Whether a passkey turns MFA on for its user, so that the password alone no longer signs in.
    pub passkeys_enable_mfa: bool,
}

/// How long a browser stays signed in. The defaults are the longest values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct SessionSettings {
    /// The lifetime of the SSO session, in seconds: 300 to 43200.
    pub session_lifetime_s: u64,
    /// Its lifetime with "Keep me signed in", in days: at most 30. 0 removes that choice.
    pub keep_signed_in_days: u8,
}

impl Default for SessionSettings {
    fn default() -> Self {
        Self { session_lifetime_s: 43_200, keep_signed_in_days: 30 }
    }
}

/// The rules for passwords.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PasswordsRule {
    /// The account's own policy; without one, each API has its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub own: Option<PasswordPolicy>,
}

/// The rules for a new password.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each is a rule of its own, on or off")]
pub struct PasswordPolicy {
    /// Minimum length in characters: 1 to 64.
    pub min_chars: u8,
    /// Maximum length in characters: 64 to 128.
    pub max_chars: u8,
    /// The character classes that must occur at least once.
    pub required: Vec<CharacterClass>,
    /// Whether names of the user and of the product are forbidden in it.
    pub no_names: bool,
    /// Whether common passwords are forbidden.
    pub no_common: bool,
    /// Whether beginnings like `password` or `qwerty` are forbidden.
    pub no_beginnings: bool,
    /// Whether rows of the keyboard are forbidden in it.
    pub no_keyboard_rows: bool,
    /// The number of previous passwords that it must differ from: at most 24.
    pub history: u8,
    /// Seconds after which the password must be changed before a sign-in: at least one day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_age_s: Option<u64>,
}

/// A class of characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CharacterClass {
    UpperCase,
    LowerCase,
    Digit,
    SpecialCharacter,
}

/// The lockout after wrong passwords.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockoutRule {
    /// The number of failures in a row that cause a lockout; at most 100, and 0 disables it.
    pub failures: u32,
    /// The duration of a lockout in seconds: a minute to a day.
    pub lock_for_s: u64,
}

/// The rules for self-registration, see [`Account::register`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegistrationRule {
    pub open: bool,
    /// The roles of self-registered users.
    #[serde(default)]
    pub roles: Vec<String>,
}

/// Who must have a second factor to sign in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecondFactorRule {
    pub required: bool,
    /// Requires it only of users with one of these roles; an empty list means all users.
    pub roles: Vec<String>,
    /// Users without a second factor can still sign in for this many days after the rule is set or the user is created:
    /// at most 365.
    pub grace_days: u32,
}

/// The retention of the audit logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetentionRule {
    /// The retention of the audit log of actions, in seconds: at least one day.
    pub acts_for_s: u64,
    /// The number of records of permission checks that are kept: at most 1,000,000.
    pub checks: u64,
}

/// The failed sign-ins of a user, and whether they cause a lockout.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Lockout {
    /// Whether a lockout is active now.
    pub locked: bool,
    /// Failed attempts from addresses where the user never signed in.
    pub strangers: FailureCount,
    /// Failed attempts from addresses where the user signed in recently, the latest last.
    pub known: Vec<FailureCount>,
    /// Wrong codes of second factors since the last lockout.
    pub second_factor: Option<FailureCount>,
}

/// Failures in a row.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct FailureCount {
    /// The number of failures.
    pub failures: u32,
    /// The end of the lockout, if there is one.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub locked_until: Option<SystemTime>,
}

impl Account {
    /// Shows the settings of the account.
    pub fn settings(&self) -> Call<Answer<Settings>, Read> {
        self.get(self.below("settings"))
    }

    /// Changes the settings, and returns the new ones.
    pub fn change_settings(&self, changes: &SettingsChanges) -> Call<Answer<Settings>, Write> {
        self.write(Method::PATCH, self.below("settings")).json(changes)
    }

    /// Shows what users may change about themselves.
    pub fn self_service(&self) -> Call<Answer<SelfService>, Read> {
        self.get(self.below("settings"))
    }

    /// Sets what users may change about themselves.
    pub fn set_self_service(&self, settings: &SelfService) -> Call<Answer<SelfService>, Write> {
        self.write(Method::PATCH, self.below("settings")).json(settings)
    }

    /// Shows how long a browser stays signed in.
    pub fn session_settings(&self) -> Call<Answer<SessionSettings>, Read> {
        self.get(self.below("settings"))
    }

    /// Sets how long a browser stays signed in. Shorter values also end existing sessions.
    pub fn set_session_settings(&self, settings: &SessionSettings) -> Call<Answer<SessionSettings>, Write> {
        self.write(Method::PATCH, self.below("settings")).json(settings)
    }

    /// Shows where the roles that require MFA count.
    pub fn mfa_role_settings(&self) -> Call<Answer<MfaRoleSettings>, Read> {
        self.get(self.below("settings"))
    }

    /// Sets whether the roles that require MFA also count on a type or a resource.
    pub fn set_mfa_for_resource_roles(
        &self,
        mfa_for_resource_roles: bool,
    ) -> Call<Answer<MfaRoleSettings>, Write> {
        self.write(Method::PATCH, self.below("settings")).json(&MfaRoleSettings { mfa_for_resource_roles })
    }

    /// Shows whether applications that were never opened keep an offboarding open.
    pub fn offboarding_settings(&self) -> Call<Answer<OffboardingSettings>, Read> {
        self.get(self.below("settings"))
    }

    /// Sets whether applications that were never opened keep an offboarding open.
    pub fn set_strict_offboarding(
        &self,
        strict_offboarding: bool,
    ) -> Call<Answer<OffboardingSettings>, Write> {
        self.write(Method::PATCH, self.below("settings")).json(&OffboardingSettings { strict_offboarding })
    }

    /// Shows whether a passkey turns MFA on for its user.
    pub fn passkey_settings(&self) -> Call<Answer<PasskeySettings>, Read> {
        self.get(self.below("settings"))
    }

    /// Sets whether a passkey turns MFA on for its user.
    pub fn set_passkeys_enable_mfa(&self, passkeys_enable_mfa: bool) -> Call<Answer<PasskeySettings>, Write> {
        self.write(Method::PATCH, self.below("settings")).json(&PasskeySettings { passkeys_enable_mfa })
    }
}

impl Users {
    /// Shows the failed sign-ins of a user, and whether they cause a lockout.
    pub fn lockout(&self, user: impl Display) -> Call<Answer<Lockout>, Read> {
        self.0.get(self.0.below("users").name(user).word("lockout"))
    }

    /// Ends all lockouts of a user, and resets the failures.
    pub fn unlock(&self, user: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.0.below("users").name(user).word("lockout"))
    }
}
