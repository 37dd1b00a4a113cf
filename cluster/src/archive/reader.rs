//! Reads a backup file by file and row by row, and verifies all of it.

use std::io::{BufReader, Read};
use std::sync::Arc;

use super::format::{END, FILE, Header, ROW, WITH_FILES, read_beginning};
use super::{ArchiveError, ArchivedFile};
use crate::seal::{DataKey, KeyWrapper, SealedReader};
use crate::state::{Record, Row};

/// The content of a backup that was read to its end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contents {
    /// The header of the backup.
    pub header: Header,
    /// How many rows.
    pub rows: u64,
    /// Digest of these rows.
    pub digest: u128,
    /// How many files.
    pub files: u64,
}

impl Contents {
    pub(super) fn count(&mut self, record: &Record) {
        self.rows += 1;
        self.digest = self.digest.wrapping_add(record.hash());
    }
}

/// An open backup. Holds one block, and one file or row, in memory.
pub struct Archive<R> {
    from: SealedReader<BufReader<R>>,
    version: u8,
    contents: Contents,
    /// The kind of the next record, once it was read. It stays `END` at the end of the backup.
    next: Option<u8>,
}

impl<R: Read> Archive<R> {
    /// Reads the header and opens the backup's key.
    ///
    /// # Errors
    /// When `input` is no backup, or its key is not available.
    pub fn open(input: R, keys: &dyn KeyWrapper) -> Result<Self, ArchiveError> {
        let mut input = BufReader::with_capacity(READ_BYTES, input);
        let beginning = read_beginning(&mut input)?;
        let key = keys.unwrap(&beginning.associated_data, &beginning.wrapped);
        let key = key.map_err(|error| ArchiveError::wrapped(&error))?;
        let key = Arc::new(DataKey::new(&key));
        let contents = Contents { header: beginning.header, rows: 0, digest: 0, files: 0 };
        let from = SealedReader::new(input, key);
        Ok(Self { from, version: beginning.version, contents, next: None })
    }

    /// The header. It is authentic, because the backup's key was unwrapped with it.
    #[must_use]
    pub fn header(&self) -> &Header {
        &self.contents.header
    }

    /// The next file; `None` after the last one. `None` does not mean that the backup is complete: read all rows to
    /// check that.
    ///
    /// # Errors
    /// When the next block or the end is damaged. Files returned before are intact.
    pub fn next_file(&mut self) -> Result<Option<ArchivedFile>, ArchiveError> {
        if self.look()? != FILE {
            return Ok(None);
        }
        let (name, bytes) = self.take_next()?;
        let name = String::from_utf8(name).map_err(|_| self.nonsense())?;
        self.contents.files += 1;
        Ok(Some(ArchivedFile { name, bytes }))
    }

    /// The next row, in the order of the keys. Skips files that were not read. `None` means that the backup is
    /// complete: all of its rows and files were there.
    ///
    /// # Errors
    /// When the next block or the end is damaged. Files and rows returned before are intact.
    pub fn next_row(&mut self) -> Result<Option<Row>, ArchiveError> {
        while self.next_file()?.is_some() {}
        if self.look()? == END {
            return Ok(None);
        }
        let (key, value) = self.take_next()?;
        let row = Row::from_parts(&key, &value).ok_or_else(|| self.nonsense())?;
        self.contents.count(&Record::row(&row));
        Ok(Some(row))
    }

    /// What was read so far; the whole content once [`Archive::next_row`] has returned `None`.
    #[must_use]
    pub fn contents(&self) -> &Contents {
        &self.contents
    }

    /// Reads the kind of the next record, and checks that this kind may follow. Checks the end of the backup at once.
    fn look(&mut self) -> Result<u8, ArchiveError> {
        if let Some(kind) = self.next {
            return Ok(kind);
        }
        let [kind] = self.take()?;
        match kind {
            FILE if self.version == WITH_FILES && self.contents.rows == 0 => {}
            ROW => {}
            END => self.end()?,
            _ => return Err(self.nonsense()),
        }
        Ok(*self.next.insert(kind))
    }

    /// The name or key, and the content, of the file or row whose kind was read.
    fn take_next(&mut self) -> Result<(Vec<u8>, Vec<u8>), ArchiveError> {
        self.next = None;
        let [name_length, length] = [self.take::<4>()?, self.take::<4>()?].map(u32::from_le_bytes);
        Ok((self.take_long(name_length)?, self.take_long(length)?))
    }

    fn end(&mut self) -> Result<(), ArchiveError> {
        let rows = u64::from_le_bytes(self.take()?);
        let digest = u128::from_le_bytes(self.take()?);
        let files = if self.version == WITH_FILES { u64::from_le_bytes(self.take()?) } else { 0 };
        if (rows, digest, files) != (self.contents.rows, self.contents.digest, self.contents.files) {
            return Err(ArchiveError::damaged("the row or file count in its trailer does not match"));
        }
        match self.from.read(&mut [0]) {
            Ok(0) => Ok(()),
            Ok(_) => Err(ArchiveError::damaged("there is data after its trailer")),
            Err(error) => Err(self.failed(error)),
        }
    }

    fn take<const N: usize>(&mut self) -> Result<[u8; N], ArchiveError> {
        let mut bytes = [0; N];
        self.from.read_exact(&mut bytes).map_err(|error| self.failed(error))?;
        Ok(bytes)
    }

    /// Allocates only as much memory as there are bytes, whatever `length` says.
    fn take_long(&mut self, length: u32) -> Result<Vec<u8>, ArchiveError> {
        let mut bytes = Vec::new();
        let read = self.from.by_ref().take(u64::from(length)).read_to_end(&mut bytes);
        let read = read.map_err(|error| self.failed(error))?;
        if read as u64 == u64::from(length) { Ok(bytes) } else { Err(self.nonsense()) }
    }

    fn failed(&self, error: std::io::Error) -> ArchiveError {
        let block = self.from.block();
        ArchiveError::reading(&format!("block {block}, or the file is truncated there"), error)
    }

    /// The error for content that was decrypted but cannot be parsed.
    fn nonsense(&self) -> ArchiveError {
        ArchiveError::damaged(format!("a file or row in block {} is malformed", self.from.block()))
    }
}

impl<R> std::fmt::Debug for Archive<R> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Archive").field("contents", &self.contents).finish_non_exhaustive()
    }
}

/// Reads the header of a backup without a key, and the name of the key that opens the backup.
///
/// # Errors
/// When `input` is no backup, or its header is damaged.
pub fn read_header(
    mut input: impl Read,
    keys: &dyn KeyWrapper,
) -> Result<(Header, Option<String>), ArchiveError> {
    let beginning = read_beginning(&mut input)?;
    Ok((beginning.header, keys.key_of(&beginning.wrapped)))
}

/// Reads and verifies a whole backup, calls `look` with each row, and returns the content.
///
/// # Errors
/// When `input` is no backup, is damaged, or its key is not available.
pub fn verify(
    input: impl Read,
    keys: &dyn KeyWrapper,
    look: &mut dyn FnMut(&Row),
) -> Result<Contents, ArchiveError> {
    let mut archive = Archive::open(input, keys)?;
    while let Some(row) = archive.next_row()? {
        look(&row);
    }
    Ok(archive.contents)
}

const READ_BYTES: usize = 256 * 1024;
