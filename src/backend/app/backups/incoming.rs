//! Reads an uploaded backup, and extracts the data of one account.

use std::io::{self, Read};

use bytes::Bytes;
use conclave_cluster::archive::{Archive, ArchivedFile, Header};
use tokio::sync::mpsc;

use super::{Failure, NotRestored};
use crate::domain::audit::block::block_of;
use crate::domain::compatibility::SavedSwitches;
use crate::domain::restore::{self, RestoreOptions, RestoredRow};
use crate::domain::rows::prefix_of;
use crate::domain::{AccountId, Sealed};

/// A part of the account's data in a backup.
pub(super) enum Chunk {
    /// Old audit records. All files come before the first row.
    File(ArchivedFile),
    Rows(Vec<RestoredRow>),
}

/// The header of a backup, the number of the account's rows, and the account's encrypted signing keys.
pub(super) struct Summary {
    pub(super) header: Header,
    pub(super) rows: u64,
    /// With the [`SavedSwitches`].
    pub(super) sent_rows: u64,
    pub(super) sealed: Vec<(String, Sealed)>,
    /// Those of the providers that the options name.
    pub(super) sealed_of_providers: Vec<(String, Sealed)>,
}

/// Reads a backup to its end, and passes on the data of the account. If the cluster knows the account, audit records are
/// skipped: the account keeps those that it has.
pub(super) fn read_account<R: Read>(
    mut archive: Archive<R>,
    account: AccountId,
    (is_known, options): (bool, &RestoreOptions),
    (max_rows, level): (u64, u32),
    to: &mpsc::Sender<Chunk>,
) -> Result<Summary, NotRestored> {
    let header = archive.header().clone();
    if let Some(other) = header.part.as_ref().filter(|part| *part != account.as_str()) {
        return Err(NotRestored::OtherAccount(other.clone()));
    }
    let is_its_own = |file: &ArchivedFile| block_of(&file.name).is_some_and(|(of, _)| of.account == account);
    while !is_known && let Some(file) = archive.next_file()? {
        if is_its_own(&file) {
            send(to, Chunk::File(file))?;
        }
    }
    let prefix = prefix_of(account);
    let mut switches = (!is_known).then(|| SavedSwitches::new(&header.program, level));
    let mut found =
        Summary { header, rows: 0, sent_rows: 0, sealed: Vec::new(), sealed_of_providers: Vec::new() };
    let (mut part, mut bytes) = (Vec::new(), 0);
    while let Some(row) = archive.next_row()? {
        let Some(below) = row.key().strip_prefix(&prefix[..]) else { continue };
        if is_known && restore::is_of_trail(below) {
            continue;
        }
        let length = below.len() + row.get().value().len() + ROW_OVERHEAD;
        found.rows += 1;
        if length > MAX_PART_BYTES || found.rows > max_rows {
            return Err(NotRestored::TooLarge);
        }
        if bytes + length > MAX_PART_BYTES {
            bytes = 0;
            send(to, Chunk::Rows(std::mem::take(&mut part)))?;
        }
        bytes += length;
        let row = RestoredRow { key: below.to_vec(), value: row.get().value().to_vec() };
        found.sealed.extend(restore::sealed_in(&row));
        if options.brings_back(&row) {
            found.sealed_of_providers.extend(restore::sealed_in(&row));
        }
        if let Some(switches) = &mut switches {
            switches.note(&row).map_err(Failure::from)?;
        }
        part.push(row);
    }
    if found.rows == 0 {
        return Err(NotRestored::Absent);
    }
    send(to, Chunk::Rows(part))?;

    let switches = switches.map_or_default(SavedSwitches::into_rows);
    for part in switches.chunks(SWITCHES_PER_PART) {
        send(to, Chunk::Rows(part.to_vec()))?;
    }
    found.sent_rows = found.rows + switches.len() as u64;
    Ok(found)
}

fn send(to: &mpsc::Sender<Chunk>, chunk: Chunk) -> Result<(), NotRestored> {
    // The receiver reports the cause.
    to.blocking_send(chunk).map_err(|_| Failure::Internal("a restore was abandoned").into())
}

/// Reads the parts of an upload as one stream.
pub(super) struct In {
    upload: mpsc::Receiver<io::Result<Bytes>>,
    rest: Bytes,
}

impl In {
    pub(super) fn new(upload: mpsc::Receiver<io::Result<Bytes>>) -> Self {
        Self { upload, rest: Bytes::new() }
    }
}

impl Read for In {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while self.rest.is_empty() {
            match self.upload.blocking_recv() {
                None => return Ok(0),
                Some(part) => self.rest = part?,
            }
        }
        let count = out.len().min(self.rest.len());
        let given = self.rest.split_to(count);
        for (to, from) in out.iter_mut().zip(given.iter()) {
            *to = *from;
        }
        Ok(count)
    }
}

/// Bytes of the rows in one command: half of the maximum for a command.
const MAX_PART_BYTES: usize = conclave_cluster::Proposal::MAX_COMMAND_BYTES / 2;
/// Each has less than 256 bytes: a client ID and a flag.
const SWITCHES_PER_PART: usize = MAX_PART_BYTES / 256;
/// Bytes for the lengths of a row's key and value.
const ROW_OVERHEAD: usize = 8;
