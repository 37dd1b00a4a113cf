//! The imports of several accounts on one node.

use support::harness::{Account, Own, eventually};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::{counts, slow_file};

const SMALL: &str = "email\nann@example.com\n";

/// An upload that has sent `sent` bytes, and announced one more.
async fn stall(node: &Own, account: &Account, sent: usize) -> TcpStream {
    let (path, token, length) = (account.at("/imports"), &account.token, sent + 1);
    let head = format!(
        "POST {path} HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer {token}\r\ncontent-length: {length}\r\n\
         expect: 100-continue\r\n\r\n"
    );
    let mut stream = TcpStream::connect(node.url(0).trim_start_matches("http://")).await.unwrap();
    stream.write_all(head.as_bytes()).await.unwrap();

    // The node asks for the body when the handler is about to take its slot.
    let mut status = [0; 12];
    stream.read_exact(&mut status).await.unwrap();
    assert_eq!(&status, b"HTTP/1.1 100");
    stream.write_all(&vec![b'x'; sent]).await.unwrap();
    stream
}

#[tokio::test]
async fn stalled_uploads_keep_others_out_only_when_they_hold_the_whole_budget() {
    let node = Own::start(1, "max_import_bytes = 2000\n").await;
    let (first, second, other) =
        (Account::open(&node).await, Account::open(&node).await, Account::open(&node).await);
    let send =
        async |account: &Account| account.ask(&node, 0, "POST", "/imports?dry_run=true").body(SMALL).await;

    let _stalled = stall(&node, &first, 1_999).await;
    send(&first).await.says(429, "import_running");
    other.ended(&node, &send(&other).await.is(202).text("id")).await;

    // The other upload may arrive before the bytes of this one.
    let stalled = eventually("a full node", async || {
        let stalled = stall(&node, &second, 1_999).await;
        let reply = send(&other).await;
        (reply.status == 429 && reply.text("detail").contains("no memory left")).then_some(stalled)
    })
    .await;
    let form =
        "--b\r\ncontent-disposition: form-data; name=\"file\"; filename=\"a\"\r\n\r\nemail\r\n--b--\r\n";
    let request =
        other.ask(&node, 0, "POST", "/imports").header("content-type", "multipart/form-data; boundary=b");
    request.body(form).await.says(429, "import_running");

    drop(stalled);
    assert_eq!(counts(&other.import(&node, "").file("a.csv", SMALL).run().await), [1, 0, 0, 0]);
}

#[tokio::test]
async fn a_long_import_does_not_hold_up_that_of_another_account() {
    let node = Own::start(1, "").await;
    let (slow, other) = (Account::open(&node).await, Account::open(&node).await);
    let started = slow.import(&node, "plain_passwords=true").file("a.csv", slow_file()).start().await;
    let path = format!("/imports/{}", started.is(202).text("id"));

    let id = other.ask(&node, 0, "POST", "/imports").body(SMALL).await.is(202).text("id");
    assert_eq!(counts(&other.ended(&node, &id).await), [1, 0, 0, 0]);
    assert_eq!(slow.ask(&node, 0, "POST", &format!("{path}/stop")).await.is(200).text("state"), "stopped");
}
