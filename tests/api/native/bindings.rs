//! Roles through groups and on resources.

use std::sync::Arc;
use std::time::Duration;

use conclave::clock::{Clock, LogTime, rfc3339};
use serde_json::{Value, json};
use support::client::{Client, Reply};
use support::clock::Forward;
use support::harness::{Account, Own, PASSWORD, World, eventually};
use support::openid::set_address;
use support::tokens::claims;

/// The root user of an account.
struct Admin<'a>(&'a Client, &'a Account);

impl Admin<'_> {
    async fn ask(&self, node: usize, method: &str, path: &str) -> Reply {
        self.1.ask(self.0, node, method, path).await
    }

    async fn post(&self, node: usize, path: &str, body: Value) -> Reply {
        self.1.send(self.0, node, "POST", path, body).await
    }

    /// Creates a group, and returns it as `groups/ID`.
    async fn group(&self, name: &str, members: &[&str]) -> String {
        let group =
            format!("groups/{}", self.post(0, "/groups", json!({"name": name})).await.is(201).text("id"));
        for member in members {
            self.ask(0, "PUT", &format!("/{group}/members/{member}")).await.is(200);
        }
        group
    }

    async fn bind(&self, principal: &str, role: &str, on: &str) -> Reply {
        self.post(0, "/bindings", json!({"principal": principal, "role": role, "on": on})).await
    }

    async fn list(&self, path: &str, field: &str) -> Vec<Value> {
        self.ask(0, "GET", path).await.is(200).items().iter().map(|item| item[field].clone()).collect()
    }

    /// Whether ann has the permission on the resource; `*` stands for none.
    async fn allows(&self, node: usize, permission: &str, on: &str) -> bool {
        let resource = on.split_once('/').map(|(kind, id)| json!({"type": kind, "id": id}));
        let question = json!({"user": "ann", "permission": permission, "resource": resource});
        self.post(node, "/check", question).await.is(200).json["allowed"] == true
    }
}

#[tokio::test]
async fn nested_groups_give_roles_until_a_link_is_removed_on_any_node() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    account.role(&world, "deployer", &["deploy:prod"]).await;
    let ann = account.user(&world, "ann", &[]).await;
    let team = admin.group("Team", &["users/ann"]).await;
    let unit = admin.group("Unit", &[&team]).await;
    let staff = admin.group("Staff", &[&unit]).await;
    let binding = admin.bind("groups/staff", "deployer", "*").await.is(201);
    assert_eq!(binding.text("principal"), staff);

    let token = account.member(&world, "ann").await.token;
    assert_eq!(claims(&token)["roles"], json!(["deployer"]));
    let introspected = admin.post(1, "/tokens/introspect", json!({"token": ann.token})).await.is(200);
    assert_eq!(introspected.json["roles"], json!(["deployer"]));
    let holder = json!({"kind": "user", "id": ann.id, "role": "deployer", "through": [team, unit, staff]});
    assert_eq!(admin.ask(2, "GET", "/who-can?permission=deploy:prod").await.is(200).items(), [holder]);
    let runners = admin.post(1, "/workflows/who", json!({"steps": ["deploy:prod"]})).await.is(200);
    assert_eq!(runners.items()[0]["id"], ann.id);
    for (path, direct, transitive) in [
        ("/users/ann/roles".to_owned(), 0, 1),
        ("/users/ann/groups".to_owned(), 1, 3),
        (format!("/{staff}/members"), 0, 1),
        (format!("/{staff}/members/groups"), 1, 2),
    ] {
        assert_eq!(admin.list(&path, "id").await.len(), direct, "{path}");
        assert_eq!(admin.list(&format!("{path}?transitive=true"), "id").await.len(), transitive, "{path}");
    }
    // A client that knows no nested groups does not remove them.
    account.send(&world, 0, "PUT", &format!("/{staff}/members"), json!({"members": []})).await.is(200);

    for (node, link) in [
        format!("/{team}/members/users/ann"),
        format!("/{unit}/members/{team}"),
        format!("/{staff}/members/{unit}"),
    ]
    .iter()
    .enumerate()
    {
        assert!(admin.allows(node + 1, "deploy:prod", "*").await, "{link}");
        assert_eq!(admin.ask(node, "DELETE", link).await.is(200).json["changed"], true);
        assert!(!admin.allows(node + 1, "deploy:prod", "*").await, "{link}");
        assert!(!admin.allows(node + 2, "deploy:prod", "cluster/eu").await, "{link}");
        admin.ask(node, "PUT", link).await.is(200);
    }
    let path = format!("/bindings/{}", binding.text("id"));
    admin.ask(1, "DELETE", &path).await.is(204);
    assert!(!admin.allows(2, "deploy:prod", "*").await);
    admin.ask(0, "DELETE", &path).await.says(404, "not_found");
}

#[tokio::test]
async fn a_role_on_a_resource_counts_only_in_checks_of_that_resource() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    account.role(&world, "editor", &["record:write", "folder:write", "iam:users:read"]).await;
    let ann = account.user(&world, "ann", &[]).await;
    let team = admin.group("Team", &["users/ann"]).await;
    let first = admin.bind("users/ann", "editor", "record/a b/c").await.is(201);
    assert_eq!(admin.bind("users/ann", "editor", "record/a b/c").await.is(200).json, first.json);
    admin.bind(&team, "editor", "folder/*").await.is(201);
    for (permission, on, expected) in [
        ("record:write", "record/a b/c", true),
        ("write", "record/a b/c", true),
        ("record:write", "record/a b", false),
        ("record:delete", "record/a b/c", false),
        ("folder:write", "folder/7", true),
        ("folder:write", "*", false),
        ("iam:users:read", "folder/7", false),
    ] {
        assert_eq!(admin.allows(1, permission, on).await, expected, "{permission} on {on}");
    }
    assert_eq!(claims(&account.member(&world, "ann").await.token)["roles"], json!([]));
    world.get(2, account.at("/users")).by(&ann.token).await.says(403, "forbidden");

    let resource = json!({"type": "folder", "id": "9", "properties": {"status": "archived"}});
    let checks =
        [json!({"permission": "write", "resource": resource}), json!({"permission": "folder:write"})];
    let own = world.post(1, account.at("/check/batch")).by(&ann.token).json(&json!({"checks": checks})).await;
    assert_eq!(own.is(200).json["results"], json!([{"allowed": true}, {"allowed": false}]));
    let logged = ["folder/9 folder:write", "record/a%20b/c record:write"];
    let logged = logged.map(|check| json!(format!("{check} for user/{}", ann.id)));
    eventually("the checks in the audit log", async || {
        let targets = admin.list("/audit?trail=checks&action=check.resource", "target").await;
        logged.iter().all(|one| targets.contains(one)).then_some(())
    })
    .await;
}

#[tokio::test]
async fn bindings_are_listed_with_assigned_roles_by_filter_and_in_pages() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    for role in ["reader", "editor"] {
        account.role(&world, role, &[]).await;
    }
    account.user(&world, "ann", &["reader"]).await;
    let team = admin.group("Team", &[]).await;
    let assigned = admin.bind("users/ann", "editor", "*").await.is(201);
    assert_eq!(admin.ask(1, "GET", "/users/ann/roles").await.items(), ["editor", "reader"]);
    for (principal, role, on) in
        [("users/ann", "editor", "record/1"), (&team, "reader", "record/1"), (&team, "editor", "*")]
    {
        admin.bind(principal, role, on).await.is(201);
    }
    for (query, count) in [
        ("", 5),
        ("principal=users/ann", 3),
        ("principal=groups/team&on=*", 1),
        ("role=editor", 3),
        ("on=record/1", 2),
        ("on=*&role=reader", 1),
        ("principal=", 0),
    ] {
        let all = admin.list(&format!("/bindings?{query}"), "id").await;
        let (mut paged, mut cursor) = (Vec::new(), Some(String::new()));
        while let Some(after) = cursor {
            let page =
                admin.ask(2, "GET", &format!("/bindings?{query}&limit=1&cursor={after}")).await.is(200);
            paged.extend(page.items().iter().map(|item| item["id"].clone()));
            cursor = page.json["next"].as_str().map(str::to_owned);
        }
        assert_eq!((all.len(), &paged), (count, &all), "{query}");
    }
    let path = format!("/bindings/{}", assigned.text("id"));
    admin.ask(0, "DELETE", &path).await.is(204);
    admin.ask(1, "DELETE", &path).await.says(404, "not_found");
    assert_eq!(admin.ask(2, "GET", "/users/ann/roles").await.items(), ["reader"]);
}

#[tokio::test]
async fn cycles_unknown_names_and_bad_values_change_nothing() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    account.role(&world, "editor", &[]).await;
    let inner = admin.group("Inner", &[]).await;
    let outer = admin.group("Outer", &[&inner]).await;
    let before = world.digest(&account.id).await;
    for member in [&outer, &inner] {
        admin.ask(1, "PUT", &format!("/{inner}/members/{member}")).await.says(409, "group_cycle");
    }
    let unknown = format!("/{outer}/members/groups/00000000-0000-4000-8000-000000000000");
    admin.ask(2, "PUT", &unknown).await.says(404, "not_found");
    admin.bind(&outer, "nothing", "record/1").await.says(404, "not_found");
    admin.bind("users/me", "nothing", "*").await.says(404, "not_found");
    let long = format!("record/{}", "x".repeat(257));
    for (field, value) in [
        ("principal", "users/nobody"),
        ("principal", "service-accounts/nobody"),
        ("principal", "groups/nobody"),
        ("principal", "Outer"),
        ("on", "record"),
        ("on", "user/1"),
        ("on", &long),
        ("expires_at", "tomorrow"),
        ("expires_at", "2020-01-01T00:00:00Z"),
    ] {
        let mut body = json!({"principal": outer, "role": "editor", "on": "record/1"});
        body[field] = json!(value);
        let rejected = admin.post(0, "/bindings", body).await.says(400, "invalid_value");
        assert_eq!(rejected.text("field"), field, "{value}");
    }
    let lasting =
        json!({"principal": outer, "role": "editor", "on": "*", "expires_at": "2999-01-01T00:00:00Z"});
    assert_eq!(admin.post(1, "/bindings", lasting).await.is(400).text("field"), "expires_at");
    let actions = json!({"actions": [
        {"action": "create_binding", "principal": outer, "role": "editor", "on": "*"},
        {"action": "add_group_member", "group": "Inner", "member": "groups/Outer"},
    ]});
    admin.post(2, "/transactions", actions).await.says(409, "group_cycle");
    assert_eq!(world.digest(&account.id).await, before);
}

#[tokio::test]
async fn a_transaction_changes_members_and_bindings_together() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    account.user(&world, "ann", &[]).await;
    let (team, staff) = (admin.group("Team", &[]).await, admin.group("Staff", &[]).await);
    let mut actions = [
        json!({"action": "create_role", "name": "editor", "permissions": ["record:write"]}),
        json!({"action": "add_group_member", "group": "team", "member": "users/ann"}),
        json!({"action": "add_group_member", "group": "staff", "member": team}),
        json!({"action": "create_binding", "principal": staff, "role": "editor", "on": "record/1"}),
    ];
    admin.post(0, "/transactions", json!({"actions": actions})).await.is(200);
    assert!(admin.allows(1, "record:write", "record/1").await);
    for (action, undo) in
        actions[1..].iter_mut().zip(["remove_group_member", "remove_group_member", "delete_binding"])
    {
        action["action"] = json!(undo);
    }
    admin.post(1, "/transactions", json!({"actions": actions[1..]})).await.is(200);
    for path in ["/bindings", "/users/ann/groups", &format!("/{staff}/members/groups")] {
        assert!(admin.list(path, "id").await.is_empty(), "{path}");
    }
}

#[tokio::test]
async fn a_group_with_roles_needs_more_than_the_permission_for_groups() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    account.role(&world, "keeper", &["iam:groups:*"]).await;
    account.role(&world, "assigner", &["iam:roles:assign"]).await;
    account.role(&world, "payer", &["pay:out"]).await;
    let ann = account.user(&world, "ann", &["keeper"]).await;
    let (own, inner) = (admin.group("Own", &["users/ann"]).await, admin.group("Inner", &[]).await);
    let finance = admin.group("Finance", &[&inner]).await;
    admin.bind(&finance, "payer", "invoice/*").await.is(201);
    for lacking in ["iam:roles:assign", "pay:out"] {
        for path in [format!("/{inner}/members/users/me"), format!("/{finance}/members/{own}")] {
            let denied = world.put(1, account.at(&path)).by(&ann.token).await.says(403, "forbidden");
            assert_eq!(denied.text("permission"), lacking, "{path}");
        }
        let body = json!({"principal": own, "role": "payer", "on": "invoice/1"});
        let denied = world.post(2, account.at("/bindings")).by(&ann.token).json(&body).await.is(403);
        assert_eq!(denied.text("permission"), lacking);
        admin.ask(0, "PUT", "/users/ann/roles/assigner").await.is(200);
    }
    assert!(!admin.allows(1, "pay:out", "invoice/1").await);
}

#[tokio::test]
async fn a_role_through_a_group_requires_mfa() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    account.role(&world, "payer", &[]).await;
    account.user(&world, "ann", &[]).await;
    let team = admin.group("Team", &["users/ann"]).await;
    let finance = admin.group("Finance", &[]).await;
    admin.bind(&finance, "payer", "*").await.is(201);
    set_address(&world, &account).await;
    let demand = json!({"second_factor": {"required": true, "roles": ["payer"]}});
    account.send(&world, 0, "PATCH", "/settings", demand).await.is(200);
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(200);
    admin.ask(0, "PUT", &format!("/{finance}/members/{team}")).await.is(200);
    account.sign_in(&world, 2, "ann", PASSWORD).await.says(401, "second_factor_missing");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_binding_expires_and_can_be_extended() {
    let clock = Arc::new(Forward::default());
    let cluster = Own::start_by(1, &clock).await;
    let account = Account::open(&cluster).await;
    let admin = Admin(&cluster, &account);
    account.role(&cluster, "editor", &["record:write"]).await;
    admin.post(0, "/users", json!({"name": "ann", "password": PASSWORD})).await.is(201);
    for status in [201, 200] {
        let end = rfc3339(LogTime(clock.now().0 + 120_000));
        let body = json!({"principal": "users/ann", "role": "editor", "on": "record/1", "expires_at": end});
        assert_eq!(admin.post(0, "/bindings", body).await.is(status).text("expires_at"), end);
        assert!(admin.allows(0, "record:write", "record/1").await);
        clock.pass(Duration::from_secs(121));
        assert!(!admin.allows(0, "record:write", "record/1").await);
        assert_eq!(admin.list("/bindings", "expired").await, [true]);
    }
}
