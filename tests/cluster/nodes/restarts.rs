//! A member that is killed and started again and again, as by a supervisor that has no patience.

use serde_json::Value;
use support::harness::{Account, eventually};
use support::processes::{Processes, program};

/// More than the certificates that a node may have at once.
const RESTARTS: usize = 20;

/// The certificates that nodes were given.
fn certificates(processes: &Processes) -> Vec<Value> {
    let listed =
        program().args(["certs", "list", "--json", "--config"]).arg(processes.settings(0)).output().unwrap();
    let listed: Value = serde_json::from_slice(&listed.stdout).unwrap_or_default();
    listed["certificates"].as_array().cloned().unwrap_or_default()
}

#[tokio::test]
async fn a_member_that_is_killed_many_times_comes_back_with_the_certificate_that_it_has() {
    let mut processes = Processes::start("").await;
    let client = processes.client();
    let before = eventually("all three are written down", async || {
        Some(certificates(&processes)).filter(|all| all.len() == 3)
    })
    .await;
    for restart in 0..RESTARTS {
        processes.kill(2);
        processes.spawn(2);
        eventually(&format!("it serves after restart {restart}"), async || {
            client.get(2, "/ready").send().await.is_ok_and(|reply| reply.status == 200).then_some(())
        })
        .await;
    }
    assert_eq!(certificates(&processes), before);
    let account = Account::open(&client).await;
    account.ask(&client, 2, "GET", "/users/me").await.is(200);
}
