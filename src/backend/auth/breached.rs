//! Passwords that are known from breaches of other services. An operator provides them in a file, and new passwords are
//! checked against it.
//!
//! The file begins with 16 bytes: a mark, a checksum, and the number of passwords. Then come the first 8 bytes of the SHA-1 of
//! each password, in order. The file is searched on the disk: a billion passwords take 8 GB, and a search takes 30 short reads.
//!
//! # Why SHA-1
//! The public lists contain nothing else. It need not protect the passwords here, because these lists are public.

use std::cmp::Ordering;
use std::fmt;
use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::iter;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use arc_swap::ArcSwap;
use aws_lc_rs::digest::{Context, SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};

use super::password::Password;
use crate::config::access::{Need, explain};

/// The file of breached passwords that a node uses.
#[derive(Debug)]
pub struct BreachedPasswords {
    path: PathBuf,
    index: ArcSwap<Index>,
}

/// Identifies the content of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Summary {
    /// The number of passwords in the file.
    pub count: u64,
    checksum: u32,
}

/// Why a file cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("{}: {problem}", path.display())]
pub struct UnusableFile {
    path: PathBuf,
    problem: io::Error,
}

/// The part of a password's hash that the file contains.
pub type Prefix = [u8; 8];

/// An open file. It can still be read after another file has replaced it.
#[derive(Debug)]
struct Index {
    file: File,
    summary: Summary,
}

const MARK: &[u8; 4] = b"cpw1";
const HEADER_BYTES: u64 = 16;
const PREFIX_BYTES: u64 = 8;

impl BreachedPasswords {
    /// Opens a file that [`write_index`] has made.
    ///
    /// # Errors
    /// When the file cannot be read, has another format, or is incomplete.
    pub fn open(path: &Path) -> Result<Self, UnusableFile> {
        Ok(Self { path: path.to_owned(), index: ArcSwap::from_pointee(Index::open(path)?) })
    }

    /// Opens the file that is at this path now.
    ///
    /// # Errors
    /// As [`BreachedPasswords::open`]; the previous file then stays in use.
    pub fn reload(&self) -> Result<Summary, UnusableFile> {
        let index = Index::open(&self.path)?;
        let summary = index.summary;
        self.index.store(Arc::new(index));
        Ok(summary)
    }

    /// Identifies the content of the file.
    pub fn summary(&self) -> Summary {
        self.index.load().summary
    }

    /// Whether the file contains a password, as it was typed or as it is hashed. Blocks on the disk.
    ///
    /// # Errors
    /// When the file can no longer be read.
    pub fn has(&self, password: &Password) -> Result<bool, UnusableFile> {
        let (index, typed) = (self.index.load_full(), password.as_typed());
        for form in iter::once(password).chain(&typed) {
            let found = index.has(prefix_of(form.expose().as_bytes()));
            if found.map_err(|problem| UnusableFile { path: self.path.clone(), problem })? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

impl Index {
    fn open(path: &Path) -> Result<Self, UnusableFile> {
        Self::read(path).map_err(|error| UnusableFile {
            path: path.to_owned(),
            problem: explain(path, Need::ReadFile, error),
        })
    }

    fn read(path: &Path) -> io::Result<Self> {
        let file = File::open(path)?;
        let mut header = Vec::new();
        (&file).take(HEADER_BYTES).read_to_end(&mut header)?;
        let summary = Summary::read(&header)
            .ok_or_else(|| io::Error::other("this file was not created by `conclave passwords index`"))?;
        let bytes = file.metadata()?.len();
        let expected = summary.count.saturating_mul(PREFIX_BYTES).saturating_add(HEADER_BYTES);
        if bytes != expected {
            let problem = format!(
                "the file has {bytes} bytes instead of {expected}: copy it again beside this one, and `mv` it into place"
            );
            return Err(io::Error::other(problem));
        }
        Ok(Self { file, summary })
    }

    fn has(&self, wanted: Prefix) -> io::Result<bool> {
        let (mut from, mut to) = (0, self.summary.count);
        while from < to {
            let middle = u64::midpoint(from, to);
            let mut found = Prefix::default();
            self.file.read_exact_at(&mut found, HEADER_BYTES + middle * PREFIX_BYTES)?;
            match found.cmp(&wanted) {
                Ordering::Less => from = middle + 1,
                Ordering::Equal => return Ok(true),
                Ordering::Greater => to = middle,
            }
        }
        Ok(false)
    }
}

impl Summary {
    fn read(header: &[u8]) -> Option<Self> {
        let (checksum, rest) = header.strip_prefix(MARK)?.split_first_chunk::<4>()?;
        let count = u64::from_be_bytes(*rest.first_chunk::<8>()?);
        Some(Self { count, checksum: u32::from_be_bytes(*checksum) })
    }

    fn header(self) -> Vec<u8> {
        [MARK.as_slice(), &self.checksum.to_be_bytes(), &self.count.to_be_bytes()].concat()
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} passwords (checksum {:08x})", self.count, self.checksum)
    }
}

/// The part of the hash that the file contains for a password with this text.
pub fn prefix_of(text: &[u8]) -> Prefix {
    digest(&SHA1_FOR_LEGACY_USE_ONLY, text).as_ref().first_chunk().copied().unwrap_or_default()
}

/// Writes a file of passwords, which must be sorted and unique. They come in parts, because they may not fit into memory.
///
/// # Errors
/// When a part cannot be read, or the file cannot be written.
pub fn write_index(
    to: &mut (impl Write + Seek),
    parts: impl IntoIterator<Item = io::Result<Vec<Prefix>>>,
) -> io::Result<Summary> {
    // The final header is known only at the end.
    to.write_all(&Summary { count: 0, checksum: 0 }.header())?;
    let (mut content, mut count) = (Context::new(&SHA256), 0);
    for part in parts {
        let part = part?;
        content.update(part.as_flattened());
        to.write_all(part.as_flattened())?;
        count += part.len() as u64;
    }
    let checksum = content.finish().as_ref().first_chunk().copied().map_or(0, u32::from_be_bytes);
    let summary = Summary { count, checksum };
    to.rewind()?;
    to.write_all(&summary.header())?;
    Ok(summary)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// Writes a file of these passwords and moves it to `path` as a whole.
    fn put(path: &Path, passwords: &[&str]) -> Summary {
        let mut prefixes: Vec<Prefix> = passwords.iter().map(|text| prefix_of(text.as_bytes())).collect();
        prefixes.sort_unstable();
        let aside = path.with_extension("new");
        let parts = prefixes.chunks(3).map(|part| Ok(part.to_vec()));
        let summary = write_index(&mut File::create(&aside).unwrap(), parts).unwrap();
        fs::rename(aside, path).unwrap();
        summary
    }

    fn has(file: &BreachedPasswords, text: &str) -> bool {
        file.has(&Password::parse(text.to_owned()).unwrap()).unwrap()
    }

    #[test]
    fn a_password_is_found_if_and_only_if_it_is_in_the_file() {
        assert_eq!(prefix_of(b"password"), 0x5baa_61e4_c9b9_3f3f_u64.to_be_bytes());
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("breached");
        let texts: Vec<String> = (0..200).map(|number| format!("password {number}")).collect();
        let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
        for count in [0, 1, 2, 3, 100] {
            let (known, unknown) = texts.split_at(count);
            let summary = put(&path, known);
            let file = BreachedPasswords::open(&path).unwrap();
            assert_eq!((file.summary(), summary.count), (summary, count as u64));
            assert!(known.iter().all(|text| has(&file, text)), "{count}");
            assert!(!unknown.iter().any(|text| has(&file, text)), "{count}");
        }
        // Lists contain passwords as people type them, which may differ from the form that is hashed.
        for listed in ["Gro\u{308}\u{df}e", "Gr\u{f6}\u{df}e"] {
            put(&path, &[listed]);
            assert!(has(&BreachedPasswords::open(&path).unwrap(), "Gro\u{308}\u{df}e"), "{listed}");
        }
    }

    #[test]
    fn another_file_counts_when_it_is_read_again_and_a_bad_one_never() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("breached");
        let first = put(&path, &["one", "two"]);
        let file = BreachedPasswords::open(&path).unwrap();
        let second = put(&path, &["one", "three"]);
        assert!(has(&file, "two") && !has(&file, "three"));
        assert_eq!(file.reload().unwrap(), second);
        assert!(!has(&file, "two") && has(&file, "three"));
        assert_ne!(first.to_string(), second.to_string());

        let good = fs::read(&path).unwrap();
        fs::remove_file(&path).unwrap();
        assert!(file.reload().unwrap_err().to_string().contains("breached: No such file"));
        for (bytes, problem) in [
            (Vec::new(), "this file was not created"),
            (b"5BAA61E4C9B93F3F0682250B6CF8331B7EE68FD8:3\n".to_vec(), "this file was not created"),
            (good[..15].to_vec(), "this file was not created"),
            (good[..24].to_vec(), "24 bytes instead of 32"),
            ([good.as_slice(), b"\n"].concat(), "33 bytes instead of 32"),
            ([b"cpw1".as_slice(), &[255; 12]].concat(), "copy it again"),
        ] {
            fs::write(&path, bytes).unwrap();
            let error = file.reload().unwrap_err().to_string();
            assert!(error.contains(problem), "{error}");
        }
        assert!(BreachedPasswords::open(folder.path()).is_err());
        assert!(has(&file, "three") && file.summary() == second);
    }
}
