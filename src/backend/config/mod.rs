//! All settings of a node: their defaults, their limits, and the places that can set them.
//!
//! This module reads files and the environment. It must not know how the settings are used.
//!
//! # Why
//! - Each setting has one name: `request_timeout` in the file, `CONCLAVE_REQUEST_TIMEOUT` in the environment,
//!   `--request-timeout` if there is a flag. So a setting can be moved by copying it.
//! - A renamed setting also keeps its earlier name (`table::RENAMED`), so that files, units and scripts of earlier
//!   releases still work.
//! - A flag overrides the environment, the environment overrides the file, and the file overrides the default.
//! - An unknown name is an error, which suggests the most similar known name: a misspelled security setting must not be
//!   ignored silently.
//! - Secrets have no flag: every user of a machine can see command lines.

pub mod access;
mod address;
mod backup_target;
mod listed_host;
mod log_level;
mod memory;
mod mounts;
mod network;
mod older;
mod outbound_proxy;
mod read;
mod read_lease;
mod sources;
mod storage;
mod table;
pub mod text;

use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use hyper::http::Uri;

use crate::rate::Rate;
use crate::secret::Secret;

pub use crate::domain::IpRange;
pub use address::host_of;
use backup_target::AwsVariables;
pub(crate) use backup_target::S3Credentials;
pub use backup_target::{BackupLocation, BackupSettings, BackupTarget, S3Location};
pub use listed_host::ListedHost;
pub use memory::MIN_OUTBOUND_BYTES;
pub use network::Destination;
pub use older::unused_variables;
pub use outbound_proxy::OutboundProxy;
pub use read_lease::ReadLease;
pub use sources::{DEV_HEADER, Flags, file_of_environment};
pub use storage::VolatilePath;
pub use table::{SETTINGS, Setting, variables};

/// The settings of a node, checked.
#[derive(Clone, Debug)]
pub struct Config {
    /// The data folder.
    pub data_dir: PathBuf,
    /// The file of these settings. `None` if the data folder is set elsewhere, because several nodes may then share the file.
    pub settings_file: Option<PathBuf>,
    /// The address where the HTTP API listens.
    pub http_listen: SocketAddr,
    /// The address where the node listens for peers.
    pub peer_listen: SocketAddr,
    /// The addresses where the LDAP server listens.
    pub ldap: LdapPorts,
    /// The certificate of the LDAP ports; without one, they use that of the HTTP port.
    pub ldap_tls: Option<TlsFiles>,
    /// The host and port where peers can reach this node.
    pub advertise_address: String,
    /// The base URL where clients can reach this node, without a final slash.
    pub public_url: Option<String>,
    /// Where the operator has published the manual.
    pub manual_url: Option<String>,
    /// Peers of the cluster to join, host and port each; empty to found a cluster.
    pub join: Vec<String>,
    /// How nodes that share an authority find each other.
    pub discovery: Option<Discovery>,
    /// Automatic changes of the members.
    pub nodes: Nodes,
    /// The allowed host names in requests, besides loopback and the host of `public_url`. If the list is empty, see
    /// `http::host`.
    pub allowed_hosts: Vec<String>,
    /// Web origins whose pages may read replies; `*` allows all.
    pub allowed_origins: Vec<String>,
    /// The proxies whose `X-Forwarded-For` is trusted.
    pub trusted_proxies: Vec<IpRange>,
    /// Allowed destinations for requests on behalf of applications, besides public addresses.
    pub outbound_allow: Vec<Destination>,
    /// The same for the identity providers of organizations.
    pub organization_outbound_allow: Vec<Destination>,
    /// Where TXT records are looked up; empty for the servers of the system.
    pub dns_servers: Vec<SocketAddr>,
    /// The HTTP proxy for those requests; without one, the node connects directly.
    pub outbound_proxy: Option<OutboundProxy>,
    /// The only hosts that a test copy contacts.
    pub test_copy_allow: Vec<ListedHost>,
    /// The certificate of the HTTP port; without one, the port serves plain HTTP.
    pub tls: Option<TlsFiles>,
    /// The file of the key-encryption key. It is inside the data folder only if that is a container's only volume.
    pub key_file: PathBuf,
    /// Where a later start looks if the default key file is gone.
    pub fallback_key_file: Option<PathBuf>,
    /// Key-encryption keys instead of those in the file: base64 of 32 bytes each, separated by commas.
    pub encryption_key: Option<Secret<String>>,
    /// The secret of HS256 tokens, at least 32 bytes.
    pub jwt_secret: Option<Secret<String>>,
    /// That secret as it was given, if a line ending or a byte-order mark was removed. Release 0.2.0 signs with this form.
    pub untrimmed_jwt_secret: Option<Secret<String>>,
    /// The lifetime of an access token.
    pub access_token_lifetime: Duration,
    /// The lifetime of a refresh token.
    pub refresh_token_lifetime: Duration,
    /// The lifetime of an API key.
    pub api_key_lifetime: Duration,
    /// The lifetime of the key of a SCIM directory.
    pub directory_key_lifetime: Duration,
    /// The file of passwords that are known from breaches.
    pub breached_passwords: Option<PathBuf>,
    /// Settings that affect only `/api/v1`.
    pub keystone: Keystone,
    /// Whether anyone can create an account or a user.
    pub sign_ups: SignUpRules,
    /// The rate limits.
    pub limits: RateLimits,
    /// The cost of hashing a password.
    pub argon2: Argon2Cost,
    /// Threads that hash passwords.
    pub hash_threads: usize,
    /// Hashes that may wait for a thread; further ones are answered with 503.
    pub hash_queue: usize,
    /// Commands in flight on the leader in total; further ones are answered with 503.
    pub max_in_flight: usize,
    /// Commands in flight on the leader for one account; further ones are answered with 503.
    pub max_in_flight_per_account: usize,
    /// Log entries between two snapshots, while these are small.
    pub snapshot_every: u64,
    /// The schedule of automatic backups.
    pub backup: Option<BackupSchedule>,
    /// The target of continuous backups.
    pub backup_target: Option<BackupTarget>,
    /// What [`Config::backup_target_at`] adds to a location.
    pub backup_settings: Box<BackupSettings>,
    /// The label of the nodes that can fail together with this one.
    pub zone: Option<String>,
    /// The healthy voter with the highest priority leads.
    pub leader_priority: u8,
    /// `None` leaves the read leases of the cluster as they are.
    pub read_lease: Option<ReadLease>,
    /// The interval of the leader's heartbeats.
    pub heartbeat: Duration,
    /// How long a node waits after `election_max` before it starts an election.
    pub election_min: Duration,
    /// The least time without a heartbeat after which a node gives up its leader.
    pub election_max: Duration,
    /// The log filter, in the syntax of `tracing`.
    pub log_level: String,
    /// The format of log lines.
    pub log_format: LogFormat,
    /// The export of spans; without it, spans are not exported.
    pub otlp: Option<Otlp>,
    /// HTTP connections open at once.
    pub max_connections: usize,
    /// HTTP connections open at once from one address.
    pub max_connections_per_address: usize,
    /// Event feeds open at once.
    pub max_feeds: usize,
    /// The maximum size of the files of one import.
    pub max_import_bytes: usize,
    /// The memory for the responses of other servers.
    pub max_outbound_bytes: usize,
    /// The memory for the reads of one request, and the shared limit of all.
    pub max_read_bytes: usize,
    /// The time after which a request is answered, even if it is not finished.
    pub request_timeout: Duration,
    /// How long a stopping node still accepts requests.
    pub shutdown_grace: Duration,
    /// Notices for the operator about settings and variables that do not work as expected; one sentence each, without
    /// secrets.
    pub notices: Vec<String>,
    /// One sentence for each value of the file that a variable or a flag overrides.
    pub overrides: Vec<String>,
    /// Whether `conclave dev` has written the file. The data of such a node need not last.
    pub is_dev: bool,
}

/// How nodes that share an authority find each other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Discovery {
    /// All nodes, host and port each, or names that resolve to several addresses.
    pub addresses: Vec<String>,
    /// How many nodes form a new cluster.
    pub expect: usize,
    /// The file with the authority's certificate and key.
    pub authority: PathBuf,
    /// Whether this node remains a learner.
    pub learner: bool,
}

/// Automatic changes of the members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Nodes {
    /// How long a learner must have kept up before it becomes a voter.
    pub promote_after: Duration,
    /// The time without contact after which a member is removed; `None` for never.
    pub remove_dead_after: Option<Duration>,
    /// The minimum number of voters that must remain after a removal.
    pub min_voters: usize,
    /// The lifetime of a node's certificate.
    pub certificate_lifetime: Duration,
}

/// Settings that affect only the clients of `/api/v1`.
#[derive(Clone, Debug)]
pub struct Keystone {
    /// The lifetime of an access token.
    pub access_token_lifetime: Duration,
    /// The lifetime of a refresh token.
    pub refresh_token_lifetime: Duration,
    /// The minimum length of a password in characters.
    pub password_min_length: usize,
    /// The first administrator.
    pub admin: Option<FirstAdmin>,
}

/// The first administrator, created once, in an empty cluster.
#[derive(Clone, Debug)]
pub struct FirstAdmin {
    /// The user name.
    pub username: String,
    /// The first password.
    pub password: Secret<String>,
    /// The e-mail address.
    pub email: Option<String>,
    /// The name of the organization that the cluster is set up for.
    pub organization: Option<String>,
}

/// The schedule of automatic backups of the whole cluster.
#[derive(Clone, Debug)]
pub struct BackupSchedule {
    /// The folder of the backups; created if it is missing.
    pub folder: PathBuf,
    /// The interval between two backups.
    pub every: Duration,
    /// The number of backups to keep.
    pub keep: usize,
}

/// Whether anyone can create an account or a user without a permission. All of it is allowed by default.
#[derive(Clone, Copy, Debug)]
pub struct SignUpRules {
    /// Open an account under `/v1` and `/iam`.
    pub sign_up: bool,
    /// Register as a user under `/v1` and `/api/v1`, in accounts whose settings allow it.
    pub registration: bool,
    /// Open an account by the first write with a new client key under `/api`.
    pub key_accounts: bool,
}

/// The addresses of the LDAP server. Without either, the node serves no LDAP.
#[derive(Clone, Copy, Debug, Default)]
pub struct LdapPorts {
    /// For `ldap://`, with `StartTLS`.
    pub plain: Option<SocketAddr>,
    /// For `ldaps://`.
    pub tls: Option<SocketAddr>,
}

/// The rate limits; `None` means no limit.
#[derive(Clone, Copy, Debug, Default)]
pub struct RateLimits {
    /// Sign-ins with a password, from one source, on all nodes together.
    pub login: Option<Rate>,
    /// Uses of refresh tokens, from one source, on all nodes together.
    pub refresh: Option<Rate>,
    /// Sign-ins with an API key or a client secret, from one source, on all nodes together.
    pub service: Option<Rate>,
    /// Sign-ups and registrations, from one source, on all nodes together.
    pub register: Option<Rate>,
    /// Failed LDAP binds, from one source, on all nodes together.
    pub ldap: Option<Rate>,
    /// Requests of one caller to `/v1` and `/iam`, on this node.
    pub native: Option<Rate>,
    /// Requests of one caller to `/api/v1`, on this node.
    pub api: Option<Rate>,
    /// Requests of one caller to `/api`, on this node.
    pub default: Option<Rate>,
}

/// PEM files for the HTTP port.
#[derive(Clone, Debug)]
pub struct TlsFiles {
    /// The certificate chain, own certificate first.
    pub certificate: PathBuf,
    /// The private key.
    pub key: PathBuf,
}

/// The cost of a password hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Argon2Cost {
    /// Memory in KiB.
    pub memory_kib: u32,
    /// Passes over the memory.
    pub iterations: u32,
    /// Lanes.
    pub parallelism: u32,
}

/// The export of spans.
#[derive(Clone, Debug)]
pub struct Otlp {
    /// The collector's address for traces, plain HTTP.
    pub endpoint: Uri,
    /// The ratio of exported traces, from 0 to 1, among those that no caller has decided about.
    pub sample_ratio: f64,
}

/// How log lines are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    /// Plain text for people.
    Text,
    /// One JSON object per line.
    Json,
}

impl Config {
    /// Reads the settings. `file` must exist if it is given. `environment` is usually [`std::env::vars_os`].
    ///
    /// # Errors
    /// When a name is unknown or a value is invalid. Names the place, and quotes no secret.
    pub fn load(
        flags: Flags,
        file: Option<&std::path::Path>,
        environment: impl IntoIterator<Item = (std::ffi::OsString, std::ffi::OsString)>,
    ) -> Result<Self, ConfigError> {
        let environment: Vec<_> = environment.into_iter().collect();
        let aws = AwsVariables::select(&environment);

        let sources::Gathered { values, notices, overrides, is_dev } =
            sources::gather(flags, file, environment)?;
        let is_own = values.get("data_dir").is_none_or(|(_, origin)| matches!(origin, Origin::File(_)));
        let settings_file = file.filter(|_| is_own).map(std::path::Path::to_owned);
        Ok(Self { settings_file, overrides, is_dev, ..read::config(values, notices, aws)? })
    }

    /// Reads only the text of a file, for fuzzing.
    ///
    /// # Errors
    /// If the settings are not valid.
    #[cfg(any(test, feature = "fuzzing"))]
    pub fn of_text(text: &str) -> Result<Self, ConfigError> {
        let mut values = sources::Values::new();
        sources::from_text(std::path::Path::new("conclave.toml"), text, &mut values)?;
        read::config(values, Vec::new(), AwsVariables::default())
    }

    /// The target at a location from the command line, with the configured endpoint, region and credentials.
    pub fn backup_target_at(&self, location: &str) -> Result<BackupTarget, String> {
        self.backup_settings.target_at(location)
    }

    /// All allowed host names in requests, besides loopback.
    pub fn hosts(&self) -> impl Iterator<Item = &str> {
        let own = self.public_url.as_deref().and_then(|url| url.split("://").nth(1));
        self.allowed_hosts.iter().map(String::as_str).chain(own)
    }

    /// The base URL for clients: `public_url`, or the listening address. `localhost` replaces an address that clients
    /// cannot connect to.
    pub fn base_url(&self) -> String {
        let scheme = if self.tls.is_some() { "https" } else { "http" };
        let url = self.public_url.clone().unwrap_or_else(|| format!("{scheme}://{}", self.http_listen));
        address::localhost_for(&url).unwrap_or(url)
    }
}

/// The place that set a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The command line.
    Flag,
    /// This environment variable.
    Variable(String),
    /// This file.
    File(PathBuf),
    /// No place set the value.
    Default,
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Flag => f.write_str("on the command line"),
            Self::Variable(name) => write!(f, "from the environment variable {name}"),
            Self::File(path) => write!(f, "in {}", path.display()),
            Self::Default => f.write_str("by default"),
        }
    }
}

/// The earlier name of a setting for an error message, if it has one.
fn earlier(name: &str) -> String {
    let earlier = table::SETTINGS.iter().find(|setting| setting.name == name).and_then(Setting::earlier_name);
    earlier.map_or_default(|earlier| format!(" (earlier `{earlier}`)"))
}

/// Why the settings cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// No setting has this name.
    #[error("unknown setting `{name}` {origin}{}", nearest.map_or_default(|n| format!("; did you mean `{n}`?")))]
    Unknown {
        /// The name as given.
        name: String,
        /// The place of the name.
        origin: Origin,
        /// The most similar known name.
        nearest: Option<&'static str>,
    },
    /// A value is invalid.
    #[error("setting `{name}`{} {origin}: {problem}", earlier(name))]
    Bad {
        /// The setting.
        name: &'static str,
        /// Where its value came from.
        origin: Origin,
        /// What is wrong; quotes the value unless it is a secret.
        problem: String,
    },
    /// Two variables of older systems set one setting to different values.
    #[error(
        "setting `{name}` has one value {one} and another {other}; keep one, or use the CONCLAVE_ variable, which \
         takes precedence"
    )]
    Conflict {
        /// The setting.
        name: &'static str,
        /// Where one value came from.
        one: Origin,
        /// Where the other came from.
        other: Origin,
    },
    /// The file cannot be read.
    #[error("cannot read the configuration file {}: {source}", path.display())]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: std::io::Error,
    },
    /// The file is not valid TOML. The line itself is not shown, because it may contain a secret.
    #[error("{}, line {line}: {problem}", path.display())]
    Syntax {
        /// The file.
        path: PathBuf,
        /// The line number, from 1.
        line: usize,
        /// The parser's message.
        problem: String,
    },
}
