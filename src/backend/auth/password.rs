//! A password as a user sends it.

use icu_normalizer::ComposingNormalizerBorrowed;

use crate::secret::Secret;

/// A password within the limits. It is wiped when dropped and never printed.
///
/// It is not trimmed or cut, and its case is kept. Keyboards encode the same letter in several ways, so it is hashed in
/// its normalized form (NFKC). Hashes from before this rule, or from another system, are of the text as it was typed:
/// that text is kept for a second check.
///
/// The limits here protect the server. The minimum length is a rule of the account. It is checked when a password is
/// set, not when a user signs in.
#[derive(Clone, Debug)]
pub struct Password {
    text: Secret<String>,
    /// The text as it was typed, if it differs.
    typed: Option<Secret<String>>,
}

/// Why a text is not a valid password. Does not quote the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PasswordError {
    /// The text is empty.
    #[error("the password is empty")]
    Empty,
    /// More than [`Password::MAX_BYTES`] bytes or [`Password::MAX_CHARS`] characters.
    #[error(
        "the password is longer than {} characters or {} bytes",
        Password::MAX_CHARS,
        Password::MAX_BYTES
    )]
    TooLong,
}

impl Password {
    /// The maximum length in bytes of UTF-8.
    pub const MAX_BYTES: usize = 512;
    /// The maximum length in characters (Unicode code points).
    pub const MAX_CHARS: usize = 128;

    /// Checks the length of a password. The cost does not grow with the length of a text that is too long.
    ///
    /// # Errors
    /// When the text is empty or too long.
    pub fn parse(text: impl Into<Secret<String>>) -> Result<Self, PasswordError> {
        let text = text.into();
        let bytes = text.expose().len();
        if bytes == 0 {
            return Err(PasswordError::Empty);
        }
        if bytes > Self::MAX_BYTES || text.expose().chars().count() > Self::MAX_CHARS {
            return Err(PasswordError::TooLong);
        }
        let nfkc = ComposingNormalizerBorrowed::new_nfkc();
        if text.expose().is_ascii() || nfkc.is_normalized(text.expose()) {
            return Ok(Self { text, typed: None });
        }
        Ok(Self { text: Secret::new(nfkc.normalize(text.expose()).into_owned()), typed: Some(text) })
    }

    /// The password as it was typed, if it differs from the text that is hashed.
    pub fn as_typed(&self) -> Option<Self> {
        self.typed.clone().map(|text| Self { text, typed: None })
    }

    /// Its length in characters (Unicode code points), for rules about length.
    pub fn chars(&self) -> usize {
        self.text.expose().chars().count()
    }

    /// The text, for hashing and for comparison with a list of common passwords.
    pub fn expose(&self) -> &str {
        self.text.expose()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Password, PasswordError> {
        Password::parse(text.to_owned())
    }

    #[test]
    fn limits_are_in_characters_and_in_bytes() {
        assert_eq!(parse("").err(), Some(PasswordError::Empty));
        assert!(parse("x").is_ok());
        assert!(parse(&"x".repeat(128)).is_ok());
        assert_eq!(parse(&"x".repeat(129)).err(), Some(PasswordError::TooLong));
        assert!(parse(&"é".repeat(128)).is_ok(), "256 bytes");
        assert!(parse(&"🔑".repeat(128)).is_ok(), "512 bytes");
        assert_eq!(parse(&"🔑".repeat(129)).err(), Some(PasswordError::TooLong));
        assert_eq!(parse(&"e\u{301}".repeat(65)).err(), Some(PasswordError::TooLong), "marks count too");
        assert_eq!(parse(&"x".repeat(1 << 20)).err(), Some(PasswordError::TooLong));
    }

    #[test]
    fn nothing_is_trimmed_or_shown() {
        let password = parse(" Tr\u{0}im\tme \n").unwrap();
        assert_eq!(password.expose(), " Tr\u{0}im\tme \n");
        assert!(!format!("{password:?}").contains("im"));
    }

    #[test]
    fn one_password_is_one_text_on_every_keyboard() {
        let (composed, decomposed) = (parse("Gr\u{f6}\u{df}e").unwrap(), parse("Gro\u{308}\u{df}e").unwrap());
        assert_eq!(composed.expose(), decomposed.expose());
        assert!(composed.as_typed().is_none());
        assert_eq!(decomposed.as_typed().unwrap().expose(), "Gro\u{308}\u{df}e");
        assert_eq!(parse("\u{ff21}\u{ff11}").unwrap().expose(), "A1", "full width");
    }
}
