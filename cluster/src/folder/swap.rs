//! Replaces the parts of a data folder by new ones, in steps that can be continued after a crash.
//!
//! ```text
//! unfinished/           the new parts, while they are written
//! unfinished/ready      all of them are complete and durable; holds the name of the folder for the old ones
//! before-…/             the old parts, once they were moved out
//! ```
//!
//! # Why
//! A data folder may be a mount point, which cannot be renamed, so its parts are renamed and not the folder.
//! Once `ready` exists, the replacement is decided: each part is moved out and in by a rename. The folder shows
//! which parts were moved, so the next attempt after a crash continues there. `identity.toml` moves last:
//! without it no start succeeds.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::{DataFolder, FolderError, take_lock};
use crate::files::{self, FileError};

/// The new parts of a folder.
pub(crate) struct Unfinished {
    data: PathBuf,
}

impl Unfinished {
    /// Starts a new replacement, and removes the files of an earlier attempt. The caller holds the folder's lock.
    pub(crate) fn begin(data: &Path) -> Result<Self, FileError> {
        let path = data.join(UNFINISHED);
        if files::exists(&path)? {
            fs::remove_dir_all(&path).map_err(files::at(&path))?;
        }
        files::create_folder(&path)?;
        Ok(Self { data: data.to_owned() })
    }

    /// Where the new parts are written.
    pub(crate) fn path(&self) -> PathBuf {
        self.data.join(UNFINISHED)
    }

    /// Decides the replacement, once all parts are durable, and moves them in. The old parts move to `aside`.
    pub(crate) fn settle(self, aside: Option<&str>) -> Result<Option<PathBuf>, FileError> {
        files::write(&self.path().join(READY), aside.unwrap_or_default().as_bytes())?;
        files::sync_folder(&self.data)?;
        move_in(&self.data)
    }
}

/// Finishes a restore or recovery that was interrupted after its replacement was decided; `None` if there is
/// none. Otherwise returns where the old parts are: a recovery has some, a restore has none.
///
/// # Errors
/// When another process uses the folder, or a part cannot be moved. A retry continues there.
pub fn finish(data: &Path) -> Result<Option<Option<PathBuf>>, FolderError> {
    if !files::exists(&data.join(UNFINISHED).join(READY))? {
        return Ok(None);
    }
    let _lock = take_lock(data)?;
    Ok(Some(move_in(data)?))
}

/// Refuses a folder whose replacement is not finished.
pub(crate) fn check(data: &Path) -> Result<(), FolderError> {
    let unfinished = data.join(UNFINISHED);
    let is_decided = files::exists(&unfinished.join(READY))?;
    let is_nobodys = files::exists(&unfinished)? && !files::exists(&data.join(DataFolder::IDENTITY_FILE))?;
    if is_decided || is_nobodys { Err(FolderError::Interrupted(data.to_owned())) } else { Ok(()) }
}

/// Whether a restore or recovery has created the folder with this name.
pub(crate) fn is_ours(name: &str) -> bool {
    name == UNFINISHED
}

fn move_in(data: &Path) -> Result<Option<PathBuf>, FileError> {
    let new = data.join(UNFINISHED);
    let aside = Some(files::read_text(&new.join(READY))?).filter(|name| !name.is_empty());
    let aside = aside.map(|name| data.join(name));
    if let Some(aside) = &aside {
        files::create_folder(aside)?;
    }
    for name in parts(&new)? {
        let (from, to) = (new.join(&name), data.join(&name));
        if let Some(aside) = &aside
            && files::exists(&to)?
        {
            rename(&to, &aside.join(&name))?;
            files::sync_folder(aside)?;
            files::sync_folder(data)?;
        }
        rename(&from, &to)?;
        files::sync_folder(data)?;
    }
    fs::remove_dir_all(&new).map_err(files::at(&new))?;
    files::sync_folder(data)?;
    Ok(aside)
}

/// The parts that have not been moved in yet, the identity last.
fn parts(new: &Path) -> Result<Vec<String>, FileError> {
    let read = || -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(new)? {
            names.extend(entry?.file_name().into_string().ok().filter(|name| name != READY));
        }
        Ok(names)
    };
    let mut names = read().map_err(files::at(new))?;
    names.sort_by_key(|name| (name == DataFolder::IDENTITY_FILE, name.clone()));
    Ok(names)
}

fn rename(from: &Path, to: &Path) -> Result<(), FileError> {
    fs::rename(from, to).map_err(files::at(from))
}

const UNFINISHED: &str = "unfinished";
const READY: &str = "ready";

#[cfg(test)]
mod tests {
    use super::*;

    fn fill(folder: &Path, content: &str) {
        fs::create_dir_all(folder.join("state/inner")).unwrap();
        for name in ["identity.toml", "ca.key", "state/inner/file"] {
            fs::write(folder.join(name), content).unwrap();
        }
    }

    fn content(folder: &Path) -> Vec<String> {
        ["identity.toml", "ca.key", "state/inner/file"]
            .map(|name| fs::read_to_string(folder.join(name)).unwrap_or_else(|_| "none".to_owned()))
            .to_vec()
    }

    /// A replacement that was interrupted between any two renames continues there, and no start succeeds before.
    #[test]
    fn a_swap_goes_on_wherever_it_was_interrupted() {
        for stop in 0..=6 {
            let dir = tempfile::tempdir().unwrap();
            let data = dir.path();
            fill(data, "old");
            fs::write(data.join("other"), "kept").unwrap();
            let unfinished = Unfinished::begin(data).unwrap();
            fill(&unfinished.path(), "new");
            check(data).unwrap();
            files::write(&unfinished.path().join(READY), b"before-1").unwrap();
            files::create_folder(&data.join("before-1")).unwrap();
            // The first `stop` renames of `move_in`, before a power failure.
            let mut left = stop;
            for name in ["ca.key", "state", "identity.toml"] {
                for (from, to) in [("", "before-1"), (UNFINISHED, "")] {
                    if left > 0 {
                        fs::rename(data.join(from).join(name), data.join(to).join(name)).unwrap();
                        left -= 1;
                    }
                }
            }
            assert!(matches!(check(data), Err(FolderError::Interrupted(_))), "{stop}");
            let aside = finish(data).unwrap().unwrap().unwrap();
            assert_eq!(content(data), ["new"; 3], "{stop}");
            assert_eq!(content(&aside), ["old"; 3], "{stop}");
            assert_eq!(fs::read_to_string(data.join("other")).unwrap(), "kept");
            check(data).unwrap();
            assert_eq!(finish(data).unwrap(), None);
        }
    }

    #[test]
    fn before_it_is_decided_an_old_folder_is_as_it_was_and_a_new_one_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        fill(&Unfinished::begin(dir.path()).unwrap().path(), "new");
        assert!(matches!(check(dir.path()), Err(FolderError::Interrupted(_))));
        fill(dir.path(), "old");
        check(dir.path()).unwrap();
        assert_eq!(finish(dir.path()).unwrap(), None);
        let again = Unfinished::begin(dir.path()).unwrap();
        assert_eq!(fs::read_dir(again.path()).unwrap().count(), 0);
        assert_eq!(content(dir.path()), ["old"; 3]);
    }
}
