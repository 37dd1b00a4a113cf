//! `conclave admin create`: creates an administrator of the default account.

use std::io::{self, Write as _};

use serde::Deserialize;
use serde_json::json;

use super::{AdminCommand, Failure, operator, secret_input};
use crate::config::Config;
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
    let password = secret_input::password(*password_stdin)?;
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
