//! Sends one request to one node, and reads the answer.

use std::error::Error as StdError;
use std::io;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use reqwest::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue, IF_MATCH};
use reqwest::{Method, StatusCode};
use tokio::time::timeout;

use crate::pools::Pools;
use crate::secret::Secret;

/// The maximum length of an answer in bytes: a page of 200 of the largest objects is far shorter.
const MAX_ANSWER_BYTES: usize = 16 * 1024 * 1024;

pub(super) const CONSISTENCY: HeaderName = HeaderName::from_static("conclave-consistency");
pub(super) const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// The answer of a node.
#[derive(Clone, Debug)]
pub(super) struct Raw {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
}

impl Raw {
    /// Returns a header if it exists and is text.
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }
}

/// The node gave no answer.
#[derive(Clone, Debug)]
pub(super) struct Lost {
    /// The reason, without the address, which may contain names.
    pub(super) reason: String,
    /// Whether the node may have received the request.
    pub(super) may_have_acted: bool,
    /// Whether the node would fail in the same way again, as with a certificate that is not trusted.
    pub(super) is_permanent: bool,
}

/// A request that can be sent to any node.
#[derive(Clone)]
pub(super) struct Outgoing {
    pub(super) method: Method,
    /// Path and query.
    pub(super) target: String,
    pub(super) headers: HeaderMap,
    pub(super) body: Option<Bytes>,
    /// Replaces the time limit of an attempt, for the transfer of a file.
    pub(super) time_limit: Option<Duration>,
}

impl Outgoing {
    /// A request without a body.
    pub(super) fn new(method: Method, target: String) -> Self {
        let headers = HeaderMap::from_iter([(ACCEPT, HeaderValue::from_static("application/json"))]);
        Self { method, target, headers, body: None, time_limit: None }
    }

    /// Adds a token or key as `Authorization`, marked as sensitive so that it is not printed.
    pub(super) fn bearing(mut self, token: &Secret<String>) -> Result<Self, &'static str> {
        let text = zeroize::Zeroizing::new(format!("Bearer {}", token.expose()));
        let mut value = HeaderValue::from_str(&text).map_err(|_| "the token is malformed")?;
        value.set_sensitive(true);
        self.headers.insert(AUTHORIZATION, value);
        Ok(self)
    }

    /// Sets a JSON body.
    pub(super) fn json(mut self, body: Bytes) -> Self {
        self.headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        self.body = Some(body);
        self
    }

    /// Requires that the resource is still at this revision.
    pub(super) fn if_match(mut self, revision: u64) -> Self {
        if let Ok(tag) = HeaderValue::from_str(&format!("\"{revision}\"")) {
            self.headers.insert(IF_MATCH, tag);
        }
        self
    }

    /// Sends the request to the node at `base`.
    pub(super) async fn send(&self, pools: &Pools, base: &str, limit: Duration) -> Result<Raw, Lost> {
        let http = pools.of(base)?;
        let exchange = async {
            let response = self.request(http, base).send().await?;
            let (status, headers) = (response.status(), response.headers().clone());
            Ok((status, headers, read(response).await?))
        };
        match timeout(self.time_limit.unwrap_or(limit), exchange).await {
            Ok(Ok((status, headers, Some(body)))) => Ok(Raw { status, headers, body }),
            Ok(Ok((_, _, None))) => Err(lost("the response is too long")),
            Ok(Err(error)) => Err(of_reqwest(error)),
            Err(_) => Err(lost("the node did not respond in time")),
        }
    }

    /// As [`Outgoing::send`], for a streamed answer: returns the response for reading, and reads only the body of an error.
    pub(super) async fn open(
        &self,
        pools: &Pools,
        base: &str,
        limit: Duration,
    ) -> Result<(Raw, Option<reqwest::Response>), Lost> {
        let http = pools.of(base)?;
        let exchange = async {
            let response = self.request(http, base).send().await?;
            let (status, headers) = (response.status(), response.headers().clone());
            if status.is_success() {
                return Ok((Raw { status, headers, body: Bytes::new() }, Some(response)));
            }
            let body = read(response).await?.unwrap_or_default();
            Ok((Raw { status, headers, body }, None))
        };
        match timeout(limit, exchange).await {
            Ok(answer) => answer.map_err(of_reqwest),
            Err(_) => Err(lost("the node did not respond in time")),
        }
    }

    fn request(&self, http: &reqwest::Client, base: &str) -> reqwest::RequestBuilder {
        let url = format!("{base}{}", self.target);
        let request = http.request(self.method.clone(), url).headers(self.headers.clone());
        match &self.body {
            Some(body) => request.body(body.clone()),
            None => request,
        }
    }
}

/// Reads the body; `None` if it is too long.
async fn read(mut response: reqwest::Response) -> Result<Option<Bytes>, reqwest::Error> {
    let mut body = BytesMut::new();
    while let Some(chunk) = response.chunk().await? {
        if body.len() + chunk.len() > MAX_ANSWER_BYTES {
            return Ok(None);
        }
        body.extend_from_slice(&chunk);
    }
    Ok(Some(body.freeze()))
}

fn lost(reason: &str) -> Lost {
    Lost { reason: reason.to_owned(), may_have_acted: true, is_permanent: false }
}

/// Without a connection, nothing was sent. After any other error, the node may have received the request.
pub(super) fn of_reqwest(error: reqwest::Error) -> Lost {
    let error = error.without_url();
    let causes = || std::iter::successors(error.source(), |&cause| cause.source());
    let reason = causes().fold(error.to_string(), |reason, cause| format!("{reason}: {cause}"));
    Lost {
        reason,
        may_have_acted: !(error.is_connect() || error.is_builder()),
        is_permanent: error.is_builder() || (error.is_connect() && causes().any(is_tls_error)),
    }
}

/// rustls reports a failed handshake as invalid data, which the connector wraps in another I/O error.
fn is_tls_error(error: &(dyn StdError + 'static)) -> bool {
    error.downcast_ref::<io::Error>().is_some_and(|error| {
        error.kind() == io::ErrorKind::InvalidData || error.get_ref().is_some_and(|inner| is_tls_error(inner))
    })
}
