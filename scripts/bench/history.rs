//! Fills an audit log for `scripts/bench.sh history`: runs a node in this process, and writes records down as fast as they
//! leave its memory.
//!
//!     history --config FILE ACCOUNT RECORDS      prints the seconds until there are at least so many, the old ones in files

use std::error::Error;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use clap::Parser;
use conclave::app::Request;
use conclave::clock::{Clock, LogTime, SystemClock};
use conclave::config::{Config, Flags};
use conclave::domain::audit::{self, MAX_OBSERVATIONS, Observation, Trail, block};
use conclave::domain::{AccountId, Action, Actor, Command, Origin, Principal, SessionId, UserId};
use conclave::node::Node;
use conclave::telemetry::Metrics;
use conclave_cluster::View;
use futures_util::future::try_join_all;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

type Outcome<T = ()> = Result<T, Box<dyn Error>>;

#[derive(Parser)]
struct Arguments {
    /// The settings of a node that does not run now.
    #[arg(long)]
    config: PathBuf,
    account: String,
    records: u64,
}

/// Commands on their way at once.
const COMMANDS: usize = 8;
/// Records that may wait in memory: enough for the node to have something to do all the time.
const MAX_WAITING: u64 = 50_000;
/// Records of the last day.
const TODAY: u64 = 300_000;
/// Longer than requests are remembered.
const DAY: Duration = Duration::from_hours(25);
/// For one command, and for records that do not leave the memory.
const PATIENCE: Duration = Duration::from_mins(1);
const PAUSE: Duration = Duration::from_millis(50);

#[tokio::main]
async fn main() -> Outcome {
    let Arguments { config, account, records } = Arguments::parse();
    let config = Config::load(Flags::default(), Some(&config), std::env::vars_os())?;
    let (account, clock, begun) = (AccountId::parse(&account)?, Arc::new(Forward::default()), Instant::now());
    let node = Node::start_by(&config, Arc::new(Metrics::new()), clock.clone()).await?;
    fill(&node, account, records.saturating_sub(TODAY)).await?;
    // What a node remembers of the last day is the same then, however long the audit log is.
    clock.passed_s.store(DAY.as_secs(), Ordering::Relaxed);
    fill(&node, account, records).await?;
    fill_log_file(&node, account, &config.data_dir.join("log")).await?;
    // The newest ones stay in memory, so many at most.
    shorten(&node, account, 2 * block::RECORDS).await?;
    node.stop().await;
    println!("{:.1}", begun.elapsed().as_secs_f64());
    Ok(())
}

/// Writes down what is missing to so many records.
async fn fill(node: &Node, account: AccountId, records: u64) -> Outcome {
    loop {
        let last = audit::head(&rows(node).await?, account, Trail::Acts)?.sequence;
        let next: Vec<u64> = (last + 1..=records).take(COMMANDS * MAX_OBSERVATIONS).collect();
        if next.is_empty() {
            return Ok(());
        }
        try_join_all(next.chunks(MAX_OBSERVATIONS).map(|some| write(node, account, some))).await?;
        shorten(node, account, MAX_WAITING).await?;
    }
}

/// Writes a few more records, until the log begins a new file. A start reads the newest file whole, however long the audit
/// log is, and by chance it would be empty for one measurement and full for the other.
async fn fill_log_file(node: &Node, account: AccountId, log: &Path) -> Outcome {
    let newest = || -> Outcome<Option<PathBuf>> {
        let files = std::fs::read_dir(log)?.flatten().map(|file| file.path());
        Ok(files.filter(|file| file.extension().is_some_and(|end| end == "wal")).max())
    };
    let before = newest()?;
    while newest()? == before {
        let last = audit::head(&rows(node).await?, account, Trail::Acts)?.sequence;
        fill(node, account, last + block::RECORDS).await?;
    }
    Ok(())
}

async fn write(node: &Node, account: AccountId, numbers: &[u64]) -> Outcome {
    let command = Command {
        account,
        by: Actor::System,
        origin: Origin::default(),
        expect: Vec::new(),
        action: Action::Observe(numbers.iter().copied().map(seen).collect()),
    };
    let request = Request::once(Instant::now() + PATIENCE, Origin::default());
    node.app().execute(&command, &request).await?;
    Ok(())
}

/// Waits until no more than so many records are in memory.
async fn shorten(node: &Node, account: AccountId, most: u64) -> Outcome {
    let (mut last, mut since) = (0, Instant::now());
    loop {
        let rows = rows(node).await?;
        let released = audit::released(&rows, account, Trail::Acts)?.sequence;
        if audit::head(&rows, account, Trail::Acts)?.sequence <= released + most {
            return Ok(());
        }
        if released > last {
            (last, since) = (released, Instant::now());
        } else if since.elapsed() > PATIENCE {
            return Err("old records do not leave the memory".into());
        }
        sleep(PAUSE).await;
    }
}

async fn rows(node: &Node) -> Outcome<View> {
    Ok(node.cluster().read_barrier(Instant::now() + PATIENCE).await?)
}

const PEOPLE: u64 = 1_000;
/// They work in shifts. So the records of one lie in a tenth of the log, as those of somebody who comes now and then.
const AT_WORK: u64 = 100;
const SHIFT: u64 = 10_000;
/// Each of them then has some three records in one session.
const SESSION: u64 = 300;

/// A record like those that people leave.
fn seen(number: u64) -> Observation {
    let random = mixed(number);
    let person = (number / SHIFT * AT_WORK + random % AT_WORK) % PEOPLE;
    let (user, session) = (id(person, 0), id(person, 1 + number / SESSION));
    let other = id(mixed(random) % PEOPLE, 0);
    let (action, target) = match random >> 61 {
        0..=2 => ("session.open", format!("session/{session} of user/{user}")),
        3..=5 => ("session.refresh", format!("session/{session}")),
        6 => ("user.update", format!("user/{other}")),
        _ => ("role.assign", format!("role/deployer to user/{other}")),
    };
    let agent = match person % 3 {
        0 => "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0",
        1 => "Mozilla/5.0 (Macintosh; Intel Mac OS X 10.15; rv:140.0) Gecko/20100101 Firefox/140.0",
        _ => "okhttp/5.1.0",
    };
    let (principal, session) = (Principal::User(UserId::new(user)), SessionId::new(session));
    Observation {
        trail: Trail::Acts,
        by: Actor::SignedIn { principal, session },
        origin: Origin { address: Some(format!("10.0.0.{}", person % 250)), agent: Some(agent.to_owned()) },
        action: action.to_owned(),
        target,
        success: !random.is_multiple_of(50),
        detail: String::new(),
        count: 1,
        used: None,
    }
}

/// As good as random, and the same each time.
fn id(of: u64, number: u64) -> Uuid {
    let high = mixed(of ^ mixed(number));
    Uuid::from_u64_pair(high, mixed(high))
}

/// The steps of `SplitMix64`.
fn mixed(number: u64) -> u64 {
    let sum = number.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let first = (sum ^ (sum >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let second = (first ^ (first >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    second ^ (second >> 31)
}

/// The system's clocks, on which time can pass at once.
#[derive(Default)]
struct Forward {
    passed_s: AtomicU64,
}

impl Clock for Forward {
    fn now(&self) -> LogTime {
        LogTime(SystemClock.now().0 + self.passed_s.load(Ordering::Relaxed) * 1_000)
    }

    fn steady(&self) -> Duration {
        SystemClock.steady() + Duration::from_secs(self.passed_s.load(Ordering::Relaxed))
    }
}
