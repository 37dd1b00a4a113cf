//! `conclave keys`: shows which key encrypts which data, and replaces keys while the nodes run.
//!
//! ```text
//! conclave keys add        on one machine: a new key, last in the key file; copy the file to all nodes
//! conclave keys reload     on each node: now all of them can decrypt with the new key
//! conclave keys promote    on one machine: the last key becomes the first; copy the file to all nodes
//! conclave keys reload     on each node: encrypts everything with the new key
//! conclave keys status     on each node: the old key encrypts nothing any more
//! conclave keys drop       on one machine: leaves the first key only; copy the file, reload on each node
//! ```

use clap::Subcommand;
use serde::Deserialize;

use super::operator::{self, read};
use super::{Failure, PlaceArgs};
use crate::auth::kek::Kek;
use crate::auth::key_file::{KeyEdit, KeySource};
use crate::config::Config;

#[derive(Debug, Subcommand)]
pub(super) enum KeysCommand {
    /// Show what each key encrypts on this node. Only the key IDs are printed.
    Status {
        #[command(flatten)]
        place: PlaceArgs,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Reload the key file on this node, and encrypt everything with its first key.
    Reload {
        #[command(flatten)]
        place: PlaceArgs,
    },
    /// Add a new key at the end of the key file. It can decrypt, but does not encrypt yet.
    Add {
        #[command(flatten)]
        place: PlaceArgs,
    },
    /// Move the last key of the key file to the front. It encrypts after the next `keys reload`.
    Promote {
        #[command(flatten)]
        place: PlaceArgs,
    },
    /// Remove all keys except the first from the key file. A node that still needs them rejects the reload.
    Drop {
        #[command(flatten)]
        place: PlaceArgs,
    },
}

impl KeysCommand {
    pub(super) const fn place(&self) -> &PlaceArgs {
        match self {
            Self::Status { place, .. }
            | Self::Reload { place }
            | Self::Add { place }
            | Self::Promote { place }
            | Self::Drop { place } => place,
        }
    }
}

/// The answer of `GET /v1/cluster/keys`.
#[derive(Debug, Deserialize)]
struct Keys {
    keys: Vec<Key>,
    outdated: usize,
}

#[derive(Debug, Deserialize)]
struct Key {
    id: String,
    role: String,
    data_keys: usize,
    secrets: usize,
}

/// The answer of `POST /v1/cluster/keys/reload`.
#[derive(Debug, Deserialize)]
struct Reloaded {
    data_keys: usize,
    secrets: usize,
    now: Keys,
}

const ENCRYPTS: &str = "encrypts";
const DECRYPTS: &str = "decrypts";

/// Translates the node's name for the role of a key.
fn shown(role: &str) -> &str {
    match role {
        "seals" => ENCRYPTS,
        "opens" => DECRYPTS,
        other => other,
    }
}

const PATH: &str = "/v1/cluster/keys";

pub(super) async fn run(config: &Config, command: &KeysCommand) -> Result<(), Failure> {
    match command {
        KeysCommand::Status { json, .. } => status(config, *json).await,
        KeysCommand::Reload { .. } => reload(config).await,
        KeysCommand::Add { .. } => edit(config, KeyEdit::Add),
        KeysCommand::Promote { .. } => edit(config, KeyEdit::Promote),
        KeysCommand::Drop { .. } => edit(config, KeyEdit::DropOthers),
    }
}

async fn status(config: &Config, json: bool) -> Result<(), Failure> {
    let answer = operator::ask(config, "GET", PATH).await?;
    if json {
        println!("{}", answer.trim_end());
    } else {
        print!("{}", table(&read(&answer)?));
    }
    Ok(())
}

async fn reload(config: &Config) -> Result<(), Failure> {
    let (mut data_keys, mut secrets) = (0, 0);
    loop {
        let answer = operator::ask(config, "POST", &format!("{PATH}/reload")).await?;
        let done: Reloaded = read(&answer)?;
        data_keys += done.data_keys;
        secrets += done.secrets;
        // One request has a time limit, so the node may need several of them.
        if done.now.outdated == 0 || done.data_keys + done.secrets == 0 {
            println!("{data_keys} data keys and {secrets} secrets are re-encrypted\n");
            print!("{}", table(&done.now));
            return Ok(());
        }
    }
}

fn edit(config: &Config, edit: KeyEdit) -> Result<(), Failure> {
    let KeySource::File(path) = KeySource::of(config) else {
        return Err("the keys come from the setting encryption_key: change it there, and restart".into());
    };
    let sealer = Kek::edit_file(&path, edit)?;
    println!("{}", path.display());
    for (index, id) in sealer.key_ids().enumerate() {
        println!("{id}  {}", if index == 0 { ENCRYPTS } else { DECRYPTS });
    }
    println!("Copy the file to all nodes, then run `conclave keys reload` on each.");
    Ok(())
}

fn table(keys: &Keys) -> String {
    let mut lines = vec![format!("{:<18}{:<9}{:>9}{:>9}", "KEY", "ROLE", "DATA KEYS", "SECRETS")];
    for Key { id, role, data_keys, secrets } in &keys.keys {
        let role = shown(role);
        lines.push(format!("{id:<18}{role:<9}{data_keys:>9}{secrets:>9}"));
    }
    let more = match keys.outdated {
        0 if keys.keys.len() > 1 => "\nEverything here is encrypted with the first key.\n".to_owned(),
        0 => String::new(),
        count => format!("\n{count} are not encrypted with the first key: run `conclave keys reload`.\n"),
    };
    lines.push(more);
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_says_what_each_key_encrypts() {
        let key = |id: &str, role: &str, data_keys, secrets| Key {
            id: id.to_owned(),
            role: role.to_owned(),
            data_keys,
            secrets,
        };
        let (new, old) = (key("00000000000000aa", "seals", 3, 10), key("00000000000000bb", "opens", 1, 0));
        let expected = "KEY               ROLE     DATA KEYS  SECRETS\n\
            00000000000000aa  encrypts         3       10\n\
            00000000000000bb  decrypts         1        0\n\
            \n1 are not encrypted with the first key: run `conclave keys reload`.\n";
        assert_eq!(table(&Keys { keys: vec![new, old], outdated: 1 }), expected);
        let only = Keys { keys: vec![key("00000000000000aa", "seals", 3, 10)], outdated: 0 };
        assert!(table(&only).ends_with("3       10\n"));
    }
}
