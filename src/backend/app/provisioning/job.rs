//! Runs the reconciler on a node, as a kind of the leader's [sender](crate::app::sender), and reports its metrics.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use conclave_cluster::state::View;
use conclave_scim::outbound::{Client, Document, Error, NoResponse, Request, Response, Transport};
use futures_util::future::BoxFuture;
use tokio::sync::Notify;
use tokio::time::Duration;

use super::agenda::Lane;
use super::resource::dialect_of;
use super::target::Target;
use super::transport::HttpTransport;
use super::watch::Watch;
use super::worker::{Host, Run};
use crate::app::scans::run_unqueued;
use crate::app::sender::{Kind, Lease, Queue};
use crate::app::{App, Failure};
use crate::domain::leader_work::{self, Work};
use crate::domain::provisioning::{self, ProvisioningCommand};
use crate::domain::{AccountId, Action, Rejection, Timestamp, level};

/// The state of the reconciler on this node. Clones share it.
#[derive(Clone, Debug, Default)]
pub(in crate::app) struct Reconciler(Arc<Shared>);

/// A lane of an application, on a real node.
pub(in crate::app) struct LeaderRun(Run<Node>);

#[derive(Debug, Default)]
struct Shared {
    watch: Mutex<Watch>,
    /// One lane may have found work for another.
    wake: Notify,
    // Each lane has its own queue, so the first syncs of other applications delay no deactivation.
    comparisons: Queue,
    deactivations: Queue,
    updates: Queue,
    // The requests since this node was started.
    accepted: AtomicU64,
    rejected: AtomicU64,
    unavailable: AtomicU64,
}

/// This node in one term.
#[derive(Clone)]
struct Node {
    app: Arc<App>,
    lease: Lease,
}

/// Sends only while a majority confirms the leader. One operation of the client may have many requests.
struct LeaderTransport {
    node: Node,
    http: HttpTransport,
}

impl App {
    /// Provisions applications while this node is the leader, until the node stops.
    pub async fn provision_applications(self: Arc<Self>) {
        self.run_sender(&self.reconciler, &self.reconciler.0.wake).await;
    }

    /// The SCIM requests that this node has sent since its start, by outcome.
    pub fn count_provisioning_requests(&self) -> [(&'static str, u64); 3] {
        let Shared { accepted, rejected, unavailable, .. } = &*self.reconciler.0;
        [("accepted", accepted), ("rejected", rejected), ("unavailable", unavailable)]
            .map(|(outcome, count)| (outcome, count.load(Ordering::Relaxed)))
    }

    /// For how many seconds the oldest deactivation has been waiting; 0 if none waits.
    pub fn oldest_deactivation_seconds(&self) -> u64 {
        let rows = self.cluster.view();
        let since = find_oldest_waiting(&rows).ok().flatten();
        since.map_or(0, |since| self.now(&rows).seconds().saturating_sub(since.seconds()))
    }
}

impl Reconciler {
    /// Whether requests are being sent.
    pub(in crate::app) fn is_busy(&self) -> bool {
        self.0.deactivations.is_busy() || self.0.updates.is_busy()
    }

    fn lock(&self) -> MutexGuard<'_, Watch> {
        self.0.watch.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn queue_of(&self, lane: Lane) -> Queue {
        match lane {
            Lane::Compare => self.0.comparisons.clone(),
            Lane::Deactivate => self.0.deactivations.clone(),
            Lane::Update => self.0.updates.clone(),
        }
    }

    fn count(&self, result: &Result<Response, NoResponse>) {
        let count = match result {
            Ok(response) if (200..300).contains(&response.status) => &self.0.accepted,
            Ok(response) if !response.is_outage() => &self.0.rejected,
            Ok(_) | Err(_) => &self.0.unavailable,
        };
        count.fetch_add(1, Ordering::Relaxed);
    }
}

impl Kind for Reconciler {
    type Run = LeaderRun;

    const LEVEL: u32 = level::PROVISIONING;
    /// A deactivation takes two searches: one begins the comparison, the next the request.
    const MAX_PAUSE: Duration = Duration::from_millis(250);

    fn begin_term(&self, _: Option<u64>) {
        *self.lock() = Watch::default();
    }

    fn begin_due_runs(&self, app: &Arc<App>, rows: &View, lease: Lease) -> Vec<(LeaderRun, Queue)> {
        let runs = self.lock().begin_due_runs(rows, &Node { app: Arc::clone(app), lease });
        let enqueue = |run: Run<Node>| {
            let queue = self.queue_of(run.lane());
            (LeaderRun(run), queue)
        };
        runs.into_iter().map(enqueue).collect()
    }

    fn account_of(run: &LeaderRun) -> AccountId {
        run.0.account()
    }

    async fn advance(app: &Arc<App>, run: &mut LeaderRun) -> bool {
        let goes_on = run.0.advance().await;
        app.reconciler.0.wake.notify_one();
        goes_on
    }
}

impl Host for Node {
    type Transport = LeaderTransport;

    fn view(&self) -> View {
        self.app.cluster.view()
    }

    fn now(&self) -> Timestamp {
        self.app.now(&self.view())
    }

    fn is_leading(&self) -> bool {
        self.app.is_sending_in(self.lease.term)
    }

    fn connect(&self, target: &Target) -> Result<Client<LeaderTransport>, Failure> {
        let http = self.app.provisioning_transport(target.account, &target.client, &target.settings)?;
        Ok(Client::new(LeaderTransport { node: self.clone(), http }, dialect_of(target.settings.profile)))
    }

    async fn commit(&self, account: AccountId, command: ProvisioningCommand) -> Result<(), Failure> {
        self.app.execute_as_system(account, Action::Provisioning(command)).await.map(drop)
    }

    /// The queue of the lane limits these scans. In the account's queue, a leaver would wait for an administrator's export.
    fn scan<T: Send + 'static>(
        &self,
        scan: impl FnOnce() -> T + Send + 'static,
    ) -> BoxFuture<'static, Result<T, Failure>> {
        Box::pin(run_unqueued(scan))
    }
}

impl Transport for LeaderTransport {
    async fn send(&mut self, request: Request) -> Result<Response, NoResponse> {
        let Node { app, lease } = &mut self.node;
        let is_settled = app.may_report(&app.cluster.view()).await;
        if !is_settled || !app.may_send(lease).await.unwrap_or(false) {
            return Err(NoResponse(
                "the request was not sent, because no quorum confirmed the leader".to_owned(),
            ));
        }

        let result = self.http.send(request).await;
        app.reconciler.count(&result);
        result
    }

    async fn parse(&mut self, body: Vec<u8>) -> Result<Document, Error> {
        self.http.parse(body).await
    }

    fn redact(&self, text: &str) -> String {
        self.http.redact(text)
    }
}

fn find_oldest_waiting(rows: &View) -> Result<Option<Timestamp>, Rejection> {
    let mut times = Vec::new();
    for account in leader_work::accounts_with(rows, Work::Provisioning)? {
        for (_, row) in provisioning::list(rows, account)? {
            times.extend(provisioning::oldest_waiting(rows, account, row.value.id)?);
        }
    }
    Ok(times.into_iter().min())
}
