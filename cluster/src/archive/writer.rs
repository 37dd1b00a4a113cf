//! Writes a backup.

use std::io::{self, Write};

use aws_lc_rs::rand;
use zeroize::Zeroizing;

use super::ArchivedFile;
use super::format::{
    END, FILE, Header, ROW, ROWS_ONLY, WITH_FILES, associated_data, encode_header, encode_key,
};
use super::reader::Contents;
use crate::clock::LogTime;
use crate::identity::Identity;
use crate::seal::{DataKey, KeyWrapper, SealedWriter};
use crate::state::{Record, View};

/// The node that makes a backup, and the time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// The node.
    pub identity: Identity,
    /// The version of the program.
    pub program: String,
    /// Now, by the node's clock.
    pub created: LogTime,
}

/// One group, to be backed up without the others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    /// The name of the group in the header.
    pub name: String,
    /// The prefix of the keys of its rows.
    pub prefix: Vec<u8>,
}

/// Writes a backup to `out`: `files`, then the rows of `view`, all of them or those of one part, sealed with a key of
/// its own. Returns what was written. Holds a few blocks and one file in memory; blocks the thread, as `files` and
/// `out` do.
///
/// # Errors
/// Errors of `files` and `out`, a lack of randomness, and a file or name longer than 4 GiB. The bytes written until
/// then are no valid backup.
pub fn write(
    view: &View,
    part: Option<&Part>,
    origin: &Origin,
    keys: &dyn KeyWrapper,
    files: &mut dyn Iterator<Item = io::Result<ArchivedFile>>,
    out: &mut dyn Write,
) -> io::Result<Contents> {
    // The version is written first, and depends on whether there is a file.
    let first = files.next().transpose()?;
    let version = if first.is_some() { WITH_FILES } else { ROWS_ONLY };
    let header = Header {
        cluster: origin.identity.cluster,
        node: origin.identity.node,
        program: origin.program.clone(),
        revision: view.revision(),
        at: view.at(),
        created: origin.created,
        digest: view.digest(),
        part: part.map(|part| part.name.clone()),
    };
    let mut sealed = begin(&header, version, keys, out)?;
    let mut contents = Contents { header, rows: 0, digest: 0, files: 0 };
    for file in first.map(Ok).into_iter().chain(files) {
        let ArchivedFile { name, bytes } = file?;
        put(&mut sealed, FILE, name.as_bytes(), &bytes)?;
        contents.files += 1;
    }
    for row in view.scan(part.map_or(&[], |part| &part.prefix), None) {
        let record = Record::row(&row.to_row());
        put(&mut sealed, ROW, record.key(), record.value())?;
        contents.count(&record);
    }
    sealed.write_all(&[END])?;
    sealed.write_all(&contents.rows.to_le_bytes())?;
    sealed.write_all(&contents.digest.to_le_bytes())?;
    if version == WITH_FILES {
        sealed.write_all(&contents.files.to_le_bytes())?;
    }
    sealed.finish()?;
    Ok(contents)
}

fn begin<'o>(
    header: &Header,
    version: u8,
    keys: &dyn KeyWrapper,
    out: &'o mut dyn Write,
) -> io::Result<SealedWriter<&'o mut dyn Write>> {
    let too_long = || io::Error::other("the header of a backup is too long");
    let header = encode_header(header, version).ok_or_else(too_long)?;
    let mut key = Zeroizing::new([0; 32]);
    rand::fill(&mut key[..]).map_err(|_| io::Error::other("the random number generator failed"))?;
    let wrapped = keys.wrap(&associated_data(&header), &key).map_err(io::Error::other)?;
    out.write_all(&encode_key(header, &wrapped).ok_or_else(too_long)?)?;
    SealedWriter::begin(out, &DataKey::new(&key))
}

/// Writes a file or a row.
fn put(to: &mut impl Write, kind: u8, name: &[u8], content: &[u8]) -> io::Result<()> {
    to.write_all(&[kind])?;
    to.write_all(&length(name.len())?)?;
    to.write_all(&length(content.len())?)?;
    to.write_all(name)?;
    to.write_all(content)
}

fn length(bytes: usize) -> io::Result<[u8; 4]> {
    let length = u32::try_from(bytes).map_err(|_| io::Error::other("a file or row is longer than 4 GiB"))?;
    Ok(length.to_le_bytes())
}
