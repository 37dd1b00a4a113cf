//! The end dates and IDs in lists of staff.

use support::harness::World;

use super::{HASH, NEW_HASH, counts};

#[tokio::test]
async fn a_future_expiry_is_counted_and_becomes_the_end_date() {
    let world = World::new();
    let account = world.account().await;
    let file = "SamAccountName,Enabled,AccountExpirationDate\nida,True,2096-03-31 12:00:00\n";

    let dry_run = account.import(&world, "dry_run=true").file("ad.csv", file).run().await;
    assert!(dry_run.to_string().contains("Users with an end date: 1."), "{dry_run}");

    account.import(&world, "").file("ad.csv", file).run().await;
    let ida = account.ask(&world, 1, "GET", "/users/ida").await.is(200);
    assert_eq!(ida.json["expires_at"], "2096-03-31T12:00:00.000Z");
}

#[tokio::test]
async fn the_id_decides_in_a_named_source_and_earlier_users_are_recognized() {
    let world = World::new();
    let account = world.account().await;

    for (file, expected) in [
        ("id,email,status\n7,ada@example.com,active\n", [1, 0, 0, 0]),
        ("id,email,status\n7,byron@example.com,disabled\n", [0, 1, 0, 1]),
        // As an earlier release has read it.
        ("username,email\nolu,olu@example.com\n", [1, 0, 0, 0]),
        ("id,username,email\n8,olu,adeyemi@example.com\n", [0, 1, 0, 0]),
    ] {
        let import = account.import(&world, "source=hr&update=true").file("hr.csv", file).run().await;
        assert_eq!(counts(&import), expected, "{file}");
    }
    let ada = account.ask(&world, 1, "GET", "/users/ada@example.com").await.is(200);
    assert_eq!(ada.text("status"), "disabled");
}

#[tokio::test]
async fn row_numbers_give_nobody_the_user_of_another() {
    let world = World::new();

    for (first, second, expected) in [
        ("1,ada\n2,olu", "1,new", [1, 0, 0, 0]),
        ("1,ada\n2,olu", "1,new\n2,ada\n3,olu", [1, 0, 2, 0]),
        // A part of a longer list.
        ("11,ada\n12,olu", "11,new\n12,ada\n13,olu", [1, 0, 2, 0]),
        ("11,ada", "11,new\n12,ada", [1, 0, 1, 0]),
    ] {
        let account = world.account().await;
        let upload = |rows: &str| {
            account.import(&world, "source=hr&update=true").file("hr.csv", format!("ID,username\n{rows}\n"))
        };
        upload(first).run().await;
        let ada = account.ask(&world, 1, "GET", "/users/ada").await.is(200).text("id");

        let import = upload(second).run().await;
        assert_eq!(counts(&import), expected, "{second}");
        assert!(import.to_string().contains("may only number the rows"), "{import}");
        assert_eq!(account.ask(&world, 1, "GET", "/users/ada").await.is(200).text("id"), ada);
    }
}

#[tokio::test]
async fn a_second_row_with_another_number_disables_the_leaver() {
    let world = World::new();
    let account = world.account().await;
    let file = "ID,username,status\n11,ada,active\n12,ada,disabled\n";

    account.import(&world, "source=hr").file("hr.csv", file).run().await;
    assert_eq!(account.ask(&world, 1, "GET", "/users/ada").await.is(200).text("status"), "disabled");
}

#[tokio::test]
async fn only_an_assigned_id_renames_a_user() {
    let world = World::new();

    for row in ["R-11,olu,olu@example.com,", "R-11,olu,shop@example.com,"] {
        let account = world.account().await;
        let upload = |row: &str| {
            account
                .import(&world, "source=hr&update=true")
                .file("hr.csv", format!("ID,username,email,groups\n{row}\n"))
        };
        upload("R-11,ada,shop@example.com,Sales").run().await;
        let ada = account.ask(&world, 1, "GET", "/users/ada").await.is(200).text("id");

        let import = upload(row).run().await;
        assert_eq!(counts(&import), [0, 0, 0, 1], "{row}");
        assert!(account.report(&world, &import).await[0].starts_with("2 id_reused"));

        upload(row).field("columns", "ID=id").run().await;
        assert_eq!(account.ask(&world, 1, "GET", "/users/olu").await.is(200).text("id"), ada);
    }
}

#[tokio::test]
async fn a_row_number_beside_a_password_needs_a_common_login() {
    let world = World::new();

    for (first_hash, email, hash, is_renamed) in [
        (HASH, "olu@example.com", NEW_HASH, false),
        ("", "olu@example.com", "", false),
        (HASH, "olu@example.com", HASH, false),
        (HASH, "ada@example.com", NEW_HASH, true),
    ] {
        let account = world.account().await;
        let upload = |row: &str| {
            account
                .import(&world, "source=hr&update=true")
                .file("hr.csv", format!("ID,username,email,password_hash\n{row}\n"))
        };
        upload(&format!("1,ada,ada@example.com,{first_hash}")).run().await;
        let ada = account.ask(&world, 1, "GET", "/users/ada").await.is(200).text("id");

        let row = format!("1,olu,{email},{hash}");
        let import = upload(&row).run().await;
        if !is_renamed {
            assert_eq!(counts(&import), [0, 0, 0, 1], "{row}");
            assert!(account.report(&world, &import).await[0].starts_with("2 id_reused"));
            upload(&row).field("columns", "ID=id").run().await;
        }
        assert_eq!(account.ask(&world, 1, "GET", "/users/olu").await.is(200).text("id"), ada);
    }
}
