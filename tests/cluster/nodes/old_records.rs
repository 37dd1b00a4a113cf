//! Old audit records outlive the nodes that wrote them, also where these are replaced one after the other.

use std::fs;
use std::path::PathBuf;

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

/// Starts a learner on a new machine. As long as the folder is there that this returns, it has no files with old records:
/// they are written under that name first. So it may come before there are any, which saves time.
fn add_spare(crew: &mut Crew) -> PathBuf {
    let machine = crew.add("");
    let token = crew.token(0, &["--learner"]);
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
    let write = |writer| create_roles(&client, &account, writer);
    tokio::join!(write(0), write(1), write(2), write(3), write(4));
    let head = account.ask(&client, 0, "GET", "/audit/head").await.is(200).text("hash");
    let obstacles = [(); 3].map(|()| add_spare(&mut crew));
    for machine in 3..6 {
        crew.ready(machine).await;
    }
    let path = |name: &str| crew.folder.path().join(name).display().to_string();
    let (backup, log) = (path("backup"), path("log"));
    eventually("old records have left the rows", async || {
        // A backup has a file for each 1,024 of them.
        let saved = crew.run(0, &["backup", "save", &backup, "--json"]);
        let saved: Value = serde_json::from_slice(&saved.stdout).ok()?;
        (saved["files"] == 3).then_some(())
    })
    .await;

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

    crew.must(5, &["audit", "export", "--account", &account.id, "--out", &log]);
    let output = program().args(["audit", "verify", &log, "--head", &head]).output().unwrap();
    assert!(output.status.success(), "{}", said(&output));
    let records = fs::read_to_string(&log).unwrap();
    assert_eq!(records.matches("\"role.create\"").count(), 5_000);
}
