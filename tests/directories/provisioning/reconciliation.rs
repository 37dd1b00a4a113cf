//! Accounts that are not ours change only after a confirmation, and those without an allowed user are listed.

use std::collections::BTreeMap;
use std::time::Duration;

use conclave_scim::outbound::Response;
use conclave_scim::outbound::mock::{Application, Fault, Quirk, TOKEN};
use serde_json::{Value, json};
use support::client::Client;
use support::harness::{Account, Own, eventually};

use super::{ALLOWED, SETTINGS, Wiki, listener, succeeded};

const OWNER: &str = "owner@example.com";

fn at(path: &str) -> String {
    format!("{SETTINGS}/{path}")
}

fn person(name: &str) -> Value {
    json!({"name": name, "email": format!("{name}@example.com"), "passwordless": true})
}

/// With the default mappings.
async fn set_up_paused<'w>(client: &'w Client, account: &'w Account) -> Wiki<'w> {
    let wiki = Wiki { client, account, application: Application::default() };
    wiki.send("POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await;
    let url = listener::serve(&wiki.application).await;
    wiki.send("PUT", SETTINGS, json!({"url": url, "token": TOKEN})).await;
    wiki
}

async fn start(wiki: &Wiki<'_>) {
    wiki.send("PATCH", SETTINGS, json!({"state": "active"})).await;
}

/// The reason for each `userName`, and the last part.
async fn list_orphans(wiki: &Wiki<'_>) -> (BTreeMap<String, Value>, Value) {
    let mut reasons = BTreeMap::new();
    let mut path = at("orphans");
    loop {
        let part = wiki.ask("GET", &path).await.json;
        for account in part["accounts"].as_array().unwrap() {
            let name = account["user_name"].as_str().unwrap().to_owned();
            assert_eq!(reasons.insert(name, account["reason"].clone()), None);
        }
        let Some(next) = part["next"].as_str() else { return (reasons, part) };
        path = at(&format!("orphans?cursor={next}"));
    }
}

async fn download(wiki: &Wiki<'_>) -> String {
    String::from_utf8(wiki.ask("GET", &at("orphans?format=csv")).await.body.to_vec()).unwrap()
}

#[tokio::test]
async fn a_leaver_from_before_the_setup_is_named_and_deactivated_on_request() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let wiki = set_up_paused(&cluster, &account).await;
    wiki.application.insert_user(OWNER);
    for name in ["amara", "lea", "olu"] {
        wiki.send("POST", "/users", person(name)).await;
        wiki.application.insert_user(&format!("{name}@example.com"));
    }
    wiki.ask("POST", "/users/lea/disable").await;
    wiki.send("PATCH", "/clients/wiki", json!({"access": {"users": ["amara"]}})).await;

    // The connection test waits for a short rate limit.
    let limited = Response { retry_after: Some(Duration::from_secs(1)), ..Response::new(429, "") };
    wiki.application.queue_faults([Some(Fault::Respond(limited))]);
    let preview = wiki.ask("POST", &at("preview")).await.json;
    assert_eq!((&preview["unlinked_leavers"]["count"], &preview["orphans"]), (&json!(2), &json!(3)));
    let (reasons, last) = list_orphans(&wiki).await;
    assert_eq!(
        json!(reasons),
        json!({"lea@example.com": "leaver", "olu@example.com": "no_access", OWNER: "no_match"})
    );

    let lea = wiki.application.user_id("lea@example.com");
    let selection = json!({"remote_ids": [lea], "connection_id": last["connection_id"]});
    assert_eq!(
        wiki.send("POST", &at("deactivations"), selection).await.json,
        json!({"queued": 1, "paused": true})
    );
    assert!(wiki.application.take_writes().is_empty());

    start(&wiki).await;
    eventually("the result", async || {
        (wiki.ask("GET", &at("deactivations")).await.json["items"][0]["state"] == "verified").then_some(())
    })
    .await;
    assert_eq!(
        json!(wiki.application.active_user_names()),
        json!(["amara@example.com", "olu@example.com", OWNER])
    );
}

#[tokio::test]
async fn a_long_list_survives_a_rate_limit_and_says_whether_it_is_whole() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let wiki = set_up_paused(&cluster, &account).await;
    for number in 0..250 {
        wiki.application.insert_user(&format!("=user{number}"));
    }

    // Longer than a request waits.
    let limited = Response { retry_after: Some(Duration::from_secs(100)), ..Response::new(429, "") };
    wiki.application.queue_faults([None, Some(Fault::Respond(limited))]);
    let (reasons, last) = list_orphans(&wiki).await;
    assert_eq!((reasons.len(), &last["complete"]), (250, &json!(true)));
    let file = download(&wiki).await;
    assert!(file.contains("'=user249") && file.contains("Complete. Accounts checked: 250."), "{file}");

    wiki.application.set_quirks(&[Quirk::IgnoresStartIndex, Quirk::DropsActive]);
    let (reasons, last) = list_orphans(&wiki).await;
    assert_eq!((reasons.len(), &last["complete"]), (100, &json!(false)));

    wiki.application.set_fault(Some(Fault::status(401)));
    assert!(download(&wiki).await.contains("Incomplete. Accounts checked: 0. HTTP 401"));
    account.ask(&cluster, 0, "GET", &at("orphans?cursor=x")).await.is(400);
}

#[tokio::test]
async fn neither_a_help_desk_nor_a_manager_reaches_the_owner_of_the_application() {
    let cluster = Own::start(1, ALLOWED).await;
    for is_manager in [false, true] {
        let account = Account::open(&cluster).await;
        let wiki = set_up_paused(&cluster, &account).await;
        let remote_id = wiki.application.insert_user(OWNER);
        let untouched = wiki.application.user(OWNER);
        account.role(&cluster, "desk", &["iam:users:read", "iam:users:write"]).await;
        if is_manager {
            let staff = wiki.send("POST", "/groups", json!({"name": "staff"})).await.text("id");
            wiki.send("PATCH", "/roles/desk", json!({"manages": {"groups": [staff]}})).await;
            wiki.send("PATCH", "/clients/wiki", json!({"access": {"groups": [staff]}})).await;
        }
        let desk = account.user(&cluster, "dan", &["desk"]).await;
        let post = |path: &str| cluster.post(0, account.at(path)).by(&desk.token);
        start(&wiki).await;

        post("/users").json(&person("owner")).await.is(201);
        if is_manager {
            succeeded(post("/groups/staff/members").json(&json!({"member": "users/owner"})).await);
        }
        assert_eq!(wiki.await_hold("owner").await["reason"], "match");
        assert_eq!(list_orphans(&wiki).await.0[OWNER], "not_linked");

        let confirm = at("users/owner/confirm");
        let body = json!({"remote_id": remote_id});
        post("/users/owner/disable").await.is(200);
        post(&confirm).json(&body).await.is(403);
        wiki.ask("POST", &at("sync")).await;
        eventually("the sync", async || {
            (wiki.ask("GET", SETTINGS).await.json["sync_pending"] == false).then_some(())
        })
        .await;
        assert_eq!(wiki.application.user(OWNER), untouched);

        account.send(&cluster, 0, "POST", &confirm, json!({"remote_id": "other"})).await.is(400);
        wiki.send("POST", &confirm, body).await;
        wiki.await_user(OWNER, false).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_restore_the_preview_reads_what_the_links_do_not_know() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let wiki = Wiki::provision(&cluster, &account).await;
    wiki.create_user("lea").await;
    eventually("the link", async || {
        wiki.ask("GET", &at("users?state=active")).await.json.to_string().contains(r#""lea""#).then_some(())
    })
    .await;
    wiki.send("PATCH", SETTINGS, json!({"state": "paused"})).await;
    account.backup(&cluster.nodes[0]).await.await;

    // What a lost cluster has sent after its backup.
    let lea = wiki.application.user_id("lea").unwrap();
    wiki.application.set_attribute(&lea, "active", json!(false));
    let hugo = wiki.application.insert_user("hugo");
    wiki.application.set_attribute(&hugo, "externalId", json!("00000000-0000-4000-8000-000000000007"));

    let preview = wiki.ask("POST", &at("preview")).await.json;
    assert_eq!(preview["held_reactivations"]["first"][0]["name"], "lea", "{preview}");
    assert_eq!(preview["unknown_users"]["first"][0]["name"], "hugo", "{preview}");

    start(&wiki).await;
    wiki.ask("POST", &at("sync")).await;
    assert_eq!(wiki.await_hold("lea").await["reason"], "reactivation");
    assert_eq!(json!(list_orphans(&wiki).await.0), json!({"hugo": "unknown_user"}));
    wiki.send("POST", &at("deactivations"), json!({"remote_ids": [hugo]})).await;
    wiki.await_user("hugo", false).await;
    assert_eq!(wiki.application.is_active("lea"), Some(false));
}

#[tokio::test]
async fn an_account_with_provisioned_users_is_not_closed() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let wiki = Wiki::provision(&cluster, &account).await;
    wiki.create_user("amara").await;
    wiki.await_user("amara", true).await;

    let rejected = account.ask(&cluster, 0, "DELETE", "/users/me").await.is(400);
    assert!(rejected.json.to_string().contains("wiki"), "{}", rejected.json);
    wiki.ask("DELETE", SETTINGS).await;
    wiki.ask("DELETE", "/users/me").await;
}
