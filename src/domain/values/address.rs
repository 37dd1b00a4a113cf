//! Normalizes e-mail addresses, so that equivalent spellings are one address.
//!
//! The same letter can have several encodings (`é`, or `e` and a combining accent), and a host name can be Unicode or
//! `xn--…`. A new address is stored in its normalized spelling. Addresses that were stored before normalization was
//! introduced keep theirs, so a lookup tries all spellings that an address may have.
//!
//! # Why never inside `apply`
//! The Unicode tables grow with each version, and nodes of two releases must decide alike. So addresses are normalized
//! before a command is proposed, and `apply` only compares texts.

use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};

use crate::{Email, level};

/// Whether two addresses are the same one: case does not count, as in the index of logins. Below [`level::ADDRESSES`] it does,
/// because older nodes compare exactly.
pub fn is_same(level: u32, one: Option<&Email>, other: Option<&Email>) -> bool {
    one == other || (level >= level::ADDRESSES && one.map(Email::folded) == other.map(Email::folded))
}

/// Whether a character is invisible or changes the direction of the text: categories and properties `Cf` and
/// `Default_Ignorable_Code_Point` of Unicode 16.
pub const fn is_invisible(c: char) -> bool {
    matches!(c,
        '\u{ad}' | '\u{34f}' | '\u{600}'..='\u{605}' | '\u{61c}' | '\u{6dd}' | '\u{70f}' | '\u{890}'..='\u{891}'
        | '\u{8e2}' | '\u{115f}'..='\u{1160}' | '\u{17b4}'..='\u{17b5}' | '\u{180b}'..='\u{180f}'
        | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{3164}'
        | '\u{fe00}'..='\u{fe0f}' | '\u{feff}' | '\u{ffa0}' | '\u{fff0}'..='\u{fffb}' | '\u{110bd}' | '\u{110cd}'
        | '\u{13430}'..='\u{1343f}' | '\u{1bca0}'..='\u{1bca3}' | '\u{1d173}'..='\u{1d17a}' | '\u{e0000}'..='\u{e0fff}'
    )
}

/// Whether a name has invisible characters that its spelling does not need. Persian and the scripts of India need joiners between
/// letters. Next to an ASCII letter, a joiner would only let two names look the same.
pub(crate) fn hides_characters(name: &str) -> bool {
    let letters: Vec<char> = name.chars().collect();
    let joins = |at: Option<usize>| {
        at.and_then(|at| letters.get(at))
            .is_some_and(|c| !c.is_ascii() && !c.is_whitespace() && !is_invisible(*c))
    };
    letters.iter().enumerate().any(|(at, c)| match c {
        '\u{200c}' | '\u{200d}' => !joins(at.checked_sub(1)) || !joins(Some(at + 1)),
        other => is_invisible(*other),
    })
}

/// The text in composed form (NFC).
pub(crate) fn composed(text: &str) -> String {
    ComposingNormalizerBorrowed::new_nfc().normalize(text).into_owned()
}

/// The address with its local part composed (NFC) and its host in ASCII; `None` if the host has no ASCII form.
pub(crate) fn shared_spelling(address: &str) -> Option<String> {
    let (name, host) = address.split_once('@')?;
    let host = if host.is_ascii() { host.to_owned() } else { idna::domain_to_ascii(host).ok()? };
    let name = composed(name);
    let small = name.to_lowercase();
    // Some letters have a composed form only in lower case. Without this step, their capitals would be another address.
    let shared = composed(&small);
    let name = if shared == small { name } else { shared };
    Some(format!("{name}@{host}"))
}

/// An email address or a domain as people write it, with the host in Unicode. Any other text stays as it is.
pub fn readable(address: &str) -> String {
    let (name, host) = address.split_at(address.rfind('@').map_or(0, |at| at + 1));
    let (unicode, converted) = idna::domain_to_unicode(host);
    // A form may send the text back, and it must still be the same address.
    let is_same = converted.is_ok() && idna::domain_to_ascii(&unicode).is_ok_and(|ascii| ascii == host);
    format!("{name}{}", if is_same { &unicode } else { host })
}

/// Whether the address has other spellings, apart from upper and lower case.
pub(crate) fn has_spellings(address: &str) -> bool {
    !address.is_ascii()
        || address.to_ascii_lowercase().split(['@', '.']).any(|label| label.starts_with("xn--"))
}

/// The keys under which a login may be stored, without duplicates: first as it is written, then normalized, then other
/// spellings. Only for lookups: new addresses are stored normalized.
pub(crate) fn keys_of(login: &str) -> Vec<String> {
    let mut keys = vec![login.to_lowercase()];
    let Some((name, host)) = login.split_once('@') else { return keys };
    if !has_spellings(login) {
        return keys;
    }
    let (nfc, nfd) = (ComposingNormalizerBorrowed::new_nfc(), DecomposingNormalizerBorrowed::new_nfd());
    let small = name.to_lowercase();
    let (readable, _) = idna::domain_to_unicode(host);
    let ascii = idna::domain_to_ascii(host).unwrap_or_else(|_| host.to_owned());
    for host in [ascii, nfc.normalize(&readable).into_owned(), nfd.normalize(&readable).into_owned()] {
        for name in [nfc.normalize(name), nfc.normalize(&small), nfd.normalize(name)] {
            let key = format!("{name}@{host}").to_lowercase();
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
    }
    keys
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_address_has_one_spelling_however_it_is_typed() {
        for (typed, stored) in [
            ("Ann@Example.com", "Ann@Example.com"),
            ("jose\u{301}@x", "jos\u{e9}@x"),
            ("\u{3aa}\u{301}@x", "\u{390}@x"),
            ("a@B\u{fc}cher.example", "a@xn--bcher-kva.example"),
            ("a@bu\u{308}cher.example", "a@xn--bcher-kva.example"),
            ("a@xn--bcher-kva.example", "a@xn--bcher-kva.example"),
        ] {
            assert_eq!(Email::parse(typed).unwrap().as_str(), stored);
        }
        for hidden in ["a\u{200b}@x", "a\u{202e}b@x", "a@x\u{feff}", "a\u{ad}@x", "\u{2066}a@x"] {
            assert!(Email::parse(hidden).unwrap_err().to_string().contains("invisible"), "{hidden:?}");
            assert!(Email::stored(hidden).is_ok(), "what is stored still opens");
        }
    }

    #[test]
    fn names_may_have_joiners_between_letters() {
        for (name, is_valid) in [
            ("کتاب\u{200c}خانه", true),
            ("क्\u{200d}ष", true),
            ("\u{200c}کتاب", false),
            ("کتاب\u{200c}", false),
            ("کتاب\u{200c} خانه", false),
            ("کتاب\u{200c}\u{200c}خانه", false),
            ("کتاب\u{200b}خانه", false),
            ("ad\u{200c}min", false),
        ] {
            assert_eq!(crate::group::parse_name(name).is_ok(), is_valid, "{name:?}");
            assert_eq!(crate::openid::client::parse_name(name).is_ok(), is_valid, "{name:?}");
            // Nodes of the last release decode names by this rule.
            assert!(crate::Label::parse(name).is_ok());
        }
    }

    #[test]
    fn people_read_the_host_in_unicode() {
        assert_eq!(readable("Ann@xn--bcher-kva.example"), "Ann@b\u{fc}cher.example");
        assert_eq!(readable("xn--bcher-kva.example"), "b\u{fc}cher.example");
        for same in
            ["Ann@Example.com", "Ann.Lee", "a@xn--.example", "a@xn--a.example", "a@b\u{fc}cher.example", ""]
        {
            assert_eq!(readable(same), same);
        }
    }

    #[test]
    fn an_address_that_was_stored_in_another_spelling_is_looked_for() {
        let spellings = [
            "jos\u{e9}@b\u{fc}cher.example",
            "JOSE\u{301}@bu\u{308}cher.example",
            "jos\u{e9}@xn--bcher-kva.example",
        ];
        for typed in spellings {
            for stored in spellings {
                assert!(keys_of(typed).contains(&stored.to_lowercase()), "{typed} {stored}");
            }
        }
        assert!(keys_of("\u{3aa}\u{301}@x").contains(&"\u{390}@x".to_owned()));
        assert_eq!(keys_of("Ann@x"), ["ann@x"]);
        assert_eq!(keys_of("a\u{200b}@x")[0], "a\u{200b}@x");
    }
}
