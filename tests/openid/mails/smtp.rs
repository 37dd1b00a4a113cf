//! SMTP through a private relay, and with OAuth, against mock servers.

use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use conclave::app::Request;
use conclave::auth::kek::Kek;
use conclave::domain::Origin;
use conclave::http::query::all_pairs;
use conclave_client::native::{NewMailOAuth, NewMailServer};
use serde_json::{Value, json};
use support::client::Reply;
use support::harness::sending::send_mails_to;
use support::harness::{Account, Own, TEST_TIMEOUT, eventually};
use support::mailbox::Mailbox;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio::time::Instant;

/// A token endpoint that knows the client secret `s3cr+t`, numbers its tokens, and rotates the refresh token.
struct TokenServer {
    url: String,
    forms: Arc<Mutex<Vec<Value>>>,
}

struct Cluster {
    own: Own,
    operator: String,
    account: Account,
    mailbox: Mailbox,
}

impl TokenServer {
    async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server =
            Self { url: format!("http://{}/token", listener.local_addr().unwrap()), forms: Arc::default() };
        let forms = Arc::clone(&server.forms);
        tokio::spawn(async move {
            for number in 1..u32::MAX {
                let mut stream = BufReader::new(listener.accept().await.unwrap().0);
                let (mut line, mut body) = (String::new(), Vec::new());
                while stream.read_line(&mut line).await.unwrap() > 2 {
                    if let Some(length) = line.to_lowercase().strip_prefix("content-length:") {
                        body.resize(length.trim().parse().unwrap(), 0);
                    }
                    line.clear();
                }
                stream.read_exact(&mut body).await.unwrap();
                let form: Value = all_pairs(str::from_utf8(&body).unwrap()).into_iter().collect();
                let (status, body) = if form["client_secret"] == "s3cr+t" {
                    let (access, refresh) = (format!("access-{number}"), format!("refresh-{number}"));
                    (200, json!({"access_token": access, "refresh_token": refresh, "expires_in": 3600}))
                } else {
                    (401, json!({"error": "invalid_client", "error_description": form["client_secret"]}))
                };
                forms.lock().unwrap().push(form);
                let body = body.to_string();
                let response = format!("HTTP/1.1 {status} x\r\ncontent-length: {}\r\n\r\n{body}", body.len());
                stream.write_all(response.as_bytes()).await.unwrap();
            }
        });
        server
    }

    fn forms(&self) -> Vec<Value> {
        self.forms.lock().unwrap().clone()
    }
}

impl Cluster {
    async fn start(settings: &str) -> Self {
        let (own, mailbox) = (Own::start(1, settings).await, Mailbox::open().await);
        send_mails_to(&own.nodes[0], &mailbox.url()).await;
        let operator = Kek::read_file(&own.data(0).with_file_name("conclave.kek"))
            .unwrap()
            .operator_token()
            .expose()
            .clone();
        Self { account: Account::open(&own).await, own, operator, mailbox }
    }

    /// Sets the mailbox as the SMTP server, with these fields.
    async fn set(&self, fields: &[&Value]) -> Reply {
        let mut body =
            json!({"url": self.mailbox.url(), "from": "id@stories.test", "user": "id@stories.test"});
        for more in fields {
            body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        }
        self.own.ask(0, "PUT", "/v1/cluster/mail").by(&self.operator).json(&body).await
    }

    /// Has an email delivered, and returns what the last `AUTH` command contained.
    async fn deliver(&self) -> String {
        let before = self.mailbox.mails().len();
        self.account.ask(&self.own, 0, "POST", "/mail/test").await.is(200);
        eventually("an email", async || (self.mailbox.mails().len() > before).then_some(())).await;
        let login = self.mailbox.logins().pop().unwrap();
        String::from_utf8(STANDARD.decode(login.rsplit(' ').next().unwrap()).unwrap()).unwrap()
    }
}

const ALLOWED: &str = "outbound_allow = ['127.0.0.1']\n";

#[tokio::test]
async fn a_private_relay_gets_emails_and_the_token_endpoint_must_be_allowed() {
    let (cluster, tokens) = (Cluster::start("").await, TokenServer::start().await);
    let url = cluster.mailbox.url().replace("smtp+plain://127.0.0.1", "smtp+private://localhost");
    let set = cluster.set(&[&json!({"url": url, "password": "pw"})]).await.is(200).json;
    assert_eq!(set.get("answer"), None, "{set}");
    assert_eq!(cluster.deliver().await, "\0id@stories.test\0pw");

    let oauth =
        json!({"oauth_token_url": tokens.url, "oauth_client_id": "c", "oauth_client_secret": "s3cr+t"});
    let answer = cluster.set(&[&oauth]).await.is(200).text("answer");
    assert!(answer.contains("outbound_allow") && tokens.forms().is_empty(), "{answer}");
}

#[tokio::test]
async fn the_connection_is_tested_before_the_cluster_has_a_url_and_a_failure_is_remembered() {
    let cluster = Cluster::start("").await;
    let ask = |method| cluster.own.ask(0, method, "/v1/cluster/mail").by(&cluster.operator);
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    cluster.own.nodes[0].app().set_openid_base(None, &request).await.unwrap();

    cluster.mailbox.answer_next("AUTH 535 5.7.3 wrong");
    let answer = cluster.set(&[&json!({"password": "wrong"})]).await.is(200).text("answer");
    assert!(answer.contains("535"), "{answer}");
    assert_eq!(ask("GET").await.is(200).text("answer"), answer);

    assert_eq!(cluster.set(&[&json!({"password": "right"})]).await.is(200).json.get("answer"), None);
    assert_eq!(ask("GET").await.is(200).json.get("answer"), None);
}

#[tokio::test]
async fn client_credentials_give_one_token_for_many_emails() {
    let (cluster, tokens) = (Cluster::start(ALLOWED).await, TokenServer::start().await);
    let oauth =
        json!({"oauth_token_url": tokens.url, "oauth_client_id": "c", "oauth_scope": "https://o/.default"});
    let wrong = cluster.set(&[&oauth, &json!({"oauth_client_secret": "wr0ng"})]).await.is(200);
    assert_eq!(wrong.text("answer"), "no OAuth access token: HTTP 401 invalid_client ...");
    let set = cluster.set(&[&oauth, &json!({"oauth_client_secret": " s3cr+t\n"})]).await.is(200).json;
    assert!(set.get("answer").is_none() && !set.to_string().contains("s3cr"), "{set}");
    for _ in 0..2 {
        assert_eq!(cluster.deliver().await, "user=id@stories.test\x01auth=Bearer access-2\x01\x01");
    }
    let form = json!({
        "grant_type": "client_credentials", "client_id": "c", "client_secret": "s3cr+t", "scope": "https://o/.default",
    });
    assert_eq!(tokens.forms()[1..], [form]);

    // The stored secret goes to no other server, and is never used as a password.
    for (change, field) in [
        (json!({"oauth_token_url": format!("{}2", tokens.url)}), "oauth_client_secret"),
        (json!({"url": cluster.mailbox.url().replace("plain", "private")}), "oauth_client_secret"),
        (json!({"oauth_token_url": "http://login.stories.test/token"}), "oauth_token_url"),
        (json!({"oauth_grant_type": "refresh_token"}), "oauth_refresh_token"),
        (json!({"password": "pw"}), "password"),
        (json!({"user": null}), "user"),
    ] {
        assert_eq!(cluster.set(&[&oauth, &change]).await.is(400).text("field"), field, "{change}");
    }
    assert_eq!(cluster.set(&[]).await.is(400).text("field"), "password");
    let set = cluster.set(&[&json!({"password": "pw"})]).await.is(200).json;
    assert_eq!(set["server"].get("oauth_token_url"), None);
    assert_eq!(cluster.deliver().await, "\0id@stories.test\0pw");
}

#[tokio::test]
async fn a_rejected_token_is_refreshed_with_the_rotated_refresh_token() {
    let (cluster, tokens) = (Cluster::start(ALLOWED).await, TokenServer::start().await);
    let client =
        conclave_client::Client::new([format!("http://{}", cluster.own.nodes[0].http_address())]).unwrap();
    let (url, from) = (cluster.mailbox.url(), "id@stories.test".to_owned());
    let server = NewMailServer { url, user: Some(from.clone()), from, ..NewMailServer::default() };
    let mut oauth = NewMailOAuth::new(&tokens.url, "c");
    oauth.client_secret = Some("s3cr+t".to_owned().into());
    oauth.refresh_token = Some("first".to_owned().into());
    let set =
        client.set_mail_server_with_oauth(cluster.operator.clone(), &server, &oauth).await.unwrap().value;
    assert_eq!(set.answer, None);
    let shown = client.mail_oauth(cluster.operator.clone()).await.unwrap().value.server.unwrap();
    assert_eq!(shown.grant_type.as_deref(), Some("refresh_token"));

    cluster.mailbox.answer_next("AUTH 535 5.7.3 revoked");
    assert!(cluster.deliver().await.contains("Bearer access-2"));
    let used: Vec<Value> = tokens.forms().iter().map(|form| form["refresh_token"].clone()).collect();
    assert_eq!(used, ["first", "refresh-1"]);
}
