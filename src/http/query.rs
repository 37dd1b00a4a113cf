//! Query strings, read strictly, and percent-decoding.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::de::{DeserializeOwned, IgnoredAny};

use super::json;
use super::problem::Problem;
use super::tree::Tree;

/// Reads a query string into `T`, whose fields are strings, numbers, booleans, unit enums, or options of
/// these.
///
/// # Errors
/// A name given twice, a broken escape, an unknown name (if `T` denies those) or a value that does
/// not fit is 400.
pub fn parse<T: DeserializeOwned>(query: Option<&str>) -> Result<T, Problem> {
    json::typed(read(query)?)
}

fn read(query: Option<&str>) -> Result<Tree, Problem> {
    let broken = || Problem::bad_request("invalid_query", "The query contains invalid percent-encoding.");
    let twice = |name: &str| {
        Problem::bad_request("duplicate_parameter", format!("The query parameter `{name}` appears twice."))
    };
    pairs(query.unwrap_or_default(), broken, twice)
}

/// Checks a query that its route does not read.
///
/// # Errors
/// 400 for a name given twice, which is always a mistake, or for a broken escape.
pub fn check(query: Option<&str>) -> Result<(), Problem> {
    // A single name without an escape can have neither of these errors.
    match query.filter(|query| query.contains(['&', '%'])) {
        Some(query) => parse::<IgnoredAny>(Some(&split_off(query, REPEATED).1)).map(drop),
        None => Ok(()),
    }
}

/// The only name that may be repeated: the APIs that a token is requested for (RFC 8707).
pub const REPEATED: &str = "resource";
/// The same in token requests (RFC 8693). It has no meaning elsewhere.
pub const AUDIENCE: &str = "audience";

/// Splits the values of a name from a query or form. Returns the values and the rest.
pub fn split_off(text: &str, name: &str) -> (Vec<String>, String) {
    let (mut values, mut rest) = (Vec::new(), Vec::new());
    for pair in text.split('&') {
        let (given, value) = pair.split_once('=').unwrap_or((pair, ""));
        match (given == name).then(|| decode(value, true)).flatten() {
            Some(value) if value.is_empty() => {}
            Some(value) => values.push(value),
            None => rest.push(pair),
        }
    }
    (values, rest.join("&"))
}

/// Whether the query has this name without a value, which [`parse`] treats as a missing parameter.
pub fn leaves_empty(query: Option<&str>, name: &str) -> bool {
    query.unwrap_or_default().split('&').any(|pair| {
        let (given, value) = pair.split_once('=').unwrap_or((pair, ""));
        value.is_empty() && decode(given, true).is_some_and(|given| given == name)
    })
}

/// Reads the pairs of a query or form. `broken` and `twice` create the problems for a broken escape and a repeated
/// name. A name without a value counts as missing (RFC 6749 section 3.2).
pub(super) fn pairs(
    text: &str,
    broken: impl Fn() -> Problem,
    twice: impl Fn(&str) -> Problem,
) -> Result<Tree, Problem> {
    let mut map = BTreeMap::new();
    for pair in text.split('&').filter(|pair| !pair.is_empty()) {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        let name = decode(name, true).ok_or_else(&broken)?;
        let value = decode(value, true).ok_or_else(&broken)?;
        if value.is_empty() {
            continue;
        }
        match map.entry(name) {
            Entry::Vacant(vacant) => vacant.insert(Tree::Word(value)),
            Entry::Occupied(first) => return Err(twice(first.key())),
        };
    }
    Ok(Tree::Map(map))
}

/// Decodes percent-encoding once. `None` if an escape is broken or the result is not UTF-8. `form` reads `+` as a
/// space, as in queries but not in paths.
pub fn decode(text: &str, form: bool) -> Option<String> {
    // Tokens and codes are long, and have no escapes.
    if !text.contains('%') && !text.contains('+') {
        return Some(text.to_owned());
    }
    let mut bytes = text.bytes();
    let mut decoded = Vec::with_capacity(text.len());
    while let Some(byte) = bytes.next() {
        decoded.push(match byte {
            b'%' => hex(bytes.next()?)? << 4 | hex(bytes.next()?)?,
            b'+' if form => b' ',
            other => other,
        });
    }
    String::from_utf8(decoded).ok()
}

/// All decoded pairs of a form that have a value. Pairs that cannot be decoded are left out.
pub fn all_pairs(text: &str) -> Vec<(String, String)> {
    let pairs = text.split('&').filter_map(|pair| pair.split_once('='));
    let decoded = pairs.filter_map(|(name, value)| Some((decode(name, true)?, decode(value, true)?)));
    decoded.filter(|(_, value)| !value.is_empty()).collect()
}

/// Encodes parameters for a query or form.
pub fn encode(parameters: &[(&str, &str)]) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

    let mut text =
        String::with_capacity(parameters.iter().map(|(name, value)| name.len() + value.len() + 2).sum());
    for (name, value) in parameters {
        if !text.is_empty() {
            text.push('&');
        }
        text.push_str(name);
        text.push('=');
        text.extend(utf8_percent_encode(value, RESERVED));
    }
    text
}

fn hex(digit: u8) -> Option<u8> {
    char::from(digit).to_digit(16).and_then(|value| u8::try_from(value).ok())
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;

    #[derive(Debug, Default, PartialEq, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Page {
        limit: Option<u16>,
        after: Option<String>,
        #[serde(default)]
        all: bool,
        kind: Option<Kind>,
    }

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(rename_all = "snake_case")]
    enum Kind {
        RootUser,
    }

    #[test]
    fn words_become_what_the_field_asks_for() {
        let page = parse::<Page>(Some("limit=20&after=5%2B+5&all=true&kind=root_user")).unwrap();
        let after = Some("5+ 5".to_owned());
        assert_eq!(page, Page { limit: Some(20), after, all: true, kind: Some(Kind::RootUser) });
        for nothing in [None, Some(""), Some("limit=&after&all=&kind="), Some("after=&limit=&after=")] {
            assert_eq!(parse::<Page>(nothing).unwrap(), Page::default(), "{nothing:?}");
        }
    }

    #[test]
    fn bad_queries_are_refused() {
        for (query, says) in [
            ("limit=1&limit=2", "`limit` appears twice"),
            ("limit=1&%6cimit=2", "`limit` appears twice"),
            ("limt=1", "`limt` is not a known field"),
            ("limit=many", "`limit` is a string"),
            ("limit=-1", "`limit` is"),
            ("limit=70000", "`limit` is out of range"),
            ("all=yes", "`all` is a string"),
            ("after=%f", "percent-encoding"),
            ("after=%ff", "percent-encoding"),
            ("kind=root", "`kind` must be one of"),
        ] {
            let problem = parse::<Page>(Some(query)).unwrap_err();
            assert_eq!(problem.status(), 400);
            assert!(problem.detail().contains(says), "{query}: {}", problem.detail());
        }
    }

    #[test]
    fn what_is_left_empty_is_told_from_what_is_left_out() {
        for (query, is_empty) in [
            (Some("user=&limit=1"), true),
            (Some("limit=1&%75ser"), true),
            (Some("user=ann"), false),
            (Some("limit=&users="), false),
            (Some(""), false),
            (None, false),
        ] {
            assert_eq!(leaves_empty(query, "user"), is_empty, "{query:?}");
        }
    }

    #[test]
    fn one_name_may_be_given_several_times() {
        let (values, rest) = split_off("a=1&resource=x%2Fy&b=2&resource=z&resource=", REPEATED);
        assert_eq!((values, rest.as_str()), (vec!["x/y".to_owned(), "z".to_owned()], "a=1&b=2"));
        assert!(check(Some("resource=a&resource=b")).is_ok());
        assert!(check(Some("resource=%f&a=1")).is_err());
        assert!(check(Some("a=1&a=2&resource=b")).is_err());
    }

    #[test]
    fn decoding_is_done_once() {
        assert_eq!(decode("a%2520b+c", false).as_deref(), Some("a%20b+c"));
    }
}
