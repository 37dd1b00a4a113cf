//! The rules for managers and for MFA, where roles are bound on resources.

use serde_json::json;
use support::harness::{PASSWORD, World};

#[tokio::test]
async fn managing_all_roles_is_not_enough_to_move_a_record() {
    let world = World::new();
    let account = world.account().await;
    let role = json!({"name": "mover", "permissions": ["iam:resources:write"], "manages": "all"});
    account.send(&world, 0, "POST", "/roles", role).await.is(201);
    let mover = account.user(&world, "mover", &["mover"]).await;
    let inside = |project: &str| json!({"parents": [{"type": "project", "id": project}]});
    account.send(&world, 0, "PUT", "/resources/record/1", inside("a")).await.is(200);

    let moved = world.put(1, account.at("/resources/record/1")).by(&mover.token).json(&inside("b")).await;
    assert_eq!(moved.is(403).json["permission"], "record:*");
}

#[tokio::test]
async fn a_role_on_a_parent_requires_mfa_if_the_setting_says_so() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "owner", &["record:*"]).await;
    account.user(&world, "ann", &[]).await;
    let binding = json!({"principal": "users/ann", "role": "owner", "on": "project/a"});
    account.send(&world, 0, "POST", "/bindings", binding).await.is(201);

    for is_on in [false, true] {
        let rule = json!({"required": true, "roles": ["owner"], "grace_days": 0});
        let settings = json!({"second_factor": rule, "mfa_for_resource_roles": is_on});
        account.send(&world, 0, "PATCH", "/settings", settings).await.is(200);

        let reply = account.sign_in(&world, 1, "ann", PASSWORD).await;
        assert_eq!(reply.json["access_token"].is_null(), is_on, "{}", reply.json);
    }
}
