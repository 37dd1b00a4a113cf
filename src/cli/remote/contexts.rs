//! The sessions that `conclave login` has stored, in `$XDG_CONFIG_HOME/conclave/contexts.toml`.
//!
//! # Why a lock
//! A refresh token works once, and its reuse revokes the session. So a command holds the lock from reading the token until
//! it has stored the next one. Readers need no lock, because the file is replaced atomically. For the same reason, the lock
//! is on a second file.

use std::collections::BTreeMap;
use std::fs::{DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::cluster::Cluster;
use super::session::StoredSession;
use crate::config::text;
use crate::domain::AccountId;
use crate::output::Output;
use crate::terminal::printable;
use crate::{BadInput, Failure};

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Contexts {
    pub(crate) current: Option<String>,
    #[serde(default, rename = "contexts")]
    pub(crate) all: BTreeMap<String, Context>,
}

/// An account of a cluster, and who is signed in to it.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Context {
    #[serde(flatten)]
    pub(crate) cluster: Cluster,
    /// As the user has named it.
    pub(crate) account: String,
    /// Requests use the ID, because `main` can move to another account.
    pub(crate) account_id: String,
    /// `None` after `conclave logout`.
    pub(crate) session: Option<StoredSession>,
}

/// The right to change the file, until this value is dropped.
pub(crate) struct Lock {
    path: PathBuf,
    _file: File,
}

impl Contexts {
    pub(crate) fn read() -> Result<Self, Failure> {
        let Some(path) = path() else { return Ok(Self::default()) };
        let text = match text::read(&path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Self::default()),
            Err(error) => return Err(BadInput::unreadable(&path, &error).into()),
        };
        // The parser's own message would quote the line, which may hold a token.
        toml::from_str(&text).map_err(|error| {
            let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
            let line = before.matches('\n').count() + 1;
            let advice = "correct the file, or delete it and run `conclave login`";
            BadInput(format!("{}:{line}: invalid context: {advice}", path.display())).into()
        })
    }

    /// Waits for other commands that change the file, and reads it.
    pub(crate) async fn lock() -> Result<(Self, Lock), Failure> {
        let path = path().ok_or("there is no directory for contexts: set HOME or XDG_CONFIG_HOME")?;
        let lock_path = path.with_extension("lock");
        let file = tokio::task::spawn_blocking(move || lock_file(&lock_path)).await?;
        let file = file.map_err(|error| format!("cannot write {}: {error}", path.display()))?;
        Ok((Self::read()?, Lock { path, _file: file }))
    }

    pub(crate) fn save(&self, lock: &Lock) -> Result<(), Failure> {
        let mut file = Output::create(&lock.path)?;
        file.write(Zeroizing::new(toml::to_string(self)?).as_bytes())?;
        file.finish()
    }

    pub(crate) fn get(&self, name: &str) -> Result<&Context, BadInput> {
        let unknown = || format!("there is no context {}: see `conclave context list`", printable(name));
        self.all.get(name).ok_or_else(|| BadInput(unknown()))
    }
}

impl Context {
    pub(crate) fn is_account(&self, name: &str) -> bool {
        self.account == name || AccountId::parse(name).is_ok_and(|id| id.as_str() == self.account_id)
    }
}

fn lock_file(path: &Path) -> io::Result<File> {
    DirBuilder::new().recursive(true).mode(0o700).create(path.parent().unwrap_or(path))?;
    let file = File::options().create(true).append(true).mode(0o600).open(path)?;
    file.lock()?;
    Ok(file)
}

fn path() -> Option<PathBuf> {
    let directory = |name: &str| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let base = directory("XDG_CONFIG_HOME").or_else(|| Some(directory("HOME")?.join(".config")))?;
    Some(base.join("conclave/contexts.toml"))
}
