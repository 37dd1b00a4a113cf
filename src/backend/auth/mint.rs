//! Generates all random values of a request: ids, API keys, refresh tokens, session ids.
//!
//! # Why
//! A client that did not receive our answer sends the request again, with the same idempotency key and perhaps to
//! another node. The first answer may have contained a secret. Secrets are stored only as hashes, so no node can read
//! the secret from the rows. Therefore a request with such a key uses a stream that is derived from the cluster's mint
//! key and the request's name. Every node generates the same ids and secrets, and the log decides which of the equal
//! commands was first. A request without a key uses the system's randomness.
//!
//! The stream does not depend on the request's body. `apply` refuses the same key with another body, by fingerprint,
//! before any generated value is returned. After the cluster has forgotten a key, its next use generates the same
//! values again: so `apply` refuses an id that exists, and never revives one.

use std::fmt;

use aws_lc_rs::hkdf::{HKDF_SHA256, Prk};
use aws_lc_rs::{hkdf, hmac};
use uuid::Uuid;

use super::client_key::{self, ClientKey, RECOVERY_PREFIX, SUBJECT_KEY_PREFIX};
use super::token::{self, API_KEY_PREFIX, CLIENT_SECRET_PREFIX, REFRESH_TOKEN_PREFIX};
use crate::domain::factor::TotpSecret;
use crate::secret::Secret;

/// The cluster's key for repeatable values. It is the same on every node, and as secret as all values derived from it.
#[derive(Clone, Debug)]
pub struct MintKey(Secret<[u8; 32]>);

impl MintKey {
    /// Wraps 32 random bytes.
    pub fn new(key: Secret<[u8; 32]>) -> Self {
        Self(key)
    }

    /// Generates a new key, for a new cluster.
    pub fn random() -> Result<Self, NoRandomness> {
        let mut key = [0; 32];
        aws_lc_rs::rand::fill(&mut key).map_err(|_| NoRandomness)?;
        Ok(Self(Secret::new(key)))
    }

    /// A fingerprint that replaces a text which must not be shown. The same text of an account has the same fingerprint
    /// on all nodes, and the text cannot be found without this key.
    pub fn fingerprint(&self, account: &str, text: &str) -> [u8; 16] {
        let mut context = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA256, self.0.expose()));
        context.update(b"conclave fingerprint 1");
        for part in [account, text] {
            context.update(&(part.len() as u64).to_be_bytes());
            context.update(part.as_bytes());
        }
        let mut half = [0; 16];
        for (to, from) in half.iter_mut().zip(context.sign().as_ref()) {
            *to = *from;
        }
        half
    }

    /// The 32 bytes, to be sealed and stored.
    pub fn expose(&self) -> &[u8; 32] {
        self.0.expose()
    }
}

/// Identifies one request of one caller. Requests that differ in any of these fields get different values.
#[derive(Clone, Copy, Debug)]
pub struct RequestName<'r> {
    /// The account of the request.
    pub account: &'r str,
    /// The caller: an authenticated principal, or a substitute for an unknown caller. Never empty for a principal.
    pub principal: &'r str,
    /// The client's `Idempotency-Key`.
    pub key: &'r str,
    /// Method and route pattern, for instance `POST /v1/accounts/{account}/users`.
    pub route: &'r str,
}

/// The source of randomness failed. Answer 503 and change nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the random number generator failed")]
pub struct NoRandomness;

/// The format of an API key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ApiKeyForm {
    /// `cak_`, 190 random bits and a checksum: secret scanners find it, and typing errors are detected at once.
    Prefixed,
    /// A version 4 UUID (122 random bits), for clients that expect one.
    Uuid4,
}

/// Generates values for one request. Never use it for two, because repeatable values depend on their order.
pub struct Mint {
    source: Source,
    draws: u32,
}

enum Source {
    System,
    Repeatable(Prk),
}

impl Mint {
    /// Uses the system's randomness.
    pub fn random() -> Self {
        Self { source: Source::System, draws: 0 }
    }

    /// Generates the same values for the same key and name, on any node.
    pub fn repeatable(key: &MintKey, name: &RequestName<'_>) -> Self {
        let mut context = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA256, key.0.expose()));
        context.update(b"conclave mint 1");
        for part in [name.account, name.principal, name.key, name.route] {
            // The lengths distinguish ("a", "bc") from ("ab", "c").
            context.update(&(part.len() as u64).to_be_bytes());
            context.update(part.as_bytes());
        }
        let prk = Prk::new_less_safe(HKDF_SHA256, context.sign().as_ref());
        Self { source: Source::Repeatable(prk), draws: 0 }
    }

    /// Generates a version 4 UUID. Not a secret.
    pub fn uuid(&mut self) -> Result<Uuid, NoRandomness> {
        let bytes = self.draw("uuid")?;
        Ok(uuid::Builder::from_random_bytes(bytes).into_uuid())
    }

    /// Generates an account id: 12 digits, the first not zero, so that it survives a conversion to a number. `apply`
    /// decides whether it is free; if not, generate another one.
    pub fn account_id(&mut self) -> Result<String, NoRandomness> {
        const COUNT: u64 = 900_000_000_000;
        loop {
            let number = u64::from_be_bytes(self.draw("account id")?);
            // The last, incomplete block of numbers would make low ids more likely.
            if number < u64::MAX / COUNT * COUNT {
                return Ok((100_000_000_000 + number % COUNT).to_string());
            }
        }
    }

    /// Generates an API key. Show it once, and store its [`super::token::SecretHash`].
    pub fn api_key(&mut self, form: ApiKeyForm) -> Result<Secret<String>, NoRandomness> {
        match form {
            ApiKeyForm::Prefixed => self.prefixed("api key", API_KEY_PREFIX),
            ApiKeyForm::Uuid4 => {
                let bytes = self.draw("api key uuid")?;
                Ok(Secret::new(uuid::Builder::from_random_bytes(bytes).into_uuid().hyphenated().to_string()))
            }
        }
    }

    /// Generates a refresh token: `crt_`, 190 random bits and a checksum. Store its [`super::token::SecretHash`].
    pub fn refresh_token(&mut self) -> Result<Secret<String>, NoRandomness> {
        self.prefixed("refresh token", REFRESH_TOKEN_PREFIX)
    }

    /// Generates the next refresh token after this one. It begins with the same characters, which identify its session.
    pub fn successor(&mut self, token: &str) -> Result<Secret<String>, NoRandomness> {
        // An invalid refresh token has no successor, so any new token will do.
        let Some(family) = token::family_of(token) else { return self.refresh_token() };
        Ok(token::with_checksum(family, &self.body("successor", token::BODY_CHARS - token::FAMILY_CHARS)?))
    }

    /// Generates a key for a client that is to own an account.
    pub fn client_key(&mut self) -> Result<ClientKey, NoRandomness> {
        let bytes = self.draw("client key")?;
        Ok(ClientKey::new(uuid::Builder::from_random_bytes(bytes).into_uuid()))
    }

    /// Generates the key of a user: `rak_` and 256 random bits. Store its [`super::token::SecretHash`].
    pub fn subject_key(&mut self) -> Result<Secret<String>, NoRandomness> {
        let body = self.body("subject key", client_key::BODY_CHARS)?;
        Ok(Secret::new([SUBJECT_KEY_PREFIX, body.expose()].concat()))
    }

    /// Generates the secret that replaces a lost client key: `rrk_` and 256 random bits. Store its [`super::token::SecretHash`].
    pub fn recovery_secret(&mut self) -> Result<Secret<String>, NoRandomness> {
        let body = self.body("recovery secret", client_key::BODY_CHARS)?;
        Ok(Secret::new([RECOVERY_PREFIX, body.expose()].concat()))
    }

    /// Generates the secret of an application: 190 random bits. Store its [`super::token::SecretHash`].
    pub fn client_secret(&mut self) -> Result<Secret<String>, NoRandomness> {
        self.prefixed("client secret", CLIENT_SECRET_PREFIX)
    }

    /// Generates an app password: 190 random bits. Store its [`super::token::SecretHash`].
    pub fn app_password(&mut self) -> Result<Secret<String>, NoRandomness> {
        self.prefixed("app password", token::APP_PASSWORD_PREFIX)
    }

    /// Generates a tenant creation token: 190 random bits. Store its [`super::token::SecretHash`].
    pub fn tenant_token(&mut self) -> Result<Secret<String>, NoRandomness> {
        self.prefixed("tenant token", token::TENANT_TOKEN_PREFIX)
    }

    /// Generates the secret in the cookie of a remembered device: 256 random bits. Store its [`super::token::SecretHash`].
    pub fn device_secret(&mut self) -> Result<Secret<String>, NoRandomness> {
        self.body("device secret", client_key::BODY_CHARS)
    }

    /// Generates the secret of an authenticator app: 160 random bits (RFC 4226, section 4).
    pub fn totp_secret(&mut self) -> Result<TotpSecret, NoRandomness> {
        Ok(TotpSecret::new(self.draw("totp secret")?))
    }

    /// Generates the secret that signs the events of a webhook.
    pub fn webhook_secret(&mut self) -> Result<Secret<[u8; 32]>, NoRandomness> {
        Ok(Secret::new(self.draw("webhook secret")?))
    }

    /// Generates the id of a session. Not a secret: tokens and lists contain it.
    pub fn session_id(&mut self) -> Result<Uuid, NoRandomness> {
        let bytes = self.draw("session")?;
        Ok(uuid::Builder::from_random_bytes(bytes).into_uuid())
    }

    /// Generates the id of a token (`jti`). Not a secret.
    pub fn jti(&mut self) -> Result<Uuid, NoRandomness> {
        let bytes = self.draw("jti")?;
        Ok(uuid::Builder::from_random_bytes(bytes).into_uuid())
    }

    fn prefixed(
        &mut self,
        label: &'static str,
        prefix: &'static str,
    ) -> Result<Secret<String>, NoRandomness> {
        Ok(token::with_checksum(prefix, &self.body(label, token::BODY_CHARS)?))
    }

    fn body(&mut self, label: &'static str, length: usize) -> Result<Secret<String>, NoRandomness> {
        let mut body = Secret::new(String::with_capacity(length));
        while body.expose().len() < length {
            let bytes: Secret<[u8; 64]> = Secret::new(self.draw(label)?);
            body = token::extend_base62(&body, length, bytes.expose());
        }
        Ok(body)
    }

    fn draw<const N: usize>(&mut self, label: &'static str) -> Result<[u8; N], NoRandomness> {
        let mut out = [0; N];
        match &self.source {
            Source::System => aws_lc_rs::rand::fill(&mut out).map_err(|_| NoRandomness)?,
            Source::Repeatable(prk) => {
                let counter = self.draws.to_be_bytes();
                let info = [label.as_bytes(), &[0], &counter];
                prk.expand(&info, Length(N)).and_then(|okm| okm.fill(&mut out)).map_err(|_| NoRandomness)?;
            }
        }
        self.draws += 1;
        Ok(out)
    }
}

impl fmt::Debug for Mint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Mint").field("draws", &self.draws).finish_non_exhaustive()
    }
}

struct Length(usize);

impl hkdf::KeyType for Length {
    fn len(&self) -> usize {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::auth::token::{parse_api_key, parse_refresh_token};
    use crate::auth::totp;

    const NAME: RequestName<'_> =
        RequestName { account: "123456789012", principal: "root", key: "k-1", route: "POST /v1/users" };

    fn key(byte: u8) -> MintKey {
        MintKey::new(Secret::new([byte; 32]))
    }

    fn everything(mut mint: Mint) -> [String; 12] {
        [
            mint.uuid().unwrap().to_string(),
            mint.uuid().unwrap().to_string(),
            mint.account_id().unwrap(),
            mint.api_key(ApiKeyForm::Prefixed).unwrap().expose().clone(),
            mint.api_key(ApiKeyForm::Uuid4).unwrap().expose().clone(),
            mint.refresh_token().unwrap().expose().clone(),
            mint.session_id().unwrap().to_string(),
            mint.jti().unwrap().to_string(),
            mint.client_key().unwrap().text().expose().clone(),
            mint.subject_key().unwrap().expose().clone(),
            mint.recovery_secret().unwrap().expose().clone(),
            mint.successor("crt_000000000000000000000000000000004QNl66").unwrap().expose().clone(),
        ]
    }

    #[test]
    fn a_retry_mints_the_same_and_anything_else_does_not() {
        let first = everything(Mint::repeatable(&key(1), &NAME));
        assert_eq!(first, everything(Mint::repeatable(&key(1), &NAME)));
        let others = [
            everything(Mint::repeatable(&key(2), &NAME)),
            everything(Mint::repeatable(&key(1), &RequestName { account: "123456789013", ..NAME })),
            everything(Mint::repeatable(&key(1), &RequestName { principal: "r", key: "ootk-1", ..NAME })),
            everything(Mint::repeatable(&key(1), &RequestName { key: "k-2", ..NAME })),
            everything(Mint::repeatable(&key(1), &RequestName { route: "POST /v1/roles", ..NAME })),
            everything(Mint::random()),
            everything(Mint::random()),
        ];
        let mut seen: BTreeSet<String> = first.into_iter().collect();
        for other in others {
            for value in other {
                assert!(seen.insert(value), "drawn twice");
            }
        }
    }

    /// The values for a repeated request must not change with a new version of the program. Otherwise a request that
    /// the old version answered would get a wrong secret when it is repeated.
    #[test]
    fn the_stream_is_the_same_in_every_version() {
        let minted = everything(Mint::repeatable(&key(1), &NAME));
        assert_eq!(minted.each_ref().map(String::as_str), GOLDEN);
        let secret = Mint::repeatable(&key(1), &NAME).totp_secret().unwrap();
        assert_eq!(totp::shown(&secret).expose(), "LSFT RSLG R2CJ QZ5F FVYG KTKB NKPX QRLQ");
    }

    const GOLDEN: [&str; 12] = [
        "3e4f4d7b-b904-4f1d-ac4e-6fdfd7f3baea",
        "656348db-c763-4b85-aba8-649f7889811b",
        "904406696527",
        "cak_osd2YerWiXgQNVCrrSKq9aRTrWpG9ALE0qDT5y",
        "c0f76d54-0f7a-4c95-ac38-beea907fbd4a",
        "crt_z5SGyryxu3YmfgaoJ56p8CewoIceHxdh14U2lU",
        "d0694add-a5f5-4378-8aad-bf7c01d7f6d8",
        "9ff7f92c-8657-41e6-9c6b-3b8ec4db8581",
        "71d3ae0b-0cef-4283-8e11-c16926e7315d",
        "rak_ncDl76rYd0umnUhGtbdMoH7rBOT600GHsSHGC2ZTAgL",
        "rrk_1hpebPwRnV9oZoHPMUjGbbzejr0J7ymEuSexsI1h7kJ",
        "crt_0000000000vVkDHvJkJD148Et2fVLzYp2Q9a6b",
    ];

    #[test]
    fn a_key_that_was_stored_mints_as_before() {
        let stored = MintKey::new(Secret::new(*key(7).expose()));
        assert_eq!(
            everything(Mint::repeatable(&stored, &NAME)),
            everything(Mint::repeatable(&key(7), &NAME))
        );
    }

    #[test]
    fn a_fingerprint_is_of_one_text_in_one_account() {
        let of = |byte, account, text| key(byte).fingerprint(account, text);
        let first = of(1, "123456789012", "john");
        assert_eq!(first, of(1, "123456789012", "john"));
        let others = [
            of(2, "123456789012", "john"),
            of(1, "123456789013", "john"),
            of(1, "123456789012", "joh"),
            of(1, "12345678901", "2john"),
        ];
        assert!(others.iter().all(|other| *other != first));
    }

    #[test]
    fn what_is_minted_has_its_form() {
        let mut mint = Mint::random();
        for _ in 0..1000 {
            let id = mint.uuid().unwrap();
            assert_eq!((id.get_version_num(), id.get_variant()), (4, uuid::Variant::RFC4122));
            let account = mint.account_id().unwrap();
            assert!(account.len() == 12 && account.bytes().all(|b| b.is_ascii_digit()), "{account}");
            assert_ne!(account.as_bytes()[0], b'0');
            let key = mint.api_key(ApiKeyForm::Prefixed).unwrap();
            assert_eq!(parse_api_key(key.expose()), Some(ApiKeyForm::Prefixed));
            let key = mint.api_key(ApiKeyForm::Uuid4).unwrap();
            assert_eq!(parse_api_key(key.expose()), Some(ApiKeyForm::Uuid4));
            let refresh = mint.refresh_token().unwrap();
            assert!(parse_refresh_token(refresh.expose()));
            assert_ne!(token::hash(refresh.expose()), token::hash(key.expose()));
        }
    }

    /// Each position of a token has each of the 62 characters about equally often. With 20,000 values a uniform
    /// position has 323 of each, with a deviation of 18; the bound is six deviations, on a fixed stream.
    #[test]
    fn every_character_is_as_likely_in_every_place() {
        let mut mint = Mint::repeatable(&key(9), &NAME);
        let mut counts = vec![[0u32; 128]; token::BODY_CHARS];
        for _ in 0..20_000 {
            let key = mint.api_key(ApiKeyForm::Prefixed).unwrap();
            let body = &key.expose().as_bytes()[API_KEY_PREFIX.len()..][..token::BODY_CHARS];
            for (place, byte) in body.iter().enumerate() {
                counts[place][usize::from(*byte)] += 1;
            }
        }
        for (place, count) in counts.iter().enumerate() {
            let used: Vec<u32> = count.iter().copied().filter(|n| *n > 0).collect();
            assert_eq!(used.len(), 62, "place {place}");
            assert!(used.iter().all(|n| (213..=433).contains(n)), "place {place}: {used:?}");
        }
    }
}
