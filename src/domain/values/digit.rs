//! Digits as the keyboards of all languages type them.

/// The ASCII digit for a decimal digit of any script.
pub fn ascii_digit(symbol: char) -> Option<char> {
    let value = |zero: char| u32::from(symbol).checked_sub(u32::from(zero));
    ZEROS.chars().filter_map(value).find_map(|value| char::from_digit(value, 10))
}

/// The zeros of the scripts whose digits keyboards can type; the other nine digits follow each zero.
const ZEROS: &str = "0\u{660}\u{6f0}\u{7c0}\u{966}\u{9e6}\u{a66}\u{ae6}\u{b66}\u{be6}\u{c66}\
    \u{ce6}\u{d66}\u{de6}\u{e50}\u{ed0}\u{f20}\u{1040}\u{17e0}\u{1810}\u{ff10}";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_zero_is_a_digit() {
        assert!(ZEROS.chars().all(|zero| zero.is_numeric() && ascii_digit(zero) == Some('0')));
    }
}
