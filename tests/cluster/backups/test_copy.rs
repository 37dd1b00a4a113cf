//! A test copy with production's settings reaches nothing of production.

use std::fs;
use std::io::ErrorKind;
use std::net::TcpListener;
use std::path::{Path, PathBuf};

use conclave::auth::kek::Kek;
use serde_json::{Value, json};
use support::client::Client;
use support::console::Visitor;
use support::harness::{Account, OPENID_BASE, PASSWORD, eventually};
use support::mailbox::Mailbox;
use support::processes::{Processes, program, told};

use super::{Single, refused, setting, settings_beside, text};

const URL: &str = "https://id.stories.test";
const SHARED: &str =
    "outbound_allow = '127.0.0.1'\njwt_secret = 'a secret that the services of production trust'\n";

fn write_settings(cluster: &Processes, folder: &Path, name: &str, more: &str) -> PathBuf {
    let path = settings_beside(cluster.settings(0), folder, name);
    fs::write(&path, format!("{SHARED}{more}{}", fs::read_to_string(&path).unwrap())).unwrap();
    path
}

async fn set_smtp_server(client: &Client, operator: &str, mailbox: &Mailbox) {
    let server = json!({"url": mailbox.url(), "from": "login@stories.test"});
    client.put(0, "/v1/cluster/mail").by(operator).json(&server).await.is(200);
}

async fn read_discovery(client: &Client, account: &Account) -> Value {
    client.get(0, format!("/oidc/{}/.well-known/openid-configuration", account.id)).await.is(200).json
}

async fn list_key_ids(client: &Client, account: &Account) -> Vec<Value> {
    let discovery = read_discovery(client, account).await;
    let (_, openid) = discovery["jwks_uri"].as_str().unwrap().split_once("/oidc/").unwrap();

    let mut ids = Vec::new();
    for path in [account.at("/jwks.json"), format!("/oidc/{openid}")] {
        let set = client.get(0, path).await.is(200).json;
        ids.extend(set["keys"].as_array().unwrap().iter().map(|key| key["kid"].clone()));
    }
    ids
}

async fn wait_until_blocked(client: &Client, account: &Account, path: &str) {
    eventually("the error names the setting", async || {
        let shown = account.ask(client, 0, "GET", path).await.is(200).json;
        shown.to_string().contains("test_copy_allow").then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_test_copy_has_its_own_url_and_keys_and_reaches_only_listed_hosts() {
    let cluster = Processes::start(&format!("rate_limit_login = 'off'\n{SHARED}")).await;
    let client = cluster.client();
    let operator = Kek::read_file(Path::new(&setting(cluster.settings(0), "key_file"))).unwrap();
    let operator = operator.operator_token().expose().clone();
    let mut account = Account::open(&client).await;
    let real_mailbox = Mailbox::open().await;
    client.put(0, "/v1/cluster/openid").by(&operator).json(&json!({"base": URL})).await.is(200);
    let crm = json!({"id": "crm", "name": "CRM", "redirect_uris": ["https://crm.stories.test/callback"]});
    account.send(&client, 0, "POST", "/clients", crm).await.is(201);
    set_smtp_server(&client, &operator, &real_mailbox).await;
    let real_keys = list_key_ids(&client, &account).await;
    let real_header = account.token.split('.').next().unwrap().to_owned();

    let folder = tempfile::tempdir().unwrap();
    let backups = tempfile::tempdir().unwrap();
    let file = text(&folder.path().join("all.backup"));
    told(&["backup", "save", &file, "--config", &text(cluster.settings(0))]);
    let being_saved = backups.path().join("conclave-1.backup.part");
    fs::write(&being_saved, "").unwrap();

    let catcher = Mailbox::open().await;
    let more = format!(
        "public_url = '{URL}'\nbackup_folder = '{}'\ntest_copy_allow = '{}'\n",
        backups.path().display(),
        catcher.url().split_once("://").unwrap().1,
    );
    let settings = text(&write_settings(&cluster, folder.path(), "copy", &more));
    let restore = ["backup", "restore", &file, "--config", &settings, "--test-copy", "--json"];
    refused(
        &[&restore[..], &["--test-url", URL]].concat(),
        "another URL than the original: set it with --test-url",
    );
    refused(&[&restore[..], &["--test-url", "staging"]].concat(), "begins with https://");
    assert_eq!(told(&restore)["test_copy"], true);

    let node = Single::start(Path::new(&settings)).await;
    let copy = &node.client;
    let keys = list_key_ids(copy, &account).await;
    assert!(keys.len() == 3 && keys.iter().all(|id| !real_keys.contains(id)), "{keys:?}");
    assert!(
        read_discovery(copy, &account).await["issuer"].as_str().unwrap().starts_with("http://localhost:")
    );
    let signed_in = account.sign_in(copy, 0, &account.email, PASSWORD).await.is(200);
    account.token = signed_in.text("access_token");
    assert!(!account.token.starts_with(&real_header), "it is signed with jwt_secret");

    let application = TcpListener::bind("127.0.0.1:0").unwrap();
    application.set_nonblocking(true).unwrap();
    let webhook = json!({"url": format!("http://{}/", application.local_addr().unwrap())});
    let webhook = account.send(copy, 0, "POST", "/webhooks", webhook).await.is(201).text("id");
    account.send(copy, 0, "POST", "/groups", json!({"name": "Testers"})).await.is(201);
    wait_until_blocked(copy, &account, &format!("/webhooks/{webhook}")).await;
    assert_eq!(application.accept().unwrap_err().kind(), ErrorKind::WouldBlock);

    let mail = account.send(copy, 0, "POST", "/mail/test", json!({})).await.is(200).text("id");
    wait_until_blocked(copy, &account, "/mail").await;
    set_smtp_server(copy, &operator, &catcher).await;
    account.ask(copy, 0, "POST", &format!("/mail/{mail}/retry")).await;
    eventually("the catcher has the email", async || catcher.mails().pop()).await;
    assert!(real_mailbox.mails().is_empty());

    let doctor = program().args(["doctor", "--json", "--config", &settings]).output().unwrap();
    assert!(String::from_utf8_lossy(&doctor.stdout).contains("test_copy_allow"), "{doctor:?}");

    told(&["backup", "save", &file, "--config", &settings]);
    let second = text(&write_settings(&cluster, folder.path(), "second", ""));
    assert_eq!(told(&["backup", "restore", &file, "--config", &second, "--json"])["test_copy"], true);
    assert!(being_saved.exists() && fs::read_dir(backups.path()).unwrap().count() == 1);
}

async fn read_saml_certificate(client: &Client, account: &Account) -> String {
    let response = client.get(0, format!("/saml/{}/idp/chat/metadata", account.id)).await.is(200);
    String::from_utf8_lossy(&response.body).split("X509Certificate>").nth(1).unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_joins_a_test_copy_is_isolated_and_gets_no_key_of_production() {
    let cluster = Processes::start(&format!("rate_limit_login = 'off'\n{SHARED}")).await;
    let client = cluster.client();
    let key = Kek::read_file(Path::new(&setting(cluster.settings(0), "key_file"))).unwrap();
    let operator = key.operator_token().expose().clone();
    let mut account = Account::open(&client).await;
    let base = json!({"base": "https://production.stories.test"});
    client.put(0, "/v1/cluster/openid").by(&operator).json(&base).await.is(200);
    let saml = json!({"entity_id": "urn:chat", "acs_urls": ["https://chat.stories.test/acs"]});
    let chat = json!({"id": "chat", "name": "Chat", "access": {"everyone": true}, "saml": saml});
    account.send(&client, 0, "POST", "/clients", chat).await.is(201);
    let real_certificate = read_saml_certificate(&client, &account).await;
    let real_issuer = account.ask(&client, 0, "GET", "").await.is(200).text("issuer");

    let folder = tempfile::tempdir().unwrap();
    let file = text(&folder.path().join("all.backup"));
    let real_settings = text(cluster.settings(0));
    let save = ["backup", "save", &file, "--config", &real_settings];
    let [first, second] =
        ["first", "second"].map(|name| text(&write_settings(&cluster, folder.path(), name, "")));
    let restore = ["backup", "restore", &file, "--config", &first, "--keep-api-keys"];
    told(&save);
    told(&[&restore[..], &["--test-copy", "--test-url", OPENID_BASE]].concat());
    let founder = Single::start(Path::new(&first)).await;

    let newer = Account::open(&client).await;
    told(&save);
    refused(&[&restore[..], &["--account", &newer.id]].concat(), "create a new copy");
    told(&[&restore[..], &["--account", &account.id]].concat());

    let token = eventually("a join token", async || {
        let request = founder.client.post(0, "/v1/cluster/join-tokens").by(&operator);
        Some(request.json(&json!({"expires_in_s": 600})).await).filter(|reply| reply.status == 201)
    })
    .await;
    told(&["join", &token.text("token"), "--no-start", "--config", &second]);
    let joined = Single::start(Path::new(&second)).await;
    let copy = &joined.client;
    account.token = account.sign_in(copy, 0, &account.email, PASSWORD).await.is(200).text("access_token");
    assert_ne!(read_saml_certificate(copy, &account).await, real_certificate);
    assert_ne!(account.ask(copy, 0, "GET", "").await.is(200).text("issuer"), real_issuer);
    Visitor::enter(copy, &account, &account.email).await.get("/users").await.says("This is a test copy");

    let directory = TcpListener::bind("127.0.0.1:0").unwrap();
    directory.set_nonblocking(true).unwrap();
    let provider = json!({
        "id": "corp", "kind": "ldap", "name": "Corp", "preset": "openldap", "users_base": "dc=corp",
        "urls": [format!("ldap://{}", directory.local_addr().unwrap())], "bind_dn": "cn=conclave", "bind_password": PASSWORD,
    });
    account.send(copy, 0, "POST", "/identity-providers", provider).await.is(201);
    let result = account.ask(copy, 0, "POST", "/identity-providers/corp/test").await.is(200);
    assert!(result.text("detail").contains("test_copy_allow"), "{}", result.json);
    assert_eq!(directory.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
}
