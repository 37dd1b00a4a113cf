//! Stores and verifies password hashes in all forms, with the peppers and signer keys that imported ones name.

use conclave_cluster::state::View;
use conclave_import::hash::Hash;
use conclave_import::{HashKey, Password as Imported};

use super::{App, Failure};
use crate::auth::hasher::{Checked, Hasher};
use crate::auth::password::Password;
use crate::auth::seal::AssociatedData;
use crate::domain::{AccountId, PasswordHash, Read, Sealed, hash_key};
use crate::secret::Secret;

impl App {
    /// Seals a pepper or a signer key for an import.
    pub fn seal_hash_key(&self, account: AccountId, id: &str, bytes: &[u8]) -> Result<Sealed, Failure> {
        let sealed = self.keyring.sealer().seal(&associated_data(&account, id), bytes);
        sealed.map(Sealed::new).map_err(|_| Failure::Internal("the random number generator failed"))
    }

    /// The peppers and signer keys of an account in clear, for an export with passwords.
    pub fn hash_keys(&self, rows: &dyn Read, account: AccountId) -> Result<Vec<HashKey>, Failure> {
        let open = |(id, sealed): (String, Sealed)| {
            let key = conclave_import::Secret(self.open_hash_key(account, &id, &sealed)?.expose().clone());
            Ok(HashKey { id, key })
        };
        hash_key::list(rows, account)?.into_iter().map(open).collect()
    }

    /// The hash to store for an imported password. A digest or plain text costs one hash, which starts when no sign-in
    /// waits. The caller limits how many of these it awaits at a time.
    pub async fn hash_imported(
        &self,
        account: AccountId,
        password: Imported,
    ) -> Result<PasswordHash, Failure> {
        let (prefix, input) = match password {
            Imported::Hash(text) => return Ok(PasswordHash::new(text.text().to_owned())),
            Imported::Digest { prefix, digest } => (prefix, digest.0),
            Imported::Plain(text) => {
                (String::new(), Password::parse(text.text().to_owned())?.expose().into())
            }
        };
        let outer = self.hasher.hash_in_background(Secret::new(input)).await;
        let outer = outer
            .inspect_err(|error| tracing::error!(%account, %error, "cannot hash an imported password"))?;
        Ok(PasswordHash::new(format!("{prefix}{outer}")))
    }

    /// Whether [`Self::hash_imported`] has made `stored` from this password. `None` if the hash has another form by now.
    pub(super) async fn compare_imported(
        &self,
        password: Imported,
        stored: &PasswordHash,
    ) -> Result<Option<bool>, Failure> {
        let (prefix, input) = match password {
            Imported::Hash(_) => return Ok(None),
            Imported::Digest { prefix, digest } => (prefix, digest.0),
            Imported::Plain(text) => {
                (String::new(), Password::parse(text.text().to_owned())?.expose().into())
            }
        };
        let Some(outer) = stored.phc().strip_prefix(prefix.as_str()) else { return Ok(None) };
        Ok(self.hasher.compare_in_background(Secret::new(input), outer).await?)
    }

    /// Compares a password with a stored hash of a user of this account.
    pub(super) async fn verify_password(
        &self,
        view: &View,
        account: AccountId,
        password: &Password,
        hash: &PasswordHash,
    ) -> Result<Checked, Failure> {
        self.verify_password_with(&self.hasher.for_account(account), view, account, password, hash).await
    }

    /// The same for a request that may not have named the account.
    pub(super) async fn verify_password_with(
        &self,
        hasher: &Hasher,
        view: &View,
        account: AccountId,
        password: &Password,
        hash: &PasswordHash,
    ) -> Result<Checked, Failure> {
        let key = self.key_of_hash(view, account, hash)?;
        Ok(hasher.verify_stored(account, password.clone(), hash.phc(), key).await?)
    }

    fn key_of_hash(
        &self,
        rows: &dyn Read,
        account: AccountId,
        hash: &PasswordHash,
    ) -> Result<Option<Secret<Vec<u8>>>, Failure> {
        let parts = Hash::parse(hash.phc()).ok();
        let Some(id) = parts.as_ref().and_then(Hash::key_id) else { return Ok(None) };
        let Some(sealed) = hash_key::find(rows, account, id)? else {
            tracing::warn!(%account, id, "an imported password hash names a key that was not imported");
            return Ok(None);
        };
        self.open_hash_key(account, id, &sealed).map(Some)
    }

    fn open_hash_key(
        &self,
        account: AccountId,
        id: &str,
        sealed: &Sealed,
    ) -> Result<Secret<Vec<u8>>, Failure> {
        let opened = self.keyring.sealer().open(&associated_data(&account, id), sealed.as_bytes());
        opened.map_err(|_| Failure::Internal("a password hash key does not open with the key file"))
    }
}

pub(super) fn associated_data<'p>(account: &'p AccountId, id: &'p str) -> AssociatedData<'p> {
    AssociatedData { account: account.as_str(), record: id, purpose: "password hash key" }
}
