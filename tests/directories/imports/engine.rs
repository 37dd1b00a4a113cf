//! What holds for every format: dry runs, repetitions, conflicts, the report and the limits.

use serde_json::{Value, json};
use support::harness::{Account, Own, PASSWORD, World};

use super::{HASH, counts, names};

fn staff() -> String {
    format!(
        "username,email,groups,roles,password_hash\n\
         ann,ann@example.com,Staff,Release Manager,{HASH}\n\
         bob,bob@example.com,staff;Support,,\n\
         =1+1,,,,\n\
         ann2,ANN@example.com,,,\n\
         taken,other@example.com,,,\n\
         eve,eve@example.com,,,$2x$04$unsupported\n"
    )
}

#[tokio::test]
async fn a_dry_run_foretells_the_import_and_a_second_import_changes_nothing() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "taken", &[]).await;
    let dry = account.import(&world, "dry_run=true").file("staff.csv", staff()).run().await;
    assert_eq!(names(&world, &account, "/users").await, ["", "taken"]);
    assert_eq!(names(&world, &account, "/groups").await, [""; 0]);

    let real = account.import(&world, "").file("staff.csv", staff()).run().await;
    assert_eq!(counts(&real), [3, 0, 0, 3]);
    assert_eq!(
        (&real["new_groups"], &real["new_roles"]),
        (&json!(["Staff", "Support"]), &json!(["Release-Manager"]))
    );
    assert_eq!((&real["without_password"], &real["hashes"]), (&json!(2), &json!({"bcrypt": 1})));
    assert_eq!(real["read"], real["total"]);
    for (name, value) in real.as_object().unwrap() {
        let is_own = ["id", "dry_run", "started_at", "updated_at"].contains(&name.as_str());
        assert!(is_own || dry[name] == *value, "{name}: {dry} {real}");
    }
    let report = [
        "4 name_not_allowed =1+1",
        "5 email_repeated ANN@example.com",
        "6 name_taken other@example.com",
        "7 hash_not_supported eve",
    ];
    assert_eq!(account.report(&world, &real).await, report);
    assert_eq!(account.report(&world, &dry).await, report);
    let path = format!("/imports/{}/report", real["id"].as_str().unwrap());
    let table = account.ask(&world, 0, "GET", &format!("{path}?format=csv")).await.is(200);
    assert!(
        String::from_utf8_lossy(&table.body).contains("\"staff.csv\",\"4\",\"name_not_allowed\",\"'=1+1\"")
    );
    let next = account.ask(&world, 0, "GET", &format!("{path}?limit=3")).await.is(200).text("next");
    assert_eq!(
        account.ask(&world, 1, "GET", &format!("{path}?cursor={next}")).await.is(200).items()[0]["line"],
        7
    );

    account.sign_in(&world, 2, "ann", PASSWORD).await.is(200);
    assert_eq!(names(&world, &account, "/users/bob/groups").await, ["Staff", "Support"]);
    let events = account.ask(&world, 0, "GET", "/audit?limit=200").await.is(200);
    let count = |action: &str| events.items().iter().filter(|event| event["action"] == action).count();
    assert_eq!(
        ["import.dry-run", "import.start", "user.import", "import.finish", "user.create"].map(count),
        [1, 1, 3, 1, 2]
    );

    // Who is deleted here stays deleted.
    account.ask(&world, 0, "DELETE", "/users/bob").await.is(204);
    let again = account.import(&world, "").file("renamed.csv", staff()).run().await;
    assert_eq!(counts(&again), [0, 0, 3, 3]);
    assert!(account.report(&world, &again).await.contains(&"3 deleted_here bob@example.com".to_owned()));
    assert_eq!(account.ask(&world, 2, "GET", "/imports").await.is(200).items()[0]["id"], again["id"]);
}

#[tokio::test]
async fn a_uuid_becomes_the_id_unless_somebody_has_had_it() {
    let world = World::new();
    let account = world.account().await;
    let gone = account.user(&world, "gone", &[]).await.id;
    account.ask(&world, 0, "DELETE", "/users/gone").await.is(204);
    let free = "0b0e7c1c-5f0e-4d55-9a43-1c2d3e4f5a6b";
    let file = format!(
        "id,username,email,password_hash\n{free},ann,ann@example.com,\n{gone},bob,bob@example.com,\n7,cy,cy@example.com,\n"
    );
    let import = account.import(&world, "").file("users.csv", file).run().await;
    assert_eq!(account.report(&world, &import).await, ["3 legacy_id_taken bob@example.com"]);
    assert_eq!(account.ask(&world, 1, "GET", "/users/ann").await.is(200).text("id"), free);
    assert_ne!(account.ask(&world, 1, "GET", "/users/bob").await.is(200).text("id"), gone);

    // Another database counts from 1 too.
    let other = "id,username,email,password_hash\n7,dee,dee@example.com,\n";
    let clash = account.import(&world, "update=true").file("shop.csv", other).run().await;
    assert_eq!(account.report(&world, &clash).await, ["2 id_reused dee@example.com"]);
    let named = account.import(&world, "source=shop").file("shop.csv", other).run().await;
    assert_eq!(
        (counts(&named), account.report(&world, &named).await),
        ([1, 0, 0, 0], vec!["2 legacy_id_taken dee@example.com".to_owned()])
    );
}

#[tokio::test]
async fn a_broken_or_large_file_changes_nothing_and_a_stopped_import_continues() {
    let node = Own::start(1, "max_import_bytes = 200000\n").await;
    let account = Account::open(&node).await;
    let cut = "username,email\nann,ann@example.com\n\"bob,bob@example.com\n";
    let reply = account.import(&node, "").file("cut.csv", cut).start().await.says(400, "invalid_file");
    assert!(reply.text("detail").starts_with("cut.csv, line 3"), "{}", reply.json);
    account.ask(&node, 0, "POST", "/imports").await.says(400, "invalid_file");
    account.ask(&node, 0, "POST", "/imports").body("x".repeat(200_001)).await.says(413, "body_too_large");
    for query in ["format=pdf", "match=name", "only=groups", "dry_run=maybe", "dryrun=true"] {
        account.import(&node, query).file("staff.csv", staff()).start().await.is(400);
    }
    assert!(account.ask(&node, 0, "GET", "/imports").await.is(200).items().is_empty());
    assert_eq!(names(&node, &account, "/users").await, [""]);

    let file = super::slow_file();
    let raw = |query: &str| account.ask(&node, 0, "POST", &format!("/imports?{query}")).body(file.clone());
    let id = raw("plain_passwords=true&file_name=C:%5Cusers.csv").await.is(202).text("id");
    account.ask(&node, 0, "POST", "/imports").body(staff()).await.says(429, "import_running");
    let stopped = account.ask(&node, 0, "POST", &format!("/imports/{id}/stop")).await.is(200).json;
    assert_eq!((&stopped["state"], &stopped["files"]), (&json!("stopped"), &json!(["users.csv"])));
    let [before, ..] = counts(&stopped);
    let rest = account.import(&node, "").file("users.csv", &file).run().await;
    assert_eq!(counts(&rest), [1_000 - before, 0, before, 0]);
}

#[tokio::test]
async fn nobody_gets_a_role_that_only_looks_alike() {
    let world = World::new();
    let account = world.account().await;
    account.import(&world, "").file("a.csv", "email,roles\nann@example.com,Админ;a b\n").run().await;
    let second =
        account.import(&world, "").file("b.csv", "email,roles\nbob@example.com,Гость;a/b\n").run().await;
    assert_eq!(account.report(&world, &second).await, ["2 role_name_repeated a/b"]);
    let ann = names(&world, &account, "/users/ann@example.com/roles").await;
    let bob = names(&world, &account, "/users/bob@example.com/roles").await;
    assert!(ann.len() == 2 && bob.len() == 1 && !ann.contains(&bob[0]), "{ann:?} {bob:?}");
}

#[tokio::test]
async fn the_report_has_the_row_that_a_spreadsheet_shows() {
    let world = World::new();
    let account = world.account().await;
    let file = "email,groups\nann@example.com,\"Staff\nSupport\"\n\nbob.example.com,\n";
    for query in ["dry_run=true", ""] {
        let import = account.import(&world, query).file("staff.csv", file).run().await;
        let path = format!("/imports/{}/report", import["id"].as_str().unwrap());
        let report = account.ask(&world, 1, "GET", &path).await.is(200);
        assert_eq!((&report.items()[0]["line"], &report.items()[0]["row"]), (&json!(5), &json!(4)));
    }
}

#[tokio::test]
async fn a_note_warns_of_a_password_that_many_users_have() {
    let world = World::new();
    let account = world.account().await;
    let file = "email,password\na@example.com,Welcome-1\nb@example.com,Welcome-1\nc@example.com,Welcome-1\nd@example.com,Own-2\n";
    for query in ["plain_passwords=true&dry_run=true", "plain_passwords=true"] {
        let notes = account.import(&world, query).file("staff.csv", file).run().await["notes"].to_string();
        assert!(notes.contains("3 users have the same password") && !notes.contains("Welcome"), "{notes}");
    }
}

#[tokio::test]
async fn a_dry_run_finds_an_identity_that_a_user_of_an_earlier_step_has() {
    let world = World::new();
    let account = world.account().await;
    let provider = json!({"id": "google", "name": "Google", "kind": "google", "client_id": "conclave", "client_secret": "a secret"});
    account.send(&world, 0, "POST", "/identity-providers", provider).await.is(201);

    let user = |number: usize| {
        let identity = json!({"providerId": "google.com", "rawId": (number % 250).to_string()});
        json!({"localId": format!("u{number}"), "email": format!("u{number}@example.com"), "providerUserInfo": [identity]})
    };
    let file = format!("{:#}", json!({"users": (0..=250).map(user).collect::<Value>()}));
    for query in ["dry_run=true", ""] {
        let import = account.import(&world, query).file("users.json", &file).run().await;
        assert_eq!(import["codes"], json!({"identity_left_out": 1}), "{query}");
    }
}
