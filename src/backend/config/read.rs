//! Converts the texts of settings into checked, typed values.

use std::fmt::Display;
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::path::{Component, Path, PathBuf};
use std::str::FromStr;
use std::thread::available_parallelism;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hyper::http::Uri;
use zeroize::Zeroizing;

use super::address::{advertised, allowed_host, base_url, listening, localhost_for, origin, peer};
use super::backup_target::{AwsVariables, BackupSettings, parse_endpoint, parse_region};
use super::memory::{MIN_OUTBOUND_BYTES, default_outbound_bytes, default_read_bytes};
use super::mounts::Mounts;
use super::older::truth;
use super::outbound_proxy::{parse_credentials, parse_url};
use super::sources::{RawValue, Values};
use super::storage::{DefaultKeyFile, default_key_file};
use super::table::SETTINGS;
use super::text;
use super::{
    Argon2Cost, BackupLocation, BackupSchedule, BackupTarget, Config, ConfigError, Discovery, FirstAdmin,
    Keystone, LdapPorts, LogFormat, Nodes, Origin, Otlp, OutboundProxy, RateLimits, ReadLease, SignUpRules,
    TlsFiles, log_level,
};
use crate::rate::Rate;
use crate::secret::Secret;

pub(super) fn config(values: Values, notices: Vec<String>, aws: AwsVariables) -> Result<Config, ConfigError> {
    let mut read = Reader { values, notices };
    let data_dir = read.required("data_dir", path)?;
    read.note_variable("data_dir", &data_dir);
    let peer_listen = read.required("peer_listen", listening)?;
    let advertise_address = advertise_address(&mut read, peer_listen)?;
    let encryption_key = read.optional("encryption_key", encryption_key)?;
    let untrimmed_jwt_secret = super::sources::untrimmed_jwt_secret(&read.values, &mut read.notices);
    let http_tls = tls(&mut read, ["tls_certificate", "tls_key"])?;
    let ldap_tls = tls(&mut read, ["ldap_tls_certificate", "ldap_tls_key"])?;
    let backup_settings = backup_settings(&mut read, aws)?;
    let (key_file, fallback_key_file) = key_file(&mut read, &data_dir, encryption_key.is_some())?;
    let config = Config {
        http_listen: read.required("http_listen", listening)?,
        peer_listen,
        ldap: ldap(&mut read, http_tls.is_some() || ldap_tls.is_some())?,
        advertise_address,
        public_url: public_url(&mut read)?,
        manual_url: read.optional("manual_url", super::address::page_url)?,
        join: read.list("join", peer)?,
        discovery: discovery(&mut read)?,
        nodes: nodes(&mut read)?,
        allowed_hosts: read.list("allowed_hosts", allowed_host)?,
        allowed_origins: read.list("allowed_origins", origin)?,
        trusted_proxies: read.list("trusted_proxies", said)?,
        test_copy_allow: read.list("test_copy_allow", str::parse)?,
        outbound_allow: read.list("outbound_allow", str::parse)?,
        organization_outbound_allow: read
            .list("organization_outbound_allow", super::address::without_account)?,
        dns_servers: read.list("dns_servers", super::address::dns_server)?,
        outbound_proxy: outbound_proxy(&mut read)?,
        tls: http_tls,
        ldap_tls,
        key_file,
        fallback_key_file,
        encryption_key,
        jwt_secret: read.secret("jwt_secret", jwt_secret)?,
        untrimmed_jwt_secret,
        access_token_lifetime: read.required("access_token_lifetime", duration(MINUTE..=DAY))?,
        refresh_token_lifetime: read.required("refresh_token_lifetime", duration(MINUTE..=YEAR))?,
        api_key_lifetime: read.required("api_key_lifetime", duration(MINUTE..=YEAR * 10))?,
        directory_key_lifetime: read.required("directory_key_lifetime", duration(MINUTE..=YEAR * 10))?,
        breached_passwords: read.path("breached_passwords")?,
        keystone: keystone(&mut read)?,
        sign_ups: SignUpRules {
            sign_up: read.required("sign_up", switch)?,
            registration: read.required("registration", switch)?,
            key_accounts: read.required("key_accounts", switch)?,
        },
        limits: limits(&mut read)?,
        argon2: Argon2Cost {
            memory_kib: read.required("argon2_memory_kib", number(7168..=4_194_304))?,
            iterations: read.required("argon2_iterations", number(1..=64))?,
            parallelism: read.required("argon2_parallelism", number(1..=64))?,
        },
        hash_threads: read.optional("hash_threads", number(1..=1024))?.unwrap_or_else(cores),
        hash_queue: read.required("hash_queue", number(1..=65_536))?,
        max_in_flight: read.required("max_in_flight", number(1..=1_000_000))?,
        max_in_flight_per_account: read.required("max_in_flight_per_account", number(1..=1_000_000))?,
        snapshot_every: read.required("snapshot_every", number(100..=10_000_000))?,
        backup: backup(&mut read, &backup_settings)?,
        backup_target: backup_target(&mut read, &backup_settings)?,
        backup_settings: Box::new(backup_settings),
        zone: read.optional("zone", zone)?,
        leader_priority: read.required("leader_priority", number(0..=100))?,
        read_lease: read.optional("read_lease", ReadLease::parse)?,
        heartbeat: read.required("heartbeat", duration(ms(10)..=ms(5_000)))?,
        election_min: read.required("election_min", duration(ms(20)..=ms(30_000)))?,
        election_max: read.required("election_max", duration(ms(30)..=ms(60_000)))?,
        log_level: read.required("log_level", log_level::parse)?,
        log_format: read.required("log_format", log_format)?,
        otlp: otlp(&mut read)?,
        max_connections: read.required("max_connections", number(1..=1_000_000))?,
        max_connections_per_address: read.required("max_connections_per_address", number(1..=1_000_000))?,
        max_feeds: read.required("max_feeds", number(1..=1_000_000))?,
        max_import_bytes: read.required("max_import_bytes", number(1024..=4 << 30))?,
        max_outbound_bytes: read
            .optional("max_outbound_bytes", number(MIN_OUTBOUND_BYTES..=1 << 40))?
            .unwrap_or_else(default_outbound_bytes),
        max_read_bytes: read
            .optional("max_read_bytes", number(1 << 20..=1 << 40))?
            .unwrap_or_else(default_read_bytes),
        shutdown_grace: read.required("shutdown_grace", duration(ms(0)..=ms(4000)))?,
        request_timeout: read.required("request_timeout", duration(ms(100)..=MINUTE))?,
        data_dir,
        settings_file: None,
        overrides: Vec::new(),
        is_dev: false,
        notices: std::mem::take(&mut read.notices),
    };
    check_election(&read, &config)?;
    Ok(config)
}

/// The address where other nodes reach this one: the setting, or the address where it listens.
fn advertise_address(read: &mut Reader, peer_listen: SocketAddr) -> Result<String, ConfigError> {
    let given = read.optional("advertise_address", advertised)?;
    // A node that stays alone needs no such address.
    if given.is_none() && peer_listen.ip().is_unspecified() {
        read.notices.push(format!(
            "advertise_address is not set, and other machines cannot reach this node at {peer_listen}: before \
             another node joins, set it to host:port of this machine"
        ));
    }
    Ok(given.unwrap_or_else(|| peer_listen.to_string()))
}

/// The URL where clients reach this node. Clients cannot connect to an address like 0.0.0.0, but existing nodes use it.
fn public_url(read: &mut Reader) -> Result<Option<String>, ConfigError> {
    let given = read.optional("public_url", base_url)?;
    if let Some(url) = &given
        && let Some(instead) = localhost_for(url)
    {
        read.notices.push(format!(
            "public_url is {url}, which clients cannot reach: links begin with {instead} until you set it to a \
             host name or IP address of this machine"
        ));
    }
    Ok(given)
}

fn outbound_proxy(read: &mut Reader) -> Result<Option<OutboundProxy>, ConfigError> {
    let address = read.optional("outbound_proxy", parse_url)?;
    let credentials = read.secret("outbound_proxy_credentials", parse_credentials)?;
    let bypass = read.list("outbound_proxy_bypass", str::parse)?;
    let resolves_names = read.required("outbound_proxy_dns", switch)?;
    Ok(address.map(|(host, port)| OutboundProxy { host, port, credentials, resolves_names, bypass }))
}

fn backup(read: &mut Reader, settings: &BackupSettings) -> Result<Option<BackupSchedule>, ConfigError> {
    let folder = read.path("backup_folder")?;
    Ok(folder.map(|folder| BackupSchedule { folder, every: settings.every, keep: settings.keep }))
}

fn backup_target(read: &mut Reader, settings: &BackupSettings) -> Result<Option<BackupTarget>, ConfigError> {
    let target = read.optional("backup_target", |location| settings.target_at(location))?;
    if let Some(BackupTarget { location: BackupLocation::Directory(path), .. }) = &target {
        read.note_variable("backup_target", path);
        if path.is_relative() {
            read.notices.push(format!(
                "backup_target is the relative directory `{}`: write its full path, or s3://BUCKET/PREFIX for a bucket",
                path.display()
            ));
        }
    }
    Ok(target)
}

fn backup_settings(read: &mut Reader, aws: AwsVariables) -> Result<BackupSettings, ConfigError> {
    let key = |value: &str| Ok::<_, String>(Secret::new(text::bare(value).to_owned()));
    Ok(BackupSettings {
        every: read.required("backup_every", duration(MINUTE..=YEAR))?,
        keep: read.required("backup_keep", number(1..=10_000))?,
        endpoint: read.optional("backup_s3_endpoint", parse_endpoint)?,
        region: read.optional("backup_s3_region", parse_region)?,
        ca_file: read.path("backup_s3_ca_file")?,
        is_virtual_host: read.optional("backup_s3_url_style", super::backup_target::parse_url_style)?,
        encryption: read.optional("backup_s3_encryption", super::backup_target::parse_encryption)?,
        kms_key_id: read.optional("backup_s3_kms_key_id", super::backup_target::parse_kms_key_id)?,
        access_key_id: read.optional("backup_s3_access_key_id", key)?,
        secret_access_key: read.optional("backup_s3_secret_access_key", key)?,
        credentials_file: read.path("backup_s3_credentials_file")?,
        token_file: read.path("backup_s3_web_identity_token_file")?,
        role_arn: read.optional("backup_s3_role_arn", parse::<String>)?,
        sts_endpoint: read.optional("backup_s3_sts_endpoint", parse_endpoint)?,
        aws,
    })
}

const MINUTE: Duration = Duration::from_mins(1);
const DAY: Duration = Duration::from_hours(24);
const YEAR: Duration = Duration::from_hours(366 * 24);

const fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

fn cores() -> usize {
    available_parallelism().map_or(1, usize::from)
}

/// Returns values by name, and creates the error messages for them.
struct Reader {
    values: Values,
    /// Notices for the operator; one sentence each, without secret values.
    notices: Vec<String>,
}

impl Reader {
    /// Returns the value, or the default of the table.
    fn required<T>(
        &mut self,
        name: &'static str,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> Result<T, ConfigError> {
        let default = SETTINGS.iter().find(|setting| setting.name == name).map_or("", |s| s.default);
        match self.optional(name, &parse)? {
            Some(value) => Ok(value),
            None => parse(default).map_err(|problem| self.bad(name, problem)),
        }
    }

    /// Returns the value if one was given. An empty text means no value, so that an empty variable unsets a setting.
    /// All single values are read here, whatever their source.
    fn optional<T>(
        &mut self,
        name: &'static str,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> Result<Option<T>, ConfigError> {
        // Wiped when dropped, because some are secrets.
        let text = Zeroizing::new(match self.values.get_mut(name) {
            None => return Ok(None),
            Some((RawValue::One(text), _)) => std::mem::take(text),
            Some((RawValue::Many(texts), _)) if texts.len() == 1 => texts.pop().unwrap_or_default(),
            Some((RawValue::Many(_), _)) => {
                return Err(self.bad(name, "must be one value, not a list".to_owned()));
            }
        });
        let is_secret = SETTINGS.iter().any(|setting| setting.name == name && setting.is_secret);
        let read = if is_secret { text::secret(&text) } else { text::value(&text) };
        match read.map_err(|error| self.bad(name, error.to_string()))? {
            "" => Ok(None),
            text => parse(text).map(Some).map_err(|problem| self.bad(name, problem)),
        }
    }

    fn path(&mut self, name: &'static str) -> Result<Option<PathBuf>, ConfigError> {
        let given = self.optional(name, path)?;
        Ok(given.inspect(|path| self.note_variable(name, path)))
    }

    /// Warns of a path that looks as if a shell should have expanded it. An error would stop a node that runs with it.
    fn note_variable(&mut self, name: &str, path: &Path) {
        let text = path.to_string_lossy();
        if text.contains('$') || text.starts_with(['%', '~']) {
            self.notices.push(format!(
                "{name} is the literal path `{text}`, because variables are not expanded in settings: write the full path"
            ));
        }
    }

    /// Reads a secret. Quotes around it are part of it. This is rarely intended, so a notice mentions them.
    fn secret(
        &mut self,
        name: &'static str,
        parse: impl Fn(&str) -> Result<Secret<String>, String>,
    ) -> Result<Option<Secret<String>>, ConfigError> {
        let secret = self.optional(name, parse)?;
        if secret.as_ref().is_some_and(|secret| text::unquoted(secret.expose()).is_some()) {
            self.notices.push(format!(
                "the quotes around {name} are part of its value: remove them if that is not intended"
            ));
        }
        Ok(secret)
    }

    /// Returns a list of values; a text may contain several, separated by commas.
    fn list<T>(
        &mut self,
        name: &'static str,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> Result<Vec<T>, ConfigError> {
        let texts = match self.values.get_mut(name) {
            None => return Ok(Vec::new()),
            Some((RawValue::One(text), _)) => vec![std::mem::take(text)],
            Some((RawValue::Many(texts), _)) => std::mem::take(texts),
        };
        let texts: Vec<String> = texts.iter().map(|text| text::bare(text).to_owned()).collect();
        let texts = match texts.as_slice() {
            // The format of lists in the environment of older systems.
            [json] if json.starts_with('[') => serde_json::from_str(json).map_err(|_| {
                self.bad(name, "is not a JSON list of strings, nor separated by commas".to_owned())
            })?,
            _ => texts,
        };
        let items = texts.iter().flat_map(|text| text.split([',', '\n']));
        let items = items.map(text::value).filter(|item| *item != Ok(""));
        items
            .map(|item| item.map_err(|error| error.to_string()).and_then(&parse))
            .map(|item| item.map_err(|problem| self.bad(name, problem)))
            .collect()
    }

    fn bad(&self, name: &'static str, problem: String) -> ConfigError {
        let origin = self.values.get(name).map_or(Origin::Default, |(_, origin)| origin.clone());
        ConfigError::Bad { name, origin, problem }
    }
}

fn parse<T: FromStr>(text: &str) -> Result<T, String> {
    text.parse().map_err(|_| format!("`{text}` is not valid"))
}

/// Parses a path, and refuses `~`, which only shells replace. Taken literally, it would create a folder called `~`.
/// Replaced by the home folder, it would lose the data of a node that already runs with such a folder.
pub(super) fn path(text: &str) -> Result<PathBuf, String> {
    if text == "~" || text.starts_with("~/") {
        return Err(format!("`{text}` begins with ~, which only a shell expands: write the full path"));
    }
    Ok(PathBuf::from(text))
}

/// Parses a type whose error message says what it expects.
fn said<T: FromStr<Err: Display>>(text: &str) -> Result<T, String> {
    text.parse().map_err(|error| format!("`{text}` {error}"))
}

fn rate(text: &str) -> Result<Option<Rate>, String> {
    Rate::parse_setting(text).map_err(|error| format!("`{text}` {error}"))
}

fn switch(text: &str) -> Result<bool, String> {
    truth(text).ok_or_else(|| format!("`{text}` is neither on nor off"))
}

fn number<T: FromStr + PartialOrd + Display>(range: RangeInclusive<T>) -> impl Fn(&str) -> Result<T, String> {
    move |text| {
        text.parse()
            .ok()
            .filter(|value| range.contains(value))
            .ok_or_else(|| format!("`{text}` is not an integer from {} to {}", range.start(), range.end()))
    }
}

fn duration(range: RangeInclusive<Duration>) -> impl Fn(&str) -> Result<Duration, String> {
    move |text| {
        let value = crate::date::parse_duration(text)
            .map_err(|_| format!("`{text}` is not a duration like 500ms, 15m or 7d"))?;
        let show = |bound: &Duration| humantime::format_duration(*bound).to_string();
        if range.contains(&value) {
            Ok(value)
        } else {
            Err(format!("`{text}` is not between {} and {}", show(range.start()), show(range.end())))
        }
    }
}

fn jwt_secret(text: &str) -> Result<Secret<String>, String> {
    const PLACEHOLDERS: [&str; 5] =
        ["changeme", "change-me", "change_me", "change-in-production", "your-secret"];
    let secret = Secret::new(text.to_owned());
    let length = secret.expose().len();
    if length < 32 {
        return Err(format!("has {length} bytes and needs 32; generate one with `openssl rand -base64 48`"));
    }
    let lower = Secret::new(secret.expose().to_ascii_lowercase());
    if PLACEHOLDERS.iter().any(|placeholder| lower.expose().contains(placeholder)) {
        return Err("is a publicly known placeholder; generate one with `openssl rand -base64 48`".to_owned());
    }
    Ok(secret)
}

fn encryption_key(text: &str) -> Result<Secret<String>, String> {
    let text = text::bare(text);
    let is_key = |key: &str| {
        let bytes = STANDARD.decode(key.trim()).map(Zeroizing::new);
        bytes.is_ok_and(|bytes| bytes.len() == 32)
    };
    if text.split(',').all(is_key) {
        Ok(Secret::new(text.to_owned()))
    } else {
        Err("is not 32 bytes in base64; generate a key with `openssl rand -base64 32`".to_owned())
    }
}

/// In lower case: two spellings of one site would count as two zones, and promise a tolerance that is not there.
fn zone(text: &str) -> Result<String, String> {
    let zone = text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    let is_allowed = |letter: char| letter.is_alphanumeric() || " -_./:".contains(letter);
    if (1..=63).contains(&zone.chars().count()) && zone.chars().all(is_allowed) {
        return Ok(zone);
    }
    Err("must be up to 63 letters, digits, spaces or any of - _ . / :".to_owned())
}

fn log_format(text: &str) -> Result<LogFormat, String> {
    match text {
        "text" => Ok(LogFormat::Text),
        "json" => Ok(LogFormat::Json),
        _ => Err(format!("`{text}` is neither text nor json")),
    }
}

fn limits(read: &mut Reader) -> Result<RateLimits, ConfigError> {
    Ok(RateLimits {
        login: read.required("rate_limit_login", rate)?,
        refresh: read.required("rate_limit_refresh", rate)?,
        service: read.required("rate_limit_service", rate)?,
        register: read.required("rate_limit_register", rate)?,
        ldap: read.required("rate_limit_ldap", rate)?,
        native: read.required("rate_limit_native", rate)?,
        api: read.required("rate_limit_api", rate)?,
        default: read.required("rate_limit_default", rate)?,
    })
}

fn keystone(read: &mut Reader) -> Result<Keystone, ConfigError> {
    let username = read.optional("bootstrap_admin_username", parse::<String>)?;
    let password = read.secret("bootstrap_admin_password", |text| Ok(Secret::new(text.to_owned())))?;
    let email = read.optional("bootstrap_admin_email", parse::<String>)?;
    let organization = read.optional("bootstrap_organization", parse::<String>)?;
    if organization.is_some() && username.is_none() {
        let rule = "requires bootstrap_admin_username and bootstrap_admin_password";
        return Err(read.bad("bootstrap_organization", rule.to_owned()));
    }
    let admin = match (username, password, email) {
        (Some(username), Some(password), email) => {
            Some(FirstAdmin { username, password, email, organization })
        }
        (None, None, None) => None,
        (Some(_), None, _) => {
            return Err(read.bad("bootstrap_admin_username", "requires bootstrap_admin_password".to_owned()));
        }
        (None, Some(_), _) => {
            return Err(read.bad("bootstrap_admin_password", "requires bootstrap_admin_username".to_owned()));
        }
        (None, None, Some(_)) => {
            return Err(read.bad("bootstrap_admin_email", "requires bootstrap_admin_username".to_owned()));
        }
    };
    Ok(Keystone {
        access_token_lifetime: read.required("keystone_access_token_lifetime", duration(MINUTE..=DAY))?,
        refresh_token_lifetime: read.required("keystone_refresh_token_lifetime", duration(MINUTE..=YEAR))?,
        password_min_length: read.required("keystone_password_min_length", number(8..=128))?,
        admin,
    })
}

/// A certificate and its key, by the names of their settings.
fn tls(
    read: &mut Reader,
    [certificate_name, key_name]: [&'static str; 2],
) -> Result<Option<TlsFiles>, ConfigError> {
    let certificate = read.path(certificate_name)?;
    let key = read.path(key_name)?;
    match (certificate, key) {
        (Some(certificate), Some(key)) => Ok(Some(TlsFiles { certificate, key })),
        (None, None) => Ok(None),
        (Some(_), None) => Err(read.bad(certificate_name, format!("requires {key_name}"))),
        (None, Some(_)) => Err(read.bad(key_name, format!("requires {certificate_name}"))),
    }
}

fn ldap(read: &mut Reader, has_certificate: bool) -> Result<LdapPorts, ConfigError> {
    let (plain, secure) =
        (read.optional("ldap_listen", listening)?, read.optional("ldaps_listen", listening)?);
    if secure.is_some() && !has_certificate {
        return Err(read.bad("ldaps_listen", "requires ldap_tls_certificate or tls_certificate".to_owned()));
    }
    if plain.is_some_and(|address| !address.ip().is_loopback()) && !has_certificate {
        read.notices.push(
            "ldap_listen is set without ldap_tls_certificate or tls_certificate, so other machines cannot bind: a bind requires TLS"
                .to_owned(),
        );
    }
    Ok(LdapPorts { plain, tls: secure })
}

fn discovery(read: &mut Reader) -> Result<Option<Discovery>, ConfigError> {
    let addresses = read.list("discover", peer)?;
    let expect = read.optional("bootstrap_expect", number(1..=9))?;
    let authority = read.path("authority_file")?;
    let learner = read.required("learner", switch)?;
    match authority {
        None if addresses.is_empty() => Ok(None),
        None => {
            Err(read
                .bad("discover", "requires authority_file; `conclave init-secrets` creates one".to_owned()))
        }
        Some(_) if addresses.is_empty() => {
            Err(read.bad("authority_file", "requires discover, which lists the other nodes".to_owned()))
        }
        Some(authority) => {
            let expect = expect.unwrap_or(addresses.len());
            Ok(Some(Discovery { addresses, expect, authority, learner }))
        }
    }
}

fn otlp(read: &mut Reader) -> Result<Option<Otlp>, ConfigError> {
    let endpoint = read.optional("otlp_endpoint", collector)?;
    let sample_ratio = read.required("otlp_sample_ratio", ratio)?;
    Ok(endpoint.map(|endpoint| Otlp { endpoint, sample_ratio }))
}

/// Returns the address for traces of a collector, as OTLP defines it.
fn collector(text: &str) -> Result<Uri, String> {
    let bad = || format!("`{text}` is not a collector URL, like http://127.0.0.1:4318");
    let uri: Uri = text.parse().map_err(|_| bad())?;
    if uri.scheme_str() == Some("https") {
        return Err(
            "is https, which is not supported: run a collector beside the node, and let it forward the traces"
                .to_owned(),
        );
    }
    if uri.scheme_str() != Some("http") || uri.query().is_some() {
        return Err(bad());
    }
    let authority = uri.authority().ok_or_else(bad)?;
    let path = uri.path().trim_end_matches('/');
    let path = if path.ends_with(TRACES) { path.to_owned() } else { format!("{path}{TRACES}") };
    format!("http://{authority}{path}").parse().map_err(|_| bad())
}

const TRACES: &str = "/v1/traces";

fn ratio(text: &str) -> Result<f64, String> {
    let ratio = text.parse().ok().filter(|ratio| (0.0..=1.0).contains(ratio));
    ratio.ok_or_else(|| format!("`{text}` is not a number from 0 to 1, like 0.01"))
}

fn nodes(read: &mut Reader) -> Result<Nodes, ConfigError> {
    Ok(Nodes {
        promote_after: read.required("promote_after", duration(ms(0)..=DAY))?,
        remove_dead_after: read.optional("remove_dead_after", duration(ms(1000)..=YEAR))?,
        min_voters: read.required("min_voters", number(1..=9))?,
        certificate_lifetime: read.required("node_certificate_lifetime", duration(MINUTE..=YEAR * 10))?,
    })
}

/// The path of the key file, and the fallback of a default one. No setting may put the key into the data folder, whose
/// copies must not contain it.
fn key_file(
    read: &mut Reader,
    data_dir: &Path,
    has_key: bool,
) -> Result<(PathBuf, Option<PathBuf>), ConfigError> {
    let given = read.path("key_file")?;
    if given.is_some() && has_key {
        return Err(
            read.bad("key_file", "and encryption_key are mutually exclusive; set only one".to_owned())
        );
    }
    let real_data = real(data_dir).map_err(|error| read.bad("data_dir", error.to_string()))?;
    let Some(path) = given else {
        let DefaultKeyFile { path, fallback } = default_key_file(&real_data, Mounts::read)
            .ok_or_else(|| read.bad("data_dir", "cannot be the root directory".to_owned()))?;
        return Ok((path, fallback));
    };

    let real_path = real(&path).map_err(|error| read.bad("key_file", error.to_string()))?;
    if real_path.starts_with(&real_data) {
        let problem = format!(
            "{} is inside the data directory; keep the key apart from the data that it encrypts",
            path.display()
        );
        return Err(read.bad("key_file", problem));
    }
    Ok((path, None))
}

/// Resolves links and dots in the path. Its last parts need not exist yet.
pub(super) fn real(path: &Path) -> std::io::Result<PathBuf> {
    let absolute = std::path::absolute(path)?;
    let mut real = PathBuf::new();
    for part in absolute.components() {
        match part {
            Component::ParentDir => drop(real.pop()),
            Component::Prefix(_) | Component::RootDir | Component::CurDir | Component::Normal(_) => {
                real.push(part);
            }
        }
        real = real.canonicalize().unwrap_or(real);
    }
    Ok(real)
}

/// An election must start later than a few lost heartbeats, and its limits must differ.
fn check_election(read: &Reader, config: &Config) -> Result<(), ConfigError> {
    if config.election_min < config.heartbeat * 2 {
        return Err(read.bad("election_min", "must be at least twice the heartbeat".to_owned()));
    }
    if config.election_max <= config.election_min {
        return Err(read.bad("election_max", "must be more than election_min".to_owned()));
    }
    Ok(())
}
