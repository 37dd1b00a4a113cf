//! What an operator can choose for the restore of an account, and what the restore decides before it changes a row.

use serde::{Deserialize, Serialize};

use super::RestoredRow;
use crate::federation::provider::MAX_PROVIDERS;
use crate::federation::{Provider, ProviderId, ProviderRef};
use crate::rows::{TableTag, added, from_bytes, prefix_of_table, tables};
use crate::saml::key::{self, Owner, SamlKey};
use crate::{AccountId, Read, Rejection, level};

/// Values by their complete keys.
pub(super) type CopiedRows = Vec<(Vec<u8>, Vec<u8>)>;

/// The choices of an operator. Only `keeps_api_keys` affects an account that is new to the cluster, and it affects no other.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreOptions {
    /// Users and service accounts that are disabled or deleted in the cluster are disabled afterwards.
    pub keeps_disabled: bool,
    /// Identity providers that were deleted since the backup, and come back with their identities.
    pub providers: Vec<ProviderId>,
    /// The API keys and client secrets of the backup stay valid, including those that were revoked after it.
    /// The log has this in the variant that [`RestoreCommand::complete`](super::RestoreCommand::complete) selects.
    #[serde(skip)]
    pub keeps_api_keys: bool,
}

/// The decisions of a restore that has begun at [`level::GUARDS`] or later. An earlier one has none, and keeps the
/// rules of its release to its end.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Terms {
    pub(crate) keeps_disabled: bool,
    /// The deleted providers that come back.
    pub(crate) providers: Vec<ProviderRef>,
    /// Whether the backup has the account `default` of an unrelated cluster.
    pub(crate) is_foreign: bool,
    /// Whether a restore in steps has stopped, and waits for the one that replaces it.
    pub(crate) is_halted: bool,
    /// The default is not stored, so that older nodes write the same bytes.
    #[serde(deserialize_with = "added", skip_serializing_if = "is_default")]
    pub(crate) api_keys: ApiKeys,
}

/// Which API keys and similar credentials the account has afterwards. New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ApiKeys {
    /// Those that both the cluster and the backup have.
    #[default]
    InBoth,
    /// Those of the backup.
    Saved,
    /// None, because the account was closed.
    Dropped,
}

impl RestoreOptions {
    /// The feature level that options other than the defaults require.
    pub const fn level(&self) -> u32 {
        if self.keeps_api_keys { level::RESTORED_API_KEYS } else { level::GUARDS }
    }

    /// Whether the row belongs to a provider that comes back.
    pub fn brings_back(&self, row: &RestoredRow) -> bool {
        match TableTag::split(&row.key) {
            Some((tag, id)) if tag == tables::PROVIDER.tag() => {
                self.providers.iter().any(|one| one.as_str().as_bytes() == id)
            }
            Some((tag, _)) if tag == tables::SAML_KEY.tag() => from_bytes::<SamlKey>(&row.value).is_ok_and(
                |key| matches!(key.owner, Owner::Provider(owner) if self.providers.contains(&owner.id)),
            ),
            Some(_) | None => false,
        }
    }

    /// The named providers that the cluster lacks. One that it still has is skipped, so that the command can be repeated.
    pub(super) fn find_deleted(
        &self,
        now: &dyn Read,
        backup: &dyn Read,
        account: AccountId,
    ) -> Result<Vec<Provider>, Rejection> {
        let mut deleted = Vec::<Provider>::new();
        for id in &self.providers {
            let key = id.as_str().as_bytes();
            let reject = |why: &str| Rejection::invalid("providers", &format!("{id}: {why}"));
            let saved = tables::PROVIDER.get(backup, account, key)?;
            let saved = saved.ok_or_else(|| reject("the backup has no such identity provider"))?.value;

            match tables::PROVIDER.get(now, account, key)? {
                Some(current) if current.value.uid == saved.uid => {}
                Some(_) => return Err(reject("a newer identity provider has this ID; delete it first")),
                // Its remaining sessions and app passwords would be valid again.
                None if tables::PROVIDER_SWEEP.has(now, account, saved.uid.uuid().as_bytes()) => {
                    return Err(reject("it is still being deleted; try again in a minute"));
                }
                None if deleted.contains(&saved) => {}
                None => deleted.push(saved),
            }
        }

        let current = crate::federation::provider::list_revisions(now, account).len();
        if current + deleted.len() > MAX_PROVIDERS {
            let what = "identity providers".to_owned();
            return Err(Rejection::LimitReached { what, limit: MAX_PROVIDERS as u64 });
        }
        Ok(deleted)
    }
}

impl Terms {
    /// The options, for the audit record.
    pub(super) fn describe(&self) -> String {
        let mut parts = Vec::new();
        parts.extend(self.keeps_disabled.then(|| "keep disabled".to_owned()));
        parts.extend((self.api_keys == ApiKeys::Saved).then(|| "keep API keys".to_owned()));
        parts.extend(self.providers.iter().map(|provider| format!("identity-provider/{}", provider.id)));
        parts.join(", ")
    }
}

/// The rows of a provider in the backup that the merge would not take.
pub(super) fn copy_provider(
    backup: &dyn Read,
    account: AccountId,
    provider: &Provider,
) -> Result<CopiedRows, Rejection> {
    let uid = provider.uid.uuid().as_bytes();
    let mut keys = vec![
        tables::PROVIDER.key(account, provider.id.as_str().as_bytes()),
        tables::PROVIDER_STATE.key(account, uid),
        tables::PROVIDER_OPTIONS.key(account, uid),
        tables::HIDDEN_PROVIDER.key(account, uid),
        tables::UNROUTED_PROVIDER.key(account, uid),
        // Only an LDAP provider has these.
        tables::DIRECTORY.key(account, uid),
        tables::LDAP_OPTIONS.key(account, uid),
    ];
    keys.extend(crate::federation::enforcement::list_keys(account, provider));

    let owner = Owner::Provider(provider.reference());
    for key in key::list(backup, account, &owner)? {
        keys.push([prefix_of_table(account, tables::SAML_KEY.tag()), owner.row_key(key.id)].concat());
    }

    let with_value = |key: Vec<u8>| backup.get(&key).map(|row| (key, row.value.to_vec()));
    Ok(keys.into_iter().filter_map(with_value).collect())
}

fn is_default<V: Default + PartialEq>(value: &V) -> bool {
    *value == V::default()
}
