//! Phone numbers in the international format E.164, read as people type them.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Rejection, ascii_digit, is_invisible};

/// A plus sign and 7 to 15 digits. It is personal data, so it has no `Display`, and `Debug` hides it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PhoneNumber(String);

/// The beginning of phone numbers, such as `+49` or `+1415`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Prefix(String);

impl PhoneNumber {
    /// Reads a number that begins with `+` or `00`. The error never repeats it.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let digits = international(text).map_err(|rule| Rejection::invalid("phone", rule))?;
        if !(MIN_DIGITS..=MAX_DIGITS).contains(&digits.len()) {
            return Err(Rejection::invalid("phone", "must have 7 to 15 digits, including the country code"));
        }
        Ok(Self(format!("+{digits}")))
    }

    /// The whole number, for the gateway.
    pub fn expose(&self) -> &str {
        &self.0
    }

    /// The last four digits, by which the owner recognizes the number.
    pub fn masked(&self) -> String {
        format!("•••• {}", self.0.get(self.0.len().saturating_sub(4)..).unwrap_or_default())
    }
}

impl fmt::Debug for PhoneNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PhoneNumber(..)")
    }
}

impl Prefix {
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let digits =
            international(text).map_err(|rule| Rejection::invalid("prefixes", &format!("each {rule}")))?;
        if !(1..=MAX_DIGITS).contains(&digits.len()) {
            return Err(Rejection::invalid("prefixes", "each must have 1 to 15 digits"));
        }
        Ok(Self(format!("+{digits}")))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub(super) fn covers(&self, number: &PhoneNumber) -> bool {
        number.0.starts_with(&self.0)
    }
}

/// The digits from the country code on, or the rule that the text breaks.
fn international(text: &str) -> Result<String, &'static str> {
    let visible = text.chars().filter(|symbol| !symbol.is_whitespace() && !is_invisible(*symbol));
    let text: String = visible.map(|symbol| ascii_digit(symbol).unwrap_or(symbol)).collect();
    // Business cards show the national prefix like this: +44 (0)20.
    let text = text.replacen("(0)", "", 1).replace(is_separator, "");
    let digits = ["+", "＋", "00"].into_iter().find_map(|start| text.strip_prefix(start));
    let digits = digits
        .filter(|digits| !digits.starts_with('0'))
        .ok_or("must begin with a country code, such as +49 or 0049")?;
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err("may contain only digits, spaces, dashes, dots, slashes and brackets");
    }
    Ok(match digits.split_at_checked(2) {
        Some((country, rest)) if DROPS_ZERO.contains(&country) => {
            [country, rest.strip_prefix('0').unwrap_or(rest)].concat()
        }
        Some(_) | None => digits.to_owned(),
    })
}

const fn is_separator(symbol: char) -> bool {
    matches!(
        symbol,
        '-' | '.' | '/' | '(' | ')' | '[' | ']' | '\u{2010}'..='\u{2015}' | '−' | '－' | '（' | '）'
    )
}

const MIN_DIGITS: usize = 7;
const MAX_DIGITS: usize = 15;
/// Country codes after which people often leave the national prefix 0. Elsewhere, as in Italy, a 0 can belong to the number.
const DROPS_ZERO: [&str; 16] =
    ["27", "31", "32", "33", "40", "41", "43", "44", "46", "49", "61", "62", "81", "82", "90", "91"];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_as_people_type_them() {
        for typed in [
            "+447700900123",
            " +44 7700 900-123\n",
            "0044 7700/900.123",
            "+44 (0)7700 900123",
            "(+44) 07700 900123",
            "\u{202a}+44\u{a0}7700\u{2011}900123\u{202c}",
            "＋４４ ７７００ ９００１２３",
            "٠٠٤٤٧٧٠٠٩٠٠١٢٣",
        ] {
            assert_eq!(PhoneNumber::parse(typed).unwrap().expose(), "+447700900123", "{typed}");
        }
        assert_eq!(PhoneNumber::parse("+39 06 5550 0123").unwrap().expose(), "+390655500123");
    }

    #[test]
    fn errors_name_the_cause() {
        for (typed, cause) in [
            ("", "country code"),
            ("07700 900123", "country code"),
            ("+07700 900123", "country code"),
            ("+44 7700 900123 ext. 4", "only digits"),
            ("+44 77", "7 to 15"),
            ("+44 7700 900123 4567", "7 to 15"),
        ] {
            assert!(PhoneNumber::parse(typed).unwrap_err().to_string().contains(cause), "{typed}");
        }
        assert!(Prefix::parse("+").is_err(), "it would allow every number");
    }

    #[test]
    fn a_number_is_not_shown() {
        let number = PhoneNumber::parse("+447700900123").unwrap();
        assert_eq!(format!("{number:?} {}", number.masked()), "PhoneNumber(..) •••• 0123");
    }
}
