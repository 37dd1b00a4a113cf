//! How people sign in, in numbers.

use serde_json::Value;
use support::console::Visitor;
use support::harness::{PASSWORD, World, eventually};

#[tokio::test]
async fn sign_ins_are_counted_as_they_happen_on_every_node() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ann", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let sum = |json: &Value, what: &str| -> u64 {
        let parts = json["parts"].as_array().unwrap().iter();
        let each = parts.flat_map(|part| part[what].as_array().unwrap());
        each.map(|one| one["count"].as_u64().unwrap()).sum()
    };
    let before = account.ask(&world, 0, "GET", "/statistics").await.is(200).json;
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(200);
    account.sign_in(&world, 2, "ann", "wrong").await.is(401);
    // One that has counted before, and two that begin.
    for node in 0..3 {
        let now = account.ask(&world, node, "GET", "/statistics").await.is(200).json;
        assert_eq!(now["parts"].as_array().unwrap().len(), 30);
        assert_eq!(sum(&now, "sign_ins"), sum(&before, "sign_ins") + 1, "{now}");
        assert_eq!((sum(&before, "refused"), sum(&now, "refused")), (0, 1));
        assert_eq!(now["refused_addresses"][0]["what"], "127.0.0.1");
        let parts = now["parts"].as_array().unwrap();
        let all = |what: &str| -> u64 { parts.iter().map(|part| part[what].as_u64().unwrap()).sum() };
        // Whoever comes before midnight and after it is active on both days.
        assert!(all("new_users") == 2 && all("active_users") >= 2, "{now}");
    }

    let page = ada.get("/statistics").await.says("Sign-ins per day").says("Wrong password");
    let page = page.says(" 1 failed</title>").says("Password only").says("href=\"?period=year\"");
    // A new account has nothing to compare with, and no rows for the days before it.
    let page = page.says("The audit log starts on");
    assert!(!page.text.contains("<em") && page.text.matches("<tr><td").count() <= 2, "{}", page.text);
    assert!(!page.text.contains("Counting sign-ins"), "{}", page.text);
    for (period, parts) in [("day", 24), ("month", 30), ("year", 12)] {
        let table = ada.get(&format!("/statistics/export?period={period}")).await;
        let table = table.says("refused: wrong password");
        assert_eq!(table.text.lines().count(), parts + 1, "{}", table.text);
    }
    account.ask(&world, 0, "GET", "/statistics?period=week").await.is(400);
    // The overview does not wait until all are counted.
    let tile = "Failed sign-ins</span><p><strong>1</strong>";
    let is_told = async || ada.get("").await.text.contains(tile).then_some(());
    eventually("the overview has them too", is_told).await;
    // The tile leads to the events that it counts, without other failures.
    let member = account.member(&world, "ann").await;
    world.get(0, account.at("/users")).by(&member.token).await.is(403);
    let is_denied =
        async || ada.get("/audit?success=false").await.text.contains("denied access").then_some(());
    eventually("the denial is recorded", is_denied).await;
    ada.get("").await.says("/audit?action=failed-sign-ins&#38;since=");
    ada.get("/audit?action=failed-sign-ins").await.says("1 matching event").says("wrong password");
    assert_eq!(ada.get("/audit/export?action=failed-sign-ins").await.text.lines().count(), 2);
}

#[tokio::test]
async fn statistics_are_for_those_who_may_read_the_audit_log() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "clerk", &["iam:users:read"]).await;
    account.user(&world, "ben", &["clerk"]).await;
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!ben.get("/users").await.text.contains("/statistics\""));
    ben.get("/statistics").await.answers(403, "iam:audit:read");
    ben.get("/statistics/export").await.answers(403, "iam:audit:read");
}
