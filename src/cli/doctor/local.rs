//! Checks this machine: files, the disk, limits, dates. Changes nothing, except for a temporary file that it removes.

use std::fs::{self, File, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use conclave_cluster::pki::CertificateFacts;
use conclave_cluster::seal::{DataKeyError, Vault};
use conclave_cluster::{Clock, DataFolder, FolderError, LogTime, SystemClock};
use rustix::process::{getegid, geteuid};

use super::{Check, Health};
use crate::app::KeyRing;
use crate::app::nodes::report::open_files;
use crate::auth::breached::BreachedPasswords;
use crate::auth::key_file::{KeySource, check_directory_of};
use crate::clock::rfc3339;
use crate::config::Config;
use crate::config::access::{self, Need};
use crate::http::OWN_FILES;
use crate::http::tls::Tls;

const HUNG: Duration = Duration::from_secs(15);

/// Runs all local checks.
pub(super) async fn look(config: &Config) -> Vec<Check> {
    let config = config.clone();
    let looking = tokio::task::spawn_blocking(move || {
        let mut checks = vec![settings(&config)];
        checks.extend(config.overrides.iter().map(|overridden| overrides(overridden)));
        checks.push(folder(&config.data_dir));
        if config.data_dir.is_dir() {
            checks.extend([rights(&config.data_dir), room(&config.data_dir), sync(&config.data_dir)]);
        } else if let Some(obstacle) = access::find_obstacle(&config.data_dir, Need::Directory) {
            // Only a warning, because systemd creates its state directory at the start.
            checks.push(Check::is(RIGHTS, Health::Warn, "the data directory cannot be created", obstacle));
        }
        checks.extend(storage(&config));
        checks.push(keys(&config));
        checks.extend(certificates(&config));
        checks.extend(config.breached_passwords.as_deref().map(breached_passwords));
        checks.push(files(open_files(), config.max_connections, "of this shell"));
        checks
    });
    let Ok(looked) = tokio::time::timeout(HUNG, looking).await else {
        let figure = format!("no response within {} s", HUNG.as_secs());
        let remedy =
            "the disk hangs or is very slow: check the kernel log, and whether its file system is frozen";
        return vec![Check::is("disk sync", Health::Fail, figure, remedy)];
    };
    looked.unwrap_or_else(|_| {
        vec![Check::is("this machine", Health::Fail, "the check panicked", "run it with RUST_BACKTRACE=1")]
    })
}

fn settings(config: &Config) -> Check {
    match config.notices.as_slice() {
        [] => Check::ok("settings", format!("loaded, data in {}", config.data_dir.display())),
        notices => {
            Check::is("settings", Health::Warn, notices.join("; "), "change the settings that they name")
        }
    }
}

fn overrides(overridden: &str) -> Check {
    let remedy =
        "remove it from the file, or change what overrides it. The container image sets variables too";
    Check::is("overrides", Health::Warn, overridden, remedy)
}

/// Checks that what must last outlives the container, and that backups can be written.
fn storage(config: &Config) -> Vec<Check> {
    const NAME: &str = "storage";
    let volatile = config.find_volatile_paths().into_iter();
    let volatile = volatile.map(|path| Check::is(NAME, Health::Warn, path.to_string(), path.remedy));

    let unwritable = config.backup_directories().into_iter().filter_map(|(setting, path)| {
        let obstacle = access::find_obstacle(path, Need::Directory)?;
        Some(Check::is(NAME, Health::Warn, format!("{setting} cannot be written"), obstacle))
    });
    volatile.chain(unwritable).collect()
}

/// Checks which node the folder belongs to, and whether this program can use it.
fn folder(data: &Path) -> Check {
    const NAME: &str = "data folder";
    match DataFolder::owner(data) {
        Ok(Some(owner)) => Check::ok(NAME, format!("of node {} of cluster {}", owner.node, owner.cluster)),
        Ok(None) => {
            let figure = format!("{} belongs to no node yet", data.display());
            Check::is(
                NAME,
                Health::Unknown,
                figure,
                "initialize it with `conclave start` or `conclave join TOKEN`",
            )
        }
        Err(error @ FolderError::File(_)) => {
            Check::is(NAME, Health::Fail, error.to_string(), advise_on_access(data))
        }
        Err(error) => {
            let remedy = "start the release that wrote it, or specify another directory with --data-dir";
            Check::is(NAME, Health::Fail, error.to_string(), remedy)
        }
    }
}

const RIGHTS: &str = "rights on it";

/// The remedy after a failed access to the data directory.
fn advise_on_access(data: &Path) -> String {
    let otherwise = "run this as the node's user; if you did, check the kernel log for disk errors";
    access::find_obstacle_in_data(data).unwrap_or_else(|| otherwise.to_owned())
}

fn rights(data: &Path) -> Check {
    if let Some((entry, error)) = access::find_unreadable_entry(data) {
        return Check::is(
            RIGHTS,
            Health::Fail,
            format!("{}: {error}", entry.display()),
            advise_on_access(data),
        );
    }

    match fs::metadata(data) {
        Ok(found) => {
            let own = (geteuid().as_raw(), getegid().as_raw());
            let remedy = access::advise_on_mode(data, &found);
            judge_rights((found.uid(), found.gid(), found.mode() & 0o777), own, &remedy)
        }
        Err(error) => Check::is(RIGHTS, Health::Fail, error.to_string(), advise_on_access(data)),
    }
}

fn judge_rights((owner, group, mode): (u32, u32, u32), (own, own_group): (u32, u32), remedy: &str) -> Check {
    let figure = format!("user {owner}, mode {mode:03o}");
    // The image opens its directory to the group of root, in which OpenShift runs arbitrary users.
    let is_of_image = (group, mode) == (0, 0o770);
    // Under the systemd unit, only root can reach the directory from outside the service.
    let is_right_user = own == owner || own == 0 || (is_of_image && own_group == 0);
    if !is_right_user {
        let remedy = format!("run this as user {owner}, as the node does; this is user {own}");
        return Check::is(RIGHTS, Health::Warn, figure, remedy);
    }

    let of_others = mode & 0o077;
    let health = if of_others == 0 || is_of_image { Health::Ok } else { Health::Warn };
    Check::is(RIGHTS, health, figure, format!("{remedy}: no other user needs access"))
}

fn room(data: &Path) -> Check {
    const NAME: &str = "disk room";
    match rustix::fs::statvfs(data) {
        Ok(found) => {
            free(NAME, found.f_bavail.saturating_mul(found.f_frsize), "the disk of the data directory")
        }
        Err(error) => {
            Check::is(NAME, Health::Fail, error.to_string(), "check the kernel log for disk errors")
        }
    }
}

/// Checks the free space of a disk.
pub(super) fn free(name: &'static str, bytes: u64, whose: &str) -> Check {
    let health = match bytes {
        0..FAIL_FREE_BYTES => Health::Fail,
        FAIL_FREE_BYTES..WARN_FREE_BYTES => Health::Warn,
        WARN_FREE_BYTES.. => Health::Ok,
    };
    let figure = format!("{} MB free on {whose}", bytes / 1_000_000);
    Check::is(name, health, figure, "free up disk space: a node with a full disk stops, but loses no data")
}

/// Checks how fast the disk syncs, because every write waits for it.
fn sync(data: &Path) -> Check {
    const NAME: &str = "disk sync";
    match measure(data) {
        Ok(times) => {
            let at = |part: usize| times.get(times.len() * part / 100).copied().unwrap_or_default();
            judge_sync(NAME, at(50), times.last().copied().unwrap_or_default())
        }
        Err(error) => Check::is(NAME, Health::Fail, error.to_string(), advise_on_access(data)),
    }
}

/// Judges by the median, because one slow sync among many is noise.
fn judge_sync(name: &'static str, median: Duration, slowest: Duration) -> Check {
    let health = if median > FAIL_SYNC {
        Health::Fail
    } else if median > WARN_SYNC {
        Health::Warn
    } else {
        Health::Ok
    };
    let ms = |time: Duration| time.as_secs_f64() * 1000.0;
    let figure = format!("median {:.1} ms, maximum {:.1} ms, of {SYNCS}", ms(median), ms(slowest));
    Check::is(name, health, figure, "put the data directory on a dedicated SSD: every write waits for it")
}

/// Returns the sorted times of some syncs after a small write.
fn measure(data: &Path) -> std::io::Result<Vec<Duration>> {
    let path = data.join(format!(".doctor-{}", std::process::id()));
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&path)?;
    let _gone = Remove(path);
    let mut times = Vec::with_capacity(SYNCS);
    for _ in 0..SYNCS {
        times.push(write_one(&file)?);
    }
    times.sort_unstable();
    Ok(times)
}

fn write_one(mut file: &File) -> std::io::Result<Duration> {
    file.write_all(&[7; 4096])?;
    let begun = Instant::now();
    file.sync_data()?;
    Ok(begun.elapsed())
}

/// Removes a file when dropped.
struct Remove(PathBuf);

impl Drop for Remove {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.0);
    }
}

/// Checks whether the keys can be read, and whether they decrypt the data in the folder.
fn keys(config: &Config) -> Check {
    const NAME: &str = "keys";
    let source = KeySource::of(config);
    let fail = |figure: String, remedy: &str| Check::is(NAME, Health::Fail, figure, remedy);
    let place = match &source {
        KeySource::File(path) => path.display().to_string(),
        KeySource::Setting(_) => "the setting encryption_key".to_owned(),
    };
    let has_data = match Vault::holds_anything(&config.data_dir) {
        Ok(has_data) => has_data,
        Err(error) => return fail(error.to_string(), &advise_on_access(&config.data_dir)),
    };
    if !has_data {
        return match source.missing() {
            Ok(Some(path)) => {
                let figure =
                    format!("{} does not exist, and nothing is encrypted with it yet", path.display());
                match check_directory_of(path) {
                    Ok(()) => match access::find_obstacle(path, Need::WriteFile) {
                        Some(obstacle) => Check::is(NAME, Health::Warn, figure, obstacle),
                        None => Check::is(NAME, Health::Unknown, figure, "the first start creates it"),
                    },
                    // Only a warning, because systemd creates its state directory at the start.
                    Err(error) => Check::is(NAME, Health::Warn, figure, error.to_string()),
                }
            }
            Ok(None) | Err(_) => match source.read() {
                Ok(_) => {
                    Check::ok(NAME, format!("{place} can be read, and nothing is encrypted with it yet"))
                }
                Err(error) => fail(error.to_string(), "see docs/operate/key-rotation.md"),
            },
        };
    }

    let Ok(Some(owner)) = DataFolder::owner(&config.data_dir) else {
        let figure = format!("there is encrypted data, but no readable identity.toml to check {place} with");
        return fail(figure, "keep the key, and restore that file or repeat the interrupted command");
    };
    let ring = match KeyRing::open(source, &config.data_dir, false) {
        Ok(ring) => ring,
        Err(error) => return fail(error.to_string(), "restore the key file that the node was started with"),
    };
    let vault = Vault::new(&config.data_dir, owner, Arc::new(ring));
    match vault.check().and_then(|()| vault.status()) {
        Ok(keys) => Check::ok(NAME, format!("{place} decrypts all {} data keys", keys.len())),
        Err(error @ DataKeyError::Io { .. }) => fail(error.to_string(), &advise_on_access(&config.data_dir)),
        Err(error) => fail(error.to_string(), "restore the key file that the node was started with"),
    }
}

/// Checks the certificates in files on this machine: that of the HTTP port, and that of the node since its last start.
/// The authority's certificate is not checked, because it remains valid after its expiry.
fn certificates(config: &Config) -> Vec<Check> {
    let now = SystemClock.now();
    let mut checks = Vec::new();
    let own = fs::read_to_string(config.data_dir.join("node.pem")).ok();
    if let Some(facts) = own.and_then(|pem| CertificateFacts::of_pem(&pem).ok()) {
        let remedy = "`conclave node certs rotate`, while the node runs";
        checks.push(expiry("node certificate", facts.not_after, now, remedy));
    }
    if let Some(files) = &config.tls {
        const NAME: &str = "HTTP certificate";
        let opened = Tls::open(&files.certificate, &files.key).map_err(|error| error.to_string());
        let facts = opened
            .and_then(|tls| CertificateFacts::of_pem(&tls.certificates()).map_err(|error| error.to_string()));
        checks.push(match facts {
            Ok(facts) => expiry(
                NAME,
                facts.not_after,
                now,
                "replace the certificate and key files; no restart is needed",
            ),
            Err(error) => {
                Check::is(NAME, Health::Fail, error, "put a certificate and its key into the files")
            }
        });
    }
    checks
}

/// Checks whether the next start can use the file of breached passwords.
fn breached_passwords(path: &Path) -> Check {
    const NAME: &str = "breached passwords";
    match BreachedPasswords::open(path) {
        Ok(file) => Check::ok(NAME, format!("{} in {}", file.summary(), path.display())),
        Err(error) => {
            let remedy = "copy the file from another node beside this one, `mv` it into place, then `systemctl \
                reload conclave` (SIGHUP); or create it with `conclave passwords index`";
            Check::is(NAME, Health::Fail, error.to_string(), remedy)
        }
    }
}

/// Checks when a certificate expires.
pub(super) fn expiry(name: &'static str, until: LogTime, now: LogTime, remedy: &str) -> Check {
    let left_days = until.0.saturating_sub(now.0) / DAY_MS;
    let health = match left_days {
        0 if until <= now => Health::Fail,
        0..WARN_DAYS => Health::Warn,
        WARN_DAYS.. => Health::Ok,
    };
    Check::is(name, health, format!("{left_days} days left, until {}", rfc3339(until)), remedy)
}

/// Checks how many open files and connections a process may have.
pub(super) fn files(limit: Option<u64>, max_connections: usize, whose: &str) -> Check {
    const NAME: &str = "open files";
    let Some(limit) = limit else { return Check::ok(NAME, format!("no limit {whose}")) };
    let needs = u64::try_from(max_connections).unwrap_or(u64::MAX).saturating_add(OWN_FILES);
    let health = if limit >= needs { Health::Ok } else { Health::Warn };
    let raise = format!("allow {needs} (`ulimit -n`, LimitNOFILE= of systemd)");
    let remedy = match limit.saturating_sub(OWN_FILES) {
        0 => raise,
        left => format!("{raise}, or set max_connections to {left} at most"),
    };
    Check::is(NAME, health, format!("{limit} {whose}, {needs} needed"), remedy)
}

const WARN_FREE_BYTES: u64 = 2_000_000_000;
const FAIL_FREE_BYTES: u64 = 200_000_000;
const SYNCS: usize = 20;
const WARN_SYNC: Duration = Duration::from_millis(10);
const FAIL_SYNC: Duration = Duration::from_millis(100);
const DAY_MS: u64 = 24 * 3600 * 1000;
const WARN_DAYS: u64 = 14;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn root_may_check_the_directory_of_a_service() {
        for (mode, own, health) in [
            (0o700, 0, Health::Ok),
            (0o700, 7, Health::Ok),
            (0o700, 8, Health::Warn),
            (0o750, 0, Health::Warn),
        ] {
            assert_eq!(judge_rights((7, 7, mode), (own, own), "").health, health, "{mode:o} {own}");
        }
    }

    #[test]
    fn the_directory_of_the_image_is_open_to_the_group_of_root() {
        for (directory, own, health) in [
            ((7, 0, 0o770), (7, 7), Health::Ok),
            ((7, 0, 0o770), (8, 0), Health::Ok),
            ((7, 0, 0o770), (8, 8), Health::Warn),
            ((7, 7, 0o770), (7, 7), Health::Warn),
            ((7, 0, 0o775), (7, 7), Health::Warn),
        ] {
            assert_eq!(judge_rights(directory, own, "").health, health, "{directory:?} {own:?}");
        }
    }

    #[test]
    fn the_limits_are_where_they_are_said_to_be() {
        for (ms, health) in [(1, Health::Ok), (10, Health::Ok), (11, Health::Warn), (101, Health::Fail)] {
            let check = judge_sync("disk sync", Duration::from_millis(ms), Duration::from_secs(9));
            assert_eq!((check.health, check.remedy.is_some()), (health, health != Health::Ok), "{ms}");
        }
        for (bytes, health) in
            [(2_000_000_000, Health::Ok), (1_999_999_999, Health::Warn), (199_999_999, Health::Fail)]
        {
            assert_eq!(free("disk room", bytes, "it").health, health);
        }
        let now = LogTime(1_000_000_000_000);
        for (ms, health) in
            [(15 * DAY_MS, Health::Ok), (13 * DAY_MS, Health::Warn), (5, Health::Warn), (0, Health::Fail)]
        {
            assert_eq!(expiry("certificate", LogTime(now.0 + ms), now, "renew").health, health);
        }
        assert_eq!(files(Some(1024), 768, "here").health, Health::Ok);
        assert_eq!(files(Some(1024), 4096, "here").health, Health::Warn);
        assert_eq!(files(None, 4096, "here").health, Health::Ok);
    }

    #[test]
    fn the_disk_is_measured_and_left_as_it_was() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(measure(folder.path()).unwrap().len(), SYNCS);
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
    }

    #[test]
    fn only_a_valid_max_connections_is_advised() {
        let advise = |limit| files(Some(limit), 4096, "here").remedy.unwrap();
        assert!(!advise(OWN_FILES).contains("max_connections"));
        assert!(advise(OWN_FILES + 1).contains("max_connections to 1 "));
    }

    #[test]
    fn an_unreadable_file_of_the_node_fails_by_name() {
        for (name, fails) in [("lost+found", false), ("node.key", true), ("state/dek", true)] {
            let data = tempfile::tempdir().unwrap();
            let path = data.path().join(name);
            fs::create_dir(data.path().join("state")).unwrap();
            // Not even root can read a link to itself.
            std::os::unix::fs::symlink(&path, &path).unwrap();

            let check = rights(data.path());
            assert_eq!(
                (check.health == Health::Fail, check.figure.contains(name)),
                (fails, fails),
                "{check:?}"
            );
        }
    }
}
