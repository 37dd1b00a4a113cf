//! Single requests and bulk data, in an account that the load does not use.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use serde_json::{Value, json};

use crate::account::{Account, PASSWORD};
use crate::client::{Ask, Client};
use crate::crew::eventually;
use crate::random::Random;

/// A request that began without a leader must not hide that service is back.
const ATTEMPT: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(super) struct Probe {
    pub(super) account: Account,
    pub(super) client: Client,
    writes: AtomicUsize,
}

impl Probe {
    pub(super) async fn new(machine: usize) -> Self {
        let account = Account::create(machine, "probe@faults.test").await;
        Self { account, client: Client::new(), writes: AtomicUsize::new(0) }
    }

    /// A linearizable read.
    pub(super) fn build_read(&self, machine: usize) -> Ask {
        self.account.ask(&self.client, machine, "GET", "/users/me")
    }

    pub(super) fn build_write(&self, machine: usize) -> Ask {
        let body = json!({"name": format!("probe-{}", self.writes.fetch_add(1, Ordering::Relaxed))});
        self.account.ask(&self.client, machine, "POST", "/roles").json(&body)
    }

    pub(super) fn build_sign_in(&self, machine: usize) -> Ask {
        let body = json!({"email": self.account.email, "password": PASSWORD});
        self.client.ask(machine, "POST", "/v1/sign-in").json(&body)
    }

    /// Whether a write and a read succeed.
    pub(super) async fn is_served(&self, machine: usize) -> bool {
        self.build_write(machine).timeout(ATTEMPT).send().await.is_done()
            && self.build_read(machine).timeout(ATTEMPT).send().await.is_done()
    }

    /// Repeats the request until it succeeds. The name in the body is its idempotency key.
    pub(super) async fn create_object(&self, machine: usize, path: &str, body: Value) {
        let name = body["name"].as_str().unwrap();
        let request = self.account.ask(&self.client, machine, "POST", path).key(name).json(&body);
        eventually(name, async || {
            let reply = request.send().await;
            assert!(!(400..500).contains(&reply.status), "{name} is rejected: {reply:?}");
            reply.is_done().then_some(())
        })
        .await;
    }

    /// Creates roles with 1,000 random permissions of about this length each.
    pub(super) async fn create_large_roles(&self, machine: usize, count: usize, length: usize, seed: u64) {
        let random = &mut Random::new(seed);
        for first in (0..count).step_by(4) {
            let creations = (first..count.min(first + 4)).map(|number| {
                let name = format!("large-{seed}-{number}");
                let permissions: Vec<String> = (0..1_000).map(|_| draw_permission(random, length)).collect();
                self.create_object(machine, "/roles", json!({"name": name, "permissions": permissions}))
            });
            join_all(creations).await;
        }
    }
}

fn draw_permission(random: &mut Random, length: usize) -> String {
    let words = (0..length / 16).map(|_| format!("{:015x}", random.between(0, 1 << 60)));
    format!("{}:use", words.collect::<Vec<_>>().join("-"))
}
