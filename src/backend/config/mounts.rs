//! Reads the mount table of this process, which tells how long the files at a path last.

use std::path::{Path, PathBuf};

/// Storage that ends before the cluster does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Volatile {
    /// The writable layer of a container.
    Container,
    /// A volume that Docker has named itself.
    AnonymousVolume,
    /// An `emptyDir` of Kubernetes.
    Pod,
    /// `tmpfs` or `ramfs`.
    Memory,
}

impl Volatile {
    /// The words after "is".
    pub(super) const fn describe(self) -> &'static str {
        match self {
            Self::Container => "on no volume, and is lost when the container is replaced",
            Self::AnonymousVolume => "on an anonymous volume, which a new container does not get",
            Self::Pod => "on an emptyDir volume, and is lost when the pod is replaced",
            Self::Memory => "on a file system in memory, and is lost at a restart",
        }
    }
}

/// A line of `/proc/self/mountinfo`.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Mount {
    /// The directory of the file system that is mounted.
    source: String,
    pub(super) point: PathBuf,
    pub(super) is_read_only: bool,
    file_system: String,
}

impl Mount {
    fn parse(line: &str) -> Option<Self> {
        let (head, tail) = line.split_once(" - ")?;
        let mut fields = head.split(' ').skip(3);

        Some(Self {
            source: unescape(fields.next()?),
            point: unescape(fields.next()?).into(),
            is_read_only: fields.next()?.split(',').any(|option| option == "ro"),
            file_system: tail.split(' ').next()?.to_owned(),
        })
    }

    pub(super) fn is_root(&self) -> bool {
        self.point == Path::new("/")
    }

    /// Docker keeps such a volume in `volumes/ID/_data`, where the ID has 64 hexadecimal digits.
    fn is_anonymous_volume(&self) -> bool {
        let name = self.source.strip_suffix("/_data").and_then(|volume| volume.rsplit('/').next());
        name.is_some_and(|name| name.len() == 64 && name.bytes().all(|byte| byte.is_ascii_hexdigit()))
    }
}

/// The mounts that this process sees.
#[derive(Debug)]
pub(super) struct Mounts(Vec<Mount>);

impl Mounts {
    /// Without `/proc`, the table is empty, and all paths count as lasting.
    pub(super) fn read() -> Self {
        Self::parse(&String::from_utf8_lossy(&std::fs::read("/proc/self/mountinfo").unwrap_or_default()))
    }

    pub(super) fn parse(table: &str) -> Self {
        Self(table.lines().filter_map(Mount::parse).collect())
    }

    /// The mount that holds an absolute path without links. Of two at one point, the later one hides the other.
    pub(super) fn holding(&self, path: &Path) -> Option<&Mount> {
        let above = self.0.iter().filter(|mount| path.starts_with(&mount.point));
        above.max_by_key(|mount| mount.point.components().count())
    }

    /// Most engines build the root from an overlay. On btrfs and ZFS they do not, but all of them mount `/etc/hosts`.
    pub(super) fn is_container(&self) -> bool {
        const LAYERED: [&str; 3] = ["overlay", "fuse.fuse-overlayfs", "aufs"];

        let root = self.holding(Path::new("/"));
        root.is_some_and(|root| LAYERED.contains(&root.file_system.as_str()))
            || self.0.iter().any(|mount| mount.point == Path::new("/etc/hosts"))
    }

    /// Why the files at an absolute path without links do not last; `None` if they do.
    pub(super) fn volatility(&self, path: &Path) -> Option<Volatile> {
        let mount = self.holding(path)?;
        if mount.is_root() && self.is_container() {
            Some(Volatile::Container)
        } else if mount.source.contains("/kubernetes.io~empty-dir/") {
            Some(Volatile::Pod)
        } else if mount.is_anonymous_volume() {
            Some(Volatile::AnonymousVolume)
        } else {
            matches!(mount.file_system.as_str(), "tmpfs" | "ramfs").then_some(Volatile::Memory)
        }
    }
}

/// The kernel writes these four characters in octal. The backslash is last, so that nothing is decoded twice.
fn unescape(field: &str) -> String {
    field.replace("\\040", " ").replace("\\011", "\t").replace("\\012", "\n").replace("\\134", "\\")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_storage_is_recognized() {
        let anonymous = "5e".repeat(32);
        let mounts = Mounts::parse(&format!(
            "1 0 0:50 / / rw,relatime master:1 - overlay overlay rw,lowerdir=/l\n\
             2 1 8:1 /var/lib/docker/volumes/conclave/_data /named rw - ext4 /dev/sda1 rw\n\
             3 1 8:1 /var/lib/docker/volumes/{anonymous}/_data /anonymous rw - ext4 /dev/sda1 rw\n\
             4 1 8:1 /var/lib/kubelet/pods/7/volumes/kubernetes.io~empty-dir/data /pod rw - xfs /dev/sda1 rw\n\
             5 2 0:51 / /named/memory rw - tmpfs tmpfs rw\n\
             6 1 0:52 / /my\\040data rw - tmpfs tmpfs rw\n\
             7 6 8:1 /srv /my\\040data rw - ext4 /dev/sda1 rw\n\
             a damaged line\n"
        ));

        for (path, expected) in [
            ("/var/lib/conclave/data", Some(Volatile::Container)),
            ("/named", None),
            ("/named/data", None),
            ("/named.kek", Some(Volatile::Container)),
            ("/anonymous/data", Some(Volatile::AnonymousVolume)),
            ("/pod/data", Some(Volatile::Pod)),
            ("/named/memory/data", Some(Volatile::Memory)),
            ("/my data/node", None),
        ] {
            assert_eq!(mounts.volatility(Path::new(path)), expected, "{path}");
        }
    }

    #[test]
    fn only_the_root_of_a_container_is_volatile() {
        let machine = "1 0 0:30 /@ / rw - btrfs /dev/sda1 rw\n";
        let container = format!("{machine}2 1 0:30 /containers/7/hosts /etc/hosts rw - btrfs /dev/sda1 rw\n");

        for (table, expected) in [("", None), (machine, None), (&container, Some(Volatile::Container))] {
            assert_eq!(Mounts::parse(table).volatility(Path::new("/data")), expected, "{table}");
        }
    }
}
