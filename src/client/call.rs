//! One call: builds the request, sends it, and reads the answer.

use std::fmt;
use std::future::IntoFuture;
use std::marker::PhantomData;
use std::ops::Deref;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use reqwest::Method;
use reqwest::header::{CONTENT_TYPE, HeaderValue};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;
use uuid::Uuid;

use super::failover::Repeat;
use super::path::Target;
use super::proof::Proof;
use super::transport::{CONSISTENCY, IDEMPOTENCY_KEY, Outgoing, Raw};
use super::{Client, Error, LONGEST, Refusal, wire};

/// The required consistency of a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Consistency {
    /// Includes everything that any node acknowledged before the request. The default.
    #[default]
    Linearizable,
    /// May be this old, at most one second; the node answers without asking others.
    Bounded(Duration),
    /// Includes everything up to this revision, for example that of an earlier answer.
    AtLeast(u64),
    /// The state at exactly this revision, as far back as the history is kept.
    AsOf(u64),
}

impl fmt::Display for Consistency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Linearizable => f.write_str("linearizable"),
            Self::Bounded(age) => write!(f, "bounded={}", age.as_millis()),
            Self::AtLeast(revision) => write!(f, "at-least={revision}"),
            Self::AsOf(revision) => write!(f, "as-of={revision}"),
        }
    }
}

/// The result of a call, and its revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Answer<T> {
    /// The result.
    pub value: T,
    /// The revision of the whole state that the answer is from.
    pub revision: u64,
    /// The revision of the last change of the resource, for [`Call::if_match`]. `None` if the answer is not a resource.
    pub tag: Option<u64>,
}

impl<T> Deref for Answer<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

/// A call that changes nothing.
#[derive(Clone, Copy, Debug)]
pub struct Read;

/// A call that may change something.
#[derive(Clone, Copy, Debug)]
pub struct Write;

/// A call to the cluster. `.await` sends it, to further nodes if the first one fails.
#[must_use = "a call is sent when it is awaited"]
pub struct Call<T, K> {
    client: Client,
    proof: Proof,
    request: Result<Outgoing, &'static str>,
    repeat: Repeat,
    deadline: Option<Duration>,
    allows_if_match: bool,
    read: fn(Raw) -> Result<T, Error>,
    kind: PhantomData<K>,
}

impl<T, K> fmt::Debug for Call<T, K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let request = self.request.as_ref();
        let method = request.map_or("invalid", |request| request.method.as_str());
        f.debug_struct("Call").field("method", &method).finish_non_exhaustive()
    }
}

impl<T, K> Call<T, K> {
    /// The time limit of the call with all its attempts.
    pub fn deadline(mut self, deadline: Duration) -> Self {
        self.deadline = Some(deadline.min(LONGEST));
        self
    }

    /// Sets a JSON body.
    pub(super) fn json(mut self, body: &impl Serialize) -> Self {
        self.request = self.request.and_then(|request| Ok(request.json(wire::body(body)?)));
        self
    }

    /// Sets a body of another type.
    pub(super) fn body(mut self, content_type: &str, body: Bytes) -> Self {
        self.request = self.request.map(|request| Outgoing { body: Some(body), ..request });
        self.header(CONTENT_TYPE, content_type, "the content type is malformed")
    }

    /// Lets an attempt take this long, also beyond the deadline. The deadline still ends the retries, so that a cluster
    /// which is down is noticed as quickly as by other calls.
    pub(super) fn slow(mut self, time_limit: Duration) -> Self {
        self.request = self.request.map(|request| Outgoing { time_limit: Some(time_limit), ..request });
        self
    }

    fn new(
        client: &Client,
        proof: &Proof,
        method: Method,
        target: Target,
        read: fn(Raw) -> Result<T, Error>,
    ) -> Self {
        let request = target.finish().map(|target| Outgoing::new(method, target));
        let (client, proof) = (client.clone(), proof.clone());
        Self {
            client,
            proof,
            request,
            repeat: Repeat::Safe,
            deadline: None,
            allows_if_match: true,
            read,
            kind: PhantomData,
        }
    }

    fn header(mut self, name: reqwest::header::HeaderName, value: &str, wrong: &'static str) -> Self {
        self.request = self.request.and_then(|mut request| {
            request.headers.insert(name, HeaderValue::from_bytes(value.as_bytes()).map_err(|_| wrong)?);
            Ok(request)
        });
        self
    }

    async fn send(self) -> Result<T, Error> {
        let until = Instant::now() + self.deadline.unwrap_or(self.client.deadline());
        let invalid = |wrong: &str| Error::Invalid(wrong.to_owned());
        let request = self.request.map_err(invalid)?;
        let Some(token) = self.proof.token(until).await? else {
            return (self.read)(self.client.ask(request, self.repeat, until).await?);
        };
        let signed = request.clone().bearing(&token).map_err(invalid)?;
        let answer = self.client.ask(signed, self.repeat, until).await?;
        // A request with a refused token changed nothing, so it can be repeated with another token.
        if is_token_refused(&answer)
            && let Some(token) = self.proof.token_after(&token, until).await
        {
            let signed = request.bearing(&token).map_err(invalid)?;
            return (self.read)(self.client.ask(signed, self.repeat, until).await?);
        }
        (self.read)(answer)
    }
}

/// Sends a `GET` whose response is read in parts.
pub(super) async fn stream(
    client: &Client,
    proof: &Proof,
    target: Target,
) -> Result<reqwest::Response, Error> {
    let invalid = |wrong: &str| Error::Invalid(wrong.to_owned());
    let until = Instant::now() + client.deadline();
    let request = Outgoing::new(Method::GET, target.finish().map_err(invalid)?);
    let Some(token) = proof.token(until).await? else {
        return opened(client.open(request, until).await?);
    };
    let signed = request.clone().bearing(&token).map_err(invalid)?;
    let answer = client.open(signed, until).await?;
    if is_token_refused(&answer.0)
        && let Some(token) = proof.token_after(&token, until).await
    {
        let signed = request.bearing(&token).map_err(invalid)?;
        return opened(client.open(signed, until).await?);
    }
    opened(answer)
}

fn opened((raw, response): (Raw, Option<reqwest::Response>)) -> Result<reqwest::Response, Error> {
    let status = success(raw)?.status.as_u16();
    response.ok_or_else(|| Error::BadAnswer { status, reason: "the response is not a stream".to_owned() })
}

/// Whether the call may succeed with another token.
pub(super) fn is_token_refused(raw: &Raw) -> bool {
    raw.status == reqwest::StatusCode::UNAUTHORIZED && Refusal::read(raw).code == "invalid_token"
}

impl<T> Call<T, Read> {
    /// Creates a call that changes nothing, whatever its method is.
    pub(super) fn reading(
        client: &Client,
        proof: &Proof,
        method: Method,
        target: Target,
        read: fn(Raw) -> Result<T, Error>,
    ) -> Self {
        Self::new(client, proof, method, target, read)
    }

    /// Sets the consistency; the default is [`Consistency::Linearizable`]. Without one, checks and introspection may use
    /// a read lease.
    pub fn consistency(self, consistency: Consistency) -> Self {
        self.header(CONSISTENCY, &consistency.to_string(), "no consistency")
    }
}

impl<T> Call<T, Write> {
    /// Creates a call that may change something. It gets an idempotency key, so that it takes effect once even if it is
    /// sent several times.
    pub(super) fn writing(
        client: &Client,
        proof: &Proof,
        method: Method,
        target: Target,
        read: fn(Raw) -> Result<T, Error>,
    ) -> Self {
        Self::new(client, proof, method, target, read).idempotency_key(new_key())
    }

    /// For APIs that ignore idempotency keys, so that a repeated call would take effect twice.
    pub(super) fn only_if_not_done(mut self) -> Self {
        self.repeat = Repeat::OnlyIfNotDone;
        self
    }

    /// For a route that would ignore `If-Match`, and make the change anyway.
    pub(super) fn without_if_match(mut self) -> Self {
        self.allows_if_match = false;
        self
    }

    /// Sets the idempotency key instead of the random one: for a caller that may repeat the call after a restart. 1 to
    /// 255 visible ASCII characters. The cluster stores a key for a while, per caller and route.
    pub fn idempotency_key(self, key: impl AsRef<str>) -> Self {
        self.header(
            IDEMPOTENCY_KEY,
            key.as_ref(),
            "an idempotency key must have 1 to 255 visible ASCII characters",
        )
    }

    /// Makes the change only if the last change of the resource was at this revision: the [`Answer::tag`] of an earlier
    /// read. Otherwise the call is refused with `precondition_failed`, and nothing is changed.
    pub fn if_match(mut self, tag: u64) -> Self {
        self.request = if self.allows_if_match {
            self.request.map(|request| request.if_match(tag))
        } else {
            Err("this call does not support If-Match")
        };
        self
    }
}

impl<T: Send + 'static, K: Send + 'static> IntoFuture for Call<T, K> {
    type Output = Result<T, Error>;
    type IntoFuture = BoxFuture<'static, Self::Output>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(self.send())
    }
}

/// Generates a random idempotency key.
#[expect(clippy::disallowed_methods, reason = "it names a request of a client, not a thing of the cluster")]
pub(super) fn new_key() -> String {
    Uuid::new_v4().to_string()
}

/// Reads an answer with a body and a revision.
pub(super) fn answer<T: DeserializeOwned>(raw: Raw) -> Result<Answer<T>, Error> {
    let raw = success(raw)?;
    stamped(&raw, wire::parse(&raw)?)
}

/// Reads an answer without a revision.
pub(super) fn unstamped<T: DeserializeOwned>(raw: Raw) -> Result<T, Error> {
    wire::parse(&success(raw)?)
}

/// Reads an answer without a useful body.
pub(super) fn nothing(raw: Raw) -> Result<Answer<()>, Error> {
    let raw = success(raw)?;
    stamped(&raw, ())
}

/// Converts an answer that is not a success into an error.
pub(super) fn success(raw: Raw) -> Result<Raw, Error> {
    if raw.status.is_success() {
        return Ok(raw);
    }
    let refusal = Box::new(Refusal::read(&raw));
    if raw.status.is_client_error() {
        Err(Error::Refused(refusal))
    } else if raw.status.is_server_error() {
        Err(Error::Fault(refusal))
    } else {
        let reason = "it is neither a success nor a refusal".to_owned();
        Err(Error::BadAnswer { status: raw.status.as_u16(), reason })
    }
}

fn stamped<T>(raw: &Raw, value: T) -> Result<Answer<T>, Error> {
    let revision = raw.header("conclave-revision").and_then(|text| text.parse().ok());
    let reason = "it does not say at which revision it holds".to_owned();
    let revision = revision.ok_or_else(|| Error::BadAnswer { status: raw.status.as_u16(), reason })?;
    Ok(Answer { value, revision, tag: tag_of(raw) })
}

pub(super) fn tag_of(raw: &Raw) -> Option<u64> {
    // A proxy that compresses answers turns the tag into a weak one.
    raw.header("etag")?.trim_start_matches("W/").trim_matches('"').parse().ok()
}
