//! The policy of an account for sign-in and registration, in addition to its [`settings`].

pub mod failures;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::access_request::eligibility::GuardWalk;
use crate::alert::{self, AlertSettings};
use crate::authority::{Me, permission};
use crate::binding::Grantee;
use crate::effective::RoleScope;
use crate::rows::{Table, tables};
use crate::session::limits;
use crate::settings::{self, Registration};
use crate::user::User;
use crate::{
    AccountId, Context, Label, Lifetime, Principal, Read, Rejection, Reply, RoleName, Timestamp, effective,
    level, self_service,
};

/// The sign-in policy of an account. By default, only users who have a second factor need one, and everyone may register whom
/// the settings admit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignInPolicy {
    /// Which users must have a second factor.
    pub demand: Option<Demand>,
    /// The kinds of second factors that users may add. Existing factors stay valid.
    pub kinds: BTreeSet<Kind>,
    /// The e-mail domains from which people may register. An empty list allows all, and so does [`ANY_DOMAIN`].
    pub domains: Vec<Label>,
    /// A user who registers stays disabled until an administrator enables them.
    pub needs_approval: bool,
    /// Users may sign in with a code from a mail, without a password.
    pub by_mail: bool,
    /// For how many days a device can replace the second factor, if its user chooses that. 0 turns this off.
    pub remember_days: u8,
    /// Devices that were remembered up to this time are no longer valid: the account has turned the feature off since then, at
    /// least temporarily.
    pub devices_void_until: Timestamp,
    /// Users may delete themselves. Otherwise only an administrator can delete them.
    pub users_leave: bool,
}

impl Default for SignInPolicy {
    fn default() -> Self {
        Self {
            demand: None,
            kinds: Kind::DEFAULT.into(),
            domains: Vec::new(),
            needs_approval: false,
            by_mail: false,
            remember_days: 30,
            devices_void_until: Timestamp(0),
            users_leave: false,
        }
    }
}

/// A kind of second factor. Recovery codes are not a kind of their own: they are added to the other kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Kind {
    /// An authenticator app.
    Totp,
    /// A passkey or a security key.
    Passkey,
    /// A phone that receives codes by SMS.
    Sms,
}

impl Kind {
    /// SMS is opt-in, because NIST SP 800-63B restricts it.
    pub const DEFAULT: [Self; 2] = [Self::Totp, Self::Passkey];
}

/// The rule which users must have a second factor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Demand {
    /// The users with one of these roles; an empty list means all users.
    pub roles: Vec<RoleName>,
    pub since: Timestamp,
    /// The grace period. It starts at `since` or at the creation of the user, whichever is later. Until it ends, users without a
    /// second factor may still sign in.
    pub grace: Lifetime,
}

/// A change of one setting of the policy. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SignInSetting {
    /// Requires a second factor of users with these roles, after the grace period.
    Demand {
        roles: Vec<RoleName>,
        grace: Lifetime,
    },
    /// No longer requires a second factor.
    DemandNothing,
    Domains(Vec<Label>),
    NeedsApproval(bool),
    ByMail(bool),
    RememberDays(u8),
    /// Lets users add only these second factors.
    Kinds(BTreeSet<Kind>),
    UsersLeave(bool),
    UsersChangeNames(bool),
    UsersChangeEmail(bool),
    /// A user who has a passkey needs a second factor after the password.
    PasskeysEnableMfa(bool),
    /// See [`limits`].
    SessionLifetime(Lifetime),
    KeepSignedInDays(u8),
    /// The roles of [`Demand`] also count on a type or a resource.
    MfaForResourceRoles(bool),
    /// Administrative rights that a user grants revoke credentials, like those from any other source.
    ReviewManualGrants(bool),
    /// An offboarding stays open for applications that the user was allowed but never opened.
    StrictOffboarding(bool),
    Alerts(AlertSettings),
}

impl SignInSetting {
    /// The feature level that introduced this setting.
    pub(crate) fn level(&self) -> u32 {
        match self {
            Self::Kinds(kinds) if kinds.contains(&Kind::Sms) => level::SMS,
            Self::Demand { .. }
            | Self::DemandNothing
            | Self::Domains(_)
            | Self::NeedsApproval(_)
            | Self::ByMail(_)
            | Self::RememberDays(_)
            | Self::Kinds(_)
            | Self::UsersLeave(_) => level::FACTORS,
            Self::UsersChangeNames(_) | Self::UsersChangeEmail(_) => level::ADDRESSES,
            Self::PasskeysEnableMfa(_) => level::GUARDS,
            Self::MfaForResourceRoles(_) => level::RESOURCE_GUARDS,
            Self::ReviewManualGrants(_) => level::CREDENTIAL_REVIEWS,
            Self::StrictOffboarding(_) => level::EVIDENCE,
            Self::Alerts(_) => level::ALERTS,
            Self::SessionLifetime(_) | Self::KeepSignedInDays(_) => level::SIGN_IN_DETAILS,
        }
    }
}

/// Allows all domains. If the cluster sends mails, a person must first confirm the address through a mail, so that no answer
/// reveals who is already a user.
pub const ANY_DOMAIN: &str = "*";
/// The most roles, and the most domains, in a policy.
pub const MAX_NAMED: usize = 100;
/// The longest grace period.
pub const MAX_GRACE: Lifetime = Lifetime::from_secs(365 * DAY_S);
/// The most days for which a device is remembered.
const MAX_REMEMBER_DAYS: u8 = 90;
const DAY_S: u64 = 86_400;

impl SignInPolicy {
    /// Whether people with this address may register.
    pub fn takes_domain_of(&self, address: &str) -> bool {
        let domain = address.rsplit('@').next().unwrap_or_default();
        let takes = |known: &str| known == ANY_DOMAIN || known.eq_ignore_ascii_case(domain);
        self.domains.is_empty() || self.domains.iter().any(|known| takes(known.as_str()))
    }

    /// How long a remembered device can replace a second factor.
    pub fn remembers_for(&self) -> Lifetime {
        Lifetime::from_secs(u64::from(self.remember_days) * DAY_S)
    }
}

/// The sign-in policy of the account.
pub fn of(rows: &dyn Read, account: AccountId) -> Result<SignInPolicy, Rejection> {
    Ok(tables::SIGN_IN.get(rows, account, &[])?.map_or_default(|row| row.value))
}

/// The setting `passkeys_enable_mfa`.
pub fn passkeys_enable_mfa(rows: &dyn Read, account: AccountId) -> bool {
    // A damaged row must not turn MFA off.
    tables::PASSKEYS_ENABLE_MFA.get(rows, account, &[]).map_or(true, |row| row.is_some_and(|row| row.value))
}

/// The setting `mfa_for_resource_roles`.
pub fn has_mfa_for_resource_roles(rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    is_on(&tables::MFA_FOR_RESOURCE_ROLES, rows, account)
}

/// Where the roles that require MFA count.
pub(crate) fn mfa_role_scope(rows: &dyn Read, account: AccountId) -> Result<RoleScope, Rejection> {
    Ok(if has_mfa_for_resource_roles(rows, account)? { RoleScope::Anywhere } else { RoleScope::Everywhere })
}

/// The setting `review_manual_grants`.
pub fn reviews_manual_grants(rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    is_on(&tables::REVIEW_MANUAL_GRANTS, rows, account)
}

/// The setting `strict_offboarding`.
pub fn has_strict_offboarding(rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    is_on(&tables::STRICT_OFFBOARDING, rows, account)
}

/// Whether users may add a second factor of this kind.
pub fn allows(rows: &dyn Read, account: AccountId, kind: Kind) -> Result<bool, Rejection> {
    Ok(of(rows, account)?.kinds.contains(&kind))
}

/// Refuses a new second factor of a kind that the account does not allow.
pub(crate) fn check_allowed(rows: &dyn Read, account: AccountId, kind: Kind) -> Result<(), Rejection> {
    if allows(rows, account, kind)? {
        return Ok(());
    }
    let what = match kind {
        Kind::Totp => "authenticator apps",
        Kind::Passkey => "passkeys or security keys",
        Kind::Sms => "phone numbers",
    };
    let rule = format!("this account allows no new {what}: see `second_factor_kinds` in its settings");
    Err(Rejection::Misplaced(rule))
}

/// The time from which the user needs a second factor to sign in; `None` if the account does not require one of this user.
pub fn demanded_from(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
) -> Result<Option<Timestamp>, Rejection> {
    let policy = of(rows, account)?;
    // If no kind of factor is allowed, the user could never sign in.
    if crate::factor::demand::applies_to(rows, account, user.id) && !policy.kinds.is_empty() {
        return Ok(Some(user.created_at));
    }
    let Some(demand) = policy.demand else { return Ok(None) };
    let is_meant = demand.roles.is_empty() || demand.names_role_of(rows, account, user)?;
    is_meant.then(|| demand.end_of_grace(rows, account, user)).transpose()
}

impl Demand {
    /// A role that the user can activate counts: the activation gives it to all sessions, also to one of a stolen password.
    fn names_role_of(&self, rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
        let principal = Principal::User(user.id);
        let scope = mfa_role_scope(rows, account)?;
        if effective::any_of(rows, account, &principal, &self.roles, scope)?.is_some() {
            return Ok(true);
        }

        let walk = GuardWalk::new(rows, account);
        if !walk.has_eligible() {
            return Ok(false);
        }
        let groups = walk.all_groups_of(&principal)?;
        let grantees = groups.ids().map(Grantee::Group);
        Ok(effective::any_bound_to(rows, account, grantees, &self.roles, scope)?.is_some())
    }

    /// The grace period of an imported user begins with the import.
    pub(crate) fn end_of_grace(
        &self,
        rows: &dyn Read,
        account: AccountId,
        user: &User,
    ) -> Result<Timestamp, Rejection> {
        let arrived_at = crate::import::arrived_at(rows, account, user.id)?.unwrap_or(user.created_at);
        Ok(self.since.max(arrived_at).plus(self.grace))
    }
}

/// While registration is open, a change that lets more people register assigns its roles to them. So it requires what opening the
/// registration does.
pub(crate) fn may_change(me: &Me<'_>, changes: &[SignInSetting]) -> Result<(), Rejection> {
    me.need(permission::WRITE_SETTINGS)?;
    // Otherwise the author of a credential could turn its review off.
    if changes.contains(&SignInSetting::ReviewManualGrants(false))
        && reviews_manual_grants(me.rows(), me.account())?
    {
        me.need(permission::EVERYTHING)?;
    }

    if level::of(me.rows())? < level::ADDRESSES {
        return Ok(());
    }
    let Registration::Open { roles } = settings::of(me.rows(), me.account())?.registration else {
        return Ok(());
    };
    let policy = of(me.rows(), me.account())?;
    if !changes.iter().any(|change| policy.is_widened_by(change)) {
        return Ok(());
    }
    match me.give_new(&roles) {
        Err(Rejection::NotFound(_)) => Err(Rejection::Forbidden(
            "the root user, while `registration.roles` names a role that does not exist,".to_owned(),
        )),
        result => result,
    }
}

pub(crate) fn change(context: &mut Context<'_>, changes: &[SignInSetting]) -> Result<Reply, Rejection> {
    let before = of(context.rows, context.account)?;
    let mut policy = before.clone();
    let mut own = self_service::of(context.rows, context.account)?;
    let enabled_mfa = passkeys_enable_mfa(context.rows, context.account);
    let mut enables_mfa = enabled_mfa;
    let mut session_limits = limits::of(context.rows, context.account)?;
    let mut is_switched = false;
    for change in changes {
        match change.clone() {
            SignInSetting::Demand { roles, grace } => {
                // If the roles stay the same, the grace period continues. Otherwise it starts again.
                let same = before.demand.as_ref().filter(|demand| are_same(&demand.roles, &roles));
                let since = same.map_or(context.at, |demand| demand.since);
                policy.demand = Some(Demand { roles, since, grace });
            }
            SignInSetting::DemandNothing => policy.demand = None,
            SignInSetting::Domains(domains) => policy.domains = domains,
            SignInSetting::NeedsApproval(does) => policy.needs_approval = does,
            SignInSetting::ByMail(may) => policy.by_mail = may,
            SignInSetting::RememberDays(days) => {
                if days == 0 && policy.remember_days > 0 {
                    policy.devices_void_until = context.at;
                } else if days > policy.remember_days
                    && policy.remember_days > 0
                    && context.level >= level::GUARDS
                {
                    // Devices that the shorter period has ended must not come back.
                    let expired_until = Timestamp(context.at.0.saturating_sub(policy.remembers_for().0));
                    policy.devices_void_until = policy.devices_void_until.max(expired_until);
                }
                policy.remember_days = days;
            }
            SignInSetting::Kinds(kinds) => policy.kinds = kinds,
            SignInSetting::UsersLeave(may) => policy.users_leave = may,
            SignInSetting::UsersChangeNames(may) => own.changes_names = may,
            SignInSetting::UsersChangeEmail(may) => own.changes_email = may,
            SignInSetting::PasskeysEnableMfa(does) => enables_mfa = does,
            SignInSetting::SessionLifetime(lifetime) => session_limits.lifetime = lifetime,
            SignInSetting::KeepSignedInDays(days) => session_limits.kept_days = days,
            SignInSetting::MfaForResourceRoles(to) => {
                is_switched |= switch(context, &tables::MFA_FOR_RESOURCE_ROLES, to)?;
            }
            SignInSetting::ReviewManualGrants(to) => {
                is_switched |= switch(context, &tables::REVIEW_MANUAL_GRANTS, to)?;
            }
            SignInSetting::Alerts(new) => is_switched |= alert::configure(context, new)?,
            SignInSetting::StrictOffboarding(to) => {
                is_switched |= switch(context, &tables::STRICT_OFFBOARDING, to)?;
            }
        }
    }
    policy.check()?;

    if enables_mfa != enabled_mfa {
        tables::PASSKEYS_ENABLE_MFA.put(context.rows, context.account, &[], &enables_mfa)?;
    }
    let has_new_limits = limits::set(context, session_limits)?;
    let is_changed =
        self_service::set(context, own)? || enables_mfa != enabled_mfa || has_new_limits || is_switched;
    if policy == before {
        return Ok(Reply::Changed(is_changed));
    }
    tables::SIGN_IN.put(context.rows, context.account, &[], &policy)?;
    Ok(Reply::Changed(true))
}

fn is_on(setting: &Table<bool>, rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    Ok(setting.get(rows, account, &[])?.is_some_and(|row| row.value))
}

/// Returns whether the setting has changed.
fn switch(context: &mut Context<'_>, setting: &Table<bool>, to: bool) -> Result<bool, Rejection> {
    let is_changed = is_on(setting, context.rows, context.account)? != to;
    if is_changed {
        setting.put(context.rows, context.account, &[], &to)?;
    }
    Ok(is_changed)
}

fn are_same(some: &[RoleName], others: &[RoleName]) -> bool {
    let [some, others] = [some, others].map(|roles| roles.iter().collect::<BTreeSet<_>>());
    some == others
}

impl SignInPolicy {
    /// Whether the change lets in people who could not register before, or only with approval.
    fn is_widened_by(&self, change: &SignInSetting) -> bool {
        if let SignInSetting::Domains(domains) = change {
            let is_new = |domain: &str| !self.takes_domain_of(domain);
            return (domains.is_empty() && is_new(ANY_DOMAIN))
                || domains.iter().any(|domain| is_new(domain.as_str()));
        }
        self.needs_approval && *change == SignInSetting::NeedsApproval(false)
    }

    fn check(&self) -> Result<(), Rejection> {
        let roles = self.demand.as_ref().map_or(0, |demand| demand.roles.len());
        if self.domains.len() > MAX_NAMED || roles > MAX_NAMED {
            let what = "roles, and domains, in the rules for signing in".to_owned();
            return Err(Rejection::LimitReached { what, limit: MAX_NAMED as u64 });
        }
        if self.demand.as_ref().is_some_and(|demand| demand.grace > MAX_GRACE) {
            return Err(Rejection::invalid("grace_days", "a period of grace is a year at most"));
        }
        if self.demand.is_some() && self.kinds.is_empty() {
            let rule = "where a second factor is required, at least one kind must be allowed";
            return Err(Rejection::invalid("second_factor_kinds", rule));
        }
        if self.kinds.iter().eq(&[Kind::Sms]) {
            let rule = "SMS cannot be the only kind: allow authenticator apps or passkeys too";
            return Err(Rejection::invalid("second_factor_kinds", rule));
        }
        if self.remember_days > MAX_REMEMBER_DAYS {
            return Err(Rejection::invalid("remember_days", "a device is remembered for 90 days at most"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn people_register_with_addresses_of_the_named_domains() {
        for (domain, address, is_taken) in [
            (None, "ann@example.net", true),
            (Some("*"), "ann@example.net", true),
            (Some("acme.example"), "ann@ACME.example", true),
            (Some("acme.example"), "ann@mail.acme.example", false),
            (Some("acme.example"), "ann@not-acme.example", false),
            (Some("acme.example"), "ann@acme.example.net", false),
        ] {
            let domains = domain.into_iter().map(|domain| Label::parse(domain).unwrap()).collect();
            let policy = SignInPolicy { domains, ..SignInPolicy::default() };
            assert_eq!(policy.takes_domain_of(address), is_taken, "{domain:?} {address}");
        }
    }
}
