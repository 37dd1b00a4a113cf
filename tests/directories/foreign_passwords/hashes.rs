//! Imported hashes, and the keys that they need.

use serde_json::{Value, json};
use support::harness::{Account, NEW_PASSWORD, Own, eventually};
use support::processes::told;

use super::source::{OLD_PASSWORD, Source};
use super::{SETTINGS, stored_hash};

const A: &str = "KettleOnShelf9";
const B: &str = "Grüße-aus-Köln-7";
const MARA: &str = "mara.lindqvist@example.com";
const PEPPER: &str = "pepper-of-the-app\n";
/// The beginning of the hashes that the nodes of the harness create.
const OWN: &str = "$argon2id$v=19$m=7168,t=1,p=1$";

/// The first sign-in replaces the hash by one that accepts the same password.
async fn is_replaced(cluster: &Own, account: &Account, login: &str, password: &str) {
    assert!(!stored_hash(cluster, account, login).starts_with(OWN), "{login}");
    let decomposed = password.replace('ü', "u\u{308}").replace('ö', "o\u{308}");
    account.sign_in(cluster, 0, login, &decomposed).await.is(200);
    eventually(login, async || stored_hash(cluster, account, login).starts_with("$argon2id$").then_some(()))
        .await;
    account.sign_in(cluster, 0, login, password).await.is(200);
}

/// Wrong passwords, and the vectors that are no single text, are in the unit tests of the hasher.
#[tokio::test]
async fn the_first_sign_in_replaces_each_form_by_argon2id() {
    let cluster = Own::start(1, SETTINGS).await;
    let account = Account::open(&cluster).await;
    let vectors: Vec<Value> = serde_json::from_str(include_str!("../../data/import/vectors.json")).unwrap();
    let texts = vectors.iter().filter(|it| it["stored"].is_string() && it["params"]["pepper"].is_null());
    let users: Vec<_> =
        texts.map(|it| ["id", "stored", "password"].map(|name| it[name].as_str().unwrap())).collect();
    let rows: Vec<_> =
        users.iter().map(|[id, hash, _]| format!("{id},{id}@stories.test,\"{hash}\"")).collect();
    let file = format!("username,email,password_hash\n{}\n", rows.join("\n"));
    let result = account.import(&cluster, "").file("users.csv", file).run().await;
    assert_eq!([&result["created"], &result["without_password"]], [users.len(), 0], "{result}");
    assert!(stored_hash(&cluster, &account, "ssha").starts_with("$wrapped$sha1$"));
    for [id, hash, password] in users {
        if id == "bcrypt-72" {
            account.sign_in(&cluster, 0, id, password).await.is(200);
        } else if !hash.contains("$argon2id$") {
            is_replaced(&cluster, &account, id, password).await;
        }
    }
    assert!(stored_hash(&cluster, &account, "bcrypt-72").starts_with("$2b$"));

    for (file, field, key) in [
        ("keycloak-realm.json", "pepper", ""),
        ("firebase.json", "hash_config", include_str!("../../data/import/firebase-hash.txt")),
        ("devise.csv", "pepper", PEPPER),
    ] {
        let account = Account::open(&cluster).await;
        account.import(&cluster, "").sample(file).field(field, key).run().await;
        account.sign_in(&cluster, 0, MARA, B).await.is(401);
        is_replaced(&cluster, &account, MARA, A).await;
    }
}

#[tokio::test]
async fn keys_survive_a_restore_and_a_rotation_and_the_history_knows_an_imported_hash() {
    let cluster = Own::start(1, SETTINGS).await;
    let (account, source) = (Account::open(&cluster).await, Source::open().await);
    let send = async |method, path, body| account.send(&cluster, 0, method, path, body).await;
    let run = async |words: &[&str]| {
        let settings = cluster.data(0).with_extension("toml").display().to_string();
        let words: Vec<String> =
            words.iter().chain(&["--config", &settings]).map(ToString::to_string).collect();
        // The node runs on the thread of the test.
        let running = move || told(&words.iter().map(String::as_str).collect::<Vec<_>>());
        tokio::task::spawn_blocking(running).await.unwrap()
    };
    account.import(&cluster, "").sample("devise.csv").field("pepper", PEPPER).run().await;
    let waiting = "id,username,email\nid-ann,ann,ann@stories.test\n";
    account.import(&cluster, "lazy=true").file("users.csv", waiting).run().await;
    send("PATCH", "/settings", json!({"passwords": {"own": {"history": 3, "no_common": false}}}))
        .await
        .is(200);
    send("PUT", "/password-source", source.settings("okta")).await.is(200);
    let backup = cluster.data(0).with_file_name("account.backup").display().to_string();
    run(&["backup", "save", &backup, "--account", &account.id]).await;

    // The source of the backup may have been replaced for a reason.
    send("PUT", "/password-source", source.settings("oauth")).await.is(200);
    account.sign_in(&cluster, 0, "ann", OLD_PASSWORD).await.is(200);
    run(&["backup", "restore", &backup, "--account", &account.id]).await;
    let shown = account.ask(&cluster, 0, "GET", "/password-source").await.is(200).json;
    assert_eq!((&shown["kind"], &shown["waiting"]), (&json!("oauth"), &json!(1)));

    for step in ["add", "reload", "promote", "reload", "drop", "reload"] {
        run(&["keys", step]).await;
    }
    for action in ["hash-key.reseal", "password-source.reseal"] {
        let records = account.ask(&cluster, 0, "GET", &format!("/audit?action={action}")).await.is(200);
        assert_eq!(records.items().len(), 1, "{action}");
    }
    account.sign_in(&cluster, 0, "ann", OLD_PASSWORD).await.is(200);

    // A change without a sign-in moves the peppered hash into the history.
    let change = |current: &str, new: &str| {
        let body = json!({"login": MARA, "current_password": current, "new_password": new});
        cluster.post(0, account.at("/password")).json(&body)
    };
    change(A, NEW_PASSWORD).await.is(204);
    assert_eq!(
        change(NEW_PASSWORD, A).await.says(400, "weak_password").json["breaches"][0]["code"],
        "reused"
    );
}
