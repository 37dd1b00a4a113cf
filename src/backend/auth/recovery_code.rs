//! Recovery codes, for people who have lost their authenticator app.
//!
//! Each code is derived from the cluster's mint key, the user, the id of its set and its number. So no code is stored,
//! no backup reveals one, and any node can verify them.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::hmac;

use super::base32;
use super::mint::MintKey;
use crate::domain::{AccountId, FactorId, UserId};
use crate::secret::Secret;

/// A code has 60 bits.
const SYMBOLS: usize = 12;

/// Identifies a set of codes.
#[derive(Clone, Copy, Debug)]
pub struct CodeSet {
    pub account: AccountId,
    pub user: UserId,
    pub id: FactorId,
}

impl CodeSet {
    /// The code with this number as users see it: `3K7M-9QXT-2V5B`.
    pub fn shown(&self, key: &MintKey, number: u8) -> Secret<String> {
        base32::in_groups(self.code(key, number).expose(), '-')
    }

    /// Whether a code that [`read`] returned is the one with this number.
    pub fn is(&self, key: &MintKey, number: u8, typed: &Secret<String>) -> bool {
        let code = self.code(key, number);
        verify_slices_are_equal(code.expose().as_bytes(), typed.expose().as_bytes()).is_ok()
    }

    fn code(&self, key: &MintKey, number: u8) -> Secret<String> {
        let own = hmac::Key::new(hmac::HMAC_SHA256, key.expose());
        let own = hmac::sign(&own, b"conclave recovery codes 1");
        let mut context = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA256, own.as_ref()));
        // Each part has a fixed length.
        for part in
            [self.account.as_bytes(), self.user.uuid().as_bytes(), self.id.uuid().as_bytes(), &[number]]
        {
            context.update(part);
        }
        let mac = context.sign();
        let mut code = base32::encode(base32::CROCKFORD, mac.as_ref());
        code.truncate(SYMBOLS);
        Secret::new(code)
    }
}

/// Reads a code as users type it: in any case, with any spaces and hyphens, O as zero, I and L as one. `None` if the
/// text is not a code.
pub fn read(text: &str) -> Option<Secret<String>> {
    let typed = text.chars().filter(|symbol| !symbol.is_whitespace() && !is_hyphen(*symbol));
    let code = typed.map(symbol).collect::<Option<String>>().map(Secret::new)?;
    (code.expose().len() == SYMBOLS).then_some(code)
}

fn symbol(typed: char) -> Option<char> {
    let symbol = match typed.to_ascii_uppercase() {
        'O' => '0',
        'I' | 'L' => '1',
        other => other,
    };
    base32::CROCKFORD.iter().map(|byte| char::from(*byte)).find(|known| *known == symbol)
}

/// Text editors replace hyphens by these characters.
const fn is_hyphen(symbol: char) -> bool {
    matches!(symbol, '-' | '\u{2010}'..='\u{2015}' | '\u{2212}')
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use uuid::Uuid;

    use super::*;

    fn key(byte: u8) -> MintKey {
        MintKey::new(Secret::new([byte; 32]))
    }

    fn set() -> CodeSet {
        CodeSet {
            account: AccountId::parse("123456789012").unwrap(),
            user: UserId::new(Uuid::from_u128(1)),
            id: FactorId::new(Uuid::from_u128(2)),
        }
    }

    /// Users keep the codes for years: every version of the program must accept them.
    #[test]
    fn codes_are_the_same_in_every_version() {
        assert_eq!(set().shown(&key(1), 0).expose(), "H787-N2FV-NKGJ");
        assert_eq!(set().shown(&key(1), 9).expose(), "B5DT-75P3-EDFJ");
    }

    #[test]
    fn each_code_is_of_one_cluster_account_user_set_and_number() {
        let sets = [
            (1, set()),
            (2, set()),
            (1, CodeSet { account: AccountId::DEFAULT, ..set() }),
            (1, CodeSet { user: UserId::new(Uuid::from_u128(3)), ..set() }),
            (1, CodeSet { id: FactorId::new(Uuid::from_u128(3)), ..set() }),
        ];
        let mut seen = BTreeSet::new();
        for (byte, set) in sets {
            for number in 0..10 {
                let shown = set.shown(&key(byte), number);
                let typed = read(shown.expose()).unwrap();
                assert!(set.is(&key(byte), number, &typed) && !set.is(&key(byte), number + 1, &typed));
                assert!(seen.insert(shown.expose().clone()));
            }
        }
    }

    #[test]
    fn codes_are_read_as_people_type_them() {
        let typed = |text: &str| read(text).map(|code| code.expose().clone());
        for text in ["3K0M-91XT-1V5B", "3k0m91xt1v5b", " 3KoM 9iXT\u{2013}lV5B\n"] {
            assert_eq!(typed(text).as_deref(), Some("3K0M91XT1V5B"), "{text}");
        }
        for text in ["", "123456", "3K0M-91XT-1V5", "3K0M-91XT-1V5B-1", "3K0M-91XT-1V5U", "3K0M-91XT-1V5é"] {
            assert_eq!(typed(text), None, "{text}");
        }
    }
}
