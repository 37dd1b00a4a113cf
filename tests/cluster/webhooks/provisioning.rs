//! The changes of a directory have the usual events, so subscribers need not know SCIM.

use serde_json::json;
use support::harness::{Account, Own, eventually};
use support::scim::Directory;

use super::receiver::Receiver;
use super::{ALLOWED, webhook};

#[tokio::test]
async fn scim_requests_reach_webhooks_as_the_usual_events() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let directory = Directory::create(&cluster, &account, json!({"name": "entra"})).await;
    let receiver = Receiver::open(&[]).await;
    webhook(&cluster, &account, &receiver, &["user.*", "group.*"]).await;

    let user = directory.user(&json!({"userName": "ann"})).await;
    let (path, group) =
        (format!("/Users/{user}"), format!("/Groups/{}", directory.group("Sales", &[&user]).await));
    // The second request of each pair changes nothing, and has no event.
    for _ in 0..2 {
        directory.patch(&path, &json!({"op": "add", "value": {"name.givenName": "Ann"}})).await.is(200);
        directory.patch(&group, &json!({"op": "remove", "path": "members"})).await.is(204);
        directory.set_active(&user, false).await.is(200);
    }
    directory.ask("DELETE", &group).await.is(204);
    directory.ask("DELETE", &path).await.is(204);

    let got = eventually("the last event", async || {
        Some(receiver.got()).filter(|got| got.iter().any(|event| event.body["type"] == "user.delete"))
    })
    .await;
    let types: Vec<&str> = got.iter().map(|event| event.body["type"].as_str().unwrap()).collect();
    let expected = "user.create group.create group.add-member user.update group.remove-member user.disable group.delete user.delete";
    assert_eq!(types.join(" "), expected);
    assert_eq!(got[0].body["data"]["target"], format!("user/{user}"));
}
