//! `conclave keys confirm`: checks a copy of the keys, and lets the cluster record that it exists.

use std::fs::{File, Metadata};
use std::io;
use std::os::fd::AsFd as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use serde_json::json;

use crate::auth::kek::Kek;
use crate::auth::seal::Sealer;
use crate::config::Config;
use crate::config::access::{Need, explain};
use crate::{Failure, operator, say};

pub(super) async fn confirm(config: &Config, copy: &Path) -> Result<(), Failure> {
    let keys = check(config, &operator::keys(config)?, copy)?;

    let body = json!({"keys": keys}).to_string();
    operator::send(config, "POST", "/v1/cluster/keys/confirm", Some(&body)).await?;

    say(&format!("The copy is confirmed. It holds {}.", keys.join(", ")));
    say("Keep it away from the nodes and the backups.");
    Ok(())
}

/// Returns the IDs of the node's keys if the copy holds all of them. So a copy from before `keys add` is rejected.
fn check(config: &Config, own: &Sealer, copy: &Path) -> Result<Vec<String>, Failure> {
    let is_stdin = copy == Path::new("-");
    let name = if is_stdin { Path::new("standard input") } else { copy };
    let opened = if is_stdin {
        io::stdin().as_fd().try_clone_to_owned().map(File::from)
    } else {
        File::open(copy).map_err(|error| explain(copy, Need::ReadFile, error))
    };
    let file = opened.map_err(|error| format!("cannot read {}: {error}", name.display()))?;

    if is_same_file(&file.metadata()?, &config.key_file) {
        return Err(format!("{} is the node's own key file: {ELSEWHERE}", name.display()).into());
    }
    if !is_stdin && is_inside(copy, &config.data_dir) {
        return Err(format!("{} is in the node's data directory: {ELSEWHERE}", name.display()).into());
    }

    let copied = Kek::read_copy(name, file)?;
    if let Some(missing) = own.key_ids().find(|id| copied.key_ids().all(|other| other != *id)) {
        return Err(format!("{} lacks the key {missing}: copy the current keys again", name.display()).into());
    }
    Ok(own.key_ids().map(|id| id.to_string()).collect())
}

const ELSEWHERE: &str = "confirm a copy that you keep away from the nodes";

/// Also finds links, and a redirection of standard input.
fn is_same_file(file: &Metadata, path: &Path) -> bool {
    path.metadata().is_ok_and(|other| (other.dev(), other.ino()) == (file.dev(), file.ino()))
}

fn is_inside(file: &Path, directory: &Path) -> bool {
    let resolved = file.canonicalize().ok().zip(directory.canonicalize().ok());
    resolved.is_some_and(|(file, directory)| file.starts_with(directory))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::auth::key_file::KeyEdit;
    use crate::config::Flags;

    #[test]
    fn only_a_whole_copy_in_another_place_counts() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        let flags = Flags::default().with("data_dir", at("data").to_str());
        let config = Config::load(flags, None, Vec::new()).unwrap();
        fs::create_dir(at("data")).unwrap();

        Kek::read_or_create_file(&config.key_file).unwrap();
        fs::copy(&config.key_file, at("old")).unwrap();
        let own = Kek::edit_file(&config.key_file, KeyEdit::Add).unwrap();
        let text = fs::read_to_string(&config.key_file).unwrap();

        let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        fs::write(at("utf-16"), windows.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>())
            .unwrap();
        fs::write(at("setting"), format!("\"{}\"", text.trim().replace('\n', ","))).unwrap();
        for name in ["utf-16", "setting"] {
            assert_eq!(check(&config, &own, &at(name)).unwrap().len(), 2, "{name}");
        }

        fs::hard_link(&config.key_file, at("link")).unwrap();
        fs::write(at("data/copy"), &text).unwrap();
        fs::write(at("other"), "hunter2").unwrap();
        for (name, expected) in [
            ("old", "lacks the key"),
            ("data.kek", "own key file"),
            ("link", "own key file"),
            ("data/copy", "in the node's data directory"),
            ("other", "line 1"),
            ("missing", "cannot read"),
        ] {
            let error = check(&config, &own, &at(name)).unwrap_err().to_string();
            assert!(error.contains(expected) && !error.contains("hunter2"), "{name}: {error}");
        }
    }
}
