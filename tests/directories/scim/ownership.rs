//! Which users and groups a directory sees and may change, and what is left to administrators.

use serde_json::{Value, json};
use support::harness::{PASSWORD, eventually};
use support::scim::{Directory, members};

use super::{fails, provisioned};

fn title() -> Value {
    json!({"op": "add", "path": "title", "value": "CFO"})
}

#[tokio::test]
async fn a_directory_takes_over_only_users_and_groups_without_rights() {
    let (world, account, directory) = provisioned().await;
    let native =
        async |method: &str, path: &str, body: Value| account.send(&world, 0, method, path, body).await;
    let manager =
        async |path: &str| account.ask(&world, 1, "GET", path).await.is(200).json["managed_by"].clone();
    account.role(&world, "people", &["iam:users:write"]).await;
    let root = format!("/Users/{}", account.root);
    for ask in [
        directory.ask("GET", &root),
        directory.set_active(&account.root, false),
        directory.ask("DELETE", &root),
    ] {
        fails(ask.await, 404, "");
    }

    // An administrator has entered this address. The name alone may be a stranger's.
    let known = json!({"name": "ann", "email": "ann@example.com", "password": PASSWORD});
    let ann = native("POST", "/users", known).await.is(201).text("id");
    let bob = account.user(&world, "bob", &[]).await;
    for (id, login, status) in [(&ann, "ann", 200), (&bob.id, "bob", 401)] {
        assert_eq!(manager(&format!("/users/{id}")).await, Value::Null);
        directory.patch(&format!("/Users/{id}"), &title()).await.is(200);
        assert_eq!(manager(&format!("/users/{id}")).await, directory.id.as_str());
        account.sign_in(&world, 2, login, PASSWORD).await.is(status);
    }
    world.get(0, account.at("/users/me")).by(&bob.token).await.is(401);
    native("PATCH", &format!("/users/{ann}"), json!({"first_name": "A"}))
        .await
        .says(409, "managed_elsewhere");

    let boss = account.user(&world, "boss", &["people"]).await;
    let path = format!("/Users/{}", boss.id);
    fails(directory.patch(&path, &title()).await, 403, "");
    fails(directory.ask("DELETE", &path).await, 403, "");
    let leave = json!([title(), {"op": "replace", "path": "active", "value": false}]);
    let left = directory.patch(&path, &leave).await.is(200).json;
    assert_eq!((&left["active"], &left["title"]), (&json!(false), &Value::Null));
    assert_eq!(manager("/users/boss").await, Value::Null);
    world.get(0, account.at("/users/me")).by(&boss.token).await.is(401);
    native("PUT", "/users/boss/managed-by", json!({"directory": directory.id})).await.is(200);
    directory.patch(&path, &title()).await.is(200);

    let group = native("POST", "/groups", json!({"name": "Admins"})).await.is(201).text("id");
    let binding = json!({"principal": format!("groups/{group}"), "role": "people", "on": "*"});
    native("POST", "/bindings", binding).await.is(201);
    let (path, join) =
        (format!("/Groups/{group}"), json!({"op": "add", "path": "members", "value": members(&[&ann])}));
    fails(directory.patch(&path, &join).await, 403, "");
    native("PUT", &format!("/groups/{group}/managed-by"), json!({"directory": directory.id})).await.is(200);
    directory.patch(&path, &join).await.is(204);

    eventually("the audit log has the denials", async || {
        let log = account.ask(&world, 0, "GET", "/audit?action=denied").await.is(200).json;
        log.to_string().contains("PATCH /scim/v2/Groups/{id}").then_some(())
    })
    .await;
}

#[tokio::test]
async fn directories_and_accounts_are_kept_apart() {
    let (world, account, first) = provisioned().await;
    let second = Directory::create(&world, &account, json!({"name": "okta"})).await;
    let (_, _, foreign) = provisioned().await;
    let ann = first.user(&json!({"userName": "ann", "externalId": "A1"})).await;
    let (user, group) = (format!("/Users/{ann}"), format!("/Groups/{}", first.group("Sales", &[&ann]).await));
    let rename = json!({"op": "replace", "path": "displayName", "value": "Other"});
    for path in [&user, &group] {
        assert_eq!(second.get(path).await["externalId"], Value::Null);
        fails(foreign.ask("GET", path).await, 404, "");
        for (directory, status) in [(&second, 403), (&foreign, 404)] {
            fails(directory.patch(path, &rename).await, status, "");
            fails(directory.ask("DELETE", path).await, status, "");
        }
    }
    assert_eq!(second.find("/Users", r#"externalId eq "A1""#).await, [""; 0]);
    assert_eq!(foreign.find("/Users", "id pr").await, [""; 0]);

    account.ask(&world, 0, "DELETE", "/directories/entra").await.is(204);
    fails(first.ask("GET", &user).await, 401, "");
    second.patch(&user, &rename).await.is(200);
}

#[tokio::test]
async fn each_side_lifts_only_its_own_disabling() {
    let (world, account, directory) = provisioned().await;
    let ann = directory.user(&json!({"userName": "ann"})).await;
    let path = format!("/Users/{ann}");
    let by_administrator = |verb: &str| account.ask(&world, 0, "POST", &format!("/users/ann/{verb}"));

    by_administrator("disable").await.is(200);
    assert_eq!(directory.set_active(&ann, true).await.is(200).json["active"], false);
    // A change of the title must not make the disabling the directory's.
    assert_eq!(directory.patch(&path, &title()).await.is(200).json["active"], false);
    by_administrator("enable").await.is(200);

    directory.set_active(&ann, false).await.is(200);
    by_administrator("enable").await.says(409, "managed_elsewhere");
    assert!(account.ask(&world, 1, "GET", "/users?status=waiting").await.is(200).items().is_empty());
    assert_eq!(directory.set_active(&ann, true).await.is(200).json["active"], true);
}
