//! Replaces the key-encryption key while the node serves: reports which keys encrypt which secrets, and encrypts all secrets
//! again with the first key.
//!
//! # Why this can be repeated and interrupted
//! A data key is wrapped again by replacing one small file as a whole; a secret in a row, by a command that names the old
//! value. A secret that was not reached is still encrypted with an available key. New keys are used only if they decrypt
//! everything on this disk and in the rows, so a key that is still needed cannot be removed.

use std::collections::BTreeSet;

use conclave_cluster::seal::DataKeyStatus;
use conclave_cluster::state::View;
use futures_util::{StreamExt, stream};
use tokio::time::{Duration, Instant};

use super::{App, Failure, Request};
use crate::auth::kek::KeyId;
use crate::auth::key_file::KekError;
use crate::auth::seal::{Sealer, key_of};
use crate::domain::reseal::{self, Resealed, SealedSecret};
use crate::domain::{AccountId, Action, Origin, Rejection, Reply, Sealed, account, restore};
use crate::replica::Consistency;

/// The keys of a node, and the secrets that they encrypt.
#[derive(Clone, Debug)]
pub struct KeyReport {
    /// The revision of the examined rows.
    pub revision: u64,
    /// The available keys. The first one encrypts new secrets.
    pub keys: Vec<KeyId>,
    /// The data keys on this node's disk, each with the id of the key that encrypts it, as text.
    pub data_keys: Vec<DataKeyStatus>,
    /// The keys that encrypt the secrets in the rows, one for each secret.
    pub secrets: Vec<KeyId>,
}

/// The result of a reload of the keys.
#[derive(Clone, Debug)]
pub struct Reloaded {
    /// Number of data keys on this disk that were wrapped again.
    pub data_keys: usize,
    /// Number of secrets in the rows that were encrypted again. If there was not enough time for all, the caller repeats the
    /// request.
    pub secrets: usize,
    /// The state after the reload.
    pub report: KeyReport,
}

/// Why new keys are not used. Nothing has changed then, unless it is a [`Failure`].
#[derive(Debug, thiserror::Error)]
pub enum NotReloaded {
    /// The keys cannot be read.
    #[error(transparent)]
    Unreadable(#[from] KekError),
    /// A necessary key is missing.
    #[error("the new key file lacks {id}, which still encrypts {what}")]
    StillNeeded {
        /// The id of the key.
        id: String,
        /// A secret that it encrypts.
        what: String,
    },
    /// The cluster or the disk was not available. Completed steps stay done.
    #[error(transparent)]
    Failed(#[from] Failure),
}

/// A secret in a row.
struct InRow {
    account: AccountId,
    secret: SealedSecret,
    sealed: Sealed,
}

impl App {
    /// The keys of this node and the secrets that they encrypt, as far as this node knows. Asks no other node.
    ///
    /// # Errors
    /// [`Failure::Internal`] for a disk or a row that cannot be read.
    pub async fn key_report(&self) -> Result<KeyReport, Failure> {
        let view = self.cluster.view();
        let revision = view.revision();
        let secrets = in_rows(view).await?.iter().filter_map(InRow::key).collect();
        Ok(KeyReport {
            revision,
            keys: self.keyring.sealer().key_ids().collect(),
            data_keys: self.data_keys().await?,
            secrets,
        })
    }

    /// Reads the key file again, wraps this node's data keys with its first key, and encrypts the secrets in the rows with it,
    /// as many as the deadline allows.
    pub async fn reload_keys(&self, deadline: Instant) -> Result<Reloaded, NotReloaded> {
        let retry_after = Duration::from_secs(1);
        let _only_one = self.keyring.try_begin().ok_or(Failure::Busy { retry_after })?;
        let sealer = self.keyring.read_again()?;
        let view = self.view(Consistency::Linearizable, deadline).await?;
        // Staged rows may contain secrets, which cannot be resealed yet.
        restore::check_all_available(&view).map_err(Failure::from)?;
        let rows = in_rows(view).await?;
        check(&sealer, &rows, &self.data_keys().await?)?;
        self.keyring.replace(sealer);
        let data_keys = self.rewrap().await?;
        let secrets = self.reseal(rows, deadline).await?;
        Ok(Reloaded { data_keys, secrets, report: self.key_report().await? })
    }

    /// A key that encrypts a secret in the rows and is missing here; `None` if this node has all keys.
    pub(super) async fn missing_key(&self, view: View) -> Result<Option<KeyId>, Failure> {
        let at_hand: BTreeSet<KeyId> = self.keyring.sealer().key_ids().collect();
        Ok(in_rows(view).await?.iter().filter_map(InRow::key).find(|id| !at_hand.contains(id)))
    }

    async fn data_keys(&self) -> Result<Vec<DataKeyStatus>, Failure> {
        let cluster = self.cluster.clone();
        let read = tokio::task::spawn_blocking(move || cluster.data_keys()).await;
        of_disk(read.map_err(|error| error.to_string()).and_then(|read| read.map_err(|e| e.to_string())))
    }

    async fn rewrap(&self) -> Result<usize, Failure> {
        let cluster = self.cluster.clone();
        let done = tokio::task::spawn_blocking(move || cluster.rewrap_data_keys()).await;
        of_disk(done.map_err(|error| error.to_string()).and_then(|done| done.map_err(|e| e.to_string())))
    }

    async fn reseal(&self, rows: Vec<InRow>, deadline: Instant) -> Result<usize, Failure> {
        let sealer = self.keyring.sealer();
        let outdated = rows.into_iter().filter(|row| sealer.is_outdated(row.sealed.as_bytes()));
        // Several at the same time, because they share disk syncs; few, because they are not urgent.
        let mut done = stream::iter(outdated)
            .take_while(|_| std::future::ready(Instant::now() + MARGIN < deadline))
            .map(|row| self.reseal_one(&sealer, row, deadline))
            .buffer_unordered(AT_ONCE);
        let mut count = 0;
        while let Some(is_changed) = done.next().await {
            count += usize::from(is_changed?);
        }
        Ok(count)
    }

    async fn reseal_one(&self, sealer: &Sealer, row: InRow, deadline: Instant) -> Result<bool, Failure> {
        let InRow { account, secret, sealed } = row;
        let webhook;
        let uid;
        let associated_data = match &secret {
            SealedSecret::MintKey => super::bootstrap::MINT_KEY,
            SealedSecret::SigningKey(id) => super::keys::associated_data(&account, id),
            SealedSecret::NodeAuthority => super::nodes::AUTHORITY_KEY,
            SealedSecret::OpenIdKey(id) => super::openid::keys::associated_data(&account, id),
            SealedSecret::ProviderSecret(provider) => {
                uid = provider.uid.to_string();
                super::provider_secrets::associated_data(&account, &uid)
            }
            SealedSecret::SamlKey(_, id) => {
                uid = id.to_string();
                super::saml::associated_data(&account, &uid)
            }
            SealedSecret::ProvisioningToken(client, url) => {
                uid = super::provisioning::settings::token_record(client, url);
                super::provisioning::settings::associated_data(&account, &uid)
            }
            SealedSecret::HookSecret(name) => super::hooks::secret_data(&account, name),
            SealedSecret::HookHeader(name) => super::hooks::header_data(&account, name),
            SealedSecret::MailPassword => super::mail::PASSWORD,
            SealedSecret::HashKey(id) => super::password_hashes::associated_data(&account, id),
            SealedSecret::PasswordSourceSecret => super::password_source::associated_data(&account),
            SealedSecret::SmsGatewaySecret => super::sms::associated_data(&account),
            SealedSecret::WebhookSecret(id) | SealedSecret::OldWebhookSecret(id) => {
                webhook = id.to_string();
                crate::app::webhooks::associated_data(&account, &webhook)
            }
            SealedSecret::WebhookHeader(id) => {
                webhook = id.to_string();
                crate::app::webhooks::header::associated_data(&account, &webhook)
            }
        };
        let Ok(opened) = sealer.open(&associated_data, sealed.as_bytes()) else {
            tracing::error!(%account, ?secret, "a stored secret is damaged");
            return Ok(false);
        };
        let now = sealer
            .seal(&associated_data, opened.expose())
            .map_err(|_| Failure::Internal("the random number generator failed"))?;
        let action = Action::Reseal(Resealed { secret, was: sealed, now: Sealed::new(now) });
        let done =
            self.execute_as_system_for(account, action, &Request::once(deadline, Origin::default())).await?;
        Ok(done.reply == Reply::Changed(true))
    }
}

impl InRow {
    fn key(&self) -> Option<KeyId> {
        key_of(self.sealed.as_bytes())
    }
}

/// All encrypted secrets of the cluster and of all accounts. Reads all accounts, so it runs on a thread for blocking work.
async fn in_rows(view: View) -> Result<Vec<InRow>, Failure> {
    let walk = move || -> Result<Vec<InRow>, Rejection> {
        let mut found = Vec::new();
        let (mut next, mut is_first) = (Some(AccountId::CLUSTER), true);
        while let Some(account) = next {
            // The cluster's own account comes first, and comes again if it has an audit trail.
            if is_first || account != AccountId::CLUSTER {
                let secrets = reseal::list(&view, account)?;
                found.extend(secrets.into_iter().map(|(secret, sealed)| InRow { account, secret, sealed }));
            }
            next = account::next(&view, (!is_first).then_some(account));
            is_first = false;
        }
        Ok(found)
    };
    let found = tokio::task::spawn_blocking(walk).await;
    Ok(found.map_err(|_| Failure::Internal("a scan of the accounts panicked"))??)
}

/// Checks that these keys decrypt everything.
fn check(sealer: &Sealer, rows: &[InRow], data_keys: &[DataKeyStatus]) -> Result<(), NotReloaded> {
    let at_hand: BTreeSet<String> = sealer.key_ids().map(|id| id.to_string()).collect();
    let on_disk = data_keys.iter().filter_map(|it| Some((it.key.clone()?, it.file.display().to_string())));
    let in_rows = rows.iter().filter_map(|row| Some((row.key()?.to_string(), row.to_string())));
    match on_disk.chain(in_rows).find(|(id, _)| !at_hand.contains(id)) {
        Some((id, what)) => Err(NotReloaded::StillNeeded { id, what }),
        None => Ok(()),
    }
}

impl std::fmt::Display for InRow {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.secret {
            SealedSecret::MintKey => f.write_str("the cluster's mint key"),
            SealedSecret::HashKey(id) => write!(f, "password hash key {id} of account {}", self.account),
            SealedSecret::SmsGatewaySecret => {
                write!(f, "the secret of the SMS gateway of account {}", self.account)
            }
            SealedSecret::PasswordSourceSecret => {
                write!(f, "the secret of the password source of account {}", self.account)
            }
            SealedSecret::NodeAuthority => f.write_str("the key of the cluster's CA"),
            SealedSecret::ProviderSecret(provider) => {
                write!(f, "the secret of identity provider {} of account {}", provider.id, self.account)
            }
            SealedSecret::SamlKey(owner, id) => {
                write!(f, "SAML key {id} of {owner} of account {}", self.account)
            }
            SealedSecret::ProvisioningToken(client, _) => {
                write!(f, "the provisioning token of client {client} of account {}", self.account)
            }
            SealedSecret::HookSecret(name) => {
                write!(f, "the secret of hook {name} of account {}", self.account)
            }
            SealedSecret::HookHeader(name) => {
                write!(f, "the header of hook {name} of account {}", self.account)
            }
            SealedSecret::MailPassword => f.write_str("the credentials of the SMTP server"),
            SealedSecret::SigningKey(id) | SealedSecret::OpenIdKey(id) => {
                write!(f, "signing key {id} of account {}", self.account)
            }
            SealedSecret::WebhookSecret(id) | SealedSecret::OldWebhookSecret(id) => {
                write!(f, "the secret of webhook {id} of account {}", self.account)
            }
            SealedSecret::WebhookHeader(id) => {
                write!(f, "the header of webhook {id} of account {}", self.account)
            }
        }
    }
}

fn of_disk<T>(done: Result<T, String>) -> Result<T, Failure> {
    done.map_err(|error| {
        tracing::error!(error, "the data keys");
        Failure::Internal("the data keys cannot be read or written")
    })
}

const AT_ONCE: usize = 16;
/// No command begins later than this before the deadline.
const MARGIN: Duration = Duration::from_secs(1);
