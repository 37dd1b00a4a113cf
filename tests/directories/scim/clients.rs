//! The requests that Entra ID and Okta send, also those that the standard does not allow.

use serde_json::{Value, json};
use support::harness::{NEW_PASSWORD, OPENID_BASE, PASSWORD};
use support::scim::{Directory, MEDIA_TYPE, column, members, sorted};

use super::{ENTERPRISE, NOBODY, fails, provisioned};

#[tokio::test]
async fn entra_provisions_a_user() {
    let (world, account, entra) = provisioned().await;
    // "Test Connection".
    assert_eq!(entra.find("/Users", &format!("userName eq \"{NOBODY}\"")).await, [""; 0]);
    let new = json!({
        "userName": "Mara.Kim@example.com", "externalId": "mara", "active": true, "roles": [],
        "meta": {"resourceType": "User"}, "name": {"formatted": "Mara Kim", "givenName": "Mara", "familyName": "Kim"},
        "addresses": [{"type": "work", "country": "DE"}], ENTERPRISE: {"department": "Sales"},
    });
    let made = entra.send("POST", "/Users?aadOptscim062020", &new).await.is(201);
    let (id, path) = (made.text("id"), format!("/Users/{}", made.text("id")));
    assert_eq!(made.header("content-type"), Some(MEDIA_TYPE));
    assert_eq!(made.header("location"), made.json["meta"]["location"].as_str());
    assert_eq!(made.json["meta"]["location"], format!("{OPENID_BASE}/scim/v2{path}"));
    assert_eq!((&made.json["userName"], &made.json["name"]), (&new["userName"], &new["name"]));
    assert_eq!((&made.json[ENTERPRISE], &made.json["addresses"]), (&new[ENTERPRISE], &Value::Null));

    let change = async |operation: Value| entra.patch(&path, &operation).await.is(200).json;
    let work = r#"emails[type eq "work"].value"#;
    for address in ["m@example.com", "n@example.com"] {
        let user = change(json!({"op": "Replace", "path": work, "value": address})).await;
        assert_eq!(user["emails"], json!([{"type": "work", "value": address}]));
        assert_eq!(entra.find("/Users", &format!("{work} eq \"{address}\"")).await, [id.as_str()]);
    }
    let number = format!("{ENTERPRISE}:employeeNumber");
    let keys = json!({"displayName": "B", "name.givenName": "K", number: "7"});
    let user = change(json!({"op": "replace", "value": keys})).await;
    assert_eq!((&user["displayName"], &user["name"]["givenName"]), (&json!("B"), &json!("K")));
    assert_eq!(user[ENTERPRISE], json!({"department": "Sales", "employeeNumber": "7"}));
    for manager in [json!([{"$ref": null, "value": "first"}]), json!(NOBODY)] {
        change(json!({"op": "Add", "path": "manager", "value": manager})).await;
    }
    assert_eq!(
        entra.find("/Users", &format!("id eq \"{id}\" and manager eq \"{NOBODY}\"")).await,
        [id.as_str()]
    );
    change(json!({"op": "Add", "path": r#"addresses[type eq "work"].country"#, "value": "FR"})).await;

    let native =
        async |below: &str| account.ask(&world, 0, "GET", &format!("/users/{id}{below}")).await.is(200).json;
    let user = native("").await;
    assert_eq!((&user["email"], &user["first_name"]), (&json!("n@example.com"), &json!("K")));
    assert_eq!(user["managed_by"], entra.id.as_str());
    let attributes = native("/attributes").await;
    assert_eq!((&attributes["department"], &attributes["manager"]), (&json!("Sales"), &json!(NOBODY)));

    for (text, is_active) in [("False", false), ("True", true)] {
        assert_eq!(
            change(json!({"op": "Replace", "path": "active", "value": text})).await["active"],
            is_active
        );
        assert_eq!(entra.find("/Users", &format!("active eq {is_active}")).await, [id.as_str()]);
    }
    entra.ask("DELETE", &path).await.is(204);
    fails(entra.ask("GET", &path).await, 404, "");
    fails(entra.ask("DELETE", &path).await, 404, "");
    assert_ne!(entra.user(&new).await, id, "its names are free again");

    // The name of a guest is no login name.
    let guest = "ann_example.org#EXT#@fernway.onmicrosoft.com";
    for (name, emails) in [(guest, json!([{"value": "ann@example.org"}])), ("bob#EXT#", json!([]))] {
        let id = entra.user(&json!({"userName": name, "emails": emails})).await;
        assert_eq!(entra.find("/Users", &format!("userName eq \"{name}\"")).await, [id]);
    }
}

#[tokio::test]
async fn members_are_added_and_removed_one_by_one() {
    let (_, _, directory) = provisioned().await;
    let mut users = Vec::new();
    for name in ["ann", "bob", "cyd"] {
        users.push(directory.user(&json!({"userName": name})).await);
    }
    let (ann, bob, cyd) = (users[0].as_str(), users[1].as_str(), users[2].as_str());
    let group = directory.group("Sales", &[ann]).await;
    let path = format!("/Groups/{group}");
    let all = json!({"op": "Add", "path": "members", "value": members(&[ann, bob, cyd, cyd])});
    let listed = json!({"op": "Remove", "path": "members", "value": [{"$ref": null, "value": ann}]});
    let filtered = json!({"op": "remove", "path": format!("members[value eq \"{bob}\"]")});
    let by_okta = json!({"op": "replace", "value": {"id": group, "displayName": "g", "members": []}});
    for (operation, left) in [
        (&all, &[ann, bob, cyd][..]),
        (&all, &[ann, bob, cyd]),
        (&listed, &[bob, cyd]),
        (&listed, &[bob, cyd]),
        (&json!({"op": "Remove", "path": "members", "value": []}), &[bob, cyd]),
        (&filtered, &[cyd]),
        (&filtered, &[cyd]),
        (&json!({"op": "Remove", "path": "members"}), &[]),
        (&json!([all, listed]), &[bob, cyd]),
        (&json!({"op": "remove", "path": format!("members[value ne \"{bob}\"]")}), &[bob]),
        (&json!({"op": "replace", "path": "members", "value": members(&[ann])}), &[ann]),
        (&by_okta, &[]),
        (&json!([filtered, all]), &[ann, bob, cyd]),
    ] {
        assert!(directory.patch(&path, operation).await.is(204).body.is_empty());
        assert_eq!(directory.members_of(&group).await, sorted(left), "{operation}");
        let found = directory.find("/Groups", &format!("id eq \"{group}\" and members eq \"{ann}\"")).await;
        assert_eq!(found.len(), usize::from(left.contains(&ann)), "{operation}");
    }
    let named = directory.patch(&format!("{path}?attributes=displayName"), &all).await.is(200).json;
    assert_eq!((&named["displayName"], &named["members"]), (&json!("g"), &Value::Null));
    assert_eq!(column(&directory.get(&format!("/Users/{ann}")).await["groups"], "display"), ["g"]);

    let whole = json!({"displayName": "Support", "externalId": "S", "members": members(&[bob, cyd])});
    let replaced = directory.send("PUT", &path, &whole).await.is(200).json;
    assert_eq!(
        (&replaced["externalId"], column(&replaced["members"], "value")),
        (&json!("S"), sorted(&[bob, cyd]))
    );
    directory.ask("DELETE", &format!("/Users/{bob}")).await.is(204);
    assert_eq!(directory.members_of(&group).await, [cyd]);
    directory.ask("DELETE", &path).await.is(204);
    fails(directory.ask("GET", &path).await, 404, "");
}

#[tokio::test]
async fn okta_replaces_whole_users_and_sets_passwords_only_if_it_may() {
    let (world, account, ignored) = provisioned().await;
    let settings = json!({"name": "okta", "passwords": true, "trusted_domains": ["example.com"]});
    let okta = Directory::create(&world, &account, settings).await;
    let sign_in =
        async |login: &str, password: &str| account.sign_in(&world, 2, login, password).await.status;
    ignored.user(&json!({"userName": "ann", "password": PASSWORD})).await;
    ignored.user(&json!({"userName": "bob", "password": "1"})).await;
    assert_eq!(sign_in("ann", PASSWORD).await, 401);
    let weak = okta.send("POST", "/Users", &json!({"userName": "cyd", "password": "q7x"})).await;
    assert!(!fails(weak, 400, "invalidValue").text("detail").contains("q7x"));

    let new = json!({
        "userName": "mara", "password": PASSWORD, "title": "CFO", "locale": "en-US", "externalId": "00u1", "groups": [],
        "name": {"givenName": "Mara", "familyName": "Kim"},
        "emails": [{"value": "m@example.org", "type": "home"}, {"value": "m@example.com", "type": "work", "primary": true}],
    });
    let id = okta.user(&new).await;
    let path = format!("/Users/{id}");
    let mut user = okta.get(&path).await;
    assert_eq!((&user["emails"], &user["password"]), (&new["emails"], &Value::Null));
    assert_eq!(okta.send("PUT", &path, &user).await.is(200).json, user, "not even the version changes");

    user["name"] = json!({"givenName": "Marah"});
    user.as_object_mut().unwrap().retain(|name, _| name != "title" && name != "externalId");
    let mut replaced = okta.send("PUT", &path, &user).await.is(200).json;
    replaced["meta"] = user["meta"].clone();
    assert_eq!(replaced, user);
    assert_eq!(sign_in("m@example.com", PASSWORD).await, 200);

    okta.patch(&path, &json!({"op": "replace", "value": {"password": NEW_PASSWORD}})).await.is(200);
    assert_eq!((sign_in("mara", PASSWORD).await, sign_in("mara", NEW_PASSWORD).await), (401, 200));
    assert_eq!(okta.set_active(&id, false).await.is(200).json["active"], false);
    assert_eq!(sign_in("mara", NEW_PASSWORD).await, 401);
    okta.patch(&path, &json!({"op": "remove", "path": "active"})).await.is(200);
    assert_eq!(sign_in("mara", NEW_PASSWORD).await, 200);
}

#[tokio::test]
async fn entra_disables_a_leaver_whose_address_it_makes_too_long() {
    let (_world, _, entra) = provisioned().await;
    let email = format!("{}@example.com", "k".repeat(33));
    let user = entra.user(&json!({"userName": email, "emails": [{"type": "work", "value": email}]})).await;
    let (path, deleted) = (format!("/Users/{user}"), format!("{}{email}", "0".repeat(32)));
    let rename = json!({"op": "Replace", "path": r#"emails[type eq "work"].value"#, "value": deleted});
    fails(entra.patch(&path, &rename).await, 400, "invalidValue");
    let operations = json!([
        rename,
        {"op": "Replace", "path": "userName", "value": deleted},
        {"op": "Replace", "path": "active", "value": "False"},
    ]);
    let leaver = entra.patch(&path, &operations).await.is(200).json;
    assert_eq!((&leaver["active"], &leaver["emails"][0]["value"]), (&json!(false), &json!(email)));
}
