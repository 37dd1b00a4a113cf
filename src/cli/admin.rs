//! `conclave admin create`: creates an administrator of the default account.
//!
//! # Why the password is not an argument
//! Every user of a machine can see command lines, and shells store them. The password is read from standard input, or
//! is generated here and printed once.

use std::io::{self, BufRead, Read as _, Write as _};

use serde::Deserialize;
use serde_json::json;
use zeroize::Zeroizing;

use super::{AdminCommand, Failure, operator};
use crate::auth::mint::{ApiKeyForm, Mint};
use crate::config::{Config, text};
use crate::secret::Secret;

/// The answer of `POST /v1/cluster/admins`.
#[derive(Debug, Deserialize)]
struct Made {
    id: String,
    username: String,
}

const PATH: &str = "/v1/cluster/admins";

pub(super) async fn run(config: &Config, command: &AdminCommand) -> Result<(), Failure> {
    let AdminCommand::Create { username, email, password_stdin, .. } = command;
    let password = if *password_stdin { first_line(&mut io::stdin().lock())? } else { made_up()? };
    let body = json!({"username": username, "email": email, "password": password.expose()});
    let body = Secret::new(body.to_string());
    let answer = operator::send(config, "POST", PATH, Some(body.expose())).await?;
    let made: Made = operator::read(&answer)?;
    let mut said = format!("administrator {} ({})\n", made.username, made.id);
    if !password_stdin {
        said = format!("{said}password: {}\nIt is shown only once.\n", password.expose());
    }
    // Not `print!`, which panics if standard output is closed.
    Ok(io::stdout().write_all(Secret::new(said).expose().as_bytes())?)
}

/// Reads a line, without its end.
pub(super) fn first_line(from: &mut impl BufRead) -> Result<Secret<String>, Failure> {
    let mut bytes = Zeroizing::new(Vec::with_capacity(MAX_BYTES));
    let mut from = from.take(u64::try_from(MAX_BYTES).unwrap_or(u64::MAX));
    from.read_until(b'\n', &mut bytes)?;
    // In little-endian UTF-16, a line feed has a second byte.
    if bytes.contains(&0) && bytes.len() % 2 == 1 {
        from.take(1).read_to_end(&mut bytes)?;
    }
    let text = text::decode(&bytes).map_err(|error| format!("the password on standard input: {error}"))?;
    match text.lines().next().unwrap_or_default() {
        "" => Err("there is no password on standard input".into()),
        line => Ok(Secret::new(line.to_owned())),
    }
}

/// Longer than any valid password.
const MAX_BYTES: usize = 8192;

/// Generates a password of 122 random bits, in characters that are easy to read aloud.
pub(super) fn made_up() -> Result<Secret<String>, Failure> {
    Ok(Mint::random().api_key(ApiKeyForm::Uuid4)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_one_line_and_nothing_of_it_is_cut() {
        for (input, password) in
            [("secret\n", "secret"), ("secret", "secret"), (" a b \r\nmore\n", " a b "), ("x\n\n", "x")]
        {
            assert_eq!(first_line(&mut input.as_bytes()).unwrap().expose(), password);
            let marked = format!("\u{feff}{input}");
            assert_eq!(first_line(&mut marked.as_bytes()).unwrap().expose(), password);
            let of_windows: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
            assert_eq!(first_line(&mut &*of_windows).unwrap().expose(), password);
        }
        assert!(first_line(&mut "".as_bytes()).is_err() && first_line(&mut "\n".as_bytes()).is_err());
    }
}
