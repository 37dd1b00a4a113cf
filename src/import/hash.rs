//! Recognizes the password hashes of other systems, and converts them to the forms that are stored.
//!
//! Each stored form is a text whose beginning names it, and [`enum@Hash`] has its parts. Nothing here computes a password
//! hash: the server does that, on the threads of its hasher.
//!
//! # Why the cost is limited
//! A stored hash decides how much time and memory each sign-in attempt takes, and anybody can open an account and import
//! one. The limits in [`limits`] allow about a second and 256 MiB.
//!
//! # Why fast digests are not stored
//! A copy of the database would give away most passwords behind SHA-1 or MD5. So they become a [`Password::Digest`], which
//! the server stores only inside an Argon2id hash.

mod cost;
mod digest;
pub(crate) mod encoding;
mod firebase;
mod source;
mod stored;
#[cfg(test)]
mod tests;

use sha2::{Digest as _, Sha256};

use crate::{HashKey, Options, Password, Position, Problem, Secret};
pub use cost::{Cost, limits};
pub use digest::DigestKind;
pub use firebase::FirebaseConfig;
pub use stored::{Argon2, Argon2Kind, BcryptInput, Hash, Prf, Scrypt};

/// Why a password cannot be imported. It never quotes the password or the hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unsupported {
    #[error("{0} hashes are not supported")]
    Algorithm(&'static str),
    #[error("the {0} hash is damaged or incomplete")]
    Malformed(&'static str),
    #[error("the {0} hash requires more time or memory than a sign-in may use")]
    TooExpensive(&'static str),
    #[error("the password hash has an unknown format")]
    Unknown,
    #[error("the password is not a known hash, and plain text is accepted only with --plain-passwords")]
    Plain,
    #[error("the password is empty or longer than 128 characters")]
    Length,
    #[error("the password is a placeholder for a variable")]
    Placeholder,
    #[error("the file has only a mask or a lock mark in place of the password")]
    Masked,
    #[error("the password hash is marked as locked")]
    Locked,
}

impl Unsupported {
    /// The line of the report for a user who is imported without a password.
    pub fn problem(self, position: Position, login: &str) -> Problem {
        let detail = format!("The user is imported without a password: {self}.");
        Problem { position, code: "hash_not_supported", login: login.to_owned(), detail, is_skipped: false }
    }
}

/// Reads a hash in any form that names its algorithm. Other text is a plain-text password, if the options allow those.
///
/// If the hash requires a key, [`key_of`] returns it.
pub fn parse(text: &str, options: &Options) -> Result<Password, Unsupported> {
    reject_marks(text)?;

    match source::recognize(text.trim(), options) {
        Some(result) => result,
        None if source::looks_hashed(text.trim()) => Err(Unsupported::Unknown),
        None => plain(text, options),
    }
}

/// As [`parse`], for a field that never holds plain text. There, 13 letters are a DES hash and not a password.
pub fn parse_hash(text: &str, options: &Options) -> Result<Password, Unsupported> {
    reject_marks(text)?;
    source::recognize(text.trim(), options).unwrap_or_else(|| Err(source::unknown_crypt(text.trim())))
}

/// A password that the source stores as plain text.
pub fn plain(text: &str, options: &Options) -> Result<Password, Unsupported> {
    reject_marks(text)?;
    if !options.plain_passwords {
        return Err(Unsupported::Plain);
    }
    if text.is_empty() || text.chars().count() > MAX_PLAIN_CHARS {
        return Err(Unsupported::Length);
    }
    Ok(Password::Plain(text.to_owned().into()))
}

/// Whether a text only hides a password, as `****` does, or says that none works, as `*` and `!` do.
pub fn is_mask(text: &str) -> bool {
    const SIGNS: &str = "*!xX#?.-_ •●·∙…＊";
    const WORDS: &str =
        "lk np locked disabled nologin nopassword hidden masked redacted removed filtered encrypted";

    let text = text.trim();
    let after_scheme = text.strip_prefix('{').and_then(|rest| rest.split_once('}')).map(|(_, rest)| rest);
    let text = after_scheme.filter(|rest| !rest.is_empty()).unwrap_or(text);
    let word = text.trim_matches(|c| "*!<>[](){}_".contains(c)).replace([' ', '_', '-'], "");
    let is_unusable_in_django = text
        .strip_prefix('!')
        .is_some_and(|rest| rest.len() == 40 && rest.bytes().all(|byte| byte.is_ascii_alphanumeric()));

    (!text.is_empty() && text.chars().all(|c| SIGNS.contains(c)))
        || WORDS.split(' ').any(|known| known.eq_ignore_ascii_case(&word))
        || is_unusable_in_django
}

/// Every text passes here before it becomes a password: otherwise everybody who has seen the file could sign in with it.
fn reject_marks(text: &str) -> Result<(), Unsupported> {
    if is_mask(text) {
        return Err(Unsupported::Masked);
    }

    let text = text.trim();
    let unlocked = text.trim_start_matches("*LK*").trim_start_matches(['!', '*']);
    let is_locked_hash = unlocked.len() < text.len()
        && (source::looks_hashed(unlocked) || source::recognize(unlocked, &Options::default()).is_some());
    if is_locked_hash { Err(Unsupported::Locked) } else { Ok(()) }
}

/// A PBKDF2 hash from its parts.
pub fn pbkdf2(prf: Prf, iterations: u32, salt: &[u8], output: &[u8]) -> Result<Password, Unsupported> {
    Hash::Pbkdf2 { prf, iterations, salt: salt.to_vec(), output: Secret(output.to_vec()) }.into_password()
}

/// An Argon2 hash from its parts.
pub fn argon2(parts: Argon2) -> Result<Password, Unsupported> {
    Hash::Argon2(parts).into_password()
}

/// The pepper of the options. [`parse`] applies it to all plain bcrypt hashes.
pub fn pepper_key(options: &Options) -> Option<HashKey> {
    options.pepper.as_ref().filter(|pepper| !pepper.0.is_empty()).map(|pepper| key(&pepper.0))
}

/// The signer key that a `$fbscrypt$` hash of Supabase contains.
pub fn key_of(text: &str) -> Option<HashKey> {
    FirebaseConfig::of_supabase(text.trim()).map(|(config, ..)| config.key())
}

/// The name of a password's form for people, such as `bcrypt` or `PBKDF2-SHA256`.
pub fn form_name(password: &Password) -> &'static str {
    match password {
        Password::Hash(text) => Hash::parse(text.text()).map_or("unknown", |hash| hash.name()),
        Password::Digest { prefix, .. } => digest::parse_prefix(prefix).map_or("unknown", |it| it.0.name()),
        Password::Plain(_) => "plain text",
    }
}

/// Names a key by its content, so that the same file gives the same hashes again. The ID is short, because it is stored
/// in clear and should say little about the key.
fn key(bytes: &[u8]) -> HashKey {
    let digest = Sha256::new().chain_update(b"conclave hash key\0").chain_update(bytes).finalize();
    let id = digest.iter().take(4).fold(0_u32, |id, byte| (id << 8) | u32::from(*byte));
    HashKey { id: format!("{id:08x}"), key: Secret(bytes.to_vec()) }
}

/// The longest password that a sign-in accepts.
const MAX_PLAIN_CHARS: usize = 128;
