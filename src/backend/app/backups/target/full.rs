//! Stores a full backup in parts, and reads these as one file.

use std::io::{self, Read};

use bytes::{Buf, Bytes, BytesMut};
use conclave_cluster::archive;
use sha2::{Digest, Sha256};
use tokio::sync::mpsc;

use super::format::numbered_name;
use super::{DamageCause, FullBackup, Point, Prefetch, Progress, Target, TargetError, run_blocking};

/// Reads the parts of a full backup. Blocks. Its errors wrap a [`TargetError`].
pub(super) struct PartReader<'p> {
    parts: Prefetch,
    checksums: std::slice::Iter<'p, [u8; 4]>,
    rest: Bytes,
    bytes: u64,
    total_bytes: u64,
    progress: &'p dyn Fn(Progress),
}

impl Target {
    /// Stores a backup in `directory`, and reads it back. `segment` is the next one from before the backup began.
    pub(super) async fn store_full(
        &self,
        directory: String,
        segment: u64,
        chunks: mpsc::Receiver<io::Result<Bytes>>,
    ) -> Result<FullBackup, TargetError> {
        let result = self.store_and_verify(directory.clone(), segment, chunks).await;
        if result.is_err() {
            // The parts may have filled the target, and a sweep runs only while the log can be stored.
            drop(self.delete_below(&directory, u64::MAX).await);
        }
        result
    }

    async fn store_and_verify(
        &self,
        directory: String,
        segment: u64,
        mut chunks: mpsc::Receiver<io::Result<Bytes>>,
    ) -> Result<FullBackup, TargetError> {
        let mut full = FullBackup { directory, segment, ..FullBackup::default() };
        let mut waiting = BytesMut::new();
        while let Some(chunk) = chunks.recv().await {
            waiting.extend_from_slice(&chunk?);
            while waiting.len() > PART_BYTES {
                self.store_part(&mut full, waiting.split_to(PART_BYTES).freeze()).await?;
            }
        }
        self.store_part(&mut full, waiting.freeze()).await?;

        let target = self.clone();
        run_blocking(move || {
            let contents =
                archive::verify(PartReader::new(&target, &full, &|_| {}), &*target.keys, &mut |_| {});
            let contents = contents.map_err(|error| TargetError::from_archive(&full.directory, error))?;
            let header = contents.header;
            let point = Point { revision: header.revision, at: header.at, digest: contents.digest };
            Ok(FullBackup { point, created: header.created, ..full })
        })
        .await
    }

    async fn store_part(&self, full: &mut FullBackup, part: Bytes) -> Result<(), TargetError> {
        let name = numbered_name(&full.directory, full.checksums.len() as u64);
        self.storage.put(&name, part.clone()).await?;

        if full.checksums.is_empty() {
            let header = archive::read_header(&part[..], &*self.keys);
            full.key = header.ok().and_then(|(_, key)| key).unwrap_or_default();
        }
        full.bytes += part.len() as u64;
        full.checksums.push(run_blocking(move || Ok(checksum(&part))).await?);
        Ok(())
    }
}

impl<'p> PartReader<'p> {
    pub(super) fn new(target: &Target, full: &'p FullBackup, progress: &'p dyn Fn(Progress)) -> Self {
        let directory = full.directory.clone();
        let names = (0..full.checksums.len() as u64).map(move |number| numbered_name(&directory, number));
        Self {
            parts: Prefetch::new(target, names, PARTS_AHEAD),
            checksums: full.checksums.iter(),
            rest: Bytes::new(),
            bytes: 0,
            total_bytes: full.bytes,
            progress,
        }
    }
}

impl Read for PartReader<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.rest.is_empty()
            && let Some(part) = self.parts.next()
        {
            let (name, part) = part.map_err(io::Error::other)?;
            if self.checksums.next() != Some(&checksum(&part)) {
                return Err(io::Error::other(TargetError::damaged(&name, DamageCause::Altered)));
            }
            self.bytes += part.len() as u64;
            self.rest = part;
            (self.progress)(Progress::FullBackup { bytes: self.bytes, total_bytes: self.total_bytes });
        }
        (&mut self.rest).reader().read(out)
    }
}

pub(super) fn checksum(part: &[u8]) -> [u8; 4] {
    let [first, second, third, fourth, ..]: [u8; 32] = Sha256::digest(part).into();
    [first, second, third, fourth]
}

const PART_BYTES: usize = if cfg!(test) { 4 << 10 } else { 8 << 20 };
const PARTS_AHEAD: usize = 3;
