//! Accounts: create and show them, and manage their signing keys.

use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{Account, Answer, Call, Client, Read, User, Write};
use crate::call::answer;
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;
use crate::wire;

/// The data of a new account and its root user.
#[derive(Clone, Debug, Serialize)]
pub struct NewAccount {
    /// Unique among root users.
    pub email: String,
    /// The root user's password.
    #[serde(serialize_with = "wire::exposed")]
    pub password: Secret<String>,
    /// The root user's name to sign in with, beside the e-mail address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The first name, for display only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_name: Option<String>,
    /// The last name, for display only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_name: Option<String>,
}

impl NewAccount {
    /// Sets the required fields.
    pub fn new(email: impl Into<String>, password: impl Into<String>) -> Self {
        let (email, password) = (email.into(), Secret::new(password.into()));
        Self { email, password, name: None, first_name: None, last_name: None }
    }
}

/// An account as the API shows it.
#[derive(Clone, Debug, Deserialize)]
pub struct AccountView {
    /// Twelve digits.
    pub id: String,
    /// Its root user. The nil UUID in the account `default`, which has none.
    #[serde(default)]
    pub root: uuid::Uuid,
    /// The `iss` of its access tokens.
    pub issuer: String,
    /// Whether it can be used.
    pub state: AccountState,
    /// When it was opened.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
}

/// Whether an account can be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AccountState {
    /// Its users can sign in.
    Open,
    /// None of its users can sign in.
    Closed,
    /// Suspended, or a state of a later version.
    #[serde(other)]
    Unknown,
}

/// The result of creating an account.
#[derive(Clone, Debug, Deserialize)]
pub struct OpenedAccount {
    /// The account.
    pub account: AccountView,
    /// Its root user.
    pub root: User,
}

/// The public keys of an account (RFC 7517).
#[derive(Clone, Debug, Deserialize)]
pub struct Jwks {
    /// The keys. Tokens are only checked with keys of a known type.
    pub keys: Vec<Jwk>,
}

/// A public key (RFC 7517, RFC 8037).
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Jwk {
    /// The key id in token headers.
    pub kid: String,
    /// The key type: `OKP` for Ed25519.
    pub kty: String,
    /// The curve, `Ed25519`.
    #[serde(default)]
    pub crv: String,
    /// The signature algorithm, `EdDSA`.
    #[serde(default)]
    pub alg: String,
    /// The use of the key, `sig`.
    #[serde(default)]
    pub r#use: String,
    /// The key itself, base64url.
    #[serde(default)]
    pub x: String,
}

impl Client {
    /// Opens an account.
    pub fn open_account(&self, new: &NewAccount) -> Call<Answer<OpenedAccount>, Write> {
        Call::writing(self, &Proof::Nobody, Method::POST, Target::new("/v1/accounts"), answer).json(new)
    }
}

impl Account {
    /// Shows the account.
    pub fn show(&self) -> Call<Answer<AccountView>, Read> {
        self.get(self.at())
    }

    /// The public keys that verify the account's access tokens. [`crate::verify::Verifier`] caches them.
    pub fn jwks(&self) -> Call<Answer<Jwks>, Read> {
        self.get(self.below("jwks.json"))
    }

    /// Creates a new signing key, and returns the key set. The key signs after a minute, when all caches of the key set
    /// contain it. Tokens that were signed before remain valid.
    pub fn rotate_signing_key(&self) -> Call<Answer<Jwks>, Write> {
        self.write(Method::POST, self.below("signing-keys"))
    }

    /// The same after the key has leaked: the new key signs at once, and all access tokens that were signed before are
    /// invalid. Sessions continue, because their refresh tokens are not signed.
    pub fn replace_leaked_signing_key(&self) -> Call<Answer<Jwks>, Write> {
        self.rotate_signing_key().json(&serde_json::json!({"immediately": true}))
    }
}
