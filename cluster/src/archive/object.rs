//! Compresses and seals a small object like a backup, so that it opens only under its own name.
//!
//! ```text
//! magic 8, wrapped key length u16, wrapped key, a sealed stream of the deflated content, CRC u32 of all that
//! ```
//! The checksum tells a damaged key ID from a key that is not available. The format version belongs into the content,
//! where it is authenticated.

use std::io::{self, Read, Write};
use std::sync::Arc;

use aws_lc_rs::rand;
use flate2::Compression;
use flate2::read::{DeflateDecoder, DeflateEncoder};

use super::ArchiveError;
use crate::seal::{DataKey, DataKeyBytes, KeyWrapper, SealedReader, SealedWriter};

/// Seals `content` with a key of its own.
///
/// # Errors
/// A lack of randomness.
pub fn seal_object(name: &str, content: &[u8], keys: &dyn KeyWrapper) -> io::Result<Vec<u8>> {
    let mut key = DataKeyBytes::default();
    rand::fill(&mut key[..]).map_err(|_| io::Error::other("the random number generator failed"))?;
    let wrapped = keys.wrap(&associated_data(name), &key).map_err(io::Error::other)?;
    let length = u16::try_from(wrapped.len()).map_err(io::Error::other)?;

    let mut bytes = [MAGIC, &length.to_le_bytes()[..], &wrapped[..]].concat();
    let mut sealed = SealedWriter::begin(&mut bytes, &DataKey::new(&key))?;
    io::copy(&mut DeflateEncoder::new(content, Compression::fast()), &mut sealed)?;
    sealed.finish()?;

    let sum = crc32fast::hash(&bytes);
    bytes.write_all(&sum.to_le_bytes())?;
    Ok(bytes)
}

/// The content of an object.
///
/// # Errors
/// When it is damaged, was sealed under another name, or its key is not available.
pub fn open_object(name: &str, bytes: &[u8], keys: &dyn KeyWrapper) -> Result<Vec<u8>, ArchiveError> {
    let (wrapped, sealed) = split(bytes).ok_or_else(|| ArchiveError::damaged(name))?;
    let key = keys.unwrap(&associated_data(name), wrapped).map_err(|error| ArchiveError::wrapped(&error))?;

    let mut deflated = Vec::new();
    let mut reader = SealedReader::new(sealed, Arc::new(DataKey::new(&key)));
    reader.read_to_end(&mut deflated).map_err(|_| ArchiveError::damaged(name))?;

    let mut content = Vec::new();
    DeflateDecoder::new(&deflated[..]).read_to_end(&mut content).map_err(|_| ArchiveError::damaged(name))?;
    Ok(content)
}

/// The wrapped key and the sealed stream.
fn split(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (summed, sum) = bytes.split_last_chunk::<4>()?;
    if crc32fast::hash(summed) != u32::from_le_bytes(*sum) {
        return None;
    }
    let (length, rest) = summed.strip_prefix(MAGIC)?.split_first_chunk::<2>()?;
    rest.split_at_checked(usize::from(u16::from_le_bytes(*length)))
}

fn associated_data(name: &str) -> String {
    format!("object {name}")
}

const MAGIC: &[u8] = b"conclobj";
