//! Old audit records, which are in files, come back with a backup: in a new cluster, and in one that gets the account.

use bytes::Bytes;
use conclave::app::backups::{NotRestored, RestoreLimits};
use conclave::app::nodes::messages::Change;
use conclave::domain::audit::block::name_of;
use conclave::domain::audit::{self, Trail};
use conclave::domain::{AccountId, Origin, level, restore};
use conclave::node::Node;
use support::harness::{Own, TEST_TIMEOUT};
use support::nodes::start_node;
use tokio::sync::mpsc;

use super::*;
use crate::old_records::{RELEASED, fill, view};

/// Exports the trail of an account from a node, and gives its records, one in each line.
fn exported(settings: &Path, account: &Account, file: &Path) -> Vec<String> {
    told(&["audit", "export", "--account", &account.id, "--out", &text(file), "--config", &text(settings)]);
    fs::read_to_string(file).unwrap().lines().skip(1).map(str::to_owned).collect()
}

async fn wait_for_archive(node: &Node, account: AccountId) {
    eventually("old records are in files", async || {
        let released = audit::released(&view(node).await, account, Trail::Acts).unwrap();
        (released.sequence == RELEASED).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_records_come_back_in_a_new_cluster_and_in_one_that_gets_the_account() {
    // It has the same key file, and does not know the account.
    let other = Processes::start("").await;
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name);
    let settings = settings_beside(other.settings(0), folder.path(), "old");
    let young = text(&path("young"));
    told(&["backup", "save", &young, "--config", &text(other.settings(0)), "--json"]);
    told(&["backup", "restore", &young, "--config", &text(&settings), "--json"]);
    let config = Config::load(Flags::default(), Some(&settings), Vec::new()).unwrap();
    let node = start_node(&config, Arc::new(Metrics::new())).await.unwrap();
    let client = Client::new(vec![node.http_address()]);
    eventually("the node serves", async || (client.get(0, "/ready").await.status == 200).then_some(())).await;
    let account = Account::open(&client).await;
    let id = AccountId::parse(&account.id).unwrap();
    fill(&node, id).await;
    let head = client.get(0, account.at("/audit/head")).by(&account.token).await.is(200).text("hash");
    wait_for_archive(&node, id).await;
    let before = exported(&settings, &account, &path("before"));
    assert!(before.len() > 5_000);
    let file = text(&path("all"));
    let saved = told(&["backup", "save", &file, "--config", &text(&settings), "--json"]);
    assert_eq!(saved["files"], 3);
    node.stop().await;

    let new = settings_beside(other.settings(0), folder.path(), "new");
    told(&["backup", "restore", &file, "--config", &text(&new), "--json"]);
    let restored = Single::start(&new).await;
    assert!(exported(&new, &account, &path("after")).starts_with(&before), "in a new cluster");
    told(&["audit", "verify", &text(&path("after")), "--head", &head]);
    drop(restored);

    eventually("the other cluster keeps such files", async || {
        let status = other.members(0)?;
        let members = status["members"].as_array()?;
        members.iter().all(|member| member["missing_files"] == 0).then_some(())
    })
    .await;
    let to = text(other.settings(1));
    let restore = ["backup", "restore", &file, "--account", &account.id, "--config", &to, "--json"];
    // Files are written under this name first, so two disks are as good as full.
    let obstacles = [0, 1].map(|node| other.data(node).join("history/file.new"));
    for obstacle in &obstacles {
        fs::create_dir_all(obstacle).unwrap();
    }
    refused(&restore, "check for full disks");
    for obstacle in &obstacles {
        fs::remove_dir(obstacle).unwrap();
    }
    told(&restore);
    for node in 0..3 {
        let records = exported(other.settings(node), &account, &path(&format!("node-{node}")));
        assert!(records.starts_with(&before), "at node {node} of another cluster");
    }
}

fn deadline() -> tokio::time::Instant {
    tokio::time::Instant::now() + TEST_TIMEOUT
}

/// An account with an audit archive, its backup, and a cluster of three nodes that does not have it.
async fn prepare_move() -> (AccountId, Bytes, Own) {
    let source = Own::start(1, "").await;
    let id = AccountId::parse(&Account::open(&source).await.id).unwrap();
    fill(&source.nodes[0], id).await;
    wait_for_archive(&source.nodes[0], id).await;

    let mut saving = source.nodes[0].app().backup(Some(id), deadline()).await.unwrap().parts;
    let mut backup = Vec::new();
    while let Some(part) = saving.recv().await {
        backup.extend(part.unwrap());
    }

    let target = source.start_with_same_key(3).await;
    let leader = target.leader().await;
    eventually("the cluster archives records", async || {
        (level::of(&view(&target.nodes[leader]).await).unwrap() >= level::HISTORY).then_some(())
    })
    .await;
    (id, Bytes::from(backup), target)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_voters_stay_while_a_restore_in_steps_brings_an_archive() {
    let (id, backup, target) = prepare_move().await;
    let leader = target.leader().await;
    let app = target.nodes[leader].app();
    let [voter, learner] = [1, 2].map(|next| (leader as u64 + next) % 3 + 1);
    eventually("one node is a learner", async || {
        app.change_members(Change::Demote { node: learner }, deadline()).await.ok()
    })
    .await;

    let (to, upload) = mpsc::channel(1);
    to.send(Ok(backup)).await.unwrap();
    drop(to);
    let limits = RestoreLimits { rows_at_once: 0, rows_per_step: 4 };
    let restoring = app.restore_account_within(id, upload, Origin::default(), limits);
    let change_meanwhile = async {
        eventually("the restore is committed", async || {
            restore::find_running(&view(&target.nodes[leader]).await, id).unwrap()
        })
        .await;

        for change in [Change::Remove { node: voter }, Change::Promote { node: learner }] {
            // A learner that lags is rejected for that reason first.
            eventually("the restore is the reason", async || {
                let changed = app.change_members(change, deadline()).await;
                let failure = changed.map(drop).unwrap_err();
                format!("{failure:?}").contains("is being restored").then_some(())
            })
            .await;
        }
    };
    let (restored, ()) = tokio::join!(restoring, change_meanwhile);
    restored.unwrap();

    eventually("the learner votes again", async || {
        app.change_members(Change::Promote { node: learner }, deadline()).await.ok()
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_fails_if_its_files_were_stored_for_other_voters() {
    let (id, backup, target) = prepare_move().await;
    let leader = target.leader().await;
    let app = target.nodes[leader].app();

    let (to, upload) = mpsc::channel(1);
    let demote_meanwhile = async {
        let last_byte = backup.len() - 1;
        to.send(Ok(backup.slice(..last_byte))).await.unwrap();
        let file = name_of(id, Trail::Acts, 0);
        let has_file = |node| target.data(node).join("history").join(&file).exists();
        eventually("a file is stored", async || (0..3).any(has_file).then_some(())).await;

        let follower = (leader as u64 + 1) % 3 + 1;
        app.change_members(Change::Demote { node: follower }, deadline()).await.unwrap();
        to.send(Ok(backup.slice(last_byte..))).await.unwrap();
        drop(to);
    };
    let (restored, ()) = tokio::join!(app.restore_account(id, upload, Origin::default()), demote_meanwhile);
    assert!(matches!(restored, Err(NotRestored::VotersChanged)), "{:?}", restored.err());

    let (to, upload) = mpsc::channel(1);
    to.send(Ok(backup)).await.unwrap();
    drop(to);
    app.restore_account(id, upload, Origin::default()).await.unwrap();
}
