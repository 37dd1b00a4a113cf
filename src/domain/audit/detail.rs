//! The details of a change in an audit record: which fields of a user changed, and the old and new values of settings and
//! roles. They never contain personal data, because nothing can be removed from the chain later.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use crate::delegation::{self, Manages};
use crate::openid::OpenIdCommand;
use crate::openid::settings::{self as openid, OpenIdSettings};
use crate::policy::{CharacterClasses, PasswordPolicy};
use crate::role;
use crate::rule::{Audited, Effect};
use crate::session::Proof;
use crate::settings::{self, PasswordRule, Registration, Settings};
use crate::sign_in::{self, Kind, SignInPolicy};
use crate::status_list::{self};
use crate::user::{self, User};
use crate::{AccountId, Read};
use crate::{Action, Context, Label, Permission, Rejection, RoleName, level, membership, self_service};

/// The values of a resource that an action can change, either before or after the action.
#[derive(Debug, Default)]
pub(crate) struct Facts {
    /// The values by their names in the API. A name with a `+` has no value.
    values: BTreeMap<String, String>,
    /// If set, the record contains only the names of the changed fields.
    are_personal: bool,
}

/// The longest text of the changed values, in bytes.
const MAX_DIFFERENCES: usize = 200;

/// The current values of the resource that the action changes. Empty as long as the feature level of the cluster does not
/// allow these details.
pub(crate) fn facts(context: &Context<'_>, action: &Action) -> Result<Facts, Rejection> {
    if context.level < level::CONSOLE {
        return Ok(Facts::default());
    }

    for effect in action.effects() {
        if let Effect::Changes(audited) = effect {
            return Ok(read_facts(context.rows, context.account, audited)?.unwrap_or_default());
        }
    }
    Ok(Facts::default())
}

fn read_facts(rows: &dyn Read, account: AccountId, audited: Audited<'_>) -> Result<Option<Facts>, Rejection> {
    Ok(match audited {
        Audited::User(user) => user::find(rows, account, user)?.map(|row| Facts::of_user(&row.value)),
        Audited::Role(role) => {
            let found = role::find(rows, account, role)?;
            found.map(|row| Facts::of_role(row.value.description.as_ref(), &row.value.permissions))
        }
        Audited::RolesOf(principal) => {
            Some(Facts::of_roles(&membership::roles_of(rows, account, principal)?))
        }
        Audited::ManagedBy(role) => delegation::of_role(rows, account, role)?.as_ref().map(Facts::of_manages),
        Audited::Settings => Some(Facts::of_settings(&settings::of(rows, account)?)),
        Audited::SignInSettings => {
            let own = self_service::of(rows, account)?;
            let limits = crate::session::limits::of(rows, account)?;
            let facts = Facts::of_sign_in(&sign_in::of(rows, account)?)
                .with("session_lifetime_s", limits.lifetime.seconds())
                .with("keep_signed_in_days", limits.kept_days)
                .with("passkeys_enable_mfa", sign_in::passkeys_enable_mfa(rows, account));
            Some(
                facts
                    .with("users_change_names", own.changes_names)
                    .with("users_change_email", own.changes_email),
            )
        }
        Audited::OpenIdSettings => Some(Facts::of_openid(&openid::of(rows, account)?)),
        Audited::StatusLists => {
            Some(Facts::default().with("status_lists", status_list::is_enabled(rows, account)?))
        }
        Audited::StrictDelegation => {
            Some(Facts::default().with("strict_delegation", delegation::is_strict(rows, account)?))
        }
    })
}

/// How the principal signed in, if [`Proof::second`] gives no text: with a password, or with a key.
pub(super) fn method(context: &Context<'_>, action: &Action) -> &'static str {
    let (Action::OpenSession(new) | Action::OpenId(OpenIdCommand::SignInBrowser { new, .. })) = action else {
        return "";
    };
    if context.level < level::CONSOLE {
        return "";
    }
    match new.proof {
        Proof::Password { .. } | Proof::PasswordAndMore { .. } => "password",
        Proof::ApiKey { .. } => "API key",
        Proof::Factors(_)
        | Proof::NewFactor(_)
        | Proof::Passkey { .. }
        | Proof::MailCode { .. }
        | Proof::Ldap(_)
        | Proof::Link { .. }
        | Proof::Provider(_) => "",
    }
}

impl Facts {
    fn with(mut self, name: &str, value: impl Display) -> Self {
        self.values.insert(name.to_owned(), value.to_string());
        self
    }

    fn of_user(user: &User) -> Self {
        let facts = Self { are_personal: true, ..Self::default() };
        facts
            .with("name", listed(&user.name))
            .with("email", listed(&user.email))
            .with("first_name", listed(&user.first_name))
            .with("last_name", listed(&user.last_name))
    }

    fn of_role(description: Option<&Label>, permissions: &BTreeSet<Permission>) -> Self {
        let mut facts = Self::default();
        if let Some(description) = description.filter(|text| !text.as_str().is_empty()) {
            facts = facts.with("description", description);
        }
        permissions.iter().fold(facts, |facts, permission| facts.with(&format!("+{permission}"), ""))
    }

    fn of_manages(manages: &Manages) -> Self {
        let Manages::Named { roles, groups } = manages else { return Self::default().with("manages", "all") };
        let roles = roles.iter().map(|role| format!("+role/{role}"));
        let named = roles.chain(groups.iter().map(|group| format!("+group/{group}")));
        named.fold(Self::default(), |facts, name| facts.with(&name, ""))
    }

    /// The roles of a principal.
    fn of_roles(roles: &[RoleName]) -> Self {
        roles.iter().fold(Self::default(), |facts, role| facts.with(&format!("+{role}"), ""))
    }

    fn of_settings(settings: &Settings) -> Self {
        let facts = match &settings.registration {
            Registration::Closed => Self::default().with("registration", "closed"),
            Registration::Open { roles } if roles.is_empty() => Self::default().with("registration", "open"),
            Registration::Open { roles } => {
                Self::default().with("registration", format!("open with {}", listed(roles)))
            }
        };
        let facts = facts
            .with("lockout.failures", settings.lockout.failures)
            .with("lockout.lock_for_s", settings.lockout.lock_for.seconds())
            .with("retention.acts_for_s", settings.retention.acts.seconds())
            .with("retention.checks", settings.retention.checks)
            .with("strict_users", settings.strict_users);
        match settings.passwords {
            PasswordRule::OfSurface => facts.with("passwords", "default"),
            PasswordRule::Own(policy) => facts.with("passwords", rules(&policy)),
        }
    }

    fn of_sign_in(policy: &SignInPolicy) -> Self {
        let kind = |kind: &Kind| match kind {
            Kind::Totp => "totp",
            Kind::Passkey => "passkey",
            Kind::Sms => "sms",
        };
        let demand = match &policy.demand {
            None => "not required".to_owned(),
            Some(demand) => {
                let roles = if demand.roles.is_empty() { "all".to_owned() } else { listed(&demand.roles) };
                format!("required of {roles} after {} days", demand.grace.seconds() / 86_400)
            }
        };
        Self::default()
            .with("second_factor", demand)
            .with("second_factor_kinds", listed(policy.kinds.iter().map(kind)))
            .with("registration_domains", listed(&policy.domains))
            .with("registration_needs_approval", policy.needs_approval)
            .with("sign_in_by_mail", policy.by_mail)
            .with("remember_days", policy.remember_days)
            .with("users_delete_themselves", policy.users_leave)
    }

    fn of_openid(settings: &OpenIdSettings) -> Self {
        let facts = Self::default()
            .with("registration", if settings.takes_registrations { "open" } else { "off" })
            .with("client_documents", listed(&settings.document_hosts))
            .with("resources", if settings.takes_any_resource { "any" } else { "registered" })
            .with("emails_are_verified", settings.vouches_for_emails)
            .with("dpop_nonce", if settings.needs_nonce { "required" } else { "off" })
            .with("redirect_schemes", listed(&settings.redirect_schemes))
            .with("language", listed(&settings.language));
        let Some(brand) = &settings.brand else { return facts };
        let [red, green, blue] = brand.color.unwrap_or_default();
        let logo = brand.logo.as_ref().map_or(0, |logo| logo.bytes().len());
        facts
            .with("brand.name", &brand.name)
            .with("brand.color", format!("#{red:02x}{green:02x}{blue:02x}"))
            .with("brand.logo", format!("{logo} bytes"))
            .with("brand.help", listed(&brand.help))
            .with("brand.privacy", listed(&brand.privacy))
            .with("brand.terms", listed(&brand.terms))
    }

    /// The values that differ in `after`, as a text for people.
    pub(super) fn differences(&self, after: &Self) -> String {
        let mut told = Vec::new();
        let new = after.values.keys().filter(|name| !self.values.contains_key(*name));
        for name in self.values.keys().chain(new) {
            let (old, new) = (self.values.get(name), after.values.get(name));
            if old == new {
                continue;
            }
            let text = |value: Option<&String>| match value.map(String::as_str) {
                None | Some("") => "none".to_owned(),
                Some(value) => value.to_owned(),
            };
            told.push(match name.strip_prefix('+') {
                Some(removed) if new.is_none() => format!("-{removed}"),
                Some(_) => name.clone(),
                None if self.are_personal || after.are_personal => name.clone(),
                None => format!("{name}: {} -> {}", text(old), text(new)),
            });
        }
        let mut text = told.join(", ");
        if text.len() > MAX_DIFFERENCES {
            text.truncate(text.floor_char_boundary(MAX_DIFFERENCES - 3));
            text.push_str("...");
        }
        text
    }
}

fn rules(policy: &PasswordPolicy) -> String {
    let CharacterClasses { upper, lower, digit, special } = policy.required;
    let named = [
        (upper, "upper_case"),
        (lower, "lower_case"),
        (digit, "digit"),
        (special, "special_character"),
        (policy.no_names, "no_names"),
        (policy.no_common, "no_common"),
        (policy.no_beginnings, "no_beginnings"),
        (policy.no_keyboard_rows, "no_keyboard_rows"),
    ];
    let mut text = format!("{} to {} characters", policy.min_chars, policy.max_chars);
    for (_, name) in named.iter().filter(|(is_on, _)| *is_on) {
        text = format!("{text} {name}");
    }
    if policy.history > 0 {
        text = format!("{text} history {}", policy.history);
    }
    match policy.max_age {
        Some(age) => format!("{text} max_age_s {}", age.seconds()),
        None => text,
    }
}

fn listed<T: Display>(items: impl IntoIterator<Item = T>) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use uuid::Uuid;

    use super::*;
    use crate::account::DefaultAccount;
    use crate::audit::{Trail, list};
    use crate::key::{KeyAlgorithm, NewSigningKey};
    use crate::lockout::Lockout;
    use crate::role::{NewRole, RoleChanges};
    use crate::rows::tables;
    use crate::settings::SettingsChanges;
    use crate::sign_in::SignInSetting;
    use crate::testing::MemoryRows;
    use crate::user::{NewUser, UserChanges};
    use crate::{
        AccountId, Actor, Command, Email, Label, Lifetime, Origin, PasswordHash, Permission, Principal,
        Sealed, Timestamp, UserId, UserName,
    };

    /// The details in the audit records of `actions`, in an account of a cluster at this level. Omits the record of the
    /// account's creation.
    fn details(level: u32, actions: Vec<Action>) -> Vec<String> {
        let mut rows = MemoryRows::default();
        tables::LEVEL.put(&mut rows, &[], &level).unwrap();
        let private = Sealed::new(Vec::new());
        let algorithm = KeyAlgorithm::EdDsa;
        let key = NewSigningKey { id: "k".to_owned(), algorithm, public: Vec::new(), private };
        let open = DefaultAccount { key, roles: Vec::new(), registered: Vec::new() };
        for action in [vec![Action::OpenDefaultAccount(open)], actions].concat() {
            let (account, by, expect) = (AccountId::DEFAULT, Actor::System, Vec::new());
            let command = Command { account, by, origin: Origin::default(), expect, action };
            rows.apply(Timestamp(1), &command).unwrap();
        }
        let records = list(&rows, AccountId::DEFAULT, Trail::Acts, 1, 100).unwrap();
        records.into_iter().map(|record| record.detail).collect()
    }

    fn permissions(names: &[&str]) -> BTreeSet<Permission> {
        names.iter().map(|name| Permission::parse(name).unwrap()).collect()
    }

    #[test]
    fn changes_are_told_without_a_persons_data() {
        let user = UserId::new(Uuid::from_u128(1));
        let name = RoleName::parse("clerk").unwrap();
        let label = |text: &str| Some(Label::parse(text).unwrap());
        let new = NewUser {
            id: user,
            name: Some(UserName::parse("ann").unwrap()),
            email: None,
            first_name: label("Ann"),
            last_name: None,
            password: PasswordHash::new("hash".to_owned()),
            roles: Vec::new(),
        };
        let changes = UserChanges {
            email: Some(Email::stored("ann@example.com").unwrap()),
            first_name: label("Ann"),
            last_name: label("Kim"),
            ..UserChanges::default()
        };
        let role = NewRole { name: name.clone(), description: None, permissions: permissions(&["a:read"]) };
        let of_role = RoleChanges {
            description: label("Reads"),
            add: permissions(&["a:write", "b"]),
            remove: permissions(&["a:read"]),
        };
        let lockout = Some(Lockout { failures: 10, lock_for: Lifetime::from_secs(900) });
        let actions = vec![
            Action::CreateUser(new),
            Action::UpdateUser { user, changes },
            Action::CreateRole(role),
            Action::UpdateRole { role: name.clone(), changes: of_role },
            Action::SetRoles { principal: Principal::User(user), roles: vec![name.clone()] },
            Action::SetRoles { principal: Principal::User(user), roles: Vec::new() },
            Action::DeleteRole { role: name },
            Action::ChangeSettings(SettingsChanges { lockout, ..SettingsChanges::default() }),
            Action::ChangeSignIn(vec![SignInSetting::ByMail(true), SignInSetting::RememberDays(30)]),
        ];
        let expected = [
            "",
            "email, last_name",
            "+a:read",
            "-a:read, +a:write, +b, description: none -> Reads",
            "+clerk",
            "-clerk",
            "-a:write, -b, description: Reads -> none",
            "lockout.failures: 5 -> 10",
            "sign_in_by_mail: false -> true",
        ];
        assert_eq!(details(level::CONSOLE, actions.clone()), expected);
        // All levels that are not released yet have the same number.
        let older = level::OPENID;
        let known = actions.into_iter().filter(|action| action.level() <= older).collect();
        assert!(details(older, known).iter().all(String::is_empty));
    }

    #[test]
    fn many_changes_are_cut() {
        let many: Vec<String> = (0..50).map(|number| format!("orders:{number}")).collect();
        let many: Vec<&str> = many.iter().map(String::as_str).collect();
        let (name, permissions) = (RoleName::parse("clerk").unwrap(), permissions(&many));
        let new = NewRole { name, description: None, permissions };
        let told = details(level::CONSOLE, vec![Action::CreateRole(new)]);
        assert!(told[0].len() == MAX_DIFFERENCES && told[0].ends_with("..."), "{told:?}");
    }
}
