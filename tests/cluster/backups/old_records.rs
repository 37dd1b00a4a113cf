//! Old audit records, which are in files, come back with a backup: in a new cluster, and in one that gets the account.

use bytes::Bytes;
use conclave::app::backups::NotRestored;
use conclave::app::nodes::messages::Change;
use conclave::domain::audit::block::name_of;
use conclave::domain::audit::{self, Trail};
use conclave::domain::{AccountId, Origin, level};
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_fails_if_its_files_were_stored_for_other_voters() {
    let deadline = || tokio::time::Instant::now() + TEST_TIMEOUT;
    let source = Own::start(1, "").await;
    let id = AccountId::parse(&Account::open(&source).await.id).unwrap();
    fill(&source.nodes[0], id).await;
    wait_for_archive(&source.nodes[0], id).await;

    let mut saving = source.nodes[0].app().backup(Some(id), deadline()).await.unwrap().parts;
    let mut backup = Vec::new();
    while let Some(part) = saving.recv().await {
        backup.extend(part.unwrap());
    }
    let backup = Bytes::from(backup);

    let target = source.start_with_same_key(3).await;
    let leader = target.leader().await;
    let app = target.nodes[leader].app();
    eventually("the cluster archives records", async || {
        (level::of(&view(&target.nodes[leader]).await).unwrap() >= level::HISTORY).then_some(())
    })
    .await;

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
