//! Stored forms of secrets: hashes that can verify a secret but not reveal it, and sealed (encrypted) secrets.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A password hash as a text whose beginning names its form: Argon2id, or an imported one. Its `Debug` output hides the value.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PasswordHash(String);

impl PasswordHash {
    /// Takes a PHC string from the password hasher.
    pub const fn new(phc: String) -> Self {
        Self(phc)
    }

    /// The PHC string, for the password hasher only.
    pub fn phc(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PasswordHash(..)")
    }
}

/// SHA-256 of a random secret of at least 122 bits (API key, refresh token). A fast hash is enough for such
/// secrets (ASVS 11.4). A secret is looked up by its hash, so no comparison leaks timing.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SecretHash([u8; 32]);

impl SecretHash {
    /// Takes the SHA-256 of a secret.
    pub const fn new(sha256: [u8; 32]) -> Self {
        Self(sha256)
    }

    /// The hash, as an index key.
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl fmt::Debug for SecretHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SecretHash(..)")
    }
}

/// A secret encrypted under the cluster's data key; opened only by `auth`.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sealed(Vec<u8>);

impl Sealed {
    /// Takes the output of the sealer.
    pub const fn new(bytes: Vec<u8>) -> Self {
        Self(bytes)
    }

    /// The encrypted bytes.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Debug for Sealed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Sealed(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_stored_comes_back_and_is_not_printed() {
        let (password, hash, sealed) =
            (PasswordHash::new("$argon2id$".to_owned()), SecretHash::new([77; 32]), Sealed::new(vec![77; 9]));
        assert_eq!(
            (password.phc(), hash.as_bytes(), sealed.as_bytes()),
            ("$argon2id$", &[77; 32], &[77; 9][..])
        );
        assert_eq!(format!("{password:?} {hash:?} {sealed:?}"), "PasswordHash(..) SecretHash(..) Sealed(..)");
    }
}
