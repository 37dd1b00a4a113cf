//! Conditional requests, and requests that race on three nodes.

use std::future::IntoFuture;

use futures_util::future::join_all;
use serde_json::json;
use support::client::Ask;
use support::scim::{column, members};

use super::{fails, provisioned};

/// The statuses of requests that are sent at the same time, in ascending order.
async fn race(asks: impl Iterator<Item = Ask>) -> Vec<u16> {
    let replies = join_all(asks.map(IntoFuture::into_future)).await;
    let mut statuses: Vec<u16> = replies.iter().map(|reply| reply.status).collect();
    statuses.sort_unstable();
    statuses
}

#[tokio::test]
async fn a_version_admits_one_write() {
    let (_, _, directory) = provisioned().await;
    let ann = directory.user(&json!({"userName": "ann"})).await;
    let group = directory.group("Sales", &[]).await;
    let title = json!({"op": "add", "path": "title", "value": "CFO"});
    let join = json!({"op": "add", "path": "members", "value": members(&[&ann])});
    for (path, change, status) in
        [(format!("/Groups/{group}"), join, 204), (format!("/Users/{ann}"), title, 200)]
    {
        let read = directory.ask("GET", &path).await.is(200);
        let old = read.tag();
        assert!(old.starts_with("W/\"") && read.json["meta"]["version"] == old.as_str(), "{read:?}");
        assert_eq!(directory.ask("GET", &path).header("if-none-match", &old).await.is(304).tag(), old);

        let new = directory.patch(&path, &change).header("if-match", &old).await.is(status).tag();
        assert_ne!(new, old);
        assert_eq!(directory.ask("GET", &path).header("if-none-match", &old).await.is(200).tag(), new);
        for ask in [
            directory.patch(&path, &change),
            directory.send("PUT", &path, &read.json),
            directory.ask("DELETE", &path),
        ] {
            fails(ask.header("if-match", &old).await, 412, "");
        }

        let rename =
            |number: u32| json!({"op": "add", "path": "externalId", "value": format!("id-{number}")});
        let asks = (0..4).map(|number| directory.patch(&path, &rename(number)).header("if-match", &new));
        assert_eq!(race(asks).await, [status, 412, 412, 412]);
        let last = directory.patch(&path, &rename(9)).header("if-match", "*").await.is(status).tag();
        directory.ask("DELETE", &path).header("if-match", &format!("{old}, {last}")).await.is(204);
    }
}

#[tokio::test]
async fn racing_requests_create_once_and_lose_nothing() {
    let (_, _, directory) = provisioned().await;
    for (path, body) in
        [("/Users", json!({"userName": "ann#1"})), ("/Groups", json!({"displayName": "Sales"}))]
    {
        assert_eq!(race((0..4).map(|_| directory.send("POST", path, &body))).await, [201, 409, 409, 409]);
    }
    let ann = format!("/Users/{}", directory.find("/Users", "id pr").await[0]);
    let phone = |number: u32| json!({"op": "add", "path": "phoneNumbers", "value": [{"value": format!("+49 {number}")}]});
    let leave = json!({"op": "replace", "path": "active", "value": false});
    let operations = (0..3).map(phone).chain([leave]).chain((3..6).map(phone));
    assert_eq!(race(operations.map(|operation| directory.patch(&ann, &operation))).await, [200; 7]);
    let user = directory.get(&ann).await;
    assert_eq!((column(&user["phoneNumbers"], "value").len(), &user["active"]), (6, &json!(false)));

    let new = |number: u32| json!({"userName": format!("user-{number}")});
    assert_eq!(race((0..5).map(|number| directory.send("POST", "/Users", &new(number)))).await, [201; 5]);
    let (users, group) =
        (directory.find("/Users", "id pr").await, directory.find("/Groups", "id pr").await.remove(0));
    let join = |user: &String| json!({"op": "add", "path": "members", "value": members(&[user])});
    let path = format!("/Groups/{group}");
    assert_eq!(race(users.iter().map(|user| directory.patch(&path, &join(user)))).await, [204; 6]);
    assert_eq!(directory.members_of(&group).await, users);
    assert_eq!(race((0..3).map(|_| directory.ask("DELETE", &ann))).await, [204, 404, 404]);
}
