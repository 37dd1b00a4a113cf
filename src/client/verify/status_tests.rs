//! Status lists from a replacement of the cluster, while the test controls the time.

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::{Value, json};
use tokio::time::sleep;

use super::tests::{FixedClock, NOW, claims, header, setup, sign};
use super::*;

const URI: &str = "https://id.example.com/v1/accounts/123456789012/status-lists/ab";
/// The example of the specification, and its bits.
const EXAMPLE: (&str, [u8; 16]) = ("eNrbuRgAAhcBXQ", [1, 0, 0, 1, 1, 1, 0, 1, 1, 1, 0, 0, 0, 1, 0, 1]);
/// Longer than the pause between two polls.
const POLL: Duration = Duration::from_millis(510);

struct Rig {
    verifier: Verifier,
    private: Secret<Vec<u8>>,
    response: Arc<Mutex<Result<Option<String>, Error>>>,
    fetches: Arc<AtomicUsize>,
}

impl Rig {
    fn new() -> Self {
        let (verifier, private) = setup();
        let response = Arc::new(Mutex::new(Ok(Some(sign(&private, &list_header(), &list())))));
        let fetches = Arc::new(AtomicUsize::new(0));
        let (next, count) = (Arc::clone(&response), Arc::clone(&fetches));
        let lists = StatusLists::fetched_by(Arc::new(move |_| {
            count.fetch_add(1, Ordering::Relaxed);
            Box::pin(std::future::ready(next.lock().unwrap().clone()))
        }));
        Self { verifier: Verifier { lists, ..verifier }, private, response, fetches }
    }

    async fn verify(&self, idx: usize) -> Result<Claims, TokenError> {
        let mut claims = claims();
        claims["status"] = json!({"status_list": {"uri": URI, "idx": idx}});
        self.verifier.verify(&sign(&self.private, &header(), &claims)).await
    }

    fn respond(&self, response: Result<Option<String>, Error>) {
        *self.response.lock().unwrap() = response;
    }
}

fn list_header() -> Value {
    json!({"alg": "EdDSA", "typ": "statuslist+jwt", "kid": "k1"})
}

fn list() -> Value {
    json!({"iss": claims()["iss"], "sub": URI, "exp": NOW + 60, "status_list": {"bits": 1, "lst": EXAMPLE.0}})
}

#[tokio::test(start_paused = true)]
async fn one_request_serves_all_tokens_until_the_next_poll() {
    let rig = Rig::new();
    for (idx, bit) in EXAMPLE.1.into_iter().enumerate() {
        assert_eq!(rig.verify(idx).await.is_ok(), bit == 0, "{idx}");
    }
    assert!(matches!(rig.verify(16).await, Err(TokenError::BadClaims)));
    assert_eq!(rig.fetches.load(Ordering::Relaxed), 1);
    rig.respond(Ok(None));
    sleep(POLL).await;
    assert!(matches!(rig.verify(1).await, Err(TokenError::Expired)));
}

#[tokio::test(start_paused = true)]
async fn the_list_of_a_reopened_account_is_used_again() {
    let rig = Rig::new();
    rig.respond(Ok(None));
    assert!(matches!(rig.verify(1).await, Err(TokenError::Expired)));
    rig.respond(Ok(Some(sign(&rig.private, &list_header(), &list()))));
    sleep(POLL).await;
    rig.verify(1).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn during_an_outage_a_list_is_used_until_it_expires() {
    let mut rig = Rig::new();
    rig.verify(1).await.unwrap();
    rig.respond(Err(Error::Transport { reason: "down".to_owned(), outcome_unknown: false }));
    sleep(POLL).await;
    rig.verify(1).await.unwrap();
    rig.verifier = rig.verifier.clock(FixedClock(NOW + 60));
    assert!(matches!(rig.verify(1).await, Err(TokenError::NoKeys(Error::Transport { .. }))));
    let mut later = list();
    later["exp"] = json!(NOW + 120);
    rig.respond(Ok(Some(sign(&rig.private, &list_header(), &later))));
    sleep(POLL).await;
    rig.verify(1).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn an_unusable_list_accepts_no_token() {
    for (header, claim, value, is_own_key) in [
        (list_header(), "ttl", json!(1), false),
        (header(), "ttl", json!(1), true),
        (list_header(), "sub", json!(format!("{URI}cd")), true),
        (list_header(), "exp", json!(NOW), true),
        (list_header(), "status_list", json!({"bits": 2, "lst": EXAMPLE.0}), true),
        (list_header(), "status_list", json!({"bits": 1, "lst": "AAAA"}), true),
    ] {
        let (rig, (_, other_key), mut list) = (Rig::new(), setup(), list());
        list[claim] = value;
        rig.respond(Ok(Some(sign(if is_own_key { &rig.private } else { &other_key }, &header, &list))));
        assert!(matches!(rig.verify(1).await, Err(TokenError::NoKeys(_))), "{header} {list}");
    }
}

#[tokio::test(start_paused = true)]
async fn polling_ends_when_a_list_is_unused_or_the_verifier_is_dropped() {
    let rig = Rig::new();
    rig.verify(1).await.unwrap();
    sleep(Duration::from_mins(5)).await;
    assert_eq!(rig.fetches.swap(0, Ordering::Relaxed), 120);
    rig.verify(1).await.unwrap();
    drop(rig.verifier);
    sleep(4 * POLL).await;
    assert_eq!(rig.fetches.load(Ordering::Relaxed), 1);
}
