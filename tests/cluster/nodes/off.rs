//! Nodes that were off for longer than their certificates last. Time passes by the clock that they are given.

use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use conclave::node::{Node, NodeError};
use conclave::telemetry::Metrics;
use conclave_cluster::{Clock, StartError};
use futures_util::future::join_all;
use serde_json::json;
use support::client::Client;
use support::clock::Forward;
use support::harness::{Account, PASSWORD, Prepared, eventually, free_address};
use support::nodes::start_node_by;
use support::processes::SETTINGS;

const DAY: Duration = Duration::from_hours(24);
/// From the last start on, until all serve.
const SOON: Duration = Duration::from_secs(10);

struct Nodes {
    prepared: Prepared,
    clock: Arc<Forward>,
    running: Vec<Option<Node>>,
}

impl Nodes {
    async fn start(&mut self, node: usize) {
        let (config, clock) = (self.prepared.config(node), Arc::clone(&self.clock));
        self.running[node] = Some(start_node_by(&config, Arc::new(Metrics::new()), clock).await.unwrap());
    }

    async fn stop(&mut self) {
        join_all(self.running.iter_mut().filter_map(Option::take).map(Node::stop)).await;
    }

    /// Starts the first node alone, and then a copy of its data folder, which must be refused.
    async fn refuse_copy(&mut self) {
        let (mut copy, folder) = (self.prepared.config(0), tempfile::tempdir().unwrap());
        let original = std::mem::replace(&mut copy.data_dir, folder.path().join("copy"));
        let copied = Command::new("cp").arg("-a").args([&original, &copy.data_dir]).status().unwrap();
        assert!(copied.success());
        (copy.http_listen, copy.peer_listen) = (free_address(), free_address());
        copy.advertise_address = copy.peer_listen.to_string();
        self.start(0).await;
        let clock = Arc::clone(&self.clock);
        let refusal = start_node_by(&copy, Arc::new(Metrics::new()), clock).await.err().unwrap();
        assert!(matches!(refusal, NodeError::Cluster(StartError::Twice { .. })), "{refusal}");
    }

    /// Starts those of the three that do not run, and waits until clients are served by each. Says how long that took
    /// from the last start on.
    async fn start_all(&mut self, client: &Client) -> Duration {
        for node in 0..2 {
            if self.running[node].is_none() {
                self.start(node).await;
            }
        }
        let last = Instant::now();
        self.start(2).await;
        eventually("three nodes that are ready", async || {
            for node in 0..3 {
                client.get(node, "/ready").send().await.ok().filter(|reply| reply.status == 200)?;
            }
            Some(())
        })
        .await;
        last.elapsed()
    }

    /// Waits until all three vote, each with a certificate that is good now.
    async fn serve(&self) {
        eventually("three voters that serve with good certificates", async || {
            let now = self.clock.now();
            let is_good = |node: &Option<Node>| {
                let cluster = node.as_ref().unwrap().cluster();
                let status = cluster.status();
                let voters = status.members.iter().filter(|member| member.is_voter).count();
                status.is_ready && voters == 3 && cluster.certificate().unwrap().not_after > now
            };
            self.running.iter().all(is_good).then_some(())
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_that_were_off_for_years_come_back() {
    let folder = tempfile::tempdir().unwrap();
    let settings = format!("{SETTINGS}refresh_token_lifetime = '365d'\n");
    let prepared = Prepared::new(folder.path(), 3, &settings);
    let client = Client::new(prepared.http.clone());
    let mut nodes = Nodes { prepared, clock: Arc::default(), running: vec![None, None, None] };
    nodes.start_all(&client).await;
    nodes.serve().await;
    let account = Account::open(&client).await;

    // All of them. A session ends only where its time is over.
    for (days, status) in [(300, 200), (730, 401)] {
        let signed = account.sign_in(&client, 0, &account.email, PASSWORD).await.is(200);
        nodes.stop().await;
        nodes.clock.pass(DAY * days);
        // Whether another process runs is asked before there is a leader, with a certificate that is over.
        nodes.refuse_copy().await;
        let took = nodes.start_all(&client).await;
        assert!(took < SOON, "after {days} days they serve only after {took:?}");
        let body = json!({"refresh_token": signed.text("refresh_token")});
        client.post(1, account.at("/tokens/refresh")).json(&body).await.is(status);
        nodes.serve().await;
    }

    // One of them, for two years, while the others went on and have new certificates.
    nodes.running[2].take().unwrap().stop().await;
    nodes.clock.pass(DAY * 730);
    eventually("new certificates of the others", async || {
        let now = nodes.clock.now();
        let mut others = nodes.running.iter().flatten().map(|node| node.cluster().certificate().unwrap());
        others.all(|own| own.not_after > now).then_some(())
    })
    .await;
    nodes.start(2).await;
    nodes.serve().await;
    nodes.stop().await;
}
