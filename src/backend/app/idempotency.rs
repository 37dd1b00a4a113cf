//! Identifies a request for the log, so that a retry is executed only once.
//!
//! # Why ids and secrets follow from the key
//! A retry with the same `Idempotency-Key` may reach another node. Its command must be the same to the byte, and its response
//! must contain the same API key, which is not stored in clear. So the ids and secrets of such a request are derived from the
//! cluster's mint key and the name of the request. The caller and the body are parts of that name: another caller or another
//! body gets other secrets.

use std::net::IpAddr;

use conclave_cluster::RequestId;
use sha2::{Digest, Sha256};
use tokio::time::Instant;

use super::admit::Left;
use crate::auth::mint::RequestName;
use crate::clock::{Clock as _, LogTime, SystemClock};
use crate::domain::Origin;
use crate::domain::hosted::HostedPage;

/// One request of one caller.
#[derive(Clone, Debug)]
pub struct Request {
    /// The node responds by this time, whatever the result is.
    pub deadline: Instant,
    pub origin: Origin,
    /// The address of the client as access policies see it; `None` if it is unknown.
    pub address: Option<IpAddr>,
    source: Option<IpAddr>,
    left: Left,
    named: Option<Named>,
    new: New,
    page: Option<Box<HostedPage>>,
}

#[derive(Clone, Debug)]
struct Named {
    account: String,
    principal: String,
    key: String,
    route: String,
    body: [u8; 32],
    // The caller and the body, for the mint.
    drawn_for: String,
}

/// The id of a request without an idempotency key: a UUID of version 7 (RFC 9562). It begins with the time, so the ids that a
/// node remembers last are next to each other in the database, and the node writes them faster than scattered ones.
#[derive(Clone, Debug)]
struct New {
    at: LogTime,
    random: [u8; 10],
    fingerprint: u64,
}

/// How the log recognises a retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Proposed {
    pub id: RequestId,
    /// A fingerprint of the body. With 0, only nodes can send the request again: the log remembers it for minutes, other
    /// requests for a day.
    pub fingerprint: u64,
}

impl Request {
    /// A request without an idempotency key: each call creates a new one.
    pub fn once(deadline: Instant, origin: Origin) -> Self {
        let mut random = [0; 10];
        // Without randomness, the mint fails right after this, with an error.
        let _ = aws_lc_rs::rand::fill(&mut random);
        let new = New { at: SystemClock.now(), random, fingerprint: 0 };
        Self {
            deadline,
            origin,
            address: None,
            source: None,
            left: Left::default(),
            named: None,
            new,
            page: None,
        }
    }

    /// Marks a request that this node may send again for hours: the log remembers it for a day.
    #[must_use]
    pub(super) fn lasting(mut self) -> Self {
        self.new.fingerprint = 1;
        self
    }

    /// Counts the request against the limits of that source. `left` receives the remaining allowance.
    #[must_use]
    pub fn counted(mut self, source: IpAddr, left: Left) -> Self {
        self.source = Some(source);
        self.left = left;
        self
    }

    /// Sets the address that goes to `apply` with each command of the request.
    #[must_use]
    pub fn sent_from(mut self, address: Option<IpAddr>) -> Self {
        self.address = address;
        self
    }

    /// Marks a request of a hosted page: its commands keep the page's language and application.
    #[must_use]
    pub fn on_page(mut self, page: HostedPage) -> Self {
        self.page = Some(Box::new(page));
        self
    }

    pub(super) fn page(&self) -> Option<&HostedPage> {
        self.page.as_deref()
    }

    /// The source whose limits count this request; `None` for the node's own requests.
    pub(super) const fn source(&self) -> Option<IpAddr> {
        self.source
    }

    pub(super) const fn left(&self) -> &Left {
        &self.left
    }

    /// Gives the request the client's idempotency key. `account` and `principal` identify the caller (`principal` is "" without
    /// authentication), and `route` the operation: two callers never share a key. `said` is all other data that identifies the
    /// request: the body, and the values in the path.
    #[must_use]
    pub fn keyed(mut self, account: &str, principal: &str, key: &str, route: &str, said: &[u8]) -> Self {
        let body: [u8; 32] = Sha256::digest(said).into();
        self.named = Some(Named {
            account: account.to_owned(),
            principal: principal.to_owned(),
            key: key.to_owned(),
            route: route.to_owned(),
            body,
            drawn_for: format!("{principal} {body:x?}"),
        });
        self
    }

    /// The next step of the same request: another command with an id of its own.
    #[must_use]
    pub fn step(&self, step: u32) -> Self {
        let mut next = self.clone();
        match &mut next.named {
            Some(named) => named.route = format!("{}#{step}", named.route),
            None => {
                next.new.random =
                    first(&Sha256::digest([&self.new.random[..], &step.to_be_bytes()].concat()));
            }
        }
        next
    }

    /// Like [`Request::step`], but another body makes another command, even with the same key. Wrong guesses at a secret are
    /// recorded this way: otherwise only the first of many guesses with one key would be counted.
    #[must_use]
    pub fn attempt(&self, step: u32) -> Self {
        let mut next = self.step(step);
        if let Some(named) = &mut next.named {
            named.route = format!("{} {:x?}", named.route, named.body);
        }
        next
    }

    /// The name from which the mint derives ids and secrets, for a request with an idempotency key.
    pub(crate) fn name(&self) -> Option<RequestName<'_>> {
        self.named.as_ref().map(|named| RequestName {
            account: &named.account,
            principal: &named.drawn_for,
            key: &named.key,
            route: &named.route,
        })
    }

    /// The id and fingerprint by which the log recognises the request.
    pub(crate) fn proposed(&self) -> Proposed {
        match &self.named {
            None => Proposed { id: self.new.id(), fingerprint: self.new.fingerprint },
            Some(named) => {
                let mut hash = Sha256::new();
                for part in [&named.account, &named.principal, &named.key, &named.route] {
                    hash.update((part.len() as u64).to_be_bytes());
                    hash.update(part);
                }
                let fingerprint = named.body.iter().take(8).fold(0, |sum, byte| sum << 8 | u64::from(*byte));
                Proposed { id: RequestId(first(&hash.finalize())), fingerprint }
            }
        }
    }
}

impl New {
    fn id(&self) -> RequestId {
        RequestId(uuid::Builder::from_unix_timestamp_millis(self.at.0, &self.random).into_uuid().into_bytes())
    }
}

/// The first bytes of a hash.
pub(super) fn first<const BYTES: usize>(hash: &[u8]) -> [u8; BYTES] {
    let mut bytes = [0; BYTES];
    for (to, from) in bytes.iter_mut().zip(hash) {
        *to = *from;
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_new_requests_begin_with_their_time_and_differ() {
        let name = |request: &Request| request.proposed().id.0;
        let mut request = Request::once(Instant::now(), Origin::default());
        request.new.at = LogTime(0x0102_0304_0506);
        let mut names = vec![name(&request), name(&request.step(1)), name(&request.step(2))];
        names.push(name(&request.step(1).step(1)));
        assert!(names.iter().all(|name| name.starts_with(&[1, 2, 3, 4, 5, 6])), "{names:?}");
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), 4);
    }
}
