//! Resealing: replaces a sealed secret in a row by the same secret, sealed under another key-encryption key.
//!
//! # Why through the log
//! Rows must be equal on all nodes, including the sealed bytes in them. The node that reseals a secret has read
//! it at some revision, and a secret that was rotated or deleted since must not return. So the command contains
//! the bytes that were read, and changes nothing if the row has other bytes now. `apply` cannot check that both
//! contain the same secret, so only the cluster itself may give this command.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::federation::{ProviderRef, provider};
use crate::hook::{self, HookName};
use crate::openid::client::ClientId;
use crate::provisioning::{self, ProvisioningUrl};
use crate::rows::{Table, Ungated, tables};
use crate::webhook;
use crate::{
    AccountId, Context, Read, Rejection, Reply, SamlKeyId, Sealed, WebhookId, cluster, key, mail, node,
    openid, saml,
};

/// A sealed secret of an account, or of the cluster. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum SealedSecret {
    /// The key that generates repeatable ids and secrets; belongs to the cluster.
    MintKey,
    /// The private part of the signing key with this id.
    SigningKey(String),
    /// The private key of the authority that issues node certificates; belongs to the cluster.
    NodeAuthority,
    /// The private part of the OpenID Connect key with this id.
    OpenIdKey(String),
    /// The password of the cluster for its mail server.
    MailPassword,
    /// The key that signs the events of this webhook.
    WebhookSecret(WebhookId),
    /// An earlier key of this webhook, which stays valid for a while.
    OldWebhookSecret(WebhookId),
    /// The value of the custom header of this webhook.
    WebhookHeader(WebhookId),
    /// The client secret or private key of this identity provider.
    ProviderSecret(ProviderRef),
    /// The private part of a SAML key.
    SamlKey(saml::key::Owner, SamlKeyId),
    /// The pepper or signer key with this id.
    HashKey(String),
    /// The client secret of the password source.
    PasswordSourceSecret,
    /// The `Authorization` header or auth token of the SMS gateway.
    SmsGatewaySecret,
    /// The bearer token with which this client is provisioned. It is bound to the URL.
    ProvisioningToken(ClientId, ProvisioningUrl),
    /// A key that signs the requests of this hook: the current one, or an earlier one.
    HookSecret(HookName),
    /// The value of the custom header of this hook.
    HookHeader(HookName),
}

/// A secret, as it was read and as it shall be stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resealed {
    pub secret: SealedSecret,
    pub was: Sealed,
    pub now: Sealed,
}

/// Every sealed secret of the account, or of the cluster for [`AccountId::CLUSTER`].
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<(SealedSecret, Sealed)>, Rejection> {
    if account == AccountId::CLUSTER {
        let mint_key = cluster::secrets(rows)?.map(|row| (SealedSecret::MintKey, row.value.mint_key));
        let authority = node::authority(rows)?.map(|row| (SealedSecret::NodeAuthority, row.value.key));
        let password = mail::server::find(rows)?.and_then(|server| server.password);
        let password = password.map(|password| (SealedSecret::MailPassword, password));
        return Ok(mint_key.into_iter().chain(authority).chain(password).collect());
    }
    // A node checks its keys when it starts, also during a restore.
    let rows = &Ungated(rows);
    let keys = key::list(rows, account)?.into_iter();
    let keys = keys.map(|key| (SealedSecret::SigningKey(key.id), key.private));
    let for_applications = openid::key::list(rows, account)?.into_iter();
    let for_applications = for_applications.map(|key| (SealedSecret::OpenIdKey(key.id), key.private));
    let mut found: Vec<_> = keys.chain(for_applications).collect();
    let saml_keys = saml::key::list_all(rows, account)?.into_iter();
    found.extend(saml_keys.map(|key| (SealedSecret::SamlKey(key.owner, key.id), key.private)));
    let hash_keys = crate::hash_key::list(rows, account)?.into_iter();
    found.extend(hash_keys.map(|(id, key)| (SealedSecret::HashKey(id), key)));
    let source_secret = crate::password_source::find(rows, account)?.and_then(|row| row.value.client_secret);
    found.extend(source_secret.map(|secret| (SealedSecret::PasswordSourceSecret, secret)));
    let gateway_secret = crate::sms::find_gateway(rows, account)?.and_then(|gateway| gateway.secret);
    found.extend(gateway_secret.map(|secret| (SealedSecret::SmsGatewaySecret, secret)));
    for webhook in webhook::list(rows, account)?.into_iter().map(|row| row.value) {
        found.push((SealedSecret::WebhookSecret(webhook.id), webhook.secret));
        let old = webhook.old_secrets.into_iter().map(|old| old.secret);
        found.extend(old.map(|sealed| (SealedSecret::OldWebhookSecret(webhook.id), sealed)));
    }
    for (key, header) in tables::WEBHOOK_HEADER.scan(rows, account, &[], None, usize::MAX)? {
        let id = uuid::Uuid::from_slice(&key).ok().map(WebhookId::new);
        found.extend(id.map(|id| (SealedSecret::WebhookHeader(id), header.value.value)));
    }
    for one in hook::list(rows, account)?.into_iter().map(|row| row.value) {
        let secrets = one.old_secrets.into_iter().map(|old| old.secret).chain([one.secret]);
        found.extend(secrets.map(|sealed| (SealedSecret::HookSecret(one.name.clone()), sealed)));
        found.extend(one.header.map(|header| (SealedSecret::HookHeader(one.name), header.value)));
    }
    for (client, row) in provisioning::list(rows, account)? {
        found.push((SealedSecret::ProvisioningToken(client, row.value.url), row.value.token));
    }
    for row in provider::list_all(rows, account, None, usize::MAX)? {
        let secret = row.value.protocol.secret().cloned();
        found.extend(secret.map(|secret| (SealedSecret::ProviderSecret(row.value.reference()), secret)));
    }
    Ok(found)
}

pub(crate) fn reseal(context: &mut Context<'_>, new: &Resealed) -> Result<Reply, Rejection> {
    match &new.secret {
        SealedSecret::MintKey => {
            if context.account != AccountId::CLUSTER {
                return Err(Rejection::Misplaced("the mint key belongs to the cluster".to_owned()));
            }
            let Some(mut secrets) = cluster::secrets(context.rows)?.map(|row| row.value) else {
                return Ok(Reply::Changed(false));
            };
            if !replace(&mut secrets.mint_key, new) {
                return Ok(Reply::Changed(false));
            }
            tables::CLUSTER_SECRETS.put(context.rows, &[], &secrets)?;
        }
        SealedSecret::NodeAuthority => {
            if context.account != AccountId::CLUSTER {
                return Err(Rejection::Misplaced("the authority belongs to the cluster".to_owned()));
            }
            let Some(mut authority) = node::authority(context.rows)?.map(|row| row.value) else {
                return Ok(Reply::Changed(false));
            };
            if !replace(&mut authority.key, new) {
                return Ok(Reply::Changed(false));
            }
            tables::NODE_AUTHORITY.put(context.rows, &[], &authority)?;
        }
        SealedSecret::MailPassword => {
            if context.account != AccountId::CLUSTER {
                return Err(Rejection::Misplaced("the mail server belongs to the cluster".to_owned()));
            }
            let Some(mut server) = mail::server::find(context.rows)? else {
                return Ok(Reply::Changed(false));
            };
            if !server.password.as_mut().is_some_and(|password| replace(password, new)) {
                return Ok(Reply::Changed(false));
            }
            tables::MAIL_SERVER.put(context.rows, &[], &server)?;
        }
        SealedSecret::SigningKey(id) => {
            return in_row(context, &tables::SIGNING_KEY, id.as_bytes(), |key| {
                replace(&mut key.private, new)
            });
        }
        SealedSecret::OpenIdKey(id) => {
            return in_row(context, &tables::OPENID_KEY, id.as_bytes(), |key| replace(&mut key.private, new));
        }
        SealedSecret::SamlKey(owner, id) => {
            return in_row(context, &tables::SAML_KEY, &owner.row_key(*id), |key| {
                replace(&mut key.private, new)
            });
        }
        SealedSecret::WebhookSecret(id) => {
            return in_row(context, &tables::WEBHOOK, id.uuid().as_bytes(), |hook| {
                replace(&mut hook.secret, new)
            });
        }
        SealedSecret::OldWebhookSecret(id) => {
            return in_row(context, &tables::WEBHOOK, id.uuid().as_bytes(), |hook| {
                hook.old_secrets.iter_mut().any(|old| replace(&mut old.secret, new))
            });
        }
        SealedSecret::WebhookHeader(id) => {
            return in_row(context, &tables::WEBHOOK_HEADER, id.uuid().as_bytes(), |header| {
                replace(&mut header.value, new)
            });
        }
        SealedSecret::ProviderSecret(ProviderRef { id, .. }) => {
            return in_row(context, &tables::PROVIDER, id.as_str().as_bytes(), |one| {
                one.protocol.secret_mut().is_some_and(|secret| replace(secret, new))
            });
        }
        SealedSecret::ProvisioningToken(client, _) => {
            return in_row(context, &tables::CLIENT_PROVISIONING, client.as_str().as_bytes(), |settings| {
                replace(&mut settings.token, new)
            });
        }
        SealedSecret::HookSecret(name) | SealedSecret::HookHeader(name) => {
            return in_row(context, &tables::HOOK, name.as_str().as_bytes(), |one| {
                let old = one.old_secrets.iter_mut().map(|old| &mut old.secret);
                let header = one.header.as_mut().map(|header| &mut header.value);
                old.chain([&mut one.secret]).chain(header).any(|sealed| replace(sealed, new))
            });
        }
        SealedSecret::HashKey(id) => {
            return in_row(context, &tables::HASH_KEY, id.as_bytes(), |key| replace(key, new));
        }
        SealedSecret::SmsGatewaySecret => {
            return in_row(context, &tables::SMS_GATEWAY, &[], |gateway| {
                gateway.secret.as_mut().is_some_and(|secret| replace(secret, new))
            });
        }
        SealedSecret::PasswordSourceSecret => {
            return in_row(context, &tables::PASSWORD_SOURCE, &[], |source| {
                source.client_secret.as_mut().is_some_and(|secret| replace(secret, new))
            });
        }
    }
    Ok(Reply::Changed(true))
}

/// Stores a row of the account again, if it exists and `change` has changed it.
fn in_row<V: Serialize + DeserializeOwned>(
    context: &mut Context<'_>,
    table: &Table<V>,
    key: &[u8],
    change: impl FnOnce(&mut V) -> bool,
) -> Result<Reply, Rejection> {
    let Some(mut row) = table.get(context.rows, context.account, key)? else {
        return Ok(Reply::Changed(false));
    };
    let is_changed = change(&mut row.value);
    if is_changed {
        table.put(context.rows, context.account, key, &row.value)?;
    }
    Ok(Reply::Changed(is_changed))
}

/// Replaces the stored bytes if they are still the ones that were read. Returns whether they changed.
fn replace(stored: &mut Sealed, new: &Resealed) -> bool {
    if *stored != new.was || new.was == new.now {
        return false;
    }
    stored.clone_from(&new.now);
    true
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::{NodeAuthority, NodeCommand};
    use crate::testing::MemoryRows;
    use crate::{Action, Actor, Command, Origin, Timestamp};

    #[test]
    fn the_authority_is_sealed_again_once_and_in_its_place_only() {
        let sealed = |byte: u8| Sealed::new(vec![byte]);
        let mut rows = MemoryRows::default();
        let mut order = |account: AccountId, action: Action| {
            let (by, origin) = (Actor::System, Origin::default());
            let reply =
                rows.apply(Timestamp(1), &Command { account, by, origin, expect: Vec::new(), action });
            (reply, node::authority(&rows).unwrap().map(|row| row.value.key))
        };
        let reseal = |was: u8, now: u8| {
            let secret = SealedSecret::NodeAuthority;
            Action::Reseal(Resealed { secret, was: sealed(was), now: sealed(now) })
        };
        assert_eq!(order(AccountId::CLUSTER, reseal(1, 2)), (Ok(Reply::Changed(false)), None));
        let authority = NodeAuthority { certificate: "pem".to_owned(), key: sealed(1) };
        order(AccountId::CLUSTER, Action::Node(NodeCommand::InstallAuthority(authority))).0.unwrap();
        let (reply, key) = order(AccountId::DEFAULT, reseal(1, 2));
        assert!(matches!(reply, Err(Rejection::Misplaced(_))) && key == Some(sealed(1)), "{reply:?}");
        for (was, now, changes, key) in [(3, 4, false, 1), (1, 2, true, 2), (1, 5, false, 2)] {
            let (reply, kept) = order(AccountId::CLUSTER, reseal(was, now));
            assert_eq!((reply, kept), (Ok(Reply::Changed(changes)), Some(sealed(key))));
        }
    }
}
