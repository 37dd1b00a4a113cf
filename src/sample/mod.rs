//! The sample company of `conclave dev --sample`: Fernway, with its employees, applications and two months of history.
//!
//! # Why a node runs on a rewound clock
//! Charts and the audit log need a past, and the log's time never goes back. So the first node starts two months ago, and
//! its clock is moved forward between real commands. No row or audit record is forged.

mod access_policies;
mod administrator;
mod company;
mod connections;
mod customers;
mod employees;
mod governance;
mod lifecycle;
mod provider;
mod services;
mod themes;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::cli::Failure;
use crate::clock::{Clock, LogTime, SystemClock};
use crate::config::Config;
use crate::node::Node;
use crate::secret::Secret;
use crate::telemetry::Metrics;
use administrator::Administrator;
use company::CHANGES;
use employees::Staff;

/// The length of the history: two periods of the statistics, so that they can be compared.
const DAYS: u64 = 62;
const MINUTE_MS: u64 = 60_000;
const DAY_MINUTES: u64 = 24 * 60;

/// Fills the empty data directory of a node. Its configuration names the first administrator, who has this password.
pub(crate) async fn fill(config: Config, password: Secret<String>) -> Result<(), Failure> {
    let clock = Arc::new(RewoundClock::new());
    let node = Node::start_by(&config, Arc::new(Metrics::new()), clock.clone()).await?;
    let outcome = replay(&node, &clock, &password).await;
    node.stop().await;
    outcome
}

async fn replay(node: &Node, clock: &RewoundClock, password: &Secret<String>) -> Result<(), Failure> {
    let administrator = Administrator::sign_in(node.http_address(), password).await?;
    administrator.configure().await?;
    administrator.create_themes().await?;
    let staff = Staff::hire(node.app()).await?;
    administrator.restrict_access().await?;
    administrator.create_policies().await?;
    administrator.connect_aws().await?;
    administrator.allow_requests(&staff).await?;
    administrator.register_records().await?;
    administrator.create_conditions().await?;
    administrator.connect_pipeline().await?;
    let mut changes = CHANGES.iter().peekable();
    let mut ago = DAYS * DAY_MINUTES;
    while ago > 0 {
        // The newest records are the ones that visitors read, so they get times of their own.
        let minutes = if ago > DAY_MINUTES { 97 } else { 7 }.min(ago);
        report_progress(ago, ago - minutes);
        ago -= minutes;
        clock.advance_to(ago);
        let slot = Slot { ago, minutes, at: clock.now() };
        staff.play_slot(slot).await?;
        while let Some((_, change)) = changes.next_if(|(minutes_ago, _)| *minutes_ago >= ago) {
            staff.change(change).await?;
        }
    }
    let administrator = Administrator::sign_in(node.http_address(), password).await?;
    administrator.provision_contractors().await?;
    administrator.add_customers(password).await?;
    administrator.limit_administrator().await?;
    administrator.provision_aws().await?;
    administrator.confirm_offboardings().await?;
    administrator.connect_siem().await?;
    administrator.rehearse_import().await?;
    administrator.leave_open_tasks().await
}

/// Prints a line whenever a step completes another quarter of the history. Both times are minutes before the present.
fn report_progress(from: u64, to: u64) {
    let count_quarters = |ago: u64| (DAYS * DAY_MINUTES - ago) * 4 / (DAYS * DAY_MINUTES);
    if count_quarters(to) > count_quarters(from) {
        println!("conclave dev: {DAYS} days of sign-ins: {} %", count_quarters(to) * 25);
    }
}

/// A part of a day, during which the clock is not moved.
#[derive(Clone, Copy)]
struct Slot {
    /// Minutes before the present.
    ago: u64,
    minutes: u64,
    at: LogTime,
}

/// A clock that starts [`DAYS`] ago. Both of its readings move together, as if time had passed.
struct RewoundClock {
    passed_ms: AtomicU64,
}

impl RewoundClock {
    const REWOUND_MS: u64 = DAYS * DAY_MINUTES * MINUTE_MS;

    const fn new() -> Self {
        Self { passed_ms: AtomicU64::new(0) }
    }

    fn advance_to(&self, minutes_ago: u64) {
        self.passed_ms.fetch_max(Self::REWOUND_MS - minutes_ago * MINUTE_MS, Ordering::Relaxed);
    }
}

impl Clock for RewoundClock {
    fn now(&self) -> LogTime {
        LogTime(SystemClock.now().0 - Self::REWOUND_MS + self.passed_ms.load(Ordering::Relaxed))
    }

    fn steady(&self) -> Duration {
        SystemClock.steady() + Duration::from_millis(self.passed_ms.load(Ordering::Relaxed))
    }
}
