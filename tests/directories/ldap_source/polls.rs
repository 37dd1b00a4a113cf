//! Polls for changes between two syncs.

use serde_json::json;
use support::harness::eventually;

use super::{Corp, PROVIDER, add_users};

async fn await_status(corp: &Corp, user: &str, status: &str) {
    eventually("a poll", async || (corp.status(user).await == status).then_some(())).await;
}

#[tokio::test]
async fn leavers_lose_access_without_a_sync() {
    for corp in [Corp::active_directory(1).await, Corp::open_ldap(1).await] {
        add_users(&corp, 3);
        let run = corp.sync(json!({})).await;
        let token = corp.token("user0").await;
        corp.change(json!({"poll_seconds": 1})).await;

        corp.server.set("user0", "userAccountControl", &["514"]);
        corp.server.set("user0", "pwdAccountLockedTime", &["000001010000Z"]);
        await_status(&corp, "user0", "disabled").await;
        corp.me(&token).await.is(401);

        corp.server.add_user("newcomer");
        corp.server.set("user1", "objectClass", &["device"]);
        await_status(&corp, "user1", "disabled").await;
        assert_eq!(corp.status("user2").await, "active");
        corp.call("GET", "/users/newcomer").await.is(404);
        assert_eq!(corp.get(&format!("{PROVIDER}/sync")).await["started_at"], run["started_at"]);
    }
}

#[tokio::test]
async fn a_poll_reads_only_what_has_changed_and_leaves_many_missing_users_to_the_sync() {
    let corp = Corp::active_directory(1).await;
    let names = add_users(&corp, 20);
    corp.sync(json!({})).await;
    for name in &names[..6] {
        corp.server.set(name, "objectClass", &["device"]);
    }
    corp.server.set("user6", "userAccountControl", &["514"]);
    corp.change(json!({"poll_seconds": 1})).await;
    await_status(&corp, "user6", "disabled").await;
    assert_eq!(corp.status("user0").await, "active");

    corp.server.state().sent_entries = 0;
    corp.server.set("user7", "userAccountControl", &["514"]);
    await_status(&corp, "user7", "disabled").await;
    assert_eq!(corp.server.state().sent_entries, 2, "the change, and whether it matches the settings");
}
