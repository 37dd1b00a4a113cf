//! Fetches and keeps the keys of the issuers that federated credentials name.
//!
//! Each source of keys has its own cache, lock and slots, so an issuer that is down delays only the clients that trust it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hyper::Uri;
use hyper::header::ACCEPT;
use serde_json::Value;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout, timeout_at};

use super::Fault;
use super::cache::{Cached, Freshness};
use super::keys::KeySet;
use super::upstream::Document;
use crate::app::App;
use crate::app::openid::jose;
use crate::app::outbound::{NamedBy, NotFetched, OutboundRequest, is_valid_url};
use crate::domain::AccountId;
use crate::domain::openid::federated::{IssuerKeys, Trust};

/// The memory of this node for all issuers, each with the time of its last use.
#[derive(Default)]
pub(super) struct Issuers(Mutex<BTreeMap<Source, (Arc<Remote>, Instant)>>);

/// It has the account, because `outbound_allow` may give only some accounts access to a host.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Source {
    account: AccountId,
    issuer: String,
    /// `None` for discovery.
    jwks_uri: Option<String>,
}

struct Remote {
    keys: Cached<KeySet>,
    slots: Semaphore,
}

/// The most requests that wait for one source, so that they cannot use up those of the account.
const SLOTS: usize = 64;
const MAX_REMEMBERED: usize = 1_000;
/// For discovery and keys together. It is shorter than a request, so that the cache learns of a timeout and serves its old keys.
const FETCH_TIMEOUT: Duration = Duration::from_secs(3);
/// Kubernetes serves its keys only with the second type.
const MEDIA_TYPES: &str = "application/json, application/jwk-set+json";
const MAX_URL_BYTES: usize = 1_024;

impl App {
    /// Whether a key of the credential's issuer has signed the token.
    pub(in crate::app) async fn verify_workload_signature(
        &self,
        account: AccountId,
        trust: &Trust,
        token: &str,
        deadline: Instant,
    ) -> Result<bool, Fault> {
        let jwks_uri = match &trust.keys {
            IssuerKeys::Inline(jwks) => {
                let keys = KeySet::parse(&serde_json::from_str(jwks).unwrap_or_default())?;
                return Ok(keys.has_signed(token));
            }
            IssuerKeys::At(url) => Some(url.as_str().to_owned()),
            IssuerKeys::Discovery => None,
        };
        let source = Source { account, issuer: trust.issuer.as_str().to_owned(), jwks_uri };
        let remote = self.federation.issuers.find_or_add(&source);

        // The issuer may have rotated its keys.
        for freshness in [Freshness::Usual, Freshness::Outdated] {
            if self.load_issuer_keys(&source, &remote, freshness, deadline).await?.has_signed(token) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn load_issuer_keys(
        &self,
        source: &Source,
        remote: &Remote,
        freshness: Freshness,
        deadline: Instant,
    ) -> Result<Arc<KeySet>, Fault> {
        if let Some(known) = remote.keys.peek(freshness) {
            return known;
        }
        let Ok(_slot) = remote.slots.try_acquire() else {
            return Err(Fault::new(format!(
                "The issuer is slow: {SLOTS} requests are already waiting for it."
            )));
        };

        let too_slow = || Fault::new("The issuer did not respond in time.");
        let fetch = async {
            let fetched = timeout(FETCH_TIMEOUT, Box::pin(self.fetch_issuer_keys(source))).await;
            fetched.unwrap_or_else(|_| Err(too_slow()))
        };
        timeout_at(deadline, remote.keys.get(freshness, fetch)).await.unwrap_or_else(|_| Err(too_slow()))
    }

    /// Repeats the discovery each time, because keys may move.
    async fn fetch_issuer_keys(&self, source: &Source) -> Result<(KeySet, Option<Duration>), Fault> {
        let url = if let Some(url) = &source.jwks_uri {
            url.clone()
        } else {
            let url = format!("{}/.well-known/openid-configuration", source.issuer.trim_end_matches('/'));
            let document = self.fetch_from_issuer(source, "The discovery document", &url).await?;
            read_jwks_uri(&document.json, &source.issuer)?
        };

        let document = self.fetch_from_issuer(source, "The key set", &url).await?;
        Ok((KeySet::parse_cached(&document.json, &self.outbound.memory, source.account)?, document.max_age))
    }

    /// `what` names the document at the beginning of an error.
    async fn fetch_from_issuer(&self, source: &Source, what: &str, url: &str) -> Result<Document, Fault> {
        let named_by = source.named_by(url);
        let request = OutboundRequest {
            named_by,
            headers: vec![(ACCEPT, MEDIA_TYPES.to_owned())],
            ..OutboundRequest::get(source.account, url)
        };
        let fetched = self.outbound.request(request).await.map_err(|error| match error {
            NotFetched::NotPublic { host, .. } if named_by == NamedBy::Stranger => Fault::new(format!(
                "{what} is on the internal host {host}, which is not the issuer's host. Set `jwks_uri` or `jwks`."
            )),
            NotFetched::NotPublic { .. }
            | NotFetched::BadUrl(_)
            | NotFetched::Failed(_)
            | NotFetched::TooSlow(_) => Fault::new(format!("{what} could not be read: {error}.")),
        })?;

        if fetched.status != 200 {
            return Err(Fault::new(format!("{what} responded with status {}.", fetched.status)));
        }
        let json =
            jose::parse_json(&fetched.body).ok_or_else(|| Fault::new(format!("{what} is not JSON.")))?;
        Ok(Document { json, max_age: fetched.max_age })
    }
}

impl Issuers {
    fn find_or_add(&self, source: &Source) -> Arc<Remote> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((remote, used_at)) = all.get_mut(source) {
            *used_at = Instant::now();
            return Arc::clone(remote);
        }

        if all.len() >= MAX_REMEMBERED
            && let Some(oldest) =
                all.iter().min_by_key(|(_, (_, used_at))| *used_at).map(|(key, _)| key.clone())
        {
            all.remove(&oldest);
        }
        let remote = Arc::new(Remote { keys: Cached::default(), slots: Semaphore::new(SLOTS) });
        all.insert(source.clone(), (Arc::clone(&remote), Instant::now()));
        remote
    }
}

impl Source {
    /// A host that only the discovery document names is the issuer's choice.
    fn named_by(&self, url: &str) -> NamedBy {
        let host = |url: &str| Some(url.parse::<Uri>().ok()?.host()?.to_ascii_lowercase());
        if self.jwks_uri.is_some() || host(&self.issuer) == host(url) {
            NamedBy::Administrator
        } else {
            NamedBy::Stranger
        }
    }
}

/// Such an issuer signs no users in, so its discovery document may have no endpoints.
fn read_jwks_uri(document: &Value, issuer: &str) -> Result<String, Fault> {
    let text = |name: &str| document.get(name).and_then(Value::as_str);
    let found = text("issuer").ok_or_else(|| Fault::new("The discovery document has no `issuer`."))?;
    if found != issuer {
        return Err(Fault::other_issuer(found, issuer));
    }

    let url = text("jwks_uri").filter(|url| url.len() <= MAX_URL_BYTES && is_valid_url(url));
    url.map(str::to_owned).ok_or_else(|| Fault::new("The discovery document has no https URL in `jwks_uri`."))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const ISSUER: &str = "https://issuer.example";

    #[test]
    fn discovery_requires_only_the_exact_issuer_and_its_keys() {
        let read =
            |issuer: &str, url: &str| read_jwks_uri(&json!({"issuer": issuer, "jwks_uri": url}), ISSUER);

        assert_eq!(read(ISSUER, "https://keys.example/jwks").unwrap(), "https://keys.example/jwks");
        assert!(read("https://issuer.example/", "https://keys.example/jwks").is_err());
        assert!(read(ISSUER, "http://keys.example/jwks").is_err());
        assert!(read_jwks_uri(&json!({"issuer": ISSUER}), ISSUER).is_err());
    }

    #[test]
    fn only_hosts_that_an_administrator_entered_may_be_internal() {
        let url = "https://keys.example/jwks";
        let discovered = Source { account: AccountId::DEFAULT, issuer: ISSUER.to_owned(), jwks_uri: None };
        let entered = Source { jwks_uri: Some(url.to_owned()), ..discovered.clone() };

        assert_eq!(discovered.named_by("https://ISSUER.example:6443/jwks"), NamedBy::Administrator);
        assert_eq!(discovered.named_by(url), NamedBy::Stranger);
        assert_eq!(entered.named_by(url), NamedBy::Administrator);
    }

    #[test]
    fn a_mismatch_names_both_issuers() {
        let document = json!({"issuer": format!("other\n{}", "a".repeat(9_000))});
        let detail = read_jwks_uri(&document, ISSUER).unwrap_err().detail;

        assert!(detail.contains(r"other\na") && detail.contains(ISSUER) && detail.len() < 400, "{detail}");
    }
}
