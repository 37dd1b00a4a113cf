//! Old audit records leave the memory of the nodes. Whoever reads them does not notice, also where a node has lost its
//! files. Where all nodes have lost one, it is told, and the rest is read.

use std::fs;

use conclave::app::trails::TrailStatus;
use conclave::app::{Failure, Request};
use conclave::auth::client_key::ClientKey;
use conclave::auth::kek::Kek;
use conclave::domain::audit::block::name_of;
use conclave::domain::audit::{self, Block, Observation, Trail, TrailCommand};
use conclave::domain::node::changed_at;
use conclave::domain::{AccountId, Action, Actor, Command, Origin, holder};
use conclave::node::Node;
use conclave_cluster::View;
use serde_json::{Value, json};
use support::console::Visitor;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, TEST_TIMEOUT, eventually};
use support::rodmena::new_key;
use tokio::time::Instant;

const RECORDS: u64 = 5_000;
/// As many leave the rows of a trail of that length.
pub(crate) const RELEASED: u64 = 3_072;

async fn try_to(node: &Node, account: AccountId, action: Action) -> Result<(), Failure> {
    let command =
        Command { account, by: Actor::System, origin: Origin::default(), expect: Vec::new(), action };
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    node.app().execute(&command, &request).await.map(drop)
}

async fn execute(node: &Node, account: AccountId, action: Action) {
    try_to(node, account, action).await.unwrap();
}

fn seen(number: u64) -> Observation {
    Observation {
        trail: Trail::Acts,
        by: if number.is_multiple_of(3) { Actor::Anonymous } else { Actor::System },
        origin: Origin::default(),
        action: if number.is_multiple_of(5) { "thing.change" } else { "thing.look" }.to_owned(),
        target: format!("thing/{number}"),
        success: !number.is_multiple_of(7),
        detail: String::new(),
        count: 1,
        used: None,
    }
}

/// Makes the trail of an account long.
pub(crate) async fn fill(node: &Node, account: AccountId) {
    for some in (1..=RECORDS).collect::<Vec<_>>().chunks(250) {
        execute(node, account, Action::Observe(some.iter().copied().map(seen).collect())).await;
    }
}

pub(crate) async fn view(node: &Node) -> View {
    node.cluster().read_barrier(Instant::now() + TEST_TIMEOUT).await.unwrap()
}

/// Every record that a query finds at one node, page by page; in the past, if a revision is given.
async fn all(own: &Own, account: &Account, node: usize, query: &str, past: Option<u64>) -> Vec<Value> {
    let (mut found, mut cursor) = (Vec::new(), String::new());
    loop {
        let mut ask = account.ask(own, node, "GET", &format!("/audit?limit=200{query}{cursor}"));
        if let Some(revision) = past {
            ask = ask.header("conclave-consistency", &format!("as-of={revision}"));
        }
        let page = ask.await.is(200);
        found.extend_from_slice(page.items());
        match page.json["next"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return found,
        }
    }
}

/// What a client of `/api` is told of the oldest changes.
async fn told(own: &Own, key: &str, node: usize) -> Value {
    let page = own.get(node, "/api/audit?action=THING_CHANGE&limit=500&offset=800").by(key).await.is(200);
    let data = &page.json["data"];
    assert_eq!((&data["total"], data["entries"].as_array().unwrap().len()), (&json!(RECORDS / 5), 200));
    data.clone()
}

/// Reads at a node what is left where no node has the second block of records.
async fn read_beside_a_gap(own: &Own, account: &Account, node: usize, whole: &[Value]) {
    let page = async |query: &str| {
        let path = format!("/audit?limit=200&{query}");
        account.ask(own, node, "GET", &path).await
    };
    assert_eq!(page("after=1000").await.is(200).items(), &whole[1_000..1_024], "up to the gap");
    let gap = page("after=1024").await.says(410, "records_lost").json;
    assert_eq!((&gap["first"], &gap["last"]), (&json!(1_025), &json!(2_048)));
    page("order=desc&after=2049").await.says(410, "records_lost");
    assert_eq!(page("after=2048").await.is(200).items(), &whole[2_048..2_248]);
    assert_eq!(page("order=desc&after=1025").await.is(200).items()[0], whole[1_023]);
}

/// Waits until `conclave members` shows this of the files of each node.
async fn all_show(own: &Own, status: TrailStatus) {
    eventually("that status of all", async || {
        let told = own.nodes[0].app().trail_statuses(Instant::now() + TEST_TIMEOUT).await;
        told.into_values().eq([Some(status); 3]).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn records_are_found_in_files_as_they_were_in_rows_and_lost_files_come_back() {
    let own = Own::start(3, "").await;
    let account = Account::open(&own).await;
    let id = AccountId::parse(&account.id).unwrap();
    fill(&own.nodes[0], id).await;
    let key = new_key();
    own.post(0, "/api/role/admin").header("content-type", "application/json").by(&key).await.is(200);
    let hash = ClientKey::parse(&key).unwrap().hash();
    let of_key = holder::account_of(&view(&own.nodes[0]).await, &hash).unwrap().unwrap();
    fill(&own.nodes[0], of_key).await;

    let whole = all(&own, &account, 0, "", None).await;
    assert!(whole.len() > 5_000);
    let middle = whole[2_500]["at"].as_str().unwrap();
    let mut expected = Vec::new();
    for filter in [
        String::new(),
        "&order=desc".to_owned(),
        "&action=thing.change&order=desc".to_owned(),
        "&action=never.*".to_owned(),
        "&target=thing/17*".to_owned(),
        "&success=false&by=anonymous".to_owned(),
        format!("&since={middle}"),
        format!("&until={middle}&order=desc"),
    ] {
        expected.push((all(&own, &account, 0, &filter, None).await, filter));
    }
    let revision = view(&own.nodes[0]).await.revision();
    let told_before = told(&own, &key, 0).await;

    for node in &own.nodes {
        eventually("old records have left the rows", async || {
            let rows = view(node).await;
            let last = |account| audit::released(&rows, account, Trail::Acts).unwrap().sequence;
            (last(id) == RELEASED && last(of_key) == RELEASED).then_some(())
        })
        .await;
        let oldest = audit::list(&view(node).await, id, Trail::Acts, 0, 1).unwrap();
        assert_eq!(oldest[0].sequence, RELEASED + 1);
        eventually("all files are there", async || {
            (node.app().trail_status() == Some(TrailStatus { lacks: 0, lost: 0 })).then_some(())
        })
        .await;
    }
    for node in 0..3 {
        for (expected, filter) in &expected {
            assert!(all(&own, &account, node, filter, None).await == *expected, "{filter} at {node}");
        }
        assert!(all(&own, &account, node, "", Some(revision)).await == whole, "as it was, at {node}");
        assert_eq!(told(&own, &key, node).await, told_before);
    }

    // All nodes lose one file.
    let folder = format!("{id}/a");
    let [one, two, three] = [0, 1, 2].map(|node: usize| own.nodes[node].cluster().blobs());
    let names = one.names(&folder).unwrap();
    assert_eq!(names.len(), 3);
    let lost = one.get(&names[1]).unwrap().unwrap();
    for blobs in [&one, &two, &three] {
        blobs.remove(&names[1]).unwrap();
    }
    let read = |node| read_beside_a_gap(&own, &account, node, &whole);
    tokio::join!(read(0), read(1), read(2));
    all_show(&own, TrailStatus { lacks: 0, lost: 1 }).await;

    // One gets it back, and another loses all: they ask the one that has them, and copy them.
    one.put(&names[1], &lost).unwrap();
    for name in &names {
        three.remove(name).unwrap();
    }
    for node in 0..3 {
        assert!(all(&own, &account, node, "", None).await == whole, "at {node}");
    }
    eventually("the files are back", async || {
        [&two, &three].iter().all(|blobs| blobs.names(&folder).unwrap() == names).then_some(())
    })
    .await;
    all_show(&own, TrailStatus { lacks: 0, lost: 0 }).await;
    for name in &names {
        let bytes = one.get(name).unwrap();
        assert!(two.get(name).unwrap() == bytes && three.get(name).unwrap() == bytes, "{name}");
    }
    assert_eq!(all(&own, &account, 2, "", None).await, whole);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_disks_keep_old_records_in_memory_and_nobody_from_signing_in() {
    let own = Own::start(3, "").await;
    let account = Account::open(&own).await;
    let id = AccountId::parse(&account.id).unwrap();
    // Files are written under this name first.
    let obstacles = [0, 1].map(|node| own.data(node).join("history/file.new"));
    for obstacle in &obstacles {
        fs::create_dir_all(obstacle).unwrap();
    }
    fill(&own.nodes[0], id).await;
    let waiting = async |trails: u64| {
        let figures = own.get(own.leader().await, "/metrics").await.is(200).body;
        let line = format!("\nconclave_history_waiting_trails {trails}\n");
        String::from_utf8_lossy(&figures).contains(&line).then_some(())
    };
    let released = async || audit::released(&view(&own.nodes[0]).await, id, Trail::Acts).unwrap().sequence;
    eventually("the alert has its reason", async || waiting(1).await).await;
    account.sign_in(&own, 0, &account.email, PASSWORD).await.is(200);
    assert_eq!(released().await, 0);
    for obstacle in &obstacles {
        fs::remove_dir(obstacle).unwrap();
    }
    eventually("old records leave the rows", async || (released().await == RELEASED).then_some(())).await;
    eventually("the alert is over", async || waiting(0).await).await;
}

/// Has all records of an account leave the rows, as they do when the oldest is a day old.
async fn release_all(node: &Node, account: AccountId) {
    eventually("all records are in a file", async || {
        let rows = view(node).await;
        let block = Block { records: audit::list(&rows, account, Trail::Acts, 0, usize::MAX).unwrap() };
        node.cluster().blobs().put(&name_of(account, Trail::Acts, 0), &block.encode()).unwrap();
        let (upto, hash) = (block.last().sequence, block.last().hash);
        let nodes = changed_at(&rows).unwrap();
        let release = TrailCommand::Release { trail: Trail::Acts, upto, hash, nodes };
        // It is refused while the node is being registered.
        try_to(node, account, Action::Trail(release)).await.ok()
    })
    .await;
}

#[tokio::test]
async fn the_overview_shows_the_last_changes_of_a_quiet_account() {
    let own = Own::start(1, "").await;
    let key = Kek::read_file(&own.data(0).with_file_name("conclave.kek")).unwrap();
    let base = json!({"base": OPENID_BASE});
    own.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    let account = Account::open(&own).await;
    account.role(&own, "clerk", &["orders:read"]).await;
    let mut ada = Visitor::enter(&own, &account, &account.email).await;
    ada.get("").await.says("created the role");
    release_all(&own.nodes[0], AccountId::parse(&account.id).unwrap()).await;
    ada.get("").await.says("created the role");
}
