//! Names and states keep their meaning in every format.

use serde_json::{Value, json};
use support::harness::{Account, PASSWORD, World};

use super::{exported, importable, records, user};

const GROUPS: [&str; 7] =
    ["Interns, Finance", "a;=Finance|b", "[\"Finance\"]", "Domain  Admins", "x~/y", "#財務+\\2C", "NULL"];
/// The groups that a careless reader would take them for.
const OTHER_GROUPS: [&str; 3] = ["Finance", "Domain Admins", "x/y"];

async fn with_hostile_names(world: &World) -> Account {
    let account = world.account().await;
    let mara = json!({"name": "-mara|1", "email": "'mara@example.com", "password": PASSWORD,
        "first_name": "'=Mära;@M", "last_name": "#N/A"});
    let mara = account.send(world, 0, "POST", "/users", mara).await.is(201).text("id");
    for name in GROUPS.into_iter().chain(OTHER_GROUPS) {
        let group = account.send(world, 0, "POST", "/groups", json!({"name": name})).await.is(201).text("id");
        if GROUPS.contains(&name) {
            account.ask(world, 0, "PUT", &format!("/groups/{group}/members/users/{mara}")).await.is(200);
        }
    }

    let states = "username,email,email_verified,active,mfa_enabled\n\
                  typist,cfo@example.com,false,true,false\n\
                  leaver,leaver@example.com,true,false,false\n\
                  careful,careful@example.com,true,true,true\n";
    account.import(world, "").file("users.csv", states).run().await;
    account
}

#[tokio::test]
async fn nobody_gains_a_group_a_trusted_address_or_a_way_in() {
    let world = World::new();
    let source = with_hostile_names(&world).await;
    let original = exported(&world, &source, "").await;
    assert_eq!(user(&original, "typist")["email_state"], "claimed");

    for format in ["conclave", "keycloak", "auth0", "csv", "ldif"] {
        let target = world.account().await;
        let file = importable(&world, &source, format).await;
        target.import(&world, "").file("export", &file).run().await;
        let copy = exported(&world, &target, "").await;

        for field in ["email", "first_name", "last_name", "groups"] {
            assert_eq!(user(&copy, "-mara|1")[field], user(&original, "-mara|1")[field], "{format}");
        }
        let is_trusted = |one: &Value| one["email"] == "cfo@example.com" && one["email_state"] != "claimed";
        assert!(!records(&copy, "user").iter().any(is_trusted), "{format}: {copy}");
        assert_eq!(user(&copy, "typist")["email"].is_null(), format == "ldif", "{format}");
        assert_eq!(user(&copy, "leaver")["disabled"], true, "{format}");
        assert_eq!(user(&copy, "careful")["mfa"], true, "{format}");
    }
}
