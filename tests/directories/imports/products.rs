//! The user tables of other products, and users whom an import has brought from them before their headings were known.

use support::harness::{Account, PASSWORD, World};

use super::{HASH, counts};

async fn status(world: &World, account: &Account, login: &str) -> String {
    account.ask(world, 1, "GET", &format!("/users/{login}")).await.is(200).text("status")
}

#[tokio::test]
async fn nobody_signs_in_with_the_mask_of_google_workspace() {
    let world = World::new();
    let account = world.account().await;
    let file = "Email Address [Required],Password [Required],Status [READ ONLY]\n\
                mara@example.com,****,Active\nolu@example.com,****,Suspended\n";

    let import = account.import(&world, "plain_passwords=true").file("users.csv", file).run().await;

    assert_eq!(account.report(&world, &import).await, [""; 0]);
    assert!(!import["notes"].to_string().contains("Unverified"), "{import}");
    assert_eq!(status(&world, &account, "olu@example.com").await, "disabled");
    account.sign_in(&world, 1, "mara@example.com", "****").await.is(401);
}

/// The columns in each case make the first import read what release 0.4.0 read.
#[tokio::test]
async fn an_update_disables_a_leaver_who_was_imported_as_active() {
    let world = World::new();

    for (file, as_before) in [
        (
            "Email Address [Required],Password [Required],Status [READ ONLY]\nolu@example.com,****,Suspended\n",
            "Status [READ ONLY]=ignore",
        ),
        (
            "Block credential,Display name,Object Id,User principal name\n\
             True,Olu Adeyemi,5d0c1f2e-6a1b-4c3d-8e4f-0123456789a2,olu@example.com\n",
            "Block credential=ignore\nObject Id=ignore\nUser principal name=email",
        ),
        (
            "sAMAccountName,userPrincipalName,userAccountControl\nolu,olu@example.com,514\n",
            "userPrincipalName=ignore\nuserAccountControl=ignore",
        ),
        (
            "User,Login,Status [READ ONLY]\nOlu Adeyemi,olu@example.com,SUSPENDED\n",
            "User=ignore\nLogin=username\nStatus [READ ONLY]=ignore",
        ),
    ] {
        let account = world.account().await;
        let before =
            account.import(&world, "").file("users.csv", file).field("columns", as_before).run().await;
        assert_eq!(counts(&before), [1, 0, 0, 0], "{file}");

        let update = account.import(&world, "update=true").file("users.csv", file).run().await;

        assert_eq!(counts(&update), [0, 1, 0, 0], "{file}");
        assert_eq!(account.report(&world, &update).await, [""; 0], "{file}");
        assert_eq!(status(&world, &account, "olu@example.com").await, "disabled", "{file}");
    }
}

#[tokio::test]
async fn a_skipped_row_still_disables_its_user() {
    let world = World::new();
    let account = world.account().await;
    let header = "email,name,groups,status";
    let first =
        format!("{header}\nann@example.com,,,active\nbob@example.com,,,active\ncy@example.com,,,active\n");
    let second = format!(
        "{header}\nann@example.com,,#REF!,suspended\nbob@example.com,Berg, Bob,,suspended\ncy@example.com,,,DEPROVISIONED\n"
    );
    account.import(&world, "").file("users.csv", &first).run().await;

    account.import(&world, "update=true").file("users.csv", &second).run().await;

    for login in ["ann@example.com", "bob@example.com", "cy@example.com"] {
        assert_eq!(status(&world, &account, login).await, "disabled", "{login}");
    }
}

#[tokio::test]
async fn an_update_enables_the_users_of_wordpress_who_were_imported_as_disabled() {
    let world = World::new();
    let account = world.account().await;
    let file = format!("ID,user_login,user_pass,user_email,user_status\n7,mara,{HASH},mara@example.com,0\n");
    account.import(&world, "").file("users.csv", &file).field("columns", "user_status=status").run().await;
    assert_eq!(status(&world, &account, "mara").await, "disabled");

    let update = account.import(&world, "update=true").file("users.csv", &file).run().await;

    assert_eq!(counts(&update), [0, 1, 0, 0]);
    account.sign_in(&world, 1, "mara", PASSWORD).await.is(200);
}

#[tokio::test]
async fn a_login_that_is_an_address_serves_as_both() {
    let world = World::new();
    let account = world.account().await;
    let file = "User,Login,Status\nMara Berg,mara@example.com,ACTIVE\n";

    account.import(&world, "").file("users.csv", file).run().await;

    let mara = account.ask(&world, 1, "GET", "/users/mara@example.com").await.is(200);
    assert_eq!([mara.text("email"), mara.text("last_name")], ["mara@example.com", "Berg"]);
}
