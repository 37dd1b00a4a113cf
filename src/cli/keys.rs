//! `conclave keys`: shows which key encrypts which data, and replaces keys while the nodes run.
//!
//! ```text
//! conclave keys add        on one machine: a new key, last in the key file; copy the file to all nodes
//! conclave keys confirm    on one node: checks the renewed copy of the key file that is kept away from the nodes
//! conclave keys reload     on each node: now all of them can decrypt with the new key
//! conclave keys promote    on one machine: the last key becomes the first; copy the file to all nodes
//! conclave keys reload     on each node: encrypts everything with the new key
//! conclave keys status     on each node: the old key encrypts nothing any more
//! conclave keys drop       on one machine: leaves the first key only; copy the file, reload on each node
//! ```

mod copy;

use std::path::PathBuf;

use clap::Subcommand;
use serde::Deserialize;

use super::operator::{self, read};
use super::{Failure, PlaceArgs, say};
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
    /// Check your copy of the key file, and record that it exists. Until then, `doctor` and the console warn.
    Confirm {
        #[command(flatten)]
        place: PlaceArgs,
        /// The copy that you keep away from the nodes, or `-` for standard input. It must hold all keys of this node.
        file: PathBuf,
    },
    /// Move the last key of the key file to the front. It encrypts after the next `keys reload`. Run `keys confirm` first.
    Promote {
        #[command(flatten)]
        place: PlaceArgs,
    },
    /// Remove all keys except the first from the key file. This fails while the node on this machine still needs them.
    Drop {
        #[command(flatten)]
        place: PlaceArgs,
    },
}

impl KeysCommand {
    pub(super) const fn place(&self) -> &PlaceArgs {
        match self {
            Self::Status { place, .. }
            | Self::Confirm { place, .. }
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
    /// `None` if the cluster does not ask for a copy.
    copy_confirmed: Option<bool>,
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
    let result = match command {
        KeysCommand::Status { json, .. } => status(config, *json).await,
        KeysCommand::Reload { .. } => reload(config).await,
        KeysCommand::Add { .. } => edit(config, KeyEdit::Add),
        KeysCommand::Confirm { file, .. } => copy::confirm(config, file).await,
        KeysCommand::Promote { .. } => edit(config, KeyEdit::Promote),
        KeysCommand::Drop { .. } => drop_others(config).await,
    };

    // A rotation outdates the copy that has kept the key file from vanishing with its container.
    for path in config.find_volatile_paths().iter().filter(|path| path.content == "key file") {
        crate::terminal::note(&format!("warning: {path}. {}", path.remedy));
    }
    result
}

/// What to do about a key without a confirmed copy.
pub(super) const CONFIRM_COPY: &str =
    "copy the keys to a safe place away from the nodes and the backups, and run `conclave keys confirm COPY`";

async fn status(config: &Config, json: bool) -> Result<(), Failure> {
    let answer = operator::ask(config, "GET", PATH).await?;
    if json {
        say(answer.trim_end());
    } else {
        say(table(&read(&answer)?).trim_end());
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
            say(&format!("{data_keys} data keys and {secrets} secrets are re-encrypted\n"));
            say(table(&done.now).trim_end());
            return Ok(());
        }
    }
}

/// Without a running node, as on the host of containers, only a later reload notices that a key is still needed.
async fn drop_others(config: &Config) -> Result<(), Failure> {
    let kept = operator::keys(config).ok().and_then(|keys| keys.key_ids().next()).map(|id| id.to_string());
    let loaded = operator::ask(config, "GET", PATH).await.and_then(|answer| read::<Keys>(&answer));

    let is_needed = |key: &&Key| Some(&key.id) != kept.as_ref() && key.data_keys + key.secrets > 0;
    if let Some(key) = loaded.iter().flat_map(|loaded| &loaded.keys).find(is_needed) {
        return Err(format!(
            "the node still has data that is encrypted with key {}, so nothing was dropped: run `conclave keys reload` on \
             all nodes, and check `conclave keys status`",
            key.id
        )
        .into());
    }
    edit(config, KeyEdit::DropOthers)
}

fn edit(config: &Config, edit: KeyEdit) -> Result<(), Failure> {
    let KeySource::File(path) = KeySource::of(config) else {
        return Err("the keys come from the setting encryption_key: change it there, and restart".into());
    };
    let sealer = Kek::edit_file(&path, edit)?;
    say(&path.display().to_string());
    for (index, id) in sealer.key_ids().enumerate() {
        say(&format!("{id}  {}", if index == 0 { ENCRYPTS } else { DECRYPTS }));
    }
    say("Copy the file to all nodes, then run `conclave keys reload` on each.");
    say(&advise_on_copy(edit));
    Ok(())
}

fn advise_on_copy(edit: KeyEdit) -> String {
    match edit {
        KeyEdit::Add => {
            format!("Your copy of the key file lacks the new key. Before `keys promote`, {CONFIRM_COPY}.")
        }
        KeyEdit::Promote => format!(
            "After the reload, new backups require the first key. If your copy is older than `keys add`, first {CONFIRM_COPY}."
        ),
        KeyEdit::DropOthers => "Keep your copy of the dropped keys as long as backups need them.".to_owned(),
    }
}

fn table(keys: &Keys) -> String {
    let mut lines = vec![format!("{:<18}{:<9}{:>9}{:>9}", "KEY", "ROLE", "DATA KEYS", "SECRETS")];
    for Key { id, role, data_keys, secrets, .. } in &keys.keys {
        let role = shown(role);
        lines.push(format!("{id:<18}{role:<9}{data_keys:>9}{secrets:>9}"));
    }
    let more = match keys.outdated {
        0 if keys.keys.len() > 1 => "\nEverything here is encrypted with the first key.\n".to_owned(),
        0 => String::new(),
        count => format!("\n{count} are not encrypted with the first key: run `conclave keys reload`.\n"),
    };
    lines.push(more);
    lines.join("\n") + &describe_copies(&keys.keys)
}

fn describe_copies(keys: &[Key]) -> String {
    let unconfirmed: Vec<&str> =
        keys.iter().filter(|key| key.copy_confirmed == Some(false)).map(|key| key.id.as_str()).collect();
    if unconfirmed.is_empty() {
        return String::new();
    }
    format!(
        "\nNo copy of {} is confirmed. Now, and before each `keys promote`, {CONFIRM_COPY}.\n",
        unconfirmed.join(", ")
    )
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
            copy_confirmed: None,
        };
        let (new, old) = (key("00000000000000aa", "seals", 3, 10), key("00000000000000bb", "opens", 1, 0));
        let expected = "KEY               ROLE     DATA KEYS  SECRETS\n\
            00000000000000aa  encrypts         3       10\n\
            00000000000000bb  decrypts         1        0\n\
            \n1 are not encrypted with the first key: run `conclave keys reload`.\n";
        assert_eq!(table(&Keys { keys: vec![new, old], outdated: 1 }), expected);
        let only = Keys { keys: vec![key("00000000000000aa", "seals", 3, 10)], outdated: 0 };
        assert!(table(&only).ends_with("3       10\n"));

        let copied = Key { copy_confirmed: Some(true), ..key("00000000000000aa", "seals", 3, 10) };
        let added = Key { copy_confirmed: Some(false), ..key("00000000000000bb", "opens", 0, 0) };
        let text = table(&Keys { keys: vec![copied, added], outdated: 0 });
        assert!(text.contains("No copy of 00000000000000bb is confirmed"), "{text}");
    }
}
