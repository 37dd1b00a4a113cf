//! With read leases, a node decides about access alone, and an acknowledged revocation still holds on every node.

use std::fs;
use std::net::SocketAddr;
use std::time::Duration;

use conclave::auth::kek::Kek;
use conclave_ldap::ResultCode;
use futures_util::future::join_all;
use rustix::process::Signal;
use serde_json::json;
use support::browser::{Browser, posted};
use support::client::{Ask, Client, Reply};
use support::harness::{Account, OPENID_BASE, PASSWORD, TEST_TIMEOUT, eventually, free_address};
use support::ldap::Connection;
use support::openid::Application;
use support::processes::{Processes, send_signal};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};

use crate::webhooks::receiver::Receiver;

const LEASE: Duration = Duration::from_secs(1);
const WIKI: &str = "https://wiki.stories.test";
/// The node that the tests pause or leave alone. It also serves LDAP.
const HOLDER: usize = 2;

struct Setup {
    processes: Processes,
    client: Client,
    account: Account,
    orders: Application,
    ldap: SocketAddr,
}

/// The credentials of one user.
struct Credentials {
    name: String,
    native: String,
    keystone: String,
    openid: String,
    cookie: String,
}

impl Setup {
    async fn start() -> Self {
        let mut processes = Processes::start("read_lease = '1s'\noutbound_allow = ['127.0.0.1']\n").await;
        let ldap = free_address();
        let settings = fs::read_to_string(processes.settings(HOLDER)).unwrap();
        processes.stop(HOLDER).await;
        fs::write(processes.settings(HOLDER), format!("{settings}ldap_listen = '{ldap}'\n")).unwrap();
        processes.spawn(HOLDER);
        processes.ready(HOLDER).await;

        let client = processes.client();
        let key_file = processes.settings(0).with_file_name("conclave.kek");
        let operator = Kek::read_file(&key_file).unwrap().operator_token();
        let base = json!({"base": OPENID_BASE});
        client.put(0, "/v1/cluster/openid").by(operator.expose()).json(&base).await.is(200);

        let account = Account::open(&client).await;
        let orders = Application::of(&client, &account, json!({})).await;
        account.role(&client, "reader", &["record:read"]).await;
        for body in [
            json!({"id": "wiki", "name": "Wiki", "access": {"everyone": true}, "proxy": {"origins": [WIKI]}}),
            json!({"id": "mail", "name": "Mail", "access": {"everyone": true}, "ldap": {}}),
        ] {
            account.send(&client, 0, "POST", "/clients", body).await.is(201);
        }

        let setup = Self { processes, client, account, orders, ldap };
        setup.wait_for_leases().await;
        setup
    }

    async fn wait_for_leases(&self) {
        for node in 0..3 {
            eventually("the node holds a lease", async || {
                let metrics = self.client.get(node, "/metrics").await.is(200);
                String::from_utf8_lossy(&metrics.body).contains("conclave_read_lease_valid 1").then_some(())
            })
            .await;
        }
    }

    async fn create_user(&self, name: &str) -> Credentials {
        let native = self.account.user(&self.client, name, &["reader"]).await.token;
        let body = json!({"grant_type": "password", "username": name, "password": PASSWORD});
        let request = self.client.post(0, "/api/v1/auth/token").header("x-account-id", &self.account.id);
        let keystone = request.json(&body).await.is(200).text("access_token");

        let mut browser = Browser::new(&self.client);
        let code = self.orders.sign_in(&mut browser, name).await;
        let openid = self.orders.redeem(1, &code).await.is(200).text("access_token");

        let start = self.ask_proxy(0, "/", "").header("sec-fetch-mode", "navigate").await.is(302);
        let hosted = start.header("location").unwrap().strip_prefix(OPENID_BASE).unwrap();
        let callback = browser.go("GET", hosted, &[]).await.unwrap_err();
        let back =
            self.ask_proxy(1, callback.strip_prefix(WIKI).unwrap(), &read_cookie(&start)).await.is(302);
        Credentials { name: name.to_owned(), native, keystone, openid, cookie: read_cookie(&back) }
    }

    fn ask_proxy(&self, node: usize, uri: &str, cookie: &str) -> Ask {
        self.client
            .get(node, format!("/forward-auth/{}/wiki", self.account.id))
            .header("x-forwarded-method", "GET")
            .header("x-forwarded-proto", "https")
            .header("x-forwarded-host", "wiki.stories.test")
            .header("x-forwarded-uri", uri)
            .header("cookie", cookie)
    }

    /// One request for each HTTP path that uses the lease.
    fn list_requests(&self, node: usize, user: &Credentials) -> Vec<Ask> {
        let Self { client, account, orders, .. } = self;
        let native = json!({"token": user.native});
        let form = [
            ("client_id", orders.id.as_str()),
            ("client_secret", orders.secret.as_str()),
            ("token", user.openid.as_str()),
        ];
        let evaluation = json!({
            "subject": {"type": "user", "id": user.name}, "action": {"name": "read"},
            "resource": {"type": "record", "id": "1"},
        });

        vec![
            client.get(node, account.at("/check?permission=record:read")).by(&user.native),
            client.post(node, "/access/v1/evaluation").by(&user.native).json(&evaluation),
            account.ask(client, node, "POST", "/tokens/introspect").json(&native),
            client.post(node, account.at("/tokens/validate")).json(&native),
            client
                .post(node, "/api/v1/auth/introspect")
                .by(&user.keystone)
                .json(&json!({"token": user.keystone})),
            posted(client.post(node, format!("{}/introspect", orders.issuer)), &form),
            client.get(node, format!("{}/userinfo", orders.issuer)).by(&user.openid),
            self.ask_proxy(node, "/", &user.cookie),
        ]
    }

    async fn assert_access(&self, node: usize, user: &Credentials, expected: bool) {
        for (path, reply) in send_all(self.list_requests(node, user)).await.iter().enumerate() {
            assert_eq!(is_allowed(reply), expected, "node {node}, path {path}: {}", reply.json);
        }
    }

    fn ldap_base(&self) -> String {
        format!("dc=mail,dc={}", self.account.id)
    }

    async fn bind(&self, name: &str) -> Connection {
        let mut connection = Connection::over(TcpStream::connect(self.ldap).await.unwrap());
        let dn = format!("uid={name},ou=people,{}", self.ldap_base());
        assert_eq!(connection.bind(&dn, PASSWORD).await, ResultCode::SUCCESS);
        connection
    }

    /// Returns once the feed is open, so that its authorization waits for no later change.
    async fn open_feed(&self, node: usize) -> Lines<BufReader<TcpStream>> {
        let address = self.processes.client_address(node);
        let path = self.account.at("/events");
        let token = &self.account.token;
        let request =
            format!("GET {path} HTTP/1.1\r\nhost: {address}\r\nauthorization: Bearer {token}\r\n\r\n");

        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut lines = BufReader::new(stream).lines();
        assert_eq!(lines.next_line().await.unwrap().unwrap(), "HTTP/1.1 200 OK");
        lines
    }

    fn signal(&self, nodes: &[usize], signal: Signal) {
        for node in nodes {
            send_signal(self.processes.pid(*node), signal);
        }
    }

    /// Runs `work` while the holder has no quorum. `None` if it has waited for one.
    async fn run_alone<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        self.wait_for_leases().await;
        self.signal(&[0, 1], Signal::STOP);
        let result = timeout(LEASE, work).await.ok();
        self.signal(&[0, 1], Signal::CONT);
        result
    }

    /// Deletes a user, and returns with the first acknowledgement of two equal requests.
    async fn delete_user(&self, name: &str) {
        let path = format!("/users/{name}");
        eventually("the deletion is acknowledged", async || {
            let reply = tokio::select! {
                reply = self.account.ask(&self.client, 0, "DELETE", &path).send() => reply,
                reply = self.account.ask(&self.client, 1, "DELETE", &path).send() => reply,
            };
            matches!(reply.ok()?.status, 204 | 404).then_some(())
        })
        .await;
    }
}

fn read_cookie(reply: &Reply) -> String {
    reply.header("set-cookie").unwrap().split(';').next().unwrap().to_owned()
}

fn is_allowed(reply: &Reply) -> bool {
    let is_denied = ["allowed", "decision", "active", "valid"].iter().any(|name| reply.json[*name] == false);
    reply.status == 200 && !is_denied
}

async fn send_all(requests: Vec<Ask>) -> Vec<Reply> {
    join_all(requests.into_iter().map(IntoFuture::into_future)).await
}

/// The responses that arrive within half a lease.
async fn collect_prompt(requests: Vec<Ask>) -> Vec<Reply> {
    let replies = join_all(requests.into_iter().map(|request| timeout(LEASE / 2, request))).await;
    replies.into_iter().flatten().collect()
}

#[tokio::test]
async fn a_holder_accepts_alone_but_rejects_a_credential_only_with_a_quorum() {
    let setup = Setup::start().await;
    let ann = setup.create_user("ann").await;
    let bob = setup.create_user("bob").await;
    setup.delete_user("bob").await;

    // On a busy machine, the lease can expire before the requests arrive.
    eventually("each path responds without a quorum", async || {
        let replies = setup.run_alone(send_all(setup.list_requests(HOLDER, &ann))).await?;
        replies.iter().all(is_allowed).then_some(())
    })
    .await;
    eventually("a search needs no quorum", async || {
        setup.wait_for_leases().await;
        let mut connection = setup.bind("ann").await;
        let code = setup.run_alone(connection.reads(&setup.ldap_base())).await?;
        (code == ResultCode::SUCCESS).then_some(())
    })
    .await;

    let raise = |request: Ask| request.header("conclave-consistency", "linearizable");
    let mut requests = setup.list_requests(HOLDER, &bob);
    requests.extend(setup.list_requests(HOLDER, &ann).into_iter().map(raise));
    requests.push(setup.account.ask(&setup.client, HOLDER, "GET", "/users/bob"));
    let replies =
        eventually("the requests end", async || setup.run_alone(collect_prompt(requests.clone())).await)
            .await;
    for reply in replies {
        reply.is(503);
    }
}

#[tokio::test]
async fn new_tokens_and_revocations_hold_at_once_on_every_node() {
    let setup = Setup::start().await;
    let Setup { client, account, .. } = &setup;
    let ann = setup.create_user("ann").await;
    for node in 0..3 {
        setup.assert_access(node, &ann, true).await;
    }

    let mut tokens = account.sign_in(client, 0, "ann", PASSWORD).await.is(200);
    for node in 1..7 {
        let check = client.get(node, account.at("/check?permission=record:read"));
        let check = check.header("conclave-consistency", "acknowledged");
        assert!(is_allowed(&check.by(&tokens.text("access_token")).await));

        let body = json!({"refresh_token": tokens.text("refresh_token")});
        tokens = client.post(node, account.at("/tokens/refresh")).json(&body).await.is(200);
    }

    let mut connection = setup.bind("ann").await;
    setup.delete_user("ann").await;
    join_all((0..3).map(|node| setup.assert_access(node, &ann, false))).await;
    assert_eq!(connection.reads(&setup.ldap_base()).await, ResultCode::INSUFFICIENT_ACCESS_RIGHTS);
}

#[tokio::test]
async fn a_holder_that_has_missed_a_revocation_allows_nothing() {
    let mut setup = Setup::start().await;
    let ann = setup.create_user("ann").await;
    setup.wait_for_leases().await;
    setup.assert_access(HOLDER, &ann, true).await;

    setup.signal(&[HOLDER], Signal::STOP);
    setup.delete_user("ann").await;
    // Nobody is left from whom the holder could catch up.
    setup.processes.kill(0);
    setup.processes.kill(1);
    setup.signal(&[HOLDER], Signal::CONT);

    for reply in collect_prompt(setup.list_requests(HOLDER, &ann)).await {
        assert!(!is_allowed(&reply), "{}", reply.json);
    }
}

#[tokio::test]
async fn feeds_and_webhooks_report_a_revocation_only_after_the_lease_of_a_silent_holder() {
    let setup = Setup::start().await;
    let Setup { client, account, .. } = &setup;
    let receiver = Receiver::open(&[]).await;
    let webhook = json!({"url": receiver.url(), "types": ["user.delete"]});
    account.user(client, "ann", &[]).await;
    account.send(client, 0, "POST", "/webhooks", webhook).await.is(201);

    let leader = setup.processes.leader(&[0, 1, 2]).await;
    let mut feed = setup.open_feed((leader + 1) % 3).await;
    setup.wait_for_leases().await;
    let paused_at = Instant::now();
    setup.signal(&[(leader + 2) % 3], Signal::STOP);

    let deleting = account.ask(client, leader, "DELETE", "/users/ann").send();
    let reading = timeout(TEST_TIMEOUT, async {
        while !feed.next_line().await.unwrap().unwrap().contains("user.delete") {}
        paused_at.elapsed()
    });
    let delivery =
        eventually("the event arrives", async || receiver.got().first().map(|_| paused_at.elapsed()));
    let (deleted, feed_delay, webhook_delay) = tokio::join!(deleting, reading, delivery);

    deleted.unwrap().is(204);
    assert!(feed_delay.unwrap() >= LEASE);
    assert!(webhook_delay >= LEASE);
}

/// The holder may lack a lockout, which must keep guesses from the other server.
#[tokio::test]
async fn the_sign_in_form_needs_a_quorum_if_the_account_forwards_passwords() {
    let setup = Setup::start().await;
    let Setup { client, account, orders, .. } = &setup;
    // Without a password, the response needs only the read.
    let request = client.post(HOLDER, format!("{}/sign-in", orders.issuer)).header("origin", OPENID_BASE);
    let form = posted(request, &[("login", "ann")]);
    eventually("the form needs no quorum", async || {
        let reply = setup.run_alone(form.clone().into_future()).await?;
        (reply.status == 422).then_some(())
    })
    .await;

    let source = json!({"kind": "okta", "url": format!("https://{}", free_address())});
    eventually("the source is stored", async || {
        let reply = account.send(client, 0, "PUT", "/password-source", source.clone()).await;
        (reply.status == 200).then_some(())
    })
    .await;

    let status = setup.run_alone(form.into_future()).await.map(|reply| reply.status);
    assert!(matches!(status, None | Some(503)), "{status:?}");
}
