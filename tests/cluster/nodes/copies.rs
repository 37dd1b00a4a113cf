//! Two machines from one copy of a data folder never run as the same node.

use std::fs;
use std::process::Command;

use support::harness::Account;

use super::{Crew, write};

#[tokio::test]
async fn a_copied_data_folder_is_refused_while_another_process_runs_on_it() {
    let mut crew = Crew::grown(3, "").await;
    let client = crew.client();
    let account = Account::open(&client).await;
    let original = (crew.leader(0).await + 1) % 3;
    let node = crew.node(original);
    crew.kill(original);
    let copy = crew.add(&format!("join = ['{}']\n", crew.peer((original + 1) % 3)));
    let copied = Command::new("cp").arg("-a").args([crew.data(original), crew.data(copy)]).status().unwrap();
    assert!(copied.success());
    let key = |machine: usize| crew.data(machine).with_file_name("own.kek");
    fs::copy(key(original), key(copy)).unwrap();
    crew.start(original);
    crew.ready(original).await;
    write(&client, &account, original, "behind-the-copy").await;

    let runs_at = |address: String| format!("another process runs as node {node}, at {address} since 20");
    crew.refuses(copy, &["start"], 1, &runs_at(crew.peer(original)));
    // Nor while nobody leads.
    let others = [(original + 1) % 3, (original + 2) % 3];
    for other in others {
        crew.kill(other);
    }
    crew.refuses(copy, &["start"], 1, &runs_at(crew.peer(original)));
    for other in others {
        crew.start(other);
        crew.ready(other).await;
    }
    account.ask(&client, others[0], "GET", "/roles/behind-the-copy").await.is(200);

    // Whichever comes second is the copy.
    crew.kill(original);
    crew.start(copy);
    crew.ready(copy).await;
    account.ask(&crew.client(), copy, "GET", "/roles/behind-the-copy").await.is(200);
    crew.refuses(original, &["start"], 1, &runs_at(crew.peer(copy)));
}
