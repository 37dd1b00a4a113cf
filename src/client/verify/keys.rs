//! Fetches and caches the public keys of an account.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures_util::future::BoxFuture;
use jsonwebtoken::{Algorithm, DecodingKey};
use reqwest::Method;
use serde::Deserialize;
use tokio::time::Instant;

use crate::Consistency;
use crate::call::success;
use crate::flight::Flight;
use crate::native::{Account, Jwk, Jwks};
use crate::path::Target;
use crate::proof::Proof;
use crate::transport::Raw;
use crate::{Call, Error, LONGEST, wire};

/// The signature algorithm of the tokens of `/v1`.
const ALGORITHM: &str = "EdDSA";

/// How long keys are kept.
#[derive(Clone, Copy, Debug)]
pub struct Caching {
    /// Keys are fetched again after this time, unless their answer says how long it may be cached
    /// (`Cache-Control: max-age`). Meanwhile the old keys are used. 5 minutes by default.
    pub fresh: Duration,
    /// Keys are not used after this time, even if no node answers. 24 hours by default.
    pub stale: Duration,
    /// Minimum time between two fetches, whatever `kid` the tokens contain. 10 s by default.
    pub pause: Duration,
}

impl Default for Caching {
    fn default() -> Self {
        let minute = Duration::from_mins(1);
        Self { fresh: 5 * minute, stale: 24 * 60 * minute, pause: Duration::from_secs(10) }
    }
}

/// A public key, and the only algorithm that it verifies.
pub(super) struct Key {
    pub(super) algorithm: Algorithm,
    pub(super) public: DecodingKey,
}

/// The result of looking for a key.
pub(super) enum Found {
    Key(Arc<Key>),
    /// The account has no such key.
    Unknown,
    /// The keys of the account are unknown.
    NoKeys(Error),
}

/// The fetched keys, and how long they may be cached.
pub(super) struct Fetched {
    keys: BTreeMap<String, Arc<Key>>,
    max_age: Option<Duration>,
}

/// Fetches the keys: by a call to the cluster, or by a replacement in tests.
type Fetch = Arc<dyn Fn() -> BoxFuture<'static, Result<Fetched, Error>> + Send + Sync>;

/// The keys of one account. Clones share them.
#[derive(Clone)]
pub(super) struct Keys {
    fetch: Fetch,
    caching: Caching,
    state: Arc<Mutex<State>>,
    flight: Flight<()>,
}

#[derive(Default)]
struct State {
    set: Option<Set>,
    asked_at: Option<Instant>,
    failure: Option<Error>,
}

struct Set {
    keys: BTreeMap<String, Arc<Key>>,
    fresh_until: Instant,
    usable_until: Instant,
}

impl Keys {
    /// The keys that the cluster publishes for this account.
    pub(super) fn of_account(account: &Account) -> Self {
        Self::fetched_from(account, "/v1/accounts", read)
    }

    /// The keys of the account's OIDC issuer, cached like these.
    pub(super) fn of_oidc_issuer(&self, account: &Account) -> Self {
        Self::fetched_from(account, "/oidc", read_oidc).kept(self.caching)
    }

    fn fetched_from(
        account: &Account,
        prefix: &'static str,
        read: fn(Raw) -> Result<Fetched, Error>,
    ) -> Self {
        let (client, id) = (account.client().clone(), account.id().to_owned());
        let has_asked = AtomicBool::new(false);
        Self::fetched_by(Arc::new(move || {
            let target = Target::new(prefix).name(&id).word("jwks.json");
            let mut call = Call::reading(&client, &Proof::Nobody, Method::GET, target, read);
            // A node that is cut off would otherwise serve its old keys, while another node has the current ones.
            if has_asked.swap(true, Ordering::Relaxed) {
                call = call.consistency(Consistency::Linearizable);
            }
            Box::pin(call.deadline(FETCH_DEADLINE).into_future())
        }))
    }

    pub(super) fn fetched_by(fetch: Fetch) -> Self {
        Self { fetch, caching: Caching::default(), state: Arc::default(), flight: Flight::default() }
    }

    /// Sets how long the keys are cached.
    pub(super) fn kept(self, caching: Caching) -> Self {
        let [fresh, stale, pause] =
            [caching.fresh, caching.stale, caching.pause].map(|time| time.min(LONGEST));
        Self { caching: Caching { fresh, stale, pause }, ..Self::fetched_by(self.fetch) }
    }

    /// Returns the key with this id. Waits for the cluster only if the cached keys give no answer.
    pub(super) async fn find(&self, kid: &str) -> Found {
        let joined = {
            let mut state = self.lock();
            let now = Instant::now();
            let is_due = state.asked_at.is_none_or(|at| at + self.caching.pause <= now);
            let known = state.find(kid, now);
            let is_fresh = state.set.as_ref().is_some_and(|set| now < set.fresh_until);
            let is_needed = !is_fresh || !matches!(known, Found::Key(_));
            if is_needed && is_due {
                state.asked_at = Some(now);
                let keys = self.clone();
                let joined = self.flight.join(async move { keys.renew().await });
                drop(state);
                if let Found::Key(key) = known {
                    return Found::Key(key);
                }
                joined
            } else if let Some(joined) = self.flight.under_way().filter(|_| !matches!(known, Found::Key(_))) {
                joined
            } else {
                return known;
            }
        };
        // The state below shows whether the fetch has succeeded.
        let _ = joined.await;
        self.lock().find(kid, Instant::now())
    }

    async fn renew(&self) -> Result<(), Error> {
        let fetched = (self.fetch)().await;
        let now = Instant::now();
        let mut state = self.lock();
        match fetched {
            Ok(Fetched { keys, max_age }) => {
                let fresh = max_age.unwrap_or(self.caching.fresh).min(self.caching.stale);
                state.set =
                    Some(Set { keys, fresh_until: now + fresh, usable_until: now + self.caching.stale });
                state.failure = None;
            }
            Err(error) => {
                tracing::warn!(%error, "cannot fetch the JWKS");
                state.failure = Some(error);
            }
        }
        Ok(())
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Time limit for fetching keys, with all attempts: the first token waits for it.
const FETCH_DEADLINE: Duration = Duration::from_secs(5);

impl State {
    fn find(&self, kid: &str, now: Instant) -> Found {
        match self.set.as_ref().filter(|set| now < set.usable_until) {
            Some(set) => set.keys.get(kid).map_or(Found::Unknown, |key| Found::Key(Arc::clone(key))),
            None => Found::NoKeys(self.failure.clone().unwrap_or_else(|| Error::Transport {
                reason: "the keys were not fetched yet".to_owned(),
                outcome_unknown: false,
            })),
        }
    }
}

impl Fetched {
    fn of_jwks(jwks: &Jwks, max_age: Option<Duration>) -> Self {
        let keys = jwks.keys.iter().filter_map(|jwk| Some((jwk.kid.clone(), Arc::new(decode(jwk)?))));
        Self { keys: keys.collect(), max_age }
    }
}

/// Decodes an Ed25519 key for signatures. Other kinds are ignored, because a later version of the cluster may have
/// some.
fn decode(jwk: &Jwk) -> Option<Key> {
    let is_ours = jwk.kty == "OKP"
        && jwk.crv == "Ed25519"
        && ["", ALGORITHM].contains(&jwk.alg.as_str())
        && ["", "sig"].contains(&jwk.r#use.as_str());
    let public = URL_SAFE_NO_PAD.decode(&jwk.x).ok().filter(|public| public.len() == 32 && is_ours)?;
    Some(Key { algorithm: Algorithm::EdDSA, public: DecodingKey::from_ed_der(&public) })
}

fn read(raw: Raw) -> Result<Fetched, Error> {
    let raw = success(raw)?;
    let max_age = raw.header("cache-control").and_then(max_age);
    Ok(Fetched::of_jwks(&wire::parse(&raw)?, max_age))
}

/// [`Jwk`] is released without the members of RSA and P-256 keys.
#[derive(Default, Deserialize)]
#[serde(default)]
struct OidcJwk {
    kid: String,
    alg: String,
    n: String,
    e: String,
    x: String,
    y: String,
}

#[derive(Deserialize)]
struct OidcJwks {
    keys: Vec<OidcJwk>,
}

fn decode_oidc(jwk: &OidcJwk) -> Option<Key> {
    let (algorithm, public) = match jwk.alg.as_str() {
        "RS256" => (Algorithm::RS256, DecodingKey::from_rsa_components(&jwk.n, &jwk.e)),
        "ES256" => (Algorithm::ES256, DecodingKey::from_ec_components(&jwk.x, &jwk.y)),
        _ => return None,
    };
    Some(Key { algorithm, public: public.ok()? })
}

fn read_oidc(raw: Raw) -> Result<Fetched, Error> {
    let raw = success(raw)?;
    let jwks: OidcJwks = wire::parse(&raw)?;
    let keys = jwks.keys.iter().filter_map(|jwk| Some((jwk.kid.clone(), Arc::new(decode_oidc(jwk)?))));
    Ok(Fetched { keys: keys.collect(), max_age: raw.header("cache-control").and_then(max_age) })
}

/// Reads `max-age` of `Cache-Control` (RFC 9111 section 5.2.2.1). Directives that forbid caching are ignored, because
/// the verifier needs the cached keys.
fn max_age(header: &str) -> Option<Duration> {
    let mut directives = header.split(',').map(str::trim);
    let age = directives.find_map(|directive| directive.strip_prefix("max-age="))?;
    age.parse::<u32>().ok().map(|seconds| Duration::from_secs(seconds.into()))
}

#[cfg(test)]
#[path = "keys_tests.rs"]
mod tests;
