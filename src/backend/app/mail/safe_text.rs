//! Keeps an account from putting its own links into the operator's emails.
//!
//! A template and the values in it are checked when they are stored, but each alone. Together they can still form a link:
//! `https:/{{site}}com` with the brand name `/example.`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use lettre::message::header::{HeaderName, HeaderValue};

use super::texts::fill;
use crate::domain::mail::text::{MailText, address_in};

/// The punctuation that may stand before and after a host or an address, without becoming part of a link.
const OPENING: &str = "([<\"'*“„‘‚«»";
const CLOSING: &str = ")]>\"'*”“’‘«».,:;!?";
/// The most bytes in an encoded word, so that its line stays below 76 characters (RFC 2047, section 2).
const WORD_BYTES: usize = 39;

/// Whether the filled template has a link, an address or a host, apart from those in `own`, unchanged.
pub(super) fn has_foreign_link(text: &MailText, values: &[(&str, &str)], own: &[&str]) -> bool {
    let is_foreign = |word: &str| {
        let bare = word.trim_start_matches(|c| OPENING.contains(c)).trim_end_matches(|c| CLOSING.contains(c));
        let bare = bare.strip_suffix("'s").or_else(|| bare.strip_suffix("’s")).unwrap_or(bare);
        address_in(word).is_some() && !own.contains(&word) && !own.contains(&bare)
    };
    [&text.subject, &text.text].into_iter().any(|part| fill(part, values).split_whitespace().any(is_foreign))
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
