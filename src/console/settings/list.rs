//! All settings of an account as form fields, each with the function that reads its stored value.

use super::parts::Known;
use crate::controls::Input::{self, Choice, Code, Language, Lines, Number, Roles, Switch, Text};
use crate::controls::{FLAG, Field, ON};
use crate::domain::settings::{PasswordRule, Registration};
use crate::domain::sign_in::Kind;

pub(super) struct Setting {
    pub(super) field: Field,
    /// The value as the text of the field.
    pub(super) text: fn(&Known) -> String,
}

pub(super) const DAY_S: u64 = 86_400;
pub(super) const MINUTE_S: u64 = 60;

pub(super) static MFA: [Setting; 8] = [
    setting(
        "who",
        "Require MFA for",
        Choice(&[("nobody", "Nobody"), ("everybody", "Everybody"), ("roles", "Users with certain roles")]),
        "Users without a factor set one up at their next sign-in. Current sessions continue.",
        |known| {
            let is_all = known.policy.demand.as_ref().map(|demand| demand.roles.is_empty());
            is_all.map_or("nobody", |is_all| if is_all { "everybody" } else { "roles" }).to_owned()
        },
    ),
    setting("roles", "Roles", Roles, "Users with any of these roles need MFA.", |known| {
        known.policy.demand.as_ref().map_or(String::new(), |demand| names(&demand.roles))
    })
    .only("roles"),
    setting(
        "mfa_for_resource_roles",
        "Count roles on resources",
        FLAG,
        "A role that requires MFA also does so for users who have it only on a type or a resource.",
        |known| switch(known.has_mfa_for_resource_roles),
    ),
    setting(
        "grace_days",
        "Grace period",
        Number(0, 365, "days"),
        "For this long, users without a factor can still sign in with their password alone.",
        |known| known.policy.demand.as_ref().map_or(0, |demand| demand.grace.seconds() / DAY_S).to_string(),
    ),
    setting(
        "totp",
        "Allow authenticator apps",
        FLAG,
        "Time-based codes (TOTP). Existing ones keep working.",
        |known| switch(known.policy.kinds.contains(&Kind::Totp)),
    ),
    setting(
        "passkey",
        "Allow passkeys and security keys",
        FLAG,
        "WebAuthn. Existing ones keep working.",
        |known| switch(known.policy.kinds.contains(&Kind::Passkey)),
    ),
    setting(
        "sms",
        "Allow SMS",
        FLAG,
        "Weaker than the others, and requires an SMS gateway. Existing phone numbers keep working.",
        |known| switch(known.policy.kinds.contains(&Kind::Sms)),
    ),
    setting(
        "passkeys_enable_mfa",
        "A passkey turns MFA on",
        FLAG,
        "Users with a passkey can no longer sign in with their password alone, as with any other factor.",
        |known| switch(known.passkeys_enable_mfa),
    ),
];

pub(super) static SIGN_IN: [Setting; 3] = [
    setting(
        "remember_days",
        "Remember devices for",
        Number(0, 90, "days"),
        "A remembered browser skips MFA. With 0, all are forgotten.",
        |known| known.policy.remember_days.to_string(),
    ),
    setting(
        "by_mail",
        "Sign in with an email code",
        FLAG,
        "Users can sign in without a password.",
        |known| switch(known.policy.by_mail),
    ),
    setting(
        "users_leave",
        "Users can delete their account",
        FLAG,
        "Signing in within 7 days cancels the deletion.",
        |known| switch(known.policy.users_leave),
    ),
];

pub(super) static SESSIONS: [Setting; 2] = [
    setting(
        "session_minutes",
        "Session lifetime",
        Number(5, 720, "minutes"),
        "Counted from the sign-in. A shorter lifetime also ends current sessions, including yours.",
        |known| (known.limits.lifetime.seconds() / MINUTE_S).to_string(),
    ),
    setting(
        "keep_signed_in_days",
        "“Keep me signed in” lasts",
        Number(0, 30, "days"),
        "With 0, the sign-in page does not offer it, and the session lifetime applies to everybody.",
        |known| known.limits.kept_days.to_string(),
    ),
];

pub(super) static LOCKOUT: [Setting; 2] = [
    setting(
        "failures",
        "Lock a user after",
        Number(0, 100, "wrong passwords"),
        "Counted in a row. With 0, nobody is locked and guessing is not stopped.",
        |known| known.settings.lockout.failures.to_string(),
    ),
    setting(
        "lock_minutes",
        "Lock for",
        Number(1, 1_440, "minutes"),
        "An administrator can unlock a user earlier.",
        |known| (known.settings.lockout.lock_for.seconds() / MINUTE_S).to_string(),
    ),
];

pub(super) static ALERTS: [Setting; 3] = [
    setting(
        "spraying_users",
        "Password spraying",
        Number(0, 50, "users"),
        "Alerts when sign-ins from one IP address fail for this many users within an hour. 0 disables it.",
        |known| known.alerts.spraying_users.to_string(),
    ),
    setting(
        "user_failures",
        "Repeated failures",
        Number(0, 100, "failed sign-ins"),
        "Alerts after this many wrong passwords or codes for one user within an hour. 0 disables it.",
        |known| known.alerts.user_failures.to_string(),
    ),
    setting(
        "alert_email",
        "Email administrators",
        FLAG,
        "Those who may change settings get at most 5 such emails a day.",
        |known| switch(known.alerts.sends_email),
    ),
];

pub(super) static PASSWORDS: [Setting; 13] = [
    setting(
        "rule",
        "Use a custom policy",
        Switch("own", "usual"),
        "The default requires 15 characters, or 8 if everybody needs MFA, and rejects passwords that are easy to guess.",
        |known| {
            (if known.settings.passwords == PasswordRule::OfSurface { "usual" } else { "own" }).to_owned()
        },
    ),
    setting(
        "min_chars",
        "Minimum length",
        Number(1, 64, "characters"),
        "Use 15 unless everybody needs MFA.",
        |known| known.passwords().min_chars.to_string(),
    )
    .only("own"),
    setting("max_chars", "Maximum length", Number(64, 128, "characters"), "64 to 128.", |known| {
        known.passwords().max_chars.to_string()
    })
    .only("own"),
    setting(
        "history",
        "Prevent reuse of",
        Number(0, 24, "passwords"),
        "The most recent ones, including the current password.",
        |known| known.passwords().history.to_string(),
    )
    .only("own"),
    setting(
        "max_age_days",
        "Passwords expire after",
        Number(0, 3_650, "days"),
        "With 0 they never expire, which is recommended.",
        |known| known.passwords().max_age.map_or(0, |age| age.seconds() / DAY_S).to_string(),
    )
    .only("own"),
    setting(
        "no_common",
        "Reject common passwords",
        FLAG,
        "Also common words and their variations.",
        |known| switch(known.passwords().no_common),
    )
    .only("own"),
    setting("no_names", "Reject names", FLAG, "The user’s names, and that of your organization.", |known| {
        switch(known.passwords().no_names)
    })
    .only("own"),
    setting(
        "no_beginnings",
        "Reject common prefixes",
        FLAG,
        "Such as “password” or “qwerty”.",
        |known| switch(known.passwords().no_beginnings),
    )
    .only("own"),
    setting(
        "no_keyboard_rows",
        "Reject keyboard rows",
        FLAG,
        "A whole row of keys, in either direction.",
        |known| switch(known.passwords().no_keyboard_rows),
    )
    .only("own"),
    setting("upper", "Require an uppercase letter", FLAG, "", |known| {
        switch(known.passwords().required.upper)
    })
    .only("own"),
    setting("lower", "Require a lowercase letter", FLAG, "", |known| {
        switch(known.passwords().required.lower)
    })
    .only("own"),
    setting("digit", "Require a digit", FLAG, "", |known| switch(known.passwords().required.digit))
        .only("own"),
    setting("special", "Require a special character", FLAG, "Such as ! or ?", |known| {
        switch(known.passwords().required.special)
    })
    .only("own"),
];

pub(super) static REGISTRATION: [Setting; 4] = [
    setting(
        "registration",
        "Allow self-registration",
        Switch("open", "closed"),
        "Anyone who reaches the sign-in page can create a user, and then sign in to your applications.",
        |known| {
            (if known.settings.registration == Registration::Closed { "closed" } else { "open" }).to_owned()
        },
    ),
    setting(
        "needs_approval",
        "Require approval",
        FLAG,
        "New users can sign in once an administrator has approved them.",
        |known| switch(known.policy.needs_approval),
    )
    .only("open"),
    setting(
        "domains",
        "Allowed email domains",
        Lines("example.com"),
        "One per line. Without any, every domain is allowed.",
        |known| names(&known.policy.domains),
    )
    .only("open"),
    setting("new_roles", "Roles of new users", Roles, "Everyone who registers gets these roles.", |known| {
        names(known.settings.registration.roles())
    })
    .only("open"),
];

pub(super) static PROFILE: [Setting; 2] = [
    setting(
        "users_change_names",
        "Users can change their username",
        FLAG,
        "Turn off if an application identifies users by username: one user could pose as another there.",
        |known| switch(known.own.changes_names),
    ),
    setting(
        "users_change_email",
        "Users can change their email address",
        FLAG,
        "Turn off if an application identifies users by email address, even an unverified one.",
        |known| switch(known.own.changes_email),
    ),
];

pub(super) static REVOCATION: [Setting; 1] = [setting(
    "status_lists",
    "Publish token status lists",
    FLAG,
    "APIs that validate tokens offline with a Conclave SDK reject a revoked token within a second. Applies to new tokens.",
    |known| switch(known.has_status_lists),
)];

pub(super) static DELEGATION: [Setting; 2] = [
    setting(
        "strict_delegation",
        "Strict delegation",
        FLAG,
        "Administrators can only assign roles and groups that they have or manage, and only reset or disable users who have no others.",
        |known| switch(known.is_strict),
    ),
    setting(
        "review_manual_grants",
        "Review manual grants",
        FLAG,
        "Applies when a person grants administrative rights. If somebody with fewer rights set the password or keys of the recipient, they are revoked. The console asks first.",
        |known| switch(known.reviews_manual_grants),
    ),
];

pub(super) static OFFBOARDING: [Setting; 1] = [setting(
    "strict_offboarding",
    "Strict offboarding",
    FLAG,
    "An offboarding stays open until you confirm each application that the user was allowed but never opened. Also applies to earlier leavers.",
    |known| switch(known.has_strict_offboarding),
)];

pub(super) static RETENTION: [Setting; 2] = [
    setting(
        "acts_days",
        "Keep changes and sign-ins for",
        Number(1, 36_500, "days"),
        "Older records are deleted for good. A shorter time is announced to all administrators, and applies after 7 days.",
        |known| (known.settings.retention.acts.seconds() / DAY_S).to_string(),
    ),
    setting(
        "checks",
        "Keep access decisions",
        Number(0, 1_000_000, "records"),
        "The newest ones are kept.",
        |known| known.settings.retention.checks.to_string(),
    ),
];

pub(super) static DELETED_USERS: [Setting; 1] = [setting(
    "keep_deleted_logins",
    "Keep the logins of deleted users",
    FLAG,
    "The audit log then shows and finds a deleted user by username and email address, for as long as it keeps changes. \
     Turning this off erases the kept logins, which cannot be undone.",
    |known| switch(known.keeps_deleted_logins),
)];

pub(super) static COMPATIBILITY: [Setting; 1] = [setting(
    "strict_users",
    "Strict users",
    FLAG,
    "Only for the RODMENA auth API: a user needs a key of their own to get a role.",
    |known| switch(known.settings.strict_users),
)];

// The following fields have the names and values of `PATCH …/openid`, which validates them.

pub(super) static DYNAMIC_CLIENTS: [Field; 4] = [
    Field::new(
        "registration",
        "Allow dynamic client registration",
        Switch("open", "off"),
        "Any program can register itself (RFC 7591). Users must consent before it gets a token.",
    ),
    Field::new(
        "resources",
        "Issue tokens for any API",
        Switch("any", "registered"),
        "Also for URLs that no application has as its API identifier. Their scopes are not checked against permissions.",
    ),
    Field::new(
        "client_documents",
        "Hosts of client metadata documents",
        Lines(""),
        "Clients at these hosts can use the URL of their metadata as client ID. One per line; * allows all public hosts.",
    ),
    Field::new(
        "redirect_schemes",
        "Additional redirect schemes",
        Lines("myeditor"),
        "One per line. Schemes with a dot and those of well-known editors are always allowed.",
    ),
];

pub(super) static TOKENS: [Field; 2] = [
    Field::new(
        "emails_are_verified",
        "Treat addresses that administrators enter as verified",
        FLAG,
        "Their claim email_verified is true without a confirmation by email.",
    ),
    Field::new(
        "dpop_nonce",
        "Require a DPoP nonce",
        Switch("required", "off"),
        "Prevents proofs that are created in advance. The libraries of all DPoP clients must support it.",
    ),
];

/// The members of `brand` except the logo, and the language.
pub(super) static BRANDING: [Field; 6] = [
    Field::new(
        "name",
        "Display name",
        Text("Fernway"),
        "Shown on hosted pages, in emails and in authenticator apps.",
    )
    .required(),
    Field::new(
        "color",
        "Brand color",
        Code("#1f5f4a"),
        "A hex color. It is adjusted where text would be hard to read.",
    ),
    Field::new(
        "language",
        "Default language",
        Language,
        "Used when neither the user nor the browser has a supported one.",
    ),
    Field::new("help", "Help URL", Code("https://example.com/help"), ""),
    Field::new("privacy", "Privacy policy URL", Code("https://example.com/privacy"), ""),
    Field::new(
        "terms",
        "Terms of service URL",
        Code("https://example.com/terms"),
        "These links appear below every hosted page.",
    ),
];

impl Setting {
    const fn only(self, only: &'static str) -> Self {
        Self { field: self.field.only(only), text: self.text }
    }
}

const fn setting(
    name: &'static str,
    label: &'static str,
    input: Input,
    hint: &'static str,
    text: fn(&Known) -> String,
) -> Setting {
    Setting { field: Field::new(name, label, input, hint), text }
}

fn switch(is_on: bool) -> String {
    (if is_on { ON } else { "" }).to_owned()
}

fn names<T: ToString>(all: &[T]) -> String {
    all.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}
