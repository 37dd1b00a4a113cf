//! Rejected requests: each gets an error in the form of the standard, and changes nothing.

use conclave::api::scim;
use serde_json::json;
use support::harness::{Account, Own, eventually};
use support::scim::{Directory, MEDIA_TYPE, column, members};

use super::{NOBODY, fails, provisioned};

#[tokio::test]
async fn only_the_key_of_a_directory_is_accepted_and_only_here() {
    let (world, account, directory) = provisioned().await;
    let service = account.service(&world, "robot", &[]).await;
    let own = directory.key.split_once('.').unwrap().1;
    let of_service = format!("{}.{}", account.id, service.key.unwrap().1);
    for (node, route) in scim::routes().iter().enumerate() {
        let ask = || world.ask(node, route.method, route.pattern.replace("{id}", NOBODY));
        assert!(fails(ask().await, 401, "").header("www-authenticate").is_some());
        fails(ask().by(&account.token).await, 401, "");
    }
    for token in [of_service.as_str(), own, &format!("100000000009.{own}"), "."] {
        fails(world.get(0, "/scim/v2/Users").by(token).await, 401, "");
    }
    for key in [own, directory.key.as_str()] {
        world.get(0, account.at("/users")).by(key).await.is(401);
        world.post(0, account.at("/service-accounts/sign-in")).json(&json!({"api_key": key})).await.is(401);
    }

    let keys = format!("/directories/{}/keys", directory.id);
    let key = column(&account.ask(&world, 0, "GET", &keys).await.is(200).json["items"], "id").remove(0);
    directory.get("/Users").await;
    account.ask(&world, 0, "DELETE", &format!("{keys}/{key}")).await.is(204);
    for _ in 0..3 {
        fails(directory.ask("GET", "/Users").await, 401, "");
    }
}

/// All tenants of Entra ID share its IP addresses.
#[tokio::test]
async fn wrong_keys_are_limited_and_never_shut_out_a_right_one() {
    let cluster = Own::start(1, "rate_limit_service = '2/hour'\nrate_limit_native = '5/hour'\n").await;
    let account = Account::open(&cluster).await;
    let directory = Directory::create(&cluster, &account, json!({"name": "entra"})).await;
    for status in [401, 401, 429] {
        let wrong = cluster.get(0, "/scim/v2/Users").by(&format!("{}.wrong", account.id)).await;
        assert_eq!(fails(wrong, status, "").header("retry-after").is_some(), status == 429);
        for _ in 0..3 {
            directory.get("/Users").await;
        }
    }
}

#[tokio::test]
async fn discovery_describes_what_is_supported() {
    let (_, _, directory) = provisioned().await;
    let features = directory.get("/ServiceProviderConfig").await;
    for (name, is_supported) in [("patch", true), ("etag", true), ("bulk", false), ("changePassword", false)]
    {
        assert_eq!(features[name]["supported"], is_supported, "{name}");
    }
    for (endpoint, count) in [("/ResourceTypes", 2), ("/Schemas", 3)] {
        let all = directory.get(endpoint).await;
        assert_eq!(all["totalResults"], count);
        for one in all["Resources"].as_array().unwrap() {
            assert_eq!(&directory.get(&format!("{endpoint}/{}", one["id"].as_str().unwrap())).await, one);
        }
    }
    for (method, path, status) in [
        ("POST", "/Schemas", 405),
        ("PUT", "/ServiceProviderConfig", 405),
        ("DELETE", "/ResourceTypes", 405),
        ("GET", "/Schemas?filter=id+pr", 403),
        ("GET", "/Schemas/urn:other", 404),
        ("GET", "/Roles", 404),
        ("GET", "/Users/mara", 404),
        ("POST", "/Bulk", 501),
        ("GET", "/Me", 501),
    ] {
        fails(directory.ask(method, path).await, status, "");
    }
}

#[tokio::test]
async fn a_rejected_request_changes_nothing() {
    let (world, account, directory) = provisioned().await;
    let ann = directory.user(&json!({"userName": "ann", "emails": [{"value": "ann@example.com"}]})).await;
    let bob = directory.user(&json!({"userName": "bob#1"})).await;
    let (user, group) =
        (format!("/Users/{bob}"), format!("/Groups/{}", directory.group("Sales", &[&bob]).await));
    directory.group("Support", &[]).await;
    let before = (directory.get("/Users").await, directory.get("/Groups").await);

    for (path, body, status, scim_type) in [
        ("/Users", json!({"userName": "ANN"}), 409, "uniqueness"),
        ("/Users", json!({"userName": "BOB#1"}), 409, "uniqueness"),
        ("/Users", json!({"userName": "cyd", "emails": [{"value": "Ann@example.com"}]}), 409, "uniqueness"),
        ("/Users", json!({"userName": "cyd", "emails": [{"value": "no address"}]}), 400, "invalidValue"),
        ("/Users", json!({"userName": "c\u{0}"}), 400, "invalidValue"),
        ("/Users", json!({"userName": "c".repeat(513)}), 400, "invalidValue"),
        ("/Users", json!({"userName": "cyd", "title": "x".repeat(9_000)}), 400, "invalidValue"),
        ("/Users", json!({"userName": "cyd", "name": {"givenName": "x".repeat(999)}}), 400, "invalidValue"),
        ("/Users", json!({"title": "CFO"}), 400, "invalidValue"),
        ("/Users", json!([]), 400, "invalidSyntax"),
        ("/Groups", json!({"displayName": "sales"}), 409, "uniqueness"),
        ("/Groups", json!({"displayName": "New", "members": members(&[&ann, "bob"])}), 400, "invalidValue"),
        ("/Groups", json!({"displayName": "New", "members": members(&vec![ann.as_str(); 10_001])}), 413, ""),
        ("/Users", json!({"userName": "cyd", "unknown": "x".repeat(1 << 20)}), 413, ""),
    ] {
        fails(directory.send("POST", path, &body).await, status, scim_type);
    }
    fails(directory.ask("POST", "/Users").body("{").await, 400, "invalidSyntax");
    fails(directory.ask("POST", "/Users").header("content-type", "text/plain").body("{}").await, 415, "");

    let first = json!({"op": "replace", "path": "externalId", "value": "changed"});
    for (path, second, status, scim_type) in [
        (&user, json!({"op": "replace", "path": "userName", "value": "Ann"}), 409, "uniqueness"),
        (&user, json!({"op": "remove", "path": "userName"}), 400, "mutability"),
        (&user, json!({"op": "add", "path": "groups", "value": []}), 400, "mutability"),
        (&user, json!({"op": "replace", "path": "active", "value": "maybe"}), 400, "invalidValue"),
        (&user, json!({"op": "replace", "path": "emails[", "value": "x"}), 400, "invalidPath"),
        (&user, json!({"op": "replace", "path": "emails[type]", "value": "x"}), 400, "invalidFilter"),
        (&user, json!({"op": "remove"}), 400, "noTarget"),
        (&user, json!({"op": "move", "path": "title"}), 400, "invalidSyntax"),
        (&group, json!({"op": "replace", "value": {"id": NOBODY}}), 400, "mutability"),
        (
            &group,
            json!({"op": "replace", "value": {"displayName": "support", "members": members(&[&ann, &bob])}}),
            409,
            "uniqueness",
        ),
        (
            &group,
            json!({"op": "replace", "path": "members", "value": members(&["ann"])}),
            400,
            "invalidValue",
        ),
    ] {
        fails(directory.patch(path, &json!([first, second])).await, status, scim_type);
    }
    assert_eq!((directory.get("/Users").await, directory.get("/Groups").await), before);

    eventually("administrators see that requests fail", async || {
        let shown = account.ask(&world, 0, "GET", "/directories/entra").await.is(200).json;
        (shown["last_request_at"].is_string() && shown["last_error"].is_string()).then_some(())
    })
    .await;
}

#[tokio::test]
async fn only_a_directory_may_send_a_large_body() {
    let (world, _, directory) = provisioned().await;
    let ann = directory.user(&json!({"userName": "ann"})).await;
    let group = directory.group("Sales", &[&ann]).await;
    let mut ids: Vec<String> = (1..10_000).map(|number| uuid::Uuid::from_u128(number).to_string()).collect();
    ids.push(ann);
    let ids: Vec<&str> = ids.iter().map(String::as_str).collect();
    let body = json!({"Operations": [{"op": "remove", "path": "members", "value": members(&ids)}]});
    let path = format!("/Groups/{group}");
    let stranger = world.patch(0, format!("/scim/v2{path}")).by("wrong").header("content-type", MEDIA_TYPE);
    fails(stranger.body(body.to_string()).await, 413, "");
    directory.ask("PATCH", &path).json(&body).await.is(204);
    assert_eq!(directory.members_of(&group).await, [""; 0]);
}

#[tokio::test]
async fn filters_of_one_request_examine_a_limited_number_of_rows() {
    let (_, _, directory) = provisioned().await;
    let mut users = Vec::new();
    for number in 0..20 {
        users.push(directory.user(&json!({"userName": format!("user-{number}")})).await);
    }
    let group = directory.group("Sales", &users.iter().map(String::as_str).collect::<Vec<_>>()).await;
    let reads_all = json!({"op": "remove", "path": "members[value sw \"x\"]"});
    fails(directory.patch(&format!("/Groups/{group}"), &json!(vec![reads_all; 5_001])).await, 400, "tooMany");
}
