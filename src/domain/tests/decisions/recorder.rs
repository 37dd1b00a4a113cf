//! Collects the commands of the domain tests as histories.

use std::cell::Cell;
use std::env;
use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::path::Path;
use std::process;
use std::thread;

use super::recording::{History, Recorded};
use crate::{Command, Timestamp};

/// The variable that names the folder for the recorded commands.
const FOLDER: &str = "CONCLAVE_TEST_HISTORIES";
/// The most commands that are recorded of one test. Some tests use thousands.
const MAX_COMMANDS: usize = 300;

/// Appends a command to the file of the current test, if recording is on.
pub(crate) fn note(revision: u64, at: Timestamp, command: &Command) {
    thread_local!(static COUNT: Cell<usize> = const { Cell::new(0) });
    let Some(folder) = env::var_os(FOLDER) else { return };
    COUNT.set(COUNT.get() + 1);
    if COUNT.get() > MAX_COMMANDS {
        return;
    }
    // The thread of a test has the name of the test.
    let name = thread::current().name().unwrap().trim_start_matches("tests::").replace("::", "-");
    let mut file = OpenOptions::new().create(true).append(true).open(Path::new(&folder).join(name)).unwrap();
    let entry = (revision, at, postcard::to_vec(command).unwrap());
    file.write_all(&postcard::to_vec(&entry).unwrap()).unwrap();
}

/// Runs the tests whose names contain `tests`, and returns their histories without decisions.
pub(super) fn histories(tests: &str) -> Vec<History> {
    let folder = tempfile::tempdir().unwrap();
    let run = process::Command::new(env::current_exe().unwrap())
        // With only one test thread, the tests would run on the main thread, which does not have their names.
        .args([tests, "--test-threads=2", "--skip=decisions"])
        .env(FOLDER, folder.path())
        .env_remove("CONCLAVE_GOLDEN")
        .output()
        .unwrap();
    assert!(run.status.success(), "{}", String::from_utf8_lossy(&run.stdout));
    let mut files: Vec<_> = fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort();
    files.iter().flat_map(|file| histories_in(file)).collect()
}

/// A test may create several clusters. Each history begins with revision 1.
fn histories_in(file: &Path) -> Vec<History> {
    let name = file.file_name().unwrap().to_string_lossy().into_owned();
    let bytes = fs::read(file).unwrap();
    let (mut histories, mut rest) = (Vec::<History>::new(), bytes.as_slice());
    while !rest.is_empty() {
        let (entry, behind): ((u64, Timestamp, Vec<u8>), &[u8]) = postcard::take_from_bytes(rest).unwrap();
        let (revision, at, command) = entry;
        if revision == 1 || histories.is_empty() {
            histories.push(History { name: name.clone(), commands: Vec::new() });
        }
        let history = histories.last_mut().unwrap();
        history.commands.push(Recorded { at, command, decided: [0; 2] });
        rest = behind;
    }
    histories
}
