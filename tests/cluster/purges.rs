//! A large group and role are gone at once on every node, and a new leader deletes their rows.

use std::fmt::Write as _;

use serde_json::json;
use support::client::Client;
use support::harness::{Account, eventually};
use support::processes::Processes;

/// Three pages of a purge.
const USERS: usize = 1_100;

async fn count_pending(client: &Client, node: usize) -> u64 {
    let page = client.get(node, "/metrics").await.is(200);
    let text = String::from_utf8_lossy(&page.body);
    text.lines().find_map(|line| line.strip_prefix("conclave_purges_pending ")).unwrap().parse().unwrap()
}

async fn check_members(client: &Client, account: &Account, node: usize) {
    for path in ["/groups/staff/members", "/roles/reader/members"] {
        assert_eq!(account.ask(client, node, "GET", path).await.is(200).items().len(), 1, "{path}");
    }
    for (user, count) in [("user-7", 1), ("user-8", 0)] {
        for list in ["roles", "groups"] {
            let path = format!("/users/{user}/{list}");
            assert_eq!(account.ask(client, node, "GET", &path).await.is(200).items().len(), count, "{path}");
        }
    }
}

#[tokio::test]
async fn names_that_are_created_again_inherit_nothing_while_a_new_leader_finishes() {
    let mut processes = Processes::start("").await;
    let client = processes.client();
    let leader = processes.leader(&[0, 1, 2]).await;
    let account = Account::open(&client).await;
    account.role(&client, "reader", &["doc:read"]).await;

    let mut file = "username,groups,roles\n".to_owned();
    for number in 0..USERS {
        writeln!(file, "user-{number},staff,reader").unwrap();
    }
    account.import(&client, "").file("users.csv", file).run().await;

    for path in ["/groups/staff", "/roles/reader"] {
        account.ask(&client, leader, "DELETE", path).await.is(204);
    }
    account.role(&client, "reader", &["doc:write"]).await;
    account.send(&client, leader, "POST", "/groups", json!({"name": "staff"})).await.is(201);
    for path in ["/groups/staff/members/users/user-7", "/users/user-7/roles/reader"] {
        account.ask(&client, leader, "PUT", path).await.is(200);
    }
    for node in 0..3 {
        check_members(&client, &account, node).await;
    }

    processes.kill(leader);
    let others: Vec<usize> = (0..3).filter(|node| *node != leader).collect();
    let successor = processes.leader(&others).await;
    eventually("the end of the purge", async || (count_pending(&client, successor).await == 0).then_some(()))
        .await;
    check_members(&client, &account, successor).await;

    processes.spawn(leader);
    processes.ready(leader).await;
    processes.are_equal().await;
}
