//! Event feeds: nothing is left out or comes twice, whichever node tells it, and each ends when it has to.

mod websocket;

use std::fs;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use conclave::auth::kek::Kek;
use conclave::clock::Clock;
use conclave::telemetry::Metrics;
use conclave_client::Client as Library;
use conclave_client::native::{Account as LibraryAccount, Event, EventQuery};
use serde_json::{Value, json};
use support::browser::{Browser, hidden};
use support::client::Client;
use support::clock::Forward;
use support::console::Visitor;
use support::harness::{
    Account, OPENID_BASE, Own, PASSWORD, Prepared, TEST_TIMEOUT, World, eventually, is_serving,
};
use support::nodes::start_node_by;
use support::processes::Processes;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// A connection to a feed.
struct Feed {
    status: u16,
    /// The headers of the answer, in small letters.
    head: String,
    lines: Lines<BufReader<TcpStream>>,
}

/// What stands between two empty lines.
#[derive(Debug, Default)]
struct Told {
    name: String,
    id: String,
    data: Value,
}

impl Feed {
    /// Connects as a browser does that had the event `last`.
    async fn open(node: SocketAddr, path: &str, token: &str, last: Option<&str>) -> Self {
        let last = last.map_or_default(|id| format!("last-event-id: {id}\r\n"));
        Self::open_with(node, path, &format!("authorization: Bearer {token}\r\n{last}")).await
    }

    /// The same with these headers, each with the end of its line.
    async fn open_with(node: SocketAddr, path: &str, headers: &str) -> Self {
        let mut stream = TcpStream::connect(node).await.unwrap();
        let request = format!("GET {path} HTTP/1.1\r\nhost: localhost\r\n{headers}\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut lines = BufReader::new(stream).lines();
        let first = lines.next_line().await.unwrap().unwrap();
        let status = first.split(' ').nth(1).unwrap().parse().unwrap();
        let mut head = String::new();
        while let Some(line) = lines.next_line().await.unwrap().filter(|line| !line.is_empty()) {
            head = format!("{head}{}\n", line.to_lowercase());
        }
        Self { status, head, lines }
    }

    /// The next lines that belong together; `None` at the end of the feed. Lengths of chunks are passed over.
    async fn next(&mut self) -> Option<Told> {
        let (mut told, mut is_empty) = (Told::default(), true);
        loop {
            let line = timeout(TEST_TIMEOUT, self.lines.next_line()).await.expect("the feed is silent");
            let line = line.ok().flatten()?;
            match line.split_once(": ") {
                Some(("event", name)) => name.clone_into(&mut told.name),
                Some(("id", id)) => id.clone_into(&mut told.id),
                Some(("data", data)) => told.data = serde_json::from_str(data).unwrap(),
                Some(_) => {}
                None if line.is_empty() && !is_empty => return Some(told),
                // The last chunk has no length.
                None if line == "0" => return None,
                None => continue,
            }
            is_empty = false;
        }
    }

    /// The next event; lines without data are none.
    async fn event(&mut self) -> Option<Told> {
        loop {
            let told = self.next().await?;
            if !told.data.is_null() {
                return Some(told);
            }
        }
    }
}

fn node(number: usize) -> SocketAddr {
    World::node(number % 3).http_address()
}

#[tokio::test]
async fn a_feed_ends_when_an_access_policy_withholds_its_permission() {
    let world = World::new();
    let account = world.account().await;
    let headers = format!("authorization: Bearer {}\r\nx-forwarded-for: 203.0.113.7\r\n", account.token);
    let mut feed = Feed::open_with(node(1), &account.at("/events?action=access-policy.*"), &headers).await;

    support::administration::restrict(&world, &account, &json!({})).await;
    assert_eq!(feed.event().await.unwrap().name, "end");
}

#[tokio::test]
async fn a_feed_goes_on_at_any_node_without_a_gap_or_a_repetition() {
    let world = World::new();
    let account = world.account().await;
    let path = account.at("/events?action=role.*");
    let mut feed = Feed::open(node(0), &path, &account.token, None).await;
    // It says where it begins, so that nothing is lost when it is cut before the first event.
    let mut last = feed.next().await.unwrap().id;
    let mut told = Vec::new();
    for number in 1..6 {
        account.role(&world, &format!("seen-{number}"), &[]).await;
        let event = feed.event().await.unwrap();
        assert_eq!(event.name, "");
        (last, told) = (event.id, [told, vec![event.data]].concat());
        drop(feed);
        // Nobody listens, and another kind of event is not wanted.
        account.role(&world, &format!("missed-{number}"), &[]).await;
        let body = json!({"first_name": format!("Ada {number}")});
        account.send(&world, number, "PATCH", "/users/me", body).await.is(200);
        feed = Feed::open(node(number), &path, &account.token, Some(&last)).await;
        let event = feed.event().await.unwrap();
        (last, told) = (event.id, [told, vec![event.data]].concat());
    }
    let listed = account.ask(&world, 1, "GET", "/audit?action=role.*").await.is(200);
    assert_eq!(told, listed.items());
    let newest = told.last().unwrap();
    assert_eq!(last, format!("{}-{}", newest["sequence"], &newest["hash"].as_str().unwrap()[..8]));
}

#[tokio::test]
async fn a_feed_that_comes_from_another_history_begins_anew() {
    let world = World::new();
    let account = world.account().await;
    for (index, unknown) in ["1-00000000", "999-5f0c2a9e"].into_iter().enumerate() {
        let head = account.ask(&world, 0, "GET", "/audit/head").await.is(200);
        let newest = format!("{}-{}", head.json["sequence"], &head.text("hash")[..8]);
        let mut feed = Feed::open(node(index), &account.at("/events"), &account.token, Some(unknown)).await;
        let event = feed.event().await.unwrap();
        assert_eq!((event.name.as_str(), &event.id), ("reset", &newest));
        assert_eq!(event.data, json!({"newest": newest}));
        account.role(&world, &format!("role-{index}"), &[]).await;
        assert_eq!(feed.event().await.unwrap().data["target"], format!("role/role-{index}"));
    }
    // From the oldest record up to the one that is asked for.
    let path = account.at("/events?after=0&until=2");
    let mut feed = Feed::open(node(2), &path, &account.token, None).await;
    for sequence in 1..=2 {
        assert_eq!(feed.event().await.unwrap().data["sequence"], sequence);
    }
    let end = feed.event().await.unwrap();
    assert_eq!((end.name.as_str(), end.data), ("end", json!({"reason": "complete"})));
    assert!(feed.next().await.is_none());
    for bad in ["after=x", "after=1-2", "until=-1", "since=2026-01-31T00:00:00Z"] {
        account.ask(&world, 0, "GET", &format!("/events?{bad}")).await.is(400);
    }
}

#[tokio::test]
async fn whoever_was_away_for_too_long_is_told_which_records_are_gone() {
    let folder = tempfile::tempdir().unwrap();
    let prepared = Prepared::new(folder.path(), 1, "");
    let clock = Arc::new(Forward::default());
    let by = Arc::clone(&clock) as Arc<dyn Clock>;
    let node = start_node_by(&prepared.config(0), Arc::new(Metrics::new()), by).await.unwrap();
    let client = Client::new(prepared.http.clone());
    eventually("a node that serves", async || is_serving(&node).then_some(())).await;
    // Files are written under this name first. So none can be, and old records end where they are, when new ones come.
    fs::create_dir_all(prepared.config(0).data_dir.join("history/file.new")).unwrap();
    let account = Account::open(&client).await;
    let retention = json!({"retention": {"acts_for_s": 86_400, "checks": 0}});
    account.send(&client, 0, "PATCH", "/settings", retention).await.is(200);
    let known = account.ask(&client, 0, "GET", "/audit").await.is(200);
    let last = format!("1-{}", &known.items()[0]["hash"].as_str().unwrap()[..8]);
    let first = account.ask(&client, 0, "GET", "/audit?limit=1").await.is(200);

    clock.pass(Duration::from_hours(8 * 24));
    let token = account.sign_in(&client, 0, &account.email, PASSWORD).await.is(200).text("access_token");
    let mut feed = Feed::open(prepared.http[0], &account.at("/events"), &token, Some(&last)).await;
    let (gap, next) = (feed.event().await.unwrap(), feed.event().await.unwrap());
    let expected = json!({"after": 1, "oldest": next.data["sequence"]});
    assert_eq!((gap.name.as_str(), gap.data), ("gap", expected));
    assert_eq!(next.name, "");

    let poll = account.at(&format!("/audit/ocsf?cursor={}", first.text("resume")));
    let page = client.get(0, poll).by(&token).await.is(200);
    assert_eq!(page.json["gap"], json!({"after": 1, "oldest": next.data["sequence"]}));
    assert_eq!(page.items()[0]["metadata"]["event_code"], "gap");
    node.stop().await;
}

#[tokio::test]
async fn a_feed_ends_with_the_session_and_with_the_permission() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "auditor", &["iam:audit:read"]).await;
    for (name, method, path, reason) in [
        ("ann", "DELETE", "/users/ann/sessions", "session_ended"),
        ("bob", "DELETE", "/users/bob/roles/auditor", "forbidden"),
    ] {
        let token = account.user(&world, name, &["auditor"]).await.token;
        let mut feed = Feed::open(node(0), &account.at("/events"), &token, None).await;
        feed.next().await.unwrap();
        account.role(&world, &format!("for-{name}"), &[]).await;
        assert_eq!(feed.event().await.unwrap().data["action"], "role.create");
        assert!(account.ask(&world, 1, method, path).await.status < 300);
        let end = feed.event().await.unwrap();
        assert_eq!((end.name.as_str(), end.data), ("end", json!({"reason": reason})));
        assert!(feed.next().await.is_none());
        let refused = Feed::open(node(0), &account.at("/events"), &token, None).await.status;
        assert!([401, 403].contains(&refused), "{refused}");
    }
}

#[tokio::test]
async fn a_feed_that_finds_nothing_still_moves_on() {
    let world = World::new();
    let account = world.account().await;
    let path = account.at("/events?action=webhook.*");
    let mut feed = Feed::open(node(0), &path, &account.token, None).await;
    for header in ["x-accel-buffering: no\n", "content-type: text/event-stream"] {
        assert!(feed.head.contains(header), "{}", feed.head);
    }
    let begun = feed.next().await.unwrap().id;
    account.role(&world, "unseen", &[]).await;
    // The sign of life, after 15 s.
    let told = feed.next().await.unwrap();
    assert!(told.data.is_null() && told.id != begun, "{told:?}");
}

#[tokio::test]
async fn a_feed_of_the_console_ends_12_hours_after_the_sign_in() {
    let clock = Arc::new(Forward::default());
    let own = Own::start_by(1, &clock).await;
    let key = Kek::read_file(&own.data(0).with_file_name("conclave.kek")).unwrap();
    let base = json!({"base": OPENID_BASE});
    own.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    let account = Account::open(&own).await;
    let mut ada = Visitor { browser: Browser::new(&own), account: account.id.clone() };
    let page = ada.get("/me").await;
    let fields = hidden(&page.text);
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    // The session itself lasts for weeks.
    let typed = [("login", account.email.as_str()), ("password", PASSWORD), ("keep", "true")];
    let form: Vec<(&str, &str)> = fields.chain(typed).collect();
    ada.post(&format!("/oidc/{}/sign-in", account.id), &form).await.says("My account");

    let (path, cookies) = (format!("/console/{}/events", account.id), ada.browser.cookies());
    let address = own.nodes[0].http_address();
    // A cookie opens no WebSocket, which pages of other sites could read.
    let mut feed =
        Feed::open_with(address, &path, &format!("cookie: {cookies}\r\n{}", websocket::HANDSHAKE)).await;
    assert_eq!(feed.status, 200);
    feed.next().await.unwrap();
    for hours in [11, 1] {
        clock.pass(Duration::from_hours(hours));
        account.sign_in(&own, 0, &account.email, PASSWORD).await.is(200);
        let told = feed.event().await.unwrap();
        let is_over = told.name == "end" && told.data == json!({"reason": "session_ended"});
        assert_eq!(is_over, hours == 1, "{told:?}");
    }
}

#[tokio::test]
async fn one_user_has_twenty_feeds_on_a_node() {
    let world = World::new();
    let account = world.account().await;
    let open = async || Feed::open(node(0), &account.at("/events"), &account.token, None).await;
    let mut feeds = Vec::new();
    for _ in 0..20 {
        feeds.push(open().await);
    }
    assert!(feeds.iter().all(|feed| feed.status == 200));
    assert_eq!(open().await.status, 429);
    assert_eq!(Feed::open(node(1), &account.at("/events"), &account.token, None).await.status, 200);
    feeds.pop();
    eventually("there is a place again", async || (open().await.status == 200).then_some(())).await;
}

#[tokio::test]
async fn a_feed_survives_its_node_and_holds_up_no_stop() {
    let mut processes = Processes::start("").await;
    let client = processes.client();
    let account = Account::open(&client).await;
    let path = account.at("/events");
    let mut feed = Feed::open(processes.client_address(0), &path, &account.token, None).await;
    let mut last = feed.next().await.unwrap().id;
    // Its connections end with it, and only the feed is left.
    drop(client);
    let begun = Instant::now();
    assert!(processes.stop(0).await.success());
    // It would have waited for 5 s.
    assert!(begun.elapsed() < Duration::from_secs(5), "{:?}", begun.elapsed());
    while let Some(told) = feed.next().await {
        assert_eq!(told.name, "", "whoever listens is to connect again");
        last = told.id;
    }
    processes.spawn(0);
    let client = processes.client();
    let body = json!({"name": "meanwhile"});
    account.send(&client, 1, "POST", "/roles", body).await.is(201);
    let mut feed = Feed::open(processes.client_address(1), &path, &account.token, Some(&last)).await;
    let event = feed.event().await.unwrap();
    assert_eq!(event.data["target"], "role/meanwhile");
    eventually("the node is back", async || {
        let ready = client.get(0, "/ready").send().await;
        ready.is_ok_and(|ready| ready.status == 200).then_some(())
    })
    .await;
    processes.kill(1);
    let body = json!({"name": "later"});
    eventually("a leader", async || {
        let made = account.ask(&client, 2, "POST", "/roles").json(&body).key("later").send().await;
        made.is_ok_and(|made| made.status == 201).then_some(())
    })
    .await;
    let mut feed = Feed::open(processes.client_address(2), &path, &account.token, Some(&event.id)).await;
    assert_eq!(feed.event().await.unwrap().data["target"], "role/later");
}

/// The Rust client reads the same.
pub(crate) async fn by_library(client: &Library, account: &LibraryAccount) {
    let query = EventQuery { after: Some("0".to_owned()), until: Some(3), ..EventQuery::default() };
    let operator = Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
    for mut events in [account.audit().follow(&query), client.cluster_events(operator, &query)] {
        let mut last = 0;
        loop {
            let event = events.next().await.unwrap().unwrap();
            let Event::Record(record) = event else {
                assert_eq!(event, Event::End { reason: "complete".to_owned() });
                break;
            };
            assert_eq!(record.sequence, last + 1);
            last = record.sequence;
            assert!(events.last_id().unwrap().starts_with(&format!("{last}-")));
        }
        assert_eq!((last, events.next().await.unwrap()), (3, None));
    }
}
