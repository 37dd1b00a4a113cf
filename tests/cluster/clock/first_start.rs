//! Clocks that are wrong when a cluster begins: that of the founder, or those of the nodes that come to it.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use conclave_cluster::pki::Authority;
use conclave_cluster::{Clock, LogTime, NodeId};
use support::clock::Forward;
use support::harness::{Account, PASSWORD, Prepared, eventually};

use super::{Watches, YEAR_S, is_of_today};

/// Three machines with the same secrets, where no node has run yet. The secrets were made at that time.
fn machines(folder: &Path, made_at: LogTime) -> Prepared {
    let timing = "heartbeat = '100ms'\nelection_min = '1s'\nelection_max = '2s'\n";
    let prepared = Prepared::new(folder, 3, timing);
    let configs = [0, 1, 2].map(|node| prepared.config(node));
    let (authority, made) = (folder.join("authority.pem"), Authority::create(made_at).unwrap());
    fs::write(&authority, made.certificate_pem().to_owned() + &made.key_pem()).unwrap();
    let peers = configs.each_ref().map(|config| config.peer_listen.to_string());
    for (config, settings) in configs.iter().zip(&prepared.settings) {
        fs::remove_dir_all(&config.data_dir).unwrap();
        let text = fs::read_to_string(settings).unwrap();
        let lines: Vec<&str> = text.lines().filter(|line| !line.starts_with("join = ")).collect();
        // The first one founds a cluster by itself.
        let more = format!(
            "discover = {peers:?}\nbootstrap_expect = 1\nauthority_file = '{}'\n",
            authority.display()
        );
        fs::write(settings, lines.join("\n") + "\n" + &more).unwrap();
    }
    prepared
}

/// One machine after the other starts for the first time, each with its clock so far off. The middle one of the three is
/// right.
async fn begin(off_s: [i64; 3]) {
    let folder = tempfile::tempdir().unwrap();
    let clocks = off_s.map(|off_s| {
        let clock = Forward::default();
        clock.set_off(off_s);
        Arc::new(clock)
    });
    let prepared = machines(folder.path(), clocks[0].now());
    let mut watches = Watches { prepared, clocks: clocks.to_vec(), nodes: Vec::new(), metrics: Vec::new() };
    watches.add().await;
    let founded_s = watches.ahead_s()[0];
    // One that has the secrets of the cluster, and one that has a join token.
    watches.add().await;
    let data = watches.prepared.config(2).data_dir;
    assert_eq!(watches.let_in(&data, &*clocks[2]).await, NodeId(3));
    watches.add().await;

    eventually("certificates of today", async || {
        (0..3).all(|node| is_of_today(watches.good_from(node))).then_some(())
    })
    .await;
    watches.serve().await;
    eventually("a time that goes on, or the present", async || {
        let all = watches.ahead_s();
        let is_at = |s: i64| all.iter().all(|ahead_s| ahead_s.abs_diff(s) <= 2);
        (is_at(founded_s) || is_at(0)).then_some(())
    })
    .await;
    let client = watches.client();
    let account = Account::open(&client).await;
    for node in 0..3 {
        let signed = account.sign_in(&client, node, &account.email, PASSWORD).await.is(200);
        client.get(node + 1, account.at("/users/me")).by(&signed.text("access_token")).await.is(200);
    }
    eventually("the wrong clocks are named, and no others", async || {
        let members = watches.nodes[0].cluster().clocks().members;
        let mut found = members.iter().map(|(_, ahead_ms)| ahead_ms / 1_000).zip(off_s);
        (members.len() == 3 && found.all(|(ahead_s, off_s)| ahead_s.abs_diff(off_s) <= 2)).then_some(())
    })
    .await;
    watches.stop_all().await;
}

impl Watches {
    /// Starts the next machine, and waits until it votes.
    async fn add(&mut self) {
        let (node, metrics) = self.start_node(self.nodes.len()).await;
        self.nodes.push(node);
        self.metrics.push(metrics);
        self.serve().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_founder_whose_clock_is_years_ahead_lets_others_in() {
    begin([3 * YEAR_S, 0, 0]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_founder_whose_clock_is_years_behind_lets_others_in() {
    // By the other clocks, the certificate of the authority has ended, too.
    begin([-14 * YEAR_S, 0, 0]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_whose_clocks_are_wrong_get_in() {
    begin([0, 3 * YEAR_S, -3 * YEAR_S]).await;
}
