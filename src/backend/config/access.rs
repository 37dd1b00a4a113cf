//! Explains why a configured path cannot be used: what is in the way, who owns it, and what repairs it.
//!
//! # Why it never decides
//! Capabilities, ACLs and network file systems can allow what a check denies. So callers try first, or only warn.

use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rustix::fs::Access;
use rustix::io::Errno;
use rustix::process::{getegid, geteuid};

use super::mounts::Mounts;
use super::read::real;

/// What a process needs of a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// To read a file.
    ReadFile,
    /// To create or replace a file, in a directory that may hold the files of others.
    WriteFile,
    /// To write in a directory of its own, which it creates if that is missing.
    Directory,
}

/// Adds the obstacle to the error of a failed access, if there is one. The kind of the error stays.
pub fn explain(path: &Path, need: Need, error: io::Error) -> io::Error {
    match find_obstacle(path, need) {
        Some(obstacle) => io::Error::new(error.kind(), format!("{error}: {obstacle}")),
        None => error,
    }
}

/// What keeps this process from using a path, with the remedy. A missing file is no obstacle.
pub fn find_obstacle(path: &Path, need: Need) -> Option<String> {
    let path = real(path).ok()?;
    let start = if need == Need::WriteFile { path.parent()? } else { &path };
    let (nearest, metadata) = start.ancestors().find_map(|above| Some((above, above.metadata().ok()?)))?;
    let is_file_itself = need == Need::ReadFile && nearest == path;

    if metadata.is_dir() == is_file_itself {
        return Some(describe_wrong_type(nearest, &metadata));
    }

    let rights = match need {
        Need::ReadFile if is_file_itself => Access::READ_OK,
        Need::ReadFile => Access::EXEC_OK,
        Need::WriteFile | Need::Directory => Access::WRITE_OK | Access::EXEC_OK,
    };
    match rustix::fs::access(nearest, rights).err()? {
        Errno::ROFS => Some(format!(
            "{} is on a read-only file system: mount a writable volume at {}, or choose another path",
            nearest.display(),
            start.display()
        )),
        Errno::ACCESS | Errno::PERM => {
            let process = Process::own();
            let owner = Owner::of(&metadata);
            let remedy = process.advise(nearest, owner, &path, need);
            Some(process.describe_denial(nearest, owner, &remedy))
        }
        _ => None,
    }
}

/// As [`find_obstacle`], for a data directory and the node's files in it. After a restore by root, those are root's.
pub fn find_obstacle_in_data(data: &Path) -> Option<String> {
    find_obstacle(data, Need::Directory).or_else(|| {
        let (entry, error) = find_unreadable_entry(data)?;
        let metadata = entry.metadata().ok().filter(|_| error.kind() == ErrorKind::PermissionDenied)?;

        let process = Process::own();
        let owner = Owner::of(&metadata);
        let data = real(data).ok()?;
        let remedy = process.advise(&data, owner, &data, Need::Directory);
        Some(process.describe_denial(&entry, owner, &remedy))
    })
}

/// The first of the node's own files that cannot be read. Other entries, such as `lost+found`, may belong to anybody.
pub fn find_unreadable_entry(data: &Path) -> Option<(PathBuf, io::Error)> {
    const OWN_ENTRIES: [&str; 12] = [
        "identity.toml",
        "lock",
        "node.key",
        "node.dek",
        "node.pem",
        "ca.key",
        "ca.pem",
        "log.dek",
        "log",
        "state",
        "history.dek",
        "history",
    ];
    OWN_ENTRIES.iter().find_map(|name| find_unreadable(&data.join(name), 2))
}

/// Looks down to `depth` levels: deeper entries can be very many.
fn find_unreadable(path: &Path, depth: usize) -> Option<(PathBuf, io::Error)> {
    let opened = if depth > 0 && path.is_dir() {
        fs::read_dir(path)
            .map(|entries| entries.flatten().find_map(|entry| find_unreadable(&entry.path(), depth - 1)))
    } else {
        File::open(path).map(|_| None)
    };
    opened.unwrap_or_else(|error| (error.kind() != ErrorKind::NotFound).then(|| (path.to_owned(), error)))
}

/// How to close a file or directory to other users, so that this process can still use it.
pub fn advise_on_mode(path: &Path, metadata: &Metadata) -> String {
    let path = real(path).unwrap_or_else(|_| path.to_owned());
    Process::own().advise_on_mode(&path, Owner::of(metadata), metadata.is_dir())
}

fn describe_wrong_type(path: &Path, metadata: &Metadata) -> String {
    let path = path.display();
    if !metadata.is_dir() {
        return format!("{path} is a file, not a directory");
    }

    let cause = if Mounts::read().is_container() {
        ". Docker creates a directory if the file to mount is missing on the host: put the file there in its place"
    } else {
        ""
    };
    format!("{path} is a directory, not a file{cause}")
}

/// The owner and the permission bits of a file.
#[derive(Clone, Copy)]
struct Owner {
    user: u32,
    group: u32,
    mode: u32,
}

impl Owner {
    fn of(metadata: &Metadata) -> Self {
        Self { user: metadata.uid(), group: metadata.gid(), mode: metadata.mode() & 0o777 }
    }
}

/// What the advice depends on, besides the file.
struct Process {
    user: u32,
    group: u32,
    mounts: Mounts,
}

impl Process {
    fn own() -> Self {
        Self { user: geteuid().as_raw(), group: getegid().as_raw(), mounts: Mounts::read() }
    }

    fn describe_denial(&self, path: &Path, owner: Owner, remedy: &str) -> String {
        format!(
            "{} belongs to user {} and group {} with mode {:03o}, and this process runs as user {} and group {}. If that \
             is the right user, {remedy}",
            path.display(),
            owner.user,
            owner.group,
            owner.mode,
            self.user,
            self.group
        )
    }

    /// How to get past `obstacle`, which is `wanted` or a directory above it. Never advises to give away a directory
    /// that others may use, such as `/var/lib`.
    fn advise(&self, obstacle: &Path, owner: Owner, wanted: &Path, need: Need) -> String {
        let Self { user, group, .. } = self;
        let volume = self.volume_of(obstacle);

        if owner.user == *user {
            let command = if need == Need::Directory && obstacle == wanted { "-R u+rwX" } else { "u+rwX" };
            return self.run_on(&format!("chmod {command}"), obstacle);
        }
        if volume.is_none() && self.mounts.is_container() {
            return format!("mount a volume for {}, which the image does not offer to it", wanted.display());
        }
        if obstacle == wanted || volume == Some(obstacle) {
            let flag = if need == Need::Directory && obstacle == wanted { " -R" } else { "" };
            let kubernetes = if volume.is_some() { "; in Kubernetes, set fsGroup" } else { "" };
            return self.run_on(&format!("chown{flag} {user}:{group}"), obstacle) + kubernetes;
        }

        match need {
            Need::Directory => self.run_on(&format!("install -d -m 700 -o {user} -g {group}"), wanted),
            Need::ReadFile => "let it enter that directory, or move the file".to_owned(),
            Need::WriteFile => "let it write to that directory, or choose another path".to_owned(),
        }
    }

    fn advise_on_mode(&self, path: &Path, owner: Owner, is_directory: bool) -> String {
        let Self { user, group, .. } = self;
        let chmod = self.run_on(if is_directory { "chmod 700" } else { "chmod 600" }, path);
        if owner.user == *user || *user == 0 {
            return chmod;
        }

        // The mode alone would lock this process out.
        let chown = self.run_on(&format!("chown {user}:{group}"), path);
        if is_directory || !self.mounts.is_container() {
            return format!("{chown}, and {chmod}");
        }
        format!(
            "{chown}, and {chmod}. For a secret of Swarm, set `uid: \"{user}\"` and `mode: 0400`; in Kubernetes, set \
             `defaultMode: 0440` and fsGroup"
        )
    }

    /// The image has no tools, so a command for a volume must run on the host, where the path is another.
    fn run_on(&self, command: &str, path: &Path) -> String {
        match self.volume_of(path) {
            Some(_) => format!("run `{command}` on the host's path for {}", path.display()),
            None => format!("run `{command} {}`", path.display()),
        }
    }

    /// The mount point of the volume that holds a path in a container.
    fn volume_of(&self, path: &Path) -> Option<&Path> {
        let mount = self.mounts.holding(path)?;
        (self.mounts.is_container() && !mount.is_root()).then_some(mount.point.as_path())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MACHINE: &str = "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 8:2 / /var rw - ext4 /dev/sda2 rw";
    const CONTAINER: &str =
        "1 0 0:1 / / rw - overlay overlay rw\n2 1 8:1 /srv /volume rw - ext4 /dev/sda1 rw";
    const ROOT: Owner = Owner { user: 0, group: 0, mode: 0o755 };

    fn process(mounts: &str) -> Process {
        Process { user: 7, group: 8, mounts: Mounts::parse(mounts) }
    }

    #[test]
    fn the_advice_gives_away_only_what_is_the_nodes() {
        for (mounts, obstacle, wanted, need, expected) in [
            (MACHINE, "/var/data", "/var/data", Need::Directory, "`chown -R 7:8 /var/data`"),
            (MACHINE, "/var", "/var/data", Need::Directory, "`install -d -m 700 -o 7 -g 8 /var/data`"),
            (MACHINE, "/var", "/var/data.kek", Need::WriteFile, "choose another path"),
            (MACHINE, "/etc/tls.key", "/etc/tls.key", Need::ReadFile, "`chown 7:8 /etc/tls.key`"),
            (MACHINE, "/root", "/root/tls.key", Need::ReadFile, "move the file"),
            (
                CONTAINER,
                "/volume",
                "/volume",
                Need::Directory,
                "`chown -R 7:8` on the host's path for /volume",
            ),
            (
                CONTAINER,
                "/volume",
                "/volume/kek",
                Need::WriteFile,
                "`chown 7:8` on the host's path for /volume",
            ),
            (CONTAINER, "/", "/backups", Need::Directory, "mount a volume for /backups"),
        ] {
            let advice = process(mounts).advise(Path::new(obstacle), ROOT, Path::new(wanted), need);
            assert!(advice.contains(expected), "{wanted}: {advice}");
        }
    }

    #[test]
    fn a_stricter_mode_does_not_lock_the_node_out() {
        let own = Owner { user: 7, ..ROOT };
        assert_eq!(process(MACHINE).advise_on_mode(Path::new("/kek"), own, false), "run `chmod 600 /kek`");

        let advice = process(CONTAINER).advise_on_mode(Path::new("/volume/kek"), ROOT, false);
        assert!(advice.contains("`chown 7:8`") && advice.contains("uid: \"7\""), "{advice}");
    }

    #[test]
    fn files_and_directories_are_told_apart() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("file");
        let missing = directory.path().join("missing");
        fs::write(&file, "").unwrap();

        for (path, need, expected) in [
            (directory.path(), Need::ReadFile, "is a directory, not a file"),
            (&file, Need::Directory, "/file is a file, not a directory"),
            (&file.join("kek"), Need::WriteFile, "/file is a file, not a directory"),
        ] {
            let obstacle = find_obstacle(path, need).unwrap();
            assert!(obstacle.contains(expected), "{obstacle}");
        }
        for need in [Need::ReadFile, Need::WriteFile, Need::Directory] {
            assert_eq!(find_obstacle(&missing, need), None);
        }
        assert_eq!(find_obstacle(&file, Need::ReadFile), None);
    }
}
