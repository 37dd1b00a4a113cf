//! An update ends access whatever else is wrong, and changes nothing that the file does not state.

use std::fmt::Write as _;

use serde_json::json;
use support::harness::{Account, World};

use super::{HASH, counts, names};

const HEADER: &str = "id,username,email,groups,status,password_hash";

async fn status_of(world: &World, account: &Account, login: &str) -> String {
    account.ask(world, 1, "GET", &format!("/users/{login}")).await.is(200).text("status")
}

/// The usernames, in order. The root user has none.
async fn list_active(world: &World, account: &Account) -> Vec<String> {
    let users = account.ask(world, 1, "GET", "/users").await.is(200);
    let active = users.items().iter().filter(|user| user["status"] == "active");

    let mut names: Vec<_> = active.filter_map(|user| user["name"].as_str()).map(str::to_owned).collect();
    names.sort();
    names
}

#[tokio::test]
async fn a_row_disables_its_user_whatever_else_in_it_is_wrong() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "taken", &[]).await;

    let many_groups = (0..900).map(|number| format!("{number:0>190}")).collect::<Vec<_>>().join(";");
    let rows = [
        format!(",not-an-address,,suspended,{HASH}"),
        format!("u2,{},,suspended,{HASH}", account.email),
        format!("not a name,,,suspended,{HASH}"),
        format!("taken,u4@example.com,,suspended,{HASH}"),
        format!(",u0@example.com,,suspended,{HASH}"),
        "u6,u6@example.com,,suspended,$2x$04$unsupported".to_owned(),
        format!("u7,u7@example.com,{},suspended,{HASH}", "g".repeat(201)),
        format!("u8,u8@example.com,,deprovisioned,{HASH}"),
        format!(",,,suspended,{HASH}"),
        "u10,u10@example.com,,suspended,#N/A".to_owned(),
        format!("u11,u11@example.com,{many_groups},suspended,{HASH}"),
    ];
    let stayer = format!("{HEADER}\n0,u0,u0@example.com,Staff,active,{HASH}\n");
    let (mut first, mut second) = (stayer.clone(), stayer);
    for (row, id) in rows.iter().zip(1..) {
        writeln!(first, "{id},u{id},u{id}@example.com,Staff,active,{HASH}").unwrap();
        writeln!(second, "{id},{row}").unwrap();
    }
    account.import(&world, "").file("users.csv", &first).run().await;

    let plain = account.import(&world, "dry_run=true").file("users.csv", &second).run().await;
    assert_eq!(
        (&plain["codes"]["active_here"], &plain["disabled"]),
        (&json!(rows.len()), &json!(0)),
        "{plain}"
    );

    let dry = account.import(&world, "update=true&dry_run=true").file("users.csv", &second).run().await;
    let real = account.import(&world, "update=true").file("users.csv", &second).run().await;
    assert_eq!((&dry["disabled"], &real["disabled"]), (&json!(rows.len()), &json!(rows.len())), "{real}");
    assert_eq!((counts(&dry), &dry["codes"]), (counts(&real), &real["codes"]));
    assert_eq!(real["read"], real["total"]);

    assert_eq!(list_active(&world, &account).await, ["taken", "u0"]);
    // The last row is too large to be read.
    assert_eq!(names(&world, &account, "/users?group=Staff").await, ["u0", "u11"]);
}

#[tokio::test]
async fn of_two_rows_about_one_user_the_one_that_disables_decides() {
    let world = World::new();
    let account = world.account().await;
    let first = "username,email\nann,ann@example.com\nbob,bob@example.com\ncy,cy@example.com\n";
    account.import(&world, "").file("users.csv", first).run().await;

    let second = "username,email,status\n\
                  ann,ann@example.com,active\n\
                  ann,ann@example.com,suspended\n\
                  bob,bob@example.com,deleted\n\
                  bob,bob@example.com,active\n\
                  cy,cy@example.com,active\n\
                  cy-admin,cy@example.com,suspended\n";
    for disabled in [2, 0] {
        let import = account.import(&world, "update=true").file("users.csv", second).run().await;
        assert_eq!((&import["disabled"], &import["codes"]["status_repeated"]), (&json!(disabled), &json!(2)));
        assert_eq!(list_active(&world, &account).await, ["cy"]);
    }
}

#[tokio::test]
async fn an_update_keeps_what_the_file_has_no_column_for() {
    let world = World::new();
    let account = world.account().await;
    let header = "email,first_name,last_name,groups,roles,status";
    let full = format!("{header}\nann@example.com,Ann,Berg,Staff,editor,suspended\n");
    assert_eq!(account.import(&world, "").file("users.csv", full).run().await["disabled"], 1);

    let narrow = "email,language\nann@example.com,en\n";
    let import = account.import(&world, "update=true").file("users.csv", narrow).run().await;
    assert_eq!(counts(&import), [0, 0, 1, 0]);
    assert!(import["notes"].to_string().contains("groups, last name, roles, status"), "{import}");
    assert_eq!(status_of(&world, &account, "ann@example.com").await, "disabled");

    let empty = format!("{header}\nann@example.com,,,,,active\n");
    account.import(&world, "update=true").file("users.csv", empty).run().await;
    let ann = account.ask(&world, 1, "GET", "/users/ann@example.com").await.is(200).json;
    assert_eq!((&ann["status"], &ann["first_name"]), (&json!("active"), &json!(null)));
    assert_eq!(names(&world, &account, "/users/ann@example.com/groups").await, [""; 0]);
}

#[tokio::test]
async fn an_update_keeps_attributes_that_it_cannot_read() {
    let world = World::new();
    let account = world.account().await;
    let profile = |metadata| {
        json!({"user_id": "auth0|1", "email": "ann@example.com", "app_metadata": metadata}).to_string()
    };
    account.import(&world, "").file("users.json", profile(json!({"tier": 1}))).run().await;

    for (metadata, updated) in
        [(json!({"tier": "1".repeat(9_000)}), 0), (json!("{broken"), 0), (json!({}), 1)]
    {
        let import = account.import(&world, "update=true").file("users.json", profile(metadata)).run().await;
        assert_eq!(import["updated"], updated, "{import}");
    }
}

#[tokio::test]
async fn a_leaver_is_recognized_after_losing_the_email_address() {
    let world = World::new();
    let account = world.account().await;
    let update =
        async |file: String| account.import(&world, "update=true").file("users.csv", file).run().await;

    let entra = |rest: &str| format!("userPrincipalName,mail,accountEnabled\nmb@corp.example.com,{rest}\n");
    update(entra("mara@example.com,True")).await;
    let result = update(entra(",False")).await;
    assert_eq!([&result["created"], &result["disabled"]], [0, 1], "{result}");
    assert_eq!(status_of(&world, &account, "mara@example.com").await, "disabled");

    let with_id = |rest: &str| format!("id,email,status\n5d0c1f2e-6a1b-4c3d-8e4f-0123456789a1,{rest}\n");
    update("email\njo@example.com\n".to_owned()).await;
    update(with_id("jo@example.com,active")).await;
    let result = update(with_id("left-jo@example.com,suspended")).await;
    assert_eq!([&result["created"], &result["disabled"]], [0, 1], "{result}");
}
