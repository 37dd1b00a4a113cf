//! `conclave node token`: manages join tokens, each of which lets one new node join.

use std::time::Duration;

use clap::Subcommand;
use serde::Deserialize;
use serde_json::json;

use super::operator::{self, read};
use super::terminal::note;
use super::{Failure, PlaceArgs, say};
use crate::config::Config;

#[derive(Debug, Subcommand)]
pub(super) enum TokenCommand {
    /// Create a join token, which lets one new node join. Treat it like a password.
    Create {
        #[command(flatten)]
        place: PlaceArgs,
        /// How long the token is valid: 30m, 2h, up to 7d.
        #[arg(long, value_name = "TIME", default_value = "1h", value_parser = crate::date::parse_duration)]
        expires: Duration,
        /// The new node stays a learner, which never votes.
        #[arg(long)]
        learner: bool,
        /// Node to remove once the new node has replaced it.
        #[arg(long, value_name = "NODE")]
        replaces: Option<u64>,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// List the join tokens, without their secrets.
    List {
        #[command(flatten)]
        place: PlaceArgs,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Revoke a join token.
    Revoke {
        #[command(flatten)]
        place: PlaceArgs,
        /// ID of the token, from `conclave node token list`.
        id: uuid::Uuid,
    },
}

impl TokenCommand {
    pub(super) const fn place(&self) -> &PlaceArgs {
        match self {
            Self::Create { place, .. } | Self::List { place, .. } | Self::Revoke { place, .. } => place,
        }
    }
}

/// A new token.
#[derive(Debug, Deserialize)]
pub(super) struct Made {
    pub(super) token: String,
    pub(super) expires_at: String,
}

#[derive(Debug, Deserialize)]
struct Tokens {
    tokens: Vec<Kept>,
}

#[derive(Debug, Deserialize)]
struct Kept {
    id: String,
    state: String,
    role: String,
    expires_at: String,
    used_by: Option<u64>,
    replaces: Option<u64>,
}

const PATH: &str = "/v1/cluster/join-tokens";
/// The default lifetime of a token.
pub(super) const DEFAULT_S: u64 = 3600;

pub(super) async fn run(config: &Config, command: &TokenCommand) -> Result<(), Failure> {
    match command {
        TokenCommand::Create { expires, learner, replaces, json, .. } => {
            let answer = create(config, expires.as_secs(), *learner, *replaces).await?;
            if *json {
                say(answer.trim_end());
                return Ok(());
            }
            let made: Made = read(&answer)?;
            // Only the token goes to standard output, so that another command can use it.
            note(&format!(
                "valid for one node until {}; on its machine: conclave join TOKEN",
                made.expires_at
            ));
            say(&made.token);
            Ok(())
        }
        TokenCommand::List { json, .. } => {
            let answer = operator::ask(config, "GET", PATH).await?;
            if *json {
                say(answer.trim_end());
                return Ok(());
            }
            let all: Tokens = read(&answer)?;
            say(&format!(
                "{:<38}{:<9}{:<9}{:<26}{:<9}{}",
                "ID", "STATE", "ROLE", "EXPIRES", "USED BY", "REPLACES"
            ));
            let node = |node: Option<u64>| node.map_or("-".to_owned(), |node| node.to_string());
            for each in all.tokens {
                let Kept { id, state, role, expires_at, used_by, replaces } = each;
                let (used_by, replaces) = (node(used_by), node(replaces));
                say(&format!("{id:<38}{state:<9}{role:<9}{expires_at:<26}{used_by:<9}{replaces}"));
            }
            Ok(())
        }
        TokenCommand::Revoke { id, .. } => {
            operator::send(config, "DELETE", &format!("{PATH}/{id}"), None).await?;
            say(&format!("the join token {id} is revoked"));
            Ok(())
        }
    }
}

/// Creates a token through the node on this machine.
pub(super) async fn make(
    config: &Config,
    expires_in_s: u64,
    learner: bool,
    replaces: Option<u64>,
) -> Result<Made, Failure> {
    read(&create(config, expires_in_s, learner, replaces).await?)
}

/// Returns the node's response, and warns of the zones in which a new voter would cost the cluster its zone tolerance.
async fn create(
    config: &Config,
    expires_in_s: u64,
    learner: bool,
    replaces: Option<u64>,
) -> Result<String, Failure> {
    let answer = operator::send(config, "POST", PATH, Some(&body(expires_in_s, learner, replaces))).await?;

    if !learner
        && let Ok(members) = super::members::fetch(config).await
        && let Some(warning) = members.zones().warn_of_join(replaces.map(conclave_cluster::NodeId))
    {
        super::terminal::note(&format!("warning: {warning}"));
    }
    Ok(answer)
}

fn body(expires_in_s: u64, learner: bool, replaces: Option<u64>) -> String {
    json!({ "expires_in_s": expires_in_s, "learner": learner, "replaces": replaces }).to_string()
}
