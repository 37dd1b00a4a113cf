//! The folder of a development cluster: one data folder, settings file and log for each node, one key file
//! for all.

use std::fs::{self, DirBuilder, File, OpenOptions, TryLockError};
use std::io;
use std::net::{SocketAddr, TcpStream};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use conclave_cluster::pki::{Authority, PkiError};
use conclave_cluster::{Clock, DataFolder, NodeId};
use toml::{Table, Value};

use super::{DevError, Ports, loopback, publish};
use crate::auth::kek::Kek;
use crate::auth::key_file::KekError;
use crate::config::DEV_HEADER;

/// The folder of a development cluster, locked against other `conclave dev` processes.
#[derive(Debug)]
pub(super) struct Folder {
    path: PathBuf,
    // Kept open for its lock, which ends with the process even if that is killed.
    lock: File,
}

/// Why a folder cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    /// Another `conclave dev` uses the folder.
    #[error("another conclave dev runs in {}", .0.display())]
    InUse(PathBuf),
    /// The folder contains more nodes than requested: without them there may be no majority.
    #[error("{} holds {holds} nodes, not {asked}; say --nodes {holds}, or take another folder with --data-dir", path.display())]
    OtherCount {
        /// The folder.
        path: PathBuf,
        /// Nodes in the folder.
        holds: u16,
        /// Requested nodes.
        asked: u16,
    },
    /// A file cannot be read or written.
    #[error("{}: {source}", path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// A node's data folder cannot be prepared.
    #[error(transparent)]
    Node(#[from] conclave_cluster::FolderError),
    /// Certificates cannot be created or read.
    #[error(transparent)]
    Pki(#[from] PkiError),
    /// The key file cannot be created or read.
    #[error(transparent)]
    Key(#[from] KekError),
}

/// The difference between a node's port for peers and its HTTP port.
const PEERS_ABOVE: u16 = 1000;

/// The file that is locked while `conclave dev` runs.
const LOCK: &str = "lock";

/// Allowed destinations for requests of nodes, besides public addresses.
const THIS_MACHINE: [&str; 2] = ["127.0.0.1", "::1"];
/// On loopback, a listening program accepts connections at once.
const ANSWERS_WITHIN: Duration = Duration::from_millis(500);

/// Higher limits for programs under development, which fail more often than users who sign in.
const LIMITS: [(&str, &str); 5] = [
    ("rate_limit_login", "1000/minute"),
    ("rate_limit_refresh", "1000/minute"),
    ("rate_limit_service", "1000/minute"),
    ("rate_limit_register", "1000/minute"),
    ("rate_limit_api", "10000/minute"),
];

impl Folder {
    pub(super) fn open(path: &Path) -> Result<Self, FolderError> {
        make(path)?;
        // Absolute, because the settings in this folder are used from any working folder.
        let path = path.canonicalize().map_err(at(path))?;
        let name = path.join(LOCK);
        let lock =
            OpenOptions::new().create(true).truncate(false).write(true).open(&name).map_err(at(&name))?;
        match lock.try_lock() {
            Ok(()) => Ok(Self { path, lock }),
            Err(TryLockError::WouldBlock) => Err(FolderError::InUse(path)),
            Err(TryLockError::Error(source)) => Err(FolderError::File { path: name, source }),
        }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn data(&self, node: u16) -> PathBuf {
        self.path.join(format!("node-{node}"))
    }

    pub(super) fn settings(&self, node: u16) -> PathBuf {
        self.path.join(format!("node-{node}.toml"))
    }

    pub(super) fn log(&self, node: u16) -> PathBuf {
        self.path.join(format!("node-{node}.log"))
    }

    /// Returns the number of nodes to run. It may be higher than the number in the folder: the new nodes join.
    pub(super) fn count(&self, asked: Option<u16>) -> Result<u16, FolderError> {
        let mut holds = 0;
        while DataFolder::owner(&self.data(holds + 1))?.is_some() {
            holds += 1;
        }
        match asked {
            None if holds == 0 => Ok(3),
            None => Ok(holds),
            Some(asked) if asked < holds => {
                Err(FolderError::OtherCount { path: self.path.clone(), holds, asked })
            }
            Some(asked) => Ok(asked),
        }
    }

    /// Returns the addresses of the nodes. HTTP ports start at `port`. The ports for peers never change, because the
    /// members of a cluster know each other by these addresses.
    pub(super) fn ports(&self, port: u16, count: u16) -> Result<Vec<Ports>, DevError> {
        let too_high = || DevError::PortTooHigh(port);
        let mut ports: Vec<Ports> = Vec::new();
        for node in 1..=count {
            let http = port.checked_add(node - 1).ok_or_else(too_high)?;
            let peers = match self.earlier_peers(node) {
                Some(peers) => peers,
                None => loopback(http.checked_add(PEERS_ABOVE).ok_or_else(too_high)?),
            };
            ports.push(Ports { http: loopback(http), peers });
        }
        Ok(ports)
    }

    fn earlier_peers(&self, node: u16) -> Option<SocketAddr> {
        address(&self.settings(node), "peer_listen")
    }

    /// Creates what is missing: authority and certificates, the key file, the settings of each node. Can be repeated,
    /// even after an interruption.
    pub(super) fn prepare(&self, ports: &[Ports], clock: &impl Clock) -> Result<(), FolderError> {
        let now = clock.now();
        let first = self.data(1);
        let authority = self.authority(&first, clock)?;
        let key_file = self.path.join("conclave.kek");
        Kek::read_or_create_file(&key_file)?;
        for (node, own) in (1..).zip(ports) {
            DataFolder::prepare(&self.data(node), &authority, NodeId(node.into()), now)?;
            let others = ports.iter().filter(|other| *other != own).map(|other| other.peers.to_string());
            // The first node founds the cluster; the others join through any node that answers.
            let join = if node == 1 { Vec::new() } else { others.map(Value::String).collect() };
            let mut table = Table::from_iter([
                ("data_dir".to_owned(), Value::String(self.data(node).display().to_string())),
                ("http_listen".to_owned(), Value::String(publish(&self.path, own.http).to_string())),
                ("peer_listen".to_owned(), Value::String(own.peers.to_string())),
                ("key_file".to_owned(), Value::String(key_file.display().to_string())),
                ("join".to_owned(), Value::Array(join)),
                // The user should not have to wait until learners have proved that they keep up.
                ("promote_after".to_owned(), Value::String("0s".to_owned())),
                // Receivers of webhooks under test run on this machine.
                ("outbound_allow".to_owned(), Value::Array(THIS_MACHINE.map(Value::from).to_vec())),
                (
                    "organization_outbound_allow".to_owned(),
                    Value::Array(THIS_MACHINE.map(Value::from).to_vec()),
                ),
            ]);
            table.extend(LIMITS.map(|(name, rate)| (name.to_owned(), Value::String(rate.to_owned()))));
            table.extend(
                free_ldap_port(own.http).map(|ldap| ("ldap_listen".to_owned(), ldap.to_string().into())),
            );
            let path = self.settings(node);
            let text = format!("{DEV_HEADER}\n{table}");
            fs::write(&path, text).map_err(at(&path))?;
        }
        Ok(())
    }
}

/// Nothing else depends on LDAP, so a node does without it if its port is taken.
fn free_ldap_port(http: SocketAddr) -> Option<SocketAddr> {
    const ABOVE_HTTP: u16 = 2_000;
    let address = loopback(http.port().checked_add(ABOVE_HTTP)?);
    std::net::TcpListener::bind(address).is_ok().then_some(address)
}

impl Folder {
    /// The authority of the nodes. Node 1 gives its copy to the cluster, like any founder. This copy remains, so that
    /// nodes can be added to the folder.
    fn authority(&self, first: &Path, clock: &impl Clock) -> Result<Authority, FolderError> {
        let own = self.path.join(Authority::KEY_FILE);
        match DataFolder::owner(first)? {
            Some(identity) if own.exists() => Ok(Authority::load(&self.path, identity.cluster)?),
            // Created by an earlier release.
            Some(identity) => {
                let authority = Authority::load(first, identity.cluster)?;
                authority.save(&self.path)?;
                Ok(authority)
            }
            None => {
                make(first)?;
                let authority = Authority::create(clock.now())?;
                authority.save(&self.path)?;
                authority.save(first)?;
                Ok(authority)
            }
        }
    }
}

impl Drop for Folder {
    /// Closing the file is not enough: a child process that is just being started has a copy of the descriptor, and so
    /// of the lock, until it runs its own program.
    fn drop(&mut self) {
        // If this fails, the lock ends when the file is closed.
        let _ = self.lock.unlock();
    }
}

/// Returns the settings of a running node of the `conclave dev` that uses this folder: the first node that accepts connections.
pub fn running(folder: &Path) -> Option<PathBuf> {
    lock_of(folder)?;
    let settings = (1..=9).map(|node| folder.join(format!("node-{node}.toml")));
    settings.take_while(|path| path.exists()).find(|path| {
        let address = address(path, "http_listen");
        address.is_some_and(|address| TcpStream::connect_timeout(&address, ANSWERS_WITHIN).is_ok())
    })
}

/// Returns the lock of the `conclave dev` that wrote these settings. `None` if that process has ended.
pub fn lock_beside(settings: &Path) -> Option<File> {
    lock_of(settings.parent()?)
}

fn lock_of(folder: &Path) -> Option<File> {
    let lock = File::open(folder.join(LOCK)).ok()?;
    matches!(lock.try_lock_shared(), Err(TryLockError::WouldBlock)).then_some(lock)
}

/// Reads an address from the settings of a node.
fn address(settings: &Path, name: &str) -> Option<SocketAddr> {
    let table: Table = fs::read_to_string(settings).ok()?.parse().ok()?;
    table.get(name)?.as_str()?.parse().ok()
}

/// Creates a folder that only its owner can access.
fn make(path: &Path) -> Result<(), FolderError> {
    DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(at(path))
}

fn at(path: &Path) -> impl FnOnce(io::Error) -> FolderError {
    let path = path.to_owned();
    move |source| FolderError::File { path, source }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::SystemClock;
    use crate::config::{Config, Flags};

    fn prepared(path: &Path, port: u16, nodes: u16) -> Vec<Ports> {
        let folder = Folder::open(path).unwrap();
        let ports = folder.ports(port, nodes).unwrap();
        folder.prepare(&ports, &SystemClock).unwrap();
        ports
    }

    #[test]
    fn a_new_folder_gets_nodes_of_one_cluster_with_settings_that_load() {
        let temporary = tempfile::tempdir().unwrap();
        let path = temporary.path().join("dev");
        let ports = prepared(&path, 8080, 3);
        assert_eq!(ports[2], Ports { http: loopback(8082), peers: loopback(9082) });
        let folder = Folder::open(&path).unwrap();
        let mut clusters = Vec::new();
        for node in 1..=3 {
            let config = Config::load(Flags::default(), Some(&folder.settings(node)), Vec::new()).unwrap();
            assert_eq!(config.http_listen.port(), 8079 + node);
            assert!(config.limits.login.is_some_and(|rate| rate.count().get() >= 1000));
            assert_eq!(config.join.len(), if node == 1 { 0 } else { 2 });
            assert!(!config.join.contains(&config.advertise_address));
            let identity = DataFolder::open(&config.data_dir).unwrap().identity();
            assert_eq!(identity.node, NodeId(node.into()));
            clusters.push(identity.cluster);
            assert!(Kek::read_file(&config.key_file).is_ok());
        }
        clusters.dedup();
        assert_eq!(clusters.len(), 1);
    }

    #[test]
    fn a_used_folder_keeps_its_nodes_keys_and_peer_ports() {
        let temporary = tempfile::tempdir().unwrap();
        let path = temporary.path();
        prepared(path, 8080, 3);
        let key = fs::read(path.join("conclave.kek")).unwrap();
        let certificate = fs::read(path.join("node-2/node.pem")).unwrap();
        let folder = Folder::open(path).unwrap();
        assert_eq!(folder.count(None).unwrap(), 3);
        assert_eq!(folder.count(Some(5)).unwrap(), 5);
        assert!(matches!(folder.count(Some(1)), Err(FolderError::OtherCount { holds: 3, asked: 1, .. })));
        drop(folder);
        let ports = prepared(path, 18080, 4);
        assert_eq!(ports[1], Ports { http: loopback(18081), peers: loopback(9081) });
        assert_eq!(ports[3], Ports { http: loopback(18083), peers: loopback(19083) });
        assert_eq!(fs::read(path.join("conclave.kek")).unwrap(), key);
        assert_eq!(fs::read(path.join("node-2/node.pem")).unwrap(), certificate);
        let folder = Folder::open(path).unwrap();
        assert_eq!(folder.count(None).unwrap(), 4);
    }

    #[test]
    fn one_at_a_time() {
        let temporary = tempfile::tempdir().unwrap();
        let first = Folder::open(temporary.path()).unwrap();
        assert!(matches!(Folder::open(temporary.path()), Err(FolderError::InUse(_))));
        drop(first);
        assert!(Folder::open(temporary.path()).is_ok());
    }

    #[test]
    fn ports_that_do_not_fit_are_refused() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = Folder::open(temporary.path()).unwrap();
        assert!(matches!(folder.ports(65_000, 3), Err(DevError::PortTooHigh(65_000))));
    }
}
