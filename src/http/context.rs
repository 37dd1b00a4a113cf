//! The data of a request that is known before a handler runs.

use std::cell::Cell;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use siphasher::sip128::SipHasher24;
use tokio::time::Instant;
use uuid::Uuid;
use warp::Filter;
use warp::http::HeaderMap;
use warp::http::header::HeaderName;

use super::stream::Upload;
use crate::config::IpRange;

/// Stored in the extensions of each request; handlers read it with [`context`].
#[derive(Clone, Debug)]
pub struct Context {
    /// Identifies the request in logs, problems and the header `X-Request-Id`. It is the caller's id if that is valid,
    /// so callers can repeat it: never use it as a key.
    pub request_id: Arc<str>,
    /// The peer address of the connection. Not from a header, because a caller can forge headers.
    pub peer: SocketAddr,
    /// The address that the request comes from: the peer, or the caller's address as a trusted proxy reports it.
    pub source: IpAddr,
    /// The same for access policies: `None` if it is a proxy's.
    pub address: Option<IpAddr>,
    /// This node's setting. Tenants must not see the ranges.
    pub trusted_proxies: Arc<[IpRange]>,
    /// When the caller is told that the outcome is unknown. Work for the request should end before.
    pub deadline: Instant,
    /// Whether the connection is under TLS.
    pub secure: bool,
    /// The body, if the route reads it in parts.
    pub upload: Option<Upload>,
}

/// The name of the header that carries [`Context::request_id`] both ways.
pub const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// The context of the request. Without our server, as in a test of a filter, there is none, and the request is
/// rejected.
pub fn context() -> impl Filter<Extract = (Context,), Error = warp::Rejection> + Copy {
    warp::ext::get::<Context>()
}

/// The caller's id if it is 1 to 64 of `A-Z a-z 0-9 . _ -`, else 128 unique bits in hexadecimal.
pub fn request_id(headers: &HeaderMap) -> Arc<str> {
    let sane = |id: &&str| {
        (1..=64).contains(&id.len())
            && id.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'_' | b'-'))
    };
    match headers.get(&REQUEST_ID).and_then(|value| value.to_str().ok()).filter(sane) {
        Some(id) => id.into(),
        None => own_id(),
    }
}

/// The keyed hash of a counter of this thread. It is unique and reveals as little as random bits, which would cost more
/// than the rest of a short request.
fn own_id() -> Arc<str> {
    thread_local!(static NEXT: Cell<(u64, SipHasher24)> = {
        let mut key = [0; 16];
        // Without randomness ids may repeat. That is harmless, because they only identify lines in the log.
        let _ = aws_lc_rs::rand::fill(&mut key);
        Cell::new((0, SipHasher24::new_with_key(&key)))
    });
    let (number, hash) = NEXT.get();
    NEXT.set((number.wrapping_add(1), hash));
    let id = Uuid::from_u128(hash.hash(&number.to_le_bytes()).as_u128());
    Arc::from(&*id.simple().encode_lower(&mut Uuid::encode_buffer()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_sane_ids_are_taken_over() {
        let id = |value: &str| {
            let mut headers = HeaderMap::new();
            headers.insert(REQUEST_ID, value.as_bytes().try_into().unwrap());
            request_id(&headers)
        };
        assert_eq!(&*id("abc-DEF_1.2"), "abc-DEF_1.2");
        for bad in ["", "a b", "a\"b", "é", &"x".repeat(65)] {
            assert_eq!(id(bad).len(), 32, "{bad}");
        }
        assert_ne!(request_id(&HeaderMap::new()), request_id(&HeaderMap::new()));
    }
}
