//! A provider whose syncs do not complete, and whom a sync would disable.

use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use support::browser::{Browser, hidden};
use support::client::Reply;
use support::clock::Forward;
use support::console::Visitor;
use support::harness::sending::send_mails_to;
use support::harness::{self, Own, eventually};
use support::mailbox::Mailbox;
use support::openid::{Application, code_in};

use super::server::{Fault, PASSWORD};
use super::{Corp, PROVIDER, SETTINGS, add_users, text};

const SYNC: &str = "/identity-providers/corp/sync";

/// The user `ann` is synced, and the next sync is due in five minutes.
async fn start_synced(clock: &Arc<Forward>, max_sync_age_minutes: u32) -> Corp {
    let corp = Corp::on(Own::start_by_with(1, clock, SETTINGS).await, false).await;
    corp.change(json!({"sync_minutes": 5, "poll_seconds": 0, "max_sync_age_minutes": max_sync_age_minutes}))
        .await;
    corp.server.add_user("ann");
    assert_eq!(corp.sync(json!({})).await["state"], "done");
    corp
}

/// Lets time pass, in which no sync can complete.
async fn fail_for(corp: &mut Corp, clock: &Forward, minutes: u64) {
    corp.server.state().fault = Some(Fault::Down);
    corp.cluster.pass(clock, Duration::from_secs(minutes * 60)).await;
    let root = corp.try_password(&corp.account.email, harness::PASSWORD).await;
    corp.account.token = root.is(200).text("access_token");
    assert_eq!(corp.sync(json!({})).await["state"], "failed");
}

async fn metric(corp: &Corp, name: &str) -> u64 {
    let page = text(&corp.cluster.get(0, "/metrics").await.is(200));
    page.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok()).unwrap()
}

/// Requires that the application's request leads to the sign-in page, and returns the code.
async fn sign_in_to(application: &Application, browser: &mut Browser) -> String {
    let fields = hidden(&browser.go("GET", &application.request(&[]), &[]).await.unwrap());
    let mut form: Vec<_> = fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    form.extend([("login", "ann"), ("password", PASSWORD)]);
    code_in(&browser.go("POST", &format!("{}/sign-in", application.issuer), &form).await.unwrap_err())
}

async fn refresh(corp: &Corp, token: &str) -> Reply {
    corp.cluster.post(0, corp.account.at("/tokens/refresh")).json(&json!({"refresh_token": token})).await
}

fn logins(users: &Value) -> Vec<&str> {
    users.as_array().unwrap().iter().map(|user| user["login"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn failing_syncs_raise_the_metric_and_send_one_email() {
    let clock = Arc::new(Forward::default());
    let mut corp = start_synced(&clock, 0).await;
    let mailbox = Mailbox::open().await;
    send_mails_to(&corp.cluster.nodes[0], &mailbox.url()).await;
    let done = corp.get(SYNC).await;
    assert_eq!(done["last_complete_at"], done["finished_at"]);

    fail_for(&mut corp, &clock, 6).await;
    assert_eq!(metric(&corp, "conclave_ldap_stale_providers").await, 0);

    fail_for(&mut corp, &clock, 10).await;
    let failed = corp.get(SYNC).await;
    assert!(failed["stale"] == true && failed["last_complete_at"] == done["finished_at"], "{failed}");
    assert_eq!(metric(&corp, "conclave_ldap_stale_providers").await, 1);
    assert!(metric(&corp, "conclave_ldap_sync_age_seconds").await >= 960);
    let is_notice = |(_, mail): &(usize, String)| mail.contains("Security alert");
    eventually("the email", async || mailbox.mails().iter().any(is_notice).then_some(())).await;
    let mut ada = Visitor::enter(&corp.cluster, &corp.account, &corp.account.email).await;
    ada.get(PROVIDER).await.says("No sync has completed for too long");

    fail_for(&mut corp, &clock, 6).await;
    assert_eq!(corp.records("identity-provider.stale").await, ["failed"]);

    corp.server.state().fault = None;
    assert_eq!(corp.sync(json!({})).await["stale"], false);
    assert_eq!(metric(&corp, "conclave_ldap_stale_providers").await, 0);
}

#[tokio::test]
async fn a_sync_that_never_ends_is_reported() {
    let clock = Arc::new(Forward::default());
    let mut corp = start_synced(&clock, 0).await;
    let server = Arc::clone(&corp.server);
    let _pause = server.pause.write().await;
    corp.call("POST", SYNC).await.is(202);

    corp.cluster.pass(&clock, Duration::from_mins(16)).await;
    let root = corp.try_password(&corp.account.email, harness::PASSWORD).await;
    corp.account.token = root.is(200).text("access_token");
    let is_reported = async || (corp.records("identity-provider.stale").await.len() == 1).then_some(());
    eventually("the report", is_reported).await;
}

#[tokio::test]
async fn over_the_limit_refreshes_and_sso_wait_and_nothing_is_revoked() {
    let clock = Arc::new(Forward::default());
    let mut corp = start_synced(&clock, 10).await;
    let application = Application::of(&corp.cluster, &corp.account, json!({})).await;
    let mut browser = Browser::new(&corp.cluster);
    let code = sign_in_to(&application, &mut browser).await;
    let of_application = application.redeem(0, &code).await.is(200).text("refresh_token");
    let native = corp.sign_in("ann").await.is(200).text("refresh_token");
    let local = corp.account.user(&corp.cluster, "local", &[]).await;

    fail_for(&mut corp, &clock, 11).await;
    refresh(&corp, &native).await.says(503, "directory_stale");
    assert_eq!(
        application.refresh(0, &of_application).await.is(503).json["error"],
        "temporarily_unavailable"
    );
    let silent = browser.go("GET", &application.request(&[("prompt", "none")]), &[]).await.unwrap_err();
    assert!(silent.contains("error=temporarily_unavailable"), "{silent}");
    let body = json!({"refresh_token": local.refresh});
    corp.cluster.post(0, corp.account.at("/tokens/refresh")).json(&body).await.is(200);

    // The server is back, but the next sync is five minutes away.
    corp.server.state().fault = None;
    let code = sign_in_to(&application, &mut browser).await;
    application.redeem(0, &code).await.is(200);
    refresh(&corp, &native).await.is(503);

    assert_eq!(corp.sync(json!({})).await["state"], "done");
    refresh(&corp, &native).await.is(200);
    application.refresh(0, &of_application).await.is(200);
}

#[tokio::test]
async fn a_dry_run_and_a_held_sync_name_who_loses_access_to_those_who_may_read_them() {
    let corp = Corp::open_ldap(1).await;
    corp.change(json!({"poll_seconds": 0})).await;
    let names = add_users(&corp, 8);
    corp.server.add_group("team", &["user6", "user7"]);
    corp.sync(json!({})).await;
    let user = corp.get("/users/user0").await["id"].as_str().unwrap().to_owned();

    for name in &names[..6] {
        corp.server.remove(name);
    }
    corp.server.set("user6", "pwdAccountLockedTime", &["000001010000Z"]);
    corp.server.set_members("team", &["user6"]);
    let dry = corp.sync(json!({"dry_run": true})).await;
    assert_eq!(logins(&dry["missing_users"]), names[..6]);
    assert_eq!(logins(&dry["disabled_users"]), ["user6"]);
    assert_eq!(dry["missing_users"][0]["id"], user);
    let group = &dry["shrinking_groups"][0];
    assert!(group["name"] == "team" && group["members_removed"] == 1, "{dry}");

    assert_eq!(corp.sync(json!({})).await["state"], "held");
    let mut ada = Visitor::enter(&corp.cluster, &corp.account, &corp.account.email).await;
    for path in [PROVIDER.to_owned(), format!("{PROVIDER}/confirm-sync")] {
        ada.get(&path).await.says("user5").says(&format!("/users/{user}"));
    }

    corp.account.role(&corp.cluster, "settings", &["iam:settings:read"]).await;
    let reader = corp.account.user(&corp.cluster, "reader", &["settings"]).await;
    let shown = corp.cluster.get(0, corp.account.at(SYNC)).by(&reader.token).await.is(200).json;
    assert_eq!(shown["counts"]["users_missing"], 6);
    assert!(
        ["missing_users", "disabled_users", "shrinking_groups"].iter().all(|name| shown.get(name).is_none())
    );
    let mut reader = Visitor::enter(&corp.cluster, &corp.account, "reader").await;
    assert!(!reader.get(PROVIDER).await.says("6 users are missing").text.contains("user5"));
}
