//! Who votes and who leads, as operators want it.

use std::sync::Arc;

use conclave::app::nodes::NodeRequestHandler;
use conclave::app::nodes::messages::{self, Change, NodeResponse};
use conclave::leader::{Leader, NodeHandler};
use conclave::tenants::{Limits, Tenants};
use conclave_cluster::NodeId;
use futures_util::future::BoxFuture;
use serde_json::{Value, json};
use support::client::Client;
use support::harness::{Account, Own, TEST_TIMEOUT, eventually};
use tokio::time::Instant;

use super::{Crew, write};

fn member(all: &Value, node: u64) -> &Value {
    let members = all["members"].as_array().unwrap();
    members.iter().find(|member| member["node"] == node).unwrap()
}

#[tokio::test]
async fn a_read_replica_serves_and_never_votes_until_it_is_promoted() {
    let mut crew = Crew::grown(2, "").await;
    let third = crew.add("");
    let token = crew.token(1, &["--learner"]);
    crew.join(third, &token);
    crew.ready(third).await;
    crew.says(third, "is a permanent learner").await;
    let client = crew.client();
    let account = Account::open(&client).await;
    write(&client, &account, third, "through-the-replica").await;
    // It stays one when it comes back.
    crew.kill(third);
    crew.start(third);
    crew.ready(third).await;
    account.ask(&client, third, "GET", "/roles/through-the-replica").await.is(200);
    let all = crew.members(third).unwrap();
    assert_eq!((&all["voters"], &all["role"]), (&json!(2), &json!("learner")));
    assert_eq!(member(&all, 3)["wanted"], "learner");
    assert!(crew.must(third, &["members"]).contains("2 voters, can lose 0"));
    crew.refuses(0, &["step-down", "--to", "3"], 1, "");

    // With a vote; twice is the same, at any node.
    crew.insist(third, &["promote", "3"]).await;
    crew.voters(0, 3).await;
    assert!(crew.must(1, &["promote", "3"]).contains("can lose 1"));
    // And without one again, also if it leads.
    crew.insist(0, &["step-down", "--to", "3"]).await;
    assert_eq!(crew.leader(0).await, third);
    crew.insist(third, &["demote", "3"]).await;
    let all = crew.voters(0, 2).await;
    assert_eq!(
        (&member(&all, 3)["is_voter"], &member(&all, 3)["wanted"]),
        (&json!(false), &json!("learner"))
    );
    write(&client, &account, third, "after").await;
    crew.kill(third);
    crew.start(third);
    crew.ready(third).await;
    crew.voters(0, 2).await;
}

#[tokio::test]
async fn leadership_goes_where_it_is_told() {
    let crew = Crew::grown(3, "").await;
    for to in ["2", "3", "1"] {
        // Another one may be faster where the machine is busy, and then it is said.
        eventually(&format!("node {to} leads"), async || {
            let output = crew.run(0, &["step-down", "--to", to]);
            (output.status.success() && crew.leader(1).await + 1 == to.parse::<usize>().unwrap())
                .then_some(())
        })
        .await;
    }
    // Each try by itself: on a busy machine an election may come between, or one that failed may have been carried out.
    eventually("another one leads, after one election", async || {
        let before = crew.leader(2).await;
        let follower = (before + 1) % 3;
        let read_term = || crew.members(follower)?["term"].as_u64();
        let term = read_term()?;
        let output = crew.run(follower, &["step-down"]);
        let has_changed = output.status.success() && crew.leader(follower).await != before;
        (has_changed && read_term()? == term + 1).then_some(())
    })
    .await;
    eventually("whoever leads may be told to", async || {
        let now = (crew.leader(2).await + 1).to_string();
        let output = crew.run(1, &["step-down", "--to", &now]);
        let said = String::from_utf8_lossy(&output.stdout).contains(&format!("node {now} leads"));
        (output.status.success() && said).then_some(())
    })
    .await;
    crew.refuses(0, &["step-down", "--to", "9"], 1, "9");
}

#[tokio::test]
async fn commands_that_name_nobody_or_nonsense_say_so() {
    let mut crew = Crew::grown(1, "").await;
    for verb in ["promote", "demote"] {
        crew.refuses(0, &[verb, "9"], 1, "node 9 is not a member");
        crew.refuses(0, &[verb, "0"], 2, "");
        crew.refuses(0, &[verb, "one"], 2, "");
        crew.refuses(0, &[verb], 2, "");
    }
    crew.refuses(0, &["remove", "9"], 1, "");
    crew.refuses(0, &["remove", "1"], 1, "last");
    crew.refuses(0, &["demote", "1"], 1, "last");
    crew.refuses(0, &["replace", "9"], 1, "");
    crew.refuses(0, &["replace", "9", "--with", "1"], 1, "node 9 is not a member");
    crew.refuses(0, &["replace", "1", "--with", "1"], 1, "a node cannot replace itself");
    crew.refuses(0, &["replace", "1", "--with", "9"], 1, "node 9 is not a member");
    crew.refuses(0, &["token", "create", "--replaces", "9"], 1, "");
    crew.refuses(0, &["certs", "rotate", "9"], 1, "");
    crew.refuses(0, &["certs", "revoke", "9"], 1, "");
    crew.refuses(0, &["certs", "revoke", "x"], 2, "");
    crew.refuses(0, &["token", "revoke", "00000000-0000-4000-8000-000000000000"], 1, "");
    let client = Client::new(vec![crew.machines[0].http]);
    let account = Account::open(&client).await;
    // None of it is for those who only have an account.
    for (method, path) in [("POST", "/v1/cluster/step-down"), ("DELETE", "/v1/cluster/members/1")] {
        let body = json!({});
        client.ask(0, method, path).by(&account.token).json(&body).await.says(401, "not_operator");
    }
    // A folder with another key is that of another operator.
    let stranger = crew.add("");
    let text = std::fs::read_to_string(crew.settings(stranger)).unwrap();
    let (own, theirs) = (crew.machines[0].http.to_string(), crew.machines[stranger].http.to_string());
    std::fs::write(crew.settings(stranger), text.replace(&theirs, &own)).unwrap();
    crew.refuses(stranger, &["members"], 1, "own.kek");
    drop(conclave::auth::kek::Kek::read_or_create_file(&crew.settings(stranger).with_file_name("own.kek")));
    crew.refuses(stranger, &["members"], 1, "(not_operator)");

    // Nobody is there to ask.
    crew.kill(0);
    for command in [
        &["members"][..],
        &["token", "create"],
        &["token", "list"],
        &["promote", "1"],
        &["demote", "1"],
        &["remove", "1"],
        &["replace", "1"],
        &["step-down"],
        &["certs", "list"],
        &["certs", "rotate"],
        &["certs", "revoke", "1"],
        &["setup"],
        &["health"],
    ] {
        crew.refuses(0, command, 1, &own);
    }
}

#[tokio::test]
async fn without_a_majority_every_change_is_refused_in_time_and_members_still_answers() {
    let mut crew = Crew::grown(3, "").await;
    crew.kill(1);
    crew.kill(2);
    eventually("it says that it can do nothing", async || {
        crew.must(0, &["members"]).contains("no reads or writes").then_some(())
    })
    .await;
    for command in [
        &["remove", "2"][..],
        &["promote", "2"],
        &["demote", "2"],
        &["step-down"],
        &["token", "create"],
        &["token", "list"],
        &["certs", "rotate", "1"],
        &["certs", "revoke", "2"],
    ] {
        let began = tokio::time::Instant::now();
        crew.refuses(0, command, 1, "");
        assert!(began.elapsed().as_secs() < 8, "{command:?} took {:?}", began.elapsed());
    }
    crew.refuses(0, &["health"], 1, "not ready");
    crew.start(1);
    crew.ready(1).await;
    crew.ready(0).await;
    let all = crew.members(0).unwrap();
    assert_eq!(all["voters"], json!(3), "nothing of it was carried out later: {all}");
}

/// Reports that the node has applied nothing.
struct Behind(NodeRequestHandler);

impl NodeHandler for Behind {
    fn answer(&self, from: NodeId, request: Vec<u8>, deadline: Instant) -> BoxFuture<'static, Vec<u8>> {
        let answering = self.0.answer(from, request, deadline);
        Box::pin(async move {
            let mut answer: NodeResponse = messages::decode(&answering.await).unwrap();
            if let NodeResponse::Report(report) = &mut answer {
                report.applied = 0;
            }
            messages::encode(&answer)
        })
    }
}

#[tokio::test]
async fn a_learner_is_promoted_only_once_it_has_applied_the_log() {
    let own = Own::start(3, "").await;
    let account = Account::open(&own).await;
    for number in 0..101 {
        write(&own, &account, 0, &format!("role-{number}")).await;
    }

    let leader = own.leader().await;
    let learner = &own.nodes[(leader + 1) % 3];
    let node = learner.cluster().identity().node.0;
    let change = |change| own.nodes[leader].app().change_members(change, Instant::now() + TEST_TIMEOUT);
    eventually("a demotion", async || change(Change::Demote { node }).await.ok()).await;

    let cluster = learner.cluster();
    let tenants = Tenants::proposing_to(cluster.clone(), Limits::default(), TEST_TIMEOUT).await.unwrap();
    let serve = |handler: Arc<dyn NodeHandler>| Leader::new(cluster.clone(), tenants.clone()).serve(handler);
    let truthful = || NodeRequestHandler(Arc::downgrade(learner.app()));

    serve(Arc::new(Behind(truthful())));
    eventually("a rejection for the backlog", async || {
        let rejection = change(Change::Promote { node }).await.unwrap_err();
        rejection.to_string().contains("has yet to apply").then_some(())
    })
    .await;

    serve(Arc::new(truthful()));
    eventually("a promotion", async || change(Change::Promote { node }).await.ok()).await;
}
