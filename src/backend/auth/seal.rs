//! Encrypts stored secrets: the log, snapshots and other nodes contain them only as ciphertext.
//!
//! # Why
//! The key is in a separate file outside the data folder, so that a copied disk or backup reveals nothing. All nodes of
//! a cluster have the same file, with one key per line: the first one encrypts, each of them decrypts. So a key can be
//! replaced without downtime: add the new one at the end on every node, then move it to the top on every node, encrypt
//! all secrets again, and remove the old line.
//!
//! A secret is encrypted with associated data (account, record, purpose), so it cannot be decrypted in another row. The
//! same key encrypts secrets in rows and the data keys of the disk, each with a separate derived key. Both are few
//! enough for random nonces: 2^32 nonces are safe, and keys are not made by the thousand per second.

use std::fmt;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::constant_time::verify_slices_are_equal;
use zeroize::Zeroizing;

use super::kek::{Kek, KeyId};
use crate::secret::Secret;

/// The associated data of a secret: the place where it belongs. It cannot be decrypted with any other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AssociatedData<'p> {
    /// The account, or an empty text for secrets of the cluster.
    pub account: &'p str,
    /// The id of the record that contains it.
    pub record: &'p str,
    /// The purpose of the secret, for instance `signing key`.
    pub purpose: &'p str,
}

/// Why a secret cannot be encrypted or decrypted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SealError {
    /// Encrypted with a key that is not in this node's key file. The file is a wrong, too new or too old one.
    #[error("encrypted with key {0}, which is not in this node's key file")]
    UnknownKey(KeyId),
    /// Changed, truncated, or moved here from another place.
    #[error("an encrypted secret is damaged or does not belong here")]
    Damaged,
    /// There is no randomness for the encryption.
    #[error("the random number generator failed")]
    NoRandomness,
}

/// Encrypts with the first key of the file, and decrypts with each of them.
#[derive(Clone)]
pub struct Sealer {
    current: Kek,
    retired: Vec<Kek>,
}

/// The uses of a key-encryption key. Each use has its own derived key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Use {
    /// Encrypts secrets in rows.
    Secrets,
    /// Encrypts the data keys of files on a disk.
    DataKeys,
}

const VERSION: u8 = 1;
const HEAD: usize = 1 + KeyId::BYTES;

impl Sealer {
    /// Takes the keys of a key file: the one that encrypts, and those that only decrypt.
    pub fn new(current: Kek, retired: Vec<Kek>) -> Self {
        Self { current, retired }
    }

    /// Encrypts a secret with its associated data. The result is 37 bytes longer: version, key id, nonce, ciphertext, tag.
    pub fn seal(&self, associated_data: &AssociatedData<'_>, secret: &[u8]) -> Result<Vec<u8>, SealError> {
        self.seal_as(Use::Secrets, associated_data, secret)
    }

    /// Decrypts a secret that was encrypted with this associated data.
    ///
    /// # Errors
    /// When the key is missing, or the secret or its associated data was changed.
    pub fn open(
        &self,
        associated_data: &AssociatedData<'_>,
        sealed: &[u8],
    ) -> Result<Secret<Vec<u8>>, SealError> {
        self.open_as(Use::Secrets, associated_data, sealed)
    }

    /// Encrypts a data key. `name` says where the key is used.
    pub fn wrap(&self, name: &str, key: &[u8; 32]) -> Result<Vec<u8>, SealError> {
        self.seal_as(Use::DataKeys, &data_key(name), key)
    }

    /// Decrypts a data key.
    pub fn unwrap(&self, name: &str, wrapped: &[u8]) -> Result<Secret<[u8; 32]>, SealError> {
        let opened = self.open_as(Use::DataKeys, &data_key(name), wrapped)?;
        opened.expose().as_slice().try_into().map(Secret::new).map_err(|_| SealError::Damaged)
    }

    fn seal_as(
        &self,
        what: Use,
        associated_data: &AssociatedData<'_>,
        secret: &[u8],
    ) -> Result<Vec<u8>, SealError> {
        let mut nonce = [0; NONCE_LEN];
        aws_lc_rs::rand::fill(&mut nonce).map_err(|_| SealError::NoRandomness)?;
        let head = head(self.current.id());
        let mut body = secret.to_vec();
        // Encrypt in place, so that no copy of the secret remains.
        aead(&self.current, what)?
            .seal_in_place_append_tag(
                Nonce::assume_unique_for_key(nonce),
                Aad::from(bind(head, associated_data)),
                &mut body,
            )
            .map_err(|_| SealError::Damaged)?;
        Ok([&head[..], &nonce, &body].concat())
    }

    fn open_as(
        &self,
        what: Use,
        associated_data: &AssociatedData<'_>,
        sealed: &[u8],
    ) -> Result<Secret<Vec<u8>>, SealError> {
        let (&head, rest) = sealed.split_first_chunk::<HEAD>().ok_or(SealError::Damaged)?;
        let (&nonce, body) = rest.split_first_chunk::<NONCE_LEN>().ok_or(SealError::Damaged)?;
        let id = key_of(sealed).ok_or(SealError::Damaged)?;
        let key = self.keys().find(|key| key.id() == id).ok_or(SealError::UnknownKey(id))?;
        let mut buffer = Zeroizing::new(body.to_vec());
        let aad = Aad::from(bind(head, associated_data));
        let opened = aead(key, what)?.open_in_place(Nonce::assume_unique_for_key(nonce), aad, &mut buffer);
        let length = opened.map_err(|_| SealError::Damaged)?.len();
        buffer.truncate(length);
        Ok(Secret::new(std::mem::take(&mut *buffer)))
    }

    /// Whether a secret should be encrypted again, because its key is no longer the first.
    pub fn is_outdated(&self, sealed: &[u8]) -> bool {
        key_of(sealed) != Some(self.current.id())
    }

    /// The ids of the available keys; the one that encrypts comes first.
    pub fn key_ids(&self) -> impl Iterator<Item = KeyId> {
        self.keys().map(Kek::id)
    }

    /// The token by which an operator on this machine authenticates to a node: the right to read the key file makes an operator.
    pub fn operator_token(&self) -> Secret<String> {
        self.current.operator_token()
    }

    /// The operator tokens of all available keys, because another process may have other keys.
    pub fn operator_tokens(&self) -> impl Iterator<Item = Secret<String>> {
        self.keys().map(Kek::operator_token)
    }

    /// Whether a token was made from one of the available keys.
    pub fn is_operator(&self, token: &str) -> bool {
        let same =
            |key: &Kek| verify_slices_are_equal(key.operator_token().expose().as_bytes(), token.as_bytes());
        self.keys().any(|key| same(key).is_ok())
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &Kek> {
        std::iter::once(&self.current).chain(&self.retired)
    }
}

impl fmt::Debug for Sealer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sealer").field("retired", &self.retired.len()).finish_non_exhaustive()
    }
}

/// The id of the key that encrypted these bytes; `None` if they are not an encrypted secret.
pub fn key_of(sealed: &[u8]) -> Option<KeyId> {
    let (&version, rest) = sealed.split_first()?;
    let id = rest.first_chunk()?;
    (version == VERSION).then_some(KeyId(*id))
}

fn head(id: KeyId) -> [u8; HEAD] {
    let mut head = [VERSION; HEAD];
    for (to, from) in head.iter_mut().skip(1).zip(id.0) {
        *to = from;
    }
    head
}

fn data_key(name: &str) -> AssociatedData<'_> {
    AssociatedData { account: "", record: name, purpose: "data key" }
}

fn aead(key: &Kek, what: Use) -> Result<LessSafeKey, SealError> {
    let derived = match what {
        Use::Secrets => key.sealing_key(),
        Use::DataKeys => key.wrapping_key(),
    };
    let key = UnboundKey::new(&AES_256_GCM, derived.expose()).map_err(|_| SealError::Damaged)?;
    Ok(LessSafeKey::new(key))
}

/// The authenticated data: the header and the associated data, each part with its length, so that no two values are
/// equal.
fn bind(head: [u8; HEAD], associated_data: &AssociatedData<'_>) -> Vec<u8> {
    let mut bound = head.to_vec();
    for part in [associated_data.account, associated_data.record, associated_data.purpose] {
        bound.extend_from_slice(&(part.len() as u64).to_be_bytes());
        bound.extend_from_slice(part.as_bytes());
    }
    bound
}

#[cfg(test)]
mod tests {
    use super::*;

    const HERE: AssociatedData<'_> =
        AssociatedData { account: "123456789012", record: "key-1", purpose: "signing key" };

    fn sealer(current: u8, retired: &[u8]) -> Sealer {
        let kek = |byte: u8| Kek::from_bytes(Secret::new([byte; 32]));
        Sealer::new(kek(current), retired.iter().copied().map(kek).collect())
    }

    /// Secrets in rows and data keys, as the first release encrypted them.
    #[test]
    fn what_was_sealed_long_ago_opens() {
        let keys = sealer(1, &[]);
        let secret = "01803027368a070cf347e97fb932b5cb4319a3235f13091a833ab51415b815c9134531d9f9a24d677e6ced";
        let data_key = "01803027368a070cf321ad2c2f2ef78cc9e9d03b7273b271b526f1e807539d3036ad3bcdcf57dbd5f767c011\
                        fc169beba20198cf35d67af069b4278a7b3b1af221fb6e2636";
        assert_eq!(keys.open(&HERE, &unhex(secret)).unwrap().expose(), b"secret");
        assert_eq!(keys.unwrap("log", &unhex(data_key)).unwrap().expose(), &[7; 32]);
        assert_eq!(keys.key_ids().next().unwrap().to_string(), "803027368a070cf3");
    }

    fn unhex(text: &str) -> Vec<u8> {
        (0..text.len() / 2).map(|at| u8::from_str_radix(&text[2 * at..2 * at + 2], 16).unwrap()).collect()
    }

    #[test]
    fn opens_what_it_sealed_and_seals_anew_each_time() {
        let keys = sealer(1, &[]);
        for secret in [&b""[..], b"x", &[7; 5000]] {
            let sealed = keys.seal(&HERE, secret).unwrap();
            assert_eq!(sealed.len(), secret.len() + 37);
            assert_eq!(keys.open(&HERE, &sealed).unwrap().expose(), secret);
            assert_ne!(sealed, keys.seal(&HERE, secret).unwrap());
        }
    }

    #[test]
    fn a_changed_bit_or_other_associated_data_does_not_open() {
        let keys = sealer(1, &[]);
        let sealed = keys.seal(&HERE, b"secret").unwrap();
        for bit in 0..sealed.len() * 8 {
            let mut bad = sealed.clone();
            bad[bit / 8] ^= 1 << (bit % 8);
            assert!(keys.open(&HERE, &bad).is_err(), "bit {bit}");
        }
        for length in 0..sealed.len() {
            assert!(keys.open(&HERE, &sealed[..length]).is_err(), "{length} bytes");
        }
        for associated_data in [
            AssociatedData { account: "123456789013", ..HERE },
            AssociatedData { record: "key-2", ..HERE },
            AssociatedData { purpose: "totp seed", ..HERE },
            AssociatedData { account: "123456789012k", record: "ey-1", ..HERE },
            AssociatedData { record: "key-1s", purpose: "igning key", ..HERE },
        ] {
            assert_eq!(
                keys.open(&associated_data, &sealed).err(),
                Some(SealError::Damaged),
                "{associated_data:?}"
            );
        }
    }

    #[test]
    fn a_key_is_replaced_without_losing_what_it_sealed() {
        let (old, both, new) = (sealer(1, &[]), sealer(2, &[1]), sealer(2, &[]));
        let sealed = old.seal(&HERE, b"secret").unwrap();
        assert_eq!(both.open(&HERE, &sealed).unwrap().expose(), b"secret");
        assert!(both.is_outdated(&sealed) && !old.is_outdated(&sealed));
        let again = both.seal(&HERE, b"secret").unwrap();
        assert_eq!(new.open(&HERE, &again).unwrap().expose(), b"secret");
        assert_eq!(
            new.open(&HERE, &sealed).err(),
            Some(SealError::UnknownKey(old.key_ids().next().unwrap()))
        );
        assert_eq!(key_of(&again), both.key_ids().next());
    }

    #[test]
    fn the_wrong_key_file_is_found_by_its_check_value() {
        let token = sealer(1, &[]).operator_token();
        assert!(sealer(1, &[]).is_operator(token.expose()) && sealer(2, &[1]).is_operator(token.expose()));
        assert!(!sealer(2, &[3]).is_operator(token.expose()));
        let tokens: Vec<_> =
            sealer(2, &[1, 3]).operator_tokens().map(|token| token.expose().clone()).collect();
        assert_eq!(tokens, [2, 1, 3].map(|key| sealer(key, &[]).operator_token().expose().clone()));
    }

    #[test]
    fn data_keys_and_secrets_are_sealed_under_different_keys() {
        let keys = sealer(1, &[]);
        let wrapped = keys.wrap("log", &[7; 32]).unwrap();
        assert_eq!(keys.unwrap("log", &wrapped).unwrap().expose(), &[7; 32]);
        assert_eq!(keys.unwrap("copy", &wrapped).err(), Some(SealError::Damaged));
        assert_eq!(keys.open(&data_key("log"), &wrapped).err(), Some(SealError::Damaged));
        assert_eq!(
            keys.unwrap("log", &keys.seal(&data_key("log"), &[7; 32]).unwrap()).err(),
            Some(SealError::Damaged)
        );
        assert_eq!(
            keys.unwrap("log", &keys.seal_as(Use::DataKeys, &data_key("log"), b"short").unwrap()).err(),
            Some(SealError::Damaged)
        );
        let other = sealer(2, &[]);
        assert_eq!(
            other.unwrap("log", &wrapped).err(),
            Some(SealError::UnknownKey(keys.key_ids().next().unwrap()))
        );
    }
}
