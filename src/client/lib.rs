//! A client for Conclave: the crate `conclave-client`. The server's crate exports it as `conclave::client`, behind the
//! feature `client`.
//!
//! It knows only the HTTP API, and shares only [`secret`] and [`clock`] with the server. One [`Client`] holds the
//! connections to all nodes of a cluster; its clones share them. It does these things automatically:
//!
//! - **Failover.** A call begins with the node that answered last. If that node fails, or cannot answer now (429, 502, 503,
//!   504, with its `Retry-After`), the call goes on to the next one, after random pauses that grow, until its deadline. A
//!   node that fails several times in a row is not asked for a while. Replies with 4xx do not count as failures.
//! - **Retries.** Every write of the native API has an idempotency key. So if a reply is lost, the write is repeated, on any
//!   node, and is not done twice.
//! - **Consistency.** Every reply names its revision. A read can ask for data that is at least as new ([`Consistency`]), and a
//!   write can require that nothing has changed since ([`Call::if_match`]).
//! - **Renewal.** A [`Session`] renews its access token, once for all callers that share it.
//!
//! [`native`] is the whole native API. [`katamari`] and [`rodmena`] have the methods of those two systems. [`verify`]
//! validates access tokens offline. [`workflow`] checks periodically who can run a workflow.
//!
//! ```no_run
//! use std::time::Duration;
//!
//! use conclave_client::native::{NewRole, NewUser, Question};
//! use conclave_client::{Client, Consistency, Error, Session};
//!
//! # async fn run() -> Result<(), Error> {
//! let client = Client::new(["http://127.0.0.1:8080", "http://127.0.0.1:8081", "http://127.0.0.1:8082"])?;
//! let tokens = client.sign_in_as_root("admin@example.com", "SecurePass123").await?;
//! let account = Session::new(&client, tokens.value).account();
//!
//! account.roles().create(&NewRole::named("developer").permission("orders:read")).await?;
//! let made = account.users().create(&NewUser::named("dev", "DevPass456").role("developer")).await?;
//! println!("made {} at revision {}", made.id, made.revision);
//!
//! let may = account
//!     .checks()
//!     .one(&Question::of_user("dev", "orders:read"))
//!     .consistency(Consistency::Bounded(Duration::from_millis(200)))
//!     .await?;
//! assert!(may.allowed);
//!
//! match account.roles().create(&NewRole::named("developer")).await {
//!     Err(Error::Refused(refusal)) if refusal.code == "role_exists" => {}
//!     other => drop(other?),
//! }
//! # Ok(())
//! # }
//! ```

#![warn(clippy::missing_errors_doc, clippy::must_use_candidate)]

mod breaker;
mod builder;
mod call;
mod error;
mod failover;
mod flight;
pub mod katamari;
mod multipart;
pub mod native;
mod nodes;
mod path;
mod pools;
mod proof;
pub mod rodmena;
mod session;
mod transport;
pub mod verify;
mod wire;
pub mod workflow;

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

pub use builder::Builder;
pub use call::{Answer, Call, Consistency, Read, Write};
pub use conclave_base::{clock, secret};
pub use error::{Error, Refusal};
pub use session::Session;

use failover::{Limits, Repeat};
use nodes::Nodes;
use pools::Pools;
use transport::{Outgoing, Raw};

/// Upper limit for all durations: longer ones are reduced to it, so that a sum of a time and a duration cannot
/// overflow.
const LONGEST: Duration = Duration::from_hours(24 * 365 * 10);

/// The connections to a cluster, and the state of its nodes. Clones share both.
#[derive(Clone)]
pub struct Client {
    pools: Arc<Pools>,
    bases: Arc<[String]>,
    nodes: Arc<Nodes>,
    deadline: Duration,
    attempt: Duration,
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").field("nodes", &self.bases).finish_non_exhaustive()
    }
}

impl Client {
    /// Creates a client with default settings for these nodes, each as `http://host:port` or `https://host:port`. Name
    /// all nodes: the client never asks other ones.
    ///
    /// # Errors
    /// As [`Builder::build`].
    pub fn new(nodes: impl IntoIterator<Item = impl Into<String>>) -> Result<Self, Error> {
        Self::builder(nodes).build()
    }

    /// As [`Client::new`], with other settings.
    pub fn builder(nodes: impl IntoIterator<Item = impl Into<String>>) -> Builder {
        Builder::new(nodes)
    }

    /// The URL of the node that the next call begins with. After a successful call, that is the node which responded.
    #[must_use]
    pub fn current_node(&self) -> &str {
        self.bases.get(self.nodes.current()).map_or_default(String::as_str)
    }

    /// The URLs of all nodes.
    #[must_use]
    pub fn node_urls(&self) -> &[String] {
        &self.bases
    }

    fn deadline(&self) -> Duration {
        self.deadline
    }

    /// Asks the nodes in turn until one answers.
    async fn ask(&self, request: Outgoing, repeat: Repeat, deadline: Instant) -> Result<Raw, Error> {
        let limits = Limits { deadline, attempt: self.attempt };
        let attempt = |node: usize, limit: Duration| {
            let base = self.bases.get(node).map_or_default(String::as_str);
            request.send(&self.pools, base, limit)
        };
        failover::ask(&self.nodes, limits, repeat, attempt).await
    }

    /// The same for a streamed answer, see [`Outgoing::open`].
    async fn open(
        &self,
        request: Outgoing,
        deadline: Instant,
    ) -> Result<(Raw, Option<reqwest::Response>), Error> {
        let limits = Limits { deadline, attempt: self.attempt };
        let opened = Mutex::new(None);
        let (request, going) = (&request, &opened);
        let attempt = |node: usize, limit: Duration| {
            let base = self.bases.get(node).map_or_default(String::as_str);
            async move {
                let (raw, response) = request.open(&self.pools, base, limit).await?;
                *going.lock().unwrap_or_else(PoisonError::into_inner) = response;
                Ok(raw)
            }
        };
        let raw = failover::ask(&self.nodes, limits, Repeat::Safe, attempt).await?;
        Ok((raw, opened.into_inner().unwrap_or_else(PoisonError::into_inner)))
    }
}
