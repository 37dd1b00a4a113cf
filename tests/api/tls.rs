//! The HTTP port under TLS.

use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use conclave::config::{Config, Flags};
use conclave::http::metrics::HttpMetrics;
use conclave::http::tls::Tls;
use conclave::http::{Router, Server, Settings, Surface};
use conclave::telemetry::Metrics;
use conclave_cluster::pki::NodeCertificate;
use support::harness::{Prepared, eventually};
use support::nodes::start_node;
use support::raw::{answer, send};
use support::tls::{Issued, client, issue};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};
use tokio_rustls::rustls::pki_types::ServerName;
use warp::Filter;
use warp::reply::Reply;

pub(crate) async fn serve(folder: &Path) -> Server {
    let file = |name: &str| Some(folder.join(name).display().to_string());
    let flags = Flags::default()
        .with("http_listen", Some("127.0.0.1:0"))
        .with("tls_certificate", file("tls.pem"))
        .with("tls_key", file("tls.key"));
    let config = Config::load(flags, None, Vec::new()).unwrap();
    let mut settings = Settings::from_config(&config).unwrap();
    settings.head_timeout = Duration::from_millis(300);
    settings.tls_check = Duration::from_millis(50);
    let show = warp::path!("v1" / "show").map(|| "shown".into_response());
    let router = Router::new().with(Surface::new("/v1", show.boxed()));
    Server::bind(settings, router, HttpMetrics::default()).await.unwrap()
}

async fn get(issued: &Issued, to: SocketAddr) -> String {
    let name = ServerName::try_from(issued.name.clone()).unwrap();
    let stream = TcpStream::connect(to).await.unwrap();
    let mut stream = client(issued).connect(name, stream).await.unwrap();
    let request = b"GET /v1/show HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n";
    stream.write_all(request).await.unwrap();
    let mut reply = Vec::new();
    let _ = stream.read_to_end(&mut reply).await;
    String::from_utf8(reply).unwrap()
}

/// Whether the port shows what that authority has issued.
async fn shown(issued: &Issued, to: SocketAddr) -> bool {
    let name = ServerName::try_from(issued.name.clone()).unwrap();
    let stream = TcpStream::connect(to).await.unwrap();
    client(issued).connect(name, stream).await.is_ok()
}

#[tokio::test]
async fn replies_under_tls_ask_the_browser_to_stay_with_it() {
    let folder = tempfile::tempdir().unwrap();
    let issued = issue(folder.path());
    let server = serve(folder.path()).await;
    let reply = answer(get(&issued, server.local_addr()).await.as_bytes()).unwrap();
    assert_eq!((reply.status, reply.body.as_str()), (200, "shown"));
    assert_eq!(reply.header("strict-transport-security"), Some("max-age=31536000"));
    server.stop().await;
}

#[tokio::test]
async fn what_is_no_handshake_is_cut() {
    let folder = tempfile::tempdir().unwrap();
    let issued = issue(folder.path());
    let server = serve(folder.path()).await;
    let plain = b"GET /v1/show HTTP/1.1\r\nhost: localhost\r\n\r\n";
    assert!(send(server.local_addr(), plain).await.is_none(), "an answer in clear");
    let mut silent = TcpStream::connect(server.local_addr()).await.unwrap();
    let end = timeout(Duration::from_secs(10), silent.read(&mut [0; 8])).await;
    assert!(matches!(end, Ok(Ok(0) | Err(_))), "a silent client is kept: {end:?}");
    assert!(get(&issued, server.local_addr()).await.contains("shown"));
    server.stop().await;
}

#[tokio::test]
async fn a_certificate_that_is_replaced_is_shown_at_once_and_a_bad_one_never() {
    let (folder, next) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let first = issue(folder.path());
    let server = serve(folder.path()).await;
    let second = issue(next.path());
    let copy = |name: &str| fs::copy(next.path().join(name), folder.path().join(name)).unwrap();
    let shows = async |issued: &Issued| shown(issued, server.local_addr()).await;
    assert!(shows(&first).await && !shows(&second).await);

    // The certificate without its key, then nonsense, then nothing at all: the first one goes on.
    copy("tls.pem");
    for bad in [None, Some("nonsense"), Some("")] {
        if let Some(text) = bad {
            fs::write(folder.path().join("tls.pem"), text).unwrap();
        }
        // Several looks long.
        let until = Instant::now() + Duration::from_millis(300);
        while Instant::now() < until {
            assert!(shows(&first).await);
        }
    }
    fs::remove_file(folder.path().join("tls.key")).unwrap();
    assert!(shows(&first).await);

    copy("tls.pem");
    copy("tls.key");
    eventually("the second is shown", async || shows(&second).await.then_some(())).await;
    assert!(!shows(&first).await);
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_metrics_say_when_the_certificate_ends() {
    let folder = tempfile::tempdir().unwrap();
    issue(folder.path());
    let [certificate, key] = ["tls.pem", "tls.key"].map(|name| folder.path().join(name));
    let settings = format!("tls_certificate = '{}'\ntls_key = '{}'\n", certificate.display(), key.display());
    let (prepared, metrics) = (Prepared::new(folder.path(), 1, &settings), Arc::new(Metrics::new()));
    let node = start_node(&prepared.config(0), Arc::clone(&metrics)).await.unwrap();
    let page = metrics.render();
    let left_s = page.lines().find_map(|line| line.strip_prefix("conclave_http_certificate_expiry_seconds "));
    let left_days = left_s.unwrap().parse::<u64>().unwrap() / 86_400;
    assert_eq!(left_days, 89, "it was made for 90 a moment ago");
    node.stop().await;
}

/// Certificates as `cat`, Windows and key stores leave them.
#[tokio::test]
async fn a_chain_is_read_however_it_was_put_together() {
    let folder = tempfile::tempdir().unwrap();
    let issued = issue(folder.path());
    let path = folder.path().join("tls.pem");
    let NodeCertificate { certificate, authority, .. } = &issued.certificate;
    let joined = format!("{}{authority}", certificate.trim_end());
    let marked = format!("\u{feff}{}", format!("{certificate}{authority}").replace('\n', "\r\n"));
    let wide: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let commented = [b"friendlyName: M\xfcller\n".as_slice(), joined.as_bytes()].concat();
    for bytes in [joined.as_bytes(), marked.as_bytes(), &wide, &commented] {
        fs::write(&path, bytes).unwrap();
        let shown = Tls::open(&path, &folder.path().join("tls.key")).unwrap().certificates();
        assert_eq!(shown.matches("BEGIN CERTIFICATE").count(), 2);
        let server = serve(folder.path()).await;
        assert!(get(&issued, server.local_addr()).await.contains("shown"));
        server.stop().await;
    }
}

/// Of X.509 version 1, as `openssl x509 -req` makes them without an extension.
const VERSION_1: &str = "-----BEGIN CERTIFICATE-----
MIIBMDCB1wIUIOrYMW5Phgqd3xe4o0lBJ5EqERMwCgYIKoZIzj0EAwIwGjEYMBYG
A1UEAwwPb2xkLmV4YW1wbGUuY29tMCAXDTI2MTIyMTAyNDEyOFoYDzIxMjYxMTI3
MDI0MTI4WjAaMRgwFgYDVQQDDA9vbGQuZXhhbXBsZS5jb20wWTATBgcqhkjOPQIB
BggqhkjOPQMBBwNCAAScMyJsJ/gKikqFi3Ure4we1OoSy2n/maElU6/Zey3vuOjv
jhZQFE413L11Q21nFrGxTzE0GVWb+krF9NFBjz4IMAoGCCqGSM49BAMCA0gAMEUC
IHqd62ocSWD6nir0rLcrFuEw2SH3NO3KvAqGV4aRa8LKAiEAz7MUOA1eP6Gkp5tb
bFVL3AkNEQxysSrYBBQhLmWoaqc=
-----END CERTIFICATE-----
";

#[test]
fn unusable_files_are_named() {
    let folder = tempfile::tempdir().unwrap();
    issue(folder.path());
    let path = |name: &str| folder.path().join(name);
    fs::write(path("empty.pem"), "").unwrap();
    fs::write(path("old.pem"), VERSION_1).unwrap();
    fs::write(path("key.der"), b"0\x82\x01\x02").unwrap();
    let locked = "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n";
    fs::write(path("locked.key"), locked).unwrap();
    let damaged = fs::read_to_string(path("tls.pem")).unwrap().replacen("MI", "M!", 1);
    fs::write(path("damaged.pem"), damaged).unwrap();
    let other = tempfile::tempdir().unwrap();
    issue(other.path());
    for (certificate, key, says) in [
        (path("none.pem"), path("tls.key"), "none.pem"),
        (path("empty.pem"), path("tls.key"), "empty.pem"),
        (path("tls.pem"), path("empty.pem"), "empty.pem"),
        (
            path("tls.pem"),
            other.path().join("tls.key"),
            "cannot be used: the certificate does not match the key",
        ),
        (path("old.pem"), path("tls.key"), "X.509 version 1"),
        (path("tls.pem"), path("locked.key"), "protected by a passphrase"),
        (path("tls.pem"), path("key.der"), "looks like DER"),
        (path("tls.key"), path("tls.key"), "no certificate in it, but a private key"),
        (path("damaged.pem"), path("tls.key"), "certificate 1 in it is damaged"),
    ] {
        let error = Tls::open(&certificate, &key).err().map_or_default(|error| error.to_string());
        assert!(error.contains(says), "{says}: {error}");
    }
}
