//! Restores from a backup target in a directory, with the command line.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::net::TcpListener;
use std::path::{Path, PathBuf};

use conclave::auth::kek::Kek;
use serde_json::{Value, json};
use support::browser::posted;
use support::client::Client;
use support::harness::{Account, OPENID_BASE, PASSWORD, eventually};
use support::processes::{Processes, program, stderr, told};
use tempfile::TempDir;

use super::{Single, key_sign_in, refused, setting, settings_beside, text};

/// A cluster whose target has a full backup, and the settings of a spare machine.
struct Production {
    cluster: Processes,
    client: Client,
    account: Account,
    target: String,
    spare: String,
    folder: TempDir,
}

impl Production {
    async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let target = text(&folder.path().join("target"));
        fs::create_dir(&target).unwrap();
        let cluster =
            Processes::start(&format!("rate_limit_login = 'off'\nbackup_target = '{target}'\n")).await;
        let client = cluster.client();
        let account = Account::open(&client).await;
        let spare = text(&settings_beside(cluster.settings(0), folder.path(), "spare"));

        let production = Self { cluster, client, account, target, spare, folder };
        production.wait_until_stored(0).await;
        production
    }

    fn command<'a>(&'a self, verb: &'a str, flags: &[&'a str]) -> Vec<&'a str> {
        [&["backup", verb, &self.target, "--config", &self.spare, "--json"][..], flags].concat()
    }

    async fn wait_until_stored(&self, revision: u64) {
        eventually("the target has the revision", async || {
            let history = told(&self.command("list", &[]));
            history["ranges"].as_array()?.last()?["to_revision"].as_u64().filter(|stored| *stored >= revision)
        })
        .await;
    }

    /// Returns the group's path, and the revision.
    async fn create_group(&self, name: &str) -> (String, u64) {
        let created =
            self.account.send(&self.client, 0, "POST", "/groups", json!({"name": name})).await.is(201);
        (format!("/groups/{}", created.text("id")), created.revision())
    }

    /// Waits until the target has all changes. Returns the last revision.
    async fn store_all(&self) -> u64 {
        let (_, revision) = self.create_group("Last").await;
        self.wait_until_stored(revision).await;
        revision
    }

    async fn destroy(&mut self) -> u64 {
        let revision = self.store_all().await;
        for node in 0..3 {
            self.cluster.kill(node);
            fs::remove_dir_all(self.cluster.data(node)).unwrap();
        }
        revision
    }

    async fn start_spare(&mut self) -> Single {
        let node = Single::start(Path::new(&self.spare)).await;
        let root = self.account.sign_in(&node.client, 0, &self.account.email, PASSWORD).await.is(200);
        self.account.token = root.text("access_token");
        node
    }

    fn is_spare_untouched(&self) -> bool {
        !self.folder.path().join("spare").exists()
    }
}

fn read_objects(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut objects = BTreeMap::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            objects.extend(read_objects(&path));
        } else {
            objects.insert(path.clone(), fs::read(path).unwrap());
        }
    }
    objects
}

#[tokio::test(flavor = "multi_thread")]
async fn the_newest_point_keeps_client_secrets_and_disabled_users() {
    let mut production = Production::start().await;
    let Production { client, account, spare, .. } = &production;
    let key = Kek::read_file(Path::new(&setting(Path::new(spare), "key_file"))).unwrap();
    let base = json!({"base": OPENID_BASE});
    client.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    account.service(client, "reports", &[]).await;
    let new = json!({"name": "Reports", "service_account": "reports"});
    let application = account.send(client, 0, "POST", "/clients", new).await.is(201);
    account.user(client, "ann", &[]).await;
    account.ask(client, 0, "POST", "/users/ann/disable").await.is(200);
    let issuer = account.ask(client, 0, "GET", "").await.is(200).text("issuer");
    let last = production.destroy().await;

    assert_eq!(told(&production.command("check", &[]))["usable"], true);
    assert_eq!(told(&production.command("verify", &[]))["valid"], true);
    let restored = told(&production.command("restore", &["--keep-api-keys"]));
    assert!(restored["backup_revision"].as_u64().unwrap() >= last && restored["complete_at"].is_string());
    assert_eq!(restored.get("loss"), Some(&Value::Null));
    refused(&production.command("restore", &[]), "not empty");

    let node = production.start_spare().await;
    assert_eq!(production.account.ask(&node.client, 0, "GET", "").await.is(200).text("issuer"), issuer);
    let id = application.text("id");
    let secret = application.text("client_secret");
    let form = [("grant_type", "client_credentials"), ("client_id", &id), ("client_secret", &secret)];
    posted(node.client.post(0, format!("/oidc/{}/token", production.account.id)), &form).await.is(200);
    production.account.ask(&node.client, 0, "GET", "/users/ann").await.is(200);
    assert_ne!(production.account.sign_in(&node.client, 0, "ann", PASSWORD).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn going_back_restores_a_group_but_no_revoked_secret() {
    let mut production = Production::start().await;
    let Production { client, account, .. } = &production;
    let kept = account.service(client, "kept", &[]).await;
    let leaked = account.service(client, "leaked", &[]).await;
    account.user(client, "ann", &[]).await;
    let (group, before) = production.create_group("Sales").await;
    let key = format!("/service-accounts/{}/keys/{}", leaked.id, leaked.key.as_ref().unwrap().0);
    account.ask(client, 0, "DELETE", &group).await.is(204);
    account.ask(client, 0, "DELETE", &key).await.is(204);
    account.ask(client, 0, "POST", "/users/ann/disable").await.is(200);
    production.destroy().await;

    let to = before.to_string();
    refused(&production.command("restore", &["--to", "2020-01-01 01:00+01:00"]), "2020-01-01T00:00:00");
    let preview = told(&production.command("restore", &["--to", &to, "--dry-run"]));
    assert_eq!(preview["backup_revision"], before);
    assert!(
        preview["rewound"].to_string().contains("\"ann\"") && production.is_spare_untouched(),
        "{preview}"
    );
    told(&production.command("restore", &["--to", &to, "--keep-api-keys", "--keep-disabled"]));

    let node = production.start_spare().await;
    let account = &production.account;
    account.ask(&node.client, 0, "GET", &group).await.is(200);
    assert_eq!(key_sign_in(&node.client, account, &kept).await, 200);
    assert_eq!(key_sign_in(&node.client, account, &leaked).await, 401);
    assert_ne!(account.sign_in(&node.client, 0, "ann", PASSWORD).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn one_account_goes_back_in_its_own_cluster_and_in_another() {
    let production = Production::start().await;
    let Production { cluster, client, account, target, folder, .. } = &production;
    let kept = account.service(client, "kept", &[]).await;
    let leaked = account.service(client, "leaked", &[]).await;
    let (group, before) = production.create_group("Sales").await;
    let key = format!("/service-accounts/{}/keys/{}", leaked.id, leaked.key.as_ref().unwrap().0);
    account.ask(client, 0, "DELETE", &group).await.is(204);
    account.ask(client, 0, "DELETE", &key).await.is(204);
    let newer = Account::open(client).await;
    production.store_all().await;

    // Beside the first key file, a marker forbids a new cluster.
    let keys_only = folder.path().join("keys.toml");
    let key_file = folder.path().join("other.kek");
    fs::copy(setting(cluster.settings(0), "key_file"), &key_file).unwrap();
    fs::write(&keys_only, format!("key_file = '{}'", key_file.display())).unwrap();
    let other = settings_beside(&keys_only, folder.path(), "other");
    let node = Single::start(&other).await;

    let to = before.to_string();
    for (settings, client) in [(text(&other), &node.client), (text(cluster.settings(0)), client)] {
        let restore =
            ["backup", "restore", target, "--config", &settings, "--to", &to, "--keep-api-keys", "--json"];
        refused(&[&restore[..], &["--account", &newer.id]].concat(), "does not exist at that point");
        assert_eq!(told(&[&restore[..], &["--account", &account.id]].concat())["backup_revision"], before);

        let token = account.sign_in(client, 0, &account.email, PASSWORD).await.is(200).text("access_token");
        client.get(0, account.at(&group)).by(&token).await.is(200);
        assert_eq!(key_sign_in(client, account, &kept).await, 200);
        assert_eq!(key_sign_in(client, account, &leaked).await, 401);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_damaged_segment_is_named_and_its_loss_must_be_accepted() {
    let mut production = Production::start().await;
    let (group, good) = production.create_group("Sales").await;
    production.wait_until_stored(good).await;
    let intact = read_objects(Path::new(&production.target));
    let last = production.destroy().await;
    for (path, bytes) in read_objects(Path::new(&production.target)) {
        if path.parent().unwrap().ends_with("log") && !intact.contains_key(&path) {
            fs::write(path, &bytes[..bytes.len() / 2]).unwrap();
        }
    }

    refused(&production.command("verify", &[]), "/log/");
    refused(&production.command("restore", &[]), "/log/");
    // The lost changes may have revoked a secret.
    refused(&production.command("restore", &["--to", &good.to_string()]), "--accept-loss");
    assert!(production.is_spare_untouched());

    let restored = told(&production.command("restore", &["--accept-loss"]));
    assert!(restored["loss"].is_string() && restored["backup_revision"].as_u64().unwrap() < last);
    let node = production.start_spare().await;
    production.account.ask(&node.client, 0, "GET", &group).await.is(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_test_copy_writes_nothing_to_the_target_or_the_collector() {
    let mut production = Production::start().await;
    production.destroy().await;
    let before = read_objects(Path::new(&production.target));
    let collector = TcpListener::bind("127.0.0.1:0").unwrap();
    collector.set_nonblocking(true).unwrap();
    let settings = format!(
        "otlp_endpoint = 'http://{}'\notlp_sample_ratio = '1'\n{}",
        collector.local_addr().unwrap(),
        fs::read_to_string(&production.spare).unwrap()
    );
    fs::write(&production.spare, format!("backup_target = '{}'\n{settings}", production.target)).unwrap();

    assert_eq!(told(&production.command("restore", &["--test-copy"]))["test_copy"], true);
    let mut node = production.start_spare().await;
    refused(&production.command("check", &[]), "is a test copy");
    // A graceful stop would store the sign-in, and export its spans.
    drop(node.child.stdin.take());
    eventually("the copy stops", async || node.child.try_wait().unwrap()).await;

    assert_eq!(collector.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
    assert!(read_objects(Path::new(&production.target)).iter().eq(&before));
}

#[tokio::test(flavor = "multi_thread")]
async fn going_back_in_a_history_that_a_restore_has_continued_must_be_accepted() {
    let mut production = Production::start().await;
    let to = production.destroy().await.to_string();
    let settings = fs::read_to_string(&production.spare).unwrap();
    fs::write(&production.spare, format!("backup_target = '{}'\n{settings}", production.target)).unwrap();
    let restored = told(&production.command("restore", &[]));
    let _node = production.start_spare().await;

    let third = text(&production.folder.path().join("third"));
    let flags =
        ["--history", restored["backup_cluster"].as_str().unwrap(), "--to", &to, "--data-dir", &third];
    let restore = production.command("restore", &flags);
    eventually("the dry run names the newer history", async || {
        let preview = program().args(&restore).arg("--dry-run").output().unwrap();
        stderr(&preview).contains("is newer").then_some(())
    })
    .await;

    refused(&restore, "--accept-loss");
}

async fn wait_for_problem(client: &Client, node: usize, key_file: &str, text: &str) -> Value {
    let operator = Kek::read_file(Path::new(key_file)).unwrap().operator_token();
    eventually(text, async || {
        let status = client.get(node, "/v1/cluster/backup-target").by(operator.expose()).await.is(200);
        let target = &status.json["target"];
        target["restore_check"]["problem"].as_str()?.contains(text).then(|| target.clone())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn every_node_warns_of_one_with_another_target_or_none() {
    let mut production = Production::start().await;
    let Production { cluster, client, target, folder, .. } = &mut production;
    let settings = fs::read_to_string(cluster.settings(2)).unwrap();
    let line = format!("backup_target = '{target}'");
    let other = format!("backup_target = '{}'", folder.path().join("other").display());
    let key_file = setting(cluster.settings(0), "key_file");

    for (replacement, problem) in [(other.as_str(), "set the same on all nodes"), ("", "is not set")] {
        cluster.stop(2).await;
        cluster.leader(&[0, 1]).await;
        fs::write(cluster.settings(2), settings.replace(&line, replacement)).unwrap();
        cluster.spawn(2);
        cluster.ready(2).await;

        for node in 0..3 {
            let status = wait_for_problem(client, node, &key_file, problem).await;
            assert_eq!(status["health"], "warn", "{status}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_empty_node_warns_of_the_older_cluster_and_a_restored_one_names_its_origin() {
    let mut production = Production::start().await;
    production.destroy().await;
    let old = told(&production.command("list", &[]))["cluster"].clone();
    let target = format!("backup_target = '{}'\n", production.target);
    let folder = production.folder.path();
    let key_file = text(&folder.join("other.kek"));
    fs::copy(setting(Path::new(&production.spare), "key_file"), &key_file).unwrap();
    fs::write(folder.join("keys.toml"), format!("key_file = '{key_file}'")).unwrap();

    let empty = settings_beside(&folder.join("keys.toml"), folder, "empty");
    fs::write(&empty, format!("{target}{}", fs::read_to_string(&empty).unwrap())).unwrap();
    let node = Single::start(&empty).await;
    let status = wait_for_problem(&node.client, 0, &key_file, old.as_str().unwrap()).await;
    assert_eq!((&status["health"], &status["restore_check"]["restorable"]), (&json!("warn"), &json!(true)));

    fs::write(&production.spare, format!("{target}{}", fs::read_to_string(&production.spare).unwrap()))
        .unwrap();
    told(&production.command("restore", &["--history", old.as_str().unwrap()]));
    let _node = production.start_spare().await;
    let restored = eventually("the history of the restored cluster", async || {
        let listed = program().args(production.command("list", &[])).output().unwrap();
        let histories = serde_json::Deserializer::from_slice(&listed.stdout).into_iter::<Value>();
        histories.flatten().find(|history| history["restored_from"] == old)
    })
    .await;
    assert!(restored["url"].is_string() && restored["restored_at"].is_string(), "{restored}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_target_inside_the_data_directory_fails_the_checks_but_not_the_start() {
    let folder = tempfile::tempdir().unwrap();
    let key_file = text(&folder.path().join("conclave.kek"));
    fs::write(folder.path().join("keys.toml"), format!("key_file = '{key_file}'")).unwrap();
    let settings = settings_beside(&folder.path().join("keys.toml"), folder.path(), "node");
    let target = format!("backup_target = '{}/backups'\n", setting(&settings, "data_dir"));
    fs::write(&settings, format!("{target}{}", fs::read_to_string(&settings).unwrap())).unwrap();

    let node = Single::start(&settings).await;
    let status = wait_for_problem(&node.client, 0, &key_file, "inside the data directory").await;
    assert_eq!(status["health"], "fail");
    refused(&["backup", "check", "--config", &text(&settings)], "inside the data directory");
}
