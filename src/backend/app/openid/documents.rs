//! Clients that describe themselves: their id is the address of a document (OAuth Client ID Metadata Document).
//!
//! A node reads the document when a signed-in browser sends such an id. After that, the sealed request and the code contain
//! what is necessary, whichever node continues. Only the document contains the keys of a client that authenticates by a
//! signature: a node without it reads it when a request presents a code or token of that client, or is a signed pushed
//! request. Only the latter lets an unauthenticated caller make a node send a request.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError, RwLock};
use std::time::Duration;

use aws_lc_rs::digest;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave_cluster::state::View;
use jsonwebtoken::jwk::JwkSet;
use serde::Deserialize;
use serde_json::Value;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};

use super::clients::KnownClient;
use super::refresh_token::session_of_refresh;
use super::registration::self_made;
use super::request::OAuthError;
use crate::app::outbound::{Fetched, NamedBy, Reservation};
use crate::app::{App, Failure};
use crate::auth::jwks::keep_public;
use crate::domain::openid::client::{self, Client, ClientId, ClientKeys, ClientType};
use crate::domain::openid::prefix::Prefixes;
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::settings;
use crate::domain::session::Refresh;
use crate::domain::{AccountId, Label, Rejection};

/// Documents or key sets by account and address, for as long as they may be cached, and when each was last requested.
#[derive(Default)]
pub(super) struct Documents {
    known: RwLock<BTreeMap<DocumentKey, (CachedText, Instant)>>,
    asked: Mutex<BTreeMap<DocumentKey, Fetch>>,
    /// Notifies waiting tasks when a request to an address has ended.
    answered: Notify,
}

/// By account, so that no account uses up the share of another.
type DocumentKey = (AccountId, String);

struct CachedText {
    text: String,
    _memory: Reservation,
}

struct Fetch {
    at: Instant,
    is_answered: bool,
}

#[derive(Deserialize)]
struct Document {
    client_id: String,
    #[serde(default)]
    redirect_uris: Vec<String>,
    token_endpoint_auth_method: Option<String>,
    jwks: Option<Value>,
}

impl Document {
    /// What is wrong with the document at that address.
    fn fault(&self, address: &str) -> Option<&'static str> {
        if self.client_id != address {
            return Some("its `client_id` does not match its URL");
        }
        match self.token_endpoint_auth_method.as_deref() {
            None | Some("none") => None,
            Some("private_key_jwt") => {
                let keys = self.public_keys().and_then(|keys| JwkSet::deserialize(keys).ok());
                let has_keys = keys.is_some_and(|keys| !keys.keys.is_empty());
                (!has_keys).then_some("with `private_key_jwt` it must have public keys in `jwks`")
            }
            Some(_) => Some("its `token_endpoint_auth_method` must be `none` or `private_key_jwt`"),
        }
    }

    fn public_keys(&self) -> Option<Value> {
        self.jwks.as_ref().and_then(keep_public)
    }

    /// The keys that authenticate the client.
    fn keys(&self) -> ClientKeys {
        let signs = self.token_endpoint_auth_method.as_deref() == Some("private_key_jwt");
        match self.public_keys() {
            Some(keys) if signs => ClientKeys::Inline(keys.to_string()),
            Some(_) | None => ClientKeys::None,
        }
    }
}

const UNREADABLE: OAuthError = OAuthError(
    "temporarily_unavailable",
    "The client's metadata document, which contains its keys, cannot be fetched right now. Try again in a minute.",
);

/// The maximum number of documents that are cached, and of addresses that are requested in a minute: for one account, and for
/// all.
const MAX_OF_ACCOUNT: usize = 100;
const MOST: usize = 1_000;
const MAX_DOCUMENT_BYTES: usize = 10 * 1024;
const MAX_KEY_BYTES: usize = 64 * 1024;
/// The minimum time between two requests to an address, whatever it answers.
const ASK_AGAIN: Duration = Duration::from_mins(1);
const SHORTEST: Duration = Duration::from_mins(5);
const LONGEST: Duration = Duration::from_hours(24);
const KEPT_LONGER: Duration = Duration::from_hours(1);
/// The maximum time to wait for the response of an address.
const LONGEST_ANSWER: Duration = Duration::from_secs(5);

impl Documents {
    fn get(&self, place: &DocumentKey) -> Option<String> {
        self.kept(place, Duration::ZERO)
    }

    /// Like `get`, but includes what expired recently: an address that does not respond for a moment locks out no user.
    fn lately(&self, place: &DocumentKey) -> Option<String> {
        self.kept(place, KEPT_LONGER)
    }

    fn kept(&self, place: &DocumentKey, longer: Duration) -> Option<String> {
        let known = self.known.read().unwrap_or_else(PoisonError::into_inner);
        known
            .get(place)
            .filter(|(_, until)| Instant::now() < *until + longer)
            .map(|(cached, _)| cached.text.clone())
    }

    /// Whether an address may be requested now. If so, this counts as a request.
    fn may_ask(&self, place: &DocumentKey) -> bool {
        let mut asked = self.asked.lock().unwrap_or_else(PoisonError::into_inner);
        if is_full(&asked, place) {
            asked.retain(|_, asked| asked.at.elapsed() < ASK_AGAIN);
        }
        if is_full(&asked, place) || asked.get(place).is_some_and(|asked| asked.at.elapsed() < ASK_AGAIN) {
            return false;
        }
        asked.insert(place.clone(), Fetch { at: Instant::now(), is_answered: false });
        true
    }

    fn has_answered(&self, place: &DocumentKey) {
        if let Some(asked) = self.asked.lock().unwrap_or_else(PoisonError::into_inner).get_mut(place) {
            asked.is_answered = true;
        }
        self.answered.notify_waiters();
    }

    /// Waits for another task's request to this address, and returns what is cached then.
    async fn awaited(&self, place: &DocumentKey) -> Option<String> {
        let is_answered = || {
            let asked = self.asked.lock().unwrap_or_else(PoisonError::into_inner);
            asked.get(place).is_none_or(|asked| asked.is_answered)
        };
        let answered = async {
            loop {
                let next = self.answered.notified();
                if is_answered() {
                    break;
                }
                next.await;
            }
        };
        let _ = timeout(LONGEST_ANSWER, answered).await;
        self.lately(place)
    }

    fn keep(&self, place: DocumentKey, text: CachedText, max_age: Option<Duration>) {
        let until = Instant::now() + max_age.unwrap_or(SHORTEST).clamp(SHORTEST, LONGEST);
        let mut known = self.known.write().unwrap_or_else(PoisonError::into_inner);
        if is_full(&known, &place) {
            known.retain(|_, (_, until)| Instant::now() < *until + KEPT_LONGER);
        }
        while is_full(&known, &place) {
            // Removes an entry of the same account, unless all accounts together have too many.
            let is_own = of_account(&known, &place) >= MAX_OF_ACCOUNT;
            let candidates = known.iter().filter(|((account, _), _)| !is_own || *account == place.0);
            let first = candidates.min_by_key(|(_, (_, until))| *until).map(|(place, _)| place.clone());
            let Some(first) = first else { break };
            known.remove(&first);
        }
        known.insert(place, (text, until));
    }
}

fn of_account<V>(places: &BTreeMap<DocumentKey, V>, place: &DocumentKey) -> usize {
    places.range((place.0, String::new())..).take_while(|((account, _), _)| *account == place.0).count()
}

/// An account may exceed its share while half of the total is free for others.
fn is_full<V>(places: &BTreeMap<DocumentKey, V>, place: &DocumentKey) -> bool {
    places.len() >= MOST || (places.len() >= MOST / 2 && of_account(places, place) >= MAX_OF_ACCOUNT)
}

impl App {
    /// Whether a client id is the address of a document that this node has not read yet.
    pub fn wants_document(&self, view: &View, account: AccountId, id: &str) -> Result<bool, Failure> {
        let Some(host) = host_of(id) else { return Ok(false) };
        let is_allowed = settings::of(view, account)?.takes_documents_of(host);
        Ok(is_allowed && self.openid.documents.get(&(account, id.to_owned())).is_none())
    }

    /// Reads such a document. The error text is for the developer of the application.
    pub async fn read_document(
        &self,
        view: &View,
        account: AccountId,
        id: &str,
    ) -> Result<Result<(), String>, Failure> {
        let settings = settings::of(view, account)?;
        let is_listed = host_of(id).is_some_and(|host| {
            settings.document_hosts.iter().any(|known| known.as_str().eq_ignore_ascii_case(host))
        });
        let place = (account, id.to_owned());
        if !self.openid.documents.may_ask(&place) {
            if self.openid.documents.awaited(&place).await.is_some() {
                return Ok(Ok(()));
            }
            return Ok(Err("it was requested a moment ago, and is fetched at most once a minute".to_owned()));
        }
        let by = if is_listed { NamedBy::Administrator } else { NamedBy::Stranger };
        let read = self.read_as(&place, by).await;
        self.openid.documents.has_answered(&place);
        Ok(read)
    }

    /// Reads the document of a client, if this node has not, and if the presented code or token is valid only with a signature
    /// of the client: only the document contains the keys. A client without such a code or token cannot cause a request.
    pub async fn read_document_of(
        &self,
        view: &View,
        account: AccountId,
        id: &str,
        shown: &str,
    ) -> Result<Result<(), OAuthError>, Failure> {
        if !self.wants_document(view, account, id)? || !self.needs_signature(view, account, id, shown)? {
            return Ok(Ok(()));
        }
        self.require_document(view, account, id).await
    }

    /// Reads the document of a client that must be authenticated. A copy that expired recently is enough.
    pub(super) async fn require_document(
        &self,
        view: &View,
        account: AccountId,
        id: &str,
    ) -> Result<Result<(), OAuthError>, Failure> {
        if let Err(why) = self.read_document(view, account, id).await?
            && self.openid.documents.lately(&(account, id.to_owned())).is_none()
        {
            tracing::info!(%account, client = id, why, "cannot fetch a client metadata document");
            return Ok(Err(UNREADABLE));
        }
        Ok(Ok(()))
    }

    /// Whether the code or token was issued to that client, and the client had to sign for it.
    fn needs_signature(
        &self,
        view: &View,
        account: AccountId,
        id: &str,
        shown: &str,
    ) -> Result<bool, Failure> {
        if let Some(code) = self.open_code(view, account, shown)? {
            return Ok(stored_id(id) == Some(code.client) && code.client_type == ClientType::Confidential);
        }
        if let Some((own, session)) = session_of_refresh(view, account, shown)? {
            return Ok(stored_id(id) == Some(own.client) && session.refresh == Refresh::Fixed);
        }
        let good = self.openid_access(view, account, shown)?.filter(|good| good.claims.client_id == id);
        Ok(good.is_some_and(|good| good.live.session.refresh == Refresh::Fixed))
    }

    async fn read_as(&self, place: &DocumentKey, by: NamedBy) -> Result<(), String> {
        let (account, id) = place;
        let answer = match self.outbound.get(*account, id, by, MAX_DOCUMENT_BYTES).await {
            Ok(answer) if answer.status == 200 => answer,
            Ok(answer) => return Err(format!("it responded with {}", answer.status)),
            Err(failure) => return Err(failure.to_string()),
        };
        let cached = self.reserve_text(*account, &answer)?;
        let document = serde_json::from_str::<Document>(&cached.text);
        let document = document.map_err(|error| format!("it is not a client metadata document: {error}"))?;
        if let Some(fault) = document.fault(id) {
            return Err(fault.to_owned());
        }
        self.openid.documents.keep(place.clone(), cached, answer.max_age);
        Ok(())
    }

    fn reserve_text(&self, account: AccountId, response: &Fetched) -> Result<CachedText, String> {
        let text = String::from_utf8_lossy(&response.body).into_owned();
        let memory =
            self.outbound.memory.reserve_cached(account, text.capacity()).map_err(|why| why.to_string())?;
        Ok(CachedText { text, _memory: memory })
    }

    /// The client that a document describes. Its redirect URIs and keys are known if this node has read the document.
    pub(super) fn described_client(
        &self,
        view: &View,
        account: AccountId,
        name: &str,
    ) -> Result<Option<KnownClient>, Failure> {
        let Some(host) = host_of(name) else { return Ok(None) };
        let settings = settings::of(view, account)?;
        if !settings.takes_documents_of(host) {
            return Ok(None);
        }
        let (Some(id), Ok(label)) = (stored_id(name), Label::parse(host)) else {
            return Ok(None);
        };
        match client::enabled(view, account, &id) {
            Ok(_) => {}
            Err(Rejection::BadCredentials) => return Ok(None),
            Err(other) => return Err(other.into()),
        }
        let text = self.openid.documents.lately(&(account, name.to_owned()));
        let document = text.and_then(|text| serde_json::from_str::<Document>(&text).ok());
        let keys = document.as_ref().map_or_default(Document::keys);
        let uris = document.map_or_default(|document| document.redirect_uris);
        let schemes = &settings.redirect_schemes;
        let uris = uris.iter().filter_map(|uri| RedirectUri::parse_with(uri, schemes).ok()).collect();
        let row = self_made(id, label, uris, keys == ClientKeys::None);
        Ok(Some(KnownClient {
            name: name.to_owned(),
            row: Client { keys, ..row },
            prefixes: Prefixes::default(),
            secret: None,
            assertion: None,
            workload: None,
            allows_any_loopback_port: false,
            is_at_realm: false,
        }))
    }

    /// The key set at that address, if it need not be fetched.
    pub(super) fn cached_keys_at(
        &self,
        account: AccountId,
        client: &KnownClient,
        url: &str,
    ) -> Option<String> {
        self.key_sets_of(client).get(&(account, url.to_owned()))
    }

    fn key_sets_of(&self, client: &KnownClient) -> &Documents {
        if client.is_self_made() { &self.openid.registered_key_sets } else { &self.openid.key_sets }
    }

    /// Reads the key set of a client, but at most once a minute.
    pub(super) async fn fetch_keys_at(
        &self,
        account: AccountId,
        client: &KnownClient,
        url: &str,
    ) -> Option<String> {
        let sets = self.key_sets_of(client);
        let place = (account, url.to_owned());
        let (by, max_bytes) = if client.is_self_made() {
            (NamedBy::Stranger, MAX_DOCUMENT_BYTES)
        } else {
            (NamedBy::Administrator, MAX_KEY_BYTES)
        };

        if !sets.may_ask(&place) {
            return sets.awaited(&place).await;
        }
        let why = match self.outbound.get(account, url, by, max_bytes).await {
            Ok(answer) if answer.status == 200 => self
                .reserve_text(account, &answer)
                .map(|text| sets.keep(place.clone(), text, answer.max_age))
                .err(),
            Ok(answer) => Some(format!("it responded with {}", answer.status)),
            Err(error) => Some(error.to_string()),
        };
        if let Some(why) = why {
            tracing::warn!(url, why, "cannot fetch a client's JWKS");
        }
        sets.has_answered(&place);
        sets.lately(&place)
    }
}

/// The id, in rows, of the client with that address.
pub(super) fn stored_id(address: &str) -> Option<ClientId> {
    ClientId::of_document(&URL_SAFE_NO_PAD.encode(digest::digest(&digest::SHA256, address.as_bytes())))
}

/// The host of an address that can be a client id: `https`, with a path, and without parts that two programs read differently.
pub(super) fn host_of(id: &str) -> Option<&str> {
    let (host, path) = id.strip_prefix("https://")?.split_once('/')?;
    let is_plain = !path.is_empty() && !id.contains('?') && id.len() <= 500 && RedirectUri::parse(id).is_ok();
    let host = host.split(':').next()?;
    is_plain.then_some(host)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::auth::jws;
    use crate::domain::openid::key::Algorithm;

    #[test]
    fn an_address_is_a_client_id_if_nobody_can_misread_it() {
        assert_eq!(host_of("https://app.example.com/client.json"), Some("app.example.com"));
        assert_eq!(host_of("https://app.example.com:8443/client.json"), Some("app.example.com"));
        for id in [
            "https://app.example.com",
            "https://app.example.com/",
            "http://app.example.com/c",
            "https://a@app.example.com/c",
            "https://app.example.com/c#x",
            "https://app.example.com/c?x",
            "https://app.example.com/../c",
            "orders",
        ] {
            assert_eq!(host_of(id), None, "{id}");
        }
    }

    #[test]
    fn a_document_says_how_its_client_proves_who_it_is() {
        const ADDRESS: &str = "https://app.example.com/client.json";
        let pair = jws::generate(Algorithm::Es256).unwrap();
        let keys = json!({"keys": [jws::jwk("a", Algorithm::Es256, &pair.public).unwrap()]});
        let none = Value::Null;
        for (method, jwks, has_keys) in [
            (&none, &none, Some(false)),
            (&json!("none"), &keys, Some(false)),
            (&json!("private_key_jwt"), &keys, Some(true)),
            (&json!("private_key_jwt"), &none, None),
            (&json!("private_key_jwt"), &json!({"keys": []}), None),
            (&json!("private_key_jwt"), &json!({"keys": ["a"]}), None),
            (&json!("private_key_jwt"), &json!({"keys": [{"kty": "oct", "k": "c2VjcmV0"}]}), None),
            (&json!("client_secret_basic"), &keys, None),
        ] {
            let text = json!({"client_id": ADDRESS, "token_endpoint_auth_method": method, "jwks": jwks});
            let document: Document = serde_json::from_value(text).unwrap();
            let said = document.fault(ADDRESS).is_none().then(|| document.keys() != ClientKeys::None);
            assert_eq!(said, has_keys, "{method} {jwks}");
            assert!(document.fault("https://app.example.com/other.json").is_some());
        }
    }

    #[tokio::test]
    async fn an_account_that_reads_many_documents_takes_no_other_one_its_own() {
        let documents = Documents::default();
        let of = |account, number: usize| (account, format!("https://app{number}.example/client"));
        let (busy, quiet) = (AccountId::DEFAULT, AccountId::CLUSTER);
        let memory = crate::app::outbound::ResponseMemory::default();
        let cached = |text: &str| CachedText { text: text.to_owned(), _memory: memory.open(busy) };
        documents.keep(of(quiet, 0), cached("quiet"), None);
        for number in 0..=MOST / 2 {
            assert_eq!(documents.may_ask(&of(busy, number)), number < MOST / 2);
            documents.keep(of(busy, number), cached("busy"), None);
        }
        assert_eq!(documents.get(&of(quiet, 0)).as_deref(), Some("quiet"));
        assert!(documents.may_ask(&of(quiet, 1)));
        assert_eq!(documents.get(&of(busy, 0)), None, "the oldest of its own has left");
        assert_eq!(documents.get(&of(busy, MOST / 2)).as_deref(), Some("busy"));
    }
}
