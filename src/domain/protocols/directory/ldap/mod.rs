//! LDAP and Active Directory as a source of users, groups and passwords.
//!
//! A node reads the server and sends [`Change`]s. Which user or group an entry becomes is decided here, in log order, so
//! sign-ins and syncs that race create one of each. This module does not know the LDAP protocol.
//!
//! # Why a provider owns a directory
//! Its users and groups are managed exactly like those of a SCIM directory: read only for others, disabled by each side
//! separately, and kept disabled by a restore. So each LDAP provider has a [`Directory`] with the provider's UID as its ID. That
//! directory has no service account and no keys, and changes only with its provider.

pub mod bind_failure;
mod change;
mod command;
pub(crate) mod details;
pub mod freshness;
mod groups;
pub mod losses;
pub(crate) mod migration;
pub mod options;
pub mod password;
pub mod replica;
mod settings;
pub(crate) mod sign_in;
pub mod sync;
#[cfg(test)]
mod tests;
mod users;

pub use change::{Change, Counts, MAX_CHANGES, MAX_MEMBERS, Outcome, Rehearsal, Skip};
pub use command::LdapSourceCommand;
pub use details::{Expiry, UserDetails, has_expiry};
pub use groups::{GroupEntry, find_group, linked_groups};
pub use options::{LdapOptions, MappedAttribute};
pub use password::Restriction;
pub use settings::{Attribute, Ldap, LdapChanges, LdapUrl, MAX_URLS, Preset};
pub use sign_in::LdapProof;
pub(crate) use users::find_user_by_login;
pub use users::{
    UserEntry, active_users, find_user, name_holders, namesake_login, password_version, subject_of,
};

use super::{Directory, index, lifecycle};
use crate::federation::{Provider, provider};
use crate::leader_work::{self, Work};
use crate::rows::tables;
use crate::{
    AccountId, Context, Principal, ProviderUid, Read, Rejection, ServiceId, UserId, UserName, operator,
};

/// The detail of the audit records about users and groups.
pub(super) const CAUSE: &str = "ldap";

/// The ID of the provider's directory.
pub const fn directory_id(provider: ProviderUid) -> ServiceId {
    ServiceId::new(*provider.uuid())
}

/// The LDAP provider that manages the user, enabled or not.
pub fn provider_of(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Provider>, Rejection> {
    match super::of_user(rows, account, user)?.and_then(|directory| directory.ldap_provider()) {
        Some(uid) => provider::find_by_uid(rows, account, uid),
        None => Ok(None),
    }
}

/// The provider that alone knows the user's password. Operators may have one here, so that they can repair the cluster while the
/// server is down.
pub fn password_holder(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Option<Provider>, Rejection> {
    let Some(provider) = provider_of(rows, account, user)?.filter(keeps_passwords) else { return Ok(None) };
    Ok(operator::rights(rows, account, &Principal::User(user))?.is_none().then_some(provider))
}

/// Whether the user has a password, here or in an LDAP directory.
pub fn has_any_password(rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
    Ok(crate::user::find_password(rows, account, user)?.is_some()
        || password_holder(rows, account, user)?.is_some())
}

/// Rejects a password here for a user whose password is in an LDAP directory.
pub fn check_local_password(rows: &dyn Read, account: AccountId, user: UserId) -> Result<(), Rejection> {
    password_holder(rows, account, user)?.map_or(Ok(()), |_| Err(Rejection::ManagedElsewhere))
}

/// Whether some users of the account may have their password in an LDAP directory.
pub fn holds_passwords(rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    Ok(provider::list(rows, account)?.iter().any(|row| row.value.is_enabled && keeps_passwords(&row.value)))
}

fn keeps_passwords(provider: &Provider) -> bool {
    provider.ldap().is_some_and(|ldap| !ldap.migrates_passwords)
}

/// Creates or updates the directory of a provider, if that is an LDAP provider.
pub(crate) fn provider_saved(context: &mut Context<'_>, provider: &Provider) -> Result<(), Rejection> {
    if provider.ldap().is_none() {
        return Ok(());
    }
    let directory = Directory {
        id: directory_id(provider.uid),
        name: UserName::parse(provider.id.as_str())?,
        provider: Some(*provider.uid.uuid()),
        trusted_domains: provider.domains.clone(),
        passwords: false,
        created_at: provider.created_at,
        updated_at: provider.updated_at,
    };
    lifecycle::save(context, &directory)?;
    migration::follow_setting(context, provider)?;
    leader_work::set(context.rows, context.account, Work::LdapSources, true)
}

/// Deletes the directory of a deleted provider. Its users and groups stay, unmanaged.
pub(crate) fn provider_deleted(context: &mut Context<'_>, provider: ProviderUid) -> Result<(), Rejection> {
    let key = provider.uuid().as_bytes();
    if !super::exists(context.rows, context.account, directory_id(provider)) {
        return Ok(());
    }
    migration::check_finished(context, provider)?;

    tables::DIRECTORY.delete(context.rows, context.account, key);
    tables::LDAP_BIND_LEASES.set(context.rows, context.account, key, None)?;
    tables::LDAP_SYNC.set(context.rows, context.account, key, None)?;
    tables::LDAP_LOSSES.set(context.rows, context.account, key, None)?;
    tables::LDAP_BIND_FAILURE.set(context.rows, context.account, key, None)?;
    tables::LDAP_OPTIONS.set(context.rows, context.account, key, None)?;
    tables::LDAP_FRESHNESS.set(context.rows, context.account, key, None)?;
    index::sweep(context)?;
    note_work(context)
}

/// Tells the leader whether the account has providers to sync.
pub(super) fn note_work(context: &mut Context<'_>) -> Result<(), Rejection> {
    let all = super::list_with_ldap(context.rows, context.account)?;
    let has_any = all.iter().any(|row| row.value.ldap_provider().is_some());
    leader_work::set(context.rows, context.account, Work::LdapSources, has_any)
}
