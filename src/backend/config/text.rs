//! Reads text independent of the program that wrote it, or refuses it with the cause.
//!
//! All input of an operator is read here: settings, key files, certificates, secrets on standard input. Errors never
//! show the text, because it may be a secret.

use std::io;
use std::path::Path;

use zeroize::Zeroizing;

use super::access::{Need, explain};

/// Why bytes are not valid text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadText {
    /// A byte is not part of a character, as in files of older Windows programs.
    #[error("line {0} is not UTF-8: save the file as UTF-8")]
    NotUtf8(usize),
    /// The first bytes indicate UTF-16, but the text ends within a character.
    #[error("it is UTF-16 and damaged: save the file as UTF-8")]
    BadUtf16,
}

/// The text is not a valid value of a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("contains a control character (U+{:04X}): type the value again", u32::from(*.0))]
pub struct ControlCharacter(char);

const MARK: char = '\u{feff}';

/// Reads a file; see [`decode`].
///
/// # Errors
/// When the file cannot be read, or is not valid text.
pub fn read(path: &Path) -> io::Result<Zeroizing<String>> {
    decode(&read_bytes(path)?).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Decodes UTF-8 or UTF-16, removes the byte-order mark, and ends each line with a line feed.
pub fn decode(bytes: &[u8]) -> Result<Zeroizing<String>, BadText> {
    let text = match bytes {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes)?,
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes)?,
        // UTF-16 without a mark: no valid text has a NUL in its first or second byte.
        [first, 0, ..] if *first != 0 => utf16(bytes, u16::from_le_bytes)?,
        [0, second, ..] if *second != 0 => utf16(bytes, u16::from_be_bytes)?,
        _ => {
            let text = std::str::from_utf8(bytes).map_err(|error| {
                let before = bytes.get(..error.valid_up_to()).unwrap_or_default();
                BadText::NotUtf8(before.split(|byte| *byte == b'\n').count())
            })?;
            with_line_feeds(text.chars(), bytes.len())
        }
    };
    Ok(text)
}

/// Reads a PEM file: as [`decode`], with each section's marks on separate lines, and without white space around lines.
/// Text between sections is a comment, in any encoding.
///
/// # Errors
/// When the file cannot be read.
pub fn read_pem(path: &Path) -> io::Result<Zeroizing<String>> {
    Ok(decode_pem(&read_bytes(path)?))
}

fn read_bytes(path: &Path) -> io::Result<Zeroizing<Vec<u8>>> {
    std::fs::read(path).map(Zeroizing::new).map_err(|error| explain(path, Need::ReadFile, error))
}

fn decode_pem(bytes: &[u8]) -> Zeroizing<String> {
    const DASHES: &str = "-----";
    // ISO 8859-1 has a character for each byte, and the sections are ASCII.
    let text = decode(bytes)
        .unwrap_or_else(|_| with_line_feeds(bytes.iter().copied().map(char::from), bytes.len() * 2));
    let mut lines = Zeroizing::new(String::with_capacity(text.len() + text.len() / 32 + 1));
    for line in text.lines() {
        let mut rest = line.trim();
        // `cat` joins files without a newline at the end of the last line.
        while let Some(at) = rest.find("----------BEGIN ") {
            let (one, other) = rest.split_at(at + DASHES.len());
            lines.push_str(one);
            lines.push('\n');
            rest = other;
        }
        lines.push_str(rest);
        lines.push('\n');
    }
    lines
}

/// Returns the value of a setting that is not a secret, without surrounding white space and quotes.
///
/// # Errors
/// When the value contains a control character.
pub fn value(text: &str) -> Result<&str, ControlCharacter> {
    has_no_control(bare(text), |_| false)
}

/// Returns a secret without the final line end of its file. White space, quotes and line ends within may be part of it,
/// for instance from `openssl rand -base64 64`.
///
/// # Errors
/// When the secret contains another control character.
pub fn secret(text: &str) -> Result<&str, ControlCharacter> {
    let text = text.strip_prefix(MARK).unwrap_or(text);
    let text = text.strip_suffix('\n').unwrap_or(text);
    let text = text.strip_suffix('\r').unwrap_or(text);
    has_no_control(text, |c| matches!(c, '\n' | '\r' | '\t'))
}

/// Removes surrounding white space and quotes.
pub fn bare(text: &str) -> &str {
    let text = trim(text);
    unquoted(text).map_or(text, trim)
}

/// Returns the text between quotes, if the whole text is quoted.
pub(super) fn unquoted(text: &str) -> Option<&str> {
    [('"', '"'), ('\'', '\''), ('“', '”'), ('‘', '’')].iter().find_map(|(open, close)| {
        let inner = text.strip_prefix(*open)?.strip_suffix(*close)?;
        (!inner.contains([*open, *close])).then_some(inner)
    })
}

fn trim(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || c == MARK)
}

fn has_no_control(text: &str, is_allowed: fn(char) -> bool) -> Result<&str, ControlCharacter> {
    match text.chars().find(|c| c.is_control() && !is_allowed(*c)) {
        Some(found) => Err(ControlCharacter(found)),
        None => Ok(text),
    }
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<Zeroizing<String>, BadText> {
    let pairs = bytes.chunks(2).map(|pair| <[u8; 2]>::try_from(pair).map(unit));
    let units = Zeroizing::new(pairs.collect::<Result<Vec<u16>, _>>().map_err(|_| BadText::BadUtf16)?);
    if char::decode_utf16(units.iter().copied()).any(|read| read.is_err()) {
        return Err(BadText::BadUtf16);
    }
    // A code unit becomes three bytes at most.
    Ok(with_line_feeds(char::decode_utf16(units.iter().copied()).flatten(), units.len() * 3))
}

/// `capacity` must be sufficient: a reallocation would leave a copy of the text in memory.
fn with_line_feeds(text: impl Iterator<Item = char>, capacity: usize) -> Zeroizing<String> {
    let mut read = Zeroizing::new(String::with_capacity(capacity));
    let (mut before, mut is_first) = (' ', true);
    for c in text {
        match c {
            MARK if is_first => {}
            '\n' if before == '\r' => {}
            '\r' => read.push('\n'),
            _ => read.push(c),
        }
        (before, is_first) = (c, false);
    }
    read
}

#[cfg(test)]
mod tests {
    use super::*;

    fn utf16_of(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn text_is_the_same_whichever_program_saved_it() {
        let text = "größe = 1\nb = '𝄞'\n";
        let marked = format!("\u{feff}{text}");
        for bytes in [
            text.as_bytes().to_vec(),
            marked.as_bytes().to_vec(),
            text.replace('\n', "\r\n").into_bytes(),
            text.replace('\n', "\r").into_bytes(),
            utf16_of(&marked, u16::to_le_bytes),
            utf16_of(&marked.replace('\n', "\r\n"), u16::to_be_bytes),
            utf16_of(text, u16::to_le_bytes),
            utf16_of(text, u16::to_be_bytes),
        ] {
            assert_eq!(*decode(&bytes).unwrap(), text, "{bytes:?}");
        }
        assert_eq!(decode(b"a\nb\xe4\n").err(), Some(BadText::NotUtf8(2)));
        assert_eq!(decode(b"\xff\xfea").err(), Some(BadText::BadUtf16));
        assert_eq!(*decode(b"").unwrap(), "");
    }

    #[test]
    fn marks_of_pem_stand_on_lines_of_their_own() {
        let pem = "Müller\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
        let twice = format!("{pem}{}", pem.replace("Müller\n", ""));
        let joined = twice.replace("-----\n-----", "----------");
        assert_ne!(joined, twice);
        let latin: Vec<u8> = twice.chars().map(|c| u8::try_from(u32::from(c)).unwrap()).collect();
        let indented = twice.replace('\n', "\r\n  ");
        for bytes in [joined.as_bytes(), &latin, indented.as_bytes(), twice.as_bytes()] {
            assert_eq!(decode_pem(bytes).trim_end(), twice.trim_end());
        }
    }

    #[test]
    fn what_surrounds_a_value_is_taken_off_and_of_a_secret_one_line_end() {
        for (text, read) in [
            (" info \r\n", "info"),
            ("\u{feff}info\u{a0}", "info"),
            ("\"info\"\n", "info"),
            ("' a b '", "a b"),
            ("“info”", "info"),
            ("\"a\",\"b\"", "\"a\",\"b\""),
            ("\"", "\""),
            ("", ""),
        ] {
            assert_eq!(value(text), Ok(read), "{text:?}");
        }
        assert_eq!(
            value("a\rb").unwrap_err().to_string().split(':').next().unwrap(),
            "contains a control character (U+000D)"
        );
        for (text, read) in [
            ("secret\n", "secret"),
            ("secret\r\n", "secret"),
            (" secret \n\n", " secret \n"),
            ("\"secret\"", "\"secret\""),
            ("\u{feff}secret", "secret"),
            ("a\nb\n", "a\nb"),
        ] {
            assert_eq!(secret(text), Ok(read), "{text:?}");
        }
        assert_eq!(secret("a\u{7}b"), Err(ControlCharacter('\u{7}')));
    }
}
