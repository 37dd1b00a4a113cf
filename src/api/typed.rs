//! Removes what copying adds around a value: spaces, line ends, byte-order marks and direction marks.
//!
//! This happens once, before any handler reads a form of the console or of a hosted page. Passwords, protocol parameters and
//! API requests stay as they are.

use bytes::Bytes;

use crate::app::links::visible;
use crate::app::mail::recipient;
use crate::domain::{Email, Read, Rejection, is_invisible};
use crate::http::query::{decode, encode};

/// The fields of hosted pages into which people type. All others carry the request of an application.
const HOSTED_FIELDS: [&str; 9] =
    ["login", "email", "name", "first_name", "last_name", "label", "code", "recovery_code", "user_code"];

/// The fields with IDs of resources. `a ` is another resource than `a`, so their handlers trim only an unknown one.
const RESOURCE_FIELDS: [&str; 5] = ["id", "parents", "resource", "on", "after"];

/// Which fields of a route's query and form are trimmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trimming {
    None,
    /// All but passwords.
    Console,
    /// All but the IDs of resources.
    ResourcePage,
    /// Only those into which people type.
    HostedPage,
}

impl Trimming {
    pub(super) fn trim_request(self, query: Option<String>, body: Bytes) -> (Option<String>, Bytes) {
        let is_typed: fn(&str) -> bool = match self {
            Self::None => return (query, body),
            // `after` is a stored name, at which a list continues.
            Self::Console => |name| !name.contains("password") && name != "after",
            Self::ResourcePage => |name| !RESOURCE_FIELDS.contains(&name),
            Self::HostedPage => |name| HOSTED_FIELDS.contains(&name),
        };

        let trimmed = std::str::from_utf8(&body).ok().map(|form| trim_pairs(form, is_typed));
        (query.map(|query| trim_pairs(&query, is_typed)), trimmed.map_or(body, Bytes::from))
    }
}

/// Leaves malformed pairs to the parser, which rejects them.
fn trim_pairs(text: &str, is_typed: fn(&str) -> bool) -> String {
    let trimmed = |pair: &str| {
        let (name, value) = pair.split_once('=')?;
        let name = decode(name, true).filter(|name| is_typed(name))?;
        let value = decode(value, true)?;
        let kept = trim(&value);
        (kept.len() < value.len()).then(|| encode(&[(name.as_str(), kept)]))
    };
    text.split('&').map(|pair| trimmed(pair).unwrap_or_else(|| pair.to_owned())).collect::<Vec<_>>().join("&")
}

pub fn trim(text: &str) -> &str {
    let is_padding = |c: char| c.is_whitespace() || is_invisible(c);
    let text = text.trim_start_matches(is_padding);
    let kept = text.trim_end_matches(is_padding);
    if kept.ends_with(|c: char| c.is_ascii()) {
        return kept;
    }
    // Joiners, variation selectors and tags belong to the letter or emoji before them.
    let is_attached =
        |c: &char| matches!(c, '\u{200c}' | '\u{200d}' | '\u{fe00}'..='\u{fe0f}' | '\u{e0000}'..='\u{e01ef}');
    let rest = text.strip_prefix(kept).unwrap_or_default();
    let attached: usize = rest.chars().take_while(is_attached).map(char::len_utf8).sum();
    text.get(..kept.len() + attached).unwrap_or(kept)
}

/// Parses a typed address to which a link will be sent.
pub(super) fn recipient(rows: &dyn Read, typed: &str) -> Result<Email, Rejection> {
    let email = Email::parse(&visible(typed))?;
    recipient::check(rows, &email)?;
    Ok(email)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_a_copy_adds_is_trimmed() {
        for (typed, kept) in [
            ("\u{feff} Ann  Lee\u{a0}\t\r\n", "Ann  Lee"),
            ("\u{202a}ann@x\u{202c}\u{200d}", "ann@x"),
            ("Team \u{2764}\u{fe0f}\u{200e} ", "Team \u{2764}\u{fe0f}"),
            (" \u{200b}", ""),
        ] {
            assert_eq!(trim(typed), kept);
        }
    }

    #[test]
    fn the_ids_of_resources_stay_as_they_are() {
        let typed = Some("type=+a&id=+b&on=a/b+".to_owned());
        let (query, _) = Trimming::ResourcePage.trim_request(typed, Bytes::new());
        assert_eq!(query.as_deref(), Some("type=a&id=+b&on=a/b+"));
    }

    #[test]
    fn passwords_and_protocol_parameters_stay_as_they_are() {
        let form = "code=+1+&password=+p+&state=+s&bad=%f";
        for (trimming, expected) in [
            (Trimming::Console, "code=1&password=+p+&state=s&bad=%f"),
            (Trimming::HostedPage, "code=1&password=+p+&state=+s&bad=%f"),
            (Trimming::None, form),
        ] {
            let trimmed = trimming.trim_request(Some(form.to_owned()), Bytes::from(form));
            assert_eq!(trimmed, (Some(expected.to_owned()), Bytes::from(expected)), "{trimming:?}");
        }
    }
}
