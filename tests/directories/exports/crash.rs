//! A node is killed during its import. `scripts/export.sh` does the same with 100,000 users.

use std::fmt::Write as _;

use support::client::Client;
use support::harness::{Account, PASSWORD, eventually};
use support::processes::Processes;

use super::commands::Shell;
use super::{BCRYPT, exported, records};

const USERS: u64 = 1_000;

#[tokio::test]
async fn the_same_file_finishes_an_import_whose_node_was_killed() {
    let mut processes = Processes::start("").await;
    let leader = processes.leader(&[0, 1, 2]).await;
    let other = (leader + 1) % 3;
    let [doomed, survivor] = [leader, other].map(|node| Client::new(vec![processes.client_address(node)]));
    let account = Account::open(&doomed).await;
    let mut file = "email,groups,password_hash\n".to_owned();
    for number in 0..USERS {
        // Hashing the last passwords takes long enough for the kill.
        let password = if number < USERS - 40 { BCRYPT } else { PASSWORD };
        writeln!(file, "u{number}@example.com,staff,{password}").unwrap();
    }

    let id = account
        .import(&doomed, "plain_passwords=true")
        .file("users.csv", &file)
        .start()
        .await
        .is(202)
        .text("id");
    let acknowledged = eventually("progress", async || {
        let import = account.ask(&survivor, 0, "GET", &format!("/imports/{id}")).await.json;
        import["created"].as_u64().filter(|created| *created > 0)
    })
    .await;
    processes.kill(leader);
    processes.leader(&[other, (leader + 2) % 3]).await;

    let urls = processes.urls();
    let shell = Shell::new(&format!("{},{}", urls[leader], urls[other]), &account);
    let import = shell.pipe(&file, "import - --plain-passwords --yes --json").await.json();
    let [created, unchanged] = ["created", "unchanged"].map(|name| import[name].as_u64().unwrap());
    assert!(created > 0 && unchanged >= acknowledged && created + unchanged == USERS, "{import}");
    let users = records(&exported(&survivor, &account, "passwords=true").await, "user");
    assert_eq!(users.len() as u64, USERS);
    assert!(users.iter().all(|user| user["groups"][0] == "staff" && user["password_hash"].is_string()));

    processes.spawn(leader);
    processes.ready(leader).await;
    processes.are_equal().await;
}
