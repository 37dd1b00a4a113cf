//! Turns the values of a settings form into the command that saves them.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use super::list::{DAY_S, MINUTE_S};
use super::parts::{Known, Part};
use crate::api::names::domain;
use crate::api::native::{openid_changes, openid_json};
use crate::auth::passkey::RelyingParty;
use crate::controls::{Input, ON, Rejected, Values, words};
use crate::domain::alert::AlertSettings;
use crate::domain::delegation::DelegationCommand;
use crate::domain::lockout::Lockout;
use crate::domain::openid::settings::OpenIdSetting;
use crate::domain::openid::{self, OpenIdCommand};
use crate::domain::policy::{CharacterClasses, PasswordPolicy};
use crate::domain::settings::{PasswordRule, Registration, Retention, SettingsChanges};
use crate::domain::sign_in::{Kind, SignInSetting};
use crate::domain::status_list::StatusListCommand;
use crate::domain::user::deletion::DeletionCommand;
use crate::domain::{Action, Label, Lifetime, RoleName, level};
use crate::http::problem::Problem;
use crate::members::{find_role, quoted};
use crate::numbers::grouped;
use crate::page::Page;

/// The values of a form, and the settings that they replace.
pub(super) struct Form<'f> {
    pub(super) part: Part,
    pub(super) values: &'f Values,
    pub(super) before: &'f Known,
}

/// Why a form has no command.
pub(super) enum InputError {
    Rejected(Rejected),
    Problem(Problem),
}

impl From<Problem> for InputError {
    fn from(problem: Problem) -> Self {
        Self::Problem(problem)
    }
}

/// The command that puts the settings of a part back to `before`.
pub(super) fn restoring(part: Part, before: &Known, page: &Page<'_>) -> Result<Action, Problem> {
    let old = before.openid.clone();
    let changes = if part == Part::Branding {
        vec![OpenIdSetting::Brand(old.brand), OpenIdSetting::Language(old.language)]
    } else if part == Part::Tokens {
        vec![
            OpenIdSetting::VouchesForEmails(old.vouches_for_emails),
            OpenIdSetting::NeedsNonce(old.needs_nonce),
        ]
    } else if part == Part::DynamicClients {
        vec![
            OpenIdSetting::TakesRegistrations(old.takes_registrations),
            OpenIdSetting::TakesAnyResource(old.takes_any_resource),
            OpenIdSetting::DocumentHosts(old.document_hosts),
            OpenIdSetting::RedirectSchemes(old.redirect_schemes),
        ]
    } else {
        return Form { part, values: &part.values(before), before }.action(page).map_err(
            |error| match error {
                InputError::Rejected(_) => {
                    Problem::bad_request("invalid_value", "The earlier settings are not valid in this form.")
                }
                InputError::Problem(problem) => problem,
            },
        );
    };
    Ok(Action::OpenId(OpenIdCommand::ChangeSettings(changes)))
}

impl Form<'_> {
    pub(super) fn action(&self, page: &Page<'_>) -> Result<Action, InputError> {
        self.check_numbers()?;
        let (old, unchanged) = (&self.before.settings, SettingsChanges::default());
        Ok(match self.part {
            Part::Mfa => Action::ChangeSignIn(self.mfa_settings(page)?),
            Part::SignIn => Action::ChangeSignIn(vec![
                SignInSetting::ByMail(self.is_on("by_mail")),
                SignInSetting::RememberDays(self.small("remember_days")),
                SignInSetting::UsersLeave(self.is_on("users_leave")),
            ]),
            Part::Sessions => Action::ChangeSignIn(vec![
                SignInSetting::SessionLifetime(self.time(
                    "session_minutes",
                    MINUTE_S,
                    self.before.limits.lifetime,
                )),
                SignInSetting::KeepSignedInDays(self.small("keep_signed_in_days")),
            ]),
            Part::Profile => Action::ChangeSignIn(vec![
                SignInSetting::UsersChangeNames(self.is_on("users_change_names")),
                SignInSetting::UsersChangeEmail(self.is_on("users_change_email")),
            ]),
            Part::Passwords => {
                Action::ChangeSettings(SettingsChanges { passwords: Some(self.passwords()), ..unchanged })
            }
            Part::Lockout => {
                let failures = u32::try_from(self.number("failures")).unwrap_or(u32::MAX);
                let lock_for = self.time("lock_minutes", MINUTE_S, old.lockout.lock_for);
                let lockout = Some(Lockout { failures, lock_for });
                Action::ChangeSettings(SettingsChanges { lockout, ..unchanged })
            }
            Part::Alerts => Action::ChangeSignIn(vec![SignInSetting::Alerts(AlertSettings {
                spraying_users: self.small("spraying_users"),
                user_failures: self.small("user_failures"),
                sends_email: self.is_on("alert_email"),
            })]),
            Part::Registration => Action::Transaction(vec![
                Action::ChangeSettings(SettingsChanges {
                    registration: Some(self.registration(page)?),
                    ..unchanged
                }),
                Action::ChangeSignIn(vec![
                    SignInSetting::Domains(self.domains()?),
                    SignInSetting::NeedsApproval(self.is_on("needs_approval")),
                ]),
            ]),
            Part::Revocation => Action::StatusList(StatusListCommand::SetEnabled(self.is_on("status_lists"))),
            Part::Delegation => self.delegation(page)?,
            Part::Offboarding => {
                Action::ChangeSignIn(vec![SignInSetting::StrictOffboarding(self.is_on("strict_offboarding"))])
            }
            Part::Retention => {
                let acts = self.time("acts_days", DAY_S, old.retention.acts);
                let retention = Some(Retention { acts, checks: self.number("checks") });
                Action::ChangeSettings(SettingsChanges { retention, ..unchanged })
            }
            Part::DeletedUsers => DeletionCommand::KeepLogins(self.is_on("keep_deleted_logins")).into(),
            Part::Compatibility => Action::ChangeSettings(SettingsChanges {
                strict_users: Some(self.is_on("strict_users")),
                ..unchanged
            }),
            Part::DynamicClients | Part::Tokens | Part::Branding => {
                let parse = |patch| openid_changes(&self.openid_patch(patch));
                let changes =
                    self.values.parse_changes(&self.part.fields(), &self.part.values(self.before), parse);
                Action::OpenId(OpenIdCommand::ChangeSettings(changes.map_err(InputError::Rejected)?))
            }
        })
    }

    /// The API replaces the brand as a whole, so its changed members are merged into the stored ones.
    fn openid_patch(&self, mut changed: Map<String, Value>) -> Value {
        if self.part != Part::Branding {
            return Value::Object(changed);
        }
        let mut patch: Map<String, Value> = changed.remove_entry("language").into_iter().collect();
        if !changed.is_empty() {
            let stored = openid_json(self.before.openid.clone(), None);
            let mut brand = stored.get("brand").and_then(Value::as_object).cloned().unwrap_or_default();
            // Other fields of a first brand are validated without the typed name.
            brand.entry("name").or_insert_with(|| "-".into());
            brand.extend(changed);
            patch.insert("brand".to_owned(), Value::Object(brand));
        }
        Value::Object(patch)
    }

    fn error(&self, name: &'static str, text: impl Into<String>) -> InputError {
        InputError::Rejected(self.values.invalid(name, text))
    }

    fn is_on(&self, name: &str) -> bool {
        self.values.text(name) == ON
    }

    /// A number that [`Form::check_numbers`] has validated.
    fn number(&self, name: &str) -> u64 {
        self.values.text(name).parse().unwrap_or_default()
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

    fn check_numbers(&self) -> Result<(), InputError> {
        for field in self.part.fields() {
            let Input::Number(least, most, _) = field.input else { continue };
            if !self
                .values
                .text(field.name)
                .parse::<u64>()
                .is_ok_and(|number| (least..=most).contains(&number))
            {
                return Err(self.error(
                    field.name,
                    format!("Enter a number from {} to {}.", grouped(least), grouped(most)),
                ));
            }
        }
        Ok(())
    }

    fn mfa_settings(&self, page: &Page<'_>) -> Result<Vec<SignInSetting>, InputError> {
        let mut settings = vec![SignInSetting::Kinds(self.kinds()), self.demand(page)?];

        // During a rolling upgrade, the form must not fail on the default of a newer setting.
        let enables_mfa = self.is_on("passkeys_enable_mfa");
        if enables_mfa || level::of(page.view).map_err(Problem::from)? >= level::GUARDS {
            settings.push(SignInSetting::PasskeysEnableMfa(enables_mfa));
        }
        let counts_resources = self.is_on("mfa_for_resource_roles");
        if counts_resources || level::of(page.view).map_err(Problem::from)? >= level::RESOURCE_GUARDS {
            settings.push(SignInSetting::MfaForResourceRoles(counts_resources));
        }
        Ok(settings)
    }

    fn delegation(&self, page: &Page<'_>) -> Result<Action, Problem> {
        let strict = Action::Delegation(DelegationCommand::SetStrict(self.is_on("strict_delegation")));
        let reviews = self.is_on("review_manual_grants");
        if !reviews && level::of(page.view)? < level::CREDENTIAL_REVIEWS {
            return Ok(strict);
        }
        Ok(Action::Transaction(vec![
            strict,
            Action::ChangeSignIn(vec![SignInSetting::ReviewManualGrants(reviews)]),
        ]))
    }

    fn kinds(&self) -> BTreeSet<Kind> {
        let all = [("totp", Kind::Totp), ("passkey", Kind::Passkey), ("sms", Kind::Sms)];
        all.into_iter().filter(|(name, _)| self.is_on(name)).map(|(_, kind)| kind).collect()
    }

    fn demand(&self, page: &Page<'_>) -> Result<SignInSetting, InputError> {
        let stored = self.before.policy.demand.as_ref();
        let roles = match self.values.text("who") {
            "everybody" => Vec::new(),
            "roles" => self.roles("roles", stored.map_or_default(|demand| demand.roles.as_slice()), page)?,
            _ => return Ok(SignInSetting::DemandNothing),
        };
        if roles.is_empty() && self.values.text("who") == "roles" {
            return Err(self.error("roles", "Select at least one role."));
        }
        // Nobody, including this administrator, could set up a factor and sign in.
        if !self.is_on("totp") && !self.is_on("passkey") {
            return Err(self.error("totp", "To require MFA, allow authenticator apps, passkeys, or both."));
        }
        if !self.is_on("totp") && !passkeys_work(page)? {
            let why = "Passkeys do not work at this cluster’s URL, which is an IP address. To require MFA, allow authenticator apps.";
            return Err(self.error("totp", why));
        }
        let grace = self.time("grace_days", DAY_S, stored.map_or_default(|demand| demand.grace));
        Ok(SignInSetting::Demand { roles, grace })
    }

    fn passwords(&self) -> PasswordRule {
        if self.values.text("rule") != "own" {
            return PasswordRule::OfSurface;
        }
        let max_age = self.time("max_age_days", DAY_S, self.before.passwords().max_age.unwrap_or_default());
        PasswordRule::Own(PasswordPolicy {
            min_chars: self.small("min_chars"),
            max_chars: self.small("max_chars"),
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
        })
    }

    fn registration(&self, page: &Page<'_>) -> Result<Registration, InputError> {
        if self.values.text("registration") != "open" {
            return Ok(Registration::Closed);
        }
        Ok(Registration::Open {
            roles: self.roles("new_roles", self.before.settings.registration.roles(), page)?,
        })
    }

    /// The roles in a field, with the `stored` ones first and in their order. Those need not exist: a deleted role must not block
    /// the form.
    fn roles(
        &self,
        name: &'static str,
        stored: &[RoleName],
        page: &Page<'_>,
    ) -> Result<Vec<RoleName>, InputError> {
        let text = self.values.text(name);
        let mut roles: Vec<RoleName> =
            stored.iter().filter(|role| words(text).any(|word| word == role.as_str())).cloned().collect();
        for word in words(text).filter(|word| !stored.iter().any(|role| role.as_str() == *word)) {
            match find_role(page, page.view, word)? {
                Ok(found) => roles.push(found.value.name),
                Err(input) => return Err(self.error(name, input.sentence())),
            }
        }
        Ok(roles)
    }

    fn domains(&self) -> Result<Vec<Label>, InputError> {
        let read = |word: &str| {
            let why = || {
                let advice = if word.contains('*') {
                    "Wildcards are not supported: list each domain."
                } else {
                    "Enter the part after the @, such as example.com."
                };
                format!("{} is not a domain. {advice}", quoted(word))
            };
            domain(word.trim_start_matches('@'), &self.before.policy.domains)
                .map_err(|_| self.error("domains", why()))
        };
        words(self.values.text("domains")).map(read).collect()
    }
}

fn passkeys_work(page: &Page<'_>) -> Result<bool, Problem> {
    let base = openid::base(page.view)?;
    Ok(base.is_some_and(|base| RelyingParty::new(base.address.as_str(), None).is_some()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::query::encode;

    #[test]
    fn stored_settings_are_read_as_they_are_shown() {
        let mut before = Known::default();
        before.settings.lockout.lock_for = Lifetime::from_secs(90);
        before.settings.passwords = PasswordRule::Own(PasswordPolicy::KEYSTONE);
        for part in Part::ALL {
            let (fields, stored) = (part.fields(), part.values(&before));
            let form =
                encode(&fields.iter().map(|field| (field.name, stored.text(field.name))).collect::<Vec<_>>());
            assert!(!part.typed(&form, &Values::default()).overwrites(&fields, &stored, None), "{part:?}");
        }
        let (part, before) = (Part::Passwords, &before);
        assert_eq!(
            Form { part, values: &part.values(before), before }.passwords(),
            before.settings.passwords
        );
        // An API client has set 90 seconds, which the form shows as one minute.
        for (form, seconds) in [("lock_minutes=1", 90), ("lock_minutes=2", 120)] {
            let form =
                Form { part: Part::Lockout, values: &Part::Lockout.typed(form, &Values::default()), before };
            assert_eq!(
                form.time("lock_minutes", MINUTE_S, Lifetime::from_secs(90)),
                Lifetime::from_secs(seconds)
            );
        }
    }

    #[test]
    fn numbers_have_bounds_and_keep_their_value_if_missing() {
        let (part, before) = (Part::Lockout, &Known::default());
        for (text, number) in
            [("0", Some(0)), ("100", Some(100)), ("", Some(5)), ("101", None), ("-1", None), ("x", None)]
        {
            let form =
                Form { part, values: &part.typed(&format!("failures={text}"), &part.values(before)), before };
            assert_eq!(form.check_numbers().ok().map(|()| form.number("failures")), number, "{text:?}");
        }
    }
}
