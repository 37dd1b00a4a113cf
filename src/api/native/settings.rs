//! Settings of an account.

use serde::de::{IgnoredAny, IntoDeserializer};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::alerts::{AlertsPatch, AlertsRule};
use super::passwords::PasswordsRule;
use super::retention::{PendingRetention, RetentionRule};
use super::{Api, Operation, references, route};
use crate::app::App;
use crate::app::permit::ReadSettings;
use crate::domain::alert::{self, AlertSettings};
use crate::domain::audit::TrailCommand;
use crate::domain::delegation::{self, DelegationCommand};
use crate::domain::lockout::Lockout;
use crate::domain::organization::{self, OrganizationCommand};
use crate::domain::self_service::{self};
use crate::domain::session::limits::{self, SessionLimits};
use crate::domain::settings::{self, Registration, Settings, SettingsChanges};
use crate::domain::sign_in::{self, Demand, Kind, SignInPolicy, SignInSetting};
use crate::domain::status_list::{self, StatusListCommand};
use crate::domain::user::deleted_logins;
use crate::domain::user::deletion::DeletionCommand;
use crate::domain::{AccountId, Action, Lifetime, Read, Rejection, Resource, RoleName, level, openid, role};
use crate::fields::RoleNameText;
use crate::handler::{Json, Tagged};
use crate::http::Patch;
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::names::domain;
use crate::signed::{Reader, WriteSettings, Writer, atomically};
use conclave_cluster::state::View;

const DAY_S: u64 = 86_400;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/settings" => show)
            .read("getSettings", "Shows the account's settings"),
        route!(PATCH "/v1/accounts/{account}/settings" => change)
            .write("updateSettings", "Changes the account's settings")
            .about(
                "Each setting in the body is replaced as a whole. To open registration, to disable its approval \
                 or to add domains, you must have the permissions of the roles that it assigns. A new password \
                 policy does not apply to existing passwords, except the maximum age. Users who are required to \
                 use MFA cannot sign in through the older APIs, which do not support it.",
            )
            .guarded()
            .refuses(&[409])
            .example(json!({
            "lockout": {"failures": 10, "lock_for_s": 900},
            "passwords": {"own": {"min_chars": 12}},
        })),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Settings)]
#[expect(clippy::struct_excessive_bools, reason = "each is a setting of its own")]
pub(super) struct SettingsView {
    /// The password policy for new passwords.
    passwords: PasswordsRule,
    /// The lockout policy: how many wrong passwords lock a user out, and for how long.
    lockout: LockoutRule,
    /// When failed sign-ins raise an alert.
    alerts: AlertsRule,
    /// Only for accounts of a client key: whether users need an API key of their own to be assigned a role.
    strict_users: bool,
    /// Self-registration, with `POST /v1/accounts/{account}/register` or on the hosted pages.
    registration: RegistrationRule,
    /// The email domains that may register: at most 100. Empty allows all.
    registration_domains: Vec<String>,
    /// Whether users who register are disabled until an administrator enables them.
    registration_needs_approval: bool,
    /// Whether users can sign in without a password, with a code that is emailed to them.
    sign_in_by_mail: bool,
    /// The MFA policy: who must have a factor to sign in.
    second_factor: SecondFactorRule,
    /// The factors that users may enroll: authenticator apps (`totp`), passkeys and security keys (`passkey`),
    /// phones (`sms`, never alone), or none. Existing factors stay.
    second_factor_kinds: Vec<KindName>,
    /// Whether a passkey turns MFA on for its user, like any other factor. If not, the password alone still signs that
    /// user in, unless the account requires MFA.
    passkeys_enable_mfa: bool,
    /// Whether the roles in `second_factor` also count on a type or a resource, and not only on `*`.
    mfa_for_resource_roles: bool,
    /// For how many days a remembered device skips MFA: 0 (disabled) to 90.
    remember_days: u8,
    /// The lifetime of the SSO session, in seconds since the sign-in: 300 to 43200 (the default). A shorter one also ends
    /// existing sessions, and a longer one revives none. Refresh tokens with `offline_access` are not affected.
    session_lifetime_s: u64,
    /// The lifetime of the SSO session with "Keep me signed in", in days: at most 30 (the default). 0 removes that choice.
    keep_signed_in_days: u8,
    /// Whether users can delete themselves at `/me`. They can cancel the deletion for 7 days.
    users_delete_themselves: bool,
    /// Whether users choose their own username. If not, only an administrator sets one, and a user's own new email
    /// address needs its link or code. Disable it if applications identify users by `preferred_username`.
    users_change_names: bool,
    /// Whether users change their own email address. If not, they can still confirm the current one. Disable it if
    /// applications identify users by `email` and ignore `email_verified`.
    users_change_email: bool,
    /// Whether assigning any role or group, or taking over or disabling a user who has it, requires having it, managing
    /// it, or `*`. If not, the permissions of the role are enough.
    strict_delegation: bool,
    /// Whether administrative rights that a user grants revoke the credentials that a lesser administrator has set. Those from
    /// any other source always do. Disabling it requires `*`.
    review_manual_grants: bool,
    /// Whether an offboarding stays open until each application is confirmed that the user was allowed but never opened.
    strict_offboarding: bool,
    /// Whether access tokens refer to a Token Status List, so that services that validate them offline see revocations.
    status_lists: bool,
    /// Whether the username and email address of a deleted user are kept for the retention period of the audit log, so
    /// that the log still shows and finds the user.
    keep_deleted_logins: bool,
    /// The roles that organizations can assign to their members.
    organization_roles: Vec<RoleNameText>,
    /// The retention of the audit log, as it was last set.
    retention: RetentionRule,
    /// Only while a shorter `retention` does not apply yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pending_retention: Option<PendingRetention>,
}

/// The changes. `null` restores a default.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SettingsPatch {
    /// The password policy for new passwords.
    #[serde(default)]
    #[schema(value_type = Option<PasswordsRule>)]
    passwords: Patch<PasswordsRule>,
    /// The lockout policy: how many wrong passwords lock a user out, and for how long.
    #[serde(default)]
    #[schema(value_type = Option<LockoutRule>)]
    lockout: Patch<LockoutRule>,
    /// When failed sign-ins raise an alert.
    #[serde(default)]
    #[schema(value_type = Option<AlertsPatch>)]
    alerts: Patch<AlertsPatch>,
    /// Only for accounts of a client key: whether users need an API key of their own to be assigned a role.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    strict_users: Patch<bool>,
    /// Self-registration, with `POST /v1/accounts/{account}/register` or on the hosted pages.
    #[serde(default)]
    #[schema(value_type = Option<RegistrationRule>)]
    registration: Patch<RegistrationRule>,
    /// The email domains that may register: at most 100. Empty allows all.
    #[serde(default)]
    #[schema(
        value_type = Option<Vec<String>>,
        pattern = "^([*]|[a-z0-9]+([.-][a-z0-9]+)*)$",
        max_length = 60,
        min_items = 0,
        max_items = 100
    )]
    registration_domains: Patch<Vec<String>>,
    /// Whether users who register are disabled until an administrator enables them.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    registration_needs_approval: Patch<bool>,
    /// Whether users can sign in without a password, with a code that is emailed to them.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    sign_in_by_mail: Patch<bool>,
    /// The MFA policy: who must have a factor to sign in.
    #[serde(default)]
    #[schema(value_type = Option<SecondFactorRule>)]
    second_factor: Patch<SecondFactorRule>,
    /// The factors that users may enroll: authenticator apps (`totp`), passkeys and security keys (`passkey`),
    /// phones (`sms`, never alone), or none. Existing factors stay.
    #[serde(default)]
    #[schema(value_type = Option<Vec<KindName>>)]
    second_factor_kinds: Patch<Vec<WrittenKind>>,
    /// Whether a passkey turns MFA on for its user, like any other factor. If not, the password alone still signs that
    /// user in, unless the account requires MFA.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    passkeys_enable_mfa: Patch<bool>,
    /// Whether the roles in `second_factor` also count on a type or a resource, and not only on `*`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    mfa_for_resource_roles: Patch<bool>,
    /// For how many days a remembered device skips MFA: 0 (disabled) to 90.
    #[serde(default)]
    #[schema(value_type = Option<u8>, maximum = 90)]
    remember_days: Patch<u8>,
    /// The lifetime of the SSO session, in seconds since the sign-in: 300 to 43200 (the default). A shorter one also ends
    /// existing sessions, and a longer one revives none. Refresh tokens with `offline_access` are not affected.
    #[serde(default)]
    #[schema(value_type = Option<u64>, minimum = 300, maximum = 43_200)]
    session_lifetime_s: Patch<u64>,
    /// The lifetime of the SSO session with "Keep me signed in", in days: at most 30 (the default). 0 removes that choice.
    #[serde(default)]
    #[schema(value_type = Option<u8>, maximum = 30)]
    keep_signed_in_days: Patch<u8>,
    /// Whether users can delete themselves at `/me`. They can cancel the deletion for 7 days.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    users_delete_themselves: Patch<bool>,
    /// Whether users choose their own username. Disable it if applications identify users by `preferred_username`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    users_change_names: Patch<bool>,
    /// Whether users change their own email address. Disable it if applications identify users by `email` and ignore
    /// `email_verified`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    users_change_email: Patch<bool>,
    /// Whether assigning any role or group, or taking over or disabling a user who has it, requires having it, managing
    /// it, or `*`. Disabling this setting requires `*`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    strict_delegation: Patch<bool>,
    /// Whether administrative rights that a user grants revoke the credentials that a lesser administrator has set. Those from
    /// any other source always do. Disabling it requires `*`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    review_manual_grants: Patch<bool>,
    /// Whether an offboarding stays open until each application is confirmed that the user was allowed but never opened.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    strict_offboarding: Patch<bool>,
    /// Whether access tokens refer to a Token Status List, so that services that validate them offline see revocations.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    status_lists: Patch<bool>,
    /// Whether the username and email address of a deleted user are kept for the retention period of the audit log.
    /// Disabling it erases those that were kept.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    keep_deleted_logins: Patch<bool>,
    /// The roles that organizations can assign to their members: at most 50, without administrative permissions. Adding one
    /// requires the right to assign it. Members keep a role that is no longer listed.
    #[serde(default)]
    #[schema(value_type = Option<Vec<RoleNameText>>, min_items = 0, max_items = 50)]
    organization_roles: Patch<Vec<String>>,
    /// Must be `true` to require MFA for everyone, because the older APIs do not support it.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    confirm: bool,
    /// The retention of the audit log. A shorter one is announced to the administrators, and applies 7 days later if a holder of
    /// `*` has set or confirmed it.
    #[serde(default)]
    #[schema(value_type = Option<RetentionRule>)]
    retention: Patch<RetentionRule>,
    /// Confirms the shorter `retention` in this request, which somebody else has set. It requires `*`.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    confirm_retention: bool,
    /// Ignored, so that a program can send back what it has read.
    #[serde(default, rename = "pending_retention")]
    #[schema(ignore)]
    _pending_retention: IgnoredAny,
}

/// The lockout policy: how many wrong passwords lock a user out, and for how long.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct LockoutRule {
    /// Consecutive wrong passwords that cause a lockout: at most 100. 0 disables the lockout.
    #[schema(maximum = 100)]
    failures: u32,
    /// The duration of a lockout, in seconds: 60 to 86400.
    #[schema(minimum = 60, maximum = 86_400)]
    lock_for_s: u64,
}

/// Self-registration, with `POST /v1/accounts/{account}/register` or on the hosted pages.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RegistrationRule {
    /// Whether anyone can register.
    open: bool,
    /// The roles that are assigned to users who register.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    roles: Vec<RoleNameText>,
}

/// The MFA policy: who must have a factor to sign in.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SecondFactorRule {
    /// Whether MFA is required.
    required: bool,
    /// Requires MFA only of users with one of these roles. Empty: of everyone.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false, min_items = 0, max_items = 100)]
    roles: Vec<RoleNameText>,
    /// The grace period in days, 0 to 365, in which users without a factor can still sign in. It starts when this is
    /// set, or the user is created or imported.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false, maximum = 365)]
    grace_days: u64,
}

/// A kind of MFA factor.
#[derive(Clone, Copy, Serialize, Deserialize, ToSchema)]
#[schema(as = SecondFactorKind)]
#[serde(rename_all = "snake_case")]
enum KindName {
    Totp,
    Passkey,
    Sms,
}

/// A kind in a request.
enum WrittenKind {
    Known(KindName),
    /// The Rust client reads `sms` as `unknown`, and writes that back. It keeps SMS as it is.
    Unknown,
}

impl SettingsView {
    fn of(rows: &dyn Read, account: AccountId) -> Result<Self, Rejection> {
        let settings = settings::of(rows, account)?;
        let policy = sign_in::of(rows, account)?;
        let own = self_service::of(rows, account)?;
        let limits = limits::of(rows, account)?;

        let registration = match &settings.registration {
            Registration::Closed => RegistrationRule { open: false, roles: Vec::new() },
            Registration::Open { roles } => {
                RegistrationRule { open: true, roles: roles.iter().map(RoleNameText::new).collect() }
            }
        };
        Ok(Self {
            passwords: settings.passwords.into(),
            lockout: LockoutRule {
                failures: settings.lockout.failures,
                lock_for_s: settings.lockout.lock_for.seconds(),
            },
            alerts: alert::settings(rows, account)?.into(),
            strict_users: settings.strict_users,
            registration,
            registration_domains: policy.domains.iter().map(ToString::to_string).collect(),
            registration_needs_approval: policy.needs_approval,
            sign_in_by_mail: policy.by_mail,
            second_factor: policy.demand.into(),
            second_factor_kinds: policy.kinds.into_iter().map(KindName::from).collect(),
            passkeys_enable_mfa: sign_in::passkeys_enable_mfa(rows, account),
            mfa_for_resource_roles: sign_in::has_mfa_for_resource_roles(rows, account)?,
            remember_days: policy.remember_days,
            session_lifetime_s: limits.lifetime.seconds(),
            keep_signed_in_days: limits.kept_days,
            users_delete_themselves: policy.users_leave,
            users_change_names: own.changes_names,
            users_change_email: own.changes_email,
            strict_delegation: delegation::is_strict(rows, account)?,
            review_manual_grants: sign_in::reviews_manual_grants(rows, account)?,
            strict_offboarding: sign_in::has_strict_offboarding(rows, account)?,
            keep_deleted_logins: deleted_logins::are_kept(rows, account)?,
            organization_roles: organization::offered_roles(rows, account)?
                .iter()
                .map(RoleNameText::new)
                .collect(),
            status_lists: status_list::is_enabled(rows, account)?,
            retention: settings.retention.into(),
            pending_retention: None,
        })
    }
}

impl SettingsPatch {
    pub(super) fn actions(mut self, rows: &dyn Read, account: AccountId) -> Result<Vec<Action>, Problem> {
        let mut is_strict = self.strict_delegation.or(false);
        let mut keeps_logins = self.keep_deleted_logins.or(false);
        let offer = offer_roles(rows, account, std::mem::take(&mut self.organization_roles))?;
        let confirms_retention = self.confirm_retention;
        let mut has_lists = self.status_lists.or(false);
        let (settings, mut sign_in) =
            self.parse(&sign_in::of(rows, account)?, alert::settings(rows, account)?)?;
        // During a rolling upgrade, a client that sends back what it has read must not fail on the defaults of newer settings.
        if level::of(rows)? < level::ADDRESSES {
            let defaults = [SignInSetting::UsersChangeNames(true), SignInSetting::UsersChangeEmail(true)];
            sign_in.retain(|setting| !defaults.contains(setting));
        }
        if level::of(rows)? < level::DELEGATION {
            is_strict = is_strict.filter(|is_on| *is_on);
        }
        if level::of(rows)? < level::STATUS_LISTS {
            has_lists = has_lists.filter(|is_on| *is_on);
        }
        if level::of(rows)? < level::AUDIT_CHANGES {
            keeps_logins = keeps_logins.filter(|is_on| *is_on);
        }
        if level::of(rows)? < level::GUARDS {
            let defaults = [
                SignInSetting::PasskeysEnableMfa(false),
                SignInSetting::SessionLifetime(SessionLimits::MAX_LIFETIME),
                SignInSetting::KeepSignedInDays(SessionLimits::MAX_KEPT_DAYS),
            ];
            sign_in.retain(|setting| !defaults.contains(setting));
        }
        if level::of(rows)? < level::CREDENTIAL_REVIEWS {
            let defaults = [
                SignInSetting::MfaForResourceRoles(false),
                SignInSetting::ReviewManualGrants(false),
                SignInSetting::StrictOffboarding(false),
                SignInSetting::Alerts(AlertSettings::default()),
            ];
            sign_in.retain(|setting| !defaults.contains(setting));
        }
        for setting in &sign_in {
            if let SignInSetting::Demand { roles, .. } = setting {
                check_demand(rows, account, roles)?;
            }
        }
        let mut actions = Vec::new();
        if !sign_in.is_empty() {
            actions.push(Action::ChangeSignIn(sign_in));
        }
        actions.extend(is_strict.map(|is_on| Action::Delegation(DelegationCommand::SetStrict(is_on))));
        actions.extend(has_lists.map(|is_on| Action::StatusList(StatusListCommand::SetEnabled(is_on))));
        actions.extend(keeps_logins.map(|is_on| Action::from(DeletionCommand::KeepLogins(is_on))));
        actions.extend(offer);
        if confirms_retention {
            let missing =
                Rejection::invalid("confirm_retention", "requires the `retention` that it confirms");
            actions.push(Action::Trail(TrailCommand::ConfirmRetention(settings.retention.ok_or(missing)?)));
        }
        if actions.is_empty() || settings != SettingsChanges::default() {
            actions.insert(0, Action::ChangeSettings(settings));
        }
        Ok(actions)
    }

    fn parse(
        self,
        stored: &SignInPolicy,
        alerts: AlertSettings,
    ) -> Result<(SettingsChanges, Vec<SignInSetting>), Problem> {
        let is_confirmed = self.confirm;
        let demand = self.second_factor.try_map(|rule| rule.parse(is_confirmed))?;
        let domains = self
            .registration_domains
            .try_map(|names| names.iter().map(|name| domain(name, &stored.domains)).collect())?;
        let kind = |written: WrittenKind| match written {
            WrittenKind::Known(name) => Some(Kind::from(name)),
            WrittenKind::Unknown => stored.kinds.contains(&Kind::Sms).then_some(Kind::Sms),
        };
        let sign_in = [
            demand.or(SignInSetting::DemandNothing),
            self.second_factor_kinds
                .or(Kind::DEFAULT.map(|kind| WrittenKind::Known(kind.into())).into())
                .map(|kinds| SignInSetting::Kinds(kinds.into_iter().filter_map(kind).collect())),
            domains.or(Vec::new()).map(SignInSetting::Domains),
            self.registration_needs_approval.or(false).map(SignInSetting::NeedsApproval),
            self.remember_days.or(SignInPolicy::default().remember_days).map(SignInSetting::RememberDays),
            self.sign_in_by_mail.or(false).map(SignInSetting::ByMail),
            self.users_delete_themselves.or(false).map(SignInSetting::UsersLeave),
            self.users_change_names.or(true).map(SignInSetting::UsersChangeNames),
            self.users_change_email.or(true).map(SignInSetting::UsersChangeEmail),
            self.passkeys_enable_mfa.or(false).map(SignInSetting::PasskeysEnableMfa),
            self.mfa_for_resource_roles.or(false).map(SignInSetting::MfaForResourceRoles),
            self.review_manual_grants.or(false).map(SignInSetting::ReviewManualGrants),
            self.strict_offboarding.or(false).map(SignInSetting::StrictOffboarding),
            self.alerts
                .try_map(|patch| patch.merge(alerts))?
                .or(AlertSettings::default())
                .map(SignInSetting::Alerts),
            self.session_lifetime_s
                .or(SessionLimits::MAX_LIFETIME.seconds())
                .map(|seconds| SignInSetting::SessionLifetime(Lifetime::from_secs(seconds))),
            self.keep_signed_in_days.or(SessionLimits::MAX_KEPT_DAYS).map(SignInSetting::KeepSignedInDays),
        ];
        let new = Settings::default();
        let lockout = |rule: LockoutRule| {
            Ok(Lockout { failures: rule.failures, lock_for: Lifetime::from_secs(rule.lock_for_s) })
        };
        let settings = SettingsChanges {
            passwords: self.passwords.try_map(PasswordsRule::parse)?.or(new.passwords),
            lockout: self.lockout.try_map(lockout)?.or(new.lockout),
            strict_users: self.strict_users.or(new.strict_users),
            registration: self.registration.try_map(RegistrationRule::parse)?.or(new.registration),
            retention: self.retention.try_map(|rule| Ok(rule.into()))?.or(new.retention),
        };
        Ok((settings, sign_in.into_iter().flatten().collect()))
    }
}

impl<'de> Deserialize<'de> for WrittenKind {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match String::deserialize(deserializer)?.as_str() {
            "unknown" => Ok(Self::Unknown),
            name => KindName::deserialize(name.into_deserializer()).map(Self::Known),
        }
    }
}

impl From<Kind> for KindName {
    fn from(kind: Kind) -> Self {
        match kind {
            Kind::Totp => Self::Totp,
            Kind::Passkey => Self::Passkey,
            Kind::Sms => Self::Sms,
        }
    }
}

impl From<KindName> for Kind {
    fn from(name: KindName) -> Self {
        match name {
            KindName::Totp => Self::Totp,
            KindName::Passkey => Self::Passkey,
            KindName::Sms => Self::Sms,
        }
    }
}

impl From<Option<Demand>> for SecondFactorRule {
    fn from(demand: Option<Demand>) -> Self {
        let Some(Demand { roles, grace, .. }) = demand else {
            return Self { required: false, roles: Vec::new(), grace_days: 0 };
        };
        let roles = roles.iter().map(RoleNameText::new).collect();
        Self { required: true, roles, grace_days: grace.seconds() / DAY_S }
    }
}

impl SecondFactorRule {
    fn parse(self, is_confirmed: bool) -> Result<SignInSetting, Problem> {
        let Self { required, roles, grace_days } = self;
        if !required {
            let rule = "second_factor: `roles` and `grace_days` apply only if MFA is required.";
            let is_bare = roles.is_empty() && grace_days == 0;
            return if is_bare {
                Ok(SignInSetting::DemandNothing)
            } else {
                Err(Problem::bad_request("invalid_value", rule))
            };
        }
        if roles.is_empty() && !is_confirmed {
            let how = "The older APIs (`/iam/v1`, `/api/v1`) do not support MFA, so users can no longer sign in \
                there. To require MFA for everyone, send `\"confirm\": true`; or list `roles`.";
            return Err(Problem::conflict("confirmation_needed", how));
        }
        let roles = roles.iter().map(|role| RoleName::parse(role)).collect::<Result<_, _>>()?;
        Ok(SignInSetting::Demand { roles, grace: Lifetime::from_secs(grace_days.saturating_mul(DAY_S)) })
    }
}

impl RegistrationRule {
    fn parse(self) -> Result<Registration, Problem> {
        let roles: Vec<RoleName> =
            self.roles.iter().map(|role| RoleName::parse(role)).collect::<Result<_, _>>()?;
        match (self.open, roles.is_empty()) {
            (true, _) => Ok(Registration::Open { roles }),
            (false, true) => Ok(Registration::Closed),
            (false, false) => {
                let rule = "registration: closed registration cannot assign roles.";
                Err(Problem::bad_request("invalid_value", rule))
            }
        }
    }
}

async fn show(by: Reader<ReadSettings>, api: &Api) -> Result<Tagged<SettingsView>, Problem> {
    let Reader { signed, permit } = &by;
    shown(&api.app, permit.rows(), permit.account(), signed.rows.revision())
}

async fn change(
    by: Writer<WriteSettings>,
    body: Json<'_, SettingsPatch>,
) -> Result<Tagged<SettingsView>, Problem> {
    let patch = body.parse()?;
    let action = atomically(patch.actions(&by.read_rows().await?, by.account())?);
    let done = by.execute_on(Resource::Settings, action).await?;
    shown(&by.app, &done.view, by.account(), done.revision)
}

/// `None` for the stored list, so that a client that sends back what it has read needs neither step-up nor upgraded nodes.
fn offer_roles(
    rows: &dyn Read,
    account: AccountId,
    patch: Patch<Vec<String>>,
) -> Result<Option<Action>, Problem> {
    let Some(names) = patch.or(Vec::new()) else { return Ok(None) };
    let roles = names.iter().map(|name| references::role(name, "organization_roles"));
    let roles = roles.collect::<Result<Vec<_>, _>>()?;

    let is_changed = roles != organization::offered_roles(rows, account)?;
    Ok(is_changed.then_some(Action::Organization(OrganizationCommand::SetOfferedRoles { roles })))
}

/// Refuses a rule that would lock users out, or that names a role that does not exist.
fn check_demand(rows: &dyn Read, account: AccountId, roles: &[RoleName]) -> Result<(), Problem> {
    if openid::base(rows)?.is_none() {
        let how = "Users enroll their first factor on the hosted pages, which are not available until an operator \
            sets the cluster's URL with `conclave openid base`.";
        return Err(Problem::conflict("openid_not_configured", how));
    }
    // A deleted role stays in the rule, and may be sent back.
    let stored = sign_in::of(rows, account)?.demand.map_or_default(|demand| demand.roles);
    for name in roles.iter().filter(|name| !stored.contains(name)) {
        if role::find(rows, account, name)?.is_none() {
            return Err(Rejection::invalid("second_factor", &format!("there is no role `{name}`")).into());
        }
    }
    Ok(())
}

pub(super) fn view(rows: &dyn Read, account: AccountId) -> Result<SettingsView, Rejection> {
    SettingsView::of(rows, account)
}

fn shown(app: &App, rows: &View, account: AccountId, revision: u64) -> Result<Tagged<SettingsView>, Problem> {
    let tag = Resource::Settings.revision(rows, account)?;
    let pending_retention = PendingRetention::read(app, rows, account)?;
    Ok(Tagged::new(revision, tag, &SettingsView { pending_retention, ..view(rows, account)? }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::testing::MemoryRows;
    use crate::domain::{Actor, Command, Origin, Timestamp};

    #[test]
    fn during_an_upgrade_only_enabling_a_newer_setting_waits() {
        let mut rows = MemoryRows::of_the_first_release();
        let (by, origin, action) =
            (Actor::System, Origin::default(), Action::RaiseLevel { to: level::FACTORS });
        let raise = Command { account: AccountId::CLUSTER, by, origin, expect: Vec::new(), action };
        rows.apply(Timestamp(1), &raise).unwrap();
        for (patch, waits) in [
            (json!({"status_lists": false, "second_factor_kinds": ["totp", "passkey"]}), false),
            (json!({"status_lists": null, "second_factor_kinds": null}), false),
            (json!({"second_factor_kinds": ["totp", "unknown"]}), false),
            (json!({"second_factor_kinds": ["totp", "sms"]}), true),
            (json!({"status_lists": true}), true),
            (json!({"keep_deleted_logins": false}), false),
            (json!({"keep_deleted_logins": true}), true),
            (json!({"passkeys_enable_mfa": false}), false),
            (json!({"passkeys_enable_mfa": null}), false),
            (json!({"passkeys_enable_mfa": true}), true),
            (json!({"mfa_for_resource_roles": false, "review_manual_grants": null}), false),
            (json!({"mfa_for_resource_roles": true}), true),
            (json!({"review_manual_grants": true}), true),
            (json!({"strict_offboarding": true}), true),
            (json!({"alerts": null}), false),
            (json!({"alerts": {"spraying_users": 10, "user_failures": 15, "email": true}}), true),
            (json!({"session_lifetime_s": 43_200, "keep_signed_in_days": null}), false),
            (json!({"session_lifetime_s": 3_600}), true),
            (json!({"keep_signed_in_days": 0}), true),
        ] {
            let parsed: SettingsPatch = crate::http::json::parse(patch.to_string().as_bytes()).unwrap();
            let action = atomically(parsed.actions(&rows, AccountId::DEFAULT).unwrap());
            assert_eq!(action.level() > level::FACTORS, waits, "{patch}");
        }
    }
}
