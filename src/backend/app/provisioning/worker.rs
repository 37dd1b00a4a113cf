//! Runs one lane of one application, and has what the lanes share: current rows, commits, and the handling of outages.

use std::collections::BTreeMap;
use std::sync::Arc;

use conclave_cluster::Proposal;
use conclave_cluster::state::View;
use conclave_scim::outbound::{Client, Error, Transport};
use futures_util::future::BoxFuture;
use tokio::time::Duration;
use uuid::Uuid;

use super::agenda::{Agenda, Lane, SharedAgenda};
use super::pace::PacedTransport;
use super::plan::set_error;
use super::schedule::Priority;
use super::target::Target;
use crate::app::Failure;
use crate::domain::provisioning::{Entry, Evidence, MAX_ENTRIES, ProvisioningCommand, Record, UserLink};
use crate::domain::{AccountId, Rejection, Timestamp, UserId, level};

/// The node, as far as the reconciler needs it. The simulation replaces it.
pub(super) trait Host: Clone + Send + Sync + 'static {
    type Transport: Transport + 'static;

    fn view(&self) -> View;

    /// The time of the log.
    fn now(&self) -> Timestamp;

    /// Whether the term in which the run began goes on.
    fn is_leading(&self) -> bool;

    fn connect(&self, target: &Target) -> Result<Client<Self::Transport>, Failure>;

    /// Returns once [`Self::view`] shows the result.
    fn commit(
        &self,
        account: AccountId,
        command: ProvisioningCommand,
    ) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Runs a long read off the runtime's threads. Boxed, or the compiler cannot prove that its callers are `Send`.
    fn scan<T: Send + 'static>(
        &self,
        scan: impl FnOnce() -> T + Send + 'static,
    ) -> BoxFuture<'static, Result<T, Failure>>;
}

/// A lane while it has work. Dropping it frees the lane, also after a panic.
pub(super) struct Run<H: Host> {
    worker: Worker<H>,
    scim: Option<Scim<H>>,
}

#[derive(Clone)]
pub(super) struct Worker<H> {
    pub(super) host: H,
    /// A run ends when these settings change.
    pub(super) target: Arc<Target>,
    pub(super) agenda: SharedAgenda,
    pub(super) lane: Lane,
}

pub(super) type Scim<H> = Client<PacedTransport<H>>;

/// Why a step has not reached its end.
#[derive(Debug)]
pub(super) enum Halt {
    Remote(Error),
    /// The term has ended, the settings have changed, or the lane is delayed or overtaken.
    Interrupted,
    Failed(Failure),
}

/// The exclusive right to send requests about a user.
pub(super) struct Claim<'c> {
    agenda: &'c SharedAgenda,
    user: UserId,
}

/// The delay of a lane after a failure of the node itself.
const AFTER_FAILURE: Duration = Duration::from_secs(5);
/// Half of what a command may have.
const MAX_RECORD_BYTES: usize = Proposal::MAX_COMMAND_BYTES / 2;

impl<H: Host> Run<H> {
    pub(super) fn begin_if_due(host: &H, agenda: &SharedAgenda, lane: Lane) -> Option<Self> {
        let target = agenda.with(|agenda| {
            (agenda.has_work(lane) && agenda.busy.insert(lane)).then(|| Arc::clone(&agenda.target))
        })?;
        Some(Self { worker: Worker { host: host.clone(), target, agenda: agenda.clone(), lane }, scim: None })
    }

    pub(super) const fn lane(&self) -> Lane {
        self.worker.lane
    }

    pub(super) fn account(&self) -> AccountId {
        self.worker.target.account
    }

    /// Does one round. Returns whether another one may follow at once.
    pub(super) async fn advance(&mut self) -> bool {
        // A round in which nothing is to be sent awaits nothing else.
        tokio::task::yield_now().await;
        let result = self.run_round().await;

        let Worker { target, agenda, lane, .. } = &self.worker;
        match result {
            Ok(()) => agenda.with(|agenda| agenda.has_work(*lane)),
            Err(Halt::Remote(_) | Halt::Interrupted) => false,
            Err(Halt::Failed(failure)) => {
                let (account, client) = (target.account, &target.client);
                tracing::info!(%account, %client, %failure, "provisioning is delayed");
                agenda.with(|agenda| agenda.backoff(*lane).delay_for(AFTER_FAILURE));
                false
            }
        }
    }

    async fn run_round(&mut self) -> Result<(), Halt> {
        let Self { worker, scim } = self;
        worker.check_turn()?;
        if worker.lane == Lane::Compare {
            worker.review_status().await?;
            return worker.compare_users().await;
        }

        let connected = match scim.take() {
            Some(connected) => connected,
            None => worker.connect()?,
        };
        let scim = scim.insert(connected);
        worker.agenda.with(|agenda| agenda.pace.overtaken.remove(&worker.lane));
        if worker.lane == Lane::Deactivate {
            return worker.deactivate_users(scim).await;
        }

        let urgency = worker.agenda.with(|agenda| {
            agenda.round_urgency = agenda.users.urgency();
            agenda.round_urgency
        });
        if urgency == Priority::Recent {
            if worker.agenda.with(|agenda| agenda.orphans.is_due()) {
                return worker.deactivate_orphans(scim).await;
            }
            worker.advance_sync()?;
            worker.send_group(scim).await?;
        }
        worker.send_users(scim).await
    }
}

impl<H: Host> Drop for Run<H> {
    fn drop(&mut self) {
        let lane = self.worker.lane;
        self.worker.agenda.with(|agenda| {
            agenda.busy.remove(&lane);
            if std::thread::panicking() {
                agenda.compare_all();
                agenda.backoff(lane).delay_for(AFTER_FAILURE);
            }
        });
    }
}

impl<H: Host> Worker<H> {
    /// The current rows, if the lane may go on. Decide on these just before each request, and drop them: it may take long.
    pub(super) fn current_rows(&self) -> Result<View, Halt> {
        let rows = self.host.view();
        let is_held = self.agenda.with(|agenda| agenda.is_dropped || agenda.backoff(self.lane).is_delayed());
        if is_held || !self.host.is_leading() || !self.target.is_current(&rows)? {
            return Err(Halt::Interrupted);
        }
        Ok(rows)
    }

    /// The same for a request that needs no decision.
    pub(super) fn check_turn(&self) -> Result<(), Halt> {
        self.current_rows().map(drop)
    }

    /// `None` while the other lane sends a request about the user.
    pub(super) fn claim(&self, user: UserId) -> Option<Claim<'_>> {
        self.agenda.with(|agenda| agenda.claimed.insert(user)).then(|| Claim { agenda: &self.agenda, user })
    }

    /// Notes what the result of a request about a user or group says about the application as a whole.
    pub(super) fn observe<T>(&self, object: &Uuid, result: Result<T, Error>) -> Result<T, Halt> {
        if self.agenda.with(|agenda| agenda.pace.withheld.remove(&self.lane)) && result.is_err() {
            return Err(Halt::Interrupted);
        }

        let Err(Error::Unavailable { detail, retry_after, .. }) = &result else {
            self.agenda.with(|agenda| {
                agenda.backoff(self.lane).note_response();
                if agenda.error.take().is_some() {
                    agenda.review_now();
                }
            });
            return result.map_err(Halt::Remote);
        };

        // The request may have had an old token, or the node has held it back.
        if !self.host.is_leading() || !self.target.is_current(&self.host.view())? {
            return Err(Halt::Interrupted);
        }
        self.report_error(detail)?;
        self.agenda.with(|agenda| self.delay_lanes(agenda, *object, *retry_after));
        result.map_err(Halt::Remote)
    }

    pub(super) async fn commit(&self, record: Record) -> Result<(), Halt> {
        Ok(self.host.commit(self.target.account, ProvisioningCommand::Record(record)).await?)
    }

    /// An entry whose link has changed is skipped. The search then reports that change. A user without `evidence` keeps the stored one.
    pub(super) async fn store_links(
        &self,
        mut entries: Vec<Entry<UserId, UserLink>>,
        mut evidence: BTreeMap<UserId, Evidence>,
    ) -> Result<(), Halt> {
        while !entries.is_empty() {
            let rest = entries.split_off(count_fitting(&entries));
            let shown = entries.iter().filter_map(|entry| evidence.remove_entry(&entry.id)).collect();
            let record = Record { users: entries, ..self.target.begin_record() };
            let command = record.into_command(level::of(&self.host.view())?, shown);

            self.host.commit(self.target.account, command).await?;
            entries = rest;
        }
        Ok(())
    }

    fn connect(&self) -> Result<Scim<H>, Halt> {
        match self.host.connect(&self.target) {
            Ok(scim) => Ok(scim.map_transport(|inner| PacedTransport { worker: self.clone(), inner })),
            Err(failure) => {
                self.report_error(&failure.to_string())?;
                Err(failure.into())
            }
        }
    }

    pub(super) fn report_error(&self, detail: &str) -> Result<(), Rejection> {
        let now = self.host.now();
        self.agenda.with(|agenda| {
            agenda.review_now();
            set_error(&mut agenda.error, detail, now)
        })
    }

    /// Only `Retry-After` delays the other lane too: an update that times out must not hold up a deactivation.
    fn delay_lanes(&self, agenda: &mut Agenda, object: Uuid, retry_after: Option<Duration>) {
        agenda.absent.clear();
        let Some(requested) = retry_after else { return agenda.backoff(self.lane).note_outage(object) };
        for lane in [Lane::Deactivate, Lane::Update] {
            agenda.backoff(lane).note_requested_delay(requested);
        }
    }
}

impl Drop for Claim<'_> {
    fn drop(&mut self) {
        self.agenda.with(|agenda| agenda.claimed.remove(&self.user));
    }
}

impl Halt {
    /// An error about one object that the application itself has not reported.
    pub(super) fn rejected(detail: &str) -> Self {
        Self::Remote(Error::Rejected { detail: detail.to_owned() })
    }
}

impl From<Failure> for Halt {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

impl From<Rejection> for Halt {
    fn from(rejection: Rejection) -> Self {
        Self::Failed(rejection.into())
    }
}

/// How many of the entries one command takes, at least one. A link with 500 groups has 9 KB.
fn count_fitting(entries: &[Entry<UserId, UserLink>]) -> usize {
    let mut bytes = 0;
    let fitting = entries.iter().take(MAX_ENTRIES).take_while(|entry| {
        bytes += postcard::serialized_size(*entry).unwrap_or(0);
        bytes <= MAX_RECORD_BYTES
    });
    fitting.count().max(1)
}
