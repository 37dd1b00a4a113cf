//! Finds and reads the files of a configuration.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use crate::BadInput;
use crate::output::is_standard_stream;

pub(super) struct SourceFile {
    pub(super) path: PathBuf,
    pub(super) bytes: Zeroizing<Vec<u8>>,
}

/// A cluster accepts 2 MiB. Comments, indentation and UTF-16 make a file longer.
const MAX_FILE_MIB: u64 = 8;

/// Each file once. A directory stands for the YAML and JSON files below it, except hidden ones.
pub(super) fn read(arguments: &[PathBuf]) -> Result<Vec<SourceFile>, BadInput> {
    let (mut paths, mut seen) = (Vec::new(), BTreeSet::new());
    for argument in arguments {
        // With `--prune`, a directory that is empty by mistake would delete objects.
        if !collect(argument, &mut paths, &mut seen)? {
            return Err(BadInput(format!("{} has no .yaml, .yml or .json files", argument.display())));
        }
    }
    let read = |path: PathBuf| {
        let (path, bytes) = if is_standard_stream(&path) {
            ("(standard input)".into(), read_limited(io::stdin()))
        } else {
            let bytes = File::open(&path).and_then(read_limited);
            (path, bytes)
        };
        Ok(SourceFile { bytes: bytes.map_err(|error| BadInput::unreadable(&path, &error))?, path })
    };
    paths.into_iter().map(read).collect()
}

pub(super) fn read_limited(source: impl Read) -> io::Result<Zeroizing<Vec<u8>>> {
    let (mut bytes, limit) = (Zeroizing::new(Vec::new()), MAX_FILE_MIB << 20);
    if source.take(limit + 1).read_to_end(&mut bytes)? as u64 > limit {
        return Err(io::Error::other(format!("it is larger than {MAX_FILE_MIB} MiB")));
    }
    Ok(bytes)
}

/// Returns whether there is any file.
fn collect(path: &Path, paths: &mut Vec<PathBuf>, seen: &mut BTreeSet<PathBuf>) -> Result<bool, BadInput> {
    if !seen.insert(fs::canonicalize(path).unwrap_or_else(|_| path.to_owned())) {
        return Ok(true);
    }
    if !path.is_dir() {
        paths.push(path.to_owned());
        return Ok(true);
    }
    let entries = fs::read_dir(path).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let entries: BTreeSet<PathBuf> = entries.map_err(|error| BadInput::unreadable(path, &error))?;
    let mut has_any = false;
    for entry in entries {
        let is_hidden = entry.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
        let extension = entry.extension().unwrap_or_default();
        if !is_hidden
            && (entry.is_dir()
                || ["yaml", "yml", "json"].iter().any(|one| extension.eq_ignore_ascii_case(one)))
        {
            has_any |= collect(&entry, paths, seen)?;
        }
    }
    Ok(has_any)
}
