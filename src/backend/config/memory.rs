//! The defaults of the memory limits. They grow with the machine, as its accounts and directories do.

use std::fs::read_to_string;
use std::path::Path;

/// The least with which three accounts can each read the largest group at the same time.
pub const MIN_OUTBOUND_BYTES: usize = 256 << 20;

/// Enough for the largest list of paths.
const MIN_DEFAULT_READ_BYTES: usize = 160 << 20;

pub(super) fn default_outbound_bytes() -> usize {
    MIN_OUTBOUND_BYTES.max(read_memory_bytes() / 4)
}

pub(super) fn default_read_bytes() -> usize {
    MIN_DEFAULT_READ_BYTES.max(read_memory_bytes() / 8)
}

/// The memory of the machine, or of the cgroup if that has less; 0 if it is unknown.
fn read_memory_bytes() -> usize {
    find_memory_bytes(|path| read_to_string(path).ok()).unwrap_or_default()
}

fn find_memory_bytes(read: impl Fn(&Path) -> Option<String>) -> Option<usize> {
    let machine = read(Path::new("/proc/meminfo"))?;
    let total = machine.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    let mut bytes = total.split_whitespace().next()?.parse::<usize>().ok()?.saturating_mul(1024);

    let groups = read(Path::new("/proc/self/cgroup")).unwrap_or_default();
    for (marker, root, file) in CGROUP_VERSIONS {
        let Some((_, own)) = groups.lines().find_map(|line| line.split_once(marker)) else { continue };
        for group in Path::new(own).ancestors() {
            let limit = read(&Path::new(root).join(group).join(file));
            bytes = bytes.min(limit.and_then(|text| text.trim().parse().ok()).unwrap_or(usize::MAX));
        }
    }
    Some(bytes)
}

/// What precedes the group's path in `/proc/self/cgroup`, where the groups are, and the file with the limit.
const CGROUP_VERSIONS: [(&str, &str, &str); 2] = [
    ("0::/", "/sys/fs/cgroup", "memory.max"),
    (":memory:/", "/sys/fs/cgroup/memory", "memory.limit_in_bytes"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lowest_limit_above_the_process_counts() {
        for (groups, expected) in
            [("", 8_192), ("0::/system/conclave\n", 4_096), ("7:memory:/docker/1\n", 2_048)]
        {
            let files = [
                ("/proc/meminfo", "MemTotal:   8 kB\n"),
                ("/proc/self/cgroup", groups),
                ("/sys/fs/cgroup/system/conclave/memory.max", "max\n"),
                ("/sys/fs/cgroup/system/memory.max", "4096\n"),
                ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "2048\n"),
            ];
            let read = |path: &Path| {
                files.iter().find(|file| Path::new(file.0) == path).map(|file| file.1.to_owned())
            };
            assert_eq!(find_memory_bytes(read), Some(expected), "{groups}");
        }
    }
}
