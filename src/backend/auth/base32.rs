//! Base32: writes bits as letters and digits that people can type, five bits in each.

use crate::secret::Secret;

/// The alphabet that authenticator apps read (RFC 4648, section 6).
pub(super) const STANDARD: &[u8; 32] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
/// Crockford's alphabet for people, without the letters that look like digits.
pub(super) const CROCKFORD: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/// Writes every five bytes as eight symbols. Remaining bytes are ignored.
pub(super) fn encode(alphabet: &[u8; 32], bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len() / 5 * 8);
    for five in bytes.as_chunks::<5>().0 {
        let bits = five.iter().fold(0_u64, |bits, byte| bits << 8 | u64::from(*byte));
        let symbols = (0..8).rev().filter_map(|place| usize::try_from((bits >> (5 * place)) & 31).ok());
        text.extend(symbols.filter_map(|symbol| alphabet.get(symbol)).map(|byte| char::from(*byte)));
    }
    text
}

/// Splits a text into groups of four.
pub(super) fn in_groups(text: &str, between: char) -> Secret<String> {
    let mut grouped = String::with_capacity(text.len() / 4 * 5);
    for (place, symbol) in text.chars().enumerate() {
        if place > 0 && place % 4 == 0 {
            grouped.push(between);
        }
        grouped.push(symbol);
    }
    Secret::new(grouped)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The examples of RFC 4648, section 10, that need no padding, and a text of several groups.
    #[test]
    fn bytes_are_written_as_others_write_them() {
        for (bytes, text) in
            [("", ""), ("fooba", "MZXW6YTB"), ("12345678901234567890", "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ")]
        {
            assert_eq!(encode(STANDARD, bytes.as_bytes()), text);
        }
        assert_eq!(encode(CROCKFORD, &[0x00, 0x44, 0x32, 0x14, 0xc7]), "01234567");
        assert_eq!(encode(CROCKFORD, &[0xff; 5]), "ZZZZZZZZ");
        assert_eq!(in_groups("MZXW6YTB", ' ').expose(), "MZXW 6YTB");
    }
}
