//! Imports that meet existing users: `update` and `match`.

use serde_json::json;
use support::harness::{NEW_PASSWORD, PASSWORD, World};

use super::{HASH, NEW_HASH, counts, names};

const HEADER: &str = "id,username,email,first_name,groups,roles,active,password_hash";

#[tokio::test]
async fn an_update_writes_what_the_source_has_changed_and_keeps_what_was_changed_here() {
    let world = World::new();
    let account = world.account().await;
    let first = format!(
        "{HEADER}\n\
         a,ann,ann@example.com,Ann,Staff,editor,yes,{HASH}\n\
         b,bob,bob@example.com,Bob,Staff,,yes,{HASH}\n\
         c,cy,cy@example.com,Cy,,,no,{HASH}\n\
         d,dee,dee@example.com,Dee,,,no,{HASH}\n\
         e,eve,eve@example.com,Eve,,,yes,{HASH}\n"
    );
    account.import(&world, "").file("users.csv", &first).run().await;
    // The first sign-in replaces the hash, which is no change of the password.
    let (ann, eve) = (account.member(&world, "ann").await, account.member(&world, "eve").await);
    let own = "a password that was set here";
    account.send(&world, 0, "PUT", "/users/bob/password", json!({"new_password": own})).await.is(204);
    account.send(&world, 0, "PATCH", "/users/bob", json!({"first_name": "Robert"})).await.is(200);
    for verb in ["enable", "disable"] {
        account.ask(&world, 0, "POST", &format!("/users/dee/{verb}")).await.is(200);
    }

    let second = format!(
        "{HEADER}\n\
         a,ann,ann@example.org,Anna,Support,,yes,{NEW_HASH}\n\
         b,bob,bob@example.com,Bob,Staff,,yes,{NEW_HASH}\n\
         c,cy,cy@example.com,Cy,,,yes,{HASH}\n\
         d,dee,dee@example.com,Dee,,,yes,{HASH}\n\
         e,eve,eve@example.com,Eve,,,no,{HASH}\n"
    );
    let plain = account.import(&world, "").file("users.csv", &second).run().await;
    assert_eq!(counts(&plain), [0, 0, 5, 0]);
    let update = account.import(&world, "update=true").file("users.csv", &second).run().await;
    assert_eq!(counts(&update), [0, 3, 2, 0]);
    assert_eq!(
        account.report(&world, &update).await,
        ["3 password_changed_here bob@example.com", "5 disabled_here dee@example.com"]
    );

    for member in [ann, eve] {
        world.get(2, account.at("/users/me")).by(&member.token).await.is(401);
    }
    for (login, password, status) in [
        ("ann@example.org", NEW_PASSWORD, 200),
        ("bob", own, 200),
        ("cy", PASSWORD, 200),
        ("dee", PASSWORD, 401),
    ] {
        account.sign_in(&world, 1, login, password).await.is(status);
    }
    for (user, first_name) in [("ann", "Anna"), ("bob", "Robert")] {
        assert_eq!(
            account.ask(&world, 2, "GET", &format!("/users/{user}")).await.text("first_name"),
            first_name
        );
    }
    assert_eq!(names(&world, &account, "/users/ann/groups").await, ["Support"]);
    assert_eq!(names(&world, &account, "/users/ann/roles").await, [""; 0]);
}

#[tokio::test]
async fn a_match_gives_groups_to_ordinary_users_only() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "help-desk", &["iam:users:read"]).await;
    for (name, roles) in [("ann", json!([])), ("bob", json!(["help-desk"]))] {
        let user = json!({"name": name, "email": format!("{name}@example.com"), "password": PASSWORD, "roles": roles});
        account.send(&world, 0, "POST", "/users", user).await.is(201);
    }
    account.send(&world, 0, "PATCH", "/settings", json!({"registration": {"open": true}})).await.is(200);
    let stranger = json!({"name": "stranger", "email": "cy@example.com", "password": PASSWORD});
    world.post(1, account.at("/register")).json(&stranger).await.is(201);

    let people = ["ANN@example.com", "bob@example.com", "cy@example.com", &account.email];
    let file = format!(
        "email,groups,password_hash\n{}",
        people.map(|email| format!("{email},Staff,{NEW_HASH}\n")).concat()
    );
    assert_eq!(counts(&account.import(&world, "").file("users.csv", &file).run().await), [0, 0, 0, 4]);
    assert_eq!(
        counts(&account.import(&world, "match=email").file("users.csv", &file).run().await),
        [0, 1, 0, 3]
    );
    assert_eq!(names(&world, &account, "/users?group=Staff").await, ["ann"]);
    account.import(&world, "match=email&update=true").file("users.csv", &file).run().await;
    account.sign_in(&world, 2, "ann", PASSWORD).await.is(200);
}
