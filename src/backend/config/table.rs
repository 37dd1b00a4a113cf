//! The table of settings.

/// A setting as an operator sees it.
#[derive(Clone, Copy, Debug)]
pub struct Setting {
    /// The name in the file. In the environment, it is in upper case after `CONCLAVE_`.
    pub name: &'static str,
    /// The default as text; empty if there is none or it depends on other settings.
    pub default: &'static str,
    /// The description.
    pub help: &'static str,
    /// Whether the value is a secret, which is never shown.
    pub is_secret: bool,
}

impl Setting {
    /// The name in the environment.
    pub fn variable(&self) -> String {
        variable_of(self.name)
    }

    /// The name in earlier releases, which is still accepted.
    pub fn earlier_name(&self) -> Option<&'static str> {
        RENAMED.into_iter().find(|(_, name)| *name == self.name).map(|(earlier, _)| earlier)
    }

    /// The environment variables of older systems for this setting.
    pub fn older_variables(&self) -> impl Iterator<Item = &'static str> {
        super::older::variables_of(self.name)
    }
}

/// The prefix of our environment variables.
pub(super) const PREFIX: &str = "CONCLAVE_";

/// The renamed settings: the earlier name and the present one. Files, the environment and flags may use either.
pub(super) const RENAMED: [(&str, &str); 4] = [
    ("data", "data_dir"),
    ("peer_advertise", "advertise_address"),
    ("discover_expect", "bootstrap_expect"),
    ("stop_grace", "shutdown_grace"),
];

/// The variable of a setting with this name.
pub(super) fn variable_of(name: &str) -> String {
    format!("{PREFIX}{}", name.to_ascii_uppercase())
}

/// All our variables for a setting: with its present name, and with its earlier one.
pub fn variables(name: &'static str) -> impl Iterator<Item = String> {
    let earlier = RENAMED.into_iter().filter(move |(_, present)| *present == name);
    std::iter::once(name).chain(earlier.map(|(earlier, _)| earlier)).map(variable_of)
}

const fn setting(name: &'static str, default: &'static str, help: &'static str) -> Setting {
    Setting { name, default, help, is_secret: false }
}

const fn secret(name: &'static str, help: &'static str) -> Setting {
    Setting { is_secret: true, ..setting(name, "", help) }
}

/// All settings.
pub const SETTINGS: [Setting; 66] = [
    setting("data_dir", "conclave-data", "data folder"),
    setting(
        "http_listen",
        "127.0.0.1:8080",
        "address and port of the HTTP API; by default, only programs on this machine can reach it",
    ),
    setting("peer_listen", "127.0.0.1:9080", "address and port for connections from the other nodes"),
    setting(
        "advertise_address",
        "",
        "host:port at which the other nodes reach this node; default: peer_listen",
    ),
    setting("public_url", "", "base URL at which clients reach this node"),
    setting(
        "join",
        "",
        "nodes (host:port, ...) of the cluster to join; without it, the first start creates a new cluster",
    ),
    setting(
        "discover",
        "",
        "all nodes (host:port, ...), or one DNS name that resolves to all of them; nodes with the same \
         authority_file find each other this way and form one cluster",
    ),
    setting(
        "bootstrap_expect",
        "",
        "number of nodes that form a new cluster; default: as many as discover lists",
    ),
    setting(
        "authority_file",
        "",
        "PEM file with the cluster's certificate authority and its key, see `conclave init-secrets`",
    ),
    setting(
        "learner",
        "off",
        "whether a node that joins through discover stays a learner, which never votes: on or off",
    ),
    setting("promote_after", "3s", "how long a new node must be up to date before it becomes a voter"),
    setting(
        "remove_dead_after",
        "",
        "how long a member must be unreachable before the cluster removes it automatically; default: never",
    ),
    setting("min_voters", "3", "number of voters that automatic removal always leaves"),
    setting(
        "node_certificate_lifetime",
        "90d",
        "how long a node's certificate is valid; nodes renew it automatically",
    ),
    setting(
        "allowed_hosts",
        "",
        "the only host names (iam.example.com, *.example.com, ...) that requests may use, besides loopback \
         names and the host of public_url; default: any name, but on loopback not together with this node's \
         own port",
    ),
    setting(
        "allowed_origins",
        "",
        "web origins (https://app.example.com, ...) whose pages may read responses (CORS), or * for all; \
         default: none",
    ),
    setting(
        "trusted_proxies",
        "",
        "addresses or networks (10.0.0.0/8, ...) of proxies; X-Forwarded-For is ignored in requests from \
         all others",
    ),
    setting(
        "outbound_allow",
        "",
        "internal hosts, addresses or networks (app.internal, 10.0.0.0/8, ...) that may be told of sign-outs and \
         events; public addresses need no entry; default: none",
    ),
    setting("tls_certificate", "", "PEM file with the certificate chain of the HTTP port"),
    setting("tls_key", "", "PEM file with the private key of that certificate"),
    setting(
        "key_file",
        "",
        "file with the keys that encrypt the data; default: beside the data folder, and it must not be \
         inside",
    ),
    secret(
        "encryption_key",
        "keys to use instead of key_file: 32 bytes each, in base64, with commas between; the first one \
         encrypts",
    ),
    secret(
        "jwt_secret",
        "secret for HS256 tokens, at least 32 bytes; without it, each account signs with its own EdDSA key",
    ),
    setting(
        "access_token_lifetime",
        "1h",
        "how long an access token is valid; the default of JWT_ACCESS_TOKEN_EXPIRE_MINUTES was 1440",
    ),
    setting("refresh_token_lifetime", "7d", "how long a refresh token is valid"),
    setting("api_key_lifetime", "30d", "how long an API key is valid"),
    setting(
        "breached_passwords",
        "",
        "file of passwords that are known from breaches, which users cannot choose as new passwords, see \
         `conclave passwords index`; default: none",
    ),
    setting("keystone_access_token_lifetime", "15m", "how long an access token of /api/v1 is valid"),
    setting("keystone_refresh_token_lifetime", "30d", "how long a refresh token of /api/v1 is valid"),
    setting(
        "keystone_password_min_length",
        "8",
        "minimum number of characters of a password that is set through /api/v1",
    ),
    setting("sign_up", "on", "whether anyone may create an account (/v1, /iam): on or off"),
    setting(
        "registration",
        "on",
        "whether anyone may register as a user (/v1/accounts/{account}/register, /api/v1/users/register), in \
         accounts whose settings allow it: on or off",
    ),
    setting(
        "key_accounts",
        "on",
        "whether the first write with a new client key of /api creates an account: on or off",
    ),
    setting(
        "bootstrap_admin_username",
        "",
        "name of the first administrator of /api/v1, who is created if the cluster is empty",
    ),
    secret("bootstrap_admin_password", "password of that administrator"),
    setting("bootstrap_admin_email", "", "e-mail address of that administrator"),
    setting(
        "rate_limit_login",
        "5/minute",
        "limit of sign-ins from one IP address, counted across all nodes, or off",
    ),
    setting(
        "rate_limit_refresh",
        "10/minute",
        "limit of uses of refresh tokens from one IP address, counted across all nodes, or off",
    ),
    setting(
        "rate_limit_service",
        "20/minute",
        "limit of sign-ins with an API key or a client secret from one IP address, counted across all \
         nodes, or off",
    ),
    setting(
        "rate_limit_register",
        "3/hour",
        "limit of sign-ups and registrations from one IP address, counted across all nodes, or off",
    ),
    setting(
        "rate_limit_native",
        "off",
        "limit of requests to /v1 and /iam with one token, or from one IP address without a token, and to \
         the console from one browser session, counted by each node, or off",
    ),
    setting("rate_limit_api", "100/minute", "the same for requests to /api/v1"),
    setting(
        "rate_limit_default",
        "off",
        "the same for requests to /api; RODMENA auth documents 1000 per hour, but never enforced it, and \
         its own client exceeds it",
    ),
    setting("argon2_memory_kib", "19456", "memory for a password hash (Argon2id), in KiB"),
    setting("argon2_iterations", "2", "passes of a password hash"),
    setting("argon2_parallelism", "1", "lanes of a password hash"),
    setting("hash_threads", "", "number of threads that hash passwords; default: one for each core"),
    setting("hash_queue", "256", "number of password hashes that may wait for a thread"),
    setting("max_in_flight", "4096", "number of writes that the leader handles at the same time"),
    setting("max_in_flight_per_account", "512", "the same for one account"),
    setting("snapshot_every", "10000", "number of log entries between two snapshots, while these are small"),
    setting(
        "backup_folder",
        "",
        "folder for scheduled backups of the whole cluster; without it, there are none. Set it on one node, \
         or on several, each with its own folder",
    ),
    setting("backup_every", "1d", "time between two scheduled backups, 1m to 366d"),
    setting(
        "backup_keep",
        "7",
        "number of scheduled backups to keep; older ones are deleted once a newer one is verified",
    ),
    setting("heartbeat", "50ms", "time between two heartbeats of the leader"),
    setting(
        "election_min",
        "150ms",
        "shortest time without a heartbeat after which a node starts an election",
    ),
    setting(
        "election_max",
        "300ms",
        "longest time without a heartbeat after which a node starts an election",
    ),
    setting("log_level", "info", "what is logged: error, warn, info, debug, trace, or module=level, ..."),
    setting("log_format", "text", "format of the log: text or json"),
    setting(
        "otlp_endpoint",
        "",
        "collector that receives traces as OTLP over HTTP, like http://127.0.0.1:4318; default: none",
    ),
    setting(
        "otlp_sample_ratio",
        "0.01",
        "share of the traces that is sent, 0 to 1, unless the caller's traceparent header decides",
    ),
    setting("max_connections", "4096", "number of HTTP connections that may be open at the same time"),
    setting("max_connections_per_address", "2048", "the same for one IP address"),
    setting("max_feeds", "2000", "number of event feeds that may be open at the same time"),
    setting("request_timeout", "5s", "time after which every request is answered, finished or not"),
    setting(
        "shutdown_grace",
        "0s",
        "how long a stopping node still accepts requests after /ready has started to fail, up to 4s; use 3s \
         behind a load balancer that checks /ready",
    ),
];
