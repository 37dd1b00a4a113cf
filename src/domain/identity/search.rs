//! Searches names as people type them: every word must occur somewhere, in any order, whatever its case, accents and Unicode
//! form.
//!
//! `apply` never searches: the Unicode tables differ between releases.

use std::sync::LazyLock;

use icu_normalizer::DecomposingNormalizerBorrowed;
use icu_normalizer::properties::CanonicalCombiningClassMapBorrowed;

use crate::address::{is_invisible, shared_spelling};
use crate::user::User;
use crate::user::list::UserRef;

/// The words of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Search {
    /// Folded, the longest first: it rules out the most names.
    words: Vec<String>,
}

impl Search {
    /// Splits a text into words, also if it is copied from an email: `Lee, Ann <ann@example.com>`. An empty text matches
    /// everything.
    pub fn new(text: &str) -> Self {
        let mut folded = String::new();
        fold(text, &mut folded);
        let words = folded.split(|c: char| c.is_whitespace() || matches!(c, ',' | ';' | '<' | '>' | '"'));
        let mut words: Vec<String> = words.filter(|word| !word.is_empty()).map(str::to_owned).collect();
        if words.is_empty() && !text.trim().is_empty() {
            words.push(text.trim().to_owned());
        }
        words.sort_unstable_by(|a, b| b.len().cmp(&a.len()).then_with(|| a.cmp(b)));
        words.dedup();
        Self { words }
    }

    /// The folded words, the longest first.
    pub fn words(&self) -> &[String] {
        &self.words
    }

    /// Whether the text contains all words.
    pub fn matches(&self, text: &str) -> bool {
        let mut folded = String::with_capacity(text.len());
        fold(text, &mut folded);
        self.matches_folded(&folded)
    }

    /// Whether each word is in one of the user's names or in the email address.
    pub fn matches_user(&self, user: &User) -> bool {
        self.matches_user_or(user, "")
    }

    /// The same, but a word may also be in `text`.
    pub fn matches_user_or(&self, user: &User, text: &str) -> bool {
        let mut folded = String::with_capacity(128 + text.len());
        fold_user(&user.into(), &mut folded);
        fold(text, &mut folded);
        self.matches_folded(&folded)
    }

    /// Whether the text contains at least one word.
    pub fn matches_partly(&self, text: &str) -> bool {
        let mut folded = String::with_capacity(text.len());
        fold(text, &mut folded);
        self.words.iter().any(|word| folded.contains(word.as_str()))
    }

    fn matches_folded(&self, folded: &str) -> bool {
        self.words.iter().all(|word| folded.contains(word.as_str()))
    }
}

/// Appends the text in which a search looks for its words. It begins with the username and the email address, each
/// followed by a space. ASCII is only lowercased.
pub fn fold_user(user: &UserRef<'_>, into: &mut String) {
    let other_name = user.name.and_then(respell_host);
    let other_email = user.email.and_then(respell_host);

    // Some scripts write a full name without a space, and its two parts in either order.
    let names = user.first_name.zip(user.last_name);
    let unspaced = names.filter(|(first, last)| is_unspaced(first) && is_unspaced(last));
    let joined = unspaced.map(|(first, last)| format!("{last}{first} {first}{last}"));

    let texts = [
        user.name,
        user.email,
        other_name.as_deref(),
        other_email.as_deref(),
        user.first_name,
        user.last_name,
        joined.as_deref(),
    ];
    for text in texts.into_iter().flatten() {
        fold(text, into);
        into.push(' ');
    }
}

/// An address with its host in the other form, Unicode or `xn--…`, if it has two.
fn respell_host(login: &str) -> Option<String> {
    if login.is_ascii() && !login.contains("--") {
        return None;
    }
    let (name, host) = login.split_once('@')?;
    if !host.is_ascii() {
        return shared_spelling(login);
    }
    host.contains("--").then(|| format!("{name}@{}", idna::domain_to_unicode(host).0))
}

/// Whether the name has letters of Thai, Lao, Tibetan, Burmese, Khmer, Chinese, Japanese or Korean.
fn is_unspaced(name: &str) -> bool {
    name.chars().any(|c| {
        matches!(c, '\u{e00}'..='\u{109f}' | '\u{1100}'..='\u{11ff}' | '\u{1780}'..='\u{17ff}' | '\u{2e80}'..)
    })
}

/// The folded form of the first code points, which cover the alphabets of most languages. Folding each letter anew would make a
/// search of a million names take a second.
static FOLDED: LazyLock<Vec<Box<str>>> = LazyLock::new(|| {
    let folded = |c: char| {
        let mut text = String::new();
        fold_letter(c, &mut text);
        text.into_boxed_str()
    };
    ('\0'..'\u{2000}').map(folded).collect()
});

/// Appends the text in lower case, without accents and invisible characters.
fn fold(text: &str, into: &mut String) {
    if text.is_ascii() {
        let start = into.len();
        into.push_str(text);
        if let Some(added) = into.get_mut(start..) {
            added.make_ascii_lowercase();
        }
        return;
    }

    for c in text.chars() {
        if c.is_ascii() {
            into.push(c.to_ascii_lowercase());
        } else if let Some(folded) = FOLDED.get(c as usize) {
            into.push_str(folded);
        } else {
            fold_letter(c, into);
        }
    }
}

fn fold_letter(letter: char, into: &mut String) {
    let marks = CanonicalCombiningClassMapBorrowed::new();
    let parts = DecomposingNormalizerBorrowed::new_nfkd().normalize_iter([letter].into_iter());
    for c in parts.filter(|c| marks.get_u8(*c) == 0 && !is_invisible(*c)).flat_map(char::to_lowercase) {
        // Unicode does not decompose these letters, but people type them as the letters on the right.
        match c {
            'ß' => into.push_str("ss"),
            'æ' => into.push_str("ae"),
            'œ' => into.push_str("oe"),
            'þ' => into.push_str("th"),
            'ø' => into.push('o'),
            'ł' => into.push('l'),
            'đ' | 'ð' => into.push('d'),
            'ħ' => into.push('h'),
            'ı' => into.push('i'),
            'ς' => into.push('σ'),
            // Arabic and Persian keyboards have different code points for the same two letters.
            '\u{6cc}' | '\u{649}' => into.push('\u{64a}'),
            '\u{6a9}' => into.push('\u{643}'),
            '\u{2018}' | '\u{2019}' | '\u{2bc}' => into.push('\''),
            '\u{2010}'..='\u{2015}' => into.push('-'),
            other => into.push(other),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::user::UserStatus;
    use crate::{Email, Label, Timestamp, UserId, UserName};

    fn user(first: &str, last: &str, email: &str) -> User {
        User {
            id: UserId::new(uuid::Uuid::from_u128(u128::MAX)),
            is_root: false,
            name: None,
            email: Some(Email::parse(email).unwrap()),
            first_name: Some(Label::parse(first).unwrap()),
            last_name: Some(Label::parse(last).unwrap()),
            status: UserStatus::Active,
            epoch: 0,
            created_at: Timestamp(u64::MAX),
            updated_at: Timestamp(u64::MAX),
        }
    }

    #[test]
    fn case_accents_and_unicode_form_do_not_count() {
        for (one, other) in [
            ("José García", "jose garcia"),
            ("Jos\u{e9}", "JOSE\u{301}"),
            ("Weiß", "WEISS"),
            ("Łukasz Søren Đặng", "lukasz soren dang"),
            ("İpek Yıldız", "ipek YILDIZ"),
            ("Οδυσσέας", "ΟΔΥΣΣΕΑΣ"),
            ("Фёдор", "федор"),
            ("مُحَمَّد", "محمد"),
            ("علی\u{200c}رضا", "عليرضا"),
            ("ﾔﾏﾀﾞ", "ヤマダ"),
            ("\u{ae40}", "\u{1100}\u{1175}\u{11b7}"),
            ("O’Brien", "o'brien"),
        ] {
            assert!(Search::new(one).matches(other) && Search::new(other).matches(one), "{one} {other}");
        }
        assert!(!Search::new("山田").matches("山本") && !Search::new("josé").matches("Josh"));
    }

    #[test]
    fn every_word_is_found_somewhere_in_any_order() {
        let ann = user("Ann Marie", "Lee", "max@bücher.example");
        for (text, is_found) in [
            ("Lee Ann", true),
            ("Ann Lee", true),
            ("lee, ann <max@bücher.example>", true),
            ("BUCHER", true),
            ("max@xn--bcher-kva.example", true),
            ("", true),
            ("Ann Roy", false),
            ("marielee", false),
            (",", false),
        ] {
            assert_eq!(Search::new(text).matches_user(&ann), is_found, "{text}");
        }
    }

    #[test]
    fn a_login_is_found_in_the_other_spelling_of_its_host() {
        let (unicode, ascii) = ("max@bücher.example", "max@xn--bcher-kva.example");
        let named = User { name: UserName::parse(ascii).ok(), ..user("Max", "Lee", "a@x") };
        assert!(Search::new(unicode).matches_user(&named));

        let old = User { email: Email::stored(unicode).ok(), ..user("Max", "Lee", "a@x") };
        assert!(Search::new(ascii).matches_user(&old));
    }

    #[test]
    fn a_full_name_without_a_space_is_found_in_either_order() {
        for (first, last, text, is_found) in [
            ("太郎", "山田", "山田太郎", true),
            ("太郎", "山田", "太郎山田", true),
            ("太郎", "山田", "山田太", true),
            ("太郎", "山田", "山田次郎", false),
            ("민준", "김", "김민준", true),
            ("タロウ", "ヤマダ", "ﾔﾏﾀﾞﾀﾛｳ", true),
            ("José", "García", "josegarcia", false),
        ] {
            assert_eq!(Search::new(text).matches_user(&user(first, last, "a@x")), is_found, "{text}");
        }
    }

    #[test]
    fn a_stored_user_is_read_without_copying_its_names() {
        let stored = user(&"ë".repeat(128), "Lee", "a@x");
        let row = crate::rows::encode(&stored).unwrap();
        assert_eq!(UserRef::decode(&row), Ok(UserRef::from(&stored)));
    }
}
