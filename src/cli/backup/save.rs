//! Saves a backup: writes it beside the target file, verifies it, and then moves it into place.

use std::fs::File;
use std::io::{self, IsTerminal, Write};
use std::path::Path;

use tokio::time::{Duration, Instant};

use super::spool::Spool;
use super::{Report, in_path, off_runtime, writing};
use crate::app::KeyRing;
use crate::app::backups::aside::Aside;
use crate::auth::key_file::KeySource;
use crate::config::Config;
use crate::transfer;
use crate::{BadInput, Failure};

pub(super) async fn run(config: &Config, file: &Path, account: Option<&str>) -> Result<Report, Failure> {
    let mut aside = Aside::create(file).map_err(|error| writing(file, &error))?;
    download(config, account, &mut aside, file).await?;

    let keys = KeyRing::given(KeySource::of(config))?;
    let file = file.to_owned();
    off_runtime(move || {
        // A truncated reply looks like a complete one: only the backup itself shows the difference.
        aside.sync().map_err(|error| writing(&file, &error))?;
        let report = Report::of(aside.path(), &keys)?;
        aside.keep().map_err(|error| writing(&file, &error))?;
        Ok(Report { file, ..report })
    })
    .await
}

/// Writes nothing unless the backup is valid. A closed pipe is an error here, because the backup would be incomplete.
pub(super) async fn to_stdout(config: &Config, account: Option<&str>) -> Result<Report, Failure> {
    if io::stdout().is_terminal() {
        return Err(BadInput(
            "`-` writes the backup to standard output: add `> FILE`, and use no terminal (-t)".to_owned(),
        )
        .into());
    }

    let name = Path::new("-");
    let mut spool = Spool::create(config)?;
    download(config, account, &mut spool.file, name).await?;

    let keys = KeyRing::given(KeySource::of(config))?;
    off_runtime(move || {
        let report = Report::of(&spool.path(), &keys).map_err(|error| spool.explain(error))?;
        let mut stdout = io::stdout().lock();
        let copied = io::copy(&mut File::open(spool.path())?, &mut stdout).and_then(|_| stdout.flush());
        copied.map_err(|error| writing(name, &error))?;
        Ok(Report { file: name.to_owned(), ..report })
    })
    .await
}

async fn download(
    config: &Config,
    account: Option<&str>,
    to: &mut impl Write,
    file: &Path,
) -> Result<(), Failure> {
    let query = account.map(in_path).transpose()?.map_or_default(|id| format!("?account={id}"));
    let response = transfer::get(config, &format!("/v1/cluster/backup{query}")).await?;
    let mut body = response.into_body();
    let mut progress = Progress::default();

    while let Some(part) = transfer::next_part(&mut body).await.map_err(|error| {
        format!(
            "the transfer was interrupted: {error}. The partial file for {} was deleted; an existing backup is \
             unchanged",
            file.display()
        )
    })? {
        to.write_all(&part).map_err(|error| writing(file, &error))?;
        progress.tell(part.len());
    }
    progress.end();
    Ok(())
}

/// Shows the progress on a terminal.
struct Progress {
    bytes: u64,
    told: Option<Instant>,
    is_shown: bool,
}

impl Default for Progress {
    fn default() -> Self {
        Self { bytes: 0, told: None, is_shown: io::stderr().is_terminal() }
    }
}

impl Progress {
    fn tell(&mut self, more: usize) {
        self.bytes += more as u64;
        let is_due = self.told.is_none_or(|told| told.elapsed() >= Duration::from_millis(500));
        if self.is_shown && is_due {
            let _ = write!(io::stderr(), "\r{} MiB", self.bytes / (1 << 20));
            self.told = Some(Instant::now());
        }
    }

    fn end(&self) {
        if self.told.is_some() {
            let _ = writeln!(io::stderr(), "\r{} MiB; checking", self.bytes / (1 << 20));
        }
    }
}
