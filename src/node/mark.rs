//! The mark that a member leaves outside its data folder, to detect the loss of its data.
//!
//! # Why
//! An empty folder looks like a first start also when the volume with the data is not mounted, or when a relative path
//! points elsewhere. A node that then founded a cluster would answer its users with an empty one. So each member writes
//! down which data belongs there, beside its data folder, its key file and its settings file. It uses several places,
//! because some may be read-only, a volume may be mounted at the data folder or above it, and relative paths depend on
//! the working folder. Under systemd none of these places may remain, so the unit has a separate folder for the mark.

use std::fmt;
use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf, absolute};

use conclave_cluster::{ClusterId, Identity, NodeId};
use serde::{Deserialize, Serialize};

use super::NodeError;
use crate::config::Config;

/// Data that a node of this machine has, or had.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Mark {
    cluster: ClusterId,
    node: NodeId,
    data: PathBuf,
}

/// The data that a node with these settings had, although its folder is empty now.
#[derive(Debug)]
pub struct LostData {
    /// The data folder of the settings.
    data: PathBuf,
    expected: Mark,
    /// The files that contain the marks.
    marks: Vec<PathBuf>,
}

impl LostData {
    /// Looks for marks. `None` on a machine where no member has run with this data folder, key file or settings file.
    pub(super) fn find(config: &Config) -> Result<Option<Self>, NodeError> {
        let at = |path: &Path| {
            let path = path.to_owned();
            move |source| NodeError::File { path, source }
        };
        let data = absolute(&config.data_dir).map_err(at(&config.data_dir))?;
        let mut expected: Option<Mark> = None;
        let mut marks = Vec::new();
        for place in places(config).map_err(at(&config.data_dir))? {
            let found = read(&place).map_err(at(&place))?;
            if found.is_empty() {
                continue;
            }
            marks.push(place);
            // Nodes that share a file share its marks. A mark for this data folder takes precedence.
            for mark in found {
                if mark.data == data || expected.as_ref().is_none_or(|expected| expected.data != data) {
                    expected = Some(mark);
                }
            }
        }
        Ok(expected.map(|expected| Self { data, expected, marks }))
    }
}

impl fmt::Display for LostData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { data, expected: Mark { cluster, node, data: expected }, marks } = self;
        let marks: Vec<String> = marks.iter().map(|mark| mark.display().to_string()).collect();
        write!(
            f,
            "{} holds no data, but this machine ran node {node} of cluster {cluster}, with its data in {}. No new \
             cluster is created in its place. Mount the volume or correct the setting `data_dir`, and start \
             again. If the data is permanently lost, join as a new node with `conclave join` and a token; to \
             create a new cluster here, first run `rm {}`",
            data.display(),
            expected.display(),
            marks.join(" "),
        )
    }
}

impl std::error::Error for LostData {}

/// Writes the mark of this member to all places.
pub(super) fn leave(config: &Config, identity: Identity) {
    let Identity { cluster, node } = identity;
    let left =
        absolute(&config.data_dir).and_then(|data| Ok((Mark { cluster, node, data }, places(config)?)));
    let (mark, places) = match left {
        Ok(left) => left,
        Err(error) => {
            return tracing::debug!(%error, "cannot write this member's marker file outside its data directory");
        }
    };
    for place in places {
        if let Err(error) = mark.write(&place) {
            tracing::debug!(path = %place.display(), %error, "cannot write this member's marker file there");
        }
    }
}

impl Mark {
    fn write(&self, path: &Path) -> io::Result<()> {
        let known = read(path)?;
        if known.iter().rfind(|mark| mark.data == self.data) == Some(self) {
            return Ok(());
        }
        let mut file = OpenOptions::new().create(true).append(true).open(path)?;
        // One write, because nodes that share a file may start at the same time. The leading newline ends a line that a
        // crash has cut short.
        file.write_all(format!("\n{}\n", serde_json::to_string(self)?).as_bytes())?;
        file.sync_all()
    }
}

/// Reads the marks in a file, oldest first. A truncated line is ignored.
fn read(path: &Path) -> io::Result<Vec<Mark>> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(error),
    }
}

/// The places of the marks: `NAME.member` beside the data folder NAME, the key file NAME.kek and the settings file
/// NAME.toml, and in the folders of systemd's `STATE_DIRECTORY` after the first, which is for the data.
fn places(config: &Config) -> io::Result<Vec<PathBuf>> {
    let data = absolute(&config.data_dir)?;
    let mut places = Vec::new();
    if let Some(name) = data.file_name() {
        let mut name = name.to_owned();
        name.push(".member");
        places.push(data.with_file_name(&name));
        let kept = std::env::var_os("STATE_DIRECTORY").unwrap_or_default();
        places.extend(std::env::split_paths(&kept).skip(1).map(|folder| folder.join(&name)));
    }
    // With `encryption_key` there is no key file, and its path is only a default.
    let key_file = config.encryption_key.is_none().then_some(&config.key_file);
    for file in key_file.into_iter().chain(&config.settings_file) {
        let place = absolute(file)?.with_extension("member");
        if !places.contains(&place) {
            places.push(place);
        }
    }
    Ok(places)
}
