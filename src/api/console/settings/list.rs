//! The list of all settings of an account, with the effect of each.

use conclave_cluster::state::View;

use crate::api::console::numbers::grouped;
use crate::domain::policy::PasswordPolicy;
use crate::domain::self_service::{self, SelfService};
use crate::domain::settings::{self, PasswordRule, Registration, Settings};
use crate::domain::sign_in::{self, Kind, SignInPolicy};
use crate::domain::{AccountId, Rejection, RoleName};

/// The stored settings of an account.
#[derive(Default)]
pub(super) struct Known {
    pub(super) settings: Settings,
    pub(super) policy: SignInPolicy,
    own: SelfService,
}

/// Settings that are saved together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    SecondFactor,
    SignIn,
    Profile,
    Passwords,
    Lockout,
    Registration,
    Retention,
}

pub(super) struct Setting {
    /// The name of the form field.
    pub(super) name: &'static str,
    pub(super) label: &'static str,
    /// The effect, in one sentence.
    pub(super) effect: &'static str,
    /// The option that must be selected for this setting to have an effect.
    pub(super) only: &'static str,
    pub(super) input: Input,
    /// The value as the text of the field.
    pub(super) text: fn(&Known) -> String,
}

/// The kind of values that a field accepts.
#[derive(Clone, Copy)]
pub(super) enum Input {
    /// The minimum, the maximum, and the unit.
    Number(u64, u64, &'static str),
    Switch,
    /// One of these values, each with its label.
    Choice(&'static [(&'static str, &'static str)]),
    /// Names of roles, separated by commas or spaces.
    Roles,
    /// Domains, separated by commas or spaces.
    Domains,
}

pub(super) const DAY_S: u64 = 86_400;
pub(super) const MINUTE_S: u64 = 60;
/// The value of a switch that is on.
pub(super) const ON: &str = "true";
/// For a setting that always has an effect.
const ALWAYS: &str = "";

impl Known {
    pub(super) fn of(rows: &View, account: AccountId) -> Result<Self, Rejection> {
        let own = self_service::of(rows, account)?;
        Ok(Self { settings: settings::of(rows, account)?, policy: sign_in::of(rows, account)?, own })
    }

    /// The shown password rules: the account's own, or the defaults with which its own would start.
    pub(super) const fn passwords(&self) -> PasswordPolicy {
        self.settings.passwords.policy(PasswordPolicy::MODERN)
    }
}

impl Part {
    pub(super) const ALL: [Self; 7] = [
        Self::SecondFactor,
        Self::SignIn,
        Self::Profile,
        Self::Passwords,
        Self::Lockout,
        Self::Registration,
        Self::Retention,
    ];

    /// The name in the path, the title, and the settings.
    fn described(self) -> (&'static str, &'static str, &'static [Setting]) {
        match self {
            Self::SecondFactor => ("second-factor", "Second factor", &SECOND_FACTOR),
            Self::SignIn => ("sign-in", "Sign-in", &SIGN_IN),
            Self::Profile => ("profile", "Profile", &PROFILE),
            Self::Passwords => ("passwords", "Passwords", &PASSWORDS),
            Self::Lockout => ("lockout", "Lockout", &LOCKOUT),
            Self::Registration => ("registration", "Registration", &REGISTRATION),
            Self::Retention => ("retention", "Retention", &RETENTION),
        }
    }

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|part| part.name() == name)
    }

    pub(super) fn name(self) -> &'static str {
        self.described().0
    }

    pub(super) fn title(self) -> &'static str {
        self.described().1
    }

    pub(super) fn settings(self) -> &'static [Setting] {
        self.described().2
    }
}

impl Setting {
    /// A value in words.
    pub(super) fn display(&self, text: &str) -> String {
        match self.input {
            Input::Number(_, _, unit) => {
                let number = text.parse::<u64>().map_or_else(|_| text.to_owned(), grouped);
                format!("{number} {unit}")
            }
            Input::Switch => (if text == ON { "on" } else { "off" }).to_owned(),
            Input::Choice(all) => {
                let chosen = all.iter().find(|(value, _)| *value == text);
                chosen.map_or(text, |(_, label)| *label).to_owned()
            }
            Input::Roles | Input::Domains => (if text.is_empty() { "none" } else { text }).to_owned(),
        }
    }
}

fn switch(is_on: bool) -> String {
    (if is_on { ON } else { "" }).to_owned()
}

fn names<T: ToString>(all: &[T]) -> String {
    all.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn who(known: &Known) -> String {
    let roles = known.policy.demand.as_ref().map(|demand| demand.roles.is_empty());
    roles.map_or("nobody", |is_all| if is_all { "everybody" } else { "roles" }).to_owned()
}

fn roles_of_new(known: &Known) -> &[RoleName] {
    match &known.settings.registration {
        Registration::Open { roles } => roles,
        Registration::Closed => &[],
    }
}

static SECOND_FACTOR: [Setting; 5] = [
    Setting {
        name: "who",
        label: "Who needs a second factor",
        effect: "Whoever needs one can no longer sign in by older APIs, which cannot ask for it.",
        only: ALWAYS,
        input: Input::Choice(&[
            ("nobody", "Nobody"),
            ("everybody", "Everybody"),
            ("roles", "Those with certain roles"),
        ]),
        text: who,
    },
    Setting {
        name: "roles",
        label: "Roles",
        effect: "Whoever has one of these roles needs a second factor.",
        only: "roles",
        input: Input::Roles,
        text: |known| known.policy.demand.as_ref().map_or(String::new(), |demand| names(&demand.roles)),
    },
    Setting {
        name: "grace_days",
        label: "Time to add one",
        effect: "For this many days, users who have none can still sign in without it.",
        only: ALWAYS,
        input: Input::Number(0, 365, "days"),
        text: |known| {
            let grace = known.policy.demand.as_ref().map(|demand| demand.grace.seconds() / DAY_S);
            grace.unwrap_or_default().to_string()
        },
    },
    Setting {
        name: "totp",
        label: "Authenticator apps",
        effect: "Users may add one as second factor; those that they have stay.",
        only: ALWAYS,
        input: Input::Switch,
        text: |known| switch(known.policy.kinds.contains(&Kind::Totp)),
    },
    Setting {
        name: "passkey",
        label: "Passkeys",
        effect: "Users may add one, or a security key, as second factor; those that they have stay.",
        only: ALWAYS,
        input: Input::Switch,
        text: |known| switch(known.policy.kinds.contains(&Kind::Passkey)),
    },
];

static SIGN_IN: [Setting; 3] = [
    Setting {
        name: "by_mail",
        label: "Codes by mail",
        effect: "Users may sign in with a code that is mailed to them, without a password.",
        only: ALWAYS,
        input: Input::Switch,
        text: |known| switch(known.policy.by_mail),
    },
    Setting {
        name: "remember_days",
        label: "Remembered browsers",
        effect: "For this many days, a remembered browser is not asked for the second factor; 0 forgets all.",
        only: ALWAYS,
        input: Input::Number(0, 90, "days"),
        text: |known| known.policy.remember_days.to_string(),
    },
    Setting {
        name: "users_leave",
        label: "Users delete themselves",
        effect: "Users may delete their own account, and can keep it by signing in within 7 days.",
        only: ALWAYS,
        input: Input::Switch,
        text: |known| switch(known.policy.users_leave),
    },
];

static PROFILE: [Setting; 2] = [
    Setting {
        name: "users_change_names",
        label: "Users change their username",
        effect: "Turn this off if an application identifies users by their username, or a user can pose as another there.",
        only: ALWAYS,
        input: Input::Switch,
        text: |known| switch(known.own.changes_names),
    },
    Setting {
        name: "users_change_email",
        label: "Users change their email address",
        effect: "Turn this off if an application identifies users by their email address, even an unverified one.",
        only: ALWAYS,
        input: Input::Switch,
        text: |known| switch(known.own.changes_email),
    },
];

static PASSWORDS: [Setting; 12] = [
    Setting {
        name: "rule",
        label: "Rules for new passwords",
        effect: "The usual rules ask for 15 characters, or 8 where everybody always needs a second factor.",
        only: ALWAYS,
        input: Input::Choice(&[("usual", "The usual rules"), ("own", "Rules of your own")]),
        text: |known| {
            let is_usual = matches!(known.settings.passwords, PasswordRule::OfSurface);
            (if is_usual { "usual" } else { "own" }).to_owned()
        },
    },
    Setting {
        name: "min_chars",
        label: "Length",
        effect: "A password has so many characters at least.",
        only: "own",
        input: Input::Number(1, 64, "characters"),
        text: |known| known.passwords().min_chars.to_string(),
    },
    Setting {
        name: "no_common",
        label: "Not easy to guess",
        effect: "It is no common password or word, and nothing close to one.",
        only: "own",
        input: Input::Switch,
        text: |known| switch(known.passwords().no_common),
    },
    Setting {
        name: "no_names",
        label: "No names",
        effect: "It contains neither the names of its user nor that of your organisation.",
        only: "own",
        input: Input::Switch,
        text: |known| switch(known.passwords().no_names),
    },
    Setting {
        name: "upper",
        label: "A capital letter",
        effect: "It has at least one.",
        only: "own",
        input: Input::Switch,
        text: |known| switch(known.passwords().required.upper),
    },
    Setting {
        name: "lower",
        label: "A small letter",
        effect: "It has at least one.",
        only: "own",
        input: Input::Switch,
        text: |known| switch(known.passwords().required.lower),
    },
    Setting {
        name: "digit",
        label: "A digit",
        effect: "It has at least one.",
        only: "own",
        input: Input::Switch,
        text: |known| switch(known.passwords().required.digit),
    },
    Setting {
        name: "special",
        label: "A special character",
        effect: "It has at least one, such as ! or ?.",
        only: "own",
        input: Input::Switch,
        text: |known| switch(known.passwords().required.special),
    },
    Setting {
        name: "no_beginnings",
        label: "No usual beginning",
        effect: "It does not begin with “password”, “qwerty” or the like.",
        only: "own",
        input: Input::Switch,
        text: |known| switch(known.passwords().no_beginnings),
    },
    Setting {
        name: "no_keyboard_rows",
        label: "No row of the keyboard",
        effect: "It contains no whole row of keys, in either direction.",
        only: "own",
        input: Input::Switch,
        text: |known| switch(known.passwords().no_keyboard_rows),
    },
    Setting {
        name: "history",
        label: "Earlier passwords",
        effect: "It differs from so many of them, the present one included.",
        only: "own",
        input: Input::Number(0, 24, "passwords"),
        text: |known| known.passwords().history.to_string(),
    },
    Setting {
        name: "max_age_days",
        label: "Expiry",
        effect: "After so long a password must be changed; 0, which is safer, lets none expire.",
        only: "own",
        input: Input::Number(0, 3_650, "days"),
        text: |known| known.passwords().max_age.map_or(0, |age| age.seconds() / DAY_S).to_string(),
    },
];

static LOCKOUT: [Setting; 2] = [
    Setting {
        name: "failures",
        label: "Wrong passwords",
        effect: "After so many in a row a user is locked; 0 locks nobody, and lets strangers guess on.",
        only: ALWAYS,
        input: Input::Number(0, 100, "in a row"),
        text: |known| known.settings.lockout.failures.to_string(),
    },
    Setting {
        name: "lock_minutes",
        label: "Length of a lock",
        effect: "For so long nobody can sign in as that user, unless you unlock it.",
        only: ALWAYS,
        input: Input::Number(1, 1_440, "minutes"),
        text: |known| (known.settings.lockout.lock_for.seconds() / MINUTE_S).to_string(),
    },
];

static REGISTRATION: [Setting; 4] = [
    Setting {
        name: "registration",
        label: "Who becomes a user",
        effect: "Where registration is open, the sign-in page offers it to everybody.",
        only: ALWAYS,
        input: Input::Choice(&[("closed", "Only who is invited"), ("open", "Whoever registers")]),
        text: |known| {
            let is_closed = known.settings.registration == Registration::Closed;
            (if is_closed { "closed" } else { "open" }).to_owned()
        },
    },
    Setting {
        name: "new_roles",
        label: "Roles of new users",
        effect: "Whoever registers gets these roles.",
        only: "open",
        input: Input::Roles,
        text: |known| names(roles_of_new(known)),
    },
    Setting {
        name: "domains",
        label: "Domains",
        effect: "Only people with e-mail addresses of these domains can register; without any, all can.",
        only: "open",
        input: Input::Domains,
        text: |known| names(&known.policy.domains),
    },
    Setting {
        name: "needs_approval",
        label: "Approval",
        effect: "Whoever registers can sign in only when you have enabled them.",
        only: "open",
        input: Input::Switch,
        text: |known| switch(known.policy.needs_approval),
    },
];

static RETENTION: [Setting; 2] = [
    Setting {
        name: "acts_days",
        label: "Changes and sign-ins",
        effect: "The audit log keeps them for so long, then they are deleted for good.",
        only: ALWAYS,
        input: Input::Number(1, 36_500, "days"),
        text: |known| (known.settings.retention.acts.seconds() / DAY_S).to_string(),
    },
    Setting {
        name: "checks",
        label: "Permission checks",
        effect: "The audit log keeps so many, the newest.",
        only: ALWAYS,
        input: Input::Number(0, 1_000_000, "records"),
        text: |known| known.settings.retention.checks.to_string(),
    },
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_setting_says_its_default() {
        let new = Known::default();
        for (part, expected) in [
            (Part::SecondFactor, "Nobody; none; 0 days; on; on"),
            (Part::SignIn, "off; 30 days; off"),
            (Part::Profile, "on; on"),
            (Part::Lockout, "5 in a row; 15 minutes"),
            (Part::Registration, "Only who is invited; none; none; off"),
            (Part::Retention, "400 days; 10,000 records"),
        ] {
            let message = part.settings().iter().map(|setting| setting.display(&(setting.text)(&new)));
            assert_eq!(message.collect::<Vec<_>>().join("; "), expected);
        }
    }

    #[test]
    fn each_effect_is_one_sentence() {
        for setting in Part::ALL.into_iter().flat_map(Part::settings) {
            let stops = setting.effect.matches(". ").count();
            assert!(setting.effect.ends_with('.') && stops == 0, "{}", setting.effect);
        }
    }
}
