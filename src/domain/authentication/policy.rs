//! Password policies: the rules of an account for new passwords, as data.
//!
//! This module stores policies and checks that they are consistent. It never sees a password.
//! `auth::policy::breaches` checks a password where it is set.

use serde::{Deserialize, Serialize};

use crate::sign_in::SignInPolicy;
use crate::{Lifetime, Rejection, Timestamp};

/// The rules for new passwords. They are checked when a password is set, not at sign-in, so a stricter policy locks
/// no user out.
///
/// Values from a caller must pass [`PasswordPolicy::validated`] before they are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each is a rule of its own, on or off")]
pub struct PasswordPolicy {
    /// The fewest characters (Unicode code points), 1 to [`PasswordPolicy::ALWAYS_ALLOWED_CHARS`].
    pub min_chars: u8,
    /// The most characters, [`PasswordPolicy::ALWAYS_ALLOWED_CHARS`] to [`PasswordPolicy::MAX_CHARS`].
    pub max_chars: u8,
    /// Character classes of which the password must contain at least one character each.
    pub required: CharacterClasses,
    /// The password must not contain the user's name, the local part of the e-mail address or the name of this
    /// product, in any case.
    pub no_names: bool,
    /// The password must not be a common password or a common word, or a slight variation of one.
    pub no_common: bool,
    /// The password must not start with one of [`FORBIDDEN_BEGINNINGS`], in any case.
    pub no_beginnings: bool,
    /// The password must not contain one of [`KEYBOARD_ROWS`], in any case, forwards or backwards.
    pub no_keyboard_rows: bool,
    /// The password must differ from this number of the user's last passwords, including the current one: 0 to
    /// [`PasswordPolicy::MAX_HISTORY`].
    pub history: u8,
    /// The age at which a password expires: the user must change it before signing in again. At least
    /// [`PasswordPolicy::MIN_AGE`]. `None`, which is recommended, means never.
    pub max_age: Option<Lifetime>,
}

/// A set of character classes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "a set of four members")]
pub struct CharacterClasses {
    /// A letter in upper case, of any script.
    pub upper: bool,
    /// A letter in lower case, of any script.
    pub lower: bool,
    /// A digit, of any script.
    pub digit: bool,
    /// One of [`SPECIAL_CHARACTERS`].
    pub special: bool,
}

/// The special characters, as in Keystone.
pub const SPECIAL_CHARACTERS: &str = r#"!@#$%^&*(),.?":{}|<>"#;

/// Forbidden beginnings under [`PasswordPolicy::no_beginnings`], in lower case: Keystone's list.
pub const FORBIDDEN_BEGINNINGS: [&str; 8] =
    ["password", "123456", "qwerty", "admin", "letmein", "welcome", "monkey", "dragon"];

/// Keyboard rows that are forbidden under [`PasswordPolicy::no_keyboard_rows`], in lower case: Keystone's list.
///
/// Only a complete row counts. Shorter runs would refuse passwords that Keystone always allowed (`1234` in the
/// middle), and ordinary words: `erty` is in "property", `trew` in "strewn". Passwords typed along a row are caught
/// by [`PasswordPolicy::no_common`], which checks the whole password.
pub const KEYBOARD_ROWS: [&str; 4] = ["qwertyuiop", "asdfghjkl", "zxcvbnm", "1234567890"];

impl PasswordPolicy {
    /// The most characters of any password, under any policy.
    pub const MAX_CHARS: u8 = 128;
    /// Every policy allows passwords of this length, and none requires more (NIST SP 800-63B-4, section 3.1.1.2:
    /// verifiers permit at least 64).
    pub const ALWAYS_ALLOWED_CHARS: u8 = 64;
    /// The most earlier passwords that are stored for a user.
    pub const MAX_HISTORY: u8 = 24;
    /// The shortest [`PasswordPolicy::max_age`]: one day.
    pub const MIN_AGE: Lifetime = Lifetime::from_secs(24 * 60 * 60);

    /// The default policy of an account: a minimum length and no common passwords, but no composition rules (NIST SP
    /// 800-63B-4, section 3.1.1.2; OWASP ASVS 5.0, 6.2.4, 6.2.5 and 6.2.11). NIST requires 15 characters where the
    /// password is the only factor. [Our pages](PasswordPolicy::of_pages) do that; an account that wants it
    /// everywhere raises `min_chars`.
    pub const MODERN: Self = Self { min_chars: 8, no_names: true, no_common: true, ..Self::ENGINE };

    /// The policy of `/iam/v1`, the root-and-IAM-user engine: any non-empty password.
    pub const ENGINE: Self = Self {
        min_chars: 1,
        max_chars: Self::MAX_CHARS,
        required: CharacterClasses { upper: false, lower: false, digit: false, special: false },
        no_names: false,
        no_common: false,
        no_beginnings: false,
        no_keyboard_rows: false,
        history: 0,
        max_age: None,
    };

    /// The policy of `/api/v1`, Keystone. It refuses common passwords only by their beginnings and by keyboard rows,
    /// as its clients expect: its own example, `SecurePassword123!`, is made of two common words.
    ///
    /// Keystone's settings also name a maximum age of 90 days, which Keystone never enforced. It is off here: users
    /// who must change a password change one character, and NIST SP 800-63B-4 forbids a forced change without
    /// evidence of compromise. An account that needs it sets [`PasswordPolicy::max_age`].
    pub const KEYSTONE: Self = Self {
        min_chars: 8,
        required: CharacterClasses { upper: true, lower: true, digit: true, special: true },
        no_names: true,
        no_beginnings: true,
        no_keyboard_rows: true,
        history: 5,
        ..Self::ENGINE
    };

    /// The policy of the hosted pages on which users choose passwords: [`PasswordPolicy::MODERN`], but with at least
    /// 15 characters, unless every user always needs a second factor too.
    pub fn of_pages(sign_in: &SignInPolicy) -> Self {
        let demand = sign_in.demand.as_ref();
        let is_enough = demand.is_none_or(|demand| !demand.roles.is_empty() || demand.grace > Lifetime(0));
        Self { min_chars: if is_enough { 15 } else { Self::MODERN.min_chars }, ..Self::MODERN }
    }

    /// The policy, if it is consistent: users can satisfy it, and each limit is in the supported range.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] with the first limit that is out of range.
    pub fn validated(self) -> Result<Self, Rejection> {
        let senseless = |rule: String| Err(Rejection::invalid("password_policy", &rule));
        if !(1..=Self::ALWAYS_ALLOWED_CHARS).contains(&self.min_chars) {
            return senseless(format!("min_chars is 1 to {}", Self::ALWAYS_ALLOWED_CHARS));
        }
        if !(Self::ALWAYS_ALLOWED_CHARS..=Self::MAX_CHARS).contains(&self.max_chars) {
            let (least, most) = (Self::ALWAYS_ALLOWED_CHARS, Self::MAX_CHARS);
            return senseless(format!("max_chars is {least} to {most}"));
        }
        if self.history > Self::MAX_HISTORY {
            return senseless(format!("history is at most {}", Self::MAX_HISTORY));
        }
        if self.max_age.is_some_and(|age| age < Self::MIN_AGE) {
            return senseless("max_age is at least one day".to_owned());
        }
        Ok(self)
    }

    /// How many of the last passwords, including the current one, a new password must differ from. This is
    /// [`PasswordPolicy::history`], but at least 1 if passwords expire: the user must really change the password.
    pub fn remembered(&self) -> u8 {
        self.history.max(u8::from(self.max_age.is_some()))
    }

    /// Whether a password that was set at `set_at` is too old at `at` to sign in with.
    pub fn has_expired(&self, set_at: Timestamp, at: Timestamp) -> bool {
        self.max_age.is_some_and(|age| at >= set_at.plus(age))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RoleName;
    use crate::sign_in::Demand;

    const DAY: u64 = 86_400_000;

    type Change = fn(&mut PasswordPolicy);

    #[test]
    fn the_surfaces_policies_make_sense() {
        for policy in [PasswordPolicy::MODERN, PasswordPolicy::ENGINE, PasswordPolicy::KEYSTONE] {
            assert_eq!(policy.validated(), Ok(policy));
            assert_eq!(policy.max_age, None, "nobody has to change a good password");
        }
        assert_eq!(PasswordPolicy::MODERN.required, CharacterClasses::default(), "no composition rule");
    }

    #[test]
    fn pages_ask_for_longer_passwords_where_one_alone_signs_in() {
        let demand = |roles: &[&str], grace| {
            let roles = roles.iter().map(|role| RoleName::parse(role).unwrap()).collect();
            Some(Demand { roles, since: Timestamp(1), grace: Lifetime(grace) })
        };
        for (demand, min_chars) in
            [(None, 15), (demand(&["admin"], 0), 15), (demand(&[], DAY), 15), (demand(&[], 0), 8)]
        {
            let policy = PasswordPolicy::of_pages(&SignInPolicy { demand, ..SignInPolicy::default() });
            assert_eq!(policy, PasswordPolicy { min_chars, ..PasswordPolicy::MODERN });
        }
    }

    #[test]
    fn limits_out_of_range_are_refused_by_name() {
        let with = |change: Change| {
            let mut policy = PasswordPolicy::MODERN;
            change(&mut policy);
            policy.validated()
        };
        let refused: [(Change, &str); 8] = [
            (|policy| policy.min_chars = 0, "min_chars is 1 to 64"),
            (|policy| policy.min_chars = 65, "min_chars is 1 to 64"),
            (|policy| (policy.min_chars, policy.max_chars) = (20, 10), "max_chars is 64 to 128"),
            (|policy| policy.max_chars = 63, "max_chars is 64 to 128"),
            (|policy| policy.max_chars = 129, "max_chars is 64 to 128"),
            (|policy| policy.history = 25, "history is at most 24"),
            (|policy| policy.max_age = Some(Lifetime(DAY - 1)), "max_age is at least one day"),
            (|policy| policy.max_age = Some(Lifetime(0)), "max_age is at least one day"),
        ];
        for (change, rule) in refused {
            assert_eq!(with(change), Err(Rejection::invalid("password_policy", rule)));
        }
        let allowed: [Change; 4] = [
            |policy| policy.min_chars = 1,
            |policy| (policy.min_chars, policy.max_chars) = (64, 64),
            |policy| policy.history = 24,
            |policy| policy.max_age = Some(Lifetime(DAY)),
        ];
        for change in allowed {
            assert!(with(change).is_ok());
        }
    }

    #[test]
    fn a_password_expires_at_its_age_and_without_one_never() {
        let mut policy = PasswordPolicy { max_age: Some(Lifetime(90 * DAY)), ..PasswordPolicy::MODERN };
        let set_at = Timestamp(5);
        for (at, has_expired) in [(0, false), (5, false), (90 * DAY + 4, false), (90 * DAY + 5, true)] {
            assert_eq!(policy.has_expired(set_at, Timestamp(at)), has_expired, "{at}");
        }
        policy.max_age = None;
        assert!(!policy.has_expired(set_at, Timestamp(u64::MAX)));
    }

    #[test]
    fn a_password_that_grows_too_old_is_changed_for_another() {
        for (history, max_age, remembered) in
            [(0, None, 0), (5, None, 5), (0, Some(Lifetime(DAY)), 1), (5, Some(Lifetime(DAY)), 5)]
        {
            assert_eq!(
                PasswordPolicy { history, max_age, ..PasswordPolicy::ENGINE }.remembered(),
                remembered
            );
        }
    }

    #[test]
    fn the_lists_are_in_the_form_they_are_compared_in() {
        for text in FORBIDDEN_BEGINNINGS.iter().chain(&KEYBOARD_ROWS) {
            assert_eq!(*text, text.to_lowercase());
        }
    }
}
