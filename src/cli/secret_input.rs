//! Gets the passwords and other secrets of commands: from standard input, or by generating them.
//!
//! # Why a secret is not an argument
//! Every user of a machine can see command lines, and shells store them.

use std::io::{self, BufRead, IsTerminal, Read as _};

use zeroize::Zeroizing;

use super::Failure;
use super::terminal::Prompt;
use crate::config::text;
use crate::secret::Secret;

/// The password on standard input, or else a generated one.
pub(super) fn password(reads_stdin: bool) -> Result<Secret<String>, Failure> {
    if reads_stdin { from_stdin("password") } else { generate_password() }
}

/// Reads a line of standard input. A terminal does not show it.
pub(super) fn from_stdin(noun: &str) -> Result<Secret<String>, Failure> {
    match io::stdin().is_terminal().then(Prompt::of_terminal).flatten() {
        Some(prompt) => prompt.secret(&format!("Enter the {noun}")),
        None => first_line(&mut io::stdin().lock(), noun),
    }
}

/// Reads a line, without its end.
pub(super) fn first_line(from: &mut impl BufRead, noun: &str) -> Result<Secret<String>, Failure> {
    let mut bytes = Zeroizing::new(Vec::with_capacity(MAX_BYTES));
    let mut from = from.take(u64::try_from(MAX_BYTES).unwrap_or(u64::MAX));
    from.read_until(b'\n', &mut bytes)?;
    // In little-endian UTF-16, a line feed has a second byte.
    if bytes.contains(&0) && bytes.len() % 2 == 1 {
        from.take(1).read_to_end(&mut bytes)?;
    }
    let text = text::decode(&bytes).map_err(|error| format!("the {noun} on standard input: {error}"))?;
    match text.lines().next().unwrap_or_default() {
        "" => Err(format!("there is no {noun} on standard input").into()),
        line => Ok(Secret::new(line.to_owned())),
    }
}

pub(super) fn generate_password() -> Result<Secret<String>, Failure> {
    let mut bytes = Zeroizing::new([0; 18]);
    aws_lc_rs::rand::fill(bytes.as_mut()).map_err(|_| "the system has no randomness")?;
    Ok(spell_password(&bytes))
}

/// Writes each byte as a letter and a digit, because a password policy rejects letters that happen to spell the user's name.
/// The ending has each class of characters that a policy can require.
fn spell_password(bytes: &[u8; 18]) -> Secret<String> {
    let pairs = bytes.iter().flat_map(|byte| [b'a' + byte / 10, b'0' + byte % 10]);
    Secret::new(pairs.map(char::from).chain(".K7x".chars()).collect())
}

/// Longer than any valid password.
const MAX_BYTES: usize = 8192;

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn a_generated_password_keeps_every_bit_and_spells_no_name() {
        let passwords: BTreeSet<String> =
            (0..=u8::MAX).map(|byte| spell_password(&[byte; 18]).expose().clone()).collect();

        assert_eq!(passwords.len(), 256);
        for password in passwords {
            assert_eq!(password.len(), 40, "policies on length accept what earlier releases generated");
            assert!(password.split(|one: char| !one.is_alphabetic()).all(|letters| letters.len() <= 1));
        }
    }

    #[test]
    fn a_password_is_one_line_and_nothing_of_it_is_cut() {
        let read = |mut bytes: &[u8]| first_line(&mut bytes, "password");
        for (input, password) in
            [("secret\n", "secret"), ("secret", "secret"), (" a b \r\nmore\n", " a b "), ("x\n\n", "x")]
        {
            assert_eq!(read(input.as_bytes()).unwrap().expose(), password);
            let marked = format!("\u{feff}{input}");
            assert_eq!(read(marked.as_bytes()).unwrap().expose(), password);
            let of_windows: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
            assert_eq!(read(&of_windows).unwrap().expose(), password);
        }
        assert!(read(b"").is_err() && read(b"\n").is_err());
    }
}
