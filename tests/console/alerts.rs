//! Alerts on the overview, and on their own page.

use support::console::Visitor;
use support::harness::World;

#[tokio::test]
async fn an_alert_needs_attention_leads_to_its_events_and_is_dismissed() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["iam:audit:read"]).await;
    account.user(&world, "ben", &["reader"]).await;
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    for number in 0..12 {
        account.sign_in(&world, number, &format!("nobody-{number}"), "a guess").await.is(401);
    }

    ada.get("").await.says("Password spraying from 127.0.0.1").says("12 users, 12 failed attempts");
    let id = ada.get("/alerts").await.says("/audit?address=127.0.0.1").field("dismiss");
    ada.get("/audit?address=127.0.0.1").await.says("tried to sign in as 10 users");

    assert!(!ben.get("/alerts").await.says("12 users").text.contains("name=\"dismiss\""));
    assert_eq!(ben.post("/alerts", &[("dismiss", &id)]).await.status, 403);
    assert!(!ada.get("/alerts").await.text.contains("Block 127.0.0.1"), "it is her own address");
    let attacker = [("address", "203.0.113.7")];
    assert_eq!(ben.post("/alerts/block", &attacker).await.status, 403);
    ada.post("/alerts/block", &attacker).await.says("Blocked IP addresses");
    assert!(!ada.post("/alerts/unblock", &attacker).await.text.contains("Blocked IP addresses"));

    ada.post("/alerts", &[("dismiss", &id)]).await.says("No open alerts");
    assert!(!ada.get("").await.text.contains("Password spraying from"));
}
