//! Event feeds over a WebSocket. The manual's example also resumes after `kill -9`, with Python's `websockets`.

use std::net::SocketAddr;

use futures_util::{SinkExt, StreamExt};
use serde_json::{Value, json};
use support::harness::{Account, Own, TEST_TIMEOUT, World, eventually};
use support::openid::{access, account_with, revoke};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::{ClientRequestBuilder, Error, Message};
use tokio_tungstenite::{WebSocketStream, client_async};

use super::node;

/// The headers of a valid handshake, with the key of RFC 6455.
pub(super) const HANDSHAKE: &str = "connection: keep-alive, Upgrade\r\nupgrade: WebSocket\r\nsec-websocket-version: 13\r\n\
    sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\nsec-websocket-protocol: conclave.events\r\n";

struct Socket(WebSocketStream<TcpStream>);

impl Socket {
    /// Connects as a browser does. An error is the status of the response.
    async fn open(node: SocketAddr, path: &str, token: &str) -> Result<Self, u16> {
        let request = ClientRequestBuilder::new(format!("ws://{node}{path}").parse().unwrap())
            .with_sub_protocol(format!("bearer.{token}"))
            .with_sub_protocol("conclave.events");
        match client_async(request, TcpStream::connect(node).await.unwrap()).await {
            Ok((socket, response)) => {
                assert_eq!(response.headers()["sec-websocket-protocol"], "conclave.events");
                Ok(Self(socket))
            }
            Err(Error::Http(response)) => Err(response.status().as_u16()),
            Err(error) => panic!("{error}"),
        }
    }

    async fn message(&mut self) -> Message {
        timeout(TEST_TIMEOUT, self.0.next()).await.expect("the feed is silent").unwrap().unwrap()
    }

    async fn json(&mut self) -> Value {
        serde_json::from_str(self.message().await.to_text().unwrap()).unwrap()
    }

    /// The next event that is no heartbeat.
    async fn event(&mut self) -> Value {
        loop {
            let event = self.json().await;
            if event["event"] != "heartbeat" {
                return event;
            }
        }
    }

    async fn close_code(mut self) -> u16 {
        loop {
            if let Message::Close(frame) = self.message().await {
                return frame.unwrap().code.into();
            }
        }
    }
}

#[tokio::test]
async fn a_socket_resumes_on_another_node_and_ends_with_its_session() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "auditor", &["iam:audit:read"]).await;
    let token = account.user(&world, "ann", &["auditor"]).await.token;
    let path = account.at("/events?action=role.create");
    let first = Socket::open(node(0), &path, &token).await.unwrap().json().await;
    assert_eq!(first, json!({"id": first["id"], "event": "heartbeat", "data": null}));
    account.role(&world, "missed", &[]).await;
    let resumed = format!("{path}&after={}", first["id"].as_str().unwrap());
    let mut socket = Socket::open(node(1), &resumed, &token).await.unwrap();
    account.role(&world, "seen", &[]).await;
    for record in &account.ask(&world, 2, "GET", "/audit?action=role.create").await.items()[1..] {
        let id = format!("{}-{}", record["sequence"], &record["hash"].as_str().unwrap()[..8]);
        assert_eq!(socket.event().await, json!({"id": id, "event": "message", "data": record}));
    }
    account.ask(&world, 2, "DELETE", "/users/ann/sessions").await.is(204);
    assert_eq!(
        socket.event().await,
        json!({"id": null, "event": "end", "data": {"reason": "session_ended"}})
    );
    assert_eq!(socket.close_code().await, 1000);
    assert_eq!(Socket::open(node(2), &path, &token).await.err(), Some(401));
    let without_role = account.user(&world, "bob", &[]).await.token;
    assert_eq!(Socket::open(node(2), &path, &without_role).await.err(), Some(403));
}

#[tokio::test]
async fn a_socket_ends_when_an_application_revokes_its_access_token() {
    let world = World::new();
    let (account, application) =
        account_with(&world, json!({"api_access": {"user": ["iam:audit:read"]}})).await;
    let token = access(&application, &account.email).await;
    let mut socket = Socket::open(node(0), &account.at("/events?action=role.create"), &token).await.unwrap();
    account.role(&world, "seen", &[]).await;
    assert_eq!(socket.event().await["event"], "message");
    revoke(&application, &token).await;
    account.role(&world, "unseen", &[]).await;
    assert_eq!(socket.event().await["data"], json!({"reason": "session_ended"}));
}

#[tokio::test]
async fn a_client_may_ping_and_close_but_send_no_message() {
    let account = World::new().account().await;
    let open = async || Socket::open(node(0), &account.at("/events"), &account.token).await.unwrap();
    for message in [Message::text("hello"), Message::binary(vec![0; 20_000])] {
        let mut socket = open().await;
        socket.0.send(Message::Ping("1".into())).await.unwrap();
        while socket.message().await != Message::Pong("1".into()) {}
        socket.0.send(message).await.unwrap();
        assert_eq!(socket.close_code().await, 1003);
    }
    let mut socket = open().await;
    socket.0.close(None).await.unwrap();
    while !socket.message().await.is_close() {}
}

#[tokio::test]
async fn a_broken_handshake_is_told_why() {
    let world = World::new();
    let account = world.account().await;
    let (path, token) = (account.at("/events"), &account.token);
    let good =
        format!("GET {path} HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer {token}\r\n{HANDSHAKE}\r\n");
    for (right, wrong, cause) in [
        ("upgrade: WebSocket\r\n", "", "reverse proxy"),
        ("HTTP/1.1", "HTTP/1.0", "reverse proxy"),
        ("version: 13", "version: 8", "must be 13"),
        ("dGhlIHNhbXBsZSBub25jZQ==", "x", "Sec-WebSocket-Key"),
        ("conclave.events", &format!("bearer.{token}"), "subprotocol conclave.events"),
    ] {
        let request = good.replace(right, wrong).replace("keep-alive", "close");
        let response = support::raw::send(node(0), request.as_bytes()).await.unwrap();
        assert!(response.status == 400 && response.body.contains(cause), "{response:?}");
        assert!(!format!("{response:?}").contains(token));
    }
    let elsewhere = world.get(0, account.at("/users/me"));
    elsewhere.header("sec-websocket-protocol", &format!("bearer.{token}")).await.says(401, "no_token");
}

#[tokio::test]
async fn sockets_count_as_connections_and_are_closed_when_the_node_stops() {
    const MAX: usize = 16;
    let mut own = Own::start(1, &format!("max_connections = {MAX}\n")).await;
    let account = Account::open(&own).await;
    let address = own.nodes[0].http_address();
    let open = async || Socket::open(address, &account.at("/events"), &account.token).await;
    let mut sockets = Vec::new();
    let status = loop {
        match open().await {
            Ok(socket) => sockets.push(socket),
            Err(status) => break status,
        }
    };
    assert!(status == 503 && sockets.len() <= MAX, "{status} after {}", sockets.len());
    sockets.pop();
    let last = eventually("a free connection", async || open().await.ok()).await;
    own.nodes.remove(0).stop().await;
    assert_eq!(last.close_code().await, 1001);
}
