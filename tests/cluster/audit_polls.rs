//! A client that polls an audit log learns of a restore, and skips no event of the new cluster.

use serde_json::{Value, json};
use support::client::Client;
use support::harness::{Account, Own, PASSWORD};
use support::processes::{Processes, told};

use crate::backups::{Single, settings_beside, text};

async fn read(client: &Client, account: &Account, path: &str) -> Value {
    account.ask(client, 0, "GET", path).await.is(200).json
}

async fn create_roles(client: &Client, account: &Account, prefix: &str, count: usize) {
    for number in 0..count {
        account
            .send(client, 0, "POST", "/roles", json!({"name": format!("{prefix}-{number}")}))
            .await
            .is(201);
    }
}

/// The query that continues after a page.
fn resume(page: &Value) -> String {
    format!("cursor={}", page["resume"].as_str().unwrap())
}

fn list_codes(page: &Value) -> Vec<&str> {
    page["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|event| event["metadata"]["event_code"].as_str().unwrap())
        .collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_poll_gets_a_reset_and_then_all_events_of_the_restored_cluster() {
    let mut processes = Processes::start("").await;
    let client = processes.client();
    let account = Account::open(&client).await;
    let behind = read(&client, &account, "/audit/ocsf").await;
    let saved = read(&client, &account, "/audit/head").await["sequence"].clone();

    let folder = tempfile::tempdir().unwrap();
    let file = text(&folder.path().join("all.backup"));
    told(&["backup", "save", &file, "--config", &text(processes.settings(0)), "--json"]);
    create_roles(&client, &account, "lost", 3).await;
    let ahead = read(&client, &account, &format!("/audit/ocsf?{}", resume(&behind))).await;
    assert_eq!(list_codes(&ahead), ["role.create"; 3]);
    for node in 0..3 {
        processes.kill(node);
    }

    let settings = settings_beside(processes.settings(0), folder.path(), "new");
    told(&["backup", "restore", &file, "--config", &text(&settings), "--json"]);
    let node = Single::start(&settings).await;
    let client = &node.client;
    let token = account.sign_in(client, 0, &account.email, PASSWORD).await.is(200).text("access_token");
    let account = Account { token, ..account };

    // A number shows the restore while the log is shorter.
    let last = &ahead["items"][2]["metadata"]["sequence"];
    let by_number = read(client, &account, &format!("/audit/ocsf?after={last}")).await;
    assert_eq!(list_codes(&by_number), ["reset"]);
    assert_eq!(by_number["items"][0]["metadata"]["sequence"], saved);

    // A cursor also does when the numbers are in use again, and when no event was lost.
    create_roles(client, &account, "later", 3).await;
    for page in [&ahead, &behind] {
        let records = read(client, &account, &format!("/audit?{}", resume(page))).await;
        assert_eq!((&records["items"], &records["reset"]), (&json!([]), &json!({"after": saved})));

        let reset = read(client, &account, &format!("/audit/ocsf?{}", resume(page))).await;
        assert_eq!(reset["items"], by_number["items"]);

        let rest = read(client, &account, &format!("/audit/ocsf?{}", resume(&reset))).await;
        assert_eq!(list_codes(&rest), ["session.open", "role.create", "role.create", "role.create"]);
    }
}

#[tokio::test]
async fn without_a_restore_a_poll_gets_each_record_once() {
    let cluster = Own::start(1, "").await;
    let account = Account::open(&cluster).await;
    let path = "/audit/ocsf?action=role.*&limit=1";
    let mut page = read(&cluster, &account, path).await;
    create_roles(&cluster, &account, "new", 2).await;

    for expected in [1, 1, 0, 0] {
        page = read(&cluster, &account, &format!("{path}&{}", resume(&page))).await;
        assert_eq!(list_codes(&page), vec!["role.create"; expected]);
    }

    let beyond = read(&cluster, &account, "/audit/ocsf?after=999").await;
    assert_eq!((&beyond["items"], &beyond["reset"]), (&json!([]), &Value::Null));
    assert_eq!(read(&cluster, &account, "/audit?order=desc").await["resume"], Value::Null);
}
