//! Sends requests to the node on this machine as its operator: access to the key file makes an operator.

use std::path::Path;

use super::Failure;
use super::ask::{Answer, ask_with_token};
use crate::auth::key_file::KeySource;
use crate::auth::seal::Sealer;
use crate::config::Config;

/// Reads the keys that authenticate an operator.
///
/// # Errors
/// When the keys cannot be read. If there is no data folder, the error suggests naming the settings of the right node.
pub(super) fn keys(config: &Config) -> Result<Sealer, Failure> {
    KeySource::of(config).read().map_err(|error| {
        let way_out = if config.data_dir.try_exists().unwrap_or(true) {
            ""
        } else if Path::new("/etc/conclave/conclave.toml").exists() {
            "; no node has its data here. For the packaged service: export CONCLAVE_CONFIG=/etc/conclave/conclave.toml"
        } else {
            "; no node has its data here: specify its configuration file with --config"
        };
        format!("{error}{way_out}").into()
    })
}

/// Sends a request to the node of these settings.
pub(super) async fn ask(config: &Config, method: &str, path: &str) -> Result<String, Failure> {
    send(config, method, path, None).await
}

/// As [`ask`], with a body.
pub(super) async fn send(
    config: &Config,
    method: &str,
    path: &str,
    json: Option<&str>,
) -> Result<String, Failure> {
    let mut refused = None;
    // During a key rotation, the node may not know the first key yet.
    for token in keys(config)?.operator_tokens() {
        let Answer { status, body, .. } = ask_with_token(config, method, path, &token, json).await?;
        match status {
            200..=299 => return Ok(body),
            401 => refused = Some(body),
            _ => return Err(rejection(config, status, &body)),
        }
    }
    Err(rejection(config, 401, &refused.unwrap_or_default()))
}

/// Reads the answer of a node.
///
/// # Errors
/// When the answer is not in the expected format.
pub(super) fn read<T: serde::de::DeserializeOwned>(answer: &str) -> Result<T, Failure> {
    serde_json::from_str(answer).map_err(|error| format!("unexpected response from the node: {error}").into())
}

/// Returns the message for the operator: that of the node, if there is one.
pub(super) fn rejection(config: &Config, status: u16, body: &str) -> Failure {
    #[derive(serde::Deserialize)]
    struct Problem {
        detail: String,
        code: String,
    }
    match serde_json::from_str::<Problem>(body) {
        // Scripts look for the code.
        Ok(Problem { detail, code }) => format!("{detail} ({code})").into(),
        Err(_) => format!("the node at {} responded with {status}: {body}", config.http_listen).into(),
    }
}
