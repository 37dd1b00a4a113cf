//! What the command says about access, its options, and the account `default` in another cluster.

use std::fs;
use std::path::Path;

use conclave::auth::kek::Kek;
use serde_json::{Value, json};
use support::harness::{Account, PASSWORD};
use support::processes::{Processes, program, told};

use super::{Single, key_sign_in, refused, setting, settings_beside, text};

fn printed(arguments: &[&str]) -> String {
    let output = program().args(arguments).output().unwrap();
    assert!(output.status.success(), "{arguments:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn names(list: &Value) -> Vec<&str> {
    let mut names: Vec<_> =
        list["items"].as_array().unwrap().iter().map(|item| item["name"].as_str().unwrap()).collect();
    names.sort_unstable();
    names
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_says_who_gets_access_back_and_a_dry_run_changes_nothing() {
    let cluster = Processes::start("rate_limit_login = 'off'\n").await;
    let client = cluster.client();
    let account = Account::open(&client).await;
    account.role(&client, "reader", &["doc:read"]).await;
    let ann = account.user(&client, "ann", &["reader"]).await;
    let robot = account.service(&client, "robot", &[]).await;

    let folder = tempfile::tempdir().unwrap();
    let file = text(&folder.path().join("all.backup"));
    let settings = text(cluster.settings(0));
    told(&["backup", "save", &file, "--config", &settings]);
    assert!(account.ask(&client, 0, "DELETE", &format!("/users/{}", ann.id)).await.status < 300);
    assert!(
        account.ask(&client, 0, "POST", &format!("/service-accounts/{}/disable", robot.id)).await.status
            < 300
    );
    let restore = ["backup", "restore", &file, "--account", &account.id, "--config", &settings];
    let with = |flags: &[&'static str]| [&restore[..], flags].concat();

    let output = printed(&with(&["--dry-run"]));
    for line in ["would be restored", "Enabled again: 2", "user ann: was deleted", "user ann: role reader"] {
        assert!(output.contains(line), "{output}");
    }
    account.sign_in(&client, 0, "ann", PASSWORD).await.is(401);
    refused(&with(&["--provider", "corp"]), "no such identity provider");

    let kept = told(&with(&["--keep-disabled", "--json"]));
    assert_eq!(kept["changes"]["enabled"], json!({"total": 0, "items": []}));
    assert_eq!(names(&kept["changes"]["disabled"]), ["ann", "robot"]);
    assert_eq!(key_sign_in(&client, &account, &robot).await, 401);

    let preview = told(&with(&["--dry-run", "--json"]));
    let restored = told(&with(&["--json"]));
    assert_eq!([&preview["dry_run"], &restored["dry_run"]], [true, false]);
    assert_eq!(preview["changes"], restored["changes"]);
    assert_eq!(names(&restored["changes"]["enabled"]), ["ann", "robot"]);
    assert_eq!(key_sign_in(&client, &account, &robot).await, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_cluster_says_what_is_left_to_do_and_takes_another_default_whole() {
    let cluster = Processes::start("rate_limit_login = 'off'\n").await;
    let client = cluster.client();
    let account = Account::open(&client).await;
    account.send(&client, 0, "POST", "/directories", json!({"name": "entra"})).await.is(201);
    let robot = account.service(&client, "robot", &[]).await;
    let keys = client.get(0, JWKS).await.is(200).json;

    let folder = tempfile::tempdir().unwrap();
    let file = text(&folder.path().join("all.backup"));
    told(&["backup", "save", &file, "--config", &text(cluster.settings(0))]);

    let copy = settings_beside(cluster.settings(0), folder.path(), "copy");
    let output = printed(&["backup", "restore", &file, "--config", &text(&copy)]);
    assert!(
        output.contains("1 directories without a key") && output.contains("restart provisioning"),
        "{output}"
    );
    let node = Single::start(&copy).await;
    let doctor = program().args(["doctor", "--json", "--config", &text(&copy)]).output().unwrap();
    assert!(String::from_utf8_lossy(&doctor.stdout).contains(&format!("{}/entra", account.id)), "{doctor:?}");
    drop(node);

    // Another machine: beside the first key file, a marker forbids a new cluster.
    let (keys_only, key_file) = (folder.path().join("keys.toml"), folder.path().join("other.kek"));
    fs::copy(setting(&copy, "key_file"), &key_file).unwrap();
    fs::write(&keys_only, format!("key_file = '{}'", key_file.display())).unwrap();
    let other = settings_beside(&keys_only, folder.path(), "other");
    let node = Single::start(&other).await;
    let restored =
        told(&["backup", "restore", &file, "--account", "default", "--config", &text(&other), "--json"]);
    assert_eq!(restored["changes"]["new_account"], true);
    assert_eq!(node.client.get(0, JWKS).await.is(200).json, keys);
    let operator = Kek::read_file(Path::new(&setting(&other, "key_file"))).unwrap();
    node.client.get(0, "/v1/cluster/operators").by(operator.operator_token().expose()).await.is(200);

    let output = printed(&[
        "backup",
        "restore",
        &file,
        "--account",
        &account.id,
        "--keep-api-keys",
        "--config",
        &text(&other),
    ]);
    assert!(output.contains("credentials sessions and recovery codes"), "{output}");
    assert_eq!(key_sign_in(&node.client, &account, &robot).await, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_cluster_assumes_the_sign_ins_that_its_backup_lacks() {
    let cluster = Processes::start("rate_limit_login = 'off'\n").await;
    let client = cluster.client();
    let mut account = Account::open(&client).await;
    let crm = json!({"id": "crm", "name": "CRM", "redirect_uris": ["https://crm.stories.test/callback"]});
    account.send(&client, 0, "POST", "/clients", crm).await.is(201);
    account.send(&client, 0, "POST", "/users", json!({"name": "sam", "password": PASSWORD})).await.is(201);

    let folder = tempfile::tempdir().unwrap();
    let file = text(&folder.path().join("all.backup"));
    told(&["backup", "save", &file, "--config", &text(cluster.settings(0))]);
    let copy = settings_beside(cluster.settings(0), folder.path(), "copy");
    printed(&["backup", "restore", &file, "--config", &text(&copy)]);
    let node = Single::start(&copy).await;
    let login = json!({"login": account.email, "password": PASSWORD});
    account.token =
        node.client.post(0, account.at("/sign-in")).json(&login).await.is(200).text("access_token");

    account.ask(&node.client, 0, "POST", "/users/sam/disable").await.is(200);
    let view = account.ask(&node.client, 0, "GET", "/users/sam/offboarding").await.is(200).json;
    assert!(view["complete"] == false && view["items"][0]["assumed"] == true, "{view}");
    let events = account.ask(&node.client, 0, "GET", "/audit?action=user.offboarded").await.is(200);
    assert!(events.items().is_empty(), "{}", events.json);
}

const JWKS: &str = "/v1/accounts/default/jwks.json";
