//! The files with the decisions of each release.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use serde::{Deserialize, Serialize};

use crate::{Timestamp, level};

/// The decisions of one release.
#[derive(Serialize, Deserialize)]
pub(super) struct Recording {
    /// The feature levels of the release before it, and its own. Clusters that run it have one of them.
    pub(super) levels: [u32; 2],
    pub(super) histories: Vec<History>,
}

/// A sequence of commands that starts with a new cluster.
#[derive(Serialize, Deserialize)]
pub(super) struct History {
    /// The name of the test that recorded the commands.
    pub(super) name: String,
    pub(super) commands: Vec<Recorded>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Recorded {
    pub(super) at: Timestamp,
    /// The command as it is encoded in the log.
    pub(super) command: Vec<u8>,
    /// A hash of the decision at each of the two levels.
    pub(super) decided: [u32; 2],
}

impl Recording {
    pub(super) fn read(release: &str) -> Self {
        let mut bytes = Vec::new();
        io::copy(&mut GzDecoder::new(File::open(path_of(release)).unwrap()), &mut bytes).unwrap();
        postcard::from_bytes(&bytes).unwrap()
    }

    pub(super) fn read_last() -> Self {
        Self::read(&list_releases()[0])
    }

    /// Stores it as that of this release. It never replaces a file, which would hide every difference from that release.
    pub(super) fn write(&self) {
        let file = File::create_new(path_of(level::RELEASE))
            .unwrap_or_else(|error| panic!("raise the version: {} is recorded ({error})", level::RELEASE));
        let mut encoder = GzEncoder::new(file, Compression::best());
        encoder.write_all(&postcard::to_vec(self).unwrap()).unwrap();
        encoder.finish().unwrap();
    }
}

/// The versions that have a recording, the newest first.
pub(super) fn list_releases() -> Vec<String> {
    let names =
        fs::read_dir(directory()).unwrap().map(|file| file.unwrap().file_name().into_string().unwrap());
    let mut releases: Vec<_> =
        names.filter_map(|name| name.strip_suffix(SUFFIX).map(str::to_owned)).collect();

    releases
        .sort_by_key(|release| release.split('.').map(|part| part.parse().unwrap()).collect::<Vec<u32>>());
    releases.reverse();
    releases
}

pub(super) fn directory() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/decisions")
}

fn path_of(release: &str) -> PathBuf {
    directory().join(format!("{release}{SUFFIX}"))
}

const SUFFIX: &str = ".bin.gz";
