//! Signs token status lists, and refers to them in access tokens.
//!
//! A node computes a list only on request, and at most once in `MAX_AGE`, however many verifiers poll it. It does so
//! after a linearizable read, and concurrent requests wait for that result.
//!
//! A computation costs a look-up for each session in the list. A list is public, and indexes are consecutive, so two
//! tokens reveal how many sessions began between them.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use conclave_cluster::state::View;
use serde_json::json;
use tokio::sync::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::Instant;

use super::cache::Cache;
use super::{App, Failure, Request};
use crate::auth::claims::{Status, StatusReference};
use crate::domain::session::Session;
use crate::domain::status_list::{self, Issuer, StatusEntry, StatusListCommand, Statuses};
use crate::domain::{AccountId, Action, Lifetime, Rejection, SessionId, StatusListId, account, openid};
use crate::replica::Consistency;

/// What the URI of a list names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ListName {
    pub account: AccountId,
    pub issuer: Issuer,
    pub id: StatusListId,
}

/// A Status List Token.
#[derive(Clone, Debug)]
pub struct SignedList {
    pub jwt: Bytes,
    pub revision: u64,
    /// It shows all revocations that were acknowledged before this moment.
    read_at: Instant,
}

/// The last version of each list. Its lock is held while the next one is computed.
pub(super) type SignedLists = Cache<ListName, Mutex<Option<SignedList>>, 10_000>;

/// How long before a request the rows of its response may have been read.
const MAX_AGE: Duration = Duration::from_millis(200);
/// How long verifiers can use a list while they cannot reach the cluster.
const VALIDITY: Lifetime = Lifetime::from_secs(60);
const TTL_SECONDS: u64 = 1;
const TYP: &str = "statuslist+jwt";

impl App {
    /// The signed list; `None` if it does not exist, which means that none of its tokens is valid.
    ///
    /// # Errors
    /// Without a quorum: an outdated list must not get a new expiry.
    pub async fn status_list(
        self: &Arc<Self>,
        name: ListName,
        deadline: Instant,
    ) -> Result<Option<SignedList>, Failure> {
        let requested_at = Instant::now();
        // Invented names must not evict real lists.
        if self.status_lists.get(name).is_none()
            && !name.exists(&self.view(Consistency::Linearizable, deadline).await?)?
        {
            return Ok(None);
        }
        let slot = self.status_lists.get(name).unwrap_or_else(|| {
            let slot = Arc::default();
            self.status_lists.insert(name, Arc::clone(&slot));
            slot
        });
        let mut last = slot.lock_owned().await;
        if let Some(list) = last.as_ref().filter(|list| requested_at <= list.read_at + MAX_AGE) {
            return Ok(Some(list.clone()));
        }
        let (app, read_at) = (Arc::clone(self), Instant::now());
        let view = self.view(Consistency::Linearizable, deadline).await?;
        if !name.exists(&view)? {
            return Ok(None);
        }
        // The task holds the lock, so that a client cannot start further computations by disconnecting.
        let signing = spawn_blocking(move || {
            let jwt = app.sign_status_list(&view, name)?;
            *last = jwt.map(|jwt| SignedList { jwt: jwt.into(), revision: view.revision(), read_at });
            Ok(last.clone())
        });
        signing.await.map_err(|_| Failure::Internal("the computation of a status list panicked"))?
    }

    /// Before a refresh: gives the session an index if it lacks one. Returns rows that have it.
    pub(super) async fn ensure_status_entry(
        &self,
        view: &View,
        account: AccountId,
        session: &Session,
        request: &Request,
    ) -> Result<View, Failure> {
        if !status_list::lacks_entry(view, account, session)? {
            return Ok(view.clone());
        }
        let action = Action::StatusList(StatusListCommand::Assign { session: session.id });
        let request = Request::once(request.deadline, request.origin.clone());
        Ok(self.execute_as_system_for(account, action, &request).await?.view)
    }

    /// `None` if the cluster is no OpenID Provider any more.
    fn sign_status_list(&self, view: &View, name: ListName) -> Result<Option<String>, Failure> {
        let (account, now) = (name.account, self.now(view));
        let issuer = match name.issuer {
            Issuer::Native => Some(self.issuer(account)),
            Issuer::OpenId => self.openid_issuer(view, account)?,
        };
        let Some(issuer) = issuer else { return Ok(None) };
        let bits = Statuses::of(view, account, name.id, now)?.compressed();
        let bits = bits.ok_or(Failure::Internal("a status list could not be compressed"))?;
        let date = self.ahead(view).date(now);
        let claims = json!({
            "iss": issuer, "sub": name.uri(view)?,
            "iat": date.seconds(), "exp": date.plus(VALIDITY).seconds(), "ttl": TTL_SECONDS,
            "status_list": {"bits": 1, "lst": URL_SAFE_NO_PAD.encode(bits)},
        });
        Ok(Some(match name.issuer {
            Issuer::Native => {
                let keys = self.key_set(view, account, now)?;
                let signed = keys.signing(now, now.plus(VALIDITY))?.sign_as(TYP, &claims);
                signed.map_err(|_| Failure::Internal("a token could not be signed"))?.expose().clone()
            }
            Issuer::OpenId => self.sign_with_es256(view, account, TYP, &claims)?,
        }))
    }
}

impl ListName {
    fn exists(self, view: &View) -> Result<bool, Rejection> {
        let list = status_list::find(view, self.account, self.id)?;
        Ok(list.is_some_and(|list| list.series.issuer == self.issuer)
            && account::find(view, self.account)?.is_some_and(|account| account.value.is_open()))
    }

    /// Only the path if the cluster has no URL: that of this node would differ from the `sub` that other nodes sign.
    fn uri(self, view: &View) -> Result<String, Rejection> {
        let base = openid::base(view)?.map_or_default(|base| base.address.to_string());
        let prefix = match self.issuer {
            Issuer::Native => "v1/accounts",
            Issuer::OpenId => "oidc",
        };
        Ok(format!("{base}/{prefix}/{}/status-lists/{}", self.account, self.id.uuid().simple()))
    }
}

/// The claim `status` of a session's access tokens, if the session has an index.
pub(super) fn claim_of(
    view: &View,
    account: AccountId,
    issuer: Issuer,
    session: SessionId,
) -> Result<Option<Status>, Rejection> {
    status_list::entry_of(view, account, session)?
        .map(|entry| claim(view, account, issuer, entry))
        .transpose()
}

/// The claim that refers to an entry.
pub(super) fn claim(
    view: &View,
    account: AccountId,
    issuer: Issuer,
    entry: StatusEntry,
) -> Result<Status, Rejection> {
    let uri = ListName { account, issuer, id: entry.list }.uri(view)?;
    Ok(Status { status_list: StatusReference { idx: entry.index, uri } })
}
