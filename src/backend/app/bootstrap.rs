//! The cluster's own secrets: the first node that needs them creates them, and every node opens them at its start.

use conclave_cluster::state::View;
use tokio::time::{Duration, Instant};

use super::{App, Failure, Request};
use crate::auth::mint::MintKey;
use crate::auth::seal::{AssociatedData, SealError};
use crate::domain::cluster::{self, ClusterSecrets};
use crate::domain::{AccountId, Action, Origin, Sealed};
use crate::replica::Consistency;
use crate::secret::Secret;

/// Why this node cannot serve requests.
#[derive(Debug, thiserror::Error)]
pub enum NotOpened {
    /// The rows cannot be read yet. The caller can try again.
    #[error(transparent)]
    NotYet(Failure),
    /// The key file belongs to another cluster, or the row is damaged.
    #[error("cannot decrypt the cluster's secrets with this node's key file: {0}")]
    WrongKey(SealError),
}

pub(super) const MINT_KEY: AssociatedData<'_> =
    AssociatedData { account: "", record: "cluster", purpose: "mint key" };

impl App {
    /// Opens the cluster's secrets and its default account, and creates them if they do not exist. Until then, the node serves
    /// no request that needs them.
    ///
    /// # Errors
    /// [`NotOpened::NotYet`] while the cluster cannot be read or written; [`NotOpened::WrongKey`] if a retry cannot help.
    pub async fn open_secrets(&self, timeout: Duration) -> Result<(), NotOpened> {
        if self.is_open() {
            return Ok(());
        }
        let request = Request::once(Instant::now() + timeout, Origin::default());
        let sealed = self.stored_mint_key(&request).await.map_err(NotOpened::NotYet)?;
        let key = self.unseal_mint_key(&sealed).map_err(NotOpened::WrongKey)?;
        // A node that lacks a key would fail for one account and serve the others. It must not serve at all.
        let view = self.view(Consistency::Linearizable, request.deadline).await.map_err(NotOpened::NotYet)?;
        if let Some(id) = self.missing_key(view).await.map_err(NotOpened::NotYet)? {
            return Err(NotOpened::WrongKey(SealError::UnknownKey(id)));
        }
        // If the value is set already, an earlier call has opened the same secrets. This is also true below.
        let _ = self.mint_key.set(key);
        self.open_default_account(&request.step(1)).await.map_err(NotOpened::NotYet)?;
        let _ = self.opened.set(());
        Ok(())
    }

    /// The mint key, from these rows if this node has had no leader since its start.
    pub(super) fn read_mint_key(&self, view: &View) -> Result<MintKey, Failure> {
        if let Some(key) = self.mint_key.get() {
            return Ok(key.clone());
        }
        let stored = cluster::secrets(view)?.ok_or(Failure::NotReady)?;
        self.unseal_mint_key(&stored.value.mint_key).map_err(|_| Failure::NotReady)
    }

    fn unseal_mint_key(&self, sealed: &Sealed) -> Result<MintKey, SealError> {
        let opened = self.keyring.sealer().open(&MINT_KEY, sealed.as_bytes())?;
        let key: [u8; 32] = opened.expose().as_slice().try_into().map_err(|_| SealError::Damaged)?;
        Ok(MintKey::new(Secret::new(key)))
    }

    async fn stored_mint_key(&self, request: &Request) -> Result<Sealed, Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        if let Some(stored) = cluster::secrets(&view)? {
            return Ok(stored.value.mint_key);
        }
        // A new cluster usually has no older nodes to wait for.
        if let Some(behind) = self.raise_level(request.deadline).await? {
            tracing::info!("the new cluster starts at an older feature level: {behind}");
        }
        let key = MintKey::random()?;
        let sealed = self.keyring.sealer().seal(&MINT_KEY, key.expose());
        let sealed = sealed.map_err(|_| Failure::Internal("the random number generator failed"))?;
        let action = Action::InstallSecrets(ClusterSecrets { mint_key: Sealed::new(sealed) });
        let done = self.execute_as_system_for(AccountId::CLUSTER, action, request).await?;
        let stored = cluster::secrets(&done.view)?.ok_or(Failure::NotReady)?;
        Ok(stored.value.mint_key)
    }
}
