//! A leader whose log output is a pipe that nobody reads, as when journald or a log driver hangs.

use std::io::{PipeWriter, Write as _};
use std::path::Path;
use std::process::Child;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use tokio::time::sleep;

use super::probe::Probe;
use super::{LogTail, NOTICE, expect_handover, expect_metric, expect_not_ready, expect_within};
use crate::site::Site;

const METRIC: &str = "conclave_log_output_blocked";

/// The node keeps responding, says that it is sick, and hands over.
pub(crate) async fn block_leader(site: &mut Site, sick: usize, other: usize) {
    let probe = Probe::new(sick).await;
    site.kill(sick);
    let collector = Collector::start(site, sick);
    site.crew.start_with_output(sick, collector.pipe.try_clone().unwrap().into());
    site.crew.ready(sick).await;
    site.excuse(sick, false);
    site.settle().await;
    site.crew.transfer_leadership(sick).await;
    let log = LogTail::new(site, sick);

    collector.block();
    // This gives the leader something to log.
    site.kill(other);
    sleep(Duration::from_secs(4)).await;
    site.crew.start(other);

    expect_metric(site, sick, METRIC, 1).await;
    expect_not_ready(site, sick).await;
    expect_handover(site, sick).await;
    expect_within(site, NOTICE, "the others serve", async || probe.is_served(other).await).await;
    site.excuse(other, false);
    let dropped = site.crew.read_metric(sick, "conclave_log_lines_dropped_total").await;
    site.expect(dropped.is_some(), "the node counts dropped lines");

    collector.signal(Signal::CONT);
    expect_metric(site, sick, METRIC, 0).await;
    expect_within(site, NOTICE, "the node is ready", async || site.crew.read_readiness(sick).await == 200)
        .await;
    log.expect_episode(site, "log output").await;

    site.kill(sick);
    site.revive(sick).await;
}

/// A process that copies a pipe to the log file of a machine.
struct Collector {
    process: Child,
    pipe: PipeWriter,
}

impl Collector {
    fn start(site: &Site, machine: usize) -> Self {
        let (reader, pipe) = std::io::pipe().unwrap();
        // On the machine, so that the cleanup of an interrupted run finds it.
        let mut command = site.crew.net.command(machine, Path::new("cat"));
        let process = command.stdin(reader).stdout(site.crew.open_log(machine)).spawn().unwrap();
        Self { process, pipe }
    }

    /// Stops reading, and fills the pipe.
    fn block(&self) {
        self.signal(Signal::STOP);
        let mut pipe = self.pipe.try_clone().unwrap();
        std::thread::spawn(move || pipe.write_all(&vec![b'\n'; 256 * 1024]));
    }

    fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.process), signal).unwrap();
    }
}

impl Drop for Collector {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
