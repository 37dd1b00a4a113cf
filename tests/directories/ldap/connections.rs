//! TLS, and the limits of a connection.

use std::sync::Arc;
use std::time::Duration;

use conclave::app::ldap::{self, Transport};
use conclave_ldap::{Filter, Message, Request, Response, ResultCode, Scope, Search};
use support::harness::{Own, PASSWORD, TEST_TIMEOUT, World, eventually};
use support::ldap::{Connection, LISTEN};
use support::tls::{client, issue};
use tokio::io::{AsyncWriteExt, duplex};
use tokio::net::TcpStream;
use tokio::time::Instant;
use tokio_rustls::rustls::pki_types::ServerName;

use super::Company;

/// A connection in memory, which the server takes for one from another machine.
fn from_elsewhere(transport: Transport) -> Connection {
    let (near, mut far) = duplex(1 << 16);
    let app = Arc::clone(World::node(0).app());
    let mut served = ldap::Connection::new(app, [192, 0, 2, 1].into(), transport, TEST_TIMEOUT);
    tokio::spawn(async move { served.serve(&mut far).await });
    Connection::over(near)
}

fn encoded(request: Request) -> Vec<u8> {
    let mut bytes = Vec::new();
    Message::new(1, request).encode(&mut bytes);
    bytes
}

/// The message of the notice with which the server closes the connection.
async fn farewell(connection: &mut Connection) -> String {
    let notice = connection.receive().await.unwrap();
    let Message { id: 0, operation: Response::Extended { result, .. }, .. } = notice else {
        panic!("{notice:?}")
    };
    assert!(connection.receive().await.is_none());
    result.message
}

#[tokio::test]
async fn both_ports_serve_tls_and_share_the_limit_of_connections() {
    let folder = tempfile::tempdir().unwrap();
    let (issued, path) = (issue(folder.path()), folder.path().display());
    let settings = format!(
        "{LISTEN}ldaps_listen = '127.0.0.1:0'\ntls_certificate = '{path}/tls.pem'\ntls_key = '{path}/tls.key'\n\
         max_connections = 16\n"
    );
    let cluster = Own::start(1, &settings).await;
    let (node, name) = (&cluster.nodes[0], ServerName::try_from(issued.name.clone()).unwrap());
    let mut plain = Connection::to(node).await;
    assert_eq!(plain.result(Request::start_tls()).await.code, ResultCode::SUCCESS);
    let direct = Connection::over(TcpStream::connect(node.ldap_addresses().tls.unwrap()).await.unwrap());
    let mut open = Vec::new();
    for stream in [plain.stream, direct.stream] {
        let mut secure = Connection::over(client(&issued).connect(name.clone(), stream).await.unwrap());
        assert_eq!(secure.bind("cn=nobody", "wrong").await, ResultCode::INVALID_CREDENTIALS);
        assert_eq!(secure.result(Request::start_tls()).await.code, ResultCode::OPERATIONS_ERROR);
        open.push(secure);
    }
    while open.len() < 16 {
        let mut one = Connection::to(node).await;
        assert_eq!(one.bind("", "").await, ResultCode::SUCCESS);
        open.push(one);
    }
    assert!(Connection::to(node).await.receive().await.is_none());
    drop(open);
    eventually("room again", async || {
        let mut one = Connection::to(node).await;
        one.stream.write_all(&encoded(Request::simple_bind("", b""))).await.ok()?;
        one.receive().await
    })
    .await;
}

#[tokio::test]
async fn another_machine_binds_only_over_tls() {
    let it = Company::new().await;
    for (transport, code) in [
        (Transport::Plain, ResultCode::CONFIDENTIALITY_REQUIRED),
        (Transport::BeforeStartTls, ResultCode::CONFIDENTIALITY_REQUIRED),
        (Transport::Tls, ResultCode::SUCCESS),
    ] {
        assert_eq!(from_elsewhere(transport).bind(&it.dn("ann"), PASSWORD).await, code);
    }
    // A bind that was sent in plain text does not count as protected.
    let mut connection = from_elsewhere(Transport::BeforeStartTls);
    let requests = [Request::start_tls(), Request::simple_bind(&it.dn("ann"), PASSWORD.as_bytes())];
    connection.stream.write_all(&requests.map(encoded).concat()).await.unwrap();
    connection.receive().await.unwrap();
    let bind = connection.receive().await.unwrap().operation;
    assert!(matches!(bind, Response::Bind(result) if result.code == ResultCode::CONFIDENTIALITY_REQUIRED));
}

#[tokio::test]
async fn bad_input_closes_only_its_own_connection() {
    let it = Company::new().await;
    let mut reader = it.reader().await;
    let deep = (0..32).fold(Filter::present("cn"), |inner, _| Filter::Not(Box::new(inner)));
    for (bytes, reason) in [
        (b"GET / HTTP/1.1\r\n\r\n".to_vec(), "not valid LDAP"),
        (b"\x30\x05\x02\x01\x01\x60\x00".to_vec(), "not valid LDAP"),
        (b"\x30\x84\x7f\xff\xff\xff".to_vec(), "longer than 65536 bytes"),
        (encoded(Request::Search(Search::new("", Scope::Base, deep, &[]))), "32 levels"),
    ] {
        let mut connection = Connection::to(World::node(2)).await;
        connection.stream.write_all(&bytes).await.unwrap();
        assert!(farewell(&mut connection).await.contains(reason), "{reason}");
    }
    assert_eq!(reader.reads(&it.base).await, ResultCode::SUCCESS);
}

#[tokio::test(start_paused = true)]
async fn an_anonymous_connection_lasts_ten_seconds() {
    let (mut connection, begun) = (from_elsewhere(Transport::Tls), Instant::now());
    tokio::time::advance(Duration::from_secs(9)).await;
    assert_eq!(connection.bind("", "").await, ResultCode::SUCCESS);
    assert!(farewell(&mut connection).await.contains("no bind"));
    assert_eq!(begun.elapsed().as_secs(), 10);
}
