//! Secrets and proofs: password hashes, generated ids and secrets, encrypted keys, signed tokens.
//!
//! This module does not read rows, speak HTTP or know permissions. It does not log, and no error quotes its input,
//! because every input may be a secret.
//!
//! # Why
//! - Hashing has separate threads: on the runtime it would delay all other requests, and as blocking tasks it would
//!   need gigabytes of memory.
//! - All random values of a request are generated in one place, [`mint`], so that a repeated request with the same
//!   idempotency key gets the same ids and secrets on any node.
//! - A token is checked in two steps. [`verifier`] checks that it is genuine, not expired, and of this account. Then
//!   the caller checks in the rows that its session still exists, on every request.

#[cfg(any(test, feature = "testing"))]
pub mod authenticator;
mod base32;
pub mod breached;
pub mod cache;
pub mod claims;
pub mod client_key;
mod cose;
pub mod guesses;
pub mod hasher;
mod imported;
pub mod join_token;
pub mod jwks;
pub mod jws;
pub mod kek;
pub mod key_file;
pub mod keys;
pub mod mail_link;
pub mod mint;
pub mod passkey;
pub mod password;
pub mod phc;
pub mod policy;
pub mod qr_code;
pub mod recovery_code;
pub mod refresh;
pub mod seal;
pub mod sealed_value;
pub mod signer;
pub mod sms_code;
pub mod token;
pub mod totp;
pub mod verifier;
