//! Drives a script of `scripts/faults/` that prints one line for each line of input, and cleans up when the input ends.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdout, Command, Stdio};

pub(crate) const DIRECTORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/faults");

/// A running script. Dropping it waits for its cleanup.
#[derive(Debug)]
pub(crate) struct Script {
    name: &'static str,
    process: Child,
    output: BufReader<ChildStdout>,
}

impl Script {
    pub(crate) fn start(name: &'static str, arguments: &[&str]) -> Self {
        let mut command = Command::new(format!("{DIRECTORY}/{name}"));
        command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped());

        let mut process = command.spawn().unwrap_or_else(|error| panic!("{name}: {error}"));
        let output = BufReader::new(process.stdout.take().unwrap());
        Self { name, process, output }
    }

    /// Returns the response.
    pub(crate) fn send_line(&mut self, line: &str) -> String {
        writeln!(self.process.stdin.as_mut().unwrap(), "{line}").unwrap();
        self.read_line()
    }

    pub(crate) fn read_line(&mut self) -> String {
        let mut line = String::new();
        self.output.read_line(&mut line).unwrap();
        assert!(!line.is_empty(), "{} has failed", self.name);
        line.trim_end().to_owned()
    }
}

impl Drop for Script {
    fn drop(&mut self) {
        // Waiting closes the input first.
        let _ = self.process.wait();
    }
}
