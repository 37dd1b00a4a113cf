//! Reads files of a running node again on SIGHUP, and warns before the HTTP certificate expires.

use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::pki::CertificateFacts;
use conclave_cluster::{Clock, LogTime, SystemClock};
use tokio::time::{Instant, MissedTickBehavior, interval};

use super::figures::Sources;
use crate::clock::rfc3339;
use crate::http::tls::Tls;

/// Reads the HTTP certificate, the breached passwords and the key file again, and logs the results.
pub(super) async fn files(sources: &Sources) {
    if let Some(tls) = sources.tls.clone() {
        match tokio::task::spawn_blocking(move || tls.reload()).await {
            Ok(Ok(())) => tracing::info!("SIGHUP: reloaded the TLS certificate"),
            Ok(Err(error)) => {
                tracing::error!(%error, "SIGHUP: the new TLS certificate is invalid; the previous one stays in use");
            }
            Err(_) => tracing::error!("SIGHUP: reading the TLS certificate panicked"),
        }
    }
    if let Some(file) = sources.app.settings().breached_passwords.clone() {
        match tokio::task::spawn_blocking(move || file.reload()).await {
            Ok(Ok(summary)) => tracing::info!(%summary, "SIGHUP: reloaded the breached passwords"),
            Ok(Err(error)) => {
                tracing::error!(%error, "SIGHUP: the new breached password file is invalid; the previous one \
                    stays in use");
            }
            Err(_) => tracing::error!("SIGHUP: reading the breached passwords panicked"),
        }
    }
    match sources.app.reload_keys(Instant::now() + RELOAD_TIMEOUT).await {
        Ok(done) => {
            let keys: Vec<String> = done.report.keys.iter().map(ToString::to_string).collect();
            tracing::info!(
                keys = keys.join(" "),
                data_keys = done.data_keys,
                secrets = done.secrets,
                "SIGHUP: reloaded the key file, and re-encrypted everything with its first key"
            );
        }
        Err(error) => {
            tracing::error!(%error, "SIGHUP: the new key file cannot be used; the previous keys stay in use");
        }
    }
}

/// Logs once a day if the HTTP certificate expires soon, has expired or is not valid yet.
pub(super) async fn remind(tls: Option<Arc<Tls>>) {
    let Some(tls) = tls else { return };
    let mut days = interval(DAY);
    days.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        days.tick().await;
        let Ok(facts) = CertificateFacts::of_pem(&tls.certificates()) else { continue };
        let until = rfc3339(facts.not_after);
        match state_of(&facts, SystemClock.now()) {
            State::Good => {}
            State::Early => {
                let from = rfc3339(facts.not_before);
                tracing::error!(from, "clients reject the certificate of the HTTP port: it is not valid yet");
            }
            State::Ends => {
                tracing::warn!(until, "the certificate of the HTTP port expires soon: replace its files");
            }
            State::Ended => {
                tracing::error!(until, "clients reject the certificate of the HTTP port: it has expired");
            }
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Good,
    Early,
    Ends,
    Ended,
}

fn state_of(facts: &CertificateFacts, now: LogTime) -> State {
    let (begins, ends) = (facts.not_before.0, facts.not_after.0);
    // Short-lived certificates are renewed late in their life, so the warning comes later too.
    let notice = NOTICE_MS.min(ends.saturating_sub(begins) / 4);
    match now.0 {
        now if now < begins => State::Early,
        now if now >= ends => State::Ended,
        now if now >= ends - notice => State::Ends,
        _ => State::Good,
    }
}

const DAY: Duration = Duration::from_hours(24);
const NOTICE_MS: u64 = 7 * 24 * 3600 * 1000;
/// Timeout for reading the key file again, which includes encrypting all secrets again.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(30);

#[cfg(test)]
mod tests {
    use std::fs;

    use rcgen::{CertificateParams, KeyPair, date_time_ymd};
    use tokio::time::timeout;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_certificate_that_has_ended_is_in_the_log() {
        let folder = tempfile::tempdir().unwrap();
        let [certificate, key, log] = ["http.pem", "http.key", "log"].map(|name| folder.path().join(name));
        let pair = KeyPair::generate().unwrap();
        let mut parameters = CertificateParams::new(vec!["iam.example.com".to_owned()]).unwrap();
        parameters.not_after = date_time_ymd(2020, 1, 1);
        fs::write(&certificate, parameters.self_signed(&pair).unwrap().pem()).unwrap();
        fs::write(&key, pair.serialize_pem()).unwrap();
        let tls = Tls::open(&certificate, &key).unwrap();
        let lines = tracing_subscriber::fmt().with_writer(fs::File::create(&log).unwrap()).finish();
        let _lines = tracing::subscriber::set_default(lines);
        assert!(timeout(Duration::from_secs(1), remind(Some(Arc::new(tls)))).await.is_err(), "it goes on");
        let said = fs::read_to_string(&log).unwrap();
        assert!(said.contains("it has expired") && said.contains("2020-01-01"), "{said}");
    }

    #[test]
    fn an_end_is_said_a_week_before_or_in_the_last_quarter() {
        const DAY: u64 = 24 * 3600 * 1000;
        let state = |lifetime: u64, day: u64| {
            let (not_before, not_after) = (LogTime(100 * DAY), LogTime((100 + lifetime) * DAY));
            let facts =
                CertificateFacts { serial: String::new(), not_before, not_after, key_fingerprint: [0; 32] };
            state_of(&facts, LogTime(day * DAY))
        };
        for (lifetime, day, expected) in [
            (90, 99, State::Early),
            (90, 100, State::Good),
            (90, 182, State::Good),
            (90, 183, State::Ends),
            (90, 190, State::Ended),
            (8, 105, State::Good),
            (8, 106, State::Ends),
        ] {
            assert_eq!(state(lifetime, day), expected, "{lifetime} {day}");
        }
    }
}
