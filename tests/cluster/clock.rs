//! Stories about clocks that are wrong.

mod dates;
mod first_start;

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use conclave::app::nodes::{Ticket, enrol};
use conclave::auth::join_token::JoinToken;
use conclave::auth::key_file::KeySource;
use conclave::clock::{Clock, LogTime, SystemClock, parse_rfc3339};
use conclave::node::Node;
use conclave::replica::Rules;
use conclave::telemetry::Metrics;
use conclave_cluster::pki::NodeCertificate;
use conclave_cluster::testing::{self, Layer, Random, Setup, World};
use conclave_cluster::{Cluster, Machine, NodeId};
use serde_json::{Value, json};
use support::client::Client;
use support::clock::Forward;
use support::harness::{Account, PASSWORD, Prepared, TEST_TIMEOUT, eventually, is_serving};
use support::nodes::start_node_by;
use support::phone::Phone;
use support::processes::program;
use tokio::time::{Instant, sleep};

const DAY_S: i64 = 86_400;
const YEAR_S: i64 = 365 * DAY_S;
/// Less than a certificate lasts.
const MONTH_S: i64 = 30 * DAY_S;

/// Nodes of one cluster, each with a clock of its own.
struct Watches {
    prepared: Prepared,
    clocks: Vec<Arc<Forward>>,
    nodes: Vec<Node>,
    metrics: Vec<Arc<Metrics>>,
}

impl Watches {
    /// Starts so many nodes, all clocks as far off.
    async fn start(folder: &Path, nodes: u16, off_s: i64, settings: &str) -> Self {
        let timing = "heartbeat = '100ms'\nelection_min = '1s'\nelection_max = '2s'\n";
        let prepared = Prepared::new(folder, nodes, &format!("{timing}{settings}"));
        let clocks: Vec<Arc<Forward>> = (0..nodes).map(|_| Arc::default()).collect();
        for clock in &clocks {
            clock.set_off(off_s);
        }
        let mut watches = Self { prepared, clocks, nodes: Vec::new(), metrics: Vec::new() };
        watches.start_all().await;
        watches
    }

    async fn start_all(&mut self) {
        let starting = (0..self.clocks.len()).map(|node| self.start_node(node));
        let started = futures_util::future::join_all(starting).await;
        (self.nodes, self.metrics) = started.into_iter().unzip();
        self.serve().await;
    }

    async fn start_node(&self, node: usize) -> (Node, Arc<Metrics>) {
        let (config, metrics) = (self.prepared.config(node), Arc::new(Metrics::new()));
        let clock = Arc::clone(&self.clocks[node]) as Arc<dyn Clock>;

        // A process that another test is starting can briefly hold a copy of a stopped node's socket.
        for address in [config.http_listen, config.peer_listen] {
            eventually("a free port", async || tokio::net::TcpStream::connect(address).await.err()).await;
        }
        (start_node_by(&config, Arc::clone(&metrics), clock).await.unwrap(), metrics)
    }

    /// Stops a node, and starts it again with its clock so far off.
    async fn restart(&mut self, node: usize, off_s: i64) {
        self.nodes.remove(node).stop().await;
        self.clocks[node].set_off(off_s);
        let (started, metrics) = self.start_node(node).await;
        self.nodes.insert(node, started);
        self.metrics[node] = metrics;
        self.serve().await;
    }

    /// Waits until all that run serve and vote.
    async fn serve(&self) {
        eventually("nodes that serve", async || {
            let serves = |node: &Node| {
                let status = node.cluster().status();
                let voters = status.members.iter().filter(|member| member.is_voter).count();
                is_serving(node) && voters == self.nodes.len()
            };
            self.nodes.iter().all(serves).then_some(())
        })
        .await;
    }

    /// Waits until all know the right time.
    async fn know_the_present(&self) {
        eventually("the present", async || {
            self.ahead_s().iter().all(|ahead_s| ahead_s.abs() <= 1).then_some(())
        })
        .await;
    }

    async fn stop_all(&mut self) {
        futures_util::future::join_all(self.nodes.drain(..).map(|node| async move { node.stop().await }))
            .await;
    }

    fn client(&self) -> Client {
        // Stories ask up to three nodes, whether there are so many or not.
        Client::new(self.prepared.http.iter().copied().cycle().take(3).collect())
    }

    fn leader(&self) -> usize {
        self.nodes.iter().position(|node| node.cluster().is_leader()).unwrap()
    }

    /// Has a node show a new certificate.
    async fn rotate(&self, node: usize) {
        let (app, number) = (self.nodes[node].app(), u64::try_from(node).unwrap() + 1);
        eventually("another certificate", async || {
            app.rotate_certificate_of(number, Instant::now() + TEST_TIMEOUT).await.ok()
        })
        .await;
    }

    /// From when on the certificate of a node is good.
    fn good_from(&self, node: usize) -> LogTime {
        self.nodes[node].cluster().certificate().unwrap().not_before
    }

    /// Has the cluster let somebody in by a token, into this data folder.
    async fn let_in(&self, data: &Path, clock: &dyn Clock) -> NodeId {
        let made = eventually("a join token", async || {
            let settings = &self.prepared.settings[0];
            let made = program().args(["token", "create", "--config"]).arg(settings).output().unwrap();
            made.status.success().then_some(made.stdout)
        })
        .await;
        let token = JoinToken::parse(&String::from_utf8(made).unwrap()).unwrap();
        let keys = KeySource::File(self.prepared.config(0).key_file);
        let within = Duration::from_secs(20);
        enrol(data, &keys, Ticket::Token(&token), clock, within).await.unwrap().node
    }

    /// How many seconds the cluster's time is ahead of the right one, on each node.
    fn ahead_s(&self) -> Vec<i64> {
        let ahead = |(node, clock): (&Node, &Arc<Forward>)| {
            let right = SystemClock.now().0 + u64::try_from(clock.passed().as_millis()).unwrap();
            // Rounded: the two clocks are read one after the other.
            (node.cluster().now().0.cast_signed() - right.cast_signed() + 500).div_euclid(1_000)
        };
        self.nodes.iter().zip(&self.clocks).map(ahead).collect()
    }
}

/// Whether a certificate was dated by a clock that is right: each is good from an hour before on.
fn is_of_today(good_from: LogTime) -> bool {
    SystemClock.now().0.abs_diff(good_from.0) < 2 * 60 * 60 * 1_000
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_with_a_wrong_clock_is_named_and_time_goes_on() {
    let folder = tempfile::tempdir().unwrap();
    let mut watches = Watches::start(folder.path(), 3, 0, "rate_limit_login = '1000/minute'\n").await;
    let client = watches.client();
    let account = Account::open(&client).await;
    let root = account.sign_in(&client, 0, &account.email, PASSWORD).await.is(200).text("access_token");
    for off_s in [YEAR_S, -YEAR_S] {
        let leader = watches.leader();
        watches.clocks[leader].set_off(off_s);
        account.role(&client, &format!("role{off_s}"), &["doc:read"]).await;
        for node in 0..3 {
            client.get(node, account.at("/users/me")).by(&root).await.is(200);
        }
        assert!(watches.ahead_s().iter().all(|ahead_s| ahead_s.abs() <= 1), "{:?}", watches.ahead_s());
        let named = format!("conclave_member_clock_ahead_seconds{{node=\"{}\"}} ", leader + 1);
        eventually("the clock is named", async || {
            let metrics = watches.metrics[leader].render();
            let ahead_s: i64 = metrics.lines().find_map(|line| line.strip_prefix(&named))?.parse().unwrap();
            // The value is truncated, so a delayed report changes it by a second.
            (ahead_s.abs_diff(off_s) <= 1).then_some(())
        })
        .await;
        let doctor =
            program().args(["doctor", "--json", "--config"]).arg(&watches.prepared.settings[0]).output();
        let found: Value = serde_json::from_slice(&doctor.unwrap().stdout).unwrap();
        let checks = found["checks"].as_array().unwrap();
        let figure =
            |name| checks.iter().find(|check| check["name"] == name).map(|check| check["figure"].clone());
        let which = if off_s > 0 { "ahead of" } else { "behind" };
        let said = format!("the clock of node {} is 365 days {which} the others", leader + 1);
        assert_eq!(figure("clocks"), Some(said.into()), "{found}");
        assert_eq!(figure("cluster time"), Some("matches the clocks".into()), "{found}");

        watches.rotate(leader).await;
        assert!(is_of_today(watches.good_from(leader)));
        let newcomer = folder.path().join(format!("newcomer{off_s}"));
        watches.let_in(&newcomer, &SystemClock).await;
        assert!(is_of_today(NodeCertificate::load(&newcomer).unwrap().facts().unwrap().not_before));
        watches.clocks[leader].set_off(0);
    }

    // All are off for eighty days, and one comes back with a clock that has stood still.
    watches.stop_all().await;
    for clock in &watches.clocks {
        clock.pass(Duration::from_hours(80 * 24));
    }
    watches.clocks[1].set_off(-80 * DAY_S);
    watches.start_all().await;
    account.sign_in(&client, 1, &account.email, PASSWORD).await.is(200);
    watches.know_the_present().await;
    client.get(0, account.at("/users/me")).by(&root).await.is(401);

    // Clients compare what it tells them with their own clocks.
    let is_right = |told: LogTime| told.0.abs_diff(watches.clocks[0].now().0) < 3_600_000;
    eventually("the date on node 2", async || is_right(watches.nodes[1].cluster().wall_time()).then_some(()))
        .await;
    let signed = account.sign_in(&client, 1, &account.email, PASSWORD).await.is(200);
    let reset_s: u64 = signed.header("x-ratelimit-reset").unwrap().parse().unwrap();
    let refused = client.get(1, "/api/v1/nothing").await;
    let refused_at = parse_rfc3339(&refused.text("timestamp")).unwrap();
    assert!(is_right(LogTime(reset_s * 1_000)) && is_right(refused_at), "{reset_s} {refused_at:?}");
    watches.stop_all().await;
}

/// The time of the cluster is ahead, and the date is not.
#[tokio::test(flavor = "multi_thread")]
async fn a_node_whose_clock_is_wrong_takes_certificates_that_were_given_while_it_was_off() {
    let folder = tempfile::tempdir().unwrap();
    let mut watches = Watches::start(folder.path(), 3, MONTH_S, "").await;
    for clock in &watches.clocks {
        clock.set_off(0);
    }
    for node in 0..3 {
        watches.rotate(node).await;
    }
    watches.nodes.remove(2).stop().await;
    for node in 0..2 {
        watches.rotate(node).await;
    }
    watches.clocks[2].set_off(-14 * YEAR_S);
    let (started, _) = watches.start_node(2).await;
    watches.nodes.push(started);
    watches.serve().await;
    let client = watches.client();
    let account = Account::open(&client).await;
    account.sign_in(&client, 2, &account.email, PASSWORD).await.is(200);
    watches.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_comes_back_with_a_wrong_clock_serves_like_the_others() {
    let folder = tempfile::tempdir().unwrap();
    let mut watches = Watches::start(folder.path(), 3, 0, "").await;
    let client = watches.client();
    let account = Account::open(&client).await;
    let serial = |watches: &Watches| watches.nodes[1].cluster().certificate().unwrap().serial;
    let before = serial(&watches);
    for off_s in [3 * YEAR_S, -3 * YEAR_S] {
        watches.restart(1, off_s).await;
        watches.know_the_present().await;
        for node in 0..3 {
            let signed = account.sign_in(&client, node, &account.email, PASSWORD).await.is(200);
            client.get(node + 1, account.at("/users/me")).by(&signed.text("access_token")).await.is(200);
        }
    }
    assert_eq!(serial(&watches), before, "its clock is no reason for another certificate");
    watches.stop_all().await;
}

/// Nodes with nothing on them.
struct Bare;

impl Layer for Bare {
    fn machine(&self, _: NodeId, _: Arc<dyn Clock>) -> Arc<dyn Machine> {
        Arc::new(Rules)
    }

    fn started(&self, _: &Cluster, _: Arc<dyn Clock>) {}
}

async fn one_clock_is_behind(random: Random, nodes: u64) -> Result<(), String> {
    let world = World::found(&random, Setup::of(nodes), Arc::new(Bare)).await;
    world.skew(NodeId(2), -60_000);
    // Members tell each other every ten seconds what their clocks show.
    sleep(Duration::from_secs(20)).await;
    Ok(())
}

#[test]
fn the_log_of_a_leader_names_a_wrong_clock_only_if_a_majority_agrees() {
    const ONE: &str = "a member's clock differs";
    let said = |nodes| {
        let log = tempfile::NamedTempFile::new().unwrap();
        let lines = tracing_subscriber::fmt().with_ansi(false).with_writer(log.reopen().unwrap()).finish();
        let _lines = tracing::subscriber::set_default(lines);
        testing::run(1, |random| one_clock_is_behind(random, nodes)).unwrap();
        fs::read_to_string(log.path()).unwrap()
    };
    // The first time another test, whose thread has no subscriber, may come to these lines first and turn them off.
    for nodes in [2, 3] {
        said(nodes);
    }
    let (among_two, among_three) = (said(2), said(3));
    let named = among_three.lines().find(|line| line.contains(ONE));
    assert!(named.is_some_and(|line| line.contains("node=2 ahead_ms=-")), "{named:?}");
    assert!(among_two.contains("clock skew between members") && !among_two.contains(ONE), "{among_two}");
}

/// Other machines compare certificates with clocks.
#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_whose_time_is_ahead_gives_certificates_of_today_and_lets_nodes_in() {
    let folder = tempfile::tempdir().unwrap();
    let mut watches = Watches::start(folder.path(), 1, MONTH_S, "").await;
    watches.rotate(0).await;
    assert!(watches.good_from(0) > SystemClock.now());
    watches.clocks[0].set_off(0);
    assert_eq!(watches.ahead_s(), [MONTH_S]);
    // It replaces one that is not good yet by itself.
    eventually("a certificate of today", async || is_of_today(watches.good_from(0)).then_some(())).await;

    // Authenticator apps go by the clocks too.
    let client = watches.client();
    let account = Account::open(&client).await;
    let phone = Phone::enrol(&client, &account, &account.token).await;
    let begun = account.sign_in(&client, 0, &account.email, PASSWORD).await;
    let flow = begun.says(401, "second_factor_required").text("flow");
    let body = json!({"flow": flow, "code": phone.code(1)});
    client.post(0, account.at("/sign-in/factor")).json(&body).await.is(200);

    let data = folder.path().join("second");
    assert_eq!(watches.let_in(&data, &SystemClock).await, NodeId(2));
    assert!(is_of_today(NodeCertificate::load(&data).unwrap().facts().unwrap().not_before));
    watches.stop_all().await;
}

/// A cluster that was founded with a wrong clock: what ends ends all the same, and a restore puts it right.
#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_whose_time_is_ahead_is_put_right_by_a_restore() {
    let folder = tempfile::tempdir().unwrap();
    let mut watches = Watches::start(folder.path(), 1, MONTH_S, "access_token_lifetime = '1m'\n").await;
    let (client, clock) = (watches.client(), Arc::clone(&watches.clocks[0]));
    let account = Account::open(&client).await;
    clock.set_off(0);
    assert_eq!(watches.ahead_s(), [MONTH_S]);
    let robot = account.service(&client, "robot", &[]).await;
    let keys = format!("/service-accounts/{}/keys", robot.id);
    let short =
        account.send(&client, 0, "POST", &keys, json!({"expires_in": 60})).await.is(201).text("api_key");
    let lasting = robot.key.unwrap().1;
    let shows = async |key: &str| {
        let body = json!({"name": "robot", "api_key": key});
        client.post(0, account.at("/service-accounts/sign-in")).json(&body).await.status
    };
    let root = account.sign_in(&client, 0, &account.email, PASSWORD).await.is(200).text("access_token");
    dates::must_be_made_now(&root, 60);
    client.get(0, account.at("/users/me")).by(&root).await.is(200);
    clock.pass(Duration::from_secs(75));
    client.get(0, account.at("/users/me")).by(&root).await.is(401);
    assert_eq!((shows(&lasting).await, shows(&short).await), (200, 401));

    let (settings, backup) = (watches.prepared.settings[0].clone(), folder.path().join("all.backup"));
    let run = |arguments: &[&str]| {
        let output = program().args(arguments).args(["--json", "--config"]).arg(&settings).output().unwrap();
        assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
        serde_json::from_slice::<Value>(&output.stdout).unwrap_or_default()
    };
    let setup = run(&["setup"]);
    let expires = parse_rfc3339(setup["expires_at"].as_str().unwrap()).unwrap();
    let left_s = expires.0.saturating_sub(watches.nodes[0].cluster().now().0) / 1_000;
    assert!((1..=30 * 60).contains(&left_s), "by the cluster's time the link ends in {left_s} s");
    run(&["backup", "save", backup.to_str().unwrap()]);
    watches.stop_all().await;
    fs::remove_dir_all(watches.prepared.config(0).data_dir).unwrap();
    let told = run(&["backup", "restore", backup.to_str().unwrap(), "--keep-api-keys"]);
    assert!(told["moved_back_ms"].as_i64().unwrap() / 1_000 >= MONTH_S - 100, "{told}");
    watches.start_all().await;
    assert!(watches.ahead_s()[0].abs() <= 100, "{:?}", watches.ahead_s());
    account.sign_in(&client, 0, &account.email, PASSWORD).await.is(200);
    client.get(0, account.at("/users/me")).by(&root).await.is(401);
    assert_eq!((shows(&lasting).await, shows(&short).await), (200, 401));
    // The backup is good for one account, too, whose times have moved back since.
    run(&["backup", "restore", backup.to_str().unwrap(), "--account", &account.id]);
    account.sign_in(&client, 0, &account.email, PASSWORD).await.is(200);
    watches.stop_all().await;
}
