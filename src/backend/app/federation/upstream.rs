//! Sends requests to one provider, and keeps what this node knows about it.
//!
//! Each provider has a fixed number of slots. When a slow provider has filled them, further sign-ins with it fail at once, so
//! it cannot use up the connections of the node. An account has a limit too, because its administrator may run 100 providers.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::{Method, Uri};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

use super::Fault;
use super::cache::Cached;
use super::discovery::Metadata;
use super::health::Recorded;
use super::issuer::Issuers;
use super::keys::KeySet;
use crate::app::App;
use crate::app::openid::jose;
use crate::app::outbound::{Fetched, NamedBy, NotFetched, OutboundRequest, Reservation};
use crate::app::slots::Slots;
use crate::domain::federation::{OAuth, Provider};
use crate::domain::{AccountId, ProviderUid};

/// The memory of this node for all providers, and for the issuers of workloads.
#[derive(Default)]
pub(in crate::app) struct Memory {
    /// Each with the time of its last use.
    remotes: Mutex<BTreeMap<Key, (Arc<Remote>, Instant)>>,
    slots: Slots<ACCOUNT_SLOTS>,
    pub(super) issuers: Issuers,
}

type Key = (AccountId, ProviderUid);

/// The memory for one provider. Its issuer never changes, so nothing here has to be invalidated.
pub(super) struct Remote {
    pub(super) metadata: Cached<Metadata>,
    pub(super) keys: Cached<KeySet>,
    slots: Semaphore,
    pub(super) recorded: Mutex<Recorded>,
}

/// A provider during one request.
pub(super) struct Upstream<'u> {
    pub(super) app: &'u App,
    pub(super) account: AccountId,
    pub(super) provider: &'u Provider,
    pub(super) oauth: &'u OAuth,
    pub(super) remote: Arc<Remote>,
    pub(super) deadline: Instant,
    /// Tokens and claims are kept until the request ends.
    parsed: Mutex<Vec<Reservation>>,
}

/// A successful response.
pub(super) struct Document {
    pub(super) json: Value,
    pub(super) max_age: Option<Duration>,
}

const ENTRA_PREFIX: &str = "AADSTS";
const MAX_ENTRA_CODES: usize = 5;
const SLOTS: usize = 64;
const ACCOUNT_SLOTS: usize = 3 * SLOTS;
const MAX_REMEMBERED: usize = 1_000;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);
/// The part of a request's time that is left for the log and for the page.
const RESERVE: Duration = Duration::from_secs(2);

impl Memory {
    pub(super) fn of(&self, key: Key) -> Arc<Remote> {
        let mut all = self.remotes.lock().unwrap_or_else(PoisonError::into_inner);
        if all.len() >= MAX_REMEMBERED
            && !all.contains_key(&key)
            && let Some(oldest) = all.iter().min_by_key(|(_, (_, used_at))| *used_at).map(|(key, _)| *key)
        {
            all.remove(&oldest);
        }
        let (remote, used_at) = all.entry(key).or_insert_with(|| (Arc::new(Remote::new()), Instant::now()));
        *used_at = Instant::now();
        Arc::clone(remote)
    }
}

impl Remote {
    fn new() -> Self {
        let (metadata, keys) = (Cached::default(), Cached::default());
        Self { metadata, keys, slots: Semaphore::new(SLOTS), recorded: Mutex::default() }
    }
}

impl<'u> Upstream<'u> {
    pub(super) fn new(
        app: &'u App,
        account: AccountId,
        provider: &'u Provider,
        oauth: &'u OAuth,
        deadline: Instant,
    ) -> Self {
        let reserve = RESERVE.min(deadline.saturating_duration_since(Instant::now()) / 4);
        let remote = app.federation.of((account, provider.uid));
        Self { app, account, provider, oauth, remote, deadline: deadline - reserve, parsed: Mutex::default() }
    }

    /// Runs all requests of one step in a slot, until the deadline.
    pub(super) async fn in_slot<T>(&self, step: impl Future<Output = Result<T, Fault>>) -> Result<T, Fault> {
        let Ok(_slot) = self.remote.slots.try_acquire() else {
            return Err(Fault::new(format!(
                "The provider is slow: {SLOTS} sign-ins are already waiting for it."
            )));
        };
        if let Some(organization) = self.provider.id.organization() {
            let Some(_slots) = self.app.organization_slots.take(self.account, organization) else {
                return Err(Fault::new("The provider is slow: too many sign-ins are already waiting."));
            };
            return self.until_deadline(step).await;
        }

        let Some(_of_account) = self.app.federation.slots.take(self.account) else {
            return Err(Fault::new(format!(
                "The account's providers are slow: {ACCOUNT_SLOTS} sign-ins are already waiting for them."
            )));
        };
        self.until_deadline(step).await
    }

    /// The account whose share of the node's memory holds the responses. Organizations have one of their own.
    pub(super) fn payer(&self) -> AccountId {
        if self.provider.id.organization().is_some() { AccountId::CLUSTER } else { self.account }
    }

    async fn until_deadline<T>(&self, step: impl Future<Output = Result<T, Fault>>) -> Result<T, Fault> {
        let done = timeout_at(self.deadline, step).await;
        done.unwrap_or_else(|_| Err(Fault::new("The provider did not respond in time.")))
    }

    /// Reads JSON. `what` names the endpoint at the beginning of an error.
    pub(super) async fn get(&self, what: &str, url: &str, token: Option<&str>) -> Result<Document, Fault> {
        let headers = token.map(|token| (AUTHORIZATION, format!("Bearer {token}"))).into_iter().collect();
        self.send(what, OutboundRequest { headers, ..OutboundRequest::get(self.account, url) }).await
    }

    /// Posts a form, and reads JSON.
    pub(super) async fn post(
        &self,
        what: &str,
        url: &str,
        form: &[(&str, &str)],
        authorization: Option<String>,
    ) -> Result<Document, Fault> {
        let mut headers = vec![(CONTENT_TYPE, "application/x-www-form-urlencoded".to_owned())];
        headers.extend(authorization.map(|value| (AUTHORIZATION, value)));
        let (method, body) = (Method::POST, encode(form).into());
        self.send(what, OutboundRequest { method, headers, body, ..OutboundRequest::get(self.account, url) })
            .await
    }

    /// The status of a `GET` without credentials.
    pub(super) async fn status_of(&self, what: &str, url: &str) -> Result<u16, Fault> {
        Ok(self.fetch(what, OutboundRequest::get(self.account, url)).await?.status)
    }

    /// Counts the header and the claims of a JWT, which Base64 hides in a response.
    pub(super) fn reserve_for_token(&self, token: &str) -> Result<(), Fault> {
        for part in token.split('.').take(2) {
            let mut memory = self.app.outbound.memory.open(self.payer());
            let resized = memory.resize_for_json(&URL_SAFE_NO_PAD.decode(part).unwrap_or_default());
            resized.map_err(|why| Fault::new(format!("The ID token could not be read: {why}.")))?;
            self.keep(memory);
        }
        Ok(())
    }

    fn keep(&self, memory: Reservation) {
        self.parsed.lock().unwrap_or_else(PoisonError::into_inner).push(memory);
    }

    async fn fetch(&self, what: &str, request: OutboundRequest<'_>) -> Result<Fetched, Fault> {
        let named_by = self.named_by(request.url);
        let fetched = self.app.outbound.request(OutboundRequest {
            account: self.payer(),
            named_by,
            timeout: REQUEST_TIMEOUT,
            ..request
        });
        fetched.await.map_err(|error| match error {
            NotFetched::NotPublic { host, .. } if named_by == NamedBy::Stranger => {
                Fault::new(format!("{what} is on the internal host {host}, which is not the issuer's host."))
            }
            NotFetched::NotPublic { .. }
            | NotFetched::BadUrl(_)
            | NotFetched::Failed(_)
            | NotFetched::TooSlow(_) => Fault::new(format!("{what} could not be read: {error}.")),
        })
    }

    /// Errors quote only the status and the error codes: the rest of a response may echo a secret.
    async fn send(&self, what: &str, request: OutboundRequest<'_>) -> Result<Document, Fault> {
        let fetched = self.fetch(what, request).await?;
        let status = fetched.status;
        let json = jose::parse_json(&fetched.body);
        let is_unauthorized = matches!(status, 401 | 403);

        // GitHub reports errors with status 200.
        if let Some(json) = &json
            && let Some(code) = json.get("error").and_then(Value::as_str)
        {
            let numbers = json.get("error_codes").and_then(Value::as_array).into_iter().flatten();
            let error = describe_error(code, numbers.filter_map(|number| number.as_u64()?.try_into().ok()));
            return Err(Fault {
                detail: format!("{what} responded with status {status} and the error {error}."),
                is_used_code: matches!(code, "invalid_grant" | "bad_verification_code"),
                is_unauthorized,
            });
        }
        if status != 200 {
            return Err(Fault {
                is_unauthorized,
                ..Fault::new(format!("{what} responded with status {status}."))
            });
        }

        let json = json.ok_or_else(|| Fault::new(format!("{what} did not respond with JSON.")))?;
        self.keep(fetched.memory);
        Ok(Document { json, max_age: fetched.max_age })
    }

    /// An administrator has entered only the issuer and the API URL. Other hosts are the provider's choice.
    fn named_by(&self, url: &str) -> NamedBy {
        if self.provider.id.organization().is_some() {
            return NamedBy::Organization;
        }

        let host = |url: &str| Some(url.parse::<Uri>().ok()?.host()?.to_ascii_lowercase());
        let mut entered = [Some(self.issuer()), self.api_url()].into_iter().flatten();
        if entered.any(|entered| host(entered) == host(url)) {
            NamedBy::Administrator
        } else {
            NamedBy::Stranger
        }
    }

    /// Without a final slash.
    pub(super) fn issuer(&self) -> &'u str {
        self.oauth.issuer.as_str().trim_end_matches('/')
    }

    pub(super) fn api_url(&self) -> Option<&'u str> {
        self.oauth.api_url.as_ref().map(|url| url.as_str().trim_end_matches('/'))
    }
}

/// An OAuth error code from the provider or from a browser, if it looks like one, with Entra ID's numbers for its causes.
/// Administrators read it.
pub(super) fn describe_error(text: &str, entra_codes: impl IntoIterator<Item = u32>) -> String {
    let is_code =
        (1..=64).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_');
    let code = if is_code { text } else { "unknown" };

    let causes: Vec<_> = entra_codes
        .into_iter()
        .take(MAX_ENTRA_CODES)
        .map(|number| format!("{ENTRA_PREFIX}{number}"))
        .collect();
    if causes.is_empty() { format!("`{code}`") } else { format!("`{code}` ({})", causes.join(", ")) }
}

/// The number with which Entra ID begins an `error_description`. The rest may name the user.
pub fn find_entra_code(description: &str) -> Option<u32> {
    description.strip_prefix(ENTRA_PREFIX)?.split(':').next()?.parse().ok()
}

/// A form or a query.
pub(super) fn encode(pairs: &[(&str, &str)]) -> String {
    let pairs: Vec<String> = pairs.iter().map(|(name, value)| format!("{name}={}", escape(value))).collect();
    pairs.join("&")
}

pub(super) fn escape(text: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, RESERVED).to_string()
}
