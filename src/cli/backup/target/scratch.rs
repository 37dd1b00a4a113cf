//! The temporary directory of a restore. It holds only encrypted files.

use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use crate::Failure;
use crate::auth::mint::Mint;

/// Deleted when dropped.
pub(super) struct Scratch(PathBuf);

impl Scratch {
    /// Falls back to a place beside the data directory, because a container may have no writable `/tmp`.
    pub(super) fn create(data_dir: &Path) -> Result<Self, Failure> {
        let name = format!("conclave-restore-{}", Mint::random().uuid()?);
        let create = |path: PathBuf| DirBuilder::new().mode(0o700).create(&path).map(|()| Self(path));

        let created =
            create(std::env::temp_dir().join(&name)).or_else(|_| create(data_dir.with_file_name(&name)));
        created.map_err(|error| {
            format!("cannot create a temporary directory: {error}. Set TMPDIR to a writable one").into()
        })
    }

    pub(super) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        drop(fs::remove_dir_all(&self.0));
    }
}
