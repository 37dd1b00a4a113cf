//! Encrypts the data that is written to the disk, with associated data that says where it belongs.
//!
//! ```text
//! key-encryption key (KEK)         outside the data folder; only the `KeyWrapper` knows it
//!   └ wraps data keys (DEK)        one in each `log.dek`, `node.dek`, `history.dek`, `copy-<n>/dek`, `snapshots/dek`;
//!       │                          see `header`
//!       ├ keys for messages        log entries, records of the state database, the node's key, files beside the state;
//!       │                          see `data_key`
//!       └ a key for each file      snapshots; see `stream`
//! ```
//!
//! This module must not know where the KEK is stored, nor what the sealed bytes mean.
//!
//! # Why
//!
//! - **Data is encrypted where it is written to the disk, and not above.** Rules compare names and look rows up by
//!   them, so rows in memory are plaintext; between nodes there is TLS. No field can be left unencrypted by mistake,
//!   because all data passes through this module.
//! - **Two levels of keys.** Replacing the KEK wraps a few 32-byte keys again and rewrites no data.
//! - **Nonces cannot run out.** A key with random 96-bit nonces may seal 2^32 messages; a log writes as many in days. A
//!   counter instead would have to survive every crash and restored disk. So a process derives a new key (HKDF, RFC
//!   5869) from 128 random bits for each 65,536 messages, and draws a random nonce for each message: the probability
//!   that two messages collide is 2^-65. No state is stored, so none can be rolled back.
//! - **AES-256-GCM everywhere**, because it is approved everywhere and fast on every server. Each message has
//!   associated data that says where it belongs, so it does not open anywhere else.
//! - **Snapshots are sent to other nodes unsealed**, inside TLS, and the receiver seals them with a key of its own.
//!   They could be sent sealed, since all nodes of a cluster have the same KEK. But then a file would depend on a
//!   header that another node wrote, wrapped with a key that this one may have dropped or not received yet.
//! - **A wrong KEK is not damage.** A data key file names the KEK that has wrapped it, and has a checksum of its own.
//!   So a wrong KEK is distinguished from a damaged file, before anything is changed.
//!
//! Not encrypted are: positions, votes and lengths of the log; identity and certificates of the node; its authority's
//! key until that is kept elsewhere ([`crate::folder`]); the number of records, and their sizes.

mod data_key;
pub(crate) mod header;
mod stream;
mod vault;

use std::fmt;

use zeroize::Zeroizing;

pub(crate) use data_key::{DataKey, MESSAGE_OVERHEAD, NotOpened};
pub(crate) use header::Kind;
pub(crate) use stream::{SealedReader, SealedWriter, plain_length};
pub(crate) use vault::{DATA_KEY_FILE, GIVEN_UP};
pub use vault::{DataKeyError, DataKeyStatus, Vault};

/// The 32 bytes of a data key, wiped when dropped.
pub type DataKeyBytes = Zeroizing<[u8; 32]>;

/// Wraps data keys with a key-encryption key that no other code knows. It may hold several: one wraps, all unwrap.
pub trait KeyWrapper: fmt::Debug + Send + Sync {
    /// Wraps a data key with associated data that says where it is used.
    ///
    /// # Errors
    /// [`WrapError::NoRandomness`].
    fn wrap(&self, associated_data: &str, key: &DataKeyBytes) -> Result<Vec<u8>, WrapError>;

    /// Unwraps a key that was wrapped with the same associated data.
    ///
    /// # Errors
    /// [`WrapError::UnknownKey`] when it was wrapped with a key that is not available. This must never be confused with
    /// [`WrapError::Damaged`]: damaged data is given up and fetched again.
    fn unwrap(&self, associated_data: &str, wrapped: &[u8]) -> Result<DataKeyBytes, WrapError>;

    /// The name of the key that has wrapped these bytes; it reveals nothing of the key. `None` when the bytes are no
    /// wrapped key.
    fn key_of(&self, wrapped: &[u8]) -> Option<String>;

    /// Whether a key should be wrapped again, because it was not wrapped with the current key.
    fn is_outdated(&self, wrapped: &[u8]) -> bool;
}

/// Why a data key cannot be wrapped or unwrapped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WrapError {
    /// Wrapped with a key that is not available.
    #[error("wrapped with key {id}, which is not available")]
    UnknownKey {
        /// The name of that key.
        id: String,
    },
    /// Altered, or wrapped with other associated data.
    #[error("a wrapped key is damaged or belongs elsewhere")]
    Damaged,
    /// The system gives no random bytes.
    #[error("the random number generator failed")]
    NoRandomness,
}
