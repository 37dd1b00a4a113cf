//! Registered resources: their parents, who may change them, and IDs of every kind.

use conclave::http::query::encode;
use serde_json::{Value, json};
use support::client::{Ask, Client, Reply};
use support::harness::{Account, Own, PASSWORD, World};

/// The root user of an account.
pub(super) struct Admin<'a>(pub(super) &'a Client, pub(super) &'a Account);

impl Admin<'_> {
    pub(super) fn ask(&self, method: &str, path: &str) -> Ask {
        self.1.ask(self.0, path.len(), method, path)
    }

    /// `resource` and `parents` are such as `record/42`.
    pub(super) fn put(&self, resource: &str, parents: &[&str]) -> Ask {
        self.ask("PUT", &format!("/resources/{resource}")).json(&json!({"parents": name_all(parents)}))
    }

    pub(super) fn commit(&self, actions: &[Value]) -> Ask {
        self.ask("POST", "/transactions").json(&json!({"actions": actions}))
    }

    /// Returns the binding's ID.
    pub(super) async fn bind(&self, principal: &str, role: &str, on: &str) -> String {
        let body = json!({"principal": principal, "role": role, "on": on});
        self.ask("POST", "/bindings").json(&body).await.is(201).text("id")
    }

    /// Puts `folder/1` into `folder/0`, and so on up to `folder/64`, which has the most ancestors.
    pub(super) async fn nest_folders(&self) {
        let nest = |depth: u32| set_action(&format!("folder/{depth}"), &[&format!("folder/{}", depth - 1)]);
        self.commit(&(1..=64).map(nest).collect::<Vec<_>>()).await.is(200);
    }

    /// Creates the user ann, who may read all records in `folder`.
    async fn share(&self, folder: &str) {
        self.1.role(self.0, "reader", &["record:read"]).await;
        self.ask("POST", "/users").json(&json!({"name": "ann", "password": PASSWORD})).await.is(201);
        self.bind("users/ann", "reader", folder).await;
    }

    async fn ann_reads(&self, node: usize, resource: &str) -> bool {
        let question = json!({"user": "ann", "permission": "read", "resource": name(resource)});
        self.1.send(self.0, node, "POST", "/check", question).await.is(200).json["allowed"] == true
    }

    /// The IDs on all pages, one a page.
    async fn list_ids(&self, query: &str) -> Vec<String> {
        let mut ids = Vec::new();
        let mut cursor = Some(String::new());
        while let Some(after) = cursor {
            let page = self.ask("GET", &format!("/resources/{query}&limit=1&cursor={after}")).await.is(200);
            ids.extend(page.items().iter().map(|item| item["id"].as_str().unwrap().to_owned()));
            cursor = page.json["next"].as_str().map(str::to_owned);
        }
        ids
    }
}

pub(super) fn name(resource: &str) -> Value {
    let (kind, id) = resource.split_once('/').unwrap();
    json!({"type": kind, "id": id})
}

fn name_all(resources: &[&str]) -> Vec<Value> {
    resources.iter().copied().map(name).collect()
}

fn set_action(resource: &str, parents: &[&str]) -> Value {
    let mut action = name(resource);
    action["action"] = json!("set_resource");
    action["parents"] = json!(name_all(parents));
    action
}

fn delete_action(resource: &str) -> Value {
    let mut action = name(resource);
    action["action"] = json!("delete_resource");
    action
}

fn percent_encode(text: &str) -> String {
    encode(&[("", text)]).trim_start_matches('=').to_owned()
}

#[track_caller]
fn lacks(reply: Reply, permission: &str) {
    assert_eq!(reply.says(403, "forbidden").text("permission"), permission);
}

#[tokio::test]
async fn a_put_replaces_parents_and_attributes_and_logs_no_attribute() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    admin.share("folder/1").await;

    let attributes = json!({"owner": "hunter2", "tags": [1, {"a": null}]});
    let body = json!({"parents": name_all(&["team/a", "folder/1", "team/a"]), "attributes": attributes});
    let first = admin.ask("PUT", "/resources/record/42").json(&body).await.is(200);
    assert_eq!(first.json["parents"], json!(name_all(&["folder/1", "team/a"])));
    assert_eq!(first.json["attributes"], attributes);
    let shown = account.ask(&world, 1, "GET", "/resources/record/42").await.is(200);
    assert_eq!((&shown.json, shown.tag()), (&first.json, first.tag()));
    assert!(admin.ann_reads(2, "record/42").await);

    let again = admin.ask("PUT", "/resources/record/42").json(&body).await.is(200);
    assert_eq!((&again.json, again.tag()), (&first.json, first.tag()));

    let emptied = admin.put("record/42", &[]).header("if-match", &first.tag()).await.is(200);
    assert_eq!((&emptied.json["parents"], &emptied.json["attributes"]), (&json!([]), &json!({})));
    assert_eq!(emptied.json["created_at"], first.json["created_at"]);
    for node in 0..3 {
        assert!(!admin.ann_reads(node, "record/42").await);
    }

    admin.put("record/42", &["folder/1"]).header("if-match", &first.tag()).await.is(412);
    admin.ask("DELETE", "/resources/record/42").header("if-match", &first.tag()).await.is(412);
    admin.ask("DELETE", "/resources/record/42").header("if-match", &emptied.tag()).await.is(204);
    for method in ["GET", "DELETE"] {
        admin.ask(method, "/resources/record/42").await.says(404, "not_found");
    }

    let log = admin.ask("GET", "/audit?action=resource.*").await.is(200);
    let targets: Vec<_> = log.items().iter().map(|record| record["target"].as_str().unwrap()).collect();
    assert_eq!(targets, ["record/42 in folder/1 team/a", "record/42", "record/42"]);
    assert!(!log.json.to_string().contains("hunter2"));
}

#[tokio::test]
async fn a_change_requires_its_permission_and_all_of_each_type_that_it_moves() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    account.role(&world, "app", &[]).await;
    let app = account.service(&world, "app", &["app"]).await;
    let as_app = Account { token: app.token, ..account.clone() };
    let app = Admin(&world, &as_app);
    let grant = async |permission: &str| {
        admin.ask("PATCH", "/roles/app").json(&json!({"add_permissions": [permission]})).await.is(200);
    };
    admin.put("record/1", &["folder/full"]).await.is(200);

    let guess = json!({"resource": "resources/record/1", "revision": 0});
    let probe = json!({"preconditions": [guess], "actions": [{"action": "end_sessions", "principal": "service-accounts/me"}]});
    lacks(app.ask("POST", "/transactions").json(&probe).await, "iam:resources:read");
    lacks(app.ask("GET", "/resources/record/1").await, "iam:resources:read");
    for lacking in ["iam:resources:write", "folder:*"] {
        lacks(app.put("folder/empty", &["folder/mine"]).await, lacking);
        lacks(app.commit(&[set_action("folder/empty", &[])]).await, lacking);
        lacks(app.commit(&[delete_action("folder/empty")]).await, lacking);
        grant(lacking).await;
    }

    app.put("folder/empty", &["folder/mine"]).await.is(200);
    lacks(app.put("folder/full", &["folder/mine"]).await, "record:*");
    lacks(app.ask("DELETE", "/resources/record/1").await, "record:*");
    grant("record:*").await;
    app.put("folder/full", &["folder/mine"]).await.is(200);

    admin.ask("POST", "/roles").json(&json!({"name": "audit", "template": "auditor"})).await.is(201);
    let auditor = account.service(&world, "audit", &["audit"]).await;
    world.get(1, account.at("/resources/record/1")).by(&auditor.token).await.is(200);
}

#[tokio::test]
async fn cycles_children_and_limits_are_rejected_and_change_nothing() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    admin.nest_folders().await;
    let before = world.digest(&account.id).await;

    admin.put("folder/0", &["folder/0"]).await.says(409, "resource_cycle");
    admin.put("folder/0", &["folder/9"]).await.says(409, "resource_cycle");
    admin.put("record/1", &["folder/64"]).await.says(409, "too_many_ancestors");
    admin.ask("DELETE", "/resources/folder/63").await.says(409, "resource_has_children");

    let nine: Vec<_> = (0..9).map(|number| name(&format!("team/{number}"))).collect();
    let long = format!("record/{}", "x".repeat(257));
    for (resource, body, field) in [
        ("record/1", json!({"parents": nine}), "parents"),
        ("record/1", json!({"parents": [name("folder/*")]}), "parents"),
        ("record/1", json!({"parents": [name("group/1")]}), "parents"),
        ("record/1", json!({"parents": [name("folder/")]}), "parents"),
        ("record/1", json!({"attributes": {"text": "x".repeat(8 * 1024)}}), "attributes"),
        ("record/1", json!({"attributes": []}), "attributes"),
        ("record/*", json!({}), "id"),
        (long.as_str(), json!({}), "id"),
        ("user/1", json!({}), "type"),
        ("a-b/1", json!({}), "type"),
    ] {
        let rejected = admin.ask("PUT", &format!("/resources/{resource}")).json(&body).await.is(400);
        assert_eq!(rejected.text("field"), field, "{resource} {body}");
    }

    let cycle = [set_action("team/a", &["team/b"]), set_action("team/b", &["team/a"])];
    admin.commit(&cycle).await.says(409, "resource_cycle");
    admin
        .commit(&[delete_action("folder/64"), delete_action("folder/62")])
        .await
        .says(409, "resource_has_children");
    let only_new = json!({"resource": "resources/folder/1", "revision": 0});
    let guarded = json!({"preconditions": [only_new], "actions": [set_action("folder/1", &[])]});
    admin.ask("POST", "/transactions").json(&guarded).await.is(412);
    assert_eq!(world.digest(&account.id).await, before);

    admin.commit(&[delete_action("folder/64"), delete_action("folder/63")]).await.is(200);
    admin.put("record/1", &["folder/62"]).await.is(200);
}

#[tokio::test]
async fn every_id_is_registered_by_a_path_or_by_a_transaction() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    admin.share("folder/a/b ü").await;
    let routed = ["a/b", "50% off?#", "%2F", "Zürich 東京", "a*", "a;b+c", "{type}", " padded "];
    let unrouted = [".", "..", "a/../b", "/root", "dir/", "a//b", "C:\\temp"];

    for id in routed {
        let path = format!("record/{}", percent_encode(id));
        assert_eq!(admin.put(&path, &["folder/a/b ü"]).await.is(200).text("id"), id);
        assert_eq!(admin.ask("GET", &format!("/resources/{path}")).await.is(200).text("id"), id);
    }
    admin.commit(&unrouted.map(|id| set_action(&format!("record/{id}"), &["folder/a/b ü"]))).await.is(200);

    let mut all = [routed.as_slice(), unrouted.as_slice()].concat();
    all.sort_unstable();
    assert_eq!(admin.list_ids("record?").await, all);
    assert_eq!(admin.list_ids(&format!("record?parent={}", percent_encode("folder/a/b ü"))).await, all);
    for id in all.iter().copied() {
        assert_eq!(admin.list_ids(&format!("record?id={}", percent_encode(id))).await, [id]);
        assert!(admin.ann_reads(1, &format!("record/{id}")).await, "{id}");
    }
    assert!(!admin.ann_reads(1, "record/ab").await, "`a*` is no wildcard");

    let deletions: Vec<_> = all.iter().map(|id| delete_action(&format!("record/{id}"))).collect();
    admin.commit(&deletions).await.is(200);
    assert!(admin.list_ids("record?").await.is_empty());
}

#[tokio::test]
async fn a_list_has_one_type_and_its_filters_never_widen_it() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    let actions = [
        set_action("record/1", &["folder/1"]),
        set_action("record/2", &["folder/1", "folder/10"]),
        set_action("record/3", &[]),
        set_action("records/4", &["folder/1"]),
        set_action("folder/2", &["folder/1"]),
        set_action("folder/3", &[]),
    ];
    admin.commit(&actions).await.is(200);

    for (query, expected) in [
        ("record?", &["1", "2", "3"][..]),
        ("record?parent=folder/1", &["1", "2"]),
        ("record?parent=folder/10", &["2"]),
        ("record?parent=folder/1&id=2", &["2"]),
        ("record?parent=folder/1&id=3", &[]),
        ("record?id=4", &[]),
        ("record?id=", &[]),
        ("record?parent=", &[]),
        ("invoice?", &[]),
    ] {
        assert_eq!(admin.list_ids(query).await, expected, "{query}");
    }

    for (query, field) in [("record?parent=folder", "parent"), ("record?id=*", "id"), ("role", "type")] {
        assert_eq!(admin.ask("GET", &format!("/resources/{query}")).await.is(400).text("field"), field);
    }
    let of_folders = admin.ask("GET", "/resources/folder?limit=1").await.is(200).text("next");
    admin.ask("GET", &format!("/resources/record?cursor={of_folders}")).await.says(400, "invalid_cursor");
}

#[tokio::test]
async fn a_restore_brings_back_the_parents_and_attributes_of_the_backup() {
    let cluster = Own::start(1, "").await;
    let account = Account::open(&cluster).await;
    let admin = Admin(&cluster, &account);
    admin.share("folder/1").await;
    let body = json!({"parents": [name("folder/1")], "attributes": {"status": "draft"}});
    let saved = admin.ask("PUT", "/resources/record/old").json(&body).await.is(200);

    let restore = account.backup(&cluster.nodes[0]).await;
    admin
        .commit(&[set_action("record/old", &["folder/2"]), set_action("record/new", &["folder/1"])])
        .await
        .is(200);
    restore.await;

    assert_eq!(admin.ask("GET", "/resources/record").await.is(200).items(), [saved.json]);
    assert_eq!(admin.list_ids("record?parent=folder/1").await, ["old"]);
    assert!(admin.list_ids("record?parent=folder/2").await.is_empty());
    assert!(admin.ann_reads(0, "record/old").await);
    assert!(!admin.ann_reads(0, "record/new").await);
}

#[tokio::test]
async fn a_successor_has_the_bindings_of_a_deleted_resource_unless_they_went_with_it() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    admin.put("record/1", &["project/old"]).await.is(200);
    admin.share("record/1").await;

    for (query, is_shared) in [("", true), ("?delete_bindings=false", true), ("?delete_bindings=true", false)]
    {
        admin.ask("DELETE", &format!("/resources/record/1{query}")).await.is(204);
        admin.put("record/1", &["project/new"]).await.is(200);
        assert_eq!(admin.ann_reads(1, "record/1").await, is_shared, "{query}");
    }

    admin.bind("users/ann", "reader", "record/1").await;
    let deletion = json!({"action": "delete_resource", "type": "record", "id": "1", "delete_bindings": true});
    admin.commit(&[deletion]).await.is(200);
    assert!(!admin.ann_reads(2, "record/1").await);
}

#[tokio::test]
async fn the_bindings_of_an_unregistered_resource_are_deleted_too() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    admin.share("record/1").await;

    admin.ask("DELETE", "/resources/record/1").await.is(404);
    admin.ask("DELETE", "/resources/record/1?delete_bindings=true").await.is(204);
    assert!(!admin.ann_reads(1, "record/1").await);
    admin.ask("DELETE", "/resources/record/1?delete_bindings=true").await.is(404);
}
