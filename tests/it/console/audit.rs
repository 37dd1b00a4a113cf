//! The audit log: found, looked into, exported and verified.

use std::fs;

use serde_json::{Value, json};

use super::Visitor;
use crate::harness::{World, eventually};
use crate::processes::program;

#[tokio::test]
async fn what_was_done_is_found_by_whom_to_whom_and_what_and_shown_as_it_was() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let body = json!({"last_name": "Kim <b>"});
    account.send(&world, 1, "PATCH", &format!("/users/{}", ann.id), body).await.is(200);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    // Each cell leads to the same list with one filter more.
    let page = ada.get("/audit").await.says("User created").says(&format!("\"?about={}", ann.id));
    page.says("\"?address=127.0.0.1").says("\"?action=user.create");
    let page = ada.get("/audit?about=ann&trail=").await.says("Profile changed");
    assert!(!page.text.contains("Account opened"), "{}", page.text);
    ada.get("/audit?by=user/nobody").await.says("Nobody here has that name");
    ada.get("/audit?action=webhook.*").await.says("No record matches all filters");
    // Whoever follows the log goes on with that when they choose a filter.
    let page = ada.get("/audit?live=true").await.says("data-live=\"/console/").says("&#38;live=true\"");
    page.says("name=\"live\" value=\"true\"");

    // Which field has changed is written down for good, and its values can be seen for an hour.
    let page = ada.get("/audit?action=user.update").await.says("<bdi>last_name</bdi>");
    let records = page.text.split("\"audit/").skip(1);
    let mut numbers = records.filter_map(|rest| rest.split('"').next()?.parse::<u64>().ok());
    let number = numbers.next().unwrap();
    let page = ada.get(&format!("/audit/{number}")).await.says("As it was then");
    page.says("<strong><bdi>Kim &#60;b&#62;</bdi></strong>").says("Hash before it");
    ada.get("/audit/999999").await.answers(404, "There is no such record");

    // A full page is still quick to load.
    let pair = ["disable_user", "enable_user"].map(|action| json!({"action": action, "user": ann.id}));
    let actions: Vec<&Value> = pair.iter().cycle().take(40).collect();
    account.send(&world, 2, "POST", "/transactions", json!({"actions": actions})).await.is(200);
    let page = ada.get("/audit").await.says("Older");
    assert!(page.text.matches("\"audit/").count() == 30 && page.text.len() < 30_000, "{}", page.text.len());
}

#[tokio::test]
async fn whoever_reads_the_log_is_written_down_however_it_is_shown() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/audit?live=true&after=1").await.says("Audit log");
    let read = "/audit?trail=checks&action=audit.read&target=acts";
    eventually("the record of it", async || {
        let found = account.ask(&world, 0, "GET", read).await.is(200);
        (!found.items().is_empty()).then_some(())
    })
    .await;
}

#[tokio::test]
async fn an_export_can_be_verified_without_the_cluster() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ann", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let head = account.ask(&world, 0, "GET", "/audit/head").await.is(200).text("hash");
    ada.get("/audit/verify").await.says("The log is unbroken").says(&head);
    ada.get("/audit/verify?trail=checks").await.says("The log is unbroken");

    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(file.path(), ada.get("/audit/export?format=jsonl").await.text).unwrap();
    let verified = program().args(["audit", "verify"]).arg(file.path()).output().unwrap();
    let said = String::from_utf8_lossy(&verified.stdout).into_owned();
    assert!(verified.status.success() && said.contains(&head), "{said}");
    let page = ada.get("/audit/export?format=csv&action=user.create").await;
    let page = page.says("\u{feff}\"sequence\",\"at\",");
    assert_eq!(page.text.lines().count(), 3, "the titles, the root user and ann: {}", page.text);
}

#[tokio::test]
async fn only_who_may_read_the_log_sees_it() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "auditor", &["iam:audit:read"]).await;
    let ann = account.user(&world, "ann", &["auditor"]).await;
    account.user(&world, "ben", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, "ann").await;
    // Whoever may read no users sees their ids.
    let page = ada.get("/audit").await.says(&format!("<bdi>{}</bdi>", ann.id));
    assert!(page.text.contains("Audit log") && !page.text.contains("ben"), "{}", page.text);
    ada.get("/events?after=0&until=1").await.says("data: {\"sequence\":1,");

    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    for path in ["/audit", "/audit/1", "/audit/export", "/audit/verify", "/events"] {
        ben.get(path).await.answers(403, "You may not do this");
    }
    let page = ben.get("/me").await;
    assert!(!page.text.contains("Audit log"), "{}", page.text);
}
