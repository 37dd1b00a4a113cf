//! The temporary directory of a restore. It holds only encrypted files.

use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use conclave_cluster::offline::SCRATCH_PREFIX;

use crate::Failure;
use crate::auth::mint::Mint;

/// Deleted when dropped.
pub(super) struct Scratch(PathBuf);

impl Scratch {
    /// Falls back to the data directory, which may be the only writable one in a container.
    pub(super) fn create(data_dir: &Path) -> Result<Self, Failure> {
        Self::create_in(&std::env::temp_dir(), data_dir)
    }

    fn create_in(preferred: &Path, data_dir: &Path) -> Result<Self, Failure> {
        let name = format!("{SCRATCH_PREFIX}{}", Mint::random().uuid()?);
        let create =
            |path: PathBuf| DirBuilder::new().recursive(true).mode(0o700).create(&path).map(|()| Self(path));

        let created = create(preferred.join(&name)).or_else(|_| create(data_dir.join(&name)));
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

#[cfg(test)]
mod tests {
    use conclave_cluster::offline::check_empty;

    use super::*;

    #[test]
    fn the_data_directory_is_the_fallback_and_still_counts_as_empty() {
        let root = tempfile::tempdir().unwrap();
        let [unusable, data_dir] = ["file", "data"].map(|name| root.path().join(name));
        fs::write(&unusable, "").unwrap();

        let scratch = Scratch::create_in(&unusable, &data_dir).unwrap();
        assert!(scratch.path().starts_with(&data_dir) && check_empty::<()>(&data_dir).is_ok());

        drop(scratch);
        assert_eq!(fs::read_dir(data_dir).unwrap().count(), 0);
    }
}
