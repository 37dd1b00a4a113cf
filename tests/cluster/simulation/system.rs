//! An application on each simulated node.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use conclave::app::nodes::NodeRequestHandler;
use conclave::app::{App, KeyRing, Settings};
use conclave::auth::hasher::{Hasher, HasherConfig};
use conclave::auth::key_file::KeySource;
use conclave::config::{Config, Flags};
use conclave::domain::Lifetime;
use conclave::leader::Leader;
use conclave::replica::Rules;
use conclave::secret::Secret;
use conclave::tenants::{Limits, Tenants};
use conclave_cluster::state::Transaction;
use conclave_cluster::testing::Layer;
use conclave_cluster::{Clock, Cluster, LogTime, Machine, NodeId, Verdict, View};
use tokio::task::JoinHandle;
use tokio::time;

/// What is wrong with the system, to see that it is found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Bug {
    None,
    /// Whether something is still good is looked up without asking the others.
    NoBarrier,
    /// Each node decides by its own clock.
    OwnClock,
    /// A request that is sent again says nothing of having been sent before.
    RetriesAsNew,
    /// Whether a refresh token was spent is looked up where it is shown, and not decided in the log.
    SpentAtTheEdge,
    /// Old audit records leave the rows as soon as one node has stored them, and that node loses its files.
    ReleasedAfterOne,
    /// Files are taken away while their audit records are still kept.
    EndedTooEarly,
    /// A node that remembers a shared session judges further grants by the rows of that time.
    CachedRows,
    /// Such a node judges them by its current rows, but also without a read lease.
    CacheWithoutLease,
}

/// The applications of all nodes that run. Clones are the same.
#[derive(Clone)]
pub(super) struct System(Arc<Inner>);

struct Inner {
    bug: Bug,
    keyring: Arc<KeyRing>,
    hasher: Hasher,
    settings: Settings,
    running: Mutex<Running>,
}

#[derive(Default)]
struct Running {
    /// What each node does by itself. It ends when the node crashes.
    tasks: BTreeMap<NodeId, JoinHandle<()>>,
    apps: BTreeMap<NodeId, Arc<App>>,
}

impl System {
    pub(super) fn new(bug: Bug) -> Self {
        let config = Config::load(Flags::default(), None, Vec::new()).unwrap();
        // A run takes seconds: what expires in it does so because the clock of one node is wrong by years.
        let long = Lifetime::from_secs(3_600);
        let settings = Settings {
            manual_url: None,
            base_url: String::new(),
            issuer: "urn:conclave:simulated".to_owned(),
            access_token: long,
            refresh_token: long,
            api_key: long,
            directory_key: long,
            jwt_secret: None,
            untrimmed_jwt_secret: None,
            breached_passwords: None,
            keystone: config.keystone.clone(),
            sign_ups: config.sign_ups,
            limits: config.limits,
            nodes: config.nodes,
            outbound_allow: Vec::new(),
            organization_outbound_allow: Vec::new(),
            dns_servers: Vec::new(),
            test_copy_allow: Vec::new(),
            outbound_proxy: None,
            max_feeds: config.max_feeds,
            max_import_bytes: config.max_import_bytes,
            max_outbound_bytes: config.max_outbound_bytes,
            max_read_bytes: config.max_read_bytes,
            ldap: config.ldap,
            volatile_paths: Vec::new(),
            is_dev: false,
        };
        let key = Secret::new("MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=".to_owned());
        Self(Arc::new(Inner {
            bug,
            keyring: Arc::new(KeyRing::given(KeySource::Setting(key)).unwrap()),
            hasher: Hasher::start(HasherConfig::default()).unwrap(),
            settings,
            running: Mutex::default(),
        }))
    }

    pub(super) fn has(&self, bug: Bug) -> bool {
        self.0.bug == bug
    }

    pub(super) fn keyring(&self) -> &KeyRing {
        &self.0.keyring
    }

    /// Those that can be asked.
    pub(super) fn apps(&self) -> Vec<Arc<App>> {
        self.0.running.lock().unwrap().apps.values().cloned().collect()
    }

    /// Whether the node of an application has not crashed.
    pub(super) fn runs(&self, app: &Arc<App>) -> bool {
        self.apps().iter().any(|other| Arc::ptr_eq(other, app))
    }

    /// Builds an application, and does what a node does by itself until it crashes.
    async fn run(self, cluster: Cluster, clock: Arc<dyn Clock>) {
        let timeout = Duration::from_secs(5);
        let tenants = Tenants::proposing_to(cluster.clone(), Limits::default(), timeout).await.unwrap();
        let leader = Leader::new(cluster.clone(), tenants);
        let forwards = leader.clone();
        let Inner { hasher, keyring, settings, .. } = &*self.0;
        let (hasher, keyring) = (hasher.clone(), Arc::clone(keyring));
        let app = App::new(cluster.clone(), leader, hasher, keyring, settings.clone(), clock);
        let app = Arc::new(app.unwrap());
        forwards.serve(Arc::new(NodeRequestHandler(Arc::downgrade(&app))));
        self.0.running.lock().unwrap().apps.insert(cluster.identity().node, Arc::clone(&app));
        while app.open_secrets(timeout).await.is_err() {
            time::sleep(Duration::from_millis(100)).await;
        }
        loop {
            // It looks at once, and then every ten seconds, which is as long as a fight. So it is stopped wherever it
            // is, as when a node stops, and begun anew.
            let _ = time::timeout(BETWEEN_LOOKS, Arc::clone(&app).keep_trails()).await;
        }
    }
}

impl Layer for System {
    fn machine(&self, _: NodeId, clock: Arc<dyn Clock>) -> Arc<dyn Machine> {
        if self.has(Bug::OwnClock) { Arc::new(ByOwnClock(clock)) } else { Arc::new(Rules) }
    }

    fn started(&self, cluster: &Cluster, clock: Arc<dyn Clock>) {
        let task = tokio::spawn(self.clone().run(cluster.clone(), clock));
        self.0.running.lock().unwrap().tasks.insert(cluster.identity().node, task);
    }

    fn crashed(&self, node: NodeId) {
        let mut running = self.0.running.lock().unwrap();
        running.apps.remove(&node);
        if let Some(task) = running.tasks.remove(&node) {
            task.abort();
        }
    }
}

/// The rules by the clock of the node.
struct ByOwnClock(Arc<dyn Clock>);

impl Machine for ByOwnClock {
    fn apply(&self, _: LogTime, revision: u64, rows: &mut Transaction<'_>, command: &[u8]) -> Verdict {
        Rules.apply(self.0.now(), revision, rows, command)
    }

    fn group<'k>(&self, key: &'k [u8]) -> Option<&'k [u8]> {
        Rules.group(key)
    }

    fn known_level(&self) -> u32 {
        Rules.known_level()
    }

    fn level(&self, rows: &View) -> u32 {
        Rules.level(rows)
    }
}

/// Between two looks of a node at the audit trails.
const BETWEEN_LOOKS: Duration = Duration::from_secs(2);
