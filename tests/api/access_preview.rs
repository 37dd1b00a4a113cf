//! Who would gain and lose what by a change: the dry run of the API, and the warnings of a plan.

use serde_json::{Value, json};
use support::access_preview::Company;
use support::harness::World;

/// Such as `application Vault +0 -1`.
fn summary(preview: &Value) -> Vec<String> {
    let line = |one: &Value| {
        let (kind, name) = (one["kind"].as_str().unwrap(), one["name"].as_str().unwrap_or("-"));
        format!("{kind} {name} +{} -{}", one["gained"]["users"], one["lost"]["users"])
    };
    preview["differences"].as_array().unwrap().iter().map(line).collect()
}

const READS: [&str; 4] = ["iam:users:read", "iam:groups:read", "iam:roles:read", "iam:clients:read"];

#[tokio::test]
async fn a_reader_learns_what_deleting_a_group_would_do_and_nothing_changes() {
    let world = World::new();
    let company = Company::new(&world).await;
    let token = company.token_with(&world, "reader", &READS).await;

    let preview =
        company.preview(&world, &token, json!({"action": "delete_group", "group": "Ops"}), 200).await;
    assert_eq!(
        summary(&preview),
        ["administration - +0 -1", "application Vault +0 -1", "role boss +0 -1", "permission iam:* +0 -1"]
    );
    assert_eq!((&preview["complete"], &preview["includes_applications"]), (&json!(true), &json!(true)));

    let vault = &preview["differences"][1];
    assert_eq!(vault["lost"]["first"], json!([{"kind": "user", "id": company.ann.id, "name": "ann"}]));
    assert_eq!((&vault["kept"][0]["through"], &vault["kept"][0]["name"]), (&json!("group"), &json!("Night")));
    assert_eq!(vault["kept"][0]["by"]["first"][0]["name"], "ben");

    let access = company.account.ask(&world, 2, "GET", "/clients/vault/access?user=ann").await.is(200);
    assert_eq!(access.json["allowed"], true);
}

#[tokio::test]
async fn every_kind_of_change_has_a_preview() {
    let world = World::new();
    let company = Company::new(&world).await;
    let token = company.token_with(&world, "reader", &READS).await;
    let client = |changes| json!({"action": "update_client", "client": "vault", "changes": changes});

    for (action, expected) in [
        (
            json!({"action": "add_group_member", "group": "Night", "member": "users/cy"}),
            "application Vault +1 -0",
        ),
        (
            json!({"action": "remove_group_member", "group": "Admins", "member": "groups/Ops"}),
            "role boss +0 -1",
        ),
        (json!({"action": "set_group_members", "group": "Ops", "members": ["users/cy"]}), "role boss +1 -1"),
        (json!({"action": "assign_role", "principal": "users/cy", "role": "boss"}), "administration - +1 -0"),
        (
            json!({"action": "unassign_role", "principal": "users/reader", "role": "reader"}),
            "role reader +0 -1",
        ),
        (
            json!({"action": "create_binding", "principal": "groups/Ops", "role": "reader", "on": "doc/1"}),
            "role reader +2 -0",
        ),
        (
            json!({"action": "delete_binding", "principal": "groups/Admins", "role": "boss", "on": "*"}),
            "role boss +0 -2",
        ),
        (
            json!({"action": "update_role", "role": "boss", "changes": {"add_permissions": ["a"]}}),
            "permission a +2 -0",
        ),
        (json!({"action": "delete_role", "role": "boss"}), "administration - +0 -2"),
        (client(json!({"access": {"groups": ["Night"], "users": ["cy"]}})), "application Vault +1 -1"),
        (client(json!({"access": null})), "application Vault +3 -0"),
        (client(json!({"enabled": false})), "application Vault +0 -2"),
        (json!({"action": "delete_client", "client": "vault"}), "application Vault +0 -2"),
    ] {
        let lines = summary(&company.preview(&world, &token, action.clone(), 200).await);
        assert!(lines.iter().any(|line| line == expected), "{action}: {lines:?}");
    }

    let cycle = json!({"action": "add_group_member", "group": "Ops", "member": "groups/Admins"});
    company.preview(&world, &token, cycle, 409).await;
    company.preview(&world, &token, json!({"action": "delete_group", "group": "Nobody"}), 400).await;
}

#[tokio::test]
async fn a_preview_reveals_only_what_the_caller_may_read() {
    let world = World::new();
    let company = Company::new(&world).await;
    let delete = json!({"action": "delete_group", "group": "Ops"});

    for (n, lacking) in READS.iter().take(3).enumerate() {
        let others: Vec<_> = READS.into_iter().filter(|one| one != lacking).collect();
        let token = company.token_with(&world, &format!("lesser-{n}"), &others).await;
        let problem = company.preview(&world, &token, delete.clone(), 403).await;
        assert!(problem.to_string().contains(lacking), "{problem}");
    }

    let robot = company.account.service(&world, "robot", &[]).await;
    let join = format!("/groups/{}/members/service-accounts/{}", company.ops, robot.id);
    company.account.ask(&world, 0, "PUT", &join).await.is(200);
    let token = company.token_with(&world, "desk", &READS[..3]).await;

    let preview = company.preview(&world, &token, delete, 200).await;
    assert_eq!(preview["includes_applications"], false);
    assert_eq!(preview["differences"][0]["lost"]["service_accounts"], 1);
    assert!(!["ault", "robot"].iter().any(|name| preview.to_string().contains(name)), "{preview}");

    for action in [
        json!({"action": "delete_client", "client": "vault"}),
        json!({"action": "delete_client", "client": "unknown"}),
        json!({"action": "assign_role", "principal": "service-accounts/unknown", "role": "boss"}),
    ] {
        company.preview(&world, &token, action, 403).await;
    }
}

#[tokio::test]
async fn a_plan_says_who_gains_and_loses_an_application_and_warns_of_the_groups_claim() {
    let world = World::new();
    let company = Company::new(&world).await;
    let warnings_for = async |vault: Value| {
        let body = json!({"config": {"version": 1, "clients": {"vault": vault}}});
        company.account.send(&world, 0, "POST", "/config/plan", body).await.is(200).json["warnings"]
            .to_string()
    };
    let access = json!({"groups": ["Night"], "users": [company.cy.id]});
    let claim = "its claim `groups` will list roles";

    let warnings = warnings_for(json!({"name": "Vault", "access": access})).await;
    assert!(
        warnings.contains("clients.vault: 1 user will gain access, and 1 user will lose access"),
        "{warnings}"
    );
    assert!(warnings.contains(claim), "{warnings}");

    for quiet in [
        json!({"name": "Vault", "access": access, "groups_claim": "roles"}),
        json!({"name": "Vault", "access": {"groups": ["Admins"]}}),
    ] {
        let warnings = warnings_for(quiet).await;
        assert!(!warnings.contains(claim), "{warnings}");
    }
}
