//! Keeps an account from putting its own links into the operator's emails.
//!
//! A template and the values in it are checked when they are stored, but each alone. Together they can still form a link:
//! `https:/{{site}}com` with the brand name `/example.`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use lettre::message::header::{HeaderName, HeaderValue};

use super::texts::fill;
use crate::domain::mail::text::{MailText, address_in};
use crate::domain::user::User;
use crate::domain::{Label, is_invisible};

/// The punctuation that may stand before and after a host or an address, without becoming part of a link.
const OPENING: &str = "([<\"'*“„‘‚«»";
const CLOSING: &str = ")]>\"'*”“’‘«».,:;!?،؟।";
/// Punctuation that ends a word in scripts without spaces.
const SEPARATORS: &str = "、，：；！？（）「」『』";
/// Browsers read these as the dot of a host name.
const FULL_STOPS: [char; 3] = ['。', '．', '｡'];
/// A longer name is more likely a message.
const MAX_NAME: usize = 60;
/// The most bytes in an encoded word, so that its line stays below 76 characters (RFC 2047, section 2).
const WORD_BYTES: usize = 39;

/// Whether the filled template has a link, an address or a host, apart from those in `own`, unchanged.
pub(super) fn has_foreign_link(text: &MailText, values: &[(&str, &str)], own: &[&str]) -> bool {
    let is_foreign = |word: &str| {
        let bare = word.trim_start_matches(|c| OPENING.contains(c)).trim_end_matches(|c| CLOSING.contains(c));
        let bare = bare.strip_suffix("'s").or_else(|| bare.strip_suffix("’s")).unwrap_or(bare);
        address_in(word).is_some() && !own.contains(&word) && !own.contains(&bare)
    };
    let parts = [&text.subject, &text.text].map(|part| as_read(&fill(part, values)));
    parts.iter().any(|part| part.split_whitespace().any(is_foreign))
}

/// Whether a name has a link, an address or a host.
pub(super) fn has_link(name: &str) -> bool {
    address_in(name).is_some() || address_in(&as_read(name)).is_some()
}

/// The text as a browser would read a host name in it: without invisible characters, and with `.` for a full-width stop between
/// ASCII letters or digits. Other full-width punctuation ends a word.
fn as_read(text: &str) -> String {
    let mut read = String::with_capacity(text.len());
    let mut visible = text.chars().filter(|c| !is_invisible(*c)).peekable();
    while let Some(c) = visible.next() {
        let is_stop = FULL_STOPS.contains(&c);
        let is_inside = read.ends_with(|c: char| c.is_ascii_alphanumeric())
            && visible.peek().is_some_and(char::is_ascii_alphanumeric);
        read.push(if is_stop && is_inside {
            '.'
        } else if is_stop || SEPARATORS.contains(c) {
            ' '
        } else {
            c
        });
    }
    read
}

/// The first and last name of a user, or else the username. `None` if an email must not repeat it: users choose their names.
pub(super) fn person_name(user: &User) -> Option<String> {
    let parts = [&user.first_name, &user.last_name].into_iter().flatten().map(Label::as_str);
    let full = parts.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ");
    let name = if full.is_empty() { user.name.as_ref()?.to_string() } else { full };
    is_plain_name(&name).then_some(name)
}

pub(super) fn is_plain_name(name: &str) -> bool {
    // Persian and the scripts of India need joiners.
    let is_odd =
        |c: char| FULL_STOPS.contains(&c) || (is_invisible(c) && !matches!(c, '\u{200c}' | '\u{200d}'));
    // Phones turn a longer number into a link.
    let digits = name.chars().filter(|c| c.is_numeric()).count();
    name.chars().count() <= MAX_NAME && digits < 5 && !name.contains(is_odd) && !has_link(name)
}

/// The header for a subject. lettre passes ASCII on as it is, and email programs would decode what looks like an encoded word
/// in it. So such a subject is encoded as a whole.
pub(super) fn subject_header(subject: &str) -> HeaderValue {
    let name = HeaderName::new_from_ascii_str("Subject");
    if !subject.contains("=?") {
        return HeaderValue::new(name, subject.to_owned());
    }
    let (mut words, mut rest) = (Vec::new(), subject);
    while !rest.is_empty() {
        let (word, after) = rest.split_at(rest.floor_char_boundary(WORD_BYTES));
        words.push(format!("=?utf-8?b?{}?=", STANDARD.encode(word)));
        rest = after;
    }
    HeaderValue::dangerous_new_pre_encoded(name, subject.to_owned(), words.join("\r\n "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_carries_no_link_and_no_message() {
        for name in ["Ann Lee", "J. R. O'Neill Jr.", "ليلى الحسن", "ann2", "علی\u{200c}رضا"] {
            assert!(is_plain_name(name), "{name}");
        }
        let long = "very ".repeat(13);
        for name in [
            "see evil.example",
            "evil。example",
            "evil.\u{200d}example",
            "a@b",
            "call 555 0100",
            "\u{202e}a",
            &long,
        ] {
            assert!(!is_plain_name(name), "{name}");
        }
    }

    #[test]
    fn only_unchanged_values_may_look_like_links() {
        for (line, site, is_foreign) in [
            ("Welcome to {{site}}.", "id.example.com", false),
            ("“{{site}}”, {{site}}'s team ({{address}})", "id.example.com", false),
            ("{{site}}-Team", "Acme", false),
            ("Open https:/{{site}}com/login", "/example.", true),
            ("{{site}}com", "example.", true),
            ("{{site}}munity", "id.example.com", true),
            ("my-{{site}}", "id.example.com", true),
            ("{{address}}/login", "Acme", true),
            ("{{site}}へようこそ。連絡先：{{address}}。", "id.example.com", false),
            ("{{site}}。example", "id.example.com", true),
            ("{{site}}", "www。evil。com", true),
            ("evil.c\u{ad}om", "Acme", true),
            ("ください。{{site}} の", "id.example.com", false),
            ("Node.js{{site}}", "", false),
            ("Node.j{{site}}", "obs", true),
        ] {
            let values = [("site", site), ("address", "ann@example.com")];
            for (subject, text) in [(line, "Hi"), ("Hi", line)] {
                let text = MailText { subject: subject.to_owned(), text: text.to_owned() };
                let own = ["id.example.com", "ann@example.com"];
                assert_eq!(has_foreign_link(&text, &values, &own), is_foreign, "{line}");
            }
        }
    }
}
