//! A node that is cut off from the others.

use std::time::Duration;

use futures_util::future::join_all;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::probe::Probe;
use super::{LogTail, expect_metric};
use crate::client::Ask;
use crate::crew::eventually;
use crate::faults::around;
use crate::site::Site;

const METRIC: &str = "conclave_quorum_lost";

/// A node promises one second. Waiting for a quorum would take five.
const REJECTION: Duration = Duration::from_secs(2);

/// How long clients may cache discovery and JWKS.
const MAX_AGE_S: u64 = 300;

/// It rejects requests at once, so that proxies try another node, but serves discovery and JWKS. First a follower, then
/// the leader.
pub(crate) async fn cut_off_nodes(site: &mut Site) {
    let probe = Probe::new(0).await;
    site.crew.insist(&["openid", "base", "https://id.example.com"]).await;
    let proxy = json!({"origins": ["https://wiki.example.com"]});
    let client = json!({"id": "wiki", "name": "Wiki", "proxy": proxy, "access": {"everyone": true}});
    probe.create_object(0, "/clients", client).await;

    let follower = site.leader_and_others().await.1[0];
    cut_off_node(site, &probe, follower).await;
    let leader = site.crew.leader().await;
    cut_off_node(site, &probe, leader).await;
}

async fn cut_off_node(site: &mut Site, probe: &Probe, machine: usize) {
    let others: Vec<usize> = site.crew.running().into_iter().filter(|other| *other != machine).collect();
    let log = LogTail::new(site, machine);
    let outage = Duration::from_secs(6) + site.round_trip() * 40;

    site.crew.net.set(&around(machine, &others, true, true));
    sleep(outage).await;
    let requests = list_requests(probe, machine);
    join_all(requests.iter().map(|(name, request)| expect_rejection(site, name, request))).await;
    for document in ["jwks.json", ".well-known/openid-configuration"] {
        let path = format!("/oidc/{}/{document}", probe.account.id);
        let current = eventually(document, async || {
            let reply = probe.client.ask(others[0], "GET", &path).send().await;
            reply.is_done().then_some(reply)
        })
        .await;

        let reply = probe.client.ask(machine, "GET", &path).send().await;
        let is_served = reply.is_done() && reply.json == current.json;
        site.expect(is_served, &format!("{document} is served: status {}", reply.status));
        // One second is for rounding.
        let is_reduced = reply.max_age_s.is_some_and(|age| age <= MAX_AGE_S + 1 - outage.as_secs());
        site.expect(is_reduced, &format!("max-age of {document} is reduced: {:?}", reply.max_age_s));
    }
    expect_metric(site, machine, METRIC, 1).await;

    site.settle().await;
    expect_metric(site, machine, METRIC, 0).await;
    log.expect_episode(site, "quorum").await;
}

fn list_requests(probe: &Probe, machine: usize) -> [(&'static str, Ask); 5] {
    let forward_auth = probe
        .client
        .ask(machine, "GET", &format!("/forward-auth/{}/wiki", probe.account.id))
        .header("x-forwarded-method", "GET")
        .header("x-forwarded-proto", "https")
        .header("x-forwarded-host", "wiki.example.com")
        .header("x-forwarded-uri", "/");
    [
        ("/ready", probe.client.ask(machine, "GET", "/ready")),
        ("a read", probe.build_read(machine)),
        ("a write", probe.build_write(machine)),
        ("a sign-in", probe.build_sign_in(machine)),
        ("forward auth", forward_auth),
    ]
}

async fn expect_rejection(site: &Site, name: &str, request: &Ask) {
    let begun = Instant::now();
    let status = request.send().await.status;
    let time = begun.elapsed();
    site.expect(
        status == 503 && time < REJECTION,
        &format!("{name} gets 503 at once: {status} after {time:.1?}"),
    );
}
