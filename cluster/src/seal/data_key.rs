//! Seals and opens messages with a data key.
//!
//! ```text
//! salt 16, nonce 12, ciphertext, tag 16       both random; the message's key is derived from the salt
//! ```

use std::fmt;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::hkdf::{HKDF_SHA256, Prk};
use aws_lc_rs::rand;

use super::DataKeyBytes;

/// How many bytes sealing adds to a message.
pub(crate) const MESSAGE_OVERHEAD: usize = SALT + NONCE_LEN + TAG;

const SALT: usize = 16;
pub(super) const TAG: usize = 16;

/// The message does not open: it was altered or cut, or belongs to another place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the encrypted data was altered, or belongs elsewhere")]
pub(crate) struct NotOpened;

impl From<NotOpened> for io::Error {
    fn from(error: NotOpened) -> Self {
        Self::new(io::ErrorKind::InvalidData, error)
    }
}

/// A data key. `Debug` does not show it, and it is wiped when dropped.
pub(crate) struct DataKey {
    root: Prk,
    sealing: Mutex<Option<Sealing>>,
    /// The key that has opened the last message: neighbouring messages mostly have the same one.
    opening: Mutex<Option<MessageKey>>,
}

/// The key of messages with one salt.
#[derive(Clone)]
struct MessageKey {
    salt: [u8; SALT],
    key: Arc<LessSafeKey>,
}

/// The key with which this process seals, and how many more messages it may seal.
struct Sealing {
    key: MessageKey,
    left: u32,
}

impl DataKey {
    /// Makes a data key of 32 random bytes.
    pub(crate) fn new(bytes: &DataKeyBytes) -> Self {
        let root = Prk::new_less_safe(HKDF_SHA256, &bytes[..]);
        Self { root, sealing: Mutex::default(), opening: Mutex::default() }
    }

    /// Seals a message with associated data that says where it belongs.
    pub(crate) fn seal(&self, associated_data: &[u8], plain: &[u8]) -> io::Result<Vec<u8>> {
        let MessageKey { salt, key } = self.sealing_key()?;
        let nonce: [u8; NONCE_LEN] = random()?;
        let mut sealed = Vec::with_capacity(plain.len() + MESSAGE_OVERHEAD);
        sealed.extend_from_slice(&salt);
        sealed.extend_from_slice(&nonce);
        sealed.extend_from_slice(plain);
        let body = sealed.get_mut(SALT + NONCE_LEN..).unwrap_or_default();
        let nonce = Nonce::assume_unique_for_key(nonce);
        let tag = key.seal_in_place_separate_tag(nonce, Aad::from(associated_data), body);
        sealed.extend_from_slice(tag.map_err(|_| io::Error::other("too long to be encrypted"))?.as_ref());
        Ok(sealed)
    }

    /// Opens what was sealed with the same associated data.
    pub(crate) fn open(&self, associated_data: &[u8], sealed: &[u8]) -> Result<Vec<u8>, NotOpened> {
        let (salt, rest) = sealed.split_first_chunk().ok_or(NotOpened)?;
        let (nonce, body) = rest.split_first_chunk().ok_or(NotOpened)?;
        let mut plain = body.to_vec();
        let nonce = Nonce::assume_unique_for_key(*nonce);
        let opened = self.opening_key(salt)?.open_in_place(nonce, Aad::from(associated_data), &mut plain);
        let length = opened.map_err(|_| NotOpened)?.len();
        plain.truncate(length);
        Ok(plain)
    }

    /// The key of a file that is written once.
    pub(super) fn file_key(&self, salt: &[u8]) -> Result<LessSafeKey, NotOpened> {
        self.derive(FILE, salt)
    }

    fn sealing_key(&self) -> io::Result<MessageKey> {
        let mut sealing = hold(&self.sealing);
        let (key, left) = match sealing.take() {
            Some(Sealing { key, left }) if left > 0 => (key, left),
            Some(_) | None => (self.message_key(random()?)?, MESSAGES_OF_ONE_KEY),
        };
        *sealing = Some(Sealing { key: key.clone(), left: left - 1 });
        Ok(key)
    }

    fn opening_key(&self, salt: &[u8; SALT]) -> Result<Arc<LessSafeKey>, NotOpened> {
        let mut opening = hold(&self.opening);
        match &*opening {
            Some(last) if last.salt == *salt => Ok(Arc::clone(&last.key)),
            Some(_) | None => Ok(Arc::clone(&opening.insert(self.message_key(*salt)?).key)),
        }
    }

    fn message_key(&self, salt: [u8; SALT]) -> Result<MessageKey, NotOpened> {
        Ok(MessageKey { salt, key: Arc::new(self.derive(MESSAGE, &salt)?) })
    }

    fn derive(&self, label: &[u8], salt: &[u8]) -> Result<LessSafeKey, NotOpened> {
        let info = [label, salt];
        let derived = self.root.expand(&info, &AES_256_GCM).map_err(|_| NotOpened)?;
        Ok(LessSafeKey::new(UnboundKey::from(derived)))
    }
}

impl fmt::Debug for DataKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DataKey").finish_non_exhaustive()
    }
}

fn random<const BYTES: usize>() -> io::Result<[u8; BYTES]> {
    let mut bytes = [0; BYTES];
    rand::fill(&mut bytes).map_err(|_| io::Error::other("the random number generator failed"))?;
    Ok(bytes)
}

fn hold<T>(key: &Mutex<T>) -> MutexGuard<'_, T> {
    key.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Far below the 2^32 messages that random nonces allow (NIST SP 800-38D, 8.3).
const MESSAGES_OF_ONE_KEY: u32 = 1 << 16;
// No label is a prefix of another, because variable data follows them. The first releases had one more, "conclave names key 1".
const MESSAGE: &[u8] = b"conclave message key 1";
const FILE: &[u8] = b"conclave file key 1";

#[cfg(test)]
mod tests {
    use zeroize::Zeroizing;

    use super::*;

    fn key(byte: u8) -> DataKey {
        DataKey::new(&Zeroizing::new([byte; 32]))
    }

    #[test]
    fn opens_what_it_sealed_and_seals_anew_each_time() {
        for plain in [&b""[..], b"x", &[7; 5_000]] {
            let sealed = key(1).seal(b"here", plain).unwrap();
            assert_eq!(sealed.len(), plain.len() + MESSAGE_OVERHEAD);
            assert_eq!(key(1).open(b"here", &sealed).unwrap(), plain);
            assert_ne!(sealed, key(1).seal(b"here", plain).unwrap());
        }
    }

    #[test]
    fn a_key_seals_so_many_messages_and_no_more() {
        let key = key(1);
        let salt_of_next = || key.seal(b"here", b"").unwrap()[..SALT].to_vec();
        let first = salt_of_next();
        for _ in 1..MESSAGES_OF_ONE_KEY {
            assert_eq!(salt_of_next(), first);
        }
        assert_ne!(salt_of_next(), first);
    }

    #[test]
    fn a_changed_bit_other_associated_data_or_key_does_not_open() {
        let sealed = key(1).seal(b"here", b"secret").unwrap();
        for bit in 0..sealed.len() * 8 {
            let mut bad = sealed.clone();
            bad[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(key(1).open(b"here", &bad), Err(NotOpened), "bit {bit}");
        }
        for length in 0..sealed.len() {
            assert_eq!(key(1).open(b"here", &sealed[..length]), Err(NotOpened), "{length} bytes");
        }
        assert_eq!(key(1).open(b"there", &sealed), Err(NotOpened));
        assert_eq!(key(2).open(b"here", &sealed), Err(NotOpened));
    }

    /// Sealed by the first release. Such data still exists on disks.
    #[test]
    fn what_was_sealed_long_ago_opens() {
        let sealed = "ce69a2d2349f01959b01b5c3b2449cba1fff2e2ae7e65bc6164dafe8bed089a40e651b8fcf4c1723339527c6\
                      00cb8fb97b13";
        assert_eq!(key(1).open(b"here", &unhex(sealed)).unwrap(), b"secret");
    }

    fn unhex(text: &str) -> Vec<u8> {
        (0..text.len() / 2).map(|at| u8::from_str_radix(&text[2 * at..2 * at + 2], 16).unwrap()).collect()
    }
}
