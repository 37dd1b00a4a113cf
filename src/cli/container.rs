//! What differs in Conclave's container image, where nothing but the binary runs.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use clap::Parser;

use super::{Cli, Command, JoinArgs, StartArgs};

/// The Dockerfile sets it. Names that begin with `CONCLAVE_` are settings.
const MARKER: &str = "IN_CONCLAVE_IMAGE";

pub(crate) fn is_image() -> bool {
    std::env::var_os(MARKER).is_some_and(|value| !value.is_empty())
}

/// The arguments of the node in this container. The health check and `docker exec` get its variables, but not its flags.
pub(super) fn find_running_node() -> Option<StartArgs> {
    if !is_image() {
        return None;
    }

    let processes = fs::read_dir("/proc").ok()?.flatten().map(|entry| entry.path());
    processes.filter(|process| is_like_this_process(process)).find_map(|process| read_start_args(&process))
}

/// Containers can share their process IDs.
fn is_like_this_process(process: &Path) -> bool {
    ["exe", "ns/mnt"].into_iter().all(|link| {
        let own = fs::read_link(Path::new("/proc/self").join(link));
        own.is_ok_and(|own| fs::read_link(process.join(link)).is_ok_and(|other| other == own))
    })
}

fn read_start_args(process: &Path) -> Option<StartArgs> {
    let line = fs::read(process.join("cmdline")).ok()?;
    let arguments = line.strip_suffix(b"\0")?.split(|byte| *byte == 0).map(OsStr::from_bytes);

    let (Command::Start(start) | Command::Join(JoinArgs { start, .. })) =
        Cli::try_parse_from(arguments).ok()?.command
    else {
        return None;
    };
    Some(start)
}
