//! The fields of a settings form, and the command that saves them.

use std::collections::{BTreeMap, BTreeSet};

use super::list::{DAY_S, Input, Known, MINUTE_S, ON, Part};
use crate::api::console::members::find_role;
use crate::api::console::numbers::grouped;
use crate::api::console::page::Page;
use crate::api::names::domain;
use crate::domain::lockout::Lockout;
use crate::domain::policy::{CharacterClasses, PasswordPolicy};
use crate::domain::settings::{PasswordRule, Registration, Retention, SettingsChanges};
use crate::domain::sign_in::{Kind, SignInSetting};
use crate::domain::{Action, Label, Lifetime, RoleName};
use crate::http::problem::Problem;

/// The settings of a part, as the text of their fields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Fields {
    pub(super) part: Part,
    texts: BTreeMap<&'static str, String>,
}

/// Why a form was rejected.
pub(super) enum InputError {
    /// An error in a field.
    Field(&'static str, String),
    Problem(Problem),
}

impl From<Problem> for InputError {
    fn from(problem: Problem) -> Self {
        Self::Problem(problem)
    }
}

impl InputError {
    /// The same as a problem, if no form can be shown.
    pub(super) fn problem(self) -> Problem {
        match self {
            Self::Field(_, why) => Problem::bad_request("invalid_value", why),
            Self::Problem(problem) => problem,
        }
    }
}

impl Fields {
    /// The stored values.
    pub(super) fn of(part: Part, known: &Known) -> Self {
        let texts = part.settings().iter().map(|setting| (setting.name, (setting.text)(known)));
        Self { part, texts: texts.collect() }
    }

    /// The typed values. A missing number has its default.
    pub(super) fn from_form(part: Part, mut input: BTreeMap<String, String>) -> Self {
        let mut fields = Self::of(part, &Known::default());
        for setting in part.settings() {
            let text = input.remove(setting.name);
            if text.is_some() || !matches!(setting.input, Input::Number(..)) {
                fields.texts.insert(setting.name, text.unwrap_or_default().trim().to_owned());
            }
        }
        fields
    }

    pub(super) fn text(&self, name: &str) -> &str {
        self.texts.get(name).map_or("", String::as_str)
    }

    fn is_on(&self, name: &str) -> bool {
        self.text(name) == ON
    }

    /// A number that [`Fields::check_numbers`] has validated.
    fn number(&self, name: &str) -> u64 {
        self.text(name).parse().unwrap_or_default()
    }

    fn small(&self, name: &str) -> u8 {
        u8::try_from(self.number(name)).unwrap_or(u8::MAX)
    }

    /// The API sets times in seconds. If the shown value did not change, the exact time stays.
    fn time(&self, name: &str, unit_s: u64, before: Lifetime) -> Lifetime {
        let count = self.number(name);
        if count == before.seconds() / unit_s {
            before
        } else {
            Lifetime::from_secs(count.saturating_mul(unit_s))
        }
    }

    /// The command that stores these values. `before` has the stored ones.
    pub(super) fn action(&self, before: &Known, page: &Page<'_>) -> Result<Action, InputError> {
        self.check_numbers()?;
        let (old, unchanged) = (&before.settings, SettingsChanges::default());
        Ok(match self.part {
            Part::SecondFactor => {
                Action::ChangeSignIn(vec![SignInSetting::Kinds(self.kinds()), self.demand(before, page)?])
            }
            Part::SignIn => Action::ChangeSignIn(vec![
                SignInSetting::ByMail(self.is_on("by_mail")),
                SignInSetting::RememberDays(self.small("remember_days")),
                SignInSetting::UsersLeave(self.is_on("users_leave")),
            ]),
            Part::Profile => Action::ChangeSignIn(vec![
                SignInSetting::UsersChangeNames(self.is_on("users_change_names")),
                SignInSetting::UsersChangeEmail(self.is_on("users_change_email")),
            ]),
            Part::Passwords => {
                let passwords = Some(self.passwords(before));
                Action::ChangeSettings(SettingsChanges { passwords, ..unchanged })
            }
            Part::Lockout => {
                let failures = u32::try_from(self.number("failures")).unwrap_or(u32::MAX);
                let lock_for = self.time("lock_minutes", MINUTE_S, old.lockout.lock_for);
                let lockout = Some(Lockout { failures, lock_for });
                Action::ChangeSettings(SettingsChanges { lockout, ..unchanged })
            }
            Part::Registration => {
                let registration = Some(self.registration(before, page)?);
                Action::Transaction(vec![
                    Action::ChangeSettings(SettingsChanges { registration, ..unchanged }),
                    Action::ChangeSignIn(vec![
                        SignInSetting::Domains(self.domains()?),
                        SignInSetting::NeedsApproval(self.is_on("needs_approval")),
                    ]),
                ])
            }
            Part::Retention => {
                let acts = self.time("acts_days", DAY_S, old.retention.acts);
                let retention = Some(Retention { acts, checks: self.number("checks") });
                Action::ChangeSettings(SettingsChanges { retention, ..unchanged })
            }
        })
    }

    fn check_numbers(&self) -> Result<(), InputError> {
        for setting in self.part.settings() {
            let Input::Number(least, most, _) = setting.input else { continue };
            let number = self.text(setting.name).parse::<u64>();
            if !number.is_ok_and(|number| (least..=most).contains(&number)) {
                let why = format!("Enter a number from {} to {}.", grouped(least), grouped(most));
                return Err(InputError::Field(setting.name, why));
            }
        }
        Ok(())
    }

    fn kinds(&self) -> BTreeSet<Kind> {
        let all = [("totp", Kind::Totp), ("passkey", Kind::Passkey)];
        all.into_iter().filter(|(name, _)| self.is_on(name)).map(|(_, kind)| kind).collect()
    }

    fn demand(&self, before: &Known, page: &Page<'_>) -> Result<SignInSetting, InputError> {
        let stored = before.policy.demand.as_ref().map(|demand| demand.roles.as_slice()).unwrap_or_default();
        let roles = match self.text("who") {
            "everybody" => Vec::new(),
            "roles" => self.roles("roles", stored, page)?,
            _ => return Ok(SignInSetting::DemandNothing),
        };
        if roles.is_empty() && self.text("who") == "roles" {
            return Err(InputError::Field("roles", "Name at least one role.".to_owned()));
        }
        let grace = before.policy.demand.as_ref().map(|demand| demand.grace);
        let grace = self.time("grace_days", DAY_S, grace.unwrap_or_default());
        Ok(SignInSetting::Demand { roles, grace })
    }

    fn passwords(&self, before: &Known) -> PasswordRule {
        if self.text("rule") != "own" {
            return PasswordRule::OfSurface;
        }
        let old = before.passwords();
        let max_age = self.time("max_age_days", DAY_S, old.max_age.unwrap_or_default());
        PasswordRule::Own(PasswordPolicy {
            min_chars: self.small("min_chars"),
            required: CharacterClasses {
                upper: self.is_on("upper"),
                lower: self.is_on("lower"),
                digit: self.is_on("digit"),
                special: self.is_on("special"),
            },
            no_names: self.is_on("no_names"),
            no_common: self.is_on("no_common"),
            no_beginnings: self.is_on("no_beginnings"),
            no_keyboard_rows: self.is_on("no_keyboard_rows"),
            history: self.small("history"),
            max_age: Some(max_age).filter(|age| *age > Lifetime(0)),
            ..old
        })
    }

    fn registration(&self, before: &Known, page: &Page<'_>) -> Result<Registration, InputError> {
        if self.text("registration") != "open" {
            return Ok(Registration::Closed);
        }
        Ok(Registration::Open { roles: self.roles("new_roles", before.settings.registration.roles(), page)? })
    }

    /// The roles in a field. The `stored` ones need not exist: a deleted role must not block the form.
    fn roles(
        &self,
        name: &'static str,
        stored: &[RoleName],
        page: &Page<'_>,
    ) -> Result<Vec<RoleName>, InputError> {
        let mut roles = Vec::new();
        for word in words(self.text(name)) {
            if let Some(role) = stored.iter().find(|role| role.as_str() == word) {
                roles.push(role.clone());
                continue;
            }
            match find_role(page.view, page.account, word)? {
                Ok(found) => roles.push(found.value.name),
                Err(input) => return Err(InputError::Field(name, input.sentence())),
            }
        }
        Ok(roles)
    }

    fn domains(&self) -> Result<Vec<Label>, InputError> {
        let why = "A domain is what stands behind the @ of an address, as example.com.";
        let read = words(self.text("domains")).map(|word| domain(word).ok());
        read.collect::<Option<_>>().ok_or_else(|| InputError::Field("domains", why.to_owned()))
    }
}

/// Names that are separated by commas or spaces.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(',').flat_map(str::split_whitespace)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn input(part: Part, fields: &[(&str, &str)]) -> Fields {
        let input = fields.iter().map(|(name, text)| ((*name).to_owned(), (*text).to_owned()));
        Fields::from_form(part, input.collect())
    }

    #[test]
    fn what_is_stored_is_read_as_it_is_shown() {
        let mut known = Known::default();
        known.settings.lockout.lock_for = Lifetime::from_secs(90);
        known.settings.passwords = PasswordRule::Own(PasswordPolicy::KEYSTONE);
        for part in Part::ALL {
            let stored = Fields::of(part, &known);
            let submitted = stored.texts.iter().map(|(name, text)| ((*name).to_owned(), text.clone()));
            assert_eq!(Fields::from_form(part, submitted.collect()), stored);
        }
        assert_eq!(Fields::of(Part::Passwords, &known).passwords(&known), known.settings.passwords);
        // An API client has set 90 seconds, which the form shows as one minute.
        let lockout = input(Part::Lockout, &[("lock_minutes", "1")]);
        let time = |fields: &Fields| fields.time("lock_minutes", MINUTE_S, Lifetime::from_secs(90));
        assert_eq!(time(&lockout), Lifetime::from_secs(90));
        assert_eq!(time(&input(Part::Lockout, &[("lock_minutes", "2")])), Lifetime::from_secs(120));
    }

    #[test]
    fn numbers_have_bounds_and_a_default() {
        for (text, is_good) in [("0", true), ("100", true), ("101", false), ("-1", false), ("x", false)] {
            let fields = input(Part::Lockout, &[("failures", text)]);
            assert_eq!(fields.check_numbers().is_ok(), is_good, "{text:?}");
        }
        assert_eq!(input(Part::Lockout, &[]).number("failures"), 5);
    }
}
