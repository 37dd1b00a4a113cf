//! Dry runs of restores. They write nothing to the log, so only this node works, on one thread, for one dry run at a time.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use conclave_cluster::archive::Archive;
use tokio::sync::mpsc;
use tokio::time::{Duration, Instant};

use super::incoming::{Chunk, In, read_account};
use super::{App, Failure, NotRestored, Restored, STEP};
use crate::domain::restore::{self, RestoreOptions};
use crate::domain::{AccountId, Timestamp, account};
use crate::replica::Consistency;

impl App {
    /// Reports what [`App::restore_account_with`] would do, and changes nothing.
    ///
    /// # Errors
    /// As the restore would, and [`Failure::Busy`] during another dry run on this node.
    pub async fn preview_restore(
        &self,
        account: AccountId,
        upload: mpsc::Receiver<io::Result<Bytes>>,
        options: RestoreOptions,
    ) -> Result<Restored, NotRestored> {
        let busy = |_| Failure::Busy { retry_after: Duration::from_secs(5) };
        let place = Arc::clone(&self.backups.previews).try_acquire_owned().map_err(busy)?;
        if options != RestoreOptions::default() {
            self.needs_level(options.level(), Instant::now() + STEP).await?;
        }
        let view = self.view(Consistency::Linearizable, Instant::now() + STEP).await?;
        let is_known = account::find(&view, account).map_err(Failure::from)?.is_some();
        drop(view);

        let level = self.level()?;
        let keys = Arc::clone(&self.keyring);
        let (to, mut chunks) = mpsc::channel(1);
        let wanted = options.clone();
        let reading = tokio::task::spawn_blocking(move || {
            let archive = Archive::open(In::new(upload), &*keys)?;
            read_account(archive, account, (is_known, &wanted), (u64::MAX, level), &to)
        });
        let mut saved = Vec::new();
        while let Some(chunk) = chunks.recv().await {
            if let Chunk::Rows(rows) = chunk {
                saved.extend(rows);
            }
        }
        let read = reading.await.map_err(|_| Failure::Internal("reading a backup panicked"))??;

        let view = self.view(Consistency::Linearizable, Instant::now() + STEP).await?;
        let revision = view.revision();
        let at = self.now(&view);
        let comparing = tokio::task::spawn_blocking(move || {
            // The thread goes on if the client disconnects.
            let report = restore::preview(&view, account, at, saved, &options);
            drop(place);
            report
        });
        let report =
            comparing.await.map_err(|_| Failure::Internal("a dry run panicked"))?.map_err(Failure::from)?;
        self.check_sealed(&read, report.is_new)?;

        Ok(Restored {
            backup_revision: read.header.revision,
            backup_created: Timestamp(read.header.created.0),
            rows: read.rows,
            revision,
            report: Some(report),
        })
    }
}
