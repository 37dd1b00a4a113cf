//! Mail servers that refuse or are away, many mails at once, and leaders that stop or are killed: each mail arrives, and arrives
//! once, except where a killed leader could not write down that it was taken.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use conclave::auth::kek::Kek;
use futures_util::future::join_all;
use serde_json::{Value, json};
use support::client::Client;
use support::clock::Forward;
use support::harness::sending::send_mails_to;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, TEST_TIMEOUT, eventually, free_address};
use support::mailbox::{Mailbox, SILENCE};
use support::processes::Processes;
use tokio::task::yield_now;
use tokio::time::timeout;

use super::{Post, address};

/// Lets so many people forget their passwords, each at another node, and gives their addresses.
async fn forget(client: &Client, account: &Account, people: usize) -> Vec<String> {
    join_all((0..people).map(async |node| {
        let email = address("someone");
        let body = json!({"email": email, "password": PASSWORD});
        account.send(client, node, "POST", "/users", body).await.is(201);
        let asked = client.post(node, account.at("/password-reset")).json(&json!({"login": email}));
        asked.await.is(202);
        email
    }))
    .await
}

/// The mails as they are listed, the newest first, once that is true of all.
async fn listed(
    client: &Client,
    account: &Account,
    node: usize,
    is_so: impl Fn(&Value) -> bool,
) -> Vec<Value> {
    eventually("mails that are listed like that", async || {
        let listed = account.ask(client, node, "GET", "/mail?limit=200").await;
        if listed.status == 503 {
            // There is no leader for a moment.
            return None;
        }
        let listed = listed.is(200);
        listed.items().iter().all(&is_so).then(|| listed.items().to_vec())
    })
    .await
}

/// Real nodes, because only they can be killed at any moment, that send their mails to this server.
async fn start_processes(server: &str) -> Processes {
    let processes = Processes::start("").await;
    let client = processes.client();
    let key_file = processes.settings(0).with_file_name("conclave.kek");
    let operator = Kek::read_file(&key_file).unwrap().operator_token();
    let mail = json!({"url": server, "from": "login@stories.test"});
    for (path, body) in [("/v1/cluster/openid", json!({"base": OPENID_BASE})), ("/v1/cluster/mail", mail)] {
        client.put(0, path).by(operator.expose()).json(&body).await.is(200);
    }
    processes
}

#[tokio::test]
async fn of_many_mails_each_is_sent_once() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let people = forget(&post, &account, 100).await;
    // From then on none of them is sent any more.
    assert_eq!(listed(&post, &account, 0, |mail| mail["state"] == "sent").await.len(), 100);
    let letters: Vec<_> = people.iter().flat_map(|email| post.letters(email)).collect();
    let ids: BTreeSet<&str> = letters.iter().map(|letter| letter.id.as_str()).collect();
    assert_eq!((letters.len(), ids.len()), (100, 100), "{ids:?}");
}

#[tokio::test]
async fn a_response_about_the_sender_keeps_the_email_queued_at_any_step() {
    let own = Own::start(1, "").await;
    for (response, state) in [
        ("554 5.2.252 SendAsDenied; a@b not allowed to send as c@d", "queued"),
        ("554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException", "queued"),
        ("554 5.2.2 mailbox full; STOREDRV.Submission.Exception:QuotaExceededException", "queued"),
        ("550-5.4.5 Daily user limit exceeded.\r\n550 5.4.5 For more information, see the help", "queued"),
        ("550 5.7.60 SMTP; Client does not have permissions to send as this sender", "queued"),
        ("554 Message rejected: Email address is not verified.", "queued"),
        ("RCPT 553 5.7.1 <c@d>: Sender address rejected: not owned by user a", "queued"),
        ("RCPT 530 5.7.0 Authentication required", "queued"),
        ("RCPT 550 5.1.1 <e@f>: Recipient address rejected: User unknown", "failed"),
        ("RCPT 552 5.2.2 The recipient is over quota", "failed"),
        ("554 5.7.1 The message looks like spam", "failed"),
    ] {
        let (mailbox, account) = (Mailbox::open().await, Account::open(&own).await);
        // Earlier emails may be retried meanwhile.
        (0..20).for_each(|_| mailbox.answer_next(response));
        send_mails_to(&own.nodes[0], &mailbox.url()).await;

        forget(&own, &account, 1).await;
        let mails = listed(&own, &account, 0, |mail| mail["attempts"] != 0).await;
        assert_eq!(mails[0]["state"], state, "{response}: {mails:?}");
    }
}

#[tokio::test]
async fn at_most_three_emails_are_submitted_at_once() {
    let (own, mailbox) = (Own::start(1, "").await, Mailbox::open().await);
    (0..6).for_each(|_| mailbox.answer_next(SILENCE));
    send_mails_to(&own.nodes[0], &mailbox.url()).await;

    let account = Account::open(&own).await;
    forget(&own, &account, 6).await;
    eventually("three emails", async || (mailbox.mails().len() >= 3).then_some(())).await;
    // These requests leave a fourth email time to arrive.
    forget(&own, &account, 3).await;
    assert_eq!(mailbox.mails().len(), 3);
}

#[tokio::test]
async fn what_a_mail_waits_for_is_named_and_none_is_lost() {
    let clock = Arc::new(Forward::default());
    let own = Own::start_by(3, &clock).await;
    let post = Post { client: Client::clone(&own), mailbox: Mailbox::open().await };
    let nobody = free_address().to_string();
    send_mails_to(&own.nodes[0], &format!("smtp+plain://{nobody}")).await;
    let account = Account::open(&post).await;
    let people = forget(&post, &account, 5).await;
    let is_of_nobody = |mail: &Value| mail["answer"].as_str().is_some_and(|why| why.starts_with(&nobody));
    let waiting = listed(&post, &account, 0, is_of_nobody).await;
    assert!(waiting.iter().all(|mail| mail["state"] == "queued"), "{waiting:?}");

    let (refused, delayed) = ("550 5.1.1 Nobody has this address", "451 4.7.1 Greylisted, try again");
    // The first recipient is refused before any mail arrives, so the other answer is for a mail.
    post.mailbox.answer_next(&format!("RCPT {refused}"));
    post.mailbox.answer_next(delayed);
    send_mails_to(&own.nodes[0], &post.mailbox.url()).await;
    clock.pass(Duration::from_secs(31));
    let mut said = Vec::new();
    for mail in listed(&post, &account, 0, |mail| !is_of_nobody(mail)).await {
        if mail["state"] != "sent" {
            said.push((mail["state"].to_string(), mail["answer"].clone()));
        }
        if mail["state"] == "failed" {
            let path = format!("/mail/{}/retry", mail["id"].as_str().unwrap());
            account.ask(&post, 0, "POST", &path).await.is(200);
        }
    }
    said.sort_by(|one, other| one.0.cmp(&other.0));
    let expected = [("\"failed\"", refused), ("\"queued\"", delayed)];
    assert_eq!(said, expected.map(|(state, answer)| (state.to_owned(), json!(answer))));
    clock.pass(Duration::from_secs(121));
    listed(&post, &account, 0, |mail| mail["state"] == "sent").await;
    for email in &people {
        assert_eq!(post.letters(email).len(), 1, "{email}");
    }
}

#[tokio::test]
async fn mails_that_wait_when_the_leader_stops_are_sent_by_the_next() {
    let clock = Arc::new(Forward::default());
    let mut own = Own::start_by(3, &clock).await;
    let post = Post { client: Client::clone(&own), mailbox: Mailbox::open().await };
    send_mails_to(&own.nodes[0], &post.mailbox.url()).await;
    let account = Account::open(&post).await;
    for _ in 0..6 {
        post.mailbox.answer_next("451 4.3.2 The server is restarted");
    }
    let people = forget(&post, &account, 6).await;
    listed(&post, &account, 0, |mail| mail["attempts"] != 0).await;

    let leader = own.leader().await;
    own.nodes.remove(leader).stop().await;
    own.leader().await;
    // Time goes by quickly, but not at once: what is due before the next leader is at it has to wait.
    let is_sent = |mail: &Value| {
        clock.pass(Duration::from_millis(100));
        mail["state"] == "sent"
    };
    listed(&post, &account, leader + 1, is_sent).await;
    for email in &people {
        assert_eq!(post.letters(email).len(), 1, "{email}");
    }
}

#[tokio::test]
async fn a_mail_outlives_a_killed_leader_while_the_mail_server_is_away() {
    let away = free_address();
    let mut processes = start_processes(&format!("smtp+plain://{away}")).await;
    let client = processes.client();
    let account = Account::open(&client).await;
    let leader = processes.leader(&[0, 1, 2]).await;
    let people = forget(&client, &account, 3).await;
    listed(&client, &account, leader, |mail| mail["attempts"] != 0).await;
    processes.kill(leader);
    let post = Post { client, mailbox: Mailbox::open_at(away).await };
    listed(&post, &account, leader + 1, |mail| mail["state"] == "sent").await;
    for email in &people {
        assert_eq!(post.letters(email).len(), 1, "{email}");
    }
}

#[tokio::test]
async fn only_what_a_killed_leader_has_not_written_down_is_sent_again() {
    let mailbox = Mailbox::open().await;
    let mut processes = start_processes(&mailbox.url()).await;
    let post = Post { client: processes.client(), mailbox };
    let account = Account::open(&post).await;
    let leader = processes.leader(&[0, 1, 2]).await;
    let mut people = forget(&post, &account, 1).await;
    listed(&post, &account, leader, |mail| mail["state"] == "sent").await;
    // The second mail is taken without a reply, and the leader is killed right after the reply to the third.
    post.mailbox.answer_next(SILENCE);
    for _ in 0..2 {
        let email = forget(&post, &account, 1).await.remove(0);
        let arriving = async {
            // `eventually` looks too seldom: a quarter of a second later the reply is written down.
            while post.letters(&email).is_empty() {
                yield_now().await;
            }
        };
        timeout(TEST_TIMEOUT, arriving).await.expect("the mail arrives");
        people.push(email);
    }
    processes.kill(leader);

    // The next leader leaves these mails alone for a while, so this is what the killed one has written down.
    let written = listed(&post, &account, leader + 1, |_| true).await;
    assert_eq!((&written[1]["state"], &written[2]["state"]), (&json!("queued"), &json!("sent")));
    listed(&post, &account, leader + 1, |mail| mail["state"] == "sent").await;
    for (mail, email) in written.iter().zip(people.iter().rev()) {
        let ids: Vec<String> = post.letters(email).into_iter().map(|letter| letter.id).collect();
        let times = if mail["state"] == "queued" { 2 } else { 1 };
        assert_eq!(ids, vec![ids[0].clone(); times], "{mail}");
    }
}

#[tokio::test]
async fn a_leader_that_is_killed_among_many_mails_loses_none() {
    let mailbox = Mailbox::open().await;
    let mut processes = start_processes(&mailbox.url()).await;
    let post = Post { client: processes.client(), mailbox };
    let account = Account::open(&post).await;
    let leader = processes.leader(&[0, 1, 2]).await;
    // One after the other, so that the mails are listed in that order.
    let mut people = Vec::new();
    for _ in 0..60 {
        people.extend(forget(&post, &account, 1).await);
    }
    processes.kill(leader);
    let written = listed(&post, &account, leader + 1, |_| true).await;
    assert_eq!(written.len(), people.len());
    listed(&post, &account, leader + 1, |mail| mail["state"] == "sent").await;
    for (mail, email) in written.iter().zip(people.iter().rev()) {
        let ids: Vec<String> = post.letters(email).into_iter().map(|letter| letter.id).collect();
        let is_again = mail["state"] == "queued" && ids.len() == 2 && ids[0] == ids[1];
        assert!(ids.len() == 1 || is_again, "{ids:?} {mail}");
    }
}
