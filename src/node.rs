//! The composition root: builds a node from its settings, in order, and takes it down in reverse.

mod admin;
mod bootstrap;
mod figures;
mod ldap;
mod mark;
mod paths;
mod reload;

use std::num::NonZeroUsize;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use conclave_cluster::{Clock, Cluster, Fatal, FolderError, Placement, StartError, SystemClock};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::api::Api;
use crate::api::limits::RequestLimits;
use crate::api::routes::RouteConflict;
use crate::app::backups::target::{ContinuousBackup, JOURNAL_BYTES};
use crate::app::bootstrap::NotOpened;
use crate::app::jobs::{self, Senders};
use crate::app::nodes::{EnrolmentHandler, NodeRequestHandler, NotDiscovered, NotEnrolled};
use crate::app::{self, App, KeyRing};
use crate::auth::breached::{BreachedPasswords, UnusableFile};
use crate::auth::guesses;
use crate::auth::hasher::{Hasher, HasherConfig};
use crate::auth::key_file::{KekError, KeySource};
use crate::auth::keys::KeyError;
use crate::auth::phc::{BadHashParams, HashParams};
use crate::config::{Config, LdapPorts, VolatilePath};
use crate::domain::Lifetime;
use crate::domain::level::{LEVEL, OPERATIONS};
use crate::http::metrics::HttpMetrics;
use crate::http::router::Router;
use crate::http::server::{Server, Settings};
use crate::http::tls::{Tls, TlsError};
use crate::leader::Leader;
use crate::replica::{Rules, count_actions};
use crate::telemetry::Metrics;
use crate::tenants::{Limits, Tenants};
use figures::{Figures, Sources};

pub use mark::LostData;

/// A running node.
pub struct Node {
    sources: Arc<Sources>,
    server: Server,
    ldap: ldap::Listeners,
    /// How long the node still accepts requests after a stop has begun.
    grace: Duration,
    jobs: JoinSet<()>,
    senders: Senders,
    backup: ContinuousBackup,
    fatal: watch::Receiver<Option<String>>,
}

/// Why a node does not start.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    #[error(transparent)]
    Cluster(#[from] StartError),
    #[error(transparent)]
    Folder(FolderError),
    #[error(transparent)]
    LostData(LostData),
    #[error("{error}: {obstacle}")]
    DataDirectory { error: Box<NodeError>, obstacle: String },
    #[error(
        "{} holds no data, but {} beside the configuration file does. A relative `data_dir` is resolved against \
         the working directory: start the node there, or set `data_dir` to the full path",
        data.display(),
        beside.display()
    )]
    DataBesideSettings { data: std::path::PathBuf, beside: std::path::PathBuf },
    #[error(transparent)]
    Search(#[from] NotDiscovered),
    #[error(transparent)]
    Enrolment(#[from] NotEnrolled),
    #[error("{}: {source}", path.display())]
    File { path: std::path::PathBuf, source: std::io::Error },
    #[error("{}: {reason}", path.display())]
    Authority { path: std::path::PathBuf, reason: String },
    #[error(transparent)]
    KeyFile(#[from] KekError),
    #[error("argon2: {0}")]
    HashParams(#[from] BadHashParams),
    #[error("jwt_secret: {0}")]
    Secret(#[from] KeyError),
    #[error("breached_passwords: {0}")]
    BreachedPasswords(#[from] UnusableFile),
    #[error("tls: {0}")]
    Tls(#[from] TlsError),
    #[error("cannot start the password hasher: {0}")]
    Hasher(std::io::Error),
    #[error("cannot listen on {address}: {source}")]
    Listen { address: std::net::SocketAddr, source: std::io::Error },
    #[error("the first administrator: {0}")]
    FirstAdmin(String),
    #[error("two routes conflict: {0}")]
    Routes(#[from] RouteConflict),
    #[error("cannot start the actors: {0}")]
    Actors(String),
}

/// Time for a stopping leader to record the progress of webhooks, and the same time again to transfer the leadership.
const HAND_OVER: Duration = Duration::from_secs(1);
/// Time for requests to finish, from the beginning of a stop. HTTP requests get 5 s of it, see `http::server`.
const SETTLE: Duration = Duration::from_millis(6500);
/// Limit for a whole stop; process managers kill a node after 10 s.
const STOP: Duration = Duration::from_millis(9500);
/// Part of `STOP`: time to write pending audit records and to finish a mail. Both fail if there is no leader.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);
/// Part of `STOP`: time to store the last changes in the backup target.
const LAST_UPLOAD: Duration = Duration::from_secs(3);
/// Timeout of one attempt to open the cluster's secrets, or to create the first administrator or a setup link.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);

impl Node {
    /// Starts a node: it serves HTTP when this returns, and answers `/ready` once it has caught up.
    ///
    /// # Errors
    /// See [`NodeError`]; nothing is left running then.
    pub async fn start(config: &Config, metrics: Arc<Metrics>) -> Result<Self, NodeError> {
        Self::start_by(config, metrics, Arc::new(SystemClock)).await
    }

    /// As [`Node::start`], with another clock than the system's.
    pub async fn start_by(
        config: &Config,
        metrics: Arc<Metrics>,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, NodeError> {
        // Check the configuration before anything changes on the disk.
        let mut http = Settings::from_config(config)?;
        let ldap_tls =
            config.ldap_tls.as_ref().map(|files| Tls::open(&files.certificate, &files.key)).transpose()?;
        let breached = config.breached_passwords.as_deref().map(BreachedPasswords::open).transpose()?;
        let admin = admin::first(config, breached.as_ref()).map_err(NodeError::FirstAdmin)?;
        let volatile_paths = paths::warn(config).await;

        let explain = |error| paths::explain(config, error);
        let founds = bootstrap::found_or_join(config, &*clock).await.map_err(explain)?;
        let keyring = Arc::new(KeyRing::open(KeySource::of(config), &config.data_dir, founds)?);
        let hasher = Hasher::start(hasher_config(config)?).map_err(NodeError::Hasher)?;
        // Takes about 20 ms. In the background, so that the first password does not wait for it.
        drop(tokio::task::spawn_blocking(guesses::warm_up));

        let cluster = Cluster::start(cluster_config(config, keyring.clone()), Arc::new(Rules), clock.clone())
            .await
            .map_err(|error| explain(error.into()))?;
        mark::leave(config, cluster.identity());
        let limits = Limits {
            per_account: config.max_in_flight_per_account,
            in_all: config.max_in_flight,
            count_actions,
            ..Limits::default()
        };
        let tenants = Tenants::proposing_to(cluster.clone(), limits, config.request_timeout)
            .await
            .map_err(|error| NodeError::Actors(error.to_string()))?;
        let leader = Leader::new(cluster.clone(), tenants.clone());
        let forwards = leader.clone();
        let settings = app_settings(config, &cluster, breached.map(Arc::new), volatile_paths);
        let app = Arc::new(App::new(cluster.clone(), leader, hasher, keyring, settings, clock)?);
        app.isolate_traces();
        app.format_webhooks_with(crate::api::event_format::write_webhook_body);

        forwards.serve(Arc::new(NodeRequestHandler(Arc::downgrade(&app))));
        cluster.set_enrol_handler(Arc::new(EnrolmentHandler(Arc::downgrade(&app))));
        bootstrap::answer_discovery(config, &app);

        let sources = Arc::new(Sources { cluster, tenants, app: Arc::clone(&app), tls: http.tls.clone() });
        let http_metrics = metrics.register(|registry| {
            registry.register_collector(Box::new(Figures(Arc::downgrade(&sources))));
            app.counts().register(registry);
            forwards.register(registry);
            HttpMetrics::register(registry)
        });
        let address = http.listen;
        let limits = Arc::new(RequestLimits::new(&config.limits));
        let api = Api { app: Arc::clone(&app), limits, metrics };
        let of_base = Arc::clone(&app);
        http.allowed_hosts = http.allowed_hosts.and_shared(move || of_base.openid_address());
        let dated = sources.cluster.clone();
        http.date = Arc::new(move || dated.wall_time());
        let surfaces = api.surfaces()?.into_iter().chain(crate::console::surfaces(&api)?);
        let surfaces = surfaces.chain([conclave_manual::surface(&api)?]);
        let server = Server::bind(http, surfaces.fold(Router::new(), Router::with), http_metrics)
            .await
            .map_err(|source| NodeError::Listen { address, source })?;
        let ldap =
            ldap::Listeners::bind(config, &app, ldap_tls, sources.tls.clone(), server.connections()).await?;
        let (told, fatal) = watch::channel(None);
        let senders = Senders::start(&app);
        let backup = ContinuousBackup::start(&app, config.backup_target.clone(), &config.data_dir);
        let mut jobs = jobs::start(&app, config.backup.clone(), config.read_lease);
        jobs.spawn(reload::remind(sources.tls.clone()));
        jobs.spawn(watch_over(app, sources.cluster.clone(), admin, founds, told));
        Ok(Self { sources, server, ldap, grace: config.shutdown_grace, jobs, senders, backup, fatal })
    }

    /// The cluster this node belongs to.
    pub fn cluster(&self) -> &Cluster {
        &self.sources.cluster
    }

    /// The application layer, which all APIs of the node share.
    pub fn app(&self) -> &Arc<App> {
        &self.sources.app
    }

    /// The address where HTTP is served.
    pub fn http_address(&self) -> std::net::SocketAddr {
        self.server.local_addr()
    }

    /// The addresses where LDAP is served.
    pub fn ldap_addresses(&self) -> LdapPorts {
        self.ldap.ports
    }

    /// Returns a function that reads the HTTP certificate, the breached passwords and the key file again at each call.
    /// A file that cannot be used is logged and changes nothing.
    pub fn reload(&self) -> impl Fn() + Send + use<> {
        let sources = Arc::downgrade(&self.sources);
        let runtime = tokio::runtime::Handle::current();
        move || {
            if let Some(sources) = sources.upgrade() {
                runtime.spawn(async move { reload::files(&sources).await });
            }
        }
    }

    /// Waits until the node cannot continue, and returns the reason. The process must then exit with a status other
    /// than zero.
    pub async fn failed(&self) -> String {
        let mut fatal = self.fatal.clone();
        match fatal.wait_for(Option::is_some).await {
            Ok(reason) => reason.clone().unwrap_or_default(),
            Err(_) => "the node's watch ended".to_owned(),
        }
    }

    /// Aborts the background jobs. The node still serves requests.
    pub fn stop_jobs(&mut self) {
        self.jobs.abort_all();
    }

    /// Stops the node within `STOP`: it is not ready at once, and accepts requests until the grace period ends. Then it transfers
    /// the leadership, finishes running requests, writes pending records and syncs the disk. It drops work that takes longer.
    pub async fn stop(mut self) {
        let until = |end: Duration| Instant::now() + end;
        let (settled, stopped) = (until(SETTLE), until(STOP));
        self.sources.app.is_stopping.store(true, Ordering::Relaxed);
        self.stop_jobs();
        self.backup.flush();
        // Load balancers need some time to notice that this node is not ready.
        tokio::time::sleep(self.grace).await;
        // Transfer the leadership before anything closes: requests that other nodes have sent here then go to the next
        // leader, instead of being refused by a closed queue. This fails if no other voter works.
        let cluster = &self.sources.cluster;
        if cluster.is_leader() {
            self.sources.app.hand_over_sending(until(HAND_OVER)).await;
            if let Err(error) = cluster.transfer_leader(None, until(HAND_OVER)).await {
                tracing::info!(%error, "stopping before the leadership transfer has finished");
            }
        }
        self.senders.webhooks.abort();
        self.senders.provisioning.abort();
        drop(self.ldap);
        self.server.stop().await;
        self.sources.app.stop_recording();
        let (recorded, mailed) = tokio::join!(
            tokio::time::timeout(FLUSH_TIMEOUT, &mut self.senders.audit),
            tokio::time::timeout(FLUSH_TIMEOUT, &mut self.senders.emails)
        );
        if mailed.is_err() {
            self.senders.emails.abort();
            tracing::warn!("the node is stopping while it sends an email, which may be sent again");
        }
        if recorded.is_err() {
            self.senders.audit.abort();
            let lost = self.sources.app.observer_stats().waiting;
            tracing::warn!(lost, "the node stops before all audit records of permission checks are written");
        }
        self.sources.tenants.drain(settled).await;
        self.backup.stop(until(LAST_UPLOAD).min(stopped - FLUSH_TIMEOUT)).await;
        if tokio::time::timeout_at(stopped, self.sources.cluster.shutdown()).await.is_err() {
            tracing::warn!("Raft did not stop in time; all acknowledged writes are in the Raft log");
        }
    }
}

/// Opens the cluster's secrets as soon as possible, creates the first administrator, then waits for a fatal error of
/// the cluster.
async fn watch_over(
    app: Arc<App>,
    cluster: Cluster,
    admin: Option<admin::Bootstrap>,
    founds: bool,
    told: watch::Sender<Option<String>>,
) {
    let opening = async {
        loop {
            match app.open_secrets(ATTEMPT_TIMEOUT).await {
                Ok(()) => {
                    app.isolate_traces();
                    match &admin {
                        Some(bootstrap) => admin::make(&app, bootstrap).await,
                        None if founds => admin::offer(&app).await,
                        None => {}
                    }
                    app.warn_of_test_copy();
                    app.warn_of_exposures();
                    return std::future::pending().await;
                }
                Err(NotOpened::NotYet(failure)) => {
                    tracing::debug!(%failure, "the cluster's secrets are not decrypted yet");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
                Err(error @ NotOpened::WrongKey(_)) => return error.to_string(),
            }
        }
    };
    let removed = async {
        loop {
            if let Some(reason) = cluster.status().refused {
                return reason;
            }
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    };
    let mut faults = cluster.fatal();
    let fault = async {
        match faults.wait_for(Option::is_some).await {
            Ok(fatal) => fatal.as_ref().map_or_else(String::new, Fatal::to_string),
            Err(_) => "the cluster stopped".to_owned(),
        }
    };
    let reason = tokio::select! {
        reason = opening => reason,
        reason = fault => reason,
        reason = removed => reason,
    };
    tracing::error!(%reason, "this node cannot continue");
    // Fails if the node is already stopping, because the receiver is gone.
    let _ = told.send(Some(reason));
}

fn hasher_config(config: &Config) -> Result<HasherConfig, BadHashParams> {
    let cost = config.argon2;
    Ok(HasherConfig {
        params: HashParams::new(cost.memory_kib, cost.iterations, cost.parallelism)?,
        threads: NonZeroUsize::new(config.hash_threads).unwrap_or(NonZeroUsize::MIN),
        queue: config.hash_queue,
    })
}

fn cluster_config(config: &Config, keys: Arc<KeyRing>) -> conclave_cluster::Config {
    let mut cluster =
        conclave_cluster::Config::new(&config.data_dir, config.peer_listen, config.base_url(), keys);
    cluster.peer_addr = Some(config.advertise_address.clone());
    cluster.join.clone_from(&config.join);
    cluster.names = config.discovery.as_ref().map_or_else(Vec::new, |discovery| discovery.addresses.clone());
    cluster.timing = conclave_cluster::Timing {
        heartbeat_ms: millis(config.heartbeat),
        election_min_ms: millis(config.election_min),
        election_max_ms: millis(config.election_max),
    };
    cluster.placement = Placement { zone: config.zone.clone(), leader_priority: config.leader_priority };
    cluster.snapshot_every = config.snapshot_every;
    cluster.journal_bytes = if config.backup_target.is_some() { JOURNAL_BYTES } else { 0 };
    cluster.certificate_validity = config.nodes.certificate_lifetime;
    // From `OPERATIONS` on, `App::keep_nodes` promotes a learner that is to vote, after it has kept up for a while.
    cluster.promotes = LEVEL < OPERATIONS;
    cluster
}

fn app_settings(
    config: &Config,
    cluster: &Cluster,
    breached_passwords: Option<Arc<BreachedPasswords>>,
    volatile_paths: Vec<VolatilePath>,
) -> app::Settings {
    app::Settings {
        issuer: format!("urn:conclave:{}", cluster.identity().cluster),
        base_url: config.base_url(),
        access_token: Lifetime(millis(config.access_token_lifetime)),
        refresh_token: Lifetime(millis(config.refresh_token_lifetime)),
        api_key: Lifetime(millis(config.api_key_lifetime)),
        directory_key: Lifetime(millis(config.directory_key_lifetime)),
        jwt_secret: config.jwt_secret.clone(),
        untrimmed_jwt_secret: config.untrimmed_jwt_secret.clone(),
        breached_passwords,
        keystone: config.keystone.clone(),
        sign_ups: config.sign_ups,
        manual_url: config.manual_url.clone(),
        limits: config.limits,
        nodes: config.nodes,
        outbound_allow: config.outbound_allow.clone(),
        organization_outbound_allow: config.organization_outbound_allow.clone(),
        dns_servers: config.dns_servers.clone(),
        outbound_proxy: config.outbound_proxy.clone(),
        test_copy_allow: config.test_copy_allow.clone(),
        max_feeds: config.max_feeds,
        max_import_bytes: config.max_import_bytes,
        max_outbound_bytes: config.max_outbound_bytes,
        max_read_bytes: config.max_read_bytes,
        ldap: config.ldap,
        volatile_paths,
        is_dev: config.is_dev,
    }
}

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}
