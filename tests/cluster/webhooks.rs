//! Events reach a receiver on this machine: all of them, in order, signed; also while the leader dies.

mod options;
mod provisioning;
pub(crate) mod receiver;

use std::fs;
use std::time::Duration;

use conclave::app::Request;
use conclave::auth::kek::Kek;
use conclave::domain::console::ConsoleCommand;
use conclave::domain::webhook::{DeadLetter, Progress, WebhookCommand};
use conclave::domain::{AccountId, Action, Actor, Command, Label, Origin, Timestamp};
use serde_json::{Value, json};
use support::client::Client;
use support::console::Visitor;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, TEST_TIMEOUT, eventually};
use support::processes::{Processes, told};
use tokio::time::{Instant, sleep};

use crate::backups::{Single, settings_beside, text};
use receiver::{Receiver, SILENCE};

const ALLOWED: &str = "outbound_allow = ['127.0.0.1']\n";

/// A webhook for these events, and its secret.
async fn webhook(client: &Client, account: &Account, to: &Receiver, types: &[&str]) -> (String, String) {
    let new = json!({"url": to.url(), "types": types});
    let made = account.send(client, 0, "POST", "/webhooks", new).await.is(201);
    (made.text("id"), made.text("secret"))
}

async fn new_role(client: &Client, account: &Account, node: usize, name: &str) {
    let body = json!({"name": name});
    eventually("a role is made", async || {
        let sent = account.ask(client, node, "POST", "/roles").key(name).json(&body).send().await.ok()?;
        (sent.status == 201).then_some(())
    })
    .await;
}

/// The newest record of the account.
async fn last_record(client: &Client, account: &Account) -> u64 {
    let head = account.ask(client, 0, "GET", "/audit/head").await.is(200);
    head.json["sequence"].as_u64().unwrap()
}

async fn has_taken(receiver: &Receiver, last: u64) -> Vec<u64> {
    eventually("the receiver has all events", async || {
        let taken = receiver.taken();
        taken.contains(&last).then_some(taken)
    })
    .await
}

async fn show(client: &Client, account: &Account, webhook: &str) -> Value {
    account.ask(client, 1, "GET", &format!("/webhooks/{webhook}")).await.is(200).json
}

/// The root user, signed in to the console.
async fn visitor(cluster: &Own, account: &Account) -> Visitor {
    let key = Kek::read_file(&cluster.data(0).with_file_name("conclave.kek")).unwrap();
    let base = json!({"base": OPENID_BASE});
    cluster.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    Visitor::enter(cluster, account, &account.email).await
}

/// Writes down that the receiver has refused an event four times. For a leader that takes six minutes.
async fn give_up(cluster: &Own, account: &Account, webhook: &str, sequence: u64) {
    let label = |text| Label::parse(text).unwrap();
    let (action, answer) = (label("account.create"), label("500 <b>broken</b>"));
    let letter = DeadLetter { hash: [0; 32], action, at: Timestamp(1), status: 500, answer };
    let progress = Progress {
        webhook: webhook.parse().unwrap(),
        position: 0,
        replayed: Vec::new(),
        last_success: None,
        last_error: None,
        failing_since: None,
        dead: vec![(sequence, letter)],
        renewed_at: None,
        is_gone: false,
        ordered: 0,
    };
    let command = Command {
        account: AccountId::parse(&account.id).unwrap(),
        by: Actor::System,
        origin: Origin::default(),
        expect: Vec::new(),
        action: Action::Console(ConsoleCommand::Webhooks(WebhookCommand::Settle(vec![progress]))),
    };
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    cluster.nodes[0].app().execute(&command, &request).await.unwrap();
}

#[tokio::test]
async fn events_come_once_in_order_and_signed() {
    let cluster = Own::start(3, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let receiver = Receiver::open(&[]).await;
    let (id, secret) = webhook(&cluster, &account, &receiver, &[]).await;
    for node in 0..9 {
        new_role(&cluster, &account, node, &format!("role-{node}")).await;
    }
    let last = last_record(&cluster, &account).await;
    let taken = has_taken(&receiver, last).await;
    assert_eq!(taken, (last - 9..=last).collect::<Vec<_>>(), "from its own making on");
    let got = receiver.got();
    assert_eq!(got.len(), 10, "{got:?}");
    assert_eq!(got[0].body["type"], "webhook.create");
    let record = account.ask(&cluster, 2, "GET", &format!("/audit?after={}", last - 1)).await.is(200);
    assert_eq!(got[9].body["data"], record.items()[0]);
    assert_eq!(got[9].body["timestamp"], record.items()[0]["at"]);
    let expected = format!("evt_{}_{last}-{}", account.id, &record.items()[0]["hash"].as_str().unwrap()[..8]);
    assert_eq!(got[9].id, expected);
    assert!(got.iter().all(|got| got.is_signed_by(&secret) == 1));
    eventually("how far it has come is written down", async || {
        show(&cluster, &account, &id).await["last_success_at"].as_str().map(drop)
    })
    .await;

    // While it is paused events wait. Then those come that are wanted now, with two signatures.
    let path = format!("/webhooks/{id}");
    account.send(&cluster, 0, "PATCH", &path, json!({"state": "paused", "types": ["user.*"]})).await.is(200);
    let new = account.ask(&cluster, 1, "POST", &format!("{path}/secret")).await.is(201).text("secret");
    let ann = account.user(&cluster, "ann", &[]).await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(receiver.got().len(), 10);
    account.send(&cluster, 2, "PATCH", &path, json!({"state": "active"})).await.is(200);
    let user = eventually("the waiting event", async || receiver.got().get(10).cloned()).await;
    assert_eq!(user.body["type"], "user.create");
    assert_eq!(user.body["data"]["target"], format!("user/{}", ann.id));
    assert_eq!((user.is_signed_by(&secret), user.is_signed_by(&new)), (2, 2));

    // Whoever tries it gets the answer at once; and what was lost comes again, with the same id.
    let tried = account.ask(&cluster, 0, "POST", &format!("{path}/test")).await.is(200).json;
    assert_eq!(tried, json!({"delivered": true, "answer": "200 seen"}));
    assert_eq!(receiver.got()[11].body["type"], "webhook.test");
    let again = json!({"from": user.body["data"]["sequence"]});
    account.send(&cluster, 1, "POST", &format!("{path}/replay"), again).await.is(202);
    let again = eventually("it comes again", async || receiver.got().get(12).cloned()).await;
    assert_eq!((&again.id, &again.body), (&user.id, &user.body));
}

#[tokio::test]
async fn a_custom_header_reaches_only_the_url_that_it_was_entered_for() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let (first, second) = (Receiver::open(&[]).await, Receiver::open(&[]).await);
    let header = |name: &str| json!({"name": name, "value": "Bearer s3cret"});
    let new = |name: &str| json!({"url": first.url(), "header": header(name)});
    let spoofed = account.send(&cluster, 0, "POST", "/webhooks", new("Webhook-Signature")).await.is(400);
    assert_eq!(spoofed.text("field"), "header.name");
    let made = account.send(&cluster, 0, "POST", "/webhooks", new("Authorization")).await.is(201);
    assert_eq!(made.text("header_name"), "Authorization");
    let event = eventually("the first event", async || first.got().first().cloned()).await;
    assert_eq!(event.authorization.as_deref(), Some("Bearer s3cret"));
    event.is_signed_by(&made.text("secret"));

    // The body of a response could echo the value.
    let path = format!("/webhooks/{}", made.text("id"));
    let test =
        async || account.ask(&cluster, 0, "POST", &format!("{path}/test")).await.is(200).text("answer");
    assert_eq!(test().await, "200");
    for shown in [path.as_str(), "/webhooks", "/audit"] {
        let body = account.ask(&cluster, 0, "GET", shown).await.is(200).json.to_string();
        assert!(body.contains("Authorization") && !body.contains("s3cret"), "{body}");
    }

    let moved = account.send(&cluster, 0, "PATCH", &path, json!({"url": second.url()})).await.is(400);
    assert_eq!(moved.text("field"), "header");
    account.send(&cluster, 0, "PATCH", &path, json!({"url": second.url(), "header": null})).await.is(200);
    assert_eq!(test().await, "200 seen");
    assert!(second.got().iter().all(|got| got.authorization.is_none()));
    let back = json!({"url": first.url(), "header": {"name": "authorization", "value": "Bearer new"}});
    account.send(&cluster, 0, "PATCH", &path, back).await.is(200);
    test().await;
    assert_eq!(first.got().last().unwrap().authorization.as_deref(), Some("Bearer new"));
}

#[tokio::test]
async fn what_a_receiver_does_not_take_comes_again_until_it_is_gone() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let begun = Instant::now();
    let mut receivers = Vec::new();
    for answer in [500, 404, 503, SILENCE] {
        let receiver = Receiver::open(&[answer]).await;
        let (id, _) = webhook(&cluster, &account, &receiver, &["webhook.create"]).await;
        receivers.push((answer, id, receiver));
    }
    let gone = Receiver::open(&[410]).await;
    let (id, _) = webhook(&cluster, &account, &gone, &[]).await;
    for (answer, id, receiver) in &receivers {
        let got = eventually("the event comes again", async || {
            let got = receiver.got();
            (got.len() > 1).then_some(got)
        })
        .await;
        assert_eq!((got[0].status, got[1].status), (*answer, 200));
        assert_eq!((&got[0].id, &got[0].body), (&got[1].id, &got[1].body));
        let error = eventually("the error is shown", async || {
            show(&cluster, &account, id).await["last_error"].as_str().map(str::to_owned)
        })
        .await;
        let expected = if *answer == SILENCE { "no response within 15 s" } else { "seen" };
        assert!(error.contains(expected), "{error}");
    }
    assert!(begun.elapsed() > Duration::from_secs(15));
    eventually("it is disabled", async || {
        (show(&cluster, &account, &id).await["state"] == "disabled").then_some(())
    })
    .await;
    let seen = gone.got().len();
    new_role(&cluster, &account, 0, "late").await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!((seen, gone.got().len()), (1, 1));
    let active = json!({"state": "active"});
    account.send(&cluster, 0, "PATCH", &format!("/webhooks/{id}"), active).await.is(200);
    let last = last_record(&cluster, &account).await;
    has_taken(&gone, last).await;
    let (taken, not_taken) = cluster.nodes[0].app().webhook_counts();
    assert!(taken >= 5 && not_taken >= 5, "{taken} {not_taken}");
}

#[tokio::test]
async fn a_refused_event_is_shown_and_can_be_sent_again() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let receiver = Receiver::open(&[]).await;
    let (id, _) = webhook(&cluster, &account, &receiver, &["account.*", "user.*"]).await;
    let path = format!("/webhooks/{id}");
    account.send(&cluster, 0, "PATCH", &path, json!({"state": "paused"})).await.is(200);
    account.user(&cluster, "ann", &[]).await;
    give_up(&cluster, &account, &id, 1).await;
    let listed = account.ask(&cluster, 0, "GET", &format!("{path}/dead-letters")).await.is(200);
    let letter = &listed.items()[0];
    let shown = (&letter["sequence"], &letter["type"], &letter["status"]);
    assert_eq!(shown, (&json!(1), &json!("account.create"), &json!(500)));

    let mut ada = visitor(&cluster, &account).await;
    let page = ada.get(&path).await.says("1 event behind").says("500 &#60;b&#62;broken");
    page.says("Resend event 1");
    ada.post(&format!("{path}/replay"), &[("from", "1"), ("to", "1")]).await.says("Event 1 will be resent");
    account.send(&cluster, 0, "PATCH", &path, json!({"state": "active"})).await.is(200);
    has_taken(&receiver, 1).await;
    let types: Vec<Value> = receiver.got().into_iter().map(|got| got.body["type"].clone()).collect();
    assert_eq!(types, ["user.create", "account.create"], "what is new comes first");
}

/// The address of the receiver is allowed nowhere, so nothing may reach it.
#[tokio::test]
async fn an_inner_address_gets_nothing_unless_an_operator_allows_it() {
    let cluster = Own::start(1, "").await;
    let account = Account::open(&cluster).await;
    let receiver = Receiver::open(&[]).await;
    let (id, _) = webhook(&cluster, &account, &receiver, &[]).await;
    let tried = account.ask(&cluster, 0, "POST", &format!("/webhooks/{id}/test")).await.is(200).json;
    assert_eq!(tried["delivered"], false);
    assert!(tried["answer"].as_str().unwrap().contains("outbound_allow"), "{tried}");
    eventually("the error is shown", async || {
        show(&cluster, &account, &id).await["failing_since"].as_str().map(drop)
    })
    .await;
    assert!(receiver.got().is_empty());
}

#[tokio::test]
async fn no_event_is_lost_when_leaders_stop_and_die() {
    let mut processes = Processes::start(ALLOWED).await;
    let client = processes.client();
    let account = Account::open(&client).await;
    let receiver = Receiver::open(&[]).await;
    let (_, secret) = webhook(&client, &account, &receiver, &[]).await;

    // One that stops says how far it has come.
    let leader = processes.leader(&[0, 1, 2]).await;
    for number in 0..20 {
        new_role(&client, &account, number, &format!("before-{number}")).await;
    }
    let last = last_record(&client, &account).await;
    let first = has_taken(&receiver, last).await[0];
    assert!(processes.stop(leader).await.success());
    let other = (leader + 1) % 3;
    new_role(&client, &account, other, "after").await;
    has_taken(&receiver, last + 1).await;
    let ids: Vec<String> = receiver.got().into_iter().map(|got| got.id).collect();
    assert_eq!(ids.len(), 22, "an event came twice: {ids:?}");
    processes.spawn(leader);
    processes.ready(leader).await;

    // One that dies does not, so some events come twice.
    let leader = processes.leader(&[0, 1, 2]).await;
    let others = [(leader + 1) % 3, (leader + 2) % 3];
    for number in 0..40 {
        if number == 20 {
            processes.kill(leader);
        }
        new_role(&client, &account, others[number % 2], &format!("during-{number}")).await;
    }
    let head = account.ask(&client, others[0], "GET", "/audit/head").await.is(200);
    let last = head.json["sequence"].as_u64().unwrap();
    let taken = has_taken(&receiver, last).await;
    assert_eq!(taken, (first..=last).collect::<Vec<_>>(), "all, in order");
    assert!(receiver.got().iter().all(|got| got.is_signed_by(&secret) == 1));
}

/// Somebody may have tried a backup: real receivers are not to hear from the copy.
#[tokio::test(flavor = "multi_thread")]
async fn after_a_restore_nothing_is_sent_until_somebody_wants_it_and_all_hear_of_it() {
    let mut processes = Processes::start(ALLOWED).await;
    let client = processes.client();
    let account = Account::open(&client).await;
    let receiver = Receiver::open(&[]).await;
    let (id, _) = webhook(&client, &account, &receiver, &[]).await;
    let header = json!({"header": {"name": "Authorization", "value": "Bearer s3cret"}});
    account.send(&client, 0, "PATCH", &format!("/webhooks/{id}"), header).await.is(200);
    let folder = tempfile::tempdir().unwrap();
    let file = text(&folder.path().join("all.backup"));
    told(&["backup", "save", &file, "--config", &text(processes.settings(0)), "--json"]);
    new_role(&client, &account, 0, "lost").await;
    has_taken(&receiver, last_record(&client, &account).await).await;
    let before = receiver.got();
    for node in 0..3 {
        processes.kill(node);
    }

    let settings = settings_beside(processes.settings(0), folder.path(), "new");
    fs::write(&settings, fs::read_to_string(&settings).unwrap() + ALLOWED).unwrap();
    told(&["backup", "restore", &file, "--config", &text(&settings), "--json"]);
    let node = Single::start(&settings).await;
    let client = &node.client;
    let token = account.sign_in(client, 0, &account.email, PASSWORD).await.is(200).text("access_token");
    let account = Account { token, ..account };
    new_role(client, &account, 0, "later").await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(show(client, &account, &id).await["state"], "paused");
    assert_eq!(receiver.got().len(), before.len());

    // So does a feed that is to go on behind an event that is not there any more.
    let lost = before.last().unwrap().id.rsplit('_').next().unwrap();
    let feed = account.ask(client, 0, "GET", &format!("/events?after={lost}&until=1")).await.is(200);
    assert!(String::from_utf8_lossy(&feed.body).contains("event: reset"), "{feed:?}");

    account.send(client, 0, "PATCH", &format!("/webhooks/{id}"), json!({"state": "active"})).await.is(200);
    let last = last_record(client, &account).await;
    let after = eventually("the newest event", async || {
        let after = receiver.got().split_off(before.len());
        after.iter().any(|got| got.body["data"]["sequence"] == last).then_some(after)
    })
    .await;
    assert_eq!(after[0].body["type"], "reset");
    assert_eq!(after[0].authorization.as_deref(), Some("Bearer s3cret"));
    // What was sent before the backup may come again. No id stands for two events.
    for got in &after {
        assert!(before.iter().all(|other| other.id != got.id || other.body == got.body), "{got:?}");
    }
}

#[tokio::test]
async fn an_idle_cluster_that_is_looked_at_writes_nothing() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let receiver = Receiver::open(&[]).await;
    let (id, _) = webhook(&cluster, &account, &receiver, &[]).await;
    eventually("how far it has come is written down", async || {
        show(&cluster, &account, &id).await["last_success_at"].as_str().map(drop)
    })
    .await;
    let mut ada = visitor(&cluster, &account).await;
    let revision = || cluster.nodes[0].cluster().status().revision;
    eventually("three seconds without a write", async || {
        let before = revision();
        for page in ["", "/users", "/search?q=ada", "/webhooks", "/statistics", "/settings", "/me"] {
            ada.get(page).await.says("</html>");
        }
        sleep(Duration::from_secs(3)).await;
        (revision() == before).then_some(())
    })
    .await;
}
