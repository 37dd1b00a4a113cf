//! The token in the link of a mail, and the code that a user can type instead.
//!
//! Both are derived from the cluster's mint key and the name of the link. So neither is stored, no backup reveals them,
//! and any node can verify them. The rows say whether a link is still valid.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use uuid::Uuid;

use super::mint::MintKey;
use super::totp;
use crate::domain::mail::ItemId;
use crate::domain::mail::link::Purpose;
use crate::domain::{AccountId, UserId};
use crate::secret::Secret;

/// Identifies a link within its account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkName {
    pub purpose: Purpose,
    /// The user of the link; nil for an invitation and for a support address.
    pub user: UserId,
    pub link: ItemId,
}

/// The purposes of links: a sign-in has only a code.
const PURPOSES: [Purpose; 5] =
    [Purpose::NewPassword, Purpose::Address, Purpose::Undo, Purpose::Invitation, Purpose::Support];
/// Purpose, user and id.
const NAME_BYTES: usize = 1 + 16 + 10;
/// 144 bits: with the name a multiple of three bytes, so that a link has one spelling.
const MAC_BYTES: usize = 18;

impl LinkName {
    /// The token that proves access to the mail, ready for use in a URL.
    pub fn text(&self, key: &MintKey, account: AccountId) -> Secret<String> {
        let mut bytes = self.to_bytes();
        bytes.extend(self.mac(key, account, b"link").as_ref().iter().take(MAC_BYTES));
        Secret::new(URL_SAFE_NO_PAD.encode(bytes))
    }

    /// Six digits, for people who read the mail on another device. They can be guessed, so each wrong code counts as an
    /// attempt. A sign-in has eight digits, because anyone can have a code sent to any user.
    pub fn code(&self, key: &MintKey, account: AccountId) -> Secret<String> {
        let mac = self.mac(key, account, b"code");
        let number = mac.as_ref().iter().take(8).fold(0, |sum: u64, byte| sum << 8 | u64::from(*byte));
        Secret::new(if self.purpose == Purpose::SignIn {
            format!("{:08}", number % 100_000_000)
        } else {
            format!("{:06}", number % 1_000_000)
        })
    }

    /// Whether this is the code, in digits of any script, with or without spaces.
    pub fn has_code(&self, key: &MintKey, account: AccountId, typed: &str) -> bool {
        let Some(typed) = totp::digits(typed).map(Secret::new) else { return false };
        let right = self.code(key, account);
        verify_slices_are_equal(typed.expose().as_bytes(), right.expose().as_bytes()).is_ok()
    }

    /// Reads a token that [`LinkName::text`] created for this account. `None` for any other text.
    pub fn read(key: &MintKey, account: AccountId, text: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (named, mac) = bytes.split_at_checked(NAME_BYTES)?;
        let (purpose, rest) = named.split_first()?;
        let (user, link) = rest.split_first_chunk::<16>()?;
        let name = Self {
            purpose: PURPOSES.into_iter().find(|known| number(*known) == *purpose)?,
            user: UserId::new(Uuid::from_bytes(*user)),
            link: ItemId::from_bytes(link)?,
        };
        let right = name.mac(key, account, b"link");
        verify_slices_are_equal(right.as_ref().get(..MAC_BYTES)?, mac).is_ok().then_some(name)
    }

    fn to_bytes(self) -> Vec<u8> {
        let mut bytes = vec![number(self.purpose)];
        bytes.extend_from_slice(self.user.uuid().as_bytes());
        bytes.extend_from_slice(&self.link.to_bytes());
        bytes
    }

    fn mac(self, key: &MintKey, account: AccountId, of: &[u8]) -> hmac::Tag {
        let own = hmac::Key::new(hmac::HMAC_SHA256, key.expose());
        let own = hmac::sign(&own, b"conclave mail links 1");
        let mut context = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA256, own.as_ref()));
        // Each part has a fixed length.
        for part in [of, account.as_bytes(), &self.to_bytes()] {
            context.update(part);
        }
        context.sign()
    }
}

/// The numbers are in links: never change them.
const fn number(purpose: Purpose) -> u8 {
    match purpose {
        Purpose::NewPassword => 1,
        Purpose::Address => 2,
        Purpose::Undo => 3,
        Purpose::Invitation => 4,
        Purpose::SignIn => 5,
        Purpose::Support => 6,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn key(byte: u8) -> MintKey {
        MintKey::new(Secret::new([byte; 32]))
    }

    fn account() -> AccountId {
        AccountId::parse("123456789012").unwrap()
    }

    fn name() -> LinkName {
        LinkName {
            purpose: Purpose::NewPassword,
            user: UserId::new(Uuid::from_u128(1)),
            link: ItemId { revision: 1042, number: 7 },
        }
    }

    /// Links remain in mailboxes while nodes are upgraded.
    #[test]
    fn links_and_codes_are_the_same_in_every_version() {
        let text = "AQAAAAAAAAAAAAAAAAAAAAEAAAAAAAAEEgAHqHSPEKRs6y2FxsmSsNVf6fSn";
        assert_eq!(name().text(&key(1), account()).expose(), text);
        assert_eq!(name().code(&key(1), account()).expose(), "514603");
    }

    #[test]
    fn a_link_is_of_one_cluster_account_purpose_user_and_serial() {
        let mut seen = BTreeSet::new();
        let names = [
            name(),
            LinkName { user: UserId::new(Uuid::from_u128(2)), ..name() },
            LinkName { link: ItemId { revision: 1043, number: 7 }, ..name() },
            LinkName { link: ItemId { revision: 1042, number: 8 }, ..name() },
        ];
        let others = PURPOSES.into_iter().skip(1).map(|purpose| LinkName { purpose, ..name() });
        for name in names.into_iter().chain(others) {
            let text = name.text(&key(1), account());
            assert_eq!(LinkName::read(&key(1), account(), text.expose()), Some(name));
            assert_eq!(LinkName::read(&key(2), account(), text.expose()), None);
            assert_eq!(LinkName::read(&key(1), AccountId::DEFAULT, text.expose()), None);
            assert!(seen.insert(name.code(&key(1), account()).expose().clone()));
        }
        assert_eq!(seen.len(), 8);
    }

    #[test]
    fn a_code_is_typed_as_people_write_digits_and_has_more_of_them_for_a_sign_in() {
        for (purpose, digits) in [(Purpose::Address, 6), (Purpose::SignIn, 8)] {
            let name = LinkName { purpose, ..name() };
            let code = name.code(&key(1), account()).expose().clone();
            let (first, second) = code.split_at(3);
            assert_eq!(code.len(), digits);
            assert!(name.has_code(&key(1), account(), &format!(" {first} {second}")));
            let in_arabic = |digit: char| char::from_u32(u32::from(digit) - 0x30 + 0x660).unwrap();
            let arabic: String = code.chars().map(in_arabic).collect();
            assert!(name.has_code(&key(1), account(), &arabic), "{arabic}");
            for other in ["", first, &format!("{code}0"), &format!("{code}a")] {
                assert!(!name.has_code(&key(1), account(), other), "{other}");
            }
        }
        let name = LinkName { purpose: Purpose::SignIn, ..name() };
        let text = name.text(&key(1), account());
        assert_eq!(LinkName::read(&key(1), account(), text.expose()), None, "no link signs anybody in");
    }

    #[test]
    fn an_altered_link_is_none() {
        let text = name().text(&key(1), account());
        let bytes = URL_SAFE_NO_PAD.decode(text.expose()).unwrap();
        for bit in 0..bytes.len() * 8 {
            let mut altered = bytes.clone();
            altered[bit / 8] ^= 1 << (bit % 8);
            let altered = URL_SAFE_NO_PAD.encode(altered);
            assert_eq!(LinkName::read(&key(1), account(), &altered), None, "bit {bit}");
        }
        let longer = format!("{}AAAA", text.expose());
        for other in ["", "AQAA", &text.expose()[..56], &longer, "not base64!"] {
            assert_eq!(LinkName::read(&key(1), account(), other), None, "{other}");
        }
    }
}
