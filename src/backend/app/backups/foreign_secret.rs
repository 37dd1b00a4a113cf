//! Finds a secret in restored rows that the key file cannot decrypt. A node would notice it only after its start.

use crate::auth::kek::KeyId;
use crate::auth::seal::{Sealer, key_of};
use crate::domain::reseal::{self, SealedSecret};
use crate::domain::{AccountId, Read, Rejection, account};

/// A secret whose key is not in the key file.
#[derive(Clone, Debug)]
pub struct ForeignSecret {
    pub account: AccountId,
    pub secret: SealedSecret,
    pub key: KeyId,
}

impl ForeignSecret {
    pub fn find(rows: &dyn Read, sealer: &Sealer) -> Result<Option<Self>, Rejection> {
        let accounts =
            std::iter::successors(account::next(rows, None), |last| account::next(rows, Some(*last)));

        for account in accounts.chain([AccountId::CLUSTER]) {
            for (secret, sealed) in reseal::list(rows, account)? {
                // A restored cluster creates these anew.
                let is_kept = !matches!(secret, SealedSecret::MintKey | SealedSecret::NodeAuthority);
                let key = key_of(sealed.as_bytes()).filter(|key| !sealer.key_ids().any(|own| own == *key));
                if let Some(key) = key.filter(|_| is_kept) {
                    return Ok(Some(Self { account, secret, key }));
                }
            }
        }
        Ok(None)
    }

    /// Whether an encoded command carries a secret that is encrypted with the same key.
    pub(super) fn shares_key_with(&self, command: &[u8]) -> bool {
        (0..command.len()).any(|start| command.get(start..).and_then(key_of) == Some(self.key))
    }
}
