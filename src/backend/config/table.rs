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
pub const SETTINGS: [Setting; 100] = [
    setting("data_dir", "conclave-data", "directory for the node's data"),
    setting(
        "http_listen",
        "127.0.0.1:8080",
        "IP address and port of the HTTP API; the default accepts only connections from this machine",
    ),
    setting("peer_listen", "127.0.0.1:9080", "IP address and port for Raft connections from the other nodes"),
    setting(
        "advertise_address",
        "",
        "host:port at which the other nodes reach this node; default: peer_listen",
    ),
    setting("public_url", "", "base URL at which clients reach this node"),
    setting(
        "manual_url",
        "",
        "URL that Manual in the console's Help menu opens, instead of the node's own copy",
    ),
    setting("ldap_listen", "", "IP address and port of the LDAP server, with StartTLS; default: off"),
    setting(
        "ldaps_listen",
        "",
        "IP address and port of the LDAP server over TLS; requires a certificate; default: off",
    ),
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
        "PEM file with the cluster's certificate authority (CA) and its key, see `conclave init-secrets`; after a restore, it only authenticates the discovery",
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
    setting("min_voters", "3", "minimum number of voters that automatic removal leaves"),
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
        "IP addresses or networks (10.0.0.0/8, ...) of reverse proxies; X-Forwarded-For is ignored in requests \
         from all others",
    ),
    setting(
        "test_copy_allow",
        "",
        "the only hosts (localhost:1025, app.staging.example.com, ...) that a cluster from `backup restore --test-copy` \
         contacts; other clusters ignore it; default: none",
    ),
    setting(
        "outbound_allow",
        "",
        "internal hosts, IP addresses or networks (app.internal, 10.0.0.0/8, ...) that nodes may contact for \
         webhooks, back-channel logout, identity providers, SMS gateways and password sources; ACCOUNT=10.0.0.5 allows one \
         account only; public IP addresses need no entry; default: none",
    ),
    setting(
        "organization_outbound_allow",
        "",
        "internal hosts, IP addresses or networks that nodes may contact for the identity providers of organizations, whose \
         URLs your customers enter; for tests; default: none",
    ),
    setting(
        "dns_servers",
        "",
        "IP addresses of the DNS servers (10.0.0.2, 127.0.0.1:5353, ...) at which nodes look up the TXT records of \
         organizations' domains; default: those in /etc/resolv.conf",
    ),
    setting(
        "outbound_proxy",
        "",
        "URL of the HTTP proxy for the requests that nodes send, like http://proxy.example.com:3128; default: none",
    ),
    secret("outbound_proxy_credentials", "USERNAME:PASSWORD for Basic authentication at outbound_proxy"),
    setting(
        "outbound_proxy_bypass",
        "",
        "hosts, domains or networks (app.internal, *.example.com, 10.0.0.0/8, ...) that nodes contact without \
         outbound_proxy; default: none",
    ),
    setting(
        "outbound_proxy_dns",
        "off",
        "whether outbound_proxy gets host names instead of checked IP addresses, and so must itself deny internal \
         networks: on or off",
    ),
    setting("tls_certificate", "", "PEM file with the TLS certificate chain of the HTTP port"),
    setting("tls_key", "", "PEM file with the private key of tls_certificate"),
    setting(
        "ldap_tls_certificate",
        "",
        "PEM file with the TLS certificate chain of the LDAP ports; default: tls_certificate",
    ),
    setting("ldap_tls_key", "", "PEM file with the private key of ldap_tls_certificate"),
    setting(
        "key_file",
        "",
        "file with the keys that encrypt data at rest; must not be inside the data directory; default: beside it, or inside it if only that is a container's volume",
    ),
    secret(
        "encryption_key",
        "keys to use instead of key_file: comma-separated, each 32 bytes in base64; the first one encrypts",
    ),
    secret(
        "jwt_secret",
        "secret for HS256 tokens, at least 32 bytes; without it, each account signs with its own EdDSA key",
    ),
    setting(
        "access_token_lifetime",
        "1h",
        "how long an access token of /v1 and /iam is valid; the older JWT_ACCESS_TOKEN_EXPIRE_MINUTES defaults to \
         1440 in its own system",
    ),
    setting("refresh_token_lifetime", "7d", "how long a refresh token of /v1 and /iam is valid"),
    setting("api_key_lifetime", "30d", "how long a new API key is valid"),
    setting("directory_key_lifetime", "1826d", "how long a new key of a SCIM directory is valid"),
    setting(
        "breached_passwords",
        "",
        "file of breached passwords, which users cannot choose as new passwords, see `conclave passwords index`; \
         default: none",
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
    secret("bootstrap_admin_password", "password of bootstrap_admin_username"),
    setting("bootstrap_admin_email", "", "email address of bootstrap_admin_username"),
    setting(
        "bootstrap_organization",
        "",
        "name of your organization: with it, the first start also closes tenant creation and makes public_url the URL of the \
         cluster, like `conclave setup --organization`",
    ),
    setting(
        "rate_limit_login",
        "5/minute",
        "rate limit for sign-ins per IP address, counted across all nodes, or off",
    ),
    setting(
        "rate_limit_refresh",
        "10/minute",
        "rate limit for token refreshes per IP address, counted across all nodes, or off",
    ),
    setting(
        "rate_limit_service",
        "20/minute",
        "rate limit for sign-ins with an API key or client secret per IP address, counted across all nodes, or off",
    ),
    setting(
        "rate_limit_ldap",
        "600/minute",
        "rate limit for failed LDAP binds per IP address, counted across all nodes, or off",
    ),
    setting(
        "rate_limit_register",
        "3/hour",
        "rate limit for tenant creation and self-registration per IP address, counted across all nodes, or off",
    ),
    setting(
        "rate_limit_native",
        "off",
        "rate limit for requests to /v1 and /iam per token (without a token: per IP address), and to the console \
         per browser session, counted by each node, or off",
    ),
    setting("rate_limit_api", "100/minute", "like rate_limit_native, for requests to /api/v1"),
    setting(
        "rate_limit_default",
        "off",
        "like rate_limit_native, for requests to /api; RODMENA auth documents 1000 per hour but does not enforce \
         it, and its own client exceeds it",
    ),
    setting("argon2_memory_kib", "19456", "Argon2id memory cost of a password hash, in KiB"),
    setting("argon2_iterations", "2", "Argon2id iterations (time cost) of a password hash"),
    setting("argon2_parallelism", "1", "Argon2id parallelism (lanes) of a password hash"),
    setting("hash_threads", "", "number of threads that hash passwords; default: one for each core"),
    setting("hash_queue", "256", "number of password hashes that may wait for a thread"),
    setting("max_in_flight", "4096", "maximum number of concurrent writes on the leader"),
    setting("max_in_flight_per_account", "512", "maximum number of concurrent writes for one account"),
    setting(
        "snapshot_every",
        "10000",
        "number of Raft log entries between two snapshots, while snapshots are small",
    ),
    setting(
        "backup_target",
        "",
        "s3://BUCKET/PREFIX, or a directory that all nodes share, for continuous backups; the same on all nodes",
    ),
    setting(
        "backup_s3_endpoint",
        "",
        "URL of the S3-compatible server; default: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or Amazon S3",
    ),
    setting(
        "backup_s3_region",
        "",
        "region of the bucket; default: AWS_REGION, AWS_DEFAULT_REGION, or us-east-1",
    ),
    setting(
        "backup_s3_ca_file",
        "",
        "PEM file with further CAs to trust for S3 and STS; default: AWS_CA_BUNDLE",
    ),
    setting(
        "backup_s3_url_style",
        "",
        "`virtual` puts the bucket into the host name, `path` into the path; default: `path` with a configured endpoint",
    ),
    setting(
        "backup_s3_encryption",
        "",
        "server-side encryption that uploads ask for: AES256, aws:kms or aws:kms:dsse",
    ),
    setting("backup_s3_kms_key_id", "", "KMS key for server-side encryption; default: that of the bucket"),
    setting("backup_s3_access_key_id", "", "access key ID for the bucket; default: AWS_ACCESS_KEY_ID"),
    secret("backup_s3_secret_access_key", "secret access key for the bucket; default: AWS_SECRET_ACCESS_KEY"),
    setting(
        "backup_s3_credentials_file",
        "",
        "AWS credentials file, instead of keys; changes apply at once; default: AWS_SHARED_CREDENTIALS_FILE",
    ),
    setting(
        "backup_s3_web_identity_token_file",
        "",
        "file with an OIDC token that STS exchanges for keys; default: AWS_WEB_IDENTITY_TOKEN_FILE",
    ),
    setting("backup_s3_role_arn", "", "role to assume with the web identity token; default: AWS_ROLE_ARN"),
    setting(
        "backup_s3_sts_endpoint",
        "",
        "URL of STS; default: AWS_ENDPOINT_URL_STS, AWS STS for Amazon S3, or the S3 endpoint",
    ),
    setting(
        "backup_folder",
        "",
        "directory for scheduled backup files of the whole cluster, with or without backup_target. Set it on one node, or \
         on several, each with its own directory",
    ),
    setting(
        "backup_every",
        "1d",
        "time between two full backups in backup_target or backup_folder, 1m to 366d",
    ),
    setting(
        "backup_keep",
        "7",
        "number of full backups to keep; older ones are deleted once a newer one is verified",
    ),
    setting(
        "zone",
        "",
        "label for the nodes that can fail together, such as a data center or an availability zone; default: none",
    ),
    setting(
        "leader_priority",
        "50",
        "0 to 100: the healthy voter with the highest priority becomes the leader; with 0, a node leads only until it \
         can transfer leadership",
    ),
    setting(
        "read_lease",
        "",
        "length of the cluster's read leases, 100ms to 2s, or off; applied once, when the value is new; default: no \
         change, and off in a new cluster",
    ),
    setting("heartbeat", "50ms", "interval of the leader's Raft heartbeats"),
    setting(
        "election_min",
        "150ms",
        "time that a node waits after election_max before it starts a Raft election",
    ),
    setting(
        "election_max",
        "300ms",
        "time without a heartbeat after which a node gives up its leader; it rises automatically with the round trip \
         between voters",
    ),
    setting("log_level", "info", "log level: error, warn, info, debug, trace, or module=level, ..."),
    setting("log_format", "text", "log format: text or json"),
    setting(
        "otlp_endpoint",
        "",
        "URL of the OpenTelemetry collector that receives traces as OTLP over HTTP, like http://127.0.0.1:4318; \
         default: none",
    ),
    setting(
        "otlp_sample_ratio",
        "0.01",
        "fraction of traces that is sampled, 0 to 1, unless the caller's traceparent header decides",
    ),
    setting("max_connections", "4096", "maximum number of open HTTP connections"),
    setting(
        "max_connections_per_address",
        "2048",
        "maximum number of open HTTP connections from one IP address",
    ),
    setting("max_feeds", "2000", "maximum number of open event feeds"),
    setting("max_import_bytes", "268435456", "maximum size of the files of one import"),
    setting(
        "max_outbound_bytes",
        "",
        "maximum memory for the responses of applications, identity providers and LDAP servers, at least 268435456; \
         LDAP syncs get 1.5 times as much in addition; default: a quarter of the memory of the machine or container",
    ),
    setting(
        "max_read_bytes",
        "",
        "memory for the reads of one request, and of one account's concurrent requests; default: an eighth of the memory \
         of the machine or container, at least 160 MiB; configuration as code may use twice as much",
    ),
    setting("request_timeout", "5s", "time after which a request gets a response, finished or not"),
    setting(
        "shutdown_grace",
        "0s",
        "how long a stopping node still accepts requests after /ready has started to fail, up to 4s; use 3s \
         behind a load balancer that checks /ready",
    ),
];
