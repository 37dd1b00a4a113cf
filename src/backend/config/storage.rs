//! Checks that the data, the key file and the backups outlive this process's container, and places a new key file so
//! that it does.

use std::fmt;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use super::mounts::{Mounts, Volatile};
use super::read::real;
use super::{BackupLocation, Config};

/// A path whose content must last, on storage that does not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VolatilePath {
    /// What is there, such as `data directory`.
    pub content: &'static str,
    pub path: PathBuf,
    storage: Volatile,
    /// What to do, as sentences.
    pub remedy: String,
}

impl VolatilePath {
    /// The problem without the path, for those who are not signed in.
    pub fn summary(&self) -> String {
        format!("The {} is {}.", self.content, self.storage.describe())
    }
}

impl fmt::Display for VolatilePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the {} {} is {}", self.content, self.path.display(), self.storage.describe())
    }
}

/// The place of the key file if no setting names one.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct DefaultKeyFile {
    pub(super) path: PathBuf,
    /// Where the node looks if `path` is gone.
    pub(super) fallback: Option<PathBuf>,
}

/// `NAME.kek` beside the data directory `NAME`, so that a copy of the data does not contain its key. If only the data
/// directory itself is a volume, a key beside it would end with the container, so it is inside. An existing file decides.
///
/// `None` for the root directory.
pub(super) fn default_key_file(data: &Path, mounts: impl FnOnce() -> Mounts) -> Option<DefaultKeyFile> {
    let mut name = data.file_name()?.to_owned();
    name.push(".kek");
    let beside = data.with_file_name(&name);
    let inside = data.join(&name);

    let is_only_volume = || {
        let mounts = mounts();
        mounts.volatility(&beside).is_some() && mounts.holding(data).is_some_and(|mount| mount.point == data)
    };
    let is_absent = beside.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound);

    Some(if is_absent && (inside.exists() || is_only_volume()) {
        DefaultKeyFile { path: inside, fallback: None }
    } else {
        DefaultKeyFile { path: beside, fallback: Some(inside) }
    })
}

impl Config {
    /// The directories that backups are written to, each with the name of its setting.
    pub fn backup_directories(&self) -> Vec<(&'static str, &Path)> {
        let mut directories = Vec::new();
        if let Some(schedule) = &self.backup {
            directories.push(("backup_folder", schedule.folder.as_path()));
        }
        if let Some(BackupLocation::Directory(path)) = self.backup_target.as_ref().map(|to| &to.location) {
            directories.push(("backup_target", path.as_path()));
        }
        directories
    }

    /// Finds what would be lost with the container, the pod or the memory. Blocks on the disks.
    pub fn find_volatile_paths(&self) -> Vec<VolatilePath> {
        if self.is_dev { Vec::new() } else { find(self, &Mounts::read()) }
    }
}

fn find(config: &Config, mounts: &Mounts) -> Vec<VolatilePath> {
    let check = |content, path: &Path, remedy| {
        let path = real(path).ok()?;
        let storage = mounts.volatility(&path)?;
        // The node has written nothing to a read-only mount: an orchestrator provides such a secret again at each start.
        let is_provided = mounts.holding(&path)?.is_read_only;
        (!is_provided).then_some(VolatilePath { content, path, storage, remedy })
    };

    let remedy = "Mount a persistent volume there, or set data_dir to one. If the node has data already, stop it and copy \
                  the data directory and the key file to that volume first.";
    let data = check("data directory", &config.data_dir, remedy.to_owned());

    let fallback = config.fallback_key_file.as_deref().filter(|_| data.is_none());
    let is_saved = fallback.is_some_and(|fallback| have_same_content(&config.key_file, fallback));
    let needs_key_file = config.encryption_key.is_none() && !is_saved;
    let key = check("key file", &config.key_file, advise_on_key(&config.key_file, fallback));

    let backups = config.backup_directories().into_iter().filter_map(|(setting, path)| {
        let remedy = format!("Mount a persistent volume there, or set {setting} to one.");
        check("backup directory", path, remedy)
    });
    data.into_iter().chain(key.filter(|_| needs_key_file)).chain(backups).collect()
}

fn advise_on_key(key_file: &Path, fallback: Option<&Path>) -> String {
    let place = match fallback {
        Some(fallback) => format!("put it on the volume as {}, where the node finds it", fallback.display()),
        None => "put it on a persistent volume or into a secret that key_file names".to_owned(),
    };
    format!(
        "Without it, neither the data nor a backup can be read. Copy it now, from a container with `docker cp \
         CONTAINER:{} .`, and {place}. It must belong to the node's user, with mode 600.",
        key_file.display()
    )
}

fn have_same_content(one: &Path, other: &Path) -> bool {
    let read = |path: &Path| fs::read(path).ok().map(Zeroizing::new);
    read(other).is_some_and(|content| read(one) == Some(content))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A container with these further mounts: point, options and file system.
    fn container(mounts: &[(&Path, &str, &str)]) -> Mounts {
        let mut lines = vec!["1 0 0:1 / / rw - overlay overlay rw".to_owned()];
        for (point, options, kind) in mounts {
            lines.push(format!("2 1 8:1 /srv {} {options} - {kind} none rw", point.display()));
        }
        Mounts::parse(&lines.join("\n"))
    }

    fn contents(settings: &str, mounts: &Mounts) -> Vec<&'static str> {
        find(&Config::of_text(settings).unwrap(), mounts).iter().map(|found| found.content).collect()
    }

    #[test]
    fn a_new_key_file_is_inside_the_data_directory_only_if_nothing_else_lasts() {
        let directory = tempfile::tempdir().unwrap();
        let data = directory.path().join("data");
        let beside = directory.path().join("data.kek");
        let inside = data.join("data.kek");
        let place = |mounts| default_key_file(&data, || mounts).unwrap().path;
        let only_data = || container(&[(&data, "rw", "ext4")]);

        assert_eq!(place(Mounts::parse("")), beside);
        assert_eq!(place(container(&[])), beside);
        assert_eq!(place(container(&[(directory.path(), "rw", "ext4")])), beside);
        assert_eq!(place(container(&[(directory.path(), "rw", "ext4"), (&data, "rw", "ext4")])), beside);
        assert_eq!(place(only_data()), inside);

        fs::create_dir(&data).unwrap();
        fs::write(&inside, "").unwrap();
        assert_eq!(place(Mounts::parse("")), inside, "the volume has moved to another place");

        fs::write(&beside, "").unwrap();
        assert_eq!(place(only_data()), beside, "a node keeps the key file that it runs with");
    }

    #[test]
    fn every_path_that_must_last_is_checked() {
        let settings = "data_dir = '/none/data'\nkey_file = '/keys/kek'\nbackup_folder = '/files'\nbackup_target = '/target'";
        let all = ["data directory", "key file", "backup directory", "backup directory"];
        assert_eq!(contents(settings, &container(&[])), all);

        let volumes = ["/none", "/keys", "/files", "/target"].map(|point| (Path::new(point), "rw", "ext4"));
        assert_eq!(contents(settings, &container(&volumes)), [""; 0]);
    }

    #[test]
    fn keys_that_an_orchestrator_provides_are_not_lost() {
        let with_keys = |options| {
            container(&[(Path::new("/none"), "rw", "ext4"), (Path::new("/keys"), options, "tmpfs")])
        };
        let in_file = "data_dir = '/none/data'\nkey_file = '/keys/kek'";
        assert_eq!(contents(in_file, &with_keys("ro")), [""; 0]);
        assert_eq!(contents(in_file, &with_keys("rw")), ["key file"]);

        let in_setting = format!("data_dir = '/none/data'\nencryption_key = '{}='", "A".repeat(43));
        assert_eq!(contents(&in_setting, &container(&[])), ["data directory"]);
    }

    #[test]
    fn a_key_file_beside_the_volume_is_reported_until_the_volume_has_a_copy() {
        let directory = tempfile::tempdir().unwrap();
        let data = directory.path().canonicalize().unwrap().join("data");
        let inside = data.join("data.kek");
        fs::create_dir(&data).unwrap();
        fs::write(data.with_extension("kek"), "new").unwrap();
        let config = Config::of_text(&format!("data_dir = '{}'", data.display())).unwrap();
        let mounts = container(&[(&data, "rw", "ext4")]);

        fs::write(&inside, "old").unwrap();
        let found = find(&config, &mounts);
        assert!(found.len() == 1 && found[0].remedy.contains(inside.to_str().unwrap()), "{found:?}");

        fs::write(&inside, "new").unwrap();
        assert_eq!(find(&config, &mounts), []);
    }
}
