//! The forms of the settings, and the tabs that show them.

use conclave_cluster::state::View;
use serde_json::Value;

use super::list::{self, Setting};
use crate::api::native::openid_json;
use crate::controls::{Field, Input, Values};
use crate::domain::alert::{self, AlertSettings};
use crate::domain::openid::settings::OpenIdSettings;
use crate::domain::policy::PasswordPolicy;
use crate::domain::self_service::{self, SelfService};
use crate::domain::session::limits::{self, SessionLimits};
use crate::domain::settings::{self, Settings};
use crate::domain::sign_in::{self, SignInPolicy};
use crate::domain::user::deleted_logins;
use crate::domain::{AccountId, Rejection, Resource, delegation, openid, status_list};

/// The stored settings of an account.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a setting of its own")]
pub(crate) struct Known {
    pub(super) settings: Settings,
    pub(super) policy: SignInPolicy,
    pub(super) own: SelfService,
    pub(super) limits: SessionLimits,
    pub(super) alerts: AlertSettings,
    pub(super) is_strict: bool,
    pub(super) has_status_lists: bool,
    pub(super) keeps_deleted_logins: bool,
    pub(super) passkeys_enable_mfa: bool,
    pub(super) has_mfa_for_resource_roles: bool,
    pub(super) reviews_manual_grants: bool,
    pub(super) has_strict_offboarding: bool,
    pub(crate) openid: OpenIdSettings,
}

/// Settings that one form saves together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    Mfa,
    SignIn,
    Sessions,
    Lockout,
    Alerts,
    Passwords,
    Registration,
    Profile,
    DynamicClients,
    Tokens,
    Revocation,
    Delegation,
    Offboarding,
    Retention,
    DeletedUsers,
    Compatibility,
    /// It has a page of its own.
    Branding,
}

/// The name in URLs and the label of each tab.
pub(super) const TABS: [(&str, &str); 7] = [
    (MFA, "MFA"),
    ("passwords", "Passwords"),
    ("sign-in", "Sign-in"),
    ("users", "Self-registration"),
    (OPENID, "OpenID Connect"),
    (KEYS, "Signing keys"),
    ("advanced", "Advanced"),
];
pub(super) const MFA: &str = "mfa";
pub(super) const OPENID: &str = "openid";
pub(super) const KEYS: &str = "keys";

enum Content {
    Account(&'static [Setting]),
    OpenId(&'static [Field]),
}

impl Known {
    pub(crate) fn of(rows: &View, account: AccountId) -> Result<Self, Rejection> {
        Ok(Self {
            settings: settings::of(rows, account)?,
            policy: sign_in::of(rows, account)?,
            own: self_service::of(rows, account)?,
            limits: limits::of(rows, account)?,
            alerts: alert::settings(rows, account)?,
            is_strict: delegation::is_strict(rows, account)?,
            keeps_deleted_logins: deleted_logins::are_kept(rows, account)?,
            has_status_lists: status_list::is_enabled(rows, account)?,
            passkeys_enable_mfa: sign_in::passkeys_enable_mfa(rows, account),
            has_mfa_for_resource_roles: sign_in::has_mfa_for_resource_roles(rows, account)?,
            reviews_manual_grants: sign_in::reviews_manual_grants(rows, account)?,
            has_strict_offboarding: sign_in::has_strict_offboarding(rows, account)?,
            openid: openid::settings::with_logo(rows, account)?,
        })
    }

    /// The shown password policy: the account's own, or the defaults with which its own would start.
    pub(super) const fn passwords(&self) -> PasswordPolicy {
        self.settings.passwords.policy(PasswordPolicy::MODERN)
    }
}

impl Part {
    pub(super) const ALL: [Self; 17] = [
        Self::Mfa,
        Self::SignIn,
        Self::Sessions,
        Self::Lockout,
        Self::Alerts,
        Self::Passwords,
        Self::Registration,
        Self::Profile,
        Self::DynamicClients,
        Self::Tokens,
        Self::Revocation,
        Self::Delegation,
        Self::Offboarding,
        Self::Retention,
        Self::DeletedUsers,
        Self::Compatibility,
        Self::Branding,
    ];

    /// The name in the path, the tab, the title, and the fields.
    fn described(self) -> (&'static str, &'static str, &'static str, Content) {
        use Content::{Account, OpenId};
        match self {
            Self::Mfa => ("second-factor", MFA, "Multi-factor authentication", Account(&list::MFA)),
            Self::SignIn => ("sign-in", "sign-in", "Sign-in options", Account(&list::SIGN_IN)),
            Self::Sessions => ("sessions", "sign-in", "SSO session", Account(&list::SESSIONS)),
            Self::Lockout => ("lockout", "sign-in", "Lockout", Account(&list::LOCKOUT)),
            Self::Alerts => ("alerts", "sign-in", "Alerts", Account(&list::ALERTS)),
            Self::Passwords => ("passwords", "passwords", "Password policy", Account(&list::PASSWORDS)),
            Self::Registration => {
                ("registration", "users", "Self-registration", Account(&list::REGISTRATION))
            }
            Self::Profile => ("profile", "users", "Profile changes", Account(&list::PROFILE)),
            Self::DynamicClients => {
                ("dynamic-clients", OPENID, "Dynamic clients and MCP", OpenId(&list::DYNAMIC_CLIENTS))
            }
            Self::Tokens => ("tokens", OPENID, "Tokens", OpenId(&list::TOKENS)),
            Self::Revocation => ("revocation", "advanced", "Token revocation", Account(&list::REVOCATION)),
            Self::Delegation => {
                ("delegation", "advanced", "Delegated administration", Account(&list::DELEGATION))
            }
            Self::Offboarding => ("offboarding", "advanced", "Offboarding", Account(&list::OFFBOARDING)),
            Self::Retention => ("retention", "advanced", "Audit log retention", Account(&list::RETENTION)),
            Self::DeletedUsers => {
                ("deleted-users", "advanced", "Deleted users", Account(&list::DELETED_USERS))
            }
            Self::Compatibility => {
                ("compatibility", "advanced", "Compatible APIs", Account(&list::COMPATIBILITY))
            }
            Self::Branding => ("branding", "", "Branding", OpenId(&list::BRANDING)),
        }
    }

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|part| part.name() == name)
    }

    pub(super) fn name(self) -> &'static str {
        self.described().0
    }

    pub(super) fn tab(self) -> &'static str {
        self.described().1
    }

    pub(super) fn title(self) -> &'static str {
        self.described().2
    }

    /// The page that shows the form.
    pub(super) fn page(self, account: AccountId) -> String {
        if self == Self::Branding {
            return format!("/console/{account}/branding");
        }
        format!("/console/{account}/settings?tab={}", self.tab())
    }

    pub(super) fn resource(self) -> Resource {
        match self.described().3 {
            Content::Account(_) => Resource::Settings,
            Content::OpenId(_) => Resource::OpenIdSettings,
        }
    }

    pub(crate) fn fields(self) -> Vec<Field> {
        match self.described().3 {
            Content::Account(settings) => settings.iter().map(|setting| setting.field).collect(),
            Content::OpenId(fields) => fields.to_vec(),
        }
    }

    /// The stored values.
    pub(crate) fn values(self, known: &Known) -> Values {
        match self.described().3 {
            Content::Account(settings) => {
                settings.iter().map(|setting| (setting.field.name, (setting.text)(known))).collect()
            }
            Content::OpenId(fields) => {
                let mut object = openid_json(known.openid.clone(), None);
                if let Some(object) = object.as_object_mut()
                    && let Some(Value::Object(brand)) = object.remove("brand")
                {
                    object.extend(brand);
                }
                Values::of_json(fields, &object)
            }
        }
    }

    /// The typed values. A missing number keeps its stored value.
    pub(super) fn typed(self, form: &str, stored: &Values) -> Values {
        let fields = self.fields();
        let mut typed = Values::typed(&fields, form);
        for field in fields.iter().filter(|field| matches!(field.input, Input::Number(..))) {
            if typed.text(field.name).is_empty() {
                typed.set(field.name, stored.text(field.name));
            }
        }
        typed
    }
}
