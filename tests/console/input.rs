//! What people type and paste into the console: forms, the search, and names that refer to something else.

use serde_json::json;
use support::console::Visitor;
use support::harness::{PASSWORD, World};

#[tokio::test]
async fn forms_trim_what_a_copy_adds_except_around_passwords() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &format!("\u{202a}{} ", account.email)).await;
    let password = format!("{PASSWORD} ");
    let ann = [
        ("email", "\u{feff}ann@x.example\u{a0} "),
        ("name", " "),
        ("first_name", "Ann\t"),
        ("password", &password),
    ];
    ada.post("/new-user", &ann).await.says("can sign in now");
    let stored = account.ask(&world, 1, "GET", "/users/ann@x.example").await.is(200);
    assert_eq!(stored.json["first_name"], "Ann");
    account.sign_in(&world, 0, "ann@x.example", PASSWORD).await.is(401);
    account.sign_in(&world, 0, "ann@x.example", &password).await.is(200);
    ada.post("/new-group", &[("name", "\u{200f}کتاب\u{200c}خانه\u{200e}")]).await.says("کتاب\u{200c}خانه");

    ada.post("/new-user", &[("name", "jürgen"), ("password", PASSWORD)]).await.answers(422, "ASCII letters");
    let rejected = account
        .send(&world, 0, "POST", "/users", json!({"name": "jürgen", "password": PASSWORD}))
        .await
        .is(400);
    assert!(rejected.text("detail").contains("ASCII letters"), "{}", rejected.json);
    ada.get("/audit").await.says("First day (UTC)").says("Last day (UTC)");
}

#[tokio::test]
async fn the_search_finds_all_words_in_any_order_and_spelling() {
    let world = World::new();
    let account = world.account().await;
    for (name, first, last, email) in
        [("u1", "José", "García", "max@bücher.example"), ("u2", "Ann Marie", "Lee", "a@x.example")]
    {
        let user = json!({"name": name, "first_name": first, "last_name": last, "email": email, "password": PASSWORD});
        account.send(&world, 0, "POST", "/users", user).await.is(201);
    }
    account.send(&world, 0, "POST", "/groups", json!({"name": "Équipe de Zürich"})).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    for (q, found, other) in [
        ("garcia+JOSE", "José García", "Ann Marie Lee"),
        ("max@b%C3%BCcher.example", "José García", "Ann Marie Lee"),
        ("Lee,+Ann", "Ann Marie Lee", "José García"),
    ] {
        for path in ["/users", "/search"] {
            let page = ada.get(&format!("{path}?q={q}")).await.says(found);
            assert!(!page.text.contains(other), "{path} {q}");
        }
    }
    for path in ["/groups", "/search"] {
        ada.get(&format!("{path}?q=zurich+equipe")).await.says("Équipe de Zürich");
    }
}

#[tokio::test]
async fn deleting_a_role_names_its_uses_and_leaves_the_settings_usable() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "member", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let mfa = json!({"required": true, "roles": ["member"], "grace_days": 0});
    let settings = json!({"registration": {"open": true, "roles": ["member"]}, "second_factor": mfa});
    account.send(&world, 0, "PATCH", "/settings", settings).await.is(200);
    account
        .send(&world, 0, "POST", "/invitations", json!({"emails": ["bo@x.example"], "roles": ["member"]}))
        .await
        .is(201);
    let page =
        ada.get("/roles/member/delete").await.says("Registration assigns it").says("1 invitation assigns it");
    page.says("MFA is required of its members");

    account.ask(&world, 1, "DELETE", "/roles/member").await.is(204);
    let stored = account.ask(&world, 2, "GET", "/settings").await.is(200).json;
    assert_eq!((&stored["registration"]["roles"], &stored["second_factor"]), (&json!([]), &mfa));
    assert_eq!(account.ask(&world, 0, "GET", "/invitations").await.is(200).items()[0]["roles"], json!([]));
    account.send(&world, 0, "PATCH", "/settings", json!({"second_factor": mfa})).await.is(200);
    let other = json!({"second_factor": {"required": true, "roles": ["member", "nobody"]}});
    account.send(&world, 0, "PATCH", "/settings", other).await.is(400);
    let revision = ada.get("/settings").await.field("revision");
    let form = [
        ("revision", revision.as_str()),
        ("totp", "true"),
        ("who", "roles"),
        ("roles", "member"),
        ("grace_days", "3"),
    ];
    ada.post("/settings/second-factor", &form).await.says("were saved");
}
