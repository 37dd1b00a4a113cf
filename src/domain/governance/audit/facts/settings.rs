//! The facts of an account's settings. Earlier releases write them too, so some forms depend on the feature level.

use std::fmt::Display;

use super::{Facts, Value};
use crate::alert::{self, AlertSettings};
use crate::lockout::Lockout;
use crate::openid::brand::Brand;
use crate::openid::settings::OpenIdSettings;
use crate::openid::theme::write_color;
use crate::policy::{CharacterClasses, PasswordPolicy};
use crate::self_service::{self, SelfService};
use crate::session::limits::{self, SessionLimits};
use crate::settings::{PasswordRule, Registration, Retention, Settings};
use crate::sign_in::{self, Demand, Kind, SignInPolicy};
use crate::{AccountId, Read, Rejection, level};

impl Facts {
    pub(in crate::governance::audit) fn of_settings(settings: &Settings) -> Self {
        let Settings {
            passwords,
            lockout: Lockout { failures, lock_for },
            strict_users,
            registration,
            retention: Retention { acts, checks },
        } = settings;
        let registration = match registration {
            Registration::Closed => "closed".to_owned(),
            Registration::Open { roles } if roles.is_empty() => "open".to_owned(),
            Registration::Open { roles } => format!("open with {}", listed(roles)),
        };
        let passwords = match passwords {
            PasswordRule::OfSurface => "default".to_owned(),
            PasswordRule::Own(policy) => describe_policy(policy),
        };

        Self::default()
            .with("registration", registration)
            .with("passwords", passwords)
            .with("lockout.failures", failures)
            .with("lockout.lock_for_s", lock_for.seconds())
            .with("retention.acts_for_s", acts.seconds())
            .with("retention.checks", checks)
            .with("strict_users", strict_users)
    }

    pub(in crate::governance::audit) fn of_sign_in(
        rows: &dyn Read,
        account: AccountId,
        level: u32,
    ) -> Result<Self, Rejection> {
        let SignInPolicy {
            devices_void_until: _,
            demand,
            kinds,
            domains,
            needs_approval,
            by_mail,
            remember_days,
            users_leave,
        } = sign_in::of(rows, account)?;
        let SelfService { changes_names, changes_email } = self_service::of(rows, account)?;
        let SessionLimits { ended_until: _, kept_ended_until: _, lifetime, kept_days } =
            limits::of(rows, account)?;
        let AlertSettings { spraying_users, user_failures, sends_email } = alert::settings(rows, account)?;
        let kinds = kinds.iter().map(|kind| match kind {
            Kind::Totp => "totp",
            Kind::Passkey => "passkey",
            Kind::Sms => "sms",
        });
        let demand = match demand {
            None => "not required".to_owned(),
            Some(Demand { since: _, roles, grace }) => {
                let roles = if roles.is_empty() { "all".to_owned() } else { listed(&roles) };
                format!("required of {roles} after {} days", grace.seconds() / 86_400)
            }
        };

        Ok(Self::default()
            .with("second_factor", demand)
            .with_words("second_factor_kinds", kinds, level)
            .with_words("registration_domains", &domains, level)
            .with("registration_needs_approval", needs_approval)
            .with("sign_in_by_mail", by_mail)
            .with("remember_days", remember_days)
            .with("users_delete_themselves", users_leave)
            .with("passkeys_enable_mfa", sign_in::passkeys_enable_mfa(rows, account))
            .with("mfa_for_resource_roles", sign_in::has_mfa_for_resource_roles(rows, account)?)
            .with("review_manual_grants", sign_in::reviews_manual_grants(rows, account)?)
            .with("strict_offboarding", sign_in::has_strict_offboarding(rows, account)?)
            .with("alerts.spraying_users", spraying_users)
            .with("alerts.user_failures", user_failures)
            .with("alerts.email", sends_email)
            .with("session_lifetime_s", lifetime.seconds())
            .with("keep_signed_in_days", kept_days)
            .with("users_change_names", changes_names)
            .with("users_change_email", changes_email))
    }

    pub(in crate::governance::audit) fn of_openid(settings: &OpenIdSettings, level: u32) -> Self {
        let OpenIdSettings {
            takes_registrations,
            document_hosts,
            takes_any_resource,
            vouches_for_emails,
            brand,
            language,
            needs_nonce,
            redirect_schemes,
        } = settings;
        Self::default()
            .with("registration", if *takes_registrations { "open" } else { "off" })
            .with_words("client_documents", document_hosts, level)
            .with("resources", if *takes_any_resource { "any" } else { "registered" })
            .with("emails_are_verified", vouches_for_emails)
            .with("dpop_nonce", if *needs_nonce { "required" } else { "off" })
            .with_words("redirect_schemes", redirect_schemes, level)
            .with("language", listed(language))
            .with_section("brand", brand.as_ref().map(|brand| of_brand(brand, level)))
    }

    /// A list, which earlier releases write as one value.
    fn with_words(self, name: &str, words: impl IntoIterator<Item = impl Display>, level: u32) -> Self {
        if level < level::AUDIT_CHANGES {
            self.with(name, listed(words))
        } else {
            self.with_list(name, words)
        }
    }
}

fn of_brand(brand: &Brand, level: u32) -> Facts {
    let Brand { name, logo, color, help, privacy, terms } = brand;
    let facts = Facts::default()
        .with("name", name)
        .with_value("help", Some(Value::public_url(listed(help))))
        .with_value("privacy", Some(Value::public_url(listed(privacy))))
        .with_value("terms", Some(Value::public_url(listed(terms))));

    if level < level::AUDIT_CHANGES {
        let size = logo.as_ref().map_or(0, |logo| logo.bytes().len());
        return facts
            .with("color", write_color(color.unwrap_or_default()))
            .with("logo", format!("{size} bytes"));
    }
    facts
        .with_optional("color", color.map(write_color))
        .with_value("logo", logo.as_ref().map(|logo| Value::fingerprint(logo.bytes())))
}

fn describe_policy(policy: &PasswordPolicy) -> String {
    let PasswordPolicy {
        min_chars,
        max_chars,
        required: CharacterClasses { upper, lower, digit, special },
        no_names,
        no_common,
        no_beginnings,
        no_keyboard_rows,
        history,
        max_age,
    } = *policy;
    let named = [
        (upper, "upper_case"),
        (lower, "lower_case"),
        (digit, "digit"),
        (special, "special_character"),
        (no_names, "no_names"),
        (no_common, "no_common"),
        (no_beginnings, "no_beginnings"),
        (no_keyboard_rows, "no_keyboard_rows"),
    ];
    let mut text = format!("{min_chars} to {max_chars} characters");
    for (_, name) in named.iter().filter(|(is_on, _)| *is_on) {
        text = format!("{text} {name}");
    }
    if history > 0 {
        text = format!("{text} history {history}");
    }
    match max_age {
        Some(age) => format!("{text} max_age_s {}", age.seconds()),
        None => text,
    }
}

fn listed<T: Display>(items: impl IntoIterator<Item = T>) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(" ")
}
