//! A backup on standard input or output. It is verified before it is used, so it needs a file in between.

use std::fs::{self, File};
use std::io::{self, IsTerminal};
use std::os::fd::AsRawFd;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use crate::auth::mint::Mint;
use crate::config::Config;
use crate::{BadInput, Failure};

/// A file without a name, so that nothing stays behind, and an empty data directory stays empty.
pub(super) struct Spool {
    pub(super) file: File,
}

impl Spool {
    /// The image has no directory for temporary files, and its only volume may be the data directory.
    pub(super) fn create(config: &Config) -> Result<Self, Failure> {
        let name = format!(".conclave-{}", Mint::random().uuid()?);
        let create_in = |directory: &Path| {
            let path = directory.join(&name);
            let file = File::options().read(true).write(true).create_new(true).mode(0o600).open(&path)?;
            fs::remove_file(&path).map(|()| Self { file })
        };

        let parent = config.data_dir.parent().unwrap_or(&config.data_dir);
        let created = create_in(&std::env::temp_dir())
            .or_else(|_| create_in(parent))
            .or_else(|_| create_in(&config.data_dir));
        Ok(created.map_err(|error| format!("cannot create a temporary file: {error}; set TMPDIR"))?)
    }

    pub(super) fn read_stdin(config: &Config) -> Result<Self, Failure> {
        if io::stdin().is_terminal() {
            return Err(BadInput("`-` reads the backup from standard input: add `< FILE`".to_owned()).into());
        }

        let mut spool = Self::create(config)?;
        match io::copy(&mut io::stdin(), &mut spool.file) {
            Ok(0) => {
                Err(BadInput("standard input is empty; `docker run` and `docker exec` require -i".to_owned())
                    .into())
            }
            Ok(_) => Ok(spool),
            Err(error) => Err(format!("cannot store standard input: {error}").into()),
        }
    }

    /// Opening this reads the file from its start.
    pub(super) fn path(&self) -> PathBuf {
        format!("/proc/self/fd/{}", self.file.as_raw_fd()).into()
    }

    /// The error, with `-` in place of the path.
    pub(super) fn explain(&self, error: Failure) -> Failure {
        let (text, path) = (error.to_string(), self.path().display().to_string());
        if text.contains(&path) { text.replace(&path, "-").into() } else { error }
    }
}
