//! A file system of its own for a node, which a test can freeze.

use std::path::PathBuf;

use crate::script::Script;

/// Dropping it thaws and deletes it.
#[derive(Debug)]
pub(crate) struct Disk {
    script: Script,
    pub(crate) path: PathBuf,
}

impl Disk {
    pub(crate) fn mount() -> Self {
        let mut script = Script::start("disk.sh", &[]);
        let path = script.read_line().into();
        Self { script, path }
    }

    /// From now on, every write hangs.
    pub(crate) fn freeze(&mut self) {
        self.script.send_line("freeze");
    }

    pub(crate) fn thaw(&mut self) {
        self.script.send_line("thaw");
    }
}
