//! Requests through an outbound HTTP proxy, which is a mock that connects to nothing. `tests/suites/outbound_proxy` has a real one.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave::config::{Config, Flags};
use serde_json::json;
use support::harness::{Account, Own, free_address};
use support::sms_gateway::Gateway;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

const CREDENTIALS: &str = "conclave:p@ss:w0rd";
const ALLOWED: &str = "outbound_allow = ['127.0.0.1', 'localhost']";
const SILENCE: &str = "";

/// Gives every connection the same response. It serves as a proxy, and as a destination.
#[derive(Clone)]
struct Mock {
    address: SocketAddr,
    response: Arc<Mutex<&'static str>>,
    /// The first bytes of each connection.
    requests: Arc<Mutex<Vec<String>>>,
}

struct Stage {
    node: Own,
    account: Account,
    proxy: Mock,
    destination: Mock,
}

impl Mock {
    async fn open() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let response = Arc::new(Mutex::new("HTTP/1.1 403 Forbidden\r\n\r\n"));
        let mock = Self { address: listener.local_addr().unwrap(), response, requests: Arc::default() };

        let own = mock.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(own.clone().serve(stream));
            }
        });
        mock
    }

    async fn serve(self, mut stream: TcpStream) -> std::io::Result<()> {
        let mut request = Vec::with_capacity(4_096);
        stream.read_buf(&mut request).await?;
        self.requests.lock().unwrap().push(String::from_utf8_lossy(&request).into_owned());

        let response = *self.response.lock().unwrap();
        stream.write_all(response.as_bytes()).await?;
        stream.read_buf(&mut request).await.map(drop)
    }

    fn take_requests(&self) -> Vec<String> {
        std::mem::take(&mut self.requests.lock().unwrap())
    }
}

impl Stage {
    async fn new(settings: &str) -> Self {
        let proxy = Mock::open().await;
        Self::behind(proxy.address, proxy, settings).await
    }

    async fn behind(address: SocketAddr, proxy: Mock, settings: &str) -> Self {
        let node = Own::start(1, &format!("outbound_proxy = 'http://{address}'\n{settings}\n")).await;
        let account = Account::open(&node).await;
        Self { node, account, proxy, destination: Mock::open().await }
    }

    /// Sends an SMS to the destination under this name, and returns why that has failed.
    async fn call(&self, host: &str) -> String {
        let url = format!("https://{host}:{}/send", self.destination.address.port());
        let gateway = json!({"kind": "http", "url": url, "prefixes": ["+44"]});
        self.account.send(&self.node, 0, "PUT", "/sms", gateway).await.is(200);

        let test = json!({"phone": "+447700900123"});
        self.account.send(&self.node, 0, "POST", "/sms/test", test).await.is(424).text("detail")
    }
}

fn load(variables: &[(&str, &str)]) -> Result<Config, String> {
    let variables = variables.iter().map(|(name, value)| (name.into(), value.into()));
    Config::load(Flags::default(), None, variables).map_err(|error| error.to_string())
}

#[tokio::test]
async fn each_failure_names_the_proxy_and_never_its_credentials() {
    let stage = Stage::new(&format!("{ALLOWED}\noutbound_proxy_credentials = '{CREDENTIALS}'")).await;
    let (authority, basic) = (stage.destination.address, STANDARD.encode(CREDENTIALS));
    let connect = format!(
        "CONNECT {authority} HTTP/1.1\r\nHost: {authority}\r\nProxy-Authorization: Basic {basic}\r\n\r\n"
    );

    for (response, cause) in [
        ("HTTP/1.1 407 conclave:p@ss:w0rd\r\n\r\n", "responded with 407: an operator must check"),
        ("HTTP/1.0 403 Forbidden\r\nServer: mock\r\n\r\n", "responded with 403 to CONNECT 127.0.0.1:"),
        ("HTTP/1.1 503\n\n", "responded with 503"),
        ("SSH-2.0-mock\r\n", "sent no valid response"),
        (SILENCE, "did not open a tunnel in time"),
    ] {
        *stage.proxy.response.lock().unwrap() = response;
        let error = stage.call("127.0.0.1").await;
        assert!(error.contains(&format!("the outbound proxy {cause}")), "{error}");
        assert!(!error.contains("w0rd") && !error.contains(&basic), "{error}");
        assert_eq!(stage.proxy.take_requests(), [connect.as_str()]);
    }
    assert!(stage.destination.take_requests().is_empty());
}

#[tokio::test]
async fn an_unreachable_proxy_is_not_bypassed() {
    let stage = Stage::behind(free_address(), Mock::open().await, ALLOWED).await;
    let error = stage.call("127.0.0.1").await;
    assert!(error.contains("the outbound proxy is unreachable"), "{error}");
    assert!(stage.destination.take_requests().is_empty());
}

#[tokio::test]
async fn an_internal_address_must_be_allowed_whoever_resolves_names() {
    for settings in ["", "outbound_proxy_dns = true", "outbound_proxy_bypass = ['127.0.0.1', 'localhost']"] {
        let stage = Stage::new(settings).await;
        for host in ["127.0.0.1", "localhost"] {
            let error = stage.call(host).await;
            assert!(error.contains("not a public IP address"), "{settings}: {error}");
        }
        assert!(stage.proxy.take_requests().is_empty() && stage.destination.take_requests().is_empty());
    }
}

#[tokio::test]
async fn the_proxy_gets_checked_addresses_unless_it_resolves_names() {
    for (dns, host) in [(false, "127.0.0.1"), (true, "localhost")] {
        let stage = Stage::new(&format!("{ALLOWED}\noutbound_proxy_dns = {dns}")).await;
        stage.call("localhost").await;

        let authority = format!("{host}:{}", stage.destination.address.port());
        let requests = stage.proxy.take_requests();
        assert!(
            requests.contains(&format!("CONNECT {authority} HTTP/1.1\r\nHost: {authority}\r\n\r\n")),
            "{requests:?}"
        );
        assert_eq!(requests.concat().contains("localhost"), dns);
    }
}

#[tokio::test]
async fn exceptions_are_contacted_directly() {
    for (bypass, host) in [("localhost", "localhost"), ("127.0.0.0/8", "127.0.0.1")] {
        let stage = Stage::new(&format!("{ALLOWED}\noutbound_proxy_bypass = '{bypass}'")).await;
        stage.call(host).await;
        assert_eq!(
            (stage.proxy.take_requests().len(), stage.destination.take_requests().len()),
            (0, 1),
            "{bypass}"
        );
    }
}

#[tokio::test]
async fn a_request_without_tls_to_this_machine_does_not_leave_it() {
    let (stage, gateway) = (Stage::new(ALLOWED).await, Gateway::open());
    stage.account.send(&stage.node, 0, "PUT", "/sms", gateway.settings("http")).await.is(200);
    stage.account.send(&stage.node, 0, "POST", "/sms/test", json!({"phone": "+447700900123"})).await.is(202);
    assert!(stage.proxy.take_requests().is_empty());
}

#[test]
fn only_its_own_setting_enables_the_proxy() {
    let usual =
        ["HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "ALL_PROXY"].map(|name| (name, "http://proxy:3128"));
    assert!(load(&usual).unwrap().outbound_proxy.is_none());

    for (url, host) in [("http://Proxy.example.com:3128/", "proxy.example.com"), ("http://[::1]:3128", "::1")]
    {
        let proxy = load(&[("CONCLAVE_OUTBOUND_PROXY", url)]).unwrap().outbound_proxy.unwrap();
        assert_eq!((proxy.host.as_str(), proxy.port, proxy.resolves_names), (host, 3128, false));
    }
}

#[test]
fn no_error_or_debug_output_has_the_password() {
    for (name, value) in [
        ("CONCLAVE_OUTBOUND_PROXY", "http://ann:w0rd@proxy:3128"),
        ("CONCLAVE_OUTBOUND_PROXY", "http://ann:w0rd"),
        ("CONCLAVE_OUTBOUND_PROXY", "http://proxy"),
        ("CONCLAVE_OUTBOUND_PROXY", "https://proxy:3128"),
        ("CONCLAVE_OUTBOUND_PROXY", "http://proxy:3128/proxy.pac"),
        ("CONCLAVE_OUTBOUND_PROXY_CREDENTIALS", "w0rd"),
    ] {
        let error = load(&[(name, value)]).unwrap_err();
        assert!(error.contains(name) && !error.contains("w0rd"), "{error}");
    }

    let settings = [
        ("CONCLAVE_OUTBOUND_PROXY", "http://proxy:3128"),
        ("CONCLAVE_OUTBOUND_PROXY_CREDENTIALS", CREDENTIALS),
    ];
    assert!(!format!("{:?}", load(&settings).unwrap()).contains("w0rd"));
}

#[test]
fn an_exception_is_a_host_a_domain_or_a_network() {
    let with = |bypass| {
        load(&[("CONCLAVE_OUTBOUND_PROXY", "http://proxy:3128"), ("CONCLAVE_OUTBOUND_PROXY_BYPASS", bypass)])
    };
    let proxy = with("Wiki.example.com, *.corp.example, .svc, 10.0.0.0/8").unwrap().outbound_proxy.unwrap();

    for host in ["wiki.example.com", "WIKI.example.com.", "a.b.corp.example", "app.ns.svc"] {
        assert!(proxy.bypasses_name(host), "{host}");
    }
    for host in ["a.wiki.example.com", "corp.example", "othercorp.example", "a.corp.example.com"] {
        assert!(!proxy.bypasses_name(host), "{host}");
    }
    assert!(proxy.bypasses_address([10, 1, 2, 3].into()) && !proxy.bypasses_address([11, 1, 2, 3].into()));

    for bad in ["*", "*.", "a*.example.com", "..example.com", "wiki:443", "https://wiki", "10.0.0.1/8"] {
        assert!(with(bad).is_err(), "{bad}");
    }
}
