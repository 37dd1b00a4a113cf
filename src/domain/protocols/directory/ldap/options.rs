//! The settings of an LDAP provider that have a row of their own, because nodes of an older release cannot decode them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::settings::is_attribute_name;
use super::{Ldap, Preset};
use crate::federation::{Provider, ProviderId, ProviderUrl, provider};
use crate::rows::tables;
use crate::{AccountId, Context, ProviderUid, Read, Rejection};

/// A provider with the defaults has no row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapOptions {
    /// How often the leader asks for changed users between syncs. 0 for never.
    pub poll_seconds: u32,
    /// Its users' tokens are not refreshed while the last complete sync is older. 0 for no limit.
    pub max_sync_age_minutes: u32,
    /// By the key in the user's attributes.
    pub user_attributes: BTreeMap<String, MappedAttribute>,
    /// Whether the members of a nested group count although that group is not synced.
    pub follows_all_nesting: bool,
    /// Whether the sign-in page changes an expired password at the server.
    pub changes_passwords: bool,
    /// Whether a lockout policy that cannot be read is taken for a strict one, and not for the domain's.
    pub assumes_strict_lockout: bool,
    /// Where users reset or change their password.
    pub password_url: Option<ProviderUrl>,
}

/// The attribute of an entry from which an attribute of its user comes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MappedAttribute {
    pub name: String,
    /// Whether the user gets a list of all values. Otherwise it is one string.
    pub is_list: bool,
}

const MAX_MAPPED: usize = 50;
const MAX_KEY_BYTES: usize = 64;
const LIST_SUFFIX: &str = "[]";
/// Whoever changes a provider may not know its bind password, and must not read these through it.
const SECRETS: [&str; 9] = [
    "userPassword",
    "authPassword",
    "pwdHistory",
    "unicodePwd",
    "unixUserPassword",
    "sambaNTPassword",
    "ipaNTHash",
    "krbPrincipalKey",
    "msDS-ManagedPassword",
];

impl LdapOptions {
    pub const DEFAULT_POLL_SECONDS: u32 = 30;
    pub const MAX_POLL_SECONDS: u32 = 3_600;

    /// The rules that depend on the provider's other settings.
    pub(super) fn check_with(&self, ldap: &Ldap) -> Result<(), Rejection> {
        let limit = self.max_sync_age_minutes;
        if limit != 0 && (ldap.sync_minutes == 0 || limit < 2 * ldap.sync_minutes) {
            let rule = "requires scheduled syncs, and must be at least twice `sync_minutes`";
            return Err(Rejection::invalid("max_sync_age_minutes", rule));
        }
        if self.changes_passwords && ldap.preset != Preset::ActiveDirectory {
            return Err(Rejection::invalid(
                "change_passwords",
                "this requires the preset `active_directory`",
            ));
        }
        Ok(())
    }

    fn check(&self) -> Result<(), Rejection> {
        let names = || self.user_attributes.values().map(|mapped| mapped.name.as_str());
        let (field, rule) = if self.poll_seconds > Self::MAX_POLL_SECONDS {
            ("poll_seconds", "must be at most 3600, or 0 for no polls")
        } else if self.user_attributes.len() > MAX_MAPPED {
            ("user_attributes", "at most 50 attributes are allowed")
        } else if !self.user_attributes.keys().all(|key| is_key(key)) {
            ("user_attributes", "a key has 1 to 64 ASCII letters, digits and `_ - . :`")
        } else if !names().all(is_attribute_name) {
            ("user_attributes", "a value is the name of an LDAP attribute, with `[]` after it for a list")
        } else if names().any(|name| SECRETS.iter().any(|secret| secret.eq_ignore_ascii_case(name))) {
            ("user_attributes", "passwords and their hashes cannot be mapped")
        } else {
            return Ok(());
        };
        Err(Rejection::invalid(field, rule))
    }
}

impl Default for LdapOptions {
    fn default() -> Self {
        Self {
            poll_seconds: Self::DEFAULT_POLL_SECONDS,
            max_sync_age_minutes: 0,
            user_attributes: BTreeMap::new(),
            follows_all_nesting: false,
            changes_passwords: false,
            assumes_strict_lockout: false,
            password_url: None,
        }
    }
}

impl MappedAttribute {
    /// Reads `department`, or `proxyAddresses[]` for a list. The name is checked when it is stored.
    pub fn parse(text: &str) -> Self {
        let text = text.trim();
        let list = text.strip_suffix(LIST_SUFFIX);
        Self { name: list.unwrap_or(text).to_owned(), is_list: list.is_some() }
    }
}

impl std::fmt::Display for MappedAttribute {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}{}", self.name, if self.is_list { LIST_SUFFIX } else { "" })
    }
}

pub fn of(rows: &dyn Read, account: AccountId, provider: ProviderUid) -> Result<LdapOptions, Rejection> {
    let row = tables::LDAP_OPTIONS.get(rows, account, provider.uuid().as_bytes())?;
    Ok(row.map_or_default(|row| row.value))
}

/// Returns whether that is a change. The caller then saves the provider.
pub(crate) fn set(
    context: &mut Context<'_>,
    provider: &Provider,
    options: &LdapOptions,
) -> Result<bool, Rejection> {
    let Some(ldap) = provider.ldap() else {
        return Err(Rejection::Misplaced("only providers of the kind `ldap` have these settings".to_owned()));
    };
    options.check()?;
    options.check_with(ldap)?;
    if *options == of(context.rows, context.account, provider.uid)? {
        return Ok(false);
    }

    let row = Some(options).filter(|options| **options != LdapOptions::default());
    tables::LDAP_OPTIONS.set(context.rows, context.account, provider.uid.uuid().as_bytes(), row)?;
    Ok(true)
}

/// Call this after all changes of a command, which may set `sync_minutes` and the options together.
pub(crate) fn check_stored(context: &Context<'_>, id: &ProviderId) -> Result<(), Rejection> {
    let Some(row) = provider::find(context.rows, context.account, id)? else { return Ok(()) };
    let Some(ldap) = row.value.ldap() else { return Ok(()) };
    of(context.rows, context.account, row.value.uid)?.check_with(ldap)
}

/// JSON escapes none of these, so a key can be compared as it is stored.
fn is_key(key: &str) -> bool {
    (1..=MAX_KEY_BYTES).contains(&key.len())
        && key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.:".contains(&byte))
}
