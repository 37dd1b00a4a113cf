//! Old audit records outlive the nodes that wrote them, also where a cluster grows, or all nodes are replaced.

use std::fs;
use std::path::PathBuf;

use conclave::domain::AccountId;
use conclave::domain::audit::Trail;
use conclave::domain::audit::block::name_of;
use serde_json::{Value, json};
use support::client::Client;
use support::harness::{Account, eventually};
use support::processes::program;

use super::{Crew, said};

/// Creates 1,000 roles, 100 at a time.
async fn create_roles(client: &Client, account: &Account, writer: usize) {
    for round in 0..10 {
        let key = format!("roles-{writer}-{round}");
        let create = |role: usize| json!({"action": "create_role", "name": format!("{key}-{role}")});
        let body = json!({"actions": (0..100).map(create).collect::<Vec<Value>>()});
        eventually("100 roles are created", async || {
            let ask = account.ask(client, writer, "POST", "/transactions").key(&key).json(&body);
            ask.send().await.is_ok_and(|reply| reply.status == 200).then_some(())
        })
        .await;
    }
}

/// Creates 5,000 roles, and returns the hash of the last audit record.
async fn fill_audit_log(client: &Client, account: &Account) -> String {
    let write = |writer| create_roles(client, account, writer);
    tokio::join!(write(0), write(1), write(2), write(3), write(4));
    account.ask(client, 0, "GET", "/audit/head").await.is(200).text("hash")
}

async fn wait_for_archive(crew: &Crew) {
    let backup = crew.folder.path().join("backup").display().to_string();
    eventually("old records have left the rows", async || {
        // A backup has a file for each 1,024 of them.
        let saved = crew.run(0, &["backup", "save", &backup, "--json"]);
        let saved: Value = serde_json::from_slice(&saved.stdout).ok()?;
        (saved["files"] == 3).then_some(())
    })
    .await;
}

fn verify_audit_log(crew: &Crew, machine: usize, account: &Account, head: &str) {
    let log = crew.folder.path().join("log").display().to_string();
    crew.must(machine, &["audit", "export", "--account", &account.id, "--out", &log]);

    let output = program().args(["audit", "verify", &log, "--head", head]).output().unwrap();
    assert!(output.status.success(), "{}", said(&output));
    let records = fs::read_to_string(&log).unwrap();
    assert_eq!(records.matches("\"role.create\"").count(), 5_000);
}

/// Starts a node on a new machine. As long as the folder is there that this returns, it has no files with old records:
/// they are written under that name first. So it may come before there are any, which saves time.
fn add_spare(crew: &mut Crew, token_flags: &[&str]) -> PathBuf {
    let machine = crew.add("");
    let token = crew.token(0, token_flags);
    let mut join = crew.command(machine, &["join", "--no-start"]);
    let output = join.env("CONCLAVE_JOIN_TOKEN", token).output().unwrap();
    assert!(output.status.success(), "{}", said(&output));
    let obstacle = crew.data(machine).join("history/file.new");
    fs::create_dir_all(&obstacle).unwrap();
    crew.start(machine);
    obstacle
}

/// Has a spare take the place of a node: 4 that of 1, and so on. Insists as long as it is refused.
async fn replace(crew: &Crew, node: u64) {
    let (old, new) = (node.to_string(), (node + 3).to_string());
    eventually(&format!("node {old} is replaced"), async || {
        // Once it is done, the same again is refused. So what counts is who is left.
        crew.run(3, &["replace", &old, "--with", &new]);
        let all = crew.members(3)?;
        all["members"].as_array()?.iter().all(|member| member["node"] != node).then_some(())
    })
    .await;
}

#[tokio::test]
async fn all_nodes_are_replaced_in_a_row_and_no_old_record_is_lost() {
    let mut crew = Crew::grown(3, "").await;
    let client = crew.client();
    let account = Account::open(&client).await;
    let head = fill_audit_log(&client, &account).await;
    let obstacles = [(); 3].map(|()| add_spare(&mut crew, &["--learner"]));
    for machine in 3..6 {
        crew.ready(machine).await;
    }
    wait_for_archive(&crew).await;

    // Of the three voters after that, two have the files. After the next one it would be one.
    replace(&crew, 1).await;
    eventually("the next one is refused", async || {
        let output = crew.run(3, &["replace", "2", "--with", "5"]);
        said(&output).contains("node 2 has archived audit records that node").then_some(())
    })
    .await;
    for obstacle in &obstacles {
        fs::remove_dir(obstacle).unwrap();
    }
    replace(&crew, 2).await;
    replace(&crew, 3).await;
    crew.voters(5, 3).await;

    verify_audit_log(&crew, 5, &account, &head);
}

#[tokio::test]
async fn a_cluster_that_grows_from_one_node_can_lose_it_as_soon_as_it_says_so() {
    let mut crew = Crew::grown(1, "").await;
    let client = crew.client();
    let account = Account::open(&client).await;
    let head = fill_audit_log(&client, &account).await;
    wait_for_archive(&crew).await;

    let obstacles = [(); 2].map(|()| add_spare(&mut crew, &[]));
    for node in ["2", "3"] {
        eventually("the promotion is refused", async || {
            said(&crew.run(0, &["promote", node]))
                .contains("still lacks archived audit records")
                .then_some(())
        })
        .await;
    }
    assert_eq!(crew.members(0).unwrap()["voters"], 1);

    // With a second copy, the third node need not wait for its own.
    fs::remove_dir(&obstacles[0]).unwrap();
    crew.voters(0, 3).await;
    crew.kill(0);
    eventually("a new leader", async || crew.members(1)?["leader"].as_u64().filter(|node| *node != 1)).await;
    verify_audit_log(&crew, 1, &account, &head);
}

#[tokio::test]
async fn a_file_that_the_only_voter_has_lost_stops_no_promotion() {
    let mut crew = Crew::grown(1, "").await;
    let client = crew.client();
    let account = Account::open(&client).await;
    fill_audit_log(&client, &account).await;
    wait_for_archive(&crew).await;
    let file = name_of(AccountId::parse(&account.id).unwrap(), Trail::Acts, 1);
    fs::remove_file(crew.data(0).join("history").join(file)).unwrap();

    let machine = crew.add("");
    let token = crew.token(0, &[]);
    crew.join(machine, &token);

    crew.voters(0, 2).await;
}
